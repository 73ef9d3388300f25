//! L6: the engine behind the browser UI.
//!
//! The page itself is in `src/web/page`. It only draws, and knows nothing about Redis. It gets all
//! its data as JSON by sending requests to [`Session::ask`]; `src/web/page/types.d.ts` declares the
//! requests and replies. `wasm` exposes a session to the browser, and [`page`] exports a run as a
//! page that needs no engine.
//!
//! This module reads timelines and their probes, never the internal state of the world.

mod branch;
mod chart;
mod coach;
mod deprecated;
mod frame;
mod lesson;
#[cfg(not(target_family = "wasm"))]
pub mod page;
mod prompt;
#[cfg(not(target_family = "wasm"))]
mod recording;
#[cfg(test)]
mod tests;
#[cfg(target_family = "wasm")]
#[allow(unsafe_code)] // exported functions exchange texts through memory
mod wasm;

#[doc(hidden)]
pub use deprecated::*;

use std::sync::Arc;

use serde::Serialize;
use serde_json::{Value, json};

use self::{branch::Branch, frame::ViewOptions};
use crate::base::{Dur, Error, Lang, SimTime, tr};
use crate::player::adviser::Consultation;
use crate::player::coach::Coach;
use crate::player::connection::PromptConnection;
use crate::player::path::{self, LessonPath};
use crate::player::save::{Run, try_text_of};
use crate::player::speed::Speed;
use crate::player::{console, panels, steps, words};
use crate::scenario::lesson::{course, panel::Panel, recover, staging::Staging};
use crate::scenario::vary::{Setting, varied_text};
use crate::scenario::{self, Loaded, Scenario, Source};
use crate::trace::{Level, MODEL};
use crate::world::plan::{Action, Plan};

/// The number of events that a request for work simulates, unless it names one.
const DEFAULT_EVENTS: u64 = 10_000;

/// One open run in the page, with its branches.
pub struct Session {
    scenario: Scenario,
    staging: Staging,
    source: Source,
    lang: Lang,
    seed: u64,
    /// The scenario's plan or, in a lesson, the plan of `run`.
    plan: Arc<Plan>,
    /// The learner's way through the lesson, once it has been started.
    path: Option<LessonPath>,
    run: path::LessonRun,
    /// Whether the page shows the key moment of the lesson instead of a stop.
    is_key_moment: bool,
    end: Dur,
    branches: Vec<Branch>,
    current: usize,
    /// The advice that the page shows for the current branch.
    consultation: Option<Consultation>,
    connection: PromptConnection,
    coach: Coach,
    /// The reader's own run, while this session replays its faults with a change.
    own_run: Option<Box<Session>>,
}

/// The result of [`Session::ask`]. The error is the text that the page shows.
type Reply = Result<Value, String>;

impl Session {
    /// Opens a scenario.
    ///
    /// # Errors
    /// Returns a user-facing message listing the scenario's errors, if there are any.
    pub fn open(source: Source, seed: Option<u64>, lang: Lang) -> Result<Session, String> {
        let (scenario, staging) = lang.scope(|| {
            scenario::parse_staged(
                &source.name,
                &source.text,
                &source.dir,
                scenario::Directives::Known,
            )
            .map_err(|e| e.to_string())
        })?;
        Ok(Session::new(Loaded { scenario, staging, source }, seed, lang))
    }

    /// Opens an already parsed scenario.
    pub fn of(scenario: Scenario, source: Source, seed: Option<u64>, lang: Lang) -> Session {
        let (staging, _) = recover::staging(&scenario, Some(&source));
        Session::new(Loaded { scenario, staging, source }, seed, lang)
    }

