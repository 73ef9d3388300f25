//! The shell commands with which a script tests whether a wait is over.

use super::ScriptWriter;
use crate::advice::remedy::{Condition, StepArgument};
use engine::trace::HostId;
use support::shell_quote;

const REPLICATION: &str = "info replication";
const NODES: &str = "cluster nodes";

impl ScriptWriter<'_> {
    /// Returns a command that succeeds if the condition holds.
    pub(super) fn condition(&mut self, condition: &Condition) -> String {
        match condition {
            Condition::IsMaster(nodes) => {
                let addresses = Vec::from_iter(nodes.iter().map(|&node| self.address(node)));
                format!("any_master {}", addresses.join(" "))
            }
            Condition::HasNewEpoch(node) => format!("has_new_epoch {}", self.address(*node)),
            Condition::KnowsMaster { node, master } => {
                let id = self.word(&StepArgument::Id(*master));
                format!("lists_master {} {id}", self.address(*node))
            }
            Condition::Replies(node) => self.shows(*node, "PONG", "ping"),
            Condition::IsReplica(node) => self.shows(*node, "role:slave", REPLICATION),
            Condition::InSync(node) => self.shows(*node, "link_status:up", REPLICATION),
            Condition::ClusterOk(node) => self.shows(*node, "state:ok", "cluster info"),
            Condition::Knows { node, other } => {
                let id = self.word(&StepArgument::Id(*other));
                self.shows(*node, &id, NODES)
            }
            Condition::Finds { node, other } => {
                let id = self.word(&StepArgument::Id(*other));
                let text = format!("{id}' '{}@", self.address(*other));
                self.shows(*node, &text, NODES)
            }
            Condition::KnowsReplica { node, master, replica } => {
                let mark = if node == replica {
                    StepArgument::of("myself")
                } else {
                    StepArgument::Id(*replica)
                };
                let text = self.word(&mark);
                let question = self.words("cluster replicas", &[StepArgument::Id(*master)]);
                self.shows(*node, &text, &question)
            }
            Condition::Lists { sentinel, group, replica } => {
                let question = self.words("sentinel replicas", &[StepArgument::of(group)]);
                let address = self.address(*replica);
                self.shows(*sentinel, &address, &question)
            }
            Condition::Counts { sentinel, group, count } => {
                let question = self.words("sentinel ckquorum", &[StepArgument::of(group)]);
                self.shows(*sentinel, &format!("'{count} usable'"), &question)
            }
            Condition::Monitors { sentinel, group, master } => {
                let mut text = format!("={},status=ok,", shell_quote(group));
                if let Some(master) = master {
                    let host = self.word(&StepArgument::Host(*master));
                    text += &format!("address={host}:{},", self.word(&StepArgument::Port(*master)));
                }
                self.shows(*sentinel, &text, "info sentinel")
            }
        }
    }

    /// Returns a command that succeeds if a node's reply to the question contains the text.
    fn shows(&mut self, node: HostId, text: &str, question: &str) -> String {
        format!("shows {} {text} {question}", self.address(node))
    }
}
