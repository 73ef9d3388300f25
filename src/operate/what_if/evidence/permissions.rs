//! Reads from a server's replies whether the sentinels may send it the commands of a failover.

use std::collections::{BTreeMap, BTreeSet};

use super::read::NumberedLine;
use super::trouble::{TroubleLine, trouble};
use super::{HELLO, Silence, Witness};
use engine::base::Bytes;
use engine::redis::request::request;
use engine::redis::users::Users;
use support::paste::Question;

/// The requests that decide whether a sentinel can promote a server. The last three follow SLAVEOF
/// in its transaction, which a single error aborts. Without MULTI, SLAVEOF succeeds on its own.
///
/// redis: sentinel.c sentinelSendSlaveOf, sentinelSelectSlave @7.0.15
pub(super) const REQUESTS: [&str; 9] = [
    "multi",
    "ping",
    "info",
    "subscribe __sentinel__:hello",
    "publish __sentinel__:hello x",
    "slaveof no one",
    "config rewrite",
    "client kill type normal",
    "exec",
];

pub(super) const SUBSCRIBERS: &str = "client list type pubsub";
/// Finds the sentinels that may not subscribe. The reply can be long, so it is the second choice.
pub(super) const OTHER_CLIENTS: &str = "client list type normal";
/// Finds a command by its present name.
pub(super) const COMMAND_INFO: &str = "command info";
/// Finds a command by its original name, unless it is disabled. Since Redis 7.0.
pub(super) const COMMAND_LIST: &str = "command list filterby pattern";
pub(super) const DRYRUN: &str = "acl dryrun";
/// Takes the place of DRYRUN before Redis 7.0. Collectors keep only the rules for commands.
pub(super) const GETUSER: &str = "acl getuser";

/// DRYRUN's `OK` as collectors write it, because a bare `OK` is dropped from a paste as noise.
pub(super) const ALLOWED: &str = "+OK";

/// The lines of a server's replies, by question.
#[derive(Clone, Debug, Default)]
pub(crate) struct Permissions(pub(super) BTreeMap<String, Vec<String>>);

/// Why the sentinels cannot promote a server, or why that is not known.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Hindrance {
    /// `needs` are commands as ACL rules name them, such as `config|rewrite`, or `HELLO`.
    Denied {
        user: String,
        needs: Vec<String>,
    },
    Disabled(&'static str),
    /// The sentinels may know another name for this command.
    Renamed(&'static str),
    /// This user is denied a command, but other sentinels log in as one who is not.
    PartlyDenied(String),
    Refused {
        question: &'static str,
        error: String,
    },
    NoSentinel,
    /// A scenario has users that the simulator does not know.
    UnknownUsers,
    /// Some of the replies are missing.
    Incomplete,
    Unasked,
}

impl Hindrance {
    /// Returns the commands and the channel that the sentinels certainly cannot use.
    pub fn missing(&self) -> Vec<&str> {
        match self {
            Hindrance::Denied { needs, .. } => needs.iter().map(String::as_str).collect(),
            Hindrance::Disabled(command) => vec![command],
            _ => Vec::new(),
        }
    }

    /// Sentinels need PUBLISH only to find each other, which they may have done earlier.
    pub fn prevents_promotion(&self) -> bool {
        self.missing().iter().any(|&need| need != "publish")
    }

    /// Returns whether the sentinels regard the server as down or disconnected, and choose another.
    pub fn hides_server(&self) -> bool {
        self.missing().iter().any(|need| ["ping", "info", "subscribe", HELLO].contains(need))
    }
}

pub(super) fn command_of(request: &str) -> &str {
    request.split(' ').next().unwrap_or_default()
}

/// Returns the value of a field in a line of CLIENT LIST.
pub(super) fn client_field<'a>(line: &'a str, name: &str) -> Option<&'a str> {
    line.split(' ').find_map(|field| field.strip_prefix(name)?.strip_prefix('='))
}

/// Returns whether a line of CLIENT LIST has the name that a sentinel gives its connection.
pub(super) fn is_named_sentinel(line: &str) -> bool {
    client_field(line, "name").is_some_and(|name| {
        name.starts_with("sentinel-") && (name.ends_with("-cmd") || name.ends_with("-pubsub"))
    })
}

/// Returns the lines of CLIENT LIST that may be those of sentinels. A sentinel names its
/// connections, unless its user may not.
pub(super) fn sentinel_clients(lines: &[String]) -> Vec<&str> {
    let mut lines = Vec::from_iter(lines.iter().map(String::as_str));
    if lines.iter().any(|line| is_named_sentinel(line)) {
        lines.retain(|line| is_named_sentinel(line));
    } else {
        lines.retain(|it| {
            (client_field(it, "name"), client_field(it, "sub")) == (Some(""), Some("1"))
        });
    }
    lines
}

impl Permissions {
    pub(super) fn are_asked_by(question: &Question) -> bool {
        let all = [SUBSCRIBERS, OTHER_CLIENTS, COMMAND_INFO, COMMAND_LIST, DRYRUN, GETUSER];
        !question.is_filtered && all.iter().any(|words| question.starts_with(words))
    }

