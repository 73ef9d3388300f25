//! One row per fact: the trace level that records it, its topic, the line that Redis logs, and a
//! sentence in English and Chinese. The sentence follows the name of the host, as in "n3 votes for
//! n5".
//!
//! redis: the `serverLog` calls of cluster.c, replication.c, rdb.c and server.c @7.0.15

use super::client_error::write_error;
use super::text::{
    Topic, cannot_said, cant_failover_log, denied, deny_reason_log, first_line, packet_kind,
    short_id,
};
use super::{EpochCause, Fact, FailClearReason, FailoverKind, HostId, Job, Level, LogLevel, Names};
use crate::base::{Hex, localized, tr};

/// Declares the fact table. Each row is `Pattern => Level Topic, log Severity "log line"
/// [arguments], "sentence", "句子" [name = value];` Omit `log` for facts that Redis does not log,
/// or use `log_by` to compute both the severity and the line. The texts can name the pattern's
/// fields, as in `format!`.
macro_rules! facts {
    ($names:ident; $(
        $pattern:pat $(if $when:expr)? => $level:ident $topic:ident,
        $(log $severity:ident $line:literal $([$($of:expr),*])?,)?
        $(log_by $told:expr,)?
        $en:literal, $zh:literal $([$($name:ident = $value:expr),*])?;
    )*) => {
        #[allow(unused_variables)]
        impl Fact {
            pub(super) fn kept_from(&self) -> Level {
                use Fact::*;
                match self {
                    Sentinel(event) => event.event.level(),
                    SentinelNote(note) => note.level(),
                    SentinelThought(_) => Level::Notice,
                    $($pattern $(if $when)? => Level::$level,)*
                }
            }

            pub(super) fn topic(&self) -> Topic {
                use Fact::*;
                match self {
                    Sentinel(event) => event.event.topic(),
                    SentinelNote(note) => note.topic(),
                    SentinelThought(thought) => thought.topic(),
                    $($pattern $(if $when)? => Topic::$topic,)*
                }
            }

            pub(super) fn logged(&self, $names: &dyn Names) -> Option<(LogLevel, String)> {
                use Fact::*;
                match self {
                    Sentinel(e) => return Some((e.event.log_level(), format!("{} {e}", e.event.name()))),
                    SentinelNote(note) => return Some(note.log_line()),
                    SentinelThought(_) => {}
                    $($pattern $(if $when)? => {
                        $(return Some((LogLevel::$severity, format!($line $($(, $of)*)?)));)?
                        $(return Some($told);)?
                    })*
                }
                None
            }

            pub(super) fn localized(&self, $names: &dyn Names) -> String {
                use Fact::*;
                match self {
                    Sentinel(event) => event.localized($names),
                    SentinelNote(note) => note.localized($names),
                    SentinelThought(thought) => thought.localized($names),
                    $($pattern $(if $when)? => {
                        tr!($en, $zh $($(, $name = $value)*)?)
                    })*
                }
            }
        }
    };
}

fn key_count(n: impl Into<u64>) -> String {
    match n.into() {
        1 => tr!("1 key", "1 个键"),
        n => tr!("{n} keys", "{n} 个键"),
    }
}

fn slot_count(n: impl Into<u64>) -> String {
    match n.into() {
        1 => tr!("1 slot", "1 个槽"),
        n => tr!("{n} slots", "{n} 个槽"),
    }
}

fn replica_count(n: impl Into<u64>) -> String {
    match n.into() {
        1 => tr!("1 replica", "1 个从节点"),
        n => tr!("{n} replicas", "{n} 个从节点"),
    }
}

/// Describes the task that blocks a process.
fn describe_task(what: &str) -> String {
    if what == super::SLOW_COMMAND {
        localized("slow command", "慢命令").get().into()
    } else {
        what.into()
    }
}

/// Returns the name of a child process's job, as Redis logs it when the child exits.
fn child_job_name(sockets: bool) -> &'static str {
    if sockets { "RDB transfer" } else { "saving" }
}

fn refused_by_master(error: &str) -> (LogLevel, String) {
    if error.starts_with("NOMASTERLINK") || error.starts_with("LOADING") {
        let text =
            format!("Master is currently unable to PSYNC but should be in the future: -{error}");
        (LogLevel::Notice, text)
    } else if error.starts_with("ERR") {
        let text = format!("Master does not support PSYNC or is in error state (reply: -{error})");
        (LogLevel::Notice, text)
    } else {
        (LogLevel::Warning, format!("Unexpected reply to PSYNC from master: -{error}"))
    }
}

