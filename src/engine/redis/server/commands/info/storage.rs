//! INFO memory, persistence and keyspace.

use super::super::{Cx, Server};
use super::{InfoText, InfoValue};
use crate::base::release::VALKEY_9_0;
use crate::redis::repl::master::Job;
use crate::redis::server::persist::{Child, Loading};

/// A byte count in human-readable form, such as `1.50K`. redis: server.c bytesToHuman @7.0.15
struct HumanBytes(u64);

impl InfoValue for HumanBytes {
    fn show(&self, out: &mut String) {
        let units = [(40, "T"), (30, "G"), (20, "M"), (10, "K")];
        let Some((shift, letter)) = units.into_iter().find(|(shift, _)| self.0 >= 1 << shift)
        else {
            self.0.show(out);
            out.push('B');
            return;
        };
        let hundredths = ((u128::from(self.0) * 100 + (1 << (shift - 1))) >> shift) as u64;
        write_hundredths(hundredths, out);
        out.push_str(letter);
    }
}

/// Writes `hundredths / 100` with two decimal places.
fn write_hundredths(hundredths: u64, out: &mut String) {
    (hundredths / 100).show(out);
    out.push_str(if hundredths % 100 < 10 { ".0" } else { "." });
    (hundredths % 100).show(out);
}

/// redis: genRedisInfoString @7.0.15
/// deviates: counts only keys, values and the backlog, without the allocator's overhead.
pub fn memory(server: &Server, _: &Cx<'_>, out: &mut InfoText) {
    let (_, data) = server.db.keys_and_bytes();
    let backlog = server.backlog_memory();
    out.put("used_memory", server.used_memory());
    out.put("used_memory_human", HumanBytes(server.used_memory()));
    out.put("used_memory_overhead", backlog);
    out.put("used_memory_dataset", data);
    out.put("maxmemory", server.conf.maxmemory);
    out.put("maxmemory_human", HumanBytes(server.conf.maxmemory));
    out.put("maxmemory_policy", server.conf.maxmemory_policy.as_str());
    out.put("mem_replication_backlog", backlog);
}

/// redis: genRedisInfoString @7.0.15
/// deviates: a child reports its progress only at the end, and file sizes are calculated from the
/// data. Commands loaded from the AOF do not count as changes since the last save. All keys of the
/// AOF count as loaded, not only the keys in its base file.
pub fn persistence(server: &Server, cx: &Cx<'_>, out: &mut InfoText) {
    let persist = &server.persist;
    let child = persist.child.as_ref();
    let cow = child.map_or(0, |child| server.cow_bytes(child));
    out.put_all([
        ("loading", u64::from(server.loading)),
        ("async_loading", u64::from(server.is_loading_async())),
        ("current_cow_peak", cow),
        ("current_cow_size", cow),
        ("current_cow_size_age", 0),
    ]);
    out.put("current_fork_perc", "0.00");
    out.put_all([
        ("current_save_keys_processed", 0),
        ("current_save_keys_total", child.map_or(0, |child| child.data.total_keys())),
    ]);
    write_rdb_fields(server, cx, out);
    write_aof_fields(server, cx, out);
    if let Some(loading) = &persist.loading {
        write_loading_fields(loading, cx.now.unix(), out);
    }
}

fn write_rdb_fields(server: &Server, cx: &Cx<'_>, out: &mut InfoText) {
    let persist = &server.persist;
    let dump = persist.child.as_ref().filter(|child| matches!(child.job, Job::Disk | Job::Sockets));
    out.put_all([
        ("rdb_changes_since_last_save", server.dirty),
        ("rdb_bgsave_in_progress", u64::from(dump.is_some())),
        ("rdb_last_save_time", server.last_save),
    ]);
    out.put("rdb_last_bgsave_status", status(persist.bgsave_ok));
    out.put("rdb_last_bgsave_time_sec", seconds(persist.last_bgsave_s));
    out.put("rdb_current_bgsave_time_sec", running_seconds(cx, dump));
    out.put("rdb_saves", server.stats.rdb_saves);
    if cx.rules.texts.counts_failed_saves {
        out.put("rdb_saves_consecutive_failures", persist.failed_bgsaves);
    }
    out.put_all([
        ("rdb_last_cow_size", persist.rdb_cow),
        ("rdb_last_load_keys_expired", server.keys_expired_on_load),
        ("rdb_last_load_keys_loaded", server.keys_loaded),
    ]);
}

