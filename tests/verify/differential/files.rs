//! Reads the files of real servers, writes them, and has the servers load the result. DEBUG DIGEST
//! shows whether any data is missing.

use engine::redis::data::files::aof::AofWriter;
use engine::redis::data::files::manifest::Manifest;
use engine::redis::data::files::rdb::RdbFile;
use engine::redis::data::files::replay::{Truncation, load};
use engine::redis::data::keyspace::rdb::dump as payload;
use engine::redis::registry::Registry;
use engine::redis::request::request;
use engine::redis::{AofImage, NodesImage, Rdb, StoredData};

use super::real::{self, Servers};
use crate::support::hang::eventually;
use crate::support::require_redis;

const SETTINGS: [(&str, &str); 4] = [
    ("save", ""),
    ("enable-debug-command", "yes"),
    ("aof-timestamp-enabled", "yes"),
    ("appendfsync", "always"),
];
const MANIFEST: &str = "appendonlydir/appendonly.aof.manifest";

/// Writes small values of every type to two databases.
const WRITES: [&str; 15] = [
    "SELECT 5",
    "SET {a}1 -129 PXAT 4102444800000",
    "ZADD z 1 x",
    "SELECT 0",
    "SET text hello",
    "SET 12 2147483648",
    "APPEND text !",
    "RPUSH list a 0 127 -1 4095 -4097 70000 5000000 -9999999999 text",
    "SADD integers 1 -2 70000",
    "SADD members a 1 c",
    "HSET hash field value n 1",
    "ZADD scores 1 a -2.5 b inf c 1e300 d",
    "EXPIREAT hash 4102444801",
    "RPUSH gone x",
    "LPOP gone",
];

fn send(server: &mut Servers, line: &str) {
    let reply = server.ask(0, &line.split(' ').collect::<Vec<_>>());
    assert!(!reply.is_error(), "{line}: {reply}");
}

/// Writes values that are too large for a compact encoding.
fn write_large(server: &mut Servers) {
    let mut add = |command: &str, key: &str, words: &mut dyn Iterator<Item = String>| {
        let words: Vec<String> = [command.into(), key.into()].into_iter().chain(words).collect();
        let reply = server.ask(0, &words.iter().map(String::as_str).collect::<Vec<_>>());
        assert!(!reply.is_error(), "{command} {key}: {reply}");
    };
    let long = "0123456789 and again ".repeat(1000);
    add("SET", "long", &mut std::iter::once(long.clone()));
    add(
        "RPUSH",
        "long list",
        &mut (0..3000).map(|i| format!("{i}{}", if i % 700 == 0 { &long } else { "" })),
    );
    add("SADD", "many integers", &mut (0..600).map(|i| i.to_string()));
    add("SADD", "many members", &mut (0..600).map(|i| format!("member {i}")));
    add("HSET", "many fields", &mut (0..1200).map(|i| format!("f{i}")));
    add("HSET", "long field", &mut ["f".to_string(), "v".repeat(65)].into_iter());
    add("ZADD", "many scores", &mut (0..300).flat_map(|i| [format!("{i}.5"), format!("m{i}")]));
}

/// Returns a digest of all keys, and the expiry of one.
fn state(server: &mut Servers) -> String {
    let commands = [&["DEBUG", "DIGEST"][..], &["PEXPIRETIME", "hash"], &["DBSIZE"]];
    commands.map(|words| server.ask(0, words).to_string()).join(" ")
}

fn load_folder(server: &Servers) -> (AofImage, Option<Truncation>) {
    let home = server.home(0);
    let text = std::fs::read(home.join(MANIFEST)).expect("a manifest");
    let manifest = Manifest::read(&text).expect("a valid file");
    assert_eq!(manifest.text().as_bytes(), text);
    let mut open = |name: &str| std::fs::read(home.join("appendonlydir").join(name)).ok();
    load(&manifest, true, &mut open).expect("valid files")
}

/// Restarts the server with this RDB file, and returns its state.
fn start_with(server: &mut Servers, dump: &RdbFile) -> String {
    server.kill(0);
    std::fs::write(server.home(0).join("dump.rdb"), dump.write()).expect("a writable folder");
    server.restart(0, false);
    state(server)
}

#[test]
#[ignore = "needs Redis: .ci/run servers"]
fn reads_and_writes_the_files_of_a_real_server() {
    require_redis();
    let mut server = Servers::with_conf_files(&real::free_ports(1), &SETTINGS);
    for line in WRITES {
        send(&mut server, line);
    }
    write_large(&mut server);

    check_dump(&mut server);
    let dump = read_append_only_files(&mut server);
    write_append_only_files(&mut server, dump);
}

fn check_dump(server: &mut Servers) {
    send(server, "SAVE");
    let before = state(server);
    let file = std::fs::read(server.home(0).join("dump.rdb")).expect("a dump file");
    let dump = RdbFile::read(&file).expect("a valid file");
    // These values have a defined order, so the payloads must be equal.
    for key in
        ["text", "12", "list", "integers", "hash", "scores", "long", "long list", "many scores"]
    {
        let real = server.ask(0, &["DUMP", key]);
        let ours = dump.rdb.data.get(key.as_bytes()).map(payload);
        assert_eq!(ours.as_deref(), real.as_bytes(), "{key}");
    }
    assert_eq!(start_with(server, &dump), before);
}

