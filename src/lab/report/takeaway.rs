//! Chooses what the conclusion of a report says about the scorecard.

use super::availability::{self, IncidentAllowance};
use super::scorecard::{Finding, Ranking, Role, Row, Side, Strength, TradeOff, agreeing, rank};
use super::study::Study;
use crate::lab::metric::Metric;

/// The harms that no report may leave out.
const GRAVE: [Metric; 4] =
    [Metric::NoRecovery, Metric::DataWiped, Metric::Lost, Metric::TwoMasters];

/// The content of one sentence.
pub(super) enum Takeaway<'a> {
    Availability(IncidentAllowance<'a>),
    NotMeasured(&'a Row),
    /// A metric of an experiment without sweeps.
    Summary(&'a Row, &'a Side),
    Difference(Finding<'a>),
    /// The variants do not differ in this row.
    Same(&'a Row),
    /// The variants do not differ in any row. This one has their worst harm.
    NoDifference(&'a Row),
    /// The variants differ, but too little to be ranked.
    CannotTell(Finding<'a>),
    Winner(BestVariants<'a>),
    /// A difference that confirms a winner whose lead may be chance.
    Support(Finding<'a>),
    /// A minor harm in which the winner is behind.
    Price(Finding<'a>),
    TradeOff(TradeOff<'a>),
    Besides(Finding<'a>),
    /// This many trials would confirm the previous sentence. `only` is the harm that is in doubt,
    /// if that sentence has another one that is not.
    NeedsTrials {
        count: usize,
        only: Option<&'a Metric>,
    },
    NoDowntime(&'a Row),
    NoLoss,
    /// No write was lost, but some trials ended too early to be sure.
    NoLossYet,
}

pub(super) struct BestVariants<'a> {
    pub variants: Vec<usize>,
    pub lead: Finding<'a>,
    pub second_reason: Option<Finding<'a>>,
    pub is_sure: bool,
}

/// A row that a sentence speaks of, and the difference that it names.
#[derive(Clone, Copy)]
pub(super) struct Exhibit<'a> {
    pub row: &'a Row,
    pub finding: Option<Finding<'a>>,
}

impl<'a> From<Finding<'a>> for Exhibit<'a> {
    fn from(finding: Finding<'a>) -> Self {
        Exhibit { row: finding.row, finding: Some(finding) }
    }
}

impl<'a> Takeaway<'a> {
    /// Describes one metric in all variants, without calling any of them better.
    pub fn about(study: &Study<'_>, rows: &[&'a Row]) -> Takeaway<'a> {
        let row = rows[0];
        let Some((_, highest)) = row.extremes() else { return Takeaway::NotMeasured(row) };
        if !study.is_comparison() {
            return Takeaway::Summary(row, highest);
        }
        match rank(rows).map(|ranking| ranking.lead).or_else(|| weak_difference(rows)) {
            Some(finding) => Takeaway::Difference(finding),
            None => Takeaway::Same(row),
        }
    }

    pub fn exhibits(&self) -> Vec<Exhibit<'a>> {
        match *self {
            Takeaway::Availability(IncidentAllowance { row, .. })
            | Takeaway::NotMeasured(row)
            | Takeaway::Summary(row, _)
            | Takeaway::Same(row)
            | Takeaway::NoDifference(row)
            | Takeaway::NoDowntime(row) => vec![Exhibit { row, finding: None }],
            Takeaway::Difference(finding)
            | Takeaway::CannotTell(finding)
            | Takeaway::Support(finding)
            | Takeaway::Price(finding)
            | Takeaway::Besides(finding) => vec![finding.into()],
            Takeaway::Winner(BestVariants { lead, second_reason, .. }) => {
                [lead].into_iter().chain(second_reason).map(Exhibit::from).collect()
            }
            Takeaway::TradeOff(TradeOff { gain, price }) => vec![gain.into(), price.into()],
            Takeaway::NeedsTrials { .. } | Takeaway::NoLoss | Takeaway::NoLossYet => Vec::new(),
        }
    }

    fn findings(&self) -> Vec<Finding<'a>> {
        self.exhibits().iter().filter_map(|exhibit| exhibit.finding).collect()
    }

    /// Returns the takeaway that follows this one if a difference in it may be chance.
    fn doubt(&self) -> Option<Takeaway<'a>> {
        let (shown, open): (Vec<_>, Vec<_>) =
            self.findings().into_iter().partition(|it| it.strength == Strength::Shown);
        let count = open.iter().map(Finding::trials_to_tell).max()?;
        let only = if shown.is_empty() { None } else { Some(&open[0].row.metric) };
        Some(Takeaway::NeedsTrials { count, only })
    }
}

/// Returns at least one takeaway, the most important first.
pub(super) fn choose<'a>(study: &'a Study<'a>) -> Vec<Takeaway<'a>> {
    let mut takeaways = Takeaways { study, chosen: Vec::new() };
    for metric in study.asked_metrics.iter().take(2) {
        takeaways.add_asked(metric);
    }
    if study.is_comparison() {
        takeaways.add_comparison();
    } else if study.asked_metrics.is_empty() {
        takeaways.add_worst_harms();
    }
    takeaways.add_grave_harms();
    takeaways.chosen
}

struct Takeaways<'a> {
    study: &'a Study<'a>,
    chosen: Vec<Takeaway<'a>>,
}

impl<'a> Takeaways<'a> {
    fn mentions(&self, metric: &Metric) -> bool {
        self.chosen.iter().flat_map(Takeaway::exhibits).any(|it| it.row.metric == *metric)
    }

    fn add_with_doubt(&mut self, takeaway: Takeaway<'a>) {
        let doubt = takeaway.doubt();
        self.chosen.push(takeaway);
        self.chosen.extend(doubt);
    }

    fn add_asked(&mut self, metric: &'a Metric) {
        let rows = self.study.scorecard.rows_of(metric);
        if let Some(allowance) = IncidentAllowance::of(metric, rows[0]) {
            self.chosen.push(Takeaway::Availability(allowance));
        } else if !self.mentions(&rows[0].metric) {
            self.add_with_doubt(answer(self.study, &rows));
        }
    }

    fn add_comparison(&mut self) {
        let Some(ranking) = rank(&self.study.scorecard.burdens()) else {
            if self.chosen.is_empty() {
                self.add_with_doubt(without_winner(self.study));
            }
            return;
        };
        let lead = ranking.lead;
        let mut stated = Vec::from_iter(self.chosen.iter().flat_map(Takeaway::findings));
        stated.retain(|finding| finding.row.is_judged());
        let is_stated = stated.iter().any(|finding| finding.high.variant == lead.high.variant);
        // An availability has compared the downtime, which the lesser harms only repeat.
        let is_repeated = availability::is_asked(self.study) && !GRAVE.contains(&lead.row.metric);
        if is_stated || is_repeated {
            return;
        }
        // The ranking lacks the harms that were asked for, so its winner may be worst in them.
        if stated.iter().any(|finding| finding.strength >= Strength::Suspected) {
            self.add_with_doubt(Takeaway::Besides(lead));
        } else {
            self.add_ranking(ranking);
        }
    }

    fn add_ranking(&mut self, ranking: Ranking<'a>) {
        let scorecard = &self.study.scorecard;
        let lead = ranking.lead;
        let second_reason = ranking.decider.or_else(|| scorecard.further_gain(&lead));
        match scorecard.trade_off(&ranking) {
            None => self.add_winner(ranking, second_reason),
            Some(trade_off) if has_minor_price(trade_off, &ranking, second_reason) => {
                self.add_winner(ranking, second_reason);
                self.chosen.push(Takeaway::Price(trade_off.price));
            }
            Some(trade_off) => {
                self.add_with_doubt(Takeaway::TradeOff(trade_off));
                // Among many variants, the lead may be about one that the trade-off has left out.
                let has_lead = trade_off.gain.high.variant == lead.high.variant;
                let left_out = if has_lead { second_reason } else { Some(lead) };
                self.chosen.extend(left_out.map(Takeaway::Besides));
            }
        }
    }

    fn add_winner(&mut self, ranking: Ranking<'a>, second_reason: Option<Finding<'a>>) {
        let lead = ranking.lead;
        let mut support = None;
        if !ranking.is_shown && !lead.has_many_sides() {
            let burdens = self.study.scorecard.burdens();
            support = agreeing(&burdens, &lead).find(|it| it.strength == Strength::Shown);
        }
        let is_sure = ranking.is_shown || support.is_some();
        let best = BestVariants { variants: ranking.best, lead, second_reason, is_sure };
        if let Some(support) = support
            && second_reason.is_none_or(|it| it.strength < Strength::Shown)
        {
            self.chosen.extend([Takeaway::Winner(best), Takeaway::Support(support)]);
        } else {
            self.add_with_doubt(Takeaway::Winner(best));
        }
    }

    /// Describes an experiment without sweeps: its worst harm, and the downtime in any case.
    fn add_worst_harms(&mut self) {
        let study = self.study;
        let harms = study.scorecard.harms();
        let mut main = harms.clone();
        main.retain(|row| GRAVE.contains(&row.metric) || row.metric == study.downtime);
        if main.is_empty() {
            main.extend(harms.first());
        }
        for row in main {
            let side = &row.sides[0];
            // If it only has the trials that never recovered, it says nothing new.
            if row.metric != study.downtime || side.never_recovered() < side.harmed().len() {
                self.chosen.push(Takeaway::about(study, &[row]));
            }
        }
        let has_downtime = harms.iter().any(|row| row.metric == study.downtime);
        if !has_downtime && !self.mentions(&Metric::NoRecovery) {
            self.chosen.push(no_downtime(study));
            if let Some(row) = study.scorecard.rows_of(&Metric::ReshardTime).first() {
                self.chosen.push(Takeaway::about(study, &[row]));
            }
        }
    }

    /// Adds the grave harms that no sentence has yet, whether the variants differ in them or not.
    fn add_grave_harms(&mut self) {
        let study = self.study;
        for metric in GRAVE {
            let rows = study.scorecard.rows_of(&metric);
            if rows.is_empty() || self.mentions(&metric) || self.implies(&metric) {
                continue;
            }
            let occurred = Vec::from_iter(rows.iter().copied().filter(|row| row.has_occurred()));
            if !occurred.is_empty() {
                self.chosen.push(Takeaway::about(study, &occurred));
            } else if metric == Metric::Lost && study.asked_metrics.is_empty() {
                let mut sides = rows.iter().flat_map(|row| &row.sides);
                let is_final = sides.all(|side| side.sample().is_exact());
                self.chosen.push(if is_final { Takeaway::NoLoss } else { Takeaway::NoLossYet });
            }
        }
    }

    /// Returns whether a sentence about another metric covers this harm.
    fn implies(&self, harm: &Metric) -> bool {
        let study = self.study;
        match harm {
            Metric::NoRecovery => availability::is_asked(study),
            Metric::Lost => self.mentions(&Metric::DataWiped),
            // Writes to a second master are among the lost ones.
            Metric::TwoMasters => study.is_comparison() && study.has_occurred(&Metric::Lost),
            _ => false,
        }
    }
}

/// Describes the rows of a metric that was asked for.
fn answer<'a>(study: &'a Study<'a>, rows: &[&'a Row]) -> Takeaway<'a> {
    // A trade-off between other variants would hide the answer to the question.
    if let Some(ranking) = rank(rows)
        && ranking.lead.row.is_judged()
        && let Some(trade_off) = study.scorecard.trade_off(&ranking)
        && trade_off.gain.high.variant == ranking.lead.high.variant
        && trade_off.price.is_sizeable()
    {
        return Takeaway::TradeOff(trade_off);
    }
    Takeaway::about(study, rows)
}

