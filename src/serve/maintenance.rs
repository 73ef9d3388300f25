//! Notifications about planned maintenance, such as `MOVING`. Redis Cloud and Redis Enterprise send
//! these to client libraries, but open-source servers do not, so they are generated here rather
//! than by the simulated nodes.

use std::collections::BTreeMap;

use super::{Server, connection::Connection, text};
use crate::base::{Dur, Error, Id as _, SimTime};
use crate::resp::Value;
use crate::slot::SlotSet;
use crate::trace::{Fact, HostId};
use crate::world::World;

/// State for sending maintenance notifications to clients.
#[derive(Debug, Default)]
pub struct Maintenance {
    /// Sequence number of the last notification.
    sequence: i64,
    /// The state of each node at the last check. A dead node keeps its entry.
    nodes: BTreeMap<HostId, NodeState>,
    /// For each node, how many SMIGRATING its clients have had without an SMIGRATED.
    open_moves: BTreeMap<usize, u32>,
    /// Number of trace events processed so far.
    events_read: usize,
}

#[derive(Clone, Debug)]
struct NodeState {
    is_master: bool,
    owned: SlotSet,
    migrating: SlotSet,
}

/// The list of shards in a message, unless `push` is given one.
const DEFAULT_SHARDS: &str = r#"["1"]"#;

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
    ) -> Result<Value, Error> {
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
    ) -> Result<Value, Error> {
        let nodes = &self.world.plan.nodes;
        let find = |word: &str| nodes.iter().position(|node| node.is_called_by(word));
        let to = find(node).ok_or_else(|| format!("there is no node `{node}`"))?;
        let name = name.to_uppercase();
        let wanted = match name.as_str() {
            "MOVING" => "SECONDS NODE",
            "MIGRATING" | "FAILING_OVER" => "SECONDS [SHARDS]",
            "MIGRATED" | "FAILED_OVER" => "[SHARDS]",
            "SMIGRATING" => "SLOTS",
            "SMIGRATED" => "FROM TO SLOTS",
            _ => return Err(Error::new(format!("unknown message `{name}`"))),
        };
        let field_count = wanted.split_whitespace().count();
        let mut fields = fields.to_vec();
        if wanted.ends_with("[SHARDS]") && fields.len() + 1 == field_count {
            fields.push(DEFAULT_SHARDS.into());
        }
        let mut values = Vec::new();
        for (kind, word) in wanted.split_whitespace().zip(&fields) {
            values.push(match kind {
                "SECONDS" => Value::Int(
                    word.parse().map_err(|_| format!("`{word}` is not a number of seconds"))?,
                ),
                "SLOTS" | "[SHARDS]" => text(word),
                _ => text(&find(word).map_or(word.clone(), |node| nodes[node].addr().to_string())),
            });
        }
        if fields.len() != field_count {
            return Err(Error::new(format!("usage: push NODE {name} {wanted}")));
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
        let closes_at = match (name, fields.first()) {
            ("MOVING", Some(&Value::Int(seconds))) => {
                let seconds = seconds.clamp(0, i64::from(u32::MAX)).unsigned_abs();
                Some(self.world.now() + Dur::secs(seconds))
            }
            _ => None,
        };
        let message = [vec![text(name), Value::Int(maintenance.sequence)], fields].concat();
        let is_told =
            |c: &Connection| c.node.is_some() && node.is_none_or(|node| c.node == Some(node));
        let mut told = 0;
        for (&number, connection) in self.connections.iter_mut().filter(|(_, c)| is_told(c)) {
            if connection.notify(&message) {
                connection.closes_at = closes_at.or(connection.closes_at);
                self.pending.insert(number);
                told += 1;
            }
        }
        told
    }

    /// Sends the messages that changes in the cluster call for, and closes the connections whose
    /// time to move is over.
    pub(super) fn carry_out_maintenance(&mut self) {
        let Some(known) = &mut self.maintenance else { return };
        let before = known.nodes.clone();
        known.look(&self.world);
        let leaving = known.leaving_slots(&self.world, &before);
        let moved = known.moved_slots(&self.world, &before);
        for (host, _) in &leaving {
            *known.open_moves.entry(host.index()).or_default() += 1;
        }
        if !moved.is_empty() {
            for count in known.open_moves.values_mut() {
                *count = count.saturating_sub(1);
            }
        }
        let is_at_rest = |node: &usize, _: &mut u32| !is_moving_slots(&self.world, *node);
        let unclosed = Vec::from_iter(known.open_moves.extract_if(.., is_at_rest));

        for (host, slots) in leaving {
            self.notify(Some(host.index()), "SMIGRATING", vec![text(&slots.replace(' ', ","))]);
        }
        if !moved.is_empty() {
            self.notify(None, "SMIGRATED", vec![Value::Array(moved)]);
        }
        // Libraries count the two messages against each other, so a cancelled move needs one, too.
        for (node, count) in unclosed {
            for _ in 0..count {
                self.notify(Some(node), "SMIGRATED", vec![Value::Array(Vec::new())]);
            }
        }
        self.close_connections_that_stayed(self.world.now());
    }

    fn close_connections_that_stayed(&mut self, now: SimTime) {
        for (&number, connection) in &mut self.connections {
            if connection.closes_at.take_if(|at| *at <= now).is_some() {
                connection.close_after_flush();
                self.pending.insert(number);
            }
        }
    }
}

