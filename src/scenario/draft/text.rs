//! Writes a draft as TOML with comments.

use std::fmt::Display;

use super::{Directives, Draft, NODE_TIMEOUT, Places, Sentinels};
use crate::base::{Dur, tr};
use crate::files::printable;
use crate::redis::rules::Version;
use crate::report::DEFAULT_WIDTH;
use crate::report::wrap::{padded, width, wrap};
use crate::scenario::DEFAULT_MASTER_NAME;
use crate::scenario::write::{list, quoted, time};

/// The column of comments that follow a key.
const COMMENT_COLUMN: usize = 34;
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
        out.comment(&tr!("{heading}:", "{heading}："), "");
        for remark in remarks {
            out.comment(remark, "- ");
        }
        out.text.push('\n');
    }
    let summary = draft.summary();
    out.key("title", quoted(&tr!("{summary}: n1 is killed", "{summary}：n1 被杀死")), "");
    match draft.masters {
        Some(masters) => cluster(&mut out, draft, masters),
        None => replication(&mut out, draft),
    }
    if let Some(sentinels) = &draft.sentinels {
        sentinel(&mut out, sentinels, draft.version);
    }
    for index in 0..draft.node_count() {
        node(&mut out, draft, index);
    }
    if !draft.places.zones.is_empty() {
        out.table("[network]", "");
        out.key("preset", quoted("multi-az"), &tr!("slower between zones", "可用区之间延迟更高"));
    }
    client(&mut out, draft);
    steps(&mut out, draft);
    out.text
}

fn cluster(out: &mut Toml, draft: &Draft, masters: usize) {
    out.table("[cluster]", "");
    out.key("version", quoted(&draft.version.name()), "");
    let first = masters + 1;
    if draft.extra_replicas.is_empty() {
        out.key("masters", masters, &range('n', 1, masters));
        out.key("replicas-per-master", draft.replicas, &range('n', first, draft.node_count()));
    } else {
        let roles =
            tr!("masters, except those with replica-of", "除设置了 replica-of 的以外都是主节点");
        out.key("nodes", draft.node_count(), &roles);
    }
    let form = if draft.extra_replicas.is_empty() && draft.replicas > 0 {
        tr!("has run for a long time; n{first} follows n1", "已运行很久；n{first} 跟随 n1")
    } else {
        tr!("has been running for a long time", "集群已经运行了很久")
    };
    out.key("form", quoted("settled"), &form);
    places(out, &draft.places, draft.node_count());
    let mut config = draft.config.clone();
    config.entry(NODE_TIMEOUT.into()).or_insert(draft.timeout().as_ms().to_string());
    directives(out, "[cluster.config]", &config);
}

fn replication(out: &mut Toml, draft: &Draft) {
    out.table("[replication]", &tr!("n1 is the master", "n1 是主节点"));
    out.key("version", quoted(&draft.version.name()), "");
    out.key("replicas", draft.replicas, &range('n', 2, draft.node_count()));
    places(out, &draft.places, draft.regular_count());
    directives(out, "[replication.config]", &draft.config);
}

fn sentinel(out: &mut Toml, sentinels: &Sentinels, of_nodes: Version) {
    let monitor = &sentinels.monitor;
    out.table("[sentinel]", "");
    if let Some(version) = sentinels.version.filter(|version| *version != of_nodes) {
        out.key("version", quoted(&version.name()), "");
    }
    out.key("sentinels", sentinels.count, &range('s', 1, sentinels.count));
    if monitor.name != DEFAULT_MASTER_NAME {
        let comment = tr!("the name that clients ask for", "客户端查询时使用的名称");
        out.key("master", quoted(&monitor.name), &comment);
    }
    let quorum = tr!("how many must see the master down", "需要几个哨兵认为主节点下线");
    out.key("quorum", monitor.quorum, &quorum);
    out.key("down-after-milliseconds", monitor.down_after_ms, &timeout_comment());
    out.key("failover-timeout", monitor.failover_timeout_ms, &tr!("milliseconds", "毫秒"));
    if monitor.parallel_syncs != 1 {
        out.key("parallel-syncs", monitor.parallel_syncs, "");
    }
    places(out, &sentinels.places, sentinels.count);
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
    out.table("[[node]]", "");
    out.key("name", quoted(&format!("n{}", index + 1)), "");
    if let Some(master) = master {
        out.key("replica-of", quoted(&format!("n{}", master + 1)), "");
    }
    if let Some(slots) = slots {
        out.key("slots", quoted(&slots.to_string()), "");
    }
    if let Some(version) = version {
        out.key("version", quoted(&version.name()), "");
    }
    for (name, value) in &config {
        out.key(&format!("config.{name}"), setting(value), "");
    }
}

fn timeout_comment() -> String {
    tr!("silence until a master is suspected, in ms", "沉默多少毫秒后怀疑主节点")
}

fn places(out: &mut Toml, places: &Places, count: usize) {
    for (key, names) in [("hosts", &places.hosts), ("zones", &places.zones)] {
        if !names.is_empty() {
            out.names(key, &names[..count]);
        }
    }
}

