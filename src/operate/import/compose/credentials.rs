//! Translates passwords, users and renamed commands. Each secret becomes a stand-in, and equal
//! secrets become equal stand-ins.

use std::collections::{BTreeMap, BTreeSet};

use super::deployment::ComposeDeployment;
use super::placeholders::{UNKNOWN, has_program_output, is_unknown, shown};
use super::process::ServerCopy;
use super::server::{ConfigLine, ServerConfig};
use engine::base::tr;
use engine::params::{Secret, replace_secrets};
use engine::redis::access::{Access, RENAME_COMMAND, USER};
use engine::redis::users::DEFAULT;
use engine::resp::{quote_if_needed, split_args};
use scenario::{DraftDirectives as Directives, Remarks, Secrets};

pub(super) const REQUIREPASS: &str = "requirepass";
const MASTERAUTH: &str = "masterauth";
const MASTERUSER: &str = "masteruser";

pub(super) struct Credentials {
    secrets: Secrets,
    /// The stand-ins of the unknown passwords for which nothing has been assumed.
    unknown: BTreeSet<String>,
    /// The stand-ins of the other unknown passwords, each with the one that it is assumed to equal.
    assumed: BTreeMap<String, String>,
    /// Whether a replica or sentinel logs in as the default user.
    needs_default_user: bool,
}

/// A user, with the stand-in of the password that a process sends for it.
#[derive(Clone, PartialEq, Eq)]
struct Login {
    user: String,
    password: String,
}

/// The servers that may become each other's master, with the logins that are used at them.
struct Shard<'p, 'a> {
    /// The master comes first.
    nodes: Vec<&'p ServerCopy<'a>>,
    logins: Vec<Login>,
}

impl Credentials {
    pub fn of(deployment: &ComposeDeployment<'_>, remarks: &mut Remarks) -> Credentials {
        let needs_default_user = deployment.processes().any(|ServerCopy { server, .. }| {
            let sentinels_user = server.sentinel_lines("auth-user").last().and_then(|it| it.last());
            let user = sentinels_user.map(String::as_str).or(server.word(MASTERUSER));
            let logs_in =
                server.is_sentinel || server.is_cluster_node() || server.master().is_some();
            logs_in && user.is_none_or(|user| user == DEFAULT)
        });
        let mut credentials = Credentials {
            secrets: Secrets::default(),
            unknown: BTreeSet::new(),
            assumed: BTreeMap::new(),
            needs_default_user,
        };
        for line in deployment.processes().flat_map(|process| &process.server.lines) {
            replace_secrets(&with_distinct_unknowns(line), &mut |secret, text| {
                if secret == Secret::Password && is_unknown(text) {
                    let stand_in = credentials.stand_in(text);
                    credentials.unknown.insert(stand_in);
                }
                None
            });
        }
        if !credentials.unknown.is_empty() {
            credentials.assume_unknown_passwords(deployment);
        }
        if !credentials.assumed.is_empty() {
            remarks.assume(tr!(
                "A password that is not known equals the one that it has to match.",
                "未知的密码与它需要匹配的那个密码相同。"
            ));
        }
        credentials
    }

    fn stand_in(&self, password: &str) -> String {
        let line = ConfigLine::new(REQUIREPASS, password).text();
        self.secrets.in_line(&line)[REQUIREPASS.len() + 1..].into()
    }

    fn assume_unknown_passwords(&mut self, deployment: &ComposeDeployment<'_>) {
        let shards = self.shards(deployment);
        // The deployment needs the masters to form, and the replicas only in a failover.
        for rank in 0..shards[0].nodes.len() {
            for shard in &shards {
                let Some(node) = shard.nodes.get(rank) else { continue };
                if self.unknown.is_empty() {
                    return;
                }
                for login in &shard.logins {
                    let mut accepted = self.accepted(node.server, &login.user);
                    if !node.has_known_logins() {
                        accepted.extend(self.password_of_shard(shard));
                    }
                    self.assume_match(login, &accepted);
                }
            }
        }
        let sentinels = || deployment.sentinels.iter().map(|(process, _)| process.server);
        let mut logins = Vec::from_iter(sentinels().filter_map(|it| self.login_at_peers(it)));
        logins.dedup();
        for sentinel in sentinels() {
            for login in &logins {
                self.assume_match(login, &self.accepted(sentinel, &login.user));
            }
        }
    }

    /// Makes a login succeed, if an unknown password on either side allows that.
    fn assume_match(&mut self, login: &Login, accepted: &[String]) {
        let sent = self.resolved(&login.password);
        let accepted = Vec::from_iter(accepted.iter().map(|it| self.resolved(it)));
        if accepted.contains(&sent) {
            return;
        }
        let Some(first) = accepted.first() else { return };
        if self.unknown.remove(&sent) {
            self.assumed.insert(sent, first.clone());
        } else if let Some(open) = accepted.iter().find_map(|it| self.unknown.take(it)) {
            self.assumed.insert(open, sent);
        }
    }

