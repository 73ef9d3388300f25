//! Builds a deployment (one master, its replicas and its sentinels) from a sentinel's replies, with
//! notes about anything unusual.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use super::instance::{ASKED, Instance, Instances as _};
use super::rearrange::USUAL_PRIORITY;
use super::sentinels::{Part, Process, Watch};
use crate::what_if::evidence::{
    Address, Evidence, Fields, Gap, NumberedRecord, Reading, RecordFlag, Witness,
    missing_replies_error,
};
use engine::base::{Error, error, text, tr};
use engine::redis::rules::Version;
use engine::redis::sentinel::max_link_down;
use support::paste::clean;
use support::{Order as _, lookalike};

/// The default `failover-timeout` in ms.
const FAILOVER_TIMEOUT: i64 = 180_000;
/// A sentinel counts as running if its last hello message is at most this old, in ms.
pub(crate) const MAX_HELLO_AGE_MS: i64 = 10_000;
/// A short `down-after-milliseconds` lowers that limit, but not below this.
const MIN_HELLO_AGE_MS: i64 = 2500;
/// The time between two hello messages of a sentinel.
const HELLO_PERIOD_MS: i64 = 2000;

/// Reads the replies to SENTINEL MASTER, REPLICAS and SENTINELS. Of several sentinels, it believes
/// the first one that has the newest configuration and has given all three replies.
///
/// # Errors
/// Returns every error found, with its line.
pub(super) fn read(reading: &Reading<'_>) -> Result<Watch, Vec<Error>> {
    let Reading { name: file, text, evidence, left_out, .. } = reading;
    let mut first_errors = None;
    for Replies { mut records, address } in newest_first(evidence) {
        add_unannounced_replicas(&mut records, evidence);
        match watch(file, &records) {
            Ok(mut watch) => {
                watch.notes.splice(0..0, evidence.gap.as_ref().map(Gap::describe));
                watch.notes.extend(left_out.as_ref().map(|lines| lines.to_string()));
                watch.add_asked(address);
                return Ok(watch);
            }
            Err(errors) => first_errors = first_errors.or(Some(errors)),
        }
    }
    let errors = first_errors.unwrap_or_else(|| {
        let missing = || missing_replies_error(file, &clean(text).text);
        vec![evidence.first_trouble(file).unwrap_or_else(missing)]
    });
    Err(lookalike::explain(errors, file, text))
}

/// The records that are assumed to come from one sentinel.
struct Replies<'a> {
    records: Vec<NumberedRecord>,
    address: Option<&'a Address>,
}

impl<'a> Replies<'a> {
    /// Adds the lists that a sentinel lacks from the `partial` witnesses, which name no master.
    /// The prompts may not show that the three replies are from the same sentinel.
    fn completed(sentinel: &'a Witness, partial: &[&'a Witness]) -> Replies<'a> {
        let mut records = sentinel.records.numbered.clone();
        let mut address = sentinel.address.as_ref();
        for other in partial {
            let is_new = |new: &Fields| records.iter().all(|(_, old)| part(old) != part(new));
            if other.records.iter().all(is_new) {
                records.extend(other.records.numbered.iter().cloned());
                address = address.or(other.address.as_ref());
            }
        }
        Replies { records, address }
    }
}

/// Returns the replies of each sentinel, by the epoch of its configuration.
fn newest_first(evidence: &Evidence) -> impl Iterator<Item = Replies<'_>> {
    let sentinels = evidence.witnesses.iter().filter(|witness| !witness.records.is_empty());
    let (mut sentinels, partial): (Vec<&Witness>, Vec<&Witness>) =
        sentinels.partition(|witness| record_of(witness, Part::Master).is_some());
    sentinels.order_by_key(|witness| {
        let master = record_of(witness, Part::Master);
        Reverse(master.and_then(|master| master.count("config-epoch")))
    });
    if sentinels.is_empty() {
        sentinels.extend(partial.first());
    }
    sentinels.into_iter().map(move |sentinel| Replies::completed(sentinel, &partial))
}

