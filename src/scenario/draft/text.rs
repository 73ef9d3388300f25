//! Writes a draft as TOML with comments.

use super::toml::Toml;
use super::{Directives, Draft, NODE_TIMEOUT, Sentinels};
use crate::DEFAULT_MASTER_NAME;
use crate::write::{directive_value, quoted, time};
use engine::base::{Dur, tr};
use engine::params::SentinelConf;
use engine::redis::rules::Version;
use support::abbreviated_names;

const FAULT_AT: Dur = Dur::secs(5);
/// The shortest time between the fault and the last step.
const MIN_TIME_AFTER_FAULT: Dur = Dur::secs(30);

pub(super) fn write(draft: &Draft) -> String {
    let mut out = Toml::default();
    let mut sections = draft.remarks.sections();
    if !draft.remarks.warnings().is_empty() {
        sections.insert(0, (tr!("Warnings", "警告"), draft.remarks.warnings()));
    }
    for (heading, remarks) in sections {
        out.comment(&tr!("{heading}:", "{heading}："));
        for remark in remarks {
            out.wrapped_comment("- ", remark);
        }
        out.line("");
    }
    let title = match draft.restart_delay() {
        Some(_) => tr!("The master n1 is killed and restarted", "主节点 n1 被杀死后重启"),
        None => tr!("The master n1 is killed", "主节点 n1 被杀死"),
    };
    out.key("title", quoted(&title), None);
    match draft.masters {
        Some(masters) => cluster(&mut out, draft, masters),
        None => replication(&mut out, draft),
    }
    if let Some(sentinels) = &draft.sentinels {
        sentinel(&mut out, sentinels, draft.version);
        ips(&mut out, draft.ips.iter().skip(draft.node_count()));
    }
    for index in 0..draft.node_count() {
        node(&mut out, draft, index);
    }
    if let Some(sentinels) = &draft.sentinels {
        own_sentinels(&mut out, sentinels);
    }
    let [zones, _, hosts] = &draft.spread.0;
    if !zones.is_empty() || !hosts.is_empty() {
        out.table(
            "[spread]",
            tr!("keeps each master apart from its replicas", "把每个主节点和它的从节点分开"),
        );
    }
    for (key, names) in [("zones", zones), ("hosts", hosts)] {
        if !names.is_empty() {
            out.key(key, names.len(), abbreviated_names(names));
        }
    }
    if !zones.is_empty() {
        out.table("[network]", None);
        out.key("preset", quoted("multi-az"), tr!("slower between zones", "可用区之间延迟更高"));
    }
    client(&mut out, draft);
    steps(&mut out, draft);
    out.text
}

fn cluster(out: &mut Toml, draft: &Draft, masters: usize) {
    out.table("[cluster]", None);
    out.key("version", quoted(&draft.version.name()), None);
    let first = masters + 1;
    if draft.extra_replicas.is_empty() {
        out.key("masters", masters, range('n', 1, masters));
        out.key("replicas-per-master", draft.replicas, range('n', first, draft.node_count()));
    } else {
        let roles =
            tr!("masters, except those with replica-of", "除设置了 replica-of 的以外都是主节点");
        out.key("nodes", draft.node_count(), roles);
    }
    let form = if draft.extra_replicas.is_empty() && draft.replicas > 0 {
        tr!("has run for a long time; n{first} follows n1", "已运行很久；n{first} 跟随 n1")
    } else {
        tr!("has been running for a long time", "集群已经运行了很久")
    };
    out.key("form", quoted("settled"), form);
    hosts(out, &draft.hosts, draft.node_count());
    ips(out, draft.ips.iter().take(draft.node_count()));
    let mut config = draft.config.clone();
    config.entry(NODE_TIMEOUT.into()).or_insert(draft.timeout().as_ms().to_string());
    directives(out, "[cluster.config]", &config);
}

fn replication(out: &mut Toml, draft: &Draft) {
    out.table("[replication]", tr!("n1 is the master", "n1 是主节点"));
    out.key("version", quoted(&draft.version.name()), None);
    out.key("replicas", draft.replicas, range('n', 2, draft.node_count()));
    hosts(out, &draft.hosts, draft.regular_count());
    ips(out, draft.ips.iter().take(draft.node_count()));
    directives(out, "[replication.config]", &draft.config);
}

