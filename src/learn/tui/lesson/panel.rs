//! Lays out a card and draws it: a rule with its heading, its text, and the screen's row of keys.

use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::text::Line;

use super::hints::{KeyHint, key_hints};
use super::wrap::{fold, width, wrap};
use super::{LessonPlayer, Stage};
use crate::player::path::{CardBlock, CardChoice, Stop, TextPiece};
use crate::player::stage::Span;
use crate::tui::stage;
use crate::tui::theme::{Ink, prose};
use crate::tui::view::clear;

/// The rule and the row of keys.
const FRAME_ROWS: usize = 2;
/// The rows that the stage needs for its header, the slot map and the timeline.
const STAGE_ROWS: u16 = 7;
/// The usual number of rows for text.
const TEXT_ROWS: usize = 5;
/// On a small screen, a short text leaves its other rows to the stage.
const MIN_TEXT_ROWS: usize = 3;
/// From this height on, the screen has room for empty rows between paragraphs.
const SPACIOUS_HEIGHT: u16 = 30;
/// Longer lines are hard to read.
const MAX_LINE_WIDTH: usize = 110;
/// The columns before a line of code.
const CODE_MARGIN: usize = 2;

#[derive(Clone, Default)]
pub(super) struct CardRow {
    spans: Vec<Span>,
    /// The position of the choice that the row belongs to.
    choice: Option<usize>,
}

impl CardRow {
    fn new(spans: Vec<Span>) -> CardRow {
        CardRow { spans, choice: None }
    }
}

#[derive(Default)]
pub(super) struct CardLayout {
    pub height: u16,
    /// More than one if the card does not fit.
    pub pages: Vec<Vec<CardRow>>,
    /// Whether a line of a script was too long for the screen.
    pub has_folded_code: bool,
}

impl CardLayout {
    pub fn of(player: &LessonPlayer) -> CardLayout {
        let room = CardRoom::of(player);
        let blocks = room.shown_blocks(&player.card.blocks);
        let has_gaps = room.allows_gaps(&blocks, player.current_stage() == Stage::Summary);
        let pages = paginate(blocks, has_gaps, room.max_rows);
        let longest = pages.iter().map(Vec::len).max().unwrap_or(0);
        CardLayout {
            height: (longest.max(room.usual_rows) + FRAME_ROWS) as u16,
            pages,
            has_folded_code: matches!(player.path.stop(), Stop::Bug(_))
                && player.path.shows_script()
                && player.card.blocks.iter().any(|block| room.folds_code(block)),
        }
    }

    fn page(&self, number: u16) -> &[CardRow] {
        self.pages.get(usize::from(number)).or(self.pages.last()).map_or(&[], Vec::as_slice)
    }

    /// Returns the choice in a row of the panel, in which the rule is row 0.
    pub fn choice_at(&self, page: u16, row: u16) -> Option<usize> {
        self.page(page).get(usize::from(row.checked_sub(1)?))?.choice
    }
}

/// The room for a card's text.
struct CardRoom {
    columns: usize,
    /// Enough for every text of the lesson, so that the panel keeps its height between them.
    usual_rows: usize,
    /// What the player above can spare.
    max_rows: usize,
    is_spacious: bool,
}

impl CardRoom {
    fn of(player: &LessonPlayer) -> CardRoom {
        let (width, height) = player.size;
        let columns = usize::from(width).saturating_sub(2).clamp(20, MAX_LINE_WIDTH);
        let is_spacious = height >= SPACIOUS_HEIGHT;
        let above = match player.current_stage() {
            // A summary can be read page by page, but a script cannot.
            Stage::Summary => stage::cast_end(&player.model),
            _ => STAGE_ROWS,
        };
        let max_rows = usize::from(height.saturating_sub(above)).saturating_sub(FRAME_ROWS).max(1);
        let min_rows = if is_spacious { TEXT_ROWS + 1 } else { MIN_TEXT_ROWS };
        let texts = player.lesson.says.iter().map(|say| wrap(say.text.get(), columns).len());
        let usual_rows = texts.max().unwrap_or(0).max(min_rows).min(max_rows);
        CardRoom { columns, usual_rows, max_rows, is_spacious }
    }

