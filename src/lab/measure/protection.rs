//! The question that ends a drill: would the deployment, as it now is, survive the next failure?

use super::{Metrics, add_count};
use crate::metric::Metric;
use engine::rerun::readiness::{Victim, masters, readiness};
use engine::rerun::{Budget, OneByOne, first_master};
use engine::service::Service;
use engine::world::World;
use support::Order as _;

/// The answer varies little with the seed, so later trials save the time.
const ASKED_TRIALS: u64 = 20;
const MAX_ASKED_MASTERS: usize = 12;
const EVENTS_PER_MASTER: u64 = 20_000_000;

/// Adds the number of masters that cannot fail over or, if there are too many to try them all,
/// whether any cannot. Real servers cannot be copied to try it.
pub(crate) fn add_protection(metrics: &mut Metrics, w: &World, trial: u64) {
    if trial >= ASKED_TRIALS || w.is_real() || w.formed_at.is_none() {
        return;
    }
    let service = Service::of(w);
    if !service.is_up() {
        return;
    }
    // Those that the fault has promoted come first, and then the one whose turn it is.
    let mut masters = masters(&service);
    let turn = w.seed.wrapping_sub(1).checked_rem(masters.len() as u64).unwrap_or(0);
    masters.rotate_left(turn as usize);
    masters.order_by_key(|&master| first_master(w, master).is_none());
    let is_sample = masters.len() > MAX_ASKED_MASTERS;
    let victims = Vec::from_iter(masters.into_iter().take(MAX_ASKED_MASTERS).map(Victim::Master));
    let events = (EVENTS_PER_MASTER + 2 * w.dispatched()) * victims.len() as u64;
    let answers = readiness(w, &victims, &mut Budget::new(events, &OneByOne));
    if let Some(answers) = answers.into_iter().collect::<Option<Vec<_>>>() {
        let unprotected = answers.iter().filter(|answer| !answer.can_fail_over()).count();
        if is_sample {
            add_count(metrics, Metric::AnyUnprotected, u64::from(unprotected > 0));
        } else {
            add_count(metrics, Metric::Unprotected, unprotected as u64);
        }
    }
}
