//! Writes the deployment: nodes with their settings and locations, sentinels and the network.

use std::{net::Ipv4Addr, sync::Arc};

use super::{list, put, put_if, put_some, quoted, signed, table, time};
use crate::base::{Address, Dur, Error, Quantiles, error};
use crate::params::{
    Config, DIRECTIVES, Declared, MonitorConf, ReplicaOf, SENTINEL_PORT, SentinelConf, Source,
    directive,
};
use crate::redis::access::{RENAME_COMMAND, USER};
use crate::redis::{Addr, machine::Machine, rules as versions};
use crate::resp::quote_if_needed;
use crate::world::net::NetModel;
use crate::world::plan::{Formation, NodeLayout, NodeSpec, Place, Plan, Start};

/// The settings that a node inherits. Only overrides need to be written.
struct Inherited {
    conf: Config,
    rules: Arc<versions::Rules>,
    ip: Address,
    place: Place,
    /// The number of `user` and `rename-command` lines.
    access_lines: usize,
}

impl Inherited {
    /// For a node of the `group` that one table, such as `[cluster]`, creates.
    fn from_table(group: &[&NodeSpec], node: &NodeSpec, conf: Config) -> Inherited {
        Inherited {
            conf,
            rules: group[0].rules.clone(),
            ip: node.address(),
            place: inherited_place(group, node),
            access_lines: 0,
        }
    }

    /// For an extra or late node, which begins as a copy of another.
    fn from_node(model: &NodeSpec) -> Inherited {
        Inherited {
            conf: Config::clone(&model.conf),
            rules: model.rules.clone(),
            ip: Address::UNSPECIFIED,
            place: Place::default(),
            access_lines: model.access.lines.len(),
        }
    }
}

pub(super) fn write(out: &mut String, plan: &Plan) -> Result<(), Error> {
    let (sentinels, data): (Vec<&NodeSpec>, Vec<&NodeSpec>) =
        plan.known_nodes().partition(|n| n.sentinel.is_some());
    let (deployed, extra): (Vec<&NodeSpec>, Vec<&NodeSpec>) =
        data.iter().partition(|n| n.start.is_by_itself());
    let Some(first) = deployed.first() else {
        return Err(error!(
            "cannot be written: the deployment has no nodes",
            "无法写成场景文件：部署中没有节点"
        ));
    };
    let standalone = !first.conf.cluster_enabled;
    let common = common_directives(&deployed);
    let head = DeploymentTable { plan, deployed: &deployed, common: &common };
    if standalone {
        head.replication(out)
    } else {
        head.cluster(out)?
    }
    let watched = write_sentinels(out, plan, &sentinels, first)?;
    declared_data(out, &plan.host.machine, plan.declared());
    network(out, &plan.network);
    head.node_tables(out);
    let mut last_port = deployed.iter().map(|spec| spec.conf.port).max().unwrap_or_default();
    for spec in extra {
        let mut base = Inherited::from_node(first);
        base.conf.port = last_port.wrapping_add(1);
        node(out, spec, &base, "extra = true\n".into());
        last_port = last_port.max(spec.conf.port);
    }
    sentinel_tables(out, &sentinels, &watched);
    for spec in plan.nodes.iter().filter(|spec| spec.conf.is_late) {
        let mut base =
            Inherited::from_node(if spec.sentinel.is_some() { sentinels[0] } else { first });
        base.conf.replicaof = None;
        node(out, spec, &base, format!("late = true\n{}", conf_lines(spec, &watched)));
    }
    Ok(())
}

fn sentinel_tables(out: &mut String, sentinels: &[&NodeSpec], inherited: &SentinelConf) {
    for (i, spec) in sentinels.iter().enumerate() {
        let mut conf = Config::default();
        let neighbours = sentinels[..i].iter().filter(|other| other.ip == spec.ip).count();
        conf.port = sentinels[0].conf.port.saturating_add(neighbours as u16);
        node(out, spec, &Inherited::from_table(sentinels, spec, conf), conf_lines(spec, inherited));
    }
}

/// Returns the line with `conf-lines`, if the node is a sentinel that needs one.
fn conf_lines(node: &NodeSpec, inherited: &SentinelConf) -> String {
    let lines = node.sentinel.as_ref().map_or(Vec::new(), |own| own.amendments(inherited));
    let mut text = String::new();
    put_if(&mut text, !lines.is_empty(), "conf-lines", list(&lines));
    text
}

