//! The caption of a comparison. Its sentences are in the order of their importance.

use std::sync::Arc;

use super::table::longest_outage;
use super::{Subject, names::RunName, survey::RunSummary};
use crate::learn::player::stage::{Scene, Span};
use crate::learn::player::{ink::Ink, text::about, totals::Totals};
use crate::support::report::counted;
use engine::base::{Dur, tr};

/// Outages that differ by less count as equally long.
const NOTICEABLE: Dur = Dur::ms(100);

pub(super) fn sentences(
    subject: &Subject,
    names: &[RunName; 2],
    scenes: &[Scene<'_>; 2],
    so_far: &[Arc<Totals>; 2],
    summaries: &[RunSummary; 2],
) -> Vec<Span> {
    let mut texts = Vec::new();
    let in_trouble = Vec::from_iter((0..scenes.len()).filter(|&run| scenes[run].is_in_trouble()));
    // Where both are in trouble, the one that gets out of it first has the news.
    let told = in_trouble.into_iter().min_by_key(|&run| longest_outage(&summaries[run].totals));
    match told {
        Some(run) => {
            let lead_in = &names[run].lead_in;
            let news = scenes[run].guide(None, None).sentences.into_iter().next();
            texts.extend(news.map(|news| tr!("{lead_in}: {}", "{lead_in}：{}", news.text)));
        }
        None => texts.extend(difference(names, so_far)),
    }
    let [first, second] = summaries;
    texts.push(match subject {
        Subject::Branches => {
            tr!("Both branches are the same up to where they part.", "两个分支在分开之前完全相同。")
        }
        _ if first.changes == second.changes && !first.changes.is_empty() => {
            tr!("Both runs have the same seed and the same faults.", "两次运行的种子和故障都相同。")
        }
        _ => tr!("Both runs have the same seed.", "两次运行的种子相同。"),
    });
    let mut spans = Vec::from_iter(texts.into_iter().map(|text| Span::new(text, Ink::Text)));
    if !matches!(subject, Subject::Branches) {
        let hint = tr!(
            "One seed is one example: `slotscope lab` repeats it with many.",
            "一个种子只是一个例子：`slotscope lab` 会用很多种子重复它。"
        );
        spans.push(Span::new(hint, Ink::Voice));
    }
    spans
}

/// Names the gravest harm in which the runs have differed so far.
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
        let time = about(Dur(longer));
        sentences.push(if totals.iter().any(|totals| totals.outages.is_empty()) {
            tr!("{lead_in}, there was an outage of {time}.", "{lead_in}，有 {time} 不可用。")
        } else {
            tr!("{lead_in}, the outage was {time} longer.", "{lead_in}，不可用时间长了 {time}。")
        });
    }
    let (lead_in, failed) = worse(Totals::failed);
    if have_writes && failed > 0 && sentences.is_empty() {
        let writes = counted(failed as usize, "more write", "次写入");
        sentences.push(tr!("{lead_in}, {writes} failed.", "{lead_in}，多失败了 {writes}。"));
    }
    (!sentences.is_empty()).then(|| sentences.join(&tr!(" ", "")))
}
