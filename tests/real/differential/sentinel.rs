//! Sends the same commands to real sentinels on loopback and to simulated ones: before and after a
//! failover, after SENTINEL FAILOVER, with dead sentinels, and after changes to the configuration.
//! Field names, their order and all values except times and ids must match, errors byte for byte.
//!
//! The setup determines the leader and the new master: s0 has a quorum of 1 and needs no other
//! sentinel to start, and r1 has the better priority.

use std::sync::Arc;
use std::time::{Duration, Instant};

use slotscope::base::Dur;
use slotscope::params::{Config, Source, parse_sentinel_conf};
use slotscope::redis_output::parse_info;
use slotscope::resp::{Protocol, ReplyReader, Value};
use slotscope::trace::Level;
use slotscope::world::World;
use slotscope::world::plan::{Action, NodeSpec, Plan};

use super::real::{self, Directives, Servers};
use super::shape::{self, Identity, Names};
use super::{POLL_MS, REAL, SIM};
use crate::support::{SETTINGS, ask_when_free, skip};

/// Data nodes first, then sentinels.
const NODES: [&str; 6] = ["m", "r1", "r2", "s0", "s1", "s2"];
const SENTINELS: [usize; 3] = [3, 4, 5];
/// Maximum time to reach a state, on either side. Enough for two failovers, in case the first
/// fails.
const PATIENCE: Duration = Duration::from_secs(25);
/// Maximum time until two views match. Votes expire after 5 s, and a new master's run id is known
/// within 10 s.
const SETTLING: Duration = Duration::from_secs(12);
/// Total time to wait for views that never match, so that a failing test ends soon.
const SETTLING_ALL: Duration = Duration::from_secs(24);
/// Maximum time of the whole comparison, which takes about 30 s.
const TOTAL_TIMEOUT: Duration = Duration::from_secs(90);

struct Both {
    real: Servers,
    sim: World,
    ports: Vec<u16>,
    names: [Names; 2],
    protocol: Protocol,
    differences: Vec<String>,
    compared: usize,
    /// Time spent waiting for views that never matched.
    wasted: Duration,
    begin: Instant,
}

/// Returns the extra directives of a data node.
fn data_node_directives(n: usize, ports: &[u16]) -> Directives {
    let mut out = Vec::new();
    if n > 0 {
        out.push(("replicaof", vec!["127.0.0.1".into(), ports[0].to_string()]));
        out.push(("replica-priority", vec![(n * 10).to_string()]));
    }
    out
}

/// Returns the configuration of a sentinel. With down-after-milliseconds at 1000, a new master
/// sometimes seems down for a moment, which causes another failover.
fn file(n: usize, ports: &[u16]) -> String {
    let (quorum, down_after) = if n == SENTINELS[0] { (1, 2000) } else { (2, 4000) };
    format!(
        r#"
        port {}
        bind 127.0.0.1
        sentinel monitor mymaster 127.0.0.1 {} {quorum}
        sentinel down-after-milliseconds mymaster {down_after}
        sentinel failover-timeout mymaster 4000
        "#,
        ports[n], ports[0]
    )
}

fn simulated(ports: &[u16]) -> World {
    let node = |(n, name): (usize, &&str)| {
        let (conf, sentinel) = if SENTINELS.contains(&n) {
            let read = parse_sentinel_conf("sentinel.conf", file(n, ports)).expect("a right file");
            (read.config, read.sentinel.map(Arc::new))
        } else {
            let mut conf = Config::default();
            for (name, value) in SETTINGS {
                conf.set(name, &[value], Source::File).expect("a directive of Redis");
            }
            for (name, values) in data_node_directives(n, ports) {
                let values: Vec<&str> = values.iter().map(String::as_str).collect();
                conf.set(name, &values, Source::File).expect("a directive of Redis");
            }
            conf.port = ports[n];
            (conf, None)
        };
        NodeSpec { sentinel, ..NodeSpec::new(*name, conf) }
    };
    let plan = Plan::new("sentinels", NODES.iter().enumerate().map(node).collect());
    let mut world = World::new(Arc::new(plan), 1, Level::Headline);
    for name in NODES {
        world.act(&Action::Start { node: name.into(), wipe: false });
    }
    world
}

