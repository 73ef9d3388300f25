//! One row per trial as JSON, JSON lines or CSV, and a summary over all trials.
//!
//! The CSV has a column for each field of a [`TrialRow`]. Instead of `metrics` there is one column
//! per metric, sorted by name. Those of single clients follow, then those of the account of the
//! service, and those of requests and replication come last.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, Write};

use serde::{Deserialize, Serialize};

use super::sheets::{all_statistics, statistics_sheet};
use super::{Scale, verdict::trials};
use crate::bounds::Value;
use crate::metric::{self, Metric};
use crate::remaining::Progress;
use crate::samples::{Samples, Unit, VariantSamples};
use crate::stats::{Summary, sorted};
use engine::base::tr;
use support::table::write_row;
use support::{Order as _, Report, Tone, par_filter_map};

/// The result of one trial.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct TrialRow {
    /// Zero-based index of the trial.
    pub trial: u64,
    /// Seed of the trial. `slotscope run FILE --seed SEED` with the same settings repeats the
    /// trial.
    pub seed: u64,
    /// The label of the grid point, such as `key=value key=value`. Without a sweep, this is the
    /// scenario's name. For a recording, it is the variant.
    pub variant: String,
    /// Whether all expectations of the scenario were met and all invariants had the expected
    /// result.
    pub ok: bool,
    /// Digest of the trace. Two runs with the same digest are identical, event for event.
    pub digest: String,
    /// Metric values, keyed by name. Times are in milliseconds.
    /// The time of an event that did not happen is null. In CSV, a count, a flag or a phase that
    /// did not happen is 0, and an empty cell was not measured.
    pub metrics: BTreeMap<String, Option<f64>>,
}

impl TrialRow {
    /// Returns what the trial says about a metric. A flag that it lacks is 0.
    pub(crate) fn value(&self, metric: &Metric) -> Option<Value> {
        let stored = metric.value(&self.metrics);
        match metric {
            Metric::Failed => Some(Value::Exact(f64::from(!self.ok))),
            Metric::Held(_) | Metric::Recovered | Metric::DataWiped | Metric::AnyUnprotected => {
                stored
            }
            _ => stored.or(metric.is_flag().then_some(Value::Exact(0.0))),
        }
    }

    /// Returns whether two rows have the same results. Earlier releases measured less, so one
    /// row may lack some metrics, and its lag and its unprotected masters may be too low.
    pub(crate) fn agrees_with(&self, other: &TrialRow) -> bool {
        (self.trial, self.seed, self.ok) == (other.trial, other.seed, other.ok)
            && (&self.variant, &self.digest) == (&other.variant, &other.digest)
            && self.confirms_metrics_of(other)
            && other.confirms_metrics_of(self)
    }

    /// Returns whether this row is consistent with every metric that `other` has.
    fn confirms_metrics_of(&self, other: &TrialRow) -> bool {
        let measure_alike =
            metric::has_account(&self.metrics) == metric::has_account(&other.metrics);
        other.metrics.iter().all(|(name, theirs)| {
            let metric = Metric::parse(name);
            if matches!(metric, Metric::Lag | Metric::LagBytes | Metric::Unprotected) {
                return true;
            }
            let Some(mine) = self.metrics.get(name) else {
                return !measure_alike || metric.is_missing_in_old_releases();
            };
            if measure_alike {
                return mine == theirs;
            }
            // The releases differ in which values they consider final, so either may have none.
            let both_have_values = mine.is_some() && theirs.is_some();
            !both_have_values || metric.is_corrected_by_account() || mine == theirs
        })
    }
}

/// Summaries by variant and metric. Metrics without values are absent.
pub type SummaryTable = BTreeMap<String, BTreeMap<String, Summary>>;

/// Summarises every metric of every variant.
pub fn summarise(samples: &Samples) -> SummaryTable {
    let mut table = SummaryTable::new();
    for (variant, VariantSamples { trials, metrics }) in &samples.variants {
        let metrics = Vec::from_iter(metrics);
        let summaries = par_filter_map(metrics.len(), |i| {
            let (metric, values) = metrics[i];
            Some((metric.clone(), Summary::of_sorted(&sorted(values), *trials)?))
        });
        table.insert(variant.clone(), summaries.into_iter().collect());
    }
    table
}

/// Writes `{"trials": [...], "summary": {...}}`, one trial per line. A trial is a [`TrialRow`], or
/// a type that adds fields to it.
///
/// # Errors
/// If writing fails.
pub fn write_json<T: Serialize>(
    out: &mut impl Write,
    trials: impl IntoIterator<Item = T>,
    summary: &impl Serialize,
) -> io::Result<()> {
    write_json_of(out, trials, summary, None)
}

