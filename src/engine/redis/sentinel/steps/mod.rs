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

mod peers;

use std::sync::Arc;

use self::peers::{DATA_PORT, Processes, Role, SENTINEL_PORT};
use super::{Sentinel, links::unpack, state::FailoverState};
use crate::base::{Address, Bytes, Dur};
use crate::params::{Config, MonitorConf, SentinelConf};
use crate::redis::request::{Command, request};
use crate::redis::rig::{Rig, play};
use crate::redis::{Addr, Disk, Effect, Input, Message, Timer, rules::Rules};
use crate::resp::Value;
use crate::trace::{ConnId, text};

/// The connection id of the test client.
const CLIENT: ConnId = ConnId(9000);
const NOT_WATCHING: &str = "a script begins with what is watched";

/// A connection that the sentinel has opened.
#[derive(Clone, Copy)]
struct Link {
    conn: ConnId,
    tag: u32,
    to: Address,
}

impl Link {
    fn is_pubsub(&self) -> bool {
        unpack(self.tag).is_some_and(|(_, is_pubsub)| is_pubsub)
    }
}

struct Steps {
    rules: Rules,
    rig: Rig,
    sentinel: Option<Sentinel>,
    processes: Processes,
    links: Vec<Link>,
    /// Commands that silent processes have not answered yet.
    unanswered: Vec<(Link, Command)>,
    timer: Dur,
}

impl Steps {
    /// Returns the new log lines, with names instead of addresses and ids.
    fn new_log_lines(&mut self) -> Vec<String> {
        let lines = self.rig.new_events(|event, names| Some(text::log_line(&event.fact, names)?.1));
        lines.into_iter().map(|line| self.processes.with_names(line)).collect()
    }

    fn reply_line(&self, reply: &Value) -> String {
        self.processes.with_names(format!("answers {}", reply.to_string().replace('\n', ", ")))
    }

    fn watch(&mut self, quorum: i64, processes: Processes) -> Vec<String> {
        self.rig = Rig::new(&Vec::from_iter(processes.iter().map(|p| p.name.as_str())));
        self.rig.rules = std::mem::take(&mut self.rules);
        self.processes = processes;
        self.links.clear();
        self.unanswered.clear();
        let master = self.processes.named("m").ip.to_string();
        let mut group = MonitorConf::new("m", &*master, DATA_PORT, quorum);
        group.down_after_ms = 5000;
        group.failover_timeout_ms = 60_000;
        for process in self.processes.iter() {
            let ip = process.ip.to_string();
            match process.role {
                Role::Replica => group.replicas.push((ip, DATA_PORT)),
                Role::Sentinel => group.sentinels.push((ip, SENTINEL_PORT, process.id())),
                Role::Tested | Role::Master => {}
            }
        }
        let myid = Some(self.processes.named("s1").id());
        let conf = SentinelConf { myid, masters: vec![group], ..SentinelConf::default() };
        let mut general = Config::default();
        general.port = SENTINEL_PORT;
        self.sentinel =
            Some(Sentinel::boot(&mut self.rig.cx(), Arc::new(general), &conf, &Disk::default(), 1));
        self.run(Dur::secs(12)).into_iter().filter(|line| !line.contains("s +sentinel ")).collect()
    }

