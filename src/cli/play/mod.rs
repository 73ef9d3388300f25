//! `slotscope play`: runs the player in a terminal or a browser, or saves a screen as a picture.

mod browser;
pub(super) mod learn;

use std::hash::{BuildHasher as _, RandomState};
use std::io::IsTerminal;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use clap::Args;

use super::destinations::{Destinations, FileKind};
use super::exit::finish;
use super::options::parse_palette;
use super::output;
use super::overrides::Overrides;
use super::receipt::write_output;
use super::screenshot::{new_model, parse_moment, parse_size, press_keys, settled_player};
use super::sweep::{SweepOption, SweptPair};
use ::learn::{
    AnyScreen, Depth, HOME_SCENARIO, Library, Live, Palette, Session, Theme, progress, settle,
};
use engine::base::{Error, Lang, error, text, tr};
use operate::send_with_password;
use scenario::{Directives, Scenario};
use support::{Cell, Column, Report, Table, Tone};

#[derive(Args, Debug)]
#[command(about = tr!(
    "Play a run in a terminal or browser: pause, rewind, break things",
    "在终端或浏览器中播放一次运行：可以暂停、回退和制造故障"
))]
pub struct PlayArgs {
    #[arg(help = tr!(
        "Scenario file, name of a built-in scenario, or number of a lesson [default: sandbox]",
        "场景文件、内置场景的名字，或课程编号 [默认：sandbox]"
    ))]
    file: Option<PathBuf>,
    #[command(flatten)]
    player: PlayerOptions,
    #[arg(long, value_name = "PORT", num_args = 0..=1, default_missing_value = "7999",
        conflicts_with_all = ["file", "browser", "picture", "seed", "set", "version", "sweep"])]
    #[arg(help = tr!(
        "Watch the deployment of a running `slotscope serve` whose control port is PORT",
        "观看正在运行的 `slotscope serve`，PORT 是它的控制端口"
    ))]
    live: Option<u16>,
}

// The options that `play` and `learn` share.
#[derive(Args, Debug)]
struct PlayerOptions {
    #[arg(long, conflicts_with = "picture", help = tr!(
        "Open it in a browser instead of the terminal",
        "在浏览器里打开，而不是在终端里"
    ))]
    browser: bool,
    #[arg(long, value_name = "N", help = tr!(
        "Random seed [default: the scenario's, or a new one for the exam]",
        "随机种子 [默认：场景中的种子；考试每次用新的种子]"
    ))]
    seed: Option<u64>,
    #[command(flatten)]
    overrides: Overrides,
    #[command(flatten)]
    sweep: SweepOption,
    #[arg(from_global)]
    lang: Option<Lang>,
    #[arg(from_global)]
    palette: Option<Palette>,
    #[arg(long, value_name = "OUT.svg", help = tr!(
        "Write the screen as an SVG picture instead, like `export --svg` (`-` for standard \
         output)",
        "改为把画面保存为 SVG 图片，同 `export --svg`（`-` 表示标准输出）"
    ))]
    picture: Option<PathBuf>,
    #[arg(long, value_name = "TIME", requires = "picture", allow_hyphen_values = true)]
    #[arg(help = tr!(
        "Time to capture since the deployment formed, in seconds or with a unit (250ms)",
        "截图的时刻，从部署组建完成算起，以秒为单位或自带单位（250ms）"
    ))]
    at: Option<String>,
    #[arg(long, value_name = "COLUMNSxROWS", requires = "picture", default_value = "120x36")]
    #[arg(help = tr!(
        "Size of the picture in cells",
        "图片的列数和行数"
    ))]
    size: String,
    #[arg(long, requires = "picture", default_value = "", help = tr!(
        "Keys to press before the picture is drawn",
        "截图之前按下的键"
    ))]
    keys: String,
}

pub fn run(args: &PlayArgs) -> ExitCode {
    let played = match args.live {
        Some(port) => watch(&args.player, port),
        None => play(&args.player, args.file.as_deref().unwrap_or(Path::new(HOME_SCENARIO)), None),
    };
    finish(played.map(|()| ExitCode::SUCCESS))
}

