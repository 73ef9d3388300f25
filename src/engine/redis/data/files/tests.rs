//! Writes RDB files and append-only files and reads them back, including truncated and corrupt
//! ones.

use std::sync::Arc;

use proptest::prelude::*;

use super::aof::{AofReader, AofWriter};
use super::manifest::Manifest;
use super::rdb::{Item, RdbFile, RdbReader};
use super::replay::{Replay, load};
use crate::base::Bytes;
use crate::redis::data::keyspace::{Object, rdb::tests::any_object};
use crate::redis::{AofImage, Databases, Rdb, StoredData, request::request};
use testkit::fuzz;

/// Lists every key with its database, value and expiry.
fn entries(databases: &Databases) -> Vec<(u32, Bytes, Object, Option<u64>)> {
    let mut all = Vec::new();
    for (number, keys) in databases.non_empty() {
        all.extend(
            keys.iter()
                .map(|(key, object)| (number, key.clone(), object.clone(), keys.expire_at(key))),
        );
    }
    all
}

fn any_databases() -> impl Strategy<Value = Databases> {
    let key =
        (0..3u32, "[a-z]{1,3}|[0-9]{1,5}", any_object(), prop::option::of(1..2_000_000_000_000u64));
    prop::collection::vec(key, 0..20).prop_map(|all| {
        let mut databases = Databases::default();
        for (number, key, object, expire_at) in all {
            databases.select(number);
            databases.set(key.as_bytes(), object);
            if let Some(at) = expire_at {
                databases.set_expire(key.as_bytes(), at);
            }
        }
        databases.select(0);
        databases
    })
}

fn sample_rdb(databases: Databases) -> RdbFile {
    RdbFile {
        rdb: Rdb { repl: Some(([7; 20], 1234, 2)), ..Rdb::portable(Arc::new(databases)) },
        libraries: vec![Bytes::from(
            "#!lua name=x\nredis.register_function('f', function() return 1 end)",
        )],
        created_at: 1_700_000_000,
        used_memory: 1_000_000,
        is_base: true,
    }
}

/// Builds an AOF that writes to two databases and includes a transaction.
fn sample_aof() -> Vec<u8> {
    let mut writer = AofWriter::default();
    let mut out = Vec::new();
    let lines = [
        (0, "SET a 1 PXAT 1000", 5),
        (0, "PERSIST a", 5),
        (0, "RPUSH l x y z", 6),
        (9, "SADD s 1 2", 6),
        (0, "MULTI", 7),
        (0, "INCR a", 7),
        (0, "HSET h f v", 7),
        (0, "EXEC", 7),
        (0, "DEL l", 8),
    ];
    for (db, line, now) in lines {
        writer.push(&mut out, db, &request(&line.split(' ').collect::<Vec<_>>()), Some(now));
    }
    out
}

fn keys(databases: &Databases) -> String {
    let shown =
        |(db, key, ..): &(u32, Bytes, Object, Option<u64>)| format!("{db}:{}", key.escape_ascii());
    let mut all: Vec<String> = entries(databases).iter().map(shown).collect();
    all.sort();
    all.join(" ")
}

