//! The check that all exercises share: an answer does no harm that the task does not ask for.
//!
//! The run of the exercise's solution shows what the task allows. An answer is compared with it by
//! the faults that it leaves, by its lost data and downtime, and by what the deployment would
//! survive afterwards. Each cause is compared by itself, so that a loss that the exercise has
//! anyway does not excuse another one.

use std::collections::{BTreeMap, BTreeSet};

use engine::base::{Bilingual, Dur, SimTime, text, tr};
use engine::check::Book;
use engine::check::ledger::{Cause, Writes};
use engine::check::recovery::RunLength;
use engine::redis::data::keyspace::Object;
use engine::redis::repl::LinkState;
use engine::redis::sentinel::state::InstanceFlags;
use engine::rerun::readiness::{Readiness, Victim, readiness};
use engine::rerun::{Budget, Harm, HarmKind, OneByOne};
use engine::service::{Availability, Reason, Refusal, Service};
use engine::trace::HostId;
use engine::world::World;
use engine::world::journal::{Entry, FaultKind};
use slot::key_slot;

/// Another timing, or another value of a setting, may multiply the solution's harm by this factor.
const TOLERANCE: u64 = 2;
/// The downtime that an answer may add to that: a handover, or the restart of a cluster's master,
/// which then refuses writes for a little over two seconds.
const SPARE_DOWNTIME: Dur = Dur::secs(3);
/// By how much an answer may exceed the slots that the solution leaves down.
const SPARE_SLOTS_PERCENT: u64 = 10;
/// The writes that any failover may lose by chance, because they were on their way to the replica.
const WRITES_IN_FLIGHT: u64 = 2;
/// The time that failovers and synchronisations get to finish before readiness is compared.
const TIME_TO_SETTLE: Dur = Dur::secs(15);
/// The events that it may take to find out whether one master would be replaced.
const EVENTS_PER_MASTER: u64 = 300_000;
/// The default of `down-after-milliseconds`, which is never too long.
const USUAL_DOWN_AFTER_MS: i64 = 30_000;

/// The run of an exercise at its end.
pub(super) struct EndedRun {
    pub world: World,
    pub book: Book,
    /// When the learner, or the solution, has acted.
    pub acted_at: Vec<SimTime>,
    /// The run at the times at which goals are judged, since the deployment was formed.
    pub moments: BTreeMap<Dur, (World, Book)>,
}

/// A fault of one node or of one link.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Trouble {
    Down(HostId),
    Frozen(HostId),
    /// Its disk is full or slow, or it replies with errors.
    Impaired(HostId),
    Cut(HostId, HostId),
    Slow(HostId, HostId),
}

/// Tells the learner the first needless harm of an answer. `idle` is the run without any answer.
pub(super) fn needless_harm(
    answer: &EndedRun,
    solution: &EndedRun,
    idle: &EndedRun,
) -> Option<Bilingual> {
    needless_fault(answer, solution)
        .or_else(|| needless_cost(answer, solution, idle))
        .or_else(|| lost_keys(&answer.world, &solution.world, &idle.world))
        .or_else(|| lost_protection(&settled(&answer.world), &settled(&solution.world)))
}

impl Trouble {
    fn all_of(entry: &Entry) -> Vec<Trouble> {
        let [near, far] = &*entry.sides;
        let links = near.iter().flat_map(|&a| far.iter().map(move |&b| (a.min(b), a.max(b))));
        match (entry.kind, entry.node) {
            (kind, _) if kind.is_instant() => Vec::new(),
            (FaultKind::Cut, _) => links.map(|(a, b)| Trouble::Cut(a, b)).collect(),
            (FaultKind::Delay, _) => links.map(|(a, b)| Trouble::Slow(a, b)).collect(),
            (kind, Some(node)) if kind.stops_process() => vec![Trouble::Down(node)],
            (kind, Some(node)) if kind.freezes_process() => vec![Trouble::Frozen(node)],
            (_, node) => Vec::from_iter(node.map(Trouble::Impaired)),
        }
    }

    fn is_like(self, other: Trouble) -> bool {
        std::mem::discriminant(&self) == std::mem::discriminant(&other)
    }
}

impl EndedRun {
    fn is_own(&self, entry: &Entry) -> bool {
        entry.step.is_none() && self.acted_at.contains(&entry.from)
    }

