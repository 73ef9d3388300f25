//! The simulated `redis-server` and `redis-sentinel` programs. Each process represents a node of a
//! simulated deployment: it reads its command line and configuration like Redis, joins the
//! deployment, writes the node's log, and exits when the node stops.

use std::ffi::OsString;
use std::io::{self, Write as _};
use std::os::unix::process::CommandExt as _;
use std::process::{Command, ExitCode, Stdio};

use super::install_shims::NAMES;
use crate::cli::output;
use engine::base::Error;
use engine::params::MAX_CONF_BYTES;
use engine::resp::{quote, split_args};
use operate::process::{
    ARGS_VAR, ProcessSettings, STDIN_VAR, parse_command_line, run_node, version,
};
use support::{decode_text, printable, read_limited};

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
    run_node(&ProcessSettings::read(&parse_command_line(name, words), &input)?, super::universe)
}
