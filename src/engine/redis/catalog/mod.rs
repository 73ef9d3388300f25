//! COMMAND and its subcommands, for servers and sentinels.

pub(crate) mod changes;
mod metadata;
mod syntax;

use self::syntax::arguments;
use super::server::command::keys::{Begin, FLAGS, Find, KeySpec, key_positions};
use super::server::command::{CommandFlags, Reply, arity_ok};
use super::server::commands::refuse;
use crate::base::{Bytes, Release};
use crate::resp::{Value, glob_match};

pub use self::metadata::Metadata;

/// ACL categories, in Redis's order. redis: acl.c ACLCommandCategories @7.0.15
const CATEGORIES: &str = "keyspace read write set sortedset list hash string bitmap pubsub admin \
                          fast slow blocking dangerous connection transaction scripting";

/// The command table entry for one server or sentinel command.
#[derive(Clone, Debug, Default)]
pub struct Entry {
    /// The full name, such as `get`, or `cluster|nodes` for a subcommand.
    pub name: String,
    pub arity: i32,
    pub props: CommandFlags,
    pub keys: &'static [KeySpec],
    pub summary: String,
    pub metadata: Metadata,
    pub subs: Vec<Entry>,
}

/// All commands of a server or sentinel.
pub struct Catalog {
    pub all: fn() -> Vec<Entry>,
    /// Finds a command by name. Its entry contains its subcommands.
    pub find: fn(&[u8]) -> Option<Entry>,
}

impl Catalog {
    /// Returns the commands that exist in this release.
    fn entries(&self, release: Release) -> Vec<Entry> {
        (self.all)().into_iter().filter_map(|entry| entry.in_release(release)).collect()
    }

    /// COMMAND COUNT
    pub fn count(&self, release: Release) -> Reply {
        Ok(Value::Int(self.entries(release).len() as i64))
    }

    /// Finds a command or subcommand by its full name. redis: lookupCommandBySds @7.0.15
    pub fn find_by_full_name(&self, name: &[u8], release: Release) -> Option<Entry> {
        let mut words = name.split(|&b| b == b'|');
        let found = (self.find)(words.next()?)?.in_release(release)?;
        match (words.next(), words.next()) {
            (None, _) => Some(found),
            (Some(sub), None) => found.subcommand(sub),
            _ => None,
        }
    }

    /// COMMAND, COMMAND INFO [name...]
    ///
    /// redis: commandCommand, commandInfoCommand @7.0.15
    pub fn info(&self, names: &[Bytes], release: Release) -> Reply {
        let one = |name: &Bytes| {
            self.find_by_full_name(name, release).map_or(Value::Nil, |e| e.info(release))
        };
        Ok(Value::Array(match names {
            [] => self.entries(release).iter().map(|e| e.info(release)).collect(),
            names => names.iter().map(one).collect(),
        }))
    }

    /// COMMAND DOCS [name...]
    ///
    /// redis: commandDocsCommand @7.0.15
    pub fn docs(&self, names: &[Bytes], release: Release) -> Reply {
        let chosen: Vec<Entry> = match names {
            [] => self.entries(release),
            names => {
                names.iter().filter_map(|name| self.find_by_full_name(name, release)).collect()
            }
        };
        Ok(Value::Map(chosen.iter().map(|e| (Value::bulk(&e.name), e.docs(release))).collect()))
    }

    /// COMMAND LIST [FILTERBY MODULE name | ACLCAT category | PATTERN pattern]
    ///
    /// redis: commandListCommand @7.0.15
    pub fn list(&self, options: &[Bytes], release: Release) -> Reply {
        let options: Vec<Vec<u8>> = options.iter().map(|w| w.to_ascii_lowercase()).collect();
        let words: Vec<&[u8]> = options.iter().map(Vec::as_slice).collect();
        let wanted: &dyn Fn(&&Entry) -> bool = match words[..] {
            [] => &|_| true,
            [b"filterby", b"module", _] => &|_| false,
            [b"filterby", b"aclcat", name] => {
                &move |e| e.categories().any(|own| own.as_bytes() == name)
            }
            [b"filterby", b"pattern", pattern] => {
                &move |e| glob_match(pattern, e.name.as_bytes(), true)
            }
            _ => return refuse("syntax error"),
        };
        let all = self.entries(release);
        let with_subs = all.iter().flat_map(|entry| std::iter::once(entry).chain(&entry.subs));
        Ok(Value::bulks(with_subs.filter(wanted).map(|e| &e.name)))
    }

