//! The sentences with which a report begins.
//!
//! The worst harm in which the variants differ comes first. It names a winner only if drills have
//! measured the price. If the winner is behind in another harm, that is a trade-off. What was not
//! measured comes next, and then the grave harms that no sentence has named.

use super::availability::IncidentAllowance;
use super::phrases::{contrast, failed_command, harms_of, overload, summary, unreadable_dump};
use super::scorecard::{Finding, Ranking, Role, Row, Side, Strength, TradeOff, rank};
use super::{blind_spots, no_effect, study::Study};
use crate::metric::Metric;
use engine::base::{listed, tr};
use engine::rerun::{BlindSpot, Evidence, drills::StandardFault};
use scenario::{FAULT, Setting};
use support::counted;

/// The number of equally good variants that a sentence names.
const MAX_NAMES: usize = 3;
/// The harms that no report may leave out.
const GRAVE: [Metric; 5] =
    [Metric::NoRecovery, Metric::DataWiped, Metric::KeysLost, Metric::Lost, Metric::TwoMasters];

pub(super) struct Sentence<'a> {
    pub text: String,
    pub exhibits: Vec<Exhibit<'a>>,
}

/// A row that a sentence speaks of, and the difference that it names.
#[derive(Clone, Copy)]
pub(super) struct Exhibit<'a> {
    pub row: &'a Row,
    pub finding: Option<Finding<'a>>,
}

impl<'a> Sentence<'a> {
    fn of_row(text: String, row: &'a Row) -> Sentence<'a> {
        Sentence { text, exhibits: vec![Exhibit { row, finding: None }] }
    }

    fn of_findings(study: &Study<'_>, findings: &[Finding<'a>]) -> Sentence<'a> {
        let mut texts = Vec::from_iter(findings.iter().map(|finding| contrast(study, finding)));
        let doubtful = findings.iter().filter(|finding| finding.strength < Strength::Shown);
        if let Some(needed) = doubtful.map(Finding::trials_to_tell).max()
            && study.unknown_rules.is_none()
        {
            texts.push(tr!("To be sure, use --trials {needed}.", "请用 --trials {needed} 确认。"));
        }
        let exhibits = findings.iter().map(|&it| Exhibit { row: it.row, finding: Some(it) });
        Sentence { text: texts.join(&tr!(" ", "")), exhibits: exhibits.collect() }
    }

    fn after(self, opening: &str) -> Sentence<'a> {
        Sentence { text: tr!("{opening} {}", "{opening}{}", self.text), ..self }
    }

    fn is_trade_off(&self) -> bool {
        self.exhibits.len() > 1
    }

    fn mentions(&self, metric: &Metric) -> bool {
        self.exhibits.iter().any(|exhibit| exhibit.row.metric == *metric)
    }
}

pub(crate) struct Conclusion<'a> {
    /// The most important first. There is at least one, and it has an exhibit.
    pub(super) sentences: Vec<Sentence<'a>>,
}

