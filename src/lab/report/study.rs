//! The results of an experiment as reports for people see them: by variant and by metric, with
//! names in the current language.

use std::collections::{BTreeMap, BTreeSet};

use super::course::Course;
use super::experiment::Results;
use super::rows::TrialRow;
use super::{Scale, format::cut};
use crate::base::{Lang, tr};
use crate::check::recovery::RunLength;
use crate::explain::experience::SYNC_DOMINANCE;
use crate::files::shell_quote;
use crate::lab::bounds::{PairedDifferences, Sample, Value};
use crate::lab::experiment::{SCENARIO, SERVER, VERSION_OPTION, load, run_length};
use crate::lab::metric::{
    self, EndDependence, FAILED, FAILOVERS, FIRST_FAILOVER, HELD, LOST_OF, OUTAGE,
};
use crate::lab::metric::{FAILED_SHARE, FULL_SYNCS, LOST, TIME_TO_SYNC};
use crate::lab::provenance::Provenance;
use crate::lab::samples::Unit;
use crate::report::{counted, wrap::width};
use crate::scenario::vary::Setting;

/// The number of columns that a value of a sweep may take in a label.
const MAX_VALUE: usize = 40;
/// The length limit for the name of a variant in a sentence.
const MAX_NAME: usize = 34;

pub(crate) struct Study<'a> {
    pub results: &'a Results<'a>,
    pub provenance: &'a Provenance,
    /// The metrics of `--metric`.
    pub asked_metrics: Vec<String>,
    /// [`OUTAGE`] or, if an earlier release stored some trials without it, [`FIRST_FAILOVER`].
    pub(super) outage: &'static str,
    /// The notes of the results, which a caller may translate.
    pub notes: Vec<String>,
    /// The requests over time in the first trials of each point. Stored trials lack them.
    pub courses: Vec<Vec<Course>>,
    /// The trials of each point of the grid.
    trials: Vec<&'a [TrialRow]>,
    title: String,
    /// The display text of each expectation, by its stored text.
    expectations: BTreeMap<String, String>,
}

/// One metric at one point.
pub(super) struct MetricAtPoint {
    pub point: usize,
    /// The [typical](Study::typical) value.
    pub value: Value,
}

impl<'a> Study<'a> {
    pub fn new(results: &'a Results<'a>, provenance: &'a Provenance, asked: &[String]) -> Self {
        let grid = results.grid;
        let numbers = grid.numbers();
        let mut trials: Vec<&[TrialRow]> = vec![&[]; grid.points.len()];
        for rows in results.rows.chunk_by(|a, b| a.variant == b.variant) {
            if let Some(&point) = numbers.get(rows[0].variant.as_str()) {
                trials[point] = rows;
            }
        }
        let mut title = grid.identity.title.clone();
        let mut expectations = BTreeMap::new();
        for index in 0..grid.scenario_count() {
            let point = index * grid.points.len() / grid.scenario_count();
            // The machine that merges folders may lack the scenario's configuration files.
            let Ok(scenario) = load(&provenance.source(index), &grid.settings(point)) else {
                continue;
            };
            if index == 0 {
                title = scenario.title_in(Lang::current()).into();
            }
            for expectation in &scenario.script.expectations {
                let expect = &expectation.expect;
                expectations.insert(expect.to_string(), expect.text(Lang::current()));
            }
        }
        let notes = results.notes.clone();
        let outage = if results.has_account() { OUTAGE } else { FIRST_FAILOVER };
        let asked = asked.iter().map(|metric| if metric == OUTAGE { outage } else { metric });
        Study {
            results,
            provenance,
            asked_metrics: asked.map(String::from).collect(),
            outage,
            notes,
            courses: Vec::new(),
            trials,
            title,
            expectations,
        }
    }

    /// Returns the points that have trials.
    pub(super) fn points(&self) -> Vec<usize> {
        (0..self.trials.len()).filter(|&point| !self.trials[point].is_empty()).collect()
    }

