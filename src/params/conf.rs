//! Parses redis.conf and sentinel.conf, and reports all errors with their positions.

use std::ops::RangeInclusive;
use std::{fmt, ops::Range, path::Path};

use super::effect::{self, ignored_sentinel_option, ignored_setting};
use super::sentinel::{self, LineMistake, SUBDIRECTIVES, SentinelConf, SentinelLine};
use super::{
    Config, DIRECTIVES, Directive, Kind, LATER, LOAD_MODULE, Source, did_you_mean, directive,
    later, nearest,
};
use crate::base::{Error, tr};
use crate::files::lookalike::{self, Lookalike};
use crate::files::too_large;
use crate::report::counted;
use crate::report::{excerpt, reported_by};
use crate::resp::split_words;

/// Maximum size of a configuration file, about ten times the size of the largest one that ships
/// with Redis.
pub const MAX_CONF_BYTES: usize = 1 << 20;

/// Number of errors after which parsing stops.
pub const MAX_CONF_ERRORS: usize = 50;

/// A valid configuration file.
#[derive(Clone, Debug)]
pub struct ConfFile {
    /// The resulting configuration of the server.
    pub config: Config,
    /// All lines that contain a directive, in file order.
    pub settings: Vec<Setting>,
    /// Directives that the simulator accepts but ignores, each listed once.
    pub unmodelled: Vec<Unmodelled>,
    /// The content of the `sentinel` lines, if the file was parsed as a sentinel.conf.
    pub sentinel: Option<SentinelConf>,
}

/// A line of a configuration file that contains a directive.
#[derive(Clone, Debug)]
pub struct Setting {
    /// The first word of the line, converted to lower case.
    pub name: String,
    /// The words after the name, unquoted.
    pub words: Vec<String>,
    /// The directive that the line sets. `None` for directives that are not in the table, such as
    /// `include`, `user` or the settings of modules.
    pub directive: Option<&'static Directive>,
    /// The position of the line, excluding leading and trailing whitespace.
    pub place: Place,
}

/// A directive that is accepted but has no effect.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Unmodelled {
    pub name: String,
    /// The line on which the directive first appears, counting from 1.
    pub line: usize,
    /// Why the directive has no effect, in a few words.
    pub why: &'static str,
}

/// A position in a configuration file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Place {
    /// Line number, starting at 1.
    pub line: usize,
    /// Byte offset in the file.
    pub start: usize,
    /// Length in bytes.
    pub len: usize,
}

/// An error in a configuration file. Its `Display` shows the line with a caret below it.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub struct ConfError {
    pub file: String,
    pub place: Place,
    /// Column of the first offending character, starting at 1.
    pub column: usize,
    /// The message that redis-server would print.
    pub message: String,
    /// An explanation of what is allowed.
    pub help: Option<String>,
    /// The most similar known name, if the name is unknown.
    pub nearest: Option<&'static str>,
    /// The line, shortened to fit on a screen.
    pub line_text: String,
    /// Position and width of the caret under `line_text`, in characters.
    pub caret: (usize, usize),
}

/// Parses a redis.conf. Reports all errors, up to [`MAX_CONF_ERRORS`].
///
/// Takes linear time. `file` is only used in messages.
///
/// deviates: does not follow `include` lines, because `follow_includes` does that first. Does not
/// check the rules of `user` lines or the command names of `rename-command` lines. Rejects
/// invisible and full-width characters in names, which Redis takes literally. redis: config.c
/// loadServerConfigFromString @7.0.15
pub fn parse_conf(file: &str, text: impl AsRef<[u8]>) -> Result<ConfFile, Vec<ConfError>> {
    parse(ConfReader::new(file, text.as_ref()))
}

/// Parses a sentinel.conf, which contains directives of redis.conf and `sentinel` lines.
///
/// redis: sentinel.c initSentinelConfig, loadSentinelConfigFromQueue @7.0.15
pub fn parse_sentinel_conf(file: &str, text: impl AsRef<[u8]>) -> Result<ConfFile, Vec<ConfError>> {
    let mut reader = ConfReader::new(file, text.as_ref());
    reader.expect_sentinel();
    parse(reader)
}

