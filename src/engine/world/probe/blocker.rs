//! The server that an operator's command is waiting for.

use super::view::Process;
use crate::base::Id;
use crate::redis::Addr;
use crate::trace::HostId;
use crate::world::World;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CommandBlocker {
    /// It will reply if time runs.
    Working(Addr),
    /// It is paused or powered off, or there is no such machine. Waiting does not help.
    Silent(Addr),
}

impl World {
    /// Returns whom an unanswered command to a node, or the redis-cli on this host, waits for.
    pub fn command_blocker(&self, host: HostId) -> Option<CommandBlocker> {
        let Some(tool) = self.tool(host) else { return self.node_as_blocker(host) };
        let addr = tool.awaited_server()?;
        if let Some(node) = self.host_at(addr) {
            return self.node_as_blocker(node);
        }
        // A running machine refuses the connection.
        let has_machine = self.plan.nodes.iter().any(|node| node.ip == addr.ip);
        Some(if has_machine { CommandBlocker::Working(addr) } else { CommandBlocker::Silent(addr) })
    }

    fn node_as_blocker(&self, node: HostId) -> Option<CommandBlocker> {
        let addr = self.plan.nodes.get(node.index())?.addr();
        Some(match self.process(node) {
            Process::Paused | Process::Off => CommandBlocker::Silent(addr),
            _ => CommandBlocker::Working(addr),
        })
    }

    /// Returns the name of the node at an address, or the address if there is none.
    pub fn name_at(&self, addr: Addr) -> String {
        self.host_at(addr)
            .map_or_else(|| addr.to_string(), |host| self.names.host_name(host).into())
    }
}
