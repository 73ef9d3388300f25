//! The control commands that act on the deployment: faults, and requests to nodes.

use super::{Server, control::ControlRequest, failover, help::command_names};
use engine::base::{Dur, Error, Id as _, Lang};
use engine::resp::{Value, quote_if_odd};
use engine::trace::HostId;
use engine::world::plan::{Action, Plan};
use engine::world::{World, probe::view::Process};
use scenario::{Request, VERBS, checks};

/// How long a control command waits for a node to start or to reply, in simulated time.
const MAX_WAIT: Dur = Dur::secs(1);
/// How often it checks whether that has happened.
const POLL_INTERVAL: Dur = Dur::us(100);

impl Server {
    /// Runs a player console command, which either injects a fault or sends a request to a node.
    pub(super) fn run_console_line(
        &mut self,
        request: &ControlRequest<'_>,
    ) -> Result<Value, Error> {
        let plan = &self.world.plan;
        let line = console_line(request, plan)?;
        let parsed =
            scenario::parse_among(&line, &command_names(), plan, request.node.unwrap_or(0));
        let verb = &request.verb;
        match parsed.map_err(|why| Lang::En.scope(|| why.to_string()))? {
            Request::Do(actions) => self.run_actions(actions),
            _ => Err(Error::new(format!(
                "`{verb}` only works in the player: save the session and open it with `slotscope \
                 play`"
            ))),
        }
    }

    /// Runs the actions of one line. The reply is OK only if all of them were done.
    fn run_actions(&mut self, actions: Vec<Action>) -> Result<Value, Error> {
        self.check_real_servers(&actions)?;
        self.await_starts(&actions)?;
        let checked = Lang::En
            .scope(|| checks::check_faults(&self.world, actions))
            .map_err(|why| Lang::En.scope(|| why.to_string()))?;
        for action in checked.actions {
            if let Some(request) = action.request() {
                let node = action.node().and_then(|name| self.world.host(name));
                self.note_ignored(node.map(HostId::index), request);
            }
            match &action {
                Action::Command { node, .. } => return self.send_to_node(&node.clone(), action),
                Action::RedisCli { .. } => {
                    self.act(action);
                    return Ok(Value::status("redis-cli has started. `events` shows how it ends."));
                }
                _ => self.act(action),
            }
        }
        if checked.needless.is_empty() {
            return Ok(Value::ok());
        }
        Ok(Value::status(checked.needless.join(" ")))
    }

    /// Rejects actions that only simulated servers support, if the servers are real.
    fn check_real_servers(&self, actions: &[Action]) -> Result<(), Error> {
        if let Some(program) = self.world.plan.real_program()
            && let Some(why) =
                actions.iter().find_map(|action| scenario::obstacle_of_action(action, program))
        {
            return Err(Error::new(format!("real servers cannot do this: {why}")));
        }
        Ok(())
    }

    /// Lets the nodes that the actions name finish starting.
    fn await_starts(&mut self, actions: &[Action]) -> Result<(), Error> {
        for name in actions.iter().filter_map(Action::node) {
            // A spare node has no name until a program joins.
            if name.is_empty() {
                return Err("no such node has started yet; `nodes` lists the nodes".into());
            }
            if let Some(host) = self.world.host(name) {
                self.run_briefly(|world| world.process(host) != Process::Starting);
            }
        }
        Ok(())
    }

    /// Sends a Redis command to a node, and returns the node's reply.
    fn send_to_node(&mut self, name: &str, command: Action) -> Result<Value, Error> {
        let not_running = || Error::new(Lang::En.scope(|| checks::not_running(name).to_string()));
        let host = self.world.host(name).ok_or_else(not_running)?;
        match self.world.process(host) {
            Process::Up | Process::Busy => {}
            Process::Paused => {
                return Err(Error::new(Lang::En.scope(|| checks::paused(name).to_string())));
            }
            _ => return Err(not_running()),
        }
        let is_shutdown = command.request().is_some_and(|r| r[0].eq_ignore_ascii_case("shutdown"));
        let first_event = self.world.trace.events.len();
        self.act(command);
        let asked = self.world.first_command(host, first_event).ok_or_else(not_running)?;
        self.run_briefly(|world| !world.awaits_reply(asked));
        if self.world.awaits_reply(asked) {
            return Err(Error::new(format!(
                "{name} has not replied within a second, but may still do it"
            )));
        }
        match self.world.reply_to(asked) {
            Some(reply) => Ok(reply),
            // A successful SHUTDOWN has no reply.
            None if is_shutdown => Ok(Value::ok()),
            None => Err(Error::new(format!("{name} ended before it replied"))),
        }
    }

    /// Runs the simulation until `is_done` returns true, but no longer than [`MAX_WAIT`].
    fn run_briefly(&mut self, is_done: impl Fn(&World) -> bool) {
        let begin = self.world.now();
        while !is_done(&self.world) && self.world.now().since(begin) < MAX_WAIT {
            self.world.run_for(POLL_INTERVAL);
        }
        if self.world.now() > begin {
            // Otherwise, time would stand still until the real clock has caught up.
            self.clock.restart(None, self.world.now());
        }
    }

    /// Applies a fault or another action to the deployment, and records it in the session.
    pub(super) fn act(&mut self, action: Action) {
        if takes_node_away(&action) {
            self.former_replicas = failover::replicas(&self.world);
        }
        if let Some(skipper) = &mut self.outage_skipper {
            skipper.forget_forecast();
        }
        let at = self.next_input_time();
        self.record.actions.push((at.since(self.formed_at), action.clone()));
        self.world.replies.clear();
        self.world.add_step(at, action);
        self.world.run_until(at);
        // The action may have opened or closed ports.
        self.invalidate_listeners();
        self.update_listeners();
    }
}

/// Converts a control command to a line for the player's console.
fn console_line(request: &ControlRequest<'_>, plan: &Plan) -> Result<String, Error> {
    if request.words.iter().any(|word| str::from_utf8(word).is_err()) {
        return Err("control commands must be UTF-8; send binary data to a node's port".into());
    }
    let mut words: Vec<String> = request.words.iter().map(|word| quote_if_odd(word)).collect();
    let Some(verb) = VERBS.iter().find(|verb| verb.word == request.verb) else {
        return Ok(words.join(" "));
    };
    // Commands are case-insensitive, as in Redis.
    words[0] = verb.word.into();
    let names_host = words.get(1).is_some_and(|word| is_host(plan, word));
    if verb.form.starts_with("NODE") && !names_host {
        if request.node.is_none() && words.len() == 1 {
            return Err(Error::new(format!("usage: {} {}", verb.word, verb.form)));
        }
        // Without a node name, the command applies to the node that received it.
        let receiver = &plan.nodes[request.node.unwrap_or(0)];
        words.insert(1, quote_if_odd(receiver.name.as_bytes()));
    }
    Ok(words.join(" "))
}

fn is_host(plan: &Plan, name: &str) -> bool {
    plan.nodes.iter().any(|node| node.is_called_by(name))
        || plan.clients.iter().any(|client| client.name == name)
}

fn takes_node_away(action: &Action) -> bool {
    use Action::{Crash, Cut, Kill, Pause, Terminate};
    matches!(action, Kill { .. } | Terminate { .. } | Crash { .. } | Pause { .. } | Cut { .. })
}
