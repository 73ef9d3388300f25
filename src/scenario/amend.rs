//! Updates a scenario's expectations after the user has changed the run, for example by adding a
//! fault in the player. Expectations that no longer hold are replaced, and the changes are marked
//! in the file.

use std::{ops::Range, path::Path};

use serde_spanned::Spanned;
use toml::de::{DeArray, DeTable, DeValue};

use super::{Diagnostics, Directives, diagnostics::line_of, parse_staged, write::expectation};
use crate::base::{Dur, Lang, Localized};
use crate::check::{self, Expect, Expectation};

/// Stands for the caption in [`Remarks::other_run`].
const CAPTION: &str = "{0}";

/// The comments and captions that mark changes in the file.
#[derive(Clone, Copy, Debug)]
pub struct Remarks {
    pub lang: Lang,
    /// The comment above an expectation that no longer holds.
    pub untrue: Localized,
    /// The comment placed above the list of invariants that the run violates.
    pub broken: Localized,
    /// The time at which the run diverges from the narration, and the template used to flag all
    /// captions from then on. `{0}` in it stands for the caption.
    pub other_run: Option<(Dur, Localized)>,
}

/// Returns the scenario's text with its expectations updated to match the run. Each failing
/// expectation is commented out and, if possible, followed by a passing one of the same kind.
///
/// # Errors
/// Fails if the text is not a valid scenario.
pub fn amended(
    name: &str,
    text: &str,
    dir: &Path,
    remarks: &Remarks,
) -> Result<String, Box<Diagnostics>> {
    match remarks.other_run {
        Some((from, template)) => {
            let mark = |caption: &str, lang| template.get(lang).replace(CAPTION, caption);
            amended_with_mark(name, text, dir, Directives::Known, remarks, Some((from, &mark)))
        }
        None => amended_with_mark(name, text, dir, Directives::Known, remarks, None),
    }
}

/// Puts a mark in front of a caption.
pub(crate) type CaptionMark<'a> = &'a dyn Fn(&str, Lang) -> String;

