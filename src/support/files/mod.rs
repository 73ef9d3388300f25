//! Safe handling of users' files and text. Decodes the encodings that editors write, reads
//! invisible and full-width characters, replaces files atomically, and escapes text for terminals
//! and shells.

mod inputs;
mod lock;
mod number;
pub(crate) mod paste;
mod read;
pub mod table;
mod write;

use std::borrow::Cow;
use std::io::{self, ErrorKind};

use engine::base::{Bilingual, Error, tr};

pub use engine::base::escape::{acts, printable};
pub use engine::base::wording::size;
pub use engine::base::{lookalike, wording::too_large};
pub use inputs::{allow_no_new_inputs, note_input, open_input, protect_inputs};
pub use lock::lock_within;
pub use read::Text;
pub use read::{
    decode_stream, decode_text, is_dash, load_text, nul_error, read_bytes, read_limited, read_stdin,
};
pub use write::Output;
pub use write::write_error;
pub use write::{
    create_if_absent, ensure_writable, free_name, has_contents, remove_leftovers, replace_file,
    replace_with, replace_without_sync, update_state,
};

/// Describes an error of the operating system in the current language, without its number. Rare
/// errors keep the system's own words.
pub fn os_error(error: &io::Error) -> String {
    let text = error.to_string();
    let english = text.split(" (os error ").next().unwrap_or_default();
    let chinese = match error.kind() {
        ErrorKind::NotFound => "文件或目录不存在",
        ErrorKind::PermissionDenied => "没有权限",
        ErrorKind::AlreadyExists => "文件已存在",
        ErrorKind::IsADirectory => "这是一个目录",
        ErrorKind::NotADirectory => "路径中有一段不是目录",
        ErrorKind::DirectoryNotEmpty => "目录不为空",
        ErrorKind::InvalidFilename => "文件名无效或过长",
        ErrorKind::ReadOnlyFilesystem => "文件系统是只读的",
        ErrorKind::StorageFull => "磁盘空间不足",
        ErrorKind::QuotaExceeded => "超出磁盘配额",
        ErrorKind::FileTooLarge => "文件过大",
        ErrorKind::UnexpectedEof => "数据不完整",
        ErrorKind::OutOfMemory => "内存不足",
        ErrorKind::BrokenPipe => "管道已关闭",
        ErrorKind::AddrInUse => "地址已被占用",
        ErrorKind::AddrNotAvailable => "本机没有这个地址",
        ErrorKind::ConnectionRefused => "连接被拒绝",
        ErrorKind::ConnectionReset => "连接被对方重置",
        ErrorKind::HostUnreachable => "主机不可达",
        ErrorKind::NetworkUnreachable => "网络不可达",
        ErrorKind::TimedOut => "操作超时",
        _ => english,
    };
    tr!("{english}", "{chinese}")
}

/// Like [`os_error`], with the path that the error is about.
pub fn path_error(path: &std::path::Path, error: &io::Error) -> Error {
    Error::new(Bilingual::new(|| os_error(error))).at(path.display()).caused_by(error.kind().into())
}

/// Quotes a word for a POSIX shell if necessary. An ordinary path of Windows keeps its single
/// backslashes, so that cmd and PowerShell read it too.
pub fn shell_quote(word: &str) -> Cow<'_, str> {
    let is_plain = |c: char| c.is_alphanumeric() || " ._-:/()".contains(c);
    let is_name = |part: &str| !part.is_empty() && part.chars().all(is_plain);
    if word.contains('\\') && word.split('\\').all(is_name) {
        return Cow::Owned(format!("\"{word}\""));
    }
    // Shell arguments cannot contain NUL.
    shlex::try_quote(word)
        .unwrap_or_else(|_| Cow::Owned(shell_quote(&word.replace('\0', "")).into_owned()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_shell_reads_quoted_words_back() {
        for word in [
            "plain.toml",
            "my file.toml",
            "$(id)",
            "it's",
            "a\"b",
            "",
            "~",
            "-x;y",
            "多 字",
            r"C:\my runs\a.toml",
            r"\\host\a",
            r"a\",
            r"a\$b",
        ] {
            let split =
                shlex::split(&format!("slotscope run {}", shell_quote(word))).expect("whole");
            assert_eq!(split, ["slotscope", "run", word]);
        }
        assert_eq!(shell_quote("plain.toml"), "plain.toml");
        assert_eq!(shell_quote(r"C:\my runs\a.toml"), r#""C:\my runs\a.toml""#);
    }
}