impl Both {
    fn start() -> Both {
        let ports = real::free_ports(NODES.len());
        let data: Vec<_> = (0..3).map(|n| (ports[n], data_node_directives(n, &ports))).collect();
        let files: Vec<_> = SENTINELS.iter().map(|&n| (ports[n], file(n, &ports))).collect();
        let mut both = Both {
            real: Servers::with_sentinels(&data, &files),
            sim: simulated(&ports),
            ports,
            names: Default::default(),
            protocol: Protocol::Resp2,
            differences: Vec::new(),
            compared: 0,
            wasted: Duration::ZERO,
            begin: Instant::now(),
        };
        for n in SENTINELS {
            let known = |row: &[(String, String)]| {
                value(row, "num-slaves") == "2" && value(row, "num-other-sentinels") == "2"
            };
            both.until(n, "SENTINEL MASTER mymaster", &|v| known(&rows(v)[0]));
            both.until(n, "SENTINEL REPLICAS mymaster", &|v| {
                rows(v)
                    .iter()
                    .all(|r| value(r, "flags") == "slave" && value(r, "master-link-status") == "ok")
            });
            both.until(n, "SENTINEL SENTINELS mymaster", &|v| {
                rows(v).iter().all(|r| value(r, "flags") == "sentinel")
            });
        }
        both.learn_names();
        both
    }

    /// Asks all nodes for their ids. Data nodes have run ids, sentinels have their own.
    fn learn_names(&mut self) {
        for side in [REAL, SIM] {
            let name = |both: &mut Both, n: usize| {
                let id = if SENTINELS.contains(&n) {
                    both.raw(side, n, &["SENTINEL", "MYID"]).as_str().expect("an id").to_string()
                } else {
                    let info = both.raw(side, n, &["INFO", "server"]);
                    let info = parse_info(info.as_str().expect("a text")).expect("INFO");
                    info[0].get("run_id").expect("a run id").to_string()
                };
                Identity { role: NODES[n].to_string(), id, port: both.ports[n] }
            };
            self.names[side].nodes = (0..NODES.len()).map(|n| name(self, n)).collect();
        }
    }

    fn raw(&mut self, side: usize, n: usize, words: &[&str]) -> Value {
        if side == REAL {
            return self.real.ask(n, words);
        }
        let mut reader = ReplyReader::default();
        reader.feed(&ask_when_free(&mut self.sim, n, words).to_bytes(self.protocol));
        reader.next_reply().expect("a reply").expect("a whole reply")
    }

    /// Sends a line in which `{name:port}` is a node's port, `{name}` its id and `""` an empty
    /// word.
    fn ask(&mut self, side: usize, n: usize, line: &str) -> Value {
        let fill = |word| self.names[side].fill_in(if word == "\"\"" { "" } else { word });
        let words: Vec<String> = line.split(' ').map(fill).collect();
        let words: Vec<&str> = words.iter().map(String::as_str).collect();
        self.raw(side, n, &words)
    }

    fn advance(&mut self, ms: u64) {
        std::thread::sleep(Duration::from_millis(ms));
        self.sim.run_for(Dur::ms(ms));
    }

    fn kill(&mut self, n: usize) {
        self.real.kill(n);
        self.sim.act(&Action::Kill { node: NODES[n].into() });
    }

    /// Waits until the reply to a line meets a condition, on both sides.
    fn until(&mut self, n: usize, line: &str, done: &dyn Fn(&Value) -> bool) {
        let begin = Instant::now();
        let mut ready = [false; 2];
        loop {
            for side in [REAL, SIM] {
                // Each side only has to reach the state once.
                ready[side] = ready[side] || done(&self.ask(side, n, line));
            }
            if ready == [true; 2] {
                return;
            }
            assert!(
                begin.elapsed() < PATIENCE,
                "{}> {line} does not come (real, sim: {ready:?})",
                NODES[n]
            );
            self.advance(POLL_MS);
        }
    }

    fn record(&mut self, n: usize, line: &str, answers: [String; 2]) {
        assert!(
            self.begin.elapsed() < TOTAL_TIMEOUT,
            "too slow at {line}: {}",
            self.differences.join("\n")
        );
        self.compared += 1;
        let [real, sim] = answers;
        if real != sim {
            self.differences.push(format!("{}> {line}\n  real: {real}\n  sim:  {sim}", NODES[n]));
        }
    }

