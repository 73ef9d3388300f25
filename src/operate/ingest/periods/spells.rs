//! The times in which a master took no writes, according to its own log, its replicas, the
//! sentinels, and the other nodes of a cluster.

use super::takeovers::Takeovers;
use super::{Lapse, NEWS_TIME, PeriodSources, suspicions};
use crate::ingest::link::{MAX_RETRY_TIME, Silence};
use crate::ingest::process::{Downtime, LoggedProcess, Reign};
use crate::ingest::{elapsed, incident::Incident, outage::Sign, verdict::Quote};
use engine::base::{Dur, SimTime};
use engine::trace::HostId;
use support::Order as _;

/// Others try to reach a master every second, so they may notice its return this much later.
pub(super) const PING_PERIOD: Dur = Dur::ms(1100);
/// A shorter time of service does not interrupt an outage.
const MIN_SERVICE: Dur = Dur::ms(100);
/// A master that was replaced becomes a replica within this time after its return.
const MAX_REJOIN_TIME: Dur = Dur::secs(30);

pub(super) struct Spell {
    pub lapse: Lapse,
    pub host: Option<HostId>,
    pub name: String,
    pub from: u64,
    pub to: u64,
    /// The evidence for `from`.
    pub sign: Sign,
    pub end: SpellEnd,
    pub first_line: Option<Quote>,
    pub last_line: Option<Quote>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum SpellEnd {
    Return,
    Takeover,
    Open,
}

impl Spell {
    /// Returns an open spell that begins with this line.
    pub fn new(lapse: Lapse, host: Option<HostId>, name: &str, line: &Quote) -> Spell {
        Spell { first_line: Some(line.clone()), ..Spell::since(lapse, host, name, line.clock) }
    }

    fn since(lapse: Lapse, host: Option<HostId>, name: &str, from: u64) -> Spell {
        Spell {
            lapse,
            host,
            name: name.into(),
            from,
            to: u64::MAX,
            sign: Sign::Command,
            end: SpellEnd::Open,
            first_line: None,
            last_line: None,
        }
    }

    /// Returns whether two spells may concern the same master, which logs call by several names.
    pub fn may_share_master(&self, other: &Spell) -> bool {
        self.name == other.name
            || self.host.is_some() != other.host.is_some()
            || self.sign == Sign::Fault
            || other.sign == Sign::Fault
    }

    /// Returns whether the master cannot have served between an `earlier` spell and this one.
    pub fn continues(&self, earlier: &Spell, node_timeout: Dur, is_in_cluster: bool) -> bool {
        let was_back = earlier.lapse == Lapse::Stopped && earlier.end == SpellEnd::Return;
        let gap = match self.lapse {
            _ if self.sign == Sign::Fault => MIN_SERVICE,
            // After its next ping, a sentinel knows that the master is back.
            Lapse::Silent if was_back && !is_in_cluster => PING_PERIOD,
            // Others notice a failure only after a timeout.
            Lapse::Silent | Lapse::ClusterDown => node_timeout.min(NEWS_TIME),
            // This is the start that ended the silence, which is counted only up to the last ping.
            Lapse::Stopped if self.first_line.is_none() && earlier.lapse == Lapse::Silent => {
                PING_PERIOD
            }
            _ => MIN_SERVICE,
        };
        elapsed(earlier.to, self.from) <= gap
    }

