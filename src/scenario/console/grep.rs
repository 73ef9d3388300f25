//! `grep`, with its usual options.

use regex_lite::{Regex, RegexBuilder, escape};

use engine::base::{Error, error};

#[derive(Clone, Default)]
pub(super) struct Grep {
    patterns: Vec<Regex>,
    is_inverted: bool,
    counts: bool,
    lines_before: usize,
    lines_after: usize,
}

impl Grep {
    pub fn parse(program: &str, arguments: &[String]) -> Result<Grep, Error> {
        let mut grep = Grep::default();
        let mut flags = String::new();
        let mut patterns = Vec::new();
        let mut operands = Vec::new();
        let mut words = arguments.iter().map(String::as_str);
        while let Some(word) = words.next() {
            if word == "-e" {
                patterns.extend(words.next());
            } else if word == "--" {
                operands.extend(words.by_ref());
            } else if word.starts_with("--color") {
                continue;
            } else if let Some(letters) = word.strip_prefix('-') {
                let (letters, context) =
                    letters.split_at(letters.find(['A', 'B', 'C']).unwrap_or(letters.len()));
                flags += letters;
                if let Some((side, number)) = context.split_at_checked(1) {
                    let number =
                        if number.is_empty() { words.next().unwrap_or("") } else { number };
                    grep.set_context(side, number.parse().map_err(|_| usage())?);
                }
            } else {
                operands.push(word);
            }
        }
        if patterns.is_empty() {
            patterns.extend(operands.pop());
        }
        if patterns.is_empty() || !operands.is_empty() || flags.contains(|c| !"ivcwEF".contains(c))
        {
            return Err(usage());
        }
        grep.is_inverted = flags.contains('v');
        grep.counts = flags.contains('c');
        let border = if flags.contains('w') { r"\b" } else { "" };
        for pattern in patterns {
            let extended = if program == "fgrep" || flags.contains('F') {
                escape(pattern)
            } else if program == "egrep" || flags.contains('E') {
                pattern.into()
            } else {
                as_extended(pattern)
            };
            let mut regex = RegexBuilder::new(&format!("{border}(?:{extended}){border}"));
            let regex = regex.case_insensitive(flags.contains('i')).build().map_err(|_| {
                error!(
                    "`{pattern}` is not a regular expression. `grep -F` looks for plain text.",
                    "`{pattern}` 不是正则表达式。要查找普通文本，请用 `grep -F`。"
                )
            })?;
            grep.patterns.push(regex);
        }
        Ok(grep)
    }

    fn set_context(&mut self, side: &str, lines: usize) {
        if side != "A" {
            self.lines_before = lines;
        }
        if side != "B" {
            self.lines_after = lines;
        }
    }

    fn selects(&self, line: &str) -> bool {
        self.patterns.iter().any(|pattern| pattern.is_match(line)) != self.is_inverted
    }

    pub fn apply(&self, lines: Vec<String>) -> Vec<String> {
        let selected = Vec::from_iter(lines.iter().map(|line| self.selects(line)));
        if self.counts {
            return vec![selected.iter().filter(|&&it| it).count().to_string()];
        }
        let mut shown = Vec::new();
        for (at, line) in lines.into_iter().enumerate() {
            let last = at.saturating_add(self.lines_before).min(selected.len() - 1);
            if selected[at.saturating_sub(self.lines_after)..=last].contains(&true) {
                shown.push(line);
            }
        }
        shown
    }
}

fn usage() -> Error {
    error!(
        "Usage: | grep [-ivcwEF] [-A, -B or -C LINES] PATTERN",
        "用法：| grep [-ivcwEF] [-A、-B 或 -C 行数] 模式"
    )
}

/// In a basic regular expression, some operators need a backslash, and are text without one.
fn as_extended(basic: &str) -> String {
    const OPERATORS: &str = "+?(){}|";
    let mut extended = String::new();
    let mut chars = basic.chars();
    while let Some(c) = chars.next() {
        if OPERATORS.contains(c) {
            extended.push('\\');
        } else if c == '\\'
            && let Some(escaped) = chars.next()
        {
            if !OPERATORS.contains(escaped) {
                extended.push(c);
            }
            extended.push(escaped);
            continue;
        }
        extended.push(c);
    }
    extended
}
