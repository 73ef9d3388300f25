# shellcheck shell=bash
# The steps of .ci/run. Each one installs and builds what it needs, so that it can run alone.

source .ci/tests-of.sh
source .ci/tools.sh

FUZZ_CASES=20000 # random inputs per parser
# Trials per comparison with a recording. Trials of a series share one cluster, so fewer trials
# would mean only a handful of clusters.
TRIALS=400

slotscope=$target/release/slotscope
scratch=$(mktemp -d)

# ---- builds --------------------------------------------------------------------------------------

build_release() {
    cargo build --locked --release
}

# Makes the WebAssembly build for exported pages. Later builds of the program include it.
build_engine() {
    standard_library wasm32-unknown-unknown
    src/learn/web/engine.sh
}

build_optimised_tests() {
    cargo test --locked --profile thorough "${all_crates[@]}" --lib --test main --no-run
}

# ---- the source ----------------------------------------------------------------------------------

step_format() {
    cargo fmt --version || rustup component add rustfmt
    cargo fmt --all --check
}

step_clippy() {
    cargo clippy --version || rustup component add clippy
    # A folder of its own, so that it need not wait for the build of the tests.
    CARGO_TARGET_DIR=$target/systems cargo clippy --locked --all-targets --workspace -- -D warnings
}

step_wasm() {
    local triple=wasm32-unknown-unknown
    standard_library $triple
    CARGO_TARGET_DIR=$target/systems cargo check --locked -p slotscope-learn --target $triple
}

step_lint() {
    .ci/lint
}