    pub(super) fn is_comparison(&self) -> bool {
        self.trials.len() > 1
    }

    pub(super) fn trials(&self, point: usize) -> &'a [TrialRow] {
        self.trials[point]
    }

    pub(super) fn sample(&self, point: usize, metric: &str) -> Sample {
        self.trials[point].iter().filter_map(|row| value(row, metric)).collect()
    }

    /// Returns whether the failovers of a point are those of sentinels.
    pub(super) fn has_sentinels(&self, point: usize) -> bool {
        self.trials[point].iter().any(|row| row.metrics.contains_key(metric::NEW_MASTER))
    }

    pub(super) fn not_recovered(&self, point: usize) -> usize {
        super::verdict::not_recovered(self.trials[point])
    }

    /// Returns whether all trials of a point ended during an outage.
    pub(super) fn stays_down(&self, point: usize) -> bool {
        let rows = self.trials[point];
        !rows.is_empty() && rows.iter().all(|row| metric::is_down_at_end(&row.metrics))
    }

    pub(super) fn run_length(&self, point: usize) -> RunLength {
        let grid = self.results.grid;
        run_length(&self.provenance.source(grid.scenario_of(point)).text, &grid.settings(point))
    }

    /// Returns whether the outage is worth showing: some trial had one, or had a failover.
    pub(super) fn shows_outage(&self) -> bool {
        if self.outage != OUTAGE {
            return self.has_metric(self.outage);
        }
        self.has_occurred(FAILOVERS) || self.results.has_outage() && !self.is_about_syncs()
    }

    /// Returns whether the outages are only a side effect of long synchronisations.
    fn is_about_syncs(&self) -> bool {
        let longest = |metric| {
            let medians = self.measured(metric).into_iter().map(|at| at.value.low());
            medians.fold(0.0, f64::max)
        };
        self.has_occurred(FULL_SYNCS)
            && self.points().into_iter().all(|point| self.sample(point, OUTAGE).is_exact())
            && longest(TIME_TO_SYNC) > longest(OUTAGE) * SYNC_DOMINANCE as f64
    }

    /// Returns whether a metric is above zero in any trial.
    pub(super) fn has_occurred(&self, metric: &str) -> bool {
        self.points().into_iter().any(|point| self.count(point, metric) > 0)
    }

    /// Returns the number of a point's trials in which a metric is above zero.
    pub(super) fn count(&self, point: usize, metric: &str) -> usize {
        let values = self.trials[point].iter().filter_map(|row| value(row, metric));
        values.filter(|value| value.low() > 0.0).count()
    }

    /// Returns the mean of a metric that [is averaged](is_averaged), and otherwise its median.
    /// `None` if nothing is known about it.
    pub(super) fn typical(&self, point: usize, metric: &str) -> Option<Value> {
        let sample = self.sample(point, metric);
        if is_averaged(metric) {
            sample.mean()
        } else if sample.is_blank() {
            None
        } else {
            sample.quantile(0.5)
        }
    }

    /// Returns the points that have a typical value of a metric.
    pub(super) fn measured(&self, metric: &str) -> Vec<MetricAtPoint> {
        let at = |point| Some(MetricAtPoint { point, value: self.typical(point, metric)? });
        self.points().into_iter().filter_map(at).collect()
    }

    pub(super) fn has_metric(&self, metric: &str) -> bool {
        self.points().into_iter().any(|point| self.typical(point, metric).is_some())
    }

    /// Subtracts a metric at the point `base` from that at `point`, seed by seed.
    pub(super) fn differences(&self, point: usize, base: usize, metric: &str) -> PairedDifferences {
        paired(self.trials[point], self.trials[base], |row| value(row, metric))
    }

    /// Returns the names of the clients that wrote.
    pub(super) fn clients(&self) -> Vec<&'a str> {
        let names = self.results.known().into_iter();
        names.filter_map(|metric| metric.strip_prefix(LOST_OF)).collect()
    }

    /// Returns the names of the metrics that have values, in the order of reports. Internal timers
    /// are left out, because the phases say the same.
    pub(super) fn metrics(&self) -> Vec<String> {
        let mut names: Vec<String> = self.results.known().into_iter().map(String::from).collect();
        names.retain(|metric| !metric::is_bound(metric) && self.has_metric(metric));
        names.retain(|metric| !metric::is_internal_timer(metric));
        // Zero is only news for these.
        let is_verdict = |metric: &str| {
            [OUTAGE, LOST].contains(&metric) || EndDependence::of(metric) == EndDependence::Flag
        };
        names.retain(|metric| is_verdict(metric) || self.has_occurred(metric));
        names.sort_by_cached_key(|metric| metric::position(metric));
        names
    }

    /// Returns a noun phrase for a metric.
    pub(super) fn label(&self, metric: &str) -> String {
        match metric.strip_prefix(HELD) {
            Some(stored) => metric::label(&format!("{HELD}{}", self.expectation(stored))),
            None => metric::label(metric),
        }
    }

    /// Returns false for the verdict on a step, which trials store like an expectation.
    pub(super) fn has_expectation(&self, stored: &str) -> bool {
        self.expectations.contains_key(stored)
    }

    pub(super) fn expectation(&self, stored: &str) -> String {
        self.expectations.get(stored).cloned().unwrap_or_else(|| tr!("{stored}", "`{stored}`"))
    }

    /// Says what was simulated, and how often.
    pub(super) fn subject(&self) -> String {
        let grid = self.results.grid;
        let mut title = self.title.clone();
        if grid.scenario_count() > 1 {
            title = counted(grid.scenario_count(), "scenario", "个场景");
        }
        let sizes: BTreeSet<usize> = self.trials.iter().map(|rows| rows.len()).collect();
        let each = counted(sizes.last().copied().unwrap_or(0), "trial", "次试验");
        let trials = match self.results.stopped_at() {
            Some(progress) => progress.to_string(),
            None if !self.is_comparison() => each,
            None if sizes.len() == 1 => tr!("{each} each, same seeds", "各 {each}，种子相同"),
            None => tr!("up to {each} each, same seeds", "各至多 {each}，种子相同"),
        };
        let settings = grid.identity.settings.iter().map(|text| text.trim_start_matches('-'));
        let details: Vec<&str> = settings.chain([trials.as_str()]).collect();
        tr!("{title} ({})", "{title}（{}）", details.join(&tr!(", ", "，")))
    }

    /// Returns the titles of the sweeps.
    pub(super) fn keys(&self) -> Vec<String> {
        let sweeps = self.results.grid.identity.sweeps.iter();
        let title = |key: &str| {
            if key == SCENARIO { tr!("scenario", "场景") } else { self.without_step(key).into() }
        };
        sweeps.map(|sweep| title(&sweep.key)).collect()
    }

    /// Leaves out `step.do.` if the key of an action is the only one that is varied.
    fn without_step<'k>(&self, key: &'k str) -> &'k str {
        let is_alone = self.results.grid.identity.sweeps.len() == 1;
        match key.split_once(".do.") {
            Some((_, action)) if is_alone => action,
            _ => key,
        }
    }

    /// Returns the values of a sweep. Times have their unit, unless rounding makes two alike.
    pub(super) fn values(&self, sweep: usize) -> Vec<String> {
        let settings = self.results.grid.identity.sweeps[sweep].settings();
        let write = |setting: &Setting| match setting.duration() {
            Some(time) if setting.key != SCENARIO => time.readable(),
            _ => cut(&setting.value, MAX_VALUE),
        };
        let values: Vec<String> = settings.iter().map(write).collect();
        if values.iter().collect::<BTreeSet<_>>().len() == values.len() {
            return values;
        }
        settings.into_iter().map(|setting| setting.value).collect()
    }

    /// Returns a point's value in each sweep.
    pub(super) fn values_at(&self, point: usize) -> Vec<String> {
        let indices = self.results.grid.points[point].at.iter().enumerate();
        indices.map(|(sweep, &index)| self.values(sweep).swap_remove(index)).collect()
    }

    /// Names a point by its values: `5 s / off`.
    pub(super) fn values_label(&self, point: usize) -> String {
        self.values_at(point).join(" / ")
    }

    /// Names a point by its scenario and its settings: `client.wait=off`.
    pub(super) fn name(&self, point: usize) -> String {
        let word = |s: Setting| {
            if s.key == SCENARIO { s.value } else { self.without_step(&s.to_string()).into() }
        };
        self.results.grid.swept_settings(point).map(word).collect::<Vec<_>>().join(" ")
    }

    /// Names a point in a sentence. A long name has only the ends of its keys, or only its values.
    pub(super) fn name_in_sentence(&self, point: usize) -> String {
        let word = |s: Setting| match s.key.rsplit_once('.') {
            _ if s.key == SCENARIO => s.value,
            Some((_, last)) => format!("{last}={}", s.value),
            None => s.to_string(),
        };
        let words = Vec::from_iter(self.results.grid.swept_settings(point).map(word));
        let mut names = [self.name(point), words.join(" ")].into_iter();
        let fitting = names.find(|name| width(name) <= MAX_NAME);
        fitting.unwrap_or_else(|| cut(&self.values_label(point), MAX_NAME))
    }

    /// Names a point after another one has been named.
    pub(super) fn contrasting_name(&self, point: usize) -> String {
        if self.keys().len() == 1 { self.values_label(point) } else { self.name_in_sentence(point) }
    }

    /// Returns the courses of each variant with its name, if all have some and a request failed.
    pub(super) fn courses_with_failures(&self) -> Option<Vec<(String, &[Course])>> {
        let is_whole = !self.courses.iter().any(Vec::is_empty);
        let has_failures = self.courses.iter().flatten().any(Course::has_failures);
        let named = self
            .courses
            .iter()
            .enumerate()
            .map(|(point, all)| (self.name_in_sentence(point), &all[..]));
        (is_whole && has_failures).then(|| named.collect())
    }

    /// Returns the command that repeats the experiment.
    pub(super) fn lab_command(&self) -> String {
        let grid = self.results.grid;
        let identity = &grid.identity;
        let mut command = "slotscope lab".to_string();
        for index in 0..grid.scenario_count() {
            command += &format!(" {}", shell_quote(&self.provenance.source(index).shown));
        }
        command += &format!(" --trials {} --seed {}", identity.trials, identity.first_seed);
        for setting in identity.settings.iter().filter_map(|setting| setting.parse().ok()) {
            command += &self.option(&setting);
        }
        for sweep in identity.sweeps.iter().filter(|sweep| sweep.key != SCENARIO) {
            if sweep.key == SERVER {
                command.extend(sweep.settings().iter().map(|server| self.option(server)));
            } else {
                let values = sweep.values.join(",");
                command +=
                    &format!(" --sweep {}={}", shell_quote(&sweep.key), shell_quote(&values));
            }
        }
        if let Some((metric, share)) = &identity.precision {
            if metric != OUTAGE {
                command += &format!(" --metric {}", shell_quote(metric));
            }
            command += &format!(" --precision {}", shell_quote(share));
        }
        command
    }

    /// Returns the command that shows a trial: in the player, unless it ran on real servers.
    pub(super) fn replay_command(&self, point: usize, row: &TrialRow) -> String {
        let grid = self.results.grid;
        let file = self.provenance.source(grid.scenario_of(point)).shown;
        let verb = if self.provenance.programs.is_empty() { "play" } else { "run" };
        let mut command = format!("slotscope {verb} {} --seed {}", shell_quote(&file), row.seed);
        for setting in grid.settings(point) {
            command += &self.option(&setting);
        }
        command
    }

    /// Returns the options that apply a setting, with a space before each.
    fn option(&self, Setting { key, value }: &Setting) -> String {
        if key == SERVER {
            let paths = self.provenance.programs.get(value).into_iter().flatten();
            return paths.map(|path| format!(" --server {}", shell_quote(path))).collect();
        }
        // Quoting the whole setting would put quotes around every `=`.
        let value = shell_quote(value);
        if key == VERSION_OPTION {
            format!(" {key} {value}")
        } else {
            format!(" --set {}={value}", shell_quote(key))
        }
    }
}

