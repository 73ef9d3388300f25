//! A small lesson, for tests that change it.

pub const SMALL: &str = include_str!("small.toml");

/// Returns [`SMALL`] with the first occurrence of each text replaced.
pub fn changed(changes: &[(&str, &str)]) -> String {
    let mut text = SMALL.to_string();
    for (old, new) in changes {
        assert!(text.contains(old), "no {old:?} in small.toml");
        text = text.replacen(old, new, 1);
    }
    text
}
