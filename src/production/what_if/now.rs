//! Describes which nodes were down when a node table was printed, whether replicas will take over,
//! and what to do next.

use std::collections::BTreeMap;

use super::compare::time;
use super::layout::{Layout, Member};
use crate::base::listed;
use crate::explain::obstacle::{Cure, LostMaster, MasterState, Obstacle, Replica};
use crate::explain::restart::{Advice, Condition, Files, Promotion, Step};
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
    /// Empty if no node is down and no master is disconnected.
    pub lines: Vec<String>,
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

/// A failing master with slots.
struct Failing<'a> {
    /// The master's index in the layout.
    index: usize,
    lost: LostMaster<'a>,
    /// `None` if nothing should be done to the shard yet.
    cure: Option<Cure>,
    /// Whether the other masters have had time to agree that it is down, and have not.
    is_disputed: bool,
    why: String,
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
            return Present { lines: self.disconnected().into_iter().collect() };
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
        let failing = l.voters().filter(|&k| l.members[k].failing);
        let masters: Vec<Failing<'_>> = failing.map(|k| self.failing(k, &rules)).collect();
        // The failed master that needs the most drastic repair.
        let worst = masters.iter().max_by_key(|m| (m.cure, m.is_disputed, self.silence(m.index)));
        let Some(worst) = worst else {
            lines.push("  ok     every slot has a master".into());
            lines.push(format!(
                "Next: start {} again.",
                if down.len() == 1 { "it" } else { "them" }
            ));
            return Present { lines };
        };
        let slots: u32 = down.iter().map(|&k| l.members[k].owned()).sum();
        let class = if worst.cure.is_none() && !worst.is_disputed { "outage" } else { "FATAL " };
        let since = self.since(worst.index, down.len() > 1);
        lines.push(format!("  {class} {slots:>5} slots  {since}{}", worst.why));
        let advice = if l.members.len() > 2 && down.len() + 1 == l.members.len() {
            Advice::before_any_start(
                "this node reaches no other, so it is probably cut off, or the addresses have \
                 changed. Run CLUSTER NODES on another node. If they really are all down, start \
                 the replicas and ask again, so that you can promote them before any master starts"
                    .into(),
            )
        } else if worst.cure.is_some() {
            self.repair(&masters)
        } else if worst.is_disputed {
            let ask = worst.lost.candidate().and_then(|r| self.member(r)).map(Member::ask);
            Advice::before_any_start(format!(
                "run `{} cluster nodes` to see whether others can reach it",
                ask.unwrap_or_default()
            ))
        } else {
            Advice::before_any_start(
                "wait until a replica has taken over, then run CLUSTER NODES again".into(),
            )
        };
        lines.extend(advice.sentences());
        Present { lines }
    }

    fn member(&self, replica: &Replica) -> Option<&Member> {
        self.layout.members.iter().find(|m| m.addr == replica.name)
    }

    /// Determines whether a failing master will be replaced without help, and why.
    fn failing<'r>(&self, index: usize, rules: &'r Cluster) -> Failing<'r> {
        let lost = self.lost(index, rules);
        let causes: Vec<String> = lost.obstacles().iter().map(Obstacle::cause).collect();
        let mut why = causes.join("; ");
        let mut cure = lost.cure();
        let mut is_disputed = false;
        if let Some(Replica { name, .. }) = lost.candidate() {
            let usual = self.usual_outage_s();
            let is_late = self.silence(index).is_some_and(|s| s > usual);
            let is_agreed = self.has(index, NodeFlags::FAIL);
            let could_agree = lost.votes > lost.voters / 2 && lost.state == MasterState::Down;
            if is_late && !is_agreed && could_agree {
                is_disputed = true;
                cure = None;
                why = "marked `fail?` only: the other masters have not agreed, so no replica \
                       takes over yet"
                    .into();
            } else if cure.is_none() && is_late {
                cure = Some(Cure::Force);
                why = format!(
                    "{name} should have taken over within {usual} s: its log says why it has not"
                );
            } else if cure.is_none() {
                why = format!("{name} takes over, usually within {usual} s of the loss");
            }
        }
        Failing { index, lost, cure, is_disputed, why }
    }

    /// Returns the steps that give every failing master's slots a master again.
    fn repair(&self, masters: &[Failing<'_>]) -> Advice {
        let (alone, replicated): (Vec<&Failing<'_>>, Vec<&Failing<'_>>) =
            masters.iter().partition(|m| m.lost.replicas.is_empty());
        let names = |masters: &[&Failing<'_>]| -> Vec<String> {
            masters.iter().map(|m| m.lost.name.clone()).collect()
        };
        if replicated.is_empty() {
            return Advice::for_masters(&names(&alone), Condition::Down(Files::NoReplica), None);
        }
        let mut promotion = Promotion::default();
        for master in &replicated {
            promotion.steps.extend(master.lost.replicas[0].preparation.clone().map(Step::from));
        }
        for cure in [Cure::Takeover, Cure::Force] {
            let stuck = replicated.iter().filter(|m| m.cure == Some(cure));
            promotion
                .steps
                .extend(self.failover(cure, &stuck.map(|m| &m.lost).collect::<Vec<_>>()));
        }
        let condition = Condition::Down(Files::Unknown);
        let mut advice = Advice::for_masters(&names(&replicated), condition, Some(promotion));
        if !alone.is_empty() {
            let alone = listed(&names(&alone));
            advice
                .then(format!("start {alone} again, after comparing files with any former master"));
        }
        advice
    }

    /// Returns the step that promotes a replica of each of these masters, if there are any.
    fn failover(&self, cure: Cure, masters: &[&LostMaster<'_>]) -> Option<Step> {
        let option = cure.option()?.to_lowercase();
        let mut replicas = Vec::new();
        let mut commands = Vec::new();
        for master in masters {
            let (best, others) = master.replicas.split_first()?;
            let ask = self.member(best)?.ask();
            let mut command =
                format!("{ask} cluster failover {option}   # replaces {}", master.name);
            if !others.is_empty() {
                let others: Vec<&str> = others.iter().map(|r| r.name.as_str()).collect();
                command += &format!("; compare with {} first", listed(&others));
            }
            replicas.push(&best.name);
            commands.push(command);
        }
        if replicas.is_empty() {
            return None;
        }
        Some(Step { text: cure.failover_on(&listed(&replicas))?, commands })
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
            preparation: m.failing.then(|| format!("start the replica {}", m.addr)),
            ..Replica::default()
        };
        let mut replicas: Vec<Replica> = l.replicas(k).map(|r| replica(&l.members[r])).collect();
        replicas.sort_by_key(|r| r.is_down);
        let files = if replicas.is_empty() { Files::NoReplica } else { Files::Unknown };
        let is_unmarked = self.has(k, NodeFlags::NOADDR) && !self.has(k, NodeFlags::FAIL);
        LostMaster {
            name: l.members[k].addr.clone(),
            state: if is_unmarked { MasterState::NoAddress } else { MasterState::Down },
            voters: l.voters().count(),
            votes: l.voters().filter(|&v| !l.members[v].failing).count(),
            condition: Condition::Down(files),
            replicas,
            rules,
        }
    }
}
