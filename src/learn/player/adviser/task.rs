//! The steps of a remedy as lines for the console, and as waits.

use analysis::{Condition, Directory, Remedy, RemedyStep, describe_wait};
use engine::base::{Dur, SimTime, tr};
use engine::trace::HostId;
use engine::world::{World, plan::Action};
use scenario::steps;

#[derive(Clone, Debug)]
pub(super) enum PlanTask {
    Type {
        action: Action,
        shown: String,
    },
    Wait(Condition),
    /// A wait during which the line before it has to be repeated.
    Repeat(Condition),
    Sleep(Dur),
}

/// Returns the tasks of a remedy that begins in this world.
pub(super) fn tasks_of(remedy: &Remedy, world: &World) -> Vec<PlanTask> {
    let mut tasks = Vec::new();
    for step in &remedy.steps {
        match step {
            RemedyStep::Wait(condition) => tasks.push(PlanTask::Wait(condition.clone())),
            RemedyStep::Sleep(time) => tasks.push(PlanTask::Sleep(*time)),
            RemedyStep::Retry(command, heirs) => {
                tasks.extend(tasks_of(&Remedy { steps: vec![RemedyStep::clone(command)] }, world));
                tasks.push(PlanTask::Repeat(Condition::IsMaster(heirs.clone())));
            }
            _ => {
                for action in actions(step, world) {
                    tasks.push(PlanTask::Type { shown: line(&action), action });
                }
            }
        }
    }
    tasks
}

/// Returns the actions of a step, in forms that the console accepts.
fn actions(step: &RemedyStep, world: &World) -> Vec<Action> {
    let mut actions = Vec::new();
    for action in step.actions(world) {
        match action {
            Action::Heal { .. } if world.net.cuts.is_empty() => {}
            Action::Slow { extra, .. } => {
                for host in slow_hosts(world) {
                    let from = vec![world.names.host_name(host).to_string()];
                    actions.push(Action::Slow { from, to: Vec::new(), extra });
                }
            }
            _ => actions.push(action),
        }
    }
    actions
}

/// Returns few hosts such that every slow link has one of them at an end.
fn slow_hosts(world: &World) -> Vec<HostId> {
    let mut links: Vec<[HostId; 2]> = world.net.slow.keys().map(|&(a, b)| [a, b]).collect();
    let mut hosts = Vec::new();
    while let Some(&[a, b]) = links.first() {
        let count = |host: &HostId| links.iter().filter(|link| link.contains(host)).count();
        let host = if count(&a) >= count(&b) { a } else { b };
        links.retain(|link| !link.contains(&host));
        hosts.push(host);
    }
    hosts
}

fn line(action: &Action) -> String {
    steps::with_names(&steps::line(action))
}

impl PlanTask {
    /// Returns the line to type. `None` for a wait.
    pub fn line(&self) -> Option<&str> {
        match self {
            PlanTask::Type { shown, .. } => Some(shown),
            PlanTask::Wait(_) | PlanTask::Repeat(_) | PlanTask::Sleep(_) => None,
        }
    }

    pub fn is_done_by(&self, typed: &Action) -> bool {
        let PlanTask::Type { action, .. } = self else { return false };
        line(action).eq_ignore_ascii_case(&line(typed))
    }

    /// Returns whether this is a wait that began at `since`, and has ended.
    pub fn is_over(&self, world: &World, since: SimTime) -> bool {
        match self {
            PlanTask::Type { .. } => false,
            PlanTask::Wait(condition) | PlanTask::Repeat(condition) => condition.holds_in(world),
            PlanTask::Sleep(time) => world.now() >= since + *time,
        }
    }

    pub fn describe(&self, directory: &Directory) -> String {
        match self {
            PlanTask::Type { shown, .. } => shown.clone(),
            PlanTask::Wait(condition) => describe_wait(condition, directory),
            PlanTask::Repeat(condition) => {
                let wait = describe_wait(condition, directory);
                tr!("repeat that if it is refused, and {wait}", "如果被拒绝就再试，并{wait}")
            }
            PlanTask::Sleep(time) => tr!("wait for {}", "等待 {}", time.rounded()),
        }
    }
}
