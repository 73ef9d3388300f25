//! Names and times in the JSON of all commands.

use engine::base::{Dur, SimTime};
use engine::trace::HostId;
use engine::world::World;

pub(super) fn names<'a, 'b>(
    w: &'a World,
    hosts: impl IntoIterator<Item = &'b HostId>,
) -> Vec<&'a str> {
    hosts.into_iter().map(|&host| w.names.host_name(host)).collect()
}

pub(super) fn since_formed(w: &World, at: SimTime) -> f64 {
    ms(analysis::since_formed(w, at))
}

pub(super) fn ms(time: Dur) -> f64 {
    time.0 as f64 / 1000.0
}