/// Like [`write_json`]. If the run was stopped early, adds the number of trials that were
/// `finished` and `planned`.
///
/// # Errors
/// If writing fails.
pub fn write_json_of<T: Serialize>(
    out: &mut impl Write,
    trials: impl IntoIterator<Item = T>,
    summary: &impl Serialize,
    stopped: Option<Progress>,
) -> io::Result<()> {
    write_json_with_extra_fields(out, trials, summary, stopped, &[])
}

/// Like [`write_json_of`], with more fields, each given by its name and its value as JSON.
pub(crate) fn write_json_with_extra_fields<T: Serialize>(
    out: &mut impl Write,
    trials: impl IntoIterator<Item = T>,
    summary: &impl Serialize,
    stopped: Option<Progress>,
    extra_fields: &[(&str, String)],
) -> io::Result<()> {
    let out: &mut dyn Write = out;
    write!(out, "{{\"trials\":[")?;
    for (i, trial) in trials.into_iter().enumerate() {
        write!(out, "{}", if i == 0 { "\n" } else { ",\n" })?;
        serde_json::to_writer(&mut *out, &trial)?;
    }
    write!(out, "\n],\"summary\":")?;
    serde_json::to_writer(&mut *out, summary)?;
    if let Some(Progress { finished, planned, .. }) = stopped {
        write!(out, ",\"finished\":{finished},\"planned\":{planned}")?;
    }
    for (name, json) in extra_fields {
        write!(out, ",\"{name}\":{json}")?;
    }
    writeln!(out, "}}")
}

/// Writes one JSON object per line.
///
/// # Errors
/// If writing fails.
pub fn write_json_lines<T: Serialize>(
    out: &mut impl Write,
    trials: impl IntoIterator<Item = T>,
) -> io::Result<()> {
    let out: &mut dyn Write = out;
    for trial in trials {
        serde_json::to_writer(&mut *out, &trial)?;
        writeln!(out)?;
    }
    Ok(())
}

/// Sorts newer metrics last, so that the CSV columns of earlier releases keep their positions. The
/// fields go from the newest group of metrics to the oldest.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct ColumnOrder {
    is_since_model_24: bool,
    is_since_model_23: bool,
    is_since_model_22: bool,
    is_since_model_20: bool,
    is_of_experience: bool,
    needs_account: bool,
    is_missing_in_old_releases: bool,
}

impl ColumnOrder {
    fn of(metric: &Metric) -> ColumnOrder {
        ColumnOrder {
            is_since_model_24: metric.is_since_model_24(),
            is_since_model_23: metric.is_since_model_23(),
            is_since_model_22: metric.is_since_model_22(),
            is_since_model_20: metric.is_since_model_20(),
            is_of_experience: metric.is_of_experience(),
            needs_account: metric.needs_account(),
            is_missing_in_old_releases: metric.is_missing_in_old_releases(),
        }
    }
}

/// Writes CSV (RFC 4180, but with LF line endings).
///
/// # Errors
/// If writing fails.
pub fn write_csv(out: &mut impl Write, trials: &[TrialRow]) -> io::Result<()> {
    write_csv_with(out, trials, &[], |_| Vec::new())
}

/// Like [`write_csv`], with more columns after the metrics.
pub(super) fn write_csv_with(
    out: &mut impl Write,
    trials: &[TrialRow],
    more_titles: &[String],
    more_cells: impl Fn(&TrialRow) -> Vec<String>,
) -> io::Result<()> {
    let names: BTreeSet<&String> = trials.iter().flat_map(|trial| trial.metrics.keys()).collect();
    let mut metrics: Vec<&String> = names.into_iter().collect();
    metrics.order_by_key(|name| ColumnOrder::of(&Metric::parse(name)));
    let mut table = csv::Writer::from_writer(out);
    let mut titles = Vec::from(["trial", "seed", "variant", "ok", "digest"].map(String::from));
    titles.extend(
        metrics.iter().copied().chain(more_titles).map(|title| without_formula(title).into_owned()),
    );
    write_row(&mut table, titles)?;
    let metrics = Vec::from_iter(metrics.into_iter().map(|name| Metric::parse(name)));
    for trial in trials {
        let mut cells = vec![
            trial.trial.to_string(),
            trial.seed.to_string(),
            without_formula(&trial.variant).into_owned(),
            trial.ok.to_string(),
            without_formula(&trial.digest).into_owned(),
        ];
        for metric in &metrics {
            cells.push(metric.cell(&trial.metrics).map(|it| it.to_string()).unwrap_or_default());
        }
        cells.extend(more_cells(trial).iter().map(|cell| without_formula(cell).into_owned()));
        write_row(&mut table, cells)?;
    }
    table.flush()
}

