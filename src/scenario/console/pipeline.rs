//! The programs that can follow a `|`, and the format in which redis-cli prints for them.

use super::grep::Grep;
use super::split_words;
use engine::base::{Error, error};

const FILTERS: [&str; 10] =
    ["grep", "egrep", "fgrep", "head", "tail", "wc", "sort", "cat", "less", "more"];
/// The lines that `head` and `tail` print by default.
const DEFAULT_LINES: usize = 10;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Format {
    Raw,
    Quoted,
}

#[derive(Clone)]
enum Filter {
    Grep(Grep),
    Head(usize),
    Tail(usize),
    /// `tail -n +2` begins at the second line.
    From(usize),
    CountLines,
    Sort,
    Unchanged,
}

/// What happens to the output of a command before it is shown.
#[derive(Clone, Default)]
pub struct Pipeline {
    /// The format that an option of redis-cli has chosen.
    pub(super) format: Option<Format>,
    filters: Vec<Filter>,
}

pub(super) fn is_filter(program: &str) -> bool {
    FILTERS.contains(&program)
}

impl Pipeline {
    /// Adds a program with its arguments.
    pub(super) fn add(&mut self, line: &str) -> Result<(), Error> {
        self.filters.push(Filter::parse(&split_words(line)?)?);
        Ok(())
    }

    /// If a command reads a log, adds its program and returns the name of the file.
    pub(super) fn begin_with_log(&mut self, command: &str) -> Result<Option<String>, Error> {
        let mut words = split_words(command).unwrap_or_default();
        let Some(file) = words.iter().rposition(|word| word.ends_with(".log")) else {
            return Ok(None);
        };
        if !is_filter(&words[0]) {
            return Ok(None);
        }
        let file = words.remove(file);
        self.filters.push(Filter::parse(&words)?);
        Ok(Some(file))
    }

    pub(super) fn format_option(&self) -> Option<&'static str> {
        match self.format? {
            Format::Raw => Some("--raw"),
            Format::Quoted => Some("--no-raw"),
        }
    }

    pub fn is_empty(&self) -> bool {
        self.format.is_none() && self.filters.is_empty()
    }

    pub fn filter(&self, lines: Vec<String>) -> Vec<String> {
        self.filters.iter().fold(lines, |lines, filter| filter.apply(lines))
    }

    /// Takes the lines that redis-cli prints on a terminal. Into a pipe, it prints raw values.
    pub fn filter_reply<'a>(&self, lines: impl Iterator<Item = &'a str>) -> Vec<String> {
        if self.format == Some(Format::Quoted) {
            return self.filter(lines.map(String::from).collect());
        }
        let mut text = String::new();
        for line in lines {
            text += &raw(line);
            text.push('\n');
        }
        self.filter(text.lines().map(|line| line.replace(char::is_control, " ")).collect())
    }
}

/// Removes the numbering, the type and the quotes from a line of a reply.
fn raw(mut line: &str) -> String {
    while let Some((number, rest)) = line.trim_start().split_once(") ")
        && number.parse::<u32>().is_ok()
    {
        line = rest;
    }
    if matches!(line, "(nil)" | "(empty array)") {
        return String::new();
    }
    if line.starts_with('"')
        && let Ok(words) = split_words(line)
    {
        return words.concat();
    }
    line.trim_start_matches("(integer) ").into()
}

impl Filter {
    fn parse(words: &[String]) -> Result<Filter, Error> {
        let program = words.first().map_or("", String::as_str);
        let arguments = words.get(1..).unwrap_or_default();
        let options = arguments.concat();
        // The number in `-n 5`, `-5`, `-fn5` or `-5f`.
        let number = options.trim_matches(['-', 'n', 'f', 'F']);
        let count = if number.is_empty() { Ok(DEFAULT_LINES) } else { number.parse() };
        Ok(match (program, options.as_str(), count) {
            ("grep" | "egrep" | "fgrep", ..) => Filter::Grep(Grep::parse(program, arguments)?),
            ("head", _, Ok(count)) if !options.contains("n-") => Filter::Head(count),
            ("tail", _, Ok(first)) if number.starts_with('+') => Filter::From(first),
            ("tail", _, Ok(count)) => Filter::Tail(count),
            ("wc", "-l", _) => Filter::CountLines,
            ("sort", "", _) => Filter::Sort,
            ("cat" | "less" | "more", "", _) => Filter::Unchanged,
            _ => {
                let typed = words.join(" ");
                let shown = if is_filter(program) { &typed } else { program };
                return Err(error!(
                    "The console has no shell for `{shown}`. It has `grep`, `head -n`, `tail -n`, \
                     `sort` and `wc -l`.",
                    "控制台没有 shell，不能运行 `{shown}`。可以用 `grep`、`head -n`、`tail -n`、\
                     `sort` 和 `wc -l`。"
                ));
            }
        })
    }

    fn apply(&self, mut lines: Vec<String>) -> Vec<String> {
        let length = lines.len();
        match *self {
            Filter::Grep(ref grep) => lines = grep.apply(lines),
            Filter::Head(count) => lines.truncate(count),
            Filter::Tail(count) => lines = lines.split_off(length.saturating_sub(count)),
            Filter::From(first) => lines = lines.split_off(first.saturating_sub(1).min(length)),
            Filter::CountLines => lines = vec![length.to_string()],
            Filter::Sort => lines.sort(),
            Filter::Unchanged => {}
        }
        lines
    }
}

#[cfg(test)]
mod tests {
    use crate::console::shell_line::ShellLine;

    const REPLY: [&str; 5] = [
        "1) \"master\"",
        "2) (integer) 7",
        "3) 1) \"a.b \\xe4\\xb8\\xad\"",
        "   2) (nil)",
        "Master_x",
    ];

    fn output(pipes: &str) -> Result<String, String> {
        let line =
            ShellLine::parse(&format!("redis-cli role | {pipes}")).map_err(|it| it.to_string())?;
        Ok(line.pipeline.filter_reply(REPLY.into_iter()).join(","))
    }

    #[test]
    fn filters_get_raw_values() {
        for (pipes, expected) in [
            ("cat", "master,7,a.b 中,,Master_x"),
            ("grep aster", "master,Master_x"),
            ("grep -iw MASTER", "master"),
            ("grep -v aster | wc -l", "3"),
            ("grep -c .", "4"),
            ("grep -F . --color=auto", "a.b 中"),
            ("grep -A1 ^m", "master,7"),
            ("grep -B 1 -e x$ -e '^[0-9]'", "master,7,,Master_x"),
            ("grep -E '^(7|M.*x)$'", "7,Master_x"),
            ("grep '7\\|\\.'", "7,a.b 中"),
            ("grep '7|M'", ""),
            ("grep -E '^[a-z]+$'", "master"),
            ("head -2 | sort", "7,master"),
            ("tail -n 1", "Master_x"),
            ("tail -n +5", "Master_x"),
        ] {
            assert_eq!(output(pipes).as_deref(), Ok(expected), "{pipes}");
        }
    }

    #[test]
    fn refuses_what_it_would_get_wrong() {
        for pipes in
            ["grep", "grep -o a", "grep -E '(a'", "grep a b", "head -n -1", "wc", "sort -r", ""]
        {
            assert!(output(pipes).is_err(), "{pipes}");
        }
    }
}
