//! The words of the cards that all lessons share.

use engine::base::Localized;
pub(super) use scenario::{BUG, DIAL};

macro_rules! localized {
    ($($name:ident: $en:literal, $zh:literal;)*) => {
        $(pub(super) const $name: Localized = Localized { en: $en, zh: $zh };)*
    };
}

// Headings.
localized! {
    GOAL: "About this lesson", "这一课讲什么";
    PREDICT: "Predict", "先猜一猜";
    RESULT: "Result", "揭晓";
    KEYS: "Try a key name", "试一个键名";
    EXERCISE: "Exercise", "练习";
    SOLUTION: "A solution to type", "参考答案，请照着输入";
    NOT_YET: "Not solved yet", "还没完成";
    SOLVED: "Solved", "练习完成";
    YOUR_RESULT: "Your result", "你的成绩";
    SUMMARY: "Summary", "小结";
    NOTES: "Notes on the textbook", "教材勘误与补充";
    COMMANDS: "On a real deployment", "在真实环境中";
}

// Buttons.
localized! {
    START: "start", "开始";
    CONTINUE: "continue", "继续";
    SKIP_AHEAD: "skip ahead", "快进";
    BACK: "back", "上一步";
    ANSWER: "answer", "回答";
    SKIP: "skip", "跳过";
    TURN: "turn it", "调一格";
    RUN: "run it", "运行";
    FIX: "fix it", "去修复";
    TRY_ANOTHER: "try another fix", "换一种改法";
    TRY_AGAIN: "add to your commands", "接着操作";
    GO_BACK: "go back, and run them in time", "回到开头，及时执行";
    BACK_TO_START: "go back to the start", "回到开头";
    CHECK: "check", "检查";
    GET_HINT: "get a hint", "看提示";
    GET_SOLUTION: "see the solution", "看答案";
    GIVE_UP: "go on unsolved", "跳过练习";
    HAND_IN: "hand in", "交卷";
    START_OVER: "start over", "重新开始";
    RESTORE: "restore earlier commands", "恢复之前的命令";
    RESTART: "start the lesson again", "重学这一课";
    NEW_INCIDENT: "new incident", "换一次事故";
    OTHER_ATTEMPT: "back to your last attempt", "回到上次的进度";
    TO_EXERCISE: "go to the exercise", "去做练习";
    SAVE_RESULT: "save it to hand in", "保存以便提交";
    NEXT_LESSON: "next lesson", "下一课";
    ALL_LESSONS: "all lessons", "课程列表";
}

localized! {
    UNDECIDED: "This run does not answer the question.", "这次运行无法回答这个问题。";
    RUNNING: "The script is running.", "脚本正在运行。";
    PRINTS: "It prints: ", "脚本输出：";
    PICK: "What should replace the marked code?", "标出的代码应该换成哪一个？";
    CHECKING: "The run goes on to its end.", "继续运行到结束。";
    NOTHING_DONE: "This is what happens if you do nothing.", "什么都不做，结果就是这样。";
    UNDO_HARM: "The goals are met, but you broke something else. Undo that, or start over.",
        "目标达成了，但造成了别的问题。请撤销这个操作，或者重新开始。";
    TOO_LATE: "Your commands are right, but they came too late. At the start of the exercise, they \
        solve it.",
        "命令是对的，但来得太晚了。同样的命令在练习开始时执行，就能完成练习。";
    BEGAN_TOO_LATE: "You began too late. At that time, even the solution would fail.",
        "开始得太晚了。在那个时刻，连参考答案也来不及。";
    OUT_OF_TIME: "By now, even the solution would fail. Start over to turn back the clock.",
        "到了这个时刻，连参考答案也来不及了。请重新开始，让时间回到起点。";
    STILL_COUNT: "Your commands so far still count, unless you start over.",
        "除非重新开始，之前输入的命令仍然有效。";
}
