//! What each sentinel thinks of its master, and whom it has voted for.

use super::timers::{PING_OVERDUE_AFTER, fill};
use super::{Actor, ActorKind, Cue, Phrase, Scene, format_clock};
use crate::player::ink::Ink;
use engine::base::{Dur, Id, Localized, localized, tr};
use engine::world::probe::sentinels::{GroupView, SentinelView};

const NO_VOTE: Localized = localized("no vote", "未投票");

/// What a sentinel thinks of its master.
#[derive(Clone, Copy)]
enum MasterVerdict {
    /// The sentinel is in TILT mode, and judges nothing.
    Tilt,
    Odown,
    Sdown,
    SilentFor(Dur),
    Up,
}

/// The part that a sentinel has in an election or, if there is none, how many peers it knows.
enum ElectionPart<'a> {
    Leader,
    VotedForItself(&'a str),
    VotedFor(&'a str),
    NoVote,
    /// Through a wrong configuration, the sentinel is one of its own peers.
    KnowsItselfAmong(usize),
    Knows(usize),
}

impl<'a> ElectionPart<'a> {
    fn of(view: &SentinelView, group: &'a GroupView) -> ElectionPart<'a> {
        if is_leading(group) {
            return ElectionPart::Leader;
        }
        let peers = &group.sentinels;
        match &group.leader {
            Some(leader) if *leader == view.name => ElectionPart::VotedForItself(leader),
            Some(leader) => ElectionPart::VotedFor(leader),
            None if group.master.s_down => ElectionPart::NoVote,
            None if peers.iter().any(|peer| peer.name == view.name) => {
                ElectionPart::KnowsItselfAmong(peers.len())
            }
            None => ElectionPart::Knows(peers.len()),
        }
    }
}

impl Scene<'_> {
    pub(super) fn sentinel_actors(&self, cue: &Cue) -> Vec<Actor> {
        self.world.sentinel_views().iter().map(|view| self.sentinel_actor(view, cue)).collect()
    }

    fn sentinel_actor(&self, view: &SentinelView, cue: &Cue) -> Actor {
        let node = view.host.index();
        if !self.is_responsive(node) {
            return self.silent_sentinel(node, cue);
        }
        let actor = Actor {
            role: tr!("sentinel", "哨兵"),
            ..self.bare_actor(node, ActorKind::Sentinel, cue)
        };
        let Some(group) = main_group(view) else {
            let line = Phrase::new(tr!("no master", "未监控"), Ink::Faint);
            return Actor { state: Some(line.clone()), lines: vec![line], ..actor };
        };
        let verdict = self.master_verdict(view, group);
        let opinion = self.describe_master_verdict(verdict, &group.master.name);
        let state = match verdict {
            MasterVerdict::Up => None,
            _ => opinion.forms.last().map(|shortest| Phrase::new(shortest, opinion.ink)),
        };
        let part = ElectionPart::of(view, group);
        let is_part_news = match part {
            ElectionPart::Leader | ElectionPart::KnowsItselfAmong(_) => true,
            ElectionPart::VotedFor(_) | ElectionPart::VotedForItself(_) => group.master.s_down,
            ElectionPart::Knows(_) => state.is_none() && actor.lit,
            ElectionPart::NoVote => false,
        };
        let mut lines = vec![opinion, self.describe_election_part(part)];
        if is_part_news && self.silence_timer(node, group).is_none() {
            lines.reverse();
        }
        Actor { lines, timer: self.silence_timer(node, group), state, ..actor }
    }

    fn silent_sentinel(&self, node: usize, cue: &Cue) -> Actor {
        let actor = self.silent_actor(node, cue);
        let text = tr!("cannot vote", "无法投票");
        let line = Phrase::new(text, Ink::Faint).or(NO_VOTE.get());
        Actor { lines: vec![line], state: Some(Phrase::new(&actor.role, actor.ink)), ..actor }
    }

    /// Returns how full a sentinel's timer for its master is, while that is silent.
    fn silence_timer(&self, sentinel: usize, group: &GroupView) -> Option<u32> {
        let master = &group.master;
        if master.s_down || master.silent <= PING_OVERDUE_AFTER {
            return None;
        }
        let left = self.silence(sentinel, self.host_named(&master.name)?)?.left;
        Some(fill(master.silent, master.silent + left))
    }

    fn master_verdict(&self, view: &SentinelView, group: &GroupView) -> MasterVerdict {
        let master = &group.master;
        if view.tilt {
            MasterVerdict::Tilt
        } else if master.o_down {
            MasterVerdict::Odown
        } else if master.s_down {
            MasterVerdict::Sdown
        } else if master.silent > PING_OVERDUE_AFTER {
            MasterVerdict::SilentFor(master.silent)
        } else {
            MasterVerdict::Up
        }
    }

    fn describe_master_verdict(&self, verdict: MasterVerdict, name: &str) -> Phrase {
        match verdict {
            MasterVerdict::Tilt => {
                let text = tr!("TILT: stands by", "TILT：暂不行动");
                Phrase::new(text, Ink::Warn).or("TILT")
            }
            MasterVerdict::Odown => Phrase::new(format!("{name} ODOWN"), Ink::Bad).or("ODOWN"),
            MasterVerdict::Sdown => Phrase::new(format!("{name} SDOWN"), Ink::Warn).or("SDOWN"),
            MasterVerdict::SilentFor(silence) => {
                let time = format_clock(silence.0 as i64);
                let forms = [
                    tr!("{name} silent for {time}", "{name} 已 {time} 无响应"),
                    tr!("{name} silent {time}", "{name} 无响应 {time}"),
                    tr!("{name} silent", "{name} 无响应"),
                ];
                Phrase::of(forms, Ink::Warn)
            }
            MasterVerdict::Up => {
                let forms = [
                    tr!("master {name} is up", "主节点 {name} 正常"),
                    tr!("{name} is up", "{name} 正常"),
                ];
                Phrase::of(forms, Ink::Text)
            }
        }
    }

    fn describe_election_part(&self, part: ElectionPart<'_>) -> Phrase {
        match part {
            ElectionPart::Leader => {
                let text = tr!("leads the failover", "主持故障转移");
                Phrase::new(text, Ink::Strong).or(tr!("leader", "领头"))
            }
            ElectionPart::VotedForItself(leader) => {
                let text = tr!("voted for itself", "投给了自己");
                Phrase::new(text, Ink::Strong).or(tr!("vote: {leader}", "投 {leader}"))
            }
            ElectionPart::VotedFor(leader) => self.vote_line(leader),
            ElectionPart::NoVote => Phrase::new(NO_VOTE.get(), Ink::Faint),
            ElectionPart::KnowsItselfAmong(known) => {
                let forms = [
                    tr!("knows {known}, one is itself", "认识 {known} 个，包括自己"),
                    tr!("knows itself", "认识自己"),
                ];
                Phrase::of(forms, Ink::Warn)
            }
            ElectionPart::Knows(1) => {
                let text = tr!("knows 1 other", "认识 1 个其他哨兵");
                Phrase::new(text, Ink::Faint).or(self.knows(1))
            }
            ElectionPart::Knows(known) => {
                let forms = [
                    tr!("knows {known} other sentinels", "认识 {known} 个其他哨兵"),
                    tr!("knows {known} others", "认识 {known} 个哨兵"),
                    self.knows(known),
                ];
                Phrase::of(forms, Ink::Faint)
            }
        }
    }
}

/// Returns the master that a sentinel finds down or, if there is none, its first.
pub(super) fn main_group(view: &SentinelView) -> Option<&GroupView> {
    view.groups.iter().find(|group| group.master.s_down).or(view.groups.first())
}

/// Whether the sentinel has won its election, and is carrying out the failover.
pub(super) fn is_leading(group: &GroupView) -> bool {
    group.in_failover && !group.waits.iter().any(|wait| wait.name == "election")
}