/// Opens the home screen, which lists the lessons and scenarios. Without a terminal, prints
/// getting-started hints instead.
pub fn open(palette: Option<Palette>) -> ExitCode {
    let opened = theme(palette).and_then(|theme| {
        if !is_terminal() {
            return output::show(&introduction());
        }
        let library = library(theme);
        run_session(library.home()?, library)
    });
    finish(opened.map(|()| ExitCode::SUCCESS))
}

/// Returns the library of built-in scenarios, along with the user's lesson progress.
fn library(theme: Theme) -> Library {
    let mut library = Library::new(theme, progress::users_path());
    library.is_still = std::env::var_os("SLOTSCOPE_NO_MOTION").is_some_and(|it| !it.is_empty());
    library.fresh_seed = Some(fresh_seed);
    library
}

/// Returns a seed of four digits, which is easy to pass on.
fn fresh_seed() -> u64 {
    1000 + RandomState::new().hash_one(()) % 9000
}

/// Runs a terminal session that starts on the screen `first`.
fn run_session(first: AnyScreen, library: Library) -> Result<(), Error> {
    let mut session = Session::new(first, Box::new(library));
    ::learn::show(&mut session).map_err(|e| error!("the terminal failed: {e}", "终端出错：{e}"))?;
    if let Some(why) = &session.unkept {
        output::warn(tr!("your progress is not saved: {why}", "学习进度没有保存下来：{why}"));
    }
    Ok(())
}

fn introduction() -> Report {
    let mut report = output::report();
    report.answer(
        Tone::Strong,
        tr!(
            "Slotscope simulates Redis Cluster, Valkey Cluster and Sentinel.",
            "Slotscope 模拟 Redis Cluster、Valkey Cluster 和哨兵。"
        ),
    );
    report.text(tr!(
        "In a terminal, `slotscope` opens the player. These commands work anywhere:",
        "在终端里，`slotscope` 会打开播放器。下面的命令在哪里都能用："
    ));
    report.blank();
    let mut commands = Table::new([Column::left(""), Column::left("")]);
    for (command, purpose) in [
        (
            "run failover",
            tr!("run a failover and print the outage", "运行一次故障转移，输出不可用时间"),
        ),
        ("scenarios", tr!("list the built-in scenarios", "列出内置场景")),
        ("new", tr!("write a scenario of your own", "生成你自己的场景")),
        ("lessons", tr!("list the lessons", "列出课程")),
        ("learn --browser", tr!("take the lessons in a browser", "在浏览器里学习课程")),
        ("play --browser", tr!("open the player in a browser", "在浏览器里打开播放器")),
        ("--help", tr!("list all commands", "列出全部命令")),
    ] {
        commands.row([Cell::new(Tone::Accent, format!("slotscope {command}")), purpose.into()]);
    }
    report.table(commands);
    report
}

/// With a `query`, a page opens on its list of lessons, which shows the matches.
fn play(args: &PlayerOptions, file: &Path, query: Option<&str>) -> Result<(), Error> {
    let sweep = args.sweep.load(file, &args.overrides)?;
    let mut scenario = match &sweep {
        Some(sweep) => sweep.scenarios[0].clone(),
        None => args.overrides.load(file, Directives::Known)?,
    };
    if let Some(out) = &args.picture {
        let seed = args.seed.unwrap_or(scenario.seed);
        Destinations::default().file_or_stdout("--picture", FileKind::Svg, Some(out)).check()?;
        return write_output(out, &make_picture(args, &scenario, sweep.as_ref(), seed)?);
    }
    // The player saves runs and turns the dials of lessons by changing this text.
    if sweep.is_none() {
        scenario.source = args.overrides.apply(scenario.source, Directives::Known)?;
    }
    if args.browser {
        // Many people keep their terminals in English, and their browsers in their own language.
        let lang = args.lang.or(Some(Lang::current()).filter(|lang| *lang != Lang::En));
        return browser::serve(file, scenario.source, sweep, args, lang, query);
    }
    if !is_terminal() {
        return Err(no_terminal(&scenario));
    }
    let mut library = library(theme(args.palette)?);
    library.chosen_seed = args.seed;
    let seed = args.seed.unwrap_or_else(|| library.seed_for(&scenario));
    let screen = match sweep {
        Some(sweep) => library.comparison(&sweep.scenarios, sweep.settings, seed),
        None => library.screen(&scenario, seed),
    };
    run_session(screen, library)
}

