//! Draws a matrix of how each node sees the others, and which node it believes owns each slot.

use std::collections::{BTreeMap, BTreeSet};

use ratatui::text::{Line, Span};
use ratatui::{Frame, layout::Rect, style::Modifier};

use super::{head, put_line};
use crate::base::{Id, tr};
use crate::trace::HostId;
use crate::tui::lesson::wrap::wrap;
use crate::tui::words::{self, Localized, localized};
use crate::tui::{model::Model, theme::Ink};
use crate::world::probe::beliefs::{Belief, SlotBelief};
use crate::world::probe::view::{Observer, Opinion, Role};

pub fn draw(m: &Model, frame: &mut Frame<'_>, area: Rect) {
    let count = m.nodes();
    let name = (0..count).map(|i| m.node_name(i).len()).max().unwrap_or(2).clamp(2, 8) as u16;
    // Choose the widest cells that fit: 9 columns for words, 4 for a symbol with a number, 2 or 1
    // for a symbol.
    let room = area.width.saturating_sub(name + 14) / count.max(1) as u16;
    let cell = match room {
        9.. => 9,
        4..9 => 4,
        2..4 => 2,
        _ => 1,
    };
    let columns = usize::from(area.width.saturating_sub(name + 14) / cell).min(count);
    let first_column = (m.node + 1).saturating_sub(columns).min(count - columns);
    // Narrow columns show only the last digit of a name, so add a ruler above them that marks the
    // tens.
    let ruled = cell == 1;
    let top = if ruled { 3 } else { 2 };
    let key = wrap(&legend(m, cell), usize::from(area.width).saturating_sub(2));
    let rows =
        usize::from(area.height.saturating_sub(top)).saturating_sub(key.len()).clamp(1, count);
    let first_row = (m.node + 1).saturating_sub(rows).min(count - rows);
    let theme = m.theme;

    let differ: Vec<usize> = (0..count).filter(|&i| differ_about(m, i)).collect();
    let title = localized(" How each row's node sees the others  ", " 每行是一个节点的视图  ");
    let (verdict, ink) = verdict(m, &differ);
    put_line(frame, area, 0, vec![theme.span(m.say(title), Ink::Accent), theme.span(verdict, ink)]);

    if ruled {
        let names = (first_column..first_column + columns).map(|i| m.node_name(i));
        let line = " ".repeat(usize::from(name) + 2) + &ruler(names);
        put_line(frame, area, 1, theme.line(line, Ink::Faint));
    }
    let mut heads = vec![Span::raw(" ".repeat(usize::from(name) + 2))];
    for i in first_column..first_column + columns {
        let mut style = theme.style(if differ.contains(&i) { Ink::Warn } else { Ink::Text });
        if i == m.node {
            style = style.add_modifier(Modifier::UNDERLINED | Modifier::BOLD);
        }
        heads.push(Span::styled(fit(m.node_name(i), cell), style));
    }
    heads.push(theme.span(m.say(localized("  state epoch", "  状态  纪元")), Ink::Faint));
    put_line(frame, area, top - 1, Line::from(heads));
    for (row, i) in (first_row..first_row + rows).enumerate() {
        let mut spans = vec![
            theme.span(if i == m.node { "▌" } else { " " }, Ink::Accent),
            theme.span(
                fit(m.node_name(i), name + 1),
                if m.observer == Observer::Node(HostId::new(i)) { Ink::Accent } else { Ink::Text },
            ),
        ];
        let runs = m.details.beliefs.rows.get(i).is_some_and(Option::is_some);
        for j in first_column..first_column + columns {
            let (text, ink) = content(m.details.beliefs.get(i, j), runs, cell);
            spans.push(theme.span(fit(&text, cell), ink));
        }
        if let Some(me) = m.details.beliefs.get(i, i) {
            let ok = is_ok(m, i) == Some(true);
            let (word, ink) = if ok { ("ok   ", Ink::Good) } else { ("fail ", Ink::Bad) };
            spans.push(theme.span(format!("  {word}"), ink));
            spans.push(theme.span(format!(" {}", me.epoch), Ink::Text));
        }
        put_line(frame, area, row as u16 + top, Line::from(spans));
    }
    let mut used = rows as u16 + top;
    for line in key {
        put_line(frame, area, used, theme.line(format!(" {line}"), Ink::Faint));
        used += 1;
    }
    if used + 2 <= area.height {
        let below = Rect { y: area.y + used, height: area.height - used, ..area };
        owners(m, frame, below);
    }
}

