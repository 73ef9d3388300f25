//! What the lines that report trouble mean.

use super::causes::name_with_id;
use super::hosts::abbreviated;
use super::sync_failure::SyncCause;
use engine::base::{Localized, listed, localized, tr};
use engine::redis::registry::Registry;
use engine::trace::read::{captures, is_id};

/// A pattern for each kind of line, and whole sentences about it. The first match counts.
/// `{log}` is the process that wrote the line, `{all}` are all that wrote such lines, and `{peer}`
/// is the process that the line is about.
const MEANINGS: &[(&str, Localized)] = &[
    (
        "Address updated for node ~now 127.",
        localized(
            "{log} now knows {peer} by a loopback address, which works only on one host.",
            "{log} 现在用回环地址来联系 {peer}，这只在同一台主机上行得通。",
        ),
    ),
    (
        "REPLICAOF ~ enabled (user request",
        localized(
            "A client told {log} to replicate itself. `addr` is that client, and REPLICAOF NO ONE undoes it.",
            "某个客户端让 {log} 复制它自己。`addr` 就是这个客户端，执行 REPLICAOF NO ONE 即可撤销。",
        ),
    ),
    (
        "+tilt",
        localized(
            "{log} stalled for at least 2 s, or its clock jumped. It then does not act for 30 s.",
            "{log} 卡顿了至少 2 秒，或者时钟发生了跳变。此后 30 秒内它不会采取任何行动。",
        ),
    ),
    (
        "+sdown sentinel",
        localized(
            "{log} got no valid reply from the sentinel {peer}.",
            "{log} 收不到哨兵 {peer} 的有效回复。",
        ),
    ),
    (
        "+sdown replica",
        localized(
            "{log} got no valid reply from the replica {peer}, and does not promote it meanwhile.",
            "{log} 收不到从节点 {peer} 的有效回复，在此期间不会提升它。",
        ),
    ),
    (
        "+sdown master",
        localized(
            "{log} got no valid reply from the master {peer} for `down-after-milliseconds`.",
            "{log} 在 `down-after-milliseconds` 内没有收到主节点 {peer} 的有效回复。",
        ),
    ),
    (
        "+reboot",
        localized(
            "{peer} has restarted. Its own log says why.",
            "{peer} 重启过。原因见它自己的日志。",
        ),
    ),
    (
        "+fix-slave-config",
        localized(
            "{peer} followed another address than {log} expects, and was told to change.",
            "{peer} 跟随的地址与 {log} 预期的不同，已被要求更改。",
        ),
    ),
    (
        "+sentinel-invalid-addr",
        localized(
            "{log} knows two sentinels that have announced the same address. Give each its own `announce-ip` and `announce-port`.",
            "{log} 发现两个哨兵公布了同一个地址。请为它们分别设置 `announce-ip` 和 `announce-port`。",
        ),
    ),
    (
        "Failed to resolve hostname",
        localized(
            "A name does not resolve, as that of a pod that is gone. Each lookup blocks {log}. Without `resolve-hostnames yes`, it accepts no names at all.",
            "某个主机名无法解析，pod 消失之后就会这样。每次查询都会阻塞 {log}。没有 `resolve-hostnames yes` 时，它完全不接受主机名。",
        ),
    ),
    (
        "~Sentinel was not able to save",
        localized(
            "{log} cannot replace its configuration file, so it forgets failovers when it restarts. Make the whole folder writable, and do not mount the file alone.",
            "{log} 无法替换它的配置文件，所以重启后会忘记故障转移。请让整个目录可写，不要只挂载这个文件。",
        ),
    ),
    (
        "Client ~flags=S",
        localized(
            "{log} dropped {peer}, a replica that exceeded `client-output-buffer-limit`. If the writes during one full sync exceed it too, the syncs repeat.",
            "从节点（{peer}）超出了 `client-output-buffer-limit`，被 {log} 断开。如果一次全量同步期间的写入也超出这个上限，同步就会反复进行。",
        ),
    ),
    (
        "Client ~output buffer limits",
        localized(
            "A client, {peer}, read its replies too slowly for `client-output-buffer-limit`, and {log} dropped it.",
            "客户端（{peer}）读取回复太慢，超出了 `client-output-buffer-limit`，被 {log} 断开。",
        ),
    ),
    (
        "Unable to partial resync with replica",
        localized(
            "{peer} needed a full sync from {log}. It had missed more than `repl-backlog-size` holds, or the backlog was new.",
            "{peer} 只能从 {log} 全量同步：它缺少的数据超出了 `repl-backlog-size`，或者积压缓冲区是新建的。",
        ),
    ),
    (
        "Disconnecting timedout replica",
        localized(
            "{log} dropped {peer}, which was silent for `repl-timeout`. That replica was blocked, still loading, or cut off. Its own log says which.",
            "{peer} 在 `repl-timeout` 内没有任何消息，被 {log} 断开。它可能被阻塞、仍在加载，或者被隔离，详见它自己的日志。",
        ),
    ),
    (
        "Can't handle RDB format version",
        localized(
            "{log} got data from a newer version, which it cannot read. A replica must not be older than its master.",
            "{log} 拿到的数据来自更新的版本，它无法读取。从节点的版本不能低于主节点。",
        ),
    ),
    (
        "MASTER timeout",
        localized(
            "The master of {log} was silent for `repl-timeout`. It was blocked, or cut off.",
            "{log} 的主节点在 `repl-timeout` 内没有任何消息。它可能被阻塞，或者被隔离。",
        ),
    ),
    (
        "Asynchronous AOF fsync is taking too long",
        localized(
            "The disk of {log} is too slow for the append-only file. Writes can then block the server until it counts as down.",
            "{log} 的磁盘太慢，跟不上 AOF。写入可能因此阻塞服务器，直到它被判定为下线。",
        ),
    ),
    (
        "~fork: Cannot allocate memory",
        localized(
            "The kernel refused {log} a fork, so there is no dump and no full sync.",
            "内核拒绝了 {log} 的 fork，所以无法转储，也无法全量同步。",
        ),
    ),
    (
        "~terminated by signal 9",
        localized(
            "A child process of {log} was killed. The kernel's log says whether memory ran out.",
            "{log} 的子进程被杀掉了。是不是因为内存不足，请看内核日志。",
        ),
    ),
    ("~No space left on device", localized("The disk of {log} is full.", "{log} 的磁盘已满。")),
    (
        "~Too many open files",
        localized("{log} has reached its limit on open files.", "{log} 打开的文件数达到了上限。"),
    ),
    (
        "Slow script detected",
        localized(
            "A script blocked {log}. It answers BUSY meanwhile, which can cause a failover.",
            "脚本阻塞了 {log}。在此期间它只回复 BUSY，可能引发故障转移。",
        ),
    ),
    (
        "~ is sending an error to its master",
        localized(
            "{log} could not run a command of its master, so their data may differ. Compare their versions, modules and renamed commands.",
            "{log} 无法执行主节点的某条命令，双方的数据可能已不一致。请比较它们的版本、模块和改名的命令。",
        ),
    ),
    (
        "Migrating to orphaned master",
        localized(
            "{log} was a spare replica. It moved to a master that had no working one, and copies its data. `cluster-allow-replica-migration no` prevents that.",
            "{log} 是富余的从节点，迁到了没有可用从节点的主节点下，并复制它的数据。设置 `cluster-allow-replica-migration no` 可以避免。",
        ),
    ),
    (
        "Unable to connect to Cluster Node",
        localized(
            "{log} could not even begin a connection to the bus port of {peer}.",
            "{log} 无法向 {peer} 的总线端口发起连接。",
        ),
    ),
    (
        "Bad message length or signature",
        localized(
            "Something other than a node has connected to the bus port of {log}, or only one side uses TLS.",
            "有节点以外的程序连上了 {log} 的总线端口，或者只有一方使用 TLS。",
        ),
    ),
    (
        "Manual failover timed out",
        localized(
            "{log} gave up a manual failover. The replica's log shows whether it lacked the master's answer, its writes, or the votes.",
            "{log} 放弃了手动故障转移。从节点缺的是主节点的答复、主节点的写入还是选票，请看它自己的日志。",
        ),
    ),
    (
        "Failover auth denied~is up",
        localized(
            "{log} refused {peer} its vote, because it had not marked that replica's master FAIL.",
            "{log} 拒绝给 {peer} 投票，因为它还没有把候选者的主节点标记为 FAIL。",
        ),
    ),
    (
        "Failover auth ~already",
        localized(
            "{log} had already given its one vote of that epoch. Replicas that ask at the same time split the votes, and try again later.",
            "{log} 在这个纪元里仅有的一票已经投出。多个从节点同时拉票会分散选票，它们稍后会重试。",
        ),
    ),
    (
        "Failover auth denied",
        localized(
            "{log} refused {peer} its vote. A replica without a majority tries again after four node timeouts.",
            "{log} 拒绝给 {peer} 投票。没有获得多数票的从节点，会在四倍节点超时之后重试。",
        ),
    ),
    (
        "FAIL message received",
        localized(
            "{log} was told that most masters could not reach {peer} for `cluster-node-timeout`. The log of that node shows whether it stopped or stalled.",
            "{log} 得知，多数主节点在 `cluster-node-timeout` 内连不上 {peer}。后者是否停止或卡住，见它自己的日志。",
        ),
    ),
    (
        "Marking node ~ as failing",
        localized(
            "{log} believes that most masters could not reach {peer} for `cluster-node-timeout`. The log of that node shows whether it stopped or stalled.",
            "{log} 认为，多数主节点在 `cluster-node-timeout` 内连不上 {peer}。后者是否停止或卡住，见它自己的日志。",
        ),
    ),
    (
        "User requested shutdown",
        localized(
            "A signal or SHUTDOWN told {all} to stop. In a pod, a failed liveness probe does that too.",
            "{all} 被信号或 SHUTDOWN 命令要求停止。在 pod 里，存活探针失败也会导致这样。",
        ),
    ),
    (
        "Out Of Memory allocating",
        localized("{log} could not get memory, and has crashed.", "{log} 申请不到内存，已经崩溃。"),
    ),
];

