//! CLIENT TRACKING: invalidation messages for clients that cache keys.

use std::collections::BTreeMap;

use super::super::{
    Bytes, Caller, Command, ConnId, Cx, Reply, SYNTAX, Server, Spec, Value, arg_text, error, int,
    refuse,
};
use super::on_or_off;
use crate::redis::server::command::{CommandFlags, NoResult};
use crate::redis::{Message, data::keyspace::Trie};
use crate::resp::Protocol;

/// The channel for invalidation messages to RESP2 clients.
///
/// redis: tracking.c TrackingChannelName @7.0.15
const CHANNEL: &str = "__redis__:invalidate";

/// Tracks which keys each client may have cached.
///
/// redis: tracking.c TrackingTable, PrefixTable @7.0.15
#[derive(Clone, Debug, Default)]
pub struct Tracking {
    clients: BTreeMap<ConnId, Tracker>,
    /// The clients that have read each key since it last changed.
    readers: Trie<Vec<ConnId>>,
    /// Changed keys whose invalidation messages are still pending. `None` means all keys.
    changed: Vec<Option<Bytes>>,
    /// For BCAST mode: the keys that changed in this turn of the event loop, each with the last
    /// client that changed it.
    broadcast_keys: BTreeMap<Bytes, ConnId>,
}

/// The tracking options of a client.
#[derive(Clone, Debug, Default)]
pub struct Tracker {
    /// The ID of the client to which invalidation messages are redirected.
    pub redirect: Option<u64>,
    /// Whether the client with the ID in `redirect` has disconnected.
    pub redirect_broken: bool,
    /// In BCAST mode, the prefixes of the tracked keys. Empty otherwise.
    prefixes: Vec<Bytes>,
    mode: TrackingMode,
    /// Whether CLIENT CACHING applies to the next command.
    caching: bool,
    /// Whether invalidation messages for the client's own writes are suppressed (NOLOOP).
    no_loop: bool,
}

/// Which reads are tracked.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum TrackingMode {
    #[default]
    All,
    /// Only keys read by the command right after CLIENT CACHING YES.
    OptIn,
    /// All reads, unless the command follows CLIENT CACHING NO.
    OptOut,
}

impl Tracker {
    /// Returns `redirect` as replies show it: 0 if messages are not redirected.
    pub fn redirect_id(&self) -> i64 {
        self.redirect.map_or(0, |id| id as i64)
    }

    pub fn is_broadcast(&self) -> bool {
        !self.prefixes.is_empty()
    }

    fn tracks_next_read(&self) -> bool {
        if self.is_broadcast() {
            return false;
        }
        match self.mode {
            TrackingMode::All => true,
            TrackingMode::OptIn => self.caching,
            TrackingMode::OptOut => !self.caching,
        }
    }
}

impl Tracking {
    /// Returns the number of clients that use CLIENT TRACKING.
    pub fn client_count(&self) -> usize {
        self.clients.len()
    }

    pub fn is_idle(&self) -> bool {
        self.clients.is_empty()
    }

    pub fn tracker(&self, conn: ConnId) -> Option<&Tracker> {
        self.clients.get(&conn)
    }

    /// Disables tracking for a client.
    pub fn disable(&mut self, conn: ConnId) {
        self.clients.remove(&conn);
        if self.clients.is_empty() {
            *self = Tracking::default();
        }
    }

    /// Records that a key has changed. `None` means that all keys were flushed.
    ///
    /// redis: trackingInvalidateKey, trackingInvalidateKeysOnFlush @7.0.15
    pub fn record_change(&mut self, key: Option<&[u8]>) {
        self.changed.push(key.map(Bytes::from));
    }

    /// Records the keys that a client has read. redis: trackingRememberKeys @7.0.15
    pub fn record_reads(&mut self, conn: ConnId, spec: &Spec, args: &Command) {
        if !spec.has_any(CommandFlags::READONLY)
            || !self.tracker(conn).is_some_and(Tracker::tracks_next_read)
        {
            return;
        }
        for key in spec.keys_of(args) {
            match self.readers.get_mut(key) {
                Some(conns) if conns.contains(&conn) => {}
                Some(conns) => conns.push(conn),
                None => {
                    self.readers.insert(key.clone(), vec![conn]);
                }
            }
        }
    }

