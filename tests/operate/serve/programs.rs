//! The programs of `serve --install-shims` behave like `redis-server` and `redis-sentinel`: files,
//! signals and exit codes.

use std::fs;
use std::io::{Read as _, Write as _};
use std::os::unix::process::ExitStatusExt as _;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use redis::{Client, Connection, RedisResult};
use support::Ports;

use crate::support::hang::{self, poll_until};
use crate::support::program::{signal, slotscope};

/// A folder with the programs and their own deployment.
struct Installation {
    dir: tempfile::TempDir,
    ports: Ports,
}

impl Installation {
    fn new() -> Installation {
        let dir = tempfile::tempdir().expect("a folder");
        let (_, printed) = slotscope(["serve".as_ref(), "--install-shims".as_ref(), dir.path()]);
        assert!(printed.contains("export PATH="), "{printed}");
        Installation { dir, ports: Ports::consecutive(12, |_| true).expect("free ports") }
    }

    fn port(&self) -> u16 {
        self.ports.numbers[0]
    }

    fn path(&self, name: &str) -> PathBuf {
        self.dir.path().join(name)
    }

    fn command(&self, program: &str, words: &[&str]) -> Command {
        let mut command = Command::new(self.path(program));
        command
            .args(words)
            .current_dir(self.dir.path())
            .env("SLOTSCOPE_UNIVERSE", self.path("universe"));
        command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::piped());
        command
    }

    fn run(&self, program: &str, words: &[&str]) -> Child {
        self.command(program, words).spawn().expect("it starts")
    }
}

fn connect_to(port: u16) -> RedisResult<Connection> {
    Client::open(("127.0.0.1", port))?.get_connection_with_timeout(hang::LIMIT)
}

fn universe_of(dir: &Path) -> Option<u32> {
    let holds = |pid: &u32| {
        let line = fs::read(format!("/proc/{pid}/cmdline")).unwrap_or_default();
        let here =
            fs::read_link(format!("/proc/{pid}/cwd")).is_ok_and(|at| at == dir.join("universe"));
        here && String::from_utf8_lossy(&line).contains("--while-used")
    };
    let all = fs::read_dir("/proc").expect("processes").flatten();
    all.filter_map(|entry| entry.file_name().to_str()?.parse().ok()).find(holds)
}

#[test]
fn a_program_has_a_unix_socket_and_a_logo_with_its_pid() {
    let shims = Installation::new();
    let conf = format!(
        "
port {}
unixsocket socket
always-show-logo yes
enable-debug-command yes
logfile log
",
        shims.port()
    );
    fs::write(shims.path("a.conf"), conf).expect("a file");
    let mut program = shims.run("redis-server", &["a.conf"]);
    let client = Client::open(format!("unix://{}", shims.path("socket").display())).expect("a URL");
    poll_until("the socket answers", || {
        let mut conn = client.get_connection().ok()?;
        redis::cmd("DEBUG").arg(&["LOG", "hello"]).exec(&mut conn).ok()
    });
    signal(&program, "-TERM");
    assert_eq!(program.wait().expect("it ends").code(), Some(0));
    let log = fs::read_to_string(shims.path("log")).expect("its log");
    assert!(log.contains(&format!(" PID: {}\n", program.id())), "{log}");
    assert!(log.contains("# DEBUG LOG: hello\n"), "{log}");
    assert!(!shims.path("socket").exists());
}

#[test]
#[ignore = "needs IPv6: .ci/run servers"]
fn a_client_on_ipv6_is_told_the_ipv6_address_as_it_was_written() {
    let shims = Installation::new();
    let port = shims.port();
    let conf = format!(
        "
port {port}
bind 127.0.0.1 ::1
cluster-enabled yes
cluster-announce-client-ipv4 192.0.2.1
cluster-announce-client-ipv6 2001:db8::0
"
    );
    fs::write(shims.path("a.conf"), conf).expect("a file");
    let mut command = shims.command("redis-server", &["a.conf"]);
    let mut program = command.env("SLOTSCOPE_VERSION", "valkey-8.1").spawn().expect("it starts");
    for (host, told) in [("127.0.0.1", "192.0.2.1"), ("::1", "2001:db8::0")] {
        let client = Client::open((host, port)).expect("an address");
        let mut conn = poll_until("it listens", || client.get_connection().ok());
        let nodes: String = redis::cmd("CLUSTER").arg("NODES").query(&mut conn).expect("a text");
        assert!(nodes.contains(&format!(" {told}:{port}@")), "{nodes}");
    }
    signal(&program, "-TERM");
    assert_eq!(program.wait().expect("it ends").code(), Some(0));
}

#[test]
fn a_stopped_program_answers_no_request_that_follows_the_signal() {
    let shims = Installation::new();
    let port = shims.port();
    let mut program = shims.run("redis-server", &["--port", &port.to_string()]);
    let mut conn = poll_until("it answers", || connect_to(port).ok());
    conn.set_read_timeout(Some(Duration::from_millis(300))).expect("a timeout");
    signal(&program, "-STOP");
    let status = format!("/proc/{}/status", program.id());
    poll_until("it is stopped", || fs::read_to_string(&status).ok()?.find("(stopped)"));
    let reply = redis::cmd("PING").exec(&mut conn);
    program.kill().expect("it is killed");
    program.wait().expect("it ends");
    assert!(reply.is_err_and(|e| e.is_timeout()));
}

