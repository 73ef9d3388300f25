#!/bin/sh
# Asks all processes of a cluster, or of a master with its replicas and sentinels, for their state.
# It sends only read-only commands, and prints no password.
#
#   sh collect.sh [HOST:PORT [MASTER]] > replies.txt
#   slotscope what-if replies.txt
#
# REDISCLI_AUTH      the password
# SENTINEL_PASSWORD  the sentinels' password if it differs, with SENTINEL_USER if they need one
# REDIS_CLI          the command to run, such as 'redis-cli --tls --cacert ca.crt'
# PATIENCE           seconds to wait for a reply

first='' group='' server_user='' options='' patience='' most='' hung=''

ask_node() {
    : questions for a node
}

ask_sentinel() {
    : questions for a sentinel
}

ask_server() {
    : questions for a server
}

set -f
first=${1:-$first}
group=${2:-$group}
patience=${PATIENCE:-$patience}
server_password=${REDISCLI_AUTH:-${VALKEYCLI_AUTH:-}}
sentinel_password=${SENTINEL_PASSWORD:-$server_password}
sentinel_user=$server_user
[ -z "${SENTINEL_PASSWORD:-}" ] || sentinel_user=${SENTINEL_USER:-}
unset REDISCLI_AUTH VALKEYCLI_AUTH
cr=$(printf '\r')

fail() {
    printf 'error: %s\n' "$*" >&2
    exit 2
}

cli=${REDIS_CLI:-}
if [ -z "$cli" ]; then
    cli=$(command -v redis-cli || command -v valkey-cli) || fail 'redis-cli is not installed'
fi
folder=$(mktemp -d) || exit 2
trap 'rm -rf "$folder"' EXIT
trap 'exit 130' HUP INT TERM

# Runs redis-cli for $host and $port, with its output in the file $reply. Fails after $patience.
call() {
    (
        [ -z "$password" ] || export REDISCLI_AUTH="$password"
        # shellcheck disable=SC2086 # a command with options
        exec $cli $options -h "$host" -p "$port" ${user:+--user "$user"} --raw "$@"
    ) >"$reply" 2>&1 </dev/null &
    pid=$!
    (sleep "$patience" && kill -9 "$pid") >/dev/null 2>&1 </dev/null &
    watchdog=$!
    wait "$pid"
    status=$?
    kill -9 "$watchdog"
    wait "$watchdog"
    [ "$status" -le 128 ]
} 2>/dev/null

# Succeeds if a line of the file $2 begins with $1.
has_line() {
    while IFS= read -r line; do
        case $line in "$1"*) return 0 ;; esac
    done <"$2"
    return 1
}

# Like call, but goes on to the next of $logins if the process wants a password.
call_logged_in() {
    for login in $logins; do
        case $login in
            none) user='' password='' ;;
            server) user=$server_user password=$server_password ;;
            sentinel) user=$sentinel_user password=$sentinel_password ;;
        esac
        call "$@" || return 1
        if ! has_line NOAUTH "$reply"; then
            logins=$login
            break
        fi
    done
}

# Prints a question and its reply. Fails if further questions are useless.
ask() {
    printf '%s> %s\n' "$address" "$*"
    if ! call_logged_in "$@"; then
        # This only connects. With TLS or through another program, that needs more than the network.
        user='' password=''
        if call -r 0 ping && [ "$status" = 0 ]; then
            printf '%s\n' "$hung"
        elif [ -z "${REDIS_CLI:-}$options" ]; then
            printf 'Could not connect to Redis at %s: Connection timed out\n' "$address"
        fi
        return 1
    fi
    while IFS= read -r line || [ -n "$line" ]; do
        # The error for an unknown command quotes its arguments, even those of AUTH.
        line=${line%%, with args beginning*}
        printf '%s\n' "${line%"$cr"}"
    done <"$reply"
    [ "$status" = 0 ] && ! has_line NOAUTH "$reply" && ! has_line DENIED "$reply"
}

