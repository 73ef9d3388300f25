//! Generates a shell script that reproduces a defect with real servers on loopback. Besides the
//! server, the script needs only redis-cli and a POSIX shell with the usual tools.

mod detection;
mod run;
mod setup;
mod steps;
mod templates;

use crate::hunt::{self, report::ClientImpact};
use crate::servers::loopback::placed;
use detection::DefectTest;
use engine::base::Dur;
use engine::base::Lang;
use engine::check::{Downtime, Invariant, Outcome};
use engine::trace::Level;
use engine::world::World;
use engine::world::conf_file::Site;
use engine::world::plan::{ClockSpec, Plan};
pub(crate) use run::run_on_server;
use scenario::{Scenario, overridden_settings};
use setup::{configurations, formation_commands};
use steps::ScriptSteps;
use support::printable;
use templates::{SHELL, count_lost_writes, fill};

/// The labels by which a report finds the lost writes and the verdict in a script's output.
pub(super) const LOST_LABEL: &str = "Lost writes: ";
pub(super) const LOGS_LABEL: &str = "Logs: ";

/// A reproduction script, with descriptions of the steps and clock errors that it cannot reproduce.
#[derive(Debug)]
pub(crate) struct ShellScript {
    pub text: String,
    pub left_out: Vec<String>,
    /// One or two sentences that describe how the script detects the defect.
    pub criterion: String,
}

/// Returns a script that forms the deployment on these ports, replays the steps and then checks for
/// the defect. `broken` lists the invariants that the defect violates.
pub(crate) fn script(scenario: &Scenario, broken: &[&Invariant], ports: &[u16]) -> ShellScript {
    let plan = placed(&scenario.plan, ports);
    let (run, downtime) = hunt::run_for_search(scenario);
    let outcome = run;
    let mut formed = World::new(scenario.plan.clone(), scenario.seed, Level::Headline);
    formed.run_until_formed();

    let ScriptSteps { code: steps, mut left_out, .. } =
        ScriptSteps::of(&plan, &outcome.world, scenario.script.over());
    for node in plan.nodes.iter().filter(|node| node.clock != ClockSpec::default()) {
        left_out.push(format!("the wrong clock of {}", one_line(&node.name)));
    }
    let settings = Lang::En.scope(|| overridden_settings(&scenario.plan, Site::Script));
    left_out.extend(settings.map(|names| format!("the scenario's {names}")));

    let minimum = minimum_impact(scenario, broken, &outcome, downtime);
    // Counters cannot show the loss of a single slot, so the script prefers keys that steps write.
    let by_keys = if minimum.lost > 0 { detection::by_lost_keys(scenario, &plan) } else { None };
    let clients = if by_keys.is_none() && !scenario.plan.clients.is_empty() {
        ScriptClients::new(setup::writers(scenario, &plan, &formed, &outcome), minimum)
    } else {
        ScriptClients::default()
    };
    let DefectTest { criterion, code: question } = by_keys
        .or_else(|| detection::by_invariant(broken))
        .unwrap_or_else(|| detection::by_roles(&plan, &outcome.world));
    let criterion = criterion + &clients.criterion;

    let ports = Vec::from_iter(ports.iter().map(u16::to_string));
    let text = fill(
        SHELL,
        &[
            ("@TITLE@", &one_line(&scenario.title)),
            ("@LEFT OUT@", &left_out_comments(&left_out)),
            ("@PORTS@", &ports.join(" ")),
            ("@NAMES@", &names_with_ports(&plan)),
            ("@CONF@", &configurations(&plan)),
            ("@CRITERION@", &criterion),
            ("@QUESTION@", &question),
            ("@FORM@", &formation_commands(&formed, &plan)),
            ("@WRITERS@", &clients.start),
            ("@STEPS@", &steps),
            ("@ENDED@", clients.end),
            ("@LOGS_LABEL@", LOGS_LABEL),
            ("@COST@", &clients.verdict),
        ],
    );
    ShellScript { text, left_out, criterion }
}

/// Returns how much the clients must be harmed for a run of the script to show the defect.
fn minimum_impact(
    scenario: &Scenario,
    broken: &[&Invariant],
    outcome: &Outcome,
    downtime: Downtime,
) -> ClientImpact {
    let mut minimum = ClientImpact::minimum(scenario, outcome);
    if broken.iter().any(|invariant| invariant.name == "no-lost-time") {
        // What an ideal deployment may take, but at least half of what was lost.
        let ideal = ClientImpact::of(outcome).gap.saturating_sub(downtime.needless);
        minimum.gap = ideal.max(Dur(downtime.needless.0 / 2));
    }
    minimum
}

