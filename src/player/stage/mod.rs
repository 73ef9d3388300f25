//! The stage: one picture of a run for the sandbox, the lessons and the incidents, in the terminal
//! and on the page.

mod parts;

pub(crate) use parts::*;

use crate::scenario::lesson::pointer::Pointer;

/// What a lesson asks of the stage.
#[derive(Clone, Debug, Default)]
pub(crate) struct Cue {
    pub pointers: Vec<Pointer>,
    /// Figures of the lesson itself, such as the results of its dial.
    pub figures: Vec<Figure>,
    /// Whether the stage shows only what the learner has asked a node.
    pub blind: bool,
}
