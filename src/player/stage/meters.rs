//! The two hurdles of a failover: enough voters must agree that the master is down, and a majority
//! must vote for one candidate. Each meter counts what one node knows.

use std::cmp::Reverse;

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

/// How many voters it takes, and how many there are.
#[derive(Clone, Copy)]
struct VoterHurdle {
    needed: usize,
    voters: usize,
}

#[derive(Clone, Copy)]
struct VoterTally {
    hurdle: VoterHurdle,
    count: usize,
    is_met: bool,
}

impl VoterHurdle {
    fn tally(self, count: usize) -> VoterTally {
        VoterTally { hurdle: self, count, is_met: count >= self.needed }
    }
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
            self.election_meter(ELECTION, self.majority_of_masters(), Some(ballot))
        } else if self.suspicion(cue).is_some_and(|suspicion| suspicion.count > 0) {
            self.agreement_meter(cue)
        } else {
            return Vec::new();
        };
        vec![Figure::new(vec![latest], false)]
    }

    fn is_failover_open(&self) -> bool {
        self.failover().is_some_and(|failover| failover.winner.is_none())
    }

    fn meter(&self, label: Localized, tally: VoterTally, mut text: String) -> FigureRow {
        let VoterTally { hurdle: VoterHurdle { needed, voters }, count, is_met } = tally;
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
        hurdle: VoterHurdle,
        ballot: Option<LatestBallot<'_>>,
    ) -> FigureRow {
        let count = ballot.as_ref().map_or(0, |ballot| ballot.votes);
        let needed = hurdle.needed;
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
        self.meter(label, hurdle.tally(count), text)
    }

    fn sentinel_meters(&self, cue: &Cue) -> Option<Vec<Figure>> {
        let views = self.world.sentinel_views();
        let running = views.iter().filter(|view| self.is_responsive(view.host.index()));
        let groups: Vec<(usize, &GroupView)> =
            running.filter_map(|view| Some((view.host.index(), main_group(view)?))).collect();
        let (counter, group) = counting_sentinel(&groups, cue.eyes)?;
        let mut meters = Vec::new();
        if agreeing_sentinels(group) > 0 || cue.has(&Pointer::Quorum) {
            let row = self.quorum_meter(counter, group);
            meters.push(Figure::new(vec![row], cue.has(&Pointer::Quorum)));
        }
        let ballot = self.sentinel_ballot(&groups);
        if ballot.is_some() && self.is_failover_open() || cue.has(&Pointer::Majority) {
            let needed = majority(group.voters).max(group.quorum as usize);
            let hurdle = VoterHurdle { needed, voters: group.voters };
            let row = self.election_meter(localized("majority", "多数派"), hurdle, ballot);
            meters.push(Figure::new(vec![row], cue.has(&Pointer::Majority)));
        }
        Some(meters)
    }

    fn quorum_meter(&self, counter: usize, group: &GroupView) -> FigureRow {
        let count = agreeing_sentinels(group);
        let needed = group.quorum as usize;
        let counter = self.name(counter);
        let master = &group.master.name;
        let text = tr!(
            self.lang,
            "{counter} counts sentinels that find {master} down: {count} ({needed} needed)",
            "{counter} 数到 {count} 个认为 {master} 下线，需要 {needed} 个"
        );
        let tally = VoterHurdle { needed, voters: group.voters }.tally(count);
        self.meter(localized("quorum", "quorum 法定人数"), tally, text)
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

    fn majority_of_masters(&self) -> VoterHurdle {
        let voters = self.voting_nodes().len();
        VoterHurdle { needed: majority(voters), voters }
    }

    fn cluster_meters(&self, cue: &Cue) -> Vec<FigureRow> {
        let mut rows = Vec::new();
        if !self.failover().is_some_and(|failover| failover.is_manual) {
            rows.push(self.agreement_meter(cue));
        }
        rows.push(self.election_meter(ELECTION, self.majority_of_masters(), self.cluster_ballot()));
        rows
    }

    fn agreement_meter(&self, cue: &Cue) -> FigureRow {
        let hurdle = self.majority_of_masters();
        let label = localized("agreement", "达成共识");
        let needed = hurdle.needed;
        let Some(suspicion) = self.suspicion(cue) else {
            let text = tr!(
                self.lang,
                "nobody is suspected; {needed} masters must agree",
                "没有节点被怀疑；需要 {needed} 个主节点一致"
            );
            return self.meter(label, hurdle.tally(0), text);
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
        self.meter(label, VoterTally { hurdle, count, is_met }, text)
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

fn agreeing_sentinels(group: &GroupView) -> usize {
    // A sentinel remembers what the others said about the old master for a few seconds.
    if group.master.s_down { group.agreeing } else { 0 }
}

/// Returns the sentinel whose beliefs the stage shows, or else the first that knows most.
fn counting_sentinel<'g>(
    groups: &[(usize, &'g GroupView)],
    eyes: Option<usize>,
) -> Option<(usize, &'g GroupView)> {
    let observer = groups.iter().find(|(sentinel, _)| eyes == Some(*sentinel));
    let best_informed =
        groups.iter().min_by_key(|(_, group)| Reverse((agreeing_sentinels(group), group.voters)));
    observer.or(best_informed).copied()
}
