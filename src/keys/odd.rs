//! Keys whose bytes are probably not those that the server holds. They are hashed as they are, and
//! get a note.

use engine::base::tr;
use support::lookalike;
use support::lookalike::Lookalike;

/// The number of keys with each oddity.
#[derive(Clone, Copy, Default)]
pub struct OddKeys {
    with_lookalike: u64,
    /// The lookalike with the lowest code point, which does not depend on the order of the keys.
    example: Option<Lookalike>,
    not_utf8: u64,
}

impl OddKeys {
    pub fn add(&mut self, key: &[u8]) {
        if key.is_ascii() {
            return;
        }
        let Ok(text) = str::from_utf8(key) else {
            self.not_utf8 += 1;
            return;
        };
        if let Some(found) = lookalike::first(text) {
            self.with_lookalike += 1;
            self.example = Some(self.example.map_or(found, |known| known.min(found)));
        }
    }

    pub fn merge(&mut self, other: OddKeys) {
        self.with_lookalike += other.with_lookalike;
        self.example = self.example.into_iter().chain(other.example).min();
        self.not_utf8 += other.not_utf8;
    }

    pub fn lookalike_note(&self) -> Option<String> {
        let example = self.example?;
        Some(tr!(
            "{} an invisible or full-width character, which counts as part of the key; if it does \
             not belong there, {}",
            "{}不可见字符或全角字符，它算作键的一部分；如果不该有，{}",
            keys_contain(self.with_lookalike),
            example.fix()
        ))
    }

    /// Returns the note for tables, which spreadsheets save in the encoding of the system.
    pub fn encoding_note(&self) -> Option<String> {
        (self.not_utf8 > 0).then(|| {
            tr!(
                "the table is not UTF-8, so its slots may differ from the server's: {} bytes in \
                 another encoding, such as GBK. If the server holds UTF-8, save it as CSV UTF-8",
                "表格不是 UTF-8 编码，算出的槽可能与服务器不同：{}其他编码（如 GBK）的字节。\
                 如果服务器上存的是 UTF-8，请另存为 CSV UTF-8",
                keys_contain(self.not_utf8)
            )
        })
    }
}

fn keys_contain(count: u64) -> String {
    if count == 1 {
        tr!("1 key contains", "1 个键含有")
    } else {
        tr!("{count} keys contain", "{count} 个键含有")
    }
}
