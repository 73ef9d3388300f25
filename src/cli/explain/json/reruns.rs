//! The answers of reruns in `explain --format json`.

use serde::Serialize;

use crate::cli::causes::FaultJson;
use crate::cli::json::ms;
use analysis::{Causes, Change, Hindsight, Reruns, drawback_sentences, gain_text, victim_name};
use engine::base::Dur;
use engine::rerun::readiness::{Readiness, Victim};
use engine::rerun::{Evidence, Harm, HarmKind};
use engine::world::World;

#[derive(Serialize)]
pub(super) struct RerunsJson<'a> {
    /// The events that the reruns took from `--budget`.
    events: u64,
    /// The harm of the run; null if it had none that is notable.
    harm: Option<HarmJson>,
    /// The [causes](run.md#causes) of each harm, the worst first; null if the budget was too small.
    causes: Option<Vec<HarmCausesJson<'a>>>,
    /// Every change that reduces a harm, in the order of the fields of `harm`.
    helps: Vec<HelpJson>,
    /// The number of changes that were tried.
    tried: usize,
    /// The settings of each change for which the budget was too small.
    untried: Vec<Vec<String>>,
    /// The number of [standard faults](trials.md#the-standard-faults) that the helps went through.
    faults_tried: usize,
    /// The number of those that were left out for lack of budget.
    faults_untried: usize,
    /// What one more failure would do when the run ends. Empty if clients cannot write then.
    readiness: Vec<ReadinessJson>,
}

#[derive(Serialize)]
struct HarmJson {
    /// Whether writes are still down when the run ends, or WAIT still lacks its replicas.
    no_recovery: bool,
    /// The keys of declared data and of commands that were wiped or rolled back.
    lost_keys: u64,
    /// The acknowledged writes that were lost.
    lost_writes: u64,
    /// The sum of all outages.
    downtime_ms: f64,
    /// The time for which the worst of the stuck clients could not write, or 0.
    stuck_client_ms: f64,
    /// The requests of applications that failed. Lost writes are not among them.
    failed_requests: u64,
    /// The longest time for which a replica was out of sync.
    out_of_sync_ms: f64,
    /// The number of slots that stay down, or else their mean during the outages.
    slots: u64,
    /// The fields that are only 0 because the run had no client that could show them.
    not_measured: Vec<&'static str>,
}

#[derive(Serialize)]
struct HarmCausesJson<'a> {
    /// A field of `harm`.
    harm: &'static str,
    /// The faults and commands that it needs.
    faults: Vec<FaultJson<'a>>,
}

#[derive(Serialize)]
struct HelpJson {
    /// The values of `--set` that repeat it.
    set: Vec<String>,
    /// The harm with this change, and the same seed.
    harm: HarmJson,
    /// The worst field of `harm` that it reduces, also with other seeds.
    reduces: &'static str,
    /// The worst one that it increases with the run's faults; null if there is none.
    increases: Option<&'static str>,
    /// The gain in words.
    gain: String,
    /// What gets worse with it, also under other faults, in words.
    price: String,
}

#[derive(Serialize)]
struct ReadinessJson {
    /// A master, `host:NAME` or `zone:NAME`.
    victim: String,
    /// `ready`, `no-new-clients`, `loses-data` or `no-recovery`; null if the budget was too small.
    outcome: Option<&'static str>,
    /// For how long writes would be down; null unless they come back.
    downtime_ms: Option<f64>,
}

