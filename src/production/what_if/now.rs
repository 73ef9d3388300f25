//! Describes which nodes were down when a node table was printed, whether replicas will take over,
//! and what to do next.

use std::collections::BTreeMap;

use super::compare::time;
use super::layout::{Layout, Member};
use crate::base::{Dur, listed, tr};
use crate::explain::obstacle::{Cure, LostMaster, MasterState, Obstacle, Replica};
use crate::explain::restart::{Advice, Condition, Files, Promotion, Step};
use crate::params::Config;
use crate::redis::bus::failover::is_too_old;
use crate::redis::rules::{Cluster, Rules};
use crate::report::counted;
use crate::text::{NodeFlags, NodeLine, NodesText};
use crate::trace::log::Date;

/// Maximum number of nodes to list.
const SHOWN: usize = 4;

/// The trouble that a deployment is in now, and what to do about it.
#[derive(Debug, Default)]
pub(crate) struct Present {
    pub verdict: String,
    /// The facts behind the verdict, each with a label that may be empty.
    pub facts: Vec<(String, String)>,
    pub advice: Advice,
    /// The entries of `notes` in JSON that come before the advice.
    pub json_notes: Vec<String>,
}

impl Present {
    /// Describes trouble in sentences, the first of which is the verdict. `None` if there are none.
    pub fn of(sentences: Vec<String>) -> Option<Present> {
        let (verdict, others) = sentences.split_first()?;
        Some(Present {
            verdict: verdict.clone(),
            facts: others.iter().map(|text| (String::new(), text.clone())).collect(),
            advice: Advice::default(),
            json_notes: sentences,
        })
    }

    pub fn all_json_notes(&self) -> Vec<String> {
        [self.json_notes.clone(), self.advice.sentences()].concat()
    }

    /// Adds the fact that these nodes are down.
    pub(super) fn add_down(&mut self, names: &[&str]) {
        self.facts.push((tr!("down", "故障节点"), first_few(names)));
    }

    pub(super) fn add_cause(&mut self, cause: String) {
        self.facts.push((tr!("cause", "原因"), cause));
    }
}

