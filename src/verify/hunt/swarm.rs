//! Generates a seed's faults. A storm has 1 to 12 of them, at random times on random nodes. Each
//! uses only about half of the applicable fault kinds, so that different seeds explore different
//! behaviour (swarm testing). Even seeds have one or two stories instead.

use super::healing::{ClusterCommand, add_healing};
use super::{WINDOW, generator::FaultGenerator};
use engine::base::release::{REDIS_8_4, VALKEY_9_0};
use engine::base::{Dur, Error, Rng, error, localized, text};
use engine::check::invariant::help_with_name;
use engine::redis::rules::Version;
use engine::redis::tools::cli::master_range;
use engine::world::plan::{Action, Formation, Plan, Step};
use support::Order as _;

/// A kind of fault.
#[derive(Debug)]
pub struct Fault {
    pub name: &'static str,
    /// Description for the manual.
    pub doc: &'static str,
    doc_zh: &'static str,
    kind: Kind,
}

/// Declares the enum [`Kind`] and the rows of [`FAULTS`].
macro_rules! faults {
    ($($kind:ident $name:literal $doc:literal $zh:literal)*) => {
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub(super) enum Kind {
            $($kind,)*
        }
        const ROWS: &[Fault] =
            &[$(Fault { name: $name, doc: $doc, doc_zh: $zh, kind: Kind::$kind },)*];
    };
}

faults! {
    Kill "kill" "Kills a node with SIGKILL. In most cases, it restarts within 15 s."
        "用 SIGKILL 杀死一个节点。多数情况下它会在 15 s 内重启。"
    Restart "restart" "Kills a node with SIGKILL and restarts it immediately."
        "用 SIGKILL 杀死一个节点，并立即重启。"
    RestartEmpty "restart-empty" "Kills a node with SIGKILL, empties its disk and restarts it. Not for clusters."
        "用 SIGKILL 杀死一个节点，清空磁盘后重启。不适用于集群。"
    PowerOff "power-off" "Cuts the power of one node's machine, which stays off. Not in seeds with `reset` or `forget`."
        "切断一个节点所在机器的电源，不再恢复。不与 `reset`、`forget` 同时出现。"
    Pause "pause" "Freezes a node with SIGSTOP for up to 15 s."
        "用 SIGSTOP 暂停一个节点，最长 15 s。"
    Cut "cut" "Splits the network in two, in one or both directions. In most cases, it heals within 15 s."
        "把网络单向或双向地分成两半。多数情况下会在 15 s 内恢复。"
    Slow "slow" "Delays packets between a node and all others by up to 2 s, for up to 15 s."
        "让一个节点与其他所有节点之间的数据包延迟最多 2 s，最长持续 15 s。"
    OneNeighbour "one-neighbour" "Delays packets between a node and all others except one by up to 2 s, and starts a failover in the meantime."
        "让一个节点与其他节点（只留一个例外）之间的数据包延迟最多 2 s，并在此期间发起故障转移。"
    Clock "clock" "Sets the clock of a node forward or back by up to a minute."
        "把一个节点的时钟调快或调慢，最多一分钟。"
    Busy "busy" "Blocks the event loop of a node for up to 10 s."
        "阻塞一个节点的事件循环，最长 10 s。"
    Failover "failover" "Sends CLUSTER FAILOVER to a node."
        "向一个节点发送 CLUSTER FAILOVER。"
    Force "force" "Sends CLUSTER FAILOVER FORCE to a node."
        "向一个节点发送 CLUSTER FAILOVER FORCE。"
    BumpEpoch "bump-epoch" "Sends CLUSTER BUMPEPOCH to a node."
        "向一个节点发送 CLUSTER BUMPEPOCH。"
    MoveSlot "move-slot" "Sends some of the CLUSTER SETSLOT commands that move a slot to another master or cancel the move (IMPORTING, MIGRATING, NODE, STABLE), in random order. Moves no keys."
        "以随机顺序发送部分用于迁移槽或取消迁移的 CLUSTER SETSLOT 命令（IMPORTING、MIGRATING、NODE、STABLE）。不迁移键。"
    MoveRange "move-range" "Starts an atomic slot migration. In most cases, its source or target fails at about the time of the handover. Since Redis 8.4 and Valkey 9.0."
        "开始一次原子槽迁移。多数情况下，源节点或目标节点会在交接前后发生故障。需要 Redis 8.4 或 Valkey 9.0 及以上版本。"
    Reset "reset" "Sends CLUSTER RESET to a replica, and adds it again with CLUSTER MEET and CLUSTER REPLICATE."
        "向一个从节点发送 CLUSTER RESET，再用 CLUSTER MEET 和 CLUSTER REPLICATE 把它加回来。"
    Forget "forget" "Sends CLUSTER FORGET for a replica to some or all other nodes, and CLUSTER MEET when their ban of 60 s is over. Only a few seeds use it, because it doubles the length of a run."
        "让部分或全部其他节点用 CLUSTER FORGET 忘掉一个从节点，60 s 的禁入期过后再发送 CLUSTER MEET。它会使运行时间加倍，所以只有少数种子使用。"
    LostName "lost-name" "Kills a node. In this run, the host names of nodes that are down do not resolve, and a lookup takes up to 5 s to fail. Only for sentinels with `resolve-hostnames`."
        "杀死一个节点。在这次运行中，宕机节点的主机名无法解析，一次查询最长要 5 s 才失败。只适用于启用了 `resolve-hostnames` 的哨兵。"
    Upgrade "upgrade" "Starts all nodes with the previous version, and upgrades them one by one, with a failover before each master. Only if `--faults` names it, because it also finds the defects of the previous version."
        "用上一个版本启动所有节点，再逐个升级，升级主节点之前先做故障转移。它也会找到上一个版本的缺陷，所以只在 --faults 指定时使用。"
    SentinelFailover "sentinel-failover" "Sends SENTINEL FAILOVER to a sentinel."
        "向一个哨兵发送 SENTINEL FAILOVER。"
    SentinelReset "sentinel-reset" "Sends SENTINEL RESET to a sentinel."
        "向一个哨兵发送 SENTINEL RESET。"
    Proxy "proxy" "Puts the servers behind proxies, as a service mesh does: they connect from another address and announce their own. Then one restarts and loses one of its new connections. With sentinels, since Redis 8.0."
        "像服务网格那样把服务器放到代理后面：它们从另一个地址发起连接，并通告自己的地址。随后一台服务器重启，并丢失一条新连接。适用于哨兵，需要 Redis 8.0 及以上版本。"
    SecondFailure "second-failure" "A story: a shard fails over, and within a few timeouts one more of its nodes dies or freezes."
        "故事：一个分片发生故障转移，几个超时时间之内，它又有一个节点宕机或卡住。"
    Together "together" "A story: a minority of the masters and one other node die or freeze at the same moment."
        "故事：少数主节点和另一个节点同时宕机或卡住。"
    OneLink "one-link" "A story: a single link of a replica is slow while its shard fails over."
        "故事：分片故障转移期间，一个从节点有一条链路变慢。"
    RepeatedFailover "repeated-failover" "A story: up to four failovers are asked for, one after the other or at once. The first may find voters frozen."
        "故事：先后或同时请求最多四次故障转移。第一次请求时，投票者可能正好卡住。"
    ReplaceNode "replace-node" "A story: a cluster node leaves, and an empty one with a new id joins at its address."
        "故事：一个集群节点离开，一个没有数据、ID 不同的节点在它的地址上加入。"
    Reshard "reshard" "A story: slots move, with redis-cli or atomically, and their source or target fails over at the handover."
        "故事：用 redis-cli 或以原子方式迁移槽，交接时源节点或目标节点发生故障转移。"
}

