//! The row of keys below a lesson's card.

use super::{LessonPlayer, Stage, wrap::width};
use crate::base::{Localized, localized};
use crate::player::path::{CardBlock, LessonInput};

/// The columns that a key takes in addition to its name and its label.
const KEY_SPACING: usize = 4;

pub(super) struct KeyHint {
    pub key: &'static str,
    pub label: String,
}

/// Returns the keys that matter now, each with what it does. Enter is always the first.
pub(super) fn key_hints(player: &LessonPlayer) -> Vec<KeyHint> {
    let hint = |key, label: Localized| KeyHint { key, label: label.get(player.lang).into() };
    let card = &player.card;
    let mut keys = button_hints(player);
    if let Some(line) = player.typed_line() {
        if !line.trim().is_empty() {
            keys = vec![hint("enter", localized("send", "发送"))];
        }
        keys.retain(|hint| hint.key != "←");
        keys.push(hint("tab", localized("complete", "补全")));
        keys.push(hint("esc", localized("more keys", "其他按键")));
        return keys;
    }
    for block in &card.blocks {
        match block {
            CardBlock::Choices { .. } => keys.insert(1, hint("↑ ↓", localized("choose", "选择"))),
            CardBlock::Dial { .. } => keys[1] = hint("← →", localized("turn", "调节")),
            CardBlock::Field { is_number: false, .. } => {
                keys.retain(|hint| hint.key != "←");
                keys.push(hint("ctrl-u", localized("clear the key", "清空")));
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

fn button_hints(player: &LessonPlayer) -> Vec<KeyHint> {
    let mut keys = Vec::new();
    for button in &player.card.buttons {
        let key = match button.input {
            LessonInput::Back => "←",
            LessonInput::Exercise => "ctrl-r",
            LessonInput::Core => "ctrl-n",
            LessonInput::Save => "ctrl-s",
            _ => "enter",
        };
        keys.push(KeyHint { key, label: button.label.clone() });
    }
    if player.has_next_page() {
        keys[0].label = localized("more", "下一页").get(player.lang).into();
    }
    keys
}

/// Adds the keys that do not belong to the card. The urgent ones come right after Enter.
fn add_player_keys(player: &LessonPlayer, keys: &mut Vec<KeyHint>) {
    let hint = |key, label: Localized| KeyHint { key, label: label.get(player.lang).into() };
    let card = &player.card;
    if card.has_console {
        keys.insert(1, hint(":", localized("type a command", "输入命令")));
    }
    if matches!(player.current_stage(), Stage::Watch | Stage::Known(_)) {
        keys.push(hint(":", localized("command", "命令")));
    }
    if player.model.playing {
        keys.insert(1, hint("space", localized("pause", "暂停")));
    } else if card.has_console || player.path.clock().is_playing() {
        keys.insert(1, hint("space", localized("play", "播放")));
    }
    if !card.cue.is_blind {
        keys.push(hint("tab", localized("details", "详情")));
    }
    keys.push(hint("?", localized("help", "帮助")));
    keys.push(hint("q", localized("leave", "离开")));
}

/// Drops keys from the end until the row fits. The first and the last one always stay.
fn fit(keys: &mut Vec<KeyHint>, columns: usize) {
    while row_width(keys) > columns && keys.len() > 2 {
        keys.remove(keys.len() - 2);
    }
}

fn row_width(keys: &[KeyHint]) -> usize {
    keys.iter().map(|hint| width(hint.key) + width(&hint.label) + KEY_SPACING).sum()
}
