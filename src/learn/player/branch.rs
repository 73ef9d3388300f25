//! A run that is being played, with everything that the stage reads of it. It can be simulated to
//! the end in the background, and the user can seek to any time in the meantime.

use std::sync::Arc;

use crate::player::adviser::{Consultation, needs_time};
use crate::player::coach::WatchedRun;
use crate::player::stage::{self, Scene, first_command, look_ahead};
use crate::player::typed_commands::{TypedCommand, TypedCommands};
use crate::player::{accounts::Accounts, outline::Outline, totals::Totals};
use engine::base::{Dur, Error, Id, SimTime};
use engine::check::recovery::{Ending, RunLength, time_limit};
use engine::trace::Level;
use engine::world::plan::{Action, Plan};
use engine::world::probe::view::{Process, Role};
use engine::world::{World, probe::lanes::Lanes, time_travel::Timeline};
use scenario::steps;

/// The page records single writes for at most this many nodes.
const MAX_NODES_WITH_WRITES: usize = 200;
/// A run continues for at least this long after an action.
const TIME_AFTER_ACTION: Dur = Dur::secs(5);
/// The longest wait for the processes of a formed deployment to accept connections.
const MAX_START: Dur = Dur::secs(1);
/// The least and the most time between two checks of whether a command has finished.
const COMMAND_STEP: Dur = Dur::ms(1);
const CHECK_PERIOD: Dur = Dur::ms(20);

pub struct Branch {
    /// The name that the user has given the branch.
    pub name: Option<String>,
    /// When the branch diverged from its parent.
    pub forked_at: Option<SimTime>,
    /// The index of the parent branch.
    pub parent: Option<usize>,
    pub typed: TypedCommands,
    timelines: BranchTimelines,
    lanes: Lanes,
    /// The roles of the nodes when the deployment was formed. Empty until then.
    roles: Vec<Role>,
    accounts: Accounts,
    /// How far the search for the end has come, once it has begun.
    ending: Option<Ending>,
    totals_at_end: Option<Arc<Totals>>,
}

/// One timeline of a run, or two while its end is being simulated.
struct BranchTimelines {
    ahead: Timeline,
    /// Handles the seeks until `ahead` has reached the end.
    behind: Option<Timeline>,
}

impl BranchTimelines {
    fn new(ahead: Timeline) -> BranchTimelines {
        BranchTimelines { ahead, behind: None }
    }

    fn shown(&self) -> &Timeline {
        self.behind.as_ref().unwrap_or(&self.ahead)
    }

    fn shown_mut(&mut self) -> &mut Timeline {
        self.behind.as_mut().unwrap_or(&mut self.ahead)
    }

    fn furthest(&self) -> &Timeline {
        let shown = self.shown();
        if shown.known_to() > self.ahead.known_to() { shown } else { &self.ahead }
    }

    /// Moves `ahead` towards `t`, and leaves the shown timeline where it is. Returns whether it has
    /// arrived.
    fn run_ahead(&mut self, t: SimTime, events: u64) -> bool {
        self.behind.get_or_insert_with(|| self.ahead.clone());
        self.ahead.seek_at_most(t, events)
    }

    fn keep_furthest(&mut self) {
        let Some(behind) = self.behind.take() else { return };
        if behind.known_to() >= self.ahead.known_to() {
            self.ahead = behind;
        } else {
            self.ahead.seek(behind.now());
        }
    }

    fn keep_shown(&mut self) {
        if let Some(behind) = self.behind.take() {
            self.ahead = behind;
        }
    }
}

impl Branch {
    pub fn new(plan: &Arc<Plan>, seed: u64) -> Branch {
        let shows_writes = !plan.clients.is_empty() && plan.nodes.len() <= MAX_NODES_WITH_WRITES;
        let level = if shows_writes { Level::Debug } else { Level::Notice };
        Branch::of(Timeline::new(Arc::clone(plan), seed, level))
    }