/// Describes a comparison in which no harm or cost ranks the variants.
fn without_winner<'a>(study: &'a Study<'a>) -> Takeaway<'a> {
    let harms = study.scorecard.harms();
    if let Some(ranking) = rank(&study.scorecard.with_role(Role::Figure)) {
        Takeaway::about(study, &[ranking.lead.row])
    } else if let Some(finding) = weak_difference(&harms) {
        Takeaway::CannotTell(finding)
    } else if let Some(row) = harms.first() {
        Takeaway::NoDifference(row)
    } else {
        no_downtime(study)
    }
}

fn no_downtime<'a>(study: &'a Study<'a>) -> Takeaway<'a> {
    Takeaway::NoDowntime(study.scorecard.rows_of(&study.downtime)[0])
}

/// Returns whether a ranking has a winner in spite of a trade-off.
fn has_minor_price(
    TradeOff { gain, price }: TradeOff<'_>,
    ranking: &Ranking<'_>,
    second_reason: Option<Finding<'_>>,
) -> bool {
    let lead = ranking.lead;
    let is_small = gain.is_sizeable() && !price.is_sizeable();
    let is_doubtful =
        ranking.is_shown && price.strength == Strength::Suspected && !price.is_probable();
    // A few lost writes, or a small lead, would hide what the second gain is about.
    let needs_second = lead.row.metric == Metric::Lost || !lead.is_large();
    let is_outweighed =
        needs_second && second_reason.is_some_and(|it| it.is_large()) && !price.is_large();
    is_small || is_doubtful || is_outweighed && !lead.has_many_sides()
}

/// Returns the first sizeable harm that only one side had, or else a difference in one that most
/// trials have, or else any difference.
fn weak_difference<'a>(rows: &[&'a Row]) -> Option<Finding<'a>> {
    let difference = |row: &&'a Row| {
        let (lowest, highest) = row.extremes()?;
        row.difference(lowest, highest)
    };
    let all = Vec::from_iter(rows.iter().filter_map(difference));
    let seen = all.iter().find(|it| it.strength >= Strength::Seen && it.is_sizeable());
    let common = all.iter().find(|it| it.high.is_mostly_harmed());
    seen.or(common).or(all.first()).copied()
}
