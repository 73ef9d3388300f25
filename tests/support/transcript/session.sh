#!/usr/bin/env bash
# Functions for the script that runs a page. The output and exit code of the command in line N go
# to $RESULTS/N.out and $RESULTS/N.code.
set -o pipefail
server=

stop_jobs() {
    local job
    for job in $(jobs -p); do
        kill "$job" 2>/dev/null
    done
    wait
}
trap stop_jobs EXIT

# run LINE COMMAND. This shell runs it, so `cd` and `export` affect later commands.
run() {
    eval "$2" >"$RESULTS/$1.out" 2>&1
    echo $? >"$RESULTS/$1.code"
}

# run_in_terminal LINE COMMAND: presses q once the command has opened its screen.
run_in_terminal() {
    local screen=$RESULTS/$1.out code=$RESULTS/$1.code
    {
        until [ -e "$code" ] || grep -qsF '[?1049h' "$screen"; do sleep 0.02; done
        printf 'q\r'
        until [ -e "$code" ]; do sleep 0.02; done
    } | {
        script -qefc "stty cols 100 rows 30; $2" /dev/null >"$screen" 2>&1
        echo $? >"$code"
    }
}

# run_server LINE COMMAND: replaces the page's server, and waits until the new one is ready.
run_server() {
    if [ -n "$server" ]; then
        kill "$server"
        wait "$server"
    fi
    eval "exec $2" >"$RESULTS/$1.live" 2>&1 &
    server=$!
    until grep -qs '^Ready' "$RESULTS/$1.live"; do
        if ! kill -0 "$server" 2>/dev/null; then
            cat "$RESULTS/$1.live" >&2
            exit 1
        fi
        sleep 0.02
    done
    # The lines after `Ready` may still be on their way.
    until cmp -s "$RESULTS/$1.live" "$RESULTS/$1.out"; do
        cp "$RESULTS/$1.live" "$RESULTS/$1.out"
        sleep 0.1
    done
    echo 0 >"$RESULTS/$1.code"
}

# require_server LINE: starts the default cluster, unless the page has started a server.
require_server() {
    [ -n "$server" ] || run_server "$1" "slotscope serve"
}