/// Returns what a trial says about a metric. A flag that it lacks is 0.
pub(super) fn value(row: &TrialRow, metric: &str) -> Option<Value> {
    if metric == FAILED {
        return Some(Value::Exact(f64::from(!row.ok)));
    }
    metric::value(&row.metrics, metric).or(defaults_to_zero(metric).then_some(Value::Exact(0.0)))
}

fn defaults_to_zero(metric: &str) -> bool {
    let is_flag = EndDependence::of(metric) == EndDependence::Flag;
    is_flag && !metric.starts_with(HELD) && metric != metric::RECOVERED
}

/// Returns the differences between the trials of two points that have the same seed.
pub(super) fn paired(
    rows: &[TrialRow],
    base: &[TrialRow],
    value: impl Fn(&TrialRow) -> Option<Value>,
) -> PairedDifferences {
    let mut differences = PairedDifferences::default();
    for row in rows {
        if let Ok(pair) = base.binary_search_by_key(&row.trial, |other| other.trial)
            && let Some((here, there)) = value(row).zip(value(&base[pair]))
        {
            differences.push(here, there);
        }
    }
    differences
}

/// Returns whether a metric is compared by its mean. The median of a rare count is always 0.
fn is_averaged(metric: &str) -> bool {
    matches!(EndDependence::of(metric), EndDependence::Count | EndDependence::Flag)
}

