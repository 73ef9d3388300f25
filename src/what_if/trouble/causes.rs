//! Why clients cannot write, as far as the replies show it. Each cause is a sentence without a
//! full stop.

use std::collections::BTreeMap;

use super::node::{PicturedNode, Presence};
use super::picture::Picture;
use super::symptom::{Symptom, describe_memory};
use super::table::roughly;
use crate::base::tr;
use crate::explain::gate::Gate;
use crate::redis::rules::majority;
use crate::report::counted;

/// Returns what keeps masters from serving, and the step at which the first failover is stuck.
pub(super) fn of_masters(picture: &Picture) -> (Vec<String>, Option<Gate>) {
    let mut lost: BTreeMap<Predicament, Vec<usize>> = BTreeMap::new();
    for master in picture.indices_where(PicturedNode::is_lost_master) {
        let node = &picture.nodes[master];
        let predicament = Predicament {
            presence: node.presence,
            blocker: TakeoverBlocker::of(picture, master),
            stage: if node.was_asked { None } else { Stage::of(picture, master) },
        };
        lost.entry(predicament).or_default().push(master);
    }
    let mut lost = Vec::from_iter(lost);
    lost.sort_by_key(|(_, masters)| masters[0]);
    let gate = lost.first().and_then(|(predicament, _)| predicament.blocker.gate());
    let mut causes = Vec::new();
    for (Predicament { presence, blocker, stage }, masters) in lost {
        let loss = describe_loss(picture, presence, &masters);
        let why = blocker.describe(picture, &masters).or(stage.map(|it| it.describe(picture)));
        causes.push(match why {
            Some(why) => tr!("{loss}, and {why}", "{loss}；{why}"),
            None => loss,
        });
    }
    causes.extend(symptoms(picture, PicturedNode::heads_shard));
    (causes, gate)
}

/// The lost masters with the same predicament share a sentence.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Predicament {
    presence: Presence,
    blocker: TakeoverBlocker,
    stage: Option<Stage>,
}

/// How far the others have got with a silent master, and whether they have had time to get further.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Stage {
    JustSuspected,
    LongSuspected,
    JustAgreed,
    LongAgreed,
}

impl Stage {
    /// Returns `None` if the replies show no flag or no time.
    pub fn of(picture: &Picture, master: usize) -> Option<Stage> {
        let node = &picture.nodes[master];
        node.peer_view.flag.and(node.peer_view.silent_for)?;
        Some(match (node.peer_view.is_marked_down, picture.ask_again.is_some()) {
            (false, true) => Stage::JustSuspected,
            // Nobody reaches a master that does not reply to the operator either.
            (false, false) if node.was_asked => return None,
            (false, false) => Stage::LongSuspected,
            (true, true) => Stage::JustAgreed,
            (true, false) => Stage::LongAgreed,
        })
    }

    fn describe(self, picture: &Picture) -> String {
        let enough = match picture.group {
            Some(_) => tr!("quorum", "足够多的哨兵"),
            None => tr!("majority", "多数主节点"),
        };
        match self {
            Stage::JustSuspected | Stage::LongSuspected => {
                tr!("no {enough} has agreed that it has failed", "还没有{enough}认定它已故障")
            }
            Stage::JustAgreed => {
                tr!("a {enough} agrees that it has failed", "{enough}已认定它故障")
            }
            Stage::LongAgreed => tr!(
                "no replica has taken over, although a {enough} agrees that it has failed",
                "{enough}已认定它故障，但没有从节点接替"
            ),
        }
    }
}

/// Returns whether the replies show that no replica can replace a master, however long one waits.
pub(super) fn is_stuck(picture: &Picture, master: usize) -> bool {
    TakeoverBlocker::of(picture, master) != TakeoverBlocker::Unknown
}

/// Describes the symptoms of the running servers that pass a test.
pub(super) fn symptoms(picture: &Picture, test: fn(&PicturedNode) -> bool) -> Vec<String> {
    let mut texts = Vec::new();
    for server in picture.indices_where(|node| node.is_running() && test(node)) {
        let node = &picture.nodes[server];
        let symptom =
            Symptom::of(&node.fields).or(node.has_disk_error().then_some(Symptom::DiskError));
        texts.extend(symptom.and_then(|it| it.describe(&picture.names(&[server]), &node.fields)));
    }
    texts
}

