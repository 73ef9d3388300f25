//! Converts `[data]` and the `throughput` of clients: sizes that are declared, and never stored.

use std::ops::RangeInclusive;

use serde_spanned::Spanned;

use super::clients::{DEFAULT_RATE, PERMILLE};
use super::{Lower, span};
use crate::schema::{self, Size, Time};
use engine::base::{Dur, tr};
use engine::params::Declared;
use engine::redis::machine::Machine;
use engine::redis::tools::clients::{AppSpec, workload::Load};
use support::bytes;

/// Maximum declared size of one server's data, in bytes.
pub const MAX_DECLARED_BYTES: u64 = 1 << 40;
/// Maximum size in bytes that one write may stand for. Larger ones would make the stream lumpy.
pub const MAX_DECLARED_WRITE: u64 = 1 << 20;
/// The rates that can be set, in bytes per second.
const RATES: RangeInclusive<u64> = 1 << 10..=100 << 30;
/// The size of a key with its value, unless `keys` says otherwise.
const BYTES_PER_KEY: u64 = 1 << 10;
/// A smaller `size` without a unit was probably meant to have one.
const SMALLEST_PLAUSIBLE_BYTES: u64 = 100_000;

impl Lower {
    /// Declares the data of all nodes, and returns the machine that handles it.
    pub(super) fn declare_data(&mut self, data: &Option<Spanned<schema::Data>>) -> Machine {
        let mut machine = Machine::default();
        let Some(data) = data.as_ref().map(Spanned::get_ref) else { return machine };
        let size = self.size(&data.size, 0..=MAX_DECLARED_BYTES, "size").unwrap_or(0);
        self.note_missing_unit(data, size);
        let keys = self.number(&data.keys, 1..=4_000_000_000, "keys");
        if let (Some(keys), None) = (&data.keys, &data.size) {
            self.report_missing_key(keys.span(), "size = \"20gb\"");
        }
        let keys = keys.map_or(size.div_ceil(BYTES_PER_KEY), |keys| keys as u64);
        let declared = Declared {
            keys: keys.min(size),
            bytes: size,
            dump_rate: self.size(&data.dump_rate, RATES, "dump-rate"),
            load_rate: self.size(&data.load_rate, RATES, "load-rate"),
            ..Declared::NOTHING
        };
        self.declared = Some(declared);
        if let Some(rate) = self.size(&data.transfer_rate, RATES, "transfer-rate") {
            machine.copy_rate = rate;
        }
        if let Some(fork) = &data.fork_per_gb {
            machine.fork_per_gb = self.fork_time(fork);
        }
        machine
    }

    fn note_missing_unit(&mut self, data: &schema::Data, size: u64) {
        let written = span(&data.size).and_then(|place| self.input.source.text.get(place));
        let is_plain_number = written.is_some_and(|text| !text.contains(char::is_alphabetic));
        if is_plain_number && (1..SMALLEST_PLAUSIBLE_BYTES).contains(&size) {
            self.notes.push(tr!(
                "`size` in [data] has no unit, so it is {size} bytes. For more, write \"{size}mb\" \
                 or \"{size}gb\"",
                "[data] 中的 `size` 没有单位，表示 {size} 字节。如果想要更大，请写成 \"{size}mb\" \
                 或 \"{size}gb\""
            ));
        }
    }

    fn fork_time(&mut self, given: &Spanned<Time>) -> Dur {
        let Time(time) = *given.get_ref();
        if time > Dur::secs(10) {
            let message = tr!("`fork-per-gb` must be at most 10 s", "`fork-per-gb` 最长为 10 秒");
            self.report(given.span(), message, None);
        }
        time
    }

    /// Sets the `throughput` of an application.
    pub(super) fn declare_throughput(&mut self, client: &schema::Client, app: &mut AppSpec) {
        let Some(place) = span(&client.throughput) else { return };
        app.throughput = self.size(&client.throughput, RATES, "throughput");
        if matches!(app.load, Load::Closed { .. }) {
            self.report_conflict(place, "throughput", "workers");
        } else if app.reads == PERMILLE {
            self.report_conflict(place, "throughput", "reads = 100");
        } else if let Some(size) =
            app.declared_write_size().filter(|&size| size > MAX_DECLARED_WRITE)
        {
            let rate = client.rate.as_ref().map_or(DEFAULT_RATE, |rate| *rate.get_ref() as u64);
            let enough = (rate * size).div_ceil(MAX_DECLARED_WRITE);
            let message = tr!(
                "each write would stand for {}, but the limit is {}",
                "每次写入将代表 {}，但上限是 {}",
                bytes(size),
                bytes(MAX_DECLARED_WRITE)
            );
            self.report(
                place,
                message,
                tr!("set `rate = {enough}` or more", "请把 `rate` 设为 {enough} 或更高"),
            );
        }
    }

    fn size(
        &mut self,
        size: &Option<Spanned<Size>>,
        range: RangeInclusive<u64>,
        key: &str,
    ) -> Option<u64> {
        let size = size.as_ref()?;
        let Size(value) = *size.get_ref();
        if range.contains(&value) {
            return Some(value);
        }
        let least = bytes(*range.start());
        let most = bytes(*range.end());
        let message = tr!(
            "`{key}` must be between {least} and {most}",
            "`{key}` 必须在 {least} 到 {most} 之间"
        );
        self.reject(size.span(), message, None)
    }
}
