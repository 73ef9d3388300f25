//! What is known about a real deployment: what each of its processes has replied, or how it has
//! failed to reply. What no reply shows stays unknown.
//!
//! `read` finds the replies in a text, and `skim` their fields if that fails. `live` gets such a
//! text from running processes.

mod connection;
mod fields;
mod gap;
pub(crate) mod live;
mod merger;
mod permissions;
mod read;
mod records;
mod skim;
mod slots;
mod surroundings;
#[cfg(test)]
mod tests;
mod trouble;
mod values;

use std::collections::BTreeMap;

pub use connection::Connection;
use engine::base::{Bilingual, Error, error, text, tr};
pub use engine::redis_output::Address;
use engine::redis_output::{NodeName, NodesText};
pub use gap::Gap;
pub use permissions::Hindrance;
pub use read::{Reading, is_about_sentinels, missing_replies_error};
pub(crate) use records::{NumberedRecord, Records};
pub(crate) use skim::skim;
pub(crate) use slots::{SlotClaims, count_field, counted_keys};
use support::paste::CliLogin;
pub(crate) use trouble::HUNG;
pub use values::{Eviction, Fields, RecordFlag, Role};

/// The channel to which each sentinel subscribes on each server. It is also the name of the field
/// that holds the number of its subscribers.
pub(crate) const HELLO: &str = "__sentinel__:hello";

#[derive(Clone, Debug, Default)]
pub struct Evidence {
    /// One for each process that was asked, in the order of the text. A later reply of a process
    /// replaces its earlier reply to the same command.
    pub witnesses: Vec<Witness>,
    /// The lines that report trouble which the witnesses do not record, such as
    /// `[ERR] Nodes don't agree about configuration!`.
    pub complaints: Vec<Complaint>,
    /// The words that the text has in place of node ids, such as `m1` or `07c37dfe...`.
    pub words: BTreeMap<NodeName, String>,
    /// The clearest sign that a part of the text is missing.
    pub gap: Option<Gap>,
    /// How redis-cli was called, as far as the text shows it.
    pub login: CliLogin,
}

impl Evidence {
    /// Reads the replies in the file `name`, with or without the prompts and commands around them.
    ///
    /// # Errors
    /// Returns the mistakes in a reply, or one error if the text is something else.
    pub fn read(name: &str, text: &str) -> Result<Evidence, Vec<Error>> {
        Ok(Reading::of(name, text)?.evidence)
    }

    /// Returns a node's id as the text has it.
    pub fn shown_id(&self, id: NodeName) -> String {
        self.words.get(&id).cloned().unwrap_or_else(|| id.to_string())
    }

    /// Lists the servers that say that they are masters. `None` if none does.
    fn running_masters(&self) -> Option<String> {
        let is_master = |witness: &&Witness| witness.fields.role() == Some(Role::Master);
        let masters = self.witnesses.iter().filter(is_master);
        let names = Vec::from_iter(masters.filter_map(|w| Some(w.address.as_ref()?.to_string())));
        (!names.is_empty()).then(|| names.join(", "))
    }

    fn unmonitored_error(&self, name: &str) -> Error {
        let mut error = error!(
            "no sentinel that has replied monitors the master",
            "有回复的哨兵都没有监控这个主节点"
        )
        .at(name);
        if let Some(masters) = self.running_masters() {
            error = error.within(|what| {
                text!(
                    "{what}. Running as a master: {masters}",
                    "{what}。以主节点身份运行的有：{masters}"
                )
            });
        }
        error.with_help(text!(
            "check its name with SENTINEL MASTERS, and ask the other sentinels. If none knows \
             it, run SENTINEL MONITOR on each",
            "请用 SENTINEL MASTERS 核对名称，并询问其他哨兵。如果都不认识它，请在每个哨兵上执行 \
             SENTINEL MONITOR"
        ))
    }

    /// Returns an error about the first silence or complaint in the file `name`, which may explain
    /// why a reply is missing.
    pub fn first_trouble(&self, name: &str) -> Option<Error> {
        let has_records = self.witnesses.iter().any(|witness| !witness.records.is_empty());
        if !has_records && self.witnesses.iter().any(Witness::lacks_the_master) {
            return Some(self.unmonitored_error(name));
        }
        for witness in &self.witnesses {
            if let Some(silence) = &witness.silence {
                let problem = Bilingual::new(|| match &witness.address {
                    Some(address) => silence.describe(&address.to_string()),
                    None => silence.describe(&tr!("the process", "该进程")),
                });
                return Some(Error::new(problem).at(name));
            }
        }
        let Complaint { line, text } = self.complaints.first()?;
        Some(
            error!("an error in place of a reply: {text}", "这里是错误信息，而不是回复：`{text}`")
                .at(format!("{name}:{line}")),
        )
    }
}

