//! The outages of a run, as `run` and `explain` print them for people and for programs.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use serde::Serialize;

use super::causes::FaultJson;
use super::json::{ms, names, since_formed};
use crate::analysis::account::Account;
use crate::analysis::explain::episodes::{Blame, Episode};
use crate::analysis::explain::grounds::{Ground, grounds};
use crate::analysis::explain::outage::{
    self, describe_ground, stalls_sentence, why_on_replica, why_stuck,
};
use crate::analysis::explain::summary::Summary;
use crate::slot::SLOTS;
use crate::support::report::{Cell, Column, Report, Table, Tone, counted, grouped};
use engine::base::tr;
use engine::service::{MIN_OUTAGE, Outage, Reason, Span};
use engine::world::World;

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
        grounds.sort_by_key(|ground| Reverse(ground.span.length()));
        grounds.truncate(most);
        grounds.sort_by_key(|ground| ground.span.from);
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
    outages.sort_by_key(|outage| rank(outage.span));
    let mut rows = Vec::new();
    for outage in outages.iter().take(most) {
        rows.push(OutageRow::of_outage(w, outage, most_causes));
    }
    for time in summary.account.availability.splits() {
        let masters = outage::names(w, &time.masters);
        let cause = tr!("rival masters: {masters}", "并存的主节点：{masters}");
        rows.push(OutageRow::new(time.span, cause));
    }
    rows.sort_by_key(|row| rank(row.span));
    rows.truncate(most);
    rows.sort_by_key(|row| row.span.from);
    rows
}

/// Says how many slots were down for the longest time, and the most that were, or else the next
/// most common number. Similar numbers are left out.
fn extent(outage: &Outage) -> String {
    let number =
        |slots| if slots == SLOTS { tr!("all", "全部") } else { grouped(u64::from(slots)) };
    let mut times =
        Vec::from_iter(outage.time_by_slots.iter().map(|(&slots, &time)| (slots, time)));
    times.sort_by_key(|&(_, time)| Reverse(time));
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

/// When the service was down. Times are ms since the deployment was formed.
#[derive(Serialize)]
pub(super) struct ServiceJson<'a> {
    /// The longest outage so far, or 0.
    outage_ms: f64,
    /// The sum of all outages.
    downtime_ms: f64,
    /// The outages, in chronological order.
    outages: Vec<OutageJson<'a>>,
    /// The times in which only forks held writes up.
    stalls: Vec<StallJson<'a>>,
    /// The times in which two masters accepted writes to one slot.
    two_masters: Vec<TwoMastersJson<'a>>,
    /// The clients that went without writes for much longer than the servers were down.
    stuck_clients: Vec<StuckJson<'a>>,
}

#[derive(Serialize)]
struct OutageJson<'a> {
    /// When it began.
    from_ms: f64,
    /// When it ended; null if it had not when the run ended.
    to_ms: Option<f64>,
    /// The slots that were affected at any time, as ranges. Outside a cluster, these are all.
    slots: String,
    /// The clients that were affected at any time.
    clients: Vec<&'a str>,
    /// What was wrong with each master, in the order in which it began.
    causes: Vec<CauseJson<'a>>,
}

#[derive(Serialize)]
struct CauseJson<'a> {
    /// The node that was last the master of the slots.
    master: &'a str,
    /// `down`, `frozen`, `busy`, `cut-off`, `resigned`, `paused`, `broken-migration`, `refuses` or
    /// `unannounced`.
    reason: &'static str,
    /// With `refuses`, the code of the error, such as `NOREPLICAS`.
    error: Option<&'static str>,
    /// When it began.
    from_ms: f64,
    /// When it ended; null if it had not when the run ended.
    to_ms: Option<f64>,
    /// The faults and commands that it [needs](run.md#causes).
    faults: Vec<FaultJson<'a>>,
}

#[derive(Serialize)]
struct StallJson<'a> {
    /// When it began.
    from_ms: f64,
    /// When it ended; null if it had not when the run ended.
    to_ms: Option<f64>,
    /// The masters that forked.
    masters: Vec<&'a str>,
}

