//! The part of the caption about the latest action: its reply, and what has changed since.

use std::collections::BTreeSet;

use super::phrasebook::{self, Meaning};
use super::reply::Reply;
use crate::base::{Id, SimTime, tr};
use crate::files::printable;
use crate::player::last_action::changes::{self, Change, Setting, known_by};
use crate::player::last_action::{LastAction, is_command};
use crate::player::stage::{Scene, Situation, followed::key_name};
use crate::player::steps;
use crate::player::transcript::{CommandExchange, exchanges};
use crate::report::counted;
use crate::trace::HostId;
use crate::world::{World, plan::Action};

/// A caption names this many changes at most.
const MAX_CHANGES: usize = 2;

#[derive(Default)]
pub(super) struct ActionReport {
    /// What has come of the action, and then what it means in general.
    pub sentences: Vec<String>,
    /// Whether it is a fault, or a command after which roles, slots, members or settings differ.
    pub has_changed_something: bool,
}

impl Scene<'_> {
    fn last_action(&self) -> Option<LastAction<'_>> {
        LastAction::of(self.world, |_| true)
    }

    /// Whether something that ended at this time has been followed by no command and no fault.
    pub(in crate::player::stage) fn is_news(&self, end: SimTime) -> bool {
        let is_repair = |action: &Action| {
            matches!(action, Action::Start { .. } | Action::Resume { .. } | Action::Heal { .. })
        };
        LastAction::of(self.world, |action| !is_repair(action)).is_none_or(|last| last.at <= end)
    }

    fn last_exchange(&self, last: &LastAction<'_>) -> Option<CommandExchange> {
        if !is_command(last.action) {
            return None;
        }
        exchanges(self.timeline, self.lang).pop().filter(|exchange| exchange.at == last.at)
    }

    pub(super) fn lesson_on_action(&self) -> Option<&'static str> {
        let last = self.last_action()?;
        match self.last_exchange(&last) {
            Some(exchange) => {
                Reply { exchange: &exchange, action: last.action }.lesson(self.is_cluster())
            }
            None => meaning_of_fault(last.action)?.lesson,
        }
    }

    pub(super) fn explain_action(&self) -> ActionReport {
        let Some(last) = self.last_action() else { return ActionReport::default() };
        let mut report = ActionReport::default();
        let exchange = self.last_exchange(&last);
        let reply = exchange.as_ref().map(|exchange| Reply { exchange, action: last.action });
        if let Some(reply) = &reply {
            report.sentences = self.explain_outcome(reply, &last);
        }
        let changes = self.describe_changes(&last);
        report.has_changed_something = reply.is_none() || !changes.is_empty();
        report.sentences.extend(changes);
        let is_undisturbed = self.situation() == Situation::Healthy && self.are_writes_fine();
        if !is_command(last.action) && is_undisturbed && report.sentences.is_empty() {
            report.sentences.push(tr!(
                self.lang,
                "After `{}`, all nodes reach each other, and writes succeed.",
                "`{}` 之后，所有节点互相连通，写入正常。",
                steps::echo(last.action)
            ));
        }
        let meaning = reply.map_or_else(|| meaning_of_fault(last.action), |it| it.meaning());
        report.sentences.extend(meaning.map(|it| it.text.get(self.lang).to_string()));
        report
    }

    /// Describes how the world differs from that before the action. If it does not, but did at
    /// first, describes how that was undone.
    fn describe_changes(&self, last: &LastAction<'_>) -> Vec<String> {
        let snapshot = self.accounts.around_action.of(self.timeline, last);
        let mut sentences = Vec::new();
        let mut changes = self.changes_since(&snapshot.before, last);
        if changes.is_empty()
            && is_command(last.action)
            && let Some(just_after) = snapshot.just_after(self.timeline)
        {
            changes = self.changes_since(just_after, last);
            if !changes.is_empty() {
                sentences.push(tr!(
                    self.lang,
                    "Its effect has not lasted.",
                    "命令的效果没有保持住。"
                ));
            }
        }
        sentences.extend(changes.iter().take(MAX_CHANGES).map(|it| self.describe_change(it)));
        sentences
    }

    fn changes_since(&self, earlier: &World, last: &LastAction<'_>) -> Vec<Change> {
        let mut all = changes::between(earlier, self.world);
        all.retain(|change| !self.is_part_of_failover(change, last.at));
        all
    }

    /// Whether the sentence about the situation covers a change.
    fn is_part_of_failover(&self, change: &Change, since: SimTime) -> bool {
        let is_recent = |won: SimTime| since <= won && won <= self.now();
        let mut failovers = self.lanes.failovers.iter().filter(|it| it.won.is_some_and(is_recent));
        match (change, self.situation()) {
            (
                Change::Back { node, .. } | Change::Role { node },
                Situation::Returned { victim, .. },
            ) if node.index() == victim => true,
            // A sentinel promotes a replica long before the failover is over.
            (Change::Role { .. }, Situation::Promoting { .. }) => true,
            (Change::Role { node }, _) => failovers
                .any(|it| it.winner == Some(*node) || it.winner == self.world.followed_by(*node)),
            (Change::Slots { to, .. }, _) => failovers.any(|it| it.winner == *to),
            _ => false,
        }
    }

    /// Names the role of a running node, such as "a replica of n1".
    pub(super) fn role_in(&self, world: &World, node: usize) -> String {
        let host = HostId::new(node);
        if self.is_sentinel(node) {
            return tr!(self.lang, "a sentinel", "哨兵");
        }
        if !world.server(host).is_some_and(|server| server.repl.is_replica()) {
            return tr!(self.lang, "a master", "主节点");
        }
        match world.followed_by(host).map(|master| self.name(master.index())) {
            Some(master) => tr!(self.lang, "a replica of {master}", " {master} 的从节点"),
            None => tr!(
                self.lang,
                "a replica of an address at which no node is",
                "从节点，但它的主节点地址上没有节点"
            ),
        }
    }

    fn describe_change(&self, change: &Change) -> String {
        let name = |host: &HostId| self.name(host.index());
        let role = |host: &HostId| self.role_in(self.world, host.index());
        let _language = self.lang.enter();
        match change {
            Change::Back { node, is_new: true } => {
                tr!("{} has started as {}.", "{} 已启动，是{}。", name(node), role(node))
            }
            Change::Back { node, .. } => {
                tr!("{} is back as {}.", "{} 回来了，是{}。", name(node), role(node))
            }
            Change::Resumed { node } => {
                tr!(
                    "{} runs again, and is still {}.",
                    "{} 恢复了运行，仍是{}。",
                    name(node),
                    role(node)
                )
            }
            Change::Role { node } => {
                tr!("{} has become {}.", "{} 成了{}。", name(node), role(node))
            }
            Change::Slots { count, from, to } => {
                describe_slots(*count, from.as_ref().map(name), to.as_ref().map(name))
            }
            Change::OpenSlot { node, slot, peer, is_migrating } => {
                let node = name(node);
                let peer = name(peer);
                if *is_migrating {
                    tr!(
                        "{node} has marked slot {slot} as migrating to {peer}.",
                        "{node} 把槽 {slot} 标记为正在迁往 {peer}。"
                    )
                } else {
                    tr!(
                        "{node} has marked slot {slot} as importing from {peer}.",
                        "{node} 把槽 {slot} 标记为正在从 {peer} 导入。"
                    )
                }
            }
            Change::ClosedSlot { node, slot } => tr!(
                "{} no longer marks slot {slot} as moving.",
                "{} 不再把槽 {slot} 标记为迁移中。",
                name(node)
            ),
            Change::Known { nodes, by } => tr!(
                "{} learned of {}.",
                "{} 得知了 {}。",
                self.with_verb(by, "has", "have"),
                self.listed(nodes)
            ),
            Change::Forgotten { nodes, by } => self.describe_forgetting(nodes, by),
            Change::Monitored { group, by } => {
                tr!("{} now monitors {}.", "{} 开始监控 {}。", name(by), printable(group))
            }
            Change::Unmonitored { group, by } => {
                tr!("{} no longer monitors {}.", "{} 不再监控 {}。", name(by), printable(group))
            }
            Change::Setting { nodes, setting, differing } => {
                self.describe_setting(nodes, setting, differing)
            }
        }
    }

    fn describe_forgetting(&self, nodes: &BTreeSet<HostId>, by: &BTreeSet<HostId>) -> String {
        let knows = |other: &HostId| !known_by(self.world, *other).is_disjoint(nodes);
        let others = self.world.node_hosts().filter(|it| !by.contains(it) && !nodes.contains(it));
        let others = BTreeSet::from_iter(others.filter(knows));
        let by = self.with_verb(by, "has", "have");
        let nodes = self.listed(nodes);
        if others.is_empty() {
            return tr!(self.lang, "{by} forgotten {nodes}.", "{by} 忘掉了 {nodes}。");
        }
        let others = self.with_verb(&others, "has", "have");
        tr!(
            self.lang,
            "{by} forgotten {nodes}, but {others} not.",
            "{by} 忘掉了 {nodes}，但 {others} 还记得。"
        )
    }

    fn describe_setting(
        &self,
        nodes: &BTreeSet<HostId>,
        setting: &Setting,
        differing: &BTreeSet<HostId>,
    ) -> String {
        let name = setting.name;
        let [old, new] = [&setting.old, &setting.new].map(|value| key_name(value.as_bytes()));
        let nodes = self.listed(nodes);
        if differing.is_empty() {
            return tr!(
                self.lang,
                "{name} has changed from {old} to {new} on {nodes}.",
                "{nodes} 的 {name} 从 {old} 改成了 {new}。"
            );
        }
        let others = self.listed(differing);
        tr!(
            self.lang,
            "{name} has changed from {old} to {new} on {nodes}, but not on {others}.",
            "{nodes} 的 {name} 从 {old} 改成了 {new}，但 {others} 没有改。"
        )
    }
}

fn meaning_of_fault(action: &Action) -> Option<&'static Meaning> {
    phrasebook::fault(steps::line(action).split(' ').next()?)
}

fn describe_slots(count: usize, from: Option<&str>, to: Option<&str>) -> String {
    let slots = counted(count, "slot", "个槽");
    match (from, to) {
        (Some(from), Some(to)) => {
            tr!("{to} now owns {slots} that {from} had.", "{from} 的 {slots}现在归 {to}。")
        }
        (Some(from), None) => tr!("{from} has given up {slots}.", "{from} 放弃了 {slots}。"),
        (None, to) => {
            tr!("{} has taken {slots}.", "{} 认领了 {slots}。", to.unwrap_or_default())
        }
    }
}