/// The directives that specify a sentinel's file locations.
const FILE_DIRECTIVES: [&str; 3] = ["dir", "logfile", "pidfile"];

/// Returns whether a directive of a node is written. A sentinel's file locations and its settings
/// without effect are not.
fn is_written(node: &NodeSpec, name: &str) -> bool {
    let acts = directive(name).is_some_and(|d| d.is_modelled()) && !FILE_DIRECTIVES.contains(&name);
    node.sentinel.is_none() || acts
}

/// Returns whether two nodes have the same settings, as far as they are written.
pub(super) fn same_conf(a: &NodeSpec, b: &NodeSpec) -> bool {
    let all = |n: &NodeSpec| {
        let mut all = [n.conf.changed(), n.conf.of_versions(), access_settings(n, 0)].concat();
        all.retain(|(name, _)| is_written(n, name) || [USER, RENAME_COMMAND].contains(name));
        all
    };
    all(a) == all(b)
}

/// Returns a node's `user` and `rename-command` lines as values for `config`, without the first
/// `inherited` ones.
fn access_settings(node: &NodeSpec, inherited: usize) -> Vec<(&'static str, String)> {
    let mut settings = Vec::new();
    for name in [RENAME_COMMAND, USER] {
        let mut lines = Vec::new();
        for line in node.access.lines.iter().skip(inherited).filter(|line| line[0] == name) {
            let words: Vec<_> = line[1..].iter().map(|word| quote_if_needed(word)).collect();
            lines.push(words.join(" "));
        }
        if !lines.is_empty() {
            settings.push((name, lines.join("\n")));
        }
    }
    settings
}

/// Returns the line of a `[[node]]` table that sets the node's slots or its master.
fn role(own: &NodeLayout, nodes: &[&NodeSpec]) -> String {
    let mut line = String::new();
    match own.master.and_then(|master| nodes.get(master as usize)) {
        Some(master) => put(&mut line, "replica-of", quoted(&master.name)),
        None => put(&mut line, "slots", quoted(&own.slots.to_string())),
    }
    line
}

/// The data needed to write the `[cluster]` or `[replication]` table.
struct DeploymentTable<'a> {
    plan: &'a Plan,
    deployed: &'a [&'a NodeSpec],
    common: &'a [(&'static str, String)],
}