/// Returns a running node's `cluster_state`.
fn is_ok(m: &Model, node: usize) -> Option<bool> {
    m.timeline().world().bus(HostId::new(node)).map(|bus| bus.state_ok)
}

/// Returns whether the running nodes differ in anything that the table shows about a node.
fn differ_about(m: &Model, node: usize) -> bool {
    let beliefs = &m.details.beliefs;
    let mut epochs = BTreeSet::new();
    for row in beliefs.rows.iter().flatten() {
        // `None` stands for not knowing the node.
        epochs.insert(
            row[node].map(|belief| if belief.role == Role::Master { belief.epoch } else { 0 }),
        );
    }
    epochs.len() > 1 || beliefs.differ_about(node)
}

/// Says whether the nodes agree. `differ` lists the nodes that they disagree about.
fn verdict(m: &Model, differ: &[usize]) -> (String, Ink) {
    let knows_others = |row: &Vec<Option<Belief>>| row.iter().flatten().count() > 1;
    let have_met = m.details.beliefs.rows.iter().flatten().any(knows_others);
    let states: BTreeSet<bool> = (0..m.nodes()).filter_map(|node| is_ok(m, node)).collect();
    let names: Vec<&str> = differ.iter().map(|&node| m.node_name(node)).collect();
    let text = if m.details.owners.iter().any(|(_, all)| !have_same_owner(all)) {
        m.say(localized("they disagree about the owners of slots", "槽映射表不一致")).into()
    } else if !have_met {
        String::new()
    } else if differ.len() > 4 {
        tr!(m.lang, "they disagree about {} nodes", "对 {} 个节点的判断不一致", differ.len())
    } else if !differ.is_empty() {
        tr!(m.lang, "they disagree about {}", "对 {} 的判断不一致", names.join(", "))
    } else if states.len() > 1 {
        m.say(localized("they report different states", "报告的状态不一致")).into()
    } else {
        let same = localized("all running nodes agree", "运行中的节点视图一致");
        return (m.say(same).into(), Ink::Good);
    };
    (text, Ink::Warn)
}

/// Explains the symbols of cells that are this wide.
fn legend(m: &Model, cell: u16) -> String {
    const ALWAYS: Localized =
        localized("◉ itself   - unknown   ~ handshake", "◉ 自己   - 不认识   ~ 握手中");
    let signs = match cell {
        9.. => localized(
            "M2 master with epoch 2   r replica   FAIL 1 with 1 failure report",
            "M2 纪元为 2 的主节点   r 从节点   FAIL 1 带 1 份故障报告",
        ),
        4.. => localized(
            "M2 master with epoch 2   r replica   ? PFAIL   F1 FAIL with 1 report",
            "M2 纪元为 2 的主节点   r 从节点   ? PFAIL   F1 FAIL，带 1 份故障报告",
        ),
        _ => localized("· ok   ? PFAIL   █ FAIL", "· 正常   ? PFAIL   █ FAIL"),
    };
    format!("{}   {}", m.say(signs), m.say(ALWAYS))
}

/// Returns the ruler above narrow columns, which shows only the first name and names that end in 0.
fn ruler<'a>(names: impl Iterator<Item = &'a str>) -> String {
    let mut line = String::new();
    for (i, name) in names.enumerate() {
        if line.is_empty() || (name.ends_with('0') && line.len() < i) {
            line = format!("{line:<i$}{name}");
        }
    }
    line
}

