//! The JSON formats of the two recorders.

use std::{collections::BTreeMap, fmt};

use serde::de::{self, Deserialize, Deserializer, IgnoredAny, MapAccess, Visitor};
use serde_json::value::RawValue;

use super::error::{RecordingError, Unusable, escape, reject};
use super::{Params, Recording, Trial};
use engine::base::{Localized, localized, tr};
use engine::redis::release::Release;

pub(super) fn recording(file: &str, text: &str) -> Result<Recording, RecordingError> {
    let json = |e: serde_json::Error| RecordingError::json(file, text, &e);
    if text.trim().is_empty() {
        return Err(Unusable::Empty.in_file(file));
    }
    if text.trim_start().starts_with('[') {
        return Err(Unusable::List.in_file(file));
    }
    let probe: Probe = serde_json::from_str(text).map_err(json)?;
    let recording = if probe.trials.is_none() {
        Err(Unusable::NoTrialsField)
    } else if probe.header.is_some() {
        let doc: Document<ANY> = serde_json::from_str(text).map_err(json)?;
        assemble(doc.header.unwrap_or_default(), Params::default(), doc.trials.0)
    } else if probe.scenario.is_some() {
        let doc: Document<NUMBERS> = serde_json::from_str(text).map_err(json)?;
        let header =
            Header { scenario: doc.scenario, redis: doc.redis_version, server: doc.server };
        assemble(header, doc.parameters.unwrap_or_default(), doc.trials.0)
    } else {
        Err(Unusable::NoScenarioField)
    };
    recording.map_err(|problem| problem.in_file(file))
}

fn assemble(
    header: Header,
    params: Params,
    TrialOutcomes { finished, failed }: TrialOutcomes,
) -> Result<Recording, Unusable> {
    if finished.is_empty() {
        return Err(match failed.first() {
            None => Unusable::NoTrials,
            Some(error) => Unusable::AllFailed { total: failed.len(), first_error: error.clone() },
        });
    }
    let redis_version = header.redis.unwrap_or_default().trim_start_matches("v=").to_owned();
    Ok(Recording {
        scenario: header.scenario.unwrap_or_default(),
        release: Release::of(header.server.as_deref(), &redis_version),
        redis_version,
        params,
        trials: finished,
        failed,
    })
}

/// Probes which top-level fields a file has, to detect its format.
#[derive(serde::Deserialize)]
struct Probe {
    header: Option<IgnoredAny>,
    scenario: Option<IgnoredAny>,
    trials: Option<IgnoredAny>,
}

/// Values of the const parameter `STRICT`. With `NUMBERS`, metrics must be numbers or null. With
/// `ANY`, all JSON types are allowed. The check is part of deserialising, because only errors from
/// there get a line and a column.
const NUMBERS: bool = true;
const ANY: bool = false;

#[derive(serde::Deserialize)]
struct Document<const STRICT: bool> {
    header: Option<Header>,
    scenario: Option<String>,
    redis_version: Option<String>,
    server: Option<String>,
    parameters: Option<Params>,
    trials: Items<STRICT>,
}

#[derive(Default, serde::Deserialize)]
struct Header {
    scenario: Option<String>,
    redis: Option<String>,
    server: Option<String>,
}

/// Reads a non-negative integer or null. Accepts `200.0` as 200.
pub(super) fn whole<'de, D: Deserializer<'de>>(d: D) -> Result<Option<u64>, D::Error> {
    struct Number;
    impl Visitor<'_> for Number {
        type Value = Option<u64>;
        fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
            f.write_str("a non-negative integer or null")
        }
        fn visit_u64<E>(self, v: u64) -> Result<Option<u64>, E> {
            Ok(Some(v))
        }
        fn visit_f64<E: de::Error>(self, v: f64) -> Result<Option<u64>, E> {
            if (0.0..9e15).contains(&v) && v.fract() == 0.0 {
                Ok(Some(v as u64))
            } else {
                Err(E::invalid_value(de::Unexpected::Float(v), &self))
            }
        }
        fn visit_unit<E>(self) -> Result<Option<u64>, E> {
            Ok(None)
        }
    }
    d.deserialize_any(Number)
}

/// Deserialises a list, treating null as an empty list.
pub(super) fn list_or_null<'de, D: Deserializer<'de>>(d: D) -> Result<Vec<String>, D::Error> {
    Ok(Option::deserialize(d)?.unwrap_or_default())
}

#[derive(serde::Deserialize)]
struct RawTrial<const STRICT: bool> {
    variant: Option<String>,
    metrics: Option<Metrics<STRICT>>,
    detail: Option<Box<RawValue>>,
    params: Option<Box<RawValue>>,
    marks_ms: Option<Box<RawValue>>,
    events: Option<Box<RawValue>>,
    loop_lag_ms: Option<f64>,
    /// Samples taken at regular intervals. Each row starts with its timestamp.
    rows: Option<Box<RawValue>>,
    error: Option<Box<RawValue>>,
}

/// Returns the difference between the longest and the median interval between samples.
fn sampling_delay(rows: &RawValue) -> Option<f64> {
    let rows: Vec<Vec<Option<f64>>> = serde_json::from_str(rows.get()).ok()?;
    let times: Vec<f64> = rows.iter().filter_map(|row| *row.first()?).collect();
    let gaps = lab::sorted(&times.windows(2).map(|pair| pair[1] - pair[0]).collect::<Vec<_>>());
    Some(lab::quantile(&gaps, 1.0)? - lab::quantile(&gaps, 0.5)?)
}

