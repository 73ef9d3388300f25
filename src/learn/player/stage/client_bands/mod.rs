//! What the clients have suffered over time, as the bands of a lane.
//!
//! `episodes` finds the stretches of harm, and `labels` puts them into words. Each failed, lost or
//! endangered write is counted in exactly one band.

mod episodes;
mod labels;
#[cfg(test)]
mod tests;

use self::episodes::{Episode, EpisodeKind, TimeRange};
use super::timeline::Band;
use super::writes::only_reads;
use super::{Cue, Scene};
use crate::player::totals::LostWrites;
use engine::base::{Dur, Id, SimTime, tr};
use engine::check::Cause;
use engine::redis::tools::clients::{ClientSpec, ReadFrom};
use engine::trace::HostId;

/// A shorter time between two episodes gets no band of its own.
const MIN_CALM: Dur = Dur::ms(200);

impl Scene<'_> {
    /// Returns the clients whose requests are counted.
    pub(super) fn lane_clients(&self) -> Vec<usize> {
        self.client_hosts().filter(|&client| self.is_counted(client)).collect()
    }

    pub(super) fn is_counted(&self, client: usize) -> bool {
        !matches!(self.client_spec(client), ClientSpec::Prober { .. } | ClientSpec::Outside(_))
    }

    /// Returns "writes" or "reads", whichever the lane of these clients is about.
    pub(super) fn client_activity(&self, clients: &[usize]) -> String {
        if self.is_about_reads(clients) { tr!("reads", "读取") } else { tr!("writes", "写入") }
    }

    /// Clients that both read and write are shown as readers if some client reads from replicas.
    pub(super) fn is_about_reads(&self, clients: &[usize]) -> bool {
        let uses_replicas = self.world.plan.clients.iter().any(|client| {
            matches!(&client.spec, ClientSpec::App(app) if app.reads > 0 && app.read_from != ReadFrom::Master)
        });
        let is_reader = |&client: &usize| match self.client_spec(client) {
            spec @ ClientSpec::App(app) => only_reads(spec) || app.reads > 0 && uses_replicas,
            _ => false,
        };
        !clients.is_empty() && clients.iter().all(is_reader)
    }

    /// Returns the bands of some clients between two times. The first begins at `from`.
    pub(super) fn client_bands(
        &self,
        clients: &[usize],
        from: SimTime,
        to: SimTime,
        cue: &Cue,
    ) -> Vec<Band> {
        let losses = Vec::from_iter(&self.totals.losses);
        self.bands_with_losses(clients, self.until_now(from, to), &losses, cue)
    }

    /// Like [`Scene::client_bands`], with only the losses of the replacement of `victim` at
    /// `promoted`, and the late writes that its fault has left in the network.
    pub(super) fn client_bands_of_failover(
        &self,
        clients: &[usize],
        time: std::ops::Range<SimTime>,
        victim: usize,
        promoted: Option<SimTime>,
        cue: &Cue,
    ) -> Vec<Band> {
        let mut losses = promoted.map_or(Vec::new(), |at| self.losses_of_failover(victim, at));
        losses.extend(self.totals.losses.iter().filter(|lost| lost.cause == Cause::Overtaken));
        self.bands_with_losses(clients, self.until_now(time.start, time.end), &losses, cue)
    }

    /// Returns when the replacement of `victim` at `promoted` last lost a write, and how many it
    /// has lost so far. Typed writes are included.
    pub(super) fn lost_by_failover(
        &self,
        victim: usize,
        promoted: SimTime,
    ) -> Option<(SimTime, u64)> {
        let losses = self.losses_of_failover(victim, promoted);
        Some((losses.last()?.at, losses.iter().map(|lost| lost.count).sum()))
    }

    /// With sentinels, the slots change hands a moment before or after the promotion. So a loss
    /// belongs to the nearest promotion that has replaced its master.
    fn losses_of_failover(&self, victim: usize, promoted: SimTime) -> Vec<&LostWrites> {
        let mut losses = Vec::new();
        for lost in &self.totals.losses {
            let Some(replacement) = lost.replacement else { continue };
            let distance = |at: SimTime| at.0.abs_diff(replacement.at.0);
            let mut others = self.totals.takeovers.iter().filter(|it| it.from == self.name(victim));
            let is_nearest = others.all(|other| distance(other.at) >= distance(promoted));
            let is_close = distance(promoted) <= self.world.plan.detection_time().0;
            if replacement.master == HostId::new(victim) && is_nearest && is_close {
                losses.push(lost);
            }
        }
        losses
    }

    fn until_now(&self, from: SimTime, to: SimTime) -> TimeRange {
        TimeRange { from, to: to.min(self.now()).max(from) }
    }

    fn bands_with_losses(
        &self,
        clients: &[usize],
        window: TimeRange,
        losses: &[&LostWrites],
        cue: &Cue,
    ) -> Vec<Band> {
        let mut bands = Vec::new();
        let mut calm_from = window.from;
        let episodes = self.episodes(clients, window, losses, cue);
        for episode in &episodes {
            let mut band = self.describe_episode(clients, episode);
            if episode.time.from >= calm_from + MIN_CALM {
                bands.push(self.calm_band(clients, calm_from, episode.time.from));
            } else if bands.is_empty() {
                band.from = window.from;
            }
            bands.push(band);
            calm_from = if episode.is_open { window.to } else { episode.time.to };
        }
        if bands.is_empty() || window.to >= calm_from + MIN_CALM {
            let mut band = self.calm_band(clients, calm_from, window.to);
            self.add_sums(&mut band, clients, &episodes);
            bands.push(band);
        }
        bands
    }
}
