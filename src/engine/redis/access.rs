//! Access control for servers and sentinels: protected mode, passwords, permissions and renamed
//! commands.

use super::renamed::Renamed;
use super::request::request;
use super::server::command::{CommandFlags, find};
use super::users::{DEFAULT, Users};
use crate::base::{Address, Bytes, Release};
use crate::params::{Config, Setting};
use crate::resp::Value;

/// Controls which clients may connect and which users they may authenticate as.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Access {
    /// Whether `protected-mode` counts. Without a configuration file, its default is ignored,
    /// because it would prevent a scenario's hosts from connecting to each other.
    pub protected: bool,
    /// Whether the configuration defines ACL users that are not in `users`. Any unknown user is
    /// then accepted.
    pub has_unknown_users: bool,
    pub users: Users,
    pub renamed: Renamed,
    /// The words of the `user` and `rename-command` lines that have been applied, in their order.
    pub lines: Vec<Vec<String>>,
}

/// The directives that [`Access::apply`] reads.
pub const USER: &str = "user";
pub const RENAME_COMMAND: &str = "rename-command";

pub const NOAUTH: &str = "NOAUTH Authentication required.";
pub const HELLO_NOAUTH: &str = "NOAUTH HELLO must be called with the client already \
                                authenticated, otherwise the HELLO AUTH <user> <pass> option can \
                                be used to authenticate the client and select the RESP protocol \
                                version at the same time";
const WRONGPASS: &str = "WRONGPASS invalid username-password pair or user is disabled.";
const NO_PASSWORD: &str = "ERR AUTH <password> called without any password configured for the \
                           default user. Are you sure your configuration is correct?";
const DENIED: &str = "DENIED Redis is running in protected mode because protected mode is enabled and no password \
     is set for the default user. In this mode connections are only accepted from the loopback \
     interface. If you want to connect from external computers to Redis you may adopt one of the \
     following solutions: 1) Just disable protected mode sending the command 'CONFIG SET \
     protected-mode no' from the loopback interface by connecting to Redis from the same host the \
     server is running, however MAKE SURE Redis is not publicly accessible from internet if you \
     do so. Use CONFIG REWRITE to make this change permanent. 2) Alternatively you can just \
     disable the protected mode by editing the Redis configuration file, and setting the \
     protected mode option to 'no', and then restarting the server. 3) If you started the server \
     manually just for testing, restart it with the '--protected-mode no' option. 4) Setup a an \
     authentication password for the default user. NOTE: You only need to do one of the above \
     things in order for the server to start accepting connections from the outside.";

impl Access {
    /// Extracts the access control settings from the lines of a configuration file.
    ///
    /// # Errors
    /// Returns an invalid `rename-command` line with Redis's message.
    pub fn of(lines: &[Setting]) -> Result<Access, (&Setting, String)> {
        let mut access = Access::default();
        for line in lines {
            match line.name.as_str() {
                "protected-mode" => access.protected = true,
                "aclfile" => access.has_unknown_users = true,
                // A rule may be about the commands of a module, which only a real server knows.
                USER => access.has_unknown_users |= access.apply(USER, &line.words).is_err(),
                RENAME_COMMAND => {
                    access.apply(RENAME_COMMAND, &line.words).map_err(|why| (line, why))?;
                }
                _ => {}
            }
        }
        Ok(access)
    }

    /// Applies a `user` or `rename-command` line. Users take effect in [`Access::at_start`].
    ///
    /// # Errors
    /// Returns the message with which Redis refuses to start.
    pub fn apply(&mut self, directive: &str, words: &[String]) -> Result<(), String> {
        match (directive, words) {
            (RENAME_COMMAND, [old, new]) => self.renamed.rename(old, new)?,
            (USER, [name, rules @ ..]) => Users::default().declare(name, rules, false)?,
            _ => return Err("Bad directive or wrong number of arguments".into()),
        }
        self.lines.push([&[directive.to_string()], words].concat());
        Ok(())
    }

    /// Returns the state of a process that has just started. What its `user` lines mean depends on
    /// its release.
    ///
    /// redis: acl.c ACLLoadConfiguredUsers @7.0.15
    pub fn at_start(&self, conf: &Config, release: Release) -> Access {
        let mut access = self.clone();
        for line in self.lines.iter().filter(|line| line[0] == USER) {
            // If only this release rejects the line, the user stays as it was.
            let _ = access.users.declare(&line[1], &line[2..], conf.grants_all_channels(release));
        }
        access
    }

