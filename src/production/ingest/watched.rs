//! Finds Sentinel failovers in the events that sentinels logged.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::outage::{Sign, time_of_day};
use super::{causes::node_of, incident::Incident};
use crate::base::{Id, Lang, SimTime, address::shown, listed, tr};
use crate::explain::restart::{Advice, Condition, Files};
use crate::explain::watch::{
    KEEP_NAMES, in_tilt, monitor_again, promote_by_hand, slow_lookups, votes_needed,
};
use crate::redis::registry::Registry;
use crate::report::counted;
use crate::trace::phase::Milestones;
use crate::trace::sentinel::{Detail, Kind, Place, SentinelEvent, SentinelNote, Subject, Watched};
use crate::trace::{Fact, HostId, Trace};

/// A sentinel's view of a master.
#[derive(Default)]
struct View {
    down: Option<u64>,
    agreed: Option<u64>,
    /// The number of sentinels that considered the master down at `agreed`.
    agreeing: Option<u32>,
    /// The names of the other sentinels that this one knows.
    others: BTreeSet<Arc<str>>,
}

/// A failover attempt.
struct Attempt {
    by: HostId,
    master: String,
    began: u64,
    /// The milestones that the sentinels logged. Of the beginning, they only know a command.
    milestones: Milestones,
    /// The sentinel that first considered the master down.
    first_to_suspect: Option<HostId>,
    /// See [`View::agreeing`].
    agreeing: Option<u32>,
    /// The first vote that the sentinel cast in this attempt, normally for itself: the id of the
    /// candidate, and the epoch.
    vote: Option<(Arc<str>, u64)>,
}

impl Attempt {
    /// Creates an attempt of which only the first suspicion is known, if there is one.
    fn new(by: HostId, master: String, down: Option<(u64, HostId)>, began: u64) -> Attempt {
        let suspected = down.map(|(at, _)| SimTime(at));
        let milestones = Milestones { by_sentinels: true, suspected, ..Milestones::default() };
        let first_to_suspect = down.map(|(_, by)| by);
        Attempt { by, master, began, milestones, first_to_suspect, agreeing: None, vote: None }
    }

    fn is_elected(&self) -> bool {
        self.milestones.elected.is_some()
    }
}

/// A monitored master.
#[derive(Default)]
struct Group {
    /// The master's name and address.
    master: String,
    views: BTreeMap<HostId, View>,
    quorum: i64,
    asked: Option<u64>,
    attempts: Vec<Attempt>,
    /// When the last failover ended.
    over: u64,
    /// The last REPLICAOF that a sentinel sent to each data node, keyed by the node's address.
    orders: BTreeMap<String, Order>,
}

impl Group {
    /// Returns when the master was first considered down, and by which sentinel.
    fn first_down(&self) -> Option<(u64, HostId)> {
        self.views.iter().filter_map(|(&by, view)| Some((view.down?, by))).min()
    }
}

/// A REPLICAOF command from a sentinel that tells a data node to become a master or a replica.
struct Order {
    at: u64,
    by: HostId,
    /// The master that the node should follow. `None` if the node should be a master itself.
    follow: Option<String>,
}

/// A failover attempt that a sentinel aborted at time `given_up`. `at` is the index of the outage
/// in `Reader::out`.
struct Failed {
    group: Arc<str>,
    by: HostId,
    at: usize,
    given_up: u64,
}

struct Reader<'a> {
    names: &'a Registry,
    groups: BTreeMap<Arc<str>, Group>,
    faults: Vec<(u64, HostId)>,
    /// When each replica lost contact with its master. The entry is removed once the replica has a
    /// master again.
    lost: BTreeMap<HostId, u64>,
    /// The data nodes that were promoted to master by a command, with the time of each promotion.
    masters: Vec<(u64, HostId)>,
    /// The sentinels that voted, keyed by candidate and epoch.
    votes: BTreeMap<(Arc<str>, u64), BTreeSet<Arc<str>>>,
    failed: Vec<Failed>,
    /// Sentinels in TILT, and when they entered it.
    tilts: BTreeMap<HostId, u64>,
    /// Whether some of the logs come from cluster nodes, which replace a failed master without
    /// sentinels.
    is_cluster: bool,
    /// Host names that could not be resolved.
    unresolved: BTreeSet<Arc<str>>,
    /// When the logs end.
    last: u64,
    out: Vec<Incident>,
}

