//! The sandbox: comparing branches, commands that take time, and saved branches.

use std::path::Path;
use std::sync::Arc;

use ratatui::crossterm::event::KeyCode;
use slotscope::base::{Dur, SimTime};
use slotscope::check;
use slotscope::player::text::about;
use slotscope::scenario::lesson::Lang;
use slotscope::scenario::load;
use slotscope::trace::{Fact, HostId, Level};
use slotscope::tui::{Model, Msg, update};
use slotscope::world::probe::view::{Process, Role};

use super::{assert_note, console_lines, draw, go, key, line, play, rows, settle, type_keys};

const CLUSTER: &str = "@/cluster/sandbox.toml";
const SENTINEL: &str = "@/sentinel/sandbox.toml";

/// Returns the first row below the header that contains `part`.
fn row(m: &Model, part: &str) -> String {
    let screen = rows(&draw(m));
    let found = screen.iter().skip(1).find(|row| row.contains(part)).cloned();
    found.unwrap_or_else(|| panic!("no `{part}` in\n{}", screen.join("\n")))
}

/// Plays until the clock pauses. Returns the seconds that this takes.
fn watch(m: &mut Model) -> u64 {
    for frame in 0..3600 {
        if !m.playing {
            return frame / 60;
        }
        update(m, Msg::Tick(Dur::us(16_667)));
        settle(m);
    }
    panic!("time never stands still")
}

fn since(m: &Model) -> Dur {
    m.now().since(m.timeline().formed_at().expect("formed"))
}

/// Compares killing n1 with handing over to its replica first.
#[test]
fn compares_branches_by_outage_and_lost_writes() {
    let mut m = play(CLUSTER);
    go(&mut m, 10_000);
    type_keys(&mut m, "1K");
    go(&mut m, 30_000);
    type_keys(&mut m, "X");
    go(&mut m, 9_000);
    line(&mut m, "n4> CLUSTER FAILOVER");
    watch(&mut m);
    go(&mut m, 10_000);
    type_keys(&mut m, "1K");
    go(&mut m, 30_000);
    type_keys(&mut m, "|");
    let head = row(&m, "failovers");
    assert!(
        ["outage", "lost", "refused", "unknown"].iter().all(|what| head.contains(what)),
        "{head}"
    );
    let as_written = row(&m, "the original run");
    let killed = row(&m, "kill n1");
    let handed = row(&m, "CLUSTER FAIL");
    assert!(as_written.contains("none") && as_written.ends_with("nobody"), "{as_written}");
    assert!(killed.contains("n1 → n4 +1") && handed.contains("n1 → n4 +9."), "{killed}\n{handed}");
    assert!(handed.contains("none"), "nobody waits for a node without slots: {handed}");
    // The actions of each branch, with their times.
    assert!(row(&m, "+9.000 n4> CLUSTER FAILOVER").contains("+10.000 kill n1"));

    // The figures are the same as for a separate run of the branch.
    for i in 0..m.futures.len() {
        let sum = m.totals(i);
        let timeline = m.futures[i].timeline.as_ref().unwrap_or(m.timeline());
        let script = check::Script { end: since(&m), ..Default::default() };
        let alone = check::run(&timeline.plan(), &script, m.seed, Level::Headline);
        assert_eq!(
            sum.writes,
            Some(&check::ledger(&alone.world, &alone.book, None)),
            "{}",
            m.future_name(i)
        );
    }
    assert_eq!((m.totals(0).outage, m.totals(2).outage), (None, None));
    let outage = m.totals(1).outage.expect("an outage");
    assert_eq!(m.totals(1).takeovers[0].outage, Some(outage));
    assert!(killed.contains(&format!(" {} ", about(outage))), "{killed}");
    assert!(
        m.totals(1).outage > Some(Dur::secs(5))
            && m.totals(1).writes.is_some_and(|w| w.refused > 100)
    );
}

