//! `grep`, for the patterns that can be written as Redis's glob patterns.

use engine::base::{Error, error};
use engine::resp::glob_match;

/// Matches a character that is not part of a word.
const WORD_BORDER: &str = "[^a-zA-Z0-9_]";

#[derive(Clone, Default)]
pub(super) struct Grep {
    /// They are matched against a line between two line breaks, which `^` and `$` represent.
    globs: Vec<String>,
    ignores_case: bool,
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
        grep.ignores_case = flags.contains('i');
        grep.is_inverted = flags.contains('v');
        grep.counts = flags.contains('c');
        let border = if flags.contains('w') { WORD_BORDER } else { "" };
        for pattern in patterns {
            let globs = if program == "fgrep" || flags.contains('F') {
                vec![pattern.chars().flat_map(|c| ['\\', c]).collect()]
            } else {
                as_globs(pattern, program == "egrep" || flags.contains('E'))?
            };
            for glob in globs {
                let before = if glob.starts_with('\n') { "" } else { border };
                let after = if glob.ends_with('\n') { "" } else { border };
                grep.globs.push(format!("*{before}{glob}{after}*"));
            }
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
        let line = format!("\n{line}\n");
        let matches =
            |glob: &String| glob_match(glob.as_bytes(), line.as_bytes(), self.ignores_case);
        self.globs.iter().any(matches) != self.is_inverted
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

/// Translates a regular expression into one glob for each of its alternatives.
fn as_globs(pattern: &str, is_extended: bool) -> Result<Vec<String>, Error> {
    let alternatives = if !is_extended {
        Vec::from_iter(pattern.split("\\|").map(String::from))
    } else if let Some((before, rest)) = pattern.split_once('(')
        && let Some((group, after)) = rest.split_once(')')
    {
        Vec::from_iter(group.split('|').map(|choice| format!("{before}{choice}{after}")))
    } else {
        Vec::from_iter(pattern.split('|').map(String::from))
    };
    let globs: Option<Vec<String>> =
        alternatives.iter().map(|it| as_glob(it, is_extended)).collect();
    globs.ok_or_else(|| {
        error!(
            "This grep cannot match `{pattern}`. It knows ^, $, ., .*, [a-z] and alternatives.",
            "这里的 grep 不支持 `{pattern}`，只支持 ^、$、.、.*、[a-z] 和多选一。"
        )
    })
}

fn as_glob(pattern: &str, is_extended: bool) -> Option<String> {
    const EXTENDED_SIGNS: &str = "+?(){}|";
    let mut glob = String::new();
    let mut chars = pattern.chars().peekable();
    while let Some(c) = chars.next() {
        match c {
            '^' if glob.is_empty() => glob.push('\n'),
            '$' if chars.peek().is_none() => glob.push('\n'),
            '.' if chars.next_if_eq(&'*').is_some() => glob.push('*'),
            '.' => glob += "[^\n]",
            '[' => {
                let class = String::from_iter(chars.by_ref().take_while(|&c| c != ']'));
                if class.contains('[') {
                    return None;
                }
                glob += &format!(
                    "[{}]",
                    class.replacen('^', "^\n", usize::from(class.starts_with('^')))
                );
            }
            '\\' => {
                let escaped = chars.next()?;
                let is_operator = !is_extended && EXTENDED_SIGNS.contains(escaped);
                if is_operator || escaped.is_alphanumeric() || matches!(escaped, '<' | '>') {
                    return None;
                }
                glob.extend(['\\', escaped]);
            }
            '*' => return None,
            _ if is_extended && EXTENDED_SIGNS.contains(c) => return None,
            _ => glob.extend(['\\', c]),
        }
    }
    Some(glob)
}