/// Returns the outages in the logs. `end` is the time at which the logs end.
pub(super) fn outages(trace: &Trace, names: &Registry, end: u64) -> Vec<Incident> {
    let mut reader = Reader {
        names,
        groups: BTreeMap::new(),
        faults: Vec::new(),
        lost: BTreeMap::new(),
        masters: Vec::new(),
        votes: BTreeMap::new(),
        failed: Vec::new(),
        tilts: BTreeMap::new(),
        unresolved: BTreeSet::new(),
        is_cluster: false,
        last: end,
        out: Vec::new(),
    };
    for e in &trace.events {
        match &e.fact {
            Fact::Killed | Fact::Crashed | Fact::Paused => reader.faults.push((e.clock, e.host)),
            Fact::MasterLinkLost => _ = reader.lost.entry(e.host).or_insert(e.clock),
            Fact::SyncDone
            | Fact::PartialResync { .. }
            | Fact::Started { .. }
            | Fact::Exited { .. } => {
                reader.lost.remove(&e.host);
            }
            Fact::StateChanged { .. } => reader.is_cluster = true,
            Fact::MasterModeEnabled { .. } => reader.masters.push((e.clock, e.host)),
            Fact::Sentinel(event) => reader.event(e.host, e.clock, event),
            Fact::SentinelNote(note) => reader.note(e.host, e.clock, note),
            _ => {}
        }
    }
    reader.end();
    reader.out
}

fn address(at: &Place) -> String {
    format!("{}:{}", shown(at.ip), at.port)
}

/// Detects ids accidentally shared by two sentinels, which appear in the logs as one sentinel
/// flapping between addresses. Returns two lines per id: the problem and the fix.
pub(super) fn shared_ids(trace: &Trace) -> Vec<String> {
    let mut places: BTreeMap<&str, Vec<String>> = BTreeMap::new();
    let mut shared = BTreeSet::new();
    for e in &trace.events {
        let Fact::Sentinel(event) = &e.fact else { continue };
        let Detail::Moved { ip, port, id } = &event.detail else { continue };
        let (seen, place) = (places.entry(id).or_default(), format!("{ip}:{port}"));
        match seen.iter().position(|known| *known == place) {
            None => seen.push(place),
            // The id has gone back to an earlier address. A repeat of the latest address only means
            // that another sentinel logged the same change.
            Some(at) if at + 1 < seen.len() => drop(shared.insert(&**id)),
            Some(_) => {}
        }
    }
    let finding = |id: &str| {
        let (places, id) = (listed(&places[id]), &id[..id.len().min(8)]);
        [
            tr!(
                "The sentinels at {places} share the id {id}, so the others know only one of them.",
                "位于 {places} 的哨兵使用了同一个 ID {id}，因此其他哨兵只认识其中一个。"
            ),
            tr!(
                "To repair it, stop one, delete the line `sentinel myid` from its sentinel.conf, and \
             start it again.",
                "修复方法：停掉其中一个，删除它的 sentinel.conf 中的 `sentinel myid` 一行，再重新启动。"
            ),
        ]
    };
    shared.into_iter().flat_map(finding).collect()
}

/// Returns the name and address of the master in an event.
fn called(about: &Subject) -> String {
    format!("{} ({}:{})", about.group, about.host(), about.at.port)
}

