//! The servers of a scenario, as reports name them.

use std::collections::BTreeSet;

use engine::base::tr;
use engine::world::plan::Plan;
use support::{abbreviated_names, counted};

/// Names the versions of the nodes, such as "Redis 7.0".
pub fn version_names(plan: &Plan) -> String {
    if let Some(program) = plan.real_program() {
        return match &program.upgrade {
            Some(new) => {
                tr!("real {}, then {}", "真实的 {}，然后是 {}", program.title(), new.title())
            }
            None => tr!("real {}", "真实的 {}", program.title()),
        };
    }
    let mut names = Vec::new();
    for version in plan.nodes.iter().map(|node| node.rules.version) {
        let name = version.name();
        let number = name.split_once('-').map_or("", |(_, number)| number);
        let name = format!("{} {number}", version.release().title());
        if !names.contains(&name) {
            names.push(name);
        }
    }
    abbreviated_names(&names)
}

/// Counts the nodes and their places: "3 masters, 3 replicas, 3 zones".
pub fn deployment_summary(plan: &Plan) -> String {
    let nodes = || plan.nodes.iter().filter(|node| node.start.is_by_itself());
    let sentinels = nodes().filter(|node| node.sentinel.is_some()).count();
    let servers = nodes().count() - sentinels;
    let mut parts = match plan.master_count() {
        Some(masters) => vec![
            counted(masters, "master", "个主节点"),
            counted(servers.saturating_sub(masters), "replica", "个从节点"),
        ],
        None => vec![counted(servers, "node", "个节点")],
    };
    let zones = BTreeSet::from_iter(nodes().filter_map(|node| node.place.zone.as_ref())).len();
    for (count, english, chinese) in
        [(sentinels, "sentinel", "个哨兵"), (zones, "zone", "个可用区")]
    {
        if count > 0 {
            parts.push(counted(count, english, chinese));
        }
    }
    parts.join(&tr!(", ", "、"))
}
