//! Limits on what all clients and steps of a scenario ask for together. Each number has a range of
//! its own, but their products can still exceed any machine's memory, or anybody's patience.

use serde_spanned::Spanned;

use super::clients::{CLIENTS, PERMILLE};
use super::{Lower, MAX_CLIENTS, errors::too_many};
use crate::schema;
use engine::base::halt::{KEY_BYTES, MAX_DATA_BYTES};
use engine::base::{Dur, tr};
use engine::check::recovery::{ATTEMPTS, MAX_RUN_DAYS, MAX_RUN_TIME, sync_time, time_limit};
use engine::redis::tools::clients::{AppSpec, ClientSpec, workload::Load};
use engine::world::plan::Step;
use engine::world::plan::{Action, Plan};
use engine::world::routine::{Extreme, Group, Routine, SEPARATOR, Selector};
use support::size;

/// Maximum number of workers of all clients together.
pub const MAX_WORKERS: u64 = 1_000_000;

/// How many servers a selector chooses, and among how many.
struct SelectionSize {
    at_once: usize,
    among: usize,
}

impl SelectionSize {
    fn all(count: usize) -> SelectionSize {
        SelectionSize { at_once: count, among: count }
    }
}

impl Lower {
    /// Checks the totals of a run that lasts until `end`.
    pub(super) fn check_size(&mut self, file: &schema::File, end: Dur) {
        let first_client = file.client.first().map(Spanned::span);
        let place = first_client.or(file.step.first().map(Spanned::span)).unwrap_or(0..0);
        if self.clients.len() > MAX_CLIENTS && self.problems.is_empty() {
            self.report(place.clone(), too_many(CLIENTS, MAX_CLIENTS), None);
        }
        let workers = self.worker_count();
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
        if self.bytes_written(end) > MAX_DATA_BYTES {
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

    fn apps(&self) -> impl Iterator<Item = &AppSpec> {
        self.clients.iter().filter_map(|client| match &client.spec {
            ClientSpec::App(app) => Some(&**app),
            _ => None,
        })
    }

    fn worker_count(&self) -> u64 {
        let each = self.apps().map(|app| match app.load {
            Load::Closed { workers, .. } => u64::from(workers),
            Load::Open { .. } => 0,
        });
        each.sum()
    }

    fn bytes_written(&self, end: Dur) -> u64 {
        let mut bytes = 0;
        for app in self.apps() {
            bytes += keys_written(app, end) * (KEY_BYTES + u64::from(app.value_size));
        }
        for step in &self.timeline.steps {
            if let Some(on_one_node) = populated_bytes(&step.action) {
                let nodes = self.nodes_reached(step) as u64;
                bytes = bytes.saturating_add(on_one_node.saturating_mul(nodes));
            }
        }
        bytes
    }

    /// Returns how many different nodes a step can reach with all its repeats.
    fn nodes_reached(&self, step: &Step) -> usize {
        let Some(Routine::Fault(schedule)) = step.routine else {
            return 1;
        };
        let mut reached = 0;
        for word in step.action.node().unwrap_or_default().split(SEPARATOR) {
            let SelectionSize { at_once, among } =
                Selector::parse(word).map_or(SelectionSize::all(1), |it| self.choice_of(&it));
            reached += among.min(at_once.saturating_mul(schedule.times as usize));
        }
        reached
    }

    /// Returns the size of a selector's choice at the start of a run.
    fn choice_of(&self, selector: &Selector) -> SelectionSize {
        let servers = self.nodes.iter().filter(|node| node.sentinel.is_none()).count();
        let masters = self.layout.iter().filter(|node| node.master.is_none()).count().max(1);
        let replicas = servers.saturating_sub(masters);
        let in_shard = replicas.div_ceil(masters);
        let size_of = |group| match group {
            Group::Master => masters,
            Group::Replica => replicas,
            _ => servers,
        };
        match *selector {
            Selector::MasterOf(_) => SelectionSize::all(1),
            Selector::ReplicaOf(_) => SelectionSize { at_once: 1, among: in_shard },
            Selector::ReplicasOf(_) => SelectionSize::all(in_shard),
            Selector::All(group) => SelectionSize::all(size_of(group)),
            Selector::BySeed(group) => self.choice_of(&Selector::Any(1, group)),
            Selector::Any(count, group) if group.is_place() => {
                let per_place = servers.div_ceil(self.count_places(group).max(1));
                SelectionSize { at_once: count.saturating_mul(per_place), among: servers }
            }
            Selector::Any(count, group) => SelectionSize { at_once: count, among: size_of(group) },
        }
    }

    /// Checks how long a run without an `end` can take.
    pub(super) fn check_length(&mut self, file: &schema::File, plan: &Plan) {
        let steps = self.end_of_steps(Extreme::Longest).unwrap_or_default();
        let help = if steps > MAX_RUN_TIME {
            tr!("lower `times`, `every` or the pauses", "请调低 `times`、`every` 或间隔时间")
        } else if sync_time(plan).0 > (MAX_RUN_TIME - steps).0 / ATTEMPTS {
            tr!(
                "it waits for up to {ATTEMPTS} full synchronisations. Raise the rates in [data], \
                 or set `end`",
                "运行最多要等待 {ATTEMPTS} 次全量同步。请调高 [data] 中的速率，或设置 `end`"
            )
        } else if time_limit(plan) > MAX_RUN_TIME && !plan.steps.is_empty() {
            tr!("lower the timeouts, or set `end`", "请调低超时时间，或设置 `end`")
        } else {
            return;
        };
        let repeated = file.step.iter().find(|step| step.get_ref().times.is_some());
        let place = repeated.or(file.step.first()).map_or(0..0, Spanned::span);
        let message = tr!(
            "the run could last more than {MAX_RUN_DAYS} simulated days",
            "这次运行的模拟时间可能超过 {MAX_RUN_DAYS} 天"
        );
        self.report(place, message, help);
    }
}

/// Estimates how many different keys a client writes. The speed of workers is not known in advance,
/// so only their first commands count.
fn keys_written(app: &AppSpec, end: Dur) -> u64 {
    let commands = match app.load {
        Load::Open { interval, .. } => end.0 / interval.0.max(1),
        Load::Closed { workers, .. } => u64::from(workers),
    };
    let writes = commands.saturating_mul(u64::from(PERMILLE - app.reads)) / u64::from(PERMILLE);
    writes.min(u64::from(app.keys.count))
}

/// Returns the size of the data if the action is `DEBUG POPULATE count [prefix [size]]`.
fn populated_bytes(action: &Action) -> Option<u64> {
    let [command, subcommand, count, rest @ ..] = action.request()? else { return None };
    if !command.eq_ignore_ascii_case("debug") || !subcommand.eq_ignore_ascii_case("populate") {
        return None;
    }
    let value_bytes: u64 = match rest {
        [_prefix, size, ..] => size.parse().ok()?,
        _ => 0,
    };
    Some(value_bytes.saturating_add(KEY_BYTES).saturating_mul(count.parse().ok()?))
}
