//! `create`: forms a cluster from empty nodes.

use super::allocate::allocate;
use super::check::Check;
use super::load::{Join, Load};
use super::step::{Event, Flow};
use super::tool::Tool;
use crate::redis::Cx;
use crate::redis::slot_words::addslots_command;

/// redis: redis-cli.c clusterManagerCommandCreate, clusterManagerFlushNodeConfig,
/// clusterManagerAddSlots @7.0.15
#[derive(Clone, Debug, Default)]
pub(super) struct Create {
    stage: CreateStage,
}

/// The progress of `create`. The numbers are indices into [`Tool::cluster_nodes`].
#[derive(Clone, Copy, Debug, Default)]
enum CreateStage {
    #[default]
    Begin,
    Assign(usize),
    Epoch(usize),
    Meet(usize),
    Joined,
    Replicate(usize),
}

impl Create {
    pub fn run(&mut self, tool: &mut Tool, cx: &mut Cx<'_>, event: Event) -> Flow {
        match self.stage {
            CreateStage::Begin => {
                if !allocate(tool, cx) {
                    return Flow::Fail;
                }
                tool.show_nodes(cx);
                let prompt = "Can I set the above configuration? (type 'yes' to accept): ";
                if !tool.confirm_plan(cx, prompt) {
                    return Flow::Done;
                }
                self.assign(tool, cx, 0)
            }
            CreateStage::Assign(i) => {
                let node = tool.cluster_nodes[i];
                match event {
                    Event::Reply(ref value) if !value.is_error() => tool.nodes[node].dirty = false,
                    // The replica does not know its master yet, so CLUSTER REPLICATE fails. It is
                    // sent again later.
                    _ if tool.nodes[node].replicate.is_some() => {}
                    event => {
                        tool.check_reply(cx, node, event);
                        return Flow::Fail;
                    }
                }
                self.assign(tool, cx, i + 1)
            }
            CreateStage::Epoch(i) => self.set_epoch(tool, cx, i + 1),
            CreateStage::Meet(i) => {
                if matches!(event, Event::Lost) {
                    tool.println(cx, "Failed to send CLUSTER MEET command.");
                }
                if tool.check_reply(cx, tool.cluster_nodes[i], event).is_none() {
                    return Flow::Fail;
                }
                self.meet(tool, i + 1)
            }
            CreateStage::Joined => self.replicate(tool, cx, 0),
            // redis-cli ignores the reply.
            CreateStage::Replicate(i) => self.replicate(tool, cx, i + 1),
        }
    }

    fn assign(&mut self, tool: &mut Tool, cx: &mut Cx<'_>, i: usize) -> Flow {
        let Some(&node) = tool.cluster_nodes.get(i) else {
            tool.println(cx, ">>> Nodes configuration updated");
            tool.println(cx, ">>> Assign a different config epoch to each node");
            return self.set_epoch(tool, cx, 0);
        };
        self.stage = CreateStage::Assign(i);
        match &tool.nodes[node].replicate {
            Some(master) => Flow::ask(node, format!("CLUSTER REPLICATE {master}")),
            None => Flow::Ask(node, addslots_command(&tool.nodes[node].slots)),
        }
    }

    fn set_epoch(&mut self, tool: &mut Tool, cx: &mut Cx<'_>, i: usize) -> Flow {
        let Some(&node) = tool.cluster_nodes.get(i) else {
            tool.println(cx, ">>> Sending CLUSTER MEET messages to join the cluster");
            return self.meet(tool, 1);
        };
        self.stage = CreateStage::Epoch(i);
        Flow::ask(node, format!("cluster set-config-epoch {}", i + 1))
    }

    fn meet(&mut self, tool: &mut Tool, i: usize) -> Flow {
        let Some(&node) = tool.cluster_nodes.get(i) else {
            self.stage = CreateStage::Joined;
            return Flow::Call(vec![Join::default().into()]);
        };
        self.stage = CreateStage::Meet(i);
        Flow::ask(node, format!("cluster meet {}", meet_arguments(tool, tool.cluster_nodes[0])))
    }

    fn replicate(&mut self, tool: &mut Tool, cx: &mut Cx<'_>, i: usize) -> Flow {
        if let Some((i, &node)) =
            tool.cluster_nodes.iter().enumerate().skip(i).find(|(_, n)| tool.nodes[**n].dirty)
        {
            self.stage = CreateStage::Replicate(i);
            let master = tool.nodes[node].replicate.clone().unwrap_or_default();
            return Flow::ask(node, format!("CLUSTER REPLICATE {master}"));
        }
        // Loading the cluster reconnects to every node except the first, so close the old
        // connections.
        for i in 1..tool.cluster_nodes.len() {
            tool.disconnect(cx, tool.cluster_nodes[i]);
        }
        Flow::ReplaceWith(vec![Load::from(tool.cluster_nodes[0]).into(), Check::new().into()])
    }
}

/// Returns a node's address as arguments for CLUSTER MEET. The bus port is included only if it is
/// not the default.
pub(super) fn meet_arguments(tool: &Tool, node: usize) -> String {
    let node = &tool.nodes[node];
    let default_port = node.addr.port.wrapping_add(10_000);
    let bus = if node.cport == default_port { String::new() } else { format!(" {}", node.cport) };
    format!("{} {}{bus}", node.addr.ip, node.addr.port)
}
