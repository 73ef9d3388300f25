//! The program on a real terminal, created with `script`. However it ends, the terminal is
//! restored.

#![allow(clippy::disallowed_types, clippy::disallowed_methods)] // the program runs on real time

use std::io::{Read, Write};
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::sync::Arc;

use engine::base::{Dur, SimTime};
use engine::trace::Level;
use engine::world::plan::Plan;
use engine::world::time_travel::Timeline;
use learn::{AnyScreen, Session, show, transcript};
use slotscope::scenario::load;
use slotscope::tui::Model;
use slotscope::tui::theme::{Depth, Theme};

use crate::support::hang::eventually;
use crate::support::program::PROGRAM;

/// Escape sequences that enter and leave the player's screen.
const ENTER_SCREEN: &str = "\u{1b}[?1049h";
const LEAVE_SCREEN: [&str; 3] = ["\u{1b}[?1049l", "\u{1b}[?1000l", "\u{1b}[?25h"];

/// Plays a scenario on a terminal whose output goes into `out`.
fn play(out: &Path) -> Child {
    on_terminal(&format!("{} play cluster/chapter-cluster", PROGRAM), out)
}

/// Runs a command on a terminal of its own.
fn on_terminal(command: &str, out: &Path) -> Child {
    Command::new("script")
        .args(["-q", "-f", "-e", "-c"])
        .arg(format!("stty cols 80 rows 24; exec {command}"))
        .arg(out)
        .env("TERM", "xterm-256color")
        .stdin(Stdio::piped())
        .stdout(Stdio::null())
        // When `script` fails, it ends its whole process group.
        .process_group(0)
        .spawn()
        .expect("script runs")
}

fn text(out: &Path) -> String {
    let mut bytes = Vec::new();
    let read = std::fs::File::open(out).and_then(|mut f| f.read_to_end(&mut bytes));
    read.map(|_| String::from_utf8_lossy(&bytes).into_owned()).unwrap_or_default()
}

/// Returns the process that `script` runs.
fn child_of(pid: u32) -> Option<String> {
    let list = std::fs::read_to_string(format!("/proc/{pid}/task/{pid}/children")).ok()?;
    list.split_whitespace().next().map(str::to_string)
}

fn press(script: &mut Child, keys: &str) {
    let stdin = script.stdin.as_mut().expect("a pipe");
    stdin.write_all(keys.as_bytes()).and_then(|()| stdin.flush()).expect("a key");
}

/// Waits for the end, and kills the process after a timeout. Returns whether it ended by itself.
fn wait_for_exit(script: &mut Child) -> bool {
    let ended = eventually(|| script.try_wait().is_ok_and(|s| s.is_some()));
    if !ended {
        script.kill().expect("it runs");
    }
    ended
}

#[test]
#[ignore = "needs script: .ci/run servers"]
fn restores_the_terminal_however_the_player_ends() {
    for how in ["q\r", "\u{3}", "TERM"] {
        let dir = tempfile::tempdir().expect("a folder");
        let out = dir.path().join("typescript");
        let mut script = play(&out);
        let drawn = eventually(|| text(&out).contains(ENTER_SCREEN) && text(&out).contains("copy"));
        assert!(drawn, "{how:?}: {}", text(&out));
        if how == "TERM" {
            let pid = child_of(script.id()).expect("the player runs");
            assert!(
                Command::new("kill").args(["-TERM", &pid]).status().expect("kill runs").success()
            );
        } else {
            press(&mut script, how);
        }
        let ended = wait_for_exit(&mut script);
        assert!(ended, "{how:?} does not end it");
        let screen = text(&out);
        for sequence in LEAVE_SCREEN {
            let taken = screen.find(ENTER_SCREEN);
            let given = screen.rfind(sequence);
            assert!(given > taken, "{how:?}: {sequence:?} is missing");
        }
    }
}

/// A closed terminal normally ends its programs with SIGHUP, but they can inherit that the signal
/// is ignored.
#[test]
#[ignore = "needs script: .ci/run servers"]
fn ends_with_its_terminal_even_if_sighup_is_ignored() {
    let dir = tempfile::tempdir().expect("a folder");
    let out = dir.path().join("typescript");
    let mut script = on_terminal(
        &format!("sh -c \"trap '' HUP; exec {PROGRAM} play cluster/chapter-cluster\""),
        &out,
    );
    assert!(eventually(|| text(&out).contains("copy")), "{}", text(&out));
    let player = child_of(script.id()).expect("the player runs");
    script.kill().and_then(|()| script.wait()).expect("it runs");
    // A process that has ended may remain as a zombie.
    let status = || std::fs::read_to_string(format!("/proc/{player}/status")).unwrap_or_default();
    let ended = eventually(|| status().is_empty() || status().contains("State:\tZ"));
    if !ended {
        let _ = Command::new("kill").args(["-KILL", &player]).status();
    }
    assert!(ended, "it still runs without a terminal");
}

