//! Reads the configuration of a program.

use std::fs;
use std::net::Ipv4Addr;
use std::path::Path;

use crate::serve::addresses::check_program_sockets;
use engine::base::{Error, Lang};
use engine::params::{ConfFile, Config, Setting, parse_conf, parse_sentinel_conf};
use engine::redis::rules::Version;
use engine::redis::users::Users;

/// Returns the address on which the node of a program listens.
pub(crate) fn loopback_address(conf: &Config) -> Ipv4Addr {
    let mut own = conf.bind.iter().filter_map(|at| at.trim_start_matches('-').parse().ok());
    own.find(Ipv4Addr::is_loopback).unwrap_or(Ipv4Addr::LOCALHOST)
}

pub(super) fn binds_ipv6_loopback(conf: &Config) -> bool {
    conf.bind.iter().any(|at| matches!(at.trim_start_matches('-'), "::1" | "::" | "::*"))
}

/// Parses a program's configuration.
///
/// # Errors
/// Returns all parse errors, one per line. If there are none, reports the first directive that
/// `serve` does not support.
pub fn read_conf(sentinel: bool, name: &str, text: &str) -> Result<ConfFile, String> {
    // The errors are the output of a simulated server, which is always in English.
    let file = Lang::En.scope(|| {
        let file = if sentinel { parse_sentinel_conf(name, text) } else { parse_conf(name, text) };
        file.map_err(|errors| errors.iter().map(|e| e.to_string()).collect::<Vec<_>>().join("\n"))
    })?;
    check_program_sockets(&file.config).map_err(|e| e.to_string())?;
    Ok(file)
}

/// Reads the ACL users in the configuration and in its `aclfile`.
///
/// redis: acl.c ACLLoadUsersAtStartup @7.0.15
pub(super) fn read_users(
    conf: &Config,
    settings: &[Setting],
    version: Version,
) -> Result<Users, Error> {
    let all_channels = conf.grants_all_channels(version.release());
    let mut users = Users::default();
    for setting in settings.iter().filter(|setting| setting.name == "user") {
        users.load(&format!("user {}", setting.words.join(" ")), all_channels)?;
    }
    if let Some(name) = conf.value("aclfile").filter(|name| !name.is_empty()) {
        let file = Path::new(&conf.dir).join(name);
        let text = fs::read_to_string(&file)
            .map_err(|e| format!("Error loading ACLs, opening file '{}': {e}", file.display()))?;
        users.load(&text, all_channels).map_err(|why| {
            format!("Aborting Redis startup because of ACL errors: {}:{why}", file.display())
        })?;
    }
    Ok(users)
}
