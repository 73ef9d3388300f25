//! The web page of `--html`.

use super::{CLUSTER, Lab, PARTITION, unwrapped};

/// Returns the texts of a chart as one line.
fn texts(svg: &str) -> String {
    let lines: Vec<&str> = svg.lines().filter(|line| !line.starts_with('<')).collect();
    unwrapped(&lines.join(" "))
}

/// Returns the part of a page between the first `start` and the next `end`.
#[track_caller]
fn between<'a>(page: &'a str, start: &str, end: &str) -> &'a str {
    let (_, rest) = page.split_once(start).expect(start);
    let (part, _) = rest.split_once(end).expect(end);
    part
}

#[test]
#[ignore = "not in the sample: .ci/run rest"]
fn the_page_opens_with_the_scorecard_and_its_chart_and_keeps_text_as_text() {
    let lab = Lab::new(&[PARTITION]);
    lab.write("t.toml", &format!("title = '<script>&'{PARTITION}"));
    lab.run("t.toml --trials 10 --sweep client.wait=off,1 --out out --html en.html");
    lab.run("merge out --lang zh --html zh.html --svg zh.svg");

    let page = lab.read("en.html");
    let scorecard = between(&page, "<body>\n", "<figure>");
    assert!(
        scorecard.starts_with("<h1>A trade-off. With client.wait=off, clients lose"),
        "{scorecard}"
    );
    assert!(scorecard.contains("lost writes"), "{scorecard}");
    assert!(scorecard.contains(r#"good">better<"#), "{scorecard}");

    let chart = between(&page, "<figure>", "</figure>");
    assert!(chart.contains("Lost writes"), "{chart}");
    assert!(chart.contains("Longest gap (seconds)"), "{chart}");
    assert!(chart.contains("<a download="), "{chart}");

    // Metrics appear under their titles, in the language of the page.
    assert!(page.contains("<h2>Downtime</h2>"));
    assert!(!page.contains("pfail_first"));
    assert!(lab.read("zh.html").contains("<h2>不可用总时长</h2>"));
    assert!(texts(&lab.read("zh.svg")).contains("丢失的写入数"));

    for name in ["en.html", "zh.html", "zh.svg"] {
        let markup = lab.read(name);
        assert!(!markup.contains("<script"), "{name} has the title as markup");
        assert!(markup.contains("&lt;script&gt;&amp;"), "{name} lacks the escaped title");
    }
}

#[test]
fn the_page_says_how_to_repeat_the_experiment() {
    let words = "t.toml --trials 1 --seed 4 --set end=2s --sweep hz='10,20'";
    let lab = Lab::new(&[CLUSTER]);
    lab.run(&format!("{words} --html page.html"));
    let page = lab.read("page.html");
    assert!(page.contains(&format!("<pre>slotscope lab {words}</pre>")), "{page}");
    assert!(page.contains(&format!("model {}, seeds from 4<", engine::trace::MODEL)));
}
