//! Remaps a deployment's addresses to 127.0.0.1.

use engine::world::plan::Step;
use std::{collections::BTreeSet, ops::RangeInclusive, path::Path, sync::Arc};

use super::login::Login;
use super::proxy;
use engine::base::{Address, Dur, tr};
use engine::params::{Config, ReplicaOf, SentinelConf};
use engine::redis::{Addr, tools::clients::ClientSpec};
use engine::world::conf_file::Site;
use engine::world::net::NetModel;
use engine::world::plan::{Action, ClockSpec, NodeSpec, Plan};
use scenario::{absolute, overridden_settings, step_text};

/// Maximum number of nodes. Each is a process on this machine.
pub const MAX_PROCESSES: usize = 60;
/// The unprivileged ports that leave room for a bus port.
const USABLE_PORTS: RangeInclusive<u16> = 1024..=55_535;

/// Returns the nodes' own ports if they are all different, at least 1024, and leave room for the
/// bus ports. Otherwise, returns consecutive ports.
pub fn own_ports(plan: &Plan) -> Vec<u16> {
    let own: Vec<u16> = plan.nodes.iter().map(|n| n.conf.port).collect();
    let mut sorted = own.clone();
    sorted.sort();
    sorted.dedup();
    if sorted.len() == own.len() && own.iter().all(|port| USABLE_PORTS.contains(port)) {
        return own;
    }
    let has_room = usize::from(own[0]) + own.len() <= usize::from(*USABLE_PORTS.end());
    let first = if USABLE_PORTS.contains(&own[0]) && has_room { own[0] } else { 7000 };
    (first..).take(own.len()).collect()
}

/// Returns a copy of the plan with node `i` at 127.0.0.1:`ports[i]`, loopback latency and no
/// clients.
pub fn placed(plan: &Plan, ports: &[u16]) -> Plan {
    Plan { clients: Vec::new(), ..placed_with_writers(plan, ports) }
}

/// Like [`placed`], but keeps the clients that write to one node.
pub(crate) fn placed_with_writers(plan: &Plan, ports: &[u16]) -> Plan {
    let moves = Moves::new(plan, ports);
    let mut plan = plan.clone();
    for (node, &port) in plan.nodes.iter_mut().zip(ports) {
        node.ip = Address::LOCALHOST;
        node.conf = Arc::new(moves.apply_to_conf(&node.conf, port));
        node.sentinel = node.sentinel.as_ref().map(|conf| Arc::new(moves.apply_to_sentinel(conf)));
    }
    for step in &mut plan.steps {
        if let Action::Command { words, .. } | Action::RedisCli { words, .. } = &mut step.action {
            *words = moves.apply_to_words(words);
        }
    }
    plan.clients.retain_mut(|client| {
        let ClientSpec::Writer { node, .. } = &mut client.spec else { return false };
        client.ip = Address::LOCALHOST;
        let Some(to) = moves.new_address(*node) else { return false };
        *node = to;
        true
    });
    plan.network = NetModel::LOOPBACK;
    if plan.nodes.iter().any(|n| n.conf.cluster_enabled) {
        // The real nodes keep their files on an in-memory file system.
        plan.host.machine.replace_file = Dur::ZERO;
    }
    plan
}

/// Lists everything in a plan that doesn't work with real processes on loopback.
pub fn obstacles(plan: &Plan) -> Vec<String> {
    let mut obstacles = Vec::new();
    let nodes = plan.nodes.len();
    if nodes > MAX_PROCESSES {
        obstacles.push(tr!(
            "the scenario has {nodes} nodes, but at most {MAX_PROCESSES} processes can be run",
            "场景有 {nodes} 个节点，但最多只能运行 {MAX_PROCESSES} 个进程"
        ));
    }
    if proxy::is_needed(plan) && nodes > proxy::MAX_NODES {
        obstacles.push(tr!(
            "the scenario has {nodes} nodes, but slow and cut links work with at most {}",
            "场景有 {nodes} 个节点，但链路延迟和中断最多只支持 {} 个",
            proxy::MAX_NODES
        ));
    }
    obstacles.extend(plan.nodes.iter().flat_map(node_obstacles));
    if !plan.nodes.iter().all(|node| Login::of(node).is_some_and(|login| login.is_anonymous())) {
        obstacles.push(tr!(
            "servers with `requirepass` or a restricted default user need the simulated clock: add \
             --virtual",
            "设置了 `requirepass` 或限制了默认用户的服务器需要模拟的时钟：请加上 --virtual"
        ));
    }
    if plan.has_routines() || plan.declared.bytes > 0 {
        obstacles.push(tr!(
            "roles, `for`, `times`, rolling restarts and declared data need the simulated clock",
            "角色、`for`、`times`、滚动重启和声明的数据都需要模拟的时钟"
        ));
    }
    for step @ Step { trigger, .. } in plan.steps.iter() {
        if !is_possible(&step.action) || trigger.is_some() {
            let action = step_text(plan, &step.action, trigger.as_ref());
            let at = step.at;
            obstacles.push(tr!(
                "at {at}: `{action}` cannot be done to processes on loopback",
                "{at} 时：无法对回环接口上的进程执行 `{action}`"
            ));
        }
    }
    obstacles
}

