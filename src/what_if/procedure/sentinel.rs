//! The steps that rearrange a master, its replicas and its sentinels.

use std::sync::Arc;

use super::super::rearrange::{Change, FIRST_PRIORITY, USUAL_PRIORITY};
use super::super::sentinels::{ASKED, Part, Process, Watch};
use super::{IntendedSentinel, Procedure, add_data, entry, is_remote, new_entry};
use crate::advice::copies::CopySource;
use crate::advice::directory::Contact;
use crate::advice::remedy::{Condition, RemedyStep, StepArgument};
use crate::base::{Dur, Id as _, tr};
use crate::params::Config;
use crate::trace::HostId;
use crate::what_if::evidence::Address;
use crate::world::plan::{Action, Start};

/// The time within which a sentinel has asked each server for INFO.
const REFRESH: Dur = Dur::secs(11);

/// Returns the procedure for some changes. `asked` is the address of the sentinel that replied.
pub(crate) fn procedure(watch: &Watch, asked: Option<&Address>, changes: &[Change]) -> Procedure {
    let old = watch.processes.len();
    let mut all = watch.processes.clone();
    all.extend(newcomers(watch, changes));
    // A scenario has the master first, and the sentinels last.
    let mut order: Vec<usize> = (0..all.len()).collect();
    order.sort_by_key(|&i| (all[i].part == Part::Sentinel, all[i].part != Part::Master));
    let mut nodes = vec![HostId::new(0); all.len()];
    for (place, &i) in order.iter().enumerate() {
        nodes[i] = HostId::new(place);
    }
    let processes = order.iter().map(|&i| all[i].clone()).collect();
    let mut procedure = empty_procedure(&Watch { processes, ..watch.clone() }, asked);
    let not_started = nodes.split_off(old);
    write_prologue(&mut procedure, watch, &nodes, &not_started);

    let mut writer = SentinelStepWriter { procedure, watch: watch.clone(), nodes, not_started };
    for change in changes {
        writer.add(change);
    }
    writer.finish()
}

/// Returns the processes that the changes start. They have no address.
fn newcomers(watch: &Watch, changes: &[Change]) -> Vec<Process> {
    let mut after = watch.clone();
    let mut newcomers = Vec::new();
    for change in changes {
        let new = match change {
            Change::Go(i, at) => Some((after.processes[*i].part, at)),
            Change::Add(part, at) => Some((*part, at)),
            _ => None,
        };
        if let Some((part, at)) = new {
            let host = at.host.clone();
            newcomers.push(Process { part, host, priority: USUAL_PRIORITY, ..Process::default() });
        }
        change.apply(&mut after);
    }
    newcomers
}

/// Returns a procedure without steps, for the present and the future processes.
fn empty_procedure(all: &Watch, asked: Option<&Address>) -> Procedure {
    let has_remote = all.processes.iter().any(|p| is_remote(&p.addr));
    let mut plan = all.plan();
    let mut entries = Vec::new();
    for (i, (process, node)) in all.processes.iter().zip(&mut plan.nodes).enumerate() {
        let is_sentinel = process.part == Part::Sentinel;
        let is_peer = |other: &&Process| (other.part == Part::Sentinel) == is_sentinel;
        let peers = || all.processes[..=i].iter().filter(is_peer);
        node.name = format!("{}{}", if is_sentinel { 's' } else { 'n' }, peers().count());
        // These are the only start and the only sentinel's settings that a scenario file has.
        node.start = Start::Random(Dur::secs(1));
        if is_sentinel {
            Arc::make_mut(&mut node.conf).save = Config::default().save;
        } else if is_newcomer(process) {
            node.start = Start::Never;
            Arc::make_mut(&mut node.conf).replicaof = None;
        }
        let mut contact = if is_newcomer(process) {
            let number = peers().filter(|peer| is_newcomer(peer)).count();
            let name = if is_sentinel {
                tr!("new sentinel {number}", "新哨兵 {number}")
            } else {
                tr!("new server {number}", "新节点 {number}")
            };
            new_entry(&name, &process.host)
        } else {
            existing_entry(process, asked, has_remote)
        };
        contact.is_sentinel = is_sentinel;
        contact.machine = process.maybe.is_empty().then(|| process.host.clone());
        entries.push(contact);
    }
    Procedure::new(plan, entries)
}