impl DeploymentTable<'_> {
    fn cluster(&self, out: &mut String) -> Result<(), Error> {
        let count = self.deployed.len();
        let existing = if self.plan.starts_settled() { "settled" } else { "nodes.conf" };
        let (masters, replicas, form) = match self.plan.formation {
            Formation::RedisCli { replicas } => {
                (count / (replicas as usize + 1), replicas as usize, "redis-cli")
            }
            Formation::NodesConf { masters } => {
                (masters as usize, (count / (masters as usize).max(1)).saturating_sub(1), existing)
            }
            Formation::None => (count, 0, "none"),
            Formation::Seats(_) => (count, 0, existing),
            Formation::Replicas | Formation::Sentinel => {
                return Err(error!(
                    "cannot be written: cluster nodes are set up with REPLICAOF",
                    "无法写成场景文件：集群节点是用 REPLICAOF 组建的"
                ));
            }
        };
        out.push_str("\n[cluster]\n");
        if matches!(self.plan.formation, Formation::Seats(_)) {
            put(out, "nodes", count);
        } else {
            put(out, "masters", masters);
            put(out, "replicas-per-master", replicas);
        }
        put(out, "form", quoted(form));
        put_if(
            out,
            self.plan.formations != self.plan.usual_formations(),
            "formations",
            self.plan.formations,
        );
        self.nodes(out);
        Ok(())
    }

    fn replication(&self, out: &mut String) {
        out.push_str("\n[replication]\n");
        put(out, "replicas", self.deployed.len() - 1);
        put_if(out, self.is_chain(), "chain", true);
        put_if(out, self.plan.formation == Formation::None, "form", quoted("none"));
        self.nodes(out);
    }

    /// Returns whether the nodes form a replication chain: two or more replicas, each replicating
    /// the node before it.
    fn is_chain(&self) -> bool {
        let mut pairs = self.deployed.windows(2);
        self.deployed.len() > 2 && pairs.all(|pair| master_address(pair[1]) == Some(pair[0].addr()))
    }

    /// Writes the keys that `[cluster]` and `[replication]` share.
    fn nodes(&self, out: &mut String) {
        let first = self.deployed[0];
        put(out, "base-port", first.conf.port);
        places(out, self.deployed);
        put_if(out, first.start == Start::At(Dur::ZERO), "start", quoted("together"));
        put_if(out, !self.common.is_empty(), "config", settings(self.common));
        rules(out, &first.rules, &versions::Rules::default());
    }

    fn node_tables(&self, out: &mut String) {
        for (i, spec) in self.deployed.iter().enumerate() {
            let base = Inherited::from_table(self.deployed, spec, self.inherited_config(i));
            let role = match &self.plan.formation {
                Formation::Seats(layout) => layout.get(i).map(|own| role(own, self.deployed)),
                _ => None,
            };
            node(out, spec, &base, role.unwrap_or_default());
        }
    }

    /// Returns the settings that the node with index `i` inherits from the deployment's table.
    fn inherited_config(&self, i: usize) -> Config {
        let mut conf = Config::default();
        conf.port = self.deployed[0].conf.port.saturating_add(i as u16);
        conf.cluster_enabled = self.deployed[0].conf.cluster_enabled;
        for (name, value) in self.common {
            let _ = conf.set(name, &[value], Source::File);
        }
        if !conf.cluster_enabled && i > 0 && self.plan.formation != Formation::None {
            let master = if self.is_chain() { i - 1 } else { 0 };
            let host = self.deployed[master].address().to_string();
            let port = self.deployed[0].conf.port.saturating_add(master as u16);
            conf.replicaof = Some(ReplicaOf { host, port });
        }
        conf
    }
}

fn master_address(node: &NodeSpec) -> Option<Addr> {
    let of = node.conf.replicaof.as_ref()?;
    Some(Addr { ip: Address::parse_ip(&of.host)?, port: of.port })
}

/// Returns the directives that all nodes set to the same value, except `port`, `cluster-enabled`
/// and `replicaof`.
fn common_directives(nodes: &[&NodeSpec]) -> Vec<(&'static str, String)> {
    let own = ["port", "cluster-enabled", "replicaof"];
    let mut all = nodes.first().map_or_else(Vec::new, |n| n.conf.changed());
    all.retain(|(name, value)| {
        !own.contains(name) && nodes.iter().all(|n| n.conf.value(name).as_ref() == Some(value))
    });
    let mut of_versions = nodes.first().map_or_else(Vec::new, |n| n.conf.of_versions());
    of_versions.retain(|pair| nodes.iter().all(|n| n.conf.of_versions().contains(pair)));
    all.extend(of_versions);
    all
}

fn settings(all: &[(&str, String)]) -> String {
    let one = |(name, value): &(&str, String)| {
        let name = if name.contains('.') { quoted(name) } else { name.to_string() };
        let number = value.parse::<i64>().is_ok_and(|n| n.to_string() == *value);
        format!("{name} = {}", if number { value.clone() } else { quoted(value) })
    };
    format!("{{ {} }}", all.iter().map(one).collect::<Vec<_>>().join(", "))
}

/// Writes the version and any rule overrides that differ from the inherited rules in `given`.
fn rules(out: &mut String, own: &versions::Rules, given: &versions::Rules) {
    put_if(out, own.version != given.version, "version", quoted(&own.version.name()));
    let given = given.in_version(own.version);
    let differ = versions::all().filter(|rule| own.value(rule) != given.value(rule));
    let differ: Vec<String> =
        differ.map(|rule| format!("{} = {}", quoted(rule.key), quoted(&own.value(rule)))).collect();
    put_if(out, !differ.is_empty(), "rules", format!("{{ {} }}", differ.join(", ")));
}

