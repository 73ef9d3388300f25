//! What the user has chosen to look at: the figure, its row, the node, and whose beliefs.

use super::{Model, time::Towards};
use crate::player::stage::{FigureRoom, ListFigure};
use engine::base::SimTime;
use scenario::MainFigure;

#[derive(Clone, Default)]
pub(super) struct Selection {
    pub figure: MainFigure,
    /// The id of the selected row of a list.
    pub row: Option<usize>,
    pub search: String,
    /// The node or client whose beliefs the stage shows instead of the truth.
    pub eyes: Option<usize>,
    /// Whether the card of [`Model::node`] is marked, because the user has picked or used it.
    pub marks_node: bool,
}

impl Model {
    pub fn figure(&self) -> MainFigure {
        self.selection.figure
    }

    pub fn show_figure(&mut self, figure: MainFigure) {
        self.selection.figure = figure;
        self.selection.row = None;
        self.selection.search.clear();
        self.close_replies();
    }

    /// Returns the figures that have something to show for this deployment.
    pub fn figures(&self) -> Vec<MainFigure> {
        let has_packets = self.is_cluster() || self.timeline().world().plan.has_sentinels();
        MainFigure::ALL.into_iter().filter(|it| has_packets || *it != MainFigure::Packets).collect()
    }

    pub(super) fn step_figure(&mut self, towards: Towards) {
        let all = self.figures();
        let at = all.iter().position(|figure| *figure == self.figure()).unwrap_or(0);
        self.show_figure(all[cycle(at, all.len(), towards)]);
    }

    /// Whether a list is on the screen, so that ↑ and ↓ select its rows.
    pub(crate) fn has_rows(&self) -> bool {
        self.figure() != MainFigure::Failover && !self.is_reading_replies()
    }

    fn list(&self) -> Option<ListFigure> {
        self.scene().list_figure(&self.stage_cue(FigureRoom::default()))
    }

    /// Selects a row, and pauses so that it stays where it is.
    pub(super) fn select_row(&mut self, id: usize) {
        self.selection.row = Some(id);
        self.playing = false;
    }

    pub(super) fn step_row(&mut self, towards: Towards) {
        let Some(list) = self.list() else { return };
        let neighbour = if towards == Towards::Next { list.next } else { list.previous };
        if let Some(id) = neighbour.or(list.selected) {
            self.select_row(id);
        }
    }

    /// Returns the time of the row that the user has selected, unless the run is already there.
    pub(crate) fn time_of_row(&self) -> Option<SimTime> {
        self.selection.row?;
        let since_formed = self.list()?.selected_row()?.at?;
        let formed = self.timeline().formed_at().unwrap_or_default();
        Some(SimTime(formed.0.saturating_add_signed(since_formed))).filter(|at| *at != self.now())
    }

    pub(super) fn begin_search(&mut self) {
        if self.figure() == MainFigure::Failover {
            self.show_figure(MainFigure::Events);
        }
        self.close_replies();
        self.begin_line(&format!("/{}", self.selection.search));
    }

    /// Returns the node or the client whose beliefs the stage shows.
    pub fn eyes(&self) -> Option<usize> {
        self.selection.eyes
    }

    /// Shows the beliefs of a node or a client, or the truth.
    pub fn look_through(&mut self, host: Option<usize>) {
        self.selection.eyes = host;
        self.is_derived_current = false;
    }

    pub fn select(&mut self, node: usize) {
        self.node = node.min(self.nodes().saturating_sub(1));
    }

    pub(crate) fn marks_node(&self) -> bool {
        self.selection.marks_node
    }

    /// Selects a host on the stage. The view follows, and only a view can select a client.
    pub(super) fn select_on_stage(&mut self, host: usize) {
        if host < self.nodes() {
            self.select(host);
            self.selection.marks_node = true;
        }
        if self.eyes().is_some() || host >= self.nodes() {
            self.look_through(Some(host));
        }
    }

    pub(super) fn step_host(&mut self, towards: Towards) {
        let clients = self.timeline().world().plan.clients.len();
        self.select_on_stage(match self.eyes() {
            Some(host) => cycle(host, self.nodes() + clients, towards),
            None => cycle(self.node, self.nodes(), towards),
        });
    }

    /// Whether the stage shows a list, or somebody's beliefs.
    pub(super) fn has_own_view(&self) -> bool {
        self.figure() != MainFigure::Failover || self.eyes().is_some()
    }

    /// Takes one step back towards the plain stage.
    pub(super) fn close_view(&mut self) {
        if self.selection.row.is_some() || !self.selection.search.is_empty() {
            self.show_figure(self.figure());
        } else if self.eyes().is_some() {
            self.look_through(None);
        } else {
            self.reset_view();
        }
    }

    pub(crate) fn reset_view(&mut self) {
        self.selection = Selection::default();
        self.close_replies();
    }
}

/// Returns the index beside `index` in a ring of `len` items.
fn cycle(index: usize, len: usize, towards: Towards) -> usize {
    match towards {
        Towards::Next => (index + 1) % len,
        Towards::Previous => (index + len - 1) % len,
    }
}
