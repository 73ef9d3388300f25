//! Replaces `include` lines with the text of the files they name.

use std::ops::Range;
use std::path::{Path, PathBuf};

use super::MAX_CONF_BYTES;
use crate::base::Error;
use crate::base::tr;
use crate::resp::{glob_match, split_words};

/// Maximum nesting depth. Redis has no limit.
pub const MAX_INCLUDE_DEPTH: usize = 16;

const INCLUDE: &str = "include";

/// A callback that reads a file. Its error message should not include the path.
pub type ReadFile<'a> = dyn FnMut(&Path) -> Result<String, Error> + 'a;

/// A configuration file with its includes expanded.
#[derive(Clone, Debug, Default)]
pub struct Whole {
    pub text: String,
    /// Name and text of each file. The main file comes first.
    pub files: Vec<(String, String)>,
    /// Includes that failed. Their lines stay in the text.
    pub mistakes: Vec<BadInclude>,
    /// Notes about included files that were not found at their absolute path and were read from the
    /// including file's folder.
    pub notes: Vec<String>,
    pieces: Vec<IncludedPiece>,
}

/// A failed `include`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BadInclude {
    /// Index of the file that contains the `include` line.
    pub file: usize,
    /// Byte range of the line in that file.
    pub place: Range<usize>,
    pub message: String,
    pub help: Option<String>,
}

/// A part of the combined text that comes from one file.
#[derive(Clone, Copy, Debug)]
struct IncludedPiece {
    start: usize,
    file: usize,
    offset_in_file: usize,
}

/// Follows the `include` lines of a configuration file. Paths are relative to the folder of the
/// including file, and their last part may contain wildcards.
///
/// redis: config.c loadServerConfig @7.0.15
/// deviates: in Redis, paths are relative to the server's working directory.
pub fn follow_includes(path: &Path, text: String, read: &mut ReadFile<'_>) -> Whole {
    let mut whole = Whole::default();
    whole.expand_file(path, text, &mut Vec::new(), read);
    whole
}

impl Whole {
    /// Maps a byte offset in the combined text back to a file index and an offset in that file.
    pub fn origin(&self, at: usize) -> (usize, usize) {
        let next = self.pieces.partition_point(|piece| piece.start <= at);
        self.pieces
            .get(next.saturating_sub(1))
            .map_or((0, at), |piece| (piece.file, piece.offset_in_file + at - piece.start))
    }

    fn expand_file(
        &mut self,
        path: &Path,
        text: String,
        ancestors: &mut Vec<PathBuf>,
        read: &mut ReadFile<'_>,
    ) {
        let file = self.files.len();
        self.files.push((path.display().to_string(), text.clone()));
        ancestors.push(path.to_path_buf());
        let mut copied_to = 0;
        let mut start = 0;
        for line in text.split_inclusive('\n') {
            let place = start..start + line.trim_end().len();
            start += line.len();
            let Some(named) = included_path(line) else { continue };
            match self.read_included(&named, ancestors, read) {
                Ok(found) => {
                    self.append_piece(&text, file, copied_to..place.start);
                    for (path, text) in found {
                        self.expand_file(&path, text, ancestors, read);
                    }
                    copied_to = start;
                }
                Err(error) => {
                    let message = error.message(&named);
                    let help = error.help();
                    self.mistakes.push(BadInclude { file, place, message, help });
                }
            }
        }
        self.append_piece(&text, file, copied_to..text.len());
        ancestors.pop();
    }

    fn append_piece(&mut self, text: &str, file: usize, part: Range<usize>) {
        if !self.text.is_empty() && !self.text.ends_with('\n') {
            self.text.push('\n');
        }
        self.pieces.push(IncludedPiece {
            start: self.text.len(),
            file,
            offset_in_file: part.start,
        });
        self.text.push_str(&text[part]);
    }

