//! The player's screen as an SVG picture or as a terminal recording: `slotscope export --svg`,
//! `--animation` and `--cast`.

use std::path::{Path, PathBuf};
use std::process::ExitCode;

use clap::{ArgGroup, Args};

use super::{check_out, length, write_out};
use crate::base::{Dur, Id, SimTime};
use crate::cli::play::{load, model, moment, palette, parse_size, press_all};
use crate::cli::{finish, lessons, output};
use crate::files;
use crate::scenario::{Scenario, lesson::Lang};
use crate::trace::HostId;
use crate::tui::cast::{self, Recording, settle};
use crate::tui::picture::Animation;
use crate::tui::theme::{Depth, Palette, Theme};
use crate::tui::{Model, Msg, panel::Panel, picture, text, update};
use crate::tui::{home::Offers, library::Library, session::Catalog};
use crate::world::probe::view::Observer;

/// Capture or record the player's screen (same as `export --svg` and `--cast`)
#[derive(Args, Debug)]
#[command(group(ArgGroup::new("output").required(true).multiple(true).args(["svg", "cast", "animation"])))]
pub struct ShotArgs {
    /// Scenario file, or name of a built-in scenario
    file: PathBuf,
    /// Random seed [default: the scenario's]
    #[arg(long, value_name = "N")]
    seed: Option<u64>,
    /// Language of the screen: en or zh
    #[arg(long, value_parser = lessons::lang, default_value = "en")]
    lang: Lang,
    #[command(flatten)]
    picture: PictureArgs,
}

#[derive(Args, Debug)]
#[command(next_help_heading = "Pictures and recordings")]
#[command(group(ArgGroup::new("moving").multiple(true).args(["cast", "animation"])))]
pub(super) struct PictureArgs {
    /// Write an SVG picture of the player's screen (`-` for standard output)
    #[arg(long, value_name = "OUT.svg")]
    svg: Option<PathBuf>,
    /// Write a recording for asciinema (`-` for standard output)
    #[arg(long, value_name = "OUT.cast")]
    cast: Option<PathBuf>,
    /// Write an animated SVG picture at the player's own speed (`-` for standard output)
    ///
    /// It begins at time zero, and the options that change the view or the run apply at --at
    #[arg(long, value_name = "OUT.svg")]
    animation: Option<PathBuf>,
    /// Time of the picture, or start of the recording
    ///
    /// In seconds since the deployment was formed, or with a unit, such as 250ms
    #[arg(long, value_name = "TIME", default_value = "0", allow_hyphen_values = true)]
    at: String,
    /// Show the details with this panel, such as events or votes. An unknown name lists all panels
    #[arg(long, value_name = "PANEL")]
    view: Option<String>,
    /// Show everything as this node sees it
    #[arg(long = "as", value_name = "NODE")]
    observer: Option<String>,
    /// Select this node
    #[arg(long, value_name = "NODE")]
    node: Option<String>,
    /// Show the panel full-screen
    #[arg(long)]
    zoom: bool,
    /// Console command to run at the time given by --at. Can be repeated
    #[arg(long = "do", value_name = "LINE")]
    lines: Vec<String>,
    /// Time between the console commands and the picture
    #[arg(long, value_name = "TIME", default_value = "0")]
    then: String,
    /// Keys to press just before the picture or recording
    #[arg(long, default_value = "")]
    keys: String,
    /// Size of the screen in cells
    #[arg(long, value_name = "COLUMNSxROWS", default_value = "120x36")]
    size: String,
    /// Colours: okabe-ito, brightness (greys) or plain (none)
    #[arg(long, value_parser = palette, default_value = "okabe-ito")]
    palette: Palette,
    /// End of the recording [default: the scenario's end]
    #[arg(long, value_name = "TIME", requires = "moving")]
    until: Option<String>,
    /// Playback speed of the recording, as a multiple of real time
    #[arg(long, value_name = "N", default_value_t = 1.0, requires = "cast")]
    speed: f64,
    /// Frames per second of the recording
    #[arg(long, value_name = "N", default_value_t = 10, requires = "moving", value_parser = clap::value_parser!(u32).range(1..=60))]
    frames: u32,
}

pub fn run(args: &ShotArgs) -> ExitCode {
    let drawn = load(&args.file)
        .and_then(|s| args.picture.draw(&s, args.seed.unwrap_or(s.seed), args.lang));
    finish(drawn.map(|()| ExitCode::SUCCESS))
}

