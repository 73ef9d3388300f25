//! Reads from the logs of sentinels what decides whether they can replace a master that they
//! consider down.

use super::groups::{GroupJudge, HostAndView};
use super::verdict::{Harm, LogProblem, Quote};
use super::views::{AttemptStep, LoggedView};
use analysis::{Drawback, Gate, Heir, LostMaster, Obstacle};
use engine::base::tr;
use engine::trace::sentinel::Kind;

/// How far the failover has got.
struct Progress<'a> {
    gate: Option<Gate>,
    line: &'a Quote,
    /// Whether it may only need more time.
    is_pending: bool,
    /// Whether a sentinel without a log may see the master, or may have replaced it.
    is_in_doubt: bool,
}

impl<'a> GroupJudge<'a> {
    pub(super) fn master_down(&self, running: &[HostAndView<'a>]) -> Option<LogProblem> {
        let suspicions = running.iter().filter_map(|&(_, view)| view.announced_master_down());
        let Some(first_down) = suspicions.min_by_key(|line| line.clock) else {
            let last_lines = self.views.by_host.values().filter_map(|view| view.last.as_ref());
            let text = tr!("No sentinel in these logs is running.", "这些日志中没有哨兵在运行。");
            return Some(LogProblem::new(Harm::Doubt, text, last_lines.max_by_key(|it| it.clock)?));
        };
        let address = self.views.by_host[&first_down.host].announced_master();
        let progress = self.progress(running, first_down);
        let lost = self.lost_master(address, running, progress.gate);
        let server = self.server_at(address);
        let demoted = server.filter(|server| server.run.is_replica);
        let harm = if progress.is_in_doubt { Harm::Doubt } else { Harm::Outage };
        let mut problem = LogProblem {
            gate: lost.gate(),
            is_master_down: demoted.is_none(),
            down_master: server.map(|server| server.host),
            pending_since: progress.is_pending.then_some(first_down.clock),
            ..LogProblem::new(harm, self.describe_suspicion(address, running), progress.line)
        };
        if let Some(name) = demoted.map(|server| self.servers.name(server.host)) {
            let role = tr!(
                "According to its log, {name} is a replica.",
                "根据 {name} 的日志，它是从节点。"
            );
            problem.details.push(role);
        }
        Some(problem.with_reasons(&lost))
    }

    fn lost_master(
        &self,
        address: &str,
        running: &[HostAndView<'a>],
        reached: Option<Gate>,
    ) -> LostMaster {
        let mut impediments = self.idleness.to_vec();
        let reset = running.iter().filter(|(_, view)| view.reset_without_peers().is_some());
        let sentinels = Vec::from_iter(reset.map(|&(host, _)| self.servers.name(host).into()));
        if !sentinels.is_empty() {
            impediments.push(Obstacle::Strangers { sentinels, were_reset: true });
        }
        let down = self.down_replicas(running);
        let mut replicas = Vec::new();
        for peer in running.iter().flat_map(|(_, view)| view.replicas.values()) {
            let name = self.servers.name_at(&peer.address);
            if replicas.iter().all(|known: &Heir| known.name != name) {
                let is_down = down.iter().any(|it| it.address == peer.address);
                let drawback = is_down.then_some(Drawback::Silent);
                replicas.push(Heir { name: name.into(), drawback });
            }
        }
        let best = running.iter().max_by_key(|(_, view)| view.reached_sentinels());
        LostMaster {
            name: self.servers.name_at(address).into(),
            by_sentinels: true,
            impediments,
            votes: best.and_then(|(_, view)| self.views.votes(view)),
            replicas,
            knows_all_replicas: false,
            reached,
        }
    }

    fn progress(&self, running: &[HostAndView<'a>], first_down: &'a Quote) -> Progress<'a> {
        if running.iter().any(|(_, view)| view.has_quorum()) {
            return self.furthest_attempt(running, first_down);
        }
        let reset = running.iter().find_map(|&(_, view)| view.reset_without_peers());
        Progress {
            gate: Some(Gate::Agreement),
            line: reset.unwrap_or(first_down),
            is_pending: !running.iter().all(|(_, view)| is_cut_off(view)),
            is_in_doubt: self.lacks_logs(running),
        }
    }

    /// Returns whether a sentinel without a log may see things differently.
    fn lacks_logs(&self, running: &[HostAndView<'a>]) -> bool {
        let known = running.iter().map(|(_, view)| view.sentinels.len() + 1).max().unwrap_or(0);
        self.views.by_host.len() < known.max(2)
    }

    /// Finds where the attempt that came furthest has stopped, after the line `first_down`.
    fn furthest_attempt(&self, running: &[HostAndView<'a>], first_down: &'a Quote) -> Progress<'a> {
        const FURTHEST_LAST: [(Kind, Gate); 6] = [
            (Kind::TryFailover, Gate::Votes),
            (Kind::AbortNotElected, Gate::Votes),
            (Kind::Elected, Gate::Promotion),
            (Kind::AbortNoGoodSlave, Gate::Candidate),
            (Kind::AbortMasterTimeout, Gate::Promotion),
            (Kind::AbortSlaveTimeout, Gate::Promotion),
        ];
        let steps = running.iter().filter_map(|&(_, view)| view.failure.progress.as_ref());
        let rank = |kind: Kind| FURTHEST_LAST.iter().position(|(other, _)| *other == kind);
        let furthest = steps.max_by_key(|step| (rank(step.kind), step.line.clock));
        let Some(AttemptStep { kind, line }) = furthest else {
            return Progress { gate: None, line: first_down, is_pending: true, is_in_doubt: false };
        };
        let view = &self.views.by_host[&line.host];
        let may_have_rival = *kind == Kind::AbortNotElected
            && view.failure.defeats == [1]
            && !is_cut_off(view)
            && self.lacks_logs(running);
        Progress {
            gate: rank(*kind).filter(|_| !may_have_rival).map(|rank| FURTHEST_LAST[rank].1),
            line,
            is_pending: matches!(kind, Kind::TryFailover | Kind::Elected),
            is_in_doubt: may_have_rival,
        }
    }

    fn describe_suspicion(&self, address: &str, running: &[HostAndView<'a>]) -> String {
        let (name, master) = (self.name, self.servers.name_at(address));
        let mut accusers = running.to_vec();
        accusers.retain(|(_, view)| view.announced_master_down().is_some());
        let mut who = self.listed(&accusers);
        let is_confirmed =
            self.views.quorum != Some(1) && running.iter().any(|(_, view)| view.has_quorum());
        if accusers.len() == 1 && is_confirmed {
            who = tr!("{who} and the rest of a quorum", "{who} 和构成 quorum 的其他哨兵");
        }
        let consider = if accusers.len() == 1 && !is_confirmed { "considers" } else { "consider" };
        tr!(
            "{who} {consider} the master of {name}, {master}, down.",
            "{who} 认为 {name} 的主节点 {master} 已下线。"
        )
    }
}

fn is_cut_off(view: &LoggedView) -> bool {
    view.reset_without_peers().is_some() || view.sentinels.values().any(|peer| peer.down.is_some())
}