    pub(super) fn add(&mut self, question: &Question, lines: &[NumberedLine<'_>]) {
        let lines = lines.iter().map(|(_, line)| line.trim().to_string());
        self.0.insert(question.command.join(" "), lines.filter(|it| !it.is_empty()).collect());
    }

    fn reply(&self, question: &'static str, arguments: &str) -> Result<&[String], Hindrance> {
        let asked = format!("{question} {arguments}").trim_end().to_lowercase();
        let missing = if self.0.is_empty() { Hindrance::Unasked } else { Hindrance::Incomplete };
        let lines = self.0.get(&asked).ok_or(missing)?;
        match lines.first().and_then(|line| trouble(line)) {
            Some(TroubleLine::NoReply(Silence::Error(error))) => {
                Err(Hindrance::Refused { question, error })
            }
            Some(_) => Err(Hindrance::Incomplete),
            None => Ok(lines),
        }
    }

    /// Returns the users of the sentinels. `None` stands for a server that is too old for users.
    fn users(&self, subscribers: Option<usize>) -> Result<BTreeSet<Option<&str>>, Hindrance> {
        let mut clients = sentinel_clients(self.reply(SUBSCRIBERS, "")?);
        let others = sentinel_clients(self.reply(OTHER_CLIENTS, "").unwrap_or_default());
        if !others.is_empty() {
            clients = others;
        }
        if !is_named_sentinel(clients.first().ok_or(Hindrance::NoSentinel)?)
            && subscribers != Some(clients.len())
        {
            return Err(Hindrance::NoSentinel);
        }
        Ok(clients.into_iter().map(|line| client_field(line, "user")).collect())
    }

    /// Returns why the server has no command of this name, if its replies show that.
    fn absence(&self, command: &'static str) -> Option<Hindrance> {
        let is_empty = |question| self.reply(question, command).is_ok_and(<[String]>::is_empty);
        if !is_empty(COMMAND_INFO) {
            None
        } else if is_empty(COMMAND_LIST) {
            Some(Hindrance::Disabled(command))
        } else {
            Some(Hindrance::Renamed(command))
        }
    }

    /// Returns the command or channel that the user lacks for a request, if any.
    fn need(&self, user: Option<&str>, words: &str) -> Result<Option<String>, Hindrance> {
        if let Some(user) = user {
            match self.reply(DRYRUN, &format!("{user} {words}")) {
                Ok([line]) if line.split_whitespace().next() == Some(ALLOWED) => return Ok(None),
                Ok([line]) if line.contains("permissions to access") => {
                    return Ok(Some(HELLO.into()));
                }
                Ok([line]) if line.contains("permissions to run") => {
                    return Ok(Some(acl_name(words)));
                }
                Ok(_) => return Err(Hindrance::Incomplete),
                Err(refusal) => {
                    let rules = self.reply(GETUSER, user);
                    if rules == Err(Hindrance::Incomplete) {
                        return Err(refusal);
                    }
                    if !rules_allow(rules?, words)? {
                        return Ok(Some(acl_name(words)));
                    }
                }
            }
        }
        // Only DRYRUN also shows that the command exists.
        self.reply(COMMAND_INFO, command_of(words)).map(|_| None)
    }

    fn hindrance_of(&self, user: Result<Option<&str>, Hindrance>) -> Option<Hindrance> {
        let need = |words| match self.absence(command_of(words)) {
            Some(absence) => Err(absence),
            None => self.need(user.clone()?, words),
        };
        let [multi, requests @ ..] = &REQUESTS;
        let lacks_multi = matches!(need(multi), Ok(Some(_)) | Err(Hindrance::Disabled(_)));
        let requests = if lacks_multi { &requests[..requests.len() - 3] } else { requests };
        let mut hindrances = Vec::new();
        let mut needs = Vec::new();
        for words in requests {
            match need(words) {
                Ok(need) => needs.extend(need),
                Err(hindrance) => hindrances.push(hindrance),
            }
        }
        needs.dedup();
        if let Ok(Some(user)) = user
            && !needs.is_empty()
        {
            hindrances.push(Hindrance::Denied { user: user.into(), needs });
        }
        // A renamed command also explains why a question was refused.
        let rank =
            |it: &Hindrance| (!it.prevents_promotion(), !matches!(it, Hindrance::Renamed(_)));
        hindrances.into_iter().min_by_key(rank)
    }
}

/// Returns the name of a request's command in ACL rules.
fn acl_name(words: &str) -> String {
    match words.split(' ').collect::<Vec<_>>()[..] {
        [command @ ("config" | "client"), subcommand, ..] => format!("{command}|{subcommand}"),
        _ => command_of(words).into(),
    }
}

/// Applies the rules that ACL GETUSER has shown, such as `-@all +multi +client|kill`.
fn rules_allow(reply: &[String], words: &str) -> Result<bool, Hindrance> {
    let [rules] = reply else { return Err(Hindrance::Incomplete) };
    let mut users = Users::default();
    let rules = Vec::from_iter(rules.split(' ').chain(["allchannels"]).map(Bytes::from));
    let refused = |error| Hindrance::Refused { question: GETUSER, error };
    users.set("sentinel", &rules, true).map_err(refused)?;
    let request = request(&Vec::from_iter(words.split(' ')));
    Ok(users.denial("sentinel", &acl_name(words), &request, &[]).is_none())
}

impl Witness {
    /// Returns what keeps the sentinels from promoting this server, or may do so.
    pub fn hindrance(&self) -> Option<Hindrance> {
        let permissions = &self.permissions;
        let subscribers = self.fields.count(HELLO).and_then(|count| count.try_into().ok());
        let users = match permissions.users(subscribers) {
            Ok(users) => users,
            Err(unknown) => return permissions.hindrance_of(Err(unknown)),
        };
        let all = Vec::from_iter(users.iter().filter_map(|&it| permissions.hindrance_of(Ok(it))));
        let is_for_all = all.len() == users.len();
        match all.into_iter().min_by_key(Hindrance::prevents_promotion) {
            Some(Hindrance::Denied { user, .. }) if !is_for_all => {
                Some(Hindrance::PartlyDenied(user))
            }
            // Before Redis 7.0, only a subscription shows that the channel is allowed.
            None if subscribers == Some(0) => Some(Hindrance::NoSentinel),
            hindrance => hindrance,
        }
    }
}