#[test]
fn loads_a_folder_of_append_only_files() {
    let base = sample_rdb(Databases::default()).write();
    let text = "file appendonly.aof.2.base.rdb seq 2 type b\nfile appendonly.aof.1.incr.aof seq 1 \
                type h\nfile appendonly.aof.2.incr.aof seq 2 type i\nfile \"append \
                only.aof.3.incr.aof\" seq 3 type i\n";
    let manifest = Manifest::read(text.as_bytes()).unwrap();
    assert_eq!(manifest.text(), text);
    let log = sample_aof();
    assert!(log.starts_with(b"#TS:5\r\n*2\r\n$6\r\nSELECT\r\n$1\r\n0\r\n*5\r\n$3\r\nSET\r\n"));
    let open = |last: &[u8], name: &str| match name {
        "appendonly.aof.2.base.rdb" => Some(base.clone()),
        "appendonly.aof.2.incr.aof" => Some(log.clone()),
        "append only.aof.3.incr.aof" => Some(last.to_vec()),
        _ => None,
    };
    // The last file writes to database 0 without a SELECT.
    let last = b"*3\r\n$3\r\nSET\r\n$1\r\nb\r\n$1\r\n2\r\n*2\r\n$3\r\nDEL\r\n$1\r\na\r\n";
    let data = |image: AofImage| match image.written {
        StoredData::Data(data) => keys(&data),
        StoredData::AsOf(_) => unreachable!("nobody writes it"),
    };
    let (image, cut) = load(&manifest, true, &mut |name| open(last, name)).unwrap();
    assert_eq!((image.sequence, image.incremental, cut), (2, 3, None));
    assert_eq!(
        (image.base_bytes, image.bytes),
        (base.len() as u64, (base.len() + log.len() + last.len()) as u64)
    );
    assert_eq!(data(image), "0:b 0:h 9:s");

    // Truncated in the middle of a command.
    let (image, cut) = load(&manifest, true, &mut |name| open(&last[..30], name)).unwrap();
    assert_eq!(data(image), "0:a 0:b 0:h 9:s");
    assert_eq!(cut, Some(("append only.aof.3.incr.aof".into(), 27)));
    let error = load(&manifest, false, &mut |name| open(&last[..30], name)).unwrap_err();
    let says = "append only.aof.3.incr.aof, byte 27: the file ends in the middle of this command";
    assert_eq!(error.to_string(), says);
    let mut open_others =
        |name: &str| if name.contains("2.incr") { None } else { open(last, name) };
    let error = load(&manifest, true, &mut open_others).unwrap_err();
    assert_eq!(
        error.to_string(),
        "appendonly.aof.2.incr.aof, byte 0: the manifest lists this file, but it is missing"
    );
}

/// Loading a truncated file keeps only complete commands and complete transactions.
#[test]
fn loads_a_truncated_aof() {
    let log = sample_aof();
    let mut ends = Vec::new();
    let mut reader = AofReader::new(&log, 0);
    while let Some(command) = reader.next_command().unwrap() {
        ends.push((command[0].clone(), reader.offset));
    }
    let begin = |name: &[u8]| ends[ends.iter().position(|(n, _)| n == name).unwrap() - 1].1;
    let end = |name: &[u8]| ends.iter().find(|(n, _)| n == name).unwrap().1;
    for len in 0..log.len() {
        let mut replay = Replay::default();
        let valid = replay.replay_file(&log[..len], true).unwrap();
        let open = (end(b"MULTI")..end(b"EXEC")).contains(&len);
        let last = ends.iter().map(|(_, end)| *end).filter(|&end| end <= len).max().unwrap_or(0);
        // The valid prefix may extend past the last command, because a timestamp annotation can
        // follow it.
        assert!(
            if open { valid == begin(b"MULTI") } else { valid >= last && valid <= len },
            "{len}: {valid}"
        );
        let after = keys(&replay.finish());
        assert_eq!(after.contains("0:h"), len >= end(b"EXEC"), "{len}: {after}");
        assert_eq!(
            Replay::default().replay_file(&log[..len], false).is_ok(),
            valid == len,
            "{len}"
        );
    }
}

