//! The simulator judges its own tools. `ingest` gets the logs of a run, and `what-if` the replies
//! at a random moment, also with one process left out. What they, `explain` and the caption say
//! must be true in that run. They may say less, except that `ingest` must tell of every outage
//! that the logs show.

#![allow(clippy::disallowed_types)] // the JSON has floats

mod claims;
mod ending;
mod losses;
mod outages;

use std::path::Path;
use std::process::Command;

use engine::base::{Dur, Rng};
use engine::trace::Level;
use learn::PageSession as Session;
use rayon::prelude::*;
use serde_json::{Value, json};
use slotscope::scenario;
use slotscope::scenario::Scenario;

use crate::analysis::advice::truth::Truth;
use crate::operate::ingest::broken::write_logs;
use crate::support::files::scenario_files;
use crate::support::no_mistakes;
use crate::support::program::{optimised, output};
use crate::support::random::Case;
use claims::Run;
use outages::OutageJudge;
use testkit::sweep;

const RANDOM_CASES: u64 = 300;
/// The words with which `ingest` points at lost data.
const LOSS_SIGNS: [&str; 4] =
    ["bytes of replication", "without data", "empty master", "since that dump"];

/// A scenario, and the request that opens it in the player.
struct Subject {
    name: String,
    scenario: Scenario,
    request: Value,
}

impl Subject {
    fn built_in() -> Vec<Subject> {
        let mut subjects = Vec::new();
        for file in scenario_files() {
            let Some(path) = library::find(file.trim_start_matches("scenarios/")) else { continue };
            let name = library::inside(&path).to_string();
            let scenario = scenario::load(path.as_ref()).expect("a scenario");
            subjects.push(Subject { request: json!({"name": name}), name, scenario });
        }
        assert!(subjects.len() > 300, "{} scenarios", subjects.len());
        subjects
    }

    fn random(number: u64) -> Subject {
        Subject::of_text(format!("random {number}"), &Case::random(number).text())
    }

    fn of_text(name: String, text: &str) -> Subject {
        let scenario = scenario::parse("case", text, Path::new("")).expect("a scenario");
        Subject { name, scenario, request: json!({"text": text}) }
    }

    /// Returns the false sentences of all tools.
    fn mistakes(&self) -> Vec<String> {
        let folder = tempfile::tempdir().expect("a folder");
        let mut mistakes = Vec::new();
        let mut judge = |tool: &str, run: &Run, text: &str| {
            let wrong = run.false_sentences(text).into_iter();
            mistakes.extend(wrong.map(|sentence| format!("{}, {tool}: {sentence}", self.name)));
        };
        let mut rng = Rng::named(0, &self.name);
        let length = self.scenario.script.over();
        let moment = Dur(rng.below64(length.0 + 1));
        let absent = rng.below64(self.scenario.plan.nodes.len() as u64) as usize;
        let mut truth = Truth::formed(&self.scenario, Level::Notice);
        if truth.world.formed_at.is_none() {
            return Vec::new();
        }

        let run = Run::advance(&mut truth, moment);
        judge("the caption", &run, &self.caption(moment));
        for text in ingest(&truth, absent, folder.path(), "") {
            judge(&format!("ingest at {moment}"), &run, &text);
        }
        for left_out in [String::new(), truth.address(run.nodes[absent])] {
            let mut asked = truth.clone();
            let replies = asked.transcript(&left_out);
            std::fs::write(folder.path().join("replies.txt"), replies).expect("a file");
            let text = slotscope("what-if replies.txt --single --trials 1", folder.path());
            judge(&format!("what-if at {moment} {left_out}"), &run.until(&asked), &text);
        }

        let run = Run::advance(&mut truth, length - moment);
        for text in ingest(&truth, absent, folder.path(), "") {
            judge("ingest", &run, &text);
        }
        // That run goes on until the deployment has recovered.
        let file = self.file(folder.path());
        let figures = slotscope(&format!("run {file} --budget 0 --format json"), folder.path());
        let figures: Value = serde_json::from_str(&figures).expect("JSON");
        let end = Dur::ms(figures["end_ms"].as_f64().expect("a time") as u64);
        let run = Run::advance(&mut truth, end.saturating_sub(length));
        judge(
            "explain",
            &run,
            &slotscope(&format!("explain {file} --no-plan --budget 0"), folder.path()),
        );
        mistakes
    }