    fn answers(
        &mut self,
        n: usize,
        line: &str,
        shape: fn(&Names, &Value) -> String,
    ) -> [String; 2] {
        [REAL, SIM].map(|side| {
            let value = self.ask(side, n, line);
            match &value {
                Value::Error(_) => self.names[side].value(&value),
                _ => shape(&self.names[side], &value),
            }
        })
    }

    /// Repeats a command until the replies match.
    fn compare_until_equal(&mut self, n: usize, line: &str, shape: fn(&Names, &Value) -> String) {
        let begin = Instant::now();
        let mut answers = self.answers(n, line, shape);
        let patience = SETTLING.min(SETTLING_ALL.saturating_sub(self.wasted));
        while answers[REAL] != answers[SIM] && begin.elapsed() < patience {
            self.advance(POLL_MS);
            answers = self.answers(n, line, shape);
        }
        if answers[REAL] != answers[SIM] {
            self.wasted += begin.elapsed();
        }
        self.record(n, line, answers);
    }

    /// Compares the replies to each line, except for ids and ports.
    fn compare_lines(&mut self, n: usize, lines: &[&str]) {
        for line in lines {
            let answers = self.answers(n, line, Names::value);
            self.record(n, line, answers);
        }
    }

    /// Compares everything that a sentinel reports.
    fn compare_views(&mut self, n: usize) {
        for what in [
            "MASTERS",
            "MASTER mymaster",
            "REPLICAS mymaster",
            "SLAVES mymaster",
            "SENTINELS mymaster",
        ] {
            self.compare_until_equal(n, &format!("SENTINEL {what}"), instances);
        }
        for what in
            ["INFO", "INFO sentinel", "INFO all", "INFO server clients", "INFO default nonsense"]
        {
            self.compare_until_equal(n, what, info);
        }
        self.compare_until_equal(n, "SENTINEL INFO-CACHE mymaster nobody", cache);
        let lines = [
            "SENTINEL GET-MASTER-ADDR-BY-NAME mymaster",
            "SENTINEL GET-MASTER-ADDR-BY-NAME nobody",
            "SENTINEL CKQUORUM mymaster",
            "SENTINEL MYID",
            "SENTINEL CONFIG GET *",
            "SENTINEL CONFIG GET announce-*",
            "SENTINEL CONFIG GET nonsense",
            "SENTINEL PENDING-SCRIPTS",
            "SENTINEL DEBUG",
            "SENTINEL IS-MASTER-DOWN-BY-ADDR 127.0.0.1 {m:port} 0 *",
            "SENTINEL IS-MASTER-DOWN-BY-ADDR 127.0.0.1 {r1:port} 0 *",
            "SENTINEL IS-MASTER-DOWN-BY-ADDR 127.0.0.1 1 0 *",
            "PING",
        ];
        for line in lines {
            self.compare_until_equal(n, line, Names::value);
        }
        self.compare_until_equal(n, "ROLE", role);
    }
}

// ---- shapes -------------------------------------------------------------------------------------

/// Fields that are times or change with traffic.
const VOLATILE_FIELDS: [&str; 11] = [
    "link-pending-commands",
    "last-ping-sent",
    "last-ok-ping-reply",
    "last-ping-reply",
    "s-down-time",
    "o-down-time",
    "info-refresh",
    "role-reported-time",
    "last-hello-message",
    "slave-repl-offset",
    "master-link-down-time",
];

/// Returns the fields of each instance in a reply, which has a list of instances or a single one.
fn rows(value: &Value) -> Vec<Vec<(String, String)>> {
    let text = |v: &Value| v.as_str().unwrap_or_else(|| panic!("not a text: {v:?}")).to_string();
    let row =
        |pairs: Vec<(&Value, &Value)>| pairs.iter().map(|(k, v)| (text(k), text(v))).collect();
    let pairs = |v: &Value| -> Option<Vec<(String, String)>> {
        match v {
            Value::Map(pairs) => Some(row(pairs.iter().map(|(k, v)| (k, v)).collect())),
            Value::Array(items)
                if !items.is_empty() && items.iter().all(|i| i.as_str().is_some()) =>
            {
                Some(row(items.chunks(2).map(|pair| (&pair[0], &pair[1])).collect()))
            }
            _ => None,
        }
    };
    match pairs(value) {
        Some(one) => vec![one],
        None => value
            .as_array()
            .expect("a list")
            .iter()
            .map(|v| pairs(v).expect("an instance"))
            .collect(),
    }
}

