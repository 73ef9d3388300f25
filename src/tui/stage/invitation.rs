//! What the guide below the stage suggests to do next.

use crate::base::{Lang, tr};
use crate::player::stage::{Scene, Situation};
use crate::tui::model::Model;
use crate::world::probe::view::Role;

#[derive(Clone, Copy)]
pub(super) enum Invitation<'a> {
    PressForAdvice,
    PressToKill,
    SelectAndKill,
    TypeForAdvice,
    TypeKillOrSentinel { master: &'a str },
    TypeKill { master: &'a str },
    SeeWhyOrType { number: u32 },
    SeeWhyOrPress { number: u32 },
    Continue { number: u32, title: &'a str },
    Start { number: u32, title: &'a str },
}

/// Returns up to two suggestions: something to try, and a lesson.
pub(super) fn invitations<'a>(
    m: &'a Model,
    scene: &Scene<'_>,
) -> impl Iterator<Item = Invitation<'a>> {
    let action = if m.prompt_has_focus() { command_to_type(m, scene) } else { key_to_press(scene) };
    action.into_iter().chain(lesson_to_open(m, scene))
}

fn key_to_press(scene: &Scene<'_>) -> Option<Invitation<'static>> {
    match scene.situation() {
        _ if scene.is_stuck() => Some(Invitation::PressForAdvice),
        _ if scene.lesson().is_some() => None,
        Situation::Healthy | Situation::Restored | Situation::Damaged => {
            Some(Invitation::PressToKill)
        }
        situation if situation.is_calm() => Some(Invitation::SelectAndKill),
        _ => None,
    }
}

fn command_to_type<'a>(m: &'a Model, scene: &Scene<'_>) -> Option<Invitation<'a>> {
    if scene.is_stuck() {
        return Some(Invitation::TypeForAdvice);
    }
    if scene.lesson().is_some() || !scene.situation().is_calm() {
        return None;
    }
    let is_master = |node: &usize| {
        let node = &m.shot.nodes[*node];
        node.role == Role::Master && !node.process.is_down() && (node.slots > 0 || !m.is_cluster())
    };
    let master = m.node_name([m.node].into_iter().chain(0..m.nodes()).find(is_master)?);
    let is_untouched = m.timeline().actions().is_empty();
    if is_untouched && m.is_cluster() && m.sandbox_named("sentinel").is_some() {
        Some(Invitation::TypeKillOrSentinel { master })
    } else {
        Some(Invitation::TypeKill { master })
    }
}

/// Suggests the lesson that Enter opens, unless the cluster is forming or has a failure that needs
/// the user's attention.
fn lesson_to_open<'a>(m: &'a Model, scene: &Scene<'_>) -> Option<Invitation<'a>> {
    let lesson = &m.offer()?.lesson;
    let number = lesson.number.unwrap_or(0);
    let title = lesson.title.get(m.lang);
    match scene.lesson() {
        Some(_) if m.prompt_has_focus() => Some(Invitation::SeeWhyOrType { number }),
        Some(_) => Some(Invitation::SeeWhyOrPress { number }),
        None if !scene.situation().is_calm() => None,
        None if m.navigation.offers.has_begun => Some(Invitation::Continue { number, title }),
        None => Some(Invitation::Start { number, title }),
    }
}

impl Invitation<'_> {
    pub fn text(self, lang: Lang) -> String {
        match self {
            Invitation::PressForAdvice => tr!(
                lang,
                "Press H to rehearse remedies, and see what to do.",
                "按 H 演练各种办法，看看该怎么做。"
            ),
            Invitation::PressToKill => {
                tr!(lang, "Press K to kill a master.", "按 K 杀死一个主节点。")
            }
            Invitation::SelectAndKill => tr!(
                lang,
                "Now select a master with the arrow keys, and press K.",
                "再用方向键选一个主节点，按 K。"
            ),
            Invitation::TypeForAdvice => tr!(
                lang,
                "Type “advise” to rehearse remedies, and see what to do.",
                "输入“advise”演练各种办法，看看该怎么做。"
            ),
            Invitation::TypeKillOrSentinel { master } => tr!(
                lang,
                "Type “kill {master}” to kill a master, or “sentinel” to try Sentinel instead.",
                "输入“kill {master}”杀死一个主节点，或输入“sentinel”试试哨兵。"
            ),
            Invitation::TypeKill { master } => tr!(
                lang,
                "Type “kill {master}” to kill a master.",
                "输入“kill {master}”杀死一个主节点。"
            ),
            Invitation::SeeWhyOrType { number } => tr!(
                lang,
                "Press Enter to see why in lesson {number}, or type “lessons” for all of them.",
                "按 Enter 到第 {number} 课看看为什么，或输入“lessons”查看全部课程。"
            ),
            Invitation::SeeWhyOrPress { number } => tr!(
                lang,
                "Press Enter to see why in lesson {number}, or l to begin with lesson 1.",
                "按 Enter 到第 {number} 课看看为什么，或者按 l 从第 1 课学起。"
            ),
            Invitation::Continue { number, title } => tr!(
                lang,
                "Or press Enter for lesson {number}, “{title}”.",
                "或者按 Enter 继续学习第 {number} 课《{title}》。"
            ),
            Invitation::Start { number, title } => tr!(
                lang,
                "Or press Enter to start lesson {number}, “{title}”.",
                "或者按 Enter 从头学起，第 {number} 课《{title}》。"
            ),
        }
    }
}
