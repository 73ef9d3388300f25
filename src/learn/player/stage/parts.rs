//! The parts of a [`StageFrame`]. They hold every word and number, but no positions: the terminal
//! and the page lay them out. The page receives them as JSON.
//!
//! `lit` means that the current text points at the part. Hosts are numbered as in the plan: nodes,
//! then clients, then the operator's redis-cli.

use serde::{Serialize, Serializer};

use super::{ListFigure, TimeFigure};
use crate::player::ink::Ink;

/// Positions along a bar or an arrow are fractions of this number.
pub(crate) const FULL_LENGTH: u32 = 1000;

/// One moment of a run, ready to be drawn. The fields are in the order of the screen.
#[derive(Clone, Debug, Default, Serialize)]
pub(crate) struct StageFrame {
    /// The state of the deployment in a word or two, then the number of lost writes, if any.
    pub status: Vec<Span>,
    /// Microseconds since the deployment was formed.
    #[serde(skip)]
    pub now: i64,
    /// The names of the slot map, the sentinels and their servers, as far as there are any.
    pub titles: StageTitles,
    /// The slot map, then those of other sides and of clients. Empty outside a cluster.
    pub maps: Vec<SlotMap>,
    /// The latest writes, oldest first.
    pub writes: Vec<LandedWrite>,
    pub clients: Vec<Actor>,
    /// Columns of nodes. The first node of a column stands on top, and the others below it. A node
    /// keeps its place during a failover.
    pub shards: Vec<Vec<Actor>>,
    pub sentinels: Vec<Actor>,
    pub wall: Option<Wall>,
    pub mesh: Vec<MeshLink>,
    pub packets: Vec<ShownPacket>,
    pub arrows: Vec<Arrow>,
    /// There is at most one of the lens, the timeline and the list.
    pub lens: Option<SlotLens>,
    pub timeline: Option<TimeFigure>,
    pub list: Option<ListFigure>,
    pub figures: Vec<Figure>,
    /// The latest commands with their replies, oldest first.
    pub transcript: Vec<ShownExchange>,
}

/// A piece of text in one style.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct Span {
    pub text: String,
    pub ink: Ink,
}

/// A statement in several lengths, longest first. Each form is true by itself, so that a narrow
/// screen picks a shorter one instead of cutting it off.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct Phrase {
    pub forms: Vec<String>,
    pub ink: Ink,
}

#[derive(Clone, Debug, Default, Serialize)]
pub(crate) struct StageTitles {
    pub slots: Option<PartTitle>,
    pub sentinels: Option<PartTitle>,
    pub servers: Option<PartTitle>,
}

#[derive(Clone, Debug, Serialize)]
pub(crate) struct PartTitle {
    pub name: String,
    /// A legend, or the setting that matters most.
    pub note: Phrase,
}

#[derive(Clone, Debug, Serialize)]
pub(crate) struct SlotMap {
    /// Whose belief the map shows. Empty if the actual state is the only map.
    pub title: String,
    /// All slots in order.
    pub ranges: Vec<SlotRange>,
    pub marks: Vec<SlotMark>,
    pub lit: bool,
}

#[derive(Clone, Debug, Serialize)]
pub(crate) struct SlotRange {
    pub first: u16,
    pub last: u16,
    pub fill: Fill,
    /// In the colour of its shard.
    pub owner: Span,
}

/// A write that has just ended.
#[derive(Clone, Copy, Debug, Serialize)]
pub(crate) struct LandedWrite {
    /// The index of the map of its client's side.
    pub map: usize,
    pub slot: u16,
    pub failed: bool,
}

/// A slot that is the subject, between its neighbours.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct SlotLens {
    pub name: String,
    pub title: Option<Phrase>,
    pub slot: u16,
    /// In order, with the subject among them.
    pub cells: Vec<LensCell>,
    /// The owner of the subject, and the node to which it is moving.
    pub parts: Vec<LensPart>,
    /// The title of the map that the cells are compared with. Empty if there is none.
    pub believer: String,
}

#[derive(Clone, Debug, Serialize)]
pub(crate) struct LensCell {
    pub slot: u16,
    pub owner: Span,
    pub fill: Fill,
    pub believed: Option<Span>,
}

