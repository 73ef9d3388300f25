//! Finds the name of the process that wrote a log, in the text that others have added to it.

use serde_json::Value;

use super::syslog::{Syslog, timestamp_len};

/// Fields in which log collectors store the process name, in order of preference.
const NAME_FIELDS: [&str; 10] = [
    "pod_name",
    "container_name",
    "CONTAINER_NAME",
    "pod",
    "container",
    "tag",
    "_HOSTNAME",
    "hostname",
    "host",
    "instance",
];

/// Returns the pod and the container in `kubectl logs POD -c CONTAINER` or `docker logs NAME`.
pub(super) fn name_in_command(line: &str) -> Option<String> {
    const WITH_VALUE: [&str; 4] = ["-n", "--namespace", "--tail", "--since"];
    let (tool, arguments) = line.split_once(" logs ")?;
    if !tool.contains("kubectl") && !tool.ends_with("docker") {
        return None;
    }
    let mut words = arguments.split(['|', '>']).next()?.split_ascii_whitespace();
    let mut names = Vec::new();
    while let Some(word) = words.next() {
        if WITH_VALUE.contains(&word) {
            words.next();
        } else if !word.starts_with('-') {
            names.push(file_name(word));
        }
    }
    (!names.is_empty()).then(|| names.join("-"))
}

/// Returns the name in a heading that somebody has written, such as `**Replica 2 log:**`.
pub(super) fn name_in_heading(line: &str) -> Option<String> {
    const ROLES: [&str; 6] = ["master", "primary", "slave", "replica", "sentinel", "node"];
    const FILLERS: [&str; 6] = ["log", "logs", "of", "from", "on", "the"];
    let heading = line.trim_matches([' ', '*', '#']).strip_suffix(':')?;
    let heading = heading.trim_end_matches('*').to_lowercase();
    let words = Vec::from_iter(heading.split_whitespace().filter(|word| !FILLERS.contains(word)));
    let has_role = ROLES.iter().any(|role| heading.contains(role));
    let is_host = words.len() == 1 && heading.contains(|c: char| c.is_ascii_digit());
    (is_host || has_role && words.len() <= 2).then(|| words.join("-"))
}

/// Returns the name in a collector's JSON object.
pub(super) fn name_in_json(object: &Value) -> Option<&str> {
    const MAX_DEPTH: usize = 3;
    NAME_FIELDS.iter().find_map(|key| find_name(object, key, MAX_DEPTH))
}

/// Searches up to `depth` levels deep for `key`. Returns its string value or, if it is an object,
/// its `name` field.
fn find_name<'a>(value: &'a Value, key: &str, depth: usize) -> Option<&'a str> {
    let object = value.as_object()?;
    let here = object.get(key).and_then(|v| v.as_str().or_else(|| v.get("name")?.as_str()));
    if here.is_some() || depth == 0 {
        return here;
    }
    object.values().find_map(|inner| find_name(inner, key, depth - 1))
}

/// Extracts the process name from a prefix of unknown format. Tries a label, then a syslog header,
/// then the first word that looks like a name.
pub(super) fn name_in_prefix(text: &str) -> String {
    if let Some(name) = name_in_labels(text) {
        return name.into();
    }
    let words = || {
        text.split([' ', '\t', ',', '|', '"', '=', '(', ')', '{', '}']).filter(|w| !w.is_empty())
    };
    // Look for a syslog header such as `host redis-server[12]: ` after a date in any format.
    let all: Vec<&str> = words().collect();
    if let [.., host, program] = all[..]
        && let Some(log) = Syslog::read(&format!("{host} {program} "))
    {
        return log.name();
    }
    let is_name = |w: &&str| w.contains(|c: char| c.is_alphabetic()) && timestamp_len(w).is_none();
    let word = words().map(|w| w.trim_end_matches([':', '-', '>'])).find(is_name).unwrap_or("");
    // Strip the line number from grep's `FILE:12:` prefix.
    let numbered =
        word.rsplit_once(':').filter(|(_, number)| number.bytes().all(|b| b.is_ascii_digit()));
    file_name(numbered.map_or(word, |(file, _)| file)).into()
}

/// Returns the process name from labels such as `{container="redis", pod="redis-0"}`.
fn name_in_labels(text: &str) -> Option<&str> {
    let (_, rest) = text.split_once('{')?;
    let (labels, _) = rest.rsplit_once('}')?;
    let pairs = || labels.split(',').filter_map(|pair| pair.split_once('='));
    let of = |key: &&str| {
        pairs().find(|(k, _)| k.trim() == *key).map(|(_, name)| name.trim().trim_matches('"'))
    };
    NAME_FIELDS.iter().find_map(of)
}

/// Returns the base name of `path`, truncated at `.log`.
pub(super) fn file_name(path: &str) -> &str {
    let name = path.rsplit(['/', '\\']).next().unwrap_or(path);
    name.split_once(".log").map_or(name, |(stem, _)| if stem.is_empty() { name } else { stem })
}
