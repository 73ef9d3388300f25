//! Checks the addresses of a deployment, and opens its ports.

use std::io;
use std::net::{Ipv4Addr, SocketAddr};

use mio::{Registry, Token};

use super::{listener::Listener, programs::is_spare};
use engine::base::{Error, error, text, tr};
use engine::params::Config;
use engine::world::plan::{NodeSpec, Plan};
use scenario::is_stand_in;

/// Returns one listener per node, followed by one for the control port.
pub(super) fn open_listeners(
    plan: &Plan,
    control_port: u16,
    registry: &Registry,
) -> Result<Vec<Listener>, Error> {
    let mut listeners = Vec::new();
    for (i, node) in plan.nodes.iter().enumerate() {
        let at = socket_address(node)?;
        if is_spare(node) {
            listeners.push(Listener::closed(at, Token(i)));
            continue;
        }
        let listener =
            Listener::open(at, Token(i), registry).map_err(|e| bind_error(&node.name, at, &e))?;
        listeners.push(listener);
    }
    let at = SocketAddr::new(Ipv4Addr::LOCALHOST.into(), control_port);
    let control = Listener::open(at, Token(listeners.len()), registry).map_err(|e| {
        let help = text!("choose another one with --control PORT", "用 --control PORT 换一个端口");
        Error::new(bind_error(&tr!("the control port", "控制端口"), at, &e)).with_help(help)
    })?;
    listeners.push(control);
    Ok(listeners)
}

/// Rejects a directive that turns on a kind of listener that is not simulated.
fn require_off(conf: &Config, name: &str, off: &str, what: &str) -> Result<(), Error> {
    if conf.value(name).is_some_and(|value| value != off) {
        return Err(error!(
            "{name}: the simulator does not support {what}",
            "{name}：模拟器不支持 {what}"
        ));
    }
    Ok(())
}

fn check_tls(conf: &Config) -> Result<(), Error> {
    require_off(conf, "tls-port", "0", "TLS")?;
    require_off(conf, "tls-cluster", "no", "TLS")?;
    require_off(conf, "tls-replication", "no", "TLS")
}

fn check_node_sockets(conf: &Config) -> Result<(), Error> {
    check_tls(conf)?;
    require_off(conf, "unixsocket", "", "Unix sockets")
}

/// Checks a node with a process of its own. Only such a node can have a Unix socket.
pub(super) fn check_program_sockets(conf: &Config) -> Result<(), Error> {
    check_tls(conf)?;
    if conf.port == 0 && conf.value("unixsocket").is_some_and(|path| !path.is_empty()) {
        return Err(error!(
            "unixsocket: the simulator needs a TCP port beside the socket: set `port`",
            "unixsocket：模拟器还需要一个 TCP 端口：请设置 `port`"
        ));
    }
    Ok(())
}

/// Rejects nodes that cannot listen as configured, or that other machines could reach without a
/// password.
pub(super) fn check_addresses(plan: &Plan) -> Result<(), Error> {
    for node in &plan.nodes {
        check_node_sockets(&node.conf).map_err(|error| error.at(&node.name))?;
        let ip = socket_address(node)?.ip();
        // A real server can write files, and has a user without a password.
        if !ip.is_loopback() && plan.real_program().is_some() {
            return Err(error!(
                "{} would be reachable at {ip}, but real servers are only served on loopback: \
                 leave out its address",
                "{} 将能通过 {ip} 访问，但真实服务器只在回环地址上提供服务：请去掉它的地址",
                node.name
            ));
        }
        let password = &node.conf.requirepass;
        // Anybody can guess the stand-in of a saved scenario.
        if !ip.is_loopback() && (password.is_empty() || is_stand_in(password)) {
            return Err(error!(
                "{} would be reachable at {} without a password: set one (config = {{ requirepass \
                 = \"...\" }}), or leave out its address",
                "{} 没有密码，却能通过 {} 访问：\
                 请设置密码（config = {{ requirepass = \"...\" }}），\
                 或去掉它的地址",
                node.name,
                ip
            ));
        }
    }
    Ok(())
}

/// Returns the real address at which clients reach the node.
pub(super) fn socket_address(node: &NodeSpec) -> Result<SocketAddr, Error> {
    match node.ip.ip() {
        Some(ip) => Ok(SocketAddr::new(ip, node.conf.port)),
        None => Err(error!(
            "{} has a host name instead of an IP address: set one with `ips`",
            "{} 用的是主机名而不是 IP 地址：请用 `ips` 设置地址", node.name
        )),
    }
}

fn bind_error(who: &str, at: SocketAddr, why: &io::Error) -> String {
    let why = match why.kind() {
        io::ErrorKind::AddrInUse => tr!("another program uses this port", "端口已被其他程序占用"),
        io::ErrorKind::AddrNotAvailable => {
            tr!("this machine does not have the address", "本机没有这个地址")
        }
        io::ErrorKind::PermissionDenied => {
            tr!("ports below 1024 need root", "1024 以下的端口需要 root 权限")
        }
        _ => why.to_string(),
    };
    tr!("{who} cannot listen on {at}: {why}", "{who} 无法监听 {at}：{why}")
}