#[test]
#[ignore = "not in the sample: .ci/run rest"]
fn data_survives_every_kind_of_exit() {
    let shims = Installation::new();
    let port = shims.port();
    fs::write(shims.path("a.conf"), format!("# mine\nport {port}\nappendonly yes\nlogfile log\n"))
        .expect("a file");
    let begin = || {
        let program = shims.run("redis-server", &["a.conf", "--maxmemory", "100mb"]);
        let conn = poll_until("it answers", || connect_to(port).ok());
        (program, conn)
    };
    let set = |conn: &mut Connection, i: i32| {
        redis::cmd("SET").arg(format!("key:{i}")).arg(i).exec(conn).expect("a write");
    };
    let size =
        |conn: &mut Connection| -> i32 { redis::cmd("DBSIZE").query(conn).expect("a number") };

    // SIGTERM: a clean exit.
    let (mut program, mut conn) = begin();
    set(&mut conn, 1);
    redis::cmd("CONFIG").arg("REWRITE").exec(&mut conn).expect("it writes");
    signal(&program, "-TERM");
    assert_eq!(program.wait().expect("it ends").code(), Some(0));
    let conf = fs::read_to_string(shims.path("a.conf")).expect("its configuration");
    assert!(
        conf.starts_with(&format!("# mine\nport {port}\n")) && conf.contains("maxmemory 100mb"),
        "{conf}"
    );

    // kill -9 of the process.
    let (mut program, mut conn) = begin();
    assert_eq!(size(&mut conn), 1);
    set(&mut conn, 2);
    program.kill().expect("it is killed");
    program.wait().expect("it ends");
    poll_until("the port is free", || connect_to(port).is_err().then_some(()));

    // kill -9 of the simulator: the process ends too.
    let (mut program, mut conn) = begin();
    assert_eq!(size(&mut conn), 2);
    set(&mut conn, 3);
    let universe =
        poll_until("a deployment runs", || universe_of(&fs::canonicalize(shims.dir.path()).ok()?));
    assert!(
        Command::new("kill")
            .args(["-9", &universe.to_string()])
            .status()
            .expect("kill runs")
            .success()
    );
    assert_ne!(program.wait().expect("it ends").code(), Some(0));

    // A node killed through the simulator takes its process with it.
    let (mut program, mut conn) = begin();
    assert_eq!(size(&mut conn), 3);
    let _ = redis::cmd("SLOTSCOPE").arg("KILL").exec(&mut conn);
    assert_eq!(program.wait().expect("it ends").signal(), Some(9));
    let log = fs::read_to_string(shims.path("log")).expect("its log");
    assert!(
        log.contains("Ready to accept connections") && log.contains("User requested shutdown"),
        "{log}"
    );
    poll_until("the deployment ends after its last program", || {
        universe_of(&fs::canonicalize(shims.dir.path()).ok()?).is_none().then_some(())
    });
}

#[test]
fn a_program_answers_and_shuts_down_as_soon_as_its_port_is_open() {
    let shims = Installation::new();
    let port = shims.port();
    for _ in 0..10 {
        let mut program = shims.run("redis-server", &["--port", &port.to_string(), "--save", ""]);
        let mut first =
            poll_until("it listens", || std::net::TcpStream::connect(("127.0.0.1", port)).ok());
        let mut reply = [0; 5];
        first.write_all(b"PING\r\n").and_then(|()| first.read_exact(&mut reply)).expect("a reply");
        assert_eq!(&reply, b"+PONG");
        signal(&program, "-TERM");
        assert_eq!(
            poll_until("it ends", || program.try_wait().expect("its status")).code(),
            Some(0)
        );
    }
}

#[test]
fn reports_configuration_errors_and_used_ports() {
    let shims = Installation::new();
    let port = shims.port().to_string();
    let printed = |words: &[&str]| {
        let out = shims.run("redis-server", words).wait_with_output().expect("it ends");
        assert_eq!(out.status.code(), Some(1));
        String::from_utf8(out.stderr).expect("text")
    };
    let wrong = printed(&["--port", &port, "--cluster-enable", "yes"]);
    assert!(
        wrong.contains("FATAL CONFIG FILE ERROR") && wrong.contains("`cluster-enabled`"),
        "{wrong}"
    );
    let wrong = printed(&["--port", &port, "--tls-port", "7"]);
    assert!(wrong.contains("tls-port: the simulator does not support TLS"), "{wrong}");
    let _taken = std::net::TcpListener::bind(("127.0.0.1", shims.port())).expect("the port");
    let wrong = printed(&["--port", &port]);
    assert!(wrong.contains("Address already in use"), "{wrong}");
    // Test harnesses try another port when they read this.
    assert!(wrong.contains("Failed listening on port"), "{wrong}");
}

