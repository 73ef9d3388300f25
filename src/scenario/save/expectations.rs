//! Updates a scenario's expectations after the user has changed its run.

use std::collections::BTreeSet;

use toml::{Table, Value};
use toml_parser::lexer::TokenKind;

use crate::document::Document;
use crate::write::{expectation, expectation_step};
use crate::{Directives, Scenario, Source, diagnostics::line_of, read::read};
use engine::base::{Error, tr};
use engine::check::{self, Expectation};

/// Replaces each expectation that fails by one of the same kind that holds, if there is one, and
/// lists the violated invariants in `breaks`. A comment at the end has what was removed.
pub(super) fn amended(source: &Source, directives: Directives) -> Result<String, Error> {
    let Scenario { plan, script, seed, .. } = Scenario::read(source, directives)?;
    let (untrue, invariants) = check::untrue(&plan, &script, seed);
    let mut document = Document::parse(&source.text)?;
    let mut removed = Vec::new();

    // One key may hold several expectations, such as the roles of two nodes.
    let entry_of = |it: &Expectation| (it.line, expectation(&it.expect).0);
    let failed =
        BTreeSet::from_iter(untrue.iter().map(|(i, _)| entry_of(&script.expectations[*i])));
    remove_entries(&mut document, source, &failed);
    for (index, old) in script.expectations.iter().enumerate() {
        if let Some((_, instead)) = untrue.iter().find(|(i, _)| *i == index) {
            let (key, value) = expectation(&old.expect);
            removed.push(format!("# expect.{key} = {value} at {}", old.at));
            if let Some(instead) = instead {
                document.add("step", expectation_step(old.at, instead));
            }
        } else if failed.contains(&entry_of(old)) {
            document.add("step", expectation_step(old.at, &old.expect));
        }
    }
    if invariants.iter().any(|result| !result.is_ok()) {
        let violated = invariants.iter().filter(|result| result.is_violated());
        removed.extend(document.file.get("breaks").map(|old| format!("# breaks = {old}")));
        document.set("breaks", Vec::from_iter(violated.map(|result| result.invariant.name)));
    }

    let mut text = document.into_text();
    if !removed.is_empty() {
        let kept = comments(&text);
        removed.extend(comments(&source.text).into_iter().filter(|it| !kept.contains(it)));
        let heading = tr!("not true in this run:", "在这次运行中不成立：");
        text = format!("{}\n\n# {heading}\n{}\n", text.trim_end(), removed.join("\n"));
    }
    Scenario::read(&source.with_text(text.clone()), directives)?;
    Ok(text)
}

/// Removes keys of `expect`, each given with the line of that table, and the steps left empty.
fn remove_entries(document: &mut Document, source: &Source, entries: &BTreeSet<(u32, &str)>) {
    let parsed = read(&source.shown, &source.text).file.step;
    for (step, parsed) in document.tables("step").zip(parsed) {
        let (Some(Value::Table(expect)), Some(written)) =
            (step.get_mut("expect"), parsed.into_inner().expect)
        else {
            continue;
        };
        let line = line_of(&source.text, written.span().start);
        expect.retain(|key, _| !entries.contains(&(line, key)));
        if expect.is_empty() {
            step.remove("expect");
        }
    }
    if let Some(Value::Array(steps)) = document.file.get_mut("step") {
        let has_content = |step: &Table| step.keys().any(|key| key != "at");
        steps.retain(|step| step.as_table().is_some_and(has_content));
    }
}

fn comments(text: &str) -> Vec<String> {
    let tokens = toml_parser::Source::new(text).lex().filter(|it| it.kind() == TokenKind::Comment);
    tokens.map(|token| text[token.span().start()..token.span().end()].into()).collect()
}