#[derive(Default)]
struct TrialOutcomes {
    finished: Vec<Trial>,
    /// The recorder's error for each trial that it could not finish.
    failed: Vec<String>,
}

/// The list of trials in a file.
struct Items<const STRICT: bool>(TrialOutcomes);

impl<'de, const STRICT: bool> Deserialize<'de> for Items<STRICT> {
    fn deserialize<D: Deserializer<'de>>(d: D) -> Result<Self, D::Error> {
        struct List<const STRICT: bool>;
        impl<'de, const STRICT: bool> Visitor<'de> for List<STRICT> {
            type Value = Items<STRICT>;
            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("a list of trials")
            }
            fn visit_seq<A: de::SeqAccess<'de>>(
                self,
                mut seq: A,
            ) -> Result<Items<STRICT>, A::Error> {
                let mut outcomes = TrialOutcomes::default();
                while let Some(raw) = seq.next_element::<RawTrial<STRICT>>()? {
                    let index = outcomes.finished.len() + outcomes.failed.len();
                    match &raw.error {
                        Some(why) => outcomes.failed.push(escape(&plain_text(why))),
                        None => outcomes.finished.push(raw.into_trial(index)?),
                    }
                }
                Ok(Items(outcomes))
            }
        }
        d.deserialize_seq(List::<STRICT>)
    }
}

impl<const STRICT: bool> RawTrial<STRICT> {
    fn into_trial<E: de::Error>(self, index: usize) -> Result<Trial, E> {
        let Some(metrics) = self.metrics else {
            let problem = tr!(
                "trial {index} has neither `metrics` nor `error`",
                "第 {index} 次试验既没有 `metrics` 也没有 `error`"
            );
            let help = localized(
                "a trial is an object with `variant` and `metrics`",
                "每次试验是一个包含 `variant` 和 `metrics` 的对象",
            );
            return Err(reject(&problem, help));
        };
        Ok(Trial {
            variant: self.variant.unwrap_or_else(|| "default".to_owned()),
            metrics: metrics.numbers,
            other: metrics.other,
            detail: self.detail,
            params: self.params,
            marks: self.marks_ms,
            events: self.events,
            loop_lag_ms: self.loop_lag_ms.or_else(|| sampling_delay(self.rows.as_deref()?)),
        })
    }
}

/// Returns the contents of a JSON string, or the raw JSON text of any other value.
fn plain_text(value: &RawValue) -> String {
    serde_json::from_str(value.get()).unwrap_or_else(|_| value.get().into())
}

struct Metrics<const STRICT: bool> {
    numbers: BTreeMap<String, Option<f64>>,
    other: BTreeMap<String, Box<RawValue>>,
}

impl<const STRICT: bool> Metrics<STRICT> {
    /// Adds a metric. The first byte of a JSON value tells its type.
    fn insert<E: de::Error>(&mut self, name: String, value: Box<RawValue>) -> Result<(), E> {
        match value.get().bytes().next() {
            Some(b'-' | b'0'..=b'9') => {
                let Some(number) = value.get().parse().ok().filter(|n: &f64| n.is_finite()) else {
                    return Err(wrong_metric(&name, localized("out of range", "超出范围"), &value));
                };
                self.numbers.insert(name, Some(number));
            }
            Some(b'n') => {
                self.numbers.insert(name, None);
            }
            first if STRICT => return Err(wrong_metric(&name, type_name(first), &value)),
            _ => {
                self.other.insert(name, value);
            }
        }
        Ok(())
    }
}

impl<'de, const STRICT: bool> Deserialize<'de> for Metrics<STRICT> {
    fn deserialize<D: Deserializer<'de>>(d: D) -> Result<Self, D::Error> {
        struct Map<const STRICT: bool>;
        impl<'de, const STRICT: bool> Visitor<'de> for Map<STRICT> {
            type Value = Metrics<STRICT>;
            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("an object of metrics: name to number or null")
            }
            fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Self::Value, A::Error> {
                let mut all = Metrics { numbers: BTreeMap::new(), other: BTreeMap::new() };
                while let Some(name) = map.next_key::<String>()? {
                    all.insert::<A::Error>(name, map.next_value()?)?;
                }
                Ok(all)
            }
        }
        d.deserialize_map(Map::<STRICT>)
    }
}

fn wrong_metric<E: de::Error>(name: &str, what: Localized, value: &RawValue) -> E {
    let shown: String = value.get().chars().take(40).collect();
    let name = escape(name);
    let problem = tr!("metric `{name}` is {what}: {shown}", "指标 `{name}` {what}：{shown}");
    let help = localized(
        "a metric is a number, or null if it did not happen",
        "指标应当是数字，没有发生时为 null",
    );
    reject(&problem, help)
}

fn type_name(first: Option<u8>) -> Localized {
    match first {
        Some(b'"') => localized("a string", "是字符串"),
        Some(b'{') => localized("an object", "是对象"),
        Some(b'[') => localized("a list", "是列表"),
        Some(b't' | b'f') => localized("true or false", "是布尔值"),
        _ => localized("not a number", "不是数字"),
    }
}
