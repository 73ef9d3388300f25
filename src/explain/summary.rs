//! What became of the masters in a run, for Cluster, Sentinel and plain replication alike.
//!
//! `run`, `serve` and `explain` all report from a [`Summary`]. Its texts are in the current
//! language. The world must have recorded its trace at `Scenario::explained_at` or in more detail,
//! and need not have finished.
//!
//! - [`Summary::verdict`] is a few short sentences, such as "n4 replaced n1. Outage: 19.4 s."
//! - [`Summary::key_moments`] tells the story in a few timed sentences.
//! - [`Summary::lost`] says why masters were not replaced.
//! - [`Summary::failovers`] has a [`Recap`] of each failover. [`Recap::add_phases`] adds its phases
//!   to a report, as a table with bars. A reader of logs fills in a `Recap` itself, as far as it
//!   can.
//!
//! Outages come from [`crate::service`]. The phases are defined in [`crate::trace::phase`].

use super::blame::just_before;
use super::experience::{Experience, Headline, SYNC_DOMINANCE};
use super::losses::{LostWrites, lost_sentence, lost_writes};
use super::obstacle::Obstacle;
use super::outage::{outages_sentence, second_master_sentence, split_sentence, stuck_sentence};
use super::recap::{KeyMoment, Recap};
use super::story::stops_process;
use super::{
    Absence, Failover, absences, analyse, by_command, is_outnumbered, last_owners, lost_master,
    sentinel, waits_for,
};
use crate::base::{Id as _, SimTime, listed, tr};
use crate::check::Book;
use crate::report::{Report, counted};
use crate::service::{Account, Reason, Refusal, Service, Span, StuckClient};
use crate::trace::{Event, Fact, HostId, NodeId};
use crate::world::World;
use crate::world::probe::stances::Role;

/// The number of names from which on a list ends with "and N more".
const MAX_NAMES: usize = 4;

#[derive(Clone, Debug, Default)]
pub(crate) struct Summary {
    /// What the deployment is waiting for, if it did not form.
    pub unformed: Option<Vec<String>>,
    pub account: Account,
    /// The worst comes first.
    pub stuck: Vec<StuckClient>,
    /// The largest comes first. `None` if no writes were counted.
    pub losses: Option<Vec<LostWrites>>,
    /// The failovers that promoted a replica, in the order of their promotions.
    pub failovers: Vec<Recap>,
    /// The last attempt to replace each master that was not replaced.
    pub attempts: Vec<Recap>,
    /// The masters that are lost when the run ends.
    pub lost: Vec<Lost>,
    /// Those of `lost` that run, but are out of the reach of clients or of the other masters.
    isolated: Vec<String>,
    /// The masters that went down and came back without being replaced.
    pub restarts: Vec<Restart>,
    /// Sentences about other trouble, such as a command that timed out.
    pub remarks: Vec<String>,
}

/// Masters that nobody has replaced, for the same reasons.
#[derive(Clone, Debug)]
pub(crate) struct Lost {
    pub masters: Vec<String>,
    /// When the first of them failed, if that is known.
    pub since: Option<SimTime>,
    /// Why no replica takes over. Empty if no obstacle was found.
    pub causes: Vec<String>,
}

#[derive(Clone, Debug)]
pub(crate) struct Restart {
    pub master: String,
    pub from: SimTime,
    pub to: SimTime,
}

impl Summary {
    pub fn of(w: &World) -> Summary {
        let mut summary = Summary::default();
        if w.formed_at.is_none() {
            summary.unformed = Some(waits_for(w));
        } else if w.plan.has_sentinels() {
            summary.add_sentinel_failovers(w);
        } else {
            summary.add_cluster_failovers(w);
        }
        summary.failovers.sort_by_key(|recap| recap.milestones.promoted);
        summary.account = Account::of(w);
        summary.keep_lost_masters_that_do_not_serve(w);
        summary.stuck = summary.account.stuck_clients(w);
        for recap in &mut summary.failovers {
            recap.link_to(w, &summary.account);
        }
        summary
    }

