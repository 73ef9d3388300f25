//! Reads a configuration file line by line, and collects its settings and errors.

use std::borrow::Cow;
use std::ops::RangeInclusive;
use std::path::Path;

use super::conf::{BAD_DIRECTIVE, StartObstacle};
use super::effect::{ignored_sentinel_option, ignored_setting};
use super::free_text::{checked_len, is_module_setting, master_name};
use super::ignored::Reason;
use super::later::NEW_NAMES;
use super::sentinel::{self, LineMistake, SUBDIRECTIVES, SentinelConf, SentinelLine};
use super::{
    ConfError, ConfFile, Config, DIRECTIVES, Kind, LATER, LOAD_MODULE, MAX_CONF_BYTES,
    MAX_CONF_ERRORS, Place, SENTINEL_PORT, Setting, Source, Unmodelled, any_directive, c_string,
    directive, nearest,
};
use crate::base::lookalike::{self, Lookalike};
use crate::base::tr;
use crate::base::wording::{counted, reported_by, too_large};
use crate::resp::{Unbalanced, Word, split_words};

/// Maximum number of characters that an error message quotes from a line of the file.
const MAX_QUOTED: usize = 120;

/// Maximum number of ignored directives that are listed.
const MAX_UNMODELLED: usize = 1000;

/// The place of an error that concerns the whole file.
const START_OF_FILE: Place = Place { line: 1, start: 0, len: 0 };

/// Directives that Redis 7.0.15 accepts with one argument and ignores.
const DEPRECATED: [&str; 3] =
    ["list-max-ziplist-entries", "list-max-ziplist-value", "lua-replicate-commands"];

/// A directive that is not in the table, because Redis parses it separately.
struct Special {
    name: &'static str,
    arguments: RangeInclusive<usize>,
    why_unmodelled: Option<Reason>,
}

static SPECIAL: [Special; 5] = [
    Special { name: "include", arguments: 1..=1, why_unmodelled: Some(Reason::NoInclude) },
    Special { name: "rename-command", arguments: 2..=2, why_unmodelled: None },
    Special { name: "user", arguments: ONE_OR_MORE, why_unmodelled: Some(Reason::SomeUsers) },
    Special { name: "role", arguments: ONE_OR_MORE, why_unmodelled: Some(Reason::NoRoles) },
    Special { name: "loadmodule", arguments: ONE_OR_MORE, why_unmodelled: Some(Reason::NoModules) },
];
const ONE_OR_MORE: RangeInclusive<usize> = 1..=usize::MAX;

/// A line that Redis would refuse, with its message.
struct Rejection {
    place: Place,
    message: String,
    hint: Hint,
}

/// What an error adds to its message.
enum Hint {
    None,
    Help(String),
    /// The known name that was probably meant.
    Nearest(&'static str),
}

impl Hint {
    fn nearest(word: &str, names: impl Iterator<Item = &'static str>) -> Hint {
        nearest(word, names).map_or(Hint::None, Hint::Nearest)
    }
}

pub(super) struct ConfReader<'a> {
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
    may_lack_sentinel_line: bool,
    /// Lookalikes in the names of monitored masters. They are reported only along with other
    /// errors, since a name that is always written the same way works.
    master_name_lookalikes: Vec<(Place, Lookalike)>,
    /// Whether unknown directives and values are left for a real server to judge.
    pub accepts_unknown: bool,
}

impl<'a> ConfReader<'a> {
    pub fn new(file: &'a str, text: &'a [u8]) -> Self {
        ConfReader {
            file,
            text,
            config: Config::default(),
            settings: Vec::new(),
            unmodelled: Vec::new(),
            errors: Vec::new(),
            sentinel: None,
            may_lack_sentinel_line: false,
            master_name_lookalikes: Vec::new(),
            accepts_unknown: false,
        }
    }

    pub fn expect_sentinel(&mut self) {
        self.config.port = SENTINEL_PORT;
        self.config.protected_mode = false;
        self.sentinel = Some(Vec::new());
    }

    pub fn read(mut self) -> Result<ConfFile, Vec<ConfError>> {
        self.check_is_text();
        if !self.errors.is_empty() {
            return Err(self.errors);
        }
        self.config.loglevel_was_set = true;
        let mut start = 0;
        for (number, line) in (1..).zip(self.text.split(|&b| b == b'\n')) {
            self.read_line(number, start, line);
            start += line.len() + 1;
            if self.errors.len() >= MAX_CONF_ERRORS {
                break;
            }
        }
        self.finish()
    }

