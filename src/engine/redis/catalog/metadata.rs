//! The part of a command's description that only COMMAND shows, and the versions that have the
//! command.
//!
//! It is a line of text: group, first version, then any of these marks, and after ` | ` the
//! arguments.
//!
//! - `O(N)`: time complexity
//! - `@list`, `-@list`: an ACL category to add to, or remove from, the ones implied by group and
//!   flags
//! - `~output`, `~output_order`: the tip `nondeterministic_output`, `nondeterministic_output_order`
//! - `>all_nodes`, `<agg_sum`: the tips `request_policy`, `response_policy`
//! - `!6.2.0:SET_GET`, `!syscmd`: deprecated since this version and replaced by this command; a
//!   system command
//! - `^7.2.0:-3`: the arity since this version
//!
//! If Redis and Valkey added the command in different versions, both are given, separated by a
//! comma: `8.2.0,valkey-8.0.0`.
//!
//! In the arguments, capitals are tokens, and `name=TOKEN` is a token whose argument has a
//! different name. `#` marks an integer, `~` a double, `@` a Unix time and `%` a key, with the
//! index of its key specification if that is not the next one. `name(a|b)` is a choice and
//! `name{a b}` a block. If the name is missing, it is formed from the names of the parts. `[a]` is
//! optional, `a...` can be repeated, `a...+` can be repeated with its token, and `a^7.0.0` exists
//! since that version.

use crate::base::Release;

/// The parsed description of one command.
#[derive(Clone, Copy, Debug, Default)]
pub struct Metadata {
    pub group: &'static str,
    /// The version that introduced the command, or two versions if Redis and Valkey differ.
    pub since: &'static str,
    marks: &'static str,
    pub arguments: &'static str,
}

impl Metadata {
    pub fn parse(text: &'static str) -> Metadata {
        let (text, arguments) = text.split_once(" | ").unwrap_or((text, ""));
        let mut words = text.splitn(3, ' ');
        let mut next = || words.next().unwrap_or_default();
        Metadata { group: next(), since: next(), marks: next(), arguments }
    }
    pub fn marks(self) -> impl Iterator<Item = &'static str> {
        self.marks.split(' ').filter(|m| !m.is_empty())
    }
    /// The arity in this release, if it differs from Redis 7.0.
    pub fn arity(self, release: Release) -> Option<i32> {
        let (since, arity) = self.marks().find_map(|m| m.strip_prefix('^')?.split_once(':'))?;
        if release.has(since) { arity.parse().ok() } else { None }
    }
    /// The version that introduced the command, as reported by COMMAND DOCS in `release`.
    pub fn since(self, release: Release) -> &'static str {
        let first = self.since.split(',').find(|since| release.has(since)).unwrap_or(self.since);
        first.trim_start_matches("valkey-")
    }
}
