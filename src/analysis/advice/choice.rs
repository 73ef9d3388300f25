//! Rehearses every remedy in every case, and chooses by the outcomes.

use std::collections::BTreeSet;

use super::clauses::is_alike;
use super::diagnosis::{Diagnosis, ProblemKind};
use super::operator::{Intent, approaches, propose};
use super::rank::rank;
use super::rehearsal::{MANY_NODES, RehearsalOutcome, recovery_limit, rehearse};
use super::rejection::{RejectedRemedy, RemedyFlaw};
use super::remedy::{Remedy, RemedyStep};
use super::standing::Standing;
use super::{Advice, Case, HarmfulRemedy, Recommendation, RepairPlan, Until};
use engine::base::Dur;
use engine::rerun::{Workers, map_with};
use engine::trace::HostId;

/// The number of seeds with which a remedy is rehearsed before it is printed.
const SEEDS: u64 = 4;
/// The same number for a deployment with [`MANY_NODES`], whose rehearsals are slow.
const SEEDS_FOR_MANY_NODES: u64 = 2;
/// The remedy without steps, with which each contest begins.
const IDLE: RemedyId = RemedyId(0);

/// Returns what to do in a deployment that is in one of these cases. They must have the same nodes.
/// `None` if the work was cancelled.
pub fn advise(cases: &[Case], workers: &dyn Workers) -> Option<Advice> {
    let mut contest = Contest::new(cases, workers)?;
    contest.add_remedies(&[Intent::Wait, Intent::Restore, Intent::Replace], workers).ok()?;
    let mut has_fallbacks = false;
    loop {
        let selection = contest.select();
        if !has_fallbacks
            && let Selection::One { chosen, .. } = selection
            && contest.needs_fallback(chosen)
        {
            contest.add_remedies(&[Intent::Fallback], workers).ok()?;
            has_fallbacks = true;
            continue;
        }
        // More seeds can only make a remedy look worse, so only the winners need them.
        let mut unconfirmed = selection.remedies();
        unconfirmed.insert(IDLE);
        unconfirmed.retain(|&remedy| !contest.candidate(remedy).is_confirmed);
        if unconfirmed.is_empty() {
            return Some(contest.advice(&selection));
        }
        contest.confirm(&unconfirmed, workers).ok()?;
    }
}

/// A position in [`Contest::candidates`].
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct RemedyId(usize);

/// The winners according to the outcomes so far.
enum Selection {
    /// One remedy suits all cases.
    One {
        chosen: RemedyId,
        fallback: Option<RemedyId>,
    },
    ByFinding(Vec<ConditionalChoice>),
    Nothing,
}

/// The remedy for the cases that have one finding.
struct ConditionalChoice {
    finding: Option<String>,
    cases: Vec<usize>,
    chosen: RemedyId,
}

impl Selection {
    fn remedies(&self) -> BTreeSet<RemedyId> {
        match self {
            Selection::One { chosen, fallback } => {
                fallback.iter().chain([chosen]).copied().collect()
            }
            Selection::ByFinding(choices) => choices.iter().map(|choice| choice.chosen).collect(),
            Selection::Nothing => BTreeSet::new(),
        }
    }
}

struct Cancelled;

/// One rehearsal.
struct Trial {
    remedy: RemedyId,
    /// A position in [`Contest::cases`].
    case: usize,
    seed: u64,
}

struct CandidateRemedy {
    intent: Intent,
    remedy: Remedy,
    /// The worst outcome so far in each case.
    outcomes: Vec<RehearsalOutcome>,
    is_confirmed: bool,
}

struct Contest<'a> {
    cases: &'a [Case],
    /// One for each case.
    diagnoses: Vec<Diagnosis>,
    /// The mildest first.
    candidates: Vec<CandidateRemedy>,
}