fn no_terminal(scenario: &Scenario) -> Error {
    let title = scenario.localized_title();
    let command = if scenario.lesson.is_some() { "lessons" } else { "run" };
    error!("playing \"{title}\" needs a terminal", "播放“{title}”需要终端").with_help(text!(
        "add `--browser`, or let `slotscope {command}` print it",
        "可以加上 `--browser`，或者用 `slotscope {command}` 输出文字"
    ))
}

/// Shows a live view of a running `slotscope serve` deployment by repeatedly saving its session as
/// a scenario and replaying it to the end.
fn watch(args: &PlayerOptions, port: u16) -> Result<(), Error> {
    if !is_terminal() {
        return Err(error!("`play --live` needs a terminal", "`play --live` 需要终端").with_help(
            text!(
                "`redis-cli -p {port} events 20` prints what happened",
                "`redis-cli -p {port} events 20` 可以输出最近的事件"
            ),
        ));
    }
    let theme = theme(args.palette)?;
    let dir = tempfile::tempdir()
        .map_err(|e| error!("cannot create a temporary folder: {e}", "无法创建临时目录：{e}"))?;
    let password = std::env::var("REDISCLI_AUTH").ok();
    let mut count = 0;
    let fetch = move || {
        count += 1;
        let file = dir.path().join(format!("live-{count}.toml"));
        send_with_password(port, password.as_deref(), &["save", &file.to_string_lossy()])?;
        let scenario = scenario::load(&file)?;
        for saved in [file.with_extension("session"), file] {
            let _ = std::fs::remove_file(saved);
        }
        Ok(new_model(&scenario, scenario.seed, theme, ::learn::SMALLEST))
    };
    run_session(AnyScreen::Live(Box::new(Live::new(Box::new(fetch))?)), library(theme))
}

fn make_picture(
    args: &PlayerOptions,
    scenario: &Scenario,
    sweep: Option<&SweptPair>,
    seed: u64,
) -> Result<String, Error> {
    let theme = Theme::new(Depth::True).with(args.palette.unwrap_or_default());
    let size = parse_size(&args.size)?;
    let _language = args.lang.unwrap_or_default().enter();
    let mut model = settled_player(scenario, sweep, |scenario| {
        let mut model = new_model(scenario, seed, theme, size);
        model.secrets = scenario.source.secrets.clone();
        model
    })?;
    if let Some(at) = &args.at {
        let t = parse_moment(&model, at).map_err(|error| error.at("--at"))?;
        model.seek(t);
        settle(&mut model);
    }
    press_keys(&mut model, &args.keys)?;
    Ok(::learn::picture(&model))
}

fn is_terminal() -> bool {
    std::io::stdin().is_terminal() && std::io::stdout().is_terminal()
}

/// Returns the theme for this terminal. Without `--palette`, the palette comes from
/// SLOTSCOPE_PALETTE.
fn theme(chosen: Option<Palette>) -> Result<Theme, Error> {
    let var = |name: &str| std::env::var(name).ok().filter(|v| !v.is_empty());
    let no_color = var("NO_COLOR");
    let colorterm = ::learn::colorterm();
    let term = var("TERM");
    let depth = Depth::detect(no_color.as_deref(), colorterm.as_deref(), term.as_deref());
    let palette = match (chosen, var("SLOTSCOPE_PALETTE")) {
        (Some(palette), _) => palette,
        (None, Some(name)) => {
            parse_palette(&name).map_err(|error| error.at("SLOTSCOPE_PALETTE"))?
        }
        (None, None) => Palette::default(),
    };
    Ok(Theme::new(depth).with(palette))
}
