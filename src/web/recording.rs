//! Records the frames of a run, so that a page can play it without the engine.

use serde_json::{Map, Value, json};

use super::{Session, frame::ViewOptions};
use crate::base::{Dur, SimTime};
use crate::player::speed::Speed;
use crate::trace::Level;

/// The wall-clock time between frames while the stage sets the speed, as it does in a failover.
const BUSY_PERIOD: Dur = Dur::ms(100);
/// The number of such frames, and of frames for headlines, after which only periodic ones follow.
const MAX_BUSY_FRAMES: usize = 800;
/// The shortest time between periodic frames, and between frames for headlines.
const PERIOD: Dur = Dur::ms(500);
const HEADLINES_APART: Dur = Dur::ms(50);
/// The maximum number of periodic frames. In long runs, they are further apart than [`PERIOD`].
const MAX_PERIODS: u64 = 240;

/// Returns the frames of the whole run as a JSON list, or `None` if it would exceed `most` bytes.
/// A frame has only the parts of the stage that differ from the frame before.
pub(super) fn frames(session: &mut Session, most: usize) -> Option<String> {
    let end = session.end_time();
    let mut t = session.branch().formed_at();
    let period = PERIOD.max(Dur(end.since(t).0 / MAX_PERIODS));
    let record = session.branch().timeline().record().iter();
    let headlines: Vec<SimTime> =
        record.filter(|event| event.fact.level() == Level::Headline).map(|e| e.at).collect();
    let mut text = String::from("[");
    let mut stage = Map::new();
    let mut busy_frames = 0;
    loop {
        let mut frame = session.finished_frame(t, ViewOptions::default());
        frame["stage"] = changed_parts(&mut stage, frame["stage"].take());
        text.push_str(&frame.to_string());
        if text.len() > most {
            return None;
        }
        if t >= end {
            return Some(text + "]");
        }
        text.push(',');
        let periodic = end.min(t + period);
        let mut next = periodic;
        if busy_frames < MAX_BUSY_FRAMES {
            if let Some(headline) = headlines.get(headlines.partition_point(|at| *at <= t)) {
                next = next.min(*headline.max(&(t + HEADLINES_APART)));
            }
            let speed = frame["speed"][0].as_u64().zip(frame["speed"][1].as_u64());
            if let Some(speed) = speed.map(Speed::from) {
                next = next.min(t + speed.simulated_in(BUSY_PERIOD).max(Dur::us(1)));
            }
            next = session.branch_mut().play(t, next);
            busy_frames += usize::from(next < periodic);
        }
        t = next;
    }
}

/// Returns the parts of `stage` that differ from `shown`, and updates `shown`.
fn changed_parts(shown: &mut Map<String, Value>, mut stage: Value) -> Value {
    // Frames are too far apart for packets, and for the dots that keep flowing along links.
    stage["packets"] = json!([]);
    if let Some(arrows) = stage["arrows"].as_array_mut() {
        for arrow in arrows {
            if arrow["kind"] != "message" {
                arrow["way"] = Value::Null;
            }
        }
    }
    let mut changed = json!({});
    for (name, part) in stage.as_object().into_iter().flatten() {
        if shown.get(name) != Some(part) {
            changed[name] = part.clone();
            shown.insert(name.clone(), part.clone());
        }
    }
    changed
}