step_workflows() {
    from_debian shellcheck shellcheck
    install_actionlint
    actionlint .github/workflows/*.yml
}

step_rustdoc() {
    RUSTDOCFLAGS="-D warnings" cargo doc --locked --no-deps "${all_crates[@]}"
}

# Programs that only need hash slots compile nothing else.
step_features() {
    local crates
    crates=$(cargo tree --locked -p slotscope -e normal --no-default-features | wc -l)
    [ "$crates" -lt 10 ] || { echo "without features the library needs $crates crates" >&2; return 1; }
    RUSTFLAGS="-D warnings" CARGO_TARGET_DIR="$target/alone" cargo check --locked -p slotscope --lib --no-default-features
    local feature
    for feature in engine lab terminal; do
        CARGO_TARGET_DIR=$target/systems cargo clippy --locked -p slotscope --lib --no-default-features --features $feature -- -D warnings
    done
    # Uses a git URL as other programs do, unless this is a shallow clone.
    local from="git = \"file://$PWD\""
    [ "$(git rev-parse --is-shallow-repository 2>/dev/null)" = false ] || from="path = \"$PWD\""
    mkdir -p "$scratch/alone/src"
    cat >"$scratch/alone/Cargo.toml" <<END
[package]
name = "alone"
version = "0.0.0"
edition = "2024"
[dependencies]
slotscope = { $from, default-features = false }
END
    echo 'fn main() { assert_eq!(slotscope::slot::key_slot(b"user:1000"), 1649); }' >"$scratch/alone/src/main.rs"
    CARGO_TARGET_DIR="$target/alone" cargo run --quiet --manifest-path "$scratch/alone/Cargo.toml"
}

# ---- tests ---------------------------------------------------------------------------------------

# named_tests MINIMUM ARGUMENTS...: runs `cargo test ARGUMENTS`. Fails if fewer than MINIMUM tests
# match, because a filter without matches would pass.
named_tests() {
    local minimum=$1 found
    shift
    found=$(cargo test --locked --quiet "$@" -- --list | grep -c ': test$' || true)
    if [ "$found" -lt "$minimum" ]; then
        echo "only $found tests match, not $minimum: cargo test $*" >&2
        return 1
    fi
    cargo test --locked "$@"
}

# The README's two commands share one build. A feature that only the tests' crates enable breaks that.
step_build() {
    cargo test --locked --no-run "${all_crates[@]}"
    cargo build --locked 2>&1 | tee "$scratch/build.log"
    if grep -q Compiling "$scratch/build.log"; then
        echo "cargo run and cargo test compile these crates differently" >&2
        return 1
    fi
}

without_tools() { # without_tools COMMAND...: runs it as on a machine without the tools of the other steps
    mkdir -p "$scratch/basic"
    ln -sf /usr/bin/* "$(rustc --print sysroot)"/bin/* "$scratch/basic"
    rm -f "$scratch"/basic/{chromium,node,python,redis,shellcheck,valkey}*
    PATH=$scratch/basic "$@"
}

# The README's command.
step_tests() {
    without_tools cargo test
}

step_rest() {
    # With fewer crates, cargo would choose other features, and compile again.
    without_tools cargo test --locked --no-fail-fast "${all_crates[@]}" --lib
    without_tools tests_of rest
}

step_long() {
    tests_of long
}

step_servers() {
    install_test_tools
    tests_of servers
}

step_exhaustive() {
    install_test_tools
    export SLOTSCOPE_EXHAUSTIVE=1
    cargo test --locked --profile thorough "${all_crates[@]}" --lib --test main
    tests_of rest --profile thorough
    tests_of long --profile thorough
    tests_of servers --profile thorough
    tests_of commands --profile thorough
}

step_slow() {
    install_test_tools
    SLOTSCOPE_EXHAUSTIVE=1 tests_of slow --profile thorough
}

step_reports() {
    install_test_tools
    build_release
    SLOTSCOPE_BIN=$slotscope tests_of reports --profile thorough
}

step_plans() {
    install_test_tools
    build_release
    local server servers=()
    for server in $(tr : ' ' <<<"$SLOTSCOPE_SERVERS"); do
        servers+=(--server "$(command -v "$server")")
    done
    tests/analysis/advice/real/judge.py --slotscope "$slotscope" "${servers[@]}" --seeds 1..12 --jobs 12 --least-healthy 50
    tests/analysis/advice/real/survey.py --slotscope "$slotscope" "${servers[@]}" --seeds 1..12 --jobs 12
    tests/analysis/advice/real/outages.py --slotscope "$slotscope" "${servers[@]}" --seeds 0..29 --jobs 6
    from_debian ip iproute2
    /usr/bin/python3 -c 'import yaml' 2>/dev/null || from_debian python3-yaml python3-yaml
    tests/operate/new/real.py "${servers[@]}" tests/fixtures/inputs/new/projects/*
}

step_fuzz() {
    SLOTSCOPE_FUZZ_CASES=$FUZZ_CASES named_tests 4 --profile thorough "${all_crates[@]}" --lib mutated
    tests_of fuzz --profile thorough
}

# Runs the tests of the unsafe code with the address sanitizer. RUSTC_BOOTSTRAP allows this unstable
# option on a stable compiler.
step_sanitizer() {
    local triple
    triple=$(rustc -vV | sed -n 's/^host: //p')
    RUSTC_BOOTSTRAP=1 RUSTFLAGS=-Zsanitizer=address CARGO_TARGET_DIR="$target/sanitize" \
        named_tests 15 --profile thorough -p slotscope-slot --lib --target "$triple"
}

write_trace() { # write_trace PROGRAM SCENARIO FILE
    rm -f "$3"
    "$1" run "$2" --trace "$3" >/dev/null || { echo "$1 run $2 has failed" >&2; return 1; }
    [ -s "$3" ]
}

# Debug and release builds give the same results with any number of threads.
step_determinism() {
    build_release
    build_optimised_tests
    local arguments=(lab scenarios/cluster/chapter-cluster.toml --trials 3 --format csv)
    "$target/thorough/slotscope" "${arguments[@]}" --threads 1 >"$scratch/debug.csv"
    "$slotscope" "${arguments[@]}" --threads 2 >"$scratch/release.csv"
    cmp "$scratch/debug.csv" "$scratch/release.csv"
    "$slotscope" "${arguments[@]}" --threads 8 >"$scratch/release.csv"
    cmp "$scratch/debug.csv" "$scratch/release.csv"
    cat "$scratch/release.csv"
    # Traces of all scenarios, event by event.
    local file
    for file in scenarios/*/*.toml; do
        write_trace "$target/thorough/slotscope" "$file" "$scratch/debug.ndjson"
        write_trace "$slotscope" "$file" "$scratch/release.ndjson"
        cmp "$scratch/debug.ndjson" "$scratch/release.ndjson" || {
            # The first difference.
            diff "$scratch/debug.ndjson" "$scratch/release.ndjson" | grep -m 2 '^[<>]' || true
            echo "$file runs differently in debug and release" >&2
            return 1
        }
    done
}

# ---- other systems -------------------------------------------------------------------------------

