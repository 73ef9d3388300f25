//! Starts and terminates processes.

use super::host::{Power, Program};
use super::{Ev, NodePort, World, turn::context};
use crate::base::{Dur, Id};
use crate::redis::{Disk, Input, NodesFile, sentinel::Sentinel, server::Server};
use crate::trace::{Fact, FactId, HostId};

/// How long a process sleeps at its start if it measures the speed of the processor's clock.
const CLOCK_CALIBRATION: Dur = Dur::ms(30);

/// Each host has its own range of process ids.
const FIRST_PID: u32 = 1000;
const PIDS_PER_HOST: u32 = 100;

impl World {
    pub(super) fn start(&mut self, host: HostId, cause: FactId) {
        let h = &mut self.hosts[host];
        if h.power == Power::Up || h.power == Power::Starting {
            return;
        }
        let pid = FIRST_PID + PIDS_PER_HOST * self.net.number_of(host) + h.boots + 1;
        self.launch(host, pid, cause);
    }

    /// Launches the host's process with the given pid.
    pub(super) fn launch(&mut self, host: HostId, pid: u32, cause: FactId) {
        self.unpark_all_links();
        let h = &mut self.hosts[host];
        h.power = Power::Starting;
        h.boots += 1;
        h.life += 1;
        h.pid = pid;
        self.names.set_unresolvable(host, false);
        let mut after = self.boot_model.draw(&mut h.rng);
        // The first starts are spread at random, so the calibration only matters for a restart,
        // or in a comparison with real programs.
        let is_node = host.index() < self.plan.nodes.len();
        let matters = is_node && (self.formed_at.is_some() || self.plan.forms_like_real);
        if matters && h.rules.texts.calibrates_clock && h.rules.real.is_none() {
            after += CLOCK_CALIBRATION;
        }
        let life = h.life;
        let boot = h.boots;
        let started = self.emit(host, cause, Fact::Started { boot, pid });
        if is_node && self.saved_config(host).cluster_enabled {
            let ms = self.saved_config(host).cluster_node_timeout;
            if ms != self.plan.nodes[host.index()].conf.cluster_node_timeout {
                self.emit(host, started, Fact::NodeTimeoutSet { ms });
            }
        }
        self.queue.push(self.now + after, Ev::Boot { host, life });
    }

    pub(super) fn boot(&mut self, host: HostId, life: u32) {
        let h = &self.hosts[host];
        if h.life != life {
            return;
        }
        if h.program.is_none() && h.rules.real.is_some() {
            self.boot_real(host);
        } else if !self.exits_for_configuration(host) {
            self.boot_simulated(host);
        }
        self.apply_missed_faults(host);
    }

    fn boot_simulated(&mut self, host: HostId) {
        let h = &mut self.hosts[host];
        // Clients and tools have their program from the beginning.
        if let Some(program) = &mut h.program {
            program.handle(&mut context!(self, host, h), Input::Boot(Disk::default()));
        } else {
            self.hosts[host].program = Some(self.boot_node(host));
            self.listen(host);
        }
        self.power_up(host);
        self.apply_effects(host);
        self.schedule_cron(host);
        self.note_stance(host);
    }

    /// Starts a server or a sentinel from its files.
    fn boot_node(&mut self, host: HostId) -> Program {
        let plan = self.plan.clone();
        let spec = &plan.nodes[host.index()];
        let h = &mut self.hosts[host];
        let mut disk = h.disk.clone();
        if self.forming.table_to_join.is_some() {
            disk.nodes_conf = disk.nodes_conf.as_ref().map(NodesFile::own_shard);
        }
        let mut cx = context!(self, host, h);
        let conf = disk.conf.as_ref().unwrap_or(&spec.conf).clone();
        let access = spec.access.at_start(&conf, cx.release());
        if let Some(watched) = &spec.sentinel {
            let mut sentinel = Sentinel::boot(&mut cx, conf, watched, &disk, h.pid);
            sentinel.access = access;
            return Program::Sentinel(Box::new(sentinel));
        }
        let retries_every_cron = !h.rules.cluster.reconnect_limited;
        h.keeps_refused_links = retries_every_cron && !spec.conf.digests_retries;
        let mut server = Server::boot(&mut cx, conf, &disk, h.pid);
        server.sessions.access = access;
        if self.external.disk_writes.is_some() {
            server.persist.aof.keep_commands();
        }
        Program::Server(Box::new(server))
    }

    pub(super) fn listen(&mut self, host: HostId) {
        self.unpark_all_links();
        let spec = &self.plan.nodes[host.index()];
        self.addresses.listening.insert(spec.addr(), NodePort::client(host));
        if spec.sentinel.is_none() && self.saved_config(host).cluster_enabled {
            self.addresses.listening.insert(self.bus_address(host), NodePort::bus(host));
        }
    }

    pub(super) fn power_up(&mut self, host: HostId) {
        let h = &mut self.hosts[host];
        h.power = Power::Up;
        h.paused = false;
        h.timers_first = false;
        h.busy_until = self.now;
        h.last_poll = self.now;
        h.fault = FactId::NONE;
    }

    /// Terminates the process. The kernel closes its connections.
    pub(super) fn end_process(&mut self, host: HostId, fact: FactId) {
        self.forget_process(host, fact, Power::Stopped);
        for (id, side) in self.net.ends_of(host) {
            if self.net.conn(id).open(side) {
                self.close_side(id, side, self.now);
            }
        }
    }

    /// Cuts power to a host. Its peers are not told that their connections are gone, and any data
    /// that its kernel had not yet sent is lost.
    pub(super) fn lose_power(&mut self, host: HostId, fact: FactId) {
        self.forget_process(host, fact, Power::Off);
        self.lose_page_cache(host);
        for (id, side) in self.net.ends_of(host) {
            self.net.conn_mut(id).set_open(side, false);
            self.net.drop_waiting(id, side);
        }
    }

    fn forget_process(&mut self, host: HostId, fact: FactId, power: Power) {
        self.release_kept_links(host);
        self.stop_real(host);
        self.faults.note_exit(host);
        self.close_files(host);
        self.keep_last_data(host);
        let h = &mut self.hosts[host];
        h.power = power;
        h.program = None;
        h.inbox.clear();
        h.waits_for = None;
        h.held.clear();
        h.gates.clear();
        h.life += 1;
        h.exiting = None;
        h.paused = false;
        h.fault = fact;
        h.cron.armed = false;
        for timer in &mut h.timers {
            timer.disarm();
        }
        self.names.set_unresolvable(host, true);
        self.operator.forget_node(host);
        self.addresses.listening.retain(|_, port| port.host != host);
        self.note_stance(host);
    }
}
