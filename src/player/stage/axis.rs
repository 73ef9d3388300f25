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
        let scale = self.empty_axis(trouble, cue);
        marks.retain(|mark| mark.at >= scale.from);
        let lane = lanes.pop();
        let other_lanes = fold_lanes(&lanes, MAX_OTHER_LANES, self.lang);
        let writes = self.writes_figure(&writes, &scale, cue.has(&Pointer::Writes));
        let is_blank = lane.is_none() && marks.is_empty() && writes.is_none();
        let is_hidden = cue.is_lesson && is_blank && !scale.lit;
        TimeAxis { lane, other_lanes, marks, writes, is_hidden, ..scale }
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
    let mut marks = Vec::new();
    let mut stopped = BTreeSet::new();
    for (at, step) in steps {
        let at = at.since(formed);
        let action = &step.action;
        let mark = match action {
            Action::Kill { node } | Action::Terminate { node } | Action::Crash { node } => {
                stopped.insert(node);
                ActionMark::of(at, action)
            }
            // For a stopped node, a new address or version is just its start.
            Action::Start { node, wipe }
            | Action::Restart { node, wipe }
            | Action::Move { node, wipe, .. }
            | Action::Upgrade { node, wipe, .. }
                if stopped.contains(node) =>
            {
                stopped.remove(node);
                ActionMark::of(at, &Action::Start { node: node.clone(), wipe: *wipe })
            }
            Action::Cut { from, to, both } => {
                Some(ActionMark::of_cut(at, &side_names(w, from), to, *both))
            }
            _ => ActionMark::of(at, action),
        };
        marks.extend(mark);
    }
    merged(marks)
}

/// Returns a mark for each fault or repair, without regard to the state of the nodes.
pub(super) fn time_marks<'a>(actions: impl Iterator<Item = (Dur, &'a Action)>) -> Vec<TimeMark> {
    merged(actions.filter_map(|(at, action)| ActionMark::of(at, action)).collect())
}

/// Names one side of a cut by its zone if it is a whole one, and otherwise by its hosts.
fn side_names(w: &World, names: &[String]) -> Vec<String> {
    let hosts = names.iter().filter_map(|name| w.host(name));
    let nodes = hosts.filter(|host| host.index() < w.plan.nodes.len()).collect();
    match zone_of(w, &nodes) {
        Some(zone) => vec![format!("zone {zone}")],
        None => names.to_vec(),
    }
}

/// A fault or a repair, labelled like its command in the console.
struct ActionMark {
    at: Dur,
    command: String,
    arguments: Option<String>,
    /// Whether it affects links instead of a node.
    is_network: bool,
    ink: Ink,
}

impl ActionMark {
    /// Returns `None` unless the action is a fault or a repair.
    fn of(at: Dur, action: &Action) -> Option<ActionMark> {
        let ink = match action {
            Action::Say { .. }
            | Action::Command { .. }
            | Action::RedisCli { .. }
            | Action::Copy { .. } => return None,
            Action::Start { .. } | Action::Resume { .. } | Action::Heal { .. } => Ink::Good,
            _ => Ink::Bad,
        };
        let line = match action {
            Action::Cut { from, to, both } => return Some(ActionMark::of_cut(at, from, to, *both)),
            Action::Slow { from, to, extra } if to.len() == 1 => {
                format!("slow {}–{} {extra}", from.join(" "), to[0])
            }
            _ => steps::short(action),
        };
        // The line is shortened as a whole, so it can only be divided afterwards.
        let (command, arguments) = match line.split_once(' ') {
            Some((command, arguments)) => (command.into(), Some(arguments.into())),
            None => (line, None),
        };
        Some(ActionMark { at, command, arguments, is_network: action.node().is_none(), ink })
    }

    fn of_cut(at: Dur, from: &[String], to: &[String], both: bool) -> ActionMark {
        let sides = if from.len() > MAX_NAMES {
            format!("{} +{}", from[0], from.len() - 1)
        } else if to.len() < MAX_NAMES {
            format!("{}{}{}", from.join(" "), if both { "–" } else { "→" }, to.join(" "))
        } else if both {
            from.join(" ")
        } else {
            format!("{}→", from.join(" "))
        };
        let arguments = Some(sides);
        ActionMark { at, command: "cut".into(), arguments, is_network: true, ink: Ink::Bad }
    }

    fn can_join(&self, first: &ActionMark) -> bool {
        self.command == first.command
            && self.arguments.is_some()
            && self.at.0.abs_diff(first.at.0) < SAME_MARK_WITHIN.0
    }
}

/// Gives the same action on several hosts one mark, such as `kill n1 n2`.
fn merged(actions: Vec<ActionMark>) -> Vec<TimeMark> {
    let mut marks = Vec::new();
    let mut actions = actions.into_iter().peekable();
    while let Some(first) = actions.next() {
        let mut parts = vec![match &first.arguments {
            Some(arguments) => format!("{} {arguments}", first.command),
            None => first.command.clone(),
        }];
        while let Some(next) = actions.next_if(|next| next.can_join(&first)) {
            parts.extend(next.arguments);
        }
        // Two cuts are not one cut around all their hosts.
        let text = parts.join(if first.is_network { ", " } else { " " });
        marks.push(TimeMark { at: first.at.0 as i64, label: Span::new(text, first.ink) });
    }
    marks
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
