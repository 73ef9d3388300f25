//! Mixes of versions in which a server cannot load the dump of another one in its shard. Partial
//! resynchronisations work between all versions, so such a shard can look healthy for a long time.

use std::collections::BTreeMap;

use engine::base::{Release, tr};
use engine::params::Config;
use engine::redis::formats::DumpFormat;
use engine::redis::rules::{Rules, Version};
use support::abbreviated_names;

/// A master or a replica.
pub struct ShardMember {
    name: String,
    /// The server and its series, such as `Redis 7.2`.
    series: String,
    rules: Rules,
    conf: Config,
    /// The index of its master.
    master: Option<usize>,
}

impl ShardMember {
    pub fn new(
        name: String,
        release: Release,
        mut conf: Config,
        master: Option<usize>,
    ) -> ShardMember {
        conf.adapt(release);
        let (_, [major, minor]) = release.series();
        let series = format!("{} {major}.{minor}", release.title());
        // Redis 5.0 and 6.0 have the format of Redis 6.2.
        let rules = Rules::of(release.version().unwrap_or(Version::OLDEST));
        ShardMember { name, series, rules, conf, master }
    }

    pub fn release(&self) -> Release {
        self.rules.version.release()
    }

    /// Returns whether it can load the dump that `master` sends in a full synchronisation.
    fn can_sync_from(&self, master: &ShardMember) -> bool {
        let announced = self.rules.cluster.setslot_replicated.then_some(self.rules.version);
        DumpFormat::for_replica(&master.rules, announced).is_read_by(&self.rules, &self.conf)
    }
}

/// Servers of one series that cannot sync from servers of another one.
#[derive(Default)]
pub struct Mix {
    /// The indices of the servers that cannot sync.
    pub readers: Vec<usize>,
    /// Whether the others are replicas, so that it only matters after a failover.
    pub is_after_failover: bool,
    reader_names: Vec<String>,
    writer_names: Vec<String>,
    series: [String; 2],
}

/// Returns the mixes, those that matter now first. A member is `None` if its version is unknown.
pub fn mixes(members: &[Option<ShardMember>]) -> Vec<Mix> {
    let mut found = BTreeMap::<_, Mix>::new();
    let mut add = |is_after_failover, index, reader: &ShardMember, writer: &ShardMember| {
        let series = [reader.series.clone(), writer.series.clone()];
        let new = Mix { is_after_failover, series: series.clone(), ..Mix::default() };
        let mix = found.entry((is_after_failover, series)).or_insert(new);
        if !mix.readers.contains(&index) {
            mix.readers.push(index);
            mix.reader_names.push(reader.name.clone());
        }
        if !mix.writer_names.contains(&writer.name) {
            mix.writer_names.push(writer.name.clone());
        }
    };
    let mut shards = BTreeMap::<_, Vec<_>>::new();
    for (index, member) in members.iter().enumerate() {
        let Some(member) = member else { continue };
        match member.master.and_then(|master| members[master].as_ref()) {
            Some(master) if !member.can_sync_from(master) => add(false, index, member, master),
            _ => shards.entry(member.master.unwrap_or(index)).or_default().push((index, member)),
        }
    }
    for shard in shards.values() {
        for (_, heir) in shard.iter().filter(|(_, member)| member.master.is_some()) {
            for &(index, other) in shard.iter().filter(|(_, other)| !other.can_sync_from(heir)) {
                add(true, index, other, heir);
            }
        }
    }
    found.into_values().collect()
}

impl Mix {
    /// Says what fails, in a sentence without a full stop.
    pub fn fact(&self) -> String {
        let [old, new] = &self.series;
        let readers = abbreviated_names(&self.reader_names);
        let writers = abbreviated_names(&self.writer_names);
        if self.is_after_failover {
            tr!(
                "After a failover to {writers} ({new}), {readers} ({old}) cannot load the new \
                 master's dump in a full sync",
                "故障转移到 {writers}（{new}）之后，{readers}（{old}）在全量同步时无法加载新主节点的转储"
            )
        } else {
            tr!(
                "{readers} ({old}) cannot load the dump of {writers} ({new}), so every full sync \
                 fails",
                "{readers}（{old}）无法加载 {writers}（{new}）的转储，所以全量同步总会失败"
            )
        }
    }

    /// Says what fails and what to do, in a sentence.
    pub fn warning(&self) -> String {
        let fact = self.fact();
        if self.is_after_failover {
            tr!("{fact}; finish the upgrade soon.", "{fact}；请尽快完成升级。")
        } else {
            tr!(
                "{fact}; give each replica its master's version.",
                "{fact}；请让从节点使用与主节点相同的版本。"
            )
        }
    }
}
