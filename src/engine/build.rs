//! Tells the build script of `verify` where the source of the preloaded library is. In packaged
//! crates, no relative path leads there.

use syn as _;

fn main() {
    let crate_folder = std::env::current_dir().expect("cargo runs this in the crate's folder");
    println!("cargo::metadata=real_server={}", crate_folder.join("real_server").display());
    println!("cargo::rerun-if-changed=build.rs");
}
