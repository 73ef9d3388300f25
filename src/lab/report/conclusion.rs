//! The sentences with which a report begins. They only put its takeaways into words.

use super::format::capitalised;
use super::phrases::{LowSide, contrast, further_contrast, quantity, situation, summary};
use super::scorecard::{Finding, Row, Side, Strength, TradeOff};
use super::takeaway::{self, BestVariants, Exhibit, Takeaway};
use super::{study::Study, verdict::trials};
use crate::base::{listed, tr};
use crate::lab::metric::Metric;
use crate::scenario::vary::Setting;

/// The number of equally good variants that a sentence names.
const MAX_NAMES: usize = 3;

pub(super) struct Sentence<'a> {
    pub text: String,
    pub exhibits: Vec<Exhibit<'a>>,
}

impl<'a> Sentence<'a> {
    fn of(study: &Study<'_>, takeaway: &Takeaway<'a>) -> Sentence<'a> {
        Sentence { text: describe(study, takeaway), exhibits: takeaway.exhibits() }
    }
}

pub(crate) struct Conclusion<'a> {
    /// The most important first. There is at least one.
    pub(super) sentences: Vec<Sentence<'a>>,
}

impl<'a> Conclusion<'a> {
    pub fn of(study: &'a Study<'a>) -> Conclusion<'a> {
        let takeaways = takeaway::choose(study);
        Conclusion { sentences: takeaways.iter().map(|it| Sentence::of(study, it)).collect() }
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

/// Describes one metric in all variants, without calling any of them better.
pub(super) fn about<'a>(study: &Study<'_>, rows: &[&'a Row]) -> Sentence<'a> {
    Sentence::of(study, &Takeaway::about(study, rows))
}

fn describe(study: &Study<'_>, takeaway: &Takeaway<'_>) -> String {
    let clause = match takeaway {
        // These two may begin with a name, which must keep its first letter.
        Takeaway::Availability(allowance) => return allowance.sentence(study),
        Takeaway::Winner(best) => return winner(study, best),
        Takeaway::NotMeasured(row) => {
            let name = row.metric.name();
            tr!("no trial has a value for `{name}`", "没有任何试验测到 `{name}`")
        }
        Takeaway::Summary(row, side) => summary(study, row, side),
        Takeaway::Difference(finding) => difference(study, finding),
        Takeaway::Same(row) => same_everywhere(study, row),
        Takeaway::NoDifference(row) => {
            let same = same_everywhere(study, row);
            tr!("no difference: {same}", "没有差别：{same}")
        }
        Takeaway::CannotTell(finding) => {
            let contrast = contrast(study, finding, LowSide::Named);
            tr!("cannot tell which is better: {contrast}", "无法判断哪个更好：{contrast}")
        }
        Takeaway::Support(finding) => {
            let harm = quantity(study, &finding.row.metric);
            tr!(
                "that alone may be chance, but the difference in the {harm} is not",
                "仅凭这一点可能是偶然，但{harm}的差异不是"
            )
        }
        Takeaway::Price(price) => {
            let loss = contrast(study, price, LowSide::named_if(price.has_many_sides()));
            if price.strength == Strength::Shown {
                tr!("the price: {loss}", "代价：{loss}")
            } else {
                tr!("the price, unless that is chance: {loss}", "可能的代价：{loss}")
            }
        }
        Takeaway::TradeOff(found) => trade_off(study, *found),
        Takeaway::Besides(finding) => {
            let contrast = contrast(study, finding, LowSide::named_if(finding.has_many_sides()));
            tr!("besides, {contrast}", "此外，{contrast}")
        }
        Takeaway::NeedsTrials { count, only: Some(metric) } => {
            let needed = trials(*count);
            let harm = quantity(study, metric);
            tr!(
                "if the difference in the {harm} is real, {needed} would show it",
                "如果{harm}的差异是真实的，{needed}可以证实"
            )
        }
        Takeaway::NeedsTrials { count, only: None } => {
            let needed = trials(*count);
            tr!(
                "if the difference is real, {needed} would show it",
                "如果差异是真实的，{needed}可以证实"
            )
        }
        Takeaway::NoDowntime(row) if row.metric == Metric::Downtime => {
            tr!("no trial had an outage", "所有试验都没有出现不可用")
        }
        Takeaway::NoDowntime(_) => tr!("no trial had a failover", "所有试验都没有发生故障转移"),
        Takeaway::NoLoss => tr!("no acknowledged write was lost", "已确认的写入都没有丢失"),
        Takeaway::NoLossYet => {
            tr!("no write was lost before the trials ended", "到试验结束时还没有写入丢失")
        }
    };
    tr!("{}.", "{}。", capitalised(&clause))
}

fn difference(study: &Study<'_>, finding: &Finding<'_>) -> String {
    let contrast = contrast(study, finding, LowSide::Named);
    match finding.strength {
        Strength::Chance => tr!("no clear difference: {contrast}", "没有明显的差别：{contrast}"),
        Strength::Seen | Strength::Suspected if !finding.is_probable() => {
            tr!("{contrast}, which may be chance", "{contrast}，但可能是偶然")
        }
        _ => contrast,
    }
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

/// Describes a side that is ahead in one harm, and behind in another.
fn trade_off(study: &Study<'_>, found: TradeOff<'_>) -> String {
    let TradeOff { gain: lead, price } = found;
    let gain = contrast(study, &lead, LowSide::Implied);
    let loss = contrast(study, &price, LowSide::Implied);
    let mut kind = if lead.strength.min(price.strength) == Strength::Shown {
        tr!("a trade-off", "各有利弊")
    } else {
        tr!("a possible trade-off", "可能各有利弊")
    };
    if lead.has_many_sides() {
        kind = tr!("{kind} between the two main choices", "两个主要的选择{kind}");
    }
    tr!("{kind}: {gain}, but {loss}", "{kind}：{gain}；但{loss}")
}

/// Says which variants are best, and why.
fn winner(study: &Study<'_>, best: &BestVariants<'_>) -> String {
    let reason = |finding: &Finding<'_>| {
        contrast(study, finding, LowSide::named_if(!best.variants.contains(&finding.low.variant)))
    };
    let mut reasons = reason(&best.lead);
    if let Some(second) = &best.second_reason {
        let is_same_side = second.high.variant == best.lead.high.variant;
        let more = if is_same_side { further_contrast(study, second) } else { reason(second) };
        reasons = tr!("{reasons}, and {more}", "{reasons}；{more}");
    }
    let verdict = verdict(study, best);
    tr!("{verdict}, because {reasons}.", "{verdict}：{reasons}。")
}

fn verdict(study: &Study<'_>, best: &BestVariants<'_>) -> String {
    let names = names(study, best);
    let name = listed(&names);
    if best.lead.has_many_sides() {
        if !best.is_sure {
            tr!("{name} may be best", "{name} 可能最好")
        } else if names.len() == 1 {
            tr!("{name} is best", "{name} 最好")
        } else {
            tr!("{name} are best", "{name} 最好")
        }
    } else if best.is_sure {
        tr!("{name} is better", "{name} 更好")
    } else if best.lead.is_probable() {
        tr!("{name} is probably better", "{name} 很可能更好")
    } else {
        tr!("{name} may be better", "{name} 可能更好")
    }
}

fn names(study: &Study<'_>, best: &BestVariants<'_>) -> Vec<String> {
    if let Some(setting) = common_setting(study, best) {
        return vec![setting.to_string()];
    }
    let sides = &best.lead.row.sides;
    let points = Vec::from_iter(best.variants.iter().map(|&variant| sides[variant].point));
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
fn common_setting(study: &Study<'_>, best: &BestVariants<'_>) -> Option<Setting> {
    let [first, _, ..] = best.variants[..] else { return None };
    let sides = &best.lead.row.sides;
    study.variant_settings(sides[first].point).find(|setting| {
        let has_it = |side: &Side| study.variant_settings(side.point).any(|it| it == *setting);
        sides.iter().all(|side| has_it(side) == best.variants.contains(&side.variant))
    })
}
