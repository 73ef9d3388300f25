//! Draws the names of the figures at the right end of the figure's title row.

use ratatui::layout::{Position, Rect};

use super::{StageCanvas, columns};
use crate::tui::{model::Model, theme::Ink};
use scenario::MainFigure;

const KEY: &str = " tab ";
const SEPARATOR: &str = " · ";
/// A title needs this many columns beside the names of all figures.
const TITLE_COLUMNS: u16 = 40;

pub(super) struct Tabs {
    /// With the name of the key.
    pub area: Rect,
    names: Vec<(MainFigure, Rect)>,
}

impl Tabs {
    /// Names all figures above a list, if there is room, and otherwise the next one.
    pub fn new(m: &Model, title: Rect) -> Tabs {
        let all = m.figures();
        let tabs = Tabs::of(m, &all, title);
        if m.figure() != MainFigure::Failover && tabs.area.width + TITLE_COLUMNS <= title.width {
            return tabs;
        }
        let next = all.iter().skip_while(|figure| **figure != m.figure()).nth(1);
        Tabs::of(m, &[*next.unwrap_or(&all[0])], title)
    }

    fn of(m: &Model, figures: &[MainFigure], title: Rect) -> Tabs {
        let mut names = Vec::new();
        let mut end = title.right();
        for &figure in figures.iter().rev() {
            let width = columns(m.say(figure.name()));
            names.push((figure, Rect::new(end.saturating_sub(width), title.y, width, 1)));
            end = end.saturating_sub(width + columns(SEPARATOR));
        }
        let x = (end + columns(SEPARATOR)).saturating_sub(columns(KEY));
        Tabs { area: Rect::new(x, title.y, title.right() - x, 1), names }
    }

    pub fn draw(&self, m: &Model, canvas: &mut StageCanvas<'_>) {
        canvas.text(self.area.x, self.area.y, KEY, Ink::Accent);
        for &(figure, area) in &self.names {
            let ink = if figure == m.figure() { Ink::Strong } else { Ink::Faint };
            let end = canvas.text(area.x, area.y, m.say(figure.name()), ink);
            if end < self.area.right() {
                canvas.text(end, area.y, SEPARATOR, Ink::Faint);
            }
        }
    }

    pub fn figure_at(&self, at: Position) -> Option<MainFigure> {
        self.names.iter().find(|(_, area)| area.contains(at)).map(|(figure, _)| *figure)
    }
}
