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

impl Host {
    /// Returns what a real process answered when it was last asked.
    pub(in crate::world) fn real_answer(&self) -> Option<Answer> {
        self.real.as_ref()?.process.as_ref()?.answer
    }
}

impl RealProcess {
    /// Returns whether a turn can change the answer without logging anything.
    pub(super) fn may_change_answer_silently(&self, runs_cron: bool) -> bool {
        let has_limits = self.conf.min_replicas_to_write > 0 || self.conf.maxmemory > 0;
        runs_cron && has_limits || matches!(self.answer, Some(Answer::PausesUntil(_)))
    }
}

/// Returns whether a note has the CLIENT PAUSE of a real sentinel, whose bytes nobody parses.
pub(super) fn has_pause(note: &Note) -> bool {
    let Note::Data { bytes, .. } = note else { return false };
    memchr::memmem::find(bytes, b"\r\nPAUSE\r\n").is_some()
}

/// Notices the commands that can change the answer without logging anything.
#[derive(Clone, Debug, Default)]
pub(super) struct AnswerWatch {
    /// Whether a transaction has such a command.
    is_queued: bool,
}

impl AnswerWatch {
    pub fn may_change(&mut self, request: &Command, reply: &Value) -> bool {
        let is =
            |name: &str| request.first().is_some_and(|it| it.eq_ignore_ascii_case(name.as_bytes()));
        if is("exec") {
            return std::mem::take(&mut self.is_queued);
        }
        let changes = ["client", "config", "failover", "shutdown"].into_iter().any(is);
        self.is_queued |= changes && reply.as_str() == Some("QUEUED");
        changes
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
            process.answer = match answer {
                // The disk of a copy is never full.
                Some(Answer::Accepts) if process.has_failed_to_append => {
                    Some(Answer::Refuses(Refusal::DiskError))
                }
                answer => answer,
            };
            process.is_answer_old = false;
        }
    }

    pub(super) fn note_appending(&mut self, host: HostId) {
        let Some(process) = self.real_process(host) else { return };
        process.is_answer_old |= process.has_failed_to_append != process.is_disk_full;
        process.has_failed_to_append = process.is_disk_full;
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
