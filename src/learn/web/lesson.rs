//! Walks the [`LessonPath`] of a lesson for the page, and keeps the session in the run that it
//! shows.

use serde::Deserialize;
use serde_json::{Value, json};

use super::{Session, misuse};
use crate::player::ink::Ink;
use crate::player::outline::Outline;
use crate::player::path::{
    Attempt, Attempts, Card, ExerciseAttempt, LessonClock, LessonInput, LessonPath, Stop,
};
use crate::player::{branch::Branch, branches::Branches};
use engine::base::{Dur, Error, SimTime};
use scenario::{Lesson, Picture, SPEEDS};

/// The place in a lesson that a link names.
#[derive(Clone, Copy)]
enum LinkedPlace {
    WhereLeft,
    Exercise,
    KeyMoment(Dur),
    Stop(usize),
    Time(Dur),
}

impl LinkedPlace {
    /// Reads the place from a request. If it names several, the first valid one below counts.
    fn read(request: &Value, picture: Option<&Picture>) -> LinkedPlace {
        if request["exercise"] == true {
            return LinkedPlace::Exercise;
        }
        if request["picture"] == true
            && let Some(picture) = picture
        {
            return LinkedPlace::KeyMoment(picture.at);
        }
        if let Some(number) = request["stop"].as_u64() {
            return LinkedPlace::Stop(number as usize);
        }
        match request["t"].as_u64() {
            None | Some(0) => LinkedPlace::WhereLeft,
            Some(t) => LinkedPlace::Time(Dur(t)),
        }
    }

    fn key_moment(self) -> Option<Dur> {
        match self {
            LinkedPlace::KeyMoment(at) => Some(at),
            _ => None,
        }
    }
}

/// What changed when the session followed the path.
#[derive(Clone, Copy)]
struct PathChange {
    has_moved: bool,
    is_new_run: bool,
}

/// Returns the names of the built-in lessons, in order.
pub(super) fn names() -> Vec<String> {
    let paths = library::paths().filter(|path| path.starts_with("@/lessons/"));
    paths.map(|path| library::inside(&path).to_string()).collect()
}

/// Returns the terms of a lesson with their meanings, the new ones first.
pub(super) fn terms(lesson: &Lesson) -> Value {
    let (new, old) = lesson.terms();
    new.iter().chain(&old).map(|term| json!([term.word.get(), term.meaning.get()])).collect()
}

fn attempt(branch: &Branch, t: SimTime) -> ExerciseAttempt<'_> {
    ExerciseAttempt { actions: branch.actions(), now: Dur(branch.relative(t).max(0) as u64) }
}

impl Session {
    pub(super) fn card(&self, t: SimTime) -> Option<Card> {
        let path = self.path.as_ref()?;
        let mut card = path.card(attempt(self.branch(), t));
        if self.is_key_moment
            && let Some(picture) = self.picture()
        {
            card.blocks.clear();
            card.text(picture.caption.get(), Ink::Voice);
            if !picture.pointers.is_empty() {
                card.cue.pointers.clone_from(&picture.pointers);
            }
        }
        Some(card)
    }

    fn picture(&self) -> Option<&Picture> {
        self.scenario.lesson.as_ref()?.picture.as_ref()
    }

    /// Returns whether the page may show only what the learner has asked a node.
    pub(super) fn is_blind(&self) -> bool {
        self.card(self.branch().formed_at()).is_some_and(|card| card.cue.is_blind)
    }

    pub(super) fn is_exercise(&self) -> bool {
        self.run.is_exercise()
    }

    /// Opens the lesson with the tab's own attempt, or else with a stored one, and goes to the
    /// place that a link names.
    pub(super) fn start_lesson(&mut self, request: &Value) -> Result<Value, Error> {
        let attempts = stored_attempts(request);
        let mut seed = self.seed;
        if request["isSeedDrawn"] == true {
            let chosen = request["chosenSeed"].as_u64();
            seed = chosen.or(attempts.unfinished_seed(&self.scenario.name)).unwrap_or(seed);
        }
        let path = LessonPath::new(&self.scenario, seed);
        let mut path = path.ok_or_else(|| misuse("this scenario is not a lesson"))?;
        match Attempt::deserialize(&request["attempt"]) {
            Ok(own) if own.lesson == self.scenario.name => path.reopen(own, &attempts),
            _ => path.open(&attempts),
        }
        self.consultation = None;
        let place = LinkedPlace::read(request, self.picture());
        match place {
            LinkedPlace::WhereLeft => {}
            LinkedPlace::Exercise => path.visit(Stop::Exercise),
            LinkedPlace::KeyMoment(at) | LinkedPlace::Time(at) => path.go_to_text_at(at),
            LinkedPlace::Stop(number) => path.go_to_number(number),
        }
        finish_dial_work(&mut path);
        self.path = Some(path);
        self.is_key_moment = place.key_moment().is_some();
        let change = self.follow_path(None)?;
        self.path_reply(change, place.key_moment())
    }

