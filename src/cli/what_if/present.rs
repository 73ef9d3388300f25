//! The state that the deployment is in now. Trouble comes before the survey of further failures.

use std::io::Write as _;
use std::path::Path;
use std::process::ExitCode;

use serde::Serialize;

use super::json::version_name;
use super::{NamedText, WhatIfArgs};
use crate::base::{Error, error, text, tr};
use crate::cli::exit::Exit;
use crate::cli::interrupt::stop_on_ctrl_c;
use crate::cli::options::Format;
use crate::cli::output;
use crate::cli::progress::{Job, progress_bar};
use crate::files::{replace_file, shell_quote};
use crate::redis_output::paste::{Kind, kind};
use crate::report::{Report, Tone};
use crate::scenario;
use crate::what_if::evidence::{Evidence, Reading, Witness};
use crate::what_if::trouble::{Assumptions, Calm, Examiner, FollowUp, Present, Surveyed};
use crate::what_if::trouble::{Trouble, TroubleJson, clues};
use crate::what_if::{procedure::RehearsedProcedure, sentinels::is_sentinel};
use crate::world::World;

/// The number of clues that follow the first.
const MAX_CLUES: usize = 6;

#[derive(Default)]
pub(super) struct CurrentState {
    trouble: Option<Box<Trouble>>,
    /// Empty if there is trouble.
    calm: Calm,
    /// `None` if all processes have been asked.
    question: Option<FollowUp>,
    pub examiner: Examiner,
    /// Whether the survey would start from a deployment that lacks a master.
    pub lacks_master: bool,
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

/// The report on a text that does not show a whole deployment. It has the lists of a full report,
/// but they are empty.
#[derive(Serialize)]
struct PartialReportJson<'a> {
    #[serde(flatten)]
    present: PresentJson<'a>,
    /// Only with sentinels.
    #[serde(skip_serializing_if = "Option::is_none")]
    already_down: Option<Vec<&'a str>>,
    /// Only in a cluster.
    #[serde(skip_serializing_if = "Option::is_none")]
    already_failing: Option<Vec<&'a str>>,
    commands: [(); 0],
    double: [(); 0],
    notes: Vec<String>,
    rules: String,
    script: [(); 0],
    single: [(); 0],
}

