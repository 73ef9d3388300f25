//! `redis-cli -c -p 7000` without a command: the console's prompt stands in for an interactive
//! redis-cli.

use super::console::{self, Request, named};
use crate::base::{Address, Error, Lang, tr};
use crate::redis::tools::cli::{CommandLine, Operation};
use crate::world::plan::{Action, Plan};

/// The redis-cli that the prompt stands for.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct PromptConnection {
    pub node: usize,
    follows_redirects: bool,
}

impl PromptConnection {
    /// Returns the connection that a line opens, if it has only options that lead to a node.
    pub fn opened_by(line: &str, plan: &Plan) -> Option<PromptConnection> {
        let with_command = console::parse(&format!("{line} PING"), plan, 0).ok()?;
        let Request::Do(actions) = with_command else { return None };
        let [Action::RedisCli { words, .. }] = &actions[..] else { return None };
        let Operation::Command(call) = CommandLine::parse(words).ok()?.operation else {
            return None;
        };
        if call.words.len() > 1 || call.database != 0 {
            return None;
        }
        let node = plan.nodes.iter().position(|node| node.listens_at(call.addr))?;
        Some(PromptConnection { node, follows_redirects: call.follows_redirects })
    }

    pub fn greeting(self, plan: &Plan, lang: Lang) -> String {
        let node = &plan.nodes[self.node].name;
        if self.follows_redirects {
            tr!(
                lang,
                "Commands now go to {node}, and follow MOVED and ASK.",
                "接下来的命令发给 {node}，并跟随 MOVED 和 ASK。"
            )
        } else {
            tr!(lang, "Commands now go to {node}.", "接下来的命令发给 {node}。")
        }
    }

    /// Like [`console::parse`]. After `redis-cli -c`, a command that names no node follows
    /// redirections.
    pub fn parse(self, line: &str, plan: &Plan, selected: usize) -> Result<Request, Error> {
        let request = console::parse(line, plan, selected)?;
        let Request::Do(actions) = &request else { return Ok(request) };
        let [Action::Command { words: command, .. }] = &actions[..] else { return Ok(request) };
        if !self.follows_redirects || named(line.trim()).is_some() {
            return Ok(request);
        }
        let address = plan.nodes[selected].addr();
        let mut words = vec!["-c".to_string()];
        if address.ip != Address::LOCALHOST {
            words.extend(["-h".into(), address.ip.to_string()]);
        }
        words.extend(["-p".into(), address.port.to_string()]);
        words.extend_from_slice(command);
        Ok(Request::Do(vec![Action::RedisCli { words, answers: Vec::new() }]))
    }
}
