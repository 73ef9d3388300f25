//! Converts parsed nodes to a layout, with errors for impossible data and notes about unusual data.

use std::collections::{BTreeMap, BTreeSet};

use super::layout::{Layout, Member};
use super::places::is_loopback;
use crate::base::listed;
use crate::redis::rules::Version;
use crate::slot::SLOTS;
use crate::text::{NodeFlags, NodeLine, NodeName, NodesText, OpenSlot};

/// The address to assume for a node that does not know its own address yet.
const HERE: &str = "127.0.0.1";
/// Maximum number of open slots to list.
const SHOWN: usize = 5;

/// Converts parsed nodes to a layout. `all_up` means that every slot-owning master is reachable.
///
/// # Errors
/// Returns all errors. See [`Layout::read`].
pub(super) fn read(file: &str, text: &NodesText, all_up: bool) -> Result<Layout, Vec<String>> {
    let mut notes = Vec::new();
    let mut all = text.nodes.clone();
    let alive: BTreeSet<String> = all.iter().filter(|n| !is_failing(n)).map(address).collect();
    // If a running node has taken over a failed node's address, treat the failed node as having no
    // address.
    for n in all.iter_mut().filter(|n| is_failing(n) && alive.contains(&address(n))) {
        n.flags = n.flags.with(NodeFlags::NOADDR);
    }
    let followed: BTreeSet<NodeName> = all.iter().filter_map(|n| n.master).collect();
    // Ignore nodes that have no known address, no slots and no replicas.
    let belongs = |n: &&NodeLine| !is_lost(n) || !n.slots.is_empty() || followed.contains(&n.name);
    let (nodes, left): (Vec<&NodeLine>, Vec<&NodeLine>) = all.iter().partition(belongs);
    notes.extend(left.iter().map(|n| leftover(n)));
    let wrong = mistakes(file, &nodes);
    if !wrong.is_empty() {
        return Err(wrong);
    }
    let index: BTreeMap<NodeName, usize> =
        nodes.iter().enumerate().map(|(k, n)| (n.name, k)).collect();
    let master = |n: &NodeLine| n.master.and_then(|m| index.get(&m).copied());
    let mut members: Vec<Member> = nodes.iter().map(|n| member(n, master(n))).collect();
    notes.extend(open_slots(&nodes, &members, all_up));
    let asked = nodes
        .iter()
        .zip(&members)
        .find(|(n, _)| n.flags.has(NodeFlags::MYSELF))
        .map(|(_, m)| m.host.clone());
    match asked.filter(|host| !is_loopback(host)) {
        Some(host) => notes.extend(misnamed(&mut members, &host)),
        None => place_those_that_were_asked(&mut members),
    }
    notes.extend(newborn(&members));
    Ok(Layout { members, notes, version: Version::default() })
}

/// Returns whether the node has no known address, or has not completed its handshake.
fn is_lost(n: &NodeLine) -> bool {
    let is_named = !n.ip.is_empty() || n.flags.has(NodeFlags::MYSELF);
    n.flags.has(NodeFlags::NOADDR) || n.flags.has(NodeFlags::HANDSHAKE) || !is_named
}

/// Returns whether CLUSTER NODES shows the node as PFAIL or FAIL, in a handshake, or without a
/// known address.
pub(super) fn is_failing(n: &NodeLine) -> bool {
    n.flags.has(NodeFlags::PFAIL) || n.flags.has(NodeFlags::FAIL) || is_lost(n)
}

fn leftover(n: &NodeLine) -> String {
    let id = &n.name.as_str()[..8];
    if n.flags.has(NodeFlags::HANDSHAKE) {
        let addr = format!("{}:{}", n.ip, n.port);
        return format!("{addr} is in handshake and no member yet; it is left out");
    }
    format!(
        "node {id}... has no slots, and no address or one that another node has now: it was \
         replaced or reset. CLUSTER FORGET {} on every node removes it",
        n.name
    )
}

/// Returns a node's address, falling back to a prefix of its id.
pub(super) fn address(n: &NodeLine) -> String {
    if is_lost(n) {
        let id = &n.name.as_str()[..8];
        let was = if n.ip.is_empty() {
            "no address".into()
        } else {
            format!("was {}:{}", n.ip, n.client_port().0)
        };
        return format!("{id}... ({was})");
    }
    format!("{}:{}", if n.ip.is_empty() { HERE } else { &n.ip }, n.client_port().0)
}

fn member(n: &NodeLine, master: Option<usize>) -> Member {
    let addr = address(n);
    Member {
        id: n.name.to_string(),
        master,
        slots: n.slots.clone(),
        no_failover: n.flags.has(NodeFlags::NOFAILOVER),
        failing: is_failing(n),
        host: if is_lost(n) {
            addr.clone()
        } else {
            addr.rsplit_once(':').map_or("", |(ip, _)| ip).into()
        },
        addr,
        hostname: n.hostname.clone(),
        tls: n.client_port().1,
        ..Member::default()
    }
}

