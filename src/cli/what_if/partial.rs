//! The reports on a text that does not show a whole deployment.

use std::process::ExitCode;

use serde::Serialize;

use super::WhatIfArgs;
use super::conclusion::{SurveyResult, conclude};
use super::json::version_name;
use super::present::{CurrentState, PresentJson, names_several_masters};
use crate::cli::options::Format;
use crate::cli::output;
use engine::base::{Error, error, text, tr};
use operate::trouble::clues;
use operate::{Reading, is_sentinel};
use support::Tone;
use support::paste::{Kind, kind};

/// The number of clues that follow the first.
const MAX_CLUES: usize = 6;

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
        let lacks_only_a_value = present.has_bad_value() && present.calm.shows_deployment();
        if lacks_only_a_value || evidence.witnesses.iter().any(names_several_masters) {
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
    conclude(&present, args, SurveyResult::default())
}
