//! Removes what stands before the command in a line of a tutorial.

use super::named;

/// The projects whose programs and prompts have the same form as those of Redis.
const FAMILIES: [&str; 3] = ["redis", "valkey", "keydb"];
/// What is left of `watch` and its options.
pub(super) const WATCH: &str = "watch ";

/// Removes a shell's prompt, `sudo` and the folder of a program, and calls it by Redis's name.
pub fn without_prefix(line: &str) -> String {
    let line = without_shell_prompt(line.trim());
    let (first, rest) = split_first_word(line);
    if first == "watch" {
        let watched = without_wrappers(&watched_line(rest));
        if watched.starts_with("redis-cli ") {
            return format!("{WATCH}{watched}");
        }
    }
    // redis-cli once had the prompt `redis 127.0.0.1:7000>`.
    if FAMILIES.contains(&first) && named(rest).is_some() {
        return rest.into();
    }
    without_wrappers(line)
}

pub(super) fn split_first_word(line: &str) -> (&str, &str) {
    let (first, rest) = line.split_once(char::is_whitespace).unwrap_or((line, ""));
    (first, rest.trim_start())
}

/// Removes `$`, `me@host:~$` or `[root@host redis]#`.
fn without_shell_prompt(line: &str) -> &str {
    let (first, rest) = split_first_word(line);
    if matches!(first, "$" | "%" | "❯") || first.contains('@') && first.ends_with(['$', '#']) {
        return rest;
    }
    if first.starts_with('[')
        && let Some((_, after)) = line.split_once(']')
        && let Some(command) = after.strip_prefix(['$', '#'])
    {
        return command.trim_start();
    }
    line
}

fn without_wrappers(mut line: &str) -> String {
    let (mut first, mut rest) = split_first_word(line);
    while matches!(first, "sudo" | "nohup") || first.contains("CLI_AUTH=") {
        line = rest;
        (first, rest) = split_first_word(line);
    }
    let file = first.rsplit('/').next().unwrap_or(first).trim_end_matches(".exe");
    match file.split_once('-') {
        Some((family, program)) if FAMILIES.contains(&family) && !file.contains('>') => {
            format!("redis-{program} {rest}").trim_end().into()
        }
        _ => line.into(),
    }
}

/// Returns the command among the arguments of `watch`, without its quotes.
fn watched_line(mut arguments: &str) -> String {
    while arguments.starts_with('-') {
        let (option, rest) = split_first_word(arguments);
        let has_value = option == "--interval" || option.ends_with('n');
        arguments = if has_value { split_first_word(rest).1 } else { rest };
    }
    for quote in ['"', '\''] {
        if let Some((inside, after)) =
            arguments.strip_prefix(quote).and_then(|it| it.split_once(quote))
        {
            return format!("{inside}{after}");
        }
    }
    arguments.into()
}
