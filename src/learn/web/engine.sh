#!/bin/sh
# Builds src/learn/web/page/engine.js: the page's engine as compressed WebAssembly, inside a script that a
# page can load from disk. Later builds of the program include it, for `slotscope export --html`.
# Needs the standard library for browsers: rustup target add wasm32-unknown-unknown
set -e
cd "$(dirname "$0")/../../.."
out=src/learn/web/page/engine.js
built=${CARGO_TARGET_DIR:-target}/wasm32-unknown-unknown/web
new=$built/engine.js
# Removes local paths from the engine.
export RUSTFLAGS="--remap-path-prefix=${CARGO_HOME:-$HOME/.cargo}=cargo ${RUSTFLAGS:-}"
# Unless it compresses them, the linker pads each address in the code to five bytes.
cargo rustc --locked -p slotscope-learn --lib --crate-type cdylib --profile web --target wasm32-unknown-unknown \
    -- -Clink-arg=--compress-relocations
{
    printf 'window.SLOTSCOPE_ENGINE="'
    gzip -9 -n -c "$built/slotscope_learn.wasm" | base64 | tr -d '\n'
    printf '";\n'
} >"$new"
# Any change in the page's folder makes cargo build the program again.
cmp -s "$new" "$out" || mv "$new" "$out"
ls -l "$out"
