//! Draws the state of each sentinel: its opinion of the masters, failover state, votes and timers.

use ratatui::text::Line;
use ratatui::{Frame, layout::Rect};

use super::{bar, lines, padded};
use crate::tui::words::{self, Localized, localized};
use crate::tui::{model::Model, text::about, theme::Ink};
use crate::world::probe::sentinels::{GroupView, SentinelView};
use crate::world::probe::view::Process;

/// Minimum width of a sentinel's box, if there is more than one column of boxes.
const BOX_WIDTH: u16 = 53;

pub fn draw(m: &Model, frame: &mut Frame<'_>, area: Rect) {
    let columns = (area.width / BOX_WIDTH).clamp(1, 5);
    let width = area.width / columns;
    let mut parts: Vec<Vec<Line<'_>>> = vec![Vec::new(); usize::from(columns)];
    for (i, sentinel) in m.details.sentinels.iter().enumerate() {
        let part = &mut parts[i % usize::from(columns)];
        part.extend(sentinel_box(m, sentinel, width));
        part.push(Line::default());
    }
    for (i, part) in parts.into_iter().enumerate() {
        let at = Rect { x: area.x + i as u16 * width, width: width.saturating_sub(1), ..area };
        lines(m, frame, at, part);
    }
}

fn sentinel_box(m: &Model, s: &SentinelView, width: u16) -> Vec<Line<'static>> {
    let t = m.theme;
    let selected = s.host.0 as usize == m.node;
    let ink = match s.process {
        Process::Up => Ink::Good,
        Process::Paused => Ink::Paused,
        _ => Ink::Bad,
    };
    let mut out = vec![Line::from(vec![
        t.span(if selected { "▌" } else { " " }, Ink::Accent),
        t.span(format!("{} ", s.name), Ink::Accent),
        t.span(m.say(words::process(s.process)), ink),
        t.span(format!("  {} {}", m.say(words::EPOCH), s.current_epoch), Ink::Text),
        t.span(if s.tilt { "  TILT" } else { "" }, Ink::Bad),
    ])];
    for g in &s.groups {
        group(m, &s.name, g, width, &mut out);
    }
    out
}

/// Translates the name that Sentinel has for the state of a failover.
fn failover_state(name: &'static str) -> Localized {
    let zh = match name {
        "none" => "无",
        "wait_start" => "等待当选",
        "select_slave" => "挑选从节点",
        "send_slaveof_noone" => "发送提升命令",
        "wait_promotion" => "等待提升完成",
        "reconf_slaves" => "重新配置从节点",
        "update_config" => "更新配置",
        other => other,
    };
    localized(name, zh)
}

/// Appends lines describing a master and its replicas, as seen by the sentinel `me`.
fn group(m: &Model, me: &String, g: &GroupView, width: u16, out: &mut Vec<Line<'static>>) {
    let t = m.theme;
    let (down, ink) = match (g.master.o_down, g.master.s_down) {
        (true, _) => ("ODOWN", Ink::Bad),
        (_, true) => ("SDOWN", Ink::Warn),
        _ => ("ok", Ink::Good),
    };
    let master =
        localized("  {0} is {1} ", "  {0} 是 {1} ").with(m.lang, &[&g.name, &g.master.name]);
    let agree = localized("  {0} agree, quorum {1}", "  {0} 个同意，quorum {1}");
    out.push(Line::from(vec![
        t.span(master, Ink::Text),
        t.span(down, ink),
        t.span(agree.with(m.lang, &[&g.agreeing, &g.quorum]), Ink::Text),
        t.span(localized(", {0} voters", "，共 {0} 票").with(m.lang, &[&g.voters]), Ink::Faint),
    ]));
    let epoch = localized("  config epoch {0}", "  配置纪元 {0}").with(m.lang, &[&g.config_epoch]);
    let state_ink = if g.in_failover { Ink::Warn } else { Ink::Faint };
    let promoted = g.promoted.as_ref().map_or(String::new(), |p| format!(" {p}"));
    out.push(Line::from(vec![
        t.span(m.say(localized("  failover: ", "  故障转移：")), Ink::Faint),
        t.span(format!("{}{promoted}", m.say(failover_state(g.state))), state_ink),
        t.span(epoch, Ink::Faint),
    ]));
    let others = g.sentinels.iter().filter_map(|s| Some((&s.name, s.voted_for.as_ref()?)));
    let votes = g.leader.iter().map(|mine| (me, mine)).chain(others);
    let votes: Vec<String> = votes.map(|(by, whom)| format!("{by} → {whom}")).collect();
    if !votes.is_empty() {
        out.push(Line::from(vec![
            t.span(m.say(localized("  votes ", "  投票 ")), Ink::Faint),
            t.span(votes.join("  "), Ink::Accent),
            t.span(format!("  {} {}", m.say(words::EPOCH), g.leader_epoch), Ink::Faint),
        ]));
    }
    for w in &g.waits {
        let cells = width.saturating_sub(40).clamp(6, 24);
        let ink = if w.passed >= w.whole { Ink::Bad } else { Ink::Node(0) };
        let name = match w.name {
            "election" => m.say(localized("election", "选举")),
            "no new try" => m.say(localized("retry delay", "暂不重试")),
            setting => setting,
        };
        let mut spans = vec![t.span(format!("  {}", padded(name, 17)), Ink::Faint)];
        spans.extend(bar(m, w.passed.0, w.whole.0, cells, ink));
        let part = format!(" {} / {}", about(w.passed), about(w.whole));
        spans.push(t.span(part, Ink::Text));
        out.push(Line::from(spans));
    }
    for r in &g.replicas {
        let (word, ink) = if r.s_down { ("SDOWN", Ink::Warn) } else { ("ok", Ink::Good) };
        let link = if r.link_up { "" } else { m.say(localized(" link down", " 链路断开")) };
        let more = localized("offset {0} priority {1}{2}", "偏移量 {0} 优先级 {1}{2}");
        out.push(Line::from(vec![
            t.span(format!("  ↳ {:<7}", r.name), Ink::Text),
            t.span(format!("{word:<7}"), ink),
            t.span(more.with(m.lang, &[&r.offset, &r.priority, &link]), Ink::Faint),
        ]));
    }
    for s in g.sentinels.iter().filter(|s| s.s_down || s.agrees) {
        let what = if s.s_down {
            localized("  {0} is down", "  {0} 已下线")
        } else {
            localized("  {0} says the master is down", "  {0} 说主节点已下线")
        };
        out.push(t.line(what.with(m.lang, &[&s.name]), Ink::Warn));
    }
}
