//! `slotscope export`: saves a run as a web page, a website, a picture or a recording, or writes
//! files to deploy it on real servers.

use std::path::{Path, PathBuf};
use std::{fs, process::ExitCode};

use clap::{ArgGroup, Args};

use super::destinations::FileKind;
use super::exit::finish;
use super::notes::note_ignored_directives;
use super::options::parse_lang;
use super::output;
use super::overrides::Overrides;
use super::receipt::{Receipt, write_output};
use super::sweep::{SweepOption, SweptPair};
use engine::base::{Bilingual, Error, Lang, error, text, tr};
use learn::{PageSession as Session, page};
use scenario::effect::Servers;
use scenario::{Directives, Scenario, Secrets, Source};
use support::{Report, Tone, counted, path_error, replace_file, set_mode, shell_quote};
use verify::{
    Login, SCRIPT, conf_name, homes, left_out, own_ports, placed, script, starts_once, write_home,
};

pub mod length;
pub mod picture;

#[derive(Args, Debug)]
#[command(about = tr!(
    "Save a run as a web page, a picture or files for real servers",
    "把一次运行保存为网页、图片，或部署真实服务器所需的文件"
), long_about = tr!(
    "Save a run as a web page, a picture or files for real servers\n\n\
     For a single file, `-` means standard output.",
    "把一次运行保存为网页、图片，或部署真实服务器所需的文件\n\n输出单个文件时，`-` 表示标准输出。"
))]
#[command(group(ArgGroup::new("output").required(true).multiple(true).args(["html", "site", "deploy", "svg", "cast", "animation"])))]
pub struct ExportArgs {
    #[arg(help = tr!(
        "Scenario file, or name of a built-in scenario",
        "场景文件，或内置场景的名字"
    ))]
    file: PathBuf,
    #[arg(long, value_name = "N", help = tr!(
        "Random seed [default: the scenario's]",
        "随机种子 [默认：场景中的种子]"
    ))]
    seed: Option<u64>,
    #[arg(long, value_name = "OUT.html", help = tr!(
        "Write a web page that replays the run offline",
        "生成可离线回放这次运行的网页"
    ))]
    html: Option<PathBuf>,
    #[arg(long, value_name = "DIR", help = tr!(
        "Write a static web site with all built-in scenarios, opening on FILE",
        "生成包含全部内置场景的静态网站，首页打开 FILE"
    ))]
    site: Option<PathBuf>,
    #[arg(long, value_name = "DIR", help = tr!(
        "Write configuration files and a script for running real servers",
        "生成配置文件和脚本，用来运行真实的服务器"
    ))]
    deploy: Option<PathBuf>,
    #[arg(long, value_parser = parse_lang, help = tr!(
        "Language of the page or picture: en or zh [default: en]",
        "网页或图片的语言：en 或 zh [默认：en]"
    ))]
    lang: Option<Lang>,
    #[command(flatten)]
    overrides: Overrides,
    #[command(flatten)]
    sweep: SweepOption,
    #[command(flatten)]
    picture: picture::PictureArgs,
}

pub fn run(args: &ExportArgs) -> ExitCode {
    finish(export(args).map(|()| ExitCode::SUCCESS))
}

fn export(args: &ExportArgs) -> Result<(), Error> {
    if let Some(sweep) = args.sweep.load(&args.file, &args.overrides)? {
        return export_sweep(args, &sweep);
    }
    let load = |source| -> Result<Scenario, Error> {
        Ok(Scenario::read(&args.overrides.apply(source, Directives::Known)?, Directives::Known)?)
    };
    let with_true_secrets = scenario::source(&args.file)?;
    let written = with_true_secrets.clone().with_stand_ins(&Secrets::default());
    let scenario = load(written.clone())?;
    let servers = if args.deploy.is_some() { Servers::Both } else { Servers::Simulated };
    args.overrides.check(&written, &[&scenario.plan], servers)?;
    let source = &scenario.source;
    note_ignored_directives(&scenario);
    let seed = args.seed.unwrap_or(scenario.seed);
    let lang = args.lang.unwrap_or_default();
    check_outputs(args, &scenario)?;
    // Other outputs may be in these folders.
    for dir in args.site.iter().chain(&args.deploy) {
        fs::create_dir_all(dir).map_err(|e| path_error(dir, &e))?;
    }
    let mut receipt = Receipt::new();
    lang.scope(|| args.picture.draw(&scenario, None, seed))?;
    args.picture.add_to(&mut receipt);
    if let Some(path) = &args.html {
        write_output(path, &lang.scope(|| web_page(&scenario, seed))?)?;
        receipt.add_file(path, &tr!("It replays the run offline.", "它可以离线回放这次运行。"));
        explain_missing_engine(source);
    }
    if let Some(dir) = &args.site {
        write_site(dir, &scenario, seed, &mut receipt.report)?;
    }
    if let Some(dir) = &args.deploy {
        let is_secret = source.secrets.are_known();
        write_deployment(dir, &load(with_true_secrets)?, is_secret, seed, &mut receipt.report)?;
    }
    receipt.show()
}

