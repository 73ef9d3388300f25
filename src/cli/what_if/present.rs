//! The state that the deployment is in now. Trouble comes before the survey of further failures.

use std::collections::BTreeSet;

use serde::Serialize;

use super::WhatIfArgs;
use super::unchecked::Unchecked;
use crate::cli::options::Format;
use crate::cli::output;
use crate::cli::progress::new_job;
use analysis::obstacles;
use engine::base::tr;
use engine::check::{Role, role_of};
use engine::params::Config;
use engine::redis::rules::Version;
use engine::world::World;
use engine::world::plan::NodeSpec;
use operate::trouble::{
    Assumptions, Calm, Examiner, FollowUp, Present, Restart, RestartLoss, Trouble, TroubleJson,
};
use operate::{Evidence, HinderedServer, Instances, Witness};
use scenario::{Mix, MixedCluster, ShardMember, mixes};
use support::abbreviated_names;

#[derive(Default)]
pub(super) struct CurrentState {
    pub trouble: Option<Box<Trouble>>,
    /// Empty if there is trouble.
    pub calm: Calm,
    /// `None` if all processes have been asked.
    question: Option<FollowUp>,
    /// Sentences about mixes of versions, unless the report on the trouble has them.
    pub warnings: Vec<String>,
    pub examiner: Examiner,
    /// Whether the survey would start from a deployment that lacks a master.
    pub lacks_master: bool,
    pub unchecked: Unchecked,
    /// A server that withholds a command or their channel from the sentinels.
    pub denial: Option<HinderedServer>,
}

/// The fields that the present state adds to the JSON of a report.
#[derive(Serialize)]
pub(super) struct PresentJson<'a> {
    judged_by: Basis,
    question: Option<&'a FollowUp>,
    restarts: Option<&'a [Restart]>,
    trouble: Option<TroubleJson<'a>>,
}

/// What the classes of the failures rest on.
#[derive(Serialize)]
#[serde(rename_all = "lowercase")]
enum Basis {
    Layout,
    Simulation,
}

impl CurrentState {
    /// The state of a scenario's deployment, which has just formed.
    pub fn of_simulation(world: World) -> CurrentState {
        let member = |node: &NodeSpec| {
            let master = match role_of(&world, &node.name) {
                Role::ReplicaOf(master) => world.plan.nodes.iter().position(|n| n.name == master),
                _ => None,
            };
            let release = node.rules.version.release();
            Some(ShardMember::new(node.name.clone(), release, Config::clone(&node.conf), master))
        };
        let members = Vec::from_iter(world.plan.nodes.iter().map(member));
        let mut warnings = MixedCluster::of_run(&world).warnings();
        warnings.extend(mixes(&members).iter().map(Mix::warning));
        warnings.extend(obstacles::hidden_from_replies(&world));
        let unchecked = Unchecked::of_plan(&world.plan);
        CurrentState {
            warnings,
            unchecked,
            examiner: Examiner::of_world(world),
            ..CurrentState::default()
        }
    }

    pub fn of_replies(args: &WhatIfArgs, text: &str, evidence: &Evidence) -> CurrentState {
        let empty = CurrentState {
            unchecked: Unchecked::of_replies(evidence),
            denial: HinderedServer::first_denial(evidence),
            ..CurrentState::default()
        };
        if evidence.witnesses.iter().any(names_several_masters) {
            return empty;
        }
        let version = args.version_of(text);
        let assumed = Assumptions {
            version,
            overrides_versions: args.version.is_some(),
            node_timeout_ms: args.node_timeout(),
            overrides_timeouts: args.given_node_timeout.is_some(),
        };
        match args.format.lang().scope(|| Present::of(evidence, &assumed)) {
            Present::Troubled(trouble) => CurrentState { trouble: Some(trouble), ..empty },
            Present::Calm(calm) => CurrentState {
                question: calm.question(),
                warnings: calm.warnings.clone(),
                calm,
                ..empty
            },
        }
    }

    /// Rehearses the remedies for any trouble. Ctrl-C ends the command, because there is nothing
    /// to save and a single rehearsal can take seconds.
    pub fn rehearse(&mut self, args: &WhatIfArgs, evidence: &Evidence) {
        let Some(trouble) = &mut self.trouble else { return };
        args.format.lang().scope(|| {
            let job = new_job(0, &tr!("simulations", "次演练"));
            trouble.rehearse(evidence, &job);
            job.bar.finish_and_clear();
        });
        self.question = trouble.question();
    }

