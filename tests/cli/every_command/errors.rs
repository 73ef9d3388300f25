//! Errors in scenarios have one form and are translated, but the language never reaches a run.

use std::fs;
use std::path::Path;

use slotscope::scenario;
use unicode_width::UnicodeWidthStr as _;

use crate::support::english::english_in;
use crate::support::program::{Output, output, program};

const CLUSTER: &str = "
title = 't'
[cluster]
";
const SENTINELS: &str = "
title = 't'
[replication]
[sentinel]
";
const CLIENT: &str = "
title = 't'
[cluster]
[[client]]
kind = 'app'
";
const STEP: &str = "
title = 't'
[cluster]
[[step]]
at = '1s'
";
const CONF_FILE: &str = "
title = 't'
[replication]
conf-files = ";

const FILES: [(&str, &str); 6] = [
    ("value.conf", "appendonly maybe\n"),
    ("name.conf", "apendonly yes\n"),
    ("quote.conf", "logfile \"x\n"),
    ("include.conf", "include gone.conf\n"),
    ("cluster.conf", "cluster-enabled yes\n"),
    ("sentinel.conf", "sentinel monitor m 127.0.0.1 7000 0\n"),
];

/// The start of a scenario, the lines with its only mistake, and a part of the English error.
const BROKEN: &[(&str, &str, &str)] = &[
    ("", "[cluster]", "s.toml: the scenario has no title"),
    ("", "title = 't'", "has no [cluster] or [replication] table"),
    ("", "title = 3\n[cluster]", "1:9: expected a string in quotes, found a number"),
    ("", "title = 't\n[cluster]", "this string is not closed"),
    ("", "title = 't'\n[cluster", "a bracket is not closed"),
    ("", "title = 't'\ntitle = 'u'", "duplicate key"),
    ("", "title = 't'\nseed = 007", "unexpected leading zero"),
    ("", "title = 't'\nend = 5\n[cluster]", "write `\"5ms\"` or `\"5s\"`"),
    ("", "title = 't'\nend = 'soon'\n[cluster]", "`soon` is not a duration"),
    ("", "title = 't'\nbreaks = ['epoch-grow']\n[cluster]", "did you mean `epoch-grows`?"),
    (CLUSTER, "form = none", "this value needs quotes"),
    (CLUSTER, "form = 'by hand'", "choose from redis-cli"),
    (CLUSTER, "master = 3", "did you mean `masters`?"),
    (CLUSTER, "masters ＝ 3", "replace U+FF1D (full-width equals sign) with `=`"),
    (CLUSTER, "masters = 2", "at least 3 masters"),
    (CLUSTER, "formations = 150", "`formations` must be between 0 and 64"),
    (CLUSTER, "ips = 'here'", "`here` is not an IP address"),
    (CLUSTER, "ips = ['10.0.0.1', '10.0.0.2']", "`ips` has 2 addresses for 6 nodes"),
    (CLUSTER, "version = 'latest'", "there is no version `latest`"),
    (CLUSTER, "rules = { 'election.delay' = 'soon' }", "not `soon`"),
    (CLUSTER, "config = { port = 7000 }", "are both 127.0.0.1:7000"),
    (CLUSTER, "config = { apendonly = true }", "did you mean `appendonly`?"),
    (CLUSTER, "config = { appendfsync = 'often' }", "one of everysec, always, no"),
    (CLUSTER, "config = { repl-timeout = '1500ms' }", "not a whole number of seconds"),
    (CLUSTER, "[step]", "write `[[step]]`"),
    (CLUSTER, "[network]\nloss = '90%'", "at most 50%"),
    (CLUSTER, "[network]\nlatency = { p90 = '1ms' }", "missing key `p50`"),
    (CLUSTER, "[[node]]\nname = 'x'", "`extra = true`"),
    (CLUSTER, "[sentinel]", "[sentinel] needs a [replication] table"),
    (SENTINELS, "failover-timeout = '1500us'", "not a whole number of milliseconds"),
    (SENTINELS, "conf-files = ['sentinel.conf']", "Quorum must be 1 or greater"),
    (SENTINELS, "base-port = 7000", "n1 and s1 have the same address"),
    (CLIENT, "wait = { replicas = 0 }", "to turn WAIT off, remove `wait`"),
    (CLIENT, "workers = 2\nrate = 5", "`rate` cannot be used with `workers`"),
    (CLIENT, "key = 'k'", "a client of kind `app` does not take `key`"),
    (CLIENT, "library = 'mine'", "there is no library `mine`"),
    (STEP, "", "the step does nothing"),
    (STEP, "do.kill = 'n9'", "choose from n1, n2"),
    (STEP, "do.kill = n1", "this value needs quotes"),
    (STEP, "do.kill = 'zone:a'", "the scenario has no zone"),
    (STEP, "do.busy = { node = 'n1' }", "add it, for example `time = \"3s\"`"),
    (STEP, "do.command = { node = 'n1', run = 'GET \"k' }", "unbalanced quotes"),
    (STEP, "do.redis-cli.run = '--cluster check'", "Wrong number of arguments"),
    (STEP, "do.redis-cli.run = '--cluster chek n1'", "Unknown --cluster subcommand"),
    (STEP, "do.redis-cli.run = '--cluster check n1 --fast'", "Unrecognized option"),
    (STEP, "do.redis-cli.run = '-h n1'", "is not interactive"),
    (STEP, "expect.role.n1 = 'leader'", "`leader` is not a role"),
    (STEP, "expect.writes.lost = 'few'", "`few` is not a condition"),
    (STEP, "expect.happened.what = 'promotd'", "did you mean `promoted`?"),
    (CONF_FILE, "['gone.conf']", "gone.conf: cannot be read: No such file or directory"),
    (CONF_FILE, "['name。conf']", "replace U+3002 (ideographic full stop) with `.`"),
    (CONF_FILE, "['value.conf']", "value.conf:1:12: argument must be 'yes' or 'no'"),
    (CONF_FILE, "['name.conf']", "did you mean `appendonly`?"),
    (CONF_FILE, "['quote.conf']", "close the quote"),
    (CONF_FILE, "['include.conf']", "copy it into the folder"),
    (CONF_FILE, "['cluster.conf']", "cluster.conf enables cluster mode"),
    ("", COMPOSE, "`slotscope new --from s.toml`"),
    ("", NODES, "`slotscope new --from s.toml`"),
    ("", "{\"services\": {}}", "this is a compose file, not a scenario"),
    ("", "{\n  \"masters\": 3\n}", "this is JSON, not a scenario"),
    ("", "kind: StatefulSet\nspec:\n  replicas: 6", "this is YAML, not a scenario"),
    ("", "port 7000\ncluster-enabled yes", "this is a redis.conf, not a scenario"),
    ("", "1:M 20 Dec 2026 10:00:00.000 * Ready", "`slotscope ingest`"),
];

