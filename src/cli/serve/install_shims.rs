//! `slotscope serve --install-shims`: creates links named `redis-server` and `redis-sentinel` that
//! point to this program.

use std::fs;
use std::path::Path;

use crate::cli::destinations::{Destinations, FileKind};
use crate::cli::output;
use engine::base::{Error, error, listed, tr};
use support::{Tone, UnixOnly, path_error, shell_quote, symlink};

/// The names under which this program acts as a node of a simulated deployment.
pub const NAMES: [&str; 2] = ["redis-server", "redis-sentinel"];

pub(super) fn install(dir: &Path) -> Result<(), Error> {
    UnixOnly::SimulatedPrograms.check().map_err(|e| e.to_string())?;
    let own = std::env::current_exe()
        .map_err(|e| error!("cannot locate this program: {e}", "找不到本程序的位置：{e}"))?;
    let is_installed = |name: &&str| {
        fs::read_link(dir.join(name)).is_ok_and(|to| to.file_name() == own.file_name())
    };
    let others = NAMES.into_iter().filter(|name| !is_installed(name));
    Destinations::default()
        .folder_with("--install-shims", Some(dir), others.map(|name| (name, FileKind::UsersWork)))
        .check()?;
    fs::create_dir_all(dir).map_err(|e| path_error(dir, &e))?;
    for name in NAMES {
        let path = dir.join(name);
        let fail = |e: std::io::Error| path_error(&path, &e);
        if fs::symlink_metadata(&path).is_ok() {
            fs::remove_file(&path).map_err(fail)?;
        }
        symlink(&own, &path).map_err(fail)?;
    }
    let dir = fs::canonicalize(dir).unwrap_or_else(|_| dir.to_path_buf());
    let dir = dir.to_string_lossy();
    let names = listed(&NAMES);
    let mut report = output::report();
    report.answer(Tone::Plain, tr!("Installed {names} in {dir}.", "已把 {names} 安装到 {dir}。"));
    report.text(tr!("To use them:", "使用方法："));
    report.command(format!("export PATH={}:$PATH", shell_quote(&dir)));
    output::show(&report)
}
