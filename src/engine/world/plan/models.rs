//! Which plans each version of the model has changed. Stored results of an earlier model stay valid
//! for all other plans.

use super::{Action, NodeSpec, Plan};
use crate::base::release::{REDIS_8_4, VALKEY_8_0, VALKEY_8_1};
use crate::params::{Config, DUAL_CHANNEL, DisklessLoad, FULL_SYNC_BUFFER, HUMAN_NODENAME};
use crate::redis::ClusterShape as _;
use crate::redis::repl::SOCKET_BUFFERS;
use crate::redis::tools::clients::{AppSpec, ClientSpec, Discovery, ReadFrom};
use crate::trace::MODEL;
use crate::world::routine::{ReadinessProbe, Routine, Schedule};

impl Plan {
    /// Returns whether an earlier version of the model gave the same runs for this plan.
    #[doc(hidden)]
    pub fn runs_as_in_model(&self, model: u32) -> bool {
        model <= MODEL && !(model + 1..=MODEL).any(|later| self.is_changed_by(later))
    }

    /// Returns whether a model may run this plan differently from the model before it.
    fn is_changed_by(&self, model: u32) -> bool {
        match model {
            // Model 9 approximated gossip from 200 nodes on.
            10 => self.nodes.len() >= 200,
            11 => self.is_changed_by_11(),
            12 => self.is_changed_by_12(),
            13 => self.is_changed_by_13(),
            14 => self.is_changed_by_14(),
            15 => self.is_changed_by_15(),
            // It corrected only what trials measure: outages, lag and the causes of lost writes.
            16 => false,
            17 => self.is_changed_by_17(),
            18 => self.is_changed_by_18(),
            // It changed digests and the ids of connections, but no rule and no random number.
            19 => false,
            _ => true,
        }
    }

    /// Model 11 corrected Valkey, Redis from 8.4 on, pauses of replicas, stalled transfers, expired
    /// keys in dumps, go-redis 9.22 and a few directives.
    fn is_changed_by_11(&self) -> bool {
        const WORDS: &str = "CLIENT CONFIG DEBUG FLUSHALL EVAL RESTORE EX PX EXAT PXAT SETEX PSETEX \
                             EXPIRE PEXPIRE EXPIREAT PEXPIREAT";
        let has_node = self.nodes.iter().any(|NodeSpec { rules, conf, .. }| {
            rules.version.release().valkey
                || rules.version.release().includes(REDIS_8_4)
                || rules.cluster.broadcasts_epoch
                || rules.replication.rdb_channel && conf.min_replicas_to_write > 0
                || conf.rdb_key_save_delay != 0
                || !rules.cluster.unpauses
                || conf.repl_diskless_load != DisklessLoad::Disabled
                || conf.cluster_link_sendbuf_limit > 0
                || !conf.replica_read_only
                || conf.value(HUMAN_NODENAME).is_some_and(|name| !name.is_empty())
        });
        let has_command = self.has_action(|action| {
            let Action::Command { words, .. } = action else { return false };
            words.iter().any(|word| WORDS.split(' ').any(|known| word.eq_ignore_ascii_case(known)))
        });
        has_node || has_command || self.has_app(|app| app.rules.dials.0 > 1)
    }

    /// Model 12 corrected applications that read from replicas outside a cluster.
    fn is_changed_by_12(&self) -> bool {
        self.has_app(|app| app.reads > 0 && app.read_from == ReadFrom::Replica)
            && self.discovery() != Discovery::Cluster
    }

    /// Model 13 corrected replicas that fall behind by more than a socket holds, the moment at
    /// which an output buffer is full, and long dumps and loads.
    fn is_changed_by_13(&self) -> bool {
        let usual = Config::default().client_output_buffer_limit.replica;
        let patience = self.nodes.iter().map(|node| node.conf.repl_timeout).max().unwrap_or(0);
        let rates = self.clients.iter().map(|client| client.spec.most_bytes_per_second());
        let bytes_per_second = rates.fold(0, u64::saturating_add);
        self.has_conf(|conf| conf.client_output_buffer_limit.replica != usual)
            || self.sends_any_of(&["populate"])
            || bytes_per_second.saturating_mul(patience.into()) >= SOCKET_BUFFERS
    }

    /// Model 14 corrected the bus of Valkey from 8.1 on, the count of good replicas after one of
    /// them is lost, the timeout of FAILOVER, and the cron of an idle server after a long load.
    fn is_changed_by_14(&self) -> bool {
        let has_valkey_bus = self.nodes.iter().any(|node| {
            let version = node.rules.version.release();
            node.conf.cluster_enabled && (version.includes(VALKEY_8_1) || self.has_upgrade())
        });
        has_valkey_bus
            || self.has_conf(|conf| conf.min_replicas_to_write > 0 || conf.key_load_delay != 0)
            || self.declared().bytes > 0
            || self.sends_any_of(&["timeout", "coordinated", "populate"])
            || self.words_sent().any(|word| word.to_ascii_lowercase().starts_with("min-"))
    }

