//! The list of lessons and scenarios.

use ratatui::text::{Line, Span};
use ratatui::{Frame, layout::Rect};

use super::{padded, popup, put, put_line, sanitize, shorten, widgets::from_column};
use crate::base::tr;
use crate::scenario::lesson::course::{self, CORE_SIGN};
use crate::tui::lesson::banner;
use crate::tui::lesson::wrap::{width, wrap};
use crate::tui::picker::{Entry, List, ListRow, group};
use crate::tui::theme::Ink;
use crate::tui::words::{self, Localized, localized};

/// Minimum screen width for showing the description beside the list.
pub(in crate::tui) const WIDE: u16 = 110;

/// The header, and an empty row below it.
pub(in crate::tui) const HEADER_ROWS: u16 = 2;
/// The columns for the name of a key in the help.
const KEY_WIDTH: usize = 9;
/// The borders of the help, and the blanks inside them.
const HELP_MARGINS: usize = 5;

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

pub fn draw(list: &List, frame: &mut Frame<'_>) {
    let theme = list.theme;
    let all = frame.area();
    header(list, frame, all);
    let beside = all.width >= WIDE && list.banner.is_none();
    let left = if beside { all.width * 3 / 5 } else { all.width };
    let room = list.visible_rows(all.height);
    let first = list.first_visible(all.height);
    let rows =
        Rect { y: all.y + HEADER_ROWS, width: left, height: room as u16, ..all }.intersection(all);
    for (row, index) in (0..).zip(first..list.rows.len()).take(room) {
        put_line(frame, rows, row, spans(list, index, usize::from(left)));
    }
    if let Some(entry) = list.entry() {
        if beside {
            let area = Rect { x: all.x + left + 2, width: all.width - left - 4, ..rows };
            about_beside(list, entry, frame, area);
        } else if list.banner.is_none() {
            about_below(list, entry, frame, all);
        }
    }
    if list.rows.is_empty() {
        let none =
            localized("   No name or title contains this.", "   没有名称或标题包含这段文字。");
        put(frame, rows, 0, none.get(list.lang), theme.style(Ink::Text));
    }
    let below = list.rows.len().saturating_sub(first + room);
    put_line(frame, all, all.height.saturating_sub(1), footer(list, below));
    if list.shows_help {
        help(list, frame);
    }
    sanitize(frame.buffer_mut());
}

fn header(list: &List, frame: &mut Frame<'_>, all: Rect) {
    let theme = list.theme;
    let head = match (&list.query, &list.banner) {
        (Some(query), _) => {
            let found = tr!(list.lang, "  {} found", "  找到 {} 个", list.rows.len());
            vec![
                theme.span(localized("search: ", "搜索：").get(list.lang), Ink::Accent),
                theme.span(format!("{query}▏"), Ink::Strong),
                theme.span(found, Ink::Faint),
            ]
        }
        (None, Some(banner)) => vec![theme.span(banner.clone(), Ink::Text)],
        (None, None) => {
            let lessons = || list.entries.iter().filter(|entry| entry.number.is_some());
            let done = lessons().filter(|entry| !entry.is_unfinished()).count();
            vec![theme.span(banner(done, lessons().count(), list.lang), Ink::Text)]
        }
    };
    let name = " Slotscope ";
    put(frame, all, 0, name, theme.style(Ink::Accent));
    let used = name.len() as u16;
    put_line(frame, from_column(all, all.x + used), 0, head);
}

fn spans(list: &List, index: usize, room: usize) -> Vec<Span<'static>> {
    let chosen = index == list.chosen;
    let theme = list.theme;
    let sign = theme.span(if chosen { " ▶ " } else { "   " }, Ink::Accent);
    let ink = if chosen { Ink::Strong } else { Ink::Text };
    let name_of = |first: usize| {
        let folder = list.entries[first].folder();
        group(folder).map_or(folder.to_string(), |s| s.get(list.lang).to_string())
    };
    match list.rows[index] {
        ListRow::Head(first) => {
            let mut spans = vec![theme.span(format!(" {}", name_of(first)), Ink::Accent)];
            if list.entries[first].number_in_course().is_some() {
                spans
                    .push(theme.span(format!("   {}", course::core_legend(list.lang)), Ink::Faint));
            }
            spans
        }
        ListRow::Section(lesson) => {
            let heading = course::section_of(lesson).get(list.lang);
            vec![theme.span(format!("   {heading}"), Ink::Accent)]
        }
        ListRow::Folder(first) => {
            let open = if list.is_unfolded(first) { "▾ " } else { "▸ " };
            vec![
                sign,
                theme.span(open, Ink::Accent),
                theme.span(name_of(first), ink),
                theme.span(format!("  {}", list.folder_size(first)), Ink::Faint),
            ]
        }
        ListRow::Entry(i) => {
            let mut spans = vec![sign];
            spans.extend(entry_spans(list, &list.entries[i], ink, room));
            spans
        }
    }
}

