//! Reads the variables with which images are configured, such as `REDIS_PORT_NUMBER`.

use super::container::Container;
use super::placeholders::UNKNOWN;

impl Container<'_> {
    /// Returns the first of the variables that is set, with the prefix `REDIS_` or `VALKEY_`.
    pub fn setting(&self, names: &[&str]) -> Option<String> {
        let all = names.iter().flat_map(|name| [format!("REDIS_{name}"), format!("VALKEY_{name}")]);
        all.filter_map(|name| self.variables.get(&name).map(String::from)).next()
    }

    pub fn setting_or(&self, names: &[&str], default: &str) -> String {
        self.setting(names).unwrap_or_else(|| default.into())
    }

    /// Returns a setting that is not empty. It may be in the file that `NAME_FILE` names.
    pub fn given(&self, names: &[&str]) -> Option<String> {
        let path = names.iter().find_map(|name| self.setting(&[&format!("{name}_FILE")]));
        let value = match path.filter(|path| !path.is_empty()) {
            Some(path) => Some(self.read(&path).map_or(UNKNOWN.into(), |it| it.trim_end().into())),
            None => self.setting(names),
        };
        value.filter(|value| !value.is_empty())
    }

    /// Returns the words of an option, followed by a setting. Without the setting, returns none.
    pub fn option(&self, words: &[&str], names: &[&str]) -> Vec<String> {
        let Some(value) = self.given(names) else { return Vec::new() };
        words.iter().map(|word| word.to_string()).chain([value]).collect()
    }

    pub fn is_enabled(&self, name: &str, default: &str) -> bool {
        self.is_one_of(name, default, &["yes", "true", "1"], &["no", "false", "0"])
    }

    /// Returns whether a setting has a value of `wanted`. Warns unless it is one of those or of
    /// `others`.
    pub fn is_one_of(&self, name: &str, default: &str, wanted: &[&str], others: &[&str]) -> bool {
        let value = self.setting_or(&[name], default).to_lowercase();
        let is_wanted = wanted.contains(&value.as_str());
        if is_wanted || others.contains(&value.as_str()) {
            return is_wanted;
        }
        self.project.warn_unreadable(&self.service.name, name, &value);
        wanted.contains(&default)
    }

    pub fn words_of(&self, name: &str) -> Vec<String> {
        self.project.words(&self.service.name, name, &self.setting_or(&[name], ""))
    }

    /// Parses the number in a setting. Warns if it is none.
    pub fn parse_number(&self, setting: &str, value: &str) -> Option<usize> {
        self.project.number(&self.service.name, setting, value)
    }

    /// Returns the number in a variable without a prefix, limited to the range of ports.
    pub fn number(&self, name: &str, default: usize) -> usize {
        let number = self.variables.get(name).and_then(|value| self.parse_number(name, value));
        number.unwrap_or(default).min(usize::from(u16::MAX))
    }
}