/// Also from a lesson that was opened from the list: it does not return there.
#[test]
#[ignore = "needs script: .ci/run servers"]
fn ctrl_c_ends_the_program_from_a_lesson() {
    let dir = tempfile::tempdir().expect("a folder");
    let out = dir.path().join("typescript");
    let program = format!("env XDG_STATE_HOME={} {} --lang en", dir.path().display(), PROGRAM);
    let mut script = on_terminal(&program, &out);
    for (shown, key) in [("copy", "\r"), ("Lesson", "\u{3}")] {
        assert!(eventually(|| text(&out).contains(shown)), "{shown}: {}", text(&out));
        press(&mut script, key);
    }
    let ended = wait_for_exit(&mut script);
    assert!(ended, "it is still there");
}

/// Progress is saved even if the program is killed right after the exercise is solved.
#[test]
#[ignore = "needs script: .ci/run servers"]
fn an_exam_from_the_list_gets_the_seed_of_the_command_line() {
    let dir = tempfile::tempdir().expect("a folder");
    let out = dir.path().join("typescript");
    let state = dir.path().display();
    let program = format!("env XDG_STATE_HOME={state} {PROGRAM} --lang en learn 1 --seed 77");
    let mut script = on_terminal(&program, &out);
    assert!(eventually(|| text(&out).contains("About this lesson")), "{}", text(&out));
    press(&mut script, "lessons\r/23-exam\r");
    let exam = || {
        let attempts = std::fs::read_to_string(dir.path().join("slotscope/attempts")).ok()?;
        attempts.lines().find(|line| line.contains("23-exam")).map(String::from)
    };
    let has_opened = eventually(|| exam().is_some());
    press(&mut script, "\u{3}");
    assert!(wait_for_exit(&mut script) && has_opened, "{}", text(&out));
    assert!(exam().is_some_and(|it| it.contains(r#""seed":77,"#)), "{:?}", exam());
}

#[test]
#[ignore = "needs script: .ci/run servers"]
fn a_solved_exercise_survives_a_kill() {
    let dir = tempfile::tempdir().expect("a folder");
    let out = dir.path().join("typescript");
    let program = PROGRAM;
    let state = dir.path().display();
    let program = format!("env XDG_STATE_HOME={state} {program} --lang en play 06-hash-slots");
    let mut script = on_terminal(&program, &out);
    assert!(eventually(|| text(&out).contains("About this lesson")), "{}", text(&out));
    press(&mut script, "\u{5}n2> SET {user:1001}:cart pen\r\r");
    let progress =
        || std::fs::read_to_string(dir.path().join("slotscope/lessons")).unwrap_or_default();
    let solved = eventually(|| progress().contains("06-hash-slots passed"));
    let pid = child_of(script.id()).expect("the program runs");
    assert!(Command::new("kill").args(["-KILL", &pid]).status().expect("kill runs").success());
    assert!(wait_for_exit(&mut script) && solved, "{}", text(&out));
    assert!(progress().starts_with("06-hash-slots passed 0 "), "{}", progress());
}

/// Repeats the steps of a saved run as actions, and returns their transcript.
fn transcript_of(saved: &Path) -> String {
    let scenario = load(saved).expect("the saved run");
    let mut plan = Plan::clone(&scenario.plan);
    let steps = std::mem::take(&mut plan.steps);
    let mut run = Timeline::new(Arc::new(plan), scenario.seed, Level::Headline);
    assert!(run.run_until_formed());
    let formed = run.now();
    for step in steps {
        run.seek(SimTime((formed + step.at).0 - 1));
        run.act(step.action);
    }
    run.seek(run.now() + Dur::secs(1));
    transcript(&run, &Default::default(), &Default::default())
        .into_iter()
        .map(|(.., line)| line + "\n")
        .collect()
}

/// The lines are typed at once, as if pasted. The saved run tells what they have done.
#[test]
#[ignore = "needs script: .ci/run servers"]
fn a_tutorials_commands_work_from_the_first_screen() {
    let dir = tempfile::tempdir().expect("a folder");
    let out = dir.path().join("typescript");
    let saved = dir.path().join("typed.toml");
    let program = format!("env XDG_STATE_HOME={} {PROGRAM} --lang en", dir.path().display());
    let mut script = on_terminal(&program, &out);
    assert!(eventually(|| text(&out).contains(ENTER_SCREEN)), "{}", text(&out));
    let reshard = |from: &str, to: &str| {
        format!(
            "redis-cli --cluster reshard --cluster-to {to} --cluster-from {from} \
             --cluster-slots 20 127.0.0.1:7000"
        )
    };
    for line in [
        "set foo bar",
        "redis-server /opt/redis-cluster/7006/redis.conf",
        "redis-cli --cluster add-node 127.0.0.1:7006 127.0.0.1:7000",
        &reshard("n1", "n7"),
        "redis-cli -p 7006 cluster nodes",
        &reshard("n7", "n1"),
        "redis-cli --cluster del-node 127.0.0.1:7000 n7",
        "redis-cli -p 7000 cluster info",
        &format!("save {}", saved.display()),
    ] {
        press(&mut script, &format!("{line}\r"));
    }
    let is_saved = (0..4).any(|_| eventually(|| saved.exists()));
    press(&mut script, "quit\r");
    assert!(wait_for_exit(&mut script) && is_saved, "{}", text(&out));

    let replies = transcript_of(&saved);
    let mut rest = &replies[..];
    for expected in [
        "MOVED 12182",
        "[OK] New node added correctly.",
        "Moving slot 19 from 127.0.0.1:7000 to 127.0.0.1:7006",
        " connected 0-19\n",
        "Moving slot 19 from 127.0.0.1:7006 to 127.0.0.1:7000",
        "Sending CLUSTER RESET SOFT to the deleted node",
        "cluster_state:ok",
        "cluster_known_nodes:6",
    ] {
        let at = rest.find(expected).unwrap_or_else(|| panic!("no `{expected}`:\n{replies}"));
        rest = &rest[at..];
    }
}

#[test]
#[ignore = "needs script: .ci/run servers"]
fn a_long_paste_runs_exactly_its_commands() {
    let dir = tempfile::tempdir().expect("a folder");
    let out = dir.path().join("typescript");
    let saved = dir.path().join("pasted.toml");
    let program = format!("env XDG_STATE_HOME={} {PROGRAM} --lang en", dir.path().display());
    let mut script = on_terminal(&program, &out);
    assert!(eventually(|| text(&out).contains("\u{1b}[?2004h")), "{}", text(&out));
    let commands =
        Vec::from_iter((0..200).map(|i| format!("SET {{bar}}{i} {}", "q".repeat(1 + 4 * i))));
    let pasted = commands.join("\r\r# kill n1\r\t");
    press(&mut script, &format!("\u{1b}[200~\r{pasted}\r\u{1b}[201~save {}\r", saved.display()));
    let is_saved = eventually(|| saved.exists());
    press(&mut script, "quit\r");
    assert!(wait_for_exit(&mut script) && is_saved, "{}", text(&out));
    let expected = String::from_iter(commands.iter().map(|command| format!("n1> {command}\nOK\n")));
    assert_eq!(transcript_of(&saved), expected);
}

/// Set for the process that must panic.
const CHILD: &str = "SLOTSCOPE_TEST_CHILD";

/// Runs a player with an invalid node selected, which panics when its prompt is drawn.
#[test]
#[ignore = "no check: the next test looks at this process"]
fn panics_in_the_player() {
    if std::env::var_os(CHILD).is_none() {
        return;
    }
    let scenario =
        load(Path::new("@/cluster/chapter-cluster.toml")).expect("a scenario of the program");
    let theme = Theme::new(Depth::Sixteen);
    let mut model = Model::new(
        Arc::clone(&scenario.plan),
        scenario.seed,
        Some(scenario.script.end),
        theme,
        (80, 24),
    );
    model.node = 1000;
    show(&mut Session::new(AnyScreen::Run(Box::new(model)), Box::new(()))).expect("a terminal");
}

/// The panic happens while drawing. Its message must appear after the terminal has been restored.
#[test]
#[ignore = "needs script: .ci/run servers"]
fn restores_the_terminal_after_a_panic() {
    let dir = tempfile::tempdir().expect("a folder");
    let out = dir.path().join("typescript");
    let me = std::env::current_exe().expect("this program");
    let test = "learn::terminal::panics_in_the_player --exact --ignored --nocapture";
    let mut script = on_terminal(&format!("env {CHILD}=1 {} {test}", me.display()), &out);
    let ended = wait_for_exit(&mut script);
    let screen = text(&out);
    assert!(ended, "it does not end: {screen}");
    let panicked = screen.find("panicked at").unwrap_or_else(|| panic!("no panic: {screen}"));
    for sequence in LEAVE_SCREEN {
        let before = screen[..panicked].rfind(sequence);
        assert!(
            before > screen.find(ENTER_SCREEN),
            "{sequence:?} does not come before the message"
        );
    }
    assert!(!screen[panicked..].contains(ENTER_SCREEN));
}