/// Every fault kind that the search can inject.
pub const FAULTS: &[Fault] = ROWS;

/// Maximum number of faults per seed.
const MAX_FAULTS: u32 = 12;
/// The longest time that the lookup of a lost host name takes to fail.
const MAX_LOOKUP_MS: u64 = 5000;
/// Timeouts between a story and its healing: enough for an election to be lost and repeated.
const TIMEOUTS_AFTER_STORY: u64 = 6;

impl Fault {
    /// Returns the description in the current language.
    pub fn description(&self) -> &'static str {
        localized(self.doc, self.doc_zh).get()
    }

    pub(super) fn is_story(&self) -> bool {
        use Kind::{OneLink, RepeatedFailover, ReplaceNode, Reshard, SecondFailure, Together};
        matches!(
            self.kind,
            SecondFailure | Together | OneLink | RepeatedFailover | ReplaceNode | Reshard
        )
    }

    fn applies_to(&self, plan: &Plan) -> bool {
        let clustered = plan.nodes.iter().any(|n| n.conf.cluster_enabled);
        let servers = plan.nodes.iter().filter(|n| n.sentinel.is_none() && n.start.is_by_itself());
        let servers = servers.count();
        let has_cluster_replicas = (1..servers).contains(&master_count(plan));
        match self.kind {
            Kind::SecondFailure | Kind::Together | Kind::OneLink | Kind::RepeatedFailover => {
                has_cluster_replicas || plan.has_sentinels() && servers > 1
            }
            Kind::ReplaceNode => has_cluster_replicas,
            Kind::Reshard => has_cluster_replicas && master_count(plan) >= 2,
            Kind::RestartEmpty => !clustered,
            Kind::Failover | Kind::Force | Kind::BumpEpoch => clustered,
            Kind::OneNeighbour | Kind::Reset | Kind::Forget => {
                (1..plan.nodes.len()).contains(&master_count(plan))
            }
            Kind::MoveSlot => master_count(plan) >= 2,
            Kind::MoveRange => master_count(plan) >= 2 && move_command(plan).is_some(),
            Kind::SentinelFailover | Kind::SentinelReset => plan.has_sentinels(),
            Kind::Proxy => {
                plan.has_sentinels() && plan.nodes.iter().any(|n| n.rules.replication.rdb_channel)
            }
            Kind::LostName => {
                plan.nodes.iter().filter_map(|n| n.sentinel.as_ref()).any(|s| s.resolve_hostnames)
            }
            Kind::Upgrade => plan.real_program().is_none() && previous_version(plan).is_some(),
            Kind::Cut | Kind::Slow | Kind::PowerOff => plan.nodes.len() > 1,
            _ => true,
        }
    }
}

