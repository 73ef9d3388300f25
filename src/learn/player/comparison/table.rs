//! The results of both runs, in the words and numbers of `slotscope run` and `slotscope lab`.

use std::sync::Arc;

use super::{ResultRow, ResultTable, names::RunName, survey::RunSummary};
use crate::learn::player::stage::{Span, format_clock};
use crate::learn::player::{ink::Ink, text::about, totals::Totals};
use crate::support::report::grouped;
use engine::base::{Dur, tr};

pub(super) fn so_far(names: &[RunName; 2], totals: &[Arc<Totals>; 2]) -> ResultTable {
    table(tr!("So far", "到目前为止"), names, [&totals[0], &totals[1]])
}

/// `shown_to` is the end of the scale, which may lie beyond the end of the scenario.
pub(super) fn at_the_end(
    names: &[RunName; 2],
    [first, second]: &[RunSummary; 2],
    shown_to: i64,
) -> ResultTable {
    let is_cut_short = |run: &RunSummary| run.end < shown_to && run.last_news > Some(run.end);
    let cut_short = [first, second].into_iter().find(|run| is_cut_short(run));
    let title = match cut_short {
        Some(run) if first.end == second.end => {
            let end = format_clock(run.end);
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
            row.cells.push(Span::new(about(Dur(run.end as u64)), Ink::Faint));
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
        tr!("failed writes", "失败的写入"),
        tr!("lost writes", "丢失的写入"),
        tr!("failovers", "故障转移"),
    ];
    let row =
        |(name, totals): (&RunName, _)| ResultRow { name: name.row.clone(), cells: cells(totals) };
    ResultTable { title, columns, rows: names.iter().zip(totals).map(row).collect() }
}

fn cells(totals: &Totals) -> Vec<Span> {
    let longest = about(longest_outage(totals));
    let outage = if totals.is_down() {
        Span::new(format!("≥{longest}"), Ink::Warn)
    } else {
        Span::new(longest, Ink::Text)
    };
    let writes = |count: u64, ink: Ink| {
        if totals.has_writes() {
            Span::new(grouped(count), ink)
        } else {
            Span::new(tr!("not measured", "未测量"), Ink::Faint)
        }
    };
    vec![
        outage,
        writes(totals.failed(), Ink::Text),
        writes(totals.lost(), if totals.lost() > 0 { Ink::Bad } else { Ink::Text }),
        Span::new(totals.takeovers.len().to_string(), Ink::Text),
    ]
}

pub(super) fn longest_outage(totals: &Totals) -> Dur {
    totals.longest_outage().map_or(Dur::ZERO, |span| span.length())
}
