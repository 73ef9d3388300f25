//! `slotscope export`.

#[cfg_attr(not(has_preload), path = "../../support/needs_linux.rs")]
mod deploy;
mod long;

use crate::support::program::{output, program};
use crate::support::transcript::transcripts;

transcripts![
    #[ignore = "not in the sample: .ci/run rest"]
    captions,
    pictures,
    settings,
    too_long,
    versions,
];

#[test]
#[ignore = "slow: .ci/run slow"]
fn web_sites_and_pages_need_the_engine_to_run() {
    let dir = tempfile::tempdir().expect("a folder");
    let site = dir.path().join("site");
    let page = output(program(["export", "sandbox", "--html", "page.html"]).current_dir(&dir));
    let whole = output(program(["export", "sandbox", "--site"]).arg(&site));
    assert_eq!(page.code, Some(0), "{}", page.err);
    page.has(&["page.html (", " kB). It replays the run offline."]);
    if site.join("engine.js").exists() {
        assert!(site.join("index.html").exists() && page.err.is_empty(), "{}", page.err);
    } else {
        assert!(
            whole.code == Some(2) && whole.err.contains("src/learn/web/engine.sh"),
            "{}",
            whole.err
        );
        assert!(page.err.contains("To let your readers change it"), "{}", page.err);
    }
}

#[test]
fn exported_files_carry_the_changed_scenario() {
    let dir = tempfile::tempdir().expect("a folder");
    let changes = ["--set", "cluster-node-timeout=1234", "--set", "end=5s", "--set", "title=Mine"];
    let mut export = program(["export", "hunt/cluster", "--deploy", "real", "--html", "page.html"]);
    output(export.args(changes).current_dir(dir.path())).has(&["Wrote 6 nodes to real."]);
    let read = |name: &str| std::fs::read_to_string(dir.path().join(name)).expect("a file");
    assert!(read("real/n1/redis.conf").contains("cluster-node-timeout 1234"));

    // The page's engine runs this text, instead of the built-in scenario of that name.
    let page = read("page.html");
    let (_, data) = page.split_once("id=\"recording\">").expect("a recording");
    let data = unpacked(data.split_once('<').expect("its end").0);
    let text = data["text"].as_str().expect("the scenario");
    assert!(text.contains("cluster-node-timeout = 1234"), "{text}");
    assert_eq!(data["info"]["title"], "Mine");
}

/// Decodes the recording in a page: JSON, compressed, in Base64.
fn unpacked(base64: &str) -> serde_json::Value {
    const DIGITS: &str = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
    let digits: Vec<usize> = base64.chars().filter_map(|c| DIGITS.find(c)).collect();
    let mut bytes = Vec::new();
    for group in digits.chunks(4) {
        let bits = (0..4).fold(0, |bits, i| bits << 6 | group.get(i).copied().unwrap_or(0));
        bytes.extend(&(bits as u32).to_be_bytes()[1..group.len()]);
    }
    let json = std::io::read_to_string(flate2::read::ZlibDecoder::new(&bytes[..]));
    serde_json::from_str(&json.expect("compressed data")).expect("JSON")
}

#[test]
fn view_takes_a_figure_and_says_where_a_former_panel_went() {
    let export = |more: &[&str]| {
        output(program(["export", "sandbox", "--svg", "-", "--lang", "en"]).args(more))
    };
    let events = export(&["--view", "events"]);
    assert_eq!(events.code, Some(0), "{}", events.err);
    events.has(&["Events"]);
    for (options, advice) in [
        (&["--view", "inspector"][..], "--view node"),
        (&["--view", "Votes"], "--view failover"),
        (&["--view", "chart"], "failover, events, beliefs, packets, node"),
        (&["--zoom"], "--size"),
        (&["--keys", "2K"], "--do"),
    ] {
        let refused = export(options);
        assert!(refused.code == Some(2) && refused.err.contains(advice), "{}", refused.err);
    }
}
