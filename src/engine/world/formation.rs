//! Decides when a deployment is formed, which is time zero of its plan.

use std::sync::Arc;

use super::host::Program;
use super::plan::Formation;
use super::{Ev, NO_HOST, World, probe};
use crate::base::{Dur, Id as _, Rng, SimTime};
use crate::redis::server::TAKE_BALLAST;
use crate::redis::{Input, NodesImage, Timer};
use crate::trace::{Fact, FactId, HostId};

/// How often to check whether the deployment is formed.
pub(super) const CHECK_PERIOD: Dur = Dur::ms(10);
/// The same for real programs, each of which has to fork for it.
const REAL_CHECK_PERIOD: Dur = Dur::ms(250);
/// How long a copy of a shared cluster runs with its own seed before the steps begin, plus a random
/// part of a ping cycle.
///
/// The time to detect a failure depends on when the other nodes last heard of the victim, which
/// must not be the same in all copies. Gossip renews that within three seconds, but the nodes also
/// tend to ping the victim together, every half node timeout.
const DIVERGENCE: Dur = Dur::secs(3);
/// The limit of that random part.
const LONGEST_PING_CYCLE: Dur = Dur::secs(30);
/// Timeout for forming a deployment, in simulated time.
pub const FORMATION_LIMIT: Dur = Dur::secs(600);

/// The state of a deployment that is not formed yet.
#[derive(Clone, Debug, Default)]
pub(super) struct Forming {
    /// The redis-cli that creates the cluster.
    pub admin: Option<HostId>,
    /// The table of the whole cluster, while its shards still run alone. See `settled`.
    pub table_to_join: Option<Arc<NodesImage>>,
    /// A server that was not ready at the latest [`Ev::Watch`]. `None` if all were ready.
    unsettled: Option<HostId>,
}

impl World {
    /// Runs until the deployment is formed. Returns false if it is not formed by
    /// [`FORMATION_LIMIT`].
    pub fn run_until_formed(&mut self) -> bool {
        while self.is_forming() && self.step() {}
        self.formed_at.is_some()
    }

    /// Returns whether the deployment is not formed yet, and still may be.
    pub(crate) fn is_forming(&self) -> bool {
        self.formed_at.is_none()
            && self.now < SimTime::ZERO + FORMATION_LIMIT
            && self.mishaps.is_empty()
    }

    pub(super) fn check_formation(&mut self) {
        if self.formed_at.is_some() {
            return;
        }
        if let Some(table) = self.forming.table_to_join.take() {
            self.join_shards(&table);
            // What the nodes note now is no part of the scenario.
            self.queue.push(self.now + CHECK_PERIOD, Ev::Watch);
            return;
        }
        if let Some(agreed_at) = self.agreed_at {
            let end = agreed_at + self.divergence();
            if self.now < end {
                self.queue.push(end, Ev::Watch);
                return;
            }
        }
        if !self.is_ready() {
            if self.is_forming() {
                self.queue.push(self.now + self.check_period(), Ev::Watch);
            }
            return;
        }
        // Clusters that could be shared diverge even if they are not, so that sharing changes no
        // distribution.
        let diverges = self.plan.formations.max(self.plan.usual_formations()) > 0;
        if diverges && self.agreed_at.is_none() {
            self.agreed_at = Some(self.now);
            self.queue.push(self.now + DIVERGENCE, Ev::Watch);
            self.continue_as(self.seed);
        } else {
            self.begin_plan();
        }
    }

    fn begins_like_real(&self) -> bool {
        self.is_real() || self.plan.forms_like_real
    }

    fn check_period(&self) -> Dur {
        if self.begins_like_real() { REAL_CHECK_PERIOD } else { CHECK_PERIOD }
    }

    fn is_ready(&mut self) -> bool {
        if self.plan.formation == Formation::None {
            return true;
        }
        if let Some(host) = self.forming.admin
            && let Some(Program::Admin(admin)) = &self.hosts[host].program
            && !admin.is_done()
        {
            return false;
        }
        if self.begins_like_real() && self.could_refuse_to_save() {
            return false;
        }
        if self.is_real() && !self.look_at_forming_nodes() {
            return false;
        }
        if self.agreed_at.is_none() {
            self.forming.unsettled = probe::first_unsettled_server(self, self.forming.unsettled);
        }
        self.forming.unsettled.is_none() && probe::sentinels_are_ready(self)
    }