impl RerunsJson<'_> {
    /// Must be called in English.
    pub fn of<'a>(w: &'a World, reruns: &Reruns) -> RerunsJson<'a> {
        let hindsight = reruns.hindsight.as_ref();
        let answers = reruns.readiness.iter();
        let harms = || hindsight.iter().flat_map(|it| it.original.harm.kinds());
        let causes = reruns.causes.as_ref().map(|causes| {
            Vec::from_iter(harms().filter_map(|kind| HarmCausesJson::of(w, causes, kind)))
        });
        RerunsJson {
            events: reruns.events,
            harm: hindsight.map(|it| HarmJson::of(&it.original.harm)),
            causes,
            helps: hindsight.map(HelpJson::all).unwrap_or_default(),
            tried: hindsight.map_or(0, Hindsight::tried),
            faults_tried: hindsight.map_or(0, |it| it.drills_done),
            faults_untried: hindsight
                .filter(|it| !it.helps.is_empty())
                .map_or(0, |it| it.drills - it.drills_done),
            untried: hindsight.iter().flat_map(|it| &it.untried).map(settings).collect(),
            readiness: answers.map(|(victim, it)| ReadinessJson::of(w, victim, *it)).collect(),
        }
    }
}

impl HarmCausesJson<'_> {
    fn of<'a>(w: &'a World, causes: &Causes, kind: HarmKind) -> Option<HarmCausesJson<'a>> {
        let faults = FaultJson::all(w, &causes.get(&kind)?.faults);
        Some(HarmCausesJson { harm: field_name(kind)?, faults })
    }
}

impl HelpJson {
    fn all(hindsight: &Hindsight) -> Vec<HelpJson> {
        let helps = hindsight.helps.iter().map(|help| HelpJson {
            set: settings(&help.change),
            harm: HarmJson::of(&help.run.harm),
            reduces: field_name(help.gain).unwrap_or_default(),
            increases: help.increases.and_then(field_name),
            gain: gain_text(hindsight, help),
            price: drawback_sentences(hindsight, help).join(" "),
        });
        helps.collect()
    }
}

impl ReadinessJson {
    fn of(w: &World, victim: &Victim, answer: Option<Readiness>) -> ReadinessJson {
        let outcome = answer.map(|readiness| match readiness {
            Readiness::Ready { .. } => "ready",
            Readiness::NoNewClients { .. } => "no-new-clients",
            Readiness::LosesData { .. } => "loses-data",
            Readiness::WaitFails | Readiness::NoRecovery => "no-recovery",
        });
        let downtime = answer.and_then(Readiness::downtime);
        ReadinessJson { victim: victim_name(w, victim), outcome, downtime_ms: downtime.map(ms) }
    }
}

impl HarmJson {
    fn of(harm: &Harm) -> HarmJson {
        let is_unknown = |&kind: &HarmKind| matches!(harm.evidence(kind), Evidence::NotMeasured(_));
        let time = |kind| ms(Dur(harm.amount(kind).value));
        HarmJson {
            no_recovery: harm.amount(HarmKind::NoRecovery).is_notable,
            lost_keys: harm.amount(HarmKind::LostData).value,
            lost_writes: harm.amount(HarmKind::LostWrites).value,
            downtime_ms: time(HarmKind::Downtime),
            stuck_client_ms: time(HarmKind::StuckClient),
            failed_requests: harm.amount(HarmKind::FailedRequests).value,
            out_of_sync_ms: time(HarmKind::OutOfSync),
            slots: harm.amount(HarmKind::Slots).value,
            not_measured: HarmKind::ALL
                .into_iter()
                .filter(is_unknown)
                .filter_map(field_name)
                .collect(),
        }
    }
}

fn field_name(kind: HarmKind) -> Option<&'static str> {
    Some(match kind {
        HarmKind::NoRecovery => "no_recovery",
        HarmKind::LostData => "lost_keys",
        HarmKind::LostWrites => "lost_writes",
        HarmKind::Downtime => "downtime_ms",
        HarmKind::StuckClient => "stuck_client_ms",
        HarmKind::FailedRequests => "failed_requests",
        HarmKind::OutOfSync => "out_of_sync_ms",
        HarmKind::Slots => "slots",
        HarmKind::Failovers | HarmKind::Latency => return None,
    })
}

fn settings(change: &Change) -> Vec<String> {
    change.settings.iter().map(ToString::to_string).collect()
}