impl CurrentState {
    /// Prints the facts about any trouble at once. Then rehearses the remedies, and prints the
    /// result. `simulation` is the deployment itself, if it comes from a scenario.
    pub fn examine(
        args: &WhatIfArgs,
        paste: &NamedText,
        evidence: &Evidence,
        simulation: Option<World>,
        job: &Job,
    ) -> Result<CurrentState, Error> {
        let lang = args.format.lang();
        let mut state = CurrentState::default();
        if let Some(world) = simulation {
            state.examiner = Examiner::of_world(world);
            return Ok(state);
        }
        if evidence.witnesses.iter().any(names_several_masters) {
            return Ok(state);
        }
        let version = args.version_of(&paste.text);
        let assumed = Assumptions { version, node_timeout_ms: args.node_timeout() };
        let mut trouble = match lang.scope(|| Present::of(evidence, &assumed)) {
            Present::Troubled(trouble) => trouble,
            Present::Calm(calm) => {
                return Ok(CurrentState { question: calm.question(), calm, ..state });
            }
        };
        let is_text = args.format == Format::Text;
        if is_text {
            let mut report = output::report();
            trouble.add_facts(&mut report);
            output::show(&report)?;
        }
        lang.scope(|| rehearse(&mut trouble, evidence, job));
        let mut report = output::report();
        let shows_steps = args.shows_steps() && !report.is_quiet();
        trouble.add_outlook(&mut report, shows_steps);
        if shows_steps && !trouble.script().is_empty() {
            add_script_hint(&mut report, args);
        }
        state.question = trouble.question();
        state.trouble = Some(trouble);
        if is_text {
            state.show_next(&report)?;
        }
        Ok(state)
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
    /// `failures`, `is_stopped` and `plan` are the results of the survey.
    pub fn conclude(
        &self,
        args: &WhatIfArgs,
        mut failures: Vec<String>,
        is_stopped: bool,
        plan: Option<&RehearsedProcedure>,
    ) -> Result<ExitCode, Error> {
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

/// Shows the progress of the rehearsals. Ctrl-C ends the command, because there is nothing to save
/// and a single rehearsal can take seconds.
fn rehearse(trouble: &mut Trouble, evidence: &Evidence, job: &Job) {
    stop_on_ctrl_c();
    let bar = progress_bar(0, &tr!("rehearsals", "次演练"));
    let rehearsals = Job { bar, stop: job.stop.clone() };
    trouble.rehearse(evidence, &rehearsals);
    rehearsals.bar.finish_and_clear();
}

pub(super) fn add_script_hint(report: &mut Report, args: &WhatIfArgs) {
    if args.script.is_none() {
        report.aside(tr!(
            "For a script that takes these steps and checks each one: --script FILE",
            "生成逐步执行并检查的脚本：--script FILE"
        ));
    }
}

/// Prints the clues in a text that is not enough for a report. Returns the error that follows them:
/// `error`, unless that only says which reply is expected.
pub(super) fn report_clues(args: &WhatIfArgs, name: &str, text: &str, error: Error) -> Error {
    let clues = clues(text);
    let (Some((first, others)), Format::Text) = (clues.split_first(), args.format) else {
        return error;
    };
    let mut report = output::report();
    report.answer(Tone::Warning, first);
    for clue in others.iter().take(MAX_CLUES) {
        report.item(clue);
    }
    if let Err(error) = output::show(&report) {
        return error;
    }
    let kind = kind(text);
    let is_specific = matches!(kind, Some(Kind::ClusterNodes | Kind::SentinelMasters | Kind::Log));
    if is_specific || kind.is_some() && error.help().is_some() {
        return error;
    }
    let error = error!("the text shows only a part of the deployment", "文本只给出了部署的一部分");
    error.at(name).with_help(text!(
        "with a cluster or sentinels, ask all processes: `slotscope what-if redis://HOST:PORT`",
        "如果是集群或哨兵部署，请询问全部进程：`slotscope what-if redis://HOST:PORT`"
    ))
}

/// Ends the report on a text that shows trouble, but not a whole deployment.
/// `error` says what it lacks, and is returned if there is no trouble.
pub(super) fn report_without_layout(
    args: &WhatIfArgs,
    reading: &Reading<'_>,
    mut present: CurrentState,
    error: Error,
) -> Result<ExitCode, Error> {
    let Reading { name, text, evidence, .. } = reading;
    present.lacks_master = true;
    let Some(trouble) = &present.trouble else {
        if evidence.witnesses.iter().any(names_several_masters) {
            return Err(error);
        }
        return Err(report_clues(args, name, text, error));
    };
    let has_sentinels = is_sentinel(text);
    if args.format == Format::Json {
        let report = args.format.lang().scope(|| PartialReportJson {
            present: present.json(),
            already_down: has_sentinels.then(|| trouble.failing()),
            already_failing: (!has_sentinels).then(|| trouble.failing()),
            commands: [],
            double: [],
            notes: present.json_notes(),
            rules: version_name(args.version_of(text)),
            script: [],
            single: [],
        });
        output::sorted_json(&report)?;
    }
    // With sentinels, replies are missing, and the advice may be different with them.
    if has_sentinels || output::report().is_verbose() {
        let why = match error.help() {
            Some(_) => error.statement().to_string(),
            None => error.to_string(),
        };
        output::warn(tr!(
            "the text does not show the whole deployment:\n{why}",
            "文本没有给出完整的部署：\n{why}"
        ));
    }
    present.conclude(args, Vec::new(), false, None)
}

/// Returns whether a sentinel's replies are about several deployments, which must not be mixed.
fn names_several_masters(witness: &Witness) -> bool {
    witness.records.iter().filter(|record| record.contains_key("quorum")).count() > 1
}
