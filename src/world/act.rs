//! Applies faults and operator commands.

use std::{collections::BTreeSet, sync::Arc};

use super::host::{Host, Power, Program};
use super::plan::Action;
use super::{Ev, UnansweredCommand, World, net};
use crate::base::{Address, Dur, Id, SimTime};
use crate::redis::request::{Command, request};
use crate::redis::{Addr, Disk, Input, Message, rules::Rules, tools::cli::Admin};
use crate::trace::SLOW_COMMAND;
use crate::trace::{ConnId, Fact, FactId, HostId};

impl World {
    /// Adds a future step to the plan of a formed deployment.
    ///
    /// There must be no other event due at `at`. The run is then identical, event for event, to one
    /// whose plan contained the step from the beginning.
    pub fn add_step(&mut self, at: SimTime, action: Action) {
        let Some(formed) = self.formed_at else { return };
        debug_assert!(at > self.now, "a step is in the future");
        let i = Arc::make_mut(&mut self.plan).insert_step(at.since(formed), action);
        for w in self.waiting.iter_mut().filter(|w| w.step >= i) {
            w.step += 1;
        }
        for routine in self.routines.all.iter_mut().filter(|routine| routine.step >= i) {
            routine.step += 1;
        }
        self.queue.each_mut(|ev| {
            if let Ev::Step(j) = ev
                && *j as usize >= i
            {
                *j += 1;
            }
        });
        self.queue.push(at, Ev::Step(i as u32));
    }

    /// Applies an action immediately. Does nothing if the target node does not exist.
    pub fn act(&mut self, action: &Action) {
        self.catch_up_all();
        self.perform(action);
        self.check_data();
    }

    /// Tells the observers what an action, or the end of a fault, has changed.
    pub(super) fn note_changes_by(&mut self, action: &Action) {
        if matches!(action, Action::Cut { .. } | Action::Heal { .. }) {
            self.note_cuts();
        }
        self.note_all_stances();
    }