pub(super) fn scale(metric: &str) -> Scale {
    match EndDependence::of(metric) {
        EndDependence::Time => Scale::Time,
        EndDependence::Flag => Scale::Share,
        EndDependence::Total if metric == FAILED_SHARE => Scale::FineShare,
        EndDependence::Total if Unit::of(metric) == Unit::Bytes => Scale::Size,
        EndDependence::Count | EndDependence::Total => Scale::Number,
    }
}

/// A sweep whose values are all numbers of one kind.
pub(super) struct Numeric {
    pub title: String,
    pub scale: Scale,
    /// The index of each value in the sweep and its number, in ascending order.
    pub values: Vec<(usize, f64)>,
}

impl Study<'_> {
    /// Returns a sweep as numbers, if it has at least three.
    pub(super) fn numeric(&self, sweep: usize) -> Option<Numeric> {
        let sweep = &self.results.grid.identity.sweeps[sweep];
        let settings = sweep.settings();
        let all = |number: &dyn Fn(&Setting) -> Option<f64>| -> Option<Vec<f64>> {
            settings.iter().map(|s| number(s).filter(|x| x.is_finite() && *x >= 0.0)).collect()
        };
        let key = sweep.key.clone();
        let (title, scale, numbers) =
            if let Some(ms) = all(&|s| Some(s.duration()?.0 as f64 / 1000.0)) {
                (key, Scale::Time, ms)
            } else if let Some(percent) = all(&|s| s.value.strip_suffix('%')?.parse().ok()) {
                (format!("{key} (%)"), Scale::Number, percent)
            } else {
                (key, Scale::Number, all(&|s| s.value.parse().ok())?)
            };
        let mut values: Vec<(usize, f64)> = numbers.into_iter().enumerate().collect();
        values.sort_by(|a, b| a.1.total_cmp(&b.1));
        (values.len() > 2 && sweep.key != SCENARIO).then_some(Numeric { title, scale, values })
    }
}
