//! What a process says, in a form in which real and simulated replies can be compared.

use std::collections::{BTreeMap, BTreeSet};

use super::deployment::Deployment;
use engine::base::tr;

/// The texts of some fields, by name.
pub(super) type Texts = BTreeMap<String, String>;

#[derive(Default)]
pub(super) struct Statements(BTreeMap<ReplyTopic, String>);

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct ReplyTopic {
    /// The process that a table or a sentinel speaks about. `None` for the speaker's own fields.
    subject: Option<TopicNode>,
    aspect: TopicAspect,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct TopicNode {
    pub node: usize,
    /// Whether the node is listed under an id that it no longer has.
    pub is_former: bool,
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
enum TopicAspect {
    /// That the speaker replies, or lists the subject.
    Presence,
    /// What a write would get.
    Writes,
    Field(String),
}

pub(super) struct ReplyDifference {
    /// The process whose replies differ.
    pub node: usize,
    topic: ReplyTopic,
    real: Option<String>,
    simulated: Option<String>,
}

impl Statements {
    /// Adds the fields about a subject, or else about the speaker.
    pub fn add(&mut self, subject: Option<TopicNode>, fields: Texts) {
        self.0.insert(ReplyTopic { subject, aspect: TopicAspect::Presence }, String::new());
        for (name, value) in fields {
            // Only a damaged record has a value without a name, which counts as a difference.
            let aspect =
                if name.is_empty() { TopicAspect::Presence } else { TopicAspect::Field(name) };
            self.0.insert(ReplyTopic { subject, aspect }, value);
        }
    }

    pub fn add_reply_to_writes(&mut self, reply: &str) {
        self.0.insert(ReplyTopic { subject: None, aspect: TopicAspect::Writes }, reply.into());
    }

    /// Compares the real statements of a node with the simulated ones, except for its own fields
    /// that are `harmless`.
    pub fn compare(
        &self,
        simulated: &Statements,
        node: usize,
        harmless: &BTreeSet<String>,
    ) -> Vec<ReplyDifference> {
        let mut differences = Vec::new();
        for topic in BTreeSet::from_iter(self.0.keys().chain(simulated.0.keys())) {
            let real = self.0.get(topic);
            let simulated = simulated.0.get(topic);
            let counts = match &topic.aspect {
                TopicAspect::Presence => true,
                TopicAspect::Field(name) if topic.subject.is_none() && harmless.contains(name) => {
                    false
                }
                // Versions have different fields, and a text may have only some of them.
                TopicAspect::Field(_) | TopicAspect::Writes => {
                    real.is_some() && simulated.is_some()
                }
            };
            if counts && real != simulated {
                let real = real.cloned();
                let simulated = simulated.cloned();
                differences.push(ReplyDifference { node, topic: topic.clone(), real, simulated });
            }
        }
        differences
    }
}

impl ReplyDifference {
    /// Returns a sentence without a full stop.
    pub fn describe(&self, deployment: &Deployment) -> String {
        let speaker = deployment.names(&[self.node]);
        let subject = self.topic.subject.map(|subject| deployment.names(&[subject.node]));
        let name = if let TopicAspect::Field(name) = &self.topic.aspect { name } else { "" };
        match (subject, &self.real, &self.simulated) {
            (None, Some(real), Some(simulated)) if self.topic.aspect == TopicAspect::Writes => tr!(
                "{speaker} would answer a write with `{real}`, and the simulation with `{simulated}`",
                "{speaker} 会对写入回复 `{real}`，模拟中却是 `{simulated}`"
            ),
            (None, Some(real), Some(simulated)) => tr!(
                "{speaker} has {name} `{real}`, and the simulation `{simulated}`",
                "{speaker} 的 {name} 是 `{real}`，模拟中却是 `{simulated}`"
            ),
            (None, ..) => {
                tr!("{speaker} does not reply in the simulation", "{speaker} 在模拟中没有回复")
            }
            (Some(subject), Some(real), Some(simulated)) => tr!(
                "{speaker} lists {subject} with {name} `{real}`, and the simulation `{simulated}`",
                "{speaker} 记录的 {subject} 的 {name} 是 `{real}`，模拟中却是 `{simulated}`"
            ),
            (Some(subject), Some(_), None) => tr!(
                "{speaker} lists {subject}, but not in the simulation",
                "{speaker} 列出了 {subject}，模拟中却没有"
            ),
            (Some(subject), None, _) => tr!(
                "{speaker} lists {subject} only in the simulation",
                "{speaker} 只在模拟中列出了 {subject}"
            ),
        }
    }
}
