//! The state that the deployment is in now. Trouble comes before the survey of further failures.

use std::io::Write as _;
use std::path::Path;
use std::process::ExitCode;

use serde::Serialize;

use super::WhatIfArgs;
use crate::base::{Error, tr};
use crate::cli::exit::Exit;
use crate::cli::options::Format;
use crate::cli::output;
use crate::cli::progress::Job;
use crate::files::{replace_file, shell_quote};
use crate::report::Report;
use crate::scenario;
use crate::what_if::evidence::{Evidence, Witness};
use crate::what_if::procedure::RehearsedProcedure;
use crate::what_if::trouble::{
    Assumptions, Calm, Examiner, FollowUp, Present, Surveyed, Trouble, TroubleJson,
};
use crate::world::World;

#[derive(Default)]
pub(super) struct CurrentState {
    pub trouble: Option<Box<Trouble>>,
    /// Empty if there is trouble.
    calm: Calm,
    /// `None` if all processes have been asked.
    question: Option<FollowUp>,
    pub examiner: Examiner,
    /// Whether the survey would start from a deployment that lacks a master.
    pub lacks_master: bool,
}

/// What the survey contributes to the files and to the exit code.
#[derive(Default)]
pub(super) struct SurveyResult<'a> {
    pub gate_failures: Vec<String>,
    pub plan: Option<&'a RehearsedProcedure>,
    pub is_stopped: bool,
}

impl SurveyResult<'_> {
    pub fn skipped(job: &Job) -> Self {
        SurveyResult { is_stopped: job.is_stopped(), ..SurveyResult::default() }
    }
}

/// The fields that the present state adds to the JSON of a report.
#[derive(Serialize)]
pub(super) struct PresentJson<'a> {
    judged_by: Basis,
    question: Option<&'a FollowUp>,
    trouble: Option<TroubleJson<'a>>,
}

/// What the classes of the failures rest on.
#[derive(Serialize)]
#[serde(rename_all = "lowercase")]
enum Basis {
    Layout,
    Simulation,
}

impl CurrentState {
    /// The state of a scenario's deployment, which has just formed.
    pub fn of_simulation(world: World) -> CurrentState {
        CurrentState { examiner: Examiner::of_world(world), ..CurrentState::default() }
    }

    pub fn of_replies(args: &WhatIfArgs, text: &str, evidence: &Evidence) -> CurrentState {
        let empty = CurrentState::default();
        if evidence.witnesses.iter().any(names_several_masters) {
            return empty;
        }
        let version = args.version_of(text);
        let assumed = Assumptions { version, node_timeout_ms: args.node_timeout() };
        match args.format.lang().scope(|| Present::of(evidence, &assumed)) {
            Present::Troubled(trouble) => CurrentState { trouble: Some(trouble), ..empty },
            Present::Calm(calm) => CurrentState { question: calm.question(), calm, ..empty },
        }
    }

    /// Prints the facts about any trouble.
    pub fn show_facts(&self, args: &WhatIfArgs) -> Result<(), Error> {
        let (Some(trouble), Format::Text) = (&self.trouble, args.format) else { return Ok(()) };
        let mut report = output::report();
        trouble.add_facts(&mut report);
        output::show(&report)
    }

    /// Rehearses the remedies for any trouble. Ctrl-C ends the command, because there is nothing
    /// to save and a single rehearsal can take seconds.
    pub fn rehearse(&mut self, args: &WhatIfArgs, evidence: &Evidence) {
        let Some(trouble) = &mut self.trouble else { return };
        args.format.lang().scope(|| {
            let job = Job::new(0, &tr!("rehearsals", "次演练"));
            trouble.rehearse(evidence, &job);
            job.bar.finish_and_clear();
        });
        self.question = trouble.question();
    }

    /// Prints the result of the rehearsals.
    pub fn show_outlook(&self, args: &WhatIfArgs) -> Result<(), Error> {
        let (Some(trouble), Format::Text) = (&self.trouble, args.format) else { return Ok(()) };
        let mut report = output::report();
        let shows_steps = args.shows_steps() && !report.is_quiet();
        trouble.add_outlook(&mut report, shows_steps);
        if shows_steps && !trouble.script().is_empty() {
            add_script_hint(&mut report, args);
        }
        self.show_next(&report)
    }

