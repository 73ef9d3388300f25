//! Converts the `[[client]]` tables of a scenario to the clients of a plan.

use std::{net::Ipv4Addr, ops::Range, sync::Arc};

use serde_spanned::Spanned;

use super::super::schema::{self, Arrivals, ReadFromWord, SpreadWord};
use super::super::table::Name;
use super::{Lower, span};
use crate::base::Dur;
use crate::files;
use crate::redis::tools::cli::master_range;
use crate::redis::tools::clients::sentinel::{Preset, SentinelClientSpec};
use crate::redis::tools::clients::workload::{Keys, Load, Spread};
use crate::redis::tools::clients::{AppSpec, ClientSpec, ReadFrom, Rules, session::Session};
use crate::slot::key_slot;
use crate::world::plan::{ClientPlan, NodeSpec, Place};

pub const MAX_CLIENTS: usize = 1000;
pub const CLIENT_KINDS: [&str; 6] =
    ["app", "cluster-writer", "sentinel-writer", "writer", "prober", "outside"];
/// Maximum size of a recorded session in bytes. This is enough for about four million requests.
pub const MAX_SESSION_BYTES: u64 = 256 << 20;
/// Default timeout for Sentinel-aware clients.
const SENTINEL_TIMEOUT: Dur = Dur::ms(500);

/// Reports an error for each listed key that is set on the client, saying that only `$kinds`
/// clients accept it.
macro_rules! only_for {
    ($self:ident, $client:ident, $kinds:literal: $($key:ident)*) => {
        $($self.only_for(&$client.$key, Name::of(stringify!($key)).as_str(), $kinds);)*
    };
}

impl Lower {
    pub(super) fn clients(&mut self, list: &[Spanned<schema::Client>]) {
        for (i, c) in list.iter().enumerate() {
            if self.clients.len() >= MAX_CLIENTS {
                return self.wrong(c.span(), format!("more than {MAX_CLIENTS} clients"), "");
            }
            self.client(i, c);
        }
    }

    fn client(&mut self, i: usize, table: &Spanned<schema::Client>) {
        let c = table.get_ref();
        let count = self.number(&c.count, 1..=MAX_CLIENTS as i64, "number of clients");
        let name = c
            .name
            .as_ref()
            .map_or_else(|| format!("client{}", i + 1), |name| self.new_name(name, "client"));
        let names: Vec<String> = match count {
            None | Some(1) => vec![name],
            Some(n) => (1..=n).map(|k| format!("{name}-{k}")).collect(),
        };
        for name in &names {
            let taken = self.nodes.iter().any(|n| n.name == *name)
                || self.clients.iter().any(|o| o.name == *name);
            if taken || name == "all" || name.starts_with("redis-cli") {
                let place = c.name.as_ref().map_or(table.span(), Spanned::span);
                self.wrong(place, format!("the name `{name}` is taken"), "");
            }
        }
        let help = "add: kind = \"app\"";
        let kind = self.need(&c.kind, table.span(), "[[client]] does not say its kind", help);
        let Some(kind) = kind else { return };
        let spec = match kind.get_ref().as_str() {
            kind @ ("app" | "cluster-writer") => self.app(c, kind == "app"),
            kind @ ("writer" | "prober") => self.probe(c, kind, table.span()),
            "sentinel-writer" => self.sentinel_writer(c, table.span()),
            "outside" => self.outside(c, table.span()),
            _ => {
                self.unknown(kind, "kind of client", &CLIENT_KINDS);
                None
            }
        };
        if kind.get_ref() != "outside" {
            only_for!(self, c, "outside": session);
        }
        let Some(spec) = spec else { return };
        for name in names {
            let place = Place { host: c.host.clone(), rack: c.rack.clone(), zone: c.zone.clone() };
            let mut spec = spec.clone();
            if let ClientSpec::Sentinel(spec) = &mut spec {
                // Prefix the keys with the client's name, so that clients never share keys.
                spec.prefix.clone_from(&name);
            }
            self.clients.push(ClientPlan { name, ip: Ipv4Addr::LOCALHOST, place, spec });
        }
    }

