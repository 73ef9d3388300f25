//! Grows a cluster to three masters with slots. With only one or two, no master can fail over,
//! because the survivors are not a majority.

use std::collections::BTreeSet;

use super::layout::{Layout, Member};
use super::loss::promote;
use super::rearrange::{NEW_HOST, THIRD_HOST, on_host};
use crate::base::tr;
use crate::files::shell_quote;
use crate::slot::SLOTS;

/// Minimum number of masters with slots for an automatic failover.
const MASTERS: usize = 3;

/// Returns commands that grow the cluster to three masters with slots and replicas, and the
/// resulting layout. `None` if three masters already have slots. Uses masters without slots first,
/// then spare replicas, then new nodes.
pub fn grow(layout: &Layout) -> Option<(Vec<String>, Layout)> {
    let mut l = layout.clone();
    let first = l.voters().find(|&k| !l.members[k].failing)?;
    let (first_addr, cli) = (l.members[first].addr.clone(), l.members[first].redis_cli());
    let entry = shell_quote(&first_addr).into_owned();
    let mut lines = Vec::new();
    let mut masters: Vec<usize> = l.voters().collect();
    let mut new = 0;
    if masters.len() >= MASTERS {
        return None;
    }
    while masters.len() < MASTERS {
        let is_idle = |&k: &usize| {
            let m = &l.members[k];
            m.master.is_none() && m.slots.is_empty() && !m.failing && !masters.contains(&k)
        };
        let next = if let Some(idle) = (0..l.members.len()).find(is_idle) {
            idle
        } else if let Some(spare) = spare(&l) {
            let m = &mut l.members[spare];
            m.master = None;
            lines.push(format!("{} cluster reset", m.ask()));
            // Use CLUSTER MEET, because `add-node` rejects a node that is already known to the
            // cluster.
            let (ip, port) = first_addr.rsplit_once(':').unwrap_or((&first_addr, ""));
            lines.push(format!(
                "{} cluster meet {} {}",
                m.ask(),
                shell_quote(ip),
                shell_quote(port)
            ));
            spare
        } else {
            new += 1;
            let host = if new == 1 { NEW_HOST } else { THIRD_HOST };
            lines.push(add_node(host, cli, &entry));
            newcomer(&mut l, new, None, host.into())
        };
        masters.push(next);
    }
    // `rebalance` requires all nodes to agree on the configuration, so allow a few seconds for
    // gossip.
    let wait = if lines.is_empty() { "" } else { "sleep 10; " };
    lines.push(format!("{wait}{cli} --cluster rebalance {entry} --cluster-use-empty-masters"));
    for (i, &k) in masters.iter().enumerate() {
        let bound = |i: usize| (i * usize::from(SLOTS) / MASTERS) as u16;
        l.members[k].slots = vec![(bound(i), bound(i + 1) - 1)];
    }
    // Add a new replica for each master without one, unless a spare replica can migrate to it.
    for k in masters {
        if l.replicas(k).next().is_none() && spare(&l).is_none() {
            new += 1;
            let host = quiet_host(&l, k);
            lines.push(add_node(&host, cli, &format!("{entry} --cluster-slave")));
            newcomer(&mut l, new, Some(k), host);
        }
    }
    Some((lines, l))
}

/// Returns the commands that move masters to a third host, and the resulting layout. With only two
/// hosts, one of them is always needed for a majority. Returns `None` unless there are exactly two
/// hosts.
pub(crate) fn add_host(layout: &Layout) -> Option<(Vec<String>, Layout)> {
    let mut l = layout.clone();
    let hosts: BTreeSet<&str> = layout.members.iter().map(|m| m.host.as_str()).collect();
    let entry = &layout.members[layout.voters().find(|&k| !layout.members[k].failing)?];
    let (cli, voters) = (entry.redis_cli(), layout.voters().count());
    let mut lines = Vec::new();
    for host in hosts.iter().filter(|_| hosts.len() == 2) {
        let masters: Vec<usize> = l.voters().filter(|&k| l.members[k].host == *host).collect();
        // Leave only a minority of the masters on this host, so that the others keep the majority
        // without it.
        for &master in masters.iter().skip(voters - (voters / 2 + 1)) {
            let arguments = format!(
                "{} --cluster-slave --cluster-master-id {}",
                shell_quote(&entry.addr),
                l.members[master].id
            );
            lines.push(add_node(THIRD_HOST, cli, &arguments));
            lines.push(format!("{cli} -h ITS-IP -p PORT cluster failover"));
            let new = newcomer(&mut l, lines.len() / 2, Some(master), THIRD_HOST.into());
            promote(&mut l, new);
        }
    }
    (!lines.is_empty()).then_some((lines, l))
}