    /// A node may be suspected by a few that are cut off themselves, and serve all the same.
    fn keep_lost_masters_that_do_not_serve(&mut self, w: &World) {
        let service = Service::of(w);
        if service.is_up() {
            return self.lost.clear();
        }
        let reason_of = |name: &String| service.reason_of(w.host(name)?);
        let serves = |name: &String| match (w.host(name), reason_of(name)) {
            (Some(master), None) => service.writers.contains(&master),
            // It is the clients that are cut off.
            (Some(master), Some(Reason::CutOff)) => !is_outnumbered(w, master),
            _ => false,
        };
        for lost in &mut self.lost {
            lost.masters.retain(|name| !serves(name));
        }
        self.lost.retain(|lost| !lost.masters.is_empty());
        for name in self.lost.iter().flat_map(|lost| &lost.masters) {
            if let Some(Reason::CutOff | Reason::Refuses(Refusal::ClusterDown)) = reason_of(name) {
                self.isolated.push(name.clone());
            }
        }
    }

    /// Adds the lost writes. The book must be closed.
    pub fn add_losses(&mut self, w: &World, book: &Book) {
        if crate::check::ledger(w, book, None).sent > 0 {
            let recaps = Vec::from_iter(self.failovers.iter().chain(&self.attempts));
            self.losses = Some(lost_writes(w, book, &recaps));
        }
    }

    fn add_cluster_failovers(&mut self, w: &World) {
        let (all, recaps): (Vec<Failover>, Vec<Recap>) = analyse(w).into_iter().unzip();
        (self.failovers, self.attempts) =
            recaps.into_iter().partition(|recap| recap.successor.is_some());
        for open in all.iter().filter(|f| f.winner.is_none()) {
            if let Some(lost) =
                Lost::of(w, open.victim, Some(open.victim_node), Some(open.injected_at))
            {
                lost.merge_into(&mut self.lost);
            }
        }
        let mut away = absences(&w.trace, &w.names, &w.plan, &all);
        if w.is_cluster() {
            self.remarks.extend(by_command::timeouts(w));
        } else {
            (self.failovers, self.remarks) = by_command::promotions(w);
            away.retain(|absence| !self.was_replaced(w, absence));
            away.extend(self.lost_successor(w));
        }
        for lost in other_lost_masters(w, &all, &away) {
            lost.merge_into(&mut self.lost);
        }
        away.extend(all.iter().filter(|f| f.winner.is_none()).filter_map(|f| restart_of(w, f)));
        self.add_restarts(w, &away);
    }

    fn add_sentinel_failovers(&mut self, w: &World) {
        for (_, mut recap) in sentinel::analyse(&w.trace, &w.names, &w.plan) {
            let earlier = self.attempts.iter().position(|earlier| earlier.master == recap.master);
            if let Some(earlier) = earlier.map(|i| self.attempts.remove(i))
                && earlier.milestones.began == recap.milestones.began
            {
                carry_over(earlier, &mut recap);
            }
            if recap.successor.is_some() {
                self.failovers.push(recap);
            } else if !self.failovers.iter().any(|done| is_same_failure(done, &recap)) {
                self.attempts.push(recap);
            }
        }
        let mut away = absences(&w.trace, &w.names, &w.plan, &[]);
        away.retain(|absence| !self.was_replaced(w, absence));
        for lost in sentinel::lost_masters(w) {
            let master = &lost.masters[0];
            if self.has_running_successor(w, master) {
                self.remarks.push(tr!(
                    "When the run ends, a sentinel still names {master} as the master.",
                    "运行结束时，仍有哨兵把 {master} 当作主节点。"
                ));
            } else {
                self.lost.push(lost);
            }
        }
        self.add_restarts(w, &away);
    }

    /// Returns whether a failover began before the master was back.
    fn was_replaced(&self, w: &World, absence: &Absence) -> bool {
        self.failovers.iter().any(|recap| {
            recap.master == w.names.host_name(absence.host)
                && absence.to.is_none_or(|to| recap.milestones.began <= Some(to))
        })
    }

    /// Returns whether the last failover that involved a master replaced it with a node that still
    /// runs as a master.
    fn has_running_successor(&self, w: &World, master: &String) -> bool {
        let involves = |r: &&Recap| r.master == *master || r.successor.as_ref() == Some(master);
        let last = self.failovers.iter().rfind(involves).filter(|recap| recap.master == *master);
        let successor = last.and_then(|recap| w.host(recap.successor.as_ref()?));
        successor.is_some_and(|host| {
            w.hosts[host].is_active() && w.server(host).is_some_and(|s| !s.repl.is_replica())
        })
    }

