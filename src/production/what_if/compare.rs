//! Compares the node tables that several nodes print with CLUSTER NODES. The tables differ if some
//! nodes cannot reach each other, or have missed a failover.

use std::collections::BTreeSet;

use super::read::{address, is_failing};
use crate::base::{listed, tr};
use crate::slot::SLOTS;
use crate::text::{NodeLine, NodeName, NodesText};

/// Maximum number of differing node tables to describe. The others are only counted.
const SHOWN: usize = 3;

/// Tables printed at least this many ms apart may differ simply because the cluster changed in
/// between.
const APART: i64 = 10_000;

/// Returns the latest ping or pong time in a node table, in Unix milliseconds. This approximates
/// when the table was printed.
pub(super) fn time(view: &NodesText) -> i64 {
    view.nodes.iter().map(|n| n.pong_received.max(n.ping_sent)).max().unwrap_or(0)
}

/// Returns the index of the most credible table. Among the most recent tables, prefers the one
/// whose slot owners have the highest configEpoch, then the one whose node can reach the most
/// peers.
pub(super) fn most_credible(views: &[NodesText]) -> usize {
    let last = views.iter().map(time).max().unwrap_or(0);
    let newest =
        |v: &NodesText| v.nodes.iter().filter(|n| !n.slots.is_empty()).map(|n| n.epoch).max();
    let reached = |v: &NodesText| v.nodes.iter().filter(|n| !is_failing(n)).count();
    let latest = (0..views.len()).filter(|&i| last.saturating_sub(time(&views[i])) < APART);
    latest.max_by_key(|&i| (newest(&views[i]), reached(&views[i]), i)).unwrap_or(0)
}

/// Returns a sentence that names the most credible node, followed by how the other nodes' tables
/// differ from its table. Empty if all tables agree.
pub(crate) fn differences(views: &[NodesText], believed: usize) -> Vec<String> {
    let Some(best) = views.get(believed) else { return Vec::new() };
    let mut found = Vec::new();
    for view in views.iter().filter(|view| *view != best) {
        let age = time(best).saturating_sub(time(view));
        found.extend(difference(view, best).map(|text| match age {
            APART.. => {
                tr!(
                    "{} was asked {} s earlier: ask all nodes at the same time",
                    "{} 的输出早了 {} 秒：请同时询问所有节点",
                    name(view),
                    age / 1000
                )
            }
            _ => text,
        }));
    }
    if found.is_empty() {
        return found;
    }
    let more = found.len().saturating_sub(SHOWN);
    found.truncate(SHOWN);
    if more > 0 {
        found.push(tr!("{more} more tables differ", "另有 {more} 份节点表不一致"));
    }
    found.insert(
        0,
        tr!(
            "The nodes disagree. Believe {}: it has the newest owners of the slots, and reaches \
             the most nodes.",
            "各节点的看法不一致。请以 {} 为准：它的槽归属最新，能连上的节点也最多。",
            name(best)
        ),
    );
    found
}

/// Returns the address of the node that printed a table.
fn name(view: &NodesText) -> String {
    view.myself().map(address).unwrap_or_default()
}

