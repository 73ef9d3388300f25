//! Which servers have which writes, and whose data a plan has to keep.

use super::deployment::Deployment;
use super::node::Presence;
use engine::base::{Dur, tr};
use support::counted;

/// The times in the replies of different processes may be off by this much.
const SLACK: Dur = Dur::secs(2);

impl Deployment {
    /// Returns whether the evidence shows that one server of a shard has all writes of another.
    pub fn has_all_writes_of(&self, holder: usize, other: usize) -> bool {
        if holder == other || self.nodes[other].keys() == Some(0) {
            true
        } else if !self.nodes[other].is_running() {
            self.has_fed_silent_replica(holder, other)
        } else if !self.nodes[holder].is_running() {
            self.is_only_source(holder, other)
        } else {
            self.continues_stream(holder, other)
        }
    }

    /// A replica has only what its master sent, unless the master has restarted since.
    fn has_fed_silent_replica(&self, master: usize, replica: usize) -> bool {
        let source = &self.nodes[master];
        let replica = &self.nodes[replica];
        let Some(unheard) = replica.peer_view.unheard else { return false };
        let is_same_process = if source.is_running() {
            source.seconds("uptime_in_seconds") > Some(unheard + SLACK)
        } else {
            source.peer_view.unheard.is_some_and(|silence| unheard <= silence + SLACK)
        };
        replica.peer_view.was_following && replica.master == Some(master) && is_same_process
    }

    /// A replica that has had no link to its master may have the writes of an earlier one.
    fn is_only_source(&self, master: usize, replica: usize) -> bool {
        let node = &self.nodes[replica];
        let has_others = node.is_master()
            || node.has_restarted()
            || self.followed(replica).is_some_and(|followed| followed != master);
        node.master == Some(master) && !has_others
    }

    /// Compares the replication ids and offsets of two running servers.
    fn continues_stream(&self, holder: usize, other: usize) -> bool {
        let node = &self.nodes[holder];
        let (Some(own_stream), Some(stream)) =
            (node.field("master_replid"), self.nodes[other].field("master_replid"))
        else {
            return self.is_in_sync(other) && self.followed(other) == Some(holder);
        };
        let offset = self.nodes[other].offset();
        if own_stream == stream {
            // The replies were not written at the same moment.
            return self.is_in_sync(holder) || node.is_master() || node.offset() >= offset;
        }
        node.field("master_replid2") == Some(stream) && node.number("second_repl_offset") > offset
    }

    /// Returns whether a replica gets the stream of a master that replies.
    pub fn is_in_sync(&self, replica: usize) -> bool {
        let node = &self.nodes[replica];
        let master = self.followed(replica).map(|master| &self.nodes[master]);
        node.is_running()
            && node.fields.flag("master_link_status") == Some(true)
            && !node.has_lost_touch()
            && master.is_some_and(|master| master.is_running() && master.is_master())
    }

    /// Returns whether a running server had lost the master of its shard before that went silent.
    fn is_stale(&self, server: usize) -> bool {
        let node = &self.nodes[server];
        let silence = node.master.and_then(|master| self.nodes[master].peer_view.unheard);
        if node.is_master() {
            // An earlier master that has started since then has only its old files.
            let times = node.seconds("uptime_in_seconds").zip(silence);
            return times.is_some_and(|(uptime, silence)| uptime <= silence + SLACK);
        }
        let is_earlier = |(apart, silence): (Dur, Dur)| apart > silence + SLACK;
        node.faults.is_too_old
            || node.has_restarted()
            || node.is_link_down() && node.time_apart().zip(silence).is_some_and(is_earlier)
    }

    /// Returns the servers of a shard that may each have writes which all others lack. A silent
    /// master is left out if a replica has followed it to the end.
    pub fn rival_datasets(&self, master: usize) -> Vec<usize> {
        let mut rivals: Vec<usize> = Vec::new();
        for server in self.shard(master) {
            let node = &self.nodes[server];
            let is_covered = rivals.iter().any(|&rival| self.has_all_writes_of(rival, server));
            if node.is_running() && node.keys() > Some(0) && !is_covered {
                rivals.retain(|&rival| !self.has_all_writes_of(server, rival));
                rivals.push(server);
            }
        }
        let head = &self.nodes[master];
        let is_current = |&server: &usize| !self.is_stale(server);
        if head.is_running() || head.contact.address.is_none() || rivals.iter().any(is_current) {
            return rivals;
        }
        if head.presence == Presence::Frozen {
            return vec![master];
        }
        if rivals.is_empty() {
            let mut silent = self.replicas(master);
            silent.retain(|&replica| !self.nodes[replica].is_running());
            rivals.extend(
                silent.into_iter().min_by_key(|&replica| self.nodes[replica].peer_view.unheard),
            );
        }
        [vec![master], rivals].concat()
    }

    /// Returns the masters whose shards have datasets between which the operator has to choose.
    fn contested_shards(&self) -> impl Iterator<Item = (usize, Vec<usize>)> {
        let masters = self.troubled_masters().into_iter();
        let shards = masters.map(|master| (master, self.rival_datasets(master)));
        shards.filter(|(_, rivals)| rivals.len() > 1)
    }

    /// Describes the choice between the datasets of running servers.
    pub fn conflict_in_memory(&self) -> Option<String> {
        let mut shards = self.contested_shards().filter(|(m, _)| self.nodes[*m].is_running());
        let (_, rivals) = shards.next()?;
        let names = self.names(&rivals);
        let others = match shards.count() {
            0 => String::new(),
            more => {
                tr!(", as in {}", "（另有 {}也是如此）", counted(more, "other shard", "个分片"))
            }
        };
        Some(tr!(
            "{names} may each have writes that the other lacks{others}. More keys do not mean newer \
             data",
            "{names} 可能各有对方没有的写入{others}。键多不等于数据更新"
        ))
    }

    /// Describes each choice between the files of a silent master and other datasets.
    pub fn conflicts_with_files(&self) -> Vec<String> {
        let mut conflicts = Vec::new();
        for (master, rivals) in self.contested_shards() {
            if self.nodes[master].is_running() {
                continue;
            }
            let names = self.names(&rivals);
            let name = self.names(&[master]);
            conflicts.push(tr!(
                "the files of {name} may have the newest data, or none. Look at them before you \
                     choose between {names}",
                "{name} 的文件里可能有最新的数据，也可能什么都没有。\
                     请先查看这些文件，再在 {names} 之间做选择"
            ));
        }
        conflicts
    }
}
