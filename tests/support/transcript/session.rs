//! Runs the blocks of a page in one bash process, in an empty folder.

use std::fs;
use std::net::TcpListener;
use std::path::{Path, PathBuf};
use std::process::{Command as Process, Stdio};
use std::sync::{Mutex, PoisonError};

use tempfile::TempDir;

use super::page::{Block, Command, Page, calls};
use crate::support::files::{root, symlink};
use crate::support::hang;

/// What is on the PATH beside the program.
const SHELL_TOOLS: &str = "awk basename bash cat chmod cmp column cp cut diff dirname du env find \
                           grep gzip head ln ls mkdir mktemp mv paste rm script sed seq sh sleep \
                           sort stty tail tar tee timeout touch tr uniq wc xargs";
/// Programs that a block gets if it needs them.
const PROGRAMS: [&str; 3] = ["python3", "redis-cli", "redis-server"];
/// What a block finds in its folder if it needs a clone.
const CLONE: [&str; 4] = ["benches", "book", "scenarios", "tests"];

/// Held by a page that uses the well-known ports of Redis.
static PORTS: Mutex<()> = Mutex::new(());

/// Whether the test can provide all that a block needs.
pub fn can_run(block: &Block) -> bool {
    let provided = ["a clone", "a server", "a terminal"];
    let mut needs = block.needs.iter().map(String::as_str);
    needs.all(|need| provided.contains(&need) || PROGRAMS.contains(&need))
}

pub struct Session {
    scratch: TempDir,
}

impl Session {
    /// Runs a page. Returns an error if its script did not reach the end.
    pub fn run(page: &Page, program: &Path) -> Result<Session, String> {
        let session = Session { scratch: tempfile::tempdir().expect("a temporary folder") };
        for folder in ["bin", "home", "results", "work"] {
            fs::create_dir(session.path(folder)).expect("a new folder");
        }
        symlink(program, session.path("bin/slotscope")).expect("a new link");
        for tool in SHELL_TOOLS.split(' ') {
            if let Some(path) = installed(tool) {
                symlink(path, session.path("bin").join(tool)).expect("a new link");
            }
        }
        let blocks: Vec<&Block> = page.blocks.iter().filter(|block| can_run(block)).collect();
        let mut script = include_str!("session.sh").to_string();
        for block in &blocks {
            script += &session.script(block)?;
        }
        fs::write(session.path("script"), script).expect("a new file");

        let commands: Vec<&Command> = blocks.iter().flat_map(|block| &block.commands).collect();
        let ports: Vec<u16> = commands.iter().flat_map(|command| client_ports(command)).collect();
        let uses_ports = !ports.is_empty()
            || commands.iter().any(|command| is_server(command))
            || blocks.iter().any(|block| needs(block, "a server"));
        let _guard = uses_ports.then(|| PORTS.lock().unwrap_or_else(PoisonError::into_inner));
        // The commands of a page must never reach a server that somebody else has started.
        for port in ports {
            TcpListener::bind(("127.0.0.1", port)).map_err(|e| format!("port {port}: {e}"))?;
        }
        session.run_script()?;
        Ok(session)
    }

    /// Returns the exit code and the output of a command.
    pub fn result(&self, command: &Command) -> (Option<i32>, String) {
        let read = |ending: &str| {
            let file = self.path(&format!("results/{}.{ending}", command.line));
            String::from_utf8_lossy(&fs::read(file).unwrap_or_default()).into_owned()
        };
        (read("code").trim().parse().ok(), read("out"))
    }

    /// Returns the names and contents of the SVG files that the commands have written.
    pub fn pictures(&self) -> Vec<(String, String)> {
        let mut pictures = Vec::new();
        for entry in fs::read_dir(self.path("work")).expect("the page's folder").flatten() {
            let name = entry.file_name().to_string_lossy().into_owned();
            if name.ends_with(".svg") {
                pictures.push((name, fs::read_to_string(entry.path()).expect("a text file")));
            }
        }
        pictures
    }

    fn path(&self, name: &str) -> PathBuf {
        self.scratch.path().join(name)
    }

