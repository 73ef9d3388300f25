//! Translates passwords, users and renamed commands. Each secret becomes a stand-in, and equal
//! secrets become equal stand-ins.

use std::collections::BTreeSet;

use super::deployment::ComposeDeployment;
use super::placeholders::{is_unknown, shown};
use super::process::ServerCopy;
use super::server::{ConfigLine, ServerConfig};
use crate::scenario::Secrets;
use crate::scenario::draft::{Directives, Remarks};
use engine::base::tr;
use engine::params::{Secret, replace_secrets};
use engine::redis::access::{Access, RENAME_COMMAND, USER};
use engine::redis::users::DEFAULT;
use engine::resp::{quote_if_needed, split_args};

pub(super) const REQUIREPASS: &str = "requirepass";
const MASTERAUTH: &str = "masterauth";
const MASTERUSER: &str = "masteruser";

pub(super) struct Credentials {
    secrets: Secrets,
    /// Whether unknown values leave it open which passwords are equal.
    assumes_one_password: bool,
    /// Whether a replica or sentinel logs in as the default user.
    needs_default_user: bool,
}

impl Credentials {
    pub fn of(deployment: &ComposeDeployment<'_>, remarks: &mut Remarks) -> Credentials {
        let mut passwords = BTreeSet::new();
        for line in deployment.processes().flat_map(|process| &process.server.lines) {
            replace_secrets(&line.text(), &mut |secret, text| {
                if is_password(secret) {
                    passwords.insert(text.to_string());
                }
                None
            });
        }
        let assumes_one_password = passwords.len() > 1 && passwords.iter().any(|it| is_unknown(it));
        if assumes_one_password {
            remarks.assume(tr!(
                "All passwords are equal, because some of them are not known.",
                "由于有些密码未知，假定所有密码都相同。"
            ));
        }
        let needs_default_user = deployment.processes().any(|ServerCopy { server, .. }| {
            let sentinels_user = server.sentinel_lines("auth-user").last().and_then(|it| it.last());
            let user = sentinels_user.map(String::as_str).or(server.word(MASTERUSER));
            let logs_in =
                server.is_sentinel || server.is_cluster_node() || server.master().is_some();
            logs_in && user.is_none_or(|user| user == DEFAULT)
        });
        Credentials { secrets: Secrets::default(), assumes_one_password, needs_default_user }
    }

    /// Returns the arguments of a line, with stand-ins in place of its secrets.
    pub fn arguments(&self, line: &ConfigLine) -> Vec<String> {
        let text = line.text();
        let text = replace_secrets(&text, &mut |secret, _| {
            (self.assumes_one_password && is_password(secret)).then(|| "assumed".into())
        });
        let words = split_args(&*self.secrets.in_line(&text)).expect("the words have been quoted");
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
            let value = server.line(name).and_then(|line| self.arguments(line).into_iter().next());
            if let Some(value) = value.filter(|value| !value.is_empty()) {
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
                let unused = ConfigLine::new(REQUIREPASS, "the default user is off");
                let stand_in = self.secrets.in_line(&unused.text())[REQUIREPASS.len() + 1..].into();
                directives.insert(REQUIREPASS.into(), stand_in);
                return false;
            }
        };
        self.needs_default_user
    }
}

fn is_password(secret: Secret) -> bool {
    matches!(secret, Secret::Password | Secret::PasswordHash)
}

fn is_valid_rule(rule: &str) -> bool {
    Access::default().apply(USER, &[DEFAULT.into(), rule.trim_end_matches(')').into()]).is_ok()
}
