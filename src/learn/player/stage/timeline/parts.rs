//! The parts of a [`TimeFigure`]. Positions are columns of text to the right of the lanes' names.

use serde::{Deserialize, Serialize};

use super::Tone;
use crate::player::ink::Ink;
use crate::player::stage::{Phrase, Span};
use support::width;

/// The room for a figure.
#[derive(Clone, Copy, Debug, Deserialize)]
pub(crate) struct FigureRoom {
    pub columns: u16,
    /// With fewer lanes than nodes, some nodes share one.
    pub lanes: usize,
}

impl Default for FigureRoom {
    fn default() -> FigureRoom {
        FigureRoom { columns: 100, lanes: 9 }
    }
}

/// A failover with a column for each phase, or a stretch of the run on a true scale.
#[derive(Clone, Debug, Default, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct TimeFigure {
    pub name: String,
    pub title: Option<Phrase>,
    /// The count that decides the present phase.
    pub tally: Option<Phrase>,
    pub is_tally_lit: bool,
    /// If the run has had several failovers, the index of this one and their number.
    pub choice: Option<(usize, usize)>,
    /// The columns for the names of the lanes, and for everything to their right.
    pub gutter: u16,
    pub width: u16,
    /// What the bar of true proportions is called in the gutter.
    pub scale_name: String,
    /// Empty in a figure to scale.
    pub phases: Vec<PhaseColumn>,
    /// Times and faults. Empty in the figure of a failover.
    pub ticks: Vec<Tick>,
    pub lanes: Vec<Lane>,
    pub messages: Vec<LaneMessage>,
    /// The column of the present. `None` once the failover is over.
    pub now: Option<u16>,
    /// Why the failover does not come.
    pub missing: Option<String>,
    pub lit: bool,
}

#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct PhaseColumn {
    pub from: u16,
    pub to: u16,
    pub name: String,
    /// The duration so far. Empty if the phase has not begun.
    /// For "afterwards", it may be the number of lost writes.
    pub took: String,
    pub took_ink: Ink,
    /// What ends the phase, if that fits. Otherwise empty.
    pub rule: String,
    /// Its columns and its label in the bar of true proportions. "Afterwards" has none.
    pub true_from: u16,
    pub true_to: u16,
    pub true_label: String,
    pub lit: bool,
}

#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Tick {
    pub x: u16,
    /// Whether it marks a time on the axis rather than a step. Its label then follows a short rule.
    pub is_time: bool,
    pub label: Span,
}

/// A host, or several of one kind.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct Lane {
    /// The name, and then the role.
    pub name: [Span; 2],
    pub spans: Vec<LaneSpan>,
    pub lit: bool,
}

/// A filled band. Its first column has an edge, and its label follows that.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct LaneSpan {
    pub from: u16,
    /// The label of the band that is still growing may go beyond this.
    pub to: u16,
    /// Empty if not even its shortest form fits.
    pub label: String,
    /// The longest form of the label.
    pub meaning: String,
    pub tone: Tone,
}

/// A message that has arrived. Its ends are indices of lanes.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub(crate) struct LaneMessage {
    pub x: u16,
    pub from: usize,
    pub to: usize,
    pub label: Span,
}

impl TimeFigure {
    pub fn is_pointed_at(&self) -> bool {
        let has_lit_phase = self.phases.iter().any(|phase| phase.lit);
        self.lit || self.is_tally_lit || has_lit_phase || self.lanes.iter().any(|lane| lane.lit)
    }
}

pub(super) fn columns(text: &str) -> u16 {
    width(text).min(usize::from(u16::MAX)) as u16
}

/// Returns the first of these texts that fits into `room` columns, or else nothing.
pub(super) fn first_fitting(forms: impl IntoIterator<Item = String>, room: u16) -> String {
    forms.into_iter().find(|form| columns(form) <= room).unwrap_or_default()
}
