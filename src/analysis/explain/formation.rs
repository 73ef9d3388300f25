//! Explains why a deployment does not form.

use super::prospect::ProspectSearch;
use engine::base::{Address, Id, SimTime, tr};
use engine::redis::{Addr, repl::LinkState, server::Server, tools::cli::Admin};
use engine::redis::{sentinel::HELLO_CHANNEL, users::DEFAULT};
use engine::rerun::readiness::masters;
use engine::service::Service;
use engine::trace::text::{Topic, localized_headline};
use engine::trace::{Event, HostId, Names};
use engine::world::{FORMATION_LIMIT, World, probe::ready::Shortfall};
use support::{Order as _, counted};

struct SyncFailure<'a> {
    master: HostId,
    /// The world's own account of it, which is in English.
    trouble: String,
    error: &'a str,
    is_master_on_loopback: bool,
    has_wrong_password: bool,
}

/// Returns one sentence for each unmet condition that keeps the deployment from forming.
pub fn waits_for(w: &World) -> Vec<String> {
    let expected = Vec::from_iter(w.node_hosts().filter(|host| {
        let node = &w.plan.nodes[host.index()];
        node.sentinel.is_none() && node.start.is_by_itself()
    }));
    let mut out = Vec::new();
    out.extend(w.node_hosts().filter_map(|host| useless_announcement(w, host)));
    for &host in &expected {
        out.extend(unready_server(w, host));
    }
    // A missing connection is the cause of whatever else the sentinels lack.
    let mut shortfalls = Vec::from_iter(w.sentinel_shortfalls());
    shortfalls.order_by_key(|(_, lack)| !matches!(lack, Shortfall::Connection { .. }));
    out.extend(shortfalls.iter().map(|(host, lack)| describe_sentinel(w, *host, lack)));
    let running = expected.iter().filter_map(|&host| w.server(host));
    let members = running.filter(|server| server.bus.is_some()).count();
    for (host, server) in w.servers() {
        out.extend(unready_member(w, host, server, members));
    }
    for line in w.tools().filter_map(last_line_unless_successful) {
        out.push(tr!(
            "redis-cli has not made the cluster. It says: {line}",
            "redis-cli 没有建成集群，它的输出是：{line}"
        ));
    }
    out
}

/// Returns whether a deployment that has failed to form would still survive the death of n1.
pub fn forms_in_part(w: &World) -> bool {
    if w.is_real() || w.now() < SimTime::ZERO + FORMATION_LIMIT {
        return false;
    }
    let mut world = w.clone();
    world.begin_plan();
    if !masters(&Service::of(&world)).contains(&HostId(0)) {
        return false;
    }
    let prospect = ProspectSearch::of_first_master(world);
    prospect.is_some_and(|prospect| !prospect.readiness.is_fatal())
}

/// Says why the others cannot use the address that a node announces.
fn useless_announcement(w: &World, host: HostId) -> Option<String> {
    let node = &w.plan.nodes[host.index()];
    let name = &node.name;
    let (setting, address) = match &node.sentinel {
        Some(conf) => ("sentinel announce-ip", conf.announce_ip.as_ref()?),
        None if node.conf.cluster_enabled => {
            ("cluster-announce-ip", &node.conf.cluster_announce_ip)
        }
        None if node.conf.replicaof.is_some() => {
            ("replica-announce-ip", &node.conf.replica_announce_ip)
        }
        None => return None,
    };
    if is_own_loopback(w, host, Address::parse(address)) {
        return Some(tr!(
            "{name} announces {address} (`{setting}`), at which other machines reach only themselves",
            "{name} 通告的是 {address}（`{setting}`），其他机器用这个地址只能连到自己"
        ));
    }
    if address.is_empty() || Address::parse_ip(address).is_some() {
        return None;
    }
    let mut nodes = w.plan.nodes.iter();
    let sentinel =
        &nodes.find(|n| n.sentinel.as_ref().is_some_and(|it| !it.resolve_hostnames))?.name;
    Some(tr!(
        "{name} announces the host name {address} (`{setting}`), but {sentinel} lacks `sentinel \
         resolve-hostnames yes`",
        "{name} 通告的是主机名 {address}（`{setting}`），但 {sentinel} 没有设置 `sentinel \
         resolve-hostnames yes`"
    ))
}