facts! { names;
    // ---- the world: faults, processes, the plan
    Formed => Headline Action,
        "the deployment is formed: all nodes agree and every replica is in sync",
        "部署组建完成：所有节点视图一致，所有从节点都已同步";
    Begun => Headline Action,
        "the scenario begins: the nodes start alone, and the steps that follow connect them",
        "场景开始：节点各自启动，由后面的步骤把它们连接起来";
    Started { boot: 0, pid } => Headline Process,
        "was already running (pid {pid})", "此前已在运行（pid {pid}）";
    Started { boot: 1, pid } => Headline Process,
        log Warning "oO0OoO0OoO0Oo Redis is starting oO0OoO0OoO0Oo",
        "starts (pid {pid})", "启动（pid {pid}）";
    Started { pid, .. } => Headline Process,
        log Warning "oO0OoO0OoO0Oo Redis is starting oO0OoO0OoO0Oo",
        "starts again (pid {pid})", "重新启动（pid {pid}）";
    Ready { port } => Headline Process, log Notice "Ready to accept connections",
        "accepts connections on port {port}", "开始在端口 {port} 接受连接";
    Killed => Headline Action, "is killed (kill -9)", "被杀死（kill -9）";
    Exited { code } => Headline Process, "exits with code {code}", "退出，退出码 {code}";
    Crashed => Headline Action, "loses power", "断电";
    Moved { ip } => Headline Action,
        "now has the address {ip}", "地址变为 {ip}" [ip = (*ip)];
    Upgraded { release } => Headline Action, "now runs {release}", "从现在起是 {release}";
    Paused => Headline Action, "is paused: it neither reads nor answers", "被暂停：既不读取也不响应";
    Resumed => Headline Action, "runs again after the pause", "暂停结束，继续运行";
    Busy { what, time } => Headline Action,
        "is busy for {time} ({what})", "忙于 {what}，持续 {time}"
        [time = time.rounded(), what = describe_task(what)];
    DebugLog { text } => Notice Action,
        log Warning "DEBUG LOG: {text}",
        "notes: {text}", "记录：{text}" [text = first_line(text)];
    LinkCut { from, to } => Headline Action,
        "packets from {from} to {to} are now dropped", "从现在起，{from} 发给 {to} 的报文都会丢失"
        [from = names.host(*from), to = names.host(*to)];
    LinkHealed { from, to } => Headline Action,
        "packets from {from} to {to} get through again", "{from} 发给 {to} 的报文恢复送达"
        [from = names.host(*from), to = names.host(*to)];
    ClockJumped { by_ms } => Headline Action,
        "has its clock changed by {by_ms:+} ms", "时钟被调整 {by_ms:+} ms";
    Command { text, reply } if reply.is_empty() => Headline Action,
        "receives {text}", "收到命令 {text}";
    Command { text, reply } => Headline Action,
        "receives {text}, replies {reply}", "收到命令 {text}，返回 {reply}"
        [reply = first_line(reply)];
    Replied { reply } => Account Client,
        "replies {reply}", "返回 {reply}" [reply = first_line(reply)];
    CommandMissed { text } => Account Client,
        "is not running, and does not receive {text}", "没有运行，收不到命令 {text}";
    Say { text } => Headline Action, "{text}", "{text}";

    // ---- start
    NodeConfigNew { node } => Notice Process,
        log Notice "No cluster configuration found, I'm {}" [names.node_hex(*node)],
        "has no nodes.conf and takes a new id, {id}", "没有 nodes.conf，生成新的节点 ID：{id}"
        [id = short_id(names, *node)];
    NodeConfigLoaded { node } => Notice Process,
        log Notice "Node configuration loaded, I'm {}" [names.node_hex(*node)],
        "reads its nodes.conf, id {id}", "读取自己的 nodes.conf，节点 ID 是 {id}"
        [id = short_id(names, *node)];
    HardReset { node } => Notice Process, log Notice "Node hard reset, now I'm {}" [names.node_hex(*node)],
        "forgets everything and takes a new id, {id}", "清空集群信息，生成新的节点 ID：{id}"
        [id = short_id(names, *node)];
    Loaded { keys, ms, source } => Notice Process,
        log Notice "DB loaded from {}: {}.{:03} seconds"
            [if *source == "AOF" { "append only file" } else { "disk" }, ms / 1000, ms % 1000],
        "loads {keys} from its disk in {ms} ms", "从磁盘加载 {keys}，用时 {ms} ms"
        [keys = key_count(*keys)];
    ExpiredInDump { keys } => Notice Process,
        "drops {keys} of its dump that expired in the meantime", "丢弃转储文件中已经过期的 {keys}"
        [keys = key_count(*keys)];
    KeysOutsideDb0 => Headline Process,
        log Warning "You can't have keys in a DB different than DB 0 when in Cluster mode. Exiting.",
        "has keys in a database other than 0, which a cluster does not have, and ends",
        "在 0 号以外的数据库里有键，而集群只有 0 号，于是退出";
    SlotsTaken { slot, owned_by_other: false } => Notice Role,
        log Warning "I have keys for unassigned slot {slot}. Taking responsibility for it.",
        "has keys in slot {slot}, which nobody owns, and takes the slot",
        "有槽 {slot} 的键，而这个槽没有负责节点，于是自己接管";
    SlotsTaken { slot, owned_by_other: true } => Notice Role,
        log Warning "I have keys for slot {slot}, but the slot is assigned to another node. \
                     Setting it to importing state.",
        "has keys in slot {slot}, which another node owns, and marks it as importing",
        "有槽 {slot} 的键，而这个槽由别的节点负责，于是标记为 importing";

    // ---- links and membership
    IpLearned { ip } => Notice Process, log Warning "IP address for this node updated to {}" [(*ip)],
        "learns its own address, {ip}", "得知自己的地址 {ip}" [ip = (*ip)];
    AddressUpdated { node, ip, port } => Notice Process,
        log Warning "Address updated for node {}, now {}:{port}" [names.node_hex(*node), (*ip)],
        "learns that {node} is now at {ip}:{port}", "得知 {node} 现在的地址是 {ip}:{port}"
        [node = names.nick(*node), ip = (*ip)];
    HandshakeStarted { ip, port, .. } => Headline Process,
        "starts a handshake with {ip}:{port}", "开始与 {ip}:{port} 握手" [ip = (*ip)];
    Renamed { from, to } => Debug Process,
        log Debug "Renaming node {} into {}" [names.node_hex(*from), names.node_hex(*to)],
        "learns that the node it met is {to}", "得知握手的对方是 {to}" [to = names.nick(*to)];
    HandshakeDone { node } => Debug Process, log Debug "Handshake with node {} completed." [names.node_hex(*node)],
        "completes the handshake with {node}", "与 {node} 握手完成" [node = names.nick(*node)];
    HandshakeKnown { node } => Debug Process,
        log Verbose "Handshake: we already know node {}, updating the address if needed." [names.node_hex(*node)],
        "finds that it already knows {node}", "发现自己已经认识 {node}" [node = names.nick(*node)];
    HandshakeTimedOut { .. } => Debug Process,
        "gives up a handshake that nobody answered", "放弃没有回应的握手";
    NodeDiscovered { node, from } => Headline Process,
        "learns of {node} from {from}", "从 {from} 得知有 {node} 这个节点"
        [node = names.nick(*node), from = names.nick(*from)];
    NodeForgotten { node } => Headline Process,
        "forgets {node} and will not take it back for a minute", "忘记 {node}，一分钟内不再接受它"
        [node = names.nick(*node)];
    WrongNode { node, age_ms, flags } => Debug Process,
        log Debug "PONG contains mismatching sender ID. About node {} added {age_ms} ms ago, having flags {flags}"
            [names.node_hex(*node)],
        "finds another node where {node} should be", "在 {node} 的地址上遇到的是别的节点"
        [node = names.nick(*node)];
    LinkConnected { node, ip, cport } => Debug Process,
        log Debug "Connecting with Node {} at {}:{cport}" [names.node_hex(*node), (*ip)],
        "connects to {node}", "连接到 {node}" [node = names.nick(*node)];
    LinkRefused { node, ip, cport } => Debug Process,
        log Verbose "Connection with Node {} at {}:{cport} failed: Connection refused"
            [names.node_hex(*node), (*ip)],
        "cannot connect to {node}: refused", "连不上 {node}：被拒绝" [node = names.nick(*node)];
    LinkLost { node } => Debug Process, log Debug "I/O error reading from node link: connection closed",
        "loses a bus connection with {node}", "与 {node} 的总线连接断开" [node = names.nick(*node)];
    LinkDropped { node } => Debug Process,
        "drops its silent connection to {node} and will open a new one",
        "断开与 {node} 之间没有响应的连接，准备重连" [node = names.nick(*node)];
    LinkOverfull { node, inbound, bytes } => Notice Process,
        log Warning "Freeing cluster link({} node {}, used memory: {bytes}) due to exceeding send buffer memory limit."
        [if *inbound { "from" } else { "to" }, names.node_hex(*node)],
        "drops a bus connection with {node}: too much data is waiting for it",
        "断开与 {node} 的总线连接：积压给它的数据太多" [node = names.nick(*node)];
    LinkAccepted { ip, port } => Debug Process, log Verbose "Accepting cluster node connection from {}:{port}" [(*ip)],
        "accepts a bus connection from {ip}:{port}", "接受来自 {ip}:{port} 的总线连接"
        [ip = (*ip)];
    Pinged { node } => Debug Process, log Debug "Pinging node {}" [names.node_hex(*node)],
        "pings {node}, picked at random", "随机选中 {node}，向它发 PING" [node = names.nick(*node)];
    PacketSent { to, kind, len } => Packet Process,
        "sends {kind} ({len} bytes) to {to}", "发送 {kind}（{len} 字节）给 {to}"
        [kind = packet_kind(*kind).to_uppercase(), to = names.nick(*to)];
    PacketReceived { from, kind, len } => Packet Process,
        log Debug "--- Processing packet of type {}, {len} bytes" [packet_kind(*kind)],
        "receives {kind} ({len} bytes) from {from}", "收到 {from} 的 {kind}（{len} 字节）"
        [kind = packet_kind(*kind).to_uppercase(), from = names.nick(*from)];
    HostnameUpdated { node, hostname } => Debug Process,
        "learns the hostname of {node}: {hostname}", "得知 {node} 的主机名：{hostname}"
        [node = names.nick(*node)];
    NodeNamed { node, nodename } => Notice Process,
        "calls {node} \"{nodename}\" in its log", "在日志中把 {node} 称为“{nodename}”"
        [node = names.nick(*node), nodename = first_line(nodename)];

    // ---- failure detection
    NodeTimeoutSet { ms } => Headline Detection,
        "now has a node timeout of {ms} ms", "节点超时现在是 {ms} ms";
    Pfail { node } => Headline Detection, log Debug "*** NODE {} possibly failing" [names.node_hex(*node)],
        "suspects {node} (PFAIL): it gets no answer", "怀疑 {node} 下线（PFAIL）：没有收到它的响应"
        [node = names.nick(*node)];
    PfailCleared { node } => Headline Detection,
        "hears from {node} again and no longer suspects it", "又收到 {node} 的响应，不再怀疑它"
        [node = names.nick(*node)];
    Reported { by, node } => Headline Detection,
        log Verbose "Node {} reported node {} as not reachable." [names.node_hex(*by), names.node_hex(*node)],
        "hears from {by} that {node} does not answer", "从 {by} 得知 {node} 没有响应"
        [by = names.nick(*by), node = names.nick(*node)];
    ReportedBack { by, node } => Debug Detection,
        log Verbose "Node {} reported node {} is back online." [names.node_hex(*by), names.node_hex(*node)],
        "hears from {by} that {node} is back", "从 {by} 得知 {node} 恢复了"
        [by = names.nick(*by), node = names.nick(*node)];
    // If the fact was read from a log, the number of reports is unknown.
    FailQuorum { node, needed: 0, .. } => Headline Detection,
        log Notice "Marking node {} as failing (quorum reached)." [names.node_hex(*node)],
        "declares {node} FAIL: a majority of the masters agrees",
        "宣布 {node} 下线（FAIL）：多数主节点同意" [node = names.nick(*node)];
    FailQuorum { node, reports, needed } => Headline Detection,
        log Notice "Marking node {} as failing (quorum reached)." [names.node_hex(*node)],
        "declares {node} FAIL: {reports} of the masters agree, {needed} needed",
        "宣布 {node} 下线（FAIL）：{reports} 个主节点同意，需要 {needed} 个"
        [node = names.nick(*node)];
    FailMessage { from, node } => Headline Detection,
        log Notice "FAIL message received from {} about {}" [names.node_hex(*from), names.node_hex(*node)],
        "is told by {from} that {node} is FAIL", "收到 {from} 的通知：{node} 已下线（FAIL）"
        [from = names.nick(*from), node = names.nick(*node)];
    NodeReplaced { node, by } => Headline Detection,
        "declares {node} FAIL: {by} answers at its address",
        "宣布 {node} 下线（FAIL）：在它的地址上响应的是 {by}"
        [node = names.nick(*node), by = names.nick(*by)];
    FailMessageUnknown { from, node } => Notice Detection,
        log Notice "Ignoring FAIL message from unknown node {} about {}"
            [names.node_hex(*from), names.node_hex(*node)],
        "ignores a node it does not know, which says that {node} is FAIL",
        "忽略未知节点发来的通知：{node} 已下线（FAIL）" [node = names.nick(*node)];
    FailCleared { node, why: FailClearReason::ReplicaReachable } => Headline Detection,
        log Notice "Clear FAIL state for node {}: replica is reachable again." [names.node_hex(*node)],
        "clears the FAIL of {node}: the replica answers again",
        "撤销 {node} 的 FAIL：这个从节点恢复了响应" [node = names.nick(*node)];
    FailCleared { node, why: FailClearReason::MasterWithoutSlots } => Headline Detection,
        log Notice "Clear FAIL state for node {}: master without slots is reachable again."
            [names.node_hex(*node)],
        "clears the FAIL of {node}: it answers again and has no slots",
        "撤销 {node} 的 FAIL：它恢复了响应，而且没有槽" [node = names.nick(*node)];
    FailCleared { node, why: FailClearReason::NobodyServesItsSlots } => Headline Detection,
        log Notice "Clear FAIL state for node {}: is reachable again and nobody is serving its slots after some time."
            [names.node_hex(*node)],
        "clears the FAIL of {node}: it answers again and nobody took its slots",
        "撤销 {node} 的 FAIL：它恢复了响应，而且没有节点接管它的槽" [node = names.nick(*node)];
    StateChanged { ok: true } => Headline State, log Warning "Cluster state changed: ok",
        "says cluster_state:ok", "报告 cluster_state:ok";
    StateChanged { ok: false } => Headline State, log Warning "Cluster state changed: fail",
        "says cluster_state:fail and refuses commands", "报告 cluster_state:fail，拒绝执行命令";
    DownBecause { minority: false } => Headline State,
        "refuses commands: some slots have no working master", "拒绝执行命令：有些槽没有可用的主节点";
    DownBecause { minority: true } => Headline State,
        "refuses commands: it cannot reach a majority of the masters", "拒绝执行命令：连不上多数主节点";

    // ---- failover
    ElectionScheduled { delay_ms, rank, offset, .. } => Headline Election,
        log Warning "Start of election delayed for {delay_ms} milliseconds (rank #{rank}, offset {offset}).",
        "will ask for votes in {delay_ms} ms (rank {rank}, offset {offset})",
        "将在 {delay_ms} ms 后请求投票（排名 {rank}，偏移量 {offset}）";
    RankUpdated { rank, added_ms } if *added_ms < 0 => Headline Election,
        log Warning "Replica rank updated to #{rank}, added {added_ms} milliseconds of delay.",
        "need not wait for another replica: rank {rank}, {saved_ms} ms less to wait",
        "不必再等别的从节点：自己排名 {rank}，少等 {saved_ms} ms"
        [saved_ms = added_ms.unsigned_abs()];
    RankUpdated { rank, added_ms } => Headline Election,
        log Warning "Replica rank updated to #{rank}, added {added_ms} milliseconds of delay.",
        "learns of another replica with newer data: rank {rank}, {added_ms} ms more to wait",
        "得知有复制进度更靠前的从节点：自己排名 {rank}，再等 {added_ms} ms";
    ShardRankUpdated { rank, added_ms } if *added_ms < 0 => Headline Election,
        log Notice "Failed primary rank updated to #{rank}, added {added_ms} milliseconds of delay.",
        "lets the replicas of {rank} other failed masters go first: {saved_ms} ms less to wait",
        "让另外 {rank} 个下线主节点的从节点先选举：少等 {saved_ms} ms"
        [saved_ms = added_ms.unsigned_abs()];
    ShardRankUpdated { rank, added_ms } => Headline Election,
        log Notice "Failed primary rank updated to #{rank}, added {added_ms} milliseconds of delay.",
        "lets the replicas of {rank} other failed masters go first: {added_ms} ms more to wait",
        "让另外 {rank} 个下线主节点的从节点先选举：再等 {added_ms} ms";
    BestRanked => Headline Election,
        "has the newest data of all replicas, and asks for votes immediately", "在所有从节点中数据最新，立即请求投票";
    ElectionReset { epoch } => Headline Election,
        "gives up its election of epoch {epoch}, and may schedule another immediately",
        "放弃纪元 {epoch} 的选举，可以立即重新安排";
    ElectionStarted { epoch, .. } => Headline Election, log Warning "Starting a failover election for epoch {epoch}.",
        "asks all masters for their votes in epoch {epoch}", "在纪元 {epoch} 请求所有主节点投票";
    VoteGranted { to, epoch } => Headline Election,
        log Warning "Failover auth granted to {} for epoch {epoch}" [names.node_hex(*to)],
        "votes for {to} in epoch {epoch}", "在纪元 {epoch} 投票给 {to}" [to = names.nick(*to)];
    VoteDenied { to, why } => Headline Election,
        log Warning "Failover auth denied to {}: {}" [names.node_hex(*to), deny_reason_log(why)],
        "refuses to vote for {to}: {why}", "拒绝投票给 {to}：{why}"
        [to = names.nick(*to), why = denied(why)];
    VoteReceived { from, votes, needed } => Headline Election,
        "gets the vote of {from}: has {votes} of {needed} needed",
        "得到 {from} 的选票：需要 {needed} 票，已有 {votes} 票" [from = names.nick(*from)];
    VotesCounted { votes, needed } => Headline Election,
        "has {votes} of {needed} needed votes", "需要 {needed} 票，已有 {votes} 票";
    ElectionWon { kind: FailoverKind::Automatic } => Headline Election,
        log Warning "Failover election won: I'm the new master.", "wins the election", "赢得选举";
    ElectionWon { kind: FailoverKind::Manual } => Headline Election,
        log Warning "Failover election won: I'm the new master.",
        "wins the election of the manual failover", "赢得手动故障转移的选举";
    ElectionWon { kind: FailoverKind::Forced } => Headline Election,
        log Warning "Failover election won: I'm the new master.",
        "wins the election of the forced failover", "赢得强制故障转移的选举";
    ElectionWon { kind: FailoverKind::Takeover } => Headline Election,
        log Warning "Failover election won: I'm the new master.",
        "takes over without an election", "不经选举直接接管";
    EpochSet { epoch, cause: EpochCause::Failover } => Headline Role,
        log Warning "configEpoch set to {epoch} after successful failover",
        "takes configEpoch {epoch}, the epoch of its election",
        "configEpoch 变为 {epoch}，即这次选举的纪元";
    EpochSet { epoch, cause: EpochCause::Bump } => Headline Role, log Warning "New configEpoch set to {epoch}",
        "takes configEpoch {epoch} without asking other nodes",
        "不经其他节点同意，把 configEpoch 改为 {epoch}";
    EpochSet { epoch, cause: EpochCause::Import { slot } } => Headline Role,
        log Warning "configEpoch updated after importing slot {slot}",
        "takes configEpoch {epoch} after importing slot {slot}",
        "导入槽 {slot} 之后 configEpoch 变为 {epoch}";
    EpochSet { epoch, cause: EpochCause::Command } => Headline Role,
        log Warning "configEpoch set to {epoch} via CLUSTER SET-CONFIG-EPOCH",
        "is given configEpoch {epoch}", "configEpoch 被设为 {epoch}";
    EpochSet { epoch, cause: EpochCause::HardReset } => Headline Role,
        log Warning "configEpoch set to {epoch} via CLUSTER RESET HARD",
        "falls back to configEpoch 0", "configEpoch 退回 0";
    EpochSet { epoch, cause: EpochCause::Collision { with } } => Headline Role,
        log Verbose "WARNING: configEpoch collision with node {}. configEpoch set to {epoch}"
            [names.node_hex(*with)],
        "takes configEpoch {epoch}, because {with} had the same one",
        "把 configEpoch 改为 {epoch}，因为 {with} 的与它相同" [with = names.nick(*with)];
    CantFailover { why } => Headline Election,
        log Warning "Currently unable to failover: {}" [cant_failover_log(*why)],
        "cannot fail over: {why}", "不能做故障转移：{why}" [why = cannot_said(*why).get()];
    ManualAccepted { forced: false } => Headline Election, log Warning "Manual failover user request accepted.",
        "starts a manual failover", "开始手动故障转移";
    ManualAccepted { forced: true } => Headline Election, log Warning "Forced failover user request accepted.",
        "starts a forced failover, without the help of its master", "开始强制故障转移，不需要主节点配合";
    TakingOver => Headline Election, log Warning "Taking over the master (user request).",
        "takes over without asking other nodes", "不经任何节点同意直接接管";
    ManualRequested { by } => Headline Election,
        log Warning "Manual failover requested by replica {}." [names.node_hex(*by)],
        "pauses writes, because {by} asks to take over", "暂停写入，因为 {by} 请求接管"
        [by = names.nick(*by)];
    ManualOffset { offset } => Headline Election,
        log Warning "Received replication offset for paused master manual failover: {offset}",
        "learns where its master stopped: offset {offset}", "得知主节点停在偏移量 {offset}";
    ManualReady => Headline Election,
        log Warning "All master replication stream processed, manual failover can start.",
        "has all of its master's data and can take over", "已有主节点的全部数据，可以接管";
    ManualTimedOut => Headline Election, log Warning "Manual failover timed out.",
        "gives up the manual failover: it took too long", "放弃手动故障转移：时间太长";

    // ---- slots and roles
    Promoted { from } => Headline Role,
        "is now a master, with the slots of {from}", "成为主节点，接管 {from} 的槽"
        [from = names.nick(*from)];
    ReplacedReturned { node, by, epoch } => Headline Role,
        "sees {node} return as a replica of {by}, which took over (configEpoch {epoch})",
        "看到 {node} 恢复，成为接管者 {by} 的从节点（configEpoch {epoch}）"
        [node = names.nick(*node), by = names.nick(*by)];
    Reconfigured { master } => Headline Role,
        log Warning "Configuration change detected. Reconfiguring myself as a replica of {}"
            [names.node_hex(*master)],
        "becomes a replica of {master}, which took its last slots",
        "成为 {master} 的从节点，因为后者接管了它最后的槽" [master = names.nick(*master)];
    LastSlotGone { to } => Notice Role,
        log Notice "My last slot was migrated to node {}. I am now an empty master." [names.node_hex(*to)],
        "has given its last slot to {to}, and stays a master",
        "已把最后一个槽交给 {to}，但仍是主节点" [to = names.nick(*to)];
    SubReplica { master } => Headline Role,
        log Warning "I'm a sub-replica! Reconfiguring myself as a replica of grandmaster {}"
            [names.node_hex(*master)],
        "follows {master}, the master of its master", "改为跟随 {master}，也就是它的主节点的主节点"
        [master = names.nick(*master)];
    FollowedByMaster { master } => Headline Role,
        "hears that its master {master} follows it", "得知它的主节点 {master} 跟随它"
        [master = names.nick(*master)];
    MigratingTo { master } => Headline Role, log Warning "Migrating to orphaned master {}" [names.node_hex(*master)],
        "moves to {master}, a master without a working replica",
        "迁移到 {master}，那个主节点没有可用的从节点" [master = names.nick(*master)];
    UpdateSent { to, about } => Debug Role,
        log Verbose "Node {} has old slots configuration, sending an UPDATE message about {}"
            [names.node_hex(*to), names.node_hex(*about)],
        "tells {to} that {about} now owns the slots", "告诉 {to}：这些槽现在由 {about} 负责"
        [to = names.nick(*to), about = names.nick(*about)];
    UpdateAboutMyself => Headline Role, log Warning "Discarding UPDATE message about myself.",
        "ignores an UPDATE about itself", "忽略关于自己的 UPDATE";
    SlotsMoved { to, from, count: n } if from.is_some() => Headline Role,
        "moves {slots} from {from} to {to} in its slot table",
        "在自己的槽表里把 {slots} 从 {from} 改到 {to} 名下"
        [slots = slot_count(*n), from = names.nick(*from), to = names.nick(*to)];
    SlotsMoved { to, count: n, .. } => Headline Role,
        "assigns {slots} to {to} in its slot table", "在自己的槽表里把 {slots} 记到 {to} 名下"
        [slots = slot_count(*n), to = names.nick(*to)];
    RoleSeen { node, master: true } => Debug Role,
        "sees {node} as a master", "看到 {node} 是主节点" [node = names.nick(*node)];
    RoleSeen { node, master: false } => Debug Role,
        "sees {node} as a replica", "看到 {node} 是从节点" [node = names.nick(*node)];
    DirtySlotsDeleted { keys } => Headline Role,
        "deletes {keys} in a slot that it lost", "删除 {keys}：所在的槽已不由它负责"
        [keys = key_count(*keys)];

    // ---- atomic slot migration
    SlotMoveBegun { slots, to } => Headline Role,
        "starts an atomic move of slots {slots} to {to}", "开始把槽 {slots} 一次性迁移到 {to}"
        [to = names.nick(*to)];
    SlotMoveCopies { keys, to } => Headline Role,
        "copies {keys} in these slots to {to}, and still accepts writes",
        "把这些槽里的 {keys} 复制给 {to}，同时继续接受写入"
        [keys = key_count(*keys), to = names.nick(*to)];
    SlotMoveStreams { to } => Headline Role,
        "has sent the copy, and now sends {to} the writes made since",
        "副本已发完；{to} 接着接收此后的写入" [to = names.nick(*to)];
    SlotMovePauses { to } => Headline Role,
        "pauses writes until {to} has the slots", "暂停写入，直到 {to} 接管这些槽"
        [to = names.nick(*to)];
    SlotMoveTaken { slots, from } => Headline Role,
        "has imported slots {slots}, and takes them from {from} without a vote",
        "已导入槽 {slots}，无需投票就从 {from} 接管" [from = names.nick(*from)];
    SlotMoveDone { to, ms, keys } => Headline Role,
        "learns that {to} owns the slots now, and deletes its {keys}; writes were paused for \
         {ms} ms",
        "得知 {to} 已接管这些槽，于是删除自己的 {keys}：写入暂停了 {ms} ms"
        [to = names.nick(*to), keys = key_count(*keys)];
    SlotMoveFailed { slots, why } => Headline Role,
        "aborts the move of slots {slots}: {why}", "放弃迁移槽 {slots}：{why}"
        [why = first_line(why)];
    ImportCancelled { slots, why } => Account Role,
        "gives up the import of slots {slots}: {why}", "不再导入槽 {slots}：{why}";
    ImportRejected { error } => Account Role,
        "rejects an imported command: {error}", "拒绝执行迁入的命令：{error}";
    SlotMoveLog { text, warning } => Notice Role,
        log_by (if *warning { LogLevel::Warning } else { LogLevel::Notice }, text.to_string()),
        "notes: {text}", "记录：{text}" [text = first_line(text)];

    // ---- replication
    MasterLinkLost => Headline Replication, log Warning "Connection with master lost.",
        "loses the connection to its master", "与主节点的连接断开";
    MasterCached => Notice Replication, log Notice "Caching the disconnected master state.",
        "remembers how far it had followed its master, to resume from there",
        "记住跟随主节点的进度，以便从那里继续";
    ConnectingToMaster { ip, port, again } => Notice Replication,
        log Notice "{} to MASTER {}:{port}" [if *again { "Reconnecting" } else { "Connecting" }, (*ip)],
        "connects to its master at {ip}:{port}", "连接主节点 {ip}:{port}" [ip = (*ip)];
    SyncStarted => Notice Replication, log Notice "MASTER <-> REPLICA sync started",
        "starts a synchronisation", "开始同步";
    SyncConnected => Notice Replication, log Notice "Non blocking connect for SYNC fired the event.",
        "is connected to its master", "已连接主节点";
    SyncConnectFailed { error } => Notice Replication, log Warning "Error condition on socket for SYNC: {error}",
        "cannot reach its master: {error}", "连不上主节点：{error}";
    MasterPonged => Notice Replication, log Notice "Master replied to PING, replication can continue...",
        "gets an answer from its master", "收到主节点的响应";
    MasterPingError { error } => Notice Replication, log Warning "Error reply to PING from master: '-{error}'",
        "gets an error from its master: {error}", "收到主节点的错误：{error}";
    MasterAuthError { error } => Notice Replication, log Warning "Unable to AUTH to MASTER: -{error}",
        "sends a password that its master rejects: {error}", "密码不被主节点接受：{error}";
    PsyncTry { replid, offset } => Notice Replication,
        log Notice "Trying a partial resynchronization (request {}:{offset})." [Hex(replid)],
        "asks to resume from offset {offset}", "请求从偏移量 {offset} 继续同步";
    PsyncNoCache => Notice Replication,
        log Notice "Partial resynchronization not possible (no cached master)",
        "has nothing to resume from and asks for all data", "没有可以接续的进度，请求全部数据";
    FullResync { replid, offset } => Headline Replication,
        log Notice "Full resync from master: {}:{offset}" [Hex(replid)],
        "starts a full resync", "开始全量同步";
    PartialResync { new_replid: None } => Headline Replication,
        log Notice "Successful partial resynchronization with master.",
        "resumes where it stopped (partial resync)", "从中断处继续同步（部分同步）";
    PartialResync { new_replid: Some(_) } => Headline Replication,
        log Notice "Successful partial resynchronization with master.",
        "resumes where it stopped, under a new master (partial resync)",
        "换到新的主节点，从中断处继续同步（部分同步）";
    MasterRefused { error } => Notice Replication, log_by refused_by_master(error),
        "is refused by its master: {error}", "被主节点拒绝：{error}";
    SyncTransfer { eof: true, to_parser, .. } => Notice Replication,
        log Notice "MASTER <-> REPLICA sync: receiving streamed RDB from master with EOF to {}"
            [if *to_parser { "parser" } else { "disk" }],
        "receives the data as a stream", "以流的形式接收数据";
    SyncTransfer { eof: false, bytes, to_parser } => Notice Replication,
        log Notice "MASTER <-> REPLICA sync: receiving {bytes} bytes from master to {}"
            [if *to_parser { "parser" } else { "disk" }],
        "receives {bytes} bytes of data", "接收 {bytes} 字节数据";
    SyncFlushing => Notice Replication, log Notice "MASTER <-> REPLICA sync: Flushing old data",
        "discards its old data", "丢弃旧数据";
    SyncLoading => Notice Replication, log Notice "MASTER <-> REPLICA sync: Loading DB in memory",
        "loads the data", "加载数据";
    SyncDone => Headline Replication, log Notice "MASTER <-> REPLICA sync: Finished with success",
        "has loaded its master's data", "已加载主节点的数据";
    MasterTimedOut => Notice Replication, log Warning "MASTER timeout: no data nor PING received...",
        "hears nothing from its master and drops the connection", "收不到主节点的任何数据，断开连接";
    SyncTimedOut { transfer: false } => Notice Replication, log Warning "Timeout connecting to the MASTER...",
        "gives up connecting to its master: no answer", "放弃连接主节点：没有响应";
    SyncTimedOut { transfer: true } => Notice Replication,
        log Warning "Timeout receiving bulk data from MASTER... If the problem persists try to set the \
                     'repl-timeout' parameter in redis.conf to a larger value.",
        "gives up the transfer: no data", "放弃传输：收不到数据";
    ReplicaAsks { addr } => Notice Replication, log Notice "Replica {addr} asks for synchronization",
        "receives a sync request from {addr}", "收到 {addr} 的同步请求";
    ReplicaPartial { addr, bytes, offset } => Notice Replication,
        log Notice "Partial resynchronization request from {addr} accepted. Sending {bytes} bytes of backlog \
                    starting from offset {offset}.",
        "lets {addr} resume, with {bytes} bytes missing", "让 {addr} 继续同步：它缺 {bytes} 字节";
    ReplicaFull { addr, why } => Notice Replication, log Notice "{why}",
        "must send all data to {addr}", "必须把全部数据发给 {addr}";
    ReplicaDelayed => Notice Replication, log Notice "Delay next BGSAVE for diskless SYNC",
        "waits briefly for other replicas before it forks", "fork 之前稍等其他从节点";
    ReplicaWaits => Notice Replication,
        log Notice "Current BGSAVE has socket target. Waiting for next BGSAVE for SYNC",
        "makes the replica wait for the next fork", "让从节点等下一次 fork";
    BacklogCreated { replid } => Notice Replication,
        log Notice "Replication backlog created, my new replication IDs are '{}' and '{}'"
            [Hex(replid), Hex(&[0; 20])],
        "creates its replication backlog", "建立复制积压缓冲区";
    BacklogFreed { secs } => Notice Replication,
        log Notice "Replication backlog freed after {secs} seconds without connected replicas.",
        "frees its backlog: no replica for {secs} s", "释放复制积压缓冲区：{secs} s 没有从节点";
    BgsaveStarted { sockets: true } => Notice Replication,
        log Notice "Starting BGSAVE for SYNC with target: replicas sockets",
        "forks a child that sends the data", "fork 子进程发送数据";
    BgsaveStarted { sockets: false } => Notice Replication,
        log Notice "Starting BGSAVE for SYNC with target: disk",
        "forks a child that writes the data to disk", "fork 子进程把数据写到磁盘";
    BgsaveDone { ok: true, sockets, .. } => Notice Replication,
        log Notice "Background {} terminated with success" [child_job_name(*sockets)],
        "sees its child finish writing the data", "写数据的子进程已完成";
    BgsaveDone { killed: true, sockets, .. } => Headline Replication,
        log Warning "Background {} terminated by signal 10" [child_job_name(*sockets)],
        "kills the child that wrote the data", "杀掉写数据的子进程";
    BgsaveDone { sockets, .. } => Headline Replication, log Warning "Background {} error" [child_job_name(*sockets)],
        "could not write its data: the child failed", "数据没有写成：子进程失败";
    ChildForked { job: Job::Disk } => Notice Process, "forks a child that writes an RDB file",
        "fork 子进程写 RDB 文件";
    ChildForked { job: Job::Sockets } => Notice Process,
        "forks a child that sends the data to its replicas", "fork 子进程把数据发给从节点";
    ChildForked { job: Job::Slots } => Notice Process,
        "forks a child that copies the keys of slots to another node", "派生一个子进程，把槽里的键复制给另一个节点";
    ChildForked { job: Job::Aof } => Notice Process,
        "forks a child that writes a new append-only file", "fork 子进程写新的 AOF 文件";
    PipeDone { up } => Notice Replication,
        log Warning "Diskless rdb transfer, done reading from pipe, {up} replicas still up.",
        "has passed the data on to {replicas}", "已把数据转给 {replicas}"
        [replicas = replica_count(*up)];
    BgsaveDelayed => Notice Replication,
        log Notice "No BGSAVE in progress, but another BG operation is active. BGSAVE for replication delayed",
        "makes the replica wait for another child to end", "让从节点等另一个子进程结束";
    ReplicaJoins => Notice Replication, log Notice "Waiting for end of BGSAVE for SYNC",
        "lets the replica share the RDB file that is being written", "让从节点共用正在写的 RDB 文件";
    ReplicaCannotJoin => Notice Replication,
        log Notice "Can't attach the replica to the current BGSAVE. Waiting for next BGSAVE for SYNC",
        "makes the replica wait for the next RDB file", "让从节点等下一个 RDB 文件";
    ReplicaAhead { addr } => Notice Replication,
        log Warning "Warning: replica {addr} tried to PSYNC with an offset that is greater than the master \
                     replication offset.",
        "is asked by {addr} for data beyond its own offset", "{addr} 请求的数据超过了自己的偏移量";
    SyncChildFailed => Notice Replication, log Warning "SYNC failed. BGSAVE child returned an error",
        "drops a replica: its child failed", "断开一个从节点：子进程失败";
    ReplicaOverfull { addr } => Notice Replication,
        log Warning "Client {addr} scheduled to be closed ASAP for overcoming of output buffer limits.",
        "drops {addr}: too much data is waiting for it (output buffer limit)",
        "断开 {addr}：积压给它的数据太多（输出缓冲区限制）";
    ReconnectingToMaster { ip, port } => Notice Replication,
        log Notice "Reconnecting to MASTER {}:{port} after failure" [(*ip)],
        "reconnects to {ip}:{port} immediately", "马上重连 {ip}:{port}" [ip = (*ip)];
    SyncBroken { error } => Notice Replication, log Warning "I/O error trying to sync with MASTER: {error}",
        "loses its master in the middle of the transfer", "传输数据的中途与主节点断开";
    HandshakeBroken => Notice Replication,
        log Warning "Master did not respond to command during SYNC handshake",
        "loses its master in the middle of the handshake", "握手的中途与主节点断开";
    ReplicaSynced { addr } => Notice Replication, log Notice "Synchronization with replica {addr} succeeded",
        "has sent all data to {addr}", "已把全部数据发给 {addr}";
    ReplicaLost { addr } => Notice Replication, log Warning "Connection with replica {addr} lost.",
        "loses its replica {addr}", "与从节点 {addr} 断开";
    ReplicaTimedOut { addr, full } => Notice Replication,
        log Warning "Disconnecting timedout replica ({}): {addr}"
            [if *full { "full sync" } else { "streaming sync" }],
        "drops its silent replica {addr}", "断开没有响应的从节点 {addr}";
    SecondaryReplid { old, offset, new } => Notice Replication,
        log Warning "Setting secondary replication ID to {}, valid up to offset: {offset}. New replication ID is {}"
            [Hex(old), Hex(new)],
        "starts a new replication history; the old one is valid up to offset {offset}",
        "开始新的复制历史；旧的历史到偏移量 {offset} 为止有效";
    ReplicaofEnabled { ip, port, by } => Headline Replication,
        log Notice "REPLICAOF {}:{port} enabled (user request from '{by}')" [(*ip)],
        "is told to follow {ip}:{port}", "被要求跟随 {ip}:{port}" [ip = (*ip)];
    MasterModeEnabled { request, by } => Headline Replication,
        log Notice "MASTER MODE enabled ({request} request from '{by}')",
        "is told to be a master", "被要求成为主节点";
    FailoverRequested { to: Some(to) } => Headline Replication, log Notice "FAILOVER requested to {to}.",
        "pauses writes, to hand over to {to}", "暂停写入，准备移交给 {to}";
    FailoverRequested { to: None } => Headline Replication, log Notice "FAILOVER requested to any replica.",
        "pauses writes, to hand over to a replica", "暂停写入，准备移交给某个从节点";
    FailoverSynced { to } => Headline Replication, log Notice "Failover target {to} is synced, failing over.",
        "sees that {to} has all the data, and follows it", "看到 {to} 已有全部数据，改为跟随它";
    FailoverForced { to } => Headline Replication,
        log Notice "FAILOVER to {to} time out exceeded, failing over.",
        "follows {to}, which has not confirmed all the data",
        "改为跟随 {to}，虽然它还没有确认收到全部数据";
    FailoverAborted { to, why } => Headline Replication,
        log Notice "FAILOVER to {} aborted: {why}" [to.as_deref().unwrap_or("any replica")],
        "stays the master: {why}", "仍然是主节点：{why}";
    FailoverAsked { replid } => Headline Replication,
        log Warning "Failover request received for replid {replid}.",
        "is asked by its master to take over", "收到主节点的接管请求";
    AlreadyFollowing => Notice Replication,
        log Notice "REPLICAOF would result into synchronization with the master we are already connected with. No \
                    operation performed.",
        "is told to follow the master that it already follows", "被要求跟随它已经在跟随的主节点";
    CachedMasterDropped => Notice Replication, log Notice "Discarding previously cached master state.",
        "forgets how far it had followed its old master", "丢弃跟随旧主节点的进度";
    CachedMasterMade => Notice Replication,
        log Notice "Before turning into a replica, using my own master parameters to synthesize a cached master: \
                    I may be able to synchronize with the new master with just a partial transfer.",
        "hopes to resume from its own history", "希望从自己的复制历史继续同步";

    // ---- shutdown and saving
    Flushed => Account Process, "flushes its data", "清空数据";
    ShutdownRequested => Notice Process, log Warning "User requested shutdown...",
        "is asked to shut down", "被要求关闭";
    ShutdownWaiting => Notice Process, log Notice "Waiting for replicas before shutting down.",
        "waits for its replicas before it shuts down", "关闭之前等待从节点";
    ShutdownReplicas { in_sync, of } => Notice Process,
        log Notice "{in_sync} of {of} replicas are in sync when shutting down.",
        "shuts down with {in_sync} of {replicas} in sync",
        "关闭：{replicas} 中有 {in_sync} 个已同步" [replicas = replica_count(*of)];
    Successor { node } if node.is_some() => Headline Role,
        log Notice "Perform auto failover to replica {} on shutdown." [names.node_hex(*node)],
        "tells {node} to take over", "让 {node} 接管" [node = names.nick(*node)];
    Successor { .. } => Headline Role,
        log Notice "Unable to find a replica to perform the auto failover on shutdown.",
        "has no replica that could be told to take over", "没有可以接管的从节点";
    SavingFinal => Notice Process, log Notice "Saving the final RDB snapshot before exiting.",
        "saves its data one last time", "最后一次保存数据";
    Saved => Notice Process, log Notice "DB saved on disk", "has saved its data", "数据已保存";
    SaveFailed => Notice Process,
        log Warning "Write error saving DB on disk(rdbSaveRio): No space left on device",
        "cannot save its data: the disk is full", "无法保存数据：磁盘已满";
    ShutdownFailed => Notice Process, log Warning "Error trying to save the DB, can't exit.",
        "cannot save its data and does not exit", "无法保存数据，所以不退出";
    AofCreated => Notice Process,
        log Notice "Creating AOF base file appendonly.aof.1.base.rdb on server start",
        "starts an append-only file", "开始写 AOF 文件";
    AofRewriteTriggered { percent } => Notice Process,
        log Notice "Starting automatic rewriting of AOF on {percent}% growth",
        "rewrites its append-only file, which has grown by {percent}%",
        "重写 AOF 文件：它增长了 {percent}%";
    AofRewritten { ok: true } => Notice Process, log Notice "Background AOF rewrite terminated with success",
        "has a new append-only file", "新的 AOF 文件已写好";
    AofRewritten { ok: false } => Notice Process, log Warning "Background AOF rewrite terminated with error",
        "could not rewrite its append-only file", "AOF 文件重写失败";
    AofFsyncSlow => Notice Process,
        log Notice "Asynchronous AOF fsync is taking too long (disk is busy?). Writing the AOF buffer without waiting \
                    for fsync to complete, this may slow down Redis.",
        "writes its append-only file without waiting for the disk", "不等磁盘就写 AOF 文件";
    AofWriteFailed { .. } => Headline Process,
        log Warning "Error writing to the AOF file: No space left on device",
        "cannot write its append-only file: the disk is full", "无法写入 AOF 文件：磁盘已满";
    AofWritesAgain => Notice Process, log Warning "AOF write error looks solved, Redis can write again.",
        "can write its append-only file again", "AOF 文件恢复写入";
    ReplicaCannotWrite { fatal: true } => Headline Process,
        log Warning "Guru Meditation: Replica was unable to write command to disk.",
        "cannot save a write on its disk, and aborts", "无法把写操作记到磁盘，中止运行";
    ReplicaCannotWrite { fatal: false } => Headline Process,
        log Warning "Replica is applying a command even though it is unable to write to disk.",
        "cannot save a write on its disk, and goes on", "无法把写操作记到磁盘，继续运行";
    ReplicatedCommandFailed { command, error } => Notice Process,
        log Warning "== CRITICAL == This replica is sending an error to its master: '{error}' after processing the command '{command}'",
        "cannot apply {command} from its master: {error}", "无法执行主节点传来的 {command}：{error}"
        [error = first_line(error)];
    ReplicaPanicked { command } => Headline Process,
        log Warning "Guru Meditation: This replica panicked sending an error to its master after processing the command '{command}'",
        "cannot apply {command} from its master, and aborts",
        "无法执行主节点传来的 {command}，中止运行";
    DiskFull => Headline Action, "has a full disk", "磁盘已满";
    DiskFreed => Headline Action, "has room on its disk again", "磁盘又有空间了";
    FileCopied { from, to, found: true } if to.is_empty() => Headline Action,
        "removes {from}", "删除 {from}";
    FileCopied { from, to, found: false } if to.is_empty() => Headline Action,
        "finds no {from} to remove", "没有 {from} 可删除";
    FileCopied { from, to, found: true } => Headline Action,
        "copies {from} to {to}", "把 {from} 复制到 {to}";
    FileCopied { from, found: false, .. } => Headline Action,
        "finds no {from} to copy", "没有 {from} 可复制";
    DiskSlowed { by } if by.0 == 0 => Headline Action, "has a fast disk again", "磁盘恢复正常速度";
    DiskSlowed { by } => Headline Action,
        "has a slow disk: each fsync takes {by} more", "磁盘变慢：每次 fsync 多用 {by}"
        [by = by.rounded()];
    ErrorSet { command, error } => Headline Action,
        "now answers {command} with an error: {error}", "从现在起对 {command} 返回错误：{error}";
    ErrorUnset { command } => Headline Action,
        "answers {command} normally again", "对 {command} 恢复正常响应";
    AofTailLost { bytes } => Headline Action,
        "loses {bytes} bytes of its append-only file that were not on the disk yet",
        "丢失 AOF 中还没落盘的 {bytes} 字节";
    ByeBye => Notice Process, log Warning "Redis is now ready to exit, bye bye...", "says goodbye", "告别退出";
    SaveTriggered { changes, secs } => Notice Process,
        log Notice "{changes} changes in {secs} seconds. Saving...",
        "saves its data: at least {changes} changes in {secs} s",
        "保存数据：{secs} s 内至少有 {changes} 次修改";
    ConfigRewritten => Notice Process, log Warning "CONFIG REWRITE executed with success.",
        "rewrites its configuration file", "重写自己的配置文件";

    // ---- clients
    // Both ends record the outcome of a write, but a node does not know which client sent it.
    WriteAccepted { by: HostId(u32::MAX), slot } => Headline Client,
        "accepts a write to slot {slot}", "接受对槽 {slot} 的写入";
    WriteAccepted { slot, .. } => Headline Client,
        "can write to slot {slot}", "对槽 {slot} 的写入被接受";
    WriteRefused { by: HostId(u32::MAX), slot, error } => Headline Client,
        "refuses a write to slot {slot}: {error}", "拒绝对槽 {slot} 的写入：{error}"
        [error = first_line(error)];
    WriteRefused { slot, error, .. } => Headline Client,
        "cannot write to slot {slot}: {error}", "无法写入槽 {slot}：{error}"
        [error = write_error(error)];
    WriteAcked { key, version, slot, .. } => Debug Client,
        "gets write {version} to its key {key} acknowledged, slot {slot}",
        "对键 {key} 的第 {version} 次写入得到确认，槽 {slot}";
    WriteFailed { key, version, slot, error, .. } => Debug Client,
        "gets no acknowledgement of write {version} to its key {key}, slot {slot}: {error}",
        "对键 {key} 的第 {version} 次写入没有得到确认，槽 {slot}：{error}"
        [error = write_error(error)];
    Printed { text, routine: true } => Notice Client,
        "prints {text}", "打印 {text}" [text = first_line(text)];
    Printed { text, routine: false } => Headline Client,
        "prints {text}", "打印 {text}" [text = first_line(text)];
    ToolStarted { line } => Headline Action, "runs redis-cli {line}", "运行 redis-cli {line}";
    ToolSent => Account Client, "sends a command", "发出一条命令";
    ToolMovedSlot { slot } => Account Client, "has moved slot {slot}", "已迁移槽 {slot}";
    ToolRequestedMove { slots } => Account Client,
        "asks for an atomic move of slots {slots}", "请求一次性迁移槽 {slots}";
    ToolFailed { line, .. } => Account Client, "fails: {line}", "失败：{line}";
    ToolEnded { code } => Headline Client, "ends with exit code {code}", "结束，退出码 {code}";
    CommandRead { from, text } => Packet Client,
        "reads {text} from {from}", "从 {from} 读到 {text}" [text = first_line(text)];
}