    pub(crate) fn new(loaded: Loaded, seed: Option<u64>, lang: Lang) -> Session {
        let Loaded { scenario, staging, source } = loaded;
        let plan = Arc::clone(&scenario.plan);
        let end = scenario.script.end;
        let seed = seed.unwrap_or(scenario.seed);
        let branches = vec![Branch::new(&plan, seed)];
        Session {
            coach: Coach::new(&source),
            own_run: None,
            scenario,
            staging,
            source,
            lang,
            seed,
            plan,
            path: None,
            run: path::LessonRun::Lesson,
            is_key_moment: false,
            end,
            branches,
            current: 0,
            consultation: None,
            connection: PromptConnection::default(),
        }
    }

    /// Handles a request from the page.
    ///
    /// # Errors
    /// Returns a user-facing error message.
    pub fn ask(&mut self, request: &Value) -> Reply {
        self.lang = request["lang"].as_str().and_then(Lang::of).unwrap_or(self.lang);
        self.lang.scope(|| Ok(self.handle(request)?))
    }

    fn handle(&mut self, request: &Value) -> Result<Value, Error> {
        let lang = self.lang;
        let line = request["line"].as_str().unwrap_or_default();
        let t = self.branch().absolute(request["t"].as_i64().unwrap_or(0));
        let options = self.view_options(request)?;
        let selected = options.selected.unwrap_or(0);
        match request["do"].as_str().unwrap_or_default() {
            "info" => Ok(self.info()),
            "work" => self.work(request["events"].as_u64().unwrap_or(DEFAULT_EVENTS)),
            "chart" => Ok(chart::chart(self.branch(), self.end_time(), self.is_blind(), lang)),
            "see" => {
                let since = request["since"].as_i64().map(|since| self.branch().absolute(since));
                let t = match since {
                    Some(since) => self.branch_mut().play(since, t),
                    None => t,
                };
                Ok(json!(self.frame(t, options)))
            }
            "panel" | "beliefs" | "totals" if self.is_blind() => Ok(json!([])),
            "panel" => {
                let panel = request["panel"].as_str().and_then(Panel::named);
                let panel = panel.ok_or_else(|| misuse("no such panel"))?;
                Ok(self.branch_mut().panel(t, panel, selected, lang))
            }
            "beliefs" => Ok(json!(frame::beliefs(self.branch_mut().seek(t).world()))),
            "totals" => Ok(self.branches.iter_mut().map(|b| b.totals(t, lang)).collect()),
            "outage" => Ok(self.branch_mut().totals(t, lang)),
            "line" => self.enter_line(t, line, selected),
            "complete" => {
                let all = console::completions(line, &self.plan);
                Ok(json!({"line": console::complete(line, &self.plan), "all": all}))
            }
            "console" => Ok(self.branch_mut().transcript(t, lang)),
            "dismiss" => {
                self.consultation = None;
                Ok(json!({}))
            }
            "menu" => Ok(self.use_menu(request)),
            "branch" => {
                self.coach.close_review();
                self.consultation = None;
                let branch = request["branch"].as_u64().unwrap_or(0) as usize;
                self.current = branch.min(self.branches.len() - 1);
                Ok(self.info())
            }
            "save" => self.save(),
            "teach" => {
                self.coach = Coach::default();
                self.start_lesson(request)
            }
            "press" => self.press(&request["input"], t),
            "digest" => Ok(self.digest()),
            other => Err(misuse(&format!("unknown request: {other}"))),
        }
    }

    fn view_options(&self, request: &Value) -> Result<ViewOptions, Error> {
        let nodes = self.plan.nodes.len();
        let speed = request["speed"][0].as_u64().zip(request["speed"][1].as_u64());
        Ok(ViewOptions {
            observer: host_index(&request["as"], nodes + self.plan.clients.len())?,
            selected: host_index(&request["node"], nodes)?,
            speed: speed.map(Speed::from),
            packet: serde_json::from_value(request["packet"].clone()).ok(),
        })
    }

    fn branch(&self) -> &Branch {
        &self.branches[self.current]
    }

    fn branch_mut(&mut self) -> &mut Branch {
        &mut self.branches[self.current]
    }

    fn end_time(&self) -> SimTime {
        self.branch().formed_at() + self.end
    }

