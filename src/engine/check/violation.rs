//! How an invariant was violated, or why it was skipped.
//!
//! Each value has two texts. `Display` writes a clause for people, in the current language.
//! `stored` returns the English text by which `hunt` recognises a violation in its folders and in
//! users' `--known` files. That text must not change.

use std::collections::BTreeMap;
use std::fmt::{self, Display};

use crate::base::{Bilingual, Localized, localized, text};

/// How a run violated an invariant.
#[derive(Clone, Debug)]
pub enum Violation {
    /// One of the kinds in this file.
    Described { kind: &'static str, stored: String, shown: Bilingual, title: Option<&'static str> },
    /// A text without a translation, such as the failed assertion of a real server.
    Verbatim(String),
}

impl Violation {
    pub fn stored(&self) -> String {
        match self {
            Violation::Described { stored, .. } | Violation::Verbatim(stored) => stored.clone(),
        }
    }

    /// Returns the name of the function in this file that has made it.
    pub fn kind(&self) -> Option<&'static str> {
        match self {
            Violation::Described { kind, .. } => Some(kind),
            Violation::Verbatim(_) => None,
        }
    }

    /// Returns whether this says that a server has crashed, and not how.
    pub fn is_crash(&self) -> bool {
        self.kind() == Some(stringify!(crashed))
    }

    /// Says in general what goes wrong, for the title of a bug report.
    pub fn title(&self) -> String {
        match self {
            Violation::Described { title: Some(title), .. } => title.to_string(),
            _ => self.stored(),
        }
    }
}

impl Display for Violation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Violation::Described { shown, .. } => shown.fmt(f),
            Violation::Verbatim(text) => f.write_str(text),
        }
    }
}

/// The values in a stored text, by the names of their placeholders.
pub(super) type StoredValues<'a> = BTreeMap<&'a str, &'a str>;

