//! Describes which nodes were down when a node table was printed, whether replicas will take over,
//! and what to do next.

use std::collections::BTreeMap;

use super::compare::time;
use super::layout::{Layout, Member};
use crate::base::listed;
use crate::explain::obstacle::{Cure, LostMaster, MasterState, Obstacle, Replica};
use crate::params::Config;
use crate::redis::bus::failover::is_too_old;
use crate::redis::rules::{Cluster, Rules};
use crate::text::{NodeFlags, NodeLine, NodesText};
use crate::trace::log::Date;

/// Maximum number of nodes to list.
const SHOWN: usize = 4;

/// A summary of which nodes are down, whether replicas will take over, and what to do next.
#[derive(Debug, Default)]
pub(crate) struct Present {
    /// At most four lines. Empty if no node is down and no master is disconnected.
    pub lines: Vec<String>,
    /// Whether replicas will take over for all masters that are down.
    pub heals: bool,
}

/// A layout and the node table that it was parsed from.
struct Now<'a> {
    layout: &'a Layout,
    rows: BTreeMap<&'a str, &'a NodeLine>,
    /// The latest ping or pong time in the table, in Unix milliseconds. This approximates when the
    /// table was printed.
    asked_at: i64,
    node_timeout_ms: u64,
}

/// Describes the nodes that are down, and whether replicas will take over for them.
pub(crate) fn present(layout: &Layout, table: &NodesText, node_timeout_ms: u64) -> Present {
    let rows = table.nodes.iter().map(|n| (n.name.as_str(), n)).collect();
    Now { layout, rows, asked_at: time(table), node_timeout_ms }.present()
}

