//! Places the labels of a lane's phases: inside a phase, after the last one, or above the lane with
//! a line that leads to the phase.

use ratatui::layout::Rect;

use super::{StageCanvas, columns};
use crate::learn::player::stage::PhaseSpan;

/// A phase with the columns of its two ends.
#[derive(Clone, Copy)]
pub(super) struct Extent<'a> {
    pub phase: &'a PhaseSpan,
    pub first: u16,
    pub last: u16,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum LabelForm {
    WithDuration,
    NameOnly,
}

#[derive(Clone, Copy)]
pub(super) struct Spot {
    /// The columns of the label, with its corner and the blanks around it.
    x: u16,
    width: u16,
    /// The number of rows above the lane.
    height: u16,
    /// The column of the line to the phase, which is the first or the last one of the label.
    leader: Option<u16>,
    form: LabelForm,
}

impl Spot {
    fn is_short(self) -> bool {
        self.form == LabelForm::NameOnly
    }

    fn covers(self, x: u16) -> bool {
        (self.x..self.x + self.width).contains(&x)
    }

    fn cuts_leader_of(self, other: Spot) -> bool {
        (1..other.height).contains(&self.height) && other.leader.is_some_and(|x| self.covers(x))
    }

    fn collides(self, other: Spot) -> bool {
        let overlaps =
            self.height == other.height && (self.covers(other.x) || other.covers(self.x));
        overlaps || self.cuts_leader_of(other) || other.cuts_leader_of(self)
    }
}

impl Extent<'_> {
    fn text(self, form: LabelForm) -> String {
        let PhaseSpan { name, took, .. } = self.phase;
        match form {
            LabelForm::WithDuration => format!("{name} {took}"),
            LabelForm::NameOnly => name.clone(),
        }
    }

    fn inside(self, form: LabelForm) -> Option<Spot> {
        let width = columns(&self.text(form)) + 2;
        let spare = (self.last - self.first).checked_sub(width + 1)?;
        Some(Spot { x: self.first + 1 + spare / 2, width, height: 0, leader: None, form })
    }

    /// Returns the spots for the label, the best first.
    fn spots(self, is_last: bool, rows: u16, area: Rect) -> Vec<Spot> {
        let middle = self.first.midpoint(self.last);
        let leftmost = middle.min(self.first + 1);
        let rightmost = middle.max(self.last.saturating_sub(1));
        let mut spots = Vec::new();
        for form in [LabelForm::WithDuration, LabelForm::NameOnly] {
            let text = columns(&self.text(form));
            spots.extend(self.inside(form));
            if is_last {
                let x = self.last + 1;
                spots.push(Spot { x, width: text + 1, height: 0, leader: None, form });
            }
            let width = text + 3;
            for height in 1..=rows {
                let flag = |x, leader| Spot { x, width, height, leader: Some(leader), form };
                spots.extend([middle, rightmost].map(|leader| flag(leader, leader)));
                for leader in [middle, leftmost] {
                    spots.extend((leader + 1).checked_sub(width).map(|x| flag(x, leader)));
                }
            }
        }
        spots.retain(|spot| spot.x >= area.x && spot.x + spot.width <= area.right());
        spots.retain(|spot| !spot.is_short() || !self.phase.lit);
        spots
    }
}

/// Returns a spot for each label, of which at most `most_short` lack their duration.
pub(super) fn arrange(
    extents: &[Extent<'_>],
    rows: u16,
    most_short: usize,
    area: Rect,
) -> Option<Vec<Spot>> {
    let mut choices = Vec::new();
    for (index, extent) in extents.iter().enumerate() {
        choices.push(extent.spots(index + 1 == extents.len(), rows, area));
    }
    let mut chosen = Vec::new();
    choose(&choices, most_short, &mut chosen).then_some(chosen)
}

/// Extends `chosen` by a spot from each further list of choices, if that is possible.
fn choose(choices: &[Vec<Spot>], most_short: usize, chosen: &mut Vec<Spot>) -> bool {
    let Some(spots) = choices.get(chosen.len()) else { return true };
    for &spot in spots {
        let Some(left) = most_short.checked_sub(usize::from(spot.is_short())) else { break };
        if chosen.iter().any(|other| other.collides(spot)) {
            continue;
        }
        chosen.push(spot);
        if choose(choices, left, chosen) {
            return true;
        }
        chosen.pop();
        // A spot inside its phase is in nobody's way, so no other can do better.
        if spot.height == 0 && !spot.is_short() {
            break;
        }
    }
    false
}

/// Labels every phase of the lane in the row `lane`, with up to `rows` rows above it.
pub(super) fn draw_all(
    extents: &[Extent<'_>],
    rows: u16,
    canvas: &mut StageCanvas<'_>,
    lane: Rect,
) {
    match (0..=extents.len()).find_map(|most_short| arrange(extents, rows, most_short, lane)) {
        Some(spots) => {
            for (extent, spot) in extents.iter().zip(spots) {
                draw(*extent, spot, canvas, lane.y);
            }
        }
        None if rows == 0 => draw_inside(extents, canvas, lane.y),
        None => draw_list(extents, canvas, Rect { y: lane.y - 1, ..lane }),
    }
}

/// Names the phases that are long enough to hold their name.
pub(super) fn draw_inside(extents: &[Extent<'_>], canvas: &mut StageCanvas<'_>, y: u16) {
    for extent in extents.iter().filter(|extent| !extent.phase.name.is_empty()) {
        if let Some(spot) = extent.inside(LabelForm::NameOnly) {
            draw(*extent, spot, canvas, y);
        }
    }
}

fn draw(extent: Extent<'_>, spot: Spot, canvas: &mut StageCanvas<'_>, lane_y: u16) {
    let PhaseSpan { ink, lit, .. } = *extent.phase;
    let y = lane_y - spot.height;
    canvas.repeat(spot.x, y, ' ', spot.width, ink);
    let mut x = spot.x + 1;
    if let Some(leader) = spot.leader {
        canvas.sign(leader, y, if leader == spot.x { '╭' } else { '╮' }, ink);
        for y in y + 1..lane_y {
            canvas.sign(leader, y, '│', ink);
        }
        x += u16::from(leader == spot.x);
    }
    canvas.label(x, y, &extent.text(spot.form), ink, lit);
}

/// Lists phases that are too close together for a line to each.
fn draw_list(extents: &[Extent<'_>], canvas: &mut StageCanvas<'_>, row: Rect) {
    let mut texts =
        Vec::from_iter(extents.iter().map(|extent| extent.text(LabelForm::WithDuration)));
    let total = |texts: &[String]| texts.iter().map(|text| columns(text) + 2).sum::<u16>();
    for (index, extent) in extents.iter().enumerate().rev() {
        if total(&texts) > row.width && !extent.phase.lit {
            texts[index] = extent.text(LabelForm::NameOnly);
        }
    }
    let mut x = extents[0].first.min(row.right().saturating_sub(total(&texts))).max(row.x);
    for (extent, text) in extents.iter().zip(&texts) {
        x = canvas.label(x, row.y, text, extent.phase.ink, extent.phase.lit) + 2;
    }
}
