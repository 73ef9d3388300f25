//! INFO, with one function per section, and ROLE.

mod replication;
pub(crate) mod server;
mod storage;

pub use replication::role;

use std::fmt::Write;

use super::{Caller, Command, Cx, Reply, Server, Value, arg_text};
use crate::base::{Address, Hex};

struct Section {
    /// The INFO argument that selects this section.
    name: &'static str,
    title: &'static str,
    write: fn(&Server, &Cx<'_>, &mut InfoText),
}

/// The sections in Redis's order.
///
/// redis: genRedisInfoString @7.0.15
/// deviates: the sections cpu and latencystats are missing.
const SECTIONS: &[Section] = &[
    Section { name: "server", title: "Server", write: server::server },
    Section { name: "clients", title: "Clients", write: server::clients },
    Section { name: "memory", title: "Memory", write: storage::memory },
    Section { name: "persistence", title: "Persistence", write: storage::persistence },
    Section { name: "stats", title: "Stats", write: server::stats },
    Section { name: "replication", title: "Replication", write: replication::replication },
    Section { name: "module_list", title: "Modules", write: |_, _, _| {} },
    Section { name: "commandstats", title: "Commandstats", write: server::commandstats },
    Section { name: "errorstats", title: "Errorstats", write: server::errorstats },
    Section { name: "cluster", title: "Cluster", write: server::cluster },
    Section { name: "keyspace", title: "Keyspace", write: storage::keyspace },
];

/// The text of an INFO section, as `name:value` lines.
#[derive(Default)]
pub(crate) struct InfoText(pub String);

impl InfoText {
    pub fn put(&mut self, name: &str, value: impl InfoValue) {
        self.0.push_str(name);
        self.0.push(':');
        value.show(&mut self.0);
        self.0.push_str("\r\n");
    }

    /// Writes a section's heading, after an empty line unless it is the first.
    fn begin_section(&mut self, title: &str) {
        if !self.0.is_empty() {
            self.0.push_str("\r\n");
        }
        self.0.extend(["# ", title, "\r\n"]);
    }

    /// Appends `label` and `value` to the current line.
    fn append(&mut self, label: &str, value: impl InfoValue) {
        self.0.push_str(label);
        value.show(&mut self.0);
    }

    fn end_line(&mut self) {
        self.0.push_str("\r\n");
    }

    fn put_all<const N: usize>(&mut self, fields: [(&str, u64); N]) {
        for (name, value) in fields {
            self.put(name, value);
        }
    }
}

/// A value that can be written to an INFO field. Integers bypass `std::fmt` for speed.
pub(crate) trait InfoValue {
    fn show(&self, out: &mut String);
}

macro_rules! impl_for_integers {
    ($($integer:ty),*) => {$(
        impl InfoValue for $integer {
            fn show(&self, out: &mut String) {
                out.push_str(itoa::Buffer::new().format(*self));
            }
        }
    )*};
}
impl_for_integers!(u8, u16, u32, u64, usize, i32, i64);

impl InfoValue for str {
    fn show(&self, out: &mut String) {
        out.push_str(self);
    }
}

impl InfoValue for String {
    fn show(&self, out: &mut String) {
        out.push_str(self);
    }
}

impl InfoValue for std::fmt::Arguments<'_> {
    fn show(&self, out: &mut String) {
        let _ = out.write_fmt(*self);
    }
}

impl InfoValue for Address {
    fn show(&self, out: &mut String) {
        out.push_str(&self.to_string());
    }
}

impl InfoValue for Hex<'_> {
    fn show(&self, out: &mut String) {
        out.push_str(str::from_utf8(&self.digits()).unwrap_or_default());
    }
}

impl<T: InfoValue + ?Sized> InfoValue for &T {
    fn show(&self, out: &mut String) {
        (*self).show(out);
    }
}

/// INFO [section...]. redis: infoCommand, genInfoSectionDict @7.0.15
pub fn run(server: &mut Server, cx: &mut Cx<'_>, _: Caller, args: &Command) -> Reply {
    let chosen: Vec<String> =
        args[1..].iter().map(|word| arg_text(word).to_ascii_lowercase()).collect();
    let has = |name: &str| chosen.iter().any(|word| word == name);
    let all = has("all") || has("everything");
    let default = chosen.is_empty() || has("default");
    let mut text = InfoText(String::with_capacity(4096));
    for section in SECTIONS {
        let is_named = has(section.name) || (section.name == "module_list" && has("modules"));
        let is_default = default && section.name != "commandstats";
        if !(all || is_default || is_named) {
            continue;
        }
        text.begin_section(section.title);
        (section.write)(server, cx, &mut text);
    }
    Ok(Value::Verbatim { format: *b"txt", text: text.0.into_bytes() })
}
