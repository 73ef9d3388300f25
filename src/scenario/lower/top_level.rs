//! Converts the keys at the top of a scenario, and `[oracle]`.

use serde_spanned::Spanned;

use super::{EPOCH_US, Lower};
use crate::{Lesson, Oracle, schema};
use engine::base::{Dur, localized, tr};
use engine::check::invariant::{INVARIANTS, Invariant, Kind};
use engine::world::routine::Extreme;

/// Default time between the last step and the end of a run.
const DEFAULT_TAIL: Dur = Dur::secs(10);
/// Default length of a run without steps.
const DEFAULT_LENGTH: Dur = Dur::secs(30);
/// The end of the year 9999, in seconds since the epoch.
const MAX_UNIX_TIME: i64 = 253_402_300_799;

const RECORDED_SCENARIOS: [&str; 25] = [
    "S1",
    "S2",
    "S3",
    "S4",
    "S5",
    "S6",
    "S7",
    "S8",
    "S9",
    "S10",
    "S11",
    "T1",
    "T2",
    "T3",
    "T4",
    "T5",
    "T6",
    "T7",
    "T8",
    "T9",
    "T10",
    "R1handshake",
    "R1lag",
    "R1cut",
    "R1full",
];

/// The keys that concern the run as a whole, and depend on no other key.
pub(super) struct RunOptions {
    pub seed: u64,
    pub model: Option<u32>,
    pub epoch_us: u64,
    pub breaks: Vec<&'static Invariant>,
    pub oracle: Option<Oracle>,
    pub formations: Option<u64>,
}

impl Lower {
    pub(super) fn options(&mut self, file: &schema::File) -> RunOptions {
        let seed = self.seed(file);
        let model = self.number(&file.model, 1..=u32::MAX.into(), "model");
        let unix_time = self.number(&file.unix_time, 0..=MAX_UNIX_TIME, "unix-time");
        let breaks = self.expected_violations(&file.breaks);
        let oracle = file.oracle.as_ref().and_then(|table| self.oracle(table));
        let cluster = file.cluster.as_ref().map(Spanned::get_ref);
        let formations =
            cluster.and_then(|table| self.number(&table.formations, 0..=64, "formations"));
        RunOptions {
            seed,
            model: model.map(|version| version as u32),
            epoch_us: unix_time.map_or(EPOCH_US, |secs| secs as u64 * 1_000_000),
            breaks,
            oracle,
            formations: formations.map(|count| count as u64),
        }
    }

    pub(super) fn title(&mut self, file: &schema::File, lesson: Option<&Lesson>) -> String {
        match (&file.title, lesson) {
            (None, Some(lesson)) => return self.with_translation(&lesson.title),
            (Some(title), None) => return self.translatable(title, "title"),
            (Some(title), Some(_)) => {
                let help = tr!(
                    "remove this one: a lesson has its title in [lesson]",
                    "请删除这一个，课程的标题写在 [lesson] 中"
                );
                self.report(title.span(), tr!("there are two titles", "标题有两个"), help);
            }
            (None, None) => self.report_missing(
                0..0,
                tr!("the scenario has no title", "场景没有标题"),
                tr!("start the file with `title = \"...\"`", "请在文件开头写上 `title = \"...\"`"),
            ),
        }
        String::new()
    }

    pub(super) fn end(&mut self, file: &schema::File) -> Dur {
        let last = self.end_of_steps(Extreme::Shortest);
        let last = last.max(self.timeline.expectations.iter().map(|e| e.at).max());
        let last = last.max(self.timeline.questions.iter().map(|q| q.at).max());
        let Some(end) = &file.end else {
            return last.map_or(DEFAULT_LENGTH, |last| last + DEFAULT_TAIL);
        };
        let schema::Time(length) = *end.get_ref();
        if let Some(last) = last.filter(|&last| length < last) {
            self.report(
                end.span(),
                tr!("the run ends before its last step", "运行在最后一个步骤之前就结束了"),
                tr!("set `end` to {last} or later", "请把 `end` 设为 {last} 或更晚"),
            );
        }
        length
    }

    fn seed(&mut self, file: &schema::File) -> u64 {
        let Some(seed) = &file.seed else { return 1 };
        if *seed.get_ref() < 0 {
            self.report(seed.span(), tr!("`seed` must not be negative", "`seed` 不能是负数"), None);
        }
        *seed.get_ref() as u64
    }

    /// Looks up the invariants that the run is expected to violate.
    fn expected_violations(&mut self, names: &[Spanned<String>]) -> Vec<&'static Invariant> {
        let checked = INVARIANTS.iter().filter(|invariant| invariant.kind != Kind::Sometimes);
        let known = checked.map(|invariant| (invariant.name, invariant));
        let what = localized("invariant", "不变量");
        names.iter().filter_map(|name| self.look_up(name, what, known.clone())).collect()
    }

    fn oracle(&mut self, table: &Spanned<schema::Oracle>) -> Option<Oracle> {
        let oracle = table.get_ref();
        let name = self.require(&oracle.scenario, table.span(), "scenario = \"S1\"")?;
        let known = RECORDED_SCENARIOS.map(|name| (name, name));
        let scenario = self.look_up(name, localized("recorded scenario", "录制场景"), known)?;
        Some(Oracle { scenario: scenario.into(), variants: oracle.variants.clone() })
    }
}