# Runs the tests of hash slots for 64-bit ARM in an emulator.
step_arm() {
    local triple=aarch64-unknown-linux-gnu
    from_debian qemu-aarch64 qemu-user
    from_debian aarch64-linux-gnu-gcc gcc-aarch64-linux-gnu libc6-dev-arm64-cross
    standard_library $triple
    # Other crates only generate keys and need no optimisation.
    CARGO_TARGET_AARCH64_UNKNOWN_LINUX_GNU_LINKER=aarch64-linux-gnu-gcc \
        CARGO_TARGET_AARCH64_UNKNOWN_LINUX_GNU_RUNNER="qemu-aarch64 -L /usr/aarch64-linux-gnu" \
        CARGO_TARGET_DIR="$target/arm" SLOTSCOPE_KERNEL=pmull PROPTEST_CASES=50 \
        named_tests 15 --profile thorough --config 'profile.thorough.package."*".opt-level=0' \
        -p slotscope-slot --lib --target $triple
}

step_windows() {
    install_windows_tools
    build_release
    # A folder of its own, because cargo would take the build script of its clone for this tree's.
    tests/platforms/windows/run "$slotscope" "$target/windows"
}

step_macos() {
    local triple=aarch64-apple-darwin
    standard_library $triple
    # A check of types links nothing, so it can leave out the C libraries, which need Apple's SDK.
    CARGO_TARGET_DIR=$target/systems cargo clippy --locked "${all_crates[@]}" --lib --bins --test main --target $triple \
        --config "target.$triple.lua.rustc-link-lib=[]" --config "target.$triple.mimalloc.rustc-link-lib=[]" -- -D warnings
}

# ---- the book ------------------------------------------------------------------------------------

step_commands() {
    install_test_tools
    tests_of commands
}

step_book() {
    install_mdbook
    mdbook build book --dest-dir "$scratch/book"
    [ -s "$scratch/book/index.html" ]
}

# The program as the engine of the page. `page` has the tests that watch or walk for minutes.
step_browser() {
    from_debian chromium chromium
    install_node
    cargo build --locked
    SLOTSCOPE_ONLY='lesson 1|rehearsed|exam|dial|as in the terminal|paused|options|each tab|scenario file' \
        tests/learn/page/run "$target/debug/slotscope"
}

step_page() {
    from_debian chromium chromium
    install_node
    build_engine
    build_release
    tests/learn/page/run "$slotscope"
    tests/learn/page/run --wasm "$slotscope"
}

step_site() {
    .ci/site "$scratch/site"
}

# The tables on the page about versions match the output of the program.
step_versions() {
    build_release
    sed '1,/^     slotscope lab versions /d' book/src/reference/outages-by-version.md >"$scratch/page.md"
    "$slotscope" lab versions masters-die-together --killed 1,2,5 --trials 40 --format markdown >"$scratch/now.md"
    diff "$scratch/page.md" "$scratch/now.md" || {
        echo "Replace the end of book/src/reference/outages-by-version.md with the output of its command." >&2
        return 1
    }
}

# An experiment run in parts gives the same report byte for byte, even if a worker is killed.
step_recipes() {
    from_debian parallel parallel
    install_python "dask[distributed]"
    build_release
    local words=(scenarios/cluster/forget-everywhere.toml --trials 24) code=0
    export SLOTSCOPE="$slotscope"
    "$SLOTSCOPE" lab "${words[@]}" >"$scratch/whole.txt"
    book/recipes/gnu-parallel.sh "$scratch/parallel" 4 "${words[@]}" >"$scratch/parallel.txt"
    cmp "$scratch/whole.txt" "$scratch/parallel.txt"
    KILL_A_WORKER=0.2 "$tools/python/bin/python" book/recipes/dask_parts.py "$scratch/parts" 8 "${words[@]}" \
        >"$scratch/python.txt" 2>"$scratch/python.log" || code=$?
    if [ "$code" -ne 0 ] || ! grep -q 'killed a worker' "$scratch/python.log"; then
        cat "$scratch/python.log"
        return 1
    fi
    cmp "$scratch/whole.txt" "$scratch/python.txt"
}

# ---- real servers and clients --------------------------------------------------------------------

compare() { # compare SCENARIO RECORDING [TRIALS]: exit code 3 if they differ
    "$slotscope" verify "scenarios/oracle/$1.toml" --simulated "${3:-$TRIALS}" \
        --compare "tests/fixtures/oracle/$2.json"
}

