//! Links and messages between hosts.

use super::packet::packet_arrow;
use super::timers::{fill, is_worrying};
use super::{Arrow, ArrowKind, Cue, FULL_LENGTH, Scene, map::MovingSlot, pace::MAX_FLIGHT};
use crate::base::{Dur, Id, SimTime, tr};
use crate::player::panels::Ink;
use crate::redis::bus::packet::Kind;
use crate::scenario::lesson::pointer::Pointer;
use crate::trace::{Event, Fact, HostId, NodeId};

/// How long a command or a redirection stays on the stage.
pub(super) const COMMAND_SHOWN: Dur = Dur::secs(2);
/// How long a message that has changed something stays on the stage.
pub(super) const NEWS_SHOWN: Dur = Dur::ms(800);
/// How long a dot takes from one end of a link to the other.
const DOT_TRAVEL_TIME: Dur = Dur::ms(600);

/// A request that a node has sent on to another.
pub(super) struct Redirection {
    pub client: usize,
    pub from: usize,
    pub to: usize,
    /// `MOVED` or `ASK`.
    pub word: &'static str,
    at: SimTime,
    /// Whether the client has sent the request again.
    pub is_retried: bool,
}

/// A command of the operator that a node has answered.
#[derive(Clone, Copy)]
struct AnsweredCommand<'a> {
    node: usize,
    text: &'a str,
    reply: &'a str,
    at: SimTime,
}

pub(super) fn arrow(from: usize, to: usize, kind: ArrowKind, ink: Ink) -> Arrow {
    Arrow { from, to, kind, label: String::new(), ink, broken: false, way: None, lit: false }
}

pub(super) fn message(from: usize, to: usize, label: impl Into<String>, ink: Ink) -> Arrow {
    Arrow { label: label.into(), ..arrow(from, to, ArrowKind::Message, ink) }
}

