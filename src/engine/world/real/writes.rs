//! Asks copies of real masters what they would do with a write. INFO does not show all that
//! decides it, such as a pause.

use super::RealProcess;
use crate::base::SimTime;
use crate::real_server::wire::Note;
use crate::redis::request::Command;
use crate::redis::server::refusal::Refusal;
use crate::resp::Value;
use crate::slot::key_slot;
use crate::trace::HostId;
use crate::world::probe::stances::Answer;
use crate::world::{World, host::Host};

/// The commands that can change the answer without logging anything.
const SILENT_COMMANDS: [&[u8]; 4] = [b"client", b"config", b"failover", b"shutdown"];

impl Host {
    /// Returns what a real process answered when it was last asked.
    pub(in crate::world) fn real_answer(&self) -> Option<Answer> {
        self.real.as_ref()?.process.as_ref()?.writes.answer
    }
}

impl RealProcess {
    /// Returns whether its cron can change the answer without logging anything.
    pub(super) fn has_write_limits(&self) -> bool {
        self.conf.min_replicas_to_write > 0 || self.conf.maxmemory > 0
    }
}

/// Returns whether a note has the CLIENT PAUSE of a real sentinel, whose bytes nobody parses.
pub(super) fn has_pause(note: &Note) -> bool {
    let Note::Data { bytes, .. } = note else { return false };
    memchr::memmem::find(bytes, b"\r\nPAUSE\r\n").is_some()
}

/// What a process would do with a write, and whether it has to be asked again.
#[derive(Clone, Debug)]
pub(super) struct AnswerWatch {
    /// `None` unless it is a master, and has been asked.
    answer: Option<Answer>,
    /// Whether `answer` may have changed.
    pub is_old: bool,
    /// Whether a transaction has a command that can change it.
    has_queued_change: bool,
    /// Whether the latest write to the append-only file has failed.
    has_failed_to_append: bool,
}

impl AnswerWatch {
    pub fn new() -> AnswerWatch {
        AnswerWatch {
            answer: None,
            is_old: true,
            has_queued_change: false,
            has_failed_to_append: false,
        }
    }

    pub fn is_paused(&self) -> bool {
        matches!(self.answer, Some(Answer::PausesUntil(_)))
    }

    /// Notices the successful commands that can change the answer without logging anything.
    pub fn note_command(&mut self, request: &Command, reply: &Value) {
        let Some(name) = request.first() else { return };
        if name.eq_ignore_ascii_case(b"exec") {
            self.is_old |= std::mem::take(&mut self.has_queued_change);
        } else if SILENT_COMMANDS.iter().any(|known| name.eq_ignore_ascii_case(known)) {
            self.is_old = true;
            self.has_queued_change |= reply.as_str() == Some("QUEUED");
        }
    }

    fn renew(&mut self, answer: Option<Answer>) {
        self.answer = match answer {
            // The disk of a copy is never full.
            Some(Answer::Accepts) if self.has_failed_to_append => {
                Some(Answer::Refuses(Refusal::DiskError))
            }
            answer => answer,
        };
        self.is_old = false;
    }
}

impl World {
    /// Renews the answer of a real master. Does nothing on other hosts.
    pub(in crate::world) fn ask_real_master(&mut self, host: HostId) {
        let Some(real) = &self.hosts[host].real else { return };
        // A server makes all its checks before it queues a command, and then writes to no file.
        let answer = self.key_of_master(host).map(|key| {
            let replies = real.ask(&[&["MULTI"], &["SET", &key, ""]]);
            answer_in(replies.get(1))
        });
        if let Some(process) = self.real_process(host) {
            process.writes.renew(answer);
        }
    }

    pub(super) fn note_appending(&mut self, host: HostId) {
        let Some(process) = self.real_process(host) else { return };
        process.writes.is_old |= process.writes.has_failed_to_append != process.is_disk_full;
        process.writes.has_failed_to_append = process.is_disk_full;
    }

    /// Returns a key that a master does not redirect. `None` if there is none, or no master.
    fn key_of_master(&self, host: HostId) -> Option<String> {
        let server = self.server(host).filter(|server| server.is_master())?;
        let Some(bus) = &server.bus else { return Some("0".into()) };
        let mut slots = self.claimed(host)?.clone();
        for &slot in bus.migrating_to.keys() {
            slots.remove(slot);
        }
        if slots.is_empty() {
            return None;
        }
        (0_u32..).map(|n| n.to_string()).find(|key| slots.contains(key_slot(key.as_bytes())))
    }
}

fn answer_in(reply: Option<&Value>) -> Answer {
    match reply {
        None => Answer::PausesUntil(SimTime::MAX),
        Some(error) if error.is_error() => {
            Answer::Refuses(Refusal::of(error.as_str().unwrap_or_default()))
        }
        Some(_) => Answer::Accepts,
    }
}
