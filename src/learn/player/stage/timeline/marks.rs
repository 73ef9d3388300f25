//! What each node does in a failover. Every mark is one event of the trace.

use super::{LaneLine, Story};
use crate::learn::player::ink::Ink;
use crate::learn::player::stage::{Phrase, Scene, Span};
use engine::base::{Id, Lang, Localized, SimTime, localized, tr};
use engine::redis::Addr;
use engine::trace::phase::Phase;
use engine::trace::sentinel::{Detail, Kind, Place, SentinelEvent};
use engine::trace::text::Names;
use engine::trace::thought::SentinelThought;
use engine::trace::{CantFailover, Event, Fact, NodeId};

/// With more voters, their reports and votes are only counted.
pub(super) const FEW_VOTERS: usize = 5;

const SUSPICION: char = '?';
pub(super) const VERDICT: char = '!';
pub(super) const REQUEST: char = '◆';
const VOTE: char = '✓';
pub(super) const FAULT: char = '✗';
pub(super) const WAIT: char = '○';
const REFUSAL: char = '×';
const NEWS: char = '•';

#[derive(Clone)]
pub(super) struct Mark {
    pub at: SimTime,
    pub host: usize,
    pub sign: char,
    pub label: Phrase,
    /// The label for several nodes, if it differs.
    pub plural: Option<String>,
    /// `None` if the host stays in the state that it was in.
    pub line: Option<LaneLine>,
    /// The phase that the first mark of this kind begins.
    pub begins: Option<Phase>,
    pub is_promotion: bool,
}

/// A message that has reached its receiver.
#[derive(Clone)]
pub(in crate::learn::player::stage) struct Message {
    pub from: usize,
    pub to: usize,
    /// The same as `arrives` if the trace does not have it.
    pub sent: SimTime,
    pub arrives: SimTime,
    pub label: Span,
}

impl Mark {
    /// Whether its sign alone will do where room is short.
    pub fn is_minor(&self) -> bool {
        self.sign == NEWS
    }

    /// Whether a candidate gives up.
    pub fn is_defeat(&self) -> bool {
        self.sign == REFUSAL && self.line == Some(LaneLine::IDLE)
    }

    fn or(self, shorter: impl Into<String>) -> Mark {
        Mark { label: self.label.or(shorter), ..self }
    }

    fn with_plural(self, plural: String) -> Mark {
        Mark { plural: Some(plural), ..self }
    }

    /// Lets the line go on in the ink of the label.
    fn lasting(self) -> Mark {
        Mark { line: Some(LaneLine::thin(self.label.ink)), ..self }
    }

    fn beginning(self, phase: Phase) -> Mark {
        Mark { begins: Some(phase), ..self }
    }
}

impl Scene<'_> {
    /// Adds the marks and the messages from the beginning of a failover until a time.
    pub(super) fn add_marks(&self, story: &mut Story, until: SimTime) {
        let record = self.timeline.record();
        let first = record.partition_point(|event| event.at < story.attempt.began);
        let events = record[first..].iter().take_while(|event| event.at <= until);
        let is_verdict = |event: &&Event| matches!(event.fact, Fact::FailQuorum { node, .. } if self.owner(node) == Some(story.attempt.victim));
        story.judge = events.clone().find(is_verdict).map(|event| event.host.index());
        for event in events {
            let host = event.host.index();
            let mut reader = EventReader { scene: self, lang: self.lang, story, event, host };
            let Some(mark) = reader.read() else { continue };
            // The arrival that decides something needs no mark beside the decision.
            story.marks.pop_if(|it| it.is_minor() && (it.host, it.at) == (mark.host, mark.at));
            story.marks.push(mark);
        }
    }
}

struct EventReader<'a, 's> {
    scene: &'a Scene<'s>,
    lang: Lang,
    story: &'a mut Story,
    event: &'a Event,
    host: usize,
}

