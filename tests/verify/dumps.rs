//! `slot --keys` finds the keys in the dumps of real servers.

#![allow(clippy::disallowed_methods)] // real servers run on real time

use std::collections::BTreeSet;
use std::fs::File;
use std::io::{BufRead as _, BufReader};
use std::process::{Child, Command, Stdio};

use tempfile::TempDir;

use super::virtual_time::server_of;
use crate::support::program::{output, program};

/// Makes every type of value, in each of its encodings. Older servers refuse some of the commands.
const COMMANDS: &str =
    concat!(env!("CARGO_MANIFEST_DIR"), "/tests/fixtures/inputs/slot/dumps/commands.txt");

/// A server that listens only on a socket in its folder.
pub(crate) struct Server {
    process: Child,
    pub home: TempDir,
}

impl Server {
    pub fn start(series: &str) -> Server {
        let home = tempfile::tempdir().expect("a folder");
        let mut command = Command::new(server_of(series).path);
        command.args(["--port", "0", "--unixsocket", "socket"]).current_dir(&home);
        let mut process = command.stdout(Stdio::piped()).spawn().expect("the server starts");
        let log = BufReader::new(process.stdout.as_mut().expect("a pipe"));
        let mut lines = log.lines().map(|line| line.expect("text").to_lowercase());
        assert!(lines.any(|line| line.contains("ready to accept")), "{series} has ended");
        Server { process, home }
    }

    fn redis_cli(&self) -> Command {
        let mut command = Command::new("redis-cli");
        command.args(["-s", "socket"]).current_dir(&self.home);
        command
    }

    fn ask(&self, words: &[&str]) -> String {
        output(self.redis_cli().args(words)).out
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        self.process.kill().expect("it can be ended");
        self.process.wait().expect("it ends");
    }
}

#[test]
#[ignore = "needs real servers: .ci/run servers"]
fn a_dump_has_exactly_the_keys_that_scan_lists() {
    for (series, unknown_commands) in [("redis-7.0", 7), ("redis-8.8", 0), ("valkey-9.1", 5)] {
        let server = Server::start(series);
        let replies = output(server.redis_cli().stdin(File::open(COMMANDS).expect("a file"))).out;
        assert_eq!(replies.matches("ERR").count(), unknown_commands, "{series}: {replies}");
        assert_eq!(server.ask(&["SAVE"]), "OK\n");

        let mut list = program(["slot", "--keys", "dump.rdb", "--format", "csv"]);
        let table = output(list.current_dir(&server.home));
        let rows = table.out.lines().skip(1);
        let found = BTreeSet::from_iter(rows.map(|row| row.split(',').next().expect("a key")));
        let scanned = server.ask(&["--scan"]);
        assert_eq!(found, BTreeSet::from_iter(scanned.lines()), "{series}: {}", table.err);
    }
}
