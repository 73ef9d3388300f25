//! Dispatches the page's requests, which `page/types.d.ts` declares.

use serde_json::{Value, json};

use super::frame::ViewOptions;
use super::{Session, misuse};
use crate::player::{coach::Coach, saving, speed::Speed};
use engine::base::{Dur, Error, SimTime};
use engine::trace::Level;
use engine::world::time_travel::Timeline;

/// The number of events that a request for work simulates, unless it names one.
const DEFAULT_EVENTS: u64 = 10_000;
/// The run is simulated in steps of this length until its next moment is known.
const SEARCH_STEP: Dur = Dur::secs(5);
/// In the exam, even the times of the moments would give something away, so all steps are equal.
const BLIND_STEP: Dur = Dur::secs(1);

impl Session {
    /// Handles a request from the page.
    ///
    /// # Errors
    /// Returns a user-facing error message.
    pub fn ask(&mut self, request: &Value) -> Result<Value, Error> {
        let line = request["line"].as_str().unwrap_or_default();
        let t = self.branch().absolute(request["t"].as_i64().unwrap_or(0));
        let options = self.view_options(request)?;
        let selected = options.selected.unwrap_or(0);
        if let Some(reply) = self.ask_comparison(request, options.room) {
            return reply;
        }
        match request["do"].as_str().unwrap_or_default() {
            "info" => Ok(self.info()),
            "work" => self.work(request["events"].as_u64().unwrap_or(DEFAULT_EVENTS)),
            "see" => Ok(self.see(request["since"].as_i64(), t, &options)),
            "moment" if request["isBack"] == true => Ok(self.previous_moment(t).into()),
            "moment" => Ok(self.next_moment(t).into()),
            "line" => self.enter_line(t, line, selected),
            "complete" => {
                let all = scenario::completions(line, &self.plan);
                Ok(json!({"line": scenario::complete(line, &self.plan), "all": all}))
            }
            "console" => Ok(self.console_lines(t)),
            "dismiss" => {
                self.consultation = None;
                Ok(json!({}))
            }
            "menu" => Ok(self.use_menu(request)),
            "branch" => {
                self.switch_branch(request["branch"].as_u64().unwrap_or(0) as usize);
                Ok(self.info())
            }
            "compare" => self.compare(request["branch"].as_u64().map(|index| index as usize)),
            "openCompared" => {
                let now = Dur(request["t"].as_u64().unwrap_or(0));
                Ok(self.open_compared(usize::from(request["place"] == 1), now))
            }
            "save" => self.save(),
            "teach" => {
                self.coach = Coach::default();
                self.start_lesson(request)
            }
            "press" => self.press(&request["input"], t),
            "keep" => self.keep_attempt(request, t),
            "digest" => Ok(self.digest()),
            other => Err(misuse(&format!("unknown request: {other}"))),
        }
    }

    fn view_options(&self, request: &Value) -> Result<ViewOptions, Error> {
        let nodes = self.plan.nodes.len();
        Ok(ViewOptions {
            observer: host_index(&request["as"], nodes + self.plan.clients.len())?,
            selected: host_index(&request["node"], nodes)?,
            speed: speed(&request["speed"]),
            stopped_for: Dur::ms(request["stoppedFor"].as_u64().unwrap_or(0)),
            room: serde_json::from_value(request["room"].clone()).unwrap_or_default(),
            failover: request["failover"].as_u64().map(|index| index as usize),
            figure: serde_json::from_value(request["figure"].clone()).ok(),
            row: request["row"].as_u64().map(|id| id as usize),
            search: request["search"].as_str().unwrap_or_default().into(),
            skips_protection: false,
        })
    }

    /// Returns the frame at `t`. If the page plays from `since`, a command or a question may stop
    /// it earlier.
    fn see(&mut self, since: Option<i64>, t: SimTime, options: &ViewOptions) -> Value {
        let mut reached = t;
        if let Some(since) = since {
            let branch = self.branches.current_mut();
            let since = branch.absolute(since);
            let pause = self.outline.next_pause(branch.current_timeline(), since);
            let pause = pause.filter(|_| self.path.is_none());
            reached = branch.play(since, pause.map_or(t, |pause| pause.min(t)));
        }
        json!(self.frame(reached, options))
    }

    fn next_moment(&mut self, t: SimTime) -> i64 {
        if self.is_blind() {
            return self.branch().relative(t + BLIND_STEP);
        }
        let end = self.end_time();
        let branch = self.branches.current_mut();
        loop {
            branch.prepare(t);
            if let Some(next) = branch.moment().next_moment(&self.outline, end) {
                return branch.relative(next);
            }
            branch.prepare(end.min(branch.current_timeline().known_to() + SEARCH_STEP));
        }
    }

    fn previous_moment(&mut self, t: SimTime) -> i64 {
        if self.is_blind() {
            return self.branch().relative(t) - BLIND_STEP.0 as i64;
        }
        let branch = self.branches.current_mut();
        branch.prepare(t);
        branch.relative(branch.moment().previous_moment(&self.outline))
    }

    pub(super) fn switch_branch(&mut self, index: usize) {
        self.close_review();
        self.consultation = None;
        self.pairing.comparison = None;
        self.branches.switch_to(index);
    }

    /// Simulates about `events` events of the current branch.
    fn work(&mut self, events: u64) -> Result<Value, Error> {
        let end = self.end_time();
        let is_replay = self.path.is_none() && !self.outline.is_sandbox;
        let branch = self.branches.current_mut();
        let mut done = false;
        if is_replay && branch.is_formed() && branch.totals_at_end().is_none() {
            branch.find_end(&self.outline, events);
            self.end = self.end.max(branch.end(&self.outline).since(branch.formed_at()));
        } else {
            // The turn after the last event lets the shown timeline know the whole run.
            done = branch.is_simulated_to(end);
            branch.work(end, events)?;
        }
        let known = branch.relative(branch.simulated_to());
        Ok(json!({"formed": branch.is_formed(), "known": known, "done": done, "end": self.end.0}))
    }

    /// Returns the run that the page shows.
    pub fn timeline(&self) -> &Timeline {
        self.branch().current_timeline()
    }

    /// Serialises the current branch as a scenario file.
    fn save(&self) -> Result<Value, Error> {
        let source = &self.scenario.source;
        let run = saving::run_to_save(source, self.timeline(), self.end, self.is_blind())?;
        Ok(json!({"text": run.into_text()?, "file": format!("{}.toml", source.name)}))
    }

    /// Runs the scenario as the command line would. Returns the digest, the number of events, and
    /// whether the run passed.
    fn digest(&self) -> Value {
        let outcome = self.scenario.run(self.seed, Level::Headline);
        json!({
            "digest": outcome.world.trace.digest.to_string(),
            "events": outcome.world.dispatched(),
            "ok": outcome.ok(),
        })
    }
}

/// Reads an optional index into `count` hosts.
fn host_index(value: &Value, count: usize) -> Result<Option<usize>, Error> {
    match value.as_u64() {
        Some(host) if host >= count as u64 => Err(misuse("no such node")),
        host => Ok(host.map(|host| host as usize)),
    }
}

/// Reads an optional speed, which is a pair of simulated and real time.
fn speed(value: &Value) -> Option<Speed> {
    let [simulated, real, ..] = value.as_array()?.as_slice() else { return None };
    Some(Speed::from((simulated.as_u64()?, real.as_u64()?)))
}
