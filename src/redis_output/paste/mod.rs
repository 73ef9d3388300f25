//! Cleans up pasted text before it is parsed.
//!
//! [`clean`] removes what a terminal, chat or web page added: byte order marks, Windows line ends,
//! colours, code fences with the prose around them, quote marks, prompts with their commands, and
//! messages that tools print before a reply. `kind` detects what the text is. [`log`] cleans up
//! logs, line by line.
//!
//! Line numbers stay the same, because removed lines are empty in [`Pasted::text`]. Parsers for
//! formats in which empty lines have a meaning use [`Pasted::lines`], which skips the removed
//! lines.
//!
//! ```
//! use slotscope::redis_output::paste::{Kind, clean, kind};
//!
//! let pasted = clean(
//!     "10.0.0.1:7000> cluster info\r\ncluster_state:ok\r\ncluster_slots_ok:16384\r\n",
//! );
//! assert_eq!(pasted.text, "\ncluster_state:ok\ncluster_slots_ok:16384\n");
//! assert_eq!(kind(&pasted.text), Some(Kind::ClusterInfo));
//! ```

mod colours;
mod kind;
mod kubernetes;
pub mod log;
mod nodes;
mod shell;
mod table;
mod transcript;

use std::{borrow::Cow, fmt};

#[doc(hidden)]
pub use crate::redis_output::deprecated::paste::*;
pub(crate) use colours::without_colours;
pub use kind::{Kind, kind, mistaken};
pub(crate) use kind::{kind_of_line, wrong_kind};
pub(crate) use kubernetes::KubernetesFile;
pub use nodes::nodes;
pub(crate) use nodes::{Views, errors_without_nodes, has_nodes, join_lines, try_nodes};
pub use shell::is_shell_noise;
pub(crate) use transcript::{
    CliLogin, Exchange, Question, Transcript, address_in_url, host_and_port,
};

use crate::base::tr;
use crate::files::{lookalike, printable};

/// Pasted text after [`clean`] has removed prompts, `>` quote prefixes and other clutter.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Pasted<'a> {
    /// The text, with empty lines in place of removed ones.
    pub text: Cow<'a, str>,
    /// The removed lines, if any.
    pub left_out: Option<LeftOut>,
}

/// The lines that [`clean`] removed from pasted text. `Display` shows their count and the first
/// one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LeftOut {
    /// 1-based line numbers, in ascending order.
    pub lines: Vec<usize>,
    /// The first removed line, with colour codes and any `>` quote prefix stripped.
    pub first: String,
}

impl fmt::Display for LeftOut {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        const SHOWN: usize = 70;
        let words = shell::without_password(self.first.trim());
        let cut = if words.chars().count() > SHOWN { "..." } else { "" };
        let words: String = words.chars().take(SHOWN).collect();
        let words = printable(&words);
        let line = self.lines.first().unwrap_or(&0);
        f.write_str(&match self.lines.len() {
            1 => tr!("ignored line {line}: `{words}{cut}`", "已忽略第 {line} 行：`{words}{cut}`"),
            count => tr!(
                "ignored {count} lines, starting with line {line}: `{words}{cut}`",
                "已忽略 {count} 行，最早的是第 {line} 行：`{words}{cut}`"
            ),
        })
    }
}

impl Pasted<'_> {
    /// Returns the lines that [`clean`] kept, including empty ones, with their 1-based line
    /// numbers.
    pub fn lines(&self) -> impl Iterator<Item = (usize, &str)> {
        let mut left_out = self.left_out.iter().flat_map(|l| l.lines.iter().copied()).peekable();
        let numbered = self.text.lines().enumerate().map(|(i, line)| (i + 1, line));
        numbered.filter(move |&(number, _)| left_out.next_if_eq(&number).is_none())
    }

    /// Returns the removed lines, together with the lines `more`.
    pub(crate) fn left_out_with(&self, more: &[usize]) -> Option<LeftOut> {
        let mut lines = more.to_vec();
        lines.extend(self.left_out.iter().flat_map(|removed| &removed.lines));
        lines.sort_unstable();
        let line = *lines.first()?;
        let first = match &self.left_out {
            Some(removed) if removed.lines.first() == Some(&line) => removed.first.clone(),
            _ => self.text.lines().nth(line - 1).unwrap_or_default().into(),
        };
        Some(LeftOut { lines, first })
    }

    /// Returns a note about the removed lines.
    pub fn note(&self) -> Option<String> {
        self.left_out.as_ref().map(LeftOut::to_string)
    }
}