    /// Passes an input to the path. Without one, the page has played to the next stop.
    pub(super) fn press(&mut self, input: &Value, t: SimTime) -> Result<Value, Error> {
        let path = self.path.as_mut().ok_or_else(not_started)?;
        let before = path.clock();
        if input.is_null() {
            path.arrive();
        } else {
            let input =
                LessonInput::deserialize(input).map_err(|error| misuse(&error.to_string()))?;
            path.press(input, attempt(self.branches.current(), t));
        }
        finish_dial_work(path);
        self.is_key_moment = false;
        let change = self.follow_path(Some(before))?;
        self.path_reply(change, None)
    }

    /// Returns the attempt. A page that stores the attempts itself also gets their new text.
    pub(super) fn keep_attempt(&mut self, request: &Value, t: SimTime) -> Result<Value, Error> {
        let path = self.path.as_mut().ok_or_else(not_started)?;
        let branch = self.branches.current();
        path.record(branch, attempt(branch, t).now);
        let mut reply = json!({});
        if request["attempts"].is_string() && path.has_unstored_changes() {
            reply["attempts"] = path.add_to(stored_attempts(request)).into();
            path.mark_stored();
        }
        reply["attempt"] = json!(path.attempt());
        reply["hasPassed"] = path.has_passed().into();
        Ok(reply)
    }

    /// Opens the run that the path shows. `before` is the path's previous clock, if it had one.
    fn follow_path(&mut self, before: Option<LessonClock>) -> Result<PathChange, Error> {
        let path = self.path.as_ref().ok_or_else(not_started)?;
        let clock = path.clock();
        let has_moved = before != Some(clock);
        let has_strayed = !self.is_exercise() && !self.branch().actions().is_empty();
        let is_new_run =
            clock.run != self.run || path.seed() != self.seed || has_moved && has_strayed;
        if is_new_run {
            (self.plan, self.end) = path.plan();
            self.seed = path.seed();
            self.outline = Outline::of_plan(&self.plan, self.seed);
            self.run = clock.run;
            self.branches = Branches::new(Branch::new(&self.plan, self.seed));
            path.repeat_commands(&mut self.branches);
            self.leave_time_after_actions();
        }
        self.end = self.end.max(clock.to);
        Ok(PathChange { has_moved, is_new_run })
    }

    /// Tells the page where in the run to be: at the key moment if given, or at the path's clock.
    fn path_reply(&self, change: PathChange, key_moment: Option<Dur>) -> Result<Value, Error> {
        let path = self.path.as_ref().ok_or_else(not_started)?;
        let clock = path.clock();
        let next = path.next_lesson().and_then(|next| names().into_iter().nth(next as usize - 1));
        Ok(json!({
            "info": self.info(),
            "isNewRun": change.is_new_run,
            "hasMoved": change.has_moved,
            "from": key_moment.unwrap_or(clock.from).0,
            "to": key_moment.unwrap_or(clock.to).0,
            "figure": self.card(self.branch().formed_at()).map(|card| card.cue.figure),
            "leastSpeed": clock.min_speed(),
            "speed": path.lesson_speed().map(|index| SPEEDS[index]),
            "hasPassed": path.has_passed(),
            "isFinished": path.is_finished(),
            "next": next,
            "note": path.undo_note(),
        }))
    }
}

fn stored_attempts(request: &Value) -> Attempts {
    Attempts::read(request["attempts"].as_str().unwrap_or_default())
}

fn finish_dial_work(path: &mut LessonPath) {
    while path.has_dial_work() {
        path.work_on_dial();
    }
}

fn not_started() -> Error {
    misuse("no lesson has been started")
}
