//! Redirection of clients: MOVED, ASK, CROSSSLOT, TRYAGAIN and CLUSTERDOWN.

use super::command::{CommandFlags, Spec};
use super::{Bytes, Cx, Server, Value, dispatch::CombinedFlags, key_slot};
use crate::params::EndpointType;
use crate::redis::{data::keyspace::Keyspace, registry::EndpointId};
use crate::resp::integer;
use crate::trace::{ConnId, NodeId};

pub(super) const CLUSTER_DOWN: &str = "CLUSTERDOWN The cluster is down";
const TRY_AGAIN: &str = "TRYAGAIN Multiple keys request during rehashing of slot";
const CROSS_SLOT: &str = "CROSSSLOT Keys in request don't hash to the same slot";
const ONLY_READS: &str = "CLUSTERDOWN The cluster is down and only accepts read commands";
const NOT_SERVED: &str = "CLUSTERDOWN Hash slot not served";

/// A key of a request.
#[derive(Clone, Copy)]
struct RequestKey<'a> {
    name: &'a Bytes,
    db: u32,
    /// Whether its command moves or copies it to another database.
    leaves_db: bool,
}

/// What the keys of a request are like. They are only looked up in a slot that is open.
#[derive(Default)]
struct KeySurvey {
    are_several: bool,
    any_missing: bool,
    any_present: bool,
}

impl Server {
    /// A fast-path check that the request needs no redirection. Returns true if cluster mode is
    /// off, or if the cluster state is ok, no slots are migrating or importing, and the request has
    /// a single key that this node owns. Otherwise [`Server::redirect`] decides.
    pub(super) fn can_skip_redirect(&self, spec: &Spec, args: &[Bytes]) -> bool {
        let key = spec.only_key.and_then(|at| args.get(at));
        self.bus.is_none() || key.is_some_and(|key| self.serves_slot(key_slot(key)))
    }

    fn serves_slot(&self, slot: u16) -> bool {
        let Some(bus) = &self.bus else { return true };
        let calm = bus.state_ok && bus.migrating_to.is_empty() && bus.importing_from.is_empty();
        calm && bus.owners.get(slot) == Some(bus.me().id)
    }

