# shellcheck shell=bash
# Selects tests beyond those of `cargo test`. The script that includes this has a folder `$scratch`.

# The program and its crates. Together, they share the build of `cargo test`.
all_crates=(--package=slotscope{,-analysis,-engine,-keys,-lab,-learn,-library,-operate,-scenario,-slot,-slot-bench,-support,-verify})

# shellcheck disable=SC2154
# tests_of STEP CARGO_OPTION...: runs the ignored tests whose reason ends with `.ci/run STEP`.
tests_of() {
    local step=$1 ignored selected
    shift
    local test=(cargo test --locked --no-fail-fast "${all_crates[@]}" --lib --test main "$@" --)
    "${test[@]}" --list --ignored >"$scratch/$step.list"
    mapfile -t ignored < <(sed -n 's/: test$//p' "$scratch/$step.list")
    # Without --ignored, this only prints their reasons.
    "${test[@]}" --exact "${ignored[@]}" >"$scratch/$step.list"
    mapfile -t selected < <(sed -n "s|^test \([^ ]*\) .* ignored, .*: \.ci/run $step\$|\1|p" "$scratch/$step.list")
    [ ${#selected[@]} -gt 0 ] || { echo "no test names the step $step" >&2; return 1; }
    "${test[@]}" --ignored --exact "${selected[@]}"
}