    /// Applies an action without regard to other faults.
    pub(super) fn apply(&mut self, action: &Action) {
        self.unpark_all_links();
        let world = HostId(u32::MAX);
        match action {
            Action::Kill { node } => {
                if let Some(h) = self.running(node) {
                    let fact = self.emit(h, FactId::NONE, Fact::Killed);
                    self.end_process(h, fact);
                }
            }
            Action::Crash { node } => {
                if let Some(h) = self.host(node) {
                    let fact = self.emit(h, FactId::NONE, Fact::Crashed);
                    self.lose_power(h, fact);
                }
            }
            Action::Start { node, wipe } => {
                if let Some(h) = self.host(node) {
                    if *wipe {
                        self.hosts[h].disk = Disk::default();
                        self.wipe_real(h);
                    }
                    self.start(h, FactId::NONE);
                }
            }
            Action::Terminate { node } => {
                if let Some(h) = self.running(node) {
                    self.input(h, Input::Terminate, FactId::NONE);
                }
            }
            Action::Pause { node } => {
                if let Some(h) = self.running(node).filter(|&h| !self.hosts[h].paused) {
                    self.hosts[h].paused = true;
                    self.hosts[h].fault = self.emit(h, FactId::NONE, Fact::Paused);
                }
            }
            Action::Resume { node } => {
                if let Some(h) = self.running(node).filter(|&h| self.hosts[h].paused) {
                    let host = &mut self.hosts[h];
                    host.paused = false;
                    // The signal interrupts the poll, which then reports no readable sockets, so
                    // timers run first.
                    host.timers_first = true;
                    let late = self.plan.host.wake.draw(&mut host.rng);
                    self.emit(h, FactId::NONE, Fact::Resumed);
                    self.stall(h, late);
                }
            }
            Action::Cut { from, to, both } => {
                for (a, b) in self.pairs(from, to, *both) {
                    // If the link is cut already, that first cut is the cause, and stays in force.
                    let first = self.net.cuts.get(&(a, b)).copied().unwrap_or(FactId::NONE);
                    let fact = self.emit(world, first, Fact::LinkCut { from: a, to: b });
                    self.net.cuts.entry((a, b)).or_insert(fact);
                }
            }
            Action::Heal { from, to } => {
                for (a, b) in self.cuts_between(from, to) {
                    self.heal(a, b);
                }
            }
            Action::Slow { from, to, extra } => {
                for (a, b) in self.pairs(from, to, true) {
                    self.delay(a, b, *extra);
                }
            }
            Action::ClockJump { node, by_us } => {
                if let Some(h) = self.host(node) {
                    self.hosts[h].clock.jump(self.now, *by_us);
                    self.schedule_cron(h);
                    self.emit(h, FactId::NONE, Fact::ClockJumped { by_ms: by_us / 1000 });
                }
            }
            Action::Command { node, words } => {
                if let Some(h) = self.running(node) {
                    let words: Vec<String> =
                        words.iter().map(|w| self.with_placeholders_filled(w)).collect();
                    let words: Vec<&str> = words.iter().map(String::as_str).collect();
                    self.leave_blocked_connection(h);
                    self.send_as_operator(h, &words);
                }
            }
            Action::RedisCli { words, answers } => {
                let words: Vec<String> = words.iter().map(|w| self.fill_placeholders(w)).collect();
                self.run_redis_cli(&words, answers);
            }
            Action::Busy { node, time } => {
                if let Some(h) = self.running(node) {
                    let fact =
                        self.emit(h, FactId::NONE, Fact::Busy { what: SLOW_COMMAND, time: *time });
                    let host = &mut self.hosts[h];
                    host.busy_until = host.busy_until.max(self.now + *time);
                    // A command is a file event, so time events run after it and before the next
                    // poll.
                    host.timers_first = true;
                    host.fault = fact;
                    self.queue.push(host.busy_until, Ev::Free { host: h, life: host.life });
                }
            }
            Action::DiskFull { node, full } => {
                if let Some(h) = self.host(node).filter(|&h| self.hosts[h].disk_full != *full) {
                    self.hosts[h].disk_full = *full;
                    self.emit(
                        h,
                        FactId::NONE,
                        if *full { Fact::DiskFull } else { Fact::DiskFreed },
                    );
                }
            }
            Action::SlowDisk { node, extra } => {
                if let Some(h) = self.host(node) {
                    self.hosts[h].slow_disk = *extra;
                    self.emit(h, FactId::NONE, Fact::DiskSlowed { by: *extra });
                }
            }
            Action::Error { node, command, error } => {
                let Some(h) = self.running(node) else { return };
                if let Some(Program::Server(s)) = &mut self.hosts[h].program {
                    s.force_error(command, error.as_deref());
                    let command = command.to_uppercase().into();
                    let fact = match error {
                        Some(error) => Fact::ErrorSet { command, error: error.as_str().into() },
                        None => Fact::ErrorUnset { command },
                    };
                    self.emit(h, FactId::NONE, fact);
                }
            }
            Action::Copy { from, to } => {
                let from = self.fill_placeholders(from);
                let to = self.fill_placeholders(to);
                let found = if to.is_empty() {
                    self.remove_file(&from)
                } else {
                    self.copy_file(&from, &to)
                };
                let fact = Fact::FileCopied { from: from.into(), to: to.into(), found };
                self.emit(world, FactId::NONE, fact);
            }
            Action::Restart { node, wipe } => self.restart(node, *wipe, |_, _| {}),
            Action::Move { node, ip, wipe } => self.restart(node, *wipe, |w, h| {
                w.former.insert(w.plan.nodes[h.index()].addr(), h);
                Arc::make_mut(&mut w.plan).nodes[h.index()].ip = *ip;
                w.machines = Arc::new(super::build::planned_addresses(&w.plan));
                w.hosts[h].ip = *ip;
                w.names.move_host(h, Address::from(*ip));
                w.emit(h, FactId::NONE, Fact::Moved { ip: *ip });
            }),
            Action::Upgrade { node, version, wipe } => self.restart(node, *wipe, |w, h| {
                let old = &w.hosts[h].rules;
                let new = match &old.real {
                    Some(program) => {
                        Rules::of_program(program.upgrade.as_ref().unwrap_or(program).clone())
                    }
                    None => old.in_version(*version),
                };
                let release = new.version.name().into();
                w.hosts[h].rules = Arc::new(new);
                w.emit(h, FactId::NONE, Fact::Upgraded { release });
            }),
            Action::Say { text } => {
                self.emit(world, FactId::NONE, Fact::Say { text: text.as_str().into() });
            }
        }
    }

    pub(super) fn heal(&mut self, from: HostId, to: HostId) {
        self.net.cuts.remove(&(from, to));
        self.emit(HostId(u32::MAX), FactId::NONE, Fact::LinkHealed { from, to });
    }