    /// Returns the redirection or error if this node cannot serve `commands`, which is a single
    /// command or a whole transaction.
    /// redis: getNodeByQuery, clusterRedirectClient @7.0.15
    pub(crate) fn redirect<'a>(
        &self,
        cx: &Cx<'_>,
        spec: &Spec,
        commands: impl Iterator<Item = (&'a Spec, &'a [Bytes])>,
        flags: CombinedFlags,
        conn: ConnId,
    ) -> Option<Value> {
        let bus = self.bus.as_ref()?;
        let client = self.client(conn);
        let asking = client.is_some_and(|client| client.asking);
        let readonly = client.is_some_and(|client| client.readonly);
        let mut keys = self.request_keys(cx, commands);
        let first = keys.next()?;
        let slot = key_slot(first.name);
        let Some(owner) = bus.owners.get(slot) else { return Some(Value::error(NOT_SERVED)) };
        // For a client in READONLY mode, a replica treats its master's slots as its own.
        let answers = bus.me().is_master() || readonly;
        let mine = answers && owner == bus.row(bus.my_master_or_me()).id;
        let migrating = if mine { bus.migrating_to.get(&slot) } else { None };
        let importing = answers && migrating.is_none() && bus.importing_from.contains_key(&slot);
        let open = migrating.is_some() || importing;
        // Shard channels do not migrate with the keys of a slot.
        let channel = matches!(spec.name, "spublish" | "ssubscribe" | "sunsubscribe")
            || (cx.rules.texts.queues_shard_channels && flags.has(CommandFlags::PUBSUB));

        let mut survey = KeySurvey::default();
        for key in std::iter::once(first).chain(keys) {
            survey.are_several |= key.name != first.name;
            if key.name != first.name && key_slot(key.name) != slot {
                return Some(Value::error(CROSS_SLOT));
            }
            if open && key.leaves_db {
                return Some(Value::error(TRY_AGAIN));
            }
            if open && !channel {
                let is_here = self.has_live_key(key.db, key.name, cx.now.ms());
                survey.any_missing |= !is_here;
                survey.any_present |= is_here;
            }
        }

        let write = flags.has(CommandFlags::WRITE);
        if !bus.state_ok {
            let is_served = if channel {
                self.conf.cluster_allow_pubsubshard_when_down
            } else {
                self.conf.cluster_allow_reads_when_down
            };
            if !is_served {
                return Some(Value::error(CLUSTER_DOWN));
            }
            // Redis checks only EXEC's own flags here, not the queued commands' flags, so a
            // transaction with writes gets through.
            if write && !spec.is_exec() {
                return Some(Value::error(ONLY_READS));
            }
        }
        if open && spec.name == "migrate" && bus.me().is_master() {
            return None;
        }
        if let Some(&target) = migrating
            && survey.any_missing
        {
            if survey.any_present {
                return Some(Value::error(TRY_AGAIN));
            }
            return Some(self.redirection(cx, conn, "ASK", slot, target));
        }
        if importing && (asking || spec.has_any(CommandFlags::ASKING)) {
            return (survey.are_several && survey.any_missing).then(|| Value::error(TRY_AGAIN));
        }

        let follows_owner = || bus.master_of(bus.me()) == Some(owner);
        let serves = owner == bus.me().id || ((readonly || channel) && !write && follows_owner());
        (!serves).then(|| self.redirection(cx, conn, "MOVED", slot, owner))
    }

    /// Returns the keys of all `commands`, in order.
    fn request_keys<'a>(
        &self,
        cx: &Cx<'_>,
        commands: impl Iterator<Item = (&'a Spec, &'a [Bytes])>,
    ) -> impl Iterator<Item = RequestKey<'a>> {
        let has_databases = cx.rules.texts.cluster_databases;
        let mut db = self.db.selected_number();
        commands.flat_map(move |(spec, args)| {
            // A SELECT in the transaction applies to the commands after it.
            if has_databases
                && spec.name == "select"
                && let Ok(number) = self.parse_database(&args[1])
            {
                db = number;
            }
            let leaves_db = has_databases && leaves_database(spec, args, db);
            spec.keys_of(args).map(move |name| RequestKey { name, db, leaves_db })
        })
    }

    /// Returns whether `key` exists in database `db` and has not expired.
    fn has_live_key(&self, db: u32, key: &[u8], now_ms: u64) -> bool {
        let is_over =
            |db: &Keyspace| !self.loading && db.expire_at(key).is_some_and(|at| now_ms > at);
        self.db.database(db).is_some_and(|db| db.contains(key) && !is_over(db))
    }

    /// Returns the redirection or error for a blocked client if this node no longer serves `slot`.
    ///
    /// redis: clusterRedirectBlockedClientIfNeeded @7.0.15
    pub(super) fn redirect_for_blocked(
        &self,
        cx: &Cx<'_>,
        conn: ConnId,
        slot: u16,
    ) -> Option<Value> {
        let bus = self.bus.as_ref()?;
        if !bus.state_ok {
            return Some(Value::error(CLUSTER_DOWN));
        }
        match bus.owners.get(slot) {
            _ if bus.importing_from.contains_key(&slot) => None,
            None => Some(Value::error(NOT_SERVED)),
            Some(owner) => {
                (owner != bus.me().id).then(|| self.redirection(cx, conn, "MOVED", slot, owner))
            }
        }
    }

    fn redirection(&self, cx: &Cx<'_>, conn: ConnId, how: &str, slot: u16, node: NodeId) -> Value {
        let bus = self.bus.as_ref().expect("redirections come from the bus");
        let row = bus.find(node).map(|r| bus.row(r));
        let endpoint = match row {
            Some(row) => row.endpoint_for(self.client(conn).map(|client| client.peer.ip), cx.names),
            None => cx.names.endpoint_of(EndpointId::default()),
        };
        let at = match self.conf.cluster_preferred_endpoint_type {
            EndpointType::Ip => endpoint.ip.map_or(String::new(), |ip| ip.to_string()),
            EndpointType::Hostname => {
                row.and_then(|row| row.rare().hostname.as_deref()).unwrap_or("?").into()
            }
            EndpointType::UnknownEndpoint => String::new(),
        };
        Value::error(format!("{how} {slot} {at}:{}", endpoint.port))
    }
}

/// Returns whether the command moves or copies a key to another database, which is not possible
/// during a migration.
///
/// valkey: getNodeByQuery @9.0.0
fn leaves_database(spec: &Spec, args: &[Bytes], db: u32) -> bool {
    let word = |i: usize| args.get(i).map_or(&b""[..], |word| word);
    match spec.name {
        "move" => true,
        "copy" => word(3).eq_ignore_ascii_case(b"db") && integer(word(4)) != Some(db.into()),
        _ => false,
    }
}