/// Reads files with a base, commands and a transaction. Returns their data as a dump.
fn read_append_only_files(server: &mut Servers) -> RdbFile {
    send(server, "CONFIG SET appendonly yes");
    while !server.ask(0, &["INFO", "persistence"]).to_string().contains("aof_rewrite_in_progress:0")
    {
        std::thread::sleep(std::time::Duration::from_millis(20));
    }
    for line in [
        "SET later 1 EX 1000000",
        "PERSIST later",
        "MULTI",
        "INCR later",
        "DEL members",
        "EXEC",
        "SPOP integers",
    ] {
        send(server, line);
    }
    let before = state(server);
    server.kill(0);
    let (image, cut) = load_folder(server);
    assert_eq!(cut, None);
    let StoredData::Data(data) = image.written else { panic!("the image should have data") };
    let dump = RdbFile::new(Rdb::portable(data), 1_700_000_000, 0);
    assert_eq!(start_with(server, &dump), before);
    dump
}

/// Has the server load `dump` as the base, then a command for each database, and a truncated one.
fn write_append_only_files(server: &mut Servers, dump: RdbFile) {
    let mut after = Vec::new();
    let mut feed = AofWriter::default();
    for (db, line) in [(5, "SET other 1"), (0, "RPUSH list end")] {
        feed.push(
            &mut after,
            db,
            &request(&line.split(' ').collect::<Vec<_>>()),
            Some(1_700_000_000),
        );
        send(server, &format!("SELECT {db}"));
        send(server, line);
    }
    let before = state(server);
    server.kill(0);
    let home = server.home(0);
    let folder = home.join("appendonlydir");
    std::fs::remove_dir_all(&folder).expect("the server's folder");
    std::fs::create_dir(&folder).expect("an empty folder");
    let list = "file appendonly.aof.7.base.rdb seq 7 type b\nfile appendonly.aof.9.incr.aof seq 9 \
                type i\n";
    let manifest = Manifest::read(list.as_bytes()).expect("a list");
    let base = RdbFile { is_base: true, ..dump }.write();
    let cut = b"*2\r\n$3\r\nDEL\r\n$4\r\nte";
    for (name, bytes) in [
        ("appendonly.aof.manifest", manifest.text().as_bytes()),
        ("appendonly.aof.7.base.rdb", &base),
        ("appendonly.aof.9.incr.aof", &[&after[..], cut].concat()),
    ] {
        std::fs::write(folder.join(name), bytes).expect("a writable folder");
    }
    let (_, truncation) = load_folder(server);
    assert_eq!(truncation, Some(("appendonly.aof.9.incr.aof".into(), after.len() as u64)));
    let conf = std::fs::read_to_string(home.join("redis.conf")).expect("the server's file");
    std::fs::write(home.join("redis.conf"), conf + "appendonly yes\n").expect("a writable file");
    server.restart(0, false);
    assert_eq!(state(server), before);
}

#[test]
#[ignore = "needs Redis: .ci/run servers"]
fn reads_and_writes_nodes_conf_of_real_nodes() {
    require_redis();
    let ports = real::free_ports(2);
    let mut nodes = Servers::with_conf_files(
        &ports,
        &[("cluster-enabled", "yes"), ("cluster-announce-hostname", "a.example")],
    );
    let send = |nodes: &mut Servers, n: usize, line: &str| {
        nodes.ask(n, &line.split(' ').collect::<Vec<_>>()).as_str().unwrap_or_default().to_string()
    };
    assert_eq!(send(&mut nodes, 0, "CLUSTER ADDSLOTSRANGE 0 5000 5002 16383"), "OK");
    assert_eq!(send(&mut nodes, 0, &format!("CLUSTER MEET 127.0.0.1 {}", ports[1])), "OK");
    let until = |nodes: &mut Servers, line: &str, part: &str| {
        let is_seen = eventually(|| (0..2).all(|n| send(nodes, n, line).contains(part)));
        assert!(is_seen, "{line} never contains {part}");
    };
    until(&mut nodes, "CLUSTER INFO", "cluster_known_nodes:2");
    until(&mut nodes, "CLUSTER NODES", " 5002-16383");
    let first = send(&mut nodes, 0, "CLUSTER MYID");
    let other = send(&mut nodes, 1, "CLUSTER MYID");
    assert_eq!(send(&mut nodes, 0, &format!("CLUSTER SETSLOT 7 MIGRATING {other}")), "OK");
    assert_eq!(send(&mut nodes, 1, &format!("CLUSTER SETSLOT 7 IMPORTING {first}")), "OK");
    for (n, open) in [(0, format!("[7->-{other}]")), (1, format!("[7-<-{first}]"))] {
        nodes.kill(n);
        let path = nodes.home(n).join("nodes.conf");
        let file = std::fs::read_to_string(&path).expect("a nodes.conf");
        let mut names = Registry::default();
        let image = NodesImage::read(file.as_bytes(), &mut names).expect("a valid file");
        assert_eq!(image.text(&names), file);
        std::fs::write(&path, image.text(&names)).expect("a writable folder");
        nodes.restart(n, false);
        let nodes_text = send(&mut nodes, n, "CLUSTER NODES");
        assert!(nodes_text.contains(&open) && nodes_text.contains(" 5002-16383"), "{nodes_text}");
    }
}
