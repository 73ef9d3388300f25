//! Time in whole microseconds.
//!
//! [`SimTime`] is the true time of the simulation. [`NodeTime`] is the time on a host's clock,
//! which may be wrong. Simulated programs see only this time. [`Dur`] is the difference between two
//! times of the same type.

use std::fmt;
use std::ops::{Add, AddAssign, Mul, Sub};

use super::{Error, error};

// Units, in microseconds.
const MILLISECOND: u64 = 1000;
const SECOND: u64 = 1000 * MILLISECOND;
const MINUTE: u64 = 60 * SECOND;
const HOUR: u64 = 60 * MINUTE;
const DAY: u64 = 24 * HOUR;

/// Rounded durations are written with minutes from this length on.
const MINUTES_FROM: u64 = 100 * SECOND;

/// True time, in microseconds since the start of the simulation.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct SimTime(pub u64);

/// The wall clock of a host, in microseconds since the Unix epoch.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct NodeTime(pub u64);

/// A duration in microseconds.
#[derive(
    Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default, serde::Serialize, serde::Deserialize,
)]
pub struct Dur(pub u64);

impl Dur {
    pub const ZERO: Dur = Dur(0);
    pub const MAX: Dur = Dur(u64::MAX);

    pub const fn us(us: u64) -> Dur {
        Dur(us)
    }

    pub const fn ms(ms: u64) -> Dur {
        Dur(ms * MILLISECOND)
    }

    pub const fn secs(secs: u64) -> Dur {
        Dur(secs * SECOND)
    }

    /// Returns the duration in whole milliseconds, rounded down.
    pub const fn as_ms(self) -> u64 {
        self.0 / MILLISECOND
    }

    /// Returns the duration in milliseconds, or an error if a fraction would be lost.
    pub fn whole_ms(self) -> Result<u64, Error> {
        if self != self.ceil_ms() {
            return Err(error!(
                "`{self}` is not a whole number of milliseconds",
                "`{self}` 不是整数毫秒"
            ));
        }
        Ok(self.as_ms())
    }

    /// Rounds up to whole milliseconds, the unit of `epoll_wait` timeouts.
    pub const fn ceil_ms(self) -> Dur {
        Dur(self.0.div_ceil(MILLISECOND) * MILLISECOND)
    }

    pub const fn saturating_sub(self, other: Dur) -> Dur {
        Dur(self.0.saturating_sub(other.0))
    }

    /// Rounds the duration to three digits, and writes it with its unit: `85 µs`, `1.25 ms`,
    /// `340 ms`, `19.4 s`, `3 min 20 s`. A whole number, such as `15 s`, has no decimals.
    pub fn rounded(self) -> String {
        let dropped_digits = self.0.checked_ilog10().unwrap_or(0).saturating_sub(2);
        let step = 10u64.pow(dropped_digits).min(SECOND);
        let us = self.0.saturating_add(step / 2) / step * step;
        let (unit, name) = match us {
            0 => return "0 s".into(),
            1..MILLISECOND => (1, "µs"),
            MILLISECOND..SECOND => (MILLISECOND, "ms"),
            SECOND..MINUTES_FROM => (SECOND, "s"),
            _ if us.is_multiple_of(MINUTE) => return format!("{} min", us / MINUTE),
            _ => return format!("{} min {} s", us / MINUTE, us / SECOND % 60),
        };
        let whole = us / unit;
        match whole {
            _ if self.0.is_multiple_of(unit) => format!("{whole} {name}"),
            0..10 => format!("{whole}.{:02} {name}", us % unit / (unit / 100)),
            10..100 => format!("{whole}.{} {name}", us % unit / (unit / 10)),
            _ => format!("{whole} {name}"),
        }
    }

    /// Like [`Dur::rounded`], but with hours: `48 h 54 min 34 s`. Only for text that people read.
    /// Traces and JSON keep their minutes.
    pub fn readable(self) -> String {
        let secs = self.0.saturating_add(SECOND / 2) / SECOND;
        match (secs / 3600, secs / 60 % 60, secs % 60) {
            (0, ..) => self.rounded(),
            (hours, 0, 0) => format!("{hours} h"),
            (hours, minutes, 0) => format!("{hours} h {minutes} min"),
            (hours, minutes, secs) => format!("{hours} h {minutes} min {secs} s"),
        }
    }

    /// Parses `250us`, `20ms`, `1.5s`, `10m`, `2h` or `1d`. The unit is required.
    ///
    /// # Errors
    /// Returns a message that describes the expected format.
    pub fn parse(text: &str) -> Result<Dur, Error> {
        let trimmed = text.trim();
        let digits =
            trimmed.find(|c: char| !c.is_ascii_digit() && c != '.').unwrap_or(trimmed.len());
        let (number, unit) = trimmed.split_at(digits);
        let malformed = || {
            error!(
                "`{text}` is not a duration such as `250ms` or `1.5s`",
                "`{text}` 不是有效的时长，应写成 `250ms` 或 `1.5s` 这样"
            )
        };
        if number.is_empty() {
            return Err(malformed());
        }
        let scale: u64 = match unit.trim() {
            "us" | "µs" => 1,
            "ms" => MILLISECOND,
            "s" => SECOND,
            "m" | "min" => MINUTE,
            "h" => HOUR,
            "d" => DAY,
            "" => {
                return Err(error!(
                    "`{text}` has no unit: write `{trimmed}ms` or `{trimmed}s`",
                    "`{text}` 缺少单位，请写成 `{trimmed}ms` 或 `{trimmed}s`"
                ));
            }
            unit => {
                return Err(error!(
                    "unknown unit `{unit}`: use us, ms, s, m, h or d",
                    "未知的单位 `{unit}`，可用的单位有 us、ms、s、m、h、d"
                ));
            }
        };
        scale_decimal(number, scale).map(Dur).ok_or_else(malformed)
    }
}

