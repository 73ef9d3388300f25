//! What became of the masters in a run, for Cluster, Sentinel and plain replication alike.
//!
//! `run`, `serve` and `explain` all report from a [`Summary`]. Its texts are in the current
//! language. The world must have recorded its trace at `Scenario::explained_at` or in more detail,
//! and need not have finished.
//!
//! - [`Summary::verdict`] is a few short sentences, such as "n4 replaced n1. Outage: 19.4 s."
//! - [`Summary::lost`] says why masters were not replaced.
//! - [`Summary::failovers`] has a [`Recap`] of each failover. [`Recap::add_phases`] adds its phases
//!   to a report, as a table with bars. A reader of logs fills in a `Recap` itself, as far as it
//!   can.
//!
//! Outages come from [`engine::service`]. The phases are defined in [`engine::trace::phase`].

use std::collections::BTreeSet;

use super::experience::overload_sentence;
use super::experience::{Experience, Headline, SYNC_DOMINANCE};
use super::fates::MasterFates;
use super::losses::{lost_data_sentence, lost_sentence};
use super::obstacle::Obstacle;
use super::outage::{outages_sentence, shifting_sentence, split_sentence, stuck_sentence};
use super::recap::Recap;
use super::{forms_in_part, lost_masters, waits_for};
use crate::account::Account;
use crate::account::failovers::story::stops_process;
use engine::base::{SimTime, tr};
use engine::check::ledger::LossGroup;
use engine::service::{Reason, Refusal, Service, Span};
use engine::trace::HostId;
use engine::world::World;
use support::{Order as _, Report, abbreviated_names, counted};

/// The number of reasons why a deployment does not form, without `-v`.
const MAX_CONDITIONS: usize = 3;

#[derive(Clone, Debug, Default)]
pub struct Summary {
    /// What the deployment is waiting for, if it did not form.
    pub unformed: Option<Vec<String>>,
    pub account: Account,
    /// The largest comes first.
    pub losses: Vec<LossGroup>,
    /// The failovers that promoted a replica, in the order of their promotions.
    pub failovers: Vec<Recap>,
    /// The failovers without a winner.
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
pub struct Lost {
    pub masters: Vec<String>,
    /// When the first of them stopped or froze, if it did.
    pub since: Option<SimTime>,
    /// Why no replica takes over. Empty if no obstacle was found.
    pub causes: Vec<String>,
    /// Whether TILT is among the causes.
    pub has_tilt: bool,
}

#[derive(Clone, Debug)]
pub struct Restart {
    pub master: String,
    pub from: SimTime,
    pub to: SimTime,
}

impl Summary {
    pub fn of(w: &World) -> Summary {
        Summary::of_account(w, Account::of(w, None))
    }

    pub fn of_account(w: &World, account: Account) -> Summary {
        let unformed = w.formed_at.is_none().then(|| waits_for(w));
        let MasterFates { mut failovers, attempts, mut restarts, remarks } =
            MasterFates::of(w, &account);
        failovers.order_by_key(|recap| recap.milestones.promoted);
        for recap in &mut failovers {
            recap.link_to(w, &account.availability);
        }
        let service = &account.service;
        let lost = if unformed.is_none() { Lost::all(w, service) } else { Vec::new() };
        restarts.retain(|restart| !lost.iter().any(|lost| lost.masters.contains(&restart.master)));
        Summary {
            unformed,
            losses: account.writes.loss_groups(w),
            failovers,
            attempts,
            isolated: isolated_masters(w, service, &lost),
            account,
            lost,
            restarts,
            remarks,
        }
    }

    /// Returns the failover with the longest outage, and among those the one that took longest.
    pub fn slowest(&self) -> Option<&Recap> {
        self.failovers.iter().max_by_key(|recap| (recap.outage.map(Span::length), recap.duration()))
    }

    /// Returns the failover that is the whole story: the only one, and from the beginning to the
    /// end of the only outage.
    pub fn clean_failover(&self) -> Option<&Recap> {
        let ([recap], [outage]) = (&self.failovers[..], &self.account.availability.outages[..])
        else {
            return None;
        };
        let is_whole = outage.span.is_over
            && recap.milestones.outage_start() == Some(outage.span.from)
            && recap.aftermath().is_none();
        (is_whole && recap.outage.is_some()).then_some(recap)
    }