    fn run_script(&self) -> Result<(), String> {
        let mut bash = Process::new(self.path("bin/timeout"));
        bash.args([&hang::LIMIT.as_secs().to_string(), "bash"]).arg(self.path("script"));
        bash.current_dir(self.path("work")).stdin(Stdio::null()).env_clear();
        bash.envs([("COLUMNS", "80"), ("LC_ALL", "C.UTF-8"), ("TERM", "xterm-256color")]);
        bash.env("FIXTURES", root().join("tests/fixtures"));
        for (name, path) in [
            ("HOME", "home"),
            ("PATH", "bin"),
            ("RESULTS", "results"),
            ("SHELL", "bin/bash"),
            ("SLOTSCOPE_UNIVERSE", "universe"),
        ] {
            bash.env(name, self.path(path));
        }
        let output = bash.output().expect("`timeout` and `bash` are installed");
        match output.status.code() {
            Some(0) => Ok(()),
            Some(124) => Err("the page hangs".into()),
            _ => Err(format!("the page ended early: {}", String::from_utf8_lossy(&output.stderr))),
        }
    }

    /// Returns the lines of bash that run a block.
    fn script(&self, block: &Block) -> Result<String, String> {
        if let Some(file) = &block.file {
            let file = quoted(file);
            let text = quoted(&block.text);
            return Ok(format!("mkdir -p \"$(dirname {file})\"\nprintf %s {text} >{file}\n"));
        }
        let links = self.links(block)?;
        let quoted_path = |path: &Path| quoted(&path.to_string_lossy());
        let mut script = String::new();
        for (target, link) in &links {
            script += &format!("ln -sT {} {} || exit\n", quoted_path(target), quoted_path(link));
        }
        if needs(block, "a server") && !block.commands.iter().any(is_server) {
            script += &format!("require_server {}\n", block.line);
        }
        for command in &block.commands {
            let quotes_output = command.quote.as_ref().is_some_and(|quote| !quote.text.is_empty());
            let function = if is_server(command) {
                "run_server"
            } else if needs(block, "a terminal") && !quotes_output && opens_player(command) {
                "run_in_terminal"
            } else {
                "run"
            };
            script += &format!("{function} {} {}\n", command.line, quoted(&command.text));
        }
        for (_, link) in &links {
            script += &format!("rm {}\n", quoted_path(link));
        }
        Ok(script)
    }

    /// Returns the targets and paths of the links that exist while a block runs.
    fn links(&self, block: &Block) -> Result<Vec<(PathBuf, PathBuf)>, String> {
        let mut links = Vec::new();
        if needs(block, "a clone") {
            links.extend(CLONE.map(|name| (root().join(name), self.path("work").join(name))));
        }
        for name in PROGRAMS {
            if needs(block, name) || (name == "redis-cli" && needs(block, "a server")) {
                let path = installed(name).ok_or(format!("{name} is not installed"))?;
                links.push((path, self.path("bin").join(name)));
            }
        }
        Ok(links)
    }
}

fn needs(block: &Block, need: &str) -> bool {
    block.needs.iter().any(|other| other == need)
}

/// Whether a command runs until it is stopped.
fn is_server(command: &Command) -> bool {
    let ends_by_itself = ["--install-shims", "--help"].iter().any(|o| command.text.contains(o));
    command.text.starts_with("slotscope serve") && !ends_by_itself
}

fn opens_player(command: &Command) -> bool {
    let is_player = |words: &Vec<String>| {
        let has_no_command = words.get(1).is_none_or(|word| word.starts_with('-'));
        has_no_command || words.iter().any(|word| word == "play" || word == "learn")
    };
    calls(&command.text, "slotscope").iter().any(is_player)
}

/// Returns the ports that a command's calls of redis-cli connect to.
fn client_ports(command: &Command) -> Vec<u16> {
    let mut ports = Vec::new();
    for words in calls(&command.text, "redis-cli") {
        let count = ports.len();
        for pair in words.windows(2) {
            let port = match pair[0].as_str() {
                "-p" => Some(pair[1].as_str()),
                _ => pair[1].strip_prefix("127.0.0.1:"),
            };
            ports.extend(port.and_then(|port| port.parse::<u16>().ok()));
        }
        if ports.len() == count {
            ports.push(6379);
        }
    }
    ports
}

/// Prefers the system's program, because the wrappers of pyenv and the like need their own PATH.
fn installed(name: &str) -> Option<PathBuf> {
    let folders = format!("/usr/bin:{}", std::env::var_os("PATH")?.display());
    folders.split(':').map(|folder| Path::new(folder).join(name)).find(|path| path.is_file())
}

fn quoted(text: &str) -> String {
    shlex::try_quote(text).expect("a text without NUL").into_owned()
}