impl<'a> Conclusion<'a> {
    pub fn of(study: &'a Study<'a>) -> Conclusion<'a> {
        let mut conclusion = Conclusion::of_harms(study);
        let openings = [failed_command(study), overload(study), no_effect::sentences(study)];
        for text in openings.into_iter().flatten() {
            let first = &mut conclusion.sentences[0];
            first.text = tr!("{text} {}", "{text}{}", first.text);
        }
        conclusion
    }

    fn of_harms(study: &'a Study<'a>) -> Conclusion<'a> {
        // A failed upgrade stops early, so it may even seem to do less harm than one that works.
        if let Some(text) = study.unknown_rules.clone().or_else(|| unreadable_dump(study)) {
            let mut sentences = Vec::new();
            if study.unknown_rules.is_none() {
                sentences = grave_harms(study);
            }
            let row = study.scorecard.rows_of(&study.downtime)[0];
            sentences.insert(0, Sentence::of_row(text, row));
            return Conclusion { sentences };
        }
        let outage = study.scorecard.rows_of(&study.downtime)[0];
        if study.blind_spots.contains(&BlindSpot::NeverForms) {
            let scope = blind_spots::scope(study).unwrap_or_default();
            let text = tr!("No verdict. {scope}", "没有结论。{scope}");
            return Conclusion { sentences: vec![Sentence::of_row(text, outage)] };
        }
        if let Some(mut sentences) = harms_by_fault(study, outage) {
            let scope = blind_spots::scope(study);
            sentences.extend(scope.map(|text| Sentence { text, exhibits: Vec::new() }));
            return Conclusion { sentences };
        }
        let ranking = rank(&study.scorecard.judged());
        let mut advice = ranking.map(|ranking| advice(study, &ranking));
        let mut sentences = Vec::new();
        for metric in study.asked_metrics.iter().take(2) {
            let rows = study.scorecard.rows_of(metric);
            let answer = advice.take_if(|it| it.exhibits[0].row.metric == rows[0].metric);
            sentences.push(match IncidentAllowance::of(metric, rows[0]) {
                Some(allowance) => {
                    advice = advice.or(answer.filter(Sentence::is_trade_off));
                    Sentence::of_row(allowance.sentence(study), rows[0])
                }
                None => answer.unwrap_or_else(|| about(study, &rows)),
            });
        }
        sentences.extend(advice);
        if sentences.is_empty() && study.is_comparison() {
            sentences.push(without_winner(study));
        }
        for rows in main_harms(study) {
            let is_said = |metric: &Metric| sentences.iter().any(|it| it.mentions(metric));
            if !is_said(&rows[0].metric) && !is_implied(study, rows[0]) {
                sentences.push(about(study, &rows));
            }
        }
        add_blind_spots(study, &mut sentences);
        Conclusion { sentences }
    }

    pub(super) fn first(&self) -> &Sentence<'a> {
        &self.sentences[0]
    }

    /// Returns this many sentences as one text.
    pub(super) fn text(&self, count: usize) -> String {
        let mut text = self.first().text.clone();
        for sentence in &self.sentences[1..count] {
            text = tr!("{text} {}", "{text}{}", sentence.text);
        }
        text
    }

    pub(super) fn cites(&self, row: &Row) -> bool {
        let mut exhibits = self.sentences.iter().flat_map(|sentence| &sentence.exhibits);
        exhibits.any(|exhibit| std::ptr::eq(exhibit.row, row))
    }
}

/// Returns a sentence for each fault, if nothing else varies. Nobody chooses between faults.
fn harms_by_fault<'a>(study: &'a Study<'_>, outage: &'a Row) -> Option<Vec<Sentence<'a>>> {
    let [sweep] = &study.results.grid.identity.sweeps[..] else { return None };
    if sweep.key != FAULT || !study.asked_metrics.is_empty() {
        return None;
    }
    let row = study.scorecard.harms().first().copied().unwrap_or(outage);
    let mut sentences = Vec::new();
    for (variant, name) in sweep.values.iter().enumerate() {
        if !study.trials(variant).is_empty() {
            let text = harms_of(study, StandardFault::find(name)?, variant);
            sentences.push(Sentence::of_row(text, row));
        }
    }
    (!sentences.is_empty()).then_some(sentences)
}

/// Returns the sentences about anything that is worse than an outage, the worst first.
pub(crate) fn worse_than_outage(study: &Study<'_>) -> Vec<String> {
    let harms = grave_harms(study).into_iter().map(|sentence| sentence.text);
    unreadable_dump(study).into_iter().chain(harms).collect()
}

/// Describes the worst grave harm that was seen, and the worst one in which the variants differ.
fn grave_harms<'a>(study: &'a Study<'_>) -> Vec<Sentence<'a>> {
    let mut rows = study.scorecard.harms();
    rows.retain(|row| GRAVE.contains(&row.metric));
    let differing = rank(&rows).map(|ranking| &ranking.lead.row.metric);
    let mut metrics =
        Vec::from_iter(rows.first().map(|row| &row.metric).into_iter().chain(differing));
    metrics.dedup();
    metrics.into_iter().map(|metric| about(study, &study.scorecard.rows_of(metric))).collect()
}

