//! Counters for INFO.

use std::collections::BTreeMap;

use super::command::Spec;

/// A first word of this length or more is not an error code.
const CODE_LEN_LIMIT: usize = 32;

/// Counters since startup or the last CONFIG RESETSTAT. redis: redisServer stat_* @7.0.15
#[derive(Clone, Debug, Default)]
pub struct Stats {
    /// Number of executed commands. Rejected commands are not counted.
    pub commands: u64,
    pub connections: u64,
    pub keyspace_hits: u64,
    pub keyspace_misses: u64,
    pub rdb_saves: u64,
    pub expired_keys: u64,
    /// The number of error replies, keyed by error code.
    pub errors: BTreeMap<String, u64>,
    pub error_replies: u64,
    /// Per-command counters, in order of first use.
    by_command: Vec<(&'static Spec, Calls)>,
    /// The index in `by_command` of the most recently used command.
    last_used: usize,
}

/// Call counters for one command. redis: redisCommand @7.0.15
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Calls {
    pub executed: u64,
    pub rejected: u64,
    pub failed: u64,
}

impl Stats {
    pub fn calls_mut(&mut self, spec: &'static Spec) -> &mut Calls {
        let is_it = |(known, _): &(&Spec, Calls)| std::ptr::eq(*known, spec);
        if !self.by_command.get(self.last_used).is_some_and(is_it) {
            self.last_used =
                self.by_command.iter().position(is_it).unwrap_or(self.by_command.len());
            if self.last_used == self.by_command.len() {
                self.by_command.push((spec, Calls::default()));
            }
        }
        let (_, calls) = &mut self.by_command[self.last_used];
        calls
    }

    /// Returns all commands that have been called, with their counters.
    pub fn by_command(&self) -> &[(&'static Spec, Calls)] {
        &self.by_command
    }

    /// Counts an error reply. redis: afterErrorReply @7.0.15
    pub fn count_error(&mut self, text: &str) {
        self.error_replies += 1;
        let code = match text.split_once(' ') {
            Some((code, _)) if code.len() < CODE_LEN_LIMIT => code,
            _ => "ERR",
        };
        *self.errors.entry(code.to_string()).or_default() += 1;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn counts_errors_by_code() {
        let mut stats = Stats::default();
        for text in ["MOVED 1 127.0.0.1:7000", "ERR syntax error", "MOVED 2 127.0.0.1:7000"] {
            stats.count_error(text);
        }
        assert_eq!(
            (
                stats.error_replies,
                stats.errors.get("MOVED").copied(),
                stats.errors.get("ERR").copied()
            ),
            (3, Some(2), Some(1))
        );
    }
}