    /// Returns whether a real master may still have the child of a synchronisation. Until its next
    /// cron, it would refuse the SAVE that gives its declared data a dump. The model waits as long,
    /// because timers that count whole seconds depend on the moment of time zero.
    fn could_refuse_to_save(&self) -> bool {
        let events = self.trace.events.iter().rev();
        let mut recent = events.take_while(|event| self.now.since(event.at) < REAL_CHECK_PERIOD);
        self.declared.bytes > 0 && recent.any(|event| event.fact == Fact::SyncDone)
    }

    /// Updates the portraits of real nodes, unless a log shows that one of them is not ready yet.
    /// Returns whether it has done so.
    fn look_at_forming_nodes(&mut self) -> bool {
        for host in Vec::from_iter(self.forming_servers()) {
            self.look_at_changed_real_node(host);
            let is_in_sync = self.server(host).is_some_and(probe::is_in_sync);
            if !is_in_sync || self.bus(host).is_some_and(|bus| !bus.state_ok) {
                return false;
            }
        }
        self.look_at_real_nodes();
        true
    }

    /// Returns [`DIVERGENCE`] plus this run's part of a ping cycle.
    fn divergence(&self) -> Dur {
        let half_timeout_ms = self.plan.nodes[0].conf.cluster_node_timeout.div_ceil(2);
        let cycle_ms = half_timeout_ms.next_multiple_of(1000).min(LONGEST_PING_CYCLE.as_ms());
        DIVERGENCE + Dur::ms(Rng::named(self.stream_seed, "divergence").below64(cycle_ms))
    }

    /// Turns a shared deployment whose nodes have just come to agree into the run for `seed`. See
    /// [`Plan::formations`](super::plan::Plan::formations).
    pub(crate) fn continue_as(&mut self, seed: u64) {
        if seed != self.stream_seed {
            self.branch(seed);
            self.seed = seed;
            self.stream_seed = seed;
        }
    }

    fn hand_out_declared_data(&mut self) {
        if self.declared.bytes == 0 {
            return;
        }
        let claims = self.node_hosts().filter_map(|host| self.claimed(host));
        self.declared.shards = claims.filter(|slots| !slots.is_empty()).count() as u64;
        for host in self.node_hosts() {
            if self.server(host).is_none() {
                continue;
            }
            if self.is_real() {
                self.hand_out_real_data(host);
            } else {
                self.input(host, Input::Timer(TAKE_BALLAST), FactId::NONE);
            }
        }
    }

    /// Lets the seed choose when in each second a server syncs its append-only file. Otherwise, a
    /// power loss on a whole second would be the best or the worst case with every seed.
    fn spread_fsyncs(&mut self) {
        if self.begins_like_real() {
            return;
        }
        let mut rng = Rng::named(self.stream_seed, "phase of fsync");
        for host in self.node_hosts() {
            let now_ms = self.hosts[host].clock.read(self.now).ms();
            if !self.plan.nodes[host.index()].conf.has_fixed_fsync_phase
                && let Some(Program::Server(server)) = &mut self.hosts[host].program
            {
                server.persist.aof.shift_rhythm(now_ms, rng.below64(1000));
            }
        }
    }

    /// Schedules the steps, and starts the clients, whether or not the deployment is formed.
    pub fn begin_plan(&mut self) {
        self.formed_at = Some(self.now);
        let fact = if self.plan.formation == Formation::None { Fact::Begun } else { Fact::Formed };
        self.emit(NO_HOST, FactId::NONE, fact);
        self.hand_out_declared_data();
        self.spread_fsyncs();
        self.note_first_stances();
        self.start_readings();
        self.open_endpoint();
        self.schedule_steps();
        for host in self.hosts.ids() {
            if let Some(Program::Client(_) | Program::SentinelClient(_) | Program::Outside(_)) =
                self.hosts[host].program
            {
                self.input(host, Input::Timer(Timer::Tick(0)), FactId::NONE);
            }
        }
    }
}
