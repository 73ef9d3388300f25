//! Notifications about planned maintenance, such as `MOVING`. Redis Cloud and Redis Enterprise send
//! these to client libraries, but open-source servers do not, so they are generated here rather
//! than by the simulated nodes.

use std::collections::BTreeMap;

use super::{Server, connection::Connection, text};
use crate::base::Id as _;
use crate::resp::Value;
use crate::slot::SlotSet;
use crate::trace::{Fact, HostId};

/// State for sending maintenance notifications to clients.
#[derive(Debug, Default)]
pub struct Maintenance {
    /// Sequence number of the last notification.
    sequence: i64,
    /// For each node, the slots it owns as a master and the slots it is migrating. A dead node
    /// keeps its entry.
    slots: BTreeMap<HostId, (SlotSet, SlotSet)>,
    /// Number of trace events processed so far.
    events_read: usize,
}

impl Server {
    /// Lets clients use CLIENT MAINT_NOTIFICATIONS to subscribe to messages about planned
    /// maintenance.
    pub(crate) fn enable_maintenance_notifications(&mut self) {
        self.maintenance = Some(Maintenance::default());
    }

    /// CLIENT MAINT_NOTIFICATIONS ON|OFF \[moving-endpoint-type TYPE\]
    pub(super) fn set_notifications(
        &mut self,
        connection: u32,
        words: &[String],
    ) -> Result<Value, String> {
        let on = match words {
            [on, ..] if on.eq_ignore_ascii_case("on") => true,
            [off] if off.eq_ignore_ascii_case("off") => false,
            _ => return Err("syntax error".into()),
        };
        let endpoint = match &words[1..] {
            [] => "",
            [option, kind] if option.eq_ignore_ascii_case("moving-endpoint-type") => kind,
            _ => return Err("syntax error".into()),
        };
        if let Some(connection) = self.connections.get_mut(&connection) {
            connection.moving_endpoint = on.then(|| endpoint.to_lowercase());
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
    ) -> Result<Value, String> {
        let nodes = &self.world.plan.nodes;
        let find = |word: &str| nodes.iter().position(|node| node.is_called_by(word));
        let to = find(node).ok_or_else(|| format!("there is no node `{node}`"))?;
        let name = name.to_uppercase();
        let wanted = match name.as_str() {
            "MOVING" => "SECONDS NODE",
            "MIGRATING" | "FAILING_OVER" => "SECONDS",
            "MIGRATED" | "FAILED_OVER" => "",
            "SMIGRATING" => "SLOTS",
            "SMIGRATED" => "FROM TO SLOTS",
            _ => return Err(format!("unknown message `{name}`")),
        };
        let mut values = Vec::new();
        for (kind, word) in wanted.split_whitespace().zip(fields) {
            values.push(match kind {
                "SECONDS" => Value::Int(
                    word.parse().map_err(|_| format!("`{word}` is not a number of seconds"))?,
                ),
                "SLOTS" => text(word),
                _ => text(&find(word).map_or(word.clone(), |node| nodes[node].addr().to_string())),
            });
        }
        if fields.len() != wanted.split_whitespace().count() {
            return Err(format!("usage: push NODE {name} {wanted}").trim_end().into());
        }
        if name == "SMIGRATED" {
            values = vec![Value::Array(vec![Value::Array(values)])];
        }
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
        let message = [vec![text(name), Value::Int(maintenance.sequence)], fields].concat();
        let is_told =
            |c: &Connection| c.node.is_some() && node.is_none_or(|node| c.node == Some(node));
        let mut told = 0;
        for (&number, connection) in self.connections.iter_mut().filter(|(_, c)| is_told(c)) {
            if connection.notify(&message) {
                self.pending.insert(number);
                told += 1;
            }
        }
        told
    }

    /// Notifies clients about slots that are about to move, and about slots that have moved off a
    /// master that is still running.
    pub(super) fn announce_moves(&mut self) {
        let Some(known) = &mut self.maintenance else { return };
        let mut leaving = Vec::new();
        for event in &self.world.trace.events[known.events_read..] {
            if let Fact::SlotMoveBegun { slots, .. } = &event.fact {
                leaving.push((event.host, slots.to_string()));
            }
        }
        known.events_read = self.world.trace.events.len();
        let before = known.slots.clone();
        for host in self.world.node_hosts() {
            let Some(bus) = self.world.bus(host) else { continue };
            let open: SlotSet = bus.migrating_to.keys().copied().collect();
            let (_, old) = before.get(&host).unwrap_or(&(SlotSet::EMPTY, SlotSet::EMPTY));
            let new = open.without(old);
            if !new.is_empty() {
                leaving.push((host, new.to_string()));
            }
            known
                .slots
                .insert(host, (self.world.claimed(host).cloned().unwrap_or(SlotSet::EMPTY), open));
        }
        let mut moved = Vec::new();
        for (to, (slots, _)) in &known.slots {
            let gained = before.get(to).map_or(SlotSet::EMPTY, |(old, _)| slots.without(old));
            if gained.is_empty() {
                continue;
            }
            for (from, (old, _)) in before.iter().filter(|(from, _)| *from != to) {
                let mut taken = gained.clone();
                taken.keep_all(old);
                if !taken.is_empty() && self.world.bus(*from).is_some() {
                    let at = |host: &HostId| self.world.plan.nodes[host.index()].addr().to_string();
                    moved.push(Value::bulks([
                        at(from),
                        at(to),
                        taken.to_string().replace(' ', ","),
                    ]));
                }
            }
        }
        for (host, slots) in leaving {
            self.notify(Some(host.index()), "SMIGRATING", vec![text(&slots.replace(' ', ","))]);
        }
        if !moved.is_empty() {
            self.notify(None, "SMIGRATED", vec![Value::Array(moved)]);
        }
    }
}
