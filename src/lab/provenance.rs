//! The provenance of a folder of trials: the experiment, the scenario's configuration files and the
//! version of the model. Only trials with the same provenance may be combined.
//!
//! A saved search for defects has a provenance of its own, which is read and compared with the same
//! functions.

use std::collections::{BTreeMap, BTreeSet};
use std::{fmt::Display, path::Path};

use serde::{Deserialize, Serialize, de::DeserializeOwned};

use super::experiment::{FORMAT, Identity, Sweep};
use crate::base::{Error, Lang, error, localized, rng::hash_name, text, tr};
use crate::files;
use crate::files::path_error;
use crate::params::{Directive, Setting, parse_conf, parse_sentinel_conf};
use crate::scenario::{Named, Source, library};
pub use crate::trace::MODEL;

/// The settings in each configuration file, keyed by the file's name in the scenario. Passwords are
/// redacted.
pub type Files = BTreeMap<String, Vec<String>>;

/// The provenance of trials, as saved in their folder.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Provenance {
    #[serde(flatten)]
    pub identity: Identity,
    /// Version of the model. Absent if the trials ran on real servers.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub model: Option<u32>,
    /// Lines of the configuration files that the scenario refers to, without comments and
    /// passwords.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub files: Option<Files>,
    /// The number of formed clusters that the trials share. Absent if each trial formed its own.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub formations: Option<u64>,
    /// The scenarios as they were named on the command line, for the commands in reports. They are
    /// not compared.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) paths: Vec<String>,
    /// Texts of the second and later scenarios, if the experiment compares several.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) other_texts: Vec<String>,
    /// Where each real program was, for the commands in reports. The identity has their hashes.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub(crate) programs: BTreeMap<String, Vec<String>>,
    /// Whether `--resume` has found that the folder mixes the trials of two experiments.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) mixed: bool,
}

impl From<Identity> for Provenance {
    fn from(identity: Identity) -> Provenance {
        Provenance {
            identity,
            model: None,
            files: None,
            formations: None,
            paths: Vec::new(),
            other_texts: Vec::new(),
            programs: BTreeMap::new(),
            mixed: false,
        }
    }
}

impl Provenance {
    /// Adds the configuration files of the scenario.
    #[must_use]
    pub fn with_files(mut self, files: &[Named]) -> Provenance {
        self.files = Some(settings_of(files));
        self
    }

    /// Marks the trials as simulated with the current model.
    #[must_use]
    pub fn simulated(mut self) -> Provenance {
        self.model = Some(MODEL);
        self
    }

    /// Returns one of the experiment's scenarios.
    pub(crate) fn source(&self, index: usize) -> Source {
        let name = self.identity.scenario.clone();
        // Folders of earlier releases have no paths.
        let guess =
            || if library::find(&name).is_some() { name.clone() } else { format!("{name}.toml") };
        let shown = self.paths.get(index).cloned().unwrap_or_else(guess);
        let other = index.checked_sub(1).and_then(|i| self.other_texts.get(i));
        // The configuration files of a built-in scenario are next to it in the library.
        let path = library::find(&shown).unwrap_or_else(|| shown.clone());
        let dir = Path::new(&path).parent().unwrap_or(Path::new("")).into();
        Source { name, shown, text: other.unwrap_or(&self.identity.text).clone(), dir }
    }

    /// Returns whether the scenario's configuration files are included. Format 1 folders record
    /// neither these files nor the model version.
    pub(crate) fn is_complete(&self) -> bool {
        self.files.is_some()
    }

    /// Reads the provenance from a file.
    ///
    /// # Errors
    /// If the file is missing, damaged or from a newer version. The message contains the path.
    pub(crate) fn read(path: &Path) -> Result<Provenance, Error> {
        let mut provenance: Provenance = read_saved(path, FORMAT)?;
        // Format 1 stores trials the same way, so don't let the format version count as a mismatch.
        provenance.identity.format = FORMAT;
        Ok(provenance)
    }

