//! What a text of a lesson points at. The stage highlights it, and adds its figure if it has one.

use std::fmt;

use engine::base::{Error, Localized, error, localized};
use engine::params::unknown;
use engine::trace::phase::Phase;
use slot::SLOTS;

/// A part of the stage. Names are those of the scenario's nodes and clients.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Pointer {
    Host(String),
    Slots,
    Slot(u16),
    Key(String),
    BelievedMap(String),
    Timeline,
    Phase(Phase),
    Wall,
    Arrow(String, String),
    /// The last command and the lines of its reply that contain the text, which may be empty.
    Reply(String),
    Writes,
    Lag(String),
    Quorum,
    Majority,
    View(String),
    Opinions(String),
    Health(String),
    Keys,
    Memory(String),
    Queue(String),
    Disk(String),
    Conf(String),
    Gossip(String),
    Hello,
    Epoch(String),
    Timers(String),
    Links(String),
    CommandWrite,
    Beliefs,
}

/// How each pointer is written, and what it shows.
pub const FORMS: [(&str, &str); 30] = [
    ("NAME", "a node or a client"),
    ("slots", "the slot map"),
    ("slot NUMBER", "one slot on the map"),
    ("key KEY", "the key's tag, its CRC16 and its slot on the map"),
    ("map CLIENT", "the slot map that the client believes in"),
    ("map NODE", "the slot map that the node believes in"),
    ("timeline", "the timeline"),
    ("phase PHASE", "a phase of the failover: silence, agreement, delay, vote or first write"),
    ("wall", "a partition or a cut link"),
    ("arrow NAME NAME", "the message or the link between two hosts"),
    ("reply TEXT", "the last command and its reply; with TEXT, the lines that contain it"),
    ("writes", "each client's writes over time: safe, at risk, lost or failed"),
    ("lag NODE", "how far a replica is behind its master"),
    ("quorum", "how many sentinels find the master down"),
    ("majority", "how many masters agree, or how many votes a candidate has"),
    ("view NODE", "all nodes as this node or sentinel sees them"),
    ("opinions NODE", "what the others think of this node"),
    ("health NODE", "what a monitor would report after asking this node"),
    ("keys", "the number of keys on each master"),
    ("memory NODE", "the node's used memory"),
    ("queue NODE", "the commands that wait for the node"),
    ("disk NODE", "the node's keys in memory, and its files"),
    ("conf NODE", "the files of a cluster node or a sentinel that say whom it knows"),
    ("gossip NODE", "how this cluster node has learned of the others"),
    ("hello", "the hello messages of sentinels"),
    ("epoch NODE", "the config epoch of this cluster node"),
    ("links NODE", "the links of this node or sentinel, with the PINGs and PONGs on them"),
    ("timers NODE", "for how long this node or sentinel has not heard from each peer"),
    (
        "last write",
        "the way of the latest write: its slot, the replies, and the nodes that have it",
    ),
    ("beliefs", "what each side of a partition believes, until they have merged"),
];

/// The phases that a lesson can point at, with their names in lesson files.
const PHASES: [(&str, Phase); 5] = [
    ("silence", Phase::Silence),
    ("agreement", Phase::Agreement),
    ("delay", Phase::ElectionDelay),
    ("vote", Phase::Votes),
    ("first write", Phase::FirstWrite),
];

