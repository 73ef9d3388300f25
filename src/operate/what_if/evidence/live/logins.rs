//! The passwords for servers and for sentinels, from the environment.

use super::visit::Login;
use crate::what_if::evidence::Asked;
use engine::base::{Bilingual, Error, error, text};
use support::variable;

pub(super) struct Logins {
    pub server: Option<Login>,
    pub sentinel: Option<Login>,
}

impl Logins {
    pub fn from_environment(user: Option<String>) -> Result<Logins, Error> {
        let password = variable("REDISCLI_AUTH").or_else(|| variable("VALKEYCLI_AUTH"));
        if user.is_some() && password.is_none() {
            return Err(error!(
                "the URL has a user, but no password is set",
                "URL 中有用户名，但没有设置密码"
            )
            .with_help(password_hint()));
        }
        let server = password.map(|password| Login { user, password });
        let sentinel = match variable("SENTINEL_PASSWORD") {
            Some(password) => Some(Login { user: variable("SENTINEL_USER"), password }),
            None => server.clone(),
        };
        Ok(Logins { server, sentinel })
    }

    /// Returns the logins to try on a process of this kind.
    pub fn of(&self, asked: Asked<'_>) -> Vec<&Login> {
        match asked {
            Asked::Sentinel(_) => self.sentinel.iter().collect(),
            Asked::ClusterNode | Asked::Server => self.server.iter().collect(),
        }
    }

    /// Returns the logins to try on a process of unknown kind.
    pub fn all(&self) -> Vec<&Login> {
        let mut logins = Vec::from_iter(self.sentinel.iter().chain(&self.server));
        logins.dedup();
        logins
    }
}

pub(super) fn password_hint() -> Bilingual {
    text!(
        "put the password in the environment variable REDISCLI_AUTH. If the sentinels have another \
         one, put that in SENTINEL_PASSWORD",
        "请把密码放在环境变量 REDISCLI_AUTH 中。如果哨兵的密码不同，请放在 SENTINEL_PASSWORD 中"
    )
}
