//! Describes the findings on a cluster in the terms of the report for people.

use super::{ClusterFindings, first_objection};
use crate::cli::what_if::repair::Repair;
use crate::cli::what_if::report::{Doubles, SurveySummary};
use crate::cli::what_if::rows::{CLASSES, ClassCounts, FailedUnit, FailureRow, UnitNoun};
use crate::cli::what_if::{already_down_note, assumptions};
use engine::base::{Dur, tr};
use operate::{Case, GuessedHosts, Instances as _, MOST_NODES, Unit, Weakening};
use support::{counted, grouped};

impl ClusterFindings<'_> {
    pub(super) fn summary(&self) -> SurveySummary<'_> {
        let ClusterFindings { args, survey, .. } = self;
        let hosts = survey.layout.count_known_hosts();
        SurveySummary {
            subject: tr!("cluster", "集群"),
            deployment: self.describe_deployment(hosts),
            options: "--hosts, --version, --node-timeout",
            hosts,
            present: &self.present,
            notes: self.notes(),
            singles: self.rows(&survey.singles, usize::MAX),
            doubles: Doubles {
                counts: ClassCounts::of(survey.doubles.iter().map(|case| case.summary.class)),
                worst: self.rows(&survey.doubles, Doubles::max_rows(args.show)),
            },
            repair: self.repair(),
            stopped: self.stopped,
        }
    }

    fn describe_deployment(&self, hosts: usize) -> String {
        let ClusterFindings { args, survey, .. } = self;
        let layout = survey.layout;
        let nodes = counted(layout.members.len(), "node", "个节点");
        let mut known = vec![tr!("{nodes} on {}", "{nodes}，{}", counted(hosts, "host", "台主机"))];
        let mut assumed = Vec::new();
        let timeout = format!("cluster-node-timeout {}", Dur::ms(args.node_timeout()).rounded());
        for (setting, is_known) in [
            (self.present.versions(layout.version), self.is_version_known),
            (timeout, args.known_node_timeout().is_some()),
        ] {
            if is_known { known.push(setting) } else { assumed.push(setting) }
        }
        tr!("{}.", "{}。", known.join(&tr!(", ", "，"))) + &assumptions(&assumed)
    }

    fn notes(&self) -> Vec<String> {
        let ClusterFindings { args, survey, .. } = self;
        let layout = survey.layout;
        let mut notes = Vec::from_iter(already_down_note(&layout.down_addresses()));
        notes.extend(GuessedHosts::of(layout).map(|guess| guess.note()));
        notes.extend(layout.notes.iter().cloned());
        if !args.single && layout.members.len() > MOST_NODES {
            notes.push(tr!(
                "Double failures are only examined in clusters of up to {} nodes.",
                "只有不超过 {} 个节点的集群才检查双重故障。",
                grouped(MOST_NODES)
            ));
        }
        if survey.uses_extracts() {
            notes.push(tr!(
                "Each trial has only the affected shards and the voting masters.",
                "每次试验只模拟受影响的分片和参与投票的主节点。"
            ));
        }
        notes
    }

    /// Returns up to `most` rows of each class.
    fn rows(&self, cases: &[Case], most: usize) -> Vec<FailureRow<'_>> {
        let ranked = CLASSES.iter().flat_map(|&class| self.ranked(cases, class, most));
        ranked.map(|case| self.row(case)).collect()
    }

    fn row(&self, case: &Case) -> FailureRow<'_> {
        let survey = &self.survey;
        FailureRow {
            targets: survey.lost(case).map(|unit| self.target(unit)).collect(),
            class: case.summary.class,
            staggered: case.staggered,
            reason: survey.reason(case),
            guessed: survey.guessed(case),
            outages: survey.outages(case),
        }
    }

    fn target(&self, unit: &Unit) -> FailedUnit {
        let members = &self.survey.layout.members;
        FailedUnit::of(unit, |k| match &members[k] {
            member if member.master.is_some() => UnitNoun::Replica,
            member if member.slots.is_empty() => UnitNoun::EmptyMaster,
            _ => UnitNoun::Master,
        })
    }

    /// Says what the cluster has too few of to keep a majority after a failure.
    fn shortages(&self) -> Vec<String> {
        let advice = &self.advice;
        let mut shortages = Vec::new();
        if advice.needs_host {
            shortages.push(tr!(
                "The cluster needs a third host. Of two, one is always needed for a majority of \
                 the masters.",
                "集群需要第三台主机。只有两台时，总有一台是主节点达到多数所离不开的。"
            ));
        }
        if advice.plan.is_some() || advice.rejection.is_some() {
            match self.survey.layout.voters().count() {
                1 => shortages.push(tr!(
                    "The cluster needs three masters with slots. If the only one fails, none \
                     can vote.",
                    "集群需要三个持有槽的主节点。唯一的主节点故障后，就没有节点能投票了。"
                )),
                2 => shortages.push(tr!(
                    "The cluster needs a third master with slots. One of two is not a majority.",
                    "集群需要第三个持有槽的主节点。两个中剩下一个，达不到多数。"
                )),
                _ => {}
            }
        }
        shortages
    }

    fn repair(&self) -> Repair<'_> {
        let advice = &self.advice;
        let after_failover = advice.relapse.as_ref().map(describe_relapse);
        Repair {
            requirements: self.shortages(),
            plan: advice.plan.as_ref(),
            rejection: advice.rejection.as_ref(),
            fatal_counts: advice.fatal_counts,
            confirmed: advice.confirmed,
            holds_after_failover: after_failover.is_none(),
            after_failover,
            no_repair_message: match first_objection(&self.survey) {
                Some(objection) => objection.cure(),
                None => tr!(
                    "Moving roles or replicas does not help. The cluster needs more hosts or \
                     replicas.",
                    "调换角色或从节点都无济于事。集群需要更多的主机或从节点。"
                ),
            },
        }
    }
}

fn describe_relapse(relapse: &Weakening) -> String {
    let Weakening { failed: first, first_fatal: next, fatal_count: count } = relapse;
    // The roles are those after the changes, so a node is named without one.
    let [first, next] = [first, next].map(|unit| FailedUnit::of(unit, |_| UnitNoun::Node));
    let others = match count - 1 {
        0 => String::new(),
        more => tr!(", and {more} more", "（另外还有 {more} 个）"),
    };
    tr!(
        "Once {first} has failed and come back, there is a new single point of failure: \
         {next}{others}. Run CLUSTER FAILOVER on the former masters to restore their roles.",
        "{first} 故障并恢复之后，会出现新的单点：{next}{others}。\
         届时请在原主节点上执行 CLUSTER FAILOVER，换回角色。"
    )
}
