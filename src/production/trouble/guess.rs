//! The ways to fill in what the evidence does not show.

use super::picture::{Node, Picture, Presence};
use crate::base::tr;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Guess {
    pub fate: Fate,
    /// Whether the files of stopped masters have more than their replicas, or nothing.
    pub has_files: bool,
    pub complication: Option<Complication>,
}

/// What has become of the nodes that do not reply.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Fate {
    Stopped,
    Frozen,
    /// They reach each other, but nobody else.
    CutOff,
    /// They reach everybody but the nodes that were asked.
    LinksDown,
    /// All nodes have new addresses.
    Moved,
}

/// Something else that the evidence does not rule out.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Complication {
    /// The replicas of lost masters have restarted without data.
    ReplicasEmpty,
    /// Of several replicas of a lost master, the last one has the most data.
    LastReplicaAhead,
    /// Of several masters under sentinels, another one has the most data.
    OtherMasterAhead,
    /// The replicas of a master that is now another node have not copied its empty dataset.
    ReplicasKeptData,
    /// The errors that servers send to the sentinels are about the disk, not the password.
    DiskFull,
}

impl Guess {
    /// Returns the guesses that differ in something that matters, the most likely first.
    pub fn all(picture: &Picture) -> Vec<Guess> {
        let any = |test: fn(&Node) -> bool| picture.nodes.iter().any(test);
        let unsure = picture.indices_where(|node| node.presence.is_unsure());
        let mut fates = vec![Fate::Stopped];
        if any(|node| node.presence == Presence::Silent) {
            fates.push(Fate::Frozen);
        }
        if !unsure.is_empty() {
            fates.push(Fate::CutOff);
            if any(|node| node.is_running() && !node.was_asked) && picture.witnesses().len() == 1 {
                fates.push(Fate::LinksDown);
            }
        }
        let is_alone = unsure.len() > 1 && unsure.len() + 1 == picture.nodes.len();
        if is_alone && !picture.is_complete() {
            fates.push(Fate::Moved);
        }
        let mut guesses = Vec::new();
        for fate in fates {
            guesses.push(Guess { fate, has_files: true, complication: None });
            let is_stopped = |&master: &usize| match picture.nodes[master].presence {
                Presence::Stopped => true,
                presence => presence.is_unsure() && fate == Fate::Stopped,
            };
            if picture.masters().iter().any(is_stopped) {
                guesses.push(Guess { fate, has_files: false, complication: None });
            }
        }
        let mut add = |complication| {
            guesses.push(Guess {
                fate: Fate::Stopped,
                has_files: true,
                complication: Some(complication),
            })
        };
        let heirs: Vec<Vec<&Node>> = picture.surviving_replicas().collect();
        if heirs.iter().flatten().any(|heir| heir.keys().is_none()) {
            add(Complication::ReplicasEmpty);
        }
        if heirs.iter().any(|all| all.len() > 1 && all.iter().any(|heir| heir.offset().is_none())) {
            add(Complication::LastReplicaAhead);
        }
        if picture.rivals().iter().any(|&rival| picture.nodes[rival].keys().is_none()) {
            add(Complication::OtherMasterAhead);
        }
        let is_at_risk =
            |node: &Node| node.master.is_some_and(|master| picture.nodes[master].is_emptied);
        if picture.nodes.iter().any(|node| is_at_risk(node) && node.keys().is_none()) {
            add(Complication::ReplicasKeptData);
        }
        if any(|node| node.is_rejecting && node.keys().is_none()) {
            add(Complication::DiskFull);
        }
        guesses
    }

    /// Says what is assumed about the nodes whose fate matters.
    pub fn supposition(self, picture: &Picture) -> String {
        let lost = picture.indices_where(|node| node.tag.is_some() && !node.is_running());
        match (self.complication, self.fate) {
            (Some(Complication::ReplicasEmpty), _) => {
                tr!("a replica has restarted without data", "有从节点重启后没有数据")
            }
            (Some(Complication::LastReplicaAhead), _) => {
                tr!("another replica has more data", "另一个从节点的数据更多")
            }
            (Some(Complication::OtherMasterAhead), _) => {
                tr!("another master has more data", "另一个主节点的数据更多")
            }
            (Some(Complication::ReplicasKeptData), _) => {
                tr!("a replica still has the data", "从节点仍存有数据")
            }
            _ if !self.has_files && lost.len() == 1 => {
                tr!("its files are out of date", "它的文件不是最新的")
            }
            _ if !self.has_files => {
                tr!("their files are out of date", "它们的文件不是最新的")
            }
            (None, Fate::Frozen | Fate::CutOff | Fate::LinksDown) => {
                tr!("a master is still running", "主节点仍在运行")
            }
            _ => self.finding(picture).unwrap_or_default(),
        }
    }

    /// Says what the operator would find on looking. Empty if that makes no difference.
    pub fn finding(self, picture: &Picture) -> Option<String> {
        let unsure = picture.indices_where(|node| node.tag.is_some() && node.presence.is_unsure());
        let names = picture.names(&unsure);
        let has = if unsure.len() == 1 { "has" } else { "have" };
        let is_rejected = picture.nodes.iter().any(|node| node.is_rejecting);
        Some(match (self.complication, self.fate) {
            (Some(Complication::DiskFull), _) => tr!("the error is MISCONF", "错误是 MISCONF"),
            (Some(Complication::ReplicasKeptData), _) => self.supposition(picture),
            (Some(_), _) => return None,
            (None, Fate::Moved) => tr!("all addresses have changed", "所有地址都变了"),
            _ if unsure.is_empty() && is_rejected => tr!("the error is NOAUTH", "错误是 NOAUTH"),
            _ if unsure.is_empty() && picture.nodes.iter().any(|node| node.is_emptied) => {
                tr!("the replicas are empty", "从节点已经没有数据")
            }
            _ if unsure.is_empty() => String::new(),
            (None, Fate::Stopped) => {
                tr!("{names} {has} stopped", "{names} 已经停止")
            }
            (None, _) if unsure.len() == 1 => tr!("{names} is still running", "{names} 仍在运行"),
            (None, _) => tr!("one of {names} is still running", "{names} 中有节点仍在运行"),
        })
    }
}

impl Picture {
    /// Returns the nodes whose own view is known.
    pub fn witnesses(&self) -> Vec<usize> {
        self.indices_where(|node| node.is_witness)
    }

    /// Returns the running replicas of each master that does not run.
    fn surviving_replicas(&self) -> impl Iterator<Item = Vec<&Node>> {
        let lost = self.indices_where(|node| node.tag.is_some() && !node.is_running());
        lost.into_iter().map(|master| {
            self.nodes
                .iter()
                .filter(|node| node.master == Some(master) && node.is_running())
                .collect()
        })
    }
}
