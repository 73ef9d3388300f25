//! Finds the signs of processes that no sentinel lists.

use super::roster::{MASTER, SentinelReplies, SentinelRoster};
use super::sharing_an_id;
use crate::what_if::evidence::HELLO;
use crate::what_if::trouble::deployment::Deployment;
use crate::what_if::trouble::node::{ObservedNode, Presence};
use engine::base::tr;

pub(super) fn add(deployment: &mut Deployment, roster: &SentinelRoster<'_>) {
    // A sentinel only learns of the others from a master that lets it in.
    let has_only_master_and_sentinel = roster.addresses.len() == 2;
    if has_only_master_and_sentinel && roster.views.iter().all(SentinelReplies::is_rejected_by_all)
    {
        return;
    }
    if roster.server_count == 1
        && !deployment.nodes[MASTER].is_running()
        && !deployment.is_cut_short
    {
        deployment.findings.signs_of_others.push(tr!(
            "sentinels forget the replicas after SENTINEL RESET. If there is one, it may have \
             the only copy of the data",
            "执行 SENTINEL RESET 之后，哨兵会忘掉从节点。如果有从节点，它可能存有唯一的一份数据"
        ));
    }
    let known = roster.addresses.len() - roster.server_count;
    let is_stopped =
        |node: &&ObservedNode| node.is_sentinel() && node.presence == Presence::Stopped;
    let connected = known - deployment.nodes.iter().filter(is_stopped).count();
    let subscribers =
        deployment.nodes.iter().filter_map(|node| node.number(HELLO)).max().unwrap_or(0);
    let quorum = roster.oldest_view().master.number("quorum").unwrap_or(0);
    if subscribers > connected as i64 {
        deployment.findings.signs_of_others.push(tr!(
            "{subscribers} sentinels are connected to the servers, but only {connected} can be \
             found. `CLIENT LIST TYPE pubsub` on a server shows their hosts",
            "有 {subscribers} 个哨兵连着服务器，却只找得到 {connected} 个。\
             在服务器上执行 `CLIENT LIST TYPE pubsub` 可以看到它们所在的主机"
        ));
    } else if quorum > known as i64 && !deployment.is_cut_short {
        deployment.findings.signs_of_others.push(tr!(
            "the quorum is {quorum}, but only {known} can be found",
            "quorum 是 {quorum}，却只找得到 {known} 个哨兵"
        ));
    }
    if deployment.most_known_sentinels == Some(1)
        && quorum.max(subscribers) > 1
        && sharing_an_id(deployment).is_empty()
    {
        // No sentinel lists another, although all their addresses may be known.
        deployment.findings.facts.push(tr!(
            "the sentinels do not know each other, as after SENTINEL RESET, or if sentinel.conf \
             was copied with its `myid`",
            "哨兵之间互不认识。执行过 SENTINEL RESET，或者复制 sentinel.conf 时带上了 `myid`，\
             都会这样"
        ));
    }
}
