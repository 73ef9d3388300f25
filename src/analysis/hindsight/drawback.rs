//! Finds the harms that a change adds, from runs with and without it.

use engine::base::Dur;
use engine::rerun::drills::{PAUSE, StandardFault};
use engine::rerun::gain::{Differences, is_reduced};
use engine::rerun::judging::{self, Losses};
use engine::rerun::{Amount, Harm, HarmKind};
use support::Order as _;

/// Fewer additional failed requests are no drawback.
const NOTABLE_FAILURES: u64 = 20;

/// A harm that grows with a change.
#[derive(Clone, Copy, Debug)]
pub(super) struct Drawback {
    pub kind: HarmKind,
    /// The amounts in one pair of runs that shows it.
    pub before: Amount,
    pub after: Amount,
    pub occasion: Occasion,
}

/// The runs in which a drawback was seen.
#[derive(Clone, Copy, Debug)]
pub(super) enum Occasion {
    OwnSeed,
    OtherSeeds,
    /// The run's own faults, with the clients of a drill.
    OtherClients,
    /// A master freezes for this long, which only a shortened timeout takes for a failure.
    Pause(Dur),
    Drill(&'static StandardFault),
}

impl Occasion {
    fn fault(self) -> Option<&'static StandardFault> {
        match self {
            Occasion::Drill(fault) => Some(fault),
            Occasion::Pause(_) => Some(&PAUSE),
            Occasion::OwnSeed | Occasion::OtherSeeds | Occasion::OtherClients => None,
        }
    }
}

/// The harms without and with a change, seed by seed.
pub(super) struct PairedRuns<'a> {
    pub before: &'a [Harm],
    pub after: &'a [Harm],
    /// The harm that the change reduces.
    pub gain: Option<HarmKind>,
    pub occasion: Occasion,
}

