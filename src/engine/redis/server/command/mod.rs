//! Command descriptions and their lookup by name.

pub mod keys;
mod table;

use std::sync::OnceLock;

use self::keys::{Begin, Find, KeySpec};
use super::{Bytes, Command, ConnId, Cx, Server, Value};
use crate::base::Release;
use crate::redis::{catalog::Metadata, rules::Version};

pub use table::COMMANDS;

bitflags::bitflags! {
    /// Flags of a command, in the order in which COMMAND INFO shows them. redis: CMD_* @7.0.15
    #[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
    pub struct CommandFlags: u32 {
        const WRITE = 1;
        const READONLY = 1 << 1;
        /// The command is rejected when the server is out of memory.
        const DENYOOM = 1 << 2;
        const ADMIN = 1 << 3;
        const PUBSUB = 1 << 4;
        /// Not allowed in scripts.
        const NOSCRIPT = 1 << 5;
        const BLOCKING = 1 << 6;
        /// Allowed while the dataset is loading.
        const LOADING = 1 << 7;
        /// Allowed on a replica that has lost its master, even with `replica-serve-stale-data no`.
        const STALE = 1 << 8;
        const SKIP_MONITOR = 1 << 9;
        const SKIP_SLOWLOG = 1 << 10;
        /// Runs as if ASKING had been sent before it.
        const ASKING = 1 << 11;
        const FAST = 1 << 12;
        const NO_AUTH = 1 << 13;
        const NO_MANDATORY_KEYS = 1 << 14;
        const NO_ASYNC_LOADING = 1 << 15;
        /// Refused between MULTI and EXEC.
        const NO_MULTI = 1 << 16;
        /// Never set in the command table. COMMAND INFO derives this flag from the key
        /// specifications.
        const MOVABLEKEYS = 1 << 17;
        const ALLOW_BUSY = 1 << 18;
        /// Refused unless `enable-debug-command` allows it.
        const PROTECTED = 1 << 19;
        /// Refused unless cluster support is enabled.
        const CLUSTER = 1 << 20;
        /// May delete expired keys in any slot, so the deletions are not propagated as one
        /// transaction.
        const ARBITRARY = 1 << 21;
        /// May be replicated, like PUBLISH, although the command itself changes no data.
        const MAY_REPLICATE = 1 << 22;
        /// Runs a script, whose shebang flags can override the command's own.
        const SCRIPT = 1 << 23;
    }
}

/// Combines [`CommandFlags`] in a constant, where the operator `|` is not available.
macro_rules! flags {
    ($($name:ident)|*) => {
        $crate::redis::server::command::CommandFlags::empty()
            $(.union($crate::redis::server::command::CommandFlags::$name))*
    };
}
pub(crate) use flags;

impl CommandFlags {
    /// Allowed both on a stale replica and while loading.
    pub const ANYTIME: CommandFlags = flags!(STALE | LOADING);
    /// The flags that COMMAND INFO does not show.
    const HIDDEN: CommandFlags = flags!(PROTECTED | CLUSTER | ARBITRARY | MAY_REPLICATE | SCRIPT);

    /// Returns the names that COMMAND INFO shows. redis: addReplyFlagsForCommand @7.0.15
    pub fn names(self) -> Vec<String> {
        let shown = self.difference(CommandFlags::HIDDEN);
        shown.iter_names().map(|(name, _)| name.to_ascii_lowercase()).collect()
    }
}

/// The sender of a command.
#[derive(Clone, Copy, Debug)]
pub struct Caller {
    pub conn: ConnId,
    /// Whether the command comes from the replication stream or from the source of imported slots.
    /// It then gets no reply.
    pub is_master: bool,
}

/// What a command answers. `?` on a `Result<_, Value>` answers with that error.
pub type Reply = Result<Value, NoResult>;

/// Why a command has no result to send.
#[derive(Debug)]
pub enum NoResult {
    /// The command failed with this error reply.
    Error(Value),
    /// Nothing is sent now. The reply comes later, has been sent already, or has no receiver.
    NoReply,
}
pub(crate) use NoResult::NoReply;

impl From<Value> for NoResult {
    fn from(error: Value) -> NoResult {
        NoResult::Error(error)
    }
}

/// Returns what the client is sent for a reply, if anything.
pub(crate) fn value_to_send(reply: Reply) -> Option<Value> {
    match reply {
        Ok(value) | Err(NoResult::Error(value)) => Some(value),
        Err(NoReply) => None,
    }
}

