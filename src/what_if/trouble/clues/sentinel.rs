//! The clues in the replies of one sentinel.

use std::collections::BTreeSet;

use super::{has_value, numbered};
use crate::base::tr;
use crate::explain::summary::abbreviated_names;
use crate::what_if::evidence::{Address, Fields, HELLO, Witness};
use crate::what_if::trouble::sentinel::record::{has_flag, number, shows_life};

pub(super) enum SentinelClue {
    Tilt,
    MonitorsReplica(Address),
    NotReplaced,
    NoAgreement,
    NoReplica,
    NoOtherSentinel,
    QuorumTooLarge,
    Records(RecordTrouble, Vec<Address>),
}

/// What a reply to SENTINEL REPLICAS or SENTINELS shows of a process.
#[derive(Clone, Copy)]
pub(super) enum RecordTrouble {
    NoValidReply,
    Silent,
    HalfConnected,
    ReplicationDown,
    PriorityZero,
}

impl SentinelClue {
    /// `replicas` are the servers that call themselves replicas.
    pub fn all(witness: &Witness, replicas: &BTreeSet<&Address>) -> Vec<SentinelClue> {
        let mut clues = Vec::new();
        if has_value(&witness.fields, "sentinel_tilt", "1") {
            clues.push(SentinelClue::Tilt);
        }
        for group in groups(witness) {
            if let Some(master) = &group.master
                && replicas.contains(master)
            {
                clues.push(SentinelClue::MonitorsReplica(master.clone()));
            }
            clues.extend(group.clues());
        }
        for trouble in RecordTrouble::ALL {
            let records = witness.records.iter().filter(|record| trouble.is_in(record));
            let addresses = Vec::from_iter(records.filter_map(Address::of_record));
            if !addresses.is_empty() {
                clues.push(SentinelClue::Records(trouble, addresses));
            }
        }
        clues
    }

    pub fn describe(&self) -> String {
        match self {
            SentinelClue::Tilt => tr!(
                "The sentinel is in TILT mode, and does not act. It has stalled, or its clock has \
                 jumped.",
                "哨兵处于 TILT 模式，不会采取任何行动。它要么卡顿过，要么时钟发生了跳变。"
            ),
            SentinelClue::MonitorsReplica(master) => tr!(
                "The sentinel monitors {master} as a master, but that is a replica.",
                "哨兵把 {master} 当作主节点来监控，但它其实是从节点。"
            ),
            SentinelClue::NotReplaced => tr!(
                "A quorum agrees that a master is down, but it has not been replaced. The \
                 `-failover-abort` lines in the sentinels' logs say why.",
                "足够多的哨兵认定某个主节点已下线，但它还没有被接替。\
                 原因见哨兵日志里的 `-failover-abort`。"
            ),
            SentinelClue::NoAgreement => tr!(
                "The sentinel gets no valid reply from a master, and no quorum agrees. If that \
                 master runs, check `auth-pass` and the network.",
                "哨兵收不到某个主节点的有效回复，也没有足够多的哨兵认同。\
                 如果这个主节点在运行，请检查 `auth-pass` 和网络。"
            ),
            SentinelClue::NoReplica => tr!(
                "The sentinel has found no replica of a master, so it cannot fail over. It learns \
                 of them from that server's INFO. If that lists any, check `auth-pass` and the \
                 address in `sentinel monitor`.",
                "哨兵没有发现某个主节点的从节点，所以无法进行故障转移。它靠那台服务器的 INFO 发现从节点，\
                 如果其中列有从节点，请检查 `auth-pass` 和 `sentinel monitor` 里的地址。"
            ),
            SentinelClue::NoOtherSentinel => tr!(
                "The sentinel has found no other sentinel. Sentinels meet through their master, \
                 unless they have the same `myid`.",
                "哨兵没有发现其他哨兵。哨兵通过主节点互相发现，但 `myid` 相同时不会。"
            ),
            SentinelClue::QuorumTooLarge => tr!(
                "The quorum is larger than the number of known sentinels.",
                "quorum 大于已知哨兵的数量。"
            ),
            SentinelClue::Records(trouble, addresses) => trouble.describe(addresses),
        }
    }
}

impl RecordTrouble {
    const ALL: [Self; 5] = [
        Self::NoValidReply,
        Self::Silent,
        Self::HalfConnected,
        Self::ReplicationDown,
        Self::PriorityZero,
    ];