/// Returns an error for each inconsistency that no real cluster could have.
fn mistakes(file: &str, nodes: &[&NodeLine]) -> Vec<String> {
    let mut wrong = Vec::new();
    let mut index: BTreeMap<NodeName, usize> = BTreeMap::new();
    let mut addrs: BTreeMap<String, NodeName> = BTreeMap::new();
    for (i, n) in nodes.iter().enumerate() {
        if let Some(first) = index.insert(n.name, i) {
            let (name, first, second) = (n.name, first + 1, i + 1);
            wrong.push(format!("{file}: node {name} is there twice, as node {first} and {second}"));
        } else if let Some(other) = addrs.insert(address(n), n.name) {
            wrong.push(format!(
                "{file}: {} is the address of {other} and of {}",
                address(n),
                n.name
            ));
        }
    }
    if nodes.is_empty() {
        wrong.push(format!(
            "{file}: no node; expected the output of CLUSTER NODES, or a nodes.conf"
        ));
    }
    let mut owner: Vec<Option<usize>> = vec![None; SLOTS.into()];
    for (i, n) in nodes.iter().enumerate() {
        let mut slots = n.slots.iter().flat_map(|&(a, b)| a..=b);
        if let Some(slot) = slots.find(|&s| owner[usize::from(s)].replace(i).is_some()) {
            wrong.push(format!("{file}: slot {slot} has two owners, one is {}", n.name));
        }
    }
    let bare = owner.iter().filter(|o| o.is_none()).count();
    let is_orphan = |n: &&&NodeLine| {
        n.flags.has(NodeFlags::SLAVE) && n.master.is_none_or(|m| !index.contains_key(&m))
    };
    let orphans = nodes.iter().filter(is_orphan).map(|n| address(n)).collect::<Vec<_>>();
    // Don't report unowned slots if there are other errors, which may be what caused them.
    let is_whole = !wrong.is_empty() || bare == 0 && orphans.is_empty();
    if !is_whole && bare > 0 {
        let first = owner.iter().position(Option::is_none).unwrap_or(0);
        wrong.push(format!("{file}: {bare} slots have no owner, the first is {first}"));
    }
    let orphan =
        |addr: &String| format!("{file}: {addr} is a replica of a node that is not in the text");
    wrong.extend(orphans.iter().map(orphan));
    if !is_whole {
        wrong.extend(nodes.iter().find(|n| !is_failing(n)).map(|n| incomplete(n, nodes)));
    }
    wrong
}

/// Explains how to get complete output when a master is missing from it. Also warns against
/// `redis-cli --cluster fix`, which would assign that master's slots to other nodes.
fn incomplete(node: &NodeLine, nodes: &[&NodeLine]) -> String {
    let ask = member(node, None).ask();
    let warning = crate::explain::restart::Files::Unknown.warning();
    let next = if nodes.iter().any(|n| n.flags.has(NodeFlags::MYSELF)) {
        format!(
            "Either the text is cut off, or a master was removed. Next: `{ask} cluster info`. \
             With cluster_known_nodes above {}, paste the complete text. Otherwise, copy the \
             data of its replicas before anything else.\n{warning}.\nThen start the node that had \
             the slots, and add it again with `cluster meet`.",
            nodes.len()
        )
    } else {
        format!(
            "Their master is probably down, because `--cluster check` leaves out nodes that it \
             cannot reach.\n{warning}.\nNext: pass the output of `{ask} cluster nodes` to what-if, \
             which shows the replica to promote."
        )
    };
    format!(
        "{next}\nDo not run `redis-cli --cluster fix`: if the master returns later, it deletes \
         its keys."
    )
}

