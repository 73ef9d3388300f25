//! Links and messages between hosts.

use super::packet::packet_arrow;
use super::subject::Subject;
use super::timers::{fill, is_worrying};
use super::{Arrow, ArrowKind, Cue, FULL_LENGTH, Scene, map::MovingSlot, pace::MAX_FLIGHT};
use crate::base::{Dur, Id, tr};
use crate::learn::player::panels::Ink;
use crate::redis::bus::packet::Kind;
use crate::scenario::lesson::pointer::Pointer;
use crate::trace::{Event, Fact, HostId, NodeId};

/// How long a message that has changed something stays on the stage.
pub(super) const NEWS_SHOWN: Dur = Dur::ms(800);
/// How long a dot takes from one end of a link to the other.
pub(super) const DOT_TRAVEL_TIME: Dur = Dur::ms(600);

/// A message of an election that is on its way.
struct VoteFlight {
    message: VoteMessage,
    from: usize,
    to: usize,
    way: u32,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum VoteMessage {
    Request { epoch: u64 },
    Vote,
}

impl VoteFlight {
    fn answers(&self, other: &VoteFlight) -> bool {
        self.message == VoteMessage::Vote && self.from == other.to && self.to == other.from
    }
}

impl Scene<'_> {
    /// Returns all arrows. Between two hosts, a cut or a message hides the plain link.
    pub(super) fn arrows(&self, cue: &Cue, subject: &Subject) -> Vec<Arrow> {
        let mut arrows = self.replication_arrows();
        for cut in self.cut_arrows() {
            let ends = [cut.from, cut.to];
            arrows.retain(|link| !(ends.contains(&link.from) && ends.contains(&link.to)));
            arrows.push(cut);
        }
        if self.vote_in_progress().is_none() {
            arrows.extend(self.command_arrows());
        }
        if subject.transcript.is_empty() && !cue.has(&Pointer::LastWrite) {
            arrows.retain(|arrow| arrow.from != self.operator());
        }
        for MovingSlot { slot, from, to } in self.moving_slots() {
            let label = tr!(self.lang, "slot {slot}", "槽 {slot}");
            arrows.push(message(from, to, label, Ink::Accent));
        }
        if cue.pointers.is_empty() || cue.pointers.iter().any(is_about_messages) {
            arrows.extend(self.cluster_messages(cue));
            arrows.extend(self.sentinel_messages(cue));
        }
        for arrow in self.picked_arrow(cue).into_iter().chain(self.pointed_pings(cue, &arrows)) {
            arrows.retain(|other| !other.leads(arrow.from, arrow.to));
            arrows.push(arrow);
        }
        for traffic in self.traffic_arrows() {
            if !arrows.iter().any(|other| other.leads(traffic.from, traffic.to)) {
                arrows.push(traffic);
            }
        }
        for arrow in &mut arrows {
            arrow.lit |= self.is_pointed_at(arrow, cue);
        }
        keep_to_the_subject(&mut arrows, cue, self.node_count());
        arrows
    }

    fn is_pointed_at(&self, arrow: &Arrow, cue: &Cue) -> bool {
        let from = self.name(arrow.from);
        let to = self.name(arrow.to);
        cue.pointers.iter().any(|pointer| match pointer {
            Pointer::Arrow(a, b) => a == from && b == to || a == to && b == from,
            Pointer::Wall => arrow.kind == ArrowKind::Cut,
            _ => false,
        })
    }

    /// Returns the position of a message that was sent some time ago, while it is seen to travel.
    pub(super) fn way_after(&self, passed: Dur) -> Option<u32> {
        (passed < self.message_time).then(|| fill(passed, self.message_time))
    }

    /// Returns the position of a dot that keeps flowing along a link.
    fn dot_position(&self) -> u32 {
        (self.now().0 % DOT_TRAVEL_TIME.0 * u64::from(FULL_LENGTH) / DOT_TRAVEL_TIME.0) as u32
    }

    fn link(&self, from: usize, to: usize, kind: ArrowKind, ink: Ink) -> Arrow {
        let is_up = |host: usize| !self.is_node(host) || self.is_responsive(host);
        if is_up(from) && is_up(to) && !self.is_cut(from, to) {
            Arrow { way: Some(self.dot_position()), ..arrow(from, to, kind, ink) }
        } else {
            Arrow { broken: true, ..arrow(from, to, kind, Ink::Bad) }
        }
    }