#[test]
fn names_the_new_master_under_sentinels() {
    let mut m = play(SENTINEL);
    m.lang = Lang::Zh;
    go(&mut m, 10_000);
    type_keys(&mut m, "1K");
    go(&mut m, 30_000);
    type_keys(&mut m, "|");
    let killed = row(&m, "杀 死  n1");
    assert!(killed.contains("n1 → n") && !killed.contains(" 无"), "{killed}");
    assert!(row(&m, "原 来 的 运 行").contains("无") && row(&m, "接 管").contains("中 断"));
}

/// Read-only commands don't create a branch and are answered immediately.
#[test]
fn read_only_commands_create_no_branch() {
    let mut m = play(CLUSTER);
    go(&mut m, 5_000);
    line(&mut m, "n2> CLUSTER MYID");
    assert!(m.futures.len() == 1 && !m.playing && since(&m) < Dur::ms(5_100));
    assert!(!m.transcript().iter().any(|(.., text)| text.contains("no answer")));
    line(&mut m, "n2> SET a b");
    assert_eq!(m.futures.len(), 2);
    // A write creates one, but the read-only command keeps later actions.
    go(&mut m, 3_000);
    line(&mut m, "n2> PING");
    assert_eq!(m.futures.len(), 3);
}

#[test]
fn time_runs_until_a_command_has_finished() {
    let mut m = play(CLUSTER);
    go(&mut m, 5_000);
    // n1 has fewer replicas.
    line(&mut m, "n1> WAIT 5 3000");
    assert!(m.playing);
    assert_note(&m, "at most 120 s");
    assert!(watch(&mut m) >= 2, "it is seen to pass");
    assert!((Dur::ms(8_000)..Dur::ms(8_200)).contains(&since(&m)), "{}", since(&m));
    let lines = console_lines(&m);
    assert!(lines[1] == "(integer) 1" && lines[2].starts_with("(3."), "{lines:?}");
    // A second earlier there was no answer yet.
    go(&mut m, 6_000);
    assert!(m.transcript().last().is_some_and(|(.., text)| text == "(no answer yet)"));

    // Time runs until the command has taken effect, not only until its OK.
    go(&mut m, 9_000);
    line(&mut m, "n4> CLUSTER FAILOVER");
    watch(&mut m);
    assert_eq!(m.timeline().world().view_role(HostId(3)), Role::Master);
    let promoted =
        m.record().iter().rfind(|e| matches!(e.fact, Fact::Promoted { .. })).expect("one");
    assert!(m.now().since(promoted.at) <= Dur::ms(1), "it stands still there");

    line(
        &mut m,
        "redis-cli --cluster reshard {n4} --cluster-from all --cluster-to {n2.id} --cluster-slots \
         50 --cluster-yes",
    );
    watch(&mut m);
    assert!(
        m.record().iter().any(|e| matches!(e.fact, Fact::ToolEnded { code: 0 })),
        "{:?}",
        m.transcript()
    );
    assert_eq!(m.now(), m.timeline().known_to());
}

#[test]
#[ignore = "slow: .ci/run slow"]
fn waiting_ends_with_a_key_or_at_its_limit() {
    let mut m = play(CLUSTER);
    go(&mut m, 5_000);
    type_keys(&mut m, ":n1> WAIT 5 0\n");
    for _ in 0..30 {
        update(&mut m, Msg::Tick(Dur::ms(16)));
        settle(&mut m);
    }
    assert!(m.playing);
    key(&mut m, KeyCode::Esc);
    assert!(!m.playing);
    assert_note(&m, "Not done after");
    assert!(since(&m) < Dur::secs(6));
    // The console is still open, and the node answers the next command.
    type_keys(&mut m, "n1> ECHO hello\n");
    assert_eq!(m.transcript().last().map(|(.., text)| text.as_str()), Some("\"hello\""));
    type_keys(&mut m, "n1> WAIT 5 0\n");
    assert!(watch(&mut m) < 15, "the longer it takes, the faster it goes");
    assert!((Dur::secs(125)..Dur::secs(128)).contains(&since(&m)), "{}", since(&m));
    // A frozen node cannot answer, so the clock does not run.
    type_keys(&mut m, "pause n2\nn2> PING\n");
    assert!(!m.playing && m.timeline().world().process(HostId(1)) == Process::Paused);
}

