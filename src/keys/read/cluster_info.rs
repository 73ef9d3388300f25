//! Assesses how evenly keys are spread across the masters, based on the output of
//! `redis-cli --cluster info`.

use crate::evenness::{DEFAULT_THRESHOLD, Evenness, Spread};
use crate::unit::Unit;
use engine::base::tr;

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

/// Says how evenly the masters share the keys, without the final full stop. `None` if there are no
/// keys, or if the masters' numbers of slots differ by more than 1%.
pub fn spread(text: &str) -> Option<String> {
    let masters: Vec<MasterLine<'_>> = text.lines().filter_map(MasterLine::parse).collect();
    let least = masters.iter().map(|master| master.slots).min()?;
    let most = masters.iter().map(|master| master.slots).max()?;
    if masters.len() < 2 || (most - least) * 100 > most {
        return None;
    }
    let amounts = Vec::from_iter(masters.iter().map(|master| (master.address, master.keys)));
    let keys = masters.iter().map(|master| master.keys as f64).sum();
    let spread = Spread::judge(&amounts, Unit::Keys, keys, DEFAULT_THRESHOLD)?;
    let mut text = spread.describe();
    if spread.verdict == Evenness::Uneven {
        text += &tr!(
            " A few hash tags with many keys can cause this, and a list of keys shows them.",
            "少数带有大量键的哈希标签会造成这种情况，可以通过键的列表找出它们。"
        );
    }
    Some(text.trim_end_matches(['.', '。']).into())
}
