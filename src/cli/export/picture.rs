//! The player's screen as an SVG picture or as a terminal recording: `slotscope export --svg`,
//! `--animation` and `--cast`.

use std::path::{Path, PathBuf};

use clap::{ArgGroup, Args};

use super::length;
use crate::cli::destinations::{Destinations, FileKind};
use crate::cli::options::parse_palette;
use crate::cli::output;
use crate::cli::receipt::{Receipt, write_output};
use crate::cli::screenshot::{new_model, parse_moment, parse_size, press_keys, settled_player};
use crate::cli::sweep::SweptPair;
use engine::base::{Dur, Error, Localized, SimTime, error, localized, text, tr};
use learn::{Animation, Catalog, Depth, Library, Model, Offers, Palette, Recording, Theme, settle};
use scenario::{MainFigure, Scenario, former_panels};
use support::grouped;

/// The number of names that the error about an unknown node lists.
const MAX_LISTED_NODES: usize = 12;
const HEADING: Localized = localized("Pictures and recordings", "图片和录像");

#[derive(Args, Debug)]
#[command(next_help_heading = HEADING.get())]
#[command(group(ArgGroup::new("moving").multiple(true).args(["cast", "animation"])))]
pub(super) struct PictureArgs {
    #[arg(long, value_name = "OUT.svg", help = tr!(
        "Write an SVG picture of the player's screen",
        "把播放器画面保存为 SVG 图片"
    ))]
    svg: Option<PathBuf>,
    #[arg(long, value_name = "OUT.cast", help = tr!(
        "Write a recording for asciinema",
        "生成 asciinema 录像"
    ))]
    cast: Option<PathBuf>,
    #[arg(long, value_name = "OUT.svg", help = tr!(
        "Write an animated SVG picture. It starts at zero, and other options apply at --at",
        "生成 SVG 动画。动画从零时刻开始，其他选项在 --at 指定的时刻生效"
    ))]
    animation: Option<PathBuf>,
    #[arg(long, value_name = "TIME", allow_hyphen_values = true)]
    #[arg(help = tr!(
        "Time of the picture or start of the recording, such as 12 or 250ms [default: 0, or \
         the end for a picture of a sweep]",
        "图片的时刻或录像的起点，例如 12 或 250ms [默认：0；--sweep 的图片默认取结束时]"
    ))]
    at: Option<String>,
    #[arg(long, value_name = "FIGURE", help = tr!(
        "Figure under the map: failover, events, beliefs, packets or node [default: failover]",
        "槽分布图下方的图：failover、events、beliefs、packets 或 node [默认：failover]"
    ))]
    view: Option<String>,
    #[arg(long = "as", value_name = "NODE", help = tr!(
        "Show everything as this node or client sees it",
        "以这个节点或客户端的视角显示"
    ))]
    observer: Option<String>,
    #[arg(long, value_name = "NODE", help = tr!(
        "Select this node",
        "选中这个节点"
    ))]
    node: Option<String>,
    #[arg(long = "do", value_name = "LINE", help = tr!(
        "Console command to run at the time given by --at. Can be repeated",
        "在 --at 指定的时刻执行的控制台命令。可重复使用"
    ))]
    lines: Vec<String>,
    #[arg(long, value_name = "TIME", default_value = "0", help = tr!(
        "Time between the console commands and the picture",
        "从执行控制台命令到截图之间的时间"
    ))]
    then: String,
    #[arg(long, default_value = "", help = tr!(
        "Keys to press just before the picture or recording",
        "截图或录像之前按下的键"
    ))]
    keys: String,
    #[arg(long, value_name = "COLUMNSxROWS", default_value = "120x36", help = tr!(
        "Size of the screen in cells",
        "画面的列数和行数"
    ))]
    size: String,
    #[arg(long, value_parser = parse_palette, help = tr!(
        "Colours: okabe-ito, brightness (greys) or plain (none) [default: okabe-ito]",
        "配色：okabe-ito、brightness（灰度）或 plain（无颜色）[默认：okabe-ito]"
    ))]
    palette: Option<Palette>,
    #[arg(long, value_name = "TIME", requires = "moving", help = tr!(
        "End of the recording [default: the scenario's end]",
        "录像的终点 [默认：场景结束时]"
    ))]
    until: Option<String>,
    #[arg(long, value_name = "N", default_value_t = 1.0, requires = "cast", help = tr!(
        "Playback speed of the recording, as a multiple of real time",
        "录像的播放速度，即真实时间的倍数"
    ))]
    speed: f64,
    #[arg(long, value_name = "N", default_value_t = 10, requires = "moving", value_parser =
        clap::value_parser!(u32).range(1..=60))]
    #[arg(help = tr!(
        "Frames per second of the recording",
        "录像每秒的帧数"
    ))]
    frames: u32,
}

