//! Converts between dates and days since 1 January 1970.
//!
//! The crate `time` ends with the year 9999, but a host's clock can be set to any value. The
//! calendar repeats every 400 years, so only dates of the first such cycle are passed to the crate.

use time::{Date, Month, UtcDateTime};

const EPOCH_YEAR: u64 = 1970;
const EPOCH_JULIAN_DAY: i32 = UtcDateTime::UNIX_EPOCH.to_julian_day();
const CYCLE_YEARS: u64 = 400;
const CYCLE_DAYS: u64 = 146_097;

pub(super) const MONTHS: [&str; 12] =
    ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"];
const WEEKDAYS: [&str; 7] = ["Mon", "Tue", "Wed", "Thu", "Fri", "Sat", "Sun"];

/// A date, with the abbreviations that Redis prints.
pub(super) struct CalendarDate {
    pub year: u64,
    pub month: &'static str,
    pub day: u8,
    pub weekday: &'static str,
}

impl CalendarDate {
    /// Returns the date that is this number of days after 1 January 1970.
    pub fn of(days: u64) -> CalendarDate {
        let julian_day = EPOCH_JULIAN_DAY + (days % CYCLE_DAYS) as i32;
        let date = Date::from_julian_day(julian_day).expect("a day of the first cycle");
        CalendarDate {
            year: date.year() as u64 + days / CYCLE_DAYS * CYCLE_YEARS,
            month: MONTHS[date.month() as usize - 1],
            day: date.day(),
            weekday: WEEKDAYS[usize::from(date.weekday().number_days_from_monday())],
        }
    }
}

/// Returns the number of days from 1 January 1970 to a later date. Months and days count from 1,
/// and a day after the end of its month lies in the next one.
pub(super) const fn days_since_epoch(year: u64, month: u64, day: u64) -> u64 {
    let cycles = (year - EPOCH_YEAR) / CYCLE_YEARS;
    let year = (year - cycles * CYCLE_YEARS) as i32;
    let month = Month::January.nth_next(month as u8 - 1);
    let Ok(first) = Date::from_calendar_date(year, month, 1) else {
        panic!("every month of the first cycle has a first day");
    };
    cycles * CYCLE_DAYS + (first.to_julian_day() - EPOCH_JULIAN_DAY) as u64 + day - 1
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn dates_go_on_after_the_year_9999() {
        assert_eq!(days_since_epoch(10_000, 1, 1), 2_932_897);
        let date = CalendarDate::of(2_932_897);
        assert_eq!((date.weekday, date.day, date.month, date.year), ("Sat", 1, "Jan", 10_000));
    }

    #[test]
    fn a_day_after_the_end_of_its_month_lies_in_the_next_one() {
        assert_eq!(days_since_epoch(2026, 2, 31), days_since_epoch(2026, 3, 3));
    }
}
