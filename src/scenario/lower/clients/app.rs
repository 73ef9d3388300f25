//! Converts the clients that model an application: their library, their load and their keys.

use std::ops::Range;

use serde_spanned::Spanned;

use super::{DEFAULT_RATE, LIBRARY, timeout};
use crate::lower::{Lower, errors::out_of_range, span};
use crate::schema::{self, Arrivals, ReadFromWord, SpreadWord};
use engine::base::{Dur, tr};
use engine::redis::tools::clients::workload::{Keys, Load, Spread};
use engine::redis::tools::clients::{AppSpec, ClientSpec, Endpoint, LibraryRules, ReadFrom};

const DEFAULT_KEY_COUNT: i64 = 1000;
const DEFAULT_VALUE_BYTES: i64 = 16;
const PERMILLE_PER_PERCENT: u32 = 10;

impl Lower {
    pub(super) fn app(
        &mut self,
        client: &schema::Client,
        default_in_flight: i64,
    ) -> Option<ClientSpec> {
        self.refuse_key(client, span(&client.key), "key");
        let rules = self.rules(client);
        let endpoint = self.endpoint(client);
        let load = self.load(client, default_in_flight);
        let reads = self.number(&client.reads, 0..=100, "reads");
        let keys = self.app_keys(client)?;
        let size = self.number(&client.value_size, 1..=1_000_000, "value-size");
        let read_from = self.read_from(client, reads);
        let wait = client.wait.as_ref().and_then(|w| self.wait(w));
        let mut app = AppSpec {
            seeds: Vec::new(),
            rules: rules?,
            load: load?,
            reads: reads.unwrap_or(0) as u32 * PERMILLE_PER_PERCENT,
            read_from,
            keys,
            value_size: size.unwrap_or(DEFAULT_VALUE_BYTES) as u32,
            throughput: None,
            wait,
            endpoint,
            reconnects_on_read_only: client
                .reconnect_on_readonly
                .as_ref()
                .is_some_and(|it| *it.get_ref()),
        };
        self.declare_throughput(client, &mut app);
        if let Some(reconnects) = &client.reconnect_on_readonly
            && !reconnects.get_ref()
            && !app.stays_on_replica()
        {
            self.notes.push(tr!(
                "`reconnect-on-readonly = false` has no effect, because `{}` always leaves a \
                 replica",
                "`{}` 遇到从节点总会离开，所以 `reconnect-on-readonly = false` 不起作用",
                app.rules.name
            ));
        }
        Some(ClientSpec::App(Box::new(app)))
    }

    fn endpoint(&mut self, client: &schema::Client) -> Option<Endpoint> {
        if self.nodes.iter().any(|node| node.conf.cluster_enabled) {
            self.refuse_in_cluster(span(&client.endpoint), "endpoint");
            self.refuse_in_cluster(span(&client.reconnect_on_readonly), "reconnect-on-readonly");
            return None;
        }
        if let Some(table) = client.endpoint.as_ref().map(Spanned::get_ref) {
            let moves_after = table.moves_after.as_ref().map_or(Dur::ZERO, |time| time.get_ref().0);
            return Some(Endpoint { moves_after, closes_connections: table.closes_connections });
        }
        let library = client.library.as_ref()?.get_ref();
        let has_sentinels = self.nodes.iter().any(|node| node.sentinel.is_some());
        if has_sentinels || library == LibraryRules::PLAIN.name {
            return None;
        }
        let note = tr!(
            "`{library}` uses one address, like a DNS name, that moves to a new master at once; \
             open connections stay with the old one (see `endpoint`)",
            "`{library}` 只用一个地址（类似域名），它会立即指向新的主节点，已有连接仍留在旧主节点上（见 `endpoint`）"
        );
        if !self.notes.contains(&note) {
            self.notes.push(note);
        }
        Some(Endpoint::default())
    }

    fn refuse_in_cluster(&mut self, place: Option<Range<usize>>, key: &str) {
        let Some(place) = place else { return };
        self.report(
            place,
            tr!(
                "`{key}` has no effect in a cluster, where a client follows the slot map",
                "集群中的客户端按槽映射访问节点，`{key}` 不起作用"
            ),
            tr!("remove it, or use [replication]", "请删除它，或改用 [replication]"),
        );
    }

    /// `reads` is the percentage of commands that read.
    fn read_from(&mut self, client: &schema::Client, reads: Option<i64>) -> ReadFrom {
        if let (Some(from), None | Some(0)) = (&client.read_from, reads) {
            self.report(
                from.span(),
                tr!(
                    "`read-from` has no effect, because this client does not read",
                    "这个客户端不做读操作，`read-from` 不起作用"
                ),
                tr!(
                    "add a percentage of reads, such as `reads = 50`",
                    "请加上读操作的百分比，例如 `reads = 50`"
                ),
            );
        }
        match client.read_from.as_ref().map(Spanned::get_ref) {
            Some(ReadFromWord::Replica) => ReadFrom::Replica,
            Some(ReadFromWord::Master) | None => ReadFrom::Master,
        }
    }

