//! Lays out rehearsed advice, for the guide and for the console.

use crate::base::{Localized, localized, tr};
use crate::player::adviser::{SheetEntry, SheetPart};
use crate::player::stage::Span;
use crate::tui::lesson::wrap::wrap;
use crate::tui::model::{Ask, Model, Overlay};
use crate::tui::{panel::Panel, theme::Ink};

/// The findings give way before a plan is cut down to fewer steps than this.
const MIN_STEPS: usize = 3;

/// Returns the advice in at most `rows` lines. To fit, it leaves out the steps that are done, then
/// the last steps, and then the findings.
pub(in crate::tui) fn lines(m: &Model, width: usize, rows: usize) -> Vec<Span> {
    let mut sheet = m.advice_sheet();
    sheet.extend(hint(m).map(|text| SheetEntry::sentence(m.say(text).into(), Ink::Voice)));
    let fits = |sheet: &[SheetEntry], steps| layout(m, sheet, steps, width).len() <= rows;
    for (part, steps) in [(SheetPart::Done, usize::MAX), (SheetPart::Finding, MIN_STEPS)] {
        while !fits(&sheet, steps)
            && let Some(first) = sheet.iter().position(|entry| entry.part == part)
        {
            sheet.remove(first);
        }
    }
    let steps = (1..=sheet.len()).rev().find(|&steps| fits(&sheet, steps)).unwrap_or(1);
    let mut lines = layout(m, &sheet, steps, width);
    lines.truncate(rows);
    lines
}

/// Wraps the entries. Of the steps that are not done, only the first `steps` are listed.
fn layout(m: &Model, sheet: &[SheetEntry], steps: usize, width: usize) -> Vec<Span> {
    let is_open = |entry: &SheetEntry| matches!(entry.part, SheetPart::Next | SheetPart::Later);
    let open = sheet.iter().filter(|entry| is_open(entry)).count();
    // A line that counts a single step could as well show it.
    let hidden = if open.saturating_sub(steps) > 1 { open - steps } else { 0 };
    let mut listed = 0;
    let mut lines = Vec::new();
    for entry in sheet {
        listed += usize::from(is_open(entry));
        if is_open(entry) && listed > open - hidden {
            if listed == open {
                let more = tr!(m.lang, "  … and {hidden} more steps", "  ……还有 {hidden} 步");
                lines.push(Span::new(more, Ink::Faint));
            }
            continue;
        }
        let (mut margin, indent) = match entry.part {
            SheetPart::Sentence => ("", ""),
            SheetPart::Finding => ("· ", "  "),
            SheetPart::Done => ("✓ ", "    "),
            SheetPart::Next => ("▶ ", "    "),
            SheetPart::Later => ("  ", "    "),
        };
        for text in wrap(&entry.text, width.saturating_sub(indent.len())) {
            lines.push(Span::new(format!("{margin}{text}"), entry.ink));
            margin = indent;
        }
    }
    lines
}

/// Says which key takes the next step.
fn hint(m: &Model) -> Option<Localized> {
    let consultation = m.consultation()?;
    let is_typing = matches!(m.overlay, Overlay::Asking(Ask::Console, _));
    if consultation.next_line().is_some() {
        return Some(if is_typing || m.prompt_has_focus() {
            localized("Press Tab to fill in the next step.", "按 Tab 填入下一步。")
        } else {
            localized("Press : and Tab to fill in the next step.", "按 : 再按 Tab，填入下一步。")
        });
    }
    let needs_time = consultation.is_waiting() || consultation.has_begun();
    if needs_time && !m.playing {
        return Some(if is_typing && !m.prompt_has_focus() {
            localized("Press Esc, so that time can run.", "按 Esc 关闭控制台，时间才能继续走。")
        } else {
            localized("Press Space to let time run.", "按空格让时间走起来。")
        });
    }
    let closes = m.overlay == Overlay::None && m.panel == Panel::Events;
    closes.then_some(localized("Press Esc to close this.", "按 Esc 关闭。"))
}
