//! Formats answers and results for the questions and exercises of lessons.

#[doc(hidden)]
pub use crate::released::deprecated::player::answers::*;

use crate::base::{Lang, Localized, localized, tr};
use crate::scenario::lesson::exam::{Change, Found, Truth};
use crate::scenario::lesson::{Answer, Measure, Prediction};

pub const SEMICOLON: Localized = localized("; ", "；");

/// Labels for the write counts, in the order of [`crate::check::expect::WRITE_COUNTS`].
const COUNTS: [Localized; 7] = [
    localized("acknowledged writes", "已确认的写入"),
    localized("kept writes", "保留下来的写入"),
    localized("lost writes", "丢失的写入"),
    localized("refused writes", "被拒绝的写入"),
    localized("writes without an answer", "没有响应的写入"),
    localized("writes that no node serves now", "目前没有节点能读到的写入"),
    localized("stale reads", "读到旧值的次数"),
];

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
pub(crate) fn labelled(label: &str, value: &str, lang: Lang) -> String {
    tr!(lang, "{label}: {value}", "{label}：{value}")
}

/// Formats a measured number with its unit.
pub fn with_unit(measure: &Measure, n: &dyn std::fmt::Display, lang: Lang) -> String {
    measure.with_unit(n, lang)
}

/// Formats an answer to a question. Returns `None` if it is not one of the choices.
pub fn answer(prediction: &Prediction, truth: Truth, lang: Lang) -> Option<String> {
    match (&prediction.answer, truth) {
        (Answer::Choice(all), Truth::Choice(i)) => all.get(i).map(|c| c.text.get(lang).to_string()),
        (Answer::Number { measure, .. }, Truth::Number(n)) => Some(with_unit(measure, &n, lang)),
        _ => None,
    }
}

/// Describes how far an answer may deviate from the true value. Empty if the answer must be exact.
pub fn tolerance(measure: &Measure, near: u64, lang: Lang) -> String {
    if near == 0 {
        return String::new();
    }
    let margin = with_unit(measure, &near, lang);
    tr!(lang, "(anything within {margin} counts)", "（误差 {margin} 以内算对）")
}

/// Returns a description of the measured value, such as `the slot of foo`.
pub fn name(measure: &Measure, lang: Lang) -> String {
    match measure {
        Measure::Slot(key) => tr!(lang, "the slot of {key}", "{key} 的槽号"),
        Measure::Slots(node) => tr!(lang, "slots of {node}", "{node} 的槽数"),
        Measure::Epoch(node) => tr!(lang, "the current epoch of {node}", "{node} 的当前纪元"),
        Measure::Times(what) => tr!(lang, "how often {what} happened", "{what} 发生的次数"),
        Measure::Between { from, to, .. } => {
            tr!(lang, "the time from {from} to {to}", "从 {from} 到 {to} 的时间")
        }
        Measure::Gap(client) => tr!(
            lang,
            "the longest time without an answer for {client}",
            "{client} 连续得不到响应的最长时间"
        ),
        Measure::Writes { client, count } => {
            let count = COUNTS[*count].get(lang);
            match client {
                Some(client) => tr!(lang, "{count} of {client}", "客户端 {client} {count}"),
                None => count.to_string(),
            }
        }
        Measure::Reply { node, field: None } => tr!(lang, "the reply of {node}", "{node} 的响应"),
        Measure::Reply { node, field: Some(field) } => {
            tr!(lang, "{field} in the reply of {node}", "{node} 的响应里的 {field}")
        }
    }
}

/// Describes how the run fulfils an expectation: the measured numbers, or the evidence if there are
/// none.
pub fn found(found: &Found, lang: Lang) -> String {
    if found.numbers.is_empty() {
        return found.evidence.clone();
    }
    let one = |(measure, n): &(Measure, u64)| {
        labelled(&name(measure, lang), &with_unit(measure, n, lang), lang)
    };
    found.numbers.iter().map(one).collect::<Vec<_>>().join(", ")
}

/// Formats a change as three strings: what changed, the old value and the new value.
pub fn change(change: &Change, lang: Lang) -> [String; 3] {
    match change {
        Change::Number { what, before, after } => {
            [name(what, lang), with_unit(what, before, lang), with_unit(what, after, lang)]
        }
        Change::Verdict { what, before, after } => [what, before, after].map(String::clone),
    }
}

/// Translates the trailing comment on a command in a lesson, as in `ROLE # is it still a master?`.
pub fn command(text: &str, lang: Lang) -> String {
    let translated = text.split_once("# ").and_then(|(command, comment)| {
        let comment = COMMENTS.iter().find(|c| c.en == comment)?;
        Some(format!("{command}# {}", comment.get(lang)))
    });
    translated.unwrap_or_else(|| text.to_string())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scenario::{Loaded, library};

    #[test]
    fn comments_of_commands_are_translated() {
        let word = |w: &str| w.len() >= 3 && w.chars().all(|c| c.is_ascii_lowercase());
        for name in library::paths().filter(|path| path.starts_with("@/lessons/")) {
            let commands = Loaded::load(name.as_ref()).expect("a lesson").staging.commands;
            for (_, comment) in commands.iter().filter_map(|c| c.zh.split_once("# ")) {
                let is_english = comment.split(' ').filter(|w| word(w)).count() > 1;
                let known = COMMENTS.iter().any(|c| c.en == comment);
                assert!(known || !is_english, "{name}: no translation: {comment}");
            }
        }
        assert_eq!(
            command("ROLE    # is it still a master?", Lang::Zh),
            "ROLE    # 它还是主节点吗？"
        );
    }
}