    /// Rebuilds the deployment for a survey of these processes.
    pub fn prepare_survey(&mut self, args: &WhatIfArgs, evidence: &Evidence, all: &impl Instances) {
        let rebuilt = args.format.lang().scope(|| match &self.trouble {
            Some(trouble) => Some(trouble.examiner(evidence)),
            None => self.calm.examiner(evidence),
        });
        if let Some(examiner) = rebuilt {
            self.examiner = examiner;
        }
        self.examiner.introduce(all);
    }

    /// Returns the notes on why only the layout is judged, although all processes were asked.
    pub fn doubts(&self) -> Vec<String> {
        self.calm.refusals.iter().chain(&self.examiner.differences).cloned().collect()
    }

    /// Like [`Self::doubts`], with at most one note for all differences from the simulation.
    pub fn brief_doubts(&self) -> Vec<String> {
        let mut doubts = self.calm.refusals.clone();
        if !self.examiner.differences.is_empty() && !self.has_trouble() {
            doubts.push(tr!(
                "Only the layout is judged, because no simulation gives these replies. Details: -v",
                "没有哪个模拟能得出同样的回复，所以只根据布局判断。详情：-v"
            ));
        }
        doubts
    }

    /// Names the simulated versions. A model of the layout has only the `usual` one.
    pub fn versions(&self, usual: Version) -> String {
        let Some(world) = self.examiner.timing_world() else { return usual.name() };
        let versions = BTreeSet::from_iter(world.plan.nodes.iter().map(|node| node.rules.version));
        abbreviated_names(&Vec::from_iter(versions.into_iter().map(Version::name)))
    }

    /// Returns whether nothing is wrong or unreadable, so that the deployment may be rearranged.
    pub fn is_healthy(&self) -> bool {
        self.trouble.is_none()
            && !self.lacks_master
            && self.denial.is_none()
            && !self.has_bad_value()
    }

    /// Returns whether the trouble is so serious that further failures hardly matter.
    pub fn is_urgent(&self) -> bool {
        self.trouble.as_ref().is_some_and(|trouble| trouble.is_urgent() || self.lacks_master)
    }

    pub fn needs_survey(&self, args: &WhatIfArgs) -> bool {
        !self.is_urgent() || args.format == Format::Json || output::report().is_verbose()
    }

    pub fn has_trouble(&self) -> bool {
        self.trouble.is_some()
    }

    pub fn has_bad_value(&self) -> bool {
        self.unchecked.bad_value.is_some()
    }

    /// Names the processes whose timeouts are only assumed, if there are any.
    pub fn unknown_timers(&self) -> Option<String> {
        match &self.trouble {
            Some(trouble) => trouble.unknown_timers(),
            None => self.calm.unknown_timers(),
        }
    }

    /// Says which fatal failures may have gone unnoticed, if any.
    pub fn blind_spot(&self) -> Option<String> {
        let has_tried_restarts = self.examiner.restarts.is_some() && self.examiner.has_tried_all();
        self.unchecked.reason(has_tried_restarts, self.question.is_none())
    }

    /// Returns whether the verdict rests on more than the layout.
    pub fn is_conclusive(&self) -> bool {
        self.examiner.has_tried_all() && self.unchecked.failed_check().is_none()
    }

    /// Returns the masters whose restart would lose all their keys.
    pub fn wiped_masters(&self) -> Vec<&str> {
        let restarts = self.examiner.restarts.iter().flatten();
        let wipes = restarts.filter(|restart| restart.loses == RestartLoss::Everything);
        wipes.map(|restart| restart.master.as_str()).collect()
    }

    /// Returns how to ask the other processes, unless the report on the trouble says so. With a
    /// value that cannot be read, they may all have been asked.
    pub fn open_question(&self) -> Option<&FollowUp> {
        if self.has_trouble() || self.has_bad_value() { None } else { self.question.as_ref() }
    }

    pub fn json(&self) -> PresentJson<'_> {
        PresentJson {
            judged_by: if self.examiner.has_tried_all() {
                Basis::Simulation
            } else {
                Basis::Layout
            },
            question: self.question.as_ref(),
            restarts: self.examiner.restarts.as_deref(),
            trouble: self.trouble.as_deref().map(Trouble::json),
        }
    }

    /// Returns the first entries of `notes` in JSON: the verdict, the facts and the plans.
    pub fn json_notes(&self) -> Vec<String> {
        let denial = Vec::from_iter(self.denial.iter().map(HinderedServer::warning));
        let Some(trouble) = &self.trouble else {
            return [self.warnings.clone(), self.doubts(), denial].concat();
        };
        [vec![trouble.verdict()], trouble.facts().to_vec(), trouble.headlines(), denial].concat()
    }
}

/// Returns whether a sentinel's replies are about several deployments, which must not be mixed.
pub(super) fn names_several_masters(witness: &Witness) -> bool {
    witness.records.iter().filter(|record| record.contains_key("quorum")).count() > 1
}