fn is_moving_slots(world: &World, node: usize) -> bool {
    let host = HostId::new(node);
    world.bus(host).is_some_and(|bus| !bus.migrating_to.is_empty())
        || world.server(host).is_some_and(|server| server.is_handing_over())
}

impl Maintenance {
    fn look(&mut self, world: &World) {
        for host in world.node_hosts() {
            let Some(bus) = world.bus(host) else { continue };
            let state = NodeState {
                is_master: bus.me().is_master(),
                owned: world.claimed(host).cloned().unwrap_or(SlotSet::EMPTY),
                migrating: bus.migrating_to.keys().copied().collect(),
            };
            self.nodes.insert(host, state);
        }
    }

    /// Returns the slots that have begun to move, with their masters.
    fn leaving_slots(
        &mut self,
        world: &World,
        before: &BTreeMap<HostId, NodeState>,
    ) -> Vec<(HostId, String)> {
        let mut leaving = Vec::new();
        for event in &world.trace.events[self.events_read..] {
            if let Fact::SlotMoveBegun { slots, .. } = &event.fact {
                leaving.push((event.host, slots.to_string()));
            }
        }
        self.events_read = world.trace.events.len();
        for (&host, node) in &self.nodes {
            let old = before.get(&host).map_or(&SlotSet::EMPTY, |old| &old.migrating);
            let new = node.migrating.without(old);
            if !new.is_empty() {
                leaving.push((host, new.to_string()));
            }
        }
        leaving
    }

    /// Returns the entries of SMIGRATED for slots that have moved from a running master to another
    /// one. A failover is no such move: libraries do not expect a replica as the destination.
    fn moved_slots(&self, world: &World, before: &BTreeMap<HostId, NodeState>) -> Vec<Value> {
        let address = |host: &HostId| world.plan.nodes[host.index()].addr().to_string();
        let mut moved = Vec::new();
        for (to, node) in &self.nodes {
            let Some(old) = before.get(to).filter(|old| old.is_master) else { continue };
            let gained = node.owned.without(&old.owned);
            if gained.is_empty() {
                continue;
            }
            for (from, source) in before.iter().filter(|(from, _)| *from != to) {
                let mut taken = gained.clone();
                taken.keep_all(&source.owned);
                if !taken.is_empty() && world.bus(*from).is_some() {
                    let slots = taken.to_string().replace(' ', ",");
                    moved.push(Value::bulks([address(from), address(to), slots]));
                }
            }
        }
        moved
    }
}
