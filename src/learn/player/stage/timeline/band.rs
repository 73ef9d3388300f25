//! The state of a lane's actors over time, and the label that fits each band.

use serde::Serialize;

use super::LaneSpan;
use super::parts::first_fitting;
use crate::player::ink::Ink;
use crate::player::stage::Phrase;
use engine::base::SimTime;

/// A state that holds from a time until the next band of its lane begins.
#[derive(Clone, Debug, PartialEq)]
pub(in crate::player::stage) struct Band {
    pub from: SimTime,
    pub label: Phrase,
    pub tone: Tone,
}

/// How a band is filled.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) enum Tone {
    /// Nothing unusual.
    Calm,
    /// The actor takes a step of the failover, such as asking or voting.
    Active,
    Doubt,
    Harm,
    /// The actor is the master, in the colour of its shard.
    Owner(Ink),
}

impl Tone {
    /// Returns the ink of a label.
    pub fn ink(self) -> Ink {
        match self {
            Tone::Calm => Ink::Faint,
            Tone::Active => Ink::Text,
            Tone::Doubt => Ink::Warn,
            Tone::Harm => Ink::Bad,
            Tone::Owner(ink) => ink,
        }
    }

    /// Returns how much a band matters where room is short.
    pub(super) fn weight(self) -> u8 {
        match self {
            Tone::Calm => 0,
            Tone::Active => 1,
            Tone::Doubt => 2,
            Tone::Harm => 3,
            Tone::Owner(_) => 4,
        }
    }

    /// Whether a band must be named, however short it is.
    pub(super) fn is_notable(self) -> bool {
        !matches!(self, Tone::Calm | Tone::Active)
    }
}

/// Returns the spans of the bands that have begun by `now`, which is at `now_column`. Each band
/// comes with its first column. A notable one that has no room for its word passes it to the next.
pub(super) fn spans(
    bands: &[(&Band, u16)],
    now: SimTime,
    now_column: u16,
    width: u16,
) -> Vec<LaneSpan> {
    let mut spans: Vec<LaneSpan> = Vec::new();
    let mut unnamed: Option<&Band> = None;
    let mut from = 0;
    for (index, &(band, _)) in bands.iter().enumerate().filter(|(_, (it, _))| it.from <= now) {
        let next = bands.get(index + 1);
        // The state before the first moment of a figure needs neither room nor a word.
        let is_hidden = index == 0 && next.is_some_and(|(_, column)| *column == 0);
        let is_notable = band.tone.is_notable() && !is_hidden;
        let least = (from + u16::from(is_notable)).min(width);
        let end = next.map_or(width, |(_, column)| *column).max(least);
        let is_over = next.is_some_and(|(next, _)| next.from <= now);
        let to = if is_over { end } else { now_column.max(from + 1).min(end) };
        let forms = &band.label.forms;
        let earlier = unnamed.and_then(|earlier| earlier.label.forms.last());
        let earlier = earlier.filter(|word| !forms.iter().any(|form| form.contains(*word)));
        let sequels =
            earlier.iter().flat_map(|word| forms.iter().map(move |it| format!("{word} → {it}")));
        let all_forms = sequels.chain(forms.iter().cloned());
        let mut label = first_fitting(all_forms, (end - from).saturating_sub(2));
        if label.is_empty() {
            label = first_fitting(forms.last().cloned(), (end - from).saturating_sub(1));
        }
        if !label.is_empty() {
            unnamed = None;
        } else if is_notable && unnamed.is_none_or(|it| it.tone.weight() <= band.tone.weight()) {
            unnamed = Some(band);
        }
        if end > from {
            let meaning = forms.first().cloned().unwrap_or_default();
            spans.push(LaneSpan { from, to, label, meaning, tone: band.tone });
        }
        from = end;
    }
    spans
}
