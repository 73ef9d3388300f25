//! The substitutions of sed with which scripts fill in a configuration file.

use super::super::MAX_BYTES;

/// A command `s/old/new/` whose pattern is literal text, except for `^` at the start, and `.*` or
/// `$` at the end.
struct Substitution<'a> {
    old: String,
    new: &'a str,
    is_at_start: bool,
    is_at_end: bool,
    /// Whether the pattern ends with `.*`.
    takes_rest: bool,
    is_global: bool,
}

/// Applies a command to each line. Returns `None` if the command is no [`Substitution`], or if the
/// result would be too large.
pub(super) fn substitute(command: &str, text: &str) -> Option<String> {
    let substitution = Substitution::parse(command)?;
    let mut out = String::new();
    for line in text.lines() {
        out += &substitution.apply(line)?;
        out.push('\n');
        if out.len() as u64 > MAX_BYTES {
            return None;
        }
    }
    Some(out)
}

impl<'a> Substitution<'a> {
    fn parse(command: &'a str) -> Option<Substitution<'a>> {
        let mut characters = command.trim().strip_prefix('s')?.chars();
        let separator = characters.next()?;
        let parts: Vec<&str> = characters.as_str().split(separator).collect();
        let [pattern, new, flags @ ("" | "g")] = parts[..] else { return None };
        let is_at_start = pattern.starts_with('^');
        let pattern = pattern.trim_start_matches('^');
        let is_at_end = pattern.ends_with('$');
        let pattern = pattern.trim_end_matches('$');
        let takes_rest = pattern.ends_with(".*");
        let pattern = pattern.trim_end_matches(".*");
        if pattern.is_empty() || pattern.contains(['*', '[', '(']) || new.contains(['&', '\\']) {
            return None;
        }
        let old = pattern.replace('\\', "");
        Some(Substitution { old, new, is_at_start, is_at_end, takes_rest, is_global: flags == "g" })
    }

    /// Returns `None` if the line would grow too much.
    fn apply(&self, line: &str) -> Option<String> {
        let Substitution { old, new, .. } = self;
        let found = if self.is_at_end && !self.takes_rest {
            line.strip_suffix(old).map(|before| (before, ""))
        } else {
            line.split_once(old)
        };
        let Some((before, after)) = found else { return Some(line.into()) };
        if self.is_at_start && !before.is_empty() {
            return Some(line.into());
        }
        if self.takes_rest {
            return Some(format!("{before}{new}"));
        }
        if !self.is_global || self.is_at_start || self.is_at_end {
            return Some(format!("{before}{new}{after}"));
        }
        let growth = line.matches(old).count().saturating_mul(new.len());
        (growth as u64 <= MAX_BYTES).then(|| line.replace(old, new))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_dollar_sign_matches_only_at_the_end_of_the_line() {
        for (command, result) in [
            ("s/3$/2/", "6379 2\n2\n30\n"),
            ("s/3$/2/g", "6379 2\n2\n30\n"),
            ("s/^3$/2/", "6379 3\n2\n30\n"),
            ("s/3.*$/2/", "62\n2\n2\n"),
        ] {
            assert_eq!(substitute(command, "6379 3\n3\n30\n").as_deref(), Some(result));
        }
    }
}
