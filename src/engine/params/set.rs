//! Changes a [`Config`], with CONFIG SET or with a line of a file.

use super::conf::BAD_DIRECTIVE;
use super::{Config, Directive, Kind, LocalAction, Source};
use super::{c_string, directive_at, directive_index, later};
use crate::base::Release;
use crate::resp::split_args;

/// Minimum size of the backlog after CONFIG SET, in bytes. redis: server.h
/// CONFIG_REPL_BACKLOG_MIN_SIZE @7.0.15
const MIN_BACKLOG: u64 = 16 << 10;

/// An error from CONFIG SET or from a line of redis.conf.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum SetError {
    /// The server's release has no such directive, or the number of arguments is wrong.
    #[error("Unknown option or number of arguments for CONFIG SET - '{0}'")]
    Unknown(String),
    /// The value is invalid, or the directive cannot be changed now.
    #[error("CONFIG SET failed (possibly related to argument '{name}') - {why}")]
    Refused { name: String, why: String },
    /// CONFIG SET was given an odd number of arguments.
    #[error("syntax error")]
    Syntax,
    /// The dataset is being loaded.
    #[error("Redis is loading the dataset in memory")]
    Loading,
}

impl SetError {
    /// Returns the error reply without its leading `-`, such as `ERR CONFIG SET failed ...`.
    pub fn reply(&self) -> String {
        match self {
            SetError::Loading => format!("LOADING {self}"),
            _ => format!("ERR {self}"),
        }
    }

    /// Returns the reason, as redis-server prints it for a line of its configuration file.
    pub fn file_message(&self) -> &str {
        match self {
            SetError::Refused { why, .. } => why,
            _ => BAD_DIRECTIVE,
        }
    }
}

/// The state of the server that CONFIG SET depends on.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct SetContext {
    /// Whether the dataset is being loaded.
    pub loading: bool,
    /// Whether the client is on the same host.
    pub local_client: bool,
}

impl Config {
    /// Sets a directive and returns whether its value changed.
    ///
    /// `File` accepts the arguments of a redis.conf line. A `save` line adds to previous ones, and
    /// no directive is immutable. `ConfigSet` accepts one argument, like CONFIG SET with a single
    /// pair.
    ///
    /// redis: config.c loadServerConfigFromString, configSetCommand @7.0.15
    pub fn set(&mut self, name: &str, words: &[&str], source: Source) -> Result<bool, SetError> {
        match source {
            Source::ConfigSet => {
                let &[value] = words else { return Err(SetError::Unknown(name.into())) };
                Ok(!self.config_set(&[name, value], SetContext::default())?.is_empty())
            }
            Source::File => {
                let index = directive_index(name).ok_or_else(|| SetError::Unknown(name.into()))?;
                self.read_file_words(index, words)
                    .map_err(|why| SetError::Refused { name: name.into(), why })
            }
        }
    }

