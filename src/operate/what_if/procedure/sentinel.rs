//! The steps that rearrange a master, its replicas and its sentinels.

use std::sync::Arc;

use super::Procedure;
use super::contacts::{add_data, existing_contact, is_remote, new_contact};
use super::goal::IntendedSentinel;
use super::participants::{Origin, Participant, Participants, TrackedWatch};
use crate::what_if::evidence::Address;
use crate::what_if::instance::{ASKED, Instance, Instances as _};
use crate::what_if::rearrange::{Change, FIRST_PRIORITY, USUAL_PRIORITY};
use crate::what_if::sentinels::{Part, Process, Watch};
use analysis::{Condition, Contact, CopySource, RemedyStep, StepArgument};
use engine::base::{Dur, Id as _, tr};
use engine::params::Config;
use engine::trace::HostId;
use engine::world::plan::{Action, NodeSpec, Start};

/// The master comes first among the [`Participants`].
const MASTER: usize = 0;
/// The time within which a sentinel has asked each server for INFO.
const REFRESH: Dur = Dur::secs(11);

/// Returns the procedure for some changes.
pub(crate) fn procedure(watch: &Watch, changes: &[Change]) -> Procedure {
    let participants = Participants::of(watch, changes);
    let mut procedure = empty_procedure(watch, &participants);
    procedure.prologue = prologue(&procedure, watch, &participants);
    let state = TrackedWatch::new(watch);
    let mut writer = SentinelStepWriter { procedure, participants, state };
    for (number, change) in changes.iter().enumerate() {
        writer.add(number, change);
    }
    writer.finish()
}

/// Returns a procedure without steps, for the present and the future processes.
fn empty_procedure(watch: &Watch, participants: &Participants) -> Procedure {
    let has_remote = watch.instances().any(|instance| is_remote(&instance.addr));
    let processes = participants.iter().map(|(_, it)| it.process.clone()).collect();
    let mut plan = Watch { processes, ..watch.clone() }.plan();
    let mut entries = Vec::new();
    let mut servers = Numbering::default();
    let mut sentinels = Numbering::default();
    for (node, participant) in participants.iter() {
        let process = &participant.process;
        let is_sentinel = participant.is_sentinel();
        let numbering = if is_sentinel { &mut sentinels } else { &mut servers };
        numbering.all += 1;
        configure(&mut plan.nodes[node.index()], participant, numbering.all);
        let contact = if participant.is_new() {
            numbering.new += 1;
            new_contact(&newcomer_name(process.part, numbering.new), &process.instance.place.host)
        } else {
            contact_of(process, has_remote)
        };
        let machine = process.instance.known_host().map(String::from);
        entries.push(Contact { is_sentinel, machine, ..contact });
    }
    Procedure::new(plan, entries)
}

/// The servers, or the sentinels, that have been named so far.
#[derive(Default)]
struct Numbering {
    all: usize,
    new: usize,
}

/// Limits a node to the name, start and settings that a scenario file can express.
fn configure(node: &mut NodeSpec, participant: &Participant, number: usize) {
    node.name = format!("{}{number}", if participant.is_sentinel() { 's' } else { 'n' });
    node.start = Start::Random(Dur::secs(1));
    if participant.is_sentinel() {
        Arc::make_mut(&mut node.conf).save = Config::default().save;
    } else if participant.is_new() {
        node.start = Start::Never;
        Arc::make_mut(&mut node.conf).replicaof = None;
    }
}

fn newcomer_name(part: Part, number: usize) -> String {
    match part {
        Part::Sentinel => tr!("new sentinel {number}", "新哨兵 {number}"),
        Part::Master | Part::Replica => tr!("new server {number}", "新节点 {number}"),
    }
}

fn contact_of(process: &Process, has_remote: bool) -> Contact {
    let Instance { addr, alias, .. } = &process.instance;
    let address =
        if addr == ASKED { alias.as_ref().map(Address::to_string) } else { Some(addr.clone()) };
    let mut contact = match address {
        Some(address) => existing_contact(&address, has_remote),
        None => Contact {
            name: tr!("the sentinel that was asked", "被询问的哨兵"),
            ..Contact::default()
        },
    };
    let source = match process.part {
        Part::Sentinel => return contact,
        _ if process.instance.is_down || process.stale => CopySource::Files,
        Part::Master => CopySource::Memory,
        Part::Replica => CopySource::Master,
    };
    add_data(&mut contact, MASTER, source);
    contact
}

/// A scenario starts with all of its sentinels, so the future ones leave. Then the faults follow.
fn prologue(
    procedure: &Procedure,
    watch: &Watch,
    participants: &Participants,
) -> Vec<(Action, Dur)> {
    let mut present = Vec::new();
    let mut future = Vec::new();
    for (node, sentinel) in participants.iter().filter(|(_, it)| it.is_sentinel()) {
        let names = if sentinel.is_new() { &mut future } else { &mut present };
        names.push(procedure.name(node));
    }
    let tell = |node: &str, verb: &str| Action::Command {
        node: node.into(),
        words: vec!["SENTINEL".into(), verb.into(), watch.name.clone()],
    };
    let mut prologue = Vec::new();
    for sentinel in &future {
        prologue.push((tell(sentinel, "REMOVE"), Dur::secs(1)));
    }
    if !future.is_empty() {
        for sentinel in &present {
            prologue.push((tell(sentinel, "RESET"), REFRESH));
        }
    }
    let detection = Dur::ms(watch.down_after_ms.max(0) as u64) + Dur::secs(2);
    for position in watch.down() {
        let node = procedure.name(participants.node(Origin::Existing(position)));
        let fault = if watch.processes[position].greets {
            let others = present.iter().chain(&future).filter(|it| **it != node).cloned().collect();
            Action::Cut { from: vec![node], to: others, both: true }
        } else {
            Action::Kill { node }
        };
        prologue.push((fault, detection));
    }
    prologue
}

