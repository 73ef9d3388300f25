//! Rehearsed advice for one moment of a run, in the terminal and on the page.
//!
//! An [`AdviceQuestion`] is rehearsed once, which gives a [`Consultation`]. That follows the run,
//! ticks off the steps of its plan, and expires when the user rewinds or does something else.
//! `task` has the steps in the console's terms, and `sheet` has the words.

mod sheet;
mod task;

use std::sync::Arc;

use analysis::Standing;
use scenario::{checks, steps};

pub(crate) use sheet::{SheetEntry, SheetPart};

use self::task::PlanTask;
use super::coach::WatchedRun;
use super::transcript::{CommandStatus, exchanges};
use analysis::{Advice, Case, Diagnosis, Directory, RETRY, Stall, advise};
use engine::base::{Dur, Localized, SimTime, localized};
use engine::check::Book;
use engine::rerun::Workers;
use engine::service::Availability;
use engine::trace::Level;
use engine::world::plan::{Action, Plan};
use engine::world::{World, time_travel::Timeline};

/// The console's command that asks for advice.
pub(crate) const VERB: &str = "advise";
pub(crate) const REHEARSING: Localized = localized("Trying remedies…", "正在演练各种办法……");
const NOT_IN_LESSON: Localized = localized(
    "There is no advice in a lesson, because it would give away the answers.",
    "课程里不提供建议，以免泄露答案。",
);

/// The largest deployment that gets advice without a request, in nodes.
const MAX_NODES_UNASKED: usize = 12;
/// The time for an election, on top of two timeouts, after which an outage is overdue.
const ELECTION_TIME: Dur = Dur::secs(5);
/// The time between two checks of whether the deployment has changed by itself.
const CHECK_INTERVAL: Dur = Dur::ms(500);

/// Returns whether a console line asks for advice.
pub(crate) fn is_request(line: &str) -> bool {
    line.trim() == VERB
}

/// Returns when advice is due without a request, if there is an outage then: once nobody has done
/// anything for longer than a failover usually takes.
pub(crate) fn due_time(timeline: &Timeline) -> Option<SimTime> {
    let world = timeline.world();
    if world.plan.nodes.len() > MAX_NODES_UNASKED {
        return None;
    }
    let last_action = timeline.actions().iter().rfind(|(_, action)| steps::changes(action));
    let last_change = change_times(world).chain(last_action.map(|(at, _)| *at)).max()?;
    Some(last_change + world.plan.detection_time() * 2 + ELECTION_TIME)
}

pub(crate) fn is_outage(world: &World) -> bool {
    !Diagnosis::of(world).standing().is_writable()
}

/// A moment of a run. It does not borrow the run, so another thread can rehearse it.
pub(crate) struct AdviceQuestion {
    /// Has the user's actions up to this moment as steps.
    plan: Arc<Plan>,
    seed: u64,
    pub at: SimTime,
    actions: usize,
}

impl AdviceQuestion {
    /// # Errors
    /// In a lesson, where advice would give away the answers, and while the nodes are starting.
    pub fn new(timeline: &Timeline, is_lesson: bool) -> Result<AdviceQuestion, Localized> {
        let world = timeline.world();
        if is_lesson {
            return Err(NOT_IN_LESSON);
        }
        if world.formed_at.is_none() {
            return Err(checks::NOT_FORMED);
        }
        Ok(AdviceQuestion {
            plan: Arc::clone(&world.plan),
            seed: world.seed,
            at: world.now(),
            actions: past_actions(timeline).len(),
        })
    }

    /// Returns `None` if the work was cancelled.
    pub fn rehearse(&self, workers: &dyn Workers) -> Option<Consultation> {
        let case = self.replay();
        let world = &case.world;
        let diagnosis = Diagnosis::of(world);
        let mut advice = None;
        if diagnosis.standing() != Standing::Healthy {
            advice = Some(advise(std::slice::from_ref(&case), workers)?);
        }
        let directory = Directory::of_run(world);
        let plan = advice.as_ref().and_then(|advice| advice.plans().first());
        let stuck_clients = Availability::of(world).stuck_clients(world);
        let stuck = stuck_clients.iter().find(|stuck| !stuck.span.is_over);
        Some(Consultation {
            at: self.at.since(world.formed_at.unwrap_or_default()),
            has_later_steps: change_times(world).any(|at| at > self.at),
            stall: diagnosis.stall(world),
            stuck_client: stuck.map(|stuck| world.names.host_name(stuck.client).into()),
            tasks: plan.map_or(Vec::new(), |plan| task::tasks_of(&plan.remedy, world)),
            diagnosis,
            directory,
            advice,
            tasks_done: 0,
            done_at: self.at,
            retry_at: self.at,
            seen_at: self.at,
            seen_actions: self.actions,
            next_check: self.at + CHECK_INTERVAL,
        })
    }

    /// Repeats the run with a short trace, because each rehearsal copies it.
    fn replay(&self) -> Case {
        let level = if self.plan.has_sentinels() { Level::Notice } else { Level::Headline };
        let mut world = World::new(Arc::clone(&self.plan), self.seed, level);
        let mut book = Book::default();
        while world.step_until(self.at) {
            book.watch(&world);
        }
        world.run_until(self.at);
        Case::of_run(&world, &book)
    }
}

