//! Reports the errors that any table can have: missing keys, conflicts and invalid values.

use std::ops::{Range, RangeInclusive};

use serde_spanned::Spanned;

use super::Lower;
use crate::diagnostics::{MAX_PROBLEMS, Problem};
use engine::base::{Error, Localized, tr};
use engine::params::unknown;

impl Lower {
    /// Reports an error. `help` suggests how to fix it.
    pub(super) fn report(
        &mut self,
        span: Range<usize>,
        message: impl Into<Error>,
        help: impl Into<Option<String>>,
    ) {
        if self.problems.len() < MAX_PROBLEMS {
            self.problems.push(Problem::new(span, message, help.into()));
        }
    }

    /// Reports an error for a value and returns `None`.
    pub(super) fn reject<T>(
        &mut self,
        span: Range<usize>,
        message: impl Into<Error>,
        help: impl Into<Option<String>>,
    ) -> Option<T> {
        self.report(span, message, help);
        None
    }

    /// Reports a missing key, unless it may be in a part of the file that was skipped.
    pub(super) fn report_missing(
        &mut self,
        span: Range<usize>,
        message: impl Into<Error>,
        help: impl Into<Option<String>>,
    ) {
        if !self.gaps.has_skipped_parts {
            self.report(span, message, help);
        }
    }

    /// Reports that the table at `place` lacks a key. `example` has the form `key = value`.
    pub(super) fn report_missing_key(&mut self, place: Range<usize>, example: &str) {
        let key = example.split([' ', '.']).next().unwrap_or_default();
        let help = tr!("add it, for example `{example}`", "请补上，例如 `{example}`");
        self.report_missing(place, tr!("missing key `{key}`", "缺少键 `{key}`"), help);
    }

    /// Returns the value of a required key, or reports it like [`Lower::report_missing_key`].
    pub(super) fn require<'a, T>(
        &mut self,
        value: &'a Option<T>,
        place: Range<usize>,
        example: &str,
    ) -> Option<&'a T> {
        if value.is_none() {
            self.report_missing_key(place, example);
        }
        value.as_ref()
    }

    /// Reports a key that cannot be used together with the key `other`.
    pub(super) fn report_conflict(&mut self, span: Range<usize>, key: &str, other: &str) {
        let message =
            tr!("`{key}` cannot be used with `{other}`", "`{key}` 不能与 `{other}` 同时使用");
        self.report(span, message, tr!("remove one of them", "请删除其中一个"));
    }

    /// Returns the value of an optional integer key. Reports an error if it is outside `range`.
    pub(super) fn number(
        &mut self,
        number: &Option<Spanned<i64>>,
        range: RangeInclusive<i64>,
        key: &str,
    ) -> Option<i64> {
        let number = number.as_ref()?;
        if range.contains(number.get_ref()) {
            return Some(*number.get_ref());
        }
        self.reject(number.span(), out_of_range(key, &range), None)
    }

    /// Checks the number of entries in the list `key` of the table at `place`.
    pub(super) fn check_count(
        &mut self,
        place: Range<usize>,
        key: &str,
        count: usize,
        range: RangeInclusive<usize>,
    ) {
        if !range.contains(&count) {
            let (least, most) = range.into_inner();
            let message = tr!(
                "`{key}` must have {least} to {most} entries, not {count}",
                "`{key}` 必须有 {least} 到 {most} 项，实际有 {count} 项"
            );
            self.report_missing(place, message, None);
        }
    }

    /// Looks up a word in a table, or reports that it is unknown.
    pub(super) fn look_up<'a, T>(
        &mut self,
        word: &Spanned<String>,
        what: Localized,
        table: impl IntoIterator<Item = (&'a str, T)>,
    ) -> Option<T> {
        let (known, values): (Vec<&str>, Vec<T>) = table.into_iter().unzip();
        let found = known.iter().position(|name| name == word.get_ref());
        if found.is_none() {
            self.report(word.span(), unknown(what, word.get_ref(), &known), None);
        }
        values.into_iter().nth(found?)
    }
}

pub(super) fn out_of_range(key: &str, range: &RangeInclusive<i64>) -> String {
    tr!(
        "`{key}` must be between {} and {}",
        "`{key}` 必须在 {} 到 {} 之间",
        range.start(),
        range.end()
    )
}

/// Returns the message for a scenario with more than `most` of something.
pub(super) fn too_many(what: Localized, most: usize) -> String {
    tr!("a scenario can have at most {most} {what}", "一个场景最多只能有 {most} 个{what}")
}
