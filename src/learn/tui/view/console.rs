//! Draws the console: the user's commands and their output.

use ratatui::text::{Line, Text};
use ratatui::{Frame, layout::Rect};

use super::{advice, put_line};
use crate::learn::tui::lesson::wrap::{fold, wrap};
use crate::learn::tui::model::{Ask, Model, Overlay};
use crate::learn::tui::words::{Localized, localized};
use crate::learn::tui::{text::seconds, theme::Ink};
use crate::scenario::console;

const ABOUT: Localized = localized(
    "Press : to type a command. It runs at the moment that the screen shows, even in the past, \
     and starts a new branch if it changes the run. Backspace goes back to just before your last \
     action.",
    "按 : 输入命令。命令在当前显示的时刻生效，回到过去也一样；如果它改变了运行，就会产生新的分支。\
     backspace 回到你上一次操作之前。",
);

const MORE: Localized = localized("PgDn shows more", "按 PgDn 查看更多");

/// Width of the timestamp column.
const TIME_WIDTH: usize = 14;

/// Returns how many rows of this output do not fit into the console.
pub fn overflow(output: &[String], area: Rect) -> u16 {
    let width = usize::from(area.width).saturating_sub(TIME_WIDTH);
    let rows: usize = output.iter().map(|line| fold(line, width).len()).sum();
    u16::try_from(rows).unwrap_or(u16::MAX).saturating_sub(area.height)
}

pub fn draw(m: &Model, frame: &mut Frame<'_>, area: Rect) {
    let theme = m.theme;
    let mut lines = transcript(m, area);
    let room = usize::from(area.width).saturating_sub(2);
    for line in advice::lines(m, room, usize::from(area.height)) {
        lines.push(theme.line(format!(" {}", line.text), line.ink));
    }
    if lines.is_empty() {
        lines.extend(introduction(m, room).into_iter().map(|text| theme.line(text, Ink::Text)));
    }
    let mut hint = completions(m, area.width);
    // The hint replaces the last row, so that the first one stays in place.
    let mut scroll = usize::from(m.scroll);
    if hint.is_none() && scroll > 0 && lines.len() > usize::from(area.height) {
        hint = Some(theme.line(format!("{:TIME_WIDTH$}{}", "", m.say(MORE)), Ink::Faint));
        scroll += 1;
    }
    let rows = usize::from(area.height).saturating_sub(usize::from(hint.is_some()));
    let most = lines.len().saturating_sub(rows);
    let skip = most.saturating_sub(scroll);
    frame.render_widget(Text::from_iter(lines.into_iter().skip(skip).take(rows)), area);
    if let Some(line) = hint {
        put_line(frame, area, area.height - 1, line);
    }
}

fn transcript(m: &Model, area: Rect) -> Vec<Line<'static>> {
    let mut lines = Vec::new();
    for (at, is_typed, text) in m.transcript() {
        let (mut head, ink) = if is_typed {
            (format!(" {:>11} ", seconds(m.relative(at), 6)), Ink::Accent)
        } else {
            (" ".repeat(TIME_WIDTH), Ink::Text)
        };
        for part in fold(&text, usize::from(area.width).saturating_sub(TIME_WIDTH)) {
            let spans = vec![m.theme.span(head, Ink::Faint), m.theme.span(part, ink)];
            lines.push(Line::from(spans));
            head = " ".repeat(TIME_WIDTH);
        }
    }
    lines
}

/// Returns the text of an empty console.
fn introduction(m: &Model, room: usize) -> Vec<String> {
    let mut lines = Vec::from_iter(wrap(m.say(ABOUT), room).iter().map(|line| format!(" {line}")));
    lines.push(String::new());
    let examples = examples(m);
    let width = examples.iter().map(|(form, _)| form.len()).max().unwrap_or(0);
    for (form, what) in examples {
        lines.extend(fold(&format!("   {form:<width$}  {}", m.say(what)), room));
    }
    lines
}

/// Returns example commands for the deployment, each with a description.
fn examples(m: &Model) -> Vec<(String, Localized)> {
    let Some(node) = m.timeline().world().plan.nodes.first() else { return Vec::new() };
    let name = &node.name;
    let port = node.conf.port;
    let selected = localized("send a command to the selected node", "发给选中节点的命令");
    let named = localized("send a command to a node, by name or port", "按名字或端口发给某个节点");
    let redis_cli = localized("run redis-cli", "运行 redis-cli");
    let mut all = vec![("INFO replication".into(), selected), (format!("{name}> ROLE"), named)];
    if m.is_cluster() {
        all.push((format!("redis-cli -c -p {port} GET cart"), redis_cli));
        let check = localized("check the cluster", "检查集群");
        all.push((format!("redis-cli --cluster check {name}"), check));
    } else {
        all.push((format!("redis-cli -p {port} GET cart"), redis_cli));
    }
    all.push((format!("kill {name}   cut {name}   heal"), localized("inject faults", "注入故障")));
    all.push(("help".into(), localized("list all commands", "列出全部命令")));
    all
}

/// Returns a line listing the possible completions of the current input.
fn completions(m: &Model, width: u16) -> Option<Line<'static>> {
    let Overlay::Asking(Ask::Console, line) = &m.overlay else { return None };
    if line.trim().is_empty() {
        return None;
    }
    let all = console::completions(line, &m.timeline().world().plan);
    let mut text = String::new();
    for completion in all {
        if text.len() + completion.len() + 5 > usize::from(width) {
            text.push_str(" …");
            break;
        }
        text.push_str("  ");
        text.push_str(completion.trim_end());
    }
    (!text.is_empty()).then(|| m.theme.line(text, Ink::Faint))
}
