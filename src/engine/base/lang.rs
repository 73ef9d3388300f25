//! Supported languages and localised strings.
//!
//! Every sentence with values in it is written with `tr!`, so the compiler checks its placeholders.
//! `text!` takes the same arguments and keeps both languages, for errors and whatever else is
//! printed later. A fixed text, such as a label in a table of constants, is a [`Localized`].
//!
//! All of them take the language from their thread, and no function has it as a parameter. It is
//! set where a command, a request of the page or a thread begins.

use std::fmt::{self, Display};

/// A language for the user interface and the lessons.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Lang {
    #[default]
    En,
    Zh,
}

#[allow(clippy::disallowed_types)] // Only messages for people depend on it, never a run.
mod current {
    use std::cell::Cell;

    thread_local! {
        pub static LANG: Cell<super::Lang> = const { Cell::new(super::Lang::En) };
    }
}

/// Like `format!`, with an English and a Chinese text. [`Lang::current`] selects one.
#[macro_export]
macro_rules! tr {
    ($en:literal, $zh:literal $(, $($argument:tt)*)?) => {
        match $crate::base::Lang::current() {
            $crate::base::Lang::En => ::std::fmt::format(format_args!($en $(, $($argument)*)?)),
            $crate::base::Lang::Zh => {
                $crate::base::lang::format_chinese(format_args!($zh $(, $($argument)*)?))
            }
        }
    };
}
pub use tr;

/// Like `tr!`, but makes a [`Bilingual`]. The arguments are evaluated once for each language.
#[macro_export]
macro_rules! text {
    ($($argument:tt)*) => {
        $crate::base::Bilingual::new(|| $crate::base::tr!($($argument)*))
    };
}
pub use text;

/// A finished sentence in both languages. `Display` writes it in the current one.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Bilingual {
    en: String,
    zh: String,
}

impl Bilingual {
    /// Calls `write` once in each language.
    pub fn new(write: impl Fn() -> String) -> Bilingual {
        Bilingual { en: Lang::En.scope(&write), zh: Lang::Zh.scope(&write) }
    }

    pub fn get(&self) -> &str {
        match Lang::current() {
            Lang::En => &self.en,
            Lang::Zh => &self.zh,
        }
    }
}

impl Display for Bilingual {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.get())
    }
}

/// A text that is the same in both languages, such as a command or the output of another program.
impl From<String> for Bilingual {
    fn from(text: String) -> Bilingual {
        Bilingual { en: text.clone(), zh: text }
    }
}

impl From<&str> for Bilingual {
    fn from(text: &str) -> Bilingual {
        Bilingual::from(text.to_string())
    }
}

impl From<Localized> for Bilingual {
    fn from(text: Localized) -> Bilingual {
        Bilingual::new(|| text.to_string())
    }
}

impl Lang {
    pub const ALL: [Lang; 2] = [Lang::En, Lang::Zh];

    /// Returns the language of this thread's messages. It is English until it is changed.
    pub fn current() -> Lang {
        current::LANG.get()
    }

    pub fn make_current(self) {
        current::LANG.set(self);
    }

    /// Calls `work` with this language as the current one. JSON, CSV and stored files are made in
    /// English, because programs read them.
    pub fn scope<T>(self, work: impl FnOnce() -> T) -> T {
        let _scope = self.enter();
        work()
    }

    /// Makes this language the current one until the result is dropped.
    pub fn enter(self) -> LangScope {
        LangScope { before: current::LANG.replace(self) }
    }

    /// Returns the name that `--lang` and scenario files use.
    pub fn name(self) -> &'static str {
        match self {
            Lang::En => "en",
            Lang::Zh => "zh",
        }
    }

    /// Parses the name of a language, or a locale such as `zh_CN.UTF-8`.
    pub fn of(name: &str) -> Option<Lang> {
        let word = name.split(['_', '-', '.', '@']).next().unwrap_or(name);
        Lang::ALL.into_iter().find(|lang| lang.name() == word.to_lowercase())
    }

    /// Picks the language from the first of `LC_ALL`, `LC_MESSAGES` and `LANG` that is set.
    pub fn detect(values: [Option<String>; 3]) -> Lang {
        let locale = values.into_iter().flatten().find(|value| !value.is_empty());
        locale.and_then(|locale| Lang::of(&locale)).unwrap_or_default()
    }
}

/// See [`Lang::enter`].
#[must_use]
pub struct LangScope {
    before: Lang,
}

impl Drop for LangScope {
    fn drop(&mut self) {
        self.before.make_current();
    }
}

/// A fixed text in English and Chinese.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Localized {
    pub en: &'static str,
    pub zh: &'static str,
}

