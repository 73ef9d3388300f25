//! The crate's build script. It collects the web page's scripts, checks whether
//! `src/learn/web/engine.sh` has built the page's engine, and compiles the preloaded library.

#![allow(clippy::disallowed_methods)] // cargo passes its settings in the environment

use std::{env, fs, path::Path, process::Command};

fn main() {
    let out = env::var("OUT_DIR").expect("cargo sets the folder");
    embed_page(Path::new(&out));
    compile_preloaded_library(Path::new(&out));
    enlarge_stack_on_windows();
    let level = env::var("OPT_LEVEL").expect("cargo names the level of optimisation");
    println!("cargo::rustc-env=SLOTSCOPE_OPT_LEVEL={level}");
}

/// The limits on nesting assume the main thread's stack of Linux and macOS.
fn enlarge_stack_on_windows() {
    const BYTES: usize = 8 << 20;
    let target = env::var("TARGET").expect("cargo names the target");
    if target.contains("windows-msvc") {
        println!("cargo::rustc-link-arg-bins=/STACK:{BYTES}");
    } else if target.contains("windows-gnu") {
        println!("cargo::rustc-link-arg-bins=-Wl,--stack,{BYTES}");
    }
}

/// Cargo cannot put one crate's shared library into another crate, so this calls the compiler.
fn compile_preloaded_library(out: &Path) {
    println!("cargo::rustc-check-cfg=cfg(has_preload)");
    let target = env::var("TARGET").expect("cargo names the target");
    let has_program =
        ["LAB", "TERMINAL"].iter().all(|f| env::var(format!("CARGO_FEATURE_{f}")).is_ok());
    if target != "x86_64-unknown-linux-gnu" || !has_program {
        return;
    }
    let source = env::var("DEP_SLOTSCOPE_ENGINE_REAL_SERVER").expect("the engine names its folder");
    println!("cargo::rerun-if-changed={source}");
    let mut rustc = Command::new(env::var("RUSTC").expect("cargo names the compiler"));
    rustc.args([
        &format!("{source}/library/lib.rs"),
        "--crate-name=preload",
        "--crate-type=cdylib",
    ]);
    rustc.arg(format!("--remap-path-prefix={source}=real_server"));
    rustc.args(["--edition=2024", "--target", &target]);
    rustc.args(["-Copt-level=2", "-Cpanic=abort", "-Cstrip=symbols"]);
    rustc.args(env::var("RUSTC_LINKER").map(|linker| format!("-Clinker={linker}")));
    let status = rustc.arg("-o").arg(out.join("preload.so")).status().expect("the compiler starts");
    assert!(status.success(), "the preloaded library does not compile");
    println!("cargo::rustc-cfg=has_preload");
}

fn embed_page(out: &Path) {
    println!("cargo::rerun-if-changed=src/learn/web/page/index.html");
    let page = fs::read_to_string("src/learn/web/page/index.html").expect("the page exists");
    let script = |line: &str| {
        let name = line.trim().strip_prefix("<script src=\"")?.strip_suffix("\"></script>")?;
        let path = format!("/src/learn/web/page/{name}");
        Some(format!(
            "({line:?}, include_str!(concat!(env!(\"CARGO_MANIFEST_DIR\"), {path:?}))),\n"
        ))
    };
    let list: String = page.lines().filter_map(script).collect();
    fs::write(out.join("scripts.rs"), format!("&[\n{list}]")).expect("OUT_DIR is writable");
    println!("cargo::rustc-check-cfg=cfg(has_engine)");
    // Debug builds and the engine itself leave the engine out. Otherwise, they would be rebuilt
    // whenever it changes.
    let is_engine = env::var("TARGET").is_ok_and(|target| target.starts_with("wasm"));
    if !is_engine && env::var("PROFILE").is_ok_and(|profile| profile == "release") {
        println!("cargo::rerun-if-changed=src/learn/web/page");
        if Path::new("src/learn/web/page/engine.js").exists() {
            println!("cargo::rustc-cfg=has_engine");
        }
    }
}
