//! Finds the login with which a script can operate a real server.

use engine::redis::access::USER;
use engine::redis::users::DEFAULT;
use engine::world::plan::NodeSpec;

/// What scripts send to show a node's state and to form a cluster.
const REQUESTS: [&[&str]; 3] = [&["ROLE"], &["INFO"], &["CLUSTER", "MEET", "127.0.0.1", "7000"]];

pub struct Login {
    /// `None` for the default user.
    pub user: Option<String>,
    /// Empty if the default user needs none.
    pub password: String,
}

impl Login {
    /// Returns the login of the user who may send most of the scripts' requests, and of equal ones
    /// the default user. `None` if the configuration has no password of any such user.
    pub fn of(node: &NodeSpec) -> Option<Login> {
        let mut logins = vec![Login { user: None, password: node.conf.requirepass.clone() }];
        for line in node.access_lines() {
            let [directive, name, rules @ ..] = &line[..] else { continue };
            if directive != USER {
                continue;
            }
            let user = (name != DEFAULT).then(|| name.clone());
            logins.retain(|login| login.user != user);
            logins.extend(Login::of_rules(user, rules));
        }
        let access = node.access.at_start(&node.conf, node.rules.version.release());
        let refusals = |login: &Login| {
            let user = login.user.as_deref().unwrap_or(DEFAULT);
            REQUESTS.iter().filter(|words| !access.allows(user, words)).count()
        };
        logins.retain(|login| refusals(login) < REQUESTS.len());
        logins.into_iter().min_by_key(|login| (refusals(login), login.user.is_some()))
    }

    fn of_rules(user: Option<String>, rules: &[String]) -> Option<Login> {
        let mut is_enabled = false;
        let mut password = None;
        for rule in rules {
            match rule.to_ascii_lowercase().as_str() {
                "on" => is_enabled = true,
                "off" | "reset" => is_enabled = false,
                // A named user is only selected by AUTH, which needs some password.
                "nopass" => password = Some(if user.is_some() { "-" } else { "" }),
                _ => password = rule.strip_prefix('>').or(password),
            }
        }
        if !is_enabled {
            return None;
        }
        Some(Login { user, password: password?.into() })
    }

    pub fn is_anonymous(&self) -> bool {
        self.user.is_none() && self.password.is_empty()
    }
}
