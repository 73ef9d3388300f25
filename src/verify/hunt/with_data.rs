//! Random scenarios in which data and disks matter, for the comparison with real servers.

use std::path::Path;
use std::sync::Arc;

use super::{Hunt, WINDOW};
use engine::base::{Dur, Error, Rng};
use engine::redis::rules::Version;
use engine::world::plan::{Action, Step};
use scenario::{Directives, Scenario, Setting};
use support::Order as _;

const DEPLOYMENTS: [&str; 2] = ["hunt/cluster", "hunt/sentinel"];
const SIZES: [&str; 3] = ["data.size=20mb", "data.size=100mb", "data.size=400mb"];
const PERSISTENCE: [&str; 3] = ["appendonly=no", "appendonly=yes", "save=5 1"];
const LONGEST_FAULT: Dur = Dur::secs(10);

/// Returns a deployment with declared data, the faults of `hunt`, and a stop or a disk fault.
pub(crate) fn scenario(seed: u64, version: Version) -> Result<Scenario, Error> {
    let mut rng = Rng::named(seed, "with data");
    let mut choose = |options: &[&'static str]| options[rng.below(options.len() as u32) as usize];
    let deployment = choose(&DEPLOYMENTS);
    let mut settings = Vec::new();
    for text in [choose(&SIZES), choose(&PERSISTENCE)] {
        settings.push(text.parse::<Setting>()?);
    }
    let mut base = Scenario::load_with(Path::new(deployment), &settings, Directives::Known)?;
    Arc::make_mut(&mut base.plan).set_version(version);
    let mut scenario = Hunt::new(&base, &[])?.scenario(seed);

    let plan = Arc::make_mut(&mut scenario.plan);
    let servers = Vec::from_iter(plan.nodes.iter().filter(|node| node.sentinel.is_none()));
    let name = &servers[rng.below(servers.len() as u32) as usize].name;
    let begin = Dur::ms(rng.below64(WINDOW.as_ms() / 2));
    let end = begin + Dur::ms(rng.below64(LONGEST_FAULT.as_ms()));
    let DiskFault { fault, repair } = DiskFault::draw(name, &mut rng);
    plan.steps.extend([Step::new(begin, fault), Step::new(end, repair)]);
    plan.steps.order_by_key(|step| step.at);
    scenario.script.end = scenario.script.end.max(end + plan.recovery_time());
    Ok(scenario)
}

/// A fault after which the contents or the speed of a disk matter, and the action that ends it.
struct DiskFault {
    fault: Action,
    repair: Action,
}

impl DiskFault {
    fn draw(name: &str, rng: &mut Rng) -> DiskFault {
        let node = || name.to_string();
        match rng.below(4) {
            0 => DiskFault {
                fault: Action::DiskFull { node: node(), full: true },
                repair: Action::DiskFull { node: node(), full: false },
            },
            1 => DiskFault {
                fault: Action::SlowDisk { node: node(), extra: Dur::ms(300) },
                repair: Action::SlowDisk { node: node(), extra: Dur::ZERO },
            },
            2 => DiskFault {
                fault: Action::Crash { node: node() },
                repair: Action::Start { node: node(), wipe: false },
            },
            _ => DiskFault {
                fault: Action::Terminate { node: node() },
                repair: Action::Restart { node: node(), wipe: false },
            },
        }
    }
}
