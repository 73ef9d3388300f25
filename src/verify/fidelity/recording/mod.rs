//! Reads a recording of real Redis, a JSON file with the trials of one scenario.
//!
//! There are two recorders, each with its own format:
//! - cluster: `{"scenario", "redis_version", "parameters", "trials": [{"variant", "victim",
//!   "topology", "metrics", "detail", ...}]}`. Metrics are numbers or null.
//! - sentinel and replication: `{"header": {"scenario", "redis", ...}, "trials": [...]}`. Metrics
//!   can also be strings, lists and objects, which are kept in [`Trial::other`] and not compared.
//!
//! Unknown fields are ignored, so recordings of newer recorders can be read. Trials with an `error`
//! field were not finished. They are counted, but not used.

mod error;
mod parse;

use std::collections::{BTreeMap, BTreeSet};
use std::io::Read as _;
use std::path::Path;

use serde_json::value::RawValue;

use engine::redis::release::Release;
pub use error::RecordingError;
use error::Unusable;
use lab::Samples;
use parse::{list_or_null, whole};
use support::open_input;

/// Maximum size of a recording.
pub const MAX_BYTES: u64 = 256 * 1024 * 1024;

/// A recording of real Redis under one scenario.
#[derive(Clone, Debug)]
pub struct Recording {
    /// `S1` to `S11`, `T1`, `R1cut`, ...
    pub scenario: String,
    /// Version such as `7.0.15`. Empty if unknown.
    pub redis_version: String,
    /// The recorded server and its version, if known.
    pub release: Option<Release>,
    pub params: Params,
    /// Finished trials, in file order. Never empty.
    pub trials: Vec<Trial>,
    /// The error of each trial that the recorder could not finish.
    pub failed: Vec<String>,
}

/// The recorder's parameters, which the simulation also uses. `None` means unknown, or the server's
/// default.
#[derive(Clone, Debug, Default, PartialEq, serde::Deserialize)]
#[serde(default)]
pub struct Params {
    /// `cluster-node-timeout` in ms.
    #[serde(deserialize_with = "whole")]
    pub node_timeout: Option<u64>,
    #[serde(deserialize_with = "whole")]
    pub masters: Option<u64>,
    /// Replicas per master.
    #[serde(deserialize_with = "whole")]
    pub replicas: Option<u64>,
    /// The writer's rate, in writes per second.
    pub rate: Option<f64>,
    /// Configured length of the fault in ms.
    #[serde(deserialize_with = "whole")]
    pub hold: Option<u64>,
    /// Time between killing the master and sending the command (S4), or between the exit and the
    /// restart of a server (S9), in ms.
    #[serde(deserialize_with = "whole")]
    pub lead: Option<u64>,
    /// Quiet period before the fault, in ms. The recorder adds up to 1500 ms of random jitter.
    #[serde(deserialize_with = "whole")]
    pub settle: Option<u64>,
    /// `cluster-replica-validity-factor`.
    #[serde(deserialize_with = "whole")]
    pub validity_factor: Option<u64>,
    /// `repl-diskless-sync-delay` in seconds.
    #[serde(deserialize_with = "whole")]
    pub diskless_delay: Option<u64>,
    /// Number of clusters that ran trials in parallel.
    #[serde(deserialize_with = "whole")]
    pub jobs: Option<u64>,
    /// S10: number of slots to move.
    #[serde(deserialize_with = "whole")]
    pub slots: Option<u64>,
    #[serde(deserialize_with = "whole")]
    pub keys_per_slot: Option<u64>,
    #[serde(deserialize_with = "whole")]
    pub value_size: Option<u64>,
    /// The variants, in the order in which the trials cycle through them.
    #[serde(deserialize_with = "list_or_null")]
    pub variants: Vec<String>,
}

/// One trial. Times are in ms since the fault.
#[derive(Clone, Debug)]
pub struct Trial {
    pub variant: String,
    /// Metric values, always finite. `None` if the trial has no value for the metric.
    pub metrics: BTreeMap<String, Option<f64>>,
    /// The sentinel recorder's non-numeric metrics, as JSON.
    pub other: BTreeMap<String, Box<RawValue>>,
    /// Details such as times per node and votes, as JSON. Their format depends on the scenario.
    pub detail: Option<Box<RawValue>>,
    /// The sentinel recorder's parameters for this trial, as JSON.
    pub params: Option<Box<RawValue>>,
    /// The sentinel recorder's own actions with their times, as JSON.
    pub marks: Option<Box<RawValue>>,
    /// Log lines as JSON, each `[ms, node, level, text]`.
    pub events: Option<Box<RawValue>>,
    /// The recorder's maximum scheduling delay in ms, which indicates how noisy its machine was.
    pub loop_lag_ms: Option<f64>,
}

