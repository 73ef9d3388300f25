//! The simulated programs that a host can run.

use crate::redis::tools::clients::{
    Client, sentinel::SentinelClient, session::Outside, setter::Setter,
};
use crate::redis::{
    Cx, Input, machine::Machine, sentinel::Sentinel, server::Server, tools::cli::Admin,
};
use crate::trace::ConnId;

/// The program that a host runs.
#[derive(Clone, Debug)]
pub enum Program {
    Server(Box<Server>),
    Client(Box<Client>),
    Admin(Box<Admin>),
    Sentinel(Box<Sentinel>),
    SentinelClient(Box<SentinelClient>),
    /// A client that keeps writing during a recorded reshard.
    Setter(Box<Setter>),
    /// Real programs that are connected to the simulation.
    Outside(Box<Outside>),
}

impl Program {
    /// Passes an input to the program.
    pub(in crate::world) fn handle(&mut self, cx: &mut Cx<'_>, input: Input) {
        match self {
            Program::Server(server) => server.handle(cx, input),
            Program::Client(client) => client.handle(cx, input),
            Program::Admin(admin) => admin.handle(cx, input),
            Program::Sentinel(sentinel) => sentinel.handle(cx, input),
            Program::SentinelClient(client) => client.handle(cx, input),
            Program::Setter(setter) => setter.handle(cx, input),
            Program::Outside(outside) => outside.handle(cx, input),
        }
    }

    /// Returns the CPU time in ns that a server needs for an input, or 0 for other programs. The
    /// caller ignores it unless several inputs are waiting.
    pub(in crate::world) fn cpu_time_of(&self, machine: &Machine, input: &Input) -> u64 {
        match self {
            Program::Server(server) => server.input_cpu_ns(machine, input),
            _ => 0,
        }
    }

    pub(in crate::world) fn branch(&mut self, salt: u64) {
        match self {
            Program::Server(server) => server.branch(salt),
            Program::Client(client) => client.branch(salt),
            Program::Sentinel(sentinel) => sentinel.branch(salt),
            Program::Setter(setter) => setter.branch(salt),
            // These programs use no random numbers, or create a new generator whenever they need
            // one.
            Program::Admin(_) | Program::SentinelClient(_) | Program::Outside(_) => {}
        }
    }

    pub(in crate::world) fn before_sleep(&mut self, cx: &mut Cx<'_>) {
        if let Program::Server(server) = self {
            server.before_sleep(cx);
        }
    }

    /// Returns the connection that the process is blocked on, if any. All other input waits until
    /// the blocking call returns.
    pub(in crate::world) fn blocked_on(&self) -> Option<ConnId> {
        match self {
            Program::Server(server) => server.blocked_on(),
            _ => None,
        }
    }
}
