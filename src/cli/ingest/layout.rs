//! The spacing and the formats of times that all parts of the report share.

use engine::base::tr;
use engine::trace::log::Date;
use engine::trace::read::is_without_year;
use operate::time_of_day;
use support::Report;

/// Whether the report has to leave out details to fit a screen.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Room {
    Enough,
    Tight,
}

impl Room {
    /// Adds an empty line if there is room for it.
    pub fn add_blank(self, report: &mut Report) {
        if self == Room::Enough {
            report.blank();
        }
    }
}

/// Formats the date part of a timestamp, including the year if the logs have one.
pub(super) fn format_date(clock: u64) -> String {
    let date = Date(clock).to_string();
    let pattern = if is_without_year(clock) { "DD Mon" } else { "DD Mon YYYY" };
    date[..pattern.len()].to_string()
}

/// Formats a timestamp as Redis does, and as `--from` accepts it.
pub(super) fn format_timestamp(clock: u64) -> String {
    format!("{} {}", format_date(clock), time_of_day(clock))
}

pub(super) fn format_span((first, last): (u64, u64)) -> String {
    let end = if format_date(first) == format_date(last) {
        time_of_day(last)
    } else {
        format_timestamp(last)
    };
    tr!("{} to {end}", "{} 至 {end}", format_timestamp(first))
}
