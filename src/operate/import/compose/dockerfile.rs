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
    let mut stages = Vec::new();
    for line in without_comments(&text).replace("\\\n", " ").lines() {
        if let Some((instruction, rest)) = line.trim().split_once(char::is_whitespace) {
            apply_instruction(container, build, &mut stages, instruction, rest.trim());
        }
    }
}

fn without_comments(text: &str) -> String {
    let lines: Vec<&str> = text.lines().filter(|line| !line.trim().starts_with('#')).collect();
    lines.join("\n")
}

/// `stages` collects the names of the stages so far, which are no images.
fn apply_instruction(
    container: &mut Container<'_>,
    build: &Build,
    stages: &mut Vec<String>,
    instruction: &str,
    rest: &str,
) {
    let words = arguments(container, rest);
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
        // The files of another stage or image are not known.
        ("COPY" | "ADD", [option, ..]) if option.starts_with("--from") => {}
        ("COPY" | "ADD", [sources @ .., target]) => {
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

/// Returns the words of an instruction with their variables replaced. Of its options, only `--from`
/// is kept.
fn arguments(container: &Container<'_>, text: &str) -> Vec<String> {
    let text = container.variables.interpolate(text, &container.project.budget);
    let mut words = json_list(&text).or(shlex::split(&text)).unwrap_or_default();
    words.retain(|word| !word.starts_with("--") || word.starts_with("--from"));
    words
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
fn json_list(text: &str) -> Option<Vec<String>> {
    serde_json::from_str(text).ok()
}

fn command(text: &str) -> Vec<String> {
    json_list(text).unwrap_or_else(|| vec!["sh".into(), "-c".into(), text.into()])
}
