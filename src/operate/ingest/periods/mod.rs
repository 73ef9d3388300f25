//! The periods in which some writes found no master, or two masters took them.
//!
//! Each log shows a part of an outage. `spells` collects these parts, and those that overlap are
//! one period. A part has only the time that its lines prove, so a period is a lower bound.

mod spells;
mod suspicions;
mod takeovers;

use std::collections::BTreeSet;

use super::activity::LogActivity;
use super::incident::Incident;
use super::meanings::meaning;
use super::outage::{Sign, time_of_day};
use super::servers::LoggedServers;
use super::verdict::Quote;
use super::{LogPeriod, distance, elapsed};
use engine::base::{Dur, listed, tr};
use engine::redis::registry::Registry;
use engine::trace::Trace;
use spells::{Spell, SpellEnd};
use support::Order as _;
use takeovers::Takeovers;

/// The time within which the news of a change reaches all logs.
pub(super) const NEWS_TIME: Dur = Dur::secs(2);

/// What was wrong with a master. One that often causes others comes before them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Lapse {
    Stopped,
    /// The others got no valid reply from it.
    Silent,
    ClusterDown,
    DiskError,
    /// It held writes back for a manual failover.
    Paused,
    /// It remained a master after it had been replaced.
    SecondMaster,
    /// It refused commands after it had been replaced, because it reached too few nodes.
    CutOff,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PeriodEnd {
    Failover,
    /// The same masters serve again.
    Return,
    StepDown,
}

#[derive(Clone, Debug)]
pub struct Period {
    pub lapse: Lapse,
    pub masters: Vec<String>,
    pub from: u64,
    pub to: u64,
    /// The evidence for `from`.
    pub sign: Sign,
    /// Only known if the masters have stopped, and their logs show when they last worked.
    pub at_most: Option<Dur>,
    /// `None` if it goes on when the logs end.
    pub end: Option<PeriodEnd>,
    /// The server whose promotion has ended it.
    successor: Option<String>,
    /// `None` if no line marks the beginning.
    pub first_line: Option<Quote>,
    pub last_line: Option<Quote>,
}

impl Period {
    pub fn at_least(&self) -> Dur {
        elapsed(self.from, self.to)
    }

    pub(super) fn span(&self) -> LogPeriod {
        LogPeriod { first: self.from, last: self.to }
    }

    /// Describes an outage in a sentence without a full stop.
    pub fn title(&self) -> String {
        let time = self.at_least().readable();
        let who = listed(&self.masters);
        let was = if self.masters.len() == 1 { "was" } else { "were" };
        let event = match (self.end, self.lapse) {
            (None, _) => {
                return tr!(
                    "An outage of at least {time} is not over",
                    "不可用已持续至少 {time}，仍未恢复"
                );
            }
            (Some(PeriodEnd::Failover), _) => match &self.successor {
                Some(new) => tr!("{new} took over from {who}", "{new} 接替 {who}"),
                None => tr!("{who} {was} replaced", "{who} 被接替"),
            },
            (_, Lapse::Stopped) if let (None, Some(most)) = (&self.first_line, self.at_most) => {
                let most = most.readable();
                let length = if self.at_least() < Dur::secs(1) {
                    tr!("at most {most}", "最多 {most}")
                } else {
                    tr!("between {time} and {most}", "介于 {time} 和 {most} 之间")
                };
                return tr!(
                    "{who} restarted without a logged shutdown, and {was} down for {length}",
                    "{who} 重启了，此前没有关闭的记录，不可用的时间{length}"
                );
            }
            (_, Lapse::Stopped) => tr!("{who} {was} started again", "{who} 重新启动"),
            (_, Lapse::Silent) => tr!("{who} replied again", "{who} 恢复响应"),
            (_, Lapse::ClusterDown) => {
                tr!("{who} reported cluster_state:ok again", "{who} 重新报告 cluster_state:ok")
            }
            (_, Lapse::DiskError) => {
                tr!("{who} could write to the disk again", "{who} 能重新写入磁盘")
            }
            _ => {
                tr!("{who} gave up a manual failover", "{who} 放弃手动故障转移")
            }
        };
        tr!(
            "An outage of at least {time} ended when {event}",
            "不可用至少持续了 {time}，直到 {event}"
        )
    }

