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
//! use slotscope_support::paste::{Kind, clean, kind};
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
mod log_names;
mod markup;
mod node_errors;
mod nodes;
mod notes;
mod numbering;
mod shell;
mod syslog;
mod table;
mod transcript;

use std::{borrow::Cow, fmt};

pub use colours::without_colours;
pub use kind::{Kind, kind, kind_of_line, wrong_kind};
pub use kubernetes::KubernetesFile;
pub use node_errors::errors_without_nodes;
pub use nodes::{View, Views, has_nodes, join_lines, nodes};
pub use notes::PUNCTUATION;
pub use numbering::{are_line_numbers, line_number};
pub use shell::is_shell_noise;
pub use transcript::{CliLogin, Exchange, Question, Transcript, parse_question};

use engine::base::lookalike;
use engine::base::tr;

/// Pasted text after [`clean`] has removed prompts, `>` quote prefixes and other clutter.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Pasted<'a> {
    /// The text, with empty lines in place of removed ones.
    pub text: Cow<'a, str>,
    /// The removed lines, if any.
    pub left_out: Option<LeftOut>,
}

/// The lines that [`clean`] removed from pasted text. `Display` shows only numbers, because a
/// command may have a password.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LeftOut {
    /// 1-based line numbers, in ascending order.
    pub lines: Vec<usize>,
}

impl LeftOut {
    fn of(lines: Vec<usize>) -> Option<LeftOut> {
        (!lines.is_empty()).then_some(LeftOut { lines })
    }
}

impl fmt::Display for LeftOut {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let line = self.lines.first().unwrap_or(&0);
        f.write_str(&match self.lines.len() {
            1 => tr!("ignored line {line}", "已忽略第 {line} 行"),
            count => tr!(
                "ignored {count} lines, starting with line {line}",
                "已忽略 {count} 行，最早的是第 {line} 行"
            ),
        })
    }
}

impl Pasted<'_> {
    /// Returns the lines that [`clean`] kept, including empty ones, with their 1-based line
    /// numbers.
    pub fn lines(&self) -> impl Iterator<Item = (usize, &str)> {
        let mut left_out =
            self.left_out.iter().flat_map(|removed| removed.lines.iter().copied()).peekable();
        let numbered = self.text.lines().enumerate().map(|(i, line)| (i + 1, line));
        numbered.filter(move |&(number, _)| left_out.next_if_eq(&number).is_none())
    }

    /// Returns the removed lines, together with the lines `more`.
    pub fn left_out_with(&self, more: &[usize]) -> Option<LeftOut> {
        let mut lines = more.to_vec();
        lines.extend(self.left_out.iter().flat_map(|removed| &removed.lines));
        lines.sort_unstable();
        LeftOut::of(lines)
    }

    /// Returns a note about the removed lines.
    pub fn note(&self) -> Option<String> {
        self.left_out.as_ref().map(LeftOut::to_string)
    }
}

/// Strips prompts, tool messages, notes, `>` quote prefixes, code fences, line numbers and colour
/// codes from pasted text. Invisible characters are removed, and full-width ones become ASCII.
pub fn clean(text: &str) -> Pasted<'_> {
    join(text, &cleaned_lines(text))
}

/// Like [`clean`], but keeps the lines with commands, which may name the program.
pub fn without_notes(text: &str) -> String {
    let lines = cleaned_lines(text);
    Vec::from_iter(lines.iter().map(|line| &*line.text)).join("\n")
}

fn cleaned_lines(text: &str) -> Vec<Line<'_>> {
    let mut lines = without_markup(lines(text).map(|line| plain(without_colours(line))));
    notes::drop_notes(&mut lines);
    shell::leave_out_shell_noise(&mut lines);
    markup::remove_backticks(&mut lines);
    markup::remove_bold(&mut lines);
    markup::remove_assignments(&mut lines);
    numbering::leave_out_line_numbers(&mut lines);
    numbering::leave_out_alternating_numbers(&mut lines);
    lines
}

/// Like [`clean`], for text with Redis keys or prose. The remaining lines keep their characters,
/// and numbers are not taken for line numbers.
pub fn clean_verbatim(text: &str) -> Pasted<'_> {
    let mut lines = without_markup(lines(text).map(without_colours));
    shell::leave_out_shell_noise(&mut lines);
    join(text, &lines)
}

fn plain(line: Cow<'_, str>) -> Cow<'_, str> {
    if line.is_ascii() { line } else { Cow::Owned(lookalike::plain(&line).into_owned()) }
}

fn without_markup<'a>(lines: impl Iterator<Item = Cow<'a, str>>) -> Vec<Line<'a>> {
    let mut lines: Vec<Line<'_>> = lines.map(|text| Line { text, is_removed: false }).collect();
    // Unquote twice, because the `>` prefixes can be outside or inside a code fence.
    markup::unquote(&mut lines);
    markup::unfence(&mut lines);
    markup::unquote(&mut lines);
    lines
}

/// Puts the cleaned lines of `text` together again.
fn join<'a>(text: &'a str, lines: &[Line<'_>]) -> Pasted<'a> {
    let numbers: Vec<usize> =
        (1..).zip(lines).filter(|(_, line)| line.is_removed).map(|(number, _)| number).collect();
    let left_out = LeftOut::of(numbers);
    let length_with_line_ends: usize = lines.iter().map(|line| line.text.len() + 1).sum();
    let is_unchanged =
        !text.contains('\r') && left_out.is_none() && length_with_line_ends == text.len() + 1;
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
        assert_eq!(pasted.note().unwrap(), "ignored 2 lines, starting with line 1");
        assert_eq!(clean("port 7000\n").note(), None);
        assert_eq!(clean("# redis.conf\nport 7000 # ours\n").text, "\nport 7000\n");
    }

    #[test]
    fn keeps_text_that_only_looks_like_a_prompt() {
        for text in [
            "# Replication\nrole:master\n",
            "port 7000\nrequirepass \"a@b# c\"\n",
            ">>> Performing Cluster Check (using node 127.0.0.1:7000)\n",
            "127.0.0.1:7000 (aaaaaaaa...) -> 0 keys | 8192 slots | 1 slaves.\n",
            "[[step]]\nat = \"5s\"\n",
            " 1) \"name\"\n 2) \"cache\"\n",
        ] {
            assert_eq!(clean(text), Pasted { text: Cow::Borrowed(text), left_out: None });
        }
    }
}
