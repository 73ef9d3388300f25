//! The shell code of a reproduction script. Words between `@` signs are placeholders.

use super::LOST_LABEL;

/// Fills in a template's placeholders. Placeholders that occur inside the values are left as they
/// are.
pub(super) fn fill(mut template: &str, values: &[(&str, &str)]) -> String {
    let mut out = String::new();
    for (mark, value) in values {
        let (before, after) =
            template.split_once(mark).expect("the marks are in the order of the template");
        out += &format!("{before}{value}");
        template = after;
    }
    out + template
}

pub(super) const ROLES: &str = r#"    cat > "$dir/simulated" <<'END'
@SIMULATED@END
    for p in $ports; do
        # shellcheck disable=SC2046
        set -- $(ask "$p" role 2>/dev/null)
        role=${1:-down}
        [ "$role" != slave ] || role="replica of $3"
        echo "$p: $role, won $(grep -c 'election won' "$dir/$p/log") elections"
    done > "$dir/real"
    diff "$dir/simulated" "$dir/real" >&2 && cat "$dir/real""#;

pub(super) const WRITERS: &str = r#"# Each server has a client that keeps incrementing a counter of its shard. Replicas refuse these writes.
incr="local t = redis.call('time') return string.format('%s.%06d %s %d', t[1], t[2], KEYS[1], redis.call('incr', KEYS[1]))"
writer() { # writer PORT KEY: record the time, key and value of each acknowledged write
    while kill -0 $$; do
        "$cli" -p "$1" -r -1 -i @INTERVAL@ eval "$incr" 1 "$2"
        sleep 0.1
    done >> "$dir/$1.writes" 2>/dev/null
}
@STARTS@
"#;

pub(super) fn count_lost_writes() -> String {
    COST.replace("@LOST_LABEL@", LOST_LABEL)
}

