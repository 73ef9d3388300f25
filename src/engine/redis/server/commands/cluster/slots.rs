//! CLUSTER ADDSLOTS, DELSLOTS and FLUSHSLOTS, and the subcommands that inspect the keys in a slot.

use std::cmp::Reverse;
use std::ops::RangeInclusive;

use super::super::{
    Bytes, Caller, Command, Cx, NOT_AN_INTEGER, NoReply, NoResult, Reply, SYNTAX, Server, Value,
    arg_text, integer, refuse, subcommand_syntax_error, wrong_arity,
};
use super::on_bus;
use crate::redis::bus::{Bus, Todo, node::Node};
use crate::redis::slot_words::cached_slots;
use crate::slot::{SLOTS, SlotSet};

pub(crate) const BAD_SLOT: &str = "Invalid or out of range slot";

/// Parses a slot number. redis: getSlotOrReply @7.0.15
pub(crate) fn parse_slot(word: &[u8]) -> Option<u16> {
    integer(word).and_then(|n| u16::try_from(n).ok()).filter(|&s| s < SLOTS)
}

/// CLUSTER ADDSLOTS slot..., CLUSTER DELSLOTS slot...
pub fn assign_listed_slots(
    server: &mut Server,
    cx: &mut Cx<'_>,
    args: &Command,
    to: Option<Node>,
) -> Reply {
    // A shortcut for the long ADDSLOTS of `create`, whose slots are known without parsing.
    if let Some(slots) = cached_slots(args)
        && to.is_some()
    {
        let assigned = server.with_bus(cx, |bus, cx, _| {
            let are_free = bus.owners.runs_in(&slots).all(|(_, owner)| owner.is_none());
            are_free.then(|| update_slots(bus, cx, &slots, to))
        });
        if let Some(reply) = assigned.flatten() {
            return reply;
        }
    }
    // Redis parses all arguments before it checks any slot.
    let Some(slots) = args[2..].iter().map(|w| parse_slot(w)).collect::<Option<Vec<u16>>>() else {
        return refuse(BAD_SLOT);
    };
    on_bus(server, cx, |bus, cx, _| {
        let mut chosen = SlotSet::EMPTY;
        for slot in slots {
            check_assignment(bus, &mut chosen, slot, to)?;
        }
        update_slots(bus, cx, &chosen, to)
    })
}

/// CLUSTER ADDSLOTSRANGE first last..., CLUSTER DELSLOTSRANGE first last...
pub fn assign_slot_ranges(
    server: &mut Server,
    cx: &mut Cx<'_>,
    args: &Command,
    to: Option<Node>,
) -> Reply {
    if !args.len().is_multiple_of(2) {
        return wrong_arity(&format!("cluster|{}", arg_text(&args[1])));
    }
    on_bus(server, cx, |bus, cx, _| {
        let mut chosen = SlotSet::EMPTY;
        for [first, last] in args[2..].as_chunks().0 {
            let (Some(first), Some(last)) = (parse_slot(first), parse_slot(last)) else {
                return refuse(BAD_SLOT);
            };
            if first > last {
                return refuse(format!(
                    "start slot number {first} is greater than end slot number {last}"
                ));
            }
            for slot in first..=last {
                check_assignment(bus, &mut chosen, slot, to)?;
            }
        }
        update_slots(bus, cx, &chosen, to)
    })
}

/// redis: checkSlotAssignmentsOrReply @7.0.15
fn check_assignment(
    bus: &Bus,
    chosen: &mut SlotSet,
    slot: u16,
    to: Option<Node>,
) -> Result<(), NoResult> {
    match (to, bus.owners.get(slot)) {
        (None, None) => refuse(format!("Slot {slot} is already unassigned")),
        (Some(_), Some(_)) => refuse(format!("Slot {slot} is already busy")),
        _ if !chosen.insert(slot) => refuse(format!("Slot {slot} specified multiple times")),
        _ => Ok(()),
    }
}

/// redis: clusterUpdateSlots @7.0.15
fn update_slots(bus: &mut Bus, cx: &mut Cx<'_>, slots: &SlotSet, to: Option<Node>) -> Reply {
    bus.importing_from.retain(|&slot, _| !slots.contains(slot));
    bus.assign_slots(cx, slots, to);
    bus.todo |= Todo::UPDATE_STATE | Todo::SAVE_CONFIG;
    Ok(Value::ok())
}

pub fn flushslots(server: &mut Server, cx: &mut Cx<'_>, _: Caller, _: &Command) -> Reply {
    if server.db.has_keys() {
        return refuse("DB must be empty to perform CLUSTER FLUSHSLOTS.");
    }
    on_bus(server, cx, |bus, cx, _| {
        let mine = cx.names.slots(bus.me().slots).clone();
        bus.assign_slots(cx, &mine, None);
        bus.todo |= Todo::UPDATE_STATE | Todo::SAVE_CONFIG;
        Ok(Value::ok())
    })
}