/// Truncates or pads text to the width of a cell.
fn fit(text: &str, cell: u16) -> String {
    let cell = usize::from(cell);
    let shown: String = if cell <= 2 && text.chars().count() > cell {
        // Keep the end of the name, because that is where node names differ.
        let skip = text.chars().count() - cell;
        text.chars().skip(skip).collect()
    } else {
        text.chars().take(if cell > 2 { cell - 1 } else { cell }).collect()
    };
    format!("{shown:<cell$}")
}

fn content(belief: Option<Belief>, runs: bool, cell: u16) -> (String, Ink) {
    if !runs {
        return (if cell > 2 { "·".into() } else { " ".into() }, Ink::Faint);
    }
    let Some(belief) = belief else { return ("-".into(), Ink::Faint) };
    if belief.is_self {
        return ("◉".into(), Ink::Faint);
    }
    let number = |sign: &str| {
        if belief.reports > 0 { format!("{sign}{}", belief.reports) } else { sign.into() }
    };
    let role = match belief.role {
        Role::Master => format!("M{}", belief.epoch),
        Role::Replica => "r".into(),
        Role::Sentinel | Role::Unknown => "-".into(),
    };
    match (belief.opinion, cell) {
        (Opinion::Failed, 9..) => (number("FAIL "), Ink::Bad),
        (Opinion::Failed, 4..) => (number("F"), Ink::Bad),
        (Opinion::Failed, _) => ("█".into(), Ink::Bad),
        (Opinion::Suspected, 9..) => (number("PFAIL "), Ink::Warn),
        (Opinion::Suspected, 4..) => (number("?"), Ink::Warn),
        (Opinion::Suspected, _) => ("?".into(), Ink::Warn),
        (Opinion::Stranger, _) => ("~".into(), Ink::Paused),
        (Opinion::Unknown, _) => ("-".into(), Ink::Faint),
        (Opinion::Fine, 9..) => (format!("ok {role}"), Ink::Good),
        (Opinion::Fine, 4..) => (role, Ink::Good),
        (Opinion::Fine, _) => ("·".into(), Ink::Good),
    }
}

/// Returns whether all nodes agree on a slot's owner.
fn have_same_owner(beliefs: &[SlotBelief]) -> bool {
    beliefs.windows(2).all(|pair| pair[0].owner == pair[1].owner)
}

/// Draws which node owns each slot range, according to each node.
fn owners(m: &Model, frame: &mut Frame<'_>, area: Rect) {
    let theme = m.theme;
    let more = m.say(localized("each range and its owner", "每段槽及其负责节点"));
    put_line(frame, area, 0, head(m, m.say(words::SLOTS), more));
    let ranges = m.details.owners.iter().zip(&m.shot.slots).take(usize::from(area.height) - 1);
    for (row, ((first, beliefs), range)) in (1..).zip(ranges) {
        let mut spans = vec![theme.span(format!(" {first:>5}-{:<5} ", range.last), Ink::Faint)];
        let mut believers: BTreeMap<Option<HostId>, Vec<&str>> = BTreeMap::new();
        for belief in beliefs {
            believers.entry(belief.owner).or_default().push(m.host_name(belief.believer));
        }
        for (owner, names) in &believers {
            let name = owner.map_or(m.say(words::NOBODY), |host| m.host_name(host));
            if believers.len() == 1 {
                spans.push(
                    theme.span(name, owner.map_or(Ink::Warn, |host| Ink::Node(host.index()))),
                );
                continue;
            }
            let by = tr!(m.lang, " (according to {})  ", "（{} 认为）  ", names.join(", "));
            spans.push(theme.span(name, Ink::Warn));
            spans.push(theme.span(by, Ink::Faint));
        }
        put_line(frame, area, row, Line::from(spans));
    }
}

#[cfg(test)]
mod tests {
    use super::ruler;

    #[test]
    fn labels_narrow_columns_in_tens() {
        let names: Vec<String> = (1..=31).map(|i| format!("n{i}")).collect();
        assert_eq!(ruler(names.iter().map(String::as_str)), "n1       n10       n20       n30");
        assert_eq!(ruler(names[14..].iter().map(String::as_str)), "n15  n20       n30");
        assert_eq!(ruler(["n9", "n10"].into_iter()), "n9");
    }
}
