//! Assesses how evenly keys are spread across the masters, based on the output of
//! `redis-cli --cluster info`.

use crate::base::tr;

/// A line such as `10.0.0.1:7000 (a1a1a1a1...) -> 5000 keys | 5461 slots | 1 slaves.`
struct MasterLine<'a> {
    address: &'a str,
    keys: u64,
    slots: u64,
}

impl<'a> MasterLine<'a> {
    fn parse(line: &'a str) -> Option<MasterLine<'a>> {
        let (node, counts) = line.trim().split_once(" -> ")?;
        let mut counts = counts.split(" | ").map(|count| count.split_once(' '));
        let mut next = |unit: &str| {
            let (number, what) = counts.next()??;
            if what.starts_with(unit) { number.parse().ok() } else { None }
        };
        let keys = next("key")?;
        let slots = next("slot")?;
        Some(MasterLine { address: node.split(' ').next()?, keys, slots })
    }
}

/// How the fullest master compares with the mean.
pub struct KeySpread {
    fullest: String,
    /// How far it is above the mean, and how far random keys would deviate, as shares of the mean.
    above: f64,
    chance: f64,
}

impl KeySpread {
    /// Returns `None` if the output lists fewer than two masters or no keys, or if the masters'
    /// slot counts differ by more than 1%.
    pub fn of(text: &str) -> Option<KeySpread> {
        let masters: Vec<MasterLine<'_>> = text.lines().filter_map(MasterLine::parse).collect();
        let fullest = masters.iter().max_by_key(|m| m.keys)?;
        let least = masters.iter().map(|m| m.slots).min()?;
        let most = masters.iter().map(|m| m.slots).max()?;
        let total = masters.iter().map(|m| m.keys).sum::<u64>() as f64;
        let count = masters.len() as f64;
        if masters.len() < 2 || total == 0.0 || (most - least) * 100 > most {
            return None;
        }
        let above = fullest.keys as f64 * count / total - 1.0;
        // The standard deviation of a binomial distribution, relative to its mean.
        let chance = ((count - 1.0) / total).sqrt();
        Some(KeySpread { fullest: fullest.address.into(), above, chance })
    }

    /// Returns whether the fullest master has more keys than chance explains.
    fn is_skewed(&self) -> bool {
        const MAX_DEVIATIONS: f64 = 3.0;
        self.above > MAX_DEVIATIONS * self.chance
    }

    /// Returns sentences without the final full stop.
    pub fn describe(&self) -> String {
        let found = tr!(
            "{} has {:.1}% more keys than the average",
            "{} 的键比平均值多 {:.1}%",
            self.fullest,
            self.above * 100.0
        );
        let comparison = tr!(
            "{found}, and with random keys, about {:.2}% are expected",
            "{found}，而键随机分布时约为 {:.2}%",
            self.chance * 100.0
        );
        if !self.is_skewed() {
            return comparison;
        }
        tr!(
            "{comparison}. A few hash tags with many keys can cause this, and a list of keys shows \
             them",
            "{comparison}。少数带有大量键的哈希标签会造成这种情况，可以通过键的列表找出它们"
        )
    }
}
