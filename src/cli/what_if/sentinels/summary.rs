//! Describes the findings on a master with sentinels in the terms of the report for people.

use super::{SentinelCase, SentinelFindings, count_of};
use crate::cli::what_if::repair::Repair;
use crate::cli::what_if::report::{Doubles, SurveySummary};
use crate::cli::what_if::rows::{CLASSES, ClassCounts, FailedUnit, FailureRow, UnitNoun};
use crate::cli::what_if::{already_down_note, assumptions};
use engine::base::{Dur, tr};
use engine::redis::rules::Version;
use operate::sentinels::fatal_after_failover;
use operate::{ASKED, Class, ClassReason, FatalCounts, Instances as _, Part};
use support::counted;

impl SentinelFindings<'_> {
    pub(super) fn summary(
        &self,
        show: Option<usize>,
        known_version: Option<Version>,
    ) -> SurveySummary<'_> {
        SurveySummary {
            subject: tr!("deployment", "这套部署"),
            deployment: self.describe_deployment(known_version),
            options: "--hosts, --version",
            hosts: self.watch.count_known_hosts(),
            present: &self.present,
            notes: self.notes(),
            singles: self.rows(&self.singles, usize::MAX),
            doubles: Doubles {
                counts: ClassCounts::of(self.doubles.iter().map(|case| case.judged.class)),
                worst: self.rows(&self.doubles, Doubles::max_rows(show)),
            },
            repair: self.repair(),
            stopped: self.stopped,
        }
    }

    fn describe_deployment(&self, known_version: Option<Version>) -> String {
        let watch = self.watch;
        let count = |part| watch.processes.iter().filter(|p| p.part == part).count();
        let ending = match known_version {
            Some(version) => tr!(", {}.", "，{}。", self.present.versions(version)),
            None => tr!(".", "。") + &assumptions(&[watch.version.to_string()]),
        };
        tr!(
            "{}: {}, {}, quorum {}, down after {}{ending}",
            "{}：{}，{}，quorum {}，{} 无响应即判下线{ending}",
            watch.name,
            counted(count(Part::Replica), "replica", "个从节点"),
            counted(count(Part::Sentinel), "sentinel", "个哨兵"),
            watch.quorum,
            Dur::ms(watch.down_after_ms.max(0) as u64).rounded()
        )
    }

    fn notes(&self) -> Vec<String> {
        let watch = self.watch;
        let mut notes = Vec::from_iter(already_down_note(&watch.down_addresses()));
        if !watch.unplaced().is_empty() {
            notes.push(tr!(
                "The host of the queried sentinel is unknown, so the worst case is assumed. Add \
                 `{ASKED} HOST` to the --hosts file.",
                "不知道被询问的哨兵在哪台主机上，因此按最坏情况计算。请在 --hosts 文件中加上 \
                 `{ASKED} HOST`。"
            ));
        }
        notes.extend(watch.notes.iter().cloned());
        notes.extend(self.present.unchecked.note());
        notes
    }

    /// Returns up to `most` rows of each class.
    fn rows<'c>(&self, cases: &'c [SentinelCase], most: usize) -> Vec<FailureRow<'c>> {
        let watch = self.watch;
        let noun = |i: usize| match watch.processes[i].part {
            Part::Master => UnitNoun::Master,
            Part::Replica => UnitNoun::Replica,
            Part::Sentinel => UnitNoun::Sentinel,
        };
        let mut rows = Vec::new();
        for class in CLASSES {
            for case in cases.iter().filter(|case| case.judged.class == class).take(most) {
                let is_guess = class == Class::Fatal && watch.is_guess(&case.units);
                rows.push(FailureRow {
                    targets: case.units.iter().map(|unit| FailedUnit::of(unit, noun)).collect(),
                    class,
                    staggered: None,
                    reason: match (&case.objection, &case.denial) {
                        (Some(objection), _) => ClassReason::same(objection.describe()),
                        (_, Some(server)) => ClassReason::same(server.describe()),
                        _ if case.is_overruled(watch) => ClassReason::survived(),
                        _ => watch.reason(&case.lost()),
                    },
                    guessed: is_guess.then(|| tr!("the queried sentinel", "被询问的哨兵")),
                    outages: &case.outages,
                });
            }
        }
        rows
    }

    fn repair(&self) -> Repair<'_> {
        let advice = &self.advice;
        let objection = self.singles.iter().find_map(|case| case.objection.as_ref());
        let fatal_now = count_of(&self.singles, Class::Fatal);
        let fatal_later = fatal_after_failover(self.watch);
        let mut requirements = Vec::new();
        if fatal_now == 0 && fatal_later > 0 {
            requirements.push(describe_risk(fatal_later));
        }
        let is_safe_later = advice.fatal_after_failover == 0;
        let proof = advice.confirmed_after_failover;
        Repair {
            requirements,
            plan: advice.plan.as_ref(),
            rejection: advice.rejection.as_ref(),
            fatal_counts: FatalCounts { before: fatal_now, after: advice.fatal },
            confirmed: advice.confirmed,
            holds_after_failover: is_safe_later && proof.losses > 0 && proof.is_complete(),
            after_failover: (!is_safe_later).then(|| describe_risk(advice.fatal_after_failover)),
            no_repair_message: match objection {
                Some(objection) => objection.cure(),
                None => tr!(
                    "Moving processes, or changing roles or the quorum, does not help.",
                    "迁移进程、调换角色或修改 quorum 都无济于事。"
                ),
            },
        }
    }
}

fn describe_risk(single_points: usize) -> String {
    let points = counted(single_points, "single point", "个单点");
    tr!("After a failover, there may be {points} of failure.", "故障转移之后，可能会有 {points}。")
}