    fn deliver(&mut self, input: Input) {
        let sentinel = self.sentinel.as_mut().expect(NOT_WATCHING);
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
            Effect::Connect(conn, addr, tag) => self.links.push(Link { conn, tag, to: addr.ip }),
            Effect::Close(conn) => {
                self.links.retain(|link| link.conn != conn);
                self.unanswered.retain(|(link, _)| link.conn != conn);
            }
            Effect::Send(CLIENT, Message::Reply(value), _) => return Some(self.reply_line(&value)),
            Effect::Send(conn, Message::Request(command), _) => {
                let link = *self.links.iter().find(|link| link.conn == conn)?;
                if !self.processes.at(link.to).silent {
                    return self.answer(link, &command);
                }
                self.unanswered.push((link, command));
            }
            _ => {}
        }
        None
    }

    /// Lets a process answer a command. Returns a line of output for FAILOVER and SLAVEOF.
    fn answer(&mut self, link: Link, command: &Command) -> Option<String> {
        let words = Vec::from_iter(command.iter().map(|w| std::str::from_utf8(w).expect("text")));
        let message = Message::Reply(self.processes.execute(link.to, &words));
        self.deliver(Input::Message { conn: link.conn, tag: link.tag, message });
        match words[..] {
            ["PUBLISH", channel, hello] => self.echo(link.to, channel, hello),
            ["FAILOVER" | "SLAVEOF", ..] => {
                let line = format!("{} -> {}", words.join(" "), self.processes.at(link.to).name);
                return Some(self.processes.with_names(line));
            }
            _ => {}
        }
        None
    }

    /// Lets a process answer the commands that it received while it was silent.
    fn resume_answering(&mut self, name: &str) -> Vec<String> {
        let process = self.processes.named(name);
        process.silent = false;
        let due = Vec::from_iter(self.unanswered.extract_if(.., |(link, _)| link.to == process.ip));
        let mut lines = Vec::new();
        for (link, command) in due {
            lines.extend(self.answer(link, &command));
        }
        lines
    }

    /// Echoes the sentinel's own hello message back to it, as a server does for a subscriber of the
    /// channel.
    fn echo(&mut self, server: Address, channel: &str, hello: &str) {
        let subscription = self.links.iter().find(|link| link.to == server && link.is_pubsub());
        if let Some(&Link { conn, tag, .. }) = subscription {
            let message = Message::Published(request(&["message", channel, hello]));
            self.deliver(Input::Message { conn, tag, message });
        }
    }

    fn state(&self) -> String {
        let sentinel = self.sentinel.as_ref().expect(NOT_WATCHING);
        let group = sentinel.group_order[0];
        self.processes.with_names(format!(
            "{} in epoch {}, the master is {}",
            sentinel.groups[group].state.name(),
            sentinel.current_epoch,
            sentinel.current_address(group)
        ))
    }

    fn voters(&self) -> String {
        let sentinel = self.sentinel.as_ref().expect(NOT_WATCHING);
        sentinel.groups[sentinel.group_order[0]].voters().to_string()
    }

    fn ask_for_vote(&mut self, candidate: &str, epoch: &str) -> Vec<String> {
        let reply = self.sentinel.as_mut().expect(NOT_WATCHING).answer_is_master_down(
            &mut self.rig.cx(),
            &self.processes.named("m").ip.to_string(),
            DATA_PORT.into(),
            epoch.parse().expect("an epoch"),
            &Role::Sentinel.id(candidate),
        );
        let mut lines = self.new_log_lines();
        lines.push(self.reply_line(&reply));
        lines
    }

    /// Delivers a hello of the sentinel `name` from the address of the process `place`.
    fn hello(&mut self, name: &str, place: &str) -> Vec<String> {
        let ip = self.processes.named(place).ip;
        let master = self.processes.named("m").ip;
        let id = Role::Sentinel.id(name);
        let hello = format!("{ip},{SENTINEL_PORT},{id},0,m,{master},{DATA_PORT},0");
        let sentinel = self.sentinel.as_mut().expect(NOT_WATCHING);
        sentinel.process_hello(&mut self.rig.cx(), &Bytes::from(hello));
        self.new_log_lines()
    }

    fn client_command(&mut self, words: &[&str]) -> Vec<String> {
        let peer = Addr { ip: self.processes.named("s1").ip, port: 50_000 };
        self.deliver(Input::Accepted { conn: CLIENT, bus: false, peer, trusted: true });
        let message = Message::Request(request(words));
        self.deliver(Input::Message { conn: CLIENT, tag: 0, message });
        self.run(Dur::ZERO)
    }

    fn step(&mut self, input: &str) -> Vec<String> {
        let words: Vec<&str> = input.split(' ').collect();
        match words[..] {
            ["watch", "quorum", quorum, "replicas", replicas, "sentinels", sentinels] => {
                self.watch(number(quorum), Processes::new(number(replicas), number(sentinels)))
            }
            ["run", time] => self.run(Dur::secs(number(time.trim_end_matches('s')))),
            ["state"] => vec![self.state()],
            ["voters"] => vec![self.voters()],
            [who, "asks", "in", epoch] => self.ask_for_vote(who, epoch),
            ["hello", "of", who, "at", place] => self.hello(who, place),
            ["s1>", ref command @ ..] => self.client_command(command),
            ["speaks", who] => self.resume_answering(who),
            _ => {
                self.prepare(&words);
                Vec::new()
            }
        }
    }

    /// Executes a step that has no output.
    fn prepare(&mut self, words: &[&str]) {
        match *words {
            ["rule", key, value] => self.rules.set(key, value).expect("a rule and its value"),
            ["silent", who] => self.processes.named(who).silent = true,
            [who, ref change @ ..] => self.processes.named(who).change(change),
            [] => {}
        }
    }
}

fn number<T: std::str::FromStr>(text: &str) -> T {
    text.parse().unwrap_or_else(|_| panic!("{text} is not a number"))
}

fn new_steps() -> Steps {
    Steps {
        rules: Rules::default(),
        rig: Rig::new(&[]),
        sentinel: None,
        processes: Processes::default(),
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
        let ip = steps.processes.named("r1").ip.to_string();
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
