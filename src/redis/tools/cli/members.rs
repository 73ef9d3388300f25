//! `add-node` and `del-node`.

use super::load::{Inspect, Join};
use super::{Addr, Cx, Event, Flow, Tool, Value, create::meeting_point};
use crate::base::Bytes;

/// redis: redis-cli.c clusterManagerCommandAddNode @7.0.15
#[derive(Clone, Debug)]
pub(super) struct AddNode {
    new: Addr,
    /// Index of the cluster node that was given on the command line.
    known: usize,
    at: AddAt,
    node: usize,
    master: Option<usize>,
    functions: Vec<u8>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum AddAt {
    Begin,
    Inspected,
    Dump,
    List,
    Restore,
    Meet,
    Joined,
    Replicate,
}

impl AddNode {
    pub fn new(new: Addr, known: usize) -> AddNode {
        AddNode { new, known, at: AddAt::Begin, node: 0, master: None, functions: Vec::new() }
    }

    pub fn run(&mut self, t: &mut Tool, cx: &mut Cx<'_>, event: Event) -> Flow {
        let new = self.new;
        if matches!(event, Event::Failed) {
            if self.at == AddAt::Inspected && t.nodes[self.node].conn.is_none() && t.error.is_some()
            {
                say!(t, cx, "[ERR] Sorry, can't connect to node {new}");
            }
            return Flow::Fail;
        }
        match self.at {
            AddAt::Begin => {
                if !t.ok || !self.choose_master(t, cx) {
                    return Flow::Fail;
                }
                self.node = t.add(new);
                t.error = None;
                self.at = AddAt::Inspected;
                Flow::Again(vec![Inspect::node(self.node).into()])
            }
            AddAt::Inspected => {
                t.list.push(self.node);
                if self.master.is_some() {
                    return self.meet(t, cx);
                }
                // Only a new master needs the functions. A replica gets them from its master.
                t.println(cx, ">>> Getting functions from cluster");
                self.at = AddAt::Dump;
                Flow::ask(self.known, "FUNCTION DUMP")
            }
            AddAt::Dump => match event {
                Event::Reply(Value::Bulk(dump)) => {
                    self.functions = dump;
                    say!(
                        t,
                        cx,
                        ">>> Send FUNCTION LIST to {new} to verify there is no functions in it"
                    );
                    self.at = AddAt::List;
                    Flow::ask(self.node, "FUNCTION LIST")
                }
                event => {
                    let what = "Failed retrieving Functions from the cluster, skip this step as \
                                Redis version do not support function command";
                    self.functions_failed(t, cx, what, event);
                    self.meet(t, cx)
                }
            },
            AddAt::List => match event {
                Event::Reply(Value::Array(found)) if found.is_empty() => {
                    say!(t, cx, ">>> Send FUNCTION RESTORE to {new}");
                    self.at = AddAt::Restore;
                    let words = [
                        Bytes::from(b"FUNCTION"),
                        Bytes::from(b"RESTORE"),
                        Bytes::from(&self.functions[..]),
                    ];
                    Flow::Ask(self.node, words.into())
                }
                Event::Reply(Value::Array(_)) => {
                    let why =
                        "New node already contains functions and can not be added to the cluster";
                    t.fail(cx, format!(">>> {why}. Use FUNCTION FLUSH and try again."))
                }
                event => self.functions_failed(t, cx, "Failed on CLUSTER LIST", event),
            },
            AddAt::Restore => match event {
                Event::Reply(value) if !value.is_error() => self.meet(t, cx),
                event => {
                    self.functions_failed(t, cx, "Failed loading functions to the new node", event)
                }
            },
            AddAt::Meet => match t.checked(cx, self.node, event) {
                Some(_) if self.master.is_some() => {
                    self.at = AddAt::Joined;
                    Flow::Again(vec![Join::default().into()])
                }
                Some(_) => Self::added(t, cx),
                None => Flow::Fail,
            },
            AddAt::Joined => {
                let master = self.master.unwrap_or_default();
                let addr = t.addr(master);
                let id = t.nodes[master].id.clone();
                say!(t, cx, ">>> Configure node as replica of {addr}.");
                self.at = AddAt::Replicate;
                Flow::ask(self.node, format!("CLUSTER REPLICATE {id}"))
            }
            AddAt::Replicate => {
                t.checked(cx, self.node, event).map_or(Flow::Fail, |_| Self::added(t, cx))
            }
        }
    }

