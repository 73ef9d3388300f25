//! The log lines of a simulated trial, filtered the same way the recorder filters them.

use std::collections::BTreeMap;

use engine::trace::{
    HostId, LogLevel,
    log::{self, LogLine},
};
use engine::world::World;
use lab::round1;
use operate::Line;
use support::Order as _;

/// Lines that contain any of these strings are dropped.
const NOISE: [&str; 6] = [
    "oO0OoO",
    "Redis version=",
    "Configuration loaded",
    "monotonic clock",
    "Running mode=",
    "WARNING",
];
/// A log line that is left out because it is frequent and says nothing about the failover.
const QUIET: &str = "Sentinel new configuration saved on disk";
/// Maximum number of repeats to keep of a data node's log line. Lines that differ only in their
/// numbers count as repeats.
const REPEATS: u32 = 3;

/// Returns the log lines of all nodes since `t0` (wall-clock ms), sorted by time.
pub fn events(w: &World, t0: f64) -> Vec<Line> {
    let names = sentinel_names(w);
    let mut by_host: BTreeMap<HostId, Vec<LogLine>> = BTreeMap::new();
    for (event, line) in log::all(&w.trace.events, &w.names) {
        by_host.entry(event.host).or_default().push(line);
    }
    let mut all = Vec::new();
    for host in w.node_hosts() {
        let node = &w.hosts[host].name;
        let mut lines = Vec::new();
        for LogLine { clock, level, text, .. } in by_host.remove(&host).unwrap_or_default() {
            let at = (clock / 1000) as f64;
            if at >= t0 - 1.0 && level != LogLevel::Debug && !is_noise(&text) {
                let text = without_user_address(with_short_ids(&text, &names));
                lines.push(Line { ms: round1(at - t0), node: node.clone(), level, text });
            }
        }
        lines.retain(|line| line.text != QUIET);
        // The recorder's sentinels are s1, s2 and so on.
        if !node.starts_with('s') {
            drop_repeats(&mut lines);
        }
        all.extend(lines);
    }
    all.order_by(|a, b| a.ms.total_cmp(&b.ms));
    all
}

/// Returns the name of each sentinel by its id.
fn sentinel_names(w: &World) -> BTreeMap<String, String> {
    let mut names = BTreeMap::new();
    for host in w.node_hosts() {
        // If the sentinel is stopped, read its id from disk.
        let saved = w.hosts[host].disk.sentinel_conf.as_ref().and_then(|conf| conf.myid.clone());
        if let Some(id) = w.sentinel(host).map(|sentinel| sentinel.myid.to_string()).or(saved) {
            names.insert(id, w.hosts[host].name.clone());
        }
    }
    names
}

fn is_noise(text: &str) -> bool {
    NOISE.iter().any(|noise| text.contains(noise))
}

fn drop_repeats(lines: &mut Vec<Line>) {
    let mut counts: BTreeMap<String, u32> = BTreeMap::new();
    lines.retain(|line| {
        let count = counts.entry(without_numbers(&line.text)).or_default();
        *count += 1;
        *count <= REPEATS
    });
}

/// Replaces the id of each sentinel with its name, and shortens any other id to eight digits plus
/// `~`.
fn with_short_ids(text: &str, names: &BTreeMap<String, String>) -> String {
    let mut words = Vec::new();
    for word in text.split(' ') {
        // The id may be embedded in a word, as in `(request <id>:<offset>).`
        let bare = word.trim_end_matches([',', '.', ')', ':']);
        words.push(match bare.split(':').find(|part| is_id(part)) {
            Some(id) => {
                let short = names.get(id).cloned().unwrap_or_else(|| format!("{}~", &id[..8]));
                word.replace(id, &short)
            }
            None => word.to_string(),
        });
    }
    words.join(" ")
}

fn is_id(text: &str) -> bool {
    text.len() == 40 && text.bytes().all(|byte| byte.is_ascii_hexdigit())
}

/// Shortens `(user request from '...')` to `(user request)`.
fn without_user_address(text: String) -> String {
    const END: &str = "')";
    match (text.find("(user request from '"), text.rfind(END)) {
        (Some(from), Some(to)) if from < to => {
            format!("{}(user request){}", &text[..from], &text[to + END.len()..])
        }
        _ => text,
    }
}

fn without_numbers(text: &str) -> String {
    let mut chars: Vec<char> = text.chars().collect();
    chars.dedup_by(|a, b| a.is_ascii_digit() && b.is_ascii_digit());
    chars.into_iter().map(|c| if c.is_ascii_digit() { 'N' } else { c }).collect()
}