    /// Ends the spell at `to`, unless it has ended before.
    pub fn close(&mut self, end: SpellEnd, to: u64, line: Option<&Quote>) {
        if to < self.to {
            self.end = end;
            self.to = to;
            self.last_line = line.cloned();
        }
    }
}

/// Returns all spells, sorted by their beginnings.
pub(super) fn find(sources: PeriodSources<'_>, takeovers: &Takeovers<'_>) -> Vec<Spell> {
    let mut finder = SpellFinder { sources, takeovers, spells: Vec::new() };
    for server in sources.servers.all() {
        for reign in &server.reigns {
            for downtime in &reign.downtimes {
                finder.add_downtime(server, reign, downtime);
            }
        }
    }
    for silence in finder.silences() {
        finder.add_refusals(silence);
    }
    for spell in suspicions::find(sources) {
        finder.add_suspicion(spell);
    }
    for incident in sources.incidents {
        finder.add_failure(incident);
    }
    let mut spells = finder.spells;
    for spell in &mut spells {
        if spell.end == SpellEnd::Open {
            spell.to = sources.failing_until.unwrap_or(0);
        }
        if let Some(until) = takeovers.rival_until(spell.host, spell.from) {
            spell.from = until;
            spell.sign = Sign::Command;
            spell.first_line = None;
        }
    }
    // A start can take less time than logs resolve.
    let is_restart = |spell: &Spell| spell.lapse == Lapse::Stopped && spell.end == SpellEnd::Return;
    spells.retain(|spell| spell.from < spell.to || spell.from == spell.to && is_restart(spell));
    spells.order_by_key(|spell| spell.from);
    spells
}

struct SpellFinder<'a> {
    sources: PeriodSources<'a>,
    takeovers: &'a Takeovers<'a>,
    spells: Vec<Spell>,
}

impl<'a> SpellFinder<'a> {
    fn silences(&self) -> impl Iterator<Item = &'a Silence> + use<'a> {
        self.sources.servers.all().flat_map(|replica| &replica.contact.silences)
    }

    fn silent_host(&self, silence: &Silence) -> Option<HostId> {
        let servers = self.sources.servers;
        servers.directory.master(&silence.master, servers.names)
    }