fn write_aof_fields(server: &Server, cx: &Cx<'_>, out: &mut InfoText) {
    let aof = &server.persist.aof;
    let rewrite = server.persist.child.as_ref().filter(|child| child.job == Job::Aof);
    out.put_all([
        ("aof_enabled", u64::from(aof.enabled)),
        ("aof_rewrite_in_progress", u64::from(rewrite.is_some())),
        ("aof_rewrite_scheduled", u64::from(aof.rewrite.is_scheduled)),
    ]);
    out.put("aof_last_rewrite_time_sec", seconds(aof.rewrite.last_seconds));
    out.put("aof_current_rewrite_time_sec", running_seconds(cx, rewrite));
    out.put("aof_last_bgrewrite_status", status(aof.rewrite.last_ok));
    out.put_all([
        ("aof_rewrites", aof.rewrite.count),
        ("aof_rewrites_consecutive_failures", aof.rewrite.failures),
    ]);
    out.put("aof_last_write_status", status(aof.write_ok));
    out.put_all([
        ("aof_last_cow_size", aof.rewrite.cow_bytes),
        ("module_fork_in_progress", 0),
        ("module_fork_last_cow_size", 0),
    ]);
    if cx.release().includes(VALKEY_9_0) {
        let copies = server.persist.job() == Some(Job::Slots);
        out.put("slot_migration_fork_in_progress", u8::from(copies));
    }
    if aof.enabled {
        out.put_all([
            ("aof_current_size", aof.bytes),
            ("aof_base_size", aof.base_size),
            ("aof_pending_rewrite", u64::from(aof.rewrite.is_scheduled)),
            ("aof_buffer_length", aof.buffered_bytes),
            ("aof_pending_bio_fsync", u64::from(aof.syncing.is_some())),
            ("aof_delayed_fsync", aof.delayed_fsyncs),
        ]);
    }
}

fn write_loading_fields(loading: &Loading, now: u64, out: &mut InfoText) {
    let read = loading.bytes_read();
    let total = loading.bytes;
    out.put_all([
        ("loading_start_time", loading.since),
        ("loading_total_bytes", total),
        ("loading_rdb_used_mem", 0),
        ("loading_loaded_bytes", read),
    ]);
    out.put("loading_loaded_perc", percentage(read, total));
    let passed = now.saturating_sub(loading.since);
    let eta = (passed * total.saturating_sub(read)).checked_div(read).unwrap_or(1);
    out.put("loading_eta_seconds", eta);
}

fn status(is_ok: bool) -> &'static str {
    if is_ok { "ok" } else { "err" }
}

/// INFO shows a missing duration as -1.
fn seconds(time: Option<u64>) -> i64 {
    time.map_or(-1, |time| time as i64)
}

fn running_seconds(cx: &Cx<'_>, child: Option<&Child>) -> i64 {
    seconds(child.map(|child| cx.now.unix().saturating_sub(child.since)))
}

/// Formats `part / whole` as a percentage with two decimal places.
pub(super) fn percentage(part: u64, whole: u64) -> String {
    let mut text = String::new();
    write_hundredths(
        (u128::from(part) * 20_000 / u128::from(whole.max(1))).div_ceil(2) as u64,
        &mut text,
    );
    text
}

/// redis: genRedisInfoString @7.0.15
/// deviates: the average TTL is exact; Redis samples it in the expire cycle.
pub fn keyspace(server: &Server, cx: &Cx<'_>, out: &mut InfoText) {
    for (number, db) in server.db.non_empty() {
        // Redis counts keys that are being imported. Valkey does not.
        let (keys, expires) = if cx.release().valkey {
            server.visible_keys(db)
        } else {
            (db.len(), db.expires_len())
        };
        if keys == 0 {
            continue;
        }
        let ttl = db.mean_ttl(cx.now.ms());
        let suffix = cx.rules.texts.keyspace_suffix;
        let counts = format!("keys={keys},expires={expires},avg_ttl={ttl}{suffix}");
        out.put(&format!("db{number}"), counts);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bytes_for_people() {
        let cases = [
            (0, "0B"),
            (1023, "1023B"),
            (1024, "1.00K"),
            (1536, "1.50K"),
            (1_048_575, "1024.00K"),
            (1 << 20, "1.00M"),
            (5 << 30, "5.00G"),
            (3 << 40, "3.00T"),
        ];
        for (bytes, text) in cases {
            let mut shown = String::new();
            HumanBytes(bytes).show(&mut shown);
            assert_eq!(shown, text);
        }
    }
}
