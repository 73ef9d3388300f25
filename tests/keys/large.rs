//! Endless and very large input costs limited memory, and is rejected early if it is wrong.

use std::io::{Read, Write};
use std::process::{Output, Stdio};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use super::{errors, piped, run, slot, text};

/// Feeds `unit` repeatedly, up to `most` bytes. Also returns how many bytes were accepted.
fn with_endless_input(args: &[&str], unit: &[u8], most: usize) -> (Output, usize) {
    let block: Vec<u8> =
        unit.iter().copied().cycle().take(unit.len() * (65_536 / unit.len())).collect();
    let mut child = piped(args);
    let mut stdin = child.stdin.take().unwrap();
    let feeder = std::thread::spawn(move || {
        let mut accepted = 0;
        while accepted + block.len() <= most && stdin.write_all(&block).is_ok() {
            accepted += block.len();
        }
        accepted
    });
    let out = child.wait_with_output().unwrap();
    (out, feeder.join().unwrap())
}

/// A file without line ends is rejected at the maximum line length, not when memory runs out.
#[test]
#[ignore = "not in the sample: .ci/run rest"]
fn rejects_endless_lines_early() {
    for (args, unit, reason) in [
        (&["--keys", "-", "--csv"][..], &b"key"[..], "line 1: a row of more than 16 MiB"),
        (&["--keys", "-", "--csv"], b"\"key\n", "line 1: a quote is never closed"),
        (&["--keys", "-", "--csv"], b"k,1,2,", "line 1: more than 16384 cells"),
        (&["--groups", "-"], b"{a}1 b ", "line 1 is longer than 4 MiB"),
    ] {
        let (out, taken) = with_endless_input(args, unit, 100 << 20);
        assert_eq!(out.status.code(), Some(2), "{args:?} {}", errors(&out));
        assert!(errors(&out).contains(reason), "{args:?} {}", errors(&out));
        assert!(taken < 18 << 20, "{args:?}: {taken} bytes");
    }
}

/// Groups are reported as they are read, so memory use does not grow with their number.
#[test]
#[ignore = "slow: .ci/run slow"]
fn streams_groups() {
    const BLOCKS: usize = 8;
    for format in ["text", "json"] {
        let mut child = slot()
            .args(["--groups", "-", "-v", "--format", format])
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .unwrap();
        let mut stdin = child.stdin.take().unwrap();
        let mut stdout = child.stdout.take().unwrap();
        let fed = Arc::new(AtomicUsize::new(0));
        let feeder = std::thread::spawn({
            let fed = fed.clone();
            let block = b"foo bar\n".repeat(8192);
            move || {
                for _ in 0..BLOCKS {
                    stdin.write_all(&block).unwrap();
                    fed.fetch_add(1, Ordering::SeqCst);
                }
            }
        });
        let mut all = vec![0; 4096];
        stdout.read_exact(&mut all).unwrap();
        // The pipe holds one block, and the program's buffers less.
        let before = fed.load(Ordering::SeqCst);
        assert!(
            before < BLOCKS / 2,
            "{format}: the first answer came after {before} of {BLOCKS} blocks"
        );
        stdout.read_to_end(&mut all).unwrap();
        feeder.join().unwrap();
        assert_eq!(child.wait().unwrap().code(), Some(1));
        let all = String::from_utf8(all).unwrap();
        if format == "text" {
            assert!(all.ends_with("\n65,536 of 65,536 groups cross slots.\n"), "{all:.100}");
        } else {
            let all: serde_json::Value = serde_json::from_str(&all).unwrap();
            assert_eq!(all["crossing"].as_array().unwrap().len(), 65_536);
            assert_eq!(all["groups"], 65_536);
        }
    }
}

#[test]
fn rejects_an_unwritable_picture_before_reading_keys() {
    let dir = tempfile::tempdir().unwrap();
    let nowhere = dir.path().join("no/such/folder.svg");
    let (out, taken) = with_endless_input(
        &["--keys", "-", "--svg", nowhere.to_str().unwrap()],
        b"foo\n",
        64 << 20,
    );
    assert_eq!(out.status.code(), Some(2), "{}", errors(&out));
    assert!(errors(&out).contains("folder.svg"), "{}", errors(&out));
    assert!(taken < 1 << 20, "{taken} bytes");
}

/// The longest possible key, and one byte more. It consists of zeros, which is fast enough without
/// optimisation, and needs `--raw`.
#[test]
#[ignore = "slow: .ci/run slow"]
fn accepts_keys_of_up_to_512_megabytes() {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("keys");
    // Only the hash tag is hashed, which is quick.
    std::fs::write(&path, "{tag}").unwrap();
    let file = std::fs::OpenOptions::new().write(true).open(&path).unwrap();
    file.set_len(512 << 20).unwrap();
    let name = path.to_str().unwrap();
    let out = run(&["--keys", name, "--raw"]);
    assert_eq!(out.status.code(), Some(0), "{}", errors(&out));
    assert!(text(&out).contains("\n1 key, 536,870,912 bytes\n"), "{}", text(&out));
    file.set_len((512 << 20) + 1).unwrap();
    let out = run(&["--keys", name, "--raw"]);
    assert_eq!(out.status.code(), Some(2));
    assert!(errors(&out).contains("the limit of Redis"));
}
