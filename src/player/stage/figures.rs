//! The small pictures of single ideas, which a lesson brings on stage by pointing at them.

use std::collections::BTreeMap;

use super::{
    AtRisk, Cue, FULL_LENGTH, Figure, FigureRow, Gauge, Scene, Segment, Span, Texture, format_bytes,
};
use crate::base::{Id, Localized, localized, tr};
use crate::player::panels::Ink;
use crate::player::text::padded;
use crate::redis::StoredData;
use crate::redis::data::keyspace::Databases;
use crate::scenario::lesson::pointer::Pointer;
use crate::slot::{SLOTS, crc16, hash_tag};
use crate::trace::HostId;
use crate::world::probe::health::Overall;
use crate::world::probe::view::{NodeView, Observer, Opinion, Role};

/// The keys of a dataset are named if there are at most this many.
const NAMED_KEYS: u64 = 4;
/// The number of waiting commands that fill the bar of a queue, unless there are more.
const LONG_QUEUE: u64 = 1000;

const NO_REPLY: Localized = localized("does not reply", "没有响应");

impl Scene<'_> {
    /// Returns the figures, most important first: those of the cue, then those that the moment
    /// suggests. A small screen may leave out any that are not lit.
    pub(super) fn figures(&self, cue: &Cue, at_risk: &AtRisk) -> Vec<Figure> {
        let mut figures = Vec::from_iter(self.picked_figure(cue));
        for pointer in &cue.pointers {
            if let Some(rows) = self.rows_for(pointer) {
                figures.push(Figure::new(rows, true));
            }
        }
        figures.extend(cue.figures.iter().cloned());
        figures.extend(self.write_figure(cue));
        figures.extend(self.beliefs_figure(cue));
        figures.extend(self.meters(cue));
        figures.extend(self.recent_acquaintances(cue));
        figures.extend(self.timers_figure(cue));
        if cue.pointers.is_empty() {
            figures.extend(self.checklist());
            let lags =
                |&node: &usize| self.master_of(node).is_some_and(|master| at_risk.on(master) > 0);
            if let Some(node) = self.node_hosts().find(lags)
                && let Some(rows) = self.lag_rows(node)
            {
                figures.push(Figure::new(rows, false));
            }
        }
        figures
    }

    fn rows_for(&self, pointer: &Pointer) -> Option<Vec<FigureRow>> {
        match pointer {
            Pointer::Key(key) if self.is_cluster() => Some(self.hashing_rows(key)),
            Pointer::Keys => self.keys_per_master(),
            Pointer::Lag(node) => self.lag_rows(self.host_named(node)?),
            Pointer::View(node) => Some(self.view_of(self.host_named(node)?)),
            Pointer::Opinions(node) => self.opinions_of(self.host_named(node)?),
            Pointer::Health(node) if self.is_cluster() => {
                Some(self.health_rows(self.host_named(node)?))
            }
            Pointer::Memory(node) => Some(self.memory_rows(self.host_named(node)?)),
            Pointer::Queue(node) => Some(self.queue_rows(self.host_named(node)?)),
            Pointer::Disk(node) => Some(self.disk_rows(self.host_named(node)?)),
            Pointer::Conf(node) => self.conf_rows(self.host_named(node)?),
            Pointer::Gossip(node) => self.acquaintances(self.host_named(node)?),
            _ => None,
        }
    }

    /// Shows how a key leads to its slot.
    fn hashing_rows(&self, key: &str) -> Vec<FigureRow> {
        let tag = String::from_utf8_lossy(hash_tag(key.as_bytes()));
        let checksum = crc16(tag.as_bytes());
        let slot = checksum % SLOTS;
        let mut sum = vec![
            Span::new("CRC16(", Ink::Text),
            Span::new(&*tag, Ink::Voice),
            Span::new(format!(") = {checksum}   {checksum} mod {SLOTS} = "), Ink::Text),
            Span::new(slot.to_string(), Ink::Strong),
        ];
        if let Some(shard) = self.shard_for(slot) {
            sum.push(Span::new(
                format!(" → {}", self.name(self.shards()[shard].master)),
                Ink::Node(shard),
            ));
        }
        vec![
            FigureRow::text(tr!(self.lang, "key", "键"), self.key_spans(key, &tag)),
            FigureRow::text(tr!(self.lang, "slot", "槽"), sum),
        ]
    }

    /// Highlights the part of a key that is hashed.
    fn key_spans(&self, key: &str, tag: &str) -> Vec<Span> {
        if tag.len() < key.len()
            && let Some((before, after)) = key.split_once(&format!("{{{tag}}}"))
        {
            let note = tr!(
                self.lang,
                "   has a tag, and only the tag is hashed",
                "   有哈希标签，只对标签求哈希"
            );
            return vec![
                Span::new(format!("{before}{{"), Ink::Faint),
                Span::new(tag, Ink::Voice),
                Span::new(format!("}}{after}"), Ink::Faint),
                Span::new(note, Ink::Text),
            ];
        }
        let note = tr!(
            self.lang,
            "   has no tag, so the whole key is hashed",
            "   没有哈希标签，对整个键求哈希"
        );
        vec![Span::new(key, Ink::Voice), Span::new(note, Ink::Text)]
    }

    fn keys_per_master(&self) -> Option<Vec<FigureRow>> {
        let keys = |node: usize| self.world.dataset(HostId::new(node)).keys();
        let masters = self.node_hosts().filter(|&node| self.is_master(node));
        let masters: Vec<usize> = masters.collect();
        let most = masters.iter().map(|&master| keys(master)).max()?;
        let row = |&master: &usize| {
            let filled = segment(keys(master), most, Texture::Solid, self.colour(master));
            let count = Span::new(self.key_count(keys(master)), Ink::Text);
            bar(self.name(master), vec![filled], count)
        };
        Some(masters.iter().map(row).collect())
    }

    /// Shows the replication stream of a master, and how much of it a replica has.
    fn lag_rows(&self, replica: usize) -> Option<Vec<FigureRow>> {
        let master = self.master_of(replica)?;
        let gap = self.node(replica).lag? as u64;
        let written = self.node(master).offset.max(0) as u64;
        let ink = self.colour(master);
        let missing = segment(gap, written, Texture::Hatched, Ink::Warn);
        let received =
            Segment { length: FULL_LENGTH - missing.length, texture: Texture::Solid, ink };
        let behind = match gap {
            0 => Span::new(tr!(self.lang, "has all of it", "已全部收到"), Ink::Good),
            _ => {
                let bytes = format_bytes(gap);
                Span::new(tr!(self.lang, "is {bytes} behind", "落后 {bytes}"), Ink::Warn)
            }
        };
        let bytes = format_bytes(written);
        let sent = Span::new(tr!(self.lang, "has written {bytes}", "已写入 {bytes}"), Ink::Text);
        Some(vec![
            bar(self.name(master), vec![segment(1, 1, Texture::Solid, ink)], sent),
            bar(self.name(replica), vec![received, missing], behind),
        ])
    }

    /// Lists the nodes as one of them sees them.
    fn view_of(&self, observer: usize) -> Vec<FigureRow> {
        let name = self.name(observer);
        let view = self.world.view_in(Observer::Node(HostId::new(observer)), self.lang);
        if !view.observer_runs {
            return vec![FigureRow::text(name, vec![Span::new(NO_REPLY.get(self.lang), Ink::Bad)])];
        }
        let labels = [
            (Role::Master, localized("masters", "主节点")),
            (Role::Replica, localized("replicas", "从节点")),
            (Role::Sentinel, localized("sentinels", "哨兵")),
            (Role::Unknown, localized("unknown", "不认识")),
        ];
        let mut rows = Vec::new();
        for (role, label) in labels {
            let role_of = |node: &NodeView| {
                if node.opinion == Opinion::Unknown { Role::Unknown } else { node.role }
            };
            let nodes =
                view.nodes.iter().filter(|node| role_of(node) == role && node.host.is_some());
            let entries: Vec<Span> = nodes.map(|node| self.node_span(node)).collect();
            if !entries.is_empty() {
                let heading = if rows.is_empty() {
                    tr!(self.lang, "{name} sees", "{name} 的视图")
                } else {
                    String::new()
                };
                let label = padded(label.get(self.lang), 11);
                rows.push(FigureRow::text(
                    heading,
                    [vec![Span::new(label, Ink::Faint)], entries].concat(),
                ));
            }
        }
        rows
    }

    fn node_span(&self, node: &NodeView) -> Span {
        let mut text = node.name.clone();
        if let Some(master) = &node.master {
            text += &tr!(self.lang, " of {master}", "（复制 {master}）");
        }
        let (verdict, ink) = self.verdict(node.opinion);
        if matches!(node.opinion, Opinion::Suspected | Opinion::Failed | Opinion::Stranger) {
            text = format!("{text} {verdict}");
        }
        Span::new(text + "   ", if node.opinion == Opinion::Fine { Ink::Text } else { ink })
    }

    pub(super) fn verdict(&self, opinion: Opinion) -> (String, Ink) {
        let (suspected, failed) =
            if self.is_cluster() { ("PFAIL", "FAIL") } else { ("SDOWN", "ODOWN") };
        match opinion {
            Opinion::Fine => (tr!(self.lang, "fine", "正常"), Ink::Good),
            Opinion::Suspected => (suspected.into(), Ink::Warn),
            Opinion::Failed => (failed.into(), Ink::Bad),
            Opinion::Stranger => (tr!(self.lang, "handshake", "握手中"), Ink::Warn),
            Opinion::Unknown => (tr!(self.lang, "unknown", "不认识"), Ink::Faint),
        }
    }

    /// Groups the other nodes, or the sentinels, by what they think of one node.
    fn opinions_of(&self, node: usize) -> Option<Vec<FigureRow>> {
        let mut holders = BTreeMap::<Opinion, Vec<usize>>::new();
        for other in self.node_hosts().filter(|&other| other != node && self.is_responsive(other)) {
            if self.is_cluster() || self.is_sentinel(other) {
                let view = self.world.view(Observer::Node(HostId::new(other)));
                holders.entry(view.nodes[node].opinion).or_default().push(other);
            }
        }
        let name = self.name(node);
        let mut rows = Vec::new();
        for (opinion, holders) in holders {
            let (verdict, ink) = self.verdict(opinion);
            let label = tr!(self.lang, "{name} is {verdict}", "{name} {verdict}");
            let holders = self.names(&holders);
            let text = tr!(self.lang, "in the view of {holders}", "{holders} 这样认为");
            rows.push(FigureRow::text(label, vec![Span::new(text, ink)]));
        }
        (!rows.is_empty()).then_some(rows)
    }

    fn health_rows(&self, node: usize) -> Vec<FigureRow> {
        let report = match self.world.health_in(HostId::new(node), self.lang) {
            None => Span::new(NO_REPLY.get(self.lang), Ink::Bad),
            Some(health) => {
                let ink = match health.overall {
                    Overall::Healthy => Ink::Good,
                    Overall::Degraded => Ink::Warn,
                    Overall::Unhealthy => Ink::Bad,
                };
                Span::new(health.text(self.lang), ink)
            }
        };
        let name = self.name(node);
        let label = tr!(self.lang, "a monitor asks {name}", "监控询问 {name}");
        vec![FigureRow::text(label, vec![report])]
    }

    fn memory_label(&self, node: usize) -> String {
        let name = self.name(node);
        tr!(self.lang, "memory of {name}", "{name} 的内存")
    }

    fn memory_rows(&self, node: usize) -> Vec<FigureRow> {
        let label = self.memory_label(node);
        let Some(server) = self.world.server(HostId::new(node)) else {
            let gone = Span::new(tr!(self.lang, "gone with the process", "随进程消失"), Ink::Bad);
            return vec![bar(label, Vec::new(), gone)];
        };
        let used = server.used_memory();
        let limit = server.conf.maxmemory;
        if limit == 0 {
            return vec![FigureRow::text(label, vec![Span::new(format_bytes(used), Ink::Text)])];
        }
        let max = format_bytes(limit);
        let (text, ink) = if used >= limit {
            (tr!(self.lang, "full: {max}", "已满：{max}"), Ink::Bad)
        } else {
            let bytes = format_bytes(used);
            (tr!(self.lang, "{bytes} of {max}", "已用 {bytes}，上限 {max}"), Ink::Accent)
        };
        vec![bar(label, vec![segment(used, limit, Texture::Solid, ink)], Span::new(text, ink))]
    }

    fn queue_rows(&self, node: usize) -> Vec<FigureRow> {
        let waiting: u64 =
            self.client_hosts().map(|client| self.pending_commands(client, node) as u64).sum();
        let (text, ink) = match waiting {
            0 => (tr!(self.lang, "empty", "空"), Ink::Faint),
            1 => (tr!(self.lang, "1 command waits", "1 条命令在等待"), Ink::Text),
            _ => (tr!(self.lang, "{waiting} commands wait", "{waiting} 条命令在等待"), Ink::Warn),
        };
        let name = self.name(node);
        let label = tr!(self.lang, "queue of {name}", "{name} 的队列");
        let filled = segment(waiting, LONG_QUEUE, Texture::Hatched, Ink::Warn);
        vec![bar(label, vec![filled], Span::new(text, ink))]
    }

    /// Shows the keys in a node's memory and in its files, and which file it would load.
    fn disk_rows(&self, node: usize) -> Vec<FigureRow> {
        let host = HostId::new(node);
        let disk = &self.world.hosts[host].disk;
        let none = || Span::new(tr!(self.lang, "no file", "没有文件"), Ink::Faint);
        let memory = match self.world.server(host) {
            Some(server) => self.describe_keys(&server.db),
            None => Span::new(tr!(self.lang, "gone with the process", "随进程消失"), Ink::Bad),
        };
        let mut dump =
            vec![disk.rdb.as_ref().map_or_else(none, |rdb| self.describe_keys(&rdb.data))];
        let mut log = vec![self.describe_aof(host).unwrap_or_else(none)];
        let (loaded, has_file) = if self.world.saved_config(host).appendonly {
            (&mut log, disk.aof.is_some() || self.is_responsive(node))
        } else {
            (&mut dump, disk.rdb.is_some())
        };
        let next_start = if has_file {
            localized("   ← loaded at the next start", "   ← 下次启动时加载")
        } else {
            localized("   ← so it would start empty", "   ← 所以下次启动时没有数据")
        };
        loaded.push(Span::new(next_start.get(self.lang), Ink::Accent));
        vec![
            FigureRow::text(self.memory_label(node), vec![memory]),
            FigureRow::text("dump.rdb", dump),
            FigureRow::text("AOF", log),
        ]
    }

    /// Returns `None` if the node has no append-only file, and is not writing one.
    fn describe_aof(&self, host: HostId) -> Option<Span> {
        Some(match self.world.hosts[host].disk.aof.as_ref().map(|aof| &aof.written) {
            Some(StoredData::Data(data)) => self.describe_keys(data),
            Some(StoredData::AsOf(_)) if self.world.dataset(host).keys() == 0 => {
                Span::new(tr!(self.lang, "0 keys", "0 个键"), Ink::Warn)
            }
            Some(StoredData::AsOf(_)) => {
                Span::new(tr!(self.lang, "every write so far", "到目前为止的每次写入"), Ink::Text)
            }
            None if self.world.server(host)?.conf.appendonly => {
                Span::new(tr!(self.lang, "being written", "正在写入"), Ink::Text)
            }
            None => return None,
        })
    }

    /// Counts the keys of a dataset, and names them if there are few.
    fn describe_keys(&self, data: &Databases) -> Span {
        let (count, _) = data.keys_and_bytes();
        let mut text = self.key_count(count);
        if (1..=NAMED_KEYS).contains(&count) {
            let keys = data.non_empty().flat_map(|(_, keyspace)| keyspace.iter());
            let mut names: Vec<_> = keys.map(|(key, _)| String::from_utf8_lossy(key)).collect();
            names.sort();
            let names = names.join("  ");
            text = tr!(self.lang, "{text}: {names}", "{text}：{names}");
        }
        Span::new(text, if count == 0 { Ink::Warn } else { Ink::Text })
    }
}

/// Returns a segment of `part / whole` that is visible, however small it is.
fn segment(part: u64, whole: u64, texture: Texture, ink: Ink) -> Segment {
    let length = (part * u64::from(FULL_LENGTH)).div_ceil(whole.max(part).max(1)) as u32;
    Segment { length, texture, ink }
}

fn bar(label: impl Into<String>, segments: Vec<Segment>, text: Span) -> FigureRow {
    FigureRow { label: label.into(), gauge: Some(Gauge::Bar(segments)), text: vec![text] }
}
