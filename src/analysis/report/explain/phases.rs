//! Where the time of failovers went: the largest share of one, and the spread of many.

use std::collections::BTreeMap;

use crate::explain::recap::Recap;
use engine::base::{Dur, tr};
use engine::trace::phase::Phase;
use support::{Column, Table, percent};

/// Says what took the longest in the outage of a failover.
pub(super) fn share_sentence(recap: &Recap) -> Option<String> {
    let (what, length) = largest_share(recap)?;
    let outage = recap.outage?.length();
    let percent = percent(length.min(outage).0, outage.0);
    Some(tr!("{what} took {percent} of that.", "其中 {percent} 的时间用于{what}。"))
}

fn largest_share(recap: &Recap) -> Option<(String, Dur)> {
    let mut shares: BTreeMap<String, Dur> = BTreeMap::new();
    let phases = recap.shown_phases();
    let silence = phases.iter().find(|time| time.phase == Phase::Silence).map(|it| it.length());
    for time in phases {
        let share = match time.phase {
            Phase::Agreement if silence.is_some_and(|it| it < time.length()) => {
                tr!("Waiting for enough nodes to agree", "等待足够多的节点同意")
            }
            Phase::Silence | Phase::Agreement | Phase::Detection => {
                tr!("Detecting the failure", "发现故障")
            }
            Phase::Wait => tr!("Waiting for the command", "等待命令"),
            Phase::FailedAttempt => {
                tr!("Failed attempts and their pauses", "失败的尝试及其后的等待")
            }
            Phase::ElectionDelay if recap.late_news.is_some_and(|it| it * 2 > time.length()) => {
                tr!("Waiting for a replica to hear of the failure", "等待从节点得知故障")
            }
            Phase::ElectionDelay | Phase::Votes => tr!("The election", "选举"),
            Phase::Request | Phase::Offset | Phase::CatchUp | Phase::Start => {
                tr!("Handing over", "交接")
            }
            Phase::Selection | Phase::Instruction | Phase::Promotion => {
                tr!("Selecting and promoting a replica", "选择并提升从节点")
            }
            Phase::FirstWrite | Phase::Unknown | Phase::Reconfiguration | Phase::Propagation => {
                continue;
            }
        };
        *shares.entry(share).or_default() += time.length();
    }
    shares.into_iter().max_by_key(|(_, length)| *length)
}

/// Returns the shortest, median and longest time of many failovers, and of each phase.
pub(super) fn phase_spread_table(failovers: &[Recap]) -> Table {
    let mut phases: BTreeMap<Phase, Vec<Dur>> = BTreeMap::new();
    for time in failovers.iter().flat_map(Recap::shown_phases) {
        phases.entry(time.phase).or_default().push(time.length());
    }
    let mut table = Table::new([
        Column::left(""),
        Column::right(tr!("shortest", "最短")),
        Column::right(tr!("median", "中位数")),
        Column::right(tr!("longest", "最长")),
        Column::right(tr!("failovers", "次数")),
    ]);
    let durations = failovers.iter().filter_map(Recap::duration).collect();
    add_spread(&mut table, tr!("failover", "故障转移"), durations);
    for (phase, lengths) in phases {
        add_spread(&mut table, format!("  {}", phase.name()), lengths);
    }
    table
}

fn add_spread(table: &mut Table, name: String, mut lengths: Vec<Dur>) {
    lengths.sort();
    let Some(last) = lengths.len().checked_sub(1) else { return };
    let median = Dur((lengths[last / 2] + lengths[lengths.len() / 2]).0 / 2);
    let [shortest, median, longest] = [lengths[0], median, lengths[last]].map(Dur::rounded);
    table.row([name, shortest, median, longest, lengths.len().to_string()]);
}
