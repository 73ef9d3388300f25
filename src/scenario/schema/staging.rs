//! The schema of a lesson's keys, dial, bugs, checks and mistakes.

use serde_spanned::Spanned;
use toml::de::{DeTable, DeValue};

use super::super::read::{FromValue, Reader, TABLE, Value};
use super::super::table::{Shape, table};
use super::{
    COUNT, Expect, Measure, NODE, Number, POINTERS, Setting, Step, TEXTS, TIME, TRANSLATABLE, Text,
    Time, Translatable, Words,
};

table! {
    Keys = "[lesson.keys]", "A stop at which the learner types any key, and sees its tag, its CRC16 and its slot.";
    at: Option<Time> = TIME, "after the last text", "When it appears.";
    text: Option<Spanned<Text>> = TEXTS, "required", "What to try.";
    first: Option<String> = "text", "required", "The key that is already typed.";
}

table! {
    Dial = "[lesson.dial]",
        "A setting that the learner turns. Each turn runs the lesson again, and compares it with the lesson's own run.";
    text: Option<Spanned<Text>> = TEXTS, "required", "What to try.";
    setting: Option<Spanned<String>> = "key", "required",
        "A key as `--set` takes it, such as `cluster-node-timeout`, `quorum`, `latency` or `client.shop.wait.replicas`.";
    label: Option<Spanned<Translatable>> = TRANSLATABLE, "the setting", "The name of the dial.";
    values: Vec<Spanned<DialValue>> = "list", "required", "2 to 7 values, from left to right. Each is a plain value or a table; see `values`.";
    start: Option<Spanned<Setting>> = "value", "required",
        "The value that represents the lesson's own run. It is not applied, so it may be a word such as `off`.";
    also: Vec<Spanned<String>> = "list of KEY=VALUE", "none", "Further settings for all values except `start`.";
    at: Option<Spanned<Time>> = TIME, "required", "The moment that the stage shows.";
    until: Option<Time> = TIME, "`at`", "The moment at which the measures are taken.";
    points: Words = POINTERS, "nothing", "What the stage highlights.";
    measure: Vec<Spanned<Reading>> = "tables", "required", "One or two numbers to compare; see `[[lesson.dial.measure]]`.";
}

table! {
    Notch = "values", "A value of a dial.";
    value: Option<Setting> = "value", "required", "The value of the setting.";
    label: Option<Spanned<Translatable>> = TRANSLATABLE, "the value",
        "How it is shown, such as `5 s`.";
}

table! {
    Reading = "[[lesson.dial.measure]]", "";
    label: Option<Spanned<Text>> = TEXTS, "required", "Its name, in a few words.";
    number: Option<Spanned<Measure>> = "one measure", "required without `outage`", "How to measure it; see `number`.";
    outage: bool = "true or false", "false", "Whether to show the longest outage, as `run` reports it, instead of a `number`.";
    none: Option<Spanned<Text>> = TEXTS, "did not happen", "What to show if the run has no such number, such as `no failover`.";
    step: Vec<Spanned<Step>> = "tables", "the lesson's", "Steps of a run of its own in which to measure, such as a stall that shows the drawback of a short timeout.";
}

table! {
    Bug = "[[lesson.bug]]",
        "A Python script with a mistake. It runs on the lesson's deployment, in a run of its own, and so does each fix that the learner picks.";
    section: Option<Spanned<String>> = "text", "required", "The section of the textbook: `5.3.1`.";
    text: Option<Spanned<Text>> = TEXTS, "required", "What the script is meant to do.";
    code: Option<Spanned<String>> = "text", "required", "The script.";
    wrong: Option<Spanned<String>> = "text", "required", "The lines of the script that a fix replaces.";
    does: Vec<Spanned<String>> = "list of texts", "required",
        "What the script does, in order: `NODE> COMMAND`, `print TEXT`, `sleep SECONDS`, `start NODE`, `stop NODE`, `kill NODE`, `copy FROM TO` or `redis-cli ARGUMENTS`. Each action takes 100 ms.";
    step: Vec<Spanned<Step>> = "tables", "none", "Steps that happen without the script; see `[[step]]`.";
    at: Option<Time> = TIME, "0s", "When the script starts.";
    end: Option<Spanned<Time>> = TIME, "required", "When the result is checked.";
    check: Vec<Spanned<Check>> = "tables", "required", "What must hold at the end; see `check`.";
    points: Words = POINTERS, "nothing", "What the stage highlights after the script has run.";
    fix: Vec<Spanned<Fix>> = "tables", "required", "2 to 4 replacements, of which exactly one passes the checks; see `[[lesson.bug.fix]]`.";
    because: Option<Spanned<Text>> = TEXTS, "required", "The explanation, shown with the fix that passes.";
}

table! {
    Fix = "[[lesson.bug.fix]]", "";
    code: Option<Spanned<String>> = "text", "required", "The lines that replace `wrong`. They get its indentation.";
    does: Vec<Spanned<String>> = "list of texts", "required", "What the script does with these lines.";
    why: Option<Spanned<Text>> = TEXTS, "none", "Why it fails.";
}

