//! The wording that the errors of all parsers share.

use super::counted;
use crate::base::{Bilingual, Error, Lang, text};

/// Passes on the message of another program, which is always in English. Chinese text quotes it.
pub(crate) fn reported_by(program: &str, message: &str) -> String {
    match Lang::current() {
        Lang::En => message.into(),
        Lang::Zh => format!("{program} 报错：`{}`", message.replace('`', "'")),
    }
}

/// Returns the first few errors, which fit one screen, and one more that counts the rest. The
/// parser has stopped looking for errors if there are `limit` of them.
pub(crate) fn first_few(all: impl ExactSizeIterator<Item = Error>, limit: usize) -> Vec<Error> {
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