/// Strips prompts, tool messages, `>` quote prefixes, code fences, line numbers and colour codes
/// from pasted text. Invisible characters are removed, and full-width ones become ASCII.
pub fn clean(text: &str) -> Pasted<'_> {
    join(text, &cleaned_lines(text))
}

fn cleaned_lines(text: &str) -> Vec<Line<'_>> {
    let mut lines = without_clutter(lines(text).map(|line| plain(without_colours(line))));
    remove_backticks(&mut lines);
    remove_bold(&mut lines);
    remove_assignments(&mut lines);
    leave_out_line_numbers(&mut lines);
    leave_out_alternating_numbers(&mut lines);
    lines
}

/// Like [`clean`], for text with Redis keys or prose. The remaining lines keep their characters,
/// and numbers are not taken for line numbers.
pub(crate) fn clean_verbatim(text: &str) -> Pasted<'_> {
    join(text, &without_clutter(lines(text).map(without_colours)))
}

fn plain(line: Cow<'_, str>) -> Cow<'_, str> {
    if line.is_ascii() { line } else { Cow::Owned(lookalike::plain(&line).into_owned()) }
}

fn without_clutter<'a>(lines: impl Iterator<Item = Cow<'a, str>>) -> Vec<Line<'a>> {
    let mut lines: Vec<Line<'_>> = lines.map(|text| Line { text, is_removed: false }).collect();
    // Unquote twice, because the `>` prefixes can be outside or inside a code fence.
    unquote(&mut lines);
    unfence(&mut lines);
    unquote(&mut lines);
    shell::leave_out_shell_noise(&mut lines);
    lines
}

