//! The sentence with which the guide suggests what to try next.

use crate::player::stage::Scene;
use crate::tui::model::Model;
use engine::base::tr;
use engine::world::probe::view::{Observer, Role};

pub(super) fn invitation(m: &Model, scene: &Scene<'_>) -> Option<String> {
    let lesson = m.offer().filter(|_| m.is_sandbox()).and_then(|offer| offer.lesson.number);
    if scene.is_stuck() {
        return Some(tr!("Type “advise” to see what to do.", "输入“advise”看看该怎么做。"));
    }
    if let Some(number) = lesson
        && scene.lesson().is_some()
    {
        return Some(tr!(
            "Press Enter to see why in lesson {number}.",
            "按 Enter 到第 {number} 课看看为什么。"
        ));
    }
    if !scene.situation().is_calm() || !m.is_sandbox() {
        return None;
    }
    let kill = how_to_kill(m)?;
    let Some(number) = lesson else { return Some(tr!("{kill}.", "{kill}。")) };
    let invitation = tr!(
        "{kill}, or press Enter for lesson {number}.",
        "{kill}，或按 Enter 学习第 {number} 课。"
    );
    if !m.timeline().actions().is_empty() {
        return Some(invitation);
    }
    Some(tr!(
        "{invitation} For a browser, run “slotscope play --browser”.",
        "{invitation}浏览器版：slotscope play --browser"
    ))
}

fn how_to_kill(m: &Model) -> Option<String> {
    let nodes = m.timeline().world().view(Observer::Truth).nodes;
    let is_master = |node: &usize| {
        let node = &nodes[*node];
        node.role == Role::Master && !node.process.is_down() && (node.slots > 0 || !m.is_cluster())
    };
    let master = m.node_name([m.node].into_iter().chain(0..m.nodes()).find(is_master)?);
    let kill = tr!("Type “kill {master}” to kill a master", "输入“kill {master}”杀死一个主节点");
    let is_untouched = m.timeline().actions().is_empty();
    if is_untouched && m.is_cluster() && m.sandbox_named("sentinel").is_some() {
        return Some(tr!("{kill} or “sentinel” to try Sentinel", "{kill}，输入“sentinel”试试哨兵"));
    }
    Some(kill)
}