    /// Says what its first line means, if that is a request to shut down.
    pub fn meaning(&self, names: &Registry) -> Option<String> {
        let line = self.first_line.as_ref().filter(|_| self.sign == Sign::Exit)?;
        meaning(&line.text, &[names.host_name(line.host)], names)
    }

    fn incident(&self) -> Incident {
        let master = if let [only] = &self.masters[..] { Some(only.clone()) } else { None };
        Incident {
            title: Some(self.title()),
            lasted_until: Some(self.to),
            ended: self.end.map(|_| self.to),
            period: Some(self.clone()),
            ..Incident::new(master, Some((self.from, self.sign)))
        }
    }

    fn overlaps(&self, incident: &Incident) -> bool {
        let LogPeriod { first, last } = incident.proven_span();
        elapsed(self.to, first) <= NEWS_TIME && elapsed(last, self.from) <= NEWS_TIME
    }
}

/// The sources of the periods.
#[derive(Clone, Copy)]
pub(super) struct PeriodSources<'a> {
    pub trace: &'a Trace,
    pub servers: LoggedServers<'a>,
    pub activity: &'a LogActivity,
    pub incidents: &'a [Incident],
    pub node_timeout: Dur,
    /// The end of the logs, if writes fail then.
    pub failing_until: Option<u64>,
}

/// Returns all periods in chronological order.
pub(super) fn find(sources: PeriodSources<'_>) -> Vec<Period> {
    let takeovers = Takeovers::of(sources);
    let groups = overlapping(spells::find(sources, &takeovers), sources);
    let mut periods = takeovers.aftermaths();
    periods.extend(groups.iter().filter_map(|spells| join(spells, sources, &takeovers)));
    // Manual failovers and their news take a moment.
    periods.retain(|period| period.lapse < Lapse::Paused || period.at_least() >= Dur::secs(1));
    periods.order_by_key(|period| period.from);
    periods
}

/// Groups spells that are sorted by their beginnings. Outside a cluster, each master has outages of
/// its own.
fn overlapping(spells: Vec<Spell>, sources: PeriodSources<'_>) -> Vec<Vec<Spell>> {
    let servers = sources.servers;
    let has_cluster = servers.all().any(|server| server.cluster.is_enabled);
    let is_in_cluster = |spell: &Spell| {
        let server = spell.host.and_then(|host| servers.get(host));
        server.map_or(has_cluster, |server| server.cluster.is_enabled)
    };
    let mut done = Vec::new();
    let mut open: Vec<Vec<Spell>> = Vec::new();
    for spell in spells {
        let is_near = |other: &Spell| elapsed(other.to, spell.from) <= NEWS_TIME;
        done.extend(open.extract_if(.., |group| !group.iter().any(is_near)));
        let goes_on =
            |other: &Spell| spell.continues(other, sources.node_timeout, is_in_cluster(&spell));
        let is_related = |other: &Spell| {
            is_in_cluster(other) && is_in_cluster(&spell) || other.may_share_master(&spell)
        };
        match open
            .iter_mut()
            .rfind(|group| group.iter().any(goes_on) && group.iter().any(is_related))
        {
            Some(group) => group.push(spell),
            None => open.push(vec![spell]),
        }
    }
    done.extend(open);
    done
}

