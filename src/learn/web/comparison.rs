//! Connects the page to a comparison of two branches, or of this run and another one.

use serde::Serialize;
use serde_json::{Value, json};

use super::{Reply, Session, info::action_lines, misuse};
use crate::player::comparison::{ComparisonFrame, PairedPlayer, Pairing};
use crate::player::{branches::Branches, coach::Coach, outline::Outline};
use crate::player::{speed::Speed, stage::FigureRoom};
use engine::base::Dur;

/// One moment of both runs, as `page/types.d.ts` declares it.
#[derive(Serialize)]
struct PageComparison {
    #[serde(flatten)]
    frame: ComparisonFrame,
    stop: Option<i64>,
    step: i64,
    speed: Speed,
}

impl PairedPlayer for Session {
    fn parts(&self) -> (&Pairing<Session>, &Branches, &Outline) {
        (&self.pairing, &self.branches, &self.outline)
    }

    fn parts_mut(&mut self) -> (&mut Pairing<Session>, &mut Branches, &mut Coach) {
        (&mut self.pairing, &mut self.branches, &mut self.coach)
    }
}

impl Session {
    /// See [`PairedPlayer::open_comparison`]. The page expects the first run to be the current one.
    pub(super) fn compare(&mut self, branch: Option<usize>) -> Reply {
        self.pairing.comparison = None;
        if branch.is_none() {
            self.show_run(0);
        }
        if self.open_comparison(branch) { Ok(self.info()) } else { Err(misuse("no such run")) }
    }

    /// Closes the comparison, and opens the run at one of its places. That run lasts until `now`
    /// at least.
    pub(super) fn open_compared(&mut self, place: usize, now: Dur) -> Value {
        match self.pairing.branches.filter(|_| self.pairing.comparison.is_some()) {
            Some(pair) => self.switch_branch(pair[place]),
            None => self.show_run(place),
        }
        self.end = self.end.max(now);
        self.info()
    }

    /// Forgets the reviewed change, which no longer applies once the user's own run has changed.
    pub(super) fn close_review(&mut self) {
        self.coach.close_review();
        if !self.coach.is_replaying() {
            self.end_review();
        }
    }

    /// Returns the user's actions in both compared runs, and the indices of two branches.
    pub(super) fn comparison_info(&self) -> Option<Value> {
        let (_, runs) = self.compared()?;
        Some(json!({"actions": runs.map(action_lines), "branches": self.pairing.branches}))
    }

    /// Handles the requests that concern both runs while a comparison is open.
    pub(super) fn ask_comparison(&mut self, request: &Value, room: FigureRoom) -> Option<Reply> {
        let (comparison, mut runs) = self.compared_mut()?;
        let now = request["t"].as_i64().unwrap_or(0).max(comparison.start());
        Some(match request["do"].as_str()? {
            "work" => comparison
                .work(runs, request["events"].as_u64()?)
                .map(|()| json!({"formed": true, "known": 0, "done": comparison.is_ready()})),
            "moment" if request["isBack"] == true => {
                Ok(comparison.previous_moment(now).unwrap_or(now).into())
            }
            "moment" => Ok(comparison.next_moment(now).unwrap_or(now).into()),
            "seeBoth" => {
                let stop = comparison.stop();
                let now = now.min(stop.unwrap_or(now));
                comparison.seek(runs.each_mut().map(|run| &mut **run), now);
                let frame = comparison.frame(runs.map(|run| &*run), now, room);
                let step = comparison.step();
                Ok(json!(PageComparison { frame, stop, step, speed: comparison.speed() }))
            }
            _ => return None,
        })
    }
}
