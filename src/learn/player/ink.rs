//! What a piece of text means, from which each screen chooses its colour.

use engine::world::probe::view::HealthLevel;

/// The role of a piece of text. The screen's theme maps it to a colour and style.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Ink {
    Text,
    Strong,
    /// Less important text, such as separators, units and future events.
    Faint,
    /// Titles and keys.
    Accent,
    Good,
    Warn,
    Bad,
    Paused,
    /// The narrator's text.
    Voice,
    /// The colour of a node, by its index.
    Node(usize),
}

impl From<HealthLevel> for Ink {
    fn from(level: HealthLevel) -> Ink {
        match level {
            HealthLevel::Healthy => Ink::Good,
            HealthLevel::Degraded => Ink::Warn,
            HealthLevel::Unhealthy => Ink::Bad,
        }
    }
}