fn sentinel(out: &mut Toml, sentinels: &Sentinels, of_nodes: Version) {
    let monitor = &sentinels.monitor;
    out.table("[sentinel]", None);
    if let Some(version) = sentinels.version.filter(|version| *version != of_nodes) {
        out.key("version", quoted(&version.name()), None);
    }
    out.key("sentinels", sentinels.count, range('s', 1, sentinels.count));
    if monitor.name != DEFAULT_MASTER_NAME {
        let comment = tr!("the name that clients ask for", "客户端查询时使用的名称");
        out.key("master", quoted(&monitor.name), comment);
    }
    let quorum = tr!("how many must see the master down", "需要几个哨兵认为主节点下线");
    if sentinels.has_default_quorum {
        // Left out, it follows the number of sentinels.
        out.key("# quorum", monitor.quorum, tr!("by default a majority", "默认为多数"));
    } else {
        out.key("quorum", monitor.quorum, quorum);
    }
    out.key("down-after-milliseconds", monitor.down_after_ms, timeout_comment());
    out.key("failover-timeout", monitor.failover_timeout_ms, tr!("milliseconds", "毫秒"));
    if monitor.parallel_syncs != 1 {
        out.key("parallel-syncs", monitor.parallel_syncs, None);
    }
    hosts(out, &sentinels.hosts, sentinels.count);
}

/// Writes what `[sentinel]` does not say: one table if all sentinels are alike, or else one each.
fn own_sentinels(out: &mut Toml, sentinels: &Sentinels) {
    let common = SentinelConf { masters: vec![sentinels.monitor.clone()], ..Default::default() };
    let are_alike = sentinels.own.windows(2).all(|pair| pair[0] == pair[1]);
    let tables = if are_alike { 1 } else { sentinels.count };
    for (index, own) in sentinels.own.iter().take(tables).enumerate() {
        let lines = own.conf.amendments(&common);
        let has_own_version = Some(own.version) != sentinels.version;
        if !has_own_version && lines.is_empty() && own.config.is_empty() {
            continue;
        }
        out.table("[[node]]", None);
        let name = if are_alike { "all sentinels".into() } else { format!("s{}", index + 1) };
        out.key("name", quoted(&name), None);
        if has_own_version {
            out.key("version", quoted(&own.version.name()), None);
        }
        if !lines.is_empty() {
            out.names("conf-lines", &lines);
        }
        own_directives(out, &own.config);
    }
}

/// Writes the table of a node, if it needs one.
fn node(out: &mut Toml, draft: &Draft, index: usize) {
    let master = if draft.extra_replicas.is_empty() { None } else { draft.master_of(index) };
    let slots = draft.slots.get(index);
    let version = draft.own_versions.get(&index);
    let config = draft.own_configs.get(&index).cloned().unwrap_or_default();
    if master.is_none() && slots.is_none() && version.is_none() && config.is_empty() {
        return;
    }
    out.table("[[node]]", None);
    out.key("name", quoted(&format!("n{}", index + 1)), None);
    if let Some(master) = master {
        out.key("replica-of", quoted(&format!("n{}", master + 1)), None);
    }
    if let Some(slots) = slots {
        out.key("slots", quoted(&slots.to_string()), None);
    }
    if let Some(version) = version {
        out.key("version", quoted(&version.name()), None);
    }
    own_directives(out, &config);
}

fn own_directives(out: &mut Toml, config: &Directives) {
    for (name, value) in config {
        out.key(&format!("config.{name}"), directive_value(value), None);
    }
}

fn timeout_comment() -> String {
    tr!("silence until a master is suspected, in ms", "沉默多少毫秒后怀疑主节点")
}

fn hosts(out: &mut Toml, names: &[String], count: usize) {
    if !names.is_empty() {
        out.names("hosts", &names[..count]);
    }
}

fn ips<'a>(out: &mut Toml, addresses: impl Iterator<Item = &'a String>) {
    let addresses = Vec::from_iter(addresses.cloned());
    if !addresses.is_empty() {
        out.names("ips", &addresses);
    }
}

