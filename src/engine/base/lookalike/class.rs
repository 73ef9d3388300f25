//! Which characters are lookalikes, what they are read as, and what they are called.

use std::fmt;

use crate::base::{Localized, localized, tr};

/// A character that is invisible, or that people type or paste in place of an ASCII character.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Lookalike {
    pub found: char,
    /// The character that was meant. `None` if `found` is invisible.
    pub ascii: Option<char>,
    name: Localized,
}

/// The distance from an ASCII character to its full-width form.
const FULL_WIDTH_OFFSET: u32 = 0xfee0;

impl Lookalike {
    pub fn of(found: char) -> Option<Lookalike> {
        if found.is_ascii() {
            return None;
        }
        if let Some(name) = invisible_name(found) {
            return Some(Lookalike { found, ascii: None, name });
        }
        let (ascii, name) =
            space(found).or_else(|| punctuation(found)).or_else(|| full_width(found))?;
        Some(Lookalike { found, ascii: Some(ascii), name })
    }

    /// Returns whether the character is invisible or a space.
    pub fn is_blank(self) -> bool {
        matches!(self.ascii, None | Some(' '))
    }

    /// Returns how to correct the character, as in "replace U+00A0 (no-break space) with a space".
    pub fn fix(self) -> String {
        match self.ascii {
            None => tr!("remove {self}, which is invisible", "请删除不可见字符 {self}"),
            Some(' ') => tr!(
                "replace {self} with a space, or remove it",
                "请把 {self}换成普通空格，或者删除它"
            ),
            Some(ascii) => tr!("replace {self} with `{ascii}`", "请把 {self}换成 `{ascii}`"),
        }
    }
}

/// Shows the code point and the name, as in `U+FF0C (full-width comma)`.
impl fmt::Display for Lookalike {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&tr!("U+{:04X} ({})", "U+{:04X}（{}）", u32::from(self.found), self.name))
    }
}

/// Covers Unicode's `Default_Ignorable_Code_Point`, and other characters without a glyph.
fn invisible_name(c: char) -> Option<Localized> {
    Some(match u32::from(c) {
        0xad => localized("soft hyphen", "软连字符"),
        0x34f => localized("combining grapheme joiner", "组合字形连接符"),
        0x200b => localized("zero-width space", "零宽空格"),
        0x200c => localized("zero-width non-joiner", "零宽不连字符"),
        0x200d => localized("zero-width joiner", "零宽连字符"),
        0x200e => localized("left-to-right mark", "从左到右标记"),
        0x200f => localized("right-to-left mark", "从右到左标记"),
        0x2060 => localized("word joiner", "单词连接符"),
        0xfeff => localized("byte order mark", "字节序标记"),
        0xfffc => localized("object replacement character", "对象替换符"),
        0x61c | 0x202a..=0x202e | 0x2066..=0x2069 => {
            localized("text direction mark", "文字方向标记")
        }
        0x115f | 0x1160 | 0x3164 | 0xffa0 => localized("Hangul filler", "韩文填充符"),
        0x180b..=0x180d | 0x180f | 0xfe00..=0xfe0f | 0xe0100..=0xe01ef => {
            localized("variation selector", "变体选择符")
        }
        0x80..=0x84 | 0x86..=0x9f => localized("control character", "控制字符"),
        0x17b4 | 0x17b5 | 0x180e | 0x2061..=0x206f | 0xfff0..=0xfffb => {
            localized("format character", "格式字符")
        }
        0x1bca0..=0x1bca3 | 0x1d173..=0x1d17a | 0xe0000..=0xe0fff => {
            localized("format character", "格式字符")
        }
        _ => return None,
    })
}

fn space(c: char) -> Option<(char, Localized)> {
    let name = match u32::from(c) {
        0xa0 => localized("no-break space", "不换行空格"),
        0x202f => localized("narrow no-break space", "窄不换行空格"),
        0x3000 => localized("ideographic space", "全角空格"),
        0x2800 => localized("blank Braille pattern", "空白盲文字符"),
        0x85 | 0x2028 | 0x2029 => localized("line separator", "行分隔符"),
        _ if c.is_whitespace() => localized("typographic space", "排版空格"),
        _ => return None,
    };
    Some((' ', name))
}

/// What word processors and Chinese input methods write in place of ASCII punctuation.
fn punctuation(c: char) -> Option<(char, Localized)> {
    Some(match u32::from(c) {
        0x2018..=0x201b => ('\'', localized("curly single quote", "中文单引号")),
        0x201c..=0x201f => ('"', localized("curly double quote", "中文双引号")),
        0x2010 | 0x2011 => ('-', localized("typographic hyphen", "排版连字符")),
        0x2012..=0x2015 => ('-', localized("dash", "破折号")),
        0x2212 => ('-', localized("minus sign", "数学减号")),
        0x3001 | 0xff64 => (',', localized("ideographic comma", "顿号")),
        0x3002 | 0xff61 => ('.', localized("ideographic full stop", "中文句号")),
        0x300a => ('<', localized("double angle bracket", "书名号")),
        0x300b => ('>', localized("double angle bracket", "书名号")),
        0x3010 => ('[', localized("lenticular bracket", "方头括号")),
        0x3011 => (']', localized("lenticular bracket", "方头括号")),
        _ => return None,
    })
}

fn full_width(c: char) -> Option<(char, Localized)> {
    let ascii = char::from_u32(u32::from(c).checked_sub(FULL_WIDTH_OFFSET)?)?;
    let name = match ascii {
        'a'..='z' | 'A'..='Z' => localized("full-width letter", "全角字母"),
        '0'..='9' => localized("full-width digit", "全角数字"),
        ',' => localized("full-width comma", "全角逗号"),
        '.' => localized("full-width full stop", "全角句点"),
        ':' => localized("full-width colon", "全角冒号"),
        ';' => localized("full-width semicolon", "全角分号"),
        '=' => localized("full-width equals sign", "全角等号"),
        '-' => localized("full-width hyphen", "全角连字符"),
        '#' => localized("full-width number sign", "全角井号"),
        '"' | '\'' => localized("full-width quote", "全角引号"),
        '(' | ')' => localized("full-width parenthesis", "全角圆括号"),
        '[' | ']' | '{' | '}' => localized("full-width bracket", "全角括号"),
        '!'..='~' => localized("full-width symbol", "全角符号"),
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