/// Says what was not measured after the first sentence or, if no harm was seen, in its place.
fn add_blind_spots(study: &Study<'_>, sentences: &mut Vec<Sentence<'_>>) {
    let Some(scope) = blind_spots::scope(study) else { return };
    let mut rows = sentences.iter().flat_map(|it| &it.exhibits).map(|exhibit| exhibit.row);
    let has_answer = rows.any(|row| row.has_occurred() || row.role == Role::Asked);
    if has_answer || study.blind_spots[0] > BlindSpot::NoFault {
        sentences.insert(1, Sentence { text: scope, exhibits: Vec::new() });
    } else {
        sentences.truncate(1);
        sentences[0].text = tr!("No verdict. {scope}", "没有结论。{scope}");
    }
}

/// Describes the rows of one metric, without calling any variant better.
pub(super) fn about<'a>(study: &Study<'_>, rows: &[&'a Row]) -> Sentence<'a> {
    if let Some(ranking) = rank(rows) {
        return Sentence::of_findings(study, &[ranking.lead]);
    }
    // A harm is only absent if it is absent everywhere.
    let weight = |side: &Side| match side.evidence() {
        Evidence::Seen(_) => side.mean(),
        Evidence::NotMeasured(_) => 0.0,
        Evidence::Absent => -1.0,
    };
    let sides = rows.iter().flat_map(|&row| row.sides.iter().map(move |side| (row, side)));
    let worst = sides.max_by(|(_, a), (_, b)| weight(a).total_cmp(&weight(b)));
    let (row, side) = worst.expect("a row has a side for each variant");
    Sentence::of_row(summary(study, row, side), row)
}

/// Returns the rows of each harm that gets a sentence: the grave ones that were seen, the outage
/// of a single variant, and the lost writes even if there were none.
fn main_harms<'a>(study: &'a Study<'a>) -> Vec<Vec<&'a Row>> {
    let harms = study.scorecard.harms();
    let mut metrics = Vec::from_iter(harms.iter().map(|row| &row.metric));
    metrics.retain(|metric| GRAVE.contains(metric));
    if study.asked_metrics.is_empty() {
        if !study.is_comparison() {
            metrics.extend(harms.first().map(|row| &row.metric));
            metrics.extend([&study.downtime, &Metric::ReshardTime]);
            let is_stuck = |client| study.has_occurred(&Metric::Stuck(client));
            if study.clients().into_iter().any(is_stuck) && !study.has_occurred(&Metric::NoRecovery)
            {
                metrics.push(&Metric::Gap);
            }
        }
        metrics.push(&Metric::Lost);
    }
    // Some standard fault makes any deployment lose writes.
    if study.is_comparison() && !study.faults.is_empty() {
        metrics.retain(|metric| metric.is_fatal());
    }
    let rows = metrics.into_iter().map(|metric| study.scorecard.rows_of(metric));
    rows.filter(|rows| !rows.is_empty()).collect()
}

/// Returns whether a row only repeats a fatal harm, or that something was not measured.
fn is_implied(study: &Study<'_>, row: &Row) -> bool {
    if row.metric == Metric::Lost {
        return study.has_occurred(&Metric::DataWiped)
            || !row.has_occurred() && !study.blind_spots.is_empty();
    }
    let side = row.baseline();
    row.metric == study.downtime && side.never_recovered() >= side.harmed().len().max(1)
}

/// Gives the main difference and any price, and names the winner if drills have found it.
fn advice<'a>(study: &'a Study<'a>, ranking: &Ranking<'a>) -> Sentence<'a> {
    let name = listed(&names(study, ranking));
    let lead = ranking.lead;
    let keeps_first = ranking.best == [0];
    if let Some(TradeOff { gain, price }) = study.scorecard.trade_off(ranking) {
        // Nothing makes up for writes that never return, or for a fatal harm that a change brings.
        // The table still has the price.
        let is_decided = if gain.row.metric.is_endless() {
            !price.row.metric.is_endless()
        } else {
            keeps_first && gain.row.metric.is_fatal() && !price.row.metric.is_fatal()
        };
        if !is_decided {
            let opening = tr!("A trade-off.", "各有利弊。");
            return Sentence::of_findings(study, &[gain, price]).after(&opening);
        }
    }
    if !study.can_advise() {
        return Sentence::of_findings(study, &[lead]);
    }
    let is_shown = lead.strength == Strength::Shown;
    let opening = if keeps_first && !lead.has_many_sides() {
        if is_shown {
            tr!("Keep {name}.", "保留 {name}。")
        } else {
            tr!("Keep {name} for now.", "暂时保留 {name}。")
        }
    } else if !is_shown || !study.blind_spots.is_empty() {
        tr!("Ahead so far: {name}.", "目前 {name} 领先。")
    } else if lead.has_many_sides() {
        tr!("Best: {name}.", "{name} 最好。")
    } else {
        tr!("Use {name}.", "改用 {name}。")
    };
    Sentence::of_findings(study, &[lead]).after(&opening)
}

