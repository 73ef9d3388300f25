//! The terms taught in the lessons, in the order they are introduced.

use std::sync::LazyLock;

use super::Lesson;
use engine::base::{Localized, localized};

/// A term with its definition.
#[derive(Clone, Copy, Debug)]
pub struct Term {
    pub word: Localized,
    pub meaning: Localized,
}

/// Declares terms: the word and its translation, then the meaning and its translation.
macro_rules! glossary {
    ($($word:literal $word_zh:literal $meaning:literal $meaning_zh:literal)*) => {
        &[$(Term { word: localized($word, $word_zh), meaning: localized($meaning, $meaning_zh) },)*]
    };
}

/// All terms. Each is explained in the first lesson that uses it.
pub const GLOSSARY: &[Term] = glossary! {
    "acknowledged" "已确认"
        "Of a write: the client got OK. That promises a place in the memory of one master, and no more."
        "写入已确认：客户端收到了 OK。这只说明一个主节点的内存里有了它，别的什么也不保证。"
    "single point of failure" "单点故障"
        "A part whose failure stops everything, because nothing can stand in for it."
        "坏了就全停的那个部分，因为没有别的能顶替它。"
    "append-only file" "AOF"
        "The file (AOF) to which Redis adds every write. It is read again when the server starts."
        "Redis 把每条写命令追加进去的文件（append-only file），启动时重放。"
    "replication" "主从复制"
        "Replicas repeat every write of their master, so that there is more than one copy."
        "从节点照着主节点重复每一次写入，让数据不止一份。"
    "sharding" "分片"
        "Dividing the keys among several masters. One master with its replicas is a shard."
        "把键分给几个主节点。一个主节点加上它的从节点，也叫一个分片。"
    "master" "主节点"
        "The node that takes the writes for its part of the keys."
        "负责一部分键、接收这些键的写入的节点。"
    "replica" "从节点"
        "A node that copies one master, and can replace it."
        "复制某个主节点、必要时能接替它的节点。"
    "slot" "槽"
        "One of the 16384 boxes that all keys are sorted into. Masters own slots, not single keys."
        "所有键都归入 16384 个槽。主节点负责的是槽，而不是一个个键。"
    "majority" "多数派"
        "More than half of all voters, dead ones included: 2 of 3, 3 of 5. Two majorities always share a member, so they cannot contradict each other."
        "全部投票者的一半以上，宕机的也算在总数里：3 个中的 2 个，5 个中的 3 个。两个多数派必有共同成员，所以不会自相矛盾。"
    "failover" "故障转移"
        "A replica takes the place of its master, slots and all."
        "从节点接替主节点，连同它的全部槽。"
    "epoch" "纪元"
        "A number that only grows. Every election takes the next one, so everybody can tell newer claims from older ones."
        "只增不减的编号。每次选举用下一个号，大家据此分辨谁的说法更新。"
    "cluster bus" "集群总线"
        "The connections over which nodes talk to each other, on a port of their own: client port + 10000."
        "节点之间互相通信用的连接，有自己的端口：客户端端口 + 10000。"
    "nodes.conf" "nodes.conf"
        "The file in which a node keeps what it knows of the cluster. Only the node writes it."
        "节点记录自己所知集群情况的文件。只由节点自己写。"
    "cluster-node-timeout" "cluster-node-timeout"
        "How long a node may leave a PING unanswered before others suspect it. 15 s by default."
        "一个节点多久不响应 PING，就会被怀疑。默认 15 秒。"
    "gossip" "gossip"
        "Every message on the cluster bus also carries news of a few other nodes. So news reaches everybody without a centre."
        "集群总线上的每条消息都顺便带上另外几个节点的近况。消息就这样传遍所有节点，不需要中心。"
    "config epoch" "配置纪元"
        "The epoch in which a master got its slots (configEpoch). If two masters claim a slot, the higher number wins."
        "主节点取得槽时的纪元（configEpoch）。两个主节点都说某个槽归自己时，数字大的胜出。"
    "CRC16" "CRC16"
        "A checksum of 16 bits. CRC16 of the key, modulo 16384, is the slot of the key."
        "一种 16 位校验和。键的 CRC16 对 16384 取模，就是键的槽号。"
    "hash tag" "哈希标签"
        "The part of a key between { and }. If there is one, it alone decides the slot."
        "键里 { 和 } 之间的部分。有它的时候，只由它决定槽。"
    "MOVED" "MOVED"
        "The answer of a node that does not own the slot. It names the node that does: ask there from now on."
        "槽不归自己时节点的响应，里面写着负责节点的地址：以后都去那里问。"
    "CROSSSLOT" "CROSSSLOT"
        "The error for a command whose keys lie in different slots."
        "一条命令里的键不在同一个槽时的报错。"
    "PFAIL" "PFAIL"
        "Possible failure: one node got no answer for cluster-node-timeout. Its own opinion. CLUSTER NODES prints fail?."
        "疑似下线：某一个节点等应答超过了 cluster-node-timeout。只是它自己的判断，CLUSTER NODES 里写作 fail?。"
    "FAIL" "FAIL"
        "Failure agreed upon: a majority of the masters suspects the node. Only then may a replica replace it."
        "公认下线：多数主节点都在怀疑它。到这一步，从节点才可以接替。"
    "resharding" "重新分片"
        "Moving slots, with their keys, from one master to another."
        "把槽连同里面的键从一个主节点搬到另一个。"
    "ASK" "ASK"
        "The answer of a node that is handing a slot over and has this key no more: ask the other node, this once."
        "槽正在搬走、而这个键已经不在时节点的响应：只这一次，去另一个节点问。"
    "replication offset" "复制偏移量"
        "How many bytes of its master's writes a replica has received. The higher, the newer its data."
        "从节点收到了主节点写入流的多少字节。数字越大，数据越新。"
    "election" "选举"
        "A replica asks the masters for votes. Each has one vote per epoch; with a majority it is the new master."
        "从节点向各主节点要票。每个主节点在一个纪元里只有一票；得到多数票就成为新的主节点。"
    "sentinel" "哨兵"
        "A process without data that watches a master and its replicas, and replaces the master if it is dead."
        "不存数据的进程，盯着一个主节点和它的从节点；主节点宕机了，就换一个上来。"
    "quorum" "quorum"
        "How many sentinels must find the master down before a failover is tried."
        "至少几个哨兵认为主节点下线，才会尝试故障转移。"
    "SDOWN" "SDOWN"
        "Subjectively down: one sentinel got no valid answer for down-after-milliseconds."
        "主观下线：一个哨兵在 down-after-milliseconds 内没收到有效应答。"
    "ODOWN" "ODOWN"
        "Objectively down: as many sentinels as the quorum find the master down."
        "客观下线：认为主节点下线的哨兵数量达到了 quorum。"
    "hello message" "hello 消息"
        "What every sentinel publishes through the master every two seconds: its own address, and who it thinks is master."
        "每个哨兵每两秒通过主节点发布一次的消息：自己的地址，以及它认为谁是主节点。"
    "full synchronisation" "全量同步"
        "A replica throws its data away and loads a complete copy from its master."
        "从节点丢掉自己的数据，从主节点重新载入完整的一份。"
    "full coverage" "全覆盖"
        "Every slot has a live owner. By default a cluster without it refuses all keys."
        "每个槽都有可用的负责节点。默认情况下，做不到这一点的集群会拒绝所有键。"
    "partition" "网络分区"
        "The network splits, and nodes reach only their own side. Nobody has died, but the others look dead."
        "网络断成两半，每一半只能连到自己这边的节点。谁也没有宕机，但对方看起来都像宕机了。"
    "WAIT" "WAIT"
        "A command that waits until that many replicas have the client's writes, and says how many have them."
        "等到指定数量的从节点收到本客户端的写入，并返回实际有几个收到的命令。"
    "snapshot" "快照"
        "All data of a node at one moment, in one file (dump.rdb). BGSAVE writes it."
        "一个节点某一时刻的全部数据，存在一个文件里（dump.rdb）。由 BGSAVE 写出。"
};