/// The kind of a process, which determines the commands sent to it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Asked<'a> {
    ClusterNode,
    /// A sentinel, about the master with this name.
    Sentinel(&'a str),
    /// A master or replica that sentinels monitor.
    Server,
}

/// The directive that lets Valkey load the dumps of later releases, and those of Redis.
pub(crate) const VERSION_CHECK: &str = "rdb-version-check";

/// Returns the commands whose replies are evidence, as lists of words. They are read-only, and
/// their replies contain no password.
pub(crate) fn questions(asked: Asked<'_>) -> Vec<Vec<&str>> {
    let info = vec!["info"];
    let min_replicas = vec!["config", "get", "min-replicas-*"];
    let version_check = vec!["config", "get", VERSION_CHECK];
    let save = vec!["config", "get", "save"];
    let dir = vec!["config", "get", "dir"];
    let dbfilename = vec!["config", "get", "dbfilename"];
    match asked {
        Asked::ClusterNode => vec![
            vec!["cluster", "nodes"],
            info,
            vec!["cluster", "info"],
            vec!["config", "get", "cluster-*"],
            version_check,
            min_replicas,
            save,
            dir,
            dbfilename,
        ],
        Asked::Sentinel(group) => vec![
            vec!["sentinel", "master", group],
            vec!["sentinel", "replicas", group],
            vec!["sentinel", "sentinels", group],
            vec!["sentinel", "myid"],
            info,
        ],
        Asked::Server => {
            let hello = vec!["pubsub", "numsub", HELLO];
            vec![info, version_check, min_replicas, save, dir, dbfilename, hello]
        }
    }
}

/// A process that was asked.
#[derive(Clone, Debug, Default)]
pub struct Witness {
    /// From the prompt, an error of redis-cli, or the `myself` line. `None` if none shows it.
    pub address: Option<Address>,
    /// Set if the latest question got no usable reply.
    pub silence: Option<Silence>,
    /// The reply to CLUSTER NODES, a nodes.conf, or the nodes that `redis-cli --cluster check`
    /// lists.
    pub table: Option<NodesText>,
    /// Whether `table` is from `redis-cli --cluster check`, which omits failing nodes and times.
    pub is_check: bool,
    /// The fields of INFO, CLUSTER INFO and CONFIG GET, such as `slave_repl_offset` and `db0`.
    pub fields: Fields,
    /// The entries of SENTINEL MASTER, MASTERS, REPLICAS and SENTINELS.
    pub records: Records,
    /// Whether `records` has the whole reply to SENTINEL MASTERS.
    pub lists_all_masters: bool,
    /// The errors in reply to the questions that only add details, by command.
    pub refusals: BTreeMap<&'static str, String>,
    permissions: permissions::Permissions,
}

impl Witness {
    /// Returns whether any reply of the process is known.
    pub fn has_replied(&self) -> bool {
        self.table.is_some() || !self.fields.is_empty() || !self.records.is_empty()
    }

    /// Returns the addresses of the replicas that a master lists in INFO. `redis-cli --rdb` is
    /// listed too, but without a port.
    pub fn connected_replicas(&self) -> Vec<Address> {
        let lines = self.fields.numbered("slave").into_values();
        lines.filter_map(Fields::address).filter(|address| address.port > 0).collect()
    }

    /// Returns whether the process is a sentinel that does not monitor the master in question.
    pub fn lacks_the_master(&self) -> bool {
        matches!(&self.silence, Some(Silence::Error(error)) if error.contains("No such master"))
            || self.fields.count("sentinel_masters") == Some(0)
    }
}

/// Why a process gave no usable reply.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Silence {
    /// Its host refused the connection, so the process is not running.
    Refused,
    /// It accepted the connection, but did not reply in time.
    Hung,
    /// The connection failed in another way. The host is off, or cut off.
    Unreachable,
    /// There was no reply in time, and it is not known whether there was a connection.
    TimedOut,
    /// It runs, and replied with this error, such as NOAUTH or LOADING.
    Error(String),
}

impl Silence {
    /// Returns a sentence about the silent process `who`.
    pub fn describe(&self, who: &str) -> String {
        match self {
            Silence::Refused => tr!("{who} refused the connection", "{who} 拒绝了连接"),
            Silence::Hung => tr!(
                "{who} accepted the connection, but did not reply",
                "{who} 接受了连接，但没有回复"
            ),
            Silence::Unreachable => tr!("the connection to {who} failed", "无法连接到 {who}"),
            Silence::TimedOut => tr!("{who} did not reply", "{who} 没有回复"),
            Silence::Error(error) => tr!("{who} refused: {error}", "{who} 拒绝了请求：`{error}`"),
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Complaint {
    /// Starts at 1.
    pub line: usize,
    pub text: String,
}
