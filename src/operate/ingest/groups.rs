//! The verdict for a master that sentinels monitor, together with its replicas.

use std::collections::{BTreeMap, BTreeSet};

use super::causes::name_with_id;
use super::group_faults::{may_be_master, named_by, unreachable_master};
use super::group_views::GroupViews;
use super::link::MasterLink;
use super::process::LoggedProcess;
use super::servers::{LoggedServers, stopped};
use super::verdict::{Harm, LogProblem, LogVerdict, Quote, latest};
use super::views::{LoggedView, ViewedPeer};
use analysis::{Gate, LostMaster, Obstacle};
use engine::base::{listed, tr};
use engine::trace::HostId;

pub(super) struct GroupJudge<'a> {
    pub servers: LoggedServers<'a>,
    pub name: &'a str,
    pub views: &'a GroupViews,
    /// Whether the logs mention no other group, so that every server belongs to this one.
    pub is_only_group: bool,
    /// The servers that logged their promotion while a sentinel promoted an address.
    pub promoted: &'a BTreeMap<String, HostId>,
    /// The sentinels in TILT, each with the line that says so.
    pub tilts: &'a BTreeMap<HostId, Quote>,
    /// What keeps sentinels from acting.
    pub idleness: &'a [Obstacle],
}

pub(super) type HostAndView<'a> = (HostId, &'a LoggedView);

impl<'a> GroupJudge<'a> {
    pub fn verdict(&self) -> LogVerdict {
        let running = self.views.running();
        let mut verdict =
            LogVerdict { running: self.running_address(&running), ..LogVerdict::default() };
        verdict.health.has_agreement = running.len() > 1;
        let mut named = supporters_by_master(&running);
        let mut unfit = Vec::new();
        named.retain(|address, supporters| {
            let Some(problem) = self.unfit_master(address, supporters) else { return true };
            unfit.push(problem);
            false
        });
        let master = named.keys().next().copied();
        match master {
            None if unfit.is_empty() => verdict.problems.extend(self.master_down(&running)),
            None => verdict.problems.extend(unfit),
            Some(_) if named.len() > 1 => verdict.problems.extend(self.two_masters(&named)),
            Some(master) => self.judge_with_master(master, &named[master], &running, &mut verdict),
        }
        if master.is_none() {
            let links = self.members().filter_map(|s| s.link_problem(self.servers));
            verdict.problems.extend(links);
        }
        verdict
    }

    /// Judges a group with one working `master`, which its `supporters` consider up.
    fn judge_with_master(
        &self,
        master: &str,
        supporters: &[HostAndView<'a>],
        running: &[HostAndView<'a>],
        verdict: &mut LogVerdict,
    ) {
        verdict.health.master = self.last_answer(master, supporters);
        self.add_dissenters(master, supporters, running, verdict);
        self.add_tilts(master, supporters, verdict);
        self.add_other_masters(master, supporters, verdict);
        self.add_unreachable_replicas(supporters, verdict);
        self.add_replica_problems(master, supporters, verdict);
        verdict.problems.extend(self.missing_sentinels(supporters));
        if let Some(server) = self.server_at(master) {
            verdict.problems.extend(server.disk_problem(self.servers.name(server.host)));
        }
    }

    /// Returns the latest line that shows `master` answering a sentinel or a replica.
    fn last_answer(&self, master: &str, supporters: &[HostAndView<'a>]) -> Option<Quote> {
        let doubted_at = supporters.iter().map(|(_, view)| view.doubted_at).min()?;
        let follows =
            |server: &&LoggedProcess| server.ties.upstream.address.as_deref() == Some(master);
        let syncs = self.members().filter(follows).filter_map(|server| server.run.link.synced());
        let answers = supporters.iter().filter_map(|(_, view)| view.last_answer.as_ref());
        latest(answers.chain(syncs.filter(|line| line.clock > doubted_at)))
    }

    pub(super) fn server_at(&self, address: &str) -> Option<&'a LoggedProcess> {
        let known = self.servers.directory.host_at(address);
        self.servers.get(known.or(self.promoted.get(address).copied())?)
    }

    fn is_at(&self, server: &LoggedProcess, address: &str) -> bool {
        self.server_at(address).is_some_and(|found| found.host == server.host)
    }

    /// Returns the addresses of all servers that the sentinels have named.
    fn addresses(&self) -> BTreeSet<&'a str> {
        let mut addresses = BTreeSet::from_iter(self.views.former_masters.iter().map(|at| &**at));
        for view in self.views.by_host.values() {
            addresses.insert(view.announced_master());
            addresses.extend(view.replicas.keys().map(|at| &**at));
        }
        addresses
    }

    /// Returns the servers of this group that have a log.
    fn members(&self) -> impl Iterator<Item = &'a LoggedProcess> {
        let addresses = self.addresses();
        let mut members: Vec<&LoggedProcess> = self.servers.all().collect();
        members.retain(|server| {
            let upstream = server.ties.upstream.address.as_deref();
            self.is_only_group
                || addresses.iter().any(|at| self.is_at(server, at))
                || upstream.is_some_and(|at| addresses.contains(at))
        });
        members.into_iter()
    }

