//! The Unix socket of a simulated program. Its connections are passed on to the node's TCP port.

use std::fs::{self, Permissions};
use std::io;
use std::net::{Shutdown, SocketAddr, TcpStream};
use std::os::unix::fs::{FileTypeExt as _, PermissionsExt as _};
use std::os::unix::net::{UnixListener, UnixStream};
use std::thread;

use crate::serve::programs::loopback_address;
use engine::params::Config;

/// Listens on the configured socket, if there is one, and returns its path.
///
/// redis: anet.c anetUnixServer @7.0.15
pub(super) fn listen(conf: &Config) -> io::Result<Option<String>> {
    let Some(path) = conf.value("unixsocket").filter(|path| !path.is_empty()) else {
        return Ok(None);
    };
    let path = path.to_string();
    // A process that was killed leaves its socket behind.
    if fs::symlink_metadata(&path).is_ok_and(|file| file.file_type().is_socket()) {
        fs::remove_file(&path)?;
    }
    let listener = UnixListener::bind(&path)?;
    let mode = conf.value("unixsocketperm").and_then(|mode| u32::from_str_radix(&mode, 8).ok());
    if let Some(mode @ 1..) = mode {
        fs::set_permissions(&path, Permissions::from_mode(mode))?;
    }
    let node = SocketAddr::from((loopback_address(conf), conf.port));
    thread::spawn(move || {
        for client in listener.incoming().flatten() {
            thread::spawn(move || relay(&client, node));
        }
    });
    Ok(Some(path))
}

/// Copies bytes both ways, until the node closes the connection.
fn relay(mut client: &UnixStream, node: SocketAddr) -> io::Result<()> {
    let server = TcpStream::connect(node)?;
    server.set_nodelay(true)?;
    let mut server = &server;
    thread::scope(|scope| {
        scope.spawn(move || {
            let _ = io::copy(&mut client, &mut server);
            server.shutdown(Shutdown::Write)
        });
        let _ = io::copy(&mut server, &mut client);
        client.shutdown(Shutdown::Both)
    })
}
