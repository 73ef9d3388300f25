//! Draws the command palette: a search line and the matching items.

use ratatui::text::Line;
use ratatui::{Frame, layout::Rect};

use super::{popup, put_line, sanitize, shorten};
use crate::base::tr;
use crate::tui::theme::{Ink, Theme};
use crate::tui::{lesson::wrap::width, palette::CommandPalette, words::localized};

/// Width of the shortcut column, in cells.
const SHORTCUT_WIDTH: usize = 10;

pub fn draw(palette: &CommandPalette, theme: Theme, frame: &mut Frame<'_>) {
    let all = frame.area();
    let size = (all.width.saturating_sub(4).min(110), all.height.saturating_sub(2).min(30));
    let name =
        localized("Commands: type a few letters", "命令：输入几个字母或汉字").get(palette.lang);
    let inside = popup(theme, frame, all, size, name);
    if inside.height < 4 {
        return;
    }
    let typed = vec![
        theme.span(" › ", Ink::Accent),
        theme.span(format!("{}▏", palette.query), Ink::Strong),
    ];
    put_line(frame, inside, 0, Line::from(typed));
    let rows = usize::from(inside.height) - 3;
    let skip = (palette.chosen + 1).saturating_sub(rows);
    let room = usize::from(inside.width);
    for (row, (i, item)) in palette.found.iter().enumerate().skip(skip).take(rows).enumerate() {
        let chosen = i == palette.chosen;
        let key =
            format!("{}{}", item.key, " ".repeat(SHORTCUT_WIDTH.saturating_sub(width(&item.key))));
        // The description gets whatever space is left after the name.
        let name = shorten(&item.name, room.saturating_sub(SHORTCUT_WIDTH + 4));
        let left = room.saturating_sub(SHORTCUT_WIDTH + 6 + width(&name));
        let what = if left > 8 { shorten(&item.description, left) } else { String::new() };
        let line = Line::from(vec![
            theme.span(if chosen { " ▶ " } else { "   " }, Ink::Accent),
            theme.span(key, Ink::Accent),
            theme.span(name, if chosen { Ink::Strong } else { Ink::Text }),
            theme.span(format!("  {what}"), Ink::Faint),
        ]);
        put_line(frame, Rect { y: inside.y + 1, ..inside }, row as u16, line);
    }
    let found = palette.found.len();
    let all = palette.item_count();
    let count = tr!(palette.lang, "   {found} of {all}", "   {all} 项中的 {found} 项");
    let foot = Line::from(vec![
        theme.span(" enter", Ink::Accent),
        theme.span(localized(" run  ", " 执行  ").get(palette.lang), Ink::Text),
        theme.span("↑ ↓", Ink::Accent),
        theme.span(localized(" select  ", " 选择  ").get(palette.lang), Ink::Text),
        theme.span("esc", Ink::Accent),
        theme.span(localized(" back", " 返回").get(palette.lang), Ink::Text),
        theme.span(count, Ink::Faint),
    ]);
    put_line(frame, inside, inside.height - 1, foot);
    sanitize(frame.buffer_mut());
}
