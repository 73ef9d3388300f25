//! L4: checks a run against the expectations of its scenario, and against invariants that hold in
//! every run.
//!
//! [`run`] executes a plan, checks each [`Expectation`] at its time, and watches
//! [`invariant::INVARIANTS`]. [`judge`] checks a single expectation in the current state of a
//! world, for screens. Checks never change a world, so a run has the same digest without them.
//!
//! Start with [`Expect`], then [`run`], then `invariant`.
//!
//! ```
//! use slotscope::trace::Level;
//! use std::path::Path;
//!
//! let scenario = slotscope::scenario::load(Path::new("cluster/chapter-cluster"))
//!     .expect("a scenario");
//! let outcome = scenario.run(7, Level::Headline);
//! assert!(outcome.ok());
//! for verdict in &outcome.verdicts {
//!     assert!(verdict.ok, "{}: {}", verdict.text, verdict.seen);
//! }
//! let again = scenario.run(7, Level::Headline);
//! assert_eq!(outcome.world.trace.digest, again.world.trace.digest, "same seed, same run");
//! ```

pub mod expect;
/// Names of events in scenarios.
pub mod happening {
    pub use crate::trace::happening::{HAPPENINGS, Happening, Pattern, happening};
}
mod instead;
pub mod invariant;
mod judge;
pub mod ledger;
mod shards;

use std::{fmt, sync::Arc};

use crate::base::{Dur, SimTime};
use crate::trace::Level;
use crate::world::{FORMATION_LIMIT, World, plan::Plan, trigger::Waiting};

pub use expect::{Count, Expect, Role};
pub use happening::{Happening, Pattern};
pub use instead::untrue;
pub use invariant::{Finding, Held, Invariant, Monitor};
pub use judge::judge;
pub(crate) use judge::{judge_in, last_reply, role_of, running};
pub use ledger::{Book, Cause, Ledger, ledger};

/// The expectations and the length of a run.
#[derive(Clone, Debug, Default)]
pub struct Script {
    /// Ordered by time.
    pub expectations: Vec<Expectation>,
    /// The run lasts at least this long after the deployment is formed. A later expectation extends
    /// it.
    pub end: Dur,
    /// Invariants that the run is expected to violate because the scenario demonstrates a known
    /// bug.
    pub breaks: Vec<&'static Invariant>,
}

impl Script {
    /// Returns the length of the run, measured from the formation of the deployment: `end`, or the
    /// time of the last expectation if that is later.
    pub fn over(&self) -> Dur {
        self.expectations.last().map_or(self.end, |e| e.at.max(self.end))
    }
}

/// An expectation and the time at which it is checked.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Expectation {
    /// Time of the check, measured from the formation of the deployment. Events at exactly this
    /// time are processed before the check.
    pub at: Dur,
    /// Line number in the scenario file, starting at 1, or 0 if there is none.
    pub line: u32,
    pub expect: Expect,
}

/// The result of an expectation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Verdict {
    /// Time since the formation of the deployment.
    pub at: Dur,
    pub line: u32,
    /// The expectation as a sentence.
    pub text: String,
    pub ok: bool,
    /// A description of what was actually observed.
    pub seen: String,
}

impl fmt::Display for Verdict {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mark = if self.ok { "ok  " } else { "FAIL" };
        write!(f, "{mark} {:>8} {}", self.at.to_string(), self.text)?;
        if self.ok { Ok(()) } else { write!(f, ": {}", self.seen) }
    }
}

/// A finished run.
#[derive(Clone, Debug)]
pub struct Outcome {
    pub world: World,
    pub verdicts: Vec<Verdict>,
    pub findings: Vec<Finding>,
    /// The outcome of the clients' writes. See [`ledger()`].
    pub book: Book,
}

impl Outcome {
    /// Returns whether all expectations were met and all invariants have the expected result.
    pub fn ok(&self) -> bool {
        self.verdicts.iter().all(|v| v.ok) && self.findings.iter().all(Finding::is_ok)
    }
}

/// Runs the plan to the end of the script.
pub fn run(plan: &Arc<Plan>, script: &Script, seed: u64, level: Level) -> Outcome {
    let mut run = Run::new(plan, seed, level);
    run.advance(script, script.over());
    run.finish(script)
}

/// A run in progress and its results so far. Clone it to explore different continuations.
#[derive(Clone, Debug)]
pub struct Run {
    pub world: World,
    monitor: Monitor,
    verdicts: Vec<Verdict>,
}

