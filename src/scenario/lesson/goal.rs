//! The goals of exercises and scripts: conditions with a line that the author has written.

use super::exam::holds;
use super::replies::{Sent, was_replied};
use super::{Measure, Text};
use engine::base::{Dur, Lang, tr};
use engine::check::{Book, Count, Expect, Verdict};
use engine::trace::Fact;
use engine::world::World;
use engine::world::plan::Action;

/// How long a goal waits for the reply to its command.
const TIME_TO_REPLY: Dur = Dur::secs(1);

/// A goal is met if all its conditions hold.
#[derive(Clone, Debug, Default)]
pub struct Goal {
    /// `None` describes the goal by its expectations.
    pub text: Option<Text>,
    /// What remains to do while it is not met.
    pub todo: Option<Text>,
    pub time: GoalTime,
    pub expect: Vec<Expect>,
    /// The number to show, and a condition on it.
    pub number: Option<Measure>,
    pub is: Option<Count>,
    pub sent: Option<Sent>,
    /// Words that one reply must have contained.
    pub replied: Vec<String>,
    pub asks: Option<Asks>,
    /// Part of a line that the script must print.
    pub prints: Option<String>,
}

/// When the conditions of an exercise's goal must hold.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum GoalTime {
    /// When the answer is checked, which is later for a later answer.
    #[default]
    Check,
    At(Dur),
    /// At this time, or just before any earlier command of the learner.
    By(Dur),
}

/// A command to send at the time of the check, and conditions on its reply.
#[derive(Clone, Debug)]
pub struct Asks {
    pub command: Action,
    pub contains: Option<String>,
    pub lacks: Option<String>,
}

/// The result of checking a goal.
#[derive(Clone, Debug, Default)]
pub struct GoalResult {
    pub ok: bool,
    pub at: Dur,
    pub text: Text,
    /// What remains to do if it is not met, in words of its own.
    pub todo: Option<Text>,
    /// What was observed. Empty if the goal has a text of its own.
    pub seen: Text,
    pub number: Option<(Measure, u64)>,
    /// Whether it comes from the check for needless harm. Then `text` is the finding.
    pub is_about_harm: bool,
    /// The indices of the repaired faults, if it is the goal to repair those of an incident.
    pub repaired: Vec<usize>,
}

/// Checks goals in the current state of `world`. `printed` is the output of a script.
pub(crate) fn check_all(
    goals: &[Goal],
    world: &World,
    book: &Book,
    printed: &[String],
) -> Vec<GoalResult> {
    goals.iter().map(|goal| goal.check(world, book, printed)).collect()
}

pub fn all_met(results: &[GoalResult]) -> bool {
    results.iter().all(|met| met.ok)
}

pub fn repaired_faults(results: &[GoalResult]) -> Vec<usize> {
    results.iter().flat_map(|met| met.repaired.clone()).collect()
}

impl GoalResult {
    /// Returns the result of the goal to repair `all` faults of an incident.
    pub(super) fn of_repairs(at: Dur, repaired: Vec<usize>, all: usize) -> GoalResult {
        let count = repaired.len();
        let text =
            Text::of(|| tr!("{count} of {all} faults repaired", "{all} 处故障，已修复 {count} 处"));
        let todo = Text::of(|| {
            tr!(
                "Repair all {all} faults (so far: {count})",
                "请修复全部 {all} 处故障（目前修复了 {count} 处）"
            )
        });
        let ok = count == all;
        GoalResult { ok, at, text, todo: Some(todo), repaired, ..GoalResult::default() }
    }

    /// Returns a missed goal that no lesson has to state.
    pub(super) fn of_todo(at: Dur, todo: Text) -> GoalResult {
        GoalResult { at, text: todo.clone(), todo: Some(todo), ..GoalResult::default() }
    }

    /// Returns the result of the check for needless harm, given the harm that was found.
    pub(super) fn of_harm(at: Dur, harm: Option<Text>) -> GoalResult {
        let ok = harm.is_none();
        let text =
            harm.unwrap_or_else(|| Text::of(|| tr!("Nothing else was broken", "没有造成其他问题")));
        GoalResult { ok, at, text, is_about_harm: true, ..GoalResult::default() }
    }

    pub fn verdict(&self) -> Verdict {
        let text = self.text.get().into();
        Verdict { at: self.at, line: 0, text, ok: self.ok, seen: self.seen.get().into() }
    }
}

impl Goal {
    pub fn plain(expect: Expect) -> Goal {
        Goal { expect: vec![expect], ..Goal::default() }
    }

