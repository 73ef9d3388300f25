//! Splits a shell script into commands. Words keep their quotes and variables.
//!
//! Blocks are not nested. Each keyword is a command of its own, and parentheses become braces.

use super::super::reference::enclosed_len;

/// The first word of the command that a pattern of `case` becomes.
const PATTERN: &str = ")";
/// The first word of the command that begins a function. Its name is the second.
const FUNCTION: &str = "()";
/// The keywords that are directly followed by a command.
const INTRODUCERS: [&str; 8] = ["if", "then", "elif", "else", "while", "until", "do", "{"];

#[derive(Clone, Debug, Default)]
pub(super) struct ShellCommand {
    pub link: Connector,
    pub words: Vec<String>,
    pub input: Option<InputRedirect>,
    pub output: Option<OutputRedirect>,
    /// Whether `&` follows it.
    pub is_job: bool,
}

/// How a command depends on the one before it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Connector {
    #[default]
    None,
    And,
    Or,
    Pipe,
}

#[derive(Clone, Debug)]
pub(super) enum InputRedirect {
    File(String),
    Word(String),
    /// A here-document, whose variables are replaced unless its delimiter has quotes.
    Document {
        text: String,
        is_literal: bool,
    },
}

#[derive(Clone, Debug)]
pub(super) struct OutputRedirect {
    pub path: String,
    pub appends: bool,
}

/// The part that a command plays in the structure of a script.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Keyword {
    If,
    Then,
    Elif,
    Else,
    Fi,
    For,
    /// `while` or `until`.
    While,
    Do,
    Done,
    Case,
    Pattern,
    Esac,
    OpenBrace,
    CloseBrace,
    Function,
}

impl ShellCommand {
    pub fn keyword(&self) -> Option<Keyword> {
        Some(match self.words.first()?.as_str() {
            "if" => Keyword::If,
            "then" => Keyword::Then,
            "elif" => Keyword::Elif,
            "else" => Keyword::Else,
            "fi" => Keyword::Fi,
            "for" => Keyword::For,
            "while" | "until" => Keyword::While,
            "do" => Keyword::Do,
            "done" => Keyword::Done,
            "case" => Keyword::Case,
            PATTERN => Keyword::Pattern,
            "esac" => Keyword::Esac,
            "{" => Keyword::OpenBrace,
            "}" => Keyword::CloseBrace,
            FUNCTION => Keyword::Function,
            _ => return None,
        })
    }

    /// Returns the length of its words and its input.
    pub fn bytes(&self) -> usize {
        let input = match &self.input {
            Some(
                InputRedirect::File(text)
                | InputRedirect::Word(text)
                | InputRedirect::Document { text, .. },
            ) => text.len(),
            None => 0,
        };
        input + self.words.iter().map(String::len).sum::<usize>()
    }

    fn opens_block(&self) -> bool {
        use Keyword::{Case, For, If, OpenBrace, While};
        matches!(self.keyword(), Some(If | For | While | Case | OpenBrace))
    }

    fn closes_block(&self) -> bool {
        use Keyword::{CloseBrace, Done, Esac, Fi};
        matches!(self.keyword(), Some(Fi | Done | Esac | CloseBrace))
    }
}

#[derive(Default)]
struct Lexer<'a> {
    rest: &'a str,
    commands: Vec<ShellCommand>,
    current: ShellCommand,
    open_parentheses: usize,
    /// The here-documents that begin on the next line: the index of the command, and the delimiter.
    documents: Vec<(usize, &'a str)>,
}

pub(super) fn commands(script: &str) -> Vec<ShellCommand> {
    let mut lexer = Lexer { rest: script, ..Lexer::default() };
    while !lexer.rest.is_empty() {
        lexer.advance();
    }
    lexer.finish(Connector::None);
    lexer.commands
}

impl<'a> Lexer<'a> {
    fn take(&mut self, prefix: &str) -> bool {
        let rest = self.rest.strip_prefix(prefix);
        self.rest = rest.unwrap_or(self.rest);
        rest.is_some()
    }

