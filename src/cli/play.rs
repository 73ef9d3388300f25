//! `slotscope play`: runs the terminal player, or saves one of its screens as a picture.

use std::io::{IsTerminal, Write};
use std::path::{Path, PathBuf};
use std::{process::ExitCode, sync::Arc};

use clap::Args;

use super::export::{check_out, write_out};
use super::{finish, lessons, output};
use crate::base::SimTime;
use crate::scenario::{self, Scenario, lesson::Lang};
use crate::serve::send_command;
use crate::tui::session::{AnyScreen, Session};
use crate::tui::theme::{Depth, Palette, Theme};
use crate::tui::{
    self, Model, cast::settle, layout, lesson::progress, library::Library, live::Live, picture,
    text, words::localized,
};

/// Play a run in the terminal: pause, rewind and break things
#[derive(Args, Debug)]
pub struct PlayArgs {
    /// Scenario file, name of a built-in scenario, or number of a lesson
    #[arg(required_unless_present = "live")]
    file: Option<PathBuf>,
    /// Watch the deployment of a running `slotscope serve` whose control port is PORT
    #[arg(long, value_name = "PORT", num_args = 0..=1, default_missing_value = "7999", conflicts_with_all = ["file", "picture", "seed"])]
    live: Option<u16>,
    /// Random seed [default: the scenario's]
    #[arg(long, value_name = "N")]
    seed: Option<u64>,
    #[arg(from_global)]
    lang: Option<Lang>,
    #[arg(from_global)]
    palette: Option<Palette>,
    /// Write the screen as an SVG picture instead, like `export --svg` (`-` for standard output)
    #[arg(long, value_name = "OUT.svg", hide_short_help = true)]
    picture: Option<PathBuf>,
    /// Time to capture since the deployment formed, in seconds or with a unit (250ms)
    #[arg(
        long,
        value_name = "TIME",
        requires = "picture",
        allow_hyphen_values = true,
        hide_short_help = true
    )]
    at: Option<String>,
    /// Size of the picture in cells
    #[arg(
        long,
        value_name = "COLUMNSxROWS",
        requires = "picture",
        default_value = "120x36",
        hide_short_help = true
    )]
    size: String,
    /// Keys to press before the picture is drawn
    #[arg(long, requires = "picture", default_value = "", hide_short_help = true)]
    keys: String,
}

pub fn run(args: &PlayArgs) -> ExitCode {
    let played = match (&args.file, args.live) {
        (Some(file), _) => load(file).and_then(|s| play(args, file, &s)),
        (None, port) => watch(args, port.unwrap_or_default()),
    };
    finish(played.map(|()| ExitCode::SUCCESS))
}

/// Opens the home screen, which lists the lessons and scenarios. Without a terminal, prints
/// getting-started hints instead.
pub fn open(lang: Option<Lang>, palette: Option<Palette>) -> ExitCode {
    let lang = lessons::language(lang);
    let opened = theme(palette).and_then(|theme| {
        if !is_terminal() {
            return output::print(|out| out.write_all(introduction().as_bytes()));
        }
        let library = library(lang, theme);
        show(library.home()?, library, lang)
    });
    finish(opened.map(|()| ExitCode::SUCCESS))
}

/// Returns the library of built-in scenarios, along with the user's lesson progress.
fn library(lang: Lang, theme: Theme) -> Library {
    let var = |name: &str| std::env::var(name).ok();
    Library::new(lang, theme, progress::path(var("XDG_STATE_HOME"), var("HOME")))
}

/// Runs a terminal session that starts on the screen `first`.
fn show(first: AnyScreen, library: Library, lang: Lang) -> Result<(), String> {
    let mut session = Session::new(first, Box::new(library));
    tui::show(&mut session).map_err(|e| format!("the terminal failed: {e}"))?;
    if let Some(why) = &session.unkept {
        let text = localized("your progress is not saved: {0}", "学习进度没有保存下来：{0}");
        complain!("{}", text.with(lang, &[why]));
    }
    Ok(())
}

fn introduction() -> String {
    let mut out = String::from(
        "Slotscope simulates Redis Cluster and Redis Sentinel.\n\nIn a terminal, `slotscope` \
             opens the player. This is not a terminal, but these commands work here:\n\n\x20 \
             slotscope lessons              list the lessons; add a name to print one\n\x20 \
             slotscope run FILE or NAME     run a scenario and print what happens\n\x20 slotscope \
             --help               list all commands\n\nBuilt-in scenarios:\n",
    );
    let all = scenario::library::scenarios();
    let width = all.iter().map(|(name, _)| name.len()).max().unwrap_or(0);
    for (name, s) in &all {
        out.push_str(&format!("  {name:<width$}  {}\n", s.title));
    }
    out
}

/// Loads a scenario file or, if there is no such file, the built-in scenario of that name.
pub(super) fn load(file: &Path) -> Result<Scenario, String> {
    scenario::load(file).map_err(|mistakes| mistakes.to_string())
}

