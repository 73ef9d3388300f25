//! The results of both runs, in the words and numbers of `slotscope run` and `slotscope lab`.

use std::sync::Arc;

use super::{ResultRow, ResultTable, names::RunName, survey::RunSummary};
use crate::player::stage::Span;
use crate::player::{ink::Ink, totals::Totals};
use engine::base::{Dur, tr};
use engine::check::Ledger;
use support::grouped;

pub(super) fn so_far(names: &[RunName; 2], totals: &[Arc<Totals>; 2]) -> ResultTable {
    table(tr!("So far", "到目前为止"), names, [&totals[0], &totals[1]])
}

pub(super) fn at_the_end(names: &[RunName; 2], [first, second]: &[RunSummary; 2]) -> ResultTable {
    let cut_short = [first, second].into_iter().find(|run| run.is_cut_short());
    let title = match cut_short {
        Some(run) if first.end == second.end => {
            let end = Dur(run.end as u64).rounded();
            tr!("At the end ({end})", "结束时（{end}）")
        }
        _ => tr!("At the end", "结束时"),
    };
    let mut table = table(title, names, [&first.totals, &second.totals]);
    // What a run that is still down has cost depends on how long it was.
    let is_open = cut_short.is_some() || first.totals.is_down() || second.totals.is_down();
    if is_open && first.end != second.end {
        table.columns.push(tr!("ends at", "结束于"));
        for (row, run) in table.rows.iter_mut().zip([first, second]) {
            row.cells.push(Span::new(Dur(run.end as u64).rounded(), Ink::Faint));
        }
    }
    table
}

fn table(title: String, names: &[RunName; 2], totals: [&Totals; 2]) -> ResultTable {
    let outage = if totals.iter().any(|totals| totals.outages.len() > 1) {
        tr!("longest outage", "最长不可用")
    } else {
        tr!("outage", "不可用时间")
    };
    let columns = vec![
        outage,
        tr!("failed requests", "失败的请求"),
        tr!("lost writes", "丢失的写入"),
        tr!("failovers", "故障转移"),
    ];
    let row =
        |(name, totals): (&RunName, _)| ResultRow { name: name.row.clone(), cells: cells(totals) };
    let mut table =
        ResultTable { title, columns, rows: names.iter().zip(totals).map(row).collect() };
    if totals.iter().any(|totals| totals.writes.total().stale_reads > 0) {
        table.columns.push(tr!("stale reads", "读到旧值"));
        for (row, totals) in table.rows.iter_mut().zip(totals) {
            let Ledger { reads, stale_reads, .. } = totals.writes.total();
            row.cells.push(count(stale_reads, reads > 0, Ink::Text));
        }
    }
    table
}

fn cells(totals: &Totals) -> Vec<Span> {
    let longest = longest_outage(totals).rounded();
    let outage = if totals.is_down() {
        Span::new(format!("≥{longest}"), Ink::Warn)
    } else {
        Span::new(longest, Ink::Text)
    };
    vec![
        outage,
        count(totals.failed(), totals.has_writes(), Ink::Text),
        count(
            totals.lost(),
            totals.has_writes(),
            if totals.lost() > 0 { Ink::Bad } else { Ink::Text },
        ),
        Span::new(totals.takeovers.len().to_string(), Ink::Text),
    ]
}

fn count(count: u64, is_measured: bool, ink: Ink) -> Span {
    if is_measured {
        Span::new(grouped(count), ink)
    } else {
        Span::new(tr!("not measured", "未测量"), Ink::Faint)
    }
}

pub(super) fn longest_outage(totals: &Totals) -> Dur {
    totals.longest_outage().map_or(Dur::ZERO, |span| span.length())
}