fn entry_spans(list: &List, entry: &Entry, ink: Ink, room: usize) -> Vec<Span<'static>> {
    let theme = list.theme;
    let (mark, ink_of_mark, score) = match entry.mark {
        Some(m) if m.passed => ("✓", Ink::Good, format!("{}/{}", m.right, m.questions)),
        Some(m) => ("…", Ink::Warn, format!("{}/{}", m.right, m.questions)),
        None => (" ", Ink::Text, String::new()),
    };
    // Lessons are labelled with their number, and scenarios with the name used on the
    // command line.
    let is_core = entry.number_in_course().is_some_and(course::is_core);
    let star = if is_core { CORE_SIGN } else { ' ' };
    let (number, last) = match entry.number {
        Some(n) => (format!(" {n:>2} {star} "), score),
        // There is no space for the name, but the description beside the list shows it.
        None if room < usize::from(list.width()) => ("   ".into(), String::new()),
        None => ("   ".into(), list.short_name(entry).to_string()),
    };
    let used = 4 + width(&number);
    let title = shorten(entry.title.get(list.lang), room.saturating_sub(used + width(&last) + 3));
    let pad = room.saturating_sub(used + width(&title) + width(&last) + 1);
    vec![
        theme.span(mark, ink_of_mark),
        theme.span(number, Ink::Accent),
        theme.span(title, ink),
        Span::raw(" ".repeat(pad)),
        theme.span(last, Ink::Faint),
    ]
}

/// Draws the beginning of an entry's description above the footer.
fn about_below(list: &List, entry: &Entry, frame: &mut Frame<'_>, all: Rect) {
    let rows = list.about_rows(all.height);
    let room = usize::from(all.width).saturating_sub(4);
    let text = wrap(entry.about.get(list.lang), room);
    let last = usize::from(rows).saturating_sub(1);
    for (row, line) in text.iter().take(usize::from(rows)).enumerate() {
        // Truncating is fine here, because the lesson itself shows the full text.
        let more = if row == last && text.len() > last + 1 { " …" } else { "" };
        let line = format!("   {}{more}", shorten(line, room - more.len().min(2)));
        put(frame, all, all.height - 1 - rows + row as u16, &line, list.theme.style(Ink::Faint));
    }
}

/// Draws the description of the selected entry, with the command that opens it from the shell.
fn about_beside(list: &List, entry: &Entry, frame: &mut Frame<'_>, area: Rect) {
    let room = usize::from(area.width);
    let call = entry.number.map_or(list.short_name(entry).to_string(), |n| n.to_string());
    let mut lines: Vec<(String, Ink)> = Vec::new();
    let mut add = |text: &str, ink: Ink| {
        if !text.is_empty() {
            lines.extend(wrap(text, room).into_iter().map(|line| (line, ink)));
            lines.push((String::new(), Ink::Text));
        }
    };
    add(entry.title.get(list.lang), Ink::Strong);
    add(entry.about.get(list.lang), Ink::Text);
    add(&["slotscope", "play", &call].join(" "), Ink::Faint);
    for (row, (line, ink)) in lines.iter().enumerate() {
        put(frame, area, row as u16, line, list.theme.style(*ink));
    }
}

fn footer(list: &List, below: usize) -> Line<'static> {
    let theme = list.theme;
    let all = if list.query.is_some() { &SEARCHING[..] } else { &CHOOSING[..] };
    let mut spans = vec![Span::raw(" ")];
    for (key, what) in all {
        spans.push(theme.span(*key, Ink::Accent));
        spans.push(theme.span(what.get(list.lang), Ink::Text));
    }
    if below > 0 {
        let more = tr!(list.lang, "   {below} more below", "   下面还有 {below} 个");
        spans.push(theme.span(more, Ink::Accent));
    }
    Line::from(spans)
}

fn help(list: &List, frame: &mut Frame<'_>) {
    let name = localized("Keys of the list", "列表的按键").get(list.lang);
    let theme = list.theme;
    let all = frame.area();
    let keys = KEYS.map(|(key, what)| (key, what.get(list.lang)));
    let longest = keys.iter().map(|(_, what)| width(what)).max().unwrap_or(0);
    let wide = (KEY_WIDTH + longest + HELP_MARGINS) as u16;
    let inside = popup(theme, frame, all, (wide, keys.len() as u16 + 2), name);
    for (row, (key, what)) in keys.into_iter().enumerate() {
        let line = vec![
            theme.span(format!(" {}", padded(key, KEY_WIDTH)), Ink::Accent),
            theme.span(what, Ink::Text),
        ];
        put_line(frame, inside, row as u16, line);
    }
}
