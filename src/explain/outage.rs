//! The words for the account of the service.

use std::collections::{BTreeMap, BTreeSet};

use super::recap::Recap;
use super::summary::abbreviated_names;
use crate::base::{Dur, SimTime, tr};
use crate::redis::tools::clients::history::Setback;
use crate::report::counted;
use crate::service::{Account, Cause, MIN_OUTAGE, Outage, Reason, Refusal, StuckClient};
use crate::trace::HostId;
use crate::world::World;

/// The number of reasons that the story of an outage names.
const MAX_REASONS: usize = 3;

/// Says how long writes were down. `None` if they never were.
pub(crate) fn outages_sentence(account: &Account) -> Option<String> {
    let longest = account.longest_outage()?.span.length().readable();
    let count = account.outages.len();
    let total = account.downtime().readable();
    Some(match (count, account.open_outage()) {
        (1, None) => tr!("Outage: {longest}.", "不可用时间 {longest}。"),
        (1, Some(_)) => {
            tr!("Outage: {longest}, and not over.", "不可用时间已有 {longest}，仍未结束。")
        }
        (_, None) => tr!(
            "Longest outage: {longest} ({count} outages, {total} in all).",
            "最长不可用时间 {longest}（共 {count} 次，合计 {total}）。"
        ),
        (_, Some(_)) => tr!(
            "Longest outage: {longest} ({count} outages, {total} in all). The last is not over.",
            "最长不可用时间 {longest}（共 {count} 次，合计 {total}），最后一次仍未结束。"
        ),
    })
}

/// Says for how long two masters accepted writes. `None` if they never did.
pub(crate) fn two_masters_sentence(account: &Account) -> Option<String> {
    let last = account.two_masters.last()?;
    let total = account.time_with_two_masters().readable();
    Some(if last.span.is_over {
        tr!("Two masters accepted writes for {total}.", "有 {total} 两个主节点同时接受写入。")
    } else {
        tr!("Two masters have accepted writes for {total}.", "两个主节点已同时接受写入 {total}。")
    })
}

/// Names the client that was stuck for the longest time.
pub(crate) fn stuck_sentence(w: &World, stuck: &StuckClient) -> String {
    let client = w.names.host_name(stuck.client);
    let time = stuck.span.length().readable();
    if stuck.span.is_over {
        tr!("{client} was stuck for {time}.", "{client} 有 {time} 无法写入。")
    } else {
        tr!("{client} is still stuck after {time}.", "{client} 已有 {time} 无法写入，仍未恢复。")
    }
}

/// Says why a client was stuck, and names the setting that is to blame.
pub(crate) fn why_stuck(w: &World, stuck: &StuckClient) -> String {
    let client = w.names.host_name(stuck.client);
    let time = stuck.own_part.rounded();
    let blame = blame(w, stuck);
    tr!(
        "For {time}, the servers accepted writes, but {client} could not write: {blame}.",
        "有 {time} 服务器可以接受写入，{client} 却写不进去：{blame}。"
    )
}

pub(crate) fn blame(w: &World, stuck: &StuckClient) -> String {
    let Some(app) = w.client(stuck.client).and_then(|client| client.app()) else {
        return tr!(
            "it did not find the new master (see `library`)",
            "它没有找到新的主节点（见 `library`）"
        );
    };
    let spec = app.spec();
    let library = spec.rules.name;
    match (stuck.setback, spec.rules.timeout) {
        (Setback::Unconfirmed, _) => {
            let replicas = spec.wait.map_or(0, |(replicas, _)| replicas);
            tr!(
                "too few replicas confirmed its writes (`wait` = {replicas})",
                "确认写入的从节点不够（`wait` = {replicas}）"
            )
        }
        (Setback::Waited, timeout) => {
            let timeout = timeout.map_or_else(|| tr!("none", "无"), Dur::rounded);
            let waited = tr!(
                "its commands waited for replies that did not come (`timeout` = {timeout}, \
                 `library` = {library})",
                "它的命令一直在等待回复（`timeout` = {timeout}，`library` = {library}）"
            );
            if app.history.counts.dropped == 0 {
                return waited;
            }
            let limit = spec.load.max_in_flight();
            tr!(
                "{waited}, and new ones were dropped (`in-flight` = {limit})",
                "{waited}，新的命令则被丢弃（`in-flight` = {limit}）"
            )
        }
        (Setback::Failed, _) => tr!(
            "its commands kept failing, because it did not find the master (`library` = {library})",
            "它没有找到主节点，命令一直失败（`library` = {library}）"
        ),
    }
}