    /// Returns the number of outages that the logs show, and what `ingest` has got wrong about any.
    fn outage_mistakes(&self) -> (usize, Vec<String>) {
        let mut truth = Truth::formed(&self.scenario, Level::Notice);
        if truth.world.formed_at.is_none() {
            return (0, Vec::new());
        }
        truth.advance(self.scenario.script.over());
        let folder = tempfile::tempdir().expect("a folder");
        let nodes = self.scenario.plan.nodes.len() as u64;
        let absent = Rng::named(0, &self.name).below64(nodes) as usize;
        let [whole, partial] = ingest(&truth, absent, folder.path(), "--json")
            .map(|text| OutageJudge::new(&truth.world, &serde_json::from_str(&text).ok()?));
        let Some(whole) = whole else { return (0, Vec::new()) };
        let mut mistakes = [whole.omissions(), whole.false_bounds()].concat();
        for mistake in partial.iter().flat_map(OutageJudge::false_bounds) {
            mistakes.push(format!("without log {absent}, {mistake}"));
        }
        let named = mistakes.iter().map(|mistake| format!("{}: {mistake}", self.name));
        (whole.logged_outages().len(), named.collect())
    }

    fn caption(&self, moment: Dur) -> String {
        let source = learn::source(&self.request).expect("a scenario");
        let mut session = Session::open(source, None).expect("a scenario");
        let mut ask = |request: Value| session.ask(&request).expect("a reply");
        while ask(json!({"do": "work", "events": 1000}))["formed"] != true {}
        loop {
            let frame = ask(json!({"do": "see", "t": moment.0}));
            if frame["isUnfinished"] != true {
                let spans = frame["guide"].as_array().expect("a caption").iter();
                // The narration is the scenario's own.
                let own = spans.filter(|span| span["ink"] != "voice");
                return Vec::from_iter(own.filter_map(|span| span["text"].as_str())).join("\n");
            }
        }
    }

    /// Returns the argument that names the scenario in a folder.
    fn file(&self, folder: &Path) -> &str {
        let Some(text) = self.request["text"].as_str() else { return &self.name };
        std::fs::write(folder.join("case.toml"), text).expect("a file");
        "case.toml"
    }
}

fn slotscope(arguments: &str, folder: &Path) -> String {
    let mut command = Command::new(optimised());
    command.args(arguments.split_whitespace()).current_dir(folder);
    let printed = output(command.env("LC_ALL", "C.UTF-8").env("COLUMNS", "1000"));
    assert!(matches!(printed.code, Some(0..=2)), "{arguments}: {}", printed.err);
    printed.out
}

/// Returns the reports on all logs, and on all but that of one node.
fn ingest(truth: &Truth, absent: usize, folder: &Path, options: &str) -> [String; 2] {
    let timeout = truth.world.plan.detection_time().as_ms();
    let command = format!("ingest logs --node-timeout {timeout} {options}");
    let command = if truth.world.is_cluster() { command } else { format!("ingest logs {options}") };
    let logs = folder.join("logs");
    std::fs::create_dir_all(&logs).expect("a folder");
    write_logs(&truth.world, &logs, true);
    let whole = slotscope(&command, folder);
    let name = &truth.world.plan.nodes[absent].name;
    std::fs::remove_file(logs.join(format!("{name}.log"))).expect("a log");
    [whole, slotscope(&command, folder)]
}

fn assert_truthful(subjects: &[Subject]) {
    let mistakes: Vec<String> = subjects.par_iter().flat_map(Subject::mistakes).collect();
    no_mistakes("These sentences contradict their runs:", &mistakes);
}

/// `least` is the number of logged outages that the subjects must have.
fn assert_outages_are_told(subjects: &[Subject], least: usize) {
    let (counts, mistakes): (Vec<usize>, Vec<_>) =
        subjects.par_iter().map(Subject::outage_mistakes).unzip();
    let count: usize = counts.iter().sum();
    println!("{} runs, {count} causes of outages in their logs", subjects.len());
    no_mistakes("ingest contradicts these runs:", &mistakes.concat());
    assert!(count >= least, "only {count}");
}

