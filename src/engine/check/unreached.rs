//! Verdicts on what a run may never get to: its formation, and the steps that wait for an event.

use super::wording::{Wording, worded};
use super::{Script, SkipReason, Verdict, expect};
use crate::base::{Dur, SimTime, tr};
use crate::world::trigger::{Trigger, Waiting};
use crate::world::{FORMATION_LIMIT, World};

/// Returns a failed verdict for the formation, and one for each expectation.
pub(super) fn never_formed_verdicts(script: &Script, wording: Wording) -> Vec<Verdict> {
    let _language = wording.lang().enter();
    let text = tr!("the deployment is formed", "部署组建完成");
    let limit = wording.time(FORMATION_LIMIT);
    let seen = worded!(
        wording,
        "not formed within {limit}",
        "it was not formed within {limit}",
        "{limit} 内没有完成"
    );
    let mut verdicts = vec![Verdict { at: Dur::ZERO, line: 0, text, ok: false, seen }];
    for expectation in &script.expectations {
        verdicts.push(Verdict {
            at: expectation.at,
            line: expectation.line,
            text: expectation.expect.describe(wording),
            ok: false,
            seen: SkipReason::NeverFormed.text().get().into(),
        });
    }
    verdicts
}

/// Says that the step with this trigger takes place, as the text of its verdict.
pub fn describe_triggered_step(trigger: &Trigger, wording: Wording) -> String {
    let _language = wording.lang().enter();
    let event = expect::describe_event(&trigger.event, wording);
    if trigger.by == Dur::ZERO {
        return tr!("the step after \"{event}\" is carried out", "“{event}”之后的步骤得到执行");
    }
    let delay = wording.time(trigger.by);
    tr!("the step {delay} after \"{event}\" is carried out", "“{event}”之后 {delay} 的步骤得到执行")
}

/// Returns a verdict for each event trigger. A verdict fails if the run ended before the triggered
/// steps were executed.
pub(super) fn trigger_verdicts(w: &World, wording: Wording) -> Vec<Verdict> {
    let mut all = Vec::from_iter(w.waiting.iter().map(|step| trigger_verdict(w, step, wording)));
    all.dedup();
    all
}

fn trigger_verdict(w: &World, waiting: &Waiting, wording: Wording) -> Verdict {
    let Waiting { step, trigger, due } = waiting;
    let _language = wording.lang().enter();
    let since = |t: SimTime| Dur::ms(w.since_formed(t) as u64 / 1000);
    let from = w.plan.steps[*step].at;
    let end = since(w.now());
    let text = describe_triggered_step(trigger, wording);
    let ended = wording.time(end);
    let seen = match *due {
        None => {
            let from = wording.time(from);
            tr!(
                "that event did not happen between {from} and the end at {ended}",
                "从 {from} 到运行结束（{ended}），该事件没有发生"
            )
        }
        Some(due) if due > w.now() => {
            let due = wording.time(since(due));
            tr!(
                "it is due at {due}, after the end at {ended}",
                "它要到 {due} 才执行，而运行在 {ended} 就已结束"
            )
        }
        Some(due) => tr!("at {}", "它在 {} 执行", wording.time(since(due))),
    };
    let done = due.filter(|due| *due <= w.now());
    Verdict { at: done.map_or(end, since), line: 0, text, ok: done.is_some(), seen }
}
