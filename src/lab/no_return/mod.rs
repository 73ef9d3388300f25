//! Finds the point of no return: the time from which a run's outcome was inevitable.
//!
//! The run is branched at many points in time: copies of the world continue with the same plan but
//! different random numbers ([`engine::world::World::branch`]). The share of branches that reach
//! the same outcome shows when it became certain. Where the share jumps, a binary search finds the
//! event responsible.
//!
//! Read first: [`Question`], then [`examine_runs_of_length`].

mod ending;
mod events;
mod search;

use std::collections::BTreeMap;

use serde::Serialize;

use super::binomial::share_interval;
use super::formed::ClusterCache;
use super::metric::{self, Metric};
pub use ending::{Ending, Operator};
use engine::base::{Dur, Error, Lang, error, listed, text, tr};
use engine::check::recovery::RunLength;
use engine::check::{InvariantStatus, Outcome, Run, Violation};
use events::headline_events;
pub use events::turning_events;
use scenario::Scenario;
use search::BranchSearch;
use support::par_map_while;

/// The number of seeds that are tried if a run does not have the requested outcome.
const SEEDS_TRIED: usize = 100;
/// The outcome counts as certain once its probability reaches this value and never falls below it
/// again.
pub const CERTAIN: f64 = 0.95;
/// Bisection stops once the interval is this short.
pub const CLOSE: Dur = Dur::ms(1);

/// The parameters of a point-of-no-return search: the run, the outcome to explain, and how many
/// branches to simulate.
#[derive(Clone, Debug)]
pub struct Question<'a> {
    pub scenario: &'a Scenario,
    pub seed: u64,
    pub ending: Ending,
    /// Number of branches to simulate from each branch point.
    pub futures: u32,
    /// Initial number of branch points, spread evenly over the run.
    pub moments: u32,
}

/// The results of all branches that start from the same point in time.
#[derive(Clone, Debug, Serialize)]
pub struct Moment {
    /// Microseconds since the deployment was formed.
    pub at_us: u64,
    /// Number of branches that reached the same outcome as the original run.
    pub so: u32,
    /// Total number of branches simulated.
    pub of: u32,
    /// The original run's last headline event before this branch point.
    pub event: Option<Named>,
}

impl Moment {
    pub fn share(&self) -> f64 {
        f64::from(self.so) / f64::from(self.of.max(1))
    }

    /// Returns the 95% confidence interval for the outcome's probability.
    pub fn interval(&self) -> (f64, f64) {
        let i = share_interval(self.so as usize, self.of as usize);
        (i.low, i.high)
    }
}

/// An event from the original run, formatted for display.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Named {
    /// Microseconds since the deployment was formed.
    pub at_us: i64,
    /// Name of the host, or `world`.
    pub host: String,
    /// Description of the event.
    pub text: String,
}

impl Named {
    /// Returns the description with its subject.
    pub fn sentence(&self) -> String {
        if self.host == "world" {
            self.text.clone()
        } else {
            format!("{} {}", self.host, self.text)
        }
    }
}

/// An interval in which the outcome became much more or much less likely.
#[derive(Clone, Debug, Serialize)]
pub struct Leap {
    /// The last branch point before the change.
    pub before: Moment,
    /// The first branch point after the change.
    pub after: Moment,
    /// Whether the probability changed gradually rather than because of a single event.
    pub gradual: bool,
    /// Up to eight of the run's events in this interval. Falls back to packets and other details if
    /// there are no headline events.
    pub events: Vec<Named>,
}

impl Leap {
    /// Returns whether the search has narrowed the change down to a single instant.
    pub fn is_sudden(&self) -> bool {
        self.after.at_us - self.before.at_us <= CLOSE.0
    }
}

