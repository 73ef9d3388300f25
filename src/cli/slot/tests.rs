//! Tests for the report on a list of keys.

use std::num::NonZeroUsize;

use super::{heat, summary};
use crate::keys::distribution::{Distribution, DistributionOptions};
use crate::keys::layout::SlotOwners;
use crate::keys::read::delimited::{Delimiter, count_delimited};
use crate::keys::read::{KeyCounts, Reading};
use crate::keys::unit::Unit;
use crate::support::report::{Report, Screen};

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
