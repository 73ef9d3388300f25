//! What the learner has asked the nodes, and what the replies reveal.
//!
//! A blind stage must know no more than the learner does. So this file reads the text of the
//! console, with the parsers for the output of real servers, and never the state of the nodes.

use super::{ActorKind, Scene};
use crate::player::transcript::{CommandExchange, CommandStatus, exchanges};
use engine::base::{Id, SimTime};
use engine::redis::Addr;
use engine::redis::tools::cli::connect_error;
use engine::redis_output::{
    NodeFlags, NodeLine, ServedRange, parse_check, parse_cli, parse_nodes, parse_shards,
    parse_slots,
};
use support::Order as _;

/// A line that the learner has typed, with its output.
pub(super) struct Inquiry {
    pub exchange: CommandExchange,
    /// The node that it went to first.
    pub node: Option<usize>,
    kind: InquiryKind,
    listing: Option<ClusterListing>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum InquiryKind {
    /// A command for one node, which may redirect it.
    Command,
    /// `redis-cli --cluster`, which visits all nodes.
    ClusterTool,
    /// A line such as `start n1`, which asks nothing.
    Fault,
}

/// The subcommands of CLUSTER that list the owners of slots.
#[derive(Clone, Copy, PartialEq, Eq)]
enum ClusterListing {
    Nodes,
    Slots,
    Shards,
}

/// A reply to CLUSTER NODES, or the check of `redis-cli --cluster`.
pub(super) struct NodesReply {
    pub by: usize,
    pub at: SimTime,
    pub lines: Vec<NodeLine>,
}

/// A range of slots and its owner, as a reply names them.
pub(super) struct RepliedClaim {
    pub first: u16,
    pub last: u16,
    pub owner: Option<usize>,
    pub has_failed: bool,
}

impl InquiryKind {
    fn parse(line: &str) -> InquiryKind {
        if line.starts_with("redis-cli ") && line.contains(" --cluster ") {
            InquiryKind::ClusterTool
        } else if line.starts_with("redis-cli") || line.contains("> ") {
            InquiryKind::Command
        } else {
            InquiryKind::Fault
        }
    }
}

impl ClusterListing {
    fn parse(line: &str) -> Option<ClusterListing> {
        match line.to_uppercase().rsplit_once("CLUSTER ")? {
            (_, "NODES") => Some(ClusterListing::Nodes),
            (_, "SLOTS") => Some(ClusterListing::Slots),
            (_, "SHARDS") => Some(ClusterListing::Shards),
            _ => None,
        }
    }
}

impl Inquiry {
    fn output(&self) -> String {
        self.exchange.reply.join("\n")
    }

    /// Returns the nodes that `redis-cli --cluster` has reached and listed in its check.
    fn checked_nodes(&self) -> Vec<NodeLine> {
        if self.kind != InquiryKind::ClusterTool {
            return Vec::new();
        }
        parse_check(self.output()).map_or(Vec::new(), |check| check.nodes)
    }

    pub fn nodes_reply(&self) -> Option<NodesReply> {
        let lines = if self.listing == Some(ClusterListing::Nodes) {
            parse_nodes(self.output()).ok()?.nodes
        } else {
            self.checked_nodes()
        };
        let by = self.node?;
        (!lines.is_empty()).then_some(NodesReply { by, at: self.exchange.at, lines })
    }

    /// Returns the slot and the address of the latest MOVED in these inquiries, as printed.
    pub fn latest_moved(asked: &[Inquiry]) -> Option<(&str, &str)> {
        let mut errors = Vec::new();
        for Inquiry { exchange, .. } in asked {
            errors.extend(exchange.redirects.iter().map(|hop| hop.error.as_str()));
            errors.extend(exchange.reply.iter().filter_map(|line| line.strip_prefix("(error) ")));
        }
        let moved = errors.into_iter().rev().find_map(|error| error.strip_prefix("MOVED "))?;
        moved.split_once(' ')
    }
}

impl Scene<'_> {
    /// Returns what the learner has typed so far, oldest first.
    pub(super) fn inquiries(&self) -> Vec<Inquiry> {
        let all = exchanges(self.watched_run()).into_iter();
        all.filter(|exchange| exchange.by_user).map(|exchange| self.inquiry(exchange)).collect()
    }

    fn inquiry(&self, exchange: CommandExchange) -> Inquiry {
        let line = &exchange.command;
        let kind = InquiryKind::parse(line);
        let listing = ClusterListing::parse(line);
        let node = match kind {
            InquiryKind::ClusterTool => line.split(' ').find_map(|word| self.node_at(word)),
            InquiryKind::Command | InquiryKind::Fault => self.target_node(&exchange),
        };
        Inquiry { exchange, node, kind, listing }
    }

