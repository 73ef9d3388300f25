//! The clients' writes as strips along the timeline.

use std::collections::BTreeMap;

use super::writes::{EndedWrite, only_reads, waits_for_replicas};
use super::{FULL_LENGTH, Figure, FigureRow, Gauge, Scene, Segment, Span, Texture, TimeAxis};
use crate::base::{Dur, SimTime, tr};
use crate::player::panels::Ink;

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
    pub(super) fn writes_figure(
        &self,
        writes: &[(EndedWrite, Texture)],
        axis: &TimeAxis,
        lit: bool,
    ) -> Option<Figure> {
        let length = axis.to - axis.from;
        let cells = (length / MIN_CELL.0 as i64).min(MAX_CELLS);
        let by_shard =
            self.client_hosts().len() == 1 && (2..=MAX_STRIPS).contains(&self.shards().len());
        let mut strips = self.empty_strips(by_shard, cells as usize);
        for (write, texture) in writes {
            let row = if by_shard {
                write.slot.and_then(|slot| self.shard_for(slot))
            } else {
                self.client_hosts().position(|client| client == write.client)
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
        let strip = |host: usize, writer: usize, ink| Strip {
            uses_wait: waits_for_replicas(self.client_spec(writer)),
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
            let only_client = self.client_hosts().start;
            let masters = self.shards().iter().map(|shard| shard.master);
            return masters.map(|master| strip(master, only_client, self.colour(master))).collect();
        }
        self.client_hosts()
            .take(MAX_STRIPS)
            .map(|client| strip(client, client, Ink::Good))
            .collect()
    }

    fn strip_row(&self, strip: Strip) -> FigureRow {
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
                text.push(Span::new(
                    format!("{gap}{} {count}", texture.sign()),
                    strip.ink_of(texture),
                ));
            }
        }
        if text.is_empty() && !strip.counts.is_empty() {
            text.push(if self.is_down() && strip.latest < self.ago(STALLED_AFTER) {
                Span::new(tr!(self.lang, "stalled", "停滞"), Ink::Warn)
            } else {
                Span::new(tr!(self.lang, "no errors", "没有错误"), Ink::Faint)
            });
        }
        FigureRow { gauge: Some(Gauge::Bar(strip.segments())), label: strip.label, text }
    }
}