fn node_obstacles(spec: &NodeSpec) -> Vec<String> {
    let NodeSpec { name: node, clock, disk, conf, .. } = spec;
    let mut obstacles = Vec::new();
    if *clock != ClockSpec::default() {
        obstacles.push(tr!("{node} has a wrong clock", "{node} 的时钟不准"));
    }
    if disk.rdb.is_some()
        || disk.aof.is_some()
        || disk.conf.is_some()
        || disk.sentinel_conf.is_some()
    {
        obstacles.push(tr!("{node} starts with data on its disk", "{node} 启动时磁盘上已有数据"));
    }
    for (directive, _) in conf.changed().iter().filter(|(name, _)| name.contains("announce-")) {
        obstacles.push(tr!(
            "{node} sets {directive}, but on loopback, every address is 127.0.0.1",
            "{node} 设置了 {directive}，但在回环接口上所有地址都是 127.0.0.1"
        ));
    }
    obstacles
}

/// Returns whether signals, the proxy or redis-cli can perform an action.
fn is_possible(action: &Action) -> bool {
    match action {
        Action::Kill { .. }
        | Action::Start { .. }
        | Action::Restart { .. }
        | Action::Terminate { .. }
        | Action::Pause { .. }
        | Action::Resume { .. }
        | Action::Cut { .. }
        | Action::Heal { .. }
        | Action::Slow { .. }
        | Action::Command { .. }
        | Action::Say { .. } => true,
        // Only the addresses of `--cluster` are changed to those of the real processes.
        Action::RedisCli { words, answers } => {
            answers.is_empty() && engine::redis::tools::cli::has_subcommand(words)
        }
        _ => false,
    }
}

/// Lists the parts of a plan that are left out in both the real and the simulated runs.
pub fn left_out(plan: &Plan) -> Vec<String> {
    let mut out = Vec::new();
    if !plan.clients.is_empty() {
        let names: Vec<&str> = plan.clients.iter().map(|c| c.name.as_str()).collect();
        out.push(tr!("the clients {}", "客户端 {}", names.join(", ")));
    }
    if plan.network != NetModel::LOOPBACK {
        out.push(tr!(
            "the scenario's network, since the servers run on loopback",
            "场景中的网络设置，因为服务器都在回环接口上运行"
        ));
    }
    if plan.nodes.iter().map(|node| node.conf.port).ne(own_ports(plan)) {
        out.push(tr!("the nodes' own ports", "各节点原来的端口"));
    }
    if let Some(names) = overridden_settings(plan, Site::Folder) {
        out.push(tr!("the scenario's {names}", "场景中的 {names}"));
    }
    let mut files = BTreeSet::new();
    for node in &plan.nodes {
        for line in node.conf_text(Site::Folder).lines() {
            let Some((name, path)) = line.split_once(' ') else { continue };
            let path = path.trim_matches('"');
            let is_input = name == "aclfile" || name.starts_with("tls-") && name.ends_with("-file");
            if is_input && !path.is_empty() && Path::new(path).is_relative() {
                files.insert(format!("`{line}`"));
            }
        }
    }
    for line in files {
        out.push(tr!(
            "the file of {line}, which a server needs in its folder",
            "{line} 所指的文件，服务器的目录中必须有它"
        ));
    }
    out
}

/// Returns whether a step only shows text to the user.
pub fn is_talk(action: &Action) -> bool {
    matches!(action, Action::Say { .. })
}

/// The old and the new address of each node.
struct Moves(Vec<(Addr, Addr)>);

