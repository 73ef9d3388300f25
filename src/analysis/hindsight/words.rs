//! The gain and the drawbacks of a change, as `explain` and the player word them.

use super::drawback::{Drawback, Occasion};
use super::{Help, Hindsight};
use engine::base::{Dur, tr};
use engine::rerun::gain::is_reduced;
use engine::rerun::{Amount, HarmKind, Rerun};
use support::{counted, grouped};

const NOTABLE_GAP_CHANGE: Dur = Dur::secs(2);

/// Returns the downtime, the lost writes, the longest gap and the failed requests.
pub(crate) fn figures(run: &Rerun) -> [Amount; 4] {
    let downtime = run.harm.amount(HarmKind::Downtime);
    let is_stuck = run.longest_gap.is_none() || run.harm.amount(HarmKind::StuckClient).is_open;
    let is_open = downtime.is_open || is_stuck;
    let gap = Amount { is_open, ..Amount::plain(run.longest_gap.unwrap_or_default().0) };
    [
        downtime,
        run.harm.amount(HarmKind::LostWrites),
        gap,
        run.harm.amount(HarmKind::FailedRequests),
    ]
}

pub(crate) fn differ(old: Amount, new: Amount) -> bool {
    is_reduced(old, new) || is_reduced(new, old)
}

/// Names a client whose gap has changed, although the longest gap of all has not.
pub(crate) fn hidden_gap(original: &Rerun, changed: &Rerun) -> Option<String> {
    if original.gaps.len() < 2 || differ(figures(original)[2], figures(changed)[2]) {
        return None;
    }
    for (client, &old) in &original.gaps {
        let Some(&new) = changed.gaps.get(client) else { continue };
        // The longest gap may be one that never ends, and runs give up at different times.
        let is_longest = Some(old) == original.longest_gap && Some(new) == changed.longest_gap;
        let has_changed = differ(Amount::plain(old.0), Amount::plain(new.0))
            && old.0.abs_diff(new.0) >= NOTABLE_GAP_CHANGE.0;
        if has_changed && !is_longest {
            let old = old.readable();
            let new = new.readable();
            return Some(tr!(
                "The longest gap of \"{client}\" is {new} instead of {old}",
                "{client} 的最长中断：{new}（原为 {old}）"
            ));
        }
    }
    None
}

/// Compares one harm with and without a change.
pub(crate) fn comparison(kind: HarmKind, original: &Rerun, changed: &Rerun) -> String {
    let (before, after) = (&original.harm, &changed.harm);
    let measured = if kind == HarmKind::NoRecovery { HarmKind::Downtime } else { kind };
    let old = amount_text(measured, before.amount(measured));
    let new = amount_text(measured, after.amount(measured));
    match kind {
        HarmKind::NoRecovery if after.amount(measured).is_open => {
            tr!("Writes are still down at the end", "结束时写入仍未恢复")
        }
        HarmKind::NoRecovery if after.amount(kind).is_notable => {
            tr!(
                "WAIT keeps failing, because too few replicas are left",
                "剩下的从节点不够，WAIT 一直失败"
            )
        }
        HarmKind::NoRecovery if !before.amount(measured).is_open => {
            tr!("WAIT no longer fails at the end", "结束时 WAIT 不再失败")
        }
        HarmKind::NoRecovery => {
            tr!("Writes recover. Downtime: {new}", "写入得以恢复，累计不可用 {new}")
        }
        HarmKind::LostData => {
            tr!("Older keys lost: {new}, not {old}", "丢失的旧键：{new}（原为 {old}）")
        }
        HarmKind::LostWrites => {
            tr!("Lost writes: {new}, not {old}", "丢失的写入：{new}（原为 {old}）")
        }
        HarmKind::Downtime => tr!("Downtime: {new}, not {old}", "累计不可用：{new}（原为 {old}）"),
        HarmKind::StuckClient => {
            let [old, new] = [original, changed].map(|run| figures(run)[2]);
            if !differ(old, new) {
                return tr!("A client gets over a fault sooner", "有客户端从故障中恢复得更快");
            }
            let [old, new] = [old, new].map(|gap| amount_text(kind, gap));
            tr!("Longest gap: {new}, not {old}", "最长中断：{new}（原为 {old}）")
        }
        HarmKind::FailedRequests => {
            tr!("Failed requests: {new}, not {old}", "失败的请求：{new}（原为 {old}）")
        }
        HarmKind::OutOfSync => tr!(
            "A replica is out of sync for {new}, not {old}",
            "从节点不同步的时间：{new}（原为 {old}）"
        ),
        HarmKind::Slots if before.amount(HarmKind::NoRecovery).is_notable => {
            tr!("Slots that stay down: {new}, not {old}", "始终不可用的槽：{new}（原为 {old}）")
        }
        HarmKind::Slots => tr!("The outage affects fewer slots", "中断影响的槽更少"),
        HarmKind::Failovers | HarmKind::Latency => unreachable!("these are never notable"),
    }
}