fn export_sweep(args: &ExportArgs, sweep: &SweptPair) -> Result<(), Error> {
    let outputs = [("--html", &args.html), ("--site", &args.site), ("--deploy", &args.deploy)];
    if let Some((option, _)) = outputs.iter().find(|(_, path)| path.is_some()) {
        return Err(error!(
            "{option} saves one run, but --sweep makes two",
            "{option} 只能保存一次运行，而 --sweep 会产生两次"
        )
        .with_help(text!(
            "draw both with --svg, --cast or --animation, or choose one value with --set. \
             `slotscope play --browser --sweep ...` shows both in a browser",
            "请用 --svg、--cast 或 --animation 画出两次运行，或用 --set 选一个取值。\
             `slotscope play --browser --sweep ...` 可以在浏览器里对比"
        )));
    }
    let [first, _] = &sweep.scenarios;
    note_ignored_directives(first);
    args.picture.destinations().check()?;
    for scenario in &sweep.scenarios {
        length::check(&scenario.plan, scenario.script.end, earlier_end_hint())?;
    }
    let seed = args.seed.unwrap_or(first.seed);
    let mut receipt = Receipt::new();
    args.lang.unwrap_or_default().scope(|| args.picture.draw(first, Some(sweep), seed))?;
    args.picture.add_to(&mut receipt);
    receipt.show()
}

/// Checks that all outputs can be written, and that the scenario can give them.
fn check_outputs(args: &ExportArgs, scenario: &Scenario) -> Result<(), Error> {
    let source = &scenario.source;
    let [engine, index] = page::SITE_FILES;
    let site = [(engine, FileKind::Engine), (index, FileKind::Page)];
    let mut deployment = vec![(PathBuf::from(SCRIPT), FileKind::UsersWork)];
    for node in &scenario.plan.nodes {
        for name in [conf_name(node), "nodes.conf"] {
            deployment.push((Path::new(&node.name).join(name), FileKind::UsersWork));
        }
    }
    let homes = scenario.plan.nodes.iter().map(|node| &node.name);
    args.picture
        .destinations()
        .file_or_stdout("--html", FileKind::Page, args.html.as_deref())
        .folder_with("--site", args.site.as_deref(), site)
        .folder_with("--deploy", args.deploy.as_deref(), deployment)
        .reserve("--deploy", args.deploy.as_deref(), homes)
        .check()?;
    if args.html.is_some() {
        length::check(&scenario.plan, scenario.script.end, earlier_end_hint())?;
    }
    if args.site.is_some() && !runs_in_browser(source) {
        return Err(error!(
            "{}: a web site cannot open a scenario that refers to other files",
            "{}：网站无法打开引用了其他文件的场景", source.shown
        ));
    }
    if args.site.is_some() && page::ENGINE.is_none() {
        return Err(missing_engine_error());
    }
    Ok(())
}

fn missing_engine_error() -> Error {
    error!(
        "this program was built without the WebAssembly of the page",
        "这个程序在构建时没有包含网页所需的 WebAssembly"
    )
    .with_help(text!(
        "`slotscope play --browser` shows the page on this computer. For a site, run \
         src/learn/web/engine.sh and reinstall",
        "`slotscope play --browser` 可以在本机打开这个网页。要生成网站，请运行 src/learn/web/engine.sh，然后重新安装"
    ))
}

fn earlier_end_hint() -> Bilingual {
    text!("give the scenario an earlier `end`", "把场景的 `end` 改早一些")
}

/// Returns whether the scenario can run in a browser, where only built-in files are available.
fn runs_in_browser(source: &Source) -> bool {
    library::has(&source.shown) || scenario::named(source).is_ok_and(|files| files.is_empty())
}

