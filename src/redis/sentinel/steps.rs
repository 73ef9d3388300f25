//! Script tests of Sentinel. They run the simulated sentinel s1, and the scripts in `steps/`
//! control the other processes.
//!
//! - `watch quorum 2 replicas 2 sentinels 2`: s1, s2 and s3 monitor the master m with the replicas
//!   r1 and r2
//! - `run 6s`: lets 6 s pass, in which all processes answer unless they are silent
//! - `silent m`, `speaks m`: m stops answering, or answers again
//! - `s2 agrees`, `s2 disagrees`: whether s2 considers the master down
//! - `s2 votes s1`: s2 votes for s1 when it is asked
//! - `s2 asks in 7`: s2 asks s1 for its vote in epoch 7
//! - `r1 obeys`, `r1 ignores`: whether r1 executes SLAVEOF
//! - `r2 lags 100`, `r2 priority 0`, `r2 hands over`: changes the INFO of r2
//! - `m restarts`, `m loads`: m gets a new run id; m answers PING with LOADING
//! - `hello of s4 at s3`: a new sentinel s4 appears at the address of s3
//! - `state`: prints the state of the failover, the epoch and the address of the master
//! - `voters`: prints the number of sentinels that can vote
//! - `s1> SENTINEL FAILOVER m`: a client sends s1 a command
//! - `rule failover.stuck yes`: sets a rule; must come before `watch`

use std::sync::Arc;

use super::{Sentinel, links::unpack, state::FailoverState};
use crate::base::{Bytes, Dur};
use crate::params::{Config, MonitorConf, SentinelConf};
use crate::redis::request::{Command, request};
use crate::redis::rig::{Rig, address, play};
use crate::redis::{Addr, Disk, Effect, Input, Message, Timer, rules::Rules};
use crate::resp::Value;
use crate::trace::{ConnId, text};

const HANDS_OVER: &str = "master_failover_state:failover-in-progress\r\n";
const DATA_PORT: u16 = 6379;
const SENTINEL_PORT: u16 = 26379;
const OFFSET: u64 = 1000;
/// The connection id of the test client.
const CLIENT: ConnId = ConnId(9000);

/// A process in the test: the sentinel under test or one of its simulated peers.
struct Process {
    name: String,
    silent: bool,
    obeys: bool,
    /// The master's address, for replicas.
    master: Option<(String, String)>,
    lag: u64,
    priority: u64,
    agrees: bool,
    vote: Option<(String, u64)>,
    hands_over: bool,
    loads: bool,
    /// The number of restarts. Each restart gives the process a new run id.
    restarts: usize,
}

struct Steps {
    rules: Rules,
    rig: Rig,
    sentinel: Option<Sentinel>,
    /// All processes, starting with the sentinel under test.
    processes: Vec<Process>,
    /// The sentinel's connections, each with its tag and the index of the process at the other end.
    links: Vec<(ConnId, u32, usize)>,
    /// Commands that silent processes have not answered yet.
    unanswered: Vec<(ConnId, usize, Command)>,
    timer: Dur,
}

fn id(of: &str) -> String {
    let digit = of.chars().last().expect("a name");
    let first = if of.starts_with('s') { 'a' } else { 'b' };
    format!("{first}{}", digit.to_string().repeat(39))
}

impl Steps {
    fn index_of(&self, name: &str) -> usize {
        self.processes
            .iter()
            .position(|p| p.name == name)
            .unwrap_or_else(|| panic!("who is {name}?"))
    }

    /// Returns the new log lines, with names instead of addresses and ids.
    fn new_log_lines(&mut self) -> Vec<String> {
        let lines = self.rig.new_events(|event, names| Some(text::log_line(&event.fact, names)?.1));
        lines.into_iter().map(|line| self.with_names(line)).collect()
    }

    fn with_names(&self, mut line: String) -> String {
        for (i, process) in self.processes.iter().enumerate() {
            let port = if process.name.starts_with('s') { SENTINEL_PORT } else { DATA_PORT };
            line = line.replace(&id(&process.name), &process.name);
            for between in [" ", ":"] {
                line = line.replace(&format!("{}{between}{port}", address(i)), &process.name);
            }
        }
        line
    }

