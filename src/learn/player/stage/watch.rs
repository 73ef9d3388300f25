//! The messages of sentinels: hellos, orders to replicas, and the questions of clients.

use super::arrows::{NEWS_SHOWN, message};
use super::sentinels::main_group;
use super::{Arrow, Cue, Scene};
use crate::player::ink::Ink;
use engine::base::{Id, localized, tr};
use engine::redis::{Addr, Message};
use engine::world::probe::lanes::HelloNews;
use engine::world::probe::sentinels::SentinelView;
use scenario::Pointer;

impl Scene<'_> {
    /// Returns the orders and questions that follow an election, or else the hellos with news.
    pub(super) fn sentinel_messages(&self, cue: &Cue) -> Vec<Arrow> {
        let mut views = self.world.sentinel_views();
        views.retain(|view| self.is_responsive(view.host.index()));
        let orders = self.orders();
        if !orders.is_empty() {
            return orders.into_iter().chain(self.questions_of_clients()).collect();
        }
        if cue.has(&Pointer::Hello) {
            return views.iter().filter_map(|view| self.regular_hello(view)).collect();
        }
        self.news_by_hello()
    }

    /// Returns the latest REPLICAOF that each server has just got from a sentinel.
    fn orders(&self) -> Vec<Arrow> {
        let mut arrows: Vec<Arrow> = Vec::new();
        for packet in self.world.tapped().rev() {
            let Message::Request(words) = &packet.message else { continue };
            // Sentinels still use the old name of the command.
            let [command, host, port] = &words[..] else { continue };
            let to = packet.to.index();
            if *command != b"SLAVEOF" || arrows.iter().any(|arrow| arrow.to == to) {
                continue;
            }
            let order = message(packet.from.index(), to, self.order_label(host, port), Ink::Accent);
            arrows.push(Arrow { broken: packet.arrives.is_none(), ..order });
        }
        arrows
    }

    /// Replaces the address by the name of its node, if it has one. `NO ONE` stays as it is.
    fn order_label(&self, host: &[u8], port: &[u8]) -> String {
        let host = String::from_utf8_lossy(host);
        let port = String::from_utf8_lossy(port);
        match self.node_at(&format!("{host}:{port}")) {
            Some(master) => format!("REPLICAOF {}", self.name(master)),
            None => format!("REPLICAOF {host} {port}"),
        }
    }

    /// Returns the latest request with which each client has asked a sentinel for the master.
    fn questions_of_clients(&self) -> Vec<Arrow> {
        let mut arrows = Vec::new();
        for client in self.client_hosts() {
            let question = self.world.tapped().rfind(|packet| {
                let Message::Request(words) = &packet.message else { return false };
                packet.from.index() == client && words[0].eq_ignore_ascii_case(b"SENTINEL")
            });
            let label = tr!("master?", "谁是主节点？");
            arrows.extend(question.map(|it| message(client, it.to.index(), label, Ink::Accent)));
        }
        arrows
    }

    /// Returns the hellos of one sentinel from which others have just learned of it, or of a new
    /// master.
    fn news_by_hello(&self) -> Vec<Arrow> {
        let mut arrows: Vec<Arrow> = Vec::new();
        let shown = self.ago(NEWS_SHOWN).max(self.formed_at())..=self.now();
        for hello in self.lanes.hellos.iter().filter(|hello| shown.contains(&hello.at)) {
            let Some(sender) = self.world.host_at(Addr::from(hello.from)).map(|it| it.index())
            else {
                continue;
            };
            let text = match hello.news {
                HelloNews::NewSentinel => localized("hello: I exist", "hello：我在这里"),
                HelloNews::NewMaster => localized("hello: new master", "hello：新主节点"),
            };
            let hearer = hello.to.index();
            if sender != hearer && arrows.first().is_none_or(|first| first.from == sender) {
                let way = self.way_after(self.now().since(hello.at));
                let label = text.get().to_string();
                arrows.push(Arrow { way, ..message(sender, hearer, label, Ink::Accent) });
            }
        }
        arrows
    }

    /// Returns a sentinel's latest hello through its master.
    fn regular_hello(&self, view: &SentinelView) -> Option<Arrow> {
        let group = main_group(view)?;
        let master = self.host_named(&group.master.name)?;
        let way = self.way_after(self.world.time_since_hello(view.host, &group.name)?);
        Some(Arrow { way, lit: true, ..message(view.host.index(), master, "hello", Ink::Accent) })
    }
}