/// Looks up faults by name. If `names` is empty, returns all faults that apply to the deployment.
///
/// # Errors
/// If a named fault is unknown or doesn't apply to the deployment, or if no fault applies.
pub(super) fn select_faults(plan: &Plan, names: &[String]) -> Result<Vec<&'static Fault>, Error> {
    let mut found: Vec<&'static Fault> = Vec::new();
    for name in names {
        let Some(fault) = FAULTS.iter().find(|f| f.name == name) else {
            let help = help_with_name(name, FAULTS.iter().map(|f| f.name));
            let message = text!("there is no fault `{name}`", "没有名为 `{name}` 的故障");
            return Err(Error::new(message).with_help(help));
        };
        if !fault.applies_to(plan) {
            let message = text!(
                "the fault `{name}` does not suit this deployment",
                "故障 `{name}` 不适用于这个部署"
            );
            return Err(Error::new(message).with_help(fault.description()));
        }
        found.push(fault);
    }
    if names.is_empty() {
        found = FAULTS.iter().filter(|f| f.applies_to(plan) && f.kind != Kind::Upgrade).collect();
    }
    if plan.nodes.is_empty() || found.is_empty() {
        return Err(error!("no fault suits this deployment", "没有适用于这个部署的故障"));
    }
    Ok(found)
}

