//! Finds the secrets in a line of redis.conf, a Redis command, or a command line of redis-cli or
//! redis-server.

use std::borrow::Cow;

use super::mistyped;
use crate::resp::{quote_if_odd, split_words};

/// What is shown in the place of a secret that nothing depends on.
pub const BLANK: &str = "***";

/// The role of a word that may have to be replaced.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Secret {
    Password,
    /// The SHA-256 of a password in an ACL rule. Its replacement is a password.
    PasswordHash,
    /// The name that `rename-command` gives to a command.
    NewName,
    /// The name of the line's command, which is secret if it is such a new name.
    Command,
}

/// Returns the replacement of a word, or `None` to keep it.
pub type Replace<'a> = dyn FnMut(Secret, &str) -> Option<String> + 'a;

/// Returns whether a directive, an option or a variable takes a password. Misspelt names count,
/// because errors quote their lines.
pub fn takes_password(name: &str) -> bool {
    const ENDINGS: [&str; 5] = ["-pass", "password", "passwd", "secret", "cli-auth"];
    let name = name.rsplit('.').next().unwrap_or(name).to_ascii_lowercase().replace('_', "-");
    ENDINGS.iter().any(|ending| name.ends_with(ending))
        || mistyped(name.trim_start_matches('-'), ["requirepass", "masterauth", "primaryauth"])
            .is_some()
}

/// Ends a line of unknown syntax with [`BLANK`] at the first word that may be a secret. A command
/// may begin at any word, also in quotes, as after `ssh` or `sh -c`.
pub fn blank_secrets(line: &str) -> Cow<'_, str> {
    /// MIGRATE has its password farthest from its name.
    const MAX_COMMAND_WORDS: usize = 12;
    let (words, starts) = unquoted_words(line);
    let secret_after = |from: usize| {
        let rest = &words[from..words.len().min(from + MAX_COMMAND_WORDS)];
        // If other words follow AUTH and its password, that password looks like a user's name.
        Some(from + first_secret(&rest[..rest.len().min(2)]).or_else(|| first_secret(rest))?)
    };
    match (0..words.len()).filter_map(secret_after).min() {
        Some(at) => format!("{}{BLANK}", &line[..starts[at]]).into(),
        None => line.into(),
    }
}

/// Removes the arguments that a server repeats in its error for an unknown command, such as AUTH.
pub fn without_echoed_arguments(error: &str) -> &str {
    error.split_once(", with args beginning with").map_or(error, |(before, _)| before)
}

/// Replaces the secrets of a line, and keeps everything else as it is written. Empty words stay.
pub fn replace_secrets<'a>(line: &'a str, replace: &mut Replace<'_>) -> Cow<'a, str> {
    let Ok(split) = split_words(line.as_bytes()) else { return cut_at_first_secret(line) };
    let words = Vec::from_iter(split.iter().map(|it| String::from_utf8_lossy(&it.bytes)));
    let replaced = Scan::run(&Vec::from_iter(words.iter().map(AsRef::as_ref)), replace);
    let mut line = Cow::from(line);
    for (at, new) in replaced.iter().rev() {
        let word = &split[*at];
        if new.as_bytes() != word.bytes {
            let place = word.start..word.start + word.len;
            line.to_mut().replace_range(place, &quote_if_odd(new.as_bytes()));
        }
    }
    line
}

/// With unbalanced quotes, nothing says where a secret ends. The quotes stay unbalanced.
fn cut_at_first_secret(line: &str) -> Cow<'_, str> {
    let (words, starts) = unquoted_words(line);
    match first_secret(&words) {
        Some(at) => format!("{}\"{BLANK}", &line[..starts[at]]).into(),
        None => line.into(),
    }
}

fn first_secret(words: &[&str]) -> Option<usize> {
    let found = Scan::run(words, &mut |secret, _| (secret != Secret::Command).then(String::new));
    found.first().map(|(at, _)| *at)
}

/// Splits a line at all blanks, even between quotes. Also returns the offsets of the words.
fn unquoted_words(line: &str) -> (Vec<&str>, Vec<usize>) {
    let mut words = Vec::new();
    let mut starts = Vec::new();
    let mut start = 0;
    for word in line.split_inclusive([' ', '\t']) {
        if !word.trim().is_empty() {
            words.push(word.trim().trim_matches(['"', '\'']));
            starts.push(start);
        }
        start += word.len();
    }
    (words, starts)
}