    fn check_is_text(&mut self) {
        let text = self.text;
        let is_binary = |byte: &u8| *byte < b' ' && !b"\t\n\r\x0b\x0c".contains(byte);
        if text.len() > MAX_CONF_BYTES {
            self.fail(START_OF_FILE, too_large(MAX_CONF_BYTES as u64), Hint::None);
        } else if let Some(start) = text.iter().position(is_binary) {
            let line = 1 + text[..start].iter().filter(|&&b| b == b'\n').count();
            let message = tr!(
                "not a text file: it has the byte 0x{:02x}",
                "不是文本文件：含有字节 0x{:02x}",
                text[start]
            );
            self.fail(Place { line, start, len: 1 }, message, Hint::None);
        } else if !text.contains(&b'\n')
            && let Some(start) = text.iter().position(|&b| b == b'\r')
            && !text[start..].trim_ascii().is_empty()
        {
            let message = tr!(
                "lines end with CR alone, so Redis would read the file as one line",
                "各行只以 CR 结尾，Redis 会把整个文件读成一行"
            );
            let help = tr!("save it with Unix line ends", "请用 Unix 换行符保存");
            self.fail(Place { line: 1, start, len: 1 }, message, Hint::Help(help));
        }
    }

    fn read_line(&mut self, line: usize, line_start: usize, bytes: &[u8]) {
        let is_visible = |b: &u8| !matches!(b, b' ' | b'\t' | b'\r');
        let Some(first) = bytes.iter().position(is_visible) else { return };
        let last = bytes.iter().rposition(is_visible).unwrap_or(first);
        let bytes = &bytes[first..=last];
        let place = Place { line, start: line_start + first, len: bytes.len() };
        if bytes.starts_with(b"#") || !self.check_lookalikes(bytes, place) {
            return;
        }
        match split_words(bytes) {
            Ok(words) => self.read_words(&words, place),
            Err(unbalanced) => {
                self.may_lack_sentinel_line |= bytes.to_ascii_lowercase().starts_with(b"sentinel");
                self.fail_on_quotes(unbalanced, place);
            }
        }
    }

    /// Returns false if the line is rejected because of a lookalike.
    fn check_lookalikes(&mut self, bytes: &[u8], line: Place) -> bool {
        let text = str::from_utf8(bytes).unwrap_or_default();
        let master = master_name(text);
        for (offset, lookalike) in lookalike::strays(&text[..checked_len(text)]) {
            let place = line.part(offset, lookalike.found.len_utf8());
            if !master.as_ref().is_some_and(|name| name.contains(&offset)) {
                self.may_lack_sentinel_line = true;
                self.fail_on_lookalike(place, lookalike);
                return false;
            }
            self.master_name_lookalikes.push((place, lookalike));
        }
        true
    }

    fn read_words(&mut self, words: &[Word], place: Place) {
        let Some((head, arguments)) = words.split_first() else { return };
        let name = c_string(&head.bytes).to_ascii_lowercase();
        let words = arguments.iter().map(|word| c_string(&word.bytes)).collect();
        let setting = Setting { directive: directive(&name), name, words, place };
        match self.apply(&setting, head, arguments) {
            Ok(()) => self.keep(setting),
            Err(Rejection { place, message, hint }) => self.fail_like_redis(place, &message, hint),
        }
    }

    /// Applies a line. `head` and `arguments` have the positions of its words.
    fn apply(
        &mut self,
        setting: &Setting,
        head: &Word,
        arguments: &[Word],
    ) -> Result<(), Rejection> {
        let Setting { name, words, place, .. } = setting;
        if let Some(known) = any_directive(name) {
            let first = arguments.first().unwrap_or(head);
            let last = arguments.last().unwrap_or(head);
            let value_place = place.part(first.start, last.start + last.len - first.start);
            return self.set_directive(setting, known.kind, value_place);
        }
        if name == "sentinel"
            && let Some(option) = words.first()
            && let Some(lines) = &mut self.sentinel
        {
            let places = arguments.iter().map(|word| place.part(word.start, word.len)).collect();
            lines.push(SentinelLine { words: words.clone(), places, whole: *place });
            if let Some(ignored) = ignored_sentinel_option(option) {
                self.note_unmodelled(ignored, *place);
            }
            return Ok(());
        }
        match self.parse_special(name, words, place.part(head.start, head.len), *place) {
            Ok(()) => Ok(()),
            Err(_) if self.accepts_unknown && !is_kept_elsewhere(name) => Ok(()),
            Err(LineMistake { place, message, help }) => {
                let hint = match help {
                    Some(help) => Hint::Help(help),
                    None => Hint::nearest(name.trim_end_matches([':', '=']), suggestible_names()),
                };
                Err(Rejection { place, message: message.into(), hint })
            }
        }
    }