impl<'a> Contest<'a> {
    /// Rehearses doing nothing.
    fn new(cases: &'a [Case], workers: &dyn Workers) -> Option<Contest<'a>> {
        let remedy = Remedy::default();
        let outcomes = map_with(workers, cases, |case| rehearse(case, &remedy, 0))?;
        // With a master for all keys, there is nothing to forecast.
        let is_confirmed = outcomes.iter().all(|outcome| outcome.writable_after == Some(Dur::ZERO));
        let candidates =
            vec![CandidateRemedy { intent: Intent::Wait, remedy, outcomes, is_confirmed }];
        let diagnoses = cases.iter().map(|case| case.diagnose(&case.world)).collect();
        Some(Contest { cases, diagnoses, candidates })
    }

    fn remedies(&self) -> impl Iterator<Item = RemedyId> {
        (0..self.candidates.len()).map(RemedyId)
    }

    fn candidate(&self, remedy: RemedyId) -> &CandidateRemedy {
        &self.candidates[remedy.0]
    }

    fn candidate_mut(&mut self, remedy: RemedyId) -> &mut CandidateRemedy {
        &mut self.candidates[remedy.0]
    }

    fn all_cases(&self) -> Vec<usize> {
        (0..self.cases.len()).collect()
    }

    /// Collects the remedies with these intents from all cases, and rehearses each in every case.
    fn add_remedies(&mut self, intents: &[Intent], workers: &dyn Workers) -> Result<(), Cancelled> {
        let first_new = self.candidates.len();
        self.propose_remedies(intents, workers)?;
        let mut trials = Vec::new();
        for remedy in self.remedies().skip(first_new) {
            trials.extend((0..self.cases.len()).map(|case| Trial { remedy, case, seed: 0 }));
        }
        for (trial, outcome) in trials.iter().zip(self.run(&trials, workers)?) {
            self.candidate_mut(trial.remedy).outcomes.push(outcome);
        }
        Ok(())
    }

    /// Adds the new remedies that the approaches with these intents lead to, without outcomes.
    fn propose_remedies(
        &mut self,
        intents: &[Intent],
        workers: &dyn Workers,
    ) -> Result<(), Cancelled> {
        let cases = self.cases;
        let mut attempts = Vec::new();
        for &approach in approaches(&cases.first().ok_or(Cancelled)?.world) {
            let intent = approach.intent;
            for (case, idle) in cases.iter().zip(&self.candidate(IDLE).outcomes) {
                let is_futile = intent == Intent::Wait && !idle.standing.is_writable();
                if intents.contains(&intent) && !is_futile {
                    attempts.push((approach, case));
                }
            }
        }
        let proposed = map_with(workers, &attempts, |&(approach, case)| propose(case, approach))
            .ok_or(Cancelled)?;

        for ((approach, _), remedies) in attempts.into_iter().zip(proposed) {
            for remedy in remedies {
                if self.candidates.iter().all(|known| known.remedy != remedy) {
                    self.candidates.push(CandidateRemedy {
                        intent: approach.intent,
                        remedy,
                        outcomes: Vec::new(),
                        is_confirmed: false,
                    });
                }
            }
        }
        Ok(())
    }

    fn run(
        &self,
        trials: &[Trial],
        workers: &dyn Workers,
    ) -> Result<Vec<RehearsalOutcome>, Cancelled> {
        let outcomes = map_with(workers, trials, |trial| {
            rehearse(&self.cases[trial.case], &self.candidate(trial.remedy).remedy, trial.seed)
        });
        outcomes.ok_or(Cancelled)
    }

    /// Rehearses these remedies with the other seeds.
    fn confirm(
        &mut self,
        remedies: &BTreeSet<RemedyId>,
        workers: &dyn Workers,
    ) -> Result<(), Cancelled> {
        let is_small = self.cases[0].world.plan.nodes.len() < MANY_NODES;
        let seeds = if is_small { SEEDS } else { SEEDS_FOR_MANY_NODES };
        let mut trials = Vec::new();
        for &remedy in remedies {
            for case in 0..self.cases.len() {
                trials.extend((1..seeds).map(|seed| Trial { remedy, case, seed }));
            }
        }
        for (trial, outcome) in trials.iter().zip(self.run(&trials, workers)?) {
            let candidate = self.candidate_mut(trial.remedy);
            candidate.outcomes[trial.case].add_trial(&outcome);
            candidate.is_confirmed = true;
        }
        Ok(())
    }

    fn select(&self) -> Selection {
        let all = self.all_cases();
        if let Some(chosen) = self.choose(&all) {
            return Selection::One { chosen, fallback: self.fallback(chosen, &all) };
        }
        let mut choices = Vec::new();
        for (finding, cases) in self.findings() {
            if let Some(chosen) = self.choose(&cases)
                && self.worst_outcome(chosen, &cases).standing.is_writable()
            {
                choices.push(ConditionalChoice {
                    finding: finding.map(String::from),
                    cases,
                    chosen,
                });
            }
        }
        if choices.is_empty() { Selection::Nothing } else { Selection::ByFinding(choices) }
    }

    fn advice(&self, selection: &Selection) -> Advice {
        let all = self.all_cases();
        let (answer, fallback) = match selection {
            Selection::One { chosen, fallback } => {
                (Recommendation::Plan(Box::new(self.plan(*chosen, &all, None))), *fallback)
            }
            Selection::ByFinding(choices) => {
                let plans =
                    choices.iter().map(|it| self.plan(it.chosen, &it.cases, it.finding.as_deref()));
                (Recommendation::Depends(plans.collect()), None)
            }
            Selection::Nothing => (Recommendation::NoRemedy, None),
        };
        Advice {
            idle: self.worst_outcome(IDLE, &all),
            time_tried: recovery_limit(&self.cases[0].world),
            warnings: self.warnings(selection),
            rejections: match selection {
                Selection::Nothing => self.rejections(),
                _ => Vec::new(),
            },
            answer,
            fallback: fallback.map(|remedy| self.plan(remedy, &all, None)),
            hazards: Vec::new(),
        }
    }

    /// Returns whether a remedy leaves some case better off than it is now.
    fn improves(&self, remedy: RemedyId) -> bool {
        let mut outcomes = self.diagnoses.iter().zip(&self.candidate(remedy).outcomes);
        outcomes.any(|(now, outcome)| {
            let is_solved =
                |kind: ProblemKind| outcome.problems.iter().all(|left| left.kind != kind);
            let solves_one = now.problems.iter().any(|problem| is_solved(problem.kind));
            outcome.standing.is_writable() && (outcome.standing > now.standing() || solves_one)
        })
    }

    /// Returns each finding with its cases.
    fn findings(&self) -> Vec<(Option<&str>, Vec<usize>)> {
        let mut findings: Vec<(Option<&str>, Vec<usize>)> = Vec::new();
        for (index, case) in self.cases.iter().enumerate() {
            let finding = case.finding.as_deref();
            match findings.iter_mut().find(|(known, _)| *known == finding) {
                Some((_, cases)) => cases.push(index),
                None => findings.push((finding, vec![index])),
            }
        }
        findings
    }

    fn plan(&self, remedy: RemedyId, cases: &[usize], finding: Option<&str>) -> RepairPlan {
        RepairPlan {
            finding: finding.map(String::from),
            remedy: self.candidate(remedy).remedy.clone(),
            outcome: self.worst_outcome(remedy, cases),
            case: cases[0],
            kept: self.cases[cases[0]].kept.clone(),
        }
    }

    fn worst_outcome(&self, remedy: RemedyId, cases: &[usize]) -> RehearsalOutcome {
        let outcomes = &self.candidate(remedy).outcomes;
        let mut worst = outcomes[cases[0]].clone();
        for &case in &cases[1..] {
            worst.merge(&outcomes[case]);
        }
        worst
    }

    /// Returns the remedies that help, except those for when nothing can be repaired.
    fn helpful_remedies(&self) -> impl Iterator<Item = RemedyId> {
        self.remedies()
            .filter(|&i| self.candidate(i).intent != Intent::Fallback && self.improves(i))
    }

    /// Returns whether a remedy keeps the data that a case says to keep. Unless somebody has chosen
    /// the files of a stopped master, they must not replace what running servers have.
    fn keeps_data(&self, remedy: RemedyId, case: usize) -> bool {
        let kept = &self.cases[case].kept;
        let outcome = &self.candidate(remedy).outcomes[case];
        let idle = &self.candidate(IDLE).outcomes[case];
        let wipes_memory = outcome.discards.iter().any(|(node, discard)| {
            discard.is_serious && discard.was_in_memory && !idle.discards.contains_key(node)
        });
        let discards_kept = kept.iter().any(|node| outcome.discards.contains_key(node));
        let wipes_unasked = kept.is_empty() && !outcome.restarted.is_empty() && wipes_memory;
        !discards_kept && !wipes_unasked
    }

    /// Returns the outcome of the best remedy for one case.
    fn best_outcome(&self, case: usize) -> &RehearsalOutcome {
        let remedies = self.helpful_remedies().filter(|&remedy| self.keeps_data(remedy, case));
        remedies
            .map(|remedy| &self.candidate(remedy).outcomes[case])
            .min_by_key(|outcome| rank(outcome))
            .unwrap_or(&self.candidate(IDLE).outcomes[case])
    }

    /// Returns the best of the remedies that are safe in all these cases, and that achieve in each
    /// one as much as its own best remedy.
    fn choose(&self, cases: &[usize]) -> Option<RemedyId> {
        let suitable = self
            .helpful_remedies()
            .filter(|&remedy| cases.iter().all(|&case| self.suits(remedy, case)));
        // Of equal remedies, prefer the one that does least to a master that may be running.
        suitable.min_by_key(|&remedy| {
            (rank(&self.worst_outcome(remedy, cases)), self.boldness(remedy, cases[0]))
        })
    }

    fn suits(&self, remedy: RemedyId, case: usize) -> bool {
        self.flaw(remedy, case).is_none()
    }

    /// Returns why a remedy is no plan for a case.
    fn flaw(&self, remedy: RemedyId, case: usize) -> Option<RemedyFlaw> {
        let outcome = &self.candidate(remedy).outcomes[case];
        let best = self.best_outcome(case);
        let victims = self.victims(remedy, case);
        if !outcome.is_finished {
            Some(RemedyFlaw::Unfinished)
        } else if !victims.is_empty() {
            Some(RemedyFlaw::Discards(victims))
        } else if !self.keeps_data(remedy, case) {
            Some(RemedyFlaw::Discards(outcome.discards.keys().copied().collect()))
        } else if outcome.lost > best.lost {
            Some(RemedyFlaw::LosesWrites)
        } else {
            (outcome.standing < best.standing)
                .then(|| RemedyFlaw::Weak(outcome.problems.first().cloned().map(Box::new)))
        }
    }

    /// Returns each remedy with a reason why it is no plan.
    fn rejections(&self) -> Vec<RejectedRemedy> {
        let all = self.all_cases();
        let mut rejections = Vec::new();
        for remedy in self.remedies().filter(|&remedy| remedy != IDLE) {
            let found = all.iter().find_map(|&case| Some((self.flaw(remedy, case)?, Some(case))));
            let left = self.worst_outcome(remedy, &all).problems.first().cloned().map(Box::new);
            let (flaw, case) = found.unwrap_or((RemedyFlaw::Weak(left), None));
            rejections.push(RejectedRemedy {
                remedy: self.candidate(remedy).remedy.clone(),
                flaw,
                supposition: case.and_then(|case| self.cases[case].supposition.clone()),
            });
        }
        rejections
    }

    /// Returns how much a remedy does to the masters of a case.
    fn boldness(&self, remedy: RemedyId, case: usize) -> usize {
        let masters = &self.cases[case].masters;
        let of_step = |step: &RemedyStep| match step {
            RemedyStep::BringBack(node) if masters.contains(node) => 1,
            RemedyStep::Restart(node) if masters.contains(node) => 2,
            _ => 0,
        };
        self.candidate(remedy).remedy.steps.iter().map(of_step).sum()
    }

    /// Returns the nodes whose data a remedy destroys, although both the best remedy and doing
    /// nothing would keep it.
    fn victims(&self, remedy: RemedyId, case: usize) -> Vec<HostId> {
        let destroys = |outcome: &RehearsalOutcome, node: &HostId| {
            outcome.discards.get(node).is_some_and(|discard| discard.is_serious)
        };
        let outcome = &self.candidate(remedy).outcomes[case];
        let idle = &self.candidate(IDLE).outcomes[case];
        let mut victims: Vec<HostId> = outcome.discards.keys().copied().collect();
        victims.retain(|node| {
            destroys(outcome, node)
                && !destroys(self.best_outcome(case), node)
                && !destroys(idle, node)
        });
        victims
    }

    /// Returns whether a remedy ends an outage by repairs that may be impossible.
    fn needs_fallback(&self, chosen: RemedyId) -> bool {
        let CandidateRemedy { intent, remedy, .. } = self.candidate(chosen);
        let mut idle = self.candidate(IDLE).outcomes.iter();
        *intent == Intent::Restore
            && remedy.steps.iter().any(RemedyStep::is_repair)
            && idle.any(|outcome| outcome.standing == Standing::Outage)
    }

    /// Returns the best remedy that ends an outage without repairs, if the chosen one needs them.
    fn fallback(&self, chosen: RemedyId, cases: &[usize]) -> Option<RemedyId> {
        if !self.needs_fallback(chosen) {
            return None;
        }
        let works = |&remedy: &RemedyId| {
            let worst = self.worst_outcome(remedy, cases);
            let is_fallback = self.candidate(remedy).intent == Intent::Fallback;
            is_fallback && worst.is_finished && worst.standing.is_writable()
        };
        self.remedies().filter(works).min_by_key(|&r| rank(&self.worst_outcome(r, cases)))
    }

    /// Returns a warning for each obvious remedy that does more harm than the best one.
    fn warnings(&self, selection: &Selection) -> Vec<HarmfulRemedy> {
        let mut warnings = Vec::new();
        for intent in [Intent::Restore, Intent::Replace] {
            let has_intent = |&remedy: &RemedyId| self.candidate(remedy).intent == intent;
            if matches!(selection, Selection::One { .. })
                && selection.remedies().iter().any(has_intent)
            {
                continue;
            }
            let mut remedies = self.remedies().filter(has_intent);
            warnings.extend(remedies.find_map(|remedy| {
                (0..self.cases.len()).find_map(|case| self.warning(remedy, case, selection))
            }));
        }
        warnings
    }

    /// Returns for how long these steps must not be taken.
    fn until(&self, steps: &[RemedyStep], selection: &Selection) -> Until {
        let has_steps = |remedy: RemedyId| takes_any(&self.candidate(remedy).remedy, steps);
        match *selection {
            Selection::ByFinding(_) => Until::CaseIsKnown,
            Selection::Nothing => Until::DataIsChosen,
            Selection::One { chosen, .. } if has_steps(chosen) => Until::TheirTurn,
            Selection::One { fallback, .. } if fallback.is_some_and(has_steps) => {
                Until::PlanIsImpossible
            }
            Selection::One { .. } => Until::OutageIsOver,
        }
    }

    fn warning(
        &self,
        remedy: RemedyId,
        case: usize,
        selection: &Selection,
    ) -> Option<HarmfulRemedy> {
        let CandidateRemedy { intent, remedy: steps, outcomes, .. } = self.candidate(remedy);
        let lost = outcomes[case].lost;
        let victims = self.victims(remedy, case);
        let is_harmful = match lost {
            Some(_) => lost > self.best_outcome(case).lost,
            None => !victims.is_empty(),
        };
        let forgone = outcomes[case].still_lost.saturating_sub(self.best_outcome(case).still_lost);
        let lost = lost.map(|lost| lost + forgone);
        let steps = obvious_steps(*intent, steps, &self.cases[case], &self.diagnoses[case]);
        if !is_harmful || steps.is_empty() {
            return None;
        }
        let supposition = self.cases[case].supposition.clone();
        let until = self.until(&steps, selection);
        Some(HarmfulRemedy { steps, supposition, lost, victims, until })
    }
}

/// Returns whether a remedy has one of these steps, or another repair of the same node.
fn takes_any(remedy: &Remedy, steps: &[RemedyStep]) -> bool {
    remedy.steps.iter().any(|taken| {
        steps.iter().any(|step| {
            let is_similar = step.is_repair() && taken.is_repair()
                || step.is_promotion() && taken.is_promotion();
            taken == step || is_similar && taken.subjects() == step.subjects()
        })
    })
}

/// Returns the steps that give a remedy its intent: the promotions, or the start of the masters.
fn obvious_steps(
    intent: Intent,
    remedy: &Remedy,
    case: &Case,
    diagnosis: &Diagnosis,
) -> Vec<RemedyStep> {
    let mut steps: Vec<RemedyStep> =
        remedy.steps.iter().map(|step| step.without_retry().clone()).collect();
    if intent == Intent::Replace {
        steps.retain(RemedyStep::is_promotion);
        // An election may come first, only to prepare for a takeover.
        return steps.chunk_by(is_alike).next_back().unwrap_or_default().to_vec();
    }
    let mut masters = diagnosis.nodes(ProblemKind::LostMaster);
    masters.retain(|&master| !case.world.hosts[master].is_up());
    if !masters.is_empty() {
        return masters.into_iter().map(RemedyStep::Start).collect();
    }
    steps.retain(RemedyStep::is_essential);
    steps.chunk_by(is_alike).next().unwrap_or_default().to_vec()
}