impl Recording {
    /// Reads a recording from a file.
    ///
    /// # Errors
    /// If the file can't be read, is larger than [`MAX_BYTES`], isn't a valid recording or has no
    /// finished trials.
    pub fn read(path: &Path) -> Result<Recording, RecordingError> {
        let file = path.display().to_string();
        let bytes = read_bytes(path).map_err(|problem| problem.in_file(&file))?;
        Recording::from_bytes(&file, &bytes)
    }

    /// Parses the contents of a recording. `file` is the name for error messages.
    ///
    /// # Errors
    /// Same as [`Recording::read`].
    pub fn from_bytes(file: &str, bytes: &[u8]) -> Result<Recording, RecordingError> {
        let text = std::str::from_utf8(bytes)
            .map_err(|e| Unusable::NotText { offset: e.valid_up_to() }.in_file(file))?;
        Recording::from_text(file, text.strip_prefix('\u{feff}').unwrap_or(text))
    }

    /// Parses the JSON text of a recording. `file` is the name for error messages.
    ///
    /// # Errors
    /// Same as [`Recording::read`].
    pub fn from_text(file: &str, text: &str) -> Result<Recording, RecordingError> {
        parse::recording(file, text)
    }

    /// Returns the metrics of all trials.
    pub fn samples(&self) -> Samples {
        let mut samples = Samples::default();
        for trial in &self.trials {
            samples.push(&trial.variant, trial.metrics.iter().map(|(k, v)| (k.as_str(), *v)));
        }
        samples
    }

    /// Returns the variants that have trials, in order of first appearance.
    pub fn variants(&self) -> Vec<&str> {
        let mut seen = BTreeSet::new();
        self.trials
            .iter()
            .map(|t| t.variant.as_str())
            .filter(|variant| seen.insert(*variant))
            .collect()
    }

    /// Returns the recorder's median and maximum scheduling delay in ms, which indicate how noisy
    /// its machine was.
    pub fn loop_lag_ms(&self) -> Option<(f64, f64)> {
        let lags: Vec<f64> = self.trials.iter().filter_map(|t| t.loop_lag_ms).collect();
        let lags = lab::sorted(&lags);
        Some((lab::quantile(&lags, 0.5)?, lab::quantile(&lags, 1.0)?))
    }
}

fn read_bytes(path: &Path) -> Result<Vec<u8>, Unusable> {
    let file = open_input(path).map_err(Unusable::Unreadable)?;
    let meta = file.metadata().map_err(Unusable::Unreadable)?;
    if meta.is_dir() {
        return Err(Unusable::Directory);
    }
    if meta.len() > MAX_BYTES {
        return Err(Unusable::TooBig { bytes: meta.len() });
    }
    let mut bytes = Vec::new();
    file.take(MAX_BYTES + 1).read_to_end(&mut bytes).map_err(Unusable::Unreadable)?;
    if bytes.len() as u64 > MAX_BYTES {
        return Err(Unusable::Endless);
    }
    Ok(bytes)
}

#[cfg(test)]
mod tests {
    use super::*;
    use engine::base::Rng;

    const FOLDER: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../tests/fixtures/oracle");

    fn fixture(name: &str) -> Recording {
        Recording::read(&Path::new(FOLDER).join(name)).unwrap_or_else(|e| panic!("{e}"))
    }

    fn error(text: &str) -> String {
        Recording::from_text("r.json", text).expect_err(text).to_string()
    }

    #[test]
    fn reads_every_fixture() {
        for folder in [FOLDER.to_owned(), format!("{FOLDER}/sentinel")] {
            for entry in std::fs::read_dir(folder).unwrap() {
                let path = entry.unwrap().path();
                // events.json contains sequences of log lines, not trials.
                let trials = path.file_stem().is_some_and(|n| n != "events");
                if trials && path.extension().is_some_and(|e| e == "json") {
                    let r = Recording::read(&path).unwrap_or_else(|e| panic!("{e}"));
                    assert_eq!(r.redis_version, "7.0.15");
                    assert!(!r.scenario.is_empty());
                    assert!(r.trials.iter().all(|t| !t.metrics.is_empty()));
                }
            }
        }
    }

