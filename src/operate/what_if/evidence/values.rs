//! Parses each field of a reply into its type. No module behind this one compares spellings.

use std::collections::BTreeMap;

use engine::params::{Config, Source, any_directive, directive};
use engine::redis_output::{Address, subfields};
use support::paste::PUNCTUATION;

/// The fields of a reply, or of a sentinel's record, by name. A field that is missing or cannot be
/// read has no value, so it is neither good nor bad.
#[derive(Clone, Debug, Default)]
pub struct Fields(BTreeMap<String, Field>);

#[derive(Clone, Debug)]
struct Field {
    text: String,
    /// `None` if no server prints this text in this field.
    value: Option<Value>,
}

#[derive(Clone, Debug)]
enum Value {
    Number(i128),
    Flag(bool),
    Role(Role),
    Eviction(Eviction),
    RecordFlags(Vec<RecordFlag>),
    /// A line such as `keys=3,expires=0`.
    Pairs(Fields),
    Text,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    Master,
    Replica,
}

/// The keys that a `maxmemory-policy` may evict.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Eviction {
    Nothing,
    Expiring,
    Any,
}

/// A word in the `flags` of a sentinel's record.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RecordFlag {
    Master,
    Replica,
    Sentinel,
    SubjectivelyDown,
    ObjectivelyDown,
    Disconnected,
    Promoted,
    /// One of the flags that come and go during failover attempts.
    Transient,
    /// A step in the reconfiguration of a server.
    Other,
}

/// The numbers on which a verdict may depend. Any other field is a number if it looks like one.
const NUMBERS: &str = "maxmemory used_memory mem_not_counted_for_evict keys expires \
    min_slaves_good_slaves slave_priority master_port master_last_io_seconds_ago \
    master_link_down_since_seconds slave-priority master-link-down-time s-down-time last-ping-sent \
    last-ping-reply last-ok-ping-reply config-epoch quorum num-slaves num-other-sentinels \
    down-after-milliseconds failover-timeout parallel-syncs \
    slave_repl_offset master_repl_offset";

/// Returns the words for which a field is true, and those for which it is false.
fn flag_words(name: &str) -> Option<(&'static [&'static str], &'static [&'static str])> {
    Some(match name {
        "loading" | "aof_enabled" | "cluster_enabled" | "sentinel_tilt" => (&["1"], &["0"]),
        "master_sync_in_progress" | "slave_read_only" | "replica_announced" => (&["1"], &["0"]),
        "aof_last_write_status" | "rdb_last_bgsave_status" => (&["ok"], &["err"]),
        "master-link-status" => (&["ok"], &["err"]),
        "master_link_status" => (&["up"], &["down"]),
        "cluster_state" => (&["ok"], &["fail"]),
        "cluster-require-full-coverage" => (&["yes"], &["no"]),
        "cluster-preferred-endpoint-type" => (&["hostname"], &["ip", "unknown-endpoint"]),
        "paused_actions" => (&["write", "all"], &["none"]),
        "master_failover_state" => {
            (&["waiting-for-sync"], &["no-failover", "failover-in-progress"])
        }
        _ => return None,
    })
}

impl Field {
    /// Words after a value of one word are a note. Further fields make it unreadable, and so do
    /// further digits after a single space, as in `1 000`.
    fn parse(name: &str, text: &str) -> Field {
        let mut words = text.split_ascii_whitespace();
        let (first, next) = (words.next().unwrap_or_default(), words.next().unwrap_or_default());
        let is_split_number = first.parse::<u64>().is_ok()
            && next.parse::<u64>().is_ok()
            && text.contains(&format!("{first} {next}"));
        let has_more = is_split_number
            || next.starts_with(char::is_lowercase)
                && next.trim_end_matches(':').contains([':', '=']);
        let word = match first.trim_matches('*').trim_end_matches(PUNCTUATION) {
            _ if has_more => text,
            "" => first,
            word => word,
        };
        let value = Value::parse(name, word);
        let text = match value {
            Some(Value::Text) if name == "name" || any_directive(name).is_some() => text,
            // The name of a host may end with a dot.
            None | Some(Value::Text) if next.is_empty() => first,
            _ => word,
        };
        Field { text: text.into(), value }
    }
}

