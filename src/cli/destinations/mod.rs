//! Checks the files and folders that a command will write, before it runs anything.
//!
//! This is the one rule for outputs: a file is replaced only if it is empty, or an earlier output
//! of the same kind. `--force` lifts that, except for the inputs of the command.

mod kind;
mod logs;

use std::fs;
use std::io::ErrorKind;
use std::path::{Component, Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};

use engine::base::{Error, error, text};
pub(super) use kind::FileKind;
use logs::EarlierLogs;
pub(super) use logs::{Log, add_logs, log_name, replace_logs};
use support::{ensure_writable, write_error};

/// The number of symbolic links that are followed in one path, as on Linux.
const MAX_LINKS: usize = 40;

static IS_FORCED: AtomicBool = AtomicBool::new(false);

/// Applies `--force` to all outputs of this process.
pub(super) fn set_forced(is_forced: bool) {
    IS_FORCED.store(is_forced, Relaxed);
}

/// All outputs of a command. Each method takes the option that names the output, and ignores a path
/// of `None`.
#[derive(Default)]
pub(super) struct Destinations(Vec<Destination>);

struct Destination {
    option: &'static str,
    kind: DestinationKind,
    /// The path as the user wrote it.
    path: PathBuf,
    /// The path that all its spellings share.
    resolved: PathBuf,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum DestinationKind {
    File(FileKind),
    /// A log that an earlier run wrote.
    EarlierLog,
    /// A folder that is created if it is missing. Other outputs may be in it.
    Folder,
    /// A path that no other output may use. Its owner checks whether it can be written.
    Reserved,
}

impl Destinations {
    pub fn file(self, option: &'static str, kind: FileKind, path: Option<&Path>) -> Destinations {
        self.with(option, DestinationKind::File(kind), path)
    }

    /// Like [`Self::file`], for an option whose value `-` means standard output.
    pub fn file_or_stdout(
        self,
        option: &'static str,
        kind: FileKind,
        path: Option<&Path>,
    ) -> Destinations {
        if path == Some(Path::new("-")) {
            return self.with(option, DestinationKind::Reserved, Some(Path::new("/dev/stdout")));
        }
        self.file(option, kind, path)
    }

    pub fn folder(self, option: &'static str, dir: Option<&Path>) -> Destinations {
        self.with(option, DestinationKind::Folder, dir)
    }

    /// Adds a folder and the files that are written into it.
    pub fn folder_with(
        mut self,
        option: &'static str,
        dir: Option<&Path>,
        files: impl IntoIterator<Item = (impl AsRef<Path>, FileKind)>,
    ) -> Destinations {
        self = self.folder(option, dir);
        for (name, kind) in files {
            self = self.file(option, kind, dir.map(|dir| dir.join(name)).as_deref());
        }
        self
    }

    /// Adds the folder of `--log`, and the logs that are written into it.
    pub fn logs(mut self, dir: Option<&Path>, names: impl IntoIterator<Item = PathBuf>) -> Self {
        let Some(dir) = dir else { return self };
        self = self.folder("--log", Some(dir));
        let earlier = EarlierLogs::read(dir);
        for name in names {
            let kind = if earlier.contains(&name) {
                DestinationKind::EarlierLog
            } else {
                DestinationKind::File(FileKind::Log)
            };
            self = self.with("--log", kind, Some(&dir.join(name)));
        }
        self
    }

    /// Keeps other outputs away from these entries of a folder.
    pub fn reserve(
        mut self,
        option: &'static str,
        dir: Option<&Path>,
        names: impl IntoIterator<Item = impl AsRef<Path>>,
    ) -> Destinations {
        for name in names {
            let path = dir.map(|dir| dir.join(name));
            self = self.with(option, DestinationKind::Reserved, path.as_deref());
        }
        self
    }

    fn with(mut self, option: &'static str, kind: DestinationKind, path: Option<&Path>) -> Self {
        if let Some(path) = path {
            self.0.push(Destination { option, kind, path: path.into(), resolved: resolve(path) });
        }
        self
    }

    /// Creates nothing, because other processes may be starting with the same folders. Call it
    /// after the inputs have been read, so that they are protected.
    ///
    /// # Errors
    /// If two outputs share a path, or one cannot be written or would replace what it may not.
    pub fn check(&self) -> Result<(), Error> {
        for output in &self.0 {
            if let Some(other) = self.0.iter().find(|other| output.is_in_the_way_of(other)) {
                let path = output.path.display();
                return Err(error!(
                    "{path}: both {} and {} would write there",
                    "{path}：{} 和 {} 都要写入这个位置", output.option, other.option
                )
                .with_help(text!("give each output its own path", "请为每个输出指定不同的路径")));
            }
        }
        for output in &self.0 {
            output.check_extension()?;
            match output.kind {
                DestinationKind::Folder => check_folder(&output.path)?,
                DestinationKind::Reserved => {}
                _ if self.is_in_new_folder(output) => {}
                _ => ensure_writable(&output.path)?,
            }
        }
        match self.0.iter().find_map(|output| self.refusal(output)) {
            Some(refusal) if !IS_FORCED.load(Relaxed) => Err(refusal),
            _ => Ok(()),
        }
    }

