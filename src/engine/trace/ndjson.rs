//! A trace for other programs: one JSON object per event, one event per line, in order.
//!
//! - `time_us`: true time in microseconds since the deployment was formed; negative before
//! - `host`: the name of the host; `world` for events without one
//! - `fact`: the name of the fact, as in the list of facts
//! - ...: the fields of the fact
//! - `cause`: the line number, from 0, of the event that caused this one; missing if none is
//!   recorded
//!
//! A node is given by the name of its host, or by its 40 hex digits if it has no host. Null means
//! no node. Durations are in microseconds unless the field's name ends in another unit. Replication
//! ids are 40 hex digits. Enum variants with data are objects with one key, the variant's name.

use std::io::{self, Write};

use serde::ser::{Serialize, SerializeMap, Serializer};
use serde_json::{Map, Value};

use super::{Event, HostId, NodeId, Trace, text::Names};
use crate::base::SimTime;

/// Key of the temporary object that wraps an id until it is replaced with a name. No real field
/// name starts with `$`.
const NODE: &str = "$node";
const HOST: &str = "$host";

fn serialize_tagged<S: Serializer>(serializer: S, tag: &str, id: u32) -> Result<S::Ok, S::Error> {
    let mut map = serializer.serialize_map(Some(1))?;
    map.serialize_entry(tag, &id)?;
    map.end()
}

impl Serialize for NodeId {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serialize_tagged(serializer, NODE, self.0)
    }
}

impl Serialize for HostId {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serialize_tagged(serializer, HOST, self.0)
    }
}

/// Serialises one event, with its keys in the order given in the module documentation.
struct Line<'a, N> {
    event: &'a Event,
    formed: SimTime,
    names: &'a N,
}

impl<N: Names> Serialize for Line<'_, N> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let e = self.event;
        let names = self.names;
        let mut map = serializer.serialize_map(None)?;
        map.serialize_entry("time_us", &(e.at.0 as i64 - self.formed.0 as i64))?;
        map.serialize_entry("host", names.host(e.host))?;
        match serde_json::to_value(&e.fact).map_err(serde::ser::Error::custom)? {
            // A variant with data is an object with one key, the variant's name.
            Value::Object(variant) => {
                let (name, data) = variant.into_iter().next().unwrap_or_default();
                map.serialize_entry("fact", &name)?;
                if let Value::Object(fields) = data {
                    for (key, value) in fields {
                        map.serialize_entry(&key, &with_names(value, names))?;
                    }
                }
            }
            name => map.serialize_entry("fact", &name)?,
        }
        if e.cause.is_some() {
            map.serialize_entry("cause", &e.cause.0)?;
        }
        map.end()
    }
}

/// Replaces tagged ids with names, and replication ids with hex strings.
fn with_names(value: Value, names: &impl Names) -> Value {
    match value {
        Value::Object(mut object) => {
            if let Some(node) = tagged_id(&object, NODE).map(NodeId) {
                return if node.is_some() { names.called(node).into() } else { Value::Null };
            }
            if let Some(host) = tagged_id(&object, HOST).map(HostId) {
                return names.host(host).into();
            }
            for field in object.values_mut() {
                *field = with_names(field.take(), names);
            }
            Value::Object(object)
        }
        Value::Array(items) => match replication_id_in_hex(&items) {
            Some(hex) => hex.into(),
            None => items.into_iter().map(|item| with_names(item, names)).collect(),
        },
        other => other,
    }
}

fn tagged_id(object: &Map<String, Value>, tag: &str) -> Option<u32> {
    Some(object.get(tag)?.as_u64()? as u32)
}

/// No other field of a fact is an array of this many numbers.
fn replication_id_in_hex(items: &[Value]) -> Option<String> {
    const REPLID_BYTES: usize = 20;

    if items.len() != REPLID_BYTES {
        return None;
    }
    items.iter().map(|byte| Some(format!("{:02x}", byte.as_u64()?))).collect()
}

/// Writes all events of a trace.
///
/// # Errors
/// Propagates any I/O error from `out`.
pub fn write(trace: &Trace, names: &impl Names, out: &mut impl Write) -> io::Result<()> {
    let formed = trace.time_zero();
    let out: &mut dyn Write = out;
    for event in &trace.events {
        serde_json::to_writer(&mut *out, &Line { event, formed, names })?;
        out.write_all(b"\n")?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::Dur;
    use crate::trace::{DenyReason, Fact, FactId};

    struct Few;
    impl Names for Few {
        fn node_hex(&self, node: NodeId) -> String {
            format!("{:040x}", node.0)
        }

        fn nick(&self, node: NodeId) -> String {
            format!("n{}", node.0)
        }

        fn owner(&self, node: NodeId) -> Option<HostId> {
            (node.0 < 3).then_some(HostId(node.0))
        }

        fn host(&self, host: HostId) -> &str {
            ["n0", "n1", "n2"].get(host.0 as usize).copied().unwrap_or("world")
        }
    }

    fn text(fact: Fact, host: HostId, cause: FactId) -> String {
        let event = Event { at: SimTime(1_500), clock: 0, host, cause, fact };
        let line = Line { event: &event, formed: SimTime(2_000), names: &Few };
        serde_json::to_string(&line).expect("a line is plain data")
    }

    #[test]
    fn events_are_objects_with_names_instead_of_numbers() {
        let world = HostId(u32::MAX);
        assert_eq!(
            text(Fact::Killed, HostId(1), FactId::NONE),
            r#"{"time_us":-500,"host":"n1","fact":"Killed"}"#
        );
        assert_eq!(
            text(Fact::LinkCut { from: HostId(0), to: HostId(2) }, world, FactId(7)),
            r#"{"time_us":-500,"host":"world","fact":"LinkCut","from":"n0","to":"n2","cause":7}"#
        );
        let why = DenyReason::AlreadyVoted { epoch: 4 };
        assert_eq!(
            text(Fact::VoteDenied { to: NodeId(2), why }, HostId(0), FactId::NONE),
            r#"{"time_us":-500,"host":"n0","fact":"VoteDenied","to":"n2","why":{"AlreadyVoted":{"epoch":4}}}"#
        );
        let moved = Fact::SlotsMoved { to: NodeId(9), from: NodeId::NONE, count: 5 };
        let stranger = "0".repeat(39) + "9";
        assert_eq!(
            text(moved, HostId(0), FactId::NONE),
            format!(
                r#"{{"time_us":-500,"host":"n0","fact":"SlotsMoved","count":5,"from":null,"to":"{stranger}"}}"#
            )
        );
        let replid = Fact::BacklogCreated { replid: [0xab; 20] };
        assert!(text(replid, HostId(0), FactId::NONE).contains(&"ab".repeat(20)));
        let busy = Fact::Busy { what: "slow command", time: Dur::ms(2) };
        assert!(text(busy, HostId(0), FactId::NONE).contains(r#""time":2000"#));
    }
}
