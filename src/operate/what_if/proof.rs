//! Counts the losses that a deployment survives once the suggested changes are made.

use serde::Serialize;

/// The result of simulating failures again with the suggested changes. This is also its JSON.
#[derive(Clone, Copy, Default, Serialize)]
pub struct Proof {
    pub losses: usize,
    pub served_again: usize,
}

/// Names the counts that `super::rearrange::prove` returns.
impl From<(usize, usize)> for Proof {
    fn from((losses, served_again): (usize, usize)) -> Proof {
        Proof { losses, served_again }
    }
}

impl Proof {
    pub fn is_complete(self) -> bool {
        self.served_again == self.losses
    }
}
