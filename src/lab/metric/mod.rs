//! The metrics of a trial. Rows store them by name, and [`Metric::parse`] is the only reader of
//! these names.

mod definitions;
mod names;
mod values;

use super::report::Scale;
use super::samples::Unit;
use definitions::METRICS;
use engine::base::{Localized, localized};
use engine::check::recovery::Recovery;
use engine::service::syncs::SyncCause;
use engine::trace::phase::{Milestones, Phase};
pub use names::{check, unknown_metric_error};
pub use values::{family, has_account, has_failover_or_ended_outage, has_recovered};
pub(crate) use values::{is_only_unsettled, is_outage_first_failover, never_forms, never_recovers};

/// The time in which an availability is measured, in ms.
const MONTH: f64 = 30.0 * 86_400_000.0;

/// A metric, in the order in which reports list them. `definitions.rs` has the name and the meaning
/// of each. A text in a variant is the value of its name's placeholder, such as a client.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Metric {
    Outage,
    Downtime,
    Outages,
    TwoMasters,
    OutageAtLeast,
    DowntimeAtLeast,
    TwoMastersAtLeast,
    FirstFailover,
    SlotsServed,
    FirstWrite,
    NewMaster,
    FailoverAtLeast,
    Phase(String),
    PfailFirst,
    PfailLast,
    FailFirst,
    FailLast,
    Scheduled,
    AnnouncedDelay,
    ElectionStart,
    VoteFirst,
    Won,
    ViewsConverged,
    StateOkLast,
    /// A time of the failover with this number.
    Later(u32, Box<Metric>),
    Gap,
    GapOf(String),
    GapAtLeast(String),
    Lost,
    LostOf(String),
    LostBy(String),
    Failovers,
    FailedFailovers,
    WritesSent,
    WritesAcked,
    WritesKept,
    WritesRefused,
    WritesUnknown,
    StaleReads,
    FailedShare,
    LatencyMedian,
    LatencyP99,
    LatencyMax,
    StaleAge,
    Lag,
    LagBytes,
    OutputBuffer,
    TimeToSync,
    TimeToSyncAtLeast,
    FullSyncs,
    FullSyncsBy(String),
    PartialSyncs,
    BufferOverflows,
    ReshardTime,
    ReshardTimeAtLeast,
    Incidents(String),
    BusBytes,
    BusMessages,
    Events,
    KeysLost,
    MastersWiped,
    TimeToFullSync,
    Unconfirmed,
    FailedRequests,
    NoNewClients,
    Unprotected,
    AnyUnprotected,
    Overloaded,
    SlotsMoved,
    CommandFailed,
    Recovered,
    NoRecovery,
    Stranded(String),
    DataWiped,
    NeedlessFailover,
    Unsettled(String),
    Stuck(String),
    Failed,
    Mechanism(String),
    Held(String),
    Violated(String),
    NotViolated(String),
    /// A metric of a recording, or one that only an earlier release had.
    Other(String),
}

/// How a metric depends on the end of the run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum EndDependence {
    /// The time of an event. It is only recorded once it is final.
    Time,
    /// A result of the faults, which is final once the deployment has recovered.
    Count,
    /// A sum or a rate over the whole run, which changes for as long as the run lasts.
    Total,
    /// 1 if something is the case in a trial.
    Flag,
}

impl Metric {
    /// Reads the name under which trials store a metric.
    pub fn parse(name: &str) -> Metric {
        let known = match name.split_once(": ") {
            Some((family, argument)) => {
                let definition = METRICS.iter().find(|known| family_of(known.name) == Some(family));
                definition.map(|known| (known.new)(argument.into()))
            }
            None if name.starts_with('#') => Metric::parse_later(name),
            None => {
                let definition = METRICS.iter().find(|known| known.name == name);
                definition.map(|known| (known.new)(String::new()))
            }
        };
        known.unwrap_or_else(|| Metric::Other(name.into()))
    }

