//! A compact representation of slot owners and their replicas, for quickly evaluating the loss of
//! nodes.
//!
//! Only the lost nodes and their shards are examined, so the cost does not depend on the size of
//! the cluster.

use std::collections::BTreeSet;

use super::layout::{Layout, Member};
use super::loss::Class;
use engine::redis::rules::majority;
use support::Order as _;

/// The shards of a layout.
#[derive(Clone, Debug)]
pub struct Shards {
    nodes: Vec<ShardMember>,
    /// The indices of each node's replicas, in ascending order.
    replicas: Vec<Vec<usize>>,
    voters: u32,
    /// Number of masters that own slots but have no replica.
    without_replica: u32,
}

#[derive(Clone, Copy, Debug)]
struct ShardMember {
    master: Option<usize>,
    slots: u32,
    /// Index of the node that owned this node's slots in the original layout.
    original_owner: usize,
    is_promotable: bool,
    /// The node's position when all nodes are sorted by id.
    rank: usize,
}

/// A numeric summary of the effect of losing some nodes. Kept small, because a survey can hold a
/// million of them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LossSummary {
    pub class: Class,
    /// Number of lost masters that own slots.
    pub masters: u32,
    /// Number of slots that the lost masters own.
    pub slots: u32,
    /// Number of slots that no replica can take over.
    pub stranded: u32,
    /// Number of remaining masters with slots. Each has one vote.
    pub votes: u32,
    /// Number of votes needed to win an election.
    pub needed: u32,
    /// Number of masters left without a replica once the failovers have completed.
    pub bare: u32,
}

impl Shards {
    pub fn of(layout: &Layout) -> Shards {
        let mut by_name: Vec<usize> = (0..layout.members.len()).collect();
        by_name.order_by_key(|&node| &layout.members[node].instance.id);
        let member = |(node, member): (usize, &Member)| ShardMember {
            master: member.master,
            slots: member.owned(),
            original_owner: node,
            is_promotable: !member.no_failover && !member.instance.is_down,
            rank: 0,
        };
        let mut nodes: Vec<ShardMember> = layout.members.iter().enumerate().map(member).collect();
        for (rank, &node) in by_name.iter().enumerate() {
            nodes[node].rank = rank;
        }
        let mut replicas = vec![Vec::new(); nodes.len()];
        for (node, member) in nodes.iter().enumerate() {
            if let Some(master) = member.master {
                replicas[master].push(node);
            }
        }
        let mut shards = Shards { nodes, replicas, voters: 0, without_replica: 0 };
        shards.recount();
        shards
    }

    fn recount(&mut self) {
        self.voters = self.voters().count() as u32;
        self.without_replica =
            self.voters().filter(|&master| self.replicas[master].is_empty()).count() as u32;
    }

    /// Applies these roles and slots to the layout.
    pub fn apply_to(&self, layout: &mut Layout) {
        let mut slots: Vec<_> =
            layout.members.iter_mut().map(|member| std::mem::take(&mut member.slots)).collect();
        for (member, node) in layout.members.iter_mut().zip(&self.nodes) {
            member.master = node.master;
            member.slots = std::mem::take(&mut slots[node.original_owner]);
        }
    }

    pub fn len(&self) -> usize {
        self.nodes.len()
    }

    pub fn master(&self, node: usize) -> Option<usize> {
        self.nodes[node].master
    }

    pub fn slots(&self, node: usize) -> u32 {
        self.nodes[node].slots
    }

    pub fn replicas(&self, master: usize) -> &[usize] {
        &self.replicas[master]
    }

