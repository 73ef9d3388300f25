//! Runs the lines that the reader types, or that the page's buttons send.

use std::sync::Arc;

use serde_json::{Value, json};

use super::Session;
use crate::learn::player::adviser::{self, AdviceQuestion};
use crate::learn::player::coach::Coach;
use crate::learn::player::connection::{PromptConnection, running_node};
use crate::learn::player::pending::{MAX_WAIT, MAX_WAIT_IN_LESSON};
use crate::learn::player::slot_lookup::look_up;
use crate::learn::player::transcript::transcript;
use crate::scenario::console::{self, Request, checks, files, launch, steps};
use engine::base::{Dur, Error, SimTime, error};
use engine::rerun::OneByOne;
use engine::world::plan::{Action, Plan};

/// The run continues for at least this long after an action, plus twice the failure detection
/// timeout.
const TIME_AFTER_ACTION: Dur = Dur::secs(10);

impl Session {
    pub(super) fn enter_line(
        &mut self,
        t: SimTime,
        line: &str,
        selected: usize,
    ) -> Result<Value, Error> {
        let line = &*self.scenario.source.secrets.in_line(line);
        self.pairing.comparison = None;
        let greeting = self.add_nodes_of(line)?;
        let mut result = self.run_line(t, line, selected)?;
        if let Some(greeting) = greeting {
            result["added"] = json!({"note": greeting, "text": self.scenario.source.text});
        }
        Ok(result)
    }

    /// Adds the nodes that a line starts, if the run lacks them. Returns a note about them.
    fn add_nodes_of(&mut self, line: &str) -> Result<Option<String>, Error> {
        // A lesson runs plans of its own.
        if self.path.is_some() || !self.branch().is_formed() {
            return Ok(None);
        }
        let nodes = launch::new_nodes(line, &self.plan)?;
        let Some(first) = nodes.first() else { return Ok(None) };
        self.scenario = launch::with_nodes(&self.scenario.source, &nodes, line)?;
        self.plan = Arc::clone(&self.scenario.plan);
        self.consultation = None;
        for branch in self.branches.all_mut() {
            branch.add_nodes(&self.plan);
        }
        Ok(Some(first.greeting(&self.plan, self.lang)))
    }

    /// Runs a console line at time `t` of the run.
    fn run_line(&mut self, t: SimTime, line: &str, selected: usize) -> Result<Value, Error> {
        let lang = self.lang;
        if adviser::is_request(line) {
            return self.advise(t);
        }
        if Coach::understands(line) {
            return self.ask_coach(t, line);
        }
        if line.trim() == "clear" {
            self.connection.clear(self.branches.current_mut().seek(t));
            return Ok(json!({"print": ""}));
        }
        if let Some(listing) = files::list(line, self.branch_mut().seek(t).world(), lang) {
            return Ok(json!({"print": listing?.join("\n")}));
        }
        if let Some(connection) = PromptConnection::opened_by(line, &self.plan) {
            self.connection = connection;
            let greeting = connection.greeting(&self.plan, lang);
            return Ok(json!({"print": greeting, "select": connection.node}));
        }
        let node = self.prompt_node(selected);
        let world = self.branches.current().current_timeline().world();
        match self.connection.parse(line, world, node)? {
            Request::Do(actions) => self.run_actions(t, actions),
            Request::GoTo(time) => Ok(json!({"go": console::parse_time(&time)?})),
            Request::Slot(_) if self.is_blind() => {
                Err(error!("Here you have to ask the nodes.", "这里只能向节点查询。"))
            }
            Request::Slot(slot) => Ok(json!({"print": look_up(world, &slot, lang)?.join("\n")})),
            Request::Name(name) => {
                self.branch_mut().name = Some(name);
                Ok(json!({"info": self.info()}))
            }
            Request::Save(file) => Ok(json!({"save": file})),
            Request::Steps => Ok(json!({"print": self.actions_as_steps().trim()})),
            Request::Help => {
                let help = console::help(self.branch().timeline().world().is_cluster(), lang);
                Ok(json!({"print": help.join("\n")}))
            }
        }
    }

