//! The list of lessons and scenarios.

use ratatui::text::{Line, Span};
use ratatui::{Frame, layout::Rect};

use super::{padded, popup, put, put_line, sanitize, shorten, widgets::from_column};
use crate::player::words::folder_heading;
use crate::tui::lesson::banner;
use crate::tui::lesson::wrap::{width, wrap};
use crate::tui::picker::{Entry, List, ListRow};
use crate::tui::theme::Ink;
use engine::base::{Localized, localized, tr};
use scenario::CORE_SIGN;

/// Minimum screen width for showing the description beside the list.
pub(in crate::tui) const WIDE: u16 = 110;

/// The header, and an empty row below it.
pub(in crate::tui) const HEADER_ROWS: u16 = 2;
/// The columns for the sign of the selection and the mark of a lesson.
const SIGNS_WIDTH: usize = 4;
/// The least distance between a title and the note after it.
const MIN_GAP: usize = 2;
/// The columns for the name of a key in the help.
const KEY_WIDTH: usize = 9;
/// The borders of the help, and the blanks inside them.
const HELP_MARGINS: usize = 5;

/// The keys and symbols listed on the help screen, with their descriptions.
const KEYS: [(&str, Localized); 8] = [
    ("↑ ↓", localized("select", "选择")),
    ("enter", localized("start; open or close a group", "开始；展开或收起一组")),
    ("1-23", localized("select a lesson by its number", "按编号选课程")),
    (
        "/",
        localized(
            "search by topic or section, in both languages",
            "按主题或小节搜索，中英文都可以",
        ),
    ),
    ("esc", localized("go back", "返回")),
    ("q", localized("quit", "退出")),
    ("✓  …", localized("completed lesson, started lesson", "完成的课程，开始了的课程")),
    ("2/3", localized("right predictions", "预测正确的次数")),
];

const SELECT: Localized = localized(" select  ", " 选择  ");
const START: Localized = localized(" start  ", " 开始  ");
const SEARCHING: [(&str, Localized); 3] =
    [("↑ ↓", SELECT), ("enter", START), ("esc", localized(" back to the list", " 回到列表"))];