    /// Returns the masters with slots, which are the voters.
    pub fn voters(&self) -> impl Iterator<Item = usize> + '_ {
        (0..self.nodes.len()).filter(|&node| self.is_voter(node))
    }

    pub fn is_voter(&self, node: usize) -> bool {
        self.nodes[node].master.is_none() && self.nodes[node].slots > 0
    }

    /// Returns the number of voters.
    pub fn voter_count(&self) -> u32 {
        self.voters
    }

    /// Returns the number of votes needed to win an election.
    pub fn votes_needed(&self) -> u32 {
        majority(self.voters)
    }

    /// Returns the master's first surviving replica that is eligible for promotion, if any.
    pub fn promotable_replica(&self, master: usize, gone: impl Fn(usize) -> bool) -> Option<usize> {
        self.replicas[master]
            .iter()
            .copied()
            .find(|&replica| !gone(replica) && self.nodes[replica].is_promotable)
    }

    /// Calculates the effect of losing all the nodes in `lost` simultaneously.
    ///
    /// redis: cluster.c clusterUpdateState, clusterHandleSlaveFailover @7.0.15
    pub fn summarise_loss(&self, lost: &BTreeSet<usize>) -> LossSummary {
        let gone = |node: usize| lost.contains(&node);
        let mut masters = 0;
        let mut slots = 0;
        let mut orphaned_slots = 0;
        let mut orphans = 0;
        for &master in lost.iter().filter(|&&node| self.is_voter(node)) {
            masters += 1;
            slots += self.slots(master);
            if self.promotable_replica(master, gone).is_none() {
                orphans += 1;
                orphaned_slots += self.slots(master);
            }
        }
        let votes = self.voters - masters;
        let needed = self.votes_needed();
        let class = match masters {
            0 => Class::Survivable,
            _ if votes < needed || orphans > 0 => Class::Fatal,
            _ => Class::Degraded,
        };
        let stranded = if votes < needed { slots } else { orphaned_slots };
        LossSummary {
            class,
            masters,
            slots,
            stranded,
            votes,
            needed,
            bare: self.without_replica_after(lost),
        }
    }

    /// Returns the number of masters left without a replica once these nodes are lost and the
    /// failovers have completed.
    fn without_replica_after(&self, lost: &BTreeSet<usize>) -> u32 {
        let mut touched: Vec<usize> =
            lost.iter().map(|&node| self.master(node).unwrap_or(node)).collect();

        touched.sort();
        touched.dedup();
        touched.retain(|&master| self.is_voter(master));
        let mut count = self.without_replica;
        for master in touched {
            let replicas = &self.replicas[master];
            let survivors = replicas.iter().filter(|replica| !lost.contains(replica)).count();
            let promoted = usize::from(lost.contains(&master));
            if survivors == promoted {
                count += 1;
            }
            // The shard has been counted already.
            if replicas.is_empty() {
                count -= 1;
            }
        }
        count
    }

    /// Returns the shards after replicas have replaced the lost masters, and spare replicas have
    /// migrated to masters that lost all of theirs.
    ///
    /// redis: cluster.c clusterFailoverReplaceYourMaster, clusterHandleSlaveMigration @7.0.15
    pub fn recovered(&self, lost: &BTreeSet<usize>) -> Shards {
        let gone = |node: usize| lost.contains(&node);
        let mut after = self.clone();
        for &master in lost.iter().filter(|&&master| self.is_voter(master)) {
            if let Some(heir) = self.promotable_replica(master, gone) {
                after.promote(heir);
            }
        }
        for master in after.voters().filter(|&master| !gone(master)).collect::<Vec<_>>() {
            let replicas = after.replicas(master);
            let is_orphaned = !replicas.is_empty() && replicas.iter().all(|&replica| gone(replica));
            if is_orphaned && let Some(spare) = after.spare_replica(lost) {
                after.set_master(spare, Some(master));
            }
        }
        after.recount();
        after
    }

    /// Returns the replica that migrates next. It leaves the master with the most surviving
    /// replicas, provided that this master has at least two.
    fn spare_replica(&self, lost: &BTreeSet<usize>) -> Option<usize> {
        let survives = |node: &usize| !lost.contains(node);
        let survivors = |master: usize| self.replicas[master].iter().copied().filter(survives);
        let donor = self.voters().filter(survives).max_by_key(|&node| survivors(node).count())?;
        if survivors(donor).count() < 2 {
            return None;
        }
        survivors(donor).min_by_key(|&replica| self.nodes[replica].rank)
    }

    /// Swaps the roles of a replica and its master.
    pub fn promote(&mut self, replica: usize) {
        let Some(master) = self.nodes[replica].master else { return };
        for node in std::mem::take(&mut self.replicas[master]).into_iter().chain([master]) {
            self.set_master(node, (node != replica).then_some(replica));
        }
        let old = self.nodes[master];
        let new = self.nodes[replica];
        self.nodes[replica].slots = old.slots;
        self.nodes[replica].original_owner = old.original_owner;
        self.nodes[master].slots = new.slots;
        self.nodes[master].original_owner = new.original_owner;
    }

    /// Returns whether `node` is a master with neither slots nor replicas.
    pub fn is_idle(&self, node: usize) -> bool {
        self.nodes[node].master.is_none()
            && self.nodes[node].slots == 0
            && self.replicas[node].is_empty()
    }

    /// Makes `node` a replica of `master`, or a master without slots if `master` is `None`.
    pub fn set_master(&mut self, node: usize, master: Option<usize>) {
        if let Some(before) = std::mem::replace(&mut self.nodes[node].master, master) {
            self.replicas[before].retain(|&replica| replica != node);
        }
        if let Some(replicas) = master.map(|master| &mut self.replicas[master]) {
            replicas.insert(replicas.partition_point(|&replica| replica < node), node);
        }
    }
}

/// The state of a cluster after it has lost some nodes and, if possible, recovered.
#[derive(Clone, Debug)]
pub struct Aftermath {
    class: Class,
    lost: BTreeSet<usize>,
    /// The shards after the recovery. `None` if the cluster cannot recover without an operator.
    shards: Option<Shards>,
}

