//! Prints what is wrong with the deployment now. This comes before the report on the survey.

use std::io::Write as _;

use super::WhatIfArgs;
use super::present::CurrentState;
use super::repair::add_script_hint;
use crate::cli::options::Format;
use crate::cli::output;
use engine::base::Error;
use support::Report;

/// Prints the facts about any trouble.
pub(super) fn show_facts(present: &CurrentState, args: &WhatIfArgs) -> Result<(), Error> {
    let (Some(trouble), Format::Text) = (&present.trouble, args.format) else { return Ok(()) };
    let mut report = output::report();
    trouble.add_facts(&mut report);
    output::show(&report)
}

/// Prints the result of the rehearsals.
pub(super) fn show_outlook(present: &CurrentState, args: &WhatIfArgs) -> Result<(), Error> {
    let (Some(trouble), Format::Text) = (&present.trouble, args.format) else { return Ok(()) };
    let mut report = output::report();
    let shows_steps = args.shows_steps() && !report.is_quiet();
    trouble.add_outlook(&mut report, shows_steps);
    if shows_steps && !trouble.script().is_empty() {
        add_script_hint(&mut report, args);
    }
    show_next(present, &report)
}

/// Prints a report, after an empty line if the trouble has been printed.
pub(super) fn show_next(present: &CurrentState, report: &Report) -> Result<(), Error> {
    if present.has_trouble() && !report.is_quiet() && !report.is_empty() {
        output::print(|out| writeln!(out))?;
    }
    output::show(report)
}