impl Pointer {
    /// Parses one of the [`FORMS`].
    ///
    /// # Errors
    /// Says what is wrong with the text, and what would be right.
    pub fn parse(text: &str, nodes: &[&str], clients: &[&str]) -> Result<Pointer, Error> {
        let text = text.trim();
        let hosts = [nodes, clients].concat();
        if hosts.contains(&text) {
            return Ok(Pointer::Host(text.into()));
        }
        let (word, rest) = text.split_once(' ').unwrap_or((text, ""));
        let rest = rest.trim();
        let node = || one_of(localized("node", "节点"), rest, nodes);
        let pointer = match (word, rest) {
            ("slots", "") => Pointer::Slots,
            ("timeline", "") => Pointer::Timeline,
            ("wall", "") => Pointer::Wall,
            ("writes", "") => Pointer::Writes,
            ("quorum", "") => Pointer::Quorum,
            ("majority", "") => Pointer::Majority,
            ("keys", "") => Pointer::Keys,
            ("hello", "") => Pointer::Hello,
            ("beliefs", "") => Pointer::Beliefs,
            ("last", "write") => Pointer::CommandWrite,
            ("reply", _) => Pointer::Reply(rest.into()),
            ("key", _) if !rest.is_empty() => Pointer::Key(rest.into()),
            ("slot", _) => match rest.parse() {
                Ok(slot) if slot < SLOTS => Pointer::Slot(slot),
                _ => {
                    return Err(error!(
                        "`{rest}` is not a slot; slots go from 0 to 16383",
                        "`{rest}` 不是有效的槽，槽的范围是 0 到 16383"
                    ));
                }
            },
            ("phase", _) => match PHASES.into_iter().find(|(name, _)| *name == rest) {
                Some((_, phase)) => Pointer::Phase(phase),
                None => {
                    let known = PHASES.map(|(name, _)| name);
                    return Err(unknown(localized("phase", "阶段"), rest, &known));
                }
            },
            ("arrow", _) => {
                let (from, to) = rest.split_once(' ').unwrap_or((rest, ""));
                let host = localized("host", "主机");
                Pointer::Arrow(one_of(host, from, &hosts)?, one_of(host, to.trim(), &hosts)?)
            }
            ("map", _) => Pointer::BelievedMap(one_of(localized("host", "主机"), rest, &hosts)?),
            ("lag", _) => Pointer::Lag(node()?),
            ("view", _) => Pointer::View(node()?),
            ("opinions", _) => Pointer::Opinions(node()?),
            ("health", _) => Pointer::Health(node()?),
            ("memory", _) => Pointer::Memory(node()?),
            ("queue", _) => Pointer::Queue(node()?),
            ("disk", _) => Pointer::Disk(node()?),
            ("conf", _) => Pointer::Conf(node()?),
            ("gossip", _) => Pointer::Gossip(node()?),
            ("epoch", _) => Pointer::Epoch(node()?),
            ("links", _) => Pointer::Links(node()?),
            ("timers", _) => Pointer::Timers(node()?),
            _ => {
                let forms = FORMS[1..].iter().map(|(form, _)| *form);
                let known: Vec<&str> = hosts.into_iter().chain(forms).collect();
                return Err(unknown(localized("part of the stage", "画面元素"), text, &known));
            }
        };
        Ok(pointer)
    }
}

fn one_of(kind: Localized, name: &str, known: &[&str]) -> Result<String, Error> {
    if known.contains(&name) { Ok(name.into()) } else { Err(unknown(kind, name, known)) }
}

impl fmt::Display for Pointer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Pointer::Host(name) => f.write_str(name),
            Pointer::Slots => f.write_str("slots"),
            Pointer::Slot(slot) => write!(f, "slot {slot}"),
            Pointer::Key(key) => write!(f, "key {key}"),
            Pointer::BelievedMap(name) => write!(f, "map {name}"),
            Pointer::Timeline => f.write_str("timeline"),
            Pointer::Phase(phase) => {
                let known = PHASES.into_iter().find(|(_, known)| known == phase);
                write!(f, "phase {}", known.map_or(phase.name().en, |(name, _)| name))
            }
            Pointer::Wall => f.write_str("wall"),
            Pointer::Arrow(from, to) => write!(f, "arrow {from} {to}"),
            Pointer::Reply(text) if text.is_empty() => f.write_str("reply"),
            Pointer::Reply(text) => write!(f, "reply {text}"),
            Pointer::Writes => f.write_str("writes"),
            Pointer::Lag(node) => write!(f, "lag {node}"),
            Pointer::Quorum => f.write_str("quorum"),
            Pointer::Majority => f.write_str("majority"),
            Pointer::View(node) => write!(f, "view {node}"),
            Pointer::Opinions(node) => write!(f, "opinions {node}"),
            Pointer::Health(node) => write!(f, "health {node}"),
            Pointer::Keys => f.write_str("keys"),
            Pointer::Memory(node) => write!(f, "memory {node}"),
            Pointer::Queue(node) => write!(f, "queue {node}"),
            Pointer::Disk(node) => write!(f, "disk {node}"),
            Pointer::Conf(node) => write!(f, "conf {node}"),
            Pointer::Gossip(node) => write!(f, "gossip {node}"),
            Pointer::Hello => f.write_str("hello"),
            Pointer::Epoch(node) => write!(f, "epoch {node}"),
            Pointer::Links(node) => write!(f, "links {node}"),
            Pointer::Timers(node) => write!(f, "timers {node}"),
            Pointer::CommandWrite => f.write_str("last write"),
            Pointer::Beliefs => f.write_str("beliefs"),
        }
    }
}
