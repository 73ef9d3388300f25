//! Translates the replies of a cluster or of sentinels to the draft of a scenario. It reads the
//! same texts as `what_if`.

mod cluster;
mod sentinel;

use std::collections::BTreeSet;

use crate::base::{Dur, Error, Lang, tr};
use crate::operate::what_if::Layout;
use crate::operate::what_if::evidence::{Address, Evidence, Fields, Reading, Witness};
use crate::operate::what_if::sentinels::{Watch, is_sentinel};
use crate::params::{any_directive, sentinel::RUN_ID_LEN, strange_to};
use crate::redis::rules::Version;
use crate::scenario::draft::{Draft, DraftNode, NODE_TIMEOUT, Remarks, Settings};
use crate::support::report::sentence;

const PRIORITY: &str = "replica-priority";
const NO_FAILOVER: &str = "cluster-replica-no-failover";
/// The fields of INFO that show a directive under another name.
const INFO_SETTINGS: [(&str, &str); 3] = [
    ("configured_hz", "hz"),
    ("repl_backlog_size", "repl-backlog-size"),
    ("slave_priority", PRIORITY),
];

/// Returns whether the text is meant to be such replies, even if it has errors.
pub(crate) fn are_replies(text: &str) -> bool {
    let is_node_id = |word: &str| word.len() >= RUN_ID_LEN;
    let has_table = |evidence: Evidence| evidence.witnesses.iter().any(|w| w.table.is_some());
    text.split(|c: char| !c.is_ascii_hexdigit()).any(is_node_id)
        || is_sentinel(text)
        || Evidence::read("", text).is_ok_and(has_table)
}

/// Returns whether the text has replies that can be read, whatever else it has.
pub(crate) fn are_readable(text: &str) -> bool {
    Evidence::read("", text).is_ok()
}

/// Translates the text of the file `name`. `wanted` replaces the versions of all processes, and
/// `has_timeout` says that the caller will set the timeout.
///
/// # Errors
/// If the replies do not describe a whole deployment.
pub(crate) fn read(
    name: &str,
    text: &str,
    wanted: Option<Version>,
    has_timeout: bool,
) -> Result<Draft, Vec<Error>> {
    let reading = Reading::of(name, text)?;
    let mut translator = Translator::new(&reading.evidence, text, wanted);
    let mut draft = if is_sentinel(text) {
        let (watch, asked) = Watch::of(&reading, Lang::current())?;
        sentinel::draft(&watch, asked.as_ref(), &mut translator)
    } else {
        cluster::draft(&Layout::of(&reading, Lang::current())?, &mut translator)
    };
    translator.note_omissions();
    if draft.masters.is_some() && !has_timeout {
        translator.note_default_timeout(draft.timeout());
    }
    translator.note_defaults();
    draft.remarks.append(translator.remarks);
    draft.warn_about_min_replicas();
    draft.warn_about_versions();
    Ok(draft)
}

/// Gives each server its own version and settings, or else those that another one has shown.
struct Translator<'a> {
    evidence: &'a Evidence,
    wanted: Option<Version>,
    usual_version: Version,
    usual_settings: Fields,
    without_effect: BTreeSet<String>,
    remarks: Remarks,
}

/// A setting that a list of nodes shows for each of them.
struct ListedSetting<'a> {
    name: &'static str,
    value: &'a str,
}

impl<'a> Translator<'a> {
    fn new(evidence: &'a Evidence, text: &str, wanted: Option<Version>) -> Translator<'a> {
        let version = shown_version(evidence).or_else(|| Version::detect(text));
        Translator {
            evidence,
            wanted,
            usual_version: version.unwrap_or(Version::NEWEST_REDIS),
            usual_settings: usual_settings(evidence),
            without_effect: BTreeSet::new(),
            remarks: Remarks::default(),
        }
    }

    fn witness_at(&self, address: &str) -> Option<&'a Witness> {
        let address = Address::parse(address)?;
        self.evidence.witnesses.iter().find(|witness| witness.address.as_ref() == Some(&address))
    }

    fn version(&self, witness: Option<&Witness>) -> Version {
        self.wanted.or(witness.and_then(version_of)).unwrap_or(self.usual_version)
    }

