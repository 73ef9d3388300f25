//! The clients' writes: which succeeded or failed, which are at risk, and which are lost.

use std::collections::{BTreeMap, BTreeSet};

use super::shards::StageShard;
use super::{Cue, FULL_LENGTH, Figure, FigureRow, Gauge, Scene, Segment, Span, Texture, TimeAxis};
use crate::base::{Dur, Id, NodeTime, SimTime, tr};
use crate::check::ledger::{WriteSet, unreplicated};
use crate::player::panels::Ink;
use crate::redis::tools::clients::{App, ClientSpec, Outcome, topology};
use crate::scenario::lesson::pointer::Pointer;
use crate::trace::{Fact, HostId};
use crate::world::probe::view::Process;

/// A strip has this many cells, unless they would be shorter than [`MIN_CELL`].
const MAX_CELLS: i64 = 100;
const MIN_CELL: Dur = Dur::ms(250);
/// A client that has heard nothing for this long is stalled.
const STALLED_AFTER: Dur = Dur::secs(1);
/// A longer name is the whole label of its strip.
const MAX_NAME: usize = 8;
/// The largest number of strips.
const MAX_STRIPS: usize = 4;

/// A write that has ended.
pub(super) struct EndedWrite {
    pub at: SimTime,
    pub client: usize,
    /// `None` if the client does not use slots.
    slot: Option<u16>,
    /// The key and the number of the write, as in [`WriteSet`]. `None` if it failed.
    acked: Option<(u32, u32)>,
}

impl EndedWrite {
    pub fn succeeded(&self) -> bool {
        self.acked.is_some()
    }
}

/// Acknowledged writes that would be lost if a replica took over now.
#[derive(Default)]
pub(super) struct AtRisk {
    by_master: BTreeMap<usize, WriteSet>,
}

impl AtRisk {
    pub fn on(&self, master: usize) -> u64 {
        self.by_master.get(&master).map_or(0, WriteSet::len)
    }

    pub fn total(&self) -> u64 {
        self.by_master.values().map(WriteSet::len).sum()
    }

    /// Returns the masters that have such writes.
    pub fn masters(&self) -> BTreeSet<HostId> {
        let masters = self.by_master.keys().filter(|&&master| self.on(master) > 0);
        masters.map(|&master| HostId::new(master)).collect()
    }

    fn contains(&self, client: HostId, key: u32, number: u32) -> bool {
        self.by_master.values().any(|writes| writes.contains(client, key, number))
    }
}

/// The writes of one client, or to one shard.
#[derive(Clone)]
struct Strip {
    label: String,
    ink: Ink,
    /// Whether the client uses WAIT.
    uses_wait: bool,
    cells: Vec<Texture>,
    counts: BTreeMap<Texture, u64>,
    latest: SimTime,
}

pub(super) fn only_reads(client: &ClientSpec) -> bool {
    // `reads` counts in thousandths.
    matches!(client, ClientSpec::App(app) if app.reads == 1000)
}

/// Whether a write counts only once WAIT confirms it. One that does not count may still be there.
pub(super) fn waits_for_replicas(client: &ClientSpec) -> bool {
    matches!(client, ClientSpec::App(app) if app.wait.is_some())
}