table! {
    Goal = "check",
        "A goal of an exercise or a script. It also takes all keys of `expect`, and is met if all its conditions hold.";
    goal: Option<Spanned<Text>> = TEXTS, "a description of the expectations", "The line that the learner sees once it is met.";
    todo: Option<Spanned<Text>> = TEXTS, "\"Still to achieve:\" and the `goal`", "The line while it is not met, worded as what remains to do.";
    at: Option<Spanned<Time>> = TIME, "the exercise's `end` if it counts writes, or else the time of the check", "When it must hold, however late the learner acts. Only in an exercise.";
    by: Option<Spanned<Time>> = TIME, "none", "Instead of `at`: it must hold at this time, or just before any earlier command of the learner.";
    number: Option<Spanned<Measure>> = "one measure", "the only expected count of writes or slots", "A number to show after the line; see `number`.";
    is: Option<Number> = COUNT, "any", "A condition on `number`.";
    sent: Option<Spanned<Sent>> = "table", "none", "A command was sent to any node; see `check.sent`.";
    replied: Words = "text, or list of texts", "none", "Words that one reply of any node has contained, whatever the command was. A reply that only quotes its command does not count.";
    asks: Option<Spanned<Asks>> = "table", "none", "A node's reply to a command at the time of the goal; see `check.asks`.";
    prints: Option<Spanned<String>> = "text", "none", "Part of a line that the script prints.";
}

table! {
    Sent = "check.sent", "For a task that names the command. It counts however it has reached a node: directly, through `redis-cli -c` or `--cluster call`, or in a transaction.";
    command: Option<String> = "text", "required", "Its first words, such as `MSET`.";
    keys: Option<Number> = COUNT, "any", "The number of its different keys.";
    reply: Option<String> = "text", "any", "The start of its reply, as redis-cli prints it.";
}

table! {
    Asks = "check.asks", "The command goes to a copy of the run, so it changes nothing. A node that does not reply within a second has an empty reply.";
    node: Option<Spanned<String>> = NODE, "required", "The node.";
    run: Option<Spanned<String>> = "text", "required", "The command, as in `do.command`.";
    contains: Option<String> = "text", "any", "Part of the reply, as redis-cli prints it.";
    lacks: Option<String> = "text", "any", "A text that must not be in the reply.";
}

table! {
    Mistake = "[[lesson.exercise.mistake]]", "An obvious approach that must fail the checks.";
    step: Vec<Spanned<Step>> = "tables", "required", "Its steps; see `[[step]]`.";
    why: Option<Spanned<Text>> = TEXTS, "required", "Why it fails. Shown to a learner who took these steps in time, got the same errors and misses the same goals.";
    like: Option<String> = "text", "none", "Instead of these very steps, any console line that contains this text counts.";
    check: Vec<Spanned<Check>> = "tables", "none", "What must also hold in the learner's run for `why` to be true; see `check`.";
}

/// A [`Notch`], or only its value.
#[derive(Clone)]
pub struct DialValue(pub Notch);

impl FromValue for DialValue {
    const SHAPE: Shape = Shape::Either(&[Setting::SHAPE, Notch::SHAPE]);

    fn from_value(value: &Value<'_>, reader: &mut Reader) -> Option<Self> {
        if value.get_ref().as_table().is_some() {
            return Notch::from_value(value, reader).map(DialValue);
        }
        Some(DialValue(Notch { value: Some(Setting::from_value(value, reader)?), label: None }))
    }
}

/// A table with the keys of [`Goal`] and of [`Expect`].
#[derive(Clone)]
pub struct Check {
    pub own: Goal,
    pub expect: Option<Expect>,
}

impl FromValue for Check {
    const SHAPE: Shape = Shape::Joined(&[Goal::TABLE.name, Expect::TABLE.name]);

    fn from_value(value: &Value<'_>, reader: &mut Reader) -> Option<Self> {
        let Some(table) = value.get_ref().as_table() else {
            return reader.report_wrong_type(value, TABLE);
        };
        let mut own = DeTable::new();
        let mut expect = DeTable::new();
        let keys = Goal::TABLE.keys.iter().chain(Expect::TABLE.keys);
        let known: Vec<&str> = keys.map(|key| key.name.as_str()).collect();
        for (key, entry) in table {
            match known.iter().position(|name| name == key.get_ref()) {
                Some(i) if i < Goal::TABLE.keys.len() => {
                    own.insert(key.clone(), entry.clone());
                }
                Some(_) => {
                    expect.insert(key.clone(), entry.clone());
                }
                None => reader.report_unknown_key(key, &known),
            }
        }
        let part = |table| Spanned::new(value.span(), DeValue::Table(table));
        let expect =
            if expect.is_empty() { None } else { Expect::from_value(&part(expect), reader) };
        Some(Check { own: Goal::from_value(&part(own), reader)?, expect })
    }
}
