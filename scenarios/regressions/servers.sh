# shellcheck shell=bash
# Starts real servers on loopback, for the scripts in this folder. They need redis-cli and take these arguments:
#   SCRIPT PATH-OF-SERVER EMPTY-FOLDER [PORT]       PORT and the next 100 must be free [default: 21000]
server=$1 folder=$2 port=${3:-21000}
declare -A pid
mkdir -p "$folder"
trap 'kill -KILL "${pid[@]}" 2>/dev/null' EXIT

# Starts the data server with this number. Further arguments are directives.
start() {
    local i=$1
    shift
    mkdir -p "$folder/n$i"
    "$server" --port $((port + i)) --bind 127.0.0.1 --save "" --dir "$folder/n$i" --logfile "$folder/n$i/log" "$@" \
        >/dev/null 2>&1 &
    pid[n$i]=$!
    disown
}

# Starts the cluster node with this number.
node() {
    start "$1" --cluster-enabled yes --cluster-port $((port + 50 + $1)) --cluster-node-timeout 5000 "${@:2}"
}

# Runs a command on the server with this number.
n() { redis-cli -p $((port + $1)) "${@:2}"; }

# Waits until a command succeeds, for up to a minute.
until_ok() { for _ in {1..600}; do "$@" >/dev/null 2>&1 && return; sleep 0.1; done; echo "not in time: $*"; exit 1; }
in_sync() { n "$1" info replication | grep -q master_link_status:up; }
is_master() { n "$1" role | head -1 | grep -q master; }
