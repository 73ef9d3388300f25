//! Which variants come out best, and at what price.

use std::collections::BTreeSet;

use super::{Finding, Role, Row, Scorecard, Side, Strength};
use crate::lab::bounds::Value;
use crate::lab::metric::Metric;

/// A lesser harm only makes a trade-off if it grows by this factor.
const MIN_PRICE: f64 = 1.1;

/// Which variants come out best, and why.
pub(crate) struct Ranking<'a> {
    /// The variants that no row has ruled out, the lowest in the row of the lead first.
    pub best: Vec<usize>,
    /// The first difference in the order of the rows, between the first of `best` and another.
    pub lead: Finding<'a>,
    /// The last difference in another metric that has ruled out a variant, if there are many.
    pub decider: Option<Finding<'a>>,
    /// Whether all other variants are shown to be worse.
    pub is_shown: bool,
}

/// The winner of a ranking and one other variant, each of which is ahead in some harm.
#[derive(Clone, Copy)]
pub(crate) struct TradeOff<'a> {
    /// The winner is its low side.
    pub gain: Finding<'a>,
    /// The winner is its high side.
    pub price: Finding<'a>,
}

impl Scorecard {
    /// Returns the trade-off that speaks most against the winner of a ranking: in the worst harm
    /// that is sizeable and large, as far as there is one.
    pub fn trade_off<'a>(&'a self, ranking: &Ranking<'a>) -> Option<TradeOff<'a>> {
        let lead = &ranking.lead;
        let mut all = Vec::new();
        let mut is_before_lead = true;
        for row in self.rows.iter().filter(|row| row.is_judged()) {
            is_before_lead &= row.metric != lead.row.metric;
            if let Some(price) = self.against_best_rival(prices_in(row, lead, is_before_lead))
                && let Some(gain) = self.gain_over(price.low.variant, lead)
            {
                all.push(TradeOff { gain, price });
            }
        }
        all.into_iter().min_by_key(|TradeOff { price, .. }| {
            (!price.is_sizeable(), price.row.role == Role::Cost, !price.is_large())
        })
    }

    /// Of the strongest prices in a row, returns the one whose low side is best in other respects.
    fn against_best_rival<'a>(&'a self, mut prices: Vec<Finding<'a>>) -> Option<Finding<'a>> {
        let strongest = prices.iter().map(|price| price.strength).max()?;
        prices.retain(|price| price.strength == strongest);
        let rivals = prices.iter().map(|price| price.low.variant).collect();
        if let Some(ranking) = rank_among(&self.burdens(), &rivals) {
            prices.retain(|price| ranking.best.contains(&price.low.variant));
        }
        prices.into_iter().min_by(|a, b| a.low.mean().total_cmp(&b.low.mean()))
    }

    /// Returns the worst harm in which the winner is ahead of a rival.
    fn gain_over<'a>(&'a self, rival: usize, lead: &Finding<'a>) -> Option<Finding<'a>> {
        if rival == lead.high.variant {
            return Some(*lead);
        }
        let rows = [&[lead.row], &self.burdens()[..]].concat();
        let mut gains = higher_on(&rows, rival, lead.low.variant);
        gains.find(|gain| gain.strength >= Strength::Suspected)
    }

    /// Returns a large difference that points the same way as the lead, but does not follow from
    /// it. Long outages bring long gaps, but lost writes and slightly longer outages do not.
    pub fn further_gain<'a>(&'a self, lead: &Finding<'a>) -> Option<Finding<'a>> {
        if lead.is_large() && !is_about_data(&lead.row.metric) {
            return None;
        }
        let mut rows = self.burdens();
        rows.retain(|row| row.metric != lead.row.metric && !is_about_data(&row.metric));
        agreeing(&rows, lead)
            .find(|it| it.strength >= Strength::Suspected && it.is_large() && it.is_sizeable())
    }
}

/// Returns the differences in these rows that have the same high and low side as `lead`.
pub(crate) fn agreeing<'a>(
    rows: &[&'a Row],
    lead: &Finding<'_>,
) -> impl Iterator<Item = Finding<'a>> {
    higher_on(rows, lead.high.variant, lead.low.variant)
}

/// Returns the differences in which the variant `high` is above the variant `low`.
fn higher_on<'a>(rows: &[&'a Row], high: usize, low: usize) -> impl Iterator<Item = Finding<'a>> {
    let differences =
        rows.iter().filter_map(move |row| row.difference(&row.sides[low], &row.sides[high]));
    differences.filter(move |finding| finding.high.variant == high)
}

fn is_about_data(metric: &Metric) -> bool {
    matches!(metric, Metric::DataWiped | Metric::Lost | Metric::TwoMasters | Metric::StaleReads)
}

/// Returns the findings of a row that count against the low side of the `lead`. A row before that
/// of the lead has a graver harm, and so has a higher level in the lead's own row.
fn prices_in<'a>(row: &'a Row, lead: &Finding<'_>, is_before_lead: bool) -> Vec<Finding<'a>> {
    let winner = &row.sides[lead.low.variant];
    let is_row_of_lead = std::ptr::eq(row, lead.row);
    let mut prices = Vec::new();
    for finding in row.measured().flat_map(|side| row.findings(winner, side)) {
        let is_graver = is_before_lead || is_row_of_lead && finding.level > lead.level;
        if finding.high.variant == winner.variant && is_price(&finding, lead, is_graver) {
            prices.push(finding);
        }
    }
    prices
}

