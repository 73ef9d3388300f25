//! Compares the words of a band with the hosts and the network of a world.

use std::collections::BTreeSet;

use crate::player::stage::timeline::lanes::AND;
use engine::base::{Dur, Id, SimTime};
use engine::service::MIN_OUTAGE;
use engine::trace::HostId;
use engine::world::World;
use engine::world::journal::FaultKind;
use engine::world::plan::Action;
use engine::world::probe::sentinels::{GroupView, SentinelView};
use engine::world::probe::stances::Change;
use engine::world::probe::view::{Opinion, Process, Role};

const STARTS: [&str; 5] = ["starts", "restarts", "new version", "new address", "disk wiped"];

/// A node at one moment.
struct Truth<'a> {
    world: &'a World,
    host: HostId,
    sentinel: Option<SentinelView>,
}

/// Returns what is false in the label of a node's band, or else what it lacks.
pub(super) fn mistake(world: &World, node: usize, label: &str) -> Option<String> {
    let host = HostId::new(node);
    let sentinel = world.sentinel_views().into_iter().find(|view| view.host == host);
    let truth = Truth { world, host, sentinel };
    let claims = Vec::from_iter(label.split(AND));
    if let Some(claim) = claims.iter().find(|claim| !truth.confirms(claim)) {
        let master = truth.master().map(|master| &world.hosts[master].name);
        let process = world.process(host);
        let role = world.view_role(host);
        let named = claim.split([' ', ',', ':']).find_map(|word| world.host(word));
        let opinion = named.map(|other| truth.opinion_of(other));
        return Some(format!(
            "`{claim}` is false: {process:?}, {role:?}, follows {master:?}, opinion {opinion:?}"
        ));
    }
    let is_shown =
        |words: &&[&str]| claims.iter().any(|it| words.iter().any(|word| it.starts_with(word)));
    let lacking = truth.faults().into_iter().find(|words| !is_shown(words))?;
    Some(format!("it does not say `{}`", lacking[0]))
}

