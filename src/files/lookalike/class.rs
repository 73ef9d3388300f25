//! Which characters are lookalikes, what they are read as, and what they are called.

use std::fmt;

/// A character that is invisible, or that people type or paste in place of an ASCII character.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Lookalike {
    pub found: char,
    /// The character that was meant. `None` if `found` is invisible.
    pub ascii: Option<char>,
    name: &'static str,
}

/// The distance from an ASCII character to its full-width form.
const FULL_WIDTH: u32 = 0xfee0;

impl Lookalike {
    pub fn of(found: char) -> Option<Lookalike> {
        if found.is_ascii() {
            return None;
        }
        if let Some(name) = invisible(found) {
            return Some(Lookalike { found, ascii: None, name });
        }
        let (ascii, name) = space(found).or_else(|| punctuation(found)).or_else(|| wide(found))?;
        Some(Lookalike { found, ascii: Some(ascii), name })
    }

    /// Returns whether the character is invisible or a space.
    pub fn is_blank(self) -> bool {
        matches!(self.ascii, None | Some(' '))
    }

    /// Returns how to correct the character, as in "replace U+00A0 (no-break space) with a space".
    pub fn fix(self) -> String {
        match self.ascii {
            None => format!("remove {self}, which is invisible"),
            Some(' ') => format!("replace {self} with a space, or remove it"),
            Some(ascii) => format!("replace {self} with `{ascii}`"),
        }
    }
}

/// Shows the code point and the name, as in `U+FF0C (full-width comma)`.
impl fmt::Display for Lookalike {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "U+{:04X} ({})", u32::from(self.found), self.name)
    }
}

/// Covers Unicode's `Default_Ignorable_Code_Point`, and other characters without a glyph.
fn invisible(c: char) -> Option<&'static str> {
    Some(match u32::from(c) {
        0xad => "soft hyphen",
        0x34f => "combining grapheme joiner",
        0x200b => "zero-width space",
        0x200c => "zero-width non-joiner",
        0x200d => "zero-width joiner",
        0x200e => "left-to-right mark",
        0x200f => "right-to-left mark",
        0x2060 => "word joiner",
        0xfeff => "byte order mark",
        0xfffc => "object replacement character",
        0x61c | 0x202a..=0x202e | 0x2066..=0x2069 => "text direction mark",
        0x115f | 0x1160 | 0x3164 | 0xffa0 => "Hangul filler",
        0x180b..=0x180d | 0x180f | 0xfe00..=0xfe0f | 0xe0100..=0xe01ef => "variation selector",
        0x80..=0x84 | 0x86..=0x9f => "control character",
        0x17b4 | 0x17b5 | 0x180e | 0x2061..=0x206f | 0xfff0..=0xfffb => "format character",
        0x1bca0..=0x1bca3 | 0x1d173..=0x1d17a | 0xe0000..=0xe0fff => "format character",
        _ => return None,
    })
}

fn space(c: char) -> Option<(char, &'static str)> {
    let name = match u32::from(c) {
        0xa0 => "no-break space",
        0x202f => "narrow no-break space",
        0x3000 => "ideographic space",
        0x2800 => "blank Braille pattern",
        0x85 | 0x2028 | 0x2029 => "line separator",
        _ if c.is_whitespace() => "typographic space",
        _ => return None,
    };
    Some((' ', name))
}

/// What word processors and Chinese input methods write in place of ASCII punctuation.
fn punctuation(c: char) -> Option<(char, &'static str)> {
    Some(match u32::from(c) {
        0x2018..=0x201b => ('\'', "curly single quote"),
        0x201c..=0x201f => ('"', "curly double quote"),
        0x2010 | 0x2011 => ('-', "typographic hyphen"),
        0x2012..=0x2015 => ('-', "dash"),
        0x2212 => ('-', "minus sign"),
        0x3001 | 0xff64 => (',', "ideographic comma"),
        0x3002 | 0xff61 => ('.', "ideographic full stop"),
        0x300a => ('<', "double angle bracket"),
        0x300b => ('>', "double angle bracket"),
        0x3010 => ('[', "lenticular bracket"),
        0x3011 => (']', "lenticular bracket"),
        _ => return None,
    })
}

fn wide(c: char) -> Option<(char, &'static str)> {
    let ascii = char::from_u32(u32::from(c).checked_sub(FULL_WIDTH)?)?;
    let name = match ascii {
        'a'..='z' | 'A'..='Z' => "full-width letter",
        '0'..='9' => "full-width digit",
        ',' => "full-width comma",
        '.' => "full-width full stop",
        ':' => "full-width colon",
        ';' => "full-width semicolon",
        '=' => "full-width equals sign",
        '-' => "full-width hyphen",
        '#' => "full-width number sign",
        '"' | '\'' => "full-width quote",
        '(' | ')' => "full-width parenthesis",
        '[' | ']' | '{' | '}' => "full-width bracket",
        '!'..='~' => "full-width symbol",
        _ => return None,
    };
    Some((ascii, name))
}

#[cfg(test)]
mod tests {
    use unicode_normalization::UnicodeNormalization as _;
    use unicode_security::skeleton;

    use super::*;

    /// A skeleton leaves out exactly the default-ignorable characters.
    #[test]
    fn agrees_with_the_tables_of_unicode() {
        for c in ('\u{80}'..='\u{1ffff}').chain('\u{e0000}'..='\u{e1000}') {
            let read_as = Lookalike::of(c).map(|l| l.ascii);
            if skeleton(&c.to_string()).next().is_none() {
                assert_eq!(read_as, Some(None), "{c:?}");
            } else if c.is_whitespace() {
                assert_eq!(read_as, Some(Some(' ')), "{c:?}");
            } else if ('\u{ff01}'..='\u{ff5e}').contains(&c) {
                assert_eq!(read_as, Some(c.nfkc().next()), "{c:?}");
            } else if c.is_alphanumeric() {
                assert_eq!(read_as, None, "{c:?}");
            }
        }
    }
}
