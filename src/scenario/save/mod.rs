//! Turns a run, with the user's actions, into a scenario that reproduces it.

mod expectations;
mod files;

use toml::{Table, Value};

use super::console::steps;
use super::document::{Document, time_of};
use super::{Directives, Scenario, Source, has_key, named, write};
use engine::base::{Dur, Error, Lang, error, tr};
use engine::trace::MODEL;
use engine::world::plan::{Action, Plan};

pub use files::with_outside_client;

/// The top-level keys that configuration files have a say in.
const DEPLOYMENT_KEYS: [&str; 8] =
    ["cluster", "replication", "sentinel", "spread", "data", "network", "node", "client"];

/// Everything needed to reproduce a run.
pub struct Run {
    pub source: Source,
    pub directives: Directives,
    pub seed: u64,
    /// Times count from the formation of the deployment.
    pub actions: Vec<(Dur, Action)>,
    pub end: Dur,
}

impl Run {
    /// Makes the run independent of its scenario if that is a lesson, whose file describes several
    /// runs. `plan` is the one that was played.
    pub fn without_lesson(mut self, plan: &Plan) -> Result<Run, Error> {
        if !has_key(&self.source.text, "lesson") {
            return Ok(self);
        }
        let mut scenario = Scenario::read(&self.source, self.directives)?;
        scenario.script.expectations.clear();
        scenario.script.breaks.clear();
        scenario.questions.clear();
        scenario.script.end = plan.steps.iter().map(|step| step.at).fold(self.end, Dur::max);
        scenario.plan = plan.clone().into();
        self.source.text = write(&scenario)?;
        Ok(self)
    }

    /// Returns the scenario with the user's actions, the seed, the end time and the model version.
    /// Its expectations stay, whether they hold or not.
    pub fn scenario(&self) -> Result<Source, Error> {
        let before = Scenario::read(&self.source, self.directives)?;
        let mut document = Document::parse(&self.source.text)?;
        document.set("model", MODEL);
        if before.seed != self.seed {
            let most = i64::MAX;
            let too_large =
                |_| error!("A file's seed is at most {most}.", "文件中的种子最大是 {most}。");
            document.set("seed", i64::try_from(self.seed).map_err(too_large)?);
        }
        // Without an `end`, a run lasts until some time after its last step.
        if before.script.end < self.end || !self.actions.is_empty() {
            let times = self.actions.iter().map(|(at, _)| *at);
            let end = times.fold(self.end.max(before.script.end), Dur::max);
            document.set("end", end.to_string());
        }
        for (at, action) in &self.actions {
            document.add("step", write::action_step(&before.plan, *at, action));
        }
        if let Some(title) = document.file.get_mut("title") {
            let additions = self.additions();
            let _language = Lang::En.enter();
            change_text(title, &|title| match &additions[..] {
                [] => title.into(),
                actions => format!("{title} + {}", steps::short_together(actions)),
            });
        }
        let first_change = self.actions.iter().find(|(_, action)| steps::changes(action));
        if before.seed != self.seed || !self.source.settings.is_empty() {
            mark_narration(&mut document, Dur::ZERO);
        } else if let Some((at, _)) = first_change {
            mark_narration(&mut document, *at);
        }
        Ok(self.source.with_text(document.into_text()))
    }

    /// Returns the actions that change the run or, if none does, the others.
    fn additions(&self) -> Vec<&Action> {
        let all = self.actions.iter().map(|(_, action)| action);
        let (changes, reads): (Vec<_>, Vec<_>) = all.partition(|action| steps::changes(action));
        if changes.is_empty() { reads } else { changes }
    }

    /// Returns the text of a file that needs no configuration files beside it.
    pub fn into_text(mut self) -> Result<String, Error> {
        // No text can hold a recorded session, so such a scenario goes on naming its files.
        if let Ok(text) = self.source.self_contained(self.directives) {
            self.source.text = text;
        }
        self.final_text()
    }

    /// Like [`Run::scenario`], with expectations that hold in this run.
    fn final_text(&self) -> Result<String, Error> {
        let text = self.scenario().and_then(|it| expectations::amended(&it, self.directives));
        text.map_err(|why| error!("This run cannot be saved: {why}", "无法保存这次运行：{why}"))
    }
}

impl Source {
    /// Returns the text with the settings of its configuration files in their place.
    #[doc(hidden)]
    pub fn self_contained(&self, directives: Directives) -> Result<String, Error> {
        if named(self)?.is_empty() {
            return Ok(self.text.clone());
        }
        let mut written = Document::parse(&write(&Scenario::read(self, directives)?)?)?.file;
        let mut document = Document::parse(&self.text)?;
        for key in DEPLOYMENT_KEYS {
            document.file.remove(key);
            document.file.extend(written.remove_entry(key));
        }
        Ok(document.into_text())
    }
}

