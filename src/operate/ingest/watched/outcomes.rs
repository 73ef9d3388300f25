//! Records an outage when its master is replaced or returns, or when a sentinel gives up.

use super::SentinelReader;
use super::group::{FailoverAttempt, MonitoredMaster};
use super::outage::{
    AbortCause, AbortedAttempt, FailedAttempts, GroupOutage, LoggedReplacement, MasterReturn,
    OutageOutcome,
};
use crate::ingest::views::{address, switched_to};
use crate::ingest::{Sighting, elapsed, outage::Sign};
use engine::base::{Dur, SimTime};
use engine::trace::sentinel::{Kind, SentinelEvent, Subject};
use engine::trace::{HostId, phase::Milestones};

impl SentinelReader<'_> {
    pub fn outage(&self, attempt: &FailoverAttempt, outcome: OutageOutcome) -> GroupOutage {
        let command = attempt.milestones.began.map(|at| (at.0, Sign::Command));
        let (began, sign) = command.or_else(|| self.outage_start(attempt)).unzip();
        let has_tried = attempt.milestones.asked.is_some() || attempt.is_elected();
        let votes = match self.elections.votes_for(attempt) {
            // With only its own vote in the log, the lines of the others are missing.
            Some(votes) if attempt.is_elected() && votes > 1 => Some(votes as u32),
            _ => None,
        };
        GroupOutage {
            master: attempt.master.clone(),
            milestones: Milestones { began: began.map(SimTime), ..attempt.milestones },
            sign,
            first_to_suspect: attempt.first_to_suspect,
            leader: has_tried.then_some(attempt.by),
            agreeing: attempt.agreeing,
            votes,
            outcome,
        }
    }

    /// Returns when the master was lost, and the evidence: a known fault or, failing that, the
    /// first time a replica lost its connection.
    fn outage_start(&self, attempt: &FailoverAttempt) -> Option<(u64, Sign)> {
        /// Maximum plausible `down-after-milliseconds`.
        const MAX_DETECTION: Dur = Dur::secs(600);
        let group = &self.groups[&attempt.master.group];
        let until = attempt.milestones.suspected.map_or(attempt.began, |at| at.0);
        let is_near =
            |at: u64| at > group.master_since && at <= until && elapsed(at, until) < MAX_DETECTION;
        if let Some(at) = self.last_fault(&attempt.master, is_near) {
            return Some((at, Sign::Fault));
        }
        // A replica's log does not say to which group it belongs.
        if self.groups.len() > 1 {
            return None;
        }
        let silences = self.data_nodes.lost_links.iter().filter_map(|(&host, &broke)| {
            self.servers.get(host)?.contact.master_lost_at(broke, until)
        });
        Some((silences.filter(|&at| is_near(at)).min()?, Sign::Link))
    }

    /// Returns when the last fault hit the master or, if none names it, any server.
    fn last_fault(&self, master: &MonitoredMaster, is_near: impl Fn(u64) -> bool) -> Option<u64> {
        let faults =
            Vec::from_iter(self.data_nodes.faults.iter().filter(|fault| is_near(fault.at)));
        let named = faults.iter().rfind(|fault| master.is_called(self.servers.name(fault.host)));
        let of_server = faults.iter().rfind(|fault| !self.is_sentinel(fault.host));
        named.or(of_server).map(|fault| fault.at)
    }

    fn is_sentinel(&self, host: HostId) -> bool {
        self.groups.values().any(|group| group.views.by_host.contains_key(&host))
    }

    /// Ends the outage of a master that answers again, although it has not been replaced.
    pub fn record_return(&mut self, host: HostId, now: u64, about: &Subject) {
        /// A shorter suspicion without agreement only counts as a warning.
        const MIN_SUSPICION: Dur = Dur::secs(5);
        let Some(group) = self.groups.get(&about.group) else { return };
        let views = &group.views;
        let Some(view) = views.by_host.get(&host) else { return };
        let Some(down) = &view.failure.down else { return };
        let master = MonitoredMaster::in_event(about);
        let has_restarted = view.rebooted.is_some_and(|at| at >= down.clock);
        let back = MasterReturn { at: now, has_restarted };
        let mut earlier = self.outages.iter_mut().filter(|outage| outage.master == master);
        if let Some(outage) = earlier.rfind(|outage| outage.was_seen_since(down.clock)) {
            if let OutageOutcome::Aborted(failed) = &mut outage.outcome {
                failed.record_return(back);
            }
            return;
        }
        let first = views.first_down(&address(&about.at));
        let length = elapsed(first.map_or(down.clock, |first| first.at), now);
        if !views.is_down() || length < MIN_SUSPICION && !view.has_quorum() {
            return;
        }

        let attempt = group.unstarted_attempt(&about.group, host, now);
        let outcome = OutageOutcome::Returned { back, length, had_quorum: view.has_quorum() };
        self.outages.push(self.outage(&attempt, outcome));
    }

    pub fn record_abort(&mut self, host: HostId, now: u64, name: &str, event: &SentinelEvent) {
        let Some(group) = self.groups.get_mut(name) else { return };
        let Some(attempt) = group.remove_attempt(host) else { return };
        if group.master_since > attempt.began {
            // In the meantime, another sentinel has replaced the master.
            return;
        }
        let Some(view) = group.views.by_host.get_mut(&host) else { return };
        let is_master_down = view.failure.down.is_some();
        let cause = if event.event == Kind::AbortNotElected {
            let votes = self.elections.votes_for(&attempt);
            view.failure.defeats.extend(votes);
            let known = view.sentinels.len() + 1;
            let needed = group.views.votes_needed(known);
            AbortCause::NotElected { votes: votes.unwrap_or(0), known, needed }
        } else {
            AbortCause::Other(Box::new(event.clone()))
        };
        let abort = AbortedAttempt { by: host, at: now, cause, next_attempt: None };
        let index = match self.continued_outage(&attempt) {
            Some(index) => index,
            None => self.add_aborted_outage(attempt, now, event.event, is_master_down),
        };
        if let OutageOutcome::Aborted(failed) = &mut self.outages[index].outcome {
            failed.record_abort(abort);
        }
        self.last_aborts.insert(host, index);
    }

    /// Returns the index of the outage whose failed attempts this one continues, because they
    /// overlap or because the master has been down ever since.
    pub fn continued_outage(&self, attempt: &FailoverAttempt) -> Option<usize> {
        let name = &attempt.master.group;
        let group = &self.groups[name];
        let index = self.outages.iter().rposition(|it| it.failed_attempts_in(name).is_some())?;
        let failed = self.outages[index].failed_attempts_in(name)?;
        let given_up = failed.aborts().next_back()?.at;
        let mut downs = group.views.by_host.values().filter_map(|view| view.failure.down.as_ref());
        let is_same_outage = given_up > group.master_since
            && !failed.is_over
            && downs.any(|line| line.clock <= given_up);
        (is_same_outage || given_up >= attempt.began).then_some(index)
    }

    /// Adds an outage whose first attempt has ended with `abort`, and returns its index.
    fn add_aborted_outage(
        &mut self,
        mut attempt: FailoverAttempt,
        now: u64,
        abort: Kind,
        is_master_down: bool,
    ) -> usize {
        let milestones = &mut attempt.milestones;
        // Giving up ends the phase under way, which is only known if no earlier line is missing.
        let start_of_phase = match abort {
            Kind::AbortNotElected => milestones.asked,
            Kind::AbortNoGoodSlave => milestones.elected,
            _ => milestones.instructed,
        };
        let has_start =
            milestones.is_manual || milestones.suspected.and(milestones.failed).is_some();
        if has_start && start_of_phase.is_some() {
            milestones.given_up = Some(SimTime(now));
        }
        // A command can fail although the master works, and a master can return during an attempt.
        let is_over = !is_master_down && milestones.asked.is_some();
        let failed = FailedAttempts { events: Vec::new(), until: now, is_over };
        self.outages.push(self.outage(&attempt, OutageOutcome::Aborted(failed)));
        self.outages.len() - 1
    }

    pub fn record_delay(&mut self, host: HostId, until: u64) {
        if let Some(&index) = self.last_aborts.get(&host)
            && let OutageOutcome::Aborted(failed) = &mut self.outages[index].outcome
        {
            failed.record_delay(host, until);
        }
    }

    /// Records the failover that a `+switch-master` reveals, unless its promotion is in the logs.
    pub fn record_switch(
        &mut self,
        host: HostId,
        now: u64,
        about: &Subject,
        event: &SentinelEvent,
        first_down: Option<Sighting>,
    ) {
        let Some(to) = switched_to(&event.detail) else { return };
        let name = &about.group;
        let Some(group) = self.groups.get_mut(name) else { return };
        let own = group.remove_attempt(host);
        if let Some(index) = own.as_ref().and_then(|attempt| attempt.outage)
            && let OutageOutcome::Replaced(replacement) = &mut self.outages[index].outcome
        {
            replacement.announced = now;
            return;
        }
        let is_logged = self.elections.has_promotion(&MonitoredMaster::new(name, to.clone()), now);
        if is_logged || group.successor.as_ref() == Some(&to) {
            return;
        }
        let led = own.filter(FailoverAttempt::is_elected);
        let attempt = led.unwrap_or_else(|| {
            FailoverAttempt::new(host, MonitoredMaster::in_event(about), first_down, now)
        });
        self.record_replacement(&attempt, to, now);
    }

    /// Records that the server at `to` is the master from `now` on.
    pub fn record_replacement(&mut self, attempt: &FailoverAttempt, to: String, now: u64) {
        let replacement = self.replacement(attempt, &to, now);
        let mut outage = self.outage(attempt, OutageOutcome::Replaced(replacement));
        // If no log shows the promotion, it was no later than the switch.
        outage.milestones.promoted.get_or_insert(SimTime(now));
        if let Some(group) = self.groups.get_mut(&attempt.master.group) {
            group.master_since = now;
            group.successor = Some(to);
            if let Some(open) = group.attempt_mut(attempt.by) {
                open.outage = Some(self.outages.len());
            }
        }
        self.outages.push(outage);
    }

    fn replacement(&self, attempt: &FailoverAttempt, to: &str, now: u64) -> LoggedReplacement {
        let Milestones { instructed, promoted, is_manual, .. } = attempt.milestones;
        let has_led = attempt.is_elected() || promoted.is_some();
        // The new master is the server whose log says that it became a master during this attempt.
        let known = self.servers.directory.host_at(to);
        let logged = self.data_nodes.promotions.iter().rfind(|line| {
            has_led
                && (attempt.began..=now).contains(&line.at)
                && known.is_none_or(|host| host == line.by)
        });
        let writable = logged.map(|line| line.at).or(instructed.map(|at| at.0));
        LoggedReplacement {
            address: to.into(),
            host: known.or(logged.map(|line| line.by)),
            announced: now,
            has_leaders_log: has_led,
            writable: if is_manual || promoted.is_none() { None } else { writable },
        }
    }
}
