//! Renders a comparison as text, JSON and charts.

pub mod svg;
pub mod text;

use std::io;
use std::path::{Path, PathBuf};

use serde::Serialize;

use super::compare::Comparison;
use lab::{Samples, pretty};

/// Writes a comparison to `path` as JSON, plus one SVG file per variant in the same folder (such as
/// `report.kill.svg` for `report.json`). The JSON lists these files under `charts`. Returns the
/// paths written, starting with the JSON file.
///
/// # Errors
/// If writing fails. The message contains the path.
pub fn write_comparison(
    path: &Path,
    comparison: &Comparison,
    simulated: &Samples,
    recorded: &Samples,
) -> io::Result<Vec<PathBuf>> {
    #[derive(Serialize)]
    struct Report<'a> {
        #[serde(flatten)]
        comparison: &'a Comparison,
        charts: Vec<String>,
    }
    let write = |path: &Path, text: &str| {
        support::replace_file(path, text.as_bytes()).map_err(io::Error::other)
    };
    let mut written = vec![path.to_owned()];
    for variant in comparison.trials.keys() {
        let Some(chart) = svg::distributions(comparison, variant, simulated, recorded) else {
            continue;
        };
        let file = chart_path(path, variant);
        write(&file, &chart)?;
        written.push(file);
    }
    let name = |p: &PathBuf| p.file_name().map(|n| n.to_string_lossy().into_owned());
    let charts = written[1..].iter().filter_map(name).collect();
    write(path, &pretty(&Report { comparison, charts })?)?;
    Ok(written)
}

/// Returns the file with a variant's chart, beside the report.
pub fn chart_path(report: &Path, variant: &str) -> PathBuf {
    let stem = report.file_stem().map_or("report".into(), |stem| stem.to_string_lossy());
    report.with_file_name(format!("{stem}.{}.svg", file_part(variant)))
}

/// Makes a name safe to use in a file name.
fn file_part(name: &str) -> String {
    name.chars()
        .map(|c| if c.is_ascii_alphanumeric() || "-_".contains(c) { c } else { '_' })
        .take(60)
        .collect()
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;
    use crate::fidelity::compare::{Options, compare_recording};
    use crate::fidelity::recording::Recording;
    use lab::Bootstrap;

    const FOLDER: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../tests/fixtures/oracle");

    #[test]
    fn writes_json_and_a_chart_per_variant() {
        let file = Path::new(FOLDER).join("S2_nt2000.json");
        let r = Recording::read(&file).unwrap();
        let s = r.samples();
        let bootstrap = Bootstrap { seed: 0, resamples: 200 };
        let c = compare_recording(
            "a/S2_nt2000.json",
            &s,
            &r,
            Options { bootstrap, ..Options::default() },
            Default::default(),
        );
        let dir = tempfile::tempdir().unwrap();
        let files = write_comparison(&dir.path().join("out.json"), &c, &s, &s).unwrap();
        let names: Vec<_> =
            files.iter().map(|f| f.file_name().unwrap().to_str().unwrap()).collect();
        assert_eq!(names, ["out.json", "out.equal.svg", "out.lag.svg"]);
        let json: serde_json::Value =
            serde_json::from_str(&fs::read_to_string(&files[0]).unwrap()).unwrap();
        assert_eq!(json["charts"][1], "out.lag.svg");
        assert_eq!(
            (&json["passes"], &json["source"]["file"]),
            (&true.into(), &"S2_nt2000.json".into())
        );
        let row = json["rows"].as_array().unwrap().iter().find(|r| r["metric"] == "won").unwrap();
        assert_eq!((&row["recorded"]["n"], &row["recorded"]["trials"]), (&15.into(), &15.into()));
        assert!(row["p_holm"].is_number() && row["interval"]["low"].is_number());
        assert!(fs::read_to_string(&files[1]).unwrap().starts_with("<svg"));
        assert!(write_comparison(&dir.path().join("none/out.json"), &c, &s, &s).is_err());
    }

    #[test]
    fn file_names_stay_in_their_folder() {
        assert_eq!(file_part("../a b/é"), "___a_b__");
    }
}
