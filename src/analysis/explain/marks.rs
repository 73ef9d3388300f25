//! The marks for faults and repairs on a time axis.

use std::collections::BTreeSet;

use engine::base::{Dur, Id as _};
use engine::trace::HostId;
use engine::world::{World, plan::Action};
use scenario::steps;
use support::Order as _;

/// Actions of one kind that are this close together share a mark.
const SAME_MARK_WITHIN: Dur = Dur::ms(1);
/// A mark names at most this many hosts.
const MAX_NAMES: usize = 3;

pub struct Mark {
    pub at: Dur,
    pub text: String,
    pub is_fault: bool,
}

/// Returns a mark for each fault or repair that the scenario or the user has caused so far.
pub fn past_marks(w: &World) -> Vec<Mark> {
    let mut steps = Vec::from_iter(w.step_times().filter(|(at, _)| *at <= w.now()));
    steps.order_by_key(|(at, _)| *at);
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

/// Names one side of a cut by its zone if it is a whole one, and otherwise by its hosts.
fn side_names(w: &World, names: &[String]) -> Vec<String> {
    let hosts = names.iter().filter_map(|name| w.host(name));
    let nodes = hosts.filter(|host| host.index() < w.plan.nodes.len()).collect();
    match zone_of(w, &nodes) {
        Some(zone) => vec![format!("zone {zone}")],
        None => names.to_vec(),
    }
}

/// Returns the zone that consists of just these nodes, if there are several.
pub fn zone_of<'a>(w: &'a World, nodes: &BTreeSet<HostId>) -> Option<&'a str> {
    let zone_of = |node: HostId| w.plan.nodes.get(node.index())?.place.zone.as_deref();
    let zone = zone_of(*nodes.first()?)?;
    let is_inside = |node: &HostId| w.hosts[*node].boots > 0 && zone_of(*node) == Some(zone);
    let whole = BTreeSet::from_iter(w.node_hosts().filter(is_inside));
    (nodes.len() > 1 && whole == *nodes).then_some(zone)
}

/// A fault or a repair, labelled like its command in the console.
struct ActionMark {
    at: Dur,
    command: String,
    arguments: Option<String>,
    /// Whether it affects links instead of a node.
    is_network: bool,
    is_fault: bool,
}

impl ActionMark {
    /// Returns `None` unless the action is a fault or a repair.
    fn of(at: Dur, action: &Action) -> Option<ActionMark> {
        let is_fault = match action {
            Action::Say { .. }
            | Action::Command { .. }
            | Action::RedisCli { .. }
            | Action::Copy { .. }
            | Action::Remove { .. } => return None,
            Action::Start { .. } | Action::Resume { .. } | Action::Heal { .. } => false,
            _ => true,
        };
        let line = match action {
            Action::Cut { from, to, both } => return Some(ActionMark::of_cut(at, from, to, *both)),
            Action::Slow { from, to, extra } if let [peer] = &to[..] => {
                format!("slow {}–{peer} {extra}", from.join(" "))
            }
            _ => steps::short(action),
        };
        // The line is shortened as a whole, so it can only be divided afterwards.
        let (command, arguments) = match line.split_once(' ') {
            Some((command, arguments)) => (command.into(), Some(arguments.into())),
            None => (line, None),
        };
        Some(ActionMark { at, command, arguments, is_network: action.node().is_none(), is_fault })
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
        ActionMark { at, command: "cut".into(), arguments, is_network: true, is_fault: true }
    }

    fn can_join(&self, first: &ActionMark) -> bool {
        self.command == first.command
            && self.arguments.is_some()
            && self.at.0.abs_diff(first.at.0) < SAME_MARK_WITHIN.0
    }
}

/// Gives the same action on several hosts one mark, such as `kill n1 n2`.
fn merged(actions: Vec<ActionMark>) -> Vec<Mark> {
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
        marks.push(Mark { at: first.at, text, is_fault: first.is_fault });
    }
    marks
}