fn value<'a>(row: &'a [(String, String)], name: &str) -> &'a str {
    row.iter().find(|(k, _)| k == name).map_or("", |(_, v)| v)
}

/// Formats instances with all fields in order. Redis lists instances in hash table order, so they
/// are sorted by name.
fn instances(names: &Names, v: &Value) -> String {
    let kind = match v {
        Value::Map(_) => "map",
        Value::Array(items) if matches!(items.first(), Some(Value::Map(_))) => "maps",
        _ => "arrays",
    };
    let mut out: Vec<String> = rows(v)
        .iter()
        .map(|row| {
            let field = |(name, value): &(String, String)| {
                if VOLATILE_FIELDS.contains(&name.as_str()) {
                    let number: i64 = value.parse().unwrap_or_else(|_| panic!("{name} is {value}"));
                    // Zero has a meaning: no PING is pending, INFO was never received, or the link
                    // is up.
                    return match name.as_str() {
                        "master-link-down-time" => format!("{name}={}", number.signum()),
                        "info-refresh" => {
                            format!("{name}={}", if number == 0 { "never" } else { "*" })
                        }
                        _ => format!("{name}=*"),
                    };
                }
                format!("{name}={}", names.plain(value))
            };
            row.iter().map(field).collect::<Vec<_>>().join(" ")
        })
        .collect();
    out.sort();
    format!("{kind}: {}", out.join("\n        "))
}

/// Fields of INFO that depend on the process or the moment, in addition to those of data nodes.
const OWN: [&str; 3] = ["uptime_in_days", "hz", "connected_clients"];

/// Fields in the section Stats that the simulator counts.
const COUNTED: [&str; 4] = [
    "total_connections_received",
    "total_commands_processed",
    "pubsub_channels",
    "pubsub_patterns",
];

/// Formats INFO with all sections and fields in order.
fn info(names: &Names, v: &Value) -> String {
    let sections = parse_info(v.as_str().expect("a text")).unwrap_or_else(|e| panic!("{e}"));
    let mut out = String::new();
    // Masters are numbered in hash table order, so they are sorted by name.
    let mut masters: Vec<String> = Vec::new();
    for section in &sections {
        out += &format!("# {}\n", section.title);
        for (name, value) in &section.fields {
            // The simulator counts these only partly or not at all.
            if section.title == "CPU"
                || section.title == "Stats" && !COUNTED.contains(&name.as_str())
            {
                continue;
            }
            let own = OWN.iter().chain(shape::OWN).any(|own| own == name);
            let value = if own { "*".to_string() } else { names.plain(value) };
            if name.strip_prefix("master").is_some_and(|n| n.parse::<u32>().is_ok()) {
                masters.push(value);
            } else {
                out += &format!("{name}:{value}\n");
            }
        }
    }
    masters.sort();
    out + &masters.join("\n")
}

/// Formats ROLE, sorted by name.
fn role(names: &Names, v: &Value) -> String {
    let mut v = v.clone();
    if let Value::Array(parts) = &mut v
        && let Some(Value::Array(masters)) = parts.get_mut(1)
    {
        masters.sort_by_key(ToString::to_string);
    }
    names.value(&v)
}

/// Formats INFO-CACHE: instances, number of entries, and whether there is a text.
fn cache(_: &Names, v: &Value) -> String {
    let entry = |v: &Value| match v.as_array() {
        Some([Value::Int(_), Value::Bulk(text)]) => {
            let text = String::from_utf8_lossy(text);
            let kept = text.lines().filter(|l| l.starts_with("# R") || l.starts_with("role:"));
            kept.collect::<Vec<_>>().join(" ")
        }
        // INFO was never received, so the age counts from the epoch.
        Some([Value::Int(_), Value::Nil]) => "none".into(),
        _ => format!("{v:?}"),
    };
    let part = |v: &Value| match v {
        Value::Array(entries) => {
            let mut all: Vec<String> = entries.iter().map(entry).collect();
            all[1..].sort();
            all.join("\n")
        }
        other => other.to_string(),
    };
    v.as_array().unwrap_or_default().iter().map(part).collect::<Vec<_>>().join("\n")
}