    pub(super) fn delay(&mut self, from: HostId, to: HostId, extra: Dur) {
        if extra == Dur::ZERO {
            self.net.slow.remove(&(from, to));
        } else {
            self.net.slow.insert((from, to), extra);
        }
    }

    /// Kills a process and starts it again. In between, calls `change` if it is one of the plan's
    /// nodes.
    fn restart(&mut self, node: &str, wipe: bool, change: impl FnOnce(&mut World, HostId)) {
        self.act(&Action::Kill { node: node.into() });
        if let Some(h) = self.host(node).filter(|h| h.index() < self.plan.nodes.len()) {
            change(self, h);
        }
        self.act(&Action::Start { node: node.into(), wipe });
    }

    /// Starts redis-cli on the first node's machine, using the same version as that node.
    pub fn run_redis_cli(&mut self, words: &[String], answers: &[String]) -> HostId {
        let ip = self.plan.nodes.first().map_or(std::net::Ipv4Addr::LOCALHOST, |n| n.ip);
        let is_tool = |h: &&Host| matches!(h.program, Some(Program::Admin(_)));
        let name = match self.hosts.iter().filter(is_tool).count() {
            0 => "redis-cli".to_string(),
            n => format!("redis-cli-{}", n + 1),
        };
        let admin = Admin::run(words, answers.to_vec()).with_password(self.plan.password());
        let tool = self.add_client(&name, ip, Program::Admin(Box::new(admin)));
        if let Some(first) = self.plan.nodes.first().and_then(|n| self.host(&n.name)) {
            self.hosts[tool].rules = self.hosts[first].rules.clone();
        }
        self.emit(tool, FactId::NONE, Fact::ToolStarted { line: words.join(" ").into() });
        tool
    }

    /// Replaces placeholders such as `{n3.id}` and `{n3.ip}` in the word.
    pub(crate) fn fill_placeholders(&self, word: &str) -> String {
        let fill = |part: &str| {
            let (before, name) = part.split_at(part.find('{').unwrap_or(part.len()));
            before.to_string() + &self.with_placeholders_filled(name)
        };
        word.split_inclusive('}').map(fill).collect()
    }

    /// Replaces a word such as `{n3.id}` or `{n3.ip}` with the current node id or address of n3.
    /// Returns other words unchanged.
    fn with_placeholders_filled(&self, word: &str) -> String {
        let name = word.strip_prefix('{').and_then(|w| w.strip_suffix(".ip}"));
        if let Some(host) = name.and_then(|name| self.host(name)) {
            return self.hosts[host].address().to_string();
        }
        let name = word.strip_prefix('{').and_then(|w| w.strip_suffix(".id}"));
        let id = name.and_then(|n| self.host(n)).and_then(|h| self.node_id(h));
        id.map_or_else(|| word.to_string(), |id| self.names.node_name(id).to_string())
    }

    pub(super) fn running(&self, node: &str) -> Option<HostId> {
        self.host(node).filter(|&h| self.hosts[h].power == Power::Up)
    }

    /// Returns the cut links between two groups, or all of them if both groups are empty.
    pub(super) fn cuts_between(&self, from: &[String], to: &[String]) -> Vec<(HostId, HostId)> {
        let is_all = from.is_empty() && to.is_empty();
        let named = BTreeSet::from_iter(self.pairs(from, to, true));
        self.net.cuts.keys().copied().filter(|link| is_all || named.contains(link)).collect()
    }

    pub(super) fn pairs(
        &self,
        from: &[String],
        to: &[String],
        both: bool,
    ) -> Vec<(HostId, HostId)> {
        let ids = |names: &[String]| -> Vec<HostId> {
            names.iter().filter_map(|n| self.host(n)).collect()
        };
        let from = ids(from);
        let to = ids(to);
        let pairs =
            from.iter().flat_map(|&a| to.iter().map(move |&b| (a, b))).filter(|(a, b)| a != b);
        pairs.flat_map(|(a, b)| [Some((a, b)), both.then_some((b, a))]).flatten().collect()
    }

    /// Sends a command to a node from its own machine, and returns the reply.
    ///
    /// Returns `None` if the process is down, paused or busy, or if the command blocks. The reply
    /// to a blocking command appears in [`World::replies`] later.
    pub fn ask(&mut self, host: HostId, words: &[&str]) -> Option<crate::resp::Value> {
        if !self.hosts.get(host)?.is_reading(self.now) {
            return None;
        }
        let before = self.replies.len();
        self.send_as_operator(host, words);
        self.replies.get(before..)?.last().map(|(_, _, _, value)| value.clone())
    }

