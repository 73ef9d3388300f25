//! Finds the files that servers cannot write, would overwrite for each other, or lose.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use super::defects::Defect;
use super::deployment::ComposeDeployment;
use super::images::ImageKind;
use super::placeholders::{is_unknown, shown};
use super::process::ServerCopy;
use super::service::Volume;
use engine::params::Config;

#[derive(Clone, Copy, PartialEq, Eq)]
enum FileRole {
    /// sentinel.conf or nodes.conf, without which the process does not start.
    State,
    AppendOnly,
    Dump,
}

pub(super) fn defects(deployment: &ComposeDeployment<'_>) -> Vec<Defect> {
    let mut defects = Vec::new();
    let mut writers: BTreeMap<PathBuf, &ServerCopy<'_>> = BTreeMap::new();
    for process in deployment.processes().filter(|process| process.is_certain()) {
        for (role, path) in written_files(process) {
            let volume = volume_of(process, &path);
            let shown = shown(&path.display().to_string());
            if role == FileRole::State && volume.is_some_and(|(volume, _)| volume.is_read_only) {
                defects.push(Defect::ReadOnlyFile { host: process.host.clone(), path: shown });
                continue;
            }
            let Some(place) = place(process, &path) else { continue };
            // The servers of one container are stopped together, so they may well share a dump.
            if let Some(first) = writers.insert(place, process)
                && (role != FileRole::Dump || first.host != process.host)
            {
                let is_one_container = first.host == process.host;
                let name = |it: &ServerCopy<'_>| match it.port {
                    Some(port) if is_one_container => format!("{}:{port}", it.host),
                    _ => it.host.clone(),
                };
                let second = name(process);
                defects.push(Defect::SharedFile { first: name(first), second, path: shown });
            }
        }
    }
    defects
}

/// Returns whether a server starts without its dump and its append-only file after a restart.
pub(super) fn loses_data(process: &ServerCopy<'_>) -> bool {
    loses(process, FileRole::Dump)
}

pub(super) fn loses_nodes_conf(process: &ServerCopy<'_>) -> bool {
    process.server.is_cluster_node() && loses(process, FileRole::State)
}

/// A tmpfs does not survive a restart, and Swarm replaces a container instead of restarting it.
fn loses(process: &ServerCopy<'_>, role: FileRole) -> bool {
    let service = process.container.service;
    let Some((_, path)) = written_files(process).into_iter().find(|(own, _)| *own == role) else {
        return false;
    };
    if !process.is_certain() || is_unknown(&path.to_string_lossy()) {
        return false;
    }
    let mut in_memory = service.tmpfs.iter().filter(|folder| path.starts_with(folder));
    match volume_of(process, &path) {
        Some((volume, _)) => in_memory.any(|folder| folder.len() > volume.target.len()),
        None => in_memory.next().is_some() || service.restart.is_for_swarm(),
    }
}

/// Returns the paths in its container that a process writes to, as far as they are known.
fn written_files(process: &ServerCopy<'_>) -> Vec<(FileRole, PathBuf)> {
    let server = process.server;
    let image = &process.container.image;
    if matches!(image.kind, ImageKind::Grokzen | ImageKind::ClientLibsTest | ImageKind::Other) {
        return Vec::new();
    }
    if server.is_sentinel {
        // Bitnami's image works on a copy.
        if image.writes_sentinel_conf() {
            return Vec::new();
        }
        return server.file.iter().map(|path| (FileRole::State, path.into())).collect();
    }
    let defaults = Config::default();
    let value = |name: &str| match server.word(name) {
        Some(word) => word.to_string(),
        None => defaults.value(name).unwrap_or_default(),
    };
    let dir = Path::new(&server.start_dir).join(server.word("dir").unwrap_or("."));
    let dir: PathBuf = dir.components().collect();
    let mut files = Vec::new();
    if server.is_cluster_node() {
        files.push((FileRole::State, dir.join(value("cluster-config-file"))));
    }
    if server.is_on("appendonly") {
        let path = dir.join(value("appenddirname")).join(value("appendfilename"));
        files.push((FileRole::AppendOnly, path));
    }
    files.push((FileRole::Dump, dir.join(value("dbfilename"))));
    files
}

/// Returns the innermost volume that has a path, and the path within it.
fn volume_of<'a>(process: &ServerCopy<'a>, path: &'a Path) -> Option<(&'a Volume, &'a Path)> {
    let volumes = process.container.service.volumes.iter();
    let around = volumes.filter_map(|it| Some((it, path.strip_prefix(&it.target).ok()?)));
    around.max_by_key(|(volume, _)| volume.target.len())
}

/// Returns a path that is the same for all processes that write to the same file, or `None` if no
/// other process is known to do so.
fn place(process: &ServerCopy<'_>, path: &Path) -> Option<PathBuf> {
    let service = process.container.service;
    let text = path.to_str().filter(|text| !is_unknown(text))?;
    // A path with the service's name may come from $HOSTNAME, which differs between its copies.
    let is_per_copy = process.host != service.name && text.contains(&service.name);
    match volume_of(process, path) {
        // Files are saved by renaming, which cannot replace one that is mounted by itself.
        Some((_, inside)) if inside.as_os_str().is_empty() => None,
        Some((Volume { source: Some(source), .. }, inside)) if !is_per_copy => {
            Some(source.join(inside))
        }
        _ => Some(format!("{}:{text}", process.host).into()),
    }
}
