//! The figures that are lists: events, beliefs, packets and the facts of a node.
//!
//! For the events, `index` groups the trace into rows, `causes` finds what led to what, `sentences`
//! has their words, and `explanations` the captions.

mod beliefs;
mod causes;
mod events;
mod explanations;
mod index;
mod node;
mod packets;
mod parts;
mod sentences;

pub(crate) use index::EventCache;
pub(super) use packets::{packet_arrow, packet_id};
pub(crate) use parts::{Cell, ListFigure, ListRow, Thread};

use super::{Cue, Scene, Span};
use crate::player::ink::Ink;
use engine::base::{Id, SimTime};
use engine::trace::HostId;
use engine::world::NO_HOST;
use scenario::MainFigure;

/// Further hosts are only counted.
const MAX_NAMES: usize = 4;

impl Scene<'_> {
    /// Returns the list that the cue asks for, if it asks for one.
    pub fn list_figure(&self, cue: &Cue) -> Option<ListFigure> {
        match cue.figure {
            MainFigure::Failover => None,
            MainFigure::Events => Some(self.event_list(cue)),
            MainFigure::Beliefs => Some(self.belief_list(cue)),
            MainFigure::Packets => Some(self.packet_list(cue)),
            MainFigure::Node => Some(self.node_list(cue)),
        }
    }

    fn timed_row(&self, id: usize, at: SimTime, cells: Vec<Cell>) -> ListRow {
        let at = self.relative(at);
        let seconds = crate::player::text::seconds(at, 3);
        let time = format!("{} s", seconds.trim_start_matches('+'));
        ListRow { id, at: Some(at), time, thread: None, cells }
    }

    /// Returns the name of a host in the colour of its shard.
    fn name_span(&self, host: usize) -> Span {
        let id = HostId::new(host);
        let name = if id == NO_HOST { "" } else { self.timeline.names().host_name(id) };
        Span::new(name, self.colour(host))
    }

    /// Names the first few hosts, and counts the rest.
    fn name_spans(&self, hosts: &[usize]) -> Cell {
        let named = if hosts.len() > MAX_NAMES { MAX_NAMES - 1 } else { hosts.len() };
        let mut spans = Vec::new();
        for &host in &hosts[..named] {
            spans.extend([self.name_span(host), Span::new(" ", Ink::Text)]);
        }
        if named < hosts.len() {
            spans.push(Span::new(format!("+{}", hosts.len() - named), Ink::Text));
        } else {
            spans.pop();
        }
        spans
    }

    fn few_names(&self, hosts: &[usize]) -> String {
        plain(&self.name_spans(hosts))
    }

    /// Whether a text has all words of a search. The name of a host must be a whole word.
    fn is_found(&self, text: &str, search: &str) -> bool {
        let text = text.to_lowercase();
        let is_gap = |sign: char| !sign.is_ascii_alphanumeric() && !"-_".contains(sign);
        search.split_whitespace().all(|term| {
            let wanted = term.to_lowercase();
            let is_word = || text.split(is_gap).any(|word| word == wanted);
            let is_name = || !term.contains(is_gap) && self.host_named(term).is_some();
            text.contains(&wanted) && (is_word() || !is_name())
        })
    }
}

fn cell(text: impl Into<String>, ink: Ink) -> Cell {
    vec![Span::new(text, ink)]
}

fn plain(spans: &[Span]) -> String {
    spans.iter().map(|span| span.text.as_str()).collect()
}