/// Says what a line means. The first of the `logs` has it, and the others have lines of its kind.
pub(super) fn meaning(line: &str, logs: &[&str], names: &Registry) -> Option<String> {
    let log = logs.first()?;
    let Some((_, text)) = MEANINGS.iter().find(|(phrase, _)| captures(phrase, line).is_some())
    else {
        return Some(SyncCause::of_handshake(line).or(SyncCause::of_transfer(line))?.meaning(log));
    };
    let text = text.to_string().replace("{peer}", &peer(line, names));
    Some(text.replace("{all}", &listed(logs)).replace("{log}", log))
}

pub(super) fn has_meaning(line: &str) -> bool {
    let is_sync_failure = SyncCause::of_handshake(line).or(SyncCause::of_transfer(line)).is_some();
    is_sync_failure || MEANINGS.iter().any(|(phrase, _)| captures(phrase, line).is_some())
}

/// Returns the process that a line is about, by its name or else by its address or id.
fn peer(line: &str, names: &Registry) -> String {
    let words = Vec::from_iter(line.split(' ').map(|word| word.trim_start_matches("addr=")));
    let id = words.iter().rfind(|word| is_id(word));
    if let Some(name) = id.and_then(|id| name_with_id(id, names)) {
        return name.into();
    }
    if let [event, _, _, host, port, ..] = words[..]
        && event.starts_with('+')
    {
        return format!("{host}:{port}");
    }
    let has_port =
        |word: &&&str| word.rsplit_once(':').is_some_and(|(_, port)| port.parse::<u16>().is_ok());
    match (id, words.iter().find(has_port)) {
        (Some(id), _) => abbreviated(id),
        (None, Some(address)) => (*address).into(),
        (None, None) => tr!("an unidentified peer", "某个身份不明的对端"),
    }
}
