//! The figures about opinions: how one node sees the others, how they see it, and what a monitor
//! would hear from it.

use std::collections::BTreeMap;

use super::{FigureRow, Scene, Span};
use crate::player::ink::Ink;
use crate::player::text::padded;
use engine::base::{Id, Localized, localized, tr};
use engine::trace::HostId;
use engine::world::probe::health::Overall;
use engine::world::probe::view::{NodeView, Observer, Opinion, Role};

const NO_REPLY: Localized = localized("does not reply", "没有响应");

/// The rows of a node's view, and the width of their labels.
const ROLE_LABELS: [(Role, Localized); 4] = [
    (Role::Master, localized("masters", "主节点")),
    (Role::Replica, localized("replicas", "从节点")),
    (Role::Sentinel, localized("sentinels", "哨兵")),
    (Role::Unknown, localized("unknown", "不认识")),
];
const ROLE_WIDTH: usize = 11;

impl Scene<'_> {
    /// Lists the nodes as one of them sees them.
    pub(super) fn view_of(&self, observer: usize) -> Vec<FigureRow> {
        let name = self.name(observer);
        let view = self.world.view(Observer::Node(HostId::new(observer)));
        if !view.observer_runs {
            return vec![FigureRow::text(name, vec![Span::new(NO_REPLY.get(), Ink::Bad)])];
        }
        let mut heading = Some(tr!("{name} sees", "{name} 的视图"));
        let mut rows = Vec::new();
        for (role, label) in ROLE_LABELS {
            let has_role = |node: &&NodeView| node.host.is_some() && known_role(node) == role;
            let nodes = Vec::from_iter(view.nodes.iter().filter(has_role));
            if nodes.is_empty() {
                continue;
            }
            let mut text = vec![Span::new(padded(label.get(), ROLE_WIDTH), Ink::Faint)];
            text.extend(nodes.into_iter().map(|node| self.node_span(node)));
            rows.push(FigureRow::text(heading.take().unwrap_or_default(), text));
        }
        rows
    }

    fn node_span(&self, node: &NodeView) -> Span {
        let mut text = node.name.clone();
        if let Some(master) = &node.master {
            text += &tr!(" of {master}", "（复制 {master}）");
        }
        let (verdict, ink) = self.verdict(node.opinion);
        if matches!(node.opinion, Opinion::Suspected | Opinion::Failed | Opinion::Stranger) {
            text = format!("{text} {verdict}");
        }
        Span::new(text + "   ", if node.opinion == Opinion::Fine { Ink::Text } else { ink })
    }

    /// Returns the word and the colour for an opinion.
    pub(super) fn verdict(&self, opinion: Opinion) -> (String, Ink) {
        let (suspected, failed) =
            if self.is_cluster() { ("PFAIL", "FAIL") } else { ("SDOWN", "ODOWN") };
        match opinion {
            Opinion::Fine => (tr!("fine", "正常"), Ink::Good),
            Opinion::Suspected => (suspected.into(), Ink::Warn),
            Opinion::Failed => (failed.into(), Ink::Bad),
            Opinion::Stranger => (tr!("handshake", "握手中"), Ink::Warn),
            Opinion::Unknown => (tr!("unknown", "不认识"), Ink::Faint),
        }
    }

    /// Groups the other nodes, or the sentinels, by what they think of one node.
    pub(super) fn opinions_of(&self, node: usize) -> Option<Vec<FigureRow>> {
        let mut holders = BTreeMap::<Opinion, Vec<usize>>::new();
        for other in self.node_hosts().filter(|&other| other != node && self.is_responsive(other)) {
            if self.is_cluster() || self.is_sentinel(other) {
                let view = self.world.view(Observer::Node(HostId::new(other)));
                holders.entry(view.nodes[node].opinion).or_default().push(other);
            }
        }
        let name = self.name(node);
        let mut rows = Vec::new();
        for (opinion, holders) in holders {
            let (verdict, ink) = self.verdict(opinion);
            let label = tr!("{name} is {verdict}", "{name} {verdict}");
            let holders = self.names(&holders);
            let text = tr!("in the view of {holders}", "{holders} 这样认为");
            rows.push(FigureRow::text(label, vec![Span::new(text, ink)]));
        }
        (!rows.is_empty()).then_some(rows)
    }

    pub(super) fn health_rows(&self, node: usize) -> Vec<FigureRow> {
        let report = match self.world.health(HostId::new(node)) {
            None => Span::new(NO_REPLY.get(), Ink::Bad),
            Some(health) => {
                let ink = match health.overall {
                    Overall::Healthy => Ink::Good,
                    Overall::Degraded => Ink::Warn,
                    Overall::Unhealthy => Ink::Bad,
                };
                Span::new(health.text(), ink)
            }
        };
        let name = self.name(node);
        let label = tr!("a monitor asks {name}", "监控询问 {name}");
        vec![FigureRow::text(label, vec![report])]
    }
}

fn known_role(node: &NodeView) -> Role {
    if node.opinion == Opinion::Unknown { Role::Unknown } else { node.role }
}