    /// Returns when it is judged in an exercise with this `end`. Writes are counted up to a fixed
    /// time, or else waiting would add to them.
    pub(super) fn time_in(&self, end: Dur) -> GoalTime {
        let mut measures = self.expect.iter().flat_map(Measure::of).chain(self.number.clone());
        if self.time == GoalTime::Check && measures.any(|measure| measure.counts_writes()) {
            return GoalTime::At(end);
        }
        self.time
    }

    /// Returns the nodes whose last reply the goal reads.
    pub(super) fn replying_nodes(&self) -> Vec<&str> {
        let mut nodes = Vec::new();
        if let Some(Measure::Reply { node, .. }) = &self.number {
            nodes.push(node.as_str());
        }
        for expect in &self.expect {
            if let Expect::Reply { node, .. } = expect {
                nodes.push(node);
            }
        }
        nodes
    }

    pub(super) fn check(&self, world: &World, book: &Book, printed: &[String]) -> GoalResult {
        let at = world.now().since(world.formed_at.unwrap_or_default());
        let mut number = self.measure().and_then(|m| m.value(world, book).map(|n| (m, n)));
        let was_printed = |part: &String| printed.iter().any(|line| line.contains(part));
        let ok = self.expect.iter().all(|expect| holds(world, book, at, expect).ok)
            && self.is.is_none_or(|is| number.as_ref().is_some_and(|(_, n)| is.holds(*n)))
            && self.sent.as_ref().is_none_or(|sent| sent.was_sent(world))
            && (self.replied.is_empty() || was_replied(world, &self.replied))
            && self.asks.as_ref().is_none_or(|asks| asks.holds(world))
            && self.prints.as_ref().is_none_or(was_printed);
        let fails = |expect: &&Expect| !holds(world, book, at, expect).ok;
        let failed = Vec::from_iter(self.expect.iter().filter(fails));
        // A number that is as it should be does not say why the goal is missed.
        let is_misleading = |(measure, n): &mut (Measure, u64)| {
            let is_measured = |expect: &&Expect| Measure::of(expect).contains(measure);
            let is_right = self.is.map_or(self.number.is_none(), |is| is.holds(*n));
            is_right && !failed.is_empty() && !failed.iter().any(is_measured)
        };
        let has_dropped_number = number.take_if(is_misleading).is_some();
        let own_text =
            if has_dropped_number && self.todo.is_none() { None } else { self.text.as_ref() };
        let (text, seen) = match (own_text, failed.first().copied().or(self.expect.first())) {
            (None, Some(expect)) => {
                let en = Lang::En.scope(|| holds(world, book, at, expect));
                let zh = Lang::Zh.scope(|| holds(world, book, at, expect));
                (Text { en: en.text, zh: zh.text }, Text { en: en.seen, zh: zh.seen })
            }
            (own, _) => (own.cloned().unwrap_or_default(), Text::default()),
        };
        GoalResult { ok, at, text, todo: self.todo.clone(), seen, number, ..GoalResult::default() }
    }

    /// Returns the number to show: the author's choice, or the only count of writes or slots.
    fn measure(&self) -> Option<Measure> {
        if self.number.is_some() {
            return self.number.clone();
        }
        let mut all: Vec<Measure> = self.expect.iter().flat_map(Measure::of).collect();
        all.retain(|m| matches!(m, Measure::Writes { .. } | Measure::Slots(_)));
        if all.len() == 1 { all.pop() } else { None }
    }
}

/// Sends a command on a new connection, because the learner may have left MULTI or SUBSCRIBE open.
/// Forgets the node's earlier replies, so that none is taken for the reply to this command.
pub(super) fn ask_again(copy: &mut World, command: &Action) {
    if let Some(host) = command.node().and_then(|node| copy.host(node)) {
        copy.ask(host, &["QUIT"]);
        copy.replies.retain(|(_, from, ..)| *from != host);
    }
    copy.act(command);
}

impl Asks {
    fn holds(&self, world: &World) -> bool {
        let reply = self.reply(world.clone());
        self.contains.as_ref().is_none_or(|part| reply.contains(part))
            && self.lacks.as_ref().is_none_or(|part| !reply.contains(part))
    }

    fn reply(&self, mut copy: World) -> String {
        let known = copy.trace.events.len();
        ask_again(&mut copy, &self.command);
        let sent = known..copy.trace.events.len();
        copy.run_for(TIME_TO_REPLY);
        let reply = copy.trace.events[sent].iter().rev().find_map(|event| match &event.fact {
            Fact::Command { reply, .. } => Some(reply.to_string()),
            _ => None,
        });
        reply.unwrap_or_default()
    }
}