/// How to read one kind of violation back.
pub(super) struct StoredForm {
    /// The stored text, with its placeholders.
    pub template: &'static str,
    pub make: fn(&StoredValues<'_>) -> Violation,
}

/// Declares a function for each kind: `name(values) "stored" => "English", "中文", "Title";`. The
/// English text may be left out if it is the stored one, which has to name all of the values.
macro_rules! kinds {
    (@title) => { None };
    (@title $title:literal) => { Some($title) };
    (@shown $en:literal, $zh:literal) => { text!($en, $zh) };
    (@shown $stored:literal $en:literal, $zh:literal) => { text!($en, $zh) };
    ($(
        $name:ident($($value:ident),*)
        $stored:literal $(=> $en:literal)?, $zh:literal $(, $title:literal)?;
    )*) => {
        $(pub(super) fn $name($($value: impl Display),*) -> Violation {
            Violation::Described {
                kind: stringify!($name),
                stored: format!($stored),
                shown: kinds!(@shown $stored $($en)?, $zh),
                title: kinds!(@title $($title)?),
            }
        })*

        #[allow(unused_variables)] // A kind may have no values.
        pub(super) const STORED_FORMS: &[StoredForm] = &[$(StoredForm {
            template: $stored,
            make: |values| $name($(values[stringify!($value)]),*),
        }),*];
    };
}

kinds! {
    replica_loop(node, master)
        "{node} follows {master}, which follows {node}" =>
        "{node} and {master} are replicas of each other",
        "{node} 和 {master} 互为对方的从节点",
        "Two nodes are replicas of each other";
    epoch_fell(node, before, after)
        "{node} went from {before} to {after}" =>
        "the currentEpoch of {node} fell from {before} to {after}",
        "{node} 的 currentEpoch 从 {before} 退回到 {after}",
        "A node returns to an earlier currentEpoch";
    two_votes(voter, first, second, epoch)
        "{voter} voted for {first} and for {second} in epoch {epoch}" =>
        "{voter} voted for both {first} and {second} in epoch {epoch}",
        "{voter} 在纪元 {epoch} 先后投票给 {first} 和 {second}",
        "A master votes twice in one epoch";
    another_election(replica, master)
        "{replica} needed another election to replace {master}, without a rival or a fault",
        "既没有竞争者也没有故障，{replica} 却要再选举一次才能取代 {master}",
        "A replica without a rival needs a second election";
    won_twice(winner, epoch)
        "{winner} won with the votes of epoch {epoch} a second time" =>
        "{winner} won twice with the votes of epoch {epoch}",
        "{winner} 凭纪元 {epoch} 的选票两次当选",
        "A replica wins again with the votes of an earlier election";
    two_winners(first, second, epoch)
        "{first} and {second} both won epoch {epoch}",
        "{first} 和 {second} 都赢得了纪元 {epoch} 的选举",
        "Two replicas win the same epoch";
    few_votes(winner, epoch, votes, needed)
        "{winner} won epoch {epoch} with {votes} of the {needed} votes that it needed" =>
        "{winner} won epoch {epoch} with only {votes} of the {needed} required votes",
        "需要 {needed} 票，{winner} 只得到 {votes} 票就赢得了纪元 {epoch} 的选举",
        "A replica wins without a majority";
    healthy_replaced(winner, votes)
        "{winner} replaced its master, which none of its {votes} voters considered down" =>
        "{winner} replaced a master that all its voters considered healthy",
        "{winner} 取代了主节点，而所有投票者都认为该主节点正常",
        "A healthy master is replaced";
    without_data(winner, master)
        "{winner} took over {master} without the data of its shard" =>
        "{winner} replaced {master} without having its shard's data",
        "{winner} 没有本分片的数据，却取代了 {master}",
        "A replica is promoted without its shard's data";
    replaced_twice(winner, master, other)
        "{winner} took over {master}, which {other} had already replaced" =>
        "{winner} replaced {master}, which {other} had already replaced",
        "{other} 已经取代了 {master}，{winner} 又取代了一次",
        "A failed master is replaced twice";
    moved_slots(node, owner)
        "{node} took slots back that had moved to {owner}" =>
        "{node} took back slots that had moved to {owner}",
        "{node} 夺回了已经迁移到 {owner} 的槽",
        "Migrated slots go back to their old shard";
    without_vote(node, owner, epoch)
        "{node} took back slots of {owner} with epoch {epoch}, without a vote" =>
        "{node} took slots back from {owner} in epoch {epoch}, without an election",
        "{node} 未经选举，就以纪元 {epoch} 从 {owner} 夺回了槽",
        "A replaced master takes its slots back without an election";
    two_leaders(first, second, epoch)
        "{first} and {second} both lead in epoch {epoch}" =>
        "{first} and {second} both lead a failover in epoch {epoch}",
        "{first} 和 {second} 都在纪元 {epoch} 主持故障转移",
        "Two sentinels lead a failover in the same epoch";
    unsynced_chosen(sentinel, replica)
        "{sentinel} chose {replica}, which has not been in sync since its start" =>
        "{sentinel} selected {replica}, which had not synchronised since it started",
        "{sentinel} 选中了启动后从未同步过的 {replica}",
        "A sentinel selects a replica without data";
    older_won(node, epoch, taker, old_epoch)
        "{node}, which has epoch {epoch}, gave slots up to {taker}, which has {old_epoch}" =>
        "{node} (epoch {epoch}) gave slots to {taker} (epoch {old_epoch})",
        "{node}（纪元 {epoch}）把槽让给了 {taker}（纪元 {old_epoch}）",
        "A master gives slots up to an older claim";
    shared_slots(first, second, epoch)
        "{first} and {second} share slots under epoch {epoch}" =>
        "{first} and {second} claim the same slots in epoch {epoch}",
        "{first} 和 {second} 在纪元 {epoch} 声称负责相同的槽",
        "Two masters claim the same slots in the same epoch";
    few_reports(node, suspect, reports, needed)
        "{node} marked {suspect} with {reports} of {needed} masters suspecting it" =>
        "{node} marked {suspect} FAIL with only {reports} of the {needed} required reports",
        "需要 {needed} 份下线报告，{node} 只有 {reports} 份就把 {suspect} 标记为 FAIL",
        "A node is marked FAIL without a majority";
    phantom(sentinel, replica)
        "{sentinel} knows the replica {replica}, which does not exist" =>
        "{sentinel} lists the replica {replica}, which does not exist",
        "{sentinel} 记录着并不存在的从节点 {replica}",
        "A sentinel lists a replica that does not exist";
    two_masters(first, address, group, second, other_address)
        "{first} says that {address} is {group}, {second} says {other_address}" =>
        "{first} says that {group} is at {address}, but {second} says {other_address}",
        "{first} 认为 {group} 在 {address}，{second} 却认为在 {other_address}",
        "Sentinels keep naming different masters";
    master_is_replica(address, group)
        "{address}, which they call {group}, is a replica" =>
        "the sentinels say that {group} is at {address}, which is a replica",
        "哨兵认为 {group} 在 {address}，但那是一个从节点",
        "Sentinels keep naming a replica as the master";
    two_states(first, state, second, other_state)
        "{first} says {state}, {second} says {other_state}" =>
        "{first} says cluster_state:{state}, but {second} says cluster_state:{other_state}",
        "{first} 报告 cluster_state:{state}，{second} 却报告 cluster_state:{other_state}",
        "Nodes keep disagreeing about the state of the cluster";
    empty_master(node, owner)
        "{node} is a master without slots, and {owner} serves its shard" =>
        "{node} is a master without slots, while {owner} serves its shard",
        "{node} 是没有槽的主节点，而它的分片由 {owner} 负责",
        "A node stays a master without slots instead of following its shard";
    wrong_master(replica, master, owner)
        "{replica} follows {master}, but {owner} serves its shard",
        "{replica} 跟随 {master}，而它的分片由 {owner} 负责",
        "A replica keeps following a former master";
    sub_replica(replica, master)
        "{replica} follows {master}, which is a replica",
        "{replica} 跟随的 {master} 也是从节点",
        "A replica keeps following another replica";
    ghost_keys(node, slot)
        "{node} holds keys of slot {slot}" =>
        "{node} holds keys of slot {slot}, which its shard does not serve",
        "{node} 存有槽 {slot} 的键，而它的分片不负责这个槽",
        "Keys of a lost slot stay on a node";
    still_down(node)
        "{node} says cluster_state:fail" =>
        "{node} still says cluster_state:fail",
        "{node} 仍然报告 cluster_state:fail",
        "The cluster stays down although all nodes run";
    not_replaced(replica, master)
        "{replica} does not replace {master}, which is down",
        "{master} 已下线，{replica} 却没有取代它",
        "A failed master is never replaced";
    unexplained(count)
        "{count} writes are gone without a cause" =>
        "writes were lost without a known cause ({count} in all)",
        "{count} 次写入丢失，原因不明",
        "Acknowledged writes are lost without a known cause";
    lost_in_handover(count)
        "{count} writes are gone after a handover" =>
        "CLUSTER FAILOVER without FORCE lost acknowledged writes ({count} in all)",
        "不带 FORCE 的 CLUSTER FAILOVER 丢失了 {count} 次已确认的写入",
        "CLUSTER FAILOVER without FORCE loses acknowledged writes";
    two_owners(first, second)
        "{first} and {second} differ on the owner of some slot" =>
        "{first} and {second} disagree about a slot's owner",
        "{first} 和 {second} 对某个槽由谁负责有分歧",
        "Nodes keep disagreeing about a slot's owner";
    same_epoch(first, second, epoch)
        "{first} and {second} both have configEpoch {epoch}",
        "{first} 和 {second} 的 configEpoch 都是 {epoch}",
        "Two masters keep the same configEpoch";
    crashed(node)
        "{node} crashed",
        "{node} 崩溃了",
        "A server crashes";

    // Files of another release.
    unreadable_dump(node, release, format)
        "{node} cannot start: {release} does not read dumps in the format of {format}",
        "{node} 无法启动：{release} 读不了 {format} 格式的转储",
        "A server cannot read its dump";
    unreadable_aof(node, release, format)
        "{node} cannot start: {release} does not read append-only files in the format of {format}",
        "{node} 无法启动：{release} 读不了 {format} 格式的 AOF 文件",
        "A server cannot read its append-only file";
    unreadable_sync(node, release, format)
        "{node} cannot sync with its master: {release} does not read dumps in the format of \
         {format}",
        "{node} 无法与主节点同步：{release} 读不了 {format} 格式的转储",
        "A replica cannot read the dump of its master";
    unseen_aof(node, release)
        "{node} starts without its data: {release} ignores the appendonlydir of later releases",
        "{node} 启动后没有数据：{release} 不会读取后续版本的 appendonlydir",
        "A server ignores its append-only files";
    unreadable_conf(node, release, writer)
        "{node} cannot start: {release} rejects a configuration file that {writer} has rewritten",
        "{node} 无法启动：{release} 不接受被 {writer} 重写过的配置文件",
        "A server cannot read its configuration file";

    // Lost time.
    not_marked(master, ms)
        "{master} was not marked FAIL in time, which cost {ms} ms",
        "{master} 没有被及时标记为 FAIL，多停了 {ms} ms",
        "A master that is gone is not marked FAIL";
    earlier_election(master, ms)
        "the replica of {master} waited for its earlier election to expire, which cost {ms} ms",
        "{master} 的从节点一直在等自己上一次选举过期，多停了 {ms} ms",
        "A replica waits for its earlier election to expire before it replaces its master";
    no_candidate(master, ms)
        "no replica of {master} stood for election, which cost {ms} ms",
        "{master} 的从节点都没有参选，多停了 {ms} ms",
        "No replica stands for election";
    slow_election(master, ms)
        "the election to replace {master} took too long, which cost {ms} ms",
        "取代 {master} 的选举耗时过长，多停了 {ms} ms",
        "An election takes too long";
    split_votes(master, ms)
        "the votes to replace {master} were split, which cost {ms} ms",
        "取代 {master} 的选票被瓜分，多停了 {ms} ms",
        "Candidates split the votes, and wait for their elections to expire";
    old_config_epoch(master, ms)
        "the replica of {master} was refused for an old configEpoch, which cost {ms} ms",
        "{master} 的从节点因 configEpoch 过旧而得不到选票，多停了 {ms} ms",
        "A replica that missed its master's new epoch gets no votes";
    voted_recently(master, ms)
        "the masters would not vote about {master} again so soon, which cost {ms} ms",
        "主节点不肯这么快再次就 {master} 投票，多停了 {ms} ms",
        "Masters deny their votes because they have voted recently";
    voters_behind(master, ms)
        "the voters had an outdated view of the shard of {master}, which cost {ms} ms",
        "投票者对 {master} 所在分片的认识已经过时，多停了 {ms} ms",
        "Masters with an outdated view of a shard deny their votes";
    unowned_slots(master, ms)
        "{master} refused requests because it knew no owner of some slots, which cost {ms} ms",
        "{master} 不知道某些槽由谁负责，因而拒绝请求，多停了 {ms} ms",
        "A master replies CLUSTERDOWN because it knows no owner of slots that are served";
    stale_fail(master, ms)
        "{master} refused requests because it took a serving shard for failed, which cost {ms} ms",
        "{master} 误以为一个正常的分片已下线，因而拒绝请求，多停了 {ms} ms",
        "A master replies CLUSTERDOWN because it takes a serving shard for failed";
    long_refusal(master, ms)
        "{master} kept refusing requests, which cost {ms} ms",
        "{master} 持续拒绝请求，多停了 {ms} ms",
        "A master keeps replying CLUSTERDOWN";
    long_pause(master, ms)
        "{master} kept writes paused, which cost {ms} ms",
        "{master} 一直暂停写入，多停了 {ms} ms",
        "Writes stay paused after a handover has ended or failed";
    no_master(master, ms)
        "{master} stepped down without a successor, which cost {ms} ms",
        "{master} 不再是主节点，却没有继任者，多停了 {ms} ms",
        "A master steps down without a successor";
    not_odown(master, ms)
        "the sentinels did not agree that {master} was down, which cost {ms} ms",
        "哨兵没能就 {master} 下线达成一致，多停了 {ms} ms",
        "Sentinels do not agree that a master is down";
    no_attempt(master, ms)
        "no sentinel tried to replace {master}, which cost {ms} ms",
        "没有哨兵尝试取代 {master}，多停了 {ms} ms",
        "No sentinel starts a failover of a master that is down";
    no_leader(master, ms)
        "the sentinels elected no leader to replace {master}, which cost {ms} ms",
        "哨兵没能选出取代 {master} 的领头者，多停了 {ms} ms",
        "Sentinels split their votes, and wait before they try again";
    no_good_replica(master, ms)
        "the sentinels accepted no replica of {master}, which cost {ms} ms",
        "哨兵认为 {master} 的从节点都不合格，多停了 {ms} ms",
        "Sentinels reject a replica that has the data";
    slow_promotion(master, ms)
        "the leader took too long to replace {master}, which cost {ms} ms",
        "领头哨兵取代 {master} 耗时过长，多停了 {ms} ms",
        "The leader of a failover takes too long to promote a replica";

    // Commands that came to nothing.
    failover_failed(node)
        "{node} accepted a failover, but the master stayed",
        "{node} 接受了故障转移，主节点却没有变",
        "An accepted failover does nothing";
    manual_never_asked(node)
        "{node} accepted CLUSTER FAILOVER, but never asked for votes",
        "{node} 接受了 CLUSTER FAILOVER，却始终没有请求投票",
        "CLUSTER FAILOVER times out without an election";
    manual_voted_recently(node)
        "{node} accepted CLUSTER FAILOVER, but the masters had voted too recently",
        "{node} 接受了 CLUSTER FAILOVER，但主节点不久前刚投过票",
        "A repeated CLUSTER FAILOVER times out because the masters have voted recently";
    manual_split_votes(node)
        "{node} accepted CLUSTER FAILOVER, but lost its epoch to another election",
        "{node} 接受了 CLUSTER FAILOVER，但它的纪元被另一场选举占用",
        "CLUSTER FAILOVER times out because another shard holds an election";
    manual_voters_behind(node)
        "{node} accepted CLUSTER FAILOVER, but the voters had an outdated view",
        "{node} 接受了 CLUSTER FAILOVER，但投票者的认识已经过时",
        "CLUSTER FAILOVER times out because the voters have an outdated view";
    move_failed(node)
        "{node} accepted a migration, but the slots stayed",
        "{node} 接受了迁移，槽却没有迁走",
        "An accepted slot migration does nothing";
    not_following(node)
        "{node} agreed to follow a master, but got no data",
        "{node} 同意跟随一个主节点，却没有得到数据",
        "A new replica never gets the data of its master";
    not_met(node)
        "{node} accepted CLUSTER MEET, but the nodes stayed strangers",
        "{node} 接受了 CLUSTER MEET，两个节点却互不相识",
        "CLUSTER MEET leaves two nodes strangers";

    // A rare event is missing.
    did_not_occur()
        "not in this run" =>
        "it did not happen in this run",
        "本次运行中没有出现";
}

/// Why an invariant does not apply to a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SkipReason {
    NeverFormed,
    LinksCut,
    LinksSlow,
    TooSoon,
    NotLogged,
    NoSentinels,
    FewMasters,
    NodeDown,
}

impl SkipReason {
    pub(super) fn text(self) -> Localized {
        match self {
            SkipReason::NeverFormed => {
                localized("the deployment was never formed", "部署始终没有组建完成")
            }
            SkipReason::LinksCut => {
                localized("links are still cut at the end", "运行结束时仍有链路被切断")
            }
            SkipReason::LinksSlow => {
                localized("links are still slow at the end", "运行结束时仍有慢速链路")
            }
            SkipReason::TooSoon => localized(
                "the run ends too soon after the last fault or command",
                "最后一次故障或命令之后，运行结束得太早",
            ),
            SkipReason::NotLogged => localized(
                "real servers do not log the evidence",
                "真实服务器的日志中没有所需的证据",
            ),
            SkipReason::NoSentinels => localized("there are no sentinels", "没有哨兵"),
            SkipReason::FewMasters => {
                localized("too few masters are running", "运行中的主节点太少")
            }
            SkipReason::NodeDown => localized("a node is not running", "有节点没有运行"),
        }
    }
}

impl Display for SkipReason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.text().fmt(f)
    }
}