impl PictureArgs {
    pub(super) fn destinations(&self) -> Destinations {
        Destinations::default()
            .file_or_stdout("--svg", FileKind::Svg, self.svg.as_deref())
            .file_or_stdout("--cast", FileKind::Cast, self.cast.as_deref())
            .file_or_stdout("--animation", FileKind::Svg, self.animation.as_deref())
    }

    /// Lists the files that `draw` has written.
    pub(super) fn add_to(&self, receipt: &mut Receipt) {
        if let Some(out) = &self.animation {
            receipt.add_file(out, &tr!("It plays in any browser.", "可以在任意浏览器中播放。"));
        }
        if let Some(out) = &self.svg {
            receipt.add_file(out, &tr!("It shows the player's screen.", "内容是播放器的画面。"));
        }
        if let Some(out) = &self.cast {
            receipt.add_file(
                out,
                &tr!("Watch it with `asciinema play`.", "可以用 `asciinema play` 观看。"),
            );
        }
    }

    /// Writes the picture, the animation and the recording, if requested.
    pub(super) fn draw(
        &self,
        scenario: &Scenario,
        sweep: Option<&SweptPair>,
        seed: u64,
    ) -> Result<(), Error> {
        if self.svg.is_none() && self.cast.is_none() && self.animation.is_none() {
            return Ok(());
        }
        let size = parse_size(&self.size)?;
        self.check_limits(scenario)?;
        let theme = Theme::new(Depth::True).with(self.palette.unwrap_or_default());
        if sweep.is_some() {
            self.check_options_for_two_runs()?;
        }
        let new_player = || {
            settled_player(scenario, sweep, |scenario| {
                let source = &scenario.source;
                let mut model = new_model(scenario, seed, theme, size).with_coach(source);
                model.source = Some(source.clone());
                model.secrets = source.secrets.clone();
                model
            })
        };
        if let Some(out) = &self.animation {
            let mut model = new_player()?;
            model.navigation.offers = Offers::new(&Library::new(theme, None).entries());
            write_output(out, &self.animate(model)?)?;
        }
        let mut model = new_player()?;
        self.prepare(&mut model)?;
        if let Some(out) = &self.svg {
            write_output(out, &learn::picture(&model))?;
        }
        if let Some(out) = &self.cast {
            self.record(&mut model, out)?;
        }
        Ok(())
    }

    fn check_options_for_two_runs(&self) -> Result<(), Error> {
        let options = [
            ("--do", !self.lines.is_empty()),
            ("--view", self.view.is_some()),
            ("--as", self.observer.is_some()),
            ("--node", self.node.is_some()),
        ];
        let Some((option, _)) = options.iter().find(|(_, is_given)| *is_given) else {
            return Ok(());
        };
        Err(error!(
            "{option} applies to one run, but --sweep makes two",
            "{option} 只适用于一次运行，而 --sweep 会产生两次"
        )
        .with_help(text!("choose one value with --set", "请用 --set 选一个取值")))
    }

    fn check_limits(&self, scenario: &Scenario) -> Result<(), Error> {
        if !(0.001..=100_000.0).contains(&self.speed) {
            return Err(error!(
                "--speed {}: must be from 0.001 to 100000",
                "--speed {}：必须在 0.001 到 100000 之间", self.speed
            ));
        }
        length::check(
            &scenario.plan,
            self.run_length(scenario)?,
            text!("choose an earlier moment", "选一个更早的时刻"),
        )
    }

    /// Returns how long the run must last, counted from the formation of the deployment.
    fn run_length(&self, scenario: &Scenario) -> Result<Dur, Error> {
        let at = parse_offset("--at", self.at.as_deref().unwrap_or("0"))?;
        let then = parse_offset("--then", &self.then)?;
        let mut last = at.saturating_add(then.max(0));
        if self.cast.is_some() || self.animation.is_some() {
            let until = match &self.until {
                Some(until) => parse_offset("--until", until)?,
                None => scenario.script.end.0 as i64,
            };
            last = last.max(until);
        }
        Ok(Dur(last.max(0) as u64))
    }

    /// Returns the moment of the picture, or the start of the recording.
    fn start(&self, model: &Model) -> Result<SimTime, Error> {
        let is_moving = self.cast.is_some() || self.animation.is_some();
        match &self.at {
            Some(at) => parse_moment(model, at).map_err(|error| error.at("--at")),
            None if !model.is_comparing() => Ok(model.branch().formed_at()),
            None if is_moving => Ok(model.now()),
            None => Ok(model.end()),
        }
    }

