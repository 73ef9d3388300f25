//! The learner's progress file, with one line per lesson.

use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::{collections::BTreeMap, io, time::Duration};

use crate::learn::player::path::LessonPath;
use crate::support::files::{lock_within, path_error, replace_file};
use engine::base::Error;

/// The learner's progress in one lesson.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Mark {
    /// The learner's best score so far, as a number of correct answers.
    pub right: usize,
    pub questions: usize,
    /// Whether the exercise is solved.
    pub passed: bool,
}

impl Mark {
    pub(crate) fn of(path: &LessonPath) -> Mark {
        Mark {
            right: path.replies().iter().filter(|reply| reply.right).count(),
            questions: path.replies().len(),
            passed: path.has_passed(),
        }
    }
}

/// The learner's progress, keyed by lesson name.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Progress(pub BTreeMap<String, Mark>);

/// Returns the path of the progress file, given the values of `XDG_STATE_HOME` and `HOME`, or
/// `None` if neither is usable.
pub fn path(state: Option<String>, home: Option<String>) -> Option<PathBuf> {
    let state = state.filter(|s| Path::new(s).is_absolute()).map(PathBuf::from);
    let state =
        state.or_else(|| Some(Path::new(&home.filter(|h| !h.is_empty())?).join(".local/state")))?;
    Some(state.join("slotscope").join("lessons"))
}

/// Returns the path of this user's progress file.
pub(crate) fn users_path() -> Option<PathBuf> {
    path(crate::support::platform::state_folder(), crate::support::platform::home_folder())
}

/// Returns the number of the first lesson that this user has not solved.
pub(crate) fn lesson_to_continue() -> Option<u32> {
    let Progress(marks) = users_path().map(|path| Progress::load(&path)).unwrap_or_default();
    let is_open = |name: &String| !marks.get(name).is_some_and(|mark| mark.passed);
    Some(crate::scenario::library::names_in("lessons").iter().position(is_open)? as u32 + 1)
}

/// How long to wait for another process to release the lock before writing the file anyway.
const LOCK_TIMEOUT: Duration = Duration::from_secs(2);

/// Merges one lesson's progress into the file. Safe to call from several processes at once.
///
/// # Errors
/// Fails if the file cannot be read or written, in which case it is left unchanged.
pub fn keep(path: &Path, lesson: &str, now: Mark) -> Result<(), Error> {
    let fail = |e: io::Error| path_error(path, &e);
    if let Some(dir) = path.parent() {
        fs::create_dir_all(dir).map_err(fail)?;
    }
    let _alone = lock(&path.with_extension("lock"));
    // An unreadable file must not be overwritten.
    let text = match fs::read(path) {
        Err(e) if e.kind() == io::ErrorKind::NotFound => String::new(),
        read => String::from_utf8_lossy(&read.map_err(fail)?).into_owned(),
    };
    let mut all = Progress::read(&text);
    let before = all.clone();
    all.note(lesson, now);
    if all == before {
        return Ok(());
    }
    // Preserve unrecognised lines, which may have been written by a newer version.
    let others = text.lines().filter(|l| parse_line(l).is_none()).map(|l| format!("{l}\n"));
    replace_file(path, others.chain([all.text()]).collect::<String>().as_bytes())
}

/// Like [`keep`], for the result of [`users_path`].
pub(crate) fn keep_at(path: Option<&Path>, lesson: &str, now: Mark) -> Result<(), Error> {
    let nowhere = || {
        engine::base::error!(
            "neither XDG_STATE_HOME nor HOME is set",
            "XDG_STATE_HOME 和 HOME 都没有设置"
        )
    };
    keep(path.ok_or_else(nowhere)?, lesson, now)
}

/// Locks the file until the returned handle is dropped. Returns `None` if the file can't be opened
/// or locked in time.
fn lock(path: &Path) -> Option<File> {
    let file = File::options().create(true).truncate(false).write(true).open(path).ok()?;
    lock_within(&file, LOCK_TIMEOUT).then_some(file)
}

impl Progress {
    /// Reads the file. A missing file counts as empty, and unrecognised lines are ignored.
    pub fn load(path: &Path) -> Progress {
        Progress::read(&String::from_utf8_lossy(&fs::read(path).unwrap_or_default()))
    }

    fn read(text: &str) -> Progress {
        Progress(text.lines().filter_map(parse_line).collect())
    }

