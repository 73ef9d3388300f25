//! The `join` command, with which a program starts its node.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::sync::Arc;

use mio::Token;

use super::conf::{binds_ipv6_loopback, loopback_address, read_conf, read_users};
use super::{JoinedProgram, MOST_PROGRAMS, is_spare};
use crate::serve::addresses::socket_address;
use crate::serve::{Server, disk::NodeFolder, listener::Listener};
use engine::base::{Error, Id as _};
use engine::redis::access::Access;
use engine::redis::rules::{Rules, Version};
use engine::resp::Value;
use engine::trace::HostId;
use engine::world::{host::Power, plan::NodeSpec};

const NOT_A_PROGRAM: &str = "only programs of `slotscope serve --install-shims` can join";

/// A program's request to join the deployment.
struct JoinRequest<'a> {
    pid: u32,
    folder: &'a str,
    is_sentinel: bool,
    conf_path: Option<&'a str>,
    conf_text: &'a str,
    version: Version,
}

impl<'a> JoinRequest<'a> {
    /// Parses the arguments of `join`, which must begin with the deployment's `secret`.
    fn parse(args: &'a [String], secret: &str) -> Result<JoinRequest<'a>, Error> {
        let [given_secret, pid, folder, kind, conf_path, conf_text, version] = args else {
            return Err(NOT_A_PROGRAM.into());
        };
        if given_secret != secret {
            return Err(NOT_A_PROGRAM.into());
        }
        Ok(JoinRequest {
            pid: pid.parse().map_err(|_| format!("`{pid}` is not a process id"))?,
            folder,
            is_sentinel: kind == "sentinel",
            conf_path: (!conf_path.is_empty()).then_some(conf_path.as_str()),
            conf_text,
            version: Version::read(version)?,
        })
    }
}

impl Server {
    /// Starts the node of a simulated `redis-server` or `redis-sentinel` program.
    pub(in crate::serve) fn join(
        &mut self,
        connection: u32,
        args: &[String],
    ) -> Result<Value, Error> {
        let programs = self.programs.as_ref().ok_or(NOT_A_PROGRAM)?;
        let request = JoinRequest::parse(args, &programs.secret)?;
        let (node, folder) = self.create_node(&request)?;
        let index = self.find_host(&node)?;
        self.listeners[index] = closed_listener(&node, Token(index))?;

        let at = self.next_input_time();
        self.world.run_until(at);
        let host = HostId::new(index);
        let pid = request.pid;
        // Set the release now, because the startup event is logged before the simulated process can
        // set it.
        self.world.names.set_release(host, pid, request.version.release());
        self.world.join(host, node, pid);
        self.invalidate_listeners();
        if let Some(programs) = &mut self.programs {
            let program =
                JoinedProgram { host, pid, folder, is_stopped: false, notes: BTreeSet::new() };
            programs.running.insert(connection, program);
        }
        Ok(Value::ok())
    }

    /// Creates the node from its configuration and the files in its folder.
    fn create_node(&mut self, request: &JoinRequest<'_>) -> Result<(NodeSpec, NodeFolder), Error> {
        let origin = request.conf_path.unwrap_or("the command line");
        let file = read_conf(request.is_sentinel, origin, request.conf_text)?;
        let mut conf = file.config;
        conf.dir = request.folder.into();

        let mut access = Access::of(&file.settings).map_err(|(_, why)| why)?;
        // Real clients know the passwords of all users, so the lines apply as they are.
        access.users = read_users(&conf, &file.settings, request.version)?;
        access.lines.clear();
        access.has_unknown_users = false;

        let conf_path = request.conf_path.map(PathBuf::from);
        let (folder, disk) =
            NodeFolder::open(conf_path, Arc::new(conf.clone()), &mut self.world.names)?;
        let prefix = if request.is_sentinel { 's' } else { 'n' };
        let name = format!("{prefix}{}", conf.port);
        let node = NodeSpec {
            ip: loopback_address(&conf).into(),
            sentinel: request.is_sentinel.then(|| Arc::new(file.sentinel.unwrap_or_default())),
            disk,
            access,
            rules: Arc::new(Rules::of(request.version)),
            ..NodeSpec::new(name, conf)
        };
        Ok((node, folder))
    }

    /// Picks a host for a node, in order of preference: the host that last had its address, a spare
    /// host, or one whose node is down.
    fn find_host(&self, node: &NodeSpec) -> Result<usize, Error> {
        let nodes = &self.world.plan.nodes;
        let address = node.addr();
        if let Some(i) = nodes.iter().position(|old| !is_spare(old) && old.addr() == address) {
            if self.is_powered(i) {
                return Err(Error::new(format!("{} already uses {address}", nodes[i].name)));
            }
            return Ok(i);
        }
        let spare = nodes.iter().position(is_spare);
        let free = spare.or_else(|| (0..nodes.len()).find(|&i| !self.is_powered(i)));
        free.ok_or_else(|| {
            Error::new(format!(
                "{MOST_PROGRAMS} programs are running already, which is the maximum"
            ))
        })
    }

    fn is_powered(&self, node: usize) -> bool {
        matches!(self.world.hosts[HostId::new(node)].power, Power::Up | Power::Starting)
    }
}

/// Returns a listener for a node that has yet to start, or Redis's error if its port is taken.
fn closed_listener(node: &NodeSpec, token: Token) -> Result<Listener, Error> {
    let ip = node.ip;
    let port = node.conf.port;
    let mut listener = Listener::closed_if_free(socket_address(node)?, token).map_err(|e| {
        format!(
            "Warning: Could not create server TCP listening socket {ip}:{port}: bind: {e}. \
             Failed listening on port {port} (TCP), aborting."
        )
    })?;
    if binds_ipv6_loopback(&node.conf) {
        listener.add_ipv6_loopback();
    }
    Ok(listener)
}