    /// Returns the error for an output that would replace something else than an earlier output.
    fn refusal(&self, output: &Destination) -> Option<Error> {
        let DestinationKind::File(kind) = output.kind else { return None };
        // Pipes and devices have nothing to lose.
        let has_contents = fs::metadata(&output.path).is_ok_and(|it| it.is_file() && it.len() > 0);
        if !has_contents || kind.recognises(&output.path) {
            return None;
        }
        let option = output.option;
        let help = if self.folders().any(|folder| folder.option == option) {
            text!(
                "choose another folder for {option}, or replace the file with --force",
                "请给 {option} 换一个目录，或用 --force 覆盖这个文件"
            )
        } else {
            text!(
                "choose another name for {option}, or replace the file with --force",
                "请给 {option} 换一个文件名，或用 --force 覆盖这个文件"
            )
        };
        Some(error!("{} {}", "{} {}", output.path.display(), kind.refusal()).with_help(help))
    }

    fn folders(&self) -> impl Iterator<Item = &Destination> {
        self.0.iter().filter(|output| output.kind == DestinationKind::Folder)
    }

    /// Returns whether the file's folder is missing now, but will be created for an output.
    fn is_in_new_folder(&self, file: &Destination) -> bool {
        let Some(parent) = file.resolved.parent() else { return false };
        let makes_parent = |folder: &Destination| {
            folder.option == file.option || folder.resolved.starts_with(parent)
        };
        matches!(parent.try_exists(), Ok(false)) && self.folders().any(makes_parent)
    }
}

impl Destination {
    /// Rejects a name that promises another kind of file.
    fn check_extension(&self) -> Result<(), Error> {
        let Destination { option, path, .. } = self;
        let extension = path.extension().unwrap_or_default().to_string_lossy().to_lowercase();
        match (self.kind, extension.as_str()) {
            (DestinationKind::File(FileKind::Svg), "png" | "jpg" | "jpeg" | "gif" | "pdf") => {
                let svg = path.with_extension("svg");
                Err(error!("{option} writes only SVG", "{option} 只能输出 SVG")
                    .with_help(text!("name it {}", "请改名为 {}", svg.display())))
            }
            (DestinationKind::Folder, "csv" | "json" | "jsonl") if !path.is_dir() => {
                Err(error!("{option} takes a folder, not a file", "{option} 的值应为目录，而不是文件")
                    .with_help(text!(
                        "leave out `.{extension}`. To get one file, redirect the output with `>`, \
                         and choose its --format",
                        "请去掉 `.{extension}`。如果只要一个文件，请用 --format 选择格式，再用 `>` 重定向输出"
                    )))
            }
            _ => Ok(()),
        }
    }

    fn is_in_the_way_of(&self, other: &Destination) -> bool {
        self.option != other.option
            && self.kind != DestinationKind::Folder
            && self.resolved != Path::new("/dev/null")
            && other.resolved.starts_with(&self.resolved)
    }
}

/// Checks that files can be created in the folder or, if it is missing, in the nearest one above.
fn check_folder(dir: &Path) -> Result<(), Error> {
    let fail = |e| write_error(dir, e);
    for ancestor in std::path::absolute(dir).map_err(fail)?.ancestors() {
        match fs::symlink_metadata(ancestor) {
            Ok(_) => return tempfile::tempfile_in(ancestor).map(drop).map_err(fail),
            Err(e) if e.kind() == ErrorKind::NotFound => {}
            Err(e) => return Err(fail(e)),
        }
    }
    Err(fail(ErrorKind::NotFound.into()))
}

/// Like [`fs::canonicalize`], but the path and the targets of its links need not exist.
fn resolve(path: &Path) -> PathBuf {
    let mut resolved = fs::canonicalize(".").unwrap_or_default();
    let mut links_left = MAX_LINKS;
    follow(&mut resolved, path, &mut links_left);
    resolved
}

fn follow(resolved: &mut PathBuf, path: &Path, links_left: &mut usize) {
    for component in path.components() {
        match component {
            Component::CurDir => continue,
            Component::ParentDir => {
                resolved.pop();
                continue;
            }
            _ => resolved.push(component),
        }
        if let Ok(existing) = fs::canonicalize(&resolved) {
            *resolved = existing;
        } else if *links_left > 0
            && let Ok(target) = fs::read_link(&resolved)
        {
            *links_left -= 1;
            resolved.pop();
            follow(resolved, &target, links_left);
        }
    }
}