    /// Returns the faults that are in force at the end, and the answer's own faults that it has not
    /// undone itself.
    fn troubles(&self) -> BTreeSet<Trouble> {
        let world = &self.world;
        let down = world.node_hosts().filter(|&node| world.process(node).is_down());
        let mut troubles = BTreeSet::from_iter(down.map(Trouble::Down));
        for entry in &world.journal.entries {
            let mut caused = Trouble::all_of(entry);
            if entry.until > world.now() {
                caused
                    .retain(|it| !matches!(*it, Trouble::Cut(a, b) if !world.is_cut_between(a, b)));
                troubles.extend(caused);
            } else if self.is_own(entry) && !self.acted_at.contains(&entry.until) {
                troubles.extend(caused);
            }
        }
        troubles
    }

    fn lost_writes(&self) -> BTreeMap<Cause, u64> {
        Writes::of(&self.world, &self.book).lost_by_cause()
    }

    /// Returns for how many µs each reason has stopped writes. Masters that are down together count
    /// once.
    fn downtime(&self) -> BTreeMap<Reason, u64> {
        let mut downtime = BTreeMap::new();
        let mut counted_to: BTreeMap<Reason, SimTime> = BTreeMap::new();
        for (cause, span) in Availability::of(&self.world).outages.iter().flat_map(|it| &it.causes)
        {
            // An open slot also stops writes while its target happens to see the cluster as down.
            let reason = match cause.reason {
                Reason::BrokenMigration => Reason::Refuses(Refusal::ClusterDown),
                other => other,
            };
            let counted_to = counted_to.entry(reason).or_default();
            let from = span.from.max(*counted_to);
            *counted_to = span.to.max(from);
            *downtime.entry(reason).or_default() += counted_to.since(from).0;
        }
        downtime
    }

    fn harm(&self) -> Harm {
        Harm::of(&self.world, &Writes::of(&self.world, &self.book), RunLength::Fixed)
    }
}

/// A fault that the solution causes itself is one that the task asks for. The answer may cause it
/// on any other node or link instead.
fn needless_fault(answer: &EndedRun, solution: &EndedRun) -> Option<Bilingual> {
    let left = answer.troubles();
    let allowed = solution.troubles();
    let own = solution.world.journal.entries.iter().filter(|entry| solution.is_own(entry));
    let mut asked_for = BTreeSet::from_iter(own.flat_map(Trouble::all_of));
    asked_for.retain(|trouble| allowed.contains(trouble));
    for &trouble in left.difference(&allowed) {
        let other = left.difference(&allowed).filter(|it| it.is_like(trouble)).count();
        let unused = asked_for.difference(&left).filter(|it| it.is_like(trouble)).count();
        if unused == 0 {
            let what = Bilingual::new(|| trouble.clause(&answer.world));
            return Some(text!(
                "{what}, which the task does not ask for.",
                "{what}，题目没有这样要求。"
            ));
        }
        if other > unused {
            let needed = asked_for.iter().filter(|it| it.is_like(trouble)).count();
            let caused = needed + other - unused;
            return Some(text!(
                "You caused {caused} such faults, and the task needs only {needed}.",
                "你制造了 {caused} 处这样的故障，而题目只需要 {needed} 处。"
            ));
        }
    }
    None
}

fn needless_cost(answer: &EndedRun, solution: &EndedRun, idle: &EndedRun) -> Option<Bilingual> {
    let caused = answer.harm();
    let needed = solution.harm();
    // Shards differ a little in size, and the task may leave the choice of one to the learner.
    if slots_left_down(&caused) * 100 > slots_left_down(&needed) * (100 + SPARE_SLOTS_PERCENT) {
        return Some(text!(
            "Some writes still fail at the end, although they could succeed.",
            "到结束时仍有写入失败，而它们本来可以成功。"
        ));
    }
    let runs = [answer, solution, idle];
    let has_failover = !solution.world.promotions().is_empty();
    let in_flight =
        |cause| if has_failover && cause != Cause::Deleted { WRITES_IN_FLIGHT } else { 0 };
    if let Some((lost, needed)) = first_excess(runs.map(EndedRun::lost_writes), in_flight) {
        return Some(text!(
            "Your answer loses acknowledged writes: {lost}, against the solution's {needed} \
             from the same cause.",
            "你的做法丢失了 {lost} 次已确认的写入，参考答案因同样的原因丢失 {needed} 次。"
        ));
    }
    let [mut answered, solved, untouched] = runs.map(EndedRun::downtime);
    // A task that needs writes to be refused leaves open with which error.
    if time_refused(&answered) <= time_refused(&solved) {
        answered.retain(|reason, _| !matches!(reason, Reason::Refuses(_)));
    }
    let (down, needed) = first_excess([answered, solved, untouched], |_| SPARE_DOWNTIME.0)?;
    let down = Dur::us(down).rounded();
    let needed = Dur::us(needed).rounded();
    Some(text!(
        "Your answer stops writes for {down}, against the solution's {needed} from \
         the same cause.",
        "你的做法让写入中断了 {down}，参考答案因同样的原因中断 {needed}。"
    ))
}