    fn traffic_arrows(&self) -> Vec<Arrow> {
        let mut arrows = Vec::new();
        for client in self.client_hosts() {
            for node in self.write_targets(client) {
                arrows.push(self.link(client, node, ArrowKind::Traffic, Ink::Faint));
            }
        }
        arrows
    }

    fn replication_arrows(&self) -> Vec<Arrow> {
        let mut arrows = Vec::new();
        for replica in self.node_hosts() {
            if self.successor(replica).is_some() && !self.is_responsive(replica) {
                continue;
            }
            let Some(master) = self.master_of(replica) else { continue };
            let mut link = self.link(master, replica, ArrowKind::Replication, self.colour(master));
            if self.world.plan.clients.is_empty() || self.node(replica).link != Some(true) {
                link.way = None;
            }
            if let Some(bytes) = self.lasting_lag(replica) {
                link.label = self.lag_text(bytes);
            } else if let Some(write) = self.travelling_write()
                && self.holders().contains(&replica)
            {
                link.label = write;
                link.way = Some(self.dot_position());
            }
            arrows.push(link);
        }
        arrows
    }

    /// Returns the cut links between nodes that are on the same side of any wall.
    fn cut_arrows(&self) -> Vec<Arrow> {
        let mut arrows: Vec<Arrow> = Vec::new();
        for (from, to) in self.world.net.cuts.keys().map(|(from, to)| (from.index(), to.index())) {
            let is_same_side =
                self.sides().iter().any(|side| side.contains(&from) && side.contains(&to));
            let is_drawn = arrows.iter().any(|arrow| arrow.leads(to, from));
            let runs = |node: usize| self.is_node(node) && self.node(node).process.runs();
            if runs(from) && runs(to) && is_same_side && !is_drawn {
                let label = tr!(self.lang, "cut", "断开");
                arrows.push(broken_link(from, to, label, Ink::Bad));
            }
        }
        arrows
    }

    /// Returns the messages that explain the moment: a vote, or else a suspicion and its verdict,
    /// or else other news.
    fn cluster_messages(&self, cue: &Cue) -> Vec<Arrow> {
        let mut arrows = self.vote_arrows();
        if !arrows.is_empty() || self.vote_in_progress().is_some() {
            return arrows;
        }
        arrows = self.claim_arrows();
        if arrows.is_empty()
            && let Some(suspicion) = self.suspicion(cue)
        {
            arrows = self.report_arrows(&suspicion);
            arrows.extend(self.fail_arrows(&suspicion));
        }
        if arrows.is_empty() { self.discovery_arrows(cue) } else { arrows }
    }

    /// Returns the vote requests and the votes that are on their way. In slow motion, they are seen
    /// for as long as they really take.
    fn vote_arrows(&self) -> Vec<Arrow> {
        let flights = self.vote_flights();
        let mut arrows = Vec::new();
        for flight in &flights {
            // An answer takes the place of its request.
            if flights.iter().any(|other| other.answers(flight)) {
                continue;
            }
            let VoteFlight { from, to, way, .. } = *flight;
            let (label, ink) = match flight.message {
                VoteMessage::Request { epoch } => {
                    (tr!(self.lang, "vote? epoch {epoch}", "拉票，纪元 {epoch}"), Ink::Accent)
                }
                VoteMessage::Vote => (tr!(self.lang, "yes", "同意"), Ink::Good),
            };
            arrows.push(Arrow { way: Some(way), ..message(from, to, label, ink) });
        }
        arrows
    }

    /// Returns the requests and the votes that have been sent, and have not arrived yet.
    fn vote_flights(&self) -> Vec<VoteFlight> {
        let record = self.timeline.record();
        let first = record.partition_point(|e| e.at < self.ago(MAX_FLIGHT));
        let mut flights = Vec::new();
        for (index, sent) in record.iter().enumerate().skip(first) {
            if sent.at > self.now() {
                break;
            }
            let message = match sent.fact {
                Fact::ElectionStarted { epoch, .. } => VoteMessage::Request { epoch },
                Fact::VoteGranted { .. } => VoteMessage::Vote,
                _ => continue,
            };
            let later = record[index + 1..].iter().take_while(|e| e.at <= sent.at + MAX_FLIGHT);
            for read in later.filter(|read| read.at > self.now() && self.is_receipt(sent, read)) {
                let way = fill(self.now().since(sent.at), read.at.since(sent.at));
                let from = sent.host.index();
                flights.push(VoteFlight { message, from, to: read.host.index(), way });
            }
        }
        flights
    }

