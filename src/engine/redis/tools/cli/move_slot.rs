//! Moves a slot with its keys from one node to another.

use super::migrate_keys::MigrateKeys;
use super::slot_steps::{OnError, SetSlot};
use super::step::{Event, Flow, Step};
use super::tool::Tool;
use crate::redis::Cx;

/// redis-cli's options for moving a slot.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct MoveOptions {
    /// Whether to print a dot for each moved key.
    pub verbose: bool,
    /// Whether to move only the keys, and leave the owner and state of the slot unchanged.
    pub cold: bool,
    /// Whether to update the tool's own record of the two nodes' slots.
    pub update: bool,
    /// Whether to leave out the line that names the slot.
    pub quiet: bool,
    /// Whether to store errors in [`Tool::error`], so that the caller can report them.
    pub keep_error: bool,
}

/// Moves a slot and its keys to another node. redis: redis-cli.c clusterManagerMoveSlot @7.0.15
#[derive(Clone, Debug)]
pub(super) struct MoveSlot {
    source: usize,
    target: usize,
    slot: u16,
    options: MoveOptions,
    has_started: bool,
}

impl MoveSlot {
    pub fn new(source: usize, target: usize, slot: u16, options: MoveOptions) -> MoveSlot {
        MoveSlot { source, target, slot, options, has_started: false }
    }

    /// Moves the keys, but leaves the owner and the state of the slot unchanged.
    pub fn keys_only(source: usize, target: usize, slot: u16) -> MoveSlot {
        let options = MoveOptions { verbose: true, cold: true, ..MoveOptions::default() };
        MoveSlot::new(source, target, slot, options)
    }

    pub fn run(&mut self, tool: &mut Tool, cx: &mut Cx<'_>, _: Event) -> Flow {
        let MoveSlot { source, target, slot, options, has_started } = *self;
        if has_started {
            if options.update {
                tool.nodes[source].slots.remove(slot);
                tool.nodes[target].slots.insert(slot);
            }
            return Flow::Done;
        }
        self.has_started = true;
        tool.error = None;
        if !options.quiet {
            let from = tool.addr(source);
            let to = tool.addr(target);
            tool.mark_routine();
            tool.print(cx, format!("Moving slot {slot} from {from} to {to}: "));
        }
        Flow::Call(self.steps(tool))
    }

    /// Returns the steps that open the slot, move its keys, and tell every master its new owner.
    fn steps(&self, tool: &Tool) -> Vec<Step> {
        let MoveSlot { source, target, slot, options, .. } = *self;
        let migrate_keys = Step::from(MigrateKeys::new(source, target, slot, options));
        if options.cold {
            return vec![migrate_keys];
        }
        let on_source_error =
            if options.keep_error { OnError::FailUnlessReplica } else { OnError::Continue };
        let mut steps = vec![
            self.set_slot(target, "importing", source).into(),
            self.set_slot(source, "migrating", target).into(),
            migrate_keys,
            self.set_slot(target, "node", target).completing_move().into(),
            self.set_slot(source, "node", target).on_error(on_source_error).into(),
        ];
        for master in tool.masters() {
            if master != source && master != target {
                steps.push(self.set_slot(master, "node", target).into());
            }
        }
        steps
    }

    fn set_slot(&self, node: usize, state: &'static str, other: usize) -> SetSlot {
        let step = SetSlot::new(node, self.slot, state, other);
        if self.options.keep_error { step.keeping_errors() } else { step }
    }
}
