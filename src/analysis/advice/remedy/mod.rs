//! Remedies as data. The same steps are carried out in a world and printed as a script.

mod actions;
mod condition;

pub(super) use actions::{is_cut, password};
pub use condition::Condition;
use engine::base::Dur;
use engine::trace::HostId;

/// The commands that only prepare for another one, or make its effect last.
const INCIDENTAL: [&str; 5] = [
    "CONFIG SET masteruser",
    "CONFIG REWRITE",
    "CLUSTER BUMPEPOCH",
    "CLUSTER DELSLOTS",
    "CLUSTER DELSLOTSRANGE",
];

/// The commands whose failure does not stop a remedy, because no later step depends on them.
const OPTIONAL: [&str; 4] = ["CONFIG REWRITE", "CLUSTER FORGET", "BGSAVE", "SHUTDOWN"];

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Remedy {
    pub steps: Vec<RemedyStep>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RemedyStep {
    Start(HostId),
    /// Starts a node whose links nobody could see, and repairs them if they need it.
    StartConnected(HostId),
    Resume(HostId),
    /// Starts or resumes a node, or repairs its network, whichever it needs.
    BringBack(HostId),
    /// Resumes a running node, or repairs its network, whichever it needs.
    Reconnect(HostId),
    /// Kills a node if it is frozen, repairs its network, and starts it.
    Restart(HostId),
    /// Repairs the whole network. The nodes are those that suffer from it.
    RepairNetwork(Vec<HostId>),
    FreeDisk(HostId),
    /// Brings a server back below its `maxmemory`.
    FreeMemory(HostId),
    /// Migrates all keys that are left in an open slot.
    MoveKeys {
        slot: u16,
        from: HostId,
        to: HostId,
    },
    /// Sends a command. `name` is its fixed part, such as `CLUSTER FAILOVER TAKEOVER`.
    Command {
        node: HostId,
        name: &'static str,
        arguments: Vec<StepArgument>,
    },
    /// Runs `redis-cli --cluster` with a subcommand, until it has finished.
    Tool {
        name: &'static str,
        arguments: Vec<StepArgument>,
    },
    Wait(Condition),
    /// Sends a command once per second until it is accepted, and waits until one of these nodes is
    /// a master.
    Retry(Box<RemedyStep>, Vec<HostId>),
    Sleep(Dur),
}

/// An argument of a command. What differs between a rehearsal and the real deployment is looked up
/// when it is needed, so a remedy never contains a password.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum StepArgument {
    Text(String),
    Id(HostId),
    /// An id that a node used to have.
    FormerId(HostId, String),
    Host(HostId),
    Port(HostId),
    /// `HOST:PORT`.
    Address(HostId),
    Password(HostId),
    /// The user whom that password belongs to.
    User(HostId),
    /// The value that a setting of the node has before the first step.
    Setting(HostId, &'static str),
}

impl StepArgument {
    pub fn of(text: impl ToString) -> StepArgument {
        StepArgument::Text(text.to_string())
    }

    fn node(&self) -> Option<HostId> {
        match *self {
            StepArgument::Id(node) | StepArgument::Host(node) | StepArgument::Address(node) => {
                Some(node)
            }
            _ => None,
        }
    }
}

impl RemedyStep {
    /// Returns the nodes on which the step is taken.
    pub fn subjects(&self) -> Vec<HostId> {
        match self.without_retry() {
            RemedyStep::RepairNetwork(cut_off) => cut_off.clone(),
            RemedyStep::Start(node)
            | RemedyStep::StartConnected(node)
            | RemedyStep::Resume(node)
            | RemedyStep::Restart(node)
            | RemedyStep::BringBack(node)
            | RemedyStep::Reconnect(node)
            | RemedyStep::FreeDisk(node)
            | RemedyStep::FreeMemory(node)
            | RemedyStep::MoveKeys { from: node, .. }
            | RemedyStep::Command { node, .. } => vec![*node],
            RemedyStep::Tool { .. }
            | RemedyStep::Wait(_)
            | RemedyStep::Retry(..)
            | RemedyStep::Sleep(_) => Vec::new(),
        }
    }

    /// Returns the subjects, and the other nodes that the step names.
    pub fn nodes(&self) -> Vec<HostId> {
        let mut nodes = self.subjects();
        match self.without_retry() {
            RemedyStep::Command { arguments, .. } | RemedyStep::Tool { arguments, .. } => {
                nodes.extend(arguments.iter().filter_map(StepArgument::node));
            }
            RemedyStep::MoveKeys { to, .. } => nodes.push(*to),
            _ => {}
        }
        nodes
    }

    pub fn is_wait(&self) -> bool {
        matches!(self, RemedyStep::Wait(_) | RemedyStep::Sleep(_))
    }

    /// Returns whether the step waits for a sentinel's view. Repairs on both sides of it must not
    /// be told as one, because their order matters.
    pub fn separates_repairs(&self) -> bool {
        matches!(self, RemedyStep::Wait(Condition::Monitors { .. }))
    }

    /// Returns whether the remedy goes on if the step gets an error.
    pub fn may_fail(&self) -> bool {
        matches!(self, RemedyStep::Command { name, .. } if OPTIONAL.contains(name))
    }

    /// Returns whether a summary of the remedy has to mention the step.
    pub fn is_essential(&self) -> bool {
        match self {
            RemedyStep::Wait(_) | RemedyStep::Sleep(_) => false,
            RemedyStep::Command { name, .. } => !INCIDENTAL.contains(name),
            _ => true,
        }
    }

    /// Returns the step without its repetitions.
    pub fn without_retry(&self) -> &RemedyStep {
        if let RemedyStep::Retry(command, _) = self { command } else { self }
    }

    pub fn is_promotion(&self) -> bool {
        let promotes = |name: &str| name.contains("FAILOVER") || name.ends_with("NO ONE");
        matches!(self.without_retry(), RemedyStep::Command { name, .. } if promotes(name))
    }

    /// Returns the replica that a CLUSTER FAILOVER promotes. It may win an election just before.
    pub fn cluster_heir(&self) -> Option<HostId> {
        match self {
            RemedyStep::Command { node, name, .. } if name.starts_with("CLUSTER FAILOVER") => {
                Some(*node)
            }
            _ => None,
        }
    }

    /// Returns the replicas among which the deployment is free to choose a master.
    pub fn open_choice(&self) -> &[HostId] {
        match self {
            RemedyStep::Wait(Condition::IsMaster(heirs)) | RemedyStep::Retry(_, heirs)
                if heirs.len() > 1 =>
            {
                heirs
            }
            _ => &[],
        }
    }

    /// Returns whether the step is done on a machine or in the network, not with redis-cli.
    pub fn is_repair(&self) -> bool {
        let step = self.without_retry();
        let is_sent = matches!(
            step,
            RemedyStep::Command { .. } | RemedyStep::Tool { .. } | RemedyStep::MoveKeys { .. }
        );
        !is_sent && !step.is_wait()
    }
}
