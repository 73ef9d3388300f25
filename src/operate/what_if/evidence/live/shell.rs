//! The shell script that collects evidence where Slotscope cannot connect itself.

use super::permissions::MAX_USERS;
use super::{LiveTarget, MAX_COUNTS, MAX_PROCESSES, TIMEOUT_S};
use crate::what_if::evidence::permissions::REQUESTS;
use crate::what_if::evidence::{Asked, HUNG, questions};
use support::shell_quote;

/// The script's variable with the sentinels' name for the master. The shell must expand it.
const GROUP_VARIABLE: &str = "\"$group\"";

/// Returns a shell script that writes the same transcript as [`super::collect`].
pub fn script(targets: &[LiveTarget], group: Option<&str>) -> String {
    let addresses = Vec::from_iter(targets.iter().map(|target| target.address.to_string()));
    let address = addresses.first().map_or("127.0.0.1:6379", String::as_str);
    let others = addresses.get(1..).unwrap_or_default().join(" ");
    let user = targets.iter().find_map(|target| target.user.as_deref());
    let options = if targets.iter().any(|target| target.uses_tls) { "--tls" } else { "" };
    let settings = [
        ("first", address),
        ("others", &others),
        ("group", group.unwrap_or_default()),
        ("server_user", user.unwrap_or_default()),
        ("options", options),
        ("patience", &TIMEOUT_S.to_string()),
        ("most", &MAX_PROCESSES.to_string()),
        ("most_counts", &MAX_COUNTS.to_string()),
        ("hung", HUNG),
        ("requests", &REQUESTS.map(|request| request.replace(' ', ",")).join(" ")),
        ("most_users", &MAX_USERS.to_string()),
    ]
    .map(|(name, value)| format!("{name}={}", shell_quote(value)));
    include_str!("collect.sh")
        .replace(": questions for a node", &shell_questions(Asked::ClusterNode))
        .replace(": questions for a sentinel", &shell_questions(Asked::Sentinel(GROUP_VARIABLE)))
        .replace(": questions for a server", &shell_questions(Asked::Server))
        .replace(
            "first='' others='' group='' server_user='' options='' patience='' most='' most_counts='' hung=''\n\
             requests='' most_users=''",
            &settings.join("\n"),
        )
}

/// Returns the script's commands that ask a process its questions.
fn shell_questions(asked: Asked<'_>) -> String {
    let quoted =
        |word| if word == GROUP_VARIABLE { GROUP_VARIABLE.into() } else { shell_quote(word) };
    let mut commands = Vec::new();
    for question in questions(asked) {
        let words: Vec<_> = question.into_iter().map(quoted).collect();
        commands.push(format!("ask {}", words.join(" ")));
    }
    commands.join(" &&\n        ")
}
