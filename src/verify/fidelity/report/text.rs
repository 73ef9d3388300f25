//! Describes a comparison for people.

use crate::fidelity::compare::{Comparison, Kind, Options, Row, Side, Source, Verdict};
use engine::base::{Localized, listed, localized, tr};
use lab::{Metric, Scale, Unit};
use support::{Cell, Column, Report, Table, Tone, counted, percent};

/// The number of metrics that the default report lists.
const MAX_ROWS: usize = 8;

/// The metrics that stand for a failover in the default report.
const HEADLINES: [(&str, Localized); 7] = [
    ("pfail_first", localized("first suspicion", "首次怀疑")),
    ("fail_first", localized("marked FAIL", "标记为 FAIL")),
    ("slots_served", localized("outage", "不可用时间")),
    ("sdown_first", localized("first suspicion", "首次怀疑")),
    ("odown_first", localized("marked ODOWN", "标记为 ODOWN")),
    ("first_write_new_master", localized("outage", "不可用时间")),
    ("n_lost_writes", localized("lost writes", "丢失的写入")),
];

/// Adds the verdict and the metrics. `server` names the real side, unless that is a recording.
pub fn describe(comparison: &Comparison, server: Option<String>, report: &mut Report) {
    let simulator = tr!("The simulator", "模拟器");
    describe_side(comparison, &simulator, server, report);
}

/// Like [`describe`], with another name for the side that was simulated.
pub fn describe_side(
    comparison: &Comparison,
    side: &str,
    server: Option<String>,
    report: &mut Report,
) {
    let recorded_server =
        comparison.source.as_ref().map(|source| format!("Redis {}", source.redis_version));
    let real = server.or(recorded_server).unwrap_or_else(|| tr!("the recording", "录制结果"));
    let tone = if comparison.passes { Tone::Good } else { Tone::Bad };
    report.answer(tone, verdict_text(comparison, side, &real));
    let simulated = comparison.trials.values().map(|trials| trials.simulated).sum();
    let recorded = comparison.trials.values().map(|trials| trials.recorded).sum();
    report.aside(trials_text(simulated, recorded));
    for (variant, trials) in &comparison.trials {
        if trials.simulated == 0 && trials.recorded > 0 {
            report.warning(tr!(
                "the variant `{variant}` was not simulated",
                "没有模拟变体 `{variant}`"
            ));
        }
    }
    if report.is_verbose() {
        list_all(comparison, report);
    } else {
        list_headlines(comparison, report);
    }
}

fn verdict_text(comparison: &Comparison, side: &str, real: &str) -> String {
    let compared = comparison.rows.iter().filter(|row| row.verdict != Verdict::NotCompared).count();
    let metrics = counted(compared, "metric", "项指标");
    let differing = comparison.failures().count();
    if comparison.passes {
        tr!("{side} agrees with {real} on {metrics}.", "{side}与 {real} 在全部 {metrics}上一致。")
    } else {
        tr!(
            "{side} differs from {real} on {differing} of {metrics}.",
            "{side}与 {real} 不一致：{metrics}中有 {differing} 项不同。"
        )
    }
}

/// Says in one phrase how a metric differs.
pub(crate) fn difference(row: &Row) -> String {
    // The name of an expectation may quote a reply of several lines.
    let name = Metric::parse(&row.metric).label();
    let name = Vec::from_iter(name.lines()).join(" ");
    let simulated = median_or_share(row, &row.simulated);
    let real = median_or_share(row, &row.recorded);
    if real == simulated {
        return tr!(
            "{name} is about {real} in both, but with another distribution",
            "{name}都约为 {real}，但分布不同"
        );
    }
    tr!(
        "{name} is {real}, but {simulated} in the simulator",
        "{name}为 {real}，模拟结果为 {simulated}"
    )
}

fn trials_text(simulated: usize, real: usize) -> String {
    tr!(
        "Trials: {simulated} simulated, {real} recorded",
        "试验次数：模拟 {simulated} 次，真实 {real} 次"
    )
}

