//! Shell completions. A scenario argument completes to files and to the names of built-in
//! scenarios.

use std::collections::BTreeSet;

use clap::Command;
use clap::builder::PossibleValuesParser;
use clap_complete::{Generator, Shell, generate};

/// The name of the scenario argument in every command.
const SCENARIO: &str = "file";

/// Returns the names of the built-in scenarios. `clap` needs them to live as long as the program.
fn names() -> BTreeSet<&'static str> {
    let name =
        |path: String| path.leak().rsplit('/').next().map(|file| file.trim_end_matches(".toml"));
    slotscope::scenario::library::paths().filter_map(name).collect()
}

fn takes_scenario(command: &Command) -> bool {
    command.get_positionals().any(|a| a.get_id() == SCENARIO)
}

/// Returns the command line without hidden commands.
fn program() -> Command {
    let all = slotscope::cli::command();
    let visible = all.get_subcommands().filter(|command| !command.is_hide_set()).cloned();
    Command::new("slotscope").version("").args(all.get_arguments().cloned()).subcommands(visible)
}

/// Adds the names of the scenarios to a command and its subcommands.
fn with_names(command: Command) -> Command {
    let command = command.mut_subcommands(with_names);
    if !takes_scenario(&command) {
        return command;
    }
    command.mut_arg(SCENARIO, |file| file.value_parser(PossibleValuesParser::new(names())))
}

fn script(shell: impl Generator) -> String {
    let mut program = program().mut_subcommands(with_names);
    let mut text = Vec::new();
    generate(shell, &mut program, "slotscope", &mut text);
    String::from_utf8(text).expect("a script is text")
}

/// bash offers files if no name matches.
pub fn bash() -> String {
    script(Shell::Bash)
}

/// A list of values excludes files here, so a function that offers both replaces it.
pub fn zsh() -> String {
    let names = names().into_iter().collect::<Vec<_>>().join(" ");
    let text = script(Shell::Zsh);
    let (head, body) = text.split_once("\n_slotscope() {").expect("the function of the program");
    let list = format!(":({names})'");
    assert!(body.contains(&list), "the format of clap_complete's zsh script has changed");
    let body = body.replace(&list, ":_slotscope_scenarios'");
    format!(
        "{head}\n_slotscope_scenarios() {{\n    _alternative 'names:scenario:({names})' \
         'files:file:_files'\n}}\n\n_slotscope() {{{body}"
    )
}

/// `clap_complete` does not write values of positional arguments for fish.
pub fn fish() -> String {
    let program = program();
    let commands: Vec<&str> =
        program.get_subcommands().filter(|c| takes_scenario(c)).map(Command::get_name).collect();
    let names = names().into_iter().collect::<Vec<_>>().join(" ");
    let text = script(Shell::Fish);
    assert!(
        text.contains("function __fish_slotscope_using_subcommand"),
        "the format of clap_complete's fish script has changed"
    );
    let commands = commands.join(" ");
    format!(
        "{text}complete -c slotscope -n \"__fish_slotscope_using_subcommand {commands}\" -a \
         \"{names}\" -d scenario\n"
    )
}