/// Describes how the table of one node differs from the most credible table. `None` if they agree.
fn difference(view: &NodesText, best: &NodesText) -> Option<String> {
    let failing = |v: &NodesText| -> BTreeSet<NodeName> {
        v.nodes.iter().filter(|n| is_failing(n)).map(|n| n.name).collect()
    };
    let (here, there) = (failing(view), failing(best));
    let known: BTreeSet<NodeName> = view.nodes.iter().map(|n| n.name).collect();
    let names = |test: &dyn Fn(&&NodeLine) -> bool| {
        let names: Vec<String> = best.nodes.iter().filter(test).map(address).collect();
        (!names.is_empty()).then(|| listed(&names))
    };
    let (this, believed, mut parts) = (name(view), name(best), Vec::new());
    for (one, lost, other, also) in
        [(&this, &here, &believed, &there), (&believed, &there, &this, &here)]
    {
        let only = |n: &&NodeLine| {
            lost.contains(&n.name) && !also.contains(&n.name) && known.contains(&n.name)
        };
        if let Some(names) = names(&only) {
            parts.push(tr!(
                "{one} cannot reach {names}, but {other} can: check the network between them",
                "{one} 连不上 {names}，{other} 却能连上：请检查它们之间的网络"
            ));
        }
    }
    let (old, new) = (owners(view), owners(best));
    let mut moved =
        (0..old.len()).filter(|&slot| old[slot].map(|n| n.name) != new[slot].map(|n| n.name));
    if let Some(first) = moved.next() {
        let [old, new] =
            [old[first], new[first]].map(|n| n.map_or(tr!("nobody", "（无）"), address));
        let count = 1 + moved.count();
        parts.push(tr!(
            "for {this}, {count} slots from {first} on still belong to {old}, not {new}: writes \
             to {old} will be lost",
            "在 {this} 看来，从 {first} 起的 {count} 个槽仍属于 {old}，而不是 {new}：\
             发给 {old} 的写入会丢失"
        ));
    }
    let unknown = names(&|n| !known.contains(&n.name) && !is_failing(n));
    parts.extend(unknown.map(|names| {
        tr!(
            "{this} does not know {names}: CLUSTER MEET",
            "{this} 不认识 {names}：请执行 CLUSTER MEET"
        )
    }));
    (!parts.is_empty()).then(|| parts.join(&tr!("; ", "；")))
}

/// Returns the owner of each slot.
fn owners(view: &NodesText) -> Vec<Option<&NodeLine>> {
    let mut owners = vec![None; SLOTS.into()];
    for n in &view.nodes {
        n.slots.iter().for_each(|&(a, b)| owners[usize::from(a)..=usize::from(b)].fill(Some(n)));
    }
    owners
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::text::parse_nodes;

    /// Returns node `me`'s CLUSTER NODES table for a cluster with masters `a`, `b` and `c`, where
    /// `d` replicates `a`. `changes` lists text substitutions to apply.
    fn view(me: char, changes: &[(&str, &str)]) -> NodesText {
        let id = |c: char| String::from(c).repeat(40);
        let mut text = String::new();
        for (i, c) in "abc".chars().enumerate() {
            let (first, last) = (i * 5461, [5460, 10_921, 16_383][i]);
            text += &format!(
                "{} 10.0.0.{c}:7000@17000 master - 0 0 {i} connected {first}-{last}\n",
                id(c)
            );
        }
        text += &format!("{} 10.0.0.d:7000@17000 slave {} 0 0 0 connected\n", id('d'), id('a'));
        text = text.replace(
            &format!("10.0.0.{me}:7000@17000 "),
            &format!("10.0.0.{me}:7000@17000 myself,"),
        );
        parse_nodes(changes.iter().fold(text, |text, (from, to)| text.replace(from, to))).unwrap()
    }

    #[test]
    fn names_what_nodes_see_differently() {
        let cut = view('a', &[("b:7000@17000 master", "b:7000@17000 master,fail")]);
        let views = [cut, view('c', &[])];
        assert_eq!(most_credible(&views), 1);
        let says = differences(&views, 1).join("\n");
        assert!(says.contains("Believe 10.0.0.c:7000"), "{says}");
        assert!(
            says.contains("10.0.0.a:7000 cannot reach 10.0.0.b:7000, but 10.0.0.c:7000 can"),
            "{says}"
        );
        // The replica of `a` has taken over, and `a` does not know.
        let after = view(
            'd',
            &[
                ("master - 0 0 0 connected 0-5460", "master,fail - 0 0 0 connected"),
                ("slave", "master"),
            ],
        );
        let mut after = after;
        let d = after.nodes.last_mut().unwrap();
        (d.master, d.epoch, d.slots) = (None, 9, vec![(0, 5460)]);
        let views = [after, view('a', &[])];
        assert_eq!(most_credible(&views), 0);
        let says = differences(&views, 0).join("\n");
        assert!(
            says.contains("5461 slots from 0 on still belong to 10.0.0.a:7000, not 10.0.0.d:7000"),
            "{says}"
        );
        assert_eq!(differences(&[view('a', &[]), view('b', &[])], 0), Vec::<String>::new());
    }
}
