//! Collects evidence from a running deployment: asks one process, and then all that the replies
//! name. The result is a transcript, as if an operator had asked each of them with redis-cli.
//!
//! [`script`] returns a shell script that does the same.

mod logins;
mod permissions;
mod replies;
mod shell;
mod target;
mod visit;

use std::collections::BTreeSet;
use std::sync::Mutex;

use super::{Address, Asked, Fields, Silence, SlotClaims, questions};
use engine::base::{Bilingual, Error, error, listed, text};
use engine::redis_output::MAX_TEXT_BYTES;
use logins::Logins;
use replies::{Lead, Visit};
pub use shell::script;
use support::{printable, shell_quote};
pub use target::LiveTarget;

/// The timeout for a connection and for each reply, in seconds.
const TIMEOUT_S: u64 = 3;
/// Maximum number of processes to ask.
const MAX_PROCESSES: usize = 250;
/// Maximum number of processes to ask at the same time.
const MAX_PARALLEL: usize = 100;
/// Maximum number of times that the keys of a slot are counted, on all nodes together.
const MAX_COUNTS: usize = 100_000;
/// The room that one count takes in a transcript, with a long address.
const BYTES_PER_COUNT: usize = 90;

/// Asks the processes at these addresses, and all others of their deployment. `group` selects one
/// of the masters that a sentinel monitors. `warn` is told about what makes the result
/// incomplete, and about a needless `group`.
///
/// # Errors
/// If none of the addresses is that of a cluster node or a sentinel that replies.
pub fn collect(
    targets: &[LiveTarget],
    group: Option<&str>,
    warn: &dyn Fn(Error),
) -> Result<String, Error> {
    if let Some(LiveTarget { address, .. }) = targets.iter().find(|target| target.uses_tls) {
        return Err(error!("Slotscope cannot connect with TLS", "Slotscope 不支持 TLS 连接")
            .with_help(script_hint(&format!("rediss://{address}"))));
    }
    let logins = Logins::from_environment(targets.iter().find_map(|target| target.user.clone()))?;
    let probes = probe(targets, &logins);
    let leader = first_node_or_sentinel(&probes)?;
    let address = &leader.address.clone();
    let name = if leader.is_sentinel() {
        let watcher = monitoring_sentinel(&probes).unwrap_or(leader);
        Some(group_name(&watcher.address, &watcher.witness.fields, group)?)
    } else {
        None
    };
    let asked = name.as_deref().map_or(Asked::ClusterNode, Asked::Sentinel);
    if asked == Asked::ClusterNode && group.is_some() {
        warn(error!("--master has no effect on a cluster", "--master 对集群不起作用"));
    }
    let mut replies = ask_deployment(probes, asked, &logins, warn)?;
    if asked == Asked::ClusterNode {
        count_keys(&mut replies, &logins);
    }
    let is_cut_off = |reply: &Visit| reply.witness.silence == Some(Silence::Unreachable);
    if replies.len() > 1 && replies[1..].iter().all(is_cut_off) {
        warn(
            error!(
                "only {address} can be reached from here. The others may be on another network",
                "从这里只能连上 {address}，其他进程可能在另一个网络中"
            )
            .with_help(script_hint(&address.to_string())),
        );
    }
    let user = logins.server.as_ref().and_then(|login| login.user.as_ref());
    let call = user.map(|user| format!("$ redis-cli --user {}\n", shell_quote(user)));
    let mut transcript = call.unwrap_or_default();
    transcript.extend(replies.into_iter().map(|reply| reply.transcript));
    Ok(transcript)
}

/// Asks each distinct target for INFO, to learn what kind of process it is.
fn probe(targets: &[LiveTarget], logins: &Logins) -> Vec<Visit> {
    let mut seen = BTreeSet::new();
    let mut addresses = Vec::from_iter(targets.iter().map(|target| &target.address));
    addresses.retain(|&address| seen.insert(address));
    in_parallel(&addresses, |address| Visit::of(address, &logins.all(), &[vec!["info"]]))
}

fn first_node_or_sentinel(probes: &[Visit]) -> Result<&Visit, Error> {
    if let Some(found) = probes.iter().find(|it| it.is_sentinel() || it.is_cluster_node()) {
        return Ok(found);
    }
    for probe in probes {
        probe.require_reply()?;
    }
    let address = &probes[0].address;
    Err(error!(
        "{address} is neither a cluster node nor a sentinel",
        "{address} 既不是集群节点，也不是哨兵"
    )
    .with_help(text!(
        "if sentinels monitor it, add the address of one of them, usually with port 26379",
        "如果有哨兵监控它，请再加上其中一个哨兵的地址，端口通常是 26379"
    )))
}

/// Returns a sentinel that monitors a master. One that monitors nothing is part of the trouble.
fn monitoring_sentinel(probes: &[Visit]) -> Option<&Visit> {
    probes.iter().find(|probe| probe.is_sentinel() && probe.witness.fields.contains_key("master0"))
}