#[derive(Clone, Debug, Serialize)]
pub(crate) struct LensPart {
    pub holder: Span,
    /// One or two lines.
    pub keys: Vec<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Fill {
    Served,
    /// The slots have an owner, but it is down, out of reach or refuses commands.
    Unserved,
    /// Somebody believes in an owner that no longer serves the slots.
    Stale,
    Unassigned,
    /// Nobody has asked a node yet.
    Unknown,
}

/// A slot that is moving or under discussion.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct SlotMark {
    pub slot: u16,
    pub label: Phrase,
    pub lit: bool,
}

/// A node, a sentinel or a client.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct Actor {
    pub host: usize,
    pub name: String,
    /// The number of nodes on this card. For a stack, `host` is the first, and `name` this number.
    pub count: usize,
    #[serde(rename = "sign")]
    pub kind: ActorKind,
    /// "master", "replica", "sentinel" or "down", translated. Empty for a client.
    pub role: String,
    /// The port, or the IP address if ports are not unique. Empty for a client.
    pub address: String,
    /// Such as "zone a", translated. Empty if the scenario names none.
    pub zone: String,
    /// The colour of its shard or, if it is silent, of that.
    pub ink: Ink,
    /// Whether it is a master that does not refuse commands.
    #[serde(rename = "isSolid")]
    pub is_solid: bool,
    /// What the host is doing, most important first. The first line is always shown.
    pub lines: Vec<Phrase>,
    /// If the first line is about a timeout, how much of it has passed.
    pub timer: Option<u32>,
    /// A small mark at the lower edge: the named keys that the node holds, or the truth beside a
    /// belief. It is always shown.
    pub foot: Option<Phrase>,
    /// On a master, whether its shard would survive its death.
    pub mark: Option<Phrase>,
    /// Names its side of a wall, unless that is the main one.
    pub side: Option<Phrase>,
    /// What is unusual about a node, in words that name no other node. Shards whose nodes are in
    /// the same states share a stack of cards.
    #[serde(skip)]
    pub state: Option<Phrase>,
    /// The first and the last slot of each range that it owns.
    #[serde(skip)]
    pub slots: Vec<(u16, u16)>,
    /// For the owner of slots, whether the clients can write to them.
    #[serde(skip)]
    pub is_served: Option<bool>,
    pub lit: bool,
}

/// What an actor appears as. The page receives its sign.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum ActorKind {
    Unknown,
    NotStarted,
    Client,
    Sentinel,
    Replica,
    Master,
    /// A node that does not reply, or is believed to have failed.
    Silent,
}

/// A partition.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct Wall {
    /// The hosts of each side except the main one.
    pub sides: Vec<Vec<usize>>,
    /// Such as "cut off, with shop".
    pub label: Phrase,
    pub lit: bool,
}

/// Two nodes that exchange heartbeats.
#[derive(Clone, Copy, Debug, Serialize)]
pub(crate) struct MeshLink {
    pub a: usize,
    pub b: usize,
    pub lit: bool,
}

/// A heartbeat on its way. It lies beneath all other parts.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct ShownPacket {
    pub from: usize,
    pub to: usize,
    /// In microseconds since the run began.
    pub sent: u64,
    /// Its id in the list of packets.
    pub row: usize,
    /// `PING`, `PONG` or `MEET`.
    pub label: String,
    pub way: u32,
}

/// A link or a message between two hosts.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub(crate) struct Arrow {
    pub from: usize,
    pub to: usize,
    pub kind: ArrowKind,
    /// A word or two. Empty for most links.
    pub label: String,
    pub ink: Ink,
    /// Whether nothing gets through.
    pub broken: bool,
    /// The position of a message that is on its way.
    pub way: Option<u32>,
    pub lit: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum ArrowKind {
    /// A [`MeshLink`], where the terminal routes it among the arrows. It has no head.
    Heartbeat,
    /// The link from a client to its master, while it is the subject.
    Link,
    Replication,
    /// A link that is cut, although both hosts are on the same side of any wall.
    Cut,
    /// A command, a redirection, a vote, or a slot on its way. Drawn on top of links.
    Message,
}

