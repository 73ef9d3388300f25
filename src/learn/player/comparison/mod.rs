//! Two runs on one clock and one scale: those of a sweep, of a reviewed change, or two branches.
//!
//! A front end finds both runs in its `pairing`. It lets a [`Comparison`] work until each `survey`
//! has found the end of its run, and then asks for a [`ComparisonFrame`] at any time. `scale`
//! chooses the time that the frame shows, and `names`, `table` and `caption` have its words.
//!
//! Times are microseconds since formation, because two deployments need not form at the same time.

mod caption;
mod frame;
mod names;
mod pairing;
mod scale;
mod survey;
mod table;

pub(crate) use frame::*;
pub(crate) use pairing::{PairedPlayer, Pairing};

use self::scale::Scale;
use self::survey::{RunSummary, Survey};
use super::stage::{Cue, FigureRoom, Scene, Span};
use super::{branch::Branch, ink::Ink, outline::Outline, speed::Speed};
use engine::base::{Error, text, tr};
use scenario::{Setting, Source};

/// In what the two runs differ.
#[derive(Clone, Debug)]
pub(crate) enum Subject {
    Sweep([Setting; 2]),
    /// The user's own run comes first, and then its faults with this change.
    Review(String),
    Branches,
}

/// One of the two runs of a sweep. Its source has all settings in its text.
#[derive(Clone, Debug)]
pub struct SweptRun {
    /// With a stand-in for a secret.
    pub setting: Setting,
    pub source: Source,
}

pub(crate) struct Comparison {
    subject: Subject,
    surveys: [Survey; 2],
    /// Known once both runs have ended.
    scale: Option<Scale>,
    /// Known once both runs have also been simulated to the end of the scale.
    summaries: Option<[RunSummary; 2]>,
}

impl Comparison {
    /// Holds only while neither run is changed.
    pub fn new(subject: Subject, outlines: [&Outline; 2]) -> Comparison {
        Comparison { subject, surveys: outlines.map(Survey::new), scale: None, summaries: None }
    }

    pub fn is_ready(&self) -> bool {
        self.summaries.is_some()
    }

    /// Simulates about `events` more events of one run. Each run stays at its time.
    ///
    /// # Errors
    /// If a deployment never forms.
    pub fn work(&mut self, runs: [&mut Branch; 2], events: u64) -> Result<(), Error> {
        if let Some(index) = self.surveys.iter().position(|survey| survey.summary.is_none()) {
            let worked = self.surveys[index].work(runs[index], events);
            return worked.map_err(|why| self.formation_error(index, why));
        }
        let [Some(first), Some(second)] = self.surveys.each_ref().map(|it| it.summary.as_ref())
        else {
            return Ok(());
        };
        let scale = *self.scale.get_or_insert_with(|| Scale::of([first, second]));
        for run in runs {
            let to = run.absolute(scale.to);
            if !run.is_simulated_to(to) {
                run.run_ahead(to, events);
                return Ok(());
            }
            run.stop_running_ahead();
        }
        self.summaries = Some([first.clone(), second.clone()]);
        Ok(())
    }

    fn formation_error(&self, index: usize, why: Error) -> Error {
        let Subject::Sweep(settings) = &self.subject else { return why };
        let setting = &settings[index];
        why.within(|why| {
            text!(
                "with {setting}, the deployment never forms: {why}",
                "设置 {setting} 后，部署无法组建：{why}"
            )
        })
    }

    /// Returns the time to show, for a user who comes from `now`. The scale of a sandbox makes room
    /// for that time, unless both runs have long been calm.
    pub fn open_at(&mut self, now: i64) -> i64 {
        let is_endless = self.is_endless();
        let is_calm = self.summaries.iter().flatten().all(|summary| summary.has_recovered);
        let Some(scale) = &mut self.scale else { return now };
        if is_endless && (!is_calm || now - scale.to <= scale.to - scale.from) {
            *scale = scale.stretched_to(now);
        }
        now.clamp(scale.from, scale.to)
    }

    /// Returns the time at which the scale begins.
    pub fn start(&self) -> i64 {
        self.scale.map_or(0, |scale| scale.from)
    }

    pub fn end(&self) -> i64 {
        self.scale.map_or(0, |scale| scale.to)
    }

    /// Returns the time at which playback stops. A sandbox has none.
    pub fn stop(&self) -> Option<i64> {
        self.scale.filter(|_| !self.is_endless()).map(|scale| scale.to)
    }

    fn is_endless(&self) -> bool {
        self.surveys.iter().any(|survey| survey.outline.is_sandbox)
    }