fn headline(row: &Row) -> Option<Localized> {
    let (_, name) = HEADLINES.iter().find(|(metric, _)| *metric == row.metric)?;
    (row.kind == Kind::Value).then_some(*name)
}

/// Lists the metrics that differ or, if all agree, the most telling ones.
fn list_headlines(comparison: &Comparison, report: &mut Report) {
    let mut rows: Vec<&Row> = comparison.failures().collect();
    let more = rows.len().saturating_sub(MAX_ROWS);
    if rows.is_empty() {
        rows.extend(comparison.rows.iter().filter(|row| headline(row).is_some()));
    }
    if rows.is_empty() {
        rows.extend(comparison.rows.iter().filter(|row| row.kind == Kind::Value));
    }
    rows.truncate(MAX_ROWS);
    report.blank();
    report.table(medians(comparison, &rows));
    if more > 0 {
        report.item(tr!("and {more} more", "另有 {more} 项"));
    }
    report.blank();
    report.aside(tr!("All metrics and tests: -v", "全部指标和检验：-v"));
}

fn medians(comparison: &Comparison, rows: &[&Row]) -> Table {
    let mut table = Table::new([
        Column::left(tr!("median", "中位数")),
        Column::right(tr!("simulated", "模拟")),
        Column::right(tr!("real", "真实")),
        Column::right(tr!("difference", "差异")),
        Column::left(""),
    ]);
    for row in rows {
        let mut name = headline(row).map_or_else(|| label(row), |name| name.to_string());
        if comparison.trials.len() > 1 {
            name = format!("{}: {name}", row.variant);
        }
        let why = if comparison.passes { None } else { row.notes.first().cloned() };
        let simulated = median_or_share(row, &row.simulated);
        let real = median_or_share(row, &row.recorded);
        table.row([name, simulated, real, relative_difference(row), why.unwrap_or_default()]);
    }
    table
}

fn relative_difference(row: &Row) -> String {
    match (row.median_difference, row.recorded.median) {
        (Some(difference), Some(real)) if real != 0.0 => {
            format!("{:+.1}%", 100.0 * difference / real.abs())
        }
        _ => String::new(),
    }
}

fn list_all(comparison: &Comparison, report: &mut Report) {
    if let Some(source) = &comparison.source {
        describe_source(source, report);
    }
    for (variant, trials) in comparison.trials.iter().filter(|(_, trials)| trials.simulated > 0) {
        report.heading(variant);
        report.aside(trials_text(trials.simulated, trials.recorded));
        let rows: Vec<&Row> =
            comparison.rows.iter().filter(|row| row.variant == *variant).collect();
        report.table(values(&rows));
        report.blank();
        report.table(tests(&rows, comparison.options.level));
        report.blank();
        list_notes(&rows, report);
    }
    report.blank();
    if !comparison.never.is_empty() {
        let names: Vec<String> = comparison.never.iter().map(|name| format!("`{name}`")).collect();
        report.text(tr!("Never happened on either side: {}", "两侧都没有发生：{}", listed(&names)));
    }
    report.aside(rule_text(comparison));
}

fn list_notes(rows: &[&Row], report: &mut Report) {
    for row in rows {
        let notes = match row.kind {
            Kind::Parameter => tr!("set by the recorder", "由录制程序设定"),
            _ => row.notes.join(&tr!("; ", "；")),
        };
        if !notes.is_empty() {
            report.item(tr!("{}: {notes}", "{}：{notes}", label(row)));
        }
    }
}

fn rule_text(comparison: &Comparison) -> String {
    let Options { alpha, relative, absolute_ms, .. } = comparison.options;
    let tests = counted(comparison.tests, "test", "项检验");
    let share = relative * 100.0;
    tr!(
        "A metric differs if it has p < {alpha} after Holm's correction for {tests}, or if its \
         medians are more than {share}% and {absolute_ms} ms apart and the interval of their \
         difference excludes 0.",
        "判为不同的条件：对 {tests}做 Holm 校正后 p < {alpha}；或者中位数之差超过 {share}% 和 \
         {absolute_ms} ms，且其置信区间不含 0。"
    )
}

