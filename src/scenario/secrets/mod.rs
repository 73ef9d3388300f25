//! Replaces passwords, and the new names of commands, where input is read.
//!
//! The simulator only needs to know which secrets are equal. So each gets a number in the order of
//! reading, which says nothing about its text. A stand-in is its own stand-in, and a saved scenario
//! therefore gives the same run.

mod document;

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use super::read::without_paste;
use super::vary::{OFF, Setting};
use engine::params::{BLANK, Secret, replace_secrets, takes_password};
use engine::redis::renamed::is_command;
use engine::redis::users::hash_password;
use engine::resp::{quote_if_odd, split_args};
use engine::world::plan::Action;

pub(super) use document::without_secrets_for_errors;

const PREFIX: &str = "stand-in-";
/// The keys of a scenario that have expected replies.
const REPLIES: [&str; 6] = ["is", "starts", "contains", "lacks", "reply", "prints"];

/// What becomes of the secrets in a scenario, and in everything that is read for it later. Clones
/// share their stand-ins.
#[derive(Clone)]
pub enum Secrets {
    Replaced(Arc<Mutex<StandIns>>),
    /// For texts that are only shown, such as comments.
    Blanked,
    /// For real servers and real clients.
    Kept,
}

impl Default for Secrets {
    fn default() -> Secrets {
        Secrets::Replaced(Arc::default())
    }
}

impl fmt::Debug for Secrets {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Secrets")
    }
}

#[derive(Default)]
pub struct StandIns {
    /// Keyed by the SHA-256 of a password, because an ACL rule may have only that.
    passwords: BTreeMap<String, String>,
    /// Keyed by the new name of a command, in lower case.
    names: BTreeMap<String, String>,
    /// Each secret as it was written, with its replacement.
    written: BTreeMap<String, String>,
    taken: BTreeSet<u32>,
    last_given: u32,
}

/// Returns whether a text has the form of a stand-in.
pub fn is_stand_in(text: &str) -> bool {
    text.strip_prefix(PREFIX).is_some_and(|number| number.parse::<u32>().is_ok())
}

impl StandIns {
    /// Keeps new secrets away from the stand-ins that a text already has.
    fn reserve(&mut self, text: &str) {
        for rest in text.split(PREFIX).skip(1) {
            let digits = rest.split(|c: char| !c.is_ascii_digit()).next().unwrap_or_default();
            if let Ok(number) = digits.parse() {
                self.take(number);
            }
        }
    }

    fn take(&mut self, number: u32) -> String {
        let stand_in = format!("{PREFIX}{number}");
        if self.taken.insert(number) {
            self.passwords.insert(hash_password(stand_in.as_bytes()), stand_in.clone());
        }
        stand_in
    }

    fn next(&mut self) -> String {
        self.last_given += 1;
        while self.taken.contains(&self.last_given) {
            self.last_given += 1;
        }
        self.take(self.last_given)
    }

    fn of(&mut self, secret: Secret, text: &str) -> Option<String> {
        if is_stand_in(text) {
            self.reserve(text);
            return Some(text.into());
        }
        let stand_in = match secret {
            Secret::Command => return self.names.get(&text.to_ascii_lowercase()).cloned(),
            Secret::PasswordHash => return Some(self.of_hash(text)),
            Secret::Password => self.of_hash(&hash_password(text.as_bytes())),
            // Everybody knows such a name, and it means something to the server.
            Secret::NewName if is_command(text) => return None,
            Secret::NewName => self.of_name(text.to_ascii_lowercase()),
        };
        self.written.insert(text.into(), stand_in.clone());
        Some(stand_in)
    }

    fn of_hash(&mut self, hash: &str) -> String {
        if let Some(known) = self.passwords.get(hash) {
            return known.clone();
        }
        let stand_in = self.next();
        self.passwords.insert(hash.into(), stand_in.clone());
        self.written.insert(hash.into(), hash_password(stand_in.as_bytes()));
        stand_in
    }

    fn of_name(&mut self, name: String) -> String {
        if let Some(known) = self.names.get(&name) {
            return known.clone();
        }
        let stand_in = self.next();
        self.names.insert(name, stand_in.clone());
        stand_in
    }
}