/// A small picture of one idea, such as a timer or the slot of a key.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct Figure {
    pub rows: Vec<FigureRow>,
    pub shape: FigureShape,
    pub lit: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum FigureShape {
    /// The labels, gauges and texts are aligned in three columns.
    Rows,
    /// Each row is a paragraph in a column of its own.
    SideBySide,
    /// Each span of a text is a column. The first row has their titles, and no gauge.
    Table,
}

#[derive(Clone, Debug, Serialize)]
pub(crate) struct FigureRow {
    pub label: String,
    /// Segments from left to right. What they leave of [`FULL_LENGTH`] is empty.
    pub gauge: Option<Vec<Segment>>,
    /// May wrap.
    pub text: Vec<Span>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct Segment {
    pub length: u32,
    pub texture: Texture,
    pub ink: Ink,
}

/// Tells segments apart without colour. Where they share a cell, the later one is shown.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Texture {
    Solid,
    /// Commands that wait, or the gap between a replica and its master.
    Hatched,
}

/// A command and its reply.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct ShownExchange {
    /// For example `n1> GET cart`.
    pub command: String,
    pub reply: Vec<ReplyLine>,
    /// Whether the user has asked for the reply, and the picture does not tell it.
    #[serde(skip)]
    pub is_asked_for: bool,
    pub lit: bool,
}

#[derive(Clone, Debug, Serialize)]
pub(crate) struct ReplyLine {
    pub text: String,
    pub ink: Ink,
    pub lit: bool,
}

impl Serialize for Ink {
    /// Writes `warn`, `faint` and so on, and `node2` for the colour of a shard.
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self {
            Ink::Node(shard) => serializer.serialize_str(&format!("node{shard}")),
            other => serializer.serialize_str(&format!("{other:?}").to_lowercase()),
        }
    }
}

impl Serialize for ActorKind {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_char(self.sign())
    }
}

impl ActorKind {
    pub fn sign(self) -> char {
        match self {
            ActorKind::Unknown => '?',
            ActorKind::NotStarted => '·',
            ActorKind::Client => '»',
            ActorKind::Sentinel => '◇',
            ActorKind::Replica => '○',
            ActorKind::Master => '●',
            ActorKind::Silent => '✗',
        }
    }
}

impl SlotMap {
    pub fn range_of(&self, slot: u16) -> &SlotRange {
        &self.ranges[self.ranges.partition_point(|range| range.last < slot)]
    }
}

impl Span {
    pub fn new(text: impl Into<String>, ink: Ink) -> Span {
        Span { text: text.into(), ink }
    }
}

impl Phrase {
    pub fn new(text: impl Into<String>, ink: Ink) -> Phrase {
        Phrase { forms: vec![text.into()], ink }
    }

    /// Takes the forms from the longest to the shortest.
    pub fn of(forms: impl Into<Vec<String>>, ink: Ink) -> Phrase {
        Phrase { forms: forms.into(), ink }
    }

    pub fn is_highlighted(&self) -> bool {
        !matches!(self.ink, Ink::Text | Ink::Faint)
    }

    /// Adds a shorter form.
    pub fn or(mut self, shorter: impl Into<String>) -> Phrase {
        self.forms.push(shorter.into());
        self
    }
}

impl Figure {
    pub fn new(rows: Vec<FigureRow>) -> Figure {
        Figure { rows, shape: FigureShape::Rows, lit: false }
    }
}

impl FigureRow {
    /// Returns a row without a gauge.
    pub fn text(label: impl Into<String>, text: Vec<Span>) -> FigureRow {
        FigureRow { label: label.into(), gauge: None, text }
    }
}

impl StageFrame {
    /// Removes everything that travels.
    pub fn hold_still(&mut self) {
        self.packets.clear();
        self.writes.clear();
        for arrow in &mut self.arrows {
            arrow.way = None;
        }
    }

    pub fn actors(&self) -> impl Iterator<Item = &Actor> {
        self.clients.iter().chain(self.shards.iter().flatten()).chain(&self.sentinels)
    }
}
