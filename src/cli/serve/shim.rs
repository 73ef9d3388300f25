//! The simulated `redis-server` and `redis-sentinel` programs. Each process represents a node of a
//! simulated deployment: it reads its command line and configuration like Redis, joins the
//! deployment, writes the node's log, and exits when the node stops.

use std::ffi::OsString;
use std::fs::{self, File};
use std::io::{self, Read as _, Write as _};
use std::net::{Ipv4Addr, TcpStream};
use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::{Command, ExitCode, Stdio};
use std::time::{Duration, Instant};

use signal_hook::consts::{SIGHUP, SIGINT, SIGTERM};
use signal_hook::iterator::Signals;

use super::{install_shims::NAMES, universe, unix_socket};
use crate::base::Error;
use crate::cli::options::parse_version;
use crate::cli::output;
use crate::files::{decode_text, load_text, printable, read_limited};
use crate::params::{Config, MAX_CONF_BYTES, follow_includes, without_effect};
use crate::platform::process::{self, Signal};
use crate::redis::rules::Version;
use crate::resp::{ReplyReader, Value, encode_command, quote, split_args};
use crate::serve::programs::{KILLED, read_conf};
use crate::serve::universe::{Address, find};

/// Environment variable that preserves the original command line when the process re-executes to
/// change its title.
const ARGS_VAR: &str = "SLOTSCOPE_PROGRAM";
/// Environment variable that preserves standard input across the re-exec, since it can be read only
/// once.
const STDIN_VAR: &str = "SLOTSCOPE_PROGRAM_INPUT";
/// Environment variable with the version to simulate.
const VERSION: &str = "SLOTSCOPE_VERSION";
/// How long to retry joining, in case the previous deployment is still shutting down.
const JOIN_TIMEOUT: Duration = Duration::from_secs(10);
const JOIN_INTERVAL: Duration = Duration::from_millis(20);
/// Default PID file with `daemonize`. redis: server.h CONFIG_DEFAULT_PID_FILE @7.0.15
const PID_FILE: &str = "/var/run/redis.pid";

/// Directives that have no effect in a scenario, but work in these programs.
const PROCESS_DIRECTIVES: [&str; 9] = [
    "aclfile",
    "always-show-logo",
    "daemonize",
    "include",
    "pidfile",
    "sentinel",
    "unixsocket",
    "unixsocketperm",
    "user",
];

const USAGE: &str = "Usage: redis-server [/path/to/redis.conf] [options] [-]
       redis-server - (read config from stdin)
       redis-server --port 7777 --replicaof 127.0.0.1 8888
       redis-sentinel /path/to/sentinel.conf

This is a node of a simulated deployment. See `slotscope serve --help`.
SLOTSCOPE_VERSION=valkey-9.1 sets its version.
";

/// Returns the name of the Redis program that this process was invoked as, if any.
pub fn invoked_as() -> Option<&'static str> {
    let word = std::env::args_os().next()?.to_string_lossy().into_owned();
    // `argv[0]` may contain the process title after the name.
    let name = word.split(' ').next()?.rsplit('/').next()?;
    NAMES.into_iter().find(|known| *known == name)
}

pub fn run(name: &'static str) -> ExitCode {
    let saved_args = std::env::var(ARGS_VAR).ok();
    let words = match &saved_args {
        Some(line) => split_args(line).unwrap_or_default(),
        None => std::env::args_os().skip(1).map(OsString::into_encoded_bytes).collect(),
    };
    let words: Vec<String> =
        words.iter().map(|w| String::from_utf8_lossy(w).into_owned()).collect();
    let done = match words.first().map(String::as_str) {
        Some("-v" | "--version") => print_version(),
        Some("-h" | "--help") => output::print(|out| out.write_all(USAGE.as_bytes())),
        _ if saved_args.is_some() => resume(name, &words),
        _ => start(name, &words),
    };
    match done {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            print_like_redis(error.to_string().trim_end());
            ExitCode::FAILURE
        }
    }
}

fn print_version() -> Result<(), Error> {
    let release = version()?.release();
    output::print(|out| {
        writeln!(
            out,
            "{} server v={} sha=00000000:0 malloc=libc bits=64 build=0 (simulated by \
             slotscope {})",
            release.title(),
            release.version_text(),
            env!("CARGO_PKG_VERSION")
        )
    })
}

/// Writes to standard error in English and without a label, because scripts read it as they read
/// the output of Redis.
fn print_like_redis(message: &str) {
    let _ = writeln!(io::stderr(), "{}", printable(message));
}