    pub fn of(ahead: Timeline) -> Branch {
        Branch {
            name: None,
            forked_at: None,
            parent: None,
            typed: TypedCommands::default(),
            lanes: Lanes::new(&ahead.world().plan),
            roles: Vec::new(),
            accounts: Accounts::default(),
            ending: None,
            totals_at_end: None,
            timelines: BranchTimelines::new(ahead),
        }
    }

    /// Returns a copy that diverges from this branch at `t`.
    pub fn fork(&self, t: SimTime) -> Branch {
        Branch {
            forked_at: Some(t),
            roles: self.roles.clone(),
            typed: self.typed.clone(),
            ..Branch::of(self.current_timeline().clone())
        }
    }

    /// Continues with a plan that has additional late nodes.
    pub fn add_nodes(&mut self, plan: &Arc<Plan>) {
        let old = self.current_timeline();
        let mut timeline = old.with_plan(Arc::clone(plan));
        // A scenario's cut from all others now includes the new nodes, so a `heal` must as well.
        let is_heal = |action: &Action| matches!(action, Action::Heal { to, .. } if !to.is_empty());
        for (at, mut action) in old.actions().iter().skip_while(|(_, it)| !is_heal(it)).cloned() {
            if let Action::Heal { to, .. } = &mut action
                && !to.is_empty()
            {
                let nodes = plan.nodes.iter().map(|node| &node.name);
                *to = nodes.chain(plan.clients.iter().map(|it| &it.name)).cloned().collect();
            }
            timeline.seek(SimTime(at.0 - 1));
            timeline.act(action);
        }
        timeline.seek(old.now());
        self.timelines = BranchTimelines::new(timeline);
        self.roles.resize(plan.nodes.len(), Role::Unknown);
        self.restart_accounts();
    }

    /// Returns the name of the branch, which is empty for the original run.
    pub fn name(&self) -> String {
        self.name.clone().or_else(|| self.default_name()).unwrap_or_default()
    }

    fn default_name(&self) -> Option<String> {
        let forked_at = self.forked_at?;
        let own = &self.actions()[self.actions().partition_point(|(at, _)| *at <= forked_at)..];
        let first = own.chunk_by(|(a, _), (b, _)| steps::are_together(*a, *b)).next()?;
        let actions = Vec::from_iter(first.iter().map(|(_, action)| action));
        Some(steps::branch_name(&actions, self.relative(forked_at)))
    }

    /// Returns the timeline that is at the time of the last seek.
    pub fn current_timeline(&self) -> &Timeline {
        self.timelines.shown()
    }

    /// After moving it, call [`Branch::read_trace`].
    pub fn current_timeline_mut(&mut self) -> &mut Timeline {
        self.timelines.shown_mut()
    }

    /// Returns the timeline that has been simulated furthest.
    pub fn timeline(&self) -> &Timeline {
        self.timelines.furthest()
    }

    pub fn accounts(&self) -> &Accounts {
        &self.accounts
    }

    pub fn actions(&self) -> &[(SimTime, Action)] {
        self.timelines.ahead.actions()
    }

    pub fn is_formed(&self) -> bool {
        self.timelines.ahead.formed_at().is_some()
    }

    pub fn formed_at(&self) -> SimTime {
        self.timelines.ahead.formed_at().unwrap_or_default()
    }

    /// Converts a time to microseconds since the deployment was formed.
    pub fn relative(&self, t: SimTime) -> i64 {
        t.0 as i64 - self.formed_at().0 as i64
    }

    pub fn absolute(&self, relative: i64) -> SimTime {
        SimTime(self.formed_at().0.saturating_add_signed(relative))
    }

    /// Returns the time up to which the run has been simulated.
    pub fn simulated_to(&self) -> SimTime {
        self.timeline().known_to()
    }

    pub fn is_simulated_to(&self, end: SimTime) -> bool {
        self.is_formed() && self.simulated_to() >= end
    }

