//! Finds a scenario on the disk or in the library, and reads its text.

use std::path::{Path, PathBuf};

use super::{Diagnostics, Secrets, named, read};
use engine::base::{Error, tr};
use engine::params::{did_you_mean, nearest};

/// Maximum size of a scenario file in bytes.
pub const MAX_BYTES: u64 = 4 << 20;

/// The text of a scenario file before parsing.
#[derive(Clone, Debug, Default)]
pub struct Source {
    /// The file name without its extension.
    pub name: String,
    /// The path as shown in messages.
    pub shown: String,
    pub text: String,
    /// The directory against which relative paths are resolved.
    pub dir: PathBuf,
    /// What has become of the secrets in `text`. Its files, settings and typed commands follow.
    #[doc(hidden)]
    pub secrets: Secrets,
    /// The settings that have changed `text` since it was read, with stand-ins for secrets.
    #[doc(hidden)]
    pub settings: Vec<String>,
}

impl Source {
    /// Returns a source that keeps its secrets.
    #[doc(hidden)]
    pub fn new(name: &str, text: String, dir: &Path) -> Source {
        Source {
            name: name.into(),
            shown: name.into(),
            text,
            dir: dir.into(),
            secrets: Secrets::Kept,
            settings: Vec::new(),
        }
    }

    /// Like [`source`], with stand-ins.
    #[doc(hidden)]
    pub fn read(path: &Path, secrets: &Secrets) -> Result<Source, Box<Diagnostics>> {
        Ok(source(path)?.with_stand_ins(secrets))
    }

    /// Replaces the secrets, unless that has been done.
    #[doc(hidden)]
    pub fn with_stand_ins(mut self, secrets: &Secrets) -> Source {
        if !matches!(self.secrets, Secrets::Kept) {
            return self;
        }
        // A file that cannot be read is reported when the scenario is converted.
        let files = self.text.contains("conf-files").then(|| named::conf_files(&self).ok());
        let files = files.flatten().unwrap_or_default();
        let texts = Vec::from_iter(files.iter().map(|file| file.text.as_str()));
        self.text = secrets.in_scenario_with(&self.text, &texts);
        self.secrets = secrets.clone();
        self
    }

    /// Returns whether a text is this scenario, apart from the nodes that the user may have added.
    #[doc(hidden)]
    pub fn differs_only_in_nodes(&self, text: &str) -> bool {
        let without_nodes = |text: &str| {
            let mut file: toml::Table = text.parse().ok()?;
            file.remove("node");
            Some(file)
        };
        without_nodes(text).is_some_and(|file| Some(file) == without_nodes(&self.text))
    }

    /// Returns the source of an edited text, which has no new secrets.
    #[doc(hidden)]
    pub fn with_text(&self, text: String) -> Source {
        Source {
            name: self.name.clone(),
            shown: self.shown.clone(),
            text,
            dir: self.dir.clone(),
            secrets: self.secrets.clone(),
            settings: self.settings.clone(),
        }
    }
}

/// Reads a scenario file, falling back to the built-in scenario of that name if there is no such
/// file. `-` is standard input. The text has the true passwords.
///
/// # Errors
/// Fails if the file cannot be read, is too large, or is not text.
pub fn source(path: &Path) -> Result<Source, Box<Diagnostics>> {
    let (source, _notes) = read_source(path)?;
    Ok(source)
}

/// Like [`source`], but also returns notes about the file, such as its encoding.
pub(super) fn read_source(path: &Path) -> Result<(Source, Vec<String>), Box<Diagnostics>> {
    let missing = if path.exists() || support::is_dash(path) { None } else { path.to_str() };
    let built_in = built_in_named(path);
    let path = built_in.as_deref().unwrap_or(path);
    let shown = path.display().to_string();
    if let Some(name) = missing
        && built_in.is_none()
        && !library::has(name)
    {
        let message = tr!(
            "no file or built-in scenario has this name",
            "没有这个文件，也没有叫这个名字的内置场景"
        );
        return Err(Diagnostics::whole_file(&shown, message, Some(unknown_name_help(name))));
    }
    let text = if support::is_dash(path) {
        support::read_stdin(MAX_BYTES)
    } else {
        read_text(path, MAX_BYTES)
    };
    let text = text.map_err(|message| Diagnostics::whole_file(&shown, message, None))?;
    source_of_text(path, text)
}

