//! Splits a reply into its values, in whichever form redis-cli or the server has printed it. This
//! is good enough to tell what a reply is, but keys need the exact readers.

use super::terminal::strip_item_number;

/// One value of a reply.
#[derive(Clone, Copy)]
pub(super) struct Item<'a> {
    pub text: &'a str,
    /// Whether the form shows that it is no string, and so no key.
    pub is_typed: bool,
}

impl Item<'_> {
    fn string(text: &str) -> Item<'_> {
        Item { text, is_typed: false }
    }

    fn typed(text: &str) -> Item<'_> {
        Item { text, is_typed: true }
    }
}

pub(super) fn items(text: &str) -> Vec<Item<'_>> {
    if is_resp(text.as_bytes()) {
        return text.lines().filter_map(resp_item).collect();
    }
    if text.lines().all(|line| line.is_empty() || is_json_or_csv(line)) {
        return text.lines().flat_map(cells).collect();
    }
    text.lines().flat_map(|line| line.split(" => ")).map(terminal_item).collect()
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
fn resp_item(line: &str) -> Option<Item<'_>> {
    let Some((kind, rest)) = line.split_at_checked(1) else { return Some(Item::string(line)) };
    match kind {
        "*" | "~" | "%" | "$" if is_number(rest) => None,
        ":" | "+" => Some(Item::string(rest)),
        _ => Some(Item::string(line)),
    }
}

/// Returns whether a line is a whole reply from `redis-cli --json` or `--csv`, or its start. A row
/// of a table has at most three cells, unless it has a header.
fn is_json_or_csv(line: &str) -> bool {
    const MAX_TABLE_WIDTH: usize = 3;
    if line.starts_with(['[', '{']) {
        let parsed = serde_json::from_str::<serde::de::IgnoredAny>(line);
        return line.len() > 1 && parsed.map_or_else(|error| error.is_eof(), |_| true);
    }
    let is_cell = |cell: &Item<'_>| !cell.is_typed || is_number(cell.text) || cell.text == "NULL";
    let cells = cells(line);
    let has_string = cells.iter().any(|cell| !cell.is_typed);
    cells.len() > MAX_TABLE_WIDTH && has_string && cells.iter().all(is_cell)
}

/// Splits a line at the punctuation outside its quotes.
fn cells(mut line: &str) -> Vec<Item<'_>> {
    const PUNCTUATION: [char; 7] = ['[', ']', '{', '}', ',', ':', ' '];
    let mut cells = Vec::new();
    loop {
        line = line.trim_start_matches(PUNCTUATION);
        if let Some(inside) = line.strip_prefix('"') {
            let Some(end) = super::quoted::end_of_string(inside.as_bytes()) else { return cells };
            cells.push(Item::string(&inside[..end - 1]));
            line = &inside[end..];
        } else if line.is_empty() {
            return cells;
        } else {
            let (bare, rest) = line.split_at(line.find(PUNCTUATION).unwrap_or(line.len()));
            cells.push(Item::typed(bare));
            line = rest;
        }
    }
}

fn terminal_item(line: &str) -> Item<'_> {
    let mut rest = line.trim();
    while let Some((_, after)) = strip_item_number(rest.as_bytes()) {
        rest = &rest[rest.len() - after.len()..];
    }
    if let Some((number, name)) = rest.split_once("# \"")
        && is_number(number)
    {
        // The name of a field in a map.
        return Item::typed(name.trim_end_matches('"'));
    }
    if let Some(value) = rest.strip_prefix("(integer) ").or(rest.strip_prefix("(double) ")) {
        return Item::typed(value);
    }
    Item::string(rest.strip_prefix('"').and_then(|it| it.strip_suffix('"')).unwrap_or(rest))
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
