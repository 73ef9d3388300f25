//! Lays out the figure of a failover, and puts it into words.

use super::lanes::{Entry, LaneGroup, Part};
use super::marks::{FAULT, REQUEST};
use super::parts::{columns, first_fitting};
use super::spacing::{Distance, Spacing};
use super::story::{Attempt, Step, Story};
use super::{FigureRoom, Lane, LaneMessage, LaneSpan, PhaseColumn, TimeFigure};
use crate::learn::player::ink::Ink;
use crate::learn::player::stage::{Cue, Phrase, Scene, Span};
use crate::learn::player::text::about;
use crate::scenario::lesson::pointer::Pointer;
use engine::base::{Dur, Localized, SimTime, localized, tr};
use engine::redis::rules::majority;
use engine::service::MIN_OUTAGE;
use engine::trace::phase::Phase;

const TO_SCALE: Localized = localized("to scale", "按比例");
const STRETCHED: Localized = localized("stretched", "拉伸后");
/// A shorter search for the new master has no column of its own.
const LONG_FIRST_WRITE: Dur = Dur::secs(1);
/// The columns for a duration, which must not depend on its growing number.
pub(crate) const DURATION_WIDTH: u16 = 6;
/// The columns from the promotion to the first write.
const FIRST_WRITE_WIDTH: u16 = 6;
/// The columns after the end, in which a client says that it is served again.
const TAIL_WIDTH: u16 = 5;

/// A narrower figure avoids longer labels.
const WIDE: u16 = 90;
const LONG_LABEL: u16 = 16;

/// The lanes and the phases of a failover, with the stops at which their parts begin.
struct FailoverLayout<'a> {
    groups: Vec<LaneGroup>,
    /// For each group, its entries with their stops.
    entries: Vec<Vec<(Entry<'a>, usize)>>,
    steps: Vec<(Step, usize)>,
    spacing: Spacing,
    gutter: u16,
    width: u16,
}

impl FailoverLayout<'_> {
    fn edge(&self) -> usize {
        self.spacing.stops.len() - 1
    }

    fn x(&self, stop: usize) -> u16 {
        self.spacing.stops[stop].x
    }

    /// Returns the stop at which the room for a step's heading ends.
    fn after_step(&self, index: usize) -> usize {
        self.steps.get(index + 1).map_or(self.edge(), |(_, stop)| *stop)
    }

    /// Returns the stop at which the room ends for what precedes this entry of a lane.
    fn stop_of_entry(&self, lane: usize, index: usize) -> usize {
        self.entries[lane].get(index).map_or(self.edge(), |(_, stop)| *stop)
    }
}

