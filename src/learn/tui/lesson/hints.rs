//! The row of keys below a lesson's card.

use super::{LessonPlayer, wrap::width};
use crate::player::path::{CardBlock, LessonInput};
use engine::base::{Localized, localized};

/// The columns that a key takes in addition to its name and its label.
const KEY_SPACING: usize = 4;
/// The position in the row for the keys that matter most after Enter, which is always the first.
const AFTER_ENTER: usize = 1;

pub(super) struct KeyHint {
    pub key: &'static str,
    pub label: String,
}

impl LessonPlayer {
    fn hint(&self, key: &'static str, label: Localized) -> KeyHint {
        KeyHint { key, label: label.get().into() }
    }
}

/// Returns the keys that matter now, each with what it does.
pub(super) fn key_hints(player: &LessonPlayer) -> Vec<KeyHint> {
    if player.is_typing() {
        return vec![
            player.hint("enter", localized("send", "发送")),
            player.hint("tab", localized("complete", "补全")),
            player.hint("esc", localized("clear", "清空")),
        ];
    }
    let mut keys = button_hints(player);
    for block in &player.card.blocks {
        match block {
            CardBlock::Choices { .. } => {
                keys.insert(AFTER_ENTER, player.hint("↑ ↓", localized("choose", "选择")));
            }
            // The dial needs the key of the button that leads back.
            CardBlock::Dial { .. } => {
                keys[AFTER_ENTER] = player.hint("↑ ↓", localized("turn", "调节"))
            }
            CardBlock::Field { is_number: false, .. } => {
                remove_back_key(&mut keys);
                keys.push(player.hint("^U", localized("clear the key", "清空")));
                return keys;
            }
            _ => {}
        }
    }
    add_player_keys(player, &mut keys);
    let (columns, _) = player.size;
    fit(&mut keys, usize::from(columns));
    keys
}

fn key_of(input: &LessonInput) -> &'static str {
    match input {
        LessonInput::Back => "←",
        LessonInput::Exercise => "^E",
        LessonInput::Core => "^N",
        LessonInput::Undo => "^Z",
        LessonInput::Restart => "^R",
        LessonInput::Save | LessonInput::HandIn => "^S",
        _ => "enter",
    }
}

/// While the learner types, the arrow does not lead back.
fn remove_back_key(keys: &mut Vec<KeyHint>) {
    keys.retain(|hint| hint.key != key_of(&LessonInput::Back));
}

fn button_hints(player: &LessonPlayer) -> Vec<KeyHint> {
    let mut keys = Vec::new();
    // Enter checks whenever the result may have changed.
    for button in player.card.buttons.iter().filter(|it| it.input != LessonInput::Check) {
        // The way back to the learner's work, and out of an exam, must stay in a full row.
        let must_stay = matches!(button.input, LessonInput::Undo | LessonInput::HandIn);
        let place = if must_stay { AFTER_ENTER } else { keys.len() };
        keys.insert(place, KeyHint { key: key_of(&button.input), label: button.label.clone() });
    }
    if player.has_next_page()
        && let Some(enter) = keys.first_mut()
    {
        enter.label = localized("more", "下一页").get().into();
    }
    keys
}

/// Adds the keys that do not belong to the card.
fn add_player_keys(player: &LessonPlayer, keys: &mut Vec<KeyHint>) {
    let card = &player.card;
    if card.has_console {
        remove_back_key(keys);
    }
    if player.model.is_reading_replies() {
        keys.insert(AFTER_ENTER, player.hint("esc", localized("close", "关闭")));
    }
    if player.model.playing {
        keys.insert(AFTER_ENTER, player.hint("space", localized("pause", "暂停")));
    } else if card.has_console || player.path.clock().is_playing() {
        keys.insert(AFTER_ENTER, player.hint("space", localized("play", "播放")));
    }
    if !card.cue.is_blind {
        keys.push(player.hint("tab", localized("figure", "换图")));
    }
    keys.push(player.hint("?", localized("help", "帮助")));
    keys.push(player.hint("quit", localized("leave", "离开")));
}

/// Drops keys from the end until the row fits. The first one, help and the way out always stay.
fn fit(keys: &mut Vec<KeyHint>, columns: usize) {
    while row_width(keys) > columns && keys.len() > 3 {
        keys.remove(keys.len() - 3);
    }
}

fn row_width(keys: &[KeyHint]) -> usize {
    keys.iter().map(|hint| width(hint.key) + width(&hint.label) + KEY_SPACING).sum()
}