/// Like [`amended`], with a function in place of the template in [`Remarks::other_run`].
pub(crate) fn amended_with_mark(
    name: &str,
    text: &str,
    dir: &Path,
    directives: Directives,
    remarks: &Remarks,
    other_run: Option<(Dur, CaptionMark<'_>)>,
) -> Result<String, Box<Diagnostics>> {
    let (scenario, _) = parse_staged(name, text, dir, directives)?;
    let (untrue, findings) = check::untrue(&scenario.plan, &scenario.script, scenario.seed);
    let Ok(tree) = DeTable::parse(text) else { return Ok(text.to_string()) };
    let tree = tree.get_ref();
    let steps = as_array(tree.get("step"));
    let mut edits = Vec::new();
    if let Some((from, mark)) = other_run {
        let told = as_array(tree.get("lesson").and_then(|lesson| lesson.get_ref().get("say")));
        for told in
            steps.into_iter().chain(told).flat_map(|all| all.iter()).map(|told| told.get_ref())
        {
            let at = told.get("at").and_then(|at| Dur::parse(at.get_ref().as_str()?).ok());
            if at.is_some_and(|at| at >= from) {
                let texts = [told.get("say"), told.get("text")].into_iter().flatten();
                for text in texts {
                    mark_text(text, remarks.lang, mark, &mut edits);
                }
            }
        }
    }
    for step in steps.into_iter().flat_map(|all| all.iter()) {
        let Some(expect) = step.get_ref().get("expect") else { continue };
        let line = line_of(text, expect.span().start);
        let of_step =
            scenario.script.expectations.iter().enumerate().filter(|(_, e)| e.line == line);
        let now = |(i, e): (usize, &Expectation)| {
            let key = expectation(&e.expect).0;
            match untrue.iter().find(|(wrong, _)| *wrong == i) {
                Some((_, instead)) => {
                    Amendment { key, has_failed: true, to_write: instead.clone() }
                }
                None => Amendment { key, has_failed: false, to_write: Some(e.expect.clone()) },
            }
        };
        let now: Vec<Amendment> = of_step.map(now).collect();
        if now.iter().any(|amendment| amendment.has_failed) {
            amend_step(text, step, expect, &now, remarks.untrue.get(remarks.lang), &mut edits);
        }
    }
    if findings.iter().any(|f| !f.is_ok()) {
        let broken = findings.iter().filter(|f| f.is_broken());
        let names: Vec<String> = broken.map(|f| format!("\"{}\"", f.invariant.name)).collect();
        let line = format!("breaks = [{}]\n", names.join(", "));
        let remark = remarks.broken.get(remarks.lang);
        edits.push(match tree.get_key_value("breaks") {
            Some((key, value)) => {
                let old = whole_lines(text, &(key.span().start..value.span().end));
                (old.clone(), as_comment(remark, &text[old]) + &line)
            }
            None => (0..0, format!("# {remark}\n{line}")),
        });
    }
    let mut out = text.to_string();
    edits.sort_by_key(|(place, _)| place.start);
    for (place, new) in edits.into_iter().rev() {
        out.replace_range(place, &new);
    }
    Ok(out)
}

fn as_array<'a, 'b>(all: Option<&'a Spanned<DeValue<'b>>>) -> Option<&'a DeArray<'b>> {
    all.and_then(|all| all.get_ref().as_array())
}

/// Flags a caption, in every language, as no longer matching the run.
fn mark_text(
    told: &Spanned<DeValue<'_>>,
    lang: Lang,
    mark: CaptionMark<'_>,
    edits: &mut Vec<Edit>,
) {
    match told.get_ref() {
        DeValue::String(text) if !text.starts_with(&mark("", lang)) => {
            let marked = toml::Value::String(mark(text.trim(), lang));
            edits.push((told.span(), marked.to_string()));
        }
        DeValue::Table(texts) => {
            for (name, text) in texts {
                mark_text(text, Lang::of(name.get_ref()).unwrap_or(lang), mark, edits);
            }
        }
        _ => {}
    }
}

/// What becomes of an expectation.
struct Amendment {
    key: &'static str,
    has_failed: bool,
    /// The original if it passed, or else a passing replacement of the same kind, if one exists.
    to_write: Option<Expect>,
}

type Edit = (Range<usize>, String);

fn amend_step(
    text: &str,
    step: &Spanned<DeValue<'_>>,
    expect: &Spanned<DeValue<'_>>,
    now: &[Amendment],
    remark: &str,
    edits: &mut Vec<Edit>,
) {
    let (Some(of_step), Some(table)) = (step.get_ref().as_table(), expect.get_ref().as_table())
    else {
        return;
    };
    let begin = expect.span().start;
    let in_braces = text[begin..].starts_with('{');
    if in_braces
        && !text[..begin]
            .rsplit('\n')
            .next()
            .is_some_and(|line| line.trim_start().starts_with("expect"))
    {
        // The whole step is on one line, so the old expectations can't be kept as a comment. Remove
        // them.
        edits.push((expect.span(), "{}".into()));
        return;
    }
    let is_replaced = |key: &str| in_braces || now.iter().any(|a| a.key == key && a.has_failed);
    let gone = table
        .iter()
        .filter(|(key, _)| is_replaced(key.get_ref()))
        .flat_map(|(k, v)| lines_of_entry(text, k.span(), v));
    let mut old: Vec<_> =
        if in_braces { vec![whole_lines(text, &expect.span())] } else { gone.collect() };
    old.sort_by_key(|place| place.start);
    // Merge adjacent lines, so that they are commented out together under one remark.
    old.dedup_by(|next, last| {
        let together = next.start <= last.end;
        if together {
            last.end = last.end.max(next.end);
        }
        together
    });
    let mut new: Vec<(&'static str, String)> = Vec::new();
    for instead in now.iter().filter(|a| is_replaced(a.key)).filter_map(|a| a.to_write.as_ref()) {
        let (key, value) = expectation(instead);
        if is_replaced(key) || !table.contains_key(key) {
            add_expectation(&mut new, key, value);
        }
    }
    let stays = table.iter().any(|(key, _)| !is_replaced(key.get_ref())) || !new.is_empty();
    if !stays && of_step.iter().all(|(key, _)| matches!(&**key.get_ref(), "at" | "expect")) {
        // The step would be empty without its expectations, so comment out the whole step.
        let ends = old.iter().map(|place| place.end);
        let at = of_step.get("at").map_or(0, |at| whole_lines(text, &at.span()).end);
        let whole = whole_lines(text, &step.span()).start..ends.chain([at]).max().unwrap_or(at);
        edits.push((whole.clone(), as_comment(remark, &text[whole])));
        return;
    }
    // Below a table header such as `[step.expect]`, keys need no `expect.` prefix.
    let prefix = if text[begin..].starts_with('[') { "" } else { "expect." };
    let new: String = new.iter().map(|(key, value)| format!("{prefix}{key} = {value}\n")).collect();
    edits.extend(old.iter().map(|place| (place.clone(), as_comment(remark, &text[place.clone()]))));
    if let Some((_, last)) = edits.last_mut() {
        last.push_str(&new);
    }
}

/// Adds an expectation. If `key` already holds a table of nodes, the new node is merged into it.
/// Any other existing value wins.
fn add_expectation(all: &mut Vec<(&'static str, String)>, key: &'static str, value: String) {
    let Some((_, before)) = all.iter_mut().find(|(k, _)| *k == key) else {
        all.push((key, value));
        return;
    };
    let inside = |table: &str| Some(table.strip_prefix("{ ")?.strip_suffix(" }")?.to_string());
    if let (Some(a), Some(b)) = (inside(before), inside(&value))
        && let Some((name, _)) = b.split_once(" = ")
        && !format!(", {a}").contains(&format!(", {name} = "))
    {
        *before = format!("{{ {a}, {b} }}");
    }
}

/// Returns the lines that a key and its value occupy. With dotted keys, a table's lines need not be
/// contiguous.
fn lines_of_entry(
    text: &str,
    key: Range<usize>,
    value: &Spanned<DeValue<'_>>,
) -> Vec<Range<usize>> {
    match value.get_ref().as_table() {
        Some(table) if !text[value.span().start..].starts_with('{') => {
            table.iter().flat_map(|(key, value)| lines_of_entry(text, key.span(), value)).collect()
        }
        _ => vec![whole_lines(text, &(key.start..value.span().end))],
    }
}

fn whole_lines(text: &str, place: &Range<usize>) -> Range<usize> {
    let begin = text[..place.start].rfind('\n').map_or(0, |i| i + 1);
    begin..text[place.end..].find('\n').map_or(text.len(), |i| place.end + i + 1)
}

fn as_comment(remark: &str, lines: &str) -> String {
    let lines = lines
        .lines()
        .map(|line| if line.is_empty() { "#\n".into() } else { format!("# {line}\n") });
    format!("# {remark}\n{}", lines.collect::<String>())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::localized;
    use crate::scenario::parse;
    use crate::trace::Level;

    const REMARKS: Remarks = Remarks {
        lang: Lang::En,
        untrue: localized("not so:", "不是这样："),
        broken: localized("broken:", "被打破："),
        other_run: Some((Dur::secs(1), localized("Before: {0}", "之前：{0}"))),
    };

    /// A scenario in which n1 is killed and its replica takes over.
    const BEGIN: &str = "title = \"t\"\nend = \"12s\"\n[cluster]\nform = \"nodes.conf\"\nconfig = \
                         { cluster-node-timeout = 1000 }\n[[step]]\nat = \"1s\"\ndo.kill = \
                         \"n1\"\n";

    fn amend(steps: &str) -> String {
        let text = format!("{BEGIN}{steps}");
        let out = amended("t", &text, Path::new(""), &REMARKS).unwrap_or_else(|e| panic!("{e}"));
        let scenario = parse("t", &out, Path::new("")).unwrap_or_else(|e| panic!("{e}\n{out}"));
        let outcome = scenario.run(scenario.seed, Level::Headline);
        assert!(outcome.ok(), "{out}\n{:?}", outcome.verdicts);
        out.strip_prefix(BEGIN).expect("what comes before it stays").to_string()
    }

    #[test]
    fn comments_out_failed_expectations_and_adds_valid_ones() {
        let so = "[[step]]\nat = \"10s\"\nexpect.role = { n2 = \"master\" } # as \
                  ever\nexpect.agreement = true\n";
        assert_eq!(amend(so), so);
        assert_eq!(
            amend(
                "[[step]]\nat = \"10s\"\nexpect.agreement = true\nexpect.role = { n1 = \
                 \"master\", n2 = \"master\" }\n"
            ),
            "[[step]]\nat = \"10s\"\nexpect.agreement = true\n# not so:\n# expect.role = { n1 = \
             \"master\", n2 = \"master\" }\nexpect.role = { n1 = \"down\", n2 = \"master\" }\n"
        );
        assert_eq!(
            amend(
                "[[step]]\nat = \"10s\"\nexpect.no-failover = \"any\"\nexpect.happened = {\n  \
                 what = \"pfail\", times = 0 }\n"
            ),
            "[[step]]\nat = \"10s\"\n# not so:\n# expect.no-failover = \"any\"\n# expect.happened \
             = {\n#   what = \"pfail\", times = 0 }\nexpect.failover = { of = \"n1\" \
             }\nexpect.happened = { what = \"pfail\" }\n"
        );
    }

    #[test]
    fn finds_expectations_in_every_toml_syntax() {
        let order = "[{ what = \"promoted\" }, { what = \"killed\" }]";
        for (steps, left) in [
            (
                format!(
                    "[[step]]\nat = \"10s\"\nexpect = {{ agreement = true, order = {order} }}\n"
                ),
                "expect.agreement = true\n",
            ),
            (
                format!(
                    "[[step]]\nat = \"10s\"\n[step.expect]\norder = {order}\nlink.n4 = \"up\"\n"
                ),
                "link = { n4 = \"down\" }\n",
            ),
            (
                "[[step]]\nat = \"10s\"\nexpect.link.n4 = \"up\"\nexpect.link.n5 = \"up\"\n".into(),
                "expect.link = { n4 = \"down\", n5 = \"up\" }\n",
            ),
            (
                format!(
                    "[[step]]\nat = \"10s\"\nexpect.order = {order}\n[[step]]\nat = \"11s\"\nsay \
                     = \"x\"\n"
                ),
                "[[step]]\nat = \"11s\"\nsay = \"Before: x\"\n",
            ),
        ] {
            let out = amend(&steps);
            assert!(out.contains("# not so:\n# ") && out.contains(left), "{out}");
        }
    }
}
