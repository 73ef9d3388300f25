//! Puts the changes that help through other faults, to find their drawbacks.

use std::collections::VecDeque;
use std::sync::Arc;

use super::drawback::{Occasion, PairedRuns};
use super::{Help, Original};
use engine::base::Dur;
use engine::check::recovery::{RunLength, patience};
use engine::rerun::drills::{NO_FAULT, PAUSE, StandardFault};
use engine::rerun::{Budget, Harm, HarmKind, Repeat, RunRequest};
use engine::world::plan::Plan;
use scenario::{Directives, FAULT, Setting, Source, add_clients, vary};

/// Each check begins with a few seeds. If a harm seems to grow, it goes on to all of them.
const FEW_SEEDS: usize = 2;
const ALL_SEEDS: usize = 8;
/// A shortened timeout is tried against a pause that lasts this many times as long. That leaves
/// time for a failover, and still ends before the former timeout.
const PAUSE_IN_TIMEOUTS: u64 = 2;

/// The runs of one plan in the present check.
struct Series {
    plan: Arc<Plan>,
    harms: Vec<Harm>,
    wanted: usize,
}

/// A check in progress.
struct Round {
    occasion: Occasion,
    repeat: Repeat,
    /// The unchanged plan, and then one for each help.
    series: Vec<Series>,
}

/// All helps go through one check before any begins the next, so a small budget treats them alike.
pub(super) struct Vetting {
    source: Source,
    repeat: Repeat,
    seed: u64,
    checks: Vec<Occasion>,
    /// `None` until the helps are known.
    queue: Option<VecDeque<Occasion>>,
    round: Option<Round>,
    /// The number of standard faults that suit the deployment, and of those that were tried.
    pub drills: usize,
    pub drills_done: usize,
    pub is_cut_short: bool,
}

impl Vetting {
    pub fn new(original: &Original<'_>, repeat: Repeat) -> Vetting {
        let plan = &*original.scenario.plan;
        let mut faults = StandardFault::suiting(&[plan]);
        faults.retain(|fault| fault.name != NO_FAULT);
        let mut checks = Vec::from_iter(faults.iter().map(|it| Occasion::Drill(it)));
        if plan.clients.is_empty() || plan.has_sentinels() {
            // The death of a master matters most, and stays first.
            checks.insert(checks.len().min(1), Occasion::OtherClients);
        }
        Vetting {
            source: original.source.clone(),
            repeat,
            seed: original.outcome.world.seed,
            checks,
            queue: None,
            round: None,
            drills: faults.len(),
            drills_done: 0,
            is_cut_short: false,
        }
    }

    /// Returns the runs to make next. `None` once all checks are done, or cannot be afforded.
    pub fn next_runs(
        &mut self,
        helps: &mut [Help],
        budget: &Budget<'_>,
    ) -> Option<Vec<RunRequest>> {
        if helps.is_empty() {
            return None;
        }
        if self.queue.is_none() {
            let pause = self.pause_for_shorter_timeout(helps);
            self.queue = Some(pause.into_iter().chain(self.checks.clone()).collect());
        }
        loop {
            if let Some(round) = &self.round {
                let requests = round.requests(self.seed);
                if requests.len() <= budget.affordable(round.repeat.events) {
                    return Some(requests);
                }
                self.conclude_round(helps);
            } else {
                let occasion = self.queue.as_mut()?.pop_front()?;
                self.round = self.prepare(occasion, helps);
            }
        }
    }

    fn pause_for_shorter_timeout(&self, helps: &[Help]) -> Option<Occasion> {
        let timeout = |settings: &[Setting]| {
            Some(vary(&self.source, settings, Directives::Known).ok()?.plan.detection_time())
        };
        let shortest = helps.iter().filter_map(|help| timeout(&help.change.settings)).min()?;
        (shortest < timeout(&[])?).then_some(Occasion::Pause(shortest * PAUSE_IN_TIMEOUTS))
    }

    /// Takes the results of [`Vetting::next_runs`], or `None` if the budget ran out.
    pub fn enter(&mut self, helps: &mut [Help], harms: Option<Vec<Harm>>) {
        let (Some(round), Some(harms)) = (&mut self.round, harms) else {
            return self.conclude_round(helps);
        };
        let mut harms = harms.into_iter();
        for series in &mut round.series {
            series.harms.extend(harms.by_ref().take(series.wanted - series.harms.len()));
        }
        for (index, help) in helps.iter().enumerate() {
            if round.needs_all_seeds(index, help) {
                round.series[0].wanted = ALL_SEEDS;
                round.series[index + 1].wanted = ALL_SEEDS;
            }
        }
        if round.requests(self.seed).is_empty() {
            self.conclude_round(helps);
        }
    }

