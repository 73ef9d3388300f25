//! The pieces of Markdown from which the page of a lesson is made.

use std::fmt::Write as _;

use scenario::{TextPart, code_parts};

pub(super) fn code_block(language: &str, code: &str) -> String {
    format!("```{language}\n{code}\n```\n\n")
}

pub(super) fn table_row(cells: &[String]) -> String {
    format!("| {} |\n", cells.join(" | "))
}

pub(super) fn block_quote(text: &str) -> String {
    let mut out = String::new();
    for line in text.trim_end().lines() {
        out += format!("> {line}").trim_end();
        out.push('\n');
    }
    out + "\n"
}

/// Adds a collapsed section that opens when its title is clicked.
pub(super) fn add_collapsed(out: &mut String, title: &str, text: &str) {
    let _ = writeln!(out, "<details><summary>{title}</summary>\n\n{text}\n</details>\n");
}

/// Escapes Markdown special characters, except in code.
pub(super) fn escape(text: &str) -> String {
    let mut out = String::new();
    for TextPart { text: part, is_code } in code_parts(text) {
        if is_code {
            out += &format!("`{part}`");
            continue;
        }
        for c in part.chars() {
            if matches!(c, '*' | '<' | '>' | '[' | ']' | '|' | '_' | '\\') {
                out.push('\\');
            }
            out.push(c);
        }
    }
    out
}