// ---- the story ----------------------------------------------------------------------------------

#[test]
fn sentinel_commands_match_real_sentinels() {
    if let Some(why) = real::missing() {
        skip(&why);
        return;
    }
    let mut both = Both::start();
    for n in SENTINELS {
        both.compare_views(n);
    }
    both.compare_lines(SENTINELS[1], REFUSED);
    both.compare_lines(SENTINELS[1], NON_SENTINEL_COMMANDS);
    settings(&mut both);
    a_master_dies(&mut both);
    by_command(&mut both);
    sentinels_die(&mut both);
    reset_monitor_and_remove(&mut both);
    resp3(&mut both);
    let shown = both.differences.join("\n");
    assert!(
        both.differences.is_empty(),
        "{} of {} differ:\n{shown}",
        both.differences.len(),
        both.compared
    );
    println!("{} replies compared in {} s", both.compared, both.begin.elapsed().as_secs());
}

/// Commands with wrong names, numbers and words.
const REFUSED: &[&str] = &[
    "SENTINEL",
    "SENTINEL FOO",
    "SENTINEL MASTER",
    "SENTINEL MASTER nobody",
    "SENTINEL MASTER mymaster more",
    "SENTINEL MASTERS more",
    "SENTINEL REPLICAS nobody",
    "SENTINEL SLAVES",
    "SENTINEL SENTINELS nobody",
    "SENTINEL SENTINELS",
    "SENTINEL GET-MASTER-ADDR-BY-NAME",
    "SENTINEL IS-MASTER-DOWN-BY-ADDR 127.0.0.1 x 0 *",
    "SENTINEL IS-MASTER-DOWN-BY-ADDR 127.0.0.1 1 x *",
    "SENTINEL IS-MASTER-DOWN-BY-ADDR nohost 1 0 *",
    "SENTINEL IS-MASTER-DOWN-BY-ADDR 127.0.0.1 1 0",
    "SENTINEL RESET",
    "SENTINEL RESET nobody*",
    "SENTINEL FAILOVER",
    "SENTINEL FAILOVER nobody",
    "SENTINEL CKQUORUM",
    "SENTINEL CKQUORUM nobody",
    "SENTINEL FLUSHCONFIG more",
    "SENTINEL MONITOR",
    "SENTINEL MONITOR other 127.0.0.1 1 x",
    "SENTINEL MONITOR other 127.0.0.1 x 1",
    "SENTINEL MONITOR other 127.0.0.1 1 0",
    "SENTINEL MONITOR other 127.0.0.1 1 -1",
    "SENTINEL MONITOR other 127.0.0.1 99999 1",
    "SENTINEL MONITOR other 127.0.0.1 -1 1",
    "SENTINEL MONITOR other nohost 1 1",
    "SENTINEL MONITOR mymaster 127.0.0.1 1 1",
    "SENTINEL REMOVE",
    "SENTINEL REMOVE nobody",
    "SENTINEL SET",
    "SENTINEL SET mymaster",
    "SENTINEL SET mymaster quorum",
    "SENTINEL SET nobody quorum 1",
    "SENTINEL SET mymaster quorum x",
    "SENTINEL SET mymaster quorum 0",
    "SENTINEL SET mymaster quorum -3",
    "SENTINEL SET mymaster down-after-milliseconds 0",
    "SENTINEL SET mymaster failover-timeout -1",
    "SENTINEL SET mymaster failover-timeout 1.5",
    "SENTINEL SET mymaster parallel-syncs 0",
    "SENTINEL SET mymaster parallel-syncs many",
    "SENTINEL SET mymaster master-reboot-down-after-period -1",
    "SENTINEL SET mymaster notification-script /bin/true",
    "SENTINEL SET mymaster client-reconfig-script /bin/true",
    "SENTINEL SET mymaster rename-command CONFIG",
    "SENTINEL SET mymaster rename-command CONFIG \"\"",
    "SENTINEL SET mymaster rename-command \"\" x",
    "SENTINEL SET mymaster nonsense 1",
    "SENTINEL SET mymaster quorum 2 nonsense 1",
    "SENTINEL SET mymaster quorum 2 parallel-syncs",
    "SENTINEL CONFIG",
    "SENTINEL CONFIG GET",
    "SENTINEL CONFIG GET a b",
    "SENTINEL CONFIG SET",
    "SENTINEL CONFIG SET announce-ip",
    "SENTINEL CONFIG SET nonsense 1",
    "SENTINEL CONFIG SET announce-port x",
    "SENTINEL CONFIG SET announce-port 70000",
    "SENTINEL CONFIG SET resolve-hostnames maybe",
    "SENTINEL CONFIG SET announce-hostnames maybe",
    "SENTINEL CONFIG NONSENSE x",
    "SENTINEL INFO-CACHE",
    "SENTINEL INFO-CACHE nobody",
    "SENTINEL SIMULATE-FAILURE",
    "SENTINEL SIMULATE-FAILURE nonsense",
    "SENTINEL SIMULATE-FAILURE help",
    "SENTINEL SIMULATE-FAILURE crash-after-election nonsense",
    "SENTINEL SIMULATE-FAILURE help crash-after-promotion",
    "SENTINEL DEBUG nonsense 1",
    "SENTINEL DEBUG info-period 0",
    "SENTINEL DEBUG info-period x",
    "SENTINEL DEBUG info-period",
    "SENTINEL MYID more",
    "SENTINEL PENDING-SCRIPTS more",
    "SENTINEL HELP",
    "sentinel help",
    "SENTINEL HELP more",
];

