//! Which server replicates which, according to the replies.

use super::deployment::Deployment;
use crate::what_if::evidence::Address;

impl Deployment {
    /// Returns the node that a replica names as its master.
    pub fn followed(&self, replica: usize) -> Option<usize> {
        let node = &self.nodes[replica];
        let host = node.field("master_host")?.into();
        let address = Address { host, port: node.field("master_port")?.parse().ok()? };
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

    /// Returns whether a replica has no link to a master with a newer version, or another program.
    pub fn lags_in_version(&self, replica: usize) -> bool {
        let node = &self.nodes[replica];
        let newest = self.upstream(replica).and_then(|master| self.nodes[master].release());
        let Some((own, newest)) = node.release().zip(newest) else {
            return false;
        };
        let is_unexplained =
            node.is_link_down() && node.has_lost_touch() && !node.faults.is_locked_out;
        is_unexplained && (own.program != newest.program || own < newest)
    }
}
