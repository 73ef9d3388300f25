//! Notes for the person who runs the deployment. Clients never see them, because replies stay as
//! they are in Redis.

use std::collections::BTreeSet;

use super::Server;
use super::output::{MAX_UNSENT, Overflow};
use engine::base::tr;
use engine::params::{ignored_in_command, without_effect};
use support::size;

pub(super) struct Notes {
    shown: BTreeSet<String>,
    show: fn(&str),
}

impl Notes {
    /// Notes go nowhere until [`Server::show_notes`] is called.
    pub fn new() -> Notes {
        Notes { shown: BTreeSet::new(), show: |_| {} }
    }
}

impl Server {
    /// Sets the function that shows notes.
    pub fn show_notes(&mut self, show: fn(&str)) {
        self.notes.show = show;
    }

    /// Shows a note, and writes it to the log of the node's program if there is one. Each text
    /// appears once, so it must not contain anything that a client can vary at will. `write`
    /// returns the text in the current language, because the terminal and the log may differ.
    pub(super) fn note(&mut self, node: Option<usize>, write: impl Fn() -> Option<String>) {
        let Some(text) = write() else { return };
        if self.notes.shown.insert(text.clone()) {
            self.lang.scope(|| (self.notes.show)(&write().unwrap_or_default()));
        }
        if let Some(node) = node {
            self.log_note(node, &text);
        }
    }

    /// Adds a note for each directive without effect that the request sets.
    pub(super) fn note_ignored(&mut self, node: Option<usize>, request: &[impl AsRef<[u8]>]) {
        if self.world.is_real() {
            return;
        }
        let Some((command, ignored)) = ignored_in_command(request) else { return };
        for directive in ignored {
            self.note(node, || {
                without_effect(command, std::slice::from_ref(&directive), &mut Vec::new())
            });
        }
    }
}

/// Says why the connection of a client of this class was closed.
pub(super) fn overflow_note(overflow: Overflow, class: &str) -> String {
    let reached = match overflow {
        Overflow::Hard => tr!(
            "the hard client-output-buffer-limit for {class}",
            "client-output-buffer-limit 对 {class} 的硬限制"
        ),
        Overflow::Soft => tr!(
            "the soft client-output-buffer-limit for {class}",
            "client-output-buffer-limit 对 {class} 的软限制"
        ),
        Overflow::Simulator => {
            tr!("the simulator's limit of {}", "{} 的模拟器上限", size(MAX_UNSENT))
        }
    };
    tr!(
        "closed a connection whose unread replies reached {reached}",
        "已关闭一个连接：它未读取的回复达到了 {reached}"
    )
}
