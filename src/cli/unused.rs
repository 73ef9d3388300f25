//! Warns of options that have no effect beside the others on the command line, or hardly the
//! one that was meant.
//!
//! They are not refused, because scripts pass them. Some rows repeat a `requires`, which clap does
//! not enforce if the required option conflicts with one that is given.

use clap::parser::ValueSource;
use clap::{Arg, ArgMatches, Command};

use super::output;
use engine::base::tr;

/// Each row has a command, some of its options, and others of which they need at least one.
const NEEDS: &[(&str, &str, &str)] = &[
    ("play", "at size keys", "picture"),
    ("learn", "at size keys", "picture"),
    ("lessons", "strict", "check"),
    ("lessons", "screen", "svg"),
    ("lessons", "size", "screens svg"),
    ("explain", "log", "server"),
    ("explain", "verify", "report"),
    ("explain", "trials", "verify"),
    ("export", "at view as node do then keys size", "svg cast animation"),
    ("export", "then", "do"),
    ("export", "seed", "html site svg cast animation"),
    ("new", "service", "from"),
    ("lab", "log", "server"),
    ("hunt", "trials", "verify"),
    ("slot", "by threshold top threads", "keys"),
    ("verify", "only table", "all"),
    ("verify", "report", "compare"),
    ("verify", "resume", "out"),
    ("serve", "while-used", "programs"),
];

/// Each row has a command, some of its options, and one with which they have no effect.
const UNUSED_WITH: &[(&str, &str, &str)] = &[
    ("explain", "budget no-plan", "report"),
    ("explain", "budget no-plan threads", "server"),
    ("scenarios", "save", "schema"),
    ("hunt", ALL, "checks"),
    ("what-if", "hosts node-timeout trials single show gate save version format", "collect"),
    ("what-if", "show", "format json"),
    ("what-if", "show", "quiet"),
    ("ingest", "brief", "format json"),
    ("slot", "by threshold top threads", "format csv"),
    ("serve", ALL, "install-shims"),
];

const ALL: &str = "*";

pub(super) fn warn(subcommand: &str, found: &ArgMatches) {
    let mut program = super::command();
    program.build();
    let Some(command) = program.find_subcommand(subcommand) else { return };
    let line = CommandLine { command, found };
    let mut warned = Vec::new();
    for (option, reason) in line.unused_options() {
        if !warned.contains(&option) {
            output::warn(reason);
            warned.push(option);
        }
    }
}

pub(super) fn has_any(command: &Command, found: &ArgMatches) -> bool {
    !CommandLine { command, found }.unused_options().is_empty()
}

/// A subcommand, and the options that it was given.
struct CommandLine<'a> {
    command: &'a Command,
    found: &'a ArgMatches,
}

impl<'a> CommandLine<'a> {
    fn unused_options(&self) -> Vec<(&'a str, String)> {
        let mut unused = Vec::new();
        for &(name, options, other) in UNUSED_WITH {
            if name != self.command.get_name() || !self.has(other) {
                continue;
            }
            for option in self.given(options).into_iter().filter(|&option| option != other) {
                let reason = tr!(
                    "--{option} has no effect with --{other}",
                    "使用 --{other} 时，--{option} 不起作用"
                );
                unused.push((option, reason));
            }
        }
        for &(name, options, needed) in NEEDS {
            if name != self.command.get_name() || !self.given(needed).is_empty() {
                continue;
            }
            let needed = needed.replace(' ', &tr!(" or --", " 或 --"));
            for option in self.given(options) {
                let reason = tr!(
                    "--{option} has no effect without --{needed}",
                    "没有 --{needed} 时，--{option} 不起作用"
                );
                unused.push((option, reason));
            }
        }
        unused
    }

    /// Returns those of the named options that are on the command line.
    fn given(&self, names: &str) -> Vec<&'a str> {
        let mut given = Vec::new();
        for arg in self.command.get_arguments() {
            let Some(name) = arg.get_long() else { continue };
            let is_named = if names == ALL {
                !arg.is_global_set()
            } else {
                names.split(' ').any(|it| it == name)
            };
            if is_named && self.is_given(arg) {
                given.push(name);
            }
        }
        given
    }

    fn is_given(&self, arg: &Arg) -> bool {
        self.found.value_source(arg.get_id().as_str()) == Some(ValueSource::CommandLine)
    }

    /// `option` is a name such as `quiet`, or a name and a value such as `format json`.
    fn has(&self, option: &str) -> bool {
        match option.split_once(' ') {
            Some((name, value)) => {
                self.found.get_raw(name).is_some_and(|mut all| all.any(|it| it == value))
            }
            None => !self.given(option).is_empty(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_tables_name_only_options_that_exist() {
        let mut program = crate::cli::command();
        program.build();
        for (name, options, others) in NEEDS.iter().chain(UNUSED_WITH) {
            let command = program.find_subcommand(name).expect(name);
            for word in options.split(' ').chain(others.split(' ')) {
                let is_option = command.get_arguments().any(|arg| arg.get_long() == Some(word));
                assert!(is_option || [ALL, "json", "csv"].contains(&word), "{name} --{word}");
            }
        }
    }
}