    fn is_in(self, record: &Fields) -> bool {
        let is_down = has_flag(record, "s_down") && !has_flag(record, "master");
        match self {
            Self::NoValidReply => is_down && shows_life(record),
            Self::Silent => is_down && !shows_life(record),
            Self::HalfConnected => has_flag(record, "disconnected") && !has_flag(record, "s_down"),
            Self::ReplicationDown => !is_down && has_value(record, "master-link-status", "err"),
            Self::PriorityZero => !is_down && has_value(record, "slave-priority", "0"),
        }
    }

    fn describe(self, addresses: &[Address]) -> String {
        let names = abbreviated_names(&Vec::from_iter(addresses.iter().map(Address::to_string)));
        match self {
            Self::NoValidReply => tr!(
                "The sentinel hears from {names}, but gets no valid reply to its PING. Check the \
                 announced addresses, the firewall, `bind`, protected mode and the passwords.",
                "哨兵能收到 {names} 的消息，但它的 PING 得不到有效回复。\
                 请检查公布的地址、防火墙、`bind`、保护模式和密码。"
            ),
            Self::Silent => tr!(
                "The sentinel gets no reply from {names}. Check whether anything listens there. It \
                 keeps old addresses until SENTINEL RESET.",
                "哨兵收不到 {names} 的回复。请检查那里是否有进程在监听。\
                 执行 SENTINEL RESET 之前，它会一直保留旧地址。"
            ),
            Self::HalfConnected => tr!(
                "The sentinel lacks one of its two connections to {names}, and promotes no replica in \
                 that state. If PING works, check that its user may subscribe to `{HELLO}`.",
                "哨兵与 {names} 之间的两条连接缺了一条，处于这种状态的从节点不会被提升。\
                 如果 PING 正常，请检查它的用户能否订阅 `{HELLO}`。"
            ),
            Self::ReplicationDown => tr!(
                "Replication is down on {names}. The log there says why.",
                "{names} 的复制已中断，原因见那里的日志。"
            ),
            Self::PriorityZero => tr!(
                "`replica-priority 0` keeps the sentinels from promoting {names}.",
                "{names} 设置了 `replica-priority 0`，所以哨兵不会提升。"
            ),
        }
    }
}

pub(super) fn named_masters(witness: &Witness) -> Vec<Address> {
    groups(witness).into_iter().filter_map(|group| group.master).collect()
}

fn groups(witness: &Witness) -> Vec<Group> {
    let lines = numbered(&witness.fields, "master");
    let records = witness.records.iter().filter(|record| record.contains_key("num-slaves"));
    lines.iter().map(Group::of_info_line).chain(records.map(Group::of_record)).collect()
}

/// What a sentinel knows of a master, by its INFO or its record.
struct Group {
    master: Option<Address>,
    is_suspected: bool,
    is_agreed_down: bool,
    replicas: Option<i64>,
    /// Including the one that replies.
    sentinels: Option<i64>,
    quorum: Option<i64>,
}

impl Group {
    fn of_info_line(line: &Fields) -> Group {
        Group {
            master: line.get("address").and_then(|address| Address::parse(address)),
            is_suspected: has_value(line, "status", "sdown"),
            is_agreed_down: has_value(line, "status", "odown"),
            replicas: number(line, "slaves"),
            sentinels: number(line, "sentinels"),
            quorum: None,
        }
    }

    fn of_record(record: &Fields) -> Group {
        Group {
            master: Address::of_record(record),
            is_suspected: has_flag(record, "s_down"),
            is_agreed_down: has_flag(record, "o_down"),
            replicas: number(record, "num-slaves"),
            sentinels: number(record, "num-other-sentinels").map(|it| it.saturating_add(1)),
            quorum: number(record, "quorum"),
        }
    }

    fn clues(&self) -> Vec<SentinelClue> {
        let mut clues = Vec::new();
        if self.is_agreed_down {
            clues.push(SentinelClue::NotReplaced);
        } else if self.is_suspected {
            clues.push(SentinelClue::NoAgreement);
        }
        if self.replicas == Some(0) {
            clues.push(SentinelClue::NoReplica);
        }
        if self.sentinels == Some(1) {
            clues.push(SentinelClue::NoOtherSentinel);
        } else if self.sentinels.is_some() && self.sentinels < self.quorum {
            clues.push(SentinelClue::QuorumTooLarge);
        }
        clues
    }
}