struct SentinelStepWriter {
    procedure: Procedure,
    participants: Participants,
    /// The deployment after the changes so far, including the one that is being written.
    state: TrackedWatch,
}

impl SentinelStepWriter {
    fn node(&self, state: &TrackedWatch, position: usize) -> HostId {
        self.participants.node(state.origin(position))
    }

    fn nodes_where(&self, state: &TrackedWatch, test: impl Fn(&Process) -> bool) -> Vec<HostId> {
        let found = state.processes().filter(|(_, process)| test(process));
        found.map(|(origin, _)| self.participants.node(origin)).collect()
    }

    fn running(&self, part: Part) -> Vec<HostId> {
        self.nodes_where(&self.state, |it| it.part == part && !it.instance.is_down && !it.stale)
    }

    fn master(&self, state: &TrackedWatch) -> HostId {
        let master = state.processes().position(|(_, process)| process.part == Part::Master);
        self.node(state, master.unwrap_or(0))
    }

    fn group(&self) -> String {
        self.state.watch().name.clone()
    }

    fn add(&mut self, number: usize, change: &Change) {
        let before = self.state.clone();
        self.state.apply(number, change);
        self.procedure.changes.push(self.describe(&before, number, change));
        match *change {
            Change::Forget => self.reset(),
            Change::Admit => {
                let shut_out = self.nodes_where(&before, |process| process.greets);
                self.procedure.steps.push(RemedyStep::RepairNetwork(shut_out));
                self.wait_for_sentinels(&self.running(Part::Sentinel));
            }
            Change::Start(position) => {
                let node = self.node(&before, position);
                self.procedure.steps.push(RemedyStep::BringBack(node));
                self.procedure.wait(match before.watch().processes[position].part {
                    Part::Master => Condition::Replies(node),
                    _ => Condition::InSync(node),
                });
            }
            Change::Quorum(quorum) => self.set_quorum(quorum),
            Change::Allow(position) => {
                let node = self.node(&before, position);
                self.set_priority(node, USUAL_PRIORITY);
                self.procedure.command(node, "CONFIG REWRITE", []);
            }
            Change::Failover(position) => {
                self.fail_over(self.node(&before, position), self.master(&before))
            }
            Change::Go(position, _) => {
                let old = self.node(&before, position);
                self.launch(position, Some(old));
                self.procedure.command(old, "SHUTDOWN", []);
                self.reset();
            }
            Change::Add(..) => self.launch(before.watch().processes.len(), None),
        }
    }

    fn describe(&self, before: &TrackedWatch, number: usize, change: &Change) -> String {
        let name = |process: usize| self.procedure.real_name(self.node(before, process));
        let newcomer =
            || self.procedure.real_name(self.participants.node(Origin::StartedBy(number)));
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
    fn launch(&mut self, position: usize, relieved: Option<HostId>) {
        let node = self.node(&self.state, position);
        let Process { part, priority, .. } = self.state.watch().processes[position];
        self.procedure.start(node);
        if part == Part::Sentinel {
            self.set_up_sentinel(node, relieved);
        } else {
            self.set_up_replica(node, priority);
        }
    }

    fn set_up_sentinel(&mut self, node: HostId, relieved: Option<HostId>) {
        let master = self.master(&self.state);
        let group = StepArgument::of(self.group());
        let mut sentinels = self.running(Part::Sentinel);
        let quorum = StepArgument::of(self.state.watch().quorum);
        let words = [group.clone(), StepArgument::Host(master), StepArgument::Port(master), quorum];
        self.procedure.command(node, "SENTINEL MONITOR", words);
        let settings = [
            group,
            StepArgument::of("down-after-milliseconds"),
            StepArgument::of(self.state.watch().down_after_ms.max(1)),
            StepArgument::of("failover-timeout"),
            StepArgument::of(self.state.watch().failover_timeout_ms.max(1)),
            StepArgument::of("auth-pass"),
            StepArgument::Password(master),
        ];
        self.procedure.command(node, "SENTINEL SET", settings);
        sentinels.extend(relieved);
        self.wait_for_sentinels(&sentinels);
        self.wait_for_replicas(node);
    }

    fn set_up_replica(&mut self, node: HostId, priority: u32) {
        let master = self.master(&self.state);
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

    fn set_quorum(&mut self, quorum: usize) {
        for sentinel in self.running(Part::Sentinel) {
            let words = [
                StepArgument::of(self.group()),
                StepArgument::of("quorum"),
                StepArgument::of(quorum),
            ];
            self.procedure.command(sentinel, "SENTINEL SET", words);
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
            "No client wrote in the simulation, so stop yours during SENTINEL FAILOVER.",
            "演练中没有客户端写入，因此执行 SENTINEL FAILOVER 期间请暂停写入。"
        ));
    }

    fn finish(mut self) -> Procedure {
        let master = self.master(&self.state);
        let sentinels = self.running(Part::Sentinel);
        let replicas = self.running(Part::Replica);
        let known =
            self.state.watch().processes.iter().filter(|p| p.part == Part::Sentinel).count();
        let goal = &mut self.procedure.goal;
        goal.masters = vec![master];
        goal.replicas = replicas.iter().map(|&replica| (replica, master)).collect();
        for &sentinel in &sentinels {
            let group = || self.state.watch().name.clone();
            let quorum = self.state.watch().quorum.max(1);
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
