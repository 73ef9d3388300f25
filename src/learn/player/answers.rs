//! Formats answers and results for the questions and exercises of lessons.

use engine::base::{Localized, localized, tr};
use scenario::{Answer, Measure, Prediction, Truth};

/// Translations of the comments that follow commands in lessons.
const COMMENTS: &[Localized] = &[
    localized("used_memory against maxmemory", "used_memory 与 maxmemory"),
    localized("what kept the thread", "是什么占用了线程"),
    localized("what CONFIG SET changed, into redis.conf", "把 CONFIG SET 的修改写入 redis.conf"),
    localized("what the others felt", "其他客户端感受到的延迟"),
    localized("the map as this node has it", "这个节点所知的槽与节点"),
    localized("masters with their replicas", "主节点和它们的从节点"),
    localized("Redis 7; before: ADDSLOTS 0 1 2 ...", "Redis 7 起；之前：ADDSLOTS 0 1 2 ..."),
    localized("-c follows the redirection", "-c 会跟随重定向"),
    localized("finds tags that are too popular", "找出过热的标签"),
    localized("after a move that was broken off", "迁移中断之后"),
    localized("is it still a master?", "它还是主节点吗？"),
    localized("the phases and the votes of this run", "这次运行的各阶段和投票"),
    localized("this one never asks for votes", "这个节点从不请求投票"),
    localized("gives the data up", "放弃那部分数据"),
    localized("after a write that matters", "在重要的写入之后"),
    localized("on the same connection: (integer) 1", "在同一个连接上：(integer) 1"),
];

/// Joins a label and its value with a colon.
pub(crate) fn labelled(label: &str, value: &str) -> String {
    tr!("{label}: {value}", "{label}：{value}")
}

/// Formats an answer to a question. Returns `None` if it is not one of the choices.
pub fn answer(prediction: &Prediction, truth: Truth) -> Option<String> {
    match (&prediction.answer, truth) {
        (Answer::Choice(all), Truth::Choice(i)) => all.get(i).map(|c| c.text.get().to_string()),
        (Answer::Number { measure, .. }, Truth::Number(n)) => Some(measure.with_unit(&n)),
        _ => None,
    }
}

/// Describes how far an answer may deviate from the true value. Empty if the answer must be exact.
pub fn tolerance(measure: &Measure, near: u64) -> String {
    if near == 0 {
        return String::new();
    }
    let margin = measure.with_unit(&near);
    tr!("(anything within {margin} counts)", "（误差 {margin} 以内算对）")
}

/// Translates the trailing comment on a command in a lesson, as in `ROLE # is it still a master?`.
pub fn command(text: &str) -> String {
    let translated = text.split_once("# ").and_then(|(command, comment)| {
        let comment = COMMENTS.iter().find(|c| c.en == comment)?;
        Some(format!("{command}# {}", comment.get()))
    });
    translated.unwrap_or_else(|| text.to_string())
}

#[cfg(test)]
mod tests {
    use super::*;
    use engine::base::Lang;
    use scenario::Scenario;

    #[test]
    fn comments_of_commands_are_translated() {
        let word = |w: &str| w.len() >= 3 && w.chars().all(|c| c.is_ascii_lowercase());
        for name in library::paths().filter(|path| path.starts_with("@/lessons/")) {
            let lesson =
                Scenario::load(name.as_ref()).expect("a scenario").lesson.expect("a lesson");
            for (_, comment) in lesson.commands.iter().filter_map(|c| c.zh.split_once("# ")) {
                let is_english = comment.split(' ').filter(|w| word(w)).count() > 1;
                let known = COMMENTS.iter().any(|c| c.en == comment);
                assert!(known || !is_english, "{name}: no translation: {comment}");
            }
        }
        assert_eq!(
            Lang::Zh.scope(|| command("ROLE    # is it still a master?")),
            "ROLE    # 它还是主节点吗？"
        );
    }
}