    fn resolved<'s>(&'s self, mut stand_in: &'s str) -> String {
        while let Some(other) = self.assumed.get(stand_in) {
            stand_in = other;
        }
        stand_in.into()
    }

    fn shards<'p, 'a>(&self, deployment: &'p ComposeDeployment<'a>) -> Vec<Shard<'p, 'a>> {
        let masters = deployment.masters.unwrap_or(1);
        let mut shards = Vec::new();
        for master in 0..masters {
            let nodes = Vec::from_iter(deployment.nodes.iter().skip(master).step_by(masters));
            let mut logins = Vec::new();
            // The master's own login is only needed after a failover.
            for replica in nodes[1..].iter().filter(|node| !node.container.is_uncertain) {
                logins.extend(self.login_at_master(replica.server));
            }
            for (sentinel, name) in &deployment.sentinels {
                logins.extend(self.sentinel_login(
                    sentinel.server,
                    *name,
                    "auth-user",
                    "auth-pass",
                ));
            }
            logins.extend(self.login_at_master(nodes[0].server));
            logins.dedup();
            shards.push(Shard { nodes, logins });
        }
        shards
    }

    /// Returns, for each shard, the passwords with which a node fits the others. They are for the
    /// nodes whose configuration could not be read in full.
    pub fn fitting_logins(&self, deployment: &ComposeDeployment<'_>) -> Vec<Directives> {
        let mut all = Vec::new();
        for shard in self.shards(deployment) {
            let mut directives = Directives::new();
            if let Some(password) = self.password_of_shard(&shard) {
                directives.insert(REQUIREPASS.into(), password.clone());
                directives.insert(MASTERAUTH.into(), password);
            }
            all.push(directives);
        }
        all
    }

    fn password_of_shard(&self, shard: &Shard<'_, '_>) -> Option<String> {
        let required = |node: &&ServerCopy<'_>| {
            if node.container.is_uncertain { None } else { self.value(node.server, REQUIREPASS) }
        };
        let of_master = required(&shard.nodes[0]);
        if shard.nodes[0].has_known_logins() {
            return of_master;
        }
        let sent = shard.logins.first().map(|login| login.password.clone());
        of_master.or(sent).or_else(|| shard.nodes.iter().find_map(required))
    }

    fn login_at_master(&self, server: &ServerConfig) -> Option<Login> {
        let user = self.value(server, MASTERUSER).unwrap_or(DEFAULT.into());
        Some(Login { user, password: self.value(server, MASTERAUTH)? })
    }

    fn login_at_peers(&self, sentinel: &ServerConfig) -> Option<Login> {
        let own =
            || Some(Login { user: DEFAULT.into(), password: self.value(sentinel, REQUIREPASS)? });
        self.sentinel_login(sentinel, None, "sentinel-user", "sentinel-pass").or_else(own)
    }

    /// Returns the login in two options of a sentinel, which may be those for one master.
    fn sentinel_login(
        &self,
        sentinel: &ServerConfig,
        master: Option<&str>,
        user: &str,
        password: &str,
    ) -> Option<Login> {
        let value = |option: &str| {
            let is_wanted = |line: &&ConfigLine| {
                let [own, first, ..] = line.arguments.as_slice() else { return false };
                line.name == "sentinel"
                    && own.eq_ignore_ascii_case(option)
                    && master.is_none_or(|master| master == first)
            };
            self.arguments(sentinel.lines.iter().rfind(is_wanted)?).pop()
        };
        Some(Login { user: value(user).unwrap_or(DEFAULT.into()), password: value(password)? })
    }

    /// Returns the stand-ins of a user's passwords on a process.
    fn accepted(&self, server: &ServerConfig, user: &str) -> Vec<String> {
        let mut passwords = Vec::new();
        for line in server.lines.iter().filter(|line| line.name == USER) {
            if let [name, rules @ ..] = self.arguments(line).as_slice()
                && name == user
            {
                passwords
                    .extend(rules.iter().filter_map(|it| it.strip_prefix('>')).map(Into::into));
            }
        }
        if passwords.is_empty() && user == DEFAULT {
            passwords.extend(self.value(server, REQUIREPASS));
        }
        passwords
    }

    /// Returns the value of a directive, unless it is empty.
    fn value(&self, server: &ServerConfig, name: &str) -> Option<String> {
        self.arguments(server.line(name)?).into_iter().next().filter(|value| !value.is_empty())
    }

    /// Returns the arguments of a line, with stand-ins in place of its secrets.
    pub fn arguments(&self, line: &ConfigLine) -> Vec<String> {
        let text = with_distinct_unknowns(line);
        let text = self.secrets.in_line(&text);
        let text = replace_secrets(&text, &mut |_, stand_in| Some(self.resolved(stand_in)));
        let words = split_args(&*text).expect("the words have been quoted");
        words[1..].iter().map(|word| shown(&String::from_utf8_lossy(word))).collect()
    }

    /// Returns the old and the new name of each command that a process renames.
    pub fn renamed(&self, server: &ServerConfig) -> Vec<(String, String)> {
        let mut access = Access::default();
        let mut renamed = Vec::new();
        for line in server.lines.iter().filter(|line| line.name == RENAME_COMMAND) {
            let words = self.arguments(line);
            if access.apply(RENAME_COMMAND, &words).is_ok() {
                renamed.push((words[0].clone(), words[1].clone()));
            }
        }
        renamed
    }

    /// Returns the passwords and users of a process as directives.
    pub fn logins(&self, server: &ServerConfig, remarks: &mut Remarks) -> Directives {
        let mut directives = Directives::new();
        for name in [REQUIREPASS, MASTERAUTH, MASTERUSER] {
            if let Some(value) = self.value(server, name) {
                directives.insert(name.into(), value);
            }
        }
        let mut users = Vec::new();
        for line in server.lines.iter().filter(|line| line.name == USER) {
            let mut words = self.arguments(line);
            // The model lacks the commands of modules, and no failover needs them.
            words.retain(|rule| !rule.starts_with(['+', '-']) || is_valid_rule(rule));
            if Access::default().apply(USER, &words).is_err() {
                continue;
            }
            if words[0] != DEFAULT || self.default_user(&words[1..], &mut directives, remarks) {
                users.push(Vec::from_iter(words.iter().map(|it| quote_if_needed(it))).join(" "));
            }
        }
        if !users.is_empty() {
            directives.insert(USER.into(), users.join("\n"));
        }
        directives
    }

    /// Sets `requirepass` from the default user's rules, because that is its only password in a
    /// scenario. Returns whether its permissions matter. They also bind the scenario's client.
    fn default_user(
        &self,
        rules: &[String],
        directives: &mut Directives,
        remarks: &mut Remarks,
    ) -> bool {
        let mut is_on = false;
        let mut is_open = false;
        let mut passwords = Vec::new();
        for rule in rules {
            match rule.to_ascii_lowercase().as_str() {
                "on" => is_on = true,
                "off" => is_on = false,
                word @ ("nopass" | "resetpass" | "reset") => {
                    is_on &= word != "reset";
                    is_open = word == "nopass";
                    passwords.clear();
                }
                _ => passwords.extend(rule.strip_prefix('>')),
            }
        }
        let in_use =
            passwords.iter().find(|&&it| directives.get(MASTERAUTH).is_some_and(|own| own == it));
        match in_use.or(passwords.first()) {
            Some(&password) if is_on => directives.insert(REQUIREPASS.into(), password.into()),
            None if is_on && is_open => directives.remove(REQUIREPASS),
            _ => {
                remarks.assume(tr!(
                    "The disabled default user has a `requirepass` that only clients know.",
                    "已禁用的默认用户改为使用一个只有客户端知道的 `requirepass`。"
                ));
                directives.insert(REQUIREPASS.into(), self.stand_in("the default user is off"));
                return false;
            }
        };
        self.needs_default_user
    }
}

/// Returns the text of a line. The outputs of all programs look alike, so a password that is such
/// an output gets the words before it, and then equals only those in the same place.
fn with_distinct_unknowns(line: &ConfigLine) -> String {
    let subject = if let [first, _, ..] = &line.arguments[..] { first.as_str() } else { "" };
    let place = format!("{}-{subject}", line.name);
    let mut mark = |secret, text: &str| {
        (secret == Secret::Password && has_program_output(text))
            .then(|| format!("{place}-{UNKNOWN}"))
    };
    replace_secrets(&line.text(), &mut mark).into_owned()
}

/// Returns whether any process has users other than the default one, or logs in as one.
pub(super) fn has_users(deployment: &ComposeDeployment<'_>) -> bool {
    deployment.processes().any(|ServerCopy { server, .. }| {
        [USER, MASTERUSER, "aclfile"].into_iter().any(|name| server.line(name).is_some())
            || server.sentinel_lines("auth-user").next().is_some()
    })
}

fn is_valid_rule(rule: &str) -> bool {
    Access::default().apply(USER, &[DEFAULT.into(), rule.trim_end_matches(')').into()]).is_ok()
}
