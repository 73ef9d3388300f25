//! Draws the shards, the hosts of their nodes, and the links between the nodes.

use ratatui::text::{Line, Span, Text};
use ratatui::{Frame, layout::Rect};

use super::{head, lines};
use crate::base::{Id, tr};
use crate::tui::words::{self, Localized, localized};
use crate::tui::{model::Model, theme::Ink};
use crate::world::probe::inspect::LinkView;
use crate::world::probe::view::{NodeView, Observer, Opinion, Process, Role};

const LINKS: Localized = localized("Links", "链路");
const CUT: Localized = localized("cut", "切断");
const SLOW: Localized = localized("slow", "变慢");

pub fn draw(m: &Model, frame: &mut Frame<'_>, area: Rect) {
    let count = m.nodes();
    // Width of the link matrix: one cell per node, plus the names on the left.
    let matrix = (cell(m) * count as u16 + 10).max(28);
    let beside = count <= 32 && area.width >= matrix + 58;
    let shards = shards(m);
    if beside {
        let left = Rect { width: area.width - matrix - 2, ..area };
        lines(m, frame, left, shards);
        let right = Rect { x: left.right() + 1, width: matrix, ..area };
        frame.render_widget(
            Text::from_iter(links(m).into_iter().skip(usize::from(m.scroll))),
            right,
        );
    } else {
        let mut all = shards;
        all.push(Line::default());
        if count <= 32 && area.width >= matrix {
            all.extend(links(m));
        } else {
            all.extend(broken_links(m));
        }
        lines(m, frame, area, all);
    }
}

fn shards(m: &Model) -> Vec<Line<'static>> {
    let nodes = &m.shot.nodes;
    let mut out = Vec::new();
    let mut shown = vec![false; nodes.len()];
    // A stopped master's role is unknown, but its replicas still list it as their master.
    let leads = |node: &NodeView| {
        node.role == Role::Master
            || (node.role == Role::Unknown
                && nodes.iter().any(|r| r.master.as_ref() == Some(&node.name)))
    };
    for (i, master) in
        nodes.iter().enumerate().filter(|(i, node)| leads(node) && replaced_by(m, *i).is_none())
    {
        shown[i] = true;
        out.push(row(m, i, master, "┏ "));
        let follows = |j: usize| {
            nodes[j].role == Role::Replica && nodes[j].master.as_ref() == Some(&master.name)
        };
        let replicas: Vec<usize> =
            (0..nodes.len()).filter(|&j| follows(j) || replaced_by(m, j) == Some(i)).collect();
        for (k, &j) in replicas.iter().enumerate() {
            shown[j] = true;
            out.push(row(m, j, &nodes[j], if k + 1 == replicas.len() { "┗━ " } else { "┣━ " }));
        }
        if replicas.is_empty() && master.slots > 0 {
            let alone = localized(
                "   ┗ no replica: another failure takes this shard down",
                "   ┗ 没有从节点：再坏一个节点就失去这个分片",
            );
            out.push(m.theme.line(m.say(alone), Ink::Warn));
        }
    }
    let rest: Vec<usize> = (0..nodes.len()).filter(|&i| !shown[i]).collect();
    if !rest.is_empty() {
        if !m.shot.slots.is_empty() {
            let what =
                localized("not running, or without a known master", "没有运行，或不知道主节点");
            out.push(head(m, m.say(localized("Without a shard", "不属于任何分片")), m.say(what)));
        }
        out.extend(rest.into_iter().map(|i| row(m, i, &nodes[i], "· ")));
    }
    out
}

/// Returns the node that replaced master `i`, provided that `i` is down.
fn replaced_by(m: &Model, i: usize) -> Option<usize> {
    let successor = m.successor(i)?;
    m.shot.nodes[i].process.is_down().then_some(successor)
}

