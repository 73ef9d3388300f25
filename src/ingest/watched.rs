//! Finds Sentinel failovers in the events that sentinels logged.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::groups::GroupJudge;
use super::link::MasterLink;
use super::outage::{Sign, time_of_day};
use super::process::LoggedProcess;
use super::servers::LoggedServers;
use super::stuck::{promotion_hint, selection_hint};
use super::verdict::{Harm, LogProblem, LogVerdict, Quote};
use super::views::{GroupViews, LoggedView, address, switched_to};
use super::{Sighting, distance, elapsed};
use super::{causes::node_of, incident::Incident};
use crate::base::{Dur, Lang, SimTime, tr};
use crate::explain::gate::Gate;
use crate::explain::watch::{describe_slow_lookups, describe_tilt, votes_needed};
use crate::redis::registry::Registry;
use crate::report::counted;
use crate::trace::phase::Milestones;
use crate::trace::sentinel::{Detail, Kind, SentinelEvent, SentinelNote, Subject, Watched};
use crate::trace::{Fact, HostId, Trace};

/// Maximum time for other sentinels to learn of a failover.
const MAX_PROPAGATION: Dur = Dur::secs(300);

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct LoggedCandidacy {
    /// The id of the candidate.
    id: Arc<str>,
    epoch: u64,
}

/// The votes for one sentinel in one epoch.
#[derive(Default)]
struct LoggedVotes {
    /// The sentinels that logged their vote.
    hosts: BTreeSet<HostId>,
    /// The ids of the voters, as far as any log has them.
    ids: BTreeSet<Arc<str>>,
}

/// A failover attempt.
#[derive(Clone)]
struct FailoverAttempt {
    by: HostId,
    master: String,
    began: u64,
    /// The milestones that the sentinels logged. Of the beginning, they only know a command.
    milestones: Milestones,
    /// The sentinel that first considered the master down.
    first_to_suspect: Option<HostId>,
    /// See [`LoggedView::agreeing`].
    agreeing: Option<u32>,
    /// The first vote that the sentinel cast in this attempt, normally for itself.
    vote: Option<LoggedCandidacy>,
    /// The index of its outage, once a replica has been promoted.
    outage: Option<usize>,
}

impl FailoverAttempt {
    /// Creates an attempt of which only the first suspicion is known, if there is one.
    fn new(by: HostId, master: String, down: Option<Sighting>, began: u64) -> FailoverAttempt {
        let suspected = down.map(|down| SimTime(down.at));
        let milestones = Milestones { by_sentinels: true, suspected, ..Milestones::default() };
        let first_to_suspect = down.map(|down| down.by);
        FailoverAttempt {
            by,
            master,
            began,
            milestones,
            first_to_suspect,
            agreeing: None,
            vote: None,
            outage: None,
        }
    }

    fn is_elected(&self) -> bool {
        self.milestones.elected.is_some()
    }
}

/// A monitored master.
#[derive(Default)]
struct LoggedGroup {
    views: GroupViews,
    commanded_at: Option<u64>,
    attempts: Vec<FailoverAttempt>,
    /// When the last failover ended.
    last_failover_end: u64,
    /// The address of the master that it promoted.
    successor: Option<String>,
    /// The last REPLICAOF that a sentinel sent to each data node, keyed by the node's address.
    orders: BTreeMap<String, RoleCommand>,
}

impl LoggedGroup {
    /// Records the REPLICAOF that an event shows, if any.
    fn record_order(&mut self, line: &Quote, kind: Kind, about: &Subject) {
        let follow = match kind {
            Kind::ConvertToSlave | Kind::FixSlaveConfig => Some(address(&about.master)),
            Kind::WaitPromotion | Kind::Promoted => None,
            _ => return,
        };
        self.orders.insert(address(&about.at), RoleCommand { line: line.clone(), follow });
    }

    fn begin_attempt(&mut self, line: Quote, about: &Subject, first_down: Option<Sighting>) {
        let view = self.views.by_host.entry(line.host).or_default();
        let mut attempt =
            FailoverAttempt::new(line.host, master_label(about), first_down, line.clock);
        attempt.agreeing = view.agreeing;
        let milestones = &mut attempt.milestones;
        milestones.began = self.commanded_at.take().map(SimTime);
        milestones.is_manual = milestones.began.is_some();
        milestones.failed = view.agreed.as_ref().map(|agreed| SimTime(agreed.clock));
        milestones.asked = Some(SimTime(line.clock));
        if !milestones.is_manual {
            view.record_quorum(line);
        }
        self.attempts.retain(|earlier| earlier.by != attempt.by);
        self.attempts.push(attempt);
    }
}

