//! What commands, error codes, settings and faults mean, and which lesson has more on each.
//!
//! A meaning holds in every deployment and at every moment. Whatever depends on the run belongs
//! into the other files of the caption.

use crate::player::transcript::CommandStatus;
use engine::base::{Localized, localized};
use engine::world::plan::Plan;

const MAX_TERM_WORDS: usize = 3;

pub(super) struct Meaning {
    /// Separated by `|`. A subcommand follows its command after a space.
    terms: &'static str,
    /// The second one, if any, replaces the first in a deployment with sentinels.
    lessons: &'static [&'static str],
    pub text: Localized,
}

impl Meaning {
    pub fn lesson(&self, plan: &Plan) -> Option<&'static str> {
        if plan.has_sentinels() { self.lessons.last() } else { self.lessons.first() }.copied()
    }
}

macro_rules! meanings {
    ($($terms:literal $(=> $($lesson:literal)|+)?, $text:expr;)*) => {
        &[$(Meaning {
            terms: $terms,
            lessons: &[$($(concat!("lessons/", $lesson)),+)?],
            text: $text,
        },)*]
    };
}

/// Looks up a command, or `--cluster` with its subcommand. The longest term wins.
pub(super) fn command(words: &[String], status: CommandStatus) -> Option<&'static Meaning> {
    let replies = if status == CommandStatus::Done { REPLIES } else { &[] };
    (1..=words.len().min(MAX_TERM_WORDS)).rev().find_map(|count| {
        let term = words[..count].join(" ");
        find(replies, &term).or_else(|| find(COMMANDS, &term))
    })
}

/// Looks up an error reply by its first words.
pub(super) fn error(reply: &str) -> Option<&'static Meaning> {
    let words = Vec::from_iter(reply.split(' ').take(MAX_TERM_WORDS));
    (1..=words.len()).find_map(|count| find(ERRORS, &words[..count].join(" ")))
}

pub(super) fn setting(name: &str) -> Option<&'static Meaning> {
    find(SETTINGS, name)
}

/// Looks up the console's verb for an action.
pub(super) fn fault(verb: &str) -> Option<&'static Meaning> {
    find(FAULTS, verb)
}