fn row(m: &Model, i: usize, node: &NodeView, tree: &str) -> Line<'static> {
    let theme = m.theme;
    let selected = i == m.node;
    let (sign, ink) = match (node.process, node.opinion) {
        (Process::Stopped | Process::Off, _) => ("†", Ink::Bad),
        (Process::Paused, _) => ("‖", Ink::Paused),
        (Process::Busy | Process::Starting, _) => ("≈", Ink::Warn),
        (_, Opinion::Failed) => ("█", Ink::Bad),
        (_, Opinion::Suspected) => ("?", Ink::Warn),
        _ => ("●", Ink::Good),
    };
    let name_ink = if node.slots > 0 { Ink::Node(i) } else { Ink::Text };
    let glyph = if node.slots > 0 { theme.owner_glyph(i) } else { ' ' };
    let mut spans = vec![
        theme.span(if selected { "▌" } else { " " }, Ink::Accent),
        theme.span(tree.to_string(), Ink::Faint),
        theme.span(format!("{sign} "), ink),
        theme.span(format!("{glyph} {:<8}", node.name), name_ink),
    ];
    if let Some(by) = replaced_by(m, i) {
        let text = tr!(m.lang, "down, replaced by {}", "已宕机，由 {} 接替", m.node_name(by));
        spans.push(theme.span(text, Ink::Faint));
        return Line::from(spans);
    }
    match node.role {
        Role::Unknown if !node.process.runs() && !m.is_cluster() => {
            spans.push(theme.span(m.say(localized("not running", "没有运行")), Ink::Faint));
        }
        Role::Unknown if !node.process.runs() => {
            let slots = slot_count(m, i);
            let ranges = ranges(m, i);
            let text = tr!(
                m.lang,
                "{slots:>5} slots {ranges:<13} not running",
                "{slots:>5} 个槽 {ranges:<13} 没有运行"
            );
            spans.push(theme.span(text, Ink::Faint));
        }
        Role::Sentinel => spans.push(theme.span(m.say(words::SENTINEL), Ink::Paused)),
        Role::Master if m.shot.slots.is_empty() => {
            let text = tr!(m.lang, "master  offset {}", "主节点  偏移量 {}", node.offset);
            spans.push(theme.span(text, Ink::Text));
        }
        Role::Master => {
            let ranges = ranges(m, i);
            let slots = tr!(m.lang, "{:>5} slots ", "{:>5} 个槽 ", node.slots);
            spans.push(theme.span(slots, Ink::Text));
            let epoch = format!("{ranges:<13} {} {:<3}", m.say(words::EPOCH), node.epoch);
            spans.push(theme.span(epoch, Ink::Text));
            let offset = tr!(m.lang, " offset {}", " 偏移量 {}", node.offset);
            spans.push(theme.span(offset, Ink::Faint));
        }
        _ => {
            let lag = node.lag.map_or("-".into(), |l| l.to_string());
            let (link, ink) = match node.link {
                Some(true) if m.is_cut_from_master(i) => {
                    (m.say(localized("link cut", "链路切断")), Ink::Bad)
                }
                Some(true) => (m.say(localized("link up", "链路正常")), Ink::Good),
                Some(false) => (m.say(localized("link down", "链路断开")), Ink::Bad),
                None => ("", Ink::Faint),
            };
            let offset = tr!(m.lang, "offset {:<9}", "偏移量 {:<9}", node.offset);
            spans.push(theme.span(offset, Ink::Faint));
            let lag_ink = if node.lag.is_some_and(|l| l > 0) { Ink::Warn } else { Ink::Text };
            let lag = tr!(m.lang, " lag {lag:<6} ", " 落后 {lag:<6} ");
            spans.push(theme.span(lag, lag_ink));
            spans.push(theme.span(link, ink));
        }
    }
    if let Some(place) = node.host.map(|h| &m.timeline().world().hosts[h].place) {
        let parts: Vec<&str> = [&place.zone, &place.rack, &place.host]
            .into_iter()
            .flatten()
            .map(String::as_str)
            .collect();
        if !parts.is_empty() {
            spans.push(theme.span(format!("  {}", parts.join("/")), Ink::Faint));
        }
    }
    Line::from(spans)
}

/// Returns how many slots a node owns, according to the observer.
fn slot_count(m: &Model, i: usize) -> u32 {
    let mine = m.shot.slots.iter().filter(|r| r.owner == Some(i));
    mine.map(|r| u32::from(r.last - r.first) + 1).sum()
}

/// Formats a node's slots compactly. For [`Observer::Truth`], these are the slots that the node
/// itself claims, because two masters may claim the same slots until they hear from each other.
fn ranges(m: &Model, i: usize) -> String {
    let claimed = match (m.observer, m.shot.nodes[i].host) {
        (Observer::Truth, Some(host)) => m.timeline().world().claimed(host),
        _ => None,
    };
    let mine: Vec<(u16, u16)> = match claimed {
        Some(slots) => slots.ranges().iter().map(|r| (*r.start(), *r.end())).collect(),
        None => {
            m.shot.slots.iter().filter(|r| r.owner == Some(i)).map(|r| (r.first, r.last)).collect()
        }
    };
    match mine.as_slice() {
        [] => String::new(),
        [(first, last)] => format!("{first}-{last}"),
        [(first, last), more @ ..] => format!("{first}-{last} +{}", more.len()),
    }
}

