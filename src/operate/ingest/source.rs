//! Re-readable sources of log lines, backed by memory or by files.

use std::io::{self, BufRead, BufReader, Read, Seek as _, Write as _};
use std::path::{Path, PathBuf};
use std::{fs::File, sync::Arc};

use super::{Log, gunzip::Gunzip};
use engine::base::{Error, error, text};
use engine::trace::read::line;
use support::lookalike::plain;
use support::paste::Unwrapper;
use support::{decode_stream, nul_error};

/// Maximum size of a log in bytes.
pub const MAX_LOG_BYTES: u64 = 16 << 30;
/// Maximum line length in bytes. Redis never writes longer lines, so they are skipped. If the first
/// line exceeds the limit, the whole file is rejected.
///
/// redis: server.h LOG_MAX_LEN @7.0.15
pub const MAX_LOG_LINE: usize = 64 << 10;
/// Maximum size in bytes of a newest-first log, which has to be reversed in memory.
pub const MAX_TURNED_BYTES: usize = 256 << 20;
const BUFFER_SIZE: usize = 64 << 10;

/// A callback that receives each line and its 1-based number. Returning an error stops reading.
pub type Hearer<'a> = dyn FnMut(u64, &str) -> Result<(), Error> + 'a;

/// A log that can be read more than once, since a first pass must identify its writers before it
/// can be interpreted.
pub trait Source {
    /// Returns the name of the log.
    fn name(&self) -> &str;

    /// Reads the log from the first line to the last.
    ///
    /// # Errors
    /// Returns I/O errors and any error from the callback.
    fn read(&self, hear: &mut Hearer<'_>) -> Result<(), Error>;

    /// Reads the log in reverse, from the last line to the first.
    ///
    /// # Errors
    /// Fails like [`Source::read`], and also if the log is larger than [`MAX_TURNED_BYTES`].
    fn read_back(&self, hear: &mut Hearer<'_>) -> Result<(), Error> {
        let mut lines = Vec::new();
        let mut bytes = 0;
        self.read(&mut |number, line| {
            bytes += line.len();
            lines.push((number, line.to_string()));
            if bytes > MAX_TURNED_BYTES {
                return Err(error!(
                    "{}: the newest line comes first: reverse the log with `tac`",
                    "{}: 最新的一行在最前面：请用 `tac` 倒转顺序",
                    self.name()
                ));
            }
            Ok(())
        })?;
        for (number, line) in lines.iter().rev() {
            hear(*number, line)?;
        }
        Ok(())
    }
}

/// Reads a log for as long as `wants_more` returns true. Ignores errors, which recur when the whole
/// log is read.
pub(super) fn read_beginning(log: &impl Source, mut wants_more: impl FnMut(&str) -> bool) {
    // A callback can only stop the reading with an error.
    let _ =
        log.read(&mut |_, line| if wants_more(line) { Ok(()) } else { Err(String::new().into()) });
}

impl Source for Log {
    fn name(&self) -> &str {
        &self.name
    }

    fn read(&self, hear: &mut Hearer<'_>) -> Result<(), Error> {
        for (number, line) in (1..).zip(self.text.lines()) {
            hear(number, line)?;
        }
        Ok(())
    }
}

/// A log file, read line by line. Rotated parts are combined.
#[derive(Clone, Debug)]
pub struct LogFile {
    name: String,
    /// The files that make up the log, in chronological order.
    parts: Vec<LogPart>,
}

#[derive(Clone, Debug)]
struct LogPart {
    path: PathBuf,
    /// Size of the file when it was opened. Lines written later are ignored.
    len: u64,
    /// A copy of piped input, which cannot be read twice.
    spooled: Option<Arc<File>>,
}

impl LogFile {
    /// Opens a log and names it after the file stem. A path of `-` means standard input.
    ///
    /// # Errors
    /// Fails if the file does not exist or is too large, or if the first line of piped input is too
    /// long.
    pub fn open(path: &Path) -> Result<LogFile, Error> {
        if path == Path::new("-") {
            return LogFile::spool("stdin", io::stdin()).map_err(|error| {
                error.within(|why| text!("standard input: {why}", "标准输入：{why}"))
            });
        }
        LogFile::open_path(path).map_err(|error| error.at(path.display()))
    }

    fn open_path(path: &Path) -> Result<LogFile, Error> {
        let shown = path.display();
        let meta = std::fs::metadata(path).map_err(io_error)?;
        if !meta.is_file() {
            return LogFile::spool(&shown.to_string(), File::open(path).map_err(io_error)?);
        }
        if meta.len() > MAX_LOG_BYTES {
            return Err(too_large());
        }
        let name = path
            .file_name()
            .map_or_else(|| shown.to_string(), |n| n.to_string_lossy().into_owned());
        support::note_input(path);
        let part = LogPart { path: path.to_path_buf(), len: meta.len(), spooled: None };
        Ok(LogFile { name: plain(stem(&name)).trim().into(), parts: vec![part] })
    }

