//! Rejects expectations that cannot apply to the deployment, or to the hosts that they name. Their
//! result would be the same in every run.

use std::ops::Range;

use serde_spanned::Spanned;

use super::{Lower, span};
use crate::schema::{self, Named};
use engine::base::tr;
use engine::check::Cause;
use engine::redis::tools::clients::ClientSpec;
use engine::trace::happening::{Happening, HostKind, happening};
use engine::world::plan::NodeSpec;

/// Events of a cluster, and the events of sentinels that mean nearly the same.
const COUNTERPARTS: [(&str, &str); 12] = [
    ("pfail", "+sdown"),
    ("pfail-cleared", "-sdown"),
    ("fail", "+odown"),
    ("fail-heard", "+odown"),
    ("fail-cleared", "-odown"),
    ("election-started", "+try-failover"),
    ("vote-granted", "+vote-for-leader"),
    ("election-won", "+elected-leader"),
    ("cannot-fail-over", "-failover-abort-no-good-slave"),
    ("promoted", "+promoted-slave"),
    ("promoted", "+switch-master"),
    ("reconfigured", "+convert-to-slave"),
];

/// A part of an expectation that only applies to one kind of host.
#[derive(Clone, Copy)]
struct Need<'a> {
    /// The part as it is written, such as `expect.link`.
    key: &'a str,
    kind: HostKind,
    /// What to write in a deployment that has no such host.
    instead: &'a str,
}

impl<'a> Need<'a> {
    fn cluster(key: &'a str, instead: &'a str) -> Need<'a> {
        Need { key, kind: HostKind::ClusterNode, instead }
    }

    fn server(key: &'a str) -> Need<'a> {
        Need { key, kind: HostKind::Server, instead: "expect.reply" }
    }
}

impl Lower {
    pub(super) fn check_applicable(&mut self, wanted: &schema::Expect) {
        // The hosts are not known for certain if their definitions have errors.
        if self.gaps.has_invalid_hosts {
            return;
        }
        self.check_cluster_expectations(wanted);
        self.check_server_expectations(wanted);
        if let Some(writes) = &wanted.writes {
            self.check_writes(writes);
        }
        if let Some(event) = wanted.happened.as_ref().map(Spanned::get_ref) {
            self.check_event(&event.what, &event.on, &event.about);
        }
        for event in wanted.order.iter().flat_map(Spanned::get_ref).map(Spanned::get_ref) {
            self.check_event(&event.what, &event.on, &event.about);
        }
    }

    fn check_cluster_expectations(&mut self, wanted: &schema::Expect) {
        let cluster = Need::cluster;
        self.check_table(cluster("expect.cluster-state", "expect.role"), &wanted.cluster_state);
        self.check_table(cluster("expect.slots", "expect.role"), &wanted.slots);
        self.check_table(cluster("expect.epoch", "expect.failover"), &wanted.epoch);
        self.check_table(cluster("expect.known", "expect.reply"), &wanted.known);
        self.check_table(cluster("expect.forgotten", "expect.reply"), &wanted.forgotten);
        self.check_table(cluster("expect.health", "expect.link"), &wanted.health);
        if let Some(refused) = &wanted.refused {
            let need = cluster("expect.refused", "expect.no-failover");
            self.check_hosts(need, &refused.get_ref().node);
        }
        if let Some(migrated) = &wanted.migrated {
            self.check_hosts(cluster("expect.migrated", "expect.role"), &migrated.get_ref().node);
        }
        if let Some(place) = span(&wanted.agreement) {
            self.check_deployment(cluster("expect.agreement", "expect.role"), place);
        }
        for (who, names) in &wanted.forgotten {
            if names.get_ref().0.contains(who) {
                let message = tr!("a node cannot forget itself", "节点不会忘记自己");
                let help = tr!("name another node, or `all`", "请改成其他节点或 `all`");
                self.report(who.span(), message, help);
            }
        }
    }