impl<'a> EventReader<'a, '_> {
    fn read(&mut self) -> Option<Mark> {
        match &self.event.fact {
            Fact::Sentinel(news) => self.read_sentinel_event(news),
            Fact::SentinelThought(thought) => {
                self.add_opinions(thought);
                None
            }
            _ if self.story.replicas.contains(&self.host) => {
                self.read_fault().or_else(|| self.read_detection()).or_else(|| self.read_replica())
            }
            _ => self.read_fault().or_else(|| self.read_detection()).or_else(|| self.read_master()),
        }
    }

    fn victim(&self) -> usize {
        self.story.attempt.victim
    }

    fn is_victim(&self, node: NodeId) -> bool {
        self.scene.owner(node) == Some(self.victim())
    }

    fn is_voter(&self) -> bool {
        self.story.voters.contains(&self.host)
    }

    fn name(&self, host: usize) -> &'a str {
        self.scene.name(host)
    }

    /// Returns the colour of the shard, which is that of everything that leads to its new master.
    fn shard_ink(&self) -> Ink {
        self.scene.colour(self.victim())
    }

    fn mark(&self, sign: char, text: impl Into<String>, ink: Ink) -> Mark {
        Mark {
            at: self.event.at,
            host: self.host,
            sign,
            label: Phrase::new(text, ink),
            plural: None,
            line: None,
            begins: None,
            is_promotion: false,
        }
    }

    fn latest_mark(&self, host: usize, sign: char) -> Option<&Mark> {
        self.story.marks.iter().rfind(|mark| mark.host == host && mark.sign == sign)
    }

    /// Adds a message that arrives with this event, and that left with the sender's latest `sign`.
    fn add_message(&mut self, from: usize, sign: Option<char>, text: String, ink: Ink) {
        let arrives = self.event.at;
        let sent = sign.and_then(|sign| self.latest_mark(from, sign)).map_or(arrives, |it| it.at);
        let label = Span::new(text, ink);
        self.story.messages.push(Message { from, to: self.host, sent, arrives, label });
    }

    fn read_fault(&self) -> Option<Mark> {
        let has_lane = self.host == self.victim() || self.story.replicas.contains(&self.host);
        let fault = |word: Localized| Mark {
            line: Some(LaneLine::HARM),
            ..self.mark(FAULT, word.get(self.lang), Ink::Bad)
        };
        let repair = |word: Localized| self.mark('↺', word.get(self.lang), Ink::Text).lasting();
        let is_cut_off = || {
            let latest = self.story.marks.iter().rfind(|mark| mark.host == self.victim());
            latest.is_some_and(|mark| mark.sign == FAULT)
        };
        Some(match self.event.fact {
            Fact::LinkCut { from, to } if [from, to].map(Id::index).contains(&self.victim()) => {
                let mark = Mark { host: self.victim(), ..fault(localized("cut off", "被隔离")) };
                return (!is_cut_off()).then_some(mark);
            }
            Fact::LinkHealed { from, .. } if from.index() == self.victim() => {
                let mark =
                    Mark { host: self.victim(), ..repair(localized("healed", "网络恢复")) };
                let runs = self.scene.lanes.at(self.victim(), self.event.at).process.runs();
                return (runs && is_cut_off()).then_some(mark);
            }
            _ if !has_lane && !self.is_voter() => return None,
            Fact::Killed => fault(localized("killed", "被杀死")),
            Fact::Crashed => fault(localized("loses power", "断电")),
            Fact::Exited { .. } => fault(localized("stops", "退出")),
            Fact::Paused => fault(localized("paused", "被暂停")),
            Fact::Busy { .. } if self.host == self.victim() => fault(localized("busy", "繁忙")),
            Fact::Started { .. } => repair(localized("starts", "启动")),
            Fact::Resumed => repair(localized("resumes", "恢复运行")),
            _ => return None,
        })
    }

    /// Whether a suspicion or a verdict of this host counts, or is the first of all.
    fn matters_for(&self, phase: Phase) -> bool {
        self.is_voter() || !self.story.marks.iter().any(|mark| mark.begins == Some(phase))
    }

    fn read_detection(&mut self) -> Option<Mark> {
        let victim = self.name(self.victim());
        match self.event.fact {
            Fact::Pfail { node } if self.is_victim(node) && self.matters_for(Phase::Agreement) => {
                Some(self.suspicion("PFAIL"))
            }
            Fact::Reported { by, node } if self.is_victim(node) => {
                self.report(self.scene.owner(by)?)
            }
            Fact::FailQuorum { node, .. } if self.is_victim(node) => self.verdict(),
            Fact::FailMessage { from, node } if self.is_victim(node) => {
                let text = tr!(self.lang, "{victim} is FAIL", "{victim} 已 FAIL");
                self.add_message(self.scene.owner(from)?, Some(VERDICT), text, Ink::Bad);
                self.verdict()
            }
            Fact::PfailCleared { node } | Fact::FailCleared { node, .. } => {
                (self.is_victim(node) && self.is_voter()).then(|| self.trust())
            }
            _ => None,
        }
    }

    fn suspicion(&self, flag: &str) -> Mark {
        let victim = self.name(self.victim());
        let long = tr!(self.lang, "suspects {victim} ({flag})", "怀疑 {victim}（{flag}）");
        self.mark(SUSPICION, long, Ink::Warn)
            .or(tr!(self.lang, "suspects {victim}", "怀疑 {victim}"))
            .or(tr!(self.lang, "suspects", "怀疑"))
            .with_plural(tr!(self.lang, "suspect {victim}", "怀疑 {victim}"))
            .lasting()
            .beginning(Phase::Agreement)
    }

    fn trust(&self) -> Mark {
        let victim = self.name(self.victim());
        let text = tr!(self.lang, "hears from {victim}", "{victim} 有响应了");
        self.mark('↺', text, Ink::Faint).or(tr!(self.lang, "clears", "撤销")).lasting()
    }

    fn report(&mut self, reporter: usize) -> Option<Mark> {
        let counts = self.is_voter() || self.story.judge == Some(self.host);
        let is_decided = self.latest_mark(self.host, VERDICT).is_some();
        if !counts || is_decided || self.story.voters.len() > FEW_VOTERS {
            return None;
        }
        self.add_suspicion_of(reporter);
        let reporter = self.name(reporter);
        let text = tr!(self.lang, "report from {reporter}", "收到 {reporter} 的报告");
        Some(self.mark(NEWS, text, Ink::Warn))
    }

    fn add_suspicion_of(&mut self, reporter: usize) {
        let victim = self.name(self.victim());
        let text = tr!(self.lang, "{victim} seems down", "{victim} 疑似下线");
        self.add_message(reporter, None, text, Ink::Warn);
    }

    fn verdict(&self) -> Option<Mark> {
        let victim = self.name(self.victim());
        let text = tr!(self.lang, "marks {victim} FAIL", "判定 {victim} FAIL");
        let plural = tr!(self.lang, "mark {victim} FAIL", "判定 {victim} FAIL");
        let mark = self.mark(VERDICT, text, Ink::Bad).or("FAIL").with_plural(plural).lasting();
        self.matters_for(Phase::ElectionDelay).then(|| mark.beginning(Phase::ElectionDelay))
    }

    /// Reads the events of the victim and of the other masters.
    fn read_master(&mut self) -> Option<Mark> {
        let is_victim = self.host == self.victim();
        let candidate = |id| self.scene.owner(id).filter(|it| self.story.replicas.contains(it));
        match self.event.fact {
            Fact::VoteGranted { to, .. } => Some(self.vote_for(candidate(to)?)),
            Fact::VoteDenied { to, .. } => {
                let candidate = candidate(to)?;
                self.add_request_of(candidate);
                let name = self.name(candidate);
                let text = tr!(self.lang, "no vote for {name}", "不投给 {name}");
                Some(self.mark(REFUSAL, text, Ink::Warn).or(tr!(self.lang, "no", "拒绝")))
            }
            Fact::ManualRequested { .. } if is_victim => {
                let text = tr!(self.lang, "pauses writes", "暂停写入");
                Some(self.mark('‖', text, Ink::Warn).or(tr!(self.lang, "pauses", "暂停")).lasting())
            }
            Fact::Reconfigured { .. } | Fact::ReplicaofEnabled { .. } if is_victim => {
                let text = tr!(self.lang, "replica", "从节点");
                Some(self.mark('○', text, Ink::Text).lasting())
            }
            _ => None,
        }
    }

    fn add_request_of(&mut self, candidate: usize) {
        self.add_message(candidate, Some(REQUEST), tr!(self.lang, "vote?", "拉票"), Ink::Text);
    }

    fn vote_for(&mut self, candidate: usize) -> Mark {
        self.add_request_of(candidate);
        if !self.story.involves(self.host) && self.host != self.victim() {
            self.story.new_voters.push(self.host);
        }
        let name = self.name(candidate);
        self.mark(VOTE, tr!(self.lang, "votes for {name}", "投给 {name}"), self.shard_ink())
            .or(tr!(self.lang, "for {name}", "投 {name}"))
            .with_plural(tr!(self.lang, "vote for {name}", "投给 {name}"))
    }

    fn add_vote_of(&mut self, voter: usize) {
        self.add_message(voter, Some(VOTE), tr!(self.lang, "yes", "同意"), self.shard_ink());
    }

    fn request(&self) -> Mark {
        let (long, short) = match self.latest_mark(self.host, REQUEST) {
            Some(_) => (localized("asks again", "再次拉票"), localized("again", "再拉票")),
            None => (localized("asks for votes", "请求投票"), localized("asks", "拉票")),
        };
        self.mark(REQUEST, long.get(self.lang), Ink::Text)
            .or(short.get(self.lang))
            .with_plural(tr!(self.lang, "ask for votes", "请求投票"))
            .lasting()
            .beginning(Phase::Votes)
    }

    fn defeat(&self, why: Localized) -> Mark {
        let mark = self.mark(REFUSAL, why.get(self.lang), Ink::Warn);
        Mark { line: Some(LaneLine::IDLE), ..mark.or(tr!(self.lang, "fails", "失败")) }
    }

    fn command(&self, command: &str) -> Mark {
        self.mark('»', command, Ink::Text).or(tr!(self.lang, "command", "命令")).lasting()
    }

    fn read_replica(&mut self) -> Option<Mark> {
        let victim = self.name(self.victim());
        let news = |text: Localized| self.mark(NEWS, text.get(self.lang), Ink::Text);
        Some(match self.event.fact {
            Fact::ElectionScheduled { delay_ms: 1.., .. } => {
                let text = tr!(self.lang, "waits its turn", "等待时机");
                let plural = tr!(self.lang, "wait their turn", "等待时机");
                let mark = self.mark(WAIT, text, Ink::Text).or(tr!(self.lang, "waits", "等待"));
                mark.with_plural(plural).lasting()
            }
            Fact::ElectionStarted { .. } => self.request(),
            Fact::VoteReceived { from, votes, needed } if votes <= needed => {
                self.add_vote_of(self.scene.owner(from)?);
                let text = tr!(self.lang, "{votes} of {needed} votes", "{votes}/{needed} 票");
                self.mark(NEWS, text, self.shard_ink()).or(format!("{votes}/{needed}"))
            }
            Fact::CantFailover { why: CantFailover::Expired } => {
                self.defeat(localized("no majority", "票数不够"))
            }
            Fact::CantFailover { why: CantFailover::DataAge } => {
                self.defeat(localized("data too old", "数据太旧"))
            }
            Fact::ManualTimedOut => self.defeat(localized("times out", "超时")),
            Fact::ManualAccepted { forced: false } => self.command("FAILOVER"),
            Fact::ManualAccepted { forced: true } => self.command("FORCE"),
            Fact::TakingOver => self.command("TAKEOVER"),
            Fact::ManualOffset { .. } => {
                let text = tr!(self.lang, "my offset", "我的偏移量");
                self.add_message(self.victim(), Some('‖'), text, Ink::Text);
                self.mark(NEWS, tr!(self.lang, "gets the offset", "收到偏移量"), Ink::Text)
            }
            Fact::ManualReady => news(localized("has caught up", "已追平")),
            Fact::Promoted { .. } | Fact::MasterModeEnabled { .. } => {
                let long = tr!(self.lang, "replaces {victim}", "接替 {victim}");
                let mark = self.mark('●', long, self.shard_ink());
                Mark {
                    is_promotion: true, ..mark.or(tr!(self.lang, "master", "主节点")).lasting()
                }
            }
            _ => return None,
        })
    }

    fn node_at(&self, place: Place) -> Option<usize> {
        self.scene.world.last_host_at(Addr::from(place)).map(Id::index)
    }

    fn sentinel_with_id(&self, id: &str) -> Option<usize> {
        self.scene.host_named(&self.scene.timeline.names().called_by(id)?)
    }

    /// Adds the replies that have completed the first quorum.
    fn add_opinions(&mut self, thought: &SentinelThought) {
        let SentinelThought::Opinions { yes, .. } = thought else { return };
        if self.story.marks.iter().any(|mark| mark.sign == VERDICT && mark.at < self.event.at) {
            return;
        }
        for opinion in yes {
            if self.node_at(opinion.about) == Some(self.victim())
                && let Some(sentinel) = self.sentinel_with_id(&opinion.of)
            {
                self.add_suspicion_of(sentinel);
            }
        }
    }

    fn read_sentinel_event(&mut self, news: &SentinelEvent) -> Option<Mark> {
        if let Detail::Vote { leader, .. } = &news.detail {
            let candidate = self.sentinel_with_id(leader).filter(|&it| it != self.host)?;
            self.latest_mark(candidate, REQUEST)?;
            return Some(self.vote_for(candidate));
        }
        let about = news.about.as_ref()?;
        let subject = self.node_at(about.at)?;
        let is_about_victim = subject == self.victim();
        let is_about_replica = self.node_at(about.master) == Some(self.victim());
        let name = self.name(subject);
        Some(match news.event {
            Kind::Selected if is_about_replica => {
                let text = tr!(self.lang, "picks {name}", "选中 {name}");
                self.mark('→', text, self.shard_ink()).or(name)
            }
            Kind::Promoted if is_about_replica => {
                let text = tr!(self.lang, "announces {name}", "通告 {name}");
                self.mark(NEWS, text, self.shard_ink())
            }
            _ if !is_about_victim => return None,
            Kind::Sdown => self.suspicion("SDOWN").or("SDOWN"),
            Kind::SdownCleared => self.trust(),
            Kind::Odown => {
                let text = tr!(self.lang, "quorum: ODOWN", "够法定人数：ODOWN");
                self.mark(VERDICT, text, Ink::Bad).or("ODOWN").lasting().beginning(Phase::Votes)
            }
            Kind::TryFailover if self.is_commanded() => self.command("SENTINEL FAILOVER"),
            Kind::TryFailover => Mark { line: None, ..self.request() },
            Kind::Elected => self.leadership(),
            Kind::AbortNotElected => self.defeat(localized("no majority", "票数不够")),
            Kind::AbortNoGoodSlave => self.defeat(localized("no fit replica", "没有合适的从节点")),
            Kind::AbortSlaveTimeout => self.defeat(localized("times out", "超时")),
            _ => return None,
        })
    }

    fn is_commanded(&self) -> bool {
        let promotion = self.story.attempt.promotion;
        promotion
            .is_some_and(|it| it.milestones.is_manual && it.milestones.asked == Some(self.event.at))
    }

    fn leadership(&mut self) -> Mark {
        let asked = self.latest_mark(self.host, REQUEST).map(|mark| mark.at);
        let requests = self.story.messages.iter().filter(|it| it.from == self.host);
        let requests = requests.filter(|it| Some(it.sent) == asked && it.sent < it.arrives);
        for voter in Vec::from_iter(requests.map(|request| request.to)) {
            self.add_vote_of(voter);
        }
        let text = tr!(self.lang, "is elected leader", "当选领头哨兵");
        let mark = self.mark('★', text, self.shard_ink()).or(tr!(self.lang, "leader", "领头"));
        mark.beginning(Phase::Promotion)
    }
}