/// Creates a [`Localized`] string.
pub const fn localized(en: &'static str, zh: &'static str) -> Localized {
    Localized { en, zh }
}

impl Localized {
    /// Returns the string in the current language, or in English if there is no translation.
    pub fn get(&self) -> &'static str {
        match Lang::current() {
            Lang::Zh if !self.zh.is_empty() => self.zh,
            _ => self.en,
        }
    }
}

/// Writes the string in the current language.
impl Display for Localized {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.get())
    }
}

/// Joins names for a sentence in the current language: `a, b and c`, `a、b 和 c`.
pub fn listed(names: &[impl AsRef<str>]) -> String {
    let names: Vec<&str> = names.iter().map(AsRef::as_ref).collect();
    match names.split_last() {
        Some((last, others)) if !others.is_empty() => {
            let others = others.join(&tr!(", ", "、"));
            tr!("{others} and {last}", "{others} 和 {last}")
        }
        _ => names.concat(),
    }
}

/// Formats a Chinese sentence. Only Latin words and numbers have spaces around them, so the space
/// next to a placeholder is dropped if its value is Chinese.
pub fn format_chinese(sentence: fmt::Arguments<'_>) -> String {
    let mut writer = ChineseWriter::default();
    fmt::write(&mut writer, sentence).expect("a string takes any text");
    writer.text
}

#[derive(Default)]
struct ChineseWriter {
    text: String,
    /// Padding, which arrives character by character, aligns columns and must stay.
    ends_with_padding: bool,
}

impl fmt::Write for ChineseWriter {
    fn write_str(&mut self, piece: &str) -> fmt::Result {
        if std::mem::take(&mut self.ends_with_padding) {
            self.text.push_str(piece);
        } else {
            add_chinese(&mut self.text, piece);
        }
        Ok(())
    }

    fn write_char(&mut self, character: char) -> fmt::Result {
        self.text.push(character);
        self.ends_with_padding = character == ' ';
        Ok(())
    }
}

/// Appends a piece of Chinese text. A single space between two Chinese characters is dropped.
pub(super) fn add_chinese(out: &mut String, piece: &str) {
    let is_chinese = |c: Option<char>| c.is_some_and(|c| c > '\u{2e80}');
    let starts_chinese = |text: &str| is_chinese(text.chars().next());
    let ends_chinese = |text: &str| is_chinese(text.chars().next_back());
    if starts_chinese(piece) && out.strip_suffix(' ').is_some_and(ends_chinese) {
        out.pop();
    }
    let bare = piece.strip_prefix(' ').filter(|bare| starts_chinese(bare) && ends_chinese(out));
    out.push_str(bare.unwrap_or(piece));
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn chinese_has_spaces_only_around_latin_words() {
        let handover =
            |lang: Lang, a: &str, b: &str| lang.scope(|| tr!("{a} to {b}", "把 {a} 交给 {b} 了"));
        assert_eq!(handover(Lang::Zh, "n1", "n2"), "把 n1 交给 n2 了");
        assert_eq!(handover(Lang::Zh, "哨兵 s1", "所有节点"), "把哨兵 s1 交给所有节点了");
        assert_eq!(handover(Lang::En, "甲", "乙"), "甲 to 乙");
    }

    #[test]
    fn chinese_columns_keep_their_spaces() {
        let a = "甲";
        let b = "乙";
        let _language = Lang::Zh.enter();
        assert_eq!(tr!("{a}  {b}", "{a}  {b}"), "甲  乙");
        assert_eq!(tr!("{a:<2}{b}", "{a:<2}{b}"), "甲 乙");
    }

    #[test]
    fn a_language_holds_within_its_scope_and_no_longer() {
        let master = localized("the master", "主节点");
        assert_eq!(Lang::Zh.scope(|| tr!("{master} is down", "{master} 已宕机")), "主节点已宕机");
        assert_eq!(Lang::current(), Lang::En);
    }

    #[test]
    fn detects_the_language_of_a_locale() {
        let detect = |a: &str, b: &str, c: &str| {
            Lang::detect([a, b, c].map(|v| Some(v.to_string()).filter(|v| !v.is_empty())))
        };
        assert_eq!(detect("", "", "zh_CN.UTF-8"), Lang::Zh);
        assert_eq!(detect("C.UTF-8", "", "zh_CN.UTF-8"), Lang::En);
        assert_eq!(detect("", "ZH", "en_US"), Lang::Zh);
        assert_eq!(detect("", "", ""), Lang::En);
        assert_eq!(Lang::of("zhuang"), None);
    }
}
