//! After any sequence of actions, settings and undos, the saved file gives the same digest.

mod players;

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::Arc;

use ratatui::crossterm::event::KeyModifiers;
use serde_json::json;

use self::players::{FrontEnd, Page, Player, Terminal, source};

use crate::tui::session::AnyScreen;
use engine::base::{Dur, Rng};
use engine::trace::Level;
use scenario::{Scenario, load};
use testkit::sweep;

const PASSWORD: &str = "hunter2";
const OWN_COMMENT: &str = "# mine";

/// Users' scenarios in all styles of TOML. `redis.conf` is next to them.
const OWN_FILES: [&str; 6] = [
    "# mine 1
title = 'Tables' # mine 2
end = '8s'

# mine 3
[cluster]
form = 'nodes.conf'
config = { cluster-node-timeout = 1000, requirepass = 'hunter2', masterauth = 'hunter2' }

# mine 4
[[step]]
at = '1s'
say = 'n2 is cut off.'
do.cut.from = 'n2' # mine 5

[[step]]
after = { what = 'promoted' }
do.heal = 'all'

# mine 6
[[step]]
at = '8s'
# mine 7
expect.failover = { of = 'n2' } # mine 8
expect.role = { n1 = 'master', n3 = 'master' }
",
    "title = 'Inline lists' # mine 1\r
replication = { replicas = 2 }\r
sentinel = { down-after-milliseconds = 800 }\r
node = [{ name = 'n3', config = { replica-priority = 0 } }]\r
step = [\r
  # mine 2\r
  { at = '2s', do.pause = 'n1', for = '2s' }, { at = '7s', expect.link.n3 = 'up' },\r
  { at = '7s', expect = { role.n2 = 'master' } }, { at = '7s', expect.role.n3 = 'replica' },\r
] # mine 3\r
client = [{ kind = 'app', name = 'app', rate = 10 }]",
    "# mine 1
title.en = 'Dotted keys'
title.zh = '点号分隔的键'
seed = 5 # mine 2
cluster.masters = 3
end = '6s'
cluster.config.cluster-node-timeout = 800 # mine 3
cluster.form = 'nodes.conf'",
    "title = '''Headers
[[step]]'''
[[step]]
at = '1s'
[step.do.cut] # mine 1
from = ['n1']
[cluster.config]
cluster-node-timeout = 900
[[step]]
at = '5s'
[step.expect.failover]
of = 'n1'
[[client]] # mine 2
kind = 'app'
name = 'app'
rate = 10
[step.expect.role]
n2 = 'master'
[cluster]
form = 'nodes.conf'
# mine 3",
    "title = 'With a file' # mine 1
end = '6s'
[replication] # mine 2
replicas = 0
conf-files = ['redis.conf']
[[step]] # mine 3
at = '6s'
expect.role.n1 = 'master'
",
    "title = 'Nothing but nodes'\n[replication]\nreplicas = 2",
];

const BUILT_IN: [&str; 10] = [
    "cluster/sandbox",
    "sentinel/sandbox",
    "cluster/failover",
    "cluster/chapter-cluster",
    "cluster/minority-partition",
    "cluster/rolling-restart",
    "sentinel/chapter-sentinel",
    "sentinel/renamed-command",
    "replication/persistence",
    "incidents/one-address",
];

const SETTINGS: [&str; 8] = [
    "cluster-node-timeout=1200",
    "version=valkey-9.1",
    "appendonly=yes",
    "tls-key-file-pass=hunter2",
    "loss=1%",
    "node.n1.config.hz=20",
    "seed=9",
    "repl-diskless-sync-delay=0",
];

/// `NODE` and `OTHER` are replaced by nodes of the run.
const LINES: [&str; 34] = [
    "kill NODE",
    "kill NODE OTHER",
    "start NODE",
    "start-empty NODE",
    "restart NODE",
    "stop NODE",
    "power-loss NODE",
    "pause NODE",
    "resume NODE",
    "cut NODE",
    "cut NODE to OTHER",
    "heal",
    "heal NODE",
    "slow NODE 30ms",
    "clock NODE -5s",
    "busy NODE 1s",
    "fill-disk NODE",
    "error NODE SET it's \"broken\"",
    "NODE> SET 键 \"a \\\"b\\\"\\n# c\"",
    "NODE> MSET {user.id} 1 {cart} 2",
    "NODE> CONFIG SET masterauth hunter2",
    "NODE> CONFIG REWRITE",
    "NODE> CLUSTER FAILOVER",
    "NODE> REPLICAOF OTHER",
    "NODE> INFO replication",
    "redis-cli --cluster call NODE GET {cart}a",
    "cp NODE:dump.rdb /backup/a.rdb",
    "redis-cli -a hunter2 --raw -p 7000 info | grep role # who is it?",
    "NODE> CLUSTER DELSLOTS {0..9}",
    "NODE> MSET '{1..3}' '#' '|' '>'",
    "NODE> DEBUG SEGFAULT",
    "start n8",
    "redis-server --port 7020 --cluster-enabled yes --hz 20",
    "redis-sentinel --port 26400",
];

fn pick<'a, T>(rng: &mut Rng, all: &'a [T]) -> &'a T {
    &all[rng.below(all.len() as u32) as usize]
}

fn act_at_random(player: &mut dyn Player, rng: &mut Rng) {
    for _ in 0..rng.below(8) {
        player.wait(Dur(rng.below64(1_500_000)));
        let plan = Arc::clone(&player.timeline().world().plan);
        let line = pick(rng, &LINES).replace("NODE", &pick(rng, &plan.nodes).name);
        player.enter(&line.replace("OTHER", &pick(rng, &plan.nodes).name));
        match rng.below(8) {
            0 => player.undo(),
            1 => player.switch_branch(),
            _ => {}
        }
    }
}

/// Saves the run, and checks that the file gives the same run and meets its own expectations.
fn save_and_check(player: &mut dyn Player, file: &Path) -> Result<Scenario, String> {
    player.save(file)?;
    let text = std::fs::read_to_string(file).expect("a text");
    let saved = load(file).map_err(|why| why.to_string())?;
    let outcome = saved.run(saved.seed, Level::Headline);
    let mut shown = player.timeline().clone();
    if outcome.world.now() < shown.now() {
        return Err(format!("it ends too early:\n{text}"));
    }
    shown.seek(outcome.world.now());
    if outcome.world.trace.digest != shown.world().trace.digest {
        return Err(format!("another digest:\n{text}"));
    }
    // A verdict without a line is about a step that still waits, as it does in the player.
    let has_failed = outcome.verdicts.iter().any(|verdict| !verdict.ok && verdict.line > 0);
    if has_failed || !outcome.invariants.iter().all(|result| result.is_ok()) {
        return Err(format!("its run fails:\n{text}"));
    }
    if text.contains(PASSWORD) {
        return Err(format!("it has the password:\n{text}"));
    }
    Ok(saved)
}

/// Plays a scenario and saves it, and then does the same with the saved file.
fn play_and_save_twice(front_end: FrontEnd, original: &Path, rng: &mut Rng) -> Result<(), String> {
    let text = source(original, &[]).text;
    let mut file = original.to_path_buf();
    let folders = [(); 2].map(|()| tempfile::tempdir().expect("a folder"));
    for folder in &folders {
        let settings = Vec::from_iter((0..rng.below(3)).map(|_| *pick(rng, &SETTINGS)));
        let seed = *pick(rng, &[None, Some(1), Some(77)]);
        let mut player = front_end.open(source(&file, &settings), seed);
        act_at_random(&mut *player, rng);
        file = folder.path().join("saved.toml");
        let saved = save_and_check(&mut *player, &file)?.source.text;
        for (start, _) in text.match_indices(OWN_COMMENT) {
            let comment = &text[start..start + OWN_COMMENT.len() + 2];
            if !saved.contains(comment) {
                return Err(format!("`{comment}` is lost:\n{saved}"));
            }
        }
    }
    Ok(())
}

/// The failures of a sweep.
#[derive(Default)]
struct Tally {
    cases: usize,
    failures: Vec<String>,
}

impl Tally {
    fn add<T>(&mut self, case: &str, result: Result<T, String>) {
        self.cases += 1;
        self.failures.extend(result.err().map(|why| format!("== {case}: {why}")));
    }

    #[track_caller]
    fn assert_clean(&self) {
        let Tally { cases, failures } = self;
        println!("{} of {cases} cases fail", failures.len());
        assert!(failures.is_empty(), "{}", failures.join("\n"));
    }
}

#[test]
#[ignore = "slow: .ci/run long"]
fn a_users_file_gives_the_same_run_and_keeps_its_comments() {
    let dir = tempfile::tempdir().expect("a folder");
    let file = dir.path().join("mine.toml");
    let conf = format!("port 6400\nmaxmemory 1gb\nmasterauth {PASSWORD}\n");
    std::fs::write(dir.path().join("redis.conf"), conf).expect("written");
    let mut tally = Tally::default();
    for seed in 0..sweep::choose(6, 60) {
        std::fs::write(&file, OWN_FILES[seed % OWN_FILES.len()]).expect("written");
        for front_end in FrontEnd::ALL {
            let rng = &mut Rng::named(seed as u64, &format!("{front_end:?}"));
            tally.add(&format!("{front_end:?} {seed}"), play_and_save_twice(front_end, &file, rng));
        }
    }
    tally.assert_clean();
}

#[test]
#[ignore = "slow: .ci/run long"]
fn a_built_in_scenario_gives_the_same_run() {
    let mut tally = Tally::default();
    for seed in 0..sweep::choose(2, 20) {
        let name = BUILT_IN[seed % BUILT_IN.len()];
        for front_end in FrontEnd::ALL {
            let rng = &mut Rng::named(seed as u64, &format!("{front_end:?}"));
            let result = play_and_save_twice(front_end, name.as_ref(), rng);
            tally.add(&format!("{front_end:?} {name} {seed}"), result);
        }
    }
    tally.assert_clean();
}

#[test]
#[ignore = "slow: .ci/run long"]
fn an_exercise_gives_the_same_run() {
    let mut tally = Tally::default();
    for (path, scenario) in sweep::every(5, scenario::built_in_lessons()) {
        for front_end in FrontEnd::ALL {
            let dir = tempfile::tempdir().expect("a folder");
            let file = dir.path().join("saved.toml");
            let mut player = front_end.open(source(path.as_ref(), &[]), None);
            player.start_exercise();
            act_at_random(&mut *player, &mut Rng::named(1, &path));
            let mut result = save_and_check(&mut *player, &file).map(drop);
            if scenario.lesson.as_ref().is_some_and(|lesson| lesson.exercise.blind) {
                let is_refused = result.is_err_and(|why| why.contains("give away"));
                result = if is_refused { Ok(()) } else { Err("it is not refused".into()) };
            }
            tally.add(&format!("{front_end:?} {path}"), result);
        }
    }
    tally.assert_clean();
}

#[test]
#[ignore = "slow: .ci/run long"]
fn a_lesson_its_dial_and_its_scripts_give_the_same_runs() {
    let mut tally = Tally::default();
    for (path, scenario) in sweep::every(11, scenario::built_in_lessons()) {
        let dir = tempfile::tempdir().expect("a folder");
        let mut page = Page::open(source(path.as_ref(), &[]), None);
        let mut runs = BTreeSet::new();
        for stop in 1..=40 {
            page.follow(json!({"do": "teach", "stop": stop}));
            for input in [json!({"turn": 0}), json!({"turn": 1}), json!({"choose": 0})] {
                page.follow(json!({"do": "press", "input": input}));
                if runs.insert(format!("{:?}", page.timeline().world().plan)) {
                    let file = dir.path().join(format!("{}.toml", runs.len()));
                    let result = save_and_check(&mut page, &file);
                    if !result.as_ref().is_err_and(|why| why.contains("give away")) {
                        tally.add(&format!("{path}, stop {stop}"), result);
                    }
                }
            }
        }
        let lesson = scenario.lesson.expect("a lesson");
        assert!(runs.len() > usize::from(lesson.dial.is_some()) + lesson.bugs.len(), "{path}");
    }
    tally.assert_clean();
}

#[test]
#[ignore = "slow: .ci/run long"]
fn a_replay_with_a_change_is_saved_with_that_change() {
    let mut tally = Tally::default();
    for front_end in FrontEnd::ALL {
        let dir = tempfile::tempdir().expect("a folder");
        let mut player = front_end.open(source("cluster/sandbox".as_ref(), &[]), None);
        player.wait(Dur::secs(1));
        player.enter("kill n1");
        player.wait(Dur::secs(11));
        player.replay_with_change();
        assert!(player.timeline().world().plan.nodes[0].conf.cluster_node_timeout < 5000);
        player.enter("start n1");
        let saved = save_and_check(&mut *player, &dir.path().join("saved.toml"));
        tally.add(&format!("{front_end:?}"), saved);
    }
    tally.assert_clean();
}

#[test]
fn a_changed_setting_is_saved_with_the_actions() {
    let dir = tempfile::tempdir().expect("a folder");
    let file = dir.path().join("mine.toml");
    std::fs::write(&file, OWN_FILES[0]).expect("written");
    for front_end in FrontEnd::ALL {
        let mut player = front_end.open(source(&file, &["cluster-node-timeout=700"]), None);
        player.enter("kill n1");
        let saved = save_and_check(&mut *player, &dir.path().join(format!("{front_end:?}.toml")));
        let saved = saved.unwrap_or_else(|why| panic!("{why}"));
        assert_eq!(saved.title, "Tables + kill n1");
        assert!(saved.source.text.contains("# mine 3\n[cluster]\n"), "{}", saved.source.text);
    }
}

#[test]
fn a_cut_that_was_healed_does_not_hit_a_later_node() {
    let dir = tempfile::tempdir().expect("a folder");
    let file = dir.path().join("mine.toml");
    std::fs::write(&file, OWN_FILES[3]).expect("written");
    let mut player = FrontEnd::Terminal.open(source(&file, &[]), None);
    for line in ["go 1.1", "heal n1", "start n7", "go 2", "n7> CLUSTER MEET 127.0.0.1 7000"] {
        player.enter(line);
    }
    let saved = save_and_check(&mut *player, &dir.path().join("saved.toml"));
    saved.unwrap_or_else(|why| panic!("{why}"));
}

#[test]
fn each_run_of_a_sweep_is_saved_with_its_setting() {
    let dir = tempfile::tempdir().expect("a folder");
    let file = dir.path().join("mine.toml");
    std::fs::write(&file, OWN_FILES[3]).expect("written");
    let settings = ["cluster-node-timeout=500", "cluster-node-timeout=6000"];
    for (key, timeout) in [('1', 500), ('2', 6000)] {
        let screens = settings.map(|setting| Terminal::open(&source(&file, &[setting]), None).0);
        let [AnyScreen::Run(first), AnyScreen::Run(second)] = screens else { panic!("no runs") };
        let both = first.beside(*second, settings.map(|it| it.parse().expect("a setting")));
        let mut terminal = Terminal(AnyScreen::Run(Box::new(both)));
        terminal.wait(Dur::secs(2));
        terminal.press(key, KeyModifiers::NONE);
        terminal.enter("kill n2");
        let saved = save_and_check(&mut terminal, &dir.path().join(format!("{key}.toml")));
        let saved = saved.unwrap_or_else(|why| panic!("{why}"));
        assert_eq!(saved.plan.nodes[0].conf.cluster_node_timeout, timeout);
    }
}