    /// Reads the files that an `include` names.
    fn read_included(
        &mut self,
        named: &str,
        ancestors: &[PathBuf],
        read: &mut ReadFile<'_>,
    ) -> Result<Vec<(PathBuf, String)>, IncludeError> {
        let path = current_folder(ancestors).join(named);
        if ancestors.len() > MAX_INCLUDE_DEPTH {
            return Err(IncludeError::TooDeep);
        }
        let mut found = Vec::new();
        for path in expand_wildcards(&path) {
            if let Some(first) = ancestors.iter().position(|file| *file == path) {
                return Err(IncludeError::Cycle([&ancestors[first..], &[path]].concat()));
            }
            let file = match read(&path) {
                Ok(text) => (path, text),
                Err(why) => self
                    .read_local_copy(named, &path, ancestors, read)
                    .ok_or(IncludeError::Unreadable(why))?,
            };
            found.push(file);
        }
        let bytes = found.iter().map(|(_, text)| text.len()).sum::<usize>() + self.text.len();
        if bytes > MAX_CONF_BYTES {
            return Err(IncludeError::TooLarge);
        }
        Ok(found)
    }

    /// Files copied from a server still refer to each other by absolute path. If such a path is
    /// missing, this reads the file of the same name beside the including file.
    fn read_local_copy(
        &mut self,
        named: &str,
        missing: &Path,
        ancestors: &[PathBuf],
        read: &mut ReadFile<'_>,
    ) -> Option<(PathBuf, String)> {
        let copy = current_folder(ancestors).join(missing.file_name()?);
        if !Path::new(named).has_root() || ancestors.contains(&copy) {
            return None;
        }
        let text = read(&copy).ok()?;
        self.notes.push(tr!(
            "{named} is not on this machine, so {} is read instead",
            "本机没有 {named}，改为读取 {}",
            copy.display()
        ));
        Some((copy, text))
    }
}

/// Returns the folder of the file that is being expanded, which is the last of `ancestors`.
fn current_folder(ancestors: &[PathBuf]) -> &Path {
    ancestors.last().and_then(|file| file.parent()).unwrap_or(Path::new(""))
}

enum IncludeError {
    TooDeep,
    Cycle(Vec<PathBuf>),
    Unreadable(Error),
    TooLarge,
}

impl IncludeError {
    /// `named` is the path in the `include` line.
    fn message(&self, named: &str) -> String {
        match self {
            IncludeError::TooDeep => tr!(
                "includes are nested more than {MAX_INCLUDE_DEPTH} levels deep",
                "include 的嵌套超过了 {MAX_INCLUDE_DEPTH} 层"
            ),
            IncludeError::Cycle(files) => {
                let names: Vec<_> = files.iter().map(|file| file.display().to_string()).collect();
                let cycle = names.join(" > ");
                tr!("the file includes itself: {cycle}", "文件包含了自身：{cycle}")
            }
            IncludeError::Unreadable(why) => format!("{named}: {why}"),
            IncludeError::TooLarge => tr!(
                "with {named}, the configuration is larger than {} MiB",
                "加上 {named} 后，配置超过了 {} MiB",
                MAX_CONF_BYTES >> 20
            ),
        }
    }

    fn help(&self) -> Option<String> {
        match self {
            IncludeError::Cycle(_) => Some(tr!("remove the line", "请删除这一行")),
            IncludeError::Unreadable(_) => Some(tr!(
                "copy it into the folder of the file that includes it",
                "请把它复制到引用它的文件所在的目录"
            )),
            IncludeError::TooDeep | IncludeError::TooLarge => None,
        }
    }
}

/// Returns the path in an `include` line.
fn included_path(line: &str) -> Option<String> {
    let line = line.trim();
    if !line.get(..INCLUDE.len())?.eq_ignore_ascii_case(INCLUDE) {
        return None;
    }
    match split_words(line.as_bytes()).ok()?.as_slice() {
        [name, path] if name.bytes.eq_ignore_ascii_case(INCLUDE.as_bytes()) => {
            Some(super::c_string(&path.bytes))
        }
        _ => None,
    }
}

