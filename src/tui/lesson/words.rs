//! Text shared by all lessons: the panel's titles, key hints and tips.

pub(super) use crate::player::answers::{PAIR, SEMICOLON};
pub(super) use crate::tui::words::Localized;

macro_rules! localized {
    ($($name:ident: $en:literal, $zh:literal;)*) => {
        $(pub(super) const $name: Localized = Localized { en: $en, zh: $zh };)*
        #[cfg(test)]
        const ALL: &[Localized] = &[$($name,)*];
    };
}

localized! {
    LESSON: "Lesson", "课程";
    GOAL: "About this lesson", "这一课讲什么";
    RIGHT: "Correct.", "答对了。";
    CLOSE: "Close.", "很接近。";
    WRONG: "No.", "不对。";
    SKIPPED: "Skipped.", "跳过了。";
    YOU_SAID: "You predicted: {0}.", "你的预测：{0}。";
    ANSWER: "What actually happened: {0}.", "运行结果：{0}。";
    NO_ANSWER: "your changed run does not answer this question", "改动后的运行无法回答这个问题";
    MEASURED: "Measured at {0} s: {1}", "第 {0} 秒测得：{1}";
    SUMMARY: "Summary", "小结";
    COMMANDS: "On a real cluster:", "在真实集群上：";
    CLOSE_IT: "Press Esc to close this and continue the lesson.", "按 Esc 关闭这里，继续课程。";
    NOTED: "Saved. You will see the answer at {0} s.", "记下了。答案在第 {0} 秒揭晓。";
    SOLVED: "Exercise solved.", "练习完成了。";
    PROOF: "Solved. The run continues to {0} s, so that you can watch the effect.",
        "完成了。运行会继续到第 {0} 秒，看看它是怎么起作用的。";
    CHANGED: "Before -> after your changes:", "操作前 -> 操作后：";
    UNKEPT: "Your progress was not saved: {0}", "进度没有保存成功：{0}";
    ALL_SHOWN: "All steps of the solution are done. Press V to check it.", "答案的步骤都做完了，按 V 检查。";
    SMALL_NEEDS: "Lessons need {0} x {1}. Please enlarge it.", "课程需要 {0} x {1}，请放大窗口。";
    SCORE: "Correct predictions: {0} of {1}", "预测正确：{1} 题中的 {0} 题";
    FREE: "The run is over. Experiment with it: go back in time, kill nodes (K), or switch to another node's view (v). Press L for the exercise.",
        "运行结束了。可以随意试验：倒回去、杀死节点（K）、换一个节点的视角（v）。按 L 开始练习。";
    HINT: "Hint", "提示";
    ACTUAL: "{0} (actual: {1})", "{0}（实际：{1}）";
    FAILED: "Not yet. Checked up to {0} s:", "还没完成。检查到第 {0} 秒：";
    KEYS_GOAL: "enter start  G glossary  q leave", "enter 开始  G 术语  q 离开";
    KEYS_READING: "Paused for reading: {0} s  enter continue now", "等你读完再继续：还有 {0} 秒  enter 马上继续";
    KEYS_PLAYING: "enter next text  space pause  { earlier  G glossary  L exercise  q leave", "enter 下一段  空格 暂停  { 前文  G 术语  L 练习  q 离开";
    KEYS_PAUSED: "enter next text  space play  { earlier  G glossary  L exercise  q leave", "enter 下一段  空格 播放  { 前文  G 术语  L 练习  q 离开";
    KEYS_FREE: "space play  { earlier  G glossary  L exercise  ? keys  q leave", "空格 播放  { 前文  G 术语  L 练习  ? 按键  q 离开";
    KEYS_CHOOSE: "1-{0} answer  esc skip  v view  ] panel  G glossary", "1-{0} 选择  esc 跳过  v 视角  ] 面板  G 术语";
    KEYS_TYPE: "type a number, enter  esc skip  v view  ] panel  G glossary", "输入数字后按 enter  esc 跳过  v 视角  ] 面板  G 术语";
    KEYS_ON: "enter continue  v view  ] panel  G glossary", "enter 继续  v 视角  ] 面板  G 术语";
    KEYS_EXERCISE: ": console  g go to a time  V check  H hint  W next step  L restart  q leave", ": 控制台  g 跳到某个时间  V 检查  H 提示  W 替我做一步  L 重新开始  q 离开";
    KEYS_ADVICE: "enter continue  H next hint  W next step  q leave", "enter 继续  H 下一条提示  W 替我做一步  q 离开";
    KEYS_ADVISED: "enter continue  W next step  q leave", "enter 继续  W 替我做一步  q 离开";
    KEYS_PROOF: "enter summary  space pause  + faster  - slower", "enter 看小结  空格 暂停  + 加速  - 减速";
    KEYS_DONE: "enter leave the lesson  G glossary", "enter 离开课程  G 术语";
    SCROLL: "... press up or down to scroll", "……用 ↑ ↓ 看全部";
    PROGRESS: "lessons completed", "课已完成";
    CHOOSE: "pick a lesson or scenario", "请选择课程或场景";
}

/// Key hint lines, used to size the panel. Only the longest matters, so shorter variants are
/// omitted.
pub(super) const PANEL_KEYS: [Localized; 12] = [
    KEYS_GOAL,
    KEYS_READING,
    KEYS_PLAYING,
    KEYS_PAUSED,
    KEYS_FREE,
    KEYS_CHOOSE,
    KEYS_TYPE,
    KEYS_ON,
    KEYS_EXERCISE,
    KEYS_ADVICE,
    KEYS_PROOF,
    KEYS_DONE,
];

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_text_has_a_translation() {
        for text in ALL {
            assert!(!text.en.is_empty() && !text.zh.is_empty(), "{} {}", text.en, text.zh);
            assert!(text.zh.chars().any(|c| c > '\u{2e80}'), "no Chinese: {}", text.zh);
            assert!(text.en.is_ascii(), "{}", text.en);
        }
    }
}
