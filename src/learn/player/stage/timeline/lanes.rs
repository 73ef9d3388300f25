//! Groups the hosts of a failover into lanes, and their marks into the entries of those lanes.

use super::marks::{FAULT, FEW_VOTERS, Mark, VERDICT};
use super::{LaneLine, Story};
use crate::learn::player::ink::Ink;
use crate::learn::player::stage::{Phrase, Scene, Span};
use engine::base::{Localized, SimTime, localized, tr};
use engine::trace::phase::Phase;
use engine::world::probe::view::Process;

/// A lane keeps its first entries and its latest.
const FIRST_ENTRIES: usize = 4;
const LATEST_ENTRIES: usize = 6;
/// With fewer lanes, a bystander gets none just for being first to mark the victim FAIL.
const MANY_LANES: usize = 8;
/// More hosts are counted instead of named.
const MAX_NAMES: usize = 2;
/// The most characters of a lane's name.
const LONG_NAME: usize = 16;

/// The part that the hosts of a lane have in a failover, in the order of the lanes.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Part {
    Victim,
    /// A replica of another master that was first to suspect the victim, or to mark it FAIL.
    Witness,
    Voter,
    NewVoter,
    Replica,
    Client,
}

pub(super) struct LaneGroup {
    pub part: Part,
    pub hosts: Vec<usize>,
}

/// Marks that a lane shows as one, at the time of the first.
pub(super) struct Entry<'a> {
    pub marks: Vec<&'a Mark>,
}

impl Entry<'_> {
    pub fn first(&self) -> &Mark {
        self.marks[0]
    }
}

impl Story {
    /// Returns the host whose mark begins a phase.
    fn first_to_begin(&self, phase: Phase) -> Option<usize> {
        self.marks.iter().find(|mark| mark.begins == Some(phase)).map(|mark| mark.host)
    }

    pub(super) fn entries(&self, group: &LaneGroup, now: SimTime) -> Vec<Entry<'_>> {
        let mut entries: Vec<Entry<'_>> = Vec::new();
        for mark in self.marks.iter().filter(|mark| group.hosts.contains(&mark.host)) {
            let is_alike = |entry: &&mut Entry<'_>| entry.first().label == mark.label;
            let is_new_host =
                |entry: &&mut Entry<'_>| entry.marks.iter().all(|it| it.host != mark.host);
            let shared = if mark.is_minor() && self.voters.len() > FEW_VOTERS {
                entries.last_mut().filter(|entry| entry.first().is_minor())
            } else {
                entries.iter_mut().rfind(is_alike).filter(is_new_host)
            };
            match shared {
                Some(entry) => entry.marks.push(mark),
                None => entries.push(Entry { marks: vec![mark] }),
            }
        }
        if entries.len() > FIRST_ENTRIES + LATEST_ENTRIES {
            entries.retain(|entry| !entry.first().is_minor());
        }
        let past = entries.partition_point(|entry| entry.first().at <= now);
        entries.truncate(past + FIRST_ENTRIES + LATEST_ENTRIES);
        if past > FIRST_ENTRIES + LATEST_ENTRIES {
            entries.drain(FIRST_ENTRIES..past - LATEST_ENTRIES);
        }
        entries
    }
}

