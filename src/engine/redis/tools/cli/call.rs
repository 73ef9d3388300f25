//! `call` and `set-timeout`: send a command to every node.

use super::step::{Event, Flow};
use super::tool::Tool;
use crate::redis::Cx;
use crate::resp::Value;

/// One node's reply to the command of `--cluster call`.
#[derive(Clone, Debug)]
pub struct CallReply {
    pub words: Vec<String>,
    pub reply: Value,
}

/// redis: redis-cli.c clusterManagerCommandCall @7.0.15
#[derive(Clone, Debug)]
pub(super) struct Call {
    words: Vec<String>,
    nodes: Vec<usize>,
    asked: usize,
}

impl Call {
    pub fn new(words: Vec<String>) -> Call {
        Call { words, nodes: Vec::new(), asked: 0 }
    }

    pub fn run(&mut self, tool: &mut Tool, cx: &mut Cx<'_>, event: Event) -> Flow {
        match event {
            Event::Go => {
                say!(tool, cx, ">>> Calling {}", self.words.join(" "));
                let masters = tool.options.only_masters;
                let replicas = tool.options.only_replicas;
                let wanted = |n: usize| match tool.nodes[n].replicate {
                    Some(_) => !masters,
                    None => !replicas,
                };
                self.nodes = tool.cluster_nodes.iter().copied().filter(|&n| wanted(n)).collect();
            }
            event => {
                let addr = tool.addr(self.nodes[self.asked]);
                let text = match event {
                    Event::Reply(reply) => {
                        let text = String::from_utf8_lossy(&reply.to_raw()).into_owned();
                        tool.calls.push(CallReply { words: self.words.clone(), reply });
                        text
                    }
                    _ => "Failed!".into(),
                };
                say!(tool, cx, "{addr}: {text}");
                self.asked += 1;
            }
        }
        self.nodes.get(self.asked).map_or(Flow::Done, |&node| Flow::ask_words(node, &self.words))
    }
}

/// redis: redis-cli.c clusterManagerCommandSetTimeout @7.0.15
#[derive(Clone, Debug)]
pub(super) struct SetTimeout {
    ms: u32,
    stage: TimeoutStage,
    ok: u32,
    errors: u32,
}

#[derive(Clone, Copy, Debug)]
enum TimeoutStage {
    Begin,
    Set(usize),
    Rewrite(usize),
}

impl SetTimeout {
    pub fn new(ms: u32) -> SetTimeout {
        SetTimeout { ms, stage: TimeoutStage::Begin, ok: 0, errors: 0 }
    }

    pub fn run(&mut self, tool: &mut Tool, cx: &mut Cx<'_>, event: Event) -> Flow {
        let error = match event {
            Event::Reply(Value::Error(error)) => Some(error),
            Event::Lost => Some(String::new()),
            _ => None,
        };
        match self.stage {
            TimeoutStage::Begin => {
                tool.println(cx, ">>> Reconfiguring node timeout in every cluster node...");
                self.next(tool, cx, 0)
            }
            TimeoutStage::Set(i) if error.is_none() => {
                self.stage = TimeoutStage::Rewrite(i);
                Flow::ask(tool.cluster_nodes[i], "CONFIG REWRITE")
            }
            TimeoutStage::Set(i) | TimeoutStage::Rewrite(i) => {
                let addr = tool.addr(tool.cluster_nodes[i]);
                if let Some(error) = error {
                    say!(tool, cx, "ERR setting node-timeout for {addr}: {error}");
                    self.errors += 1;
                } else {
                    say!(tool, cx, "*** New timeout set for {addr}");
                    self.ok += 1;
                }
                self.next(tool, cx, i + 1)
            }
        }
    }

    fn next(&mut self, tool: &mut Tool, cx: &mut Cx<'_>, i: usize) -> Flow {
        let Some(&node) = tool.cluster_nodes.get(i) else {
            say!(tool, cx, ">>> New node timeout set. {} OK, {} ERR.", self.ok, self.errors);
            return Flow::Done;
        };
        self.stage = TimeoutStage::Set(i);
        Flow::ask(node, format!("CONFIG SET cluster-node-timeout {}", self.ms))
    }
}