/// Returns the period that overlapping spells form. They are sorted by their beginnings.
fn join(spells: &[Spell], sources: PeriodSources<'_>, takeovers: &Takeovers<'_>) -> Option<Period> {
    let first = spells.first()?;
    let last = spells.iter().max_by_key(|spell| spell.to)?;
    let is_absence = |spell: &&Spell| spell.lapse <= Lapse::Silent;
    let returned = spells.iter().filter(is_absence).filter(|it| it.end == SpellEnd::Return);
    let last_return = returned.map(|spell| spell.to).max().unwrap_or(first.from);
    let end = if spells.iter().any(|spell| spell.end == SpellEnd::Open) {
        None
    } else if takeovers.has_one_between(last_return, last.to + NEWS_TIME.0)
        || spells.iter().all(|spell| spell.end == SpellEnd::Takeover)
    {
        Some(PeriodEnd::Failover)
    } else {
        Some(PeriodEnd::Return)
    };
    let promotion = takeovers.promotion_between(last_return, last.to + NEWS_TIME.0);
    let mut decisive = Vec::from_iter(spells);
    if end == Some(PeriodEnd::Return) {
        decisive.retain(|spell| spell.end == SpellEnd::Return);
    }
    let lapse = decisive.iter().map(|spell| spell.lapse).min().unwrap_or(first.lapse);
    decisive.retain(|spell| spell.lapse == lapse);
    let masters = BTreeSet::from_iter(decisive.iter().map(|spell| spell.name.clone()));
    Some(Period {
        lapse,
        masters: Vec::from_iter(masters),
        from: first.from,
        to: last.to,
        sign: first.sign,
        at_most: end.and(earliest_start(spells, sources.activity)).map(|at| {
            let lines = spells.iter().filter_map(|spell| spell.last_line.as_ref());
            elapsed(at, lines.map(|line| line.clock).fold(last.to, u64::max)) + NEWS_TIME
        }),
        end,
        successor: promotion.map(|line| sources.servers.name(line.host).into()),
        first_line: first.first_line.clone(),
        last_line: last.last_line.as_ref().or(promotion).cloned(),
    })
}

/// Returns when the absent masters last logged, if a period begins with a process that stops.
fn earliest_start(spells: &[Spell], activity: &LogActivity) -> Option<u64> {
    let first = spells.first().filter(|spell| spell.lapse == Lapse::Stopped)?;
    let mut earliest = first.from;
    for spell in spells.iter().filter(|spell| spell.lapse <= Lapse::Silent) {
        if spell.host != first.host || first.sign != Sign::Exit {
            earliest = earliest
                .min(activity.last_silence_before(spell.host?, first.from.saturating_sub(1))?);
        }
    }
    Some(earliest)
}

/// Gives each outage to the incident that tells how it ended, or else adds one.
pub(super) fn add_to_incidents(periods: &[Period], incidents: &mut Vec<Incident>) {
    for period in periods.iter().filter(|it| it.lapse == Lapse::CutOff && it.end.is_some()) {
        let (name, until) = (&period.masters[0], time_of_day(period.to));
        if let Some(failover) =
            incidents.iter_mut().rfind(|it| &it.recap.master == name && period.overlaps(it))
        {
            failover.remarks.push(tr!(
                "{name} refused commands until {until}, so the outage was longer for clients on \
                 its side",
                "{name} 直到 {until} 都拒绝执行命令，所以它那一侧的客户端不可用的时间更长"
            ));
        }
    }
    for period in periods.iter().filter(|period| period.lapse <= Lapse::Paused) {
        let is_of_it =
            |incident: &Incident| period.masters.iter().any(|name| name == incident.server());
        let tells_end = |incident: &&mut Incident| {
            let is_failover = incident.recap.successor.is_some();
            let fits = match period.end {
                None => !incident.is_over(),
                Some(PeriodEnd::Failover) => is_failover || incident.recap.milestones.is_manual,
                Some(_) if incident.is_over() => !is_failover,
                // The master's own log may show a return that no sentinel has logged.
                Some(_) => {
                    is_of_it(incident) && elapsed(period.to, incident.last_time()) <= NEWS_TIME
                }
            };
            fits && incident.period.is_none() && !incident.is_data_loss && period.overlaps(incident)
        };
        let best = incidents.iter_mut().rev().filter(tells_end).min_by_key(|incident| {
            let is_other = period.end != Some(PeriodEnd::Failover) && !is_of_it(incident);
            (is_other, distance(incident.last_time(), period.to))
        });
        if let Some(incident) = best {
            incident.ended = incident.ended.or(period.end.map(|_| period.to));
            incident.period = Some(period.clone());
        } else {
            incidents.push(period.incident());
        }
    }
    incidents.order_by_key(Incident::first_time);
}
