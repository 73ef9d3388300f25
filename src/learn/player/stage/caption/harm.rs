//! The captions about the clients: writes that are lost, at risk or stuck, and stale reads.

use std::collections::BTreeSet;

use crate::player::last_action::LastAction;
use crate::player::stage::{Cue, Scene, Situation, Span};
use crate::player::{ink::Ink, totals::LostWrites};
use analysis::{describe_setback, why_stuck};
use engine::base::{Dur, Id, SimTime, localized, tr};
use engine::check::{Cause, Ledger};
use engine::redis::tools::clients::ClientSpec;
use engine::service::StuckClient;
use engine::trace::HostId;
use engine::world::plan::Action;

/// For this long, harm that is over is still news.
const HARM_SHOWN: Dur = Dur::secs(10);
/// A client is failing if a write of its own has failed within this time.
const FAILURE_WINDOW: Dur = Dur::secs(1);

/// The number of writes that were lost through one cause.
#[derive(Clone, Copy)]
pub(in crate::player::stage) struct CauseCount {
    cause: Cause,
    count: u64,
}

impl Scene<'_> {
    /// Describes the worst harm that the sentence about the situation leaves out.
    pub(super) fn harm(&self) -> Option<Span> {
        if let Some(loss) = self.lost_writes() {
            return Some(Span::new(loss, Ink::Bad));
        }
        if self.service.has_two_masters() && self.situation() != Situation::TwoMasters {
            return Some(Span::new(self.explain_two_masters(), Ink::Warn));
        }
        let harm = self.stale_reads().or_else(|| self.risk()).or_else(|| self.client_trouble())?;
        Some(Span::new(harm, Ink::Warn))
    }

    /// Returns the cause that has cost the most writes. `None` if the latest loss is old news.
    pub(in crate::player::stage) fn loss(&self) -> Option<CauseCount> {
        let LostWrites { at, .. } = *self.totals.losses.last()?;
        let causes = self.totals.writes.lost_by_cause().into_iter();
        let (cause, count) = causes.max_by_key(|&(_, count)| count)?;
        let has_later_outage = self.availability.outages.last().is_some_and(|it| it.span.from > at);
        let is_outdated = has_later_outage || !self.is_news(at);
        let is_shown = at >= self.ago(HARM_SHOWN) || !is_outdated;
        is_shown.then_some(CauseCount { cause, count })
    }

    pub(super) fn lesson_on_loss(&self) -> Option<&'static str> {
        match self.loss()?.cause {
            Cause::DiedFirst | Cause::Frozen | Cause::Partitioned | Cause::Superseded => {
                Some("lessons/20-lost-writes")
            }
            Cause::Forced => Some("lessons/12-manual-failover"),
            Cause::LeftBehind => Some("lessons/11-reshard"),
            Cause::EmptyRestart | Cause::OldFile | Cause::Deleted => Some("lessons/22-backup"),
            Cause::Resynced
            | Cause::Overtaken
            | Cause::PromotedWithoutData
            | Cause::Unexplained => None,
        }
    }

    /// Whether the servers accept writes, and no client fails all the same.
    pub(super) fn are_writes_fine(&self) -> bool {
        !self.is_down() && !self.has_failing_client()
    }

    /// Whether a client is stuck, or has just failed although the latest outage was over.
    pub(in crate::player::stage) fn has_failing_client(&self) -> bool {
        let served_since =
            self.availability.outages.last().map(|it| it.span.to).unwrap_or_default();
        let since = self.ago(FAILURE_WINDOW).max(served_since);
        let has_failed = |client| self.requests_between(client, since, self.now()).failed() > 0;
        self.client_hosts().any(has_failed)
            || self.tied_client().is_some()
            || self.availability.stuck_clients(self.world).iter().any(|it| !it.span.is_over)
    }

    /// Returns a client that cannot write although the servers would let it, or could not around
    /// the latest outage.
    pub(super) fn stuck_client(&self) -> Option<StuckClient> {
        let began = self.availability.outages.last().map(|outage| outage.span.from);
        let is_news =
            |to: SimTime| began.is_some_and(|began| to >= began) && to >= self.ago(HARM_SHOWN);
        let all = self.availability.stuck_clients(self.world);
        all.into_iter().find(|stuck| !stuck.span.is_over || is_news(stuck.span.to))
    }

    fn lost_writes(&self) -> Option<String> {
        Some(self.describe_loss(self.totals.lost(), self.loss()?))
    }

    fn risk(&self) -> Option<String> {
        let at_risk = self.writes_at_risk(&Cue::default());
        let masters = at_risk.masters();
        (!masters.is_empty()).then(|| self.describe_risk(at_risk.total(), &masters))
    }

    /// Counts the reads that have returned an outdated value, if there has been one recently.
    fn stale_reads(&self) -> Option<String> {
        let is_affected = |&client: &usize| {
            self.requests_between(client, self.ago(HARM_SHOWN), self.now()).stale_reads > 0
        };
        self.client_hosts().find(is_affected)?;
        let Ledger { stale_reads, reads, .. } = self.totals.writes.total();
        Some(tr!(
            "{stale_reads} of {reads} reads have returned an outdated value.",
            "{reads} 次读取中，有 {stale_reads} 次读到了旧值。"
        ))
    }

    /// Says that a failover, an outage or a partition is over, and has lost nothing.
    pub(crate) fn nothing_lost(&self) -> Option<Span> {
        let has_healed = LastAction::of(self.world, |_| true)
            .is_some_and(|last| matches!(last.action, Action::Heal { .. }));
        let is_over = self.has_recovered() || self.situation() == Situation::Restored || has_healed;
        let is_measured = self.totals.acked() > 0 && !self.is_down();
        let is_safe = || {
            self.totals.losses.is_empty()
                && !self.service.has_two_masters()
                && self.writes_at_risk(&Cue::default()).total() == 0
        };
        let text = tr!("No acknowledged write was lost.", "已确认的写入没有丢失。");
        (is_over && is_measured && is_safe()).then(|| Span::new(text, Ink::Text))
    }

    /// Finds a client whose writes fail while all slots are served.
    fn client_trouble(&self) -> Option<String> {
        if self.is_down() {
            return None;
        }
        let stuck = self.stuck_client().map(|stuck| self.describe_stuck_client(&stuck));
        stuck.or_else(|| self.tied_client()).or_else(|| self.failing_client())
    }

    /// Finds a client that fails because the scenario ties it to one node.
    fn tied_client(&self) -> Option<String> {
        let is_tied =
            |client: &usize| matches!(self.client_spec(*client), ClientSpec::Writer { .. });
        let client = self.client_hosts().filter(is_tied).find(|&client| {
            let recent = self.requests_between(client, self.ago(FAILURE_WINDOW), self.now());
            recent.failed() > 0 && recent.acked == 0
        })?;
        let node = self.name(*self.write_targets(client).first()?);
        let client = self.name(client);
        Some(tr!(
            "{client} writes only to {node}, and fails there.",
            "{client} 只往 {node} 写，所以一直失败。"
        ))
    }

    /// Counts the failures of a client in the last second, unless an outage accounts for them.
    fn failing_client(&self) -> Option<String> {
        let since = self.ago(FAILURE_WINDOW);
        let outage = self.availability.outages.last();
        if outage.is_some_and(|it| !it.span.is_over || it.span.to > self.ago(HARM_SHOWN)) {
            return None;
        }
        let recent = |client| (client, self.requests_between(client, since, self.now()));
        let (client, counts) = self.client_hosts().map(recent).find(|(_, it)| it.failed() > 0)?;
        let failed = counts.failed();
        let all = failed + counts.acked;
        let client = self.name(client);
        Some(tr!(
            "{failed} of the last {all} writes of {client} have failed or timed out.",
            "{client} 最近的 {all} 次写入中，有 {failed} 次失败或超时。"
        ))
    }

    fn describe_stuck_client(&self, stuck: &StuckClient) -> String {
        if stuck.span.is_over {
            return why_stuck(self.world, &[stuck.client], stuck.setback);
        }
        let client = self.name(stuck.client.index());
        let time = stuck.own_part.rounded();
        let why = describe_setback(stuck.setback);
        tr!(
            "The servers are ready, but writes of {client} have been failing for {time}: \
             {why}.",
            "服务器可以接受写入，但 {client} 的写入已经持续失败了 {time}：{why}。"
        )
    }

    fn describe_loss(&self, writes: u64, CauseCount { cause, count }: CauseCount) -> String {
        let total = self.acknowledged_writes(writes);
        let cause = self.why_lost(cause);
        if count == writes {
            return tr!("Lost: {total}, because {cause}.", "丢失了 {total}，因为{cause}。");
        }
        tr!(
            "Lost: {total}, {count} of them because {cause}.",
            "丢失了 {total}，其中 {count} 次是因为{cause}。"
        )
    }

    fn describe_risk(&self, writes: u64, masters: &BTreeSet<HostId>) -> String {
        let writes = self.acknowledged_writes(writes);
        let names = self.with_verb(masters, "has", "have");
        tr!("At risk: {writes} that only {names}.", "有 {writes}只在 {names} 上，可能丢失。")
    }

    fn why_lost(&self, cause: Cause) -> &'static str {
        let text = if cause == Cause::DiedFirst && self.is_stuck() {
            localized("a master died, and took its data with it", "主节点宕机，数据也随之丢失")
        } else {
            cause.explanation()
        };
        text.get()
    }

    fn acknowledged_writes(&self, count: u64) -> String {
        if count == 1 {
            tr!("{count} acknowledged write", "{count} 次已确认的写入")
        } else {
            tr!("{count} acknowledged writes", "{count} 次已确认的写入")
        }
    }
}