    /// COMMAND GETKEYS command..., COMMAND GETKEYSANDFLAGS command...
    ///
    /// redis: getKeysSubcommandImpl @7.0.15
    pub fn keys(&self, words: &[Bytes], with_flags: bool, release: Release) -> Reply {
        let found = words.first().and_then(|name| (self.find)(name)?.in_release(release));
        let found = match (found, words.get(1)) {
            (Some(container), Some(name)) if !container.subs.is_empty() => {
                container.subcommand(name)
            }
            (found, _) => found,
        };
        let Some(entry) = found else { return refuse("Invalid command specified") };
        if entry.keys.iter().all(|spec| spec.flags.contains('N')) {
            return refuse("The command has no key arguments");
        }
        if !arity_ok(entry.arity, words.len()) {
            return refuse("Invalid number of arguments specified for command");
        }
        let keys = key_positions(entry.keys, words);
        if keys.is_empty() && !entry.props.contains(CommandFlags::NO_MANDATORY_KEYS) {
            return refuse("Invalid arguments specified for command");
        }
        let mut replies = Vec::new();
        for (at, flags) in keys {
            let key = Value::bulk(&words[at]);
            if with_flags {
                let flags =
                    if flags.contains('V') { actual_flags(&entry.name, words) } else { flags };
                replies.push(Value::Array(vec![key, key_flags(flags)]));
            } else {
                replies.push(key);
            }
        }
        Ok(Value::Array(replies))
    }
}

impl Entry {
    /// Adapts the entry's arity and subcommands to `release`. Returns `None` if that release lacks
    /// the command.
    fn in_release(mut self, release: Release) -> Option<Entry> {
        if !release.has(self.metadata.since) {
            return None;
        }
        self.arity = self.metadata.arity(release).unwrap_or(self.arity);
        self.subs = self.subs.into_iter().filter_map(|sub| sub.in_release(release)).collect();
        Some(self)
    }

    fn subcommand(&self, name: &[u8]) -> Option<Entry> {
        let own = |e: &&Entry| {
            e.name.split('|').nth(1).is_some_and(|n| n.as_bytes().eq_ignore_ascii_case(name))
        };
        self.subs.iter().find(own).cloned()
    }

