//! The player's shortcuts. Key dispatch, the help screen and the book's page all use [`KEYMAP`].
//!
//! Letters and digits belong to the prompt, so a shortcut is a key that begins no command. It acts
//! while the prompt is empty.

use ratatui::crossterm::event::{KeyCode, KeyEvent, KeyModifiers};

use engine::base::{Dur, Localized, localized};

pub(super) const SPACE: Localized = localized("space", "空格");
/// How long a key or a click is ignored where a second one would be a slip, such as Enter on a new
/// card. A held key begins to repeat within this time.
pub(super) const LOCK_TIME: Dur = Dur::ms(700);
/// The longest time between two repeats of a held key.
pub(super) const KEY_REPEAT: Dur = Dur::ms(150);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Action {
    PlayPause,
    /// Goes to the selected row, the next moment that matters, or the next stop of a lesson.
    Proceed,
    PreviousMoment,
    Back,
    Forward,
    Start,
    End,
    Slower,
    Faster,
    NextFigure,
    PreviousFigure,
    Up,
    Down,
    Find,
    PreviousNode,
    NextNode,
    ViewAsNode,
    OtherFailover,
    ScrollUp,
    ScrollDown,
    KillOrStart,
    FreezeOrResume,
    Undo,
    /// Shows rehearsed advice or, in an exercise, the next hint.
    Advice,
    Review,
    Challenges,
    NextBranch,
    Compare,
    Save,
    Exercise,
    NextCoreLesson,
    Help,
    Close,
    Quit,
}

impl Action {
    /// Whether the action changes neither the time nor the run.
    pub(crate) fn only_looks(self) -> bool {
        let mut looking = KEYMAP.iter().filter(|shortcut| shortcut.group == Group::Look);
        looking.any(|shortcut| shortcut.keys.iter().any(|(_, action)| *action == self))
    }
}

/// A section of the help screen.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Group {
    Time,
    Look,
    Act,
    Program,
}

impl Group {
    pub const ALL: [Group; 4] = [Group::Time, Group::Look, Group::Act, Group::Program];