    pub fn expected_runs(&self, helps: usize) -> usize {
        let checks = self.queue.as_ref().map_or(self.checks.len(), VecDeque::len);
        (checks + 1) * (1 + helps) * FEW_SEEDS
    }

    /// Returns the events that one plan takes if all checks need all seeds.
    pub fn most_events_per_plan(&self) -> u64 {
        let rounds = self.checks.iter().filter_map(|&occasion| self.prepare(occasion, &[]));
        rounds.map(|round| round.repeat.events * ALL_SEEDS as u64).sum()
    }

    /// Returns `None` if the scenario cannot be written with this check.
    fn prepare(&self, occasion: Occasion, helps: &[Help]) -> Option<Round> {
        let changes = helps.iter().map(|help| &help.change.settings[..]);
        let mut round = Round { occasion, repeat: self.repeat, series: Vec::new() };
        for settings in [&[][..]].into_iter().chain(changes) {
            let (plan, end) = self.plan_and_end(occasion, settings)?;
            round.repeat.end = end;
            round.repeat.patience = round.repeat.patience.max(patience(&plan));
            round.series.push(Series { plan, harms: Vec::new(), wanted: FEW_SEEDS });
        }
        if !matches!(occasion, Occasion::OtherClients) {
            round.repeat.length = RunLength::UntilRecovered;
        }
        let seconds =
            |repeat: Repeat| (repeat.end + patience(&round.series[0].plan)).as_ms() / 1000;
        round.repeat.events = self.repeat.events * seconds(round.repeat) / seconds(self.repeat);
        Some(round)
    }

    fn plan_and_end(&self, occasion: Occasion, change: &[Setting]) -> Option<(Arc<Plan>, Dur)> {
        let mut source = self.source.clone();
        let mut settings = change.to_vec();
        let mut set = |key: &str, value| settings.push(Setting { key: key.into(), value });
        match occasion {
            Occasion::Drill(fault) => set(FAULT, fault.name.into()),
            Occasion::Pause(length) => {
                set(FAULT, PAUSE.name.into());
                set("step.0.for", length.to_string());
            }
            _ => {
                let mut file = source.text.parse().ok()?;
                add_clients(&mut file);
                source.text = toml::to_string(&file).ok()?;
                let plan = vary(&source, change, Directives::Known).ok()?.plan;
                return Some((plan, self.repeat.end));
            }
        }
        let scenario = vary(&source, &settings, Directives::Known).ok()?;
        Some((scenario.plan, scenario.script.over()))
    }

    /// Notes the drawbacks in the runs that the round has, if it has any.
    fn conclude_round(&mut self, helps: &mut [Help]) {
        let Some(round) = self.round.take() else { return };
        if round.requests(self.seed).is_empty() {
            self.drills_done += usize::from(matches!(round.occasion, Occasion::Drill(_)));
        } else {
            self.is_cut_short = true;
        }
        if !round.series[0].harms.is_empty() {
            for (index, help) in helps.iter_mut().enumerate() {
                help.add_drawbacks(round.runs(index, help.gain).drawbacks());
            }
        }
    }
}

/// In these methods, `index` is that of the help.
impl Round {
    fn requests(&self, first_seed: u64) -> Vec<RunRequest> {
        let mut requests = Vec::new();
        for Series { plan, harms, wanted } in &self.series {
            let seeds = (harms.len()..*wanted).map(|n| first_seed.wrapping_add(n as u64));
            requests.extend(seeds.map(|seed| self.repeat.request(plan, seed)));
        }
        requests
    }

    fn runs(&self, index: usize, gain: HarmKind) -> PairedRuns<'_> {
        let (before, after) = (&self.series[0].harms, &self.series[index + 1].harms);
        PairedRuns { before, after, gain: Some(gain), occasion: self.occasion }
    }

    fn needs_all_seeds(&self, index: usize, help: &Help) -> bool {
        // More nodes are placed differently, and perhaps only one place is fatal then.
        let has_other_layout =
            self.series[index + 1].plan.nodes.len() != self.series[0].plan.nodes.len();
        let hits_a_place = matches!(self.occasion, Occasion::Drill(fault) if fault.hits_a_place());
        let worst_known = help.drawbacks.keys().next();
        let is_news = |kind| {
            // A needless failover often loses writes, but not with every seed.
            let kind = if kind == HarmKind::Failovers { HarmKind::LostWrites } else { kind };
            let matters = kind < help.gain || worst_known.is_none_or(|&worst| kind < worst);
            matters && !help.drawbacks.contains_key(&kind)
        };
        has_other_layout && hits_a_place || self.runs(index, help.gain).suspects().any(is_news)
    }
}
