//! Finds temporary failures after which a cluster has new single points of failure.

use super::instance::Instances as _;
use super::layout::Layout;
use super::loss::{Class, Unit};
use super::shards::Shards;
use super::survey::Observer;
use support::par_map;

/// A temporary failure whose failovers make the loss of other units fatal.
pub struct Weakening {
    pub failed: Unit,
    /// The first unit whose loss has become fatal.
    pub first_fatal: Unit,
    /// The number of such units.
    pub fatal_count: usize,
}

/// Finds the node, host, rack or zone whose temporary failure weakens the cluster the most.
pub(crate) fn worst_weakening(layout: &Layout, observer: &impl Observer) -> Option<Weakening> {
    let shards = Shards::of(layout);
    let units = layout.units();
    let is_fatal =
        |shards: &Shards, unit: &Unit| shards.summarise_loss(&unit.nodes).class == Class::Fatal;
    let was_fatal: Vec<bool> = units.iter().map(|unit| is_fatal(&shards, unit)).collect();
    let after = |i: usize| {
        if !observer.goes_on() || shards.summarise_loss(&units[i].nodes).class != Class::Degraded {
            return None;
        }
        let recovered = shards.recovered(&units[i].nodes);
        let mut next =
            (0..units.len()).filter(|&unit| !was_fatal[unit] && is_fatal(&recovered, &units[unit]));
        Some(Weakening {
            failed: units[i].clone(),
            first_fatal: units[next.next()?].clone(),
            fatal_count: 1 + next.count(),
        })
    };
    let found = par_map(units.len(), after).into_iter().flatten();
    found.min_by_key(|weakening| std::cmp::Reverse(weakening.fatal_count))
}
