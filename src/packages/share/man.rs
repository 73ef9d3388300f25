//! Man pages: one for the program and one per command.

use std::io;

use clap::{Arg, Command};
use clap_mangen::Man;
use clap_mangen::roff::{Roff, bold, roman};

/// Sections for all commands: exit codes, files, colours, language.
const PROGRAM: &str = include_str!("../../../book/src/reference/program.md");

/// Returns file names and texts. `date` is the release date.
pub fn pages(date: &str) -> io::Result<Vec<(String, String)>> {
    let mut program = slotscope::internal::command().disable_help_subcommand(true);
    program.build();
    let mut pages = Vec::new();
    add(&mut pages, &program, None, date)?;
    Ok(pages)
}

/// Adds the page of a command and of its subcommands.
fn add(
    pages: &mut Vec<(String, String)>,
    of: &Command,
    above: Option<&str>,
    date: &str,
) -> io::Result<()> {
    let usage = of.clone().render_usage().to_string();
    let usage: Vec<&str> = usage.trim_start_matches("Usage:").lines().map(str::trim).collect();
    let command = of
        .clone()
        .override_usage(usage.join("\n"))
        .subcommand_help_heading("COMMANDS")
        // clap_mangen prints no description for an option that `-h` hides.
        .mut_args(|arg| inline_possible_values(arg.hide_short_help(false)));
    let version =
        format!("slotscope {}", slotscope::internal::command().get_version().unwrap_or_default());
    let man = Man::new(command).date(date).source(version).manual("Slotscope");
    let mut text = Vec::new();
    man.render_title(&mut text)?;
    text.extend(b".nh\n.ad l\n"); // no hyphens that are not in the words, no wide gaps
    man.render_name_section(&mut text)?;
    man.render_synopsis_section(&mut text)?;
    if of.get_long_about().is_some() {
        man.render_description_section(&mut text)?;
    }
    man.render_options_section(&mut text)?;
    if of.has_subcommands() {
        man.render_subcommands_section(&mut text)?;
    }
    let mut more = Roff::new();
    more.control("SH", ["EXAMPLES"]);
    let examples = of.get_before_help().map(ToString::to_string).unwrap_or_default();
    let lines = Vec::from_iter(examples.lines().skip(1).map(|line| line.trim_matches([' ', '#'])));
    for [purpose, command] in lines.as_chunks().0 {
        row(&mut more, command, purpose);
    }
    match above {
        None => sections(&mut more, PROGRAM),
        Some(above) => {
            more.control("SH", ["SEE ALSO"]);
            more.text([bold(above), roman("(1)")]);
        }
    }
    more.to_writer(&mut text)?;
    pages.push((man.get_filename(), code_in_bold(&String::from_utf8_lossy(&text))));
    let name = of.get_display_name().unwrap_or_else(|| of.get_name());
    for below in of.get_subcommands() {
        add(pages, below, Some(name), date)?;
    }
    Ok(())
}

/// Possible values go into the sentence instead of a separate list.
fn inline_possible_values(arg: Arg) -> Arg {
    if arg.get_id() == "help" {
        return arg.help("Print help").long_help("Print help");
    }
    let values = arg.get_possible_values();
    let values: Vec<&str> =
        values.iter().filter(|v| !v.is_hide_set()).map(|v| v.get_name()).collect();
    let is_empty = arg.get_default_values().iter().all(|value| value.is_empty());
    let arg = arg.hide_default_value(is_empty);
    if values.is_empty() || !arg.get_action().takes_values() {
        return arg;
    }
    let help =
        arg.get_long_help().or(arg.get_help()).map(|help| format!("{help}: ")).unwrap_or_default();
    arg.long_help(help + &values.join(", ")).hide_possible_values(true)
}

fn row(page: &mut Roff, word: &str, what: &str) {
    page.control("TP", []);
    page.text([bold(word.replace('`', ""))]);
    page.text([roman(what)]);
}

/// Converts a page of the book: paragraphs, lists and two-column tables.
fn sections(page: &mut Roff, markdown: &str) {
    for block in markdown.split("\n\n").skip_while(|block| !block.starts_with("## ")) {
        if let Some(title) = block.strip_prefix("## ") {
            page.control("SH", [&title.to_uppercase()[..]]);
        } else if block.starts_with("| ") {
            let rows = block
                .lines()
                .skip(2)
                .filter_map(|line| line.trim_matches(['|', ' ']).split_once(" | "));
            for (word, what) in rows {
                row(page, word, what);
            }
        } else {
            page.control("PP", []);
            for line in block.lines() {
                let item = line.strip_prefix("- ");
                if item.is_some() {
                    page.control("IP", ["\\(bu", "2"]);
                }
                page.text([roman(item.unwrap_or(line).trim())]);
            }
        }
    }
}

/// Sets the words in backticks in bold.
fn code_in_bold(page: &str) -> String {
    let line = |line: &str| {
        let parts = line.split('`').enumerate();
        parts
            .map(|(i, part)| if i % 2 == 1 { format!("\\fB{part}\\fR") } else { part.into() })
            .collect::<String>()
    };
    page.split_inclusive('\n').map(line).collect()
}
