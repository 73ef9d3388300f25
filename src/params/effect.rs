//! Decides which settings have no effect in the simulator, and words the note about them. Every
//! place that accepts a directive uses this module.

use super::later::VALUES;
use super::{Later, Unmodelled, directive, later};

const WITHOUT_EFFECT: &str = "without effect in the simulator";
/// The reason that most directives have. Notes leave it out.
const NOT_MODELLED: &str = "known to Redis, without effect in the simulator";

/// Returns the setting if the simulator ignores it. That is either the directive or, if only some
/// of its values are ignored, the directive with such a value. Returns `None` for unknown names.
pub(crate) fn ignored(name: &str, value: &str) -> Option<Unmodelled> {
    let later = later(name);
    let known = directive(name).or(later.map(|later| &**later))?;
    let name = name.to_ascii_lowercase();
    if !known.is_modelled() && !later.is_some_and(Later::is_modelled) {
        return Some(Unmodelled { name, line: 0, why: NOT_MODELLED });
    }
    if known.name == "maxmemory-policy" && !value.eq_ignore_ascii_case("noeviction") {
        let why = "keys are not evicted, and maxmemory sets no limit";
        return Some(Unmodelled { name, line: 0, why });
    }
    for &(of, word, _, substitute) in VALUES {
        let is_given = value.split(' ').any(|given| given.eq_ignore_ascii_case(word));
        if of == known.name && is_given && (substitute.is_empty() || substitute == known.default) {
            return Some(Unmodelled { name: format!("{name} {word}"), line: 0, why: NOT_MODELLED });
        }
    }
    None
}

/// Like [`ignored`], for an option of a master that sentinels monitor.
pub(super) fn ignored_by_sentinel(option: &str) -> Option<Unmodelled> {
    let option = option.to_ascii_lowercase();
    if option != "notification-script" && option != "client-reconfig-script" {
        return None;
    }
    let why = "the script is not run; its calls are only recorded";
    Some(Unmodelled { name: format!("sentinel {option}"), line: 0, why })
}

/// If the request is CONFIG SET or SENTINEL SET, returns that name and the ignored settings.
pub(crate) fn ignored_in_command(
    request: &[impl AsRef<[u8]>],
) -> Option<(&'static str, Vec<Unmodelled>)> {
    let [command, subcommand, arguments @ ..] = request else { return None };
    if !subcommand.as_ref().eq_ignore_ascii_case(b"set") {
        return None;
    }
    let texts = || arguments.iter().map(|word| String::from_utf8_lossy(word.as_ref()));
    if command.as_ref().eq_ignore_ascii_case(b"config") {
        let words: Vec<_> = texts().collect();
        let found = words.chunks_exact(2).filter_map(|pair| ignored(&pair[0], &pair[1]));
        return Some(("CONFIG SET", found.collect()));
    }
    if command.as_ref().eq_ignore_ascii_case(b"sentinel") {
        let found = texts().skip(1).filter_map(|option| ignored_by_sentinel(&option));
        return Some(("SENTINEL SET", found.collect()));
    }
    None
}

/// Returns a note that lists the ignored directives of a file or another place, except those in
/// `told`. Adds the listed ones to `told`, so that a directive used in several places is reported
/// only once.
pub fn without_effect(file: &str, all: &[Unmodelled], told: &mut Vec<String>) -> Option<String> {
    let mut names: Vec<String> = Vec::new();
    for one in all {
        if told.contains(&one.name) {
            continue;
        }
        let why = if one.why == NOT_MODELLED { String::new() } else { format!(" ({})", one.why) };
        names.push(format!("`{}`{why}", one.name));
        told.push(one.name.clone());
    }
    (!names.is_empty()).then(|| format!("{file}: {WITHOUT_EFFECT}: {}", names.join(", ")))
}

/// Returns whether the note came from [`without_effect`].
pub(crate) fn is_about_ignored(note: &str) -> bool {
    note.contains(WITHOUT_EFFECT)
}