impl Scene<'_> {
    /// Returns the stops of the failover that the caption is about, as a small screen has them.
    pub(in crate::learn::player::stage) fn usual_spacing(&self) -> Option<Spacing> {
        let room = FigureRoom { columns: 78, ..FigureRoom::default() };
        Some(self.lay_out(self.story()?, &Cue { room, ..Cue::default() }).spacing)
    }

    pub(super) fn failover_figure(&self, story: &Story, cue: &Cue) -> TimeFigure {
        let layout = self.lay_out(story, cue);
        let is_over = story.end().is_some_and(|end| end <= self.now());
        let now = if is_over { layout.width } else { layout.spacing.column(self.now()) };
        let (client_lanes, lost) = self.client_lanes(story, &layout, now, cue);
        let node_lanes = layout.groups.len() - client_lanes.len();
        let mut lanes =
            Vec::from_iter((0..node_lanes).map(|i| self.node_lane(story, &layout, i, now)));
        lanes.extend(client_lanes);
        let is_tally_lit = cue.has(&Pointer::Quorum) || cue.has(&Pointer::Majority);
        let is_followed = self.story().is_some_and(|it| is_same(&it.attempt, &story.attempt));
        let has_tally = is_tally_lit || is_followed && self.is_open(&story.attempt);
        let missing = self.what_is_missing(&story.attempt);
        let mut tally = if has_tally {
            self.tally(cue)
        } else {
            self.search_phrase(story).or(self.loss_phrase(lost))
        };
        // A hurdle that has been cleared would distract from the one that cannot be.
        tally.take_if(|it| missing.is_some() && !it.is_highlighted() && !is_tally_lit);
        TimeFigure {
            name: tr!(self.lang, "Failover", "故障转移"),
            title: Some(self.failover_title(story)),
            is_tally_lit: is_tally_lit && tally.is_some(),
            tally,
            choice: self.choice_of(&story.attempt),
            gutter: layout.gutter,
            width: layout.width,
            scale_names: [TO_SCALE, STRETCHED].map(|name| name.get(self.lang).into()),
            phases: self.phase_columns(story, &layout, cue),
            ticks: Vec::new(),
            lanes,
            messages: self.lane_messages(story, &layout),
            now: (!is_over).then_some(now),
            missing,
            lit: cue.has(&Pointer::Timeline),
        }
    }

    fn lay_out<'s>(&self, story: &'s Story, cue: &Cue) -> FailoverLayout<'s> {
        let groups = self.lane_groups(story, cue.room.lanes);
        let mut gutter = columns(STRETCHED.get(self.lang));
        for group in &groups {
            let [name, role] = self.lane_name(group, &groups);
            gutter = gutter.max(columns(&name.text) + 1 + columns(&role.text));
        }
        gutter += if cue.room.columns < WIDE { 1 } else { 2 };
        let mut steps = story.steps.clone();
        steps.extend(story.first_write.filter(|step| {
            let length = step.length_at(step.to.unwrap_or(self.now()));
            length >= Some(LONG_FIRST_WRITE) || cue.has(&Pointer::Phase(Phase::FirstWrite))
        }));
        let entries = groups.iter().map(|group| story.entries(group, self.now()));
        let mut layout = FailoverLayout {
            entries: entries.map(|lane| lane.into_iter().map(|it| (it, 0)).collect()).collect(),
            groups,
            steps: steps.into_iter().map(|step| (step, 0)).collect(),
            spacing: Spacing::default(),
            gutter,
            width: cue.room.columns.saturating_sub(gutter).max(1),
        };
        add_stops(&mut layout, story.end());
        for wish in self.wishes(story, &layout) {
            layout.spacing.wish(&wish, layout.width);
        }
        layout.spacing.settle(layout.width);
        layout
    }

    /// Returns what the labels need, the most important first. A wish is never granted in part.
    fn wishes(&self, story: &Story, layout: &FailoverLayout<'_>) -> Vec<Vec<Distance>> {
        let headings = |form: usize, has_duration: bool| {
            let mut distances = Vec::new();
            for (index, &(step, from)) in layout.steps.iter().enumerate() {
                let names = self.step_names(step, index, step.to);
                let length = step.to.and_then(|to| step.length_at(to));
                let took =
                    length.map_or(0, |it| columns(&duration(it, layout.width))).max(DURATION_WIDTH);
                let name = columns(&names[form.min(names.len() - 1)]);
                let columns = name + 1 + if has_duration { took + 1 } else { 0 };
                distances.push(Distance { from, to: layout.after_step(index), columns });
            }
            distances
        };
        let mut signs = Vec::new();
        let mut turning_points = Vec::new();
        // The labels of each rank, from their shortest forms to their longest.
        let mut ranks: [Vec<Vec<Distance>>; 4] = Default::default();
        for (lane, group) in layout.groups.iter().enumerate() {
            let to = layout.stop_of_entry(lane, 0);
            if to > 0
                && let Some(opening) = self.opening_of(story, group)
            {
                ranks[1].push(vec![Distance { from: 0, to, columns: columns(&opening) + 1 }]);
            }
            for (index, (entry, from)) in layout.entries[lane].iter().enumerate() {
                let to = layout.stop_of_entry(lane, index + 1);
                let room = |columns: u16| vec![Distance { from: *from, to, columns }];
                let padding = 1 + u16::from(entry.first().is_promotion);
                let rank = if entry.first().is_minor() { &mut ranks[1] } else { &mut signs };
                rank.push(room(2));
                let forms = self.forms_within(layout, lane, entry, SimTime(u64::MAX));
                if entry.first().is_promotion || entry.first().begins == Some(Phase::Votes) {
                    turning_points.extend(forms.last().map(|form| room(columns(form) + padding)));
                }
                let first_rank = if entry.first().is_minor() { 2 } else { 0 };
                for (rank, form) in (first_rank..).zip(forms.iter().rev()) {
                    ranks[rank.min(3)].push(room(columns(form) + padding));
                }
            }
        }
        let edge = layout.edge();
        let tail = Distance { from: edge - 1, to: edge, columns: TAIL_WIDTH };
        let [shortest, short, long, longest] = ranks;
        let mut wishes = vec![headings(1, false), vec![tail]];
        wishes.extend(layout.spacing.gaps(1).into_iter().map(|gap| vec![gap]));
        wishes.extend(signs.into_iter().chain(turning_points));
        if let Some(found) = story.first_write.and_then(|step| step.from) {
            let close = layout.spacing.around(found).start.min(edge - 2);
            wishes.push(vec![Distance { from: close, to: edge - 1, columns: FIRST_WRITE_WIDTH }]);
        }
        wishes.push(headings(1, true));
        wishes.extend(shortest);
        wishes.extend([layout.spacing.gaps(2)].into_iter().chain(short));
        wishes.extend([headings(0, true), layout.spacing.gaps(3)].into_iter().chain(long));
        wishes.extend(longest);
        for (index, &(step, from)) in layout.steps.iter().enumerate() {
            let rule = self.rule_of(step, story).first().map_or(0, |rule| columns(rule));
            wishes.push(vec![Distance { from, to: layout.after_step(index), columns: rule + 2 }]);
        }
        wishes.push(layout.spacing.gaps(6));
        wishes
    }

    /// Returns the forms of an entry's label. In a narrow figure, long ones would crowd the lanes.
    fn forms_within(
        &self,
        layout: &FailoverLayout<'_>,
        lane: usize,
        entry: &Entry<'_>,
        until: SimTime,
    ) -> Vec<String> {
        let mut forms = self.entry_forms(entry, layout.groups[lane].hosts.len() > 1, until);
        while layout.width < WIDE && forms.len() > 1 && columns(&forms[0]) > LONG_LABEL {
            forms.remove(0);
        }
        forms
    }

    fn opening_of(&self, story: &Story, group: &LaneGroup) -> Option<String> {
        if group.part == Part::Client {
            return None;
        }
        let (phrase, _) = self.opening(story, group);
        phrase.forms.into_iter().next()
    }

    /// Returns the forms of a step's name with its number, longest first, as of a time.
    fn step_names(&self, step: Step, index: usize, time: Option<SimTime>) -> Vec<String> {
        let name = step.name(!self.is_cluster()).get(self.lang);
        let names = match step.phase {
            // Until it is over, nobody knows that it will fail.
            Some(Phase::FailedAttempt) if !time.is_some_and(|time| step.is_over_at(time)) => {
                vec![localized("election", "选举").get(self.lang)]
            }
            Some(Phase::FailedAttempt) => {
                vec![name, localized("failed", "选举失败").get(self.lang)]
            }
            Some(Phase::ElectionDelay) => vec![name, name.trim_start_matches("election ")],
            _ => vec![name],
        };
        names.into_iter().map(|name| format!("{} {name}", index + 1)).collect()
    }

    fn phase_columns(
        &self,
        story: &Story,
        layout: &FailoverLayout<'_>,
        cue: &Cue,
    ) -> Vec<PhaseColumn> {
        let now = self.now();
        let lengths = Vec::from_iter(layout.steps.iter().filter_map(|(it, _)| it.length_at(now)));
        let true_edges = true_edges(&lengths, layout.width);
        let mut phases = Vec::new();
        for (index, &(step, stop)) in layout.steps.iter().enumerate() {
            let from = layout.x(stop);
            let to = layout.x(layout.after_step(index));
            let names = self.step_names(step, index, Some(now));
            let took =
                lengths.get(index).map_or(String::new(), |length| duration(*length, layout.width));
            let room = (to - from).saturating_sub(2 + DURATION_WIDTH);
            let name = names.iter().find(|name| columns(name) <= room).or(names.last());
            let [true_from, true_to] =
                [index, index + 1].map(|i| true_edges.get(i).copied().unwrap_or(layout.width));
            let number = (index + 1).to_string();
            let labels =
                names.iter().map(|name| format!(" {name}")).chain([format!(" {number}"), number]);
            // The numbers of two narrow phases would read as one.
            let is_crowded = index > 0 && true_from - true_edges.get(index - 1).unwrap_or(&0) <= 2;
            let label_room =
                if is_crowded && true_to - true_from == 1 { 0 } else { true_to - true_from };
            phases.push(PhaseColumn {
                from,
                to,
                name: name.cloned().unwrap_or_default(),
                took,
                rule: first_fitting(self.rule_of(step, story), (to - from).saturating_sub(1)),
                true_from,
                true_to,
                true_label: first_fitting(labels, label_room),
                is_current: index < lengths.len() && !step.is_over_at(now),
                lit: step.phase.is_some_and(|phase| cue.has(&Pointer::Phase(phase))),
            });
        }
        phases
    }

    /// Returns the forms of what ends a step, longest first.
    fn rule_of(&self, step: Step, story: &Story) -> Vec<String> {
        let lang = self.lang;
        let victim = self.name(story.attempt.victim);
        let all = story.voters.len() + usize::from(self.is_cluster());
        let most = majority(all);
        let watch = story.voters.iter().find_map(|&it| self.world.plan.nodes[it].sentinel.as_ref());
        let watched = watch.and_then(|conf| conf.masters.first());
        let limit = story.voters.first().and_then(|&voter| self.timeout_of(voter)).map(about);
        let setting =
            if self.is_cluster() { "cluster-node-timeout" } else { "down-after-milliseconds" };
        match (step.phase, watched) {
            (Some(Phase::Silence), _) => Vec::from_iter(limit.iter().flat_map(|limit| {
                [
                    tr!(lang, "{setting}: {limit}", "{setting}：{limit}"),
                    tr!(lang, "timeout: {limit}", "超时：{limit}"),
                ]
            })),
            (Some(Phase::Agreement), None) => vec![
                tr!(
                    lang,
                    "{most} of the {all} masters must suspect {victim}",
                    "{all} 个主节点中要有 {most} 个怀疑 {victim}"
                ),
                tr!(lang, "{most} masters must agree", "需 {most} 个主节点一致"),
            ],
            (Some(Phase::Agreement), Some(_)) => {
                let quorum = self.quorum().unwrap_or(most);
                vec![
                    tr!(
                        lang,
                        "quorum: {quorum} sentinels must suspect {victim}",
                        "法定人数：要有 {quorum} 个哨兵怀疑 {victim}"
                    ),
                    tr!(lang, "quorum: {quorum}", "法定人数：{quorum}"),
                ]
            }
            (Some(Phase::ElectionDelay), None) => vec![
                tr!(lang, "random, and longer by rank", "随机，排名越靠后越久"),
                tr!(lang, "random", "随机"),
            ],
            (Some(Phase::Votes), _) if self.is_cluster() || !is_manual(&story.attempt) => {
                let needed = most.max(self.quorum().unwrap_or(0));
                vec![
                    tr!(
                        lang,
                        "a majority must vote: {needed} of {all}",
                        "需要多数票：{all} 票中的 {needed} 票"
                    ),
                    tr!(lang, "majority: {needed} of {all}", "多数票：{needed}/{all}"),
                ]
            }
            (Some(Phase::Promotion), _) => vec![
                tr!(lang, "the leader picks and promotes a replica", "领头哨兵挑选并提升从节点"),
                tr!(lang, "by the leader", "由领头哨兵执行"),
            ],
            _ => Vec::new(),
        }
    }

    fn node_lane(&self, story: &Story, layout: &FailoverLayout<'_>, lane: usize, now: u16) -> Lane {
        let group = &layout.groups[lane];
        let end_of_room = |index: usize| layout.x(layout.stop_of_entry(lane, index));
        let (opening, mut line) = self.opening(story, group);
        let text = first_fitting(opening.forms, end_of_room(0).saturating_sub(1));
        let label = Span::new(text, opening.ink);
        let mut spans =
            vec![LaneSpan { from: 0, to: end_of_room(0).min(now), label, is_solid: false, line }];
        for (index, (entry, stop)) in layout.entries[lane].iter().enumerate() {
            let mark = entry.first();
            if mark.at > self.now() {
                break;
            }
            let from = layout.x(*stop);
            let to = end_of_room(index + 1);
            let mut forms = self.forms_within(layout, lane, entry, self.now());
            forms.push(mark.sign.into());
            let room = (to - from).saturating_sub(1 + u16::from(mark.is_promotion)).max(1);
            let label = Span::new(first_fitting(forms, room), mark.label.ink);
            // The fault of a few is not the state of a shared lane.
            let is_partial = mark.sign == FAULT && entry.marks.len() < group.hosts.len();
            if !is_partial {
                line = mark.line.unwrap_or(line);
            }
            spans.push(LaneSpan {
                from,
                to: to.min(now).max(from),
                label,
                is_solid: mark.is_promotion,
                line,
            });
        }
        Lane { name: self.lane_name(group, &layout.groups), spans, lit: false }
    }

    /// Returns the lanes of the clients, and the number of their writes that were lost.
    fn client_lanes(
        &self,
        story: &Story,
        layout: &FailoverLayout<'_>,
        now: u16,
        cue: &Cue,
    ) -> (Vec<Lane>, u64) {
        let writes = self.writes_of_story(story, cue);
        let end = layout.x(layout.edge() - 1);
        let column = |time: SimTime| match story.end() {
            Some(over) if time >= over => end,
            _ => layout.spacing.column(time),
        };
        let mut lanes = Vec::new();
        let mut lost = 0;
        for group in layout.groups.iter().filter(|group| group.part == Part::Client) {
            let runs = self.runs_of_story(story, &writes, &group.hosts);
            lost += runs.iter().map(|run| run.lost).sum::<u64>();
            let spans = self.client_spans(&runs, column, now..layout.width);
            let name = self.lane_name(group, &layout.groups);
            lanes.push(Lane { name, spans, lit: cue.has(&Pointer::Writes) });
        }
        (lanes, lost)
    }

    /// Returns for how long the clients have been looking for the new master, while they are.
    fn search_phrase(&self, story: &Story) -> Option<Phrase> {
        let step = story.first_write.filter(|step| !step.is_over_at(self.now()))?;
        let time = brief(step.length_at(self.now())?);
        let name = Phase::FirstWrite.name().get(self.lang);
        Some(Phrase::new(format!("{name} {time}…"), Ink::Warn))
    }

    fn loss_phrase(&self, lost: u64) -> Option<Phrase> {
        let long = match lost {
            0 => return None,
            1 => tr!(self.lang, "1 write lost", "丢失 1 条写入"),
            _ => tr!(self.lang, "{lost} writes lost", "丢失 {lost} 条写入"),
        };
        Some(Phrase::new(long, Ink::Bad))
    }

    fn lane_messages(&self, story: &Story, layout: &FailoverLayout<'_>) -> Vec<LaneMessage> {
        let lane_of = |host: usize| layout.groups.iter().position(|it| it.hosts.contains(&host));
        let mut messages: Vec<LaneMessage> = Vec::new();
        for message in story.messages.iter().filter(|message| message.arrives <= self.now()) {
            let Some((from, to)) = lane_of(message.from).zip(lane_of(message.to)) else { continue };
            let stop = layout.spacing.stops.iter().find(|stop| stop.at == Some(message.arrives));
            let x = stop.map_or(layout.spacing.column(message.arrives), |stop| stop.x);
            let is_shared = layout.groups[from].hosts.len() + layout.groups[to].hosts.len() > 2;
            let is_repeated = messages
                .iter()
                .any(|it| (it.from, it.to) == (from, to) && it.label == message.label);
            if from != to && !(is_shared && is_repeated) {
                messages.push(LaneMessage { x, from, to, label: message.label.clone() });
            }
        }
        messages
    }

    fn failover_title(&self, story: &Story) -> Phrase {
        let lang = self.lang;
        let Attempt { victim, began, promotion } = story.attempt;
        let old = self.name(victim);
        let is_planned = promotion.is_some_and(|it| it.milestones.is_planned());
        let Some(promotion) = promotion.filter(|it| it.at <= self.now()) else {
            let time = brief(self.now().since(began));
            let forms = if is_planned {
                [tr!(lang, "{old} is being replaced by command", "正按命令替换 {old}"), old.into()]
            } else {
                [
                    tr!(lang, "{old} has been silent for {time}", "{old} 已 {time} 无响应"),
                    tr!(lang, "of {old}", "{old}"),
                ]
            };
            return Phrase::of(forms, Ink::Text);
        };
        let new = self.name(promotion.winner);
        let short = if promotion.milestones.is_manual {
            tr!(lang, "{new} replaced {old} by command", "{new} 按命令接替了 {old}")
        } else {
            tr!(lang, "{new} replaced {old}", "{new} 接替了 {old}")
        };
        let long = match story.outage {
            Some(outage) if outage.is_over => {
                let time = about(outage.length());
                tr!(lang, "{short} after an outage of {time}", "{short}，中断了 {time}")
            }
            Some(_) if self.now() < promotion.at + MIN_OUTAGE => short.clone(),
            Some(outage) => {
                let time = about(outage.length());
                tr!(
                    lang,
                    "{short}, but the outage goes on: {time}",
                    "{short}，但中断仍在继续：{time}"
                )
            }
            None => tr!(lang, "{short} without an outage", "{short}，服务没有中断"),
        };
        Phrase::of([long, short], Ink::Text)
    }

    fn choice_of(&self, attempt: &Attempt) -> Option<(usize, usize)> {
        let all = self.attempts();
        let index = all.iter().position(|other| is_same(other, attempt))?;
        (all.len() > 1).then_some((index, all.len()))
    }

    fn what_is_missing(&self, attempt: &Attempt) -> Option<String> {
        if attempt.promotion.is_some() {
            return None;
        }
        let _language = self.lang.enter();
        let lost = self.accounts.lost_master(self.timeline, self.name(attempt.victim))?;
        let reason = lost.reasons().into_iter().next()?;
        Some(tr!("Blocked: {reason}.", "受阻：{reason}。"))
    }
}

