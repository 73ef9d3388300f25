//! Parses log timestamps in every supported format.

use std::ops::Range;

use crate::trace::calendar::{CalendarDate, MONTHS, days_since_epoch};

const SECOND: u64 = 1_000_000;
const DAY: u64 = 86_400 * SECOND;
const HALF_A_YEAR: u64 = 180 * DAY;
/// A shorter number is not taken as milliseconds since the epoch.
const MIN_MS_DIGITS: usize = 12;

/// Placeholder year for timestamps that have none, as in logs up to Redis 4.0. It is a leap year
/// and predates Redis.
const NO_YEAR: u64 = 2000;
/// The timestamps that are treated as having no year.
const WITHOUT_YEAR: Range<u64> =
    days_since_epoch(NO_YEAR, 1, 1) * DAY..days_since_epoch(NO_YEAR + 9, 1, 1) * DAY;

/// Parses a timestamp into microseconds since the epoch. Supported formats are
/// `23 Nov 2026 09:48:33.119`, the same without a year (up to Redis 4.0), ISO 8601 and milliseconds
/// since the epoch (Valkey), `Sun Mar 1 10:07:00 2026`, and `Mar 1 10:07:00` (syslog). Time zones
/// are ignored, since logs are only compared with each other.
pub fn clock(text: &str) -> Option<u64> {
    if let Some(clock) = parse_usual_format(text.as_bytes()) {
        return Some(clock);
    }
    // No format has more words than this, and an array saves an allocation for each line.
    let mut words = [""; 6];
    let mut count = 0;
    for word in text.split_whitespace() {
        *words.get_mut(count)? = word;
        count += 1;
    }
    let (midnight, time) = match words[..count] {
        [ms] if ms.len() >= MIN_MS_DIGITS && ms.bytes().all(|b| b.is_ascii_digit()) => {
            let us = ms.parse::<u64>().ok()?.checked_mul(1000)?;
            return (us < days_since_epoch(10_000, 1, 1) * DAY).then_some(us);
        }
        [iso] => {
            let (date, time) = iso.split_once('T')?;
            (iso_date(date)?, time)
        }
        [date, time] => (iso_date(date)?, time),
        [day, month, time] if day.starts_with(|c: char| c.is_ascii_digit()) => {
            (named_month_date(NO_YEAR, month, day)?, time)
        }
        [month, day, time] => (named_month_date(NO_YEAR, month, day)?, time),
        [day, month, year, time] | [_, month, day, time, year] => {
            (named_month_date(year.parse().ok()?, month, day)?, time)
        }
        _ => return None,
    };
    midnight.checked_add(time_of_day(time)?)
}

/// Parses `23 Nov 2026 09:48:33.119`. It is by far the most common format, so it has a fast path.
fn parse_usual_format(text: &[u8]) -> Option<u64> {
    let mut rest = text;
    let day = decimal(take_field(&mut rest, 2, b' ')?)?;
    let month = month_number(take_field(&mut rest, 3, b' ')?)?;
    let year = decimal(take_field(&mut rest, 4, b' ')?)?;
    let hour = decimal(take_field(&mut rest, 2, b':')?)?;
    let minute = decimal(take_field(&mut rest, 2, b':')?)?;
    let second = decimal(take_field(&mut rest, 2, b'.')?)?;
    let ms = if rest.len() == 3 { decimal(rest)? } else { return None };
    Some(since_epoch(year, month, day)? + since_midnight(hour, minute, second)? + ms * 1000)
}

/// Removes `len` bytes and the separator after them, and returns those bytes.
fn take_field<'a>(text: &mut &'a [u8], len: usize, separator: u8) -> Option<&'a [u8]> {
    let (field, rest) = text.split_at_checked(len)?;
    *text = rest.strip_prefix(&[separator])?;
    Some(field)
}

/// Parses a few digits.
fn decimal(digits: &[u8]) -> Option<u64> {
    let mut number = 0;
    for &digit in digits {
        number = number * 10 + u64::from(char::from(digit).to_digit(10)?);
    }
    Some(number)
}

/// Returns 1 for `Jan`, and so on.
fn month_number(name: &[u8]) -> Option<u64> {
    Some(MONTHS.iter().position(|month| month.as_bytes() == name)? as u64 + 1)
}

fn named_month_date(year: u64, month: &str, day: &str) -> Option<u64> {
    since_epoch(year, month_number(month.as_bytes())?, day.parse().ok()?)
}

fn iso_date(text: &str) -> Option<u64> {
    let (year, rest) = text.split_once('-')?;
    let (month, day) = rest.split_once('-')?;
    since_epoch(year.parse().ok()?, month.parse().ok()?, day.parse().ok()?)
}

fn since_epoch(year: u64, month: u64, day: u64) -> Option<u64> {
    let is_date =
        (1970..=9999).contains(&year) && (1..=12).contains(&month) && (1..=31).contains(&day);
    is_date.then(|| days_since_epoch(year, month, day) * DAY)
}

/// Allows for a leap second.
fn since_midnight(hour: u64, minute: u64, second: u64) -> Option<u64> {
    let is_time = hour < 24 && minute < 60 && second <= 60;
    is_time.then(|| ((hour * 60 + minute) * 60 + second) * SECOND)
}