impl Scene<'_> {
    pub(super) fn arrows(&self, cue: &Cue) -> Vec<Arrow> {
        let mut arrows = self.replication_arrows();
        for cut in self.cut_arrows() {
            let ends = [cut.from, cut.to];
            arrows.retain(|link| !ends.contains(&link.from) || !ends.contains(&link.to));
            arrows.push(cut);
        }
        if self.vote_in_progress().is_none() {
            arrows.extend(self.command_arrows());
        }
        for MovingSlot { slot, from, to } in self.moving_slots() {
            let label = tr!(self.lang, "slot {slot}", "槽 {slot}");
            arrows.push(message(from, to, label, Ink::Accent));
        }
        arrows.extend(self.cluster_messages(cue));
        arrows.extend(self.sentinel_messages(cue));
        for arrow in self.picked_arrow(cue).into_iter().chain(self.pointed_pings(cue, &arrows)) {
            arrows.retain(|other| (other.from, other.to) != (arrow.from, arrow.to));
            arrows.push(arrow);
        }
        for traffic in self.traffic_arrows() {
            if !arrows.iter().any(|other| (other.from, other.to) == (traffic.from, traffic.to)) {
                arrows.push(traffic);
            }
        }
        for arrow in &mut arrows {
            let from = self.name(arrow.from);
            let to = self.name(arrow.to);
            arrow.lit |= cue.pointers.iter().any(|pointer| match pointer {
                Pointer::Arrow(a, b) => a == from && b == to || a == to && b == from,
                Pointer::Wall => arrow.kind == ArrowKind::Cut,
                _ => false,
            });
        }
        arrows
    }

    /// Returns the position of a message that was sent some time ago, while it is seen to travel.
    pub(super) fn way_after(&self, passed: Dur) -> Option<u32> {
        (passed < self.message_time).then(|| fill(passed, self.message_time))
    }

    /// Returns the position of a dot that keeps flowing along a link.
    fn dot_position(&self) -> u32 {
        (self.now().0 % DOT_TRAVEL_TIME.0 * u64::from(FULL_LENGTH) / DOT_TRAVEL_TIME.0) as u32
    }

    fn link(&self, from: usize, to: usize, kind: ArrowKind, works: bool, ink: Ink) -> Arrow {
        if works && !self.is_cut(from, to) {
            Arrow { way: Some(self.dot_position()), ..arrow(from, to, kind, ink) }
        } else {
            Arrow { broken: true, ..arrow(from, to, kind, Ink::Bad) }
        }
    }

    fn traffic_arrows(&self) -> Vec<Arrow> {
        let mut arrows = Vec::new();
        for client in self.client_hosts() {
            for node in self.write_targets(client) {
                arrows.push(self.link(
                    client,
                    node,
                    ArrowKind::Traffic,
                    self.is_responsive(node),
                    Ink::Faint,
                ));
            }
        }
        arrows
    }

    fn replication_arrows(&self) -> Vec<Arrow> {
        let mut arrows = Vec::new();
        for replica in 0..self.node_count() {
            if self.successor(replica).is_some() && !self.is_responsive(replica) {
                continue;
            }
            let Some(master) = self.master_of(replica) else { continue };
            let works = self.is_responsive(master) && self.is_responsive(replica);
            let mut link =
                self.link(master, replica, ArrowKind::Replication, works, self.colour(master));
            if self.world.plan.clients.is_empty() || self.node(replica).link != Some(true) {
                link.way = None;
            }
            if let Some(behind) = self.lag_text(replica) {
                link.label = behind;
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
                self.sides.iter().any(|side| side.contains(&from) && side.contains(&to));
            let is_drawn = arrows.iter().any(|arrow| (arrow.to, arrow.from) == (from, to));
            let runs = |node: usize| node < self.node_count() && self.node(node).process.runs();
            if runs(from) && runs(to) && is_same_side && !is_drawn {
                let label = tr!(self.lang, "cut", "断开");
                arrows.push(Arrow {
                    label,
                    broken: true,
                    ..arrow(from, to, ArrowKind::Cut, Ink::Bad)
                });
            }
        }
        arrows
    }

    // ---- commands and redirections --------------------------------------------------------------

    /// Returns the operator's recent commands, the latest first.
    fn recent_commands(&self) -> impl Iterator<Item = AnsweredCommand<'_>> {
        let events = self.events_since(self.ago(COMMAND_SHOWN)).iter().rev();
        events.filter_map(|event| match &event.fact {
            Fact::Command { text, reply } if event.host.index() < self.node_count() => {
                Some(AnsweredCommand { node: event.host.index(), text, reply, at: event.at })
            }
            _ => None,
        })
    }

    /// Returns the latest redirection of the operator and of each client, if it is recent.
    pub(super) fn redirections(&self) -> Vec<Redirection> {
        let mut bounces: Vec<Redirection> = self.operator_redirection().into_iter().collect();
        for client in self.client_hosts() {
            bounces.extend(self.client_redirection(client));
        }
        bounces
    }

    fn operator_redirection(&self) -> Option<Redirection> {
        let mut commands =
            self.recent_commands().filter(|command| !command.text.eq_ignore_ascii_case("ASKING"));
        let last = commands.next()?;
        let before = commands.next().filter(|before| before.text == last.text);
        let bounce = |command: AnsweredCommand<'_>| {
            let mut words = command.reply.strip_prefix("(error) ")?.split(' ');
            let first = words.next()?;
            let word = ["MOVED", "ASK"].into_iter().find(|word| *word == first)?;
            let to = self.node_at(words.next_back()?)?;
            Some(Redirection {
                client: self.operator(),
                from: command.node,
                to,
                word,
                at: command.at,
                is_retried: to == last.node,
            })
        };
        bounce(last).or_else(|| bounce(before?))
    }

    fn client_redirection(&self, client: usize) -> Option<Redirection> {
        let app = self.world.client(HostId::new(client))?.app()?;
        let redirect = app.last_redirect?;
        let passed =
            self.world.hosts[HostId::new(client)].clock.read(self.now()).since(redirect.at);
        if passed > COMMAND_SHOWN {
            return None;
        }
        Some(Redirection {
            client,
            from: self.host_in_map(app, redirect.from)?,
            to: self.host_in_map(app, redirect.to)?,
            word: if redirect.is_ask { "ASK" } else { "MOVED" },
            at: self.ago(passed),
            is_retried: true,
        })
    }

    /// Draws each bounce as two arrows, along which a dot goes there, back and on.
    fn command_arrows(&self) -> Vec<Arrow> {
        let bounces = self.redirections();
        let mut arrows = Vec::new();
        for bounce in &bounces {
            let word = bounce.word;
            let refusal = tr!(self.lang, "gets {word}", "收到 {word}");
            let mut first = message(bounce.client, bounce.from, refusal, Ink::Warn);
            let again = tr!(self.lang, "again", "重发");
            let mut second = message(bounce.client, bounce.to, again, Ink::Good);
            let way =
                (self.now().since(bounce.at).0 * u64::from(FULL_LENGTH) / DOT_TRAVEL_TIME.0) as u32;
            match way / FULL_LENGTH {
                0 => first.way = Some(way),
                1 => first.way = Some(2 * FULL_LENGTH - way),
                2 => second.way = Some(way - 2 * FULL_LENGTH),
                _ => {}
            }
            if bounce.is_retried {
                arrows.push(second);
            }
            arrows.push(first);
        }
        if bounces.iter().all(|bounce| bounce.client != self.operator())
            && let Some(command) = self.recent_commands().next()
        {
            let is_write =
                self.followed_write().is_some_and(|write| write.is_sent_as(command.text));
            let label =
                if is_write { self.travelling_write().unwrap_or_default() } else { String::new() };
            let passed = self.now().since(command.at);
            let way = (passed < DOT_TRAVEL_TIME).then(|| fill(passed, DOT_TRAVEL_TIME));
            arrows
                .push(Arrow { way, ..message(self.operator(), command.node, label, Ink::Accent) });
        }
        arrows
    }

    // ---- the cluster bus ------------------------------------------------------------------------

    /// Returns the messages that explain the moment: a vote, or else a suspicion and its verdict,
    /// or else other news.
    fn cluster_messages(&self, cue: &Cue) -> Vec<Arrow> {
        let mut arrows = self.vote_arrows();
        if !arrows.is_empty() || self.vote_in_progress().is_some() {
            return arrows;
        }
        if let Some(suspicion) = self.suspicion(cue) {
            arrows = self.report_arrows(&suspicion);
            arrows.extend(self.fail_arrows(&suspicion));
        }
        arrows.extend(self.claim_arrows());
        if arrows.is_empty() { self.discovery_arrows(cue) } else { arrows }
    }

    /// Returns the vote requests and the votes that are on their way. In slow motion, they are seen
    /// for as long as they really take.
    fn vote_arrows(&self) -> Vec<Arrow> {
        let record = self.timeline.record();
        let first = record.partition_point(|e| e.at < self.ago(MAX_FLIGHT));
        let mut arrows = Vec::new();
        for (index, sent) in record.iter().enumerate().skip(first) {
            if sent.at > self.now() {
                break;
            }
            let (label, ink) = match sent.fact {
                Fact::ElectionStarted { epoch, .. } => {
                    (tr!(self.lang, "vote? epoch {epoch}", "投我？纪元 {epoch}"), Ink::Accent)
                }
                Fact::VoteGranted { .. } => (tr!(self.lang, "yes", "同意"), Ink::Good),
                _ => continue,
            };
            let later = record[index + 1..].iter().take_while(|e| e.at <= sent.at + MAX_FLIGHT);
            for read in later.filter(|read| read.at > self.now() && self.is_receipt(sent, read)) {
                let way = Some(fill(self.now().since(sent.at), read.at.since(sent.at)));
                let arrow = message(sent.host.index(), read.host.index(), &label, ink);
                arrows.push(Arrow { way, ..arrow });
            }
        }
        // A vote answers its request.
        let votes: Vec<(usize, usize)> = arrows
            .iter()
            .filter(|arrow| arrow.ink == Ink::Good)
            .map(|vote| (vote.to, vote.from))
            .collect();
        arrows.retain(|arrow| !votes.contains(&(arrow.from, arrow.to)));
        arrows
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
            let Some((a, b)) = self.host_named(a).zip(self.host_named(b)) else { continue };
            let joins = |from: usize, to: usize| (from, to) == (a, b) || (from, to) == (b, a);
            if a.max(b) >= self.node_count() || arrows.iter().any(|it| joins(it.from, it.to)) {
                continue;
            }
            let waits = |&(node, peer): &(usize, usize)| {
                self.silence(node, peer).is_some_and(|silence| is_worrying(&silence))
            };
            if let Some((from, to)) = [(a, b), (b, a)].into_iter().find(waits) {
                let label = tr!(self.lang, "no reply", "没有响应");
                pings.push(Arrow {
                    label,
                    broken: true,
                    ..arrow(from, to, ArrowKind::Cut, Ink::Warn)
                });
                continue;
            }
            let latest = self.beats().rfind(|(packet, kind)| {
                *kind == Kind::Ping && joins(packet.from.index(), packet.to.index())
            });
            pings.extend(latest.map(|(packet, _)| packet_arrow(packet)));
        }
        pings
    }
}
