//! The sentences about what clients have suffered: outages, stalls, second masters and being stuck.

use super::outage::names;
use crate::account::Account;
use engine::base::{Dur, tr};
use engine::check::Writes;
use engine::redis::tools::clients::{LibraryRules, history::Setback};
use engine::service::{Availability, StuckClient};
use engine::trace::HostId;
use engine::world::World;

/// Says how long writes were down. `None` if they never were.
pub fn outages_sentence(availability: &Availability) -> Option<String> {
    let longest = availability.longest_outage()?.span.length().readable();
    let count = availability.outages.len();
    let total = availability.downtime().readable();
    Some(match (count, availability.open_outage()) {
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

/// Explains why the longest outage exceeds a client's longest gap, which is that of one shard.
pub fn shifting_sentence(account: &Account) -> Option<String> {
    let outage = account.availability.longest_outage()?;
    let has_shifted = outage.time_by_slots.keys().any(|&slots| slots < outage.slots.len());
    let mut clients =
        account.writes.clients.iter().filter(|it| outage.clients.contains_key(&it.host));
    let is_shorter = |gap: Dur| gap * 20 < outage.span.length() * 19;
    (has_shifted && clients.any(|it| it.gap_length().is_some_and(is_shorter))).then(|| {
        tr!("Some slots were down for only a part of it.", "其中有些槽只有部分时间不可用。")
    })
}

/// Says for how long forks held writes up. `None` if they never did.
pub fn stalls_sentence(availability: &Availability) -> Option<String> {
    let longest = availability.stalls.iter().map(|stall| stall.span.length()).max()?.readable();
    Some(match availability.stalls.len() {
        1 => tr!("A fork stalled writes for {longest}.", "一次 fork 让写入停顿了 {longest}。"),
        count => tr!(
            "Forks stalled writes {count} times, for up to {longest}.",
            "fork 让写入停顿了 {count} 次，最长 {longest}。"
        ),
    })
}

/// Says for how long clients could have written to two masters, for runs whose writes are not
/// counted. `None` if they never could.
pub fn split_sentence(availability: &Availability) -> Option<String> {
    let total = Dur(availability.splits().map(|time| time.in_reach.0).sum());
    (total > Dur::ZERO).then(|| {
        let total = total.readable();
        tr!(
            "For {total}, two masters would have accepted writes.",
            "有 {total} 两个主节点都可以接受写入。"
        )
    })
}

/// Gives the gap in which a client was stuck.
pub fn stuck_sentence(w: &World, writes: &Writes, stuck: &StuckClient) -> String {
    let client = w.names.host_name(stuck.client);
    let Some(longest) = writes.of_client(stuck.client).and_then(|it| it.gap_length()) else {
        return tr!("The client \"{client}\" could never write.", "客户端“{client}”始终无法写入。");
    };
    let gap = stuck.span.length().readable();
    let longest = longest.readable();
    if gap != longest {
        let open = if stuck.span.is_over {
            String::new()
        } else {
            tr!(", and still is", "，仍未恢复")
        };
        return tr!(
            "Besides its longest gap of {longest}, the client \"{client}\" was stuck for {gap}{open}.",
            "除了 {longest} 的最长中断，客户端“{client}”还卡住了 {gap}{open}。"
        );
    }
    let target = if w.is_cluster() {
        tr!(" to at least one shard", "至少一个分片")
    } else {
        String::new()
    };
    if stuck.span.is_over {
        tr!(
            "The client \"{client}\" could not write{target} for {gap}.",
            "客户端“{client}”有 {gap} 无法写入{target}。"
        )
    } else {
        tr!(
            "The client \"{client}\" could not write{target} for {gap}, and still cannot.",
            "客户端“{client}”已有 {gap} 无法写入{target}，仍未恢复。"
        )
    }
}

/// Says what some stuck clients met. Only a rerun can tell which setting is to blame.
pub fn why_stuck(w: &World, clients: &[HostId], setback: Setback) -> String {
    let clients = names(w, clients);
    let setback = describe_setback(setback);
    tr!(
        "{clients} could not write even while the servers accepted writes: {setback}.",
        "即使服务器可以接受写入，{clients} 也写不进去：{setback}。"
    )
}

/// Says what keeps a client on a replica: its address, or its library.
pub fn why_on_replica(w: &World, stuck: &StuckClient) -> Option<String> {
    let app = w.client(stuck.client)?.app()?.spec();
    if stuck.setback != Setback::ReadOnly {
        return None;
    }
    let client = w.names.host_name(stuck.client);
    if let Some(endpoint) = app.endpoint
        && (endpoint.closes_connections || !app.stays_on_replica())
    {
        let time = endpoint.moves_after.readable();
        return Some(tr!(
            "The address of {client} follows a new master only after {time} (`moves-after`).",
            "{client} 的地址要过 {time} 才指向新的主节点（`moves-after`）。"
        ));
    }
    if !app.stays_on_replica() {
        return None;
    }
    let has_library = app.rules.name != LibraryRules::PLAIN.name;
    let library = if has_library { app.rules.name } else { client };
    Some(match app.rules.standalone.reconnect_option {
        Some(option) => tr!(
            "{library} keeps such a connection, unless {option} is set (`reconnect-on-readonly`).",
            "{library} 会继续使用这个连接，除非设置了 {option}（`reconnect-on-readonly`）。"
        ),
        None => tr!(
            "{library} keeps such a connection, unless the application closes it \
             (`reconnect-on-readonly`).",
            "{library} 会继续使用这个连接，除非应用自己把它关掉（`reconnect-on-readonly`）。"
        ),
    })
}

pub fn describe_setback(setback: Setback) -> String {
    match setback {
        Setback::Unconfirmed => {
            tr!("too few replicas confirmed the writes", "确认写入的从节点不够")
        }
        Setback::Waited => {
            tr!("requests had to wait for a connection or a reply", "请求一直在等待连接或回复")
        }
        Setback::ReadOnly => {
            tr!("a replica answered READONLY", "写到了从节点上，收到的是 READONLY")
        }
        Setback::Failed => tr!("the requests failed or timed out", "请求失败或超时"),
    }
}
