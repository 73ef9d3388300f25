//! Slot functions beside those of other crates.
//!
//! `cargo bench` measures them with criterion, and `cargo bench -- NAME` only some of them.
//! `cargo bench -- table` prints the table of the book instead. There the functions take turns, so
//! that a noisy machine distorts their ratios less.

#![allow(clippy::disallowed_types, clippy::disallowed_methods)] // it measures real time

// The keys and the stopwatch of `slotscope bench`.
#[allow(dead_code)]
#[path = "../../src/keys/bench/timing.rs"]
mod timing;
#[allow(dead_code)]
#[path = "../../src/keys/bench/workload.rs"]
mod workload;

use std::time::Duration;

use criterion::{Criterion, Throughput};
use memchr::memchr;

use timing::{Contender, Effort, first_disagreement, time};
use workload::{Workload, workloads};

static CRC: crc::Crc<u16, crc::Table<16>> =
    crc::Crc::<u16, crc::Table<16>>::new(&crc::CRC_16_XMODEM);

/// Returns the hashed part of a key. The other crates get the fastest search that there is.
fn tag(key: &[u8]) -> &[u8] {
    let Some(open) = memchr(b'{', key) else { return key };
    match memchr(b'}', &key[open + 1..]) {
        Some(len) if len > 0 => &key[open + 1..open + 1 + len],
        _ => key,
    }
}

#[derive(Default)]
struct Lineup {
    slots: Vec<Contender<'static>>,
    /// These hash the whole key, and so compute no slot.
    checksums: Vec<Contender<'static>>,
}

impl Lineup {
    fn new() -> Lineup {
        let mut all = Lineup::default();
        all.slots.push(Contender::single("key_slot", slot::key_slot));
        all.slots.push(Contender::batch("key_slots", |keys, out| {
            slot::key_slots(keys, out);
        }));
        all.slots.push(Contender::single("kevy-hash, own search", kevy_hash::key_hash_slot));
        all.add_crate("kevy-hash", kevy_hash::crc16);
        all.add_crate("crc", |bytes| CRC.checksum(bytes));
        all.add_crate("crc-fast", |bytes| {
            crc_fast::checksum(crc_fast::CrcAlgorithm::Crc16Xmodem, bytes) as u16
        });
        all.add_crate("crc16", crc16::State::<crc16::XMODEM>::calculate);
        all
    }

    fn add_crate(&mut self, name: &str, crc: impl Fn(&[u8]) -> u16 + Copy + 'static) {
        self.slots.push(Contender::single(name, move |key| crc(tag(key)) % slot::SLOTS));
        self.checksums.push(Contender::single(&format!("{name}, CRC alone"), crc));
    }
}

fn main() {
    let workloads = workloads();
    let Lineup { slots: mut all, checksums } = Lineup::new();
    for workload in &workloads {
        assert_eq!(first_disagreement(workload, &mut all), None, "{}", workload.name);
    }
    all.extend(checksums);
    if std::env::args().any(|word| word == "table") {
        print_table(&workloads, &mut all);
    } else {
        run_criterion(&workloads, &mut all);
    }
}

fn run_criterion(workloads: &[Workload], all: &mut [Contender<'_>]) {
    let mut criterion = Criterion::default()
        .sample_size(10)
        .warm_up_time(Duration::from_millis(50))
        .measurement_time(Duration::from_millis(200))
        .nresamples(10_000)
        .configure_from_args();
    for workload in workloads {
        let mut out = vec![0; workload.len()];
        let mut group = criterion.benchmark_group(&workload.name);
        group.throughput(Throughput::Elements(workload.len() as u64));
        for contender in all.iter_mut() {
            let name = contender.name.clone();
            group.bench_function(name, |timer| timer.iter(|| contender.run(workload, &mut out)));
        }
        group.finish();
    }
    criterion.final_summary();
}

/// Prints the nanoseconds per key as Markdown.
fn print_table(workloads: &[Workload], all: &mut [Contender<'_>]) {
    let mut header = "| function |".to_string();
    let mut rows = Vec::from_iter(all.iter().map(|contender| format!("| {} |", contender.name)));
    for workload in workloads {
        header += &format!(" {} |", workload.name);
        for (row, result) in rows.iter_mut().zip(time(workload, all, Effort::normal(workload))) {
            *row += &format!(" {:.1} |", result.measured.ns_per_key);
        }
    }
    println!("{header}\n| --- |{}\n{}", " ---: |".repeat(workloads.len()), rows.join("\n"));
}
