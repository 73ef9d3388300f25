//! Draws a table with the totals of all branches, and the events of two branches side by side.

use ratatui::text::{Line, Span};
use ratatui::{Frame, layout::Rect};

use super::{events, health_ink, padded, put, put_line, shorten};
use crate::base::tr;
use crate::check::Ledger;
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

/// A column of the totals that counts writes.
struct WriteColumn {
    heading: Localized,
    count: fn(&Ledger) -> u64,
    /// The ink of a count above zero.
    ink: Ink,
    width: usize,
    /// A narrower panel leaves the column out.
    min_panel_width: u16,
}

const WRITE_COLUMNS: &[WriteColumn] = &[
    WriteColumn {
        heading: localized("lost", "丢失"),
        count: |writes| writes.lost,
        ink: Ink::Bad,
        width: 7,
        min_panel_width: 0,
    },
    WriteColumn {
        heading: localized("refused", "被拒绝"),
        count: |writes| writes.refused,
        ink: Ink::Warn,
        width: 8,
        min_panel_width: 0,
    },
    WriteColumn {
        heading: localized("unknown", "未知"),
        count: |writes| writes.unknown,
        ink: Ink::Warn,
        width: 8,
        min_panel_width: 76,
    },
    WriteColumn {
        heading: localized("unavailable", "不可用"),
        count: |writes| writes.unserved,
        ink: Ink::Warn,
        width: 9,
        min_panel_width: 100,
    },
];
const OUTAGE_WIDTH: usize = 12;
/// The names leave this width for one failover in the last column.
const FAILOVER_WIDTH: usize = 24;
const MAX_NAME: usize = 30;
/// Number of header lines above the events.
const HEADER_ROWS: u16 = 4;

/// How the two branches compare in a row of events.
#[derive(Clone, Copy, PartialEq, Eq)]
enum RowMark {
    Same,
    FirstDifference,
    LaterDifference,
}

impl RowMark {
    fn sign(self) -> char {
        match self {
            RowMark::Same => ' ',
            RowMark::FirstDifference => '◆',
            RowMark::LaterDifference => '▸',
        }
    }
}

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
    let shown = shown_branches(m, area);
    let has_writes = m.accounts.clients() > 0;
    let mut columns = Vec::from_iter(WRITE_COLUMNS);
    columns.retain(|column| has_writes && column.min_panel_width <= area.width);
    let numbers = OUTAGE_WIDTH + columns.iter().map(|column| column.width).sum::<usize>();
    let room = usize::from(area.width).saturating_sub(numbers + FAILOVER_WIDTH).clamp(12, MAX_NAME);
    let names = shown.iter().map(|&i| width(m.future_name(i))).max().unwrap_or(0).clamp(8, room);
    put(frame, area, 0, &headings(m, names, &columns), theme.style(Ink::Faint));
    for (row, &branch) in (1..).zip(&shown) {
        let (mark, ink) = if branch == m.future { ('▸', Ink::Accent) } else { (' ', Ink::Text) };
        let name = padded(&shorten(m.future_name(branch), names), names);
        let mut spans = vec![theme.span(format!(" {mark} {name}"), ink)];
        spans.extend(number_cells(m, branch, &columns));
        let used: usize = spans.iter().map(Span::width).sum();
        let (text, ink) = failovers(m, branch);
        let text = shorten(&text, usize::from(area.width).saturating_sub(used + 4));
        spans.push(theme.span(format!("   {text}"), ink));
        put_line(frame, area, row, spans);
    }
    (shown.len() as u16 + 1).min(area.height)
}

fn shown_branches(m: &Model, area: Rect) -> Vec<usize> {
    // The original run, the current branch and the compared one are always shown.
    let room = usize::from(area.height / 2).max(4) - 1;
    let mut shown: Vec<usize> = (0..m.futures.len()).collect();
    while shown.len() > room {
        let gone = shown.iter().position(|&i| i != 0 && i != m.future && Some(i) != m.other);
        shown.remove(gone.unwrap_or(0));
    }
    shown
}