    #[test]
    fn derives_the_scheduling_delay_from_late_samples() {
        let (_, worst) = fixture("sentinel/R1_lag.json").loop_lag_ms().expect("it holds samples");
        assert!((200.0..300.0).contains(&worst), "{worst}");
    }

    #[test]
    fn knows_parameters_and_variants() {
        let r = fixture("S2_nt2000.json");
        let p = &r.params;
        assert_eq!(
            (p.node_timeout, p.masters, p.replicas, p.rate),
            (Some(2000), Some(3), Some(2), Some(200.0))
        );
        assert_eq!(
            (p.hold, p.lead, p.settle, p.validity_factor),
            (None, Some(200), Some(1500), None)
        );
        assert_eq!(p.variants, ["equal", "lag"]);
        assert_eq!(r.variants(), ["equal", "lag"]);
        assert_eq!((r.trials.len(), r.failed.len()), (30, 0));
        let t = &r.trials[0];
        assert!(t.detail.is_some() && t.loop_lag_ms.is_some() && r.loop_lag_ms().is_some());
        let s5 = fixture("S5_nt2000.json");
        // This metric is null in all ten trials.
        assert!(s5.samples().variants["nomajority"].metrics["fail_of_back_after_back"].is_empty());
        assert_eq!(fixture("S10_nt2000.json").params.keys_per_slot, Some(100));
    }

    #[test]
    fn keeps_sentinel_metrics_that_are_not_numbers() {
        let r = fixture("sentinel/R1_cut.json");
        assert_eq!(r.scenario, "R1cut");
        assert!(r.trials.iter().any(|t| t.other["outcome"].get() == "\"partial\""));
        assert!(r.trials[0].metrics["d_heal_to_in_sync"].is_some());
    }

    /// Our statistics must match the summary that the recorder wrote itself.
    #[test]
    fn matches_the_summary_of_the_recorder() {
        let text = std::fs::read_to_string(format!("{FOLDER}/S1_nt2000.json")).unwrap();
        let doc: serde_json::Value = serde_json::from_str(&text).unwrap();
        let ours = Recording::from_text("S1", &text).unwrap().samples();
        let theirs = doc["summary"]["kill"].as_object().unwrap();
        assert!(theirs.len() > 20);
        for (name, s) in theirs {
            let v = lab::sorted(&ours.variants["kill"].metrics[name]);
            assert_eq!(s["n"], v.len());
            for (field, q) in [("p10", 0.1), ("p50", 0.5), ("p90", 0.9), ("min", 0.0), ("max", 1.0)]
            {
                let got = lab::quantile(&v, q).unwrap();
                let want = s[field].as_f64().unwrap();
                assert!((got - want).abs() <= 0.0551, "{name} {field}: {got} {want}");
            }
        }
    }

