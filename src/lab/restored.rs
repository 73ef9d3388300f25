//! Rebuilds the scenarios of a stored experiment from its folder alone.

use std::path::Path;

use toml::{Table, Value};

use super::experiment::Grid;
use super::provenance::{HIDDEN, Provenance};
use engine::base::{Error, error, text};
use scenario::Source;
use support::path_error;

const PASSWORDS: [&str; 4] = ["requirepass", "masterauth", "primaryauth", "auth-pass"];

/// Returns the scenarios. Their configuration files are written into `scratch`, under new names,
/// because a stored name may lead anywhere.
pub fn sources(provenance: &Provenance, grid: &Grid, scratch: &Path) -> Result<Vec<Source>, Error> {
    let mut sources = Vec::new();
    for index in 0..grid.scenario_count() {
        let mut source = provenance.source(index);
        let Ok(mut file) = source.text.parse::<Table>() else {
            sources.push(source);
            continue;
        };
        let has_own_password = PASSWORDS.iter().any(|name| source.text.contains(name));
        let lists = file.iter_mut().filter_map(|(_, it)| it.get_mut("conf-files")?.as_array_mut());
        for (number, name) in lists.flatten().enumerate() {
            let key = grid.file_key(index, name.as_str().unwrap_or_default());
            let Some(lines) = provenance.files.as_ref().and_then(|files| files.get(&key)) else {
                continue;
            };
            let path = scratch.join(format!("{index}-{number}.conf"));
            std::fs::write(&path, conf_text(&key, lines, has_own_password)?)
                .map_err(|e| path_error(&path, &e))?;
            *name = Value::from(path.display().to_string());
        }
        source.text = file.to_string();
        sources.push(source);
    }
    Ok(sources)
}

/// Releases before 0.1.9 stored a hash of each password. It takes the password's place, so that
/// equal ones stay equal. That fails if the scenario itself has one.
fn conf_text(file: &str, lines: &[String], has_own_password: bool) -> Result<String, Error> {
    let mut text = String::new();
    for line in lines {
        match line.split_once(HIDDEN) {
            Some((name, _))
                if has_own_password || ["user", "sentinel auth-pass"].contains(&name) =>
            {
                return Err(error!(
                    "the folder lacks the line `{name}` of {file}, because it has a password",
                    "{file} 中的 `{name}` 一行含有密码，所以没有保存到目录中"
                )
                .with_help(text!(
                    "run the command in experiment.json, with the original files",
                    "请用原来的文件，运行 experiment.json 中的命令"
                )));
            }
            Some((name, hash)) => text += &format!("{name} {}\n", hash.trim_end_matches(')')),
            None => text += &format!("{line}\n"),
        }
    }
    Ok(text)
}
