//! What each node believes, below the truth. Nodes that agree share a row.

use std::collections::{BTreeMap, BTreeSet};

use super::{Cell, ListFigure, ListRow, cell, plain};
use crate::player::ink::Ink;
use crate::player::stage::{Cue, Phrase, Scene, Span};
use engine::base::{Id, Localized, localized, tr};
use engine::redis::bus::Bus;
use engine::trace::HostId;
use engine::world::probe::view::{Opinion, Process};
use support::{Order as _, width};

/// With more nodes, those in the same trouble share a column.
const MAX_SUBJECTS: usize = 12;
const MAX_RANGES: usize = 3;
/// The columns of the screen for the believers' names, and between two cells.
const NAME_COLUMNS: usize = 17;
const GAP: usize = 2;
const STALE: &str = "≠ ";

const LIFE: Localized = localized("who is alive", "谁还活着");
const SLOTS: Localized = localized("who owns the slots", "槽的归属");
const STATE: Localized = localized("the cluster's state", "集群状态");
const EPOCH: Localized = localized("the epoch", "纪元");
const MASTER: Localized = localized("who the master is", "谁是主节点");
const LEADER: Localized = localized("who should lead", "由谁领头");

/// One question that each node answers.
struct Question {
    topic: Localized,
    heading: Cell,
    truth: Span,
    /// In the order of the believers.
    answers: Vec<Span>,
    /// Whether anything is amiss.
    matters: bool,
}

impl Question {
    /// It matters if an answer is a warning, or differs from another.
    fn new(topic: Localized, heading: Cell, truth: Span, answers: Vec<Span>) -> Question {
        let is_warning = |answer: &Span| matches!(answer.ink, Ink::Warn | Ink::Bad);
        let given =
            BTreeSet::from_iter(answers.iter().map(|it| &it.text).filter(|it| !it.is_empty()));
        let matters = given.len() > 1 || is_warning(&truth) || answers.iter().any(is_warning);
        Question { topic, heading, truth, answers, matters }
    }

    fn columns(&self) -> usize {
        let texts = self.answers.iter().chain([&self.truth]).map(|span| width(&span.text));
        texts.fold(width(&plain(&self.heading)), usize::max) + GAP
    }
}