fn is_same(a: &Attempt, b: &Attempt) -> bool {
    (a.victim, a.began) == (b.victim, b.began)
}

fn is_manual(attempt: &Attempt) -> bool {
    attempt.promotion.is_some_and(|promotion| promotion.milestones.is_manual)
}

/// Gives each step and each entry its stop. What happens in one instant shares a stop, unless it
/// happens in one lane.
fn add_stops(layout: &mut FailoverLayout<'_>, end: Option<SimTime>) {
    let FailoverLayout { entries, steps, spacing, .. } = layout;
    let mut order = Vec::new();
    for (lane, entries) in entries.iter().enumerate() {
        order.extend(entries.iter().enumerate().map(|(i, (entry, _))| (entry.first().at, lane, i)));
    }
    order.sort_unstable();
    let mut order = order.into_iter().peekable();
    let close = steps.last().and_then(|(step, _)| step.to);
    let mut turns = Vec::from_iter(steps.iter().map(|(step, _)| step.from));
    turns.extend(close.map(Some));
    turns.extend(end.filter(|end| Some(*end) > close).map(Some));
    for (index, &turn) in turns.iter().enumerate() {
        let mut stop = spacing.push(turn, true);
        if let Some((_, own)) = steps.get_mut(index) {
            *own = stop;
        }
        let next_turn = turns.get(index + 1).copied().flatten();
        while let Some((at, lane, i)) =
            order.next_if(|(at, ..)| next_turn.is_none_or(|it| *at < it))
        {
            let is_taken = i > 0 && entries[lane][i - 1].1 == stop;
            if is_taken || spacing.stops[stop].at != Some(at) {
                stop = spacing.push(Some(at), entries[lane][i].0.first().sign == REQUEST);
            }
            entries[lane][i].1 = stop;
        }
    }
    spacing.push(None, false);
}