fn is_newcomer(process: &Process) -> bool {
    process.addr.is_empty()
}

fn existing_entry(process: &Process, asked: Option<&Address>, has_remote: bool) -> Contact {
    let mut contact = match (process.addr.as_str(), asked) {
        (ASKED, Some(address)) => entry(&address.to_string(), has_remote),
        (ASKED, None) => Contact {
            name: tr!("the sentinel that was asked", "被询问的哨兵"),
            ..Contact::default()
        },
        (address, _) => entry(address, has_remote),
    };
    let source = match process.part {
        Part::Sentinel => return contact,
        _ if process.down || process.stale => CopySource::Files,
        Part::Master => CopySource::Memory,
        Part::Replica => CopySource::Master,
    };
    add_data(&mut contact, 0, source);
    contact
}

/// Writes the prologue. A scenario starts with all of its sentinels, so the future ones leave.
fn write_prologue(
    procedure: &mut Procedure,
    watch: &Watch,
    nodes: &[HostId],
    not_started: &[HostId],
) {
    let sentinels = |nodes: &[HostId]| -> Vec<String> {
        let specs = nodes.iter().map(|node| &procedure.plan.nodes[node.index()]);
        specs.filter(|spec| spec.sentinel.is_some()).map(|spec| spec.name.clone()).collect()
    };
    let tell = |node: String, verb: &str| Action::Command {
        node,
        words: vec!["SENTINEL".into(), verb.into(), watch.name.clone()],
    };
    let mut prologue = Vec::new();
    for sentinel in sentinels(not_started) {
        prologue.push((tell(sentinel, "REMOVE"), Dur::secs(1)));
    }
    if !prologue.is_empty() {
        for sentinel in sentinels(nodes) {
            prologue.push((tell(sentinel, "RESET"), REFRESH));
        }
    }
    let detection = Dur::ms(watch.down_after_ms.max(0) as u64) + Dur::secs(2);
    for i in watch.down() {
        let node = procedure.name(nodes[i]);
        let fault = if watch.processes[i].greets {
            let mut others = sentinels(&[nodes, not_started].concat());
            others.retain(|other| *other != node);
            Action::Cut { from: vec![node], to: others, both: true }
        } else {
            Action::Kill { node }
        };
        prologue.push((fault, detection));
    }
    procedure.prologue = prologue;
}

struct SentinelStepWriter {
    procedure: Procedure,
    /// The deployment after the steps so far.
    watch: Watch,
    /// The simulated node of each of its processes.
    nodes: Vec<HostId>,
    /// The nodes that have not been started yet, in order.
    not_started: Vec<HostId>,
}

impl SentinelStepWriter {
    fn running(&self, part: Part) -> Vec<HostId> {
        let all = self.watch.processes.iter().zip(&self.nodes);
        all.filter(|(p, _)| p.part == part && !p.down && !p.stale).map(|(_, &node)| node).collect()
    }

    fn master(&self) -> HostId {
        let master = self.watch.processes.iter().position(|p| p.part == Part::Master);
        self.nodes[master.unwrap_or(0)]
    }

    fn group(&self) -> String {
        self.watch.name.clone()
    }