impl Scene<'_> {
    pub(super) fn belief_list(&self, cue: &Cue) -> ListFigure {
        let believers =
            Vec::from_iter(self.node_hosts().filter(|&it| self.node(it).process.runs()));
        let questions = self.fitting_questions(&believers, cue.room.columns.into());
        let mut groups: BTreeMap<Vec<&str>, Vec<usize>> = BTreeMap::new();
        for index in 0..believers.len() {
            let answers = questions.iter().map(|it| it.answers[index].text.as_str());
            groups.entry(answers.collect()).or_default().push(index);
        }
        let mut groups = Vec::from_iter(groups.into_values());
        groups.order_by_key(|group| (!self.is_sentinel(believers[group[0]]), group[0]));

        let mut truth = vec![cell(tr!("in truth", "实际"), Ink::Strong)];
        truth.extend(questions.iter().map(|it| vec![it.truth.clone()]));
        let mut rows = vec![ListRow { cells: truth, ..ListRow::default() }];
        for group in &groups {
            let hosts = Vec::from_iter(group.iter().map(|&index| believers[index]));
            let mut cells = vec![self.name_spans(&hosts)];
            cells.extend(questions.iter().map(|it| vec![it.answers[group[0]].clone()]));
            rows.push(ListRow { id: hosts[0] + 1, cells, ..ListRow::default() });
        }

        let ids = Vec::from_iter(rows.iter().map(|row| row.id));
        let selected = ids.iter().position(|&id| Some(id) == cue.row).unwrap_or(0);
        let legend = tr!("nodes that agree share a row", "看法相同的节点合为一行");
        let note = Phrase::new(legend, Ink::Faint);
        let name = tr!("Beliefs", "节点视角");
        let mut list = ListFigure::new(name, note, &ids, selected, |index| rows[index].clone());
        list.caption = match ids[selected].checked_sub(1) {
            Some(node) => self.quoted_speech(node),
            None => cell(self.agreement(&questions), Ink::Text),
        };
        list.headings = vec![Vec::new()];
        list.headings.extend(questions.into_iter().map(|question| question.heading));
        list
    }

    /// Says about what the nodes disagree.
    fn agreement(&self, questions: &[Question]) -> String {
        let mut disputed = Vec::new();
        for question in questions {
            let answers = question.answers.iter().map(|it| &it.text).filter(|it| !it.is_empty());
            if BTreeSet::from_iter(answers).len() > 1 {
                disputed.push(question.topic.get());
            }
        }
        disputed.dedup();
        let topics = disputed.join(&tr!(", and on ", "、"));
        let verdict = if disputed.is_empty() {
            tr!("The running nodes agree.", "运行中的节点看法一致。")
        } else {
            tr!("The nodes disagree on {topics}.", "节点对{topics}看法不一。")
        };
        let mut answers = questions.iter().flat_map(|question| &question.answers);
        if answers.any(|answer| answer.text.starts_with(STALE)) {
            return tr!("{verdict} ≠ marks what is out of date.", "{verdict}带 ≠ 的看法已经过时。");
        }
        verdict
    }

    /// Returns a question about each node if there is room, and otherwise coarser ones.
    fn fitting_questions(&self, believers: &[usize], room: usize) -> Vec<Question> {
        let fits = |questions: &[Question]| {
            NAME_COLUMNS + questions.iter().map(Question::columns).sum::<usize>() <= room
        };
        let mut questions = Vec::new();
        for is_coarse in [false, true] {
            let subjects = self.subjects(is_coarse);
            if subjects.len() > MAX_SUBJECTS && !is_coarse {
                continue;
            }
            questions = subjects.iter().map(|nodes| self.about_nodes(nodes, believers)).collect();
            if self.is_cluster() {
                questions.extend(self.about_cluster(believers, is_coarse));
            } else {
                questions.extend(self.about_masters(believers));
            }
            while !fits(&questions)
                && let Some(quiet) = questions.iter().rposition(|question| !question.matters)
            {
                questions.remove(quiet);
            }
            if fits(&questions) {
                break;
            }
        }
        questions
    }

    /// Returns the nodes about which the others are asked, in groups that share a column.
    fn subjects(&self, is_coarse: bool) -> Vec<Vec<usize>> {
        if !self.is_cluster() && !self.world.plan.has_sentinels() {
            return Vec::new();
        }
        let is_troubled = |&node: &usize| {
            let view = self.node(node);
            view.process != Process::Up || view.opinion != Opinion::Fine || self.is_cut_off(node)
        };
        let is_few = self.node_count() <= MAX_SUBJECTS;
        let nodes = self.node_hosts().filter(|node| is_few || is_troubled(node));
        if !is_coarse {
            return nodes.map(|node| vec![node]).collect();
        }
        let mut groups: BTreeMap<String, Vec<usize>> = BTreeMap::new();
        for node in nodes {
            groups.entry(self.true_state(node).text).or_default().push(node);
        }
        groups.into_values().collect()
    }

    fn true_state(&self, node: usize) -> Span {
        match self.node(node).process {
            Process::Up if self.is_cut_off(node) => Span::new(tr!("cut off", "被隔离"), Ink::Bad),
            Process::Up => Span::new(tr!("up", "运行"), Ink::Text),
            process if process.is_down() => Span::new(tr!("down", "宕机"), Ink::Bad),
            process => Span::new(process.text().get(), Ink::Bad),
        }
    }

    /// Asks whether some nodes are alive. The worst opinion of any of them is the answer.
    fn about_nodes(&self, nodes: &[usize], believers: &[usize]) -> Question {
        let answer = |&believer: &usize| {
            if !self.is_cluster() && !self.is_sentinel(believer) {
                return Span::new("", Ink::Faint);
            }
            let opinions = BTreeSet::from_iter(nodes.iter().map(|&it| self.belief(believer, it)));
            let worst = opinions.last().copied().unwrap_or(Opinion::Fine);
            let (word, ink) = self.verdict(worst);
            match worst {
                Opinion::Fine if self.is_responsive(nodes[0]) => Span::new(word, Ink::Faint),
                Opinion::Fine => Span::new(format!("{STALE}{word}"), Ink::Warn),
                _ if opinions.len() == 1 => Span::new(word, ink),
                _ => Span::new(tr!("some {word}", "部分 {word}"), ink),
            }
        };
        let mut heading = vec![self.name_span(nodes[0])];
        if nodes.len() > 1 {
            heading.push(Span::new(format!(" +{}", nodes.len() - 1), Ink::Text));
        }
        Question::new(
            LIFE,
            heading,
            self.true_state(nodes[0]),
            believers.iter().map(answer).collect(),
        )
    }

    fn belief(&self, believer: usize, node: usize) -> Opinion {
        let [holder, about] = [believer, node].map(HostId::new);
        if believer == node {
            Opinion::Fine
        } else if self.is_cluster() {
            self.opinion(believer, node)
        } else {
            self.world.silence(holder, about).map_or(Opinion::Unknown, |silence| silence.opinion)
        }
    }

    /// Asks who owns the slots, whether the cluster works, and for the epoch.
    fn about_cluster(&self, believers: &[usize], is_coarse: bool) -> Vec<Question> {
        let buses = Vec::from_iter(believers.iter().map(|&it| self.world.bus(HostId::new(it))));
        let ask =
            |topic: Localized, heading: String, truth: Span, answer: &dyn Fn(&Bus) -> Span| {
                let answers = buses.iter().map(|bus| bus.map_or(Span::new("", Ink::Faint), answer));
                Question::new(topic, cell(heading, Ink::Faint), truth, answers.collect())
            };
        let mut ranges = BTreeSet::new();
        for bus in buses.iter().flatten() {
            ranges.extend(self.disputed_ranges(bus));
        }
        if self.view.slots.len() <= MAX_RANGES && !is_coarse {
            ranges.extend(0..self.view.slots.len());
        }
        let mut questions = Vec::new();
        let blank = || Span::new("", Ink::Faint);
        if ranges.is_empty() || ranges.len() > if is_coarse { 1 } else { MAX_RANGES } {
            questions.push(ask(SLOTS, tr!("slot map", "槽映射"), blank(), &|bus| match self
                .disputed_ranges(bus)
                .next()
            {
                Some(_) => Span::new(tr!("{STALE}old", "{STALE}过时"), Ink::Warn),
                None => Span::new(tr!("right", "正确"), Ink::Faint),
            }));
            ranges.clear();
        }
        for run in ranges.into_iter().map(|index| &self.view.slots[index]) {
            let truth = self.believed_range(run.first, run.last, run.owner).owner;
            questions.push(ask(
                SLOTS,
                format!("{}–{}", run.first, run.last),
                truth.clone(),
                &|bus| {
                    let mut owners = self.believed_owners(bus, run.first, run.last);
                    let Some(other) = owners.find(|owner| *owner != run.owner) else {
                        return truth.clone();
                    };
                    let name = self.believed_range(run.first, run.last, other).owner.text;
                    Span::new(format!("{STALE}{name}"), Ink::Warn)
                },
            ));
        }
        questions.push(ask(STATE, tr!("cluster", "集群"), blank(), &|bus| {
            if bus.state_ok { Span::new("ok", Ink::Faint) } else { Span::new("fail", Ink::Bad) }
        }));
        questions.push(ask(EPOCH, tr!("epoch", "纪元"), blank(), &|bus| {
            Span::new(bus.current_epoch.to_string(), Ink::Faint)
        }));
        questions
    }

    fn believed_owners(
        &self,
        bus: &Bus,
        first: u16,
        last: u16,
    ) -> impl Iterator<Item = Option<usize>> {
        bus.owners.runs_of(first..=last).map(|(_, owner)| self.owner(owner?))
    }

    /// Returns the indexes of the true ranges in which a node believes in another owner.
    fn disputed_ranges(&self, bus: &Bus) -> impl Iterator<Item = usize> {
        (0..self.view.slots.len()).filter(move |&index| {
            let run = &self.view.slots[index];
            self.believed_owners(bus, run.first, run.last).any(|owner| owner != run.owner)
        })
    }

    /// Asks who the master is, and asks sentinels for their epochs and votes.
    fn about_masters(&self, believers: &[usize]) -> Vec<Question> {
        let views = self.world.sentinel_views();
        let mut masters = Vec::new();
        let mut epochs = Vec::new();
        let mut votes = Vec::new();
        for &node in believers {
            let view = views.iter().find(|view| view.host.index() == node);
            let groups = view.map_or(&[][..], |view| &view.groups);
            let mut named =
                Vec::from_iter(groups.iter().filter_map(|it| self.host_named(&it.master.name)));
            if view.is_none() {
                named.extend(self.believed_master(node));
            }
            let names = self.few_names(&named);
            masters.push(match named.iter().find(|&&master| self.successor(master).is_some()) {
                Some(_) => Span::new(format!("{STALE}{names}"), Ink::Warn),
                None => Span::new(names, named.first().map_or(Ink::Text, |&it| self.colour(it))),
            });
            let epoch = view.map(|view| view.current_epoch.to_string());
            epochs.push(Span::new(epoch.unwrap_or_default(), Ink::Faint));
            let leaders = Vec::from_iter(groups.iter().filter_map(|group| group.leader.as_deref()));
            votes.push(Span::new(leaders.join(" "), Ink::Text));
        }
        let roots = Vec::from_iter(self.shards().iter().map(|shard| shard.master));
        let ink = if let [root] = roots[..] { self.colour(root) } else { Ink::Text };
        let truth = Span::new(self.few_names(&roots), ink);
        let mut questions =
            vec![Question::new(MASTER, cell(tr!("master", "主节点"), Ink::Faint), truth, masters)];
        for (topic, heading, answers) in
            [(EPOCH, tr!("epoch", "纪元"), epochs), (LEADER, tr!("vote", "投给"), votes)]
        {
            if answers.iter().any(|answer| !answer.text.is_empty()) {
                let truth = Span::new("", Ink::Faint);
                questions.push(Question::new(topic, cell(heading, Ink::Faint), truth, answers));
            }
        }
        questions
    }
}
