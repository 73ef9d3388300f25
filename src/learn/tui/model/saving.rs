//! Writes the user's actions as steps of a scenario.

use std::path::Path;

use super::Model;
use crate::scenario::console::save::{Run, save};
use crate::scenario::console::steps;
use crate::scenario::{self, Source};
use engine::base::{Dur, Error, error, tr};
use engine::world::plan::Action;

impl Model {
    /// Formats the user's actions as scenario steps.
    pub fn steps_text(&self) -> String {
        let formed = self.timeline().formed_at().unwrap_or_default();
        let plan = self.timeline().plan();
        let actions = self.timeline().actions().iter();
        actions.map(|(at, action)| steps::toml(&plan, at.since(formed), action)).collect()
    }

    /// Writes the current branch as a scenario file.
    pub(super) fn save(&mut self, file: &str) -> Result<(), Error> {
        let Some(source) = &self.source else {
            self.playback.restart_note();
            return Err(error!(
                "This run has no scenario file to add your actions to.",
                "这次运行没有可以加入操作的场景文件。"
            ));
        };
        self.write_scenario(source, Path::new(file))?;
        self.note = Some(tr!(self.lang, "Saved as {file}", "已保存为 {file}"));
        Ok(())
    }

    fn write_scenario(&self, source: &Source, file: &Path) -> Result<(), Error> {
        let formed = self.timeline().formed_at().unwrap_or_default();
        let actions: Vec<(Dur, Action)> =
            self.timeline().actions().iter().map(|(at, a)| (at.since(formed), a.clone())).collect();
        let named = match &self.named {
            Some(named) => named.clone(),
            None => scenario::named(source)?,
        };
        let run = Run {
            source,
            named: &named,
            seed: self.seed,
            actions: &actions,
            end: self.length().max(self.now().since(formed)),
        };
        save(&run, None, file, scenario::Directives::Known, self.lang)
    }
}