    /// Simulates about `events` more events, up to `end`.
    pub fn work(&mut self, end: SimTime, events: u64) -> Result<(), Error> {
        if !self.is_formed() {
            return self.form(events);
        }
        if self.is_simulated_to(end) {
            self.stop_running_ahead();
        } else {
            self.run_ahead(end, events);
        }
        Ok(())
    }

    /// Simulates about `events` events towards `t`, while the current timeline stays where it is.
    /// Returns the world at `t`, once it has got there.
    pub fn run_ahead(&mut self, t: SimTime, events: u64) -> Option<&World> {
        let has_arrived = self.timelines.run_ahead(t, events);
        self.read_trace();
        has_arrived.then(|| self.timelines.ahead.world())
    }

    /// Lets the current timeline know all that has been simulated ahead of it.
    pub fn stop_running_ahead(&mut self) {
        self.timelines.keep_furthest();
    }

    /// Returns when the run ends. Until it [has been found](Branch::find_end), that may be too
    /// early.
    pub(crate) fn end(&self, outline: &Outline) -> SimTime {
        let scripted = self.formed_at() + self.ending.map_or(outline.end, |ending| ending.end);
        self.actions().last().map_or(scripted, |(at, _)| scripted.max(*at + TIME_AFTER_ACTION))
    }

    /// Returns the totals at the time of the last seek.
    pub fn totals(&self) -> Arc<Totals> {
        self.accounts.totals(self.current_timeline())
    }

    /// Returns `None` until the end has been found.
    pub fn totals_at_end(&self) -> Option<&Arc<Totals>> {
        self.totals_at_end.as_ref()
    }

    /// Simulates about `events` more events of a formed deployment, towards the time at which
    /// `slotscope run` would end it.
    pub(crate) fn find_end(&mut self, outline: &Outline, events: u64) {
        let end = self.end(outline);
        if self.totals_at_end.is_some() || self.run_ahead(end, events).is_none() {
            return;
        }
        let world = self.timelines.ahead.world();
        let length = end.since(self.formed_at());
        let ending =
            self.ending.get_or_insert_with(|| Ending::new(length, time_limit(&world.plan)));
        if outline.length == RunLength::Fixed || !ending.postpone(world) {
            self.totals_at_end = Some(self.accounts.totals(&self.timelines.ahead));
            self.stop_running_ahead();
        }
    }

    /// Works on forming the deployment. Fails if it is clear that it never will be formed.
    pub fn form(&mut self, events: u64) -> Result<(), Error> {
        let timeline = self.timelines.shown_mut();
        let Some(has_formed) = timeline.form_at_most(events) else { return Ok(()) };
        if !has_formed {
            return Err(Error::new(analysis::waits_for(timeline.world()).join("\n")));
        }
        let latest = timeline.now() + MAX_START;
        while timeline.now() < latest && has_starting_node(timeline.world()) {
            timeline.seek(timeline.now() + Dur::ms(10));
        }
        self.read_trace();
        Ok(())
    }

    /// Feeds the new events into the lanes and the failovers.
    pub fn read_trace(&mut self) {
        if !self.is_formed() {
            return;
        }
        if self.roles.is_empty() {
            let world = self.timeline().world();
            self.roles = world.node_hosts().map(|node| world.view_role(node)).collect();
            self.begin_lanes();
        }
        let timeline = self.timelines.furthest();
        self.lanes.read(timeline.record(), timeline.names());
        self.accounts.failovers(timeline);
    }

    fn begin_lanes(&mut self) {
        if let Some(formed) = self.timelines.ahead.formed_at() {
            self.lanes.begin(&self.timelines.ahead, formed, &self.roles);
        }
    }

    pub fn seek(&mut self, t: SimTime) -> &Timeline {
        let timeline = self.timelines.shown_mut();
        timeline.seek(t);
        timeline
    }

    /// Plays from `from` to `to`, or only until a command begins a failover. Returns the time that
    /// it reaches.
    pub fn play(&mut self, from: SimTime, to: SimTime) -> SimTime {
        self.seek(to);
        self.rewind_to_command(from);
        self.current_timeline().now()
    }