pub fn describe_summary(report: &mut Report, samples: &Samples, table: &SummaryTable) {
    for (variant, metrics) in table {
        let Some(variant_samples) = samples.variants.get(variant) else { continue };
        let count = variant_samples.trials;
        report.blank();
        report.answer(Tone::Strong, tr!("{variant}: {}", "{variant}：{}", trials(count)));
        let mut sheet = statistics_sheet(vec![String::new()]);
        for (metric, summary) in metrics {
            let values = variant_samples.metrics.get(metric).into_iter().flatten();
            let sample = values.copied().map(Value::Exact).collect();
            let scale = if Unit::of(metric) == Unit::Ms { Scale::Time } else { Scale::Number };
            let cells = all_statistics(&sample, Some(summary), scale);
            sheet.rows.push([vec![metric.clone()], cells].concat());
        }
        report.table(sheet.table());
        if metrics.values().any(|summary| summary.n < count) {
            report.aside(tr!(
                "A row with a smaller n leaves out the trials that ended without its event.",
                "n 较小的行不包括到结束时仍未出现该事件的试验。"
            ));
        }
    }
}

/// Puts an apostrophe before a text that a spreadsheet would evaluate as a formula.
pub fn without_formula(text: &str) -> Cow<'_, str> {
    if text.starts_with(['=', '+', '-', '@']) { format!("'{text}").into() } else { text.into() }
}

#[cfg(test)]
mod tests {
    use super::*;
    use support::Screen;

    fn rows() -> Vec<TrialRow> {
        let row = |trial, won: Option<f64>, extra: &[(&str, f64)]| TrialRow {
            trial,
            seed: trial + 1,
            variant: "kill, twice".into(),
            ok: true,
            digest: "00ff".into(),
            metrics: [("won".to_owned(), won)]
                .into_iter()
                .chain(extra.iter().map(|(k, v)| ((*k).to_owned(), Some(*v))))
                .collect(),
        };
        vec![row(0, Some(3831.5), &[]), row(1, None, &[("a\"b", 2.0)])]
    }

    #[test]
    fn spreadsheets_calculate_nothing() {
        let fields = ["=1+1", "+1", "-1", "@a,b", "a=1"].map(without_formula);
        assert_eq!(fields, ["'=1+1", "'+1", "'-1", "'@a,b", "a=1"]);
    }

    #[test]
    fn csv_has_one_row_per_trial_and_one_column_per_metric() {
        let mut out = Vec::new();
        write_csv(&mut out, &rows()).unwrap();
        assert_eq!(
            String::from_utf8(out).unwrap(),
            "trial,seed,variant,ok,digest,\"a\"\"b\",won\n0,1,\"kill, \
             twice\",true,00ff,,3831.5\n1,2,\"kill, twice\",true,00ff,2,\n"
        );
    }

    #[test]
    fn json_has_trials_and_summary() {
        let mut samples = Samples::default();
        for r in rows() {
            samples.push(&r.variant, r.metrics.clone());
        }
        let table = summarise(&samples);
        let mut out = Vec::new();
        write_json(&mut out, rows(), &table).unwrap();
        let json: serde_json::Value = serde_json::from_slice(&out).unwrap();
        assert_eq!(json["trials"][1]["metrics"]["won"], serde_json::Value::Null);
        assert_eq!(json["trials"][0]["metrics"]["won"], 3831.5);
        let won = &json["summary"]["kill, twice"]["won"];
        assert_eq!(
            (&won["n"], &won["trials"], &won["median"]),
            (&1.into(), &2.into(), &3831.5.into())
        );
        let mut out = Vec::new();
        write_json_lines(&mut out, rows()).unwrap();
        assert_eq!(out.iter().filter(|&&b| b == b'\n').count(), 2);
        let mut out = Vec::new();
        write_json(&mut out, Vec::<TrialRow>::new(), &table).unwrap();
        serde_json::from_slice::<serde_json::Value>(&out).unwrap();
    }

    #[test]
    fn summaries_fit_a_terminal() {
        let mut samples = Samples::default();
        for i in 0..40 {
            samples.push(
                "kill",
                [("fail_cleared_first_after_restart", Some(10_000.0 + f64::from(i * i)))],
            );
        }
        let table = summarise(&samples);
        let mut report = Report::default();
        describe_summary(&mut report, &samples, &table);
        let text = report.render(Screen::PLAIN);
        assert!(text.lines().all(|l| l.chars().count() <= 80), "{text}");
        assert!(text.contains("kill: 40 trials") && text.contains("10.4 s"), "{text}");
    }
}
