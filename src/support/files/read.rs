//! Reads text in the encodings that editors and spreadsheets use.

use std::fs;
use std::io::{self, Read};
use std::path::Path;

use chardetng::{EncodingDetector, Iso2022JpDetection, Utf8Detection};
use encoding_rs::{Encoding, UTF_8};
use encoding_rs_io::DecodeReaderBytesBuilder;

use super::too_large;
use engine::base::{Bilingual, Error, Lang, error};

/// Decoded text.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Text {
    pub text: String,
    /// The name of the encoding from which the text was decoded, or `None` for UTF-8.
    pub encoding: Option<&'static str>,
}

/// Reads a text file of at most `limit` bytes.
///
/// # Errors
/// If the file cannot be read, is too large, or is not text. The message does not include the path.
pub fn load_text(path: &Path, limit: u64) -> Result<Text, Error> {
    decode_text(read_bytes(path, limit)?)
}

/// Returns whether the path is `-`, which stands for standard input or output.
pub fn is_dash(path: &Path) -> bool {
    path == Path::new("-")
}

pub fn read_stdin(limit: u64) -> Result<Text, Error> {
    decode_text(read_limited(std::io::stdin(), limit)?)
}

/// Like [`load_text`], without decoding.
pub fn read_bytes(path: &Path, limit: u64) -> Result<Vec<u8>, Error> {
    if !super::inputs::may_read(path) {
        return Err(error!(
            "is not read for a browser, unless you name its scenario: `slotscope play FILE --browser`",
            "不会为浏览器读取，除非在命令行上指定它所属的场景：`slotscope play FILE --browser`"
        ));
    }
    if fs::metadata(path).map_err(unreadable)?.is_dir() {
        return Err(error!("is a directory, not a file", "这是目录，不是文件"));
    }
    read_limited(super::open_input(path).map_err(unreadable)?, limit)
}

/// Reads a stream to its end. More than `limit` bytes are an error, never a shortened result.
pub fn read_limited(input: impl Read, limit: u64) -> Result<Vec<u8>, Error> {
    let mut bytes = Vec::new();
    input.take(limit.saturating_add(1)).read_to_end(&mut bytes).map_err(unreadable)?;
    if bytes.len() as u64 > limit {
        return Err(Bilingual::new(|| too_large(limit)).into());
    }
    Ok(bytes)
}

fn unreadable(e: io::Error) -> Error {
    error!("cannot be read: {}", "无法读取：{}", super::os_error(&e)).caused_by(e)
}

/// Decodes a whole file, in the encoding of its byte order mark or in the most likely one.
///
/// # Errors
/// If the bytes are not text. The message says why.
pub fn decode_text(bytes: Vec<u8>) -> Result<Text, Error> {
    // The page has no files. This keeps the tables of the encodings out of its WebAssembly.
    if cfg!(target_family = "wasm") {
        return Err(unreadable(io::ErrorKind::Unsupported.into()));
    }
    let (text, encoding, is_malformed) = guess_encoding(&bytes).decode(&bytes);
    let name = encoding.name();
    if text.contains('\0') {
        return Err(nul_error());
    }
    if is_malformed {
        return Err(error!(
            "not a text file: it starts like {name}, but the rest is not valid",
            "不是文本文件：开头像 {name} 编码，但后面的内容无效"
        ));
    }
    if let Some(at) = text.bytes().position(is_binary) {
        let line = text[..at].split('\n').count();
        let byte = text.as_bytes()[at];
        return Err(error!(
            "not a text file: line {line} has the byte 0x{byte:02x}",
            "不是文本文件：第 {line} 行含有字节 0x{byte:02x}"
        ));
    }
    Ok(Text { text: text.into_owned(), encoding: (encoding != UTF_8).then_some(name) })
}

pub(super) fn guess_encoding(bytes: &[u8]) -> &'static Encoding {
    // The detector would say the same, but far more slowly.
    if str::from_utf8(bytes).is_ok() {
        return UTF_8;
    }
    let mut detector = EncodingDetector::new(Iso2022JpDetection::Deny);
    detector.feed(bytes, true);
    // A few characters fit many encodings. The detector takes its hint as a country's domain.
    let domain = (Lang::current() == Lang::Zh).then_some(&b"cn"[..]);
    detector.guess(domain, Utf8Detection::Allow)
}