const COST: &str = r#"# A write is lost if its value was acknowledged again later, or is larger than the last value of its counter.
# shellcheck disable=SC2046
set -- $(grep -h '^[0-9]' "$dir"/*.writes | sort -n | awk -v end="$ended" '
    function since(key, now) { if ((key in time) && now - time[key] > gap) gap = now - time[key] }
    { since($2, $1); time[$2] = $1; last[$2] = $3; seen[$2 " " $3] = 1 }
    END {
        for (key in time) since(key, end)
        for (write in seen) { split(write, part, " "); kept += (part[2] + 0 <= last[part[1]] + 0) }
        printf "%d %d %d", NR - kept, NR, gap * 1000
    }')
echo "@LOST_LABEL@$1 of $2 acknowledged. Longest time without a write to a shard: $3 ms."
"#;

/// Shell code for the invariants that can be checked with logs and redis-cli.
pub(super) const QUESTIONS: &[(&[&str], &str)] = &[
    (
        &["no-lost-time"],
        r#"
    [ -z "$ended" ] || echo "a shard has accepted no writes for too long""#,
    ),
    (
        &["commands-succeed"],
        r#"
    logs | grep -E 'failover timed out|-failover-abort|FAILOVER .* aborted'"#,
    ),
    (
        &["no-crashes"],
        r#"
    logs | grep -E ' ==> |crashed by signal'"#,
    ),
    (
        &["one-vote-per-epoch"],
        r#"
    for p in $ports; do
        sed -n "s/.*auth granted to .* for epoch /$p voted twice in epoch /p" "$dir/$p/log" | sort | uniq -d
    done"#,
    ),
    (
        &["fail-by-majority"],
        r#"
    logs | awk -v masters="$(own | awk '$3 ~ /master/ && $9' | wc -l)" '
        { for (i = 1; i <= NF; i++) if (length($i) == 40) node = $i }
        $2 ~ /:M$/ && / possibly failing|quorum reached/ && !seen[node, $1]++ { suspecting[node]++ }
        /quorum reached/ && suspecting[node] <= masters / 2 { print $1 " marked " node " FAIL, but only " suspecting[node] + 0 " of " masters " masters suspected it" }'"#,
    ),
    (
        &["one-win-per-epoch"],
        r#"
    wins | sort | uniq -d | sed 's/.*/epoch & was won twice/'"#,
    ),
    (
        &["win-by-majority"],
        r#"
    masters=$(own | awk '$3 ~ /master/ && $9' | wc -l)
    for epoch in $(wins); do
        votes=$(cat "$dir"/*/log | grep -c "auth granted to .* for epoch $epoch\$")
        [ "$votes" -gt $((masters / 2)) ] || echo "epoch $epoch was won with $votes votes of $masters masters"
    done"#,
    ),
    (
        &["no-needless-failover"],
        r#"
    logs | awk '
        { for (i = 1; i <= NF; i++) { word = $i; sub(/:$/, "", word); if (length(word) == 40) node = word } }
        / as failing|FAIL message received/ && !failed[$1, node] { failed[$1, node] = 1; failures[$1]++ }
        /Clear FAIL state/ && failed[$1, node] { failed[$1, node] = 0; failures[$1]-- }
        /auth granted/ { voters[$NF] = voters[$NF] " " $1; if (failures[$1] > failed[$1, node]) needed[$NF] = 1 }
        /user request accepted/ { manual[$1] = 1 }
        /Starting a failover election/ { text = $0; sub(/.*for epoch /, "", text); epoch[$1] = text + 0 }
        /election won/ { if (!manual[$1]) winner[epoch[$1]] = $1; manual[$1] = 0 }
        END { for (e in winner) if (!needed[e]) print winner[e] " won epoch " e ", but its voters saw no failed master:" voters[e] }'"#,
    ),
    (
        &["chosen-has-data"],
        r#"
    logs | awk '
        /Ready to accept/ { synced[$1] = 0 }
        /Finished with success|Successful partial resync/ { synced[$1] = 1 }
        /[+]selected-slave/ && !synced[$12] { print "sentinel " $1 " chose " $12 ", which has not been in sync since its start" }'"#,
    ),
    (
        &["sentinels-agree"],
        r#"
    for p in $ports; do
        ask "$p" info sentinel 2>/dev/null | sed -n "s/^master.*:name=\([^,]*\),.*address=[^,]*:\([0-9]*\),.*/$p \1 \2/p"
    done | while read -r sentinel name master; do
        role=$(ask "$master" role 2>/dev/null < /dev/null | head -n 1)
        echo "sentinel $sentinel says that $name is $master, which is ${role:-down}"
    done | awk '
        { all = all $0 "\n"; if ($NF != "master" || ($5 in master) && master[$5] != $7) wrong = 1; master[$5] = $7 }
        END { if (wrong) printf "%s", all }'"#,
    ),
    (
        &["config-epochs-unique"],
        r#"
    own | awk '$3 ~ /master/ { print "two masters have configEpoch " $7 }' | sort | uniq -d"#,
    ),
    (
        &["views-converge"],
        r#"
    for p in $ports; do
        ask "$p" cluster nodes | sed 's/ \[.*//' | awk '$9 { $2 = $3 = $4 = $5 = $6 = $7 = $8 = ""; print }' | sort | cksum
    done | sort -u | awk 'END { if (NR > 1) print "there are " NR " different tables of slots" }'"#,
    ),
    (
        &["states-agree"],
        r#"
    for p in $ports; do ask "$p" cluster info | grep cluster_state; done | sort -u | awk 'END { if (NR > 1) print "the nodes disagree on cluster_state" }'"#,
    ),
    (
        &["coverage-returns", "replica-serves"],
        r#"
    for p in $ports; do ask "$p" cluster info | sed -n "s/cluster_state:fail/$p says &/p"; done"#,
    ),
    (
        &["replicas-follow-owner", "no-sub-replicas", "no-empty-masters"],
        r#"
    own | awk '
        { flags[$1] = $3; master[$1] = $4; slots[$1] = $9; addr[$1] = $2 }
        END {
            for (id in flags) {
                if (flags[id] ~ /master/ && slots[id] == "") print addr[id] " is a master without slots"
                if ((master[id] in flags) && slots[master[id]] == "") print addr[id] " follows " addr[master[id]] ", which has no slots"
            }
        }'"#,
    ),
];

