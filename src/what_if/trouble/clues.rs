//! What single replies show by themselves, for a text that gives no picture of a deployment. Each
//! clue is a few sentences: what is wrong, and where to look next.

use std::collections::BTreeSet;
use std::net::IpAddr;

use super::meanings::meaning;
use super::sentinel::record::{has_flag, number, shows_life};
use super::symptom::Symptom;
use super::table::roughly;
use super::way_out::cure_of_symptom;
use crate::advice::clauses::sentence;
use crate::base::{Dur, tr};
use crate::explain::summary::abbreviated_names;
use crate::redis_output::paste::{Kind, kind};
use crate::redis_output::subfields;
use crate::report::counted;
use crate::slot::SLOTS;
use crate::what_if::evidence::{Address, Fields, HELLO, skim};
use crate::what_if::is_loopback;

/// Older servers count the time without a link from 1970 if they never had one.
const NEVER_LINKED_SECONDS: i64 = 1_000_000_000;
/// A replica acknowledges once a second.
const LONG_LAG_SECONDS: i64 = 10;

/// Returns the clues of a text. The meanings of its errors come last, because they say least.
pub(crate) fn clues(text: &str) -> Vec<String> {
    let mut found = Vec::new();
    let mut named_masters = BTreeSet::new();
    let witnesses = skim(text);
    let is_replica = |address: &Address| {
        let mut own = witnesses.iter().filter(|it| it.address.as_ref() == Some(address));
        own.any(|it| it.fields.get("role").is_some_and(|role| role == "slave"))
    };
    for witness in &witnesses {
        let name = match (&witness.address, witness.fields.get("role").map(String::as_str)) {
            (Some(address), _) => address.to_string(),
            (None, Some("master")) => tr!("the master", "主节点"),
            (None, Some(_)) => tr!("the replica", "从节点"),
            (None, None) => tr!("this process", "这个进程"),
        };
        let info = Info { name: &name, fields: &witness.fields };
        found.extend(info.refusal());
        found.extend(info.cluster_state());
        found.extend(info.link_to_master());
        found.extend(info.replicas());
        found.extend(info.tilt());
        let masters = witness.records.iter().filter(|record| record.contains_key("num-slaves"));
        for group in info.groups().into_iter().chain(masters.map(Group::of_record)) {
            if let Some(master) = group.master.as_ref().filter(|master| is_replica(master)) {
                found.push(tr!(
                    "The sentinel monitors {master} as a master, but that is a replica.",
                    "哨兵把 {master} 当作主节点来监控，但它其实是从节点。"
                ));
            }
            found.extend(group.clues());
            named_masters.extend(group.master);
        }
        found.extend(of_records(&witness.records));
    }
    found.extend(witnesses.iter().filter_map(|it| other_master(&it.fields, &named_masters)));
    found.extend(text.lines().filter_map(meaning));
    found.extend(local_address(text, &named_masters));
    let mut seen = BTreeSet::new();
    found.retain(|clue| seen.insert(clue.clone()));
    found
}

/// Describes an address that clients are sent to, if it may only work near the servers.
fn local_address(text: &str, named: &BTreeSet<Address>) -> Option<String> {
    let is_slot_map = matches!(kind(text), Some(Kind::ClusterSlots | Kind::ClusterShards));
    let host = if is_slot_map {
        text.split(['"', ' ', '\r', '\n']).find(|word| is_loopback(word))?
    } else {
        let is_local = |host: &&str| is_loopback(host) || host.parse::<IpAddr>().is_err();
        named.iter().map(|master| master.host.as_str()).find(is_local)?
    };
    Some(tr!(
        "Clients are sent to {host}. If they run elsewhere, check that this address works there.",
        "客户端会被指向 {host}。如果它们在别处运行，请确认这个地址在那里可用。"
    ))
}

/// Describes a replica whose master is not the one that the sentinels name.
fn other_master(replica: &Fields, named: &BTreeSet<Address>) -> Option<String> {
    let host = replica.get("master_host")?.clone();
    let followed = Address { host, port: replica.get("master_port")?.parse().ok()? };
    let master = named.first()?;
    (!named.contains(&followed)).then(|| {
        tr!(
            "A replica follows {followed}, but the sentinel names {master}. ROLE on {followed} \
             shows what that server is.",
            "有从节点跟随 {followed}，而哨兵给出的主节点是 {master}。\
             在 {followed} 上执行 ROLE，可以看到它的角色。"
        )
    })
}

