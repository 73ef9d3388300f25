//! `create`: forms a cluster from empty nodes.

use super::load::{Join, Load};
use super::{Cx, Event, Flow, Tool, allocate::allocate, check::Check};
use crate::base::address;
use crate::redis::slot_words::add_slots;

/// redis: redis-cli.c clusterManagerCommandCreate, clusterManagerFlushNodeConfig,
/// clusterManagerAddSlots @7.0.15
#[derive(Clone, Debug, Default)]
pub(super) struct Create {
    at: At,
}

/// The progress of `create`. The numbers are indices into [`Tool::list`].
#[derive(Clone, Copy, Debug, Default)]
enum At {
    #[default]
    Begin,
    Assign(usize),
    Epoch(usize),
    Meet(usize),
    Joined,
    Replicate(usize),
}

impl Create {
    pub fn run(&mut self, t: &mut Tool, cx: &mut Cx<'_>, event: Event) -> Flow {
        match self.at {
            At::Begin => {
                if !allocate(t, cx) {
                    return Flow::Fail;
                }
                t.show_nodes(cx);
                if !t.options.yes && !t.confirm(cx, "Can I set the above configuration?") {
                    return Flow::Done;
                }
                self.assign(t, cx, 0)
            }
            At::Assign(i) => {
                let node = t.list[i];
                match event {
                    Event::Reply(ref value) if !value.is_error() => t.nodes[node].dirty = false,
                    // The replica does not know its master yet, so CLUSTER REPLICATE fails. It is
                    // sent again later.
                    _ if t.nodes[node].replicate.is_some() => {}
                    event => {
                        t.checked(cx, node, event);
                        return Flow::Fail;
                    }
                }
                self.assign(t, cx, i + 1)
            }
            At::Epoch(i) => self.epoch(t, cx, i + 1),
            At::Meet(i) => {
                if matches!(event, Event::Lost) {
                    t.println(cx, "Failed to send CLUSTER MEET command.");
                }
                t.checked(cx, t.list[i], event).map_or(Flow::Fail, |_| self.meet(t, i + 1))
            }
            At::Joined => self.replicate(t, cx, 0),
            // redis-cli ignores the reply.
            At::Replicate(i) => self.replicate(t, cx, i + 1),
        }
    }

    fn assign(&mut self, t: &mut Tool, cx: &mut Cx<'_>, i: usize) -> Flow {
        let Some(&node) = t.list.get(i) else {
            t.println(cx, ">>> Nodes configuration updated");
            t.println(cx, ">>> Assign a different config epoch to each node");
            return self.epoch(t, cx, 0);
        };
        self.at = At::Assign(i);
        match &t.nodes[node].replicate {
            Some(master) => Flow::ask(node, format!("CLUSTER REPLICATE {master}")),
            None => Flow::Ask(node, add_slots(&t.nodes[node].slots)),
        }
    }

    fn epoch(&mut self, t: &mut Tool, cx: &mut Cx<'_>, i: usize) -> Flow {
        let Some(&node) = t.list.get(i) else {
            t.println(cx, ">>> Sending CLUSTER MEET messages to join the cluster");
            return self.meet(t, 1);
        };
        self.at = At::Epoch(i);
        Flow::ask(node, format!("cluster set-config-epoch {}", i + 1))
    }

    fn meet(&mut self, t: &mut Tool, i: usize) -> Flow {
        let Some(&node) = t.list.get(i) else {
            self.at = At::Joined;
            return Flow::Again(vec![Join::default().into()]);
        };
        self.at = At::Meet(i);
        Flow::ask(node, format!("cluster meet {}", meeting_point(t, t.list[0])))
    }

    fn replicate(&mut self, t: &mut Tool, cx: &mut Cx<'_>, i: usize) -> Flow {
        if let Some((i, &node)) =
            t.list.iter().enumerate().skip(i).find(|(_, n)| t.nodes[**n].dirty)
        {
            self.at = At::Replicate(i);
            let master = t.nodes[node].replicate.clone().unwrap_or_default();
            return Flow::ask(node, format!("CLUSTER REPLICATE {master}"));
        }
        // Loading the cluster reconnects to every node except the first, so close the old
        // connections.
        for i in 1..t.list.len() {
            t.disconnect(cx, t.list[i]);
        }
        Flow::Then(vec![Load::from(t.list[0]).into(), Check::new(false).into()])
    }
}

/// Returns a node's address as arguments for CLUSTER MEET. The bus port is included only if it is
/// not the default.
pub(super) fn meeting_point(t: &Tool, node: usize) -> String {
    let n = &t.nodes[node];
    let usual = n.addr.port.wrapping_add(10_000);
    let bus = if n.cport == usual { String::new() } else { format!(" {}", n.cport) };
    format!("{} {}{bus}", address::shown(n.addr.ip), n.addr.port)
}
