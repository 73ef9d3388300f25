//! Tells a real difference between two plans from what other seeds do by chance.

use super::Amount;

/// Differences are in thousandths of a harm.
const WHOLE: i64 = 1000;
/// A change has to remove at least this part of the harm of the run itself.
const MIN_OWN_GAIN: i64 = WHOLE / 5;
/// And at least this part on average, with other seeds.
const MIN_MEAN_GAIN: i64 = WHOLE / 10;

/// The differences between two plans in one kind of harm, seed by seed.
pub struct Differences {
    /// Positive where the second plan does less harm.
    gains: Vec<i64>,
}

/// Returns by how much a harm has shrunk, as a part of the largest of the three amounts. So one run
/// that never recovers does not drown all others, and small harms count little beside the `usual`.
fn difference(before: Amount, after: Amount, usual: Amount) -> i64 {
    let largest = before.weight().max(after.weight()).max(usual.weight()).max(1);
    (before.weight() as i64 - after.weight() as i64) * WHOLE / largest as i64
}

/// Returns whether the second of two runs with one seed is clearly better.
pub fn is_reduced(before: Amount, after: Amount) -> bool {
    difference(before, after, before) >= MIN_OWN_GAIN
}

impl Differences {
    /// `usual` is the amount of the run that is being explained.
    pub fn of(pairs: impl IntoIterator<Item = (Amount, Amount)>, usual: Amount) -> Differences {
        let pairs = pairs.into_iter();
        Differences {
            gains: pairs.map(|(before, after)| difference(before, after, usual)).collect(),
        }
    }

    /// Returns whether the mean gain is worth a change, and more than this many standard errors.
    pub fn is_gain(&self, errors: i64) -> bool {
        self.exceeds(self.gains.iter().sum(), errors)
    }

    /// Returns whether the harm grows with more than one seed in five, whatever its mean does.
    pub fn is_gamble(&self) -> bool {
        self.gains.iter().filter(|&&difference| difference < 0).count() * 5 > self.gains.len()
    }

    /// Like [`Differences::is_gain`], for a harm that has grown.
    pub fn is_loss(&self, errors: i64) -> bool {
        self.exceeds(-self.gains.iter().sum::<i64>(), errors)
    }

    /// This is the paired t-test, squared so that it needs only integers.
    fn exceeds(&self, sum: i64, errors: i64) -> bool {
        let count = self.gains.len() as i64;
        let squares: i64 = self.gains.iter().map(|difference| difference * difference).sum();
        let spread = count * squares - sum * sum;
        sum >= MIN_MEAN_GAIN * count && sum * sum * (count - 1) > errors * errors * spread
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn amount(value: u64) -> Amount {
        Amount { value, ..Amount::default() }
    }

    fn differences(before: [u64; 8], after: [u64; 8]) -> Differences {
        Differences::of(before.map(amount).into_iter().zip(after.map(amount)), amount(before[0]))
    }

    #[test]
    fn a_gain_has_to_exceed_the_spread_of_the_seeds() {
        let outages = [19, 17, 22, 18, 21, 16, 20, 23];
        assert!(differences(outages, [7, 6, 8, 7, 6, 8, 7, 7]).is_gain(6));
        assert!(!differences(outages, [16, 21, 15, 19, 14, 18, 17, 16]).is_gain(6));
        assert!(!differences(outages, outages).is_gain(0));
        assert!(differences([7, 6, 8, 7, 6, 8, 7, 7], outages).is_loss(6));
    }

    #[test]
    fn a_gain_that_often_backfires_is_a_gamble() {
        assert!(differences([36; 8], [20, 20, 47, 20, 20, 47, 20, 20]).is_gamble());
        assert!(!differences([36; 8], [20, 20, 47, 20, 20, 36, 20, 20]).is_gamble());
    }

    #[test]
    fn a_steady_but_tiny_gain_is_none() {
        assert!(!differences([1000; 8], [990; 8]).is_gain(6));
    }

    #[test]
    fn one_endless_run_does_not_hide_a_gain() {
        let endless = Amount { is_open: true, ..amount(90) };
        let pairs = [(amount(20), amount(7)); 7].into_iter().chain([(endless, amount(8))]);
        assert!(Differences::of(pairs, amount(20)).is_gain(6));
    }
}
