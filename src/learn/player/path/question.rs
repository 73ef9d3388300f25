//! Predictions: the question, and its answer at the moment when the run gives it.

use super::card::{Card, CardBlock, CardChoice, LessonInput, pieces};
use super::{LessonPath, words};
use crate::player::answers::{answer, tolerance};
use crate::player::ink::Ink;
use engine::base::{Lang, tr};
use scenario::{Answer, Prediction, Truth, replay};

/// The truth of a question that the run does not answer, which can happen with another seed. No
/// question has this choice, so no answer matches it.
const UNDECIDED: Truth = Truth::Choice(usize::MAX);

/// Says how the learner's answer compares with the truth. `truth` is the sentence with the right
/// answer.
fn describe_accuracy(
    prediction: &Prediction,
    (guess, right): (Truth, Truth),
    given: &str,
    truth: &str,
) -> String {
    if guess == right {
        return tr!("Correct: {given}.", "答对了，是{given}。");
    }
    let said = if prediction.is_right(guess, right) {
        tr!("You said {given}, which is close enough.", "你的预测是{given}，在误差范围内。")
    } else if prediction.is_close(guess, right) {
        tr!("You said {given}, which is close.", "你的预测是{given}，很接近。")
    } else {
        you_said(given)
    };
    tr!("{said} {truth}", "{said}{truth}")
}

impl LessonPath {
    /// Returns the number of correct answers, and the number of questions.
    pub fn score(&self) -> (usize, usize) {
        let count = self.truths.len();
        ((0..count).filter(|&question| self.is_right(question)).count(), count)
    }

    fn is_right(&self, question: usize) -> bool {
        let both = self.given(question).zip(self.truths[question]);
        both.is_some_and(|(given, truth)| self.lesson.predictions[question].is_right(given, truth))
    }

    fn given(&self, question: usize) -> Option<Truth> {
        let answer = *self.attempt.answers.get(&question)?;
        Some(match self.lesson.predictions[question].answer {
            Answer::Choice(_) => Truth::Choice(answer as usize),
            Answer::Number { .. } => Truth::Number(answer),
        })
    }

    pub(super) fn give_answer(&mut self, question: usize) {
        let prediction = &self.lesson.predictions[question];
        let given = match prediction.answer {
            Answer::Choice(_) => {
                Some(prediction.order(self.seed())[self.attempt.highlighted] as u64)
            }
            Answer::Number { .. } => self.attempt.typed.parse().ok(),
        };
        // Another window may have shown the truth.
        if self.truths[question].is_none() {
            self.attempt.answers.remove(&question);
            self.attempt.answers.extend(given.map(|answer| (question, answer)));
        }
        self.forward();
    }

    pub(super) fn reveal(&mut self, question: usize) {
        let prediction = &self.lesson.predictions[question];
        if self.truths[question].is_none() {
            let (w, book) = replay(&self.plan, self.seed(), &[], prediction.until);
            self.truths[question] = Some(prediction.truth(&w, &book).unwrap_or(UNDECIDED));
        }
        if !self.attempt.revealed.contains(&question) {
            self.attempt.revealed.push(question);
        }
    }

    pub(super) fn question_card(&self, card: &mut Card, question: usize) {
        let prediction = &self.lesson.predictions[question];
        card.heading = words::PREDICT.get().into();
        card.cue.pointers.clone_from(&self.lesson.predictions[question].question_pointers);
        card.text(prediction.question.get(), Ink::Strong);
        let mut enter = words::ANSWER;
        match &prediction.answer {
            Answer::Choice(all) => {
                let choice = |index: usize| CardChoice {
                    pieces: pieces(all[index].text.get()),
                    has_failed: false,
                };
                let choices = prediction.order(self.seed()).into_iter().map(choice).collect();
                card.blocks
                    .push(CardBlock::Choices { choices, highlighted: self.attempt.highlighted });
            }
            Answer::Number { measure, near } => {
                let unit = measure.with_unit(&"");
                let after = format!("{unit} {}", tolerance(measure, *near)).trim().into();
                card.blocks.push(CardBlock::Field {
                    text: self.attempt.typed.clone(),
                    is_number: true,
                    after,
                });
                if self.attempt.typed.is_empty() {
                    enter = words::SKIP;
                }
            }
        }
        card.button(LessonInput::Enter, enter.get());
    }

    /// Fills the card for the time after a question.
    pub(super) fn waiting_card(&self, card: &mut Card, question: usize) {
        card.cue.pointers.clone_from(&self.lesson.predictions[question].question_pointers);
        if self.truths[question].is_none() {
            card.heading = words::PREDICT.get().into();
            card.aside(self.lesson.predictions[question].question.get());
            if let Some(given) = self.quoted(question, self.given(question)) {
                card.text(&you_said(&given), Ink::Text);
            }
        }
    }

    pub(super) fn answer_card(&self, card: &mut Card, question: usize) {
        let prediction = &self.lesson.predictions[question];
        card.heading = words::RESULT.get().into();
        card.cue.pointers.clone_from(&self.lesson.predictions[question].answer_pointers);
        card.aside(prediction.question.get());
        let Some(truth) = self.quoted(question, self.truths[question]) else {
            card.text(words::UNDECIDED.get(), Ink::Warn);
            return;
        };
        let truth = tr!("The answer is {truth}.", "正确答案是{truth}。");
        if let Some(both) = self.given(question).zip(self.truths[question])
            && let Some(given) = self.quoted(question, self.given(question))
        {
            let text = describe_accuracy(prediction, both, &given, &truth);
            card.verdict(self.is_right(question), &text);
        } else {
            card.text(&truth, Ink::Strong);
        }
        card.text(prediction.because.get(), Ink::Voice);
    }

    /// Returns an answer to a question as a part of a sentence. Choices get quotation marks.
    fn quoted(&self, question: usize, given: Option<Truth>) -> Option<String> {
        let given = given?;
        let text = answer(&self.lesson.predictions[question], given)?;
        Some(match given {
            Truth::Choice(_) => format!("“{}”", text.trim_end_matches(['.', '。'])),
            // Chinese puts a space between its own characters and a number.
            _ if Lang::current() == Lang::Zh => format!(" {text}"),
            _ => text,
        })
    }
}

fn you_said(given: &str) -> String {
    tr!("You said {given}.", "你的预测是{given}。")
}
