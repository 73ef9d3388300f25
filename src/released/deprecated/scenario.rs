//! Deprecated aliases for items in `scenario`.

use crate::scenario::action_text;
use crate::world::plan::{Action, Plan};

#[deprecated(note = "renamed to `action_text`")]
pub fn deed_text(plan: &Plan, action: &Action) -> String {
    action_text(plan, action)
}
