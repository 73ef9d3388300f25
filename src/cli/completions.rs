//! Shell completions. A scenario argument completes to files and to the names of built-in
//! scenarios.

use std::collections::BTreeSet;

use clap::Command;
use clap::builder::PossibleValuesParser;
use clap_complete::{Generator, aot, generate};

use super::guess::scenario_argument;

#[derive(Clone, Copy, clap::ValueEnum)]
pub(super) enum Shell {
    Bash,
    Zsh,
    Fish,
}

impl Shell {
    pub fn script(self) -> String {
        match self {
            // bash offers files if no name matches.
            Shell::Bash => script(aot::Bash),
            Shell::Zsh => zsh(),
            Shell::Fish => fish(),
        }
    }
}

fn names() -> Vec<String> {
    Vec::from_iter(BTreeSet::from_iter(library::short_names(library::paths())))
}

/// Returns the names of the lessons without their numbers, such as `hash-tags`.
fn lessons() -> Vec<String> {
    let names = library::names_in("lessons");
    names.iter().filter_map(|name| Some(name.split_once('-')?.1.into())).collect()
}

/// Adds the names of the scenarios to a command and its subcommands.
fn with_names(command: Command) -> Command {
    let command = command.mut_subcommands(with_names);
    if command.get_name() == "learn" {
        return command
            .mut_arg("lesson", |it| it.value_parser(PossibleValuesParser::new(lessons())));
    }
    let Some(id) = scenario_argument(&command).map(String::from) else { return command };
    command.mut_arg(id, |file| file.value_parser(PossibleValuesParser::new(names())))
}

fn script(shell: impl Generator) -> String {
    let mut program = super::command().mut_subcommands(with_names);
    let mut text = Vec::new();
    generate(shell, &mut program, "slotscope", &mut text);
    String::from_utf8(text).expect("a script is text")
}

/// A list of values excludes files here, so a function that offers both replaces it.
fn zsh() -> String {
    let names = names().join(" ");
    let text = script(aot::Zsh);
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
fn fish() -> String {
    let program = super::command();
    let commands = program.get_subcommands().filter(|it| scenario_argument(it).is_some());
    let commands = Vec::from_iter(commands.map(Command::get_name));
    let names = names().join(" ");
    let text = script(aot::Fish);
    assert!(
        text.contains("function __fish_slotscope_using_subcommand"),
        "the format of clap_complete's fish script has changed"
    );
    let commands = commands.join(" ");
    format!(
        "{text}complete -c slotscope -n \"__fish_slotscope_using_subcommand {commands}\" -a \
         \"{names}\" -d scenario\n\
         complete -c slotscope -n \"__fish_slotscope_using_subcommand learn\" -a \"{}\" -d lesson\n",
        lessons().join(" ")
    )
}