    /// Whether `read` records the arrival of the message that was sent at `sent`.
    fn is_receipt(&self, sent: &Event, read: &Event) -> bool {
        let is = |node: NodeId, host: HostId| self.world.names.owner(node) == Some(host);
        match (&sent.fact, &read.fact) {
            (
                Fact::ElectionStarted { .. },
                Fact::VoteGranted { to, .. } | Fact::VoteDenied { to, .. },
            ) => is(*to, sent.host),
            (Fact::VoteGranted { to, .. }, Fact::VoteReceived { from, .. }) => {
                is(*to, read.host) && is(*from, sent.host)
            }
            _ => false,
        }
    }

    /// For each two nodes that the cue points at and that have no other arrow, shows that one waits
    /// for the other, or else their latest PING.
    fn pointed_pings(&self, cue: &Cue, arrows: &[Arrow]) -> Vec<Arrow> {
        let mut pings = Vec::new();
        for pointer in &cue.pointers {
            let Pointer::Arrow(a, b) = pointer else { continue };
            if let Some(a) = self.host_named(a)
                && let Some(b) = self.host_named(b)
                && self.is_node(a)
                && self.is_node(b)
                && !arrows.iter().any(|arrow| arrow.leads(a, b) || arrow.leads(b, a))
            {
                pings.extend(self.ping_between(a, b));
            }
        }
        pings
    }

    fn ping_between(&self, a: usize, b: usize) -> Option<Arrow> {
        let directions = [(a, b), (b, a)];
        for (from, to) in directions {
            if self.silence(from, to).is_some_and(|silence| is_worrying(&silence)) {
                let label = tr!(self.lang, "no reply", "没有响应");
                return Some(broken_link(from, to, label, Ink::Warn));
            }
        }
        let (latest, _) = self.beats().rfind(|(packet, kind)| {
            *kind == Kind::Ping && directions.contains(&(packet.from.index(), packet.to.index()))
        })?;
        Some(packet_arrow(latest))
    }
}

fn is_about_messages(pointer: &Pointer) -> bool {
    matches!(pointer, Pointer::Arrow(..) | Pointer::Gossip(_) | Pointer::Hello | Pointer::Majority)
}

/// Messages that the text points at displace the others. Any message between nodes, and the
/// heartbeat, displaces the plain links to replicas, which their boxes tell anyway.
fn keep_to_the_subject(arrows: &mut Vec<Arrow>, cue: &Cue, nodes: usize) {
    let has_subject = cue.heartbeat().is_some() || arrows.iter().any(|arrow| arrow.lit);
    arrows.retain(|it| it.lit || it.kind != ArrowKind::Message || !has_subject);
    let has_messages = arrows.iter().any(|it| it.kind == ArrowKind::Message && it.from < nodes);
    if has_messages || cue.heartbeat().is_some() {
        arrows.retain(|it| it.lit || it.kind != ArrowKind::Replication || !it.label.is_empty());
    }
}

impl Arrow {
    fn leads(&self, from: usize, to: usize) -> bool {
        self.from == from && self.to == to
    }
}

pub(super) fn arrow(from: usize, to: usize, kind: ArrowKind, ink: Ink) -> Arrow {
    Arrow { from, to, kind, label: String::new(), ink, broken: false, way: None, lit: false }
}

pub(super) fn message(from: usize, to: usize, label: impl Into<String>, ink: Ink) -> Arrow {
    Arrow { label: label.into(), ..arrow(from, to, ArrowKind::Message, ink) }
}

fn broken_link(from: usize, to: usize, label: String, ink: Ink) -> Arrow {
    Arrow { label, broken: true, ..arrow(from, to, ArrowKind::Cut, ink) }
}
