//! Creates screens for the built-in lessons and scenarios, and tracks the learner's progress.

use std::cell::OnceCell;
use std::path::{Path, PathBuf};

use super::home::Offers;
use super::lesson::LessonPlayer;
use super::lesson::progress::{Keeper, Progress};
use super::picker::{Entry, List};
use super::session::{AnyScreen, Catalog};
use super::{SMALLEST, model::Model, theme::Theme};
use crate::player::search::Keywords;
use engine::base::{Error, Lang};
use scenario::{Scenario, Setting, Text, with_section};

/// The scenario shown on the home screen.
pub const HOME_SCENARIO: &str = "@/cluster/sandbox.toml";

/// The built-in scenarios. They are parsed on first use.
pub struct Library {
    scenarios: OnceCell<Vec<(String, Scenario)>>,
    theme: Theme,
    keeper: Keeper,
    /// See `Model::is_still`.
    pub is_still: bool,
    /// Makes the seed of an exam. Without it, an exam has the seed of its file.
    pub fresh_seed: Option<fn() -> u64>,
    /// The seed that the user has asked for. An exam gets it, however it is opened.
    pub chosen_seed: Option<u64>,
}

impl Library {
    pub fn new(theme: Theme, progress: Option<PathBuf>) -> Library {
        Library {
            scenarios: OnceCell::new(),
            theme,
            keeper: Keeper(progress),
            is_still: false,
            fresh_seed: None,
            chosen_seed: None,
        }
    }

    /// Returns the seed of an entry of the list.
    pub fn seed_for(&self, scenario: &Scenario) -> u64 {
        match self.fresh_seed {
            Some(fresh_seed) if scenario.lesson.as_ref().is_some_and(|it| it.draws_incident()) => {
                let unfinished = self.keeper.attempts().unfinished_seed(&scenario.name);
                self.chosen_seed.or(unfinished).unwrap_or_else(fresh_seed)
            }
            _ => scenario.seed,
        }
    }

    /// Returns the home screen.
    ///
    /// # Errors
    /// Fails if the home screen's scenario cannot be loaded.
    pub fn home(&self) -> Result<AnyScreen, Error> {
        let scenario = Scenario::load(Path::new(HOME_SCENARIO))?;
        let model = self.player(&scenario, scenario.seed);
        Ok(AnyScreen::Run(Box::new(model)))
    }

    /// Returns the list of lessons and scenarios, with only the matches of a query if there is one.
    pub fn list(&self, query: &str) -> AnyScreen {
        let mut list = List::new(self.entries(), self.theme);
        if !query.is_empty() {
            list.search_for(query);
        }
        AnyScreen::List(Box::new(list))
    }

    /// Returns the screen for a lesson or scenario.
    pub fn screen(&self, scenario: &Scenario, seed: u64) -> AnyScreen {
        match LessonPlayer::new(scenario, seed, self.theme) {
            None => AnyScreen::Run(Box::new(self.player(scenario, seed))),
            Some(mut player) => {
                player.model = with_source(player.model, scenario);
                player.model.is_still = self.is_still;
                player.resume(self.keeper.clone());
                AnyScreen::Lesson(Box::new(player))
            }
        }
    }

    /// Returns the screen that plays the two runs of a sweep. A lesson is played as a plain
    /// scenario.
    pub fn comparison(
        &self,
        scenarios: &[Scenario; 2],
        settings: [Setting; 2],
        seed: u64,
    ) -> AnyScreen {
        let [first, second] = scenarios.each_ref().map(|scenario| self.player(scenario, seed));
        AnyScreen::Run(Box::new(first.beside(second, settings)))
    }

    fn player(&self, scenario: &Scenario, seed: u64) -> Model {
        let mut model = Model::of(scenario, seed, self.theme, SMALLEST);
        model.is_still = self.is_still;
        model.navigation.offers = Offers::new(&self.entries());
        model = model.with_coach(&scenario.source);
        with_source(model, scenario)
    }

    fn scenarios(&self) -> &[(String, Scenario)] {
        self.scenarios.get_or_init(scenario::built_in_scenarios)
    }
}

impl Catalog for Library {
    fn entries(&self) -> Vec<Entry> {
        let progress = self.keeper.progress();
        let scenarios = self.scenarios().iter();
        scenarios.map(|(name, scenario)| entry(name, scenario, &progress)).collect()
    }

    fn open(&self, entry: usize) -> Option<AnyScreen> {
        let (_, scenario) = self.scenarios().get(entry)?;
        Some(self.screen(scenario, self.seed_for(scenario)))
    }
}

fn entry(name: &str, scenario: &Scenario, Progress(marks): &Progress) -> Entry {
    let keywords = Keywords::of(name, scenario);
    let name = name.to_string();
    let title =
        Text { en: Lang::En.scope(|| title(scenario)), zh: Lang::Zh.scope(|| title(scenario)) };
    let Some(lesson) = &scenario.lesson else {
        let about = Text { en: scenario.teaches.join("; "), zh: String::new() };
        return Entry { name, title, about, number: None, mark: None, keywords };
    };
    let mark = marks.get(&scenario.name).copied();
    Entry { name, title, about: lesson.goal.clone(), number: Some(lesson.order), mark, keywords }
}

/// Returns the title of a scenario and, for a lesson, its section of the textbook.
fn title(scenario: &Scenario) -> String {
    with_section(scenario.localized_title(), scenario.lesson.as_ref().map_or("", |l| &l.chapter))
}

/// Attaches the scenario's source text to the model so that the run can be saved, and shows the
/// scenario's warning, if any.
fn with_source(mut model: Model, scenario: &Scenario) -> Model {
    model.note = scenario.opening_note();
    model.secrets = scenario.source.secrets.clone();
    model.source = Some(scenario.source.clone());
    model.named = scenario::named(&scenario.source).ok();
    model
}
