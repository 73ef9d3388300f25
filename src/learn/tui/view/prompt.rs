//! Draws the prompt below the stage. The keys that work there share its row.

use ratatui::style::Stylize;
use ratatui::text::{Line, Span};
use ratatui::{Frame, layout::Rect};

use super::footer::{FooterKey, fitting_keys, play_key};
use super::{put_line, shorten, width};
use crate::tui::{model::Model, theme::Ink};
use engine::base::{Lang, Localized, localized, tr};
use scenario::MainFigure;

/// With less room beside the line, there is no help.
const MIN_HELP_WIDTH: usize = 12;

pub(super) fn draw(m: &Model, frame: &mut Frame<'_>, area: Rect, line: &str) {
    let theme = m.theme;
    let name = if line.starts_with('/') && m.has_rows() {
        tr!(" find ", " 查找 ")
    } else if line.starts_with("redis-") || scenario::split_node(line).is_some() {
        " > ".into()
    } else {
        format!(" {}> ", m.node_name(m.prompt_node()))
    };
    let room = usize::from(area.width).saturating_sub(width(&name) + 2);
    let mut left = vec![Span::styled(name, theme.style(Ink::Accent).bold())];
    left.extend(with_cursor(m, line, room));
    let waiting = m.waiting_lines();
    if waiting > 0 {
        let text =
            tr!(" lines waiting: {waiting} (^C drops them)", " {waiting} 行在排队（^C 丢弃）");
        left.push(theme.span(text, Ink::Warn));
    } else if line.is_empty()
        && m.timeline().actions().is_empty()
        && m.is_sandbox()
        && !m.has_rows()
    {
        left.push(theme.span(m.say(localized("type a command", "输入命令")), Ink::Faint));
    }
    let left = Line::from(left);
    let room = usize::from(area.width).saturating_sub(left.width() + 2);
    put_line(frame, area, 0, left);

    let right = Line::from(if line.is_empty() {
        fitting_keys(m, keys(m), room)
    } else {
        help(m, line, room)
    });
    let wide = right.width().min(room + 1) as u16;
    put_line(frame, Rect { x: area.right() - wide, width: wide, ..area }, 0, right);
}

/// Returns an input line with its cursor, which stays within `room` columns.
fn with_cursor(m: &Model, line: &str, room: usize) -> [Span<'static>; 3] {
    let (before, after) = m.split_at_cursor(line);
    let starts = before.char_indices().rev().take(room).map(|(start, _)| &before[start..]);
    let before = starts.take_while(|end| width(end) <= room).last().unwrap_or("");
    let span = |text: &str| m.theme.span(text.replace('\t', " "), Ink::Strong);
    let mut after = after.chars().take(room);
    let cursor = after.next().map_or(span("▏"), |c| span(&c.to_string()).reversed());
    [span(before), cursor, span(&String::from_iter(after))]
}

/// Returns the keys that work while the line is empty. The last ones give way first.
fn keys(m: &Model) -> Vec<FooterKey> {
    // A menu and a lesson's card list their own keys.
    if m.coach.has_menu() || m.has_card_below() {
        return Vec::new();
    }
    let key = |key: &str, name: Localized| FooterKey::new(key, m.say(name));
    let onwards = if m.has_ended() {
        key("home", localized("again", "重看"))
    } else {
        key("enter", localized("next", "下一步"))
    };
    let mut keys = Vec::new();
    if m.esc_returns_to_comparison() {
        keys.push(key("esc", localized("both runs", "对比")).essential());
    } else if m.has_something_open() && !m.has_rows() {
        keys.push(key("esc", localized("close", "关闭")).essential());
    }
    if m.has_rows() {
        keys.push(key("↑↓", localized("select", "选择")));
        if m.figure() == MainFigure::Node {
            keys.push(key("[ ]", localized("node", "换节点")));
        } else if m.figure() != MainFigure::Beliefs {
            if m.time_of_row().is_some() {
                keys.push(key("enter", localized("go there", "跳到那里")));
            } else if !m.is_sandbox() {
                keys.push(onwards);
            }
            keys.push(key("/", localized("find", "查找")));
        }
    } else if m.is_sandbox() {
        keys.extend(sandbox_keys(m));
    } else {
        keys.push(onwards);
        keys.push(key("←→", localized("seek", "前后")));
    }
    if m.coach.offers_review() && !m.has_rows() {
        keys.push(key("^R", localized("review", "复盘")));
    }
    keys.push(play_key(m));
    keys.push(key("?", localized("help", "帮助")).essential());
    keys.push(key("^C", localized("quit", "退出")).essential());
    keys
}

/// Returns the way on from this moment, and the word that lists the lessons.
fn sandbox_keys(m: &Model) -> Vec<FooterKey> {
    let progress = m.navigation.offers.progress();
    offer(m).into_iter().chain(progress.map(|passed| FooterKey::new("lessons", &passed))).collect()
}

/// Returns the way on from this moment or, before anything has happened, to the other language.
fn offer(m: &Model) -> Option<FooterKey> {
    if m.is_in_phase() {
        return Some(FooterKey::new("enter", m.say(localized("go on", "继续"))));
    }
    if m.is_stuck() {
        return Some(FooterKey::new("advise", m.say(localized("what to do", "怎么办"))));
    }
    if m.timeline().actions().is_empty() {
        return Some(match Lang::current() {
            Lang::En => FooterKey::new("zh", "中文"),
            Lang::Zh => FooterKey::new("en", "English"),
        });
    }
    let number = m.offer()?.lesson.number?;
    Some(FooterKey::new("enter", &tr!("lesson {number}", "第 {number} 课")))
}

/// Says how the line may go on.
fn help(m: &Model, line: &str, room: usize) -> Vec<Span<'static>> {
    let Some(words) = completions(m, line).filter(|_| room >= MIN_HELP_WIDTH) else {
        return Vec::new();
    };
    let text = tr!("tab: {words}", "tab：{words}");
    vec![m.theme.span(format!("{} ", shorten(&text, room - 1)), Ink::Faint)]
}

/// Lists what the last word of a line can become.
fn completions(m: &Model, line: &str) -> Option<String> {
    let word_start = line.rfind(' ').map_or(0, |blank| blank + 1);
    let lines = scenario::completions(line, &m.timeline().world().plan);
    let words: Vec<&str> = lines.iter().filter_map(|line| line.get(word_start..)).collect();
    (!words.is_empty()).then(|| words.join("  "))
}
