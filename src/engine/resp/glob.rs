//! Glob patterns, as in KEYS and CONFIG GET.

/// The last `*` of a pattern, to which a match backtracks.
#[derive(Clone, Copy)]
struct Star {
    /// The position in the pattern after the star.
    pattern_at: usize,
    /// The end of the text that the star has matched so far.
    text_at: usize,
}

/// Returns whether `text` matches a glob pattern (`* ? [a-z] [^a] \x`). Runs in
/// O(`pattern.len() * text.len()`) time.
///
/// redis: util.c stringmatchlen @7.0.15
pub fn glob_match(pattern: &[u8], text: &[u8], ignore_case: bool) -> bool {
    let fold = |byte: u8| if ignore_case { byte.to_ascii_lowercase() } else { byte };
    let mut pattern_at = 0;
    let mut text_at = 0;
    let mut last_star = None;
    while let Some(&byte) = text.get(text_at) {
        let rest = &pattern[pattern_at..];
        if rest.starts_with(b"*") {
            pattern_at += 1;
            last_star = Some(Star { pattern_at, text_at });
        } else if let Some(len) = match_element(rest, byte, fold) {
            pattern_at += len;
            text_at += 1;
        } else if let Some(star) = &mut last_star {
            star.text_at += 1;
            pattern_at = star.pattern_at;
            text_at = star.text_at;
        } else {
            return false;
        }
    }
    pattern[pattern_at..].iter().all(|&byte| byte == b'*')
}

/// Returns the length of the pattern's first element, if it matches the byte.
fn match_element(pattern: &[u8], byte: u8, fold: impl Fn(u8) -> u8) -> Option<usize> {
    match pattern {
        [] => None,
        [b'?', ..] => Some(1),
        [b'[', class @ ..] => match_class(class, byte, fold).map(|rest| pattern.len() - rest.len()),
        [b'\\', escaped, ..] => (fold(*escaped) == fold(byte)).then_some(2),
        [literal, ..] => (fold(*literal) == fold(byte)).then_some(1),
    }
}

/// Returns the pattern after a character class, if the class matches the byte. `class` begins after
/// the `[`, and its `]` may be missing.
fn match_class(class: &[u8], byte: u8, fold: impl Fn(u8) -> u8) -> Option<&[u8]> {
    let is_negated = class.starts_with(b"^");
    let mut rest = if is_negated { &class[1..] } else { class };
    let mut is_member = false;
    loop {
        match rest {
            [] => break,
            [b']', after @ ..] => {
                rest = after;
                break;
            }
            [b'\\', escaped, after @ ..] => {
                is_member |= *escaped == byte;
                rest = after;
            }
            [from, b'-', to, after @ ..] => {
                let range = fold(*from.min(to))..=fold(*from.max(to));
                is_member |= range.contains(&fold(byte));
                rest = after;
            }
            [single, after @ ..] => {
                is_member |= fold(*single) == fold(byte);
                rest = after;
            }
        }
    }
    (is_member != is_negated).then_some(rest)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn globs() {
        let cases: &[(&str, &str, bool)] = &[
            ("*", "", true),
            ("a*", "ABC", true),
            ("*c", "abc", true),
            ("a?c", "abc", true),
            ("a?c", "ac", false),
            ("[a-c]x", "bx", true),
            ("[^a-c]x", "bx", false),
            ("[c-a]x", "bx", true),
            ("\\*", "*", true),
            ("\\*", "a", false),
            ("**b**", "abc", true),
            ("[ab", "b", true),
            ("", "", true),
            ("", "a", false),
            ("*-replica-*", "cluster-replica-no-failover", true),
        ];
        for &(pattern, text, want) in cases {
            assert_eq!(
                glob_match(pattern.as_bytes(), text.as_bytes(), true),
                want,
                "{pattern} {text}"
            );
        }
    }
}