impl Value {
    fn parse(name: &str, word: &str) -> Option<Value> {
        if let Some((on, off)) = flag_words(name) {
            return (on.contains(&word) || off.contains(&word))
                .then(|| Value::Flag(on.contains(&word)));
        }
        let is_setting = name.starts_with("cluster-") || name.starts_with("min-");
        if is_setting && directive(name).is_some() {
            Config::default().set(name, &[word], Source::File).ok()?;
        }
        Some(match (name, word) {
            ("role" | "role-reported", "master") => Value::Role(Role::Master),
            ("role" | "role-reported", "slave" | "replica") => Value::Role(Role::Replica),
            ("maxmemory_policy", _) => Value::Eviction(match word.split('-').next()? {
                "noeviction" => Eviction::Nothing,
                "volatile" => Eviction::Expiring,
                "allkeys" => Eviction::Any,
                _ => return None,
            }),
            ("flags", _) => {
                Value::RecordFlags(word.split(',').map(RecordFlag::parse).collect::<Option<_>>()?)
            }
            // The state of a master in a sentinel's INFO, and that of a replica in its master's.
            ("status", "ok") => Value::RecordFlags(Vec::new()),
            ("status", "sdown") => Value::RecordFlags(vec![RecordFlag::SubjectivelyDown]),
            ("status", "odown") => Value::RecordFlags(vec![RecordFlag::ObjectivelyDown]),
            ("state", "online") => Value::Flag(true),
            ("state", _) if word.contains('_') => Value::Flag(false),
            ("save", "") => Value::Flag(false),
            ("save", _) if word.starts_with(char::is_numeric) => Value::Flag(true),
            ("role" | "role-reported" | "save", _) => return None,
            ("ip" | "master_host", _) if word.starts_with('?') => return None,
            // A sentinel prints one `?` until it has asked the replica.
            ("master-host", _) if word.starts_with("??") => return None,
            _ if let Ok(number) = word.parse() => Value::Number(number),
            _ if NUMBERS.split(' ').any(|number| number == name) => return None,
            _ if word.contains('=') => Value::Pairs(subfields(word).into_iter().collect()),
            _ => Value::Text,
        })
    }
}

impl RecordFlag {
    /// redis: sentinel.c addReplySentinelRedisInstance @7.0.15
    pub fn parse(word: &str) -> Option<RecordFlag> {
        Some(match word {
            "master" => RecordFlag::Master,
            "slave" | "replica" => RecordFlag::Replica,
            "sentinel" => RecordFlag::Sentinel,
            "s_down" => RecordFlag::SubjectivelyDown,
            "o_down" => RecordFlag::ObjectivelyDown,
            "disconnected" => RecordFlag::Disconnected,
            "promoted" => RecordFlag::Promoted,
            "failover_in_progress" | "master_down" => RecordFlag::Transient,
            "force_failover" | "coordinated_failover" => RecordFlag::Transient,
            "reconf_sent" | "reconf_inprog" | "reconf_done" => RecordFlag::Other,
            "script_kill_sent" | "master_reboot" => RecordFlag::Other,
            _ => return None,
        })
    }
}

impl Fields {
    pub fn new() -> Fields {
        Fields::default()
    }

    /// Parses a field. Returns the text that it replaces.
    pub fn insert(&mut self, name: String, text: String) -> Option<String> {
        let field = Field::parse(&name, &text);
        Some(self.0.insert(name, field)?.text)
    }

    pub fn extend(&mut self, later: Fields) {
        self.0.extend(later.0);
    }

