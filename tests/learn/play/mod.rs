//! `play --browser` as a server. `tests/learn/page` uses its page in a browser.

use std::fs;
use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::TcpStream;
use std::path::Path;
use std::process::{Child, Command, Stdio};

use serde_json::{Value, json};
use tempfile::TempDir;

use crate::support::hang;
use crate::support::program::{PROGRAM, output, program};

const WEBSOCKET: &str = "Upgrade: websocket\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n";

struct Server {
    child: Child,
    /// Such as `127.0.0.1:1234`.
    host: String,
    token: String,
}

struct Answer {
    status: u16,
    head: String,
    body: String,
    connection: TcpStream,
}

impl Server {
    /// Starts it in a folder, which also gets the progress.
    fn start(dir: &Path, words: &[&str]) -> Server {
        let mut command = program(["play", "--browser"]);
        command.args(words).current_dir(dir).env("XDG_STATE_HOME", dir);
        // A command that every system has, so that no real browser opens.
        command.env("BROWSER", format!("'{PROGRAM}' --version"));
        let mut child = command.stdout(Stdio::piped()).stderr(Stdio::null()).spawn().unwrap();
        let mut lines = BufReader::new(child.stdout.take().unwrap()).lines().map(Result::unwrap);
        let address = lines.find(|line| line.starts_with("http://")).expect("an address");
        let parts = Vec::from_iter(address.split('/'));
        Server { child, host: parts[2].into(), token: parts[3].into() }
    }

    fn connect(&self) -> TcpStream {
        TcpStream::connect(&self.host).unwrap()
    }

    fn send(&self, request: &str) -> Answer {
        let mut connection = self.connect();
        connection.write_all(request.as_bytes()).unwrap();
        let mut input = BufReader::new(&connection);
        let mut head = String::new();
        while !head.ends_with("\r\n\r\n") {
            assert_ne!(input.read_line(&mut head).unwrap(), 0, "no answer to {request:.200}");
        }
        let length = head.lines().find_map(|line| line.strip_prefix("Content-Length: "));
        let mut body = String::new();
        input.take(length.map_or(0, |n| n.parse().unwrap())).read_to_string(&mut body).unwrap();
        Answer { status: head[9..12].parse().unwrap(), head, body, connection }
    }

    /// Returns a request as the page would send it. `more` are lines of headers.
    fn request(&self, method: &str, place: &str, more: &str, body: &str) -> String {
        let Server { host, token, .. } = self;
        format!(
            "{method} /{token}/{place} HTTP/1.1\r\nHost: {host}\r\nOrigin: http://{host}\r\n{more}\
             Content-Length: {}\r\n\r\n{body}",
            body.len()
        )
    }

    /// The run lasts as long as the answer's connection.
    fn open_run(&self, id: &str) -> Answer {
        self.send(&self.request("GET", &format!("runs/{id}"), WEBSOCKET, ""))
    }

    fn post(&self, id: &str, body: &str) -> Answer {
        self.send(&self.request("POST", &format!("runs/{id}"), "", body))
    }