impl Reader<'_> {
    fn note(&mut self, host: HostId, now: u64, note: &SentinelNote) {
        match note {
            SentinelNote::Manual { group } => {
                self.groups.entry(group.clone()).or_default().asked = Some(now)
            }
            SentinelNote::VoteHeard { by, leader, epoch } => {
                self.votes.entry((leader.clone(), *epoch)).or_default().insert(by.clone());
            }
            SentinelNote::Delay { until, .. } => {
                let at = &time_of_day(until * 1_000_000)[..8];
                let next = tr!("next attempt at {at}", "下一次尝试在 {at}");
                let last =
                    self.failed.iter().rfind(|f| f.by == host).and_then(|f| self.out.get_mut(f.at));
                if let Some(out) = last.filter(|out| !out.remarks.contains(&next)) {
                    out.remarks.push(next);
                }
            }
            SentinelNote::Unresolved { host } => drop(self.unresolved.insert(host.clone())),
            _ => {}
        }
    }

    /// Returns the id of the sentinel that wrote this log, or the name of the log if the id is
    /// unknown.
    fn id(&self, host: HostId) -> Arc<str> {
        let id = node_of(host, self.names).map(|node| self.names.node_name(node).to_string());
        id.as_deref().unwrap_or(self.names.host_name(host)).into()
    }

    fn event(&mut self, host: HostId, now: u64, e: &SentinelEvent) {
        if let Detail::Vote { leader, epoch } = &e.detail {
            let open =
                self.groups.iter_mut().flat_map(|(_, g)| &mut g.attempts).find(|a| a.by == host);
            let own =
                open.filter(|a| a.vote.is_none()).map(|a| a.vote.insert((leader.clone(), *epoch)));
            let voter = if own.is_some() { leader.clone() } else { self.id(host) };
            self.votes.entry((leader.clone(), *epoch)).or_default().insert(voter);
        }
        match e.event {
            Kind::Tilt => drop(self.tilts.entry(host).or_insert(now)),
            Kind::TiltOver => drop(self.tilts.remove(&host)),
            _ => {}
        }
        let Some(about) = &e.about else { return };
        let group = self.groups.entry(about.group.clone()).or_default();
        let view = group.views.entry(host).or_default();
        match e.detail {
            Detail::Agree { quorum, .. } | Detail::Quorum(quorum) => group.quorum = quorum,
            _ => {}
        }
        if let Detail::Agree { count, .. } = e.detail {
            view.agreeing = Some(count);
        }
        let is_master = about.kind == Watched::Master;
        if is_master && group.master.is_empty() {
            group.master = called(about);
        }
        let follow = match e.event {
            Kind::ConvertToSlave | Kind::FixSlaveConfig => Some(Some(address(&about.master))),
            Kind::WaitPromotion | Kind::Promoted => Some(None),
            _ => None,
        };
        if let Some(follow) = follow {
            group.orders.insert(address(&about.at), Order { at: now, by: host, follow });
        }
        match e.event {
            Kind::Sentinel => _ = view.others.insert(about.name.clone()),
            Kind::Sdown if is_master => (view.down, group.master) = (Some(now), called(about)),
            Kind::SdownCleared if is_master => (view.down, view.agreed) = (None, None),
            Kind::Odown => view.agreed = Some(now),
            Kind::OdownCleared => view.agreed = None,
            Kind::TryFailover => {
                let View { agreed, agreeing, .. } = *view;
                let mut attempt = Attempt::new(host, called(about), group.first_down(), now);
                attempt.agreeing = agreeing;
                let milestones = &mut attempt.milestones;
                milestones.began = group.asked.take().map(SimTime);
                milestones.is_manual = milestones.began.is_some();
                milestones.failed = agreed.map(SimTime);
                milestones.asked = Some(SimTime(now));
                group.attempts.push(attempt);
            }
            Kind::AbortNotElected
            | Kind::AbortNoGoodSlave
            | Kind::AbortSlaveTimeout
            | Kind::AbortMasterTimeout => return self.given_up(host, now, &about.group, e),
            Kind::Switch => return self.switched(host, now, about, &e.detail),
            _ => {}
        }
        let is_open = group.attempts.iter().any(|a| a.by == host);
        if e.event == Kind::Elected && !is_open {
            // The log begins in the middle of a failover.
            group.attempts.push(Attempt::new(host, called(about), None, now));
        }
        let Some(attempt) = group.attempts.iter_mut().find(|a| a.by == host) else { return };
        let milestones = &mut attempt.milestones;
        let reached = match e.event {
            Kind::Elected => &mut milestones.elected,
            Kind::Selected => &mut milestones.selected,
            Kind::WaitPromotion => &mut milestones.instructed,
            Kind::Promoted => &mut milestones.promoted,
            Kind::End | Kind::EndForTimeout => &mut milestones.reconfigured,
            _ => return,
        };
        *reached = Some(SimTime(now));
    }

    /// Returns when the master was lost, and the evidence: a known fault or, failing that, the
    /// first time a replica lost its connection.
    fn began(&self, name: &str, group: &Group, attempt: &Attempt) -> Option<(u64, Sign)> {
        /// Maximum plausible `down-after-milliseconds`, in microseconds.
        const LONG: u64 = 600_000_000;
        let until = attempt.milestones.suspected.map_or(attempt.began, |at| at.0);
        let is_near = |at: u64| at > group.over && at <= until && until - at < LONG;
        let is_named = |host: HostId| {
            let called = self.names.host_name(host);
            called == name || attempt.master.contains(&format!("({called})"))
        };
        let near = || self.faults.iter().rev().filter(|(at, _)| is_near(*at));
        let fault = near().find(|(_, host)| is_named(*host));
        let other =
            || near().find(|(_, host)| !self.groups.values().any(|g| g.views.contains_key(host)));
        let lost =
            || self.lost.values().copied().filter(|&at| is_near(at) && self.groups.len() < 2).min();
        let fault = fault.or_else(other).map(|(at, _)| (*at, Sign::Fault));
        fault.or_else(|| lost().map(|at| (at, Sign::Link)))
    }

    fn incident(&self, name: &str, group: &Group, attempt: &Attempt) -> Incident {
        let command = attempt.milestones.began.map(|at| (at.0, Sign::Command));
        let began = command.or_else(|| self.began(name, group, attempt));
        let mut out = Incident::new(Some(attempt.master.clone()), began);
        let recap = &mut out.recap;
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
        out
    }

    fn votes_for(&self, attempt: &Attempt) -> Option<usize> {
        Some(self.votes.get(attempt.vote.as_ref()?)?.len())
    }

    fn given_up(&mut self, host: HostId, now: u64, name: &Arc<str>, e: &SentinelEvent) {
        let Some(group) = self.groups.get_mut(name) else { return };
        let Some(at) = group.attempts.iter().position(|a| a.by == host) else { return };
        let attempt = group.attempts.remove(at);
        if group.over > attempt.began {
            // In the meantime, another sentinel has replaced the master.
            return;
        }
        let group = &self.groups[name];
        let mut out = self.incident(name, group, &attempt);
        out.lasted_until = Some(now);
        let milestones = &mut out.recap.milestones;
        // Giving up ends the phase under way, which is only known if no earlier line is missing.
        if milestones.is_manual || milestones.suspected.and(milestones.failed).is_some() {
            milestones.given_up = Some(SimTime(now));
        }
        let by = self.names.host_name(host);
        let why = if e.event == Kind::AbortNotElected {
            let known = group.views.get(&host).map_or(0, |v| v.others.len()) + 1;
            let needed = votes_needed(known, usize::try_from(group.quorum).unwrap_or(0));
            tr!(
                "{by} was not elected: {} from {}, {needed} needed",
                "{by} 没有当选：得到 {}，需要 {needed} 票（它知道 {}）",
                counted(self.votes_for(&attempt).unwrap_or(0), "vote", "票"),
                counted(known, "known sentinel", "个哨兵")
            )
        } else {
            format!("{by} {}", e.localized(self.names, Lang::current()))
        };
        // Several sentinels may attempt a failover at the same time and all fail. Report this as
        // one outage.
        let other = self.failed.iter().rfind(|f| f.group == *name && f.given_up >= attempt.began);
        let at = other.map_or(self.out.len(), |f| f.at);
        match self.out.get_mut(at) {
            Some(other) => other.remarks.push(why),
            None => self.out.push(Incident { remarks: vec![why], ..out }),
        }
        self.failed.push(Failed { group: name.clone(), by: host, at, given_up: now });
    }

    fn switched(&mut self, host: HostId, now: u64, about: &Subject, detail: &Detail) {
        /// Maximum time for other sentinels to learn of a failover, in microseconds.
        const LATE: u64 = 300_000_000;
        let to = match detail {
            Detail::Switch { to, .. } => address(to),
            Detail::Words(words) => words.rsplit(' ').next().unwrap_or("").into(),
            _ => return,
        };
        let name = &about.group;
        let Some(group) = self.groups.get_mut(name) else { return };
        let own = group.attempts.iter().position(|a| a.by == host);
        let led = own.map(|i| group.attempts.remove(i)).filter(Attempt::is_elected);
        let has_led = led.is_some();
        let is_recent = group.over > 0 && now.saturating_sub(group.over) < LATE;
        if !has_led && (is_recent || group.attempts.iter().any(Attempt::is_elected)) {
            return;
        }
        // The log of the sentinel that led the failover may be missing.
        let attempt =
            led.unwrap_or_else(|| Attempt::new(host, called(about), group.first_down(), now));
        let mut out = self.incident(name, &self.groups[name], &attempt);
        // If no log shows the promotion, it was no later than the switch.
        out.recap.milestones.promoted.get_or_insert(SimTime(now));
        if !has_led {
            out.remarks.push(tr!(
                "the log of the sentinel that led the failover is missing",
                "缺少领头哨兵的日志"
            ));
        }
        // The new master is the server whose log says that it became a master during this attempt.
        let is_it = |(at, _): &&(u64, HostId)| (attempt.began..=now).contains(at);
        let new = self.masters.iter().rfind(is_it).filter(|_| has_led);
        let log =
            new.map_or_else(String::new, |(_, host)| format!(" ({})", self.names.host_name(*host)));
        let Milestones { instructed, promoted, is_manual, .. } = attempt.milestones;
        let writable = new.map(|(at, _)| *at).or(instructed.map(|at| at.0));
        if !is_manual && let Some((at, named)) = writable.zip(promoted) {
            out.remarks.push(tr!(
                "{to} accepts writes from {}, but clients can learn its address only from {}",
                "{to} 从 {} 起就接受写入，但客户端要到 {} 才能得知它的地址",
                time_of_day(at),
                time_of_day(named.0)
            ));
        }
        out.recap.successor = Some(format!("{to}{log}"));
        out.ended = Some(now);
        self.out.push(out);
        if let Some(group) = self.groups.get_mut(name) {
            group.over = now;
            group.views.iter_mut().for_each(|(_, v)| (v.down, v.agreed) = (None, None));
        }
    }

    /// Adds outages that are still ongoing at the end of the logs: unfinished failover attempts,
    /// and down masters that no sentinel tried to replace.
    fn end(&mut self) {
        let mut open = Vec::new();
        for (name, group) in self.groups.iter() {
            for attempt in group.attempts.iter().filter(|a| group.over < a.began) {
                let mut out = self.incident(name, group, attempt);
                out.remarks.push(tr!(
                    "the logs end before the failover does",
                    "日志结束时，故障转移还没有完成"
                ));
                open.push(out);
            }
            let is_tried =
                !group.attempts.is_empty() || self.failed.iter().any(|f| f.group == *name);
            open.extend(self.nobody_is_master(name, group));
            if is_tried {
                continue;
            }
            let down = group.views.values().filter_map(|v| Some((v.down?, v.agreed))).min();
            let Some((_, agreed)) = down else { continue };
            let attempt =
                Attempt::new(HostId::new(0), group.master.clone(), group.first_down(), self.last);
            let mut out = self.incident(name, group, &attempt);
            out.lasted_until = Some(self.last);
            let count = group.views.values().filter(|v| v.down.is_some()).count();
            let sentinels = counted(count, "sentinel", "个哨兵");
            let say = if count == 1 { "says" } else { "say" };
            out.remarks.push(match (agreed, group.quorum) {
                (Some(_), _) => tr!(
                    "enough sentinels say that it is down, but none in these logs began a failover",
                    "认为它下线的哨兵已经够多，但这些日志中没有哨兵发起故障转移"
                ),
                (None, 0) => tr!(
                    "no failover began: {sentinels} {say} that it is down, and the quorum is not \
                     in these logs",
                    "没有发起故障转移：{sentinels}认为它已下线，而日志中没有 quorum 的值"
                ),
                (None, quorum) => tr!(
                    "no failover began: in these logs, {sentinels} {say} that it is down, and the \
                     quorum is {quorum}",
                    "没有发起故障转移：这些日志中有 {sentinels}认为它已下线，而 quorum 是 {quorum}"
                ),
            });
            out.remarks.extend(self.idle_sentinels());
            open.push(out);
        }
        if open.is_empty() && !self.is_cluster {
            open.extend(self.unnoticed());
        }
        self.out.extend(open);
    }

    /// Returns an outage if every data node was last told to replicate from another, leaving no
    /// master.
    fn nobody_is_master(&self, name: &str, group: &Group) -> Option<Incident> {
        let followed =
            |order: &Order| group.orders.contains_key(order.follow.as_deref()?).then_some(());
        let last = group.orders.values().max_by_key(|order| order.at)?;
        group.orders.values().try_for_each(followed)?;
        let mut out = Incident::new(Some(name.into()), Some((last.at, Sign::Command)));
        out.title = Some(tr!("{name} has no master", "{name} 没有主节点"));
        out.lasted_until = Some(self.last);
        for (at, order) in &group.orders {
            let (master, by) = (order.follow.as_ref()?, self.names.host_name(order.by));
            out.remarks.push(tr!(
                "{at} follows {master}, which {by} considers the master",
                "{at} 在复制 {master}，因为 {by} 认为后者是主节点"
            ));
        }
        // The last REPLICAOF demoted the legitimate master, because the sentinel that sent it had
        // missed the promotion. That sentinel must be fixed first, or it will demote the node
        // again.
        let wrong = self.names.host_name(last.by);
        let master =
            group.orders.iter().find(|(_, order)| order.at == last.at).map_or("", |(at, _)| at);
        let words =
            master.rsplit_once(':').map_or(String::new(), |(ip, port)| format!("{ip} {port}"));
        let [monitor, restore] = monitor_again(name, &words, "QUORUM", wrong);
        let mut advice = Advice::of(monitor);
        advice.then(restore);
        advice.then(tr!("run REPLICAOF NO ONE on {master}", "在 {master} 上执行 REPLICAOF NO ONE"));
        out.advice = advice;
        Some(out)
    }

    /// Returns an outage if a replica lost its master and was still without one at the end of the
    /// logs, yet no sentinel reported the master as down.
    fn unnoticed(&self) -> Option<Incident> {
        /// Minimum time between losing the master and the end of the logs, in microseconds.
        /// Replicas try to reconnect every second, so a shorter interruption may be harmless.
        const SOON: u64 = 2_000_000;
        let is_promoted =
            |host: HostId, since: u64| self.masters.iter().any(|m| m.1 == host && m.0 >= since);
        let lost = self.lost.iter().map(|(&host, &at)| (at, host));
        let (at, host) =
            lost.filter(|&(at, host)| at + SOON <= self.last && !is_promoted(host, at)).min()?;
        let group = self.groups.iter().next().filter(|_| self.groups.len() == 1);
        if self.groups.values().any(|group| group.over > at) {
            return None;
        }
        let master = group.map(|(_, group)| group.master.clone());
        let mut out = Incident::new(master, Some((at, Sign::Link)));
        out.lasted_until = Some(self.last);
        let replica = self.names.host_name(host);
        out.remarks.push(match group {
            None => {
                tr!(
                    "{replica} does not reach its master, and no log of a sentinel says why",
                    "{replica} 连不上它的主节点，也没有哨兵的日志能说明原因"
                )
            }
            Some(_) => {
                tr!(
                    "{replica} does not reach its master, but no sentinel says that it is down",
                    "{replica} 连不上它的主节点，但没有哨兵认为主节点已下线"
                )
            }
        });
        let idle = self.idle_sentinels();
        if let (Some((name, _)), false) = (group, idle.is_empty()) {
            out.remarks.extend(idle);
            let others = [tr!("any other replicas", "其他从节点")];
            let promotion = promote_by_hand(name, (replica, "ITS-IP PORT"), &others, "QUORUM");
            let condition = Condition::Down(Files::Unknown);
            out.advice =
                Advice::for_masters(&[tr!("the master", "主节点")], condition, Some(promotion));
        }
        Some(out)
    }

    /// Explains why the sentinels are not acting: they are in TILT, or cannot resolve a host name.
    fn idle_sentinels(&self) -> Vec<String> {
        let names: Vec<&str> = self.tilts.keys().map(|&host| self.names.host_name(host)).collect();
        let tilt = (!names.is_empty()).then(|| in_tilt(&names));
        let lookups = self.unresolved.iter().map(|name| slow_lookups(name, None));
        let advice = self
            .unresolved
            .first()
            .map(|_| tr!("to prevent this, {KEEP_NAMES}", "预防办法：{KEEP_NAMES}"));
        tilt.into_iter().chain(lookups).chain(advice).collect()
    }
}
