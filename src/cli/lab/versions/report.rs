//! The comparison of versions as a report and as a chart.

use super::VersionComparison;
use super::case::{case_name, write_case};
use super::verdict::{is_identical, verdict};
use engine::base::{listed, tr};
use lab::{Axis, Bar, Bars, Chart, Estimate, KilledCase, MAX_BARS, Plot, Scale, VersionRow};
use support::{Report, Tone, counted};

impl VersionComparison<'_> {
    /// Returns the case that the verdict and the chart are about.
    fn last_case(&self) -> &KilledCase {
        &self.cases[self.cases.len() - 1]
    }

    fn verdict(&self) -> String {
        if let Some(text) = &self.unknown_rules {
            return text.clone();
        }
        if self.is_stopped {
            return tr!(
                "Stopped: the comparison is incomplete, so it has no verdict.",
                "已停止：比较尚未完成，没有结论。"
            );
        }
        let case = self.last_case();
        let mut sentences = self.harms.clone();
        // After a worse harm, "no difference in the outage" would read like an all-clear.
        let outages_differ = case.rows.iter().any(|row| row.change.is_some());
        if sentences.is_empty() || outages_differ || is_identical(case) {
            sentences.push(verdict(case));
        }
        let verdict = sentences.join(&tr!(" ", ""));
        match case_name(case) {
            Some(name) => tr!("{name}. {verdict}", "{name}。{verdict}"),
            None => verdict,
        }
    }

    /// Names the known versions whose rules have not been compared with a real program.
    pub(super) fn unconfirmed_rules(&self) -> Option<String> {
        let versions = self.last_case().rows.iter().map(|row| row.version);
        let versions = versions.filter(|it| it.is_unconfirmed() && it.substitute().is_none());
        let names = Vec::from_iter(versions.map(|version| version.name()));
        (!names.is_empty()).then(|| {
            tr!(
                "No real server has confirmed the rules of {}.",
                "{} 的规则尚未经真实服务器验证。",
                listed(&names)
            )
        })
    }

    fn subject(&self) -> String {
        let trials = counted(self.args.trials, "trial", "次试验");
        tr!("{} ({trials} each, same seeds)", "{}（各 {trials}，种子相同）", self.title)
    }

    pub(super) fn write(&self, report: &mut Report, warning: Option<&str>) {
        let lacks_verdict = self.is_stopped || self.unknown_rules.is_some();
        report.answer(if lacks_verdict { Tone::Warning } else { Tone::Strong }, self.verdict());
        report.aside(self.subject());
        if let Some(text) = self.unconfirmed_rules() {
            report.aside(text);
        }
        if let Some(warning) = warning {
            report.warning(warning);
        }
        report.blank();
        if report.is_verbose() {
            for case in &self.cases {
                report.heading(case_name(case).unwrap_or_default());
                write_case(case, report, self.args.trials);
            }
            return;
        }
        write_case(self.last_case(), report, self.args.trials);
        report.blank();
        let is_explained =
            |row: &VersionRow| row.change.is_some() && row.significant_effects().next().is_some();
        report.aside(if self.cases.len() > 1 {
            tr!(
                "The other values of --killed, and all details: -v",
                "--killed 的其他取值和全部细节：-v"
            )
        } else if self.last_case().rows.iter().any(is_explained) {
            tr!(
                "Each rule was switched back on its own, with the same seeds. Details: -v",
                "每条规则都在相同的种子下单独换回旧值验证过。细节：-v"
            )
        } else if self.unknown_rules.is_some() || is_identical(self.last_case()) {
            tr!("Details: -v", "细节：-v")
        } else {
            tr!(
                "More --trials can tell smaller differences from chance. Details: -v",
                "增加 --trials 可以分辨更小的差异。细节：-v"
            )
        });
    }

    pub(super) fn chart(&self) -> Chart {
        let bar = |row: &VersionRow| {
            let outages = row.figures.outages();
            let never_recovers = row.figures.never_recovers();
            let estimate = Estimate::median(&outages, outages.len() - outages.exact().len());
            let estimate = estimate.map(|estimate| Estimate { never_recovers, ..estimate });
            Bar::new(row.version.name(), estimate)
        };
        Chart {
            title: self.verdict(),
            subtitle: self.subject(),
            caption: tr!(
                "Bars: median. Whiskers: shortest to longest trial.",
                "条形：中位数。须线：最短到最长的试验。"
            ),
            plot: Plot::Bars(Bars {
                axis: Axis { title: tr!("outage", "不可用时间"), scale: Scale::Time },
                labels_title: String::new(),
                legend_title: String::new(),
                legend: Vec::new(),
                bars: self.last_case().rows.iter().take(MAX_BARS).map(bar).collect(),
            })
            .with_room_for_no_recovery(),
        }
    }
}