fn directives(out: &mut Toml, table: &str, config: &Directives) {
    out.table(table, tr!("any directive of redis.conf", "可以写 redis.conf 的任何配置项"));
    for (name, value) in config {
        let comment = (name == NODE_TIMEOUT).then(timeout_comment);
        out.key(name, directive_value(value), comment);
    }
}

fn client(out: &mut Toml, draft: &Draft) {
    out.table("[[client]]", None);
    out.key("name", quoted("app"), None);
    out.key("kind", quoted("app"), tr!("finds the masters by itself", "会自己找到主节点"));
    out.key("rate", 100, tr!("writes per second", "每秒写入次数"));
    out.key("in-flight", 500, tr!("further requests are dropped", "超出的请求会被放弃"));
    if let Some(replicas) = draft.wait {
        let comment = tr!("WAIT after each write", "每次写入后执行 WAIT");
        out.key("wait", format!("{{ replicas = {replicas} }}"), comment);
    }
}

fn steps(out: &mut Toml, draft: &Draft) {
    out.table("[[step]]", None);
    out.key("at", time(FAULT_AT), None);
    let others = tr!("or do.crash, do.pause, do.stop", "也可以是 do.crash、do.pause、do.stop");
    out.key("do.kill", quoted("n1"), others);
    out.comment(&tr!(
        "Or cut the network, which can lose writes: do.cut.from = [\"n1\", \"app\"]",
        "也可以制造网络分区（可能丢失写入）：do.cut.from = [\"n1\", \"app\"]"
    ));
    if let Some(zone) = draft.spread.0[0].first() {
        let zone = quoted(&format!("zone:{zone}"));
        out.comment(&tr!(
            "Or let a whole zone lose power: do.crash = {zone}",
            "也可以让整个可用区断电：do.crash = {zone}"
        ));
    }

    restarts(out, draft);

    // A cluster needs up to one and a half timeouts to agree that a master has failed.
    let watch =
        Dur::secs((draft.timeout().as_ms() * 3 / 2).div_ceil(1000)).max(MIN_TIME_AFTER_FAULT);
    let mut end = FAULT_AT + draft.restarts.keys().max().copied().unwrap_or_default() + watch;
    // A restart would hide that n1 cannot be replaced.
    if draft.expects_failover && draft.restart_delay().is_some() {
        let comment =
            tr!("nothing restarts n1 if its machine fails", "机器宕机时，没有谁会重启 n1");
        out.table("[[step]]", comment);
        out.key("at", time(end), None);
        out.key("do.crash", quoted("n1"), None);
        end += watch;
    }
    out.table(
        "[[step]]",
        tr!("a run ends 10 s after its last step", "运行在最后一步的 10 s 后结束"),
    );
    out.key("at", time(end), None);
    let comment = tr!("otherwise, the exit code is 1", "不满足时退出码为 1");
    if draft.expects_failover {
        out.key("expect.failover.of", quoted("n1"), comment);
    } else {
        out.key("expect.writes.client", quoted("app"), None);
        out.key("expect.writes.acked", quoted("> 0"), comment);
    }
}

/// Writes the restart policy, in the form that `--set fault=kill` keeps.
fn restarts(out: &mut Toml, draft: &Draft) {
    for (delay, names) in &draft.restarts {
        let comment = tr!(
            "the restart policy; delete it if no node is killed",
            "重启策略；不杀死节点时请删除这一步"
        );
        out.table("[[step]]", comment);
        out.key("after.what", quoted("killed"), None);
        out.key("after.delay", time(*delay), None);
        out.names("do.start", names);
    }
}

/// Names the nodes or sentinels with these numbers: `n4 to n6`. `None` if there are none.
pub(super) fn range(letter: char, first: usize, last: usize) -> Option<String> {
    Some(match last.checked_sub(first)? {
        0 => format!("{letter}{first}"),
        1 => tr!("{letter}{first} and {letter}{last}", "{letter}{first} 和 {letter}{last}"),
        _ => tr!("{letter}{first} to {letter}{last}", "{letter}{first} 到 {letter}{last}"),
    })
}