    /// Sends a command to a node, as an operator on its machine would.
    pub(super) fn send_as_operator(&mut self, host: HostId, words: &[&str]) {
        let known =
            self.operator_conns.get(&host).copied().filter(|&conn| self.is_open(host, conn));
        let conn = known.unwrap_or_else(|| {
            let conn = self.conns.take();
            let client = HostId(u32::MAX);
            self.net.open(
                conn,
                net::Attempt { client, server: host, at: self.now, ..Default::default() },
            );
            self.net.conn_mut(conn).establish();
            self.net.conn_mut(conn).set_open(net::SERVER, true);
            self.operator_conns.insert(host, conn);
            let peer = Addr { ip: self.hosts[host].address(), port: 40000 };
            self.input(
                host,
                Input::Accepted { conn, bus: false, peer, trusted: true },
                FactId::NONE,
            );
            conn
        });
        let text: Arc<str> = words.join(" ").into();
        let fact = self.emit(host, FactId::NONE, Fact::Command { text, reply: "".into() });
        let words = request(words);
        self.note_command(host, fact, &words);
        let message = Message::Request(words);
        let tag = self.net.conn(conn).tags[net::SERVER];
        self.asked.push(UnansweredCommand { node: host, conn, fact });
        self.input(host, Input::Message { conn, tag, message }, fact);
    }

    /// Whether an operator's connection is still open. The server may have closed it.
    fn is_open(&self, host: HostId, id: ConnId) -> bool {
        let conn = self.net.conn(id);
        conn.open(net::SERVER) && conn.hosts == [HostId(u32::MAX), host]
    }

    /// Gives up the operator's connection if a blocking command holds it up, so that the next
    /// command opens a new one.
    pub(crate) fn leave_blocked_connection(&mut self, host: HostId) {
        let Some(&conn) = self.operator_conns.get(&host) else { return };
        let is_unanswered = self.asked.iter().any(|asked| asked.node == host && asked.conn == conn);
        if is_unanswered && self.hosts[host].is_reading(self.now) {
            self.operator_conns.remove(&host);
        }
    }

    /// Sends a command of the redis-cli on host `tool`, and records it like an operator's command.
    pub(super) fn send_tool_command(
        &mut self,
        tool: HostId,
        conn: ConnId,
        words: Command,
        at: SimTime,
    ) {
        let server = self.net.conn(conn).hosts[net::SERVER];
        let text: Vec<_> = words.iter().map(|word| String::from_utf8_lossy(word)).collect();
        let command = Fact::Command { text: text.join(" ").into(), reply: "".into() };
        let fact = self.emit(server, FactId::NONE, command);
        self.note_command(server, fact, &words);
        // Connection ids are reused, and the previous connection may have closed without a reply.
        self.asked.retain(|earlier| earlier.conn != conn);
        self.asked.push(UnansweredCommand { node: server, conn, fact });
        self.send(tool, conn, Message::Request(words), fact, at);
    }

    /// Records the reply to a command from [`World::send_tool_command`].
    pub(super) fn record_tool_reply(&mut self, conn: ConnId, message: Message) {
        let server = self.net.conn(conn).hosts[net::SERVER];
        self.tell_operator(server, conn, message, FactId::NONE);
    }

    /// Returns the replies that have arrived, each with the event of its command and its time.
    pub(crate) fn take_tool_replies(
        &self,
    ) -> impl Iterator<Item = (FactId, SimTime, &crate::resp::Value)> {
        let replies = self.replied_to.iter().zip(&self.replies);
        replies.map(|(command, (at, _, _, value))| (*command, *at, value))
    }

    /// Records a reply and attaches it to the corresponding command in the trace.
    pub(super) fn operator_reply(
        &mut self,
        host: HostId,
        cause: FactId,
        value: crate::resp::Value,
    ) {
        self.note_reply(host, cause);
        let shown: Arc<str> = value.to_string().into();
        if let Some(e) = self.trace.events.get_mut(cause.0 as usize)
            && let Fact::Command { reply, .. } = &mut e.fact
            && reply.is_empty()
        {
            *reply = shown.clone();
        }
        // `replies` is public, and may have been cleared.
        self.replied_to.resize(self.replies.len(), FactId::NONE);
        self.replied_to.push(cause);
        self.replies.push((self.now, host, shown.to_string(), value));
    }
}