    fn check_server_expectations(&mut self, wanted: &schema::Expect) {
        for (node, role) in &wanted.role {
            // A sentinel can be down, too.
            if role.get_ref() != "down" {
                self.check_hosts(Need::server(role.get_ref()), [node]);
            }
            if let Some(master) = role.get_ref().strip_prefix("replica of ") {
                let master = Spanned::new(role.span(), master.trim().to_string());
                self.check_hosts(Need::server("replica of"), [&master]);
            }
        }
        if let Some(failover) = wanted.failover.as_ref().map(Spanned::get_ref) {
            let need = Need::server("expect.failover");
            self.check_hosts(need, &failover.of);
            self.check_hosts(need, failover.by.iter().flat_map(|by| &by.0));
        }
        self.check_hosts(Need::server("expect.no-failover"), &wanted.no_failover);
        self.check_table(Need::server("expect.link"), &wanted.link);
        if let Some(key) = &wanted.key {
            self.check_hosts(Need::server("expect.key"), &key.get_ref().node);
        }
    }

    fn check_writes(&mut self, writes: &Spanned<schema::Writes>) {
        let table = writes.get_ref();
        for (name, _) in &table.lost_by {
            let cause = name.get_ref().as_str();
            if cause == Cause::Forced.name() || cause == Cause::LeftBehind.name() {
                self.check_deployment(Need::cluster(cause, "expect.writes.lost"), name.span());
            }
        }
        let clients = self.clients_called(&table.client);
        // An unknown name has its own error.
        if clients.is_empty() && table.client.is_some() {
            return;
        }
        let has_writer = clients.iter().any(|client| counts_writes(&client.spec));
        let has_reader = clients
            .iter()
            .any(|client| matches!(&client.spec, ClientSpec::App(app) if app.reads > 0));
        if has_writer && (has_reader || table.stale_reads.is_none()) {
            return;
        }
        let message = if has_writer {
            tr!(
                "`stale-reads` needs a client with `reads` above 0",
                "`stale-reads` 需要一个 `reads` 大于 0 的客户端"
            )
        } else {
            tr!(
                "`expect.writes` needs a client whose writes are counted",
                "`expect.writes` 需要一个会统计写入结果的客户端"
            )
        };
        let help = tr!(
            "use a [[client]] with `kind = \"app\"`, or check a value with `expect.key`",
            "请使用 `kind = \"app\"` 的 [[client]]，或改用 `expect.key` 检查键的值"
        );
        self.report(span(&table.client).unwrap_or(writes.span()), message, help);
    }

    fn check_event(
        &mut self,
        what: &Option<Spanned<String>>,
        on: &Option<Spanned<String>>,
        about: &Option<Spanned<String>>,
    ) {
        let Some(what) = what else { return };
        let Some(event) = happening(what.get_ref()) else { return };
        let key = event.name;
        let instead = self.counterpart(key).unwrap_or("expect.failover");
        if let Some(kind) = event.on {
            let need = Need { key, kind, instead };
            if !self.check_deployment(need, what.span()) {
                return;
            }
            self.check_hosts(need, on);
        } else if let Some(on) = on {
            let message = tr!("the event `{key}` takes no `on`", "事件 `{key}` 不能带 `on`");
            self.report(on.span(), message, tr!("remove `on`", "请删除 `on`"));
        }
        self.check_takes_about(event, about);
        if let Some(kind) = event.about {
            self.check_hosts(Need { key: "about", kind, instead: "on" }, about);
        }
        // Only a client's own events say whose writes they were.
        if let (Some(on), Some(about)) = (on, about)
            && event.about == Some(HostKind::Client)
            && on != about
        {
            self.report_conflict(about.span(), "about", "on");
        }
    }

