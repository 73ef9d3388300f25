//! Parses a script's shebang line, such as `#!lua flags=no-writes,allow-stale`.

use crate::redis::server::command::prop;
use crate::resp::split_args;

/// The flags that a script declares. Without a shebang it has [`Flags::NONE`]. redis: script.h
/// SCRIPT_FLAG_* @7.0.15
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Flags(u8);

/// redis: script.c scripts_flags_def @7.0.15
const NAMES: [(&str, Flags); 5] = [
    ("no-writes", Flags::NO_WRITES),
    ("allow-oom", Flags::ALLOW_OOM),
    ("allow-stale", Flags::ALLOW_STALE),
    ("no-cluster", Flags::NO_CLUSTER),
    ("allow-cross-slot-keys", Flags::CROSS_SLOT),
];

impl Flags {
    /// Marks a script without a shebang. redis: script.h SCRIPT_FLAG_EVAL_COMPAT_MODE @7.0.15
    pub const NONE: Flags = Flags(1);
    pub const NO_WRITES: Flags = Flags(2);
    pub const ALLOW_OOM: Flags = Flags(4);
    pub const ALLOW_STALE: Flags = Flags(8);
    pub const NO_CLUSTER: Flags = Flags(16);
    pub const CROSS_SLOT: Flags = Flags(32);

    /// Returns whether any of these flags is set.
    pub fn has(self, any: Flags) -> bool {
        self.0 & any.0 != 0
    }

    /// Returns the effective command flags of EVAL or EVALSHA for a script with these flags. `own`
    /// holds the flags from the command table.
    ///
    /// redis: scriptFlagsToCmdFlags @7.0.15
    pub fn props(self, own: u32) -> u32 {
        if self.has(Flags::NONE) {
            return own;
        }
        let props = [
            (!self.has(Flags(Flags::ALLOW_OOM.0 | Flags::NO_WRITES.0)), prop::DENYOOM),
            (!self.has(Flags::NO_WRITES), prop::WRITE),
            (self.has(Flags::ALLOW_STALE), prop::STALE),
        ];
        let own = own & !(prop::STALE | prop::DENYOOM | prop::WRITE | prop::MAY_REPLICATE);
        props.iter().filter(|(yes, _)| *yes).fold(own, |props, (_, prop)| props | prop)
    }
}

/// Returns the flags of a script, and the length of its shebang without the line break. redis:
/// evalExtractShebangFlags @7.0.15
pub fn parse(text: &[u8]) -> Result<(Flags, usize), String> {
    if !text.starts_with(b"#!") {
        return Ok((Flags::NONE, 0));
    }
    let len = text.iter().position(|&b| b == b'\n').ok_or("Invalid script shebang")?;
    let words = split_args(&text[..len]).map_err(|_| "Invalid engine in script shebang")?;
    let mut words = words.iter().map(|w| String::from_utf8_lossy(w));
    let engine = words.next().unwrap_or_default();
    if engine != "#!lua" {
        return Err(format!("Unexpected engine in script shebang: {engine}"));
    }
    let mut flags = Flags(0);
    for word in words {
        let Some(names) = word.strip_prefix("flags=") else {
            return Err(format!("Unknown lua shebang option: {word}"));
        };
        for name in names.split(',').filter(|_| !names.is_empty()) {
            let known = NAMES.iter().find(|(known, _)| *known == name);
            let (_, flag) =
                known.ok_or_else(|| format!("Unexpected flag in script shebang: {name}"))?;
            flags.0 |= flag.0;
        }
    }
    Ok((flags, len))
}

#[test]
fn parses_flags() {
    let parse = |text: &str| parse(text.as_bytes());
    assert_eq!(parse("return 1"), Ok((Flags::NONE, 0)));
    assert_eq!(parse("#!lua\nreturn 1"), Ok((Flags(0), 5)));
    assert_eq!(parse("#!lua flags=\n"), Ok((Flags(0), 12)));
    assert_eq!(parse("#!lua flags=no-writes,allow-stale\n"), Ok((Flags(2 | 8), 33)));
    for (text, why) in [
        ("#!lua", "Invalid script shebang"),
        ("#!lua \"\n", "Invalid engine in script shebang"),
        ("#!python\n", "Unexpected engine in script shebang: #!python"),
        ("#!lua name=x\n", "Unknown lua shebang option: name=x"),
        ("#!lua flags=no-writes,\n", "Unexpected flag in script shebang: "),
    ] {
        assert_eq!(parse(text), Err(why.to_string()));
    }
    let props = |flags: Flags| flags.props(prop::STALE | prop::MAY_REPLICATE);
    assert_eq!(props(Flags::NONE), prop::STALE | prop::MAY_REPLICATE);
    assert_eq!(props(Flags(0)), prop::WRITE | prop::DENYOOM);
    assert_eq!(props(Flags::NO_WRITES), 0);
    assert_eq!(props(Flags::ALLOW_STALE), prop::WRITE | prop::DENYOOM | prop::STALE);
}
