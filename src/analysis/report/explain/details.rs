//! The details of a failover that are the same in a cluster and with sentinels.

use crate::explain::recap::Recap;
use support::{Column, Report, Table};

/// The number of failovers up to which `-v` explains each one.
pub(super) const MAX_IN_DETAIL: usize = 20;

/// Adds all phases of a failover, each with what determined its length.
pub(super) fn add_reasons(report: &mut Report, recap: &Recap) {
    let mut table = Table::new([Column::left(""), Column::right(""), Column::left("")]);
    for time in recap.milestones.phases() {
        let reason = recap.reasons.get(&time.phase).cloned().or_else(|| recap.phase_note(time));
        table.row([
            time.phase.name().to_string(),
            time.length().readable(),
            reason.unwrap_or_default(),
        ]);
    }
    report.blank();
    report.table(table);
}

/// Adds the unusual circumstances of a failover.
pub(super) fn add_mechanisms(report: &mut Report, sentences: &[String]) {
    for sentence in sentences {
        report.blank();
        report.text(sentence);
    }
}
