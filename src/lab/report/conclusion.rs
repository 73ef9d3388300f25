//! The sentences with which a report begins. They only put the scorecard into words.

use super::availability;
use super::format::capitalised;
use super::phrases::{contrast, further_contrast, quantity, situation, summary};
use super::scorecard::{Finding, Ranking, Role, Row, Side, Strength, TradeOff, agreeing, rank};
use super::{study::Study, verdict::trials};
use crate::base::{listed, tr};
use crate::lab::metric::Metric;
use crate::scenario::vary::Setting;

/// The harms that no report may leave out.
const GRAVE: [Metric; 4] =
    [Metric::NoRecovery, Metric::DataWiped, Metric::Lost, Metric::TwoMasters];
/// The number of equally good variants that a sentence names.
const MAX_NAMES: usize = 3;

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

pub(super) struct Sentence<'a> {
    pub text: String,
    pub exhibits: Vec<Exhibit<'a>>,
}

impl<'a> Sentence<'a> {
    fn new(clause: &str, exhibits: impl IntoIterator<Item = Exhibit<'a>>) -> Sentence<'a> {
        Sentence { text: full_stop(clause), exhibits: Vec::from_iter(exhibits) }
    }

    fn about(row: &'a Row, clause: &str) -> Sentence<'a> {
        Sentence::new(clause, [Exhibit { row, finding: None }])
    }

    /// Returns a sentence that keeps its first letter, because it begins with a name.
    fn verbatim(text: String, exhibits: impl IntoIterator<Item = Exhibit<'a>>) -> Sentence<'a> {
        Sentence { text, exhibits: Vec::from_iter(exhibits) }
    }
}

fn full_stop(clause: &str) -> String {
    tr!("{}.", "{}。", capitalised(clause))
}

pub(crate) struct Conclusion<'a> {
    /// The most important first. There is at least one.
    pub(super) sentences: Vec<Sentence<'a>>,
}

impl<'a> Conclusion<'a> {
    pub fn of(study: &'a Study<'a>) -> Conclusion<'a> {
        let mut conclusion = Conclusion { sentences: Vec::new() };
        for metric in study.asked_metrics.iter().take(2) {
            conclusion.add_asked(study, metric);
        }
        if study.is_comparison() {
            conclusion.add_comparison(study);
        } else if study.asked_metrics.is_empty() {
            conclusion.add_worst_harms(study);
        }
        conclusion.add_grave_harms(study);
        conclusion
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

    fn exhibits(&self) -> impl Iterator<Item = &Exhibit<'a>> {
        self.sentences.iter().flat_map(|sentence| &sentence.exhibits)
    }

    pub(super) fn cites(&self, row: &Row) -> bool {
        self.exhibits().any(|exhibit| std::ptr::eq(exhibit.row, row))
    }

    fn mentions(&self, metric: &Metric) -> bool {
        self.exhibits().any(|exhibit| exhibit.row.metric == *metric)
    }

    /// Adds a sentence, and says so if a difference in it may be chance.
    fn add(&mut self, study: &Study<'_>, sentence: Sentence<'a>) {
        let findings = Vec::from_iter(sentence.exhibits.iter().filter_map(|it| it.finding));
        self.sentences.push(sentence);
        let is_open = |finding: &&Finding<'_>| finding.strength < Strength::Shown;
        let needed = findings.iter().filter(is_open).map(Finding::trials_to_tell).max();
        let Some(needed) = needed.map(trials) else { return };
        let clause = match findings.iter().find(is_open) {
            // This sentence may stand far from the one that it is about.
            Some(open) if !findings.iter().all(|finding| is_open(&finding)) => {
                let harm = quantity(study, &open.row.metric);
                tr!(
                    "if the difference in the {harm} is real, {needed} would show it",
                    "如果{harm}的差异是真实的，{needed}可以证实"
                )
            }
            _ => tr!(
                "if the difference is real, {needed} would show it",
                "如果差异是真实的，{needed}可以证实"
            ),
        };
        self.sentences.push(Sentence::new(&clause, []));
    }

    fn add_asked(&mut self, study: &'a Study<'a>, metric: &Metric) {
        let rows = study.scorecard.rows_of(metric);
        if let Some(text) = availability::sentence(study, metric, rows[0]) {
            self.add(study, Sentence::verbatim(text, [Exhibit { row: rows[0], finding: None }]));
        } else if !self.mentions(&rows[0].metric) {
            let ranking = rank(&rows).filter(|ranking| ranking.lead.row.is_judged());
            let found = ranking.and_then(|ranking| {
                let found = study.scorecard.trade_off(&ranking)?;
                // A trade-off between other variants would hide the answer to the question.
                let has_lead = found.gain.high.variant == ranking.lead.high.variant;
                (has_lead && found.price.is_sizeable()).then_some(found)
            });
            let sentence = match found {
                Some(found) => trade_off(study, found),
                None => about(study, &rows),
            };
            self.add(study, sentence);
        }
    }

    fn add_comparison(&mut self, study: &'a Study<'a>) {
        let mut harms = study.scorecard.with_role(Role::Harm);
        harms.retain(|row| row.has_occurred());
        let burdens = study.scorecard.burdens();
        if let Some(ranking) = rank(&burdens) {
            let said = Vec::from_iter(self.exhibits().filter_map(|exhibit| exhibit.finding));
            let is_said = said.iter().any(|finding| {
                finding.row.is_judged() && finding.high.variant == ranking.lead.high.variant
            });
            // An availability has compared the downtime, which the lesser harms only repeat.
            let is_repeated =
                availability::is_asked(study) && !GRAVE.contains(&ranking.lead.row.metric);
            if is_said || is_repeated {
                return;
            }
            // The ranking lacks the harms that were asked for, so its winner may be worst in them.
            if said.iter().any(|it| it.row.is_judged() && it.strength >= Strength::Suspected) {
                self.add(study, besides(study, ranking.lead));
            } else {
                self.add_ranking(study, &burdens, &ranking);
            }
        } else if !self.sentences.is_empty() {
            // What was asked for is the answer.
        } else if let Some(ranking) = rank(&study.scorecard.with_role(Role::Figure)) {
            self.add(study, about(study, &[ranking.lead.row]));
        } else if let Some(finding) = weak_difference(&harms) {
            let contrast = contrast(study, &finding, true);
            let clause =
                tr!("cannot tell which is better: {contrast}", "无法判断哪个更好：{contrast}");
            self.add(study, Sentence::new(&clause, [finding.into()]));
        } else if let Some(&row) = harms.first() {
            let same = same_everywhere(study, row);
            self.add(
                study,
                Sentence::about(row, &tr!("no difference: {same}", "没有差别：{same}")),
            );
        } else {
            self.add_no_harm(study);
        }
    }

    fn add_ranking(&mut self, study: &'a Study<'a>, harms: &[&'a Row], ranking: &Ranking<'a>) {
        let lead = ranking.lead;
        let second = ranking.decider.or_else(|| study.scorecard.further_gain(&lead));
        let Some(found) = study.scorecard.trade_off(ranking) else {
            return self.add_winner(study, harms, ranking, second);
        };
        let TradeOff { gain, price } = found;
        let is_small = gain.is_sizeable() && !price.is_sizeable();
        let is_doubtful =
            ranking.is_shown && price.strength == Strength::Suspected && !price.is_probable();
        // A few lost writes, or a small lead, would hide what the second gain is about.
        let needs_second = lead.row.metric == Metric::Lost || !lead.is_large();
        let is_outweighed =
            needs_second && second.is_some_and(|it| it.is_large()) && !price.is_large();
        if is_small || is_doubtful || is_outweighed && !has_many_sides(&lead) {
            self.add_winner(study, harms, ranking, second);
            let loss = contrast(study, &price, has_many_sides(&price));
            let clause = if price.strength == Strength::Shown {
                tr!("the price: {loss}", "代价：{loss}")
            } else {
                tr!("the price, unless that is chance: {loss}", "可能的代价：{loss}")
            };
            self.sentences.push(Sentence::new(&clause, [price.into()]));
            return;
        }
        self.add(study, trade_off(study, found));
        // Among many variants, the lead is about one that the trade-off has left out.
        let unsaid = if gain.high.variant == lead.high.variant { second } else { Some(lead) };
        self.sentences.extend(unsaid.map(|finding| besides(study, finding)));
    }

    /// Names the best variants, with the lead of their ranking and a `second` reason.
    fn add_winner(
        &mut self,
        study: &'a Study<'a>,
        harms: &[&'a Row],
        ranking: &Ranking<'a>,
        second: Option<Finding<'a>>,
    ) {
        let lead = ranking.lead;
        let mut support = None;
        if !ranking.is_shown && !has_many_sides(&lead) {
            support = agreeing(harms, &lead).find(|finding| finding.strength == Strength::Shown);
        }
        let verdict = verdict(study, ranking, ranking.is_shown || support.is_some());
        let reason =
            |it: &Finding<'_>| contrast(study, it, !ranking.best.contains(&it.low.variant));
        let mut reasons = reason(&lead);
        if let Some(second) = &second {
            let is_same_side = second.high.variant == lead.high.variant;
            let more = if is_same_side { further_contrast(study, second) } else { reason(second) };
            reasons = tr!("{reasons}, and {more}", "{reasons}；{more}");
        }
        let text = tr!("{verdict}, because {reasons}.", "{verdict}：{reasons}。");
        let exhibits = [Some(lead), second].into_iter().flatten().map(Exhibit::from);
        let sentence = Sentence::verbatim(text, exhibits);
        let is_shown = |finding: Finding<'_>| finding.strength == Strength::Shown;
        match support {
            Some(support) if !second.is_some_and(is_shown) => {
                let harm = quantity(study, &support.row.metric);
                let clause = tr!(
                    "that alone may be chance, but the difference in the {harm} is not",
                    "仅凭这一点可能是偶然，但{harm}的差异不是"
                );
                self.sentences.extend([sentence, Sentence::new(&clause, [support.into()])]);
            }
            _ => self.add(study, sentence),
        }
    }

    /// Describes an experiment without sweeps: its worst harm, and the downtime in any case.
    fn add_worst_harms(&mut self, study: &'a Study<'a>) {
        let mut harms = study.scorecard.with_role(Role::Harm);
        harms.retain(|row| row.has_occurred());
        let is_main = |row: &Row| GRAVE.contains(&row.metric) || row.metric == study.downtime;
        let mut main = Vec::from_iter(harms.iter().copied().filter(|row| is_main(row)));
        if main.is_empty() {
            main.extend(harms.first());
        }
        for row in main {
            let side = &row.sides[0];
            // If it only has the trials that never recovered, it says nothing new.
            if row.metric != study.downtime || side.never_recovered() < side.harmed().len() {
                self.add(study, about(study, &[row]));
            }
        }
        if harms.iter().all(|row| row.metric != study.downtime)
            && !self.mentions(&Metric::NoRecovery)
        {
            self.add_no_harm(study);
            let figures = study.scorecard.rows_of(&Metric::ReshardTime);
            self.sentences.extend(figures.first().map(|row| about(study, &[row])));
        }
    }

    fn add_no_harm(&mut self, study: &'a Study<'a>) {
        let clause = if study.downtime == Metric::Downtime {
            tr!("no trial had an outage", "所有试验都没有出现不可用")
        } else {
            tr!("no trial had a failover", "所有试验都没有发生故障转移")
        };
        self.add(study, Sentence::about(study.scorecard.rows_of(&study.downtime)[0], &clause));
    }

    /// Adds the grave harms that no sentence has yet, whether the variants differ in them or not.
    fn add_grave_harms(&mut self, study: &'a Study<'a>) {
        for metric in GRAVE {
            let mut rows = study.scorecard.rows_of(&metric);
            let is_measured = !rows.is_empty();
            rows.retain(|row| row.has_occurred());
            // An availability has already said that.
            let is_said = self.mentions(&metric)
                || metric == Metric::NoRecovery && availability::is_asked(study);
            let is_implied = match metric {
                Metric::Lost => self.mentions(&Metric::DataWiped),
                // Writes to a second master are among the lost ones.
                Metric::TwoMasters => study.is_comparison() && study.has_occurred(&Metric::Lost),
                _ => false,
            };
            if is_said || is_implied {
                continue;
            }
            if !rows.is_empty() {
                self.sentences.push(about(study, &rows));
            } else if metric == Metric::Lost && is_measured && study.asked_metrics.is_empty() {
                self.sentences.push(no_loss(study));
            }
        }
    }
}

/// Describes one metric in all variants, without calling any of them better.
pub(super) fn about<'a>(study: &'a Study<'a>, rows: &[&'a Row]) -> Sentence<'a> {
    let row = rows[0];
    let Some((_, highest)) = row.extremes() else {
        let name = row.metric.name();
        let clause = tr!("no trial has a value for `{name}`", "没有任何试验测到 `{name}`");
        return Sentence::about(row, &clause);
    };
    if !study.is_comparison() {
        return Sentence::about(row, &summary(study, row, highest));
    }
    match rank(rows).map(|ranking| ranking.lead).or_else(|| weak_difference(rows)) {
        Some(finding) => {
            let contrast = contrast(study, &finding, true);
            let clause = match finding.strength {
                Strength::Chance => {
                    tr!("no clear difference: {contrast}", "没有明显的差别：{contrast}")
                }
                Strength::Seen | Strength::Suspected if !finding.is_probable() => {
                    tr!("{contrast}, which may be chance", "{contrast}，但可能是偶然")
                }
                _ => contrast,
            };
            Sentence::new(&clause, [finding.into()])
        }
        None => Sentence::about(row, &same_everywhere(study, row)),
    }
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
    let common = all.iter().find(|it| 2 * it.high.harmed().len() > it.high.trials.len());
    seen.or(common).or(all.first()).copied()
}

