//! Generates the directive reference page from the directive table.

use std::fmt::Write as _;

use engine::params::later::{MODELLED, NEW_EVENTS, NEW_NAMES, NEW_VALUES, NewName, NewValue};
use engine::params::{
    DIRECTIVES, Directive, LATER, MAX_CONF_BYTES, MAX_INCLUDE_DEPTH, Risk, risk_of,
};

/// Returns the reference as Markdown: first the directives that have an effect, then the others.
pub fn reference_markdown() -> String {
    let mut out = String::from(
        "# redis.conf directives\n\nNames, ranges and defaults are those of Redis 7.0.15. Each \
         works in a `redis.conf`, in `config` of a\nscenario and with `CONFIG GET`; those marked \
         *runtime* also with `CONFIG SET`.\n\n## Modelled\n\n",
    );
    write_table(&mut out, Directive::is_modelled);
    out.push_str(
        "\n## Known, without effect\n\nThese are checked and kept as Redis does, and change \
         nothing in the simulator. In a file, one gets a note. In `--set` or `--sweep`, it is an error.\n\n",
    );
    let names = |risk: Risk| {
        let ignored = DIRECTIVES.iter().filter(|it| !it.is_modelled() && risk_of(it.name) == risk);
        Vec::from_iter(ignored.map(|it| format!("`{}`", it.name))).join(", ")
    };
    let _ = write!(
        out,
        "A change to one of them does not pass a [review](../review.md), with two exceptions. These \
         may be raised: {}.\nAnd these cannot affect a failover, like the later directives for \
         threads, logs, statistics and encodings: {}.\n\n",
        names(Risk::IfLowered),
        names(Risk::None)
    );
    write_table(&mut out, |directive| !directive.is_modelled());
    write_later_directives(&mut out);
    write_later_names(&mut out);
    write_later_values(&mut out);
    write_includes(&mut out);
    out
}

fn write_later_directives(out: &mut String) {
    let acting = MODELLED.map(|name| format!("`{name}`")).join(", ");
    let _ = write!(
        out,
        "\n## Of other versions\n\nConfiguration files of Redis 6.0 and later, or of Valkey, may \
         contain these directives. Slotscope checks and keeps\nall of them, but only these have \
         an effect: {acting}. `CONFIG` knows the directives of its node's `version`.\nThe files \
         that come with Redis 2.8 to 8.8 and with Valkey 7.2 to 9.1 load unchanged.\n\n| name | \
         since | value | meaning |\n| --- | --- | --- | --- |\n",
    );
    for later in LATER {
        let Directive { name, kind, doc, .. } = &**later;
        let _ = writeln!(out, "| `{name}` | {} | {} | {doc} |", later.since, kind.describe());
    }
}

fn write_later_names(out: &mut String) {
    out.push_str(
        "\nOther names for directives of the tables above:\n\n| name | since | the same as |\n| \
         --- | --- | --- |\n",
    );
    for NewName { name, old, since } in NEW_NAMES {
        let _ = writeln!(out, "| `{name}` | {since} | `{old}` |");
    }
}

fn write_later_values(out: &mut String) {
    out.push_str(
        "\nValues that other versions added:\n\n| directive | value | since | here |\n| --- | --- \
         | --- | --- |\n",
    );
    for NewValue { directive, value, since, substitute } in NEW_VALUES {
        let here = match substitute {
            None => "ignored".to_string(),
            Some(same) if same == value => "the same".to_string(),
            Some(other) => format!("as `{other}`"),
        };
        let _ = writeln!(out, "| `{directive}` | `{value}` | {since} | {here} |");
    }
    for (letters, since) in NEW_EVENTS {
        let _ = writeln!(
            out,
            "| `notify-keyspace-events` | letters of {letters} | {since} | ignored |"
        );
    }
}

fn write_includes(out: &mut String) {
    out.push_str(
        "\n## Files\n\n`include` works, and its file name may contain the wildcards `*`, `?` and \
         `[`. Relative paths start in the folder of\nthe including file. If an absolute path does \
         not exist on this machine, Slotscope uses the file with the same name\nin the folder of \
         the including file, and says so.\n",
    );
    let _ = writeln!(
        out,
        "Includes may be nested {MAX_INCLUDE_DEPTH} deep, and all files together may have {} MiB.",
        MAX_CONF_BYTES >> 20
    );
}

fn write_table(out: &mut String, is_listed: fn(&Directive) -> bool) {
    out.push_str(
        "| name | default | value | runtime | meaning |\n| --- | --- | --- | --- | --- |\n",
    );
    for directive in DIRECTIVES.iter().filter(|directive| is_listed(directive)) {
        out.push_str(&row(directive));
    }
}

fn row(directive: &Directive) -> String {
    let alias = directive.alias.map(|alias| format!(", `{alias}`")).unwrap_or_default();
    let default = match directive.default {
        "" => "\"\"".to_string(),
        text => format!("`{text}`"),
    };
    let runtime = match (directive.is_runtime(), directive.is_protected()) {
        (false, _) => "no",
        (true, true) => "protected",
        (true, false) => "yes",
    };
    let Directive { name, kind, doc, .. } = directive;
    format!("| `{name}`{alias} | {default} | {} | {runtime} | {doc} |\n", kind.describe())
}

#[test]
fn lists_every_directive_once() {
    let text = reference_markdown();
    let (here, other) = text.split_once("## Of other versions").unwrap();
    let rows = |text: &str, name: &str| {
        text.lines().filter(|l| l.starts_with(&format!("| `{name}`"))).count()
    };
    for directive in DIRECTIVES {
        assert_eq!(rows(here, directive.name), 1, "{}", directive.name);
    }
    for later in LATER {
        assert_eq!((rows(here, later.name), rows(other, later.name)), (0, 1), "{}", later.name);
        assert!(later.doc.ends_with('.'), "{}", later.name);
    }
    assert!(text.contains(
        "| `cluster-node-timeout` | `15000` | integer, at least 0, milliseconds | yes | Time \
             without an answer after"
    ));
    assert!(here.lines().all(|line| !line.starts_with('|') || line.matches('|').count() == 6));
}
