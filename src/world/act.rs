//! Applies actions to the world.

use std::{collections::BTreeSet, net::Ipv4Addr, sync::Arc};

use super::host::{Power, Program};
use super::{Ev, NO_HOST, World, build::planned_addresses, plan::Action};
use crate::base::{Address, Dur, Id, SimTime};
use crate::redis::rules::{Rules, Version};
use crate::redis::{Disk, Input};
use crate::trace::{Fact, FactId, HostId, SLOW_COMMAND};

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
                    self.resume_process(h);
                }
            }
            Action::Cut { from, to, both } => {
                for (a, b) in self.pairs(from, to, *both) {
                    self.cut(a, b);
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
                        words.iter().map(|w| self.fill_whole_placeholder(w)).collect();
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
                    self.block_event_loop(h, *time);
                }
            }
            Action::DiskFull { node, full } => {
                if let Some(h) = self.host(node).filter(|&h| self.hosts[h].disk_full != *full) {
                    self.hosts[h].disk_full = *full;
                    let fact = if *full { Fact::DiskFull } else { Fact::DiskFreed };
                    self.emit(h, FactId::NONE, fact);
                }
            }
            Action::SlowDisk { node, extra } => {
                if let Some(h) = self.host(node) {
                    self.hosts[h].slow_disk = *extra;
                    self.emit(h, FactId::NONE, Fact::DiskSlowed { by: *extra });
                }
            }
            Action::Error { node, command, error } => {
                self.force_error(node, command, error.as_deref());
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
                self.emit(NO_HOST, FactId::NONE, fact);
            }
            Action::Restart { node, wipe } => self.restart(node, *wipe, |_, _| {}),
            Action::Move { node, ip, wipe } => {
                self.restart(node, *wipe, |w, h| w.change_address(h, *ip))
            }
            Action::Upgrade { node, version, wipe } => {
                self.restart(node, *wipe, |w, h| w.change_version(h, *version))
            }
            Action::Say { text } => {
                self.emit(NO_HOST, FactId::NONE, Fact::Say { text: text.as_str().into() });
            }
        }
    }

    fn resume_process(&mut self, h: HostId) {
        let host = &mut self.hosts[h];
        host.paused = false;
        // The signal interrupts the poll, which then reports no readable sockets, so
        // timers run first.
        host.timers_first = true;
        let late = self.plan.host.wake.draw(&mut host.rng);
        self.emit(h, FactId::NONE, Fact::Resumed);
        self.stall(h, late);
    }

    fn block_event_loop(&mut self, h: HostId, time: Dur) {
        let fact = self.emit(h, FactId::NONE, Fact::Busy { what: SLOW_COMMAND, time });
        let host = &mut self.hosts[h];
        host.busy_until = host.busy_until.max(self.now + time);
        // A command is a file event, so time events run after it and before the next poll.
        host.timers_first = true;
        host.fault = fact;
        self.queue.push(host.busy_until, Ev::Free { host: h, life: host.life });
    }

    fn cut(&mut self, from: HostId, to: HostId) {
        // If the link is cut already, that first cut is the cause, and stays in force.
        let first = self.net.cuts.get(&(from, to)).copied().unwrap_or(FactId::NONE);
        let fact = self.emit(NO_HOST, first, Fact::LinkCut { from, to });
        self.net.cuts.entry((from, to)).or_insert(fact);
    }

    fn force_error(&mut self, node: &str, command: &str, error: Option<&str>) {
        let Some(h) = self.running(node) else { return };
        if let Some(Program::Server(server)) = &mut self.hosts[h].program {
            server.force_error(command, error);
            let command = command.to_uppercase().into();
            let fact = match error {
                Some(error) => Fact::ErrorSet { command, error: error.into() },
                None => Fact::ErrorUnset { command },
            };
            self.emit(h, FactId::NONE, fact);
        }
    }

    fn change_address(&mut self, h: HostId, ip: Ipv4Addr) {
        self.former.insert(self.plan.nodes[h.index()].addr(), h);
        Arc::make_mut(&mut self.plan).nodes[h.index()].ip = ip;
        self.machines = Arc::new(planned_addresses(&self.plan));
        self.hosts[h].ip = ip;
        self.names.move_host(h, Address::from(ip));
        self.emit(h, FactId::NONE, Fact::Moved { ip });
    }

    fn change_version(&mut self, h: HostId, version: Version) {
        let old = &self.hosts[h].rules;
        let new = match &old.real {
            Some(program) => Rules::of_program(program.upgrade.as_ref().unwrap_or(program).clone()),
            None => old.in_version(version),
        };
        let release = new.version.name().into();
        self.hosts[h].rules = Arc::new(new);
        self.emit(h, FactId::NONE, Fact::Upgraded { release });
    }

    pub(super) fn heal(&mut self, from: HostId, to: HostId) {
        self.net.cuts.remove(&(from, to));
        self.emit(NO_HOST, FactId::NONE, Fact::LinkHealed { from, to });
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

    pub(super) fn running(&self, node: &str) -> Option<HostId> {
        self.host(node).filter(|&h| self.hosts[h].power == Power::Up)
    }

    /// Returns the cut links between two groups, or all of them if both groups are empty.
    pub(super) fn cuts_between(&self, from: &[String], to: &[String]) -> Vec<(HostId, HostId)> {
        let is_all = from.is_empty() && to.is_empty();
        let named = BTreeSet::from_iter(self.pairs(from, to, true));
        self.net.cuts.keys().copied().filter(|link| is_all || named.contains(link)).collect()
    }

    /// Returns the links from one group to another, and with `both` also those back.
    pub(super) fn pairs(
        &self,
        from: &[String],
        to: &[String],
        both: bool,
    ) -> Vec<(HostId, HostId)> {
        let receivers = Vec::from_iter(to.iter().filter_map(|name| self.host(name)));
        let mut links = Vec::new();
        for sender in from.iter().filter_map(|name| self.host(name)) {
            for &receiver in receivers.iter().filter(|&&receiver| receiver != sender) {
                links.push((sender, receiver));
                if both {
                    links.push((receiver, sender));
                }
            }
        }
        links
    }
}