#[test]
fn programs_read_users_and_simulate_the_requested_version() {
    let shims = Installation::new();
    let port = shims.port().to_string();
    fs::write(
        shims.path("users.acl"),
        "user default off\nuser ann on >secret ~a* +@read +@connection +info\n",
    )
    .expect("a file");
    let words = ["--port", &port, "--aclfile", "users.acl", "--logfile", "log"];
    let mut command = shims.command("redis-server", &words);
    let mut program = command.env("SLOTSCOPE_VERSION", "valkey-8.1").spawn().expect("it starts");
    poll_until("it listens", || std::net::TcpStream::connect(("127.0.0.1", shims.port())).ok());
    let log_in = |password: &str| {
        let client =
            Client::open(format!("redis://ann:{password}@127.0.0.1:{port}")).expect("an address");
        client.get_connection_with_timeout(hang::LIMIT)
    };
    assert!(log_in("x").is_err());
    let mut conn = log_in("secret").expect("the password is right");
    let info: String = redis::cmd("INFO").arg("server").query(&mut conn).expect("a text");
    assert!(info.contains("valkey_version:8.1."), "{info}");
    let wrong = redis::cmd("GET")
        .arg("b")
        .query::<Option<String>>(&mut conn)
        .expect_err("ann may not read b");
    assert_eq!(wrong.code(), Some("NOPERM"));
    redis::cmd("GET").arg("a").exec(&mut conn).expect("ann may read a");
    let is_ready = |log: &String| log.contains("Ready to accept");
    let log =
        poll_until("it is ready", || fs::read_to_string(shims.path("log")).ok().filter(is_ready));
    assert!(log.contains("Valkey is starting") && log.contains("connections tcp"), "{log}");
    program.kill().expect("it is killed");
    program.wait().expect("it ends");

    fs::write(shims.path("users.acl"), "user ann +nosuch\n").expect("a file");
    let out = shims
        .run("redis-server", &["--port", "1", "--aclfile", "users.acl"])
        .wait_with_output()
        .expect("it ends");
    let log = String::from_utf8_lossy(&out.stderr).into_owned();
    assert!(log.contains("users.acl:1: Error in ACL SETUSER modifier '+nosuch'"), "{log}");
}

#[test]
fn a_cluster_node_refuses_data_from_other_databases() {
    let shims = Installation::new();
    let port = shims.port().to_string();
    let mut alone = shims.run("redis-server", &["--port", &port]);
    let mut conn = poll_until("it answers", || connect_to(shims.port()).ok());
    redis::cmd("SELECT").arg(1).exec(&mut conn).expect("a database");
    redis::cmd("SET").arg("a").arg(1).exec(&mut conn).expect("a write");
    let _ = redis::cmd("SHUTDOWN").arg("SAVE").exec(&mut conn);
    assert!(alone.wait().expect("it ends").success());
    let mut node = shims
        .run("redis-server", &["--port", &port, "--cluster-enabled", "yes", "--logfile", "log"]);
    assert_eq!(node.wait().expect("it ends").code(), Some(1));
    let log = fs::read_to_string(shims.path("log")).expect("its log");
    assert!(log.contains("keys in a DB different than DB 0"), "{log}");
}

#[test]
fn a_program_reads_a_whole_pipeline_and_logs_directives_without_effect() {
    let shims = Installation::new();
    let port = shims.port();
    let conf = format!(
        "
port {port}
logfile log
pidfile pid
maxclients 99
"
    );
    fs::write(shims.path("a.conf"), conf).expect("a file");
    let mut program = shims.run("redis-server", &["a.conf", "--io-threads", "2"]);
    let mut conn = poll_until("it answers", || connect_to(port).ok());
    super::buffers::send_large_pipeline(port);
    redis::cmd("CONFIG").arg(&["SET", "timeout", "5"]).exec(&mut conn).expect("it is accepted");
    signal(&program, "-TERM");
    program.wait().expect("it ends");
    let log = fs::read_to_string(shims.path("log")).expect("its log");
    for note in [
        "# a.conf and command line: without effect in the simulator: `maxclients`, `io-threads`\n",
        "# CONFIG SET: without effect in the simulator: `timeout`\n",
    ] {
        assert!(log.contains(note), "{log}");
    }
}

#[test]
fn a_sentinel_notes_that_its_scripts_are_not_run() {
    let shims = Installation::new();
    let port = shims.port();
    let master = shims.ports.numbers[1];
    let conf = format!(
        "
port {port}
daemonize yes
pidfile pid
sentinel monitor m 127.0.0.1 {master} 1
sentinel notification-script m /bin/true
"
    );
    fs::write(shims.path("s.conf"), conf).expect("a file");
    let started = shims.run("redis-sentinel", &["s.conf"]).wait_with_output().expect("it forks");
    let mut conn = poll_until("it answers", || connect_to(port).ok());
    let _ = redis::cmd("SHUTDOWN").exec(&mut conn);
    let note = String::from_utf8_lossy(&started.stderr);
    let expected = "s.conf: without effect in the simulator: `sentinel notification-script` (";
    assert!(note.starts_with(expected), "{note}");
}
