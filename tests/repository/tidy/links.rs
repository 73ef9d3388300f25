//! Links between pages, and the book's redirects and table of contents.

use std::fs;

use pulldown_cmark::{Event, Options, Parser, Tag, TagEnd};

use super::{book_pages, files_ending, no_mistakes, page, read, root};

const SUMMARY: &str = "book/src/SUMMARY.md";

/// Returns the local targets of links, images and frames.
fn links(markdown: &str) -> Vec<String> {
    let mut targets = Vec::new();
    for event in Parser::new_ext(markdown, Options::ENABLE_TABLES) {
        match event {
            Event::Start(Tag::Link { dest_url, .. } | Tag::Image { dest_url, .. }) => {
                targets.push(dest_url.to_string());
            }
            Event::Html(html) | Event::InlineHtml(html) => {
                for rest in html.split("src=\"").skip(1) {
                    targets.extend(rest.split('"').next().map(String::from));
                }
            }
            _ => {}
        }
    }
    targets.retain(|target| !target.contains("://"));
    targets
}

/// Returns the anchors that mdbook and GitHub give to the headings.
fn anchors(markdown: &str) -> Vec<String> {
    let mut anchors = Vec::new();
    let mut text = String::new();
    for event in Parser::new(markdown) {
        match event {
            Event::Start(Tag::Heading { .. }) => text.clear(),
            Event::Text(part) | Event::Code(part) => text += &part,
            Event::End(TagEnd::Heading(_)) => {
                let mut anchor = text.to_lowercase().replace(' ', "-");
                anchor.retain(|c| c.is_alphanumeric() || c == '-' || c == '_');
                anchors.push(anchor);
            }
            _ => {}
        }
    }
    anchors
}

/// Whether a link on the page at `path` leads to a file, and to a heading if it names one.
fn is_valid_link(path: &str, link: &str) -> bool {
    let page = root().join(path);
    let (file, anchor) = link.split_once('#').unwrap_or((link, ""));
    let target = if file.is_empty() { page } else { page.with_file_name(file) };
    let names_heading = !anchor.is_empty() && target.extension().is_some_and(|e| e == "md");
    if !names_heading {
        return target.exists();
    }
    let text = fs::read_to_string(target).unwrap_or_default();
    anchors(&text).iter().any(|other| other == anchor)
}

#[test]
#[cfg_attr(windows, ignore = "needs Unix")]
fn links_between_pages_are_valid() {
    let mut mistakes = Vec::new();
    for path in book_pages() {
        for link in links(&read(&path)) {
            if !is_valid_link(&path, &link) {
                mistakes.push(format!("{path}: {link}"));
            }
        }
    }
    no_mistakes("Broken links:", &mistakes);
    assert_eq!(
        links("[a](b.md#c) ![p](d.svg) [x](https://e)\n```\n[f](g)\n```"),
        ["b.md#c", "d.svg"]
    );
    assert_eq!(anchors("Text\n## A master's `[[step]]`"), ["a-masters-step"]);
}

#[test]
fn redirects_lead_to_a_page_and_hide_none() {
    let config: toml::Table = read("book/book.toml").parse().expect("TOML");
    let redirects = config["output"]["html"]["redirect"].as_table().expect("a table");
    let mut mistakes = Vec::new();
    for (from, to) in redirects {
        let from = from.trim_start_matches('/').replace(".html", ".md");
        let to = to.as_str().expect("an address").replace(".html", ".md");
        if is_valid_link(SUMMARY, &from) {
            mistakes.push(format!("{from} exists, and its redirect hides it"));
        }
        if !is_valid_link(&format!("book/src/{from}"), &to) {
            mistakes.push(format!("{from} leads to {to}, which does not exist"));
        }
    }
    no_mistakes("Wrong redirects in book/book.toml:", &mistakes);
}

#[test]
fn pages_of_the_book_are_in_its_summary() {
    let listed = links(&read(SUMMARY));
    let mut mistakes = Vec::new();
    for path in files_ending("book/src", ".md") {
        if path != SUMMARY && !listed.iter().any(|link| path == format!("book/src/{link}")) {
            mistakes.push(path);
        }
    }
    no_mistakes("These pages are not in book/src/SUMMARY.md:", &mistakes);
}

#[test]
fn the_summary_has_the_title_of_each_page() {
    let mut summary = String::new();
    for line in read(SUMMARY).lines() {
        // A section of the course has no page.
        let link = links(line.trim()).pop().filter(|link| !link.is_empty());
        let (Some((indent, _)), Some(link)) = (line.split_once('['), link) else {
            summary += &format!("{line}\n");
            continue;
        };
        let text = read(&format!("book/src/{link}"));
        let title = text.lines().find_map(|line| line.strip_prefix("# "));
        let title = without_section(title.expect("a title"));
        let star = if line.contains(" ★]") { " ★" } else { "" };
        summary += &format!("{indent}[{title}{star}]({link})\n");
    }
    page(SUMMARY, &summary);
}

/// Removes the section of the textbook from the title of a lesson.
fn without_section(title: &str) -> &str {
    let before = title.split_once(" (§").or_else(|| title.split_once("（§"));
    before.map_or(title, |(before, _)| before)
}