fn joined(fact: &str, look: &str) -> String {
    tr!("{} {look}", "{}{look}", sentence(fact))
}

/// The worst that a reply to CLUSTER INFO shows.
enum ClusterTrouble {
    Alone,
    NoMessages,
    FailedSlots(i64),
    SuspectedSlots(i64),
    UnownedSlots(i64),
    Down,
}

/// The replies of one process to INFO and CLUSTER INFO.
struct Info<'a> {
    name: &'a str,
    fields: &'a Fields,
}

impl Info<'_> {
    fn is(&self, field: &str, value: &str) -> bool {
        self.fields.get(field).is_some_and(|shown| shown == value)
    }

    fn number(&self, field: &str) -> Option<i64> {
        number(self.fields, field)
    }

    /// Returns the lines `slave0`, `slave1` and so on.
    fn numbered(&self, prefix: &str) -> Vec<Fields> {
        let is_numbered =
            |name: &str| name.strip_prefix(prefix).is_some_and(|n| n.parse::<u32>().is_ok());
        let lines = self.fields.iter().filter(|(name, _)| is_numbered(name));
        let owned = |(name, value): (&str, &str)| (name.to_string(), value.to_string());
        lines.map(|(_, line)| subfields(line).into_iter().map(owned).collect()).collect()
    }

    fn refusal(&self) -> Option<String> {
        let cannot_save = self.is("rdb_last_bgsave_status", "err").then_some(Symptom::DiskError);
        let symptom = Symptom::of(self.fields).or(cannot_save)?;
        let fact = symptom.describe(self.name, self.fields)?;
        Some(joined(&fact, &cure_of_symptom(symptom).unwrap_or_default()))
    }

    fn cluster_trouble(&self) -> Option<ClusterTrouble> {
        let failed = self.number("cluster_slots_fail").unwrap_or(0);
        let suspected = self.number("cluster_slots_pfail").unwrap_or(0);
        // The reply may have lost its first lines.
        let served = self.number("cluster_slots_ok");
        let sum = served.map(|served| served.saturating_add(failed).saturating_add(suspected));
        let assigned = self.number("cluster_slots_assigned").or(sum)?;
        Some(if assigned == 0 && self.is("cluster_known_nodes", "1") {
            ClusterTrouble::Alone
        } else if self.is("cluster_stats_messages_received", "0") && suspected > 0 {
            ClusterTrouble::NoMessages
        } else if failed > 0 {
            ClusterTrouble::FailedSlots(failed)
        } else if suspected > 0 {
            ClusterTrouble::SuspectedSlots(suspected)
        } else if assigned < i64::from(SLOTS) {
            ClusterTrouble::UnownedSlots(i64::from(SLOTS).saturating_sub(assigned))
        } else if self.is("cluster_state", "fail") {
            ClusterTrouble::Down
        } else {
            return None;
        })
    }

    fn cluster_state(&self) -> Option<String> {
        let name = self.name;
        let slots = |count: i64| counted(count.unsigned_abs(), "slot", "个槽");
        let fact = match self.cluster_trouble()? {
            ClusterTrouble::Alone => {
                return Some(sentence(&tr!(
                    "{name} knows no other node and has no slots. It has never joined a \
                     cluster, or it has lost its nodes.conf",
                    "{name} 不认识其他节点，也没有槽。它要么从未加入集群，要么丢失了 nodes.conf"
                )));
            }
            ClusterTrouble::NoMessages => tr!(
                "{name} has heard from no other node since it started. Their addresses have \
                 changed, or the bus port is blocked",
                "{name} 启动以来没有收到任何其他节点的消息。要么它们的地址变了，要么总线端口不通"
            ),
            ClusterTrouble::FailedSlots(failed) => tr!(
                "the masters of {} are marked as failed",
                "{}的主节点被标记为故障",
                slots(failed)
            ),
            ClusterTrouble::SuspectedSlots(count) => {
                let slots = slots(count);
                tr!("{name} cannot reach the masters of {slots}", "{name} 连不上 {slots}的主节点")
            }
            ClusterTrouble::UnownedSlots(count) => {
                let slots = slots(count);
                tr!("{name} knows no owner for {slots}", "{name} 不知道 {slots}归谁所有")
            }
            ClusterTrouble::Down => {
                tr!("{name} considers the cluster down", "{name} 认为集群已下线")
            }
        };
        Some(joined(&fact, &tr!("CLUSTER NODES shows the details.", "详情请看 CLUSTER NODES。")))
    }

    fn link_to_master(&self) -> Option<String> {
        if !self.is("master_link_status", "down") {
            return None;
        }
        let name = self.name;
        let parts = ["master_host", "master_port"].map(|field| self.fields.get(field).cloned());
        let master = Vec::from_iter(parts.into_iter().flatten()).join(":");
        let fact = match self.number("master_link_down_since_seconds") {
            _ if self.is("master_sync_in_progress", "1") => {
                let fact = tr!(
                    "{name} is in a full sync with {master}",
                    "{name} 正在与 {master} 全量同步"
                );
                return Some(joined(&fact, &if_sync_repeats()));
            }
            Some(seconds @ 0..NEVER_LINKED_SECONDS) => tr!(
                "{name} has had no link to its master {master} for {}",
                "{name} 与主节点 {master} 的连接已断开 {}",
                roughly(Dur::secs(seconds.unsigned_abs()))
            ),
            Some(_) => tr!(
                "{name} has had no link to its master {master} since it started",
                "{name} 启动以来一直没有连上它的主节点 {master}"
            ),
            None => {
                tr!("{name} has no link to its master {master}", "{name} 没有连上主节点 {master}")
            }
        };
        let look = tr!(
            "Its log says why, and `slotscope ingest LOG` reads it. The usual causes are a master \
             that is down, a wrong address or `masterauth`, and `bind`, protected mode or a firewall.",
            "原因在它的日志里，可以用 `slotscope ingest LOG` 读取。常见的有：主节点没有运行，\
             地址或 `masterauth` 不对，或者被 `bind`、保护模式、防火墙挡住。"
        );
        Some(joined(&fact, &look))
    }

    fn replicas(&self) -> Vec<String> {
        let name = self.name;
        if self.is("role", "master") && self.is("connected_slaves", "0") {
            let fact = tr!("no replica is connected to {name}", "没有从节点连着{name}");
            let look = tr!(
                "If it should have one, look at INFO and the log of that replica.",
                "如果它本该有从节点，请查看那个从节点的 INFO 和日志。"
            );
            return vec![joined(&fact, &look)];
        }
        let mut clues = Vec::new();
        let lines = self.numbered("slave");
        let has_writes = lines.iter().any(|line| number(line, "offset") > Some(0))
            || self.number("master_repl_offset") > Some(0);
        for line in lines {
            let Some(replica) = Address::of_record(&line) else { continue };
            let lag = number(&line, "lag").unwrap_or(0);
            if line.get("state").is_some_and(|state| state != "online") {
                let fact = tr!("{replica} is in a full sync", "{replica} 正在进行全量同步");
                clues.push(joined(&fact, &if_sync_repeats()));
            } else if lag >= LONG_LAG_SECONDS {
                let time = roughly(Dur::secs(lag.min(NEVER_LINKED_SECONDS).unsigned_abs()));
                clues.push(sentence(&tr!(
                    "{replica} has acknowledged nothing for {time}. It is loading, blocked or cut off",
                    "{replica} 已有 {time} 没有确认任何数据。它可能在加载数据、被阻塞，或者被隔离了"
                )));
            } else if has_writes && number(&line, "offset") == Some(0) {
                let fact = tr!(
                    "{replica} is online, but has acknowledged no write yet",
                    "{replica} 已上线，但还没有确认任何写入"
                );
                clues.push(joined(&fact, &if_sync_repeats()));
            }
        }
        clues
    }

    fn tilt(&self) -> Option<String> {
        self.is("sentinel_tilt", "1").then(|| {
            tr!(
                "The sentinel is in TILT mode, and does not act. It has stalled, or its clock has \
                 jumped.",
                "哨兵处于 TILT 模式，不会采取任何行动。它要么卡顿过，要么时钟发生了跳变。"
            )
        })
    }

    fn groups(&self) -> Vec<Group> {
        let group = |line: Fields| {
            let has_status = |status: &str| line.get("status").is_some_and(|it| it == status);
            Group {
                master: line.get("address").and_then(|address| Address::parse(address)),
                is_suspected: has_status("sdown"),
                is_agreed_down: has_status("odown"),
                replicas: number(&line, "slaves"),
                sentinels: number(&line, "sentinels"),
                quorum: None,
            }
        };
        self.numbered("master").into_iter().map(group).collect()
    }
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
                "The sentinel gets no valid reply from a master, and no quorum agrees. If that \
                 master runs, check `auth-pass` and the network.",
                "哨兵收不到某个主节点的有效回复，也没有足够多的哨兵认同。\
                 如果这个主节点在运行，请检查 `auth-pass` 和网络。"
            ));
        }
        if self.replicas == Some(0) {
            clues.push(tr!(
                "The sentinel has found no replica of a master, so it cannot fail over. It learns \
                 of them from that server's INFO. If that lists any, check `auth-pass` and the \
                 address in `sentinel monitor`.",
                "哨兵没有发现某个主节点的从节点，所以无法进行故障转移。它靠那台服务器的 INFO 发现从节点，\
                 如果其中列有从节点，请检查 `auth-pass` 和 `sentinel monitor` 里的地址。"
            ));
        }
        if self.sentinels == Some(1) {
            clues.push(tr!(
                "The sentinel has found no other sentinel. Sentinels meet through their master, \
                 unless they have the same `myid`.",
                "哨兵没有发现其他哨兵。哨兵通过主节点互相发现，但 `myid` 相同时不会。"
            ));
        } else if self.sentinels.is_some() && self.sentinels < self.quorum {
            clues.push(tr!(
                "The quorum is larger than the number of known sentinels.",
                "quorum 大于已知哨兵的数量。"
            ));
        }
        clues
    }
}

