//! The panels in the lower half of the screen. They are listed in
//! [`crate::scenario::lesson::panel`].

use super::Model;
pub use crate::scenario::lesson::panel::Panel;

impl Panel {
    /// Returns whether the panel has something to show for this deployment.
    pub fn fits(self, m: &Model) -> bool {
        self.suits(&m.timeline().world().plan)
    }

    /// Returns the panels for a deployment, in order.
    pub fn of(m: &Model) -> Vec<Panel> {
        Panel::ALL.iter().copied().filter(|p| p.fits(m)).collect()
    }
}