fn left_out_comments(left_out: &[String]) -> String {
    let comment =
        |what| format!("#\n# Left out, because signals and redis-cli cannot do it: {what}\n");
    left_out.iter().map(comment).collect()
}

/// Returns a list such as `n1=21001 n2=21002`.
fn names_with_ports(plan: &Plan) -> String {
    let names =
        plan.nodes.iter().map(|node| format!("{}={}", one_line(&node.name), node.conf.port));
    Vec::from_iter(names).join(" ")
}

/// The parts of a script that stand in for clients. A script without any has the default.
#[derive(Default)]
struct ScriptClients {
    start: String,
    end: &'static str,
    /// Counts the lost writes, and rejects a run in which the clients were harmed too little.
    verdict: String,
    /// Says how much harm that takes.
    criterion: String,
}

impl ScriptClients {
    fn new(start: String, ClientImpact { lost, gap }: ClientImpact) -> ScriptClients {
        let mut verdict = count_lost_writes();
        let mut criterion = String::new();
        if gap > Dur::ZERO {
            let ms = gap.0 / 1000;
            // The count leaves the lost writes in `$1`, and the longest gap in `$3`.
            verdict += &format!("[ \"$1\" -ge {lost} ] && [ \"$3\" -ge {ms} ] || found=\n");
            let loss = match lost {
                0 => String::new(),
                _ => format!("lose at least {lost} acknowledged writes, and "),
            };
            criterion =
                format!(" The clients must also {loss}be unable to write for at least {ms} ms.");
        }
        ScriptClients { start, end: "ended=$(date +%s)\n", verdict, criterion }
    }
}

fn port_of(plan: &Plan, name: &str) -> Option<u16> {
    Some(plan.nodes.iter().find(|node| node.name == name)?.conf.port)
}

/// Escapes control characters and replaces line breaks with spaces, so that the text fits in a
/// one-line comment.
fn one_line(text: &str) -> String {
    printable(text).replace(['\n', '\r'], " ")
}

fn sleep_command(time: Dur) -> String {
    if time == Dur::ZERO { String::new() } else { format!("sleep {}\n", time.0 as f64 / 1e6) }
}

#[cfg(all(test, unix))]
mod tests {
    use std::{path::Path, process::Command};

    use super::templates::QUESTIONS;
    use super::*;
    use engine::check::Expect;
    use scenario::parse;

    /// Runs shell code in a folder that contains a single file, and returns its output. The `logs`
    /// function prints that file.
    fn output(code: &str, file: &str) -> String {
        let dir = tempfile::tempdir().expect("a folder");
        std::fs::write(dir.path().join("1.writes"), file).expect("written");
        let code = format!("dir=. ended=20; logs() {{ cat 1.writes; }}\n{code}");
        let out = Command::new("sh")
            .args(["-c", &code])
            .current_dir(dir.path())
            .output()
            .expect("sh runs");
        String::from_utf8_lossy(&out.stdout).into_owned()
    }

    #[test]
    fn counts_writes_that_a_counter_repeats_or_never_reaches_again() {
        let writes =
            "10.0 a 1\n11.0 a 2\n12.0 a 3\n13.0 a 4\nMOVED 1 x\n\n19.5 a 2\n19.0 b 9\n19.9 b 10\n";
        let text =
            "Lost writes: 3 of 7 acknowledged. Longest time without a write to a shard: 6500 ms.\n";
        assert_eq!(output(&count_lost_writes(), writes), text);
    }

    #[test]
    fn an_election_is_needless_only_if_no_voter_sees_a_failure() {
        let (_, code) = QUESTIONS
            .iter()
            .find(|(names, _)| names == &["no-needless-failover"])
            .expect("a question");
        let master = "a".repeat(40);
        let replica = "b".repeat(40);
        let found = |between: &str| {
            let log = format!(
                "2 Marking node {master} as failing\n{between}\n4 Starting a failover election \
                 for epoch 7.\n2 Failover auth granted to {replica} for epoch 7\n4 Failover \
                 election won\n"
            );
            output(code, &log)
        };
        let cleared = format!("2 Clear FAIL state for node {master}: is reachable again");
        assert_eq!(found(&cleared), "4 won epoch 7, but its voters saw no failed master: 2\n");
        assert_eq!(found(""), "");
        assert_eq!(found(&format!("{cleared}\n4 Forced failover user request accepted")), "");
    }