fn describe_source(source: &Source, report: &mut Report) {
    let mut facts = vec![source.scenario.clone()];
    facts.extend(settings(source));
    report.aside(tr!("{}: {}", "{}：{}", source.file, facts.join(&tr!(", ", "，"))));
    if let Some((median, worst)) = source.loop_lag_ms {
        report.aside(tr!(
            "Scheduling delay of the recorder per trial: median {}, maximum {}",
            "录制程序每次试验的调度延迟：中位数 {}，最大 {}",
            time(median),
            time(worst)
        ));
    }
    if source.failed_trials > 0 {
        let trials = counted(source.failed_trials, "trial", "次试验");
        report.aside(tr!(
            "Without {trials} that the recorder could not finish",
            "不含录制程序未能完成的 {trials}"
        ));
    }
}

/// Describes the recorded deployment.
pub(super) fn settings(source: &Source) -> Vec<String> {
    let mut settings = Vec::new();
    if let Some(ms) = source.node_timeout {
        settings.push(format!("cluster-node-timeout {}", time(ms as f64)));
    }
    if let (Some(masters), Some(replicas)) = (source.masters, source.replicas) {
        let masters = counted(masters, "master", "个主节点");
        let replicas = counted(replicas, "replica", "个从节点");
        settings.push(tr!("{masters} with {replicas} each", "{masters}，各有 {replicas}"));
    }
    settings
}

/// Returns two lines per metric, the simulated one above the real one.
fn values(rows: &[&Row]) -> Table {
    let numbers = ["n".into(), "p10".into(), tr!("median", "中位数"), "p90".into()];
    let names = [Column::fixed(tr!("metric", "指标")), Column::fixed("")];
    let mut table = Table::new(names.into_iter().chain(numbers.map(Column::right)));
    for row in rows {
        let simulated = [label(row), tr!("sim", "模拟")];
        let real = [String::new(), tr!("real", "真实")];
        table.row(simulated.into_iter().chain(statistics(row, &row.simulated)));
        table.row(real.into_iter().chain(statistics(row, &row.recorded)));
    }
    table
}

/// Returns the cells n, p10, median and p90 of one side.
fn statistics(row: &Row, side: &Side) -> [String; 4] {
    let percentile = |value: Option<f64>| match value {
        Some(value) if row.kind != Kind::Share => quantity(value, row.unit),
        _ => String::new(),
    };
    [side.n.to_string(), percentile(side.p10), median_or_share(row, side), percentile(side.p90)]
}

fn tests(rows: &[&Row], level: f64) -> Table {
    let mut table = Table::new([
        Column::fixed(tr!("metric", "指标")),
        Column::fixed(tr!("result", "结果")),
        Column::right("KS"),
        Column::right("p"),
        Column::right("Holm"),
        Column::right(tr!("difference", "差异")),
        Column::fixed(tr!("{}% interval", "{}% 置信区间", level * 100.0)),
    ]);
    for row in rows {
        let result = match row.verdict {
            Verdict::Agrees => Cell::new(Tone::Good, tr!("agrees", "一致")),
            Verdict::Differs => Cell::new(Tone::Bad, tr!("DIFFERS", "不同")),
            Verdict::NotCompared => continue,
        };
        let shown = |value| quantity(value, row.unit);
        let numbers = [
            row.ks_distance.map(|distance| format!("{distance:.3}")),
            row.p.map(p_value),
            row.p_holm.map(p_value),
            row.median_difference.map(shown),
            row.interval.map(|i| format!("{} .. {}", shown(i.low), shown(i.high))),
        ];
        let numbers = numbers.map(|text| Cell::from(text.unwrap_or_default()));
        table.row([label(row).into(), result].into_iter().chain(numbers));
    }
    table
}

