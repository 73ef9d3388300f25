//! The table of the processes that matter.

use super::deployment::Deployment;
use super::process::{ProcessRow, ProcessState, Saves, rows};
use engine::base::{Dur, tr};
use support::{Cell, Column, Report, Table, Tone, grouped};

/// The number of rows without `-v`.
const MAX_ROWS: usize = 12;

/// One process. The texts are empty if they do not apply.
#[derive(serde::Serialize)]
pub(super) struct ProcessJson {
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
}

pub(super) fn json(deployment: &Deployment) -> Vec<ProcessJson> {
    let processes = rows(deployment).into_iter().map(|row| ProcessJson {
        behind: row.lag.unwrap_or_default(),
        keys: row.keys,
        name: row.name.into(),
        persistence: row.saves.map(saves_text).unwrap_or_default(),
        role: row.role,
        state: state_text(row.state),
        upstream: row.upstream.map(|master| deployment.names(&[master])),
        seen: row.seen,
    });
    processes.collect()
}

pub(super) fn add_to(report: &mut Report, deployment: &Deployment) {
    let mut rows = rows(deployment);
    let all = rows.len();
    if !report.is_verbose() && all > MAX_ROWS {
        if rows.iter().any(|row| row.matters) {
            rows.retain(|row| row.matters);
        }
        rows.truncate(MAX_ROWS);
    }
    report.table(table(deployment, &rows));
    let hidden = all - rows.len();
    if hidden > 0 {
        report.aside(tr!("{} more processes: -v", "另有 {} 个进程：-v", grouped(hidden)));
    }
}

/// Leaves out the columns that would be empty.
fn table(deployment: &Deployment, rows: &[ProcessRow<'_>]) -> Table {
    let has_keys = rows.iter().any(|row| row.keys.is_some());
    let has_lag = rows.iter().any(|row| row.lag.is_some());
    let has_saves = rows.iter().any(|row| row.saves.is_some());
    let mut columns = vec![
        Column::fixed(tr!("process", "进程")),
        Column::left(tr!("role", "角色")),
        Column::left(tr!("state", "状态")),
    ];
    columns.extend(has_keys.then(|| Column::right(tr!("keys", "键数"))));
    columns.extend(has_lag.then(|| Column::left(tr!("behind", "落后"))));
    columns.extend(has_saves.then(|| Column::left(tr!("saves", "持久化"))));
    let mut table = Table::new(columns);
    for row in rows {
        let role = match row.upstream {
            Some(master) if !has_keys && !has_lag => {
                let master = deployment.names(&[master]);
                tr!("replica of {master}", "{master} 的从节点")
            }
            _ => row.role.clone(),
        };
        let tone = if row.state.is_well() { Tone::Plain } else { Tone::Bad };
        let state = row.seen.clone().unwrap_or_else(|| state_text(row.state));
        let mut cells = vec![row.name.into(), role.into(), Cell::new(tone, state)];
        if has_keys {
            cells.push(row.keys.map(grouped).unwrap_or_default().into());
        }
        if has_lag {
            cells.push(row.lag.clone().unwrap_or_default().into());
        }
        if has_saves {
            cells.push(row.saves.map(saves_text).unwrap_or_default().into());
        }
        table.row(cells);
    }
    table
}

fn state_text(state: ProcessState<'_>) -> String {
    match state {
        ProcessState::Up => tr!("up", "正常"),
        ProcessState::NotAsked => tr!("not asked", "未询问"),
        ProcessState::NotListed => tr!("not listed", "未列出"),
        ProcessState::Down => tr!("down", "未运行"),
        ProcessState::Frozen => tr!("frozen", "卡住"),
        ProcessState::Unreachable => tr!("unreachable", "连不上"),
        ProcessState::Silent => tr!("no reply", "无回复"),
        ProcessState::Error(code) => code.into(),
        ProcessState::Paused => tr!("paused", "已暂停"),
        ProcessState::MaybePaused => tr!("paused?", "疑似暂停"),
        ProcessState::NewId => tr!("new id", "新 ID"),
    }
}

fn saves_text(saves: Saves) -> String {
    match saves {
        Saves::Aof => "AOF".into(),
        Saves::Rdb => "RDB".into(),
        Saves::Nothing => tr!("nothing", "无"),
        Saves::NoAof => tr!("no AOF", "无 AOF"),
    }
}

/// Rounds a time down to its largest unit of which it has at least two.
pub(super) fn roughly(time: Dur) -> String {
    let seconds = time.as_ms() / 1000;
    let units = [(86_400, "d"), (3600, "h"), (60, "min")];
    let (size, unit) = units.into_iter().find(|(size, _)| seconds >= 2 * size).unwrap_or((1, "s"));
    format!("{} {unit}", seconds / size)
}