/// The function that executes a command.
pub type Run = fn(&mut Server, &mut Cx<'_>, Caller, &Command) -> Reply;

/// Locates the keys in a request whose key positions depend on its options.
pub type FindKeys = fn(&[Bytes]) -> Vec<usize>;

/// A command table entry, describing one command or subcommand.
#[derive(Clone, Copy, Debug)]
pub struct Spec {
    /// The name in lower case. For a subcommand, this does not include the container command.
    pub name: &'static str,
    /// Number of arguments, including the command name. A negative value `-n` means at least `n`.
    pub arity: i32,
    pub flags: CommandFlags,
    /// The position of the key if every request has exactly one key.
    pub(super) only_key: Option<usize>,
    pub keys: &'static [KeySpec],
    pub find_keys: Option<FindKeys>,
    pub run: Run,
    /// The usage line shown by HELP. Empty if HELP does not list the command.
    pub usage: &'static str,
    /// The description in HELP and COMMAND DOCS.
    pub summary: &'static str,
    metadata: &'static str,
    pub subs: &'static [Spec],
}

/// Creates a command table entry. See [`Metadata`] for the format of the last argument.
const fn cmd(
    name: &'static str,
    arity: i32,
    flags: CommandFlags,
    run: Run,
    summary: &'static str,
    metadata: &'static str,
) -> Spec {
    let keys: &[KeySpec] = &[];
    let subs: &[Spec] = &[];
    Spec {
        name,
        arity,
        flags,
        only_key: None,
        keys,
        find_keys: None,
        run,
        usage: "",
        summary,
        metadata,
        subs,
    }
}

/// Creates a subcommand table entry. `usage` and `summary` are shown by HELP.
pub(crate) const fn sub(
    name: &'static str,
    arity: i32,
    flags: CommandFlags,
    run: Run,
    usage: &'static str,
    summary: &'static str,
    metadata: &'static str,
) -> Spec {
    Spec { usage, ..cmd(name, arity, flags, run, summary, metadata) }
}

impl Spec {
    pub(crate) const fn keys(self, keys: &'static [KeySpec]) -> Spec {
        let only_key = match keys {
            [KeySpec { begin: Begin::Index(at), find: Find::Range { last: 0, .. }, .. }] => {
                Some(*at as usize)
            }
            _ => None,
        };
        Spec { keys, only_key, ..self }
    }
    const fn find_keys(self, find: FindKeys) -> Spec {
        Spec { find_keys: Some(find), ..self }
    }
    const fn subs(self, subs: &'static [Spec]) -> Spec {
        Spec { subs, ..self }
    }
    pub fn metadata(&self) -> Metadata {
        Metadata::parse(self.metadata)
    }

    pub(super) fn is_exec(&self) -> bool {
        self.name == "exec"
    }
    /// Returns whether any of these flags is set.
    pub fn has_any(&self, flags: CommandFlags) -> bool {
        self.flags.intersects(flags)
    }
    pub(super) fn subs_in(&'static self, version: Version) -> impl Iterator<Item = &'static Spec> {
        self.subs
            .iter()
            .filter(move |spec| ResolvedCommand { container: Some(self), spec }.exists_in(version))
    }
}

/// The result of looking up a request's command or subcommand.
#[derive(Clone, Copy, Debug)]
pub struct ResolvedCommand {
    container: Option<&'static Spec>,
    pub spec: &'static Spec,
}

impl ResolvedCommand {
    /// Returns the full name of the command, such as `get` or `cluster|nodes`.
    ///
    /// redis: redisCommand fullname @7.0.15
    pub fn full_name(&self) -> String {
        self.container.map_or_else(
            || self.spec.name.to_string(),
            |container| format!("{}|{}", container.name, self.spec.name),
        )
    }
    pub fn exists_in(&self, version: Version) -> bool {
        match Version::ALL.iter().position(|known| *known == version) {
            Some(known) => !missing_in(known).contains(&std::ptr::from_ref(self.spec).addr()),
            None => version.release().has(self.spec.metadata().since),
        }
    }
    /// Returns whether `words` (the argument count, including the name) satisfies the command's
    /// arity in this release.
    pub(crate) fn accepts_arity(&self, words: usize, release: Release) -> bool {
        let other = || self.spec.metadata().arity(release);
        arity_ok(self.spec.arity, words) || other().is_some_and(|arity| arity_ok(arity, words))
    }
}

/// Returns the addresses of the command table entries that do not exist in a version. `version` is
/// an index into `Version::ALL`.
fn missing_in(version: usize) -> &'static [usize] {
    static OF: [OnceLock<Vec<usize>>; Version::ALL.len()] =
        [const { OnceLock::new() }; Version::ALL.len()];
    OF[version].get_or_init(|| {
        let release = Version::ALL[version].release();
        let all = COMMANDS.iter().flat_map(|spec| std::iter::once(spec).chain(spec.subs));
        all.filter(|spec| !release.has(spec.metadata().since))
            .map(|spec| std::ptr::from_ref(spec).addr())
            .collect()
    })
}

/// Returns the full name of a command, such as `get`, or `cluster|nodes` for a subcommand.
pub(super) fn full_name(spec: &'static Spec) -> String {
    let holds = |container: &&Spec| container.subs.iter().any(|sub| std::ptr::eq(sub, spec));
    ResolvedCommand { container: COMMANDS.iter().find(holds), spec }.full_name()
}

/// Finds a command by name, ignoring case.
pub fn lookup(name: &[u8]) -> Option<&'static Spec> {
    let head = name_prefix(name);
    let mut at = first_probe(head);
    while let Some((its_head, row)) = INDEX[at] {
        let spec = &COMMANDS[usize::from(row)];
        if its_head == head
            && spec.name.len() == name.len()
            && (name.len() <= 8 || is_name_of(spec, name))
        {
            return Some(spec);
        }
        at = (at + 1) % INDEX.len();
    }
    None
}

