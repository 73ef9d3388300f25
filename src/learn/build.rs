//! Collects the web page's scripts, and checks whether `web/engine.sh` has built its engine.

#![allow(clippy::disallowed_methods)] // cargo passes its settings in the environment

use std::{env, fs, path::Path};

fn main() {
    let out = env::var("OUT_DIR").expect("cargo sets the folder");
    println!("cargo::rerun-if-changed=web/page/index.html");
    let page = fs::read_to_string("web/page/index.html").expect("the page exists");
    let script = |line: &str| {
        let name = line.trim().strip_prefix("<script src=\"")?.strip_suffix("\"></script>")?;
        let path = format!("/web/page/{name}");
        Some(format!(
            "({line:?}, include_str!(concat!(env!(\"CARGO_MANIFEST_DIR\"), {path:?}))),\n"
        ))
    };
    let list: String = page.lines().filter_map(script).collect();
    fs::write(Path::new(&out).join("scripts.rs"), format!("&[\n{list}]"))
        .expect("OUT_DIR is writable");
    println!("cargo::rustc-check-cfg=cfg(has_engine)");
    // Debug builds and the engine itself leave the engine out. Otherwise, they would be rebuilt
    // whenever it changes.
    let is_engine = env::var("TARGET").is_ok_and(|target| target.starts_with("wasm"));
    if !is_engine && env::var("PROFILE").is_ok_and(|profile| profile == "release") {
        println!("cargo::rerun-if-changed=web/page");
        if Path::new("web/page/engine.js").exists() {
            println!("cargo::rustc-cfg=has_engine");
        }
    }
}