impl Truth<'_> {
    /// Returns the faults that must show, each as the words that may stand for it.
    fn faults(&self) -> Vec<&'static [&'static str]> {
        let world = self.world;
        let machine = &world.hosts[self.host];
        let mut faults: Vec<&[&str]> = Vec::new();
        match world.process(self.host) {
            Process::Off => faults.push(&["no power"]),
            Process::Stopped => faults.push(&["killed", "stopped", "not started"]),
            Process::Starting => faults.push(&STARTS),
            Process::Paused => faults.push(&["frozen"]),
            // The world keeps no record of a cluster replica's own work. Its lane says "full sync".
            _ if world.is_cluster() && world.view_role(self.host) == Role::Replica => {
                let is_slowed = self.has_fault(FaultKind::SlowCommand);
                if is_slowed && machine.busy_until > world.now() {
                    faults.push(&["busy", "loading"]);
                }
            }
            _ if self.is_loading() => faults.push(&["loading"]),
            _ if machine.busy_until >= world.now() + MIN_OUTAGE => faults.push(&["busy"]),
            _ => {}
        }
        let others: [(bool, &[&str]); 7] = [
            (self.must_show(&self.cuts()), &["cut off"]),
            (self.must_show(&self.slow_links()), &["slow network", "slow link"]),
            (self.is_in_tilt(), &["in TILT"]),
            (machine.disk_full, &["disk full"]),
            (machine.slow_disk > Dur::ZERO, &["slow disk"]),
            (self.has_fault(FaultKind::Errors), &["errors"]),
            (self.has_wrong_clock(), &["clock"]),
        ];
        faults.extend(others.into_iter().filter(|(is_so, _)| *is_so).map(|(_, words)| words));
        faults
    }

    fn confirms(&self, claim: &str) -> bool {
        let world = self.world;
        let machine = &world.hosts[self.host];
        let process = world.process(self.host);
        let role = world.view_role(self.host);
        let words = claim.split([' ', ',', ':']);
        let named = Vec::from_iter(words.filter_map(|word| world.host(word)));
        let other = named.first().copied();
        let is_other = |name: &str| other.is_some() && world.host(name) == other;
        let has_links = |links: Vec<(HostId, HostId)>| {
            let peers = peers_of(self.host, &links);
            !peers.is_empty() && named.iter().all(|peer| peers.contains(peer))
        };
        let says = |words: &[&str]| words.iter().any(|word| claim.starts_with(word));
        let opinion = other.map(|other| self.opinion_of(other));
        let is_candidate = self.group().map_or(role == Role::Replica, |group| group.in_failover);
        match () {
            _ if says(&["killed", "stopped"]) => process == Process::Stopped && machine.boots > 0,
            _ if says(&["not started"]) => machine.boots == 0,
            _ if says(&["no power"]) => process == Process::Off,
            _ if says(&STARTS) => process == Process::Starting,
            _ if says(&["frozen"]) => process == Process::Paused,
            _ if says(&["busy"]) => machine.busy_until > world.now(),
            _ if says(&["loading"]) => self.is_loading(),
            _ if says(&["cut off"]) => has_links(self.cuts()),
            _ if says(&["slow network", "slow link"]) => has_links(self.slow_links()),
            _ if says(&["in TILT"]) => self.is_in_tilt(),
            _ if says(&["disk full"]) => machine.disk_full,
            _ if says(&["slow disk"]) => machine.slow_disk > Dur::ZERO,
            _ if says(&["errors"]) => self.has_fault(FaultKind::Errors),
            _ if says(&["clock"]) => self.has_wrong_clock(),
            _ if !machine.is_active() => false,
            _ if says(&["running"]) => true,
            _ if says(&["copy of", "replica of", "full sync"]) => self.master() == other,
            _ if says(&["master", "no slots", "refuses", "holds"]) => role == Role::Master,
            _ if says(&["watches"]) => self.watched() == other,
            _ if says(&["hears"]) => opinion < Some(Opinion::Suspected) && !self.misses(other),
            _ if says(&["waits for"]) => {
                !matches!(opinion, Some(Opinion::Suspected | Opinion::Failed)) && self.misses(other)
            }
            // After a start without its files, a node has a new ID, of which nobody has an opinion.
            _ if says(&["suspects", "marks"]) && other.is_some_and(|it| self.has_new_id(it)) => {
                true
            }
            _ if says(&["suspects"]) => opinion == Some(Opinion::Suspected),
            _ if says(&["marks"]) => opinion == Some(Opinion::Failed),
            _ if says(&["voted for", "no vote"]) => match self.group() {
                Some(group) => group.leader.as_deref().is_some_and(is_other),
                None => role == Role::Master,
            },
            _ if says(&["waits to ask", "asks", "ODOWN: asks", "leader", "promotes"]) => {
                is_candidate
            }
            _ if claim.contains("FAILOVER") => is_candidate,
            _ if claim.ends_with("gave up") => self.group().is_none_or(|group| !group.in_failover),
            _ => false,
        }
    }

    fn group(&self) -> Option<&GroupView> {
        self.sentinel.as_ref()?.groups.first()
    }

    /// Returns the master that a sentinel names to clients.
    fn watched(&self) -> Option<HostId> {
        let group = self.group()?;
        let has_promoted = group.state.contains("reconf") || group.state.contains("update");
        let promoted = group.promoted.as_ref().filter(|_| has_promoted);
        self.world.host(promoted.unwrap_or(&group.master.name))
    }

    fn master(&self) -> Option<HostId> {
        let Some(bus) = self.world.bus(self.host) else { return self.world.followed_by(self.host) };
        self.world.names.owner(bus.master_of(bus.me())?)
    }

    fn opinion_of(&self, other: HostId) -> Opinion {
        let Some(view) = &self.sentinel else { return self.world.opinion(self.host, other) };
        let mut servers = view.groups.iter().flat_map(|it| it.replicas.iter().chain([&it.master]));
        match servers.find(|server| self.world.host(&server.name) == Some(other)) {
            Some(server) if server.o_down => Opinion::Failed,
            Some(server) if server.s_down => Opinion::Suspected,
            Some(_) => Opinion::Fine,
            None => Opinion::Unknown,
        }
    }

    /// Whether the replies of another node do not come, or come late.
    fn misses(&self, other: Option<HostId>) -> bool {
        let world = self.world;
        other.is_some_and(|other| {
            let is_busy =
                world.hosts[other].busy_until > world.now() && world.process(other) != Process::Up;
            let is_slow = world.net.slow.contains_key(&(other, self.host));
            !world.hosts[other].is_active()
                || is_busy
                || is_slow
                || world.is_cut_between(self.host, other)
        })
    }

    fn has_new_id(&self, node: HostId) -> bool {
        let mut entries = self.world.journal.entries.iter();
        self.world.is_cluster()
            && entries.any(|it| it.kind == FaultKind::EmptyDisk && it.node == Some(node))
    }

    fn is_loading(&self) -> bool {
        self.world.server(self.host).is_some_and(|server| server.loading)
    }

    fn is_in_tilt(&self) -> bool {
        self.sentinel.as_ref().is_some_and(|view| view.tilt)
    }

    fn has_fault(&self, kind: FaultKind) -> bool {
        let mut faults = self.world.journal.in_force(self.world.now());
        self.world.process(self.host).runs()
            && faults.any(|it| it.kind == kind && it.node == Some(self.host))
    }

    fn has_wrong_clock(&self) -> bool {
        let entries = self.world.journal.entries.iter();
        let jumps =
            entries.filter(|it| it.kind == FaultKind::ClockJump && it.node == Some(self.host));
        let sizes = jumps.map(|jump| match *jump.action {
            Action::ClockJump { by_us, .. } => by_us / 1000,
            _ => 0,
        });
        sizes.sum::<i64>() != 0
    }

    fn last_change_of_network(&self) -> SimTime {
        let cut = self.world.stances.changes.iter().rfind(|(_, it)| matches!(it, Change::Cuts(_)));
        let slowed = self.world.journal.delays.last().map(|(at, _)| *at);
        cut.map(|(at, _)| *at).max(slowed).unwrap_or_default()
    }

    fn cuts(&self) -> Vec<(HostId, HostId)> {
        self.world.net.cuts.keys().copied().collect()
    }

    fn slow_links(&self) -> Vec<(HostId, HostId)> {
        self.world.net.slow.keys().copied().collect()
    }

    /// Whether one of these links is the node's own fault: the host at its other end has lost
    /// neither more nodes nor more of those that were voters then.
    fn must_show(&self, links: &[(HostId, HostId)]) -> bool {
        let plan = &self.world.plan;
        let voters = self.world.voters_at(self.last_change_of_network());
        let losses = |host: HostId| {
            let peers = peers_of(host, links);
            let nodes = peers.iter().filter(|peer| peer.index() < plan.nodes.len()).count();
            (nodes, peers.intersection(&voters).count())
        };
        let (nodes, lost_voters) = losses(self.host);
        let peers = peers_of(self.host, links).into_iter();
        let mut peers = peers.filter(|peer| peer.index() < plan.nodes.len() + plan.clients.len());
        peers.any(|peer| {
            losses(peer).0 <= 1 || losses(peer).0 <= nodes && losses(peer).1 <= lost_voters
        })
    }
}

fn peers_of(host: HostId, links: &[(HostId, HostId)]) -> BTreeSet<HostId> {
    let own = links.iter().filter(|(from, to)| *from == host || *to == host);
    own.map(|&(from, to)| if from == host { to } else { from }).collect()
}
