//! The outages of a run, as `run` and `explain` print them.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use crate::explain::grounds::{Ground, grounds};
use crate::explain::outage::{self, describe_ground, stalls_sentence, why_on_replica, why_stuck};
use crate::explain::summary::Summary;
use engine::base::tr;
use engine::service::{MIN_OUTAGE, Outage, Span};
use engine::world::World;
use slot::SLOTS;
use support::{Cell, Column, Order as _, Report, Table, Tone, counted, grouped};

/// The number of outages, and of times with two masters, that get a row without `-v`.
const MAX_ROWS: usize = 3;
/// The number of causes that get a row without `-v`: of a single outage, and of one among several.
const MAX_CAUSES_ALONE: usize = 4;
const MAX_CAUSES: usize = 2;
/// The maximum number of rows with `-v`.
const MAX_VERBOSE_ROWS: usize = 50;

struct OutageRow {
    span: Span,
    slots: String,
    cause: String,
    /// The rows of its causes, if it has several.
    parts: Vec<OutageRow>,
}

impl OutageRow {
    fn new(span: Span, cause: String) -> OutageRow {
        OutageRow { span, slots: String::new(), cause, parts: Vec::new() }
    }

    fn of_outage(w: &World, outage: &Outage, most: usize) -> OutageRow {
        let slots = extent(outage);
        let row = |ground: &Ground| OutageRow::new(ground.span, describe_ground(w, outage, ground));
        let mut grounds = grounds(w, outage);
        if let [only] = &grounds[..] {
            return OutageRow { span: outage.span, slots, ..row(only) };
        }
        let cause = tr!("an outage; its main causes:", "一次不可用，主要原因：");
        grounds.order_by_key(|ground| Reverse(ground.span.length()));
        grounds.truncate(most);
        grounds.order_by_key(|ground| ground.span.from);
        let parts = grounds.iter().map(row).collect();
        OutageRow { span: outage.span, slots, cause, parts }
    }

    fn add_to(self, table: &mut Table, w: &World, tone: Tone) {
        let from = self.span.from.since(w.formed_at.unwrap_or_default()).readable();
        let length = self.span.length().readable();
        let length = if self.span.is_over { length } else { format!("≥{length}") };
        let mut cells = vec![Cell::new(Tone::Dim, from), Cell::new(tone, length)];
        if w.is_cluster() {
            cells.push(self.slots.into());
        }
        cells.push(Cell::new(tone, self.cause));
        table.row(cells);
        for part in self.parts {
            OutageRow { cause: format!("- {}", part.cause), ..part }.add_to(table, w, Tone::Dim);
        }
    }
}

/// Adds a row for each of the longest outages and times with two masters.
pub(super) fn add_table(report: &mut Report, w: &World, summary: &Summary) {
    let most = if report.is_verbose() { MAX_VERBOSE_ROWS } else { MAX_ROWS };
    let all =
        summary.account.availability.outages.len() + summary.account.availability.splits().count();
    let mut columns =
        vec![Column::right(tr!("from", "开始")), Column::right(tr!("lasted", "时长"))];
    if w.is_cluster() {
        columns.push(Column::right(tr!("slots down", "不可用的槽")));
    }
    let last_column = columns.len();
    columns.push(Column::left(tr!("cause", "原因")));
    let mut table = Table::new(columns);
    let most_causes = match all {
        _ if report.is_verbose() => MAX_VERBOSE_ROWS,
        1 => MAX_CAUSES_ALONE,
        _ => MAX_CAUSES,
    };
    for row in longest_rows(w, summary, most, most_causes) {
        row.add_to(&mut table, w, Tone::Plain);
    }
    if all > most {
        let others = counted(all - most, "shorter one", "次较短的");
        let mut cells = vec![Cell::default(); last_column];
        cells.push(Cell::new(Tone::Dim, tr!("and {others}", "另有 {others}")));
        table.row(cells);
    }
    report.blank();
    report.table(table);
    report.blank();
}

/// Returns at most `most` rows in chronological order. Times that are not over count as longest.
fn longest_rows(w: &World, summary: &Summary, most: usize, most_causes: usize) -> Vec<OutageRow> {
    let rank = |span: Span| (span.is_over, Reverse(span.length()));
    let mut outages = Vec::from_iter(&summary.account.availability.outages);
    outages.order_by_key(|outage| rank(outage.span));
    let mut rows = Vec::new();
    for outage in outages.iter().take(most) {
        rows.push(OutageRow::of_outage(w, outage, most_causes));
    }
    for time in summary.account.availability.splits() {
        let masters = outage::names(w, &time.masters);
        let cause = tr!("rival masters: {masters}", "并存的主节点：{masters}");
        rows.push(OutageRow::new(time.span, cause));
    }
    rows.order_by_key(|row| rank(row.span));
    rows.truncate(most);
    rows.order_by_key(|row| row.span.from);
    rows
}

/// Says how many slots were down for the longest time, and the most that were, or else the next
/// most common number. Similar numbers are left out.
fn extent(outage: &Outage) -> String {
    let number =
        |slots| if slots == SLOTS { tr!("all", "全部") } else { grouped(u64::from(slots)) };
    let mut times =
        Vec::from_iter(outage.time_by_slots.iter().map(|(&slots, &time)| (slots, time)));
    times.order_by_key(|&(_, time)| Reverse(time));
    let (usual, _) = times.remove(0);
    times.retain(|&(slots, time)| time >= MIN_OUTAGE && slots.abs_diff(usual) > usual / 10);
    let most = times.iter().filter(|&&(slots, _)| slots > usual).max();
    let common = times.first().filter(|&&(_, time)| time * 10 >= outage.span.length());
    let usual = number(usual);
    match most.or(common) {
        Some(&(other, _)) => tr!("{usual}, sometimes {}", "{usual}，一度 {}", number(other)),
        None => usual,
    }
}

/// Adds what else clients met: stalls, and why some were stuck.
pub(super) fn add_clients(report: &mut Report, w: &World, summary: &Summary) {
    if let Some(sentence) = stalls_sentence(&summary.account.availability) {
        report.text(sentence);
    }
    let mut by_setback: BTreeMap<_, Vec<_>> = BTreeMap::new();
    // In a gap that is mostly an outage, the usual setback is the outage's.
    for stuck in summary.account.stuck.iter().filter(|it| it.own_part * 3 >= it.span.length()) {
        by_setback.entry(stuck.setback).or_default().push(stuck.client);
    }
    for (setback, mut clients) in by_setback {
        clients.sort();
        report.text(why_stuck(w, &clients, setback));
    }
    let most = if report.is_verbose() { MAX_VERBOSE_ROWS } else { 1 };
    for why in summary.account.stuck.iter().filter_map(|stuck| why_on_replica(w, stuck)).take(most)
    {
        report.text(why);
    }
}