/// Replaces the password in `redis://USER:PASSWORD@HOST` or `redis://HOST?password=PASSWORD`.
pub fn replace_in_url(url: &str, replace: &mut Replace<'_>) -> Option<String> {
    let (_, address) = url.split_once("://")?;
    let (password, after) = match (address.split_once("password="), address.rsplit_once('@')) {
        (Some((_, password)), _) => (password, 0),
        (_, Some((login, host))) => {
            (login.split_once(':').map_or(login, |it| it.1), host.len() + 1)
        }
        _ => return None,
    };
    let end = url.len() - after;
    let new = replace(Secret::Password, password).filter(|_| !password.is_empty())?;
    Some(format!("{}{new}{}", &url[..end - password.len()], &url[end..]))
}

struct Scan<'a, 'b> {
    words: &'a [&'a str],
    replace: &'a mut Replace<'b>,
    /// The positions of the replaced words in ascending order, with their new texts.
    replaced: Vec<(usize, String)>,
}

impl Scan<'_, '_> {
    fn run(words: &[&str], replace: &mut Replace<'_>) -> Vec<(usize, String)> {
        let mut scan = Scan { words, replace, replaced: Vec::new() };
        scan.line();
        scan.replaced
    }

    fn line(&mut self) {
        let words = self.words;
        let Some(first) = words.first() else { return };
        let program = words.iter().position(|word| program_suffix(word).is_some());
        // A user, a master or a password may be named like a program.
        let is_directive =
            ["user", "sentinel", "rename-command"].iter().any(|name| self.is(0, name))
                || takes_password(first) && !first.contains('=');
        if let Some(program) = program.filter(|_| !is_directive) {
            for at in 0..program {
                self.within_word(at);
            }
            if program_suffix(words[program]) == Some("cli") {
                self.client_options(program + 1);
            } else {
                self.server_options(program + 1);
            }
        } else if first.starts_with('-') {
            self.client_options(0);
        } else if first.ends_with('>') {
            self.command(1, words.len());
        } else if first.eq_ignore_ascii_case("export") {
            self.within_word(1);
        } else {
            self.command(0, words.len());
        }
    }

    fn client_options(&mut self, mut at: usize) {
        const WITH_VALUE: [&str; 13] = [
            "-h", "-p", "-n", "-s", "-u", "-r", "-i", "-t", "--user", "--cacert", "--cert",
            "--key", "--sni",
        ];
        // The number of operands before the Redis command.
        let mut operands = 0;
        while let Some(&word) = self.words.get(at) {
            if word == "-a" || word.starts_with("--") && takes_password(word) {
                at += 1;
                self.word(at, Secret::Password);
            } else if WITH_VALUE.contains(&word) {
                at += 1;
                self.within_word(at);
            } else if word == "--cluster" {
                operands = if self.is(at + 1, "call") { 2 } else { usize::MAX };
            } else if word.starts_with('-') {
                self.within_word(at);
            } else if operands > 0 {
                operands -= 1;
                self.within_word(at);
            } else {
                return self.command(at, self.words.len());
            }
            at += 1;
        }
    }

    /// Each `--NAME` begins a line of redis.conf.
    fn server_options(&mut self, mut at: usize) {
        while at < self.words.len() {
            let rest = &self.words[at + 1..];
            let length = 1 + rest.iter().take_while(|word| !word.starts_with("--")).count();
            self.command(at, at + length);
            at += length;
        }
    }

    /// Scans a command or a directive, whose words are those from `at` to `end`.
    fn command(&mut self, at: usize, end: usize) {
        let Some(word) = self.words.get(at) else { return };
        // A node's name may come without a space: `n1>AUTH`.
        let name = word.rsplit('>').next().unwrap_or(word);
        if self.within_word(at) {
            return self.rest(at + 1, end, Secret::Password);
        }
        let is_renamed = self.tail(at, word.len() - name.len(), Secret::Command);
        let name = name.trim_start_matches('-').trim_end_matches([':', '=']).to_ascii_lowercase();
        match name.as_str() {
            _ if takes_password(&name) => self.rest(at + 1, end, Secret::Password),
            "user" => self.acl_rules(at + 1, end),
            "rename-command" => self.rest(at + 2, end, Secret::NewName),
            // The user's name is optional.
            "auth" => self.rest(if end > at + 2 { at + 2 } else { at + 1 }, end, Secret::Password),
            "hello" => self.logins(at + 1, end, &[("auth", 2)]),
            "migrate" => self.logins(at + 6, end, &[("auth", 1), ("auth2", 2)]),
            "sentinel" => self.sentinel(at + 1, end),
            _ if (name == "config" || is_renamed) && self.is(at + 1, "set") => {
                self.settings(at + 2, end);
            }
            _ if (name == "acl" || is_renamed) && self.is(at + 1, "setuser") => {
                self.acl_rules(at + 2, end);
            }
            _ => {}
        }
    }

