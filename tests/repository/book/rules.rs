//! What can be checked without running a page.

use std::path::Path;

use clap::error::ErrorKind;

use crate::support::transcript::page::{Block, Page, calls};

/// Languages whose lines are not shell commands, whatever their first word.
const LANGUAGES: [&str; 9] = ["go", "html", "java", "js", "json", "python", "rust", "toml", "yaml"];
const SHELLS: [&str; 6] = ["bash", "fish", "shell", "shell-session", "terminal", "zsh"];
/// A line that begins with one of these words is a command.
const COMMAND_WORDS: [&str; 10] = [
    "$",
    "cargo",
    "docker",
    "kubectl",
    "npm",
    "pip",
    "pytest",
    "redis-cli",
    "redis-server",
    "slotscope",
];

/// Returns what would let a command escape the test, or surprise a reader, with its line.
pub fn mistakes(page: &Page) -> Vec<(usize, String)> {
    let mut mistakes = Vec::new();
    for (line, mark) in &page.bad_marks {
        mistakes.push((*line, format!("`{mark}` is malformed or not directly above a block")));
    }
    for block in &page.blocks {
        if hides_commands(block) {
            mistakes.push((block.line, "a block with commands must be `sh` or `console`".into()));
        }
        if block.is_shell() && block.language == "console" && !block.text.starts_with("$ ") {
            mistakes.push((block.line, "a `console` block must begin with `$ `".into()));
        }
        let text = page.sections[block.section].to_lowercase();
        for name in block.needs.iter().chain(&block.file) {
            if !mentions(&text, name) {
                mistakes.push((block.line, format!("this section does not mention `{name}`")));
            }
        }
    }
    mistakes.extend(invalid_commands(page));
    mistakes
}

fn hides_commands(block: &Block) -> bool {
    let language = block.language.as_str();
    if block.is_shell() || block.file.is_some() || LANGUAGES.contains(&language) {
        return false;
    }
    let mut first_words = block.text.lines().filter_map(|line| line.split_whitespace().next());
    SHELLS.contains(&language) || first_words.any(|word| COMMAND_WORDS.contains(&word))
}

/// Whether the text has the last word of a name such as "a clone".
fn mentions(text: &str, name: &str) -> bool {
    let word = name.rsplit(' ').next().unwrap_or(name).to_lowercase();
    text.contains(&word) || (word == "terminal" && text.contains("终端"))
}

/// Returns the calls of the program, in blocks and in the text, with a subcommand, an option or a
/// built-in scenario that does not exist.
pub fn invalid_commands(page: &Page) -> Vec<(usize, String)> {
    let commands = page.blocks.iter().flat_map(|block| &block.commands);
    let in_blocks = commands.map(|command| (command.line, &command.text));
    let in_text = page.spans.iter().map(|(line, text)| (*line, text));
    let mut program = slotscope::internal::command();
    let mut mistakes = Vec::new();
    for (line, text) in in_blocks.chain(in_text) {
        for call in calls(text, "slotscope") {
            if let Err(why) = check_arguments(&mut program, &call) {
                mistakes.push((line, format!("`{}`: {why}", call.join(" "))));
            }
        }
    }
    mistakes
}

fn check_arguments(program: &mut clap::Command, words: &[String]) -> Result<(), String> {
    let is_placeholder = |word: &str| word.contains("..") || word.contains(char::is_uppercase);
    let mut matches = match program.try_get_matches_from_mut(words) {
        Ok(matches) => matches,
        // The text may name a command or an option without its values.
        Err(e) if matches!(e.kind(), ErrorKind::UnknownArgument | ErrorKind::InvalidSubcommand) => {
            let message = e.to_string();
            let first_line = message.lines().next().unwrap_or_default();
            if words.iter().any(|word| is_placeholder(word) && first_line.contains(word)) {
                return Ok(());
            }
            return Err(first_line.to_string());
        }
        Err(_) => return Ok(()),
    };
    while let Some((_, below)) = matches.remove_subcommand() {
        matches = below;
    }
    for file in matches.try_get_raw("file").ok().flatten().into_iter().flatten() {
        let name = file.to_string_lossy();
        if name != "-" && !name.contains(['.', '/', '$']) && !is_placeholder(&name) {
            slotscope::scenario::load(Path::new(file)).map_err(|e| e.to_string())?;
        }
    }
    Ok(())
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn commands_cannot_escape() {
    let count = |markdown| mistakes(&Page::parse(markdown)).len();
    for bad in [
        "```\nslotscope run sandbox\n```",
        "```text\n$ ls\n```",
        "```bash\nls\n```",
        "Run this:\n\n    slotscope run sandbox\n",
        "```console\nslotscope run sandbox\n```",
        "A clone.\n# Next\n<!-- needs: a clone -->\n```sh\nls\n```",
        "<!-- file: a.toml -->\n```toml\n```",
        "<!-- exit: 1 -->\nText.\n```sh\nls\n```",
        "<!-- exit: one -->\n```sh\nls\n```",
        "With Rust:\n<!-- needs: Rust -->\n```sh\nls | slotscope run --no-such-option\n```",
        "Try `slotscope run no-such-scenario`.",
        "Try `slotscope no-such-command`.",
    ] {
        assert_eq!(count(bad), 1, "{bad}");
    }
    assert_eq!(count("In a clone:\n<!-- needs: a clone -->\n```sh\nls\n```"), 0);
    assert_eq!(count("Try `slotscope run`, `slotscope run FILE` or `slotscope run sandbox`."), 0);
}
