//! Applies actions to the world.

use std::sync::Arc;

use super::host::{Power, Program};
use super::{Ev, NO_HOST, World, plan::Action};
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
        for waiting in self.waiting.iter_mut().filter(|waiting| waiting.step >= i) {
            waiting.step += 1;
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
        if matches!(action, Action::Slow { .. }) {
            self.journal.delays.push((self.now, Arc::new(self.net.slow.clone())));
        }
        self.note_all_stances();
    }

    /// Applies an action without regard to other faults.
    pub(super) fn apply(&mut self, action: &Action) {
        self.unpark_all_links();
        match action {
            Action::Kill { node } => self.kill(node),
            Action::Crash { node } => self.crash(node),
            Action::Start { node, wipe } => {
                if let Some(h) = self.host(node) {
                    if *wipe {
                        self.wipe_disk(h);
                    }
                    self.start(h, FactId::NONE);
                }
            }
            Action::Terminate { node } => self.terminate(node),
            Action::Pause { node } => self.pause_process(node),
            Action::Resume { node } => self.resume_process(node),
            Action::Cut { .. } => {
                for (from, to) in self.affected_links(action) {
                    self.cut(from, to);
                }
            }
            Action::Heal { .. } => {
                for (from, to) in self.affected_links(action) {
                    self.heal(from, to);
                }
            }
            Action::Slow { extra, .. } => {
                for (from, to) in self.affected_links(action) {
                    self.delay(from, to, *extra);
                }
            }
            Action::ClockJump { node, by_us } => self.jump_clock(node, *by_us),
            Action::Command { node, words } => self.run_command(node, words),
            Action::RedisCli { words, answers } => {
                let words: Vec<String> = words.iter().map(|w| self.fill_placeholders(w)).collect();
                self.run_redis_cli(&words, answers);
            }
            Action::Busy { node, time } => self.block_event_loop(node, *time),
            Action::DiskFull { node, full } => self.set_disk_full(node, *full),
            Action::SlowDisk { node, extra } => self.slow_down_disk(node, *extra),
            Action::Error { node, command, error } => {
                self.force_error(node, command, error.as_deref());
            }
            Action::Remove { file } => self.run_rm(file),
            Action::Copy { from, to } => self.run_cp(from, to),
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

    fn kill(&mut self, node: &str) {
        let Some(h) = self.running(node) else { return };
        let fact = self.emit(h, FactId::NONE, Fact::Killed);
        self.end_process(h, fact);
    }

    fn crash(&mut self, node: &str) {
        let Some(h) = self.host(node) else { return };
        let fact = self.emit(h, FactId::NONE, Fact::Crashed);
        self.lose_power(h, fact);
    }

    fn wipe_disk(&mut self, h: HostId) {
        self.hosts[h].disk = Disk::default();
        self.hosts[h].conf_writer = None;
        self.wipe_real(h);
    }

    fn terminate(&mut self, node: &str) {
        let Some(h) = self.running(node) else { return };
        self.input(h, Input::Terminate, FactId::NONE);
    }

    fn pause_process(&mut self, node: &str) {
        let Some(h) = self.running(node).filter(|&h| !self.hosts[h].paused) else { return };
        self.hosts[h].paused = true;
        self.hosts[h].fault = self.emit(h, FactId::NONE, Fact::Paused);
    }

    fn resume_process(&mut self, node: &str) {
        let Some(h) = self.running(node).filter(|&h| self.hosts[h].paused) else { return };
        let host = &mut self.hosts[h];
        host.paused = false;
        // The signal interrupts the poll, which then reports no readable sockets, so
        // timers run first.
        host.timers_first = true;
        let late = self.plan.host.wake.draw(&mut host.rng);
        self.emit(h, FactId::NONE, Fact::Resumed);
        self.stall(h, late);
    }

    fn jump_clock(&mut self, node: &str, by_us: i64) {
        let Some(h) = self.host(node) else { return };
        self.hosts[h].clock.jump(self.now, by_us);
        self.schedule_cron(h);
        self.emit(h, FactId::NONE, Fact::ClockJumped { by_ms: by_us / 1000 });
    }

    fn run_command(&mut self, node: &str, words: &[String]) {
        let Some(h) = self.host(node) else { return };
        let words: Vec<String> = words.iter().map(|w| self.fill_whole_placeholder(w)).collect();
        if self.running(node).is_none() {
            self.emit(h, FactId::NONE, Fact::CommandMissed { text: words.join(" ").into() });
            return;
        }
        let words: Vec<&str> = words.iter().map(String::as_str).collect();
        self.leave_blocked_connection(h);
        self.send_as_operator(h, &words);
    }

    fn block_event_loop(&mut self, node: &str, time: Dur) {
        let Some(h) = self.running(node) else { return };
        let fact = self.emit(h, FactId::NONE, Fact::Busy { what: SLOW_COMMAND, time });
        let host = &mut self.hosts[h];
        host.busy_until = host.busy_until.max(self.now + time);
        // A command is a file event, so time events run after it and before the next poll.
        host.timers_first = true;
        host.fault = fact;
        self.queue.push(host.busy_until, Ev::Free { host: h, life: host.life });
    }

    fn set_disk_full(&mut self, node: &str, is_full: bool) {
        let Some(h) = self.host(node) else { return };
        if self.hosts[h].disk_full != is_full {
            self.hosts[h].disk_full = is_full;
            let fact = if is_full { Fact::DiskFull } else { Fact::DiskFreed };
            self.emit(h, FactId::NONE, fact);
        }
    }

    fn slow_down_disk(&mut self, node: &str, extra: Dur) {
        let Some(h) = self.host(node) else { return };
        self.hosts[h].slow_disk = extra;
        self.emit(h, FactId::NONE, Fact::DiskSlowed { by: extra });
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

    /// Kills a process and starts it again. In between, calls `change` if it is one of the plan's
    /// nodes.
    fn restart(&mut self, node: &str, wipe: bool, change: impl FnOnce(&mut World, HostId)) {
        let misses = self.journal.misses.len();
        self.act(&Action::Kill { node: node.into() });
        // The restart of a stopped process still starts it.
        self.journal.misses.truncate(misses);
        if let Some(h) = self.host(node).filter(|h| h.index() < self.plan.nodes.len()) {
            change(self, h);
        }
        self.act(&Action::Start { node: node.into(), wipe });
    }

    fn change_address(&mut self, h: HostId, ip: Address) {
        self.addresses.former.insert(self.plan.nodes[h.index()].addr(), h);
        Arc::make_mut(&mut self.plan).nodes[h.index()].ip = ip;
        self.addresses.follow_plan(&self.plan);
        self.hosts[h].ip = ip;
        self.names.move_host(h, ip);
        self.emit(h, FactId::NONE, Fact::Moved { ip });
    }

    fn change_version(&mut self, h: HostId, version: Version) {
        let new = match &self.plan.nodes[h.index()].rules.real {
            // The first version that a step names stands for the second program. Any other is a
            // rollback to the first program.
            Some(first) => {
                let is_upgrade = *self.hosts[h].first_upgrade.get_or_insert(version) == version;
                let second = if is_upgrade { first.upgrade.as_ref() } else { None };
                Rules::of_program(second.unwrap_or(first).clone())
            }
            None => self.hosts[h].rules.in_version(version),
        };
        let release = new.version.name().into();
        self.hosts[h].rules = Arc::new(new);
        self.emit(h, FactId::NONE, Fact::Upgraded { release });
    }

    pub(super) fn running(&self, node: &str) -> Option<HostId> {
        self.host(node).filter(|&h| self.hosts[h].power == Power::Up)
    }
}