fn headings(m: &Model, name_width: usize, columns: &[&WriteColumn]) -> String {
    let mut line = format!("   {}", padded(m.say(localized("branch", "分支")), name_width));
    line += &right_aligned(m.say(localized("outage", "中断")), OUTAGE_WIDTH);
    for column in columns {
        line += &right_aligned(m.say(column.heading), column.width);
    }
    if can_fail_over(m) {
        line += &format!("   {}", m.say(localized("failovers", "接管")));
    }
    line
}

fn number_cells(m: &Model, branch: usize, columns: &[&WriteColumn]) -> Vec<Span<'static>> {
    let (text, ink) = outage(m, branch);
    let mut cells = vec![m.theme.span(right_aligned(&text, OUTAGE_WIDTH), ink)];
    let writes = m.totals(branch).writes;
    for column in columns {
        let (text, ink) = match writes.map(column.count) {
            None => ("…".into(), Ink::Faint),
            Some(0) => ("0".into(), Ink::Text),
            Some(count) => (count.to_string(), column.ink),
        };
        cells.push(m.theme.span(right_aligned(&text, column.width), ink));
    }
    cells
}

fn right_aligned(text: &str, columns: usize) -> String {
    " ".repeat(columns.saturating_sub(width(text))) + text
}

fn can_fail_over(m: &Model) -> bool {
    m.timeline().world().plan.has_sentinels() || m.is_cluster()
}

fn failovers(m: &Model, branch: usize) -> (String, Ink) {
    let totals = m.totals(branch);
    let describe = |Takeover { from, by, at, .. }: &Takeover| {
        format!("{from} → {by} {}", seconds(m.relative(*at), 1))
    };
    match totals.takeovers {
        _ if !can_fail_over(m) => (String::new(), Ink::Text),
        [] if totals.is_counted => (m.say(NOBODY).into(), Ink::Faint),
        [] => (tr!(m.lang, "counting…", "正在统计…"), Ink::Faint),
        all => (Vec::from_iter(all.iter().map(describe)).join(", "), Ink::Good),
    }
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

/// One of two compared branches, with its half of the panel.
struct BranchSide<'a> {
    /// The index in [`Model::futures`].
    future: usize,
    timeline: &'a Timeline,
    view: &'a ClusterView,
    area: Rect,
}

/// Draws another branch on the left, and the current one on the right.
fn side_by_side(m: &Model, frame: &mut Frame<'_>, area: Rect, other: &Timeline) {
    let half = (area.width - 1) / 2;
    let left = BranchSide {
        future: m.other.unwrap_or_default(),
        timeline: other,
        view: &other.world().view(m.observer),
        area: Rect { width: half, ..area },
    };
    let right = BranchSide {
        future: m.future,
        timeline: m.timeline(),
        view: &m.shot,
        area: Rect { x: area.x + half + 1, width: area.width - half - 1, ..area },
    };
    summary(m, frame, &left, right.future);
    summary(m, frame, &right, left.future);
    let rule = Rect { x: area.x + half, width: 1, ..area };
    for row in (0..area.height).filter(|&row| row != HEADER_ROWS - 1) {
        put(frame, rule, row, "│", m.theme.style(Ink::Faint));
    }
    compare_events(m, frame, area, &left, &right);
}

/// Draws the events of both branches, aligned by time. The first difference is highlighted.
fn compare_events(
    m: &Model,
    frame: &mut Frame<'_>,
    area: Rect,
    left: &BranchSide<'_>,
    right: &BranchSide<'_>,
) {
    let their_events = left.timeline.record();
    let our_events = right.timeline.record();
    let rows = merged(their_events, our_events, |e| m.has_listed_level(e));
    let first = rows.iter().position(|row| !matches!(row, Row::Both(..)));
    let shown = usize::from(area.height.saturating_sub(HEADER_ROWS));
    let now = rows.partition_point(|row| match *row {
        Row::Both(i, _) | Row::Left(i) => their_events[i].at <= m.now(),
        Row::Right(j) => our_events[j].at <= m.now(),
    });
    let begin = now.saturating_sub(shown * 2 / 3).min(rows.len().saturating_sub(shown));
    for (y, index) in (HEADER_ROWS..area.height).zip(begin..rows.len()) {
        let difference =
            if Some(index) == first { RowMark::FirstDifference } else { RowMark::LaterDifference };
        let (their_event, our_event, mark) = match rows[index] {
            Row::Both(i, j) => (Some(&their_events[i]), Some(&our_events[j]), RowMark::Same),
            Row::Left(i) => (Some(&their_events[i]), None, difference),
            Row::Right(j) => (None, Some(&our_events[j]), difference),
        };
        put_line(frame, left.area, y, event(m, their_event, left, mark));
        put_line(frame, right.area, y, event(m, our_event, right, mark));
    }
    let line = match first.map(|i| rows[i]) {
        Some(Row::Both(i, _) | Row::Left(i)) => {
            first_difference(m, left.timeline, &their_events[i])
        }
        Some(Row::Right(j)) => first_difference(m, right.timeline, &our_events[j]),
        None => m.say(localized(" no difference so far", " 到目前为止没有区别")).into(),
    };
    put(frame, area, HEADER_ROWS - 1, &line, m.theme.style(Ink::Accent));
}

