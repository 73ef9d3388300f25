//! An SVG file that shows the player's screens one after another, in an endless loop.

use std::collections::BTreeMap;

use ratatui::layout::Rect;

use super::{SvgElements, document, screen};
use crate::tui::{Model, Msg, cast::settle, update};
use engine::base::{Dur, Error, SimTime};

/// The longest animation, in frames.
const MAX_FRAMES: u32 = 2000;
/// How long the last frame stays before the animation begins again.
const LAST_FRAME_SHOWN: Dur = Dur::secs(4);

/// The frames in which an element is visible.
type Appearances = Vec<FrameSpan>;

/// Like a `Range`, but ordered, so that it can be part of a key.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct FrameSpan {
    start: u32,
    end: u32,
}

pub struct Animation {
    frame: Dur,
    frames: u32,
    area: Rect,
    /// Each element is stored once, because most of a screen stays as it is.
    behind: BTreeMap<String, Appearances>,
    in_front: BTreeMap<String, Appearances>,
}

impl Animation {
    pub fn new(frames_per_second: u32) -> Animation {
        Animation {
            frame: Dur(1_000_000 / u64::from(frames_per_second.max(1))),
            frames: 0,
            area: Rect::ZERO,
            behind: BTreeMap::new(),
            in_front: BTreeMap::new(),
        }
    }

    /// Plays the run until `to` as the player would, at its own speed, and records each frame.
    ///
    /// # Errors
    /// If the animation gets too long.
    pub fn play(&mut self, model: &mut Model, to: SimTime) -> Result<(), Error> {
        model.hold = Some(to);
        while model.now() < to {
            if self.frames >= MAX_FRAMES {
                return Err(Error::new(format!(
                    "the animation would have more than {MAX_FRAMES} frames: choose an earlier \
                     --until, or fewer --frames"
                )));
            }
            model.playing = true;
            settle(model);
            self.add(model, 1);
            update(model, Msg::Tick(self.frame));
            settle(model);
        }
        Ok(())
    }

    /// Appends `count` frames that show the model's screen.
    fn add(&mut self, model: &Model, count: u32) {
        let frames = FrameSpan { start: self.frames, end: self.frames + count };
        let buffer = screen(model);
        let SvgElements { behind, in_front } = SvgElements::of(&buffer);
        for (known, elements) in [(&mut self.behind, behind), (&mut self.in_front, in_front)] {
            for element in elements {
                let appearances = known.entry(element).or_default();
                match appearances.last_mut() {
                    Some(last) if last.end == frames.start => last.end = frames.end,
                    _ => appearances.push(frames),
                }
            }
        }
        self.area = buffer.area;
        self.frames = frames.end;
    }

    /// Adds the model's screen as the last frame, and returns the file.
    pub fn finish(mut self, model: &Model) -> String {
        self.add(model, (LAST_FRAME_SHOWN.0 / self.frame.0) as u32);
        let mut body = String::new();
        for layer in [&self.behind, &self.in_front] {
            let mut groups: BTreeMap<&Appearances, String> = BTreeMap::new();
            for (element, appearances) in layer {
                groups.entry(appearances).or_default().push_str(element);
            }
            for (appearances, elements) in groups {
                body += &self.group(appearances, &elements);
            }
        }
        document(self.area, &body)
    }

    /// Makes elements visible in some frames. A viewer without animations shows the first frame.
    fn group(&self, appearances: &Appearances, elements: &str) -> String {
        if appearances[..] == [FrameSpan { start: 0, end: self.frames }] {
            return elements.into();
        }
        let first = if appearances[0].start == 0 { "inline" } else { "none" };
        let mut values = first.to_string();
        let mut times = "0".to_string();
        for &FrameSpan { start, end } in appearances {
            for (frame, value) in [(start, "inline"), (end, "none")] {
                if (1..self.frames).contains(&frame) {
                    values += &format!(";{value}");
                    times += &format!(";.{:04}", frame * 10_000 / self.frames);
                }
            }
        }
        let ms = u64::from(self.frames) * self.frame.0 / 1000;
        // Without `calcMode`, Chromium ignores an animation whose last key time is not 1.
        format!(
            "<g display=\"{first}\"><animate calcMode=\"discrete\" attributeName=\"display\" \
             values=\"{values}\" keyTimes=\"{times}\" dur=\"{ms}ms\" repeatCount=\"indefinite\"/>\n\
             {elements}</g>\n"
        )
    }
}