step_recordings() {
    build_release
    compare S1 S1_nt2000                          # a killed master
    compare S2 S2_nt2000                          # a killed master with two replicas
    compare S1 versions/S1_redis-7.4              # a master killed in Redis 7.4
    compare S2 versions/S2_redis-6.2              # two replicas in Redis 6.2
    compare S2 versions/S2_redis-8.2              # two replicas in Redis 8.2
    compare S5 S5_nt2000                          # a lost majority
    compare S4 S4_nt2000                          # CLUSTER FAILOVER
    compare S10 S10_gentle_nt2000 12              # a reshard
    compare R1full sentinel/R1_fullsync 90        # full synchronisations
    compare R1lag sentinel/R1_lag_quiet 36        # acknowledgements and lag
    compare T1 sentinel/T1_1000                   # a killed master under sentinels
    compare T2 sentinel/T2                        # five sentinels
    compare T4 sentinel/T4                        # a failover by command
}

# `servers` has the pairs of three releases.
step_upgrades() {
    install_older_servers
    cargo test --locked --test main verify::upgrades -- --ignored --nocapture | tee "$scratch/upgrades.log"
    grep -q '2 passed' "$scratch/upgrades.log"
    local release
    for release in redis-{7.2.5,7.2.7,7.4.0,7.4.7,8.8.0} valkey-{9.0.3,9.1.0}; do
        install_release "$release"
    done
    tests/verify/mixed_clusters.py "$target/debug/slotscope" "$tools"
}

step_tool() {
    install_servers
    build_release
    local server servers=()
    for server in $(tr : ' ' <<<"$SLOTSCOPE_SERVERS"); do
        servers+=("$(command -v "$server")")
    done
    tests/verify/cluster_tool.py "$slotscope" "${servers[@]}"
}

# Runs the commands of a textbook chapter against simulated servers.
step_chapter() {
    install_redis
    install_python redis
    build_release
    "$slotscope" serve --install-shims "$scratch/programs"
    PATH=$scratch/programs:$PATH SLOTSCOPE_UNIVERSE=$scratch/universe "$tools/python/bin/python" tests/verify/chapter.py
}

step_clients() {
    install_redis
    install_node
    install_python
    build_release
    tests/packages/clients/run "$slotscope"
}

# ---- packages ------------------------------------------------------------------------------------

step_packages() {
    from_debian tmux tmux
    from_debian dpkg-shlibdeps dpkg-dev
    install_node
    install_python
    build_engine
    .ci/release "$scratch/files" release
    tests/packages/examples/run "$scratch/files"
    .ci/try-packages "$scratch/files" "$scratch/digests"
    .ci/same-digests "$scratch/digests"
}

# try_install FOLDER COMMANDS: runs commands that install the program with cargo, and then a failover.
try_install() (
    cd "$1" || exit
    export CARGO_INSTALL_ROOT=$PWD/installed CARGO_TARGET_DIR=$target/installed
    # Without optimisation, which would take three times as long.
    eval "$2 --debug --config profile.dev.package.slotscope-engine.opt-level=0"
    cd installed || exit
    bin/slotscope run failover | tee report.txt
    grep -q 'n4 replaced n1' report.txt
)

from_the_book() { # from_the_book TEXT: prints the block of publishing.md that has this text
    awk -v RS='```' -v text="$1" 'sub(/^sh\n/, "") && index($0, text)' book/src/internals/publishing.md | grep .
}

step_install() {
    # A repository of its own has the working tree, and is never a shallow clone.
    local repository=$scratch/repository pack unpack
    git init --quiet "$repository"
    git --git-dir "$repository/.git" --work-tree . add --all
    git -C "$repository" -c user.name=CI -c user.email=ci@localhost commit --quiet --message "The working tree"
    git -C "$repository" checkout --quiet .
    mkdir "$scratch/git" "$scratch/crates"
    try_install "$scratch/git" "cargo install --locked --git file://$repository"

    pack=$(from_the_book "cargo package")
    unpack=$(from_the_book patch.crates-io)
    (cd "$repository" && unset CARGO_TARGET_DIR && eval "$pack")
    cp "$repository"/target/package/*.crate "$scratch/crates"
    rm -rf "$repository"
    try_install "$scratch/crates" "$unpack"
}
