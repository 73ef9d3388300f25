//! `slotscope serve --install-shims`: creates links named `redis-server` and `redis-sentinel` that
//! point to this program.

use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::{fs, process::ExitCode};

use super::shim::NAMES;
use crate::cli::{finish, output};
use crate::files::shell_quote;

/// Install simulated `redis-server` and `redis-sentinel` programs
///
/// Same as `slotscope serve --install-shims`. The programs accept the same configuration files and
/// options as Redis, write the same files and handle the same signals. With their folder first in
/// PATH, scripts that start servers work unchanged. All of a user's programs join one simulated
/// deployment. Set SLOTSCOPE_UNIVERSE to another folder to start a separate one, and
/// SLOTSCOPE_VERSION to simulate another version of Redis or Valkey.
#[derive(clap::Args, Debug)]
pub struct InstallShimsArgs {
    /// Folder to install the programs in, created if necessary
    #[arg(value_name = "DIR")]
    dir: PathBuf,
}

pub fn run(args: &InstallShimsArgs) -> ExitCode {
    finish(install(&args.dir).map(|()| ExitCode::SUCCESS))
}

pub(super) fn install(dir: &Path) -> Result<(), String> {
    let own = std::env::current_exe().map_err(|e| format!("cannot locate this program: {e}"))?;
    fs::create_dir_all(dir).map_err(|e| format!("{}: {e}", dir.display()))?;
    for name in NAMES {
        let path = dir.join(name);
        let fail = |e: std::io::Error| format!("{}: {e}", path.display());
        match fs::read_link(&path) {
            Ok(to) if to.file_name() == own.file_name() => fs::remove_file(&path).map_err(fail)?,
            _ if fs::symlink_metadata(&path).is_ok() => {
                return Err(format!(
                    "{} already exists; choose a folder without Redis's own programs",
                    path.display()
                ));
            }
            _ => {}
        }
        std::os::unix::fs::symlink(&own, &path).map_err(fail)?;
    }
    let dir = fs::canonicalize(dir).unwrap_or_else(|_| dir.to_path_buf());
    let dir = dir.to_string_lossy();
    let (names, path) = (NAMES.join(" and "), shell_quote(&dir));
    output::print(|out| {
        writeln!(out, "Installed {names} in {dir}. To use them:\n\n    export PATH={path}:$PATH")
    })
}
