//! The learner's progress file, with one line per lesson, and the file of attempts beside it.

use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::{collections::BTreeMap, io, time::Duration};

use crate::player::path::{Attempts, LessonPath};
use engine::base::{Error, error};
use support::{lock_within, path_error, replace_file, replace_without_sync};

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
        let (right, questions) = path.score();
        Mark { right, questions, passed: path.has_passed() }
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
pub fn users_path() -> Option<PathBuf> {
    path(support::state_folder(), support::home_folder())
}

/// How long to wait for another process to release the lock before writing the file anyway.
const LOCK_TIMEOUT: Duration = Duration::from_secs(2);

/// Keeps marks and attempts, given the path of the progress file if there is one.
#[derive(Clone)]
pub struct Keeper(pub Option<PathBuf>);

impl Keeper {
    pub(crate) fn progress(&self) -> Progress {
        self.0.as_deref().map(Progress::load).unwrap_or_default()
    }

    pub(crate) fn attempts(&self) -> Attempts {
        let text = self.0.as_deref().and_then(|path| read(&attempts_path(path)).ok());
        Attempts::read(&text.unwrap_or_default())
    }

    /// Stores the mark and the attempt, if that has changed.
    pub(crate) fn keep(&self, lesson: &mut LessonPath) -> Result<(), Error> {
        if !lesson.has_unstored_changes() {
            return Ok(());
        }
        let Some(path) = &self.0 else {
            return Err(error!(
                "neither XDG_STATE_HOME nor HOME is set",
                "XDG_STATE_HOME 和 HOME 都没有设置"
            ));
        };
        keep(path, &lesson.attempt().lesson, Mark::of(lesson))?;
        let _alone = lock(&path.with_extension("lock"));
        let file = attempts_path(path);
        let text = lesson.add_to(Attempts::read(&read(&file)?));
        // The file changes with each key, which must not wait for the disk.
        replace_without_sync(&file, text.as_bytes())?;
        lesson.mark_stored();
        Ok(())
    }

    /// Returns the number of the built-in lesson that the learner has left last, or else of the
    /// next one that is not solved.
    pub fn lesson_to_continue(&self) -> Option<u32> {
        let Progress(marks) = self.progress();
        let is_solved = |name: &str| marks.get(name).is_some_and(|mark| mark.passed);
        let lessons = library::names_in("lessons");
        let mut first = 0;
        if let Some(latest) = self.attempts().latest()
            && let Some(index) = lessons.iter().position(|name| *name == latest.lesson)
        {
            let is_done = latest.has_reached_summary() && is_solved(&latest.lesson);
            if !is_done && !latest.is_finished {
                return Some(index as u32 + 1);
            }
            first = index + 1;
        }
        let mut order = (first..lessons.len()).chain(0..first);
        order.find(|&index| !is_solved(&lessons[index])).map(|index| index as u32 + 1)
    }
}

/// See `Keeper::lesson_to_continue`.
pub fn lesson_to_continue() -> Option<u32> {
    Keeper(users_path()).lesson_to_continue()
}

fn attempts_path(progress: &Path) -> PathBuf {
    progress.with_file_name("attempts")
}

/// A missing file is empty. An unreadable one is an error, so that it is not overwritten.
fn read(path: &Path) -> Result<String, Error> {
    match fs::read(path) {
        Ok(bytes) => Ok(String::from_utf8_lossy(&bytes).into_owned()),
        Err(e) if e.kind() == io::ErrorKind::NotFound => Ok(String::new()),
        Err(e) => Err(path_error(path, &e)),
    }
}

/// Merges one lesson's progress into the file. Safe to call from several processes at once.
///
/// # Errors
/// Fails if the file cannot be read or written, in which case it is left unchanged.
pub fn keep(path: &Path, lesson: &str, now: Mark) -> Result<(), Error> {
    if let Some(dir) = path.parent() {
        fs::create_dir_all(dir).map_err(|e| path_error(path, &e))?;
    }
    let _alone = lock(&path.with_extension("lock"));
    let text = read(path)?;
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

/// Locks the file until the returned handle is dropped. Returns `None` if the file can't be opened
/// or locked in time.
fn lock(path: &Path) -> Option<File> {
    let file = File::options().create(true).truncate(false).write(true).open(path).ok()?;
    lock_within(&file, LOCK_TIMEOUT).then_some(file)
}

impl Progress {
    /// Reads the file. A missing file counts as empty, and unrecognised lines are ignored.
    pub fn load(path: &Path) -> Progress {
        Progress::read(&read(path).unwrap_or_default())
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