/// Describes a row in which no variant is known to differ from another.
fn same_everywhere(study: &Study<'_>, row: &Row) -> String {
    let Some((lowest, highest)) = row.extremes() else { return String::new() };
    let is_everywhere = row.measured().count() == row.sides.len()
        && lowest.harmed().len() == highest.harmed().len();
    let variant = if is_everywhere && row.sides.len() == 2 {
        tr!("either variant", "任一方")
    } else if is_everywhere {
        tr!("every variant", "任何取值")
    } else {
        study.name_in_sentence(highest.point)
    };
    tr!("{}, {}", "{}，{}", situation(row, &variant), summary(study, row, highest))
}

fn has_many_sides(finding: &Finding<'_>) -> bool {
    finding.row.measured().count() > 2
}

fn besides<'a>(study: &Study<'_>, finding: Finding<'a>) -> Sentence<'a> {
    let contrast = contrast(study, &finding, has_many_sides(&finding));
    Sentence::new(&tr!("besides, {contrast}", "此外，{contrast}"), [finding.into()])
}

/// Describes a side that is ahead in one harm, and behind in another.
fn trade_off<'a>(study: &Study<'_>, found: TradeOff<'a>) -> Sentence<'a> {
    let TradeOff { gain: lead, price } = found;
    let gain = contrast(study, &lead, false);
    let loss = contrast(study, &price, false);
    let mut kind = if lead.strength.min(price.strength) == Strength::Shown {
        tr!("a trade-off", "各有利弊")
    } else {
        tr!("a possible trade-off", "可能各有利弊")
    };
    if has_many_sides(&lead) {
        kind = tr!("{kind} between the two main choices", "两个主要的选择{kind}");
    }
    let clause = tr!("{kind}: {gain}, but {loss}", "{kind}：{gain}；但{loss}");
    Sentence::new(&clause, [lead.into(), price.into()])
}

