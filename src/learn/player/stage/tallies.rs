//! The two hurdles of a failover: enough voters must agree that the master is down, and a majority
//! must vote for one candidate. Each tally counts what one node knows.

use std::cmp::Reverse;

use super::failover::VoteRequest;
use super::sentinels::main_group;
use super::{Cue, Figure, FigureRow, Phrase, Scene, Span};
use crate::player::ink::Ink;
use analysis::EventKind;
use engine::base::{Dur, Id, tr};
use engine::redis::rules::majority;
use engine::trace::HostId;
use engine::world::probe::sentinels::{GroupView, SentinelView};
use engine::world::probe::view::Opinion;
use scenario::Pointer;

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

    fn agreeing(self) -> usize {
        // A sentinel remembers what the others said about the old master for a few seconds.
        if self.group.master.s_down { self.group.agreeing } else { 0 }
    }
}

impl Scene<'_> {
    /// Returns the tallies that the cue points at, or else the latest that somebody has begun.
    pub(super) fn tally(&self, cue: &Cue) -> Option<Phrase> {
        let tallies = self.tallies(cue);
        let ink = tallies.last()?.ink;
        let joined = |form: usize| {
            let texts = tallies.iter().map(|it| it.forms[form.min(it.forms.len() - 1)].as_str());
            Vec::from_iter(texts).join(" · ")
        };
        Some(Phrase::of([joined(0), joined(1)], ink))
    }

    /// Returns the tallies as a figure of their own, for a moment without a failover.
    pub(super) fn tally_figure(&self, cue: &Cue) -> Figure {
        let row = |it: Phrase| FigureRow::text("", vec![Span::new(&it.forms[0], it.ink)]);
        Figure::new(self.tallies(cue).into_iter().map(row).collect())
    }

    fn tallies(&self, cue: &Cue) -> Vec<Phrase> {
        if self.is_cluster() {
            let idle = cue.has(&Pointer::Majority) || cue.has(&Pointer::Quorum);
            let needed = majority(self.voting_nodes().len());
            let all = self.voting_nodes().len();
            let text = tr!(
                "majority: {needed} of the {all} masters",
                "多数派：{all} 个主节点中的 {needed} 个"
            );
            let rule = idle.then(|| Phrase::new(text, Ink::Text));
            return Vec::from_iter(
                self.cluster_votes(needed).or_else(|| self.suspicions(cue, needed)).or(rule),
            );
        }
        let views = self.world.sentinel_views();
        let running = views.iter().filter(|view| self.is_responsive(view.host.index()));
        let watches = Vec::from_iter(running.filter_map(Watch::of));
        let Some(counter) = counting_sentinel(&watches, cue.eyes) else { return Vec::new() };
        let needed = majority(counter.group.voters).max(counter.group.quorum as usize);
        let votes = self.sentinel_votes(&watches, needed);
        let mut tallies = Vec::new();
        let is_counting = counter.agreeing() > 0 && votes.is_none() && !cue.has(&Pointer::Majority);
        if is_counting || cue.has(&Pointer::Quorum) {
            tallies.push(self.quorum_tally(counter));
        }
        if cue.has(&Pointer::Majority) {
            tallies.push(votes.unwrap_or_else(|| self.votes_needed(needed)));
        } else if tallies.is_empty() {
            tallies.extend(votes);
        }
        tallies
    }

    /// Returns the quorum of the first sentinel that runs.
    pub(super) fn quorum(&self) -> Option<usize> {
        self.world.sentinel_views().iter().find_map(main_group).map(|it| it.quorum as usize)
    }

    /// Returns for how long a node or a sentinel now waits before it suspects a master.
    pub(super) fn timeout_of(&self, node: usize) -> Option<Dur> {
        let host = HostId::new(node);
        if self.is_cluster() {
            let running = self.world.server(host).map(|server| &*server.conf);
            let conf = running.unwrap_or(self.world.saved_config(host));
            return Some(Dur::ms(conf.cluster_node_timeout));
        }
        let saved = self.world.hosts[host].disk.sentinel_conf.as_ref();
        let conf = saved.or(self.world.plan.nodes[node].sentinel.as_ref())?;
        Some(Dur::ms(conf.masters.first()?.down_after_ms as u64))
    }

    fn votes_needed(&self, needed: usize) -> Phrase {
        let long =
            tr!("majority: an election needs {needed} votes", "多数派：当选需要 {needed} 票");
        Phrase::new(long, Ink::Text).or(tr!("majority: {needed}", "多数派：{needed}"))
    }

    fn votes_for(&self, candidate: &str, epoch: u64, count: usize, needed: usize) -> Phrase {
        let votes = match count {
            1 => tr!("1 vote", "1 票"),
            _ => tr!("{count} votes", "{count} 票"),
        };
        let long = tr!(
            "{candidate} has {votes} in epoch {epoch}, and needs {needed}",
            "{candidate} 在纪元 {epoch} 得 {votes}，需要 {needed} 票"
        );
        let short = if count < needed {
            tr!("votes for {candidate}: {count} of {needed}", "{candidate} 得票 {count}/{needed}")
        } else {
            tr!("majority for {candidate}", "{candidate} 获得多数票")
        };
        hurdle([long, short], count >= needed)
    }

    fn quorum_tally(&self, watch: Watch<'_>) -> Phrase {
        let count = watch.agreeing();
        let needed = watch.group.quorum as usize;
        let counter = self.name(watch.sentinel);
        let long = tr!(
            "quorum: {counter} knows of {}, and needs {needed}",
            "法定人数：{counter} 得知 {}，需要 {needed} 份",
            self.suspicion_count(count)
        );
        let short = if count < needed {
            tr!("quorum: {count} of {needed}", "法定人数 {count}/{needed}")
        } else {
            tr!("quorum of {needed}", "达到法定人数 {needed}")
        };
        hurdle([long, short], count >= needed)
    }

    fn suspicion_count(&self, count: usize) -> String {
        match count {
            1 => tr!("1 suspicion", "1 份怀疑"),
            _ => tr!("{count} suspicions", "{count} 份怀疑"),
        }
    }

    /// Counts the votes of the sentinel that has the most in the latest epoch.
    fn sentinel_votes(&self, watches: &[Watch<'_>], needed: usize) -> Option<Phrase> {
        let failover = self.failover()?;
        self.latest_request_about(failover.victim).filter(|it| it.at >= failover.began)?;
        let epoch = watches.iter().map(|watch| watch.group.leader_epoch).max()?;
        let candidates = watches.iter().filter_map(|watch| watch.vote_in(epoch));
        let counted = candidates.map(|it| (self.known_votes(watches, it, epoch), it));
        let (count, candidate) = counted.max_by_key(|(count, _)| *count)?;
        Some(self.votes_for(candidate, epoch, count, needed))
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

    fn cluster_votes(&self, needed: usize) -> Option<Phrase> {
        let failover = self.failover()?;
        let request = self.latest_request_about(failover.victim);
        let VoteRequest { candidate, at } = request.filter(|it| it.at >= failover.began)?;
        let (mut round, mut count) = (0, 0);
        let events = self.events_about(failover.victim, at, self.now());
        for event in events.iter().filter(|it| it.host.index() == candidate) {
            match event.kind {
                EventKind::AsksForVotes { epoch } => round = epoch,
                EventKind::GetsVote { votes, .. } => count = votes as usize,
                EventKind::IsElected => break,
                _ => {}
            }
        }
        Some(self.votes_for(self.name(candidate), round, count, needed))
    }

    /// Counts what the node knows that has declared the missed master failed, or is closest to it.
    fn suspicions(&self, cue: &Cue, needed: usize) -> Option<Phrase> {
        let attempt = self.story()?.attempt;
        let may_count = |node: usize| cue.eyes.is_none_or(|eyes| eyes == node);
        let events = self.events_about(attempt.victim, attempt.began, self.now());
        let declared = events.iter().find_map(|event| match event.kind {
            EventKind::Condemns { reports: Some(reports), .. } => {
                Some((reports as usize, event.host.index())).filter(|(_, node)| may_count(*node))
            }
            _ => None,
        });
        let (count, counter) =
            declared.or_else(|| self.most_suspicions(attempt.victim, may_count))?;
        let counter = self.name(counter);
        let long = tr!(
            "{counter} knows of {}, and needs {needed}",
            "{counter} 得知 {}，需要 {needed} 份",
            self.suspicion_count(count)
        );
        let short = tr!("suspicions: {count} of {needed}", "怀疑 {count}/{needed}");
        Some(hurdle([long, short], declared.is_some()))
    }

    /// Returns the most suspicions of masters that a suspecting node knows of, and that node.
    fn most_suspicions(
        &self,
        suspect: usize,
        may_count: impl Fn(usize) -> bool,
    ) -> Option<(usize, usize)> {
        let mut counts = Vec::new();
        for node in self.node_hosts().filter(|&node| may_count(node) && self.is_responsive(node)) {
            if matches!(self.opinion(node, suspect), Opinion::Suspected | Opinion::Failed) {
                let reports = self.world.reporters(HostId::new(node), HostId::new(suspect)).len();
                counts.push((reports + usize::from(self.is_master(node)), node));
            }
        }
        counts.into_iter().min_by_key(|&(count, node)| (Reverse(count), !self.is_master(node)))
    }
}

fn hurdle(forms: [String; 2], is_met: bool) -> Phrase {
    if is_met {
        Phrase::of(forms.map(|it| it + " ✓"), Ink::Text)
    } else {
        Phrase::of(forms, Ink::Warn)
    }
}

/// Returns the sentinel whose beliefs the stage shows, or else the first that knows most.
fn counting_sentinel<'w>(watches: &[Watch<'w>], eyes: Option<usize>) -> Option<Watch<'w>> {
    let observer = watches.iter().find(|watch| eyes == Some(watch.sentinel));
    let best_informed = watches.iter().min_by_key(|it| Reverse((it.agreeing(), it.group.voters)));
    observer.or(best_informed).copied()
}