/// Commands of data nodes, and commands that sentinels implement differently.
const NON_SENTINEL_COMMANDS: &[&str] = &[
    "GET x",
    "SET x y",
    "SELECT 0",
    "CONFIG GET *",
    "TIME",
    "MULTI",
    "RESET x y",
    "DEBUG SLEEP 0",
    "REPLICAOF NO ONE",
    "CLUSTER INFO",
    "PUBLISH channel message",
    "PUBLISH __sentinel__:hello nonsense",
    "PUBLISH __sentinel__:hello 127.0.0.1,1,x,0,nobody,127.0.0.1,1,0",
    "PUBLISH channel",
    "ROLE more",
    "PING a b",
    "PING hello",
    "COMMAND COUNT",
    "COMMAND COUNT more",
    "CLIENT GETNAME",
    "CLIENT SETNAME tester",
    "CLIENT GETNAME",
    "CLIENT NONSENSE",
    "CLIENT",
    "AUTH",
    "AUTH x",
    "AUTH nobody x",
    "AUTH default x",
    "AUTH a b c",
    "ACL WHOAMI",
    "HELLO 4",
    "HELLO x",
    "HELLO 2 NONSENSE",
    "UNSUBSCRIBE",
    "SUBSCRIBE",
    "INFO nonsense",
];

