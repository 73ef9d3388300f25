//! The caption. It has three sources:
//!
//! - the account of the service and the ledger: `failover`, `outage`, `background`, `complication`
//!   and `harm`, with the `faults` that are in force, the `strays` among the masters and a `hint`
//! - `protection`: what the death of a master would do
//! - the latest action: `action` and `change` say what has changed, `reply` what has come of a
//!   command, and `phrasebook` what it means

mod action;
mod background;
mod change;
mod clauses;
mod complication;
mod failover;
mod faults;
mod harm;
mod hint;
mod outage;
mod phrasebook;
mod protection;
mod reply;
mod strays;

use std::collections::BTreeSet;

use super::{Scene, Situation, Span};
use crate::base::{Id, tr};
use crate::player::panels::Ink;
use crate::trace::HostId;
use crate::world::probe::view::HealthLevel;

/// The caption of a moment. It suits the terminal and the page, so it names no key or button.
pub(crate) struct Guide {
    /// The sentences that a screen has to show.
    pub facts: Vec<Span>,
    /// What to watch for. A small screen may leave it out.
    pub hint: Option<Span>,
    /// Whether nothing has happened, and the facts only say what the picture shows.
    pub is_introduction: bool,
}

/// A caption names this many faults at most.
const MAX_FAULTS: usize = 3;
const CLUSTER_LESSON: &str = "lessons/18-automatic-failover";
const SENTINEL_LESSON: &str = "lessons/13-sentinel";