/// Returns a note about open slots.
fn open_slots(nodes: &[&NodeLine], members: &[Member], all_up: bool) -> Option<String> {
    let name = |id: NodeName| {
        let at = nodes.iter().position(|n| n.name == id);
        at.map_or_else(|| format!("{}...", &id.as_str()[..8]), |k| members[k].addr.clone())
    };
    let one = |me: &str, open: &OpenSlot| match open {
        OpenSlot::Migrating(slot, to) => format!("{slot} (from {me} to {})", name(*to)),
        OpenSlot::Importing(slot, from) => format!("{slot} (from {} to {me})", name(*from)),
    };
    let all =
        nodes.iter().zip(members).flat_map(|(n, m)| n.open.iter().map(|open| one(&m.addr, open)));
    let all: Vec<String> = all.collect();
    let (slot, verb, them) =
        if all.len() == 1 { ("slot", "is", "it") } else { ("slots", "are", "them") };
    let more = if all.len() > SHOWN { ", ..." } else { "" };
    let shown = all.iter().take(SHOWN).cloned().collect::<Vec<_>>().join(", ");
    // redis-cli can close an open slot only on a master.
    let on_replica =
        nodes.iter().zip(members).find(|(n, m)| !n.open.is_empty() && m.master.is_some());
    let cure = match on_replica.and_then(|(n, m)| Some((n.open.first()?, &members[m.master?]))) {
        _ if !all_up => format!("close {them} when all masters can be reached again"),
        Some((OpenSlot::Migrating(slot, _) | OpenSlot::Importing(slot, _), master)) => {
            let more = if all.len() > 1 { ", and the same for the others" } else { "" };
            format!(
                "`{} cluster setslot {slot} stable` on the master closes it{more}",
                master.ask()
            )
        }
        None => format!("redis-cli --cluster fix closes {them}"),
    };
    (!all.is_empty()).then(|| {
        format!(
            "{} {slot} {verb} open: {shown}{more}: a resharding runs, or was broken off; a \
             failover loses track of {them}, and {cure}",
            all.len()
        )
    })
}

/// Places nodes with a loopback address on the host of the node that printed the table, because no
/// other host can reach such an address. Returns a note about this.
fn misnamed(members: &mut [Member], asked: &str) -> Option<String> {
    let other = members
        .iter()
        .find(|m| m.host != asked && !is_loopback(&m.host) && !m.failing)
        .map(Member::ask);
    let mut here: Vec<&mut Member> = members.iter_mut().filter(|m| is_loopback(&m.host)).collect();
    here.iter_mut().for_each(|m| m.host = asked.into());
    let first = here.first()?;
    let port = first.addr.rsplit_once(':').map_or("", |(_, port)| port);
    let names = listed(&here.iter().map(|m| &m.addr).collect::<Vec<_>>());
    let cure =
        other.map(|ask| format!(": `{ask} cluster meet {asked} {port}` tells them the right one"));
    Some(format!(
        "{names} runs on {asked}, but is known by an address at which other hosts cannot reach \
         it{}",
        cure.unwrap_or_default()
    ))
}

/// Records the candidate hosts for nodes with a loopback address: any host on which their ports are
/// free. If no host qualifies, the nodes are assumed to have a host of their own.
fn place_those_that_were_asked(members: &mut [Member]) {
    let addrs = members.iter().map(|m| m.addr.rsplit_once(':').unwrap_or((&m.addr, "")));
    let (here, others): (Vec<_>, Vec<_>) = addrs.partition(|(ip, _)| is_loopback(ip));
    let mut is_taken: BTreeMap<&str, bool> = BTreeMap::new();
    for (ip, port) in others {
        *is_taken.entry(ip).or_default() |= here.iter().any(|(_, taken)| *taken == port);
    }
    let free = is_taken.into_iter().filter(|(_, is_taken)| !is_taken);
    let maybe: Vec<String> = free.map(|(ip, _)| ip.into()).collect();
    members.iter_mut().filter(|m| is_loopback(&m.host)).for_each(|m| m.maybe = maybe.clone());
}

/// Returns a note about the nodes whose host had to be guessed.
pub(super) fn guess(members: &[Member]) -> Option<String> {
    let (here, others): (Vec<&Member>, Vec<&Member>) =
        members.iter().partition(|m| is_loopback(&m.host));
    let (first, _) = (here.first()?, others.first()?);
    let names = listed(&here.iter().map(|m| &m.addr).collect::<Vec<_>>());
    Some(match &first.maybe[..] {
        [] => format!(
            "{names} is where the cluster was asked: it is taken to run on a host of its own, \
             since its port is taken on all others; --hosts FILE says otherwise"
        ),
        maybe => format!(
            "{names} is where the cluster was asked: its host is unknown, and may be {}. The \
             worst case is taken until --hosts FILE names it",
            maybe.join(" or ")
        ),
    })
}

fn newborn(members: &[Member]) -> Option<String> {
    let idle =
        members.iter().filter(|m| m.master.is_none() && m.slots.is_empty() && !m.failing).count();
    let followed: BTreeSet<usize> = members.iter().filter_map(|m| m.master).collect();
    let is_bare = |i: usize| !members[i].slots.is_empty() && !followed.contains(&i);
    let bare = (0..members.len()).any(is_bare);
    (idle > 0 && bare).then(|| {
        format!(
            "{idle} masters without slots, and masters without a replica: in a new cluster a node \
             may not have heard yet who replicates whom; ask again in some seconds"
        )
    })
}