/// Changes a run, saves the branch, and checks that the saved scenario meets its expectations.
/// Returns its text.
fn saved(file: &str, lang: Lang, keys: &str, place: &Path) -> String {
    let mut m = play(file);
    m.lang = lang;
    go(&mut m, 3_000);
    type_keys(&mut m, keys);
    line(&mut m, &format!("save {}", place.display()));
    let scenario = load(place).unwrap_or_else(|e| panic!("{file}: {:?}: {e}", m.note));
    let outcome = scenario.run(scenario.seed, Level::Headline);
    let wrong: Vec<String> =
        outcome.verdicts.iter().filter(|v| !v.ok).map(|v| v.to_string()).collect();
    assert!(outcome.ok(), "{file}: {wrong:?}");
    // The saved run is the one that was played.
    let mut alone =
        slotscope::world::World::new(Arc::clone(&scenario.plan), scenario.seed, Level::Headline);
    alone.run_until(SimTime::ZERO + m.now().since(SimTime::ZERO));
    assert_eq!(alone.trace.digest, m.timeline().world().trace.digest, "{file}");
    std::fs::read_to_string(place).expect("it was written")
}

#[test]
#[ignore = "slow: .ci/run slow"]
fn a_saved_branch_expects_its_own_outcome() {
    let dir = tempfile::tempdir().expect("a folder");
    let exact = "tests/fixtures/exact/cluster/chapter-cluster.toml";
    let text = saved(exact, Lang::En, "2K", &dir.path().join("a.toml"));
    assert!(text.contains("# not true in this run:\n# expect."), "{text}");
    assert!(text.contains("\n# expect.cluster-state = { all = \"ok\" }\n"), "{text}");
    assert!(text.contains(": n1 is killed."), "the narrator speaks of another run: {text}");
    let text = saved("@/cluster/sandbox.toml", Lang::Zh, "1K", &dir.path().join("b.toml"));
    assert!(text.contains("# 在这次运行中不成立：\n# expect.no-failover = \"any\"\n"), "{text}");
    assert!(text.contains("\nexpect.failover = { of = \"n1\" }\n"), "{text}");
    saved(SENTINEL, Lang::En, "1K", &dir.path().join("c.toml"));
    // If all nodes are killed, there is no failover, but the saved file must still be a lesson.
    let text = saved("18-automatic-failover", Lang::Zh, "1K2K3K4K5K6K", &dir.path().join("d.toml"));
    assert!(text.contains("[lesson]"));
    // Without actions, the expectations stay as they are.
    let text = saved("@/sentinel/chapter-sentinel.toml", Lang::En, "", &dir.path().join("e.toml"));
    assert!(!text.contains("not so"), "{text}");
}

#[test]
fn the_console_says_when_a_line_does_nothing() {
    let mut m = play(CLUSTER);
    go(&mut m, 1_000);
    line(&mut m, "kill n1");
    for (typed, note) in [
        ("strat n1", "Unknown command `strat`. Did you mean `start`?"),
        ("kill n1", "n1 is already down."),
        ("pause n2 n1", "n1 is not running."),
        ("start-empty n2", "n2 is running. Kill it first."),
    ] {
        line(&mut m, typed);
        assert_eq!(m.note.as_deref(), Some(note));
        assert_eq!(m.timeline().actions().len(), 1, "{typed}");
    }
    line(&mut m, "n2> CONFIG SET maxclients 9");
    let printed = console_lines(&m);
    let expected = ["OK", "(CONFIG SET: without effect in the simulator: `maxclients`)"];
    assert!(printed.ends_with(&expected.map(String::from)), "{printed:?}");
}