fn directives(out: &mut Toml, table: &str, config: &Directives) {
    out.table(table, &tr!("any directive of redis.conf", "可以写 redis.conf 的任何配置项"));
    for (name, value) in config {
        let comment = if name == NODE_TIMEOUT { timeout_comment() } else { String::new() };
        out.key(name, setting(value), &comment);
    }
}

/// Formats the value of a directive. Only numbers need no quotes.
fn setting(value: &str) -> String {
    match value.parse::<i64>() {
        Ok(number) if number.to_string() == value => value.into(),
        _ => quoted(value),
    }
}

fn client(out: &mut Toml, draft: &Draft) {
    out.table("[[client]]", "");
    out.key("name", quoted("app"), "");
    out.key("kind", quoted("app"), &tr!("finds the masters by itself", "会自己找到主节点"));
    out.key("rate", 100, &tr!("writes per second", "每秒写入次数"));
    if let Some(replicas) = draft.wait {
        let comment = tr!("WAIT after each write", "每次写入后执行 WAIT");
        out.key("wait", format!("{{ replicas = {replicas} }}"), &comment);
    }
}

fn steps(out: &mut Toml, draft: &Draft) {
    out.table("[[step]]", "");
    out.key("at", time(FAULT_AT), "");
    let others = tr!("or do.crash, do.pause, do.stop", "也可以是 do.crash、do.pause、do.stop");
    out.key("do.kill", quoted("n1"), &others);
    out.comment(
        &tr!(
            "Or cut the network, which can lose writes: do.cut.from = [\"n1\", \"app\"]",
            "也可以制造网络分区（可能丢失写入）：do.cut.from = [\"n1\", \"app\"]"
        ),
        "",
    );
    if let Some(zone) = draft.places.zones.first() {
        let zone = quoted(&format!("zone:{zone}"));
        out.comment(
            &tr!(
                "Or let a whole zone lose power: do.crash = {zone}",
                "也可以让整个可用区断电：do.crash = {zone}"
            ),
            "",
        );
    }

    // A cluster needs up to one and a half timeouts to agree that a master has failed.
    let watch =
        Dur::secs((draft.timeout().as_ms() * 3 / 2).div_ceil(1000)).max(MIN_TIME_AFTER_FAULT);
    out.table(
        "[[step]]",
        &tr!("a run ends 10 s after its last step", "运行在最后一步的 10 s 后结束"),
    );
    out.key("at", time(FAULT_AT + watch), "");
    out.key("expect.writes.client", quoted("app"), "");
    let comment = tr!("otherwise, the exit code is 1", "不满足时退出码为 1");
    out.key("expect.writes.acked", quoted("> 0"), &comment);
}

/// Names the nodes or sentinels with these numbers: `n4 to n6`.
pub(super) fn range(letter: char, first: usize, last: usize) -> String {
    match last.checked_sub(first) {
        None => String::new(),
        Some(0) => format!("{letter}{first}"),
        Some(1) => tr!("{letter}{first} and {letter}{last}", "{letter}{first} 和 {letter}{last}"),
        Some(_) => tr!("{letter}{first} to {letter}{last}", "{letter}{first} 到 {letter}{last}"),
    }
}

#[derive(Default)]
struct Toml {
    text: String,
}

impl Toml {
    fn table(&mut self, header: &str, comment: &str) {
        self.text.push('\n');
        self.line(header, comment);
    }

    fn key(&mut self, key: &str, value: impl Display, comment: &str) {
        self.line(&format!("{key} = {value}"), comment);
    }

    /// Writes a list of names, on several lines if it is long.
    fn names(&mut self, key: &str, names: &[String]) {
        let line = format!("{key} = {}", list(names));
        if width(&line) <= DEFAULT_WIDTH {
            self.line(&line, "");
            return;
        }
        self.line(&format!("{key} = ["), "");
        let mut row = String::new();
        for name in names {
            let entry = format!(" {},", quoted(name));
            if !row.is_empty() && width(&row) + width(&entry) > DEFAULT_WIDTH {
                self.line(&std::mem::take(&mut row), "");
            }
            if row.is_empty() {
                row.push_str("   ");
            }
            row += &entry;
        }
        self.line(&row, "");
        self.line("]", "");
    }

    /// Writes a line with its comment, which goes above it if there is no room beside it.
    fn line(&mut self, code: &str, comment: &str) {
        let beside = format!("{} # {comment}", padded(code, COMMENT_COLUMN - 1));
        if comment.is_empty() {
            self.text += code;
        } else if width(&beside) <= DEFAULT_WIDTH {
            self.text += &printable(&beside).replace('\n', " ");
        } else {
            self.comment(comment, "");
            self.text += code;
        }
        self.text.push('\n');
    }

    /// Writes a comment of any length, with `bullet` before its first line.
    fn comment(&mut self, comment: &str, bullet: &str) {
        let mut prefix = bullet.to_string();
        for line in wrap(&printable(comment), DEFAULT_WIDTH - 2 - bullet.len()) {
            self.text += format!("# {prefix}{line}").trim_end();
            self.text.push('\n');
            prefix = " ".repeat(bullet.len());
        }
    }
}
