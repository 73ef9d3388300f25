//! The words for the account of the service.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use super::blame::Blame;
use super::grounds::{Backdrop, Ground, grounds};
use super::losses::LostWrites;
use super::recap::Recap;
use super::summary::abbreviated_names;
use crate::base::{Dur, SimTime, tr};
use crate::check::ledger::LossCourse;
use crate::redis::tools::clients::history::Setback;
use crate::report::counted;
use crate::service::{Account, MIN_OUTAGE, Outage, Reason, Refusal, StuckClient};
use crate::trace::HostId;
use crate::world::World;
use crate::world::journal::Entry;

/// The number of reasons that the story of an outage names.
const MAX_REASONS: usize = 3;
/// A client was spared if its part of an outage was shorter by more than this.
const SPARED_MARGIN: Dur = Dur::secs(1);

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

/// Says for how long forks held writes up. `None` if they never did.
pub(crate) fn stalls_sentence(account: &Account) -> Option<String> {
    let longest = account.stalls.iter().map(|stall| stall.span.length()).max()?.readable();
    Some(match account.stalls.len() {
        1 => tr!("A fork stalled writes for {longest}.", "一次 fork 让写入停顿了 {longest}。"),
        count => tr!(
            "Forks stalled writes {count} times, for up to {longest}.",
            "fork 让写入停顿了 {count} 次，最长 {longest}。"
        ),
    })
}

/// Says for how long a second master took writes that were lost. `None` if none did.
pub(crate) fn second_master_sentence(
    w: &World,
    account: &Account,
    losses: &[LostWrites],
) -> Option<String> {
    let (masters, total) = second_masters(account, losses);
    if masters.is_empty() {
        return None;
    }
    let masters = names(w, &masters);
    let total = total.readable();
    Some(tr!(
        "{masters} took writes as a second master for {total}.",
        "{masters} 作为第二个主节点接受写入 {total}。"
    ))
}

/// Returns the masters that took lost writes beside another master, and for how long in all.
fn second_masters(account: &Account, losses: &[LostWrites]) -> (BTreeSet<HostId>, Dur) {
    let mut masters = BTreeSet::new();
    let mut total = Dur::ZERO;
    for time in account.splits() {
        let mut longest = Dur::ZERO;
        for loss in losses.iter().map(|lost| lost.loss) {
            let length = time.span.overlap(loss.at, loss.last_ack).min(time.in_reach);
            if let LossCourse::Stray { master, .. } = loss.course
                && time.masters.contains(&master)
                && length >= MIN_OUTAGE
            {
                masters.insert(master);
                longest = longest.max(length);
            }
        }
        total += longest;
    }
    (masters, total)
}

