//! Binary, huge and missing files are rejected quickly.

use std::fs::{self, File};

use tempfile::TempDir;

use super::run_in;
use crate::support::files::root;

fn folder_with_bad_files() -> TempDir {
    let dir = tempfile::tempdir().expect("a folder");
    // A multiplicative hash gives bytes that look random.
    let bytes: Vec<u8> =
        (0..100_000u32).map(|i| (i.wrapping_mul(2_654_435_761) >> 13) as u8).collect();
    fs::write(dir.path().join("binary.toml"), bytes).expect("a file");
    // A sparse file of one gigabyte, which must not be read to the end.
    let huge = File::create(dir.path().join("huge.toml")).expect("a file");
    huge.set_len(1 << 30).expect("a sparse file");
    fs::create_dir(dir.path().join("folder")).expect("a folder");
    dir
}

#[test]
fn rejects_files_that_are_not_scenarios() {
    let dir = folder_with_bad_files();
    for file in ["binary.toml", "huge.toml", "absent.toml", "folder"] {
        for command in ["run", "explain", "lab"] {
            let refused = run_in(dir.path(), &format!("{command} {file}"));
            assert_eq!(refused.code, Some(2), "{command} {file}: {}", refused.err);
            assert!(refused.err.contains(file), "{command} {file}: {}", refused.err);
            refused.lacks(&["panicked"]);
        }
    }
}

#[test]
fn rejects_files_that_are_not_recordings() {
    let dir = folder_with_bad_files();
    for file in ["binary.toml", "huge.toml", "absent.json"] {
        let path = dir.path().join(file).display().to_string();
        let line = format!("verify scenarios/oracle/S1.toml --simulated 1 --compare '{path}'");
        let refused = run_in(root(), &line);
        assert_eq!(refused.code, Some(2), "{file}: {}", refused.err);
    }
}