    /// Clears the CLIENT CACHING flag after a command or transaction. redis: resetClient @7.0.15
    pub fn end_command(&mut self, conn: ConnId, in_multi: bool, name: &[u8]) {
        if let Some(tracker) = self.clients.get_mut(&conn) {
            tracker.caching &= in_multi || name.eq_ignore_ascii_case(b"client");
        }
    }
}

impl Server {
    /// Sends invalidation messages for changed keys. `by` is the client that changed them. Clients
    /// in BCAST mode get their messages at the end of the event loop iteration.
    ///
    /// redis: trackingInvalidateKey, trackingHandlePendingKeyInvalidations @7.0.15
    pub(crate) fn send_invalidations(&mut self, cx: &mut Cx<'_>, by: ConnId) {
        for key in std::mem::take(&mut self.sessions.tracking.changed) {
            let Some(key) = key else {
                let all: Vec<ConnId> = self.sessions.tracking.clients.keys().copied().collect();
                for conn in all {
                    self.send_invalidation(cx, conn, Value::Nil);
                }
                self.sessions.tracking.readers = Trie::default();
                continue;
            };
            for conn in self.sessions.tracking.readers.remove(&key).unwrap_or_default() {
                let wants = |tracker: &Tracker| {
                    !(tracker.is_broadcast() || (tracker.no_loop && conn == by))
                };
                if self.sessions.tracking.tracker(conn).is_some_and(wants) {
                    self.send_invalidation(cx, conn, Value::bulks([&key]));
                }
            }
            if self.sessions.tracking.clients.values().any(Tracker::is_broadcast) {
                self.sessions.tracking.broadcast_keys.insert(key, by);
            }
        }
    }

    /// Sends BCAST invalidation messages at the end of an event loop iteration, and evicts tracked
    /// keys in excess of `tracking-table-max-keys`.
    ///
    /// redis: trackingBroadcastInvalidationMessages, trackingLimitUsedSlots @7.0.15
    pub(crate) fn broadcast_invalidations(&mut self, cx: &mut Cx<'_>) {
        self.send_invalidations(cx, ConnId::NONE);
        let changed = std::mem::take(&mut self.sessions.tracking.broadcast_keys);
        for (conn, tracker) in self.sessions.tracking.clients.clone() {
            for prefix in &tracker.prefixes {
                let news = changed.iter().filter(|(key, by)| {
                    key.starts_with(prefix) && !(tracker.no_loop && **by == conn)
                });
                let keys: Vec<&Bytes> = news.map(|(key, _)| key).collect();
                if !keys.is_empty() {
                    self.send_invalidation(cx, conn, Value::bulks(keys));
                }
            }
        }
        self.evict_tracked_keys(cx);
    }

    fn evict_tracked_keys(&mut self, cx: &mut Cx<'_>) {
        let limit = self.conf.tracking_table_max_keys;
        while limit > 0 && self.sessions.tracking.readers.len() > limit {
            let readers = &mut self.sessions.tracking.readers;
            let Some(key) = readers.iter().next().map(|(key, _)| key.clone()) else { break };
            for conn in readers.remove(&key).unwrap_or_default() {
                self.send_invalidation(cx, conn, Value::bulks([&key]));
            }
        }
    }

    /// redis: sendTrackingMessage @7.0.15
    fn send_invalidation(&mut self, cx: &mut Cx<'_>, conn: ConnId, keys: Value) {
        let Some(tracker) = self.sessions.tracking.tracker(conn) else { return };
        let mut to = conn;
        if let Some(id) = tracker.redirect {
            let Some(other) = self.client_with_id(id) else {
                self.report_broken_redirect(cx, conn, id);
                return;
            };
            to = other;
        }
        let words = if self.speaks_resp3(to) {
            vec![Value::bulk("invalidate"), keys]
        } else if to != conn && self.sessions.pubsub.is_subscribed(to) {
            vec![Value::bulk("message"), Value::bulk(CHANNEL), keys]
        } else {
            return;
        };
        cx.send(to, Message::Reply(Value::Push(words)));
    }