    pub fn retain(&mut self, keeps: impl Fn(&str) -> bool) {
        self.0.retain(|name, _| keeps(name));
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub fn contains_key(&self, name: &str) -> bool {
        self.0.contains_key(name)
    }

    /// Returns the names and the texts of all fields, to show or to pass on.
    pub fn iter(&self) -> impl Iterator<Item = (&str, &str)> {
        self.0.iter().map(|(name, field)| (name.as_str(), field.text.as_str()))
    }

    /// Returns the name of the first field that cannot be read.
    pub fn unreadable(&self) -> Option<&str> {
        self.0.iter().find_map(|(name, field)| match &field.value {
            Some(Value::Pairs(pairs)) => pairs.unreadable().and(Some(name.as_str())),
            value => value.is_none().then_some(name.as_str()),
        })
    }

    pub fn text(&self, name: &str) -> Option<&str> {
        Some(&self.0.get(name)?.text)
    }

    fn value(&self, name: &str) -> Option<&Value> {
        self.0.get(name)?.value.as_ref()
    }

    pub fn number(&self, name: &str) -> Option<i64> {
        if let Value::Number(number) = *self.value(name)? { number.try_into().ok() } else { None }
    }

    /// Returns a number that cannot be negative.
    pub fn count(&self, name: &str) -> Option<u64> {
        if let Value::Number(number) = *self.value(name)? { number.try_into().ok() } else { None }
    }

    /// Returns a field with two states. [`flag_words`] says which of them is true.
    pub fn flag(&self, name: &str) -> Option<bool> {
        if let Value::Flag(flag) = *self.value(name)? { Some(flag) } else { None }
    }

    /// Returns the role that a server has reported, in its INFO or to the sentinel of this record.
    pub fn role(&self) -> Option<Role> {
        let value = self.value("role").or(self.value("role-reported"))?;
        if let Value::Role(role) = *value { Some(role) } else { None }
    }

    pub fn eviction(&self) -> Option<Eviction> {
        if let Value::Eviction(keys) = *self.value("maxmemory_policy")? { Some(keys) } else { None }
    }

    /// Returns the flags of a sentinel's record, or of a master's line in its INFO.
    pub fn record_flags(&self) -> Option<&[RecordFlag]> {
        let value = self.value("flags").or(self.value("status"))?;
        if let Value::RecordFlags(flags) = value { Some(flags) } else { None }
    }

    pub fn has(&self, flag: RecordFlag) -> bool {
        self.record_flags().is_some_and(|flags| flags.contains(&flag))
    }

    pub fn pairs(&self, name: &str) -> Option<&Fields> {
        if let Value::Pairs(pairs) = self.value(name)? { Some(pairs) } else { None }
    }

    /// Returns lines such as `slave0`, `slave1` and so on, with their numbers and in that order.
    pub fn numbered(&self, prefix: &str) -> BTreeMap<u32, &Fields> {
        let line =
            |name: &String| Some((name.strip_prefix(prefix)?.parse().ok()?, self.pairs(name)?));
        self.0.keys().filter_map(line).collect()
    }

    /// Returns the address of the process that a record or a line describes.
    pub fn address(&self) -> Option<Address> {
        self.address_in("ip", "port").or_else(|| Address::parse(self.text("address")?))
    }

    /// Returns the master that a replica names, in its INFO or to the sentinel of this record.
    pub fn master(&self) -> Option<Address> {
        let in_info = self.address_in("master_host", "master_port");
        in_info.or_else(|| self.address_in("master-host", "master-port"))
    }

    fn address_in(&self, host: &str, port: &str) -> Option<Address> {
        self.value(host)?;
        Address::parse(&format!("{}:{}", self.text(host)?, self.number(port)?))
    }
}

impl<N: Into<String>, T: Into<String>> FromIterator<(N, T)> for Fields {
    fn from_iter<I: IntoIterator<Item = (N, T)>>(pairs: I) -> Fields {
        let mut fields = Fields::new();
        for (name, text) in pairs {
            fields.insert(name.into(), text.into());
        }
        fields
    }
}
