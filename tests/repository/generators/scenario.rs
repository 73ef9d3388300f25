//! Generates the reference pages for the scenario file format.

use engine::check::{Cause, happening::HAPPENINGS, invariant::INVARIANTS};
use engine::redis::tools::clients::{LibraryRules, sentinel::Preset};
use engine::world::net::NetModel;
use scenario::{FORMS, LessonTable, TABLES, Table};

/// A reference page, with its tables.
struct ManualPage {
    file: &'static str,
    tables: &'static [Table],
}

/// Returns the page for all scenarios, and the page for lessons.
fn pages() -> [ManualPage; 2] {
    let first = TABLES.iter().position(|table| table.name == LessonTable::TABLE.name);
    let (scenario, lesson) = TABLES.split_at(first.unwrap_or(TABLES.len()));
    [
        ManualPage { file: "scenario.md", tables: scenario },
        ManualPage { file: "lesson.md", tables: lesson },
    ]
}

impl ManualPage {
    fn markdown(&self) -> String {
        let mut out = String::new();
        for table in self.tables {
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
            for key in table.keys {
                let name = key.name.as_str();
                let default = if defaults { format!(" {} |", key.default) } else { String::new() };
                let doc = self.linked(key.doc);
                out.push_str(&format!("| `{name}` | {} |{default} {doc} |\n", key.value_type));
            }
        }
        out
    }

    /// Turns "see `table`" into a link.
    fn linked(&self, doc: &str) -> String {
        let mut doc = doc.to_string();
        for page in pages() {
            let file = if page.file == self.file { "" } else { page.file };
            for Table { name, .. } in page.tables {
                let anchor = name.replace(['[', ']', '.'], "");
                let link = format!("see [`{name}`]({file}#{anchor})");
                doc = doc.replace(&format!("see `{name}`"), &link);
            }
        }
        doc
    }
}

/// Returns the reference page for the keys of lessons, as Markdown.
pub fn lesson_reference_markdown() -> String {
    let mut out = String::from(
        "# Lesson files\n\nA lesson is a [scenario](scenario.md) with a `[lesson]` table. [Write a \
         lesson](../lessons/writing.md) has examples.\n",
    );
    let [_, page] = pages();
    out += &page.markdown();
    out.push_str(
        "\n## Pointers\n\nValues of `points` and `shows`: one pointer, or a list.\n\n\
         | pointer | what the stage highlights |\n| --- | --- |\n",
    );
    for (form, shows) in FORMS {
        out.push_str(&format!("| `{form}` | {shows} |\n"));
    }
    out
}

/// Returns the reference page for the scenario file format, as Markdown.
pub fn reference_markdown() -> String {
    let mut out = String::from(
        "# Scenario files\n\nA scenario is a TOML file. [Write a scenario](../scenarios.md) has \
         examples, and [lessons](lesson.md) have further keys.\nDurations have a unit: `250us`, \
         `20ms`, `1.5s`, `10m`, `2h`.\n",
    );
    let [page, _] = pages();
    out += &page.markdown();
    network_presets(&mut out);
    client_libraries(&mut out);
    causes_of_lost_writes(&mut out);
    events(&mut out);
    invariants(&mut out);
    out
}

fn network_presets(out: &mut String) {
    out.push_str("\n## Network presets\n\nOne-way latencies: median, 99th percentile.\n\n");
    out.push_str(
        "| preset | within a zone | between zones | loss per million | bandwidth per connection, \
         bytes/s |\n",
    );
    out.push_str("| --- | --- | --- | --- | --- |\n");
    for model in NetModel::PRESETS {
        let bandwidth =
            if model.bandwidth == 0 { "unlimited".into() } else { model.bandwidth.to_string() };
        let within = format!("{}, {}", model.latency.p50(), model.latency.p99());
        let between = format!("{}, {}", model.latency_zones.p50(), model.latency_zones.p99());
        out.push_str(&format!(
            "| `{}` | {within} | {between} | {} | {bandwidth} |\n",
            model.preset, model.loss_ppm
        ));
    }
}

fn client_libraries(out: &mut String) {
    out.push_str(
        "\n## Client libraries\n\nValues of `library` in `[[client]]`, with their default \
         rules.\n\n",
    );
    out.push_str(
        "| library | source | behaviour | `timeout` is its |\n| --- | --- | --- | --- |\n",
    );
    for rules in LibraryRules::ALL {
        let alias = rules.alias.map_or(String::new(), |alias| format!(", `{alias}`"));
        let LibraryRules { name, source, doc, timeout_option, .. } = rules;
        out.push_str(&format!("| `{name}`{alias} | {source} | {doc} | {timeout_option} |\n"));
    }
    out.push_str("\nUnder sentinels:\n\n| library | source | behaviour |\n| --- | --- | --- |\n");
    for releases in LibraryRules::ALL.chunk_by(|a, b| a.sentinel == b.sentinel) {
        let Some(rules) = releases[0].sentinel else { continue };
        let names = Vec::from_iter(releases.iter().map(|rules| format!("`{}`", rules.name)));
        out.push_str(&format!("| {} | {} | {} |\n", names.join(", "), rules.source, rules.doc));
    }
    out.push_str(
        "\nWith an `endpoint`:\n\n| library | source | behaviour | `reconnect-on-readonly` is its |\n\
         | --- | --- | --- | --- |\n",
    );
    for releases in LibraryRules::ALL.chunk_by(|a, b| a.standalone == b.standalone) {
        let rules = releases[0].standalone;
        let names = Vec::from_iter(releases.iter().map(|rules| format!("`{}`", rules.name)));
        let names = names.join(", ");
        let option = rules.reconnect_option.unwrap_or("no option");
        out.push_str(&format!("| {names} | {} | {} | {option} |\n", rules.source, rules.doc));
    }
    out.push_str(
        "\nFor `sentinel-writer`:\n\n| library | source | behaviour |\n| --- | --- | --- |\n",
    );
    for (name, preset) in Preset::ASKING {
        let (source, doc) = preset.doc();
        out.push_str(&format!("| `{name}` | {source} | {doc} |\n"));
    }
}

fn causes_of_lost_writes(out: &mut String) {
    out.push_str("\n## Causes of lost writes\n\nKeys of `lost-by` in `expect.writes`.\n\n");
    out.push_str("| cause | how to prevent it |\n| --- | --- |\n");
    for cause in Cause::ALL {
        out.push_str(&format!("| `{}` | {} |\n", cause.name(), cause.remedy()));
    }
}

fn events(out: &mut String) {
    out.push_str(
        "\n## Events\n\nValues of `what` in `after`, `expect.happened` and `expect.order`. An \
         expectation is an error if the scenario has no host on which its event can happen, or if \
         `on` or `about` names another kind of host.\n\n| event | `on` | `about` | description \
         |\n| --- | --- | --- | --- |\n",
    );
    for event in HAPPENINGS {
        let on = event.on.map_or("", |kind| kind.text().en);
        let about = event.about.map_or("", |kind| kind.text().en);
        out.push_str(&format!("| `{}` | {on} | {about} | {} |\n", event.name, event.doc));
    }
}

fn invariants(out: &mut String) {
    out.push_str(
        "\n## Invariants\n\nThese are checked in every run.\n\n| invariant | must hold | \
         description |\n| --- | --- | --- |\n",
    );
    for invariant in INVARIANTS {
        out.push_str(&format!(
            "| `{}` | {} | {} |\n",
            invariant.name,
            invariant.kind.name(),
            invariant.doc
        ));
    }
}
