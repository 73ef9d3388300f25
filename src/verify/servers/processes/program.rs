//! Finds a server executable, and asks it for its version.

use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use engine::base::Error;
use engine::base::error;
use engine::base::tr;
use engine::real_server::protects_bus;
use engine::redis::{release::Release, rules::Version};
use support::{UnixOnly, note_input};

/// The version that the simulator models by default.
pub const VERSION: &str = "7.0.15";

/// A server executable, and the version to simulate for it.
#[derive(Clone, Debug)]
pub struct Program {
    pub path: PathBuf,
    pub release: Release,
    pub version: Version,
}

impl Program {
    /// Returns the server at `path`, or the installed redis-server if no path is given. The
    /// installed server must be version `VERSION`.
    ///
    /// # Errors
    /// If the server is not found, or the simulator doesn't support its version.
    pub fn find(path: Option<&Path>) -> Result<Program, Error> {
        UnixOnly::RealServers.check().map_err(|e| e.to_string())?;
        if path.is_none()
            && let Some(why) = missing()
        {
            return Err(error!(
                "{why}; use --server PATH to run another one",
                "{why}；要运行其他程序，请用 --server PATH"
            ));
        }
        let path = path.unwrap_or(Path::new("redis-server"));
        note_input(path);
        Program::at(path)
    }

    fn at(path: &Path) -> Result<Program, Error> {
        let shown = path.display();
        let output = Command::new(path).arg("--version").stdin(Stdio::null()).output();
        let output = output.map_err(|e| {
            tr!(
                "{shown}: {e}; expected the path of a redis-server or valkey-server",
                "{shown}: {e}；应当是 redis-server 或 valkey-server 的路径"
            )
        })?;
        let Some(release) = Release::of_server(&String::from_utf8_lossy(&output.stdout)) else {
            let printed =
                String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
            return Err(error!(
                "{shown} is not a redis-server or valkey-server; `--version` prints `{}`",
                "{shown} 不是 redis-server 或 valkey-server；`--version` 的输出是 `{}`",
                printed.trim().lines().next().unwrap_or_default()
            ));
        };
        let version = release.version().ok_or_else(|| {
            tr!(
                "{shown} is {release}, but versions before {} are not supported",
                "{shown} 是 {release}，但不支持早于 {} 的版本",
                Version::ALL[0]
            )
        })?;
        // Make the path absolute, because each server starts in its own folder. A bare name is
        // looked up in PATH.
        let is_bare_name = path.components().count() <= 1;
        let absolute = if is_bare_name { None } else { std::path::absolute(path).ok() };
        Ok(Program { path: absolute.unwrap_or_else(|| path.into()), release, version })
    }

    /// Returns the setting that is saved with trials, such as `redis-server=7.0.15`.
    pub fn setting(&self) -> String {
        let [major, minor, patch] = self.release.number;
        let kind = if self.release.valkey { "valkey" } else { "redis" };
        format!("{kind}-server={major}.{minor}.{patch}")
    }
}

impl std::fmt::Display for Program {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.setting().replace('=', " "))
    }
}

/// Returns whether the server at a path or, for a bare name, in `PATH` protects its cluster bus.
pub(super) fn has_protected_bus(program: &Path) -> bool {
    let is_bare_name = program.components().count() <= 1;
    let path = if is_bare_name { search_path(program) } else { Some(program.into()) };
    path.and_then(|path| std::fs::read(path).ok()).is_some_and(|file| protects_bus(&file))
}

/// Returns the first file of this name in the folders of `PATH`.
pub(crate) fn search_path(name: &Path) -> Option<PathBuf> {
    let folders = std::env::var_os("PATH").unwrap_or_default();
    std::env::split_paths(&folders).map(|folder| folder.join(name)).find(|path| path.is_file())
}

/// Returns why the default redis-server and redis-cli can't be used, or `None` if they can.
pub fn missing() -> Option<String> {
    if let Err(refusal) = UnixOnly::RealServers.check() {
        return Some(refusal.to_string());
    }
    for program in ["redis-server", "redis-cli"] {
        let Ok(out) = Command::new(program).arg("--version").output() else {
            return Some(tr!(
                "{program} is not installed (not in PATH); on Debian, install redis-server",
                "没有安装 {program}（PATH 中找不到）；在 Debian 上请安装 redis-server"
            ));
        };
        let text = String::from_utf8_lossy(&out.stdout);
        if !text.contains(VERSION) {
            return Some(tr!(
                "{program} is not version {VERSION}, which is simulated: {}",
                "{program} 不是所模拟的 {VERSION} 版本：{}",
                text.trim()
            ));
        }
    }
    None
}