fn is_name_of(spec: &Spec, name: &[u8]) -> bool {
    spec.name.as_bytes().eq_ignore_ascii_case(name)
}

/// A linear-probing hash table that maps the first eight letters of a command name to its row in
/// [`COMMANDS`]. It stores indices, not references, because commands are compared by address and
/// the compiler may duplicate data behind a constant.
static INDEX: [Option<(u64, u16)>; 512] = {
    let mut index = [None; 512];
    let mut next = 0;
    while next < COMMANDS.len() {
        let head = name_prefix(COMMANDS[next].name.as_bytes());
        let mut at = first_probe(head);
        while index[at].is_some() {
            at = (at + 1) % index.len();
        }
        index[at] = Some((head, next as u16));
        next += 1;
    }
    index
};

/// Returns the first eight letters of a name, in lower case, packed into an integer.
const fn name_prefix(name: &[u8]) -> u64 {
    let mut head = 0;
    let mut next = 0;
    while next < name.len() && next < 8 {
        // Setting bit 0x20 lower-cases an ASCII letter.
        head = head << 8 | (name[next] | 0x20) as u64;
        next += 1;
    }
    head
}

/// Returns the hash table index at which probing for this name starts.
const fn first_probe(head: u64) -> usize {
    (head.wrapping_mul(0xd6e8_feb8_6659_fd93) >> 55) as usize
}

/// Finds the command or subcommand that a request names. redis: lookupCommandLogic @7.0.15
pub fn find(words: &[Bytes]) -> Option<ResolvedCommand> {
    let spec = lookup(words.first()?)?;
    if spec.subs.is_empty() || words.len() < 2 {
        return Some(ResolvedCommand { container: None, spec });
    }
    let sub = spec.subs.iter().find(|sub| is_name_of(sub, &words[1]))?;
    Some(ResolvedCommand { container: Some(spec), spec: sub })
}

/// Returns whether `words` (the argument count, including the command name) satisfies `arity`.
pub fn arity_ok(arity: i32, words: usize) -> bool {
    let n = words as i32;
    if arity >= 0 { n == arity } else { n >= -arity }
}

/// Truncates `word` at its first NUL byte, and to at most `max` bytes.
pub(crate) fn clip(word: &[u8], max: usize) -> String {
    let end = word.iter().position(|&b| b == 0).unwrap_or(word.len()).min(max);
    String::from_utf8_lossy(&word[..end]).into_owned()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::redis::request::request;

    #[test]
    fn the_table_is_sorted_and_complete() {
        assert!(COMMANDS.is_sorted_by(|a, b| a.name < b.name));
        assert!(lookup(b"GeT").is_some_and(|spec| spec.name == "get"));
        assert!(lookup(b"nope").is_none() && lookup(&[b'x'; 400]).is_none());
        for spec in COMMANDS.iter().flat_map(|c| std::iter::once(c).chain(c.subs)) {
            assert_eq!(spec.name, spec.name.to_lowercase());
            assert!(
                spec.arity != 0 && !spec.summary.is_empty() && !spec.metadata().group.is_empty(),
                "{}",
                spec.name
            );
        }
    }

    #[test]
    fn finds_subcommands_only_in_their_container() {
        let name = |words: &[&str]| find(&request(words)).map(|f| f.full_name());
        assert_eq!(name(&["cluster", "NODES"]).as_deref(), Some("cluster|nodes"));
        assert_eq!(name(&["CLUSTER"]).as_deref(), Some("cluster"));
        assert_eq!(name(&["get", "nodes"]).as_deref(), Some("get"));
        assert_eq!(name(&["cluster", "nope"]), None);
    }

    #[test]
    fn finds_the_keys_of_a_request() {
        let del = lookup(b"del").unwrap();
        let args = request(&["DEL", "a", "b", "c"]);
        assert_eq!(del.keys_of(&args).count(), 3);
        assert_eq!(lookup(b"ping").unwrap().keys_of(&args).count(), 0);
    }
}
