//! Picks the fields out of a text whose replies may lack their beginning, their end or their line
//! breaks. That is enough for clues, but never for a verdict.

use super::{Fields, Records, Witness, records};
use support::paste::Transcript;
use support::printable;

/// The fields of a sentinel's records that clues need, in the order of its replies.
const RECORD_FIELDS: [&str; 16] = [
    "name",
    "ip",
    "port",
    "flags",
    "last-ping-sent",
    "last-ok-ping-reply",
    "last-ping-reply",
    "last-hello-message",
    "master-link-down-time",
    "master-link-status",
    "master-host",
    "slave-priority",
    "slave-repl-offset",
    "num-slaves",
    "num-other-sentinels",
    "quorum",
];

/// Returns a witness for each reply.
pub(crate) fn skim(text: &str) -> Vec<Witness> {
    let transcript = Transcript::new(text);
    let mut witnesses = Vec::new();
    for exchange in transcript.exchanges() {
        let address = exchange.question.address;
        let entries = records_in(&records::words(&exchange.output));
        let numbered = entries.into_iter().map(|fields| (exchange.line, fields)).collect();
        let records = Records { numbered };
        witnesses.push(Witness { address: address.clone(), records, ..Witness::default() });
        let words = exchange.output.iter().flat_map(|(_, line)| line.split_ascii_whitespace());
        let words = words.map(|word| word.trim_matches(['*', '`']));
        for fields in split_at_repetitions(words.filter_map(|word| word.split_once(':'))) {
            witnesses.push(Witness { address: address.clone(), fields, ..Witness::default() });
        }
    }
    witnesses
}

fn records_in(lines: &[String]) -> Vec<Fields> {
    let words = lines.iter().flat_map(|line| line.split_ascii_whitespace());
    let words = Vec::from_iter(words.map(|word| word.trim_matches('"')));
    let mut pairs = Vec::new();
    for (at, &name) in words.iter().enumerate() {
        if RECORD_FIELDS.contains(&name)
            && let Some(&value) = words[at + 1..].iter().find(|word| !is_punctuation(word))
        {
            pairs.push((name, value));
        }
    }
    split_at_repetitions(pairs.into_iter())
}

/// Returns whether a word is the arrow of a map, or the number of an item.
fn is_punctuation(word: &str) -> bool {
    word == "=>" || word.ends_with(')')
}

/// Begins a new reply whenever a name comes again.
fn split_at_repetitions<'a>(pairs: impl Iterator<Item = (&'a str, &'a str)>) -> Vec<Fields> {
    let mut all = Vec::new();
    let mut fields = Fields::new();
    for (name, value) in pairs {
        if fields.contains_key(name) && name != "module" {
            all.push(std::mem::take(&mut fields));
        }
        fields.insert(name.into(), printable(value).to_string());
    }
    all.push(fields);
    all
}
