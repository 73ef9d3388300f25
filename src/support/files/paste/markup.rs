//! Removes the quote marks, code fences and highlighting around pasted text.

use std::borrow::Cow;

use super::Line;
use super::notes::without_note;

/// Strips email and Markdown quote prefixes (`> `) if every line has one.
pub(super) fn unquote(lines: &mut [Line<'_>]) {
    // Lines that start with `>>> ` are redis-cli headings, not quotes.
    let is_quoted = |text: &str| text.starts_with('>') && !text.starts_with(">>> ");
    loop {
        let mut kept =
            lines.iter().filter(|l| !l.is_removed && !l.text.trim().is_empty()).peekable();
        if kept.peek().is_none() || !kept.all(|l| is_quoted(l.text.trim_start())) {
            return;
        }
        for line in lines.iter_mut().filter(|l| !l.is_removed) {
            if let Some(mark) = line.text.find('>') {
                let space = usize::from(line.text[mark + 1..].starts_with(' '));
                line.remove_prefix(mark + 1 + space);
            }
        }
    }
}

/// Removes code fences and the text outside them.
pub(super) fn unfence(lines: &mut [Line<'_>]) {
    // In chats, text may share a line with the fence: "```id 10.0.0.1:7000 ...".
    for line in lines.iter_mut().filter(|l| l.text.contains("```") && !is_fence(&l.text)) {
        let text = line.text.trim();
        let inner = text.strip_prefix("```").unwrap_or(text);
        let inner = inner.strip_suffix("```").unwrap_or(inner).to_string();
        line.text = Cow::Owned(inner);
    }
    // With only one fence, there is no way to tell which side is the code block, so remove only the
    // fence itself.
    let has_prose = lines.iter().filter(|line| is_fence(&line.text)).count() > 1;
    let mut is_inside = false;
    for line in lines {
        if is_fence(&line.text) {
            is_inside = !is_inside;
            line.leave_out();
        } else if has_prose && !is_inside {
            line.leave_out();
        }
    }
}

/// Returns whether the line has a code fence, followed by at most the name of a language.
fn is_fence(line: &str) -> bool {
    let line = line.trim();
    if !line.starts_with("```") && !line.starts_with("~~~") {
        return false;
    }
    let language = without_note(line)["```".len()..].trim();
    !language.contains(|c: char| c.is_whitespace() || c == ':' || c == '`')
}

/// Removes the single backticks that people put around several lines, in place of a code fence.
pub(super) fn remove_backticks(lines: &mut [Line<'_>]) {
    for line in lines.iter_mut().filter(|line| line.text.matches('`').count() == 1) {
        let text = line.text.trim();
        if let Some(inner) = text.strip_prefix('`').or(text.strip_suffix('`')) {
            line.text = Cow::Owned(inner.into());
        }
    }
}

/// Removes the asterisks with which people highlight a line.
pub(super) fn remove_bold(lines: &mut [Line<'_>]) {
    for line in lines {
        if let Some(rest) = line.text.trim().strip_prefix("**")
            && !rest.starts_with('*')
        {
            // The closing asterisks may have been dropped with a note.
            line.text = Cow::Owned(rest.trim_end_matches('*').into());
        }
    }
}

/// Removes `+ NAME='` and `'` around several lines, as in the trace of a shell script.
pub(super) fn remove_assignments(lines: &mut [Line<'_>]) {
    let mut is_open = false;
    for line in lines.iter_mut().filter(|line| line.text.matches('\'').count() == 1) {
        if is_open && let Some(value) = line.text.trim_end().strip_suffix('\'') {
            line.text = Cow::Owned(value.into());
            is_open = false;
        } else if line.text.starts_with('+')
            && let Some((_, value)) = line.text.split_once("='")
        {
            line.text = Cow::Owned(value.into());
            is_open = true;
        }
    }
}
