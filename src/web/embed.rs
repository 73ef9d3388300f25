//! The crate's build script. It collects the web page's scripts and checks whether
//! `src/web/engine.sh` has built the page's engine.

#![allow(clippy::disallowed_methods)] // cargo passes its settings in the environment

use std::{env, fs, path::Path};

fn main() {
    println!("cargo::rerun-if-changed=src/web/page/index.html");
    let page = fs::read_to_string("src/web/page/index.html").expect("the page exists");
    let script = |line: &str| {
        let name = line.trim().strip_prefix("<script src=\"")?.strip_suffix("\"></script>")?;
        let path = format!("/src/web/page/{name}");
        Some(format!(
            "({line:?}, include_str!(concat!(env!(\"CARGO_MANIFEST_DIR\"), {path:?}))),\n"
        ))
    };
    let list: String = page.lines().filter_map(script).collect();
    let out = env::var("OUT_DIR").expect("cargo sets the folder");
    fs::write(Path::new(&out).join("scripts.rs"), format!("&[\n{list}]"))
        .expect("OUT_DIR is writable");
    println!("cargo::rustc-check-cfg=cfg(has_engine)");
    // Debug builds leave the engine out. Otherwise, the crate would be rebuilt whenever the engine
    // changes.
    if env::var("PROFILE").is_ok_and(|profile| profile == "release") {
        println!("cargo::rerun-if-changed=src/web/page");
        if Path::new("src/web/page/engine.js").exists() {
            println!("cargo::rustc-cfg=has_engine");
        }
    }
}