#[test]
fn reports_the_position_of_errors() {
    let log =
        |text: &str| Replay::default().replay_file(text.as_bytes(), true).unwrap_err().to_string();
    assert_eq!(
        log("SET a 1\r\n"),
        "byte 0: expected a command, which begins with '*' and the number of its words"
    );
    assert_eq!(
        log("*1\r\n:1\r\n"),
        "byte 4: expected a word, which begins with '$' and its length"
    );
    assert_eq!(
        log("*1\r\n$4\r\nNOPE\r\n"),
        "byte 0: command 'NOPE' is not supported by the simulator"
    );
    assert_eq!(
        log("*1\r\n$3\r\nSET\r\n"),
        "byte 0: command 'SET' has the wrong number of arguments"
    );

    let list = |text: &str| Manifest::read(text.as_bytes()).unwrap_err().to_string();
    assert_eq!(list(""), "line 1: the manifest is empty");
    assert!(
        list("file a seq 1 type b\nfile a seq 0 type i\n")
            .starts_with("line 2: expected a line like")
    );
    assert!(
        list("file a seq 2 type i\nfile b seq 2 type i\n").contains("in ascending order of seq")
    );

    let dump = |file: &[u8]| RdbFile::read(file).unwrap_err().to_string();
    assert!(
        dump(b"REDIS0012\xff")
            .starts_with("byte 5: the RDB version is 12, but only 7 to 11 are supported")
    );
    assert!(dump(b"PK\x03\x04 and more").starts_with("byte 0: not an RDB file"));
    assert!(dump(b"VALKEY080\xff").starts_with("byte 5: the RDB version is 80, but only"));
    let stream = b"REDIS0010\x0f\x01s\0\0\0\0\0\xff\0\0\0\0\0\0\0\0";
    let says = "byte 12: key 's' in database 0 is a stream, but the simulator supports strings, \
                lists, sets, hashes and sorted sets";
    assert_eq!(dump(stream), says);
    assert!(
        dump(&stream[..14])
            .contains("the file ends in the middle of the value of key 's' in database 0")
    );
    let twice = b"REDIS0010\0\x01a\x01b\0\x01a\x01c\xff\0\0\0\0\0\0\0\0";
    assert!(dump(twice).contains("key 'a' in database 0 is a duplicate"));
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(fuzz::cases(100)))]

    #[test]
    fn reads_what_it_writes(databases in any_databases()) {
        let rdb = sample_rdb(databases);
        let file = rdb.write();
        let read = RdbFile::read(&file).unwrap();
        prop_assert_eq!(entries(&read.rdb.data), entries(&rdb.rdb.data));
        prop_assert_eq!(read.write(), file);
    }

    #[test]
    fn reads_an_rdb_file_in_parts(databases in any_databases(), part in 1..5000usize) {
        let rdb = sample_rdb(databases);
        let file = rdb.write();
        let mut from = 0;
        let mut to = 0;
        let mut reader = None;
        let mut found = 0;
        loop {
            let mut rest = &file[from..to];
            match RdbReader::step(&mut reader, &mut rest) {
                Ok(Some(Item::End)) => break,
                Ok(item) => {
                    found += usize::from(matches!(item, Some(Item::Key(_))));
                    from = to - rest.len();
                }
                Err(error) => {
                    prop_assert!(error.truncated && to < file.len(), "{}", error);
                    to = (to + part).min(file.len());
                }
            }
        }
        prop_assert_eq!(found, entries(&rdb.rdb.data).len());
    }

    #[test]
    fn reads_or_rejects_mutated_rdb_files(databases in any_databases(), changes in fuzz::changes()) {
        let mut file = sample_rdb(databases).write();
        // Disable the checksum, which would detect every mutation.
        let end = file.len() - 8;
        file[end..].fill(0);
        match RdbFile::read(&fuzz::mutate(&file, &changes)) {
            Ok(rdb) => {
                let again = RdbFile::read(&rdb.write()).unwrap();
                prop_assert_eq!(entries(&again.rdb.data), entries(&rdb.rdb.data));
            }
            Err(error) => prop_assert!(error.to_string().len() < 500),
        }
    }

    #[test]
    fn reads_or_rejects_mutated_aof_files(changes in fuzz::changes(), truncated in any::<bool>()) {
        let file = fuzz::mutate(&sample_aof(), &changes);
        match Replay::default().replay_file(&file, truncated) {
            Ok(valid) => prop_assert!(valid == file.len() || truncated && valid < file.len()),
            Err(error) => prop_assert!(error.to_string().len() < 500),
        }
    }

    #[test]
    fn reads_or_rejects_mutated_manifests(changes in fuzz::changes()) {
        let text = b"file a.1.base.rdb seq 1 type b\nfile a.1.incr.aof seq 1 type i\nfile a.2.incr.aof seq 2 type i\n";
        let read = Manifest::read(&fuzz::mutate(text, &changes));
        // A manifest containing only comments serialises to an empty file, which the parser
        // rejects.
        if let Some(manifest) = read.ok().filter(|manifest| *manifest != Manifest::default()) {
            prop_assert_eq!(Manifest::read(manifest.text().as_bytes()), Ok(manifest));
        }
    }
}