    fn watch(&mut self, quorum: &str, replicas: &str, sentinels: &str) -> Vec<String> {
        let count = |text: &str| text.parse::<usize>().expect("a number");
        let replicas = (1..=count(replicas)).map(|i| format!("r{i}"));
        let sentinels = (2..count(sentinels) + 2).map(|i| format!("s{i}"));
        let names: Vec<String> =
            ["s1", "m"].map(String::from).into_iter().chain(replicas).chain(sentinels).collect();
        let master = (address(1).to_string(), DATA_PORT.to_string());
        let process = |name: &String| Process {
            name: name.clone(),
            silent: false,
            obeys: true,
            master: name.starts_with('r').then(|| master.clone()),
            lag: 0,
            priority: 100,
            agrees: false,
            vote: None,
            hands_over: false,
            loads: false,
            restarts: 0,
        };
        self.processes = names.iter().map(process).collect();
        self.rig = Rig::new(&names.iter().map(String::as_str).collect::<Vec<_>>());
        self.rig.rules = std::mem::take(&mut self.rules);
        self.links.clear();
        self.unanswered.clear();
        let mut group = MonitorConf::new("m", &*master.0, DATA_PORT, count(quorum) as i64);
        group.down_after_ms = 5000;
        group.failover_timeout_ms = 60_000;
        for (i, name) in names.iter().enumerate().skip(2) {
            let ip = address(i).to_string();
            if name.starts_with('r') {
                group.replicas.push((ip, DATA_PORT));
            } else {
                group.sentinels.push((ip, SENTINEL_PORT, id(name)));
            }
        }
        let conf =
            SentinelConf { myid: Some(id("s1")), masters: vec![group], ..SentinelConf::default() };
        let mut general = Config::default();
        general.port = SENTINEL_PORT;
        self.sentinel =
            Some(Sentinel::boot(&mut self.rig.cx(), Arc::new(general), &conf, &Disk::default(), 1));
        self.run(Dur::secs(12)).into_iter().filter(|line| !line.contains("s +sentinel ")).collect()
    }

    fn deliver(&mut self, input: Input) {
        let sentinel = self.sentinel.as_mut().expect("a script begins with what is watched");
        sentinel.handle(&mut self.rig.cx(), input);
    }

    fn run(&mut self, time: Dur) -> Vec<String> {
        let from = self.rig.now;
        let mut lines = Vec::new();
        loop {
            let mut seen = Vec::new();
            while !self.rig.out.is_empty() {
                for effect in std::mem::take(&mut self.rig.out) {
                    seen.extend(self.apply_effect(effect));
                }
            }
            let after = self.rig.since(from);
            let news = self.new_log_lines().into_iter().chain(seen);
            lines.extend(news.map(|line| format!("{after} {line}")));
            if self.timer > from + time {
                self.rig.now = from + time;
                return lines;
            }
            self.rig.now = self.timer;
            self.deliver(Input::Timer(Timer::Cron));
        }
    }

    /// Applies one of the sentinel's effects. Connections succeed immediately. Requests to a silent
    /// process are queued until it starts answering again.
    fn apply_effect(&mut self, effect: Effect) -> Option<String> {
        match effect {
            Effect::Arm(Timer::Cron, after) => self.timer = self.rig.now + after,
            Effect::Connect(conn, addr, tag) => {
                let whom = (0..self.processes.len())
                    .find(|&i| address(i) == addr.ip)
                    .expect("a process has this address");
                self.links.push((conn, tag, whom));
            }
            Effect::Close(conn) => self.links.retain(|(c, ..)| *c != conn),
            Effect::Send(CLIENT, Message::Reply(value), _) => {
                return Some(
                    self.with_names(format!("answers {}", value.to_string().replace('\n', ", "))),
                );
            }
            Effect::Send(conn, Message::Request(words), _) => {
                let &(_, tag, whom) = self.links.iter().find(|(c, ..)| *c == conn)?;
                if self.processes[whom].silent {
                    self.unanswered.push((conn, whom, words));
                    return None;
                }
                return self.reply(conn, tag, whom, &words);
            }
            _ => {}
        }
        None
    }

    fn reply(&mut self, conn: ConnId, tag: u32, whom: usize, words: &Command) -> Option<String> {
        let (reply, told) = self.answer(whom, words);
        self.deliver(Input::Message { conn, tag, message: Message::Reply(reply) });
        if unpack(tag).is_some_and(|(_, pubsub)| !pubsub) && words[0] == b"PUBLISH" {
            self.echo(whom, words);
        }
        told
    }

    /// Lets a process answer the commands that it received while it was silent.
    fn resume_answering(&mut self, who: usize) -> Vec<String> {
        self.processes[who].silent = false;
        let (mine, others): (Vec<_>, Vec<_>) =
            std::mem::take(&mut self.unanswered).into_iter().partition(|(_, whom, _)| *whom == who);
        self.unanswered = others;
        let mut told = Vec::new();
        for (conn, whom, words) in mine {
            if let Some(&(_, tag, _)) = self.links.iter().find(|(c, ..)| *c == conn) {
                told.extend(self.reply(conn, tag, whom, &words));
            }
        }
        told
    }

