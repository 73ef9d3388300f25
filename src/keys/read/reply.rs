//! Splits a reply into its values, in whichever form redis-cli or the server has printed it. This
//! is good enough to tell what a reply is, but keys need the exact readers.

use super::array::MAX_TABLE_WIDTH;
use engine::redis_output::{Form, ListKind, Token, Tokens};

/// One value of a reply.
pub(super) struct Item {
    pub text: String,
    /// Whether the form shows that it is no string, and so no key.
    pub is_typed: bool,
}

pub(super) fn items(text: &str) -> Vec<Item> {
    if is_resp(text.as_bytes()) {
        let values = text.lines().filter_map(resp_value);
        return values.map(|text| Item { text: text.into(), is_typed: false }).collect();
    }
    if text.lines().all(|line| line.is_empty() || is_json_or_csv(line)) {
        return items_in(text, Form::Cells);
    }
    let mut items = Vec::new();
    for line in text.lines() {
        let values = items_in(line, Form::Lines);
        if values.len() == 1 || line.contains(" => ") {
            items.extend(values);
        } else {
            items.push(Item { text: line.trim().into(), is_typed: false });
        }
    }
    items
}

fn items_in(text: &str, form: Form) -> Vec<Item> {
    let mut items = Vec::new();
    let mut is_field_name = false;
    for token in Tokens::new(text.as_bytes(), form) {
        let is_typed = match token {
            Token::Unclosed(_) if form == Form::Cells => continue,
            Token::Quoted(_) => is_field_name,
            Token::Typed(_) => true,
            _ => form == Form::Cells,
        };
        is_field_name = matches!(token, Token::Index { kind: ListKind::Map, .. });
        items.extend(token.text().map(|text| Item { text, is_typed }));
    }
    items
}

/// Returns whether the sample begins with a RESP array, set, map or string.
pub(super) fn is_resp(sample: &[u8]) -> bool {
    const MAX_HEADER_BYTES: usize = 16;
    let header_end = sample.windows(2).take(MAX_HEADER_BYTES).position(|two| two == b"\r\n");
    let Some(end) = header_end else { return false };
    let Some((kind, digits)) = sample[..end].split_first() else { return false };
    if digits.is_empty() || !digits.iter().all(u8::is_ascii_digit) {
        return false;
    }
    let body = &sample[end + 2..];
    match kind {
        b'*' | b'~' | b'%' => body.first().is_none_or(|next| b"*~%$:+_".contains(next)),
        b'$' => {
            // The string must end where its length prefix says it does.
            let len = String::from_utf8_lossy(digits).parse::<usize>().ok();
            len.and_then(|len| body.get(len..)).is_some_and(|after| after.starts_with(b"\r\n"))
        }
        _ => false,
    }
}

/// Numbers are not marked, because the reader of RESP knows in which replies they may stand.
fn resp_value(line: &str) -> Option<&str> {
    match line.split_at_checked(1) {
        Some(("*" | "~" | "%" | "$", length)) if is_number(length) => None,
        Some((":" | "+", value)) => Some(value),
        _ => Some(line),
    }
}

/// Returns whether a line is a whole reply from `redis-cli --json` or `--csv`, or its start.
fn is_json_or_csv(line: &str) -> bool {
    if line.starts_with(['[', '{']) {
        let parsed = serde_json::from_str::<serde::de::IgnoredAny>(line);
        return line.len() > 1 && parsed.map_or_else(|error| error.is_eof(), |_| true);
    }
    let is_cell = |cell: &Item| !cell.is_typed || is_number(&cell.text) || cell.text == "NULL";
    let cells = items_in(line, Form::Cells);
    let has_string = cells.iter().any(|cell| !cell.is_typed);
    cells.len() > MAX_TABLE_WIDTH && has_string && cells.iter().all(is_cell)
}

/// Also true for versions and addresses.
pub(super) fn is_number(text: &str) -> bool {
    let is_part = |c: char| c.is_ascii_digit() || matches!(c, '.' | ':' | '-');
    text.contains(|c: char| c.is_ascii_digit()) && text.chars().all(is_part)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn distinguishes_replies_from_keys() {
        for text in
            [&b"*1\r\n$1\r\na\r\n"[..], b"%7\r\n$6\r\nserver\r\n", b"$3\r\nfoo\r\n", b"~0\r\n"]
        {
            assert!(is_resp(text), "{}", text.escape_ascii());
        }
        for text in [
            &b"*\r\na\r\n"[..],
            b"$5\r\na\r\n",
            b"*1\nfoo\n",
            b"%a\r\n$1\r\n",
            b"*12\r\nfoo\r\n",
            b"",
        ] {
            assert!(!is_resp(text), "{}", text.escape_ascii());
        }
    }
}