    /// Spools a stream to an anonymous temporary file, which is deleted when the process exits.
    fn spool(name: &str, input: impl Read) -> Result<LogFile, Error> {
        let mut input = input.take(MAX_LOG_BYTES + 1);
        let mut head = Vec::new();
        input.by_ref().take(MAX_LOG_LINE as u64 + 1).read_to_end(&mut head).map_err(io_error)?;
        if head.len() > MAX_LOG_LINE && !head.contains(&b'\n') {
            return Err(too_long());
        }
        let mut file = tempfile::tempfile().map_err(io_error)?;
        file.write_all(&head).map_err(io_error)?;
        let len = head.len() as u64 + io::copy(&mut input, &mut file).map_err(io_error)?;
        if len > MAX_LOG_BYTES {
            return Err(too_large());
        }
        let part = LogPart { path: name.into(), len, spooled: Some(Arc::new(file)) };
        Ok(LogFile { name: name.into(), parts: vec![part] })
    }

    /// Opens the files, ignoring duplicates. Rotated parts in the same folder are combined. Logs
    /// with the same name in different folders get the folder added to their name.
    ///
    /// # Errors
    /// Same as [`LogFile::open`], for each file.
    pub fn open_all(paths: &[PathBuf]) -> Result<Vec<LogFile>, Vec<Error>> {
        let mut logs: Vec<LogFile> = Vec::new();
        let mut errors = Vec::new();
        for (i, path) in paths.iter().enumerate() {
            if paths[..i].contains(path) {
                continue;
            }
            match LogFile::open(path) {
                Err(e) => errors.push(e),
                Ok(log) => log.add_to(&mut logs, path),
            }
        }
        if !errors.is_empty() {
            return Err(errors);
        }
        for log in logs.iter_mut().filter(|log| log.parts.len() > 1) {
            log.parts.sort_by_cached_key(LogPart::first_clock);
        }
        add_folders_to_equal_names(&mut logs);
        Ok(logs)
    }

    /// Adds the log at `path`, as a part of another one if they are rotations of each other.
    fn add_to(self, logs: &mut Vec<LogFile>, path: &Path) {
        match logs.iter_mut().find(|other| other.name == self.name && other.is_rotation_of(path)) {
            Some(other) => other.parts.extend(self.parts),
            None => logs.push(self),
        }
    }

    fn is_rotation_of(&self, path: &Path) -> bool {
        let is_rotated =
            |path: &Path| path.file_name().is_some_and(|n| is_log(&n.to_string_lossy()));
        self.parts.iter().all(|p| p.path.parent() == path.parent() && is_rotated(&p.path))
            && is_rotated(path)
    }
}

fn add_folders_to_equal_names(logs: &mut [LogFile]) {
    let names: Vec<String> = logs.iter().map(|log| log.name.clone()).collect();
    for log in logs {
        let folder = log.parts[0].path.parent().and_then(Path::file_name);
        let is_ambiguous = names.iter().filter(|name| **name == log.name).count() > 1;
        if is_ambiguous && let Some(folder) = folder {
            log.name = format!("{}/{}", folder.to_string_lossy(), log.name);
        }
    }
}

/// Returns whether a file name looks like a log, including rotated ones such as `redis.log.1` and
/// `redis.log-20261220.gz`.
pub fn is_log(name: &str) -> bool {
    let is_number = |c: char| c.is_ascii_digit() || matches!(c, '-' | '.' | '_');
    let name = name.strip_suffix(".gz").unwrap_or(name);
    name.rfind(".log").is_some_and(|at| name[at + ".log".len()..].chars().all(is_number))
}

/// Returns a file name without its extension. For a rotated log, this also removes the rotation
/// suffix, so `redis.log.1` becomes `redis`.
fn stem(name: &str) -> &str {
    let ending = if is_log(name) { name.rfind(".log") } else { name.rfind('.') };
    ending.filter(|&at| at > 0).map_or(name, |at| &name[..at])
}

impl LogPart {
    fn open(&self) -> io::Result<File> {
        let Some(spooled) = &self.spooled else { return File::open(&self.path) };
        let mut file = spooled.try_clone()?;
        file.rewind()?;
        Ok(file)
    }

    fn read(&self, hear: &mut Hearer<'_>) -> Result<(), Error> {
        let file = self.open().map_err(io_error)?;
        let mut input = BufReader::with_capacity(BUFFER_SIZE, file.take(self.len));
        // Each compressed format begins with its magic number.
        match input.fill_buf().map_err(io_error)? {
            [0x1f, 0x8b, ..] => read_lines(Gunzip::new(input), hear),
            [0x28, 0xb5, 0x2f, 0xfd, ..] => Err(packed_with("zstd")),
            [0xfd, b'7', b'z', b'X', b'Z', ..] => Err(packed_with("xz")),
            [b'B', b'Z', b'h', b'1'..=b'9', ..] => Err(packed_with("bzip2")),
            _ => read_lines(input, hear),
        }
    }

