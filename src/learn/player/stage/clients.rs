//! How each client's writes are going, in a few words.

use super::writes::{only_reads, waits_for_replicas};
use super::{Actor, ActorKind, Cue, Phrase, Scene};
use crate::player::{ink::Ink, last_action::is_command};
use engine::base::{Dur, SimTime, tr};
use engine::check::ledger::{RequestCounts, SUCCESS_PERIOD};
use slot::SLOTS;

/// Clients are judged by their writes in this time, so that the counts are rates.
const WINDOW: Dur = Dur::secs(1);
/// A client has recovered if its writes have only succeeded for this long.
const PROOF: Dur = Dur::ms(100);

enum ClientProgress {
    OnlyReads,
    /// Its writes have not been succeeding for long enough to give a rate.
    Beginning,
    Stalled,
    Unconfirmed,
    AllFail,
    AllSucceed {
        succeeded: u64,
    },
    SomeFail {
        succeeded: u64,
        failed: u64,
    },
}

impl Scene<'_> {
    /// Returns the scenario's clients, and the operator's redis-cli if it is used.
    pub(super) fn client_actors(&self, cue: &Cue) -> Vec<Actor> {
        let mut actors = Vec::new();
        for client in self.client_hosts() {
            let progress = self.client_progress(client);
            let lines = Vec::from_iter(progress.map(|it| self.describe_progress(it)));
            actors.push(Actor { lines, ..self.client_actor(client, cue) });
        }
        if self.world.plan.steps.iter().any(|step| is_command(&step.action)) {
            actors.push(self.client_actor(self.operator(), cue));
        }
        actors
    }

    /// Whether no client can write anywhere. In a partition, each side may miss other slots.
    fn is_all_down(&self) -> bool {
        self.service.unserved.len() == SLOTS && !self.is_partitioned()
    }

    fn client_actor(&self, client: usize, cue: &Cue) -> Actor {
        let role = tr!("client", "客户端");
        Actor { role, ..self.bare_actor(client, ActorKind::Client, cue) }
    }

    /// Returns `None` if the writes of the client are not known.
    fn client_progress(&self, client: usize) -> Option<ClientProgress> {
        let spec = self.client_spec(client);
        if !self.is_counted(client) || self.world.formed_at.is_none() {
            return None;
        }
        if only_reads(spec) {
            return Some(ClientProgress::OnlyReads);
        }
        let recent = self.latest_requests(client);
        let succeeded = recent.acked;
        let failed = recent.failed();
        // The last second may have begun in another state than the present one.
        let is_all_down = self.is_all_down();
        let latest = self.requests_between(client, self.ago(PROOF), self.now());
        let has_recovered = !self.is_down() && latest.acked > 0 && latest.failed() == 0;
        Some(match (succeeded, failed) {
            (0, 0) | (_, 1..) if has_recovered => ClientProgress::Beginning,
            (1.., 1..) if is_all_down => ClientProgress::AllFail,
            (_, 0) if self.now() < self.formed_at() + WINDOW + SUCCESS_PERIOD => {
                ClientProgress::Beginning
            }
            (0, 0) => ClientProgress::Stalled,
            (0, _) if waits_for_replicas(spec) => ClientProgress::Unconfirmed,
            (0, _) => ClientProgress::AllFail,
            (_, 0) => ClientProgress::AllSucceed { succeeded },
            _ => ClientProgress::SomeFail { succeeded, failed },
        })
    }

    /// Counts the requests in the latest [`WINDOW`] for which they are known exactly.
    fn latest_requests(&self, client: usize) -> RequestCounts {
        let end = self.now().0 - self.now().0 % SUCCESS_PERIOD.0;
        self.requests_between(client, SimTime(end.saturating_sub(WINDOW.0)), SimTime(end))
    }

    fn describe_progress(&self, progress: ClientProgress) -> Phrase {
        match progress {
            ClientProgress::OnlyReads => Phrase::new(tr!("only reads", "只读"), Ink::Text),
            ClientProgress::Beginning => Phrase::new(tr!("writing", "写入中"), Ink::Text),
            ClientProgress::Stalled => {
                let text = tr!("no write succeeds", "没有写入成功");
                Phrase::new(text, Ink::Warn).or(tr!("stalled", "停滞"))
            }
            ClientProgress::Unconfirmed => {
                let text = tr!("no write is confirmed", "写入都未获确认");
                Phrase::new(text, Ink::Warn).or(tr!("unconfirmed", "未确认"))
            }
            ClientProgress::AllFail => {
                let text = tr!("all writes fail", "写入全部失败");
                Phrase::new(text, Ink::Bad).or(tr!("failing", "失败"))
            }
            ClientProgress::AllSucceed { succeeded } => {
                let text = tr!("{succeeded} writes/s", "每秒写入 {succeeded} 次");
                Phrase::new(text, Ink::Text).or(tr!("{succeeded}/s", "每秒 {succeeded}"))
            }
            ClientProgress::SomeFail { succeeded, failed } => {
                let text =
                    tr!("{succeeded}/s OK, {failed}/s fail", "每秒成功 {succeeded}，失败 {failed}");
                Phrase::new(text, Ink::Warn).or(tr!("some fail", "部分失败"))
            }
        }
    }
}
