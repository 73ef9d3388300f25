//! Converts the `[[client]]` tables of a scenario to the clients of a plan.

mod app;

use std::{ops::Range, path::Path, sync::Arc};

use serde_spanned::Spanned;

use super::errors::too_many;
use super::{Lower, NODE_EXAMPLE, span};
use crate::table::Name;
use crate::{Secrets, schema};
use engine::base::Address;
use engine::base::{Dur, Error, Localized, localized, tr};
use engine::params::unknown;
use engine::redis::tools::clients::sentinel::{Preset, SentinelClientSpec};
use engine::redis::tools::clients::{ClientSpec, session::Session};
use engine::world::plan::{ClientPlan, NodeSpec, Place};
use slot::key_slot;

pub const MAX_CLIENTS: usize = 1000;
pub(super) const CLIENTS: Localized = localized("clients", "客户端");
const LIBRARY: Localized = localized("library", "客户端库");
pub const CLIENT_KINDS: [&str; 6] =
    ["app", "cluster-writer", "sentinel-writer", "writer", "prober", "outside"];
/// Maximum size of a recorded session in bytes. This is enough for about four million requests.
pub const MAX_SESSION_BYTES: u64 = 256 << 20;
/// Default timeout for Sentinel-aware clients.
const SENTINEL_TIMEOUT: Dur = Dur::ms(500);
/// Default numbers of commands per second.
pub(super) const DEFAULT_RATE: u64 = 100;
const PROBER_RATE: u64 = 500;
/// The value of `AppSpec::reads` at which all commands read.
pub(super) const PERMILLE: u32 = 1000;
/// Default number of commands that an `app` has in flight.
const APP_IN_FLIGHT: i64 = 64;

/// The kinds of client that talk to one fixed node.
#[derive(Clone, Copy)]
enum SingleNodeKind {
    Writer,
    Prober,
}

impl SingleNodeKind {
    fn name(self) -> &'static str {
        match self {
            Self::Writer => "writer",
            Self::Prober => "prober",
        }
    }

    fn default_rate(self) -> u64 {
        match self {
            Self::Writer => DEFAULT_RATE,
            Self::Prober => PROBER_RATE,
        }
    }
}

/// Reports an error for each listed key that is set, because this kind of client does not take it.
macro_rules! refuse_keys {
    ($self:ident, $client:ident: $($key:ident)*) => {
        $($self.refuse_key($client, span(&$client.$key), Name::of(stringify!($key)).as_str());)*
    };
}

impl Lower {
    pub(super) fn clients(&mut self, list: &[Spanned<schema::Client>]) {
        for (i, client) in list.iter().enumerate() {
            if self.clients.len() >= MAX_CLIENTS {
                self.report(client.span(), too_many(CLIENTS, MAX_CLIENTS), None);
                return;
            }
            self.client(i, client);
        }
    }

    fn client(&mut self, i: usize, table: &Spanned<schema::Client>) {
        let client = table.get_ref();
        let names = self.client_names(i, table);
        let kind = self.require(&client.kind, table.span(), "kind = \"app\"");
        let Some(kind) = kind else { return };
        let spec = match kind.get_ref().as_str() {
            "app" => self.app(client, APP_IN_FLIGHT),
            "cluster-writer" => self.app(client, 1),
            "writer" => self.single_node_client(client, SingleNodeKind::Writer, table.span()),
            "prober" => self.single_node_client(client, SingleNodeKind::Prober, table.span()),
            "sentinel-writer" => self.sentinel_writer(client, table.span()),
            "outside" => self.recorded_client(client),
            _ => {
                let what = localized("kind of client", "客户端类型");
                self.reject(kind.span(), unknown(what, kind.get_ref(), &CLIENT_KINDS), None)
            }
        };
        if kind.get_ref() != "outside" {
            refuse_keys!(self, client: session);
        }
        let Some(spec) = spec else { return };
        for name in names {
            let place = Place {
                host: client.host.clone(),
                rack: client.rack.clone(),
                zone: client.zone.clone(),
            };
            let mut spec = spec.clone();
            if let ClientSpec::Sentinel(spec) = &mut spec {
                // Prefix the keys with the client's name, so that clients never share keys.
                spec.prefix.clone_from(&name);
            }
            self.clients.push(ClientPlan { name, ip: Address::LOCALHOST, place, spec });
        }
    }

    /// Returns one name for each client of the table with index `i`.
    fn client_names(&mut self, i: usize, table: &Spanned<schema::Client>) -> Vec<String> {
        let client = table.get_ref();
        let count = self.number(&client.count, 1..=MAX_CLIENTS as i64, "count");
        let name = match &client.name {
            Some(name) => self.new_name(name),
            None => format!("client{}", i + 1),
        };
        let names: Vec<String> = match count {
            None | Some(1) => vec![name],
            Some(n) => (1..=n).map(|k| format!("{name}-{k}")).collect(),
        };
        for name in &names {
            let taken = self.nodes.iter().any(|n| n.name == *name)
                || self.clients.iter().any(|o| o.name == *name);
            if taken || name == "all" || name.starts_with("redis-cli") {
                let place = client.name.as_ref().map_or(table.span(), Spanned::span);
                self.report(
                    place,
                    tr!("the name `{name}` is already in use", "名字 `{name}` 已被占用"),
                    None,
                );
            }
        }
        names
    }

