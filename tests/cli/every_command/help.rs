//! The help of the program and of its commands.

use crate::support::program::{output, program};

#[test]
fn help_lists_each_command_in_one_line() {
    let help = output(program(["--help"]).env_remove("COLUMNS")).out;
    let commands = help.split_once("Options:").expect("options").0;
    assert!(!commands.contains("\n   "), "a description is wrapped:\n{help}");
    assert!(help.contains("Real clients:\n  serve ") && !help.contains("  shot "), "{help}");
}

#[test]
fn a_help_has_no_empty_default_and_compares_servers_only_where_it_can() {
    for command in ["play", "export", "run", "explain", "serve", "lab budget", "lab", "hunt"] {
        let help = output(program(command.split(' ')).arg("--help"));
        help.lacks(&["[default: ]"]);
        let server = help.out.lines().find(|line| line.trim_start().starts_with("--server"));
        let compares = server.is_some_and(|line| line.contains("compared"));
        assert_eq!(compares, ["lab", "hunt"].contains(&command), "{command}: {server:?}");
    }
}
