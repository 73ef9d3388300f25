//! Notifications about planned maintenance, such as `MOVING`. Redis Cloud and Redis Enterprise send
//! these to client libraries, but open-source servers do not, so they are generated here rather
//! than by the simulated nodes.

use super::slot_moves::{FinishedMove, SlotMoves};
use super::{Server, text};
use engine::base::{Dur, Error, Id as _, SimTime};
use engine::resp::{Protocol, Value};
use engine::trace::HostId;
use engine::world::plan::NodeSpec;

/// State for sending maintenance notifications to clients.
#[derive(Debug, Default)]
pub struct Maintenance {
    /// Sequence number of the last notification.
    sequence: i64,
    moves: SlotMoves,
}

/// What a client has chosen with CLIENT MAINT_NOTIFICATIONS.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Notifications {
    /// The deployment does not have the command.
    Unavailable,
    Off,
    On,
    /// On, but MOVING must not name the new endpoint.
    WithoutEndpoint,
}

/// A field of a message, as `push` takes it.
#[derive(Clone, Copy, PartialEq, Eq)]
enum PushField {
    Seconds,
    Node,
    Slots,
    Shards,
}

/// The list of shards in a message, unless `push` is given one.
const DEFAULT_SHARDS: &str = r#"["1"]"#;

impl Server {
    /// Lets clients use CLIENT MAINT_NOTIFICATIONS to subscribe to messages about planned
    /// maintenance.
    pub fn enable_maintenance_notifications(&mut self) {
        self.maintenance = Some(Maintenance::default());
    }

    /// CLIENT MAINT_NOTIFICATIONS ON|OFF \[moving-endpoint-type TYPE\]
    pub(super) fn set_notifications(
        &mut self,
        connection: u32,
        words: &[String],
    ) -> Result<Value, Error> {
        let words: Vec<String> = words.iter().map(|word| word.to_ascii_lowercase()).collect();
        let words: Vec<&str> = words.iter().map(String::as_str).collect();
        let notifications = match words[..] {
            ["off"] => Notifications::Off,
            ["on", "moving-endpoint-type", "none"] => Notifications::WithoutEndpoint,
            ["on"] | ["on", "moving-endpoint-type", _] => Notifications::On,
            _ => return Err("syntax error".into()),
        };
        if let Some(connection) = self.connections.get_mut(&connection) {
            connection.notifications = notifications;
        }
        Ok(Value::ok())
    }

    /// Implements `push NODE MESSAGE [FIELD...]`, which sends a maintenance notification to a
    /// node's clients. Returns the number of recipients.
    pub(super) fn push_notification(
        &mut self,
        node: &str,
        name: &str,
        fields: &[String],
    ) -> Result<Value, Error> {
        let nodes = &self.world.plan.nodes;
        let to = nodes.iter().position(|spec| spec.is_called_by(node));
        let to = to.ok_or_else(|| format!("there is no node `{node}`"))?;
        let name = name.to_uppercase();
        let values = parse_fields(&name, fields, nodes)?;
        if self.maintenance.is_none() {
            return Err("no client can ask for such messages: start `slotscope serve` with \
                        --maintenance"
                .into());
        }
        Ok(Value::Int(self.notify(Some(to), &name, values)))
    }

    /// Sends a maintenance notification to the clients of one node, or of all nodes. Skips clients
    /// that use RESP2 or have not enabled notifications. Returns the number of recipients.
    fn notify(&mut self, node: Option<usize>, name: &str, fields: Vec<Value>) -> i64 {
        let Some(maintenance) = &mut self.maintenance else { return 0 };
        maintenance.sequence += 1;
        let mut message = vec![text(name), Value::Int(maintenance.sequence)];
        message.extend(fields);
        let mut without_endpoint = message.clone();
        let mut closes_at = None;
        if name == "MOVING"
            && let [_name, _sequence, Value::Int(seconds), endpoint] = &mut without_endpoint[..]
        {
            *endpoint = Value::Nil;
            let seconds = (*seconds).clamp(0, i64::from(u32::MAX)).unsigned_abs();
            closes_at = Some(self.world.now() + Dur::secs(seconds));
        }
        let mut recipients = 0;
        for (&number, connection) in &mut self.connections {
            let is_addressed =
                connection.node.is_some() && (node.is_none() || connection.node == node);
            if !is_addressed || connection.conversation.protocol != Protocol::Resp3 {
                continue;
            }
            let message = match connection.notifications {
                Notifications::Unavailable | Notifications::Off => continue,
                Notifications::On => &message,
                Notifications::WithoutEndpoint => &without_endpoint,
            };
            connection.send(&Value::Push(message.clone()));
            connection.closes_at = closes_at.or(connection.closes_at);
            self.attention.pending.insert(number);
            recipients += 1;
        }
        recipients
    }

