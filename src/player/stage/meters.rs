//! The two hurdles of a failover: enough voters must agree that the master is down, and a majority
//! must vote for one candidate. Each meter counts what one node knows.

use super::actors::main_group;
use super::{Cue, Figure, FigureRow, Gauge, Scene, Span, suspicion::Suspicion};
use crate::base::{Id, Localized, localized, tr};
use crate::player::panels::Ink;
use crate::scenario::lesson::pointer::Pointer;
use crate::trace::Fact;
use crate::world::probe::sentinels::GroupView;
use crate::world::probe::view::Opinion;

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

impl Scene<'_> {
    /// Returns the meters that the cue points at. Otherwise, it is those at which somebody has
    /// begun to count, and in a cluster only the latest.
    pub(super) fn meters(&self, cue: &Cue) -> Vec<Figure> {
        if !self.is_cluster() {
            return self.sentinel_meters(cue).unwrap_or_default();
        }
        let lit = cue.has(&Pointer::Majority);
        if !lit && !self.is_failover_open() {
            return Vec::new();
        }
        let mut rows = self.cluster_meters(cue);
        if lit {
            return vec![Figure::new(rows, true)];
        }
        if self.cluster_ballot().is_none() {
            if self.suspicion(cue).is_none_or(|suspicion| suspicion.count == 0) {
                return Vec::new();
            }
            rows.pop();
        }
        Vec::from_iter(rows.pop().map(|row| Figure::new(vec![row], false)))
    }

    fn is_failover_open(&self) -> bool {
        self.failover.as_ref().is_some_and(|failover| failover.winner.is_none())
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
        let majority = VoterTally { needed: (group.voters / 2 + 1).max(needed), ..quorum };
        let ballot = self.sentinel_ballot(&groups);
        let is_electing = ballot.is_some() && self.is_failover_open();
        let election = self.election_meter(localized("majority", "多数派"), majority, ballot);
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
        let mut votes: Vec<(&str, &str)> = Vec::new();
        for (voter, group) in groups.iter().filter(|(_, group)| group.leader_epoch == epoch) {
            votes.extend(group.leader.as_deref().map(|leader| (self.name(*voter), leader)));
        }
        // A candidate that is at work counts only the votes that have reached it.
        let has_arrived = |voter: &str, leader: &str| {
            let own = groups.iter().find(|(sentinel, _)| self.name(*sentinel) == leader);
            let Some((_, own)) = own.filter(|(_, own)| own.in_failover) else { return true };
            let mut peers = own.sentinels.iter().filter(|peer| peer.name == voter);
            voter == leader || peers.any(|peer| peer.voted_for.as_deref() == Some(leader))
        };
        let count = |name: &str| {
            votes
                .iter()
                .filter(|(voter, leader)| *leader == name && has_arrived(voter, name))
                .count()
        };
        let candidate = votes.iter().map(|(_, leader)| *leader).max_by_key(|name| count(name))?;
        Some(LatestBallot { candidate, epoch, votes: count(candidate) })
    }

    fn cluster_meters(&self, cue: &Cue) -> Vec<FigureRow> {
        let voters = self.voting_nodes().len();
        let all = VoterTally { count: 0, needed: voters / 2 + 1, voters };
        let mut rows = Vec::new();
        if !self.failover.as_ref().is_some_and(|failover| failover.is_manual) {
            rows.push(self.agreement_meter(all, cue));
        }
        rows.push(self.election_meter(localized("election", "选举"), all, self.cluster_ballot()));
        rows
    }

    fn agreement_meter(&self, all: VoterTally, cue: &Cue) -> FigureRow {
        let label = localized("agreement", "达成共识");
        let needed = all.needed;
        let Some(Suspicion { suspect, counter, count, declared, .. }) = self.suspicion(cue) else {
            let text = tr!(
                self.lang,
                "nobody is suspected; {needed} masters must agree",
                "没有节点被怀疑；需要 {needed} 个主节点一致"
            );
            return self.meter(label, all, text, false);
        };
        let is_told = declared.is_none() && self.opinion(counter, suspect) == Opinion::Failed;
        let node = self.name(counter);
        let master = self.name(suspect);
        let text = if is_told {
            tr!(
                self.lang,
                "{node} has been told that {master} is FAIL",
                "{node} 已被告知 {master} 是 FAIL"
            )
        } else if declared.is_some() || count < needed {
            tr!(
                self.lang,
                "{node} counts masters that suspect {master}: {count} ({needed} needed)",
                "{node} 数到 {count} 个主节点怀疑 {master}，需要 {needed} 个"
            )
        } else if self.suspects(counter, suspect) {
            tr!(
                self.lang,
                "{node} has enough against {master}, but counts at the next gossip",
                "{node} 关于 {master} 的报告够了，下一条 gossip 到了才统计"
            )
        } else {
            tr!(
                self.lang,
                "{node} has enough reports, but does not suspect {master} itself",
                "{node} 收到的报告够了，但它自己还没怀疑 {master}"
            )
        };
        self.meter(label, VoterTally { count, ..all }, text, is_told || declared.is_some())
    }

    fn cluster_ballot(&self) -> Option<LatestBallot<'_>> {
        let failover = self.failover.as_ref()?;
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
