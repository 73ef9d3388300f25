//! Parses a script's shebang line, such as `#!lua flags=no-writes,allow-stale`.

use crate::redis::server::command::CommandFlags;
use crate::resp::split_args;

bitflags::bitflags! {
    /// The flags that a script declares. redis: script.h SCRIPT_FLAG_* @7.0.15
    #[derive(Clone, Copy, Debug, PartialEq, Eq)]
    pub struct ScriptFlags: u8 {
        /// Marks a script without a shebang. redis: script.h SCRIPT_FLAG_EVAL_COMPAT_MODE @7.0.15
        const NO_SHEBANG = 1 << 0;
        const NO_WRITES = 1 << 1;
        const ALLOW_OOM = 1 << 2;
        const ALLOW_STALE = 1 << 3;
        const NO_CLUSTER = 1 << 4;
        const CROSS_SLOT = 1 << 5;
    }
}

/// redis: script.c scripts_flags_def @7.0.15
const NAMES: [(&str, ScriptFlags); 5] = [
    ("no-writes", ScriptFlags::NO_WRITES),
    ("allow-oom", ScriptFlags::ALLOW_OOM),
    ("allow-stale", ScriptFlags::ALLOW_STALE),
    ("no-cluster", ScriptFlags::NO_CLUSTER),
    ("allow-cross-slot-keys", ScriptFlags::CROSS_SLOT),
];

impl ScriptFlags {
    /// Returns the effective command flags of EVAL or EVALSHA for a script with these flags. `own`
    /// holds the flags from the command table.
    ///
    /// redis: scriptFlagsToCmdFlags @7.0.15
    pub fn props(self, own: CommandFlags) -> CommandFlags {
        if self.contains(ScriptFlags::NO_SHEBANG) {
            return own;
        }
        let mut props = own
            & !(CommandFlags::STALE
                | CommandFlags::DENYOOM
                | CommandFlags::WRITE
                | CommandFlags::MAY_REPLICATE);
        if !self.intersects(ScriptFlags::ALLOW_OOM | ScriptFlags::NO_WRITES) {
            props |= CommandFlags::DENYOOM;
        }
        if !self.contains(ScriptFlags::NO_WRITES) {
            props |= CommandFlags::WRITE;
        }
        if self.contains(ScriptFlags::ALLOW_STALE) {
            props |= CommandFlags::STALE;
        }
        props
    }
}

/// Returns the flags of a script, and the length of its shebang without the line break.
///
/// redis: evalExtractShebangFlags @7.0.15
pub fn parse(text: &[u8]) -> Result<(ScriptFlags, usize), String> {
    if !text.starts_with(b"#!") {
        return Ok((ScriptFlags::NO_SHEBANG, 0));
    }
    let len = text.iter().position(|&b| b == b'\n').ok_or("Invalid script shebang")?;
    let words = split_args(&text[..len]).map_err(|_| "Invalid engine in script shebang")?;
    let mut words = words.iter().map(|w| String::from_utf8_lossy(w));
    let engine = words.next().unwrap_or_default();
    if engine != "#!lua" {
        return Err(format!("Unexpected engine in script shebang: {engine}"));
    }
    let mut flags = ScriptFlags::empty();
    for word in words {
        let Some(names) = word.strip_prefix("flags=") else {
            return Err(format!("Unknown lua shebang option: {word}"));
        };
        if names.is_empty() {
            continue;
        }
        for name in names.split(',') {
            let known = NAMES.iter().find(|(known, _)| *known == name);
            let (_, flag) =
                known.ok_or_else(|| format!("Unexpected flag in script shebang: {name}"))?;
            flags |= *flag;
        }
    }
    Ok((flags, len))
}

#[test]
fn parses_flags() {
    let parse = |text: &str| parse(text.as_bytes());
    assert_eq!(parse("return 1"), Ok((ScriptFlags::NO_SHEBANG, 0)));
    assert_eq!(parse("#!lua\nreturn 1"), Ok((ScriptFlags::empty(), 5)));
    assert_eq!(parse("#!lua flags=\n"), Ok((ScriptFlags::empty(), 12)));
    assert_eq!(
        parse("#!lua flags=no-writes,allow-stale\n"),
        Ok((ScriptFlags::NO_WRITES | ScriptFlags::ALLOW_STALE, 33))
    );
    for (text, why) in [
        ("#!lua", "Invalid script shebang"),
        ("#!lua \"\n", "Invalid engine in script shebang"),
        ("#!python\n", "Unexpected engine in script shebang: #!python"),
        ("#!lua name=x\n", "Unknown lua shebang option: name=x"),
        ("#!lua flags=no-writes,\n", "Unexpected flag in script shebang: "),
    ] {
        assert_eq!(parse(text), Err(why.to_string()));
    }
    let props = |flags: ScriptFlags| flags.props(CommandFlags::STALE | CommandFlags::MAY_REPLICATE);
    assert_eq!(props(ScriptFlags::NO_SHEBANG), CommandFlags::STALE | CommandFlags::MAY_REPLICATE);
    assert_eq!(props(ScriptFlags::empty()), CommandFlags::WRITE | CommandFlags::DENYOOM);
    assert_eq!(props(ScriptFlags::NO_WRITES), CommandFlags::empty());
    assert_eq!(
        props(ScriptFlags::ALLOW_STALE),
        CommandFlags::WRITE | CommandFlags::DENYOOM | CommandFlags::STALE
    );
}
