//! Tests for the report on a list of keys.

use std::num::NonZeroUsize;

use super::{heat, summary};
use crate::slot::{Load, SLOTS, SlotSet};
use engine::base::Rng;
use keys::{
    Delimiter, Distribution, DistributionOptions, KeyCounts, MovesRow, Reading, SlotOwners, Unit,
    count_delimited,
};
use support::{Report, Screen};

fn lines(bytes: &[u8]) -> KeyCounts {
    count_delimited(bytes, Delimiter::Line, Reading::Counts(NonZeroUsize::MIN)).unwrap()
}

#[test]
fn reports_on_empty_and_uneven_lists() {
    let options =
        || DistributionOptions { unit: Unit::Keys, permille: 20, top: 3, address: "a:1".into() };
    let layout = SlotOwners::even(3);
    let text_of = |distribution: &Distribution| {
        let mut text = Report::default();
        summary::describe(distribution, Unit::Keys, &mut text);
        text.render(Screen::PLAIN)
    };
    assert_eq!(
        text_of(&Distribution::of(&lines(b""), &layout, &options())),
        "The list has no keys.\n"
    );
    let mut text = String::new();
    for i in 0..30_000 {
        text.push_str(&format!("key:{i}\n"));
    }
    for i in 0..20_000 {
        text.push_str(&format!("{{hot}}:{i}\n"));
    }
    let uneven = Distribution::of(&lines(text.as_bytes()), &layout, &options());
    assert_eq!(uneven.tags.top[0].tag, "hot");
    assert!(uneven.slots.p_value.unwrap() < 1e-9);
    assert!(!uneven.balance.plan.reached && text_of(&uneven).contains("alone has 40% of the keys"));
    assert!(heat::svg(&lines(text.as_bytes()).tally, Unit::Keys).contains("<svg"));
}

/// Returns a cluster with these slots, as CLUSTER NODES lists it. A node's port is its index.
fn cluster(sets: &[SlotSet]) -> SlotOwners {
    let mut text = String::new();
    for (i, slots) in sets.iter().enumerate() {
        text += &format!("{:040} 10.0.0.1:{}@1 master - 0 0 {i} connected {slots}\n", i + 1, i + 1);
    }
    SlotOwners::parse("nodes", &text).unwrap().0
}

/// Returns the counts of some ordinary keys and some hash tags of random sizes.
fn skewed_list(rng: &mut Rng) -> KeyCounts {
    let mut counts = KeyCounts::default();
    let ordinary = [0, 300, 20_000][rng.below64(3) as usize];
    let largest = [20, 500, 20_000][rng.below64(3) as usize];
    for i in 0..ordinary + 1 + rng.below64(60) {
        let keys = if i < ordinary { 1 } else { 1 + rng.below64(largest) };
        counts.tally.add(rng.below64(SLOTS.into()) as u16, Load { keys, bytes: keys });
    }
    counts
}

/// Moves the slots of a plan, each from the master that has it.
fn apply_rows(mut sets: Vec<SlotSet>, rows: &[MovesRow]) -> Vec<SlotSet> {
    let index = |name: &str| name["10.0.0.1:".len()..].parse::<usize>().unwrap() - 1;
    for row in rows {
        assert!(row.load > 0);
        for range in row.slots.split(' ') {
            let (first, last) = range.split_once('-').unwrap_or((range, range));
            for slot in first.parse().unwrap()..=last.parse().unwrap() {
                assert!(sets[index(&row.from)].contains(slot));
                sets[index(&row.from)].remove(slot);
                sets[index(&row.to)].insert(slot);
            }
        }
    }
    sets
}

/// Does what `redis-cli --cluster reshard` does, which takes the lowest slots of the source.
fn apply_commands(mut sets: Vec<SlotSet>, commands: &[String]) -> Vec<SlotSet> {
    for command in commands {
        let numbers = Vec::from_iter(command.split(' ').filter_map(|word| word.parse().ok()));
        let [from, to, count]: [usize; 3] = numbers.try_into().unwrap();
        for slot in Vec::from_iter(sets[from - 1].iter().take(count)) {
            sets[from - 1].remove(slot);
            sets[to - 1].insert(slot);
        }
    }
    sets
}

#[test]
fn every_plan_helps_the_fullest_master_and_does_what_it_says() {
    let mut helpful = 0;
    for seed in 0..60 {
        let mut rng = Rng::named(seed, "plans");
        let counts = skewed_list(&mut rng);
        let mut sets = SlotOwners::even(2 + rng.below64(7) as u16).slot_sets();
        if seed % 3 == 0 {
            sets.push(SlotSet::EMPTY);
        }
        let options =
            DistributionOptions { unit: Unit::Keys, permille: 20, top: 3, address: "a:1".into() };
        let balance = Distribution::of(&counts, &cluster(&sets), &options).balance;
        let loads =
            |sets: &[SlotSet]| Vec::from_iter(sets.iter().map(|it| counts.tally.of(it).keys));
        let before = loads(&sets);
        let most = *before.iter().max().unwrap();
        let average = counts.tally.total().keys as f64 / sets.len() as f64;
        let by_commands = apply_commands(sets.clone(), &balance.commands);
        assert!(by_commands == apply_rows(sets.clone(), &balance.redis_cli.moves), "seed {seed}");
        for (moved, has_reached) in [
            (apply_rows(sets.clone(), &balance.plan.moves), balance.plan.reached),
            (apply_rows(sets.clone(), &balance.relief), false),
            (by_commands, balance.redis_cli.reached),
        ] {
            let after = loads(&moved);
            let context = format!("seed {seed}: {before:?} become {after:?}");
            let most_after = *after.iter().max().unwrap();
            let has_tie = before.iter().filter(|&&load| load == most).count() > 1;
            assert!(moved == sets || most_after < most || has_reached && has_tie, "{context}");
            let is_close = |&load: &u64| (load as f64 - average).abs() <= average * 0.02 + 1.0;
            assert!(!has_reached || after.iter().all(is_close), "{context}");
            // A master only gives up load if it would otherwise remain among the fullest.
            for (old, new) in before.iter().zip(&after) {
                assert!(new >= old || *old as f64 >= average, "{context}");
            }
            helpful += u32::from(most_after < most);
        }
    }
    assert!(helpful > 90, "{helpful}");
}