/// Describes a comparison in which no harm ranks the variants.
fn without_winner<'a>(study: &'a Study<'a>) -> Sentence<'a> {
    let scorecard = &study.scorecard;
    let harms = scorecard.harms();
    let figure = rank(&scorecard.with_role(Role::Figure)).map(|ranking| ranking.lead);
    let mut differences = harms.iter().filter_map(|row| {
        let (lowest, highest) = row.extremes()?;
        row.difference(lowest, highest)
    });

    let sentence = match differences.find(Finding::is_notable).or(figure) {
        Some(finding) => Sentence::of_findings(study, &[finding]),
        None => {
            about(study, &scorecard.rows_of(harms.first().map_or(&study.downtime, |it| &it.metric)))
        }
    };
    let may_hide_effect =
        |spot: &_| matches!(spot, BlindSpot::NotSimulated | BlindSpot::EndedEarly);
    let faults = counted(study.drills(), "standard fault", "种标准故障");
    if no_effect::are_all_equal(study) && !study.blind_spots.iter().any(may_hide_effect) {
        if study.drills() < 2 {
            return sentence;
        }
        return sentence.after(&tr!("That holds under {faults}.", "{faults}下都是如此。"));
    }
    sentence.after(&if !study.blind_spots.is_empty() {
        tr!("No verdict.", "没有结论。")
    } else if study.drills() > 0 {
        tr!("No clear difference under {faults}.", "{faults}下没有明显的差别。")
    } else {
        tr!("No clear difference in this scenario.", "这个场景中没有明显的差别。")
    })
}

fn names(study: &Study<'_>, ranking: &Ranking<'_>) -> Vec<String> {
    if let Some(setting) = common_setting(study, ranking) {
        return vec![setting.with_unit().to_string()];
    }
    let sides = &ranking.lead.row.sides;
    let points = Vec::from_iter(ranking.best.iter().map(|&variant| sides[variant].point));
    let mut names = vec![study.name_in_sentence(points[0])];
    // The values of a single sweep need no key after the first.
    if study.variant_keys().len() == 1 {
        names.extend(points[1..].iter().take(MAX_NAMES - 1).map(|&it| study.variant_label(it)));
    }
    if points.len() > names.len() {
        names.push(tr!("{} more", "另外 {} 种取值", points.len() - names.len()));
    }
    names
}

/// Returns the setting that several best variants of a grid have, and no other variant.
fn common_setting(study: &Study<'_>, ranking: &Ranking<'_>) -> Option<Setting> {
    let [first, _, ..] = ranking.best[..] else { return None };
    let sides = &ranking.lead.row.sides;
    study.variant_settings(sides[first].point).find(|setting| {
        let has_it = |side: &Side| study.variant_settings(side.point).any(|it| it == *setting);
        sides.iter().all(|side| has_it(side) == ranking.best.contains(&side.variant))
    })
}
