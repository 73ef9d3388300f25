//! Lets all of a user's simulated `redis-server` programs share one deployment. They discover it
//! through an address file in a shared folder.

use std::fs::{self, File};
use std::io::{self, Read as _, Write as _};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use engine::base::Error;
use engine::base::error;
use support::{create_private_dir, lock_within, open_private, path_error};

/// The file that holds the control port and the secret. The deployment keeps it locked while
/// running.
const ADDRESS: &str = "address";
/// The lock file that a program holds while starting a deployment.
const START: &str = "start";
/// Maximum time to wait for a new deployment to write its address.
const TIMEOUT: Duration = Duration::from_secs(20);

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Address {
    pub port: u16,
    /// The secret that a program must present to join. It is stored in a file that only the user
    /// can read.
    pub word: String,
}

impl Address {
    /// Parses the address file. Returns `None` until its line is complete.
    fn parse(text: &str) -> Option<Address> {
        let (port, secret) = text.strip_suffix('\n')?.split_once(' ')?;
        Some(Address { port: port.parse().ok()?, word: secret.into() })
    }
}

/// Returns the folder for the user's deployment: `SLOTSCOPE_UNIVERSE` if set, otherwise `universe`
/// next to the lesson progress file.
pub fn folder(from_env: Option<PathBuf>, progress_file: Option<PathBuf>) -> Option<PathBuf> {
    from_env
        .filter(|path| !path.as_os_str().is_empty())
        .or_else(|| Some(progress_file?.parent()?.join("universe")))
}

/// A running deployment's exclusive lock on its folder. Dropping it erases the published address.
#[derive(Debug)]
pub struct Claim {
    file: File,
}

impl Claim {
    /// # Errors
    /// Fails if another deployment is using the directory, or if the directory is not writable.
    pub fn new(dir: &Path) -> Result<Claim, Error> {
        let fail = |e: io::Error| path_error(dir, &e);
        create_private_dir(dir).map_err(fail)?;
        let file = open_private(&dir.join(ADDRESS)).map_err(fail)?;
        if !lock_within(&file, Duration::from_secs(1)) {
            return Err(error!(
                "{}: another deployment uses this folder",
                "{}：另一个部署正在使用这个目录",
                dir.display()
            ));
        }
        file.set_len(0).map_err(fail)?;
        Ok(Claim { file })
    }

    /// Writes the address, so that programs can find the deployment.
    ///
    /// # Errors
    /// The file cannot be written.
    pub fn publish(&mut self, address: &Address) -> Result<(), Error> {
        writeln!(self.file, "{} {}", address.port, address.word)
            .map_err(|e| error!("cannot write the address: {e}", "无法写入地址：{e}"))
    }
}

impl Drop for Claim {
    fn drop(&mut self) {
        let _ = self.file.set_len(0);
    }
}

/// Returns the address of the folder's deployment. If none is running, starts one with `start`.
///
/// # Errors
/// The deployment does not start.
#[cfg_attr(not(unix), allow(dead_code, reason = "only the shims call it"))]
pub fn find(dir: &Path, start: &mut dyn FnMut() -> io::Result<()>) -> Result<Address, Error> {
    let fail = |e: io::Error| path_error(dir, &e);
    create_private_dir(dir).map_err(fail)?;
    let start_lock = open_private(&dir.join(START)).map_err(fail)?;
    let begin = Instant::now();
    if !lock_within(&start_lock, TIMEOUT) {
        return Err(error!(
            "{}: timed out while another program starts a deployment",
            "{}：等待另一个程序启动部署时超时",
            dir.display()
        ));
    }
    let mut started = false;
    while begin.elapsed() < TIMEOUT {
        let mut file = open_private(&dir.join(ADDRESS)).map_err(fail)?;
        let is_running = matches!(file.try_lock_shared(), Err(fs::TryLockError::WouldBlock));
        if is_running {
            let mut text = String::new();
            let _ = file.read_to_string(&mut text);
            if let Some(address) = Address::parse(&text) {
                return Ok(address);
            }
        }
        // Release the shared lock. Otherwise, the new deployment could not lock the file.
        drop(file);
        if !is_running && !started {
            started = true;
            start().map_err(fail)?;
        }
        std::thread::sleep(Duration::from_millis(5));
    }
    Err(error!(
        "{}: the simulated deployment does not start. `slotscope serve --programs` shows why",
        "{}：模拟的部署没有启动。运行 `slotscope serve --programs` 可以查看原因",
        dir.display()
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_program_starts_the_deployment_and_the_second_finds_it() {
        let dir = tempfile::tempdir().expect("a folder");
        let at = dir.path().join("universe");
        let here = Address { port: 7999, word: "secret".into() };
        let mut claim = None;
        let mut starts = 0;
        let mut start = || {
            starts += 1;
            let mut new = Claim::new(&at).expect("the folder is free");
            new.publish(&here).expect("the address file is writable");
            claim = Some(new);
            Ok(())
        };
        assert_eq!(find(&at, &mut start), Ok(here.clone()));
        assert_eq!(find(&at, &mut start), Ok(here));
        assert_eq!(starts, 1);
        assert!(Claim::new(&at).is_err(), "one at a time");
        drop(claim);
        assert!(Claim::new(&at).is_ok());
    }

    #[test]
    fn waiting_for_a_deployment_does_not_block_its_start() {
        let dir = tempfile::tempdir().expect("a folder");
        let at = dir.path().join("universe");
        let here = Address { port: 7999, word: "secret".into() };
        let (give, take) = std::sync::mpsc::channel();
        let mut start = || {
            let at = at.clone();
            let here = here.clone();
            let give = give.clone();
            std::thread::spawn(move || {
                let mut claim = Claim::new(&at).expect("the folder is free");
                claim.publish(&here).expect("the address file is writable");
                give.send(claim).expect("the test waits");
            });
            Ok(())
        };
        assert_eq!(find(&at, &mut start), Ok(here));
        assert!(take.recv().is_ok());
    }
}
