//! The reply to the latest command, and what it means in general. `finding` says what has come of
//! the command in this run.

mod finding;

use super::phrasebook::{self, Meaning};
use crate::player::connection;
use crate::player::stage::followed::words_of;
use crate::player::transcript::{CommandExchange, CommandStatus};
use engine::base::Bytes;
use engine::redis::server::command::{self, CommandFlags};
use engine::world::probe::command_writes::keys_of;
use engine::world::{World, plan::Action};
use slot::hash_tag;

/// A command whose reply the caption explains.
pub(super) struct Reply<'a> {
    pub exchange: &'a CommandExchange,
    pub action: &'a Action,
}

impl Reply<'_> {
    /// Returns the words of the Redis command, or those from `--cluster` on.
    fn words(&self) -> &[String] {
        if let Action::RedisCli { words, .. } = self.action
            && let Some(first) = words.iter().position(|word| word == "--cluster")
        {
            return &words[first..];
        }
        self.action.request().unwrap_or_default()
    }

    /// Returns the node that the command was sent to first.
    fn addressee(&self, w: &World) -> Option<usize> {
        connection::addressee(self.action, &w.plan)
    }

    fn has_flag(&self, flag: CommandFlags) -> bool {
        command::find(&words_of(self.words())).is_some_and(|it| it.spec.flags.contains(flag))
    }

    fn is_cluster_tool(&self) -> bool {
        self.words().first().is_some_and(|word| word == "--cluster")
    }

    fn keys(&self) -> Vec<Bytes> {
        keys_of(&words_of(self.words()))
    }

    fn error(&self) -> Option<&str> {
        let last = self.exchange.reply.last().and_then(|line| line.strip_prefix("(error) "));
        last.or_else(|| self.exchange.reply.first()?.strip_prefix("(error) "))
    }

    pub fn was_refused(&self) -> bool {
        matches!(self.exchange.status, CommandStatus::Failed | CommandStatus::Refused)
    }

    /// Returns the meaning of the error or, unless it was refused, of the command.
    pub fn meaning(&self) -> Option<&'static Meaning> {
        if self.was_refused() { phrasebook::error(self.error()?) } else { self.topic() }
    }

    /// Looks up the setting that the command names, or else the command.
    fn topic(&self) -> Option<&'static Meaning> {
        let setting = self.setting_name().and_then(phrasebook::setting);
        setting.or_else(|| phrasebook::command(self.words(), self.exchange.status))
    }

    /// Returns the help for a command that the phrasebook lacks.
    fn summary(&self) -> Option<&'static str> {
        if self.meaning().is_some() {
            return None;
        }
        Some(command::find(&words_of(self.words()))?.spec.summary.trim_end_matches('.'))
    }

    fn setting_name(&self) -> Option<&str> {
        let (command, arguments) = self.words().split_first()?;
        match (command.to_lowercase().as_str(), arguments) {
            ("config", [_, name, ..]) | ("sentinel", [_, _, name, ..]) => Some(name),
            _ => None,
        }
    }

    pub fn lesson(&self, w: &World) -> Option<&'static str> {
        match self.meaning().and_then(|meaning| meaning.lesson(&w.plan)) {
            None if w.is_cluster() => self.lesson_on_key(w),
            lesson => lesson,
        }
    }

    fn lesson_on_key(&self, w: &World) -> Option<&'static str> {
        let key = self.keys().into_iter().next()?;
        let has_tag = hash_tag(&key).len() < key.len();
        match self.exchange.redirects.first() {
            Some(hop) => phrasebook::error(&hop.error)?.lesson(&w.plan),
            None if has_tag => Some("lessons/08-hash-tags"),
            None => Some("lessons/06-hash-slots"),
        }
    }
}
