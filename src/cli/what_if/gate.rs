//! The conditions of `slotscope what-if --gate`.

use crate::lab::stats::quantile;
use crate::production::what_if::Class;

use super::shown;

#[derive(Clone, Debug, PartialEq)]
pub(super) enum Gate {
    /// Maximum number of single points of failure: nodes, hosts, racks or zones whose loss alone is
    /// fatal.
    Fatal(usize),
    /// The outage quantile, its limit in ms, and the condition as the user wrote it.
    Outage(f64, f64, String),
}

impl std::str::FromStr for Gate {
    type Err = String;

    fn from_str(text: &str) -> Result<Gate, String> {
        let bad =
            || format!("`{text}` is not a condition such as \"fatal = 0\" or \"p99 outage < 8s\"");
        let words: Vec<&str> = text.split_whitespace().collect();
        match words[..] {
            ["fatal", "=" | "<=", n] => n.parse().map(Gate::Fatal).map_err(|_| bad()),
            [q, "outage", "<", limit] => {
                let q = match q {
                    "p50" | "median" => 0.5,
                    "p90" => 0.9,
                    "p99" => 0.99,
                    "max" => 1.0,
                    _ => return Err(bad()),
                };
                let ms = crate::base::Dur::parse(limit).map_err(|_| bad())?.0 as f64 / 1000.0;
                Ok(Gate::Outage(q, ms, text.into()))
            }
            _ => Err(bad()),
        }
    }
}

/// The result of losing a single node, host, rack or zone.
pub(super) struct Tried<'a> {
    pub title: String,
    pub class: Class,
    /// Simulated outages in ms, in ascending order.
    pub outages: &'a [f64],
}

impl Gate {
    /// Returns why the condition is violated, or `None` if it holds. `singles` yields the result of
    /// each single node, host, rack or zone failure.
    pub(super) fn violated<'a>(
        &self,
        mut singles: impl Iterator<Item = Tried<'a>>,
    ) -> Option<String> {
        match self {
            Gate::Fatal(most) => {
                let n = singles.filter(|c| c.class == Class::Fatal).count();
                (n > *most)
                    .then(|| format!("{n} single losses are fatal, but only {most} are allowed"))
            }
            Gate::Outage(q, limit, text) => singles.find_map(|c| {
                let ms = match c.class {
                    Class::Survivable => 0.0,
                    Class::Fatal => f64::MAX,
                    Class::Degraded => quantile(c.outages, *q)?,
                };
                let title = c.title;
                (ms >= *limit).then(|| {
                    format!(
                        "`{text}` does not hold: the outage after losing {title} lasts {}",
                        shown(ms)
                    )
                })
            }),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_conditions() {
        assert_eq!("fatal = 0".parse(), Ok(Gate::Fatal(0)));
        assert_eq!(
            "p99 outage < 8s".parse(),
            Ok(Gate::Outage(0.99, 8000.0, "p99 outage < 8s".into()))
        );
        for bad in ["", "fatal", "p98 outage < 8s", "p99 outage < 8", "p99 outage > 8s"] {
            assert!(bad.parse::<Gate>().is_err(), "{bad}");
        }
    }
}
