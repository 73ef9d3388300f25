//! Converts the `[network]` table of a scenario.

use serde_spanned::Spanned;

use super::Lower;
use crate::base::{Dur, Error, Quantiles, localized, tr};
use crate::scenario::schema::{self, Latency};
use crate::scenario::units;
use crate::world::net::NetModel;

impl Lower {
    pub(super) fn network(&mut self, network: &schema::Network) -> NetModel {
        let presets = NetModel::PRESETS.map(|model| (model.preset, model));
        let preset = network
            .preset
            .as_ref()
            .and_then(|name| self.look_up(name, localized("preset", "网络预设"), presets));
        let mut model = preset.unwrap_or(NetModel::LAN);
        if let Some(latency) = &network.latency {
            model.latency = self.latency(latency);
            if network.latency_zones.is_none() && network.preset.is_none() {
                model.latency_zones = model.latency;
            }
        }
        if let Some(latency) = &network.latency_zones {
            model.latency_zones = self.latency(latency);
        }
        model.lost_names = network.lost_names.map(|time| time.0);
        model.loss_ppm =
            self.parse_optional(&network.loss, units::loss_ppm).unwrap_or(model.loss_ppm);
        model.bandwidth =
            self.parse_optional(&network.bandwidth, units::bandwidth).unwrap_or(model.bandwidth);
        model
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
            Err(why) => self.reject(text.span(), why, ""),
        }
    }

    fn latency(&mut self, latency: &Spanned<Latency>) -> Quantiles {
        let quantiles = match latency.get_ref() {
            Latency::Constant(d) => Quantiles::constant(*d),
            Latency::Quantiles(quantiles) => {
                let p50 = self.require(&quantiles.p50, latency.span(), "p50 = \"1ms\"");
                let Some(&schema::Time(p50)) = p50 else { return Quantiles::default() };
                let p90 = quantiles.p90.map_or(p50, |t| t.0);
                let p99 = quantiles.p99.map_or(p90, |t| t.0);
                let max = quantiles.max.map_or(p99, |t| t.0);
                Quantiles::from([quantiles.min.map_or(p50, |t| t.0), p50, p90, p99, max])
            }
        };
        if !quantiles.is_ordered() {
            self.report(
                latency.span(),
                tr!(
                    "the latencies must be in order: min <= p50 <= p90 <= p99 <= max",
                    "延迟必须满足 min <= p50 <= p90 <= p99 <= max"
                ),
                "",
            );
        }
        if quantiles.max() > Dur::secs(60) {
            self.report(latency.span(), tr!("a latency must be at most 60s", "延迟最长为 60s"), "");
        }
        quantiles
    }
}
