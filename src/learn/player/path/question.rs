//! Predictions: the question, and its answer at the moment when the run gives it.

use super::card::{Card, CardBlock, CardChoice, LessonInput, pieces};
use super::{LessonPath, words};
use crate::learn::player::answers::{answer, tolerance};
use crate::learn::player::ink::Ink;
use crate::scenario::lesson::exam::{Truth, replay};
use crate::scenario::lesson::{Answer, Prediction};
use engine::base::{Lang, tr};

/// The learner's answer to a question, along with the correct answer.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Reply {
    pub asked: bool,
    /// The learner's answer, or `None` if the question is still open or was skipped.
    pub given: Option<Truth>,
    pub truth: Option<Truth>,
    pub right: bool,
}

/// The truth of a question that the run does not answer, which can happen with another seed. No
/// question has this choice, so no answer matches it.
const UNDECIDED: Truth = Truth::Choice(usize::MAX);

/// Says how the learner's answer compares with the truth. `truth` is the sentence with the right
/// answer.
fn describe_accuracy(
    reply: Reply,
    prediction: &Prediction,
    given: &str,
    truth: &str,
    lang: Lang,
) -> String {
    if reply.given == reply.truth {
        return tr!(lang, "Correct: {given}.", "答对了，是{given}。");
    }
    let said = match (reply.given, reply.truth) {
        _ if reply.right => tr!(
            lang,
            "You said {given}, which is close enough.",
            "你的预测是{given}，在误差范围内。"
        ),
        (Some(guess), Some(right)) if prediction.is_close(guess, right) => {
            tr!(lang, "You said {given}, which is close.", "你的预测是{given}，很接近。")
        }
        _ => you_said(given, lang),
    };
    tr!(lang, "{said} {truth}", "{said}{truth}")
}

impl LessonPath {
    pub(super) fn give_answer(&mut self, question: usize) {
        let prediction = &self.lesson.predictions[question];
        self.replies[question].given = match prediction.answer {
            Answer::Choice(_) => Some(Truth::Choice(prediction.order(self.seed)[self.highlighted])),
            Answer::Number { .. } => self.typed.parse().ok().map(Truth::Number),
        };
        self.forward();
    }

    pub(super) fn reveal(&mut self, question: usize) {
        let prediction = &self.lesson.predictions[question];
        let reply = &mut self.replies[question];
        if reply.truth.is_none() {
            let (w, book) = replay(&self.plan, self.seed, &[], prediction.until);
            let truth = prediction.truth(&w, &book).unwrap_or(UNDECIDED);
            reply.truth = Some(truth);
            reply.right = reply.given.is_some_and(|given| prediction.is_right(given, truth));
        }
    }

    pub(super) fn question_card(&self, card: &mut Card, question: usize, lang: Lang) {
        let prediction = &self.lesson.predictions[question];
        card.heading = words::PREDICT.get(lang).into();
        card.cue.pointers.clone_from(&self.lesson.predictions[question].question_pointers);
        card.text(prediction.question.get(lang), Ink::Strong);
        let mut enter = words::ANSWER;
        match &prediction.answer {
            Answer::Choice(all) => {
                let choice = |index: usize| CardChoice {
                    pieces: pieces(all[index].text.get(lang)),
                    has_failed: false,
                };
                let choices = prediction.order(self.seed).into_iter().map(choice).collect();
                card.blocks.push(CardBlock::Choices { choices, highlighted: self.highlighted });
            }
            Answer::Number { measure, near } => {
                let unit = measure.with_unit(&"", lang);
                let after = format!("{unit} {}", tolerance(measure, *near, lang)).trim().into();
                card.blocks.push(CardBlock::Field {
                    text: self.typed.clone(),
                    is_number: true,
                    after,
                });
                if self.typed.is_empty() {
                    enter = words::SKIP;
                }
            }
        }
        card.button(LessonInput::Enter, enter.get(lang));
    }

    /// Fills the card for the time after a question.
    pub(super) fn waiting_card(&self, card: &mut Card, question: usize, lang: Lang) {
        card.cue.pointers.clone_from(&self.lesson.predictions[question].question_pointers);
        if self.replies[question].truth.is_none() {
            card.heading = words::PREDICT.get(lang).into();
            card.aside(self.lesson.predictions[question].question.get(lang));
            if let Some(given) = self.quoted(question, self.replies[question].given, lang) {
                card.text(&you_said(&given, lang), Ink::Text);
            }
        }
    }

    pub(super) fn answer_card(&self, card: &mut Card, question: usize, lang: Lang) {
        let prediction = &self.lesson.predictions[question];
        let reply = self.replies[question];
        card.heading = words::RESULT.get(lang).into();
        card.cue.pointers.clone_from(&self.lesson.predictions[question].answer_pointers);
        card.aside(prediction.question.get(lang));
        let Some(truth) = self.quoted(question, reply.truth, lang) else {
            card.text(words::UNDECIDED.get(lang), Ink::Warn);
            return;
        };
        let truth = tr!(lang, "The answer is {truth}.", "正确答案是{truth}。");
        match self.quoted(question, reply.given, lang) {
            Some(given) => {
                let text = describe_accuracy(reply, prediction, &given, &truth, lang);
                card.verdict(reply.right, &text);
            }
            None => card.text(&truth, Ink::Strong),
        }
        card.text(prediction.because.get(lang), Ink::Voice);
    }

    /// Returns an answer to a question as a part of a sentence. Choices get quotation marks.
    fn quoted(&self, question: usize, given: Option<Truth>, lang: Lang) -> Option<String> {
        let given = given?;
        let text = answer(&self.lesson.predictions[question], given, lang)?;
        Some(match given {
            Truth::Choice(_) => format!("“{}”", text.trim_end_matches(['.', '。'])),
            // Chinese puts a space between its own characters and a number.
            _ if lang == Lang::Zh => format!(" {text}"),
            _ => text,
        })
    }
}

fn you_said(given: &str, lang: Lang) -> String {
    tr!(lang, "You said {given}.", "你的预测是{given}。")
}