    /// Echoes the sentinel's own hello message back to it, as a server does for a subscriber of the
    /// channel.
    fn echo(&mut self, whom: usize, words: &Command) {
        let pubsub =
            |&&(_, tag, w): &&(ConnId, u32, usize)| w == whom && unpack(tag).is_some_and(|u| u.1);
        if let Some(&(conn, tag, _)) = self.links.iter().find(pubsub) {
            let text = |i: usize| std::str::from_utf8(&words[i]).expect("text");
            let message = Message::Published(request(&["message", text(1), text(2)]));
            self.deliver(Input::Message { conn, tag, message });
        }
    }

    /// Returns a process's reply to a command. For FAILOVER and SLAVEOF, also returns a line of
    /// output.
    fn answer(&mut self, whom: usize, words: &Command) -> (Value, Option<String>) {
        let words: Vec<String> =
            words.iter().map(|w| String::from_utf8_lossy(w).into_owned()).collect();
        let name = self.processes[whom].name.clone();
        if words[0] == "FAILOVER" {
            self.hand_over(whom, &words);
            return (Value::ok(), Some(self.with_names(format!("{} -> {name}", words.join(" ")))));
        }
        let process = &mut self.processes[whom];
        match words[0].as_str() {
            "PING" if process.loads => {
                (Value::error("LOADING Redis is loading the dataset in memory"), None)
            }
            "PING" => (Value::status("PONG"), None),
            "INFO" => (Value::bulk(self.info(whom)), None),
            "PUBLISH" => (Value::Int(1), None),
            "SLAVEOF" => {
                if process.obeys {
                    process.master =
                        (words[1] != "NO").then(|| (words[1].clone(), words[2].clone()));
                }
                let told = self.with_names(format!("SLAVEOF {} {} -> {name}", words[1], words[2]));
                (Value::ok(), Some(told))
            }
            "SENTINEL" => {
                let epoch: u64 = words[4].parse().expect("an epoch");
                let seeks_vote = words[5] != "*";
                if seeks_vote && process.vote.as_ref().is_some_and(|(_, at)| *at == 0) {
                    process.vote = process.vote.take().map(|(whom, _)| (whom, epoch));
                }
                let vote = process.vote.clone().filter(|(_, at)| *at > 0);
                let (leader, at) = vote.map_or(("*".to_string(), 0), |(whom, at)| (id(&whom), at));
                let down = Value::Int(i64::from(process.agrees));
                (Value::Array(vec![down, Value::bulk(leader), Value::Int(at as i64)]), None)
            }
            _ => (Value::ok(), None),
        }
    }

    /// Executes FAILOVER. The master and the given replica switch roles immediately.
    fn hand_over(&mut self, whom: usize, words: &[String]) {
        self.processes[whom].hands_over = false;
        if let [_, _, host, port, ..] = words {
            let to = (0..self.processes.len())
                .find(|&i| address(i).to_string() == *host)
                .expect("a process has this address");
            self.processes[to].master = None;
            self.processes[whom].master = Some((host.clone(), port.clone()));
        }
    }

    fn info(&self, whom: usize) -> String {
        let process = &self.processes[whom];
        let life = (whom + 5 * process.restarts) % 10;
        let mut text =
            format!("run_id:{}\r\n\r\n# Replication\r\n", id(&format!("{}{life}", process.name)));
        match &process.master {
            None => text += "role:master\r\n",
            Some((host, port)) => {
                let offset = OFFSET - process.lag;
                let priority = process.priority;
                text += &format!(
                    "role:slave\r\nmaster_host:{host}\r\nmaster_port:{port}\r\nmaster_link_status:\
                     up\r\nslave_repl_offset:{offset}\r\nslave_priority:{priority}\r\n"
                );
            }
        }
        text + if process.hands_over { HANDS_OVER } else { "master_failover_state:no-failover\r\n" }
    }

