//! Follows the shell scripts of a container without running them, to find the files that they
//! write and the servers that they start.
//!
//! `syntax` splits a script into commands, this file follows its blocks, `words` replaces quotes
//! and variables, and `programs` and `utilities` have the few programs that are understood. All
//! others do nothing, and whether they succeed is unknown. If a condition is unknown, every branch
//! is followed. `lifetime` decides whether the script ends.

mod lifetime;
mod programs;
mod sed;
mod syntax;
mod utilities;
mod words;

use std::collections::BTreeMap;
use std::rc::Rc;

use self::syntax::{Connector, InputRedirect, Keyword, ShellCommand, block_len, sections};
use super::MAX_DEPTH;
use super::container::Container;
use super::placeholders::{UNKNOWN, is_unknown, without_unset};
use super::service::MountSource;
use engine::base::Dur;
use engine::resp::glob_match;

/// Follows a program with its arguments.
pub(super) fn run(container: &mut Container<'_>, words: &[String]) {
    Shell::new(container).program(words, "");
}

/// Follows a step of a Dockerfile. Only its files remain.
pub(super) fn prepare(container: &mut Container<'_>, script: &str) {
    let dir = container.dir.clone();
    let missing = container.missing.len();
    Shell::new(container).script(script);
    container.dir = dir;
    container.missing.truncate(missing);
    container.servers.clear();
    container.ports.clear();
    container.slept = Dur::ZERO;
}

struct Shell<'c, 'a> {
    container: &'c mut Container<'a>,
    /// `$1`, `$2` and so on.
    arguments: Vec<String>,
    functions: BTreeMap<String, Rc<[ShellCommand]>>,
    depth: usize,
    /// Whether the current command depends on a condition that is unknown.
    is_in_doubt: bool,
    /// Whether another program has replaced the shell.
    has_ended: bool,
    /// Whether the current command runs in the background.
    is_in_job: bool,
    /// Whether any command has been started in the background.
    has_jobs: bool,
}

/// The standard output of a command, and whether it succeeds.
#[derive(Default)]
struct CommandResult {
    printed: String,
    /// `None` if it is unknown.
    success: Option<bool>,
}

impl CommandResult {
    fn printing(printed: impl Into<String>) -> CommandResult {
        CommandResult { printed: printed.into(), success: Some(true) }
    }

    fn unknown() -> CommandResult {
        CommandResult { printed: UNKNOWN.into(), success: None }
    }
}

impl<'c, 'a> Shell<'c, 'a> {
    fn new(container: &'c mut Container<'a>) -> Shell<'c, 'a> {
        Shell {
            container,
            arguments: Vec::new(),
            functions: BTreeMap::new(),
            depth: 0,
            is_in_doubt: false,
            has_ended: false,
            is_in_job: false,
            has_jobs: false,
        }
    }

    fn spend(&self, bytes: usize) -> bool {
        self.container.project.budget.spend(bytes)
    }

    /// Does something one level deeper, unless a limit is reached.
    fn nested<T: Default>(&mut self, work: impl FnOnce(&mut Self) -> T) -> T {
        if self.depth == MAX_DEPTH || !self.spend(0) {
            self.container.is_uncertain = true;
            return T::default();
        }
        self.depth += 1;
        let result = work(self);
        self.depth -= 1;
        result
    }

    /// Does something that the real shell does if `condition` holds, which is `None` if unknown.
    fn run_if(
        &mut self,
        condition: Option<bool>,
        work: impl FnOnce(&mut Self) -> CommandResult,
    ) -> CommandResult {
        let before = self.is_in_doubt;
        self.is_in_doubt |= condition.is_none();
        let outcome = work(self);
        self.is_in_doubt = before;
        outcome
    }

    fn script(&mut self, text: &str) -> CommandResult {
        if !self.spend(text.len()) {
            return CommandResult::default();
        }
        self.sequence(&syntax::commands(text))
    }

    fn sequence(&mut self, commands: &[ShellCommand]) -> CommandResult {
        self.nested(|shell| shell.run_commands(commands))
    }

    fn run_commands(&mut self, mut commands: &[ShellCommand]) -> CommandResult {
        let mut printed = String::new();
        let mut last = CommandResult::printing("");
        let mut condition = Some(true);
        while !commands.is_empty() && !self.has_ended {
            let (block, rest) = commands.split_at(block_len(commands));
            commands = rest;
            condition = match block[0].link {
                Connector::None => Some(true),
                Connector::And => last.success,
                Connector::Or => last.success.map(|success| !success),
                Connector::Pipe => condition,
            };
            let mut input = std::mem::take(&mut last.printed);
            if !self.spend(input.len() + block.iter().map(ShellCommand::bytes).sum::<usize>()) {
                break;
            }
            if block[0].link != Connector::Pipe {
                printed += &std::mem::take(&mut input);
            }
            if condition != Some(false) {
                last = self.run_if(condition, |shell| shell.run_redirected(block, input));
            }
        }
        CommandResult { printed: printed + &last.printed, success: last.success }
    }