    fn set_directive(
        &mut self,
        setting: &Setting,
        kind: Kind,
        value_place: Place,
    ) -> Result<(), Rejection> {
        let name = &setting.name;
        let words: Vec<&str> = setting.words.iter().map(String::as_str).collect();
        if let Err(error) = self.config.set(name, &words, Source::File)
            && !self.accepts_unknown
        {
            let message = error.file_message().into();
            let hint = Hint::Help(kind.help(name));
            return Err(Rejection { place: value_place, message, hint });
        }
        if let Some(ignored) = ignored_setting(name, &words.join(" ")) {
            self.note_unmodelled(ignored, setting.place);
        } else if setting.directive.is_none() {
            self.note_unmodelled(Reason::OnlySomeVersions.for_setting(name), setting.place);
        }
        Ok(())
    }

    fn keep(&mut self, setting: Setting) {
        if setting.name == LOAD_MODULE {
            let folder = Path::new(self.file).parent().unwrap_or(Path::new(""));
            self.config.record_module(folder, setting.words.clone());
        } else if setting.name == "user" || !is_kept_elsewhere(&setting.name) {
            // Access control drops a user whose rules only a real server knows.
            self.config.record_line(&setting.name, setting.words.clone());
        }
        self.settings.push(setting);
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
                return Err(LineMistake { place, message: BAD_DIRECTIVE, help: Some(help) });
            }
            None if DEPRECATED.contains(&name) && values.len() == 1 => Reason::Obsolete,
            None if DEPRECATED.contains(&name) => {
                return Err(LineMistake {
                    place,
                    message: BAD_DIRECTIVE,
                    help: Some(arity_help(name, 1, 1)),
                });
            }
            None if of_module && values.is_empty() => {
                let message = "Module config specified without value";
                return Err(LineMistake { place: name_place, message, help: None });
            }
            None if of_module => Reason::NoModules,
            None if name == "sentinel" && values.is_empty() => Reason::SentinelMode,
            None if name == "sentinel" => {
                let help =
                    tr!("this line belongs in sentinel.conf", "这一行应写在 sentinel.conf 中");
                let message = "sentinel directive while not in sentinel mode";
                return Err(LineMistake { place: name_place, message, help: Some(help) });
            }
            None => {
                let help = line_number_help(name);
                return Err(LineMistake { place: name_place, message: BAD_DIRECTIVE, help });
            }
        };
        self.note_unmodelled(why.for_setting(name), place);
        Ok(())
    }

    fn note_unmodelled(&mut self, setting: Unmodelled, place: Place) {
        let is_listed = self.unmodelled.iter().any(|other| other.name == setting.name);
        if !is_listed && self.unmodelled.len() < MAX_UNMODELLED {
            self.unmodelled.push(Unmodelled { line: place.line, ..setting });
        }
    }

    fn finish(mut self) -> Result<ConfFile, Vec<ConfError>> {
        if self.errors.is_empty() {
            self.check_start();
        }
        let sentinel = self.read_sentinel_lines();
        if self.errors.is_empty() {
            let ConfReader { config, settings, unmodelled, .. } = self;
            return Ok(ConfFile { config, settings, unmodelled, sentinel });
        }
        if self.errors.len() < MAX_CONF_ERRORS
            && let Some(&(place, found)) = self.master_name_lookalikes.first()
        {
            self.fail_on_lookalike(place, found);
        }
        Err(self.errors)
    }

    /// If the server would not start, records an error at the line that is to blame.
    fn check_start(&mut self) {
        let Some(StartObstacle { directive, message }) = self.config.start_obstacle() else {
            return;
        };
        let is_culprit =
            |setting: &&Setting| setting.directive.is_some_and(|d| d.name == directive);
        let place = self.settings.iter().rfind(is_culprit).map(|setting| setting.place);
        self.fail_like_redis(place.unwrap_or(START_OF_FILE), message, Hint::None);
    }

    fn read_sentinel_lines(&mut self) -> Option<SentinelConf> {
        // The dropped line may define a master, in which case every other line about that master
        // would produce a spurious error.
        if self.may_lack_sentinel_line {
            return None;
        }
        let mut mistakes = match sentinel::read(self.sentinel.as_ref()?) {
            Ok(conf) => return Some(conf),
            Err(mistakes) => mistakes,
        };
        mistakes.truncate(MAX_CONF_ERRORS.saturating_sub(self.errors.len()));
        for LineMistake { place, message, help } in mistakes {
            let names = SUBDIRECTIVES.iter().map(|known| known.name);
            let hint = match help {
                Some(help) => Hint::Help(help),
                None => Hint::nearest(&self.text_at(place), names),
            };
            self.fail_like_redis(place, message, hint);
        }
        None
    }

    fn text_at(&self, place: Place) -> Cow<'a, str> {
        String::from_utf8_lossy(&self.text[place.start..place.start + place.len])
    }

    fn fail_on_quotes(&mut self, Unbalanced { open, at }: Unbalanced, line: Place) {
        let help = if at < line.len {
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
        let end = (at + 1).min(line.len).max(open + 1);
        let place = line.part(open, end - open);
        self.fail_like_redis(place, "Unbalanced quotes in configuration line", Hint::Help(help));
    }

    fn fail_on_lookalike(&mut self, place: Place, found: Lookalike) {
        let message = tr!("unexpected character {found}", "这里不应出现字符 {found}");
        self.fail(place, message, Hint::Help(found.fix()));
    }

    /// Records an error with the message that redis-server prints.
    fn fail_like_redis(&mut self, place: Place, message: &str, hint: Hint) {
        self.fail(place, reported_by("Redis", message), hint);
    }

    /// Records an error. A lookalike at the place is the likeliest cause, so it overrides the hint.
    fn fail(&mut self, place: Place, message: String, hint: Hint) {
        let (help, nearest) = match (lookalike::first(&self.text_at(place)), hint) {
            (Some(found), _) => (Some(found.fix()), None),
            (None, Hint::Help(help)) => (Some(help), None),
            (None, Hint::Nearest(name)) => (None, Some(name)),
            (None, Hint::None) => (None, None),
        };
        let Excerpt { column, line_text, caret } = excerpt(self.text, place);
        self.errors.push(ConfError {
            file: self.file.into(),
            place,
            column,
            message,
            help,
            nearest,
            line_text,
            caret,
        });
    }
}

