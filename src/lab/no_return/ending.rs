//! The outcome whose point of no return is sought, as a condition on a finished run.

use std::{fmt, str::FromStr};

use crate::bounds::Value;
use crate::measure::measure;
use crate::metric::Metric;
use engine::base::{Error, error, text, tr};
use engine::check::invariant::violable;
use engine::check::{InvariantStatus, Outcome};

/// A condition on the outcome of a run.
///
/// Written as `METRIC OPERATOR NUMBER` with a metric of [`measure`] (`n_writes_lost > 0`),
/// `METRIC never` if the event that the metric measures does not occur (`won never`), or
/// `breaks INVARIANT`.
#[derive(Clone, Debug, PartialEq)]
pub enum Ending {
    Metric { name: String, operator: Operator, value: f64 },
    Never { name: String },
    Breaks { invariant: &'static str },
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Operator {
    Less,
    AtMost,
    Equal,
    Unequal,
    AtLeast,
    More,
}

impl Operator {
    const ALL: [Operator; 6] = [
        Operator::Less,
        Operator::AtMost,
        Operator::Equal,
        Operator::Unequal,
        Operator::AtLeast,
        Operator::More,
    ];

    fn text(self) -> &'static str {
        match self {
            Operator::Less => "<",
            Operator::AtMost => "<=",
            Operator::Equal => "=",
            Operator::Unequal => "!=",
            Operator::AtLeast => ">=",
            Operator::More => ">",
        }
    }

    fn holds(self, a: f64, b: f64) -> bool {
        match self {
            Operator::Less => a < b,
            Operator::AtMost => a <= b,
            Operator::Equal => a == b,
            Operator::Unequal => a != b,
            Operator::AtLeast => a >= b,
            Operator::More => a > b,
        }
    }

    /// Returns whether the comparison holds. `None` if `a` is a lower bound that leaves it open.
    fn decides(self, a: Value, b: f64) -> Option<bool> {
        let holds = self.holds(a.low(), b);
        let is_for_all_larger = a.low() >= b && holds == self.holds(f64::INFINITY, b);
        (a.exact().is_some() || is_for_all_larger).then_some(holds)
    }
}

impl FromStr for Ending {
    type Err = Error;

    fn from_str(text: &str) -> Result<Ending, Error> {
        Ending::parse(text)
    }
}

impl Ending {
    pub fn parse(text: &str) -> Result<Ending, Error> {
        let bad = || {
            error!("`{text}` is not a valid outcome", "`{text}` 不是有效的结果").with_help(text!(
                "write, for example, `n_writes_lost > 0`, `won never` or `breaks views-converge`",
                "可以这样写：`n_writes_lost > 0`、`won never` 或 `breaks views-converge`"
            ))
        };
        let text = text.trim();
        if let Some(name) = text.strip_prefix("breaks ") {
            return Ok(Ending::Breaks { invariant: violable(name.trim())?.name });
        }
        if let Some(name) = text.strip_suffix(" never") {
            return Ok(Ending::Never { name: name.trim().to_string() });
        }
        let (rest, value) = text.rsplit_once(' ').ok_or_else(bad)?;
        let (name, operator) = rest.trim().rsplit_once(' ').ok_or_else(bad)?;
        let operator =
            Operator::ALL.into_iter().find(|known| known.text() == operator).ok_or_else(bad)?;
        let value = value.parse().ok().filter(|v: &f64| v.is_finite()).ok_or_else(bad)?;
        Ok(Ending::Metric { name: name.trim().to_string(), operator, value })
    }
}

impl fmt::Display for Ending {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Ending::Metric { name, operator, value } => {
                write!(f, "{name} {} {value}", operator.text())
            }
            Ending::Never { name } => write!(f, "{name} never"),
            Ending::Breaks { invariant } => write!(f, "breaks {invariant}"),
        }
    }
}

impl Ending {
    /// Returns whether the run meets this condition. The answer is `None` if the run has not
    /// recovered, and could go either way.
    pub(super) fn is_met(&self, outcome: &Outcome) -> Option<bool> {
        match self {
            Ending::Metric { name, operator, value } => {
                match Metric::parse(name).value(&measure(outcome)) {
                    Some(got) => operator.decides(got, *value),
                    None => Some(false),
                }
            }
            Ending::Never { name } if Metric::parse(name).is_service_time() => {
                Ending::zero(name).is_met(outcome)
            }
            Ending::Never { name } => Some(Metric::parse(name).get(&measure(outcome)).is_none()),
            Ending::Breaks { invariant } => {
                let found = outcome.invariants.iter().find(|f| f.invariant.name == *invariant);
                Some(
                    found.is_some_and(|finding| {
                        matches!(finding.status, InvariantStatus::Violated(..))
                    }),
                )
            }
        }
    }

    /// Returns the metric's value or an explanation. A violation is described as it is stored, and
    /// everything else in the current language.
    pub(super) fn evidence(&self, run: &Outcome) -> String {
        match self {
            Ending::Metric { name, .. } => match Metric::parse(name).value(&measure(run)) {
                Some(got) => format!("{}{}", got.prefix(), got.low()),
                None => tr!("it did not happen", "没有发生"),
            },
            Ending::Never { name } if Metric::parse(name).is_service_time() => {
                Ending::zero(name).evidence(run)
            }
            Ending::Never { name } => match Metric::parse(name).get(&measure(run)) {
                Some(got) => tr!("it happened at {got} ms", "发生在 {got} ms"),
                None => tr!("it did not happen before the run ended", "直到运行结束都没有发生"),
            },
            Ending::Breaks { .. } => match self.invariant_status(run) {
                Some(InvariantStatus::Violated(_, violation)) => violation.stored(),
                Some(InvariantStatus::Skipped(why)) => tr!("not checked: {why}", "未检查：{why}"),
                _ => tr!("it held", "它没有被违反"),
            },
        }
    }

    fn zero(metric: &str) -> Ending {
        Ending::Metric { name: metric.into(), operator: Operator::AtMost, value: 0.0 }
    }

    /// Returns the result of the invariant, if the condition is about one.
    pub(super) fn invariant_status<'a>(&self, run: &'a Outcome) -> Option<&'a InvariantStatus> {
        let Ending::Breaks { invariant } = self else { return None };
        Some(&run.invariants.iter().find(|result| result.invariant.name == *invariant)?.status)
    }
}
