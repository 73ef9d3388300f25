//! Limits on what all clients and steps of a scenario ask for together. Each number has a range of
//! its own, but their products can still exceed any machine's memory.

use super::{Lower, MAX_CLIENTS, clients::CLIENTS, too_many};
use crate::base::{Dur, tr};
use crate::files::size;
use crate::redis::tools::clients::{AppSpec, ClientSpec, workload::Load};
use crate::world::plan::Action;

/// Maximum number of workers of all clients together.
pub(crate) const MAX_WORKERS: u64 = 1_000_000;
/// Maximum size in bytes of the data that a scenario writes.
pub(crate) const MAX_DATA_BYTES: u64 = 4 << 30;
/// The size of a key without its value, in bytes.
const KEY_BYTES: u64 = 100;

impl Lower {
    /// Checks the totals of a run that lasts until `end`. Errors point at `place`.
    pub(super) fn check_size(&mut self, end: Dur, place: std::ops::Range<usize>) {
        let mut workers = 0;
        let mut bytes = 0;
        for client in &self.clients {
            let ClientSpec::App(app) = &client.spec else { continue };
            if let Load::Closed { workers: more, .. } = app.load {
                workers += u64::from(more);
            }
            bytes += keys_written(app, end) * (KEY_BYTES + u64::from(app.value_size));
        }
        for step in &self.steps {
            bytes = bytes.saturating_add(populated_bytes(&step.action).unwrap_or(0));
        }
        if self.clients.len() > MAX_CLIENTS && self.problems.is_empty() {
            self.report(place.clone(), too_many(CLIENTS, MAX_CLIENTS), "");
        }
        if workers > MAX_WORKERS {
            let message = tr!(
                "the clients have {workers} workers, more than {MAX_WORKERS}",
                "客户端共有 {workers} 个 worker，超过了上限 {MAX_WORKERS}"
            );
            self.report(
                place.clone(),
                message,
                tr!("lower `workers` or `count`", "请调低 `workers` 或 `count`"),
            );
        }
        if bytes > MAX_DATA_BYTES {
            let most = size(MAX_DATA_BYTES);
            let message = tr!(
                "the scenario would write more than {most} of data",
                "这个场景要写入的数据超过 {most}"
            );
            let help = tr!(
                "lower `keys`, `value-size` or `count`, or the numbers of DEBUG POPULATE",
                "请调低 `keys`、`value-size`、`count` 或 DEBUG POPULATE 的参数"
            );
            self.report(place, message, help);
        }
    }
}

/// Estimates how many different keys a client writes. The speed of workers is not known in advance,
/// so only their first commands count.
fn keys_written(app: &AppSpec, end: Dur) -> u64 {
    let commands = match app.load {
        Load::Open { interval, .. } => end.0 / interval.0.max(1),
        Load::Closed { workers, .. } => u64::from(workers),
    };
    let writes = commands.saturating_mul(u64::from(1000 - app.reads)) / 1000;
    writes.min(u64::from(app.keys.count))
}

/// Returns the size of the data if the action is `DEBUG POPULATE count [prefix [size]]`.
fn populated_bytes(action: &Action) -> Option<u64> {
    let [command, subcommand, count, rest @ ..] = action.request()? else { return None };
    if !command.eq_ignore_ascii_case("debug") || !subcommand.eq_ignore_ascii_case("populate") {
        return None;
    }
    let value_bytes: u64 = rest.get(1).map_or(Some(0), |word| word.parse().ok())?;
    Some(value_bytes.saturating_add(KEY_BYTES).saturating_mul(count.parse().ok()?))
}