pub(super) const SHELL: &str = r#"#!/bin/sh
# @TITLE@
#
# Usage: sh reproduce.sh PATH-OF-SERVER [FOLDER]
# Starts real servers on 127.0.0.1, at the ports below and, for the cluster bus, at these plus 10000. Needs redis-cli or
# valkey-cli. The logs stay in a new folder within FOLDER. Ends with 0 if the defect occurs, 1 if not, 2 after an error.
@LEFT OUT@#
# shellcheck disable=SC2016 # a `$` in the scenario's commands and passwords must not expand
ports="@PORTS@" # @NAMES@
server=${1:?the path of redis-server or valkey-server is missing}
cli=$(command -v redis-cli || command -v valkey-cli)
[ -n "$cli" ] || { echo "redis-cli is not installed" >&2; exit 2; }
dir=$(mktemp -d "${2:-${TMPDIR:-/tmp}}/reproduce.XXXXXX") && dir=$(cd "$dir" && pwd) || exit 2

conf() { # conf PORT: print the configuration of a server
    case $1 in
@CONF@    esac
    # Builds after Redis 8.10 need this directive for a cluster without TLS. Builds that lack it reject it.
    bus=cluster-bus-port-protected-mode
    ! grep -qs "$bus" "$(command -v "$server")" || echo "$bus no"
}
start() { # start PORT
    mkdir -p "$dir/$1"
    [ -e "$dir/$1/conf" ] || conf "$1" > "$dir/$1/conf"
    mode=
    ! grep -q '^sentinel monitor' "$dir/$1/conf" || mode=--sentinel
    "$server" "$dir/$1/conf" --port "$1" --bind 127.0.0.1 --dir "$dir/$1" --logfile "$dir/$1/log" $mode >> "$dir/$1/out" 2>&1 &
    eval "pid_$1=$!"
}
signal() { # signal NAME PORT
    eval "pid=\${pid_$2:-}"
    [ -z "$pid" ] || kill "-$1" "$pid" 2>/dev/null
}
stop() { # stop PORT: kill a server
    signal KILL "$1"
    wait "$pid" 2>/dev/null
    eval "pid_$1="
}
empty() { # empty PORT: delete the data and the configuration of a server
    (cd "$dir/$1" && rm -rf conf nodes.conf dump.rdb appendonly*)
}
ask() { # ask PORT COMMAND...
    port=$1
    shift
    timeout 60 "$cli" -p "$port" "$@"
}
await() { # await PORT TEXT COMMAND...: repeat a command until the reply contains the text
    at=$1 text=$2
    shift 2
    for _ in $(seq 300); do
        ! ask "$at" "$@" 2>/dev/null | grep -q "$text" || return 0
        sleep 0.1
    done
    echo "port $at never replied $text to: $*. See $dir/$at" >&2
    exit 2
}
logged() { # logged PATTERN PORT: wait until the server logs such a line. With the port '*', $who is the first one that does
    for _ in $(seq 1500); do
        # shellcheck disable=SC2086
        who=$(cd "$dir" && grep -Els "$1" $2/log) && who=${who%%/*} && return 0
        sleep 0.02
    done
    echo "$dir/$2/log has no line with: $1" >&2
    exit 2
}
node_id() { # node_id PORT: print the id that a cluster node had at the start
    cat "$dir/$1/id"
}
logs() { # print all logs in the order of time, with the port before each line
    for p in $ports; do sed "s/^/$p /" "$dir/$p/log" 2>/dev/null; done | sort -s -k3,3n -k6,6
}
own() { # print how each cluster node describes itself
    for p in $ports; do ask "$p" cluster nodes 2>/dev/null | grep myself; done
}
wins() { # print the epoch of each election that was won
    for p in $ports; do
        awk '/Starting a failover election/ { sub(/.*epoch /, ""); epoch = $0 + 0 }
             /election won/ { print epoch }' "$dir/$p/log"
    done
}
# @CRITERION@
violations() {
@QUESTION@
}

stop_all() {
    for each in $ports; do signal KILL "$each"; done
}
trap stop_all EXIT
trap 'exit 2' HUP INT TERM

form() { # start the servers and connect them
@FORM@}
form > "$dir/form.txt"

@WRITERS@@STEPS@
@ENDED@found=$(violations)
echo "@LOGS_LABEL@$dir"
@COST@if [ -z "$found" ]; then
    echo "The defect did not occur."
    exit 1
fi
echo "The defect occurred:"
echo "$found"
"#;
