//! What could make a failure fatal, but is not shown by the input. No gate passes on it.

use engine::base::tr;
use engine::world::plan::Plan;
use operate::{
    Evidence, Gap, HinderedServer, Hindrance, Promotions, Role, Watch, Witness, ask_live,
};

#[derive(Default)]
pub(super) struct Unchecked {
    /// Whether every master that the input shows is known to save its data, and there is one.
    masters_save: bool,
    /// Whether no server has sent its INFO, so that the question is only about the layout.
    is_layout: bool,
    /// The first value that cannot be read.
    pub bad_value: Option<Gap>,
    source: Source,
    promotion: Option<HinderedServer>,
}

#[derive(Clone, Copy, Default)]
enum Source {
    #[default]
    Replies,
    Scenario {
        has_unknown_users: bool,
    },
}

impl Unchecked {
    pub fn of_plan(plan: &Plan) -> Unchecked {
        let mut servers = plan.nodes.iter().filter(|node| node.sentinel.is_none());
        Unchecked {
            source: Source::Scenario {
                has_unknown_users: servers.clone().any(|node| node.access.has_unknown_users),
            },
            masters_save: servers.all(|node| node.conf.appendonly || !node.conf.save.is_empty()),
            ..Unchecked::default()
        }
    }

    pub fn of_replies(evidence: &Evidence) -> Unchecked {
        let saves = |master: &&Witness| {
            master.fields.flag("aof_enabled") == Some(true)
                || master.fields.flag("save") == Some(true)
        };
        let is_master = |witness: &&Witness| witness.fields.role() == Some(Role::Master);
        let masters = Vec::from_iter(evidence.witnesses.iter().filter(is_master));
        Unchecked {
            masters_save: !masters.is_empty() && masters.iter().all(saves),
            is_layout: evidence.witnesses.iter().all(|witness| witness.fields.role().is_none()),
            bad_value: Gap::first_bad_value(&evidence.witnesses),
            ..Unchecked::default()
        }
    }

    /// Finds out which servers the sentinels may promote. In a scenario, the drills show that.
    pub fn check_promotions(&mut self, watch: &Watch, evidence: &Evidence) -> Promotions {
        let promotions = match self.source {
            Source::Replies => Promotions::of_replies(watch, evidence),
            Source::Scenario { has_unknown_users } => {
                Promotions::of(watch, |_| has_unknown_users.then_some(Hindrance::UnknownUsers))
            }
        };
        self.promotion = promotions.doubt(watch).cloned();
        promotions
    }

    /// Returns the replica whose check was tried, but has not shown that it can be promoted.
    pub fn failed_check(&self) -> Option<&HinderedServer> {
        self.promotion.as_ref().filter(|it| it.hindrance != Hindrance::Unasked)
    }

    /// Returns the note on a failed check. What is denied gets a warning instead.
    pub fn note(&self) -> Option<String> {
        self.failed_check()
            .filter(|it| it.hindrance.missing().is_empty())
            .map(HinderedServer::doubt)
    }

    /// Returns why no gate can pass.
    pub fn reason(&self, has_tried_restarts: bool, has_asked_all: bool) -> Option<String> {
        if let Some(value) = &self.bad_value {
            return Some(value.describe());
        }
        if self.is_layout || has_tried_restarts || has_asked_all && self.masters_save {
            return self.promotion.as_ref().map(HinderedServer::doubt);
        }
        let cure = if has_asked_all {
            tr!(
                "Each master must reply to INFO and CONFIG GET save, or have `appendonly yes`.",
                "每个主节点都必须回复 INFO 和 CONFIG GET save，或者设置 `appendonly yes`。"
            )
        } else {
            ask_live()
        };
        Some(tr!(
            "it is not known whether a master keeps its data when it restarts. {cure}",
            "不知道主节点重启后是否会保留数据。{cure}"
        ))
    }
}
