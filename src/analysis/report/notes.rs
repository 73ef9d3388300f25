//! What reports say about the scenario itself: its title, its versions and its unused settings.

use crate::explain::causes::describe_misses;
use engine::base::tr;
use engine::world::World;
use scenario::{Scenario, version_names};
use support::{Report, counted, printable};

/// The number of notes in a report without `-v`.
const MAX_NOTES: usize = 3;

/// Returns the scenario's title with its versions and the seed.
pub fn title(scenario: &Scenario, seed: u64) -> String {
    let title = scenario.localized_title();
    tr!("{title} ({}, seed {seed})", "{title}（{}，种子 {seed}）", version_names(&scenario.plan))
}

/// Adds the notes about the scenario, such as directives without effect.
pub(super) fn add_notes(report: &mut Report, scenario: &Scenario) {
    let notes = &scenario.notes;
    let most = if report.is_verbose() { notes.len() } else { MAX_NOTES };
    for note in notes.iter().take(most) {
        report.note(note);
    }
    if notes.len() > most {
        let others = counted(notes.len() - most, "more note", "条注意事项");
        report.aside(tr!("{others}: -v", "另有 {others}：-v"));
    }
}

pub(super) fn add_misses(report: &mut Report, w: &World) {
    if let Some(text) = describe_misses(w) {
        report.note(text);
    }
}

/// Adds what the log says about the first real server that has ended against the plan.
pub(super) fn add_mishaps(report: &mut Report, w: &World) {
    let Some(mishap) = w.mishaps.first().filter(|mishap| !mishap.log.is_empty()) else { return };
    let node = w.names.host_name(mishap.host);
    report.heading(tr!(
        "From the log of {node} (all of it: --log DIR):",
        "{node} 的日志摘录（完整日志：--log DIR）："
    ));
    for line in &mishap.log {
        report.item(printable(line));
    }
    report.blank();
}