fn time_refused(downtime: &BTreeMap<Reason, u64>) -> u64 {
    let refusals = downtime.iter().filter(|(reason, _)| matches!(reason, Reason::Refuses(_)));
    refusals.map(|(_, time)| time).sum()
}

/// Returns the amounts of the answer and of the solution, for the first cause by which the answer
/// does clearly more harm than both the solution and no answer at all.
fn first_excess<C: Copy + Ord>(
    [answer, solution, idle]: [BTreeMap<C, u64>; 3],
    spare: impl Fn(C) -> u64,
) -> Option<(u64, u64)> {
    for (cause, amount) in answer {
        let needed = solution.get(&cause).copied().unwrap_or(0);
        let anyway = idle.get(&cause).copied().unwrap_or(0);
        if amount > anyway.max(needed * TOLERANCE) + spare(cause) {
            return Some((amount, needed));
        }
    }
    None
}

/// Counts the keys that the answer has removed or changed, although the solution leaves them alone.
/// Which keys the clients have written depends on timing, so the ledger judges those.
fn lost_keys(answer: &World, solution: &World, idle: &World) -> Option<Bilingual> {
    let [answered, solved, untouched] = [answer, solution, idle].map(keys_of_masters);
    let mut lost = Vec::from_iter(solved.keys().copied());
    lost.retain(|key| {
        solved.get(key) == untouched.get(key) && solved.get(key) != answered.get(key)
    });
    let unserved = Service::of(answer).unserved;
    let commands = idle.plan.steps.iter().filter_map(|step| step.action.request());
    let named = BTreeSet::from_iter(commands.flatten().map(String::as_bytes));
    lost.retain(|key| idle.plan.clients.is_empty() || named.contains(key));
    lost.retain(|key| !unserved.contains(key_slot(key)));
    if lost.is_empty() {
        return None;
    }
    let lost = lost.len();
    Some(text!(
        "Your answer destroys keys that the solution leaves alone: {lost}.",
        "你的做法破坏了 {lost} 个键，而参考答案不会动它们。"
    ))
}

/// Returns each key with its value, and whether it expires.
fn keys_of_masters(world: &World) -> BTreeMap<&[u8], (&Object, bool)> {
    let mut keys = BTreeMap::new();
    for (_, master) in world.servers().filter(|(_, server)| server.is_master()) {
        for (_, keyspace) in master.db.non_empty() {
            for (key, value) in keyspace.iter() {
                keys.insert(&key[..], (value, keyspace.expire_at(key).is_some()));
            }
        }
    }
    keys
}

/// Returns the number of slots that were down, if the run never recovered.
fn slots_left_down(harm: &Harm) -> u64 {
    if harm.amount(HarmKind::NoRecovery).is_open { harm.amount(HarmKind::Slots).value } else { 0 }
}

fn settled(ended: &World) -> World {
    let mut world = ended.clone();
    for host in world.hosts.ids() {
        world.stop_client(host);
    }
    world.run_for(TIME_TO_SETTLE);
    world
}

