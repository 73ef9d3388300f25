//! The merged timeline of `slotscope ingest -v`.

use super::layout::format_date;
use crate::cli::output;
use engine::base::{Dur, Error, tr};
use engine::trace::Event;
use engine::trace::text::{Topic, localized_headline};
use operate::{Ingested, time_of_day};
use support::{Cell, Column, Report, Table, Tone};

/// The timeline is laid out in parts of this many rows, because it can have millions.
const TIMELINE_ROWS: usize = 10_000;

/// Prints the report, and then the events of each day with their distance from `zero`.
pub(super) fn show_after(mut report: Report, all: &Ingested, zero: u64) -> Result<(), Error> {
    let events: Vec<&Event> =
        all.trace.events.iter().filter(|e| e.fact.is_main_log_line()).collect();
    for day in events.chunk_by(|a, b| format_date(a.clock) == format_date(b.clock)) {
        report.heading(tr!("Timeline of {}", "{} 的时间线", format_date(day[0].clock)));
        for part in day.chunks(TIMELINE_ROWS) {
            report.table(event_table(part, all, zero));
            if part.len() == TIMELINE_ROWS {
                output::show(&std::mem::replace(&mut report, output::report()))?;
            }
        }
    }
    output::show(&report)
}

/// Lists events with their logged time of day and their distance from `zero`.
fn event_table(events: &[&Event], all: &Ingested, zero: u64) -> Table {
    let mut table =
        Table::new([Column::right(""), Column::right(""), Column::left(""), Column::left("")]);
    for event in events {
        let sign = if event.clock < zero { '-' } else { '+' };
        let text = localized_headline(&event.fact, &all.names);
        table.row([
            Cell::from(time_of_day(event.clock)),
            Cell::new(Tone::Dim, format!("{sign}{}", Dur(event.clock.abs_diff(zero)).readable())),
            Cell::from(Topic::of(&event.fact).mark().to_string()),
            Cell::from(format!("{} {text}", all.names.host_name(event.host))),
        ]);
    }
    table
}
