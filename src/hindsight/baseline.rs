//! Compares the harms of a changed plan with those of the unchanged one.

use crate::rerun::gain::{Differences, is_reduced};
use crate::rerun::{Amount, Harm, HarmKind};

/// A price needs less proof, because it is worse to hide one than to name one too many.
const ERRORS_FOR_PRICE: i64 = 3;

/// The harms of one plan.
pub(super) struct Harms {
    /// With the seed of the run that is being explained.
    pub own_seed: Harm,
    /// With the other seeds, as far as they were needed.
    pub other_seeds: Vec<Harm>,
}

/// In these methods, `self` belongs to the unchanged plan.
impl Harms {
    pub fn new(own_seed: Harm) -> Harms {
        Harms { own_seed, other_seeds: Vec::new() }
    }

    /// Returns the harms of the run that are clearly smaller in a changed one, the worst first.
    pub fn reduced_by(&self, changed: &Harm) -> Vec<HarmKind> {
        let kinds = self.own_seed.kinds();
        kinds.filter(|&kind| is_reduced(self.own_seed.amount(kind), changed.amount(kind))).collect()
    }

    /// Returns whether the run recovers, but a changed one does not.
    pub fn loses_recovery_in(&self, changed: &Harm) -> bool {
        changed.amount(HarmKind::NoRecovery).is_notable
            && !self.own_seed.amount(HarmKind::NoRecovery).is_notable
    }

    pub fn differences(&self, kind: HarmKind, changed: &Harms) -> Differences {
        let pairs = self.other_seeds.iter().zip(&changed.other_seeds);
        let amounts = pairs.map(|(before, after)| (before.amount(kind), after.amount(kind)));
        Differences::of(amounts, self.own_seed.amount(kind))
    }

    /// Returns whether a change pays for its `gain` with more of another harm.
    pub fn is_price(&self, kind: HarmKind, gain: HarmKind, changed: &Harms) -> bool {
        match (gain, kind) {
            // A shorter outage can have more slots down on average, and be no worse for that. It
            // can also leave a client waiting as long as before, which then counts as stuck.
            (_, HarmKind::Slots)
            | (HarmKind::NoRecovery | HarmKind::Downtime, HarmKind::StuckClient) => false,
            _ => {
                self.grows_with_own_seed(kind, changed)
                    || self.grows_with_other_seeds(kind, changed)
            }
        }
    }

    /// Returns whether `run` with the change shows clearly more of a harm, be it only by chance.
    fn grows_with_own_seed(&self, kind: HarmKind, changed: &Harms) -> bool {
        let before = self.own_seed.amount(kind);
        let after = changed.own_seed.amount(kind);
        after.is_notable && is_reduced(Amount { is_open: false, ..after }, before)
    }

    fn grows_with_other_seeds(&self, kind: HarmKind, changed: &Harms) -> bool {
        if !changed.other_seeds.iter().any(|harm| harm.amount(kind).is_notable) {
            return false;
        }
        let pairs = self.other_seeds.iter().zip(&changed.other_seeds);
        let amounts = pairs.map(|(before, after)| (before.amount(kind), seen_amount(after, kind)));
        Differences::of(amounts, seen_amount(&self.own_seed, kind)).is_loss(ERRORS_FOR_PRICE)
    }
}

/// A harm may be open only because its run has ended sooner, so only what was seen counts.
fn seen_amount(harm: &Harm, kind: HarmKind) -> Amount {
    let amount = harm.amount(kind);
    Amount { is_open: amount.is_open && kind == HarmKind::NoRecovery, ..amount }
}
