//! The tables of failures in the report of `slotscope what-if`.

use std::fmt::{self, Display};

use engine::base::{Dur, Localized, localized, tr};
use operate::{ASKED, Class, ClassReason, Downtime, Kind, NEW_HOST, Outages, THIRD_HOST, Unit};
use support::{Cell, Column, Table, Tone, counted, grouped};

/// The classes in the order of the report.
pub(super) const CLASSES: [Class; 3] = [Class::Fatal, Class::Degraded, Class::Survivable];

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum UnitNoun {
    Master,
    EmptyMaster,
    Replica,
    Sentinel,
    Node,
    Host,
    Rack,
    Zone,
}

impl UnitNoun {
    fn name(self) -> Localized {
        match self {
            UnitNoun::Master => localized("master", "主节点"),
            UnitNoun::EmptyMaster => localized("empty master", "无槽的主节点"),
            UnitNoun::Replica => localized("replica", "从节点"),
            UnitNoun::Sentinel => localized("sentinel", "哨兵"),
            UnitNoun::Node => localized("node", "节点"),
            UnitNoun::Host => localized("host", "主机"),
            UnitNoun::Rack => localized("rack", "机架"),
            UnitNoun::Zone => localized("zone", "可用区"),
        }
    }
}

/// A node, host, rack or zone that fails.
pub(super) struct FailedUnit {
    pub noun: UnitNoun,
    name: String,
}

impl FailedUnit {
    /// `role` returns the noun for the node with an index.
    pub fn of(unit: &Unit, role: impl Fn(usize) -> UnitNoun) -> FailedUnit {
        let noun = match unit.kind {
            Kind::Node => unit.nodes.first().map_or(UnitNoun::Node, |&k| role(k)),
            Kind::Host => UnitNoun::Host,
            Kind::Rack => UnitNoun::Rack,
            Kind::Zone => UnitNoun::Zone,
        };
        let name = match noun {
            UnitNoun::Sentinel if unit.name == ASKED => format!("`{ASKED}`"),
            UnitNoun::Host if [NEW_HOST, THIRD_HOST].contains(&&*unit.name) => {
                tr!("(new)", "（新增）")
            }
            _ => unit.name.clone(),
        };
        FailedUnit { noun, name }
    }
}

impl Display for FailedUnit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.noun.name(), self.name)
    }
}

/// A single or double failure, and its effect.
pub(super) struct FailureRow<'a> {
    pub targets: Vec<FailedUnit>,
    pub class: Class,
    /// The class of a double failure if there is time to recover in between.
    pub staggered: Option<Class>,
    pub reason: ClassReason,
    /// The processes that are only assumed to run on the failed host.
    pub guessed: Option<String>,
    pub outages: &'a Outages,
}

/// Formats a simulated outage. `None` if it never ended.
pub(super) fn format_outage(downtime: Downtime) -> Option<String> {
    Some(Dur((downtime.ms()? * 1000.0) as u64).rounded())
}

impl FailureRow<'_> {
    pub fn title(&self) -> String {
        match &self.targets[..] {
            [first, second] if first.noun == second.noun => format!("{first} + {}", second.name),
            all => all.iter().map(FailedUnit::to_string).collect::<Vec<_>>().join(" + "),
        }
    }

    fn outage(&self) -> Option<String> {
        let [median, longest] =
            [0.5, 1.0].map(|q| self.outages.quantile(q).and_then(format_outage));
        let unrecovered = self.outages.unrecovered_trials();
        if unrecovered > 0 {
            let trials = counted(self.outages.trials(), "trial", "次试验");
            return Some(tr!(
                "no recovery in {unrecovered} of {trials}",
                "{trials}中有 {unrecovered} 次未能恢复"
            ));
        }
        match (median?, longest?) {
            (median, longest) if median == longest => Some(median),
            (median, longest) => {
                Some(tr!("{median} (max {longest})", "{median}（最长 {longest}）"))
            }
        }
    }

    /// Describes the effect, with this reason.
    fn effect(&self, reason: &str) -> String {
        let mut parts = Vec::from_iter(self.outage());
        if let Some(guessed) = &self.guessed {
            parts.push(tr!(
                "{reason}, if {guessed} runs there",
                "{reason}（假如 {guessed} 也在那里）"
            ));
        } else if !reason.is_empty() {
            parts.push(reason.into());
        }
        parts.extend(self.timing_remark());
        parts.join(&tr!("; ", "；"))
    }

    /// Says whether the timing of a double failure decides if it is fatal.
    fn timing_remark(&self) -> Option<String> {
        let is_fatal_together = self.class == Class::Fatal;
        let is_fatal_in_turn = self.staggered? == Class::Fatal;
        if is_fatal_together == is_fatal_in_turn {
            return None;
        }
        Some(if is_fatal_together {
            tr!("fatal only if both fail at the same time", "只有两者同时故障才致命")
        } else {
            tr!("fatal if they fail one after the other", "两者先后故障则是致命的")
        })
    }

    /// Returns what fails in a single failure.
    pub fn target(&self) -> &FailedUnit {
        &self.targets[0]
    }
}