    fn step(&mut self, input: &str) -> Vec<String> {
        let words: Vec<&str> = input.split(' ').collect();
        match words[..] {
            ["watch", "quorum", quorum, "replicas", replicas, "sentinels", sentinels] => {
                return self.watch(quorum, replicas, sentinels);
            }
            ["run", time] => {
                let seconds = time.trim_end_matches('s').parse().expect("seconds");
                return self.run(Dur::secs(seconds));
            }
            ["state"] => {
                let sentinel =
                    self.sentinel.as_ref().expect("a script begins with what is watched");
                let group = &sentinel.groups[sentinel.group_order[0]];
                let master = sentinel.current_address(sentinel.group_order[0]).to_string();
                let line = format!(
                    "{} in epoch {}, the master is {master}",
                    group.state.name(),
                    sentinel.current_epoch
                );
                return vec![self.with_names(line)];
            }
            [who, "asks", "in", epoch] => {
                let candidate = id(who);
                let sentinel =
                    self.sentinel.as_mut().expect("a script begins with what is watched");
                let epoch = epoch.parse().expect("an epoch");
                let ip = address(1).to_string();
                let mut cx = self.rig.cx();
                let reply = sentinel.answer_is_master_down(
                    &mut cx,
                    &ip,
                    DATA_PORT.into(),
                    epoch,
                    &candidate,
                );
                let mut lines = self.new_log_lines();
                lines.push(
                    self.with_names(format!("answers {}", reply.to_string().replace('\n', ", "))),
                );
                return lines;
            }
            ["rule", key, value] => self.rules.set(key, value).expect("a rule and its value"),
            ["voters"] => {
                let sentinel =
                    self.sentinel.as_ref().expect("a script begins with what is watched");
                return vec![sentinel.groups[sentinel.group_order[0]].voters().to_string()];
            }
            ["hello", "of", who, "at", place] => {
                let ip = address(self.index_of(place));
                let master = address(1);
                let hello = format!("{ip},{SENTINEL_PORT},{},0,m,{master},{DATA_PORT},0", id(who));
                let sentinel =
                    self.sentinel.as_mut().expect("a script begins with what is watched");
                sentinel.process_hello(&mut self.rig.cx(), &Bytes::from(hello));
                return self.new_log_lines();
            }
            ["s1>", ref words @ ..] => {
                let peer = Addr { ip: address(0), port: 50_000 };
                self.deliver(Input::Accepted { conn: CLIENT, bus: false, peer, trusted: true });
                self.deliver(Input::Message {
                    conn: CLIENT,
                    tag: 0,
                    message: Message::Request(request(words)),
                });
                return self.run(Dur::ZERO);
            }
            ["silent", who] => {
                let who = self.index_of(who);
                self.processes[who].silent = true;
            }
            ["speaks", who] => {
                let who = self.index_of(who);
                return self.resume_answering(who);
            }
            [who, ref what @ ..] => {
                let who = self.index_of(who);
                let process = &mut self.processes[who];
                match *what {
                    ["agrees"] => process.agrees = true,
                    ["disagrees"] => process.agrees = false,
                    ["hands", "over"] => process.hands_over = true,
                    ["loads"] => process.loads = true,
                    ["restarts"] => process.restarts += 1,
                    ["obeys"] => process.obeys = true,
                    ["ignores"] => process.obeys = false,
                    ["votes", whom] => process.vote = Some((whom.to_string(), 0)),
                    ["lags", bytes] => process.lag = bytes.parse().expect("bytes"),
                    ["priority", n] => process.priority = n.parse().expect("a priority"),
                    _ => panic!("no such step: {input}"),
                }
            }
            [] => {}
        }
        Vec::new()
    }
}

fn new_steps() -> Steps {
    Steps {
        rules: Rules::default(),
        rig: Rig::new(&[]),
        sentinel: None,
        processes: Vec::new(),
        links: Vec::new(),
        unanswered: Vec::new(),
        timer: Dur::ZERO,
    }
}

fn play_steps(of: &str) {
    let mut steps = new_steps();
    play(&format!("sentinel/steps/{of}.txt"), |input| steps.step(input));
}

#[test]
fn steps_of_a_failover() {
    play_steps("failover");
}
#[test]
fn steps_of_aborted_failovers() {
    play_steps("aborted");
}
#[test]
fn steps_of_votes() {
    play_steps("votes");
}
#[test]
fn steps_of_versions() {
    play_steps("versions");
}

/// Tests the rule `switch.all-at-once`.
#[test]
fn switches_masters_together_or_one_by_one() {
    for (value, switched) in [("no", 1), ("yes", 2)] {
        let mut steps = new_steps();
        steps.step(&format!("rule switch.all-at-once {value}"));
        steps.step("watch quorum 1 replicas 2 sentinels 0");
        let sentinel = steps.sentinel.as_mut().expect("the sentinel runs");
        let ip = address(2).to_string();
        sentinel
            .add_master(&mut steps.rig.cx(), "other", &ip, DATA_PORT.into(), 1)
            .expect("a master");
        for group_id in sentinel.group_order.clone() {
            sentinel.groups[group_id].state = FailoverState::UpdateConfig;
        }
        sentinel.run_timer(&mut steps.rig.cx());
        let news = steps.new_log_lines();
        assert_eq!(
            news.iter().filter(|line| line.contains("+switch-master")).count(),
            switched,
            "{news:?}"
        );
    }
}
