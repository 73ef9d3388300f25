//! Names the hosts that an operation affects.

use std::collections::BTreeSet;

use crate::explain::outage::names;
use engine::base::{SimTime, tr};
use engine::trace::HostId;
use engine::world::World;
use engine::world::routine::{Group, Selector};
use support::abbreviated_names;

/// Names the hosts of a fault, with their place if a selector such as `any zone` chose it.
pub(super) fn target_names(w: &World, at: SimTime, hosts: &[HostId]) -> String {
    let names = names(w, hosts);
    let Some(group) = chosen_group(w, at, hosts) else { return names };
    let mut places = BTreeSet::new();
    for name in hosts.iter().filter_map(|&host| group.name_in(&w.hosts[host].place)) {
        places.insert(match group {
            Group::Zone => tr!("zone {name}", "可用区 {name}"),
            Group::Rack => tr!("rack {name}", "机架 {name}"),
            _ => tr!("host {name}", "主机 {name}"),
        });
    }
    if places.is_empty() {
        return names;
    }
    tr!("{names} ({})", "{names}（{}）", abbreviated_names(&Vec::from_iter(places)))
}

/// Returns the group from which the latest selectors before a fault chose its hosts, if they did.
fn chosen_group(w: &World, at: SimTime, hosts: &[HostId]) -> Option<Group> {
    let choices = &w.routines.choices;
    let earlier = &choices[..choices.partition_point(|choice| choice.at <= at)];
    let latest = earlier.last()?.at;
    for choice in earlier.iter().rev().take_while(|choice| choice.at == latest) {
        if let Selector::Any(_, group) | Selector::BySeed(group) = choice.selector
            && hosts.iter().all(|host| choice.hosts.contains(host))
        {
            return Some(group);
        }
    }
    None
}