/// Returns the median of one side, or its share of trials.
fn median_or_share(row: &Row, side: &Side) -> String {
    match side.median {
        _ if row.kind == Kind::Share => percent(side.n as u64, side.trials as u64),
        Some(median) => quantity(median, row.unit),
        None => String::new(),
    }
}

fn quantity(value: f64, unit: Unit) -> String {
    if unit == Unit::Ms { time(value) } else { Scale::Number.exact(value) }
}

fn time(ms: f64) -> String {
    Scale::Time.exact(ms)
}

/// Formats a p-value in at most 6 characters.
pub(crate) fn p_value(p: f64) -> String {
    match p {
        0.9995.. => "1".to_owned(),
        0.001.. => format!("{p:.3}"),
        _ if p > 0.0 => format!("{p:.0e}"),
        _ => "0".to_owned(),
    }
}

/// Returns the metric's name, prefixed with `has` if the row compares how many trials have a value.
pub(crate) fn label(row: &Row) -> String {
    let name = lab::name(&row.metric, 32);
    if row.kind == Kind::Share { tr!("has {name}", "出现 {name}") } else { name }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fidelity::compare::{Options, compare, compare_recording};
    use crate::fidelity::recording::Recording;
    use lab::{Bootstrap, Samples};
    use support::{Detail, Screen};

    fn comparison(comparison: &Comparison) -> String {
        let mut report = Report::new(Detail::Full);
        describe(comparison, None, &mut report);
        report.render(Screen::PLAIN)
    }

    const FOLDER: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../tests/fixtures/oracle");

    #[test]
    fn p_values_are_short() {
        for (p, want) in
            [(1.0, "1"), (0.9999, "1"), (0.0123, "0.012"), (3.4e-9, "3e-9"), (0.0, "0")]
        {
            assert_eq!(p_value(p), want);
        }
    }

    /// Renders a comparison that contains every kind of row.
    #[test]
    fn table() {
        let mut sim = Samples::default();
        let mut rec = Samples::default();
        for i in 0..40 {
            let x = f64::from(i);
            sim.push(
                "kill",
                [
                    ("pfail_first", Some(2100.0 + 9.0 * x)),
                    ("won", Some(4500.0 + 10.0 * x)),
                    ("split_vote", (i % 2 == 0).then_some(x)),
                    ("restart_at", Some(5000.0)),
                    ("extra", Some(x)),
                    ("never", None),
                ],
            );
        }
        for i in 0..30 {
            let x = f64::from(i);
            rec.push(
                "kill",
                [
                    ("pfail_first", Some(2103.5 + 12.0 * x)),
                    ("won", Some(3800.0 + 11.0 * x)),
                    ("split_vote", (i == 0).then_some(7.0)),
                    ("restart_at", Some(4922.9)),
                    ("cleared", Some(104.8)),
                    ("never", None),
                ],
            );
            rec.push("lag", [("won", Some(1.0))]);
        }
        let bootstrap = Bootstrap { seed: 0, resamples: 2000 };
        let c = compare(&sim, &rec, Options { bootstrap, ..Options::default() });
        insta::assert_snapshot!(comparison(&c));
    }

    #[test]
    fn every_recording_fits_80_columns() {
        for file in [
            "S1_nt2000.json",
            "S4_nt2000.json",
            "S5_nt2000.json",
            "S10_nt2000.json",
            "S11_n24_nt15000.json",
        ] {
            let r = Recording::read(&std::path::Path::new(FOLDER).join(file)).unwrap();
            let bootstrap = Bootstrap { seed: 0, resamples: 300 };
            let c = compare_recording(
                file,
                &r.samples(),
                &r,
                Options { bootstrap, ..Options::default() },
                Default::default(),
            );
            let text = comparison(&c);
            for line in text.lines() {
                assert!(line.chars().count() <= 80, "{line}");
            }
            assert!(text.starts_with("The simulator agrees with Redis 7.0.15"), "{text}");
        }
    }
}
