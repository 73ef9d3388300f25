//! Compares the figures of one run in `run`, `lab` and the player.

#![allow(clippy::disallowed_types)] // the JSON has floats

use std::collections::BTreeMap;
use std::process::Command;

use engine::base::{Dur, SimTime};
use learn::Branch;
use serde_json::Value;

use super::scenarios::Subject;
use crate::support::program::{optimised, output};

/// The figures that an output has, by their names in `lab`. Times are in ms.
type Figures = BTreeMap<String, f64>;

const LOST: &str = "n_writes_lost";
const FAILED: &str = "n_requests_failed";
const FAILOVERS: &str = "n_failovers";
const OUTAGE: &str = "outage";
const DOWNTIME: &str = "total_downtime";

/// Returns the figures in which an output differs from `run --format json`.
pub fn differences(subject: &Subject) -> Vec<String> {
    // A scenario that repeats a recording takes no `end`, and its trials are not its runs.
    if subject.name.starts_with("oracle/") {
        return Vec::new();
    }
    let folder = tempfile::tempdir().expect("a folder");
    let mut file = subject.name.as_str();
    if let Some(text) = &subject.text {
        file = "case.toml";
        std::fs::write(folder.path().join(file), text).expect("a file");
    }
    // Without an end, `lab` would go on until the deployment has recovered.
    let end = subject.scenario.script.over();
    let slotscope = |words: &str| {
        let mut command = Command::new(optimised());
        command.args(words.split(' ')).arg(file).current_dir(&folder).env("COLUMNS", "1000");
        command.args([
            "--seed",
            &subject.scenario.seed.to_string(),
            "--set",
            &format!("end={end}"),
        ]);
        output(command.env("LC_ALL", "C.UTF-8")).out
    };
    let json = |words: &str| serde_json::from_str::<Value>(&slotscope(words));
    let Ok(run) = json("run --budget 0 --format json") else { return vec!["no JSON".into()] };
    let Some(player) = of_player(subject, end) else { return Vec::new() };
    let truth = of_run(&run);
    let Ok(row) = json("lab --trials 1 --format rows") else { return vec!["no row".into()] };
    let csv = of_csv(&slotscope("lab --trials 1 --format csv"));
    let mut mistakes = Vec::new();
    for (source, figures) in
        [("the player", player), ("the row", of_row(&row, &csv)), ("the CSV", csv)]
    {
        for (name, value) in &figures {
            if truth.get(name).is_some_and(|true_value| (true_value - value).abs() > 0.001) {
                mistakes
                    .push(format!("{name} is {value} in {source}, and {} in JSON", truth[name]));
            }
        }
        let is_served = run["service"]["outages"].as_array().is_some_and(Vec::is_empty);
        if is_served && !figures.contains_key(DOWNTIME) {
            mistakes.push(format!("{source} has no downtime"));
        }
    }
    mistakes.extend(wrong_in_verdict(&slotscope("run --quiet"), &truth));
    mistakes.extend(wrong_in_scorecard(&slotscope("lab --trials 1"), &truth));
    mistakes
}

fn gap_of(client: &str) -> String {
    format!("longest_gap: {client}")
}

fn of_run(run: &Value) -> Figures {
    let writes = &run["writes"];
    let lost = ["lost", "lost_of_commands"].map(|field| writes[field].as_f64().expect("a count"));
    let mut figures = Figures::from([(LOST.into(), lost.iter().sum())]);
    let mut add =
        |name: &str, value: &Value| figures.extend(value.as_f64().map(|it| (name.into(), it)));
    add(OUTAGE, &run["service"]["outage_ms"]);
    add(DOWNTIME, &run["service"]["downtime_ms"]);
    add(FAILED, &run["requests"]["failed"]);
    for (client, own) in writes["clients"].as_object().expect("clients") {
        add(&gap_of(client), &own["longest_gap_ms"]);
    }
    // The JSON has only the failovers of a cluster.
    let failovers = run["failovers"].as_array().expect("failovers");
    if !failovers.is_empty() {
        let won = failovers.iter().filter(|failover| !failover["winner"].is_null());
        figures.insert(FAILOVERS.into(), won.count() as f64);
    }
    figures
}