/// Changes settings, checks that they are reported, and restores them.
fn settings(both: &mut Both) {
    let n = SENTINELS[1];
    both.compare_lines(n, &["SENTINEL SET mymaster quorum 9 parallel-syncs 3"]);
    both.compare_until_equal(n, "SENTINEL MASTER mymaster", instances);
    both.compare_until_equal(n, "INFO sentinel", info);
    both.compare_lines(n, &["SENTINEL CKQUORUM mymaster"]);
    both.compare_lines(
        n,
        &["SENTINEL SET mymaster failover-timeout 5000 down-after-milliseconds 4000"],
    );
    for what in ["MASTER", "REPLICAS", "SENTINELS"] {
        both.compare_until_equal(n, &format!("SENTINEL {what} mymaster"), instances);
    }
    // A rejected value does not undo the ones before it.
    both.compare_lines(n, &["SENTINEL SET mymaster quorum 2 parallel-syncs 0"]);
    both.compare_lines(
        n,
        &["SENTINEL SET mymaster parallel-syncs 1 failover-timeout 4000 down-after-milliseconds \
           3000"],
    );
    both.compare_lines(
        n,
        &["SENTINEL SET mymaster rename-command GET fetch rename-command GET GET"],
    );
    both.compare_until_equal(n, "SENTINEL MASTER mymaster", instances);
    let config = [
        "SENTINEL CONFIG SET announce-port 26999",
        "SENTINEL CONFIG GET ANNOUNCE-PORT",
        "SENTINEL CONFIG SET announce-port 0",
        "SENTINEL CONFIG SET RESOLVE-HOSTNAMES yes",
        "SENTINEL CONFIG GET *hostnames",
        "SENTINEL CONFIG SET resolve-hostnames no",
        "SENTINEL DEBUG ask-period 900 publish-period 1900",
        "SENTINEL DEBUG",
        "SENTINEL DEBUG ask-period 1000 publish-period 2000",
        "SENTINEL FLUSHCONFIG",
        "SENTINEL SIMULATE-FAILURE crash-after-election crash-after-promotion",
    ];
    both.compare_lines(n, &config);
    both.compare_until_equal(n, "INFO sentinel", info);
    both.compare_lines(n, &["SENTINEL SIMULATE-FAILURE help"]);
    both.compare_until_equal(n, "INFO sentinel", info);
}

/// Checks that a failover passes through the same states on both sides.
fn compare_failover_states(both: &mut Both, n: usize) {
    let [real, sim] = [REAL, SIM].map(|side| states(both, side, n));
    // Some states last only one timer run. The real side may miss them but never shows others.
    let known: Vec<&String> = real.iter().filter(|state| !sim.contains(state)).collect();
    assert!(known.is_empty() && real.len() >= 3, "real {real:#?}\nsim {sim:#?}");
    both.compared += real.len();
}

/// Returns the states of a failover as its leader reports them, with the fields in each.
fn states(both: &mut Both, side: usize, n: usize) -> Vec<String> {
    const LOOK: Duration = Duration::from_millis(5);
    let mut seen = Vec::<String>::new();
    let mut waited = Duration::ZERO;
    while waited < PATIENCE {
        let begin = Instant::now();
        let row = rows(&both.ask(side, n, "SENTINEL MASTER mymaster")).remove(0);
        let state = value(&row, "failover-state").to_string();
        if state.is_empty() && !seen.is_empty() {
            return seen;
        }
        if !state.is_empty() {
            let addr = both.ask(side, n, "SENTINEL GET-MASTER-ADDR-BY-NAME mymaster");
            // The state may have changed between the two commands.
            let again = both.ask(side, n, "SENTINEL MASTER mymaster");
            let stays = value(&rows(&again)[0], "failover-state") == state;
            if stays && seen.last().is_none_or(|last| !last.starts_with(&state)) {
                let names: Vec<&str> = row.iter().map(|(name, _)| name.as_str()).collect();
                seen.push(format!("{state} {} {}", both.names[side].value(&addr), names.join(" ")));
            }
        }
        if side == REAL {
            std::thread::sleep(LOOK);
            waited += begin.elapsed();
        } else {
            both.sim.run_for(Dur::ms(LOOK.as_millis() as u64));
            waited += LOOK;
        }
    }
    panic!("the failover does not end: {seen:#?}")
}

fn a_master_dies(both: &mut Both) {
    both.kill(0);
    compare_failover_states(both, SENTINELS[0]);
    let port = both.ports[1].to_string();
    for n in SENTINELS {
        both.until(n, "SENTINEL GET-MASTER-ADDR-BY-NAME mymaster", &|v| {
            v.as_array().is_some_and(|a| a[1].as_str() == Some(&port))
        });
    }
    // The old master is now a replica, and down.
    for n in SENTINELS {
        both.until(n, "SENTINEL REPLICAS mymaster", &|v| {
            rows(v).len() == 2 && rows(v).iter().any(|r| value(r, "flags").starts_with("s_down"))
        });
    }
    for n in SENTINELS {
        both.compare_views(n);
    }
    both.compare_lines(
        SENTINELS[0],
        &["SENTINEL IS-MASTER-DOWN-BY-ADDR 127.0.0.1 {r1:port} 1 {s1}"],
    );
}

