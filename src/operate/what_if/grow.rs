//! Grows a cluster to three masters with slots. With only one or two, no master can fail over,
//! because the survivors are not a majority.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use super::instance::{Instance, Instances as _};
use super::layout::{Layout, Member};
use super::moves::{Deed, Move};
use super::procedure::cluster::ClusterChange;
use super::procedure::order::running_replicas;
use super::rearrange::{NEW_HOST, THIRD_HOST};
use engine::base::tr;
use engine::redis::rules::majority;
use slot::SLOTS;

/// Minimum number of masters with slots for an automatic failover.
pub(super) const MIN_MASTERS: usize = 3;

/// Returns changes that grow the cluster to three masters with slots and replicas, and the
/// resulting layout. `None` if three masters already have slots. Uses masters without slots first,
/// then spare replicas, then new nodes.
pub(crate) fn add_masters(layout: &Layout) -> Option<(Vec<ClusterChange>, Layout)> {
    if layout.voters().count() >= MIN_MASTERS || !has_running_master(layout) {
        return None;
    }
    let mut grown = layout.clone();
    let mut tasks = Vec::new();
    // `rebalance` gives slots to all masters that it reaches.
    let takes_slots = |member: &Member| {
        member.master.is_none() && !(member.instance.is_down && member.slots.is_empty())
    };
    let mut masters: Vec<usize> =
        (0..grown.members.len()).filter(|&node| takes_slots(&grown.members[node])).collect();
    while masters.len() < MIN_MASTERS {
        if let Some(spare) = spare_replica(&grown) {
            grown.members[spare].master = None;
            tasks.push(ClusterChange::Detach(spare));
            masters.push(spare);
        } else {
            let host =
                if grown.members.len() == layout.members.len() { NEW_HOST } else { THIRD_HOST };
            masters.push(join(&mut grown, &mut tasks, host.into()));
        }
    }
    tasks.push(ClusterChange::Rebalance);
    divide_slots(&mut grown, &masters);
    // Add a new replica for each master without one, unless a spare replica can move to it.
    for master in masters {
        if grown.replicas(master).next().is_none() && spare_replica(&grown).is_none() {
            let host = least_loaded_host(&grown, master);
            let node = join(&mut grown, &mut tasks, host);
            apply_move(&mut grown, &mut tasks, Move { node, deed: Deed::Replicate(master) });
        }
    }
    Some((tasks, grown))
}

/// Returns the tasks that move masters to a third host, and the resulting layout. With only two
/// hosts, one of them is always needed for a majority. Returns `None` unless there are exactly two
/// hosts.
pub(crate) fn add_host(layout: &Layout) -> Option<(Vec<ClusterChange>, Layout)> {
    let hosts: BTreeSet<&str> = layout.instances().map(|it| it.place.host.as_str()).collect();
    if hosts.len() != 2 || !has_running_master(layout) {
        return None;
    }
    let mut grown = layout.clone();
    let voters = layout.voters().count();
    let mut tasks = Vec::new();
    for host in hosts {
        let masters: Vec<usize> = grown.voters().filter(|&node| grown.host(node) == host).collect();
        // Leave only a minority of the masters on this host, so that the others keep the majority
        // without it.
        for &master in masters.iter().skip(voters - majority(voters)) {
            let node = join(&mut grown, &mut tasks, THIRD_HOST.into());
            apply_move(&mut grown, &mut tasks, Move { node, deed: Deed::Replicate(master) });
            apply_move(&mut grown, &mut tasks, Move { node, deed: Deed::Failover });
        }
    }
    (!tasks.is_empty()).then_some((tasks, grown))
}

/// Gives each of the masters an equal range of slots.
fn divide_slots(layout: &mut Layout, masters: &[usize]) {
    let first_slot = |share: usize| (share * usize::from(SLOTS) / masters.len()) as u16;
    for (share, &master) in masters.iter().enumerate() {
        layout.members[master].slots = vec![(first_slot(share), first_slot(share + 1) - 1)];
    }
}

fn has_running_master(layout: &Layout) -> bool {
    layout.voters().any(|master| layout.is_running(master))
}

/// Adds an empty master on a host, and returns its index.
fn join(layout: &mut Layout, tasks: &mut Vec<ClusterChange>, host: String) -> usize {
    let number = 1 + tasks.iter().filter(|task| matches!(task, ClusterChange::Join(_))).count();
    // The id sorts after all real ones, which are hexadecimal.
    let id = format!("{number:z>40}");
    let addr = tr!("new node {number}", "新节点 {number}");
    tasks.push(ClusterChange::Join(host.clone()));
    let instance = Instance { id, ..Instance::new(addr, host) };
    layout.members.push(Member { instance, ..Member::default() });
    layout.members.len() - 1
}

