//! The lines that the user has typed into the console.

#[derive(Default)]
pub(crate) struct LineHistory {
    lines: Vec<String>,
    /// The index of the line that the user has recalled.
    recalled: Option<usize>,
}

impl LineHistory {
    /// Records a line, unless it is empty or repeats the previous one.
    pub(super) fn add(&mut self, line: &str) {
        self.recalled = None;
        let line = line.trim();
        if !line.is_empty() && self.lines.last().is_none_or(|last| last != line) {
            self.lines.push(line.to_string());
        }
    }

    /// Moves `by` lines through the history and returns the line there. An empty line follows the
    /// newest one.
    pub(super) fn recall(&mut self, by: isize) -> Option<String> {
        let from = self.recalled.unwrap_or(self.lines.len());
        let at = from.checked_add_signed(by)?.min(self.lines.len());
        self.recalled = Some(at);
        Some(self.lines.get(at).cloned().unwrap_or_default())
    }
}