    /// Tells a client that the client with this `id`, which got its messages, has disconnected.
    fn report_broken_redirect(&mut self, cx: &mut Cx<'_>, conn: ConnId, id: u64) {
        if let Some(tracker) = self.sessions.tracking.clients.get_mut(&conn) {
            tracker.redirect_broken = true;
        }
        if self.speaks_resp3(conn) {
            let words = vec![Value::bulk("tracking-redir-broken"), Value::Int(id as i64)];
            cx.send(conn, Message::Reply(Value::Push(words)));
        }
    }

    fn speaks_resp3(&self, conn: ConnId) -> bool {
        self.client(conn).is_some_and(|client| client.protocol == Protocol::Resp3)
    }
}

/// CLIENT TRACKING ON|OFF \[REDIRECT id\] \[PREFIX prefix...\] \[BCAST\] \[OPTIN\] \[OPTOUT\]
/// \[NOLOOP\]
///
/// redis: clientCommand, enableTracking @7.0.15
pub fn tracking(server: &mut Server, _: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    let options = TrackingOptions::parse(server, &args[3..])?;
    let tracking = &mut server.sessions.tracking;
    if !on_or_off(&args[2]).ok_or_else(|| error(SYNTAX))? {
        tracking.disable(caller.conn);
        return Ok(Value::ok());
    }
    let old = tracking.tracker(caller.conn);
    options.validate(old)?;
    let new = options.into_tracker(old);
    tracking.clients.insert(caller.conn, new);
    Ok(Value::ok())
}

/// The options of CLIENT TRACKING as the client gave them. They may contradict each other.
#[derive(Default)]
struct TrackingOptions {
    redirect: Option<u64>,
    prefixes: Vec<Bytes>,
    broadcast: bool,
    opt_in: bool,
    opt_out: bool,
    no_loop: bool,
}

impl TrackingOptions {
    fn parse(server: &Server, mut rest: &[Bytes]) -> Result<TrackingOptions, NoResult> {
        let mut options = TrackingOptions::default();
        while let Some(option) = rest.split_off_first() {
            match (option.to_ascii_lowercase().as_slice(), rest.split_first()) {
                (b"redirect", Some((id, more))) => {
                    rest = more;
                    if options.redirect.is_some() {
                        return refuse("A client can only redirect to a single other client");
                    }
                    let id = int(id)? as u64;
                    options.redirect = Some(id);
                    if server.client_with_id(id).is_none() {
                        return refuse("The client ID you want redirect to does not exist");
                    }
                }
                (b"prefix", Some((prefix, more))) => {
                    rest = more;
                    options.prefixes.push(prefix.clone());
                }
                (b"bcast", _) => options.broadcast = true,
                (b"optin", _) => options.opt_in = true,
                (b"optout", _) => options.opt_out = true,
                (b"noloop", _) => options.no_loop = true,
                _ => return refuse(SYNTAX),
            }
        }
        Ok(options)
    }

    /// Refuses options that conflict with each other or with the client's `old` options.
    fn validate(&self, old: Option<&Tracker>) -> Result<(), NoResult> {
        let TrackingOptions { broadcast, opt_in, opt_out, .. } = *self;
        let other_mode = "before disabling tracking for this client, and then re-enabling it with \
                          a different mode.";
        if !broadcast && !self.prefixes.is_empty() {
            return refuse("PREFIX option requires BCAST mode to be enabled");
        }
        if old.is_some_and(|tracker| tracker.is_broadcast() != broadcast) {
            return refuse(format!("You can't switch BCAST mode on/off {other_mode}"));
        }
        if broadcast && (opt_in || opt_out) {
            return refuse("OPTIN and OPTOUT are not compatible with BCAST");
        }
        if opt_in && opt_out {
            return refuse("You can't specify both OPTIN mode and OPTOUT mode");
        }
        if old.is_some_and(|tracker| {
            (opt_in && tracker.mode == TrackingMode::OptOut)
                || (opt_out && tracker.mode == TrackingMode::OptIn)
        }) {
            return refuse(format!("You can't switch OPTIN/OPTOUT mode {other_mode}"));
        }
        let own = old.map_or(&[][..], |tracker| &tracker.prefixes);
        if let Some(refusal) = prefix_collision(own, &self.prefixes) {
            return refuse(refusal);
        }
        Ok(())
    }

