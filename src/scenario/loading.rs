//! Makes a scenario from a file, a built-in name or a text.

use std::path::Path;

use super::read::without_paste;
use super::{Diagnostics, Directives, Scenario, Secrets, Source, lower, read_source, vary};
use engine::base::Error;

impl Source {
    /// Returns whether the scenario's expectations only retell a built-in story, so that other
    /// settings need not meet them. Those of a defect tell whether a change has fixed it.
    #[doc(hidden)]
    pub fn is_built_in_story(&self, scenario: &Scenario) -> bool {
        self.is_built_in() && scenario.script.breaks.is_empty()
    }

    #[doc(hidden)]
    pub fn is_built_in(&self) -> bool {
        library::has(&self.dir.to_string_lossy())
    }
}

impl Scenario {
    /// Loads a file, or a built-in scenario by its name.
    #[doc(hidden)]
    pub fn load(path: &Path) -> Result<Scenario, Box<Diagnostics>> {
        let (source, notes) = read_source(path)?;
        let source = source.with_stand_ins(&Secrets::default());
        let mut scenario = Scenario::read(&source, Directives::Known)?;
        scenario.notes.extend(notes);
        Ok(scenario)
    }

    /// Like [`Scenario::load`], with `settings` applied. They do not change the text of `source`.
    #[doc(hidden)]
    pub fn load_with(
        path: &Path,
        settings: &[vary::Setting],
        directives: Directives,
    ) -> Result<Scenario, Error> {
        let (source, notes) = read_source(path)?;
        let source = source.with_stand_ins(&Secrets::default());
        let mut scenario = crate::vary::vary(&source, settings, directives)?;
        scenario.notes.extend(notes);
        Ok(scenario)
    }

    /// Reads a text as it was pasted, and replaces its secrets.
    #[doc(hidden)]
    pub fn read_pasted(mut source: Source) -> Result<Scenario, Box<Diagnostics>> {
        let note;
        (source.text, note) = without_paste(source.text);
        let source = source.with_stand_ins(&Secrets::default());
        let mut scenario = Scenario::read(&source, Directives::Known)?;
        scenario.notes.extend(note.map(|note| format!("{}: {note}", scenario.source.name)));
        Ok(scenario)
    }

    #[doc(hidden)]
    pub fn read(source: &Source, directives: Directives) -> Result<Scenario, Box<Diagnostics>> {
        lower::scenario(source, directives)
    }
}