    /// If a command has begun a failover after `before`, goes back to that moment and returns true.
    /// The whole of it may be shorter than a frame.
    pub fn rewind_to_command(&mut self, before: SimTime) -> bool {
        let timeline = self.timelines.shown_mut();
        let command = first_command(&self.accounts.failovers(timeline), before, timeline.now());
        command.inspect(|at| timeline.seek(*at)).is_some()
    }

    /// Seeks to `t`, and brings everything that the stage reads up to that time.
    pub fn prepare(&mut self, t: SimTime) {
        self.seek(t);
        loop {
            self.read_trace();
            let Some(until) = Scene::new(self.moment()).foresight() else { break };
            look_ahead(self.timelines.shown_mut(), until, u64::MAX);
        }
        // The shown timeline may know less of the run.
        self.accounts.known_totals(self.timeline());
    }

    /// Works on the protection of the shards at that moment. Returns whether more is to do.
    pub fn judge_protection(&mut self, events: u64) -> bool {
        let timeline = self.timelines.shown();
        if self.accounts.is_protection_due(timeline) {
            self.accounts.judge_protection(timeline, events);
        }
        self.accounts.is_protection_due(timeline)
    }

    /// Returns the moment for which the branch has been prepared.
    pub(crate) fn moment(&self) -> stage::RunMoment<'_> {
        let timeline = self.current_timeline();
        stage::RunMoment {
            timeline,
            typed: &self.typed,
            lanes: &self.lanes,
            accounts: &self.accounts,
        }
    }

    /// Like [`Branch::moment`], for the coach.
    pub(crate) fn watched_run(&self) -> WatchedRun<'_> {
        WatchedRun { timeline: self.current_timeline(), accounts: &self.accounts }
    }

    /// Applies actions at time `t` and discards everything simulated after that time.
    pub fn act(&mut self, t: SimTime, actions: Vec<Action>) {
        self.timelines.keep_shown();
        let timeline = self.timelines.shown_mut();
        timeline.seek(t);
        for action in actions {
            timeline.act(action);
        }
        self.typed.forget_after(t);
        self.restart_accounts();
    }

    /// Keeps the line that the latest action came from.
    pub(crate) fn keep_typed(&mut self, typed: Option<TypedCommand>) {
        if let (Some(typed), Some(&(at, _))) = (typed, self.actions().last()) {
            self.typed.insert(at, typed);
        }
    }

    fn restart_accounts(&mut self) {
        self.lanes = Lanes::new(&self.timelines.ahead.world().plan);
        self.accounts = Accounts::default();
        self.ending = None;
        self.totals_at_end = None;
        self.begin_lanes();
        self.read_trace();
    }

    /// Runs until the command that was just sent has finished, and with it any wait that follows in
    /// the plan, but for at most `limit`. Returns the time that it reaches.
    pub(crate) fn finish_command(
        &mut self,
        limit: Dur,
        mut advice: Option<Consultation>,
    ) -> SimTime {
        let timeline = &mut self.timelines.ahead;
        let end = timeline.now() + limit;
        while timeline.now() < end
            && needs_time(&mut advice, WatchedRun { timeline, accounts: &self.accounts })
        {
            // Without news, a check would only find the same.
            run_until_news(timeline, end.min(timeline.now() + CHECK_PERIOD));
        }
        timeline.now()
    }
}

fn has_starting_node(world: &World) -> bool {
    world.node_hosts().any(|host| {
        world.plan.nodes[host.index()].start.is_by_itself()
            && matches!(world.process(host), Process::Starting | Process::Stopped)
    })
}

/// Runs until there is a new event or reply, or else until `latest`.
fn run_until_news(timeline: &mut Timeline, latest: SimTime) {
    let events = timeline.world().trace.events.len();
    let replies = timeline.world().replies.len();
    while timeline.now() < latest
        && timeline.world().trace.events.len() == events
        && timeline.world().replies.len() == replies
    {
        timeline.seek(timeline.now() + COMMAND_STEP);
    }
}
