//! The clues in the replies of one server to INFO and CLUSTER INFO.

use crate::what_if::evidence::{Fields, Role, Witness};
use crate::what_if::trouble::symptom::Symptom;
use crate::what_if::trouble::table::roughly;
use crate::what_if::trouble::way_out::cure_of_symptom;
use engine::base::{Dur, tr};
use slot::SLOTS;
use support::{counted, sentence};

/// Older servers count the time without a link from 1970 if they never had one.
const NEVER_LINKED_SECONDS: i64 = 1_000_000_000;
/// A replica acknowledges once a second.
const LONG_LAG_SECONDS: i64 = 10;

pub(super) fn clues(witness: &Witness) -> Vec<String> {
    let info = &witness.fields;
    let name = match (&witness.address, info.role()) {
        (Some(address), _) => address.to_string(),
        (None, Some(Role::Master)) => tr!("the master", "主节点"),
        (None, Some(Role::Replica)) => tr!("the replica", "从节点"),
        (None, None) => tr!("this process", "这个进程"),
    };
    let mut clues = Vec::from_iter(refusal(&name, info));
    clues.extend(cluster_trouble(&name, info));
    clues.extend(link_trouble(&name, info));
    clues.extend(replica_trouble(&name, info));
    clues
}

fn refusal(name: &str, info: &Fields) -> Option<String> {
    let cannot_save =
        (info.flag("rdb_last_bgsave_status") == Some(false)).then_some(Symptom::DiskError);
    let symptom = Symptom::of(info).or(cannot_save)?;
    let fact = symptom.describe(name, info)?;
    Some(joined(&fact, &cure_of_symptom(symptom).unwrap_or_default()))
}

/// Describes the worst that a reply to CLUSTER INFO shows.
fn cluster_trouble(name: &str, info: &Fields) -> Option<String> {
    let failed = info.number("cluster_slots_fail").unwrap_or(0);
    let suspected = info.number("cluster_slots_pfail").unwrap_or(0);
    // The reply may have lost its first lines.
    let served = info.number("cluster_slots_ok");
    let sum = served.map(|served| served.saturating_add(failed).saturating_add(suspected));
    let assigned = info.number("cluster_slots_assigned").or(sum)?;
    if assigned == 0 && info.number("cluster_known_nodes") == Some(1) {
        return Some(sentence(&tr!(
            "{name} knows no other node and has no slots. It has never joined a \
             cluster, or it has lost its nodes.conf",
            "{name} 不认识其他节点，也没有槽。它要么从未加入集群，要么丢失了 nodes.conf"
        )));
    }
    let slots = |count: i64| counted(count.unsigned_abs(), "slot", "个槽");
    let fact = if info.number("cluster_stats_messages_received") == Some(0) && suspected > 0 {
        tr!(
            "{name} has heard from no other node since it started. Their addresses have \
             changed, or the bus port is blocked",
            "{name} 启动以来没有收到任何其他节点的消息。要么它们的地址变了，要么总线端口不通"
        )
    } else if failed > 0 {
        tr!("the masters of {} are marked as failed", "{}的主节点被标记为故障", slots(failed))
    } else if suspected > 0 {
        let slots = slots(suspected);
        tr!("{name} cannot reach the masters of {slots}", "{name} 连不上 {slots}的主节点")
    } else if assigned < i64::from(SLOTS) {
        let slots = slots(i64::from(SLOTS).saturating_sub(assigned));
        tr!("{name} knows no owner for {slots}", "{name} 不知道 {slots}归谁所有")
    } else if info.flag("cluster_state") == Some(false) {
        tr!("{name} considers the cluster down", "{name} 认为集群已下线")
    } else {
        return None;
    };
    Some(joined(&fact, &tr!("CLUSTER NODES shows the details.", "详情请看 CLUSTER NODES。")))
}

/// Says why a replica is not connected to its master.
fn link_trouble(name: &str, info: &Fields) -> Option<String> {
    if info.flag("master_link_status") != Some(false) {
        return None;
    }
    let parts = ["master_host", "master_port"].map(|field| info.text(field));
    let master = Vec::from_iter(parts.into_iter().flatten()).join(":");
    if info.flag("master_sync_in_progress") == Some(true) {
        let fact = tr!("{name} is in a full sync with {master}", "{name} 正在与 {master} 全量同步");
        return Some(joined(&fact, &if_sync_repeats()));
    }
    let fact = match info.number("master_link_down_since_seconds") {
        Some(seconds @ 0..NEVER_LINKED_SECONDS) => {
            let time = Dur::secs(seconds.unsigned_abs());
            tr!(
                "{name} has had no link to its master {master} for {}",
                "{name} 与主节点 {master} 的连接已断开 {}",
                roughly(time)
            )
        }
        Some(_) => tr!(
            "{name} has had no link to its master {master} since it started",
            "{name} 启动以来一直没有连上它的主节点 {master}"
        ),
        None => tr!("{name} has no link to its master {master}", "{name} 没有连上主节点 {master}"),
    };
    let look = tr!(
        "Its log says why, and `slotscope ingest LOG` reads it.",
        "原因在它的日志里，可以用 `slotscope ingest LOG` 读取。"
    );
    Some(joined(&fact, &look))
}

/// Describes what a master shows of its replicas.
fn replica_trouble(name: &str, info: &Fields) -> Vec<String> {
    if info.role() == Some(Role::Master) && info.number("connected_slaves") == Some(0) {
        let fact = tr!("no replica is connected to {name}", "没有从节点连着{name}");
        let look = tr!(
            "If it should have one, look at INFO and the log of that replica.",
            "如果它本该有从节点，请查看那个从节点的 INFO 和日志。"
        );
        return vec![joined(&fact, &look)];
    }
    let mut found = Vec::new();
    let lines = info.numbered("slave");
    let has_writes = lines.values().any(|line| line.number("offset") > Some(0))
        || info.number("master_repl_offset") > Some(0);
    for line in lines.values() {
        let Some(replica) = line.address() else { continue };
        let lag = line.number("lag").unwrap_or(0);
        if line.flag("state") == Some(false) {
            let fact = tr!("{replica} is in a full sync", "{replica} 正在进行全量同步");
            found.push(joined(&fact, &if_sync_repeats()));
        } else if lag >= LONG_LAG_SECONDS {
            let time = roughly(Dur::secs(lag.min(NEVER_LINKED_SECONDS).unsigned_abs()));
            found.push(sentence(&tr!(
                "{replica} has acknowledged nothing for {time}. It is loading, blocked or cut off",
                "{replica} 已有 {time} 没有确认任何数据。它可能在加载数据、被阻塞，或者被隔离了"
            )));
        } else if has_writes && line.number("offset") == Some(0) {
            let fact = tr!(
                "{replica} is online, but has acknowledged no write yet",
                "{replica} 已上线，但还没有确认任何写入"
            );
            found.push(joined(&fact, &if_sync_repeats()));
        }
    }
    found
}

fn joined(fact: &str, look: &str) -> String {
    tr!("{} {look}", "{}{look}", sentence(fact))
}

fn if_sync_repeats() -> String {
    tr!(
        "If that never ends, give the logs of both sides to `slotscope ingest`.",
        "如果同步总是完不成，请把双方的日志交给 `slotscope ingest`。"
    )
}