/// Adds actions to the steps of a scenario's text.
#[cfg(test)]
fn with_steps(text: &str, plan: &Plan, actions: &[(Dur, Action)]) -> String {
    let mut document = Document::parse(text).expect("a scenario");
    for (at, action) in actions {
        document.add("step", write::action_step(plan, *at, action));
    }
    document.into_text()
}

/// Says that the captions and answers from this time on tell of another run.
fn mark_narration(document: &mut Document, from: Dur) {
    let mark = |text: &str| {
        let mark = tr!("In the original run: ", "在原来的运行中：");
        if text.starts_with(&mark) { text.into() } else { mark + text.trim() }
    };
    let is_later = |step: &&mut Table| time_of(step).is_none_or(|at| at >= from);
    for step in document.tables("step").filter(is_later) {
        if let Some(caption) = step.get_mut("say") {
            change_text(caption, &mark);
        }
        if let Some(answer) = step.get_mut("ask").and_then(|ask| ask.get_mut("answer")) {
            change_text(answer, &mark);
        }
    }
}

/// Changes a text, or each text of a table of languages in its own language.
fn change_text(value: &mut Value, change: &dyn Fn(&str) -> String) {
    match value {
        Value::String(text) => *text = change(text),
        Value::Table(texts) => {
            for (name, text) in texts {
                Lang::of(name).unwrap_or(Lang::current()).scope(|| change_text(text, change));
            }
        }
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::*;
    use engine::redis::rules::Version;

    #[test]
    fn every_action_survives_saving_and_parsing() {
        let s = |t: &str| t.to_string();
        let all = [
            Action::Kill { node: s("n1") },
            Action::Start { node: s("n1"), wipe: false },
            Action::Start { node: s("n2"), wipe: true },
            Action::Restart { node: s("n1"), wipe: true },
            Action::Upgrade { node: s("n1"), version: Version::VALKEY_91, wipe: false },
            Action::Terminate { node: s("n1") },
            Action::Crash { node: s("n1") },
            Action::Pause { node: s("n1") },
            Action::Resume { node: s("n1") },
            Action::Cut { from: vec![s("n1"), s("n4")], to: vec![s("n2")], both: true },
            Action::Cut { from: vec![s("n1")], to: vec![s("n2")], both: false },
            Action::Heal { from: vec![], to: vec![] },
            Action::Slow { from: vec![s("n1")], to: vec![s("n2"), s("app")], extra: Dur::ms(50) },
            Action::ClockJump { node: s("n1"), by_us: -5_000_001 },
            Action::Busy { node: s("n1"), time: Dur::ms(2500) },
            Action::DiskFull { node: s("n1"), full: true },
            Action::DiskFull { node: s("n1"), full: false },
            Action::SlowDisk { node: s("n1"), extra: Dur::secs(3) },
            Action::Error { node: s("n1"), command: s("GET"), error: Some(s("LOADING \"now\"")) },
            Action::Error { node: s("n1"), command: s("GET"), error: None },
            Action::Command {
                node: s("n1"),
                words: vec![s("SET"), s("a key"), s("\"quoted\" \\ text")],
            },
            Action::RedisCli {
                words: vec![s("--cluster"), s("check"), s("127.0.0.1:7000")],
                answers: vec![s("yes")],
            },
            Action::RedisCli {
                words: ["-c", "-p", "7000", "MSET", "a{n1}", "#", "{1}b", "|"].map(s).to_vec(),
                answers: vec![],
            },
            Action::Copy { from: s("n1:dump.rdb"), to: s("/backup/n1.rdb") },
            Action::Remove { file: s("n1:appendonlydir") },
            Action::Say { text: s("a word, \"quoted\"") },
        ];
        let file = Path::new("@/cluster/chapter-cluster.toml");
        let source = crate::source(file).expect("a scenario of the program");
        let actions: Vec<(Dur, Action)> =
            all.into_iter().enumerate().map(|(i, a)| (Dur(11_000_001 + i as u64), a)).collect();
        let before = crate::parse("as it was", &source.text, &source.dir).expect("a scenario");
        let written = with_steps(&source.text, &before.plan, &actions);
        let read = crate::parse("saved", &written, &source.dir).expect("a scenario");
        let steps: Vec<(Dur, Action)> =
            read.plan.steps.iter().map(|s| (s.at, s.action.clone())).collect();
        for action in &actions {
            assert!(steps.contains(action), "{action:?}");
        }
        assert_eq!(steps.len(), before.plan.steps.len() + actions.len());
    }
}
