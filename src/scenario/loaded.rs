//! A valid scenario, and the two ways to get one.

use std::path::Path;
use std::sync::Arc;

use crate::{Diagnostics, Lesson, Source, faults, read};
use engine::base::{Dur, localized, tr};
use engine::check::{self, Outcome, Script};
use engine::trace::{Level, MODEL};
use engine::world::plan::Plan;

/// The sentinels' name for the master, unless the scenario sets it.
pub(crate) const DEFAULT_MASTER_NAME: &str = "mymaster";

/// A valid scenario.
#[derive(Clone, Debug)]
pub struct Scenario {
    /// The file name without its extension.
    pub name: String,
    pub title: String,
    pub teaches: Vec<String>,
    /// The default random seed.
    pub seed: u64,
    /// Version of the simulation model with which this run was saved, if known.
    pub model: Option<u32>,
    pub plan: Arc<Plan>,
    /// The run's expectations and duration.
    pub script: Script,
    pub questions: Vec<Question>,
    /// Notes about the scenario and its files, for example about settings that have no effect.
    pub notes: Vec<String>,
    /// Those of the notes that list directives without effect in the simulator.
    pub ignored_directives: Vec<String>,
    pub oracle: Option<Oracle>,
    pub lesson: Option<Arc<Lesson>>,
    /// The file as it was read, without later settings. It may have been a pipe, so never read it
    /// again.
    pub source: Source,
    /// The settings in which it differs from its file, as `KEY=VALUE`.
    pub settings: Vec<String>,
}

/// A question put to the reader at a given point in the run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Question {
    /// Time since the deployment was formed.
    pub at: Dur,
    pub question: String,
    pub choices: Vec<String>,
    pub answer: String,
}

/// A recording of real Redis servers, for comparison with runs of this scenario.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Oracle {
    /// The recorder's name for the recorded sequence of actions, such as `S1`.
    pub scenario: String,
    pub variants: Vec<String>,
}

impl Scenario {
    /// Returns the title in the current language, or the original title if there is no translation.
    pub fn localized_title(&self) -> &str {
        self.plan.localized_text(&self.title)
    }

    /// Returns the trace level needed to explain a run of this scenario. The decisions of sentinels
    /// and the causes of synchronisations are at [`Level::Notice`].
    pub fn explained_at(&self) -> Level {
        Level::Notice
    }

    /// Returns what the player shows when it opens the scenario: the settings without effect, the
    /// warning, or else the directives without effect. The user did not write a lesson's
    /// directives, so it has no note.
    #[doc(hidden)]
    pub fn opening_note(&self) -> Option<String> {
        if let Some(dormant) = self.dormant_settings()
            && self.lesson.is_none()
        {
            return Some(dormant);
        }
        let ignored = &self.ignored_directives;
        if ignored.is_empty() || self.lesson.is_some() {
            return self.model_warning();
        }
        self.model_warning().or(Some(ignored.join(localized("; ", "；").get())))
    }

    /// Returns a warning if the run was saved with a different version of the simulation model.
    pub(crate) fn model_warning(&self) -> Option<String> {
        let saved = self.model.filter(|&saved| saved != MODEL)?;
        Some(tr!(
            "Slotscope's model differs from when this run was saved (now {MODEL}, then {saved}), \
             so the same seed may give a different run",
            "Slotscope 的模型与保存这次运行时不同（现在是 {MODEL}，当时是 {saved}），\
             同一个种子可能得到不同的运行"
        ))
    }

    /// Runs the scenario and checks its expectations.
    ///
    /// The run stops at the scenario's `end` or, without one, 10 s after its last step. In that
    /// case, `slotscope run` goes on until the deployment has recovered, and so may report a
    /// failover that this run does not see. With an `end`, both give the same run.
    pub fn run(&self, seed: u64, level: Level) -> Outcome {
        check::run(&self.plan, &self.script, seed, level)
    }
}

/// Loads a scenario from a file or by its built-in name, along with all files it refers to. Like
/// [`parse`], it replaces each password by a stand-in such as `stand-in-1`.
///
/// # Errors
/// Returns all errors with their positions.
pub fn load(path: &Path) -> Result<Scenario, Box<Diagnostics>> {
    Scenario::load(path)
}

/// Parses the text of a scenario. `name` is used in messages, and relative paths are resolved
/// against `dir`.
///
/// # Errors
/// Returns all errors with their positions.
pub fn parse(name: &str, text: &str, dir: &Path) -> Result<Scenario, Box<Diagnostics>> {
    Scenario::read_pasted(Source::new(name, text.into(), dir))
}

/// Returns whether the text of a scenario has a key at its top level.
pub fn has_key(text: &str, key: &str) -> bool {
    tables_of(text).contains_key(key)
}

/// Returns whether the text of a scenario has steps other than a restart policy.
pub fn has_steps(text: &str) -> bool {
    let file = tables_of(text);
    let steps = file.get("step").and_then(toml::Value::as_array).map_or(0, Vec::len);
    steps > faults::restart_policy(&file).len()
}

fn tables_of(text: &str) -> toml::Table {
    let (text, _) = read::without_paste(text.into());
    text.parse().unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::write;
    use engine::base::{Lang, SimTime};
    use engine::world::World;
    use testkit::fuzz;

    #[test]
    fn a_title_is_one_text_or_one_per_language() {
        let read = |title: &str| {
            let rest = r#"
[cluster]
masters = 3
[[step]]
at = "1s"
say = { en = "yes", zh = "是" }
"#;
            parse("t", &format!("{title}\n{rest}"), Path::new(""))
        };
        let titles = |s: &Scenario| {
            assert_eq!(Lang::Zh.scope(|| s.plan.localized_text("yes")), "是");
            Lang::ALL.map(|lang| lang.scope(|| s.localized_title()).to_string())
        };
        for (title, want) in [
            ("title = \"one\"", ["one", "one"]),
            ("title = \"一\"", ["一", "一"]),
            ("title.en = \"one\"\ntitle.zh = \"一\"", ["one", "一"]),
            ("title = { en = \"one\", zh = \"一\" }", ["one", "一"]),
        ] {
            let s = read(title).unwrap_or_else(|e| panic!("{e}"));
            assert_eq!(titles(&s), want, "{title}");
            let again = parse("t", &write(&s).expect("it can be written"), Path::new(""));
            assert_eq!(titles(&again.unwrap_or_else(|e| panic!("{e}"))), want, "{title}, written");
        }
        for (title, says) in [
            ("title = \" \"", "`title` is empty"),
            ("title.en = \"one\"", "`title` has no `zh`"),
            ("title = 3", "expected a string in quotes, found a number"),
            ("seed = 3", "the scenario has no title"),
        ] {
            let mistakes = read(title).expect_err(title).to_string();
            assert!(mistakes.contains(says), "{title}: {mistakes}");
        }
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(fuzz::cases(500)))]

        #[test]
        fn mutated_files_are_read_or_refused(which in any::<prop::sample::Index>(), changes in fuzz::changes()) {
            let paths: Vec<String> = library::paths().filter(|path| path.ends_with(".toml")).collect();
            let path = Path::new(&paths[which.index(paths.len())]);
            let text = fuzz::mutate(library::text(path).expect("a file of the program").as_bytes(), &changes);
            let text = String::from_utf8_lossy(&text);
            match parse("mutated", &text, path.parent().expect("a folder")) {
                Ok(s) => prop_assert!(World::new(s.plan, s.seed, Level::Headline).now() == SimTime::ZERO),
                Err(e) => prop_assert!(!e.to_string().is_empty()),
            }
        }
    }
}