impl Secrets {
    fn stand_ins(&self) -> Option<MutexGuard<'_, StandIns>> {
        let Secrets::Replaced(shared) = self else { return None };
        Some(shared.lock().unwrap_or_else(PoisonError::into_inner))
    }

    fn replacement(&self, secret: Secret, text: &str) -> Option<String> {
        match self {
            Secrets::Blanked if secret != Secret::Command => Some(BLANK.into()),
            _ => self.stand_ins()?.of(secret, text),
        }
    }

    /// Returns whether anything has been replaced.
    pub fn are_known(&self) -> bool {
        self.stand_ins().is_some_and(|stand_ins| !stand_ins.written.is_empty())
    }

    /// Reads a scenario and its configuration files, and returns the scenario's text with
    /// stand-ins. The files come before any settings, so that a command which replays a trial can
    /// name the stand-ins of its experiment.
    pub(super) fn in_scenario_with(&self, text: &str, conf_files: &[&str]) -> String {
        if let Some(mut stand_ins) = self.stand_ins() {
            for text in [text].iter().chain(conf_files) {
                stand_ins.reserve(text);
            }
        }
        let replaced = document::replace(text, self);
        for file in conf_files {
            self.in_conf(file);
        }
        // A secret may be mentioned before the place that shows it to be one.
        if self.are_known() { document::replace(text, self) } else { replaced }
    }

    pub fn in_scenario(&self, text: &str) -> String {
        let (text, _) = without_paste(text.into());
        self.in_scenario_with(&text, &[])
    }

    /// Replaces the secrets in a command, a line of the console or a line of redis.conf.
    pub fn in_line<'a>(&self, line: &'a str) -> Cow<'a, str> {
        if matches!(self, Secrets::Kept) {
            return line.into();
        }
        replace_secrets(line, &mut |secret, text| self.replacement(secret, text))
    }

    pub fn in_action(&self, action: &Action) -> Action {
        let mut action = action.clone();
        if let Action::Command { words, .. } | Action::RedisCli { words, .. } = &mut action {
            let line = Vec::from_iter(words.iter().map(|it| quote_if_odd(it.as_bytes()))).join(" ");
            let replaced = split_args(&*self.in_line(&line)).expect("the words have been quoted");
            *words = replaced.iter().map(|word| String::from_utf8_lossy(word).into()).collect();
        }
        action
    }

    pub fn in_conf(&self, text: &str) -> String {
        let mut replaced = String::with_capacity(text.len());
        for line in text.split_inclusive('\n') {
            let content = line.trim_end_matches(['\n', '\r']);
            if content.trim_start().starts_with('#') {
                replaced += &self.in_comment(content);
            } else {
                replaced += &self.in_line(content);
            }
            replaced += &line[content.len()..];
        }
        replaced
    }

    /// Replaces the secrets in the requests of a recorded session.
    pub fn in_session(&self, text: &str) -> String {
        let mut replaced = String::with_capacity(text.len());
        for line in text.split_inclusive('\n') {
            let (time, request) = line.split_at(line.find(" > ").map_or(line.len(), |at| at + 3));
            replaced += time;
            replaced += &self.in_line(request);
        }
        replaced
    }

    pub fn in_setting(&self, Setting { key, value }: &Setting) -> Setting {
        let name = key.rsplit('.').next().unwrap_or(key);
        let is_list_or_table = value.starts_with(['[', '{']) && !takes_password(name);
        let value = if value == OFF {
            value.clone()
        } else if is_list_or_table {
            document::replace_in_value(name, value, self)
        } else {
            self.in_value(name, value)
        };
        Setting { key: key.clone(), value }
    }

    /// Replaces the secrets in the arguments of this program.
    pub fn in_arguments(&self, words: impl IntoIterator<Item = String>) -> Vec<String> {
        let mut replaced: Vec<String> = Vec::new();
        for word in words {
            let (head, option, value) = match word.split_once('=') {
                Some((option, value)) if option.starts_with("--") => {
                    (format!("{option}="), option, value)
                }
                _ => (String::new(), replaced.last().map_or("", String::as_str), word.as_str()),
            };
            let value = match value.parse::<Setting>() {
                _ if value.starts_with("--") => value.into(),
                _ if option == "-a" || !option.contains('=') && takes_password(option) => {
                    self.in_value("password", value)
                }
                Ok(Setting { key, value }) if option == "--sweep" && takes_password(&key) => {
                    let values = value.split(',').map(|value| self.in_value(&key, value));
                    format!("{key}={}", Vec::from_iter(values).join(","))
                }
                Ok(setting) if self.in_setting(&setting) != setting => {
                    self.in_setting(&setting).to_string()
                }
                _ => self.in_line(value).into(),
            };
            replaced.push(head + &value);
        }
        replaced
    }

    /// Replaces the secrets in the text that a scenario has under this key.
    fn in_value(&self, key: &str, text: &str) -> String {
        const PROSE: [&str; 11] = [
            "title", "teaches", "say", "en", "zh", "question", "answer", "choices", "code",
            "wrong", "commands",
        ];
        // Keys and values of Redis.
        const DATA: [&str; 5] = ["name", "value", "slot", "first", "with"];
        if takes_password(key) {
            let password = Some(text).filter(|text| !text.is_empty());
            password.and_then(|it| self.replacement(Secret::Password, it)).unwrap_or(text.into())
        } else if ["user", "rename-command"].iter().any(|name| key.eq_ignore_ascii_case(name)) {
            let replace =
                |line| self.in_line(&format!("{key} {line}"))[key.len() + 1..].to_string();
            Vec::from_iter(text.split('\n').map(replace)).join("\n")
        } else if PROSE.contains(&key) {
            self.in_prose(text)
        } else if REPLIES.contains(&key) {
            self.in_reply(text)
        } else if DATA.contains(&key) {
            text.into()
        } else {
            self.in_conf(text)
        }
    }

    /// A setting that is commented out gets no stand-in, so that comments change no run.
    fn in_comment(&self, comment: &str) -> String {
        if matches!(self, Secrets::Kept) {
            return comment.into();
        }
        let content = comment.trim_start_matches(['#', ' ', '\t']);
        let marks = &comment[..comment.len() - content.len()];
        let blanked = if content.contains('=') && content.parse::<toml::Table>().is_ok() {
            document::replace(content, &Secrets::Blanked)
        } else {
            Secrets::Blanked.in_line(content).into_owned()
        };
        format!("{marks}{}", self.in_prose(&blanked))
    }

    /// Replaces the secrets that are known from elsewhere. A password such as `redis` is also an
    /// ordinary word, so it is only replaced in a command between backticks.
    pub fn in_prose(&self, text: &str) -> String {
        let Some(stand_ins) = self.stand_ins() else { return text.into() };
        let mut parts = Vec::new();
        for (index, part) in text.split('`').enumerate() {
            let mut known = |_, text: &str| stand_ins.written.get(text).cloned();
            parts.push(if index % 2 == 1 {
                replace_secrets(part, &mut known)
            } else {
                part.into()
            });
        }
        let mut text = parts.join("`");
        for (secret, stand_in) in &stand_ins.written {
            if secret.len() >= 6 && !secret.bytes().all(|byte| byte.is_ascii_lowercase()) {
                text = replace_word(&text, secret, stand_in);
            }
        }
        text
    }

    /// Replaces all secrets that are known from elsewhere.
    pub fn in_reply(&self, text: &str) -> String {
        let mut text = text.to_string();
        for (secret, stand_in) in self.stand_ins().iter().flat_map(|it| &it.written) {
            text = replace_word(&text, secret, stand_in);
        }
        text
    }
}

