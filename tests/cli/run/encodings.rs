//! Files saved by editors and spreadsheets give the same results as plain ones.

#![allow(clippy::disallowed_types, clippy::disallowed_methods)] // processes run on real time

use std::fs;

use encoding_rs::GB18030;

use crate::support::program::{output, program};

fn utf_16(text: &str, bytes: fn(u16) -> [u8; 2]) -> Vec<u8> {
    std::iter::once(0xfeff).chain(text.encode_utf16()).flat_map(bytes).collect()
}

/// A way to save a text.
struct Encoding {
    /// The name that a note must mention. Variants of UTF-8 get no note.
    noted_as: Option<&'static str>,
    encode: fn(&str) -> Vec<u8>,
}

const ENCODINGS: [Encoding; 5] = [
    Encoding { noted_as: None, encode: |text| format!("\u{feff}{text}").into() },
    Encoding { noted_as: None, encode: |text| text.replace('\n', "\r\n").into() },
    Encoding { noted_as: Some("UTF-16LE"), encode: |text| utf_16(text, u16::to_le_bytes) },
    Encoding { noted_as: Some("UTF-16BE"), encode: |text| utf_16(text, u16::to_be_bytes) },
    Encoding { noted_as: Some("GBK"), encode: |text| GB18030.encode(text).0.into_owned() },
];

const SCENARIO: &str = r#"title = "主节点 n1 宕机"
[replication]
conf-files = ["主.conf", "replica.conf"]
[sentinel]
conf-files = ["sentinel.conf"]
[[step]]
at = "1s"
do.kill = "n1"
[[step]]
at = "20s"
expect.happened = { what = "+switch-master" }
"#;

const MASTER: &str = r#"# 主节点的配置
port 7000
logfile "日志.log"
"#;

const REPLICA: &str = "# 从节点的配置文件
port 7001
replicaof 127.0.0.1 7000
";

const SENTINEL: &str = "# 哨兵节点的配置文件
port 26379
sentinel monitor m 127.0.0.1 7000 1
sentinel down-after-milliseconds m 1000
";

/// A scenario and its configuration files, all with Chinese text.
#[test]
fn reads_scenarios_and_configurations_in_every_encoding() {
    let dir = tempfile::tempdir().expect("a folder");
    let files = [
        ("s.toml", SCENARIO),
        ("主.conf", MASTER),
        ("replica.conf", REPLICA),
        ("sentinel.conf", SENTINEL),
    ];
    let report_with = |encode: fn(&str) -> Vec<u8>| {
        for (name, text) in files {
            fs::write(dir.path().join(name), encode(text)).expect("written");
        }
        let run = output(program(["run", "-v", "s.toml"]).current_dir(&dir));
        assert_eq!(run.code, Some(0), "{}", run.text());
        run.out
    };
    let plain = report_with(|text| text.into());
    for encoding in ENCODINGS {
        let report = report_with(encoding.encode);
        let Some(noted_as) = encoding.noted_as else {
            assert_eq!(report, plain);
            continue;
        };
        let (notes, rest): (Vec<&str>, Vec<&str>) =
            report.lines().partition(|line| line.contains("read as"));
        assert_eq!(rest, Vec::from_iter(plain.lines()), "{noted_as}");
        assert_eq!(notes.len(), files.len(), "{notes:?}");
        for (name, _) in files {
            let is_noted = notes.iter().any(|note| note.contains(name) && note.contains(noted_as));
            assert!(is_noted, "{name}: {notes:?}");
        }
    }
}

