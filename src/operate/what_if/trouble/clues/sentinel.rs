//! The clues in the replies of one sentinel.

use std::collections::BTreeSet;

use crate::what_if::evidence::{Address, Fields, RecordFlag, Witness};
use crate::what_if::trouble::sentinel::record::shows_life;
use analysis::{LostMaster, Obstacle, Votes, votes_needed};
use engine::base::tr;
use support::{abbreviated_names, sentence};

/// What a reply to SENTINEL REPLICAS or SENTINELS shows of a process.
#[derive(Clone, Copy)]
pub(super) enum RecordTrouble {
    NoValidReply,
    Silent,
    HalfConnected,
    ReplicationDown,
    PriorityZero,
}

/// Returns whole sentences. `replicas` are the servers that call themselves replicas.
pub(super) fn clues(witness: &Witness, replicas: &BTreeSet<&Address>) -> Vec<String> {
    let mut clues = Vec::new();
    if witness.fields.flag("sentinel_tilt") == Some(true) {
        let tilt = Obstacle::Tilt(vec![tr!("the sentinel", "这个哨兵")]);
        clues.push(sentence(&LostMaster::default().describe(&tilt)));
    }
    for group in groups(witness) {
        if let Some(master) = group.master.as_ref().filter(|it| replicas.contains(it)) {
            clues.push(tr!(
                "The sentinel monitors {master} as a master, but that is a replica.",
                "哨兵把 {master} 当作主节点来监控，但它其实是从节点。"
            ));
        }
        clues.extend(group.clues());
    }
    for trouble in RecordTrouble::ALL {
        let records = witness.records.iter().filter(|record| trouble.is_in(record));
        let addresses = Vec::from_iter(records.filter_map(Fields::address));
        if !addresses.is_empty() {
            clues.push(trouble.describe(&addresses));
        }
    }
    clues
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
        let is_down = record.has(RecordFlag::SubjectivelyDown) && !record.has(RecordFlag::Master);
        match self {
            Self::NoValidReply => is_down && shows_life(record),
            Self::Silent => is_down && !shows_life(record),
            Self::HalfConnected => {
                record.has(RecordFlag::Disconnected) && !record.has(RecordFlag::SubjectivelyDown)
            }
            Self::ReplicationDown => !is_down && record.flag("master-link-status") == Some(false),
            Self::PriorityZero => !is_down && record.number("slave-priority") == Some(0),
        }
    }

    fn describe(self, addresses: &[Address]) -> String {
        let names = abbreviated_names(&Vec::from_iter(addresses.iter().map(Address::to_string)));
        match self {
            Self::NoValidReply => tr!(
                "The sentinel hears from {names}, but gets no valid reply to its PING.",
                "哨兵能收到 {names} 的消息，但它的 PING 得不到有效回复。"
            ),
            Self::Silent => {
                tr!("The sentinel gets no reply from {names}.", "哨兵收不到 {names} 的回复。")
            }
            Self::HalfConnected => tr!(
                "The sentinel lacks one of its two connections to {names}, and promotes no replica in \
                 that state.",
                "哨兵与 {names} 之间的两条连接缺了一条，处于这种状态的从节点不会被提升。"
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
    let lines = witness.fields.numbered("master").into_values();
    let records = witness.records.iter().filter(|record| record.contains_key("num-slaves"));
    lines.chain(records).map(Group::of).collect()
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
    fn of(record: &Fields) -> Group {
        let others = record.number("num-other-sentinels");
        Group {
            master: record.address(),
            is_suspected: record.has(RecordFlag::SubjectivelyDown),
            is_agreed_down: record.has(RecordFlag::ObjectivelyDown),
            replicas: record.number("num-slaves").or(record.number("slaves")),
            sentinels: others.map(|it| it.saturating_add(1)).or(record.number("sentinels")),
            quorum: record.number("quorum"),
        }
    }

    fn clues(&self) -> Vec<String> {
        let mut clues = Vec::new();
        if self.is_agreed_down {
            clues.push(tr!(
                "A quorum agrees that a master is down, but it has not been replaced. The \
                 `-failover-abort` lines in the sentinels' logs say why.",
                "足够多的哨兵认定某个主节点已下线，但它还没有被接替。\
                 原因见哨兵日志里的 `-failover-abort`。"
            ));
        } else if self.is_suspected {
            clues.push(tr!(
                "The sentinel gets no valid reply from a master, and no quorum agrees.",
                "哨兵收不到某个主节点的有效回复，也没有足够多的哨兵认同。"
            ));
        }
        clues.extend(self.as_lost_master().reasons().iter().map(|reason| sentence(reason)));
        if self.sentinels == Some(1) && self.quorum <= Some(1) {
            clues.push(tr!("The sentinel has found no other sentinel.", "哨兵没有发现其他哨兵。"));
        }
        clues
    }

    /// Only the numbers are known, so each sentinel counts as able to vote.
    fn as_lost_master(&self) -> LostMaster {
        let count = |number: Option<i64>| usize::try_from(number?).ok().filter(|count| *count > 0);
        let votes = count(self.sentinels).zip(count(self.quorum)).map(|(all, quorum)| Votes {
            able: all,
            needed: votes_needed(all, quorum),
            all,
            is_second_hand: true,
        });
        LostMaster {
            name: self
                .master
                .as_ref()
                .map_or_else(|| tr!("a master", "某个主节点"), Address::to_string),
            by_sentinels: true,
            votes,
            knows_all_replicas: self.replicas == Some(0),
            ..LostMaster::default()
        }
    }
}
