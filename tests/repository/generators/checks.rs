//! The page on faults and invariants.

use engine::check::invariant::{INVARIANTS, Invariant};
use verify::{FAULTS, Fault};

pub fn reference_markdown() -> String {
    let mut out = String::from(
        "# Faults and invariants\n\n`slotscope hunt` injects random faults, heals them, and then \
         verifies the checks below. Each seed gives\ndifferent faults. All other commands verify \
         the checks of the kinds `always` and `eventually` too, except for `no-crashes`, \
         `commands-succeed` and `no-lost-time`. A scenario\nwith `breaks = [...]` \
         demonstrates a known bug, and may name these three, too. \
         Checks of the kind `sometimes` never fail. They show which \
         rare\nsituations the seeds have reached.\n\n## Checks\n\n| check | must hold | meaning \
         |\n| --- | --- | --- |\n",
    );
    for Invariant { name, kind, doc, .. } in INVARIANTS {
        out += &format!("| `{name}` | {} | {doc} |\n", kind.name());
    }
    out += "\n## Faults\n\nAn odd seed uses about half of the kinds that suit the deployment, \
            but no story. An even seed has one or two stories.\n\n";
    out += "| fault | effect |\n| --- | --- |\n";
    for Fault { name, doc, .. } in FAULTS {
        out += &format!("| `{name}` | {doc} |\n");
    }
    out
}
