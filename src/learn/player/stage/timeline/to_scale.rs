//! Lays out a stretch of the run on a true scale.

use std::ops::Range;

use super::band::spans;
use super::history::Histories;
use super::lanes::{LaneGroup, Part};
use super::parts::{columns, first_fitting};
use super::state::Activity;
use super::story::Attempt;
use super::{Tick, TimeFigure};
use crate::player::ink::Ink;
use crate::player::stage::{Cue, Scene, Span};
use analysis::past_marks;
use engine::base::{Dur, Id, SimTime, tr};
use scenario::Pointer;
use support::Order as _;

/// The axis grows by this step, so that nothing on it moves with every frame.
const AXIS_STEP: Dur = Dur::secs(5);
const MAX_AXIS_STEPS: u64 = 12;
/// The columns after the end of a growing axis, for the latest label.
const AXIS_MARGIN: u16 = 8;

impl Scene<'_> {
    /// Returns the latest minute, with lanes for the clients and for the nodes in trouble.
    pub(in crate::player::stage) fn recent_figure(&self, cue: &Cue) -> TimeFigure {
        let passed = self.now().since(self.formed_at().min(self.now()));
        let steps = passed.0.div_ceil(AXIS_STEP.0).max(2);
        let from = self.formed_at() + AXIS_STEP * steps.saturating_sub(MAX_AXIS_STEPS);
        let time = from..from + AXIS_STEP * steps.min(MAX_AXIS_STEPS);
        // The lanes show why a master that was declared failed has not been replaced.
        let has_faults = self.world.journal.during(from, self.now()).next().is_some();
        let attempt =
            if has_faults && !cue.is_lesson { self.first_attempt(from..self.now()) } else { None };
        let story = attempt.map(|attempt| self.tell(attempt)).filter(|story| {
            let mut past = story.marks.iter().take_while(|mark| mark.at <= self.now());
            past.any(|mark| matches!(mark.activity, Activity::Condemns(_)))
        });
        let histories = Histories::new(self, story.as_ref(), from..=self.now().max(from));
        let groups = self.troubled_groups(&histories, true, cue);
        self.scaled_figure(&groups, &histories, time, AXIS_MARGIN, cue)
    }

    /// Returns a stretch of time with the lanes of the first master that fails in it, of those who
    /// decide about it, of its replicas and of the clients. The lanes are the same at any moment.
    pub fn figure_to_scale(&self, from: SimTime, to: SimTime, cue: &Cue) -> TimeFigure {
        let story = self.first_attempt(from..to).map(|attempt| self.tell(attempt));
        let histories = Histories::new(self, story.as_ref(), from..=to);
        let groups = match &story {
            Some(story) => self.groups_by_part(story, cue.room.lanes),
            None => self.troubled_groups(&histories, false, cue),
        };
        self.scaled_figure(&groups, &histories, from..to, 0, cue)
    }

    /// Returns the first failover in a stretch of time, or else the first fault of a master.
    fn first_attempt(&self, time: Range<SimTime>) -> Option<Attempt> {
        let known = self.failovers.iter().filter_map(|it| self.successful_attempt(it));
        let first = known.filter(|it| time.contains(&it.began)).min_by_key(|it| it.began);
        if first.is_some() || !self.can_fail_over() {
            return first;
        }
        let record = self.timeline.record();
        let events = &record[record.partition_point(|event| event.at < time.start)..];
        let masters = Vec::from_iter(self.shards().iter().map(|shard| shard.master));
        events.iter().take_while(|event| event.at < time.end).find_map(|event| {
            let victim = event.troubled_host()?.index();
            masters.contains(&victim).then_some(Attempt {
                victim,
                began: event.at,
                promotion: None,
            })
        })
    }

    fn scaled_figure(
        &self,
        groups: &[LaneGroup],
        histories: &Histories<'_, '_>,
        time: Range<SimTime>,
        margin: u16,
        cue: &Cue,
    ) -> TimeFigure {
        let gutter = self.gutter(cue.room);
        let width = cue.room.columns.saturating_sub(gutter).max(margin + 1);
        let column = |at: SimTime| {
            let passed = at.clamp(time.start, time.end).since(time.start);
            (passed.0 * u64::from(width - margin) / time.end.since(time.start).0.max(1)) as u16
        };
        let now = column(self.now());
        let mut lanes = Vec::new();
        for group in groups {
            let mut bands = if group.part == Part::Client {
                let own = self.client_bands(&group.hosts, time.start, time.end, cue);
                self.with_network_faults(own, &group.hosts, histories, self.now().min(time.end))
            } else {
                self.node_bands(&group.hosts, histories, cue.room)
            };
            bands.retain(|band| band.from <= self.now());
            let placed = Vec::from_iter(bands.iter().map(|band| (band, column(band.from))));
            lanes.push(self.lane(group, groups, spans(&placed, self.now(), now, width), cue));
        }
        TimeFigure {
            name: tr!("Timeline", "时间线"),
            gutter,
            width,
            ticks: self.ticks(time.clone(), column, width, cue),
            lanes,
            now: Some(now),
            lit: cue.has(&Pointer::Timeline),
            ..TimeFigure::default()
        }
    }

    /// Returns the faults, the latest first, and then the repairs and times for which they leave
    /// room.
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
        let mut faults = if cue.is_blind { Vec::new() } else { past_marks(self.world) };
        faults.order_by_key(|mark| mark.is_fault);
        for mark in faults.iter().rev().filter(|it| self.formed_at() + it.at >= axis.start) {
            let command = mark.text.split(' ').next().unwrap_or_default();
            let forms = vec![format!("▼ {}", mark.text), format!("▼ {command}"), "▼".into()];
            let ink = if mark.is_fault { Ink::Bad } else { Ink::Text };
            add(self.formed_at() + mark.at, forms, ink, false);
        }
        let steps = axis.end.since(axis.start).0.div_ceil(AXIS_STEP.0 * MAX_AXIS_STEPS).max(1);
        for at in (axis.start.0..=axis.end.0).step_by((AXIS_STEP * steps).0 as usize).map(SimTime) {
            add(at, vec![format!(" {} ", self.clock(at))], Ink::Faint, true);
        }
        ticks
    }
}