/// Parses a time such as `09:48:33`, optionally with a fraction and a time zone. Returns
/// microseconds since midnight, and ignores the time zone.
fn time_of_day(text: &str) -> Option<u64> {
    let time = &text[..text.find(['Z', '+', '-']).unwrap_or(text.len())];
    let (whole, fraction) = time.split_once(['.', ',']).unwrap_or((time, ""));
    let (hour, rest) = whole.split_once(':')?;
    let (minute, second) = rest.split_once(':')?;
    let number = |digits: &str| if digits.len() <= 2 { digits.parse().ok() } else { None };
    Some(since_midnight(number(hour)?, number(minute)?, number(second)?)? + microseconds(fraction)?)
}

/// Parses the digits after a decimal point.
fn microseconds(fraction: &str) -> Option<u64> {
    if !fraction.bytes().all(|byte| byte.is_ascii_digit()) {
        return None;
    }
    let mut digits = [b'0'; 6];
    for (to, digit) in digits.iter_mut().zip(fraction.bytes()) {
        *to = digit;
    }
    decimal(&digits)
}

/// Returns whether the timestamp was logged without a year.
pub fn is_without_year(clock: u64) -> bool {
    WITHOUT_YEAR.contains(&clock)
}

/// Returns the year, if the timestamp had one.
pub fn year(clock: u64) -> Option<u64> {
    (!is_without_year(clock)).then(|| CalendarDate::of(clock / DAY).year)
}

/// Infers the year for timestamps that lack one. A large jump backwards is treated as a rollover
/// into the next year.
#[derive(Clone, Copy, Debug)]
pub struct Years {
    year: u64,
    last: u64,
}

impl Years {
    /// Starts with the year of the first timestamp, if known.
    pub fn from(year: Option<u64>) -> Years {
        Years { year: year.unwrap_or(NO_YEAR), last: 0 }
    }

    /// Takes the next line's timestamp and returns it with the year filled in, if it was missing.
    pub fn put(&mut self, clock: u64) -> u64 {
        if !is_without_year(clock) {
            return clock;
        }
        let of_year = clock - WITHOUT_YEAR.start;
        if in_year(of_year, self.year) + HALF_A_YEAR < self.last {
            self.year += 1;
        }
        self.last = in_year(of_year, self.year);
        self.last
    }
}

/// Returns the same date and time in the given year. `of_year` is the time since the start of a
/// leap year, in microseconds.
fn in_year(of_year: u64, year: u64) -> u64 {
    const DAYS_BEFORE_MARCH: u64 = 31 + 29;
    let begins = days_since_epoch(year, 1, 1);
    let is_leap = days_since_epoch(year + 1, 1, 1) - begins == 366;
    let missing_leap_day = u64::from(!is_leap && of_year / DAY >= DAYS_BEFORE_MARCH);
    (begins - missing_leap_day) * DAY + of_year
}

#[cfg(test)]
mod tests {
    use super::super::super::log::Date;
    use super::*;

    #[test]
    fn every_form_of_a_time_is_the_same_time() {
        let wanted = Some(1_795_427_313_119_000);
        for text in [
            "23 Nov 2026 09:48:33.119",
            "2026-11-23T09:48:33.119+00:00",
            "2026-11-23T09:48:33.119+02:00",
            "2026-11-23T09:48:33.119Z",
            "2026-11-23 09:48:33.119",
            "1795427313119",
        ] {
            assert_eq!(clock(text), wanted, "{text}");
        }
        assert_eq!(clock("Mon Nov 23 09:48:33 2026"), Some(1_795_427_313_000_000));
        assert_eq!(clock("1 Nov 2026 09:48:33"), clock("01 Nov 2026 09:48:33.000"));
        for text in [
            "",
            "now",
            "23 Foo 2026 09:48:33.119",
            "32 Nov 2026 09:48:33.119",
            "23 Nov 2026 24:00:00",
            "12",
        ] {
            assert_eq!(clock(text), None, "{text}");
        }
    }

    #[test]
    fn a_log_without_years_goes_forward_over_new_year() {
        let read = |year: Option<u64>| {
            let mut years = Years::from(year);
            [
                "28 Feb 10:00:00.000",
                "29 Dec 10:00:00.000",
                "31 Dec 23:59:59.999",
                "01 Jan 00:00:00.000",
            ]
            .map(|text| Date(years.put(clock(text).expect("a time"))).to_string())
        };
        assert_eq!(
            read(Some(2015)),
            [
                "28 Feb 2015 10:00:00.000",
                "29 Dec 2015 10:00:00.000",
                "31 Dec 2015 23:59:59.999",
                "01 Jan 2016 00:00:00.000"
            ]
        );
        assert_eq!(read(None)[3], "01 Jan 2001 00:00:00.000");
        assert_eq!(clock("Dec 31 23:59:59"), clock("31 Dec 23:59:59.000"));
        for text in
            ["01 Jan 2026 00:00:00.000", "31 Dec 2026 23:59:59.999", "31 Dec 2028 23:59:59.999"]
        {
            assert_eq!(year(clock(text).expect("a time")), text[7..11].parse().ok(), "{text}");
        }
        assert!(clock("31 Dec 23:59:59").is_some_and(is_without_year));
    }
}
