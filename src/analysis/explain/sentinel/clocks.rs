//! The names and effects of a sentinel's timers.

use super::Clock;
use crate::account::failovers::sentinel::{Timer, TimerRun};
use engine::base::tr;
use engine::redis::registry::Registry;
use engine::trace::sentinel::Watched;
use support::Order as _;

/// Returns the timers in words, ordered by start time.
pub(super) fn clocks(timers: &[TimerRun], names: &Registry) -> Vec<Clock> {
    let mut clocks = Vec::new();
    for &TimerRun { host, timer, from, due, ended } in timers {
        clocks.push(Clock {
            host,
            name: timer.name(),
            from,
            due,
            ended,
            what: timer.effect(names),
        });
    }
    clocks.order_by_key(|clock| (clock.from, clock.host, clock.name));
    clocks
}

impl Timer {
    fn name(self) -> &'static str {
        match self {
            Timer::DownAfter(..) => "down-after-milliseconds",
            Timer::Election { .. } => "election-timeout",
            Timer::AfterOwnAttempt | Timer::AfterVote => "2 x failover-timeout",
            Timer::Promotion | Timer::Reconfiguration => "failover-timeout",
            Timer::ReconfigurationOf(_) => "slave-reconf-timeout",
            Timer::Tilt => "tilt-period",
            Timer::DemotionOf(_) => "4 x publish-period",
        }
    }

    fn effect(self, names: &Registry) -> String {
        match self {
            Timer::DownAfter(kind, server) => {
                let who = match kind {
                    Watched::Sentinel => tr!("another sentinel", "另一个哨兵"),
                    _ => server.name(names),
                };
                tr!(
                    "no answer from {who}: SDOWN at the next tick after this time",
                    "{who} 没有回应：到期后的下一个定时周期判定 SDOWN"
                )
            }
            Timer::Election { epoch, start_in_ms } => tr!(
                "time to be elected in epoch {epoch}; counts from a random moment, \
                 {start_in_ms} ms after the start",
                "在纪元 {epoch} 当选的期限；从一个随机时刻（发起后 {start_in_ms} ms）算起"
            ),
            Timer::AfterOwnAttempt => tr!(
                "blocks the next attempt, and is cleared when the master changes",
                "阻止下一次尝试，主节点变更后清除"
            ),
            Timer::AfterVote => tr!(
                "having voted, a sentinel cannot start a failover until this timer expires",
                "投过票的哨兵要等它到期才能发起故障转移"
            ),
            Timer::Promotion => {
                tr!("the promotion must show in INFO by then", "在此之前，INFO 必须表明提升已完成")
            }
            Timer::Reconfiguration => tr!(
                "after it the other replicas are told without waiting",
                "到期后不再等待，直接通知其余从节点"
            ),
            Timer::ReconfigurationOf(server) => tr!(
                "{} must say that it follows the new master",
                "{} 必须表明自己已跟随新的主节点",
                server.name(names)
            ),
            Timer::Tilt => tr!("it watches and does not act", "只观察，不采取行动"),
            Timer::DemotionOf(server) => {
                let who = server.name(names);
                tr!(
                    "{who} says it is a master: it is made a replica at the first INFO after this \
                     time",
                    "{who} 自称主节点：到期后的第一次 INFO 会让它被改为从节点"
                )
            }
        }
    }
}
