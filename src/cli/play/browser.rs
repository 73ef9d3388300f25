//! `slotscope play --browser`: serves the page, and opens it.

use std::io::{self, Write as _};

use crate::base::{Error, Lang, error, text, tr};
use crate::browser::PageServer;
use crate::cli::output;
use crate::files::{allow_no_new_inputs, os_error};
use crate::report::Tone;
use crate::scenario::{Directives, Loaded, Source};
use crate::tui::lesson::progress;
use crate::web::{Session, page};

/// JavaScript would round a larger number.
const MAX_SEED: u64 = (1 << 53) - 1;

/// Serves until the process is stopped. Without `lang`, the browser's language counts.
pub(super) fn serve(source: Source, seed: Option<u64>, lang: Option<Lang>) -> Result<(), Error> {
    let loaded = Loaded::read(source.clone(), Directives::Known)?;
    if seed.unwrap_or(loaded.scenario.seed) > MAX_SEED {
        return Err(error!("this seed is too large for a browser", "这个种子对浏览器来说太大了")
            .with_help(text!("choose a --seed up to {MAX_SEED}", "--seed 最大可以是 {MAX_SEED}")));
    }
    let page = page::served(&mut Session::new(loaded, seed, Lang::En))?;
    let server = PageServer::bind(page, source, progress::users_path()).map_err(|e| {
        error!("cannot listen on 127.0.0.1: {}", "无法监听 127.0.0.1：{}", os_error(&e))
    })?;
    allow_no_new_inputs();
    // A panic ends only the run that has caused it.
    std::panic::set_hook(Box::new(|panic| output::error(panic.to_string())));

    let address = server.address() + &fragment(seed, lang);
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

/// Returns the end of an address that passes these options to the page.
fn fragment(seed: Option<u64>, lang: Option<Lang>) -> String {
    let mut parts = Vec::new();
    parts.extend(seed.map(|seed| format!("seed={seed}")));
    parts.extend(lang.map(|lang| format!("lang={}", lang.name())));
    if parts.is_empty() { String::new() } else { format!("#{}", parts.join("&")) }
}

fn open_in_browser(address: &str) -> io::Result<()> {
    match std::env::var("BROWSER") {
        Ok(browser) if !browser.is_empty() => open::with_detached(address, browser),
        _ => open::that_detached(address),
    }
}
