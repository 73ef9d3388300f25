//! Recognises files that are clearly not lists of keys.

use super::cluster_info::KeySpread;
use crate::base::tr;
use crate::redis_output::paste::{Kind, kind};

const GZIP_MAGIC: &[u8] = &[0x1f, 0x8b];
/// The number of lines that decide whether a text is other output of Redis.
const SAMPLE_LINES: usize = 100;

pub(super) enum WrongFile {
    Compressed,
    OtherOutput { kind: Kind, spread: Option<KeySpread> },
}

impl WrongFile {
    pub fn detect(sample: &[u8]) -> Option<WrongFile> {
        if sample.starts_with(GZIP_MAGIC) {
            return Some(WrongFile::Compressed);
        }
        let text = String::from_utf8_lossy(sample);
        if !is_output_of_redis(&text) {
            return None;
        }
        Some(WrongFile::OtherOutput { kind: kind(&text)?, spread: KeySpread::of(&text) })
    }

    /// Says what the file is, and how to get the keys.
    pub fn describe(&self) -> String {
        match self {
            WrongFile::Compressed => tr!(
                "this file is compressed: use `zcat FILE | slotscope slot --keys -`",
                "这是压缩文件：请用 `zcat FILE | slotscope slot --keys -`"
            ),
            WrongFile::OtherOutput { kind, spread } => {
                let text = tr!(
                    "this is {kind}, not a list of keys: `redis-cli --scan` lists them",
                    "这是{kind}，不是键的列表：可以用 `redis-cli --scan` 列出键"
                );
                match spread {
                    Some(spread) => tr!("{text}. {}", "{text}。{}", spread.describe()),
                    None => text,
                }
            }
        }
    }
}

/// Returns whether a text begins like a log, or like the reply to a command that lists no keys.
fn is_output_of_redis(text: &str) -> bool {
    let mut lines = 0;
    let mut foreign_lines = 0;
    for line in text.lines().take(SAMPLE_LINES).filter(|line| !line.trim().is_empty()) {
        lines += 1;
        match kind(line) {
            Some(Kind::ClusterTotals) => return true,
            Some(Kind::Info) if line.starts_with("# ") => return true,
            Some(Kind::ClusterNodes | Kind::ClusterCheck | Kind::Log | Kind::Monitor) => {
                foreign_lines += 1;
            }
            _ => {}
        }
    }
    foreign_lines * 2 > lines
}