    /// Reads a name such as `#2 won`.
    fn parse_later(name: &str) -> Option<Metric> {
        let (number, moment) = name.strip_prefix('#')?.split_once(' ')?;
        let number = number.parse().ok().filter(|&number| number > 1)?;
        let (moment, _) =
            Milestones::default().named().into_iter().find(|(it, _)| *it == moment)?;
        let metric = Metric::Later(number, Box::new(Metric::parse(moment)));
        // Other spellings of the number, such as `#02`, are not names.
        (metric.name() == name).then_some(metric)
    }

    /// Returns the name under which trials store the metric.
    pub fn name(&self) -> String {
        if let Metric::Later(number, time) = self {
            return format!("#{number} {}", time.name());
        }
        let argument = self.argument().unwrap_or_default();
        let Some(known) = self.definition() else { return argument.into() };
        match family_of(known.name) {
            Some(family) => format!("{family}: {argument}"),
            None => known.name.into(),
        }
    }

    /// Returns the name as an identifier, with its unit if it is a time.
    pub(crate) fn identifier(&self) -> String {
        let name = identifier(&self.name().replace('#', "failover "));
        if self.scale() == Scale::Time { name + "_ms" } else { name }
    }

    fn argument(&self) -> Option<&str> {
        match self {
            Metric::Phase(text)
            | Metric::GapOf(text)
            | Metric::GapAtLeast(text)
            | Metric::LostOf(text)
            | Metric::LostBy(text)
            | Metric::FullSyncsBy(text)
            | Metric::Incidents(text)
            | Metric::Unsettled(text)
            | Metric::Stranded(text)
            | Metric::Stuck(text)
            | Metric::Mechanism(text)
            | Metric::Held(text)
            | Metric::Violated(text)
            | Metric::NotViolated(text)
            | Metric::Other(text) => Some(text),
            _ => None,
        }
    }

    pub(crate) fn of_phase(phase: Phase, by_sentinels: bool) -> Metric {
        Metric::Phase(phase.key(by_sentinels).into())
    }

    /// Returns the phase that the metric measures.
    pub(crate) fn phase(&self) -> Option<Phase> {
        let Metric::Phase(key) = self else { return None };
        Phase::with_key(key, false).or(Phase::with_key(key, true))
    }

    /// Turns a time of a later failover into that of the first. Returns other metrics as they are.
    pub fn in_first_failover(&self) -> &Metric {
        if let Metric::Later(_, time) = self { time } else { self }
    }

    /// Returns a key that sorts metrics as reports list them.
    pub(crate) fn position(&self) -> impl Ord + use<> {
        match self.phase() {
            Some(phase) => (Metric::Phase(String::new()), Some(phase)),
            None => (self.clone(), None),
        }
    }

    pub(crate) fn dependence(&self) -> EndDependence {
        match self.definition() {
            Some(known) => known.dependence,
            None if Unit::of(&self.name()) == Unit::Ms => EndDependence::Time,
            None => EndDependence::Total,
        }
    }

    /// Returns whether reports derive the metric for any trials, although none stores it.
    pub fn is_derived(&self) -> bool {
        matches!(
            self,
            Metric::Failed | Metric::NoRecovery | Metric::Stranded(_) | Metric::DataWiped
        ) || self.allowed_downtime().is_some()
    }

    pub(crate) fn is_flag(&self) -> bool {
        self.dependence() == EndDependence::Flag
    }

    pub(crate) fn scale(&self) -> Scale {
        match self {
            Metric::FailedShare => Scale::FineShare,
            Metric::LagBytes | Metric::OutputBuffer => Scale::Size,
            _ if self.is_flag() => Scale::Share,
            _ if self.is_bound() || self.dependence() == EndDependence::Time => Scale::Time,
            _ => Scale::Number,
        }
    }

    /// Returns whether a deployment does not get over this harm by itself.
    pub(crate) fn is_fatal(&self) -> bool {
        matches!(self, Metric::DataWiped | Metric::NoNewClients) || self.is_endless()
    }

    /// Returns whether the metric says that writes never come back, for all clients or for one.
    pub(crate) fn is_endless(&self) -> bool {
        matches!(self, Metric::NoRecovery | Metric::Stranded(_))
    }

