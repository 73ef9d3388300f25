//! Pub/Sub for servers and sentinels: subscriptions and message delivery.

use super::{Cx, Message};
use crate::base::Bytes;
use crate::redis::request::Command;
use crate::resp::{Value, glob_match};
use crate::trace::ConnId;
use std::collections::BTreeMap;

/// Channels and patterns, with their subscribers in the order in which they subscribed.
///
/// redis: server.h pubsub_channels, pubsub_patterns, pubsubshard_channels @7.0.15
/// deviates: Redis iterates over patterns in the order of a hash table; here they are sorted.
#[derive(Clone, Debug, Default)]
pub struct PubSub {
    tables: [BTreeMap<Bytes, Vec<ConnId>>; 3],
    /// Subscriptions of each client: one list for each [`Table`], in the order in which the client
    /// subscribed.
    clients: BTreeMap<ConnId, [Vec<Bytes>; 3]>,
}

/// Converts a published message to a reply.
pub fn message_reply(words: &Command) -> Value {
    Value::Push(words.iter().map(Value::bulk).collect())
}

/// The kind of a subscription.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Table {
    Channels,
    Patterns,
    /// Shard channels, which belong to a slot.
    Shards,
}

impl Table {
    const ALL: [Table; 3] = [Table::Channels, Table::Patterns, Table::Shards];

    fn subscribe_name(self) -> &'static str {
        match self {
            Table::Channels => "subscribe",
            Table::Patterns => "psubscribe",
            Table::Shards => "ssubscribe",
        }
    }

    fn unsubscribe_name(self) -> &'static str {
        match self {
            Table::Channels => "unsubscribe",
            Table::Patterns => "punsubscribe",
            Table::Shards => "sunsubscribe",
        }
    }
}

/// Returns the error for a command that a subscribed RESP2 client may not send, or `None` if the
/// command is allowed.
///
/// redis: processCommand @7.0.15
pub fn subscriber_error(full_name: &str) -> Option<Value> {
    let subscribes = full_name.ends_with("subscribe");
    (!subscribes && !["ping", "quit", "reset"].contains(&full_name)).then(|| {
        Value::error(format!(
            "ERR Can't execute '{full_name}': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / \
             QUIT / RESET are allowed in this context"
        ))
    })
}

impl PubSub {
    pub fn is_empty(&self) -> bool {
        self.clients.is_empty()
    }
    /// Whether the client has any subscription.
    pub fn is_subscribed(&self, conn: ConnId) -> bool {
        self.clients.contains_key(&conn)
    }
    /// Returns all subscriptions of a client.
    pub fn subscriptions(&self, conn: ConnId) -> impl Iterator<Item = (Table, &Bytes)> {
        let lists = Table::ALL.into_iter().zip(self.clients.get(&conn).into_iter().flatten());
        lists.flat_map(|(table, names)| names.iter().map(move |name| (table, name)))
    }
    /// The client's subscription counts by kind, as shown in CLIENT LIST.
    pub fn counts(&self, conn: ConnId) -> [usize; 3] {
        self.clients.get(&conn).map_or([0; 3], |own| own.each_ref().map(Vec::len))
    }
    /// Returns the number of channels, patterns or shard channels that have subscribers, as in
    /// INFO.
    pub fn subscribed_name_count(&self, which: Table) -> usize {
        self.tables[which as usize].len()
    }
    /// Returns the subscribed names that match a pattern.
    pub fn names(&self, which: Table, pattern: &[u8]) -> impl Iterator<Item = &Bytes> {
        self.tables[which as usize].keys().filter(move |name| glob_match(pattern, name, false))
    }
    /// Returns the number of clients subscribed to this channel or pattern.
    pub fn subscriber_count(&self, which: Table, name: &[u8]) -> usize {
        self.tables[which as usize].get(name).map_or(0, Vec::len)
    }

    /// Returns the subscription count reported in replies to SUBSCRIBE and related commands. Shard
    /// channels are counted separately from channels and patterns.
    fn count(&self, conn: ConnId, which: Table) -> i64 {
        let [channels, patterns, shards] = self.counts(conn);
        if which == Table::Shards { shards as i64 } else { (channels + patterns) as i64 }
    }

    /// Adds subscriptions and sends one reply for each.
    ///
    /// redis: pubsubSubscribeChannel, pubsubSubscribePattern @7.0.15
    pub fn subscribe(&mut self, cx: &mut Cx<'_>, conn: ConnId, which: Table, names: &[Bytes]) {
        for name in names {
            let own = &mut self.clients.entry(conn).or_default()[which as usize];
            if !own.contains(name) {
                own.push(name.clone());
                self.tables[which as usize].entry(name.clone()).or_default().push(conn);
            }
            send_confirmation(
                cx,
                conn,
                which.subscribe_name(),
                Value::bulk(name),
                self.count(conn, which),
            );
        }
    }

