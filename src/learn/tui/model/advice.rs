//! Asks for advice. Another thread rehearses, so that the screen stays responsive.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{Receiver, RecvTimeoutError, channel};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use super::Model;
use crate::player::adviser::{self, AdviceQuestion, Consultation, SheetEntry};
use crate::tui::theme::Ink;
use engine::base::SimTime;
use engine::rerun::Workers;

/// How long one unit of work waits for the other thread.
const POLL: Duration = Duration::from_millis(1);

#[derive(Default)]
pub(super) struct AdviceState {
    job: Option<RehearsalJob>,
    pub(super) consultation: Option<Consultation>,
    /// The last time at which advice was due without a request. Each such time counts only once.
    offered: Option<SimTime>,
}

/// Rehearsals in progress. Dropping the job cancels them.
struct RehearsalJob {
    at: SimTime,
    /// The mutex keeps [`Model`] `Sync`, which a receiver alone is not.
    result: Mutex<Receiver<Consultation>>,
    is_cancelled: Arc<AtomicBool>,
}

impl RehearsalJob {
    fn start(question: AdviceQuestion) -> RehearsalJob {
        let (sender, result) = channel();
        let job = RehearsalJob {
            at: question.at,
            result: Mutex::new(result),
            is_cancelled: Arc::default(),
        };
        let workers = UntilCancelled(Arc::clone(&job.is_cancelled));
        std::thread::spawn(move || {
            if let Some(consultation) = question.rehearse(&workers) {
                // Nobody listens if the job has been dropped.
                let _ = sender.send(consultation);
            }
        });
        job
    }
}

impl Drop for RehearsalJob {
    fn drop(&mut self) {
        self.is_cancelled.store(true, Ordering::Relaxed);
    }
}

struct UntilCancelled(Arc<AtomicBool>);

impl Workers for UntilCancelled {
    fn run(&self, count: usize, job: &(dyn Fn(usize) + Sync)) {
        for number in (0..count).take_while(|_| !self.0.load(Ordering::Relaxed)) {
            job(number);
        }
    }
}

impl Model {
    /// Pauses the run, and rehearses from the present moment.
    pub(super) fn ask_for_advice(&mut self) {
        let question = match AdviceQuestion::new(self.timeline(), self.lesson.is_some()) {
            Ok(question) => question,
            Err(why) => {
                self.notify(why);
                return;
            }
        };
        self.seek(self.now());
        self.close_replies();
        let is_known = self.consultation().is_some_and(|known| known.is_for(self.timeline()));
        let is_begun = self.advice.job.as_ref().is_some_and(|job| job.at == question.at);
        if !is_known && !is_begun {
            self.advice.consultation = None;
            self.advice.job = Some(RehearsalJob::start(question));
        }
    }

    /// Keeps the advice in step with the run, and asks for it if an outage is overdue. The timeline
    /// of a failover says itself what is missing, so it is not covered unasked.
    pub(super) fn update_advice(&mut self) {
        let now = self.now();
        self.advice.job.take_if(|job| now < job.at);
        adviser::follow(&mut self.advice.consultation, self.branches.current().watched_run());
        if !self.playing {
            return;
        }
        let due = adviser::due_time(self.timeline()).filter(|due| *due <= now);
        let is_new = due.is_some() && due != self.advice.offered;
        self.advice.offered = due;
        if is_new
            && !self.has_advice()
            && !self.scene().has_open_failover()
            && let Ok(question) = AdviceQuestion::new(self.timeline(), self.lesson.is_some())
            && adviser::is_outage(self.timeline().world())
        {
            self.advice.job = Some(RehearsalJob::start(question));
        }
    }

    pub(super) fn is_rehearsing(&self) -> bool {
        self.advice.job.is_some()
    }

    /// Takes the result of the rehearsals, if it is ready.
    pub(super) fn collect_advice(&mut self) {
        let Some(job) = &mut self.advice.job else { return };
        let receiver = job.result.get_mut().unwrap_or_else(PoisonError::into_inner);
        match receiver.recv_timeout(POLL) {
            Err(RecvTimeoutError::Timeout) => {}
            result => {
                self.advice.job = None;
                self.advice.consultation = result.ok();
            }
        }
    }

    /// Prepares for an action of the user, which outdates any rehearsals in progress.
    pub(super) fn stop_rehearsing(&mut self) {
        self.advice.job = None;
        adviser::follow(&mut self.advice.consultation, self.branches.current().watched_run());
    }

    pub(super) fn drop_advice(&mut self) {
        self.advice.job = None;
        self.advice.consultation = None;
    }

    pub(crate) fn has_advice(&self) -> bool {
        self.is_rehearsing() || self.consultation().is_some()
    }

    pub(crate) fn consultation(&self) -> Option<&Consultation> {
        self.advice.consultation.as_ref()
    }

    /// Returns the advice to show, which may be empty.
    pub(crate) fn advice_sheet(&self) -> Vec<SheetEntry> {
        if self.is_rehearsing() {
            return vec![SheetEntry::sentence(self.say(adviser::REHEARSING).into(), Ink::Voice)];
        }
        self.consultation().map_or(Vec::new(), |known| known.sheet())
    }
}