/// Returns whether an address is a loopback one, although the node has a machine of its own.
fn is_own_loopback(w: &World, host: HostId, address: Address) -> bool {
    address.is_loopback() && !w.plan.nodes[host.index()].ip.is_loopback()
}

/// Says why a server is not ready.
fn unready_server(w: &World, host: HostId) -> Option<String> {
    let name = w.names.host(host);
    let Some(server) = w.server(host) else {
        return Some(tr!("{name} is not running", "{name} 没有运行"));
    };
    let address = server.repl.masterhost?;
    if server.repl.state == LinkState::Connected {
        return None;
    }
    let Some(master) = w.host_at(address) else {
        if is_own_loopback(w, host, address.ip) {
            return Some(tr!(
                "{name} follows {address}, which is the loopback address of its own machine",
                "{name} 跟随 {address}，但这是它自己所在机器的回环地址"
            ));
        }
        return Some(tr!(
            "{name} follows {address}, where no node listens: see its replicaof",
            "{name} 跟随 {address}，但那里没有节点在监听：请检查它的 replicaof"
        ));
    };
    let Some(trouble) = w.trouble_of(host) else {
        let is_about_link = |e: &&Event| e.host == host && Topic::of(&e.fact) == Topic::Replication;
        let last = w.trace.events.iter().rfind(is_about_link);
        let of = w.names.host(master);
        return Some(match last.map(|event| localized_headline(&event.fact, &w.names)) {
            Some(last) => {
                tr!("{name} is not in sync with {of}: {last}", "{name} 还没有与 {of} 同步：{last}")
            }
            None => tr!("{name} is not in sync with {of}", "{name} 还没有与 {of} 同步"),
        });
    };
    let password = &w.plan.nodes[master.index()].conf.requirepass;
    let failure = SyncFailure {
        master,
        trouble,
        error: server.repl.last_error.as_deref().unwrap_or_default(),
        is_master_on_loopback: w.closed_to(address, host).is_some(),
        has_wrong_password: !password.is_empty()
            && server.conf.masteruser.is_empty()
            && server.conf.masterauth != *password,
    };
    Some(failure.describe(w, name))
}

/// Returns why a node has not joined a cluster of this many nodes.
fn unready_member(w: &World, host: HostId, server: &Server, nodes: usize) -> Option<String> {
    let bus = server.bus.as_ref()?;
    let name = w.names.host(host);
    let first = HostId(0);
    if w.closed_to(w.plan.nodes[host.index()].addr(), first).is_some() {
        Some(only_on_loopback(w.names.host(first), name))
    } else if bus.nodes.len() < nodes {
        let known = bus.nodes.len();
        Some(tr!(
            "{name} knows {known} of {nodes} nodes of the cluster",
            "{name} 只知道集群 {nodes} 个节点中的 {known} 个"
        ))
    } else {
        (!bus.state_ok)
            .then(|| tr!("{name} says cluster_state:fail", "{name} 报告 cluster_state:fail"))
    }
}

fn last_line_unless_successful(tool: &Admin) -> Option<&str> {
    if tool.is_done() && tool.exit_code().is_none_or(|code| code == 0) {
        return None;
    }
    tool.output().iter().map(|line| line.trim()).rfind(|line| !line.is_empty())
}

impl SyncFailure<'_> {
    fn describe(&self, w: &World, name: &str) -> String {
        let SyncFailure { trouble, error, .. } = self;
        let of = w.names.host(self.master);
        if error.contains("DENIED") {
            return in_protected_mode(name, of);
        }
        let trouble = if self.is_master_on_loopback {
            tr!("{name} has {trouble}", "{name} 连不上 {of}：它只监听回环地址（`bind`）")
        } else {
            tr!("{name} has {trouble}", "{name} 无法与 {of} 同步：`{error}`")
        };
        if self.has_wrong_password {
            let trouble = trouble.trim_end_matches('.');
            tr!(
                "{trouble}; its masterauth is not the requirepass of {of}",
                "{trouble}；它的 masterauth 与 {of} 的 requirepass 不一致"
            )
        } else {
            trouble
        }
    }
}