    /// Returns the rows of each block, without the asides if they would enlarge the panel.
    fn shown_blocks(&self, blocks: &[CardBlock]) -> Vec<Vec<CardRow>> {
        let all = groups(blocks.iter(), self.columns);
        if row_count(&all) <= self.usual_rows.max(TEXT_ROWS - 1) {
            return all;
        }
        groups(blocks.iter().filter(|it| !matches!(it, CardBlock::Aside { .. })), self.columns)
    }

    /// Empty rows between blocks may enlarge a summary, or a tall panel that grows anyway.
    fn allows_gaps(&self, blocks: &[Vec<CardRow>], is_summary: bool) -> bool {
        let rows = row_count(blocks);
        let may_grow = is_summary || self.is_spacious && rows > self.usual_rows;
        let limit = if may_grow { self.max_rows } else { self.usual_rows };
        rows + blocks.len().saturating_sub(1) <= limit
    }

    fn folds_code(&self, block: &CardBlock) -> bool {
        let CardBlock::Code { lines } = block else { return false };
        lines.iter().any(|line| width(&line.text) + CODE_MARGIN > self.columns)
    }
}

fn row_count(blocks: &[Vec<CardRow>]) -> usize {
    blocks.iter().map(Vec::len).sum()
}

/// Returns the rows of each block. Consecutive verdicts count as one block.
fn groups<'a>(blocks: impl Iterator<Item = &'a CardBlock>, room: usize) -> Vec<Vec<CardRow>> {
    let blocks: Vec<&CardBlock> = blocks.collect();
    let is_verdict = |block: &CardBlock| matches!(block, CardBlock::Verdict { .. });
    let groups = blocks.chunk_by(|a, b| is_verdict(a) && is_verdict(b));
    groups.map(|group| group.iter().flat_map(|block| rows(block, room)).collect()).collect()
}

/// Distributes blocks over pages of at most `most` rows. Splits only a block that is longer.
fn paginate(blocks: Vec<Vec<CardRow>>, has_gaps: bool, most: usize) -> Vec<Vec<CardRow>> {
    let mut pages: Vec<Vec<CardRow>> = Vec::new();
    for part in blocks.iter().flat_map(|block| block.chunks(most)) {
        match pages.last_mut() {
            Some(page) if page.len() + usize::from(has_gaps) + part.len() <= most => {
                if has_gaps {
                    page.push(CardRow::default());
                }
                page.extend_from_slice(part);
            }
            _ => pages.push(part.to_vec()),
        }
    }
    pages
}

fn rows(block: &CardBlock, room: usize) -> Vec<CardRow> {
    match block {
        CardBlock::Text { pieces, ink } => {
            paragraph(Span::new("", *ink), pieces, prose(*ink), room)
        }
        CardBlock::Aside { pieces } => {
            paragraph(Span::new("", Ink::Faint), pieces, Ink::Faint, room)
        }
        CardBlock::Verdict { ok, pieces } => {
            let (sign, ink) = if *ok { ("✓ ", Ink::Good) } else { ("✗ ", Ink::Bad) };
            paragraph(Span::new(sign, ink), pieces, ink, room)
        }
        CardBlock::Code { lines } => {
            lines.iter().flat_map(|line| code_rows(&line.text, line.ink, room)).collect()
        }
        CardBlock::Choices { choices, highlighted } => {
            let all = choices.iter().enumerate();
            all.flat_map(|(i, choice)| choice_rows(choice, i, i == *highlighted, room)).collect()
        }
        CardBlock::Field { text, after, .. } => vec![CardRow::new(vec![
            Span::new("> ", Ink::Accent),
            Span::new(format!("{text}▏ "), Ink::Strong),
            Span::new(after, Ink::Faint),
        ])],
        // The table on the stage shows the values.
        CardBlock::Dial { .. } => Vec::new(),
    }
}

fn code_rows(line: &str, ink: Ink, room: usize) -> Vec<CardRow> {
    let margin =
        if ink == Ink::Text { Span::new("│ ", Ink::Faint) } else { Span::new("▶ ", ink) };
    let parts = fold(line, room - CODE_MARGIN).into_iter();
    parts.map(|part| CardRow::new(vec![margin.clone(), Span::new(part, ink)])).collect()
}