/// Parses a file of a real server, which may have directives and values that the model lacks.
pub(crate) fn parse_for_real_server(
    file: &str,
    text: &str,
    is_sentinel: bool,
) -> Result<ConfFile, Vec<ConfError>> {
    let mut reader = ConfReader::new(file, text.as_bytes());
    reader.accepts_unknown = true;
    if is_sentinel {
        reader.expect_sentinel();
    }
    parse(reader)
}

/// redis: sentinel.c REDIS_SENTINEL_PORT @7.0.15
pub const SENTINEL_PORT: u16 = 26379;

fn parse(mut reader: ConfReader<'_>) -> Result<ConfFile, Vec<ConfError>> {
    let text = reader.text;
    if text.len() > MAX_CONF_BYTES {
        reader.fail(Place { line: 1, start: 0, len: 0 }, too_large(MAX_CONF_BYTES as u64));
        return Err(reader.errors);
    }
    let is_binary = |&b: &u8| b < 0x20 && !matches!(b, b'\t' | b'\n' | b'\r' | 0x0c | 0x0b);
    if let Some(start) = text.iter().position(is_binary) {
        let line = 1 + text[..start].iter().filter(|&&b| b == b'\n').count();
        let what = tr!(
            "not a text file: it has the byte 0x{:02x}",
            "不是文本文件：含有字节 0x{:02x}",
            text[start]
        );
        reader.fail(Place { line, start, len: 1 }, what);
        return Err(reader.errors);
    }
    if !text.contains(&b'\n')
        && let Some(start) = text.iter().position(|&b| b == b'\r')
        && !text[start..].trim_ascii().is_empty()
    {
        let place = Place { line: 1, start, len: 1 };
        reader
            .fail(
                place,
                tr!(
                    "lines end with CR alone, so Redis would read the file as one line",
                    "各行只以 CR 结尾，Redis 会把整个文件读成一行"
                ),
            )
            .help = Some(tr!("save it with Unix line ends", "请用 Unix 换行符保存"));
        return Err(reader.errors);
    }
    reader.config.loglevel_was_set = true;
    let mut start = 0;
    for (number, line) in text.split(|&b| b == b'\n').enumerate() {
        reader.parse_line(number + 1, start, line);
        start += line.len() + 1;
        if reader.errors.len() >= MAX_CONF_ERRORS {
            break;
        }
    }
    reader.finish()
}

impl Config {
    /// Checks that a server with this configuration would start. The error is the message that the
    /// server logs or prints.
    ///
    /// redis: config.c loadServerConfigFromString, cluster.c clusterInit @7.0.15
    pub fn check_start(&self) -> Result<(), &'static str> {
        if self.cluster_enabled && self.replicaof.is_some() {
            return Err("replicaof directive not allowed in cluster mode");
        }
        if self.cluster_enabled && self.bus_port() > 65_535 {
            return Err("Redis port number too high. Cluster communication port is 10,000 port \
                        numbers higher than your Redis port. Your Redis port number must be \
                        55535 or less.");
        }
        if self.cluster_enabled && self.bind.is_empty() {
            return Err("No bind address is configured, but it is required for the Cluster bus.");
        }
        Ok(())
    }
}

const BAD: &str = "Bad directive or wrong number of arguments";

impl ConfError {
    pub(crate) fn is_bad_directive(&self) -> bool {
        self.message == reported_by("Redis", BAD)
    }

    pub(crate) fn error(&self) -> Error {
        let ConfError { file, place, column, message, line_text, caret, .. } = self;
        let marked = excerpt(line_text, caret.0, caret.1);
        Error::new(format!("{message}\n{marked}"))
            .at(format!("{file}:{}:{column}", place.line))
            .with_optional_help(self.help.clone().or(self.nearest.map(did_you_mean)))
    }
}

impl fmt::Display for ConfError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.error().fmt(f)
    }
}

/// Directives that Redis 7.0.15 accepts with one argument and ignores.
const DEPRECATED: [&str; 3] =
    ["list-max-ziplist-entries", "list-max-ziplist-value", "lua-replicate-commands"];

/// A directive that is not in the table, because Redis parses it separately.
struct Special {
    name: &'static str,
    arguments: RangeInclusive<usize>,
    why_unmodelled: Option<&'static str>,
}

