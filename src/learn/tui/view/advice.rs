//! Lays out rehearsed advice for the guide.

use crate::player::adviser::{SheetEntry, SheetPart};
use crate::player::stage::Span;
use crate::tui::lesson::wrap::wrap;
use crate::tui::model::Model;
use crate::tui::theme::Ink;
use engine::base::{Localized, localized, tr};

/// The findings give way before a plan is cut down to fewer steps than this.
const MIN_STEPS: usize = 3;

/// Returns the advice in at most `rows` lines. To fit, it leaves out the steps that are done, then
/// the last steps, and then the findings.
pub(in crate::tui) fn lines(m: &Model, width: usize, rows: usize) -> Vec<Span> {
    let mut sheet = m.advice_sheet();
    sheet.extend(hint(m).map(|text| SheetEntry::sentence(m.say(text).into(), Ink::Voice)));
    let room = AdviceRoom { width, rows };
    room.make_fit(&mut sheet, SheetPart::Done, None);
    room.make_fit(&mut sheet, SheetPart::Finding, Some(MIN_STEPS));
    let steps = (1..=sheet.len()).rev().find(|&steps| room.fits(&sheet, Some(steps))).unwrap_or(1);
    let mut lines = room.layout(&sheet, Some(steps));
    lines.truncate(rows);
    lines
}

struct AdviceRoom {
    width: usize,
    rows: usize,
}

impl AdviceRoom {
    fn fits(&self, sheet: &[SheetEntry], max_steps: Option<usize>) -> bool {
        self.layout(sheet, max_steps).len() <= self.rows
    }

    /// Removes entries of one part, from the top, until the sheet fits or none is left.
    fn make_fit(&self, sheet: &mut Vec<SheetEntry>, part: SheetPart, max_steps: Option<usize>) {
        while !self.fits(sheet, max_steps)
            && let Some(first) = sheet.iter().position(|entry| entry.part == part)
        {
            sheet.remove(first);
        }
    }

    /// Wraps the entries. The open steps after the first `max_steps` are only counted.
    fn layout(&self, sheet: &[SheetEntry], max_steps: Option<usize>) -> Vec<Span> {
        let open_steps = sheet.iter().filter(|entry| is_open_step(entry)).count();
        let surplus = max_steps.map_or(0, |max| open_steps.saturating_sub(max));
        // A line that counts a single step could as well show it.
        let hidden = if surplus > 1 { surplus } else { 0 };
        let mut steps_left = open_steps;
        let mut lines = Vec::new();
        for entry in sheet {
            if !is_open_step(entry) {
                lines.extend(self.entry_lines(entry));
                continue;
            }
            if steps_left > hidden {
                lines.extend(self.entry_lines(entry));
            } else if steps_left == 1 {
                let more = tr!("  … and {hidden} more steps", "  ……还有 {hidden} 步");
                lines.push(Span::new(more, Ink::Faint));
            }
            steps_left -= 1;
        }
        lines
    }

    fn entry_lines(&self, entry: &SheetEntry) -> Vec<Span> {
        let (bullet, indent) = match entry.part {
            SheetPart::Sentence => ("", ""),
            SheetPart::Finding => ("· ", "  "),
            SheetPart::Done => ("✓ ", "    "),
            SheetPart::Next => ("▶ ", "    "),
            SheetPart::Later => ("  ", "    "),
        };
        let mut lines = Vec::new();
        for text in wrap(&entry.text, self.width.saturating_sub(indent.len())) {
            let margin = if lines.is_empty() { bullet } else { indent };
            lines.push(Span::new(format!("{margin}{text}"), entry.ink));
        }
        lines
    }
}

fn is_open_step(entry: &SheetEntry) -> bool {
    matches!(entry.part, SheetPart::Next | SheetPart::Later)
}

/// Says which key takes the next step.
fn hint(m: &Model) -> Option<Localized> {
    let consultation = m.consultation()?;
    let needs_time = consultation.is_waiting() || consultation.has_begun();
    Some(if consultation.next_line().is_some() {
        localized("Press Tab to fill in the next step.", "按 Tab 填入下一步。")
    } else if needs_time && !m.playing {
        localized("Press Space to let time run.", "按空格让时间走起来。")
    } else {
        localized("Press Esc to close this.", "按 Esc 关闭。")
    })
}