impl Scene<'_> {
    /// Begins with a lane for each part, and gives hosts their own as long as there is room.
    pub(super) fn lane_groups(&self, story: &Story, most: usize) -> Vec<LaneGroup> {
        let mut groups = vec![
            LaneGroup { part: Part::Victim, hosts: vec![story.attempt.victim] },
            LaneGroup { part: Part::Voter, hosts: story.voters.clone() },
            LaneGroup { part: Part::Replica, hosts: story.replicas.clone() },
            LaneGroup { part: Part::Client, hosts: self.writers() },
        ];
        groups.retain(|group| !group.hosts.is_empty());
        if !story.new_voters.is_empty() && groups.len() < most {
            groups.push(LaneGroup { part: Part::NewVoter, hosts: story.new_voters.clone() });
        }
        for host in self.hosts_by_importance(story, most) {
            if groups.len() >= most {
                break;
            }
            match groups.iter_mut().find(|group| group.hosts.contains(&host)) {
                Some(group) if group.hosts.len() == 1 => {}
                Some(group) => {
                    group.hosts.retain(|&other| other != host);
                    let part = group.part;
                    groups.push(LaneGroup { part, hosts: vec![host] });
                }
                None => groups.push(LaneGroup { part: Part::Witness, hosts: vec![host] }),
            }
        }
        groups.sort_by_key(|group| (group.part, group.hosts.len() > 1, group.hosts[0]));
        groups
    }

    fn hosts_by_importance(&self, story: &Story, lanes: usize) -> Vec<usize> {
        let mut hosts = Vec::from_iter(story.first_to_begin(Phase::Agreement));
        let requests = story
            .marks
            .iter()
            .filter(|mark| mark.begins >= Some(Phase::Votes) || mark.is_promotion);
        hosts.extend(requests.map(|mark| mark.host));
        for few in [&story.voters, &story.replicas, &self.writers()] {
            if few.len() <= FEW_VOTERS {
                hosts.extend(few);
            }
        }
        if lanes >= MANY_LANES {
            hosts.extend(story.first_to_begin(Phase::ElectionDelay));
        }
        hosts
    }

    /// Returns the name of a lane, and its role.
    pub(super) fn lane_name(&self, group: &LaneGroup, groups: &[LaneGroup]) -> [Span; 2] {
        let is_early =
            group.part == Part::NewVoter && !group.hosts.iter().any(|&it| self.is_master(it));
        let part = if is_early { Part::Replica } else { group.part };
        let [one, several] = self.roles_of(part).map(|role| role.get(self.lang));
        let count = group.hosts.len();
        let is_rest = groups.iter().filter(|other| other.part == group.part).count() > 1;
        let (name, role) = match count {
            1 => (self.names(&group.hosts), one),
            ..=MAX_NAMES => (self.names(&group.hosts), ""),
            _ if is_rest => (tr!(self.lang, "{count} other", "其余 {count} 个"), several),
            _ => (tr!(self.lang, "{count}", "{count} 个"), several),
        };
        let is_server = count == 1 && self.is_node(group.hosts[0]);
        let ink = if is_server { self.colour(group.hosts[0]) } else { Ink::Text };
        [Span::new(abridged(&name), ink), Span::new(role, Ink::Faint)]
    }

    /// Returns the role in the singular and in the plural.
    fn roles_of(&self, part: Part) -> [Localized; 2] {
        match part {
            Part::Voter if !self.is_cluster() => {
                [localized("sentinel", "哨兵"), localized("sentinels", "哨兵")]
            }
            Part::Victim | Part::Voter => {
                [localized("master", "主节点"), localized("masters", "主节点")]
            }
            Part::NewVoter => {
                [localized("new master", "新主节点"), localized("new masters", "新主节点")]
            }
            Part::Witness | Part::Replica => {
                [localized("replica", "从节点"), localized("replicas", "从节点")]
            }
            Part::Client => [localized("client", "客户端"), localized("clients", "客户端")],
        }
    }

    /// Returns the state in which the nodes of a lane are before their first mark.
    pub(super) fn opening(&self, story: &Story, group: &LaneGroup) -> (Phrase, LaneLine) {
        let began = story.attempt.began;
        let all = |test: &dyn Fn(usize) -> bool| group.hosts.iter().all(|&node| test(node));
        let harm = |text: String| (Phrase::new(format!("✗ {text}"), Ink::Bad), LaneLine::HARM);
        if all(&|node| !matches!(self.lanes.at(node, began).process, Process::Up | Process::Busy)) {
            return harm(tr!(self.lang, "down", "宕机"));
        }
        if self.is_open(&story.attempt) && all(&|node| self.is_cut_off(node)) {
            return harm(tr!(self.lang, "cut off", "被隔离"));
        }
        let victim = self.name(story.attempt.victim);
        let is_planned = story.attempt.promotion.is_some_and(|it| it.milestones.is_planned());
        let forms = match group.part {
            _ if is_planned => Vec::new(),
            Part::Victim | Part::NewVoter | Part::Client => Vec::new(),
            Part::Replica => vec![tr!(self.lang, "copy of {victim}", "{victim} 的副本")],
            Part::Voter | Part::Witness if group.hosts.len() > 1 => {
                vec![
                    tr!(self.lang, "wait for {victim}", "等待 {victim}"),
                    tr!(self.lang, "wait", "等待"),
                ]
            }
            Part::Voter | Part::Witness => {
                vec![
                    tr!(self.lang, "waits for {victim}", "等待 {victim}"),
                    tr!(self.lang, "waits", "等待"),
                ]
            }
        };
        (Phrase::of(forms, Ink::Faint), LaneLine::IDLE)
    }

    /// Returns the forms of an entry's label, longest first, with the marks up to a time.
    pub(super) fn entry_forms(
        &self,
        entry: &Entry<'_>,
        is_shared: bool,
        until: SimTime,
    ) -> Vec<String> {
        let marks = Vec::from_iter(entry.marks.iter().filter(|mark| mark.at <= until));
        let Some(latest) = marks.last() else { return Vec::new() };
        let mut forms = latest.label.forms.clone();
        if is_shared {
            let mut hosts = Vec::from_iter(marks.iter().map(|mark| mark.host));
            hosts.dedup();
            let count = hosts.len();
            let who = match count {
                ..=MAX_NAMES => self.names(&hosts),
                _ => tr!(self.lang, "{count}", "{count} 个"),
            };
            if count > 1
                && let Some(plural) = &latest.plural
            {
                forms = vec![plural.clone()];
            }
            // Of a fault, a suspicion, a vote or a promotion, the sign says what it is.
            let is_plain = latest.plural.is_some() && latest.sign != VERDICT
                || latest.sign == FAULT
                || latest.is_promotion;
            let shortest = if is_plain { Some(&who) } else { latest.label.forms.last() };
            let named = forms.iter().map(|form| format!("{who} {form}"));
            forms = named.chain(shortest.cloned()).collect();
        }
        forms.iter().map(|form| format!("{} {form}", latest.sign)).collect()
    }
}

/// Leaves out the middle of a long name, because similar names often differ at their ends.
fn abridged(name: &str) -> String {
    let chars = Vec::from_iter(name.chars());
    if chars.len() <= LONG_NAME {
        return name.into();
    }
    let end = &chars[chars.len() + 1 - LONG_NAME / 2..];
    chars[..LONG_NAME / 2].iter().chain(&['…']).chain(end).collect()
}
