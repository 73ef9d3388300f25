//! The messages of sentinels: PINGs, hellos and votes.

use super::actors::main_group;
use super::arrows::{NEWS_SHOWN, message};
use super::{Arrow, Cue, Scene, timers::PING_OVERDUE_AFTER};
use crate::base::{Id, localized, tr};
use crate::player::panels::Ink;
use crate::redis::Addr;
use crate::scenario::lesson::pointer::Pointer;
use crate::trace::Fact;
use crate::trace::sentinel::Kind;
use crate::world::probe::sentinels::SentinelView;

impl Scene<'_> {
    /// Returns the votes or else the hellos that bring news. Otherwise, sentinels only watch, which
    /// gives way to a command.
    pub(super) fn sentinel_messages(&self, cue: &Cue, has_command: bool) -> Vec<Arrow> {
        let mut views = self.world.sentinel_views();
        views.retain(|view| self.is_responsive(view.host.index()));
        let mut arrows = self.sentinel_votes(&views);
        if arrows.is_empty() && !cue.has(&Pointer::Hello) {
            arrows = self.news_by_hello();
        }
        if arrows.is_empty() && (!has_command || cue.has(&Pointer::Hello)) {
            arrows.extend(views.iter().filter_map(|view| self.regular_message(view, cue)));
        }
        arrows
    }

    /// Returns an arrow from each sentinel to the one it has voted for, while that one is at work.
    fn sentinel_votes(&self, views: &[SentinelView]) -> Vec<Arrow> {
        let mut arrows = Vec::new();
        for voter in views {
            let Some(leader) = main_group(voter).and_then(|group| group.leader.as_ref()) else {
                continue;
            };
            let Some(leader) = views.iter().find(|view| view.name == *leader) else { continue };
            if leader.host != voter.host
                && main_group(leader).is_some_and(|group| group.in_failover)
            {
                let label = tr!(self.lang, "vote", "投票");
                arrows.push(message(voter.host.index(), leader.host.index(), label, Ink::Good));
            }
        }
        arrows
    }

    /// Returns the hellos of one sentinel from which others have just learned of it, or of a new
    /// master.
    fn news_by_hello(&self) -> Vec<Arrow> {
        let mut arrows: Vec<Arrow> = Vec::new();
        for event in self.events_since(self.ago(NEWS_SHOWN).max(self.formed_at())) {
            let Fact::Sentinel(news) = &event.fact else { continue };
            let Some(about) = &news.about else { continue };
            let address = Addr { ip: about.at.address(), port: about.at.port };
            let Some(sender) = self.world.host_at(address).map(|host| host.index()) else {
                continue;
            };
            let text = match news.event {
                Kind::Sentinel => localized("hello: I exist", "hello：我在这里"),
                Kind::ConfigUpdate => localized("hello: new master", "hello：新主节点"),
                _ => continue,
            };
            let hearer = event.host.index();
            if sender != hearer && arrows.first().is_none_or(|first| first.from == sender) {
                let way = self.way_after(self.now().since(event.at));
                let label = text.get(self.lang).to_string();
                arrows.push(Arrow { way, ..message(sender, hearer, label, Ink::Accent) });
            }
        }
        arrows
    }

    /// Returns a sentinel's PING to its master, or its hello if the cue points at that.
    fn regular_message(&self, view: &SentinelView, cue: &Cue) -> Option<Arrow> {
        let group = main_group(view)?;
        let from = view.host.index();
        let to = self.host_named(&group.master.name)?;
        let signals = self.world.signals(view.host, &group.name)?;
        if cue.has(&Pointer::Hello) {
            let way = self.way_after(signals.hello);
            return Some(Arrow { way, lit: true, ..message(from, to, "hello", Ink::Accent) });
        }
        if group.master.silent > PING_OVERDUE_AFTER {
            return Some(Arrow { broken: true, ..message(from, to, "PING", Ink::Warn) });
        }
        let way = signals.ping.and_then(|ago| self.way_after(ago));
        Some(Arrow { way, ..message(from, to, "PING", Ink::Faint) })
    }
}
