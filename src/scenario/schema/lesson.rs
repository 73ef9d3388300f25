//! The schema of the `[lesson]` table.

use serde_spanned::Spanned;

use super::super::table::{one_of, table};
use super::{
    Bug, Check, Dial, Expect, Keys, Mistake, NODE, POINTERS, PlacedFaults, Setting, Step, TEXTS,
    TIME, Time, Translatable, Variant, What, Words,
};

table! {
    Lesson = "[lesson]",
        "A lesson explains the run, asks questions, and has an exercise. The scenario has no other `title`.";
    order: Option<Spanned<i64>> = "1 to 999", "required", "Its position in the list of lessons.";
    chapter: Option<String> = "text", "none", "The section of the textbook it belongs to.";
    title: Option<Spanned<Text>> = TEXTS, "required", "Its title.";
    goal: Option<Spanned<Text>> = TEXTS, "required", "What the learner will understand.";
    say: Vec<Spanned<Say>> = "tables", "none", "The explanations; see `[[lesson.say]]`.";
    predict: Vec<Spanned<Predict>> = "tables", "none",
        "Questions about what will happen; see `[[lesson.predict]]`.";
    keys: Option<Spanned<Keys>> = "table", "none", "A stop for typing keys; see `[lesson.keys]`.";
    dial: Option<Spanned<Dial>> = "table", "none", "A setting to turn; see `[lesson.dial]`.";
    bug: Vec<Spanned<Bug>> = "tables", "none", "Scripts with a mistake to fix; see `[[lesson.bug]]`.";
    exercise: Option<Spanned<Exercise>> = "table", "required", "The exercise; see `[lesson.exercise]`.";
    variant: Vec<Spanned<Variant>> = "tables", "none", "Other deployments that the seed may choose for the exercise; see `[[lesson.variant]]`.";
    summary: Option<Spanned<Text>> = TEXTS, "required", "The summary.";
    versions: Option<Spanned<Text>> = TEXTS, "none", "How other versions of Redis and Valkey differ.";
    commands: Vec<Spanned<Translatable>> = "list of texts", "none", "The real commands for everything that was shown. One with a comment can have a text per language.";
    picture: Option<Spanned<Picture>> = "table", "none",
        "The key moment, pictured in the book; see `[lesson.picture]`.";
    note: Vec<Spanned<Note>> = "tables", "none", "Notes for readers of the textbook; see `[[lesson.note]]`.";
}

table! {
    Text = "text",
        "A text in all languages of the program. A line break counts as a space, and an empty line starts a new paragraph.";
    en: Option<String> = "text", "required", "English.";
    zh: Option<String> = "text", "required", "Chinese.";
}

table! {
    Say = "[[lesson.say]]",
        "Ordered by time. The run stops at each one until the learner presses Enter.";
    at: Option<Spanned<Time>> = TIME, "required", "When it appears.";
    text: Option<Spanned<Text>> = TEXTS, "required", "The text.";
    points: Words = POINTERS, "nothing", "What the text is about. The stage highlights it; see the [pointers](#pointers).";
    panel: Option<Spanned<String>> = "figure", "`failover`", "Without `points`: the figure under the map, which is `failover`, `events`, `beliefs`, `packets` or `node`. The name of a former panel, such as `votes`, selects the figure that has its facts.";
    node: Option<Spanned<String>> = NODE, "none", "Without `points`: the node that the figure `node` shows. With another figure, the text points at this node's view of the cluster.";
    speed: Option<Spanned<Setting>> = "speed", "automatic", "The speed up to the next text, relative to real time. `1/100` shows a millisecond in a tenth of a second.";
}

table! {
    Note = "[[lesson.note]]", "A difference to the textbook, or something it omits. Shown at the end of the lesson.";
    section: Option<Spanned<String>> = "text", "required", "The section of the textbook: `5.6.1`.";
    text: Option<Spanned<Text>> = TEXTS, "required", "The text.";
}

table! {
    Predict = "[[lesson.predict]]",
        "The correct answer is not part of the file, but measured in the run. A question has either `choices` or a `number`.";
    at: Option<Spanned<Time>> = TIME, "required", "When the run stops and asks.";
    until: Option<Spanned<Time>> = TIME, "required", "When the answer is known, and shown.";
    points: Words = POINTERS, "nothing", "What the stage highlights while the question is open.";
    shows: Words = POINTERS, "`points`", "What the stage highlights with the answer.";
    question: Option<Spanned<Text>> = TEXTS, "required", "The question.";
    choices: Vec<Spanned<Choice>> = "tables", "none", "Answers to choose from, shuffled by the seed; see `choices`.";
    number: Option<Spanned<Measure>> = "one measure", "none",
        "How to measure the answer in the run, if it is a number; see `number`.";
    near: Option<Spanned<i64>> = "number", "0", "Largest error of a number that still counts as correct.";
    because: Option<Spanned<Text>> = TEXTS, "required", "The explanation of the answer.";
}