    /// Returns the last promoted node if it is down when the run ends.
    fn lost_successor(&self, w: &World) -> Option<Absence> {
        let host = w.host(self.failovers.last()?.successor.as_ref()?)?;
        Some(Absence { host, from: stopped_at(w, host)?, to: None })
    }

    fn add_restarts(&mut self, w: &World, away: &[Absence]) {
        for absence in away {
            let master = w.names.host_name(absence.host).to_string();
            let before = w.stances.at(absence.host, just_before(absence.from));
            if let Some(to) = absence.to
                && before.is_none_or(|(_, stance)| !matches!(stance.role, Role::Replica { .. }))
                && !self.is_lost(&master)
            {
                self.restarts.push(Restart { master, from: absence.from, to });
            }
        }
    }

    pub fn is_lost(&self, master: &str) -> bool {
        self.lost.iter().any(|lost| lost.masters.iter().any(|name| name == master))
    }

    /// Returns the failover with the longest outage, and among those the one that took longest.
    pub fn slowest(&self) -> Option<&Recap> {
        self.failovers.iter().max_by_key(|recap| (recap.outage.map(Span::length), recap.duration()))
    }

    /// Returns the failover that is the whole story: the only one, and from the beginning to the
    /// end of the only outage.
    pub fn clean_failover(&self) -> Option<&Recap> {
        let ([recap], [outage]) = (&self.failovers[..], &self.account.outages[..]) else {
            return None;
        };
        let is_whole = outage.span.is_over
            && recap.milestones.outage_start() == Some(outage.span.from)
            && recap.aftermath().is_none();
        (is_whole && recap.outage.is_some()).then_some(recap)
    }

    /// Says in a few short sentences who replaced whom, and what users suffered.
    pub fn verdict(&self, w: &World) -> String {
        if self.unformed.is_some() {
            return tr!("The deployment did not form.", "部署没有组建完成。");
        }
        let mut sentences = Vec::from_iter(self.replaced_text());
        sentences.extend(self.unreplaced_text());
        if sentences.is_empty() {
            sentences.push(match self.headline(w) {
                Some(headline) => headline.sentence,
                None => self.no_failover_text(),
            });
        }
        // The worst harm comes first.
        let mut outages = outages_sentence(&self.account);
        if self.account.open_outage().is_some() {
            sentences.extend(outages.take());
        }
        sentences.extend(self.losses.as_deref().and_then(lost_sentence));
        sentences.extend(match &self.losses {
            Some(losses) => second_master_sentence(w, &self.account, losses),
            None => split_sentence(&self.account),
        });
        sentences.extend(outages);
        if self.account.outages.is_empty() && !self.failovers.is_empty() {
            sentences.push(tr!("There was no outage.", "服务没有中断。"));
        }
        sentences.extend(self.stuck.first().map(|stuck| stuck_sentence(w, stuck)));
        sentences.join(&tr!(" ", ""))
    }

    /// Says what a run was about in which no master had any trouble.
    pub fn headline(&self, w: &World) -> Option<Headline> {
        let has_same_masters = self.failovers.is_empty()
            && self.attempts.is_empty()
            && self.restarts.is_empty()
            && self.lost.is_empty();
        if !has_same_masters {
            return None;
        }
        let experience = Experience::of(w);
        let is_main = self.account.longest_outage().is_none_or(|outage| {
            experience.syncs.full() > 0
                && experience.syncs.longest_gap() > outage.span.length() * SYNC_DOMINANCE
        });
        if is_main { experience.headline(w) } else { None }
    }

    fn replaced_text(&self) -> Option<String> {
        let failovers = counted(self.failovers.len(), "failover", "次故障转移");
        Some(match &self.failovers[..] {
            [] => return None,
            [only] if only.milestones.is_planned() => only.sentence(),
            [only] => tr!("{}.", "{}。", only.replacement()?),
            all if all.iter().all(|recap| recap.milestones.is_planned()) => {
                tr!("{failovers} by command.", "按命令进行了 {failovers}。")
            }
            _ => tr!("{failovers}.", "发生了 {failovers}。"),
        })
    }