    /// Returns whether less of it is always better.
    pub(crate) fn is_harm(&self) -> bool {
        !matches!(
            self,
            // A share shrinks when a trial goes on.
            Metric::FailedShare
                | Metric::Failovers
                | Metric::WritesSent
                | Metric::WritesAcked
                | Metric::WritesKept
                | Metric::PartialSyncs
                | Metric::SlotsMoved
                | Metric::Incidents(_)
                | Metric::BusBytes
                | Metric::BusMessages
                | Metric::Events
                | Metric::Recovered
                | Metric::Mechanism(_)
                | Metric::Held(_)
                | Metric::Other(_)
        )
    }

    /// Returns the metric that holds the lower bound of this time while it is not over. A time that
    /// has one is exact without it, whether the trial has recovered or not.
    pub(crate) fn bound(&self) -> Option<Metric> {
        Some(match self {
            Metric::Outage => Metric::OutageAtLeast,
            Metric::Downtime => Metric::DowntimeAtLeast,
            Metric::TwoMasters => Metric::TwoMastersAtLeast,
            Metric::GapOf(client) => Metric::GapAtLeast(client.clone()),
            Metric::TimeToSync => Metric::TimeToSyncAtLeast,
            Metric::ReshardTime => Metric::ReshardTimeAtLeast,
            _ => return None,
        })
    }

    /// Returns whether the metric only holds the lower bound of another one.
    pub fn is_bound(&self) -> bool {
        matches!(self, Metric::OutageAtLeast | Metric::GapAtLeast(_)) || self.is_bound_of_account()
    }

    fn is_bound_of_account(&self) -> bool {
        matches!(
            self,
            Metric::DowntimeAtLeast
                | Metric::TwoMastersAtLeast
                | Metric::FailoverAtLeast
                | Metric::TimeToSyncAtLeast
                | Metric::ReshardTimeAtLeast
        )
    }

    /// Returns whether this is a time from the account of the service, which is 0 if its event does
    /// not occur.
    pub(crate) fn is_service_time(&self) -> bool {
        matches!(self, Metric::Outage | Metric::Downtime | Metric::TwoMasters)
    }

    /// Returns whether the metric times a step of the cluster protocol, such as `pfail_first`.
    pub(crate) fn is_internal_timer(&self) -> bool {
        (Metric::PfailFirst..=Metric::StateOkLast).contains(self.in_first_failover())
    }

    /// Returns whether the metric is about requests, replication or the work of redis-cli.
    pub fn is_of_experience(&self) -> bool {
        (Metric::FailedShare..Metric::BusBytes).contains(self)
    }

    /// Returns whether only trials of model 20 and later can have the metric.
    pub(crate) fn is_since_model_20(&self) -> bool {
        (Metric::KeysLost..=Metric::Unconfirmed).contains(self)
    }

    pub(crate) fn is_since_model_22(&self) -> bool {
        (Metric::FailedRequests..=Metric::Unprotected).contains(self)
    }

    pub(crate) fn is_since_model_23(&self) -> bool {
        matches!(self, Metric::AnyUnprotected | Metric::Overloaded)
    }

    pub(crate) fn is_since_model_24(&self) -> bool {
        matches!(self, Metric::SlotsMoved | Metric::CommandFailed)
    }

    /// Returns whether only trials that [have the account](has_account) can have the metric.
    pub fn needs_account(&self) -> bool {
        self.is_service_time()
            || self.is_bound_of_account()
            || matches!(self, Metric::Outages | Metric::Stuck(_) | Metric::Unsettled(_))
    }

    /// Returns whether trials without the account may have another value for the same run.
    pub(crate) fn is_corrected_by_account(&self) -> bool {
        let corrected =
            [Metric::Recovered, Metric::OutageAtLeast, Metric::Failovers, Metric::SlotsServed];
        corrected.contains(self.in_first_failover()) || self.phase() == Some(Phase::FirstWrite)
    }