/// Adds the replicas that a sentinel counts without listing them, from their master's INFO.
fn add_unannounced_replicas(records: &mut Vec<NumberedRecord>, evidence: &Evidence) {
    let master = records.iter().find(|(_, record)| part(record) == Some(Part::Master));
    let Some((line, master)) = master.cloned() else { return };
    let at = |address: Option<Address>| evidence.witnesses.iter().find(|w| w.address == address);
    let connected = at(master.address()).map(Witness::connected_replicas);
    for address in connected.unwrap_or_default() {
        let listed = records.iter().filter(|(_, record)| part(record) == Some(Part::Replica));
        let listed = Vec::from_iter(listed.filter_map(|(_, record)| record.address()));
        let is_complete = master.count("num-slaves") == Some(listed.len() as u64);
        if is_complete || listed.contains(&address) {
            continue;
        }
        let priority = at(Some(address.clone())).map_or("", |w| get(&w.fields, "slave_priority"));
        let port = address.port.to_string();
        let fields = [
            ("ip", &*address.host),
            ("port", &port),
            ("flags", "slave"),
            ("slave-priority", priority),
        ];
        records.push((line, Fields::from_iter(fields)));
    }
}

fn record_of(witness: &Witness, wanted: Part) -> Option<&Fields> {
    witness.records.iter().find(|record| part(record) == Some(wanted))
}

/// Returns the only record of a master, if the sentinel has had time to find the other processes.
fn master_record<'a>(
    file: &str,
    records: &'a [NumberedRecord],
) -> Result<&'a NumberedRecord, Error> {
    let mut masters = records.iter().filter(|(_, record)| part(record) == Some(Part::Master));
    let Some(found @ (line, master)) = masters.next() else {
        return Err(match records.iter().find(|(_, record)| part(record).is_none()) {
            Some((line, record)) => unknown_role_error(file, *line, record),
            None => missing_replies_error(file, ""),
        });
    };
    if let Some((line, second)) = masters.next() {
        return Err(second_master_error(master, second).at(format!("{file}:{line}")));
    }
    if has_just_begun(master) {
        let master = format!("{}:{}", get(master, "ip"), get(master, "port"));
        let error = error!(
            "the sentinel that was asked has only begun to watch {master}, as after \
             a start or SENTINEL RESET. It does not know all replicas and sentinels yet. Ask it \
             again in {} s",
            "被询问的哨兵刚开始监控 {master}（例如刚启动，或刚执行过 \
             SENTINEL RESET），还没有发现全部从节点和哨兵。请 {} 秒后再问一次",
            MAX_HELLO_AGE_MS / 1000
        );
        return Err(error.at(format!("{file}:{line}")));
    }
    Ok(found)
}

fn second_master_error(first: &Fields, second: &Fields) -> Error {
    let first = get(first, "name");
    let second = get(second, "name");
    let master = format!("sentinel master {first}");
    let replicas = format!("sentinel replicas {first}");
    let sentinels = format!("sentinel sentinels {first}");
    error!(
        "a second master, {second}: give the replies for one at a time: `{master}`, \
         `{replicas}` and `{sentinels}`",
        "出现了第二个主节点 {second}。一次只能分析一个，请提供 `{master}`、\
         `{replicas}` 和 `{sentinels}` 的回复"
    )
}

/// After a restart or SENTINEL RESET, a sentinel's lists stay empty until it rediscovers the
/// replicas and other sentinels.
fn has_just_begun(master: &Fields) -> bool {
    let knows_nobody =
        master.count("num-slaves") == Some(0) && master.count("num-other-sentinels") == Some(0);
    match master.number("role-reported-time") {
        Some(age_ms) => age_ms < MAX_HELLO_AGE_MS && (is_unconnected(master) || knows_nobody),
        None => is_unconnected(master),
    }
}