    /// Names the masters that are lost when the run ends.
    pub fn unreplaced_text(&self) -> Option<String> {
        let masters = self.lost.iter().flat_map(|lost| &lost.masters);
        let (isolated, failed): (Vec<_>, Vec<_>) =
            masters.partition(|it| self.isolated.contains(it));
        let was = |masters: &[&String]| if masters.len() == 1 { "was" } else { "were" };
        let mut sentences = Vec::new();
        if !failed.is_empty() {
            let names = abbreviated_names(&failed);
            let was = was(&failed);
            sentences.push(tr!(
                "{names} failed and {was} not replaced.",
                "{names} 发生故障，没有被接替。"
            ));
        }
        if !isolated.is_empty() {
            let names = abbreviated_names(&isolated);
            let was = was(&isolated);
            sentences.push(tr!(
                "{names} {was} cut off and not replaced.",
                "{names} 被隔离，没有被接替。"
            ));
        }
        (!sentences.is_empty()).then(|| sentences.join(&tr!(" ", "")))
    }

    /// Returns whether enough nodes had agreed on the failure of a master before it was back.
    pub fn was_found_down(&self, restart: &Restart) -> bool {
        let own = self.attempts.iter().filter(|attempt| attempt.master == restart.master);
        let mut agreements = own.filter_map(|attempt| attempt.milestones.failed);
        agreements.any(|at| (restart.from..restart.to).contains(&at))
    }

    fn no_failover_text(&self) -> String {
        match (&self.restarts[..], self.attempts.first()) {
            ([], None) => tr!("No failover took place.", "没有发生故障转移。"),
            ([], Some(attempt)) if attempt.milestones.is_manual => tr!(
                "The failover of {} by command was not completed.",
                "按命令对 {} 进行的故障转移没有完成。",
                attempt.master
            ),
            ([], Some(attempt)) => tr!(
                "{} was considered down, but was not replaced.",
                "{} 曾被判定下线，但没有被接替。",
                attempt.master
            ),
            ([restart], _) if self.was_found_down(restart) => tr!(
                "{} was considered down, but nobody replaced it. It was back after {}.",
                "{} 被判定下线，但没有被接替，在 {} 后恢复运行。",
                restart.master,
                restart.to.since(restart.from).readable()
            ),
            ([restart], _) if restart.from == restart.to => tr!(
                "No failover took place: {} restarted at once.",
                "没有发生故障转移：{} 立即重启了。",
                restart.master
            ),
            ([restart], _) => tr!(
                "No failover took place: {} was back after {}.",
                "没有发生故障转移：{} 在 {} 后恢复运行。",
                restart.master,
                restart.to.since(restart.from).readable()
            ),
            (restarts, _) => tr!(
                "No failover took place, although masters were restarted {} times.",
                "没有发生故障转移，但主节点重启了 {} 次。",
                restarts.len()
            ),
        }
    }

    /// Returns the key moments of all failovers and failures, in chronological order.
    pub fn key_moments(&self) -> Vec<KeyMoment> {
        let recaps = self.failovers.iter().chain(&self.attempts);
        let mut moments: Vec<KeyMoment> = recaps.flat_map(Recap::key_moments).collect();
        let restarted = self.restarts.iter().map(|restart| (&restart.master, Some(restart.from)));
        let lost = self.lost.iter().map(|lost| (&lost.masters[0], lost.since));
        for (master, since) in restarted.chain(lost) {
            // The moments of a failover include its fault.
            if let Some(at) = since.filter(|at| moments.iter().all(|moment| moment.at != *at)) {
                moments.push(KeyMoment { at, text: tr!("{master} goes down", "{master} 下线") });
            }
        }
        for Restart { master, to, .. } in &self.restarts {
            moments.push(KeyMoment { at: *to, text: tr!("{master} restarts", "{master} 重启") });
        }
        moments.sort_by_key(|moment| moment.at);
        moments.dedup();
        moments
    }