/// The result of the point-of-no-return search that a [`Question`] describes.
#[derive(Clone, Debug, Serialize)]
pub struct Answer {
    /// The metric's value in the run, or how the run violated the invariant.
    pub seen: String,
    /// End of the run, in microseconds since the deployment was formed.
    pub end_us: u64,
    /// All branch points that were examined, sorted by time.
    pub moments: Vec<Moment>,
    /// Large changes in the likelihood of the outcome, sorted by time.
    pub leaps: Vec<Leap>,
    /// The first branch point from which the outcome is certain, in microseconds since the
    /// deployment was formed. From there on, at least 95% of the branches reach the same outcome as
    /// the original run.
    pub certain_from_us: Option<u64>,
    /// `None` unless the search was stopped early, for example with Ctrl-C.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub stopped: Option<Stopped>,
}

/// The branches from one point in time that ended too early.
#[derive(Clone, Copy, Debug, Default)]
pub struct Unfinished {
    pub not_recovered: u32,
    /// The number that could still go either way. They are not part of [`Moment::so`].
    pub undecided: u32,
}

/// The unfinished branches of each branch point, by [`Moment::at_us`].
pub type UnfinishedAt = BTreeMap<u64, Unfinished>;

/// An answer, and what else its report needs.
pub struct Examined {
    pub answer: Answer,
    pub unfinished: UnfinishedAt,
    /// How the run violates the invariant, if the question is about one.
    pub violation: Option<Violation>,
}

/// The progress of a search that was stopped early.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct Stopped {
    /// Number of branches completed from each of the initial branch points.
    pub futures_run: u32,
    /// Number of branches requested per branch point.
    pub futures: u32,
}

/// Finds the point of no return by branching the run at several points in time. `go` receives the
/// number of branches completed since the last call and can return false to stop early, in which
/// case the result is based on fewer branches. Returns `None` if the search stopped before every
/// branch point had a completed branch.
///
/// # Errors
/// If the deployment never forms, if the scenario has no such metric, or if the run does not have
/// the requested outcome. In the last case, the message lists seeds that have it.
pub fn examine_runs_of_length(
    question: &Question<'_>,
    length: RunLength,
    go: &(dyn Fn(u64) -> bool + Sync),
) -> Result<Option<Examined>, Error> {
    if let Ending::Metric { name, .. } | Ending::Never { name } = &question.ending {
        metric::check(&Metric::parse(name), [question.scenario])?;
    }
    let script = &question.scenario.script;
    let formed = Run::new(&question.scenario.plan, question.seed, question.scenario.explained_at());
    if formed.world.formed_at.is_none() {
        return Err(error!(
            "the deployment is never formed with this seed",
            "使用这个种子时，部署始终没有组建完成"
        ));
    }
    let mut whole = formed.clone();
    let end = whole.advance_to_end(script, length);
    let whole = whole.finish(script);
    let seen = question.ending.evidence(&whole);
    match question.ending.is_met(&whole) {
        Some(true) => {}
        Some(false) => {
            let others = OtherSeeds::run(question, length, go);
            if !go(0) {
                return Ok(None);
            }
            return Err(other_outcome_error(question, &seen, others));
        }
        None => return Err(undecided_error(question, end, &seen)),
    }
    Ok(search_branches(question, length, OriginalRun { formed, whole, end }, go))
}

/// A run that has the requested outcome.
struct OriginalRun {
    /// Its state when the deployment was formed.
    formed: Run,
    whole: Outcome,
    end: Dur,
}

/// Returns `None` if the search is stopped before every branch point has a completed branch.
fn search_branches(
    question: &Question<'_>,
    length: RunLength,
    OriginalRun { formed, whole, end }: OriginalRun,
    go: &(dyn Fn(u64) -> bool + Sync),
) -> Option<Examined> {
    // The answer is also JSON, so it is in English.
    let seen = Lang::En.scope(|| question.ending.evidence(&whole));
    let violation = match question.ending.invariant_status(&whole) {
        Some(InvariantStatus::Violated(_, violation)) => Some(violation.clone()),
        _ => None,
    };
    let events = headline_events(&whole);
    let mut search = BranchSearch::new(question, length, &events, go);
    let futures_run = search.survey(formed, end);
    if futures_run == 0 {
        return None;
    }
    let leaps = search.find_leaps();
    // If the survey was stopped early, there are too few branches to call anything certain.
    let certain_from_us =
        if futures_run == question.futures { search.certain_from_us() } else { None };
    let BranchSearch { moments, unfinished, is_stopped, .. } = search;
    let stopped = is_stopped.then_some(Stopped { futures_run, futures: question.futures });
    let answer = Answer { seen, end_us: end.0, moments, leaps, certain_from_us, stopped };
    Some(Examined { answer, unfinished, violation })
}

