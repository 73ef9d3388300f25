//! A replica's connection to its master, and what the master answered while it was down.

use super::data_history::MAX_RECORDS;
use super::distance;
use super::ties::{Upstream, connects_to};
use super::verdict::Quote;
use engine::base::{Dur, tr};
use engine::trace::Fact;
use engine::trace::read::captures;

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

/// A time in which a replica heard nothing from the master that it had been connected to.
pub(super) struct Silence {
    pub master: Upstream,
    pub first: Quote,
    /// The first and the last line of an unbroken series of refused connections.
    pub refusals: Option<(Quote, Quote)>,
    /// The line in which the master answered again.
    pub answer: Option<Quote>,
    /// Whether it has answered, or the replica has another master.
    pub is_over: bool,
}

/// A replica tries again every second.
pub(super) const MAX_RETRY_TIME: Dur = Dur::secs(2);

/// When a replica heard from its master. A link can be down while the master works.
#[derive(Default)]
pub(super) struct MasterContact {
    answers: Vec<AnswerPeriod>,
    /// The refusals since the last sync.
    rejection: Option<Rejection>,
    /// When the master stopped answering, if it has not answered since.
    pub silent_since: Option<u64>,
    pub silences: Vec<Silence>,
    /// The address from which the last answer came.
    answered_by: Option<String>,
}

impl Silence {
    fn has_other_address_than(&self, master: &Upstream) -> bool {
        self.master.address.is_some() && self.master.address != master.address
    }

    fn record_refusal(&mut self, line: &Quote, master: &Upstream) {
        // A log that begins late names the master only when the replica connects again.
        self.master.clone_from(master);
        let (_, last) = self.refusals.get_or_insert_with(|| (line.clone(), line.clone()));
        if distance(last.clock, line.clock) <= MAX_RETRY_TIME * 2 {
            last.clone_from(line);
        }
    }
}

impl MasterContact {
    /// Applies a line of a replica that follows `master`.
    pub fn process_line(&mut self, line: &Quote, fact: Option<&Fact>, master: &Upstream) {
        if self.open_silence().is_some_and(|silence| silence.has_other_address_than(master)) {
            self.end_silence(None);
        }
        match fact {
            Some(Fact::SyncDone | Fact::PartialResync { .. }) => {
                self.rejection = None;
                self.silent_since = None;
                self.end_silence(Some(line));
            }
            Some(Fact::Reconfigured { .. } | Fact::ReplicaofEnabled { .. }) => {
                self.rejection = None;
            }
            Some(Fact::FullResync { .. }) => self.record_answer(line, master),
            Some(Fact::MasterLinkLost | Fact::MasterTimedOut) => self.record_loss(line, master),
            Some(Fact::MasterModeEnabled { .. } | Fact::ElectionWon { .. } | Fact::TakingOver) => {
                self.end_silence(None);
            }
            Some(_) => {}
            None => self.process_text(line, master),
        }
    }

    fn process_text(&mut self, line: &Quote, master: &Upstream) {
        let text = line.text.as_str();
        let now = line.clock;
        if let Some(code) = rejection_code(text) {
            self.record_answer(line, master);
            self.rejection.get_or_insert(Rejection { code, first: now, last: now }).last = now;
        } else if is_sync_error(text) {
            self.silent_since.get_or_insert(now);
            if is_refusal(text) && self.answered_by.is_some() && self.answered_by == master.address
            {
                self.record_loss(line, master);
            }
            if is_refusal(text)
                && let Some(silence) = self.open_silence()
            {
                silence.record_refusal(line, master);
            }
        } else if captures("Master replied to PING", text).is_some() {
            self.record_answer(line, master);
        } else if connects_to(text).is_some()
            && let Some(answers) = self.answers.last_mut()
        {
            answers.next_attempt.get_or_insert(now);
        }
    }

    fn open_silence(&mut self) -> Option<&mut Silence> {
        self.silences.last_mut().filter(|silence| !silence.is_over)
    }

    fn record_loss(&mut self, line: &Quote, master: &Upstream) {
        self.silent_since.get_or_insert(line.clock);
        if self.open_silence().is_none() && self.silences.len() < MAX_RECORDS {
            self.silences.push(Silence {
                master: master.clone(),
                first: line.clone(),
                refusals: None,
                answer: None,
                is_over: false,
            });
        }
    }

    fn end_silence(&mut self, answer: Option<&Quote>) {
        if let Some(silence) = self.open_silence() {
            silence.answer = answer.cloned();
            silence.is_over = true;
        }
    }

    fn record_answer(&mut self, line: &Quote, master: &Upstream) {
        self.answered_by.clone_from(&master.address);
        let now = line.clock;
        self.silent_since = None;
        self.end_silence(Some(line));
        match self.answers.last_mut() {
            Some(answers) if distance(answers.last, now) <= MAX_RETRY_TIME => {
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
            return Some(tr!("{name} was rejected with {code}.", "{name} 遭到拒绝（{code}）。"));
        }
        let time = distance(*first, *last).rounded();
        Some(tr!(
            "{name} was rejected with {code} for {time}.",
            "{name} 遭到拒绝（{code}），持续了 {time}。"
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

/// Returns whether an error says that no process listens at the master's address.
pub(super) fn is_refusal(error: &str) -> bool {
    error.ends_with("Connection refused")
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