fn past_actions(timeline: &Timeline) -> &[(SimTime, Action)] {
    let all = timeline.actions();
    &all[..all.partition_point(|(at, _)| *at <= timeline.now())]
}

/// The advice for one moment, and how far the user has followed it.
#[derive(Clone, Debug)]
pub(crate) struct Consultation {
    /// The moment, as the time since the deployment was formed.
    at: Dur,
    /// Whether the scenario goes on changing the run, in the rehearsals too.
    has_later_steps: bool,
    diagnosis: Diagnosis,
    stall: Option<Stall>,
    /// A client that cannot write, although the servers would let it.
    stuck_client: Option<String>,
    directory: Directory,
    /// `None` if the deployment is healthy.
    advice: Option<Advice>,
    tasks: Vec<PlanTask>,
    /// The number of tasks that are done, and when the last of them was.
    tasks_done: usize,
    done_at: SimTime,
    /// When a refused command is worth typing again.
    retry_at: SimTime,
    /// How far the run has been followed.
    seen_at: SimTime,
    seen_actions: usize,
    next_check: SimTime,
}

impl Consultation {
    /// Ticks off the steps that have been taken since the last call. Returns false if the advice
    /// has expired, or has served its purpose.
    pub fn follow(&mut self, run: WatchedRun<'_>) -> bool {
        let timeline = run.timeline;
        let world = timeline.world();
        if world.now() < self.seen_at {
            return false;
        }
        self.seen_at = world.now();
        let actions = past_actions(timeline);
        for (at, action) in actions.iter().skip(self.seen_actions) {
            if self.next_task().is_some_and(|task| task.is_done_by(action)) {
                match status_of(run, *at) {
                    CommandStatus::Pending if self.seen_actions + 1 == actions.len() => break,
                    CommandStatus::Pending | CommandStatus::Done => self.finish_task(*at),
                    CommandStatus::Failed | CommandStatus::Refused => self.fail_task(*at),
                }
            } else if steps::changes(action) {
                return false;
            }
            self.seen_actions += 1;
        }
        while self.next_task().is_some_and(|task| task.is_over(world, self.done_at)) {
            self.finish_task(world.now());
        }
        if world.now() < self.next_check {
            return true;
        }
        self.next_check = world.now() + CHECK_INTERVAL;
        self.still_applies(world)
    }

    fn still_applies(&self, world: &World) -> bool {
        let standing = || Diagnosis::of(world).standing();
        match self.advice.as_ref().and_then(|advice| advice.plans().first()) {
            Some(plan) if self.has_begun() => {
                self.next_task().is_some() || standing() < plan.outcome.standing
            }
            _ => standing() == self.diagnosis.standing(),
        }
    }

    fn next_task(&self) -> Option<&PlanTask> {
        self.tasks.get(self.tasks_done)
    }

    fn finish_task(&mut self, at: SimTime) {
        self.tasks_done += 1;
        self.done_at = at;
    }

    /// Leaves the step open. If the plan expects that, time runs before the next try.
    fn fail_task(&mut self, at: SimTime) {
        if matches!(self.tasks.get(self.tasks_done + 1), Some(PlanTask::Repeat(_))) {
            self.retry_at = at + RETRY;
        }
    }

    /// Returns whether this is the advice for the timeline's present moment.
    pub fn is_for(&self, timeline: &Timeline) -> bool {
        timeline.formed_at().is_some_and(|formed| formed + self.at == timeline.now())
    }

    pub fn has_begun(&self) -> bool {
        self.tasks_done > 0
    }

    /// Returns whether the next step only needs time to run.
    pub fn is_waiting(&self) -> bool {
        self.next_task().is_some_and(|task| task.line().is_none())
    }

    /// Returns the line of the next step, if it is one to type.
    pub fn next_line(&self) -> Option<&str> {
        self.next_task()?.line()
    }
}

/// Lets a consultation follow the run, and drops it once it has expired.
pub(crate) fn follow(consultation: &mut Option<Consultation>, run: WatchedRun<'_>) {
    consultation.take_if(|consultation| !consultation.follow(run));
}

/// Returns whether time must run, either for the user's last command or for the wait that follows
/// it in the plan.
pub(crate) fn needs_time(consultation: &mut Option<Consultation>, run: WatchedRun<'_>) -> bool {
    follow(consultation, run);
    let is_waiting = |c: &Consultation| c.has_begun() && c.is_waiting() || c.seen_at < c.retry_at;
    consultation.as_ref().is_some_and(is_waiting) || super::pending::is_pending(run)
}

/// Returns what has come of the user's action at this time.
fn status_of(run: WatchedRun<'_>, at: SimTime) -> CommandStatus {
    let typed = exchanges(run).into_iter().find(|it| it.by_user && it.at == at);
    typed.map_or(CommandStatus::Pending, |typed| typed.status)
}

/// Returns the times of the steps that change the run, including the user's actions so far.
fn change_times(world: &World) -> impl Iterator<Item = SimTime> {
    let formed = world.formed_at.unwrap_or_default();
    steps::change_times(&world.plan).map(move |at| formed + at)
}
