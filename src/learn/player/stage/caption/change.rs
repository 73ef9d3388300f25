//! The sentences for changes in roles, slots, members and settings.

use std::collections::BTreeSet;

use crate::player::last_action::changes::{Change, Setting, known_by};
use crate::player::stage::{Scene, labels::key_name};
use engine::base::{Id, tr};
use engine::trace::HostId;
use engine::world::World;
use support::{counted, printable};

#[derive(Clone, Copy)]
pub(super) enum NodeRole {
    Sentinel,
    Master,
    ReplicaOf(HostId),
    /// No node has the address of its master.
    ReplicaOfNobody,
}

impl Scene<'_> {
    pub(super) fn describe_change(&self, change: &Change) -> String {
        let name = |host: &HostId| self.name(host.index());
        let role = |host: &HostId| self.describe_role(self.role_in(self.world, host.index()));
        match change {
            Change::Started { node } => {
                tr!("{} has started as {}.", "{} 已启动，是{}。", name(node), role(node))
            }
            Change::Back { node } => {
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
            Change::Slots { count, from, to } => self.describe_slots(*count, from, to),
            Change::Migrating { node, slot, peer } => {
                let [node, peer] = [node, peer].map(name);
                tr!(
                    "{node} has marked slot {slot} as migrating to {peer}.",
                    "{node} 把槽 {slot} 标记为正在迁往 {peer}。"
                )
            }
            Change::Importing { node, slot, peer } => {
                let [node, peer] = [node, peer].map(name);
                tr!(
                    "{node} has marked slot {slot} as importing from {peer}.",
                    "{node} 把槽 {slot} 标记为正在从 {peer} 导入。"
                )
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

    fn describe_slots(
        &self,
        count: usize,
        from: &BTreeSet<HostId>,
        to: &BTreeSet<HostId>,
    ) -> String {
        let slots = counted(count, "slot", "个槽");
        if to.is_empty() {
            let from = self.with_verb(from, "has", "have");
            return tr!("{from} given up {slots}.", "{from} 放弃了 {slots}。");
        }
        if from.is_empty() {
            let to = self.with_verb(to, "has", "have");
            return tr!("{to} taken {slots}.", "{to} 认领了 {slots}。");
        }
        let from = self.listed(from);
        let to = self.with_verb(to, "has", "have");
        tr!("{to} taken over {slots} from {from}.", "{from} 的 {slots}现在归 {to}。")
    }

    fn describe_forgetting(&self, nodes: &BTreeSet<HostId>, by: &BTreeSet<HostId>) -> String {
        let knows = |other: &HostId| !known_by(self.world, *other).is_disjoint(nodes);
        let others = self.world.node_hosts().filter(|it| !by.contains(it) && !nodes.contains(it));
        let others = BTreeSet::from_iter(others.filter(knows));
        let by = self.with_verb(by, "has", "have");
        let nodes = self.listed(nodes);
        if others.is_empty() {
            return tr!("{by} forgotten {nodes}.", "{by} 忘掉了 {nodes}。");
        }
        let others = self.with_verb(&others, "has", "have");
        tr!(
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
                "{name} has changed from {old} to {new} on {nodes}.",
                "{nodes} 的 {name} 从 {old} 改成了 {new}。"
            );
        }
        let others = self.listed(differing);
        tr!(
            "{name} has changed from {old} to {new} on {nodes}, but not on {others}.",
            "{nodes} 的 {name} 从 {old} 改成了 {new}，但 {others} 没有改。"
        )
    }

    /// Returns the role of a running node.
    pub(super) fn role_in(&self, world: &World, node: usize) -> NodeRole {
        let host = HostId::new(node);
        if self.is_sentinel(node) {
            NodeRole::Sentinel
        } else if world.server(host).is_some_and(|server| server.repl.is_replica()) {
            world.followed_by(host).map_or(NodeRole::ReplicaOfNobody, NodeRole::ReplicaOf)
        } else {
            NodeRole::Master
        }
    }

    pub(super) fn describe_role(&self, role: NodeRole) -> String {
        match role {
            NodeRole::Sentinel => tr!("a sentinel", "哨兵"),
            NodeRole::Master => tr!("a master", "主节点"),
            NodeRole::ReplicaOf(master) => {
                let master = self.name(master.index());
                tr!("a replica of {master}", " {master} 的从节点")
            }
            NodeRole::ReplicaOfNobody => tr!(
                "a replica of an address at which no node is",
                "从节点，但它的主节点地址上没有节点"
            ),
        }
    }
}
