//! Links and messages between hosts.

use super::list::packet_arrow;
use super::subject::Subject;
use super::timeline::Message;
use super::timers::{fill, is_worrying};
use super::{Arrow, ArrowKind, Cue, Scene, map::MovingSlot};
use crate::player::ink::Ink;
use engine::base::{Dur, Id, tr};
use engine::redis::bus::packet::Kind;
use scenario::Pointer;

/// How long a message that has changed something stays on the stage.
pub(super) const NEWS_SHOWN: Dur = Dur::ms(800);
/// How long a dot takes from one end of a link to the other.
pub(super) const DOT_TRAVEL_TIME: Dur = Dur::ms(600);

/// More arrows of a failover would hide the picture.
const MAX_MESSAGES: usize = 3;

impl Scene<'_> {
    /// Returns all arrows. Between two hosts, a cut or a message hides the plain link.
    pub(super) fn arrows(&self, cue: &Cue, subject: &Subject) -> Vec<Arrow> {
        let mut arrows = self.replication_arrows();
        for cut in self.cut_arrows() {
            let ends = [cut.from, cut.to];
            arrows.retain(|link| !(ends.contains(&link.from) && ends.contains(&link.to)));
            arrows.push(cut);
        }
        let of_failover = self.failover_arrows();
        if of_failover.is_empty() {
            arrows.extend(self.command_arrows());
        }
        if subject.transcript.is_empty() && !cue.has(&Pointer::CommandWrite) {
            arrows.retain(|arrow| arrow.from != self.operator());
        }
        for MovingSlot { slot, from, to } in self.moving_slots() {
            let label = tr!("slot {slot}", "槽 {slot}");
            arrows.push(message(from, to, label, Ink::Warn));
        }
        if cue.pointers.is_empty() || cue.pointers.iter().any(is_about_messages) {
            let has_others = of_failover.is_empty() || cue.has(&Pointer::Hello);
            arrows.extend(of_failover);
            if has_others {
                arrows.extend(self.discovery_arrows(cue));
                arrows.extend(self.sentinel_messages(cue));
            }
        }
        for arrow in self.listed_arrow(cue).into_iter().chain(self.pointed_arrows(cue, &arrows)) {
            arrows.retain(|other| !other.leads(arrow.from, arrow.to));
            arrows.push(arrow);
        }
        for arrow in &mut arrows {
            arrow.lit |= self.is_pointed_at(arrow, cue);
        }
        // Messages that the text points at displace the others.
        let has_subject = cue.heartbeat().is_some() || arrows.iter().any(|arrow| arrow.lit);
        arrows.retain(|it| it.lit || it.kind != ArrowKind::Message || !has_subject);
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

    fn link(&self, from: usize, to: usize, kind: ArrowKind, ink: Ink) -> Arrow {
        let is_up = |host: usize| !self.is_node(host) || self.is_responsive(host);
        if is_up(from) && is_up(to) && !self.is_cut(from, to) {
            Arrow::new(from, to, kind, ink)
        } else {
            Arrow { broken: true, ..Arrow::new(from, to, kind, Ink::Bad) }
        }
    }

    fn replication_arrows(&self) -> Vec<Arrow> {
        let mut arrows = Vec::new();
        for replica in self.node_hosts() {
            if self.successor(replica).is_some() && !self.is_responsive(replica) {
                continue;
            }
            let Some(master) = self.master_of(replica) else { continue };
            let mut link = self.link(master, replica, ArrowKind::Replication, self.colour(master));
            if let Some(bytes) = self.lasting_lag(replica) {
                link.label = self.lag_text(bytes);
                link.ink = if link.broken { Ink::Bad } else { Ink::Warn };
            } else if let Some(write) = self.travelling_write()
                && self.holders().contains(&replica)
            {
                link.label = write;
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
                let label = tr!("cut", "断开");
                arrows.push(broken_link(from, to, label, Ink::Bad));
            }
        }
        arrows
    }

    /// Returns the messages of the failover that are on their way, or else the latest to arrive in
    /// this phase.
    fn failover_arrows(&self) -> Vec<Arrow> {
        let Some(story) = self.story().filter(|story| self.is_open(&story.attempt)) else {
            return Vec::new();
        };
        let now = self.now();
        let sent = || story.messages.iter().filter(|it| it.sent <= now && story.involves(it.to));
        let mut shown = Vec::from_iter(sent().filter(|it| it.arrives > now));
        // A report is known only once it has arrived, so it stays beside the messages it causes.
        let latest = sent().rfind(|it| (self.ago(self.message_time)..=now).contains(&it.arrives));
        if let Some(latest) = latest.filter(|it| shown.is_empty() || it.sent == it.arrives) {
            shown.insert(0, latest);
        }
        shown.into_iter().take(MAX_MESSAGES).map(|it| self.message_arrow(it)).collect()
    }

    fn message_arrow(&self, sent: &Message) -> Arrow {
        let way = if self.now() < sent.arrives {
            Some(fill(self.now().since(sent.sent), sent.arrives.since(sent.sent)))
        } else if sent.sent == sent.arrives {
            self.way_after(self.now().since(sent.arrives))
        } else {
            None
        };
        Arrow { way, ..message(sent.from, sent.to, &sent.label.text, sent.label.ink) }
    }

    /// Returns what passes between each two hosts that the cue points at, if they have no arrow.
    fn pointed_arrows(&self, cue: &Cue, arrows: &[Arrow]) -> Vec<Arrow> {
        let mut pointed = Vec::new();
        for pointer in &cue.pointers {
            let Pointer::Arrow(a, b) = pointer else { continue };
            let Some((a, b)) = self.host_named(a).zip(self.host_named(b)) else { continue };
            if !arrows.iter().any(|arrow| arrow.leads(a, b) || arrow.leads(b, a)) {
                pointed.extend(self.arrow_between(a, b));
            }
        }
        pointed
    }

    /// Returns the writes of a client, or the latest message of a failover, or else a PING.
    fn arrow_between(&self, a: usize, b: usize) -> Option<Arrow> {
        let (node, other) = (a.min(b), a.max(b));
        if !self.is_node(other) {
            let is_target = self.write_targets(other).contains(&node);
            return is_target.then(|| self.link(other, node, ArrowKind::Link, Ink::Text));
        }
        let messages = self.story().into_iter().flat_map(|story| &story.messages);
        let recent = |it: &&Message| it.sent <= self.now() && it.arrives >= self.ago(NEWS_SHOWN);
        let latest =
            messages.filter(recent).rfind(|it| [(a, b), (b, a)].contains(&(it.from, it.to)));
        latest.map(|it| self.message_arrow(it)).or_else(|| self.ping_between(a, b))
    }

    fn ping_between(&self, a: usize, b: usize) -> Option<Arrow> {
        let directions = [(a, b), (b, a)];
        for (from, to) in directions {
            if self.silence(from, to).is_some_and(|silence| is_worrying(&silence)) {
                let label = tr!("no reply", "没有响应");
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

impl Arrow {
    pub fn new(from: usize, to: usize, kind: ArrowKind, ink: Ink) -> Arrow {
        Arrow { from, to, kind, label: String::new(), ink, broken: false, way: None, lit: false }
    }

    pub fn leads(&self, from: usize, to: usize) -> bool {
        self.from == from && self.to == to
    }
}

pub(super) fn message(from: usize, to: usize, label: impl Into<String>, ink: Ink) -> Arrow {
    Arrow { label: label.into(), ..Arrow::new(from, to, ArrowKind::Message, ink) }
}

fn broken_link(from: usize, to: usize, label: String, ink: Ink) -> Arrow {
    Arrow { label, broken: true, ..Arrow::new(from, to, ArrowKind::Cut, ink) }
}