    /// Removes the named subscriptions, or all of this kind if `names` is empty.
    ///
    /// redis: pubsubUnsubscribeChannel, pubsubUnsubscribeAllChannels @7.0.15
    pub fn unsubscribe(&mut self, cx: &mut Cx<'_>, conn: ConnId, which: Table, names: &[Bytes]) {
        let own = || self.clients.get(&conn).map_or(Vec::new(), |own| own[which as usize].clone());
        let names = if names.is_empty() { own() } else { names.to_vec() };
        for name in &names {
            self.remove_subscription(conn, which, name);
            send_confirmation(
                cx,
                conn,
                which.unsubscribe_name(),
                Value::bulk(name),
                self.count(conn, which),
            );
        }
        if names.is_empty() {
            send_confirmation(
                cx,
                conn,
                which.unsubscribe_name(),
                Value::Nil,
                self.count(conn, which),
            );
        }
    }

    /// Removes all subscriptions to shard channels for which `gone` returns true, because this
    /// shard lost their slots.
    ///
    /// redis: removeChannelsInSlot, pubsubShardUnsubscribeAllClients @7.0.15
    pub fn remove_shard_channels(&mut self, cx: &mut Cx<'_>, gone: impl Fn(&[u8]) -> bool) {
        let shards = self.tables[Table::Shards as usize].iter().filter(|(name, _)| gone(name));
        let closed =
            shards.flat_map(|(name, conns)| conns.iter().map(|&conn| (conn, name.clone())));
        for (conn, name) in closed.collect::<Vec<_>>() {
            self.unsubscribe(cx, conn, Table::Shards, &[name]);
        }
    }

    fn remove_subscription(&mut self, conn: ConnId, which: Table, name: &[u8]) {
        if let Some(own) = self.clients.get_mut(&conn) {
            own[which as usize].retain(|n| **n != *name);
            if own.iter().all(Vec::is_empty) {
                self.clients.remove(&conn);
            }
        }
        let table = &mut self.tables[which as usize];
        if let Some(list) = table.get_mut(name) {
            list.retain(|&c| c != conn);
            if list.is_empty() {
                table.remove(name);
            }
        }
    }

    /// Removes all subscriptions of a disconnected client.
    pub fn remove_client(&mut self, conn: ConnId) {
        let Some(own) = self.clients.remove(&conn) else { return };
        for (which, names) in Table::ALL.into_iter().zip(own) {
            for name in &names {
                self.remove_subscription(conn, which, name);
            }
        }
    }

    /// Sends a message to the subscribers of the channel and of all patterns that match it. Returns
    /// the number of messages sent.
    ///
    /// redis: pubsubPublishMessageInternal @7.0.15
    pub fn publish(
        &self,
        which: Table,
        channel: &Bytes,
        message: &Bytes,
        mut send: impl FnMut(ConnId, Message),
    ) -> i64 {
        let mut receivers = 0;
        let mut deliver = |conns: &[ConnId], words: Command| {
            for &conn in conns {
                send(conn, Message::Published(words.clone()));
            }
            receivers += conns.len() as i64;
        };
        if let Some(conns) = self.tables[which as usize].get(channel) {
            let word: &[u8] = if which == Table::Shards { b"smessage" } else { b"message" };
            deliver(conns, [word.into(), channel.clone(), message.clone()].into());
        }
        if which == Table::Shards {
            return receivers;
        }
        for (pattern, conns) in &self.tables[Table::Patterns as usize] {
            if glob_match(pattern, channel, false) {
                deliver(
                    conns,
                    [b"pmessage".into(), pattern.clone(), channel.clone(), message.clone()].into(),
                );
            }
        }
        receivers
    }
}

fn send_confirmation(cx: &mut Cx<'_>, conn: ConnId, word: &str, name: Value, count: i64) {
    let words = [Value::bulk(word), name, Value::Int(count)];
    cx.send(conn, Message::Reply(Value::Push(words.into())));
}

/// The reply to PING. A subscribed RESP2 client gets it in the form of a message.
///
/// redis: pingCommand @7.0.15
pub fn pong(is_subscribed_resp2: bool, echo: Option<&Bytes>) -> Value {
    match echo {
        _ if is_subscribed_resp2 => Value::bulks([&b"pong"[..], echo.map_or(&b""[..], |e| e)]),
        Some(echo) => Value::bulk(echo),
        None => Value::status("PONG"),
    }
}
