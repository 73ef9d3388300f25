//! Lines as tutorials print them: with prompts, comments, pipes and the options of redis-cli.

use serde_json::json;

use super::session::Visitor;
use super::{assert_note, go, line, play, screen, settle};
use crate::tui::Model;
use crate::web::{Session, source};
use engine::base::Dur;

fn sandbox(kind: &str) -> Model {
    let mut model = play(&format!("@/{kind}/sandbox.toml"));
    go(&mut model, 500);
    model
}

fn wait(model: &mut Model, time: Dur) {
    model.seek(model.now() + time);
    settle(model);
}

/// Runs a line, and returns its echo and its output.
fn run(model: &mut Model, typed: &str) -> Vec<String> {
    model.note = None;
    line(model, typed);
    wait(model, Dur::ms(200));
    let all = model.transcript();
    let echo = all.iter().rposition(|(_, is_typed, _)| *is_typed);
    let echo = echo.unwrap_or_else(|| panic!("{typed}: {:?}", model.note));
    all[echo..].iter().map(|(.., text)| text.clone()).collect()
}

#[track_caller]
fn assert_prints(model: &mut Model, typed: &str, text: &str) {
    let output = run(model, typed)[1..].join("\n");
    assert!(output.contains(text), "{typed}: {output} {:?}", model.note);
}

#[test]
fn a_session_of_redis_cli_is_pasted_with_its_prompts() {
    let mut model = sandbox("cluster");
    line(&mut model, "$ valkey-cli -c -p 7000 -a secret");
    assert_prints(
        &mut model,
        "redis 127.0.0.1:7000> set foo '# |' # n3 has it",
        "redis-cli asked n3",
    );
    assert_prints(&mut model, "localhost:7001> get foo", "\"# |\"");
    line(&mut model, "exit");
    assert!(!model.quit);
    assert_prints(&mut model, "127.0.0.1:7000> get foo", "MOVED");
    assert_eq!(run(&mut model, "redis-cli --raw -p 7002 get foo")[1..], ["# |"]);
    line(&mut model, "exit");
    assert!(model.quit);
}

#[test]
fn a_password_behind_a_prompt_or_a_backslash_is_replaced() {
    let mut user = Visitor::new((120, 36));
    user.enter("redis 127.0.0.1:7000> AUTH hunter2").wait(0.3).sees("AUTH stand-in-1");
    user.enter("AUTH \\").enter("hunter3").wait(0.3).sees("AUTH stand-in-2");
    user.enter("watch 'redis-cli -p 7000 -a hunter4 ping'").wait(0.3).sees("PONG");
    for _ in 0..4 {
        user.press(ratatui::crossterm::event::KeyCode::Up).sees_no("hunter");
    }
}

#[test]
fn ranges_and_pipes_are_shown_as_they_were_typed() {
    let mut model = sandbox("cluster");
    for typed in ["redis-cli -p 7000 cluster delslots {0..5460}", "n1> cluster addslots {0..5460}"]
    {
        assert_eq!(run(&mut model, typed), [typed, "OK"]);
    }
    let typed = "redis-cli -p 7001 cluster nodes | grep slave | wc -l";
    assert_eq!(run(&mut model, typed), [typed, "3"]);
    assert_eq!(run(&mut model, "info | grep nothing")[1..], ["(no output)"]);
    assert_prints(&mut model, "n1> get foo | grep bar", "(error) MOVED");
    assert_prints(&mut model, "watch -n1 redis-cli -p 7000 cluster info", "it has run once");
}

#[test]
fn the_lines_of_a_link_give_the_same_output() {
    let enter = |lines: &[String]| {
        let source = source(&json!({"name": "sentinel/sandbox"})).expect("a sandbox");
        let mut page = Session::open(source, None).expect("a scenario");
        let mut ask = |request| page.ask(&request).unwrap_or_else(|why| panic!("{request}: {why}"));
        while ask(json!({"do": "work"}))["formed"] != true {}
        for (number, line) in lines.iter().enumerate() {
            ask(json!({"do": "line", "t": (number + 1) * 100_000, "line": line}));
        }
        let actions: Vec<(u64, String)> =
            serde_json::from_value(ask(json!({"do": "info"}))["actions"].take()).expect("pairs");
        let linked = Vec::from_iter(actions.into_iter().map(|(_, line)| line));
        (linked, ask(json!({"do": "console", "t": 2_000_000})))
    };
    let typed = [
        "redis-cli rpush l '{1..2}' {3..4} '#x' '&&' 'a|head' '>' '$(a)' '|' 中",
        "rpush l # | head",
        "watch redis-cli --raw lrange l 0 -1 | grep -v 4",
        "redis-cli -p 6380 debug segfault",
    ];
    let (linked, output) = enter(&typed.map(String::from));
    assert!(output.to_string().contains("(integer) 13"), "{output}");
    assert_eq!(enter(&linked).1, output);
}

