//! The differences between operating systems. Other modules call these functions, and never ask
//! which system they run on, except to leave out a module that only exists on one.

pub mod files;
#[cfg(not(target_family = "wasm"))]
pub mod process;

use std::{env, fmt};

use engine::base::tr;

/// Whether a socket reports new input after a read that did not fill its buffer. On Windows, it
/// does so only after a read that would have blocked.
pub const SHORT_READ_DRAINS_SOCKET: bool = cfg!(unix);

/// Something that needs signals and a POSIX shell, and is therefore refused on Windows.
#[derive(Clone, Copy, Debug)]
pub enum UnixOnly {
    RealServers,
    SimulatedPrograms,
}

impl UnixOnly {
    pub fn check(self) -> Result<(), UnixOnly> {
        if cfg!(unix) { Ok(()) } else { Err(self) }
    }
}

impl fmt::Display for UnixOnly {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&match self {
            UnixOnly::RealServers => tr!(
                "running real servers needs Linux, for example in WSL",
                "运行真实服务器需要 Linux，例如 WSL"
            ),
            UnixOnly::SimulatedPrograms => tr!(
                "the simulated redis-server needs Linux, for example in WSL",
                "模拟的 redis-server 程序需要 Linux，例如 WSL"
            ),
        })
    }
}

pub fn variable(name: &str) -> Option<String> {
    env::var_os(name)?.into_string().ok().filter(|value| !value.is_empty())
}

/// The environment variable with the user's home folder.
pub const HOME_VARIABLE: &str = if cfg!(windows) { "USERPROFILE" } else { "HOME" };

pub fn home_folder() -> Option<String> {
    variable(HOME_VARIABLE)
}

/// Returns the folder in which programs keep their state, if the environment names one.
pub fn state_folder() -> Option<String> {
    let default = if cfg!(windows) { variable("LOCALAPPDATA") } else { None };
    variable("XDG_STATE_HOME").or(default)
}

/// Returns the user's locales, the most specific one first.
pub fn locales() -> [Option<String>; 3] {
    let general = variable("LANG");
    #[cfg(windows)]
    let general = general.or_else(sys_locale::get_locale);
    [variable("LC_ALL"), variable("LC_MESSAGES"), general]
}

pub fn host_name() -> String {
    cfg_select! {
        unix => rustix::system::uname().nodename().to_string_lossy().into_owned(),
        _ => variable("COMPUTERNAME").unwrap_or_default(),
    }
}

/// Checks that a listener could use the address, without accepting a connection.
#[cfg(not(target_family = "wasm"))]
pub fn check_address(at: std::net::SocketAddr) -> std::io::Result<()> {
    use rustix::net::{self, AddressFamily, SocketType};
    #[cfg(windows)]
    net::wsa_startup()?;
    let family = if at.is_ipv4() { AddressFamily::INET } else { AddressFamily::INET6 };
    let socket = net::socket(family, SocketType::STREAM, None)?;
    // On Windows, this option would take the address from a program that is using it.
    net::sockopt::set_socket_reuseaddr(&socket, cfg!(unix))?;
    Ok(net::bind(&socket, &at)?)
}