/// Says for which clients an outage was much shorter than for the others, if it was for any.
pub(crate) fn spared_sentence(w: &World, outage: &Outage) -> Option<String> {
    let mut hit = Vec::new();
    let mut spared = Vec::new();
    let mut longest = Dur::ZERO;
    for client in &w.plan.clients {
        let span = w.host(&client.name).and_then(|host| outage.clients.get(&host));
        let length = span.map_or(Dur::ZERO, |span| span.length());
        if length + Dur::secs(1) < outage.span.length() {
            spared.push(&client.name);
            longest = longest.max(length);
        } else {
            hit.push(&client.name);
        }
    }
    if hit.is_empty() || spared.is_empty() {
        return None;
    }
    let hit = abbreviated_names(&hit);
    let spared = abbreviated_names(&spared);
    if longest == Dur::ZERO {
        return Some(tr!(
            "The outage affected {hit}, but not {spared}.",
            "不可用只影响了 {hit}，没有影响 {spared}。"
        ));
    }
    let longest = longest.readable();
    let whole = outage.span.length().readable();
    Some(tr!(
        "The outage lasted {whole} for {hit}, and {longest} for {spared}.",
        "对 {hit} 来说不可用时间有 {whole}，对 {spared} 来说只有 {longest}。"
    ))
}

/// Says what caused an outage, and which of the `failovers` took place in it.
pub(crate) fn story(w: &World, outage: &Outage, failovers: &[Recap]) -> String {
    let mut clauses: Vec<(SimTime, String)> = Vec::new();
    let mut own = Vec::new();
    for recap in failovers.iter().filter(|recap| recap.outage == Some(outage.span)) {
        own.push((recap.milestones.promoted.unwrap_or(outage.span.to), recap));
    }
    match own[..] {
        [] => {}
        [(at, only)] => clauses.extend(only.replacement().map(|clause| (at, clause))),
        [.., (at, _)] => clauses.push((at, counted(own.len(), "failover", "次故障转移"))),
    }
    for group in main_reasons(outage).into_iter().take(MAX_REASONS) {
        let clause = if group.reason == Reason::CutOff && !outage.out_of_reach.is_empty() {
            describe_cuts(w, outage)
        } else {
            describe_reason(w, group.reason, &group.masters)
        };
        clauses.push((group.began, clause));
    }
    clauses.sort_by_key(|(at, _)| *at);
    Vec::from_iter(clauses.into_iter().map(|(_, clause)| clause)).join(&tr!("; ", "；"))
}

/// Says which clients could not reach which masters.
fn describe_cuts(w: &World, outage: &Outage) -> String {
    let mut groups: BTreeMap<&BTreeSet<HostId>, Vec<HostId>> = BTreeMap::new();
    for (&client, masters) in &outage.out_of_reach {
        groups.entry(masters).or_default().push(client);
    }
    let mut clauses = Vec::new();
    for (masters, clients) in groups.into_iter().take(MAX_REASONS) {
        let clients = names(w, &clients);
        let masters = names(w, masters);
        clauses.push(tr!("{clients} could not reach {masters}", "{clients} 连不上 {masters}"));
    }
    clauses.join(&tr!("; ", "；"))
}

/// Lists the first few of some hosts, and counts the rest.
pub(crate) fn names<'a>(w: &World, hosts: impl IntoIterator<Item = &'a HostId>) -> String {
    abbreviated_names(&Vec::from_iter(hosts.into_iter().map(|&host| w.names.host_name(host))))
}