    fn node(
        &mut self,
        host: &str,
        master: Option<usize>,
        witness: Option<&Witness>,
        listed: ListedSetting<'_>,
    ) -> DraftNode {
        let own = witness.map(settings_of).unwrap_or_default();
        let mut values = self.usual_settings.clone();
        if let Some(version) = witness.and_then(version_of) {
            values.retain(|name, _| strange_to(version.release(), name).is_none());
        }
        if values.keys().any(|name| !own.contains_key(name)) {
            self.remarks.assume(tr!(
                "Nodes that did not show their settings have those of the first one that did.",
                "没有给出设置的节点，沿用第一个给出设置的节点的设置。"
            ));
        }
        values.insert(listed.name.into(), listed.value.into());
        values.extend(own);
        let mut settings = Settings::default();
        for (name, value) in &values {
            if !settings.set(name, &[value]) {
                self.assume_default(name);
            }
        }
        self.without_effect.append(&mut settings.without_effect);
        let config = settings.directives();
        DraftNode { host: host.into(), master, version: self.version(witness), config }
    }

    /// Says what the replies lack, and which of their settings are left out.
    fn note_omissions(&mut self) {
        self.remarks.leave_out_directives(&self.without_effect);
        if let Some(gap) = &self.evidence.gap {
            self.remarks.warn(sentence(&gap.describe()));
        }
        self.remarks.assume(tr!(
            "Nodes with the same IP address share a host.",
            "IP 地址相同的节点位于同一台主机。"
        ));
    }

    fn note_default_timeout(&mut self, timeout: Dur) {
        if !self.usual_settings.contains_key(NODE_TIMEOUT) {
            let timeout = timeout.rounded();
            self.remarks.assume(tr!(
                "cluster-node-timeout is {timeout}. --timeout changes it.",
                "cluster-node-timeout 为 {timeout}，可用 --timeout 修改。"
            ));
        }
    }

    fn note_defaults(&mut self) {
        if self.wanted.is_none() && shown_version(self.evidence).is_none() {
            let version = self.usual_version;
            self.remarks.assume(tr!(
                "The version is {version}. --version changes it.",
                "版本为 {version}，可用 --version 修改。"
            ));
        }
        self.remarks.assume(tr!(
            "Settings that the replies do not show have their defaults.",
            "回复中没有给出的设置均为默认值。"
        ));
    }

    fn assume_default(&mut self, name: &str) {
        self.remarks.assume(tr!(
            "`{name}` has its default, because the replies show no usable value.",
            "回复中没有 `{name}` 的可用取值，因此使用默认值。"
        ));
    }
}

fn shown_version(evidence: &Evidence) -> Option<Version> {
    evidence.witnesses.iter().find_map(version_of)
}

fn version_of(witness: &Witness) -> Option<Version> {
    let mut fields = ["valkey_version", "redis_version"].into_iter();
    let (name, number) = fields.find_map(|name| witness.fields.get_key_value(name))?;
    Version::detect(&format!("{name}:{number}"))
}

/// Returns the directives that a server has shown in CONFIG GET and INFO.
fn settings_of(witness: &Witness) -> Fields {
    let mut settings = Fields::new();
    for (name, value) in &witness.fields {
        if let Some(known) = any_directive(name) {
            settings.insert(known.name.into(), value.clone());
        }
    }
    // Each simulated server has a disk of its own.
    settings.remove("dir");
    settings.remove("dbfilename");
    for (field, name) in INFO_SETTINGS {
        if let Some(value) = witness.fields.get(field) {
            settings.insert(name.into(), value.clone());
        }
    }
    if let Some(flag) = witness.fields.get("aof_enabled") {
        settings.insert("appendonly".into(), if flag == "1" { "yes" } else { "no" }.into());
    }
    settings
}

/// Returns the first value of each directive, except those that single out a replica.
fn usual_settings(evidence: &Evidence) -> Fields {
    let mut settings = Fields::new();
    for witness in evidence.witnesses.iter().rev() {
        if !witness.fields.contains_key("sentinel_masters") {
            settings.extend(settings_of(witness));
        }
    }
    settings.remove(PRIORITY);
    settings.remove(NO_FAILOVER);
    settings
}
