//! Draws a table with the totals of all branches, and the events of two branches side by side.

use ratatui::text::{Line, Span};
use ratatui::{Frame, layout::Rect};

use super::{events, health_ink, padded, put, put_line, shorten};
use crate::base::tr;
use crate::player::{accounts::Takeover, text::length_text};
use crate::trace::Event;
use crate::tui::lesson::wrap::{width, wrap};
use crate::tui::model::{Model, Row, merged};
use crate::tui::words::{EPOCH, Localized, NOBODY, health, localized};
use crate::tui::{steps, text::seconds, theme::Ink};
use crate::world::probe::view::{ClusterView, Observer, Role};
use crate::world::timeline::Timeline;

const ONLY_ONE: Localized = localized(
    "There is only one branch so far. Change something, now or in the past: K kills the selected \
     node, ! lists more actions, : opens the console. This panel then compares the new branch \
     with the original run.",
    "目前只有一个分支。在现在或过去做点改变：K 杀死选中的节点，! 列出更多操作，: \
     打开控制台。然后这个面板会把新的分支和原来的运行并排比较。",
);

struct NumericColumn {
    heading: Localized,
    width: usize,
    /// A narrower panel leaves the column out.
    min_panel_width: u16,
}

const COLUMNS: [NumericColumn; 5] = [
    NumericColumn { heading: localized("outage", "中断"), width: 12, min_panel_width: 0 },
    NumericColumn { heading: localized("lost", "丢失"), width: 7, min_panel_width: 0 },
    NumericColumn { heading: localized("refused", "被拒绝"), width: 8, min_panel_width: 0 },
    NumericColumn { heading: localized("unknown", "未知"), width: 8, min_panel_width: 76 },
    NumericColumn {
        heading: localized("unavailable", "不可用"), width: 9, min_panel_width: 100
    },
];
const MAX_NAME: usize = 30;
// Markers for the first difference and for events common to both branches.
const FIRST: char = '◆';
const SAME: char = ' ';
/// Number of header lines above the events.
const HEADER_ROWS: u16 = 4;

pub fn draw(m: &Model, frame: &mut Frame<'_>, area: Rect) {
    let rows = totals_table(m, frame, area);
    let area = Rect { y: area.y + rows, height: area.height - rows, ..area };
    match m.compared() {
        Some(other) => side_by_side(m, frame, area, other),
        None => {
            for (row, line) in
                (1..).zip(wrap(m.say(ONLY_ONE), usize::from(area.width).saturating_sub(2)))
            {
                put(frame, area, row, &format!(" {line}"), m.theme.style(Ink::Text));
            }
        }
    }
}

