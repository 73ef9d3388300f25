//! The timeline: the stretch of time that it shows, and the faults and repairs in it.

use std::collections::BTreeSet;
use std::ops::Range;

use super::lanes::fold_lanes;
use super::sides::zone_of;
use super::{AtRisk, Cue, Scene, Span, Texture, TimeAxis, TimeMark};
use crate::base::{Dur, Id as _};
use crate::player::{panels::Ink, steps};
use crate::scenario::lesson::pointer::Pointer;
use crate::world::{World, plan::Action};

const SECOND_US: i64 = 1_000_000;
/// The axis grows by one of these steps, so that nothing on it moves with every frame.
const STEPS_US: [i64; 3] = [5 * SECOND_US, 10 * SECOND_US, LARGEST_STEP_US];
const LARGEST_STEP_US: i64 = 30 * SECOND_US;
const MAX_STEPS: i64 = 4;
/// Beyond this length, the axis scrolls.
const MAX_LENGTH_US: i64 = MAX_STEPS * LARGEST_STEP_US;
/// The time that is shown before and after trouble.
const MARGIN_US: i64 = SECOND_US;
/// After this much calm, new trouble gets the axis to itself.
const CALM_US: i64 = 60 * SECOND_US;
const MAX_OTHER_LANES: usize = 4;
/// Actions of one kind that are this close together share a mark.
const SAME_MARK_WITHIN: Dur = Dur::ms(1);
/// A mark names at most this many hosts.
const MAX_NAMES: usize = 3;

impl Scene<'_> {
    pub(super) fn axis(&self, cue: &Cue, at_risk: &AtRisk) -> TimeAxis {
        let mut lanes = self.lanes(cue);
        let mut marks = past_marks(self.world);
        let oldest = self.ago(Dur((MAX_LENGTH_US + LARGEST_STEP_US) as u64));
        let writes = self.graded_writes(oldest, at_risk);
        let mut trouble = Vec::new();
        if !lanes.is_empty() {
            let phases = lanes.iter().flat_map(|lane| &lane.phases);
            trouble.extend(phases.map(|phase| phase.from..phase.to));
            trouble.extend(marks.iter().map(|mark| mark.at..mark.at));
            for (write, _) in writes.iter().filter(|(_, texture)| *texture != Texture::Solid) {
                let at = self.relative(write.at);
                trouble.push(at..at);
            }
        }
        let mut axis = self.empty_axis(trouble, cue);
        marks.retain(|mark| mark.at >= axis.from);
        axis.marks = marks;
        axis.lane = lanes.pop();
        axis.other_lanes = fold_lanes(&lanes, MAX_OTHER_LANES, self.lang);
        axis.writes = self.writes_figure(&writes, &axis, cue.has(&Pointer::Writes));
        let is_blank = axis.lane.is_none() && axis.marks.is_empty() && axis.writes.is_none();
        axis.is_hidden = cue.is_lesson && is_blank && !axis.lit;
        axis
    }

    /// Returns an axis around the latest trouble or, without any, from the beginning until now.
    pub(super) fn empty_axis(&self, trouble: Vec<Range<i64>>, cue: &Cue) -> TimeAxis {
        let now = self.relative(self.now()).max(0);
        let wanted = match latest_stretch(trouble) {
            Some(Range { start, end }) if now - start < MAX_LENGTH_US => {
                start - MARGIN_US..end + MARGIN_US
            }
            _ => now - MAX_LENGTH_US..now,
        };
        let first = wanted.start.max(0);
        let last = wanted.end.min(now);
        let is_enough = |step: &i64| last - first < MAX_STEPS * step;
        let step = STEPS_US.into_iter().find(is_enough).unwrap_or(LARGEST_STEP_US);
        let from = first / step * step;
        let to = ((last / step + 1) * step).max(from + 2 * step);
        TimeAxis { from, to, now, step, lit: cue.has(&Pointer::Timeline), ..TimeAxis::default() }
    }
}

