//! The standard utilities with which scripts test conditions, make text and write files.

use super::super::container::file_name;
use super::super::placeholders::{UNKNOWN, is_unknown, without_unset};
use super::{CommandResult, Shell, sed};

impl Shell<'_, '_> {
    /// Follows a utility. `operands` are its `arguments` without options. Returns `None` if the
    /// call is not understood.
    pub(super) fn utility(
        &mut self,
        name: &str,
        arguments: &[String],
        operands: &[&str],
        input: &str,
    ) -> Option<CommandResult> {
        Some(match (name, operands) {
            ("[" | "[[" | "test", _) => {
                CommandResult { success: self.test(arguments), ..CommandResult::default() }
            }
            ("echo", _) => CommandResult::printing(echo(arguments)),
            ("printf", _) => CommandResult::printing(self.printf(arguments)),
            ("cat", []) => CommandResult::printing(input),
            ("cat", paths) => CommandResult::printing(
                paths.iter().map(|path| self.contents(path)).collect::<String>(),
            ),
            ("tee", [path, ..]) => {
                if arguments.iter().any(|word| word == "-a") {
                    self.append(path, input);
                } else {
                    self.write(path, input.into());
                }
                CommandResult::printing(input)
            }
            ("cp" | "mv", [from, to]) => {
                self.container.copy(from, &format!("{to}/{}", file_name(from)));
                if !to.ends_with(['/', '.']) {
                    self.container.copy(from, to);
                }
                CommandResult::printing("")
            }
            ("cd" | "pushd", [dir]) => {
                self.container.dir = self.container.absolute(dir);
                CommandResult::printing("")
            }
            ("envsubst", _) => {
                let budget = &self.container.project.budget;
                CommandResult::printing(self.container.variables.interpolate(input, budget))
            }
            ("sed", _) => self.sed(arguments, input),
            ("seq", [last]) => self.seq("1", last),
            ("seq", [first, last]) => self.seq(first, last),
            // A name is as good as its address, also after it was cut out of the reply.
            ("getent", [_, host]) => CommandResult::printing(*host),
            ("dig" | "nslookup" | "host" | "ping", _) => {
                let is_host = |word: &&str| !word.starts_with('+') && word.parse::<u32>().is_err();
                CommandResult::printing(operands.iter().copied().find(is_host).unwrap_or(UNKNOWN))
            }
            ("hostname", _) => CommandResult::printing(&self.container.service.name),
            ("awk" | "cut" | "head" | "tail" | "tr" | "grep" | "sort", _) if !input.is_empty() => {
                let is_one_word = input.split_whitespace().count() == 1;
                CommandResult {
                    printed: if is_one_word { input } else { UNKNOWN }.into(),
                    success: None,
                }
            }
            (":" | "true" | "sleep" | "mkdir" | "chmod" | "chown" | "set" | "rm" | "touch", _) => {
                CommandResult::printing("")
            }
            _ => return None,
        })
    }

    fn seq(&self, first: &str, last: &str) -> CommandResult {
        let Some(numbers) = self.numbers(first, last) else { return CommandResult::unknown() };
        CommandResult::printing(numbers.iter().map(|n| format!("{n}\n")).collect::<String>())
    }

    /// Evaluates the common forms of `test`.
    fn test(&self, arguments: &[String]) -> Option<bool> {
        let words: Vec<String> = arguments.iter().map(|word| without_unset(word)).collect();
        let mut words: Vec<&str> = words.iter().map(String::as_str).collect();
        words.retain(|word| !matches!(*word, "]" | "]]"));
        if words.iter().any(|word| is_unknown(word)) {
            return None;
        }
        match &words[..] {
            ["!", condition @ ..] => Some(!self.holds(condition)?),
            condition => self.holds(condition),
        }
    }

    fn holds(&self, condition: &[&str]) -> Option<bool> {
        let number = |word: &str| word.parse::<i64>().ok();
        Some(match *condition {
            [value] | ["-n", value] => !value.is_empty(),
            ["-z", value] => value.is_empty(),
            ["-f" | "-e" | "-s" | "-r", path] => self.container.has_file(path),
            [left, "=" | "==" | "-eq", right] => left == right,
            [left, "!=" | "-ne", right] => left != right,
            [left, "-lt", right] => number(left)? < number(right)?,
            [left, "-le", right] => number(left)? <= number(right)?,
            [left, "-gt", right] => number(left)? > number(right)?,
            [left, "-ge", right] => number(left)? >= number(right)?,
            _ => return None,
        })
    }

    fn printf(&self, arguments: &[String]) -> String {
        let Some((format, values)) = arguments.split_first() else { return String::new() };
        let format = unescaped(format).replace("%d", "%s");
        let parts: Vec<&str> = format.split("%s").collect();
        let mut values = values.iter().peekable();
        let mut out = String::new();
        // The format is repeated until the values are used up.
        while self.spend(format.len()) {
            out += parts[0];
            for part in &parts[1..] {
                out += values.next().map_or("", String::as_str);
                out += part;
            }
            if parts.len() == 1 || values.peek().is_none() {
                break;
            }
        }
        out
    }

    fn sed(&mut self, arguments: &[String], input: &str) -> CommandResult {
        let mut scripts = Vec::new();
        let mut files = Vec::new();
        let mut follows_script_option = false;
        for word in arguments {
            if !word.starts_with('-') {
                if scripts.is_empty() || follows_script_option {
                    scripts.push(word);
                } else {
                    files.push(word);
                }
            }
            follows_script_option = word == "-e";
        }
        let mut text = files.first().map_or(input.into(), |path| self.contents(path));
        for command in scripts.iter().flat_map(|script| script.split([';', '\n'])) {
            if command.trim().is_empty() || !self.spend(text.len()) {
                continue;
            }
            match sed::substitute(command, &text) {
                Some(changed) => text = changed,
                None => self.container.is_uncertain |= !files.is_empty(),
            }
        }
        if let Some(path) = files.first()
            && arguments.iter().any(|word| word.starts_with("-i"))
        {
            self.write(path, std::mem::take(&mut text));
        }
        CommandResult::printing(text)
    }
}

fn echo(arguments: &[String]) -> String {
    let is_option = |word: &&String| matches!(word.as_str(), "-e" | "-n" | "-ne" | "-en");
    let (options, words) = arguments.split_at(arguments.iter().take_while(is_option).count());
    let end = if options.iter().any(|option| option.contains('n')) { "" } else { "\n" };
    unescaped(&words.join(" ")) + end
}

fn unescaped(text: &str) -> String {
    text.replace("\\n", "\n").replace("\\t", "\t")
}