#[test]
fn utf_16_without_its_mark_is_an_error_for_every_kind_of_input() {
    let dir = tempfile::tempdir().expect("a folder");
    let unmarked = &utf_16(MASTER, u16::to_le_bytes)[2..];
    fs::write(dir.path().join("saved.txt"), unmarked).expect("written");
    fs::write(dir.path().join("nodes.txt"), NODES).expect("written");
    let scenario = "title = 'a'\n[replication]\nconf-files = ['saved.txt']\n";
    fs::write(dir.path().join("s.toml"), scenario).expect("written");
    for words in [
        "run saved.txt",
        "run s.toml",
        "what-if saved.txt",
        "what-if nodes.txt --hosts saved.txt",
        "new --from saved.txt",
        "ingest saved.txt",
        "slot --keys saved.txt",
        "slot --keys saved.txt --csv",
        "slot --groups saved.txt",
    ] {
        let run = output(program(words.split(' ')).current_dir(&dir));
        assert_eq!(run.code, Some(2), "{words}: {}", run.text());
        assert!(run.err.contains("UTF-16"), "{words}: {}", run.err);
    }
}

/// Three masters, each with its replica on the next host.
const NODES: &str = "\
0000000000000000000000000000000000000000 10.0.0.1:7000@17000 master - 0 0 1 connected 0-5461
0000000000000000000000000000000000000001 10.0.0.2:7000@17000 master - 0 0 2 connected 5462-10923
0000000000000000000000000000000000000002 10.0.0.3:7000@17000 master - 0 0 3 connected 10924-16383
0000000000000000000000000000000000000003 10.0.0.2:7001@17001 slave \
    0000000000000000000000000000000000000000 0 0 1 connected
0000000000000000000000000000000000000004 10.0.0.3:7001@17001 slave \
    0000000000000000000000000000000000000001 0 0 2 connected
0000000000000000000000000000000000000005 10.0.0.1:7001@17001 slave \
    0000000000000000000000000000000000000002 0 0 3 connected
";

#[test]
#[ignore = "not in the sample: .ci/run rest"]
fn reads_host_maps_from_spreadsheets() {
    let dir = tempfile::tempdir().expect("a folder");
    let path = |name: &str| dir.path().join(name);
    fs::write(path("nodes.txt"), NODES).expect("written");
    let what_if = |map: &[u8]| {
        fs::write(path("map"), map).expect("written");
        let words = "what-if nodes.txt --single -v --trials 1 --node-timeout 1000 --hosts map";
        let report = output(program(words.split(' ')).current_dir(&dir));
        assert_eq!(report.code, Some(0), "{}: {}", map.escape_ascii(), report.err);
        report.out
    };
    let typed = what_if(
        "10.0.0.1 主机1 r1 z1\n10.0.0.2 主机2 r1 z2 # a comment\n10.0.0.3 主机3 r2 z2\n".as_bytes(),
    );
    assert!(typed.contains("rack r1") && typed.contains("host 主机1"), "{typed}");
    let table = "机房;;;\n\
                 ;;;\n\
                 地址;主机;机架;可用区\n\
                 10.0.0.1;主机1;r1;z1\n\
                 10.0.0.2;主机2;r1;z2\n\
                 10.0.0.3;主机3;r2;z2\n\
                 ;;;\n";
    assert_eq!(what_if(table.as_bytes()), typed);
    for Encoding { encode, .. } in ENCODINGS {
        let bytes = encode(&table.replace(';', "\t"));
        assert_eq!(what_if(&bytes), typed);
    }
    // PowerShell saves the output of redis-cli as UTF-16.
    for Encoding { encode, .. } in ENCODINGS {
        let bytes = encode(NODES);
        fs::write(path("nodes.txt"), bytes).expect("written");
        assert_eq!(what_if(table.as_bytes()), typed);
    }
    // Names with spaces, and empty cells.
    let spaced = what_if(
        b"Node,Host,Rack,Zone\n10.0.0.1,web 1,,z 1\n10.0.0.2,web 2,,z 2\n10.0.0.3,web 3,,z 2\n",
    );
    assert!(
        spaced.contains("host web 1") && spaced.contains("zone z 2") && !spaced.contains("rack"),
        "{spaced}"
    );
}