# visit KIND ADDRESS FILE: asks a process, and writes the transcript to the file.
visit() {
    address=$2 reply=$3.reply
    port=${address##*:} host=${address%:*}
    host=${host#\[} && host=${host%\]}
    case $1 in
        first) logins='sentinel server' ;;
        sentinel) logins=sentinel ;;
        *) logins=server ;;
    esac
    [ -n "$server_user$sentinel_user" ] || logins="none $logins"
    case $1 in
        first) ask info ;;
        node) ask_node ;;
        sentinel) ask_sentinel ;;
        server) ask_server ;;
    esac >"$3"
}

is_loopback() {
    case $1 in 127.* | localhost:* | '[::1]':*) return 0 ;; esac
    return 1
}

# add KIND HOST PORT [ID]: puts a process that $source names in the queue, unless it is known.
add() {
    case $2 in '' | *[!A-Za-z0-9._:%-]*) return ;; esac
    case $3 in '' | 0 | *[!0-9]*) return ;; esac
    case $2 in *:*) found="[$2]:$3" ;; *) found=$2:$3 ;; esac
    case $known in *" $found "* | *" ${4:-none} "*) return ;; esac
    # Another host's loopback address would lead to this host.
    if is_loopback "$source" || ! is_loopback "$found"; then
        known="$known$found "
        queue="$queue $1/$found"
    fi
}

# Remembers the ids in a transcript, so that the process is not asked again at another address.
remember() {
    while read -r word _ flags _; do
        case $flags in myself*) known="$known$word " && first_id=${first_id:-$word} ;; esac
        case $word in run_id:*) known="$known${word#*:} " ;; esac
    done <"$1"
}

# Puts the processes that a transcript names in the queue.
follow() {
    read -r source _ <"$1"
    # A node of another cluster may have taken over an address.
    [ -z "$first_id" ] || has_line "$first_id" "$1" || return 0
    previous=''
    while read -r word place flags _; do
        case $kind/$flags in
            */*handshake* | */*noaddr*) ;;
            node/*master* | node/*slave*)
                place=${place%%[@,]*}
                add node "${place%:*}" "${place##*:}" "$word"
                ;;
        esac
        case $kind/$previous/$word in
            sentinel/ip/*) its_host=$word ;;
            sentinel/port/*) its_port=$word ;;
            sentinel/runid/*) its_id=$word ;;
            sentinel/flags/*sentinel*) add sentinel "$its_host" "$its_port" "$its_id" ;;
            sentinel/flags/*) add server "$its_host" "$its_port" "$its_id" ;;
            sentinel/*/master_host:*) its_host=${word#*:} ;;
            sentinel/*/master_port:*) add server "$its_host" "${word#*:}" ;;
        esac
        previous=$word
    done <"$1"
}

# Sets $group to the only master in a sentinel's INFO, or checks that it is there.
choose_group() {
    names=''
    while IFS=',' read -r word _; do
        case $word in master*:name=*) names="$names ${word#*=}" ;; esac
    done <"$1"
    [ -n "$names" ] || fail "$first monitors no master"
    case "$names " in *" ${group:-${names##* }} "*) ;; *) fail "$first monitors only:$names" ;; esac
    group=${group:-${names# }}
    case $group in *' '*) fail "pass $first and one of these masters as arguments:$names" ;; esac
}

visit first "$first" "$folder/0"
if has_line sentinel_masters: "$folder/0"; then
    kind=sentinel
    choose_group "$folder/0"
elif has_line cluster_enabled:1 "$folder/0"; then
    kind=node
elif has_line run_id: "$folder/0"; then
    fail "$first is neither a cluster node nor a sentinel"
else
    cat "$folder/0" >&2
    fail "$first gave no usable reply"
fi

known=" $first " queue=$kind/$first first_id='' count=0
while [ -n "$queue" ]; do
    files=''
    for process in $queue; do
        count=$((count + 1))
        [ "$count" -le "$most" ] || continue
        visit "${process%%/*}" "${process#*/}" "$folder/$count" &
        files="$files $count"
        [ $((count % 50)) != 0 ] || wait
    done
    wait
    queue=''
    for file in $files; do
        cat "$folder/$file"
        remember "$folder/$file"
    done
    for file in $files; do
        follow "$folder/$file"
    done
done
[ "$count" -le "$most" ] || echo "warning: only $most of $count processes were asked" >&2
