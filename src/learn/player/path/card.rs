//! A [`Card`] holds every word of one stop, but no positions: the terminal and the page lay it out.
//! The page receives it as JSON.

use serde::{Deserialize, Serialize};

use crate::player::ink::Ink;
use crate::player::stage::Cue;
use scenario::code_parts;

/// What the learner does on the path.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum LessonInput {
    Enter,
    /// Return to the previous stop.
    Back,
    /// Highlight a choice, by its position on the card.
    Highlight(usize),
    /// Highlight a choice and press Enter.
    Choose(usize),
    /// Leave a question unanswered.
    Skip,
    /// Replace the text of the card's field.
    Type(String),
    /// Turn the dial to one of its values.
    Turn(usize),
    /// Check the exercise, whatever Enter would do.
    Check,
    Hint,
    /// Check an exam, and go to its result even if it is not solved.
    HandIn,
    /// Go to the exercise, or start it again.
    Exercise,
    /// Take back the last command, or the start of the exercise or of the lesson.
    Undo,
    /// Begin a new attempt at the lesson.
    Restart,
    /// At the last stop, go on with the next lesson of the core path.
    Core,
    /// Save the card's [`ReportFile`]. The front end does that.
    Save,
}

/// The result of an exam, as a JSON file.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct ReportFile {
    /// The name of the file without its extension.
    pub stem: String,
    pub text: String,
}

#[derive(Clone, Debug, Default, Serialize)]
pub(crate) struct Card {
    /// The kind of stop, such as "Predict". Empty for a text.
    pub heading: String,
    /// The number of this stop, from 1, and the number of stops.
    pub progress: (usize, usize),
    pub blocks: Vec<CardBlock>,
    /// The first button is always [`LessonInput::Enter`].
    pub buttons: Vec<Button>,
    /// Whether the learner types commands now.
    pub has_console: bool,
    pub report: Option<ReportFile>,
    #[serde(skip)]
    pub cue: Cue,
}

#[derive(Clone, Debug, Serialize)]
pub(crate) struct Button {
    pub input: LessonInput,
    pub label: String,
}

#[derive(Clone, Debug, Serialize)]
#[serde(tag = "kind", rename_all = "lowercase")]
pub(crate) enum CardBlock {
    Text {
        pieces: Vec<TextPiece>,
        ink: Ink,
    },
    /// A reminder that a small screen may leave out.
    Aside {
        pieces: Vec<TextPiece>,
    },
    /// A goal or an answer, with a tick or a cross.
    Verdict {
        ok: bool,
        pieces: Vec<TextPiece>,
    },
    Code {
        lines: Vec<CodeLine>,
    },
    Choices {
        choices: Vec<CardChoice>,
        highlighted: usize,
    },
    /// A number or a key that the learner types. `after` is a unit or a tolerance.
    Field {
        text: String,
        is_number: bool,
        after: String,
    },
    Dial {
        label: String,
        values: Vec<String>,
        chosen: usize,
    },
}

/// Part of a paragraph.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct TextPiece {
    pub text: String,
    pub is_code: bool,
}

#[derive(Clone, Debug, Serialize)]
pub(crate) struct CodeLine {
    pub text: String,
    /// `Bad` for the mistake, `Good` for its fix.
    pub ink: Ink,
}

#[derive(Clone, Debug, Serialize)]
pub(crate) struct CardChoice {
    /// Code may have line breaks.
    pub pieces: Vec<TextPiece>,
    /// Whether the learner has tried it in vain.
    pub has_failed: bool,
}

pub(super) fn pieces(text: &str) -> Vec<TextPiece> {
    code_parts(text)
        .into_iter()
        .map(|part| TextPiece { text: part.text.into(), is_code: part.is_code })
        .collect()
}

impl Card {
    /// Adds a block for each paragraph.
    pub fn text(&mut self, text: &str, ink: Ink) {
        for paragraph in text.split("\n\n") {
            self.blocks.push(CardBlock::Text { pieces: pieces(paragraph), ink });
        }
    }

    pub(super) fn aside(&mut self, text: &str) {
        for paragraph in text.split("\n\n") {
            self.blocks.push(CardBlock::Aside { pieces: pieces(paragraph) });
        }
    }

    pub(super) fn verdict(&mut self, ok: bool, text: &str) {
        self.blocks.push(CardBlock::Verdict { ok, pieces: pieces(text) });
    }

    pub(super) fn code(&mut self, lines: impl IntoIterator<Item = String>, ink: Ink) {
        let lines = lines.into_iter().map(|text| CodeLine { text, ink }).collect();
        self.blocks.push(CardBlock::Code { lines });
    }

    pub(super) fn button(&mut self, input: LessonInput, label: &str) {
        self.buttons.push(Button { input, label: label.into() });
    }
}