fn if_sync_repeats() -> String {
    tr!(
        "If that never ends, give the logs of both sides to `slotscope ingest`.",
        "如果同步总是完不成，请把双方的日志交给 `slotscope ingest`。"
    )
}

/// Returns the clues in the replies to SENTINEL REPLICAS and SENTINELS.
fn of_records(records: &[Fields]) -> Vec<String> {
    let names = |test: &dyn Fn(&Fields) -> bool| {
        let found = records.iter().filter(|record| test(record)).filter_map(Address::of_record);
        let names = Vec::from_iter(found.map(|address| address.to_string()));
        (!names.is_empty()).then(|| abbreviated_names(&names))
    };
    let is_down = |record: &Fields| has_flag(record, "s_down") && !has_flag(record, "master");
    let has = |record: &Fields, field: &str, value: &str| {
        !is_down(record) && record.get(field).is_some_and(|shown| shown == value)
    };
    let mut clues = Vec::new();
    if let Some(names) = names(&|record| is_down(record) && shows_life(record)) {
        clues.push(tr!(
            "The sentinel hears from {names}, but gets no valid reply to its PING. Check the \
             announced addresses, the firewall, `bind`, protected mode and the passwords.",
            "哨兵能收到 {names} 的消息，但它的 PING 得不到有效回复。\
             请检查公布的地址、防火墙、`bind`、保护模式和密码。"
        ));
    }
    if let Some(names) = names(&|record| is_down(record) && !shows_life(record)) {
        clues.push(tr!(
            "The sentinel gets no reply from {names}. Check whether anything listens there. It \
             keeps old addresses until SENTINEL RESET.",
            "哨兵收不到 {names} 的回复。请检查那里是否有进程在监听。\
             执行 SENTINEL RESET 之前，它会一直保留旧地址。"
        ));
    }
    let is_half_open =
        |record: &Fields| has_flag(record, "disconnected") && !has_flag(record, "s_down");
    if let Some(names) = names(&is_half_open) {
        clues.push(tr!(
            "The sentinel lacks one of its two connections to {names}, and promotes no replica in \
             that state. If PING works, check that its user may subscribe to `{HELLO}`.",
            "哨兵与 {names} 之间的两条连接缺了一条，处于这种状态的从节点不会被提升。\
             如果 PING 正常，请检查它的用户能否订阅 `{HELLO}`。"
        ));
    }
    if let Some(names) = names(&|record| has(record, "master-link-status", "err")) {
        clues.push(tr!(
            "Replication is down on {names}. The log there says why.",
            "{names} 的复制已中断，原因见那里的日志。"
        ));
    }
    if let Some(names) = names(&|record| has(record, "slave-priority", "0")) {
        clues.push(tr!(
            "`replica-priority 0` keeps the sentinels from promoting {names}.",
            "{names} 设置了 `replica-priority 0`，所以哨兵不会提升。"
        ));
    }
    clues
}