/// Returns the width of a column in the link matrix.
fn cell(m: &Model) -> u16 {
    if m.nodes() <= 12 { 3 } else { 2 }
}

/// Returns a matrix of the links between all nodes, showing any faults.
fn links(m: &Model) -> Vec<Line<'static>> {
    let theme = m.theme;
    let count = m.nodes();
    let mut out = vec![head(m, m.say(LINKS), "")];
    let width = usize::from(cell(m));
    let short = |i: usize| -> String {
        let name = m.node_name(i);
        let skip = name.chars().count().saturating_sub(width - 1);
        let tail: String = name.chars().skip(skip).collect();
        format!("{tail:>width$}")
    };
    let mut heads = vec![Span::raw("        ")];
    heads.extend((0..count).map(|i| theme.span(short(i), Ink::Faint)));
    out.push(Line::from(heads));
    for a in 0..count {
        let name: String = m.node_name(a).chars().take(6).collect();
        let mut spans = vec![theme.span(format!(" {name:<7}"), Ink::Faint)];
        for b in 0..count {
            let (glyph, ink) = link(m, a, b);
            spans.push(theme.span(format!("{glyph:>width$}"), ink));
        }
        out.push(Line::from(spans));
    }
    for (sign, what) in [
        ("═ ─", localized("two connections, one connection", "两条连接、一条连接")),
        ("» «", localized("data to, from", "数据发往、来自")),
        ("╳", CUT),
        ("~", SLOW),
        ("·", localized("none", "无")),
    ] {
        out.push(theme.line(format!(" {sign:<4}{}", m.say(what)), Ink::Faint));
    }
    out
}

fn link(m: &Model, a: usize, b: usize) -> (char, Ink) {
    let all = &m.details.links;
    if a == b {
        return (' ', Ink::Faint);
    }
    let at = |link: &LinkView| (link.a.index(), link.b.index());
    let low = a.min(b);
    let high = a.max(b);
    let Ok(i) = all.binary_search_by(|link| at(link).cmp(&(low, high))) else {
        return ('·', Ink::Faint);
    };
    let link = &all[i];
    let flip = usize::from(a > b);
    match (link.cut[flip] || link.cut[1 - flip], link.moving[flip], link.moving[1 - flip], link.bus)
    {
        (true, ..) => ('╳', Ink::Bad),
        (_, true, _, _) => ('»', Ink::Accent),
        (_, _, true, _) => ('«', Ink::Accent),
        _ if link.slow.0 > 0 => ('~', Ink::Warn),
        (.., 2..) => ('═', Ink::Good),
        // Without cluster mode there is no bus, so having fewer than two bus connections is normal.
        (.., 0 | 1) if m.shot.slots.is_empty() => ('─', Ink::Good),
        (.., 1) => ('─', Ink::Warn),
        (.., 0) => ('·', Ink::Warn),
    }
}

/// Lists up to 40 cut or slow links. Used when there is no room for the matrix.
fn broken_links(m: &Model) -> Vec<Line<'static>> {
    let all = &m.details.links;
    let whole = all.iter().filter(|link| link.bus >= 2).count();
    let moving = all.iter().filter(|link| link.moving[0] || link.moving[1]).count();
    let pairs = all.len();
    // Only the cluster bus has two connections for each pair.
    let mut summary = String::new();
    if m.is_cluster() {
        summary = tr!(
            m.lang,
            "{whole} of {pairs} pairs have both connections, {moving} are transferring data",
            "{pairs} 对节点中有 {whole} 对两条连接都在，{moving} 对正在传数据"
        );
    }
    let mut out = vec![head(m, m.say(LINKS), &summary)];
    for link in all.iter().filter(|link| link.cut[0] || link.cut[1] || link.slow.0 > 0).take(40) {
        let what = m.say(if link.cut[0] || link.cut[1] { CUT } else { SLOW });
        let text = tr!(
            m.lang,
            "   {} and {}: {what}",
            "   {} 与 {}：{what}",
            m.host_name(link.a),
            m.host_name(link.b)
        );
        out.push(m.theme.line(text, Ink::Bad));
    }
    out
}
