//! Everything about the selected node, with a topic in each row.

use super::{ListFigure, ListRow, cell, plain};
use crate::player::ink::Ink;
use crate::player::stage::{Cue, Phrase, Scene, Span, format_bytes};
use engine::base::{Dur, Id, Localized, localized, tr};
use engine::redis::bus::Bus;
use engine::redis::repl::{LinkState, replid_text};
use engine::redis::server::Server;
use engine::trace::HostId;
use engine::world::probe::sentinels::{GroupView, WatchedView};
use engine::world::probe::view::Process;
use support::{grouped, width};

/// The columns of the screen for a topic's name, and around its facts.
const TOPIC_COLUMNS: usize = 17;
/// The ids of the rows of one topic begin at a multiple of this.
const IDS_PER_TOPIC: usize = 1000;
const SEPARATOR: &str = " · ";
const SHORT_ID: usize = 8;

struct Topic {
    name: String,
    facts: Vec<Span>,
}

fn fact(text: String) -> Span {
    Span::new(text, Ink::Text)
}

impl Scene<'_> {
    pub(super) fn node_list(&self, cue: &Cue) -> ListFigure {
        let node = cue.eyes.filter(|&host| self.is_node(host)).unwrap_or(cue.selected);
        let room = usize::from(cue.room.columns).saturating_sub(TOPIC_COLUMNS);
        let mut rows = Vec::new();
        for (number, topic) in self.topics(node).into_iter().enumerate() {
            for (line, facts) in lines(topic.facts, room).into_iter().enumerate() {
                let name = if line == 0 { cell(&topic.name, Ink::Faint) } else { Vec::new() };
                let id = number * IDS_PER_TOPIC + line;
                rows.push(ListRow { id, cells: vec![name, facts], ..ListRow::default() });
            }
        }
        let ids = Vec::from_iter(rows.iter().map(|row| row.id));
        let selected = ids.iter().position(|&id| Some(id) == cue.row).unwrap_or(0);
        let name = tr!("Node", "节点");
        let note = Phrase::new(self.name(node), self.colour(node));
        let mut list = ListFigure::new(name, note, &ids, selected, |index| rows[index].clone());
        if self.node(node).process.runs() {
            list.caption = self.quoted_speech(node);
        }
        list
    }

    /// Returns what a node would say, after its name.
    pub(super) fn quoted_speech(&self, node: usize) -> Vec<Span> {
        let speech = plain(&self.speech(node));
        cell(tr!("{}: “{}”", "{}：“{}”", self.name(node), speech.trim_end()), Ink::Text)
    }

    /// Returns the topics in a fixed order, so that their ids stay. Most have no facts at times.
    fn topics(&self, node: usize) -> Vec<Topic> {
        let host = HostId::new(node);
        let topic = |name: Localized, facts| Topic { name: name.get().into(), facts };
        let mut topics = vec![
            topic(localized("process", "进程"), self.process_facts(node)),
            topic(localized("trouble", "故障"), self.trouble_facts(node)),
        ];
        if let Some(server) = self.world.server(host) {
            topics.push(topic(localized("replication", "复制"), self.replication_facts(server)));
            topics.push(topic(localized("data", "数据"), self.data_facts(node, server)));
        }
        if let Some(bus) = self.world.bus(host) {
            let monitor = self.health_rows(node).into_iter().flat_map(|row| row.text).collect();
            topics.extend([
                topic(localized("cluster", "集群"), self.cluster_facts(bus)),
                topic(localized("epochs", "纪元"), epoch_facts(bus)),
                topic(localized("monitors see", "监控看到"), monitor),
            ]);
        }
        for view in self.world.sentinel_views().iter().filter(|view| view.host == host) {
            for group in &view.groups {
                let replicas = group.replicas.iter().map(|it| self.watched_replica(it)).collect();
                let peers = group.sentinels.iter().map(|it| self.watched_sentinel(it)).collect();
                topics.extend([
                    Topic { name: group.name.clone(), facts: self.group_facts(group) },
                    topic(localized("timers", "计时"), self.timer_facts(group)),
                    topic(localized("replicas", "从节点"), replicas),
                    topic(localized("sentinels", "哨兵"), peers),
                ]);
            }
        }
        topics
    }

    fn clock_ms(&self, node: usize) -> i64 {
        self.world.hosts[HostId::new(node)].clock.read(self.now()).ms() as i64
    }

    fn process_facts(&self, node: usize) -> Vec<Span> {
        let spec = &self.world.plan.nodes[node];
        let host = &self.world.hosts[HostId::new(node)];
        let process = self.node(node).process;
        let ink = if process == Process::Up { Ink::Good } else { Ink::Bad };
        let mut facts = vec![Span::new(process.text().get(), ink)];
        facts.push(fact(spec.addr().to_string()));
        if spec.conf.cluster_enabled {
            facts.push(fact(tr!("bus port {}", "总线端口 {}", spec.cport())));
        }
        for (name, place) in [
            (localized("host", "主机"), &host.place.host),
            (localized("rack", "机架"), &host.place.rack),
            (localized("zone", "可用区"), &host.place.zone),
        ] {
            facts.extend(place.as_ref().map(|place| fact(format!("{} {place}", name.get()))));
        }
        if host.boots > 1 {
            facts.push(fact(tr!("started {} times", "启动过 {} 次", host.boots)));
        }
        facts
    }

    fn trouble_facts(&self, node: usize) -> Vec<Span> {
        let id = HostId::new(node);
        let host = &self.world.hosts[id];
        let mut texts = Vec::new();
        let hosts = || self.node_hosts().chain(self.client_hosts());
        let cut = Vec::from_iter(hosts().filter(|&other| self.is_cut(node, other)));
        if !cut.is_empty() {
            texts.push(tr!("cut off from {}", "与 {} 断开", self.few_names(&cut)));
        }
        let delay = |other: usize| self.world.net.slow.get(&(id, HostId::new(other))).copied();
        let slow = Vec::from_iter(hosts().filter(|&other| delay(other) > Some(Dur::ZERO)));
        if let Some(most) = slow.iter().filter_map(|&other| delay(other)).max() {
            let names = self.few_names(&slow);
            texts.push(tr!("up to {} slower to {names}", "到 {names} 最多慢 {}", most.rounded()));
        }
        let skew = self.clock_ms(node) - ((self.world.plan.epoch_us + self.now().0) / 1000) as i64;
        if skew != 0 {
            texts.push(tr!("clock off by {skew:+} ms", "时钟偏差 {skew:+} ms"));
        }
        if host.disk_full {
            texts.push(tr!("disk full", "磁盘已满"));
        }
        if host.slow_disk > Dur::ZERO {
            texts.push(tr!("fsync takes {} longer", "fsync 多用 {}", host.slow_disk.rounded()));
        }
        texts.into_iter().map(|text| Span::new(text, Ink::Warn)).collect()
    }

    fn replication_facts(&self, server: &Server) -> Vec<Span> {
        let repl = &server.repl;
        let name =
            |address: String| self.node_at(&address).map_or(address, |it| self.name(it).into());
        let mut facts = Vec::new();
        if let Some(master) = repl.masterhost {
            facts.push(fact(tr!("replica of {}", "{} 的从节点", name(master.to_string()))));
            let (link, ink) = match repl.state {
                LinkState::Connected => (localized("link up", "链路正常"), Ink::Good),
                LinkState::Transfer => {
                    (localized("gets a full copy", "正在接收全部数据"), Ink::Warn)
                }
                LinkState::None | LinkState::Connect | LinkState::Connecting => {
                    (localized("no link", "链路断开"), Ink::Bad)
                }
                _ => (localized("in the handshake", "正在握手"), Ink::Warn),
            };
            facts.push(Span::new(link.get(), ink));
        } else if repl.replicas.is_empty() {
            facts.push(fact(tr!("master without a replica", "主节点，没有从节点")));
        } else {
            facts.push(fact(tr!("master", "主节点")));
        }
        let offset = repl.announced_offset();
        facts.push(fact(tr!("offset {offset}", "偏移量 {offset}")));
        for replica in &repl.replicas {
            let who = name(format!("{}:{}", replica.ip, replica.port));
            let state = replica.state.text();
            let lag = format_bytes((offset - replica.ack_offset).max(0) as u64);
            facts
                .push(fact(tr!("{who} {state}, {lag} unconfirmed", "{who} {state}，{lag} 未确认")));
        }
        facts.push(fact(format!("replid {}", &replid_text(&repl.replid)[..SHORT_ID])));
        facts
    }

    fn data_facts(&self, node: usize, server: &Server) -> Vec<Span> {
        let (keys, bytes) = server.db.keys_and_bytes();
        let size = format_bytes(bytes);
        let mut facts = vec![
            fact(tr!("keys: {}, {size}", "{} 个键，{size}", grouped(keys))),
            fact(tr!("connections: {}", "{} 个连接", server.sessions.clients.len())),
        ];
        let until = server.sessions.paused_until.unwrap_or(0);
        if let left @ 1.. = until.saturating_sub(self.clock_ms(node) as u64) {
            let left = Dur::ms(left).rounded();
            facts.push(Span::new(tr!("holds writes for {left}", "写入还要暂停 {left}"), Ink::Warn));
        }
        facts
    }

    fn cluster_facts(&self, bus: &Bus) -> Vec<Span> {
        let (state, ink) = if bus.state_ok { ("ok", Ink::Good) } else { ("fail", Ink::Bad) };
        let mut facts = vec![
            Span::new(format!("cluster_state:{state}"), ink),
            fact(tr!("slots: {}", "{} 个槽", grouped(bus.me().numslots))),
        ];
        let id = self.world.names.node_name(bus.me().id).to_string();
        facts.extend([
            fact(tr!("masters with slots: {}", "{} 个主节点有槽", bus.size)),
            fact(format!(
                "cluster-node-timeout {}",
                Dur::ms(bus.conf.cluster_node_timeout).rounded()
            )),
            fact(format!("id {}", &id[..SHORT_ID])),
        ]);
        facts
    }

    fn group_facts(&self, group: &GroupView) -> Vec<Span> {
        let GroupView { master, agreeing, quorum, voters, config_epoch, leader_epoch, .. } = group;
        let mut facts = vec![
            self.watched(master, tr!("master {}", "主节点 {}", master.name)),
            fact(tr!("quorum {quorum} of {voters}", "法定人数 {quorum}/{voters}")),
            fact(tr!("config epoch {config_epoch}", "配置纪元 {config_epoch}")),
        ];
        if *agreeing > 0 {
            facts.push(Span::new(
                tr!("suspected by {agreeing}", "{agreeing} 个哨兵怀疑"),
                Ink::Warn,
            ));
        }
        if let Some(leader) = &group.leader {
            facts.push(fact(tr!(
                "voted for {leader} in epoch {leader_epoch}",
                "在纪元 {leader_epoch} 投给 {leader}"
            )));
        }
        if group.in_failover {
            facts.push(Span::new(format!("failover_state:{}", group.state), Ink::Warn));
        }
        facts
    }

    fn timer_facts(&self, group: &GroupView) -> Vec<Span> {
        let mut facts = Vec::new();
        for wait in &group.waits {
            let name = match wait.name {
                "election" => tr!("election", "选举"),
                "no new try" => tr!("retry delay", "暂不重试"),
                "tilt" => "TILT".into(),
                setting => setting.into(),
            };
            facts.push(fact(format!(
                "{name} {} / {}",
                wait.passed.rounded(),
                wait.whole.rounded()
            )));
        }
        facts
    }

    fn watched_replica(&self, replica: &WatchedView) -> Span {
        let WatchedView { name, offset, priority, .. } = replica;
        let link =
            if replica.link_up { String::new() } else { tr!(", no link", "，链路断开") };
        let text = tr!(
            "{name}: offset {offset}, priority {priority}{link}",
            "{name}：偏移量 {offset}，优先级 {priority}{link}"
        );
        self.watched(replica, text)
    }

    fn watched_sentinel(&self, peer: &WatchedView) -> Span {
        let name = &peer.name;
        let text = match &peer.voted_for {
            Some(leader) => tr!("{name} voted for {leader}", "{name} 投给了 {leader}"),
            None if peer.agrees => {
                tr!("{name} suspects the master", "{name} 怀疑主节点")
            }
            None => name.clone(),
        };
        self.watched(peer, text)
    }

    /// Adds a sentinel's doubt to a text about a node.
    fn watched(&self, node: &WatchedView, text: String) -> Span {
        match (node.o_down, node.s_down) {
            (true, _) => Span::new(text + " (ODOWN)", Ink::Bad),
            (_, true) => Span::new(text + " (SDOWN)", Ink::Warn),
            _ => fact(text),
        }
    }
}

fn epoch_facts(bus: &Bus) -> Vec<Span> {
    vec![
        fact(format!("configEpoch {}", bus.shown_epoch(bus.me()))),
        fact(format!("currentEpoch {}", bus.current_epoch)),
        fact(format!("lastVoteEpoch {}", bus.last_vote_epoch)),
    ]
}

/// Fills lines of `room` columns with facts.
fn lines(facts: Vec<Span>, room: usize) -> Vec<Vec<Span>> {
    let mut lines: Vec<Vec<Span>> = Vec::new();
    for fact in facts {
        match lines.last_mut() {
            Some(line) if width(&plain(line)) + width(SEPARATOR) + width(&fact.text) <= room => {
                line.extend([Span::new(SEPARATOR, Ink::Faint), fact]);
            }
            _ => lines.push(vec![fact]),
        }
    }
    lines
}