/// Removes the single backticks that people put around several lines, in place of a code fence.
fn remove_backticks(lines: &mut [Line<'_>]) {
    for line in lines.iter_mut().filter(|line| line.text.matches('`').count() == 1) {
        let text = line.text.trim();
        if let Some(inner) = text.strip_prefix('`').or(text.strip_suffix('`')) {
            line.text = Cow::Owned(inner.into());
        }
    }
}

/// Removes the asterisks with which people highlight a line.
fn remove_bold(lines: &mut [Line<'_>]) {
    for line in lines {
        if let Some(rest) = line.text.trim().strip_prefix("**")
            && let Some(inner) = rest.strip_suffix("**")
            && !inner.starts_with('*')
        {
            line.text = Cow::Owned(inner.into());
        }
    }
}

/// Removes `+ NAME='` and `'` around several lines, as in the trace of a shell script.
fn remove_assignments(lines: &mut [Line<'_>]) {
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

/// Removes the line numbers that web pages put above or below a code block: 1, 2, 3 and so on, on
/// one line or on several. They cannot be slots, which Redis would print as a range.
fn leave_out_line_numbers(lines: &mut [Line<'_>]) {
    for start in 0..lines.len() {
        let mut next = 1_usize;
        let mut end = start;
        for line in &lines[start..] {
            let words = || line.text.split_ascii_whitespace();
            let counts_on = words().zip(next..).all(|(word, number)| word.parse() == Ok(number));
            if !counts_on || end == start && words().next().is_none() {
                break;
            }
            next += words().count();
            end += 1;
        }
        if next > 2 {
            for line in &mut lines[start..end] {
                line.leave_out();
            }
        }
    }
}

/// Removes line numbers that each stand above their line, as copied from an HTML table.
fn leave_out_alternating_numbers(lines: &mut [Line<'_>]) {
    let is_kept = |line: &&mut Line<'_>| !line.is_removed && !line.text.trim().is_empty();
    let numbers: Vec<_> = lines.iter_mut().filter(is_kept).step_by(2).collect();
    let counts_on = numbers.iter().zip(1_usize..).all(|(l, n)| l.text.trim().parse() == Ok(n));
    if counts_on && numbers.len() > 2 {
        for line in numbers {
            line.leave_out();
        }
    }
}

/// Parses a line number such as `12`, `L12` or `12:`.
pub(crate) fn line_number(label: &str) -> Option<u64> {
    label.strip_prefix('L').unwrap_or(label).trim_end_matches(':').parse().ok()
}

/// Returns whether the labels of successive lines are line numbers rather than names of hosts,
/// which would repeat.
pub(crate) fn are_line_numbers<'a>(labels: impl Iterator<Item = &'a str>) -> bool {
    let numbers: Option<Vec<u64>> = labels.map(line_number).collect();
    numbers.is_some_and(|numbers| numbers.len() > 1 && numbers.is_sorted_by(|a, b| a < b))
}

/// Puts the cleaned lines of `text` together again.
fn join<'a>(text: &'a str, lines: &[Line<'_>]) -> Pasted<'a> {
    let numbers: Vec<usize> =
        (1..).zip(lines).filter(|(_, l)| l.is_removed).map(|(number, _)| number).collect();
    let first = numbers.first().map_or("", |n| &lines[n - 1].text).to_string();
    let left_out = (!numbers.is_empty()).then_some(LeftOut { lines: numbers, first });
    let is_unchanged = !text.contains('\r')
        && left_out.is_none()
        && lines.iter().map(|l| l.text.len() + 1).sum::<usize>() == text.len() + 1;
    if is_unchanged {
        return Pasted { text: Cow::Borrowed(text), left_out };
    }
    let kept: Vec<&str> =
        lines.iter().map(|line| if line.is_removed { "" } else { &*line.text }).collect();
    Pasted { text: Cow::Owned(kept.join("\n")), left_out }
}

/// A line of the pasted text while it is being cleaned up.
struct Line<'a> {
    text: Cow<'a, str>,
    /// Whether the line was removed.
    is_removed: bool,
}

impl Line<'_> {
    /// Marks the line as removed, unless it is empty.
    fn leave_out(&mut self) {
        self.is_removed |= !self.text.trim().is_empty();
    }

    fn remove_prefix(&mut self, from: usize) {
        match &mut self.text {
            Cow::Borrowed(text) => *text = &text[from..],
            Cow::Owned(text) => text.replace_range(..from, ""),
        }
    }
}

/// Splits text at LF or CRLF, falling back to CR if it contains neither.
fn lines(text: &str) -> impl Iterator<Item = &str> {
    let end = if text.contains('\n') { '\n' } else { '\r' };
    text.strip_prefix('\u{feff}').unwrap_or(text).split(end).map(|line| line.trim_end_matches('\r'))
}

/// Strips email and Markdown quote prefixes (`> `) if every line has one.
fn unquote(lines: &mut [Line<'_>]) {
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
fn unfence(lines: &mut [Line<'_>]) {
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
    let language = ["```", "~~~"].iter().find_map(|fence| line.trim().strip_prefix(fence));
    language.is_some_and(|name| {
        !name.trim().contains(|c: char| c.is_whitespace() || c == ':' || c == '`')
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    const NODES: &str = "1111111111111111111111111111111111111111 10.0.0.1:7000@17000 \
                         myself,master - 0 0 1 connected \
                         0-5460\n2222222222222222222222222222222222222222 10.0.0.2:7000@17000 \
                         master - 0 0 2 connected [9-<-1111111111111111111111111111111111111111]\n";

    /// Returns the cleaned text without empty lines.
    fn rest(text: &str) -> String {
        clean(text).text.lines().filter(|l| !l.is_empty()).map(|l| format!("{l}\n")).collect()
    }

    #[test]
    fn removes_only_what_does_not_belong_to_the_text() {
        assert!(matches!(clean(NODES).text, Cow::Borrowed(text) if text == NODES));
        let quoted: String = NODES.lines().map(|l| format!("> {l}\n")).collect();
        let coloured = NODES.replace("1111 10", "1111 \x1b[31;1m10").replace('\n', "\x1b[0m\n");
        for text in [
            format!("\u{feff}{}", NODES.replace('\n', "\r\n")),
            coloured,
            format!("[0m{NODES}"),
            format!("**{}", NODES.replacen('\n', "**\n", 1)),
            format!("++ nodes='{}'", NODES.trim_end()),
            NODES.replace('\n', "\r"),
            format!("Our nodes:\n\n```text\n{NODES}```\nWhat can we lose?\n"),
            format!("```{}```", NODES.trim_end()),
            format!("{NODES}```\n"),
            format!("> ```\n{quoted}> ```"),
            format!("```\n{quoted}```"),
            quoted.replace("> ", ">> "),
            NODES.replace(' ', "\u{a0}"),
            NODES.replace(' ', "\u{3000}").replace(':', "\u{200e}："),
            format!("{NODES}1\n2\n"),
            format!("1 2\n{NODES}1\n\n2\n"),
            format!("10.0.0.1:7000> cluster nodes\n{NODES}(0.53s)\n10.0.0.1:7000> "),
            format!("10.0.0.1:7000> auth geheim\nOK\n10.0.0.1:7000> CLUSTER NODES\n{NODES}"),
            format!("$ redis-cli -p 7000 \\\n    cluster nodes\n{NODES}$"),
            format!("root@host:/# redis-cli -p 7000 cluster nodes\n{NODES}root@host:/#"),
            format!("I have no name!@redis-0:/$ redis-cli -a x cluster nodes\n{NODES}"),
            format!(
                "[ops@db1 ~]$ redis-cli cluster nodes\nWarning: Using a password with '-a' or \
                 '-u' option on the command line interface may not be safe.\n{NODES}"
            ),
            format!("PS C:\\Users\\op> .\\redis-cli.exe cluster nodes\n{NODES}"),
            format!(
                "kubectl exec redis-0 -- redis-cli cluster nodes\nDefaulted container \"redis\" \
                 out of: redis, exporter\n{NODES}"
            ),
        ] {
            assert_eq!(rest(&text), NODES, "{text}");
        }
    }

    #[test]
    fn keeps_line_numbers_and_notes_removed_lines() {
        let text = "$ redis-cli -a geheim -p 26379 sentinel \
                    masters\nname\ncache\nrunid\n\nflags\nmaster\n$ ";
        let pasted = clean(text);
        let lines: Vec<_> = pasted.lines().collect();
        assert_eq!(
            lines,
            [(2, "name"), (3, "cache"), (4, "runid"), (5, ""), (6, "flags"), (7, "master")]
        );
        let note = pasted.note().unwrap();
        assert!(
            note.starts_with("ignored 2 lines") && note.contains("line 1: `$ redis-cli -a *** -p"),
            "{note}"
        );
        assert_eq!(clean("port 7000\n").note(), None);
    }

    #[test]
    fn keeps_text_that_only_looks_like_a_prompt() {
        for text in [
            "# Replication\nrole:master\n",
            "# redis.conf\nport 7000\nrequirepass \"a@b# c\"\n",
            ">>> Performing Cluster Check (using node 127.0.0.1:7000)\n",
            "127.0.0.1:7000 (aaaaaaaa...) -> 0 keys | 8192 slots | 1 slaves.\n",
            "[[step]]\nat = \"5s\"\n",
            " 1) \"name\"\n 2) \"cache\"\n",
        ] {
            assert_eq!(clean(text), Pasted { text: Cow::Borrowed(text), left_out: None });
        }
    }
}
