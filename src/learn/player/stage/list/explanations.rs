//! Explains the events that decide a failover.

use crate::player::stage::Scene;
use engine::base::{Dur, Id, tr};
use engine::trace::sentinel::{Kind, SentinelEvent};
use engine::trace::thought::SentinelThought;
use engine::trace::{Event, Fact, FailoverKind, NodeId};

impl<'a> Scene<'a> {
    pub(super) fn explain_event(&self, event: &Event) -> Option<String> {
        let host = self.name_span(event.host.index()).text;
        let name = |node: &NodeId| self.timeline.names().nick(*node);
        Some(match &event.fact {
            Fact::Killed | Fact::Crashed | Fact::Paused => tr!(
                "{host} no longer answers. The others learn of that only from its silence.",
                "{host} 不再响应。其他节点只能从它的沉默中得知。"
            ),
            Fact::Pfail { node } => tr!(
                "{host} has had no answer from {} for cluster-node-timeout. A suspicion changes \
                 nothing until most masters share it.",
                "{host} 在 cluster-node-timeout 之内没有收到 {} 的响应。多数主节点都怀疑，才会有后果。",
                name(node)
            ),
            Fact::FailQuorum { node, needed, .. } => tr!(
                "{host} knows that most masters suspect {} ({needed} needed). It tells every node \
                 that it can reach.",
                "{host} 得知多数主节点都怀疑 {}（需要 {needed} 个），于是通知所有能联系上的节点。",
                name(node)
            ),
            Fact::FailMessage { from, node } => tr!(
                "{} has marked {} FAIL, and {host} believes it without a check of its own.",
                "{} 已判定 {} FAIL，{host} 不再自己核实，直接采信。",
                name(from),
                name(node)
            ),
            Fact::ElectionScheduled { delay_ms: 1.., rank, offset, .. } => tr!(
                "{host} waits so that the replica with the newest data asks first. Its offset, \
                 {offset}, gives it rank {rank}.",
                "{host} 先等一会儿，让数据最新的从节点先拉票。它的偏移量是 {offset}，排名 {rank}。"
            ),
            Fact::ElectionStarted { epoch, .. } => tr!(
                "{host} begins epoch {epoch}, and needs the votes of most masters that own slots.",
                "{host} 开启纪元 {epoch}，需要多数持有槽的主节点投票。"
            ),
            Fact::VoteGranted { to, epoch } => tr!(
                "{host} has one vote in epoch {epoch}, and gives it to {}.",
                "{host} 在纪元 {epoch} 只有一票，投给了 {}。",
                name(to)
            ),
            Fact::Promoted { .. } => return self.explain_claim(event),
            Fact::Sentinel(news) => return self.explain_sentinel(event, news),
            _ => return None,
        })
    }

    /// Returns what the host of an event has done at the same instant.
    fn same_turn(&self, event: &Event) -> impl Iterator<Item = &'a Fact> {
        let instant = self.events_since(event.at).iter().take_while(|it| it.at == event.at);
        instant.filter(|it| it.host == event.host).map(|it| &it.fact)
    }

    fn explain_claim(&self, event: &Event) -> Option<String> {
        let host = self.name(event.host.index());
        self.same_turn(event).find_map(|fact| match fact {
            Fact::TakingOver | Fact::ElectionWon { kind: FailoverKind::Takeover } => Some(tr!(
                "{host} has asked nobody. The claim with the higher epoch wins.",
                "{host} 没有征求任何节点的同意。纪元更高的声明获胜。"
            )),
            Fact::ElectionWon { .. } => Some(tr!(
                "{host} has the votes of most masters. Its new epoch makes the others accept its \
                 claim.",
                "{host} 得到了多数主节点的选票。新的纪元让其他节点接受它的声明。"
            )),
            _ => None,
        })
    }

    fn explain_sentinel(&self, event: &Event, news: &SentinelEvent) -> Option<String> {
        let host = self.name(event.host.index());
        let node = self.name(self.node_in(news.about.as_ref()?.at)?);
        let mut thoughts = self.same_turn(event).filter_map(|fact| match fact {
            Fact::SentinelThought(thought) => Some(&**thought),
            _ => None,
        });
        match news.event {
            Kind::Odown => Some(tr!(
                "Enough sentinels suspect {node}. A failover also needs a leader, whom most of all \
                 sentinels must elect.",
                "怀疑 {node} 的哨兵已经够数。故障转移还需要由多数哨兵选出领头哨兵。"
            )),
            Kind::Elected => Some(tr!(
                "{host} leads the failover of {node}: it picks a replica, and promotes it.",
                "{host} 负责 {node} 的故障转移：挑选一个从节点并提升它。"
            )),
            Kind::Sdown | Kind::TryFailover | Kind::Selected | Kind::AbortNoGoodSlave => {
                thoughts.find_map(|thought| self.explain_thought(host, node, news.event, thought))
            }
            _ => None,
        }
    }

    fn explain_thought(
        &self,
        host: &str,
        node: &str,
        kind: Kind,
        thought: &SentinelThought,
    ) -> Option<String> {
        Some(match (kind, thought) {
            (Kind::Sdown, SentinelThought::Down { limit_ms, .. }) => {
                let limit = Dur::ms(*limit_ms as u64).rounded();
                tr!(
                    "{host} has had no good answer from {node} for {limit}. So far, that is only \
                     its own opinion.",
                    "{host} 已有 {limit} 没有收到 {node} 的正常响应。目前这只是它自己的判断。"
                )
            }
            (Kind::TryFailover, SentinelThought::Candidate { epoch, voters, needed, .. }) => tr!(
                "{host} wants to lead in epoch {epoch}, and needs {needed} of {voters} votes.",
                "{host} 想在纪元 {epoch} 领头，需要 {voters} 票中的 {needed} 票。"
            ),
            (Kind::Selected | Kind::AbortNoGoodSlave, SentinelThought::Choice { replicas, .. }) => {
                let mut findings = Vec::new();
                for replica in replicas {
                    let name = self.name(self.node_in(replica.at)?);
                    let priority = replica.priority;
                    let offset = replica.offset;
                    findings.push(match replica.unfit {
                        Some(why) => {
                            let why = why.text();
                            tr!("{name} is unfit: {why}.", "{name} 不合格：{why}。")
                        }
                        None => tr!(
                            "{name} has priority {priority}, offset {offset}.",
                            "{name} 优先级 {priority}，偏移量 {offset}。"
                        ),
                    });
                }
                (!findings.is_empty()).then(|| findings.join(" "))?
            }
            _ => return None,
        })
    }
}