    /// Builds a tracker from validated options. It keeps the prefixes of the `old` one.
    fn into_tracker(mut self, old: Option<&Tracker>) -> Tracker {
        let mode = if self.opt_in {
            TrackingMode::OptIn
        } else if self.opt_out {
            TrackingMode::OptOut
        } else {
            TrackingMode::All
        };
        if self.broadcast && self.prefixes.is_empty() {
            // The empty prefix matches every key.
            self.prefixes.push(Bytes::EMPTY);
        }
        let mut prefixes = old.map(|tracker| tracker.prefixes.clone()).unwrap_or_default();
        for prefix in self.prefixes {
            if let Err(at) = prefixes.binary_search(&prefix) {
                prefixes.insert(at, prefix);
            }
        }
        Tracker {
            redirect: self.redirect,
            prefixes,
            mode,
            no_loop: self.no_loop,
            ..Tracker::default()
        }
    }
}

/// Returns an error message if new prefixes overlap each other or existing ones.
///
/// redis: checkPrefixCollisionsOrReply @7.0.15
fn prefix_collision(own: &[Bytes], new: &[Bytes]) -> Option<String> {
    for (i, prefix) in new.iter().enumerate() {
        for (which, others) in [("an existing", own), ("another provided", &new[i + 1..])] {
            let overlapping =
                others.iter().find(|other| other.starts_with(prefix) || prefix.starts_with(other));
            if let Some(other) = overlapping {
                return Some(format!(
                    "Prefix '{}' overlaps with {which} prefix '{}'. Prefixes for a single client \
                     must not overlap.",
                    arg_text(prefix),
                    arg_text(other)
                ));
            }
        }
    }
    None
}

/// CLIENT CACHING YES|NO. Sets whether the keys that the next command reads are tracked.
///
/// redis: clientCommand @7.0.15
pub fn caching(server: &mut Server, _: &mut Cx<'_>, caller: Caller, args: &Command) -> Reply {
    let Some(tracker) = server.sessions.tracking.clients.get_mut(&caller.conn) else {
        return refuse(
            "CLIENT CACHING can be called only when the client is in tracking mode with OPTIN or \
             OPTOUT mode enabled",
        );
    };
    let (word, choice, mode) = match args[2].to_ascii_lowercase().as_slice() {
        b"yes" => ("YES", TrackingMode::OptIn, "OPTIN"),
        b"no" => ("NO", TrackingMode::OptOut, "OPTOUT"),
        _ => return refuse(SYNTAX),
    };
    if tracker.mode != choice {
        return refuse(format!(
            "CLIENT CACHING {word} is only valid when tracking is enabled in {mode} mode."
        ));
    }
    tracker.caching = true;
    Ok(Value::ok())
}

pub fn getredir(server: &mut Server, _: &mut Cx<'_>, caller: Caller, _: &Command) -> Reply {
    Ok(Value::Int(
        server.sessions.tracking.tracker(caller.conn).map_or(-1, |tracker| tracker.redirect_id()),
    ))
}

/// redis: clientCommand @7.0.15
pub fn trackinginfo(server: &mut Server, _: &mut Cx<'_>, caller: Caller, _: &Command) -> Reply {
    let tracker = server.sessions.tracking.tracker(caller.conn);
    let off = Tracker::default();
    let options = tracker.unwrap_or(&off);
    let flags = [
        (tracker.is_none(), "off"),
        (tracker.is_some(), "on"),
        (options.is_broadcast(), "bcast"),
        (options.mode == TrackingMode::OptIn, "optin"),
        (options.mode == TrackingMode::OptIn && options.caching, "caching-yes"),
        (options.mode == TrackingMode::OptOut, "optout"),
        (options.mode == TrackingMode::OptOut && options.caching, "caching-no"),
        (options.no_loop, "noloop"),
        (options.redirect_broken, "broken_redirect"),
    ];
    let flags =
        flags.into_iter().filter(|(on, _)| *on).map(|(_, flag)| Value::bulk(flag)).collect();
    Ok(Value::fields([
        ("flags", Value::Set(flags)),
        ("redirect", Value::Int(tracker.map_or(-1, |options| options.redirect_id()))),
        ("prefixes", Value::bulks(&options.prefixes)),
    ]))
}