const CHOOSING: [(&str, Localized); 6] = [
    ("↑ ↓", SELECT),
    ("enter", START),
    ("/", localized(" search  ", " 搜索  ")),
    ("?", localized(" help  ", " 帮助  ")),
    ("esc", localized(" back  ", " 返回  ")),
    ("q", localized(" quit", " 退出")),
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
        let none = localized("   No lesson or scenario matches this.", "   没有匹配的课程或场景。");
        put(frame, rows, 0, none.get(), theme.style(Ink::Text));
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
            let found = tr!("  {} found", "  找到 {} 个", list.rows.len());
            vec![
                theme.span(localized("search: ", "搜索：").get(), Ink::Accent),
                theme.span(format!("{query}▏"), Ink::Strong),
                theme.span(found, Ink::Faint),
            ]
        }
        (None, Some(banner)) => vec![theme.span(banner.clone(), Ink::Text)],
        (None, None) => {
            let lessons = || list.entries.iter().filter(|entry| entry.number.is_some());
            let done = lessons().filter(|entry| !entry.is_unfinished()).count();
            vec![theme.span(banner(done, lessons().count()), Ink::Text)]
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
        folder_heading(folder).map_or(folder.to_string(), |s| s.get().to_string())
    };
    match list.rows[index] {
        ListRow::Head(first) => {
            let mut spans = vec![theme.span(format!(" {}", name_of(first)), Ink::Accent)];
            if list.entries[first].number_in_course().is_some() {
                let legend = scenario::core_legend();
                spans.push(theme.span(format!("   {legend}"), Ink::Faint));
            }
            spans
        }
        ListRow::Section(lesson) => {
            let heading = scenario::section_of(lesson).get();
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
    let (mark, mark_ink) = match entry.mark {
        Some(mark) if mark.passed => ("✓", Ink::Good),
        Some(_) => ("…", Ink::Warn),
        None => (" ", Ink::Text),
    };
    let number = number_label(entry);
    let note = entry_note(list, entry, room);
    // The last column stays blank.
    let free = room.saturating_sub(SIGNS_WIDTH + width(&number) + width(&note) + 1);
    let title = shorten(entry.title.get(), free.saturating_sub(MIN_GAP));
    let pad = free.saturating_sub(width(&title));
    vec![
        theme.span(mark, mark_ink),
        theme.span(number, Ink::Accent),
        theme.span(title, ink),
        Span::raw(" ".repeat(pad)),
        theme.span(note, Ink::Faint),
    ]
}

fn number_label(entry: &Entry) -> String {
    let Some(number) = entry.number else { return "   ".into() };
    let is_core = entry.number_in_course().is_some_and(scenario::is_core);
    let star = if is_core { CORE_SIGN } else { ' ' };
    format!(" {number:>2} {star} ")
}

/// Returns the end of a row: the score of a lesson, or a scenario's name on the command line.
fn entry_note(list: &List, entry: &Entry, room: usize) -> String {
    if entry.number.is_some() {
        return entry
            .mark
            .map_or(String::new(), |mark| format!("{}/{}", mark.right, mark.questions));
    }
    // A description beside the list shows the name, and leaves no room for it here.
    if room < usize::from(list.width()) { String::new() } else { list.short_name(entry).into() }
}

/// Draws the beginning of an entry's description above the footer.
fn about_below(list: &List, entry: &Entry, frame: &mut Frame<'_>, all: Rect) {
    let rows = list.about_rows(all.height);
    let room = usize::from(all.width).saturating_sub(4);
    let text = wrap(entry.about.get(), room);
    let is_cut = text.len() > usize::from(rows);
    for (row, line) in (0..rows).zip(&text) {
        // Truncating is fine here, because the lesson itself shows the full text.
        let more = if is_cut && row + 1 == rows { " …" } else { "" };
        let line = format!("   {}{more}", shorten(line, room - more.chars().count()));
        put(frame, all, all.height - 1 - rows + row, &line, list.theme.style(Ink::Faint));
    }
}

/// Draws the description of the selected entry, with the command that opens it from the shell.
fn about_beside(list: &List, entry: &Entry, frame: &mut Frame<'_>, area: Rect) {
    let command = match entry.number {
        Some(number) => ["slotscope", "learn", &number.to_string()].join(" "),
        None => ["slotscope", "play", list.short_name(entry)].join(" "),
    };
    let paragraphs =
        [(entry.title.get(), Ink::Strong), (entry.about.get(), Ink::Text), (&command, Ink::Faint)];
    let mut row = 0;
    for (text, ink) in paragraphs.into_iter().filter(|(text, _)| !text.is_empty()) {
        for line in wrap(text, usize::from(area.width)) {
            put(frame, area, row, &line, list.theme.style(ink));
            row += 1;
        }
        row += 1;
    }
}

fn footer(list: &List, below: usize) -> Line<'static> {
    let theme = list.theme;
    let all = if list.query.is_some() { &SEARCHING[..] } else { &CHOOSING[..] };
    let mut spans = vec![Span::raw(" ")];
    for (key, what) in all {
        spans.push(theme.span(*key, Ink::Accent));
        spans.push(theme.span(what.get(), Ink::Text));
    }
    if below > 0 {
        let more = tr!("   {below} more below", "   下面还有 {below} 个");
        spans.push(theme.span(more, Ink::Accent));
    }
    Line::from(spans)
}

fn help(list: &List, frame: &mut Frame<'_>) {
    let name = localized("Keys of the list", "列表的按键").get();
    let theme = list.theme;
    let all = frame.area();
    let keys = KEYS.map(|(key, what)| (key, what.get()));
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
