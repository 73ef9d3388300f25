//! `add-node` and `del-node`.

use super::create::meet_arguments;
use super::load::{Inspect, Join};
use super::step::{Event, Flow};
use super::tool::Tool;
use crate::base::Bytes;
use crate::redis::{Addr, Cx};
use crate::resp::Value;

/// redis: redis-cli.c clusterManagerCommandAddNode @7.0.15
#[derive(Clone, Debug)]
pub(super) struct AddNode {
    new: Addr,
    /// Index of the cluster node that was given on the command line.
    seed: usize,
    stage: AddStage,
    /// Index of the new node, once the first stage has added it.
    node: usize,
    /// The master of a new replica.
    master: Option<usize>,
    /// The reply to FUNCTION DUMP.
    functions: Vec<u8>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum AddStage {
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
    pub fn new(new: Addr, seed: usize) -> AddNode {
        AddNode { new, seed, stage: AddStage::Begin, node: 0, master: None, functions: Vec::new() }
    }

    pub fn run(&mut self, tool: &mut Tool, cx: &mut Cx<'_>, event: Event) -> Flow {
        let new = self.new;
        if matches!(event, Event::Failed) {
            let was_refused = self.stage == AddStage::Inspected
                && tool.nodes[self.node].conn.is_none()
                && tool.error.is_some();
            if was_refused {
                say!(tool, cx, "[ERR] Sorry, can't connect to node {new}");
            }
            return Flow::Fail;
        }
        match self.stage {
            AddStage::Begin => {
                if tool.has_failed_check || !self.choose_master(tool, cx) {
                    return Flow::Fail;
                }
                self.node = tool.add_node(new);
                tool.error = None;
                self.stage = AddStage::Inspected;
                Flow::Call(vec![Inspect::node(self.node).into()])
            }
            AddStage::Inspected => {
                tool.cluster_nodes.push(self.node);
                if self.master.is_some() {
                    return self.meet(tool, cx);
                }
                // Only a new master needs the functions. A replica gets them from its master.
                tool.println(cx, ">>> Getting functions from cluster");
                self.stage = AddStage::Dump;
                Flow::ask(self.seed, "FUNCTION DUMP")
            }
            AddStage::Dump => self.receive_dump(tool, cx, event),
            AddStage::List => self.receive_list(tool, cx, event),
            AddStage::Restore => self.receive_restore_reply(tool, cx, event),
            AddStage::Meet => match tool.check_reply(cx, self.node, event) {
                Some(_) if self.master.is_some() => {
                    self.stage = AddStage::Joined;
                    Flow::Call(vec![Join::default().into()])
                }
                Some(_) => Self::finish(tool, cx),
                None => Flow::Fail,
            },
            AddStage::Joined => {
                let master = self.master.expect("only a new replica waits for the join");
                let addr = tool.addr(master);
                let id = tool.nodes[master].id.clone();
                say!(tool, cx, ">>> Configure node as replica of {addr}.");
                self.stage = AddStage::Replicate;
                Flow::ask(self.node, format!("CLUSTER REPLICATE {id}"))
            }
            AddStage::Replicate => {
                if tool.check_reply(cx, self.node, event).is_none() {
                    return Flow::Fail;
                }
                Self::finish(tool, cx)
            }
        }
    }

    /// Handles the seed's reply to FUNCTION DUMP. The node joins even if that failed.
    fn receive_dump(&mut self, tool: &mut Tool, cx: &mut Cx<'_>, event: Event) -> Flow {
        let Event::Reply(Value::Bulk(dump)) = event else {
            let what = "Failed retrieving Functions from the cluster, skip this step as Redis \
                        version do not support function command";
            print_function_error(tool, cx, what, event);
            return self.meet(tool, cx);
        };
        self.functions = dump;
        let new = self.new;
        say!(tool, cx, ">>> Send FUNCTION LIST to {new} to verify there is no functions in it");
        self.stage = AddStage::List;
        Flow::ask(self.node, "FUNCTION LIST")
    }

    /// Handles the new node's reply to FUNCTION LIST, which must be empty.
    fn receive_list(&mut self, tool: &mut Tool, cx: &mut Cx<'_>, event: Event) -> Flow {
        let Event::Reply(Value::Array(functions)) = event else {
            print_function_error(tool, cx, "Failed on CLUSTER LIST", event);
            return Flow::Fail;
        };
        if !functions.is_empty() {
            let why = ">>> New node already contains functions and can not be added to the \
                       cluster. Use FUNCTION FLUSH and try again.";
            return tool.fail(cx, why);
        }
        say!(tool, cx, ">>> Send FUNCTION RESTORE to {}", self.new);
        self.stage = AddStage::Restore;
        let dump = Bytes::from(&self.functions[..]);
        Flow::Ask(self.node, [Bytes::from(b"FUNCTION"), Bytes::from(b"RESTORE"), dump].into())
    }

    fn receive_restore_reply(&mut self, tool: &mut Tool, cx: &mut Cx<'_>, event: Event) -> Flow {
        if matches!(&event, Event::Reply(value) if !value.is_error()) {
            return self.meet(tool, cx);
        }
        print_function_error(tool, cx, "Failed loading functions to the new node", event);
        Flow::Fail
    }

    /// Chooses a master if the new node is being added as a replica. Returns false if no master is
    /// found.
    fn choose_master(&mut self, tool: &mut Tool, cx: &mut Cx<'_>) -> bool {
        if !tool.options.slave {
            return true;
        }
        if let Some(id) = tool.options.master_id.clone() {
            self.master = tool.by_id(&id);
            if self.master.is_none() {
                say!(tool, cx, "[ERR] No such master ID {id}");
            }
        } else {
            self.master = tool.master_with_fewest_replicas();
            if let Some(master) = self.master {
                say!(tool, cx, "Automatically selected master {}", tool.addr(master));
            }
        }
        self.master.is_some()
    }

    fn meet(&mut self, tool: &mut Tool, cx: &mut Cx<'_>) -> Flow {
        say!(tool, cx, ">>> Send CLUSTER MEET to node {} to make it join the cluster.", self.new);
        self.stage = AddStage::Meet;
        Flow::ask(self.node, format!("CLUSTER MEET {}", meet_arguments(tool, self.seed)))
    }

    fn finish(tool: &mut Tool, cx: &mut Cx<'_>) -> Flow {
        tool.println(cx, "[OK] New node added correctly.");
        Flow::Done
    }
}

fn print_function_error(tool: &mut Tool, cx: &mut Cx<'_>, what: &str, event: Event) {
    let error = match event {
        Event::Reply(Value::Error(error)) => error,
        _ => "NULL reply".into(),
    };
    say!(tool, cx, ">>> {what} (error = '{error}')");
}

/// redis: redis-cli.c clusterManagerCommandDeleteNode @7.0.15
#[derive(Clone, Debug)]
pub(super) struct DelNode {
    id: String,
    stage: DelStage,
    node: usize,
}

/// The progress of `del-node`. The numbers are indices into [`Tool::cluster_nodes`].
#[derive(Clone, Copy, Debug)]
enum DelStage {
    Begin,
    Replicate(usize),
    Forget(usize),
    Reset,
}

impl DelNode {
    pub fn new(id: String) -> DelNode {
        DelNode { id, stage: DelStage::Begin, node: 0 }
    }