    /// Rebuilds the deployment for a survey of these processes.
    pub fn prepare_survey(&mut self, args: &WhatIfArgs, evidence: &Evidence, all: &[Surveyed<'_>]) {
        let rebuilt = args.format.lang().scope(|| match &self.trouble {
            Some(trouble) => Some(trouble.examiner(evidence)),
            None => self.calm.examiner(evidence),
        });
        if let Some(examiner) = rebuilt {
            self.examiner = examiner;
        }
        self.examiner.introduce(all);
    }

    /// Prints a report, apart from what has been printed about the trouble.
    pub fn show_next(&self, report: &Report) -> Result<(), Error> {
        if self.has_trouble() && !report.is_quiet() && !report.is_empty() {
            output::print(|out| writeln!(out))?;
        }
        output::show(report)
    }

    /// Returns the notes on why only the layout is judged, although all processes were asked.
    pub fn doubts(&self, is_verbose: bool) -> Vec<String> {
        let mut doubts = self.calm.refusals.clone();
        if is_verbose {
            doubts.extend_from_slice(&self.examiner.differences);
        } else if !self.examiner.differences.is_empty() && !self.has_trouble() {
            doubts.push(tr!(
                "Only the layout is judged, because no simulation gives these replies. Details: -v",
                "没有哪个模拟能得出同样的回复，所以只根据布局判断。详情：-v"
            ));
        }
        doubts
    }

    /// Returns whether nothing is known to be wrong, so that the deployment may be rearranged.
    pub fn is_healthy(&self) -> bool {
        self.trouble.is_none() && !self.lacks_master
    }

    /// Returns whether the trouble is so serious that further failures hardly matter.
    pub fn is_urgent(&self) -> bool {
        self.trouble.as_ref().is_some_and(|trouble| trouble.is_urgent() || self.lacks_master)
    }

    pub fn needs_survey(&self, args: &WhatIfArgs) -> bool {
        !self.is_urgent() || args.format == Format::Json || output::report().is_verbose()
    }

    pub fn has_trouble(&self) -> bool {
        self.trouble.is_some()
    }

    /// Adds how to ask the other processes, unless the report on the trouble says so.
    pub fn add_question(&self, report: &mut Report) {
        if let (None, Some(question)) = (&self.trouble, &self.question) {
            question.add_briefly(report);
        }
    }

    pub fn json(&self) -> PresentJson<'_> {
        PresentJson {
            judged_by: if self.examiner.has_tried_all() {
                Basis::Simulation
            } else {
                Basis::Layout
            },
            question: self.question.as_ref(),
            trouble: self.trouble.as_deref().map(Trouble::json),
        }
    }

    /// Returns the first entries of `notes` in JSON: the verdict, the facts and the plans.
    pub fn json_notes(&self) -> Vec<String> {
        let Some(trouble) = &self.trouble else { return self.doubts(true) };
        [vec![trouble.verdict()], trouble.facts().to_vec(), trouble.headlines()].concat()
    }

    /// Writes the files, prints the gates that have failed, and returns the exit code.
    pub fn conclude(&self, args: &WhatIfArgs, survey: SurveyResult<'_>) -> Result<ExitCode, Error> {
        let SurveyResult { gate_failures: mut failures, plan, is_stopped } = survey;
        if self.is_urgent() {
            failures = args.gate.iter().map(|gate| gate.failure_in_trouble()).collect();
        }
        for failure in &failures {
            output::error(failure);
        }
        if let Some(path) = &args.save {
            self.save(path, plan)?;
        }
        if let Some(path) = &args.script {
            self.write_script(path, plan)?;
        }
        if is_stopped {
            return Ok(Exit::Interrupted.into());
        }
        Ok(Exit::Failed.when(!failures.is_empty()))
    }

    fn write_script(&self, path: &Path, plan: Option<&RehearsedProcedure>) -> Result<(), Error> {
        let name = path.to_string_lossy();
        let repair = self.trouble.as_deref().map(Trouble::script);
        let lines = repair.or_else(|| plan.map(RehearsedProcedure::script)).unwrap_or_default();
        if lines.is_empty() {
            output::warn(tr!(
                "there is no plan, so {name} was not written",
                "没有方案，所以没有写入 {name}"
            ));
            return Ok(());
        }
        replace_file(path, (lines.join("\n") + "\n").as_bytes())?;
        let file = shell_quote(&name);
        output::note(if self.has_trouble() {
            tr!("the script is saved. To run it: `sh {file}`", "脚本已保存。运行：`sh {file}`")
        } else {
            tr!(
                "the saved script is no repair, it changes the layout: `sh {file}`",
                "保存的脚本不是用来修复的，而是调整布局：`sh {file}`"
            )
        });
        Ok(())
    }

    fn save(&self, path: &Path, plan: Option<&RehearsedProcedure>) -> Result<(), Error> {
        let name = path.to_string_lossy();
        let repair = self.trouble.as_deref().and_then(Trouble::scenario);
        let Some(scenario) = repair.or_else(|| Some(plan?.scenario.clone())) else {
            output::warn(tr!(
                "there is nothing to rehearse, so {name} was not written",
                "没有可以演练的内容，所以没有写入 {name}"
            ));
            return Ok(());
        };
        let mut text = String::new();
        for (node, real) in self.trouble.iter().flat_map(|trouble| trouble.names()) {
            text += &format!("# {node}: {}\n", real.escape_debug());
        }
        text += &scenario::write(&scenario)?;
        replace_file(path, text.as_bytes())?;
        let file = shell_quote(&name);
        output::note(tr!(
            "the rehearsal is saved. To watch it: `slotscope play {file}`",
            "演练已保存。观看：`slotscope play {file}`"
        ));
        Ok(())
    }
}

pub(super) fn add_script_hint(report: &mut Report, args: &WhatIfArgs) {
    if args.script.is_none() {
        report.aside(tr!(
            "For a script that takes these steps and checks each one: --script FILE",
            "生成逐步执行并检查的脚本：--script FILE"
        ));
    }
}

/// Returns whether a sentinel's replies are about several deployments, which must not be mixed.
pub(super) fn names_several_masters(witness: &Witness) -> bool {
    witness.records.iter().filter(|record| record.contains_key("quorum")).count() > 1
}