static SPECIAL: [Special; 5] = [
    Special { name: "include", arguments: 1..=1, why_unmodelled: Some(effect::NO_INCLUDE.en) },
    Special { name: "rename-command", arguments: 2..=2, why_unmodelled: None },
    Special { name: "user", arguments: ONE_OR_MORE, why_unmodelled: Some(effect::SOME_USERS.en) },
    Special { name: "role", arguments: ONE_OR_MORE, why_unmodelled: Some(effect::NO_ROLES.en) },
    Special {
        name: "loadmodule",
        arguments: ONE_OR_MORE,
        why_unmodelled: Some(effect::NO_MODULES.en),
    },
];
const ONE_OR_MORE: RangeInclusive<usize> = 1..=usize::MAX;

/// Setting name prefixes of the modules that ship with Redis 8. Settings of other modules contain a
/// dot.
const MODULE_PREFIXES: [&str; 5] = ["search-", "ts-", "bf-", "cf-", "vset-"];

struct ConfReader<'a> {
    file: &'a str,
    text: &'a [u8],
    config: Config,
    settings: Vec<Setting>,
    unmodelled: Vec<Unmodelled>,
    errors: Vec<ConfError>,
    /// The `sentinel` lines of a sentinel.conf. `None` for a redis.conf.
    sentinel: Option<Vec<SentinelLine>>,
    /// Whether a `sentinel` line may have been dropped, because of unbalanced quotes or a
    /// lookalike.
    dropped_sentinel_line: bool,
    /// Lookalikes in the names of monitored masters. They are reported only along with other
    /// errors, since a name that is always written the same way works.
    master_name_lookalikes: Vec<(Place, Lookalike)>,
    /// Whether unknown directives and values are left for a real server to judge.
    accepts_unknown: bool,
}

impl<'a> ConfReader<'a> {
    fn new(file: &'a str, text: &'a [u8]) -> Self {
        ConfReader {
            file,
            text,
            config: Config::default(),
            settings: Vec::new(),
            unmodelled: Vec::new(),
            errors: Vec::new(),
            sentinel: None,
            dropped_sentinel_line: false,
            master_name_lookalikes: Vec::new(),
            accepts_unknown: false,
        }
    }

    fn expect_sentinel(&mut self) {
        self.config.port = SENTINEL_PORT;
        self.config.protected_mode = false;
        self.sentinel = Some(Vec::new());
    }

