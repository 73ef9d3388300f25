//! A real server as a child process.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{self, BufReader, Write as _};
use std::os::fd::{AsRawFd as _, OwnedFd};
use std::os::unix::fs::{FileExt as _, MetadataExt as _};
use std::os::unix::net::UnixStream;
use std::os::unix::process::{CommandExt as _, ExitStatusExt as _};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::{Arc, LazyLock};

use rustix::fs::{MemfdFlags, memfd_create};
use rustix::process::{Pid, Resource, Rlimit, getrlimit, prlimit};
use tempfile::TempDir;

use super::channel::{Channel, MAX_TURN};
use super::{folder::Folder, processor::Processor};
use engine::base::{Error, error, text};
use engine::real_server::wire::{COPY_FOLDER, Note};
use engine::real_server::{End, Executable, Machine, NewMachine};
use support::path_error;

const LOG: &str = "log";
const ERRORS: &str = "errors";
/// The limit on open files. A server that finds too low a limit raises it, and logs that.
const OPEN_FILES: u64 = 65_536;

/// The preloaded library, as a file that exists only in memory.
static LIBRARY: LazyLock<io::Result<File>> = LazyLock::new(|| {
    let mut file = File::from(memfd_create("slotscope", MemfdFlags::CLOEXEC)?);
    file.write_all(include_bytes!(concat!(env!("OUT_DIR"), "/preload.so")))?;
    Ok(file)
});

/// Checks that the loader preloads the library into a program. Without it, the program would open
/// real ports.
pub(super) fn machine_for(program: &Path) -> Result<NewMachine, Error> {
    let library = library_path()?;
    let mut command = preloaded_command(program, &library);
    // With this variable, the loader only lists the libraries.
    command.env("LD_TRACE_LOADED_OBJECTS", "1").arg("--version").stdin(Stdio::null());
    let listed = command.output().map_err(|e| path_error(program, &e))?;
    if String::from_utf8_lossy(&listed.stdout).contains(&library) {
        return Ok(new_machine);
    }
    let error = error!(
        "{} cannot run in virtual time, because no library can be preloaded into it",
        "{} 无法在虚拟时间中运行，因为无法向它预加载库",
        program.display()
    );
    Err(error.with_help(text!(
        "use a build that is linked dynamically with glibc, as `make` gives",
        "请使用与 glibc 动态链接的版本，例如直接用 `make` 编译的"
    )))
}

/// Returns a path at which other processes can open the library.
fn library_path() -> Result<String, Error> {
    let library = LIBRARY.as_ref().map_err(|e| Error::new(e.to_string()).at("memfd_create"))?;
    Ok(format!("/proc/{}/fd/{}", std::process::id(), library.as_raw_fd()))
}

/// Returns a command that runs a program with the library. Of this process's environment, it gets
/// only the path to its own libraries.
fn preloaded_command(program: &Path, library: &str) -> Command {
    let mut command = Command::new(program);
    // Some builds are also other tools, and choose by their name.
    command.arg0("redis-server").env_clear().env("TZ", "UTC").env("LD_PRELOAD", library);
    command.envs(std::env::vars_os().filter(|(name, _)| name == "LD_LIBRARY_PATH"));
    command
}

#[derive(Debug)]
struct ProcessMachine {
    // The fields are dropped in this order.
    process: Option<Process>,
    log: File,
    /// How much of each growing file is on the disk, by inode.
    synced: BTreeMap<u64, u64>,
    home: TempDir,
    _folder: Arc<Folder>,
    _processor: Option<Arc<Processor>>,
}

fn new_machine() -> Result<Box<dyn Machine>, Error> {
    let folder = Folder::shared()?;
    let (home, log) = create_home(folder.path()).map_err(|e| path_error(folder.path(), &e))?;
    let processor = Processor::of_this_thread();
    Ok(Box::new(ProcessMachine {
        process: None,
        log,
        synced: BTreeMap::new(),
        home,
        _folder: folder,
        _processor: processor,
    }))
}

/// Creates the folder of one machine with an empty log, and opens that log for reading.
fn create_home(parent: &Path) -> io::Result<(TempDir, File)> {
    let home = tempfile::tempdir_in(parent)?;
    let path = home.path().join(LOG);
    File::create(&path)?;
    Ok((home, File::open(&path)?))
}

impl ProcessMachine {
    fn working_folder(&self) -> PathBuf {
        self.home.path().join("files")
    }

    fn open_log(&self) -> io::Result<File> {
        File::options().append(true).open(self.home.path().join(LOG))
    }

    /// A server that rejects its configuration says why on its standard error.
    fn log_errors(&self) -> io::Result<()> {
        self.open_log()?.write_all(&fs::read(self.home.path().join(ERRORS))?)
    }

    fn spawn(&self, mut command: Command) -> io::Result<Process> {
        let (ours, theirs) = UnixStream::pair()?;
        let errors = File::create(self.home.path().join(ERRORS))?;
        command.stdin(OwnedFd::from(theirs)).stdout(self.open_log()?).stderr(errors);
        // In a group of its own, it does not get the terminal's Ctrl-C.
        let child = command.current_dir(self.working_folder()).process_group(0).spawn()?;
        let channel = BufReader::new(Channel::new(ours, child.id())?);
        let process = Process { child, channel };
        // The process waits for its first turn, so the server has not read the limit yet.
        limit_open_files(&process.child);
        Ok(process)
    }
}

