//! The figures about the data of nodes: their keys, memory, queue, files and replication lag.

use super::{FULL_LENGTH, FigureRow, Scene, Segment, Span, Texture, format_bytes};
use crate::player::ink::Ink;
use engine::base::{Id, localized, tr};
use engine::redis::StoredData;
use engine::redis::data::keyspace::Databases;
use engine::trace::HostId;

/// The keys of a dataset are named if there are at most this many.
const NAMED_KEYS: u64 = 4;
/// The number of waiting commands that fill the bar of a queue, unless there are more.
const LONG_QUEUE: u64 = 1000;

/// What a node's memory or one of its files holds.
enum Contents<'a> {
    NoProcess,
    NoFile,
    Keys(&'a Databases),
    /// An append-only file that follows a dataset without keys.
    EmptyLog,
    EveryWrite,
    BeingWritten,
}

impl Scene<'_> {
    pub(super) fn keys_per_master(&self) -> Option<Vec<FigureRow>> {
        let keys = |node: usize| self.world.dataset(HostId::new(node)).keys();
        let masters = Vec::from_iter(self.node_hosts().filter(|&node| self.is_master(node)));
        let most = masters.iter().map(|&master| keys(master)).max()?;
        let row = |&master: &usize| {
            let filled = segment(keys(master), most, Texture::Solid, self.colour(master));
            let count = Span::new(self.key_count(keys(master)), Ink::Text);
            bar(self.name(master), vec![filled], count)
        };
        Some(masters.iter().map(row).collect())
    }

    /// Shows the replication stream of a master, and how much of it a replica has.
    pub(super) fn lag_rows(&self, replica: usize) -> Option<Vec<FigureRow>> {
        let master = self.master_of(replica)?;
        let gap = self.node(replica).lag? as u64;
        let written = self.node(master).offset.max(0) as u64;
        let ink = self.colour(master);
        let missing = segment(gap, written, Texture::Hatched, Ink::Warn);
        let received =
            Segment { length: FULL_LENGTH - missing.length, texture: Texture::Solid, ink };
        let behind = match gap {
            0 => Span::new(tr!("has all of it", "已全部收到"), Ink::Good),
            _ => {
                let bytes = format_bytes(gap);
                Span::new(tr!("is {bytes} behind", "落后 {bytes}"), Ink::Warn)
            }
        };
        let bytes = format_bytes(written);
        let sent = Span::new(tr!("has written {bytes}", "已写入 {bytes}"), Ink::Text);
        Some(vec![
            bar(self.name(master), vec![full_segment(ink)], sent),
            bar(self.name(replica), vec![received, missing], behind),
        ])
    }

    fn memory_label(&self, node: usize) -> String {
        let name = self.name(node);
        tr!("memory of {name}", "{name} 的内存")
    }

    pub(super) fn memory_rows(&self, node: usize) -> Vec<FigureRow> {
        let label = self.memory_label(node);
        let Some(server) = self.world.server(HostId::new(node)) else {
            return vec![bar(label, Vec::new(), self.describe_contents(Contents::NoProcess))];
        };
        let used = server.used_memory();
        let row = match server.conf.maxmemory {
            0 => FigureRow::text(label, vec![Span::new(format_bytes(used), Ink::Text)]),
            limit if used >= limit => {
                let max = format_bytes(limit);
                let text = tr!("full: {max}", "已满：{max}");
                bar(label, vec![full_segment(Ink::Bad)], Span::new(text, Ink::Bad))
            }
            limit => {
                let bytes = format_bytes(used);
                let max = format_bytes(limit);
                let text = tr!("{bytes} of {max}", "已用 {bytes}，上限 {max}");
                let filled = segment(used, limit, Texture::Solid, Ink::Accent);
                bar(label, vec![filled], Span::new(text, Ink::Accent))
            }
        };
        vec![row]
    }

    pub(super) fn queue_rows(&self, node: usize) -> Vec<FigureRow> {
        let waiting: u64 =
            self.client_hosts().map(|client| self.pending_commands(client, node) as u64).sum();
        let (text, ink) = match waiting {
            0 => (tr!("empty", "空"), Ink::Faint),
            1 => (tr!("1 command waits", "1 条命令在等待"), Ink::Text),
            _ => (tr!("{waiting} commands wait", "{waiting} 条命令在等待"), Ink::Warn),
        };
        let name = self.name(node);
        let label = tr!("queue of {name}", "{name} 的队列");
        let filled = segment(waiting, LONG_QUEUE, Texture::Hatched, Ink::Warn);
        vec![bar(label, vec![filled], Span::new(text, ink))]
    }

    /// Shows the keys in a node's memory and in its files, and which file it would load.
    pub(super) fn disk_rows(&self, node: usize) -> Vec<FigureRow> {
        let host = HostId::new(node);
        let disk = &self.world.hosts[host].disk;
        let in_memory =
            self.world.server(host).map_or(Contents::NoProcess, |it| Contents::Keys(&it.db));
        let in_dump = disk.rdb.as_ref().map_or(Contents::NoFile, |rdb| Contents::Keys(&rdb.data));
        let mut dump = vec![self.describe_contents(in_dump)];
        let mut log = vec![self.describe_contents(self.aof_contents(host))];
        if self.world.saved_config(host).appendonly {
            let has_file = disk.aof.is_some() || self.is_responsive(node);
            log.push(self.next_start_note(has_file));
        } else {
            dump.push(self.next_start_note(disk.rdb.is_some()));
        }
        vec![
            FigureRow::text(self.memory_label(node), vec![self.describe_contents(in_memory)]),
            FigureRow::text("dump.rdb", dump),
            FigureRow::text("AOF", log),
        ]
    }

    fn aof_contents(&self, host: HostId) -> Contents<'_> {
        let is_enabled = self.world.server(host).is_some_and(|server| server.conf.appendonly);
        match self.world.hosts[host].disk.aof.as_ref().map(|aof| &aof.written) {
            Some(StoredData::Data(data)) => Contents::Keys(data),
            Some(StoredData::AsOf(_)) if self.world.dataset(host).keys() == 0 => Contents::EmptyLog,
            Some(StoredData::AsOf(_)) => Contents::EveryWrite,
            None if is_enabled => Contents::BeingWritten,
            None => Contents::NoFile,
        }
    }

    /// Marks the file that a node loads when it starts.
    fn next_start_note(&self, has_file: bool) -> Span {
        let text = if has_file {
            localized("   ← loaded at the next start", "   ← 下次启动时加载")
        } else {
            localized("   ← so it would start empty", "   ← 所以下次启动时没有数据")
        };
        Span::new(text.get(), Ink::Accent)
    }

    fn describe_contents(&self, contents: Contents<'_>) -> Span {
        match contents {
            Contents::NoProcess => Span::new(tr!("gone with the process", "随进程消失"), Ink::Bad),
            Contents::NoFile => Span::new(tr!("no file", "没有文件"), Ink::Faint),
            Contents::Keys(data) => self.describe_keys(data),
            Contents::EmptyLog => Span::new(tr!("0 keys", "0 个键"), Ink::Warn),
            Contents::EveryWrite => {
                Span::new(tr!("every write so far", "到目前为止的每次写入"), Ink::Text)
            }
            Contents::BeingWritten => Span::new(tr!("being written", "正在写入"), Ink::Text),
        }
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
            text = tr!("{text}: {names}", "{text}：{names}");
        }
        Span::new(text, if count == 0 { Ink::Warn } else { Ink::Text })
    }
}

/// Returns a segment of `part / whole` that is visible, however small it is.
fn segment(part: u64, whole: u64, texture: Texture, ink: Ink) -> Segment {
    let length = (part * u64::from(FULL_LENGTH)).div_ceil(whole.max(part).max(1)) as u32;
    Segment { length, texture, ink }
}

fn full_segment(ink: Ink) -> Segment {
    Segment { length: FULL_LENGTH, texture: Texture::Solid, ink }
}

fn bar(label: impl Into<String>, segments: Vec<Segment>, text: Span) -> FigureRow {
    FigureRow { label: label.into(), gauge: Some(segments), text: vec![text] }
}
