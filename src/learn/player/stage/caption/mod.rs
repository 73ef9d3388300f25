//! The caption: one sentence on what has happened, and one on what it costs or what to watch.
//! They come from three sources, in which each text is a single sentence:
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

use super::{Scene, Situation, Span};
use crate::player::ink::Ink;
use engine::base::tr;
use engine::world::probe::view::HealthLevel;

/// The caption of a moment. It suits the terminal and the page, so it names no key or button.
pub(crate) struct Guide {
    /// At most [`Guide::SENTENCES`] besides a narration. After a single one, or one that says
    /// that nothing was lost, a screen may suggest what to try.
    pub sentences: Vec<Span>,
    /// Whether nothing has happened, and the sentence only says what the picture shows.
    pub is_introduction: bool,
}

impl Guide {
    pub const SENTENCES: usize = 2;
}

impl Scene<'_> {
    /// Returns the caption. `narration` is the scenario's own line, and `eyes` is the host whose
    /// beliefs the stage shows.
    pub fn guide(&self, narration: Option<&str>, eyes: Option<usize>) -> Guide {
        let mut sentences = match (eyes, narration) {
            (Some(eyes), _) => self.view_caption(eyes),
            (None, Some(narration)) => self.narrated(narration),
            (None, None) => self.sentences(),
        };
        let is_introduction = sentences.is_empty();
        if is_introduction {
            sentences.push(plain(self.introduction()));
        }
        Guide { sentences, is_introduction }
    }

    /// The narration stands alone only while no write fails, is at risk or is lost.
    fn narrated(&self, narration: &str) -> Vec<Span> {
        let mut sentences = vec![Span::new(narration, Ink::Voice)];
        if self.is_down() || self.service.has_two_masters() {
            sentences.extend(self.state().map(plain));
        }
        sentences.extend(self.harm());
        sentences
    }

    /// Returns the first two of all that there is to say, in the order of its importance.
    fn sentences(&self) -> Vec<Span> {
        let mut all =
            if self.situation().is_calm() { self.news_at_rest() } else { self.news_of_trouble() };
        all.truncate(Guide::SENTENCES);
        all
    }

    fn news_of_trouble(&self) -> Vec<Span> {
        let mut all = Vec::from_iter(self.state().map(plain));
        all.extend(self.harm());
        all.extend(self.further_trouble().map(plain));
        if self.has_recovered() {
            all.extend(self.stray_masters().map(plain));
            all.extend(self.explain_shortcut().map(plain));
        }
        all.extend(self.nothing_lost());
        all.extend(self.what_to_watch().map(|text| Span::new(text, Ink::Voice)));
        all
    }

    fn news_at_rest(&self) -> Vec<Span> {
        let action = self.explain_action();
        let mut weakness = self.weakness();
        let opening = self.state().or(action.outcome).or_else(|| weakness.take());
        let mut all = Vec::from_iter(opening.map(plain));
        all.extend(self.harm());
        // An action that has cost a master its protection needs that warning before its meaning.
        let is_urgent = action.has_changed_something && self.is_unprotected();
        if is_urgent {
            all.extend(self.explain_protection());
        }
        all.extend(self.nothing_lost());
        all.extend(action.meaning.into_iter().chain(weakness).map(plain));
        if !is_urgent && (action.has_changed_something || self.is_unprotected()) {
            all.extend(self.explain_protection());
        }
        all
    }

    /// Describes the situation, with any other cause for which writes are down.
    fn state(&self) -> Option<String> {
        let sentence = self.explanation()?;
        let is_complete =
            matches!(self.situation(), Situation::Unserved | Situation::NoMajority(_))
                || self.last_to_refuse().is_some();
        match self.describe_causes(self.situation().victim()) {
            Some(causes) if !is_complete && self.unannounced_master().is_none() => {
                let clause = sentence.trim_end_matches(['.', '。']);
                Some(tr!("{clause}; {causes}.", "{clause}；{causes}。"))
            }
            _ => Some(sentence),
        }
    }

    /// Names a fault or a master without a task, while all slots are served.
    fn weakness(&self) -> Option<String> {
        let Some(fault) = self.first_fault() else { return self.stray_masters() };
        if self.are_writes_fine() {
            return Some(tr!("{fault}, but writes still succeed.", "{fault}，写入仍能成功。"));
        }
        Some(self.sentence(&fault))
    }

    /// Whether writes are served, and no failover is under way.
    fn is_at_rest(&self) -> bool {
        self.has_recovered() || self.situation().is_calm()
    }

    fn has_recovered(&self) -> bool {
        matches!(self.situation(), Situation::Recovered { .. } | Situation::Returned { .. })
    }

    /// Returns the name of the lesson about what the caption describes, once that is over.
    pub fn lesson(&self) -> Option<&'static str> {
        if !self.is_at_rest() {
            return None;
        }
        if self.has_recovered() {
            return self.lesson_on_loss().or(Some(self.lesson_on_failover()));
        }
        let lesson = self.lesson_on_loss().or_else(|| self.lesson_on_action());
        lesson.or_else(|| self.lesson_on_protection())
    }

    fn lesson_on_failover(&self) -> &'static str {
        if self.world.plan.has_sentinels() {
            "lessons/13-sentinel"
        } else if self.stray_masters().is_some() {
            "lessons/10-add-node"
        } else if self.failover().is_some_and(|failover| failover.is_manual) {
            "lessons/12-manual-failover"
        } else {
            "lessons/18-automatic-failover"
        }
    }

    /// Whether a master is lost, and something stands in the way of a failover.
    pub fn is_stuck(&self) -> bool {
        matches!(self.situation(), Situation::ShardLost(_) | Situation::NoMajority(_))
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
                tr!("The nodes are starting…", "节点正在启动……")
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
            Situation::Unserved => self.sentence(&self.describe_causes(None)?),
            Situation::Restored => self.explain_restoration()?,
            Situation::TwoMasters => self.explain_two_masters(),
            Situation::ShardLost(node) => self.explain_lost_master(node, &self.state_of(node)),
            Situation::NoMajority(node) => {
                let state = self.describe_causes(None).unwrap_or_else(|| self.state_of(node));
                self.explain_lost_master(node, &state)
            }
        })
    }

    fn introduction(&self) -> String {
        if self.is_cluster() {
            tr!(
                "A simulated Redis Cluster: masters ● share the slots, replicas ○ copy them.",
                "模拟的 Redis Cluster：主节点（●）分担所有槽，从节点（○）复制主节点。"
            )
        } else if self.world.plan.has_sentinels() {
            tr!(
                "Simulated Redis Sentinel: sentinels ◇ watch a master ● and its replicas ○.",
                "模拟的 Redis Sentinel：哨兵（◇）监控主节点（●）和它的从节点（○）。"
            )
        } else {
            tr!("Simulated Redis servers.", "模拟的 Redis 服务器。")
        }
    }
}

fn plain(sentence: String) -> Span {
    Span::new(sentence, Ink::Text)
}