    /// Executes CONFIG SET with the given arguments. Sets all pairs atomically, and returns the
    /// directives that changed.
    ///
    /// redis: config.c configSetCommand @7.0.15
    pub fn config_set<W: AsRef<[u8]>>(
        &mut self,
        words: &[W],
        context: SetContext,
    ) -> Result<Vec<&'static Directive>, SetError> {
        let words: Vec<String> = words.iter().map(|w| c_string(w.as_ref())).collect();
        if words.is_empty() || !words.len().is_multiple_of(2) {
            return Err(SetError::Syntax);
        }
        let assignments = self.check_assignments(&words, context)?;
        let mut next = self.clone();
        let mut changed = Vec::new();
        for Assignment { index, canonical, value } in assignments {
            let refuse = |why| SetError::Refused { name: canonical.into(), why };
            if next.assign(index, value).map_err(refuse)? {
                changed.push(directive_at(index));
            }
        }
        *self = next;
        Ok(changed)
    }

    /// Checks that CONFIG SET may change all directives in these pairs of names and values.
    fn check_assignments<'a>(
        &self,
        words: &'a [String],
        context: SetContext,
    ) -> Result<Vec<Assignment<'a>>, SetError> {
        let mut found: Vec<Assignment<'_>> = Vec::new();
        let (pairs, _) = words.as_chunks();
        for [name, value] in pairs {
            let (index, canonical) =
                self.lookup(name).ok_or_else(|| SetError::Unknown(name.clone()))?;
            let refuse = |why: &str| Err(SetError::Refused { name: name.clone(), why: why.into() });
            let directive = directive_at(index);
            if !directive.is_runtime() {
                return refuse("can't set immutable config");
            }
            if directive.is_protected() && !self.allows_protected(context) {
                return refuse("can't set protected config");
            }
            if context.loading && directive.is_denied_while_loading() {
                return Err(SetError::Loading);
            }
            if found.iter().any(|other| other.canonical == canonical) {
                return refuse("duplicate parameter");
            }
            found.push(Assignment { index, canonical, value });
        }
        Ok(found)
    }

    /// Applies one pair of CONFIG SET, and returns whether that counts as a change.
    fn assign(&mut self, index: usize, value: &str) -> Result<bool, String> {
        let directive = directive_at(index);
        let mut words: Vec<&str> = if !directive.kind.takes_many() {
            vec![value]
        } else if value.is_empty() {
            Vec::new()
        } else {
            value.split(' ').collect()
        };
        let old = self.text_at(index);
        let base = if directive.kind == Kind::Save { "" } else { &old };
        let new = read_words(directive, &mut words, base, Some(self.release))?;
        if new == old && !directive.is_volatile() {
            return Ok(false);
        }
        self.store_at(index, &new);
        if directive.name == "repl-backlog-size" {
            // redis: replication.c resizeReplicationBacklog @7.0.15. A configuration file may set a
            // smaller backlog.
            self.repl_backlog_size = self.repl_backlog_size.max(MIN_BACKLOG);
        }
        Ok(true)
    }

    fn allows_protected(&self, context: SetContext) -> bool {
        match self.enable_protected_configs {
            LocalAction::Yes => true,
            LocalAction::Local => context.local_client,
            LocalAction::No => false,
        }
    }

    /// redis: config.c loadServerConfigFromString @7.0.15
    fn read_file_words(&mut self, index: usize, words: &[&str]) -> Result<bool, String> {
        let kind = directive_at(index).kind;
        let mut split = split_words(kind, words)?;
        if kind == Kind::Notify {
            for word in &mut split {
                word.retain(|letter| !is_later_event(letter));
            }
        }
        let mut words: Vec<&str> = split.iter().map(String::as_str).collect();
        let old = self.text_at(index);
        let base = if kind == Kind::Save && !self.save_was_read { "" } else { &old };
        let new = read_words(directive_at(index), &mut words, base, None)?;
        self.save_was_read |= kind == Kind::Save;
        self.store_at(index, &new);
        Ok(new != old)
    }
}

/// One directive of a CONFIG SET command, with its new value.
struct Assignment<'a> {
    index: usize,
    /// The directive's name or alias that the command used, as the table spells it.
    canonical: &'static str,
    value: &'a str,
}

/// Returns whether a letter of `notify-keyspace-events` was added after Redis 7.0.15.
fn is_later_event(letter: char) -> bool {
    later::NEW_EVENTS.iter().any(|(letters, _)| letters.contains(letter))
}

/// Splits the arguments of a line. A single quoted argument may contain several values.
///
/// redis: config.c loadServerConfigFromString @7.0.15
fn split_words(kind: Kind, words: &[&str]) -> Result<Vec<String>, String> {
    match words {
        &[one] if kind.takes_many() && !one.is_empty() => {
            let words = split_args(one).map_err(|_| "Unbalanced quotes in configuration line")?;
            Ok(words.iter().map(|word| c_string(word)).collect())
        }
        _ if !kind.takes_many() && words.len() != 1 => Err("wrong number of arguments".into()),
        _ => Ok(words.iter().map(|word| word.to_string()).collect()),
    }
}

/// Parses a new value. Any part that `words` omits is taken from the old value, `base`. Values
/// introduced after Redis 7.0.15 are accepted if `release` supports them or is `None`.
fn read_words(
    directive: &Directive,
    words: &mut Vec<&str>,
    base: &str,
    release: Option<Release>,
) -> Result<String, String> {
    let had_words = !words.is_empty();
    let substitute = later::remove_later_values(directive.name, words, release);
    if had_words && words.is_empty() {
        // All words were later values, so there is nothing left for the parser of 7.0.15.
        return Ok(substitute.unwrap_or(base).into());
    }
    let new = directive.kind.read(words, base)?;
    match (substitute, directive.kind) {
        (Some(flag), Kind::Flags(_)) => Ok(format!("{new} {flag}")),
        _ => Ok(new),
    }
}