/// Formats the addresses of the nodes. Uses a single address or a pattern such as `10.0.0.N` if
/// possible, otherwise a list.
fn addresses(nodes: &[&NodeSpec]) -> String {
    let first = nodes[0].address();
    if nodes.iter().all(|n| n.address() == first) {
        return quoted(&first.to_string());
    }
    if let Address::V4(first) = first {
        let [a, b, c, _] = first.octets();
        let start = Address::V4(Ipv4Addr::new(a, b, c, 0));
        let nth = |i: usize| start.after((256 * (i / 250) + i % 250 + 1) as u32);
        if nodes.iter().enumerate().all(|(i, n)| n.address() == nth(i)) {
            return quoted(&format!("{a}.{b}.{c}.N"));
        }
    }
    list(&nodes.iter().map(|n| n.address().to_string()).collect::<Vec<_>>())
}

/// Selects the host, the rack or the zone.
type PlacePart = fn(&Place) -> &Option<String>;

/// Returns the host, rack or zone of every node, or `None` if any node lacks one.
fn place_of_each(nodes: &[&NodeSpec], part: PlacePart) -> Option<Vec<String>> {
    nodes.iter().map(|n| part(&n.place).clone()).collect()
}

/// Returns the parts of a node's location that it inherits from the deployment's table.
fn inherited_place(nodes: &[&NodeSpec], node: &NodeSpec) -> Place {
    let given =
        |part: PlacePart| place_of_each(nodes, part).and_then(|_| part(&node.place).clone());
    Place { host: given(|p| &p.host), rack: given(|p| &p.rack), zone: given(|p| &p.zone) }
}

/// Writes `ips` if needed, and whichever of `hosts`, `racks` and `zones` is set on every node.
fn places(out: &mut String, nodes: &[&NodeSpec]) {
    put_if(out, nodes.iter().any(|n| n.address() != Address::LOCALHOST), "ips", addresses(nodes));
    let of: [(&str, PlacePart); 3] =
        [("hosts", |p| &p.host), ("racks", |p| &p.rack), ("zones", |p| &p.zone)];
    for (key, part) in of {
        if let Some(mut all) = place_of_each(nodes, part) {
            // If the list repeats a pattern, write the pattern only once.
            let period = (1..all.len()).find(|&k| (0..all.len()).all(|i| all[i] == all[i % k]));
            all.truncate(period.unwrap_or(all.len()));
            put(out, key, list(&all));
        }
    }
}

/// Returns the directives in which a node differs from what it inherits.
fn own_settings<'a>(node: &'a NodeSpec, base: &Inherited) -> Vec<(&'a str, String)> {
    let mut own: Vec<(&str, String)> = Vec::new();
    for directive in DIRECTIVES.iter() {
        if let Some(value) = node.conf.value(directive.name)
            && base.conf.value(directive.name).as_ref() != Some(&value)
        {
            own.push((directive.name, value));
        }
    }
    // Some directives count as set even if they have their default value.
    let given = [base.conf.changed(), base.conf.of_versions()].concat();
    for pair in [node.conf.changed(), node.conf.of_versions()].concat() {
        if !given.contains(&pair) && !own.contains(&pair) {
            own.push(pair);
        }
    }
    own.retain(|(name, _)| is_written(node, name));
    for (name, value) in &mut own {
        if *name == "replicaof" && value.is_empty() {
            *value = "no one".into();
        }
    }
    for (name, value) in node.settings_beyond_the_model() {
        if own.iter().all(|(other, _)| *other != name) {
            own.push((name, value));
        }
    }
    own.extend(access_settings(node, base.access_lines));
    // Protected mode only takes effect if the scenario sets it explicitly.
    if node.access.protected && node.conf.protected_mode {
        own.push(("protected-mode", "yes".into()));
    }
    own
}

/// Writes a `[[node]]` table if the node differs from `base` or if there is a `text` for it.
fn node(out: &mut String, node: &NodeSpec, base: &Inherited, mut text: String) {
    let own = own_settings(node, base);
    put_if(&mut text, node.address() != base.ip, "ip", quoted(&node.address().to_string()));
    put_if(&mut text, !own.is_empty(), "config", settings(&own));
    rules(&mut text, &node.rules, &base.rules);
    for (key, mine, given) in [
        ("host", &node.place.host, &base.place.host),
        ("rack", &node.place.rack, &base.place.rack),
        ("zone", &node.place.zone, &base.place.zone),
    ] {
        put_if(&mut text, mine != given, key, quoted(mine.as_deref().unwrap_or_default()));
    }
    let clock = node.clock;
    if clock.offset_us != 0 || clock.drift_ppm != 0 {
        let offset = quoted(&signed(clock.offset_us));
        let drift = clock.drift_ppm.to_string();
        put(&mut text, "clock", table(&[("offset", Some(offset)), ("drift-ppm", Some(drift))]));
    }
    if !text.is_empty() {
        *out += &format!("\n[[node]]\nname = {}\n{text}", quoted(&node.name));
    }
}

