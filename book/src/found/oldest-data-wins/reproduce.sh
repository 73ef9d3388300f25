#!/bin/sh
# The replica with the oldest data wins
#
# Usage: sh reproduce.sh PATH-OF-SERVER [FOLDER]
# Starts real servers on 127.0.0.1, at the ports below and, for the cluster bus, at these plus 10000. Needs redis-cli or
# valkey-cli. The logs stay in a new folder within FOLDER. Ends with 0 if the defect occurs, 1 if not, 2 after an error.
#
# shellcheck disable=SC2016 # a `$` in the scenario's commands and passwords must not expand
ports="21001 21002 21003 21004 21005 21006 21007 21008 21009" # n1=21001 n2=21002 n3=21003 n4=21004 n5=21005 n6=21006 n7=21007 n8=21008 n9=21009
server=${1:?the path of redis-server or valkey-server is missing}
cli=$(command -v redis-cli || command -v valkey-cli)
[ -n "$cli" ] || { echo "redis-cli is not installed" >&2; exit 2; }
dir=$(mktemp -d "${2:-${TMPDIR:-/tmp}}/reproduce.XXXXXX") && dir=$(cd "$dir" && pwd) || exit 2

conf() { # conf PORT: print the configuration of a server
    case $1 in
    21001 | 21002 | 21003 | 21004 | 21005 | 21006 | 21007 | 21008 | 21009) cat <<'END' ;;
cluster-enabled yes
appendonly yes
cluster-node-timeout 5000
save ""
END
    esac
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
# The script checks that all servers end with the roles and election wins of the simulated run. The clients must also lose at least 609 acknowledged writes, and be unable to write for at least 3522 ms.
violations() {
    cat > "$dir/simulated" <<'END'
21001: down, won 0 elections
21002: master, won 0 elections
21003: master, won 0 elections
21004: replica of 21007, won 0 elections
21005: replica of 21002, won 0 elections
21006: replica of 21003, won 0 elections
21007: master, won 1 elections
21008: replica of 21002, won 0 elections
21009: replica of 21003, won 0 elections
END
    for p in $ports; do
        # shellcheck disable=SC2046
        set -- $(ask "$p" role 2>/dev/null)
        role=${1:-down}
        [ "$role" != slave ] || role="replica of $3"
        echo "$p: $role, won $(grep -c 'election won' "$dir/$p/log") elections"
    done > "$dir/real"
    diff "$dir/simulated" "$dir/real" >&2 && cat "$dir/real"
}

stop_all() {
    for each in $ports; do signal KILL "$each"; done
}
trap stop_all EXIT
trap 'exit 2' HUP INT TERM

form() { # start the servers and connect them
    started="21001 21002 21003 21004 21005 21006 21007 21008 21009"
    for p in $started; do start "$p"; done
    for p in $started; do logged 'Ready to accept|Sentinel ID' "$p"; done
    ask 21001 cluster set-config-epoch 1
    ask 21001 cluster addslots $(seq 0 5460)
    ask 21002 cluster set-config-epoch 2
    ask 21002 cluster addslots $(seq 5461 10922)
    ask 21003 cluster set-config-epoch 3
    ask 21003 cluster addslots $(seq 10923 16383)
    for p in $started; do ask "$p" cluster meet 127.0.0.1 21001; done
    for p in $started; do await "$p" cluster_known_nodes:9 cluster info; done
    for p in $started; do ask "$p" cluster myid > "$dir/$p/id"; done
    await 21004 OK cluster replicate "$(node_id 21001)"
    await 21005 OK cluster replicate "$(node_id 21002)"
    await 21006 OK cluster replicate "$(node_id 21003)"
    await 21007 OK cluster replicate "$(node_id 21001)"
    await 21008 OK cluster replicate "$(node_id 21002)"
    await 21009 OK cluster replicate "$(node_id 21003)"
    await 21004 master_link_status:up info replication
    await 21005 master_link_status:up info replication
    await 21006 master_link_status:up info replication
    await 21007 master_link_status:up info replication
    await 21008 master_link_status:up info replication
    await 21009 master_link_status:up info replication
    for p in $started; do await "$p" cluster_state:ok cluster info; done
    sleep 5.5
}
form > "$dir/form.txt"

# Each server has a client that keeps incrementing a counter of its shard. Replicas refuse these writes.
incr="local t = redis.call('time') return string.format('%s.%06d %s %d', t[1], t[2], KEYS[1], redis.call('incr', KEYS[1]))"
writer() { # writer PORT KEY: record the time, key and value of each acknowledged write
    while kill -0 $$; do
        "$cli" -p "$1" -r -1 -i 0.0100 eval "$incr" 1 "$2"
        sleep 0.1
    done >> "$dir/$1.writes" 2>/dev/null
}
writer 21001 k2 &
writer 21002 k0 &
writer 21003 k1 &
writer 21004 k2 &
writer 21005 k0 &
writer 21006 k1 &
writer 21007 k2 &
writer 21008 k0 &
writer 21009 k1 &

sleep 15
# 15s: freeze n7 (SIGSTOP)
signal STOP 21007
sleep 1
# 16s: kill n1 (SIGKILL) and start it again
stop 21001; start 21001
sleep 14
# 30s: kill n1 (SIGKILL)
stop 21001
sleep 1
# 31s: let n7 continue (SIGCONT)
signal CONT 21007
sleep 19

ended=$(date +%s)
found=$(violations)
echo "Logs: $dir"
# A write is lost if its value was acknowledged again later, or is larger than the last value of its counter.
# shellcheck disable=SC2046
set -- $(grep -h '^[0-9]' "$dir"/*.writes | sort -n | awk -v end="$ended" '
    function since(key, now) { if ((key in time) && now - time[key] > gap) gap = now - time[key] }
    { since($2, $1); time[$2] = $1; last[$2] = $3; seen[$2 " " $3] = 1 }
    END {
        for (key in time) since(key, end)
        for (write in seen) { split(write, part, " "); kept += (part[2] + 0 <= last[part[1]] + 0) }
        printf "%d %d %d", NR - kept, NR, gap * 1000
    }')
echo "Lost writes: $1 of $2 acknowledged. Longest time without a write to a shard: $3 ms."
[ "$1" -ge 609 ] && [ "$3" -ge 3522 ] || found=
if [ -z "$found" ]; then
    echo "The defect did not occur."
    exit 1
fi
echo "The defect occurred:"
echo "$found"
