//! Tells the program how it was built, and gives it its stack.

#![allow(clippy::disallowed_methods)] // cargo passes its settings in the environment

use std::env;

fn main() {
    println!("cargo::rerun-if-changed=src/build.rs");
    enlarge_stack_on_windows();
    let level = env::var("OPT_LEVEL").expect("cargo names the level of optimisation");
    println!("cargo::rustc-env=SLOTSCOPE_OPT_LEVEL={level}");
    // For the tests, which also try the library that `verify` preloads into real servers.
    println!("cargo::rustc-check-cfg=cfg(has_preload)");
    if let Ok(library) = env::var("DEP_SLOTSCOPE_VERIFY_PRELOAD") {
        println!("cargo::rustc-env=SLOTSCOPE_PRELOAD={library}");
        println!("cargo::rustc-cfg=has_preload");
    }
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