/// SENTINEL FAILOVER promotes r2, and r1 stays up.
fn by_command(both: &mut Both) {
    let n = SENTINELS[2];
    both.compare_lines(n, &["SENTINEL FAILOVER mymaster", "SENTINEL FAILOVER mymaster"]);
    compare_failover_states(both, n);
    let port = both.ports[2].to_string();
    for n in SENTINELS {
        both.until(n, "SENTINEL GET-MASTER-ADDR-BY-NAME mymaster", &|v| {
            v.as_array().is_some_and(|a| a[1].as_str() == Some(&port))
        });
    }
    for n in SENTINELS {
        for what in ["MASTER mymaster", "SENTINELS mymaster"] {
            both.compare_until_equal(n, &format!("SENTINEL {what}"), instances);
        }
        both.compare_until_equal(n, "INFO sentinel", info);
        both.compare_until_equal(n, "ROLE", role);
    }
    // With the only other replica dead, nobody can be promoted.
    let n = SENTINELS[0];
    both.kill(1);
    both.until(n, "SENTINEL REPLICAS mymaster", &|v| {
        rows(v).iter().all(|r| value(r, "flags").contains("s_down"))
    });
    both.compare_lines(n, &["SENTINEL FAILOVER mymaster"]);
}

/// Kills one sentinel after the other.
fn sentinels_die(both: &mut Both) {
    let n = SENTINELS[0];
    for dead in [SENTINELS[1], SENTINELS[2]] {
        both.kill(dead);
        let id = [REAL, SIM].map(|side| both.names[side].id(NODES[dead]).to_string());
        both.until(n, "SENTINEL SENTINELS mymaster", &|v| {
            rows(v).iter().any(|r| {
                id.iter().any(|id| value(r, "name") == id)
                    && value(r, "flags") == "s_down,sentinel,disconnected"
            })
        });
        both.compare_until_equal(n, "SENTINEL SENTINELS mymaster", instances);
        both.compare_lines(n, &["SENTINEL CKQUORUM mymaster"]);
    }
    both.compare_lines(n, &["SENTINEL SET mymaster quorum 2", "SENTINEL CKQUORUM mymaster"]);
}

/// Compares RESET, MONITOR and REMOVE.
fn reset_monitor_and_remove(both: &mut Both) {
    let n = SENTINELS[0];
    both.compare_lines(n, &["SENTINEL RESET my*"]);
    both.compare_until_equal(n, "SENTINEL MASTER mymaster", instances);
    both.compare_until_equal(n, "SENTINEL SENTINELS mymaster", instances);
    both.compare_lines(n, &["SENTINEL CKQUORUM mymaster"]);
    both.compare_lines(
        n,
        &["SENTINEL MONITOR other 127.0.0.1 {r2:port} 3", "SENTINEL GET-MASTER-ADDR-BY-NAME other"],
    );
    both.compare_until_equal(n, "SENTINEL MASTERS", instances);
    both.compare_until_equal(n, "INFO sentinel", info);
    both.compare_lines(n, &["SENTINEL CKQUORUM other", "SENTINEL FAILOVER other"]);
    both.compare_lines(n, &["SENTINEL MONITOR nowhere 127.0.0.1 1 1"]);
    both.compare_until_equal(n, "SENTINEL MASTERS", instances);
    both.compare_lines(
        n,
        &["SENTINEL REMOVE nowhere", "SENTINEL REMOVE nowhere", "SENTINEL REMOVE other"],
    );
    both.compare_until_equal(n, "SENTINEL MASTERS", instances);
    both.compare_until_equal(n, "ROLE", role);
}

/// Compares replies in RESP3, which has maps.
fn resp3(both: &mut Both) {
    let n = SENTINELS[0];
    let hello = |names: &Names, v: &Value| {
        let shown = names.value(v);
        // Removes the connection id.
        shown
            .split("\"id\": ")
            .map(|p| p.trim_start_matches(|c: char| c != ','))
            .collect::<Vec<_>>()
            .join("id *")
    };
    both.protocol = Protocol::Resp3;
    let answers = both.answers(n, "HELLO 3", hello);
    both.record(n, "HELLO 3", answers);
    both.compare_views(n);
}
