//! What `serve` prints while it runs.

use std::io::{BufRead as _, BufReader, Read as _};
use std::process::{Child, ChildStdout, Stdio};

use redis::Value;

use crate::support::program::program;

/// A deployment whose standard output is a pipe.
struct Piped {
    program: Child,
    out: BufReader<ChildStdout>,
    control: redis::Connection,
}

impl Piped {
    /// Starts it as the test packages do, and reads its greeting.
    fn start(words: &[&str], locale: &str) -> Piped {
        let mut program = program(["serve", "--port", "0", "--control", "0", "--speed", "stop"])
            .args(words)
            .env("LC_ALL", locale)
            .stdout(Stdio::piped())
            .spawn()
            .expect("slotscope runs");
        let mut out = BufReader::new(program.stdout.take().expect("its output"));
        let lines = out.by_ref().lines().map(|line| line.expect("text"));
        let greeting: Vec<String> = lines.take_while(|line| !line.contains("Ctrl-C")).collect();
        let port = |line: &String| -> Option<u16> {
            line.strip_prefix("Faults and clock: redis-cli -p ")?.split(' ').next()?.parse().ok()
        };
        let Some(port) = greeting.iter().find_map(port) else {
            let _ = program.kill();
            let _ = program.wait();
            panic!("no control port in {greeting:?}");
        };
        let client = redis::Client::open(("127.0.0.1", port)).expect("an address");
        Piped { program, out, control: client.get_connection().expect("it answers") }
    }

    fn send_control(&mut self, line: &str) -> redis::RedisResult<Value> {
        let words: Vec<&str> = line.split(' ').collect();
        redis::cmd(words[0]).arg(&words[1..]).query(&mut self.control)
    }

    /// Stops it, and returns what it has printed since the greeting.
    fn stop(&mut self) -> String {
        let pid = rustix::process::Pid::from_child(&self.program);
        rustix::process::kill_process(pid, rustix::process::Signal::TERM).expect("it runs");
        assert!(self.program.wait().expect("it ends").success());
        let mut text = String::new();
        self.out.read_to_string(&mut text).expect("text");
        text
    }
}

impl Drop for Piped {
    fn drop(&mut self) {
        let _ = self.program.kill();
        let _ = self.program.wait();
    }
}

#[test]
fn prints_each_fault_and_failover_once() {
    for words in [
        &["--set", "cluster-node-timeout=1s"][..],
        &["--sentinels", "3", "--set", "down-after-milliseconds=3000"],
    ] {
        let mut served = Piped::start(words, "C.UTF-8");
        for line in ["kill n1", "step 8s", "start n1", "step 2s"] {
            served.send_control(line).expect("it is done");
        }
        let text = served.stop();
        let lines: Vec<&str> = text.trim().lines().collect();
        let wanted = [
            "n1 is killed",
            " replaced n1 (outage: ",
            "n1 starts",
            "Served ",
            "At the end, servers accept writes",
        ];
        assert_eq!(lines.len(), wanted.len(), "{text}");
        assert!(lines.iter().zip(wanted).all(|(line, part)| line.contains(part)), "{text}");
    }
}

#[test]
fn programs_get_english_under_a_chinese_locale() {
    let mut served = Piped::start(&["--masters", "1"], "zh_CN.UTF-8");
    let error = served.send_control("speed fast").expect_err("no such speed").to_string();
    assert!(error.contains("unknown speed"), "{error}");
    served.send_control("kill n1").expect("it is done");
    let table: Vec<String> =
        redis::from_redis_value(served.send_control("nodes table").expect("a table"))
            .expect("lines");
    assert!(table.len() == 1 && table[0].starts_with("n1  127.0.0.1:"), "{table:?}");
    assert!(served.stop().contains("n1 被杀死"));
}

#[test]
fn a_reader_who_stops_reading_does_not_stop_the_deployment() {
    let mut served = Piped::start(&["--masters", "1"], "C.UTF-8");
    // The lines are long, so that they soon fill the pipe.
    let fault = format!("error n1 GET ERR{}", "x".repeat(900));
    for _ in 0..200 {
        served.send_control(&fault).expect("it is done");
    }
    let printed = served.stop().matches("answers").count();
    assert!((1..200).contains(&printed), "the pipe was full after {printed} lines");
}
