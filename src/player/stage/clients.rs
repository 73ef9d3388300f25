//! How each client's writes are going, in a few words.

use super::writes::{only_reads, waits_for_replicas};
use super::{Actor, ActorKind, Cue, Phrase, Scene};
use crate::base::{Dur, tr};
use crate::player::{last_action::is_command, panels::Ink};
use crate::redis::tools::clients::ClientSpec;

impl Scene<'_> {
    /// Returns the scenario's clients, and the operator's redis-cli if it is used.
    pub(super) fn client_actors(&self, cue: &Cue) -> Vec<Actor> {
        let recent = self.writes_since(self.ago(Dur::secs(1)));
        let mut actors = Vec::new();
        for client in self.client_hosts() {
            let own = recent.iter().filter(|write| write.client == client);
            let (succeeded, failed): (Vec<_>, Vec<_>) = own.partition(|write| write.succeeded());
            let lines = self.client_lines(client, succeeded.len(), failed.len());
            let targets = self.write_targets(client);
            let target = if let [only] = targets[..] { Some(only) } else { None };
            actors.push(Actor { lines, target, ..self.bare_actor(client, ActorKind::Client, cue) });
        }
        if self.world.plan.steps.iter().any(|step| is_command(&step.action)) {
            actors.push(Actor {
                ink: Ink::Accent,
                ..self.bare_actor(self.operator(), ActorKind::Client, cue)
            });
        }
        actors
    }

    /// Describes a client by its writes in the last second.
    fn client_lines(&self, client: usize, succeeded: usize, failed: usize) -> Vec<Phrase> {
        let spec = self.client_spec(client);
        let is_silent = matches!(spec, ClientSpec::Prober { .. } | ClientSpec::Outside(_));
        if is_silent || self.world.formed_at.is_none() {
            return Vec::new();
        }
        if only_reads(spec) {
            return vec![Phrase::new(tr!(self.lang, "only reads", "只读"), Ink::Text)];
        }
        let is_beginning = self.now() < self.formed_at() + Dur::secs(1);
        let line = match (succeeded, failed) {
            (_, 0) if is_beginning => Phrase::new(tr!(self.lang, "writing", "写入中"), Ink::Text),
            (0, 0) => {
                let forms = [
                    tr!(self.lang, "no write succeeds", "没有写入成功"),
                    tr!(self.lang, "stalled", "停滞"),
                ];
                Phrase::of(forms, Ink::Warn)
            }
            (0, _) if waits_for_replicas(spec) => {
                let forms = [
                    tr!(self.lang, "no write is confirmed", "写入都未获确认"),
                    tr!(self.lang, "unconfirmed", "未确认"),
                ];
                Phrase::of(forms, Ink::Warn)
            }
            (0, _) => {
                let forms = [
                    tr!(self.lang, "all writes fail", "写入全部失败"),
                    tr!(self.lang, "failing", "失败"),
                ];
                Phrase::of(forms, Ink::Bad)
            }
            (_, 0) => {
                let forms = [
                    tr!(self.lang, "{succeeded} writes/s", "每秒写入 {succeeded} 次"),
                    tr!(self.lang, "{succeeded}/s", "每秒 {succeeded}"),
                ];
                Phrase::of(forms, Ink::Text)
            }
            _ => {
                let forms = [
                    tr!(
                        self.lang,
                        "{succeeded}/s OK, {failed}/s fail",
                        "每秒成功 {succeeded}，失败 {failed}"
                    ),
                    tr!(self.lang, "some fail", "部分失败"),
                ];
                Phrase::of(forms, Ink::Warn)
            }
        };
        vec![line]
    }
}
