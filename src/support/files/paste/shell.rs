//! Removes the text that command-line tools print around a reply: prompts with their commands,
//! warnings, durations.

use super::{Line, table::find_row};
use engine::base::lookalike;

/// Prefixes of messages that command-line tools print before or after a reply.
const TOOL_MESSAGES: [&str; 7] = [
    "Warning: Using a password with ",
    "Defaulted container ",
    "Defaulting container name to ",
    "If you don't see a command prompt, try pressing enter",
    "Unable to use a TTY",
    // `script(1)` adds these at the start and end of its recording.
    "Script started on ",
    "Script done on ",
];

/// Removes all lines that do not belong to a reply.
pub(super) fn leave_out_shell_noise(lines: &mut [Line<'_>]) {
    let mut continues_command = false;
    let mut follows_prompt = false;
    for line in lines.iter_mut().filter(|line| !line.is_removed) {
        let text = line.text.trim();
        // If the newline after a command was lost, the first row of the reply is on the same line.
        // Keep such lines.
        let is_noise = continues_command
            || (follows_prompt && text == "OK")
            || is_shell_noise(text) && find_row(text).is_none();
        continues_command = is_noise && text.ends_with('\\');
        follows_prompt = is_noise && strip_prompt(text).is_some();
        if is_noise {
            line.leave_out();
        }
    }
}

/// Returns whether a line is a prompt, a command, or a message that redis-cli, a shell or a
/// container tool printed around a reply. Meant for streamed input; use [`clean`](super::clean) if
/// the whole text is available.
pub fn is_shell_noise(line: &str) -> bool {
    let line = lookalike::plain_blanks(line);
    let line = line.trim();
    TOOL_MESSAGES.iter().any(|message| line.starts_with(message))
        || is_duration(line)
        || runs_cli(line)
        || strip_prompt(line).is_some()
}

/// Returns whether the line is a duration such as `(1.53s)`, which redis-cli prints after a slow
/// reply.
fn is_duration(line: &str) -> bool {
    let number = line.strip_prefix('(').and_then(|line| line.strip_suffix("s)"));
    number.is_some_and(|n| n.contains('.') && n.bytes().all(|b| b.is_ascii_digit() || b == b'.'))
}

/// If the line starts with a prompt, returns the (possibly empty) command after it.
pub(super) fn strip_prompt(line: &str) -> Option<&str> {
    split_cli_prompt(line).map(|(_, command)| command).or_else(|| strip_shell_prompt(line))
}

/// Returns the place in a redis-cli prompt, and the command after it. Such prompts are
/// `127.0.0.1:7000> `, `[::1]:7000[2]> `, `10.0.0.1:7000(TX)> `,
/// `not connected> `, `redis /run/redis.sock> `. redis: redis-cli.c cliRefreshPrompt @7.0.15
pub(super) fn split_cli_prompt(line: &str) -> Option<(&str, &str)> {
    let (head, command) = line.split_once('>')?;
    if matches!(head, "" | "redis" | "valkey") && is_question(command) {
        return Some((head, command.trim_start()));
    }
    if !command.is_empty() && !command.starts_with(' ') {
        return None;
    }
    let place = place_in_prompt(head);
    (is_socket_or_address(place) || place == "not connected").then(|| (place, command.trim_start()))
}

/// Removes the mode, the database and the program's name from the text before `>`.
fn place_in_prompt(head: &str) -> &str {
    let head = head.strip_suffix("(TX)").unwrap_or(head);
    let head = head.strip_suffix("(subscribed mode)").unwrap_or(head);
    let head = match head.strip_suffix(']').and_then(|open| open.rsplit_once('[')) {
        Some((before, database)) if is_number(database) => before,
        _ => head,
    };
    head.strip_prefix("redis ").unwrap_or(head)
}

fn is_socket_or_address(place: &str) -> bool {
    let has_port =
        place.rsplit_once(':').is_some_and(|(host, port)| !host.is_empty() && is_number(port));
    !place.contains(char::is_whitespace) && (place.starts_with('/') || has_port)
}

/// Returns whether a command is one of those that people quote after a bare `>`.
fn is_question(command: &str) -> bool {
    let name = command.split_ascii_whitespace().next().unwrap_or_default();
    ["cluster", "sentinel", "info", "role", "config"].iter().any(|it| name.eq_ignore_ascii_case(it))
}

/// Strips a shell prompt: `$ `, `root@host:/data# `, `[ops@db1 ~]$ `, `bash-5.1$ `, `/data # `,
/// `PS C:\> `, `C:\redis>`. A bare `#` or `%` is a prompt only if redis-cli follows, because
/// comments and INFO section titles also start with `#`.
pub(super) fn strip_shell_prompt(line: &str) -> Option<&str> {
    let starts_with_drive = matches!(line.as_bytes(), [_, b':', b'\\', ..]);
    if line.starts_with("PS ") || starts_with_drive {
        return line.split_once('>').map(|(_, command)| command.trim_start());
    }
    let (at, sign) = line.char_indices().find(|&(i, c)| {
        let after = &line[i + c.len_utf8()..];
        matches!(c, '$' | '#' | '%' | '❯' | '➜') && (after.is_empty() || after.starts_with(' '))
    })?;
    let head = line[..at].trim();
    let command = line[at + sign.len_utf8()..].trim_start();
    let is_bare_prompt = head.is_empty() && sign != '#' && sign != '%';
    // A note beside a value may mention redis-cli.
    let follows_value =
        line[..at].ends_with(' ') && head.contains([':', '"']) && !head.contains(['/', '~']);
    (is_prompt_text(head) || is_bare_prompt || runs_cli(command) && !follows_value)
        .then_some(command)
}

/// Returns whether the text is what shells print before `$`: `user@host`, their name, or a folder.
fn is_prompt_text(text: &str) -> bool {
    let is_login = text.split_once('@').is_some_and(|(user, host)| {
        !host.is_empty()
            && !user.contains(['"', '=', ':'])
            && (!user.contains(' ') || user == "I have no name!")
    });
    let is_folder = text.starts_with(['/', '~']) && !text.contains(' ');
    is_login || is_folder || text.starts_with("bash-") || text.starts_with("sh-")
}

/// Returns whether the command runs redis-cli, valkey-cli or keydb-cli, directly or with a tool
/// such as `docker` or `sudo`.
pub(super) fn runs_cli(command: &str) -> bool {
    const WRAPPERS: &[&str] = &[
        "sudo",
        "docker",
        "docker-compose",
        "podman",
        "nerdctl",
        "kubectl",
        "oc",
        "ssh",
        "sh",
        "bash",
        "watch",
        "timeout",
        "time",
        "for",
        "while",
    ];
    let mut words =
        command.split_ascii_whitespace().skip_while(|w| w.starts_with("REDISCLI_AUTH="));
    let Some(first) = words.next() else { return false };
    is_cli(first)
        || WRAPPERS.contains(&first)
            && words.any(|word| is_cli(word.trim_start_matches(['"', '\''])))
}

pub(super) fn is_cli(word: &str) -> bool {
    let name = word.rsplit(['/', '\\']).next().unwrap_or(word);
    matches!(name.strip_suffix(".exe").unwrap_or(name), "redis-cli" | "valkey-cli" | "keydb-cli")
}

pub(super) fn is_number(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|b| b.is_ascii_digit())
}