/// A REPLICAOF command from a sentinel that tells a data node to become a master or a replica.
struct RoleCommand {
    line: Quote,
    /// The master that the node should follow. `None` if the node should be a master itself.
    follow: Option<String>,
}

/// A failover attempt that a sentinel aborted at time `given_up`. `incident` is an index
/// into `SentinelReader::incidents`.
struct AbortedAttempt {
    group: Arc<str>,
    by: HostId,
    incident: usize,
    given_up: u64,
    /// The time of day from which the sentinel said it would try again.
    next_attempt: Option<String>,
}

struct SentinelReader<'a> {
    names: &'a Registry,
    servers: LoggedServers<'a>,
    groups: BTreeMap<Arc<str>, LoggedGroup>,
    faults: Vec<(u64, HostId)>,
    /// When each replica lost contact with its master. The entry is removed once the replica has a
    /// master again.
    lost: BTreeMap<HostId, u64>,
    /// The data nodes that were promoted to master by a command, with the time of each promotion.
    masters: Vec<(u64, HostId)>,
    /// The votes by candidate and epoch. They are collected in advance, because clocks differ.
    votes: BTreeMap<LoggedCandidacy, LoggedVotes>,
    /// When a leader saw each replica promoted, by group and address. Also collected in advance.
    promotions: BTreeMap<(Arc<str>, String), Vec<u64>>,
    /// The servers that logged their promotion while a sentinel promoted an address.
    promoted: BTreeMap<String, HostId>,
    failed: Vec<AbortedAttempt>,
    /// Sentinels in TILT, and the lines that say so.
    tilts: BTreeMap<HostId, Quote>,
    /// Host names that could not be resolved.
    unresolved: BTreeSet<Arc<str>>,
    /// When the logs end.
    logs_end: u64,
    incidents: Vec<Incident>,
}

/// Returns the outages in the logs, which end at `end`, and the verdict for each group.
pub(super) fn outages(
    trace: &Trace,
    servers: LoggedServers<'_>,
    end: u64,
) -> (Vec<Incident>, Vec<LogVerdict>) {
    let mut reader = SentinelReader {
        names: servers.names,
        servers,
        promotions: BTreeMap::new(),
        promoted: BTreeMap::new(),
        groups: BTreeMap::new(),
        faults: Vec::new(),
        lost: BTreeMap::new(),
        masters: Vec::new(),
        votes: BTreeMap::new(),
        failed: Vec::new(),
        tilts: BTreeMap::new(),
        unresolved: BTreeSet::new(),
        logs_end: end,
        incidents: Vec::new(),
    };
    for e in &trace.events {
        reader.look_ahead(e.host, e.clock, &e.fact);
    }
    for e in &trace.events {
        match &e.fact {
            Fact::Killed | Fact::Crashed | Fact::Paused => reader.faults.push((e.clock, e.host)),
            Fact::MasterLinkLost => {
                reader.lost.entry(e.host).or_insert(e.clock);
            }
            Fact::SyncDone | Fact::PartialResync { .. } => {
                reader.lost.remove(&e.host);
            }
            Fact::Started { .. } => reader.record_restart(e.host),
            Fact::Exited { .. } => reader.record_exit(e.host),
            Fact::MasterModeEnabled { .. } => reader.masters.push((e.clock, e.host)),
            Fact::Sentinel(event) => reader.process_event(e.host, e.clock, event),
            Fact::SentinelNote(note) => reader.process_note(e.host, e.clock, note),
            _ => {}
        }
    }
    let verdicts = reader.finish();
    (reader.incidents, verdicts)
}

/// Returns the name and address of the master in an event.
fn master_label(about: &Subject) -> String {
    format!("{} ({}:{})", about.group, about.host(), about.at.port)
}