    fn sentinel(&mut self, at: usize, end: usize) {
        if self.is(at, "set") || self.is(at, "config") {
            self.settings(at + 2, end);
        } else if self.is(at, "rename-command") {
            self.rest(at + 3, end, Secret::NewName);
        } else if self.is(at, "auth-pass") && end > at + 2 {
            self.rest(at + 2, end, Secret::Password);
        } else if self.words.get(at).is_some_and(|option| takes_password(option)) {
            self.rest(at + 1, end, Secret::Password);
        }
    }

    fn settings(&mut self, mut at: usize, end: usize) {
        while at < end {
            if self.is(at, "rename-command") {
                at += 1;
                self.word(at + 1, Secret::NewName);
            } else if takes_password(self.words[at]) {
                self.word(at + 1, Secret::Password);
            }
            at += 2;
        }
    }

    /// `options` has the distance from each option to its password.
    fn logins(&mut self, mut at: usize, end: usize, options: &[(&str, usize)]) {
        while at < end && !self.is(at, "keys") {
            if let Some((_, distance)) = options.iter().find(|(name, _)| self.is(at, name)) {
                at += distance;
                self.word(at, Secret::Password);
            }
            at += 1;
        }
    }

    /// `name` is the position of the user's name.
    fn acl_rules(&mut self, name: usize, end: usize) {
        let has_rules = (name..end).any(|at| self.words[at].starts_with(['~', '+']));
        for at in name..end {
            let (sign, hash) = match self.words[at].split_at_checked(1) {
                Some((">" | "<", _)) => {
                    self.tail(at, 1, Secret::Password);
                    continue;
                }
                Some(("#", "")) => return,
                Some(("#", hash)) => ('>', hash),
                Some(("!", hash)) => ('<', hash),
                // Its `>` has been forgotten.
                _ if has_rules && at > name && !is_acl_rule(self.words[at]) => {
                    self.word(at, Secret::Password);
                    continue;
                }
                _ => continue,
            };
            let is_digit = |byte: u8| matches!(byte, b'0'..=b'9' | b'a'..=b'f');
            if hash.len() != 64 || !hash.bytes().all(is_digit) {
                // The rule stays as invalid as it is.
                self.tail(at, 1, Secret::Password);
            } else if let Some(password) = (self.replace)(Secret::PasswordHash, hash) {
                self.replaced.push((at, format!("{sign}{password}")));
            }
        }
    }

    /// Replaces all words up to a comment, because a secret with spaces may lack its quotes.
    fn rest(&mut self, from: usize, end: usize, secret: Secret) {
        for at in from..end {
            if at > from && self.words[at] == "#" {
                return;
            }
            if self.words[at] != "=" {
                self.word(at, secret);
            }
        }
    }

    /// Replaces the password in a URL or in `NAME=PASSWORD`. Returns whether there was one.
    fn within_word(&mut self, at: usize) -> bool {
        let Some(word) = self.words.get(at) else { return false };
        let is_in_name = |c: char| c.is_ascii_alphanumeric() || "-_.".contains(c);
        if let Some((name, value)) = word.split_once(|c| !is_in_name(c))
            && takes_password(name)
        {
            return self.tail(at, word.len() - value.len(), Secret::Password);
        }
        let url = replace_in_url(word, self.replace);
        self.replaced.extend(url.map(|url| (at, url)));
        false
    }

    fn word(&mut self, at: usize, secret: Secret) {
        self.tail(at, 0, secret);
    }

    /// Replaces a word from this byte on. Returns whether it was replaced.
    fn tail(&mut self, at: usize, start: usize, secret: Secret) -> bool {
        let Some(word) = self.words.get(at).filter(|word| word.len() > start) else { return false };
        let Some(new) = (self.replace)(secret, &word[start..]) else { return false };
        self.replaced.push((at, format!("{}{new}", &word[..start])));
        true
    }

    fn is(&self, at: usize, name: &str) -> bool {
        self.words.get(at).is_some_and(|word| word.eq_ignore_ascii_case(name))
    }
}

