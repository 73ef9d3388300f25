//! The licences of all linked libraries, which must be distributed with the program.

use std::collections::{BTreeMap, BTreeSet};
use std::error::Error;
use std::fs;
use std::path::Path;
use std::process::Command;

use serde_json::Value;

/// Returns the output of `cargo` in the checkout.
fn cargo(arguments: &[&str]) -> Result<String, Box<dyn Error>> {
    let done =
        Command::new("cargo").args(arguments).arg("--locked").current_dir(super::ROOT).output()?;
    if !done.status.success() {
        return Err(String::from_utf8_lossy(&done.stderr).into());
    }
    Ok(String::from_utf8(done.stdout)?)
}

/// Returns every licence, notice and copyright file below a folder.
fn collect_licence_texts(folder: &Path, found: &mut Vec<String>) -> Result<(), Box<dyn Error>> {
    for entry in fs::read_dir(folder)? {
        let path = entry?.path();
        let name = path.file_name().unwrap_or_default().to_string_lossy().to_uppercase();
        let names = ["LICENSE", "LICENCE", "COPYING", "COPYRIGHT", "NOTICE", "UNLICENSE"];
        if path.is_dir() {
            collect_licence_texts(&path, found)?;
        } else if names.iter().any(|word| name.starts_with(word)) && !name.ends_with(".RS") {
            found.push(String::from_utf8_lossy(&fs::read(&path)?).replace("\r\n", "\n"));
        }
    }
    Ok(())
}

/// Lists each library with its licence, then each distinct text once with the libraries it applies
/// to.
pub fn of_libraries() -> Result<String, Box<dyn Error>> {
    let tree = [
        "tree",
        "--package",
        "slotscope",
        "--edges",
        "normal,no-proc-macro",
        "--prefix",
        "none",
        "--no-dedupe",
        "--format",
        "{p}",
    ];
    let linked = cargo(&tree)?;
    let mut linked: BTreeSet<&str> = linked.lines().map(str::trim).collect();
    linked.retain(|name| !name.starts_with("slotscope"));
    let known: Value = serde_json::from_str(&cargo(&["metadata", "--format-version", "1"])?)?;
    let mut out = String::from("Slotscope contains these libraries:\n\n");
    // Compares words only, because line breaks differ.
    let mut by_words: BTreeMap<String, (String, BTreeSet<String>)> = BTreeMap::new();
    let mut left = linked.len();
    for package in known["packages"].as_array().into_iter().flatten() {
        let word = |key: &str| package[key].as_str().unwrap_or_default();
        if !linked.contains(&format!("{} v{}", word("name"), word("version"))[..]) {
            continue;
        }
        left -= 1;
        let name = format!("{} {}", word("name"), word("version"));
        out.push_str(&format!("{name:<28} {}\n", word("license")));
        let mut found = Vec::new();
        collect_licence_texts(
            Path::new(word("manifest_path")).parent().ok_or("a package has a folder")?,
            &mut found,
        )?;
        for text in found {
            let words = text.split_whitespace().collect::<Vec<_>>().join(" ");
            by_words.entry(words).or_insert((text, BTreeSet::new())).1.insert(name.clone());
        }
    }
    if left > 0 {
        return Err(format!("cargo does not say where {left} libraries are").into());
    }
    for (text, names) in by_words.into_values() {
        let names = names.into_iter().collect::<Vec<_>>().join(", ");
        out.push_str(&format!("\n{}\n{names}:\n\n{}\n", "-".repeat(80), text.trim_matches('\n')));
    }
    Ok(out)
}