fn play(args: &PlayArgs, file: &Path, s: &Scenario) -> Result<(), String> {
    let seed = args.seed.unwrap_or(s.seed);
    match &args.picture {
        Some(out) => {
            check_out(out)?;
            write_out(out, &make_picture(args, s, seed)?)
        }
        None if is_terminal() => {
            let (lang, theme) = (lessons::language(args.lang), theme(args.palette)?);
            let library = library(lang, theme);
            show(library.screen(s, file, seed), library, lang)
        }
        None => Err("`play` needs a terminal. `run` prints what happens, `export --svg OUT.svg` \
                     draws it"
            .into()),
    }
}

/// Shows a live view of a running `slotscope serve` deployment by repeatedly saving its session as
/// a scenario and replaying it to the end.
fn watch(args: &PlayArgs, port: u16) -> Result<(), String> {
    if !is_terminal() {
        return Err(format!(
            "`play --live` needs a terminal. `redis-cli -p {port} events 20` prints what happened"
        ));
    }
    let (lang, theme) = (lessons::language(args.lang), theme(args.palette)?);
    let dir = tempfile::tempdir().map_err(|e| format!("cannot create a temporary folder: {e}"))?;
    let mut count = 0;
    let fetch = move || {
        count += 1;
        let file = dir.path().join(format!("live-{count}.toml"));
        send_command(port, &["save", &file.to_string_lossy()])?;
        let s = load(&file)?;
        for saved in [file.with_extension("session"), file] {
            let _ = std::fs::remove_file(saved);
        }
        let mut model = model(&s, s.seed, theme, layout::SMALLEST);
        model.lang = lang;
        Ok(model)
    };
    show(AnyScreen::Live(Box::new(Live::new(Box::new(fetch))?)), library(lang, theme), lang)
}

fn make_picture(args: &PlayArgs, s: &Scenario, seed: u64) -> Result<String, String> {
    let theme = Theme::new(Depth::True).with(args.palette.unwrap_or_default());
    let mut model = model(s, seed, theme, parse_size(&args.size)?);
    model.lang = args.lang.unwrap_or_default();
    settle(&mut model);
    if let Some(at) = &args.at {
        let t = moment(&model, at).map_err(|e| format!("--at: {e}"))?;
        model.seek(t);
        settle(&mut model);
    }
    press_all(&mut model, &args.keys);
    Ok(picture::picture(&model))
}

pub(super) fn press_all(model: &mut Model, keys: &str) {
    for c in keys.chars() {
        tui::press(model, c);
        settle(model);
    }
}

/// Parses a time such as `12` or `250ms`, counted from the formation of the deployment.
pub(super) fn moment(model: &Model, at: &str) -> Result<SimTime, String> {
    let us = text::parse_time(at)?;
    let zero = model.timeline().formed_at().unwrap_or_default();
    Ok(SimTime(zero.0.saturating_add_signed(us)))
}

pub(super) fn parse_size(text: &str) -> Result<(u16, u16), String> {
    let size = text.split_once('x').and_then(|(w, h)| Some((w.parse().ok()?, h.parse().ok()?)));
    let fits = |&(w, h): &(u16, u16)| {
        (layout::SMALLEST.0..=400).contains(&w) && (layout::SMALLEST.1..=200).contains(&h)
    };
    size.filter(fits).ok_or_else(|| {
        let (w, h) = layout::SMALLEST;
        format!("--size `{text}`: must be columns and rows such as 120x36, from {w}x{h} to 400x200")
    })
}

pub(super) fn model(s: &Scenario, seed: u64, theme: Theme, size: (u16, u16)) -> Model {
    Model::new(Arc::clone(&s.plan), seed, Some(s.script.end), theme, size).with_picture()
}

fn is_terminal() -> bool {
    std::io::stdin().is_terminal() && std::io::stdout().is_terminal()
}

/// Parses the value of `--palette`.
pub(super) fn palette(text: &str) -> Result<Palette, String> {
    Palette::of(text).ok_or_else(|| {
        let names = Palette::ALL.map(Palette::name).join(", ");
        format!("unknown palette `{text}`; the palettes are {names}")
    })
}

/// Returns the theme for this terminal. Without `--palette`, the palette comes from
/// SLOTSCOPE_PALETTE.
fn theme(chosen: Option<Palette>) -> Result<Theme, String> {
    let var = |name: &str| std::env::var(name).ok().filter(|v| !v.is_empty());
    let (no_color, colorterm, term) = (var("NO_COLOR"), var("COLORTERM"), var("TERM"));
    let depth = Depth::detect(no_color.as_deref(), colorterm.as_deref(), term.as_deref());
    let named = || {
        var("SLOTSCOPE_PALETTE").map(|v| palette(&v).map_err(|e| format!("SLOTSCOPE_PALETTE: {e}")))
    };
    let palette = chosen.map(Ok).or_else(named).transpose()?;
    Ok(Theme::new(depth).with(palette.unwrap_or_default()))
}