/// Removes a byte order mark, and converts the stream to UTF-8 if the mark is that of UTF-16. All
/// other bytes stay as they are.
pub fn decode_stream<R: Read>(input: R) -> impl Read {
    DecodeReaderBytesBuilder::new().utf8_passthru(true).strip_bom(true).build(input)
}

pub fn nul_error() -> Error {
    error!(
        "contains NUL bytes, so it is binary, or UTF-16 without a byte order mark: save it as UTF-8",
        "含有 NUL 字节，可能是二进制文件，或没有字节序标记的 UTF-16：请另存为 UTF-8"
    )
}

/// Returns whether this is a control character other than white space or the escape of a colour.
fn is_binary(byte: u8) -> bool {
    byte.is_ascii_control() && !byte.is_ascii_whitespace() && byte != 0x1b
}

#[cfg(test)]
mod tests {
    use encoding_rs::GBK;

    use super::*;
    use engine::base::ErrorKind;

    fn read(bytes: &[u8]) -> (String, Option<&'static str>) {
        let t = decode_text(bytes.to_vec()).unwrap_or_else(|e| panic!("{e}"));
        (t.text, t.encoding)
    }

    #[test]
    fn decodes_what_editors_save() {
        let text = "# 主节点\r\nport 7000\r\n";
        assert_eq!(read(text.as_bytes()), (text.into(), None));
        assert_eq!(read(&[b"\xef\xbb\xbf", text.as_bytes()].concat()), (text.into(), None));
        let little: Vec<u8> = text.encode_utf16().flat_map(u16::to_le_bytes).collect();
        let big: Vec<u8> = text.encode_utf16().flat_map(u16::to_be_bytes).collect();
        assert_eq!(read(&[b"\xff\xfe", &*little].concat()), (text.into(), Some("UTF-16LE")));
        assert_eq!(read(&[b"\xfe\xff", &*big].concat()), (text.into(), Some("UTF-16BE")));
        assert_eq!(read(&GBK.encode(text).0), (text.into(), Some("GBK")));
        assert_eq!(read(b"title = \"Gr\xf6\xdfe \xe4ndern\"").0, "title = \"Größe ändern\"");
        assert_eq!(read(b""), (String::new(), None));
    }

    #[test]
    fn short_titles_are_read_in_the_language_of_the_user() {
        for title in ["集群", "实验一", "测试", "主从", "哨兵", "演练", "故障"] {
            let text = format!("title = \"{title}\"\n");
            let decoded = Lang::Zh.scope(|| read(&GBK.encode(&text).0));
            assert_eq!(decoded, (text, Some("GBK")));
        }
    }

    #[test]
    fn says_why_bytes_are_not_text() {
        let says = |bytes: &[u8]| decode_text(bytes.to_vec()).unwrap_err().to_string();
        assert_eq!(says(b"port 7000\n\x01"), "not a text file: line 2 has the byte 0x01");
        assert!(says(b"\x01\x4ep\0o\0").contains("UTF-16 without a byte order mark"));
        assert!(says(b"\xff\xfea\x00\x00\xd8").contains("starts like UTF-16LE"));
    }

    #[test]
    fn refuses_files_over_the_limit() {
        let dir = tempfile::tempdir().expect("a folder");
        let path = dir.path().join("big.conf");
        fs::write(&path, vec![b'a'; 2049]).expect("written");
        let too_large = load_text(&path, 2048).unwrap_err();
        assert_eq!(too_large.to_string(), "larger than 2 KiB, which is the limit");
        assert!(load_text(&path, 2049).is_ok());
    }

    #[test]
    fn tells_a_missing_file_from_a_wrong_path() {
        let dir = tempfile::tempdir().expect("a folder");
        let missing = load_text(&dir.path().join("none"), 10).unwrap_err();
        assert_eq!(missing.kind(), ErrorKind::System(io::ErrorKind::NotFound));
        let folder = load_text(dir.path(), 10).unwrap_err();
        assert_eq!(folder.kind(), ErrorKind::Input);
        assert_eq!(folder.to_string(), "is a directory, not a file");
    }
}