    fn text(&self) -> String {
        let line = |(name, mark): (&String, &Mark)| {
            let passed = if mark.passed { "passed" } else { "begun" };
            format!("{name} {passed} {} {}\n", mark.right, mark.questions)
        };
        self.0.iter().map(line).collect()
    }

    /// Records a result for a lesson, keeping the best so far. The number of questions is always
    /// updated.
    pub fn note(&mut self, name: &str, now: Mark) {
        let mark = self.0.entry(name.replace('\n', " ")).or_default();
        mark.right = mark.right.max(now.right);
        mark.questions = now.questions;
        mark.passed |= now.passed;
    }
}

/// Parses a line of the form `NAME passed RIGHT QUESTIONS` or `NAME begun RIGHT QUESTIONS`. The
/// name may contain spaces.
fn parse_line(text: &str) -> Option<(String, Mark)> {
    let mut words = text.rsplitn(4, ' ');
    let questions = words.next()?.parse().ok()?;
    let right = words.next()?.parse().ok()?;
    let passed = match words.next()? {
        "passed" => true,
        "begun" => false,
        _ => return None,
    };
    Some((words.next()?.to_string(), Mark { right, questions, passed }))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn saved_progress_never_decreases() {
        let dir = tempfile::tempdir().expect("a folder");
        let file = path(Some(dir.path().display().to_string()), None).expect("a path");
        assert_eq!(Progress::load(&file), Progress::default());
        let mut p = Progress::default();
        p.note("01-one-node", Mark { right: 2, questions: 2, passed: true });
        p.note("01-one-node", Mark { right: 1, questions: 2, passed: false });
        std::fs::create_dir_all(file.parent().expect("a folder")).expect("a folder");
        std::fs::write(&file, p.text()).expect("written");
        let back = Progress::load(&file);
        assert_eq!(back, p);
        assert_eq!(back.0["01-one-node"], Mark { right: 2, questions: 2, passed: true });
        std::fs::write(&file, "nonsense\n02-x passed 1").expect("written");
        assert_eq!(Progress::load(&file), Progress::default());
    }

    #[test]
    fn several_processes_can_save_at_the_same_time() {
        let dir = tempfile::tempdir().expect("a folder");
        let file = dir.path().join("state/lessons");
        let done = |program: usize, i: usize| {
            (format!("{program} lesson {i}"), Mark { right: i, questions: 9, passed: true })
        };
        std::thread::scope(|scope| {
            for program in 0..4 {
                let file = &file;
                scope.spawn(move || {
                    for i in 0..10 {
                        let (name, mark) = done(program, i);
                        keep(file, &name, mark).expect("kept");
                    }
                });
            }
        });
        let all: BTreeMap<String, Mark> = (0..40).map(|i| done(i / 10, i % 10)).collect();
        assert_eq!(Progress::load(&file), Progress(all));
    }

    #[test]
    fn keeps_unknown_lines() {
        let dir = tempfile::tempdir().expect("a folder");
        let file = dir.path().join("lessons");
        fs::write(&file, b"02-x mastered 1 1 today\n01-one-node passed 1 2\n\xff\n")
            .expect("written");
        keep(&file, "03-y", Mark { right: 0, questions: 1, passed: false }).expect("kept");
        let text = fs::read_to_string(&file).expect("text");
        assert_eq!(
            text,
            "02-x mastered 1 1 today\n\u{fffd}\n01-one-node passed 1 2\n03-y begun 0 1\n"
        );
        // An unreadable file is not overwritten.
        let folder = dir.path().join("folder");
        fs::create_dir(&folder).expect("made");
        assert!(
            keep(&folder, "03-y", Mark::default()).is_err_and(|e| e.to_string().contains("folder"))
        );
    }

    #[test]
    #[cfg_attr(windows, ignore = "needs Unix")]
    fn the_file_is_in_the_state_folder() {
        let of = |state: &str, home: &str| {
            let some = |t: &str| Some(t.to_string()).filter(|t| !t.is_empty());
            path(some(state), some(home)).map(|p| p.display().to_string())
        };
        assert_eq!(of("", "/h").as_deref(), Some("/h/.local/state/slotscope/lessons"));
        assert_eq!(of("/s", "/h").as_deref(), Some("/s/slotscope/lessons"));
        assert_eq!(of("relative", "/h").as_deref(), Some("/h/.local/state/slotscope/lessons"));
        assert_eq!(of("", ""), None);
    }
}
