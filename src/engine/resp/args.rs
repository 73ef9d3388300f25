//! Requests: their wire format, and the quoting rules of command lines.

use std::borrow::Cow;

use super::value::decimal_len;

/// Returns the length in bytes of a request encoded as a RESP array of bulk strings. This is also
/// how far the command advances the replication offset. redis: replication.c replicationFeedSlaves,
/// aof.c catAppendOnlyGenericCommand @7.0.15
pub fn command_len<W: AsRef<[u8]>>(words: &[W]) -> usize {
    let bulk = |word: &W| {
        let len = word.as_ref().len();
        header_len(len) + len + "\r\n".len()
    };
    header_len(words.len()) + words.iter().map(bulk).sum::<usize>()
}

/// Returns the length of a line such as `*3` or `$12`, with its line end.
fn header_len(number: usize) -> usize {
    "*".len() + decimal_len(number as u64) + "\r\n".len()
}

/// Encodes a request as a RESP array of bulk strings, appending [`command_len`] bytes to `out`.
pub fn encode_command<W: AsRef<[u8]>>(words: &[W], out: &mut Vec<u8>) {
    out.extend_from_slice(format!("*{}\r\n", words.len()).as_bytes());
    for word in words {
        let word = word.as_ref();
        out.extend_from_slice(format!("${}\r\n", word.len()).as_bytes());
        out.extend_from_slice(word);
        out.extend_from_slice(b"\r\n");
    }
}

/// A word without its quotes, and its position in the line.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Word {
    pub bytes: Vec<u8>,
    /// Offset of the word in the line, including its opening quote if it has one.
    pub start: usize,
    /// Length of the word in the line, including its quotes.
    pub len: usize,
}

/// An unclosed quote, or a closing quote that is not followed by a space.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("unbalanced quotes")]
pub struct Unbalanced {
    /// Offset of the opening quote.
    pub open: usize,
    /// Offset at which parsing stopped.
    pub at: usize,
}

/// Splits a line into words, following the quoting rules of redis-cli, inline requests and
/// redis.conf.
///
/// Words are separated by whitespace. Double quotes support `\n \r \t \b \a \xHH` and a backslash
/// before any other byte. Single quotes support only `\'`. A quote can open mid-word, but a closing
/// quote must be followed by whitespace or the end of the line. A NUL byte ends the line. redis:
/// sds.c sdssplitargs @7.0.15
pub fn split_args(line: impl AsRef<[u8]>) -> Result<Vec<Vec<u8>>, Unbalanced> {
    Ok(split_words(line.as_ref())?.into_iter().map(|word| word.bytes).collect())
}

/// Like [`split_args`], but also returns the position of each word.
pub fn split_words(line: &[u8]) -> Result<Vec<Word>, Unbalanced> {
    let line = &line[..line.iter().position(|&b| b == 0).unwrap_or(line.len())];
    let mut words = Vec::new();
    let mut at = 0;
    loop {
        at += line[at..].iter().take_while(|&&byte| is_space(byte)).count();
        if at == line.len() {
            return Ok(words);
        }
        let start = at;
        at += line[at..].iter().take_while(|byte| !b" \n\r\t\"'".contains(byte)).count();
        let mut bytes = line[start..at].to_vec();
        if let Some(&quote @ (b'"' | b'\'')) = line.get(at) {
            at = parse_quoted(line, at, quote, &mut bytes)?;
        }
        words.push(Word { bytes, start, len: at - start });
    }
}

/// Puts a word in double quotes and escapes unprintable bytes, so that [`split_args`] can read it
/// back.
///
/// redis: sds.c sdscatrepr @7.0.15
pub fn quote(bytes: &[u8]) -> String {
    let mut out = String::with_capacity(bytes.len() + 2);
    out.push('"');
    for &byte in bytes {
        match byte {
            b'\\' | b'"' => out.extend(['\\', byte as char]),
            b'\n' => out.push_str("\\n"),
            b'\r' => out.push_str("\\r"),
            b'\t' => out.push_str("\\t"),
            0x07 => out.push_str("\\a"),
            0x08 => out.push_str("\\b"),
            0x20..=0x7e => out.push(byte as char),
            _ => out.push_str(&format!("\\x{byte:02x}")),
        }
    }
    out.push('"');
    out
}

/// Quotes a word only if it needs quotes on a command line.
pub fn quote_if_odd(word: &[u8]) -> String {
    let plain =
        !word.is_empty() && word.iter().all(|b| b.is_ascii_graphic() && !b"\"'\\".contains(b));
    if plain { String::from_utf8_lossy(word).into_owned() } else { quote(word) }
}

