//! Reads replies to CLUSTER SLOT-STATS, which Valkey has since 8.0 and Redis since 8.2.

use std::collections::BTreeMap;
use std::io::Read;

use super::reply::{Item, items};
use super::{InputError, KeyCounts, Reading};
use crate::unit::Unit;
use engine::base::tr;
use slot::{Load, SLOTS, SlotSet, Tally};
use support::too_large;

/// All slots take about 5 MiB in the longest form.
pub const MAX_REPLY_BYTES: u64 = 32 << 20;
/// The first field of each slot.
const KEY_COUNT: &str = "key-count";

/// The figures of the slots that the replies list.
#[derive(Default)]
pub struct SlotStats(BTreeMap<u16, SlotFigures>);

/// All but the keys need `cluster-slot-stats-enabled`.
#[derive(Clone, Copy, Default)]
struct SlotFigures {
    keys: u64,
    memory: Option<u64>,
    cpu: Option<u64>,
    network: Option<u64>,
}

impl SlotFigures {
    fn add(&mut self, field: &str, value: u64) {
        match field {
            KEY_COUNT => self.keys = value,
            "memory-bytes" => self.memory = Some(value),
            "cpu-usec" => self.cpu = Some(value),
            "network-bytes-in" | "network-bytes-out" => {
                self.network = Some(self.network.unwrap_or(0) + value)
            }
            _ => {}
        }
    }

    fn get(self, unit: Unit) -> Option<u64> {
        match unit {
            Unit::Keys => Some(self.keys),
            Unit::Bytes => self.memory,
            Unit::Cpu => self.cpu,
            Unit::Network => self.network,
        }
    }
}

impl SlotStats {
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub fn slots(&self) -> SlotSet {
        self.0.keys().copied().collect()
    }

    /// Returns whether every slot has this figure.
    pub fn has(&self, unit: Unit) -> bool {
        self.0.values().all(|figures| figures.get(unit).is_some())
    }

    /// Returns the keys of each slot, and its figure in the place of their bytes.
    pub fn tally(&self, unit: Unit) -> Tally {
        let mut tally = Tally::default();
        for (&slot, figures) in &self.0 {
            tally.add(slot, Load { keys: figures.keys, bytes: figures.get(unit).unwrap_or(0) });
        }
        tally
    }

    /// Fails if both have the same slot.
    pub fn check_apart(&self, other: &SlotStats) -> Result<(), InputError> {
        match other.0.keys().find(|slot| self.0.contains_key(slot)) {
            Some(&slot) => Err(listed_twice(slot)),
            None => Ok(()),
        }
    }

    pub(super) fn merge(&mut self, other: SlotStats) {
        self.0.extend(other.0);
    }
}

pub(super) fn is_reply(sample: &[u8]) -> bool {
    let text = String::from_utf8_lossy(sample);
    text.contains(KEY_COUNT)
        && words(&items(&text)).windows(3).any(|it| slot_at_start(it).is_some())
}

pub(super) fn read(input: impl Read, reading: Reading<'_>) -> Result<KeyCounts, InputError> {
    if reading.wants_keys() {
        return Err(InputError::Other(tr!(
            "this is the output of CLUSTER SLOT-STATS, which names no keys; only `slot --keys` \
             reads it, without --format csv",
            "这是 CLUSTER SLOT-STATS 的输出，其中没有键名；只有不带 --format csv 的 `slot --keys` 能读取它"
        )));
    }
    let mut bytes = Vec::new();
    if input.take(MAX_REPLY_BYTES + 1).read_to_end(&mut bytes)? as u64 > MAX_REPLY_BYTES {
        return Err(InputError::Other(too_large(MAX_REPLY_BYTES)));
    }
    let slot_stats = parse(&words(&items(&String::from_utf8_lossy(&bytes))))?;
    Ok(KeyCounts { slot_stats, ..KeyCounts::default() })
}

/// Without a terminal, RESP3 has a field and its value in one line.
fn words(items: &[Item]) -> Vec<&str> {
    let is_noise =
        |c: char| c.is_whitespace() || matches!(c, '[' | ']' | '{' | '}' | ',' | ':' | '"');
    let words = items.iter().flat_map(|item| item.text.split(is_noise));
    words.filter(|word| !word.is_empty()).collect()
}

fn slot_at_start(words: &[&str]) -> Option<u16> {
    let [slot, KEY_COUNT, keys, ..] = words else { return None };
    figure(keys)?;
    slot.parse().ok().filter(|&slot| slot < SLOTS)
}

/// The limit keeps the sum of all slots from overflowing.
fn figure(word: &str) -> Option<u64> {
    word.parse().ok().filter(|&value| value < u64::MAX / (4 * u64::from(SLOTS)))
}

/// Skips what is between the slots, such as prompts.
fn parse(mut words: &[&str]) -> Result<SlotStats, InputError> {
    let mut stats = SlotStats::default();
    while let [first, rest @ ..] = words {
        let slot = slot_at_start(words);
        words = rest;
        if *first == KEY_COUNT {
            return Err(InputError::Other(tr!(
                "CLUSTER SLOT-STATS is damaged: a `key-count` lacks its slot or its value",
                "CLUSTER SLOT-STATS 的输出不完整：有一个 `key-count` 缺少槽号或数值"
            )));
        }
        let Some(slot) = slot else { continue };
        let mut figures = SlotFigures::default();
        while let [field, value, rest @ ..] = words
            && field.starts_with(char::is_alphabetic)
            && slot_at_start(&words[1..]).is_none()
            && let Some(value) = figure(value)
        {
            figures.add(field, value);
            words = rest;
        }
        if stats.0.insert(slot, figures).is_some() {
            return Err(listed_twice(slot));
        }
    }
    Ok(stats)
}

fn listed_twice(slot: u16) -> InputError {
    InputError::Other(tr!(
        "slot {slot} is listed twice; give one reply for each master, and none of replicas",
        "槽 {slot} 出现了两次；每个主节点只给一份响应，不要包含从节点的"
    ))
}
