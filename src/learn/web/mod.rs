//! The engine behind the browser UI.
//!
//! The page itself is in the folder `page`. It only draws, and knows nothing about Redis. It gets
//! all its data as JSON by sending requests to [`Session::ask`]; `page/types.d.ts` declares the
//! requests and replies. They reach the session through a `Tab`, which lives in WebAssembly
//! (`wasm`) or in the program (`browser`). [`page`] exports a run as a page that needs no engine.

mod buttons;
mod coach;
mod comparison;
mod frame;
mod info;
mod lesson;
#[cfg(not(target_family = "wasm"))]
pub mod page;
mod prompt;
#[cfg(not(target_family = "wasm"))]
pub(crate) mod recording;
mod request;
mod scenarios;
mod tab;
#[cfg(test)]
mod tests;
#[cfg(target_family = "wasm")]
#[allow(unsafe_code)] // exported functions exchange texts through memory
mod wasm;

pub use scenarios::{library, source};
pub(crate) use tab::Tab;

use std::sync::Arc;

use serde_json::Value;

use crate::player::adviser::Consultation;
use crate::player::branch::Branch;
use crate::player::branches::Branches;
use crate::player::coach::Coach;
use crate::player::comparison::Pairing;
use crate::player::connection::PromptConnection;
use crate::player::outline::Outline;
use crate::player::path::{self, LessonPath};
use engine::base::{Dur, Error, SimTime};
use engine::world::plan::Plan;
use scenario::{Scenario, Source};

/// One open run in the page, with its branches.
pub struct Session {
    scenario: Scenario,
    seed: u64,
    /// The scenario's plan or, in a lesson, the plan of `run`.
    plan: Arc<Plan>,
    outline: Outline,
    /// The learner's way through the lesson, once it has been started.
    path: Option<LessonPath>,
    /// Which of the lesson's runs the branches belong to.
    run: path::LessonRun,
    /// Whether the page shows the key moment of the lesson instead of a stop.
    is_key_moment: bool,
    /// The length of the run, measured from the formation of the deployment.
    end: Dur,
    branches: Branches,
    /// The advice that the page shows for the current branch.
    consultation: Option<Consultation>,
    connection: PromptConnection,
    coach: Coach,
    pairing: Pairing<Session>,
}

/// The result of [`Session::ask`].
type Reply = Result<Value, Error>;

impl Session {
    /// Opens a scenario.
    ///
    /// # Errors
    /// Returns a user-facing message listing the scenario's errors, if there are any.
    pub fn open(source: Source, seed: Option<u64>) -> Result<Session, Error> {
        let scenario = Scenario::read_pasted(source)?;
        Ok(Session::new(scenario, seed))
    }

    pub fn new(scenario: Scenario, seed: Option<u64>) -> Session {
        let plan = Arc::clone(&scenario.plan);
        let end = scenario.script.end;
        let seed = seed.unwrap_or(scenario.seed);
        let branches = Branches::new(Branch::new(&plan, seed));
        Session {
            coach: Coach::new(&scenario.source),
            outline: Outline::of(&scenario),
            pairing: Pairing::default(),
            scenario,
            seed,
            plan,
            path: None,
            run: path::LessonRun::Lesson,
            is_key_moment: false,
            end,
            branches,
            consultation: None,
            connection: PromptConnection::default(),
        }
    }

    fn branch(&self) -> &Branch {
        self.branches.current()
    }

    fn branch_mut(&mut self) -> &mut Branch {
        self.branches.current_mut()
    }

    fn end_time(&self) -> SimTime {
        self.branch().formed_at() + self.end
    }
}

/// Returns the error for an invalid request, which only a bug in the page can cause.
fn misuse(what: &str) -> Error {
    Error::new(what)
}