/// Puts all questions to the probed processes that reply, and to all that they name.
fn ask_deployment(
    probes: Vec<Visit>,
    asked: Asked<'_>,
    logins: &Logins,
    warn: &dyn Fn(Error),
) -> Result<Vec<Visit>, Error> {
    let (replying, silent): (Vec<Visit>, Vec<Visit>) =
        probes.into_iter().partition(|probe| probe.witness.has_replied());
    let leads = replying.into_iter().map(|probe| {
        let is_server = asked != Asked::ClusterNode && !probe.is_sentinel();
        Lead {
            address: probe.address,
            id: None,
            asked: if is_server { Asked::Server } else { asked },
        }
    });
    let given = ask_all(&Vec::from_iter(leads), logins);
    if let [only] = &given[..] {
        only.require_reply()?;
    }
    let mut replies = ask_named_processes(given, asked, logins, warn);
    for probe in silent {
        if replies.iter().all(|reply| reply.address != probe.address) {
            replies.push(probe);
        }
    }
    Ok(replies)
}

/// Asks the nodes that have keys how many they have in the slots that may be on the wrong node.
fn count_keys(replies: &mut [Visit], logins: &Logins) {
    let claims = SlotClaims::of(replies.iter().map(|reply| &reply.witness));
    let used: usize = replies.iter().map(|reply| reply.transcript.len()).sum();
    let most = MAX_COUNTS.min(MAX_TEXT_BYTES.saturating_sub(used) / BYTES_PER_COUNT);
    let mut jobs = Vec::new();
    for reply in replies {
        let slots = claims.to_count(&reply.witness);
        let keys = reply.witness.fields.pairs("db0").and_then(|db| db.count("keys"));
        if !slots.is_empty() && keys > Some(0) {
            jobs.push((reply, slots));
        }
    }
    if jobs.iter().map(|(_, slots)| usize::from(slots.len())).sum::<usize>() > most {
        return;
    }
    let logins = logins.of(Asked::ClusterNode);
    let counts = in_parallel(&jobs, |(reply, slots)| {
        visit::count_keys(&reply.address, &logins, slots).unwrap_or_default()
    });
    for ((reply, _), transcript) in jobs.into_iter().zip(counts) {
        reply.transcript += &transcript;
    }
}

fn script_hint(target: &str) -> Bilingual {
    text!(
        "`slotscope what-if --collect {}` prints a script that asks with redis-cli, \
         also with TLS or inside a pod",
        "`slotscope what-if --collect {}` 会输出一个脚本，它用 redis-cli 查询，\
         支持 TLS，也可以在 pod 中运行",
        shell_quote(target)
    )
}

/// Returns the name of the master to ask about, from a sentinel's INFO.
fn group_name(sentinel: &Address, info: &Fields, wanted: Option<&str>) -> Result<String, Error> {
    let mut names = Vec::new();
    let mut states = Vec::new();
    for line in info.numbered("master").into_values() {
        if let Some(name) = line.text("name") {
            names.push(name);
            states.push(format!("{name} ({})", line.text("status").unwrap_or("?")));
        }
    }
    let problem = match (wanted, &names[..]) {
        (Some(name), _) if names.contains(&name) => return Ok(name.into()),
        (None, [name]) => return Ok((*name).into()),
        (_, []) => {
            let help = text!(
                "ask another sentinel. If none has a master, run SENTINEL MONITOR on each",
                "请询问另一个哨兵。如果都没有主节点，请在每个哨兵上执行 SENTINEL MONITOR"
            );
            let error = error!("{sentinel} monitors no master", "{sentinel} 没有监控任何主节点");
            return Err(error.with_help(help));
        }
        (None, _) => error!("{sentinel} monitors several masters", "{sentinel} 监控着多个主节点"),
        (Some(name), _) => {
            error!("{sentinel} does not monitor `{name}`", "{sentinel} 没有监控 `{name}`")
        }
    };
    let help = text!(
        "choose one with --master NAME: {}",
        "请用 --master NAME 选择一个：{}",
        printable(&listed(&states))
    );
    Err(problem.with_help(help))
}

/// Adds the replies of the processes that these replies name, directly or indirectly.
fn ask_named_processes(
    mut replies: Vec<Visit>,
    asked: Asked<'_>,
    logins: &Logins,
    warn: &dyn Fn(Error),
) -> Vec<Visit> {
    let first = &replies[0];
    // The replies of a cluster's nodes are about equally long, and must fit into one text.
    let most = MAX_PROCESSES.min(MAX_TEXT_BYTES * 9 / 10 / first.transcript.len());
    let first_id = first.witness.table.as_ref().and_then(|t| t.myself()).map(|me| me.name);
    let mut addresses = BTreeSet::from_iter(replies.iter().map(|reply| reply.address.clone()));
    let mut followed = 0;
    while followed < replies.len() {
        let answered: BTreeSet<String> = replies.iter().flat_map(Visit::ids).collect();
        let mut leads = Vec::new();
        for reply in &replies[followed..] {
            // A node of another cluster may have taken over an address.
            let table = reply.witness.table.as_ref();
            if table.zip(first_id).is_none_or(|(table, id)| table.node(id).is_some()) {
                leads.extend(reply.named_processes(asked));
            }
        }
        followed = replies.len();
        leads.retain(|lead| lead.id.as_ref().is_none_or(|id| !answered.contains(id)));
        leads.retain(|lead| addresses.insert(lead.address.clone()));
        leads.truncate(most.saturating_sub(replies.len()));
        replies.extend(ask_all(&leads, logins));
    }
    if replies.len() < addresses.len() {
        warn(error!(
            "only {} of {} processes were asked, which is the limit",
            "受数量上限的限制，只询问了 {} 个进程（共 {} 个）",
            replies.len(),
            addresses.len()
        ));
    }
    replies
}