/// Draws a row for each branch that fits, with its outage, writes and failovers up to now. Returns
/// the number of rows.
fn totals_table(m: &Model, frame: &mut Frame<'_>, area: Rect) -> u16 {
    let theme = m.theme;
    // The original run, the current branch and the compared one are always shown.
    let room = usize::from(area.height / 2).max(4) - 1;
    let mut shown: Vec<usize> = (0..m.futures.len()).collect();
    while shown.len() > room {
        let gone = shown.iter().position(|&i| i != 0 && i != m.future && Some(i) != m.other);
        shown.remove(gone.unwrap_or(0));
    }
    // All columns but the outage count writes.
    let known = if m.accounts.clients() > 0 { &COLUMNS[..] } else { &COLUMNS[..1] };
    let columns = || known.iter().filter(|c| c.min_panel_width <= area.width);
    // Limit the width of names, to leave space for one failover in the last column.
    let numbers: usize = columns().map(|c| c.width).sum();
    let room = usize::from(area.width).saturating_sub(numbers + 24).clamp(12, MAX_NAME);
    let names = shown.iter().map(|&i| width(m.future_name(i))).max().unwrap_or(0).clamp(8, room);
    let mut head = format!("   {}", padded(m.say(localized("branch", "分支")), names));
    for column in columns() {
        let heading = m.say(column.heading);
        head.push_str(&" ".repeat(column.width.saturating_sub(width(heading))));
        head.push_str(heading);
    }
    // Automatic failover needs a cluster or sentinels.
    let plan = &m.timeline().world().plan;
    let elects = plan.has_sentinels() || m.is_cluster();
    if elects {
        head.push_str(&format!("   {}", m.say(localized("failovers", "接管"))));
    }
    put(frame, area, 0, &head, theme.style(Ink::Faint));
    for (row, &i) in shown.iter().enumerate() {
        let totals = m.totals(i);
        let (mark, ink) = if i == m.future { ('▸', Ink::Accent) } else { (' ', Ink::Text) };
        let name = padded(&shorten(m.future_name(i), names), names);
        let mut spans = vec![theme.span(format!(" {mark} {name}"), ink)];
        let counts = totals.writes.map(|w| [w.lost, w.refused, w.unknown, w.unserved]);
        for (column, NumericColumn { width: wide, .. }) in columns().enumerate() {
            let (text, ink) = match (column.checked_sub(1), counts) {
                (None, _) => outage(m, i),
                (_, None) => ("…".to_string(), Ink::Faint),
                (Some(_), Some(counts)) if counts[column - 1] == 0 => ("0".into(), Ink::Text),
                (Some(0), Some(counts)) => (counts[0].to_string(), Ink::Bad),
                (Some(i), Some(counts)) => (counts[i].to_string(), Ink::Warn),
            };
            let padding = " ".repeat(wide.saturating_sub(width(&text)));
            spans.push(theme.span(padding + &text, ink));
        }
        let describe =
            |o: &Takeover| format!("{} → {} {}", o.from, o.by, seconds(m.relative(o.at), 1));
        let took: Vec<String> = totals.takeovers.iter().map(describe).collect();
        let (took, ink) = match (took.is_empty(), totals.is_counted) {
            _ if !elects => (String::new(), Ink::Text),
            (true, true) => (m.say(NOBODY).to_string(), Ink::Faint),
            (true, false) => (m.say(localized("counting…", "正在统计…")).to_string(), Ink::Faint),
            _ => (took.join(", "), Ink::Good),
        };
        let used: usize = spans.iter().map(Span::width).sum();
        let took = shorten(&took, usize::from(area.width).saturating_sub(used + 4));
        spans.push(theme.span(format!("   {took}"), ink));
        put_line(frame, area, row as u16 + 1, Line::from(spans));
    }
    (shown.len() as u16 + 1).min(area.height)
}

/// Formats the longest outage of a branch, with an ellipsis while the branch has an outage.
fn outage(m: &Model, branch: usize) -> (String, Ink) {
    let totals = m.totals(branch);
    match totals.outage {
        Some(longest) if m.is_down(branch) => (length_text(longest, false), Ink::Bad),
        Some(longest) => (length_text(longest, true), Ink::Warn),
        None if totals.is_counted => (m.say(localized("none", "无")).into(), Ink::Text),
        None => ("…".into(), Ink::Faint),
    }
}

/// Draws the current branch and another one, aligned by time. The first difference is highlighted.
fn side_by_side(m: &Model, frame: &mut Frame<'_>, area: Rect, other: &Timeline) {
    let theme = m.theme;
    let half = (area.width - 1) / 2;
    let left = Rect { width: half, ..area };
    let right = Rect { x: area.x + half + 1, width: area.width - half - 1, ..area };
    let there = other.world().view(m.observer);
    let theirs = m.other.unwrap_or_default();
    summary(m, frame, left, [theirs, m.future], other, &there);
    summary(m, frame, right, [m.future, theirs], m.timeline(), &m.shot);
    for y in area.y..area.bottom() {
        let rule = Rect {
            x: area.x + half,
            y,
            width: 1,
            height: u16::from(y != area.y + HEADER_ROWS - 1),
        };
        put(frame, rule, 0, "│", theme.style(Ink::Faint));
    }
    let their_events = other.record();
    let our_events = m.record();
    let rows = merged(their_events, our_events, |e| m.has_listed_level(e));
    let first = rows.iter().position(|r| !matches!(r, Row::Both(..)));
    let at = |r: &Row| match *r {
        Row::Both(i, _) | Row::Left(i) => their_events[i].at,
        Row::Right(j) => our_events[j].at,
    };
    let shown = usize::from(area.height.saturating_sub(HEADER_ROWS));
    let now = rows.partition_point(|r| at(r) <= m.now());
    let begin = now.saturating_sub(shown * 2 / 3).min(rows.len().saturating_sub(shown));
    for (row, (i, r)) in rows.iter().enumerate().skip(begin).take(shown).enumerate() {
        let y = row as u16 + HEADER_ROWS;
        let here = Some(i) == first;
        let (their_event, our_event) = match *r {
            Row::Both(i, j) => (Some(&their_events[i]), Some(&our_events[j])),
            Row::Left(i) => (Some(&their_events[i]), None),
            Row::Right(j) => (None, Some(&our_events[j])),
        };
        let usual = if matches!(r, Row::Both(..)) { SAME } else { '▸' };
        let mark = if here { FIRST } else { usual };
        put_line(frame, left, y, event(m, their_event, other, mark, left.width));
        put_line(frame, right, y, event(m, our_event, m.timeline(), mark, right.width));
    }
    let line = match first.map(|i| rows[i]) {
        Some(r) => {
            let (e, future) = match r {
                Row::Both(i, _) | Row::Left(i) => (&their_events[i], other),
                Row::Right(j) => (&our_events[j], m.timeline()),
            };
            let host = future.names().host_name(e.host);
            let time = seconds(m.relative(e.at), 6);
            let what = m.words_of(future, e);
            tr!(
                m.lang,
                " ◆ first difference at {time} s: {host} {what}",
                " ◆ 从 {time} s 开始不同：{host} {what}"
            )
        }
        None => m.say(localized(" no difference so far", " 到目前为止没有区别")).into(),
    };
    put(frame, area, HEADER_ROWS - 1, &line, theme.style(Ink::Accent));
}

