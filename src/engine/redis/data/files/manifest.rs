//! The AOF manifest, which lists the base file and the incremental files to replay on top of it.

use super::{FileError, Position};
use crate::redis::AofImage;
use crate::resp::{quote_if_needed, split_args};

/// redis: aof.c MANIFEST_MAX_LINE @7.0.15
const MAX_LINE: usize = 1024;

/// A line of the manifest.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AofFile {
    pub file: String,
    /// The sequence number. Bases and incremental files are numbered separately.
    pub sequence: u64,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Manifest {
    pub base: Option<AofFile>,
    /// Files superseded by a rewrite and awaiting deletion.
    pub history: Vec<AofFile>,
    /// The incremental files, which contain commands, in ascending order.
    pub incremental: Vec<AofFile>,
}

/// Returns the name of the manifest. redis: getAofManifestFileName @7.0.15
pub fn file_name(appendfilename: &str) -> String {
    format!("{appendfilename}.manifest")
}

impl Manifest {
    /// Returns a manifest that lists the append-only files of a server.
    ///
    /// redis: getNewBaseFileNameAndMarkPreAsHistory, getNewIncrAofName @7.0.15
    pub fn of(appendfilename: &str, image: &AofImage) -> Manifest {
        let part = |number, end| AofFile {
            file: format!("{appendfilename}.{number}.{end}"),
            sequence: number,
        };
        let mut commands = Vec::new();
        if image.incremental > 0 {
            commands.push(part(image.incremental, "incr.aof"));
        }
        Manifest {
            base: Some(part(image.sequence, "base.rdb")),
            history: Vec::new(),
            incremental: commands,
        }
    }

    /// Returns a manifest that uses a single pre-Redis 7 append-only file as its base file.
    ///
    /// redis: aofUpgradePrepare @7.0.15
    pub fn from_legacy_file(appendfilename: &str) -> Manifest {
        Manifest {
            base: Some(AofFile { file: appendfilename.into(), sequence: 1 }),
            ..Manifest::default()
        }
    }

    /// redis: getAofManifestAsString, aofInfoFormat @7.0.15
    pub fn text(&self) -> String {
        let parts = |parts: &[AofFile], kind: char| -> String {
            let line = |p: &AofFile| {
                format!("file {} seq {} type {kind}\n", quote_if_needed(&p.file), p.sequence)
            };
            parts.iter().map(line).collect()
        };
        parts(self.base.as_slice(), 'b')
            + &parts(&self.history, 'h')
            + &parts(&self.incremental, 'i')
    }

    /// redis: aofLoadManifestFromFile @7.0.15
    pub fn read(text: &[u8]) -> Result<Manifest, FileError> {
        let error_at =
            |line, why: &str| FileError { position: Position::Line(line), ..FileError::at(0, why) };
        if text.is_empty() {
            return Err(error_at(1, "the manifest is empty"));
        }
        let mut manifest = Manifest::default();
        for (i, line) in text.split_inclusive(|&b| b == b'\n').enumerate() {
            manifest.add_line(line).map_err(|why| error_at(i + 1, why))?;
        }
        Ok(manifest)
    }

    fn add_line(&mut self, line: &[u8]) -> Result<(), &'static str> {
        if line.starts_with(b"#") {
            return Ok(());
        }
        if line.len() > MAX_LINE || !line.ends_with(b"\n") {
            return Err("the line has no line break within 1024 bytes");
        }
        let (part, kind) = parse_line(line)
            .ok_or("expected a line like 'file appendonly.aof.1.incr.aof seq 1 type i'")?;
        if part.file.contains(['/', '\\']) {
            return Err("the file must be in the folder of the manifest");
        }
        let is_ascending = self.incremental.last().is_none_or(|last| last.sequence < part.sequence);
        match kind {
            b'b' if self.base.is_some() => return Err("there is a second base (type b)"),
            b'b' => self.base = Some(part),
            b'h' => self.history.push(part),
            b'i' if is_ascending => self.incremental.push(part),
            b'i' => return Err("files of type i must be in ascending order of seq"),
            _ => return Err("the type must be b (base), h (history) or i (incremental)"),
        }
        Ok(())
    }
}

/// Parses a manifest line. Fields may come in any order, and unknown ones are ignored.
fn parse_line(line: &[u8]) -> Option<(AofFile, u8)> {
    let words = split_args(line).ok()?;
    let (pairs, []) = words.as_chunks::<2>() else { return None };
    let mut part = AofFile { file: String::new(), sequence: 0 };
    let mut kind = None;
    for [name, value] in pairs {
        match name.to_ascii_lowercase().as_slice() {
            b"file" => part.file = String::from_utf8(value.clone()).ok()?,
            b"seq" => part.sequence = std::str::from_utf8(value).ok()?.parse().ok()?,
            b"type" => kind = value.first().copied(),
            _ => {}
        }
    }
    (!part.file.is_empty() && part.sequence > 0).then_some((part, kind?))
}
