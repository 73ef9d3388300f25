//! Converts parsed nodes to a layout, with errors for impossible data and notes about unusual data.

use std::collections::{BTreeMap, BTreeSet};
use std::mem::replace;

use super::evidence::Address;
use super::instance::Instance;
use super::layout::{Layout, Member};
use super::loopback::{guess_hosts_of_loopback_nodes, place_loopback_nodes};
use engine::base::{Error, error, tr};
use engine::redis::rules::Version;
use engine::redis_output::{NodeFlags, NodeLine, NodeName, NodesText, OpenSlot, is_loopback};
use slot::SLOTS;
use support::grouped;

/// The address to assume for a node that does not know its own address yet.
const DEFAULT_IP: &str = "127.0.0.1";
/// Maximum number of open slots to list.
const MAX_OPEN_SLOTS_SHOWN: usize = 5;

/// Converts parsed nodes to a layout.
///
/// # Errors
/// Returns all errors. See [`Layout::read`].
pub(super) fn read(file: &str, text: &NodesText) -> Result<Layout, Vec<Error>> {
    let mut notes = Vec::new();
    let mut all = text.nodes.clone();
    let alive: BTreeSet<String> =
        all.iter().filter(|node| !is_failing(node)).map(address).collect();
    // If a running node has taken over a failed node's address, treat the failed node as having no
    // address.
    for node in all.iter_mut().filter(|node| is_failing(node) && alive.contains(&address(node))) {
        node.flags = node.flags.with(NodeFlags::NOADDR);
    }
    let followed: BTreeSet<NodeName> = all.iter().filter_map(|node| node.master).collect();
    // Ignore nodes that have no known address, no slots and no replicas.
    let belongs = |node: &&NodeLine| {
        !has_no_address(node) || !node.slots.is_empty() || followed.contains(&node.name)
    };
    let (nodes, left): (Vec<&NodeLine>, Vec<&NodeLine>) = all.iter().partition(belongs);
    notes.extend(left.iter().map(|node| leftover_note(node)));
    let errors = mistakes(&nodes);
    if !errors.is_empty() {
        return Err(errors.into_iter().map(|error| error.at(file)).collect());
    }
    let index: BTreeMap<NodeName, usize> =
        nodes.iter().enumerate().map(|(position, node)| (node.name, position)).collect();
    let master = |node: &NodeLine| node.master.and_then(|id| index.get(&id).copied());
    let mut members: Vec<Member> = nodes.iter().map(|node| member(node, master(node))).collect();
    notes.extend(open_slots(&nodes));
    let asked = nodes.iter().position(|node| node.flags.has(NodeFlags::MYSELF));
    let asked_host = asked.map(|index| members[index].instance.place.host.clone());
    match asked_host.filter(|host| !is_loopback(host)) {
        Some(host) => notes.extend(place_loopback_nodes(&mut members, &host)),
        None => guess_hosts_of_loopback_nodes(&mut members),
    }
    notes.extend(new_cluster_note(&members));
    Ok(Layout { members, notes, version: Version::default() })
}

/// Returns whether the node has no known address, or has not completed its handshake.
fn has_no_address(node: &NodeLine) -> bool {
    let is_named = !node.ip.is_empty() || node.flags.has(NodeFlags::MYSELF);
    node.flags.has(NodeFlags::NOADDR) || node.flags.has(NodeFlags::HANDSHAKE) || !is_named
}

/// Returns whether CLUSTER NODES shows the node as PFAIL or FAIL, in a handshake, or without a
/// known address.
pub(super) fn is_failing(node: &NodeLine) -> bool {
    node.flags.has(NodeFlags::PFAIL) || node.flags.has(NodeFlags::FAIL) || has_no_address(node)
}

/// Returns enough of a node id to recognise it.
fn short_id(id: &NodeName) -> &str {
    &id.as_str()[..8]
}