    fn parse_line(&mut self, line: usize, line_start: usize, bytes: &[u8]) {
        let blank = |b: &u8| matches!(b, b' ' | b'\t' | b'\r');
        let Some(first) = bytes.iter().position(|b| !blank(b)) else { return };
        let last = bytes.iter().rposition(|b| !blank(b)).unwrap_or(first);
        let start = line_start + first;
        let bytes = &bytes[first..=last];
        if bytes[0] == b'#' {
            return;
        }
        let place = Place { line, start, len: bytes.len() };
        let at = |from: usize, to: usize| Place { line, start: start + from, len: to - from };
        let text = str::from_utf8(bytes).unwrap_or_default();
        let master = master_name(text);
        for (from, found) in lookalike::strays(&text[..checked_len(text)]) {
            let place = at(from, from + found.found.len_utf8());
            if master.contains(&from) {
                self.master_name_lookalikes.push((place, found));
                continue;
            }
            self.dropped_sentinel_line = true;
            self.fail_on_lookalike(place, found);
            return;
        }
        let words = match split_words(bytes) {
            Ok(words) => words,
            Err(unbalanced) => {
                let end = (unbalanced.at + 1).min(bytes.len());
                let help = if unbalanced.at < bytes.len() {
                    tr!(
                        "a closing quote must be followed by a space or the end of the line",
                        "闭合的引号后面只能是空格或行尾"
                    )
                } else {
                    tr!(
                        "close the quote, or write it as \\\" inside double quotes",
                        "请补上结尾的引号；双引号内的引号要写成 \\\""
                    )
                };
                self.dropped_sentinel_line |= bytes.to_ascii_lowercase().starts_with(b"sentinel");
                let place = at(unbalanced.open, end.max(unbalanced.open + 1));
                self.fail_like_redis(place, "Unbalanced quotes in configuration line").help =
                    Some(help);
                return;
            }
        };
        let Some((head, rest)) = words.split_first() else { return };
        let name = super::c_string(&head.bytes).to_ascii_lowercase();
        let name_place = at(head.start, head.start + head.len);
        let values: Vec<String> = rest.iter().map(|word| super::c_string(&word.bytes)).collect();
        let values_place = match (rest.first(), rest.last()) {
            (Some(first), Some(last)) => at(first.start, last.start + last.len),
            _ => name_place,
        };
        let known = directive(&name);
        let later = later(&name);
        if let Some(kind) = known.map(|known| known.kind).or_else(|| later.map(|later| later.kind))
        {
            let words: Vec<&str> = values.iter().map(String::as_str).collect();
            if let Err(error) = self.config.set(&name, &words, Source::File)
                && !self.accepts_unknown
            {
                self.fail_like_redis(values_place, error.file_message()).help =
                    Some(kind.help(&name));
                return;
            }
            if let Some(ignored) = ignored_setting(&name, &values.join(" ")) {
                self.note_unmodelled(&ignored.name, line, ignored.why);
            } else if known.is_none() {
                self.note_unmodelled(&name, line, effect::ONLY_SOME_VERSIONS.en);
            }
        } else if name == "sentinel"
            && !values.is_empty()
            && let Some(lines) = &mut self.sentinel
        {
            let places = rest.iter().map(|word| at(word.start, word.start + word.len)).collect();
            lines.push(SentinelLine { words: values.clone(), places, whole: place });
            if let Some(ignored) = ignored_sentinel_option(&values[0]) {
                self.note_unmodelled(&ignored.name, line, ignored.why);
            }
        } else if let Err(LineMistake { place, message, help }) =
            self.parse_special(&name, &values, name_place, place)
            && (!self.accepts_unknown || is_kept_elsewhere(&name))
        {
            let nearest = nearest(name.trim_end_matches([':', '=']), suggestible_names());
            let error = self.fail_like_redis(place, message);
            if help.is_none() {
                error.nearest = nearest;
            }
            error.help = help;
            return;
        }
        if name == LOAD_MODULE {
            let folder = Path::new(self.file).parent().unwrap_or(Path::new(""));
            self.config.record_module(folder, values.clone());
        } else if !is_kept_elsewhere(&name) {
            self.config.record_line(&name, values.clone());
        }
        self.settings.push(Setting { name, words: values, directive: known, place });
    }

    /// Parses a line whose directive is not in the table.
    fn parse_special(
        &mut self,
        name: &str,
        values: &[String],
        name_place: Place,
        place: Place,
    ) -> Result<(), LineMistake> {
        let of_module = is_module_setting(name);
        let why = match SPECIAL.iter().find(|special| special.name == name) {
            Some(special) if special.arguments.contains(&values.len()) => {
                let Some(why) = special.why_unmodelled else { return Ok(()) };
                why
            }
            Some(Special { arguments, .. }) => {
                let help = arity_help(name, *arguments.start(), *arguments.end());
                return Err(LineMistake { place, message: BAD, help: Some(help) });
            }
            None if DEPRECATED.contains(&name) && values.len() == 1 => effect::OBSOLETE.en,
            None if DEPRECATED.contains(&name) => {
                return Err(LineMistake {
                    place,
                    message: BAD,
                    help: Some(arity_help(name, 1, 1)),
                });
            }
            None if of_module && values.is_empty() => {
                let message = "Module config specified without value";
                return Err(LineMistake { place: name_place, message, help: None });
            }
            None if of_module => effect::NO_MODULES.en,
            None if name == "sentinel" && values.is_empty() => effect::SENTINEL_MODE.en,
            None if name == "sentinel" => {
                let help =
                    tr!("this line belongs in sentinel.conf", "这一行应写在 sentinel.conf 中");
                let message = "sentinel directive while not in sentinel mode";
                return Err(LineMistake { place: name_place, message, help: Some(help) });
            }
            None => {
                let help = line_number_help(name);
                return Err(LineMistake { place: name_place, message: BAD, help });
            }
        };
        self.note_unmodelled(name, place.line, why);
        Ok(())
    }

    fn note_unmodelled(&mut self, name: &str, line: usize, why: &'static str) {
        if !self.unmodelled.iter().any(|other| other.name == name) && self.unmodelled.len() < 1000 {
            self.unmodelled.push(Unmodelled { name: name.into(), line, why });
        }
    }

