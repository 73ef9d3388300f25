//! Records the frames of a run, so that a page can play it without the engine.

use serde_json::{Map, Value, json};

use super::{
    Session,
    frame::{PagePace, ViewOptions},
};
use crate::player::branch::Branch;
use crate::player::stage::StageFrame;
use engine::base::{Dur, SimTime};
use engine::trace::Level;
use scenario::MainFigure;

/// The wall-clock time between frames while the stage sets the speed, as it does in a failover.
const BUSY_PERIOD: Dur = Dur::ms(200);
/// The number of such frames, and of frames for headlines, after which only periodic ones follow.
const MAX_BUSY_FRAMES: usize = 800;
/// The shortest time between periodic frames, and between frames for headlines.
const PERIOD: Dur = Dur::ms(500);
const HEADLINES_APART: Dur = Dur::ms(50);
/// The maximum number of periodic frames. In long runs, they are further apart than [`PERIOD`].
const MAX_PERIODS: u64 = 240;
/// The most writes on the slot map of a frame.
const MAX_WRITES: usize = 12;
/// With more nodes, only the last frame marks the protected masters. The reruns behind the marks
/// cost about the third power of the size.
pub const MAX_NODES_WITH_MARKS: usize = 9;
/// Packets would be new in every frame, and the figure of a node would be needed for each node.
const RECORDED_LISTS: [MainFigure; 2] = [MainFigure::Events, MainFigure::Beliefs];

/// Returns the moments that matter in the whole run.
pub(super) fn moments(session: &mut Session) -> Vec<SimTime> {
    let end = session.end_time();
    session.branch_mut().prepare(end);
    session.branch().moment().moments(&session.outline)
}

/// Returns the frames of the whole run as a JSON list, or `None` if it would exceed `most` bytes.
/// A frame has only the parts of the stage that differ from the frame before.
pub(super) fn frames(session: &mut Session, most: usize) -> Option<String> {
    let end = session.end_time();
    let mut t = session.branch().formed_at();
    let mut schedule = FrameSchedule::new(session, end);
    let mut text = String::from("[");
    let mut shown = Map::new();
    let is_large = session.plan.nodes.len() > MAX_NODES_WITH_MARKS;
    loop {
        let options =
            ViewOptions { skips_protection: is_large && t < end, ..ViewOptions::default() };
        let mut frame = session.finished_frame(t, &options);
        remove_traffic(&mut frame.stage.parts);
        // The page knows the time, and a bar without it rarely changes.
        frame.stage.bar.now = 0;
        let mut encoded = json!(frame);
        for figure in RECORDED_LISTS {
            let name = format!("list {}", figure.name().en);
            encoded["stage"][name] = json!(session.list(figure));
        }
        encoded["stage"] = changed_parts(&mut shown, &encoded["stage"]);
        text.push_str(&encoded.to_string());
        if text.len() > most {
            return None;
        }
        if t >= end {
            return Some(text + "]");
        }
        text.push(',');
        t = schedule.next_after(t, frame.pace, session.branch_mut());
    }
}

/// Chooses the times of the frames.
struct FrameSchedule {
    end: SimTime,
    period: Dur,
    headlines: Vec<SimTime>,
    moments: Vec<SimTime>,
    /// The number of frames so far that came before their period was over.
    busy_frames: usize,
}

impl FrameSchedule {
    fn new(session: &mut Session, end: SimTime) -> FrameSchedule {
        let moments = moments(session);
        let branch = session.branch();
        let period = PERIOD.max(Dur(end.since(branch.formed_at()).0 / MAX_PERIODS));
        let record = branch.timeline().record().iter();
        let headlines =
            record.filter(|event| event.fact.level() == Level::Headline).map(|e| e.at).collect();
        FrameSchedule { end, period, headlines, moments, busy_frames: 0 }
    }

    /// Returns the time of the frame after the one at `t`, whose stage asks for `pace`.
    fn next_after(&mut self, t: SimTime, pace: Option<PagePace>, branch: &mut Branch) -> SimTime {
        let periodic = self.end.min(t + self.period);
        if self.busy_frames >= MAX_BUSY_FRAMES {
            return periodic;
        }
        let mut next = periodic;
        if let Some(&headline) = self.headlines.get(self.headlines.partition_point(|at| *at <= t)) {
            next = next.min(headline.max(t + HEADLINES_APART));
        }
        if let Some(&moment) = self.moments.iter().find(|at| **at > t) {
            next = next.min(moment);
        }
        if let Some(PagePace { speed, until, .. }) = pace {
            next = next.min(t + speed.simulated_in(BUSY_PERIOD).max(Dur::us(1)));
            next = next.min(branch.absolute(until));
        }
        let reached = branch.play(t, next);
        self.busy_frames += usize::from(reached < periodic);
        reached
    }
}

/// Frames are too far apart for packets, and a few writes show as much as many.
fn remove_traffic(stage: &mut StageFrame) {
    stage.packets.clear();
    stage.writes.drain(..stage.writes.len().saturating_sub(MAX_WRITES));
}

/// Returns the parts of `stage` that differ from `shown`, and updates `shown`.
fn changed_parts(shown: &mut Map<String, Value>, stage: &Value) -> Value {
    let mut changed = json!({});
    for (name, part) in stage.as_object().into_iter().flatten() {
        if shown.get(name) != Some(part) {
            changed[name] = part.clone();
            shown.insert(name.clone(), part.clone());
        }
    }
    changed
}