/// Describes what a sentinel still needs before it is ready.
fn describe_sentinel(w: &World, host: HostId, lack: &Shortfall) -> String {
    let name = w.names.host(host);
    let called =
        |at: Addr| w.host_at(at).map_or_else(|| at.to_string(), |h| w.names.host(h).to_string());
    match lack {
        Shortfall::Process => tr!("{name} is not running", "{name} 没有运行"),
        Shortfall::Info(of) => {
            tr!("{name} has no INFO of {}", "{name} 还没有收到 {} 的 INFO", called(*of))
        }
        Shortfall::Connection { group, to } => {
            let server = called(*to);
            if w.closed_to(*to, host).is_some() {
                only_on_loopback(name, &server)
            } else if is_own_loopback(w, host, to.ip) {
                tr!(
                    "{name} looks for {group} at {to}, which is the loopback address of its own \
                     machine",
                    "{name} 在 {to} 上寻找 {group}，但这是它自己所在机器的回环地址"
                )
            } else if let Some(refusal) = refusal(w, host, group, *to) {
                refusal
            } else {
                tr!("{name} cannot reach {server}", "{name} 连不上 {server}")
            }
        }
        Shortfall::Sentinels { group, known, of } => {
            tr!(
                "{name} knows {known} of the {of} sentinels of {group}, itself included",
                "{name} 只知道 {group} 的 {of} 个哨兵中的 {known} 个（包括它自己）"
            )
        }
        Shortfall::Replicas { master, known, of } => {
            let known = counted(*known, "replica", "个从节点");
            let master = called(*master);
            tr!(
                "{name} knows {known} of {master}, which has {of}",
                "{name} 只知道 {master} 的 {known}，实际有 {of} 个"
            )
        }
        Shortfall::Agreement { group, with } => {
            tr!(
                "{name} and {} know different masters or replicas of {group}",
                "{name} 和 {} 所知的 {group} 的主节点或从节点不一致",
                w.names.host(*with)
            )
        }
    }
}

/// Says why a process does not let a sentinel in, or does not let it meet the other sentinels.
fn refusal(w: &World, host: HostId, group: &str, at: Addr) -> Option<String> {
    let name = w.names.host(host);
    let sentinel = w.sentinel(host)?;
    let group = &sentinel.groups[sentinel.group(group)?];
    let target = w.host_at(at)?;
    let other = w.names.host(target);
    let node = &w.plan.nodes[target.index()];
    let own = sentinel.current_config();
    let (conf, access, user, password, setting) = match w.server(target) {
        Some(server) => {
            let user = group.auth_user.as_deref();
            (&*server.conf, &server.sessions.access, user, group.auth_pass.as_deref(), "auth-pass")
        }
        None => {
            let peer = w.sentinel(target)?;
            let password = own.sentinel_pass.as_deref().unwrap_or(&sentinel.conf.requirepass);
            (
                &*peer.conf,
                &peer.access,
                own.sentinel_user.as_deref(),
                Some(password),
                "sentinel-pass",
            )
        }
    };
    if !access.is_authenticated(conf, node.ip, w.plan.nodes[host.index()].ip, true) {
        return Some(in_protected_mode(name, other));
    }
    let user = user.unwrap_or(DEFAULT);
    let login = [user.into(), password.unwrap_or_default().into()];
    let is_logged_in = access.auth_error(conf, &login).is_none();
    if !is_logged_in && !access.users.needs_no_password(conf) {
        return Some(tr!(
            "{name} cannot reach {other}, which wants another password (`sentinel {setting}`)",
            "{name} 连不上 {other}：密码不对（`sentinel {setting}`）"
        ));
    }
    let user = if is_logged_in { user } else { DEFAULT };
    let needed: [&[&str]; 2] = [&["ping"], &["subscribe", HELLO_CHANNEL]];
    let denied = needed.into_iter().find(|words| !access.allows(user, words))?.join(" ");
    Some(tr!(
        "{other} does not allow `{denied}` to {name}'s user `{user}`",
        "{other} 不允许 {name} 的用户 `{user}` 执行 `{denied}`"
    ))
}

fn in_protected_mode(client: &str, server: &str) -> String {
    tr!(
        "{client} cannot reach {server}, which is in protected mode and has no password \
         (`protected-mode`)",
        "{client} 连不上 {server}：它处于保护模式，且没有密码（`protected-mode`）"
    )
}

fn only_on_loopback(client: &str, server: &str) -> String {
    tr!(
        "{client} cannot reach {server}, which listens only on loopback (`bind`)",
        "{client} 连不上 {server}：它只监听回环地址（`bind`）"
    )
}