/// Returns whether a finding against the winner is worth weighing against the `lead`.
fn is_price(finding: &Finding<'_>, lead: &Finding<'_>, is_graver: bool) -> bool {
    let Finding { row, high, low, .. } = finding;
    let rise = |finding: &Finding<'_>| finding.high.mean() - finding.low.mean();
    let typical = |side: &Side| side.typical().map_or(0.0, Value::low);
    match finding.strength {
        Strength::Chance => false,
        Strength::Seen => is_graver && finding.is_sizeable(),
        _ if std::ptr::eq(*row, lead.row) => true,
        _ if finding.level.is_some() => is_graver || rise(finding) > 0.0,
        // Under another fault, the same harm has the same unit.
        _ if row.metric == lead.row.metric => rise(finding) >= rise(lead) / 4.0,
        _ if is_graver || high.mean() >= MIN_PRICE * low.mean() => true,
        // The few trials that never recover can fill the mean, and hide what all others pay.
        _ => typical(high) >= MIN_PRICE * typical(low),
    }
}

/// Goes through the rows, and rules out the variants that are worse than another one that is left.
/// Small differences only count if there are no others, so that a moment of downtime does not
/// outrank a client that waits for a minute. `None` if no row is even suspected of a difference.
pub(crate) fn rank<'a>(rows: &[&'a Row]) -> Option<Ranking<'a>> {
    let variants = rows.iter().flat_map(|row| row.measured().map(|side| side.variant));
    rank_among(rows, &variants.collect())
}

fn rank_among<'a>(rows: &[&'a Row], variants: &BTreeSet<usize>) -> Option<Ranking<'a>> {
    let matters = |finding: &Finding<'_>| finding.row.is_about_losses() || finding.is_sizeable();
    rank_by(rows, variants.clone(), matters).or_else(|| rank_by(rows, variants.clone(), |_| true))
}

/// Rules out variants by the differences for which `counts` holds.
fn rank_by<'a>(
    rows: &[&'a Row],
    variants: BTreeSet<usize>,
    counts: fn(&Finding<'_>) -> bool,
) -> Option<Ranking<'a>> {
    let mut contest = Elimination { left: variants, reasons: Vec::new(), is_shown: true };
    // A metric has a row for each fault. What is shown under any of them outranks a suspicion.
    for of_metric in rows.chunk_by(|a, b| a.metric == b.metric) {
        for least in [Strength::Shown, Strength::Suspected] {
            for row in of_metric {
                contest.rule_out(row, |finding| finding.strength >= least && counts(finding));
            }
        }
    }
    contest.into_ranking()
}

/// A ranking in progress.
struct Elimination<'a> {
    /// The variants that have not been ruled out.
    left: BTreeSet<usize>,
    /// The largest difference of each step that has ruled out some.
    reasons: Vec<Finding<'a>>,
    is_shown: bool,
}

impl<'a> Elimination<'a> {
    fn rule_out(&mut self, row: &'a Row, counts: impl Fn(&Finding<'a>) -> bool) {
        let mut findings = differences_from_lowest(row, &self.left);
        findings.retain(counts);
        // Once there is a reason, a moderate difference that may be chance is not another.
        if !self.reasons.is_empty() {
            findings.retain(|it| it.strength == Strength::Shown || it.is_large());
        }
        for finding in &findings {
            self.left.remove(&finding.high.variant);
            self.is_shown &= finding.strength == Strength::Shown;
        }
        let largest = findings.iter().max_by(|a, b| a.high.mean().total_cmp(&b.high.mean()));
        self.reasons.extend(largest.copied());
    }

    fn into_ranking(self) -> Option<Ranking<'a>> {
        let first = self.reasons.first()?;
        let sides = &first.row.sides;
        let mut best = Vec::from_iter(self.left);
        best.sort_by(|&a, &b| sides[a].mean().total_cmp(&sides[b].mean()));
        let winner = *best.first()?;
        let lead = against_winner(first, winner);
        let last = self.reasons.iter().rfind(|it| it.row.metric != lead.row.metric);
        let decider = last.map(|reason| against_winner(reason, winner));
        Some(Ranking { best, lead, decider, is_shown: self.is_shown })
    }
}

/// Makes the winner the low side of a finding, if the difference also holds against it.
fn against_winner<'a>(finding: &Finding<'a>, winner: usize) -> Finding<'a> {
    let Finding { row, high, .. } = *finding;
    match row.difference(&row.sides[winner], high) {
        Some(own) if own.high.variant == high.variant && own.strength >= Strength::Suspected => own,
        _ => *finding,
    }
}

/// Compares each of these variants with the one whose mean is the lowest.
fn differences_from_lowest<'a>(row: &'a Row, variants: &BTreeSet<usize>) -> Vec<Finding<'a>> {
    let sides = Vec::from_iter(row.measured().filter(|side| variants.contains(&side.variant)));
    let Some(lowest) = sides.iter().min_by(|a, b| a.mean().total_cmp(&b.mean())) else {
        return Vec::new();
    };
    sides.iter().filter_map(|side| row.difference(lowest, side)).collect()
}
