//! Reads logs that were compressed by log rotation.

use std::io::{self, BufRead, Read};

use miniz_oxide::inflate::stream::{InflateState, inflate};
use miniz_oxide::{DataFormat, MZError, MZFlush, MZStatus};

/// Decompresses a gzip stream, which may have several members.
pub(super) struct Gunzip<R> {
    input: R,
    state: Box<InflateState>,
    /// Whether a gzip member is being read.
    inside: bool,
}

impl<R: BufRead> Gunzip<R> {
    pub(super) fn new(input: R) -> Gunzip<R> {
        Gunzip { input, state: InflateState::new_boxed(DataFormat::Raw), inside: false }
    }

    /// Reads the header of the next member. Returns false at the end of the file.
    fn begin(&mut self) -> io::Result<bool> {
        const CHECKSUM: u8 = 2;
        const EXTRA: u8 = 4;
        const NAME: u8 = 8;
        const COMMENT: u8 = 16;
        if self.input.fill_buf()?.is_empty() {
            return Ok(false);
        }
        let mut head = [0; 10];
        self.input.read_exact(&mut head)?;
        if head[..3] != [0x1f, 0x8b, 8] {
            return Err(broken());
        }
        let flags = head[3];
        let mut two = [0; 2];
        if flags & EXTRA != 0 {
            self.input.read_exact(&mut two)?;
            let len = u64::from(u16::from_le_bytes(two));
            io::copy(&mut self.input.by_ref().take(len), &mut io::sink())?;
        }
        for text in [NAME, COMMENT] {
            if flags & text != 0 {
                self.input.skip_until(0)?;
            }
        }
        if flags & CHECKSUM != 0 {
            self.input.read_exact(&mut two)?;
        }
        self.state.reset(DataFormat::Raw);
        Ok(true)
    }
}

fn broken() -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, "starts like a gzip file, but the rest is not valid")
}

impl<R: BufRead> Read for Gunzip<R> {
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        while !out.is_empty() {
            if !self.inside {
                self.inside = self.begin()?;
                if !self.inside {
                    return Ok(0);
                }
            }
            let input = self.input.fill_buf()?;
            let at_end = input.is_empty();
            let done = inflate(&mut self.state, input, out, MZFlush::None);
            self.input.consume(done.bytes_consumed);
            match done.status {
                Ok(MZStatus::StreamEnd) => {
                    self.inside = false;
                    // Skip the gzip trailer (checksum and length).
                    self.input.read_exact(&mut [0; 8])?;
                }
                Ok(_) | Err(MZError::Buf) if !at_end || done.bytes_written > 0 => {}
                Ok(_) | Err(MZError::Buf) => return Err(io::ErrorKind::UnexpectedEof.into()),
                Err(_) => return Err(broken()),
            }
            if done.bytes_written > 0 {
                return Ok(done.bytes_written);
            }
        }
        Ok(0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The output of `echo hello | gzip -n`.
    const HELLO: [u8; 26] = [
        0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 3, 0xcb, 0x48, 0xcd, 0xc9, 0xc9, 0xe7, 2, 0, 0x20, 0x30,
        0x3a, 0x36, 6, 0, 0, 0,
    ];

    fn unpacked(bytes: &[u8]) -> io::Result<String> {
        let mut text = String::new();
        Gunzip::new(bytes).read_to_string(&mut text).map(|_| text)
    }

    #[test]
    fn decompresses_all_members() {
        assert_eq!(unpacked(&HELLO).expect("packed"), "hello\n");
        assert_eq!(unpacked(&[HELLO, HELLO].concat()).expect("packed"), "hello\nhello\n");
        assert!(unpacked(&HELLO[..14]).is_err() && unpacked(&[0x1f, 0x8b, 8, 0]).is_err());
        let mut other = HELLO;
        other[10] = 0xff;
        assert!(unpacked(&other).is_err_and(|e| e.to_string().contains("the rest is not valid")));
    }
}