fn describe_loss(picture: &Picture, presence: Presence, masters: &[usize]) -> String {
    let names = picture.names(masters);
    let (s, is, does) = if masters.len() == 1 { ("", "is", "does") } else { ("s", "are", "do") };
    // A master that no table lists is already called "the old master of" its replica.
    if masters.iter().all(|&master| picture.nodes[master].is_forgotten()) {
        return tr!("{names} {is} not listed", "{names} 没有被列出");
    }
    let nodes = masters.iter().map(|&master| &picture.nodes[master]);
    let subject = if nodes.clone().any(PicturedNode::has_unknown_role) {
        tr!("{names}, which may own the missing slots,", "可能拥有缺失槽的 {names}")
    } else {
        tr!("the master{s} {names}", "主节点 {names}")
    };
    let time = nodes.clone().map(|node| node.peer_view.silent_for).min().flatten().map(roughly);
    let has = if masters.len() == 1 { "has" } else { "have" };
    let witnesses = picture.names(&picture.indices_where(|node| node.is_witness));
    let is_second_hand =
        nodes.clone().any(|node| !node.was_asked && !node.peer_view.is_marked_down);
    match (presence, time) {
        (Presence::Stopped, _) => tr!("{subject} {is} down", "{subject} 没有运行"),
        (Presence::Frozen, _) => tr!("{subject} {is} frozen", "{subject} 卡住了"),
        (_, Some(time)) if is_second_hand && !witnesses.is_empty() => tr!(
            "{subject} {has} not replied to {witnesses} for {time}",
            "{subject} 没有回复 {witnesses}，已有 {time}"
        ),
        (_, Some(time)) => {
            tr!("{subject} {has} not replied for {time}", "{subject} 已有 {time} 没有回复")
        }
        (_, None) => tr!("{subject} {does} not reply", "{subject} 没有回复"),
    }
}

/// The reason why a replica cannot take over.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum TakeoverBlocker {
    NoReplica,
    ReplicasDown,
    NoMajority(Voters),
    Declining,
    TooOld,
    ConfigMissing,
    Unknown,
}

impl TakeoverBlocker {
    pub fn of(picture: &Picture, master: usize) -> TakeoverBlocker {
        let replicas = Vec::from_iter(heirs(picture, master).iter().map(|&r| &picture.nodes[r]));
        let running = Vec::from_iter(replicas.iter().filter(|replica| replica.is_running()));
        let is_cluster = picture.is_cluster();
        let is_too_old =
            |node: &PicturedNode| node.faults.is_too_old || is_cluster && node.has_restarted();
        if picture.is_cut_short {
            TakeoverBlocker::Unknown
        } else if replicas.is_empty() {
            TakeoverBlocker::NoReplica
        } else if running.is_empty() {
            TakeoverBlocker::ReplicasDown
        } else if let Some(blocker) = lack_of_voters(picture) {
            blocker
        } else if running.iter().all(|replica| declines(replica)) {
            TakeoverBlocker::Declining
        } else if running.iter().all(|replica| declines(replica) || is_too_old(replica)) {
            TakeoverBlocker::TooOld
        } else if !is_cluster && running.iter().all(|replica| lacks_config(replica)) {
            TakeoverBlocker::ConfigMissing
        } else {
            TakeoverBlocker::Unknown
        }
    }

    fn gate(self) -> Option<Gate> {
        match self {
            TakeoverBlocker::NoMajority(..) => Some(Gate::Agreement),
            TakeoverBlocker::ConfigMissing => Some(Gate::Promotion),
            TakeoverBlocker::Unknown => None,
            _ => Some(Gate::Candidate),
        }
    }

