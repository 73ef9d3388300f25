//! What has become of the clients' writes over time, as lanes.

use std::ops::Range;

use super::lanes::{LaneGroup, Part};
use super::parts::{columns, first_fitting};
use super::{Lane, LaneLine, LaneSpan, Story, Tick, TimeFigure};
use crate::analysis::explain::marks::past_marks;
use crate::learn::player::ink::Ink;
use crate::learn::player::stage::writes::{
    GradedWrite, WriteGrade, only_reads, waits_for_replicas,
};
use crate::learn::player::stage::{Cue, Phrase, Scene, Span, format_clock};
use crate::learn::player::text::length_text;
use crate::scenario::lesson::pointer::Pointer;
use engine::base::{Dur, Id, SimTime, tr};
use engine::service::{Cause, Outage, Reason};
use engine::trace::HostId;

/// Writes with one outcome are more than chance if they go on for this long, or are this many.
const STEADY_TIME: Dur = Dur::secs(1);
const STEADY_COUNT: usize = 20;
/// A failover may lose writes that were acknowledged this long before it began, and may trouble
/// clients for this long after its end.
const AROUND_FAILOVER: Dur = Dur::secs(30);
/// The axis of the writes grows by this step, so that nothing on it moves with every frame.
const AXIS_STEP: Dur = Dur::secs(5);
const MAX_AXIS_STEPS: u64 = 12;
/// The columns after the end of that axis, for the latest label.
const AXIS_MARGIN: u16 = 8;

/// A stretch of time in which the writes of a client fare alike.
#[derive(Clone, Copy, Default)]
pub(super) struct WriteRun {
    pub from: SimTime,
    /// The time of the last write.
    last: SimTime,
    safe: u64,
    at_risk: u64,
    failed: u64,
    pub lost: u64,
    /// Whether what has failed may be stored nevertheless, because only its WAIT has timed out.
    is_unconfirmed: bool,
    /// Whether it has only one kind of writes, and takes no others.
    is_steady: bool,
}

impl WriteRun {
    fn is_fine(self) -> bool {
        self.safe > 0 && self.at_risk + self.failed + self.lost == 0
    }

    fn add(&mut self, writes: &[&GradedWrite]) {
        for graded in writes {
            self.last = graded.write.at;
            *match graded.grade {
                WriteGrade::Safe => &mut self.safe,
                WriteGrade::AtRisk => &mut self.at_risk,
                WriteGrade::Failed => &mut self.failed,
                WriteGrade::Lost => &mut self.lost,
            } += 1;
        }
    }
}

