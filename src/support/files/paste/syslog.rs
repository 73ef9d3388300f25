//! The timestamps and headers that syslog, journald and container runtimes put before a line.

/// Returns the length of the timestamp at the start of a line: `2026-12-20T10:55:28.421Z`,
/// `Dec 20 10:55:28`.
pub(super) fn timestamp_len(text: &str) -> Option<usize> {
    let forms = ["0000-00-00T00:00:00", "AAA _0 00:00:00", "AAA 0 00:00:00"];
    let form = forms.into_iter().find(|form| starts_with_form(text, form))?;
    // Include the fraction of a second and the time zone.
    let end = text[form.len()..].find(|c: char| !(c.is_ascii_digit() || ".,+:-Z".contains(c)));
    Some(end.map_or(text.len(), |end| form.len() + end))
}

fn starts_with_form(text: &str, form: &str) -> bool {
    let fits = |(symbol, byte): (u8, u8)| match symbol {
        b'0' => byte.is_ascii_digit(),
        b'A' => byte.is_ascii_alphabetic(),
        b'_' => byte == b' ' || byte.is_ascii_digit(),
        b'T' => byte == b'T' || byte == b' ',
        _ => byte == symbol,
    };
    text.len() >= form.len() && form.bytes().zip(text.bytes()).all(fits)
}

/// The header that syslog and journald put after the date, such as `host redis-server[12]: `.
pub(super) struct Syslog<'a> {
    host: &'a str,
    program: &'a str,
    pub pid: u32,
    /// Length of the header in bytes.
    pub len: usize,
}

impl<'a> Syslog<'a> {
    pub fn read(text: &'a str) -> Option<Syslog<'a>> {
        let (host, rest) = text.split_once(' ')?;
        let (tag, _) = rest.split_once(' ')?;
        let word = tag.strip_suffix(':')?;
        let is_word = |w: &str| !w.is_empty() && !w.contains([':', '"', '{', '|']);
        let (program, pid) = match word.strip_suffix(']').and_then(|w| w.split_once('[')) {
            Some((program, pid)) => (program, pid.parse().ok()?),
            None => (word, 0),
        };
        let len = host.len() + 1 + tag.len() + 1;
        (is_word(host) && is_word(program)).then_some(Syslog { host, program, pid, len })
    }

    pub fn name(&self) -> String {
        format!("{}/{}", self.host, self.program)
    }

    /// Returns whether the line came from a Redis or Valkey server, rather than another program
    /// sharing the log.
    pub fn is_server(&self) -> bool {
        ["redis", "valkey", "sentinel"].iter().any(|name| self.program.contains(name))
    }
}
