//! Chooses the card for the current stop, and fills those of the stops that only show a text.

use super::card::{Card, CardBlock, LessonInput};
use super::{ExerciseAttempt, LessonPath, Stop, words};
use crate::player::answers::command;
use crate::player::ink::Ink;
use crate::player::stage::Phrase;
use engine::base::tr;
use scenario::{CORE_SIGN, Lesson, Pointer, with_section};

/// Returns the title of a lesson, with its number and its section of the textbook.
pub(crate) fn title(lesson: &Lesson) -> Phrase {
    let name = with_section(lesson.title.get(), &lesson.chapter);
    let number = lesson.order;
    let count = library::count();
    let short = tr!("Lesson {number} · {name}", "第 {number} 课 · {name}");
    let phrase = if number as usize <= count {
        let long =
            tr!("Lesson {number} of {count} · {name}", "第 {number} 课（共 {count} 课）· {name}");
        Phrase::new(long, Ink::Strong).or(short)
    } else {
        Phrase::new(short, Ink::Strong)
    };
    let bare = lesson.title.get();
    phrase.or(format!("{number} · {name}")).or(format!("{number} · {bare}"))
}

impl LessonPath {
    /// Returns what to show now.
    pub fn card(&self, attempt: ExerciseAttempt<'_>) -> Card {
        let mut card = Card { progress: (self.index() + 1, self.stops.len()), ..Card::default() };
        if self.clock.is_playing() {
            card.button(LessonInput::Enter, words::SKIP_AHEAD.get());
        }
        match self.stop() {
            Stop::Bug(i) => self.bug_card(&mut card, i),
            Stop::Exercise => self.exercise_card(&mut card, attempt),
            _ if self.clock.is_playing() => self.transition_card(&mut card),
            Stop::Goal => {
                card.heading = words::GOAL.get().into();
                card.text(self.lesson.goal.get(), Ink::Voice);
                card.button(LessonInput::Enter, words::START.get());
            }
            Stop::Say(i) => {
                card.text(self.lesson.says[i].text.get(), Ink::Voice);
                self.cue_text(&mut card, i);
            }
            Stop::Ask(i) => self.question_card(&mut card, i),
            Stop::Answer(i) => self.answer_card(&mut card, i),
            Stop::Keys => self.keys_card(&mut card),
            Stop::Dial => self.dial_card(&mut card),
            Stop::Report => self.report_card(&mut card),
            Stop::Summary => self.summary_card(&mut card),
            Stop::Notes => self.notes_card(&mut card),
            Stop::Commands => self.commands_card(&mut card),
        }
        self.add_navigation(&mut card);
        card
    }

    fn add_navigation(&self, card: &mut Card) {
        if card.buttons.is_empty() {
            let label = if self.index() + 1 < self.stops.len() {
                words::CONTINUE
            } else if self.has_next {
                words::NEXT_LESSON
            } else {
                words::ALL_LESSONS
            };
            card.button(LessonInput::Enter, label.get());
        }
        if let Some(next) = self.core_shortcut() {
            let label =
                tr!("{CORE_SIGN} core path: lesson {next}", "{CORE_SIGN} 核心路线：第 {next} 课");
            card.button(LessonInput::Core, &label);
        }
        if self.index() > 0 && self.stop() != Stop::Exercise {
            card.button(LessonInput::Back, words::BACK.get());
        }
        match self.stop() {
            Stop::Goal if self.takes_undo() => {
                card.button(LessonInput::Undo, words::OTHER_ATTEMPT.get());
            }
            Stop::Exercise if card.has_console && self.attempt.can_restore() => {
                card.button(LessonInput::Undo, words::RESTORE.get());
            }
            Stop::Summary if !self.has_passed() => {
                card.button(LessonInput::Exercise, words::TO_EXERCISE.get());
            }
            _ => {}
        }
        if self.attempt.is_resumed || matches!(self.stop(), Stop::Report | Stop::Summary) {
            let label = if self.is_exam() { words::NEW_INCIDENT } else { words::RESTART };
            card.button(LessonInput::Restart, label.get());
        }
    }

    /// Fills the card for the way between two stops. The stage keeps the figures of the stop
    /// before, because those of the next one might give it away.
    fn transition_card(&self, card: &mut Card) {
        match self.stops[self.index() - 1].stop {
            Stop::Say(i) => {
                card.aside(self.lesson.says[i].text.get());
                self.cue_text(card, i);
            }
            Stop::Ask(i) => self.waiting_card(card, i),
            Stop::Answer(i) => {
                card.cue.pointers.clone_from(&self.lesson.predictions[i].answer_pointers)
            }
            _ => {}
        }
    }

    /// Lets the stage show what a text is about.
    fn cue_text(&self, card: &mut Card, text: usize) {
        let say = &self.lesson.says[text];
        card.cue.pointers.clone_from(&say.pointers);
        card.cue.figure = say.shown.figure;
        card.cue.selected = say.shown.node.unwrap_or_default();
    }

    fn keys_card(&self, card: &mut Card) {
        let Some(keys) = &self.lesson.keys else { return };
        card.heading = words::KEYS.get().into();
        card.text(keys.text.get(), Ink::Voice);
        let text = self.attempt.typed.clone();
        if !text.is_empty() {
            card.cue.pointers.push(Pointer::Key(text.clone()));
        }
        card.blocks.push(CardBlock::Field { text, is_number: false, after: String::new() });
    }

    fn notes_card(&self, card: &mut Card) {
        card.heading = words::NOTES.get().into();
        for note in &self.lesson.notes {
            card.text(&format!("§{} {}", note.section, note.text.get()), Ink::Voice);
        }
    }

    fn commands_card(&self, card: &mut Card) {
        card.heading = words::COMMANDS.get().into();
        let lines = self.lesson.commands.iter().map(|line| command(line.get()));
        card.code(lines, Ink::Text);
    }

    fn summary_card(&self, card: &mut Card) {
        card.heading = words::SUMMARY.get().into();
        card.text(self.lesson.summary.get(), Ink::Voice);
        if let Some(versions) = &self.lesson.versions {
            card.text(versions.get(), Ink::Text);
        }
        let (right, count) = self.score();
        let score = if self.has_passed() {
            tr!(
                "Correct predictions: {right} of {count}. The exercise is solved.",
                "{count} 道预测题，答对 {right} 道。练习已完成。"
            )
        } else {
            tr!(
                "Correct predictions: {right} of {count}. The lesson gets its ✓ once the exercise \
                 is solved.",
                "{count} 道预测题，答对 {right} 道。做完练习，这一课才会打上 ✓。"
            )
        };
        card.text(&score, Ink::Faint);
    }
}
