//! The parts of a [`ComparisonFrame`], in the order of the screen. The page receives them as JSON.

use serde::Serialize;

use crate::player::run_bar::RunBar;
use crate::player::stage::{LandedWrite, Phrase, SlotMap, Span, TimeFigure};

/// Two runs at one time, ready to be drawn. Times are microseconds since each was formed.
#[derive(Clone, Debug, Default, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct ComparisonFrame {
    /// Follows the title, such as "seed 8, two runs".
    pub note: String,
    pub now: i64,
    /// The ends of the scale that all lanes and the run bar share.
    pub from: i64,
    pub to: i64,
    /// Both runs, or none while they are still being simulated.
    pub runs: Vec<ComparedRun>,
    pub table: Option<ResultTable>,
    /// Sentences, the most important first.
    pub caption: Vec<Span>,
    pub bar: Option<RunBar>,
}

#[derive(Clone, Debug, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct ComparedRun {
    /// The setting, change or action in which it differs from the other run.
    pub name: Phrase,
    /// What matters most at this moment.
    pub headline: Phrase,
    /// What the maps are called in the gutter of the lanes.
    pub maps_name: String,
    /// The stage's maps, which are as wide as the lanes. Empty outside a cluster.
    pub maps: Vec<SlotMap>,
    pub writes: Vec<LandedWrite>,
    /// Only its lanes are drawn. Both runs have the same gutter and width.
    pub figure: TimeFigure,
}

#[derive(Clone, Debug, Serialize)]
pub(crate) struct ResultTable {
    /// "At the end", or "So far".
    pub title: String,
    pub columns: Vec<String>,
    pub rows: Vec<ResultRow>,
}

#[derive(Clone, Debug, Serialize)]
pub(crate) struct ResultRow {
    pub name: Phrase,
    pub cells: Vec<Span>,
}
