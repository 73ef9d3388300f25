//! Connects the page to a [`Comparison`] of two branches, or of this run and another one.

use serde::Serialize;
use serde_json::{Value, json};

use super::{Reply, Session, info::action_lines, misuse};
use crate::learn::player::branch::Branch;
use crate::learn::player::comparison::{Comparison, ComparisonFrame, Subject};
use crate::learn::player::{speed::Speed, stage::FigureRoom};
use engine::base::Dur;

/// The run of a sweep or of a review that is not on the page.
pub(super) struct OtherRun {
    pub session: Session,
    pub subject: Subject,
    /// Its place in the comparison: 0 or 1.
    pub place: usize,
}

pub(super) struct OpenComparison {
    comparison: Comparison,
    /// `None` compares this run with the [`OtherRun`], which is then the second.
    branches: Option<[usize; 2]>,
}

/// One moment of both runs, as `page/types.d.ts` declares it.
#[derive(Serialize)]
struct PageComparison {
    #[serde(flatten)]
    frame: ComparisonFrame,
    stop: Option<i64>,
    step: i64,
    speed: Speed,
}

impl Session {
    /// Makes this run the first of two, and compares them.
    pub(super) fn pair_with(&mut self, session: Session, subject: Subject) -> Reply {
        self.other_run = Some(Box::new(OtherRun { session, subject, place: 1 }));
        self.compare(None)
    }

    /// Compares the current branch with another one. Without one, it takes the other run, or else
    /// the branch that was shown before.
    pub(super) fn compare(&mut self, branch: Option<usize>) -> Reply {
        let current = self.branches.index();
        if branch.is_some_and(|it| it == current || it >= self.branches.all().len()) {
            return Err(misuse("no such branch"));
        }
        if branch.is_none() {
            self.show_run(0);
        }
        self.comparison = Some(match (&self.other_run, branch) {
            (Some(other), None) => {
                let outlines = [&self.outline, &other.session.outline];
                let comparison = Comparison::new(other.subject.clone(), outlines);
                OpenComparison { comparison, branches: None }
            }
            _ => {
                let chosen = branch.map(|other| [other.min(current), other.max(current)]);
                let pair = chosen.or(self.branches.last_two());
                let pair = pair.ok_or_else(|| misuse("there is only one run"))?;
                let comparison = Comparison::new(Subject::Branches, [&self.outline; 2]);
                OpenComparison { comparison, branches: Some(pair) }
            }
        });
        Ok(self.info())
    }

    /// Closes the comparison, and opens the run at one of its places. That run lasts until `now`
    /// at least.
    pub(super) fn open_compared(&mut self, place: usize, now: Dur) -> Value {
        match self.comparison.take().and_then(|open| open.branches) {
            Some(pair) => self.switch_branch(pair[place]),
            None => self.show_run(place),
        }
        self.end = self.end.max(now);
        self.info()
    }

    /// Changes places with the other run, if that is the one at `place`.
    pub(super) fn show_run(&mut self, place: usize) {
        let Some(mut other) = self.other_run.take() else { return };
        if other.place == place {
            other.session.coach = std::mem::take(&mut self.coach);
            other.session.lang = self.lang;
            std::mem::swap(self, &mut other.session);
            other.place = 1 - place;
        }
        match (&other.subject, place) {
            (Subject::Review(_), 0) => self.coach.leave_replay(),
            (Subject::Review(_), _) => self.coach.resume_replay(),
            _ => {}
        }
        self.other_run = Some(other);
    }

    /// Forgets the reviewed change, which no longer applies once the user's own run has changed.
    pub(super) fn close_review(&mut self) {
        self.coach.close_review();
        self.other_run.take_if(|it| matches!(it.subject, Subject::Review(_)) && it.place == 1);
    }

    fn compared(&mut self) -> Option<(&mut Comparison, [&mut Branch; 2])> {
        let open = self.comparison.as_mut()?;
        let runs = match open.branches {
            Some(pair) => self.branches.pair_mut(pair),
            None => [self.branches.current_mut(), self.other_run.as_mut()?.session.branch_mut()],
        };
        Some((&mut open.comparison, runs))
    }

    /// Returns the user's actions in both compared runs, and the indices of two branches.
    pub(super) fn comparison_info(&self) -> Option<Value> {
        let branches = self.comparison.as_ref()?.branches;
        let runs = match branches {
            Some(pair) => pair.map(|index| &self.branches.all()[index]),
            None => [self.branch(), self.other_run.as_ref()?.session.branch()],
        };
        Some(json!({"actions": runs.map(action_lines), "branches": branches}))
    }

    /// Handles the requests that concern both runs while a comparison is open.
    pub(super) fn ask_comparison(&mut self, request: &Value, room: FigureRoom) -> Option<Reply> {
        let lang = self.lang;
        let (comparison, mut runs) = self.compared()?;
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
                let frame = comparison.frame(runs.map(|run| &*run), now, room, lang);
                let step = comparison.step();
                Ok(json!(PageComparison { frame, stop, step, speed: comparison.speed() }))
            }
            _ => return None,
        })
    }
}
