//! What `explain` finds out by reruns: the causes, what would have helped, and what the deployment
//! would survive when the run ends.

use std::mem::discriminant;

use crate::explain::causes::{Causes, describe_faults, has_one_fault};
use crate::explain::sentinel::NO_NEW_CLIENTS;
use crate::hindsight::Hindsight;
use crate::report::DEFAULT_BUDGET;
use engine::base::{Dur, listed, tr};
use engine::rerun::HarmKind;
use engine::rerun::readiness::{Readiness, Victim};
use engine::service::Availability;
use engine::world::World;
use support::{Column, Report, Table, abbreviated_names, counted};

pub struct Reruns {
    /// `None` if the budget was too small.
    pub causes: Option<Causes>,
    pub hindsight: Option<Hindsight>,
    /// `None` for a victim for which the budget was too small.
    pub readiness: Vec<(Victim, Option<Readiness>)>,
    pub events: u64,
}

impl Reruns {
    /// Names the causes of a run with several faults. Without `-v`, only for the worst harms.
    pub fn add_causes(
        &self,
        report: &mut Report,
        w: &World,
        availability: &Availability,
        most: usize,
    ) {
        let (Some(causes), false) = (&self.causes, has_one_fault(w)) else { return };
        let mut groups: Vec<((String, bool), Vec<String>)> = Vec::new();
        for (&kind, culprits) in causes {
            let is_lasting =
                availability.open_outage().is_some() && causes.contains_key(&HarmKind::NoRecovery);
            if kind == HarmKind::Downtime && is_lasting {
                continue;
            }
            let cause =
                (describe_faults(w, &Vec::from_iter(&culprits.faults)), culprits.has_rivals);
            let harm = harm_noun(kind, availability);
            match groups.iter_mut().find(|(known, _)| *known == cause) {
                Some((_, harms)) => harms.push(harm),
                None => groups.push((cause, vec![harm])),
            }
        }
        let most = if report.is_verbose() { groups.len() } else { most };
        for ((faults, has_rivals), harms) in groups.iter().take(most) {
            let harms = listed(harms);
            report.text(if *has_rivals {
                tr!("One of several causes of {harms}: {faults}.", "{harms}的原因之一：{faults}。")
            } else {
                tr!("Main cause of {harms}: {faults}.", "{harms}的主要原因：{faults}。")
            });
        }
    }

    /// Names what did not fit into `budget`, and a budget that is enough.
    pub fn add_left_out(&self, report: &mut Report, budget: u64) {
        let Some(hindsight) = self.hindsight.as_ref().filter(|it| it.missing_events > 0) else {
            return;
        };
        let mut parts = Vec::new();
        if self.causes.is_none() {
            parts.push(tr!("the causes", "原因分析"));
        }
        if !hindsight.untried.is_empty() {
            parts.push(counted(hindsight.untried.len(), "change", "项改动"));
        }
        if !hindsight.helps.is_empty() && hindsight.drills_done < hindsight.drills {
            let tests = hindsight.drills - hindsight.drills_done;
            parts.push(counted(tests, "drawback test", "项副作用测试"));
        }
        if parts.is_empty() {
            parts.push(tr!("some tests", "部分测试"));
        }
        let parts = listed(&parts);
        let enough = (budget + hindsight.missing_events).next_multiple_of(DEFAULT_BUDGET);
        report.aside(tr!(
            "Skipped {parts}. To run all: --budget {enough}",
            "为节省时间，跳过了{parts}。要全部运行：--budget {enough}"
        ));
    }

    /// Adds a table with `-v`, and otherwise the worst that one more failure would do.
    pub fn add_readiness(&self, report: &mut Report, w: &World) {
        if report.is_verbose() {
            return self.add_table_of_readiness(report, w);
        }
        let Some((worst, masters)) = self.weakest_masters().filter(|(it, _)| it.is_fatal()) else {
            return;
        };
        let names = Vec::from_iter(masters.iter().map(|victim| victim_name(w, victim)));
        let mut who = abbreviated_names(&names);
        if names.len() > 1 {
            who = tr!("one of {who}", "{who} 之一");
        }
        let outcome = outcome_text(worst);
        report.text(tr!("If {who} died now, {outcome}.", "如果 {who} 现在宕机，{outcome}。"));
    }

    /// Returns the worst outcome of a master's death, and the masters with that kind of outcome. A
    /// host or zone may be a weak point by design, and is left to the table.
    fn weakest_masters(&self) -> Option<(Readiness, Vec<&Victim>)> {
        let mut masters = Vec::new();
        for (victim, answer) in &self.readiness {
            if let (Victim::Master(_), Some(answer)) = (victim, answer) {
                masters.push((victim, *answer));
            }
        }
        let worst = masters.iter().map(|(_, answer)| *answer).max()?;
        masters.retain(|(_, answer)| discriminant(answer) == discriminant(&worst));
        Some((worst, masters.into_iter().map(|(victim, _)| victim).collect()))
    }

    fn add_table_of_readiness(&self, report: &mut Report, w: &World) {
        let mut table = Table::new([
            Column::left(tr!("if this died now", "如果它现在宕机")),
            Column::left(tr!("outcome", "结果")),
        ]);
        let mut untried = Vec::new();
        for (victim, answer) in &self.readiness {
            match answer {
                Some(answer) => table.row([victim_name(w, victim), outcome_text(*answer)]),
                None => untried.push(victim_name(w, victim)),
            }
        }
        if !untried.is_empty() {
            let text = tr!("not tried, for lack of --budget", "--budget 不够，没有试");
            table.row([abbreviated_names(&untried), text]);
        }
        report.blank();
        report.table(table);
        report.blank();
    }
}

fn harm_noun(kind: HarmKind, availability: &Availability) -> String {
    match kind {
        HarmKind::NoRecovery if availability.open_outage().is_none() => {
            tr!("the failing WAIT", "WAIT 一直失败")
        }
        HarmKind::NoRecovery => tr!("the lasting outage", "无法恢复"),
        HarmKind::LostData => tr!("the lost data", "数据丢失"),
        HarmKind::LostWrites => tr!("the lost writes", "写入丢失"),
        HarmKind::StuckClient => tr!("the stuck client", "客户端卡住"),
        HarmKind::OutOfSync => tr!("the time out of sync", "同步中断"),
        _ if availability.outages.len() > 1 => tr!("the total downtime", "累计不可用时间"),
        _ => tr!("the outage", "不可用"),
    }
}

pub fn victim_name(w: &World, victim: &Victim) -> String {
    match victim {
        Victim::Master(node) => w.names.host_name(*node).into(),
        Victim::Host(name) => format!("host:{name}"),
        Victim::Zone(name) => format!("zone:{name}"),
    }
}

fn outcome_text(readiness: Readiness) -> String {
    match readiness {
        Readiness::Ready { downtime: Dur::ZERO } => tr!("writes would go on", "写入不受影响"),
        Readiness::Ready { downtime } => {
            let time = downtime.readable();
            tr!(
                "writes would be back after {time}, on a replica in sync",
                "{time} 后写入恢复，由已同步的从节点接替"
            )
        }
        Readiness::NoNewClients { .. } => NO_NEW_CLIENTS.to_string(),
        Readiness::LosesData { .. } => {
            tr!("its successor would lack some or all of its writes", "接替者会缺少部分或全部写入")
        }
        Readiness::WaitFails => tr!(
            "its successor would have too few replicas for WAIT",
            "接替者的从节点不够，WAIT 会一直失败"
        ),
        Readiness::NoRecovery => tr!("writes would not come back", "写入将无法恢复"),
    }
}