impl Run {
    /// Starts a run and advances it until the deployment is formed, if that ever happens.
    pub fn new(plan: &Arc<Plan>, seed: u64, level: Level) -> Run {
        let mut world = World::new(plan.clone(), seed, level);
        let mut monitor = Monitor::default();
        form(&mut world, &mut monitor);
        Run { world, monitor, verdicts: Vec::new() }
    }

    /// Starts a run and advances it only as far as other seeds share it. See [`Plan::formations`].
    #[cfg(feature = "lab")]
    pub(crate) fn shared(plan: &Arc<Plan>, seed: u64, level: Level) -> Run {
        let (mut world, mut monitor) = (World::new(plan.clone(), seed, level), Monitor::default());
        form_until(&mut world, &mut monitor, |world| world.agreed_at.is_some());
        Run { world, monitor, verdicts: Vec::new() }
    }

    /// Turns a [shared](Run::shared) run into the one that [`Run::new`] returns for `seed`.
    #[cfg(feature = "lab")]
    pub(crate) fn continue_as(&mut self, seed: u64) {
        self.world.continue_as(seed);
        form(&mut self.world, &mut self.monitor);
    }

    /// Advances to `to`, measured from the formation of the deployment, and checks the expectations
    /// that fall due.
    pub fn advance(&mut self, script: &Script, to: Dur) {
        let Some(formed) = self.world.formed_at else { return };
        while let Some(e) = script.expectations.get(self.verdicts.len()).filter(|e| e.at <= to) {
            advance(&mut self.world, &mut self.monitor, formed + e.at);
            self.verdicts.push(judge(&self.world, &self.monitor.book, e));
        }
        advance(&mut self.world, &mut self.monitor, formed + to);
    }

    /// Ends the run, checks the invariants that apply at its end, and returns all results.
    pub fn finish(mut self, script: &Script) -> Outcome {
        if self.world.formed_at.is_none() {
            let text = "the deployment is formed".to_string();
            let seen = format!("not formed within {FORMATION_LIMIT}");
            self.verdicts.push(Verdict { at: Dur::ZERO, line: 0, text, ok: false, seen });
            let never = |e: &Expectation| Verdict {
                at: e.at,
                line: e.line,
                text: e.expect.to_string(),
                ok: false,
                seen: "the deployment was never formed".into(),
            };
            self.verdicts.extend(script.expectations.iter().map(never));
        }
        self.verdicts.extend(triggered(&self.world));
        let mut findings = self.monitor.finish(&self.world);
        for f in &mut findings {
            f.expected = script.breaks.iter().any(|i| i.name == f.invariant.name);
        }
        Outcome { world: self.world, verdicts: self.verdicts, findings, book: self.monitor.book }
    }
}

/// Returns a verdict for each event trigger. A verdict fails if the run ended before the triggered
/// steps were executed.
fn triggered(w: &World) -> Vec<Verdict> {
    let since = |t: SimTime| Dur::ms(w.since_formed(t) as u64 / 1000);
    let verdict = |Waiting { step, trigger, due }: &Waiting| {
        let (from, end) = (w.plan.steps[*step].at, since(w.now()));
        let delay =
            if trigger.by == Dur::ZERO { String::new() } else { format!("{} ", trigger.by) };
        let text = format!("the step {delay}after \"{}\" is carried out", trigger.event);
        let seen = match *due {
            None => format!("that event did not happen between {from} and the end at {end}"),
            Some(due) if due > w.now() => {
                format!("it is due at {}, after the end at {end}", since(due))
            }
            Some(due) => format!("at {}", since(due)),
        };
        let done = due.filter(|due| *due <= w.now());
        Verdict { at: done.map_or(end, since), line: 0, text, ok: done.is_some(), seen }
    };
    let mut all: Vec<Verdict> = w.waiting.iter().map(verdict).collect();
    all.dedup();
    all
}

/// Dispatches events until the deployment is formed, `FORMATION_LIMIT` is reached, or no events are
/// left.
pub fn form(world: &mut World, monitor: &mut Monitor) {
    form_until(world, monitor, |_| false);
}

fn form_until(world: &mut World, monitor: &mut Monitor, stops: fn(&World) -> bool) {
    while world.formed_at.is_none()
        && !stops(world)
        && world.now() < SimTime::ZERO + FORMATION_LIMIT
        && world.step()
    {
        monitor.watch(world);
    }
}

/// Dispatches all events up to and including the given time, and checks the invariants after each
/// of them.
pub fn advance(world: &mut World, monitor: &mut Monitor, t: SimTime) {
    while world.step_until(t) {
        monitor.watch(world);
    }
    world.run_until(t);
}