/// Says which variants are best.
fn verdict(study: &Study<'_>, ranking: &Ranking<'_>, is_sure: bool) -> String {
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
    if let Some(setting) = common_setting(study, ranking) {
        names = vec![setting.to_string()];
    }
    let name = listed(&names);
    let has_two = !has_many_sides(&ranking.lead);
    match (is_sure, has_two) {
        (true, true) => tr!("{name} is better", "{name} 更好"),
        (true, false) if names.len() == 1 => tr!("{name} is best", "{name} 最好"),
        (true, false) => tr!("{name} are best", "{name} 最好"),
        (false, true) if ranking.lead.is_probable() => {
            tr!("{name} is probably better", "{name} 很可能更好")
        }
        (false, true) => tr!("{name} may be better", "{name} 可能更好"),
        (false, false) => tr!("{name} may be best", "{name} 可能最好"),
    }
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

fn no_loss<'a>(study: &Study<'_>) -> Sentence<'a> {
    let rows = study.scorecard.rows_of(&Metric::Lost);
    let is_final = rows.iter().flat_map(|row| &row.sides).all(|side| side.sample().is_exact());
    let clause = if is_final {
        tr!("no acknowledged write was lost", "已确认的写入都没有丢失")
    } else {
        tr!("no write was lost before the trials ended", "到试验结束时还没有写入丢失")
    };
    Sentence::new(&clause, [])
}
