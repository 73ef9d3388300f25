//! Each failover with its phases and votes, and why the other candidates lost.

use super::{Ink, Line, Moment};
use crate::base::{Lang, localized};
use crate::explain::{self, Ballot, Failover, Loser, LoserWhy};
use crate::player::{text::about, words};
use crate::trace::{FailoverKind, Level, Trace, text::denied_in};
use crate::world::timeline::Timeline;

/// Analyses the failovers of a run up to the current time.
pub(crate) fn failovers(timeline: &Timeline, lang: Lang) -> Vec<Failover> {
    let mut trace = Trace::new(Level::Debug);
    let record = timeline.record();
    trace.events = record[..record.partition_point(|e| e.at <= timeline.now())].to_vec();
    lang.scope(|| explain::failovers(&trace, timeline.names(), &timeline.world().plan))
}

pub(super) fn lines(m: &Moment<'_>) -> Vec<Line> {
    let mut out = Vec::new();
    let mut all: Vec<&Failover> = m.details.failovers.iter().collect();
    all.sort_by_key(|f| f.injected_at);
    for f in all {
        failover(m, f, &mut out);
        out.push(Vec::new());
    }
    if out.is_empty() {
        let none = localized(
            " no failover so far; press f to jump to the next one",
            " 还没有故障转移：按 f 跳到下一次",
        );
        out.push(vec![(m.say(none), Ink::Faint)]);
    }
    out
}

fn failover(m: &Moment<'_>, f: &Failover, out: &mut Vec<Line>) {
    let kind = match f.kind {
        FailoverKind::Automatic => localized("failover", "故障转移"),
        FailoverKind::Manual => localized("manual failover", "手动故障转移"),
        FailoverKind::Forced => localized("forced failover", "强制故障转移"),
        FailoverKind::Takeover => localized("takeover", "接管（TAKEOVER）"),
    };
    let winner = f.winner.map_or("?", |w| m.name(w));
    let outage = match f.outage() {
        Some(d) => localized("served again after {0}", "{0} 后恢复服务").with(m.lang, &[&about(d)]),
        None => m.say(localized("not served yet", "还没有恢复服务")),
    };
    let title = localized(" {0} {1}: {2} → {3} ", " {0} {1}：{2} → {3} ")
        .with(m.lang, &[&m.time(f.injected_at), &m.say(kind), &m.name(f.victim), &winner]);
    out.push(vec![
        (title, if f.injected_at > m.now() { Ink::Faint } else { Ink::Accent }),
        (outage, if f.winner.is_some() { Ink::Good } else { Ink::Bad }),
    ]);
    let phase =
        |p: &explain::Phase| format!("{} {}", m.say(words::phase(p.name)), about(p.length()));
    let phases: Vec<String> = f.phases.iter().map(phase).collect();
    out.push(vec![(format!("   {}", phases.join(" · ")), Ink::Text)]);
    let is_open = f.winner.is_none();
    for b in &f.ballots {
        ballot(m, b, is_open, out);
    }
    // While there is no winner yet, skip the replicas whose elections are already listed above.
    let asks = |l: &&Loser| is_open && f.ballots.iter().any(|b| b.candidate == l.host);
    for l in f.losers.iter().filter(|l| !asks(l)) {
        let (mark, ink) = if is_open { ('·', Ink::Text) } else { ('↓', Ink::Warn) };
        out.push(vec![(format!("   {mark} {}", loser(m, l, is_open)), ink)]);
    }
}

/// Describes why a replica did not win or, while nobody has won, what it is going to do.
fn loser(m: &Moment<'_>, l: &Loser, is_open: bool) -> String {
    let name = m.name(l.host);
    match (&l.why, l.plan) {
        (LoserWhy::Unfinished, Some(p)) if is_open && p.due > m.now() => localized(
            "{0} will ask for votes at {1} (rank {2}, offset {3})",
            "{0} 将在 {1} 请求投票（排名 {2}，偏移量 {3}）",
        )
        .with(m.lang, &[&name, &m.time(p.due), &p.rank, &p.offset]),
        (LoserWhy::Unfinished, Some(p)) if is_open => localized(
            "{0} is about to ask for votes (rank {1}, offset {2})",
            "{0} 马上请求投票（排名 {1}，偏移量 {2}）",
        )
        .with(m.lang, &[&name, &p.rank, &p.offset]),
        (why, plan) => {
            let plan = plan.map_or(String::new(), |p| {
                localized(
                    " (rank {0}, offset {1}, due at {2})",
                    "（排名 {0}，偏移量 {1}，原定于 {2}）",
                )
                .with(m.lang, &[&p.rank, &p.offset, &m.time(p.due)])
            });
            localized("{0} did not win: {1}{2}", "{0} 没有当选：{1}{2}")
                .with(m.lang, &[&name, &why.text(m.lang), &plan])
        }
    }
}

fn ballot(m: &Moment<'_>, b: &Ballot, is_open: bool, out: &mut Vec<Line>) {
    let (mark, ink) = if b.won { ("★", Ink::Good) } else { ("◇", Ink::Warn) };
    let asks = localized("{0} asks for votes in epoch {1} at {2}", "{0} 在纪元 {1} 请求投票，{2}")
        .with(m.lang, &[&m.name(b.candidate), &b.epoch, &m.time(b.started)]);
    let mut head = vec![(format!("   {mark} "), ink), (asks, Ink::Text)];
    if b.needed > 0 {
        let votes = localized("  {0} of {1} votes", "  {0}/{1} 票");
        head.push((votes.with(m.lang, &[&b.received, &b.needed]), ink));
    }
    out.push(head);
    for (by, at) in &b.granted {
        let text = localized("       yes  {0} ({1} later)", "       同意 {0}（{1} 后）");
        out.push(vec![(
            text.with(m.lang, &[&m.name(*by), &about(at.since(b.started))]),
            Ink::Good,
        )]);
    }
    for r in &b.denied {
        let text = localized("       no   {0}: {1}", "       拒绝 {0}：{1}");
        out.push(vec![(text.with(m.lang, &[&m.name(r.by), &denied_in(&r.why, m.lang)]), Ink::Bad)]);
    }
    for by in &b.silent {
        let text = if is_open {
            localized("       …    {0} has not answered yet", "       …    {0} 还没有响应")
        } else {
            localized("       …    {0} did not answer", "       …    {0} 没有响应")
        };
        out.push(vec![(text.with(m.lang, &[&m.name(*by)]), Ink::Faint)]);
    }
}
