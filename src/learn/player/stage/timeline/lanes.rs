//! Groups hosts into lanes, and turns their states into the bands of those lanes.

use std::collections::{BTreeMap, BTreeSet};

use super::history::{Histories, History};
use super::marks::FEW_VOTERS;
use super::parts::{columns, first_fitting};
use super::state::{Activity, Fault, State};
use super::{Band, FigureRoom, Lane, LaneSpan, Story, Tone, WIDE};
use crate::player::ink::Ink;
use crate::player::stage::{Cue, Phrase, Scene, Span, format_clock};
use engine::base::{Dur, Lang, Localized, SimTime, localized, tr};
use engine::service::MIN_OUTAGE;
use scenario::Pointer;
use support::Order as _;

/// A client's band that lasts this much longer than a fault says when that ended.
const LONG_AFTER_HEALING: Dur = Dur::secs(1);
/// More hosts are counted instead of named.
const MAX_NAMES: usize = 2;
/// The most characters of a lane's name.
const LONG_NAME: usize = 16;
/// The columns for a name such as "n4 replica".
const LEAST_GUTTER: u16 = 10;
/// What stands between the parts of a label.
pub(super) const AND: &str = " · ";

/// The part that the hosts of a lane have, in the order of the lanes.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Part {
    Victim,
    /// Another master, or a sentinel. In a failover, these decide.
    Master,
    Sentinel,
    /// The replica of another master, which has been promoted in time to vote.
    NewVoter,
    Replica,
    Client,
}

pub(super) struct LaneGroup {
    pub part: Part,
    pub hosts: Vec<usize>,
}

/// The state of a lane: all faults of its nodes and their furthest activity, each with the nodes
/// that it is true of.
struct LaneState {
    from: SimTime,
    faults: BTreeMap<Fault, BTreeSet<usize>>,
    activity: Option<(Activity, BTreeSet<usize>)>,
}

impl LaneState {
    fn of(from: SimTime, hosts: &[usize], histories: &[History]) -> LaneState {
        let mut faults: BTreeMap<Fault, BTreeSet<usize>> = BTreeMap::new();
        let mut activities: BTreeMap<Activity, BTreeSet<usize>> = BTreeMap::new();
        for (&host, history) in hosts.iter().zip(histories) {
            let Some((_, state)) = history.iter().rfind(|(at, _)| *at <= from) else { continue };
            for fault in &state.faults {
                faults.entry(fault.clone()).or_default().insert(host);
            }
            if let Some(activity) = state.activity {
                activities.entry(activity).or_default().insert(host);
            }
        }
        LaneState { from, faults, activity: activities.pop_last() }
    }

    fn activity(&self) -> Option<Activity> {
        self.activity.as_ref().map(|(activity, _)| *activity)
    }
}