/// Returns the built-in scenario that a path means. A file of that name hides it, but a folder does
/// not.
pub fn built_in_named(path: &Path) -> Option<PathBuf> {
    if path.exists() && !path.is_dir() {
        return None;
    }
    library::find(path.to_str()?).map(PathBuf::from)
}

fn unknown_name_help(name: &str) -> String {
    if name.bytes().all(|b| b.is_ascii_digit()) {
        return tr!("the lessons are numbered 1 to {}", "课程的编号是 1 到 {}", library::count());
    }
    match nearest_file(Path::new(name)).or_else(|| library::mistyped(name)) {
        Some(near) => did_you_mean(&near),
        None if name.contains('.') => tr!(
            "`slotscope new FILE` writes a scenario, and `slotscope scenarios` lists the built-in ones",
            "`slotscope new FILE` 可以生成场景文件，`slotscope scenarios` 可以列出内置场景"
        ),
        None => tr!(
            "`slotscope scenarios` lists the built-in ones",
            "用 `slotscope scenarios` 可以列出内置场景"
        ),
    }
}

/// Like `read_source`, for a text that has already been read from `path`.
pub fn source_of_text(
    path: &Path,
    support::Text { text, encoding }: support::Text,
) -> Result<(Source, Vec<String>), Box<Diagnostics>> {
    let shown = path.display().to_string();
    if text.len() as u64 > MAX_BYTES {
        return Err(Diagnostics::whole_file(&shown, support::too_large(MAX_BYTES), None));
    }
    let stem = path.file_stem().filter(|_| !support::is_dash(path));
    let name = stem.map_or("scenario".into(), |s| s.to_string_lossy().into_owned());
    let (text, note) = read::without_paste(text);
    let mut notes = Vec::new();
    notes.extend(encoding.map(|encoding| encoding_note(&shown, encoding)));
    notes.extend(note.map(|note| format!("{shown}: {note}")));
    Ok((Source { shown, ..Source::new(&name, text, folder_of(path)) }, notes))
}

/// Returns the folder in which a scenario's relative paths begin. Standard input and the pipes of a
/// shell are in no folder, so they get the current one.
fn folder_of(path: &Path) -> &Path {
    match path.parent() {
        Some(folder) if !is_descriptor(path) => folder,
        _ => Path::new(""),
    }
}

/// Returns a scenario's path as a word of a suggested command. A pipe cannot be read again.
pub fn path_in_command(path: impl AsRef<Path>) -> String {
    let path = if is_descriptor(path.as_ref()) { Path::new("FILE") } else { path.as_ref() };
    support::shell_quote(&path.to_string_lossy()).into_owned()
}

fn is_descriptor(path: &Path) -> bool {
    let folders = ["/dev", "/dev/fd", "/proc/self/fd"].map(Path::new);
    support::is_dash(path) || path.parent().is_some_and(|folder| folders.contains(&folder))
}

/// Looks for a similarly named file in the same folder and returns its path.
fn nearest_file(path: &Path) -> Option<String> {
    let folder = path.parent().filter(|folder| !folder.as_os_str().is_empty());
    let entries = std::fs::read_dir(folder.unwrap_or(Path::new("."))).ok()?.flatten();
    let files = entries.filter(|entry| entry.path().is_file());
    let names: Vec<String> =
        files.filter_map(|entry| entry.file_name().into_string().ok()).collect();
    let near = nearest(path.file_name()?.to_str()?, names.iter().map(String::as_str))?;
    Some(path.with_file_name(near).display().to_string())
}

/// Returns a note saying that a file was decoded as `encoding` rather than UTF-8.
pub(super) fn encoding_note(shown: &str, encoding: &str) -> String {
    tr!(
        "{shown}: read as {encoding}; if its words look wrong, save it as UTF-8",
        "{shown}: 已按 {encoding} 编码读取；如果出现乱码，请另存为 UTF-8"
    )
}

/// Reads a text file from the disk or from [`library`]. The error message does not contain the
/// path.
pub(super) fn read_text(path: &Path, limit: u64) -> Result<support::Text, Error> {
    match library::text(path) {
        Some(text) => Ok(support::Text { text: text.into(), encoding: None }),
        None => support::load_text(path, limit),
    }
}