#[test]
fn the_judge_notices_omitted_and_invented_outages() {
    let text = "title = 't'
        replication.replicas = 1
        step = [{ at = '1s', do.kill = 'n1', for = '8s' }]";
    let scenario = scenario::parse("t", text, Path::new("")).expect("a scenario");
    let truth = Truth::after(&scenario);
    let judge = |report: Value| OutageJudge::new(&truth.world, &report).expect("equal clocks");
    assert_eq!(judge(json!({"periods": []})).omissions().len(), 1);
    let early = json!({"from": "01 Jan 2026 00:00:00.500", "to": "01 Jan 2026 00:00:01.500"});
    assert_eq!(judge(json!({"periods": [early]})).false_bounds().len(), 1);
}

#[test]
fn the_upper_bound_holds_for_a_server_that_logs_only_its_start() {
    let text = "title = 't'
        replication.replicas = 0
        step = [{ at = '5s', do.kill = 'n1', for = '8s' }]";
    assert_outages_are_told(&[Subject::of_text("alone".into(), text)], 0);
}

#[test]
#[ignore = "slow: .ci/run long"]
fn ingest_tells_of_the_outages_in_a_few_random_runs() {
    assert_outages_are_told(&Vec::from_iter((0..sweep::choose(12, 40)).map(Subject::random)), 5);
}

#[test]
#[ignore = "slow: .ci/run reports"]
fn optimised_ingest_tells_of_every_outage_in_random_runs() {
    assert_outages_are_told(&Vec::from_iter((0..RANDOM_CASES).map(Subject::random)), 150);
}

#[test]
#[ignore = "slow: .ci/run reports"]
fn optimised_ingest_tells_of_every_outage_in_built_in_runs() {
    assert_outages_are_told(&Subject::built_in(), 100);
}

#[test]
fn the_judge_notices_guesses_and_false_claims() {
    let text =
        "title = 't'\ncluster = { form = 'settled' }\nstep = [{ at = '0s', do.kill = 'n1' }]";
    let scenario = scenario::parse("t", text, Path::new("")).expect("a scenario");
    let run = Run::advance(&mut Truth::formed(&scenario, Level::Notice), Dur::secs(5));
    for wrong in
        ["Clients can write.", "n1 and n2 are down.", "n4 replaced n1.", "It probably runs."]
    {
        assert_eq!(run.false_sentences(wrong), [wrong]);
    }
    assert!(run.false_sentences("Clients cannot write. n1 is down.").is_empty());
}

#[test]
#[ignore = "slow: .ci/run long"]
fn no_tool_contradicts_a_few_random_runs() {
    assert_truthful(&Vec::from_iter((0..sweep::choose(6, 20)).map(Subject::random)));
}

#[test]
#[ignore = "slow: .ci/run reports"]
fn optimised_no_tool_contradicts_a_random_run() {
    assert_truthful(&Vec::from_iter((0..RANDOM_CASES).map(Subject::random)));
}

#[test]
#[ignore = "slow: .ci/run reports"]
fn optimised_no_tool_contradicts_a_built_in_run() {
    assert_truthful(&Subject::built_in());
}

#[test]
#[ignore = "slow: .ci/run reports"]
fn optimised_ingest_points_at_most_losses() {
    let folders = ["incidents/", "cluster/", "sentinel/", "replication/"];
    let mut subjects = Subject::built_in();
    subjects.retain(|it| folders.iter().any(|folder| it.name.starts_with(folder)));
    let is_found = |subject: &Subject| {
        let mut truth = Truth::formed(&subject.scenario, Level::Notice);
        truth.advance(subject.scenario.script.over());
        (truth.lost() > 0).then(|| {
            let folder = tempfile::tempdir().expect("a folder");
            let [report, _] = ingest(&truth, 0, folder.path(), "");
            (subject.name.clone(), LOSS_SIGNS.iter().any(|sign| report.contains(sign)))
        })
    };
    let results: Vec<_> = subjects.par_iter().filter_map(is_found).collect();
    let found = results.iter().filter(|(_, is_found)| *is_found).count();
    println!("ingest points at {found} of {} losses: {results:?}", results.len());
    assert!(found * 5 >= results.len() * 4 && found >= 12, "{results:?}");
}
