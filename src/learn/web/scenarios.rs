//! Finds the scenario that the page asks for, and lists the built-in ones.

use std::sync::LazyLock;

use serde_json::{Value, json};

use crate::player::search::{Keywords, search};
use crate::player::words;
use engine::base::Error;
use engine::base::tr;
use scenario::{Scenario, Setting, Source, varied_text};

/// Loads the scenario named in or embedded in a request, and applies the request's settings. For a
/// saved link, `model` is the model version at the time it was saved.
///
/// # Errors
/// Fails if there is no scenario with that name, or a setting is invalid.
pub fn source(request: &Value) -> Result<Source, Error> {
    let name = request["name"].as_str().unwrap_or("scenario");
    let mut source = match request["text"].as_str() {
        Some(text) => Source::new(name, text.into(), "".as_ref()),
        None => {
            let path = library::find(name);
            let path = path.ok_or_else(|| unknown_scenario(name))?;
            scenario::source(path.as_ref())?
        }
    };
    if let Some(model) = request["model"].as_u64() {
        let model = Setting { key: "model".into(), value: model.to_string() };
        source.text = varied_text(&source, &[model], scenario::Directives::Known)?;
    }
    let set = settings(&request["set"])?;
    if !set.is_empty() {
        source = source.varied(&set, scenario::Directives::Known)?;
    }
    Ok(source)
}

/// Parses a list of `KEY=VALUE`. A missing list is empty.
pub(super) fn settings(list: &Value) -> Result<Vec<Setting>, Error> {
    list.as_array().into_iter().flatten().filter_map(Value::as_str).map(str::parse).collect()
}

fn unknown_scenario(name: &str) -> String {
    match library::mistyped(name) {
        Some(near) => tr!(
            "No scenario is named `{name}`. Did you mean `{near}`?",
            "没有名为 `{name}` 的场景。你是想找 `{near}` 吗？"
        ),
        None => {
            tr!("No scenario is named `{name}`.", "没有名为 `{name}` 的场景。")
        }
    }
}

/// Lists the built-in scenarios, lessons first.
pub fn library() -> Value {
    let all = scenario::built_in_scenarios();
    all.iter().map(|(path, scenario)| library_entry(path, scenario)).collect()
}

/// Returns the positions in the [`library`] that match a query, the best one first.
pub(super) fn search_library(query: &str) -> Value {
    static ALL: LazyLock<Vec<Keywords>> = LazyLock::new(|| {
        let all = scenario::built_in_scenarios();
        all.iter().map(|(path, scenario)| Keywords::of(path, scenario)).collect()
    });
    search(query, &*ALL).into()
}

fn library_entry(path: &str, scenario: &Scenario) -> Value {
    let name = library::inside(path);
    let folder = name.split('/').next().unwrap_or_default();
    let lesson = scenario.lesson.as_deref();
    let section = lesson.map(|lesson| scenario::section_of(lesson.order));
    let is_core = lesson.is_some_and(|lesson| scenario::is_core(lesson.order));
    json!({
        "name": name,
        "group": section.or(words::folder_heading(folder)).map_or(folder, |heading| heading.get()),
        "core": is_core.then(scenario::core_legend),
        "isListed": words::is_listed(folder),
        "title": lesson.map_or(scenario.localized_title(), |lesson| lesson.title.get()),
        "lesson": lesson.map(|lesson| lesson.order),
        "section": lesson.map(|lesson| &lesson.chapter),
    })
}