    /// Returns the node that a command went to, directly or through `redis-cli -p`.
    pub(super) fn target_node(&self, exchange: &CommandExchange) -> Option<usize> {
        let host = exchange.host.map(|host| host.index()).filter(|&host| self.is_node(host));
        host.or_else(|| {
            let mut words = exchange.command.split(' ').skip_while(|word| *word != "-p");
            let port: u16 = words.nth(1)?.parse().ok()?;
            self.world.plan.nodes.iter().position(|node| node.addr().port == port)
        })
    }

    /// Returns what the output of `redis-cli --cluster` says about its connection to a node.
    fn outcome_of_tool(&self, inquiry: &Inquiry, node: usize) -> Option<CommandStatus> {
        if inquiry.checked_nodes().iter().any(|line| self.reported_node(line) == Some(node)) {
            return Some(CommandStatus::Done);
        }
        let refusal = connect_error(self.world.plan.nodes[node].addr(), "");
        let is_refused = inquiry.exchange.reply.iter().any(|line| line.starts_with(&refusal));
        is_refused.then_some(CommandStatus::Refused)
    }

    pub(super) fn reported_node(&self, line: &NodeLine) -> Option<usize> {
        self.node_at(&format!("{}:{}", line.ip, line.port))
    }

    /// Returns what has come of a command at one node, if it has got there.
    pub(super) fn outcome_at(&self, inquiry: &Inquiry, node: usize) -> Option<CommandStatus> {
        match inquiry.kind {
            InquiryKind::Command => self.outcome_of_command(inquiry, node),
            InquiryKind::ClusterTool => self.outcome_of_tool(inquiry, node),
            InquiryKind::Fault => None,
        }
    }

    /// A node that has redirected the command has replied, whatever happened afterwards.
    fn outcome_of_command(&self, inquiry: &Inquiry, node: usize) -> Option<CommandStatus> {
        let exchange = &inquiry.exchange;
        let hops = exchange.redirects.iter().map(|hop| self.node_at(&hop.to.to_string()));
        let way = Vec::from_iter([inquiry.node].into_iter().chain(hops));
        let step = way.iter().rposition(|asked| *asked == Some(node))?;
        Some(if step + 1 == way.len() { exchange.status } else { CommandStatus::Done })
    }

    /// Returns the role of a node according to its own ROLE or INFO, or to a sentinel.
    pub(super) fn role_in_reply(&self, inquiry: &Inquiry, node: usize) -> Option<ActorKind> {
        let request = inquiry.exchange.request.as_ref()?.join(" ").to_uppercase();
        let has = |end: &str| inquiry.exchange.reply.iter().any(|line| line.ends_with(end));
        let Addr { ip, port } = self.world.plan.nodes[node].addr();
        let is_listed = has(&format!(") \"{ip}\"")) && has(&format!(") \"{port}\""));
        let is_asked = inquiry.node == Some(node);
        match Vec::from_iter(request.split(' '))[..] {
            ["ROLE" | "INFO", ..] if is_asked && (has("\"master\"") || has("role:master")) => {
                Some(ActorKind::Master)
            }
            ["ROLE" | "INFO", ..] if is_asked && (has("\"slave\"") || has("role:slave")) => {
                Some(ActorKind::Replica)
            }
            ["SENTINEL", "MASTER" | "MASTERS" | "GET-MASTER-ADDR-BY-NAME", ..] if is_listed => {
                Some(ActorKind::Master)
            }
            ["SENTINEL", "REPLICAS" | "SLAVES", _] if has(&format!("\"{ip}:{port}\"")) => {
                Some(ActorKind::Replica)
            }
            _ => None,
        }
    }

    /// Returns the slot map in a reply to CLUSTER NODES, SLOTS or SHARDS.
    pub(super) fn claims_in(&self, inquiry: &Inquiry) -> Option<Vec<RepliedClaim>> {
        let mut claims = match inquiry.listing {
            Some(ClusterListing::Slots) => {
                self.claims_of(parse_slots(&parse_cli(inquiry.output())?)?)
            }
            Some(ClusterListing::Shards) => {
                self.claims_of(parse_shards(&parse_cli(inquiry.output())?)?)
            }
            Some(ClusterListing::Nodes) | None => self.claims_in_nodes(inquiry)?,
        };
        claims.order_by_key(|claim| (claim.first, claim.last));
        Some(claims)
    }

    fn claims_of(&self, ranges: Vec<ServedRange>) -> Vec<RepliedClaim> {
        let mut claims = Vec::new();
        for ServedRange { first, last, master, has_failed } in ranges {
            claims.push(RepliedClaim { first, last, owner: self.node_at(&master), has_failed });
        }
        claims
    }

    fn claims_in_nodes(&self, inquiry: &Inquiry) -> Option<Vec<RepliedClaim>> {
        let mut claims = Vec::new();
        for line in inquiry.nodes_reply()?.lines {
            let owner = self.reported_node(&line);
            let has_failed = line.flags.has(NodeFlags::FAIL);
            for &(first, last) in &line.slots {
                claims.push(RepliedClaim { first, last, owner, has_failed });
            }
        }
        Some(claims)
    }
}