    /// Model 15 corrected faults that overlap one with a duration, or a rolling restart.
    fn is_changed_by_15(&self) -> bool {
        self.routines().any(|it| !matches!(it, Routine::Fault(Schedule { lasts: None, .. })))
    }

    /// Model 17 corrected declared data, long saves and loads, full disks, the second channel of
    /// replication, scripts, probes of rolling restarts, the start of Valkey 9.1, a sentinel's last
    /// commands before a switch, messages in append-only files, and client libraries under
    /// sentinels or with a timeout.
    fn is_changed_by_17(&self) -> bool {
        const WORDS: [&str; 6] =
            ["populate", "eval", "function", "publish", DUAL_CHANNEL, FULL_SYNC_BUFFER];
        let has_sentinels = self.has_sentinels();
        let calibrates =
            self.has_upgrade() || self.nodes.iter().any(|node| node.rules.texts.calibrates_clock);
        self.declared().bytes > 0
            || self.has_conf(|conf| conf.key_load_delay != 0 || conf.rdb_key_save_delay != 0)
            || self.has_conf(|conf| conf.is_given(DUAL_CHANNEL) || conf.is_given(FULL_SYNC_BUFFER))
            || self.has_action(|action| matches!(action, Action::DiskFull { .. }))
            || self.sends_any_of(&WORDS)
            || self.routines().any(probes_with_ping)
            || has_sentinels && self.has_action(silences_node)
            || has_sentinels && self.has_conf(|conf| conf.appendonly)
            || has_sentinels && self.has_app(|app| app.rules.sentinel.is_some())
            || calibrates && (self.has_routines() || self.has_action(starts_node))
            || self.has_app(|app| app.throughput.is_some())
            || self.has_app(|app| app.rules.timeout_closes_shared && app.rules.timeout.is_some())
    }

    /// Model 18 corrected shutdowns, messages during a pause, saves and transfers that fail, the
    /// RDB channel, CLIENT KILL, `everysec`, Valkey's bus, and the world of real programs.
    fn is_changed_by_18(&self) -> bool {
        let has_node = self.nodes.iter().any(|NodeSpec { rules, conf, .. }| {
            rules.version.release().includes(VALKEY_8_0)
                || rules.replication.rdb_channel
                || rules.replication.times_fsync_exactly && conf.appendonly
                || conf.declared.bytes > 0
                || conf.rdb_key_save_delay != 0
        });
        let has_sentinels = self.has_sentinels();
        let has_action = self.has_action(|action| match action {
            Action::Terminate { .. } | Action::DiskFull { .. } | Action::Upgrade { .. } => true,
            Action::Kill { .. } | Action::Say { .. } => false,
            _ => has_sentinels,
        });
        has_node
            || has_action
            || self.real_program().is_some()
            || self.routines().any(|routine| matches!(routine, Routine::Rolling(_)))
            || self.sends_any_of(&["shutdown", "publish", "spublish", "kill", "populate"])
    }

    fn has_conf(&self, test: impl Fn(&Config) -> bool) -> bool {
        self.nodes.iter().any(|node| test(&node.conf))
    }

    fn has_app(&self, test: impl Fn(&AppSpec) -> bool) -> bool {
        self.clients.iter().any(|client| matches!(&client.spec, ClientSpec::App(app) if test(app)))
    }

    fn has_action(&self, test: impl Fn(&Action) -> bool) -> bool {
        self.steps.iter().any(|step| test(&step.action))
    }

    fn words_sent(&self) -> impl Iterator<Item = &String> {
        self.steps.iter().filter_map(|step| step.action.request()).flatten()
    }

    fn sends_any_of(&self, words: &[&str]) -> bool {
        self.words_sent().any(|sent| words.iter().any(|word| sent.eq_ignore_ascii_case(word)))
    }
}

fn probes_with_ping(routine: Routine) -> bool {
    matches!(routine, Routine::Rolling(rolling) if rolling.probe != ReadinessProbe::InSync)
}

fn silences_node(action: &Action) -> bool {
    use Action::{Busy, Crash, Cut, Pause, Slow};
    matches!(action, Busy { .. } | Crash { .. } | Cut { .. } | Pause { .. } | Slow { .. })
}

fn starts_node(action: &Action) -> bool {
    matches!(action, Action::Start { .. } | Action::Restart { .. })
}
