//! The faults behind the harms of a run, and their names.
//!
//! One run cannot tell which of several faults a harm needs. `hindsight::causes` finds that out by
//! leaving them out.

use engine::world::journal::Miss;
use std::collections::BTreeMap;

use engine::base::tr;
use engine::redis::tools::cli::subcommand;
use engine::rerun::HarmKind;
use engine::trace::Names as _;
use engine::world::World;
use engine::world::journal::{Entry, FaultKind};
use engine::world::plan::Action;
use engine::world::routine::Routine;
use support::{Order as _, abbreviated_names};

/// Longer lines, such as commands with many arguments, are cut to this many characters.
const MAX_LINE_CHARS: usize = 120;

pub type Causes = BTreeMap<HarmKind, Culprits>;

/// The entries of the journal that are to blame for a harm.
#[derive(Clone, Debug)]
pub struct Culprits {
    pub faults: Vec<Entry>,
    /// Whether later faults would have done the same harm without them.
    pub has_rivals: bool,
}

/// Returns whether all faults and commands of a run come from one step.
pub(crate) fn has_one_fault(w: &World) -> bool {
    are_one_step(&Vec::from_iter(&w.journal.entries))
}

pub(crate) fn are_one_step(faults: &[&Entry]) -> bool {
    faults.chunk_by(|a, b| is_same_step(a, b)).count() == 1
}

fn is_same_step(a: &Entry, b: &Entry) -> bool {
    a.step_index.is_some() && a.step_index == b.step_index
}

fn are_alike(a: &Entry, b: &Entry) -> bool {
    a.kind == b.kind && a.kind != FaultKind::Command && (a.from, a.until) == (b.from, b.until)
}

/// Lists faults, as in "the partition at 2 s and the kill of n1 at 3 s". A step that acts
/// several times is named as a whole, and so are simultaneous faults of one kind.
pub(crate) fn describe_faults(w: &World, faults: &[&Entry]) -> String {
    let mut faults = faults.to_vec();
    faults.order_by_key(|fault| (fault.step, fault.step_index));
    let mut names = Vec::new();
    for step in faults.chunk_by(|a, b| is_same_step(a, b) || are_alike(a, b)) {
        let (first, last) = (step[0], step[step.len() - 1]);
        if step.iter().all(|fault| fault.node == first.node && fault.from == first.from) {
            names.push(describe_fault(w, last));
        } else if step.iter().all(|fault| fault.kind == first.kind && fault.from == first.from) {
            let nodes = step.iter().filter_map(|fault| fault.node);
            let nodes = Vec::from_iter(nodes.map(|node| w.names.host_name(node).to_string()));
            names.push(describe_fault_of(w, first, &abbreviated_names(&nodes)));
        } else {
            let at = first.from.since(w.formed_at.unwrap_or_default()).readable();
            names.push(match first.step_index.and_then(|index| w.plan.steps[index].routine) {
                Some(Routine::Rolling(_)) => {
                    tr!("the rolling restart at {at}", "{at} 时的滚动重启")
                }
                _ => tr!("the step at {at}", "{at} 时的步骤"),
            });
        }
    }
    abbreviated_names(&names)
}

/// Names a fault or a command, with its time.
pub fn describe_fault(w: &World, fault: &Entry) -> String {
    describe_fault_of(w, fault, fault.node.map_or("", |node| w.names.host_name(node)))
}

fn describe_fault_of(w: &World, fault: &Entry, node: &str) -> String {
    let at = fault.from.since(w.formed_at.unwrap_or_default()).readable();
    match fault.kind {
        FaultKind::Kill if fault.until == fault.from => {
            tr!("the restart of {node} at {at}", "{node} 在 {at} 时重启")
        }
        FaultKind::Kill => tr!("the kill of {node} at {at}", "{node} 在 {at} 时被杀死"),
        FaultKind::PowerLoss => tr!("the power loss of {node} at {at}", "{node} 在 {at} 时断电"),
        FaultKind::EmptyDisk => {
            tr!("the start of {node} with an empty disk at {at}", "{node} 在 {at} 时以空磁盘启动")
        }
        FaultKind::Shutdown => tr!("the order to stop {node} at {at}", "{at} 时让 {node} 关闭"),
        FaultKind::Pause => tr!("the pause of {node} at {at}", "{node} 在 {at} 时被暂停"),
        FaultKind::SlowCommand => {
            tr!("the slow command on {node} at {at}", "{node} 在 {at} 时执行慢命令")
        }
        FaultKind::Cut => tr!("the partition at {at}", "{at} 时的网络分区"),
        FaultKind::Delay => tr!("the network delay at {at}", "{at} 时的网络延迟"),
        FaultKind::FullDisk => {
            tr!("the full disk of {node} at {at}", "{node} 的磁盘在 {at} 时写满")
        }
        FaultKind::SlowDisk => {
            tr!("the slow disk of {node} at {at}", "{node} 的磁盘在 {at} 时变慢")
        }
        FaultKind::Errors => tr!("the errors of {node} from {at}", "{node} 从 {at} 起返回错误"),
        FaultKind::ClockJump => {
            tr!("the clock jump of {node} at {at}", "{node} 的时钟在 {at} 时跳变")
        }
        FaultKind::FileChange => tr!("the change of a file at {at}", "{at} 时对文件的改动"),
        FaultKind::Command
            if let Action::RedisCli { words, .. } = &*fault.action
                && let Some(name) = subcommand(words) =>
        {
            tr!(
                "`redis-cli --cluster {name}` at {at}",
                "{at} 时运行的 `redis-cli --cluster {name}`"
            )
        }
        FaultKind::Command if node.is_empty() => {
            tr!("redis-cli at {at}", "{at} 时运行的 redis-cli")
        }
        FaultKind::Command => {
            let command = command_name(w, &fault.action);
            tr!("`{command}` on {node} at {at}", "{at} 时在 {node} 上执行的 `{command}`")
        }
    }
}

fn command_name(w: &World, action: &Action) -> String {
    let mut words = Vec::new();
    for word in action.request().unwrap_or_default() {
        words.push(word.strip_prefix('{').and_then(|it| it.strip_suffix(".id}")).unwrap_or(word));
    }
    shorten_command(w, &words.join(" "))
}

/// Replaces node ids with names, and cuts a command that is too long.
pub(crate) fn shorten_command(w: &World, command: &str) -> String {
    // A weight is written as `id=2`.
    let named = |word: &str| {
        let (id, weight) = word.split_at(word.find('=').unwrap_or(word.len()));
        w.names.called_by(id).map_or_else(|| word.into(), |name| name + weight)
    };
    let command = command.split(' ').map(named).collect::<Vec<_>>().join(" ");
    match command.char_indices().nth(MAX_LINE_CHARS) {
        Some((end, _)) => format!("{}...", &command[..end]),
        None => command,
    }
}

/// Names the first step that hit nothing, and counts the others.
pub fn describe_misses(w: &World) -> Option<String> {
    let (&Miss { kind, node, at }, others) = w.journal.misses.split_first()?;
    let at = at.since(w.formed_at?).readable();
    let text = match kind.and(node).map(|node| w.names.host_name(node)) {
        Some(node) => tr!(
            "{node} was already down when the step at {at} hit it",
            "{at} 时的步骤执行时，{node} 已经下线"
        ),
        None => tr!("the step at {at} found nothing to repair", "{at} 时的步骤没有需要修复的对象"),
    };
    Some(match others.len() {
        0 => text,
        more => tr!("{text} ({more} more like this)", "{text}（另有 {more} 次类似情况）"),
    })
}
