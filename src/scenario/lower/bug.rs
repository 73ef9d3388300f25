//! Converts `[[lesson.bug]]`: a script with a mistake, and its possible fixes.

use std::ops::Range;

use serde_spanned::Spanned;

use super::super::lesson::staging::{Bug, Variant};
use super::super::schema::{self, Do, Words};
use super::Lower;
use crate::base::Dur;
use crate::world::plan::Step;

/// The time between two actions of a script.
const PACE: Dur = Dur::ms(100);
const MAX_LINES: usize = 20;
const MAX_ACTIONS: usize = 100;
const FORMS: &str = "write `NODE> COMMAND`, `print TEXT`, `sleep SECONDS`, `start NODE`, \
                     `stop NODE`, `kill NODE`, `copy FROM TO` or `redis-cli ARGUMENTS`";

/// What all versions of a script share.
struct Setup {
    steps: Vec<Step>,
    at: Dur,
    end: Dur,
}

impl Lower {
    /// `initial` contains the steps that set up the network.
    pub(super) fn bug(&mut self, b: &Spanned<schema::Bug>, initial: &[Step]) -> Option<Bug> {
        let t = b.get_ref();
        let place = b.span();
        let section = self.section(&t.section, place.clone(), "the bug");
        let text = self.text(t.text.as_ref(), &place, "text");
        let because = self.text(t.because.as_ref(), &place, "because");
        let pointers = self.pointers(&t.points);
        let mut setup = Setup {
            steps: initial.to_vec(),
            at: t.at.map_or(Dur::ZERO, |at| at.0),
            end: self.time(&t.end, &place, "the check of the script (end)"),
        };
        setup.steps.extend(self.apart(|l| l.steps(&t.step, true)).0);
        let goals = self.goals(&t.check, setup.end);
        if t.check.is_empty() {
            self.missing(place.clone(), "the bug has no check", "add [[lesson.bug.check]]");
        }
        if !(2..=4).contains(&t.fix.len()) {
            let help = "give it 2 to 4 [[lesson.bug.fix]]";
            self.missing(place.clone(), format!("the bug has {} fixes", t.fix.len()), help);
        }
        let mut before = self.code(&t.code, &place, "code")?;
        let wrong = self.code(&t.wrong, &place, "wrong")?;
        let is_here = |i: &usize| indented(&wrong, &before[*i]) == before[*i..*i + wrong.len()];
        let starts = 0..(before.len() + 1).saturating_sub(wrong.len());
        let found: Vec<usize> = starts.filter(is_here).collect();
        let [first] = found[..] else {
            let message = format!("the code has these lines {} times", found.len());
            let help = "copy whole lines that occur once in `code`";
            return self.reject(super::span(&t.wrong)?, message, help);
        };
        let after = before.split_off(first + wrong.len());
        let wrong = before.split_off(first);
        let mut variants = vec![self.variant(wrong.clone(), &t.does, &setup, place)];
        for fix in &t.fix {
            let f = fix.get_ref();
            let lines = indented(&self.code(&f.code, &fix.span(), "code")?, &wrong[0]);
            let variant = self.variant(lines, &f.does, &setup, fix.span());
            variants.push(Variant { why: self.optional_text(&f.why, "why"), ..variant });
        }
        let Setup { at, end, .. } = setup;
        Some(Bug { section, text, because, pointers, at, end, goals, before, after, variants })
    }

    /// Splits code into lines, of which there is at least one.
    fn code(
        &mut self,
        code: &Option<Spanned<String>>,
        place: &Range<usize>,
        key: &str,
    ) -> Option<Vec<String>> {
        let help = format!("add: {key} = '''...'''");
        let code = self.need(code, place.clone(), format!("there is no `{key}`"), &help)?;
        let lines = code.get_ref().trim_end().lines().map(|line| line.trim_end().to_string());
        let lines: Vec<String> = lines.skip_while(String::is_empty).collect();
        if !(1..=MAX_LINES).contains(&lines.len()) {
            let help = format!("write 1 to {MAX_LINES} lines");
            return self.reject(code.span(), format!("`{key}` has {} lines", lines.len()), &help);
        }
        Some(lines)
    }

    fn variant(
        &mut self,
        lines: Vec<String>,
        does: &[Spanned<String>],
        setup: &Setup,
        place: Range<usize>,
    ) -> Variant {
        if !(1..=MAX_ACTIONS).contains(&does.len()) {
            let help = format!("list 1 to {MAX_ACTIONS} lines, such as: does = [\"n1> PING\"]");
            self.missing(place.clone(), format!("`does` has {} lines", does.len()), &help);
        }
        let steps = setup.steps.clone();
        let mut variant = Variant { lines, does: Vec::new(), prints: Vec::new(), steps, why: None };
        let mut at = setup.at;
        for line in does.iter().take(MAX_ACTIONS) {
            let text = line.get_ref();
            if let Some(printed) = text.strip_prefix("print ") {
                variant.prints.push(printed.into());
            } else if let Some(seconds) = text.strip_prefix("sleep ") {
                match Dur::parse(&format!("{seconds}s")) {
                    Ok(time) if time <= setup.end => at += time,
                    _ => {
                        let help =
                            format!("write a number of seconds up to the end, {}", setup.end);
                        self.wrong(line.span(), format!("a script cannot sleep `{seconds}`"), help);
                    }
                }
            } else if let Some(action) = action(line) {
                at += PACE;
                let actions = self.action(&action, line.span()).unwrap_or_default();
                variant.steps.extend(actions.into_iter().map(|action| Step { at, action }));
            } else {
                self.wrong(line.span(), format!("a script cannot do `{text}`"), FORMS);
            }
            variant.does.push((at, text.clone()));
        }
        if at > setup.end {
            let help = format!("it runs until {at}, because each action takes {PACE}");
            self.wrong(place, "the script is checked before it ends", help);
        }
        variant.steps.sort_by_key(|step| step.at);
        variant
    }
}

/// Shifts lines so that the first one is indented like `model`.
fn indented(lines: &[String], model: &str) -> Vec<String> {
    let indent = |line: &str| line.len() - line.trim_start_matches(' ').len();
    let shift = |line: &String| {
        if line.is_empty() {
            return String::new();
        }
        let spaces = (indent(line) + indent(model)).saturating_sub(indent(&lines[0]));
        " ".repeat(spaces) + line.trim_start_matches(' ')
    };
    lines.iter().map(shift).collect()
}

/// Reads a line of `does` as the `do` of a step.
fn action(line: &Spanned<String>) -> Option<Do> {
    let part = |text: &str| Spanned::new(line.span(), text.to_string());
    let node = |name: &str| Words(vec![part(name)]);
    let (word, rest) = line.get_ref().split_once(' ')?;
    Some(match word {
        "start" => Do::Start(node(rest)),
        "stop" => Do::Stop(node(rest)),
        "kill" => Do::Kill(node(rest)),
        "copy" => {
            let (from, to) = rest.split_once(' ')?;
            Do::Copy(schema::CopyFile { from: Some(part(from)), to: Some(part(to)) })
        }
        "redis-cli" => {
            Do::RedisCli(schema::RedisCli { run: Some(part(rest)), ..Default::default() })
        }
        _ => {
            let node = Some(node(word.strip_suffix('>')?));
            Do::Command(schema::Command { node, run: Some(part(rest)) })
        }
    })
}