fn write_site(
    dir: &Path,
    scenario: &Scenario,
    seed: u64,
    report: &mut Report,
) -> Result<(), Error> {
    let mut session = Session::new(scenario.clone(), Some(seed));
    let files = page::site(&mut session)?.ok_or_else(missing_engine_error)?;
    for (name, text) in &files {
        replace_file(&dir.join(name), text.as_bytes())?;
    }
    let text = tr!(
        "Wrote {}. Copy the folder to any static host.",
        "已写入 {}。把这个目录复制到任意静态网站托管服务即可。",
        dir.display()
    );
    report.answer(Tone::Plain, text);
    Ok(())
}

fn web_page(scenario: &Scenario, seed: u64) -> Result<String, Error> {
    let can_run = runs_in_browser(&scenario.source);
    let session = Session::new(scenario.clone(), Some(seed));
    let most = page::MAX_PAGE >> 20;
    page::page(session, can_run, page::MAX_PAGE)?.ok_or_else(|| {
        error!("the page would exceed {most} MiB", "网页会超过 {most} MiB")
            .with_help(earlier_end_hint())
    })
}

/// Says why readers cannot change the run in the page, if they cannot.
fn explain_missing_engine(source: &Source) {
    if !runs_in_browser(source) {
        output::note(tr!(
            "Readers cannot change the run, because the scenario refers to other files.",
            "场景引用了其他文件，所以读者无法修改这次运行。"
        ));
    } else if page::ENGINE.is_none() {
        output::note(tr!(
            "The page is only a recording. To change the run, use `slotscope play --browser`. To \
             let your readers change it, run src/learn/web/engine.sh and reinstall.",
            "这个网页只是录像。想修改这次运行，请用 `slotscope play --browser`。要让读者也能修改，请运行 \
             src/learn/web/engine.sh 并重新安装。"
        ));
    }
}

fn write_deployment(
    dir: &Path,
    scenario: &Scenario,
    is_secret: bool,
    seed: u64,
    report: &mut Report,
) -> Result<(), Error> {
    let fail = |path: &Path, e: std::io::Error| path_error(path, &e);
    let script_path = dir.join(SCRIPT);
    let plan = placed(&scenario.plan, &own_ports(&scenario.plan));
    let permit = |path: &Path, mode: u32| set_mode(path, mode).map_err(|e| fail(path, e));
    for home in homes(&plan, seed) {
        let home_path = dir.join(&home.node);
        fs::create_dir_all(&home_path).map_err(|e| fail(&home_path, e))?;
        if is_secret {
            permit(&home_path, 0o700)?;
        }
        write_home(&home_path, &home)?;
        if is_secret {
            for (name, _) in &home.files {
                permit(&home_path.join(name), 0o600)?;
            }
        }
    }
    // Write the script last, so that it exists only if all other files were written.
    // It gets its permissions while it is empty.
    replace_file(&script_path, b"")?;
    permit(&script_path, if is_secret { 0o700 } else { 0o755 })?;
    replace_file(&script_path, Lang::En.scope(|| script(&scenario.title, &plan)).as_bytes())?;
    let nodes = counted(plan.nodes.len(), "node", "个节点");
    let dir = dir.display();
    report.answer(Tone::Plain, tr!("Wrote {nodes} to {dir}.", "已把 {nodes}写入 {dir}。"));
    for what in left_out(&scenario.plan) {
        report.note(tr!("Left out: {what}.", "未包含：{what}。"));
    }
    if let Some(node) = plan.nodes.iter().find(|node| Login::of(node).is_none()) {
        let node = &node.name;
        report.warning(tr!(
            "`{SCRIPT} status` and `create` cannot log in to {node}: no user who may send their \
             commands has a password in plain text",
            "`{SCRIPT} status` 和 `create` 无法登录 {node}：有权执行这些命令的用户都没有明文密码"
        ));
    }
    for node in starts_once(&plan) {
        report.warning(tr!(
            "{node} starts only once: it rewrites its configuration without the quotes that its \
             master's password needs",
            "{node} 只能启动一次：它重写配置文件时，会丢掉主节点密码所需的引号"
        ));
    }
    report.text(tr!("Start the servers with:", "启动服务器："));
    report.command(format!("{} start", shell_quote(&script_path.to_string_lossy())));
    Ok(())
}
