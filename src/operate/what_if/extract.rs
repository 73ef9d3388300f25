//! Reduces a large cluster to the part that determines what happens when certain nodes are lost.
//!
//! Only masters vote and report failures. So an extract keeps the complete shards that lose their
//! master, plus other masters without their replicas. It keeps several spare votes after the loss,
//! unless the full cluster has fewer. A cluster with half or a third of the nodes sends only a
//! quarter or a ninth of the messages.

use std::collections::BTreeSet;

use super::layout::Layout;
use super::{shards::Shards, survey::MANY_VOTES};
use support::Order as _;

/// A reduced cluster, and the sets of nodes whose failure is simulated on it.
#[derive(Clone, Debug)]
pub struct Extract {
    pub layout: Layout,
    pub losses: Vec<ExtractedLoss>,
}

#[derive(Clone, Debug)]
pub struct ExtractedLoss {
    /// The position of the loss in the list passed to [`extracts`].
    pub position: usize,
    /// The failing nodes, as members of [`Extract::layout`].
    pub nodes: BTreeSet<usize>,
}

/// A loss in the full cluster.
struct Loss<'a> {
    position: usize,
    nodes: &'a BTreeSet<usize>,
    /// The lost masters that own slots.
    masters: Vec<usize>,
}

/// Losses that share an extract.
struct Batch<'a> {
    losses: Vec<Loss<'a>>,
    /// The replicas of all lost masters.
    replicas: BTreeSet<usize>,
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
    let mut singles = Vec::new();
    for (position, nodes) in losses.iter().enumerate() {
        let masters = Vec::from_iter(nodes.iter().copied().filter(|&node| shards.is_voter(node)));
        let replicas = masters.iter().flat_map(|&node| shards.replicas(node)).copied().collect();
        singles.push(Batch { losses: vec![Loss { position, nodes, masters }], replicas });
    }
    singles.order_by_key(|single| single.replicas.len());

    let max_replicas = MIN_MASTERS.min(shards.voter_count() as usize) / MASTERS_PER_REPLICA;
    let mut batches: Vec<Batch<'_>> = Vec::new();
    for single in singles {
        if let Some(batch) = batches.last_mut()
            && batch.replicas.union(&single.replicas).count() <= max_replicas
        {
            batch.losses.extend(single.losses);
            batch.replicas.extend(single.replicas);
        } else {
            batches.push(single);
        }
    }
    batches.iter().map(|batch| extract(layout, shards, batch)).collect()
}

fn extract(layout: &Layout, shards: &Shards, batch: &Batch<'_>) -> Extract {
    let lost_masters: BTreeSet<usize> =
        batch.losses.iter().flat_map(|loss| &loss.masters).copied().collect();
    let worst = batch.losses.iter().map(|loss| loss.masters.len()).max().unwrap_or(0);
    // Keep enough spare votes, and one master that never fails.
    let enough = MIN_MASTERS.max(2 * (worst + MANY_VOTES as usize + 1)).max(lost_masters.len() + 1);
    let others = Vec::from_iter(shards.voters().filter(|master| !lost_masters.contains(master)));
    let (bystanders, omitted) = others.split_at(others.len().min(enough - lost_masters.len()));

    let mut kept = lost_masters;
    kept.extend(bystanders);
    kept.extend(&batch.replicas);
    let kept = Vec::from_iter(kept);
    let renumbered = |node: &usize| kept.binary_search(node).ok();

    let mut members = Vec::new();
    for &node in &kept {
        let mut member = layout.members[node].clone();
        member.master = member.master.as_ref().and_then(renumbered);
        // One master takes over the slots of those that are left out.
        if bystanders.first() == Some(&node) {
            member.slots.extend(omitted.iter().flat_map(|&master| &layout.members[master].slots));
        }
        members.push(member);
    }
    let mut losses = Vec::new();
    for loss in &batch.losses {
        let nodes = loss.nodes.iter().filter_map(renumbered).collect();
        losses.push(ExtractedLoss { position: loss.position, nodes });
    }
    Extract { layout: Layout { members, notes: Vec::new(), version: layout.version }, losses }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::super::instance::Instances as _;
    use super::super::layout::tests::ring;
    use super::super::loss::{Class, judge};
    use super::super::shards::tests::layouts;
    use super::*;
    use testkit::fuzz;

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
            let part = judge(&part.layout, &part.losses[0].nodes);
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
                for loss in &part.losses {
                    let whole = judge(&l, &losses[loss.position]);
                    let part = judge(&part.layout, &loss.nodes);
                    prop_assert_eq!((whole.class, whole.votes, whole.needed), (part.class, part.votes, part.needed));
                    prop_assert_eq!((whole.slots, whole.stranded), (part.slots, part.stranded));
                    seen.push(loss.position);
                }
            }
            seen.sort_unstable();
            prop_assert_eq!(seen, (0..losses.len()).collect::<Vec<_>>());
        }
    }
}