    /// Reports `about` for an event that involves no other host.
    pub(super) fn check_takes_about(&mut self, event: &Happening, about: &Option<Spanned<String>>) {
        let (None, Some(about)) = (event.about, about) else { return };
        let message =
            tr!("the event `{}` takes no `about`", "事件 `{}` 不能带 `about`", event.name);
        let help = if event.on.is_some() {
            tr!("write `on = \"{}\"` instead", "请改写成 `on = \"{}\"`", about.get_ref())
        } else {
            tr!("remove `about`", "请删除 `about`")
        };
        self.report(about.span(), message, help);
    }

    /// Returns the event that means nearly the same in this deployment.
    fn counterpart(&self, event: &str) -> Option<&'static str> {
        for (of_cluster, of_sentinels) in COUNTERPARTS {
            if event == of_cluster && self.first_host(HostKind::Sentinel).is_some() {
                return Some(of_sentinels);
            }
            if event == of_sentinels && !self.is_standalone {
                return Some(of_cluster);
            }
        }
        None
    }

    /// Returns whether the deployment has a host of the needed kind, and reports an error if not.
    fn check_deployment(&mut self, need: Need<'_>, place: Range<usize>) -> bool {
        if self.first_host(need.kind).is_some() {
            return true;
        }
        let Need { key, instead, .. } = need;
        let kind = need.kind.text();
        let message = tr!(
            "`{key}` needs a {kind}, but this scenario has none",
            "`{key}` 只适用于{kind}，但场景中没有{kind}"
        );
        self.report(place, message, tr!("use `{instead}` instead", "请改用 `{instead}`"));
        false
    }

    fn check_table<T>(&mut self, need: Need<'_>, table: &Named<T>) {
        self.check_hosts(need, table.iter().map(|(name, _)| name));
    }

    /// Reports the hosts that are not of the needed kind. `all` and `any` need one that is.
    fn check_hosts<'a>(
        &mut self,
        need: Need<'_>,
        names: impl IntoIterator<Item = &'a Spanned<String>>,
    ) {
        for spanned in names {
            if !self.check_deployment(need, spanned.span()) {
                return;
            }
            let name = spanned.get_ref();
            let fits = self.hosts_of(need.kind).any(|host| host == name);
            if fits || !self.names().contains(name) {
                continue;
            }
            let key = need.key;
            let kind = need.kind.text();
            let example = self.first_host(need.kind).unwrap_or_default();
            let message = tr!(
                "`{key}` needs a {kind}, but {name} is not one",
                "`{key}` 只适用于{kind}，而 {name} 不是{kind}"
            );
            let help = tr!("name a {kind}, such as {example}", "请指定一个{kind}，例如 {example}");
            self.report(spanned.span(), message, help);
        }
    }

    fn first_host(&self, kind: HostKind) -> Option<&str> {
        self.hosts_of(kind).next()
    }

    /// Returns the names of all hosts of a kind.
    fn hosts_of(&self, kind: HostKind) -> impl Iterator<Item = &str> {
        let nodes = self.nodes.iter().filter(move |node| is_of_kind(node, kind));
        let has_clients = matches!(kind, HostKind::Client | HostKind::ServerOrClient);
        let clients = if has_clients { self.clients.as_slice() } else { &[] };
        let clients = clients.iter().map(|client| client.name.as_str());
        nodes.map(|node| node.name.as_str()).chain(clients)
    }
}

fn counts_writes(client: &ClientSpec) -> bool {
    match client {
        ClientSpec::App(_) | ClientSpec::Writer { .. } | ClientSpec::Sentinel(_) => true,
        ClientSpec::Prober { .. } | ClientSpec::Outside(_) => false,
    }
}

fn is_of_kind(node: &NodeSpec, kind: HostKind) -> bool {
    let is_server = node.sentinel.is_none();
    match kind {
        HostKind::ServerOrSentinel => true,
        HostKind::Server | HostKind::ServerOrClient => is_server,
        HostKind::ClusterNode => is_server && node.conf.cluster_enabled,
        HostKind::Sentinel => !is_server,
        HostKind::Client => false,
    }
}
