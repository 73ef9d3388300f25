//! The challenges of the two sandboxes, the easiest first.

use super::Challenge;
use engine::base::localized;

pub(super) const CLUSTER: &[Challenge] = &[
    Challenge {
        title: localized("Have a dead master replaced", "让宕机的主节点被接替"),
        hint: localized(
            "A master has to stay away for longer than the node timeout of 5 s. Then its replica \
             asks the other masters for their votes.",
            "主节点必须消失超过 5 s 的节点超时，它的从节点才会向其他主节点拉票。",
        ),
        is_reached: |run| run.has_replaced_dead_master(),
        solution: &[("kill n1", 10)],
        near_miss: &[("restart n1", 10)],
        needs_zones: false,
    },
    Challenge {
        title: localized("Replace a master with no outage", "不中断写入，换掉一个主节点"),
        hint: localized(
            "A master that still runs can hand its slots over. Ask its replica.",
            "还在运行的主节点可以把槽交接出去。命令要发给它的从节点。",
        ),
        is_reached: |run| run.has_replaced_master_without_outage(),
        solution: &[("n4> CLUSTER FAILOVER", 2)],
        near_miss: &[("kill n1", 1), ("n4> CLUSTER FAILOVER FORCE", 3)],
        needs_zones: false,
    },
    Challenge {
        title: localized("Stop the cluster by killing only two nodes", "只杀两个节点，让集群停摆"),
        hint: localized(
            "Writes must stay down for 15 s. A failover needs a replica, and the votes of most \
             masters. Take one of these away.",
            "写入要持续中断 15 s。故障转移既需要从节点，也需要多数主节点的选票，去掉其中一样就行。",
        ),
        is_reached: |run| run.is_stopped_by_two_deaths(),
        solution: &[("kill n1 n2", 16)],
        near_miss: &[("kill n1 n5", 16)],
        needs_zones: false,
    },
    Challenge {
        title: localized("Lose a write without killing anything", "不杀任何节点，丢掉一次写入"),
        hint: localized(
            "All nodes must be running. A master acknowledges a write before its replica has it. \
             What if only app can still reach it? `cut` also takes clients.",
            "所有节点都要在运行。主节点不等从节点收到就确认写入。如果其他节点都连不上某个主节点，只有 app \
             还连得上呢？`cut` 也可以用于客户端。",
        ),
        is_reached: |run| run.has_lost_write_without_death(),
        solution: &[("cut n1 app", 12)],
        near_miss: &[("cut n1", 12)],
        needs_zones: false,
    },
    Challenge {
        title: localized("Make two masters for the same slots", "让同一批槽有两个主节点"),
        hint: localized(
            "Both must accept writes for a second. A master that is cut off gives up after 5 s, so \
             an election comes too late. Can a replica do without one?",
            "两个主节点要同时接受写入一秒。被隔离的主节点 5 s \
             后就会拒绝写入，等选举就来不及了。从节点能不能跳过选举？",
        ),
        is_reached: |run| run.has_had_two_masters(),
        solution: &[("cut n1", 0), ("n4> CLUSTER FAILOVER TAKEOVER", 2)],
        near_miss: &[("cut n1 app", 12)],
        needs_zones: false,
    },
    Challenge {
        title: localized("Survive the loss of a zone", "整个可用区宕机，集群照样恢复"),
        hint: localized(
            "Zone a has n1 and n4, zone b has n2 and n5, and zone c has n3 and n6. Prepare the \
             cluster, take a whole zone down, and let writes come back without your help.",
            "n1 和 n4 在可用区 a，n2 和 n5 在 b，n3 和 n6 在 c。\
             先调整集群，再让一个可用区整个宕机，写入要能自行恢复。",
        ),
        is_reached: |run| run.has_survived_loss_of_zone(),
        solution: &[
            ("n4> CLUSTER REPLICATE n2", 0),
            ("n5> CLUSTER REPLICATE n1", 8),
            ("power-loss n1 n4", 12),
        ],
        near_miss: &[("n4> CLUSTER REPLICATE n2", 8), ("power-loss n1 n4", 12)],
        needs_zones: true,
    },
];

pub(super) const SENTINEL: &[Challenge] = &[
    Challenge {
        title: localized(
            "Have the master die, and the sentinels do nothing",
            "主节点宕机，哨兵却毫无动作",
        ),
        hint: localized(
            "Leave at least one sentinel running, and wait 15 s. The quorum is 2: how many have to \
             agree that the master is down?",
            "至少留一个哨兵运行，然后等 15 s。quorum 是 2：要几个哨兵同意，才算主节点下线？",
        ),
        is_reached: |run| run.is_death_ignored_by_sentinels(),
        solution: &[("kill s1 s2 n1", 16)],
        near_miss: &[("kill s1 n1", 16)],
        needs_zones: false,
    },
    Challenge {
        title: localized(
            "Have the master declared down, but not replaced",
            "主节点被判定下线，却没人接替",
        ),
        hint: localized(
            "The quorum is enough for ODOWN, and SENTINEL SET changes it. A failover also needs \
             the votes of most sentinels, and a replica. Wait 15 s.",
            "达到 quorum 就能判定客观下线，SENTINEL SET \
             可以修改它。故障转移还需要多数哨兵的选票和一个从节点。等 15 s。",
        ),
        is_reached: |run| run.is_master_declared_down_in_vain(),
        solution: &[("s3> SENTINEL SET mymaster QUORUM 1", 0), ("kill s1 s2 n1", 16)],
        near_miss: &[("s3> SENTINEL SET mymaster QUORUM 1", 0), ("kill s1 n1", 16)],
        needs_zones: false,
    },
    Challenge {
        title: localized("Lose the data by restarting one node", "重启一个节点，把数据丢光"),
        hint: localized(
            "Nothing is saved to disk here. What do the replicas copy if their master is back \
             before the sentinels notice?",
            "这里的数据不写盘。如果哨兵还没察觉，主节点就回来了，从节点会复制到什么？",
        ),
        is_reached: |run| run.has_lost_data_by_one_restart(),
        solution: &[("restart n1", 3)],
        near_miss: &[("kill n1", 10), ("start n1", 3)],
        needs_zones: false,
    },
    Challenge {
        title: localized(
            "Keep app writing to a replaced master",
            "让 app 一直写入已被替换的主节点",
        ),
        hint: localized(
            "A master does not know that it was replaced until a sentinel tells it, and neither \
             does a client. `cut` also takes clients.",
            "没有哨兵通知，主节点不知道自己已被替换，客户端也不知道。`cut` 也可以用于客户端。",
        ),
        is_reached: |run| run.has_used_replaced_master(),
        solution: &[("cut n1 app", 10)],
        near_miss: &[("cut n1", 20), ("heal", 10)],
        needs_zones: false,
    },
    Challenge {
        title: localized(
            "Make a replaced master refuse app's writes",
            "让已被替换的主节点拒绝 app 的写入",
        ),
        hint: localized(
            "Cut the master and app off together. The master cannot see the failover, but it can \
             miss its replicas, if its configuration tells it to count them.",
            "把主节点和 app 一起隔离。主节点看不到故障转移，但只要配置得当，它能发现从节点不见了。",
        ),
        is_reached: |run| run.is_replaced_master_refusing(),
        solution: &[("n1> CONFIG SET min-replicas-to-write 1", 0), ("cut n1 app", 13)],
        near_miss: &[("n1> CONFIG SET min-replicas-max-lag 2", 0), ("cut n1 app", 13)],
        needs_zones: false,
    },
];
