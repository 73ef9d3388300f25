//! The table of the processes that matter.

use super::node::{PicturedNode, Presence};
use super::picture::Picture;
use super::symptom::Symptom;
use crate::base::{Dur, tr};
use crate::report::{Cell, Column, Report, Table, Tone, grouped};

/// The number of rows without `-v`.
const MAX_ROWS: usize = 12;
const UNKNOWN: &str = "?";

/// One process. The texts are empty if they do not apply.
#[derive(serde::Serialize)]
pub(super) struct ProcessRow {
    behind: String,
    keys: Option<u64>,
    name: String,
    persistence: String,
    role: String,
    state: String,
    /// The node that a replica replicates.
    upstream: Option<String>,
    /// What the others have seen of a process that was not asked.
    seen: Option<String>,
    #[serde(skip)]
    is_well: bool,
    #[serde(skip)]
    matters: bool,
}

/// Returns a row for each process, shard by shard.
pub(super) fn rows(picture: &Picture) -> Vec<ProcessRow> {
    let mut order = picture.indices_where(|node| node.presence != Presence::Gone);
    order.sort_by_key(|&i| {
        let node = &picture.nodes[i];
        (node.is_sentinel(), node.master.unwrap_or(i), node.master.is_some())
    });
    let mut rows = Vec::new();
    for i in order {
        let node = &picture.nodes[i];
        let trouble = trouble(node);
        let has_data = node.is_running() && !node.is_sentinel();
        let upstream = picture.upstream(i).or(node.peer_view.listed_master);
        rows.push(ProcessRow {
            name: node.entry.name.clone(),
            role: role(picture, node),
            upstream: upstream.map(|master| picture.names(&[master])),
            seen: if node.was_asked { None } else { peer_view(picture, node) },
            is_well: trouble.is_none(),
            matters: node.is_sentinel()
                || picture.is_troubled(node.master.unwrap_or(i))
                || node.error.is_some()
                || Symptom::of(&node.fields).is_some(),
            state: trouble.unwrap_or_else(|| {
                if node.was_asked { tr!("up", "正常") } else { tr!("not asked", "未询问") }
            }),
            keys: if has_data { node.keys() } else { None },
            behind: if has_data { behind(picture, i) } else { String::new() },
            persistence: if has_data { persistence(node) } else { String::new() },
        });
    }
    rows
}

pub(super) fn add_to(report: &mut Report, mut rows: Vec<ProcessRow>) {
    let all = rows.len();
    if !report.is_verbose() && all > MAX_ROWS {
        if rows.iter().any(|row| row.matters) {
            rows.retain(|row| row.matters);
        }
        rows.truncate(MAX_ROWS);
    }
    let has_keys = rows.iter().any(|row| row.keys.is_some());
    let has_lag = rows.iter().any(|row| !row.behind.is_empty());
    let has_persistence = rows.iter().any(|row| !row.persistence.is_empty());
    let is_shown = [true, true, true, has_keys, has_lag, has_persistence];
    let columns = [
        Column::fixed(tr!("process", "进程")),
        Column::left(tr!("role", "角色")),
        Column::left(tr!("state", "状态")),
        Column::right(tr!("keys", "键数")),
        Column::left(tr!("behind", "落后")),
        Column::left(tr!("saves", "持久化")),
    ];
    let mut table = Table::new(only_shown(columns, is_shown));
    let hidden = all - rows.len();
    for row in rows {
        let role = match row.upstream {
            Some(master) if !has_keys && !has_lag => {
                tr!("replica of {master}", "{master} 的从节点")
            }
            _ => row.role,
        };
        let state = row.seen.unwrap_or(row.state);
        let cells = [
            row.name.into(),
            role.into(),
            Cell::new(if row.is_well { Tone::Plain } else { Tone::Bad }, state),
            row.keys.map(grouped).unwrap_or_default().into(),
            row.behind.into(),
            row.persistence.into(),
        ];
        table.row(only_shown(cells, is_shown));
    }
    report.table(table);
    if hidden > 0 {
        report.aside(tr!("{} more processes: -v", "另有 {} 个进程：-v", grouped(hidden)));
    }
}

fn only_shown<T>(all: [T; 6], is_shown: [bool; 6]) -> impl Iterator<Item = T> {
    all.into_iter().zip(is_shown).filter(|(_, is_shown)| *is_shown).map(|(item, _)| item)
}