/// CLUSTER COUNTKEYSINSLOT slot
pub fn countkeysinslot(server: &mut Server, cx: &mut Cx<'_>, _: Caller, args: &Command) -> Reply {
    if integer(&args[2]).is_none() {
        return refuse(NOT_AN_INTEGER);
    }
    match parse_slot(&args[2]) {
        Some(slot) if server.hides_slot(cx, slot) => Ok(Value::Int(0)),
        Some(slot) => Ok(Value::Int(server.db.count_in_slot(slot) as i64)),
        None => refuse("Invalid slot"),
    }
}

/// CLUSTER GETKEYSINSLOT slot count. Returns the most recently added keys first.
pub fn getkeysinslot(server: &mut Server, cx: &mut Cx<'_>, _: Caller, args: &Command) -> Reply {
    let (Some(_), Some(count)) = (integer(&args[2]), integer(&args[3])) else {
        return refuse(NOT_AN_INTEGER);
    };
    match (parse_slot(&args[2]), usize::try_from(count)) {
        (Some(slot), Ok(_)) if server.hides_slot(cx, slot) => Ok(Value::Array(Vec::new())),
        (Some(slot), Ok(count)) => Ok(Value::bulks(server.db.newest_keys(slot).take(count))),
        _ => refuse("Invalid slot or number of keys"),
    }
}

/// CLUSTER SLOT-STATS SLOTSRANGE first last | ORDERBY KEY-COUNT [LIMIT count] [ASC | DESC]
///
/// CPU and network usage are left out, as with `cluster-slot-stats-enabled no`.
pub fn slot_stats(server: &mut Server, cx: &mut Cx<'_>, _: Caller, args: &Command) -> Reply {
    let db = server.db.snapshot();
    let mine = server
        .with_bus(cx, |bus, cx, _| cx.names.slots(bus.row(bus.my_master_or_me()).slots).clone())
        .ok_or(NoReply)?;
    let slots: Vec<u16> = match &args[2..] {
        [filter, first, last] if filter.eq_ignore_ascii_case(b"slotsrange") => {
            parse_stats_range(first, last)?.filter(|&slot| mine.contains(slot)).collect()
        }
        [filter, metric, options @ ..] if filter.eq_ignore_ascii_case(b"orderby") => {
            let ordering = StatsOrdering::parse(metric, options)?;
            let mut slots: Vec<u16> = mine.iter().collect();
            if ordering.is_ascending == Some(true) {
                slots.sort_by_key(|&slot| db.total_in_slot(slot));
            } else {
                slots.sort_by_key(|&slot| Reverse(db.total_in_slot(slot)));
            }
            slots.truncate(ordering.limit.unwrap_or(slots.len()));
            slots
        }
        _ => return subcommand_syntax_error(args),
    };
    let rows = slots.into_iter().map(|slot| {
        let count = Value::fields([("key-count", Value::Int(db.total_in_slot(slot) as i64))]);
        Value::Array(vec![Value::Int(slot.into()), count])
    });
    Ok(Value::Array(rows.collect()))
}

fn parse_stats_range(first: &[u8], last: &[u8]) -> Result<RangeInclusive<u16>, NoResult> {
    let (Some(first), Some(last)) = (parse_slot(first), parse_slot(last)) else {
        return refuse(BAD_SLOT);
    };
    if first > last {
        return refuse(format!("Start slot number {first} is greater than end slot number {last}"));
    }
    Ok(first..=last)
}

/// The options of CLUSTER SLOT-STATS ORDERBY. Each may be given once.
#[derive(Default)]
struct StatsOrdering {
    limit: Option<usize>,
    is_ascending: Option<bool>,
}

impl StatsOrdering {
    fn parse(metric: &[u8], mut rest: &[Bytes]) -> Result<StatsOrdering, NoResult> {
        if !metric.eq_ignore_ascii_case(b"key-count") {
            return refuse("Unrecognized sort metric for ORDERBY.");
        }
        let mut ordering = StatsOrdering::default();
        while let Some(option) = rest.split_off_first() {
            let is_repeated = match (option.to_ascii_lowercase().as_slice(), rest) {
                (b"limit", [count, more @ ..]) => {
                    rest = more;
                    ordering.limit.replace(parse_stats_limit(count)?).is_some()
                }
                (b"asc", _) => ordering.is_ascending.replace(true).is_some(),
                (b"desc", _) => ordering.is_ascending.replace(false).is_some(),
                _ => return refuse(SYNTAX),
            };
            if is_repeated {
                return refuse("Multiple filters of the same type are disallowed.");
            }
        }
        Ok(ordering)
    }
}

fn parse_stats_limit(word: &[u8]) -> Result<usize, NoResult> {
    match integer(word) {
        Some(count) if (1..=i64::from(SLOTS)).contains(&count) => Ok(count as usize),
        _ => refuse("Limit has to lie in between 1 and 16384 (maximum number of slots)."),
    }
}