    /// Follows a command or a block, with the redirections at its end.
    fn run_redirected(&mut self, block: &[ShellCommand], piped: String) -> CommandResult {
        let end = &block[block.len() - 1];
        let input = match &end.input {
            None => piped,
            Some(InputRedirect::File(path)) => {
                let path = self.expand_word(path);
                self.contents(&path)
            }
            Some(InputRedirect::Word(word)) => self.expand_word(word) + "\n",
            Some(InputRedirect::Document { text, is_literal: true }) => text.clone(),
            Some(InputRedirect::Document { text, .. }) => self.expand_document(text),
        };
        self.has_jobs |= end.is_job;
        let was_in_job = self.is_in_job;
        self.is_in_job |= end.is_job;
        let mut outcome = self.block(block, &input);
        self.is_in_job = was_in_job;
        if let Some(output) = &end.output {
            let path = self.expand_word(&output.path);
            let text = std::mem::take(&mut outcome.printed);
            if output.appends {
                self.append(&path, &text);
            } else {
                self.write(&path, text);
            }
        }
        outcome
    }

    fn contents(&mut self, path: &str) -> String {
        let is_secret = path.contains("secret");
        let text = if is_secret { None } else { self.container.read_required(path) };
        text.unwrap_or_else(|| format!("{UNKNOWN}\n"))
    }

    fn append(&mut self, path: &str, text: &str) {
        let old = self.container.read(path).unwrap_or_default();
        self.write(path, old + text);
    }

    fn write(&mut self, path: &str, text: String) {
        self.spend(text.len());
        self.container.put_file(path, MountSource::Text(text));
    }

    fn block(&mut self, block: &[ShellCommand], input: &str) -> CommandResult {
        let head = &block[0];
        let inside = block.get(1..block.len() - 1).unwrap_or_default();
        match (head.keyword(), head.words.as_slice()) {
            (Some(Keyword::If), _) => self.branches(block),
            (Some(Keyword::For), [_for, name, _in, values @ ..]) => {
                self.for_loop(name, values, inside)
            }
            (Some(Keyword::Case), [_case, word, _in]) => self.case(word, inside),
            (Some(Keyword::For | Keyword::While), _) => {
                let outcome = self.run_if(None, |shell| shell.sequence(inside));
                self.container.keep_running();
                outcome
            }
            (Some(Keyword::OpenBrace), _) => self.sequence(inside),
            (Some(Keyword::Function), [_, name]) => {
                self.functions.insert(name.clone(), block[1..].into());
                CommandResult::printing("")
            }
            (Some(Keyword::Do), _) | (None, []) => CommandResult::printing(""),
            _ => self.command(&head.words, input),
        }
    }

    fn for_loop(&mut self, name: &str, values: &[String], body: &[ShellCommand]) -> CommandResult {
        let mut printed = String::new();
        for value in self.expand_fields(values) {
            self.container.is_uncertain |= is_unknown(&value);
            self.container.variables.set(name, value);
            printed += &self.sequence(body).printed;
        }
        CommandResult::printing(printed)
    }

    /// Follows each branch of an `if` that may be taken.
    fn branches(&mut self, block: &[ShellCommand]) -> CommandResult {
        use Keyword::{Elif, Else, Fi, If, Then};
        let mut printed = String::new();
        let mut is_choice_unknown = false;
        let mut condition = Some(true);
        for (head, body) in sections(block, &[Then, Elif, Else, Fi]) {
            if matches!(head.keyword(), Some(If | Elif)) {
                condition = self.sequence(body).success;
                continue;
            }
            is_choice_unknown |= condition.is_none();
            if condition != Some(false) {
                let is_taken = if is_choice_unknown { None } else { condition };
                printed += &self.run_if(is_taken, |shell| shell.sequence(body)).printed;
            }
            if condition == Some(true) {
                break;
            }
            // An `else` has no condition of its own.
            condition = Some(true);
        }
        CommandResult::printing(printed)
    }

    fn case(&mut self, word: &str, inside: &[ShellCommand]) -> CommandResult {
        let value = without_unset(&self.expand_word(word));
        for (head, body) in sections(inside, &[Keyword::Pattern]) {
            let patterns = self.expand_fields(head.words.get(1..).unwrap_or_default());
            if is_unknown(&value) {
                self.run_if(None, |shell| shell.sequence(body));
            } else if patterns.iter().any(|p| glob_match(p.as_bytes(), value.as_bytes(), false)) {
                return self.sequence(body);
            }
        }
        CommandResult::printing("")
    }
}