/// Says how many votes a sentinel lacked. A log may not name all sentinels that its writer knows.
fn not_elected(name: &str, votes: usize, view: &LoggedView, quorum: usize) -> String {
    let known = view.sentinels.len() + 1;
    let needed = votes_needed(known, quorum);
    let counted_votes = counted(votes, "vote", "票");
    if votes >= needed {
        return tr!(
            "{name} was not elected: these logs show {counted_votes}, but not how many it needed",
            "{name} 没有当选：这些日志中有 {counted_votes}，但看不出它需要多少票"
        );
    }
    tr!(
        "{name} was not elected: {counted_votes}, and it needed at least {needed} (it knows at \
         least {})",
        "{name} 没有当选：得到 {counted_votes}，至少需要 {needed} 票（它至少知道 {}）",
        counted(known, "sentinel", "个哨兵")
    )
}

impl SentinelReader<'_> {
    fn look_ahead(&mut self, host: HostId, now: u64, fact: &Fact) {
        match fact {
            Fact::SentinelNote(SentinelNote::VoteHeard { by, leader, epoch }) => {
                let candidacy = LoggedCandidacy { id: leader.clone(), epoch: *epoch };
                self.votes.entry(candidacy).or_default().ids.insert(by.clone());
            }
            Fact::Sentinel(event) => {
                if let Detail::Vote { leader, epoch } = &event.detail {
                    let id = self.id(host);
                    let candidacy = LoggedCandidacy { id: leader.clone(), epoch: *epoch };
                    let ballot = self.votes.entry(candidacy).or_default();
                    ballot.hosts.insert(host);
                    ballot.ids.extend(id);
                }
                if let (Kind::Promoted, Some(about)) = (event.event, &event.about) {
                    let replica = (about.group.clone(), address(&about.at));
                    self.promotions.entry(replica).or_default().push(now);
                }
            }
            _ => {}
        }
    }

    /// Forgets what a process had in its memory.
    fn record_restart(&mut self, host: HostId) {
        self.lost.remove(&host);
        self.tilts.remove(&host);
        for group in self.groups.values_mut() {
            group.attempts.retain(|attempt| attempt.by != host);
            if let Some(view) = group.views.by_host.get_mut(&host) {
                view.restart();
            }
        }
    }

    fn record_exit(&mut self, host: HostId) {
        self.record_restart(host);
        for group in self.groups.values_mut() {
            if let Some(view) = group.views.by_host.get_mut(&host) {
                view.has_exited = true;
            }
        }
    }

    /// Returns a sentinel's view if there is only one group. Votes do not name their group.
    fn only_view(&mut self, host: HostId) -> Option<&mut LoggedView> {
        if self.groups.len() != 1 {
            return None;
        }
        self.groups.values_mut().next()?.views.by_host.get_mut(&host)
    }

    fn process_note(&mut self, host: HostId, now: u64, note: &SentinelNote) {
        match note {
            SentinelNote::Manual { group } => {
                self.groups.entry(group.clone()).or_default().commanded_at = Some(now)
            }
            SentinelNote::VoteHeard { by, .. } => {
                if let Some(view) = self.only_view(host) {
                    view.sentinels.entry(by.clone()).or_default();
                }
            }
            SentinelNote::Delay { until, .. } => {
                let at = &time_of_day(Dur::secs(*until).0)[.."10:05:20".len()];
                if let Some(last) = self.failed.iter_mut().rfind(|failed| failed.by == host) {
                    last.next_attempt = Some(at.into());
                }
            }
            SentinelNote::Unresolved { host } => {
                self.unresolved.insert(host.clone());
            }
            _ => {}
        }
    }

    /// Returns the id of the sentinel that wrote this log.
    fn id(&self, host: HostId) -> Option<Arc<str>> {
        Some(self.names.node_name(node_of(host, self.names)?).to_string().into())
    }

    fn process_event(&mut self, host: HostId, now: u64, e: &SentinelEvent) {
        if let Detail::Vote { leader, epoch } = &e.detail {
            self.record_vote(host, now, leader, *epoch);
            return;
        }
        let line = Quote::new(host, now, &format!("{} {e}", e.event.name()));
        if e.event == Kind::Tilt {
            self.tilts.insert(host, line.clone());
        } else if e.event == Kind::TiltOver {
            self.tilts.remove(&host);
        }
        let Some(about) = &e.about else { return };
        if about.kind == Watched::Master && e.event == Kind::SdownCleared {
            self.record_return(host, now, about);
        }
        let id = self.id(host);
        let group = self.groups.entry(about.group.clone()).or_default();
        let first_down = group.views.first_down(&address(&about.master));
        group.record_order(&line, e.event, about);
        group.views.apply_event(line.clone(), e, about);
        let view = group.views.by_host.entry(host).or_default();
        view.id = id;
        match e.event {
            Kind::Reset => group.attempts.retain(|attempt| attempt.by != host),
            Kind::TryFailover => group.begin_attempt(line, about, first_down),
            Kind::AbortNotElected
            | Kind::AbortNoGoodSlave
            | Kind::AbortSlaveTimeout
            | Kind::AbortMasterTimeout => {
                let has_begun = group.attempts.iter().any(|attempt| attempt.by == host);
                if !has_begun && view.up.is_none() {
                    // The log begins in the middle of the attempt.
                    view.record_quorum(line);
                }
                self.record_abort(host, now, &about.group, e);
            }
            Kind::Switch => self.record_switch(host, now, about, e, first_down),
            step => self.record_step(host, now, about, step),
        }
    }

    fn record_vote(&mut self, host: HostId, now: u64, leader: &Arc<str>, epoch: u64) {
        let id = self.id(host).unwrap_or_else(|| leader.clone());
        let mut attempts = self.groups.values_mut().flat_map(|group| &mut group.attempts);
        if let Some(attempt) = attempts.find(|a| a.by == host && a.vote.is_none()) {
            attempt.vote = Some(LoggedCandidacy { id, epoch });
        }
        if let Some(view) = self.only_view(host) {
            view.record_vote(now);
        }
    }

    /// Records the milestone that a sentinel's attempt reaches with this step, if it is one.
    fn record_step(&mut self, host: HostId, now: u64, about: &Subject, step: Kind) {
        let Some(group) = self.groups.get_mut(&about.group) else { return };
        let is_open = group.attempts.iter().any(|a| a.by == host);
        if matches!(step, Kind::Elected | Kind::Promoted) && !is_open {
            // The log begins in the middle of a failover.
            let master = format!("{} ({})", about.group, address(&about.master));
            group.attempts.push(FailoverAttempt::new(host, master, None, now));
        }
        let Some(attempt) = group.attempts.iter_mut().find(|a| a.by == host) else { return };
        let milestones = &mut attempt.milestones;
        let reached = match step {
            Kind::Elected => &mut milestones.elected,
            Kind::Selected => &mut milestones.selected,
            Kind::WaitPromotion => &mut milestones.instructed,
            Kind::Promoted => &mut milestones.promoted,
            Kind::End | Kind::EndForTimeout => &mut milestones.reconfigured,
            _ => return,
        };
        *reached = Some(SimTime(now));
        if let Some(outage) = attempt.outage.and_then(|i| self.incidents.get_mut(i)) {
            outage.recap.milestones.reconfigured = attempt.milestones.reconfigured;
        } else if step == Kind::Promoted {
            let attempt = attempt.clone();
            self.record_replacement(&about.group, &attempt, address(&about.at), now);
        }
    }

    /// Ends the outage of a master that answers again, although it has not been replaced.
    fn record_return(&mut self, host: HostId, now: u64, about: &Subject) {
        /// A shorter suspicion without agreement only counts as a warning.
        const LONG: Dur = Dur::secs(5);
        let Some(group) = self.groups.get(&about.group) else { return };
        let views = &group.views;
        let Some(view) = views.by_host.get(&host) else { return };
        let Some(down) = &view.down else { return };
        let master = master_label(about);
        let back = match view.rebooted.filter(|at| *at >= down.clock) {
            Some(_) => {
                tr!("it was back at {}, after a restart", "它重启后在 {} 恢复", time_of_day(now))
            }
            None => tr!("it was back at {}", "它在 {} 恢复", time_of_day(now)),
        };
        let is_its = |incident: &&mut Incident| {
            incident.recap.master == master && incident.last_time() >= down.clock
        };
        if let Some(tried) = self.incidents.iter_mut().rfind(is_its) {
            if !tried.is_over() {
                tried.ended = Some(now);
                tried.lasted_until = Some(now);
                tried.remarks.push(back);
            }
            return;
        }
        let first = views.first_down(&address(&about.at));
        let length = elapsed(first.map_or(down.clock, |first| first.at), now);
        if !views.is_down() || length < LONG && !view.has_quorum {
            return;
        }
        let mut incident = self.untried_incident(&about.group, group, host, now);
        incident.title = Some(tr!(
            "{} was considered down for {}, and was not replaced",
            "{} 被认为下线了 {}，没有被接替",
            incident.recap.master,
            length.rounded()
        ));
        if !view.has_quorum {
            incident.remarks = views.without_agreement(self.names);
        }
        incident.remarks.push(back);
        incident.lasted_until = Some(now);
        incident.ended = Some(now);
        self.incidents.push(incident);
    }

    /// Returns when the master was lost, and the evidence: a known fault or, failing that, the
    /// first time a replica lost its connection.
    fn outage_start(
        &self,
        name: &str,
        group: &LoggedGroup,
        attempt: &FailoverAttempt,
    ) -> Option<(u64, Sign)> {
        /// Maximum plausible `down-after-milliseconds`.
        const LONG: Dur = Dur::secs(600);
        let until = attempt.milestones.suspected.map_or(attempt.began, |at| at.0);
        let is_near =
            |at: u64| at > group.last_failover_end && at <= until && elapsed(at, until) < LONG;
        let mut faults = self.faults.clone();
        faults.retain(|(at, _)| is_near(*at));
        let named = faults.iter().rfind(|(_, host)| self.is_named_in(*host, name, attempt));
        let of_server = faults.iter().rfind(|(_, host)| !self.is_sentinel(*host));
        if let Some((at, _)) = named.or(of_server) {
            return Some((*at, Sign::Fault));
        }
        // A replica's log does not say to which group it belongs.
        if self.groups.len() > 1 {
            return None;
        }
        let silences = self.lost.iter().filter_map(|(&host, &broke)| {
            self.servers.get(host)?.contact.master_lost_at(broke, until)
        });
        Some((silences.filter(|&at| is_near(at)).min()?, Sign::Link))
    }

    /// Returns whether a host has the name of the group, or the address of the attempt's master.
    fn is_named_in(&self, host: HostId, group: &str, attempt: &FailoverAttempt) -> bool {
        let name = self.names.host_name(host);
        name == group || attempt.master.contains(&format!("({name})"))
    }

    fn is_sentinel(&self, host: HostId) -> bool {
        self.groups.values().any(|group| group.views.by_host.contains_key(&host))
    }

    fn incident(&self, name: &str, group: &LoggedGroup, attempt: &FailoverAttempt) -> Incident {
        let command = attempt.milestones.began.map(|at| (at.0, Sign::Command));
        let began = command.or_else(|| self.outage_start(name, group, attempt));
        let mut incident = Incident::new(Some(attempt.master.clone()), began);
        let recap = &mut incident.recap;
        recap.milestones = Milestones { began: recap.milestones.began, ..attempt.milestones };
        let name = |host: HostId| self.names.host_name(host).to_string();
        recap.first_to_suspect = attempt.first_to_suspect.map(name);
        if attempt.milestones.asked.is_some() || attempt.is_elected() {
            recap.leader = Some(name(attempt.by));
        }
        recap.agreeing = attempt.agreeing;
        if attempt.is_elected() {
            // With only its own vote in the log, the lines of the others are probably missing.
            recap.votes = self.votes_for(attempt).filter(|votes| *votes > 1).map(|n| n as u32);
        }
        incident
    }

    /// Returns the outage of a master that the sentinel `host` considers down, up to `now`.
    fn untried_incident(
        &self,
        name: &str,
        group: &LoggedGroup,
        host: HostId,
        now: u64,
    ) -> Incident {
        let view = &group.views.by_host[&host];
        let master = format!("{name} ({})", view.announced_master());
        let first = group.views.first_down(view.announced_master());
        let mut attempt = FailoverAttempt::new(host, master, first, now);
        if first.is_none() {
            attempt.milestones.failed = view.down.as_ref().map(|line| SimTime(line.clock));
        }
        self.incident(name, group, &attempt)
    }

    /// Returns the incident of earlier attempts that an attempt continues, because they overlap or
    /// because the master has been down ever since.
    fn continued_incident(
        &self,
        name: &str,
        group: &LoggedGroup,
        attempt: &FailoverAttempt,
    ) -> Option<usize> {
        let earlier = self.failed.iter().rfind(|failed| *failed.group == *name)?;
        let mut downs = group.views.by_host.values().filter_map(|view| view.down.as_ref());
        let is_same_outage = earlier.given_up > group.last_failover_end
            && !self.incidents[earlier.incident].is_over()
            && downs.any(|line| line.clock <= earlier.given_up);
        (is_same_outage || earlier.given_up >= attempt.began).then_some(earlier.incident)
    }

    fn votes_for(&self, attempt: &FailoverAttempt) -> Option<usize> {
        let vote = attempt.vote.as_ref()?;
        let ballot = self.votes.get(vote)?;
        let is_own_missing = ballot.hosts.contains(&attempt.by) && !ballot.ids.contains(&vote.id);
        Some(ballot.hosts.len().max(ballot.ids.len() + usize::from(is_own_missing)))
    }

    /// Returns the incident of an attempt that is given up `now`.
    fn aborted_incident(
        &self,
        name: &str,
        group: &LoggedGroup,
        attempt: &FailoverAttempt,
        now: u64,
    ) -> Incident {
        let mut incident = self.incident(name, group, attempt);
        incident.lasted_until = Some(now);
        let view = &group.views.by_host[&attempt.by];
        // A command can fail although the master works, and a master can return during an attempt.
        if view.down.is_none() && attempt.milestones.asked.is_some() {
            incident.ended = Some(now);
        }
        let milestones = &mut incident.recap.milestones;
        // Giving up ends the phase under way, which is only known if no earlier line is missing.
        if milestones.is_manual || milestones.suspected.and(milestones.failed).is_some() {
            milestones.given_up = Some(SimTime(now));
        }
        incident
    }

    fn record_abort(&mut self, host: HostId, now: u64, name: &Arc<str>, event: &SentinelEvent) {
        let Some(group) = self.groups.get_mut(name) else { return };
        let Some(at) = group.attempts.iter().position(|a| a.by == host) else { return };
        let attempt = group.attempts.remove(at);
        if group.last_failover_end > attempt.began {
            // In the meantime, another sentinel has replaced the master.
            return;
        }
        let group = &self.groups[name];
        let view = &group.views.by_host[&host];
        let by = self.names.host_name(host);
        let votes = self.votes_for(&attempt);
        let is_defeat = event.event == Kind::AbortNotElected;
        let why = if is_defeat {
            not_elected(by, votes.unwrap_or(0), view, group.views.quorum)
        } else {
            format!("{by} {}", event.localized(self.names, Lang::current()))
        };
        let at = self.continued_incident(name, group, &attempt).unwrap_or(self.incidents.len());
        if at == self.incidents.len() {
            self.incidents.push(self.aborted_incident(name, group, &attempt, now));
        }
        let incident = &mut self.incidents[at];
        if !incident.is_over() {
            incident.lasted_until = Some(now);
        }
        if !incident.remarks.contains(&why) {
            incident.remarks.push(why);
            // While the master is down, the verdict has these hints.
            if view.down.is_none() {
                incident.remarks.extend(match event.event {
                    Kind::AbortSlaveTimeout => Some(promotion_hint()),
                    Kind::AbortNoGoodSlave => Some(selection_hint()),
                    _ => None,
                });
            }
        }
        let group = self.groups.get_mut(name);
        if is_defeat && let Some(view) = group.and_then(|g| g.views.by_host.get_mut(&host)) {
            view.defeats.extend(votes);
        }
        self.failed.push(AbortedAttempt {
            group: name.clone(),
            by: host,
            incident: at,
            given_up: now,
            next_attempt: None,
        });
    }

    /// Records the failover that a `+switch-master` reveals, unless its promotion is in the logs.
    fn record_switch(
        &mut self,
        host: HostId,
        now: u64,
        about: &Subject,
        event: &SentinelEvent,
        first_down: Option<Sighting>,
    ) {
        let Some(to) = switched_to(&event.detail) else { return };
        let name = &about.group;
        let Some(group) = self.groups.get_mut(name) else { return };
        let own = group.attempts.iter().position(|a| a.by == host);
        let own = own.map(|i| group.attempts.remove(i));
        if let Some(outage) = own.as_ref().and_then(|a| self.incidents.get_mut(a.outage?)) {
            outage.ended = Some(now);
            return;
        }
        let promotions = self.promotions.get(&(name.clone(), to.clone()));
        let is_logged =
            promotions.is_some_and(|all| all.iter().any(|at| distance(*at, now) < MAX_PROPAGATION));
        if is_logged || group.successor.as_ref() == Some(&to) {
            return;
        }
        let led = own.filter(FailoverAttempt::is_elected);
        let attempt =
            led.unwrap_or_else(|| FailoverAttempt::new(host, master_label(about), first_down, now));
        self.record_replacement(name, &attempt, to, now);
    }

    /// Records that the server at `to` is the master from `now` on.
    fn record_replacement(
        &mut self,
        name: &Arc<str>,
        attempt: &FailoverAttempt,
        to: String,
        now: u64,
    ) {
        let mut incident = self.incident(name, &self.groups[name], attempt);
        // If no log shows the promotion, it was no later than the switch.
        incident.recap.milestones.promoted.get_or_insert(SimTime(now));
        let Milestones { instructed, promoted, is_manual, .. } = attempt.milestones;
        let has_led = attempt.is_elected() || promoted.is_some();
        if !has_led {
            incident.remarks.push(tr!(
                "the log of the sentinel that led the failover is missing",
                "缺少领头哨兵的日志"
            ));
        }
        // The new master is the server whose log says that it became a master during this attempt.
        let known = self.servers.directory.host_at(&to);
        let is_it = |(at, host): &&(u64, HostId)| {
            has_led && (attempt.began..=now).contains(at) && known.is_none_or(|its| its == *host)
        };
        let new = self.masters.iter().rfind(is_it);
        let writable = new.map(|(at, _)| *at).or(instructed.map(|at| at.0));
        if !is_manual && let Some((at, named)) = writable.zip(promoted) {
            incident.remarks.push(tr!(
                "{to} accepts writes from {}, but clients can learn its address only from {}",
                "{to} 从 {} 起就接受写入，但客户端要到 {} 才能得知它的地址",
                time_of_day(at),
                time_of_day(named.0)
            ));
        }
        if let Some(host) = known.or(new.map(|(_, host)| *host)) {
            incident.recap.successor = Some(format!("{to} ({})", self.names.host_name(host)));
            self.promoted.insert(to.clone(), host);
        } else {
            incident.recap.successor = Some(to.clone());
        }
        incident.ended = Some(now);
        if let Some(group) = self.groups.get_mut(name) {
            group.last_failover_end = now;
            group.successor = Some(to);
            for open in group.attempts.iter_mut().filter(|open| open.by == attempt.by) {
                open.outage = Some(self.incidents.len());
            }
        }
        self.incidents.push(incident);
    }

    /// Returns the verdicts, and adds the outages that go on when the logs end.
    fn finish(&mut self) -> Vec<LogVerdict> {
        self.summarise_attempts();
        let idleness = self.idle_sentinels();
        let mut verdicts = Vec::new();
        for (name, group) in &self.groups {
            let judge = GroupJudge {
                servers: self.servers,
                name,
                views: &group.views,
                is_only_group: self.groups.len() == 1,
                promoted: &self.promoted,
                tilts: &self.tilts,
                idleness: &idleness,
                unresolved: &self.unresolved,
            };
            let mut verdict = judge.verdict();
            let mut open = self.unfinished(name, group);
            if let Some((incident, problem)) = self.nobody_is_master(name, group) {
                open.push(incident);
                verdict.problems.insert(0, problem);
            } else if open.is_empty() && verdict.writable() != Some(true) {
                open.extend(self.untried_outage(name, group));
            }
            self.incidents.extend(open);
            verdicts.push(verdict);
        }
        // The lines about TILT name no group, so an excerpt may have nothing else.
        if verdicts.is_empty()
            && let Some(line) = self.tilts.values().next()
            && let [tilt, causes @ ..] = &idleness[..]
        {
            let mut problem = LogProblem::new(Harm::Risk, tr!("{tilt}.", "{tilt}。"), line);
            problem.details.extend(causes.iter().map(|cause| tr!("{cause}.", "{cause}。")));
            let mut verdict = self.servers.verdict();
            verdict.problems.push(problem);
            verdicts.push(verdict);
        }
        verdicts
    }

    /// Says for each incident how many attempts failed, and when the next one is due.
    fn summarise_attempts(&mut self) {
        let mut by_incident: BTreeMap<usize, Vec<&AbortedAttempt>> = BTreeMap::new();
        for failed in &self.failed {
            by_incident.entry(failed.incident).or_default().push(failed);
        }
        for (incident, attempts) in by_incident {
            let remarks = &mut self.incidents[incident].remarks;
            let count = attempts.len();
            if count > 1 {
                remarks.insert(0, tr!("{count} attempts failed", "{count} 次尝试均告失败"));
            }
            if let Some(at) = attempts.last().and_then(|last| last.next_attempt.as_ref()) {
                remarks.push(tr!("next attempt at {at}", "下一次尝试在 {at}"));
            }
        }
    }

    /// Returns the outages of attempts that are under way, unless they continue an earlier one.
    fn unfinished(&self, name: &str, group: &LoggedGroup) -> Vec<Incident> {
        let running = group.views.running();
        let mut open = Vec::new();
        for attempt in group.attempts.iter().filter(|a| group.last_failover_end < a.began) {
            let is_running = running.iter().any(|(host, _)| *host == attempt.by);
            let is_retry = self.continued_incident(name, group, attempt).is_some();
            if attempt.outage.is_none() && is_running && !is_retry {
                let mut incident = self.incident(name, group, attempt);
                incident.remarks.push(tr!(
                    "the logs end before the failover does",
                    "日志结束时，故障转移还没有完成"
                ));
                open.push(incident);
            }
        }
        open
    }

    /// Returns the outage of a master that is lost, and that no sentinel has tried to replace.
    fn untried_outage(&self, name: &str, group: &LoggedGroup) -> Option<Incident> {
        let is_open = |failed: &AbortedAttempt| {
            *failed.group == *name
                && failed.given_up > group.last_failover_end
                && !self.incidents[failed.incident].is_over()
        };
        if self.failed.iter().any(is_open) {
            return None;
        }
        let (host, view) = *group.views.running().first()?;
        let mut out = if group.views.is_down() {
            self.untried_incident(name, group, host, self.logs_end)
        } else {
            let is_orphan = |replica: &&LoggedProcess| {
                let its = replica.ties.upstream.address.as_deref();
                matches!(replica.run.link, MasterLink::Down(_))
                    && its.map_or(self.groups.len() == 1, |at| at == view.announced_master())
            };
            let replicas = self.servers.all().filter(is_orphan);
            let since = *replicas.filter_map(|replica| self.lost.get(&replica.host)).min()?;
            if since < group.last_failover_end || self.tilts.is_empty() {
                return None;
            }
            let master = format!("{name} ({})", view.announced_master());
            Incident::new(Some(master), Some((since, Sign::Link)))
        };
        out.lasted_until = Some(self.logs_end);
        Some(out)
    }

    /// Returns an outage if every data node was last told to replicate from another, leaving no
    /// master.
    fn nobody_is_master(&self, name: &str, group: &LoggedGroup) -> Option<(Incident, LogProblem)> {
        let last = &group.orders.values().max_by_key(|order| order.line.clock)?.line;
        // An order may not have arrived, and the logs of the servers say so.
        if self.servers.all().any(|server| !server.run.is_replica && server.run.exit.is_none()) {
            return None;
        }
        let mut incident = Incident::new(Some(name.into()), Some((last.clock, Sign::Command)));
        for (at, order) in &group.orders {
            let master = order.follow.as_ref().filter(|at| group.orders.contains_key(*at))?;
            let by = self.names.host_name(order.line.host);
            incident.remarks.push(tr!(
                "{at} follows {master}, which {by} considers the master",
                "{at} 在复制 {master}，因为 {by} 认为后者是主节点"
            ));
        }
        incident.title = Some(tr!("{name} has no master", "{name} 没有主节点"));
        incident.lasted_until = Some(self.logs_end);
        let text = if group.orders.len() == 1 {
            tr!(
                "A sentinel has told the master of {name} to replicate itself. Check whether its \
                 sentinel.conf lists that address as a replica too.",
                "有哨兵让 {name} 的主节点去复制它自己。请检查 sentinel.conf 是否把这个地址也列为从节点。"
            )
        } else {
            tr!(
                "The sentinels have told servers of {name} to follow each other.",
                "哨兵让 {name} 的服务器互相跟随。"
            )
        };
        let gate = if group.views.is_down() { Gate::Clients } else { Gate::Suspicion };
        Some((incident, LogProblem::new(Harm::Outage, text, last).at(gate)))
    }

    /// Explains why the sentinels are not acting: they are in TILT, or cannot resolve a host name.
    fn idle_sentinels(&self) -> Vec<String> {
        let names: Vec<&str> = self.tilts.keys().map(|&host| self.names.host_name(host)).collect();
        if names.is_empty() {
            return Vec::new();
        }
        let lookup = self.unresolved.first().map(|name| describe_slow_lookups(name, None));
        [describe_tilt(&names)].into_iter().chain(lookup).collect()
    }
}