impl Now<'_> {
    fn present(&self) -> Present {
        let l = self.layout;
        let down = l.failing();
        if down.is_empty() {
            return Present { lines: self.disconnected().into_iter().collect(), heals: true };
        }
        let names: Vec<&str> =
            down.iter().take(SHOWN).map(|&k| l.members[k].addr.as_str()).collect();
        let more = if down.len() > SHOWN {
            format!(" and {} more", down.len() - SHOWN)
        } else {
            String::new()
        };
        let mut lines =
            vec![format!("already failing, and treated as lost: {}{more}", names.join(", "))];
        let rules = Rules::of(l.version).cluster;
        let masters =
            l.voters().filter(|&k| l.members[k].failing).map(|k| (k, self.lost(k, &rules)));
        // The failed master that needs the most drastic repair.
        let worst = masters.max_by_key(|(k, lost)| (lost.cure(), self.silence(*k)));
        let Some((k, lost)) = worst else {
            lines.push("  ok     every slot has a master".into());
            lines.push(format!(
                "Next: start {} again.",
                if down.len() == 1 { "it" } else { "them" }
            ));
            return Present { lines, heals: true };
        };
        let slots: u32 = down.iter().map(|&k| l.members[k].owned()).sum();
        let (mut cure, mut advice) = (lost.cure(), lost.advice());
        let mut why = lost.obstacles().iter().map(Obstacle::cause).collect::<Vec<_>>().join("; ");
        let candidate = lost.candidate().and_then(|r| l.members.iter().find(|m| m.addr == r.name));
        if let (None, Some(replica)) = (cure, candidate) {
            let usual = self.usual_outage_s();
            why = format!("{} takes over, usually within {usual} s of the loss", replica.addr);
            let (is_late, addr) = (self.silence(k).is_some_and(|s| s > usual), &replica.addr);
            if is_late && self.has(k, NodeFlags::FAIL) {
                cure = Some(Cure::Force);
                why = format!(
                    "{addr} should have taken over within {usual} s: its log says why it has not"
                );
                advice = Some(format!(
                    "start {} again, or run CLUSTER FAILOVER FORCE on {addr}",
                    lost.name
                ));
            } else if is_late {
                why = "marked `fail?` only: the other masters have not agreed, so no replica \
                       takes over yet"
                    .into();
                let ask = replica.ask();
                advice =
                    Some(format!("run `{ask} cluster nodes` to see whether others can reach it"));
            }
        }
        let heals = advice.is_none();
        let class = if heals { "outage" } else { "FATAL " };
        let since = self.since(k, down.len() > 1);
        lines.push(format!("  {class} {slots:>5} slots  {since}{why}"));
        lines.push(format!(
            "Next: {}.",
            advice.unwrap_or("wait, then run CLUSTER NODES again".into())
        ));
        let option = match cure {
            Some(Cure::Force) => Some("force"),
            Some(Cure::Takeover) => Some("takeover"),
            _ => None,
        };
        if let Some((option, replica)) = option.zip(candidate) {
            let ask = replica.ask();
            lines.push(format!(
                "  if it cannot be started: {ask} cluster failover {option}   # loses writes that \
                 this replica has not received"
            ));
        }
        Present { lines, heals }
    }

    /// Warns about masters that have just stopped answering. CLUSTER NODES marks them as failing
    /// only after `cluster-node-timeout`.
    fn disconnected(&self) -> Option<String> {
        let is_cut = |n: &NodeLine| !n.connected && !n.flags.has(NodeFlags::MYSELF);
        // A nodes.conf may show every node as disconnected, so trust the link state only if some
        // peer is connected.
        let has_links = self.rows.values().any(|n| n.connected && !n.flags.has(NodeFlags::MYSELF));
        let masters = self.layout.voters().map(|k| &self.layout.members[k]);
        let cut = |m: &&Member| has_links && self.rows.get(&*m.id).is_some_and(|n| is_cut(n));
        let names: Vec<&str> = masters.filter(cut).map(|m| m.addr.as_str()).collect();
        let wait = self.node_timeout_ms.div_ceil(1000);
        (!names.is_empty()).then(|| {
            let (names, do_not) =
                (listed(&names), if names.len() == 1 { "does not" } else { "do not" });
            format!(
                "{names} {do_not} answer the node that was asked. Run CLUSTER NODES again in \
                 {wait} s: it may be down."
            )
        })
    }

    fn has(&self, k: usize, flag: NodeFlags) -> bool {
        self.rows.get(&*self.layout.members[k].id).is_some_and(|n| n.flags.has(flag))
    }

    /// Returns how long ago a node last answered, in seconds. `None` if the table does not say.
    fn silence(&self, k: usize) -> Option<u64> {
        let last = self.rows.get(&*self.layout.members[k].id)?.pong_received;
        (last > 0).then(|| self.asked_at.saturating_sub(last).unsigned_abs() / 1000)
    }

    /// Returns the start of a sentence that says when a node last answered. If `named` is true, it
    /// includes the node's address.
    fn since(&self, k: usize, named: bool) -> String {
        let Some(age) = self.silence(k) else { return String::new() };
        let last = Date((self.asked_at.unsigned_abs() / 1000 - age) * 1_000_000).to_string();
        let last = last.split('.').next().unwrap_or_default();
        let name =
            if named { format!("{} is ", self.layout.members[k].addr) } else { String::new() };
        format!("{name}silent since {last} UTC ({age} s): ")
    }

    /// Returns the number of seconds within which a failover normally finishes: up to one and a
    /// half node timeouts for detection, plus a few seconds for the election.
    fn usual_outage_s(&self) -> u64 {
        self.node_timeout_ms * 3 / 2000 + 4
    }

    fn lost<'r>(&self, k: usize, rules: &'r Cluster) -> LostMaster<'r> {
        let l = self.layout;
        let mut conf = Config::default();
        conf.cluster_node_timeout = self.node_timeout_ms;
        let data_too_old = self.silence(k).is_some_and(|s| is_too_old(&conf, s));
        let replica = |m: &Member| Replica {
            name: m.addr.clone(),
            is_down: m.failing,
            no_failover: m.no_failover,
            data_too_old,
            epoch_too_old: false,
        };
        let is_unmarked = self.has(k, NodeFlags::NOADDR) && !self.has(k, NodeFlags::FAIL);
        LostMaster {
            name: l.members[k].addr.clone(),
            state: if is_unmarked { MasterState::NoAddress } else { MasterState::Down },
            voters: l.voters().count(),
            votes: l.voters().filter(|&v| !l.members[v].failing).count(),
            replicas: l.replicas(k).map(|r| replica(&l.members[r])).collect(),
            rules,
        }
    }
}