    /// Returns the first timestamp.
    fn first_clock(&self) -> u64 {
        let mut unwrapper = Unwrapper::default();
        let mut first = None;
        // The callback returns an error to stop reading after the first timestamp.
        let _ = self.read(&mut |_, text| {
            first = line(unwrapper.line(text).text).map(|l| l.clock);
            if first.is_some() { Err(String::new().into()) } else { Ok(()) }
        });
        first.unwrap_or(0)
    }
}

impl Source for LogFile {
    fn name(&self) -> &str {
        &self.name
    }

    fn read(&self, hear: &mut Hearer<'_>) -> Result<(), Error> {
        for part in &self.parts {
            part.read(hear).map_err(|error| error.at(part.path.display()))?;
        }
        Ok(())
    }
}

/// Reads the lines of a stream in UTF-8, or in UTF-16 with a byte order mark.
fn read_lines(input: impl Read, hear: &mut Hearer<'_>) -> Result<(), Error> {
    let mut input = BufReader::with_capacity(BUFFER_SIZE, decode_stream(input));
    let mut line = Vec::new();
    for number in 1.. {
        line.clear();
        let mut limited = input.by_ref().take(MAX_LOG_LINE as u64 + 1);
        limited.read_until(b'\n', &mut line).map_err(io_error)?;
        if line.last() == Some(&b'\n') {
            line.pop();
        } else if line.is_empty() {
            break;
        } else if line.len() > MAX_LOG_LINE {
            if number == 1 {
                return Err(too_long());
            }
            input.skip_until(b'\n').map_err(io_error)?;
            continue;
        }
        let (text, _) = encoding_rs::UTF_8.decode_without_bom_handling(&line);
        // A power cut leaves one run of NUL bytes in a log. UTF-16 has them between all letters.
        if memchr::memchr(0, &line).is_some()
            && text.split('\0').filter(|part| !part.is_empty()).count() > 2
        {
            return Err(nul_error());
        }
        // Lines may end with CR LF, or with CR alone.
        for line in text.trim_end_matches('\r').split('\r') {
            hear(number, line)?;
        }
    }
    Ok(())
}

fn io_error(source: io::Error) -> Error {
    Error::new(source.to_string()).caused_by(source)
}

fn packed_with(program: &str) -> Error {
    error!(
        "packed with {program}: unpack it first with `{program} -d`",
        "这是 {program} 压缩文件：请先用 `{program} -d` 解压"
    )
}

fn too_large() -> Error {
    error!(
        "larger than {} GiB: cut out the time of interest",
        "超过了 {} GiB：请截取需要的时间段",
        MAX_LOG_BYTES >> 30
    )
}

fn too_long() -> Error {
    error!(
        "its first line is longer than {} KiB: this is not a Redis log",
        "第一行超过了 {} KiB：这不是 Redis 的日志",
        MAX_LOG_LINE >> 10
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    fn lines(bytes: &[u8]) -> Result<Vec<(u64, String)>, Error> {
        let mut out = Vec::new();
        read_lines(bytes, &mut |number, line| {
            out.push((number, line.to_string()));
            Ok(())
        })?;
        Ok(out)
    }

    #[test]
    fn reads_logs_in_all_encodings() {
        // This text is longer than the read buffer, so some characters are split between two reads.
        let text = "1:M 23 Nov 2026 09:48:33.119 * 主节点 \u{1f600}x\n".repeat(3000);
        let wanted = lines(text.as_bytes()).expect("a log");
        assert_eq!(wanted.len(), 3000);
        let units = || text.encode_utf16();
        let utf16 = [
            [0xfeff].into_iter().chain(units()).flat_map(u16::to_le_bytes).collect(),
            [0xfeff].into_iter().chain(units()).flat_map(u16::to_be_bytes).collect(),
            format!("\u{feff}{text}").into_bytes(),
        ];
        for bytes in utf16 {
            assert_eq!(lines(&bytes).expect("a log"), wanted, "{:?}", &bytes[..4]);
        }
        let unmarked = Vec::from_iter(units().flat_map(u16::to_le_bytes));
        assert!(lines(&unmarked).expect_err("no mark").to_string().contains("UTF-16"));
    }

    #[test]
    fn skips_or_refuses_endless_lines() {
        let long = "\0".repeat(3 * MAX_LOG_LINE);
        let read = lines(format!("a\n{long}\nb\0\0c").as_bytes()).expect("a log with holes");
        assert_eq!(read, [(1, "a".to_string()), (3, "b\0\0c".to_string())]);
        let mut endless = io::repeat(b'x');
        let why = read_lines(&mut endless, &mut |_, _| Ok(())).expect_err("it never ends");
        assert!(why.to_string().contains("longer than 64 KiB"), "{why}");
        let most = "x".repeat(MAX_LOG_LINE);
        assert_eq!(lines(format!("{most}\n").as_bytes()).expect("a line")[0].1.len(), MAX_LOG_LINE);
        assert_eq!(lines(most.as_bytes()).expect("a line without an end").len(), 1);
    }
}
