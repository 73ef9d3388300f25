//! What each sentinel thinks of its master, and whom it has voted for.

use super::timers::PING_OVERDUE_AFTER;
use super::{Actor, ActorKind, Cue, Phrase, Scene, format_clock};
use crate::base::{Id, Localized, localized, tr};
use crate::player::panels::Ink;
use crate::world::probe::sentinels::{GroupView, SentinelView};

const NO_VOTE: Localized = localized("no vote", "未投票");

impl Scene<'_> {
    pub(super) fn sentinel_actors(&self, order: &[usize], cue: &Cue) -> Vec<Actor> {
        let mut views = self.world.sentinel_views();
        views.sort_by_key(|view| order.iter().position(|&node| node == view.host.index()));
        views.iter().map(|view| self.sentinel_actor(view, cue)).collect()
    }

    fn sentinel_actor(&self, view: &SentinelView, cue: &Cue) -> Actor {
        let node = view.host.index();
        if !self.is_responsive(node) {
            let mut actor = self.silent_actor(node, cue);
            actor.lines = vec![
                Phrase::new(tr!(self.lang, "cannot vote", "无法投票"), Ink::Faint)
                    .or(NO_VOTE.get(self.lang)),
            ];
            actor.state = Some(Phrase::new(&actor.role, actor.ink));
            return actor;
        }
        let lines = match main_group(view) {
            Some(group) if view.tilt => {
                let forms = [tr!(self.lang, "TILT: stands by", "TILT：暂不行动"), "TILT".into()];
                vec![Phrase::of(forms, Ink::Warn), self.sentinel_vote(view, group)]
            }
            Some(group) => {
                vec![self.sentinel_opinion(node, group), self.sentinel_vote(view, group)]
            }
            None => vec![Phrase::new(tr!(self.lang, "no master", "未监控"), Ink::Faint)],
        };
        let role = tr!(self.lang, "sentinel", "哨兵");
        let timer = main_group(view).and_then(|group| self.silence_timer(node, group));
        let state = lines
            .first()
            .filter(|opinion| opinion.ink != Ink::Text)
            .map(|opinion| Phrase::new(&opinion.forms[opinion.forms.len() - 1], opinion.ink));
        Actor {
            role,
            ink: Ink::Paused,
            lines,
            timer,
            state,
            ..self.bare_actor(node, ActorKind::Sentinel, cue)
        }
    }

    /// Returns how full a sentinel's timer for its master is, while that is silent.
    fn silence_timer(&self, sentinel: usize, group: &GroupView) -> Option<u32> {
        let master = &group.master;
        if master.s_down || master.silent <= PING_OVERDUE_AFTER {
            return None;
        }
        Some(self.timer(sentinel, self.host_named(&master.name)?)?.fill)
    }

    fn sentinel_opinion(&self, sentinel: usize, group: &GroupView) -> Phrase {
        let master = &group.master;
        let name = &master.name;
        let first = self.host_named(name).and_then(|master| self.first_to_suspect(master));
        if master.o_down {
            Phrase::new(format!("{name} ODOWN"), Ink::Bad).or("ODOWN")
        } else if master.s_down && first == Some(sentinel) {
            let text = tr!(self.lang, "{name} SDOWN, the first", "{name} SDOWN，最先");
            Phrase::new(text, Ink::Warn).or(format!("{name} SDOWN")).or("SDOWN")
        } else if master.s_down {
            Phrase::new(format!("{name} SDOWN"), Ink::Warn).or("SDOWN")
        } else if master.silent > PING_OVERDUE_AFTER {
            let time = format_clock(master.silent.0 as i64);
            let forms = [
                tr!(self.lang, "{name} silent for {time}", "{name} 已 {time} 无响应"),
                tr!(self.lang, "{name} silent {time}", "{name} 沉默 {time}"),
                tr!(self.lang, "{name} silent", "{name} 无响应"),
            ];
            Phrase::of(forms, Ink::Warn)
        } else {
            let forms = [
                tr!(self.lang, "master {name} is up", "主节点 {name} 正常"),
                tr!(self.lang, "{name} is up", "{name} 正常"),
            ];
            Phrase::of(forms, Ink::Text)
        }
    }

    fn sentinel_vote(&self, view: &SentinelView, group: &GroupView) -> Phrase {
        if is_leading(group) {
            let forms = [
                tr!(self.lang, "leads the failover", "主持故障转移"),
                tr!(self.lang, "leader", "领头"),
            ];
            return Phrase::of(forms, Ink::Accent);
        }
        match &group.leader {
            Some(leader) if *leader == view.name => {
                let forms = [
                    tr!(self.lang, "voted for itself", "投给了自己"),
                    tr!(self.lang, "vote: {leader}", "投 {leader}"),
                ];
                Phrase::of(forms, Ink::Good)
            }
            Some(leader) => self.vote_line(leader),
            None if group.master.s_down => Phrase::new(NO_VOTE.get(self.lang), Ink::Faint),
            None if group.sentinels.iter().any(|peer| peer.name == view.name) => {
                let known = group.sentinels.len();
                let forms = [
                    tr!(self.lang, "knows {known}, one is itself", "认识 {known} 个，包括自己"),
                    tr!(self.lang, "knows itself", "认识自己"),
                ];
                Phrase::of(forms, Ink::Warn)
            }
            None => self.known_sentinels_line(group.sentinels.len()),
        }
    }

    fn known_sentinels_line(&self, known: usize) -> Phrase {
        let line = if known == 1 {
            Phrase::new(tr!(self.lang, "knows 1 other", "认识 1 个其他哨兵"), Ink::Faint)
        } else {
            let forms = [
                tr!(self.lang, "knows {known} other sentinels", "认识 {known} 个其他哨兵"),
                tr!(self.lang, "knows {known} others", "认识 {known} 个哨兵"),
            ];
            Phrase::of(forms, Ink::Faint)
        };
        line.or(self.knows(known))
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