impl Machine for ProcessMachine {
    fn start(&mut self, program: &Executable, arguments: &[&str]) -> Result<(), Error> {
        let mut command = preloaded_command(&program.path, &library_path()?);
        command.args(arguments);
        self.process = Some(self.spawn(command).map_err(|e| path_error(&program.path, &e))?);
        Ok(())
    }

    fn turn(&mut self, notes: &[Note]) -> (Vec<Note>, Option<End>) {
        let mut answer = Vec::new();
        let Some(process) = &mut self.process else { return (answer, None) };
        // If the process has ended, reading shows how.
        let _ = process.channel.get_mut().stream.write_all(&Note::write_turn(notes));
        let outcome = Note::read_turn(&mut process.channel, &mut answer);
        follow_syncs(&mut self.synced, &answer);
        let Err(error) = outcome else { return (answer, None) };
        let end = process.end_after(&error);
        self.process = None;
        if matches!(end, End::Exited(1..)) {
            // Without the reason, the exit is still reported.
            let _ = self.log_errors();
        }
        (answer, Some(end))
    }

    fn kill(&mut self) {
        self.process = None;
    }

    fn log_from(&mut self, offset: u64) -> Vec<u8> {
        let mut text = Vec::new();
        let mut part = [0; 4096];
        while let Ok(count @ 1..) = self.log.read_at(&mut part, offset + text.len() as u64) {
            text.extend(&part[..count]);
        }
        text
    }

    fn read_file(&self, name: &str) -> Option<Vec<u8>> {
        fs::read(self.working_folder().join(name)).ok()
    }

    fn write_file(&mut self, name: &str, content: &[u8]) -> Result<(), Error> {
        let path = self.working_folder().join(name);
        fs::write(&path, content).map_err(|e| path_error(&path, &e))
    }

    fn remove_file(&mut self, name: &str) -> bool {
        let path = self.working_folder().join(name);
        fs::remove_file(&path).or_else(|_| fs::remove_dir_all(&path)).is_ok()
    }

    fn write_back(&mut self) {
        self.synced.clear();
    }

    fn lose_unsynced(&mut self) -> u64 {
        // The folder is our own, and no process uses it.
        truncate_files(&self.working_folder(), &std::mem::take(&mut self.synced)).unwrap_or(0)
    }

    fn wipe(&mut self) -> Result<(), Error> {
        self.synced.clear();
        // There is nothing to remove before the first start.
        let _ = fs::remove_dir_all(self.working_folder());
        let copy = self.working_folder().join(&*COPY_FOLDER.to_string_lossy());
        fs::create_dir_all(&copy).map_err(|e| path_error(&copy, &e))
    }
}

fn follow_syncs(synced: &mut BTreeMap<u64, u64>, notes: &[Note]) {
    for note in notes {
        match *note {
            Note::Appending { inode, length } => {
                // A new file may have the inode of a longer one.
                let known = synced.entry(inode).or_insert(length);
                *known = length.min(*known);
            }
            Note::Synced { inode, length } => {
                synced.entry(inode).and_modify(|known| *known = length);
            }
            _ => {}
        }
    }
}

/// Shortens the files below a folder to their synced lengths. Returns the number of lost bytes.
fn truncate_files(folder: &Path, synced: &BTreeMap<u64, u64>) -> io::Result<u64> {
    let mut lost = 0;
    for entry in fs::read_dir(folder)? {
        let entry = entry?;
        let file = entry.metadata()?;
        if file.is_dir() {
            lost += truncate_files(&entry.path(), synced)?;
        } else if let Some(&length) = synced.get(&file.ino())
            && length < file.len()
            && entry.file_name().to_string_lossy().ends_with(".incr.aof")
        {
            File::options().write(true).open(entry.path())?.set_len(length)?;
            lost += file.len() - length;
        }
    }
    Ok(lost)
}

#[derive(Debug)]
struct Process {
    child: Child,
    channel: BufReader<Channel>,
}

impl Process {
    /// Returns how the process has ended, given the error of reading from it.
    fn end_after(&mut self, error: &io::Error) -> End {
        let spinning = End::Spinning(MAX_TURN.as_secs());
        if matches!(error.kind(), io::ErrorKind::WouldBlock | io::ErrorKind::TimedOut) {
            return spinning;
        }
        let Ok(status) = self.child.wait() else { return spinning };
        match status.signal() {
            Some(signal) => End::Signalled(signal),
            None => End::Exited(status.code().unwrap_or(1)),
        }
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        // Both fail only if it has ended already. Its own child ends with it.
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// Gives a process [`OPEN_FILES`], or as many as the system allows.
fn limit_open_files(child: &Child) {
    let allowed = getrlimit(Resource::Nofile).maximum.unwrap_or(OPEN_FILES);
    let limit = Some(allowed.min(OPEN_FILES));
    let limits = Rlimit { current: limit, maximum: limit };
    // If the process has already ended, its first turn shows how.
    let _ = prlimit(Some(Pid::from_child(child)), Resource::Nofile, limits);
}
