//! The outages that several simulations of one failure have had.

use support::{Position, position, sorted};

/// For how long clients could not write in one simulation.
#[derive(Clone, Copy, Debug, PartialEq, PartialOrd)]
pub enum Downtime {
    Ms(f64),
    /// The deployment had not recovered when the simulation ended.
    Endless,
}

impl Downtime {
    pub fn ms(self) -> Option<f64> {
        match self {
            Downtime::Ms(ms) => Some(ms),
            Downtime::Endless => None,
        }
    }
}

#[derive(Clone, Debug, Default)]
pub struct Outages {
    /// The outages that ended, in ascending order.
    ended_ms: Vec<f64>,
    endless: usize,
}

impl Outages {
    /// The outages of a failure that was not simulated.
    pub const NONE: &Outages = &Outages { ended_ms: Vec::new(), endless: 0 };

    pub fn of(trials: &[Downtime]) -> Outages {
        let ended_ms = Vec::from_iter(trials.iter().filter_map(|downtime| downtime.ms()));
        Outages { endless: trials.len() - ended_ms.len(), ended_ms: sorted(&ended_ms) }
    }

    pub fn trials(&self) -> usize {
        self.ended_ms.len() + self.endless
    }

    /// Returns the number of trials in which the outage never ended.
    pub fn unrecovered_trials(&self) -> usize {
        self.endless
    }

    /// Returns whether the outage ended in any trial.
    pub fn has_recovery(&self) -> bool {
        !self.ended_ms.is_empty()
    }

    /// Returns the quantile `q`, from 0 to 1. `None` if there are no trials.
    pub fn quantile(&self, q: f64) -> Option<Downtime> {
        let Position { lower, upper, between } = position(self.trials(), q)?;
        Some(match (self.ended_ms.get(lower), self.ended_ms.get(upper)) {
            (Some(low), Some(high)) => Downtime::Ms(low + (high - low) * between),
            (Some(&low), None) if between == 0.0 => Downtime::Ms(low),
            _ => Downtime::Endless,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_quantile_next_to_an_endless_outage_is_endless() {
        let outages = Outages::of(&[Downtime::Endless, Downtime::Ms(30.0), Downtime::Ms(10.0)]);
        assert_eq!(outages.quantile(0.25), Some(Downtime::Ms(20.0)));
        assert_eq!(outages.quantile(0.5), Some(Downtime::Ms(30.0)));
        assert_eq!(outages.quantile(0.9), Some(Downtime::Endless));
        assert_eq!(Outages::NONE.quantile(0.5), None);
    }
}
