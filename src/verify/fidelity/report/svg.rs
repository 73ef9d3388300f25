//! Comparison charts, one per metric, showing the simulated and recorded cumulative distributions.

use super::text::{label, p_value, settings};
use crate::fidelity::compare::{Comparison, Kind, Row, Verdict};
use engine::base::tr;
use lab::{Chart, DistributionPair, Distributions, Plot, Samples};

/// Draws all compared metrics of a variant as SVG. Returns `None` if no metric has both simulated
/// and recorded values.
pub fn distributions(
    comparison: &Comparison,
    variant: &str,
    simulated: &Samples,
    recorded: &Samples,
) -> Option<String> {
    let rows = comparison.rows.iter().filter(|r| r.variant == variant && r.kind == Kind::Value);
    let pairs: Vec<_> = rows.filter_map(|row| pair(row, simulated, recorded)).collect();
    if pairs.is_empty() {
        return None;
    }
    let trials = comparison.trials.get(variant).copied().unwrap_or_default();
    let chart = Chart {
        title: title(comparison, variant),
        subtitle: tr!("share of trials with at most this value", "取值不超过横轴的试验占比"),
        caption: describe_recording(comparison),
        plot: Plot::Distributions(Distributions {
            sample_name: tr!("simulated, {} trials", "模拟，{} 次试验", trials.simulated),
            reference_name: tr!("recorded, {} trials", "录制，{} 次试验", trials.recorded),
            pairs,
        }),
    };
    Some(chart.svg())
}

fn title(comparison: &Comparison, variant: &str) -> String {
    match &comparison.source {
        Some(source) => {
            tr!("{} {variant}, simulated and recorded", "{} {variant}：模拟与录制", source.scenario)
        }
        None => tr!("{variant}, simulated and recorded", "{variant}：模拟与录制"),
    }
}

fn describe_recording(comparison: &Comparison) -> String {
    let Some(source) = &comparison.source else { return String::new() };
    let mut parts = vec![format!("Redis {}", source.redis_version)];
    parts.extend(settings(source));
    parts.push(source.file.clone());
    parts.join(" · ")
}

/// Returns `None` if either side has no values.
fn pair(row: &Row, simulated: &Samples, recorded: &Samples) -> Option<DistributionPair> {
    Some(DistributionPair {
        sample: sorted_values(simulated, row)?,
        reference: sorted_values(recorded, row)?,
        title: label(row),
        verdict: verdict(row),
        differs: row.verdict == Verdict::Differs,
        unit: row.unit.label().into(),
    })
}

fn sorted_values(samples: &Samples, row: &Row) -> Option<Vec<f64>> {
    let values = samples.variants.get(&row.variant)?.metrics.get(&row.metric)?;
    (!values.is_empty()).then(|| lab::sorted(values))
}

fn verdict(row: &Row) -> String {
    let Some((distance, p)) = row.ks_distance.zip(row.p_holm) else { return String::new() };
    let test = format!("KS {distance:.2}, Holm p {}", p_value(p));
    if row.verdict == Verdict::Differs { format!("{test}: {}", row.notes.join("; ")) } else { test }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fidelity::compare::{Options, compare};
    use lab::Bootstrap;

    #[test]
    fn draws_a_panel_for_each_metric_and_escapes_names() {
        let mut s = Samples::default();
        for i in 0..20 {
            s.push("<kill>", [("won", Some(f64::from(i))), ("a<b", Some(1.0)), ("never", None)]);
        }
        let options =
            Options { bootstrap: Bootstrap { seed: 0, resamples: 50 }, ..Options::default() };
        let c = compare(&s, &s, options);
        let svg = distributions(&c, "<kill>", &s, &s).unwrap();
        assert!(
            svg.contains("won")
                && svg.contains("a&lt;b")
                && !svg.contains("never")
                && !svg.contains("<kill>")
        );
        assert!(svg.contains("\"#0072B2\"") && svg.contains("\"#D55E00\" stroke-dasharray"));
        assert!(distributions(&c, "other", &s, &s).is_none());
    }
}
