//! Finds the hosts of the cluster nodes that have a loopback address, or guesses them.

use std::collections::BTreeMap;

use super::instance::{Instance, Instances as _};
use super::is_loopback;
use super::layout::{Layout, Member};
use engine::base::{listed, tr};

/// Places nodes with a loopback address on the host of the node that printed the table, because no
/// other host can reach such an address. Returns a note about this.
pub(super) fn place_loopback_nodes(members: &mut [Member], asked: &str) -> Option<String> {
    let mut here = Vec::new();
    for instance in on_loopback(members) {
        instance.place.host = asked.into();
        here.push(instance.addr.clone());
    }
    if here.is_empty() {
        return None;
    }
    let names = listed(&here);
    Some(tr!(
        "{names} runs on {asked}, but is known by an address at which other hosts cannot reach it",
        "{names} 运行在 {asked} 上，但集群记录的地址是其他主机连不上的"
    ))
}

/// Records the candidate hosts for nodes with a loopback address: any host on which their ports are
/// free. If no host qualifies, the nodes are assumed to have a host of their own.
pub(super) fn guess_hosts_of_loopback_nodes(members: &mut [Member]) {
    let addrs = members.iter().map(|member| &member.instance.addr);
    let addrs = addrs.map(|addr| addr.rsplit_once(':').unwrap_or((addr, "")));
    let (here, others): (Vec<_>, Vec<_>) = addrs.partition(|(ip, _)| is_loopback(ip));
    let mut is_taken: BTreeMap<&str, bool> = BTreeMap::new();
    for (ip, port) in others {
        *is_taken.entry(ip).or_default() |= here.iter().any(|(_, taken)| *taken == port);
    }
    let free = is_taken.into_iter().filter(|(_, is_taken)| !is_taken);
    let maybe: Vec<String> = free.map(|(ip, _)| ip.into()).collect();
    for instance in on_loopback(members) {
        instance.maybe = maybe.clone();
    }
}

fn on_loopback(members: &mut [Member]) -> impl Iterator<Item = &mut Instance> {
    members.iter_mut().map(|member| &mut member.instance).filter(|it| is_loopback(&it.place.host))
}

/// The nodes with a loopback address, whose host had to be guessed.
pub struct GuessedHosts<'a> {
    names: String,
    /// The hosts that they may run on. If there is none, they have a host of their own.
    hosts: &'a [String],
}

impl<'a> GuessedHosts<'a> {
    pub fn of(layout: &'a Layout) -> Option<GuessedHosts<'a>> {
        let (here, others): (Vec<_>, Vec<_>) =
            layout.instances().partition(|it| is_loopback(&it.place.host));
        if others.is_empty() {
            return None;
        }
        let names = listed(&here.iter().map(|it| &it.addr).collect::<Vec<_>>());
        Some(GuessedHosts { names, hosts: &here.first()?.maybe })
    }

    /// Returns the note for the report.
    pub fn note(&self) -> String {
        let names = &self.names;
        if self.hosts.is_empty() {
            return tr!(
                "The host of {names} is unknown. A separate host is assumed, because the port is \
                 taken on all others. Name the host in a --hosts file.",
                "不知道 {names} 在哪台主机上。其他主机上的这个端口都已被占用，因此假定它独占一台。\
                 请在 --hosts 文件中写明。"
            );
        }
        tr!(
            "The host of {names} is unknown, so the worst case is assumed. Name the host in a \
             --hosts file.",
            "不知道 {names} 在哪台主机上，因此按最坏情况计算。请在 --hosts 文件中写明。"
        )
    }

    /// Returns the entry of `notes` in JSON.
    pub fn json_note(&self) -> String {
        let names = &self.names;
        match self.hosts {
            [] => format!(
                "{names} is where the cluster was asked: it is taken to run on a host of its own, \
                 since its port is taken on all others; --hosts FILE says otherwise"
            ),
            maybe => format!(
                "{names} is where the cluster was asked: its host is unknown, and may be {}. The \
                 worst case is taken until --hosts FILE names it",
                maybe.join(" or ")
            ),
        }
    }
}
