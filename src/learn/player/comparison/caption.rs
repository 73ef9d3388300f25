//! The caption of a comparison. Its sentences are in the order of their importance.

use std::sync::Arc;

use super::table::longest_outage;
use super::{Subject, names::RunName, survey::RunSummary};
use crate::player::stage::Scene;
use crate::player::totals::Totals;
use engine::base::{Dur, tr};
use scenario::Setting;
use support::counted;

/// Outages that differ by less count as equally long.
const NOTICEABLE: Dur = Dur::ms(100);

/// Tells of a run that is in trouble, or else of the difference so far.
pub(super) fn news(
    names: &[RunName; 2],
    scenes: &[Scene<'_>; 2],
    so_far: &[Arc<Totals>; 2],
    summaries: &[RunSummary; 2],
) -> Option<String> {
    let in_trouble = (0..scenes.len()).filter(|&run| scenes[run].is_in_trouble());
    // Where both are in trouble, the one that gets out of it first has the news.
    let Some(run) = in_trouble.min_by_key(|&run| longest_outage(&summaries[run].totals)) else {
        return difference(names, so_far);
    };
    let lead_in = &names[run].lead_in;
    let news = scenes[run].guide(None, None).sentences.into_iter().next()?;
    Some(tr!("{lead_in}: {}", "{lead_in}：{}", news.text))
}

/// Says why the lanes show more than the table counts.
pub(super) fn early_end(summaries: &[RunSummary; 2], now: i64) -> Option<String> {
    let run = summaries.iter().find(|run| run.is_cut_short() && run.end < now)?;
    let end = Dur(run.end as u64).rounded();
    Some(tr!(
        "The scenario ends at {end}, and the table counts only until then.",
        "场景在 {end} 结束，表格只统计到那时。"
    ))
}

/// Says what the runs have in common, and how far one seed can be trusted.
pub(super) fn background(subject: &Subject, [first, second]: &[RunSummary; 2]) -> Vec<String> {
    let times = |run: &RunSummary| Vec::from_iter(run.changes.iter().map(|(at, _)| *at));
    let has_same_faults = match subject {
        Subject::Branches => {
            return vec![tr!(
                "Both branches are the same until they part.",
                "两个分支在分开之前完全相同。"
            )];
        }
        // A change may add nodes, which a partition then names too.
        Subject::Review(_) => times(first) == times(second),
        Subject::Sweep([Setting { key, .. }, _]) if first.digest == second.digest => {
            return vec![tr!(
                "`{key}` has no effect here: both values give the same run.",
                "`{key}` 在这里不起作用：两个取值得到的运行完全相同。"
            )];
        }
        Subject::Sweep(_) => first.changes == second.changes,
    };
    let shared = if has_same_faults && !first.changes.is_empty() {
        tr!("Both runs have the same seed and steps.", "两次运行的种子和步骤都相同。")
    } else {
        tr!("Both runs have the same seed.", "两次运行的种子相同。")
    };
    let hint = tr!(
        "One seed is one example: `slotscope lab` repeats it with many.",
        "一个种子只是一个例子：`slotscope lab` 会用很多种子重复它。"
    );
    vec![shared, hint]
}

/// Names the harms in which the runs have differed so far.
fn difference(names: &[RunName; 2], totals: &[Arc<Totals>; 2]) -> Option<String> {
    let worse = |amount: fn(&Totals) -> u64| {
        let [first, second] = [amount(&totals[0]), amount(&totals[1])];
        (&names[usize::from(second > first)].lead_in, first.abs_diff(second))
    };
    let have_writes = totals.iter().all(|totals| totals.has_writes());
    let mut sentences = Vec::new();
    let (lead_in, lost) = worse(Totals::lost);
    if have_writes && lost > 0 {
        let writes = counted(lost as usize, "more write", "次写入");
        sentences.push(tr!("{lead_in}, the run lost {writes}.", "{lead_in}，多丢失了 {writes}。"));
    }
    let (lead_in, longer) = worse(|totals| longest_outage(totals).0);
    if Dur(longer) >= NOTICEABLE {
        let time = Dur(longer).rounded();
        sentences.push(if totals.iter().any(|totals| totals.outages.is_empty()) {
            tr!("{lead_in}, there was an outage of {time}.", "{lead_in}，有 {time} 不可用。")
        } else {
            tr!("{lead_in}, the outage was {time} longer.", "{lead_in}，不可用时间长了 {time}。")
        });
    }
    let (lead_in, failed) = worse(Totals::failed);
    if have_writes && failed > 0 && sentences.is_empty() {
        let requests = counted(failed as usize, "more request", "个请求");
        sentences.push(tr!("{lead_in}, {requests} failed.", "{lead_in}，多失败了 {requests}。"));
    }
    (!sentences.is_empty()).then(|| sentences.join(&tr!(" ", "")))
}