fn of_csv(text: &str) -> Figures {
    let mut reader = csv::Reader::from_reader(text.as_bytes());
    let cells: BTreeMap<String, String> = reader.deserialize().next().expect("a row").expect("CSV");
    cells.into_iter().filter_map(|(name, cell)| Some((name, cell.parse().ok()?))).collect()
}

/// A row has the metrics of the CSV under names that Python can use.
fn of_row(row: &Value, csv: &Figures) -> Figures {
    let mut figures = Figures::new();
    for name in csv.keys() {
        let column = name.replace(": ", "_").replace('-', "_");
        let value = row[&column].as_f64().or(row[column + "_ms"].as_f64());
        figures.extend(value.map(|value| (name.clone(), value)));
    }
    figures
}

/// Looks at the end, goes back, and returns to it. `None` if the deployment does not form.
fn of_player(subject: &Subject, end: Dur) -> Option<Figures> {
    let mut branch = Branch::new(&subject.scenario.plan, subject.scenario.seed);
    while !branch.is_formed() {
        branch.work(SimTime::ZERO, u64::MAX).ok()?;
    }
    for at in [end, Dur(end.0 / 2), end] {
        branch.prepare(branch.formed_at() + at);
        branch.totals();
    }
    let totals = branch.totals();
    let ms = |time: Dur| time.0 as f64 / 1000.0;
    let mut figures = Figures::from([
        (LOST.into(), totals.lost() as f64),
        (FAILED.into(), totals.failed() as f64),
        (FAILOVERS.into(), totals.takeovers.len() as f64),
        (OUTAGE.into(), totals.longest_outage().map_or(0.0, |it| ms(it.length()))),
        (DOWNTIME.into(), totals.outages.iter().map(|it| ms(it.length())).sum()),
    ]);
    for client in &totals.writes.clients {
        let name = branch.current_timeline().names().host_name(client.host);
        figures.extend(client.gap_length().map(|gap| (gap_of(name), ms(gap))));
    }
    Some(figures)
}

/// Returns a figure as people see it, without the separators of thousands.
fn shown(name: &str, value: f64) -> String {
    if name.starts_with("n_") {
        value.to_string()
    } else {
        Dur((value * 1000.0).round() as u64).readable()
    }
}

fn wrong_in_verdict(verdict: &str, truth: &Figures) -> Vec<String> {
    let text = verdict.replace(',', "");
    let mut mistakes = Vec::new();
    for (name, before, after) in [(LOST, " ", " acknowledged write"), (OUTAGE, "utage: ", "")] {
        let expected = format!("{before}{}{after}", shown(name, truth[name]));
        if truth[name] > 0.0 && !format!(" {text}").contains(&expected) {
            mistakes.push(format!("the verdict lacks `{expected}`: {verdict}"));
        }
    }
    mistakes
}

/// With one trial, the worst value is the last figure of a row.
fn wrong_in_scorecard(report: &str, truth: &Figures) -> Vec<String> {
    let rows = [
        ("lost writes", LOST),
        ("failed requests", FAILED),
        ("outage", OUTAGE),
        ("downtime", DOWNTIME),
    ];
    let mut mistakes = Vec::new();
    for (label, name) in rows {
        let row = report.lines().find(|line| line.starts_with(&format!("  {label}  ")));
        let (Some(row), Some(&value)) = (row, truth.get(name)) else { continue };
        let cell = row.rsplit("  ").next().unwrap_or_default().replace([',', '≥'], "");
        let has_figure = cell.starts_with(|first: char| first.is_ascii_digit());
        if has_figure && cell != shown(name, value) {
            mistakes.push(format!("the scorecard has `{row}`, and the JSON {value}"));
        }
    }
    mistakes
}
