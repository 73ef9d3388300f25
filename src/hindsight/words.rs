//! The gain and the price of a change, as `explain` and the player word them.

use super::Help;
use crate::base::{Dur, tr};
use crate::report::{counted, grouped};
use crate::rerun::{Amount, Harm, HarmKind};

/// Says that none of the changes that were tried has helped.
pub(crate) fn no_help_text(tried: usize) -> String {
    let changes = counted(tried, "change", "项改动");
    tr!(
        "Of {changes} tried with the same faults, none clearly helped.",
        "用同样的故障试了 {changes}，没有一项有明显的效果。"
    )
}

pub(crate) fn gain_text(before: &Harm, help: &Help) -> String {
    let gain = reduction_text(before, help);
    if help.gain.measured_as() == HarmKind::Downtime {
        with_stuck_client(gain, before, &help.harm)
    } else {
        gain
    }
}

fn reduction_text(before: &Harm, help: &Help) -> String {
    let kind = help.gain.measured_as();
    let old = amount_text(kind, before.amount(kind));
    let new = amount_text(kind, help.harm.amount(kind));
    match help.gain {
        HarmKind::NoRecovery => {
            tr!("Writes come back, downtime {new}", "写入得以恢复，不可用 {new}")
        }
        HarmKind::LostWrites => tr!("Lost writes: {new}, not {old}", "丢失写入从 {old} 降到 {new}"),
        HarmKind::Downtime => tr!("Downtime: {new}, not {old}", "不可用时间从 {old} 降到 {new}"),
        HarmKind::StuckClient => {
            tr!("Client stuck: {new}, not {old}", "客户端写不进去的时间从 {old} 降到 {new}")
        }
        HarmKind::OutOfSync => {
            tr!("Resynchronisation: {new}, not {old}", "重新同步的时间从 {old} 降到 {new}")
        }
        HarmKind::Slots if before.amount(HarmKind::NoRecovery).is_notable => {
            tr!("Slots that stay down: {new}, not {old}", "始终不可用的槽从 {old} 个减到 {new} 个")
        }
        HarmKind::Slots => tr!(
            "Slots down, on average: {new}, not {old}",
            "不可用的槽平均从 {old} 个减到 {new} 个"
        ),
    }
}

/// Adds to a shorter downtime that a client does not profit from it, if that is so.
fn with_stuck_client(gain: String, before: &Harm, after: &Harm) -> String {
    let stuck = after.amount(HarmKind::StuckClient);
    let time = amount_text(HarmKind::StuckClient, stuck);
    if !stuck.is_notable {
        gain
    } else if before.amount(HarmKind::StuckClient).is_notable {
        tr!(
            "{gain}, but a client is still stuck for {time}",
            "{gain}，但客户端仍有 {time} 写不进去"
        )
    } else {
        tr!("{gain}, but a client is stuck for {time}", "{gain}，但客户端有 {time} 写不进去")
    }
}

/// Returns the harm that the change adds with these faults, or else what it costs by its nature.
pub(crate) fn price_text(before: &Harm, help: &Help) -> String {
    let Some(kind) = help.price else { return help.change.cost.to_string() };
    let old = before.amount(kind);
    let new = help.harm.amount(kind);
    if new.is_notable && new.value > old.weight() {
        price_with_own_seed(kind, old, new)
    } else {
        price_with_other_seeds(kind)
    }
}

fn price_with_own_seed(kind: HarmKind, old: Amount, new: Amount) -> String {
    let amount = amount_text(kind, new);
    let text = match kind {
        HarmKind::LostWrites => {
            at_least_if_open(counted(new.value, "lost write", "次写入丢失"), new)
        }
        HarmKind::StuckClient => {
            tr!("a client is stuck for {amount}", "客户端有 {amount} 写不进去")
        }
        HarmKind::OutOfSync => tr!("{amount} to resynchronise", "重新同步需要 {amount}"),
        _ => tr!("{amount} of downtime", "不可用 {amount}"),
    };
    if old.is_notable {
        tr!("{text}, not {}", "{text}（原为 {}）", amount_text(kind, old))
    } else {
        text
    }
}

fn price_with_other_seeds(kind: HarmKind) -> String {
    let text = match kind {
        HarmKind::LostWrites => tr!("more lost writes", "丢失更多写入"),
        HarmKind::StuckClient => tr!("a client is stuck for longer", "客户端写不进去的时间更长"),
        HarmKind::OutOfSync => tr!("a longer resynchronisation", "重新同步的时间更长"),
        _ => tr!("more downtime", "不可用时间更长"),
    };
    tr!("{text}, with other seeds", "换用其他种子时，{text}")
}

pub(crate) fn amount_text(kind: HarmKind, amount: Amount) -> String {
    let text = match kind {
        HarmKind::LostWrites | HarmKind::Slots => grouped(amount.value),
        _ => Dur(amount.value).readable(),
    };
    at_least_if_open(text, amount)
}

fn at_least_if_open(text: String, amount: Amount) -> String {
    if amount.is_open { format!("≥{text}") } else { text }
}