    /// Lists the differences from another provenance, one sentence each. Fields that one side lacks
    /// are not compared.
    pub(crate) fn differences(
        &self,
        other: &Provenance,
        mut found: Differences<'_>,
    ) -> Vec<String> {
        let a = &self.identity;
        let b = &other.identity;
        found.values(&tr!("the name of the scenario", "场景的名称"), &a.scenario, &b.scenario);
        found.words("--set", &a.settings, &b.settings);
        found.words("--sweep", &sweeps(&a.sweeps), &sweeps(&b.sweeps));
        found.values("--seed", a.first_seed, b.first_seed);
        found.values("--trials", a.trials, b.trials);
        found.values("--precision", precision(a), precision(b));
        if let (Some(x), Some(y)) = (self.model, other.model) {
            found.model(x, y);
        }
        found.scenario(&a.text, &b.text);
        for (x, y) in self.other_texts.iter().zip(&other.other_texts) {
            found.scenario(x, y);
        }
        if let (Some(x), Some(y)) = (&self.files, &other.files) {
            found.files(x, y);
        }
        found.sentences
    }
}

/// The differences between two provenances.
pub(crate) struct Differences<'a> {
    /// Where the first value of each pair comes from, such as "then".
    here: &'a str,
    /// Where the second value comes from.
    there: &'a str,
    /// One sentence per difference, safe to print on a terminal.
    pub sentences: Vec<String>,
}

impl<'a> Differences<'a> {
    pub fn new(here: &'a str, there: &'a str) -> Differences<'a> {
        Differences { here, there, sentences: Vec::new() }
    }

    /// Compares a saved provenance with the present one.
    pub fn then_and_now() -> Differences<'static> {
        let lang = Lang::current();
        Differences::new(localized("then", "原先").get(lang), localized("now", "现在").get(lang))
    }

    fn add(&mut self, sentence: &str) {
        self.sentences.push(files::printable(sentence).into_owned());
    }

    pub fn values<T: PartialEq + Display>(&mut self, what: &str, x: T, y: T) {
        if x != y {
            self.add(&describe_both(what, (x, self.here), (y, self.there)));
        }
    }

    pub fn words(&mut self, what: &str, x: &[String], y: &[String]) {
        self.values(what, or_none(x), or_none(y));
    }

    pub fn lines(&mut self, what: &str, x: &[String], y: &[String]) {
        if let Some(sentence) = describe_line_differences(what, x, y, self.here, self.there) {
            self.add(&sentence);
        }
    }

    pub fn model(&mut self, x: u32, y: u32) {
        self.values(&tr!("the version of the model", "模型的版本"), x, y);
    }

    /// Compares the texts of two scenarios. Titles, comment lines and blank lines are ignored,
    /// because they don't affect the results.
    pub fn scenario(&mut self, x: &str, y: &str) {
        let matters = |line: &&str| {
            let is_comment = line.trim_start().starts_with('#');
            !line.is_empty() && !is_comment && !line.starts_with("title")
        };
        let lines = |text: &str| -> Vec<String> {
            text.lines().map(str::trim_end).filter(matters).map(String::from).collect()
        };
        self.lines(&tr!("the scenario", "场景"), &lines(x), &lines(y));
    }

    pub fn files(&mut self, x: &Files, y: &Files) {
        let names: BTreeSet<&String> = x.keys().chain(y.keys()).collect();
        for name in names {
            match (x.get(name), y.get(name)) {
                (Some(x), Some(y)) => self.lines(name, x, y),
                (Some(_), None) => {
                    self.add(&tr!("{name}: only {}", "{name}：只有{}才有", self.here))
                }
                _ => self.add(&tr!("{name}: only {}", "{name}：只有{}才有", self.there)),
            }
        }
    }
}

/// Refuses to add results to a folder whose provenance differs. `job` says what the folder is for,
/// such as "experiment", in the current language.
///
/// # Errors
/// If there are any differences. The message lists them.
pub(crate) fn refuse_if_different(
    dir: &Path,
    job: &str,
    differences: &[String],
) -> Result<(), Error> {
    if differences.is_empty() {
        return Ok(());
    }
    let dir = dir.display();
    let message = text!("{dir} belongs to another {job}", "{dir} 属于另一个{job}");
    Err(Error::new(format!("{message}\n{}", differences.join("\n"))).with_help(use_a_new_folder()))
}

