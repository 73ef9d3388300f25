//! Reduces a large cluster to the part that determines what happens when certain nodes are lost.
//!
//! Only masters vote and report failures. So an extract keeps the complete shards that lose their
//! master, plus other masters without their replicas. It keeps several spare votes after the loss,
//! unless the full cluster has fewer. A cluster with half or a third of the nodes sends only a
//! quarter or a ninth of the messages.

use std::collections::BTreeSet;

use super::layout::Layout;
use super::{shards::Shards, survey::MANY_VOTES};

/// A reduced cluster, and the sets of nodes whose failure is simulated on it.
#[derive(Clone, Debug)]
pub struct Extract {
    pub layout: Layout,
    /// For each set of failing nodes, its index in the list passed to [`extracts`], and the indices
    /// of its nodes in `layout`.
    pub losses: Vec<(usize, BTreeSet<usize>)>,
}

/// Minimum number of masters in an extract, unless the cluster has fewer. Additional masters do not
/// affect the outages unless their votes are needed.
const MIN_MASTERS: usize = 100;

/// Several failure scenarios can share an extract only if it has at least this many masters per
/// replica.
const MASTERS_PER_REPLICA: usize = 4;

/// Returns reduced clusters for simulating the given node failures. Failures that affect the fewest
/// replicas come first.
pub fn extracts(layout: &Layout, shards: &Shards, losses: &[BTreeSet<usize>]) -> Vec<Extract> {
    let candidates = |lost: &BTreeSet<usize>| -> BTreeSet<usize> {
        let masters = lost.iter().filter(|&&m| shards.is_voter(m));
        masters.flat_map(|&m| shards.replicas(m)).copied().collect()
    };
    let mut by_size: Vec<(usize, BTreeSet<usize>)> =
        losses.iter().map(candidates).enumerate().collect();
    by_size.sort_by_key(|(_, candidates)| candidates.len());
    let mut groups: Vec<(Vec<usize>, BTreeSet<usize>)> = Vec::new();
    for (k, candidates) in by_size {
        match groups.last_mut() {
            Some((group, all))
                if all.union(&candidates).count()
                    <= MIN_MASTERS.min(shards.voter_count() as usize) / MASTERS_PER_REPLICA =>
            {
                group.push(k);
                all.extend(candidates);
            }
            _ => groups.push((vec![k], candidates)),
        }
    }
    let of = |(group, candidates): (Vec<usize>, BTreeSet<usize>)| {
        extract(layout, shards, losses, group, &candidates)
    };
    groups.into_iter().map(of).collect()
}

fn extract(
    layout: &Layout,
    shards: &Shards,
    losses: &[BTreeSet<usize>],
    group: Vec<usize>,
    candidates: &BTreeSet<usize>,
) -> Extract {
    let masters = |k: &usize| losses[*k].iter().copied().filter(|&m| shards.is_voter(m));
    let lost_masters: BTreeSet<usize> = group.iter().flat_map(masters).collect();
    let worst = group.iter().map(|k| masters(k).count()).max().unwrap_or(0);
    // Keep enough spare votes, and one master that never fails.
    let enough = MIN_MASTERS.max(2 * (worst + MANY_VOTES as usize + 1)).max(lost_masters.len() + 1);
    let mut others: Vec<usize> = shards.voters().filter(|m| !lost_masters.contains(m)).collect();
    let left = others.split_off(others.len().min(enough - lost_masters.len()));
    let kept: BTreeSet<usize> = lost_masters
        .into_iter()
        .chain(others.iter().copied())
        .chain(candidates.iter().copied())
        .collect();
    let kept: Vec<usize> = kept.into_iter().collect();
    let place = |k: &usize| kept.binary_search(k).ok();
    let mut members = Vec::new();
    for &k in &kept {
        let mut member = layout.members[k].clone();
        member.master = member.master.as_ref().and_then(place);
        // One master takes over the slots of those that are left out.
        if others.first() == Some(&k) {
            member.slots.extend(left.iter().flat_map(|&l| layout.members[l].slots.iter().copied()));
        }
        members.push(member);
    }
    let losses =
        group.into_iter().map(|k| (k, losses[k].iter().filter_map(place).collect())).collect();
    Extract { layout: Layout { members, notes: Vec::new(), version: layout.version }, losses }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::super::layout::tests::ring;
    use super::super::loss::{Class, judge};
    use super::super::shards::tests::layouts;
    use super::*;
    use crate::base::fuzz;

    #[test]
    fn drops_masters_that_do_not_affect_the_majority() {
        let hosts: Vec<String> = (0..300).map(|i| format!("h{i}")).collect();
        let l = ring(300, &hosts.iter().map(String::as_str).collect::<Vec<_>>());
        let shards = Shards::of(&l);
        for (lost, masters) in [(1, 100), (60, 128), (149, 300)] {
            let lost: BTreeSet<usize> = (0..lost).collect();
            let part = extracts(&l, &shards, std::slice::from_ref(&lost)).remove(0);
            assert_eq!(
                (part.layout.voters().count(), part.layout.members.len()),
                (masters, masters + lost.len())
            );
            let whole = judge(&l, &lost);
            let part = judge(&part.layout, &part.losses[0].1);
            assert_eq!((whole.class, whole.slots), (part.class, part.slots));
        }
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(fuzz::cases(300)))]

        #[test]
        fn an_extract_has_the_same_votes_and_heirs(l in layouts()) {
            let shards = Shards::of(&l);
            let all = l.units().into_iter().map(|u| u.nodes);
            let losses: Vec<BTreeSet<usize>> = all.filter(|lost| judge(&l, lost).class != Class::Survivable).collect();
            let mut seen = Vec::new();
            for part in extracts(&l, &shards, &losses) {
                for (k, lost) in &part.losses {
                    let whole = judge(&l, &losses[*k]);
                    let part = judge(&part.layout, lost);
                    prop_assert_eq!((whole.class, whole.votes, whole.needed), (part.class, part.votes, part.needed));
                    prop_assert_eq!((whole.slots, whole.stranded), (part.slots, part.stranded));
                    seen.push(*k);
                }
            }
            seen.sort_unstable();
            prop_assert_eq!(seen, (0..losses.len()).collect::<Vec<_>>());
        }
    }
}
