//! Which variants come out best, and at what price. Only decisive findings count.

use std::collections::BTreeSet;

use super::{Finding, Row, Scorecard};
use support::Order as _;

/// Which variants come out best, and why.
pub struct Ranking<'a> {
    /// The variants that no row has ruled out, the lowest in the row of the lead first.
    pub best: Vec<usize>,
    /// The first difference in the order of the rows.
    pub lead: Finding<'a>,
}

/// The winner of a ranking and one other variant, each of which is ahead in some harm.
#[derive(Clone, Copy)]
pub struct TradeOff<'a> {
    /// The winner is its low side.
    pub gain: Finding<'a>,
    /// The winner is its high side.
    pub price: Finding<'a>,
}

impl Scorecard {
    /// Returns the trade-off with the best of the variants that beat the winner in some harm.
    pub fn trade_off<'a>(&'a self, ranking: &Ranking<'a>) -> Option<TradeOff<'a>> {
        let rows = self.judged();
        let winner = ranking.best[0];
        let mut rivals = BTreeSet::from_iter(0..ranking.lead.row.sides.len());
        rivals.retain(|&rival| worst_excess(&rows, winner, rival).is_some());
        let rival = rank_among(&rows, &rivals).map_or(*rivals.first()?, |ranking| ranking.best[0]);
        let gain = worst_excess(&rows, rival, winner).unwrap_or(ranking.lead);
        Some(TradeOff { gain, price: worst_excess(&rows, winner, rival)? })
    }
}

/// Returns the worst harm of which the variant `high` has more than `low`.
pub(super) fn worst_excess<'a>(rows: &[&'a Row], high: usize, low: usize) -> Option<Finding<'a>> {
    rows.iter().filter_map(|row| row.excess(high, low)).min_by_key(|finding| !matters(finding))
}

/// Small differences come last, so that a moment of outage does not outrank a client that waits
/// for a minute.
fn matters(finding: &Finding<'_>) -> bool {
    finding.row.is_about_losses() || finding.is_sizeable()
}

/// Goes through the rows, and rules out the variants that are worse than another one that is left.
/// `None` if no row has a decisive difference.
pub(crate) fn rank<'a>(rows: &[&'a Row]) -> Option<Ranking<'a>> {
    let variants = rows.iter().flat_map(|row| row.measured().map(|side| side.variant));
    rank_among(rows, &variants.collect())
}

fn rank_among<'a>(rows: &[&'a Row], variants: &BTreeSet<usize>) -> Option<Ranking<'a>> {
    rank_by(rows, variants.clone(), matters).or_else(|| rank_by(rows, variants.clone(), |_| true))
}

fn rank_by<'a>(
    rows: &[&'a Row],
    mut left: BTreeSet<usize>,
    counts: fn(&Finding<'_>) -> bool,
) -> Option<Ranking<'a>> {
    let mut first = None;
    for row in rows {
        let mut findings = differences_from_lowest(row, &left);
        findings.retain(|finding| finding.is_decisive() && counts(finding));
        for finding in &findings {
            left.remove(&finding.high.variant);
        }
        first =
            first.or(findings.into_iter().max_by(|a, b| a.high.mean().total_cmp(&b.high.mean())));
    }
    let first = first?;
    let sides = &first.row.sides;
    let mut best = Vec::from_iter(left);
    best.order_by(|&a, &b| sides[a].mean().total_cmp(&sides[b].mean()));
    let lead = first.row.excess(first.high.variant, *best.first()?).unwrap_or(first);
    Some(Ranking { best, lead })
}

/// Compares each of these variants with the one whose mean is the lowest.
fn differences_from_lowest<'a>(row: &'a Row, variants: &BTreeSet<usize>) -> Vec<Finding<'a>> {
    let sides = Vec::from_iter(row.measured().filter(|side| variants.contains(&side.variant)));
    let Some(lowest) = sides.iter().min_by(|a, b| a.mean().total_cmp(&b.mean())) else {
        return Vec::new();
    };
    sides.iter().filter_map(|side| row.difference(lowest, side)).collect()
}