    /// Converts a client that finds its master through sentinels.
    fn sentinel_writer(
        &mut self,
        client: &schema::Client,
        place: Range<usize>,
    ) -> Option<ClientSpec> {
        refuse_keys!(self, client: arrivals workers think reads read_from keys spread tag);
        refuse_keys!(self, client: value_size throughput connect_timeout retries wait node key);
        refuse_keys!(self, client: sentinel_timeout endpoint reconnect_on_readonly);
        let preset = match &client.library {
            Some(name) => self.look_up(name, LIBRARY, Preset::ASKING)?,
            None => Preset::RedisPy,
        };
        let sentinels = self.nodes.iter().filter(|node| node.sentinel.is_some());
        let sentinels = sentinels.map(NodeSpec::addr).collect();
        let first_master =
            self.nodes.iter().find_map(|node| node.sentinel.as_ref()?.masters.first());
        let Some(group) = first_master.map(|master| master.name.clone()) else {
            let help = tr!(
                "add a [sentinel] table, or use `kind = \"app\"`, which needs no sentinels",
                "请添加 [sentinel] 表，或改用不需要哨兵的 `kind = \"app\"`"
            );
            return self.reject(
                place,
                tr!(
                    "this client needs sentinels, but the scenario has none",
                    "这个客户端需要哨兵，但场景中没有哨兵"
                ),
                help,
            );
        };
        let window = self.number(&client.in_flight, 1..=10_000, "in-flight");
        Some(ClientSpec::Sentinel(Box::new(SentinelClientSpec {
            preset,
            group,
            sentinels,
            addr: None,
            prefix: String::new(),
            interval: self.interval(client, DEFAULT_RATE),
            window: window.unwrap_or(1) as usize,
            timeout: client.timeout.as_ref().map_or(SENTINEL_TIMEOUT, timeout),
        })))
    }

    /// Converts a client that replays the recorded requests of external programs.
    fn recorded_client(&mut self, client: &schema::Client) -> Option<ClientSpec> {
        refuse_keys!(self, client: rate count);
        let Some(file) = &client.session else { return Some(ClientSpec::Outside(Arc::default())) };
        match read_session(&self.input.source.dir.join(file.get_ref()), &self.input.source.secrets)
        {
            Ok(session) => Some(ClientSpec::Outside(Arc::new(session))),
            Err(wrong) => self.reject(file.span(), format!("{}: {wrong}", file.get_ref()), None),
        }
    }

    fn interval(&mut self, client: &schema::Client, default: u64) -> Dur {
        let rate = self.number(&client.rate, 1..=100_000, "rate");
        Dur(1_000_000 / rate.map_or(default, |r| r as u64))
    }

    fn single_node_client(
        &mut self,
        client: &schema::Client,
        kind: SingleNodeKind,
        place: Range<usize>,
    ) -> Option<ClientSpec> {
        refuse_keys!(self, client: library arrivals in_flight workers think reads read_from keys);
        refuse_keys!(self, client: spread tag value_size timeout connect_timeout retries wait);
        refuse_keys!(self, client: throughput sentinel_timeout endpoint reconnect_on_readonly);
        let interval = self.interval(client, kind.default_rate());
        let node = self.require(&client.node, place, NODE_EXAMPLE)?;
        let index = self.node_index(node)?;
        if self.nodes[index].sentinel.is_some() {
            let kind = kind.name();
            let name = &self.nodes[index].name;
            self.notes.push(tr!(
                "{name} is a sentinel, so it refuses every write of the {kind}. A client with kind \
                 = \"sentinel-writer\" asks the sentinels for the master",
                "{name} 是哨兵，会拒绝 {kind} 的所有写入。`kind = \"sentinel-writer\"` \
                 的客户端才会向哨兵询问主节点"
            ));
        }
        let key = match &client.key {
            Some(key) => key.get_ref().clone(),
            None => self.key_owned_by(index),
        };
        let node = self.nodes[index].addr();
        Some(match kind {
            SingleNodeKind::Writer => ClientSpec::Writer { node, key, interval, reconnects: true },
            SingleNodeKind::Prober => ClientSpec::Prober { node, key, period: interval },
        })
    }

    fn refuse_key(&mut self, client: &schema::Client, place: Option<Range<usize>>, key: &str) {
        if let (Some(place), Some(kind)) = (place, &client.kind) {
            let message = tr!(
                "a client of kind `{}` does not take `{key}`",
                "`{}` 类型的客户端不支持 `{key}`",
                kind.get_ref()
            );
            self.report(
                place,
                message,
                tr!("remove the key, or change `kind`", "请删除这个键，或修改 `kind`"),
            );
        }
    }

    /// Returns a key in a slot that the node owns when the cluster is formed, or any key if it owns
    /// none.
    fn key_owned_by(&self, node: usize) -> String {
        let key = |i: u32| format!("k{i}");
        let Some(own) = self.layout.get(node).filter(|own| !own.slots.is_empty()) else {
            return key(0);
        };
        (0..).map(key).find(|k| own.slots.contains(key_slot(k.as_bytes()))).unwrap_or_default()
    }
}

/// Converts a timeout, which is at least a millisecond.
fn timeout(time: &Spanned<schema::Time>) -> Dur {
    time.get_ref().0.max(Dur::ms(1))
}

fn read_session(path: &Path, secrets: &Secrets) -> Result<Session, Error> {
    let text = secrets.in_session(&support::load_text(path, MAX_SESSION_BYTES)?.text);
    Session::read(&text).map_err(|(line, wrong)| {
        let typed = text.lines().nth(line - 1).unwrap_or_default();
        let message = tr!("line {line}: {wrong}", "第 {line} 行：{wrong}");
        Error::new(support::lookalike::with_fix(message, typed))
    })
}
