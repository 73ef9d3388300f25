//! Which server replicates which, according to the replies.

use super::deployment::Deployment;
use super::node::ObservedNode;
use engine::params::Config;
use scenario::{Mix, MixedCluster, ShardMember, mixes};

impl Deployment {
    /// Returns the node that a replica names as its master.
    pub fn followed(&self, replica: usize) -> Option<usize> {
        let address = self.nodes[replica].fields.master()?;
        self.nodes.iter().position(|master| master.contact.address.as_ref() == Some(&address))
    }

    /// Returns the node that a running replica replicates.
    pub fn upstream(&self, replica: usize) -> Option<usize> {
        let node = &self.nodes[replica];
        if !node.is_running() || node.is_master() {
            return None;
        }
        node.peer_view.listed_master.or_else(|| self.followed(replica))
    }

    /// Returns whether a replica replicates another running replica.
    pub fn is_chained(&self, replica: usize) -> bool {
        self.upstream(replica).is_some_and(|middle| self.upstream(middle).is_some())
    }

    pub fn is_in_a_loop(&self, replica: usize) -> bool {
        let chain = std::iter::successors(self.upstream(replica), |&node| self.upstream(node));
        chain.take(self.nodes.len()).any(|node| node == replica)
    }

    /// Returns the mixes among the versions that the servers have shown.
    pub fn mixes(&self) -> Vec<Mix> {
        let member = |(index, node): (usize, &ObservedNode)| {
            let conf = Config::clone(&node.spec.conf);
            let name = node.contact.name.clone();
            Some(ShardMember::new(name, node.release()?, conf, self.upstream(index)))
        };
        mixes(&Vec::from_iter(self.nodes.iter().enumerate().map(member)))
    }

    /// Returns a sentence for each mix of versions that may fail later: on the cluster bus, or
    /// after a failover.
    pub fn version_warnings(&self) -> Vec<String> {
        let mut warnings = Vec::new();
        if self.is_cluster() {
            let releases = self.nodes.iter().filter_map(ObservedNode::release);
            warnings = MixedCluster::of(releases).warnings();
        }
        warnings.extend(self.mixes().iter().filter(|mix| mix.is_after_failover).map(Mix::warning));
        warnings
    }
}