    pub fn run(&mut self, tool: &mut Tool, cx: &mut Cx<'_>, event: Event) -> Flow {
        match self.stage {
            DelStage::Begin => {
                let Some(node) = tool.by_id(&self.id) else {
                    return tool.fail(cx, format!("[ERR] No such node ID {}", self.id));
                };
                self.node = node;
                if tool.nodes[node].slots_count != 0 {
                    let why = "is not empty! Reshard data away and try again.";
                    return tool.fail(cx, format!("[ERR] Node {} {why}", tool.addr(node)));
                }
                tool.println(cx, ">>> Sending CLUSTER FORGET messages to the cluster...");
                self.next(tool, cx, 0)
            }
            DelStage::Replicate(i) => match tool.check_reply(cx, tool.cluster_nodes[i], event) {
                Some(_) => self.forget(tool, i),
                None => Flow::Fail,
            },
            DelStage::Forget(i) => match tool.check_reply(cx, tool.cluster_nodes[i], event) {
                Some(_) => self.next(tool, cx, i + 1),
                None => Flow::Fail,
            },
            DelStage::Reset => match tool.check_reply(cx, self.node, event) {
                Some(_) => self.finish(tool, cx),
                None => Flow::Fail,
            },
        }
    }

    fn finish(&self, tool: &mut Tool, cx: &mut Cx<'_>) -> Flow {
        if cx.rules.texts.cli_deletes_unreachable {
            say!(tool, cx, "[OK] Node {} removed from the cluster.", self.id);
        }
        Flow::Done
    }

    fn reset(&mut self, tool: &mut Tool, cx: &mut Cx<'_>) -> Flow {
        if cx.rules.texts.cli_deletes_unreachable && tool.nodes[self.node].conn.is_none() {
            let addr = tool.addr(self.node);
            say!(
                tool,
                cx,
                ">>> WARNING: Could not connect to node {addr}, unable to send CLUSTER RESET."
            );
            return self.finish(tool, cx);
        }
        tool.println(cx, ">>> Sending CLUSTER RESET SOFT to the deleted node.");
        self.stage = DelStage::Reset;
        Flow::ask(self.node, "CLUSTER RESET SOFT")
    }

    fn next(&mut self, tool: &mut Tool, cx: &mut Cx<'_>, i: usize) -> Flow {
        let Some(&node) = tool.cluster_nodes.get(i) else { return self.reset(tool, cx) };
        if node == self.node {
            return self.next(tool, cx, i + 1);
        }
        if cx.rules.texts.cli_deletes_unreachable && tool.nodes[node].conn.is_none() {
            let advice = "It may need manual reconfiguration when it comes back online.";
            say!(tool, cx, ">>> Skipping unreachable node {}. {advice}", tool.addr(node));
            return self.next(tool, cx, i + 1);
        }
        let is_its_replica =
            tool.nodes[node].replicate.as_ref().is_some_and(|id| id.eq_ignore_ascii_case(&self.id));
        if !is_its_replica {
            return self.forget(tool, i);
        }
        let Some(master) = tool.master_with_fewest_replicas() else { return self.forget(tool, i) };
        say!(tool, cx, ">>> {} as replica of {}", tool.addr(node), tool.addr(master));
        self.stage = DelStage::Replicate(i);
        Flow::ask(node, format!("CLUSTER REPLICATE {}", tool.nodes[master].id))
    }

    fn forget(&mut self, tool: &Tool, i: usize) -> Flow {
        self.stage = DelStage::Forget(i);
        Flow::ask(tool.cluster_nodes[i], format!("CLUSTER FORGET {}", self.id))
    }
}