impl Scene<'_> {
    pub(super) fn writers(&self) -> Vec<usize> {
        self.client_hosts().filter(|&client| !only_reads(self.client_spec(client))).collect()
    }

    /// Returns the writes from the beginning of a failover on, and the earlier ones that it loses.
    pub(super) fn writes_of_story(&self, story: &Story, cue: &Cue) -> Vec<GradedWrite> {
        let began = story.attempt.began;
        let end = story.end().map_or(self.now(), |end| end + AROUND_FAILOVER);
        let mut earliest = SimTime(began.0.saturating_sub(AROUND_FAILOVER.0));
        let mut latest = end.min(self.now());
        for other in self.attempts() {
            if other.began < began {
                earliest = earliest.max(other.promotion.map_or(began, |it| it.at).min(began));
            } else if story.end().is_some_and(|end| other.began > end) {
                latest = latest.min(other.began);
            }
        }
        let mut writes = self.graded_writes(earliest..latest, &self.writes_at_risk(cue));
        let is_harmed =
            |it: &GradedWrite| matches!(it.grade, WriteGrade::Lost | WriteGrade::AtRisk);
        writes.retain(|it| it.write.at >= began || is_harmed(it));
        writes
    }

    /// Returns the runs of some clients, until they are served again after the failover.
    pub(super) fn runs_of_story(
        &self,
        story: &Story,
        writes: &[GradedWrite],
        clients: &[usize],
    ) -> Vec<WriteRun> {
        let mut runs = self.runs(writes, clients, story.attempt.began);
        let promoted = story.attempt.promotion.map(|promotion| promotion.at);
        let is_recovery =
            |run: &WriteRun| run.is_fine() && promoted.is_some_and(|at| run.last >= at);
        if let Some(recovery) = runs.iter().position(is_recovery) {
            runs.truncate(recovery + 1);
        }
        runs
    }

    /// Divides the writes of some clients into runs. A run without writes is a wait for a reply.
    fn runs(&self, writes: &[GradedWrite], clients: &[usize], from: SimTime) -> Vec<WriteRun> {
        let own = Vec::from_iter(writes.iter().filter(|it| clients.contains(&it.write.client)));
        let is_unconfirmed = clients.iter().all(|&it| waits_for_replicas(self.client_spec(it)));
        let is_close = |a: &GradedWrite, b: &GradedWrite| b.write.at < a.write.at + STEADY_TIME;
        let mut runs: Vec<WriteRun> = Vec::new();
        let mut chunks = own.chunk_by(|a, b| a.grade == b.grade && is_close(a, b)).peekable();
        while let Some(chunk) = chunks.next() {
            let begins = chunk[0].write.at;
            self.add_wait(&mut runs, clients, from, begins);
            let next = chunks.peek().map(|chunk| chunk[0].write.at);
            let is_steady = self.is_steady(chunk, next, runs.is_empty());
            let mut run =
                WriteRun { from: begins, is_steady, is_unconfirmed, ..WriteRun::default() };
            run.add(chunk);
            match runs.last_mut() {
                Some(last) if !last.is_steady && !is_steady => last.add(chunk),
                Some(last) if has_same_outcome(*last, run) => last.add(chunk),
                _ => runs.push(run),
            }
        }
        let end = writes.last().map_or(self.now(), |it| it.write.at.max(from));
        let is_ongoing =
            self.account.open_outage().is_some_and(|it| it.span.from <= end + STEADY_TIME);
        self.add_wait(&mut runs, clients, from, if is_ongoing { self.now() } else { end });
        // One loss has one number, whatever else has happened in its course.
        runs.dedup_by(|next, run| {
            let is_same_loss = run.lost > 0 && next.lost > 0;
            if is_same_loss {
                *run = WriteRun { lost: run.lost + next.lost, last: next.last, ..*run };
            }
            is_same_loss
        });
        runs
    }

    /// Adds a run without writes, if the clients have heard nothing for long during an outage.
    fn add_wait(
        &self,
        runs: &mut Vec<WriteRun>,
        clients: &[usize],
        start: SimTime,
        until: SimTime,
    ) {
        let from = runs.last().map_or(start, |run| run.last).max(start);
        let is_failing = runs.last().is_some_and(|run| run.failed > 0 && run.safe == 0);
        if until >= from + STEADY_TIME && !is_failing && self.is_in_outage(clients, from, until) {
            runs.push(WriteRun { from, last: until, is_steady: true, ..WriteRun::default() });
        }
    }

    /// Whether an outage keeps one of these clients from writing in the middle of this time.
    fn is_in_outage(&self, clients: &[usize], from: SimTime, to: SimTime) -> bool {
        let middle = SimTime(from.0.midpoint(to.0));
        let spans = self.account.outages.iter().flat_map(|outage| &outage.clients);
        let mut own = spans.filter(|(client, _)| clients.contains(&client.index()));
        own.any(|(_, span)| (span.from..=span.to).contains(&middle))
    }

    /// Whether writes with one outcome show a state, rather than the luck of their slots. `next` is
    /// the time of the write after them.
    fn is_steady(&self, writes: &[&GradedWrite], next: Option<SimTime>, is_first: bool) -> bool {
        let first = writes[0];
        let end = next.unwrap_or(writes[writes.len() - 1].write.at);
        let is_long = end >= first.write.at + STEADY_TIME;
        if first.grade != WriteGrade::Safe {
            let is_all_down = next.is_none() && self.is_all_down();
            return is_long || writes.len() >= STEADY_COUNT || is_all_down;
        }
        let is_latest = next.is_none() && writes.len() >= STEADY_COUNT / 2;
        let is_lucky = self.is_in_outage(&[first.write.client], first.write.at, end);
        (is_first || is_long || is_latest) && !is_lucky
    }

    /// Returns a span for each run. `last` has the column of the present, and the end of the room.
    pub(super) fn client_spans(
        &self,
        runs: &[WriteRun],
        column: impl Fn(SimTime) -> u16,
        last: Range<u16>,
    ) -> Vec<LaneSpan> {
        let mut spans = Vec::new();
        let mut from = 0;
        for (index, run) in runs.iter().enumerate() {
            let next = runs.get(index + 1).map(|next| column(next.from).max(from));
            let (phrase, line) = self.describe_run(*run);
            let room = next.unwrap_or(last.end).saturating_sub(from + 1).max(1);
            let label = Span::new(first_fitting(phrase.forms, room), phrase.ink);
            let to = next.unwrap_or(last.start.max(from));
            if next != Some(from) {
                spans.push(LaneSpan { from, to, label, is_solid: false, line });
            }
            from = to;
        }
        spans
    }

    fn describe_run(&self, run: WriteRun) -> (Phrase, LaneLine) {
        let lang = self.lang;
        let WriteRun { safe, at_risk, failed, lost, .. } = run;
        let (sign, forms, line) = if lost > 0 {
            let long = tr!(lang, "{lost} acknowledged, but lost", "{lost} 条已确认，却丢失了");
            ('▼', vec![long, tr!(lang, "{lost} lost", "丢失 {lost}")], LaneLine::HARM)
        } else if at_risk > 0 {
            let long =
                tr!(lang, "{at_risk} on no replica: at risk", "{at_risk} 条没有副本，可能丢失");
            let short = tr!(lang, "{at_risk} at risk", "{at_risk} 可能丢失");
            ('▒', vec![long, short], LaneLine::thin(Ink::Warn))
        } else if failed > 0 && run.is_unconfirmed {
            let text = tr!(lang, "{failed} unconfirmed", "{failed} 条未确认");
            ('?', vec![text], LaneLine::thin(Ink::Warn))
        } else if failed > 0 && safe == 0 {
            let long = tr!(lang, "all writes fail: {failed}", "写入全部失败：{failed} 条");
            let short = tr!(lang, "all fail: {failed}", "全部失败：{failed}");
            ('×', vec![long, short, tr!(lang, "all fail", "全失败")], LaneLine::HARM)
        } else if failed > 0 {
            let percent = (failed * 100 / (failed + safe)).clamp(1, 99);
            let long = tr!(
                lang,
                "{percent}% of writes fail: {failed}",
                "{percent}% 的写入失败：{failed} 条"
            );
            let short = tr!(lang, "{percent}% fail", "{percent}% 失败");
            let middle = tr!(lang, "{short}: {failed}", "{short}：{failed}");
            ('×', vec![long, middle, short], LaneLine::thin(Ink::Warn))
        } else if safe > 0 {
            let forms = vec![tr!(lang, "writes succeed", "写入成功"), tr!(lang, "ok", "成功")];
            ('✓', forms, LaneLine::thin(Ink::Good))
        } else {
            let long = tr!(lang, "no write gets through", "写入都没有完成");
            ('‖', vec![long, tr!(lang, "stalled", "停滞")], LaneLine::HARM)
        };
        // Among other labels, a sign alone is only noise. But a loss must not go unmarked.
        let alone = (lost > 0 || run.is_fine()).then(|| sign.to_string());
        let forms = forms.iter().map(|form| format!("{sign} {form}")).chain(alone);
        (Phrase::of(Vec::from_iter(forms), line.ink), line)
    }

    /// Returns the latest writes and outages on a true scale, under the faults of that time.
    pub(in crate::learn::player::stage) fn writes_figure(&self, cue: &Cue) -> TimeFigure {
        let steps =
            self.now().since(self.formed_at().min(self.now())).0.div_ceil(AXIS_STEP.0).max(2);
        let from = self.formed_at() + AXIS_STEP * steps.saturating_sub(MAX_AXIS_STEPS);
        let length = AXIS_STEP * steps.min(MAX_AXIS_STEPS);
        let outages = Vec::from_iter(self.account.outages.iter().filter(|it| it.span.to > from));
        let writers = self.writers();
        let has_room = writers.len() + usize::from(!outages.is_empty()) <= cue.room.lanes;
        let sharing = if has_room { 1 } else { writers.len().max(1) };
        let groups =
            writers.chunks(sharing).map(|it| LaneGroup { part: Part::Client, hosts: it.into() });
        let groups = Vec::from_iter(groups);

        let lit = cue.has(&Pointer::Writes);
        let lane = |name| Lane { name, spans: Vec::new(), lit };
        let mut lanes = Vec::from_iter(groups.iter().map(|it| lane(self.lane_name(it, &groups))));
        let has_outages = !outages.is_empty() && lanes.len() < cue.room.lanes && !cue.is_blind;
        if has_outages {
            lanes.push(lane(
                [tr!(self.lang, "outages", "中断"), String::new()]
                    .map(|it| Span::new(it, Ink::Text)),
            ));
        }
        let names = lanes.iter().map(|lane| lane.name.iter().map(|it| columns(&it.text) + 1).sum());
        let gutter = names.max().unwrap_or(0);
        let width = cue.room.columns.saturating_sub(gutter).max(AXIS_MARGIN + 1);
        let column = |time: SimTime| {
            (time.since(from.min(time)).0 * u64::from(width - AXIS_MARGIN) / length.0) as u16
        };
        let now = column(self.now());
        let writes = self.graded_writes(from..self.now(), &self.writes_at_risk(cue));
        for (lane, group) in lanes.iter_mut().zip(&groups) {
            let runs = self.runs(&writes, &group.hosts, from);
            lane.spans = self.client_spans(&runs, column, now..width);
        }
        if has_outages && let Some(lane) = lanes.last_mut() {
            lane.spans = self.outage_spans(&outages, column, now..width);
        }
        TimeFigure {
            name: tr!(self.lang, "Writes", "写入"),
            gutter,
            width,
            ticks: self.ticks(from..from + length, column, width, cue),
            lanes,
            now: Some(now),
            lit: cue.has(&Pointer::Timeline),
            ..TimeFigure::default()
        }
    }

    /// Returns the faults, the latest first, and then the times for which they leave room.
    fn ticks(
        &self,
        axis: Range<SimTime>,
        column: impl Fn(SimTime) -> u16,
        width: u16,
        cue: &Cue,
    ) -> Vec<Tick> {
        let mut ticks: Vec<Tick> = Vec::new();
        let mut add = |at: SimTime, forms: Vec<String>, ink: Ink, is_time: bool| {
            let x = column(at);
            let next = ticks.iter().map(|tick| tick.x).filter(|&other| other >= x).min();
            let is_covered =
                ticks.iter().any(|it| (it.x..=it.x + columns(&it.label.text)).contains(&x));
            let text = first_fitting(forms, next.unwrap_or(width).saturating_sub(x + 1));
            if !is_covered && !text.is_empty() {
                ticks.push(Tick { x, is_time, label: Span::new(text, ink) });
            }
        };
        let faults = if cue.is_blind { Vec::new() } else { past_marks(self.world) };
        for mark in faults.iter().rev().filter(|it| self.formed_at() + it.at >= axis.start) {
            let command = mark.text.split(' ').next().unwrap_or_default();
            let forms = vec![format!("▼ {}", mark.text), format!("▼ {command}"), "▼".into()];
            let ink = if mark.is_fault { Ink::Bad } else { Ink::Text };
            add(self.formed_at() + mark.at, forms, ink, false);
        }
        for at in (axis.start.0..=axis.end.0).step_by(AXIS_STEP.0 as usize).map(SimTime) {
            let time = format_clock(self.relative(at)).replace(".0", "");
            add(at, vec![format!(" {time} ")], Ink::Faint, true);
        }
        ticks
    }

    fn outage_spans(
        &self,
        outages: &[&Outage],
        column: impl Fn(SimTime) -> u16,
        last: Range<u16>,
    ) -> Vec<LaneSpan> {
        let mut spans = Vec::new();
        for (index, outage) in outages.iter().enumerate() {
            let from = column(outage.span.from);
            let next = outages.get(index + 1).map_or(last.end, |next| column(next.span.from));
            let time = length_text(outage.span.length(), outage.span.is_over);
            let cause = outage.causes.first().map(|(cause, _)| self.cause_name(*cause));
            let long = cause.map(|cause| tr!(self.lang, "✗ {cause}: {time}", "✗ {cause}：{time}"));
            let forms = long.into_iter().chain([format!("✗ {time}"), "✗".into()]);
            let label =
                Span::new(first_fitting(forms, (next - from).saturating_sub(1).max(1)), Ink::Bad);
            let to = column(outage.span.to).min(last.start).max(from);
            spans.push(LaneSpan { from, to, label, is_solid: false, line: LaneLine::HARM });
        }
        spans
    }

    fn cause_name(&self, cause: Cause) -> String {
        let master = self.name(HostId::index(cause.master));
        match cause.reason {
            Reason::Down => tr!(self.lang, "{master} down", "{master} 宕机"),
            Reason::Frozen => tr!(self.lang, "{master} frozen", "{master} 被暂停"),
            Reason::Busy => tr!(self.lang, "{master} busy", "{master} 繁忙"),
            Reason::CutOff => tr!(self.lang, "network cut", "网络不通"),
            Reason::Resigned => tr!(self.lang, "no master", "没有主节点"),
            Reason::Paused => tr!(self.lang, "{master} holds writes", "{master} 暂停写入"),
            Reason::BrokenMigration => tr!(self.lang, "broken migration", "迁移中断"),
            Reason::Refuses(refusal) => match refusal.code() {
                Some(code) => format!("{master} {code}"),
                None => tr!(self.lang, "{master} refuses", "{master} 拒绝"),
            },
            Reason::Unannounced => tr!(self.lang, "{master} not announced", "{master} 未被通告"),
        }
    }
}

fn has_same_outcome(a: WriteRun, b: WriteRun) -> bool {
    let kinds =
        |run: WriteRun| [run.safe, run.at_risk, run.failed, run.lost].map(|count| count > 0);
    kinds(a) == kinds(b)
}
