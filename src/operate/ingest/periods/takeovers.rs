//! When a master was replaced. From then on, its absence is no outage, and its presence is a risk.

use std::cmp::max_by_key;

use super::{Lapse, Period, PeriodEnd, PeriodSources};
use crate::ingest::process::{LoggedProcess, LoggedPromotion};
use crate::ingest::{outage::Sign, verdict::Quote};
use engine::base::Dur;
use engine::trace::HostId;

/// Sentinels learn of a promotion within this time.
const MAX_ANNOUNCEMENT_TIME: Dur = Dur::secs(5);

pub(super) struct Takeovers<'a> {
    sources: PeriodSources<'a>,
    logged: Vec<Takeover<'a>>,
    /// The times of the failovers whose winners have no log.
    unlogged: Vec<u64>,
}

struct Takeover<'a> {
    old: Option<HostId>,
    winner: &'a LoggedProcess,
    promotion: &'a LoggedPromotion,
}

impl Takeover<'_> {
    fn at(&self) -> u64 {
        self.promotion.line.clock
    }

    /// Returns the line with which the winner became a replica again.
    fn undoing(&self) -> Option<&Quote> {
        self.winner.reign_at(self.at())?.step_down.as_ref()
    }
}

impl<'a> Takeovers<'a> {
    pub fn of(sources: PeriodSources<'a>) -> Takeovers<'a> {
        let servers = sources.servers;
        let mut logged = Vec::new();
        for winner in servers.all() {
            for promotion in &winner.promotions {
                let old = servers.directory.master(&promotion.old_master, servers.names);
                logged.push(Takeover { old, winner, promotion });
            }
        }
        let failovers = sources.incidents.iter().filter(|it| it.recap.successor.is_some());
        let mut unlogged = Vec::new();
        for incident in failovers {
            let at = incident.recap.milestones.promoted.map_or(incident.last_time(), |at| at.0);
            let is_it = |it: &Takeover<'_>| it.at().abs_diff(at) <= MAX_ANNOUNCEMENT_TIME.0;
            if !logged.iter().any(is_it) {
                unlogged.push(at);
            }
        }
        Takeovers { sources, logged, unlogged }
    }

    pub fn has_one_between(&self, from: u64, to: u64) -> bool {
        let is_unlogged = self.unlogged.iter().any(|at| (from..=to).contains(at));
        is_unlogged || self.promotion_between(from, to).is_some()
    }

    pub fn promotion_between(&self, from: u64, to: u64) -> Option<&'a Quote> {
        let lines = self.logged.iter().map(|takeover| &takeover.promotion.line);
        lines.filter(|line| (from..=to).contains(&line.clock)).max_by_key(|line| line.clock)
    }

    /// Returns when a master that fails at `failed` is replaced, which may be earlier. It is known
    /// by its `host`, its `address`, or both.
    pub fn of_master(
        &self,
        host: Option<HostId>,
        address: Option<&str>,
        failed: u64,
    ) -> Option<u64> {
        let server = host.and_then(|host| self.sources.servers.get(host));
        let since = server.and_then(|it| it.reign_at(failed)).map_or(0, |reign| reign.from);
        let mut times = Vec::from_iter(self.unlogged.iter().copied().filter(|&at| at >= failed));
        for takeover in &self.logged {
            let old_address = takeover.promotion.old_master.address.as_deref();
            let is_named = host.is_some() && takeover.old == host
                || address.is_some() && old_address == address;
            let holds =
                takeover.at() >= since && takeover.undoing().is_none_or(|line| line.clock > failed);
            if is_named && holds || takeover.old.is_none() && takeover.at() >= failed {
                times.push(takeover.at());
            }
        }
        times.into_iter().min()
    }

    /// If the predecessor of a master outside a cluster was still at work at `clock`, returns until
    /// when.
    pub fn rival_until(&self, host: Option<HostId>, clock: u64) -> Option<u64> {
        let servers = self.sources.servers;
        let old = match host.and_then(|host| servers.get(host)) {
            Some(master) => {
                let mut own = self.logged.iter().filter(|it| it.winner.host == master.host);
                servers.get(own.rfind(|it| it.at() <= clock)?.old?)?
            }
            None => {
                let promoted = self.unlogged.iter().rfind(|&&at| at <= clock)?;
                servers.all().find(|server| server.reign_at(*promoted).is_some())?
            }
        };
        if old.cluster.is_enabled {
            return None;
        }
        let reign = old.reign_at(clock)?;
        let until = reign.step_down.as_ref().unwrap_or(&old.last).clock;
        (clock < until && reign.restart_around(clock).is_none()).then_some(until)
    }

    /// Returns the periods in which a master ran on as such after it had been replaced.
    pub fn aftermaths(&self) -> Vec<Period> {
        let mut periods = Vec::new();
        for takeover in &self.logged {
            let Some(old) = takeover.old.and_then(|old| self.sources.servers.get(old)) else {
                continue;
            };
            let Some(reign) = old.reign_at(takeover.at()) else { continue };
            let promotion = &takeover.promotion.line;
            let period = |lapse, first: &Quote, last: &Quote, is_over: bool| Period {
                lapse,
                masters: [old, takeover.winner]
                    .map(|it| self.sources.servers.name(it.host).into())
                    .into(),
                from: first.clock,
                to: last.clock,
                sign: Sign::Command,
                at_most: None,
                successor: None,
                end: is_over.then_some(PeriodEnd::StepDown),
                first_line: Some(first.clone()),
                last_line: Some(last.clone()),
            };
            let last = reign.step_down.as_ref().unwrap_or(&old.last);
            let mut downtimes = reign.downtimes.iter();
            let next =
                downtimes.find(|it| it.end.as_ref().is_none_or(|end| end.clock > takeover.at()));
            if let Some(down) = next.filter(|down| down.lapse == Lapse::ClusterDown) {
                let first = max_by_key(promotion, &down.first, |line| line.clock);
                let is_over = down.end.is_some() || reign.step_down.is_some();
                periods.push(period(
                    Lapse::CutOff,
                    first,
                    down.end.as_ref().unwrap_or(last),
                    is_over,
                ));
            }
            // A cluster only elects while the master is frozen, or cut off and refusing writes.
            let is_possible = !old.cluster.is_enabled || self.is_forced(takeover);
            if is_possible
                && next.is_none_or(|down| down.lapse != Lapse::Stopped || down.is_shutdown)
            {
                let ends =
                    [next.map(|down| &down.first), reign.step_down.as_ref(), takeover.undoing()];
                let end = ends.into_iter().flatten().min_by_key(|line| line.clock);
                periods.push(period(
                    Lapse::SecondMaster,
                    promotion,
                    end.unwrap_or(last),
                    end.is_some(),
                ));
            }
        }
        periods
    }

    fn is_forced(&self, takeover: &Takeover<'_>) -> bool {
        let mut forced = self.sources.incidents.iter().filter(|it| it.option.is_some());
        forced.any(|it| it.time_span().is_near(takeover.at(), Dur::ZERO))
    }
}