#[derive(Serialize)]
struct TwoMastersJson<'a> {
    /// When it began.
    from_ms: f64,
    /// When it ended; null if it had not when the run ended.
    to_ms: Option<f64>,
    /// The masters.
    masters: Vec<&'a str>,
    /// For how much of that time clients could reach the one that had been replaced.
    in_reach_ms: f64,
}

#[derive(Serialize)]
struct StuckJson<'a> {
    /// The client.
    client: &'a str,
    /// When the gap began in which it was stuck.
    from_ms: f64,
    /// When that gap ended; null if it had not when the run ended.
    to_ms: Option<f64>,
    /// For how much of it its writes failed or waited, although the servers accepted writes.
    own_part_ms: f64,
    /// What the client met, as a sentence. `explain` finds the settings that would have helped.
    why: String,
}

impl ServiceJson<'_> {
    /// Must be called in English.
    pub fn of<'a>(w: &'a World, account: &Account, blame: &Blame) -> ServiceJson<'a> {
        let availability = &account.availability;
        let mut two_masters = Vec::new();
        for time in &availability.two_masters {
            let (from_ms, to_ms) = ends(w, time.span);
            let masters = names(w, &time.masters);
            two_masters.push(TwoMastersJson {
                from_ms,
                to_ms,
                masters,
                in_reach_ms: ms(time.in_reach),
            });
        }
        let mut stuck_clients = Vec::new();
        for stuck in &account.stuck {
            let (from_ms, to_ms) = ends(w, stuck.span);
            stuck_clients.push(StuckJson {
                client: w.names.host_name(stuck.client),
                from_ms,
                to_ms,
                own_part_ms: ms(stuck.own_part),
                why: why_stuck(w, &[stuck.client], stuck.setback),
            });
        }
        ServiceJson {
            outage_ms: availability.longest_outage().map_or(0.0, |outage| ms(outage.span.length())),
            downtime_ms: ms(availability.downtime()),
            outages: availability
                .outages
                .iter()
                .map(|outage| outage_json(w, outage, blame))
                .collect(),
            stalls: availability.stalls.iter().map(|stall| stall_json(w, stall)).collect(),
            two_masters,
            stuck_clients,
        }
    }
}

fn stall_json<'a>(w: &'a World, stall: &Outage) -> StallJson<'a> {
    let (from_ms, to_ms) = ends(w, stall.span);
    let masters = names(w, stall.causes.iter().map(|(cause, _)| &cause.master));
    StallJson { from_ms, to_ms, masters }
}

fn outage_json<'a>(w: &'a World, outage: &Outage, blame: &Blame) -> OutageJson<'a> {
    let mut causes = Vec::new();
    for &(cause, span) in &outage.causes {
        let (from_ms, to_ms) = ends(w, span);
        let (reason, error) = match cause.reason {
            Reason::Down => ("down", None),
            Reason::Frozen => ("frozen", None),
            Reason::Busy => ("busy", None),
            Reason::CutOff => ("cut-off", None),
            Reason::Resigned => ("resigned", None),
            Reason::Paused => ("paused", None),
            Reason::BrokenMigration => ("broken-migration", None),
            Reason::Refuses(refusal) => ("refuses", refusal.code()),
            Reason::Unannounced => ("unannounced", None),
        };
        let master = w.names.host_name(cause.master);
        let faults = FaultJson::all(w, blame.of(Episode::outage(w, cause, span)));
        causes.push(CauseJson { master, reason, error, from_ms, to_ms, faults });
    }
    let (from_ms, to_ms) = ends(w, outage.span);
    let slots = outage.slots.to_string();
    OutageJson { from_ms, to_ms, slots, clients: names(w, outage.clients.keys()), causes }
}

fn ends(w: &World, span: Span) -> (f64, Option<f64>) {
    (since_formed(w, span.from), span.is_over.then(|| since_formed(w, span.to)))
}