    fn finish(mut self) -> Result<ConfFile, Vec<ConfError>> {
        if self.errors.is_empty()
            && let Err(message) = self.config.check_start()
        {
            let other = if self.config.bus_port() > 65_535 { "port" } else { "bind" };
            let culprit = if self.config.replicaof.is_some() { "replicaof" } else { other };
            let is_culprit =
                |setting: &&Setting| setting.directive.is_some_and(|d| d.name == culprit);
            let place = self.settings.iter().rev().find(is_culprit).map(|setting| setting.place);
            self.fail_like_redis(place.unwrap_or(Place { line: 1, start: 0, len: 0 }), message);
        }
        // If a `sentinel` line was dropped, skip all of them. The broken line may define a master,
        // in which case every other line about that master would produce a spurious error.
        let mut sentinel = None;
        let mut mistakes = Vec::new();
        if !self.dropped_sentinel_line
            && let Some(lines) = &self.sentinel
        {
            match sentinel::read(lines) {
                Ok(conf) => sentinel = Some(conf),
                Err(found) => mistakes = found,
            }
        }
        mistakes.truncate(MAX_CONF_ERRORS.saturating_sub(self.errors.len()));
        for LineMistake { place, message, help } in mistakes {
            let word = String::from_utf8_lossy(&self.text[place.start..place.start + place.len]);
            let name = nearest(&word, SUBDIRECTIVES.iter().map(|line| line.name));
            let error = self.fail_like_redis(place, message);
            if help.is_none() {
                error.nearest = name;
            }
            error.help = help;
        }
        for error in &mut self.errors {
            let Place { start, len, .. } = error.place;
            if let Some(found) =
                lookalike::first(&String::from_utf8_lossy(&self.text[start..start + len]))
            {
                error.help = Some(found.fix());
                error.nearest = None;
            }
        }
        if (1..MAX_CONF_ERRORS).contains(&self.errors.len())
            && let Some(&(place, found)) = self.master_name_lookalikes.first()
        {
            self.fail_on_lookalike(place, found);
        }
        let ConfReader { config, settings, unmodelled, errors, .. } = self;
        if errors.is_empty() {
            Ok(ConfFile { config, settings, unmodelled, sentinel })
        } else {
            Err(errors)
        }
    }

    fn fail_on_lookalike(&mut self, place: Place, found: Lookalike) {
        self.fail(place, tr!("unexpected character {found}", "这里不应出现字符 {found}")).help =
            Some(found.fix());
    }

    /// Records an error with the message that redis-server prints.
    fn fail_like_redis(&mut self, place: Place, message: &str) -> &mut ConfError {
        self.fail(place, reported_by("Redis", message))
    }

    /// Records an error along with its source line, truncated to [`MAX_QUOTED`] characters, and the
    /// caret position.
    fn fail(&mut self, place: Place, message: impl Into<String>) -> &mut ConfError {
        let from = self.text[..place.start].iter().rposition(|&b| b == b'\n').map_or(0, |i| i + 1);
        let to = self.text[from..]
            .iter()
            .position(|&b| b == b'\n')
            .map_or(self.text.len(), |i| from + i);
        let before = String::from_utf8_lossy(&self.text[from..place.start]);
        let column = before.chars().count();
        let skip = column.saturating_sub(MAX_QUOTED / 2);
        let shown = &self.text[from..to.min(place.start + 4 * MAX_QUOTED)];
        let line = String::from_utf8_lossy(shown);
        let tidy = |c: char| if c.is_control() { ' ' } else { c };
        let line_text: String =
            line.trim_end().chars().skip(skip).take(MAX_QUOTED).map(tidy).collect();
        let end = (place.start + place.len).min(to).max(place.start);
        let width = String::from_utf8_lossy(&self.text[place.start..end]).chars().count();
        let caret = (column - skip, width.clamp(1, MAX_QUOTED - (column - skip)));
        self.errors.push(ConfError {
            file: self.file.into(),
            place,
            column: column + 1,
            message: message.into(),
            help: None,
            nearest: None,
            line_text,
            caret,
        });
        self.errors.last_mut().expect("just pushed")
    }
}