impl Moves {
    fn new(plan: &Plan, ports: &[u16]) -> Moves {
        let new = ports.iter().map(|&port| Addr { ip: Address::LOCALHOST, port });
        Moves(plan.nodes.iter().map(NodeSpec::addr).zip(new).collect())
    }

    fn new_address(&self, old: Addr) -> Option<Addr> {
        self.0.iter().find(|(from, _)| *from == old).map(|&(_, to)| to)
    }

    /// Returns the new address, if `host` and `port` are those of a node.
    fn lookup(&self, host: &str, port: u16) -> Option<Addr> {
        self.new_address(Addr { ip: Address::parse_ip(host)?, port })
    }

    fn apply_to_address(&self, host: &mut String, port: &mut u16) {
        if let Some(to) = self.lookup(host, *port) {
            *host = to.ip.to_string();
            *port = to.port;
        }
    }

    fn apply_to_conf(&self, conf: &Config, port: u16) -> Config {
        let mut conf = conf.clone();
        conf.port = port;
        conf.cluster_port = 0;
        conf.resolve_modules(absolute);
        if let Some(ReplicaOf { host, port }) = &mut conf.replicaof {
            self.apply_to_address(host, port);
        }
        conf
    }

    fn apply_to_sentinel(&self, conf: &SentinelConf) -> SentinelConf {
        let mut conf = conf.clone();
        for monitor in &mut conf.masters {
            self.apply_to_address(&mut monitor.host, &mut monitor.port);
            for (host, port) in &mut monitor.replicas {
                self.apply_to_address(host, port);
            }
            for (host, port, _) in &mut monitor.sentinels {
                self.apply_to_address(host, port);
            }
        }
        conf
    }

    /// Rewrites the node addresses in a command's arguments. An address is either one argument
    /// (`IP:PORT`) or two (`IP PORT`).
    fn apply_to_words(&self, words: &[String]) -> Vec<String> {
        let lookup = |host: &str, port: &str| self.lookup(host, port.parse().ok()?);
        let mut out = words.to_vec();
        for i in 0..out.len() {
            if let Some((host, port)) = out[i].split_once(':')
                && let Some(to) = lookup(host, port)
            {
                out[i] = format!("{}:{}", to.ip, to.port);
            } else if let Some(port) = words.get(i + 1)
                && let Some(to) = lookup(&words[i], port)
            {
                out[i] = to.ip.to_string();
                out[i + 1] = to.port.to_string();
            }
        }
        out
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn plan(text: &str) -> Plan {
        let s = scenario::parse("test", text, std::path::Path::new("")).expect("a scenario");
        (*s.plan).clone()
    }

    const SENTINELS: &str = r#"
        title = "t"
        [replication]
        replicas = 1
        base-port = 6379
        ips = "10.0.0.N"
        [sentinel]
        sentinels = 3
        ips = "10.0.1.N"
    "#;

    #[test]
    fn addresses_follow_their_nodes() {
        let step = r#"
            [[step]]
            at = "1s"
            do.command = { node = "n2", run = "REPLICAOF 10.0.0.1 6379" }
        "#;
        let text = format!("{SENTINELS}{step}");
        let plan = plan(&text);
        let ports = own_ports(&plan);
        assert_eq!(ports, [6379, 6380, 6381, 6382, 6383]);
        let there = placed(&plan, &[21_000, 21_001, 21_002, 21_003, 21_004]);
        let master = there.nodes[1].conf.replicaof.clone().expect("a replica");
        assert_eq!((master.host.as_str(), master.port), ("127.0.0.1", 21_000));
        let watched = &there.nodes[2].sentinel.as_ref().expect("a sentinel").masters[0];
        assert_eq!((watched.host.as_str(), watched.port), ("127.0.0.1", 21_000));
        let Action::Command { words, .. } = &there.steps[0].action else {
            panic!("{:?}", there.steps)
        };
        assert_eq!(words.join(" "), "REPLICAOF 127.0.0.1 21000");
    }

    #[test]
    fn errors_show_the_time_of_a_step() {
        let step = r#"
            [[step]]
            at = "3s"
            do.power-loss = "n1"
        "#;
        let text = format!("{SENTINELS}{step}");
        let wrong = obstacles(&plan(&text));
        assert_eq!(wrong, ["at 3s: `power-loss = \"n1\"` cannot be done to processes on loopback"]);
    }
}
