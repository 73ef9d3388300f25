//! The events that have happened, with a line that joins the causes of the selected one.

use std::collections::BTreeSet;

use super::index::{EventRow, actor_of};
use super::sentences::Weight;
use super::{Cell, ListFigure, ListRow, Thread, cell, plain};
use crate::player::stage::{Cue, Phrase, Scene, Span};
use crate::player::{ink::Ink, totals::LostWrites};
use engine::base::{Id, SimTime, tr};
use engine::trace::{Event, Fact};
use support::{Order as _, grouped};

/// A row of the list, as far as it has happened.
#[derive(Clone, Copy)]
struct Entry<'a> {
    id: usize,
    at: SimTime,
    content: Content<'a>,
}

#[derive(Clone, Copy)]
enum Content<'a> {
    Events { row: &'a EventRow, past: &'a [usize] },
    Loss(&'a LostWrites),
}

impl<'a> Entry<'a> {
    fn events(self) -> &'a [usize] {
        match self.content {
            Content::Events { past, .. } => past,
            Content::Loss(_) => &[],
        }
    }

    fn matters(&self) -> bool {
        match self.content {
            Content::Events { row, .. } => row.sentence.weight > Weight::Echo,
            Content::Loss(_) => true,
        }
    }
}

impl Scene<'_> {
    pub(super) fn event_list(&self, cue: &Cue) -> ListFigure {
        let search = cue.search.trim();
        let record = self.events_since(SimTime::ZERO);
        let index = self.accounts.events.read(self, search, record.len());
        let entries = self.entries(&index.rows, record, search);
        let ids = Vec::from_iter(entries.iter().map(|entry| entry.id));
        let chosen = ids.iter().position(|&id| Some(id) == cue.row);
        let latest = entries.iter().rposition(|entry| entry.matters() || !search.is_empty());
        let selected = chosen.or(latest).unwrap_or(0);

        let effect = entries.get(selected).and_then(|&entry| self.event_behind(entry, &entries));
        let mut causes = effect.map(|it| index.causes.of(it, record)).unwrap_or_default();
        causes.extend(effect);
        let is_cause = |entry: &Entry<'_>| entry.events().iter().any(|it| causes.contains(it));
        let first_cause = entries[..selected].iter().position(is_cause);
        let thread = |position: usize| match first_cause? {
            first if position < first || position > selected => None,
            first if position == first => Some(Thread::First),
            _ if position == selected => Some(Thread::Effect),
            _ if is_cause(&entries[position]) => Some(Thread::Cause),
            _ => Some(Thread::Passing),
        };
        let row = |position: usize| {
            let entry = entries[position];
            let row = self.timed_row(entry.id, entry.at, self.entry_cells(entry));
            ListRow { thread: thread(position), ..row }
        };

        let name = tr!("Events", "事件");
        let legend = tr!("the line joins the causes", "连线串起原因");
        let note = self.search_note(search, if first_cause.is_some() { &legend } else { "" });
        let mut list = ListFigure::new(name, note, &ids, selected, row);
        list.is_following = chosen.is_none();
        list.caption = match entries.get(selected) {
            Some(&entry) => self.entry_caption(entry, first_cause.map(|first| entries[first])),
            None => cell(tr!("No event so far matches.", "还没有符合的事件。"), Ink::Faint),
        };
        list
    }

    /// Returns the first event of an entry or, for a loss, the promotion that has caused it.
    fn event_behind(&self, entry: Entry<'_>, entries: &[Entry<'_>]) -> Option<usize> {
        let Content::Loss(loss) = entry.content else { return entry.events().first().copied() };
        let master = loss.replacement?.master;
        let record = self.timeline.record();
        let replaces = |event: &Event| {
            let mut failovers = self.failovers.iter();
            matches!(event.fact, Fact::Promoted { .. } | Fact::MasterModeEnabled { .. })
                && failovers.any(|it| it.is_about(master) && it.winner_host() == Some(event.host))
        };
        let earlier = entries.iter().filter(|other| other.at <= entry.at);
        earlier.flat_map(|other| other.events()).copied().rfind(|&event| replaces(&record[event]))
    }

    /// Returns the search, or else a legend.
    pub(super) fn search_note(&self, search: &str, legend: &str) -> Phrase {
        if search.is_empty() {
            return Phrase::new(legend, Ink::Faint);
        }
        Phrase::new(tr!("with “{search}”", "含“{search}”"), Ink::Voice).or("“…”")
    }

    /// Returns the past rows and the losses in the order of time. Only losses have odd ids.
    fn entries<'r>(
        &'r self,
        rows: &'r [EventRow],
        record: &[Event],
        search: &str,
    ) -> Vec<Entry<'r>> {
        let mut entries = Vec::new();
        for row in rows.iter().take_while(|row| row.events[0] < record.len()) {
            let past = &row.events[..row.events.partition_point(|&event| event < record.len())];
            let content = Content::Events { row, past };
            entries.push(Entry { id: 2 * past[0], at: record[past[0]].at, content });
        }
        for (number, loss) in self.totals.losses.iter().enumerate() {
            let content = Content::Loss(loss);
            let entry = Entry { id: 2 * number + 1, at: loss.at, content };
            if self.is_found(&self.entry_text(entry), search) {
                entries.push(entry);
            }
        }
        entries.order_by_key(|entry| entry.at);
        entries
    }

    fn entry_text(&self, entry: Entry<'_>) -> String {
        let cells = self.entry_cells(entry);
        format!("{} {}", plain(&cells[0]), cells[1][0].text).trim_start().into()
    }

    /// Returns the actor, and the sentence with the others who did the same.
    fn entry_cells(&self, entry: Entry<'_>) -> Vec<Cell> {
        let (row, past) = match entry.content {
            Content::Events { row, past } => (row, past),
            Content::Loss(&LostWrites { count, .. }) => {
                let text = match count {
                    1 => tr!("1 acknowledged write is lost", "丢失 1 条已确认的写入"),
                    _ => tr!(
                        "{} acknowledged writes are lost",
                        "丢失 {} 条已确认的写入",
                        grouped(count)
                    ),
                };
                return vec![Vec::new(), cell(text, Ink::Bad)];
            }
        };
        let record = self.timeline.record();
        let events = Vec::from_iter(past.iter().map(|&event| &record[event]));
        let (hosts, text) = self.link_change(&events).unwrap_or_else(|| {
            let mut seen = BTreeSet::new();
            let hosts = events.iter().map(|event| actor_of(event)).filter(|&it| seen.insert(it));
            (hosts.collect(), row.sentence.text.clone())
        });
        let mut words = cell(text, row.sentence.ink);
        if hosts.len() > 1 {
            words.push(Span::new(tr!(" · also ", " · 还有 "), Ink::Faint));
            words.extend(self.name_spans(&hosts[1..]));
        }
        vec![self.name_spans(&hosts[..hosts.len().min(1)]), words]
    }

    /// Sums up the links that were cut or healed at once. Returns the smaller side, and the words.
    fn link_change(&self, events: &[&Event]) -> Option<(Vec<usize>, String)> {
        let mut links = Vec::new();
        for event in events {
            let (Fact::LinkCut { from, to } | Fact::LinkHealed { from, to }) = event.fact else {
                return None;
            };
            links.push((from.index(), to.index()));
        }
        let (sender, receiver) = links[0];
        links.sort_unstable();
        let near = Vec::from_iter(links.iter().filter(|it| it.1 == receiver).map(|it| it.0));
        let far = Vec::from_iter(links.iter().filter(|it| it.0 == sender).map(|it| it.1));
        let has = |side: &[usize], host: usize| side.binary_search(&host).is_ok();
        let leads_out = |&&(from, to): &&(usize, usize)| has(&near, from) && has(&far, to);
        let leads_back = |&&(from, to): &&(usize, usize)| has(&far, from) && has(&near, to);
        let out = links.iter().filter(leads_out).count();
        let back = links.iter().filter(leads_back).count();
        let is_cut = matches!(events[0].fact, Fact::LinkCut { .. });
        let has_sides = out == near.len() * far.len() && out + back == links.len();
        if !has_sides || back != 0 && back != out {
            let count = links.len();
            let cut = tr!("{count} one-way links are cut", "{count} 条单向链路断开");
            let healed = tr!("{count} one-way links are healed", "{count} 条单向链路恢复");
            return Some((Vec::new(), if is_cut { cut } else { healed }));
        }
        let nodes = |side: &[usize]| side.iter().filter(|&&host| self.is_node(host)).count();
        let (near, far) =
            if back > 0 && nodes(&far) < nodes(&near) { (far, near) } else { (near, far) };
        let far = self.few_names(&far);
        let text = match (is_cut, back > 0) {
            (true, true) => tr!("is cut off from {far}", "与 {far} 断开"),
            (true, false) => tr!("is cut off from {far}, one way", "到 {far} 的方向断开"),
            (false, _) => tr!("reaches {far} again", "与 {far} 恢复连通"),
        };
        Some((near, text))
    }

    /// Explains an entry. One that needs no explanation is repeated in full, with its origin.
    fn entry_caption(&self, entry: Entry<'_>, origin: Option<Entry<'_>>) -> Vec<Span> {
        let said = self.entry_text(entry);
        let explanation = match entry.content {
            Content::Events { past, .. } => self.explain_event(&self.timeline.record()[past[0]]),
            Content::Loss(LostWrites { cause, .. }) => {
                let why = cause.explanation().get();
                Some(tr!("{said}. The cause: {why}.", "{said}。原因：{why}。"))
            }
        };
        let text = match (explanation, origin) {
            (Some(explanation), _) => explanation,
            (None, Some(origin)) => {
                let time = entry.at.since(origin.at).rounded();
                let origin = self.entry_text(origin);
                tr!(
                    "{said}. It began {time} earlier: {origin}.",
                    "{said}。起因在 {time} 之前：{origin}。"
                )
            }
            (None, None) => tr!("{said}.", "{said}。"),
        };
        cell(text, Ink::Text)
    }
}