    /// Chooses a master if the new node is being added as a replica. Returns false if no master is
    /// found.
    fn choose_master(&mut self, t: &mut Tool, cx: &mut Cx<'_>) -> bool {
        if !t.options.slave {
            return true;
        }
        let wanted = t.options.master_id.clone();
        self.master = wanted.as_ref().map_or_else(|| t.least_replicas(), |id| t.by_id(id));
        match (wanted, self.master) {
            (Some(id), None) => say!(t, cx, "[ERR] No such master ID {id}"),
            (None, Some(master)) => say!(t, cx, "Automatically selected master {}", t.addr(master)),
            _ => {}
        }
        self.master.is_some()
    }

    fn functions_failed(&self, t: &mut Tool, cx: &mut Cx<'_>, what: &str, event: Event) -> Flow {
        let error = match event {
            Event::Reply(Value::Error(error)) => error,
            _ => "NULL reply".into(),
        };
        t.fail(cx, format!(">>> {what} (error = '{error}')"))
    }

    fn meet(&mut self, t: &mut Tool, cx: &mut Cx<'_>) -> Flow {
        say!(t, cx, ">>> Send CLUSTER MEET to node {} to make it join the cluster.", self.new);
        self.at = AddAt::Meet;
        Flow::ask(self.node, format!("CLUSTER MEET {}", meeting_point(t, self.known)))
    }

    fn added(t: &mut Tool, cx: &mut Cx<'_>) -> Flow {
        t.println(cx, "[OK] New node added correctly.");
        Flow::Done
    }
}

/// redis: redis-cli.c clusterManagerCommandDeleteNode @7.0.15
#[derive(Clone, Debug)]
pub(super) struct DelNode {
    id: String,
    at: DelAt,
    node: usize,
}

/// The progress of `del-node`. The numbers are indices into [`Tool::list`].
#[derive(Clone, Copy, Debug)]
enum DelAt {
    Begin,
    Replicate(usize),
    Forget(usize),
    Reset,
}

impl DelNode {
    pub fn new(id: String) -> DelNode {
        DelNode { id, at: DelAt::Begin, node: 0 }
    }

    pub fn run(&mut self, t: &mut Tool, cx: &mut Cx<'_>, event: Event) -> Flow {
        match self.at {
            DelAt::Begin => {
                let Some(node) = t.by_id(&self.id) else {
                    return t.fail(cx, format!("[ERR] No such node ID {}", self.id));
                };
                self.node = node;
                if t.nodes[node].slots_count != 0 {
                    let why = "is not empty! Reshard data away and try again.";
                    return t.fail(cx, format!("[ERR] Node {} {why}", t.addr(node)));
                }
                t.println(cx, ">>> Sending CLUSTER FORGET messages to the cluster...");
                self.next(t, cx, 0)
            }
            DelAt::Replicate(i) => {
                t.checked(cx, t.list[i], event).map_or(Flow::Fail, |_| self.forget(t, i))
            }
            DelAt::Forget(i) => {
                t.checked(cx, t.list[i], event).map_or(Flow::Fail, |_| self.next(t, cx, i + 1))
            }
            DelAt::Reset => t.checked(cx, self.node, event).map_or(Flow::Fail, |_| Flow::Done),
        }
    }

    fn next(&mut self, t: &mut Tool, cx: &mut Cx<'_>, i: usize) -> Flow {
        let Some(&node) = t.list.get(i) else {
            t.println(cx, ">>> Sending CLUSTER RESET SOFT to the deleted node.");
            self.at = DelAt::Reset;
            return Flow::ask(self.node, "CLUSTER RESET SOFT");
        };
        if node == self.node {
            return self.next(t, cx, i + 1);
        }
        let follows =
            t.nodes[node].replicate.as_ref().is_some_and(|m| m.eq_ignore_ascii_case(&self.id));
        let Some(master) = t.least_replicas().filter(|_| follows) else { return self.forget(t, i) };
        say!(t, cx, ">>> {} as replica of {}", t.addr(node), t.addr(master));
        self.at = DelAt::Replicate(i);
        Flow::ask(node, format!("CLUSTER REPLICATE {}", t.nodes[master].id))
    }

    fn forget(&mut self, t: &Tool, i: usize) -> Flow {
        self.at = DelAt::Forget(i);
        Flow::ask(t.list[i], format!("CLUSTER FORGET {}", self.id))
    }
}