impl Scene<'_> {
    /// Returns a lane for each part in a failover. If they are too many, the voters have none.
    pub(super) fn groups_by_part(&self, story: &Story, most: usize) -> Vec<LaneGroup> {
        let voter = if self.is_cluster() { Part::Master } else { Part::Sentinel };
        let mut groups = vec![
            LaneGroup { part: Part::Victim, hosts: vec![story.attempt.victim] },
            LaneGroup { part: voter, hosts: story.voters.clone() },
            LaneGroup { part: Part::Replica, hosts: story.replicas.clone() },
            LaneGroup { part: Part::Client, hosts: self.lane_clients() },
        ];
        groups.retain(|group| !group.hosts.is_empty());
        if groups.len() > most {
            groups.retain(|group| group.part != voter);
        }
        groups
    }

    /// Begins with a lane for each part, and gives hosts their own as long as there is room.
    pub(super) fn failover_groups(
        &self,
        story: &Story,
        histories: &Histories<'_, '_>,
        most: usize,
    ) -> Vec<LaneGroup> {
        let mut groups = self.groups_by_part(story, most);
        if !story.new_voters.is_empty() && groups.len() < most {
            groups.push(LaneGroup { part: Part::NewVoter, hosts: story.new_voters.clone() });
        }
        let nodes = story.voters.iter().chain(&story.replicas).copied();
        let has_fault =
            |&node: &usize| histories.of(node).iter().any(|(_, it)| !it.faults.is_empty());
        let mut important = Vec::from_iter(nodes.filter(has_fault));
        let deciding = story.marks.iter().rev().filter(|mark| {
            mark.activity >= Activity::AwaitsTurn
                && story.attempt.promotion.is_none_or(|it| mark.at <= it.at)
        });
        important.extend(deciding.map(|mark| mark.host));
        let mut voters = story.voters.clone();
        // A failover by command may ask nobody.
        voters.retain(|&voter| story.marks.iter().any(|mark| mark.host == voter));
        for few in [&voters, &story.replicas, &self.lane_clients()] {
            if few.len() <= FEW_VOTERS {
                important.extend(few);
            }
        }
        if story.voters.len() <= FEW_VOTERS {
            important.extend(&story.voters);
        }
        self.separate(groups, &important, histories, most)
    }

    /// Returns lanes for the clients, and for the nodes to which something has happened. If there
    /// are no such nodes, all get lanes, unless the clients `may_stand_alone`.
    pub(super) fn troubled_groups(
        &self,
        histories: &Histories<'_, '_>,
        may_stand_alone: bool,
        cue: &Cue,
    ) -> Vec<LaneGroup> {
        let clients = self.lane_clients();
        let mut nodes = Vec::from_iter(self.node_hosts().filter(|&node| self.was_started(node)));
        let is_troubled = |&node: &usize| {
            let history = lasting(histories.of(node), self.now());
            history.len() > 1 || history.iter().any(|(_, state)| is_unusual(state))
        };
        let troubled = Vec::from_iter(nodes.iter().copied().filter(is_troubled));
        if cue.is_blind {
            nodes.clear();
        } else if !troubled.is_empty() || may_stand_alone && !clients.is_empty() {
            nodes = troubled;
        }
        let mut parts: BTreeMap<Part, Vec<usize>> = BTreeMap::new();
        for &node in &nodes {
            let part = match histories.first_master(node) {
                Some(_) => Part::Replica,
                None if self.is_sentinel(node) => Part::Sentinel,
                None => Part::Master,
            };
            parts.entry(part).or_default().push(node);
        }
        if !clients.is_empty() {
            parts.insert(Part::Client, clients.clone());
        }
        let mut groups =
            Vec::from_iter(parts.into_iter().map(|(part, hosts)| LaneGroup { part, hosts }));
        // A lesson that points at the writes compares its clients.
        let least_for_clients = if cue.has(&Pointer::Writes) { clients.len() } else { 1 };
        while groups.len() > 1 && groups.len() + least_for_clients > cue.room.lanes + 1 {
            groups.remove(groups.len() - 2);
        }
        let has_fault =
            |node: usize| histories.of(node).iter().any(|(_, it)| !it.faults.is_empty());
        nodes.sort_by_cached_key(|&node| !has_fault(node));
        self.separate(groups, &[clients, nodes].concat(), histories, cue.room.lanes)
    }

    /// Gives these hosts lanes of their own, in this order, as long as there is room. A node takes
    /// along those whose lanes would say the same about a fault.
    fn separate(
        &self,
        mut groups: Vec<LaneGroup>,
        hosts: &[usize],
        histories: &Histories<'_, '_>,
        most: usize,
    ) -> Vec<LaneGroup> {
        let states = |node: usize| Vec::from_iter(histories.of(node).into_iter().map(|(_, it)| it));
        let mut done: BTreeSet<usize> = BTreeSet::new();
        for &host in hosts {
            if groups.len() >= most || done.contains(&host) {
                continue;
            }
            let Some(group) = groups.iter_mut().find(|it| it.hosts.contains(&host)) else {
                continue;
            };
            let own = if self.is_node(host) { states(host) } else { Vec::new() };
            let takes_part = own.iter().any(|it| it.activity >= Some(Activity::Suspects(0)));
            let is_only_hit = !takes_part && own.iter().any(|state| !state.faults.is_empty());
            let is_alike = |other: usize| other == host || is_only_hit && states(other) == own;
            let (leaving, staying): (Vec<_>, Vec<_>) =
                group.hosts.iter().partition(|&&it| is_alike(it));
            done.extend(leaving.iter().copied());
            if !staying.is_empty() {
                group.hosts = staying;
                let part = group.part;
                groups.push(LaneGroup { part, hosts: leaving });
            }
        }
        groups.order_by_key(|group| (group.part, group.hosts.len() > MAX_NAMES, group.hosts[0]));
        groups
    }

    /// Returns the columns for the names of the lanes. They depend only on the plan.
    pub(super) fn gutter(&self, room: FigureRoom) -> u16 {
        let mut widest = LEAST_GUTTER;
        for host in self.node_hosts().chain(self.client_hosts()) {
            let name = columns(&abridged(self.name(host)));
            let part = if self.is_node(host) && self.is_sentinel(host) {
                Part::Sentinel
            } else {
                Part::Replica
            };
            let role = if self.is_node(host) {
                1 + columns(self.role(part, 1))
            } else if self.is_about_reads(&[host]) {
                1 + columns(&self.client_activity(&[host]))
            } else {
                0
            };
            widest = widest.max(name + role);
        }
        widest + if room.columns < WIDE { 1 } else { 2 }
    }

    pub(super) fn lane(
        &self,
        group: &LaneGroup,
        groups: &[LaneGroup],
        spans: Vec<LaneSpan>,
        cue: &Cue,
    ) -> Lane {
        let room = self.gutter(cue.room) - 1;
        let count = group.hosts.len();
        let is_client = group.part == Part::Client;
        let mut role = self.role(group.part, count).to_string();
        let mut name = self.names(&group.hosts);
        if count == 1 {
            name = abridged(&name);
            if is_client {
                role = self.client_activity(&group.hosts);
            }
        } else if count > MAX_NAMES || columns(&name) > room {
            name = count.to_string();
            role = tr!("{role}", "个{role}");
            let is_rest = groups.iter().filter(|other| other.part == group.part).count() > 1;
            // Chinese has no plural that could say "others" after a number.
            let others = if Lang::current() == Lang::En { "others".into() } else { role.clone() };
            let roles = if is_rest { [others, role] } else { [role, others] };
            role = first_fitting(roles, room.saturating_sub(columns(&name) + 1));
        }
        let role = first_fitting([role], room.saturating_sub(columns(&name) + 1));
        let ink = if count == 1 && !is_client { self.colour(group.hosts[0]) } else { Ink::Text };
        let name = [Span::new(name, ink), Span::new(role, Ink::Faint)];
        Lane { name, spans, lit: is_client && cue.has(&Pointer::Writes) }
    }

    fn role(&self, part: Part, count: usize) -> &'static str {
        let [one, several]: [Localized; 2] = match part {
            Part::Sentinel => [localized("sentinel", "哨兵"), localized("sentinels", "哨兵")],
            Part::Victim | Part::Master => {
                [localized("master", "主节点"), localized("masters", "主节点")]
            }
            Part::NewVoter | Part::Replica => {
                [localized("replica", "从节点"), localized("replicas", "从节点")]
            }
            Part::Client => [localized("client", "客户端"), localized("clients", "客户端")],
        };
        if count == 1 { one } else { several }.get()
    }

    /// Returns the bands of a lane. If nodes share it, a band begins when the first of them takes
    /// up its activity, and names those that have done so by its end.
    pub(super) fn node_bands(
        &self,
        nodes: &[usize],
        histories: &Histories<'_, '_>,
        room: FigureRoom,
    ) -> Vec<Band> {
        let own = Vec::from_iter(nodes.iter().map(|&node| lasting(histories.of(node), self.now())));
        let times = BTreeSet::from_iter(own.iter().flatten().map(|(at, _)| *at));
        let mut states: Vec<LaneState> = Vec::new();
        for at in times {
            let state = LaneState::of(at, nodes, &own);
            let is_same = |last: &&mut LaneState| {
                last.faults == state.faults && last.activity() == state.activity()
            };
            match states.last_mut().filter(is_same) {
                Some(last) if at <= self.now() => last.activity = state.activity,
                Some(_) => {}
                None => states.push(state),
            }
        }
        (0..states.len()).map(|index| self.band(&states, index, nodes.len(), room)).collect()
    }

    /// Names everything in the longer forms of the label, and only what is new in the shorter ones.
    fn band(&self, states: &[LaneState], index: usize, lane_size: usize, room: FigureRoom) -> Band {
        let state = &states[index];
        // The first state of a failover is that before its fault, and is mostly hidden.
        let previous =
            states[..index].last().filter(|it| it.from + MIN_OUTAGE <= state.from || index > 1);
        let with_subject = |forms: Vec<String>, hosts: &BTreeSet<usize>| {
            let subject = match hosts.len() {
                count if count == lane_size => return forms,
                ..=MAX_NAMES => self.names(&Vec::from_iter(hosts.iter().copied())),
                count => tr!("{count}", "{count} 个"),
            };
            forms.iter().map(|form| format!("{subject} {form}")).collect()
        };
        let mut parts = Vec::new();
        let mut news = None;
        for (fault, hosts) in &state.faults {
            if previous.is_none_or(|previous| previous.faults.get(fault) != Some(hosts)) {
                news.get_or_insert(parts.len());
            }
            parts.push((with_subject(self.fault_forms(fault), hosts), fault.tone()));
        }
        if let Some((activity, hosts)) = &state.activity {
            let mut own = self.activity_forms(*activity, hosts.len() > 1);
            // The title names the master, so a narrow figure has the same short word in each lane.
            if activity.is_opinion() && room.columns < WIDE {
                own.drain(..own.len() - 1);
            }
            let mut forms = with_subject(own.clone(), hosts);
            let tone = self.activity_tone(*activity, hosts.first().copied().unwrap_or_default());
            // Voters take the same steps, so it does not matter much which of them was first.
            if activity.is_opinion() || matches!(activity, Activity::Voted(_)) {
                forms.extend(own.last().cloned());
            }
            if previous.is_some_and(|it| it.activity() != Some(*activity)) {
                news.get_or_insert(parts.len());
            }
            if *activity == Activity::Master {
                news = Some(parts.len());
            }
            parts.push((forms, tone));
        }
        let newest =
            parts.get(news.unwrap_or(0)).map(|(forms, _)| forms.clone()).unwrap_or_default();
        let tones = parts.iter().map(|(_, tone)| *tone);
        let tone = tones.max_by_key(|tone| tone.weight()).unwrap_or(Tone::Calm);
        let mut forms = Vec::new();
        if parts.len() > 1 {
            let longest = parts.iter().filter_map(|(forms, _)| forms.first().map(String::as_str));
            let shortest = parts.iter().filter_map(|(forms, _)| forms.last().map(String::as_str));
            forms.push(Vec::from_iter(longest).join(AND));
            // A new fault is described in full rather than beside a role that has not changed.
            let (_, last_tone) = parts[parts.len() - 1];
            if last_tone != Tone::Calm || news == Some(parts.len() - 1) {
                forms.push(Vec::from_iter(shortest).join(AND));
            }
        } else if let Some(next) = states.get(index + 1).filter(|next| next.from <= self.now())
            && index > 0
            && state.faults.keys().any(|it| it.halts() && !next.faults.contains_key(it))
            && let Some(word) = newest.first()
        {
            let length = next.from.since(state.from).rounded();
            forms.push(tr!("{word} for {length}", "{word} {length}"));
        }
        for form in newest {
            if forms.last().is_none_or(|longer| columns(&form) < columns(longer)) {
                forms.push(form);
            }
        }
        Band { from: state.from, label: Phrase::of(forms, tone.ink()), tone }
    }

    /// Adds to the bands of clients that their own network is at fault.
    pub(super) fn with_network_faults(
        &self,
        mut bands: Vec<Band>,
        clients: &[usize],
        histories: &Histories<'_, '_>,
        until: SimTime,
    ) -> Vec<Band> {
        for index in 0..bands.len() {
            let end = bands.get(index + 1).map_or(until, |next| next.from);
            let band = &mut bands[index];
            let Some(network) = histories.network_at(SimTime(band.from.0.midpoint(end.0))) else {
                continue;
            };
            let hit = clients.iter().find_map(|&it| Some((it, network.faults_of(it).first()?)));
            let Some((client, fault)) = hit else { continue };
            let mut word = self.fault_forms(fault).pop().unwrap_or_default();
            if clients.iter().any(|&other| !network.faults_of(other).contains(fault)) {
                word = format!("{} {word}", self.name(client));
            }
            let healed = histories.end_of(fault, client, network.from);
            if let Some(healed) = healed.filter(|at| *at + LONG_AFTER_HEALING < end) {
                let time = format_clock(self.relative(healed));
                word = tr!("{word} until {time}", "{time} 前{word}");
            }
            let longer = band.label.forms.iter().map(|form| {
                if form.is_empty() { word.clone() } else { format!("{word}{AND}{form}") }
            });
            band.label.forms = longer.chain(band.label.forms.iter().cloned()).collect();
        }
        bands
    }
}

/// Leaves out the steps of a start that took no noticeable time.
fn lasting(history: History, now: SimTime) -> History {
    let mut lasting = History::new();
    let mut states = history.into_iter().peekable();
    while let Some((at, state)) = states.next() {
        let is_brief = states
            .peek()
            .is_some_and(|(next, _)| *next < at + MIN_OUTAGE && !(at..*next).contains(&now));
        let is_noise = is_brief && state.is_transitional() && !lasting.is_empty();
        if !is_noise && lasting.last().is_none_or(|(_, last)| *last != state) {
            lasting.push((at, state));
        }
    }
    lasting
}

fn is_unusual(state: &State) -> bool {
    let is_refusing =
        matches!(state.activity, Some(Activity::RefusesWrites(_) | Activity::MasterToo));
    is_refusing || !state.faults.is_empty()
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