    /// Returns the console's lines up to time `t`, each with whether the user has typed it.
    pub(super) fn console_lines(&mut self, t: SimTime) -> Value {
        let lang = self.lang;
        let lines = transcript(self.branch_mut().seek(t), lang).into_iter();
        lines.map(|(_, is_typed, text)| json!([is_typed, text])).collect()
    }

    /// Returns the node that gets a command which names none.
    pub(super) fn prompt_node(&self, selected: usize) -> usize {
        if self.is_blind() {
            selected
        } else {
            running_node(self.branch().current_timeline().world(), selected)
        }
    }

    fn actions_as_steps(&self) -> String {
        let branch = self.branch();
        let mut text = String::new();
        for (at, action) in branch.actions() {
            text += &steps::toml(&self.plan, at.since(branch.formed_at()), action);
        }
        text
    }

    /// Rehearses remedies from time `t`. The frames from then on have the advice.
    fn advise(&mut self, t: SimTime) -> Result<Value, Error> {
        let is_lesson = self.path.is_some();
        let timeline = self.branches.current_mut().seek(t);
        let question = AdviceQuestion::new(timeline, is_lesson).map_err(Error::new)?;
        if !self.consultation.as_ref().is_some_and(|known| known.is_for(timeline)) {
            self.consultation = question.rehearse(&OneByOne);
        }
        Ok(json!({}))
    }

    /// Brings the advice up to the time of the last seek.
    pub(super) fn follow_advice(&mut self) {
        adviser::follow(&mut self.consultation, self.branches.current().current_timeline());
    }

    /// Applies the actions that have an effect, and runs until they have finished.
    fn run_actions(&mut self, t: SimTime, actions: Vec<Action>) -> Result<Value, Error> {
        let lang = self.lang;
        let checked = checks::check_faults(self.branch_mut().seek(t).world(), actions, lang)?;
        if checked.actions.is_empty() {
            return Err(Error::new(checked.needless.join(" ")));
        }
        self.follow_advice();
        self.close_review();
        self.act(t, checked.actions)?;
        let limit = if self.path.is_some() { MAX_WAIT_IN_LESSON } else { MAX_WAIT };
        // The page has yet to play this time, so only a copy of the advice runs ahead.
        let consultation = self.consultation.clone();
        let branch = self.branch_mut();
        let done = branch.finish_command(limit, consultation);
        let done = branch.relative(done);
        self.end = self.end.max(Dur(done as u64));
        let redirected_to = self.connection.take_redirection(self.branches.current().timeline());
        Ok(json!({"info": self.info(), "done": done, "select": redirected_to}))
    }

    /// Applies actions at time `t`, in a new branch if one is needed.
    fn act(&mut self, t: SimTime, actions: Vec<Action>) -> Result<(), Error> {
        if !self.branch().is_formed() {
            return Err(error!("Wait until the cluster is formed.", "请等集群组建完成。"));
        }
        self.branches.act(t, actions);
        let branch = self.branch();
        let end = branch.simulated_to().since(branch.formed_at()) + TIME_AFTER_ACTION;
        let timeout = detection_ms(&self.plan);
        self.end = self.end.max(end + Dur::ms(2 * timeout.unwrap_or(0)));
        Ok(())
    }
}

/// Returns the node timeout or the sentinels' down-after time, if anything detects failures.
fn detection_ms(plan: &Plan) -> Option<u64> {
    let server = plan.nodes.iter().find(|node| node.sentinel.is_none())?;
    if server.conf.cluster_enabled {
        return Some(server.conf.cluster_node_timeout);
    }
    let sentinel = plan.nodes.iter().find_map(|node| node.sentinel.as_ref())?;
    sentinel.masters.first()?.down_after_ms.try_into().ok()
}
