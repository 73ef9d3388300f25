//! The pauses of a master, which a short timeout mistakes for failures.

use engine::base::{Dur, Error, Quantiles, Rng, text, tr};

/// [`Quantiles::at`] has one length for each `u32`, in ascending order. All are equally likely.
const RANKS: u64 = 1 << u32::BITS;

/// How often and for how long a node stalls because of slow commands, forks or its host.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Pauses {
    /// Pauses per master per week.
    pub per_week: f64,
    pub length: Quantiles,
}

impl std::str::FromStr for Pauses {
    type Err = Error;

    fn from_str(text: &str) -> Result<Pauses, Error> {
        Pauses::parse(text)
    }
}

impl Pauses {
    /// Parses `100 p50=50ms p90=500ms p99=3s max=20s`: the number of pauses per master per week,
    /// then the quantiles of their duration.
    pub fn parse(text: &str) -> Result<Pauses, Error> {
        let mut words = text.split_whitespace();
        let per_week = match words.next().map(str::parse::<f64>) {
            Some(Ok(count)) if count > 0.0 && count.is_finite() => count,
            _ => return Err(invalid(tr!("the number of pauses is missing", "缺少暂停次数"))),
        };
        let [mut min, mut p50, mut p90, mut p99, mut max] = [None; 5];
        for word in words {
            match word.split_once('=') {
                Some(("min", value)) => min = Some(Dur::parse(value)?),
                Some(("p50", value)) => p50 = Some(Dur::parse(value)?),
                Some(("p90", value)) => p90 = Some(Dur::parse(value)?),
                Some(("p99", value)) => p99 = Some(Dur::parse(value)?),
                Some(("max", value)) => max = Some(Dur::parse(value)?),
                _ => {
                    let problem =
                        tr!("`{word}` is not a known quantile", "`{word}` 不是已知的分位数");
                    return Err(invalid(problem));
                }
            }
        }
        let p50 = p50.ok_or_else(|| invalid(tr!("p50 is missing", "缺少 p50")))?;
        let p90 = p90.unwrap_or(p50);
        let p99 = p99.unwrap_or(p90);
        let length = Quantiles::from([min.unwrap_or(Dur::ZERO), p50, p90, p99, max.unwrap_or(p99)]);
        if !length.is_ordered() {
            return Err(invalid(tr!(
                "the quantiles must be in ascending order",
                "分位数必须从小到大排列"
            )));
        }
        Ok(Pauses { per_week, length })
    }

    /// Returns the pauses that last at least `least`.
    pub(super) fn at_least(&self, least: Dur) -> LongPauses {
        let mut low = 0;
        let mut high = RANKS;
        while low < high {
            let middle = u64::midpoint(low, high);
            if self.length.at(middle as u32) < least {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        LongPauses { length: self.length, first_rank: low }
    }
}

fn invalid(problem: String) -> Error {
    Error::new(problem).with_help(text!(
        "write the pauses per master and week, then their length: \
         `100 p50=50ms p90=500ms p99=3s max=20s`",
        "先写每个主节点每周的暂停次数，再写暂停时长：`100 p50=50ms p90=500ms p99=3s max=20s`"
    ))
}

/// The upper tail of a distribution of pauses.
pub(super) struct LongPauses {
    length: Quantiles,
    first_rank: u64,
}

impl LongPauses {
    /// Returns their share of all pauses, from 0 to 1.
    pub fn share(&self) -> f64 {
        (RANKS - self.first_rank) as f64 / RANKS as f64
    }

    /// Returns the length of a random one, or `None` if there are none.
    pub fn draw(&self, rng: &mut Rng) -> Option<Dur> {
        if self.first_rank == RANKS {
            return None;
        }
        let rank = self.first_rank + rng.below64(RANKS - self.first_rank);
        Some(self.length.at(rank as u32))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_pauses_and_knows_the_share_of_long_ones() {
        let p: Pauses = "100 p50=100ms p90=1s p99=10s max=20s".parse().unwrap();
        let share = |d| p.at_least(d).share();
        assert!((share(Dur::secs(1)) - 0.1).abs() < 0.001, "{}", share(Dur::secs(1)));
        assert!((share(Dur::secs(15)) - 0.005).abs() < 0.001);
        assert_eq!((share(Dur::ZERO), share(Dur::secs(21))), (1.0, 0.0));
        for bad in
            ["", "x p50=1s", "5", "5 p50", "5 p95=1s", "5 p50=2s p90=1s", "-1 p50=1s", "5 p50=1"]
        {
            assert!(bad.parse::<Pauses>().is_err(), "{bad}");
        }
    }
}
