//! The clients' writes in the report of a run.

use std::cmp::Reverse;

use crate::account::Account;
use engine::base::{Dur, Localized, localized, tr};
use engine::check::Ledger;
use engine::check::recovery::{Recovery, recovery};
use engine::world::World;
use support::{Column, Order as _, Report, Table, counted, grouped};

/// The number of clients that get a row without `-v`.
const MAX_CLIENTS: usize = 3;

/// When a column of counts is shown.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Visibility {
    Always,
    UnlessZero,
    Verbose,
}

struct CountColumn {
    title: Localized,
    visibility: Visibility,
    count: fn(&Ledger) -> u64,
}

const fn column(
    title: Localized,
    visibility: Visibility,
    count: fn(&Ledger) -> u64,
) -> CountColumn {
    CountColumn { title, visibility, count }
}

static COLUMNS: [CountColumn; 12] = [
    column(localized("sent", "发送"), Visibility::Always, |c| c.sent),
    column(localized("acknowledged", "已确认"), Visibility::Always, |c| c.acked),
    column(localized("kept", "保留"), Visibility::Verbose, |c| c.kept),
    column(localized("lost", "丢失"), Visibility::Always, |c| c.lost),
    column(localized("unavailable", "无法访问"), Visibility::UnlessZero, |c| c.unserved),
    column(localized("refused", "被拒绝"), Visibility::Always, |c| c.refused),
    column(localized("unknown", "结果不明"), Visibility::UnlessZero, |c| c.unknown),
    column(localized("pending", "等待中"), Visibility::UnlessZero, |c| c.pending),
    column(localized("dropped", "未发出"), Visibility::UnlessZero, |c| c.dropped),
    column(localized("reads", "读取"), Visibility::UnlessZero, |c| c.reads),
    column(localized("failed reads", "读取失败"), Visibility::UnlessZero, |c| c.failed_reads),
    column(localized("stale reads", "读到旧值"), Visibility::UnlessZero, |c| c.stale_reads),
];

struct ClientWrites {
    name: String,
    ledger: Ledger,
    /// `None` if no write has succeeded.
    longest_gap: Option<Dur>,
}

impl ClientWrites {
    fn gap_text(&self) -> String {
        match self.longest_gap {
            Some(gap) => gap.readable(),
            None if self.ledger.sent > 0 => tr!("whole run", "全程"),
            None => String::new(),
        }
    }
}

pub(super) struct Writes {
    all: Ledger,
    clients: Vec<ClientWrites>,
    has_lost_commands: bool,
    /// Otherwise the gaps only show how often the clients write.
    has_trouble: bool,
}

impl Writes {
    pub fn of(w: &World, account: &Account) -> Writes {
        let all = account.writes.total();
        let mut clients = Vec::new();
        for client in &account.writes.clients {
            let ledger = client.ledger.clone();
            if ledger.sent + ledger.reads + ledger.failed_reads > 0 {
                let name = w.names.host_name(client.host).into();
                clients.push(ClientWrites { name, ledger, longest_gap: client.gap_length() });
            }
        }
        let has_lost_commands = account.writes.lost() > all.lost;
        let has_trouble = !account.availability.outages.is_empty()
            || !account.stuck.is_empty()
            || all.failed() > 0;
        Writes { all, clients, has_lost_commands, has_trouble }
    }

    pub fn has_losses(&self) -> bool {
        self.all.lost > 0
    }

    /// Says what became of the writes. `None` if no client writes, or if the verdict has losses.
    pub fn sentence(&self, w: &World) -> Option<String> {
        let Ledger { sent, acked, lost, unserved, .. } = self.all;
        if sent == 0 || lost > 0 || self.has_lost_commands {
            return None;
        }
        Some(if acked == 0 {
            tr!("No write was acknowledged.", "没有写入得到确认。")
        } else if unserved > 0 {
            let are = if unserved == 1 { "is" } else { "are" };
            let writes = counted(unserved, "acknowledged write", "次已确认的写入");
            tr!("{writes} {are} unavailable.", "有 {writes}无法访问。")
        } else if !matches!(recovery(w), Recovery::Complete | Recovery::ClientsWaiting) {
            tr!("No write was lost before the run ended.", "到运行结束时还没有写入丢失。")
        } else {
            tr!("No acknowledged write was lost.", "已确认的写入没有丢失。")
        })
    }

    /// Adds a row for each client or, if there are many, for those that suffered most.
    pub fn add_clients(&self, report: &mut Report) {
        let mut clients: Vec<&ClientWrites> = self.clients.iter().collect();
        let is_capped = !report.is_verbose() && clients.len() > MAX_CLIENTS + 1;
        if is_capped {
            clients
                .order_by_key(|c| Reverse((c.ledger.lost, c.longest_gap.is_none(), c.longest_gap)));
            clients.truncate(MAX_CLIENTS);
        }
        let counts = self.shown_columns(report);
        let mut columns = vec![Column::left(tr!("client", "客户端"))];
        columns.extend(counts.iter().map(|column| Column::right(column.title.to_string())));
        let has_gaps = self.has_trouble || report.is_verbose();
        columns.extend(has_gaps.then(|| Column::right(tr!("longest gap", "最长中断"))));
        let mut table = Table::new(columns);
        for client in clients {
            let mut row = count_cells(&client.name, &client.ledger, &counts);
            row.extend(has_gaps.then(|| client.gap_text()));
            table.row(row);
        }
        if is_capped || (report.is_verbose() && self.clients.len() > 1) {
            let name = tr!("all {}", "全部 {} 个", grouped(self.clients.len()));
            table.row(count_cells(&name, &self.all, &counts));
        }
        report.blank();
        report.table(table);
        report.blank();
    }

    fn shown_columns(&self, report: &Report) -> Vec<&'static CountColumn> {
        let is_shown = |column: &&CountColumn| match column.visibility {
            Visibility::Always => true,
            Visibility::UnlessZero => (column.count)(&self.all) > 0,
            Visibility::Verbose => report.is_verbose(),
        };
        COLUMNS.iter().filter(is_shown).collect()
    }
}

/// Returns the name of a row, followed by its counts.
fn count_cells(name: &str, ledger: &Ledger, columns: &[&CountColumn]) -> Vec<String> {
    let mut cells = vec![name.to_string()];
    cells.extend(columns.iter().map(|column| grouped((column.count)(ledger))));
    cells
}