    /// Converts a client that finds its master through sentinels.
    fn sentinel_writer(&mut self, c: &schema::Client, place: Range<usize>) -> Option<ClientSpec> {
        only_for!(
            self, c, "app and cluster-writer":
            arrivals workers think reads read_from keys spread tag value_size connect_timeout retries wait
        );
        only_for!(self, c, "writer and prober": node key);
        let preset = match &c.library {
            Some(name) => self.pick(name, "library", Preset::ASKING)?,
            None => Preset::RedisPy,
        };
        let watching = self.nodes.iter().filter(|n| n.sentinel.is_some());
        let sentinels = watching.clone().map(NodeSpec::addr).collect::<Vec<_>>();
        let group = watching.flat_map(|n| n.sentinel.iter().flat_map(|s| &s.masters)).next();
        let Some(group) = group.map(|m| m.name.clone()) else {
            let help = "add a [sentinel] table, or use kind = \"app\", which needs no sentinels";
            return self.reject(place, "there is no sentinel to ask", help);
        };
        let window = self.number(&c.in_flight, 1..=10_000, "number of commands");
        Some(ClientSpec::Sentinel(Box::new(SentinelClientSpec {
            preset,
            group,
            sentinels,
            addr: None,
            prefix: String::new(),
            interval: self.every(c, 100),
            window: window.unwrap_or(1) as usize,
            timeout: c.timeout.as_ref().map_or(SENTINEL_TIMEOUT, |t| t.get_ref().0.max(Dur::ms(1))),
        })))
    }

    /// Converts a client that replays the recorded requests of external programs.
    fn outside(&mut self, c: &schema::Client, place: Range<usize>) -> Option<ClientSpec> {
        only_for!(self, c, "the clients of the simulator": rate count);
        let help = "add: session = \"FILE\"";
        let file = self.need(&c.session, place, "[[client]] does not say what they did", help)?;
        let read = files::read_text(&self.dir.join(file.get_ref()), MAX_SESSION_BYTES);
        let read = read.and_then(|read| {
            Session::read(&read.text).map_err(|(line, wrong)| {
                let typed = read.text.lines().nth(line - 1).unwrap_or_default();
                files::lookalike::with_fix(format!("in line {line}: {wrong}"), typed)
            })
        });
        match read {
            Ok(session) => Some(ClientSpec::Outside(Arc::new(session))),
            Err(wrong) => self.reject(file.span(), format!("{} {wrong}", file.get_ref()), ""),
        }
    }

    fn every(&mut self, c: &schema::Client, default: u64) -> Dur {
        let rate = self.number(&c.rate, 1..=100_000, "rate per second");
        Dur(1_000_000 / rate.map_or(default, |r| r as u64))
    }

    fn probe(&mut self, c: &schema::Client, kind: &str, place: Range<usize>) -> Option<ClientSpec> {
        only_for!(
            self, c, "app and cluster-writer":
            library arrivals in_flight workers think reads read_from keys spread tag value_size timeout
            connect_timeout retries wait
        );
        let interval = self.every(c, if kind == "writer" { 100 } else { 500 });
        let message = format!("a {kind} stays with one node");
        let node = self.need(&c.node, place, message, "add: node = \"n1\"")?;
        let index = self.node_index(node)?;
        if self.nodes[index].sentinel.is_some() {
            let name = &self.nodes[index].name;
            self.notes.push(format!(
                "{name} is a sentinel, so it refuses every write of the {kind}. A client with \
                 kind = \"sentinel-writer\" asks the sentinels for the master"
            ));
        }
        let key = c.key.as_ref().map_or_else(|| self.key_of(index), |key| key.get_ref().clone());
        let node = self.nodes[index].addr();
        Some(match kind {
            "writer" => ClientSpec::Writer { node, key, interval, reconnects: true },
            _ => ClientSpec::Prober { node, key, period: interval },
        })
    }

    fn app(&mut self, c: &schema::Client, many: bool) -> Option<ClientSpec> {
        only_for!(self, c, "writer and prober": key);
        let rules = self.rules(c);
        if let Some(library) = &c.library
            && !self.nodes.iter().any(|n| n.conf.cluster_enabled)
        {
            self.notes.push(format!(
                "outside a cluster, an app takes only the timeouts and retries from the library \
                 `{}`. A sentinel-writer follows a library's rules for sentinels",
                library.get_ref()
            ));
        }
        let load = self.load(c, many);
        let reads = self.number(&c.reads, 0..=100, "percentage of reads");
        let keys = self.number(&c.keys, 1..=10_000_000, "number of keys");
        let mut tag = c.tag.as_ref().map(|t| t.get_ref().clone());
        if let Some(t) =
            c.tag.as_ref().filter(|t| t.get_ref().is_empty() || t.get_ref().contains(['{', '}']))
        {
            self.wrong(t.span(), "no hash tag", "the text between the braces, such as: user1");
        }
        if let Some(node) = &c.node {
            if let Some(tag) = &c.tag {
                self.wrong(tag.span(), "`tag` and `node` exclude each other", "leave one out");
            }
            let index = self.node_index(node)?;
            tag = Some(self.key_of(index));
        }
        let size = self.number(&c.value_size, 1..=1_000_000, "size of a value");
        let from_replica = c
            .read_from
            .as_ref()
            .is_some_and(|from| matches!(from.get_ref(), ReadFromWord::Replica));
        let read_from = if from_replica { ReadFrom::Replica } else { ReadFrom::Master };
        if let (Some(from), None | Some(0)) = (&c.read_from, reads) {
            self.wrong(from.span(), "this client does not read", "add for example: reads = 50");
        }
        let zipf =
            c.spread.as_ref().is_some_and(|spread| matches!(spread.get_ref(), SpreadWord::Zipf));
        let spread = if zipf { Spread::Zipf } else { Spread::Uniform };
        let wait = c.wait.as_ref().and_then(|w| self.wait(w));
        Some(ClientSpec::App(Box::new(AppSpec {
            seeds: Vec::new(),
            rules: rules?,
            load: load?,
            reads: reads.unwrap_or(0) as u32 * 10,
            read_from,
            keys: Keys { count: keys.unwrap_or(1000) as u32, spread, tag },
            value_size: size.unwrap_or(16) as u32,
            wait,
        })))
    }