fn role(picture: &Picture, node: &PicturedNode) -> String {
    let is_replica = match node.field("role") {
        Some(role) => role != "master",
        None if !picture.is_cluster() => node.master.is_some(),
        None => node.claims.is_empty() && node.peer_view.was_following,
    };
    if node.is_sentinel() {
        tr!("sentinel", "哨兵")
    } else if node.has_unknown_role() {
        tr!("unknown", "未知")
    } else if is_replica {
        tr!("replica", "从节点")
    } else if node.claims.is_empty() && picture.is_cluster() && !node.is_forgotten() {
        tr!("no slots", "没有槽")
    } else {
        tr!("master", "主节点")
    }
}

fn trouble(node: &PicturedNode) -> Option<String> {
    Some(match node.presence {
        _ if node.is_forgotten() => tr!("not listed", "未列出"),
        Presence::Stopped | Presence::Gone => tr!("down", "未运行"),
        Presence::Frozen => tr!("frozen", "卡住"),
        Presence::Unreachable => tr!("unreachable", "连不上"),
        Presence::Silent => tr!("no reply", "无回复"),
        Presence::Running => match (&node.error, Symptom::of(&node.fields)) {
            (Some(error), _) => error.split(' ').next().unwrap_or_default().into(),
            (_, Some(symptom)) => symptom.code().map_or(tr!("paused", "已暂停"), String::from),
            _ if node.faults.is_emptied => tr!("new id", "新 ID"),
            _ if node.field("cluster_state") == Some("fail") && !node.claims.is_empty() => {
                "CLUSTERDOWN".into()
            }
            _ if node.faults.may_be_paused => tr!("paused?", "疑似暂停"),
            _ => return None,
        },
    })
}

/// Returns what the tables or the sentinels say about a process.
fn peer_view(picture: &Picture, node: &PicturedNode) -> Option<String> {
    if node.is_running() {
        return match trouble(node) {
            None if node.is_witness => Some(tr!("replied", "已回复")),
            None if node.peer_view.flag.is_some() && !picture.is_cluster() => {
                node.peer_view.flag.map(String::from)
            }
            None if node.peer_view.is_connected => Some(tr!("connected", "已连接")),
            _ => None,
        };
    }
    let flag = node.peer_view.flag?;
    Some(match node.peer_view.silent_for {
        Some(time) => tr!("{flag}, silent for {}", "{flag}，已有 {} 没有回复", roughly(time)),
        None => flag.into(),
    })
}

fn behind(picture: &Picture, replica: usize) -> String {
    let node = &picture.nodes[replica];
    if node.field("role") != Some("slave") {
        return String::new();
    }
    if node.is_syncing() {
        return tr!("syncing", "正在同步");
    }
    if node.has_restarted() {
        return tr!("never linked", "从未连上");
    }
    if picture.is_in_sync(replica) {
        let master = picture.followed(replica).and_then(|master| picture.nodes[master].offset());
        let Some((ahead, own)) = master.zip(node.offset()) else { return UNKNOWN.into() };
        return format!("{} B", grouped(ahead.saturating_sub(own).max(0)));
    }
    match node.time_apart() {
        Some(time) if node.is_link_down() => tr!("no link for {}", "已断开 {}", roughly(time)),
        Some(time) => tr!("no news for {}", "{} 没有消息", roughly(time)),
        None if node.is_link_down() => tr!("no link", "已断开"),
        None => String::new(),
    }
}

/// Rounds a time down to its largest unit of which it has at least two.
pub(super) fn roughly(time: Dur) -> String {
    let seconds = time.as_ms() / 1000;
    let units = [(86_400, "d"), (3600, "h"), (60, "min")];
    let (size, unit) = units.into_iter().find(|(size, _)| seconds >= 2 * size).unwrap_or((1, "s"));
    format!("{} {unit}", seconds / size)
}

fn persistence(node: &PicturedNode) -> String {
    match (node.field("aof_enabled"), node.field("save")) {
        (Some("1"), _) => "AOF".into(),
        (Some(_), Some("")) => tr!("nothing", "无"),
        (Some(_), Some(_)) => "RDB".into(),
        (Some(_), None) => tr!("no AOF", "无 AOF"),
        (None, _) => String::new(),
    }
}