table! {
    Choice = "choices", "The correct one is the only one whose expectations hold at `until`. A wrong one may expect an event that cannot happen in the deployment.";
    text: Option<Spanned<Text>> = TEXTS, "required", "The answer.";
    expect: Option<Spanned<Expect>> = "expectations", "required",
        "Conditions that hold if this is the answer; see `expect`.";
}

table! {
    Exercise = "[lesson.exercise]",
        "A separate run with the same deployment and clients, other steps, and the actions of the learner. An answer also fails if it does more damage than the `solution`.";
    task: Option<Spanned<Text>> = TEXTS, "required", "The goal.";
    hints: Vec<Spanned<Text>> = "list of texts", "none", "From a first clue to the complete solution.";
    points: Words = POINTERS, "nothing", "What the stage highlights.";
    pause: Option<Spanned<Time>> = TIME, "0s", "When the run waits for the learner.";
    deadline: Option<Spanned<Time>> = TIME, "none", "For a task that asks to prepare for something: the goals must also be met without the learner's commands after this time.";
    blind: bool = "true or false", "false", "Whether the stage shows only what the learner has asked a node.";
    end: Option<Spanned<Time>> = TIME, "required", "When the result of the `solution` is checked. An answer that ends later is checked that much later, but writes are counted only up to this time.";
    step: Vec<Spanned<Step>> = "tables", "none", "Steps that happen without the learner; see `[[step]]`.";
    check: Vec<Spanned<Check>> = "tables", "required without `incident`", "What must hold at the end; see `check`.";
    solution: Vec<Spanned<Step>> = "tables", "required without `incident`", "Steps that solve it; see `[[step]]`.";
    mistake: Vec<Spanned<Mistake>> = "tables", "none", "Approaches that fail; see `[[lesson.exercise.mistake]]`.";
    incident: Option<Spanned<PlacedFaults>> = "table", "none", "Faults that the seed adds; see `[lesson.exercise.incident]`.";
}

table! {
    Picture = "[lesson.picture]", "";
    at: Option<Spanned<Time>> = TIME, "required", "The time of the screenshot.";
    points: Words = POINTERS, "those of the text at that time", "What the stage highlights.";
    keys: String = "text", "none", "Shortcuts to press before it. Letters and digits are ignored.";
    caption: Option<Spanned<Text>> = TEXTS, "required", "The caption.";
}

one_of! {
    Measure = "number", "One of these.";
    Slot(String) = "text", "The slot of this key.";
    Slots(Spanned<String>) = NODE, "Number of slots that the node owns.";
    Epoch(Spanned<String>) = NODE, "currentEpoch of the node.";
    Times(What) = "table", "Number of times an event happened since the cluster was formed, with the keys of `expect.order`.";
    HostsWith(What) = "table", "Like `times`, but counts each node or client on which it happened only once.";
    Nodes(Spanned<String>) = "word", "Number of data nodes that are `master`, `replica` or `down`.";
    Seconds(Between) = "table", "The time between two events, rounded; see `seconds`.";
    Milliseconds(Between) = "table", "The time between two events in milliseconds.";
    Gap(Spanned<String>) = "client", "The client's longest time without a successful command, in whole seconds.";
    Writes(WriteCount) = "table", "A count of writes; see `number.writes`.";
    Reply(ReplyNumber) = "table", "The number in a node's last reply to an operator; see `number.reply`.";
}

table! {
    Between = "seconds",
        "From the first event that matches `from` to the next one that matches `to`. Both have the keys of `expect.order`.";
    from: Option<Spanned<What>> = "table", "required", "The first event.";
    to: Option<Spanned<What>> = "table", "required", "The second event.";
}

table! {
    WriteCount = "number.writes", "";
    client: Option<Spanned<String>> = "client", "all", "The client.";
    count: Option<Spanned<String>> = "word", "required",
        "`acknowledged`, `kept`, `lost`, `refused`, `unknown`, `unserved` or `stale reads`.";
}

table! {
    ReplyNumber = "number.reply", "";
    node: Option<Spanned<String>> = NODE, "required", "The node.";
    field: Option<String> = "text", "none", "The name before `:`, for replies such as CLUSTER INFO.";
}
