//! `judge` compares every count on the stage with that of a plain run, `sweep` lets it look at the
//! built-in and at random scenarios, and `stories` follows single runs.

mod judge;
mod stories;
mod sweep;

use std::path::Path;
use std::sync::Arc;

use crate::learn::player::branch::Branch;
use crate::learn::player::stage::{Cue, Scene};
use crate::scenario::console::{self, Request};
use crate::scenario::{self, Scenario};
use engine::base::{Dur, Lang, SimTime};
use engine::world::plan::{Action, Plan};

/// A run in the player, with the time at which it is shown.
struct Player {
    branch: Branch,
    now: SimTime,
}

impl Player {
    fn new(plan: &Arc<Plan>, seed: u64) -> Option<Player> {
        let mut branch = Branch::new(plan, seed);
        while !branch.is_formed() {
            branch.work(SimTime::ZERO, u64::MAX).ok()?;
        }
        Some(Player { now: branch.formed_at(), branch })
    }

    fn of(scenario: &Scenario) -> Player {
        Player::new(&scenario.plan, scenario.seed).expect("the deployment forms")
    }

    fn open(name: &str) -> Player {
        Player::of(&scenario::load(Path::new(name)).expect(name))
    }

    fn go(&mut self, ms: u64) {
        self.now = self.branch.formed_at() + Dur::ms(ms);
        self.branch.prepare(self.now);
    }

    fn enter(&mut self, line: &str) {
        let actions = actions_of(line, &self.branch.current_timeline().world().plan);
        self.branch.act(self.now, actions);
        self.now = self.branch.current_timeline().now();
    }

    fn scene(&self) -> Scene<'_> {
        Scene::new(self.branch.moment(Lang::En))
    }

    /// Returns the longest label of each band of a client, over the whole run so far.
    fn lane(&self, client: &str) -> Vec<String> {
        let scene = self.scene();
        let client = scene.host_named(client).expect(client);
        let bands = scene.client_bands(&[client], scene.formed_at(), self.now, &Cue::default());
        bands.iter().map(|band| band.label.forms[0].clone()).collect()
    }

    fn header(&self) -> String {
        Vec::from_iter(self.scene().status().into_iter().map(|span| span.text)).join(" ")
    }

    fn caption(&self) -> String {
        let sentences = self.scene().guide(None, None).sentences;
        Vec::from_iter(sentences.into_iter().map(|span| span.text)).join(" ")
    }

    /// Returns the longest form of each line on the cards of the servers.
    fn cards(&self) -> Vec<String> {
        let actors = self.scene().stage(&Cue::default()).shards.concat();
        actors.iter().flat_map(|actor| &actor.lines).map(|line| line.forms[0].clone()).collect()
    }
}

fn parse(text: &str) -> Scenario {
    let text = format!("title = 'Test'\n{text}");
    scenario::parse("test", &text, "".as_ref()).unwrap_or_else(|why| panic!("{why}\n{text}"))
}

fn actions_of(line: &str, plan: &Plan) -> Vec<Action> {
    match console::parse(line, plan, 0) {
        Ok(Request::Do(actions)) => actions,
        _ => panic!("`{line}` is no action"),
    }
}

/// Adds up the numbers that stand right before `words` in some texts.
fn sum_before(words: &str, texts: &[String]) -> u64 {
    let mut sum = 0;
    for text in texts {
        for (position, _) in text.match_indices(words) {
            let number = text[..position].rsplit(' ').next().unwrap_or_default();
            sum += number.parse::<u64>().unwrap_or(0);
        }
    }
    sum
}