    /// Returns the next moment of either run or, after the last one, the end of the scale.
    pub fn next_moment(&self, now: i64) -> Option<i64> {
        let to = self.scale?.to;
        self.moments().chain([to]).filter(|at| now < *at && *at <= to).min()
    }

    pub fn previous_moment(&self, now: i64) -> Option<i64> {
        self.moments().chain([self.start()]).filter(|at| *at < now).max()
    }

    fn moments(&self) -> impl Iterator<Item = i64> {
        self.summaries.iter().flatten().flat_map(|summary| summary.moments.iter().copied())
    }

    /// Returns one speed for the whole scale, so that the longer outage takes longer to watch.
    pub fn speed(&self) -> Speed {
        self.scale.map_or(Speed::REAL_TIME, Scale::speed)
    }

    /// Returns the distance of one step back or forth.
    pub fn step(&self) -> i64 {
        self.scale.map_or(0, Scale::step)
    }

    /// Brings both runs to a time, for [`Comparison::frame`].
    pub fn seek(&self, runs: [&mut Branch; 2], now: i64) {
        if self.is_ready() {
            for run in runs {
                let time = run.absolute(now);
                run.seek(time);
                run.read_trace();
            }
        }
    }

    /// `room` is for the lanes of one run.
    pub fn frame(&self, runs: [&Branch; 2], now: i64, room: FigureRoom) -> ComparisonFrame {
        let mut frame = ComparisonFrame { note: self.note(runs[0]), now, ..Default::default() };
        match self.summaries.as_ref().zip(self.scale) {
            Some((summaries, scale)) => {
                let scale = scale.including(now);
                frame.from = scale.from;
                frame.to = scale.to;
                self.fill(&mut frame, runs, summaries, room);
            }
            None => {
                let text = tr!("Simulating both runs…", "正在模拟两次运行…");
                frame.caption.push(Span::new(text, Ink::Text));
            }
        }
        frame
    }

    fn fill(
        &self,
        frame: &mut ComparisonFrame,
        runs: [&Branch; 2],
        summaries: &[RunSummary; 2],
        room: FigureRoom,
    ) {
        let names = names::of(&self.subject, runs);
        let scenes = runs.map(|run| Scene::new(run.moment()));
        for index in 0..runs.len() {
            let run = runs[index];
            let time = run.absolute(frame.from)..run.absolute(frame.to);
            let cue = Cue { room, ..Cue::default() };
            frame.runs.push(scenes[index].compared(names[index].title.clone(), time, &cue));
        }
        let gutter = frame.runs.iter().map(|run| run.figure.gutter).max().unwrap_or(0);
        for (index, compared) in frame.runs.iter_mut().enumerate() {
            if compared.figure.gutter < gutter {
                let columns = room.columns.saturating_sub(gutter - compared.figure.gutter);
                let cue = Cue { room: FigureRoom { columns, ..room }, ..Cue::default() };
                let run = runs[index];
                let [from, to] = [frame.from, frame.to].map(|time| run.absolute(time));
                compared.figure = scenes[index].figure_to_scale(from, to, &cue);
                compared.figure.gutter = gutter;
            }
        }

        let so_far = runs.map(Branch::totals);
        let mut sentences = Vec::from_iter(caption::news(&names, &scenes, &so_far, summaries));
        if self.is_endless() {
            frame.table = Some(table::so_far(&names, &so_far));
        } else {
            frame.table = Some(table::at_the_end(&names, summaries));
            sentences.extend(caption::early_end(summaries, frame.now));
        }
        sentences.extend(caption::background(&self.subject, summaries));
        frame.caption = sentences.into_iter().map(|text| Span::new(text, Ink::Text)).collect();

        let [first, second] = [0, 1].map(|index| {
            let run = runs[index];
            run.moment().run_bar(&self.surveys[index].outline, run.absolute(frame.to))
        });
        frame.bar = Some(first.shared_with(second, frame.from, frame.to));
    }

    /// Names the seed and the settings that both runs have.
    fn note(&self, run: &Branch) -> String {
        let seed = run.timeline().world().seed;
        let [mut shared, others] =
            self.surveys.each_ref().map(|survey| survey.outline.changes(seed));
        shared.retain(|span| others.iter().any(|other| other.text == span.text));
        let mut parts = Vec::from_iter(shared.into_iter().map(|span| span.text));
        parts.push(tr!("two runs", "两次运行"));
        parts.join(&tr!(", ", "，"))
    }
}
