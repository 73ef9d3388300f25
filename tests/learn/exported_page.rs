//! Exported web pages.

use std::path::{Path, PathBuf};
use std::process::Command;

use crate::support::hang;
use crate::support::program::{output, program};

fn chromium() -> Option<PathBuf> {
    let names = ["chromium", "chromium-browser", "google-chrome"];
    let path = std::env::var_os("PATH")?;
    std::env::split_paths(&path).flat_map(|dir| names.map(|n| dir.join(n))).find(|p| p.is_file())
}

/// Keeps Chromium busy until the page is ready. Its virtual time would otherwise run out while the
/// recording is decompressed.
const WAIT: &str = "<script>(async () => { while (!document.body.dataset.ready) await \
                    fetch('data:,'); })()</script>";

/// Returns the page's DOM after its scripts have run.
fn dom(browser: &Path, dir: &Path, url: &str, more: &[&str]) -> String {
    let profile = dir.join("profile");
    let out = Command::new("timeout")
        .args(["-k", "5", &hang::LIMIT.as_secs().to_string()])
        .arg(browser)
        .args([
            "--headless",
            "--no-sandbox",
            "--disable-gpu",
            "--disable-dev-shm-usage",
            "--no-first-run",
        ])
        .arg(format!("--user-data-dir={}", profile.display()))
        .args([
            "--host-resolver-rules=MAP * ~NOTFOUND",
            "--virtual-time-budget=1500",
            "--window-size=1280,900",
        ])
        .args(more)
        .arg(url)
        .output()
        .expect("the browser runs");
    String::from_utf8_lossy(&out.stdout).into_owned()
}

#[test]
#[ignore = "slow: .ci/run slow"]
fn the_exported_page_plays_offline() {
    let export = |lang| {
        output(&mut program(["export", "chapter-cluster", "--html", "-", "--lang", lang])).out
    };
    let page = export("en");
    let fetched = ["src=\"", "href=\"", "url("].iter().flat_map(|p| page.match_indices(p));
    let others: Vec<&str> =
        fetched.map(|(i, p)| &page[i + p.len()..(i + 40).min(page.len())]).collect();
    assert!(others.iter().all(|u| u.starts_with("data:")), "{others:?}");
    let browser = chromium().expect("chromium is installed");
    let dir = tempfile::tempdir().expect("a folder");
    let file = dir.path().join("run.html");
    std::fs::write(&file, page + WAIT).expect("written");
    let url = format!("file://{}", file.display());
    let in_chinese = dir.path().join("zh.html");
    std::fs::write(&in_chinese, export("zh") + WAIT).expect("written");
    let in_chinese =
        dom(&browser, dir.path(), &format!("file://{}", in_chinese.display()), &["--dump-dom"]);
    assert!(in_chinese.contains("n1: 主节点"), "{}", tail(&in_chinese));
    let before = dom(&browser, dir.path(), &format!("{url}#t=2"), &["--dump-dom"]);
    assert!(before.contains("n1: master, :7000"), "{}", tail(&before));
    let after = dom(&browser, dir.path(), &format!("{url}#t=50"), &["--dump-dom"]);
    assert!(after.contains("n1: replica, :7000"), "{}", tail(&after));
    let picture = dir.path().join("page.png");
    dom(&browser, dir.path(), &url, &[&format!("--screenshot={}", picture.display())]);
    let png = std::fs::read(&picture).expect("a picture");
    assert!(png.starts_with(b"\x89PNG") && png.len() > 20_000, "{} bytes", png.len());
}

fn tail(text: &str) -> String {
    text.chars().rev().take(600).collect::<Vec<_>>().into_iter().rev().collect()
}