    /// Says in a few short sentences who replaced whom, and what users suffered.
    pub fn verdict(&self, w: &World) -> String {
        if self.unformed.is_some() && forms_in_part(w) {
            return tr!(
                "The deployment formed only in part. It would still fail over if n1 died.",
                "部署只组建了一部分。n1 宕机时仍能完成故障转移。"
            );
        }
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
        // All other figures about requests are of little use then.
        if let Some(overload) = overload_sentence(w) {
            sentences.insert(0, overload);
        }
        // The worst harm comes first.
        let mut outages = Vec::from_iter(outages_sentence(&self.account.availability));
        outages.extend(shifting_sentence(&self.account));
        if self.account.availability.open_outage().is_some() {
            sentences.append(&mut outages);
        }
        sentences.extend(lost_data_sentence(w, &self.account.writes.lost_data));
        sentences.extend(lost_sentence(self.account.writes.lost()));
        if !self.account.writes.is_measured() {
            sentences.extend(split_sentence(&self.account.availability));
        }
        sentences.extend(outages);
        if self.account.availability.outages.is_empty() && !self.failovers.is_empty() {
            sentences.push(tr!("There was no outage.", "服务没有中断。"));
        }
        sentences.extend(
            self.account.stuck.first().map(|it| stuck_sentence(w, &self.account.writes, it)),
        );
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
        let experience = Experience::of(w, &self.account);
        let is_main = self.account.availability.longest_outage().is_none_or(|outage| {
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
        let restarted = BTreeSet::from_iter(self.restarts.iter().map(|restart| &restart.master));
        let restarted = abbreviated_names(&Vec::from_iter(restarted));
        let found_down = self.restarts.iter().find(|restart| self.was_found_down(restart));
        let suspect = match (found_down, self.attempts.first()) {
            (Some(restart), _) => &restart.master,
            _ if !restarted.is_empty() => {
                return tr!(
                    "{restarted} restarted. No failover took place.",
                    "{restarted} 重启过，没有发生故障转移。"
                );
            }
            (None, None) => return tr!("No failover took place.", "没有发生故障转移。"),
            (None, Some(attempt)) if attempt.milestones.is_manual => {
                let commanded = self.attempts.iter().filter(|it| it.milestones.is_manual);
                let masters = Vec::from_iter(BTreeSet::from_iter(commanded.map(|it| &it.master)));
                let s = if masters.len() == 1 { "" } else { "s" };
                let was = if masters.len() == 1 { "was" } else { "were" };
                let masters = abbreviated_names(&masters);
                return tr!(
                    "The failover{s} of {masters} by command {was} not completed.",
                    "按命令对 {masters} 进行的故障转移没有完成。"
                );
            }
            (None, Some(attempt)) => &attempt.master,
        };
        tr!(
            "{suspect} was considered down, but was not replaced.",
            "{suspect} 曾被判定下线，但没有被接替。"
        )
    }

    /// Adds what a deployment that has not formed is waiting for.
    pub fn add_conditions(&self, report: &mut Report) {
        let Some(conditions) = &self.unformed else { return };
        report.blank();
        report.text(tr!("It is waiting for:", "它还在等待："));
        let most = if report.is_verbose() { conditions.len() } else { MAX_CONDITIONS };
        for condition in conditions.iter().take(most) {
            report.item(condition);
        }
        if conditions.len() > most {
            report.item(tr!("and {} more", "另有 {} 项", conditions.len() - most));
        }
    }

    pub fn add_remarks(&self, report: &mut Report) {
        for remark in &self.remarks {
            report.blank();
            report.text(remark);
        }
        report.blank();
    }
}

impl Lost {
    /// Returns the lost masters of a world, grouped by their causes.
    pub fn all(w: &World, service: &Service) -> Vec<Lost> {
        let mut all: Vec<Lost> = Vec::new();
        for master in lost_masters(w, service) {
            let causes = master.reasons();
            let since = w.host(&master.name).and_then(|host| stopped_at(w, host));
            if let Some(known) = all.iter_mut().find(|known| known.causes == causes) {
                known.masters.push(master.name);
                known.since = known.since.into_iter().chain(since).min();
            } else {
                let has_tilt = master.obstacles().iter().any(|it| matches!(it, Obstacle::Tilt(_)));
                all.push(Lost { masters: vec![master.name], since, causes, has_tilt });
            }
        }
        all
    }
}

fn isolated_masters(w: &World, service: &Service, lost: &[Lost]) -> Vec<String> {
    let is_isolated = |name: &&String| {
        let reason = w.host(name).and_then(|master| service.reason_of(master));
        matches!(reason, Some(Reason::CutOff | Reason::Refuses(Refusal::ClusterDown)))
    };
    lost.iter().flat_map(|lost| &lost.masters).filter(is_isolated).cloned().collect()
}

/// Returns when a host stopped or froze, unless it is running.
fn stopped_at(w: &World, host: HostId) -> Option<SimTime> {
    if w.hosts[host].is_active() {
        return None;
    }
    w.trace.events.iter().rfind(|e| e.host == host && stops_process(&e.fact)).map(|e| e.at)
}
