//! `call` and `set-timeout`: send a command to every node.

use super::{Cx, Event, Flow, Tool, Value};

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

    pub fn run(&mut self, t: &mut Tool, cx: &mut Cx<'_>, event: Event) -> Flow {
        match event {
            Event::Go => {
                say!(t, cx, ">>> Calling {}", self.words.join(" "));
                let masters = t.options.only_masters;
                let replicas = t.options.only_replicas;
                let wanted = |n: usize| match t.nodes[n].replicate {
                    Some(_) => !masters,
                    None => !replicas,
                };
                self.nodes = t.list.iter().copied().filter(|&n| wanted(n)).collect();
            }
            event => {
                let addr = t.addr(self.nodes[self.asked]);
                let text = match event {
                    Event::Reply(value) => String::from_utf8_lossy(&value.to_raw()).into_owned(),
                    _ => "Failed!".into(),
                };
                say!(t, cx, "{addr}: {text}");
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
    at: At,
    ok: u32,
    errors: u32,
}

#[derive(Clone, Copy, Debug)]
enum At {
    Begin,
    Set(usize),
    Rewrite(usize),
}

impl SetTimeout {
    pub fn new(ms: u32) -> SetTimeout {
        SetTimeout { ms, at: At::Begin, ok: 0, errors: 0 }
    }

    pub fn run(&mut self, t: &mut Tool, cx: &mut Cx<'_>, event: Event) -> Flow {
        let error = match event {
            Event::Reply(Value::Error(error)) => Some(error),
            Event::Lost => Some(String::new()),
            _ => None,
        };
        match self.at {
            At::Begin => {
                t.println(cx, ">>> Reconfiguring node timeout in every cluster node...");
                self.next(t, cx, 0)
            }
            At::Set(i) if error.is_none() => {
                self.at = At::Rewrite(i);
                Flow::ask(t.list[i], "CONFIG REWRITE")
            }
            At::Set(i) | At::Rewrite(i) => {
                let addr = t.addr(t.list[i]);
                if let Some(error) = error {
                    say!(t, cx, "ERR setting node-timeout for {addr}: {error}");
                    self.errors += 1;
                } else {
                    say!(t, cx, "*** New timeout set for {addr}");
                    self.ok += 1;
                }
                self.next(t, cx, i + 1)
            }
        }
    }

    fn next(&mut self, t: &mut Tool, cx: &mut Cx<'_>, i: usize) -> Flow {
        let Some(&node) = t.list.get(i) else {
            say!(t, cx, ">>> New node timeout set. {} OK, {} ERR.", self.ok, self.errors);
            return Flow::Done;
        };
        self.at = At::Set(i);
        Flow::ask(node, format!("CONFIG SET cluster-node-timeout {}", self.ms))
    }
}
