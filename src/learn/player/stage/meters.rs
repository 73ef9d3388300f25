//! The two hurdles of a failover: enough voters must agree that the master is down, and a majority
//! must vote for one candidate. Each meter counts what one node knows.

use std::cmp::Reverse;

use super::failover::VoteRequest;
use super::sentinels::main_group;
use super::{Cue, Figure, FigureRow, Gauge, Scene, Span, suspicion::Suspicion};
use crate::base::{Id, Localized, localized, tr};
use crate::learn::player::panels::Ink;
use crate::redis::rules::majority;
use crate::scenario::lesson::pointer::Pointer;
use crate::trace::Fact;
use crate::world::probe::sentinels::{GroupView, SentinelView};
use crate::world::probe::view::Opinion;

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

/// A running sentinel, with what it knows about its master.
#[derive(Clone, Copy)]
struct Watch<'a> {
    sentinel: usize,
    group: &'a GroupView,
}

impl<'a> Watch<'a> {
    fn of(view: &'a SentinelView) -> Option<Watch<'a>> {
        Some(Watch { sentinel: view.host.index(), group: main_group(view)? })
    }

    /// Returns the sentinel that it has voted for in this epoch.
    fn vote_in(self, epoch: u64) -> Option<&'a str> {
        if self.group.leader_epoch == epoch { self.group.leader.as_deref() } else { None }
    }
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
    /// Returns the meters that the cue points at, and those at which somebody has begun to count.
    pub(super) fn meters(&self, cue: &Cue) -> Option<Figure> {
        let rows = if self.is_cluster() {
            vec![self.cluster_meter(cue)]
        } else {
            self.sentinel_meters(cue)?
        };
        (!rows.is_empty()).then(|| Figure::new(rows))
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

    fn sentinel_meters(&self, cue: &Cue) -> Option<Vec<FigureRow>> {
        let views = self.world.sentinel_views();
        let running = views.iter().filter(|view| self.is_responsive(view.host.index()));
        let watches = Vec::from_iter(running.filter_map(Watch::of));
        let Watch { sentinel: counter, group } = counting_sentinel(&watches, cue.eyes)?;
        let mut meters = Vec::new();
        if agreeing_sentinels(group) > 0 || cue.has(&Pointer::Quorum) {
            meters.push(self.quorum_meter(counter, group));
        }
        let ballot = self.sentinel_ballot(&watches);
        if ballot.is_some() && self.is_failover_open() || cue.has(&Pointer::Majority) {
            let needed = majority(group.voters).max(group.quorum as usize);
            let hurdle = VoterHurdle { needed, voters: group.voters };
            meters.push(self.election_meter(localized("majority", "多数派"), hurdle, ballot));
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
            "{counter} 得知 {count} 个哨兵认为 {master} 已下线（需要 {needed} 个）"
        );
        let tally = VoterHurdle { needed, voters: group.voters }.tally(count);
        self.meter(localized("quorum", "法定人数"), tally, text)
    }

    /// Returns the sentinel with the most votes in the latest epoch.
    fn sentinel_ballot<'w>(&self, watches: &[Watch<'w>]) -> Option<LatestBallot<'w>> {
        let epoch = watches.iter().map(|watch| watch.group.leader_epoch).max()?;
        let mut ballots = Vec::new();
        for candidate in watches.iter().filter_map(|watch| watch.vote_in(epoch)) {
            let votes = self.known_votes(watches, candidate, epoch);
            ballots.push(LatestBallot { candidate, epoch, votes });
        }
        ballots.into_iter().max_by_key(|ballot| ballot.votes)
    }

    /// Counts the votes for a sentinel. While it is at work, only those that have reached it count.
    fn known_votes(&self, watches: &[Watch<'_>], candidate: &str, epoch: u64) -> usize {
        let supporters = watches.iter().filter(|watch| watch.vote_in(epoch) == Some(candidate));
        let mut voters = Vec::from_iter(supporters.map(|watch| self.name(watch.sentinel)));
        if let Some(own) = watches.iter().find(|watch| self.name(watch.sentinel) == candidate)
            && own.group.in_failover
        {
            voters.retain(|&voter| {
                let mut peers = own.group.sentinels.iter().filter(|peer| peer.name == voter);
                voter == candidate || peers.any(|peer| peer.voted_for.as_deref() == Some(candidate))
            });
        }
        voters.len()
    }

    fn majority_of_masters(&self) -> VoterHurdle {
        let voters = self.voting_nodes().len();
        VoterHurdle { needed: majority(voters), voters }
    }

    /// Returns the meter of the election or, until that begins, of the agreement.
    fn cluster_meter(&self, cue: &Cue) -> FigureRow {
        let ballot = self.cluster_ballot();
        if ballot.is_none() && !self.failover().is_some_and(|failover| failover.is_manual) {
            return self.agreement_meter(cue);
        }
        self.election_meter(localized("election", "选举"), self.majority_of_masters(), ballot)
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
                "{node} 收到通知：{master} 已下线（FAIL）"
            ),
            Agreement::Counting | Agreement::Declared => tr!(
                self.lang,
                "{node} counts masters that suspect {master}: {count} ({needed} needed)",
                "{node} 得知 {count} 个主节点怀疑 {master}（需要 {needed} 个）"
            ),
            Agreement::Uncounted => tr!(
                self.lang,
                "{node} has enough against {master}, but counts at the next gossip",
                "{node} 已收齐 {master} 的下线报告，等下一条 gossip 再判定"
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
        let VoteRequest { candidate, at } = request.filter(|it| it.at >= failover.began)?;
        let mut ballot = LatestBallot { candidate: self.name(candidate), epoch: 0, votes: 0 };
        for event in self.events_since(at).iter().filter(|it| it.host.index() == candidate) {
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
fn counting_sentinel<'w>(watches: &[Watch<'w>], eyes: Option<usize>) -> Option<Watch<'w>> {
    let observer = watches.iter().find(|watch| eyes == Some(watch.sentinel));
    let knowledge = |watch: &Watch<'_>| (agreeing_sentinels(watch.group), watch.group.voters);
    let best_informed = watches.iter().min_by_key(|watch| Reverse(knowledge(watch)));
    observer.or(best_informed).copied()
}
