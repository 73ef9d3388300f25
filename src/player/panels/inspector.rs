//! The inspector panel, which shows the full state of the selected node.

use super::{Ink, Line, Moment};
use crate::base::localized;
use crate::player::text::padded;

/// Width of the name column.
const NAME: usize = 24;

pub(super) fn lines(m: &Moment<'_>) -> Vec<Line> {
    let mut out = Vec::new();
    if let Some(node) = m.view.nodes.get(m.node) {
        out.push(
            m.heading(&node.name, &m.say(localized("↑ ↓ select another node", "↑ ↓ 选择其他节点"))),
        );
    }
    for e in &m.details.node {
        if e.value.is_empty() {
            out.push(m.heading(&e.name, ""));
            continue;
        }
        out.push(vec![
            (format!("   {} ", padded(&e.name, NAME)), Ink::Faint),
            (e.value.clone(), e.level.map_or(Ink::Text, Ink::from)),
        ]);
    }
    out
}