#[test]
fn a_reshard_asks_its_questions_while_other_commands_run() {
    let mut model = sandbox("cluster");
    assert_prints(&mut model, "redis-cli --cluster reshard 127.0.0.1:7000", "How many slots");
    assert_prints(&mut model, "4", "Which node receives them?");
    let id = run(&mut model, "redis-cli --raw -p 7000 cluster myid").remove(1);
    assert_prints(&mut model, &id, "Source node #1?");
    assert_prints(&mut model, "n2", "Source node #2?");
    line(&mut model, "done");
    wait(&mut model, Dur::secs(3));
    assert_prints(&mut model, "cluster nodes | grep myself", "0-5464");
    line(&mut model, "all");
    assert_note(&model, "Unknown command `all`");
}

#[test]
fn debug_segfault_causes_a_failover_that_the_logs_show() {
    let mut model = sandbox("cluster");
    let typed = "redis-cli -p 7002 debug segfault";
    assert_eq!(run(&mut model, typed), [typed, "Error: Server closed the connection"]);
    assert_prints(&mut model, typed, "Connection refused");
    wait(&mut model, Dur::secs(10));
    assert_prints(&mut model, "tail -f /var/log/7005/redis.log", "Failover election won");
    assert_eq!(run(&mut model, "grep -c 'election won' redis.log")[1..], ["0"]);

    let mut elsewhere = play(super::CHAPTER);
    assert_prints(&mut elsewhere, typed, "the sandboxes allow DEBUG");
}

#[test]
fn the_sentinels_answer_on_the_ports_of_the_tutorial() {
    let mut model = sandbox("sentinel");
    line(&mut model, "redis-cli -p 5001");
    assert_note(&model, "Commands now go to s2");
    assert_prints(&mut model, "sentinel master other", "the master is named mymaster here");
    line(&mut model, "redis-cli -p 6379 DEBUG sleep 30");
    wait(&mut model, Dur::secs(12));
    let reply = run(&mut model, "127.0.0.1:5000> SENTINEL get-master-addr-by-name mymaster");
    assert!(reply[2].contains("\"638"), "{reply:?}");
    assert_prints(&mut model, "cat sentinel.log | grep switch", "+switch-master mymaster");
}

#[test]
fn a_line_that_cannot_work_says_why() {
    let mut model = sandbox("cluster");
    for (typed, answer) in [
        ("ps aux | grep redis", "`ps` is a shell command"),
        ("./start-all.sh", "is a shell command"),
        ("tail -f nodes.conf", "`tail` is a shell command"),
        ("watch -n 1 date", "`watch` is a shell command"),
        ("PORT=7000", "is a shell command"),
        ("cal", "Unknown command `cal`. `help`"),
        ("redis-cli -c -p 30001", "Nodes: n1 127.0.0.1:7000, n2 :7001"),
        ("redis-cli --cluster del-node n1 `<node-id>`", "Replace `<node-id>`"),
        ("cluster nodes | awk '{print $1}'", "no shell for `awk`"),
    ] {
        line(&mut model, typed);
        assert_note(&model, answer);
    }
    assert!(model.timeline().actions().is_empty());
    assert_prints(&mut model, &format!("n4> cluster replicate {}", "a".repeat(40)), "its own ids");
    assert_prints(&mut model, "redis-cli ping", "Nodes: n1 127.0.0.1:7000");
}

#[test]
fn a_balanced_cluster_is_no_problem() {
    let mut model = sandbox("cluster");
    assert_prints(
        &mut model,
        "redis-cli --cluster rebalance n1 | tail -1",
        "No rebalancing needed",
    );
    assert!(!screen(&model).contains("reports a problem"), "{}", screen(&model));
}