    fn add(&mut self, change: &Change) {
        let before = self.watch.processes.clone();
        let former_master = self.master();
        change.apply(&mut self.watch);
        self.procedure.changes.push(self.describe(change));
        match *change {
            Change::Forget => {
                let all = before.iter().zip(&self.nodes);
                self.nodes = all.filter(|(p, _)| !p.is_dead_sentinel()).map(|(_, &n)| n).collect();
                self.reset();
            }
            Change::Admit => {
                let shut_out = before.iter().zip(&self.nodes).filter(|(p, _)| p.greets);
                let shut_out = shut_out.map(|(_, &node)| node).collect();
                self.procedure.steps.push(RemedyStep::RepairNetwork(shut_out));
                self.wait_for_sentinels(&self.running(Part::Sentinel));
            }
            Change::Start(i) => {
                self.procedure.steps.push(RemedyStep::BringBack(self.nodes[i]));
                let sign = if before[i].part == Part::Master {
                    Condition::Replies
                } else {
                    Condition::InSync
                };
                self.procedure.wait(sign(self.nodes[i]));
            }
            Change::Quorum(quorum) => {
                for sentinel in self.running(Part::Sentinel) {
                    let words = [
                        StepArgument::of(self.group()),
                        StepArgument::of("quorum"),
                        StepArgument::of(quorum),
                    ];
                    self.procedure.command(sentinel, "SENTINEL SET", words);
                }
            }
            Change::Allow(i) => {
                self.set_priority(self.nodes[i], USUAL_PRIORITY);
                self.procedure.command(self.nodes[i], "CONFIG REWRITE", []);
            }
            Change::Failover(i) => self.fail_over(self.nodes[i], former_master),
            Change::Go(i, _) => {
                let old = std::mem::replace(&mut self.nodes[i], self.not_started.remove(0));
                self.launch(i, Some(old));
                self.procedure.command(old, "SHUTDOWN", []);
                self.reset();
            }
            Change::Add(..) => {
                self.nodes.push(self.not_started.remove(0));
                self.launch(self.nodes.len() - 1, None);
            }
        }
    }

    /// Describes a change before its steps are written.
    fn describe(&self, change: &Change) -> String {
        let name = |process: usize| self.procedure.real_name(self.nodes[process]);
        let newcomer = || self.procedure.real_name(self.not_started[0]);
        match *change {
            Change::Forget => tr!("forget the sentinels that are down", "忘掉已下线的哨兵"),
            Change::Admit => tr!("let all sentinels reach each other", "让所有哨兵能互相连通"),
            Change::Start(process) => tr!("start {}", "启动 {}", name(process)),
            Change::Quorum(quorum) => tr!("set the quorum to {quorum}", "把 quorum 设为 {quorum}"),
            Change::Allow(replica) => tr!("allow {} to take over", "允许 {} 接替", name(replica)),
            Change::Failover(replica) => {
                tr!("make {} the master", "让 {} 成为主节点", name(replica))
            }
            Change::Go(process, _) => {
                tr!("replace {} with {}", "把 {} 换成{}", name(process), newcomer())
            }
            Change::Add(..) => tr!("add {}", "加入{}", newcomer()),
        }
    }

    /// Starts a process, and waits until it can do the work of the one that it relieves.
    fn launch(&mut self, i: usize, relieved: Option<HostId>) {
        let node = self.nodes[i];
        let Process { part, priority, .. } = self.watch.processes[i];
        self.procedure.start(node);
        if part == Part::Sentinel {
            self.set_up_sentinel(node, relieved);
        } else {
            self.set_up_replica(node, priority);
        }
    }

    fn set_up_sentinel(&mut self, node: HostId, relieved: Option<HostId>) {
        let master = self.master();
        let group = StepArgument::of(self.group());
        let mut sentinels = self.running(Part::Sentinel);
        let quorum = StepArgument::of(self.watch.quorum);
        let words = [group.clone(), StepArgument::Host(master), StepArgument::Port(master), quorum];
        self.procedure.command(node, "SENTINEL MONITOR", words);
        let settings = [
            group,
            StepArgument::of("down-after-milliseconds"),
            StepArgument::of(self.watch.down_after_ms.max(1)),
            StepArgument::of("failover-timeout"),
            StepArgument::of(self.watch.failover_timeout_ms.max(1)),
            StepArgument::of("auth-pass"),
            StepArgument::Password(master),
        ];
        self.procedure.command(node, "SENTINEL SET", settings);
        sentinels.extend(relieved);
        self.wait_for_sentinels(&sentinels);
        self.wait_for_replicas(node);
    }

