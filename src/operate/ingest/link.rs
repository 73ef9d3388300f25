//! A replica's connection to its master, and what the master answered while it was down.

use super::distance;
use super::ties::connects_to;
use super::verdict::Quote;
use crate::base::{Dur, tr};
use crate::trace::Fact;
use crate::trace::read::{Line, captures};

/// A replica's connection to its master.
#[derive(Default)]
pub(super) enum MasterLink {
    #[default]
    Unknown,
    /// With the line that ends the sync.
    Up(Quote),
    /// With the latest error, or else the line that shows the loss.
    Down(Quote),
}

impl MasterLink {
    /// Returns the line that ends the sync, if the link is still up.
    pub fn synced(&self) -> Option<&Quote> {
        if let MasterLink::Up(line) = self { Some(line) } else { None }
    }
}

/// A period in which the master answered each attempt to sync.
struct AnswerPeriod {
    first: u64,
    last: u64,
    /// The first attempt after `last`.
    next_attempt: Option<u64>,
}

/// A period in which the master refused to sync.
struct Rejection {
    code: &'static str,
    first: u64,
    last: u64,
}

/// When a replica heard from its master. A link can be down while the master works.
#[derive(Default)]
pub(super) struct MasterContact {
    answers: Vec<AnswerPeriod>,
    /// The refusals since the last sync.
    rejection: Option<Rejection>,
    /// When the master stopped answering, if it has not answered since.
    pub silent_since: Option<u64>,
}

impl MasterContact {
    pub fn process_line(&mut self, line: &Line<'_>, fact: Option<&Fact>) {
        let now = line.clock;
        match fact {
            Some(Fact::SyncDone | Fact::PartialResync { .. }) => {
                self.rejection = None;
                self.silent_since = None;
            }
            Some(Fact::Reconfigured { .. } | Fact::ReplicaofEnabled { .. }) => {
                self.rejection = None;
            }
            Some(Fact::FullResync { .. }) => self.record_answer(now),
            Some(Fact::MasterLinkLost | Fact::MasterTimedOut) => {
                self.silent_since.get_or_insert(now);
            }
            Some(_) => {}
            None => self.process_text(line.text, now),
        }
    }

    fn process_text(&mut self, text: &str, now: u64) {
        if let Some(code) = rejection_code(text) {
            self.record_answer(now);
            self.rejection.get_or_insert(Rejection { code, first: now, last: now }).last = now;
        } else if is_sync_error(text) {
            self.silent_since.get_or_insert(now);
        } else if captures("Master replied to PING", text).is_some() {
            self.record_answer(now);
        } else if connects_to(text).is_some()
            && let Some(answers) = self.answers.last_mut()
        {
            answers.next_attempt.get_or_insert(now);
        }
    }

    fn record_answer(&mut self, now: u64) {
        /// A replica tries again every second.
        const PAUSE: Dur = Dur::secs(2);
        self.silent_since = None;
        match self.answers.last_mut() {
            Some(answers) if distance(answers.last, now) <= PAUSE => {
                answers.last = now;
                answers.next_attempt = None;
            }
            _ => self.answers.push(AnswerPeriod { first: now, last: now, next_attempt: None }),
        }
    }

    /// Returns when the master fell silent, given that the link broke at `broke` and that the
    /// failure was noticed at `noticed`. `None` if the master was still answering then.
    pub fn master_lost_at(&self, broke: u64, noticed: u64) -> Option<u64> {
        let is_between = |answers: &&AnswerPeriod| answers.last > broke && answers.first <= noticed;
        let Some(answers) = self.answers.iter().rfind(is_between) else { return Some(broke) };
        if answers.last > noticed {
            return None;
        }
        Some(answers.next_attempt.filter(|at| *at <= noticed).unwrap_or(answers.last))
    }

    /// Says that the master has refused to sync with the replica `name`, if it has.
    pub fn describe_rejection(&self, name: &str) -> Option<String> {
        let Rejection { code, first, last } = self.rejection.as_ref()?;
        if distance(*first, *last) < Dur::secs(1) {
            return Some(tr!(
                "The master rejected {name} with {code}.",
                "主节点以 {code} 拒绝了 {name}。"
            ));
        }
        let time = distance(*first, *last).rounded();
        Some(tr!(
            "The master rejected {name} with {code} for {time}.",
            "主节点以 {code} 拒绝 {name}，持续了 {time}。"
        ))
    }
}

/// Returns whether a replica says in this line why it could not sync with its master.
pub(super) fn is_sync_error(text: &str) -> bool {
    const ERRORS: [&str; 12] = [
        "Error condition on socket for SYNC",
        "Unable to connect to master",
        "Timeout connecting to the master",
        "Timeout receiving bulk data from master",
        "Error reply to PING from master",
        "Unable to AUTH to master",
        "(Non critical) Master does not understand REPLCONF ~NOAUTH",
        "Unexpected reply to PSYNC from master",
        "Master is currently unable to PSYNC",
        "Master did not respond to command during SYNC handshake",
        "Master aborted replication with an error",
        "I/O error trying to sync with master",
    ];
    ERRORS.iter().any(|phrase| captures(phrase, text).is_some())
}

/// Returns the code of the error reply, if the line says that a running master refused to sync.
/// LOADING and NOMASTERLINK do not count, because they end by themselves.
pub(super) fn rejection_code(text: &str) -> Option<&'static str> {
    const CODES: [&str; 7] = ["WRONGPASS", "NOAUTH", "NOPERM", "DENIED", "MISCONF", "BUSY", "ERR"];
    if !is_sync_error(text) {
        return None;
    }
    let mut words = text.split(|c: char| !c.is_ascii_alphabetic());
    words.find_map(|word| CODES.into_iter().find(|code| *code == word))
}
