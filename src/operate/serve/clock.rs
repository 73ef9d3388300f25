//! The speed of simulated time, relative to real time.

use std::time::{Duration, Instant};

use engine::base::{Dur, Error, SimTime, error, tr};

/// If simulated time falls further behind real time than this, the machine was probably suspended,
/// and the gap is skipped.
const MAX_LAG: Dur = Dur::secs(5);

/// Speed of simulated time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Pace {
    /// A multiple of real time, in thousandths. Zero stops the clock.
    Thousandths(u64),
    /// Runs in real time, but fast-forwards while clients are waiting for replies and none of them
    /// is sending requests.
    Leap,
}

impl Pace {
    pub const REAL: Pace = Pace::Thousandths(1000);
    pub(super) const STOPPED: Pace = Pace::Thousandths(0);

    /// `names` are the speeds that the error offers.
    fn read_among(word: &str, names: &[&str]) -> Result<Pace, Error> {
        match word {
            "real" => return Ok(Pace::REAL),
            "leap" => return Ok(Pace::Leap),
            "stop" => return Ok(Pace::STOPPED),
            _ => {}
        }
        let Some(thousandths) = parse_thousandths(word.trim_start_matches('x')) else {
            let names = names.join(&tr!(", ", "、"));
            return Err(error!(
                "unknown speed `{word}`: use {names}, or a factor such as 10 or 0.5",
                "没有 `{word}` 这种速度：请用 {names}，或 10、0.5 这样的倍数"
            ));
        };
        match thousandths {
            0..=1_000_000_000 => Ok(Pace::Thousandths(thousandths)),
            _ => Err(error!(
                "`{word}` is too fast: the largest factor is 1000000",
                "`{word}` 太快了：最大倍数是 1000000"
            )),
        }
    }

    fn thousandths(self) -> u64 {
        match self {
            Pace::Thousandths(n) => n,
            Pace::Leap => 1000,
        }
    }
}

/// Parses a number with at most three decimals.
fn parse_thousandths(text: &str) -> Option<u64> {
    let (whole, decimals) = text.split_once('.').unwrap_or((text, ""));
    let has_only_digits = whole.bytes().chain(decimals.bytes()).all(|byte| byte.is_ascii_digit());
    let is_empty = whole.is_empty() && decimals.is_empty();
    if !has_only_digits || is_empty || decimals.len() > 3 {
        return None;
    }
    format!("{whole}{decimals:0<3}").parse().ok()
}

/// What `--speed` and the control command `speed` choose.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Speed {
    /// Runs in real time, but skips a failover that clients wait for.
    Auto,
    Paced(Pace),
}

impl Speed {
    /// Parses `auto`, or a pace.
    pub fn read(word: &str) -> Result<Speed, Error> {
        if word == "auto" {
            return Ok(Speed::Auto);
        }
        Pace::read_among(word, &["real", "auto", "leap", "stop"]).map(Speed::Paced)
    }

    pub fn pace(self) -> Pace {
        match self {
            Speed::Auto => Pace::REAL,
            Speed::Paced(pace) => pace,
        }
    }
}

/// Maps real time to simulated time, using a reference point at which both are known.
#[derive(Debug)]
pub struct Clock {
    pace: Pace,
    real: Instant,
    simulated: SimTime,
}

impl Clock {
    pub fn new(pace: Pace, now: SimTime) -> Clock {
        Clock { pace, real: Instant::now(), simulated: now }
    }

    pub fn pace(&self) -> Pace {
        self.pace
    }

    /// Restarts the clock at `now`, at a new pace if one is given.
    pub fn restart(&mut self, pace: Option<Pace>, now: SimTime) {
        *self = Clock::new(pace.unwrap_or(self.pace), now);
    }

    /// Returns the simulated time that corresponds to the current real time. `now` is the time that
    /// the simulation has reached. If the simulation is too far behind, the clock restarts at
    /// `now`.
    pub fn target_time(&mut self, now: SimTime) -> SimTime {
        let passed = self.real.elapsed().as_micros() as u64;
        let due = self.simulated
            + Dur((u128::from(passed) * u128::from(self.pace.thousandths()) / 1000) as u64);
        let suspended = Dur(MAX_LAG.0 * self.pace.thousandths().max(1000) / 1000);
        if due.since(now) > suspended {
            self.restart(None, now);
            return now;
        }
        due
    }

    /// Returns the real time remaining until simulated time reaches `until`, or `None` if the clock
    /// is stopped.
    pub fn real_time_until(&self, until: SimTime) -> Option<Duration> {
        let thousandths = self.pace.thousandths();
        let whole =
            (u128::from(until.since(self.simulated).0) * 1000).checked_div(thousandths.into())?;
        Some(Duration::from_micros(whole as u64).saturating_sub(self.real.elapsed()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_speeds() {
        let read = |word| Pace::read_among(word, &["real", "leap", "stop"]).ok();
        assert_eq!(read("real"), Some(Pace::REAL));
        assert_eq!(read("1"), Some(Pace::REAL));
        assert_eq!(read("x2.5"), Some(Pace::Thousandths(2500)));
        assert_eq!(read(".25"), Some(Pace::Thousandths(250)));
        assert_eq!(read("stop"), read("0"));
        for wrong in ["", ".", "-1", "fast", "1e3", "0.0001", "99999999", "9".repeat(40).as_str()] {
            assert!(read(wrong).is_none(), "{wrong}");
        }
    }
}