fn leftover_note(node: &NodeLine) -> String {
    let id = short_id(&node.name);
    if node.flags.has(NodeFlags::HANDSHAKE) {
        let addr = format!("{}:{}", node.ip, node.port);
        return tr!(
            "{addr} is in handshake and no member yet; it is left out",
            "{addr} 还在握手，尚未加入集群，已忽略"
        );
    }
    tr!(
        "node {id}... has no slots, and no address or one that another node has now: it was \
         replaced or reset. Such an entry breaks some clients, so run CLUSTER FORGET for it on \
         every node",
        "节点 {id}... 没有槽，也没有地址，或地址已被别的节点占用：它已被替换或重置。\
         这样的记录会让一些客户端出错，请在每个节点上对它执行 CLUSTER FORGET"
    )
}

/// Returns a node's address, falling back to a prefix of its id.
fn address(node: &NodeLine) -> String {
    let (port, _) = node.client_port();
    if has_no_address(node) {
        let id = short_id(&node.name);
        let was = if node.ip.is_empty() {
            tr!("no address", "无地址")
        } else {
            tr!("was {}:{port}", "原为 {}:{port}", node.ip)
        };
        return format!("{id}... ({was})");
    }
    format!("{}:{port}", if node.ip.is_empty() { DEFAULT_IP } else { &node.ip })
}

fn member(node: &NodeLine, master: Option<usize>) -> Member {
    let addr = address(node);
    let (port, tls) = node.client_port();
    let ip = addr.rsplit_once(':').map_or("", |(ip, _)| ip);
    let instance = Instance {
        alias: (!node.hostname.is_empty()).then(|| Address { host: node.hostname.clone(), port }),
        id: node.name.to_string(),
        is_down: is_failing(node),
        ..Instance::new(&addr, if has_no_address(node) { &addr } else { ip })
    };
    let no_failover = node.flags.has(NodeFlags::NOFAILOVER);
    Member { instance, master, slots: node.slots.clone(), no_failover, tls }
}

/// Returns an error for each inconsistency that no real cluster could have.
fn mistakes(nodes: &[&NodeLine]) -> Vec<Error> {
    if nodes.is_empty() {
        return vec![error!(
            "no node; expected the output of CLUSTER NODES, or a nodes.conf",
            "没有节点；这里应是 CLUSTER NODES 的输出或 nodes.conf"
        )];
    }
    let mut errors = duplicates(nodes);
    let mut is_owned = vec![false; SLOTS.into()];
    for node in nodes {
        let mut slots = node.slots.iter().flat_map(|&(first, last)| first..=last);
        if let Some(slot) = slots.find(|&slot| replace(&mut is_owned[usize::from(slot)], true)) {
            errors.push(error!(
                "slot {slot} has two owners, one is {}",
                "槽 {slot} 属于两个节点，其中一个是 {}", node.name
            ));
        }
    }
    // Don't report unowned slots if there are other errors, which may be what caused them.
    if errors.is_empty() {
        errors.extend(unowned_slots(&is_owned));
    }
    errors.extend(unknown_masters(nodes));
    errors
}

fn duplicates(nodes: &[&NodeLine]) -> Vec<Error> {
    let mut errors = Vec::new();
    let mut numbers: BTreeMap<NodeName, usize> = BTreeMap::new();
    let mut addrs: BTreeMap<String, NodeName> = BTreeMap::new();
    for (number, node) in (1..).zip(nodes) {
        let name = node.name;
        if let Some(first) = numbers.insert(name, number) {
            errors.push(error!(
                "node {name} is there twice, as node {first} and {number}",
                "节点 {name} 出现了两次，分别是第 {first} 个和第 {number} 个"
            ));
        } else if let Some(other) = addrs.insert(address(node), name) {
            errors.push(error!(
                "{} is the address of {other} and of {}",
                "{} 同时是 {other} 和 {} 的地址",
                address(node),
                node.name
            ));
        }
    }
    errors
}