/// Draws a three-line summary of a branch: its name and health, its nodes, and the actions that the
/// other branch lacks.
fn summary(
    m: &Model,
    frame: &mut Frame<'_>,
    area: Rect,
    ids: [usize; 2],
    timeline: &Timeline,
    view: &ClusterView,
) {
    let [future, other] = ids;
    let theme = m.theme;
    let name = m.future_name(future);
    let (ink, dot) = health_ink(view.health.level);
    let world = timeline.world();
    let name = shorten(name, usize::from(area.width).saturating_sub(24));
    let mut title = vec![
        Span::styled(format!(" {name} "), theme.style(Ink::Accent).reversed()),
        theme.span(format!(" {dot} {}", m.say(health(view.health.level))), ink),
    ];
    if m.is_cluster() {
        title.push(
            theme.span(format!(" {} {}", m.say(EPOCH), view.health.current_epoch), Ink::Text),
        );
    }
    put_line(frame, area, 0, title);
    let mut spans = vec![Span::raw(" ")];
    for (i, node) in view.nodes.iter().enumerate() {
        let (sign, ink) = match node.slots {
            _ if node.host.is_some_and(|h| !world.process(h).runs()) => ('†', Ink::Bad),
            0 if node.role == Role::Master => ('●', Ink::Text),
            0 if node.role == Role::Sentinel => ('◇', Ink::Faint),
            0 => ('↳', Ink::Faint),
            _ => (theme.owner_glyph(i), Ink::Node(i)),
        };
        spans.push(theme.span(format!("{sign} {} ", node.name), ink));
    }
    if let Observer::Node(_) = m.observer {
        spans.push(theme.span(m.observer_text(), Ink::Faint));
    }
    put_line(frame, area, 1, Line::from(spans));
    let done = m.own_actions(future, Some(other));
    let done: Vec<String> = done
        .iter()
        .map(|(at, a)| format!("{} {}", seconds(m.relative(*at), 3), steps::short_in(a, m.lang)))
        .collect();
    let (done, ink) = if done.is_empty() {
        (m.say(localized("no actions", "没有操作")).to_string(), Ink::Faint)
    } else {
        (done.join(", "), Ink::Text)
    };
    let room = usize::from(area.width).saturating_sub(2);
    put(frame, area, 2, &format!(" {}", shorten(&done, room)), theme.style(ink));
}

/// Returns one side of a row. `e` is `None` if only the other branch has the event.
fn event(
    m: &Model,
    event: Option<&Event>,
    branch: &Timeline,
    mark: char,
    width: u16,
) -> Vec<Span<'static>> {
    let sign = m.theme.span(format!(" {mark}"), Ink::Accent);
    let Some(event) = event else { return if mark == FIRST { vec![sign] } else { Vec::new() } };
    let ink =
        if mark == SAME || event.at > m.now() { Ink::Faint } else { events::ink_of(&event.fact) };
    let host = shorten(branch.names().host_name(event.host), 6);
    let text =
        format!("{:>11} {host:<6} {}", seconds(m.relative(event.at), 4), m.words_of(branch, event));
    let style = if mark == FIRST { m.theme.style(ink).bold() } else { m.theme.style(ink) };
    vec![sign, Span::styled(shorten(&text, usize::from(width).saturating_sub(3)), style)]
}