    /// Returns whether the permissions of a user allow a request to a server, including its keys
    /// and channels. The command has its original name.
    pub fn allows(&self, user: &str, words: &[&str]) -> bool {
        let words = request(words);
        let Some(found) = find(&words) else { return false };
        if !self.users.names().any(|name| name == user) {
            return self.has_unknown_users;
        }
        let is_complete = found.accepts_arity(words.len(), Release::default());
        let keys = if is_complete { found.spec.keys_with_flags(&words) } else { Vec::new() };
        found.spec.has_any(CommandFlags::NO_AUTH)
            || self.users.denial(user, &found.full_name(), &words, &keys).is_none()
    }

    /// Returns whether the default user may have a password that is not simulated.
    pub fn may_have_default_password(&self) -> bool {
        let is_closed = |line: &Vec<String>| {
            line[..2] == [USER, DEFAULT] && !line.iter().any(|rule| rule == "nopass")
        };
        self.has_unknown_users || self.lines.iter().any(is_closed)
    }

    /// Returns whether protected mode rejects a client connecting from `from` to the server address
    /// `at`.
    ///
    /// redis: networking.c clientAcceptHandler, islocalClient @7.0.15
    fn is_denied_by_protected_mode(&self, conf: &Config, at: Address, from: Address) -> bool {
        let local = at == from || (at.is_loopback() && from.is_loopback());
        !local && self.protected && conf.protected_mode && conf.requirepass.is_empty()
    }

    /// Returns whether a new client can skip AUTH. `trusted` clients always can, unless protected
    /// mode rejects them.
    pub fn is_authenticated(
        &self,
        conf: &Config,
        at: Address,
        from: Address,
        trusted: bool,
    ) -> bool {
        (trusted || self.users.needs_no_password(conf))
            && !self.is_denied_by_protected_mode(conf, at, from)
    }

    /// Returns the error for a command from an unauthenticated client, and whether to close the
    /// connection. Returns `None` if the command is allowed.
    ///
    /// redis: networking.c clientAcceptHandler, server.c processCommand @7.0.15
    /// deviates: protected mode rejects the first command; Redis rejects the connection.
    pub fn rejection(
        &self,
        conf: &Config,
        at: Address,
        from: Address,
        command: &str,
    ) -> Option<(Value, bool)> {
        if self.is_denied_by_protected_mode(conf, at, from) {
            return Some((Value::error(DENIED), true));
        }
        let open = self.users.needs_no_password(conf)
            || matches!(command, "auth" | "hello" | "quit" | "reset");
        (!open).then(|| (Value::error(NOAUTH), false))
    }

    /// Returns the error reply to this AUTH command, or `None` if the password is correct.
    ///
    /// redis: acl.c authCommand @7.0.15
    pub fn auth_error(&self, conf: &Config, words: &[Bytes]) -> Option<Value> {
        let (user, password) = match words {
            [_] if self.users.needs_no_password(conf) => return Some(Value::error(NO_PASSWORD)),
            [password] => (DEFAULT.as_bytes(), password),
            [user, password] => (&**user, password),
            _ => return Some(Value::error("ERR syntax error")),
        };
        let fine =
            self.users.check_credentials(conf, user, password).unwrap_or(self.has_unknown_users);
        (!fine).then(|| Value::error(WRONGPASS))
    }
}

/// Returns whether the server listens only on loopback addresses.
///
/// redis: server.c listenToPort @7.0.15
pub fn is_loopback_only(conf: &Config) -> bool {
    let local = |address: &String| {
        let address = address.strip_prefix('-').unwrap_or(address);
        address == "localhost"
            || address.parse::<std::net::IpAddr>().is_ok_and(|ip| ip.is_loopback())
    };
    !conf.bind.is_empty() && conf.bind.iter().all(local)
}

/// The AUTH command that a replica sends to its master, or `None` without `masterauth`.
///
/// redis: replication.c syncWithMaster @7.0.15
pub fn master_auth(conf: &Config) -> Option<Vec<&[u8]>> {
    match (conf.masteruser.as_bytes(), conf.masterauth.as_bytes()) {
        (_, b"") => None,
        (b"", password) => Some(vec![b"AUTH", password]),
        (user, password) => Some(vec![b"AUTH", user, password]),
    }
}
