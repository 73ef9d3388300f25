//! The two hurdles of a failover: enough voters must agree that the master is down, and a majority
//! must vote for one candidate. Each meter counts what one node knows.

use super::sentinels::main_group;
use super::{Cue, Figure, FigureRow, Gauge, Scene, Span, suspicion::Suspicion};
use crate::base::{Id, Localized, localized, tr};
use crate::player::panels::Ink;
use crate::redis::rules::majority;
use crate::scenario::lesson::pointer::Pointer;
use crate::trace::Fact;
use crate::world::probe::sentinels::GroupView;
use crate::world::probe::view::Opinion;

const ELECTION: Localized = localized("election", "选举");

/// How many of the voters there are for something, and how many it takes.
#[derive(Clone, Copy)]
struct VoterTally {
    count: usize,
    needed: usize,
    voters: usize,
}

/// The latest request for votes.
struct LatestBallot<'a> {
    candidate: &'a str,
    epoch: u64,
    /// The votes that the candidate knows of.
    votes: usize,
}

/// How close the counting node is to declaring a master failed.
#[derive(Clone, Copy)]
enum Agreement {
    Counting,
    /// It has enough reports, but does not suspect the master itself.
    Unconvinced,
    /// It has enough reports, but has not counted them yet.
    Uncounted,
    Declared,
    /// Another node has declared the failure.
    Told,
}

