//! The schema of the `[lesson]` table.

use serde_spanned::Spanned;

use super::super::table::{one_of, table};
use super::{Expect, NODE, Setting, Step, TEXTS, TIME, Time, What};

table! {
    Lesson = "[lesson]",
        "A lesson explains the run, asks questions, and has an exercise. The scenario has no other `title`.";
    order: Option<Spanned<i64>> = "1 to 999", "needed", "Its position in the list of lessons.";
    chapter: Option<String> = "text", "none", "The section of the textbook it belongs to.";
    title: Option<Spanned<Text>> = TEXTS, "needed", "Its title.";
    goal: Option<Spanned<Text>> = TEXTS, "needed", "What the learner will understand.";
    say: Vec<Spanned<Say>> = "tables", "none", "The explanations; see `[[lesson.say]]`.";
    predict: Vec<Spanned<Predict>> = "tables", "none",
        "Questions about what will happen; see `[[lesson.predict]]`.";
    exercise: Option<Spanned<Exercise>> = "table", "needed", "The exercise; see `[lesson.exercise]`.";
    summary: Option<Spanned<Text>> = TEXTS, "needed", "The summary.";
    versions: Option<Spanned<Text>> = TEXTS, "none", "How other versions of Redis and Valkey differ.";
    commands: Vec<String> = "list of texts", "none", "The real commands for everything that was shown.";
    picture: Option<Spanned<Picture>> = "table", "none",
        "The screenshot on its page in the book; see `[lesson.picture]`.";
    note: Vec<Spanned<Note>> = "tables", "none", "Notes for readers of the textbook; see `[[lesson.note]]`.";
}

table! {
    Text = "text",
        "A text in all languages of the program. A line break counts as a space, and an empty line starts a new paragraph.";
    en: Option<String> = "text", "needed", "English.";
    zh: Option<String> = "text", "needed", "Chinese.";
}

table! {
    Say = "[[lesson.say]]",
        "Ordered by time. Each one stays until it has been read. `panel`, `node` and `speed` apply until then, or until the learner changes them.";
    at: Option<Spanned<Time>> = TIME, "needed", "When it appears.";
    text: Option<Spanned<Text>> = TEXTS, "needed", "The text.";
    panel: Option<Spanned<String>> = "panel", "the learner's", "The panel to show, such as `votes`, `beliefs` or `writes`.";
    node: Option<Spanned<String>> = NODE, "the learner's", "The node whose view of the cluster is shown.";
    speed: Option<Spanned<Setting>> = "speed", "the learner's", "The speed relative to real time. `1/100` shows a millisecond in a tenth of a second.";
}

table! {
    Note = "[[lesson.note]]", "A difference to the textbook, or something it omits. Shown at the end of the lesson.";
    section: Option<Spanned<String>> = "text", "needed", "The section of the textbook: `5.6.1`.";
    text: Option<Spanned<Text>> = TEXTS, "needed", "The text.";
}

table! {
    Predict = "[[lesson.predict]]",
        "The correct answer is not part of the file, but measured in the run. A question has either `choices` or a `number`.";
    at: Option<Spanned<Time>> = TIME, "needed", "When the run stops and asks.";
    until: Option<Spanned<Time>> = TIME, "needed", "When the answer is known.";
    question: Option<Spanned<Text>> = TEXTS, "needed", "The question.";
    choices: Vec<Spanned<Choice>> = "tables", "none", "Answers to choose from; see `choices`.";
    number: Option<Spanned<Measure>> = "one measure", "none",
        "How to measure the answer in the run, if it is a number; see `number`.";
    near: Option<Spanned<i64>> = "number", "0", "Largest error of a number that still counts as correct.";
    because: Option<Spanned<Text>> = TEXTS, "needed", "The explanation of the answer.";
}

table! {
    Choice = "choices", "The correct one is the only one whose expectations hold at `until`.";
    text: Option<Spanned<Text>> = TEXTS, "needed", "The answer.";
    expect: Option<Spanned<Expect>> = "expectations", "needed",
        "Conditions that hold if this is the answer; see `expect`.";
}

table! {
    Exercise = "[lesson.exercise]",
        "A separate run with the same deployment and clients, other steps, and the actions of the learner.";
    task: Option<Spanned<Text>> = TEXTS, "needed", "The goal.";
    hints: Vec<Spanned<Text>> = "list of texts", "none", "From a first clue to the complete solution.";
    end: Option<Spanned<Time>> = TIME, "needed", "When the result is checked.";
    step: Vec<Spanned<Step>> = "tables", "none", "Steps that happen without the learner; see `[[step]]`.";
    check: Vec<Spanned<Expect>> = "tables", "needed", "Conditions that must hold at the end, with the keys of `expect`.";
    solution: Vec<Spanned<Step>> = "tables", "needed", "Steps that solve it; see `[[step]]`.";
}

table! {
    Picture = "[lesson.picture]", "";
    at: Option<Spanned<Time>> = TIME, "needed", "The time of the screenshot.";
    keys: String = "text", "none", "Keys to press before it.";
    caption: Option<Spanned<Text>> = TEXTS, "needed", "The caption.";
}

one_of! {
    Measure = "number", "One of these.";
    Slot(String) = "text", "The slot of this key.";
    Slots(Spanned<String>) = NODE, "Number of slots that the node owns.";
    Epoch(Spanned<String>) = NODE, "currentEpoch of the node.";
    Times(What) = "table", "Number of times an event happened since the cluster was formed, with the keys of `expect.order`.";
    Seconds(Between) = "table", "The time between two events, rounded; see `seconds`.";
    Milliseconds(Between) = "table", "The time between two events in milliseconds.";
    Gap(Spanned<String>) = "client", "The client's longest time without a successful command, in whole seconds.";
    Writes(WriteCount) = "table", "A count of the write ledger; see `number.writes`.";
    Reply(ReplyNumber) = "table", "The number in a node's last reply to an operator; see `number.reply`.";
}

table! {
    Between = "seconds",
        "From the first event that matches `from` to the next one that matches `to`. Both have the keys of `expect.order`.";
    from: Option<Spanned<What>> = "table", "needed", "The first event.";
    to: Option<Spanned<What>> = "table", "needed", "The second event.";
}

table! {
    WriteCount = "number.writes", "";
    client: Option<Spanned<String>> = "client", "all", "The client.";
    count: Option<Spanned<String>> = "word", "needed",
        "`acknowledged`, `kept`, `lost`, `refused`, `unknown`, `unserved` or `stale reads`.";
}

table! {
    ReplyNumber = "number.reply", "";
    node: Option<Spanned<String>> = NODE, "needed", "The node.";
    field: Option<String> = "text", "none", "The name before `:`, for replies such as CLUSTER INFO.";
}
