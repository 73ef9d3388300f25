//! Deprecated items of `tui`.

pub use super::player::{console, steps};
use crate::base::{Localized, SimTime};
use crate::learn::tui::Model;
pub use crate::learn::tui::library as shelf;
use crate::learn::tui::library::Library;
use crate::learn::tui::model::Totals;
use crate::learn::tui::session::AnyScreen;
use crate::scenario::Scenario;
use crate::world::plan::Action;
use std::path::Path;

/// These translation tables are empty, because each string now carries its own translations.
pub const EVENTS: &[Localized] = &[];
pub const INSPECTED: &[Localized] = &[];
pub const VERDICTS: &[Localized] = &[];

pub mod words {
    pub use crate::base::{Said, said};
    pub use crate::learn::player::words::UNCHANGED;

    pub const LESSON_KEY: Said = said("This key works only in lessons.", "这个键只在课程中有效。");
    pub const NO_CAUSE: Said = said("no recorded cause", "没有记录到原因");
    pub const SEED: Said = said("seed {0}", "种子 {0}");
    pub const AS_SEEN: Said = said("as {0} sees it", "{0} 的视角");
    pub const SMALL_IS: Said = said("This terminal has {0} x {1} cells.", "终端现在是 {0} x {1}。");
    pub const SMALL_NEEDS: Said = said(
        "Slotscope needs {0} x {1}. Please enlarge it.",
        "Slotscope 需要 {0} x {1}，请放大窗口。",
    );
    pub const MORE_LINES: Said = said(" {0} more: pgdn ", " 还有 {0} 行：pgdn ");
    pub const MORE_NODES: Said = said("{0} more: ↑ ↓", "还有 {0} 个：↑ ↓");
    pub const ACTS: Said = said("Actions on {0}: press a letter", "对 {0} 的操作：按字母选择");
    pub const STEPS: Said =
        said("Your actions in “{0}”, as steps of a scenario", "你在“{0}”里的操作，写成场景步骤");
    pub const PICK_MORE: Said = said("   {0} more below", "   下面还有 {0} 个");
}

impl Model {
    #[deprecated(note = "renamed to `action`")]
    pub fn deed(&mut self, action: Action) {
        self.action(action);
    }

    #[deprecated(note = "renamed to `copy_view_from`")]
    pub fn look_like(&mut self, other: &Model) {
        self.copy_view_from(other);
    }

    #[deprecated(note = "renamed to `totals`")]
    pub fn sum(&self, branch: usize) -> Totals<'_> {
        self.totals(branch)
    }

    #[deprecated(note = "renamed to `own_actions`")]
    pub fn done_apart(&self, branch: usize, other: Option<usize>) -> Vec<&(SimTime, Action)> {
        self.own_actions(branch, other)
    }
}

impl Library {
    #[deprecated(note = "renamed to `screen`")]
    pub fn seat(&self, s: &Scenario, file: &Path, seed: u64) -> AnyScreen {
        self.screen(s, file, seed)
    }
}

pub mod model {
    pub use crate::learn::tui::model::Totals as Sum;
}

pub mod session {
    pub use crate::learn::tui::session::{AnyScreen as Seat, Catalog as Shelf};
}

pub mod lesson {
    pub type Class = crate::learn::tui::lesson::LessonPlayer;
}
