//! Keys as a terminal shows them.

/// Formats a key for the terminal. Keys with control characters or invalid UTF-8 are escaped.
pub fn display_key(bytes: &[u8]) -> String {
    match std::str::from_utf8(bytes) {
        Ok(text) if !text.chars().any(char::is_control) => text.to_owned(),
        _ => bytes.escape_ascii().to_string(),
    }
}