    fn describe(self, picture: &Picture, masters: &[usize]) -> Option<String> {
        let mut replicas = Vec::from_iter(masters.iter().flat_map(|&m| heirs(picture, m)));
        if self != TakeoverBlocker::ReplicasDown {
            replicas.retain(|&replica| picture.nodes[replica].is_running());
        }
        let names = picture.names(&replicas);
        let is_cluster = picture.is_cluster();
        let (has, its, does) =
            if replicas.len() == 1 { ("has", "its", "does") } else { ("have", "their", "do") };
        Some(match self {
            TakeoverBlocker::NoReplica => tr!("no replica is listed", "没有列出任何从节点"),
            TakeoverBlocker::ReplicasDown => tr!(
                "{names}, which could take over, {does} not reply",
                "本可接替的 {names} 也没有回复"
            ),
            TakeoverBlocker::NoMajority(voters) => voters.describe(picture),
            TakeoverBlocker::Declining if is_cluster => tr!(
                "{names} {has} `cluster-replica-no-failover yes`",
                "{names} 设置了 `cluster-replica-no-failover yes`"
            ),
            TakeoverBlocker::Declining => {
                tr!("{names} {has} `replica-priority 0`", "{names} 设置了 `replica-priority 0`")
            }
            TakeoverBlocker::TooOld => tr!(
                "{names} may not take over, because {its} data is too old",
                "{names} 的数据太旧，不能接替"
            ),
            TakeoverBlocker::ConfigMissing => tr!(
                "sentinels cannot promote a replica without CONFIG",
                "没有 CONFIG 命令，哨兵就无法提升从节点"
            ),
            TakeoverBlocker::Unknown => return None,
        })
    }
}

/// The numbers of masters or sentinels that have a vote.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Voters {
    running: usize,
    all: usize,
    needed: usize,
}

impl Voters {
    fn describe(self, picture: &Picture) -> String {
        let Voters { running, all, needed } = self;
        let is_cluster = picture.is_cluster();
        let is_second_hand = picture.nodes.iter().any(|node| !node.is_running() && !node.was_asked);
        match running {
            0 if is_cluster && all == 1 => tr!(
                "no other master has slots, so nobody can vote",
                "其他主节点都没有槽，所以没有节点能投票"
            ),
            _ if is_second_hand && needed <= all => {
                let voters = if is_cluster {
                    tr!("masters", "主节点")
                } else {
                    tr!("sentinels", "哨兵")
                };
                let are = if running == 1 { "is" } else { "are" };
                tr!(
                    "a failover needs {needed} of the {all} {voters}, but {running} {are} known to \
                     run",
                    "故障转移需要 {all} 个{voters}中的 {needed} 个同意，而确定在运行的有 {running} 个"
                )
            }
            0 if is_cluster => tr!(
                "a failover needs {needed} of the {all} masters, but none can vote",
                "故障转移需要 {all} 个主节点中的 {needed} 个投票，现在一个也不能投票"
            ),
            _ if is_cluster => tr!(
                "a failover needs {needed} of the {all} masters, but only {running} can vote",
                "故障转移需要 {all} 个主节点中的 {needed} 个投票，现在只有 {running} 个能投票"
            ),
            _ if needed > all => tr!(
                "a failover needs {needed} sentinels that know each other, but there is only {running}",
                "故障转移需要 {needed} 个互相认识的哨兵，现在只有 {running} 个"
            ),
            _ => tr!(
                "a failover needs {needed} of the {all} sentinels, but only {running} can vote",
                "故障转移需要 {all} 个哨兵中的 {needed} 个同意，现在只有 {running} 个能投票"
            ),
        }
    }
}

/// Returns the replicas of a master, without those that only replicate another one.
fn heirs(picture: &Picture, master: usize) -> Vec<usize> {
    let mut replicas = picture.replicas(master);
    replicas.retain(|&replica| !picture.is_chained(replica));
    replicas
}

/// Returns whether a replica is set never to take over.
pub(super) fn declines(node: &PicturedNode) -> bool {
    let conf = &node.spec.conf;
    let is_set = conf.replica_priority == 0 || conf.cluster_replica_no_failover;
    is_set && node.master.is_some()
}

pub(super) fn lacks_config(node: &PicturedNode) -> bool {
    node.refusals.get("config get").is_some_and(|error| error.starts_with("ERR unknown command"))
}