impl Aftermath {
    pub fn new(before: &Shards, lost: BTreeSet<usize>) -> Aftermath {
        let class = before.summarise_loss(&lost).class;
        let shards = (class != Class::Fatal).then(|| before.recovered(&lost));
        Aftermath { class, lost, shards }
    }

    /// Returns the effect of also losing `more` after the recovery, or the effect of the first loss
    /// if that was worse.
    pub fn class_after(&self, more: &BTreeSet<usize>) -> Class {
        let Some(shards) = &self.shards else { return self.class };
        shards.summarise_loss(&self.lost.union(more).copied().collect()).class.max(self.class)
    }
}

#[cfg(test)]
pub(super) mod tests {
    use proptest::prelude::*;

    use super::super::instance::Instance;
    use super::super::loss::recovered;
    use super::*;
    use testkit::fuzz;

    /// Generates small clusters spread over hosts and racks, with up to three replicas per master.
    /// Some masters have no slots, and some replicas cannot be promoted.
    pub fn layouts() -> impl Strategy<Value = Layout> {
        let replica = (0..5usize, prop::bool::weighted(0.15));
        let shard = (0..5usize, prop::collection::vec(replica, 0..4), prop::bool::weighted(0.9));
        prop::collection::vec(shard, 1..7).prop_map(|shards| {
            let mut members = Vec::new();
            let mut add = |host: usize, master, slots, no_failover| {
                let node = members.len();
                let mut instance =
                    Instance::new(format!("10.0.0.{}:7000", node + 1), format!("h{host}"));
                // Scramble the ids so that they do not sort in node order.
                instance.id = format!("{:040x}", node * 7 % 31);
                instance.place.rack = Some(format!("r{}", host / 2));
                members.push(Member { instance, master, slots, no_failover, tls: false });
                node
            };
            let owners = shards.iter().skip(1).filter(|(.., owns)| *owns).count() + 1;
            let mut cuts = (0..=owners)
                .map(|i| (i * 16_384 / owners) as u16)
                .collect::<Vec<_>>()
                .into_iter()
                .peekable();
            for (i, (host, replicas, owns)) in shards.into_iter().enumerate() {
                let mut range =
                    || vec![(cuts.next().unwrap_or(0), cuts.peek().map_or(0, |end| end - 1))];
                let slots = if owns || i == 0 { range() } else { Vec::new() };
                let master = add(host, None, slots, false);
                for (host, no_failover) in replicas {
                    add(host, Some(master), Vec::new(), no_failover);
                }
            }
            Layout { members, notes: Vec::new(), version: Default::default() }
        })
    }

    /// A simple but slow reference implementation of `summarise_loss`.
    fn plainly(layout: &Layout, lost: &BTreeSet<usize>) -> LossSummary {
        let voters: Vec<usize> = layout.voters().collect();
        let needed = majority(voters.len());
        let gone = |node: &usize| lost.contains(node);
        let left = |m: usize| layout.replicas(m).filter(|r| !gone(r)).count();
        let masters: Vec<usize> = voters.iter().copied().filter(gone).collect();
        let votes = voters.len() - masters.len();
        let orphan =
            |m: &&usize| !layout.replicas(**m).any(|r| !gone(&r) && !layout.members[r].no_failover);
        let slots = masters.iter().map(|&m| layout.members[m].owned()).sum();
        let orphaned: u32 = masters.iter().filter(orphan).map(|&m| layout.members[m].owned()).sum();
        let stranded = if votes < needed { slots } else { orphaned };
        let class = match (masters.len(), stranded) {
            (0, _) => Class::Survivable,
            (_, 0) => Class::Degraded,
            _ => Class::Fatal,
        };
        let bare = voters.iter().filter(|m| left(**m) == usize::from(gone(m))).count() as u32;
        let masters = masters.len() as u32;
        let votes = votes as u32;
        let needed = needed as u32;
        LossSummary { class, masters, slots, stranded, votes, needed, bare }
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(fuzz::cases(300)))]

        #[test]
        fn a_loss_is_counted_from_its_own_shards(l in layouts(), lost in prop::collection::btree_set(0..28usize, 0..6)) {
            let lost: BTreeSet<usize> = lost.into_iter().filter(|&node| node < l.members.len()).collect();
            let shards = Shards::of(&l);
            prop_assert_eq!(shards.summarise_loss(&lost), plainly(&l, &lost));
            // The results also agree after replicas have replaced the lost masters.
            let after = recovered(&l, &lost);
            prop_assert_eq!(shards.recovered(&lost).summarise_loss(&lost), plainly(&after, &lost));
            prop_assert_eq!(after.members.iter().map(Member::owned).sum::<u32>(), l.members.iter().map(Member::owned).sum::<u32>());
        }
    }
}