    fn take_line(&mut self) -> &'a str {
        let (line, rest) = self.rest.split_at(self.rest.find('\n').unwrap_or(self.rest.len()));
        self.rest = rest;
        line
    }

    fn advance(&mut self) {
        if self.take(" ") || self.take("\t") || self.take("\r") || self.take("\\\n") {
            return;
        }
        if self.take("#") {
            self.take_line();
        } else if self.take("\n") {
            self.finish(Connector::None);
            self.read_documents();
        } else if self.take("&&") {
            self.finish(Connector::And);
        } else if self.take("||") {
            self.finish(Connector::Or);
        } else if self.take("|") {
            self.finish(Connector::Pipe);
        } else if self.take("2>") || self.take("&>") || self.take(">&") {
            self.rest = self.rest.trim_start_matches(['>', '&']);
            self.word();
        } else if self.take(";") {
            self.finish(Connector::None);
        } else if self.take("&") {
            self.current.is_job = !self.current.words.is_empty();
            self.finish(Connector::None);
        } else if self.take("()") {
            self.current.words.retain(|word| word != "function");
            self.current.words.insert(0, FUNCTION.into());
            self.finish(Connector::None);
        } else if self.take("(") {
            self.open_parentheses += 1;
            self.finish(Connector::None);
            self.add_word("{");
        } else if self.take(")") {
            self.close_parenthesis();
        } else if self.take(">") {
            let appends = self.take(">");
            self.current.output = Some(OutputRedirect { path: self.word().into(), appends });
        } else if self.take("<<<") {
            self.current.input = Some(InputRedirect::Word(self.word().into()));
        } else if self.take("<<-") || self.take("<<") {
            let delimiter = self.word();
            self.documents.push((self.commands.len(), delimiter));
        } else if self.take("<") {
            self.current.input = Some(InputRedirect::File(self.word().into()));
        } else {
            let word = self.word();
            self.add_word(word);
        }
    }

    fn add_word(&mut self, word: &str) {
        self.current.words.push(word.into());
        let is_complete = match self.current.words.as_slice() {
            [only] => INTRODUCERS.contains(&only.as_str()),
            [case, _, _] => case == "case",
            _ => false,
        };
        if is_complete {
            self.finish(Connector::None);
        }
    }

    /// Ends a subshell or, outside of one, the pattern of a `case`.
    fn close_parenthesis(&mut self) {
        if self.open_parentheses > 0 {
            self.open_parentheses -= 1;
            self.finish(Connector::None);
            self.add_word("}");
            return;
        }
        // The alternatives in `a|b)` were read as a pipe.
        while self.current.link == Connector::Pipe
            && let Some(previous) = self.commands.pop()
        {
            self.current.link = previous.link;
            self.current.words.extend(previous.words);
        }
        self.current.words.insert(0, PATTERN.into());
        self.finish(Connector::None);
    }

    /// Ends the current command, and links the next one to it. An operator may end a line.
    fn finish(&mut self, link: Connector) {
        if !self.current.words.is_empty() || self.current.output.is_some() {
            self.commands.push(std::mem::take(&mut self.current));
        }
        if link != Connector::None {
            self.current.link = link;
        }
    }

    fn read_documents(&mut self) {
        for (index, delimiter) in std::mem::take(&mut self.documents) {
            let end = delimiter.trim_matches(['"', '\'', '\\']);
            let mut text = String::new();
            while !self.rest.is_empty() {
                let line = self.take_line();
                self.take("\n");
                if line.trim() == end {
                    break;
                }
                text += line;
                text.push('\n');
            }
            if let Some(command) = self.commands.get_mut(index) {
                command.input =
                    Some(InputRedirect::Document { text, is_literal: end != delimiter });
            }
        }
    }

    fn word(&mut self) -> &'a str {
        let text = self.rest.trim_start_matches([' ', '\t']);
        let mut at = 0;
        let mut is_quoted = false;
        while let Some(c) = text[at..].chars().next() {
            let rest = &text[at..];
            at += match c {
                '\\' => rest.chars().take(2).map(char::len_utf8).sum(),
                '$' if rest.starts_with("$(") => 1 + enclosed_len(&rest[1..], '(', ')'),
                '$' if rest.starts_with("${") => 1 + enclosed_len(&rest[1..], '{', '}'),
                '`' => enclosed_len(rest, c, c),
                '\'' if !is_quoted => enclosed_len(rest, c, c),
                c if !is_quoted && " \t\r\n;&|()<>".contains(c) => break,
                c => c.len_utf8(),
            };
            is_quoted ^= c == '"';
        }
        let (word, rest) = text.split_at(at);
        self.rest = rest;
        word
    }
}

/// Returns the number of commands in the first command, block or function.
pub(super) fn block_len(commands: &[ShellCommand]) -> usize {
    let mut depth = 0;
    for (i, command) in commands.iter().enumerate() {
        depth += i32::from(command.opens_block()) - i32::from(command.closes_block());
        if depth <= 0 && command.keyword() != Some(Keyword::Function) {
            return i + 1;
        }
    }
    commands.len()
}

/// Splits commands at keywords, except inside blocks. Returns the first command of each part, with
/// what follows it.
pub(super) fn sections<'a>(
    commands: &'a [ShellCommand],
    keywords: &[Keyword],
) -> Vec<(&'a ShellCommand, &'a [ShellCommand])> {
    let mut sections = Vec::new();
    let mut rest = commands;
    while let Some((head, after)) = rest.split_first() {
        let mut len = 0;
        while let Some(next) = after.get(len)
            && next.keyword().is_none_or(|keyword| !keywords.contains(&keyword))
        {
            len += block_len(&after[len..]);
        }
        sections.push((head, &after[..len]));
        rest = &after[len..];
    }
    sections
}
