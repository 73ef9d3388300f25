//! The help, which has all shortcuts on one screen, and the glossary.

use ratatui::text::{Line, Span, Text};
use ratatui::{Frame, layout::Rect};

use super::{padded, popup};
use crate::tui::keys::{Group, KEYMAP};
use crate::tui::lesson::wrap::{width, wrap};
use crate::tui::model::{Model, Overlay};
use crate::tui::theme::Ink;
use engine::base::{Localized, localized};
use scenario::{GLOSSARY, Term};

const HELP_WIDTH: u16 = 80;
const MAX_GLOSSARY_WIDTH: u16 = 94;
const BORDERS: u16 = 2;
const LEFT_COLUMN_WIDTH: usize = 40;

const INTRODUCTION: Localized = localized(
    "What you type is a command: try help, kill n1, CLUSTER NODES or lessons. The keys below work \
     while the prompt is empty. ^ means Ctrl.",
    "输入的文字都是命令，例如 help、kill n1、CLUSTER NODES 或 lessons。提示符后面没有文字时，\
     可以用下面的按键。^ 表示 Ctrl。",
);

struct Page {
    title: Localized,
    width: u16,
    lines: Vec<Line<'static>>,
}

impl Page {
    fn of(m: &Model, overlay: Overlay) -> Page {
        let (screen_width, _) = m.size;
        match overlay {
            Overlay::Help => {
                let width = screen_width.min(HELP_WIDTH);
                Page { title: localized("Keys", "按键"), width, lines: help_lines(m, width) }
            }
            Overlay::Glossary => {
                let width = screen_width.min(MAX_GLOSSARY_WIDTH);
                Page { title: localized("Glossary", "术语表"), width, lines: glossary(m, width) }
            }
        }
    }

    fn height(&self) -> u16 {
        self.lines.len() as u16 + BORDERS
    }
}

/// Returns the number of a popup's lines that do not fit on the screen.
pub fn hidden_lines(m: &Model, overlay: Overlay) -> u16 {
    let (_, height) = m.size;
    Page::of(m, overlay).height().saturating_sub(height)
}

pub fn draw(m: &Model, frame: &mut Frame<'_>, all: Rect) {
    let Some((overlay, scroll)) = m.overlay() else { return };
    let page = Page::of(m, overlay);
    let mut title = m.say(page.title).to_string();
    if page.height() > all.height {
        title += m.say(localized(": ↑↓ for more, esc closes", "：↑↓ 看更多，esc 关闭"));
    }
    let inside = popup(m.theme, frame, all, (page.width, page.height()), &title);
    frame.render_widget(Text::from_iter(page.lines.into_iter().skip(scroll.into())), inside);
}

fn help_lines(m: &Model, width: u16) -> Vec<Line<'static>> {
    let introduction = wrap(m.say(INTRODUCTION), usize::from(width).saturating_sub(4));
    let mut lines = Vec::new();
    for text in introduction {
        lines.push(m.theme.line(format!(" {text}"), Ink::Text));
    }
    let left = key_lines(m, [Group::Time, Group::Look]);
    let right = key_lines(m, [Group::Act, Group::Program]);
    if width < HELP_WIDTH {
        lines.extend(left.into_iter().chain(right));
        return lines;
    }
    for row in 0..left.len().max(right.len()) {
        let mut line = left.get(row).cloned().unwrap_or_default();
        line.push_span(Span::raw(" ".repeat(LEFT_COLUMN_WIDTH.saturating_sub(line.width()))));
        line.extend(right.get(row).cloned().unwrap_or_default());
        lines.push(line);
    }
    lines
}

/// Returns a column of the help.
fn key_lines(m: &Model, groups: [Group; 2]) -> Vec<Line<'static>> {
    let shortcuts = KEYMAP.iter().filter(|shortcut| groups.contains(&shortcut.group));
    let key_width = shortcuts.map(|it| width(&it.key_names())).max().unwrap_or(0);
    let mut lines = Vec::new();
    for group in groups {
        lines.push(Line::default());
        lines.push(m.theme.line(format!(" {}", m.say(group.title())), Ink::Strong));
        for shortcut in KEYMAP.iter().filter(|shortcut| shortcut.group == group) {
            let keys = padded(&shortcut.key_names(), key_width);
            lines.push(Line::from(vec![
                m.theme.span(format!(" {keys} "), Ink::Accent),
                m.theme.span(m.say(shortcut.help), Ink::Text),
            ]));
        }
    }
    lines
}

/// Returns the terms of the current lesson, and then all others in the order of the lessons.
fn glossary(m: &Model, width: u16) -> Vec<Line<'static>> {
    let theme = m.theme;
    let is_here = |term: &&Term| m.lesson.as_ref().is_some_and(|lesson| lesson.uses(term));
    let (first, rest): (Vec<&Term>, Vec<&Term>) = GLOSSARY.iter().partition(is_here);
    let mut lines = Vec::new();
    for (name, terms) in [
        (localized("In this lesson", "这一课的术语"), first),
        (localized("In other lessons", "其他课的术语"), rest),
    ] {
        if m.lesson.is_some() {
            lines.push(theme.line(format!(" {}", m.say(name)), Ink::Accent));
        }
        for term in terms {
            lines.push(theme.line(format!(" {}", m.say(term.word)), Ink::Strong));
            let meaning = wrap(m.say(term.meaning), usize::from(width).saturating_sub(7));
            lines.extend(meaning.into_iter().map(|l| theme.line(format!("   {l}"), Ink::Text)));
        }
    }
    lines
}
