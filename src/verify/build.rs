//! Compiles the library that is preloaded into real servers. Cargo cannot put one crate's shared
//! library into another crate, so this calls the compiler.

#![allow(clippy::disallowed_methods)] // cargo passes its settings in the environment

use std::{env, process::Command};

fn main() {
    println!("cargo::rustc-check-cfg=cfg(has_preload)");
    let target = env::var("TARGET").expect("cargo names the target");
    if target != "x86_64-unknown-linux-gnu" {
        println!("cargo::rerun-if-changed=build.rs");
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
    let out = env::var("OUT_DIR").expect("cargo sets the folder");
    let status =
        rustc.arg("-o").arg(format!("{out}/preload.so")).status().expect("the compiler starts");
    assert!(status.success(), "the preloaded library does not compile");
    println!("cargo::rustc-cfg=has_preload");
    println!("cargo::metadata=preload={out}/preload.so");
}
