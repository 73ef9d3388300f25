//! The words and the colour of a client's band.

use super::episodes::Harm;
use super::{Episode, EpisodeKind};
use crate::player::ink::Ink;
use crate::player::stage::timeline::{Band, Tone};
use crate::player::stage::writes::waits_for_replicas;
use crate::player::stage::{Phrase, Scene};
use engine::base::{Dur, Id, SimTime, tr};

/// A client without a successful request in a band of this length is idle.
const IDLE_TIME: Dur = Dur::secs(2);

impl Scene<'_> {
    pub(super) fn calm_band(&self, clients: &[usize], from: SimTime, to: SimTime) -> Band {
        let has_succeeded = |&client: &usize| {
            let counts = self.requests_between(client, from, to);
            counts.acked + counts.reads > 0
        };
        let text = if clients.iter().any(has_succeeded) {
            tr!("ok", "正常")
        } else if to >= from + IDLE_TIME {
            tr!("idle", "空闲")
        } else {
            String::new()
        };
        Band { from, label: Phrase::new(text, Ink::Faint), tone: Tone::Calm }
    }

    pub(super) fn describe_episode(&self, clients: &[usize], episode: &Episode) -> Band {
        let forms = match episode.kind {
            EpisodeKind::Harm(harm) => self.harm_forms(clients, harm, episode.is_open),
            EpisodeKind::Wait(Some(node)) => {
                let node = self.name(node.index());
                vec![tr!("no reply from {node}", "{node} 没有响应"), tr!("no reply", "没有响应")]
            }
            EpisodeKind::Wait(None) => {
                vec![tr!("requests wait", "请求在等待"), tr!("waits", "等待")]
            }
            EpisodeKind::Disconnected => {
                vec![tr!("disconnected", "连接已断开"), tr!("stopped", "已停止")]
            }
        };
        let from = episode.time.from;
        match episode.kind {
            EpisodeKind::Harm(Harm { lost: 1.., .. }) => {
                Band { from, label: Phrase::of(forms, Ink::Bad), tone: Tone::Harm }
            }
            _ => Band { from, label: Phrase::of(forms, Ink::Warn), tone: Tone::Doubt },
        }
    }

    /// Each shorter form leaves out the least of the harms, and says so if there is room.
    fn harm_forms(&self, clients: &[usize], harm: Harm, is_open: bool) -> Vec<String> {
        let parts = self.harm_parts(clients, harm);
        let mut forms = Vec::new();
        if is_open {
            forms.push(tr!("{} so far", "累计{}", parts.join(" · ")));
        }
        forms.push(parts.join(" · "));
        for count in (1..parts.len()).rev() {
            forms.push(parts[..count].join(" · ") + " · …");
        }
        if let [worst, _, ..] = &parts[..] {
            forms.extend([format!("{worst}…"), worst.clone()]);
        }
        forms
    }

    /// Lets a lane's last band give the sums, if an earlier band has more counts than it may have
    /// room for.
    pub(super) fn add_sums(&self, band: &mut Band, clients: &[usize], episodes: &[Episode]) {
        let mut sum = Harm::default();
        let mut is_crowded = false;
        for episode in episodes {
            if let EpisodeKind::Harm(harm) = episode.kind {
                sum.add(harm);
                is_crowded |= self.harm_parts(clients, harm).len() > 1;
            }
        }
        let calm = &band.label.forms[0];
        if is_crowded && !calm.is_empty() {
            let sums = self.harm_parts(clients, sum).join(", ");
            let form = tr!("{calm} (in all: {sums})", "{calm}（合计：{sums}）");
            band.label.forms.insert(0, form);
        }
    }

    /// Returns each count with its word, the worst first. Requests of the kind that the lane is
    /// named after need no noun.
    fn harm_parts(&self, clients: &[usize], harm: Harm) -> Vec<String> {
        let Harm { requests, lost, at_risk } = harm;
        let failed = requests.failed();
        let stale = requests.stale_reads;
        let failed_reads = requests.failed_reads;
        let dropped = requests.dropped;
        let is_about_reads = self.is_about_reads(clients);
        let fail = |count: u64| match count {
            1 => tr!("1 fails", "失败 1"),
            _ => tr!("{count} fail", "失败 {count}"),
        };
        let writes = if clients.iter().all(|&it| waits_for_replicas(self.client_spec(it))) {
            tr!("{failed} unconfirmed", "未确认 {failed}")
        } else if is_about_reads {
            tr!("writes: {}", "写入{}", fail(failed))
        } else {
            fail(failed)
        };
        let reads = if is_about_reads {
            fail(failed_reads)
        } else {
            tr!("reads: {}", "读取{}", fail(failed_reads))
        };
        let lost_writes = if is_about_reads {
            tr!("writes: {lost} lost", "写入丢失 {lost}")
        } else {
            tr!("{lost} lost", "丢失 {lost}")
        };
        let mut parts = vec![
            (lost, lost_writes),
            (at_risk, tr!("{at_risk} at risk", "可能丢失 {at_risk}")),
            (stale, tr!("{stale} stale", "读到旧值 {stale}")),
        ];
        if is_about_reads {
            parts.extend([(failed_reads, reads), (failed, writes)]);
        } else {
            parts.extend([(failed, writes), (failed_reads, reads)]);
        }
        parts.push((dropped, tr!("{dropped} dropped", "未发出 {dropped}")));
        parts.into_iter().filter(|(count, _)| *count > 0).map(|(_, text)| text).collect()
    }
}