/// Builds the deployment from the records of one sentinel, without that sentinel itself.
fn watch(file: &str, records: &[NumberedRecord]) -> Result<Watch, Vec<Error>> {
    let (at, master) = master_record(file, records).map_err(|error| vec![error])?;
    let mut errors = Vec::new();
    let mut number = |key: &str| {
        required_number(master, key).unwrap_or_else(|error| {
            errors.push(error.at(format!("{file}:{at}")));
            0
        })
    };
    let mut watch = Watch {
        name: get(master, "name").into(),
        quorum: number("quorum").max(0) as usize,
        down_after_ms: number("down-after-milliseconds"),
        failover_timeout_ms: master.number("failover-timeout").unwrap_or(FAILOVER_TIMEOUT),
        down_s: master.count("s-down-time").map(|ms| ms / 1000),
        is_agreed: master.has(RecordFlag::ObjectivelyDown),
        processes: Vec::new(),
        notes: Vec::new(),
        version: Version::default(),
    };
    let others = number("num-other-sentinels").max(0) as usize;
    errors.extend(add_processes(&mut watch, file, records, master));
    if !errors.is_empty() {
        return Err(errors);
    }
    let replicas = master.count("num-slaves").unwrap_or(0) as usize;
    check_counts(&watch, others, replicas).map_err(|error| vec![error.at(file)])?;
    if get(master, "ip").parse::<std::net::IpAddr>().is_err() {
        watch.notes.push(tr!(
            "{} is a name. If it no longer resolves when its machine is gone, as with Kubernetes \
             pods, there may be no failover. The simulated outages assume that it does",
            "{} 是主机名。如果机器消失后它就无法解析（Kubernetes 的 pod 就是这样），\
             故障转移可能不会发生。模拟时假定它仍能解析",
            get(master, "ip")
        ));
    }
    Ok(watch)
}

fn required_number(master: &Fields, key: &str) -> Result<i64, Error> {
    master.number(key).ok_or_else(|| {
        error!("the master's `{key}` is missing or not a number", "主节点的 `{key}` 缺失或不是数字")
    })
}

/// Adds a process for each valid record, and returns the mistakes in the others.
fn add_processes(
    watch: &mut Watch,
    file: &str,
    records: &[NumberedRecord],
    master: &Fields,
) -> Vec<Error> {
    let mut errors = Vec::new();
    let mut seen: BTreeMap<String, usize> = BTreeMap::new();
    for (line, record) in records {
        let Some(part) = part(record) else {
            errors.push(unknown_role_error(file, *line, record));
            continue;
        };
        let ip = get(record, "ip");
        let port = get(record, "port");
        let addr = format!("{ip}:{port}");
        if record.address().is_none() {
            errors.push(
                error!(
                    "`{addr}` is not an address: the record lacks ip or port",
                    "`{addr}` 不是地址：这条记录缺少 ip 或 port"
                )
                .at(format!("{file}:{line}")),
            );
        } else if let Some(first) = seen.insert(addr.clone(), *line) {
            errors.push(
                error!(
                    "{addr} is there twice, first in line {first}",
                    "{addr} 出现了两次，第一次在第 {first} 行"
                )
                .at(format!("{file}:{line}")),
            );
        } else {
            watch.add_process(part, addr, record, master);
        }
    }
    errors
}

/// Compares the listed processes with the numbers that the sentinel has counted.
fn check_counts(watch: &Watch, sentinels: usize, replicas: usize) -> Result<(), Error> {
    let listed = |part| watch.processes.iter().filter(|process| process.part == part).count();
    if listed(Part::Sentinel) != sentinels {
        return Err(count_error(watch, Part::Sentinel, sentinels, listed(Part::Sentinel)));
    }
    if listed(Part::Replica) < replicas {
        return Err(count_error(watch, Part::Replica, replicas, listed(Part::Replica)));
    }
    Ok(())
}

fn count_error(watch: &Watch, part: Part, known: usize, here: usize) -> Error {
    let (what, command) = match part {
        Part::Sentinel => (text!("other sentinels", "其他哨兵"), "sentinels"),
        Part::Master | Part::Replica => (text!("replicas", "从节点"), "replicas"),
    };
    let name = &watch.name;
    error!(
        "the number of {what} of {name} is {known}, but the text has {here}: add \
         the reply to `sentinel {command} {name}`",
        "{name} 的{what}有 {known} 个，文本中却有 {here} 个：请附上 \
         `sentinel {command} {name}` 的回复"
    )
}

fn get<'a>(record: &'a Fields, key: &str) -> &'a str {
    record.text(key).unwrap_or_default()
}

fn unknown_role_error(file: &str, line: usize, record: &Fields) -> Error {
    error!(
        "flags `{}` are not those of a master, replica or sentinel",
        "flags `{}` 不属于主节点、从节点或哨兵",
        get(record, "flags")
    )
    .at(format!("{file}:{line}"))
}

