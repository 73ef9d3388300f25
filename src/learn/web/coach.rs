//! Connects the page to the challenges and the review of [`crate::player::coach`].

use serde_json::{Value, json};

use super::Session;
use crate::player::coach::{ChangedRun, CoachReply};
use crate::player::comparison::{PairedPlayer, Subject};
use engine::base::{Error, SimTime};

impl Session {
    pub(super) fn ask_coach(&mut self, t: SimTime, line: &str) -> Result<Value, Error> {
        let branch = self.branches.current_mut();
        branch.prepare(t);
        Ok(match self.coach.run_line(line, branch.watched_run(), Some(&self.scenario.source))? {
            CoachReply::ShowMenu => json!({"menu": true}),
            CoachReply::Replay(changed) => json!({"compared": self.compare_with(*changed)?}),
            CoachReply::ReturnToOwnRun => {
                self.show_run(0);
                json!({"own": self.info()})
            }
        })
    }

    fn compare_with(&mut self, changed: ChangedRun) -> Result<Value, Error> {
        let mut replay = Session::new(changed.scenario, Some(self.seed));
        replay.end = changed.outline.end;
        replay.outline = changed.outline;
        self.pair_with(replay, Subject::Review(changed.change));
        self.compare(None)
    }

    /// Returns the coach's part of a frame, for the moment that the branch has been prepared for.
    pub(super) fn coach_frame(&mut self) -> Value {
        let news = self.coach.watch(self.branches.current().watched_run());
        json!({
            "news": news.as_ref().map(|news| news.get()),
            "score": self.coach.score(),
            "offersReview": self.coach.offers_review(),
            "isReplaying": self.coach.is_replaying(),
            "menu": self.coach.menu(),
        })
    }

    /// Carries out what the reader does in the menu, or works on its reruns. Returns the menu.
    pub(super) fn use_menu(&mut self, request: &Value) -> Value {
        if let Some(row) = request["row"].as_u64() {
            self.coach.choose(row as usize);
        }
        if let Some(events) = request["events"].as_u64() {
            self.coach.work(events);
        }
        if request["close"] == true {
            self.coach.close_menu();
        }
        json!(self.coach.menu())
    }
}
