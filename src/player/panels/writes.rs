//! The outcome of the clients' writes, and how to prevent losses.

use super::{Ink, PanelContext, PanelLine};
use crate::base::{Localized, localized, tr};
use crate::check::Ledger;
use crate::player::text::padded;
use crate::world::plan::ClientPlan;

const KEPT: Localized = localized("kept", "保留");
const LOST: Localized = localized("lost", "丢失");
const UNKNOWN: Localized = localized("unknown", "未知");
const REFUSED: Localized = localized("refused", "被拒绝");
/// Width of the bars.
const BAR_WIDTH: usize = 16;

pub(super) fn lines(cx: &PanelContext<'_>) -> Vec<PanelLine> {
    if cx.accounts.clients() == 0 {
        let none = localized("This deployment has no clients that write.", "这里没有客户端写入。");
        return vec![cx.heading(&cx.localize(none), "")];
    }
    let Some(ledger) = cx.accounts.at(cx.now()) else {
        let none = localized("no writes yet, or not counted yet", "还没有，或还没有统计完");
        return vec![cx.heading(&cx.localize(localized("Writes", "写入")), &cx.localize(none))];
    };
    let is_behind = cx.accounts.counted_to() < cx.now();
    let behind = if is_behind {
        cx.localize(localized("   counting…", "   正在统计…"))
    } else {
        String::new()
    };
    let count = ledger.sent;
    let sent = tr!(cx.lang, " {count} writes sent so far", " 到现在共发出 {count} 次写入");
    let mut out = vec![vec![(sent, Ink::Strong), (behind, Ink::Warn)]];
    out.extend(client_rows(cx));
    let unserved =
        localized("acknowledged, but its master is down", "已确认，但它的主节点现在不可用");
    let unknown =
        localized("never answered: may have succeeded or not", "没有响应：可能写了，也可能没写");
    let refused =
        localized("rejected, or no connection: not written", "被拒绝或连接失败：没有写入");
    let rows = [
        (
            KEPT,
            ledger.kept,
            Ink::Good,
            localized("acknowledged, and still there", "已确认，数据还在"),
        ),
        (LOST, ledger.lost, Ink::Bad, localized("acknowledged, but gone", "已确认，数据没了")),
        (localized("unavailable", "无法访问"), ledger.unserved, Ink::Warn, unserved),
        (UNKNOWN, ledger.unknown, Ink::Warn, unknown),
        (REFUSED, ledger.refused, Ink::Paused, refused),
    ];
    for (name, n, ink, what) in rows {
        let ink = if n == 0 { Ink::Faint } else { ink };
        let mut line = vec![(format!("   {}{n:>8} ", padded(&cx.localize(name), 11)), ink)];
        let full =
            (n * BAR_WIDTH as u64).div_ceil(ledger.sent.max(1)).min(BAR_WIDTH as u64) as usize;
        line.extend([("█".repeat(full), ink), ("░".repeat(BAR_WIDTH - full), Ink::Faint)]);
        line.push((format!(" {}", cx.localize(what)), Ink::Faint));
        out.push(line);
    }
    if ledger.reads > 0 {
        let ink = if ledger.stale_reads > 0 { Ink::Warn } else { Ink::Text };
        let reads = format!("{:>8}", ledger.reads);
        let stale = ledger.stale_reads;
        let text = tr!(
            cx.lang,
            "   reads      {reads}, {stale} of them stale",
            "   读取       {reads}，其中 {stale} 次是旧数据"
        );
        out.push(vec![(text, ink)]);
    }
    for (cause, count) in &ledger.lost_by_cause {
        let why = cause.text().get(cx.lang);
        let lost = tr!(cx.lang, " lost {count}: {why}", " 丢失 {count}：{why}");
        out.push(vec![(lost, Ink::Bad)]);
        let advice = cause.advice().get(cx.lang);
        if !advice.is_empty() {
            let text = tr!(cx.lang, "The usual remedy: {advice}.", "常见的对策：{advice}。");
            out.push(vec![(format!("     {text}"), Ink::Text)]);
        }
    }
    let mut losses = Vec::new();
    for (at, count) in cx.accounts.losses() {
        let time = cx.time(at);
        losses.push(tr!(cx.lang, "{count} at {time} s", "{time} s 丢失 {count}"));
    }
    if losses.is_empty() {
        let none =
            localized(" no acknowledged write lost so far", " 到目前为止没有丢失已确认的写入");
        out.push(vec![(cx.localize(none), Ink::Good)]);
    } else {
        let next = localized("press u to jump to the next one", "按 u 跳到下一次");
        out.push(cx.heading(&cx.localize(localized("losses", "丢失")), &cx.localize(next)));
        out.push(vec![(format!("   {}", losses.join(", ")), Ink::Text)]);
    }
    out
}

/// Returns a row with the write counts of each client. Empty if there is only one client, or if
/// there are too many.
fn client_rows(cx: &PanelContext<'_>) -> Vec<PanelLine> {
    let plan = &cx.timeline.world().plan;
    let wide = plan.clients.iter().map(|c| c.name.len()).max().unwrap_or(0);
    let row = |(client, ledger): (&ClientPlan, &Ledger)| {
        let counts = [
            (KEPT, ledger.kept, Ink::Good),
            (LOST, ledger.lost, Ink::Bad),
            (UNKNOWN, ledger.unknown, Ink::Warn),
            (REFUSED, ledger.refused, Ink::Paused),
        ];
        let mut line = vec![(format!("   {:<wide$}", client.name), Ink::Strong)];
        line.extend(counts.map(|(name, n, ink)| {
            (
                padded(&format!("  {} {n}", cx.localize(name)), 16),
                if n == 0 { Ink::Faint } else { ink },
            )
        }));
        line
    };
    plan.clients.iter().zip(cx.accounts.by_client(cx.now()).unwrap_or_default()).map(row).collect()
}