    /// redis: setImplicitACLCategories @7.0.15
    pub(super) fn categories(&self) -> impl Iterator<Item = &'static str> {
        let metadata = self.metadata;
        let props = self.props;
        CATEGORIES.split(' ').filter(move |&category| {
            let marked = |sign| metadata.marks().any(|m| m.strip_prefix(sign) == Some(category));
            let implied = match category {
                "write" => props.contains(CommandFlags::WRITE),
                "read" => props.contains(CommandFlags::READONLY) && metadata.group != "scripting",
                "admin" | "dangerous" => props.contains(CommandFlags::ADMIN),
                "fast" => props.contains(CommandFlags::FAST),
                "slow" => !props.contains(CommandFlags::FAST),
                "pubsub" => props.contains(CommandFlags::PUBSUB),
                "blocking" => props.contains(CommandFlags::BLOCKING),
                "keyspace" => metadata.group == "generic",
                "sortedset" => metadata.group == "sorted-set",
                "transaction" => metadata.group == "transactions",
                group => metadata.group == group,
            };
            marked("@") || (implied && !marked("-@"))
        })
    }

    /// redis: addReplyCommandInfo @7.0.15
    /// deviates: key specifications have no notes.
    fn info(&self, release: Release) -> Value {
        let mut flags = self.props;
        if self.keys.iter().any(KeySpec::is_movable) {
            flags.insert(CommandFlags::MOVABLEKEYS);
        }
        let tip = |mark: &str| match mark.split_at(1) {
            ("~", what) => Some(format!("nondeterministic_{what}")),
            (">", policy) => Some(format!("request_policy:{policy}")),
            ("<", policy) => Some(format!("response_policy:{policy}")),
            _ => None,
        };
        let (first, last, step) = key_range(self.keys);
        let mut flags = flags.names();
        changes::apply(&self.name, release, &mut flags, |word| {
            !word.starts_with('@') && !is_tip(word)
        });
        let mut categories = self.categories().map(|c| format!("@{c}")).collect();
        changes::apply(&self.name, release, &mut categories, |word| word.starts_with('@'));
        let mut tips = self.metadata.marks().filter_map(tip).collect();
        changes::apply(&self.name, release, &mut tips, is_tip);
        Value::Array(vec![
            Value::bulk(&self.name),
            Value::Int(self.arity.into()),
            Value::Set(flags.into_iter().map(Value::status).collect()),
            Value::Int(first.into()),
            Value::Int(last.into()),
            Value::Int(step.into()),
            Value::Set(categories.into_iter().map(Value::status).collect()),
            Value::Set(tips.into_iter().map(Value::bulk).collect()),
            Value::Set(self.keys.iter().map(key_spec).collect()),
            Value::Array(self.subs.iter().map(|sub| sub.info(release)).collect()),
        ])
    }

    /// redis: addReplyCommandDocs @7.0.15
    /// deviates: the complexity is a formula without an explanation, and there is no history.
    fn docs(&self, release: Release) -> Value {
        let metadata = self.metadata;
        let mut fields = Vec::new();
        let mut add = |name: &str, value: Value| fields.push((Value::bulk(name), value));
        add("summary", Value::bulk(&self.summary));
        add("since", Value::bulk(metadata.since(release)));
        add("group", Value::bulk(metadata.group));
        if let Some(formula) = metadata.marks().find(|m| m.starts_with("O(")) {
            add("complexity", Value::bulk(formula));
        }
        if let Some(mark) = metadata.marks().find_map(|m| m.strip_prefix('!')) {
            let flag = |flag: &'static str| Value::Set(vec![Value::status(flag)]);
            match mark.split_once(':') {
                None => add("doc_flags", flag("syscmd")),
                Some((since, instead)) => {
                    add("doc_flags", flag("deprecated"));
                    add("deprecated_since", Value::bulk(since));
                    add("replaced_by", Value::bulk(format!("`{}`", instead.replace('_', " "))));
                }
            }
        }
        if !metadata.arguments.is_empty() {
            add("arguments", Value::Array(arguments(metadata.arguments)));
        }
        if !self.subs.is_empty() {
            let subs = self.subs.iter().map(|sub| (Value::bulk(&sub.name), sub.docs(release)));
            add("subcommands", Value::Map(subs.collect()));
        }
        Value::Map(fields)
    }
}

fn is_tip(word: &str) -> bool {
    word.contains(':') || word.starts_with("nondeterministic")
}

/// Resolves the key flags for commands whose flags depend on their options (marked `V` in the
/// catalog).
///
/// redis: db.c setGetKeys, bitfieldGetKeys @7.0.15
pub(super) fn actual_flags(name: &str, words: &[Bytes]) -> &'static str {
    let any = |from: usize, wanted: &str| {
        words[from..].iter().any(|w| w.eq_ignore_ascii_case(wanted.as_bytes()))
    };
    match name {
        "bitfield" if !any(2, "set") && !any(2, "incrby") => "rA",
        "set" if !any(3, "get") => "oU",
        _ => "wAU",
    }
}

fn key_flags(letters: &str) -> Value {
    let named = FLAGS.iter().filter(|(letter, _)| letters.contains(*letter));
    Value::Set(named.map(|(_, name)| Value::status(*name)).collect())
}