impl Term {
    /// Returns whether an English text contains the term or its plural. Terms with capitals are
    /// matched case-sensitively, because FAIL is not "fail".
    fn occurs_in(&self, text: &str) -> bool {
        let word = self.word.en;
        let text =
            if word.chars().any(char::is_uppercase) { text } else { &text.to_ascii_lowercase() };
        text.match_indices(word).any(|(at, _)| {
            let after = &text[at + word.len()..];
            let after = after.strip_prefix('s').unwrap_or(after);
            let joins = |c: char| c.is_alphanumeric() || c == '-';
            !text[..at].ends_with(joins) && !after.starts_with(joins)
        })
    }
}

impl Lesson {
    /// Returns the terms that the lesson uses, as (new terms, terms from earlier lessons).
    pub fn terms(&self) -> (Vec<&'static Term>, Vec<&'static Term>) {
        static FIRST_USES: LazyLock<Vec<Option<u32>>> = LazyLock::new(first_uses);
        let mut new = Vec::new();
        let mut old = Vec::new();
        for (term, first) in GLOSSARY.iter().zip(&*FIRST_USES).filter(|(term, _)| self.uses(term)) {
            if first.is_some_and(|first| first < self.order) {
                old.push(term);
            } else {
                new.push(term);
            }
        }
        (new, old)
    }

    /// Returns whether the lesson uses a term.
    pub fn uses(&self, term: &Term) -> bool {
        let asked = self.predictions.iter().flat_map(|p| [&p.question, &p.because]);
        let told = self.says.iter().map(|s| &s.text).chain(asked);
        let mut all = told.chain([&self.goal, &self.exercise.task, &self.summary]);
        all.any(|text| term.occurs_in(&text.en))
    }
}

/// Returns for each term the number of the first built-in lesson that uses it.
fn first_uses() -> Vec<Option<u32>> {
    let lessons =
        Vec::from_iter(crate::built_in_lessons().into_iter().filter_map(|(_, it)| it.lesson));
    let first_use = |term| Some(lessons.iter().find(|lesson| lesson.uses(term))?.order);
    GLOSSARY.iter().map(first_use).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_term_is_used_in_a_lesson_and_defined_once() {
        let folder = format!("{}/../../scenarios/lessons", env!("CARGO_MANIFEST_DIR"));
        let files =
            std::fs::read_dir(folder).expect("the lessons").map(|f| f.expect("a file").path());
        let lessons: String = files
            .filter(|f| f.is_file())
            .map(|f| std::fs::read_to_string(f).expect("a text"))
            .collect();
        for (i, Term { word, meaning }) in GLOSSARY.iter().enumerate() {
            assert!(meaning.en.is_ascii() && !meaning.en.is_empty(), "{}", word.en);
            assert!(meaning.zh.chars().any(|c| c > '\u{2e80}'), "{}", word.en);
            assert!(GLOSSARY[..i].iter().all(|t| t.word.en != word.en), "twice: {}", word.en);
            assert!(lessons.contains(word.en), "no lesson says {}", word.en);
            assert!(lessons.contains(word.zh), "no lesson says {}", word.zh);
        }
    }
}