/// Adds a seed's faults to a plan, from `begin` on, and then the steps that heal them. Returns the
/// time of the last step.
pub(super) fn add_faults(plan: &mut Plan, faults: &[&'static Fault], seed: u64, begin: Dur) -> Dur {
    let (stories, others): (Vec<&Fault>, Vec<&Fault>) = faults.iter().partition(|f| f.is_story());
    if others.is_empty() || !stories.is_empty() && seed.is_multiple_of(2) {
        let drawn = draw_stories(plan, &stories, seed, begin);
        let wait = Dur(TIMEOUTS_AFTER_STORY * plan.detection_time().0);
        let end = drawn.last().map_or(begin, |step| step.at) + wait;
        plan.steps.extend_from_slice(&drawn);
        // A story's commands leave nothing to undo.
        let faults =
            drawn.into_iter().filter(|step| !matches!(step.action, Action::Command { .. }));
        add_healing(plan, &Vec::from_iter(faults), end)
    } else {
        let drawn = draw_storm(plan, &others, seed, begin);
        plan.steps.extend_from_slice(&drawn);
        add_healing(plan, &drawn, begin + WINDOW)
    }
}

/// Returns whether no operator would send this command at random, as a storm does.
pub(super) fn is_stray(step: &Step) -> bool {
    matches!(&step.action, Action::Command { words, .. }
        if words.get(1).is_some_and(|word| word == "SETSLOT" || word == "BUMPEPOCH"))
}

fn draw_stories(plan: &Plan, stories: &[&Fault], seed: u64, begin: Dur) -> Vec<Step> {
    let rng = Rng::named(seed, "stories");
    let mut generator = FaultGenerator { plan, rng, begin, end: Dur::MAX, steps: Vec::new() };
    let count = if generator.one_in(4) { 2 } else { 1 };
    for index in 0..count {
        let kind = generator.pick(stories).kind;
        let latest = (1 + 4 * index) * plan.detection_time().as_ms();
        let at = begin + Dur::ms(generator.rng.below64(latest.max(1)));
        generator.inject(kind, at);
    }
    generator.steps.order_by_key(|step| step.at);
    generator.steps
}

/// Returns a storm's faults as steps sorted by time, all between `begin` and `begin + WINDOW`.
/// Modifies the plan if a fault requires a different version or network.
fn draw_storm(plan: &mut Plan, faults: &[&'static Fault], seed: u64, begin: Dur) -> Vec<Step> {
    let mut generator = FaultGenerator {
        plan,
        rng: Rng::named(seed, "swarm"),
        begin,
        end: begin + WINDOW,
        steps: Vec::new(),
    };
    let kinds = draw_kinds(&mut generator, faults, seed);
    // Half of the seeds use a shorter window, so that faults hit operations that are still in
    // progress.
    let span = if generator.one_in(2) { WINDOW } else { Dur(WINDOW.0 / 4) };
    for _ in 0..=generator.rng.below(MAX_FAULTS) {
        let kind = generator.pick(&kinds);
        let at = begin + Dur::ms(generator.rng.below64(span.as_ms()));
        generator.inject(kind, at);
    }
    let previous =
        if kinds.contains(&Kind::Upgrade) { previous_version(generator.plan) } else { None };
    if previous.is_some() {
        generator.upgrade();
    }
    let FaultGenerator { mut steps, mut rng, .. } = generator;
    if let Some(version) = previous {
        plan.set_version(version);
    }
    if kinds.contains(&Kind::LostName) {
        plan.network.lost_names.get_or_insert(Dur::ms(rng.below64(MAX_LOOKUP_MS)));
    }
    drop_conflicting_power_failures(&mut steps);
    steps.order_by_key(|step| step.at);
    steps
}

/// Drops the power failures if there is a FORGET or RESET. A node cannot MEET a machine that stays
/// off, so it would never relearn that machine's slots.
fn drop_conflicting_power_failures(steps: &mut Vec<Step>) {
    let forgets = |step: &Step| {
        matches!(
            ClusterCommand::of(&step.action),
            Some(ClusterCommand::Forget(_) | ClusterCommand::Reset)
        )
    };
    if steps.iter().any(forgets) {
        steps.retain(|step| !matches!(step.action, Action::Crash { .. }));
    }
}

/// Returns the kinds of faults that a storm uses.
fn draw_kinds(generator: &mut FaultGenerator, faults: &[&Fault], seed: u64) -> Vec<Kind> {
    let is_used = |kind: &Kind| match kind {
        // FORGET makes runs much longer, so enable it for only one in `faults.len()` seeds.
        Kind::Forget => Rng::named(seed, "forget").below(faults.len() as u32) == 0,
        Kind::Upgrade => true,
        _ => generator.one_in(2),
    };
    let mut kinds: Vec<Kind> = faults.iter().map(|f| f.kind).filter(is_used).collect();
    if kinds.is_empty() {
        kinds.push(generator.pick(faults).kind);
    }
    if kinds.contains(&Kind::MoveSlot) && kinds.contains(&Kind::MoveRange) {
        // Never combine these two. After MoveSlot, the repair returns the slot to its original
        // owner, which would be wrong if MoveRange had also moved it.
        let dropped = if generator.one_in(2) { Kind::MoveSlot } else { Kind::MoveRange };
        kinds.retain(|&kind| kind != dropped);
    }
    kinds
}

/// Returns the initial number of masters in a cluster.
pub(super) fn master_count(plan: &Plan) -> usize {
    let n = plan.nodes.iter().filter(|n| n.start.is_by_itself()).count();
    match &plan.formation {
        Formation::RedisCli { replicas } => n / (*replicas as usize + 1),
        Formation::NodesConf { masters } => *masters as usize,
        _ => 0,
    }
}

/// Returns the index of the node that owns a slot initially.
pub(super) fn initial_owner(slot: u16, masters: usize) -> usize {
    let owns = |i: &u32| {
        let (first, last) = master_range(*i, masters as u32);
        (first..=last).contains(&slot)
    };
    (0..masters as u32).find(owns).unwrap_or(0) as usize
}

/// Returns the names of all nodes and clients.
pub(super) fn all_hosts(plan: &Plan) -> impl Iterator<Item = String> {
    let nodes = plan.nodes.iter().map(|n| n.name.clone());
    nodes.chain(plan.clients.iter().map(|c| c.name.clone()))
}

/// Returns the command that starts an atomic slot migration, if the version supports it.
pub(super) fn move_command(plan: &Plan) -> Option<&'static str> {
    let release = plan.nodes.first()?.rules.version.release();
    if release.includes(REDIS_8_4) {
        return Some("CLUSTER MIGRATION IMPORT");
    }
    release.includes(VALKEY_9_0).then_some("CLUSTER MIGRATESLOTS SLOTSRANGE")
}

/// Returns the release series that precedes the deployment's version, as the starting point for an
/// upgrade.
fn previous_version(plan: &Plan) -> Option<Version> {
    let own = plan.nodes.first()?.rules.version.release();
    let is_before =
        |v: &Version| v.release().valkey == own.valkey && v.release().number[..2] < own.number[..2];
    Version::ALL.into_iter().rfind(is_before).or(own.valkey.then_some(Version::REDIS_72))
}

pub(super) fn command(node: &str, line: &str) -> Action {
    Action::Command { node: node.into(), words: line.split(' ').map(str::to_string).collect() }
}
