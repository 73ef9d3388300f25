//! The conditions of `--gate`, for `what-if` and `lab`.

use engine::base::{Dur, Error, error, tr};

#[derive(Clone, Debug)]
pub struct Gate {
    /// The condition as the user wrote it.
    text: String,
    pub limit: GateLimit,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum GateLimit {
    /// The number of failures that may be fatal.
    Fatal(usize),
    /// A quantile of the outage, and the time that it must stay below.
    Outage { quantile: f64, limit_ms: f64 },
}

impl std::str::FromStr for Gate {
    type Err = Error;

    fn from_str(text: &str) -> Result<Gate, Error> {
        let limit = GateLimit::parse(text).ok_or_else(|| {
            error!(
                "`{text}` is not a condition such as `fatal = 0` or `p99 outage < 8s`",
                "`{text}` 不是有效的条件，请写成 `fatal = 0` 或 `p99 outage < 8s` 这样"
            )
        })?;
        Ok(Gate { text: text.into(), limit })
    }
}

impl GateLimit {
    fn parse(text: &str) -> Option<GateLimit> {
        match text.split_whitespace().collect::<Vec<_>>()[..] {
            ["fatal", "=" | "<=", n] => n.parse().ok().map(GateLimit::Fatal),
            [q, "outage", "<", limit] => {
                let quantile = match q {
                    "p50" | "median" => 0.5,
                    "p90" => 0.9,
                    "p99" => 0.99,
                    "max" => 1.0,
                    _ => return None,
                };
                let limit_ms = Dur::parse(limit).ok()?.0 as f64 / 1000.0;
                Some(GateLimit::Outage { quantile, limit_ms })
            }
            _ => None,
        }
    }
}

impl Gate {
    pub fn failure_message(&self, why: &str) -> String {
        tr!("gate `{}` failed: {why}", "未通过 `{}` 检查：{why}", self.text)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_conditions() {
        assert_eq!(GateLimit::parse("fatal = 0"), Some(GateLimit::Fatal(0)));
        assert_eq!(
            GateLimit::parse("p99 outage < 8s"),
            Some(GateLimit::Outage { quantile: 0.99, limit_ms: 8000.0 })
        );
        for bad in ["", "fatal", "p98 outage < 8s", "p99 outage < 8", "p99 outage > 8s"] {
            assert!(bad.parse::<Gate>().is_err(), "{bad}");
        }
    }
}