    /// Adds what the deployment waits for, and the remarks.
    pub fn add_remarks(&self, report: &mut Report) {
        if let Some(conditions) = &self.unformed {
            report.heading(tr!("It is waiting for:", "它还在等待："));
            for condition in conditions {
                report.item(condition);
            }
        }
        for remark in &self.remarks {
            report.blank();
            report.text(remark);
        }
        report.blank();
    }
}

impl Lost {
    /// Returns `None` if the master is running and needs no replacement.
    pub fn of(
        w: &World,
        host: HostId,
        node: Option<NodeId>,
        since: Option<SimTime>,
    ) -> Option<Lost> {
        let lost = lost_master(w, host, node)?;
        let causes = lost.obstacles().iter().map(Obstacle::describe).collect();
        Some(Lost { masters: vec![lost.name], since, causes })
    }

    fn merge_into(self, all: &mut Vec<Lost>) {
        match all.iter_mut().find(|known| known.causes == self.causes) {
            Some(known) => {
                known.masters.extend(self.masters);
                known.since = known.since.into_iter().chain(self.since).min();
            }
            None => all.push(self),
        }
    }
}

/// Adds to an attempt what an earlier one about the same failure has found.
fn carry_over(earlier: Recap, recap: &mut Recap) {
    recap.is_retry = earlier.is_retry || earlier.milestones.given_up <= recap.milestones.asked;
    // The time since the first agreement was not spent on detecting the failure.
    let agreed = earlier.milestones.failed;
    if recap.is_retry && agreed.is_some() && agreed < recap.milestones.failed {
        recap.milestones.failed = agreed;
        recap.agreeing = earlier.agreeing;
    }
    if recap.remarks.is_empty() {
        recap.remarks = earlier.remarks;
    }
}

/// Returns the masters whose slots are not served when the run ends, except those with an
/// unsuccessful failover in `told`.
pub(crate) fn other_lost_masters(w: &World, told: &[Failover], away: &[Absence]) -> Vec<Lost> {
    let (owners, _) = last_owners(w);
    let mut masters: Vec<_> = owners.iter().map(|&(host, node)| (host, Some(node))).collect();
    for absence in away.iter().filter(|absence| absence.to.is_none()) {
        if owners.iter().all(|(host, _)| *host != absence.host) {
            masters.push((absence.host, w.node_id(absence.host)));
        }
    }
    masters.retain(|&(host, _)| !told.iter().any(|f| f.victim == host && f.winner.is_none()));
    let mut grouped = Vec::new();
    for (host, node) in masters {
        let since = away.iter().rfind(|absence| absence.host == host).map(|absence| absence.from);
        if let Some(lost) = Lost::of(w, host, node, since) {
            lost.merge_into(&mut grouped);
        }
    }
    grouped
}

/// Returns the time for which the master of an unsuccessful failover was down, if it restarted.
fn restart_of(w: &World, failover: &Failover) -> Option<Absence> {
    let since = &w.trace.events[failover.injected?.index()..];
    let starts = |e: &&Event| e.host == failover.victim && matches!(e.fact, Fact::Started { .. });
    let to = since.iter().find(starts)?.at;
    Some(Absence { host: failover.victim, from: failover.injected_at, to: Some(to) })
}

/// Returns when a host stopped or froze, unless it is running.
pub(super) fn stopped_at(w: &World, host: HostId) -> Option<SimTime> {
    if w.hosts[host].is_active() {
        return None;
    }
    w.trace.events.iter().rfind(|e| e.host == host && stops_process(&e.fact)).map(|e| e.at)
}

/// Returns whether an attempt is a rival or a latecomer of a failover that succeeded.
fn is_same_failure(done: &Recap, attempt: &Recap) -> bool {
    done.master == attempt.master && attempt.milestones.began <= done.milestones.promoted
}

/// Lists the first few names, and counts the rest.
pub(crate) fn abbreviated_names(names: &[impl AsRef<str>]) -> String {
    if names.len() <= MAX_NAMES {
        return listed(names);
    }
    let first: Vec<&str> = names.iter().take(MAX_NAMES - 1).map(AsRef::as_ref).collect();
    let first = first.join(&tr!(", ", "、"));
    tr!("{first} and {} more", "{first}（另有 {} 个）", names.len() - (MAX_NAMES - 1))
}