    fn ask(&self, id: &str, request: &Value) -> Value {
        let answer = self.post(id, &request.to_string());
        assert_eq!(answer.status, 200, "{request}: {}", answer.body);
        serde_json::from_str(&answer.body).unwrap()
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

fn sandbox() -> (TempDir, Server) {
    let dir = tempfile::tempdir().unwrap();
    let server = Server::start(dir.path(), &[]);
    (dir, server)
}

#[test]
fn only_its_own_page_gets_in() {
    let (dir, server) = sandbox();
    let Server { host, token, .. } = &server;
    assert!(host.starts_with("127.0.0.1:"), "{host}");
    assert_eq!(token.len(), 32);
    assert_ne!(*token, Server::start(dir.path(), &[]).token);

    let run = server.open_run("a");
    // The key and its answer are the example of RFC 6455.
    assert!(run.head.contains("Accept: s3pPLMBiTxaQ9kYGzzhZRbK+xOo="), "{}", run.head);
    let page = server.request("GET", "", "", "");
    let question = server.request("POST", "runs/a", "", r#"{"do": "finished"}"#);
    let socket = server.request("GET", "runs/b", WEBSOCKET, "");
    let (host_line, origin_line) =
        (format!("Host: {host}\r\n"), format!("Origin: http://{host}\r\n"));
    let other_port = "127.0.0.1:1";
    let other_name = host.replace("127.0.0.1", "example.test");
    let changes = [
        (format!("/{token}/"), "/".to_string()),
        (token.clone(), token[1..].into()),
        (token.clone(), "0".repeat(32)),
        (host.clone(), other_name),
        (host.clone(), format!("{host}.example.test")),
        (host.clone(), host.replace(':', ".example.test:")),
        (host_line.clone(), "Host: localhost:8080\r\n".into()),
        (host_line.clone(), String::new()),
        (host_line.clone(), format!("{host_line}Host: example.test\r\n")),
        (origin_line.clone(), "Origin: http://example.test\r\n".into()),
        (origin_line.clone(), format!("Origin: http://{other_port}\r\n")),
        (origin_line.clone(), "Origin: null\r\n".into()),
    ];
    for (request, status) in [(&page, 200), (&question, 200), (&socket, 101)] {
        for (old, new) in &changes {
            let answer = server.send(&request.replace(old, new));
            assert_eq!(answer.status, 403, "{old} -> {new}: {request}");
            assert!(!answer.body.contains(token));
        }
        // A browser names no origin when it loads a page.
        let without_origin = server.send(&request.replace(&origin_line, "")).status;
        assert_eq!(without_origin, if *request == page { 200 } else { 403 });
        assert_eq!(server.send(request).status, status);
    }
}

#[test]
fn the_page_works_behind_a_forwarded_port() {
    let (_dir, server) = sandbox();
    for host in ["localhost:8080", "127.0.0.1", "[::1]:8080"] {
        let page = server.request("GET", "", "", "").replace(&server.host, host);
        assert_eq!(server.send(&page).status, 200, "{host}");
    }
}

#[test]
fn a_ping_gets_its_pong_and_keeps_the_run() {
    let (_dir, server) = sandbox();
    let mut socket = server.open_run("a").connection;
    // The frames with "Hello" are the examples of RFC 6455, section 5.7.
    let masked_hello = [0x85, 0x37, 0xfa, 0x21, 0x3d, 0x7f, 0x9f, 0x4d, 0x51, 0x58];
    for kind in [0x8a, 0x89] {
        socket.write_all(&[&[kind], &masked_hello[..]].concat()).unwrap();
    }
    let mut pong = [0; 7];
    socket.read_exact(&mut pong).unwrap();
    assert_eq!(&pong, b"\x8a\x05Hello");
    assert_eq!(server.post("a", r#"{"do": "finished"}"#).status, 200);

    socket.write_all(&[0x88, 0x80, 1, 2, 3, 4]).unwrap();
    let mut rest = Vec::new();
    socket.read_to_end(&mut rest).unwrap();
    assert_eq!(rest, [0x88, 0]);
    assert_eq!(server.post("a", r#"{"do": "finished"}"#).status, 404);
}

#[test]
fn the_page_shows_the_edits_of_its_scenario_file() {
    let dir = tempfile::tempdir().unwrap();
    let write = |text: &str| fs::write(dir.path().join("mine.toml"), text).unwrap();
    write("title = 'Draft'\ncluster.form = 'settled'");
    let server = Server::start(dir.path(), &["mine.toml"]);
    let page = || server.send(&server.request("GET", "", "", ""));
    assert!(page().body.contains("Draft"));
    write("title = 'Draft'\ncluster.froms = 'settled'");
    assert!(page().status == 422 && page().body.contains("froms"), "{}", page().body);
    write("title = 'Second draft'\ncluster.form = 'settled'");
    assert!(page().body.contains("Second draft"));
}

#[test]
fn requests_past_a_limit_are_refused() {
    let (_dir, server) = sandbox();
    let mut runs = Vec::from_iter((0..32).map(|id| server.open_run(&id.to_string())));
    assert!(runs.iter().all(|run| run.status == 101));
    assert_eq!(server.open_run("more").status, 429);
    assert!(server.post("more", "{}").body.contains("Close another tab"));

    let too_large = server.post("0", &" ".repeat((16 << 20) + 1));
    assert_eq!(too_large.status, 413);
    assert!(too_large.body.contains("16 MiB"), "{}", too_large.body);
    let cookie = format!("Cookie: {}\r\n", "a".repeat(64 << 10));
    assert_eq!(server.send(&server.request("GET", "", &cookie, "")).status, 431);

    // The server closes its end once it has dropped the run, which makes room for another one.
    let mut closed = runs.pop().unwrap().connection;
    closed.shutdown(std::net::Shutdown::Write).unwrap();
    assert_eq!(closed.read(&mut [0]).unwrap(), 0);
    assert_eq!(server.post("31", "{}").status, 404);
    assert_eq!(server.open_run("more").status, 101);

    let mut silent = Vec::from_iter((0..128).map(|_| server.connect()));
    let mut last = server.connect();
    last.set_read_timeout(Some(hang::LIMIT)).unwrap();
    assert_eq!(last.read(&mut [0]).unwrap(), 0);
    // It was not closed for being idle, because an older one is still open.
    silent[0].set_nonblocking(true).unwrap();
    assert_eq!(silent[0].read(&mut [0]).unwrap_err().kind(), std::io::ErrorKind::WouldBlock);
}

#[test]
#[ignore = "not in the sample: .ci/run rest"]
fn a_bad_request_does_not_end_the_server() {
    let (_dir, server) = sandbox();
    let _run = server.open_run("a");
    assert_eq!(server.send("PING\r\n\r\n").status, 400);
    assert_eq!(server.open_run("a").status, 409);
    assert_eq!(server.post("a", "{").status, 400);
    assert_eq!(server.post("a", &"[".repeat(100_000)).status, 400);
    assert_eq!(server.send(&server.request("GET", "../Cargo.toml", "", "")).status, 404);
    let chunked = server.request("POST", "runs/a", "Transfer-Encoding: chunked\r\n", "");
    assert_eq!(server.send(&chunked).status, 411);
    let half = server.request("POST", "runs/a", "", "{}");
    server.connect().write_all(&half.as_bytes()[..half.len() - 1]).unwrap();

    assert!(server.ask("a", &json!({"do": "see"}))["error"].is_string());
    server.ask("a", &json!({"do": "open", "name": "sandbox"}));
    for request in
        [json!(1), json!({"do": "see", "node": 99}), json!({"do": "see", "t": 1u64 << 60})]
    {
        assert!(server.ask("a", &request)["error"].is_string(), "{request}");
    }
    // These may be answered or refused.
    server.post("a", &json!({"do": "see", "stoppedFor": u64::MAX}).to_string());
    server.post("a", &json!({"do": "see", "speed": [0, 0]}).to_string());
    assert_eq!(server.ask("a", &json!({"do": "open", "name": "1"}))["name"], "lessons/01-one-node");
}

#[test]
#[cfg_attr(windows, ignore = "needs Unix")]
fn requests_read_only_the_files_of_the_named_scenario() {
    let dir = tempfile::tempdir().unwrap();
    let scenario = |conf: &str| {
        format!(
            "title = \"t\"\nend = \"5s\"\n[replication]\nreplicas = 0\nconf-files = [\"{conf}\"]\n"
        )
    };
    fs::create_dir(dir.path().join("own")).unwrap();
    for (name, text) in [
        ("own/mine.toml", scenario("mine.conf").as_str()),
        ("own/mine.conf", "include more.conf\n"),
        ("own/more.conf", "port 7777\n"),
        ("own/other.conf", "private words\n"),
        ("failover", "private words\n"),
    ] {
        fs::write(dir.path().join(name), text).unwrap();
    }
    let server = Server::start(dir.path(), &["own/mine.toml"]);
    let _run = server.open_run("a");
    let open = |mut request: Value| {
        request["do"] = "open".into();
        server.ask("a", &request)
    };

    let other = dir.path().join("own/other.conf").display().to_string();
    let session = format!(
        "{}[[client]]\nname = \"c\"\nkind = \"outside\"\nsession = \"other.conf\"\n",
        scenario("mine.conf")
    );
    for request in [
        json!({"text": scenario("other.conf")}),
        json!({"text": scenario("missing.conf")}),
        json!({"text": scenario(&other)}),
        json!({"text": scenario(".")}),
        json!({"text": session}),
        // Another scenario means its own file of that name.
        json!({"text": format!("seed = 2\n{}", scenario("mine.conf"))}),
        json!({"name": "failover", "set": [format!("cluster.conf-files=[\"{other}\"]")]}),
    ] {
        let error = open(request.clone())["error"].to_string();
        assert!(error.contains("is not read for a browser"), "{request}: {error}");
    }
    assert!(open(json!({"name": other}))["error"].to_string().contains("No scenario is named"));
    assert_eq!(open(json!({"name": "failover"}))["name"], "cluster/failover");

    assert_eq!(open(json!({"text": scenario("mine.conf")}))["name"], "own/mine");
    while server.ask("a", &json!({"do": "work"}))["done"] != true {}
    assert!(server.ask("a", &json!({"do": "see"})).to_string().contains(":7777"));
    for line in [format!("redis-server {other}"), format!("redis-server --include {other}")] {
        let reply = server.ask("a", &json!({"do": "line", "line": line})).to_string();
        assert!(!reply.contains("private"), "{reply}");
    }
    server.ask("a", &json!({"do": "line", "line": "save copy.toml"}));
    assert!(server.ask("a", &json!({"do": "save"}))["text"].to_string().contains("7777"));
    assert!(!dir.path().join("copy.toml").exists() && !dir.path().join("own/copy.toml").exists());
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
#[ignore = "not in the sample: .ci/run rest"]
fn the_browser_gets_the_address_that_is_printed() {
    for (variable, arguments) in [
        ("./my browser", ""),
        ("'./my browser' --new-tab", "--new-tab "),
        ("no-such-browser:'./my browser' --url=%s", "--url="),
    ] {
        let dir = tempfile::tempdir().unwrap();
        let browser = dir.path().join("my browser");
        fs::write(&browser, "#!/bin/sh\necho \"$@\" >new && mv new address\n").unwrap();
        assert!(Command::new("chmod").arg("+x").arg(&browser).status().unwrap().success());
        let mut command = program(["play", "6", "--browser", "--seed", "7", "--lang", "zh"]);
        command.current_dir(&dir).env("BROWSER", variable).env("COLUMNS", "40");
        let mut child = command.stdout(Stdio::piped()).spawn().unwrap();
        let opened = hang::poll(|| fs::read_to_string(dir.path().join("address")).ok());
        child.kill().unwrap();
        let printed = String::from_utf8(child.wait_with_output().unwrap().stdout).unwrap();
        let opened = opened.expect(variable);
        let address = opened.strip_prefix(arguments).expect(variable);
        assert!(address.ends_with("/#seed=7&lang=zh\n") && printed.ends_with(address), "{printed}");
    }
}

#[test]
fn a_seed_that_the_page_would_round_is_refused() {
    let refused = output(&mut program(["play", "--browser", "--seed", "9007199254740992"]));
    assert_eq!(refused.code, Some(2));
    refused.has(&["up to 9007199254740991"]);
}
