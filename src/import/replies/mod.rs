//! Translates the replies of a cluster or of sentinels to the draft of a scenario. It reads the
//! same texts as `what_if`.

mod cluster;
mod sentinel;

use std::collections::BTreeSet;

use crate::advice::clauses::sentence;
use crate::base::{Error, Lang, tr};
use crate::params::{directive, later};
use crate::redis::rules::Version;
use crate::scenario::draft::{Draft, DraftNode, NODE_TIMEOUT, Remarks, Settings};
use crate::what_if::Layout;
use crate::what_if::evidence::{Address, Evidence, Fields, Reading, Witness};
use crate::what_if::sentinels::{Watch, is_sentinel};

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
    let is_node_id = |word: &str| word.len() >= 40;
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
    let evidence = &reading.evidence;
    let shown_version = evidence.witnesses.iter().find_map(version_of);
    let version = shown_version.or_else(|| Version::detect(text)).unwrap_or(Version::NEWEST_REDIS);
    let mut translator = Translator {
        evidence,
        wanted,
        usual_version: version,
        usual_settings: usual_settings(evidence),
        without_effect: BTreeSet::new(),
        remarks: Remarks::default(),
    };
    let mut draft = if is_sentinel(text) {
        let (watch, asked) = Watch::of(&reading, Lang::current())?;
        sentinel::draft(&watch, asked.as_ref(), &mut translator)
    } else {
        cluster::draft(&Layout::of(&reading, Lang::current())?, &mut translator)
    };
    let Translator { mut remarks, usual_settings, without_effect, .. } = translator;
    remarks.leave_out_directives(&without_effect);
    if let Some(gap) = &evidence.gap {
        remarks.warn(sentence(&gap.describe()));
    }
    remarks.assume(tr!(
        "Nodes with the same IP address share a host.",
        "IP 地址相同的节点位于同一台主机。"
    ));
    if draft.masters.is_some() && !has_timeout && !usual_settings.contains_key(NODE_TIMEOUT) {
        let timeout = draft.timeout().rounded();
        remarks.assume(tr!(
            "cluster-node-timeout is {timeout}. --timeout changes it.",
            "cluster-node-timeout 为 {timeout}，可用 --timeout 修改。"
        ));
    }
    if wanted.is_none() && shown_version.is_none() {
        remarks.assume(tr!(
            "The version is {version}. --version changes it.",
            "版本为 {version}，可用 --version 修改。"
        ));
    }
    remarks.assume(tr!(
        "Settings that the replies do not show have their defaults.",
        "回复中没有给出的设置均为默认值。"
    ));
    draft.remarks.append(remarks);
    draft.warn_about_min_replicas();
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

impl<'a> Translator<'a> {
    fn witness_at(&self, address: &str) -> Option<&'a Witness> {
        let address = Address::parse(address)?;
        self.evidence.witnesses.iter().find(|witness| witness.address.as_ref() == Some(&address))
    }

    fn version(&self, witness: Option<&Witness>) -> Version {
        self.wanted.or(witness.and_then(version_of)).unwrap_or(self.usual_version)
    }

    /// The last argument is a setting that the list of nodes shows.
    fn node(
        &mut self,
        host: &str,
        master: Option<usize>,
        witness: Option<&Witness>,
        (listed_name, listed_value): (&str, &str),
    ) -> DraftNode {
        let own = witness.map(settings_of).unwrap_or_default();
        if self.usual_settings.keys().any(|name| !own.contains_key(name)) {
            self.remarks.assume(tr!(
                "Nodes that did not show their settings have those of the first one that did.",
                "没有给出设置的节点，沿用第一个给出设置的节点的设置。"
            ));
        }
        let mut values = self.usual_settings.clone();
        values.insert(listed_name.into(), listed_value.into());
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

    fn assume_default(&mut self, name: &str) {
        self.remarks.assume(tr!(
            "`{name}` has its default, because the replies show no usable value.",
            "回复中没有 `{name}` 的可用取值，因此使用默认值。"
        ));
    }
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
        if let Some(known) = directive(name).or(later(name).map(|later| &**later)) {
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
