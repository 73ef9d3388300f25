//! The buttons that the page offers for the selected node.

use serde_json::{Value, json};

use engine::base::{Id, Localized, localized};
use engine::trace::HostId;
use engine::world::World;
use engine::world::probe::view::{Observer, Process, Role};

/// Returns the buttons for a node, each with its line for the console. They are the same in every
/// state of the node, so that none takes the place of another under the pointer.
pub(super) fn node_buttons(world: &World, node: usize) -> Vec<Value> {
    let view = world.view(Observer::Truth);
    let own = &view.nodes[node];
    let name = &own.name;
    let button = |label: Localized, line: String, is_enabled: bool| json!({"label": label.get(), "line": line, "isEnabled": is_enabled});
    let responds = |process| matches!(process, Process::Up | Process::Busy);
    let cuts = &world.net.cuts;
    let has_link = (0..view.nodes.len() + world.plan.clients.len())
        .any(|other| other != node && !cuts.contains_key(&(HostId::new(node), HostId::new(other))));
    let mut all = vec![
        button(localized("Kill", "杀死"), format!("kill {name}"), !own.process.is_down()),
        button(localized("Start", "启动"), format!("start {name}"), own.process.is_down()),
        button(localized("Pause", "暂停"), format!("pause {name}"), responds(own.process)),
        button(
            localized("Resume", "继续"),
            format!("resume {name}"),
            own.process == Process::Paused,
        ),
        button(localized("Disconnect", "断网"), format!("cut {name}"), has_link),
        button(localized("Heal all", "恢复网络"), "heal".into(), !cuts.is_empty()),
    ];
    if world.is_cluster() {
        // Without an answer from the master, only FORCE has an effect.
        let master = view.nodes.iter().find(|other| Some(&other.name) == own.master.as_ref());
        let force = if master.is_some_and(|it| responds(it.process)) { "" } else { " FORCE" };
        let line = format!("{name}> CLUSTER FAILOVER{force}");
        let can_fail_over = own.role == Role::Replica && responds(own.process);
        all.push(button(localized("Failover", "故障转移"), line, can_fail_over));
    }
    all
}
