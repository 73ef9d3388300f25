//! Runs the lines that the reader types, or that the page's buttons send.

use std::sync::Arc;

use serde_json::{Value, json};

use super::Session;
use crate::player::adviser::{self, AdviceQuestion};
use crate::player::coach::WatchedRun;
use crate::player::pending::{MAX_WAIT, MAX_WAIT_IN_LESSON};
use crate::player::prompt::{LOCKED, LineOutcome, ProgramWord, Prompt, cleaned, prompt_node};
use crate::player::{transcript::transcript, typed_commands::TypedCommand};
use engine::base::{Dur, Error, Lang, SimTime, tr};
use engine::rerun::OneByOne;
use engine::world::plan::{Action, Plan};
use scenario::GLOSSARY;
use scenario::checks::{self, CheckedActions};

/// The run continues for at least this long after an action, plus twice the failure detection
/// timeout.
const TIME_AFTER_ACTION: Dur = Dur::secs(10);

impl Session {
    /// Runs a console line at time `t` of the run.
    pub(super) fn enter_line(
        &mut self,
        t: SimTime,
        line: &str,
        selected: usize,
    ) -> Result<Value, Error> {
        let line = &cleaned(line, &self.scenario.source.secrets);
        self.pairing.comparison = None;
        self.branch_mut().seek(t);
        let is_locked = self.card(t).is_some_and(|card| !card.has_console);
        let prompt = Prompt {
            is_blind: self.is_blind(),
            source: if self.path.is_some() { None } else { Some(&self.scenario.source) },
            branches: &mut self.branches,
            connection: &mut self.connection,
            selected,
        };
        Ok(match prompt.read(line)? {
            LineOutcome::Act(..) | LineOutcome::GoTo { .. } if is_locked => {
                json!({"note": LOCKED.get()})
            }
            LineOutcome::Nothing => json!({}),
            LineOutcome::Note(note) => json!({"note": note}),
            LineOutcome::Unfinished(beginning) => json!({"unfinished": beginning}),
            LineOutcome::Program(word) => self.program_reply(word, line),
            LineOutcome::Undo => json!({"undo": true}),
            LineOutcome::Advise => self.advise(t)?,
            LineOutcome::Coach(line) => self.ask_coach(t, &line)?,
            LineOutcome::Print(lines) => json!({"typed": line, "print": lines.join("\n")}),
            LineOutcome::Connect { node, note } => json!({"note": note, "select": node}),
            LineOutcome::NodesAdded { scenario, note } => {
                self.scenario = *scenario;
                self.plan = Arc::clone(&self.scenario.plan);
                self.consultation = None;
                let mut reply = self.enter_line(t, line, selected)?;
                reply["added"] = json!({"text": self.scenario.source.text});
                reply["note"] = note.into();
                reply
            }
            LineOutcome::Act(checked, typed) => self.run_actions(t, checked, typed)?,
            LineOutcome::GoTo { time, note } => {
                json!({"go": self.branch().relative(time), "note": note})
            }
            LineOutcome::Save(file) => json!({"save": file}),
            LineOutcome::Name(name) => {
                self.branch_mut().name = Some(name);
                json!({"info": self.info()})
            }
        })
    }

    fn program_reply(&self, command: ProgramWord, line: &str) -> Value {
        match command {
            ProgramWord::Lessons => json!({"lessons": true}),
            ProgramWord::Sandbox(name) => json!({"open": name}),
            ProgramWord::Language(chosen) => json!({"switchLanguage": chosen != Lang::current()}),
            ProgramWord::Quit => {
                json!({"note": tr!( "To quit, close this tab.", "要退出，请关闭这个标签页。")})
            }
            ProgramWord::Glossary => {
                let mut text = String::new();
                for term in GLOSSARY {
                    text += &format!("{}\n  {}\n", term.word.get(), term.meaning.get());
                }
                json!({"typed": line, "print": text})
            }
        }
    }

    /// Returns the console's lines up to time `t`, each with whether the user has typed it.
    pub(super) fn console_lines(&mut self, t: SimTime) -> Value {
        self.branch_mut().seek(t);
        let branch = self.branch();
        let lines =
            transcript(branch.current_timeline(), branch.accounts(), &branch.typed).into_iter();
        lines.map(|(_, is_typed, text)| json!([is_typed, text])).collect()
    }

    /// Returns the node that gets a command which names none.
    pub(super) fn prompt_node(&self, selected: usize) -> usize {
        prompt_node(self.branch().current_timeline().world(), selected, self.is_blind())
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
        adviser::follow(&mut self.consultation, self.branches.current().watched_run());
    }

    /// Applies the actions that have an effect, and runs until they have finished.
    fn run_actions(
        &mut self,
        t: SimTime,
        checked: CheckedActions,
        typed: Option<TypedCommand>,
    ) -> Result<Value, Error> {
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
        branch.keep_typed(typed);
        let done = branch.finish_command(limit, consultation);
        let done = branch.relative(done);
        self.end = self.end.max(Dur(done as u64));
        let branch = self.branches.current();
        let run = WatchedRun { timeline: branch.timeline(), accounts: branch.accounts() };
        let redirected_to = self.connection.take_redirection(run);
        let note = checked.needless.join(" ");
        Ok(json!({"info": self.info(), "done": done, "select": redirected_to, "note": note}))
    }

    /// Applies actions at time `t`, in a new branch if one is needed.
    fn act(&mut self, t: SimTime, actions: Vec<Action>) -> Result<(), Error> {
        if !self.branch().is_formed() {
            return Err(Error::new(checks::NOT_FORMED));
        }
        self.branches.act(t, actions);
        // The card must know if this has replaced later commands of an exercise.
        if let Some(path) = &mut self.path {
            let branch = self.branches.current();
            path.record(branch, branch.current_timeline().now().since(branch.formed_at()));
        }
        self.leave_time_after_actions();
        Ok(())
    }

    pub(super) fn leave_time_after_actions(&mut self) {
        let branch = self.branch();
        let Some((last, _)) = branch.actions().last() else { return };
        let end = last.since(branch.formed_at()) + TIME_AFTER_ACTION;
        let timeout = detection_ms(&self.plan);
        self.end = self.end.max(end + Dur::ms(2 * timeout.unwrap_or(0)));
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