    /// Returns general information about the run, such as its title, nodes and branches.
    fn info(&self) -> Value {
        let branch =
            |b: &Branch| json!({"parted": b.forked_at.map(|t| b.relative(t)), "parent": b.parent});
        let lesson = self.scenario.lesson.as_deref();
        let mut info = json!({
            "name": scenario::library::inside(&self.source.shown),
            "title": self.scenario.title_in(self.lang),
            "lang": self.lang.name(),
            "seed": self.seed,
            "model": MODEL,
            "warning": self.scenario.opening_note(self.lang),
            "end": self.end.0,
            "cluster": self.branches[0].is_cluster(),
            "sentinels": self.plan.has_sentinels(),
            "nodes": self.plan.nodes.iter().map(|node| &node.name).collect::<Vec<_>>(),
            "clients": self.plan.clients.iter().map(|client| &client.name).collect::<Vec<_>>(),
            "settings": FailureTimeouts::of(&self.plan),
            "hasFaults": self.plan.steps.iter().any(|step| steps::changes(&step.action)),
            "lesson": lesson.map(|lesson| path::title(lesson, self.lang)),
            "terms": lesson.map(|lesson| lesson::terms(lesson, self.lang)),
            "lessons": lesson::names(),
            "teaches": self.path.is_some(),
            "exercise": self.is_exercise(),
            "blind": self.is_blind(),
            "panels": self.panels(),
            "branches": self.branches.iter().map(branch).collect::<Vec<_>>(),
            "current": self.current,
            "actions": branch::actions(self.branch()),
        });
        if self.staging.draws_incident() {
            info["drawsIncident"] = true.into();
        }
        info
    }

    /// Returns the name, title and description of each text panel that applies to the deployment.
    fn panels(&self) -> Value {
        let mut entries = Vec::new();
        for panel in Panel::ALL {
            if panels::content(panel).is_some() && panel.suits(&self.plan) {
                entries.push(json!([
                    panel.name(),
                    panel.title().get(self.lang),
                    panel.what().get(self.lang)
                ]));
            }
        }
        entries.into()
    }

    /// Simulates about `events` events of the current branch or, once that is complete, of another
    /// branch.
    fn work(&mut self, events: u64) -> Result<Value, Error> {
        let end = self.end_time();
        let branch = self.branch_mut();
        branch.work(end, events)?;
        let formed = branch.is_formed();
        let known = branch.relative(branch.simulated_to());
        let done = branch.is_simulated_to(end);
        let is_ready = |branch: &Branch| branch.is_simulated_to(end) && branch.is_counted();
        if is_ready(branch)
            && let Some(other) = self.branches.iter_mut().find(|branch| !is_ready(branch))
        {
            other.work(end, events)?;
        }
        let counted = self.branches.iter().all(is_ready);
        Ok(json!({"formed": formed, "known": known, "done": done, "counted": counted}))
    }

