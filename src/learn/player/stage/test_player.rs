//! Plays scenarios for the tests of the stage.

use std::path::Path;
use std::sync::Arc;

use super::Scene;
use crate::player::branch::Branch;
use engine::base::{Dur, Rng, SimTime};
use engine::world::plan::{Action, Plan};
use scenario::{Request, Scenario};

/// A run in the player, with the time at which it is shown.
pub struct Player {
    pub branch: Branch,
    pub now: SimTime,
}

impl Player {
    pub fn new(plan: &Arc<Plan>, seed: u64) -> Option<Player> {
        let mut branch = Branch::new(plan, seed);
        while !branch.is_formed() {
            branch.work(SimTime::ZERO, u64::MAX).ok()?;
        }
        Some(Player { now: branch.formed_at(), branch })
    }

    pub fn of(scenario: &Scenario) -> Player {
        Player::new(&scenario.plan, scenario.seed).expect("the deployment forms")
    }

    pub fn open(name: &str) -> Player {
        Player::of(&scenario::load(Path::new(name)).expect(name))
    }

    pub fn go(&mut self, ms: u64) {
        self.now = self.branch.formed_at() + Dur::ms(ms);
        self.branch.prepare(self.now);
    }

    pub fn enter(&mut self, line: &str) {
        let actions = actions_of(line, &self.branch.current_timeline().world().plan);
        self.branch.act(self.now, actions);
        self.now = self.branch.current_timeline().now();
    }

    pub fn scene(&self) -> Scene<'_> {
        Scene::new(self.branch.moment())
    }
}

pub fn parse(text: &str) -> Scenario {
    let text = format!("title = 'Test'\n{text}");
    scenario::parse("test", &text, "".as_ref()).unwrap_or_else(|why| panic!("{why}\n{text}"))
}

pub fn actions_of(line: &str, plan: &Plan) -> Vec<Action> {
    match scenario::parse_line(line, plan, 0) {
        Ok(Request::Do(actions)) => actions,
        _ => panic!("`{line}` is no action"),
    }
}

pub fn pick<T: Copy>(rng: &mut Rng, choices: &[T]) -> T {
    choices[rng.below(choices.len() as u32) as usize]
}