/// Returns the step that starts a node on `host` and adds it to the cluster.
fn add_node(host: &str, cli: &str, arguments: &str) -> String {
    let command = format!("{cli} --cluster add-node ITS-IP:PORT {arguments}");
    on_host(host, &tr!("start a node, then {command}", "启动一个节点，然后执行 {command}"))
}

/// Picks a spare replica from the master with the most healthy replicas. Returns `None` if no
/// master has more than one.
fn spare(l: &Layout) -> Option<usize> {
    let alive = |m: usize| l.replicas(m).filter(|&r| !l.members[r].failing);
    let richest = l
        .voters()
        .filter(|&m| alive(m).count() > 1)
        .max_by_key(|&m| (alive(m).count(), usize::MAX - m))?;
    // Prefer the replica whose host has the fewest nodes.
    let company = |r: usize| l.members.iter().filter(|m| m.host == l.members[r].host).count();
    alive(richest).min_by_key(|&r| (company(r), r))
}

/// Returns the host with the fewest nodes, excluding the one that `master` runs on.
fn quiet_host(l: &Layout, master: usize) -> String {
    let nodes = |host: &str| l.members.iter().filter(|m| m.host == host).count();
    let others =
        l.members.iter().map(|m| m.host.as_str()).filter(|host| *host != l.members[master].host);
    others.min_by_key(|host| nodes(host)).unwrap_or(NEW_HOST).into()
}

fn newcomer(l: &mut Layout, number: usize, master: Option<usize>, host: String) -> usize {
    let id = format!("{number:z>40}");
    let addr = tr!("new node {number}", "新节点 {number}");
    l.members.push(Member { id, addr, master, host, ..Member::default() });
    l.members.len() - 1
}

#[cfg(test)]
mod tests {
    use super::super::layout::tests::ring;
    use super::super::loss::{Class, judge};
    use super::super::moves::repair;
    use super::*;

    fn fatal(l: &Layout) -> usize {
        l.units().iter().filter(|u| judge(l, &u.nodes).class == Class::Fatal).count()
    }

    #[test]
    fn turns_a_spare_replica_into_the_third_master() {
        let mut l = ring(2, &["a", "b"]);
        for (k, host) in [(0, "c"), (1, "d")] {
            let more = Member {
                addr: format!("10.0.2.{k}:7000"),
                id: format!("{k:f>40}"),
                ..l.members[2 + k].clone()
            };
            l.members.push(Member { host: host.into(), ..more });
        }
        assert!(fatal(&l) > 0);
        let (lines, after) = grow(&l).unwrap();
        assert!(
            lines[0].ends_with("cluster reset") && lines[2].contains("--cluster-use-empty-masters"),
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
        l.members[5].host = "b".into();
        let (lines, after) = add_host(&l).unwrap();
        assert_eq!((lines.len(), fatal(&l), fatal(&after)), (2, 1, 0), "{lines:?}");
        assert_eq!(add_host(&ring(3, &["a", "b", "c"])), None);
    }

    #[test]
    fn gives_slots_to_a_master_without_any() {
        let mut l = ring(3, &["a", "b", "c"]);
        l.members[0].slots = vec![(0, 9999)];
        (l.members[1].slots, l.members[2].slots) = (vec![(10_000, 16_383)], Vec::new());
        let (lines, after) = grow(&l).unwrap();
        assert_eq!((lines.len(), after.voters().count()), (1, 3), "{lines:?}");
    }
}