/// Divides a width in proportion to these lengths, with at least one column for each.
fn true_edges(lengths: &[Dur], width: u16) -> Vec<u16> {
    let whole = lengths.iter().map(|length| length.0).sum::<u64>().max(1);
    let mut edges: Vec<u16> = Vec::new();
    let mut passed = 0;
    for (index, length) in lengths.iter().enumerate() {
        let exact = ((passed * u64::from(width) + whole / 2) / whole) as u16;
        let earliest = edges.last().map_or(0, |last| last + 1);
        let latest = width.saturating_sub((lengths.len() - index) as u16);
        edges.push(exact.max(earliest).min(latest));
        passed += length.0;
    }
    edges
}

/// Formats a duration as `explain` does or, in a narrow figure, with fewer digits.
fn duration(length: Dur, width: u16) -> String {
    if width < WIDE { brief(length) } else { about(length) }
}

/// Formats a duration in at most six columns, if it is below an hour.
fn brief(length: Dur) -> String {
    let tenths = |unit: u64| (length.0 * 10 + unit / 2) / unit;
    let decimal = |tenths: u64| format!("{}.{}", tenths / 10, tenths % 10);
    match length.0 {
        0 => "0 s".into(),
        1..9_950 => format!("{} ms", decimal(tenths(1000))),
        9_950..999_500 => format!("{} ms", (length.0 + 500) / 1000),
        999_500..99_950_000 => format!("{} s", decimal(tenths(1_000_000))),
        _ => format!("{} s", (length.0 + 500_000) / 1_000_000),
    }
}