/// The masters that had the same thing wrong with them during an outage.
struct SharedReason {
    reason: Reason,
    began: SimTime,
    masters: Vec<HostId>,
}

/// Returns the reasons in the order in which they began. Leaves out the brief ones, and those that
/// follow from the absence of a master.
fn main_reasons(outage: &Outage) -> Vec<SharedReason> {
    let mut lengths: BTreeMap<Reason, Dur> = BTreeMap::new();
    for (cause, span) in &outage.causes {
        *lengths.entry(cause.reason).or_default() += span.length();
    }
    let longest = lengths.values().copied().max().unwrap_or_default();
    let absences = outage.causes.iter().filter(|(cause, _)| cause.reason.is_absence());
    let absent_until = absences.map(|(_, span)| span.to).max();
    let mut reasons: Vec<SharedReason> = Vec::new();
    for (cause, span) in &outage.causes {
        let is_brief = lengths[&cause.reason] < MIN_OUTAGE.min(longest);
        let is_consequence = cause.reason.may_follow_absence()
            && absent_until.is_some_and(|until| span.to <= until + Dur::secs(1));
        if is_brief || is_consequence {
            continue;
        }
        let &Cause { reason, master } = cause;
        match reasons.iter_mut().find(|known| known.reason == reason) {
            Some(known) if known.masters.contains(&master) => {}
            Some(known) => known.masters.push(master),
            None => reasons.push(SharedReason { reason, began: span.from, masters: vec![master] }),
        }
    }
    reasons
}

/// Describes what was wrong with some masters, in a clause.
fn describe_reason(w: &World, reason: Reason, masters: &[HostId]) -> String {
    let was = if masters.len() == 1 { "was" } else { "were" };
    let masters = names(w, masters);
    let code = match reason {
        Reason::Refuses(refusal) => refusal.code().unwrap_or_default(),
        _ => "",
    };
    match reason {
        Reason::Down => tr!("{masters} {was} down", "{masters} 下线"),
        Reason::Frozen => tr!("{masters} {was} frozen", "{masters} 被暂停"),
        Reason::Busy => tr!("{masters} {was} blocked", "{masters} 被阻塞"),
        Reason::CutOff => tr!("{masters} {was} cut off", "{masters} 的网络不通"),
        Reason::Resigned if w.is_cluster() => {
            tr!("{masters} no longer claimed slots", "{masters} 不再持有这些槽")
        }
        Reason::Resigned => tr!("{masters} stopped being the master", "{masters} 不再是主节点"),
        Reason::Paused => tr!("{masters} paused writes", "{masters} 暂停了写入"),
        Reason::BrokenMigration => tr!(
            "{masters} sent new keys to a node that did not take them",
            "{masters} 把新的键转给了不接收它们的节点"
        ),
        Reason::Refuses(Refusal::Other) => {
            tr!("{masters} replied with errors", "{masters} 返回错误")
        }
        Reason::Refuses(Refusal::OutOfMemory) => {
            tr!("{masters} {was} at maxmemory ({code})", "{masters} 的内存达到 maxmemory（{code}）")
        }
        Reason::Refuses(Refusal::DiskError) => {
            tr!(
                "{masters} could not save to disk ({code})",
                "{masters} 的数据存不到磁盘上（{code}）"
            )
        }
        Reason::Refuses(Refusal::TooFewReplicas) => tr!(
            "{masters} had fewer replicas than min-replicas-to-write ({code})",
            "{masters} 的从节点少于 min-replicas-to-write（{code}）"
        ),
        Reason::Refuses(Refusal::Loading) => {
            tr!("{masters} {was} loading data ({code})", "{masters} 在加载数据（{code}）")
        }
        Reason::Refuses(Refusal::ClusterDown) => {
            tr!(
                "{masters} considered the cluster down ({code})",
                "{masters} 认为集群不可用（{code}）"
            )
        }
        Reason::Unannounced => {
            tr!("no sentinel in reach named {masters}", "连得上的哨兵都没有指向 {masters}")
        }
    }
}
