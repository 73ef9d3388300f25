//! Applies a Dockerfile to a container: its base image, variables, files and command.

use std::path::Path;

use super::container::{Container, file_name};
use super::images::Image;
use super::service::{Build, MountSource};
use super::shell;

pub(super) fn apply(container: &mut Container<'_>, build: &Build) {
    let Some(text) = container.text_of(&build.dockerfile) else {
        if let MountSource::Path(path) = &build.dockerfile {
            container.missing.push(path.display().to_string());
        }
        return;
    };
    let lines: Vec<&str> = text.lines().filter(|line| !line.trim().starts_with('#')).collect();
    let mut stages: Vec<String> = Vec::new();
    for line in lines.join("\n").replace("\\\n", " ").lines() {
        let Some((instruction, rest)) = line.trim().split_once(char::is_whitespace) else {
            continue;
        };
        let rest = rest.trim();
        let replaced = container.variables.interpolate(rest, &container.project.budget);
        let mut words = list(&replaced).or(shlex::split(&replaced)).unwrap_or_default();
        words.retain(|word| !word.starts_with("--") || word.starts_with("--from"));
        match (instruction.to_ascii_uppercase().as_str(), words.as_slice()) {
            ("FROM", [image, names @ ..]) => {
                if !stages.contains(image) {
                    container.image = Image::named(image);
                }
                stages.extend(names.last().cloned());
            }
            ("ARG", _) => {
                for word in &words {
                    declare_argument(container, build, word);
                }
            }
            ("ENV", [name, value @ ..]) if !name.contains('=') => {
                container.variables.set(name, value.join(" "));
            }
            ("ENV", _) => {
                for (name, value) in words.iter().filter_map(|word| word.split_once('=')) {
                    container.variables.set(name, value);
                }
            }
            ("WORKDIR", [dir]) => container.dir = container.absolute(dir),
            ("COPY" | "ADD", [sources @ .., target]) if !words[0].starts_with("--from") => {
                for source in sources {
                    copy(container, &build.context, source, target);
                }
            }
            ("RUN", _) => shell::prepare(container, rest),
            ("CMD", _) => container.command = command(rest),
            ("ENTRYPOINT", _) => container.entrypoint = command(rest),
            _ => {}
        }
    }
}

/// Applies `NAME` or `NAME=default` of an `ARG` instruction.
fn declare_argument(container: &mut Container<'_>, build: &Build, word: &str) {
    let (name, default) = word.split_once('=').unzip();
    let name = name.unwrap_or(word);
    let given = build.arguments.iter().find(|(known, _)| known == name);
    if let Some(value) = given.map(|(_, value)| value.as_str()).or(default) {
        container.variables.set(name, value);
    }
}

/// Copies a file, or the contents of a folder. A pattern counts as its whole folder.
fn copy(container: &mut Container<'_>, context: &Path, source: &str, target: &str) {
    let name = file_name(source);
    let is_pattern = name.contains('*');
    let source = if is_pattern { &source[..source.len() - name.len()] } else { source };
    let host = context.join(source.trim_start_matches("./").trim_start_matches('/'));
    if !host.is_dir() {
        // Whether the target is a folder of the image is not known, so both readings are kept.
        container.put_file(&format!("{target}/{name}"), MountSource::Path(host.clone()));
    }
    if host.is_dir() || !target.ends_with(['/', '.']) {
        container.put_file(target, MountSource::Path(host));
    }
}

/// Reads the JSON form of an instruction.
fn list(text: &str) -> Option<Vec<String>> {
    serde_json::from_str(text).ok()
}

fn command(text: &str) -> Vec<String> {
    list(text).unwrap_or_else(|| vec!["sh".into(), "-c".into(), text.into()])
}
