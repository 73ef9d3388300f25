//! Server startup.

use std::{collections::BTreeMap, sync::Arc};

use super::flush::LazyFree;
use super::migrate::Sockets;
use super::persist::Persist;
use super::stats::Stats;
use super::{Addr, Config, Cx, Databases, Fact, Server};
use crate::base::{Address, Release};
use crate::redis::bus::{Bus, node::ME};
use crate::redis::repl::{Repl, random_replid};
use crate::redis::{Disk, rules::Replication};
use crate::slot::SlotSet;

/// Applies this version's defaults to any directives that were not set explicitly.
pub(crate) fn set_defaults(conf: &mut Arc<Config>, release: Release, rules: &Replication) {
    if conf.release() != release {
        Arc::make_mut(conf).adapt(release);
    }
    let backlog = u64::from(rules.backlog_mib) << 20;
    let yes_no = |yes| if yes { "yes" } else { "no" };
    let channels = if conf.grants_all_channels(release) { "allchannels" } else { "resetchannels" };
    for (name, value) in [
        ("acl-pubsub-default", channels),
        ("lazyfree-lazy-user-flush", yes_no(rules.lazy_flush)),
        ("repl-backlog-size", &*backlog.to_string()),
        ("repl-diskless-sync", yes_no(rules.diskless)),
        ("replica-lazy-flush", yes_no(rules.lazy_flush)),
    ] {
        if conf.has_other_default(name, value) {
            Arc::make_mut(conf).set_default(name, value);
        }
    }
}

impl Server {
    /// Starts the process with its configuration and the files on its disk.
    ///
    /// redis: main, initServer, clusterInit, loadDataFromDisk, verifyClusterConfigWithData @7.0.15
    pub fn boot(cx: &mut Cx<'_>, mut conf: Arc<Config>, disk: &Disk, pid: u32) -> Server {
        set_defaults(&mut conf, cx.release(), &cx.rules.replication);
        if conf.cluster_enabled && conf.databases > 1 && cx.rules.texts.drops_databases {
            Arc::make_mut(&mut conf).databases = 1;
        }
        cx.names.set_release(cx.host, pid, cx.release());
        let mut ids = cx.random_stream("run id");
        let run_id = random_replid(&mut ids);
        let unix = cx.now.unix();
        let mut server = Server {
            bus: None,
            early_packets: None,
            repl: Repl::new(cx),
            db: Databases::default(),
            sessions: Default::default(),
            ip: cx.ip,
            pid,
            run_id,
            started_unix: unix,
            loading: false,
            persist: Persist::new(unix),
            cron_loops: 0,
            mstime: cx.now.ms(),
            unixtime: unix,
            dirty: 0,
            last_save: unix,
            ask_for_acks: false,
            duty: None,
            also_propagate: Vec::new(),
            rewritten: None,
            force_propagation: false,
            in_exec: false,
            lazy_free: LazyFree::default(),
            began_out_of_memory: false,
            active_expire_disabled: false,
            expire_cursors: BTreeMap::new(),
            own_expiries: Default::default(),
            random: cx.random_stream("commands"),
            migration: None,
            migrate_sockets: Sockets::default(),
            shutdown: None,
            has_sigterm: false,
            stats: Stats::default(),
            keys_loaded: 0,
            keys_expired_on_load: 0,
            last_write_accepted: None,
            cluster_enabled: conf.cluster_enabled,
            good_replicas: 0,
            slot_migrations: Default::default(),
            scripts: Default::default(),
            conf,
        };
        if server.cluster_enabled {
            server.bus = Some(match &disk.nodes_conf {
                Some(file) => Bus::load(cx, server.conf.clone(), &file.image()),
                None => {
                    let mut bus = Bus::new(cx, server.conf.clone());
                    let node = bus.me().id;
                    cx.emit(Fact::NodeConfigNew { node });
                    bus.save(cx, true);
                    bus
                }
            });
        }
        if let Some(of) = &server.conf.replicaof {
            server.repl.masterhost = server.resolve_address(cx, &of.host, of.port);
            if server.repl.is_replica() {
                server.repl.become_disconnected();
            }
        }
        server.repl.backlog_size = server.conf.repl_backlog_size;
        server.repl.in_cluster = server.cluster_enabled;
        server.load(cx, disk);
        server
    }

    /// Resolves a host name or IP address. `None` if the name is unknown.
    ///
    /// redis: anetResolve @7.0.15
    /// deviates: the name of a simulated host is resolved once, here. Any other host name is kept,
    /// and resolved at each connection attempt.
    pub(super) fn resolve_address(&self, cx: &Cx<'_>, host: &str, port: u16) -> Option<Addr> {
        let found = cx.names.resolve(host)?;
        let by_name = host != "localhost" && cx.names.find_host(host).is_none();
        Some(Addr { ip: if by_name { Address::parse(host) } else { found }, port })
    }

    /// Claims unassigned slots that have keys on this node. Slots that have keys here but belong to
    /// other nodes are marked as importing. redis: verifyClusterConfigWithData @7.0.15
    pub(super) fn verify_cluster_config(&mut self, cx: &mut Cx<'_>) {
        let Some(bus) = &mut self.bus else { return };
        let me = bus.me().id;
        let mut changed = false;
        for slot in self.db.used_slots() {
            let owner = bus.owners.get(slot);
            if owner == Some(me) || bus.importing_from.contains_key(&slot) {
                continue;
            }
            changed = true;
            cx.emit(Fact::SlotsTaken { slot, owned_by_other: owner.is_some() });
            match owner {
                None => bus.assign_slots(cx, &SlotSet::from_range(slot..=slot), Some(ME)),
                Some(other) => {
                    bus.importing_from.insert(slot, other);
                }
            }
        }
        if changed {
            bus.save(cx, true);
        }
    }
}