fn choice_rows(
    choice: &CardChoice,
    position: usize,
    is_highlighted: bool,
    room: usize,
) -> Vec<CardRow> {
    let (sign, ink) = match (is_highlighted, choice.has_failed) {
        (true, _) => ('▶', Ink::Strong),
        (false, true) => ('✗', Ink::Faint),
        (false, false) => (' ', Ink::Text),
    };
    let label = format!("{sign} {}  ", position + 1);
    let label_ink = if choice.has_failed { Ink::Bad } else { Ink::Accent };
    let mut rows = match &choice.pieces[..] {
        [TextPiece { text, is_code: true }] => {
            let lines = text.lines().flat_map(|line| fold(line, room - width(&label)));
            hanging_indent(
                Span::new(&label, label_ink),
                lines.map(|line| vec![Span::new(line, ink)]),
            )
        }
        pieces => paragraph(Span::new(&label, label_ink), pieces, ink, room),
    };
    for row in &mut rows {
        row.choice = Some(position);
    }
    rows
}

/// Wraps a paragraph after a label, and highlights its code.
fn paragraph(label: Span, pieces: &[TextPiece], ink: Ink, room: usize) -> Vec<CardRow> {
    let text: String = pieces.iter().map(|piece| piece.text.as_str()).collect();
    let code = if ink == Ink::Faint { ink } else { Ink::Accent };
    // Wrapping changes only the blanks, so the other characters keep their order.
    let mut inks = pieces.iter().flat_map(|piece| {
        let visible = piece.text.chars().filter(|c| !c.is_whitespace());
        visible.map(move |_| if piece.is_code { code } else { ink })
    });
    let lines = wrap(&text, room - width(&label.text)).into_iter().map(|line| {
        let mut spans: Vec<Span> = Vec::new();
        for c in line.chars() {
            let own = if c.is_whitespace() { None } else { inks.next() };
            match spans.last_mut() {
                Some(last) if own.is_none_or(|own| own == last.ink) => last.text.push(c),
                _ => spans.push(Span::new(c, own.unwrap_or(ink))),
            }
        }
        spans
    });
    hanging_indent(label, lines)
}

/// Puts a label before the first line, and indents the others by its width.
fn hanging_indent(label: Span, lines: impl Iterator<Item = Vec<Span>>) -> Vec<CardRow> {
    let mut rows = Vec::new();
    for mut spans in lines {
        let start =
            if rows.is_empty() { label.text.clone() } else { " ".repeat(width(&label.text)) };
        spans.insert(0, Span::new(start, label.ink));
        rows.push(CardRow::new(spans));
    }
    rows
}

pub(super) fn draw(player: &LessonPlayer, frame: &mut Frame<'_>) {
    let (columns, height) = player.size;
    let rows = player.layout.height.min(height);
    let area = Rect::new(0, height - rows, columns, rows).intersection(frame.area());
    if usize::from(area.height) <= FRAME_ROWS || area.width < 2 {
        return;
    }
    clear(frame, area);
    let mut put = |x: u16, y: u16, spans: &[Span]| {
        let spans = spans.iter().map(|span| player.model.theme.span(span.text.clone(), span.ink));
        frame.buffer_mut().set_line(x, y, &spans.collect::<Line<'_>>(), area.width - x);
    };

    let card = &player.card;
    let heading =
        if card.heading.is_empty() { String::new() } else { format!(" {} ", card.heading) };
    let (stop, stops) = card.progress;
    let progress = format!(" {stop}/{stops} ─");
    let rest = usize::from(area.width).saturating_sub(1 + width(&heading) + width(&progress));
    let rule = "─".repeat(rest) + &progress;
    put(
        0,
        area.y,
        &[Span::new("─", Ink::Faint), Span::new(heading, Ink::Accent), Span::new(rule, Ink::Faint)],
    );

    for (y, row) in (area.y + 1..area.bottom() - 1).zip(player.layout.page(player.scroll)) {
        put(1, y, &row.spans);
    }

    let mut spans = Vec::new();
    for KeyHint { key, label } in key_hints(player) {
        spans.push(Span::new(key, Ink::Accent));
        spans.push(Span::new(format!(" {label}   "), Ink::Text));
    }
    put(1, area.bottom() - 1, &spans);
}