/// The fields of a [`ConfError`] that show its line.
struct Excerpt {
    column: usize,
    line_text: String,
    caret: (usize, usize),
}

/// Quotes up to [`MAX_QUOTED`] characters of the line around a place.
fn excerpt(text: &[u8], place: Place) -> Excerpt {
    let is_newline = |byte: &u8| *byte == b'\n';
    let line_start = text[..place.start].iter().rposition(is_newline).map_or(0, |at| at + 1);
    let line_len = text[line_start..].iter().position(is_newline);
    let line_end = line_len.map_or(text.len(), |len| line_start + len);

    let column = count_chars(&text[line_start..place.start]);
    let skipped = column.saturating_sub(MAX_QUOTED / 2);
    let quoted_end = line_end.min(place.start + MAX_QUOTED * size_of::<char>());
    let line = String::from_utf8_lossy(&text[line_start..quoted_end]);
    let quoted = line.trim_end().chars().skip(skipped).take(MAX_QUOTED);
    let line_text = quoted.map(|c| if c.is_control() { ' ' } else { c }).collect();

    let marked_end = (place.start + place.len).min(line_end).max(place.start);
    let caret_start = column - skipped;
    let caret_width = count_chars(&text[place.start..marked_end]);
    let caret = (caret_start, caret_width.clamp(1, MAX_QUOTED - caret_start));
    Excerpt { column: column + 1, line_text, caret }
}

fn count_chars(bytes: &[u8]) -> usize {
    String::from_utf8_lossy(bytes).chars().count()
}

/// Returns whether a real server gets these lines from a node's access control or its sentinel
/// configuration, or has them replaced by the included text.
fn is_kept_elsewhere(name: &str) -> bool {
    ["include", "rename-command", "sentinel", "user"].contains(&name)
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

/// Returns the names that an error message may suggest.
fn suggestible_names() -> impl Iterator<Item = &'static str> {
    let table = DIRECTIVES.iter().flat_map(|d| [Some(d.name), d.alias]).flatten();
    let later = LATER.iter().map(|later| later.name).chain(NEW_NAMES.iter().map(|row| row.name));
    table.chain(SPECIAL.iter().map(|special| special.name)).chain(later)
}
