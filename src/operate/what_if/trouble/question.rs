//! The read-only commands that settle what the evidence leaves open.

use super::deployment::Deployment;
use super::node::ObservedNode;
use crate::what_if::evidence::{Asked, questions};
use engine::base::tr;
use support::{Order as _, Report, Tone, shell_quote};

/// Prints a prompt and the reply, as [`crate::what_if::evidence`] reads them.
const ASK: &str = r#"ask() { echo "$n> $*"; timeout 5 redis-cli -u "redis://$n" "$@" 2>&1; }"#;
const ANY_ADDRESS: &str = "HOST:PORT";
/// With more nodes, a script that discovers them is shorter.
const MAX_NODES: usize = 12;
/// The same goes for more slots whose keys have to be counted.
const MAX_SLOTS: u16 = 8;
/// The length of a line that fits into a report.
const WIDTH: usize = 76;

#[derive(serde::Serialize)]
pub struct FollowUp {
    /// A running process that knows all others, for `what-if`.
    pub url: String,
    /// A script that asks every process. Empty if there are too many.
    pub script: Vec<String>,
    /// Whether the operator has to fill in the address of `url`.
    #[serde(skip)]
    has_placeholder: bool,
}

impl FollowUp {
    pub(super) fn about(deployment: &Deployment) -> FollowUp {
        let address = entry_point(deployment);
        let user = deployment.user.as_ref().map(|user| format!("{}@", shell_quote(user)));
        let url = format!(
            "redis://{}{}",
            user.unwrap_or_default(),
            address.as_deref().unwrap_or(ANY_ADDRESS)
        );
        FollowUp { url, script: script(deployment), has_placeholder: address.is_none() }
    }

    pub(super) fn if_incomplete(deployment: &Deployment) -> Option<FollowUp> {
        (!deployment.is_complete()).then(|| FollowUp::about(deployment))
    }

    pub(super) fn add_command_with_others(&self, report: &mut Report) {
        let known = if self.has_placeholder { String::new() } else { format!(" {}", self.url) };
        report.command(format!("slotscope what-if{known} redis://{ANY_ADDRESS} ..."));
    }

    /// Adds the command that asks all processes, as the last part of a report.
    pub fn add_briefly(&self, report: &mut Report) {
        report.aside(tr!(
            "Not all nodes were asked. To ask them:",
            "还有节点没有问过。要询问全部节点："
        ));
        self.add_command(report);
    }

    pub(super) fn add_command(&self, report: &mut Report) {
        report.command(format!("slotscope what-if {}", self.url));
        if self.has_placeholder {
            report.aside(tr!(
                "{ANY_ADDRESS} is any node or sentinel that runs.",
                "{ANY_ADDRESS} 是任意一个运行中的节点或哨兵。"
            ));
        }
    }

    /// Adds how to ask, as the answer of a report. The lines that ask by hand need `-v`.
    pub(super) fn add_to(&self, report: &mut Report) {
        report.paragraph(
            Tone::Strong,
            tr!(
                "Change nothing yet. Ask all nodes (read-only; for pods, add --collect):",
                "先不要改动。请询问全部节点（只读；如果在 pod 里，请加上 --collect）："
            ),
        );
        self.add_command(report);
        if self.script.is_empty() || !report.is_verbose() {
            return;
        }
        report.text(tr!(
            "Or run these lines where they reach the nodes, and append their output to the text:",
            "也可以在能连上各节点的地方运行下面的命令，再把输出追加到这段文本后面："
        ));
        for line in &self.script {
            report.command(line);
        }
    }
}

fn address(node: &ObservedNode) -> Option<String> {
    let address = node.contact.address.as_ref()?;
    Some(shell_quote(&address.to_string()).to_string())
}

/// Returns the address of a running sentinel or cluster node, preferably one that has replied.
fn entry_point(deployment: &Deployment) -> Option<String> {
    let mut nodes: Vec<&ObservedNode> =
        deployment.nodes.iter().filter(|node| node.is_running()).collect();
    nodes.retain(|node| node.is_sentinel() != deployment.is_cluster());
    nodes.order_by_key(|node| !node.is_witness);
    nodes.into_iter().find_map(address)
}

fn script(deployment: &Deployment) -> Vec<String> {
    let is_long = deployment.nodes.len() > MAX_NODES || deployment.doubts.slots.len() > MAX_SLOTS;
    if is_long || deployment.nodes.iter().any(|node| node.contact.is_tls) {
        return Vec::new();
    }
    let kinds = match &deployment.group {
        Some(group) => vec![Asked::Sentinel(group), Asked::Server],
        None => vec![Asked::ClusterNode],
    };
    let mut lines = vec![ASK.to_string()];
    lines.extend(kinds.into_iter().flat_map(|asked| shell_loop(deployment, asked)));
    lines
}

/// Returns a loop that asks the processes of one kind. Empty if none has an address.
fn shell_loop(deployment: &Deployment, asked: Asked<'_>) -> Vec<String> {
    let asks_sentinels = matches!(asked, Asked::Sentinel(_));
    let nodes = deployment.nodes.iter().filter(|node| node.is_sentinel() == asks_sentinels);
    let addresses: Vec<String> = nodes.filter_map(address).collect();
    if addresses.is_empty() {
        return Vec::new();
    }
    let mut asks = Vec::new();
    for question in questions(asked) {
        let words = Vec::from_iter(question.into_iter().map(shell_quote));
        asks.push(format!("ask {};", words.join(" ")));
    }
    for slot in deployment.doubts.slots.iter() {
        asks.push(format!("ask cluster countkeysinslot {slot};"));
    }
    let head = wrapped("for n in", &addresses).join(" \\\n") + "; do";
    let mut lines = Vec::from_iter(head.lines().map(String::from));
    lines.extend(wrapped(" ", &asks));
    lines.push("done".into());
    lines
}

/// Appends words to `start`, and continues on indented lines.
fn wrapped(start: &str, words: &[String]) -> Vec<String> {
    let mut lines = Vec::new();
    let mut line = start.to_string();
    for word in words {
        if line.len() + word.len() + "; do".len() > WIDTH {
            lines.push(std::mem::replace(&mut line, " ".into()));
        }
        line = format!("{line} {word}");
    }
    lines.push(line);
    lines
}