impl Scene<'_> {
    /// Returns the writes of all clients that have ended since `from`.
    pub(super) fn writes_since(&self, from: SimTime) -> Vec<EndedWrite> {
        let mut writes = Vec::new();
        for event in self.events_since(from) {
            let (slot, acked) = match event.fact {
                Fact::WriteAcked { key, version, slot, .. } => (slot, Some((key, version))),
                Fact::WriteFailed { slot, .. } => (slot, None),
                _ => continue,
            };
            writes.push(EndedWrite {
                at: event.at,
                client: event.host.index(),
                slot: Some(slot),
                acked,
            });
        }
        // Only applications record each write in the trace.
        let simulated = |at: NodeTime| SimTime(at.0.saturating_sub(self.world.plan.epoch_us));
        for client in self.client_hosts() {
            if let Some(writer) = self.world.client(HostId::new(client)) {
                for (index, write) in writer.writes.iter().enumerate().rev() {
                    let Some((at, outcome)) = write.done else { continue };
                    if simulated(at) < from {
                        break;
                    }
                    let acked = (outcome == Outcome::Acked).then_some((0, index as u32 + 1));
                    writes.push(EndedWrite {
                        at: simulated(at),
                        client,
                        slot: Some(write.slot),
                        acked,
                    });
                }
            }
            if let Some(writer) = self.world.sentinel_client(HostId::new(client)) {
                let acks = writer.acks.iter().enumerate().rev();
                for (index, ack) in acks.take_while(|(_, ack)| simulated(ack.1) >= from) {
                    let acked = Some((0, index as u32 + 1));
                    writes.push(EndedWrite { at: simulated(ack.1), client, slot: None, acked });
                }
            }
        }
        writes
    }

    /// Returns the host of a node in an application's slot map.
    pub(super) fn host_in_map(&self, app: &App, node: topology::Node) -> Option<usize> {
        let address = app.topology.nodes.get(usize::from(node))?;
        self.world.last_host_at(*address).map(HostId::index)
    }

    /// Returns the nodes that a client sends its writes to.
    pub(super) fn write_targets(&self, client: usize) -> Vec<usize> {
        /// Enough keys to meet every master of a deployment whose arrows can be drawn.
        const SAMPLE: usize = 300;
        let host = HostId::new(client);
        let address = match &self.world.plan.clients[client - self.node_count()].spec {
            ClientSpec::Writer { node, .. } | ClientSpec::Prober { node, .. } => Some(*node),
            ClientSpec::Sentinel(_) => self.world.sentinel_client(host).and_then(|c| c.master()),
            ClientSpec::App(_) | ClientSpec::Outside(_) => None,
        };
        let fixed = address.and_then(|address| self.world.last_host_at(address));
        let mut targets: Vec<usize> = fixed.into_iter().map(HostId::index).collect();
        if let Some(app) = self.world.client(host).and_then(|client| client.app()) {
            let mut masters: Vec<topology::Node> = app
                .slots()
                .take(SAMPLE)
                .filter_map(|slot| Some(app.topology.shard(slot)?.master))
                .collect();
            masters.sort_unstable();
            masters.dedup();
            targets.extend(masters.into_iter().filter_map(|node| self.host_in_map(app, node)));
        }
        // Before its first write, a client without a slot map has only one choice.
        let has_begun = self.now() > self.formed_at() + Dur::ms(100);
        if targets.is_empty() && !has_begun && !self.is_cluster() {
            targets.extend(self.shards.first().map(|shard| shard.master));
        }
        targets.sort_unstable();
        targets
    }

    /// Returns how many commands of a client wait for a reply from the node.
    pub(super) fn pending_commands(&self, client: usize, node: usize) -> usize {
        let Some(program) = self.world.client(HostId::new(client)) else { return 0 };
        if let Some(app) = program.app() {
            return app
                .nodes_awaiting_reply()
                .filter(|&to| self.host_in_map(app, to) == Some(node))
                .count();
        }
        if !self.write_targets(client).contains(&node) {
            return 0;
        }
        program.writes.iter().rev().take_while(|write| write.done.is_none()).count()
    }

    /// Whether something keeps a replica from following its master closely.
    pub(super) fn is_lagging(&self, replica: usize, master: usize) -> bool {
        let link = (HostId::new(master), HostId::new(replica));
        self.is_cut(master, replica)
            || self.world.net.slow.contains_key(&link)
            || self.node(replica).process != Process::Up
            || !self.node(master).process.runs()
    }

    /// Returns the running replicas of a shard that could take over from its master.
    fn electable_replicas(&self, shard: &StageShard) -> Vec<usize> {
        let mut replicas = shard.nodes.clone();
        replicas.retain(|&node| {
            node != shard.master && self.node(node).process.runs() && !self.is_master(node)
        });
        // A replica behind the wall cannot be elected.
        if replicas.iter().any(|&replica| !self.is_cut_off(replica)) {
            replicas.retain(|&replica| !self.is_cut_off(replica));
        }
        replicas
    }

    /// Finds the writes that no replica has. A healthy replica is always a few microseconds behind,
    /// which only counts if the cue asks for its lag.
    pub(super) fn writes_at_risk(&self, cue: &Cue) -> AtRisk {
        let mut at_risk = AtRisk::default();
        for (index, shard) in self.shards.iter().enumerate() {
            let master = shard.master;
            let replicas = self.electable_replicas(shard);
            let lags = |&replica: &usize| {
                self.is_lagging(replica, master)
                    || cue.has(&Pointer::Lag(self.name(replica).into()))
            };
            if !replicas.is_empty() && replicas.iter().all(lags) {
                let replicas: Vec<HostId> = replicas.into_iter().map(HostId::new).collect();
                let owns = |slot| self.shard_for(slot) == Some(index);
                let writes = unreplicated(self.world, HostId::new(master), &replicas, owns);
                let lost = self.accounts.lost_at(self.now());
                if lost.is_none_or(|lost| writes.count_not_in(lost, self.world) > 0) {
                    at_risk.by_master.insert(master, writes);
                }
            }
        }
        at_risk
    }

    /// Returns the writes since `from`, each with what has become of it.
    pub(super) fn graded_writes(
        &self,
        from: SimTime,
        at_risk: &AtRisk,
    ) -> Vec<(EndedWrite, Texture)> {
        let lost = self.accounts.lost_at(self.now());
        let mut graded = Vec::new();
        for write in self.writes_since(from.max(self.formed_at())) {
            let client = HostId::new(write.client);
            let texture = match write.acked {
                None => Texture::Failed,
                Some((key, n)) if lost.is_some_and(|l| l.contains(client, key, n)) => Texture::Lost,
                Some((key, n)) if at_risk.contains(client, key, n) => Texture::Hatched,
                Some(_) => Texture::Solid,
            };
            graded.push((write, texture));
        }
        graded
    }

    /// Returns a strip along the axis for each client or, if there is only one, for each shard.
    pub(super) fn writes_figure(
        &self,
        writes: &[(EndedWrite, Texture)],
        axis: &TimeAxis,
        lit: bool,
    ) -> Option<Figure> {
        let length = axis.to - axis.from;
        let cells = (length / MIN_CELL.0 as i64).min(MAX_CELLS);
        let by_shard =
            self.client_hosts().len() == 1 && (2..=MAX_STRIPS).contains(&self.shards.len());
        let mut strips = self.empty_strips(by_shard, cells as usize);
        for (write, texture) in writes {
            let row = if by_shard {
                write.slot.and_then(|slot| self.shard_for(slot))
            } else {
                write.client.checked_sub(self.node_count())
            };
            let Some(strip) = row.and_then(|row| strips.get_mut(row)) else { continue };
            strip.latest = strip.latest.max(write.at);
            let since = self.relative(write.at) - axis.from;
            if (0..length).contains(&since) {
                let cell = &mut strip.cells[(since * cells / length) as usize];
                *cell = (*cell).max(*texture);
                *strip.counts.entry(*texture).or_default() += 1;
            }
        }
        if by_shard && strips.iter().any(|strip| !strip.counts.is_empty()) {
            strips.retain(|strip| !strip.counts.is_empty());
        }
        if self.world.plan.clients.iter().all(|client| only_reads(&client.spec)) {
            return None;
        }
        let rows: Vec<FigureRow> = strips.into_iter().map(|strip| self.strip_row(strip)).collect();
        (!rows.is_empty()).then_some(Figure::new(rows, lit))
    }

    fn empty_strips(&self, by_shard: bool, cells: usize) -> Vec<Strip> {
        let clients = &self.world.plan.clients;
        let strip = |host: usize, ink| Strip {
            uses_wait: clients
                .get(host.saturating_sub(self.node_count()))
                .is_some_and(|client| waits_for_replicas(&client.spec)),
            label: match self.name(host) {
                name if name.len() > MAX_NAME => name.into(),
                name if by_shard => tr!(self.lang, "writes to {name}", "写入 {name}"),
                name => tr!(self.lang, "writes of {name}", "{name} 的写入"),
            },
            ink,
            cells: vec![Texture::Empty; cells],
            counts: BTreeMap::new(),
            latest: SimTime::ZERO,
        };
        if by_shard {
            let masters = self.shards.iter().map(|shard| shard.master);
            return masters.map(|master| strip(master, self.colour(master))).collect();
        }
        self.client_hosts().take(MAX_STRIPS).map(|client| strip(client, Ink::Good)).collect()
    }

    fn strip_row(&self, strip: Strip) -> FigureRow {
        let ink = |texture| match texture {
            Texture::Solid => strip.ink,
            Texture::Hatched => Ink::Warn,
            Texture::Lost => Ink::Bad,
            Texture::Failed | Texture::Empty => Ink::Faint,
        };
        let mut segments = Vec::new();
        let edge = |cell: usize| cell as u32 * FULL_LENGTH / strip.cells.len() as u32;
        let mut first = 0;
        for run in strip.cells.chunk_by(|a, b| a == b) {
            let length = edge(first + run.len()) - edge(first);
            first += run.len();
            segments.push(Segment { length, texture: run[0], ink: ink(run[0]) });
        }
        let mut text: Vec<Span> = Vec::new();
        for texture in [Texture::Lost, Texture::Hatched, Texture::Failed] {
            if let Some(count) = strip.counts.get(&texture) {
                let gap = if text.is_empty() { "" } else { "  " };
                let count = match texture {
                    Texture::Lost => tr!(self.lang, "{count} lost", "丢失 {count} 条"),
                    Texture::Hatched => tr!(self.lang, "{count} at risk", "{count} 条可能丢失"),
                    _ if strip.uses_wait => {
                        tr!(self.lang, "{count} unconfirmed", "{count} 条未确认")
                    }
                    _ => tr!(self.lang, "{count} failed", "失败 {count} 条"),
                };
                text.push(Span::new(format!("{gap}{} {count}", texture.sign()), ink(texture)));
            }
        }
        if text.is_empty() && !strip.counts.is_empty() {
            text.push(if self.is_down() && strip.latest < self.ago(STALLED_AFTER) {
                Span::new(tr!(self.lang, "stalled", "停滞"), Ink::Warn)
            } else {
                Span::new(tr!(self.lang, "no errors", "没有错误"), Ink::Faint)
            });
        }
        FigureRow { label: strip.label, gauge: Some(Gauge::Bar(segments)), text }
    }
}
