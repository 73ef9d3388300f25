//! `slotscope play --browser`: serves the page, and opens it.

use std::io::{self, Write as _};
use std::path::Path;
use std::process::{Command, Stdio};

use super::PlayerOptions;
use crate::cli::{output, sweep::SweptPair};
use engine::base::{Error, Lang, error, text, tr};
use learn::{Home, PageServer, PageSession as Session, page, progress};
use scenario::{Directives, Scenario, Source};
use support::process::use_new_group;
use support::{Tone, allow_no_new_inputs, os_error};

/// JavaScript would round a larger number.
const MAX_SEED: u64 = (1 << 53) - 1;

/// Serves the `source` of a `file` until the process is stopped. Without `lang`, the browser's
/// language counts.
pub(super) fn serve(
    file: &Path,
    source: Source,
    sweep: Option<SweptPair>,
    args: &PlayerOptions,
    lang: Option<Lang>,
    query: Option<&str>,
) -> Result<(), Error> {
    let file = file.to_path_buf();
    let overrides = args.overrides.clone();
    let sweep_option = args.sweep.clone();
    let seed = args.seed;
    let refresh = Box::new(move |shown: &Source| {
        // A pipe cannot be read again.
        if !file.is_file() {
            return Ok(None);
        }
        let sweep = sweep_option.load(&file, &overrides)?;
        let source = match &sweep {
            Some(sweep) => sweep.scenarios[0].source.clone(),
            None => overrides.apply(Source::read(&file, &shown.secrets)?, Directives::Known)?,
        };
        if source.text == shown.text { Ok(None) } else { home(source, sweep, seed).map(Some) }
    });
    let fragment = fragment(seed, lang, sweep.as_ref(), query);
    let server =
        PageServer::bind(home(source, sweep, seed)?, refresh, progress::users_path(), seed)
            .map_err(|e| {
                error!("cannot listen on 127.0.0.1: {}", "无法监听 127.0.0.1：{}", os_error(&e))
            })?;
    allow_no_new_inputs();
    // A panic ends only the run that has caused it.
    std::panic::set_hook(Box::new(|panic| output::error(panic.to_string())));

    let address = server.address() + &fragment;
    let mut report = output::report();
    report.answer(
        Tone::Plain,
        tr!(
            "The page is at this address, until you press Ctrl-C:",
            "网页在下面这个地址，按 Ctrl-C 结束："
        ),
    );
    output::show(&report)?;
    // A report would wrap the address on a narrow screen.
    output::print(|out| writeln!(out, "{address}"))?;
    if open_in_browser(&address).is_err() {
        output::note(tr!(
            "No browser could be started. Copy the address into one.",
            "没能启动浏览器，请把地址复制到浏览器里打开。"
        ));
    }
    server.serve()
}

fn home(source: Source, sweep: Option<SweptPair>, seed: Option<u64>) -> Result<Home, Error> {
    let scenario = Scenario::read(&source, Directives::Known)?;
    if seed.unwrap_or(scenario.seed) > MAX_SEED {
        return Err(error!("this seed is too large for a browser", "这个种子对浏览器来说太大了")
            .with_help(text!("choose a --seed up to {MAX_SEED}", "--seed 最大可以是 {MAX_SEED}")));
    }
    Ok(Home {
        source,
        sweep: sweep.as_ref().map(SweptPair::sources),
        page: page::served(&mut Session::new(scenario, seed))?,
    })
}

/// Returns the end of an address that passes these options to the page.
fn fragment(
    seed: Option<u64>,
    lang: Option<Lang>,
    sweep: Option<&SweptPair>,
    query: Option<&str>,
) -> String {
    let mut parts = Vec::new();
    parts.extend(seed.map(|seed| format!("seed={seed}")));
    parts.extend(lang.map(|lang| format!("lang={}", lang.name())));
    parts.extend(query.map(|query| format!("list={}", percent_encoded(query))));
    for setting in sweep.iter().flat_map(|sweep| &sweep.settings) {
        parts.push(format!("sweep={}", percent_encoded(&setting.to_string())));
    }
    if parts.is_empty() { String::new() } else { format!("#{}", parts.join("&")) }
}

fn percent_encoded(text: &str) -> String {
    let mut encoded = String::new();
    for byte in text.bytes() {
        if byte.is_ascii_alphanumeric() || b"-._=".contains(&byte) {
            encoded.push(byte.into());
        } else {
            encoded += &format!("%{byte:02X}");
        }
    }
    encoded
}

/// Starts the first browser of the list in `BROWSER` that exists, or else the system's.
fn open_in_browser(address: &str) -> io::Result<()> {
    let list = std::env::var_os("BROWSER").unwrap_or_default();
    for browser in std::env::split_paths(&list) {
        let browser = browser.to_string_lossy();
        if browser.is_empty() {
            continue;
        }
        let is_command = browser.contains(" -") || browser.contains("%s");
        // The name of a program may contain spaces too.
        let is_open = !is_command && open::with_detached(address, &*browser).is_ok();
        if is_open || start(&browser, address).is_ok() {
            return Ok(());
        }
    }
    open::that_detached(address)
}

/// Starts a command line, with the address in the place of `%s`, or else at its end.
fn start(line: &str, address: &str) -> io::Result<()> {
    let words = shlex::split(line).unwrap_or_default();
    let (program, arguments) = words.split_first().ok_or(io::ErrorKind::InvalidInput)?;
    let mut command = Command::new(program);
    command.args(arguments.iter().map(|word| word.replace("%s", address)));
    if !line.contains("%s") {
        command.arg(address);
    }
    use_new_group(&mut command);
    command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null()).spawn().map(drop)
}
