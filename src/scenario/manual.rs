//! Generates the reference page for the scenario file format.

use super::lesson::pointer::FORMS;
use super::schema::TABLES;
use crate::check::{Cause, happening::HAPPENINGS, invariant::INVARIANTS};
use crate::redis::tools::clients::{Rules, sentinel::Preset};
use crate::world::net::NetModel;

/// Returns the reference page for the scenario file format, as Markdown.
pub fn reference_markdown() -> String {
    let mut out = String::from(
        "# Scenario files\n\nA scenario is a TOML file. All errors are reported together, with \
         their positions and suggestions.\nDurations have a unit: `250us`, `20ms`, `1.5s`, `10m`, \
         `2h`. This page is generated from the program.\n",
    );
    for table in TABLES {
        let title = match table.name {
            "top" => "The file".to_string(),
            name => format!("`{name}`"),
        };
        out.push_str(&format!("\n## {title}\n\n"));
        if !table.doc.is_empty() {
            out.push_str(&format!("{}\n\n", table.doc));
        }
        let defaults = table.keys.iter().any(|k| !k.default.is_empty());
        out.push_str(if defaults {
            "| key | value | default | description |\n| --- | --- | --- | --- |\n"
        } else {
            "| key | value | description |\n| --- | --- | --- |\n"
        });
        for k in table.keys {
            let default = if defaults { format!(" {} |", k.default) } else { String::new() };
            out.push_str(&format!(
                "| `{}` | {} |{default} {} |\n",
                k.name.as_str(),
                k.takes,
                k.doc
            ));
        }
    }
    out.push_str(
        "\n## Pointers\n\nValues of `points` and `shows` in a lesson: one pointer, or a list.\n\n\
         | pointer | what the stage highlights |\n| --- | --- |\n",
    );
    for (form, shows) in FORMS {
        out.push_str(&format!("| `{form}` | {shows} |\n"));
    }
    out.push_str("\n## Network presets\n\nOne-way latencies: median, 99th percentile.\n\n");
    out.push_str(
        "| preset | within a zone | between zones | loss per million | bandwidth per connection, \
         bytes/s |\n",
    );
    out.push_str("| --- | --- | --- | --- | --- |\n");
    for p in NetModel::PRESETS {
        let bandwidth = if p.bandwidth == 0 { "unlimited".into() } else { p.bandwidth.to_string() };
        let [within, between] =
            [p.latency, p.latency_zones].map(|l| format!("{}, {}", l.p50(), l.p99()));
        out.push_str(&format!(
            "| `{}` | {within} | {between} | {} | {bandwidth} |\n",
            p.preset, p.loss_ppm
        ));
    }
    out.push_str(
        "\n## Client libraries\n\nValues of `library` in `[[client]]`, with their default \
         rules.\n\n",
    );
    out.push_str("| library | source | behaviour |\n| --- | --- | --- |\n");
    for r in Rules::ALL {
        out.push_str(&format!("| `{}` | {} | {} |\n", r.name, r.source, r.doc));
    }
    out.push_str(
        "\nFor `sentinel-writer`:\n\n| library | source | behaviour |\n| --- | --- | --- |\n",
    );
    for (name, preset) in Preset::ASKING {
        let (source, doc) = preset.doc();
        out.push_str(&format!("| `{name}` | {source} | {doc} |\n"));
    }
    out.push_str("\n## Causes of lost writes\n\nKeys of `lost-by` in `expect.writes`.\n\n");
    out.push_str("| cause | how to prevent it |\n| --- | --- |\n");
    for c in Cause::ALL {
        out.push_str(&format!("| `{}` | {} |\n", c.name(), c.remedy()));
    }
    out.push_str(
        "\n## Events\n\nValues of `what` in `after`, `expect.happened` and `expect.order`.\n\n| \
         event | description |\n| --- | --- |\n",
    );
    for h in HAPPENINGS {
        out.push_str(&format!("| `{}` | {} |\n", h.name, h.doc));
    }
    out.push_str(
        "\n## Invariants\n\nThese are checked in every run.\n\n| invariant | must hold | \
         description |\n| --- | --- | --- |\n",
    );
    for i in INVARIANTS {
        out.push_str(&format!("| `{}` | {} | {} |\n", i.name, i.kind.name(), i.doc));
    }
    out
}