    fn set_up_replica(&mut self, node: HostId, priority: u32) {
        let master = self.master();
        if priority != USUAL_PRIORITY {
            self.set_priority(node, priority);
        }
        self.procedure.command(
            node,
            "REPLICAOF",
            [StepArgument::Host(master), StepArgument::Port(master)],
        );
        self.procedure.command(node, "CONFIG REWRITE", []);
        self.procedure.wait(Condition::InSync(node));
        for sentinel in self.running(Part::Sentinel) {
            self.procedure.wait(Condition::Lists { sentinel, group: self.group(), replica: node });
        }
    }

    /// Makes the sentinels forget what is down. They take turns, so that the others can act.
    fn reset(&mut self) {
        let sentinels = self.running(Part::Sentinel);
        for &sentinel in &sentinels {
            self.procedure.command(sentinel, "SENTINEL RESET", [StepArgument::of(self.group())]);
            let count = sentinels.len();
            self.procedure.wait(Condition::Counts { sentinel, group: self.group(), count });
            self.wait_for_replicas(sentinel);
        }
    }

    /// Waits until these sentinels know each other.
    fn wait_for_sentinels(&mut self, sentinels: &[HostId]) {
        let count = sentinels.len();
        for &sentinel in sentinels {
            self.procedure.wait(Condition::Counts { sentinel, group: self.group(), count });
        }
    }

    /// A sentinel finds all replicas at once, in the master's INFO.
    fn wait_for_replicas(&mut self, sentinel: HostId) {
        if let Some(&replica) = self.running(Part::Replica).first() {
            self.procedure.wait(Condition::Lists { sentinel, group: self.group(), replica });
        }
    }

    fn set_priority(&mut self, node: HostId, priority: u32) {
        self.procedure.command(node, "CONFIG SET replica-priority", [StepArgument::of(priority)]);
    }

    fn fail_over(&mut self, heir: HostId, former_master: HostId) {
        let sentinels = self.running(Part::Sentinel);
        let Some(&leader) = sentinels.first() else { return };
        self.procedure.wait(Condition::InSync(heir));
        self.set_priority(heir, FIRST_PRIORITY);
        self.procedure.steps.push(RemedyStep::Sleep(REFRESH));
        self.procedure.command(leader, "SENTINEL FAILOVER", [StepArgument::of(self.group())]);
        for sentinel in sentinels {
            let master = Some(heir);
            self.procedure.wait(Condition::Monitors { sentinel, group: self.group(), master });
        }
        self.procedure.wait(Condition::InSync(former_master));
        self.procedure.remarks.push(tr!(
            "No client wrote in the rehearsal, so stop yours during SENTINEL FAILOVER.",
            "演练中没有客户端写入，因此执行 SENTINEL FAILOVER 期间请暂停写入。"
        ));
    }

    fn finish(mut self) -> Procedure {
        let master = self.master();
        let sentinels = self.running(Part::Sentinel);
        let replicas = self.running(Part::Replica);
        let known = self.watch.processes.iter().filter(|p| p.part == Part::Sentinel).count();
        let goal = &mut self.procedure.goal;
        goal.masters = vec![master];
        goal.replicas = replicas.iter().map(|&replica| (replica, master)).collect();
        for &sentinel in &sentinels {
            let group = || self.watch.name.clone();
            let quorum = self.watch.quorum.max(1);
            goal.sentinels.push(IntendedSentinel { host: sentinel, quorum, max_known: known });
            goal.signs.push(Condition::Monitors { sentinel, group: group(), master: Some(master) });
            goal.signs.push(Condition::Counts { sentinel, group: group(), count: sentinels.len() });
            for &replica in &replicas {
                goal.signs.push(Condition::Lists { sentinel, group: group(), replica });
            }
        }
        self.procedure
    }
}
