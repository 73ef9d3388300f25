//! The stage as one node or client believes it to be, with the truth as a mark on each belief that
//! is stale.

use super::Arrow;
use super::{Actor, ActorKind, ArrowKind, Cue, Fill, Phrase, Scene, SlotMap, Span, StageFrame};
use crate::player::ink::Ink;
use engine::base::{Id, localized, tr};
use engine::trace::HostId;
use engine::world::probe::view::{Observer, Opinion, Process, Role};
use support::Order as _;

/// What the observer believes about one node.
#[derive(Clone, Copy)]
struct NodeBelief {
    opinion: Opinion,
    role: Role,
    master: Option<usize>,
}

const UNKNOWN: NodeBelief =
    NodeBelief { opinion: Opinion::Unknown, role: Role::Unknown, master: None };

impl Scene<'_> {
    /// Replaces the nodes, the links and the map of the true stage by what a host believes.
    pub(super) fn look_through(&self, eyes: usize, stage: &mut StageFrame, cue: &Cue) {
        let beliefs = self.beliefs_of(eyes);
        let mut stale = 0;
        for actor in stage.shards.iter_mut().flatten().chain(&mut stage.sentinels) {
            let belief = beliefs[actor.host];
            if actor.host != eyes {
                *actor = self.believed_actor(actor.host, belief, cue);
            } else if self.is_responsive(eyes) && !self.is_sentinel(eyes) {
                actor.lines = self.voice(eyes);
                // A box may have room for only one line.
                actor.lines.order_by_key(|line| (line.ink != Ink::Bad, line.ink != Ink::Warn));
                actor.timer = None;
            }
            if let Some(truth) = self.correction(actor.host, belief) {
                actor.state = Some(Phrase::new(tr!("stale", "过时"), Ink::Warn));
                actor.foot = Some(truth);
                stale += 1;
            }
            actor.lit |= actor.host == eyes;
        }
        for client in &mut stage.clients {
            client.lit |= client.host == eyes;
        }
        show_believed_links(eyes, &beliefs, stage);
        stage.maps = Vec::from_iter(self.believed_map(eyes));
        stage.writes.clear();
        stage.status = self.view_status(eyes, stale, &stage.maps);
    }

    /// Says whose view this is, and how many of its beliefs about nodes are stale.
    fn view_status(&self, eyes: usize, stale: usize, maps: &[SlotMap]) -> Vec<Span> {
        let mut ranges = maps.iter().flat_map(|map| &map.ranges);
        let verdict = match stale {
            0 if ranges.any(|range| range.fill == Fill::Stale) => {
                Span::new(tr!("stale map", "映射表已过时"), Ink::Warn)
            }
            0 => Span::new(tr!("nothing stale", "没有过时"), Ink::Faint),
            _ => Span::new(tr!("{stale} stale", "{stale} 处过时"), Ink::Warn),
        };
        let observer = self.name(eyes);
        let whose = tr!("as {observer} sees it", "{observer} 的视角");
        vec![Span::new(whose, Ink::Accent), verdict]
    }

    /// Returns the caption of a view: what the host believes, in its own words.
    pub(super) fn view_caption(&self, eyes: usize) -> Vec<Span> {
        let observer = self.name(eyes);
        let Some(words) = self.own_words(eyes) else {
            let text = tr!(
                "{observer} is not running, so it believes nothing.",
                "{observer} 没有运行，所以什么也不知道。"
            );
            return vec![Span::new(text, Ink::Accent)];
        };
        let words = words.trim_end();
        let quotation = tr!("{observer}: “{words}”", "{observer}：“{words}”");
        let legend = tr!(
            "The picture shows what {observer} believes, and ≠ marks the truth where it is wrong.",
            "画面是 {observer} 眼中的样子，它弄错的地方用 ≠ 标出实际情况。"
        );
        vec![Span::new(quotation, Ink::Accent), Span::new(legend, Ink::Text)]
    }

    /// Returns `None` if the host is a node that does not run.
    fn own_words(&self, host: usize) -> Option<String> {
        if !self.is_node(host) {
            return Some(self.describe_targets(&self.write_targets(host)));
        }
        let runs = self.node(host).process.runs();
        runs.then(|| self.speech(host).into_iter().map(|sentence| sentence.text).collect())
    }

    fn describe_targets(&self, masters: &[usize]) -> String {
        let masters = self.names(masters);
        if masters.is_empty() {
            tr!("I know no master.", "我不知道主节点是谁。")
        } else {
            tr!("My writes go to {masters}.", "我的写入发给 {masters}。")
        }
    }

    fn beliefs_of(&self, eyes: usize) -> Vec<NodeBelief> {
        if !self.is_node(eyes) {
            return self.beliefs_of_client(eyes);
        }
        let view = self.world.view(Observer::Node(HostId::new(eyes)));
        let mut beliefs = Vec::new();
        for node in &view.nodes[..self.node_count()] {
            let master = node.master.as_deref().and_then(|name| self.host_named(name));
            beliefs.push(NodeBelief { opinion: node.opinion, role: node.role, master });
        }
        beliefs
    }

    /// A client knows only the nodes in its slot map, or the one that it writes to.
    fn beliefs_of_client(&self, client: usize) -> Vec<NodeBelief> {
        let as_master = NodeBelief { opinion: Opinion::Fine, role: Role::Master, master: None };
        let mut beliefs = vec![UNKNOWN; self.node_count()];
        if let Some(app) = self.world.client(HostId::new(client)).and_then(|client| client.app()) {
            for run in self.client_slots(client).unwrap_or_default() {
                let Some((shard, master)) = app.topology.shard(run.first).zip(run.owner) else {
                    continue;
                };
                for replica in shard.replicas.iter().filter_map(|&it| self.host_in_map(app, it)) {
                    beliefs[replica] =
                        NodeBelief { role: Role::Replica, master: Some(master), ..as_master };
                }
                beliefs[master] = as_master;
            }
        }
        for master in self.write_targets(client) {
            beliefs[master] = as_master;
        }
        beliefs
    }

    fn believed_actor(&self, node: usize, belief: NodeBelief, cue: &Cue) -> Actor {
        let (kind, role, ink) = match belief.role {
            Role::Master => (ActorKind::Master, localized("master", "主节点"), self.colour(node)),
            Role::Replica => {
                (ActorKind::Replica, localized("replica", "从节点"), self.colour(node))
            }
            Role::Sentinel => (ActorKind::Sentinel, localized("sentinel", "哨兵"), Ink::Text),
            Role::Unknown => (ActorKind::Unknown, localized("unknown", "不认识"), Ink::Faint),
        };
        let mut actor = Actor {
            role: role.get().to_string(),
            ink,
            is_solid: kind == ActorKind::Master && belief.opinion == Opinion::Fine,
            ..self.bare_actor(node, kind, cue)
        };
        let (verdict, ink) = self.verdict(belief.opinion);
        let line = match belief.opinion {
            Opinion::Unknown => return actor,
            Opinion::Fine => Phrase::new(tr!("seems fine", "看起来正常"), Ink::Text),
            Opinion::Stranger => Phrase::new(&verdict, ink),
            Opinion::Suspected => {
                actor.role.clone_from(&verdict);
                Phrase::new(tr!("seems down", "疑似下线"), ink)
            }
            Opinion::Failed => {
                actor.role.clone_from(&verdict);
                actor.kind = ActorKind::Silent;
                actor.ink = Ink::Bad;
                Phrase::new(tr!("has failed", "已下线"), Ink::Bad)
            }
        };
        actor.lines.push(line);
        if belief.opinion != Opinion::Fine {
            actor.state = Some(Phrase::new(verdict, ink));
        }
        if let Some(master) = belief.master {
            actor.lines.push(self.copy_line(master));
        }
        actor
    }

    /// Names the master that a replica is said to copy.
    pub(super) fn copy_line(&self, master: usize) -> Phrase {
        let master = self.name(master);
        Phrase::new(tr!("copy of {master}", "{master} 的副本"), Ink::Faint)
    }

    /// Returns the mark for a belief that is stale.
    fn correction(&self, node: usize, belief: NodeBelief) -> Option<Phrase> {
        let truth = self.truth_against(node, belief)?;
        Some(Phrase::new(format!("≠ {truth}"), Ink::Faint).or("≠"))
    }

    /// Says what is true of a node, contrary to a belief. Returns `None` if the belief is true.
    fn truth_against(&self, node: usize, belief: NodeBelief) -> Option<String> {
        let is_doubted = matches!(belief.opinion, Opinion::Suspected | Opinion::Failed);
        let process = self.node(node).process;
        let is_leader = self.is_master(node) && self.shards().iter().any(|it| it.master == node);
        if belief.role == Role::Master
            && let Some(successor) = self.successor(node)
            && !is_doubted
        {
            let successor = self.name(successor);
            return Some(tr!("{successor} took over", "{successor} 已接替"));
        }
        match belief.opinion {
            Opinion::Fine if process == Process::Paused => Some(tr!("it is frozen", "它被暂停了")),
            Opinion::Fine if !process.runs() => Some(tr!("it is down", "它已宕机")),
            _ if !self.is_responsive(node) => None,
            _ if is_leader && belief.role != Role::Master => {
                Some(tr!("it is master", "它是主节点"))
            }
            Opinion::Suspected | Opinion::Failed => Some(tr!("it runs", "它在运行")),
            Opinion::Unknown | Opinion::Stranger => None,
            Opinion::Fine => {
                let master = self.master_of(node)?;
                let is_right =
                    belief.role == Role::Replica && belief.master.is_none_or(|it| it == master);
                if is_right {
                    return None;
                }
                let master = self.name(master);
                Some(tr!("it copies {master}", "它在复制 {master}"))
            }
        }
    }
}

/// Keeps only the links that a host takes part in, and adds the replication that it believes in.
fn show_believed_links(eyes: usize, beliefs: &[NodeBelief], stage: &mut StageFrame) {
    stage.wall = None;
    stage.arrows.retain(|arrow| match arrow.kind {
        ArrowKind::Message => arrow.from == eyes || arrow.to == eyes,
        ArrowKind::Heartbeat | ArrowKind::Link => arrow.from == eyes,
        ArrowKind::Replication | ArrowKind::Cut => false,
    });
    for (replica, belief) in beliefs.iter().enumerate() {
        if let Some(master) = belief.master {
            stage.arrows.push(Arrow::new(master, replica, ArrowKind::Replication, Ink::Faint));
        }
    }
}