    #[test]
    fn errors_show_the_place_and_the_fix() {
        let outline = "a recording is an object with `scenario`, `parameters` and `trials` \
                       (cluster) or `header` and `trials` (sentinel)";
        let number = "a metric is a number, or null if it did not happen";
        let cases = [
            ("", format!(": is empty; {outline}")),
            ("[1,2]", format!(": is a list, not a recording; {outline}")),
            (
                r#"{"a": 1}"#,
                format!(": is JSON, but not a recording: it has no `trials`; {outline}"),
            ),
            (
                r#"{"trials": []}"#,
                format!(
                    ": is JSON, but not a recording: it has neither `scenario` nor `header`; \
                     {outline}"
                ),
            ),
            (
                r#"{"scenario": "S1", "trials": []}"#,
                ": has no trials; a comparison needs at least one trial with metrics".into(),
            ),
            (
                r#"{"scenario": "S1", "trials": 7}"#,
                ":1:30: invalid type: integer `7`, expected a list of trials; a recording has a \
                 different type there (near `{\"scenario\": \"S1\", \"trials\": 7}`)"
                    .into(),
            ),
            (
                "{\"scenario\": \"S1\",\n \"trials\": [\n{\"metrics\": {\"won\": \"soon\"}}]}",
                format!(
                    ":3:27: metric `won` is a string: \"soon\"; {number} (near `{{\"metrics\": \
                     {{\"won\": \"soon\"}}}}]}}`)"
                ),
            ),
            (
                r#"{"scenario": "S1", "trials": [{"metrics": {"won": [1]}}]}"#,
                format!(
                    ":1:54: metric `won` is a list: [1]; {number} (near `, \"trials\": \
                     [{{\"metrics\": {{\"won\": [1]}}}}]}}`)"
                ),
            ),
            (
                r#"{"scenario": "S1", "trials": [{"metrics": {"won": NaN}}]}"#,
                ":1:51: expected value; JSON has no NaN or Infinity; use null for metrics that \
                 did not happen (near `S1\", \"trials\": [{\"metrics\": {\"won\": NaN}}]}`)"
                    .into(),
            ),
            (
                r#"{"scenario": "S1", "trials": [{"metrics": {"won": 1e999}}]}"#,
                format!(
                    ":1:56: metric `won` is out of range: 1e999; {number} (near `\"trials\": \
                     [{{\"metrics\": {{\"won\": 1e999}}}}]}}`)"
                ),
            ),
            (
                r#"{"scenario": "S1", "trials": [{"variant": "kill"}]}"#,
                ":1:50: trial 0 has neither `metrics` nor `error`; a trial is an object with \
                 `variant` and `metrics` (near `\"S1\", \"trials\": [{\"variant\": \"kill\"}]}`)"
                    .into(),
            ),
            (
                r#"{"scenario": "S1", "trials": [{"trial": 0, "error": "Timeout: no cluster"}]}"#,
                ": has no finished trial; all 1 failed, the first one with: Timeout: no cluster; \
                 a comparison needs at least one trial with metrics"
                    .into(),
            ),
            (
                r#"{"scenario": "S1", "parameters": {"node_timeout": -5}, "trials": []}"#,
                ":1:52: invalid type: integer `-5`, expected a non-negative integer or null; a \
                 recording has a different type there (near `1\", \"parameters\": \
                 {\"node_timeout\": -5}, \"trials\": []}`)"
                    .into(),
            ),
            (
                r#"{"scenario": "S1", "parameters": {"rate": "fast"}, "trials": []}"#,
                ":1:48: invalid type: string \"fast\", expected a number; a recording has a \
                 different type there (near `: \"S1\", \"parameters\": {\"rate\": \"fast\"}, \
                 \"trials\": []}`)"
                    .into(),
            ),
            (
                r#"{"scenario": "S1", "trials": [{"metrics": {"won": 12"#,
                ":1:52: EOF while parsing an object; the file is incomplete; was it still being \
                 written? (near `1\", \"trials\": [{\"metrics\": {\"won\": 12`)"
                    .into(),
            ),
            (
                "port 7000\n",
                ":1:1: expected value; from here on, it isn't valid JSON (near `port 7000`)".into(),
            ),
        ];
        let (got, want): (Vec<_>, Vec<_>) =
            cases.into_iter().map(|(text, want)| (error(text), format!("r.json{want}"))).unzip();
        assert_eq!(got, want);
        let binary =
            Recording::from_bytes("r.json", b"\x7fELF\x02\x01\xff\xfe").unwrap_err().to_string();
        assert_eq!(
            binary,
            "r.json: is not text: byte 6 is not UTF-8; a recording is JSON in UTF-8"
        );
    }