/// Compares numbers, not names, because an answer may leave other nodes as masters.
fn lost_protection(answer: &World, solution: &World) -> Option<Bilingual> {
    let unprotected = unprotected_masters(answer);
    if !unprotected.is_empty() {
        let allowed = unprotected_masters(solution);
        // If the solution protects no master, the task leaves their number to the learner.
        if unprotected.len() > allowed.len() && allowed.len() < masters(solution).len() {
            let master = answer.names.host_name(*unprotected.difference(&allowed).next()?);
            return Some(text!(
                "If {master} died now, no replica could take over its writes.",
                "如果 {master} 现在宕机，没有从节点能接手它的写入。"
            ));
        }
    }
    let left = replicas_in_sync(answer);
    let possible = replicas_in_sync(solution);
    if left < possible {
        return Some(text!(
            "Your answer leaves fewer replicas in sync: {left} instead of {possible}.",
            "你的做法让保持同步的从节点从 {possible} 个减少到 {left} 个。"
        ));
    }
    let watching = watching_sentinels(answer, solution);
    let possible = watching_sentinels(solution, solution);
    let idle = *possible.difference(&watching).next()?;
    if watching.len() >= possible.len() {
        return None;
    }
    Some(text!(
        "After your answer, {} no longer watches the master properly.",
        "你的做法让 {} 无法再正常监控主节点。",
        answer.names.host_name(idle)
    ))
}

/// Returns the sentinels that would notice the death of a master about as soon as the solution's.
fn watching_sentinels(world: &World, solution: &World) -> BTreeSet<HostId> {
    let mut longest_waits = BTreeMap::new();
    for (_, sentinel) in solution.sentinels() {
        for &id in &sentinel.group_order {
            let wait = sentinel.master(id).down_after.saturating_mul(TOLERANCE as i64);
            let name = &sentinel.groups[id].name;
            let longest = longest_waits.entry(name).or_insert(USUAL_DOWN_AFTER_MS);
            *longest = wait.max(*longest);
        }
    }
    let mut watching = BTreeSet::new();
    for (host, sentinel) in world.sentinels() {
        // TILT ends by itself, unless something keeps triggering it.
        let second_ago = world.hosts[host].clock.read(world.now()).ms() as i64 - 1000;
        let stays_in_tilt = sentinel.tilt_start.is_some_and(|start| start > second_ago);
        for &id in &sentinel.group_order {
            let master = sentinel.master(id);
            let server = world.host_at(master.addr).and_then(|host| world.server(host));
            let longest = longest_waits.get(&sentinel.groups[id].name);
            if server.is_some_and(|server| server.is_master())
                && longest.is_some_and(|&longest| master.down_after <= longest)
                && !master.has_any(InstanceFlags::S_DOWN)
                && !stays_in_tilt
            {
                watching.insert(host);
            }
        }
    }
    watching
}

fn masters(world: &World) -> Vec<HostId> {
    let master = |victim| if let Victim::Master(master) = victim { Some(master) } else { None };
    Victim::all(world).into_iter().filter_map(master).collect()
}

/// Returns the masters whose death would end the service or lose data.
fn unprotected_masters(world: &World) -> BTreeSet<HostId> {
    let mut unprotected = BTreeSet::new();
    for master in masters(world) {
        let victim = Victim::Master(master);
        let mut budget = Budget::new(EVENTS_PER_MASTER + 2 * world.dispatched(), &OneByOne);
        let is_ready = !world.followers(master).is_empty()
            && matches!(
                readiness(world, &[victim], &mut budget)[..],
                [Some(Readiness::Ready { .. })]
            );
        if !is_ready {
            unprotected.insert(master);
        }
    }
    unprotected
}

fn replicas_in_sync(world: &World) -> usize {
    let links = world.servers().map(|(_, server)| &server.repl);
    links.filter(|repl| repl.is_replica() && repl.state == LinkState::Connected).count()
}

impl Trouble {
    fn clause(self, world: &World) -> String {
        let name = |host| world.names.host_name(host);
        match self {
            Trouble::Down(node) => tr!("You left {} down", "你让 {} 停机了", name(node)),
            Trouble::Frozen(node) => tr!("You left {} frozen", "你让 {} 卡住了", name(node)),
            Trouble::Impaired(node) => {
                tr!("You left {} with a fault", "你给 {} 留下了故障", name(node))
            }
            Trouble::Cut(a, b) => tr!(
                "You left the link between {} and {} cut",
                "你切断了 {} 和 {} 之间的网络",
                name(a),
                name(b)
            ),
            Trouble::Slow(a, b) => tr!(
                "You left the link between {} and {} slow",
                "你拖慢了 {} 和 {} 之间的网络",
                name(a),
                name(b)
            ),
        }
    }
}
