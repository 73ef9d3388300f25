//! Converts the `[network]` table of a scenario.

use serde_spanned::Spanned;

use super::{Lower, groups::Naming};
use crate::schema::{self, Latency, Time};
use crate::units;
use engine::base::{Dur, Error, Quantiles, localized, tr};
use engine::world::net::NetModel;
use engine::world::plan::Step;

impl Lower {
    pub(super) fn network(&mut self, network: &schema::Network) -> NetModel {
        let presets = NetModel::PRESETS.map(|model| (model.preset, model));
        let preset = network
            .preset
            .as_ref()
            .and_then(|name| self.look_up(name, localized("preset", "网络预设"), presets));
        let mut model = preset.clone().unwrap_or(NetModel::LAN);
        if let Some(latency) = &network.latency {
            model.latency = self.latency(latency);
            let has_own_zones = preset.is_some_and(|it| it.latency_zones != it.latency);
            if !has_own_zones || model.latency_zones.p50() < model.latency.p50() {
                model.latency_zones = model.latency;
            }
        }
        if let Some(latency) = &network.latency_zones {
            model.latency_zones = self.latency(latency);
        }
        // Only the latencies of the preset depend on how long a reader has been idle.
        model.wakes &= network.latency.is_none() && network.latency_zones.is_none();
        model.replication_lag = network.replication_lag.map_or(Dur::ZERO, |time| time.0);
        model.lost_names = network.lost_names.map(|time| time.0);
        model.loss_ppm =
            self.parse_optional(&network.loss, units::loss_ppm).unwrap_or(model.loss_ppm);
        model.bandwidth =
            self.parse_optional(&network.bandwidth, units::bandwidth).unwrap_or(model.bandwidth);
        model
    }

    /// Adds a step for each link that is slow from the start, and returns these steps.
    pub(super) fn slow_links(&mut self, network: &schema::Network) -> Vec<Step> {
        for link in &network.slow {
            if let Some(action) = self.slow(link.get_ref(), link.span(), Naming::Fixed) {
                self.timeline.steps.push(Step::new(Dur::ZERO, action));
            }
        }
        self.timeline.steps.clone()
    }

    /// Adds a note if sentinels resolve host names and `lost-names` is not set, because names then
    /// resolve even while their node is down.
    pub(super) fn note_lost_names(&mut self, network: &NetModel) {
        let mut sentinels = self.nodes.iter().filter_map(|n| n.sentinel.as_ref());
        if network.lost_names.is_none() && sentinels.any(|conf| conf.resolve_hostnames) {
            let note = tr!(
                "host names resolve here even while their node is down. In Kubernetes they do not, \
                 which can prevent a failover. `[network] lost-names = \"5s\"` simulates this, \
                 with lookups that take 5 s to fail",
                "在模拟中，节点宕机后它的主机名仍能解析。在 Kubernetes 中则不能，\
                 这可能阻止故障转移。`[network] lost-names = \"5s\"` 可以模拟这种情况，每次解析在 \
                 5 秒后失败"
            );
            self.notes.push(note);
        }
    }

    /// Parses an optional value, reporting any parse error.
    fn parse_optional<T>(
        &mut self,
        text: &Option<Spanned<String>>,
        parse: fn(&str) -> Result<T, Error>,
    ) -> Option<T> {
        let text = text.as_ref()?;
        match parse(text.get_ref()) {
            Ok(value) => Some(value),
            Err(why) => self.reject(text.span(), why, None),
        }
    }

    fn latency(&mut self, latency: &Spanned<Latency>) -> Quantiles {
        let quantiles = match latency.get_ref() {
            Latency::Constant(d) => Quantiles::constant(*d),
            Latency::Quantiles(quantiles) => {
                let p50 = self.require(&quantiles.p50, latency.span(), "p50 = \"1ms\"");
                let Some(&Time(p50)) = p50 else { return Quantiles::default() };
                let given_or =
                    |given: Option<Time>, default| given.map_or(default, |Time(time)| time);
                let min = given_or(quantiles.min, p50);
                let p90 = given_or(quantiles.p90, p50);
                let p99 = given_or(quantiles.p99, p90);
                let max = given_or(quantiles.max, p99);
                Quantiles::from([min, p50, p90, p99, max])
            }
        };
        if !quantiles.is_ordered() {
            self.report(
                latency.span(),
                tr!(
                    "the latencies must be in order: min <= p50 <= p90 <= p99 <= max",
                    "延迟必须满足 min <= p50 <= p90 <= p99 <= max"
                ),
                None,
            );
        }
        if quantiles.max() > Dur::secs(60) {
            self.report(
                latency.span(),
                tr!("a latency must be at most 60s", "延迟最长为 60s"),
                None,
            );
        }
        quantiles
    }
}
