//! What is known about a real deployment: what each of its processes has replied, or how it has
//! failed to reply. What no reply shows stays unknown.

use std::collections::BTreeMap;
use std::fmt;

use crate::text::NodesText;

/// The fields of a reply, by name.
pub(crate) type Fields = BTreeMap<String, String>;

#[derive(Clone, Debug, Default)]
pub(crate) struct Evidence {
    /// One for each process that was asked, in the order of the text. A later reply of a process
    /// replaces its earlier reply to the same command.
    pub witnesses: Vec<Witness>,
    /// The lines that report trouble which the witnesses do not record, such as
    /// `[ERR] Nodes don't agree about configuration!`.
    pub complaints: Vec<Complaint>,
}

/// A process that was asked.
#[derive(Clone, Debug, Default)]
pub(crate) struct Witness {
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
    pub records: Vec<Fields>,
}

/// Why a process gave no usable reply.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Silence {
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

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Complaint {
    /// Starts at 1.
    pub line: usize,
    pub text: String,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Address {
    /// A name or an IP address, without brackets.
    pub host: String,
    pub port: u16,
}

impl fmt::Display for Address {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.host.contains(':') {
            return write!(f, "[{}]:{}", self.host, self.port);
        }
        write!(f, "{}:{}", self.host, self.port)
    }
}