    /// Returns whether trials of earlier releases lack the metric: those of requests, of
    /// replication, of single clients, and of the first write after a promotion by sentinels.
    pub(crate) fn is_missing_in_old_releases(&self) -> bool {
        self.is_of_experience()
            || self.is_since_model_20()
            || self.is_since_model_22()
            || self.is_since_model_23()
            || self.is_since_model_24()
            || matches!(self, Metric::LostOf(_) | Metric::GapOf(_) | Metric::GapAtLeast(_))
            || [Metric::FirstWrite, Metric::of_phase(Phase::FirstWrite, true)].contains(self)
    }

    /// Returns the downtime in ms that the availability of [`Metric::Incidents`] allows a month.
    pub(crate) fn allowed_downtime(&self) -> Option<f64> {
        let Metric::Incidents(target) = self else { return None };
        let percent: f64 = target.strip_suffix('%')?.trim().parse().ok()?;
        (0.0..100.0).contains(&percent).then(|| (MONTH * (100.0 - percent) / 100.0).round())
    }
}

/// Joins the words of a name with underscores, in lower case.
pub(crate) fn identifier(name: &str) -> String {
    let words = name.split(|c: char| !c.is_alphanumeric()).filter(|word| !word.is_empty());
    Vec::from_iter(words).join("_").to_lowercase()
}

/// Returns the part of a name before its placeholder, such as `stuck` of `stuck: CLIENT`.
fn family_of(name: &str) -> Option<&str> {
    name.split_once(": ").map(|(family, _)| family)
}

impl From<SyncCause> for Metric {
    fn from(cause: SyncCause) -> Metric {
        let key = match cause {
            SyncCause::NoHistory => "no history",
            SyncCause::OtherHistory => "other history",
            SyncCause::Backlog => "backlog",
            SyncCause::OutputBuffer => "output buffer",
            SyncCause::Timeout => "timeout",
            SyncCause::Interrupted => "interrupted",
            SyncCause::Unknown => "unknown",
        };
        Metric::FullSyncsBy(key.into())
    }
}

impl From<Unsettled> for Metric {
    fn from(what: Unsettled) -> Metric {
        let key = match what {
            Unsettled::Work => "work",
            Unsettled::TwoMasters => "two masters",
            Unsettled::Servers => "servers",
            Unsettled::Clients => "clients",
        };
        Metric::Unsettled(key.into())
    }
}

/// Why a trial has not recovered, although writes were served when it ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Unsettled {
    Work,
    TwoMasters,
    Servers,
    Clients,
}

impl Unsettled {
    pub(crate) const ALL: [Unsettled; 4] =
        [Unsettled::Work, Unsettled::TwoMasters, Unsettled::Servers, Unsettled::Clients];

    pub(super) fn of(state: Recovery) -> Option<Unsettled> {
        match state {
            Recovery::WorkUnderWay => Some(Unsettled::Work),
            Recovery::TwoMasters => Some(Unsettled::TwoMasters),
            Recovery::MastersDown(_) | Recovery::Refusing | Recovery::Unsettled => {
                Some(Unsettled::Servers)
            }
            Recovery::ClientsWaiting => Some(Unsettled::Clients),
            Recovery::Complete => None,
        }
    }

    /// Returns a clause about the end of a trial.
    pub(crate) fn text(self) -> Localized {
        match self {
            Unsettled::Work => localized("a step was still under way", "还有步骤正在进行"),
            Unsettled::TwoMasters => localized("there were two masters", "存在两个主节点"),
            Unsettled::Servers => {
                localized("the servers did not agree yet", "各服务器尚未达成一致")
            }
            Unsettled::Clients => localized("a client still could not write", "还有客户端写不进去"),
        }
    }
}

/// Returns the keys of the phases of all kinds of failovers, in order.
pub(crate) fn phase_keys() -> Vec<&'static str> {
    let mut keys: Vec<_> = Phase::ALL.iter().flat_map(|p| [p.key(false), p.key(true)]).collect();
    keys.dedup();
    keys
}