    fn app_keys(&mut self, client: &schema::Client) -> Option<Keys> {
        let count = self.number(&client.keys, 1..=10_000_000, "keys");
        let mut tag = client.tag.as_ref().map(|t| t.get_ref().clone());
        if let Some(given) = &client.tag
            && (given.get_ref().is_empty() || given.get_ref().contains(['{', '}']))
        {
            self.report(
                given.span(),
                tr!(
                    "`tag` must not be empty or contain braces",
                    "`tag` 不能为空，也不能含有花括号"
                ),
                tr!(
                    "write only the text between the braces, such as `tag = \"user1\"`",
                    "只写花括号里的文本，例如 `tag = \"user1\"`"
                ),
            );
        }
        if let Some(node) = &client.node {
            if let Some(tag) = &client.tag {
                self.report_conflict(tag.span(), "tag", "node");
            }
            let index = self.node_index(node)?;
            tag = Some(self.key_owned_by(index));
        }
        let spread = match client.spread.as_ref().map(Spanned::get_ref) {
            Some(SpreadWord::Zipf) => Spread::Zipf,
            Some(SpreadWord::Uniform) | None => Spread::Uniform,
        };
        Some(Keys { count: count.unwrap_or(DEFAULT_KEY_COUNT) as u32, spread, tag })
    }

    /// Returns the client library's rules, with any overrides from the `[[client]]` table applied.
    fn rules(&mut self, client: &schema::Client) -> Option<LibraryRules> {
        let mut rules = match &client.library {
            Some(name) => self.look_up(name, LIBRARY, LibraryRules::by_name())?,
            None => LibraryRules::PLAIN,
        };
        let own_timeout = client.timeout.as_ref().map(timeout);
        rules.timeout = own_timeout.or(rules.timeout);
        // As in redis-py, the connect timeout falls back to `timeout`.
        rules.connect_timeout =
            client.connect_timeout.as_ref().map(timeout).or(rules.connect_timeout).or(own_timeout);
        if let Some(sentinel) = &mut rules.sentinel {
            sentinel.timeout = client.sentinel_timeout.as_ref().map(timeout);
        }
        if let Some(n) = self.number(&client.retries, 0..=100, "retries") {
            rules.retries = n as u32;
            rules.standalone.retries = n as u32;
            if let Some(sentinel) = &mut rules.sentinel {
                sentinel.retries = n as u32;
            }
            if rules.shares_retry_budget {
                rules.redirections = n as u32;
            }
        }
        Some(rules)
    }

    fn load(&mut self, client: &schema::Client, default_in_flight: i64) -> Option<Load> {
        if client.workers.is_some() {
            for (key, span) in [
                ("rate", span(&client.rate)),
                ("in-flight", span(&client.in_flight)),
                ("arrivals", span(&client.arrivals)),
            ] {
                if let Some(span) = span {
                    self.report_conflict(span, key, "workers");
                }
            }
            let workers = self.number(&client.workers, 1..=10_000, "workers")?;
            let think = client.think.as_ref().map_or(Dur::ZERO, |t| t.get_ref().0);
            return Some(Load::Closed { workers: workers as u32, think });
        }
        if let Some(think) = &client.think {
            self.report(
                think.span(),
                tr!("`think` needs `workers`", "`think` 需要与 `workers` 一起使用"),
                tr!("add it, for example `workers = 8`", "请补上，例如 `workers = 8`"),
            );
        }
        let in_flight = self.number(&client.in_flight, 1..=10_000, "in-flight");
        let poisson = client.arrivals.as_ref().is_some_and(|a| *a.get_ref() == Arrivals::Poisson);
        let in_flight = in_flight.unwrap_or(default_in_flight) as u32;
        Some(Load::Open { interval: self.interval(client, DEFAULT_RATE), poisson, in_flight })
    }

    fn wait(&mut self, wait: &Spanned<schema::Wait>) -> Option<(u32, Dur)> {
        let table = wait.get_ref();
        let replicas = self.require(&table.replicas, wait.span(), "replicas = 1")?;
        let range = 1..=1000;
        if !range.contains(replicas.get_ref()) {
            let help = tr!("to turn WAIT off, remove `wait`", "要关闭 WAIT，请删除 `wait`");
            return self.reject(replicas.span(), out_of_range("replicas", &range), help);
        }
        let time = match &table.timeout {
            // As in Redis, that is no limit.
            Some(time) if time.get_ref().0 == Dur::ZERO => Dur::ZERO,
            Some(time) => timeout(time),
            None => Dur::secs(1),
        };
        Some((*replicas.get_ref() as u32, time))
    }
}
