//! Control commands can read and change everything, so they need a password if any node has one.

use super::Server;
use super::control::ControlRequest;
use super::replies::conf_of;
use engine::base::Id as _;
use engine::redis::access::NOAUTH;
use engine::resp::Value;
use engine::trace::HostId;

const WRONGPASS: &str = "WRONGPASS the control port takes the password of a node";

impl Server {
    /// Lets the control port accept this key as well as the nodes' passwords.
    pub fn accept_control_key(&mut self, key: String) {
        self.control_key = Some(key);
    }

    /// Returns the reply to AUTH, or to a command that the connection may not send yet. `node` is
    /// `None` on the control port.
    pub(super) fn check_login(
        &mut self,
        connection: u32,
        node: Option<usize>,
        request: Option<&ControlRequest<'_>>,
    ) -> Option<Value> {
        if let Some(node) = node {
            return (!self.has_logged_in(connection, node)).then(|| Value::error(NOAUTH));
        }
        let (verb, args) = request.map_or(("", &[][..]), |it| (it.verb.as_str(), &it.args[..]));
        let password = match (verb, args) {
            ("auth", [.., password]) => Some(password),
            ("hello", [_, option, _, password, ..]) if option.eq_ignore_ascii_case("auth") => {
                Some(password)
            }
            _ => None,
        };
        let is_open = self.passwords().next().is_none();
        if let Some(password) = password {
            if !is_open && !self.passwords().chain(&self.control_key).any(|it| it == password) {
                return Some(Value::error(WRONGPASS));
            }
            self.connections.get_mut(&connection)?.conversation.has_authenticated = true;
            return (verb == "auth").then(Value::ok);
        }
        // A simulated program presents a secret of its own when it joins.
        let is_program = verb == "join" || self.host_of_program(connection).is_some();
        let is_allowed = is_open || is_program || verb == "quit" || self.has_sent_auth(connection);
        (!is_allowed).then(|| Value::error(NOAUTH))
    }

    fn passwords(&self) -> impl Iterator<Item = &String> {
        let nodes = 0..self.world.plan.nodes.len();
        let all = nodes.map(|node| &conf_of(&self.world, node).requirepass);
        all.filter(|password| !password.is_empty())
    }

    fn has_sent_auth(&self, connection: u32) -> bool {
        self.connections.get(&connection).is_some_and(|it| it.conversation.has_authenticated)
    }

    /// Returns whether the connection may send control commands through a node's port.
    fn has_logged_in(&mut self, connection: u32, node: usize) -> bool {
        if conf_of(&self.world, node).requirepass.is_empty() {
            // Otherwise, a sentinel without a password would open the servers that have one.
            return self.passwords().next().is_none();
        }
        if self.world.is_real() {
            return self.has_sent_auth(connection);
        }
        let conn = self.world.outside(self.outside).and_then(|outside| outside.conn(connection));
        let server = self.world.server(HostId::new(node));
        let client = server.zip(conn).and_then(|(server, conn)| server.client(conn));
        client.is_some_and(|client| client.authenticated)
    }
}