    #[test]
    fn the_help_does_not_depend_on_the_wrong_value_or_an_earlier_error() {
        let text = r#"{"scenario": "S1", "trials": [{"metrics": {"won": "a || b"}}]}"#;
        let wrong = Recording::from_text("r", text).unwrap_err();
        assert_eq!(wrong.what, r#"metric `won` is a string: "a || b""#);
        assert_eq!(wrong.help, "a metric is a number, or null if it did not happen");
        let next = Recording::from_text("r", "port 7000").unwrap_err();
        assert_eq!(next.help, "from here on, it isn't valid JSON");
    }

    #[test]
    fn counts_failed_trials_without_using_them() {
        let text = r#"{"scenario":"S1","trials":[{"trial":0,"error":"x: y"},{"trial":1,"metrics":{"won":1}}]}"#;
        let r = Recording::from_text("r", text).unwrap();
        assert_eq!((r.trials.len(), r.failed.as_slice()), (1, &["x: y".to_owned()][..]));
        assert_eq!(r.trials[0].variant, "default");
    }

    #[test]
    #[cfg_attr(windows, ignore = "needs Unix")]
    fn rejects_a_huge_file_without_reading_it() {
        let dir = tempfile::tempdir().unwrap();
        let path = dir.path().join("huge.json");
        std::fs::File::create(&path).unwrap().set_len(1 << 30).unwrap(); // sparse: takes no room
        let e = Recording::read(&path).unwrap_err();
        assert_eq!(
            (e.what.as_str(), e.help.as_str()),
            ("is too big for a recording (1024 MiB)", "the limit is 256 MiB")
        );
        assert!(Recording::read(dir.path()).unwrap_err().what.contains("directory"));
        assert!(
            Recording::read(&dir.path().join("none")).unwrap_err().what.contains("cannot be read")
        );
    }

    #[test]
    fn damaged_recordings_never_panic() {
        damage_and_read(10_000);
    }

    #[test]
    #[ignore = "slow: .ci/run fuzz"]
    fn a_million_damaged_recordings_never_panic() {
        damage_and_read(1_000_000);
    }

    fn damage_and_read(rounds: u32) {
        let whole = ["S5_nt2000.json", "S11_n6_nt2000.json", "sentinel/R1_cut.json"];
        // Remove the bulky parts, so that most random mutations hit something important.
        let bases: Vec<Vec<u8>> = whole
            .iter()
            .map(|name| {
                let text = std::fs::read_to_string(format!("{FOLDER}/{name}")).unwrap();
                let r: serde_json::Value = serde_json::from_str(&text).unwrap();
                let mut r = r.as_object().unwrap().clone();
                r.remove("summary");
                let trials = r["trials"].as_array_mut().unwrap();
                trials.truncate(2);
                for t in trials {
                    let t = t.as_object_mut().unwrap();
                    for big in ["detail", "notes", "events", "replica_log", "master_log"] {
                        t.remove(big);
                    }
                }
                serde_json::to_vec(&r).unwrap()
            })
            .collect();
        const TOKENS: &[&str] = &[
            "NaN",
            "null",
            "{",
            "}",
            "[",
            "]",
            "\"",
            ":",
            ",",
            "-",
            "1e999",
            "-0.0",
            "\u{0}",
            "\\u0000",
            "\\ud800",
            "true",
            "9999999999999999999999",
            "\"error\":1,",
            "\"metrics\":{},",
            "\"trials\":",
            "é",
            "[[[[[[[[[[[[[[",
            "\"header\":{},",
            "\"won\":[],",
        ];
        let mut rng = Rng::named(1, "damaged recordings");
        let mut readable = 0;
        for _ in 0..rounds {
            let mut bytes = bases[rng.below(3) as usize].clone();
            for _ in 0..=rng.below(3) {
                let at = rng.below(bytes.len() as u32) as usize;
                let end = (at + rng.below(40) as usize).min(bytes.len());
                match rng.below(6) {
                    0 => bytes[at] = rng.u32() as u8,
                    1 => {
                        bytes.drain(at..end);
                    }
                    2 => bytes.truncate(at.max(1)),
                    3 => {
                        let copy = bytes[at..end].to_vec();
                        let to = rng.below(bytes.len() as u32) as usize;
                        bytes.splice(to..to, copy);
                    }
                    4 => {
                        let token = TOKENS[rng.below(TOKENS.len() as u32) as usize];
                        bytes.splice(at..at, token.bytes());
                    }
                    _ => {
                        let token = TOKENS[rng.below(TOKENS.len() as u32) as usize];
                        bytes.splice(at..end, token.bytes());
                    }
                }
                if bytes.is_empty() {
                    bytes.push(b'{');
                }
            }
            match Recording::from_bytes("damaged", &bytes) {
                Ok(r) => {
                    readable += 1;
                    assert!(!r.trials.is_empty());
                    assert!(
                        r.samples()
                            .variants
                            .values()
                            .flat_map(|v| v.metrics.values())
                            .flatten()
                            .all(|x| x.is_finite())
                    );
                    let _ = (r.loop_lag_ms(), r.variants());
                }
                Err(e) => {
                    let text = e.to_string();
                    assert!(text.len() < 2000 && !text.contains('\n'), "{text}");
                }
            }
        }
        assert!(readable > 0);
    }
}