fn lack_of_voters(picture: &Picture) -> Option<TakeoverBlocker> {
    let is_voter = |node: &&PicturedNode| match picture.group {
        Some(_) => node.is_sentinel(),
        None => node.heads_shard(),
    };
    let voters = Vec::from_iter(picture.nodes.iter().filter(is_voter));
    let running = voters.iter().filter(|node| node.is_running() && !node.faults.is_emptied).count();
    let quorums = voters.iter().filter_map(|node| node.spec.sentinel.as_ref()?.masters.first());
    let quorum = quorums.map(|monitor| monitor.quorum as usize).min().unwrap_or(0);
    let all = picture.acquainted.unwrap_or(voters.len());
    let needed = quorum.max(majority(all));
    let running = running.min(all);
    (running < needed).then_some(TakeoverBlocker::NoMajority(Voters { running, all, needed }))
}

/// Quotes the errors with which processes have refused to answer.
pub(super) fn errors(picture: &Picture) -> Vec<String> {
    let mut by_error: BTreeMap<&str, Vec<usize>> = BTreeMap::new();
    for (index, node) in picture.nodes.iter().enumerate() {
        if let Some(error) = &node.error {
            by_error.entry(error).or_default().push(index);
        }
    }
    let mut texts = Vec::new();
    for (error, nodes) in by_error {
        let names = picture.names(&nodes);
        let reply = if nodes.len() == 1 { "replies" } else { "reply" };
        let error = error.trim_end_matches('.');
        let quote = tr!("{names} {reply} `{error}`", "{names} 回复 `{error}`");
        texts.push(match hint(error) {
            Some(hint) => tr!("{quote}. {hint}", "{quote}。{hint}"),
            None => quote,
        });
    }
    texts
}

fn hint(error: &str) -> Option<String> {
    Some(match error.split(' ').next()? {
        "NOAUTH" | "WRONGPASS" => tr!(
            "Put the password in REDISCLI_AUTH, and that of the sentinels in SENTINEL_PASSWORD",
            "请把密码放在 REDISCLI_AUTH 中，哨兵的密码放在 SENTINEL_PASSWORD 中"
        ),
        "NOPERM" => tr!("Ask as a user who may run that command", "请换一个有权执行该命令的用户"),
        "BUSY" => tr!(
            "SCRIPT KILL ends a script that has not written yet",
            "如果脚本还没有写入过数据，可以用 SCRIPT KILL 终止它"
        ),
        _ => return None,
    })
}

/// Quotes the errors in reply to the questions that only add details.
pub(super) fn refusals(picture: &Picture) -> Vec<String> {
    let mut by_error: BTreeMap<(&str, &str), Vec<usize>> = BTreeMap::new();
    for (index, node) in picture.nodes.iter().enumerate() {
        for (command, error) in &node.refusals {
            if node.error.as_ref() != Some(error) {
                by_error.entry((command, error)).or_default().push(index);
            }
        }
    }
    let mut texts = Vec::new();
    for ((command, error), nodes) in by_error {
        let names = picture.names(&nodes);
        let command = command.to_uppercase();
        texts.push(tr!(
            "{command} gets `{error}` from {names}",
            "{names} 对 {command} 回复 `{error}`"
        ));
    }
    texts
}

/// Describes the replicas that would lose much of their data as masters.
pub(super) fn evictions(picture: &Picture) -> Vec<String> {
    let mut texts = Vec::new();
    for replica in picture.indices_where(PicturedNode::would_evict_much) {
        let name = picture.names(&[replica]);
        let usage = describe_memory(&picture.nodes[replica].fields);
        texts.push(tr!(
            "{name} would evict keys as a master: {usage}",
            "{name} 成为主节点后会淘汰键：{usage}"
        ));
    }
    texts
}

pub(super) fn stray_keys(picture: &Picture) -> Vec<String> {
    let mut texts = Vec::new();
    for master in picture.indices_where(|node| node.faults.stray_keys > 0) {
        let name = picture.names(&[master]);
        let keys = counted(picture.nodes[master].faults.stray_keys, "key", "个键");
        texts.push(tr!(
            "{name} has {keys} that clients cannot read, in slots that it does not serve, unless \
             keys were deleted while they were counted",
            "{name} 上有 {keys}位于它不负责的槽中，客户端读不到（除非统计期间恰好有键被删除）"
        ));
    }
    texts
}