fn label(class: Class) -> Cell {
    match class {
        Class::Fatal => Cell::new(Tone::Bad, tr!("FATAL", "致命")),
        Class::Degraded => Cell::new(Tone::Warning, tr!("outage", "不可用")),
        Class::Survivable => Cell::new(Tone::Good, tr!("harmless", "无害")),
    }
}

fn new_table() -> Table {
    Table::new(["", "", ""].map(Column::left))
}

fn add_overflow_row(table: &mut Table, class: Class, count: usize) {
    if count > 0 {
        let more = tr!("and {} more", "另有 {} 种", grouped(count));
        table.row([label(class), Cell::new(Tone::Dim, more)]);
    }
}

/// The number of failures in each class.
#[derive(Clone, Copy, Default)]
pub(super) struct ClassCounts {
    pub fatal: usize,
    pub degraded: usize,
    pub survivable: usize,
}

impl ClassCounts {
    pub fn of(classes: impl Iterator<Item = Class>) -> ClassCounts {
        let mut counts = ClassCounts::default();
        for class in classes {
            match class {
                Class::Fatal => counts.fatal += 1,
                Class::Degraded => counts.degraded += 1,
                Class::Survivable => counts.survivable += 1,
            }
        }
        counts
    }

    pub fn total(self) -> usize {
        self.fatal + self.degraded + self.survivable
    }
}

/// Lists up to `most` failures of each class. `counts` has the number of all failures in each.
pub(super) fn detailed_table(rows: &[FailureRow<'_>], counts: ClassCounts, most: usize) -> Table {
    let mut table = new_table();
    for (class, count) in [
        (Class::Fatal, counts.fatal),
        (Class::Degraded, counts.degraded),
        (Class::Survivable, counts.survivable),
    ] {
        for row in rows.iter().filter(|row| row.class == class).take(most) {
            table.row([label(class), row.title().into(), row.effect(&row.reason.specific).into()]);
        }
        add_overflow_row(&mut table, class, count.saturating_sub(most));
    }
    table
}

/// Single failures of one kind of target that have the same effect.
struct FailureGroup<'a> {
    noun: UnitNoun,
    effect: String,
    members: Vec<&'a FailureRow<'a>>,
}

fn group_by_effect<'a>(rows: &'a [FailureRow<'a>], class: Class) -> Vec<FailureGroup<'a>> {
    let mut groups: Vec<FailureGroup<'a>> = Vec::new();
    for row in rows.iter().filter(|row| row.class == class) {
        let noun = row.target().noun;
        let effect = row.effect(&row.reason.general);
        match groups.iter_mut().find(|group| group.noun == noun && group.effect == effect) {
            Some(group) => group.members.push(row),
            None => groups.push(FailureGroup { noun, effect, members: vec![row] }),
        }
    }
    groups
}

/// Lists single failures with one row for all that have the same effect, and up to `most` rows for
/// each class. `hosts` is the number of hosts, including those with only one node.
pub(super) fn grouped_singles_table(rows: &[FailureRow<'_>], hosts: usize, most: usize) -> Table {
    let mut table = new_table();
    for class in CLASSES {
        let groups = group_by_effect(rows, class);
        for FailureGroup { noun, effect, members } in groups.iter().take(most) {
            let all = match noun {
                UnitNoun::Host => hosts,
                _ => rows.iter().filter(|row| row.target().noun == *noun).count(),
            };
            let effect = match members[..] {
                [only] if class == Class::Fatal => only.effect(&only.reason.specific),
                _ => effect.clone(),
            };
            table.row([label(class), group_title(*noun, members, all).into(), effect.into()]);
        }
        let omitted = groups.iter().skip(most).map(|group| group.members.len()).sum();
        add_overflow_row(&mut table, class, omitted);
    }
    table
}

/// Names the failures of a group. `all` is the number of targets with this noun.
fn group_title(noun: UnitNoun, members: &[&FailureRow<'_>], all: usize) -> String {
    let noun = noun.name();
    let mut names: Vec<&str> = members.iter().map(|row| row.target().name.as_str()).collect();
    names.sort_unstable();
    match names[..] {
        [_, _, ..] if names.len() == all => tr!("any one {noun}", "任意一个{noun}"),
        [first, second] => tr!("{noun} {first} or {second}", "{noun} {first} 或 {second}"),
        [first, _, _, ..] => tr!(
            "{noun} {first} or {} others",
            "{noun} {first} 或另外 {} 个之一",
            grouped(names.len() - 1)
        ),
        _ => format!("{noun} {}", names.concat()),
    }
}
