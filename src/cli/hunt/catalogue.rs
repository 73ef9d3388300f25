//! `slotscope hunt --checks`.

use engine::base::tr;
use engine::check::invariant::{INVARIANTS, Kind};
use support::{Column, Report, Table, Tone};
use verify::FAULTS;

/// Lists the invariants, the rare events and the kinds of faults.
pub(super) fn describe(report: &mut Report) {
    let columns = || [Column::fixed(""), Column::left(""), Column::left("")];
    let count = INVARIANTS.iter().filter(|i| i.kind != Kind::Sometimes).count();
    report.answer(
        Tone::Strong,
        tr!(
            "hunt checks {count} invariants and can inject {} kinds of faults.",
            "hunt 检查 {count} 个不变量，可以注入 {} 种故障。",
            FAULTS.len()
        ),
    );
    for (kind, heading) in [
        (Kind::Always, tr!("Invariants at all times (--check)", "始终成立的不变量（--check）")),
        (
            Kind::Eventually,
            tr!("Invariants after the faults (--check)", "故障之后的不变量（--check）"),
        ),
        (Kind::Sometimes, tr!("Rare events that are counted", "会被计数的罕见事件")),
    ] {
        let mut table = Table::new(columns());
        for invariant in INVARIANTS.iter().filter(|i| i.kind == kind) {
            table.row([kind.name(), invariant.name, invariant.meaning().get()]);
        }
        report.heading(heading);
        report.table(table);
    }
    let mut table = Table::new(columns());
    for fault in FAULTS {
        table.row(["fault", fault.name, fault.description()]);
    }
    report.heading(tr!("Faults (--faults)", "故障（--faults）"));
    report.table(table);
}
