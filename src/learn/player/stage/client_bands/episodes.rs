//! The stretches of time in which clients fail, wait, or write what is then lost.

use crate::player::stage::writes::EndedWrite;
use crate::player::stage::{AtRisk, Cue, Scene};
use crate::player::totals::LostWrites;
use engine::base::{Dur, Id, SimTime};
use engine::check::ledger::{ClientSample, ClientState, RequestCounts, WriteSet};
use engine::trace::HostId;
use support::Order as _;

/// Failures with at most this time between them are one episode.
const MAX_GAP: Dur = Dur::secs(2);
/// Failures are taken to go on for this long after the latest one.
const AFTERGLOW: Dur = Dur::ms(500);
/// Writes that are lost or at risk take at least this long, so that a true scale has room for them.
const MIN_LENGTH: Dur = Dur::secs(1);

/// A stretch of time with both its ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct TimeRange {
    pub from: SimTime,
    pub to: SimTime,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Episode {
    pub time: TimeRange,
    pub kind: EpisodeKind,
    /// Whether it reaches the present, and may go on.
    pub is_open: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum EpisodeKind {
    Harm(Harm),
    /// For this node, if it is known.
    Wait(Option<HostId>),
    Disconnected,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Harm {
    pub requests: RequestCounts,
    pub lost: u64,
    pub at_risk: u64,
}

impl Harm {
    pub fn add(&mut self, other: Harm) {
        self.requests = self.requests + other.requests;
        self.lost += other.lost;
        self.at_risk += other.at_risk;
    }
}

/// A stretch of time, and what it has cost.
type HarmOverTime = (TimeRange, Harm);

impl Scene<'_> {
    /// Returns the episodes of some clients in chronological order. They do not overlap.
    pub(super) fn episodes(
        &self,
        clients: &[usize],
        window: TimeRange,
        losses: &[&LostWrites],
        cue: &Cue,
    ) -> Vec<Episode> {
        let mut failures = Vec::new();
        let mut waits = Vec::new();
        for &client in clients {
            let samples = self.samples(client, window);
            add_failures(&samples, &mut failures);
            add_waits(&samples, window, &mut waits);
        }
        let waits = join_waits(waits);
        let is_brief = |gap: TimeRange| gap.to <= gap.from + MAX_GAP;
        let writes = join_harms(self.harmed_writes(clients, window, losses, cue), is_brief);
        let ends_of_losses = ends_of_long_losses(&writes, window);
        let is_unbroken = |gap: TimeRange| {
            let covers = |from, to| from <= gap.from + AFTERGLOW && gap.to <= to + AFTERGLOW;
            let is_bridged = is_brief(gap)
                || waits.iter().any(|wait| covers(wait.time.from, wait.time.to))
                || self.totals.outages.iter().any(|outage| covers(outage.from, outage.to));
            is_bridged && !ends_of_losses.iter().any(|end| (gap.from..gap.to).contains(end))
        };
        let mut harms = join_harms(failures, is_unbroken);
        let open_from = self.open_from(&harms, &waits, window);
        harms.extend(writes);

        let mut episodes = Vec::new();
        for (time, harm) in join_harms(harms, |_| false) {
            let is_open = harm.requests.has_harm() && open_from.is_some_and(|last| last <= time.to);
            let to = if is_open { window.to } else { time.to };
            let time = TimeRange { to, ..time };
            episodes.push(Episode { time, kind: EpisodeKind::Harm(harm), is_open });
        }
        add_uncovered_waits(&mut episodes, &waits);
        episodes
    }

    /// Returns the samples of a client in a window, after the last one before it.
    fn samples(&self, client: usize, window: TimeRange) -> Vec<ClientSample> {
        let history = self.timeline.requests();
        let index = client - self.node_count();
        let earlier = history.samples_until(index, window.from);
        let mut samples = vec![earlier.last().copied().unwrap_or_default()];
        samples.extend(&history.samples_until(index, window.to)[earlier.len()..]);
        if window.to == self.now() {
            samples.push(history.sample_now(self.world, index));
        }
        samples
    }

    /// Returns the time of the latest failure, if more of them are to be expected.
    fn open_from(
        &self,
        failures: &[HarmOverTime],
        waits: &[Episode],
        window: TimeRange,
    ) -> Option<SimTime> {
        let last = failures.last()?.0.to;
        let is_waiting = |wait: &Episode| {
            wait.is_open && wait.kind != EpisodeKind::Disconnected && wait.time.from <= last
        };
        let is_in_outage = self.availability.open_outage().is_some_and(|it| it.span.from <= last);
        let goes_on = self.now() < last + AFTERGLOW || is_in_outage || waits.iter().any(is_waiting);
        (window.to == self.now() && goes_on).then_some(last)
    }

    /// Returns the writes that are lost or at risk, each at the time of its acknowledgement if a
    /// failover is to blame, and otherwise at that of the loss.
    fn harmed_writes(
        &self,
        clients: &[usize],
        window: TimeRange,
        losses: &[&LostWrites],
        cue: &Cue,
    ) -> Vec<HarmOverTime> {
        let own = |client: Option<HostId>| client.filter(|it| clients.contains(&it.index()));
        let ended = std::cell::OnceCell::new();
        let acknowledged = |client: HostId, writes: &WriteSet| {
            let ended = ended.get_or_init(|| self.writes_between(window.from, window.to));
            let is_among = |write: &&EndedWrite| write.is_in(writes, client);
            let from = ended.iter().find(is_among)?.at;
            Some(TimeRange { from, to: ended.iter().rfind(is_among)?.at })
        };
        let mut harms = Vec::new();
        for lost in losses.iter().filter(|lost| lost.at >= window.from) {
            for part in &lost.by_writer {
                let Some(client) = own(part.client) else { continue };
                let time = lost.replacement.and_then(|_| acknowledged(client, &part.writes));
                let at_loss = TimeRange { from: lost.at, to: lost.at };
                let harm = Harm { lost: part.writes.len(), ..Harm::default() };
                harms.push((time.unwrap_or(at_loss), harm));
            }
        }
        // Any lagging replica puts writes at risk, which would hide the difference between readers.
        let at_risk =
            if self.is_about_reads(clients) { AtRisk::default() } else { self.writes_at_risk(cue) };
        for part in at_risk.parts {
            let Some(client) = own(part.client) else { continue };
            let at_start = TimeRange { from: window.from, to: window.from };
            let earlier = (window.to == self.now()).then_some(at_start);
            if let Some(time) = acknowledged(client, &part.writes).or(earlier) {
                harms.push((time, Harm { at_risk: part.count, ..Harm::default() }));
            }
        }
        harms.retain(|(time, _)| time.from <= window.to);
        for (time, _) in &mut harms {
            time.to = time.to.max(time.from + MIN_LENGTH).min(window.to);
        }
        harms
    }
}

/// Failures that go on after these times get a band of their own, which shows that the loss is
/// over.
fn ends_of_long_losses(writes: &[HarmOverTime], window: TimeRange) -> Vec<SimTime> {
    let mut ends = Vec::new();
    for (time, harm) in writes {
        if harm.lost > 0 && time.to > time.from + MIN_LENGTH && time.to + AFTERGLOW < window.to {
            ends.push(time.to);
        }
    }
    ends
}

fn add_failures(samples: &[ClientSample], failures: &mut Vec<HarmOverTime>) {
    for (before, sample) in samples.iter().zip(&samples[1..]) {
        let requests = (sample.counts - before.counts).harms();
        if requests.has_harm() {
            let time = TimeRange { from: sample.at, to: sample.at };
            failures.push((time, Harm { requests, ..Harm::default() }));
        }
    }
}

fn add_waits(samples: &[ClientSample], window: TimeRange, waits: &mut Vec<Episode>) {
    for (index, sample) in samples.iter().enumerate() {
        let (since, kind) = match sample.state {
            ClientState::Active => continue,
            ClientState::Waiting { since, node } => (since, EpisodeKind::Wait(node)),
            ClientState::Disconnected => (sample.at, EpisodeKind::Disconnected),
        };
        let next = samples.get(index + 1).map(|next| next.at);
        let time = TimeRange { from: since.max(window.from), to: next.unwrap_or(window.to) };
        waits.push(Episode { time, kind, is_open: next.is_none() });
    }
}

/// Joins the waits that touch each other. One for another node begins where the earlier one ends.
fn join_waits(mut waits: Vec<Episode>) -> Vec<Episode> {
    waits.order_by_key(|wait| wait.time.from);
    let mut joined: Vec<Episode> = Vec::new();
    for wait in waits {
        let Some(last) = joined.last_mut().filter(|last| wait.time.from <= last.time.to) else {
            joined.push(wait);
            continue;
        };
        // A client that retries alternates between waiting for its node and pausing.
        if last.kind == EpisodeKind::Wait(None) && wait.kind != EpisodeKind::Disconnected {
            last.kind = wait.kind;
        }
        if wait.kind == last.kind || wait.kind == EpisodeKind::Wait(None) {
            last.time.to = last.time.to.max(wait.time.to);
            last.is_open |= wait.is_open;
        } else if wait.time.to > last.time.to {
            let time = TimeRange { from: last.time.to, ..wait.time };
            joined.push(Episode { time, ..wait });
        }
    }
    joined
}

/// Adds up the harms that overlap, or whose gap `is_unbroken` accepts.
fn join_harms(
    mut harms: Vec<HarmOverTime>,
    is_unbroken: impl Fn(TimeRange) -> bool,
) -> Vec<HarmOverTime> {
    harms.order_by_key(|(time, _)| time.from);
    let mut joined: Vec<HarmOverTime> = Vec::new();
    for (time, harm) in harms {
        match joined.last_mut() {
            Some((last, sum))
                if time.from <= last.to
                    || is_unbroken(TimeRange { from: last.to, to: time.from }) =>
            {
                last.to = last.to.max(time.to);
                sum.add(harm);
            }
            _ => joined.push((time, harm)),
        }
    }
    joined
}

/// Adds the parts of the waits that lie outside the episodes of harm, unless they are brief.
fn add_uncovered_waits(episodes: &mut Vec<Episode>, waits: &[Episode]) {
    let mut parts = Vec::new();
    for wait in waits {
        let mut from = wait.time.from;
        let overlaps = |it: &&Episode| it.time.to >= wait.time.from && it.time.from <= wait.time.to;
        for harm in episodes.iter().filter(overlaps) {
            let time = TimeRange { from, to: harm.time.from };
            parts.push(Episode { time, is_open: false, ..*wait });
            from = from.max(harm.time.to);
        }
        parts.push(Episode { time: TimeRange { from, ..wait.time }, ..*wait });
    }
    episodes.extend(parts.into_iter().filter(|it| it.time.to >= it.time.from + super::MIN_CALM));
    episodes.order_by_key(|episode| episode.time.from);
}