    /// Serialises the current branch as a scenario file.
    fn save(&self) -> Result<Value, Error> {
        let branch = self.branch();
        let mut actions: Vec<(Dur, Action)> = branch
            .actions()
            .iter()
            .map(|(at, a)| (at.since(branch.formed_at()), a.clone()))
            .collect();
        actions.sort_by_key(|(at, _)| *at);
        let run = Run {
            source: &self.source,
            named: &[],
            seed: self.seed,
            actions: &actions,
            end: self.end,
        };
        // Inline any files that the scenario refers to, because they are not saved with it.
        let has_files = scenario::named(&self.source).is_ok_and(|files| !files.is_empty());
        let whole = if has_files { scenario::write(&self.scenario).ok() } else { None };
        let text = whole.unwrap_or_else(|| self.source.text.clone());
        let text =
            try_text_of(&run, &text, &self.source.dir, scenario::Directives::Known, self.lang)?;
        Ok(json!({"text": text, "file": format!("{}.toml", self.source.name)}))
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

/// The settings that determine how long a failover takes, in milliseconds.
#[derive(Serialize)]
#[serde(rename_all = "kebab-case")]
struct FailureTimeouts {
    cluster_node_timeout: Option<u64>,
    down_after_milliseconds: Option<i64>,
}

impl FailureTimeouts {
    fn of(plan: &Plan) -> FailureTimeouts {
        let conf = plan.nodes.iter().find(|n| n.sentinel.is_none()).map(|n| &n.conf);
        let cluster = conf.filter(|conf| conf.cluster_enabled);
        let sentinel = plan.nodes.iter().find_map(|n| n.sentinel.as_ref());
        let monitor = sentinel.and_then(|sentinel| sentinel.masters.first());
        FailureTimeouts {
            cluster_node_timeout: cluster.map(|conf| conf.cluster_node_timeout),
            down_after_milliseconds: monitor.map(|monitor| monitor.down_after_ms),
        }
    }

    /// Returns the one that applies, if anything detects failures.
    fn detection_ms(&self) -> Option<u64> {
        self.cluster_node_timeout.or_else(|| self.down_after_milliseconds?.try_into().ok())
    }
}

/// Returns the error for an invalid request, which only a bug in the page can cause.
fn misuse(what: &str) -> Error {
    Error::new(what)
}

/// Loads the scenario named in or embedded in a request, and applies the request's settings. For a
/// saved link, `model` is the model version at the time it was saved.
///
/// # Errors
/// Fails if there is no scenario with that name, or a setting is invalid.
pub fn source(request: &Value) -> Result<Source, String> {
    let name = request["name"].as_str().unwrap_or("scenario");
    let mut source = match request["text"].as_str() {
        Some(text) => {
            Source { name: name.into(), shown: name.into(), text: text.into(), dir: "".into() }
        }
        None if scenario::library::find(name).is_none() => {
            return Err(unknown_scenario(name, request));
        }
        None => scenario::source(name.as_ref()).map_err(|mistakes| mistakes.to_string())?,
    };
    if let Some(model) = request["model"].as_u64() {
        source.text = steps::with_key(&source.text, "model", &model.to_string());
    }
    let set = request["set"].as_array().into_iter().flatten().filter_map(Value::as_str);
    let set: Vec<Setting> = set.map(str::parse).collect::<Result<_, _>>()?;
    if !set.is_empty() {
        source.text = varied_text(&source.name, &source.text, &set)?;
    }
    Ok(source)
}

fn unknown_scenario(name: &str, request: &Value) -> String {
    let lang = request["lang"].as_str().and_then(Lang::of).unwrap_or_default();
    match scenario::library::nearest(name) {
        Some(near) => tr!(
            lang,
            "No scenario is named `{name}`. Did you mean `{near}`?",
            "没有名为 `{name}` 的场景。你是想找 `{near}` 吗？"
        ),
        None => {
            tr!(lang, "No scenario is named `{name}`.", "没有名为 `{name}` 的场景。")
        }
    }
}

/// Lists the built-in scenarios, lessons first.
pub fn library(lang: Lang) -> Value {
    let entry = |(path, scenario): (String, Scenario)| {
        let name = scenario::library::inside(&path);
        let folder = name.split('/').next().unwrap_or_default();
        let lesson = scenario.lesson.as_deref();
        let section = lesson.map(|lesson| course::section_of(lesson.order));
        let is_core = lesson.is_some_and(|lesson| course::is_core(lesson.order));
        json!({
            "name": name,
            "group": section.or(words::folder(folder)).map_or(folder, |heading| heading.get(lang)),
            "core": is_core.then(|| course::core_legend(lang)),
            "isListed": words::is_listed(folder),
            "title": lesson.map_or(scenario.title_in(lang), |lesson| lesson.title.get(lang)),
            "lesson": lesson.map(|lesson| lesson.order),
            "section": lesson.map(|lesson| &lesson.chapter),
        })
    };
    scenario::library::scenarios().into_iter().map(entry).collect()
}
