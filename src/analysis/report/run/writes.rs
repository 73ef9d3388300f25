//! The clients' writes in the report of a run.

use std::cmp::Reverse;

use crate::analysis::explain::summary::Summary;
use crate::support::report::{Column, Report, Table, counted, grouped};
use engine::base::{Dur, Localized, localized, tr};
use engine::check::recovery::{Recovery, recovery};
use engine::check::{self, Ledger, Outcome};
use engine::world::World;

/// The number of clients that get a row without `-v`.
const MAX_CLIENTS: usize = 3;

/// When a column of counts is shown.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Visibility {
    Always,
    UnlessZero,
    Verbose,
}

/// What became of the commands of one client or of all.
#[derive(Default)]
struct CommandFates {
    ledger: Ledger,
    dropped: u64,
    failed_reads: u64,
}

impl CommandFates {
    fn of(outcome: &Outcome, name: Option<&str>) -> CommandFates {
        let w = &outcome.world;
        let ledger = check::ledger::ledger_of_client(w, &outcome.book, name);
        let mut commands = CommandFates { ledger, ..CommandFates::default() };
        for (host, client) in check::ledger::clients(w) {
            if let Some(app) = client.app()
                && name.is_none_or(|name| name == w.names.host_name(host))
            {
                commands.dropped += app.history.counts.dropped;
                commands.failed_reads += app.history.counts.reads_failed;
            }
        }
        commands
    }

    /// Returns the number of writes that have no outcome yet.
    fn pending(&self) -> u64 {
        let Ledger { sent, acked, refused, unknown, .. } = self.ledger;
        sent.saturating_sub(acked + refused + unknown)
    }
}

struct CountColumn {
    title: Localized,
    visibility: Visibility,
    count: fn(&CommandFates) -> u64,
}

const fn column(
    title: Localized,
    visibility: Visibility,
    count: fn(&CommandFates) -> u64,
) -> CountColumn {
    CountColumn { title, visibility, count }
}

static COLUMNS: [CountColumn; 12] = [
    column(localized("sent", "发送"), Visibility::Always, |c| c.ledger.sent),
    column(localized("acknowledged", "已确认"), Visibility::Always, |c| c.ledger.acked),
    column(localized("kept", "保留"), Visibility::Verbose, |c| c.ledger.kept),
    column(localized("lost", "丢失"), Visibility::Always, |c| c.ledger.lost),
    column(localized("unavailable", "无法访问"), Visibility::UnlessZero, |c| c.ledger.unserved),
    column(localized("refused", "被拒绝"), Visibility::Always, |c| c.ledger.refused),
    column(localized("unknown", "结果不明"), Visibility::UnlessZero, |c| c.ledger.unknown),
    column(localized("pending", "等待中"), Visibility::UnlessZero, CommandFates::pending),
    column(localized("dropped", "未发出"), Visibility::UnlessZero, |c| c.dropped),
    column(localized("reads", "读取"), Visibility::UnlessZero, |c| c.ledger.reads),
    column(localized("failed reads", "读取失败"), Visibility::UnlessZero, |c| c.failed_reads),
    column(localized("stale reads", "读到旧值"), Visibility::UnlessZero, |c| {
        c.ledger.stale_reads
    }),
];

struct ClientWrites {
    name: String,
    commands: CommandFates,
    /// `None` if no write has succeeded.
    longest_gap: Option<Dur>,
}

impl ClientWrites {
    fn gap_text(&self) -> String {
        match self.longest_gap {
            Some(gap) => gap.readable(),
            None if self.commands.ledger.sent > 0 => tr!("whole run", "全程"),
            None => String::new(),
        }
    }
}

pub(super) struct Writes {
    all: CommandFates,
    clients: Vec<ClientWrites>,
    has_lost_commands: bool,
    /// Otherwise the gaps only show how often the clients write.
    has_trouble: bool,
}

impl Writes {
    pub fn of(outcome: &Outcome, summary: &Summary) -> Writes {
        let w = &outcome.world;
        let all = CommandFates::of(outcome, None);
        let mut clients = Vec::new();
        for (host, longest_gap) in check::ledger::longest_gaps(w) {
            let name = w.names.host_name(host);
            let commands = CommandFates::of(outcome, Some(name));
            if commands.ledger.sent > 0 || commands.ledger.reads > 0 {
                clients.push(ClientWrites { name: name.into(), commands, longest_gap });
            }
        }
        let has_lost_commands = !outcome.book.lost_commands(w).is_empty();
        let has_trouble = !summary.availability.outages.is_empty()
            || !summary.stuck.is_empty()
            || all.ledger.refused + all.ledger.unknown + all.dropped > 0;
        Writes { all, clients, has_lost_commands, has_trouble }
    }

    pub fn has_losses(&self) -> bool {
        self.all.ledger.lost > 0
    }

    /// Says what became of the writes. `None` if no client writes, or if the verdict has losses.
    pub fn sentence(&self, w: &World) -> Option<String> {
        let Ledger { sent, acked, lost, unserved, .. } = self.all.ledger;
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
            clients.sort_by_key(|c| {
                Reverse((c.commands.ledger.lost, c.longest_gap.is_none(), c.longest_gap))
            });
            clients.truncate(MAX_CLIENTS);
        }
        let counts = self.shown_columns(report);
        let mut columns = vec![Column::left(tr!("client", "客户端"))];
        columns.extend(counts.iter().map(|column| Column::right(column.title.to_string())));
        let has_gaps = self.has_trouble || report.is_verbose();
        columns.extend(has_gaps.then(|| Column::right(tr!("longest gap", "最长中断"))));
        let mut table = Table::new(columns);
        for client in clients {
            let mut row = count_cells(&client.name, &client.commands, &counts);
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
fn count_cells(name: &str, commands: &CommandFates, columns: &[&CountColumn]) -> Vec<String> {
    let mut cells = vec![name.to_string()];
    cells.extend(columns.iter().map(|column| grouped((column.count)(commands))));
    cells
}