/// Returns the version that this process simulates.
fn version() -> Result<Version, Error> {
    let wanted = std::env::var(VERSION).ok().filter(|name| !name.is_empty());
    wanted.map_or(Ok(Version::default()), |name| {
        parse_version(&name).map_err(|error| error.at(VERSION))
    })
}

// ---- command line and configuration -------------------------------------------------------------

/// A parsed command line.
#[derive(Debug, Default, PartialEq, Eq)]
struct ServerArguments {
    file: Option<String>,
    reads_stdin: bool,
    /// The command-line options, converted to lines of a configuration file.
    options: String,
    is_sentinel: bool,
}

/// redis: server.c main, checkForSentinelMode @7.0.15
fn parse_command_line(name: &str, words: &[String]) -> ServerArguments {
    let is_sentinel = name == "redis-sentinel" || words.iter().any(|word| word == "--sentinel");
    let mut line = ServerArguments { is_sentinel, ..ServerArguments::default() };
    let mut rest = words;
    if let Some((first, after)) = words.split_first().filter(|(first, _)| !first.starts_with('-')) {
        line.file = Some(first.clone());
        rest = after;
    }
    // The first value of an option may itself begin with `--`.
    let mut expects_value = false;
    for (i, word) in rest.iter().enumerate() {
        let next_is_option = rest.get(i + 1).is_none_or(|next| next.starts_with("--"));
        if word == "-" && (i == 0 || i + 1 == rest.len()) {
            line.reads_stdin = true;
        } else if !expects_value && let Some(option) = word.strip_prefix("--") {
            // Only `--save` and `--sentinel` may stand alone. One word may also be `--port 7000`.
            let is_alone = |name: &str| next_is_option && option.eq_ignore_ascii_case(name);
            let has_value = option.trim().contains(' ');
            line.options += &format!("\n{option} ");
            if is_alone("save") {
                line.options += "\"\"";
            }
            expects_value = !has_value && !is_alone("save") && !is_alone("sentinel");
        } else {
            line.options += &format!("{} ", quote(word.as_bytes()));
            expects_value = false;
        }
    }
    line
}

/// The configuration of a process.
struct ProcessSettings {
    is_sentinel: bool,
    /// Absolute path of the configuration file.
    file: Option<PathBuf>,
    /// The configuration file with its includes expanded, followed by the command-line options.
    text: String,
    conf: Config,
    /// A note that lists the directives that have no effect in the simulation.
    note: Option<String>,
}

impl ProcessSettings {
    /// redis: config.c loadServerConfig; sentinel.c sentinelCheckConfigFile @7.0.15
    fn read(line: &ServerArguments, input: &str) -> Result<ProcessSettings, Error> {
        let mut text = String::new();
        let mut file = None;
        if let Some(name) = &line.file {
            let path = Path::new(name);
            let fail = |why: String| format!("Fatal error, can't open config file '{name}': {why}");
            let whole = fs::canonicalize(path).map_err(|e| fail(e.to_string()))?;
            let mut read = |path: &Path| Ok(load_text(path, MAX_CONF_BYTES as u64)?.text);
            let first = read(&whole).map_err(fail)?;
            let all = follow_includes(&whole, first, &mut read);
            if let Some(error) = all.mistakes.first() {
                return Err(Error::new(format!("{}: {}", all.files[error.file].0, error.message)));
            }
            text = all.text;
            file = Some(whole);
        } else if line.is_sentinel {
            return Err("Sentinel needs config file on disk to save state. Exiting...".into());
        }
        text += &format!("\n{input}{}\n", line.options);
        let name = line.file.as_deref().unwrap_or("command line");
        let mut read = read_conf(line.is_sentinel, name, &text)
            .map_err(|all| format!("\n*** FATAL CONFIG FILE ERROR (Redis 7.0.15) ***\n{all}"))?;
        read.unmodelled.retain(|directive| !PROCESS_DIRECTIVES.contains(&&*directive.name));
        let has_both = line.file.is_some() && !line.options.is_empty();
        let place = if has_both { format!("{name} and command line") } else { name.to_string() };
        let note = without_effect(&place, &read.unmodelled, &mut Vec::new());
        Ok(ProcessSettings { is_sentinel: line.is_sentinel, file, text, conf: read.config, note })
    }

    /// Returns the process title shown by `ps`. redis: server.c redisSetProcTitle @7.0.15
    fn title(&self) -> String {
        let at = self.conf.bind.first().map_or("*", String::as_str);
        let mode = match (self.conf.cluster_enabled, self.is_sentinel) {
            (true, _) => " [cluster]",
            (_, true) => " [sentinel]",
            _ => "",
        };
        format!("{at}:{}{mode}", self.conf.port)
    }
}

// ---- the process --------------------------------------------------------------------------------

