//! The chart of `--svg`, and the web page.

use super::{CLUSTER, KILL, Lab, PARTITION, unwrapped};

/// Returns the texts of a chart as one line.
pub(super) fn texts(svg: &str) -> String {
    unwrapped(&svg.lines().filter(|line| !line.starts_with('<')).collect::<Vec<_>>().join(" "))
}

#[test]
fn every_shape_of_experiment_has_a_labelled_chart_of_its_conclusion() {
    let lab = Lab::new(&["end = '4s'", CLUSTER, KILL]);
    let timeouts = "--sweep cluster-node-timeout=500,700,4s";
    for (options, labels) in [
        ("", &["Downtime (seconds)", "Trials", "median "][..]),
        ("--set cluster-node-timeout=4s", &["Trials", "2 not recovered"]),
        ("--sweep cluster-node-timeout=100,500,1s", &["timeout (seconds)", "Line: typical"]),
        ("--sweep cluster-node-timeout=500,4s", &["not recovered", "0 of 2", "2 of 2", "typical "]),
        (&format!("{timeouts} --sweep hz=10,20"), &["500 ms / 10", "Downtime (seconds)"]),
        (&format!("{timeouts} --sweep hz=5,6,7,8,9"), &["Never recovers", "95% conf"]),
        ("--sweep version=redis-7.0,valkey-9.1 --metric failed", &["95% confidence", "Failed"]),
    ] {
        let words = format!("t.toml --trials 2 -q --svg chart.svg {options}");
        let printed = lab.run(&words);
        let svg = lab.read("chart.svg");
        assert!(svg.starts_with("<svg width=\"1280\" height=\"720\"") && !svg.contains("NaN"));
        let texts = texts(&svg);
        let sentence = printed.out.split(['\n', '.']).next().expect("an answer");
        assert!(texts.starts_with(sentence), "{texts}");
        for label in labels {
            assert!(texts.contains(label), "{options}: no {label} in {texts}");
        }
    }
}

#[test]
fn the_page_opens_with_the_scorecard_and_its_chart_and_keeps_text_as_text() {
    let lab = Lab::new(&[PARTITION]);
    lab.write("t.toml", &format!("title = '<script>&'{PARTITION}"));
    let words = "t.toml --trials 10 --sweep client.wait=off,1 --out out --html en.html";
    lab.run(words);
    lab.run("merge out --lang zh --html zh.html --svg zh.svg");

    let page = lab.read("en.html");
    let (_, body) = page.split_once("<body>\n").expect("a body");
    let (opening, rest) = body.split_once("<figure>").expect("a chart");
    assert!(opening.starts_with("<h1>A trade-off: with client.wait=off, 10 of 10"), "{opening}");
    assert!(opening.contains("never recovers") && opening.contains("good\">better<"), "{opening}");
    let (chart, _) = rest.split_once("</figure>").expect("its end");
    assert!(chart.contains("Lost writes") && chart.contains("Longest gap (seconds)"));
    assert!(chart.contains("<a download="));
    assert!(page.contains("<h2>Downtime</h2>") && !page.contains("pfail_first"));
    assert!(lab.read("zh.html").contains("<h2>不可用总时长</h2>"));
    assert!(texts(&lab.read("zh.svg")).contains("丢失的写入数"));
    for name in ["en.html", "zh.html", "zh.svg"] {
        assert!(
            !lab.read(name).contains("<script") && lab.read(name).contains("&lt;script&gt;&amp;")
        );
    }
}