/// Writes `[sentinel]` if there are sentinels, and returns the configuration that they inherit from
/// it. `n1` is the first server.
fn write_sentinels(
    out: &mut String,
    plan: &Plan,
    all: &[&NodeSpec],
    n1: &NodeSpec,
) -> Result<SentinelConf, Error> {
    let Some(first) = all.first() else { return Ok(SentinelConf::default()) };
    let Some(monitor) = first.sentinel.as_ref().and_then(|conf| conf.masters.first()) else {
        return Err(error!(
            "cannot be written: {} monitors no master",
            "无法写成场景文件：{} 没有监控任何主节点", first.name
        ));
    };
    out.push_str("\n[sentinel]\n");
    put(out, "sentinels", all.len());
    put(out, "master", quoted(&monitor.name));
    put(out, "quorum", monitor.quorum);
    put(out, "down-after-milliseconds", monitor.down_after_ms);
    put(out, "failover-timeout", monitor.failover_timeout_ms);
    put(out, "parallel-syncs", monitor.parallel_syncs);
    put_if(out, first.conf.port != SENTINEL_PORT, "base-port", first.conf.port);
    put_if(out, plan.formation == Formation::Replicas, "form", quoted("replicas"));
    places(out, all);
    rules(out, &first.rules, &n1.rules);
    let master = MonitorConf {
        down_after_ms: monitor.down_after_ms,
        failover_timeout_ms: monitor.failover_timeout_ms,
        parallel_syncs: monitor.parallel_syncs,
        auth_pass: Some(n1.conf.requirepass.clone()).filter(|password| !password.is_empty()),
        ..MonitorConf::new(&monitor.name, n1.address().to_string(), n1.conf.port, monitor.quorum)
    };
    Ok(SentinelConf { masters: vec![master], ..SentinelConf::default() })
}

fn network(out: &mut String, model: &NetModel) {
    let preset =
        NetModel::PRESETS.into_iter().find(|p| p.preset == model.preset).unwrap_or(NetModel::LAN);
    out.push_str("\n[network]\n");
    put(out, "preset", quoted(preset.preset));
    put_if(out, model.latency != preset.latency, "latency", quantiles(model.latency));
    put_if(
        out,
        model.latency_zones != preset.latency_zones,
        "latency-zones",
        quantiles(model.latency_zones),
    );
    put_if(
        out,
        model.loss_ppm != preset.loss_ppm,
        "loss",
        quoted(&format!("{}ppm", model.loss_ppm)),
    );
    // With three decimal places, the value is exact to the byte.
    let exact = format!("{}.{:03}kB", model.bandwidth / 1000, model.bandwidth % 1000);
    let bandwidth = quoted(if model.bandwidth == 0 { "unlimited" } else { &exact });
    put_if(out, model.bandwidth != preset.bandwidth, "bandwidth", bandwidth);
    put_some(out, "lost-names", model.lost_names.map(time));
}

fn quantiles(q: Quantiles) -> String {
    if q == Quantiles::constant(q.p50()) {
        return time(q.p50());
    }
    let all =
        [("min", q.min()), ("p50", q.p50()), ("p90", q.p90()), ("p99", q.p99()), ("max", q.max())];
    table(&all.map(|(key, value)| (key, Some(time(value)))))
}

fn declared_data(out: &mut String, machine: &Machine, declared: Declared) {
    let usual = Machine { shortcuts: machine.shortcuts, ..Machine::default() };
    if *machine == usual && declared == Declared::NOTHING {
        return;
    }
    out.push_str("\n[data]\n");
    put(out, "size", declared.bytes);
    put_if(out, declared.keys > 0, "keys", declared.keys);
    put(out, "fork-per-gb", time(machine.fork_per_gb));
    put_some(out, "dump-rate", declared.dump_rate);
    put(out, "transfer-rate", machine.copy_rate);
    put_some(out, "load-rate", declared.load_rate);
}