fn is_down(record: &Fields) -> bool {
    record.has(RecordFlag::SubjectivelyDown) || record.has(RecordFlag::ObjectivelyDown)
}

/// Returns whether the sentinel has no connection to this process but does not consider it down
/// yet, because `down-after-milliseconds` has not passed.
fn is_unconnected(record: &Fields) -> bool {
    record.has(RecordFlag::Disconnected) && !is_down(record)
}

/// Returns the role of the process that the record describes. `None` if it is not a master, replica
/// or sentinel.
fn part(record: &Fields) -> Option<Part> {
    let is_master = record.has(RecordFlag::Master);
    if record.contains_key("num-other-sentinels")
        || is_master && !record.contains_key("master-host")
    {
        return (is_master || is_down(record)).then_some(Part::Master);
    }
    if record.has(RecordFlag::Replica) {
        Some(Part::Replica)
    } else {
        record.has(RecordFlag::Sentinel).then_some(Part::Sentinel)
    }
}

impl Watch {
    fn add_process(&mut self, part: Part, addr: String, record: &Fields, master: &Fields) {
        let down = is_down(record);
        let greets = part == Part::Sentinel
            && down
            && record.number("last-hello-message").is_some_and(|age| age < self.max_hello_age());
        let link_down_ms = record.number("master-link-down-time").unwrap_or(0);
        let stale = part == Part::Replica
            && !is_down(master)
            && record.flag("master-link-status") == Some(false)
            && link_down_ms > max_link_down(self.down_after_ms, 0);
        if is_unconnected(record) {
            self.notes.push(tr!(
                "{addr} is `disconnected`, but not marked as down",
                "{addr} 处于 `disconnected` 状态，但未被标记为下线"
            ));
        }
        if greets {
            self.notes.push(tr!(
                "{addr} cannot be reached, but says hello, so it runs",
                "{addr} 无法连接，但仍在发送 hello 消息，说明它在运行"
            ));
        }
        if stale {
            self.notes.push(tr!(
                "{addr} has had no link to its master for {} s, which is too long for a promotion",
                "{addr} 与主节点断开已有 {} 秒，时间太长，不符合提升的条件",
                link_down_ms / 1000
            ));
        }
        let priority = record.count("slave-priority").and_then(|number| number.try_into().ok());
        self.processes.push(Process {
            instance: Instance { is_down: down, ..Instance::new(addr, get(record, "ip")) },
            part,
            priority: priority.unwrap_or(USUAL_PRIORITY),
            greets,
            stale: stale || part == Part::Replica && is_unconnected(record),
        });
    }

    /// Returns the maximum age, in ms, at which a hello message still counts as evidence that its
    /// sentinel is running.
    fn max_hello_age(&self) -> i64 {
        (self.down_after_ms - HELLO_PERIOD_MS).clamp(MIN_HELLO_AGE_MS, MAX_HELLO_AGE_MS)
    }

    /// Adds the queried sentinel, which does not list itself. If its host is unknown, it could be
    /// on any host that has no sentinel, or on any host at all if they all have one.
    fn add_asked(&mut self, address: Option<&Address>) {
        let mut instance = Instance { alias: address.cloned(), ..Instance::new(ASKED, ASKED) };
        match address.filter(|address| address.is_remote_ip()) {
            Some(address) => instance.place.host.clone_from(&address.host),
            None => instance.maybe = self.hosts_for_another_sentinel(),
        }
        self.processes.push(Process { instance, ..Process::default() });
    }

    fn hosts_for_another_sentinel(&self) -> Vec<String> {
        let mut hosts = Vec::from_iter(self.instances().map(|it| it.place.host.clone()));
        let mut seen = BTreeSet::new();
        hosts.retain(|host| seen.insert(host.clone()));
        let sentinels = self.processes.iter().filter(|process| process.part == Part::Sentinel);
        let taken = BTreeSet::from_iter(sentinels.map(|sentinel| &sentinel.instance.place.host));
        if taken.len() < hosts.len() {
            hosts.retain(|host| !taken.contains(host));
        }
        hosts
    }
}