fn find(meanings: &'static [Meaning], term: &str) -> Option<&'static Meaning> {
    meanings.iter().find(|it| it.terms.split('|').any(|known| known.eq_ignore_ascii_case(term)))
}

const ERRORS: &[Meaning] = meanings! {
    "MOVED" => "07-distribution", localized(
        "A node never forwards a command: ask the owner, or let redis-cli -c do that.",
        "节点从不转发命令：要么直接问负责的节点，要么让 redis-cli -c 去问。"
    );
    "ASK" => "11-reshard", localized(
        "Send ASKING and then the command there, or use redis-cli -c.",
        "请先向那个节点发 ASKING 再发命令，或者用 redis-cli -c。"
    );
    "CROSSSLOT" => "08-hash-tags", localized(
        "Give the keys one hash tag, as in {user}a and {user}b, so that they share a slot.",
        "给这些键加上同一个哈希标签，如 {user}a 和 {user}b，它们就会落在同一个槽。"
    );
    "TRYAGAIN" => "11-reshard", localized(
        "TRYAGAIN: the slot is moving, and only some of these keys have moved yet.",
        "TRYAGAIN：这个槽正在迁移，这些键只搬走了一部分。"
    );
    "CLUSTERDOWN" => "19-failed-slots", localized(
        "CLUSTERDOWN: a node serves no keys while it misses an owner of a slot, or most masters.",
        "CLUSTERDOWN：有槽没有可用的主节点，或者联系不上多数主节点时，节点不处理键。"
    );
    "READONLY" => "13-sentinel", localized(
        "READONLY: a replica only copies its master, and takes no writes from clients.",
        "READONLY：从节点只复制主节点，不接受客户端的写入。"
    );
    "NOREPLICAS" => "20-lost-writes", localized(
        "NOREPLICAS: fewer replicas are in sync than min-replicas-to-write demands.",
        "NOREPLICAS：保持同步的从节点少于 min-replicas-to-write 的要求。"
    );
    "MASTERDOWN", localized(
        "MASTERDOWN: this replica has lost its master, and replica-serve-stale-data is no.",
        "MASTERDOWN：这个从节点连不上主节点，而 replica-serve-stale-data 为 no。"
    );
    "OOM" => "01-one-node", localized(
        "OOM: the data exceeds maxmemory, but reads and deletions still work.",
        "OOM：数据量超过了 maxmemory，读取和删除仍然可用。"
    );
    "MISCONF" => "22-backup", localized(
        "MISCONF: the last save has failed, and writes stop until one succeeds.",
        "MISCONF：上一次存盘失败了，存盘成功之前不再接受写入。"
    );
    "LOADING" => "22-backup", localized(
        "LOADING: the node is still reading its data into memory.",
        "LOADING：节点还在把数据读入内存。"
    );
    "NOAUTH|WRONGPASS", localized(
        "The node has a password, and each connection must send it with AUTH.",
        "节点设了密码，每个连接都要先用 AUTH 发送密码。"
    );
    "WRONGTYPE", localized(
        "WRONGTYPE: the key holds another type of value than this command works on.",
        "WRONGTYPE：键里存的值不是这条命令能处理的类型。"
    );
    "EXECABORT", localized(
        "EXECABORT: a command after MULTI was refused, so none of them has run.",
        "EXECABORT：MULTI 之后有命令被拒绝，所以一条也没有执行。"
    );
    "NOQUORUM" => "15-quorum", localized(
        "NOQUORUM: a failover needs both the quorum and a majority of all known sentinels.",
        "NOQUORUM：故障转移既要达到 quorum，又要得到全部已知哨兵中的多数。"
    );
    "NOGOODSLAVE" => "13-sentinel", localized(
        "NOGOODSLAVE: this sentinel knows no replica that replies and may be promoted.",
        "NOGOODSLAVE：这个哨兵找不到有响应、又允许提升的从节点。"
    );
    "INPROG" => "13-sentinel", localized(
        "INPROG: this sentinel is still busy with a failover.",
        "INPROG：这个哨兵的上一次故障转移还没有结束。"
    );
    "ERR SELECT is|ERR MOVE is|ERR SWAPDB is|ERR Copying to", localized(
        "In this version, a cluster has only database 0.",
        "在这个版本里，集群只有 0 号数据库。"
    );
};

/// These hold only for a command that has succeeded.
const REPLIES: &[Meaning] = meanings! {
    "PING" => "09-monitoring", localized(
        "PONG shows that this process runs, not that a write would succeed.",
        "PONG 只说明这个进程在运行，不说明写入能成功。"
    );
    "INFO" => "09-monitoring", localized(
        "INFO is one node's report on itself, which can lag behind events on the others.",
        "INFO 是一个节点对自己的报告，其他节点的变化它未必已经知道。"
    );
    "INFO REPLICATION|ROLE" => "09-monitoring", localized(
        "This is the node's own view, in which equal offsets mean that a replica has every write.",
        "这是节点自己的看法：偏移量相等，说明从节点收到了全部写入。"
    );
    "DBSIZE|KEYS|SCAN|RANDOMKEY" => "07-distribution", localized(
        "This covers only the keys in one node's memory, not those of other masters.",
        "这只涉及一个节点内存里的键，不包括其他主节点的键。"
    );
    "FLUSHALL|FLUSHDB" => "22-backup", localized(
        "A flush empties one master, and its replicas follow at once: a replica is no backup.",
        "FLUSH 命令只清空一个主节点，它的从节点也马上照做：从节点不是备份。"
    );
    "PUBLISH", localized(
        "The reply counts only this node's subscribers, although the message reaches other nodes too.",
        "返回值只统计这个节点上的订阅者，不过消息也会传到其他节点。"
    );
    "SUBSCRIBE|PSUBSCRIBE", localized(
        "This connection now waits for messages, and refuses most other commands until RESET.",
        "这个连接开始等待消息，在 RESET 之前不再接受大多数其他命令。"
    );
    "BGREWRITEAOF" => "22-backup", localized(
        "A child process writes a short append-only file from the keys in memory.",
        "子进程根据内存里的键重新写出一份更短的 AOF。"
    );
    "CONFIG GET" => "03-config", localized(
        "Each node has its own settings, so another node may give another value.",
        "每个节点有自己的配置，别的节点上可能是另一个值。"
    );
    "CLUSTER NODES|CLUSTER REPLICAS|CLUSTER SLAVES" => "09-monitoring", localized(
        "This is one node's view: `fail?` is its own suspicion, and `fail` a majority's verdict.",
        "这是一个节点的视图：fail? 是它自己的怀疑，fail 是多数主节点的结论。"
    );
    "CLUSTER INFO" => "09-monitoring", localized(
        "cluster_state is one node's belief that all slots are served, whatever the replicas do.",
        "cluster_state 只是一个节点对所有槽是否可用的判断，不反映从节点的情况。"
    );
    "CLUSTER SLOTS|CLUSTER SHARDS" => "07-distribution", localized(
        "Clients keep this map from slots to nodes, and fetch it again after a MOVED.",
        "客户端会缓存这张槽映射表，收到 MOVED 后重新获取。"
    );
    "CLUSTER KEYSLOT" => "06-hash-slots", localized(
        "A key's slot is the CRC16 of the key, or of its {tag}, modulo 16384.",
        "槽号是键（或它的 {tag}）的 CRC16 对 16384 取模。"
    );
    "CLUSTER COUNTKEYSINSLOT|CLUSTER GETKEYSINSLOT" => "11-reshard", localized(
        "This looks only into this node's memory, so ask the owner of the slot.",
        "这只查看这个节点的内存，所以要问负责这个槽的节点。"
    );
    "CLUSTER MYID" => "03-config", localized(
        "The others know a node by this id from its nodes.conf, not by its address.",
        "其他节点靠 nodes.conf 里的这个 ID 而不是地址来识别节点。"
    );
    "CLUSTER LINKS" => "02-architecture", localized(
        "These are the connections of the cluster bus: one to each other node, and one from it.",
        "这些是集群总线的连接：与其他每个节点之间一进一出，共两条。"
    );
    "CLUSTER COUNT-FAILURE-REPORTS" => "17-failure-detection", localized(
        "This counts the other masters that have told this node of their suspicion.",
        "返回有几个其他主节点向这个节点报告过怀疑。"
    );
    "CLUSTER DELSLOTS|CLUSTER DELSLOTSRANGE|CLUSTER FLUSHSLOTS" => "19-failed-slots", localized(
        "The owner of these slots is erased only in this node's view.",
        "槽的归属只在一个节点的视图里被清除，其他节点的视图不变。"
    );
    "CLUSTER SAVECONFIG" => "03-config", localized(
        "This writes nodes.conf, which a node also does by itself after every change.",
        "这会写入 nodes.conf；每次有变化，节点自己也会写。"
    );
    "SENTINEL MASTERS|SENTINEL MASTER|INFO SENTINEL" => "13-sentinel", localized(
        "This is one sentinel's view: s_down is its own suspicion, and o_down the quorum's verdict.",
        "这是一个哨兵的看法：s_down 是它自己的怀疑，o_down 是达到 quorum 后的结论。"
    );
    "SENTINEL REPLICAS|SENTINEL SLAVES" => "13-sentinel", localized(
        "A sentinel learns of replicas from the master's INFO, and keeps them listed when they are down.",
        "哨兵从主节点的 INFO 得知从节点；它们宕机后仍然留在列表里。"
    );
    "SENTINEL SENTINELS" => "14-sentinel-config", localized(
        "A dead sentinel stays in this list, and still counts when a majority is needed.",
        "宕机的哨兵仍在这个列表里，计算多数时也算在内。"
    );
    "SENTINEL GET-MASTER-ADDR-BY-NAME" => "16-sentinel-clients", localized(
        "Clients find the master by this reply, which changes only with a failover.",
        "客户端靠这条命令找到主节点，只有完成故障转移，返回的地址才会变。"
    );
};

const COMMANDS: &[Meaning] = meanings! {
    "WAIT" => "21-wait", localized(
        "WAIT replies with the number of replicas that have this connection's writes, and undoes nothing if they are too few.",
        "WAIT 返回有几个从节点收到了这个连接的写入，即使不够，写入也不会撤销。"
    );
    "READONLY|READWRITE" => "07-distribution", localized(
        "After READONLY, a cluster's replica serves reads on this connection, until READWRITE.",
        "READONLY 之后，集群的从节点在这个连接上提供读取，直到 READWRITE。"
    );
    "ASKING" => "11-reshard", localized(
        "ASKING lets the next command use a slot that this node is importing.",
        "ASKING 允许下一条命令使用这个节点正在导入的槽。"
    );
    "MULTI|EXEC|DISCARD" => "08-hash-tags", localized(
        "Commands between MULTI and EXEC run together, so in a cluster they need one slot.",
        "MULTI 和 EXEC 之间的命令一起执行，所以在集群里必须属于同一个槽。"
    );
    "SELECT", localized(
        "SELECT switches this connection to another database.",
        "SELECT 让这个连接切换数据库。"
    );
    "BLPOP|BRPOP|BLMOVE", localized(
        "This command waits for an element, and blocks only its own connection.",
        "这条命令会等待元素出现，阻塞的只是这个连接。"
    );
    "SAVE|BGSAVE|LASTSAVE" => "22-backup", localized(
        "A save writes this node's present keys to dump.rdb, which it loads at its next start.",
        "存盘把这个节点此刻的键写入 dump.rdb，下次启动时加载。"
    );
    "CONFIG SET" => "03-config", localized(
        "CONFIG SET changes one node, and only until it restarts.",
        "CONFIG SET 只改一个节点，重启后失效。"
    );
    "CONFIG REWRITE" => "03-config", localized(
        "CONFIG REWRITE stores this node's settings in its redis.conf, so that they survive a restart.",
        "CONFIG REWRITE 把这个节点的配置写入 redis.conf，重启后仍然有效。"
    );
    "CLIENT PAUSE|CLIENT UNPAUSE", localized(
        "CLIENT PAUSE makes clients wait, until its time is up or CLIENT UNPAUSE ends it.",
        "CLIENT PAUSE 让客户端等待，直到时间用完或者收到 CLIENT UNPAUSE。"
    );
    "CLIENT KILL", localized(
        "CLIENT KILL only closes connections, and their owners connect again.",
        "CLIENT KILL 只是关闭连接，客户端、从节点和哨兵都会重新连上。"
    );
    "DEBUG SLEEP" => "17-failure-detection" | "13-sentinel", localized(
        "A node that sleeps looks dead to the others.",
        "休眠的节点在其他节点看来和宕机一样。"
    );
    "SHUTDOWN" => "12-manual-failover", localized(
        "A plain SHUTDOWN tells nobody, so the others notice only the silence.",
        "普通的 SHUTDOWN 不会通知其他节点，它们只能发现它不再响应。"
    );
    "REPLICAOF|SLAVEOF" => "13-sentinel", localized(
        "REPLICAOF sets a node's master, but sentinels undo a role that they have not assigned.",
        "REPLICAOF 指定节点的主节点，但不是哨兵安排的角色，哨兵会改回去。"
    );
    "FAILOVER" => "12-manual-failover", localized(
        "FAILOVER swaps a master with its replica, and tells no sentinel.",
        "FAILOVER 在非集群模式下交换主从，但不会通知哨兵。"
    );
    "MIGRATE" => "11-reshard", localized(
        "MIGRATE moves keys to another node, but not their slot.",
        "MIGRATE 把键搬到另一个节点，但不改变槽的归属。"
    );
    "CLUSTER MEET" => "05-by-hand", localized(
        "MEET starts a handshake, after which gossip tells all others of the node.",
        "MEET 只是发起握手，成功之后 gossip 会把对方介绍给其余节点。"
    );
    "CLUSTER FORGET" => "10-add-node", localized(
        "Before Redis 7.2, all nodes must get FORGET within 60 s, or gossip brings the node back.",
        "Redis 7.2 之前，要在 60 秒内向所有节点发送 FORGET，否则 gossip 会把它带回来。"
    );
    "CLUSTER REPLICATE" => "05-by-hand", localized(
        "REPLICATE makes a node drop its keys and copy a master.",
        "REPLICATE 让节点丢弃自己的键，复制指定的主节点。"
    );
    "CLUSTER RESET" => "10-add-node", localized(
        "RESET makes a node an empty master that knows nobody, without telling the others.",
        "RESET 让节点变成不认识任何节点的空主节点，其他节点不会得到通知。"
    );
    "CLUSTER FAILOVER" => "12-manual-failover", localized(
        "CLUSTER FAILOVER lets a replica catch up with its running master, and then take over.",
        "CLUSTER FAILOVER 让从节点先追上仍在运行的主节点，再接替它。"
    );
    "CLUSTER FAILOVER FORCE" => "12-manual-failover", localized(
        "FORCE does not wait for the master or its last writes, but needs the votes of most masters.",
        "FORCE 不等主节点，也不等它最后的写入，但仍需要多数主节点的票。"
    );
    "CLUSTER FAILOVER TAKEOVER" => "12-manual-failover", localized(
        "TAKEOVER needs neither the master nor any vote: the replica claims the slots with a higher epoch.",
        "TAKEOVER 既不需要主节点，也不需要投票：从节点用更高的纪元直接宣布槽归自己。"
    );
    "CLUSTER SETSLOT" => "11-reshard", localized(
        "A slot moves in steps: IMPORTING on the target, MIGRATING on the source, the keys, then NODE on both.",
        "迁移槽要分几步：目标节点 IMPORTING，源节点 MIGRATING，搬键，最后两边都执行 NODE。"
    );
    "CLUSTER ADDSLOTS|CLUSTER ADDSLOTSRANGE" => "05-by-hand", localized(
        "ADDSLOTS takes only slots that have no owner in this node's view.",
        "ADDSLOTS 只能认领在这个节点看来没有归属的槽。"
    );
    "CLUSTER BUMPEPOCH|CLUSTER SET-CONFIG-EPOCH" => "18-automatic-failover", localized(
        "If two masters claim a slot, the one with the higher config epoch wins.",
        "两个主节点都说某个槽归自己时，配置纪元高的胜出。"
    );
    "SENTINEL CKQUORUM" => "15-quorum", localized(
        "CKQUORUM checks the sentinels for a quorum and a majority, but ignores the replicas.",
        "CKQUORUM 检查有响应的哨兵够不够 quorum 和多数，不检查从节点。"
    );
    "SENTINEL FAILOVER" => "13-sentinel", localized(
        "A plain SENTINEL FAILOVER needs no vote, and the old master takes writes until it is told.",
        "普通的 SENTINEL FAILOVER 不需要投票，旧的主节点在得到通知前仍接受写入。"
    );
    "SENTINEL RESET" => "14-sentinel-config", localized(
        "RESET makes one sentinel forget its replicas and peers, and find the running ones again.",
        "RESET 让一个哨兵忘掉已知的从节点和其他哨兵，仍在运行的会被重新发现。"
    );
    "SENTINEL REMOVE|SENTINEL MONITOR" => "14-sentinel-config", localized(
        "Each sentinel has its own list of masters, and this changes only one.",
        "每个哨兵有自己的监控列表，这条命令只改一个哨兵。"
    );
    "SENTINEL SET" => "14-sentinel-config", localized(
        "SENTINEL SET changes one sentinel, and the others keep their own settings.",
        "SENTINEL SET 只改一个哨兵，其他哨兵的配置不变。"
    );
    "--cluster check|--cluster info" => "09-monitoring", localized(
        "redis-cli asks every node that it can reach, and lists each master's slots, keys and replicas.",
        "redis-cli 询问连得上的每个节点，列出各主节点的槽、键和从节点。"
    );
    "--cluster fix" => "19-failed-slots", localized(
        "fix assigns slots without an owner and closes half-moved ones, but can delete their keys.",
        "fix 会分配没有归属的槽，也会处理迁到一半的槽，但可能删掉其中的键。"
    );
    "--cluster reshard" => "11-reshard", localized(
        "A reshard moves slots with their keys, while clients keep writing.",
        "重新分片会迁移槽和其中的键，期间客户端照常写入。"
    );
    "--cluster rebalance" => "11-reshard", localized(
        "rebalance evens out the slots, but skips empty masters without --cluster-use-empty-masters.",
        "rebalance 让各主节点的槽数均衡，但没有槽的主节点要加 --cluster-use-empty-masters 才会分到。"
    );
    "--cluster add-node" => "10-add-node", localized(
        "A new node gets no slots until you reshard.",
        "新节点要等重新分片之后才有槽。"
    );
    "--cluster del-node" => "10-add-node", localized(
        "del-node makes all nodes forget one that has no slots.",
        "del-node 让所有节点忘掉一个节点，这个节点不能还有槽。"
    );
    "--cluster create" => "04-create", localized(
        "create forms a new cluster, from empty nodes that know no other node.",
        "create 用互不相识的空节点组建新的集群。"
    );
    "--cluster call", localized(
        "call sends one command to every node, and prints each reply.",
        "call 把同一条命令发给每个节点，并打印各自的响应。"
    );
    "--cluster backup" => "22-backup", localized(
        "backup fetches a snapshot from each master, one after the other.",
        "backup 依次从每个主节点获取一份快照。"
    );
};

const SETTINGS: &[Meaning] = meanings! {
    "cluster-node-timeout" => "17-failure-detection" | "13-sentinel", localized(
        "A node suspects another that has been silent for its own cluster-node-timeout, in ms.",
        "另一个节点沉默的毫秒数超过自己的 cluster-node-timeout 时，节点就怀疑它。"
    );
    "down-after-milliseconds" => "13-sentinel", localized(
        "A sentinel finds the master down after it has been silent for down-after-milliseconds.",
        "主节点沉默超过 down-after-milliseconds 时，哨兵就认为它下线。"
    );
    "quorum" => "15-quorum", localized(
        "The quorum is how many sentinels must find the master down, but a leader still needs a majority.",
        "quorum 是认定主节点下线所需的哨兵数；选出领头哨兵仍然需要多数票。"
    );
    "failover-timeout" => "13-sentinel", localized(
        "failover-timeout limits each step of a failover, and a second attempt waits twice as long.",
        "failover-timeout 限制故障转移每一步的时间，重试要等它的两倍。"
    );
    "parallel-syncs" => "14-sentinel-config", localized(
        "parallel-syncs is how many replicas switch to a new master at the same time.",
        "parallel-syncs 决定同时有几个从节点切换到新的主节点。"
    );
    "cluster-require-full-coverage" => "19-failed-slots", localized(
        "A node that requires full coverage refuses all keys while any slot is down.",
        "要求全覆盖的节点，只要有一个槽不可用，就拒绝所有键。"
    );
    "cluster-replica-no-failover|cluster-slave-no-failover" => "18-automatic-failover", localized(
        "A replica with cluster-replica-no-failover yes never takes over by itself.",
        "cluster-replica-no-failover 为 yes 的从节点不会自动接替主节点。"
    );
    "cluster-replica-validity-factor" => "18-automatic-failover", localized(
        "The validity factor is for how many node timeouts a replica may have lost its master and still take over.",
        "与主节点断开的时间超过节点超时乘以这个系数时，从节点不能接管。"
    );
    "cluster-allow-reads-when-down" => "19-failed-slots", localized(
        "A node with cluster-allow-reads-when-down yes serves reads while the cluster is down.",
        "cluster-allow-reads-when-down 为 yes 的节点，在集群不可用时也提供读取。"
    );
    "cluster-migration-barrier|cluster-allow-replica-migration" => "18-automatic-failover", localized(
        "This setting decides whether a spare replica moves to a master that has none.",
        "这项配置决定多余的从节点会不会迁到没有从节点的主节点下面。"
    );
    "min-replicas-to-write|min-replicas-max-lag|min-slaves-to-write" => "20-lost-writes", localized(
        "A master refuses writes while it has heard from too few replicas in the last min-replicas-max-lag seconds.",
        "在 min-replicas-max-lag 秒内有响应的从节点不够时，主节点拒绝写入。"
    );
    "replica-priority|slave-priority" => "13-sentinel", localized(
        "Sentinels promote the replica with the lowest priority above 0, and a cluster ignores it.",
        "哨兵优先提升优先级数值最小的从节点（0 除外），集群不看这个值。"
    );
    "replica-read-only|slave-read-only", localized(
        "A replica that is not read-only takes writes which its master never sees.",
        "不是只读的从节点也接受写入，但主节点看不到这些写入。"
    );
    "appendonly|appendfsync" => "22-backup", localized(
        "With appendonly yes, each write also goes to a file, so that a restart keeps the data.",
        "appendonly 为 yes 时，每次写入都会记入文件，重启后数据还在。"
    );
    "save" => "22-backup", localized(
        "save says after how many seconds and writes a node takes a snapshot by itself.",
        "save 规定过多少秒、有多少次写入之后，节点自动写快照。"
    );
    "maxmemory|maxmemory-policy" => "01-one-node", localized(
        "A master whose data exceeds maxmemory refuses writes, unless its policy lets it evict keys.",
        "数据量超过 maxmemory 时，主节点拒绝写入，除非淘汰策略允许它删除键。"
    );
    "requirepass|masterauth", localized(
        "A password affects only new connections, for which a replica needs masterauth.",
        "密码只影响新的连接，从节点要用 masterauth 里的密码连接主节点。"
    );
    "repl-backlog-size", localized(
        "A replica that has missed more than the backlog holds needs a full synchronisation.",
        "从节点落后的量超过积压缓冲区的大小时，需要全量同步。"
    );
};

const FAULTS: &[Meaning] = meanings! {
    "clock" => "17-failure-detection" | "13-sentinel", localized(
        "Timeouts and expiry times follow a node's own clock, so a jump makes them early or late.",
        "超时和过期时间都按节点自己的时钟计算，时钟跳变会让它们提前或推迟。"
    );
    "fill-disk" => "22-backup", localized(
        "A node notices a full disk only when it next writes a file.",
        "节点要到下一次写文件时，才会发现磁盘满了。"
    );
    "slow-disk" => "22-backup", localized(
        "A slow disk only delays what waits for an fsync, such as appendfsync always.",
        "慢磁盘只会拖慢要等 fsync 的操作，比如 appendfsync always。"
    );
    "cp|rm" => "22-backup", localized(
        "A node reads its files only when it starts, so what is in its memory stays as it is.",
        "节点只在启动时读取文件，所以内存里的数据不受影响。"
    );
    "start-empty" => "10-add-node", localized(
        "With an empty disk, a node has lost its keys and all that it knew of the others.",
        "磁盘清空后，节点丢掉了键，也忘了其他节点。"
    );
};

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_term_stands_once_and_each_lesson_exists() {
        for meanings in [ERRORS, REPLIES, COMMANDS, SETTINGS, FAULTS] {
            for meaning in meanings {
                for term in meaning.terms.split('|') {
                    let found = find(meanings, term).expect("a term");
                    assert_eq!(found.terms, meaning.terms, "{term}");
                }
                assert!(meaning.lessons.iter().all(|it| library::find(it).is_some()));
            }
        }
    }
}
