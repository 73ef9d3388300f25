//! Reports and errors for people.
//!
//! A command computes a value and describes it in a [`Report`]: the answer, a few rows, and the
//! next command. This layer does the rest. It fits the text to the terminal, colours it, escapes
//! what users wrote, and leaves out everything but the answer for `-q`.

mod notice;
mod number;
mod table;
pub(crate) mod wrap;

use anstyle::{AnsiColor, Style};

use crate::files::printable;
pub use engine::base::excerpt::{DEFAULT_WIDTH, excerpt};
pub use engine::base::wording::{counted, first_few, grouped, reported_by};
use engine::base::{Error, listed, tr};
pub use notice::{Severity, notice};
pub use number::{ProgressTrack, ascii, bar, bytes, fine_percent, percent};
pub use table::{Cell, Column, Table};

/// The number of lines that a report should not exceed without `-v`.
const SCREEN_LINES: usize = 24;
const INDENT: &str = "  ";
/// The number of names from which on a list ends with "and N more".
const MAX_NAMES: usize = 4;

/// How much a report says.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Detail {
    /// `-q`: only the answer.
    Answer,
    /// The answer and what supports it, on one screen.
    #[default]
    Normal,
    /// `-v`: everything.
    Full,
}

/// What a piece of text means to the reader. This selects its colour.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Tone {
    #[default]
    Plain,
    Strong,
    Dim,
    Good,
    Warning,
    Bad,
    /// Commands and bars.
    Accent,
}

/// The styles that a terminal may show.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Styles {
    None,
    /// Bold and dim text.
    Brightness,
    Colours,
}

/// The place where a report is printed.
#[derive(Clone, Copy, Debug)]
pub struct Screen {
    pub width: usize,
    pub styles: Styles,
}

impl Screen {
    pub const PLAIN: Screen = Screen { width: DEFAULT_WIDTH, styles: Styles::None };

    fn paint(self, tone: Tone, text: &str) -> String {
        let bold = Style::new().bold();
        let (style, colour) = match tone {
            Tone::Plain => (Style::new(), None),
            Tone::Strong => (bold, None),
            Tone::Dim => (Style::new().dimmed(), None),
            Tone::Good => (bold, Some(AnsiColor::Green)),
            Tone::Warning => (bold, Some(AnsiColor::Yellow)),
            Tone::Bad => (bold, Some(AnsiColor::Red)),
            Tone::Accent => (Style::new(), Some(AnsiColor::Cyan)),
        };
        let style = match self.styles {
            Styles::Colours if !text.is_empty() => style.fg_color(colour.map(Into::into)),
            Styles::Brightness if !text.is_empty() => style,
            _ => return text.into(),
        };
        format!("{style}{text}{style:#}")
    }
}

#[derive(Clone, Debug)]
enum Block {
    Blank,
    Paragraph { indent: &'static str, tone: Tone, text: String },
    Verbatim { tone: Tone, text: String },
    Notice(Severity, Error),
    Table(Table),
}

/// The output of a command, before it is laid out. The answer must be in its first three lines.
#[derive(Clone, Debug, Default)]
pub struct Report {
    detail: Detail,
    blocks: Vec<Block>,
}

impl Report {
    pub fn new(detail: Detail) -> Report {
        Report { detail, blocks: Vec::new() }
    }

    /// Returns whether the reader has asked for all details.
    pub fn is_verbose(&self) -> bool {
        self.detail == Detail::Full
    }

    /// Returns whether the reader has asked for nothing but the answer.
    pub fn is_quiet(&self) -> bool {
        self.detail == Detail::Answer
    }

    pub fn is_empty(&self) -> bool {
        self.blocks.is_empty()
    }

    /// Adds the verdict, which is all that `-q` prints.
    pub fn answer(&mut self, tone: Tone, text: impl Into<String>) {
        self.blocks.push(Block::Paragraph { indent: "", tone, text: text.into() });
    }

    /// Adds a sentence that limits the verdict, and belongs to it.
    pub fn caveat(&mut self, text: Option<String>) {
        if let Some(text) = text {
            self.answer(Tone::Warning, text);
        }
    }

    /// Adds a paragraph. A newline in the text starts a new line.
    pub fn paragraph(&mut self, tone: Tone, text: impl Into<String>) {
        self.add(Block::Paragraph { indent: "", tone, text: text.into() });
    }

    pub fn text(&mut self, text: impl Into<String>) {
        self.paragraph(Tone::Plain, text);
    }

    /// Adds what the reader may skip: the subject of the report, an assumption, further options.
    pub fn aside(&mut self, text: impl Into<String>) {
        self.paragraph(Tone::Dim, text);
    }

    /// Starts a section.
    pub fn heading(&mut self, text: impl Into<String>) {
        self.blank();
        self.paragraph(Tone::Strong, text);
    }

    /// Adds an indented entry of a list.
    pub fn item(&mut self, text: impl Into<String>) {
        self.add(Block::Paragraph { indent: INDENT, tone: Tone::Plain, text: text.into() });
    }

    /// Adds a command or another line to copy. It is never wrapped.
    pub fn command(&mut self, command: impl AsRef<str>) {
        let text = format!("{INDENT}{}", command.as_ref());
        self.add(Block::Verbatim { tone: Tone::Accent, text });
    }

    /// Adds lines that must keep their shape, such as a drawing or a file.
    pub fn verbatim(&mut self, text: impl Into<String>) {
        self.add(Block::Verbatim { tone: Tone::Plain, text: text.into() });
    }

    /// Adds a warning about the answer. Even `-q` prints it.
    pub fn warning(&mut self, text: impl Into<Error>) {
        self.blocks.push(Block::Notice(Severity::Warning, text.into()));
    }

