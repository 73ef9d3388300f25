//! Opens a key list and detects its encoding and line endings.

use std::io::{self, Cursor, Read};
use std::path::Path;

use encoding_rs::{Encoding, UTF_8};

use super::delimited::Delimiter;
use engine::base::{Error, error, tr};
use engine::redis_output::MAX_TEXT_BYTES;
use support::paste::{clean_verbatim, is_shell_noise};
use support::table::SAMPLE_BYTES;
use support::{decode_stream, nul_error, open_input, path_error};

pub type Input = Box<dyn Read + Send>;

/// Opens a file or, for `-`, standard input. Also returns the length if it is known.
pub fn open(path: &Path) -> Result<(Input, Option<u64>), Error> {
    if path.as_os_str() == "-" {
        return Ok((Box::new(io::stdin()), None));
    }
    let file = open_input(path).map_err(|e| path_error(path, &e))?;
    let meta = file.metadata().map_err(|e| path_error(path, &e))?;
    if meta.is_dir() {
        return Err(error!(
            "{}: is a directory, not a list of keys",
            "{}: 这是目录，不是键的列表",
            path.display()
        ));
    }
    Ok((Box::new(file), meta.is_file().then_some(meta.len())))
}

/// Returns whether the file's name ends in `.csv` or `.tsv`.
pub fn is_named_like_table(path: &Path) -> bool {
    let extension = path.extension().unwrap_or_default().to_ascii_lowercase();
    extension == "csv" || extension == "tsv"
}

/// How much of a list its sample has.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum SampleExtent {
    Whole,
    Start,
}

impl SampleExtent {
    fn of(sample: &[u8]) -> SampleExtent {
        if sample.len() < SAMPLE_BYTES { SampleExtent::Whole } else { SampleExtent::Start }
    }
}

/// A key list with any byte-order mark removed. Input with a UTF-16 byte-order mark is decoded.
/// Anything else is kept byte for byte, because keys may contain arbitrary bytes.
pub struct KeyList<'a> {
    /// The first [`SAMPLE_BYTES`] bytes, or the whole list if it is shorter.
    pub start: Vec<u8>,
    rest: Box<dyn Read + Send + 'a>,
    pub extent: SampleExtent,
    /// Whether the list began with a UTF-8 byte-order mark.
    pub has_bom: bool,
    /// See [`is_named_like_table`].
    pub is_named_like_table: bool,
    pub notes: Vec<String>,
}

impl<'a> KeyList<'a> {
    pub fn new(input: impl Read + Send + 'a) -> io::Result<KeyList<'a>> {
        let (bytes, rest) = read_sample(input)?;
        let marked = Encoding::for_bom(&bytes).map(|(encoding, _)| encoding);
        let (start, rest) = read_sample(decode_stream(Cursor::new(bytes).chain(rest)))?;
        let converted = marked.filter(|&encoding| encoding != UTF_8);
        Ok(KeyList {
            extent: SampleExtent::of(&start),
            start,
            rest: Box::new(rest),
            has_bom: marked == Some(UTF_8),
            is_named_like_table: false,
            notes: Vec::from_iter(
                converted.map(|it| tr!("read as {}", "按 {} 编码读取", it.name())),
            ),
        })
    }

    /// Returns [`Delimiter::CrLf`] if every line in the sample ends with CRLF.
    pub fn delimiter(&self) -> Delimiter {
        let mut ends = memchr::memchr_iter(b'\n', &self.start).peekable();
        let is_crlf =
            ends.peek().is_some() && ends.all(|end| end > 0 && self.start[end - 1] == b'\r');
        if is_crlf { Delimiter::CrLf } else { Delimiter::Line }
    }

    /// Extends the sample to the whole list, if that is no longer than a paste may be.
    pub fn extend_sample(&mut self) -> io::Result<()> {
        if self.rest.by_ref().take(MAX_TEXT_BYTES as u64).read_to_end(&mut self.start)?
            < MAX_TEXT_BYTES
        {
            self.extent = SampleExtent::Whole;
        }
        Ok(())
    }

    /// Converts CR line endings to LF if the list contains no LF. Only works if the whole list is
    /// in the sample.
    pub fn normalize_line_endings(&mut self) {
        let inner = self.start.strip_suffix(b"\r").unwrap_or(&self.start);
        let has_no_lf = self.extent == SampleExtent::Whole && !self.start.contains(&b'\n');
        if has_no_lf && memchr::memchr(b'\r', inner).is_some() {
            for b in self.start.iter_mut().filter(|b| **b == b'\r') {
                *b = b'\n';
            }
            self.notes.push(tr!(
                "its lines end with a CR; --raw treats the CR as part of the key",
                "各行以 CR 结尾；--raw 会把 CR 当作键的一部分"
            ));
        }
    }

    /// Returns whether the list has a code fence, or begins with a prompt or a quote mark.
    pub fn is_pasted(&self) -> bool {
        let text = String::from_utf8_lossy(&self.start);
        let first = text.lines().next().unwrap_or_default();
        first.starts_with("> ") || is_shell_noise(first) || text.lines().any(is_fence)
    }

    /// Removes prompts, commands, code fences and quote marks that were pasted with the list. Only
    /// works if the whole list is in the sample, and is UTF-8.
    pub fn strip_paste_noise(&mut self) {
        if self.extent == SampleExtent::Start {
            return;
        }
        let Ok(text) = std::str::from_utf8(&self.start) else { return };
        let quoted =
            text.lines().all(|l| l.is_empty() || l.starts_with("> ")) && !text.trim().is_empty();
        let pasted = clean_verbatim(text);
        if pasted.left_out.is_none() && !quoted {
            return;
        }
        let note = pasted.note().unwrap_or_else(|| tr!("ignored quote marks", "已忽略引用符号"));
        let keys: String = pasted.lines().map(|(_, line)| format!("{line}\n")).collect();
        self.notes.push(tr!("{note}; --raw keeps all", "{note}；--raw 会全部保留"));
        self.start = keys.into_bytes();
    }

    pub fn into_reader(self) -> impl Read + Send + 'a {
        Cursor::new(self.start).chain(self.rest)
    }

    /// Like [`KeyList::into_reader`], for formats in which a NUL byte is an error.
    pub fn into_text(self) -> impl Read + Send + 'a {
        WithoutNul(self.into_reader())
    }
}

struct WithoutNul<R>(R);

impl<R: Read> Read for WithoutNul<R> {
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        let len = self.0.read(out)?;
        if memchr::memchr(0, &out[..len]).is_none() {
            return Ok(len);
        }
        let error = nul_error();
        Err(io::Error::other(tr!(
            "{error}; for binary keys, use --keys with --null or --raw",
            "{error}；如果是二进制的键，请用 --keys 加上 --null 或 --raw"
        )))
    }
}

pub fn is_fence(line: &str) -> bool {
    line.starts_with("```") || line.starts_with("~~~")
}

/// Reads the first [`SAMPLE_BYTES`] bytes, and returns them with the rest of the input.
pub fn read_sample<R: Read>(mut input: R) -> io::Result<(Vec<u8>, R)> {
    let mut start = Vec::new();
    input.by_ref().take(SAMPLE_BYTES as u64).read_to_end(&mut start)?;
    Ok((start, input))
}
