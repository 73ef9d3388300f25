//! Writes the folder for a defect: its scenario, a script that reproduces it on real servers, and a
//! report.

use std::sync::{Arc, atomic::AtomicBool};
use std::{fs, path::Path};

use super::script::{self, ShellScript};
use crate::hunt::report::{self, BugReport};
use crate::hunt::results::Written;
use crate::servers::processes::Program;
use engine::base::Error;
use engine::check::Invariant;
use engine::real_server::Executable;
use scenario::Scenario;
use support::{free_name, has_contents, path_error, printable, replace_file};

const SCENARIO: &str = "scenario.toml";
const SCRIPT: &str = "reproduce.sh";
const PAGE: &str = "report.md";
/// The ports in a saved script begin here.
const FIRST_PORT: u16 = 21_001;
/// The files that [`write`](fn@write) makes.
pub const FILES: [&str; 3] = [SCENARIO, SCRIPT, PAGE];

/// The real servers that a defect is repeated on.
pub struct Witnesses {
    /// The programs that run its scenario in virtual time.
    pub in_virtual_time: Vec<Arc<Executable>>,
    /// The programs that run its script on the wall clock, `trials` times each.
    pub by_script: Vec<Program>,
    pub trials: u64,
}

/// Returns a name for a report's folder in `dir`. It gets a number if the folder has the report on
/// another scenario, or on one that the user has edited.
pub(crate) fn name_for(scenario: &Scenario, dir: &Path, name: &str) -> Result<String, Error> {
    let text = scenario::write(&scenario.on_the_model())?;
    Ok(free_name(name, |name| {
        let folder = dir.join(name);
        has_contents(&folder.join(SCENARIO), &text)
            || FILES.iter().all(|file| !folder.join(file).exists())
    }))
}

/// Writes the [`FILES`] for a scenario that violates the `broken` invariants, and adds to the
/// report what the witnesses show.
pub fn write(
    folder: &Path,
    scenario: &Scenario,
    broken: &[&'static Invariant],
    witnesses: &Witnesses,
    stop: &AtomicBool,
) -> Result<Written, Error> {
    let Witnesses { in_virtual_time, by_script, trials } = witnesses;
    fs::create_dir_all(folder).map_err(|e| path_error(folder, &e))?;
    report::remove_leftovers(folder);
    let write = |name: &str, text: &str| replace_file(&folder.join(name), text.as_bytes());
    write(SCENARIO, &scenario::write(&scenario.on_the_model())?)?;
    let ports: Vec<u16> = (FIRST_PORT..).take(scenario.plan.nodes.len()).collect();
    let script = script::script(scenario, broken, &ports);
    write(SCRIPT, &script.text)?;
    let BugReport { summary: mut page, details, mut is_confirmed } =
        report::markdown(scenario, broken, in_virtual_time, report::RUNS);
    page += &script_section(&script);
    // Write the report before the trials, so that it exists even if a server does not work.
    write(PAGE, &format!("{page}{details}"))?;
    // Without all its steps, the script would say nothing about the defect.
    let is_repeatable = script.left_out.is_empty();
    let by_script = if is_repeatable { &by_script[..] } else { &[] };
    for program in by_script {
        page += &match script::run_on_server(scenario, broken, &program.path, *trials, stop) {
            Ok(shown) => {
                is_confirmed |= !shown.is_empty();
                format!("\n**{program}: {} of {trials} trials**{}\n", shown.len(), evidence(&shown))
            }
            Err(e) => format!("\n**{program}:** {}\n", report::escape_markdown(&e.to_string())),
        };
        write(PAGE, &format!("{page}{details}"))?;
    }
    Ok(Written { is_repeatable, is_confirmed })
}

/// Returns the part of the report that introduces the script.
fn script_section(script: &ShellScript) -> String {
    let mut section = format!(
        "\n## Without Slotscope\n\n`sh reproduce.sh PATH-OF-SERVER` starts real servers on loopback \
         and repeats the steps. [reproduce.sh](reproduce.sh) contains their configuration, \
         needs only redis-cli, and ends with 0 if the defect occurs.\n\
         {} It has the steps of [scenario.toml](scenario.toml).\n",
        script.criterion
    );
    for what in &script.left_out {
        section += &format!("\nThe script leaves this out: {}\n", report::escape_markdown(what));
    }
    section
}

/// Returns the end of the sentence on how many trials reproduced the defect, followed by their lost
/// write counts and the first trial's output.
fn evidence(outputs: &[String]) -> String {
    let Some(first) = outputs.first() else { return " showed the defect.".into() };
    let counts = Vec::from_iter(outputs.iter().filter_map(|output| lost_writes_in(output)));
    let mut lost = String::new();
    if counts.iter().any(|&count| count != "0") {
        lost = format!(" Acknowledged writes lost in each: {}.", counts.join(", "));
    }
    let lines = first.lines().skip_while(|line| !line.starts_with(script::LOGS_LABEL)).skip(1);
    let lines: String = lines.map(|line| format!("\n    {}", printable(line))).collect();
    format!(" showed the defect.{lost} The first one, on other ports, printed:\n{lines}")
}

/// Returns the number of lost writes that a script has printed.
fn lost_writes_in(output: &str) -> Option<&str> {
    let (_, rest) = output.split_once(script::LOST_LABEL)?;
    rest.split(' ').next()
}
