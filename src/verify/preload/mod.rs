//! Runs real servers under a preloaded library, so that a world decides their time, their
//! randomness and their network.
//!
//! [`find`] checks a program. `process` is the [`Machine`](engine::real_server::Machine) that
//! starts it, `channel` leads to it, `folder` has its files, and `processor` is where it runs.

#[cfg(has_preload)]
mod channel;
#[cfg(has_preload)]
mod folder;
#[cfg(has_preload)]
mod process;
#[cfg(has_preload)]
mod processor;

use std::path::Path;
use std::sync::Arc;

use crate::servers::processes::{Program, search_path};
use engine::base::{Error, error, text};
use engine::real_server::Executable;
#[cfg(has_preload)]
use process::machine_for;
use support::path_error;

/// The number of bytes of its SHA-256 that name a program.
const HASH_BYTES: usize = 4;
/// The symbols by which builds with a sanitizer for addresses, threads or memory are recognised.
const SANITIZERS: [&str; 3] = ["__asan_init", "__tsan_init", "__msan_init"];

/// Returns the server at a path or, for a bare name, in `PATH`.
///
/// # Errors
/// If there is none, or if it cannot run in virtual time.
pub fn find(path: &Path) -> Result<Arc<Executable>, Error> {
    let Program { path, release, .. } = Program::find(Some(path))?;
    let path = search_path(&path).unwrap_or(path);
    let file = std::fs::read(&path).map_err(|e| path_error(&path, &e))?;
    if file.starts_with(b"#!") {
        let error = error!("{} is a script", "{} 是一个脚本", path.display());
        let help = text!("name the program that it starts", "请直接指定它所启动的程序");
        return Err(error.with_help(help));
    }
    if SANITIZERS.iter().any(|symbol| memchr::memmem::find(&file, symbol.as_bytes()).is_some()) {
        let error = error!(
            "{} cannot run in virtual time, because its sanitizer replaces the same functions",
            "{} 无法在虚拟时间中运行，因为它的 sanitizer 替换了同一批函数",
            path.display()
        );
        let help = text!("build it without SANITIZER", "请在编译时去掉 SANITIZER");
        return Err(error.with_help(help));
    }
    let hash = short_hash(&file);
    let new_machine = machine_for(&path)?;
    let protects_bus = engine::real_server::protects_bus(&file);
    Ok(Arc::new(Executable { path, release, hash, protects_bus, upgrade: None, new_machine }))
}

fn short_hash(file: &[u8]) -> String {
    let hash = hmac_sha256::Hash::hash(file);
    hash[..HASH_BYTES].iter().map(|byte| format!("{byte:02x}")).collect()
}

#[cfg(not(has_preload))]
fn machine_for(_: &Path) -> Result<engine::real_server::NewMachine, Error> {
    let error = error!(
        "real servers run in virtual time only on x86-64 Linux with glibc",
        "只有在使用 glibc 的 x86-64 Linux 上，真实服务器才能在虚拟时间中运行"
    );
    Err(error.with_help(text!(
        "`slotscope verify` runs them on the wall clock",
        "`slotscope verify` 可以按真实时间运行它们"
    )))
}