/// Starts the node. The process first re-executes itself, because that is the only way it can set
/// its title.
fn start(name: &str, words: &[String]) -> Result<(), Error> {
    let line = parse_command_line(name, words);
    let mut input = std::env::var(STDIN_VAR).unwrap_or_default();
    if line.reads_stdin {
        let read = read_limited(io::stdin(), MAX_CONF_BYTES as u64).and_then(decode_text);
        input += &read.map_err(|e| format!("standard input: {e}"))?.text;
    }
    let settings = ProcessSettings::read(&line, &input)?;
    let program = std::env::args_os().next().unwrap_or_else(|| name.into());
    let mut command = Command::new(&program);
    let words: Vec<String> = words.iter().map(|word| quote(word.as_bytes())).collect();
    command.env(ARGS_VAR, words.join(" ")).env(STDIN_VAR, input);
    command.arg0(format!("{} {}", program.to_string_lossy(), settings.title()));
    if !settings.conf.daemonize {
        return Err(Error::new(format!("{}: {}", program.to_string_lossy(), command.exec())));
    }
    // A daemon without a log file has nowhere else to write the note.
    if let Some(note) = &settings.note
        && settings.conf.logfile.is_empty()
    {
        print_like_redis(note);
    }
    command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null());
    command.spawn().map(drop).map_err(|e| Error::new(e.to_string()).at(program.display()))
}

/// Continues after [`start`] has re-executed the process.
fn resume(name: &str, words: &[String]) -> Result<(), Error> {
    let input = std::env::var(STDIN_VAR).unwrap_or_default();
    run_node(&ProcessSettings::read(&parse_command_line(name, words), &input)?)
}

/// Joins the deployment and exits when the node stops.
fn run_node(settings: &ProcessSettings) -> Result<(), Error> {
    let conf = &settings.conf;
    if conf.daemonize {
        process::detach();
    }
    std::env::set_current_dir(&conf.dir)
        .map_err(|e| format!("Can't chdir to '{}': {e}", conf.dir))?;
    let log = ServerLog { file: Some(conf.logfile.clone()).filter(|f| !f.is_empty()) };
    // Install the signal handlers before the port opens. Otherwise, a signal sent right after the
    // first reply could be lost or bypass the shutdown.
    let signals = Signals::new([SIGHUP, SIGINT, SIGTERM]).map_err(|e| format!("signals: {e}"))?;
    let mut stream = join(settings).inspect_err(|error| log.write(&error.to_string()))?;
    if let Some(note) = &settings.note {
        log.write(&format!("# {note}"));
    }
    // Scripts read these two from the logo.
    if conf.value("always-show-logo").is_some_and(|value| value == "yes") {
        log.write(&format!(
            "Simulated by Slotscope. Port: {} PID: {}",
            conf.port,
            std::process::id()
        ));
    }
    let socket = unix_socket::listen(conf)
        .map_err(|e| format!("Failed opening Unix socket: {e}"))
        .inspect_err(|error| log.write(error))?;
    forward_signals(signals, &stream)?;
    let pid_file = write_pid_file(conf, &log);
    let code = write_log(&mut stream, &log)?;
    if code == KILLED {
        let _ = process::signal(std::process::id(), Signal::KILL);
    }
    for file in [pid_file, socket.as_deref()].into_iter().flatten() {
        let _ = fs::remove_file(file);
    }
    std::process::exit(code as i32)
}

/// Returns the file, if one was written.
fn write_pid_file<'a>(conf: &'a Config, log: &ServerLog) -> Option<&'a str> {
    let file = match conf.pidfile.as_str() {
        "" if conf.daemonize => PID_FILE,
        "" => return None,
        file => file,
    };
    if let Err(e) = fs::write(file, format!("{}\n", std::process::id())) {
        log.write(&format!("# Failed to write PID file: {e}"));
        return None;
    }
    Some(file)
}

/// The log file, or standard output. The file is reopened for each line, so that it can be rotated.
struct ServerLog {
    file: Option<String>,
}

impl ServerLog {
    fn write(&self, line: &str) {
        let line = format!("{line}\n");
        let _ = match &self.file {
            Some(file) => File::options()
                .create(true)
                .append(true)
                .open(file)
                .and_then(|mut file| file.write_all(line.as_bytes())),
            None => io::stdout().write_all(line.as_bytes()).and_then(|()| io::stdout().flush()),
        };
    }
}

