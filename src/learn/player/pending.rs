//! Decides whether time must run for the user's last command to finish.

use super::coach::WatchedRun;
use analysis::{Operation, OperationKind};
use engine::base::{Dur, SimTime};
use engine::check;
use engine::redis::tools::cli::{has_subcommand, subcommand};
use engine::world::probe::{blocker::CommandBlocker, view::Process};
use engine::world::{World, plan::Action, time_travel::Timeline};

/// Maximum simulated time to wait for a command.
pub(crate) const MAX_WAIT: Dur = Dur::secs(120);
/// The limit in a lesson, where an exercise may have a deadline.
pub(crate) const MAX_WAIT_IN_LESSON: Dur = Dur::secs(20);

/// A command that takes longer is blocked or held up, and the user may want to interfere.
const ORDINARY_REPLY: Dur = Dur::ms(200);
/// The longest wait for the nodes to agree after redis-cli has changed the cluster.
const MAX_GOSSIP_TIME: Dur = Dur::secs(10);

/// Returns whether the user's last action before now is a command that needs more time: it may
/// still get a reply, or it has started a failover that is in progress.
///
/// A command that waits for a paused or unreachable node is not pending, because only the user can
/// end that wait. The transcript names the node.
pub(crate) fn is_pending(run: WatchedRun<'_>) -> bool {
    let world = run.timeline.world();
    let Some((at, action)) = last_action(run.timeline) else { return false };
    match action {
        Action::Command { .. } | Action::RedisCli { .. } => {
            let operations = run.accounts.operations(run.timeline);
            let typed = operations.since(*at).first().filter(|it| it.span.from == *at);
            typed.is_some_and(|operation| needs_time(world, operation))
        }
        // One line can start several nodes, and any of them may be the slowest.
        Action::Start { .. } | Action::Restart { .. } => {
            let mut so_far = run.timeline.actions().iter().take_while(|(time, _)| time <= at);
            so_far.any(|(_, action)| is_still_starting(world, action))
        }
        _ => false,
    }
}

fn is_still_starting(world: &World, action: &Action) -> bool {
    let (Action::Start { node, .. } | Action::Restart { node, .. }) = action else { return false };
    world.host(node).is_some_and(|host| world.process(host) == Process::Starting)
}

fn last_action(timeline: &Timeline) -> Option<&(SimTime, Action)> {
    timeline.actions().iter().rfind(|(at, _)| *at <= timeline.now())
}

fn needs_time(world: &World, operation: &Operation) -> bool {
    if !operation.is_running() {
        return false;
    }
    if operation.kind == OperationKind::RedisCli && operation.exit.is_none() {
        return !matches!(world.command_blocker(operation.host), Some(CommandBlocker::Silent(_)));
    }
    let Some(request) = operation.requests.last() else { return false };
    // The user may want to watch or disturb a migration, so its reply is enough.
    let is_migrating = operation.slots_moved.is_some() && request.reply.is_some();
    // Paused and stopped nodes don't reply.
    !is_migrating && matches!(world.process(request.node), Process::Up | Process::Busy)
}

/// Returns whether redis-cli has only just sent the user's last command, and has no reply yet.
pub(crate) fn is_reply_imminent(run: WatchedRun<'_>) -> bool {
    let Some((at, Action::RedisCli { .. })) = last_action(run.timeline) else { return false };
    run.timeline.now().since(*at) < ORDINARY_REPLY && is_pending(run)
}

/// Returns whether the user's last action is still starting a node or running `redis-cli
/// --cluster`, or whether gossip is still spreading what that has changed.
pub(crate) fn is_changing_cluster(run: WatchedRun<'_>) -> bool {
    match last_action(run.timeline) {
        Some((_, Action::Start { .. })) => is_pending(run),
        Some((_, Action::RedisCli { words, .. })) if has_subcommand(words) => {
            let changes = changes_cluster(words.iter().map(String::as_str));
            is_pending(run) || changes && is_gossip_spreading(run)
        }
        _ => false,
    }
}

/// Returns whether the nodes disagree, shortly after redis-cli has succeeded.
fn is_gossip_spreading(WatchedRun { timeline, accounts }: WatchedRun<'_>) -> bool {
    let operations = accounts.operations(timeline);
    let mut exits = operations.all.iter().filter_map(|operation| operation.exit);
    exits.any(|exit| exit.code == 0 && timeline.now().since(exit.at) < MAX_GOSSIP_TIME)
        && !check::nodes_agree(timeline.world())
}

/// Returns whether the words of a line run `redis-cli --cluster` to change members or slots.
pub(crate) fn changes_cluster<'a>(words: impl Iterator<Item = &'a str>) -> bool {
    matches!(
        subcommand(words),
        Some("create" | "add-node" | "del-node" | "reshard" | "rebalance" | "fix")
    )
}