/// Returns whether a directive or an option of `sentinel` takes free text, such as a password, a
/// path or a title. Any character may be meant there.
pub(crate) fn takes_free_text(name: &str) -> bool {
    const OTHERS: &str = "auth-pass auth-user sentinel-pass sentinel-user notification-script \
                          client-reconfig-script user include loadmodule rename-command";
    const ADDRESSES: [&str; 4] = [
        "bind-source-addr",
        "cluster-announce-ip",
        "cluster-announce-hostname",
        "replica-announce-ip",
    ];
    let is_text = |kind: Kind| matches!(kind, Kind::Text(_));
    OTHERS.split(' ').any(|other| other.eq_ignore_ascii_case(name))
        || directive(name).is_some_and(|d| is_text(d.kind) && !ADDRESSES.contains(&d.name))
        || later(name).is_some_and(|later| is_text(later.kind))
}

/// Returns the length of the part of a line in which lookalikes are mistakes: the directive with
/// its names and numbers, up to any free text.
fn checked_len(line: &str) -> usize {
    let words: Vec<&str> = line.split_ascii_whitespace().take(4).collect();
    let last = match words[..] {
        [name, ..] if takes_free_text(name) || is_module_setting(name) => name,
        [name, option, master, _] if is_sentinel(name) && takes_free_text(option) => master,
        [name, option, _] if is_sentinel(name) && takes_free_text(option) => option,
        _ => return line.len(),
    };
    range_in(line, last).end
}

/// Returns the position of the master's name in a `sentinel` line. Empty if there is none.
fn master_name(line: &str) -> Range<usize> {
    match line.split_ascii_whitespace().take(4).collect::<Vec<_>>()[..] {
        [name, _, master, _] if is_sentinel(name) => range_in(line, master),
        _ => 0..0,
    }
}

/// Returns whether a real server gets these lines from a node's access control or its sentinel
/// configuration, or has them replaced by the included text.
fn is_kept_elsewhere(name: &str) -> bool {
    ["include", "rename-command", "sentinel", "user"].contains(&name)
}

fn is_sentinel(word: &str) -> bool {
    word.eq_ignore_ascii_case("sentinel")
}

/// Returns the position of `word`, which must be a slice of `line`.
fn range_in(line: &str, word: &str) -> Range<usize> {
    let start = word.as_ptr() as usize - line.as_ptr() as usize;
    start..start + word.len()
}

/// Returns whether a name has the form `module.setting`, or belongs to a module of Redis 8.
fn is_module_setting(name: &str) -> bool {
    let is_word = |word: &str| {
        !word.is_empty() && word.chars().all(|c| c.is_ascii_alphanumeric() || "-_.".contains(c))
    };
    let is_dotted = name.split_once('.').is_some_and(|(module, setting)| {
        module.starts_with(|c: char| c.is_ascii_alphabetic()) && is_word(module) && is_word(setting)
    });
    is_dotted || MODULE_PREFIXES.iter().any(|start| name.starts_with(start))
}

fn arity_help(name: &str, min: usize, max: usize) -> String {
    let count = counted(min, "argument", "个参数");
    if min == max {
        tr!("`{name}` takes {count}", "`{name}` 需要 {count}")
    } else {
        tr!("`{name}` takes at least {count}", "`{name}` 至少需要 {count}")
    }
}

/// Returns help for a line that was copied together with its number.
fn line_number_help(name: &str) -> Option<String> {
    let rest = name.trim_start_matches(|c: char| c.is_ascii_digit());
    let digits = name.len() - rest.len();
    let number = &name[..digits + usize::from(rest.starts_with(['.', ')', ':']))];
    (digits > 0).then(|| tr!("remove the line number `{number}`", "请删除行号 `{number}`"))
}

/// Maximum number of characters that an error message quotes from a line of the file.
const MAX_QUOTED: usize = 120;