/// Quotes a word only if it needs quotes in a configuration file.
pub fn quote_if_needed(word: &str) -> Cow<'_, str> {
    let is_plain = |b: u8| b.is_ascii_graphic() && b != b'"' && b != b'\'';
    if !word.is_empty() && word.bytes().all(is_plain) {
        word.into()
    } else {
        quote(word.as_bytes()).into()
    }
}

/// Returns whether the byte is whitespace, like C's `isspace` in the C locale.
pub(crate) fn is_space(byte: u8) -> bool {
    matches!(byte, b' ' | b'\t' | b'\n' | b'\r' | 0x0b | 0x0c)
}

/// Parses the quoted text that starts at `open`, and returns the offset after the closing quote.
fn parse_quoted(
    line: &[u8],
    open: usize,
    quote: u8,
    bytes: &mut Vec<u8>,
) -> Result<usize, Unbalanced> {
    let mut i = open + 1;
    loop {
        let Some(&byte) = line.get(i) else { return Err(Unbalanced { open, at: i }) };
        let next = line.get(i + 1).copied();
        if byte == quote {
            return match next {
                Some(other) if !is_space(other) => Err(Unbalanced { open, at: i + 1 }),
                _ => Ok(i + 1),
            };
        }
        let (byte, more) = match (quote, byte, next) {
            (b'"', b'\\', Some(_)) => decode_escape(&line[i + 1..]),
            (b'\'', b'\\', Some(b'\'')) => (b'\'', 1),
            _ => (byte, 0),
        };
        bytes.push(byte);
        i += 1 + more;
    }
}

/// Decodes a double-quoted string's escape sequence, given the text after the backslash. Returns
/// the byte and the escape's length.
pub fn decode_escape(after: &[u8]) -> (u8, usize) {
    let hex = |i: usize| after.get(i).and_then(|&b| (b as char).to_digit(16));
    match after.first() {
        Some(b'x') => {
            hex(1).zip(hex(2)).map_or((b'x', 1), |(high, low)| ((high * 16 + low) as u8, 3))
        }
        Some(b'n') => (b'\n', 1),
        Some(b'r') => (b'\r', 1),
        Some(b't') => (b'\t', 1),
        Some(b'b') => (0x08, 1),
        Some(b'a') => (0x07, 1),
        Some(&other) => (other, 1),
        None => (b'\\', 0),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn words(line: &str) -> Vec<String> {
        split_args(line)
            .unwrap()
            .into_iter()
            .map(|w| String::from_utf8_lossy(&w).into_owned())
            .collect()
    }

    #[test]
    fn splits_words_like_redis() {
        assert_eq!(words("  set  a b\r\n"), ["set", "a", "b"]);
        assert_eq!(words(r#"set "a b" 'c d' "\x41\n\q""#), ["set", "a b", "c d", "A\nq"]);
        assert_eq!(words(r#"a"b c" '' "" 'it\'s'"#), ["ab c", "", "", "it's"]);
        assert_eq!(words(r#""\xzz""#), ["xzz"]);
        assert_eq!(words(""), Vec::<String>::new());
        assert_eq!(split_args(r#"a "b"#), Err(Unbalanced { open: 2, at: 4 }));
        assert_eq!(split_args(r#""a"b"#), Err(Unbalanced { open: 0, at: 3 }));
        assert_eq!(split_args(r#"'a\"#), Err(Unbalanced { open: 0, at: 3 }));
        assert_eq!(split_args(b"a\0 b"), Ok(vec![b"a".to_vec()]));
        let split = split_words(b" port \"70 00\"").unwrap();
        assert_eq!((split[1].start, split[1].len, &split[1].bytes[..]), (6, 7, &b"70 00"[..]));
    }

    #[test]
    fn splitting_undoes_quoting() {
        let all: Vec<u8> = (0..=255).collect();
        assert_eq!(split_args(quote(&all)), Ok(vec![all]));
        assert_eq!(quote(b"a\"\x07\x01\n"), r#""a\"\a\x01\n""#);
    }

    #[test]
    fn command_len_equals_the_encoded_length() {
        for words in [vec![], vec!["PING"], vec!["SET", "k", "0123456789"], vec![""; 12]] {
            let mut out = Vec::new();
            encode_command(&words, &mut out);
            assert_eq!(out.len(), command_len(&words));
        }
        assert_eq!(command_len(&["PING"]), 14);
    }
}