impl PairedRuns<'_> {
    /// Returns the harms that have grown on average, be it only by chance.
    pub fn suspects(&self) -> impl Iterator<Item = HarmKind> {
        self.kinds().filter(|&kind| self.differences(kind).is_loss(0))
    }

    /// Returns the harms that have grown, the worst first. A drawback needs less proof than a gain,
    /// because it is worse to hide one than to name one too many.
    pub fn drawbacks(&self) -> Vec<Drawback> {
        let grown = self.kinds().filter(|&kind| {
            let errors = if kind <= HarmKind::LostWrites { 1 } else { 2 };
            self.differences(kind).is_loss(errors) && !self.was_spared_once(kind)
        });
        grown.map(|kind| self.median_rise(kind)).collect()
    }

    /// Returns whether a harm has only grown with one seed, to what the unchanged plan has with
    /// most others.
    fn was_spared_once(&self, kind: HarmKind) -> bool {
        let pairs = self.amounts(kind);
        let grown =
            Vec::from_iter(pairs.iter().filter(|(before, after)| is_reduced(*after, *before)));
        let [&(_, after)] = grown[..] else { return false };
        let as_bad = pairs.iter().filter(|(before, _)| !is_reduced(after, *before));
        2 * as_bad.count() > pairs.len()
    }

    fn median_rise(&self, kind: HarmKind) -> Drawback {
        let mut grown = self.amounts(kind);
        grown.retain(|(before, after)| after.weight() > before.weight());
        // A slight rise would misstate what other seeds show.
        if grown.iter().any(|&(before, after)| is_reduced(after, before)) {
            grown.retain(|&(before, after)| is_reduced(after, before));
        }
        grown.order_by_key(|(before, after)| after.weight() - before.weight());
        let (before, after) = grown[grown.len() / 2];
        Drawback { kind, before, after, occasion: self.occasion }
    }

    /// Returns the harms that are clearly larger in the first pair, be it only by chance.
    pub fn rises_in_first_pair(&self) -> Vec<Drawback> {
        let mut rises = Vec::new();
        for kind in self.kinds() {
            let (before, after) = self.amounts(kind)[0];
            let is_notable = after.is_notable
                || kind == HarmKind::FailedRequests
                    && after.value >= before.value + NOTABLE_FAILURES;
            if is_notable && is_reduced(after, before) {
                rises.push(Drawback { kind, before, after, occasion: self.occasion });
            }
        }
        rises
    }

    /// Returns the kinds of harm that can be a drawback, the worst first.
    fn kinds(&self) -> impl Iterator<Item = HarmKind> {
        HarmKind::ALL.into_iter().filter(|&kind| match kind {
            _ if !judging::counts(kind, self.occasion.fault()) => false,
            HarmKind::LostWrites if self.has_only_more_to_lose() => false,
            // A shorter outage can have more slots down on average, and be no worse for that. It
            // can also leave a client waiting as long as before, which then counts as stuck.
            HarmKind::Slots => false,
            HarmKind::StuckClient if self.shortens_outage() => false,
            // Nothing is worse than a client that stays stuck anyway.
            HarmKind::StuckClient if self.before.iter().all(|it| it.amount(kind).is_open) => false,
            // A longer outage or a needless failover says the same, and a count that is still
            // growing may get as high.
            HarmKind::FailedRequests => {
                !self.lengthens_outage()
                    && !self.adds_needless_failovers()
                    && !self.before.iter().any(|it| it.amount(kind).is_open)
            }
            HarmKind::Failovers => true,
            // Latency leaves out the requests that fail, so the same ones have to succeed.
            HarmKind::Latency => {
                self.gain != Some(HarmKind::StuckClient) && !self.lengthens_outage()
            }
            _ => self.after.iter().any(|harm| harm.amount(kind).is_notable),
        })
    }

    fn has_only_more_to_lose(&self) -> bool {
        let pairs = self.before.len().min(self.after.len());
        let losses = |harms: &[Harm]| {
            let sum = |kind| harms[..pairs].iter().map(|harm| harm.amount(kind).value).sum();
            Losses { writes: sum(HarmKind::LostWrites), downtime: sum(HarmKind::Downtime) }
        };
        let fault = self.occasion.fault();
        judging::has_only_more_to_lose(fault, losses(self.after), losses(self.before))
    }

    fn adds_needless_failovers(&self) -> bool {
        let pairs = self.amounts(HarmKind::Failovers);
        judging::counts(HarmKind::Failovers, self.occasion.fault())
            && pairs.iter().all(|(before, after)| after.value > before.value)
    }

    fn lengthens_outage(&self) -> bool {
        let pairs = self.amounts(HarmKind::Downtime);
        pairs.into_iter().any(|(before, after)| is_reduced(after, before))
    }

    fn shortens_outage(&self) -> bool {
        let pairs = self.amounts(HarmKind::Downtime);
        matches!(self.gain, Some(HarmKind::NoRecovery | HarmKind::Downtime))
            || pairs.into_iter().all(|(before, after)| is_reduced(before, after))
    }

    fn differences(&self, kind: HarmKind) -> Differences {
        // A difference counts from a tenth of this on.
        let scale = match kind {
            HarmKind::LostWrites if self.before.iter().any(|it| it.amount(kind).is_notable) => 20,
            HarmKind::Downtime | HarmKind::StuckClient | HarmKind::OutOfSync => Dur::secs(5).0,
            HarmKind::FailedRequests => 10 * NOTABLE_FAILURES,
            HarmKind::Latency => Dur::ms(1).0,
            _ => 1,
        };
        Differences::of(self.amounts(kind), Amount::plain(scale))
    }

    fn amounts(&self, kind: HarmKind) -> Vec<(Amount, Amount)> {
        // A harm may be open only because its run has ended sooner, so only what was seen counts.
        let seen = |harm: &Harm| {
            let amount = harm.amount(kind);
            Amount { is_open: amount.is_open && kind == HarmKind::NoRecovery, ..amount }
        };
        // A client that now counts as stuck may have waited even longer in an outage.
        let seen_before = |harm: &Harm| {
            let outage = harm.amount(HarmKind::Downtime).value;
            let mut amount = seen(harm);
            if kind == HarmKind::StuckClient {
                amount.value = amount.value.max(outage);
            }
            amount
        };
        self.before.iter().map(seen_before).zip(self.after.iter().map(seen)).collect()
    }
}