    #[test]
    fn a_command_for_the_leader_waits_for_its_log_line() {
        let s = scenario::load("../../scenarios/regressions/reset-keeps-old-master.toml".as_ref())
            .expect("a scenario");
        let text = script(&s, &s.script.breaks, &(21_001..21_007).collect::<Vec<u16>>()).text;
        let (_, after) = text.split_once("logged '[+]promoted-slave' '*'\n").expect("a wait");
        assert_eq!(after.lines().nth(2), Some("ask \"$who\" SENTINEL RESET mymaster"));
    }

    #[test]
    fn keys_that_are_expected_to_be_lost_replace_the_counters() {
        let mut s = scenario::load("../../scenarios/regressions/fix-deletes-keys.toml".as_ref())
            .expect("a scenario");
        let text = script_of(&s);
        assert!(
            text.contains("ask 21002 -c exists '{bar}d'") && !text.contains("writer"),
            "{text}"
        );
        s.script.expectations.retain(|e| !matches!(e.expect, Expect::Key { .. }));
        let text = script_of(&s);
        assert!(!text.contains("-c exists") && text.contains("writer 21001"), "{text}");
    }

    /// Returns the script for a scenario as `explain --report` writes it.
    fn script_of(scenario: &Scenario) -> String {
        let ports: Vec<u16> = (21_001..).take(scenario.plan.nodes.len()).collect();
        script(scenario, &scenario.script.breaks, &ports).text
    }

    /// Panics if shellcheck has a complaint about the script.
    fn shellcheck(text: &str) {
        let file = tempfile::NamedTempFile::new().expect("a file");
        std::fs::write(&file, text).expect("written");
        let out = Command::new("shellcheck").arg(file.path()).output().expect("shellcheck runs");
        assert!(out.status.success(), "{}", String::from_utf8_lossy(&out.stdout));
    }

    #[test]
    fn the_scripts_in_the_book_are_up_to_date() {
        for folder in std::fs::read_dir("../../book/src/found").expect("the reports") {
            let folder = folder.expect("an entry").path();
            let s = scenario::load(&folder.join("scenario.toml")).expect("a scenario");
            let path = folder.join("reproduce.sh");
            let text = script_of(&s);
            if std::env::var_os("SLOTSCOPE_BLESS").is_some() {
                std::fs::write(&path, &text).expect("written");
            }
            assert_eq!(std::fs::read_to_string(&path).expect("a script"), text, "{path:?}");
        }
    }

    #[test]
    #[ignore = "needs shellcheck: .ci/run servers"]
    fn every_question_passes_shellcheck() {
        let text = r#"
            title = "t"
            end = "1s"
            [cluster]
            masters = 1
            form = "nodes.conf"
        "#;
        let mut s = parse("t", text, Path::new("")).unwrap_or_else(|e| panic!("{e}"));
        for (names, _) in QUESTIONS {
            s.script.breaks = vec![engine::check::invariant::violable(names[0]).expect("a check")];
            shellcheck(&script_of(&s));
        }
    }

    #[test]
    #[ignore = "needs shellcheck: .ci/run servers"]
    fn the_texts_of_users_stay_text() {
        let text = r#"
            title = "it's `id`\n$(id) @PORTS@"
            end = "2s"
            [cluster]
            masters = 3
            form = "nodes.conf"
            config = { requirepass = "a'b$(id)" }
            [[step]]
            at = "500ms"
            do.pause = "n1"
            [[step]]
            at = "1s"
            do.command = { node = "n1", run = "SET \"$(id) @STEPS@\" x{n2.id}" }
            [[step]]
            at = "1s"
            do.slow = { from = "n1", extra = "10ms" }
        "#;
        let s = parse("t", text, Path::new("")).unwrap_or_else(|e| panic!("{e}"));
        let invariant = engine::check::invariant::violable("epoch-grows").expect("a check");
        let made = script(&s, &[invariant], &(21_001..21_007).collect::<Vec<u16>>());
        let line = |begin: &str| {
            let line = made.text.lines().find(|line| line.trim().starts_with(begin)).expect(begin);
            shlex::split(line).expect("whole words")
        };
        assert_eq!(
            line("ask 21001 SET"),
            ["ask", "21001", "SET", "$(id) @STEPS@", "x$(node_id 21002)", "&"]
        );
        assert_eq!(line("export"), ["export", "REDISCLI_AUTH=stand-in-1"]);
        assert!(
            made.text.contains("# it's `id` $(id) @PORTS@\n") && made.text.contains("sleep 0.5\n")
        );
        assert!(
            made.left_out.len() == 1 && made.text.contains("cannot do it: 1s: delay "),
            "{:?}",
            made.left_out
        );
        let shell = Command::new("sh").args(["-n", "-c", &made.text]).status();
        assert!(shell.expect("sh runs").success(), "{}", made.text);
        shellcheck(&made.text);
    }
}
