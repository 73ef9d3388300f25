//! The clients' writes as strips along the timeline.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use super::writes::{GradedWrite, only_reads, waits_for_replicas};
use super::{FULL_LENGTH, Figure, FigureRow, Gauge, Scene, Segment, Span, Texture, TimeAxis};
use crate::base::{Dur, SimTime, tr};
use crate::learn::player::panels::Ink;

/// A strip has this many cells, unless they would be shorter than [`MIN_CELL`].
const MAX_CELLS: i64 = 100;
const MIN_CELL: Dur = Dur::ms(250);
/// A client that has heard nothing for this long is stalled.
const STALLED_AFTER: Dur = Dur::secs(1);
/// A longer name is the whole label of its strip.
const MAX_NAME: usize = 8;
/// The largest number of strips.
const MAX_STRIPS: usize = 4;

/// The writes of one client, or to one shard.
struct Strip {
    ink: Ink,
    cells: Vec<Texture>,
    /// The number of writes on the axis, by what has become of them.
    counts: BTreeMap<Texture, u64>,
    latest: SimTime,
}

impl Strip {
    fn ink_of(&self, texture: Texture) -> Ink {
        match texture {
            Texture::Solid => self.ink,
            Texture::Hatched => Ink::Warn,
            Texture::Lost => Ink::Bad,
            Texture::Failed | Texture::Empty => Ink::Faint,
        }
    }

    fn segments(&self) -> Vec<Segment> {
        let mut segments = Vec::new();
        let edge = |cell: usize| cell as u32 * FULL_LENGTH / self.cells.len() as u32;
        let mut first = 0;
        for run in self.cells.chunk_by(|a, b| a == b) {
            let length = edge(first + run.len()) - edge(first);
            first += run.len();
            segments.push(Segment { length, texture: run[0], ink: self.ink_of(run[0]) });
        }
        segments
    }
}

impl Scene<'_> {
    /// Returns a strip along the axis for each client or, if there is only one, for each shard.
    /// Unless the text points at the writes, only those with trouble remain, the worst first.
    pub(super) fn writes_figure(
        &self,
        writes: &[GradedWrite],
        axis: &TimeAxis,
        lit: bool,
    ) -> Option<Figure> {
        if self.world.plan.clients.iter().all(|client| only_reads(&client.spec)) {
            return None;
        }
        let clients = self.client_hosts();
        let mut rows = if clients.len() == 1 && (2..=MAX_STRIPS).contains(&self.shards().len()) {
            self.shard_strips(clients.start, writes, axis)
        } else {
            clients.take(MAX_STRIPS).map(|client| self.client_strip(client, writes, axis)).collect()
        };
        if !lit {
            rows.retain(|row| trouble(row).is_some());
            rows.sort_by_key(|row| Reverse(trouble(row)));
        }
        (!rows.is_empty()).then(|| Figure { lit, ..Figure::new(rows) })
    }

    fn client_strip(&self, client: usize, writes: &[GradedWrite], axis: &TimeAxis) -> FigureRow {
        let own = writes.iter().filter(|graded| graded.write.client == client);
        let label = match self.name(client) {
            name if name.len() > MAX_NAME => name.into(),
            name => tr!(self.lang, "writes of {name}", "{name} 的写入"),
        };
        self.strip_row(label, client, &self.strip(own, axis, Ink::Good))
    }

    /// Leaves out the shards without writes, unless none has any.
    fn shard_strips(
        &self,
        client: usize,
        writes: &[GradedWrite],
        axis: &TimeAxis,
    ) -> Vec<FigureRow> {
        let mut by_shard = vec![Vec::new(); self.shards().len()];
        for graded in writes {
            if let Some(shard) = graded.write.slot.and_then(|slot| self.shard_for(slot)) {
                by_shard[shard].push(graded);
            }
        }
        let mut used = Vec::new();
        let mut unused = Vec::new();
        for (shard, own) in self.shards().iter().zip(by_shard) {
            let label = match self.name(shard.master) {
                name if name.len() > MAX_NAME => name.into(),
                name => tr!(self.lang, "writes to {name}", "写入 {name}"),
            };
            let strip = self.strip(own, axis, self.colour(shard.master));
            let rows = if strip.counts.is_empty() { &mut unused } else { &mut used };
            rows.push(self.strip_row(label, client, &strip));
        }
        if used.is_empty() { unused } else { used }
    }

    /// Each cell shows the worst that has become of a write in its time.
    fn strip<'w>(
        &self,
        writes: impl IntoIterator<Item = &'w GradedWrite>,
        axis: &TimeAxis,
        ink: Ink,
    ) -> Strip {
        let length = axis.to - axis.from;
        let cell_count = (length / MIN_CELL.0 as i64).min(MAX_CELLS);
        let mut cells = vec![Texture::Empty; cell_count as usize];
        let mut counts = BTreeMap::new();
        let mut latest = SimTime::ZERO;
        for GradedWrite { write, texture } in writes {
            latest = latest.max(write.at);
            let since = self.relative(write.at) - axis.from;
            if (0..length).contains(&since) {
                let cell = &mut cells[(since * cell_count / length) as usize];
                *cell = (*cell).max(*texture);
                *counts.entry(*texture).or_default() += 1;
            }
        }
        Strip { ink, cells, counts, latest }
    }

    fn strip_row(&self, label: String, client: usize, strip: &Strip) -> FigureRow {
        let mut text = Vec::new();
        for texture in [Texture::Lost, Texture::Hatched, Texture::Failed] {
            let Some(&count) = strip.counts.get(&texture) else { continue };
            let gap = if text.is_empty() { "" } else { "  " };
            let count = self.describe_count(count, texture, client);
            text.push(Span::new(format!("{gap}{} {count}", texture.sign()), strip.ink_of(texture)));
        }
        if text.is_empty() && !strip.counts.is_empty() {
            text.push(self.describe_faultless(strip));
        }
        FigureRow { gauge: Some(Gauge::Bar(strip.segments())), label, text }
    }

    fn describe_count(&self, count: u64, texture: Texture, client: usize) -> String {
        match texture {
            Texture::Lost => tr!(self.lang, "{count} lost", "丢失 {count} 条"),
            Texture::Hatched => tr!(self.lang, "{count} at risk", "{count} 条可能丢失"),
            _ if waits_for_replicas(self.client_spec(client)) => {
                tr!(self.lang, "{count} unconfirmed", "{count} 条未确认")
            }
            _ => tr!(self.lang, "{count} failed", "失败 {count} 条"),
        }
    }

    /// Describes a strip whose writes have all succeeded.
    fn describe_faultless(&self, strip: &Strip) -> Span {
        if self.is_down() && strip.latest < self.ago(STALLED_AFTER) {
            Span::new(tr!(self.lang, "stalled", "停滞"), Ink::Warn)
        } else {
            Span::new(tr!(self.lang, "no errors", "没有错误"), Ink::Faint)
        }
    }
}

/// Returns the worst that has gone wrong in a strip, and for how long.
fn trouble(strip: &FigureRow) -> Option<(Texture, u32)> {
    let Some(Gauge::Bar(segments)) = &strip.gauge else { return None };
    segments.iter().filter(|it| it.texture > Texture::Solid).map(|it| (it.texture, it.length)).max()
}