fn is_acl_rule(word: &str) -> bool {
    const FLAGS: &str = "on off nopass resetpass reset allkeys resetkeys allchannels resetchannels \
        allcommands nocommands alldbs resetdbs clearselectors sanitize-payload skip-sanitize-payload";
    let word = word.trim_end_matches(')').to_ascii_lowercase();
    word.starts_with(['~', '%', '&', '+', '-', '('])
        || word.starts_with("db=")
        || FLAGS.split(' ').any(|flag| flag == word)
}

/// Returns `cli` for `/usr/bin/redis-cli`, and likewise for the servers.
fn program_suffix(word: &str) -> Option<&str> {
    let name = word.rsplit(['/', '\\']).next()?.trim_end_matches(".exe");
    let (family, suffix) = name.split_once('-')?;
    let is_program = ["redis", "valkey", "keydb"].contains(&family)
        && ["cli", "server", "sentinel"].contains(&suffix);
    is_program.then_some(suffix)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::params::{DIRECTIVES, LATER};

    fn blanked(line: &str) -> Cow<'_, str> {
        replace_secrets(line, &mut |secret, _| (secret != Secret::Command).then(|| BLANK.into()))
    }

    #[test]
    fn a_line_of_unknown_syntax_ends_at_its_first_secret() {
        for (line, shown) in [
            ("ssh db1 'redis-cli -a PW info'", "ssh db1 'redis-cli -a ***"),
            ("timeout 5 ./ask.sh --pass PW", "timeout 5 ./ask.sh --pass ***"),
            ("echo \"AUTH PW\" | nc db1 6379", "echo \"AUTH ***"),
            ("cannot reach redis://app:PW@db1", "cannot reach ***"),
            ("ssh: connect to db1: Connection refused", "ssh: connect to db1: Connection refused"),
        ] {
            assert_eq!(blank_secrets(line), shown);
        }
    }

    #[test]
    fn blanks_each_secret_and_nothing_else() {
        for line in [
            "  requirepass   PW",
            "requirepas PW # production",
            "requirepass PW PW",
            "requirepass=PW",
            "masterauth: PW",
            "tls-key-file-pass PW",
            "user app on >PW <PW #PW ~* +@all",
            "rename-command FLUSHALL PW",
            "sentinel auth-pass mymaster PW",
            "sentinel auth-pass PW",
            "sentinel auth-pass redis-server PW",
            "user redis-sentinel on >PW",
            "sentinel sentinel-pass PW",
            "sentinel rename-command mymaster CONFIG PW",
            "SENTINEL SET m rename-command CONFIG PW quorum 2 auth-pass PW",
            "SENTINEL CONFIG SET sentinel-pass PW",
            "n1> config set maxmemory 1gb primaryauth PW",
            "n1>AUTH PW",
            "AUTH app PW",
            "HELLO 3 AUTH app PW SETNAME me",
            "MIGRATE host 1 \"\" 0 5 AUTH2 app PW KEYS auth key",
            "ACL SETUSER app on >PW",
            "ACL SETUSER app on PW allkeys +@all (+get resetchannels)",
            "user requests are slow",
            "-p 7000 -a PW SET auth value",
            "--cluster call 10.0.0.1:7000 -a PW CONFIG SET masterauth PW",
            "REDISCLI_AUTH=PW kubectl exec pod -- valkey-cli -u redis://app:PW@host:1 --pass PW",
            "redis-server --port 7006 --requirepass PW --user app >PW --save 1 1",
            "export REDISCLI_AUTH=PW",
            "requirepass \"\"",
            "rename-command FLUSHALL \"\"",
            "HSET user password value",
            "SADD set requirepass value",
            "CONFIG GET requirepass masterauth",
        ] {
            assert_eq!(blanked(&line.replace("PW", "made-up")), line.replace("PW", BLANK));
        }
    }

    #[test]
    fn a_quoted_secret_is_one_word_and_an_unclosed_one_ends_the_line() {
        assert_eq!(blanked("CONFIG SET masterauth 'a b' hz 5"), "CONFIG SET masterauth *** hz 5");
        assert_eq!(blanked("CONFIG SET masterauth 'a b hz 5"), "CONFIG SET masterauth \"***");
    }

    #[test]
    fn knows_which_directives_take_passwords() {
        let names = DIRECTIVES.iter().map(|it| it.name).chain(LATER.iter().map(|it| it.name));
        assert_eq!(
            Vec::from_iter(names.filter(|name| takes_password(name))),
            [
                "requirepass",
                "masterauth",
                "tls-client-key-file-pass",
                "tls-key-file-pass",
                "tls-alt-key-file-pass"
            ]
        );
    }
}