/// Joins this user's deployment, starting one if necessary.
fn join(settings: &ProcessSettings) -> Result<TcpStream, Error> {
    let dir = universe()?;
    let text = |path: &Path| path.to_string_lossy().into_owned();
    let here = std::env::current_dir().map_err(|e| format!("current directory: {e}"))?;
    let file = settings.file.as_deref().map(text).unwrap_or_default();
    let kind = if settings.is_sentinel { "sentinel" } else { "server" };
    let version = version()?.to_string();
    // The deployment may be shutting down, so retry until it is gone and a new one starts.
    let begin = Instant::now();
    loop {
        let is_last_try = begin.elapsed() > JOIN_TIMEOUT;
        let Address { port, word } = find(&dir, &mut || start_universe(&dir))?;
        let pid = std::process::id().to_string();
        let mut out = Vec::new();
        encode_command(
            &["join", &word, &pid, &text(&here), kind, &file, &settings.text, &version],
            &mut out,
        );
        match send_request(port, &out) {
            Ok(Some(stream)) => return Ok(stream),
            Err(e) if is_last_try => {
                return Err(Error::new(format!("cannot join the deployment on port {port}: {e}")));
            }
            Ok(None) if is_last_try => return Err("the simulated deployment has ended".into()),
            _ => std::thread::sleep(JOIN_INTERVAL),
        }
    }
}

/// Returns the connection once a reply has begun, or `None` if it is closed without one.
fn send_request(port: u16, request: &[u8]) -> io::Result<Option<TcpStream>> {
    let mut stream = TcpStream::connect((Ipv4Addr::LOCALHOST, port))?;
    stream.write_all(request)?;
    let has_reply = stream.peek(&mut [0])? > 0;
    Ok(has_reply.then_some(stream))
}

/// Starts a deployment as a separate process, which exits when no program has used it for a while.
fn start_universe(dir: &Path) -> io::Result<()> {
    let stderr = File::create(dir.join("said"))?;
    let mut command = Command::new(std::env::current_exe()?);
    command
        .args(["serve", "--programs", "--while-used", "--control", "0"])
        .env_remove(ARGS_VAR)
        .env_remove(STDIN_VAR);
    command
        .current_dir(dir)
        .stdin(Stdio::null())
        .stdout(Stdio::null())
        .stderr(stderr)
        .spawn()
        .map(drop)
}

/// Forwards SIGINT and SIGTERM to the node, and ignores SIGHUP. redis: server.c
/// setupSignalHandlers @7.0.15
fn forward_signals(mut signals: Signals, stream: &TcpStream) -> Result<(), Error> {
    let mut stream = stream.try_clone().map_err(|e| format!("signals: {e}"))?;
    std::thread::spawn(move || {
        for _ in signals.forever().filter(|&signal| signal != SIGHUP) {
            let _ = stream.write_all(b"*1\r\n$9\r\nterminate\r\n");
        }
    });
    Ok(())
}

/// Writes the log until the node stops. Returns the node's exit code.
fn write_log(stream: &mut TcpStream, log: &ServerLog) -> Result<i64, Error> {
    let mut reader = ReplyReader::default();
    let mut buffer = vec![0; 16 << 10];
    loop {
        match stream.read(&mut buffer) {
            Ok(0) => break,
            Ok(n) => reader.feed(&buffer[..n]),
            Err(e) if e.kind() == io::ErrorKind::Interrupted => {}
            Err(_) => break,
        }
        while let Ok(Some(value)) = reader.next_reply() {
            match value {
                Value::Int(code) => return Ok(code),
                Value::Bulk(line) => log.write(&String::from_utf8_lossy(&line)),
                Value::Error(error) => {
                    let error = error.trim_start_matches("ERR ").to_string();
                    log.write(&error);
                    return Err(error.into());
                }
                _ => {}
            }
        }
    }
    Err("the simulated deployment has ended, and this node with it".into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn turns_options_into_configuration_lines() {
        let line = |words: &str| {
            let words: Vec<String> = words.split(' ').map(str::to_string).collect();
            parse_command_line("redis-server", &words)
        };
        let with_file = line("a.conf --port 7000 --save --replicaof 127.0.0.1 6379 -");
        assert_eq!(with_file.file.as_deref(), Some("a.conf"));
        assert_eq!(
            with_file.options,
            "\nport \"7000\" \nsave \"\"\nreplicaof \"127.0.0.1\" \"6379\" "
        );
        assert!(with_file.reads_stdin && !with_file.is_sentinel);
        let sentinel = line("s.conf --sentinel --port 5");
        assert!(sentinel.is_sentinel);
        let settings = ProcessSettings::read(
            &ServerArguments { file: None, is_sentinel: false, ..with_file },
            "",
        )
        .expect("valid options");
        assert_eq!((settings.conf.port, settings.conf.save.len()), (7000, 0));
        assert_eq!(settings.title(), "*:7000");
    }
}