#[cfg(test)]
mod tests {
    use super::super::text::{localized_headline, log_line};
    use super::super::{DenyReason, NodeId};
    use super::*;
    use crate::base::Lang;

    struct Plain;
    impl Names for Plain {
        fn node_hex(&self, node: NodeId) -> String {
            node.0.to_string().repeat(40)
        }

        fn nick(&self, node: NodeId) -> String {
            format!("n{}", node.0)
        }

        fn host(&self, _: HostId) -> &str {
            "n1"
        }

        fn owner(&self, _: NodeId) -> Option<HostId> {
            None
        }
    }

    #[test]
    fn a_fact_has_a_sentence_in_each_language_and_a_line_in_the_log() {
        let sentences = |fact: &Fact| {
            (
                Lang::En.scope(|| localized_headline(fact, &Plain)),
                Lang::Zh.scope(|| localized_headline(fact, &Plain)),
            )
        };
        let granted = Fact::VoteGranted { to: NodeId(4), epoch: 7 };
        assert_eq!(
            sentences(&granted),
            ("votes for n4 in epoch 7".into(), "在纪元 7 投票给 n4".into())
        );
        let log = format!("Failover auth granted to {} for epoch 7", "4".repeat(40));
        assert_eq!(log_line(&granted, &Plain), Some((LogLevel::Warning, log)));
        let denied = Fact::VoteDenied { to: NodeId(7), why: DenyReason::AlreadyVoted { epoch: 7 } };
        let both = (
            "refuses to vote for n7: it has already voted in epoch 7",
            "拒绝投票给 n7：它在纪元 7 已经投过票",
        );
        assert_eq!(sentences(&denied), (both.0.into(), both.1.into()));
    }

    #[test]
    fn what_a_user_wrote_stays_as_it_is() {
        let fact = Fact::Say { text: "no node runs".into() };
        assert_eq!(Lang::Zh.scope(|| localized_headline(&fact, &Plain)), "no node runs");
        let command = Fact::Command { text: "SET is killed".into(), reply: "OK".into() };
        assert_eq!(
            Lang::Zh.scope(|| localized_headline(&command, &Plain)),
            "收到命令 SET is killed，返回 OK"
        );
    }
}