const COMPOSE: &str = "
services:
  redis:
    image: redis
    ports:
      - 6379:6379
";
const NODES: &str = "1111111111111111111111111111111111111111 10.0.0.1:7000@17000 myself,master - \
                     0 0 1 connected 0-16383\n";

/// Runs a command on `s.toml`, which has this text.
fn on_text(dir: &Path, text: &str, args: &[&str], columns: &str) -> Output {
    fs::write(dir.join("s.toml"), text).expect("a file");
    output(program(args).arg("s.toml").current_dir(dir).env("COLUMNS", columns))
}

#[test]
fn each_mistake_gets_one_error_in_either_language() {
    let dir = tempfile::tempdir().expect("a folder");
    for (name, text) in FILES {
        fs::write(dir.path().join(name), text).expect("a file");
    }
    let mut wrong = Vec::new();
    for (start, mistake, wanted) in BROKEN {
        let text = format!("{start}{mistake}\n");
        let en = on_text(dir.path(), &text, &["run"], "1000");
        if en.code != Some(2) || en.err.matches("error: ").count() != 1 || !en.err.contains(wanted)
        {
            wrong.push(format!("{mistake}: wanted only `{wanted}`:\n{}", en.err));
        }
        let zh = on_text(dir.path(), &text, &["run", "--lang", "zh"], "80").err;
        let is_excerpt = |line: &&str| line.starts_with("  | ");
        let prose: Vec<&str> = zh.lines().filter(|line| !is_excerpt(line)).collect();
        let fits = zh.lines().all(|line| line.width() <= 80);
        let is_chinese = zh.starts_with("错误：") && english_in(&prose.join("\n")).is_empty();
        // The punctuation of a Chinese message must not be taken for the user's mistake.
        let blames_the_same = zh.matches("U+").count() == en.err.matches("U+").count();
        if !is_chinese || !fits || !blames_the_same {
            wrong.push(format!("{mistake}:\n{zh}"));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn all_commands_show_an_error_alike() {
    let dir = tempfile::tempdir().expect("a folder");
    let text = "title = 't'\ncluster = { hosts = ['主机'], master = 3 }\n";
    let expected = [
        "error: s.toml:2:29: unknown key `master`",
        "  | cluster = { hosts = ['主机'], master = 3 }",
        "  |                               ^^^^^^",
        "  help: did you mean `masters`?",
    ];
    for command in [&["run"][..], &["explain"], &["lab"], &["hunt"], &["run", "--set", "seed=2"]] {
        let output = on_text(dir.path(), text, command, "80");
        assert_eq!(output.err.lines().collect::<Vec<_>>(), expected, "{command:?}");
    }
    let errors = scenario::parse("s.toml", text, Path::new("")).expect_err("an unknown key");
    assert_eq!(errors.fancy(false, 80), expected.join("\n"));
    assert!(errors.fancy(true, 80).contains("\x1b[31m"));
}

#[test]
fn a_duration_means_the_same_as_its_number() {
    let plan = |node_timeout: &str, repl_timeout: &str, down_after: &str| {
        let text = format!(
            "
title = 't'
[replication]
config.cluster-node-timeout = {node_timeout}
config.repl-timeout = {repl_timeout}
[sentinel]
down-after-milliseconds = {down_after}
"
        );
        let read = scenario::parse("t", &text, Path::new(""));
        format!("{:?}", read.unwrap_or_else(|e| panic!("{e}")).plan)
    };
    assert_eq!(plan("'1.5s'", "'2m'", "'5s'"), plan("1500", "120", "5000"));
    assert!(slotscope::params::parse_conf("f", "cluster-node-timeout 5s").is_err());
}

/// x saves a key in database 1, so that n1 cannot start with its dump.
const REFUSED_START: &str = r#"
title = "t"
end = "3s"
cluster = { masters = 3, replicas-per-master = 0, form = "nodes.conf" }
node = [{ name = "x", extra = true, config = { cluster-enabled = false } }]
step = [
    { at = "0s", do.start = "x" },
    { at = "1s", do.redis-cli.run = "-h x -n 1 SET k v" },
    { at = "1500ms", do.command = { node = "x", run = "SAVE" } },
    { at = "2s", do.kill = "n1" },
    { at = "2s", do.copy = { from = "x:dump.rdb", to = "n1:dump.rdb" } },
    { at = "2s", do.start = "n1" },
]
"#;

const REFUSED_COMMANDS: &str = r#"
title = "t"
end = "2s"
replication.config = { maxmemory-policy = "allkeys-lru" }
sentinel = {}
step = [
    { at = "1s", do.command = { node = "n1", run = "CONFIG SET repl-timeout 5s" } },
    { at = "1s", do.command = { node = "n1", run = "CONFIG SET nothing 1" } },
    { at = "1s", do.command = { node = "s1", run = "SENTINEL SET mymaster quorum few" } },
    { at = "1s", do.redis-cli.run = "--cluster check n1" },
    { at = "1s", do.redis-cli.run = "-h n1 CONFIG SET appendonly maybe" },
    { at = "1s", do.redis-cli.run = "-h 127.0.0.1 -p 1 PING" },
    { at = "1s", do.copy = { from = "/none.rdb", to = "n2:dump.rdb" } },
]
"#;

#[test]
fn refusals_in_a_run_do_not_depend_on_the_language() {
    let commands = ["CONFIG SET failed", "Invalid argument", "not configured as a cluster node"];
    for (text, refusals) in
        [(REFUSED_START, &["different than DB 0"][..]), (REFUSED_COMMANDS, &commands)]
    {
        let [en, zh] = ["en", "zh"].map(|lang| {
            let dir = tempfile::tempdir().expect("a folder");
            let args =
                ["run", "--format", "json", "--trace", "trace", "--log", ".", "--lang", lang];
            let json = on_text(dir.path(), text, &args, "80");
            assert!(json.out.contains("\"digest\""), "{json:?}");
            let read = |name: &str| fs::read_to_string(dir.path().join(name)).expect("written");
            [json.out, read("trace"), read("n1.log")].concat()
        });
        for refusal in refusals {
            assert!(en.contains(refusal), "no `{refusal}` in\n{en}");
        }
        assert!(en == zh, "the run differs in Chinese:\n{zh}");
    }
}

#[test]
fn notes_in_json_are_english() {
    let dir = tempfile::tempdir().expect("a folder");
    for command in [&["lab", "--trials", "1"][..], &["explain"]] {
        let args = [command, &["--format", "json", "--lang", "zh"]].concat();
        let output = on_text(dir.path(), REFUSED_COMMANDS, &args, "80");
        assert!(output.out.starts_with('{') && output.out.is_ascii(), "{command:?}: {output:?}");
    }
}