fn ask_all(leads: &[Lead<'_>], logins: &Logins) -> Vec<Visit> {
    in_parallel(leads, |Lead { address, asked, .. }| {
        let logins = logins.of(*asked);
        let mut visit = Visit::of(address, &logins, &questions(*asked));
        if *asked == Asked::Server && visit.witness.silence.is_none() {
            // What the transcript then lacks is reported as not checked.
            let _ = permissions::ask(address, &logins, &mut visit.transcript);
        }
        visit
    })
}

/// Asks many processes at the same time, and returns the results in order.
fn in_parallel<I: Sync, T: Send>(items: &[I], ask: impl Fn(&I) -> T + Sync) -> Vec<T> {
    let mut results: Vec<Option<T>> = items.iter().map(|_| None).collect();
    let waiting = Mutex::new(items.iter().zip(&mut results));
    let next = || waiting.lock().ok()?.next();
    let work = || {
        while let Some((item, result)) = next() {
            *result = Some(ask(item));
        }
    };
    std::thread::scope(|scope| {
        for _ in 1..items.len().min(MAX_PARALLEL) {
            if std::thread::Builder::new().spawn_scoped(scope, work).is_err() {
                break;
            }
        }
        work();
    });
    results.into_iter().flatten().collect()
}

#[cfg(test)]
mod tests {
    use std::io::{Read, Write};
    use std::net::TcpListener;

    use super::*;
    use crate::what_if::evidence::Evidence;
    use engine::resp::{Protocol, Value};

    /// Replies to the questions for a cluster node, on one connection.
    fn answer(listener: &TcpListener, table: &str) {
        let (mut stream, _) = listener.accept().unwrap();
        let replies = [table, "role:master", "cluster_state:ok"].map(Value::bulk);
        let settings = vec![Value::Array(Vec::new()); 6];
        for reply in replies.into_iter().chain(settings) {
            assert!(stream.read(&mut [0; 100]).unwrap() > 0);
            stream.write_all(&reply.to_bytes(Protocol::Resp2)).unwrap();
        }
    }

    #[test]
    fn tells_running_stopped_and_hanging_nodes_apart() {
        let mut listeners = Vec::from([(); 4].map(|()| TcpListener::bind("127.0.0.1:0").unwrap()));
        let places: Vec<_> = listeners.iter().map(|l| l.local_addr().unwrap()).collect();
        listeners.pop();
        let table = |nodes: &[usize]| {
            let row = |&n: &usize| {
                let flags = if n == nodes[0] { "myself,master" } else { "master" };
                format!("{n:040} {}@1 {flags} - 0 0 0 connected\n", places[n])
            };
            nodes.iter().map(row).collect::<String>()
        };
        let replies = std::thread::scope(|scope| {
            // Only the second node knows the last two.
            scope.spawn(|| answer(&listeners[0], &table(&[0, 1])));
            scope.spawn(|| answer(&listeners[1], &table(&[1, 0, 2, 3])));
            let address = Address::parse(&places[0].to_string()).unwrap();
            let first = Visit::of(&address, &[], &questions(Asked::ClusterNode));
            ask_named_processes(
                vec![first],
                Asked::ClusterNode,
                &Logins { server: None, sentinel: None },
                &|warning| panic!("{warning}"),
            )
        });
        let transcript: String = replies.into_iter().map(|reply| reply.transcript).collect();
        let witnesses = Evidence::read("", &transcript).unwrap().witnesses;
        let silences: Vec<_> = witnesses.into_iter().map(|witness| witness.silence).collect();
        assert_eq!(silences, [None, None, Some(Silence::Hung), Some(Silence::Refused)]);
    }

    #[test]
    fn does_not_follow_the_loopback_address_of_another_host() {
        let text =
            "a 10.0.0.2:1@2 master - 0 0 0 connected\nb 127.0.0.1:1@2 master - 0 0 0 connected";
        let witness = Evidence::read("", text).unwrap().witnesses.remove(0);
        let address = Address::parse("10.0.0.1:1").unwrap();
        let reply = Visit { address, transcript: String::new(), failure: None, witness };
        let leads = reply.named_processes(Asked::ClusterNode);
        assert_eq!(
            leads.iter().map(|lead| lead.address.to_string()).collect::<Vec<_>>(),
            ["10.0.0.2:1"]
        );
    }
}
