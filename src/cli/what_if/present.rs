//! The state that the deployment is in now. Trouble comes before the survey of further failures.

use std::path::Path;
use std::process::ExitCode;

use serde::Serialize;
use serde_json::{Value, json};

use super::{Format, Input, Job, WhatIfArgs, output, start_job, version_json};
use crate::base::tr;
use crate::files::{shell_quote, write_whole};
use crate::production::evidence::{Evidence, Witness};
use crate::production::trouble::{Assumptions, Question, Trouble, question};
use crate::production::what_if::{procedure::Rehearsed, sentinels::is_sentinel};
use crate::report::{Report, Tone, split_help};
use crate::scenario;

pub(super) struct CurrentState {
    trouble: Option<Trouble>,
    /// `None` if all processes have been asked.
    question: Option<Question>,
    /// Whether the survey would start from a deployment that lacks a master.
    lacks_master: bool,
    /// Whether Ctrl-C has interrupted the rehearsals.
    is_stopped: bool,
}

/// The fields that the present state adds to the JSON of a report.
#[derive(Serialize)]
pub(super) struct Fields<'a> {
    pub question: Option<&'a Question>,
    pub trouble: Option<Value>,
}

impl CurrentState {
    /// Reads the evidence, and rehearses the remedies for any trouble that it shows.
    pub fn of(args: &WhatIfArgs, paste: &Input, lacks_master: bool, job: &Job) -> CurrentState {
        let assumed = Assumptions {
            version: args.version_of(&paste.text),
            node_timeout_ms: args.node_timeout,
        };
        let mut present =
            CurrentState { trouble: None, question: None, lacks_master, is_stopped: false };
        args.format.lang().scope(|| {
            if let Ok(evidence) = Evidence::read(&paste.name, &paste.text)
                && !evidence.witnesses.iter().any(names_several_masters)
            {
                present.trouble = Trouble::of(&evidence, assumed, job);
                present.question = question(&evidence, assumed);
            }
        });
        present.is_stopped = job.is_stopped();
        present
    }

    /// Returns whether nothing is known to be wrong, so that the deployment may be rearranged.
    pub fn is_healthy(&self) -> bool {
        self.trouble.is_none() && !self.lacks_master
    }

    /// Returns whether the trouble is so serious that further failures hardly matter.
    pub fn is_urgent(&self) -> bool {
        self.trouble.as_ref().is_some_and(|trouble| trouble.is_outage() || self.lacks_master)
    }

    pub fn needs_survey(&self, args: &WhatIfArgs) -> bool {
        !self.is_urgent() || args.format == Format::Json || output::report().is_verbose()
    }

    /// Adds the trouble and what to do about it, if there is any.
    pub fn add_trouble(&self, report: &mut Report) {
        let Some(trouble) = &self.trouble else { return };
        if self.is_stopped {
            report.answer(Tone::Warning, trouble.verdict());
            report.warning(tr!("stopped during the rehearsals", "演练被中断"));
        } else {
            trouble.add_to(report);
        }
        report.blank();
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

    pub fn json(&self) -> Fields<'_> {
        Fields {
            question: self.question.as_ref(),
            trouble: self.trouble.as_ref().map(Trouble::json),
        }
    }

    /// Returns the first entries of `notes` in JSON: the verdict, the facts and the plans.
    pub fn json_notes(&self) -> Vec<String> {
        let Some(trouble) = &self.trouble else { return Vec::new() };
        let mut notes = vec![trouble.verdict()];
        notes.extend(trouble.facts());
        notes.extend(
            trouble.json()["advice"]["plans"].as_array().into_iter().flatten().map(plan_headline),
        );
        notes
    }

    /// Prints a report that has no survey.
    pub fn show_without_survey(&self, args: &WhatIfArgs, job: &Job) -> Result<ExitCode, String> {
        job.bar.finish_and_clear();
        self.show()?;
        self.conclude(args, Vec::new(), false, None)
    }

    fn show(&self) -> Result<(), String> {
        let mut report = output::report();
        self.add_trouble(&mut report);
        output::show(&report)
    }

    /// Saves the rehearsal, prints the gates that have failed, and returns the exit code.
    /// `failures`, `is_stopped` and `plan` are the results of the survey.
    pub fn conclude(
        &self,
        args: &WhatIfArgs,
        mut failures: Vec<String>,
        is_stopped: bool,
        plan: Option<&Rehearsed>,
    ) -> Result<ExitCode, String> {
        if self.is_urgent() {
            failures = args.gate.iter().map(|gate| gate.failure_in_trouble()).collect();
        }
        for failure in &failures {
            output::error(failure);
        }
        if let Some(path) = &args.save
            && !self.is_stopped
        {
            self.save(path, plan)?;
        }
        if is_stopped || self.is_stopped {
            return Ok(ExitCode::from(130));
        }
        Ok(ExitCode::from(u8::from(!failures.is_empty())))
    }

    fn save(&self, path: &Path, plan: Option<&Rehearsed>) -> Result<(), String> {
        let name = path.to_string_lossy();
        let repair = self.trouble.as_ref().and_then(Trouble::scenario);
        let Some(scenario) = repair.or_else(|| Some(plan?.scenario.clone())) else {
            output::warn(tr!(
                "there is nothing to rehearse, so {name} was not written",
                "没有可以演练的内容，所以没有写入 {name}"
            ));
            return Ok(());
        };
        let mut text = String::new();
        for (node, real) in self.trouble.iter().flat_map(Trouble::names) {
            text += &format!("# {node}: {}\n", real.escape_debug());
        }
        text += &scenario::write(&scenario)?;
        write_whole(path, text.as_bytes())?;
        let file = shell_quote(&name);
        output::note(tr!(
            "the rehearsal is saved. To watch it: `slotscope play {file}`",
            "演练已保存。观看：`slotscope play {file}`"
        ));
        Ok(())
    }
}

/// Reports the trouble that a text shows, although it does not describe a whole deployment.
/// `error` says what it lacks, and is returned if there is no trouble.
pub(super) fn report_without_layout(
    args: &WhatIfArgs,
    paste: &Input,
    error: String,
) -> Result<ExitCode, String> {
    let job = start_job();
    let present = CurrentState::of(args, paste, true, &job);
    job.bar.finish_and_clear();
    let Some(trouble) = &present.trouble else { return Err(error) };
    let has_sentinels = is_sentinel(&paste.text);
    if args.format == Format::Json {
        output::json(&args.format.lang().scope(|| {
            let mut page = json!(present.json());
            for list in ["single", "double", "commands", "script"] {
                page[list] = json!([]);
            }
            let down = if has_sentinels { "already_down" } else { "already_failing" };
            page[down] = json!(trouble.failing());
            page["notes"] = json!(present.json_notes());
            page["rules"] = json!(version_json(args.version_of(&paste.text)));
            page
        }))?;
    } else {
        present.show()?;
    }
    // With sentinels, replies are missing, and the advice may be different with them.
    if has_sentinels || output::report().is_verbose() {
        let (why, _) = split_help(&error);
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

/// Summarises the JSON of a plan in one sentence.
fn plan_headline(plan: &Value) -> String {
    let clauses = plan["summary"].as_array().into_iter().flatten().filter_map(Value::as_str);
    let mut summary = Vec::from_iter(clauses).join(", then ");
    if summary.is_empty() {
        summary = "wait".into();
    }
    match plan["if"].as_str() {
        Some(finding) => format!("If {finding}: {summary}."),
        None => format!("Plan: {summary}."),
    }
}
