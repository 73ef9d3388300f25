//! Puts the facts about a deployment in the order in which they are reported.

use super::deployment::Deployment;
use super::known::KnownTrouble;
use super::takeover::lacks_config;
use super::{ForecastObstacle, causes, meanings};
use crate::what_if::evidence::{Complaint, Evidence, Gap};
use analysis::{Gate, Writes};
use engine::base::tr;

pub(super) struct TroubleFacts {
    /// Sentences without a full stop, the cause first. Never empty.
    pub all: Vec<String>,
    /// Those of the facts that need `-v`, because the table or a warning has their gist.
    pub details: Vec<String>,
    pub gate: Option<Gate>,
    /// Whether an error may hide that clients cannot write, or that no failover would work.
    pub has_errors: bool,
}

impl TroubleFacts {
    /// Returns `None` if nothing is known to be wrong.
    pub fn of(
        deployment: &Deployment,
        evidence: &Evidence,
        verdict: &Writes,
        known: &[KnownTrouble],
        obstacle: Option<&ForecastObstacle>,
    ) -> Option<TroubleFacts> {
        let knows_all_data =
            matches!(obstacle, None | Some(ForecastObstacle::Known | ForecastObstacle::TooLarge));
        let mut details =
            if knows_all_data { deployment.conflicts_with_files() } else { Vec::new() };
        details.extend(deployment.absences());
        let errors = errors(deployment);
        let has_errors = !errors.is_empty();

        let (mut all, gate) = causes::of_masters(deployment);
        all.extend(errors);
        all.extend(known.iter().map(|trouble| trouble.fact(deployment)));
        all.extend(
            deployment.findings.signs_of_others.iter().chain(&deployment.findings.facts).cloned(),
        );
        if knows_all_data {
            all.extend(deployment.conflict_in_memory());
        }
        all.extend(causes::symptoms(deployment, |node| !node.heads_shard()));
        all.extend(details.iter().cloned());
        all.extend(causes::evictions(deployment));

        all.extend(evidence.complaints.iter().map(quote));
        all.extend(deployment.findings.caveats.iter().cloned());

        // Refused questions, and a gap in the text that hides no node, are not trouble themselves.
        if all.is_empty() && !evidence.gap.as_ref().is_some_and(Gap::hides_nodes) {
            if verdict.standing().is_none_or(|standing| standing.is_writable()) {
                return None;
            }
            all.push(tr!("the replies do not show the cause", "从这些回复看不出原因"));
        }
        all.extend(causes::refusals(deployment));
        match &evidence.gap {
            Some(gap) if gap.hides_nodes() || gap.forbids_plans() => all.insert(0, gap.describe()),
            Some(gap) => all.push(gap.describe()),
            None => {}
        }
        Some(TroubleFacts { all, details, gate, has_errors })
    }
}

fn errors(deployment: &Deployment) -> Vec<String> {
    let mut errors = causes::errors(deployment);
    if !deployment.is_cluster() && deployment.nodes.iter().any(lacks_config) {
        errors.push(tr!(
            "CONFIG is disabled or renamed, so no promotion works unless sentinel.conf has \
             `rename-command` with its new name",
            "CONFIG 已被禁用或改名，除非 sentinel.conf 用 `rename-command` 给出了新名字，\
             否则任何提升都不会成功"
        ));
    }
    errors
}

fn quote(Complaint { line, text }: &Complaint) -> String {
    let text = text.trim_end_matches('.');
    let quote = tr!("line {line} says: `{text}`", "第 {line} 行的原话：`{text}`");
    match meanings::meaning(text) {
        Some(meaning) => tr!("{quote}. {}", "{quote}。{}", meaning.trim_end_matches(['.', '。'])),
        None => quote,
    }
}
