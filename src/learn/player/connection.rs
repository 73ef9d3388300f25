//! `redis-cli -c -p 7000` without a command: the console's prompt stands in for an interactive
//! redis-cli.

use super::coach::WatchedRun;
use super::reshard_questions::ReshardQuestions;
use super::stage::StageFrame;
use super::text::seconds;
use super::transcript::{CommandStatus, exchanges};
use engine::base::{Address, Error, Id, SimTime, tr};
use engine::redis::tools::cli::{CommandLine, Invocation, Operation};
use engine::trace::HostId;
use engine::world::World;
use engine::world::plan::{Action, Plan};
use scenario::{Request, parse_duration, shell, split_node as named};

/// The redis-cli that the prompt stands for.
#[derive(Clone, Debug, Default)]
pub(crate) struct PromptConnection {
    pub node: usize,
    /// Whether the user has started redis-cli, so that `exit` ends only that.
    pub is_open: bool,
    follows_redirects: bool,
    /// When it sent a command whose redirections it has yet to follow.
    sent_at: Option<SimTime>,
    /// When the command was sent whose reply `clear` has removed.
    cleared: Option<SimTime>,
    /// The port in the name of the folder that `cd` has entered.
    pub folder_port: Option<u16>,
    pub reshard: Option<ReshardQuestions>,
}

impl PromptConnection {
    /// Connects to a node, if a line has only the options of redis-cli. Returns whether it has.
    pub fn open(&mut self, line: &str, plan: &Plan) -> Result<bool, Error> {
        let Some(call) = call_without_command(line, plan) else { return Ok(false) };
        let Some(node) = plan.nodes.iter().position(|node| node.listens_at(call.addr)) else {
            return Err(Error::new(shell::nobody_listens(plan, &call.addr.to_string())));
        };
        self.sent_at = None;
        self.node = node;
        self.is_open = true;
        self.follows_redirects = call.follows_redirects;
        Ok(true)
    }

    pub fn close(&mut self) {
        self.is_open = false;
        self.follows_redirects = false;
    }

    pub fn greeting(&self, plan: &Plan) -> String {
        let node = &plan.nodes[self.node].name;
        if self.follows_redirects {
            tr!(
                "Commands now go to {node}, and follow MOVED and ASK.",
                "接下来的命令发给 {node}，并跟随 MOVED 和 ASK。"
            )
        } else {
            tr!("Commands now go to {node}.", "接下来的命令发给 {node}。")
        }
    }

    /// Like [`scenario::parse_command`]. Unless the line names a node, SENTINEL goes to a sentinel,
    /// and after `redis-cli -c` a command follows redirections.
    pub fn parse(&mut self, line: &str, world: &World, node: usize) -> Result<Request, Error> {
        let plan = &world.plan;
        if let Some(time) = line.trim().strip_prefix("sleep ") {
            let end = world.since_formed(world.now()) + parse_duration(time)?.0 as i64;
            return Ok(Request::GoTo(seconds(end, 6)));
        }
        let request = scenario::parse_command(line, plan, node)?;
        let Request::Do(actions) = &request else { return Ok(request) };
        let [action @ Action::Command { words: command, .. }] = &actions[..] else {
            return Ok(request);
        };
        // A prompt with an address has been pasted from the redis-cli that this stands for.
        if named(line).is_some_and(|(name, _)| plan.nodes.iter().any(|it| it.is_called_by(name))) {
            return Ok(request);
        }
        let node = addressee(action, plan).unwrap_or(node);
        if command[0].eq_ignore_ascii_case("sentinel")
            && plan.nodes[node].sentinel.is_none()
            && let Some(sentinel) = plan.nodes.iter().position(|it| it.sentinel.is_some())
        {
            return scenario::parse_command(line, plan, running_node(world, sentinel));
        }
        if !self.follows_redirects {
            return Ok(request);
        }
        self.sent_at = Some(world.now());
        let address = plan.nodes[node].addr();
        let mut words = vec!["-c".to_string()];
        if address.ip != Address::LOCALHOST {
            words.extend(["-h".into(), address.ip.to_string()]);
        }
        words.extend(["-p".into(), address.port.to_string()]);
        words.extend_from_slice(command);
        Ok(Request::Do(vec![Action::RedisCli { words, answers: Vec::new() }]))
    }

    /// Removes the user's replies from the stage, until the next command.
    pub fn clear(&mut self, run: WatchedRun<'_>) {
        self.cleared = latest_typed_at(run);
    }

    pub fn hide_cleared(&self, run: WatchedRun<'_>, stage: &mut StageFrame) {
        if self.cleared.is_some() && self.cleared == latest_typed_at(run) {
            stage.transcript.clear();
        }
    }

    /// Returns the node to which its latest command was redirected, once. redis-cli stays there.
    pub fn take_redirection(&mut self, run: WatchedRun<'_>) -> Option<usize> {
        let sent_at = self.sent_at?;
        let sent = exchanges(run).into_iter().find(|it| it.by_user && it.at > sent_at)?;
        if sent.status == CommandStatus::Pending {
            return None;
        }
        self.sent_at = None;
        Some(run.timeline.world().host_at(sent.redirects.last()?.to)?.index())
    }
}

fn call_without_command(line: &str, plan: &Plan) -> Option<Invocation> {
    let with_command = scenario::parse_command(&format!("{line} PING"), plan, 0).ok()?;
    let Request::Do(actions) = with_command else { return None };
    let [Action::RedisCli { words, .. }] = &actions[..] else { return None };
    match CommandLine::parse(words).ok()?.operation {
        Operation::Command(call) if call.words.len() == 1 && call.database == 0 => Some(call),
        _ => None,
    }
}

/// Returns the node that an action sends its Redis command to first.
pub(super) fn addressee(action: &Action, plan: &Plan) -> Option<usize> {
    let Action::RedisCli { words, .. } = action else {
        return plan.nodes.iter().position(|node| Some(&*node.name) == action.node());
    };
    let Operation::Command(call) = CommandLine::parse(words).ok()?.operation else { return None };
    plan.nodes.iter().position(|node| node.listens_at(call.addr))
}

/// Returns the time of the latest command, unless that is a step of the scenario.
fn latest_typed_at(run: WatchedRun<'_>) -> Option<SimTime> {
    let latest = exchanges(run).pop()?;
    latest.by_user.then_some(latest.at)
}

/// Returns this node or, while it is down, the first one of its kind that runs.
pub(crate) fn running_node(world: &World, wanted: usize) -> usize {
    let nodes = &world.plan.nodes;
    let can_stand_in = |&node: &usize| {
        nodes[node].sentinel.is_some() == nodes[wanted].sentinel.is_some()
            && !world.process(HostId::new(node)).is_down()
    };
    [wanted].into_iter().chain(0..nodes.len()).find(can_stand_in).unwrap_or(wanted)
}
