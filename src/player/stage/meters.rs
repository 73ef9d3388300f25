//! The two hurdles of a failover: enough voters must agree that the master is down, and a majority
//! must vote for one candidate.

use super::actors::main_group;
use super::{Cue, Figure, FigureRow, Gauge, Scene};
use crate::base::{Id, Localized, localized};
use crate::player::panels::Ink;
use crate::scenario::lesson::pointer::Pointer;
use crate::trace::Fact;
use crate::world::probe::sentinels::GroupView;
use crate::world::probe::view::Opinion;

/// How many of the voters there are for something, and how many it takes.
#[derive(Clone, Copy)]
struct Tally {
    count: usize,
    needed: usize,
    voters: usize,
}

const NO_CANDIDATE: Localized =
    localized("no election; votes needed: {1}", "没有选举；当选需要 {1} 票");
const VOTES: Localized = localized("votes for {2}: {0} ({1} needed)", "{2} 得 {0} 票，需要 {1} 票");

impl Scene<'_> {
    /// Returns the meters of Sentinel, or those of a cluster while they matter.
    pub(super) fn meters(&self, cue: &Cue) -> Vec<Figure> {
        if !self.is_cluster() {
            let mut meters = self.sentinel_meters(cue).unwrap_or_default();
            // An empty meter would answer a lesson's question about how many votes are needed.
            let is_idle = |figure: &Figure| {
                matches!(figure.rows[0].gauge, Some(Gauge::Meter { count: 0, .. }))
            };
            meters.retain(|figure| figure.lit || cue.pointers.is_empty() || !is_idle(figure));
            return meters;
        }
        let lit = cue.has(&Pointer::Majority);
        let is_open = self.failover.as_ref().is_some_and(|failover| failover.winner.is_none());
        if lit || is_open { vec![Figure { rows: self.cluster_meters(), lit }] } else { Vec::new() }
    }

    /// Returns a meter. In `text`, `{0}` is the count, `{1}` what is needed, and `{2}` the name.
    fn meter(&self, label: Localized, tally: Tally, text: Localized, name: &str) -> FigureRow {
        let Tally { count, needed, voters } = tally;
        let ink = match count {
            0 => Ink::Faint,
            _ if count < needed => Ink::Warn,
            _ => Ink::Good,
        };
        let mut text = self.span(text, &[&count, &needed, &name], ink);
        if count >= needed {
            text.text.push_str(" ✓");
        }
        let gauge = Some(Gauge::Meter { count, needed, voters, ink });
        FigureRow { label: self.localize(label, &[]), gauge, text: vec![text] }
    }

    fn sentinel_meters(&self, cue: &Cue) -> Option<Vec<Figure>> {
        let views = self.world.sentinel_views();
        let running = views.iter().filter(|view| self.is_responsive(view.host.index()));
        let groups: Vec<&GroupView> = running.filter_map(main_group).collect();
        // A sentinel remembers what the others said about the old master for a few seconds.
        let agreeing = |group: &GroupView| if group.master.s_down { group.agreeing } else { 0 };
        let furthest = groups.iter().max_by_key(|group| (agreeing(group), group.voters))?;
        let voters = furthest.voters;
        let quorum = furthest.quorum as usize;
        let agreeing = Tally { count: agreeing(furthest), needed: quorum, voters };
        let text = localized(
            "sentinels that find {2} down: {0} ({1} needed)",
            "{0} 个认为 {2} 下线，需要 {1} 个",
        );
        let agreement = self.meter(
            localized("quorum", "quorum 法定人数"),
            agreeing,
            text,
            &furthest.master.name,
        );

        let epoch = groups.iter().map(|group| group.leader_epoch).max()?;
        let latest = groups.iter().filter(|group| group.leader_epoch == epoch);
        let ballots: Vec<&str> = latest.filter_map(|group| group.leader.as_deref()).collect();
        let votes_for = |name: &str| ballots.iter().filter(|ballot| **ballot == name).count();
        let leader = ballots.iter().copied().max_by_key(|name| votes_for(name));
        let needed = (voters / 2 + 1).max(quorum);
        let votes = Tally { count: leader.map_or(0, votes_for), needed, voters };
        let text = if leader.is_some() { VOTES } else { NO_CANDIDATE };
        let election =
            self.meter(localized("majority", "多数派"), votes, text, leader.unwrap_or_default());
        Some(vec![
            Figure { rows: vec![agreement], lit: cue.has(&Pointer::Quorum) },
            Figure { rows: vec![election], lit: cue.has(&Pointer::Majority) },
        ])
    }

    fn cluster_meters(&self) -> Vec<FigureRow> {
        let electorate = self.voting_nodes();
        let voters = electorate.len();
        let needed = voters / 2 + 1;
        let winner = self.failover.as_ref().and_then(|failover| failover.winner);
        let doubters = |node: usize| {
            let doubts = |voter: &&usize| {
                self.is_responsive(**voter)
                    && Some(**voter) != winner
                    && matches!(self.opinion(**voter, node), Opinion::Suspected | Opinion::Failed)
            };
            electorate.iter().filter(doubts).count()
        };
        let victim = self.failover.as_ref().map(|failover| failover.victim);
        let most_doubted = electorate.iter().copied().filter(|&node| doubters(node) > 0);
        let suspect = victim.or(most_doubted.max_by_key(|&node| doubters(node)));
        let text = match suspect {
            Some(_) => localized(
                "masters that suspect {2}: {0} ({1} needed)",
                "{0} 个主节点怀疑 {2}，需要 {1} 个",
            ),
            None => localized(
                "nobody is suspected; {1} masters must agree",
                "没有节点被怀疑；需要 {1} 个主节点一致",
            ),
        };
        let agreeing = Tally { count: suspect.map_or(0, doubters), needed, voters };
        let name = suspect.map_or("", |node| self.name(node));
        let mut rows = Vec::new();
        if !self.failover.as_ref().is_some_and(|failover| failover.is_manual) {
            rows.push(self.meter(localized("agreement", "达成共识"), agreeing, text, name));
        }
        let (candidate, count) = self.votes().unzip();
        let votes = Tally { count: count.unwrap_or(0), needed, voters };
        let text = if candidate.is_some() { VOTES } else { NO_CANDIDATE };
        let name = candidate.map_or("", |node| self.name(node));
        rows.push(self.meter(localized("election", "选举"), votes, text, name));
        rows
    }

    /// Returns the latest candidate of the failover, and the votes that it has received.
    fn votes(&self) -> Option<(usize, usize)> {
        let failover = self.failover.as_ref()?;
        let request = self.latest_request_about(failover.victim);
        let (candidate, asked) = request.filter(|(_, asked)| *asked >= failover.began)?;
        let mut count = 0;
        for event in self.events_since(asked).iter().filter(|event| event.host.index() == candidate)
        {
            match event.fact {
                Fact::VoteReceived { votes, .. } => count = votes as usize,
                Fact::ElectionWon { .. } => break,
                _ => {}
            }
        }
        Some((candidate, count))
    }
}
