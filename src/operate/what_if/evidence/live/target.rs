//! The address of the first process to ask, from the command line.

use crate::what_if::evidence::Address;
use engine::base::{Error, error, text};

pub struct LiveTarget {
    pub address: Address,
    pub user: Option<String>,
    pub uses_tls: bool,
}

impl LiveTarget {
    /// Parses `redis://[USER@]HOST[:PORT]`, with or without the scheme.
    ///
    /// # Errors
    /// If the text is no such URL, or has a password. Errors never quote what may be a password.
    pub fn parse(text: &str) -> Result<LiveTarget, Error> {
        let (scheme, rest) = text.split_once("://").unwrap_or(("redis", text));
        let user = rest.rsplit_once('@').map(|(user, _)| user);
        if user.is_some_and(|user| user.contains(':')) || rest.contains("password=") {
            return Err(error!(
                "the URL has a password, which other users can see in the list of processes",
                "URL 中带有密码，其他用户可以在进程列表中看到它"
            )
            .with_help(text!(
                "remove it from the URL, and put it in the environment variable REDISCLI_AUTH",
                "请从 URL 中去掉密码，改用环境变量 REDISCLI_AUTH"
            )));
        }
        let uses_tls = match scheme.to_lowercase().as_str() {
            "redis" | "valkey" => false,
            "rediss" | "valkeys" => true,
            _ => return Err(invalid_address_error()),
        };
        let address =
            Address::in_url(&format!("redis://{rest}")).ok_or_else(invalid_address_error)?;
        if !is_valid_address(&address) {
            return Err(invalid_address_error());
        }
        let user = user.filter(|user| !user.is_empty()).map(String::from);
        Ok(LiveTarget { address, user, uses_tls })
    }
}

/// Returns whether an address has a port, and a host that can be a name or an IP address.
pub(super) fn is_valid_address(address: &Address) -> bool {
    let (ip, _zone) = address.host.split_once('%').unwrap_or((&address.host, ""));
    let is_plain = address.host.chars().all(|c| c.is_ascii_alphanumeric() || "._-:%".contains(c));
    address.port > 0 && is_plain && (!ip.contains(':') || ip.parse::<std::net::Ipv6Addr>().is_ok())
}

fn invalid_address_error() -> Error {
    error!("this is not the address of a node or a sentinel", "这不是节点或哨兵的地址").with_help(
        text!(
            "write `redis://HOST:PORT`, `redis://USER@HOST:PORT` or `redis://[::1]:PORT`",
            "请写成 `redis://HOST:PORT`、`redis://USER@HOST:PORT` 或 `redis://[::1]:PORT`"
        ),
    )
}