fn first_difference(m: &Model, branch: &Timeline, event: &Event) -> String {
    let host = branch.names().host_name(event.host);
    let time = seconds(m.relative(event.at), 6);
    let what = m.words_of(branch, event);
    tr!(
        m.lang,
        " ◆ first difference at {time} s: {host} {what}",
        " ◆ 从 {time} s 开始不同：{host} {what}"
    )
}

/// Draws a three-line summary of a branch: its name and health, its nodes, and the actions that the
/// other branch lacks.
fn summary(m: &Model, frame: &mut Frame<'_>, side: &BranchSide<'_>, other: usize) {
    put_line(frame, side.area, 0, branch_title(m, side));
    put_line(frame, side.area, 1, branch_nodes(m, side));
    let (actions, ink) = own_actions(m, side.future, other);
    let room = usize::from(side.area.width).saturating_sub(2);
    put(frame, side.area, 2, &format!(" {}", shorten(&actions, room)), m.theme.style(ink));
}

fn branch_title(m: &Model, side: &BranchSide<'_>) -> Line<'static> {
    let BranchSide { future, view, area, .. } = *side;
    let theme = m.theme;
    let name = m.future_name(future);
    let (ink, dot) = health_ink(view.health.level);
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
    Line::from(title)
}

fn branch_nodes(m: &Model, side: &BranchSide<'_>) -> Line<'static> {
    let theme = m.theme;
    let world = side.timeline.world();
    let mut spans = vec![Span::raw(" ")];
    for (i, node) in side.view.nodes.iter().enumerate() {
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
    Line::from(spans)
}

fn own_actions(m: &Model, future: usize, other: usize) -> (String, Ink) {
    let done = m.own_actions(future, Some(other));
    let done: Vec<String> = done
        .iter()
        .map(|(at, a)| format!("{} {}", seconds(m.relative(*at), 3), steps::short_in(a, m.lang)))
        .collect();
    if done.is_empty() {
        (m.say(localized("no actions", "没有操作")).to_string(), Ink::Faint)
    } else {
        (done.join(", "), Ink::Text)
    }
}

/// Returns one side of a row. `event` is `None` if only the other branch has the event.
fn event(
    m: &Model,
    event: Option<&Event>,
    side: &BranchSide<'_>,
    mark: RowMark,
) -> Vec<Span<'static>> {
    let branch = side.timeline;
    let is_first = mark == RowMark::FirstDifference;
    let sign = m.theme.span(format!(" {}", mark.sign()), Ink::Accent);
    let Some(event) = event else { return if is_first { vec![sign] } else { Vec::new() } };
    let ink = if mark == RowMark::Same || event.at > m.now() {
        Ink::Faint
    } else {
        events::ink_of(&event.fact)
    };
    let host = shorten(branch.names().host_name(event.host), 6);
    let text =
        format!("{:>11} {host:<6} {}", seconds(m.relative(event.at), 4), m.words_of(branch, event));
    let style = if is_first { m.theme.style(ink).bold() } else { m.theme.style(ink) };
    vec![sign, Span::styled(shorten(&text, usize::from(side.area.width).saturating_sub(3)), style)]
}