fn apply_move(layout: &mut Layout, tasks: &mut Vec<ClusterChange>, change: Move) {
    change.apply(layout);
    tasks.push(ClusterChange::Move(change));
}

/// Picks a spare replica from the master with the most healthy replicas. Returns `None` if no
/// master has more than one.
fn spare_replica(layout: &Layout) -> Option<usize> {
    let donors = layout.voters().filter(|&master| running_replicas(layout, master).len() > 1);
    let donor = donors.min_by_key(|&master| Reverse(running_replicas(layout, master).len()))?;
    // Prefer the replica whose host has the fewest nodes.
    let replicas = running_replicas(layout, donor).into_iter();
    replicas.min_by_key(|&replica| nodes_on(layout, layout.host(replica)))
}

fn nodes_on(layout: &Layout, host: &str) -> usize {
    layout.instances().filter(|it| it.place.host == host).count()
}

/// Returns the host with the fewest nodes, excluding the one that `master` runs on.
fn least_loaded_host(layout: &Layout, master: usize) -> String {
    let hosts = layout.instances().map(|it| it.place.host.as_str());
    let others = hosts.filter(|host| *host != layout.host(master));
    others.min_by_key(|host| nodes_on(layout, host)).unwrap_or(NEW_HOST).into()
}

#[cfg(test)]
mod tests {
    use super::super::layout::tests::ring;
    use super::super::loss::{Class, judge};
    use super::super::moves::repair;
    use super::*;

    fn grow(layout: &Layout) -> Option<(Vec<String>, Layout)> {
        let (tasks, after) = add_masters(layout)?;
        Some((crate::what_if::procedure::cluster::procedure(layout, &tasks).commands(), after))
    }

    fn fatal(layout: &Layout) -> usize {
        layout.units().iter().filter(|u| judge(layout, &u.nodes).class == Class::Fatal).count()
    }

    #[test]
    fn turns_a_spare_replica_into_the_third_master() {
        let mut l = ring(2, &["a", "b"]);
        for (k, host) in [(0, "c"), (1, "d")] {
            let id = format!("{k:f>40}");
            let instance = Instance { id, ..Instance::new(format!("10.0.2.{k}:7000"), host) };
            l.members.push(Member { instance, ..l.members[2 + k].clone() });
        }
        assert!(fatal(&l) > 0);
        let (lines, after) = grow(&l).unwrap();
        assert!(
            lines[1].ends_with("cluster reset") && lines[5].contains("--cluster-use-empty-masters"),
            "{lines:?}"
        );
        assert_eq!((after.voters().count(), after.members.len()), (3, 6));
        assert_eq!(fatal(&repair(&after, 9).1), 0);
        assert_eq!(grow(&after), None);
    }

    #[test]
    fn adds_new_nodes_if_there_is_no_spare_replica() {
        let (lines, after) = grow(&ring(2, &["a", "b"])).unwrap();
        assert_eq!((after.members.len(), fatal(&repair(&after, 9).1)), (6, 0), "{lines:?}");
    }

    #[test]
    fn adds_five_nodes_to_a_single_one() {
        let text = format!("{:0>40} :7000@17000 myself,master - 0 0 0 connected 0-16383\n", 1);
        let (_, after) = grow(&Layout::read("n", text.as_bytes()).unwrap()).unwrap();
        assert_eq!((after.members.len(), fatal(&after)), (6, 0));
    }

    #[test]
    fn moves_a_master_to_a_third_host() {
        let mut l = ring(3, &["a", "b"]);
        l.members[5].instance.place.host = "b".into();
        let (tasks, after) = add_host(&l).unwrap();
        assert_eq!((tasks.len(), fatal(&l), fatal(&after)), (3, 1, 0), "{tasks:?}");
        assert_eq!(add_host(&ring(3, &["a", "b", "c"])), None);
    }

    #[test]
    fn gives_slots_to_a_master_without_any() {
        let mut l = ring(3, &["a", "b", "c"]);
        l.members[0].slots = vec![(0, 9999)];
        l.members[1].slots = vec![(10_000, 16_383)];
        l.members[2].slots = Vec::new();
        let (lines, after) = grow(&l).unwrap();
        assert_eq!((lines.len(), after.voters().count()), (1, 3), "{lines:?}");
    }
}