/// Expands wildcards in the last component of a path. The results are sorted by name.
fn expand_wildcards(path: &Path) -> Vec<PathBuf> {
    let pattern =
        path.file_name().map_or(String::new(), |name| name.to_string_lossy().into_owned());
    if !pattern.contains(['*', '?', '[']) {
        return vec![path.to_path_buf()];
    }
    let folder = path.parent().filter(|folder| *folder != Path::new("")).unwrap_or(Path::new("."));
    let Ok(entries) = std::fs::read_dir(folder) else { return Vec::new() };
    let mut found = Vec::new();
    for entry in entries.flatten() {
        let file_name = entry.file_name();
        let name = file_name.to_string_lossy();
        if !name.starts_with('.') && glob_match(pattern.as_bytes(), name.as_bytes(), false) {
            found.push(path.with_file_name(&file_name));
        }
    }
    found.sort();
    found
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Expands the includes in `d/a.conf`. `files` is a fake file system of paths and contents.
    fn follow(files: &[(&str, &str)]) -> Whole {
        let text = |path: &Path| {
            let found = files.iter().find(|(name, _)| Path::new(name) == path);
            found.map(|(_, text)| text.to_string()).ok_or_else(|| "is not there".to_string())
        };
        follow_includes(Path::new("d/a.conf"), text(Path::new("d/a.conf")).unwrap(), &mut |path| {
            Ok(text(path)?)
        })
    }

    #[test]
    #[cfg_attr(windows, ignore = "needs Unix")]
    fn replaces_an_include_by_the_file() {
        let whole = follow(&[
            ("d/a.conf", "port 1\nINCLUDE \"x/b.conf\"\nport 4\ninclude /etc/redis/common.conf"),
            ("d/x/b.conf", "port 2\ninclude c.conf"),
            ("d/x/c.conf", "port 3"),
            ("d/common.conf", "port 5\n"),
        ]);
        assert_eq!(whole.text, "port 1\nport 2\nport 3\nport 4\nport 5\n");
        let places: Vec<(&str, usize)> = (1..=5)
            .map(|n| {
                let (file, at) = whole.origin(whole.text.find(&format!("port {n}")).unwrap());
                let (name, text) = &whole.files[file];
                assert!(text[at..].starts_with(&format!("port {n}")), "{n}");
                (name.as_str(), at)
            })
            .collect();
        assert_eq!(
            places,
            [
                ("d/a.conf", 0),
                ("d/x/b.conf", 0),
                ("d/x/c.conf", 0),
                ("d/a.conf", 26),
                ("d/common.conf", 0)
            ]
        );
        assert_eq!(
            whole.notes,
            ["/etc/redis/common.conf is not on this machine, so d/common.conf is read instead"]
        );
        assert_eq!(whole.mistakes, []);
    }

    #[test]
    #[cfg_attr(windows, ignore = "needs Unix")]
    fn reports_cycles_deep_nesting_and_missing_files() {
        let whole = follow(&[
            ("d/a.conf", "# a\ninclude b.conf\n"),
            ("d/b.conf", "include ./a.conf\nport 1\n"),
        ]);
        let [circle] = whole.mistakes.as_slice() else { panic!("{:?}", whole.mistakes) };
        assert_eq!(circle.message, "the file includes itself: d/a.conf > d/b.conf > d/./a.conf");
        assert_eq!((circle.file, circle.place.clone()), (1, 0..16));
        assert_eq!(whole.text, "# a\ninclude ./a.conf\nport 1\n");

        let whole = follow(&[("d/a.conf", "port 1\n  include gone.conf\n")]);
        assert_eq!(whole.mistakes[0].message, "gone.conf: is not there");

        let names: Vec<String> =
            (0..20).map(|n| if n == 0 { "d/a.conf".into() } else { format!("d/{n}") }).collect();
        let texts: Vec<String> = (1..=20).map(|n| format!("include {n}\n")).collect();
        let chain: Vec<(&str, &str)> =
            names.iter().zip(&texts).map(|(n, t)| (n.as_str(), t.as_str())).collect();
        assert_eq!(
            follow(&chain).mistakes[0].message,
            "includes are nested more than 16 levels deep"
        );
    }

    #[test]
    fn sorts_the_files_of_a_wildcard_by_name() {
        let dir = tempfile::tempdir().unwrap();
        for (name, text) in
            [("20.conf", "port 2\n"), ("10.conf", "port 1\n"), (".x.conf", "x"), ("y.txt", "y")]
        {
            std::fs::write(dir.path().join(name), text).unwrap();
        }
        let read = |text: &str| {
            let mut read =
                |path: &Path| std::fs::read_to_string(path).map_err(|e| Error::new(e.to_string()));
            follow_includes(&dir.path().join("redis.conf"), text.into(), &mut read)
        };
        assert_eq!(read("include *.conf\n").text, "port 1\nport 2\n");
        let none = read("include conf.d/*.conf\nport 3\n");
        assert_eq!((none.text.as_str(), none.mistakes.len()), ("port 3\n", 0));
    }
}