fn first_few(names: &[&str]) -> String {
    let shown = names[..names.len().min(SHOWN)].join(&tr!(", ", "、"));
    match names.len().saturating_sub(SHOWN) {
        0 => shown,
        more => tr!("{shown} and {more} more", "{shown} 和另外 {more} 个"),
    }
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

/// Describes the nodes that are down, and whether replicas will take over for them. `None` if no
/// node is down and no master is disconnected.
pub(crate) fn present(layout: &Layout, table: &NodesText, node_timeout_ms: u64) -> Option<Present> {
    let rows = table.nodes.iter().map(|n| (n.name.as_str(), n)).collect();
    Now { layout, rows, asked_at: time(table), node_timeout_ms }.present()
}

impl Now<'_> {
    fn present(&self) -> Option<Present> {
        let l = self.layout;
        let down = l.failing();
        if down.is_empty() {
            return self.disconnected();
        }
        let names: Vec<&str> = down.iter().map(|&k| l.members[k].addr.as_str()).collect();
        let mut present = Present::default();
        present.add_down(&names);
        let failing = format!("already failing, and treated as lost: {}", first_few(&names));
        present.json_notes.push(failing);
        let rules = Rules::of(l.version).cluster;
        let failing = l.voters().filter(|&k| l.members[k].failing);
        let masters: Vec<Failing<'_>> = failing.map(|k| self.failing(k, &rules)).collect();
        // The failed master that needs the most drastic repair.
        let worst = masters.iter().max_by_key(|m| (m.cure, m.is_disputed, self.silence(m.index)));
        let Some(worst) = worst else {
            let (are, them) = if down.len() == 1 { ("is", "it") } else { ("are", "them") };
            present.verdict = tr!(
                "{} {are} marked as down, but every slot has a master.",
                "有 {}被标记为下线，但每个槽都有主节点。",
                counted(down.len(), "node", "个节点")
            );
            present.json_notes.push("  ok     every slot has a master".into());
            present.advice = Advice::of(tr!("start {them} again", "重新启动故障的节点"));
            return Some(present);
        };
        let slots: u32 = down.iter().map(|&k| l.members[k].owned()).sum();
        let is_recovering = worst.cure.is_none() && !worst.is_disputed;
        let is_isolated = l.members.len() > 2 && down.len() + 1 == l.members.len();
        present.verdict = outage_verdict(slots, is_recovering, is_isolated);
        let mut since = String::new();
        if let Some((at, age)) = self.last_reply(worst.index) {
            let master = &l.members[worst.index].addr;
            let subject = if down.len() > 1 { format!("{master} is ") } else { String::new() };
            since = format!("{subject}silent since {at} UTC ({age} s): ");
            let age = Dur::secs(age).rounded();
            let fact =
                tr!("{at} UTC from {master}, {age} ago", "{at} UTC，来自 {master}，{age} 之前");
            present.facts.push((tr!("last reply", "最后回复"), fact));
        }
        let class = if is_recovering { "outage" } else { "FATAL " };
        present.json_notes.push(format!("  {class} {slots:>5} slots  {since}{}", worst.why));
        match worst.lost.candidate() {
            Some(Replica { name, .. }) if is_recovering => {
                let usual = self.usual_outage_s();
                let fact = tr!(
                    "{name} takes over, usually within {usual} s of the failure",
                    "{name} 会接替，通常在故障后 {usual} 秒之内"
                );
                present.facts.push((tr!("outlook", "预计"), fact));
            }
            _ => present.add_cause(worst.why.clone()),
        }
        present.advice = if is_isolated {
            Advice::before_any_start(tr!(
                "this node reaches no other, so it is probably cut off, or the addresses have \
                 changed. Run CLUSTER NODES on another node. If they really are all down, start \
                 the replicas and ask again, so that you can promote them before any master starts",
                "这个节点连不上任何其他节点，很可能是它被隔离了，或者地址变了。请在另一个节点上执行 \
                 CLUSTER NODES。如果它们确实都已宕机，先启动从节点再问一次，\
                 以便在任何主节点启动之前提升从节点"
            ))
        } else if worst.cure.is_some() {
            self.repair(&masters)
        } else if worst.is_disputed {
            let ask = worst.lost.candidate().and_then(|r| self.member(r)).map(Member::ask);
            Advice::before_any_start(tr!(
                "run `{} cluster nodes` to see whether others can reach it",
                "执行 `{} cluster nodes`，看看其他节点能否连上它",
                ask.unwrap_or_default()
            ))
        } else {
            Advice::before_any_start(tr!(
                "wait until a replica has taken over, then run CLUSTER NODES again",
                "等从节点接替之后，再执行一次 CLUSTER NODES"
            ))
        };
        Some(present)
    }

    fn member(&self, replica: &Replica) -> Option<&Member> {
        self.layout.members.iter().find(|m| m.addr == replica.name)
    }

    /// Determines whether a failing master will be replaced without help, and why.
    fn failing<'r>(&self, index: usize, rules: &'r Cluster) -> Failing<'r> {
        let lost = self.lost(index, rules);
        let causes: Vec<String> = lost.obstacles().iter().map(Obstacle::cause).collect();
        let mut why = causes.join(&tr!("; ", "；"));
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
                why = tr!(
                    "marked `fail?` only: the other masters have not agreed, so no replica \
                       takes over yet",
                    "它只被标记为 `fail?`：其他主节点尚未同意，所以还没有从节点接替"
                );
            } else if cure.is_none() && is_late {
                cure = Some(Cure::Force);
                why = tr!(
                    "{name} should have taken over within {usual} s: its log says why it has not",
                    "{name} 本应在 {usual} 秒内接替：它的日志里有没能接替的原因"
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
            advice.then(tr!(
                "start {alone} again, after comparing files with any former master",
                "先与以前的主节点比较数据文件，再重新启动 {alone}"
            ));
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
            let mut command = tr!(
                "{ask} cluster failover {option}   # replaces {}",
                "{ask} cluster failover {option}   # 接替 {}",
                master.name
            );
            if !others.is_empty() {
                let others: Vec<&str> = others.iter().map(|r| r.name.as_str()).collect();
                command += &tr!("; compare with {} first", "；请先与 {} 比较", listed(&others));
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
    fn disconnected(&self) -> Option<Present> {
        let is_cut = |n: &NodeLine| !n.connected && !n.flags.has(NodeFlags::MYSELF);
        // A nodes.conf may show every node as disconnected, so trust the link state only if some
        // peer is connected.
        let has_links = self.rows.values().any(|n| n.connected && !n.flags.has(NodeFlags::MYSELF));
        let masters = self.layout.voters().map(|k| &self.layout.members[k]);
        let cut = |m: &&Member| has_links && self.rows.get(&*m.id).is_some_and(|n| is_cut(n));
        let names: Vec<&str> = masters.filter(cut).map(|m| m.addr.as_str()).collect();
        if names.is_empty() {
            return None;
        }
        let wait = self.node_timeout_ms.div_ceil(1000);
        let do_not = if names.len() == 1 { "does not" } else { "do not" };
        let verdict = tr!(
            "{} {do_not} answer the queried node, and may be down. Run CLUSTER NODES again in \
             {wait} s.",
            "{} 没有回应被询问的节点，可能已宕机。请 {wait} 秒后再执行一次 CLUSTER NODES。",
            first_few(&names)
        );
        let json_note = format!(
            "{} {do_not} answer the node that was asked. Run CLUSTER NODES again in {wait} s: it \
             may be down.",
            listed(&names)
        );
        Some(Present { verdict, json_notes: vec![json_note], ..Present::default() })
    }

    fn has(&self, k: usize, flag: NodeFlags) -> bool {
        self.rows.get(&*self.layout.members[k].id).is_some_and(|n| n.flags.has(flag))
    }

    /// Returns how long ago a node last answered, in seconds. `None` if the table does not say.
    fn silence(&self, k: usize) -> Option<u64> {
        let last = self.rows.get(&*self.layout.members[k].id)?.pong_received;
        (last > 0).then(|| self.asked_at.saturating_sub(last).unsigned_abs() / 1000)
    }

    /// Returns the date and time at which a node last answered, and how many seconds ago that was.
    fn last_reply(&self, k: usize) -> Option<(String, u64)> {
        let age = self.silence(k)?;
        let last = Date((self.asked_at.unsigned_abs() / 1000 - age) * 1_000_000).to_string();
        Some((last.split('.').next()?.into(), age))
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
            preparation: m.failing.then(|| tr!("start the replica {}", "启动从节点 {}", m.addr)),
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

fn outage_verdict(slots: u32, is_recovering: bool, is_isolated: bool) -> String {
    let slots = counted(slots, "slot", "个槽");
    if is_isolated {
        tr!("The queried node cannot reach any other node.", "被询问的节点连不上任何其他节点。")
    } else if is_recovering {
        tr!(
            "No master can be reached for {slots}, but a failover should follow.",
            "有 {slots}的主节点连不上，不过故障转移应该很快就会发生。"
        )
    } else {
        tr!(
            "No master can be reached for {slots}, and the cluster is not recovering.",
            "有 {slots}的主节点连不上，而且集群没有自行恢复。"
        )
    }
}