impl Scene<'_> {
    /// Returns the meters that the cue points at. Otherwise, it is those at which somebody has
    /// begun to count, and in a cluster only the latest.
    pub(super) fn meters(&self, cue: &Cue) -> Vec<Figure> {
        if !self.is_cluster() {
            return self.sentinel_meters(cue).unwrap_or_default();
        }
        if cue.has(&Pointer::Majority) {
            return vec![Figure::new(self.cluster_meters(cue), true)];
        }
        if !self.is_failover_open() {
            return Vec::new();
        }
        let latest = if let Some(ballot) = self.cluster_ballot() {
            self.election_meter(ELECTION, self.empty_tally(), Some(ballot))
        } else if self.suspicion(cue).is_some_and(|suspicion| suspicion.count > 0) {
            self.agreement_meter(self.empty_tally(), cue)
        } else {
            return Vec::new();
        };
        vec![Figure::new(vec![latest], false)]
    }

    fn is_failover_open(&self) -> bool {
        self.failover().is_some_and(|failover| failover.winner.is_none())
    }

    fn meter(
        &self,
        label: Localized,
        tally: VoterTally,
        mut text: String,
        is_met: bool,
    ) -> FigureRow {
        let VoterTally { count, needed, voters } = tally;
        let ink = match count {
            _ if is_met => Ink::Good,
            0 => Ink::Faint,
            _ => Ink::Warn,
        };
        if is_met {
            text.push_str(" ✓");
        }
        let gauge = Some(Gauge::Meter { count, needed, voters, ink });
        FigureRow {
            label: label.get(self.lang).to_string(),
            gauge,
            text: vec![Span::new(text, ink)],
        }
    }

    fn election_meter(
        &self,
        label: Localized,
        all: VoterTally,
        ballot: Option<LatestBallot<'_>>,
    ) -> FigureRow {
        let count = ballot.as_ref().map_or(0, |ballot| ballot.votes);
        let needed = all.needed;
        let text = match ballot {
            Some(LatestBallot { candidate, epoch, .. }) => tr!(
                self.lang,
                "votes for {candidate} in epoch {epoch}: {count} ({needed} needed)",
                "{candidate} 在纪元 {epoch} 得 {count} 票，需要 {needed} 票"
            ),
            None => tr!(
                self.lang,
                "no election; votes needed: {needed}",
                "没有选举；当选需要 {needed} 票"
            ),
        };
        self.meter(label, VoterTally { count, ..all }, text, count >= needed)
    }

    fn sentinel_meters(&self, cue: &Cue) -> Option<Vec<Figure>> {
        let views = self.world.sentinel_views();
        let running = views.iter().filter(|view| self.is_responsive(view.host.index()));
        let groups: Vec<(usize, &GroupView)> =
            running.filter_map(|view| Some((view.host.index(), main_group(view)?))).collect();
        // A sentinel remembers what the others said about the old master for a few seconds.
        let agreeing = |group: &GroupView| if group.master.s_down { group.agreeing } else { 0 };
        let &(counter, group) = groups.iter().rev().max_by_key(|(sentinel, group)| {
            (cue.eyes == Some(*sentinel), agreeing(group), group.voters)
        })?;
        let count = agreeing(group);
        let needed = group.quorum as usize;
        let quorum = VoterTally { count, needed, voters: group.voters };
        let counter = self.name(counter);
        let master = &group.master.name;
        let text = tr!(
            self.lang,
            "{counter} counts sentinels that find {master} down: {count} ({needed} needed)",
            "{counter} 数到 {count} 个认为 {master} 下线，需要 {needed} 个"
        );
        let label = localized("quorum", "quorum 法定人数");
        let agreement = self.meter(label, quorum, text, count >= needed);
        let electorate = VoterTally { needed: majority(group.voters).max(needed), ..quorum };
        let ballot = self.sentinel_ballot(&groups);
        let is_electing = ballot.is_some() && self.is_failover_open();
        let election = self.election_meter(localized("majority", "多数派"), electorate, ballot);
        let mut meters = Vec::new();
        if count > 0 || cue.has(&Pointer::Quorum) {
            meters.push(Figure::new(vec![agreement], cue.has(&Pointer::Quorum)));
        }
        if is_electing || cue.has(&Pointer::Majority) {
            meters.push(Figure::new(vec![election], cue.has(&Pointer::Majority)));
        }
        Some(meters)
    }

    /// Returns the sentinel with the most votes in the latest epoch.
    fn sentinel_ballot<'g>(&self, groups: &[(usize, &'g GroupView)]) -> Option<LatestBallot<'g>> {
        let epoch = groups.iter().map(|(_, group)| group.leader_epoch).max()?;
        let voters = groups.iter().filter(|(_, group)| group.leader_epoch == epoch);
        let candidates = voters.filter_map(|(_, group)| group.leader.as_deref());
        candidates
            .map(|candidate| {
                let votes = self.known_votes(groups, candidate, epoch);
                LatestBallot { candidate, epoch, votes }
            })
            .max_by_key(|ballot| ballot.votes)
    }

    /// Counts the votes for a sentinel. While it is at work, only those that have reached it count.
    fn known_votes(&self, groups: &[(usize, &GroupView)], candidate: &str, epoch: u64) -> usize {
        let mut voters = Vec::new();
        for (sentinel, group) in groups {
            if group.leader_epoch == epoch && group.leader.as_deref() == Some(candidate) {
                voters.push(self.name(*sentinel));
            }
        }
        if let Some((_, own)) = groups.iter().find(|(node, _)| self.name(*node) == candidate)
            && own.in_failover
        {
            voters.retain(|&voter| {
                let mut peers = own.sentinels.iter().filter(|peer| peer.name == voter);
                voter == candidate || peers.any(|peer| peer.voted_for.as_deref() == Some(candidate))
            });
        }
        voters.len()
    }

    /// Returns the tally of a cluster's masters before any is counted.
    fn empty_tally(&self) -> VoterTally {
        let voters = self.voting_nodes().len();
        VoterTally { count: 0, needed: majority(voters), voters }
    }

    fn cluster_meters(&self, cue: &Cue) -> Vec<FigureRow> {
        let all = self.empty_tally();
        let mut rows = Vec::new();
        if !self.failover().is_some_and(|failover| failover.is_manual) {
            rows.push(self.agreement_meter(all, cue));
        }
        rows.push(self.election_meter(ELECTION, all, self.cluster_ballot()));
        rows
    }

    fn agreement_meter(&self, all: VoterTally, cue: &Cue) -> FigureRow {
        let label = localized("agreement", "达成共识");
        let needed = all.needed;
        let Some(suspicion) = self.suspicion(cue) else {
            let text = tr!(
                self.lang,
                "nobody is suspected; {needed} masters must agree",
                "没有节点被怀疑；需要 {needed} 个主节点一致"
            );
            return self.meter(label, all, text, false);
        };
        let agreement = self.agreement(&suspicion, needed);
        let node = self.name(suspicion.counter);
        let master = self.name(suspicion.suspect);
        let count = suspicion.count;
        let text = match agreement {
            Agreement::Told => tr!(
                self.lang,
                "{node} has been told that {master} is FAIL",
                "{node} 已被告知 {master} 是 FAIL"
            ),
            Agreement::Counting | Agreement::Declared => tr!(
                self.lang,
                "{node} counts masters that suspect {master}: {count} ({needed} needed)",
                "{node} 数到 {count} 个主节点怀疑 {master}，需要 {needed} 个"
            ),
            Agreement::Uncounted => tr!(
                self.lang,
                "{node} has enough against {master}, but counts at the next gossip",
                "{node} 关于 {master} 的报告够了，下一条 gossip 到了才统计"
            ),
            Agreement::Unconvinced => tr!(
                self.lang,
                "{node} has enough reports, but does not suspect {master} itself",
                "{node} 收到的报告够了，但它自己还没怀疑 {master}"
            ),
        };
        let is_met = matches!(agreement, Agreement::Declared | Agreement::Told);
        self.meter(label, VoterTally { count, ..all }, text, is_met)
    }

    fn agreement(&self, suspicion: &Suspicion, needed: usize) -> Agreement {
        if suspicion.declared.is_some() {
            return Agreement::Declared;
        }
        match self.opinion(suspicion.counter, suspicion.suspect) {
            Opinion::Failed => Agreement::Told,
            _ if suspicion.count < needed => Agreement::Counting,
            Opinion::Suspected => Agreement::Uncounted,
            _ => Agreement::Unconvinced,
        }
    }

    fn cluster_ballot(&self) -> Option<LatestBallot<'_>> {
        let failover = self.failover()?;
        let request = self.latest_request_about(failover.victim);
        let (candidate, asked) = request.filter(|(_, asked)| *asked >= failover.began)?;
        let mut ballot = LatestBallot { candidate: self.name(candidate), epoch: 0, votes: 0 };
        for event in self.events_since(asked).iter().filter(|event| event.host.index() == candidate)
        {
            match event.fact {
                Fact::ElectionStarted { epoch, .. } => ballot.epoch = epoch,
                Fact::VoteReceived { votes, .. } => ballot.votes = votes as usize,
                Fact::ElectionWon { .. } => break,
                _ => {}
            }
        }
        Some(ballot)
    }
}
