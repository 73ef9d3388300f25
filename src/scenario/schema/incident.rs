//! The schema of exercises that draw their faults from the seed.

use serde_spanned::Spanned;
use toml::de::{DeTable, DeValue};

use super::super::read::{FromValue, Reader, Value};
use super::super::table::{Shape, table};
use super::{
    Check, Client, Cluster, Exercise, Named, Replication, Sentinel, Setting, Step, TEXTS, Text,
};
use support::Order as _;

table! {
    Incident = "[lesson.exercise.incident]",
        "The seed draws one fault of each group, and gives each of them a place of its own.";
    places: Vec<Named<Setting>> = "list of tables", "required",
        "At least one for each group, such as `{ master = \"n1\", replica = \"n4\" }`. In a fault, `$master` is replaced by the value of its place.";
    fault: Vec<Spanned<Fault>> = "tables", "required", "The faults to draw from; see `incident.fault`.";
}

table! {
    Fault = "incident.fault", "The learner is told only how many faults are repaired. The result names them.";
    group: Option<String> = "text", "required", "Any name. Hints follow the order of the groups.";
    cause: Option<Spanned<Text>> = TEXTS, "required", "What was wrong.";
    report: Option<Spanned<Text>> = TEXTS, "none", "A sentence to add to the task, if the nodes do not show the fault.";
    hints: Vec<Spanned<Text>> = "list of texts", "none", "Offered while the fault is not repaired.";
    step: Vec<Spanned<Step>> = "tables", "required", "Steps that cause it; see `[[step]]`.";
    check: Vec<Spanned<Check>> = "tables", "required", "What holds once it is repaired; see `check`. It needs no `goal`.";
    solution: Vec<Spanned<Step>> = "tables", "required", "Steps that repair it; see `[[step]]`.";
}

table! {
    Variant = "[[lesson.variant]]",
        "Another deployment for an exercise with an incident. The seed chooses between the lesson's exercise and its variants.";
    cluster: Option<Spanned<Cluster>> = "table", "this or `replication`", "As in a scenario.";
    replication: Option<Spanned<Replication>> = "table", "this or `cluster`", "As in a scenario.";
    sentinel: Option<Spanned<Sentinel>> = "table", "none", "As in a scenario.";
    client: Vec<Spanned<Client>> = "tables", "none", "As in a scenario.";
    exercise: Option<Spanned<Exercise>> = "table", "required", "Its exercise, with an `incident`; see `[lesson.exercise]`.";
}

/// The faults of an [`Incident`], once for each of its places.
#[derive(Clone)]
pub struct PlacedFaults(pub Vec<Vec<Spanned<Fault>>>);

impl FromValue for PlacedFaults {
    const SHAPE: Shape = Incident::SHAPE;

    fn from_value(value: &Value<'_>, reader: &mut Reader) -> Option<Self> {
        let mut placed = Vec::new();
        let places = Incident::from_value(&only_places(value), reader)?.places;
        for place in &places {
            let mut variables = Vec::from_iter(
                place.iter().map(|(k, v)| (format!("${}", k.get_ref()), &*v.get_ref().0)),
            );
            // `$slots` must not be taken for `$slot`.
            variables.order_by_key(|(name, _)| std::cmp::Reverse(name.len()));
            placed.push(Incident::from_value(&filled_in(value, &variables), reader)?.fault);
            // Each further place would repeat the errors.
            if reader.has_problems() {
                break;
            }
        }
        Some(PlacedFaults(placed))
    }
}

/// Leaves out the faults, which cannot be read before their variables are replaced.
fn only_places<'a>(value: &Value<'a>) -> Value<'a> {
    let mut value = value.clone();
    if let DeValue::Table(table) = value.get_mut() {
        table.remove("fault");
    }
    value
}

/// Replaces variables in all texts and keys. Everything keeps its position in the file.
fn filled_in<'a>(value: &Value<'a>, variables: &[(String, &str)]) -> Value<'a> {
    let fill = |text: &str| {
        variables.iter().fold(text.to_string(), |text, (name, value)| text.replace(name, value))
    };
    let filled = match value.get_ref() {
        DeValue::String(text) => DeValue::String(fill(text).into()),
        DeValue::Array(items) => {
            DeValue::Array(items.iter().map(|item| filled_in(item, variables)).collect())
        }
        DeValue::Table(entries) => {
            let mut table = DeTable::new();
            for (key, entry) in entries {
                let key = Spanned::new(key.span(), fill(key.get_ref()).into());
                table.insert(key, filled_in(entry, variables));
            }
            DeValue::Table(table)
        }
        other => other.clone(),
    };
    Spanned::new(value.span(), filled)
}