    /// Returns the client library's rules, with any overrides from the `[[client]]` table applied.
    fn rules(&mut self, c: &schema::Client) -> Option<Rules> {
        let mut rules = match &c.library {
            Some(name) => {
                self.pick(name, "library", Rules::ALL.map(|rules| (rules.name, rules)))?
            }
            None => Rules::PLAIN,
        };
        let time = |t: &Spanned<schema::Time>| Some(t.get_ref().0.max(Dur::ms(1)));
        rules.timeout = c.timeout.as_ref().map_or(rules.timeout, time);
        rules.connect_timeout = match (&c.connect_timeout, &c.timeout) {
            (Some(t), _) => time(t),
            // As in redis-py, the connect timeout falls back to `timeout` if `connect-timeout` is
            // not set.
            (None, Some(t)) if rules.connect_timeout.is_none() => time(t),
            _ => rules.connect_timeout,
        };
        if let Some(n) = self.number(&c.retries, 0..=100, "number of retries") {
            rules.retries = n as u32;
            if rules.one_budget {
                rules.redirections = n as u32;
            }
        }
        Some(rules)
    }

    fn load(&mut self, c: &schema::Client, many: bool) -> Option<Load> {
        if c.workers.is_some() {
            for (key, span) in [
                ("rate", span(&c.rate)),
                ("in-flight", span(&c.in_flight)),
                ("arrivals", span(&c.arrivals)),
            ] {
                if let Some(span) = span {
                    let help =
                        "`workers` ask again when they are answered; leave one of the two out";
                    self.wrong(span, format!("`{key}` and `workers` exclude each other"), help);
                }
            }
            let workers = self.number(&c.workers, 1..=10_000, "number of workers")?;
            let think = c.think.as_ref().map_or(Dur::ZERO, |t| t.get_ref().0);
            return Some(Load::Closed { workers: workers as u32, think });
        }
        if let Some(think) = &c.think {
            self.wrong(think.span(), "`think` is for workers", "add for example: workers = 8");
        }
        let in_flight = self.number(&c.in_flight, 1..=10_000, "number of commands");
        let poisson = c.arrivals.as_ref().is_some_and(|a| *a.get_ref() == Arrivals::Poisson);
        let in_flight = in_flight.unwrap_or(if many { 64 } else { 1 }) as u32;
        Some(Load::Open { interval: self.every(c, 100), poisson, in_flight })
    }

    fn wait(&mut self, w: &Spanned<schema::Wait>) -> Option<(u32, Dur)> {
        let t = w.get_ref();
        let message = "`wait` does not say for how many replicas";
        self.need(&t.replicas, w.span(), message, "add: replicas = 1")?;
        let replicas = self.number(&t.replicas, 1..=1000, "number of replicas")?;
        Some((
            replicas as u32,
            t.timeout.as_ref().map_or(Dur::secs(1), |t| t.get_ref().0.max(Dur::ms(1))),
        ))
    }

    fn only_for<T>(&mut self, value: &Option<Spanned<T>>, key: &str, kinds: &str) {
        if let Some(v) = value {
            self.wrong(v.span(), format!("`{key}` is for {kinds}"), "leave it out");
        }
    }

    /// Returns a key in a slot that the node owns when the cluster is formed, or any key if it owns
    /// none.
    fn key_of(&self, node: usize) -> String {
        let key = |i: u32| format!("k{i}");
        if node >= self.masters {
            return key(0);
        }
        let (first, last) = master_range(node as u32, self.masters as u32);
        (0..)
            .map(key)
            .find(|k| (first..=last).contains(&key_slot(k.as_bytes())))
            .unwrap_or_default()
    }
}
