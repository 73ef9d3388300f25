//! The list of lessons and scenarios.

use ratatui::text::{Line, Span};
use ratatui::{Frame, layout::Rect};

use super::{padded, popup, put, put_line, sanitize, shorten};
use crate::tui::lesson::banner;
use crate::tui::lesson::wrap::{width, wrap};
use crate::tui::picker::{Entry, List, Row, group};
use crate::tui::theme::Ink;
use crate::tui::words::{self, Localized, localized};

/// Minimum screen width for showing the description beside the list.
pub(in crate::tui) const WIDE: u16 = 110;

/// The keys and symbols listed on the help screen, with their descriptions.
const KEYS: [(&str, Localized); 9] = [
    ("↑ ↓", localized("select", "选择")),
    ("enter", localized("start; open or close a group", "开始；展开或收起一组")),
    ("1-23", localized("select a lesson by its number", "按编号选课程")),
    ("/", localized("search names and titles, in both languages", "搜索名称和标题，中英文都可以")),
    ("ctrl p", localized("find any command, lesson or scenario", "查找任何命令、课程或场景")),
    ("esc", localized("go back", "返回")),
    ("q", localized("quit", "退出")),
    ("✓  …", localized("completed lesson, started lesson", "完成的课程，开始了的课程")),
    ("2/3", localized("right predictions", "预测正确的次数")),
];

pub fn draw(l: &List, frame: &mut Frame<'_>) {
    let t = l.theme;
    let all = frame.area();
    let head = match (&l.query, &l.banner) {
        (Some(query), _) => {
            let found = localized("  {0} found", "  找到 {0} 个").with(l.lang, &[&l.rows.len()]);
            vec![
                t.span(localized("search: ", "搜索：").get(l.lang), Ink::Accent),
                t.span(format!("{query}▏"), Ink::Strong),
                t.span(found, Ink::Faint),
            ]
        }
        (None, Some(banner)) => vec![t.span(banner.clone(), Ink::Text)],
        (None, None) => {
            let lessons = || l.entries.iter().filter(|e| e.number.is_some());
            let done = lessons().filter(|e| !e.is_open()).count();
            vec![t.span(banner(done, lessons().count(), l.lang), Ink::Text)]
        }
    };
    put(frame, all, 0, " Slotscope ", t.style(Ink::Accent));
    put_line(
        frame,
        Rect { x: all.x + 11, width: all.width.saturating_sub(11), ..all },
        0,
        Line::from(head),
    );

    let beside = all.width >= WIDE && l.banner.is_none();
    let left = if beside { all.width * 3 / 5 } else { all.width };
    let room = l.visible_rows(all.height);
    let first = l.first_visible(all.height);
    let rows = Rect { y: all.y + 2, width: left, height: room as u16, ..all }.intersection(all);
    for (row, (i, line)) in l.rows.iter().enumerate().skip(first).take(room).enumerate() {
        put_line(
            frame,
            rows,
            row as u16,
            Line::from(spans(l, *line, i == l.chosen, usize::from(left))),
        );
    }
    if let Some(e) = l.entry() {
        if beside {
            let area = Rect { x: all.x + left + 2, width: all.width - left - 4, ..rows };
            about(l, e, frame, area);
        } else if l.banner.is_none() {
            let rows = l.about_rows(all.height);
            let room = usize::from(all.width).saturating_sub(4);
            let text = wrap(e.about.get(l.lang), room);
            let last = usize::from(rows).saturating_sub(1);
            for (row, line) in text.iter().take(usize::from(rows)).enumerate() {
                // Truncating is fine here, because the lesson itself shows the full text.
                let more = if row == last && text.len() > last + 1 { " …" } else { "" };
                let line = format!("   {}{more}", shorten(line, room - more.len().min(2)));
                put(frame, all, all.height - 1 - rows + row as u16, &line, t.style(Ink::Faint));
            }
        }
    }
    if l.rows.is_empty() {
        let none =
            localized("   No name or title contains this.", "   没有名称或标题包含这段文字。");
        put(frame, rows, 0, none.get(l.lang), t.style(Ink::Text));
    }
    put_line(
        frame,
        all,
        all.height.saturating_sub(1),
        foot(l, l.rows.len().saturating_sub(first + room)),
    );
    if l.help {
        help(l, frame);
    }
    sanitize(frame.buffer_mut());
}

