//! Reads a Markdown page: its code blocks, the marks above them, and the commands in them.

use std::ops::Range;
use std::process::Command as Process;

use pulldown_cmark::{CodeBlockKind, Event, Options, Parser, Tag, TagEnd};

#[derive(Default)]
pub struct Page {
    pub blocks: Vec<Block>,
    /// The text outside blocks and comments, split at the headings.
    pub sections: Vec<String>,
    /// Inline code, with its line.
    pub spans: Vec<(usize, String)>,
    /// Marks that are malformed or not directly above a block, with their lines.
    pub bad_marks: Vec<(usize, String)>,
}

/// A code block. All line numbers count from 0.
#[derive(Default)]
pub struct Block {
    pub line: usize,
    pub section: usize,
    pub language: String,
    pub text: String,
    pub file: Option<String>,
    /// The exit code of the last command.
    pub exit: Option<i32>,
    pub needs: Vec<String>,
    pub commands: Vec<Command>,
}

pub struct Command {
    pub line: usize,
    pub text: String,
    /// Only `console` blocks quote output.
    pub quote: Option<Quote>,
    pub exit: i32,
}

pub struct Quote {
    pub lines: Range<usize>,
    pub text: String,
}

impl Page {
    pub fn parse(markdown: &str) -> Page {
        let mut page = Page { sections: vec![String::new()], ..Page::default() };
        let mut marks: Vec<(usize, String)> = Vec::new();
        let mut open: Option<Block> = None;
        let line_ends: Vec<usize> = markdown.match_indices('\n').map(|(at, _)| at).collect();
        for (event, range) in Parser::new_ext(markdown, Options::ENABLE_TABLES).into_offset_iter() {
            let line = line_ends.partition_point(|&end| end < range.start);
            let section = page.sections.len() - 1;
            match event {
                Event::Html(html) | Event::InlineHtml(html) => {
                    marks.extend(mark(&html).map(|mark| (line, mark)));
                }
                Event::Start(Tag::Heading { .. }) => page.sections.push(String::new()),
                Event::Start(Tag::CodeBlock(kind)) => {
                    let mut block = Block { line, section, ..Block::default() };
                    if let CodeBlockKind::Fenced(language) = kind {
                        block.language = language.to_string();
                    }
                    for (line, mark) in marks.drain(..) {
                        if !block.apply(&mark) {
                            page.bad_marks.push((line, mark));
                        }
                    }
                    open = Some(block);
                }
                Event::End(TagEnd::CodeBlock) => {
                    let mut block = open.take().expect("the block has started");
                    block.commands = commands(&block);
                    page.blocks.push(block);
                }
                Event::Text(text) => match &mut open {
                    Some(block) => block.text += &text,
                    None => {
                        page.bad_marks.append(&mut marks);
                        page.sections[section] += &text;
                    }
                },
                Event::Code(code) => {
                    page.sections[section] += &code;
                    page.spans.push((line, code.to_string()));
                }
                Event::SoftBreak | Event::End(TagEnd::Paragraph | TagEnd::Heading(_)) => {
                    page.sections[section].push(' ');
                }
                _ => {}
            }
        }
        page.bad_marks.append(&mut marks);
        page
    }
}

impl Block {
    /// Returns false if the mark is malformed.
    fn apply(&mut self, mark: &str) -> bool {
        match mark.split_once(": ") {
            Some(("file", name)) => self.file = Some(name.to_string()),
            Some(("needs", needs)) => self.needs.extend(needs.split(", ").map(String::from)),
            Some(("exit", code)) => match code.parse() {
                Ok(code) => self.exit = Some(code),
                Err(_) => return false,
            },
            _ => return false,
        }
        true
    }

    pub fn is_shell(&self) -> bool {
        self.file.is_none() && matches!(self.language.as_str(), "sh" | "console")
    }
}

/// Returns the text of a comment such as `<!-- exit: 1 -->`.
fn mark(html: &str) -> Option<String> {
    let comment = html.trim().strip_prefix("<!--")?.strip_suffix("-->")?.trim();
    let (name, _) = comment.split_once(':')?;
    ["file", "exit", "needs"].contains(&name).then(|| comment.to_string())
}

fn commands(block: &Block) -> Vec<Command> {
    let mut commands: Vec<Command> = Vec::new();
    if !block.is_shell() {
        return commands;
    }
    let is_console = block.language == "console";
    let mut lines = (block.line + 1..).zip(block.text.lines());
    while let Some((line, first)) = lines.next() {
        let start = if is_console { first.strip_prefix("$ ") } else { Some(first) };
        let Some(start) = start else {
            let Some(last) = commands.last_mut() else { continue };
            if let Some(code) = exit_code(first) {
                last.exit = code;
            } else if let Some(quote) = &mut last.quote {
                quote.text += &format!("{first}\n");
                quote.lines.end = line + 1;
            }
            continue;
        };
        if start.trim().is_empty() || start.starts_with('#') {
            continue;
        }
        let mut text = start.to_string();
        let mut end = line + 1;
        while !is_complete(&text) {
            let Some((_, next)) = lines.next() else { break };
            text += &format!("\n{}", next.strip_prefix("> ").unwrap_or(next));
            end += 1;
        }
        let quote = is_console.then(|| Quote { lines: end..end, text: String::new() });
        commands.push(Command { line, text, quote, exit: 0 });
    }
    if let (Some(last), Some(code)) = (commands.last_mut(), block.exit) {
        last.exit = code;
    }
    commands
}

/// Reads a line such as `[exit 2]`, which follows the output of a command that fails.
fn exit_code(line: &str) -> Option<i32> {
    line.strip_prefix("[exit ")?.strip_suffix(']')?.parse().ok()
}

/// Whether bash would run this text without waiting for another line.
fn is_complete(text: &str) -> bool {
    if text.ends_with('\\') {
        return false;
    }
    let parsed = Process::new("bash").args(["-n", "-c", text]).output().expect("bash runs");
    // An open here-document only causes a warning.
    parsed.status.success() && parsed.stderr.is_empty()
}

/// Returns the words of each call of a program in a shell command.
pub fn calls(command: &str, program: &str) -> Vec<Vec<String>> {
    let words = shlex::split(&command.replace("\\\n", " ")).unwrap_or_default();
    let is_operator = |word: &String| {
        ["|", "||", "&", "&&", ";", "do"].contains(&word.as_str())
            || word.starts_with(['<', '>'])
            || word.starts_with("2>")
    };
    let parts = words.split(is_operator).filter(|part| part.first().is_some_and(|w| w == program));
    parts.map(<[String]>::to_vec).collect()
}
