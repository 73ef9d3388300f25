//! Loads the built-in scenarios.

use std::path::Path;

use library::{inside, paths};

use super::Scenario;
use support::Order as _;

/// Returns the built-in scenarios in menu order, each with a name that [`library::find`] accepts.
pub fn built_in_scenarios() -> Vec<(String, Scenario)> {
    scenarios_below("")
}

/// Returns the lessons in order, with their names.
pub fn built_in_lessons() -> Vec<(String, Scenario)> {
    let mut found = scenarios_below("lessons/");
    for (name, _) in &mut found {
        name.drain(.."lessons/".len());
    }
    found.order_by_key(|(_, s)| s.lesson.as_ref().map_or(u32::MAX, |l| l.order));
    found
}

/// Returns the scenarios in a folder.
fn scenarios_below(folder: &str) -> Vec<(String, Scenario)> {
    let all = paths().filter(|path| inside(path).starts_with(folder));
    all.filter_map(|path| Some((inside(&path).to_string(), Scenario::load(Path::new(&path)).ok()?)))
        .collect()
}

#[cfg(test)]
mod tests {
    use engine::base::Lang;

    use super::*;

    #[test]
    fn all_built_in_scenarios_load_and_have_a_title_in_each_language() {
        let paths = Vec::from_iter(library::all_paths());
        assert!(paths.len() > 100, "{}", paths.len());
        for path in paths {
            let s = Scenario::load(Path::new(&path)).unwrap_or_else(|e| panic!("{e}"));
            let chinese =
                |lang: Lang| lang.scope(|| s.localized_title()).chars().any(|c| c > '\u{2e80}');
            assert!(
                !s.title.is_empty() && !chinese(Lang::En) && chinese(Lang::Zh),
                "{path}: {} / {}",
                s.title,
                Lang::Zh.scope(|| s.localized_title())
            );
        }
    }
}