impl PictureArgs {
    /// Writes the picture and the recording, if requested.
    pub(super) fn draw(&self, s: &Scenario, seed: u64, lang: Lang) -> Result<(), String> {
        let outputs = || self.svg.iter().chain(&self.cast).chain(&self.animation);
        if outputs().next().is_none() {
            return Ok(());
        }
        let size = parse_size(&self.size)?;
        if !(self.speed.is_finite() && (0.001..=100_000.0).contains(&self.speed)) {
            return Err(format!("--speed {}: must be from 0.001 to 100000", self.speed));
        }
        outputs().try_for_each(|out| check_out(out))?;
        length::check(&s.plan, self.last_moment(s)?, "choose an earlier moment")?;
        let theme = Theme::new(Depth::True).with(self.palette);
        let player = || {
            let mut m = model(s, seed, theme, size);
            m.lang = lang;
            settle(&mut m);
            m
        };
        if let Some(out) = &self.animation {
            let mut m = player();
            m.offers = Offers::new(&Library::new(lang, theme, None).entries());
            write_out(out, &self.animate(m)?)?;
        }
        let mut m = player();
        self.prepare(&mut m)?;
        if let Some(out) = &self.svg {
            write_out(out, &picture::picture(&m))?;
        }
        self.cast.as_deref().map_or(Ok(()), |out| self.record(&mut m, out))
    }

    /// Returns how long the run must last, counted from the formation of the deployment.
    fn last_moment(&self, s: &Scenario) -> Result<Dur, String> {
        let time =
            |option: &str, t: &str| text::parse_time(t).map_err(|e| format!("{option}: {e}"));
        let at = time("--at", &self.at)?.saturating_add(time("--then", &self.then)?.max(0));
        let until = match (self.cast.as_ref().or(self.animation.as_ref()), &self.until) {
            (None, _) => 0,
            (_, Some(t)) => time("--until", t)?,
            (_, None) => s.script.end.0 as i64,
        };
        Ok(Dur(at.max(until).max(0) as u64))
    }

    /// Returns the end of the recording or the animation.
    fn end(&self, m: &Model) -> Result<SimTime, String> {
        match &self.until {
            Some(t) => moment(m, t).map_err(|e| format!("--until: {e}")),
            None => Ok(m.end()),
        }
    }

    fn animate(&self, mut m: Model) -> Result<String, String> {
        let at = moment(&m, &self.at).map_err(|e| format!("--at: {e}"))?;
        let end = self.end(&m)?;
        let mut animation = Animation::new(self.frames);
        animation.play(&mut m, at)?;
        self.prepare(&mut m)?;
        animation.play(&mut m, end)?;
        Ok(animation.finish(&m))
    }

    fn record(&self, m: &mut Model, out: &Path) -> Result<(), String> {
        let to = self.end(m)?;
        let per_second = Dur((self.speed * 1e6) as u64);
        let recording = Recording { from: m.now(), to, per_second, frames: self.frames };
        let (frames, most) = (recording.pictures(), cast::MAX_FRAMES);
        if frames > most {
            return Err(format!(
                "the recording would have {frames} frames, but the limit is {most}: raise --speed \
                 or choose a shorter time"
            ));
        }
        if out == Path::new("-") {
            return output::print(|out| cast::record(m, recording, out));
        }
        files::write_by(out, |out| cast::record(m, recording, out))
    }

    /// Seeks the player to the requested time and sets up the requested view.
    fn prepare(&self, m: &mut Model) -> Result<(), String> {
        let t = moment(m, &self.at).map_err(|e| format!("--at: {e}"))?;
        m.seek(t);
        settle(m);
        for line in &self.lines {
            m.note = None;
            update(m, Msg::Line(line.clone()));
            settle(m);
            if m.timeline().actions().is_empty()
                && let Some(why) = &m.note
            {
                return Err(format!("--do `{line}`: {why}"));
            }
        }
        let later = text::parse_time(&self.then).map_err(|e| format!("--then: {e}"))?;
        if later != 0 {
            m.seek(SimTime(m.now().0.saturating_add_signed(later)));
            settle(m);
        }
        if let Some(name) = &self.node {
            m.node = find(m, name).map_err(|e| format!("--node: {e}"))?;
        }
        if let Some(name) = &self.observer {
            m.observer =
                Observer::Node(HostId::new(find(m, name).map_err(|e| format!("--as: {e}"))?));
        }
        if let Some(view) = &self.view {
            m.show_picture(false);
            m.show_panel(Panel::named(view).ok_or_else(|| {
                let names: Vec<_> = Panel::ALL.iter().map(|p| p.name().to_lowercase()).collect();
                format!("--view {view}: must be one of {}", names.join(", "))
            })?);
        } else {
            m.show_panel(Panel::Events);
        }
        m.expanded = self.zoom;
        settle(m);
        press_all(m, &self.keys);
        Ok(())
    }
}

/// Returns the index of the node with this name.
fn find(m: &Model, name: &str) -> Result<usize, String> {
    (0..m.nodes()).find(|&i| m.node_name(i) == name).ok_or_else(|| {
        let names: Vec<&str> = (0..m.nodes().min(12)).map(|i| m.node_name(i)).collect();
        format!("no node is named `{name}`; the names are {}", names.join(", "))
    })
}