    /// Returns the first line in which a replica missed a master that has then restarted.
    fn first_miss(&self, host: HostId, downtime: &Downtime) -> Option<&'a Quote> {
        let is_of_it = |silence: &&Silence| {
            downtime.lapse == Lapse::Stopped
                && (downtime.previous..downtime.first.clock).contains(&silence.first.clock)
                && silence.answer.as_ref().is_none_or(|line| line.clock > downtime.first.clock)
                && self.silent_host(silence) == Some(host)
        };
        self.silences().filter(is_of_it).map(|it| &it.first).min_by_key(|line| line.clock)
    }

    /// Adds a time in which a master's own log shows that it did not serve.
    fn add_downtime(&mut self, server: &LoggedProcess, reign: &Reign, downtime: &Downtime) {
        let host = server.host;
        let miss = self.first_miss(host, downtime);
        let name = self.sources.servers.name(host);
        let mut spell =
            Spell::new(downtime.lapse, Some(host), name, miss.unwrap_or(&downtime.first));
        if miss.is_some() {
            spell.sign = Sign::Link;
        } else if downtime.is_shutdown {
            spell.sign = Sign::Exit;
        } else if downtime.is_crash {
            spell.first_line = None;
        }
        let replaced = self.takeovers.of_master(Some(host), None, spell.from);
        let back = downtime.end.as_ref();
        // A master that steps down has been replaced, perhaps long before.
        let steps_down = reign.step_down.as_ref().is_some_and(|step_down| {
            back.is_none_or(|back| elapsed(back.clock, step_down.clock) < MAX_REJOIN_TIME)
        });
        if steps_down && replaced.is_none() {
            return;
        }
        if let Some(line) = back {
            spell.close(SpellEnd::Return, line.clock, back);
        }
        if let Some(at) = replaced {
            spell.close(SpellEnd::Takeover, at, None);
        }
        self.spells.push(spell);
    }

    /// Adds a time in which a replica found no process at its master's address.
    fn add_refusals(&mut self, silence: &Silence) {
        let servers = self.sources.servers;
        let (Some((first, last)), Some(address)) = (&silence.refusals, &silence.master.address)
        else {
            return;
        };
        let host = self.silent_host(silence);
        if let Some(server) = host.and_then(|host| servers.get(host)) {
            let Some(reign) = server.reign_at(first.clock) else { return };
            // Its own log knows better when it was back.
            if reign.restart_around(first.clock).is_some() {
                return;
            }
        } else if servers.all().any(|server| server.leads(address, silence.first.clock)) {
            return;
        }
        let is_at_once = elapsed(silence.first.clock, first.clock) <= MAX_RETRY_TIME;
        let name = host.map_or(address.as_str(), |host| servers.name(host));
        let start = if is_at_once { &silence.first } else { first };
        let mut spell = Spell { sign: Sign::Link, ..Spell::new(Lapse::Stopped, host, name, start) };
        let replaced = self.takeovers.of_master(host, Some(address), spell.from);
        if let Some(answer) = &silence.answer {
            spell.close(SpellEnd::Return, last.clock, Some(answer));
        } else if silence.is_over {
            // Its new master may have been promoted long before.
            if replaced.is_none() {
                return;
            }
            spell.close(SpellEnd::Takeover, last.clock, Some(last));
        }
        if let Some(at) = replaced {
            spell.close(SpellEnd::Takeover, at, None);
        }
        self.spells.push(spell);
    }

    /// Returns the line with which a master served again, if it was stopped when a spell began.
    fn restart_of(&self, spell: &Spell) -> Option<&'a Quote> {
        let server = self.sources.servers.get(spell.host?)?;
        server.reign_at(spell.from)?.restart_around(spell.from)
    }

    /// Adds a time in which sentinels considered a master down. They may miss a late restart.
    fn add_suspicion(&mut self, mut spell: Spell) {
        let back = self.restart_of(&spell);
        if let Some(line) = back {
            let replaced = self.takeovers.of_master(spell.host, None, spell.from);
            let is_late = replaced.is_some_and(|at| at <= line.clock);
            spell.close(
                if is_late { SpellEnd::Takeover } else { SpellEnd::Return },
                line.clock,
                back,
            );
        }
        self.spells.push(spell);
    }

    /// Adds the time from a fault that the user has named, and from a cluster's FAIL mark.
    fn add_failure(&mut self, incident: &Incident) {
        let milestones = &incident.recap.milestones;
        let Some(SimTime(noticed)) = milestones.failed.or(milestones.suspected) else { return };
        let name = &incident.recap.master;
        let host = self.sources.servers.names.find_host(name);
        let end = match incident.ended {
            Some(_) if incident.recap.successor.is_some() => SpellEnd::Takeover,
            Some(_) => SpellEnd::Return,
            None => SpellEnd::Open,
        };
        if let Some((fault, Sign::Fault)) = incident.began() {
            let mut spell = Spell::since(Lapse::Silent, host, name, fault);
            spell.sign = Sign::Fault;
            spell.close(end, noticed, None);
            self.spells.push(spell);
        }
        if milestones.by_sentinels || milestones.is_manual || incident.is_undecided {
            return;
        }
        let mut spell = Spell::since(Lapse::Silent, host, name, noticed);
        let cleared = incident.last_time();
        if end == SpellEnd::Return {
            // The mark stays for two node timeouts and until the next pong, even if the master is
            // back at once.
            let is_late = elapsed(noticed, cleared) * 2 > self.sources.node_timeout * 5;
            match self.restart_of(&spell) {
                Some(line) => spell.close(end, line.clock, Some(line)),
                None if is_late => spell.close(end, cleared.saturating_sub(PING_PERIOD.0), None),
                None => return,
            }
        } else if end == SpellEnd::Takeover {
            // Other nodes may learn late of a winner without a log.
            let Some(SimTime(promoted)) = milestones.promoted else { return };
            let first = self.takeovers.of_master(host, None, noticed);
            spell.close(end, first.map_or(promoted, |first| first.min(promoted)), None);
        }
        self.spells.push(spell);
    }
}
