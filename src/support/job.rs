//! Long work, as those who do it see it: a count of what is done, and a request to stop.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use indicatif::ProgressBar;

use super::parallel::par_map_while;
use engine::base::Error;

pub struct Job {
    pub bar: ProgressBar,
    pub stop: Arc<AtomicBool>,
    pub print_note: fn(Error),
}

impl Job {
    /// Returns a part of this job whose steps are not counted.
    pub fn uncounted(&self) -> Job {
        Job { bar: ProgressBar::hidden(), stop: self.stop.clone(), print_note: self.print_note }
    }

    pub fn is_stopped(&self) -> bool {
        self.stop.load(Ordering::Relaxed)
    }

    /// Advances the progress bar by `units`. Returns false if the job has been interrupted.
    pub fn advance(&self, units: u64) -> bool {
        self.bar.inc(units);
        !self.is_stopped()
    }

    /// Tells the user something that should not wait for the end of the job.
    pub fn note(&self, message: impl Into<Error>) {
        self.bar.suspend(|| (self.print_note)(message.into()));
    }
}

impl engine::rerun::Workers for Job {
    fn run(&self, count: usize, job: &(dyn Fn(usize) + Sync)) {
        self.bar.inc_length(count as u64);
        par_map_while(count, |number| {
            job(number);
            self.advance(1).then_some(())
        });
    }
}