pub(crate) fn use_a_new_folder() -> String {
    tr!("use a new folder for --out", "请给 --out 换一个新目录")
}

/// Reads a JSON file whose field `format` is at most `newest_format`.
///
/// # Errors
/// If the file is missing, damaged or from a newer version. The message contains the path.
pub(crate) fn read_saved<T: DeserializeOwned>(path: &Path, newest_format: u32) -> Result<T, Error> {
    #[derive(Deserialize)]
    struct Header {
        #[serde(default)]
        format: u32,
    }
    crate::files::note_input(path);
    let text = std::fs::read_to_string(path).map_err(|e| path_error(path, &e))?;
    let damaged = |e| error!("{} is damaged: {e}", "{} 已损坏：`{e}`", path.display());
    let header: Header = serde_json::from_str(&text).map_err(damaged)?;
    if header.format > newest_format {
        let path = path.display();
        return Err(error!(
            "{path} was written by a newer version of slotscope",
            "{path} 由更新版本的 slotscope 写入"
        )
        .with_help(text!("use that version or another folder", "请使用那个版本，或换一个目录")));
    }
    serde_json::from_str(&text).map_err(damaged)
}

/// Returns the settings in each of the files that a scenario refers to.
pub(crate) fn settings_of(files: &[Named]) -> Files {
    files.iter().map(|f| (f.name.clone(), lines(&f.text))).collect()
}

/// Returns the settings of a configuration file, one per line.
fn lines(text: &str) -> Vec<String> {
    // In this order, a valid file causes no search for the directive that was meant.
    let read = parse_sentinel_conf("", text).or_else(|_| parse_conf("", text));
    // Ignore parse errors: a scenario with an invalid file cannot run, so it has no trials.
    read.map_or(Vec::new(), |read| read.settings.iter().map(format_setting).collect())
}

/// Formats a setting. A password is replaced by a 16-bit hash, which is enough to notice a change
/// but too short to recover the password.
fn format_setting(setting: &Setting) -> String {
    let is_secret = |word: &String| {
        ["auth-pass", "sentinel-pass"].iter().any(|name| word.eq_ignore_ascii_case(name))
    };
    let sentinels = setting.name == "sentinel" && setting.words.first().is_some_and(is_secret);
    if sentinels || setting.name == "user" || setting.directive.is_some_and(Directive::is_sensitive)
    {
        let mark = hash_name(&setting.words.join("\0")) >> 48;
        let shown = if sentinels {
            format!("{} {}", setting.name, setting.words[0])
        } else {
            setting.name.clone()
        };
        return format!("{shown} (not shown, {mark:04x})");
    }
    let words = setting.words.iter().map(|word| files::shell_quote(word));
    std::iter::once(setting.name.as_str().into()).chain(words).collect::<Vec<_>>().join(" ")
}

fn sweeps(all: &[Sweep]) -> Vec<String> {
    all.iter().map(|s| format!("{}={}", s.key, s.values.join(","))).collect()
}

fn precision(id: &Identity) -> String {
    match &id.precision {
        Some((metric, share)) => tr!("{share} of {metric}", "{metric} 的 {share}"),
        None => or_none(&[]),
    }
}

fn or_none(words: &[String]) -> String {
    if words.is_empty() { tr!("none", "未设置") } else { words.join(" ") }
}

/// Describes two values, each with where it comes from.
fn describe_both(
    what: &str,
    (x, here): (impl Display, &str),
    (y, there): (impl Display, &str),
) -> String {
    tr!("{what}: {x} {here}, {y} {there}", "{what}：{here}为 {x}，{there}为 {y}")
}

/// Describes the lines that occur in only one of the two files, showing at most three per file.
fn describe_line_differences(
    what: &str,
    x: &[String],
    y: &[String],
    here: &str,
    there: &str,
) -> Option<String> {
    if x == y {
        return None;
    }
    Some(match (lines_missing_from(x, y), lines_missing_from(y, x)) {
        (None, None) => {
            tr!("{what}: the same lines in a different order", "{what}：各行相同，但顺序不同")
        }
        (Some(mine), None) => tr!("{what}: {mine} only {here}", "{what}：只有{here}才有 {mine}"),
        (None, Some(others)) => {
            tr!("{what}: {others} only {there}", "{what}：只有{there}才有 {others}")
        }
        (Some(mine), Some(others)) => describe_both(what, (mine, here), (others, there)),
    })
}

