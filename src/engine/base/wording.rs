//! The wording that messages share: numbers, plurals, and the errors of all parsers.

use super::{Bilingual, Error, text, tr};
use crate::base::Lang;

/// Writes a number with a comma between thousands: `16,384`.
pub fn grouped(number: impl TryInto<u64>) -> String {
    let digits = number.try_into().unwrap_or(0).to_string();
    let mut out = String::new();
    for (i, digit) in digits.char_indices() {
        if i > 0 && (digits.len() - i) % 3 == 0 {
            out.push(',');
        }
        out.push(digit);
    }
    out
}

/// Writes a number with its noun: `1 trial`, `6,000 writes`, `3 次试验`. `en` is the singular of a
/// regular noun, and `zh` begins with its measure word.
pub fn counted(number: impl TryInto<u64>, en: &str, zh: &str) -> String {
    let number = number.try_into().unwrap_or(0);
    let noun = match Lang::current() {
        Lang::Zh => zh.into(),
        Lang::En if number == 1 => en.into(),
        Lang::En => plural(en),
    };
    format!("{} {noun}", grouped(number))
}

fn plural(noun: &str) -> String {
    if let Some(stem) = noun.strip_suffix('y')
        && !stem.ends_with(['a', 'e', 'o', 'u'])
    {
        return format!("{stem}ies");
    }
    let is_sibilant = ["s", "x", "sh", "tch", "nch"].iter().any(|end| noun.ends_with(end));
    format!("{noun}{}", if is_sibilant { "es" } else { "s" })
}

/// Formats a number of bytes in whole KiB, MiB or GiB, rounded down.
pub fn size(bytes: u64) -> String {
    match bytes {
        _ if bytes >= 1 << 30 => format!("{} GiB", bytes >> 30),
        _ if bytes >= 1 << 20 => format!("{} MiB", bytes >> 20),
        _ => format!("{} KiB", bytes >> 10),
    }
}

/// Returns the message for a file of more than `limit` bytes.
pub fn too_large(limit: u64) -> String {
    tr!("larger than {}, which is the limit", "超过了 {} 的大小上限", size(limit))
}

/// Passes on the message of another program, which is always in English. Chinese text quotes it.
pub fn reported_by(program: &str, message: &str) -> String {
    match Lang::current() {
        Lang::En => message.into(),
        Lang::Zh => format!("{program} 报错：`{}`", message.replace('`', "'")),
    }
}

/// Returns the first few errors, which fit one screen, and one more that counts the rest. The
/// parser has stopped looking for errors if there are `limit` of them.
pub fn first_few(all: impl ExactSizeIterator<Item = Error>, limit: usize) -> Vec<Error> {
    const SHOWN: usize = 4;
    let count = all.len();
    let mut errors: Vec<Error> = all.take(SHOWN).collect();
    if count > SHOWN {
        let rest = Bilingual::new(|| counted(count - SHOWN, "more error", "个错误"));
        errors.push(Error::new(if count >= limit {
            text!("at least {rest} not shown", "另有至少 {rest}未显示")
        } else {
            text!("{rest} not shown", "另有 {rest}未显示")
        }));
    }
    errors
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nouns_agree_with_their_numbers() {
        assert_eq!(counted(1, "trial", "次试验"), "1 trial");
        assert_eq!(counted(1_234_567, "key", "个键"), "1,234,567 keys");
        assert_eq!(counted(0, "copy", "份副本"), "0 copies");
        assert_eq!(counted(2, "branch", "个分支"), "2 branches");
        assert_eq!(counted(2, "epoch", "个纪元"), "2 epochs");
        assert_eq!(Lang::Zh.scope(|| counted(3, "trial", "次试验")), "3 次试验");
    }
}
