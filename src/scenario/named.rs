//! The files that a scenario refers to. These files and the scenario's text together determine a
//! run.

use serde_spanned::Spanned;

use super::{Diagnostics, MAX_BYTES, MAX_SESSION_BYTES, Source, read::read, read_text, source};
use engine::params::follow_includes;

/// A file that a scenario refers to.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Named {
    /// The name as written in the scenario.
    pub name: String,
    /// The file's contents, with `include` directives expanded.
    pub text: String,
}

/// Reads the redis.conf files, sentinel.conf files and recorded sessions that a scenario refers to.
///
/// # Errors
/// Fails if any of them cannot be read.
pub fn named(scenario: &Source) -> Result<Vec<Named>, Box<Diagnostics>> {
    let mut all = conf_files(scenario)?;
    let clients = read(&scenario.shown, &scenario.text).file.client;
    for name in clients.into_iter().filter_map(|client| client.into_inner().session) {
        let path = scenario.dir.join(name.get_ref());
        let text = read_text(&path, MAX_SESSION_BYTES)
            .map_err(|wrong| Diagnostics::whole_file(&path.display().to_string(), wrong, None))?;
        let text = scenario.secrets.in_session(&text.text);
        all.push(Named { name: name.into_inner(), text });
    }
    Ok(all)
}

/// Like [`named`], without the sessions.
pub(super) fn conf_files(scenario: &Source) -> Result<Vec<Named>, Box<Diagnostics>> {
    let file = read(&scenario.shown, &scenario.text).file;
    let lists = [
        file.cluster.and_then(|table| table.into_inner().conf_files),
        file.replication.and_then(|table| table.into_inner().conf_files),
        file.sentinel.and_then(|table| table.into_inner().conf_files),
    ];
    let mut all = Vec::new();
    for name in lists.into_iter().flatten().flat_map(Spanned::into_inner) {
        let path = scenario.dir.join(name.get_ref());
        let own_text = source(&path)?.text;
        let whole =
            follow_includes(&path, own_text, &mut |path| Ok(read_text(path, MAX_BYTES)?.text));
        let text = scenario.secrets.in_conf(&whole.text);
        all.push(Named { name: name.into_inner(), text });
    }
    Ok(all)
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::*;

    /// Exercises every table that accepts `conf-files`.
    #[test]
    fn reads_the_files_of_each_table() {
        let dir = tempfile::tempdir().expect("a folder");
        for name in ["a b.conf", "s.conf", "c.conf"] {
            std::fs::write(dir.path().join(name), format!("# {name}\n")).expect("written");
        }
        let found = |text: &str| {
            let s = Source::new("t", text.into(), dir.path());
            let all = named(&s).unwrap_or_else(|e| panic!("{e}"));
            for n in &all {
                assert_eq!(n.text, format!("# {}\n", n.name));
            }
            all.into_iter().map(|n| n.name).collect::<Vec<_>>()
        };
        let both = r#"
[sentinel]
conf-files = ['s.conf']
[replication]
conf-files = [
  "a\u0020b.conf",
]
"#;
        assert_eq!(found(both), ["a b.conf", "s.conf"]);
        assert_eq!(found("cluster.conf-files = [\"c.conf\", \"c.conf\"]"), ["c.conf", "c.conf"]);
        assert_eq!(found("[cluster]\nmasters = 3"), [""; 0]);
        let absent = Source {
            text: "cluster.conf-files = [\"x.conf\"]".into(),
            ..source(Path::new("06-hash-slots")).expect("a lesson")
        };
        assert!(named(&absent).is_err_and(|e| e.to_string().contains("x.conf")));
    }
}