/// Replaces `word` where it is not a part of a longer one.
fn replace_word(text: &str, word: &str, replacement: &str) -> String {
    let is_in_word = |c: char| c.is_ascii_alphanumeric() || c == '-' || c == '_';
    let mut replaced = String::new();
    let mut copied_to = 0;
    for (start, _) in text.match_indices(word) {
        let end = start + word.len();
        if !text[..start].ends_with(is_in_word) && !text[end..].starts_with(is_in_word) {
            replaced += &text[copied_to..start];
            replaced += replacement;
            copied_to = end;
        }
    }
    replaced + &text[copied_to..]
}

#[cfg(test)]
mod tests {
    use super::*;

    /// `«old|new»` is a text before and after the replacement.
    fn check(template: &str) {
        let side = |index: usize| {
            let parts = template.split(['«', '»']).enumerate();
            String::from_iter(parts.map(|(at, part)| {
                if at % 2 == 0 { part } else { part.split('|').nth(index).expect("two sides") }
            }))
        };
        assert_eq!(Secrets::default().in_scenario(&side(0)), side(1));
        assert_eq!(Secrets::default().in_scenario(&side(1)), side(1), "a second time");
    }

    #[test]
    fn equal_secrets_get_one_stand_in_however_they_are_written() {
        check(
            r#"
            a = { requirepass = «123456|"stand-in-1"», masterauth = '«123456|stand-in-1»' }
            b = { requirepass = "«a\u0020b|stand-in-2»", masterauth = "" }
            run = "AUTH «'a b'|stand-in-2»"
            user = '''
            app on >«123456|stand-in-1»
            ops on «#8d969eef6ecad3c29a3a629280e686cf0c3f5d5a86aff3ca12020c923adc6c92|>stand-in-1»
            '''
            "#,
        );
    }

    #[test]
    fn a_new_secret_does_not_get_a_stand_in_that_the_text_has() {
        check("requirepass = '«new|stand-in-2»'\nmasterauth = 'stand-in-1'");
    }

    #[test]
    fn a_renamed_command_is_called_by_its_stand_in() {
        check(
            "
            first.run = '«hidden|stand-in-1» SET masterauth «word|stand-in-2»'
            rename-command = \"\"\"
            CONFIG «HIDDEN|stand-in-1»
            FLUSHALL flushdb\"\"\"
            ",
        );
    }

    #[test]
    fn an_ordinary_word_as_a_password_changes_no_sentence_and_no_data() {
        check(
            "
            title = 'The master dies. Type `AUTH «master|stand-in-1»`, or use «P4ss-word|stand-in-2».'
            config = { requirepass = '«master|stand-in-1»', masterauth = '«P4ss-word|stand-in-2»' }
            set = { run = 'SET password master', contains = 'role:master' }
            # requirepass «old|***»
            ",
        );
    }

    #[test]
    fn a_lesson_can_ask_for_a_password_and_turn_it_on_a_dial() {
        check(
            "
            requirepass = '«right|stand-in-1»'
            asks = { run = 'CONFIG GET masterauth', contains = '\"«right|stand-in-1»\"' }
            [dial]
            setting = 'masterauth'
            values = ['«wrong|stand-in-2»', { value = '«right|stand-in-1»' }]
            ",
        );
    }
}