/// redis: addReplyCommandKeySpecs @7.0.15
fn key_spec(spec: &KeySpec) -> Value {
    let number = |name, n: i32| (name, Value::Int(n.into()));
    let part = |kind, fields| {
        Value::fields([("type", Value::bulk(kind)), ("spec", Value::fields(fields))])
    };
    let begin = match spec.begin {
        Begin::Index(index) => part("index", vec![number("index", index)]),
        Begin::Keyword(word, from) => {
            part("keyword", vec![("keyword", Value::bulk(word)), number("startfrom", from)])
        }
        Begin::Unknown => part("unknown", Vec::new()),
    };
    let find = match spec.find {
        _ if spec.begin == Begin::Unknown => part("unknown", Vec::new()),
        Find::Counted => part(
            "keynum",
            vec![number("keynumidx", 0), number("firstkey", 1), number("keystep", 1)],
        ),
        Find::Range { last, step } => part(
            "range",
            vec![number("lastkey", last), number("keystep", step), number("limit", 0)],
        ),
    };
    Value::fields([("flags", key_flags(spec.flags)), ("begin_search", begin), ("find_keys", find)])
}

/// Returns the first key, last key and step that COMMAND INFO shows. Keys that do not fit into this
/// one range are left out.
///
/// redis: populateCommandLegacyRangeSpec @7.0.15
fn key_range(specs: &[KeySpec]) -> (i32, i32, i32) {
    let mut range = (0, 0, 0);
    for spec in specs {
        let (Begin::Index(index), Find::Range { last, step }) = (spec.begin, spec.find) else {
            continue;
        };
        let last = if last < 0 { last } else { index + last };
        match range {
            (0, ..) => range = (index, last, step),
            (first, before, 1) if before == index - 1 => range = (first, last, 1),
            _ => {}
        }
    }
    range
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::redis::server::command::value_to_send;
    use crate::redis::server::commands::catalog::CATALOG;

    #[test]
    fn flags_and_tips_follow_the_release() {
        let info = |server, number, name: &str| {
            let release = Release::of(Some(server), number).expect("a release");
            let text = CATALOG.info(&[name.into()], release).expect("a reply").to_string();
            move |word: &str| text.contains(word)
        };
        let [old, new] = ["7.0.15", "7.2.0"].map(|number| info("redis", number, "blpop"));
        assert!(old("noscript") && !new("noscript") && new("blocking"));
        let [old, new] = ["7.2.0", "7.2.1"].map(|number| info("redis", number, "config|rewrite"));
        assert!(!old("request_policy:all_nodes") && new("request_policy:all_nodes"));
        let wait = info("valkey", "8.0.0", "wait");
        assert!(
            wait("@blocking")
                && !wait("noscript")
                && info("valkey", "9.1.0", "exec")("skip_commandlog")
        );
    }

    #[test]
    fn getkeys_follows_the_key_specifications() {
        let ask = |line: &str| {
            let words: Vec<Bytes> = line.split(' ').map(Bytes::from).collect();
            value_to_send(CATALOG.keys(&words, true, Release::default()))
                .map(|v| v.to_string().split_whitespace().collect::<Vec<_>>().join(" "))
        };
        for (line, answer) in [
            ("SET a 1", r#"1) 1) "a" 2) 1~ OW 2~ update"#),
            ("SET a 1 GET", r#"1) 1) "a" 2) 1~ RW 2~ access 3~ update"#),
            ("MSET a 1 b 2", r#"1) 1) "a" 2) 1~ OW 2~ update 2) 1) "b" 2) 1~ OW 2~ update"#),
            ("SINTERCARD 1 a LIMIT 0", r#"1) 1) "a" 2) 1~ RO 2~ access"#),
            ("SINTERCARD 3 a", "(error) ERR Invalid arguments specified for command"),
            ("SPUBLISH a b", "(error) ERR The command has no key arguments"),
            ("PING", "(error) ERR The command has no key arguments"),
            ("GET", "(error) ERR Invalid number of arguments specified for command"),
            ("OBJECT ENCODING a", r#"1) 1) "a" 2) 1~ RO"#),
        ] {
            assert_eq!(ask(line).as_deref(), Some(answer), "{line}");
        }
        let migrate = r#"MIGRATE h 1 "" 0 9 KEYS a b"#.replace("\"\"", "");
        assert!(
            ask(&migrate)
                .is_some_and(|a| a.starts_with(r#"1) 1) "a""#) && a.contains(r#"2) 1) "b""#))
        );
    }
}