/// Returns the names that an error message may suggest.
fn suggestible_names() -> impl Iterator<Item = &'static str> {
    let table = DIRECTIVES.iter().flat_map(|d| [Some(d.name), d.alias]).flatten();
    let later = LATER
        .iter()
        .map(|later| later.name)
        .chain(super::later::NEW_NAMES.iter().map(|row| row.name));
    table.chain(SPECIAL.iter().map(|special| special.name)).chain(later)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::base::fuzz;
    use crate::params::SavePoint;

    fn errors(text: &str) -> Vec<String> {
        parse_conf("redis.conf", text).unwrap_err().iter().map(|e| e.to_string()).collect()
    }

    #[test]
    fn names_characters_that_only_look_like_spaces() {
        for (line, code) in [
            ("cluster-enabled\u{a0}yes", "U+00A0"),
            ("cluster-enabled yes\u{200b}", "U+200B"),
            ("\u{3000}port 7000", "U+3000"),
        ] {
            let found = errors(line);
            assert!(found[0].contains(&format!("unexpected character {code}")), "{found:?}");
            assert!(!found[0].contains("did you mean"), "{found:?}");
        }
    }

    #[test]
    fn parses_the_configuration_of_a_cluster_node() {
        let text = "\nport 7003\ncluster-enabled yes\ncluster-config-file \
                    nodes-7003.conf\ncluster-node-timeout 15000\nappendonly yes\nappendfilename \
                    \"appendonly-7003.aof\"\ndbfilename dump-7003.rdb\nlogfile \
                    \"redis-7003.log\"\ndir /opt/redis-cluster/7003\n";
        let file = parse_conf("redis.conf", text).unwrap();
        let config = &file.config;
        assert_eq!(
            (config.port, config.cluster_enabled, config.cluster_node_timeout),
            (7003, true, 15000)
        );
        assert_eq!(
            (config.appendfilename.as_str(), config.logfile.as_str()),
            ("appendonly-7003.aof", "redis-7003.log")
        );
        assert_eq!(
            (config.cluster_config_file.as_str(), config.bus_port()),
            ("nodes-7003.conf", 17003)
        );
        assert_eq!(file.settings.len(), 9);
        let quoted = &file.settings[5];
        assert_eq!(
            &text[quoted.place.start..][..quoted.place.len],
            "appendfilename \"appendonly-7003.aof\""
        );
        assert_eq!(quoted.place.line, 7);
        assert_eq!(file.unmodelled, []);
    }

    #[test]
    fn parses_repeated_quoted_and_unmodelled_lines() {
        let text = "save 900 1\nsave \"300 10\"\n  PORT\t7000 \r\nio-threads 4\nio-threads \
                    2\ninclude a.conf\nclient-output-buffer-limit replica 1gb 512mb \
                    60\nloadmodule x.so a b\nuser u on\nm.x 1\nrename-command FLUSHALL \
                    \"\"\nlua-replicate-commands yes\nsave 60 5\n# port x\n";
        let file = parse_conf("f", text).unwrap();
        let points: Vec<_> = file.config.save.iter().map(|p| (p.seconds, p.changes)).collect();
        assert_eq!(points, [(900, 1), (300, 10), (60, 5)]);
        assert_eq!(file.config.port, 7000);
        assert_eq!(file.config.client_output_buffer_limit.replica.hard_bytes, 1 << 30);
        let unmodelled: Vec<_> =
            file.unmodelled.iter().map(|u| (u.name.as_str(), u.line)).collect();
        assert_eq!(
            unmodelled,
            [
                ("io-threads", 4),
                ("include", 6),
                ("loadmodule", 8),
                ("user", 9),
                ("m.x", 10),
                ("lua-replicate-commands", 12)
            ]
        );
        assert_eq!(parse_conf("f", "save \"\"\n").unwrap().config.save, []);
        let last = parse_conf("f", "save 1 1\nsave \"\"\nsave 2 2").unwrap().config.save;
        assert_eq!(last, [SavePoint { seconds: 2, changes: 2 }]);
    }

    #[test]
    fn reports_all_errors_with_carets() {
        let text = "port 70000\ncluster-node-timout 5000\nappendonly maybe\nlogfile \"x\nhz 1 \
                    2\nsave 1\nsentinel monitor m 1 2 3\nport\n\tappendfsync  sometimes\n";
        let got = errors(text).join("\n");
        let want = "\
redis.conf:1:6: argument must be between 0 and 65535 inclusive
  | port 70000
  |      ^^^^^
  help: `port` takes: integer, 0 to 65535
redis.conf:2:1: Bad directive or wrong number of arguments
  | cluster-node-timout 5000
  | ^^^^^^^^^^^^^^^^^^^
  help: did you mean `cluster-node-timeout`?
redis.conf:3:12: argument must be 'yes' or 'no'
  | appendonly maybe
  |            ^^^^^
  help: `appendonly` takes: yes or no
redis.conf:4:9: Unbalanced quotes in configuration line
  | logfile \"x
  |         ^^
  help: close the quote, or write it as \\\" inside double quotes
redis.conf:5:4: wrong number of arguments
  | hz 1 2
  |    ^^^
  help: `hz` takes: integer, at least 0, per second
redis.conf:6:6: Invalid save parameters
  | save 1
  |      ^
  help: `save` takes: pairs of seconds and changes, or \"\"
redis.conf:7:1: sentinel directive while not in sentinel mode
  | sentinel monitor m 1 2 3
  | ^^^^^^^^
  help: this line belongs in sentinel.conf
redis.conf:8:1: wrong number of arguments
  | port
  | ^^^^
  help: `port` takes: integer, 0 to 65535
redis.conf:9:15: argument(s) must be one of the following: everysec, always, no
  |  appendfsync  sometimes
  |               ^^^^^^^^^
  help: `appendfsync` takes: one of everysec, always, no";
        assert_eq!(got, want);
    }

    #[test]
    fn detects_servers_that_would_not_start() {
        let got = errors("cluster-enabled yes\nreplicaof 127.0.0.1 6379\nhz 10");
        assert!(
            got[0].starts_with("redis.conf:2:1: replicaof directive not allowed in cluster mode"),
            "{}",
            got[0]
        );
        let got = errors("port 60000\ncluster-enabled yes");
        assert!(got[0].starts_with("redis.conf:1:1: Redis port number too high"), "{}", got[0]);
    }

    #[test]
    fn reports_odd_input_with_one_clear_error() {
        let got = parse_conf("f", b"port 1\n\x7fELF\x02\x01\0\0").unwrap_err();
        assert_eq!(got.len(), 1);
        assert_eq!(
            (got[0].place.line, got[0].message.as_str()),
            (2, "not a text file: it has the byte 0x02")
        );
        assert_eq!(parse_conf("f", vec![b'x'; MAX_CONF_BYTES + 1]).unwrap_err().len(), 1);
        assert_eq!(parse_conf("f", "x\n".repeat(1000)).unwrap_err().len(), MAX_CONF_ERRORS);
        assert!(parse_conf("f", "").is_ok());
        assert!(parse_conf("f", "# a node\rport 1\r").unwrap_err()[0].message.contains("CR alone"));
        assert!(parse_conf("f", "port 1\r").is_ok());
        let long = parse_conf("f", format!("port {}", "9".repeat(100_000))).unwrap_err();
        assert!(long[0].to_string().len() < 1000);
        assert!(parse_conf("f", "logfile \"\u{4e2d}\u{6587}\"\n# \u{ff}").is_ok());
    }

    const SAMPLE: &str = "# a node\nport 7000\ncluster-enabled yes\nsave 900 1 300 \
                          10\nclient-output-buffer-limit replica 256mb 64mb 60\nlogfile \"a \
                          \\\"b\\x41\"\nbind 127.0.0.1 ::1\nmaxmemory-clients \
                          5%\nlatency-tracking-info-percentiles 50 99.9\nreplicaof no \
                          one\r\nnotify-keyspace-events KEA\nappendfsync everysec\nrename-command \
                          A \"\"\noom-score-adj-values 1 2 3\n";

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(crate::base::fuzz::cases(500)))]

        #[test]
        fn mutated_files_are_read_or_refused(changes in fuzz::changes()) {
            let text = fuzz::mutate(SAMPLE.as_bytes(), &changes);
            match parse_conf("f", &text) {
                Ok(file) => {
                    for setting in &file.settings {
                        prop_assert!(setting.place.start + setting.place.len <= text.len());
                    }
                    // Setting a directive to the value that CONFIG GET reports must be a no-op.
                    for directive in DIRECTIVES {
                        let value = file.config.value(directive.name).unwrap();
                        let mut again = file.config.clone();
                        again.save_was_read = false;
                        if directive.name != "replicaof" && !value.contains(['"', '\'', '\\', '\0']) {
                            again.set(directive.name, &[&value], Source::File).unwrap();
                            prop_assert_eq!(again.value(directive.name).unwrap(), value);
                        }
                    }
                }
                Err(errors) => {
                    prop_assert!(!errors.is_empty() && errors.len() <= MAX_CONF_ERRORS);
                    for error in errors {
                        prop_assert!(error.place.start + error.place.len <= text.len());
                        prop_assert!(error.to_string().len() < 2000);
                    }
                }
            }
        }
    }
}