fn undecided_error(question: &Question<'_>, end: Dur, seen: &str) -> Error {
    let Question { seed, ending, .. } = question;
    let end = end.rounded();
    error!(
        "with seed {seed}, the run ends at {end}, before it has recovered and before `{ending}` \
         is decided ({seen})",
        "使用种子 {seed} 时，运行在 {end} 结束，此时尚未恢复，`{ending}` 也还没有定论（{seen}）"
    )
    .with_help(text!("give the scenario a later `end`", "请给场景设置更晚的 `end`"))
}

/// How the scenario ends with the seeds from 1 to [`SEEDS_TRIED`].
#[derive(Default)]
struct OtherSeeds {
    with_outcome: Vec<u64>,
    undecided: usize,
}

impl OtherSeeds {
    fn run(question: &Question<'_>, length: RunLength, go: &(dyn Fn(u64) -> bool + Sync)) -> Self {
        let Question { scenario, ending, .. } = question;
        let formed = ClusterCache::default();
        let run = |seed| formed.run(scenario, seed, scenario.explained_at(), length);
        let answers =
            par_map_while(SEEDS_TRIED, |i| go(0).then(|| ending.is_met(&run(i as u64 + 1))));
        let mut others = OtherSeeds::default();
        for (seed, has_outcome) in (1..).zip(answers) {
            match has_outcome {
                Some(true) => others.with_outcome.push(seed),
                Some(false) => {}
                None => others.undecided += 1,
            }
        }
        others
    }
}

/// Returns the error for a run without the requested outcome, listing seeds that do have it.
fn other_outcome_error(question: &Question<'_>, seen: &str, others: OtherSeeds) -> Error {
    let OtherSeeds { with_outcome, undecided } = others;
    let shown: Vec<String> = with_outcome.iter().take(5).map(u64::to_string).collect();
    let shown = listed(&shown);
    let help = match with_outcome.len() {
        0 if undecided > 0 => tr!(
            "{undecided} of the seeds 1 to {SEEDS_TRIED} end undecided, so try a later `end`",
            "种子 1 到 {SEEDS_TRIED} 中有 {undecided} 个到结束时仍无定论，请试试更晚的 `end`"
        ),
        0 => tr!(
            "neither does any seed from 1 to {SEEDS_TRIED}",
            "种子 1 到 {SEEDS_TRIED} 也都没有这个结果"
        ),
        1 => tr!(
            "of the seeds 1 to {SEEDS_TRIED}, only one does: try `--seed {shown}`",
            "种子 1 到 {SEEDS_TRIED} 中只有一个有这个结果：请试试 `--seed {shown}`"
        ),
        n => tr!(
            "{n} of the seeds 1 to {SEEDS_TRIED} do: choose one with --seed, such as {shown}",
            "种子 1 到 {SEEDS_TRIED} 中有 {n} 个有这个结果：请用 --seed 选一个，例如 {shown}"
        ),
    };
    let Question { seed, ending, .. } = question;
    let message = text!(
        "with seed {seed}, the run does not end with `{ending}` ({seen})",
        "使用种子 {seed} 时，运行的结果不是 `{ending}`（{seen}）"
    );
    Error::new(message).with_help(help)
}

#[cfg(test)]
mod tests {
    use std::path::Path;
    use std::sync::atomic::{AtomicI64, Ordering::Relaxed};

    use super::*;
    use engine::trace::Level;

    fn examine(
        question: &Question<'_>,
        go: &(dyn Fn(u64) -> bool + Sync),
    ) -> Result<Option<Answer>, Error> {
        Ok(examine_runs_of_length(question, RunLength::Fixed, go)?.map(|examined| examined.answer))
    }

