//! Converts the texts of a scenario that can be given in several languages.

use std::ops::Range;

use serde_spanned::Spanned;

use super::Lower;
use crate::lesson::{Text, text::unfold};
use crate::schema;
use engine::base::tr;

impl Lower {
    /// Converts a text that is the same in all languages, or one text per language.
    pub(super) fn texts(&mut self, given: &schema::Translatable, what: &str) -> Text {
        match given {
            schema::Translatable::One(text) => Text::same(text),
            schema::Translatable::Each(each) => self.text(Some(each), &each.span(), what),
        }
    }

    /// Converts a user-visible string. If it is given in several languages, returns the English
    /// text and stores the translation.
    pub(super) fn translatable(
        &mut self,
        given: &Spanned<schema::Translatable>,
        what: &str,
    ) -> String {
        match given.get_ref() {
            schema::Translatable::Each(each) => {
                let text = self.text(Some(each), &given.span(), what);
                self.with_translation(&text)
            }
            schema::Translatable::One(one) => {
                if one.trim().is_empty() {
                    self.report(given.span(), tr!("`{what}` is empty", "`{what}` 是空的"), None);
                }
                one.trim().to_string()
            }
        }
    }

    /// Returns the English text for the plan, and stores its translation.
    pub(super) fn with_translation(&mut self, text: &Text) -> String {
        self.translations.push([text.en.clone(), text.zh.clone()]);
        text.en.clone()
    }

    pub(super) fn optional_text(
        &mut self,
        text: &Option<Spanned<schema::Text>>,
        what: &str,
    ) -> Option<Text> {
        text.as_ref().map(|text| self.text(Some(text), &text.span(), what))
    }

    /// Converts a string that must exist in every language.
    pub(super) fn text(
        &mut self,
        text: Option<&Spanned<schema::Text>>,
        place: &Range<usize>,
        what: &str,
    ) -> Text {
        let Some(table) = text else {
            self.report_missing_key(
                place.clone(),
                &format!("{what} = {{ en = \"...\", zh = \"...\" }}"),
            );
            return Text::default();
        };
        let mut in_language = |text: &Option<String>, lang: &str| {
            let text = text.as_deref().map(unfold).unwrap_or_default();
            if text.is_empty() {
                self.report_missing(
                    table.span(),
                    tr!("`{what}` has no `{lang}`", "`{what}` 缺少 `{lang}`"),
                    tr!(
                        "write the text in both languages, `en` and `zh`",
                        "每段文字都要有 `en` 和 `zh` 两种语言"
                    ),
                );
            }
            text
        };
        Text {
            en: in_language(&table.get_ref().en, "en"),
            zh: in_language(&table.get_ref().zh, "zh"),
        }
    }
}
