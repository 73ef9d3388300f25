//! The times in which most sentinels, a quorum or their leader considered a master down.

use std::collections::{BTreeMap, BTreeSet};

use super::spells::{PING_PERIOD, Spell, SpellEnd};
use super::{Lapse, PeriodSources};
use crate::ingest::{verdict::Quote, views::address};
use engine::trace::sentinel::{Detail, Kind, Watched};
use engine::trace::{Fact, HostId};

/// The sentinels of a group that have a log, each with the addresses of the others that it names.
type Sentinels = BTreeMap<HostId, BTreeSet<String>>;

/// What the sentinels think of one master.
#[derive(Default)]
struct Doubt {
    /// The `+sdown` of each sentinel, since any of them last heard from the master.
    suspicions: BTreeMap<HostId, Quote>,
    spells: Vec<Spell>,
}

pub(super) fn find(sources: PeriodSources<'_>) -> Vec<Spell> {
    let mut sentinels: BTreeMap<&str, Sentinels> = BTreeMap::new();
    let mut events = Vec::new();
    for event in &sources.trace.events {
        if let Fact::Sentinel(logged) = &event.fact
            && let Some(about) = &logged.about
        {
            let peers = sentinels.entry(&about.group).or_default().entry(event.host).or_default();
            if about.kind == Watched::Sentinel {
                peers.insert(address(&about.at));
            }
            if about.kind == Watched::Master || logged.event == Kind::Promoted {
                events.push((event, logged, about));
            }
        }
    }
    let mut doubts: BTreeMap<(&str, String), Doubt> = BTreeMap::new();
    for (event, logged, about) in events {
        let at = address(&about.master);
        let line = Quote::of_sentinel(event.host, event.clock, logged);
        let doubt = doubts.entry((&about.group, at.clone())).or_default();
        match logged.event {
            Kind::Sdown => drop(doubt.suspicions.insert(event.host, line)),
            Kind::SdownCleared | Kind::Reboot => {
                let back = event.clock.saturating_sub(PING_PERIOD.0);
                doubt.end(SpellEnd::Return, back, &line);
            }
            Kind::Promoted | Kind::Switch => {
                doubt.end(SpellEnd::Takeover, event.clock, &line);
            }
            _ => {}
        }
        let logs = &sentinels[&*about.group];
        let all = logs.len().max(1 + logs[&event.host].len());
        let is_majority = doubt.suspicions.len() * 2 > all;
        let is_shared = matches!(logged.detail, Detail::Agree { count: 2.., .. });
        if (is_majority || is_shared || logged.event == Kind::Elected)
            && doubt.spells.last().is_none_or(|spell| spell.end != SpellEnd::Open)
            && let Some(first) = doubt.suspicions.get(&event.host)
        {
            let host = sources.servers.directory.host_at(&at);
            let name = sources.servers.name_at(&at);
            doubt.spells.push(Spell::new(Lapse::Silent, host, name, first));
        }
    }
    doubts.into_values().flat_map(|doubt| doubt.spells).collect()
}

impl Doubt {
    /// Ends the last spell. A return that is noticed after a failover only shortens it.
    fn end(&mut self, end: SpellEnd, to: u64, line: &Quote) {
        self.suspicions.clear();
        if let Some(spell) = self.spells.last_mut() {
            let end = if spell.end == SpellEnd::Open { end } else { spell.end };
            spell.close(end, to, Some(line));
        }
    }
}