/// Says for how long clients could have written to two masters, for runs whose writes are not
/// counted. `None` if they never could.
pub(crate) fn split_sentence(account: &Account) -> Option<String> {
    let total = Dur(account.splits().map(|time| time.in_reach.0).sum());
    (total > Dur::ZERO).then(|| {
        let total = total.readable();
        tr!(
            "For {total}, two masters would have accepted writes.",
            "有 {total} 两个主节点都可以接受写入。"
        )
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

/// Says what a stuck client met. Only a rerun can tell which setting is to blame.
pub(crate) fn why_stuck(w: &World, stuck: &StuckClient) -> String {
    let client = w.names.host_name(stuck.client);
    let time = stuck.own_part.rounded();
    let setback = describe_setback(stuck);
    tr!(
        "For {time}, the servers accepted writes, but {client} could not write: {setback}.",
        "有 {time} 服务器可以接受写入，{client} 却写不进去：{setback}。"
    )
}

pub(crate) fn describe_setback(stuck: &StuckClient) -> String {
    match stuck.setback {
        Setback::Unconfirmed => {
            tr!("too few replicas confirmed its writes", "确认写入的从节点不够")
        }
        Setback::Waited => tr!("its commands waited for replies", "它的命令一直在等待回复"),
        Setback::Failed => tr!("its commands kept failing", "它的命令一直失败"),
    }
}

/// Says for which clients an outage was much shorter than for the others, if it was for any.
pub(crate) fn spared_sentence(w: &World, outage: &Outage) -> Option<String> {
    let ClientImpact { hit, spared, longest_spared: longest } = ClientImpact::of(w, outage);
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

/// The names of the clients, by how much of an outage they have suffered.
struct ClientImpact<'a> {
    hit: Vec<&'a String>,
    spared: Vec<&'a String>,
    longest_spared: Dur,
}

impl<'a> ClientImpact<'a> {
    fn of(w: &'a World, outage: &Outage) -> ClientImpact<'a> {
        let mut hit = Vec::new();
        let mut spared = Vec::new();
        let mut longest_spared = Dur::ZERO;
        for client in &w.plan.clients {
            let span = w.host(&client.name).and_then(|host| outage.clients.get(&host));
            let length = span.map_or(Dur::ZERO, |span| span.length());
            if length + SPARED_MARGIN < outage.span.length() {
                spared.push(&client.name);
                longest_spared = longest_spared.max(length);
            } else {
                hit.push(&client.name);
            }
        }
        ClientImpact { hit, spared, longest_spared }
    }
}

/// Says what caused an outage, and which of the `failovers` took place in it.
pub(crate) fn story(w: &World, outage: &Outage, failovers: &[Recap]) -> String {
    let mut clauses: Vec<(SimTime, String)> = Vec::new();
    let mut grounds = grounds(w, outage);
    let own = promotions_in(w, outage, &grounds, failovers);
    match own[..] {
        [] => {}
        [(at, only)] => clauses.extend(only.replacement().map(|clause| (at, clause))),
        [.., (at, _)] => clauses.push((at, counted(own.len(), "failover", "次故障转移"))),
    }
    grounds.sort_by_key(|ground| Reverse(ground.length));
    let others = grounds.len().saturating_sub(MAX_REASONS);
    grounds.truncate(MAX_REASONS);
    grounds.sort_by_key(|ground| ground.began);
    for ground in &grounds {
        let mut clause = describe_ground(w, outage, ground);
        clause.extend(hidden_faults(w, ground, &grounds));
        clauses.push((ground.began, clause));
    }
    clauses.sort_by_key(|(at, _)| *at);
    if others > 0 {
        let others = counted(others, "briefer cause", "个较短的原因");
        clauses.push((outage.span.to, tr!("and {others}", "另有 {others}")));
    }
    Vec::from_iter(clauses.into_iter().map(|(_, clause)| clause)).join(&tr!("; ", "；"))
}

/// Returns the failovers that are part of an outage, each with the time of its promotion.
fn promotions_in<'a>(
    w: &World,
    outage: &Outage,
    grounds: &[Ground],
    failovers: &'a [Recap],
) -> Vec<(SimTime, &'a Recap)> {
    let masters = Vec::from_iter(grounds.iter().flat_map(|ground| &ground.masters));
    let is_concerned = |name: &String| w.host(name).is_some_and(|host| masters.contains(&&host));
    let mut own = Vec::new();
    for recap in failovers.iter().filter(|recap| recap.outage == Some(outage.span)) {
        // A handover in another shard only adds some milliseconds to its outage.
        if !is_concerned(&recap.master) && !recap.successor.as_ref().is_some_and(is_concerned) {
            continue;
        }
        // The old master may have come back and ended the outage before that.
        let promoted = recap.milestones.promoted.filter(|&at| at <= outage.span.to + MIN_OUTAGE);
        own.extend(promoted.map(|at| (at, recap)));
    }
    own
}

fn describe_ground(w: &World, outage: &Outage, ground: &Ground) -> String {
    match ground.backdrop {
        Some(backdrop) => describe_backdrop(w, backdrop, &ground.masters),
        None if ground.reason == Reason::CutOff && !outage.out_of_reach.is_empty() => {
            describe_cuts(w, outage)
        }
        None => describe_reason(w, ground.reason, &ground.masters),
    }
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

/// Names the faults of a ground that the words for `all` grounds do not reveal.
fn hidden_faults(w: &World, ground: &Ground, all: &[Ground]) -> Option<String> {
    let is_told =
        |fault: &Entry| all.iter().any(|it| it.blame.contains(fault) && it.tells(fault.kind));
    let hidden = Blame::of(ground.blame.faults(w).filter(|fault| !is_told(fault)));
    if hidden.is_empty() {
        return None;
    }
    let is_first_told = ground.blame.faults(w).next().is_some_and(is_told);
    Some(if is_first_told && ground.reason.is_absence() {
        tr!(" (overlapped by {})", "（与{}重叠）", hidden.describe(w))
    } else {
        tr!(", after {}", "，起因是 {}", ground.blame.describe(w))
    })
}

fn describe_backdrop(w: &World, backdrop: Backdrop, masters: &[HostId]) -> String {
    let was = if masters.len() == 1 { "was" } else { "were" };
    let masters = names(w, masters);
    match backdrop {
        Backdrop::Fork => tr!("{masters} {was} blocked by a fork", "{masters} 被 fork 阻塞"),
        Backdrop::FinalSave => {
            tr!("{masters} {was} saving before a shutdown", "{masters} 在关闭前保存数据")
        }
        Backdrop::SlowCommand => {
            tr!("{masters} {was} blocked by a slow command", "{masters} 被慢命令阻塞")
        }
        Backdrop::SlowDisk => tr!("{masters} waited for a slow disk", "{masters} 在等待缓慢的磁盘"),
        Backdrop::Loading => {
            tr!("{masters} {was} loading data after a restart", "{masters} 重启后在加载数据")
        }
        Backdrop::Starting => tr!(
            "{masters} had just started, and did not serve yet",
            "{masters} 刚刚启动，还没有开始服务"
        ),
        Backdrop::Failed(failed) => {
            let failed = w.names.host_name(failed);
            tr!(
                "{masters} had marked {failed} FAIL (CLUSTERDOWN)",
                "{masters} 把 {failed} 标记为 FAIL（CLUSTERDOWN）"
            )
        }
        Backdrop::NoMajority => tr!(
            "{masters} had no replies from a majority of the masters (CLUSTERDOWN)",
            "{masters} 得不到多数主节点的回复（CLUSTERDOWN）"
        ),
    }
}

/// Describes what was wrong with some masters, in a clause.
fn describe_reason(w: &World, reason: Reason, masters: &[HostId]) -> String {
    let was = if masters.len() == 1 { "was" } else { "were" };
    let masters = names(w, masters);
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
        Reason::Refuses(refusal) => describe_refusal(refusal, &masters, was),
        Reason::Unannounced => {
            tr!("no sentinel in reach named {masters}", "连得上的哨兵都没有指向 {masters}")
        }
    }
}

/// `was` is the form of the English verb that suits `masters`.
fn describe_refusal(refusal: Refusal, masters: &str, was: &str) -> String {
    let code = refusal.code().unwrap_or_default();
    match refusal {
        Refusal::Other => {
            tr!("{masters} replied with errors", "{masters} 返回错误")
        }
        Refusal::OutOfMemory => {
            tr!("{masters} {was} at maxmemory ({code})", "{masters} 的内存达到 maxmemory（{code}）")
        }
        Refusal::DiskError => {
            tr!(
                "{masters} could not save to disk ({code})",
                "{masters} 的数据存不到磁盘上（{code}）"
            )
        }
        Refusal::TooFewReplicas => tr!(
            "{masters} had fewer replicas than min-replicas-to-write ({code})",
            "{masters} 的从节点少于 min-replicas-to-write（{code}）"
        ),
        Refusal::Loading => {
            tr!("{masters} {was} loading data ({code})", "{masters} 在加载数据（{code}）")
        }
        Refusal::ClusterDown => {
            tr!(
                "{masters} considered the cluster down ({code})",
                "{masters} 认为集群不可用（{code}）"
            )
        }
    }
}
