//! Lessons in the web page: provides their text and questions, and checks the learner's answers and
//! exercise.

use serde_json::{Value, json};

use super::{Reply, Session, misuse};
use crate::base::{Dur, Lang, SimTime};
use crate::player::answers::{self, found, tolerance, with_unit};
use crate::player::steps;
use crate::scenario::lesson::exam::{Truth, changes, replay};
use crate::scenario::lesson::{Answer, Lesson, panel::Panel, shown::SPEEDS, text::reading_time};

/// Returns a lesson's text and questions. The correct answers are measured later, in [`answer`].
pub fn lesson(l: &Lesson, lang: Lang) -> Value {
    let says = l.says.iter().map(|s| {
        let text = s.text.get(lang);
        json!({"t": s.at.0, "text": text, "reads": reading_time(text).0, "node": s.shown.node,
               "panel": s.shown.panel.map(Panel::name), "speed": s.shown.speed.map(|i| SPEEDS[i])})
    });
    let questions = l.predictions.iter().map(|p| {
        let (choices, unit, near) = match &p.answer {
            Answer::Choice(all) => (Some(all.iter().map(|c| c.text.get(lang)).collect::<Vec<_>>()), None, None),
            Answer::Number { measure, near } => {
                (None, Some(with_unit(measure, &"", lang).trim().to_string()), Some(tolerance(measure, *near, lang)))
            }
        };
        json!({"t": p.at.0, "until": p.until.0, "question": p.question.get(lang), "choices": choices, "unit": unit, "near": near})
    });
    let (new, old) = l.terms();
    let terms = new.iter().chain(&old).map(|t| json!([t.word.get(lang), t.meaning.get(lang)]));
    json!({
        "order": l.order,
        "title": l.title.get(lang),
        "goal": l.goal.get(lang),
        "says": says.collect::<Vec<_>>(),
        "questions": questions.collect::<Vec<_>>(),
        "task": l.exercise.task.get(lang),
        "hints": l.exercise.hints.iter().map(|h| h.get(lang)).collect::<Vec<_>>(),
        "solution": l.exercise.solution.len(),
        "summary": l.summary.get(lang),
        "versions": l.versions.as_ref().map(|v| v.get(lang)),
        "commands": l.commands.iter().map(|c| answers::command(c, lang)).collect::<Vec<_>>(),
        "terms": terms.collect::<Vec<_>>(),
    })
}

/// Checks an answer. `given` is a number or the index of a choice, or missing if the learner
/// skipped the question.
pub fn answer(session: &Session, request: &Value) -> Reply {
    let lesson = session.lesson()?;
    let p = request["question"]
        .as_u64()
        .and_then(|i| lesson.predictions.get(i as usize))
        .ok_or_else(|| misuse("no such question"))?;
    let given = request["given"].as_u64().map(|n| match p.answer {
        Answer::Choice(_) => Truth::Choice(n as usize),
        Answer::Number { .. } => Truth::Number(n),
    });
    let (w, book) = replay(&session.plan, session.seed, session.branch().actions(), p.until);
    let truth = p.truth(&w, &book);
    let both = given.zip(truth);
    let proof = truth.map_or(Vec::new(), |truth| p.proof(&w, &book, truth, session.lang));
    Ok(json!({
        "right": both.is_some_and(|(given, truth)| p.is_right(given, truth)),
        "close": both.is_some_and(|(given, truth)| p.is_close(given, truth)),
        "truth": truth.and_then(|t| answers::answer(p, t, session.lang)),
        "given": given.and_then(|t| answers::answer(p, t, session.lang)),
        "because": p.because.get(session.lang),
        "seen": proof.iter().map(|f| found(f, session.lang)).collect::<Vec<_>>(),
    }))
}

/// Checks the exercise. If it is solved, the reply lists what the learner's actions changed.
pub fn check(session: &Session, now: SimTime) -> Reply {
    let exercise = &session.lesson()?.exercise;
    let now = Dur(now.0.saturating_sub(session.branch().formed().0));
    let examine =
        |actions| exercise.examine(&session.plan, session.seed, actions, now, session.lang);
    let after = examine(session.branch().actions());
    let ok = after.iter().all(|f| f.verdict.ok);
    let changed = if ok { changes(&examine(&[]), &after, session.lang) } else { Vec::new() };
    let changed = changed.iter().map(|c| answers::change(c, session.lang));
    let verdicts = after.iter().map(|f| {
        let v = &f.verdict;
        json!({"ok": v.ok, "t": v.at.0, "text": v.text, "seen": if v.ok { "" } else { &v.seen }})
    });
    Ok(
        json!({"ok": ok, "verdicts": verdicts.collect::<Vec<_>>(), "changed": changed.collect::<Vec<_>>()}),
    )
}

/// Applies one step of the solution at its scheduled time.
pub fn solve(session: &mut Session, step: usize) -> Reply {
    let Some(step) = session.lesson()?.exercise.solution.get(step).cloned() else {
        return Ok(Value::Null);
    };
    // Never schedule a step earlier than the previous action.
    let last = session.branch().actions().last().map_or(SimTime::ZERO, |(at, _)| *at);
    let t = last.max(session.branch().formed() + step.at);
    let line = steps::line(&step.action);
    session.act(t, vec![step.action])?;
    Ok(json!({"t": step.at.0, "line": line, "info": session.info()}))
}