    /// Sends the messages that changes in the cluster call for, and closes the connections whose
    /// time to move is over.
    pub(super) fn carry_out_maintenance(&mut self) {
        let Some(maintenance) = &mut self.maintenance else { return };
        let changes = maintenance.moves.update(&self.world);
        for begun in changes.begun {
            let slots = text(&with_commas(&begun.slots));
            self.notify(Some(begun.from.index()), "SMIGRATING", vec![slots]);
        }
        if !changes.finished.is_empty() {
            let entries = changes.finished.iter().map(|it| self.smigrated_entry(it)).collect();
            self.notify(None, "SMIGRATED", vec![Value::Array(entries)]);
        }
        // Libraries count the two messages against each other, so a cancelled move needs one, too.
        for (host, count) in changes.cancelled {
            for _ in 0..count {
                self.notify(Some(host.index()), "SMIGRATED", vec![Value::Array(Vec::new())]);
            }
        }
        self.close_connections_that_stayed(self.world.now());
    }

    fn smigrated_entry(&self, moved: &FinishedMove) -> Value {
        let address = |host: HostId| self.world.plan.nodes[host.index()].addr().to_string();
        Value::bulks([address(moved.from), address(moved.to), with_commas(&moved.slots)])
    }

    fn close_connections_that_stayed(&mut self, now: SimTime) {
        for (&number, connection) in &mut self.connections {
            if connection.closes_at.take_if(|at| *at <= now).is_some() {
                connection.close_after_flush();
                self.attention.pending.insert(number);
            }
        }
    }
}

/// Converts the arguments of `push` to the fields of the message `name`.
fn parse_fields(name: &str, words: &[String], nodes: &[NodeSpec]) -> Result<Vec<Value>, Error> {
    use PushField::{Node, Seconds, Shards, Slots};
    let (usage, fields): (&str, &[PushField]) = match name {
        "MOVING" => ("SECONDS NODE", &[Seconds, Node]),
        "MIGRATING" | "FAILING_OVER" => ("SECONDS [SHARDS]", &[Seconds, Shards]),
        "MIGRATED" | "FAILED_OVER" => ("[SHARDS]", &[Shards]),
        "SMIGRATING" => ("SLOTS", &[Slots]),
        "SMIGRATED" => ("FROM TO SLOTS", &[Node, Node, Slots]),
        _ => return Err(Error::new(format!("unknown message `{name}`"))),
    };
    let mut values = Vec::new();
    for (field, word) in fields.iter().zip(words) {
        values.push(match field {
            Seconds => Value::Int(
                word.parse().map_err(|_| format!("`{word}` is not a number of seconds"))?,
            ),
            Node => match nodes.iter().find(|node| node.is_called_by(word)) {
                Some(node) => text(&node.addr().to_string()),
                None => text(word),
            },
            Slots | Shards => text(word),
        });
    }
    match fields.get(words.len()..) {
        Some([]) => {}
        Some([Shards]) => values.push(text(DEFAULT_SHARDS)),
        _ => return Err(Error::new(format!("usage: push NODE {name} {usage}"))),
    }
    if name == "SMIGRATED" {
        values = vec![Value::Array(vec![Value::Array(values)])];
    }
    Ok(values)
}

/// Separates ranges of slots by commas instead of blanks.
fn with_commas(slots: &str) -> String {
    slots.replace(' ', ",")
}