    pub fn title(self) -> Localized {
        match self {
            Group::Time => localized("Time", "时间"),
            Group::Look => localized("Look", "观察"),
            Group::Act => localized("Act", "操作"),
            Group::Program => localized("Lessons and program", "课程与程序"),
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Key {
    Plain(KeyCode),
    Char(char),
    Ctrl(char),
}

impl Key {
    fn of(event: KeyEvent) -> Option<Key> {
        let is_ctrl = event.modifiers.contains(KeyModifiers::CONTROL);
        let is_alt = event.modifiers.contains(KeyModifiers::ALT);
        match event.code {
            KeyCode::Char(c) if is_ctrl && !is_alt => Some(Key::Ctrl(c)),
            // Windows reports AltGr, which some layouts need for `@` and `|`, as Ctrl and Alt.
            KeyCode::Char(c) => (is_ctrl == is_alt).then_some(Key::Char(c)),
            code => Some(Key::Plain(code)),
        }
    }

    pub fn name(self) -> String {
        match self {
            Key::Char(' ') => SPACE.get().into(),
            Key::Char(c) => c.into(),
            Key::Ctrl(c) => format!("^{}", c.to_ascii_uppercase()),
            Key::Plain(KeyCode::Left) => "←".into(),
            Key::Plain(KeyCode::Right) => "→".into(),
            Key::Plain(KeyCode::Up) => "↑".into(),
            Key::Plain(KeyCode::Down) => "↓".into(),
            Key::Plain(KeyCode::PageUp) => "pgup".into(),
            Key::Plain(KeyCode::PageDown) => "pgdn".into(),
            Key::Plain(KeyCode::BackTab) => "⇧tab".into(),
            Key::Plain(code) => format!("{code:?}").to_lowercase(),
        }
    }
}

/// A row of the help screen: one key, or two with opposite effects.
pub struct Shortcut {
    pub group: Group,
    pub keys: &'static [(Key, Action)],
    pub help: Localized,
}

impl Shortcut {
    pub fn key_names(&self) -> String {
        Vec::from_iter(self.keys.iter().map(|(key, _)| key.name())).join(" ")
    }
}

const fn shortcut(group: Group, keys: &'static [(Key, Action)], help: Localized) -> Shortcut {
    Shortcut { group, keys, help }
}

#[rustfmt::skip]
pub const KEYMAP: &[Shortcut] = {
    use {Action::*, Group::*, Key::*};
    &[
        shortcut(Time, &[(Char(' '), PlayPause)],
            localized("play or pause", "播放或暂停")),
        shortcut(Time, &[(Plain(KeyCode::Enter), Proceed)],
            localized("next moment, or go to a row", "下一个关键时刻，或选中的行")),
        shortcut(Time, &[(Char('<'), PreviousMoment)],
            localized("previous moment", "上一个关键时刻")),
        shortcut(Time, &[(Plain(KeyCode::Left), Back), (Plain(KeyCode::Right), Forward)],
            localized("back, forward", "后退、前进")),
        shortcut(Time, &[(Plain(KeyCode::Home), Start), (Plain(KeyCode::End), End)],
            localized("start, end of the run", "运行的开头、结尾")),
        shortcut(Time, &[(Char('-'), Slower), (Char('+'), Faster)],
            localized("slower, faster", "减速、加速")),

        shortcut(Look, &[(Plain(KeyCode::Tab), NextFigure), (Plain(KeyCode::BackTab), PreviousFigure)],
            localized("next, previous figure", "下一幅、上一幅图")),
        shortcut(Look, &[(Plain(KeyCode::Up), Up), (Plain(KeyCode::Down), Down)],
            localized("select a row or old command", "选择一行，或之前的命令")),
        shortcut(Look, &[(Char('/'), Find)],
            localized("find in the list", "在列表中查找")),
        shortcut(Look, &[(Char('['), PreviousNode), (Char(']'), NextNode)],
            localized("select a node", "选择节点")),
        shortcut(Look, &[(Char('@'), ViewAsNode)],
            localized("view as that node, and back", "切换到它的视角，或返回")),
        shortcut(Look, &[(Ctrl('o'), OtherFailover)],
            localized("show another failover", "查看另一次故障转移")),
        shortcut(Look, &[(Plain(KeyCode::PageUp), ScrollUp), (Plain(KeyCode::PageDown), ScrollDown)],
            localized("scroll the replies", "滚动命令的输出")),

        shortcut(Act, &[(Ctrl('x'), KillOrStart)],
            localized("kill or start the selected node", "杀死或启动选中的节点")),
        shortcut(Act, &[(Ctrl('f'), FreezeOrResume)],
            localized("freeze or resume it", "冻结它，或让它继续")),
        shortcut(Act, &[(Ctrl('z'), Undo)],
            localized("undo your last action", "撤销上一次操作")),
        shortcut(Act, &[(Char('!'), Advice)],
            localized("advice, or an exercise's hint", "建议，或练习的提示")),
        shortcut(Act, &[(Ctrl('r'), Review)],
            localized("review what would have helped", "复盘：怎样能减少损失")),
        shortcut(Act, &[(Ctrl('g'), Challenges)],
            localized("list the sandbox's challenges", "列出沙盒的挑战")),
        shortcut(Act, &[(Char('\\'), NextBranch)],
            localized("switch to the next branch", "切换到下一个分支")),
        shortcut(Act, &[(Char('|'), Compare)],
            localized("compare two runs; 1, 2 open one", "比较两次运行；1、2 打开其一")),
        shortcut(Act, &[(Ctrl('s'), Save)],
            localized("save the run, or an exam result", "保存这次运行，或考试成绩")),

        shortcut(Program, &[(Ctrl('e'), Exercise)],
            localized("start or restart the exercise", "开始或重做练习")),
        shortcut(Program, &[(Ctrl('n'), NextCoreLesson)],
            localized("go on to the next core lesson", "进入下一节核心课")),
        shortcut(Program, &[(Char('?'), Help)],
            localized("help, then the glossary", "帮助，再按是术语表")),
        shortcut(Program, &[(Plain(KeyCode::Esc), Close)],
            localized("close what is open", "关闭打开的内容")),
        shortcut(Program, &[(Ctrl('c'), Quit)],
            localized("cancel a command, or quit", "取消命令，或退出")),
    ]
};

/// Returns the action of a key press, if it is a shortcut.
pub fn action(event: KeyEvent) -> Option<Action> {
    let pressed = Key::of(event)?;
    let mut all = KEYMAP.iter().flat_map(|shortcut| shortcut.keys);
    all.find(|(key, _)| *key == pressed).map(|(_, action)| *action)
}

/// Returns the character with which a key press begins a command.
pub(crate) fn typed_char(event: KeyEvent) -> Option<char> {
    match Key::of(event)? {
        Key::Char(c) if action(event).is_none() => Some(c),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_key_has_one_action_and_each_action_one_key() {
        let all = Vec::from_iter(KEYMAP.iter().flat_map(|shortcut| shortcut.keys));
        for (i, (key, action)) in all.iter().enumerate() {
            assert!(all[..i].iter().all(|(k, a)| k != key && a != action), "{key:?}");
        }
    }

    #[test]
    fn letters_and_digits_are_text() {
        for c in ('a'..='z').chain('A'..='Z').chain('0'..='9') {
            assert_eq!(typed_char(KeyCode::Char(c).into()), Some(c));
        }
    }

    #[test]
    fn shift_and_alt_gr_are_part_of_a_character() {
        let press = |c, held| action(KeyEvent::new(KeyCode::Char(c), held));
        let alt_gr = KeyModifiers::CONTROL | KeyModifiers::ALT;
        assert_eq!(press('?', KeyModifiers::SHIFT), Some(Action::Help));
        assert_eq!(press('|', alt_gr), Some(Action::Compare));
        assert_eq!(press('x', KeyModifiers::CONTROL), Some(Action::KillOrStart));
        assert_eq!(press('x', alt_gr), None);
    }
}