    /// Returns the problem of a master that sentinels consider up, if its own log says otherwise.
    fn unfit_master(&self, address: &str, supporters: &[HostAndView<'a>]) -> Option<LogProblem> {
        let server = self.server_at(address)?;
        let who = self.listed(supporters);
        let name = self.servers.name(server.host);
        if server.run.is_replica {
            let text = tr!(
                "{name} is a replica, but is the master according to {who}.",
                "{who} 认为 {name} 是主节点，但它是从节点。"
            );
            let line = server.role_line.as_ref()?;
            return Some(LogProblem::new(Harm::Outage, text, line).at(Gate::Suspicion));
        }
        let line = self.servers.exit_evidence(server)?;
        let is_refused = self.servers.get(line.host).is_some_and(|replica| {
            matches!(replica.run.link, MasterLink::Down(_))
                && replica.ties.upstream.address.as_deref() == Some(address)
        });
        if line.host != server.host && !is_refused {
            return None;
        }
        let text = tr!(
            "{name} is not running, but is still considered up by {who}.",
            "{name} 没有在运行，但 {who} 仍认为它在线。"
        );
        let mut problem = LogProblem::new(Harm::Outage, text, line).at(Gate::Suspicion);
        problem.details = self.idle_sentences();
        problem.is_master_down = true;
        problem.down_master = Some(server.host);
        Some(problem)
    }

    pub(super) fn listed(&self, sentinels: &[HostAndView<'a>]) -> String {
        self.servers.listed(sentinels.iter().map(|&(host, _)| host))
    }

    fn idle_sentences(&self) -> Vec<String> {
        idle_sentences(self.idleness)
    }

    fn two_masters(&self, named: &BTreeMap<&str, Vec<HostAndView<'a>>>) -> Option<LogProblem> {
        let views: Vec<&LoggedView> = named.values().flatten().map(|&(_, view)| view).collect();
        let line =
            views.iter().filter_map(|view| view.last.as_ref()).min_by_key(|line| line.clock)?;
        // The log of one sentinel may simply end earlier than those of the others.
        let are_apart =
            views.iter().all(|view| view.sentinels.values().any(|peer| peer.down.is_some()));
        let is_certain = are_apart || views.iter().all(|view| view.has_its_first_master);
        let harm = if is_certain { Harm::TwoMasters } else { Harm::Doubt };
        let group = self.name;
        let masters = Vec::from_iter(named.keys().map(|at| self.servers.name_at(at)));
        let text = tr!(
            "The sentinels name {} different masters for {group}: {}.",
            "各哨兵给出了 {} 个不同的 {group} 主节点：{}。",
            masters.len(),
            listed(&masters)
        );
        let mut problem = LogProblem::new(harm, text, line).at(Gate::Clients);
        for (master, sentinels) in masters.iter().zip(named.values()) {
            problem.details.push(named_by(master, &self.listed(sentinels)));
        }
        Some(problem)
    }

    /// Adds the sentinels that do not consider `master` a working master.
    fn add_dissenters(
        &self,
        master: &str,
        supporters: &[HostAndView<'a>],
        running: &[HostAndView<'a>],
        verdict: &mut LogVerdict,
    ) {
        let master = self.servers.name_at(master);
        let harm =
            if 2 * supporters.len() > running.len() { Harm::Disagreement } else { Harm::Doubt };
        for (host, view) in running {
            let name = self.servers.name(*host);
            let other = self.servers.name_at(view.announced_master());
            if other != master
                && let Some(line) = &view.last
            {
                let text = tr!(
                    "{name} names {other} as the master, not {master}.",
                    "{name} 认为主节点是 {other}，而不是 {master}。"
                );
                verdict.problems.push(LogProblem::new(harm, text, line).at(Gate::Clients));
            } else if let Some(line) = view.announced_master_down() {
                let who = self.listed(supporters);
                let text = tr!(
                    "{name} considers {master} down, unlike {who}.",
                    "{name} 认为 {master} 已下线，但 {who} 不这样认为。"
                );
                verdict.problems.push(LogProblem::new(harm, text, line).at(Gate::Agreement));
            }
        }
    }

    /// Adds the sentinels that cannot judge the master, because they are in TILT.
    fn add_tilts(&self, master: &str, supporters: &[HostAndView<'a>], verdict: &mut LogVerdict) {
        let tilts: Vec<&Quote> = supporters.iter().filter_map(|(s, _)| self.tilts.get(s)).collect();
        if let Some(line) = tilts.first() {
            let harm = if tilts.len() == supporters.len() { Harm::Doubt } else { Harm::Risk };
            let master = self.servers.name_at(master);
            let text = tr!("Not all sentinels watch {master}.", "并非所有哨兵都在监控 {master}。");
            let mut problem = LogProblem::new(harm, text, line).at(Gate::Suspicion);
            problem.details = self.idle_sentences();
            verdict.problems.push(problem);
        }
    }

    /// Adds the servers that may be masters too. Without sentinels that reach it, a replaced
    /// master goes on accepting writes.
    fn add_other_masters(
        &self,
        master: &str,
        supporters: &[HostAndView<'a>],
        verdict: &mut LogVerdict,
    ) {
        let mut others: Vec<&LoggedProcess> =
            self.members().filter(|s| !s.run.is_replica).collect();
        let own = self.server_at(master).map(|server| server.host);
        others.retain(|server| Some(server.host) != own);
        let is_placed =
            |server: &LoggedProcess| self.servers.directory.address_of(server.host).is_some();
        // A single master whose address is unknown may be the one that the sentinels name.
        if own.is_none() && matches!(others[..], [only] if !is_placed(only)) {
            others.clear();
        }
        if own.is_some() && self.servers.directory.knows_all_ports() {
            let addresses = self.addresses();
            others.retain(|server| addresses.iter().any(|at| self.is_at(server, at)));
        }
        let promotion = self.server_at(master).and_then(|server| server.promotions.last());
        let down = self.down_replicas(supporters);
        for server in others {
            let name = self.servers.name(server.host);
            let peer = down.iter().find(|peer| self.is_at(server, &peer.address));
            let seen_down = peer.and_then(|peer| peer.down.as_ref());
            if let Some(line) = self.servers.exit_evidence(server) {
                verdict.problems.push(stopped(name, line));
            } else if let Some(line) = seen_down {
                verdict.problems.push(unreachable_master(name, line));
            } else {
                let goes_on = promotion.is_some_and(|it| it.line.clock < server.last.clock);
                let master = self.servers.name_at(master);
                verdict.problems.push(may_be_master(name, master, &server.last, goes_on));
            }
        }
    }

    /// Adds the replicas that the sentinels do not reach, and the old masters without a log.
    fn add_unreachable_replicas(&self, supporters: &[HostAndView<'a>], verdict: &mut LogVerdict) {
        for peer in self.down_replicas(supporters) {
            let Some(line) = &peer.down else { continue };
            let server = self.server_at(&peer.address);
            let name = self.servers.name_at(&peer.address);
            if server.is_none() && self.views.former_masters.contains(&peer.address) {
                verdict.problems.push(unreachable_master(name, line));
            } else if server.is_none_or(|server| server.run.is_replica) {
                let who = self.listed(supporters);
                let text = tr!(
                    "The replica {name} does not reply to {who}.",
                    "{who} 收不到从节点 {name} 的回复。"
                );
                verdict.problems.push(LogProblem::new(Harm::Replica, text, line));
            }
        }
    }

    /// Returns the replicas that none of these sentinels reaches.
    pub(super) fn down_replicas(&self, sentinels: &[HostAndView<'a>]) -> Vec<&'a ViewedPeer> {
        let peers = || sentinels.iter().flat_map(|&(_, view)| view.replicas.values());
        let mut down: BTreeMap<&str, &ViewedPeer> =
            peers().map(|p| (p.address.as_str(), p)).collect();
        for peer in peers().filter(|peer| peer.down.is_none()) {
            down.remove(peer.address.as_str());
        }
        down.into_values().collect()
    }

    fn add_replica_problems(
        &self,
        master: &str,
        supporters: &[HostAndView<'a>],
        verdict: &mut LogVerdict,
    ) {
        let down = self.down_replicas(supporters);
        for server in self.members().filter(|server| server.run.is_replica) {
            if down.iter().any(|peer| self.is_at(server, &peer.address)) {
                continue;
            }
            let name = self.servers.name(server.host);
            let followed = server.ties.upstream.address.as_deref();
            if let Some(line) = &server.run.exit {
                verdict.problems.push(stopped(name, line));
            } else if let Some(problem) = server.link_problem(self.servers) {
                verdict.problems.push(problem);
            } else if let Some(other) = followed.filter(|at| *at != master)
                && self.views.former_masters.contains(other)
                && let Some(line) = &server.role_line
            {
                let (other, master) = (self.servers.name_at(other), self.servers.name_at(master));
                let text = tr!(
                    "{name} follows {other}, not {master}.",
                    "{name} 跟随的是 {other}，而不是 {master}。"
                );
                verdict.problems.push(LogProblem::new(Harm::Replica, text, line));
            }
            verdict.health.has_synced_replica |= server.run.link.synced().is_some();
        }
    }

    /// Returns the problem of sentinels that are down, according to the best connected one.
    fn missing_sentinels(&self, supporters: &[HostAndView<'a>]) -> Option<LogProblem> {
        let (_, view) = supporters.iter().max_by_key(|(_, view)| view.reached_sentinels())?;
        let line = view.sentinels.values().find_map(|peer| peer.down.as_ref())?;
        let mut down = BTreeSet::new();
        for (id, peer) in view.sentinels.iter().filter(|(_, peer)| peer.down.is_some()) {
            down.insert(name_with_id(id, self.servers.names).unwrap_or(&peer.address));
        }
        let who = listed(&Vec::from_iter(&down));
        let text = if down.len() == 1 {
            tr!("The sentinel {who} is considered down.", "哨兵 {who} 被判定为下线。")
        } else {
            tr!("The sentinels {who} are considered down.", "哨兵 {who} 被判定为下线。")
        };
        let mut problem = LogProblem::new(Harm::Risk, text, line);
        let lost = LostMaster {
            by_sentinels: true,
            votes: self.views.votes(view),
            ..LostMaster::default()
        };
        problem.gate = lost.gate();
        Some(problem.with_reasons(&lost))
    }

    /// Returns the address of a sentinel that all running ones reach.
    fn running_address(&self, running: &[HostAndView<'a>]) -> Option<String> {
        let is_reached = |id: &str| {
            let mut peers = running.iter().filter_map(|(_, view)| view.sentinels.get(id));
            peers.all(|peer| peer.down.is_none())
        };
        let own = running.iter().filter_map(|(_, view)| view.id.as_ref());
        let others = running.iter().flat_map(|(_, view)| view.sentinels.keys());
        let mut reached = own.chain(others).filter(|id| is_reached(id));
        reached.find_map(|id| self.views.addresses.get(id).cloned())
    }
}

pub(super) fn idle_sentences(idleness: &[Obstacle]) -> Vec<String> {
    idleness.iter().map(|obstacle| LostMaster::default().sentence(obstacle)).collect()
}

/// Groups the sentinels that consider their master up by its address.
fn supporters_by_master<'a>(
    running: &[HostAndView<'a>],
) -> BTreeMap<&'a str, Vec<HostAndView<'a>>> {
    let mut supporters: BTreeMap<&str, Vec<HostAndView<'a>>> = BTreeMap::new();
    for &(host, view) in running {
        if view.announced_master_down().is_none() {
            supporters.entry(view.announced_master()).or_default().push((host, view));
        }
    }
    supporters
}