fn spans(l: &List, row: Row, chosen: bool, room: usize) -> Vec<Span<'static>> {
    let t = l.theme;
    let sign = t.span(if chosen { " ▶ " } else { "   " }, Ink::Accent);
    let ink = if chosen { Ink::Strong } else { Ink::Text };
    let name_of = |first: usize| {
        let folder = l.entries[first].folder();
        group(folder).map_or(folder.to_string(), |s| s.get(l.lang).to_string())
    };
    match row {
        Row::Head(first) => vec![t.span(format!(" {}", name_of(first)), Ink::Accent)],
        Row::Folder(first) => {
            let open = if l.is_unfolded(first) { "▾ " } else { "▸ " };
            vec![
                sign,
                t.span(open, Ink::Accent),
                t.span(name_of(first), ink),
                t.span(format!("  {}", l.count(first)), Ink::Faint),
            ]
        }
        Row::Entry(i) => {
            let e = &l.entries[i];
            let (mark, ink_of_mark, score) = match e.mark {
                Some(m) if m.passed => ("✓", Ink::Good, format!("{}/{}", m.right, m.questions)),
                Some(m) => ("…", Ink::Warn, format!("{}/{}", m.right, m.questions)),
                None => (" ", Ink::Text, String::new()),
            };
            // Lessons are labelled with their number, and scenarios with the name used on the
            // command line.
            let (number, last) = match e.number {
                Some(n) => (format!(" {n:>2}  "), score),
                // There is no space for the name, but the description beside the list shows it.
                None if room < usize::from(l.width()) => ("   ".into(), String::new()),
                None => ("   ".into(), l.short_name(e).to_string()),
            };
            let used = 4 + width(&number);
            let title = shorten(e.title.get(l.lang), room.saturating_sub(used + width(&last) + 3));
            let pad = room.saturating_sub(used + width(&title) + width(&last) + 1);
            vec![
                sign,
                t.span(mark, ink_of_mark),
                t.span(number, Ink::Accent),
                t.span(title, ink),
                Span::raw(" ".repeat(pad)),
                t.span(last, Ink::Faint),
            ]
        }
    }
}

/// Draws the description of the selected entry, with the command that opens it from the shell.
fn about(l: &List, e: &Entry, frame: &mut Frame<'_>, area: Rect) {
    let room = usize::from(area.width);
    let call = e.number.map_or(l.short_name(e).to_string(), |n| n.to_string());
    let mut lines: Vec<(String, Ink)> = Vec::new();
    let mut add = |text: &str, ink: Ink| {
        if !text.is_empty() {
            lines.extend(wrap(text, room).into_iter().map(|line| (line, ink)));
            lines.push((String::new(), Ink::Text));
        }
    };
    add(e.title.get(l.lang), Ink::Strong);
    add(e.about.get(l.lang), Ink::Text);
    add(&["slotscope", "play", &call].join(" "), Ink::Faint);
    for (row, (line, ink)) in lines.iter().enumerate() {
        put(frame, area, row as u16, line, l.theme.style(*ink));
    }
}

const SEARCHING: [(&str, Localized); 3] = [
    ("↑ ↓", words::PICK_CHOOSE),
    ("enter", words::PICK_PLAY),
    ("esc", localized(" back to the list", " 回到列表")),
];
const CHOOSING: [(&str, Localized); 6] = [
    ("↑ ↓", words::PICK_CHOOSE),
    ("enter", words::PICK_PLAY),
    ("/", localized(" search  ", " 搜索  ")),
    ("?", localized(" help  ", " 帮助  ")),
    ("esc", localized(" back  ", " 返回  ")),
    ("q", words::PICK_QUIT),
];

fn foot(l: &List, below: usize) -> Line<'static> {
    let t = l.theme;
    let all = if l.query.is_some() { &SEARCHING[..] } else { &CHOOSING[..] };
    let mut spans = vec![Span::raw(" ")];
    for (key, what) in all {
        spans.push(t.span(*key, Ink::Accent));
        spans.push(t.span(what.get(l.lang), Ink::Text));
    }
    if below > 0 {
        spans.push(t.span(words::PICK_MORE.with(l.lang, &[&below]), Ink::Accent));
    }
    Line::from(spans)
}

fn help(l: &List, frame: &mut Frame<'_>) {
    let name = localized("Keys of the list", "列表的按键").get(l.lang);
    let t = l.theme;
    let all = frame.area();
    let keys = KEYS.map(|(key, what)| (key, what.get(l.lang)));
    let wide = keys.iter().map(|(_, what)| width(what)).max().unwrap_or(0) as u16 + 14;
    let inside = popup(t, frame, all, (wide, keys.len() as u16 + 2), name);
    for (row, (key, what)) in keys.into_iter().enumerate() {
        let line =
            vec![t.span(format!(" {}", padded(key, 9)), Ink::Accent), t.span(what, Ink::Text)];
        put_line(frame, inside, row as u16, line);
    }
}