impl Scene<'_> {
    /// Returns the caption. `narration` is the scenario's own line, and `eyes` is the host whose
    /// beliefs the stage shows.
    pub fn guide(&self, narration: Option<&str>, eyes: Option<usize>) -> Guide {
        let facts = match (eyes, narration) {
            (Some(eyes), _) => self.view_caption(eyes),
            (None, Some(narration)) => self.narrated_facts(narration),
            (None, None) => return self.own_guide(),
        };
        Guide { facts, hint: None, is_introduction: false }
    }

    /// The narration stands alone only while no write fails, is at risk or is lost.
    fn narrated_facts(&self, narration: &str) -> Vec<Span> {
        let harm = self.harm();
        let mut facts = vec![Span::new(narration, Ink::Voice)];
        if !harm.is_empty() || self.is_down() || self.service.has_two_masters() {
            facts.extend(plain(self.state()));
            facts.extend(harm);
        }
        facts
    }

    fn own_guide(&self) -> Guide {
        let harm = self.harm();
        let action = self.explain_action();
        let state = plain(self.state());
        let outcome = plain(action.sentences);
        // The worst harm comes first. Without one, the learner wants to know what the action did.
        let mut facts = if self.situation().is_calm() && harm.is_empty() {
            [outcome, state].concat()
        } else {
            [state, harm, outcome].concat()
        };
        if self.is_at_rest() && (self.is_unprotected() || action.has_changed_something) {
            facts.extend(self.explain_protection());
        }
        let is_introduction = facts.is_empty();
        if is_introduction {
            facts.push(Span::new(self.introduction(), Ink::Text));
        }
        let hint = self.what_to_watch().map(|text| Span::new(text, Ink::Voice));
        Guide { facts, hint, is_introduction }
    }

    /// Describes the situation, and the faults that it does not account for.
    fn state(&self) -> Vec<String> {
        let mut sentences = Vec::from_iter(self.explanation());
        sentences.extend(self.further_trouble());
        let faults = self.faults(&self.explained_hosts()).into_iter().take(MAX_FAULTS);
        sentences.extend(faults.map(|clause| self.sentence(&clause)));
        if self.situation() == Situation::Weakened && self.are_writes_fine() {
            sentences.push(tr!(self.lang, "Writes still succeed.", "写入照常成功。"));
        }
        if self.is_at_rest() {
            sentences.extend(self.stray_masters());
        }
        sentences
    }

    /// Returns the hosts whose absence the sentences about the situation have named.
    fn explained_hosts(&self) -> BTreeSet<HostId> {
        let mut told = self.service.absent_masters();
        told.extend(self.service.cut_pairs.iter().map(|(client, _)| *client));
        told.extend(self.situation().victim().map(HostId::new));
        if let Situation::Won { victim, .. } | Situation::Recovered { victim, .. } =
            self.situation()
            && !self.is_responsive(victim)
        {
            told.insert(HostId::new(victim));
        }
        if let Situation::ShardLost(master) = self.situation() {
            told.extend(self.silent_replicas_of_lost(master));
        }
        told
    }

    /// Whether writes are served, and no failover is under way.
    fn is_at_rest(&self) -> bool {
        self.has_recovered() || self.situation().is_calm()
    }

    fn has_recovered(&self) -> bool {
        matches!(self.situation(), Situation::Recovered { .. } | Situation::Returned { .. })
    }

    /// Returns the name of the lesson about what has just happened, once that is over.
    pub fn lesson(&self) -> Option<&'static str> {
        if !self.is_at_rest() {
            return None;
        }
        let of_failover =
            if self.world.plan.has_sentinels() { SENTINEL_LESSON } else { CLUSTER_LESSON };
        let lesson = self.lesson_on_loss().or_else(|| self.lesson_on_action());
        lesson
            .or(self.has_recovered().then_some(of_failover))
            .or_else(|| self.lesson_on_protection())
    }

    /// Whether a master is lost, and something stands in the way of a failover.
    pub fn is_stuck(&self) -> bool {
        matches!(self.situation(), Situation::ShardLost(_) | Situation::NoMajority { .. })
    }

    /// Whether something is wrong that the user may want advice on.
    pub fn has_trouble(&self) -> bool {
        match self.situation() {
            Situation::Forming => false,
            Situation::Healthy
            | Situation::Restored
            | Situation::Damaged
            | Situation::Recovered { .. }
            | Situation::Returned { .. } => self.view.health.level == HealthLevel::Unhealthy,
            _ => true,
        }
    }

    fn explanation(&self) -> Option<String> {
        Some(match self.situation() {
            Situation::Forming => {
                tr!(self.lang, "The nodes are starting…", "节点正在启动……")
            }
            Situation::Healthy | Situation::Damaged | Situation::Weakened => return None,
            Situation::CutOff(node) => self.explain_isolation(node),
            Situation::Silent(node) => self.explain_silence(node),
            Situation::Suspected(node) => self.explain_suspicion(node),
            Situation::Failed(node) => self.explain_failure(node),
            Situation::Voting { victim, candidate } => self.explain_election(victim, candidate),
            Situation::Promoting { victim, leader } => self.explain_promotion(victim, leader),
            Situation::Won { victim, winner } => self.explain_victory(victim, winner),
            Situation::Recovered { victim, winner } => self.explain_recovery(victim, winner)?,
            Situation::Returned { victim, winner } => self.explain_return(victim, winner),
            Situation::Unserved => self.explain_unserved()?,
            Situation::Restored => self.explain_restoration()?,
            Situation::TwoMasters => self.explain_two_masters(),
            Situation::ShardLost(node) => self.explain_lost_master(node),
            Situation::NoMajority { victim, left, needed } => {
                self.explain_missing_majority(victim, left, needed)
            }
        })
    }

    fn introduction(&self) -> String {
        if self.is_cluster() {
            tr!(
                self.lang,
                "A simulated Redis Cluster. Masters ● share the slots, replicas ○ copy them.",
                "模拟的 Redis Cluster：主节点（●）分担所有槽，从节点（○）复制主节点。"
            )
        } else if self.world.plan.has_sentinels() {
            tr!(
                self.lang,
                "Simulated Redis Sentinel. Sentinels ◇ watch a master ● and its replicas ○.",
                "模拟的 Redis Sentinel：哨兵（◇）监控主节点（●）和它的从节点（○）。"
            )
        } else {
            tr!(self.lang, "Simulated Redis servers.", "模拟的 Redis 服务器。")
        }
    }
}

fn plain(sentences: Vec<String>) -> Vec<Span> {
    sentences.into_iter().map(|text| Span::new(text, Ink::Text)).collect()
}
