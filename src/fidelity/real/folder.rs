//! Writes the folder of a defect: its scenario, a script that repeats it on real servers, and a report.

use std::{fs, path::Path, sync::atomic::AtomicBool};

use super::{script, servers::Program};
use crate::check::Invariant;
use crate::files::write_whole;
use crate::lab::hunt::report;
use crate::scenario::{self, Scenario};

/// Writes the folder, and runs its script `trials` times with each server in `programs`. Returns whether the script repeats
/// all steps.
pub(crate) fn write(
    folder: &Path,
    s: &Scenario,
    broken: &[&'static Invariant],
    programs: &[Program],
    trials: u64,
    stop: &AtomicBool,
) -> Result<bool, String> {
    fs::create_dir_all(folder).map_err(|e| format!("{}: {e}", folder.display()))?;
    let write = |name: &str, text: &str| write_whole(&folder.join(name), text.as_bytes());
    write("scenario.toml", &scenario::write(s)?)?;
    let ports: Vec<u16> = (21_001..).take(s.plan.nodes.len()).collect();
    let script = script::script(s, &s.title, broken[0], &ports);
    write("reproduce.sh", &script.text)?;
    let mut page = report::markdown(s, broken, report::RUNS);
    page += "\n## Repeat it\n\n- `slotscope run scenario.toml` repeats the simulated run.\n\
             - `sh reproduce.sh PATH-OF-SERVER` repeats it on real servers.\n";
    for what in &script.left_out {
        page += &format!("- The script leaves this out: {}\n", report::plain(what));
    }
    // Write the report before the trials, so that it exists even if a server does not work.
    write("report.md", &page)?;
    for program in programs {
        page += &match script::repeat(s, broken[0], &program.path, trials, stop) {
            Ok(shown) => format!("- {program}: the defect occurred in {shown} of {trials} trials.\n"),
            Err(e) => format!("- {program}: {}\n", report::plain(&e)),
        };
        write("report.md", &page)?;
    }
    Ok(script.left_out.is_empty())
}
