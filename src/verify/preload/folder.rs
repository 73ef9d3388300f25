//! The folder for the files of all real nodes of this process.

use std::os::unix::process::CommandExt as _;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::sync::{Arc, Mutex, PoisonError, Weak};

use crate::servers::scratch::Scratch;
use engine::base::Error;

const SHELL: &str = "/bin/sh";
/// Waits for the end of its input, which comes however this process ends.
const REMOVER: &str = r#"read -r _; rm -rf -- "$1""#;

/// A folder that disappears when it is dropped, or when this process is killed.
#[derive(Debug)]
pub(super) struct Folder {
    scratch: Scratch,
    remover: Child,
}

impl Folder {
    /// Returns the folder that is in use, or else a new one.
    pub fn shared() -> Result<Arc<Folder>, Error> {
        static IN_USE: Mutex<Weak<Folder>> = Mutex::new(Weak::new());
        let mut in_use = IN_USE.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(folder) = in_use.upgrade() {
            return Ok(folder);
        }
        let scratch = Scratch::new(true)?;
        let remover = spawn_remover(scratch.path())?;
        let folder = Arc::new(Folder { scratch, remover });
        *in_use = Arc::downgrade(&folder);
        Ok(folder)
    }

    pub fn path(&self) -> &Path {
        self.scratch.path()
    }
}

fn spawn_remover(folder: &Path) -> Result<Child, Error> {
    let mut command = Command::new(SHELL);
    command.args(["-c", REMOVER, "sh"]).arg(folder);
    command.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::null());
    // In a group of its own, it outlives a signal to this one.
    command.process_group(0);
    command.spawn().map_err(|e| Error::new(e.to_string()).at(SHELL).caused_by(e))
}

impl Drop for Folder {
    fn drop(&mut self) {
        // Waiting closes its input. If that fails, `scratch` still removes the folder.
        let _ = self.remover.wait();
    }
}