/// Multiplies a decimal number by `scale`. Returns `None` if it is malformed or too large.
fn scale_decimal(number: &str, scale: u64) -> Option<u64> {
    let (whole, fraction) = number.split_once('.').unwrap_or((number, ""));
    if number == "." || fraction.len() > 9 {
        return None;
    }
    let value = |digits: &str| if digits.is_empty() { Some(0_u64) } else { digits.parse().ok() };
    let part = u128::from(value(fraction)?) * u128::from(scale) / 10u128.pow(fraction.len() as u32);
    value(whole)?.checked_mul(scale)?.checked_add(part as u64)
}

impl SimTime {
    pub const ZERO: SimTime = SimTime(0);
    pub const MAX: SimTime = SimTime(u64::MAX);

    /// Returns the time since `earlier`, or zero if `earlier` is later.
    pub const fn since(self, earlier: SimTime) -> Dur {
        Dur(self.0.saturating_sub(earlier.0))
    }
}

impl NodeTime {
    /// Returns the whole milliseconds since the epoch, like Redis's `mstime()`.
    pub const fn ms(self) -> u64 {
        self.0 / MILLISECOND
    }

    /// Returns the whole seconds since the epoch, like Redis's `server.unixtime`.
    pub const fn unix(self) -> u64 {
        self.0 / SECOND
    }

    pub const fn since(self, earlier: NodeTime) -> Dur {
        Dur(self.0.saturating_sub(earlier.0))
    }
}

macro_rules! impl_add_dur {
    ($t:ty) => {
        impl Add<Dur> for $t {
            type Output = $t;
            fn add(self, duration: Dur) -> $t {
                Self(self.0.saturating_add(duration.0))
            }
        }

        impl AddAssign<Dur> for $t {
            fn add_assign(&mut self, duration: Dur) {
                *self = *self + duration;
            }
        }
    };
}
impl_add_dur!(SimTime);
impl_add_dur!(NodeTime);
impl_add_dur!(Dur);

impl Sub for Dur {
    type Output = Dur;
    fn sub(self, other: Dur) -> Dur {
        Dur(self.0 - other.0)
    }
}

impl Mul<u64> for Dur {
    type Output = Dur;
    fn mul(self, factor: u64) -> Dur {
        Dur(self.0 * factor)
    }
}

/// Formats microseconds as seconds, such as `12.345678`.
fn write_secs(us: u64, f: &mut fmt::Formatter<'_>) -> fmt::Result {
    write!(f, "{}.{:06}", us / SECOND, us % SECOND)
}

impl fmt::Debug for SimTime {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write_secs(self.0, f)
    }
}

impl fmt::Debug for NodeTime {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write_secs(self.0, f)
    }
}

/// Uses the largest unit (s, ms or us) that represents the duration exactly. Round-trips through
/// [`Dur::parse`].
impl fmt::Display for Dur {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let us = self.0;
        if us.is_multiple_of(SECOND) {
            write!(f, "{}s", us / SECOND)
        } else if us.is_multiple_of(MILLISECOND) {
            write!(f, "{}ms", us / MILLISECOND)
        } else {
            write!(f, "{us}us")
        }
    }
}

impl fmt::Debug for Dur {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rounds_to_three_digits() {
        assert_eq!(Dur(85).rounded(), "85 µs");
        assert_eq!(Dur(1_250).rounded(), "1.25 ms");
        assert_eq!(Dur(999_600).rounded(), "1.00 s");
        assert_eq!(Dur(19_381_000).rounded(), "19.4 s");
        assert_eq!(Dur(2_440_356).rounded(), "2.44 s");
        assert_eq!(Dur::secs(200).rounded(), "3 min 20 s");
        assert_eq!(Dur::secs(3).rounded(), "3 s");
        assert_eq!(Dur::ZERO.rounded(), "0 s");
    }

    #[test]
    fn parses_what_it_prints() {
        for us in [0, 1, 999, 1000, 1500, 20_000, 1_000_000, 1_500_000, 86_400_000_000] {
            assert_eq!(Dur::parse(&Dur(us).to_string()), Ok(Dur(us)));
        }
        assert_eq!(Dur::parse("1.5s"), Ok(Dur(1_500_000)));
        assert_eq!(Dur::parse("0.25 ms"), Ok(Dur(250)));
        assert_eq!(Dur::parse("2m"), Ok(Dur(120_000_000)));
        for bad in ["", "ms", "5", "-1s", "1.2.3s", "1 parsec", "99999999999999d", "."] {
            assert!(Dur::parse(bad).is_err(), "{bad}");
        }
    }

    #[test]
    fn ceil_ms_rounds_up() {
        assert_eq!(Dur::us(1).ceil_ms(), Dur::ms(1));
        assert_eq!(Dur::us(37_300).ceil_ms(), Dur::ms(38));
        assert_eq!(Dur::ms(100).ceil_ms(), Dur::ms(100));
    }
}
