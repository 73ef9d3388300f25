//! Converts `[[lesson.bug]]`: a script with a mistake, and its possible fixes.

use std::ops::Range;

use serde_spanned::Spanned;

use super::{Lower, groups::Naming};
use crate::lesson::staging::{Bug, ScriptLine, Variant};
use crate::schema::{self, Do, Words};
use engine::base::{Dur, tr};
use engine::params::choices;
use engine::world::plan::Step;
use support::Order as _;

/// The time between two actions of a script.
const ACTION_INTERVAL: Dur = Dur::ms(100);
const MAX_LINES: usize = 20;
const MAX_ACTIONS: usize = 100;
const FORMS: [&str; 8] = [
    "NODE> COMMAND",
    "print TEXT",
    "sleep SECONDS",
    "start NODE",
    "stop NODE",
    "kill NODE",
    "copy FROM TO",
    "redis-cli ARGUMENTS",
];

/// What all versions of a script share.
struct ScriptSetup {
    steps: Vec<Step>,
    at: Dur,
    end: Dur,
}

impl Lower {
    /// `initial` contains the steps that set up the network.
    pub(super) fn bug(&mut self, spanned: &Spanned<schema::Bug>, initial: &[Step]) -> Option<Bug> {
        let table = spanned.get_ref();
        let place = spanned.span();
        let section = self.section(&table.section, place.clone());
        let text = self.text(table.text.as_ref(), &place, "text");
        let because = self.text(table.because.as_ref(), &place, "because");
        let pointers = self.pointers(&table.points);
        let mut setup = ScriptSetup {
            steps: initial.to_vec(),
            at: table.at.map_or(Dur::ZERO, |at| at.0),
            end: self.time(&table.end, &place, "end"),
        };
        setup.steps.extend(self.separate_steps(&table.step));
        self.reject_goal_times(&table.check);
        let goals = self.goals(&table.check);
        if table.check.is_empty() {
            self.report_missing(
                place.clone(),
                tr!("the bug has no check", "这个找错题没有检查项"),
                tr!("add [[lesson.bug.check]]", "请添加 [[lesson.bug.check]]"),
            );
        }
        self.check_count(place.clone(), "fix", table.fix.len(), 2..=4);
        let mut before = self.code(&table.code, &place, "code")?;
        let wrong = self.code(&table.wrong, &place, "wrong")?;
        let first = self.only_occurrence(&wrong, &before, super::span(&table.wrong)?)?;
        let after = before.split_off(first + wrong.len());
        let wrong = before.split_off(first);
        let mut variants = vec![self.variant(wrong.clone(), &table.does, &setup, place)];
        for fix in &table.fix {
            let schema::Fix { code, does, why } = fix.get_ref();
            let lines = indented(&self.code(code, &fix.span(), "code")?, &wrong[0]);
            let variant = self.variant(lines, does, &setup, fix.span());
            variants.push(Variant { why: self.optional_text(why, "why"), ..variant });
        }
        let ScriptSetup { at, end, .. } = setup;
        Some(Bug { section, text, because, pointers, at, end, goals, before, after, variants })
    }

    /// Returns the index at which `code` has these lines, which must occur exactly once.
    fn only_occurrence(
        &mut self,
        lines: &[String],
        code: &[String],
        place: Range<usize>,
    ) -> Option<usize> {
        let found = occurrences(lines, code);
        let [first] = found[..] else {
            let message = tr!(
                "these lines appear {} times in `code`",
                "这几行在 `code` 中出现了 {} 次",
                found.len()
            );
            let help = tr!(
                "copy whole lines that appear once in `code`",
                "请完整地抄写在 `code` 中只出现一次的行"
            );
            return self.reject(place, message, help);
        };
        Some(first)
    }

    /// Splits code into lines, of which there is at least one.
    fn code(
        &mut self,
        code: &Option<Spanned<String>>,
        place: &Range<usize>,
        key: &str,
    ) -> Option<Vec<String>> {
        let code = self.require(code, place.clone(), &format!("{key} = '''...'''"))?;
        let lines = code.get_ref().trim_end().lines().map(|line| line.trim_end().to_string());
        let lines: Vec<String> = lines.skip_while(String::is_empty).collect();
        if !(1..=MAX_LINES).contains(&lines.len()) {
            let message = tr!(
                "`{key}` must have 1 to {MAX_LINES} lines, not {}",
                "`{key}` 必须有 1 到 {MAX_LINES} 行，实际有 {} 行",
                lines.len()
            );
            return self.reject(code.span(), message, None);
        }
        Some(lines)
    }

    fn variant(
        &mut self,
        lines: Vec<String>,
        does: &[Spanned<String>],
        setup: &ScriptSetup,
        place: Range<usize>,
    ) -> Variant {
        self.check_count(place.clone(), "does", does.len(), 1..=MAX_ACTIONS);
        let steps = setup.steps.clone();
        let mut variant = Variant { lines, does: Vec::new(), prints: Vec::new(), steps, why: None };
        let mut at = setup.at;
        for line in does.iter().take(MAX_ACTIONS) {
            let text = line.get_ref();
            let mut actions = Vec::new();
            if let Some(printed) = text.strip_prefix("print ") {
                variant.prints.push(printed.into());
            } else if let Some(seconds) = text.strip_prefix("sleep ") {
                at += self.sleep(seconds, setup.end, line.span()).unwrap_or_default();
            } else if let Some(action) = action(line) {
                at += ACTION_INTERVAL;
                actions = self.action(&action, line.span(), Naming::Fixed).unwrap_or_default();
                variant.steps.extend(actions.iter().cloned().map(|action| Step::new(at, action)));
            } else {
                self.report(
                    line.span(),
                    tr!("a script cannot do `{text}`", "脚本无法执行 `{text}`"),
                    choices(&FORMS),
                );
            }
            variant.does.push(ScriptLine { at, text: text.clone(), actions });
        }
        if at > setup.end {
            let help = tr!(
                "set `end` to {at} or later; each action takes {ACTION_INTERVAL}",
                "请把 `end` 设为 {at} 或更晚；每个动作耗时 {ACTION_INTERVAL}"
            );
            self.report(
                place,
                tr!("the script is checked before it ends", "脚本还没执行完就到了检查的时间"),
                help,
            );
        }
        variant.steps.order_by_key(|step| step.at);
        variant
    }

    fn sleep(&mut self, seconds: &str, end: Dur, place: Range<usize>) -> Option<Dur> {
        if let Ok(time) = Dur::parse(&format!("{seconds}s"))
            && time <= end
        {
            return Some(time);
        }
        let message = tr!("a script cannot sleep `{seconds}`", "脚本无法等待 `{seconds}` 秒");
        let help = tr!(
            "write a number of seconds, at most the script's `end` of {end}",
            "请写一个秒数，且不超过脚本的 `end`（{end}）"
        );
        self.reject(place, message, help)
    }
}

/// Returns the indices at which `code` has these lines, at any indentation.
fn occurrences(lines: &[String], code: &[String]) -> Vec<usize> {
    let windows = code.windows(lines.len()).enumerate();
    windows.filter(|(_, window)| indented(lines, &window[0]) == *window).map(|(i, _)| i).collect()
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
