//! The provenance of a folder of trials: the experiment, the scenario's configuration files and the
//! version of the model. Only trials with the same provenance may be combined.
//!
//! A saved search for defects has a provenance of its own, which is read with the same functions.

use std::collections::BTreeMap;
use std::path::Path;

use serde::{Deserialize, Serialize, de::DeserializeOwned};

use super::differences::{Differences, or_none};
use super::experiment::{FORMAT, Identity, Sweep};
use engine::base::{Error, error, text, tr};
use engine::params::{Setting, parse_conf, parse_sentinel_conf};
pub use engine::trace::MODEL;
use scenario::{Named, Secrets, Source};
use support::path_error;

/// In files that were stored before 0.1.9, stands between the name of a password and its hash.
pub(super) const HIDDEN: &str = " (not shown, ";

/// The settings in each configuration file, keyed by the file's name in the scenario.
pub type Files = BTreeMap<String, Vec<String>>;

/// The provenance of trials, as saved in their folder.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Provenance {
    #[serde(flatten)]
    pub identity: Identity,
    /// The release of Slotscope that began the experiment. Absent before 0.1.7.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub release: Option<String>,
    /// The command that runs the experiment. Absent before 0.1.7.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) command: Option<String>,
    /// Version of the model. Absent if the trials ran on real servers.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub model: Option<u32>,
    /// Lines of the configuration files that the scenario refers to, without comments.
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
    pub programs: BTreeMap<String, Vec<String>>,
    /// Whether `--resume` has found that the folder mixes the trials of two experiments.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) mixed: bool,
    #[serde(skip)]
    pub secrets: Secrets,
}

impl From<Identity> for Provenance {
    fn from(identity: Identity) -> Provenance {
        Provenance {
            identity,
            release: None,
            command: None,
            model: None,
            files: None,
            formations: None,
            paths: Vec::new(),
            other_texts: Vec::new(),
            programs: BTreeMap::new(),
            mixed: false,
            secrets: Secrets::default(),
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
        self.release = Some(env!("CARGO_PKG_VERSION").into());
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
        let text = other.unwrap_or(&self.identity.text).clone();
        // A file may have the name of a built-in scenario, but is then written with its extension.
        let is_built_in = |path: &String| {
            !shown.ends_with(".toml") || library::text(Path::new(path)) == Some(&text)
        };
        // The configuration files of a built-in scenario are next to it in the library.
        let path = library::find(&shown).filter(is_built_in).unwrap_or_else(|| shown.clone());
        let dir = Path::new(&path).parent().unwrap_or(Path::new("")).into();
        Source { name, shown, text, dir, secrets: self.secrets.clone(), settings: Vec::new() }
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
        let ours = &self.identity;
        let theirs = &other.identity;
        found.values(
            &tr!("the name of the scenario", "场景的名称"),
            &ours.scenario,
            &theirs.scenario,
        );
        found.words("--set", &ours.settings, &theirs.settings);
        found.words("--sweep", &sweeps(&ours.sweeps), &sweeps(&theirs.sweeps));
        found.values("--seed", ours.first_seed, theirs.first_seed);
        found.values("--trials", ours.trials, theirs.trials);
        found.values("--precision", precision(ours), precision(theirs));
        if let (Some(first), Some(second)) = (self.model, other.model) {
            found.model(first, second);
        }
        found.scenario(&ours.text, &theirs.text);
        for (first, second) in self.other_texts.iter().zip(&other.other_texts) {
            found.scenario(first, second);
        }
        if let (Some(first), Some(second)) = (&self.files, &other.files) {
            found.files(first, second);
        }
        found.sentences
    }
}

/// Reads a JSON file whose field `format` is at most `newest_format`.
///
/// # Errors
/// If the file is missing, damaged or from a newer version. The message contains the path.
pub fn read_saved<T: DeserializeOwned>(path: &Path, newest_format: u32) -> Result<T, Error> {
    #[derive(Deserialize)]
    struct Header {
        #[serde(default)]
        format: u32,
    }
    support::note_input(path);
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
pub fn settings_of(files: &[Named]) -> Files {
    files.iter().map(|f| (f.name.clone(), settings_in(&f.text))).collect()
}

/// Returns the settings of a configuration file, one per line.
fn settings_in(text: &str) -> Vec<String> {
    // In this order, a valid file causes no search for the directive that was meant.
    let read = parse_sentinel_conf("", text).or_else(|_| parse_conf("", text));
    // Ignore parse errors: a scenario with an invalid file cannot run, so it has no trials.
    read.map_or(Vec::new(), |read| read.settings.iter().map(format_setting).collect())
}

/// Replaces the secrets that an earlier release has stored with the settings of its files.
pub fn files_with_stand_ins(files: &Files, secrets: &Secrets) -> Files {
    let mut files = files.clone();
    for line in files.values_mut().flatten().filter(|line| !line.contains(HIDDEN)) {
        *line = secrets.in_line(line).into();
    }
    files
}

fn format_setting(setting: &Setting) -> String {
    let mut line = setting.name.clone();
    for word in &setting.words {
        line += &format!(" {}", support::shell_quote(word));
    }
    line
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

/// Returns a report note saying how many formed clusters the trials share. `None` if each trial
/// forms its own.
pub fn shared_clusters(formations: Option<u64>) -> Option<String> {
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
        let file = Named { name: "a.conf".into(), text: conf.into() };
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
}
