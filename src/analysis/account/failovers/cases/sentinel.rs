//! Assigns the events of sentinels to their failovers.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::Cases;
use crate::account::failovers::story::TraceStory;
use crate::account::failovers::{EventKind, Server};
use engine::base::SimTime;
use engine::trace::sentinel::{Detail, Kind, Place, SentinelEvent, SentinelNote, Subject, Watched};
use engine::trace::thought::{Opinion, SentinelThought};
use engine::trace::{Event, Fact, FactId, FailoverKind, HostId};

/// A sentinel's `+try-failover`.
#[derive(Clone, Debug)]
pub(in crate::account::failovers) struct AttemptStart {
    pub id: FactId,
    pub at: SimTime,
    pub by: HostId,
    pub group: Arc<str>,
    pub master: Place,
    pub epoch: u64,
    /// Whether SENTINEL FAILOVER began it.
    pub is_manual: bool,
}

#[derive(Clone, Debug, Default)]
pub(in crate::account::failovers) struct SentinelSorter {
    epochs: BTreeMap<HostId, u64>,
    /// When each sentinel last got SENTINEL FAILOVER.
    commands: BTreeMap<HostId, SimTime>,
    /// The case of each sentinel's latest attempt in each group.
    candidates: BTreeMap<(HostId, Arc<str>), usize>,
}

impl SentinelSorter {
    pub fn read(&mut self, cases: &mut Cases, story: TraceStory<'_>, id: FactId, e: &Event) {
        let mut sorting = Sorting { sorter: self, cases, story, id, e };
        match &e.fact {
            Fact::Sentinel(logged) => sorting.read_event(logged),
            Fact::SentinelNote(SentinelNote::Manual { .. }) => {
                self.commands.insert(e.host, e.at);
            }
            Fact::SentinelThought(thought)
                if let SentinelThought::Opinions { yes, .. } = &**thought =>
            {
                for opinion in yes {
                    sorting.add_report(opinion);
                }
            }
            _ => {}
        }
    }
}

/// The work on one event.
struct Sorting<'a> {
    sorter: &'a mut SentinelSorter,
    cases: &'a mut Cases,
    story: TraceStory<'a>,
    id: FactId,
    e: &'a Event,
}

impl Sorting<'_> {
    fn add(&mut self, index: usize, kind: EventKind) {
        self.cases.add(index, self.story, self.id, self.e, kind);
    }

    fn read_event(&mut self, logged: &SentinelEvent) {
        if let Detail::Epoch(epoch) = logged.detail {
            self.sorter.epochs.insert(self.e.host, epoch);
        }
        let Some(about) = &logged.about else { return };
        if about.kind == Watched::Master {
            self.read_opinion(logged, self.story.server_at(about.at));
        }
        self.read_attempt(logged, about);
    }

    fn read_opinion(&mut self, logged: &SentinelEvent, master: Server) {
        let latest = self.cases.latest.get(&master).copied();
        match (logged.event, &logged.detail, latest) {
            (Kind::Sdown, ..) => {
                let index = self.case_of(master);
                self.add(index, EventKind::Suspects);
            }
            (Kind::Odown, &Detail::Agree { count, quorum }, _) => {
                let index = self.case_of(master);
                let needed = quorum as u32;
                self.add(index, EventKind::Condemns { reports: Some(count), needed });
            }
            (Kind::OdownCleared, _, Some(index)) => self.add(index, EventKind::RetractsVerdict),
            (Kind::SdownCleared | Kind::Reset | Kind::MonitorRemoved, _, Some(index)) => {
                self.add(index, EventKind::ClearsSuspicion);
            }
            (Kind::Monitor, ..)
                if master.host().is_some_and(|host| self.story.is_running(host, self.e.at)) =>
            {
                self.cases.note_return(master);
            }
            _ => {}
        }
    }

    fn case_of(&mut self, master: Server) -> usize {
        self.cases.replacement_of(master).unwrap_or_else(|| self.cases.open(master, None))
    }

    fn add_report(&mut self, opinion: &Opinion) {
        if let Some(from) = self.story.sentinel_with_id(&opinion.of)
            && let Some(&index) = self.cases.latest.get(&self.story.server_at(opinion.about))
        {
            self.add(index, EventKind::GetsReport { from });
        }
    }

    fn attempt_of(&self, sentinel: HostId, about: &Subject) -> Option<usize> {
        self.sorter.candidates.get(&(sentinel, Arc::clone(&about.group))).copied()
    }

    fn read_attempt(&mut self, logged: &SentinelEvent, about: &Subject) {
        if logged.event == Kind::TryFailover {
            return self.begin_attempt(about);
        }
        if let Detail::Vote { leader, epoch } = &logged.detail
            && let Some(candidate) = self.story.sentinel_with_id(leader)
            && let Some(index) = self.attempt_of(candidate, about)
        {
            return self.add(index, EventKind::Votes { candidate, epoch: *epoch });
        }
        let Some(index) = self.attempt_of(self.e.host, about) else { return };
        match logged.event {
            Kind::Elected => self.add(index, EventKind::IsElected),
            Kind::Selected => self.add(index, EventKind::Selects(self.story.server_at(about.at))),
            Kind::Promoted => self.promote(index, about),
            Kind::AbortNotElected => self.give_up(index, EventKind::LosesElection),
            Kind::AbortNoGoodSlave => self.give_up(index, EventKind::FindsNoReplica),
            Kind::AbortSlaveTimeout | Kind::AbortMasterTimeout => {
                self.give_up(index, EventKind::PromotionTimesOut);
            }
            Kind::ConfigUpdate | Kind::Switch | Kind::Reset | Kind::MonitorRemoved => {
                self.cases.all[index].stop_work(self.story, self.e.host, self.e.at);
            }
            _ => {}
        }
    }

    fn give_up(&mut self, index: usize, kind: EventKind) {
        self.add(index, kind);
        self.cases.all[index].stop_work(self.story, self.e.host, self.e.at);
    }

    fn begin_attempt(&mut self, about: &Subject) {
        let Event { host: by, at, .. } = *self.e;
        let Some(&epoch) = self.sorter.epochs.get(&by) else { return };
        let is_manual = self.sorter.commands.get(&by) == Some(&at);
        let master = self.story.server_at(about.at);
        let index = if is_manual { self.cases.open(master, None) } else { self.case_of(master) };
        let group = Arc::clone(&about.group);
        let start = AttemptStart { id: self.id, at, by, group, master: about.at, epoch, is_manual };
        self.assign(start, index);
        if is_manual {
            self.add(index, EventKind::Commanded(FailoverKind::Manual));
        } else {
            self.add(index, EventKind::AsksForVotes { epoch });
        }
    }

    fn assign(&mut self, start: AttemptStart, index: usize) {
        self.sorter.candidates.insert((start.by, Arc::clone(&start.group)), index);
        let case = &mut self.cases.all[index];
        case.at_work.insert(start.by);
        case.attempts.insert(case.attempts.partition_point(|it| it.id < start.id), start);
    }

    fn promote(&mut self, mut index: usize, replica: &Subject) {
        let leader = self.e.host;
        let case = &mut self.cases.all[index];
        // A second leader has replaced the same master, which makes two failovers.
        if !case.is_open()
            && let Some(last) = case.attempts.iter().rposition(|start| start.by == leader)
        {
            let start = case.attempts.remove(last);
            case.at_work.remove(&leader);
            case.settled = None;
            let victim = case.victim;
            index = self.cases.open(victim, None);
            self.assign(start, index);
        }
        let winner = self.story.server_at(replica.at);
        self.cases.promote(index, self.story, self.id, self.e, winner);
    }
}