    #[test]
    fn parses_and_formats_endings() {
        for text in
            ["n_writes_lost > 0", "slots_served >= 17000", "won never", "breaks one-vote-per-epoch"]
        {
            assert_eq!(text.parse::<Ending>().unwrap().to_string(), text);
        }
        let metric = "n_writes_lost: link cut != 3".parse::<Ending>().unwrap();
        assert!(
            matches!(metric, Ending::Metric { name, operator: Operator::Unequal, .. } if name.ends_with("cut"))
        );
        for bad in ["", "lost", "n > x", "n ~ 3", "n > inf"] {
            assert!(
                bad.parse::<Ending>().unwrap_err().to_string().contains("is not a valid outcome"),
                "{bad}"
            );
        }
        let near = "breaks one-vote-per-epok".parse::<Ending>().unwrap_err();
        assert!(near.to_string().ends_with("did you mean `one-vote-per-epoch`?"), "{near}");
    }

    /// A master pauses for about as long as the node timeout, so whether it fails over is a coin
    /// toss.
    const COIN: &str = r#"
title = "A pause about as long as the node timeout"
end = "20s"
[cluster]
masters = 3
replicas-per-master = 1
config = { cluster-node-timeout = 2000 }
[[step]]
at = "4s"
do.pause = "n1"
[[step]]
at = "6.5s"
do.resume = "n1"
"#;

    #[test]
    #[ignore = "slow: .ci/run slow"]
    fn the_outcome_is_certain_after_the_decisive_event() {
        let s = scenario::parse("coin.toml", COIN, Path::new(".")).unwrap();
        let so = |seed| {
            "n_failovers > 0".parse::<Ending>().unwrap().is_met(&s.run(seed, Level::Headline))
                == Some(true)
        };
        // Use the second seed that fails over, because with the first, the failover is nearly
        // certain from the start.
        let seed = (1..200).filter(|&seed| so(seed)).nth(1).expect("some pauses end in a failover");
        let ending: Ending = "n_failovers > 0".parse().unwrap();
        let q = Question { scenario: &s, seed, ending, futures: 24, moments: 6 };
        let a = examine(&q, &|_| true).unwrap().unwrap();
        let again = examine(&q, &|_| true).unwrap().unwrap();
        let shares = |a: &Answer| a.moments.iter().map(|m| (m.at_us, m.so)).collect::<Vec<_>>();
        assert_eq!(shares(&a), shares(&again), "the answer is reproducible");
        assert!(a.moments[0].so < 24, "it is uncertain at the start");
        assert_eq!(a.moments.last().unwrap().so, 24, "it is certain at the end");
        let certain = a.certain_from_us.unwrap();
        // The outcome can be certain before the pause at 4 s, because it also depends on earlier
        // gossip.
        assert!((3_000_000..9_000_000).contains(&certain), "{certain}");
        assert!(!a.leaps.is_empty());
        for l in &a.leaps {
            assert!(l.is_large(), "{l:?}");
            let within =
                |e: &Named| (l.before.at_us as i64 + 1..=l.after.at_us as i64).contains(&e.at_us);
            assert!(l.events.iter().all(within), "{l:?}");
            assert!(l.gradual || l.after.at_us - l.before.at_us <= CLOSE.0, "{l:?}");
        }
        let stopped = examine(&q, &|_| false).unwrap();
        assert!(stopped.is_none());
        // An interrupted search runs fewer branches than requested, but the same number from each
        // branch point.
        let left = AtomicI64::new(40);
        let part = examine(&q, &|n| left.fetch_sub(n as i64, Relaxed) > 0).unwrap().unwrap();
        let run = part.moments[0].of;
        assert!((1..24).contains(&run) && part.moments.iter().all(|m| m.of == run), "{part:?}");
        assert_eq!(part.stopped, Some(Stopped { futures_run: run, futures: 24 }));
        assert_eq!(part.certain_from_us, None);
        // For a seed without a failover, the error lists seeds that have one.
        let other = (1..200).find(|&seed| !so(seed)).expect("some do not");
        let error = examine(&Question { seed: other, ..q }, &|_| true).unwrap_err();
        assert!(error.to_string().contains("of the seeds 1 to 100 do: "), "{error}");
    }
}