fn unowned_slots(is_owned: &[bool]) -> Option<Error> {
    let first = is_owned.iter().position(|&owned| !owned)?;
    Some(match is_owned.iter().filter(|&&owned| !owned).count() {
        1 => error!("slot {first} has no owner", "槽 {first} 不属于任何节点"),
        count => error!(
            "{} slots have no owner, starting with slot {first}",
            "有 {} 个槽不属于任何节点，第一个是槽 {first}",
            grouped(count)
        ),
    })
}

fn unknown_masters(nodes: &[&NodeLine]) -> Vec<Error> {
    let listed = BTreeSet::from_iter(nodes.iter().map(|node| node.name));
    let mut errors = Vec::new();
    for node in nodes.iter().filter(|node| node.flags.has(NodeFlags::SLAVE)) {
        if node.master.is_none_or(|master| !listed.contains(&master)) {
            errors.push(error!(
                "{} is a replica of a node that is not in the text",
                "{} 是从节点，但它的主节点不在文本中",
                address(node)
            ));
        }
    }
    errors
}

/// The names of the two ends of an open slot.
struct Migration {
    from: String,
    to: String,
}

/// Both ends of a migration list its slot, and their replicas may do so too. A master's line wins.
fn migrations(nodes: &[&NodeLine]) -> BTreeMap<u16, Migration> {
    let name = |id: NodeName| match nodes.iter().find(|node| node.name == id) {
        Some(node) => address(node),
        None => format!("{}...", short_id(&id)),
    };
    let mut by_slot = BTreeMap::new();
    for node in nodes {
        for open in &node.open {
            if node.master.is_some() && by_slot.contains_key(&open.slot()) {
                continue;
            }
            let migration = match *open {
                OpenSlot::Migrating(_, to) => Migration { from: address(node), to: name(to) },
                OpenSlot::Importing(_, from) => Migration { from: name(from), to: address(node) },
            };
            by_slot.insert(open.slot(), migration);
        }
    }
    by_slot
}

/// Returns a note about open slots.
fn open_slots(nodes: &[&NodeLine]) -> Option<String> {
    let all = migrations(nodes);
    if all.is_empty() {
        return None;
    }
    let slots_are = if all.len() == 1 { "slot is" } else { "slots are" };
    let them = if all.len() == 1 { "it" } else { "them" };
    let more = if all.len() > MAX_OPEN_SLOTS_SHOWN { ", ..." } else { "" };
    let shown = all.iter().take(MAX_OPEN_SLOTS_SHOWN).map(|(slot, Migration { from, to })| {
        tr!("{slot} (from {from} to {to})", "{slot}（从 {from} 到 {to}）")
    });
    let shown = Vec::from_iter(shown).join(", ");
    Some(tr!(
        "{} {slots_are} open: {shown}{more}: a resharding runs, or was broken off; a \
         failover loses track of {them}",
        "{} 个槽处于迁移状态：{shown}{more}。重新分片正在进行，或曾被中断。\
         故障转移会丢掉迁移状态",
        all.len()
    ))
}

fn new_cluster_note(members: &[Member]) -> Option<String> {
    let idle = members
        .iter()
        .filter(|member| {
            member.master.is_none() && member.slots.is_empty() && !member.instance.is_down
        })
        .count();
    let followed: BTreeSet<usize> = members.iter().filter_map(|member| member.master).collect();
    let is_bare = |i: usize| !members[i].slots.is_empty() && !followed.contains(&i);
    let bare = (0..members.len()).any(is_bare);
    (idle > 0 && bare).then(|| {
        tr!(
            "not every master has a replica, and there are masters without slots ({idle}). In a \
             new cluster, a node may not know all replicas yet, so ask again in a few seconds",
            "有 {idle} 个主节点没有槽，同时有主节点没有从节点：在新建的集群中，\
             节点可能还不知道谁复制谁，请过几秒再问一次"
        )
    })
}