    /// Returns the end of the recording or the animation.
    fn end(&self, model: &Model) -> Result<SimTime, Error> {
        match &self.until {
            Some(until) => parse_moment(model, until).map_err(|error| error.at("--until")),
            None => Ok(model.end()),
        }
    }

    fn animate(&self, mut model: Model) -> Result<String, Error> {
        let start = self.start(&model)?;
        let end = self.end(&model)?;
        let mut animation = Animation::new(self.frames);
        animation.play(&mut model, start)?;
        self.prepare(&mut model)?;
        animation.play(&mut model, end)?;
        Ok(animation.finish(&model))
    }

    fn record(&self, model: &mut Model, out: &Path) -> Result<(), Error> {
        let to = self.end(model)?;
        let per_second = Dur((self.speed * 1e6) as u64);
        let recording = Recording { from: model.now(), to, per_second, frames: self.frames };
        let frames = recording.pictures();
        let most = learn::MAX_FRAMES;
        if frames > most {
            return Err(error!(
                "the recording would have {} frames, but the limit is {}",
                "录像将有 {} 帧，而上限是 {} 帧",
                grouped(frames),
                grouped(most)
            )
            .with_help(text!(
                "raise --speed or choose a shorter time",
                "提高 --speed，或缩短录制时间"
            )));
        }
        if out == Path::new("-") {
            return output::print(|out| learn::record(model, recording, out));
        }
        // Otherwise Ctrl-C would end the process, and leave the unfinished file behind.
        crate::cli::interrupt::stop_on_ctrl_c();
        support::replace_with(out, |out| learn::record(model, recording, out))
    }

    /// Seeks the player to the requested time and sets up the requested view.
    fn prepare(&self, model: &mut Model) -> Result<(), Error> {
        let start = self.start(model)?;
        model.seek(start);
        settle(model);
        self.run_commands(model)?;
        self.select_view(model)?;
        settle(model);
        press_keys(model, &self.keys)
    }

    /// Runs the lines of `--do`, and lets the time of `--then` pass.
    fn run_commands(&self, model: &mut Model) -> Result<(), Error> {
        for line in &self.lines {
            let line = &*model.secrets.in_line(line);
            model.note = None;
            if let Err(why) = model.try_run_line(line) {
                return Err(Error::new(format!("--do `{line}`: {why}")));
            }
            settle(model);
            if model.timeline().actions().is_empty()
                && let Some(why) = &model.note
            {
                return Err(Error::new(format!("--do `{line}`: {why}")));
            }
        }
        let later = parse_offset("--then", &self.then)?;
        if later != 0 {
            model.seek(SimTime(model.now().0.saturating_add_signed(later)));
            settle(model);
            model.note = None;
        }
        Ok(())
    }

    fn select_view(&self, model: &mut Model) -> Result<(), Error> {
        if let Some(name) = &self.node {
            model.node = find_node(model, name).map_err(|error| error.at("--node"))?;
        }
        if let Some(name) = &self.observer {
            let clients = &model.timeline().world().plan.clients;
            let host = match clients.iter().position(|client| client.name == *name) {
                Some(client) => model.nodes() + client,
                None => find_node(model, name).map_err(|error| error.at("--as"))?,
            };
            model.look_through(Some(host));
        }
        if let Some(view) = &self.view {
            model.show_figure(find_figure(model, view)?);
        }
        Ok(())
    }
}

/// Parses the time of an option, in µs. It may be negative.
fn parse_offset(option: &str, time: &str) -> Result<i64, Error> {
    learn::parse_time(time).map_err(|e| e.at(option))
}

fn find_figure(model: &Model, view: &str) -> Result<MainFigure, Error> {
    if let Some(panel) = former_panels::named(view) {
        return Err(error!(
            "--view {view}: this panel was removed",
            "--view {view}：这个面板已经移除"
        )
        .with_help(panel.whereabouts));
    }
    let figures = model.figures();
    MainFigure::named(view).filter(|figure| figures.contains(figure)).ok_or_else(|| {
        error!(
            "--view {view}: for this deployment, it must be one of {}",
            "--view {view}：对于这个部署，必须是以下之一：{}",
            Vec::from_iter(figures.iter().map(|figure| figure.name().en)).join(", ")
        )
    })
}

/// Returns the index of the node with this name.
fn find_node(model: &Model, name: &str) -> Result<usize, Error> {
    (0..model.nodes()).find(|&i| model.node_name(i) == name).ok_or_else(|| {
        let names: Vec<&str> =
            (0..model.nodes().min(MAX_LISTED_NODES)).map(|i| model.node_name(i)).collect();
        error!(
            "no node is named `{name}`; the names are {}",
            "没有名为 `{name}` 的节点；现有的节点是 {}",
            names.join(", ")
        )
    })
}
