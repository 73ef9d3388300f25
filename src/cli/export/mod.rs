//! `slotscope export`: saves a run as a web page, a website, a picture or a recording, or writes
//! files to deploy it on real servers.

use std::io::Write as _;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::{fs, process::ExitCode};

use clap::{ArgGroup, Args};

use super::{finish, output};
use crate::fidelity::real::files::{SCRIPT, are_secret, homes, script, starts_once};
use crate::fidelity::real::loopback::{left_out, own_ports, placed};
use crate::fidelity::real::servers::write_home;
use crate::files::{check_writable, shell_quote, write_whole};
use crate::scenario::{self, Scenario, Source, lesson::Lang};
use crate::tui::html;
use crate::web::{Session, page};

pub mod length;
pub mod picture;

/// Save a run as a web page, a picture or files for real servers
///
/// A page or picture covers at most 7 days of the run and 100 million client commands. A page is
/// limited to 256 MiB, and a recording to 20,000 frames.
#[derive(Args, Debug)]
#[command(group(ArgGroup::new("output").required(true).multiple(true).args(["html", "site", "deploy", "svg", "cast", "animation"])))]
pub struct ExportArgs {
    /// Scenario file, or name of a built-in scenario
    file: PathBuf,
    /// Random seed [default: the scenario's]
    #[arg(long, value_name = "N")]
    seed: Option<u64>,
    /// Write a web page that replays the run offline (`-` for standard output)
    #[arg(long, value_name = "OUT.html")]
    html: Option<PathBuf>,
    /// Write a static web site with all built-in scenarios, opening on FILE
    #[arg(long, value_name = "DIR")]
    site: Option<PathBuf>,
    /// Write configuration files and a script for running real servers
    ///
    /// Each node gets a folder with its redis.conf or sentinel.conf. The script starts the servers
    /// on loopback, forms the cluster and stops them
    #[arg(long, value_name = "DIR")]
    deploy: Option<PathBuf>,
    /// Language of the page or picture: en or zh
    #[arg(long, value_parser = super::lessons::lang, default_value = "en")]
    lang: Lang,
    #[command(flatten)]
    picture: picture::PictureArgs,
}

pub fn run(args: &ExportArgs) -> ExitCode {
    finish(export(args).map(|()| ExitCode::SUCCESS))
}

fn export(args: &ExportArgs) -> Result<(), String> {
    // The file may be a pipe, which can be read only once.
    let source = scenario::source(&args.file).map_err(|e| e.to_string())?;
    let s = scenario::read(&source).map_err(|e| e.to_string())?;
    super::note_ignored(&s);
    let seed = args.seed.unwrap_or(s.seed);
    args.picture.draw(&s, seed, args.lang)?;
    if let Some(path) = &args.html {
        check_out(path)?;
        length::check(&s.plan, s.script.end, "give the scenario an earlier `end`")?;
        write_out(path, &web_page(source.clone(), &s, seed, args.lang)?)?;
    }
    args.site.as_deref().map_or(Ok(()), |dir| site(dir, source, &s, seed))?;
    args.deploy.as_deref().map_or(Ok(()), |dir| deploy(dir, &s, seed))
}

/// Returns whether the scenario can run in a browser, where only built-in files are available.
fn can_run(source: &Source) -> bool {
    scenario::library::has(&source.shown)
        || scenario::named(source).is_ok_and(|files| files.is_empty())
}

fn site(dir: &Path, source: Source, s: &Scenario, seed: u64) -> Result<(), String> {
    if !can_run(&source) {
        let file = source.shown;
        return Err(format!(
            "{file}: a web site cannot open a scenario that refers to other files"
        ));
    }
    let files = page::site(&mut Session::of(s.clone(), source, Some(seed), Lang::En))?;
    let files = files.ok_or(
        "this program was built without the engine of the page: run book/engine.sh, then build it \
         again",
    )?;
    fs::create_dir_all(dir).map_err(|e| format!("{}: {e}", dir.display()))?;
    files.iter().try_for_each(|(name, text)| write_whole(&dir.join(name), text.as_bytes()))?;
    output::print(|out| {
        writeln!(out, "Wrote {}. Copy the folder to any static host.", dir.display())
    })
}

fn web_page(source: Source, s: &Scenario, seed: u64, lang: Lang) -> Result<String, String> {
    let can_run = can_run(&source);
    let note = "note: readers can replay the run but not change it, because";
    if !can_run {
        complain!("{note} the scenario refers to other files");
    } else if page::ENGINE.is_none() {
        complain!("{note} this program was built without the engine of the page");
    }
    let session = Session::of(s.clone(), source, Some(seed), lang);
    page::page(session, can_run, html::MAX_PAGE)?.ok_or_else(|| {
        format!(
            "the page would exceed {} MiB: give the scenario an earlier `end`",
            html::MAX_PAGE >> 20
        )
    })
}

fn deploy(dir: &Path, s: &Scenario, seed: u64) -> Result<(), String> {
    let fail = |path: &Path, e: std::io::Error| format!("{}: {e}", path.display());
    let script_path = dir.join(SCRIPT);
    if script_path.exists() {
        return Err(format!("{} already exists: choose another folder", script_path.display()));
    }
    let plan = placed(&s.plan, &own_ports(&s.plan));
    let permit = |path: &Path, mode: u32| {
        fs::set_permissions(path, fs::Permissions::from_mode(mode)).map_err(|e| fail(path, e))
    };
    let is_secret = are_secret(&plan);
    for home in homes(&plan, seed) {
        let home_path = dir.join(&home.node);
        fs::create_dir_all(&home_path).map_err(|e| fail(&home_path, e))?;
        if is_secret {
            permit(&home_path, 0o700)?;
        }
        write_home(&home_path, &home)?;
    }
    // Write the script last, so that it exists only if all other files were written.
    write_whole(&script_path, script(&s.title, &plan).as_bytes())?;
    permit(&script_path, if is_secret { 0o700 } else { 0o755 })?;
    let start = shell_quote(&script_path.to_string_lossy()).into_owned();
    output::print(|out| {
        let (nodes, dir) = (plan.nodes.len(), dir.display());
        writeln!(out, "Wrote {nodes} nodes to {dir}. Start them with: {start} start")?;
        left_out(&s.plan).iter().try_for_each(|what| writeln!(out, "not written: {what}"))?;
        let why =
            "it rewrites its configuration without the quotes that its master's password needs";
        starts_once(&plan)
            .iter()
            .try_for_each(|node| writeln!(out, "{node} starts only once: {why}"))
    })
}

/// Checks that an output file is writable, so that errors surface before a long computation. `-`
/// means standard output.
pub(super) fn check_out(out: &Path) -> Result<(), String> {
    if out == Path::new("-") { Ok(()) } else { check_writable(out) }
}

/// Writes text to a file, or to standard output if the path is `-`.
pub(super) fn write_out(out: &Path, text: &str) -> Result<(), String> {
    if out == Path::new("-") {
        return output::print(|out| out.write_all(text.as_bytes()));
    }
    write_whole(out, text.as_bytes())
}