    pub fn note(&mut self, text: impl Into<Error>) {
        self.add(Block::Notice(Severity::Note, text.into()));
    }

    /// Adds notes. Without `-v`, a long list is cut short.
    pub fn notes(&mut self, notes: &[String]) {
        const MAX_NOTES: usize = 5;
        let is_cut = !self.is_verbose() && notes.len() > MAX_NOTES;
        let shown = if is_cut { MAX_NOTES - 1 } else { notes.len() };
        for note in &notes[..shown] {
            self.note(note);
        }
        if is_cut {
            let more = notes.len() - shown;
            self.aside(tr!("{more} more notes: -v", "另有 {more} 条注意事项：-v"));
        }
    }

    pub fn table(&mut self, table: Table) {
        self.add(Block::Table(table));
    }

    /// Adds an empty line, unless it would be the first or last line, or follow another one.
    pub fn blank(&mut self) {
        self.add(Block::Blank);
    }

    fn add(&mut self, block: Block) {
        if self.detail != Detail::Answer {
            self.blocks.push(block);
        }
    }

    pub fn fits_screen(&self) -> bool {
        self.height() <= SCREEN_LINES
    }

    /// Returns the number of lines at the default width.
    pub fn height(&self) -> usize {
        self.render(Screen::PLAIN).lines().count()
    }

    /// Lays the report out. Each line ends with a newline.
    pub fn render(&self, screen: Screen) -> String {
        let mut out = String::new();
        let mut wants_blank = false;
        for block in &self.blocks {
            let lines = block.lines(screen);
            if lines.is_empty() {
                wants_blank |= matches!(block, Block::Blank);
                continue;
            }
            if wants_blank && !out.is_empty() {
                out.push('\n');
            }
            wants_blank = false;
            for line in lines {
                out.push_str(&line);
                out.push('\n');
            }
        }
        out
    }
}

impl Block {
    fn lines(&self, screen: Screen) -> Vec<String> {
        let mut lines = Vec::new();
        match self {
            Block::Blank => {}
            Block::Paragraph { indent, tone, text } => {
                // The lines of an entry hang, so that each entry is seen to begin.
                let hanging = indent.repeat(2);
                for line in printable(text).lines() {
                    for part in wrap::wrap_hanging(line, screen.width, indent, &hanging) {
                        lines.push(screen.paint(*tone, &part));
                    }
                }
            }
            Block::Verbatim { tone, text } => {
                lines.extend(printable(text).lines().map(|line| screen.paint(*tone, line)));
            }
            Block::Notice(severity, text) => {
                lines.extend(notice(*severity, text, screen).lines().map(String::from));
            }
            Block::Table(table) => lines = table.lines(screen),
        }
        lines
    }
}

/// Turns a clause into a sentence.
pub fn sentence(clause: &str) -> String {
    let mut letters = clause.chars();
    // The name of a node keeps its spelling.
    let is_word =
        clause.split([' ', ',']).next().is_some_and(|word| word.chars().all(char::is_alphabetic));
    let first =
        letters.next().map(|letter| if is_word { letter.to_ascii_uppercase() } else { letter });
    let text: String = first.into_iter().chain(letters).collect();
    tr!("{text}.", "{text}。")
}

/// Returns the word that marks the result of a check in a table.
pub fn result_cell(ok: bool) -> Cell {
    if ok {
        Cell::new(Tone::Good, tr!("ok", "通过"))
    } else {
        Cell::new(Tone::Bad, tr!("FAILED", "失败"))
    }
}

/// Lists the first few names, and counts the rest.
pub fn abbreviated_names(names: &[impl AsRef<str>]) -> String {
    if names.len() <= MAX_NAMES {
        return listed(names);
    }
    let first: Vec<&str> = names.iter().take(MAX_NAMES - 1).map(AsRef::as_ref).collect();
    let first = first.join(&tr!(", ", "、"));
    tr!("{first} and {} more", "{first}（另有 {} 个）", names.len() - (MAX_NAMES - 1))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn sample(detail: Detail) -> Report {
        let mut report = Report::new(detail);
        report.blank();
        report.answer(Tone::Good, "n4 replaced n1 after 19.4 s.");
        report.blank();
        report.heading("Lost writes");
        report.item("n1 died before its replica had \x1b[2Jthem");
        report.command("slotscope explain chapter-cluster");
        report.warning("one trial did not recover");
        report.blank();
        report
    }

    #[test]
    fn wraps_everything_but_commands_and_escapes_control_characters() {
        let text = sample(Detail::Normal).render(Screen { width: 26, styles: Styles::None });
        let expected = [
            "n4 replaced n1 after",
            "19.4 s.",
            "",
            "Lost writes",
            "  n1 died before its",
            "    replica had",
            "    \\x1b[2Jthem",
            "  slotscope explain chapter-cluster",
            "warning: one trial did not",
            "  recover",
        ];
        assert_eq!(text.lines().collect::<Vec<_>>(), expected);
    }

    #[test]
    fn quiet_keeps_the_answer_and_its_warnings() {
        let text = sample(Detail::Answer).render(Screen::PLAIN);
        assert_eq!(text, "n4 replaced n1 after 19.4 s.\nwarning: one trial did not recover\n");
    }

    #[test]
    fn uses_only_the_styles_that_the_screen_has() {
        let with = |styles| sample(Detail::Answer).render(Screen { width: 80, styles });
        assert!(with(Styles::Colours).starts_with("\x1b[1m\x1b[32mn4 replaced"));
        assert!(with(Styles::Brightness).starts_with("\x1b[1mn4 replaced"));
    }
}