/// Lists the first of the `lines` that `other` lacks, if there are any.
fn lines_missing_from(lines: &[String], other: &[String]) -> Option<String> {
    const MAX_SHOWN: usize = 3;
    let other: BTreeSet<&str> = other.iter().map(|line| line.trim()).collect();
    let mut missing = lines.iter().map(|line| line.trim()).filter(|line| !other.contains(line));
    let first = missing.by_ref().take(MAX_SHOWN);
    let mut shown = Vec::from_iter(first.map(|line| format!("`{}`", truncate_line(line))));
    let rest = missing.count();
    if rest > 0 {
        shown.push(tr!("{rest} more", "另外 {rest} 行"));
    }
    if shown.is_empty() { None } else { Some(shown.join(", ")) }
}

fn truncate_line(line: &str) -> String {
    const WIDE: usize = 100;
    line.char_indices()
        .nth(WIDE)
        .map_or(line.to_string(), |(end, _)| format!("{}...", &line[..end]))
}

/// Returns a report note saying how many formed clusters the trials share. `None` if each trial
/// forms its own.
pub(crate) fn shared_clusters(formations: Option<u64>) -> Option<String> {
    let n = formations?;
    Some(tr!(
        "each trial begins with one of {n} formed clusters: its seed modulo {n} selects it",
        "每次试验都从 {n} 个已组建好的集群之一开始，由种子除以 {n} 的余数决定是哪一个"
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn provenance(conf: &str) -> Provenance {
        let identity = Identity {
            format: FORMAT,
            scenario: "t".into(),
            title: String::new(),
            text: "title = \"t\"\nend = \"1s\"\n".into(),
            settings: Vec::new(),
            sweeps: vec!["loss=0%,1%".parse().unwrap()],
            first_seed: 1,
            trials: 10,
            precision: None,
        };
        let file = Named { name: "a.conf".into(), place: 0..0, text: conf.into() };
        Provenance::from(identity).simulated().with_files(&[file])
    }

    fn differ(x: &Provenance, y: &Provenance) -> String {
        x.differences(y, Differences::then_and_now()).join("\n")
    }

    #[test]
    fn differences_show_both_values() {
        let old = provenance("# a comment\nport 7000\nrepl-timeout 15\n");
        assert_eq!(differ(&old, &provenance("port   7000\n\n# another\nrepl-timeout 15\r\n")), "");
        let edited = differ(&old, &provenance("port 7000\nrepl-timeout 2\n"));
        assert_eq!(edited, "a.conf: `repl-timeout 15` then, `repl-timeout 2` now");
        assert_eq!(differ(&old, &provenance("port 7000\n")), "a.conf: `repl-timeout 15` only then");
        let mut other = old.clone();
        other.identity.settings = vec!["masters=4".into()];
        other.identity.sweeps = vec!["loss=0%,2%".parse().unwrap()];
        other.identity.text = "title.en = \"another\"\r\nend = \"2s\"\r\n".into();
        other.model = Some(MODEL + 1);
        assert_eq!(
            differ(&old, &other),
            format!(
                "--set: none then, masters=4 now\n--sweep: loss=0%,1% then, loss=0%,2% now\nthe \
                 version of the model: {MODEL} then, {} now\nthe scenario: `end = \"1s\"` then, \
                 `end = \"2s\"` now",
                MODEL + 1
            )
        );
    }

    #[test]
    fn passwords_are_compared_but_not_saved() {
        let with = |word: &str| {
            provenance(&format!(
                "requirepass {word}\nsentinel monitor m 127.0.0.1 1 1\nsentinel auth-pass m \
                 {word}\n"
            ))
        };
        let old = with("hunter2");
        let new = with("tr0ub4dor");
        assert_eq!(differ(&old, &with("hunter2")), "");
        assert!(differ(&old, &new).contains("requirepass (not shown"), "{}", differ(&old, &new));
        let kept = serde_json::to_string(&old).unwrap();
        assert!(!kept.contains("hunter2") && kept.contains("sentinel auth-pass"), "{kept}");
    }
}