pub fn gain_text(hindsight: &Hindsight, help: &Help) -> String {
    comparison(help.gain, &hindsight.original, &help.run)
}

/// Returns a sentence for each harm that the change adds, the worst first. If it adds none, says in
/// how many tests.
pub fn drawback_sentences(hindsight: &Hindsight, help: &Help) -> Vec<String> {
    if !help.drawbacks.is_empty() {
        return help.drawbacks.values().map(describe).collect();
    }
    if hindsight.drills_done == 0 {
        return vec![tr!("Not tested with other faults.", "没有用其他故障测试。")];
    }
    let faults = counted(hindsight.drills_done, "other fault", "种其他故障");
    vec![tr!("Nothing got worse in tests with {faults}.", "用 {faults}测试，都没有变差。")]
}

fn describe(&Drawback { kind, before, after, occasion }: &Drawback) -> String {
    let (old, new) = (amount_text(kind, before), amount_text(kind, after));
    let harm = match kind {
        HarmKind::NoRecovery => tr!("writes never recover", "写入无法恢复"),
        HarmKind::LostData if before.value > 0 => tr!("more data is lost", "丢失更多数据"),
        HarmKind::LostData => tr!("data is lost", "数据丢失"),
        HarmKind::LostWrites => {
            let lost = counted(after.value as usize, "lost write", "次写入");
            tr!("{lost}, not {old}", "丢失 {lost}（原为 {old}）")
        }
        HarmKind::Downtime | HarmKind::Slots => {
            tr!("{new} of downtime, not {old}", "累计不可用 {new}（原为 {old}）")
        }
        // The gap in the table is the one figure for this.
        HarmKind::StuckClient if matches!(occasion, Occasion::OwnSeed) => {
            tr!("a client is stuck for longer", "有客户端卡住更久")
        }
        HarmKind::StuckClient => {
            tr!("a client is stuck for {new}, not {old}", "客户端卡住 {new}（原为 {old}）")
        }
        HarmKind::FailedRequests => {
            let failed = counted(after.value as usize, "failed request", "个请求");
            tr!("{failed}, not {old}", "{failed}失败（原为 {old}）")
        }
        HarmKind::OutOfSync => tr!("a replica is out of sync for {new}", "从节点 {new} 不同步"),
        HarmKind::Failovers => tr!("a needless failover", "多一次不必要的故障转移"),
        HarmKind::Latency => {
            let more = Dur(after.value - before.value).readable();
            return tr!(
                "Drawback: a request takes {more} longer.",
                "副作用：每个请求多用 {more}。"
            );
        }
    };
    let when = match occasion {
        Occasion::OwnSeed => tr!("in this run", "在这次运行中"),
        Occasion::OtherSeeds => tr!("with other seeds", "换用其他种子时"),
        Occasion::OtherClients => tr!("if other clients write too", "还有其他客户端写入时"),
        Occasion::Pause(time) => {
            tr!("if a master freezes for {}", "主节点卡顿 {} 时", time.readable())
        }
        Occasion::Drill(fault) => tr!("if {}", "{}时", fault.text),
    };
    tr!("Drawback {when}: {harm}.", "副作用：{when}，{harm}。")
}

pub fn amount_text(kind: HarmKind, amount: Amount) -> String {
    let text = match kind {
        HarmKind::LostData | HarmKind::LostWrites | HarmKind::FailedRequests | HarmKind::Slots => {
            grouped(amount.value)
        }
        _ => Dur(amount.value).readable(),
    };
    if amount.is_open { format!("≥{text}") } else { text }
}