/// Returns a mark for each fault or repair that the scenario or the user has caused so far.
pub(crate) fn past_marks(w: &World) -> Vec<TimeMark> {
    let mut steps = Vec::from_iter(w.step_times().filter(|(at, _)| *at <= w.now()));
    steps.sort_by_key(|(at, _)| *at);
    let formed = w.formed_at.unwrap_or_default();
    let mut actions: Vec<(Dur, Action)> = Vec::new();
    let mut stopped = BTreeSet::new();
    for (at, step) in steps {
        let mut action = step.action.clone();
        match &step.action {
            Action::Kill { node } | Action::Terminate { node } | Action::Crash { node } => {
                stopped.insert(node);
            }
            // For a stopped node, a new address or version is just its start.
            Action::Start { node, wipe }
            | Action::Restart { node, wipe }
            | Action::Move { node, wipe, .. }
            | Action::Upgrade { node, wipe, .. }
                if stopped.remove(node) =>
            {
                action = Action::Start { node: node.clone(), wipe: *wipe };
            }
            Action::Cut { from, to, both } => {
                let hosts = from.iter().filter_map(|name| w.host(name));
                let nodes = hosts.filter(|host| host.index() < w.plan.nodes.len()).collect();
                if let Some(zone) = zone_of(w, &nodes) {
                    let from = vec![format!("zone {zone}")];
                    action = Action::Cut { from, to: to.clone(), both: *both };
                }
            }
            _ => {}
        }
        actions.push((at.since(formed), action));
    }
    time_marks(actions.iter().map(|(at, action)| (*at, action)))
}

/// Returns a mark for each fault or repair. The same action on several nodes gets one mark.
pub(super) fn time_marks<'a>(actions: impl Iterator<Item = (Dur, &'a Action)>) -> Vec<TimeMark> {
    let mut marks: Vec<TimeMark> = Vec::new();
    for (at, action) in actions {
        let Some(label) = mark_label(action) else { continue };
        let at = at.0 as i64;
        if let Some(last) =
            marks.last_mut().filter(|last| last.at.abs_diff(at) < SAME_MARK_WITHIN.0)
            && let Some((verb, rest)) = label.text.split_once(' ')
            && last.label.text.split(' ').next() == Some(verb)
        {
            // Two cuts are not one cut around all their hosts.
            let comma = if action.node().is_some() { "" } else { "," };
            last.label.text += &format!("{comma} {rest}");
        } else {
            marks.push(TimeMark { at, label });
        }
    }
    marks
}

/// Returns `None` unless the action is a fault or a repair.
fn mark_label(action: &Action) -> Option<Span> {
    let ink = match action {
        Action::Say { .. }
        | Action::Command { .. }
        | Action::RedisCli { .. }
        | Action::Copy { .. } => return None,
        Action::Start { .. } | Action::Resume { .. } | Action::Heal { .. } => Ink::Good,
        _ => Ink::Bad,
    };
    let text = match action {
        Action::Cut { from, .. } if from.len() > MAX_NAMES => {
            format!("cut {} +{}", from[0], from.len() - 1)
        }
        Action::Cut { from, to, both } if to.len() < MAX_NAMES => {
            format!("cut {}{}{}", from.join(" "), if *both { "–" } else { "→" }, to.join(" "))
        }
        Action::Cut { from, both: false, .. } => format!("cut {}→", from.join(" ")),
        Action::Slow { from, to, extra } if to.len() == 1 => {
            format!("slow {}–{} {extra}", from.join(" "), to[0])
        }
        _ => steps::short(action),
    };
    Some(Span::new(text, ink))
}

/// Joins the latest span of time with those that went shortly before it.
fn latest_stretch(mut spans: Vec<Range<i64>>) -> Option<Range<i64>> {
    spans.sort_by_key(|span| span.end);
    let mut stretch = spans.pop()?;
    for span in spans.into_iter().rev() {
        if span.end + CALM_US < stretch.start {
            break;
        }
        stretch.start = stretch.start.min(span.start);
    }
    Some(stretch)
}
