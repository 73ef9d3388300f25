# shellcheck shell=sh
set -fu

patience=${PATIENCE:-$patience}
server_user=${REDIS_USER:-$server_user}
server_password=${REDISCLI_AUTH:-${VALKEYCLI_AUTH:-}}
sentinel_password=${SENTINEL_PASSWORD:-$server_password}
sentinel_user=$server_user
[ -z "${SENTINEL_PASSWORD:-}" ] || sentinel_user=${SENTINEL_USER:-}
unset REDISCLI_AUTH VALKEYCLI_AUTH
copies=$PWD/slotscope-copies-$(date +%Y%m%d-%H%M%S)
makes_copies=yes last_step='' user='' password='' request=''

say() {
    printf '%s\n' "$*"
}

stop() {
    say "$*"
    if [ -z "$last_step" ]; then
        say "Nothing has been changed. Ask slotscope what-if again."
    else
        say "Stopped in step $last_step. Do not repeat this script. Ask slotscope what-if again."
    fi
    # Sentinels may have forgotten some of the processes.
    [ -z "${urls:-}" ] || say "  slotscope what-if $urls"
    exit 1
}

# step NUMBER TITLE
step() {
    last_step=$1
    printf '\n%s. %s\n' "$1" "$2"
}

# ask QUESTION: sets $answer. If the script comes through a pipe, the terminal answers.
ask() {
    say "> $1"
    if [ -f "$0" ]; then read -r answer; else read -r answer </dev/tty; fi || stop "No answer."
}

# manually INSTRUCTION
manually() {
    ask "$1 Then press Enter."
}

split_address() {
    host=${1%:*} port=${1##*:}
    host=${host#\[} && host=${host%\]}
}

# call SECONDS ADDRESS ARGUMENT...: runs redis-cli, with its output in the file $reply.
call() {
    limit=$1
    split_address "$2"
    shift 2
    printf '%s' "$request" | (
        [ -z "$password" ] || export REDISCLI_AUTH="$password"
        # shellcheck disable=SC2086 # a command with options
        exec $cli ${options:-} -h "$host" -p "$port" ${user:+--user "$user"} "$@"
    ) >"$reply" 2>&1 &
    pid=$!
    (
        waited=0
        while [ "$waited" -lt "$limit" ]; do
            sleep 1 >/dev/null
            waited=$((waited + 1))
            [ $((waited % 20)) != 0 ] || say "  Still waiting, after $waited of $limit s."
        done
        say "No reply within $limit s." >>"$reply"
        kill -9 "$pid"
    ) &
    watchdog=$!
    wait "$pid"
    status=$?
    kill -9 "$watchdog"
    wait "$watchdog"
    return "$status"
} 2>/dev/null

last_reply() {
    tr -d '\r' <"$reply" | grep . | head -n 1
}

use_login() {
    case $1 in
        none) user='' password='' ;;
        server) user=$server_user password=$server_password ;;
        sentinel) user=$sentinel_user password=$sentinel_password ;;
        *) user='' && eval "password=\${$1:-}" ;;
    esac
}

# log_in ADDRESS: sets $user and $password to the login that the process accepts.
log_in() {
    if [ -f "$work/$1" ]; then
        use_login "$(cat "$work/$1")"
        return 0
    fi
    case " ${sentinels:-} " in
        *" $1 "*) logins=sentinel ;;
        *) logins=server ;;
    esac
    use_login "$logins"
    # A named user may be allowed more than the default user. Other passwords are sent on demand.
    if [ -n "$user" ]; then logins="$logins none"; else logins="none $logins"; fi
    for login in $logins ${more_passwords:-}; do
        use_login "$login"
        call 5 "$1" info server || return 1
        if grep -q '^run_id:' "$reply" && ! grep -q 'AUTH failed' "$reply"; then
            say "$login" >"$work/$1"
            return 0
        fi
    done
    return 1
}

password_of() {
    log_in "$1" || use_login server
    printf '%s' "$password"
}

user_of() {
    log_in "$1" || use_login server
    printf '%s' "${user:-default}"
}

# query ADDRESS WORD...: sends a read-only command.
query() {
    log_in "$1" || return 1
    address=$1
    shift
    call 5 "$address" --raw "$@"
}

# value_of ADDRESS WORD...: prints the last line of the reply.
value_of() {
    query "$@" && tail -n 1 "$reply"
}

# send ADDRESS WORD...: fails if there is no reply, or if it is an error.
send() {
    log_in "$1" || return 1
    address=$1
    shift
    call 15 "$address" --no-raw "$@" && ! grep -q '^(error)' "$reply"
}

run() {
    send "$@" || stop "The command failed on $1: $(last_reply)"
}

# try ADDRESS WORD...: for a command on which no later step depends.
try() {
    send "$@" || say "  Warning: $2 $3 failed on $1: $(last_reply)"
}

# shows ADDRESS TEXT WORD...: succeeds if the reply contains the text.
shows() {
    shown_by=$1 text=$2
    shift 2
    query "$shown_by" "$@" && grep -qF -e "$text" "$reply"
}

# lists_master ADDRESS ID
lists_master() {
    query "$1" cluster nodes && grep -F -e "$2 " "$reply" | grep -q '[ ,]master[ ,]'
}

# any_master ADDRESS...
any_master() {
    for candidate; do
        shows "$candidate" role:master info replication && return 0
    done
    return 1
}

# has_new_epoch ADDRESS. A replica shows the epoch of its master as its own.
has_new_epoch() {
    any_master "$1" && return 0
    query "$1" cluster info || return 1
    own=$(tr -d '\r' <"$reply" | sed -n 's/^cluster_my_epoch://p')
    current=$(tr -d '\r' <"$reply" | sed -n 's/^cluster_current_epoch://p')
    [ "${current:-0}" -gt "${own:-0}" ]
}

start_clock() {
    began=$(date +%s)
    reported=$began
}

# Reports every 20 s, and stops the script at the deadline.
check_clock() {
    now=$(date +%s)
    waited=$((now - began)) limit=$patience
    [ "$waited" -lt "$limit" ] || stop "That has not happened within $limit s."
    if [ $((now - reported)) -ge 20 ]; then
        say "  Still waiting, after $waited of $limit s."
        reported=$now
    fi
}

# await CONDITION...
await() {
    start_clock
    until "$@"; do
        check_clock
        sleep 1
    done
}

# wait_for MESSAGE CONDITION...
wait_for() {
    say "  $1"
    shift
    await "$@"
}

# pause SECONDS MESSAGE
pause() {
    say "  $2"
    sleep "$1"
}

# fail_over 'REPLICA...' ADDRESS WORD...: sends the command until it has been accepted once.
fail_over() {
    heirs=$1
    shift
    start_clock
    # shellcheck disable=SC2086 # a list of addresses
    until any_master $heirs || send "$@"; do
        refusal=$(last_reply)
        case $refusal in
            *NOGOODSLAVE* | *INPROG*) ;;
            # A replica may have won an election in the meantime.
            *) any_master $heirs || stop "The command failed on $1: $refusal" ;;
        esac
        check_clock
        sleep 1
    done
}

# Prints a word in the quoting of redis-cli.
escaped() {
    printf '"%s"' "$(printf '%s' "$1" | od -An -v -tx1 | tr -s ' \n' '  ' | sed 's/ $//; s/ /\\x/g')"
}

# move_keys SLOT SOURCE TARGET. redis-cli reads keys in the quoting in which it prints them.
move_keys() {
    log_in "$3" || stop "Cannot log in to $3: $(last_reply)"
    login=''
    [ -z "$password" ] || login="auth $(escaped "$password")"
    [ -z "$user" ] || login="auth2 $(escaped "$user") $(escaped "$password")"
    split_address "$3"
    migrate="migrate $host $port \"\" 0 10000 replace $login keys"
    start_clock
    while run "$2" cluster getkeysinslot "$1" 100 && grep -q '^ *1) ' "$reply"; do
        request="$migrate $(sed 's/^ *[0-9]*) //' "$reply" | tr '\n' ' ')
"
        run "$2"
        request=''
        check_clock
    done
}

# tool ADDRESS ARGUMENT...: runs redis-cli --cluster with the login of that node.
tool() {
    log_in "$1" || stop "Cannot log in to $1: $(last_reply)"
    address=$1
    shift
    call $((patience * 20)) "$address" --cluster "$@" || stop "$(tail -n 3 "$reply")"
}

# expect ADDRESS QUESTION LINE...: stops unless the reply has all these lines.
expect() {
    log_in "$1" || stop "Cannot log in to $1: $(last_reply)"
    # shellcheck disable=SC2086 # the words of the question
    query "$1" $2
    shift 2
    for line; do
        tr -d '\r' <"$reply" | grep -qxF -e "$line" ||
            stop "The state has changed: $address no longer says $line."
    done
}

expect_no_reply() {
    use_login none
    ! call 2 "$1" ping || stop "The state has changed: $1 replies again."
}

# expect_role ROLE ADDRESS...: allows a few seconds for a change that is under way.
expect_role() {
    role=$1
    shift
    for server; do
        for _ in 1 2 3 4 5 6 7 8 9 10; do
            shows "$server" "role:$role" info replication && break
            sleep 1
        done
        expect "$server" 'info replication' "role:$role"
    done
}

# make_folder ADDRESS NAME
make_folder() {
    folder=$copies/$(printf '%s' "$1" | tr -c 'A-Za-z0-9.' -)/$2
    (umask 077 && mkdir -p "$folder") || stop "Cannot create $folder."
}

# A complete dump begins with a signature, and ends with the byte 0xff and a checksum.
has_dump() {
    find "$folder" -type f | while read -r file; do
        case $(head -c 5 "$file" | tr -cd '[:upper:]')$(tail -c 9 "$file" | od -An -N1 -tx1) in
            REDIS*ff* | VALKE*ff*) say "$file" ;;
        esac
    done | grep -q .
}

# Succeeds if the folder has an append-only file that is not empty, and all that manifests list.
has_append_only_file() {
    find "$folder" -type f -name '*.manifest' | while read -r manifest; do
        while read -r _ part _; do
            case $part in
                *.rdb) [ -s "${manifest%/*}/$part" ] ;;
                *) [ -f "${manifest%/*}/$part" ] ;;
            esac || say "$part"
        done <"$manifest"
    done | grep -q . && return 1
    # Since Redis 7.0, an append-only file has several parts, which only load with their manifest.
    if find "$folder" -type f -name '*.incr.aof' | grep -q .; then
        find "$folder" -type f -name '*.manifest' -size +0 | grep -q .
    else
        find "$folder" -type f -name '*.aof' -size +0 | grep -q .
    fi
}

# A dump is not enough beside a broken append-only file, because the server would load the latter.
has_data_files() {
    if find "$folder" -type f '(' -name '*.aof' -o -name '*.manifest' ')' | grep -q .; then
        has_append_only_file
    else
        has_dump
    fi
}

# Says what has been checked of the copy in $folder.
report_copy() {
    if has_append_only_file; then
        say "  All parts of the append-only file are there. Their contents were not checked: $folder"
    else
        say "  The dump has its beginning and its end: $folder"
    fi
}

is_idle() {
    shows "$1" rdb_bgsave_in_progress:0 info persistence &&
        grep -q aof_rewrite_in_progress:0 "$reply"
}

# save ADDRESS: succeeds if the server has written its dump.
save() {
    await is_idle "$1"
    if ! send "$1" bgsave; then
        grep -q MASTERDOWN "$reply" || stop "The command failed on $1: $(last_reply)"
        # With this setting, a replica without a master refuses BGSAVE. One call changes it back.
        request='config set replica-serve-stale-data yes
bgsave
config set replica-serve-stale-data no
'
        run "$1"
        request=''
    fi
    await is_idle "$1"
    shows "$1" rdb_last_bgsave_status:ok info persistence
}

# copy_memory ADDRESS. A replica without a master refuses --rdb, and sentinels would take that
# connection for a new replica. The server then writes the dump to its own disk.
copy_memory() {
    [ "$makes_copies" = yes ] || return 0
    if shows "$1" Keyspace info keyspace && ! grep -q '^db' "$reply"; then
        say "  $1 has no keys."
        return 0
    fi
    # Anything but a diskless sync overwrites the server's last dump.
    [ "$(value_of "$1" config get repl-diskless-sync)" = yes ] || copy_files "$1"
    make_folder "$1" memory
    [ -n "${sentinels:-}" ] || call "$patience" "$1" --rdb "$folder/dump.rdb"
    if ! has_dump; then
        rm -f "$folder/dump.rdb"
        copy_files "$1"
        make_folder "$1" memory
        say "  Saving the data of $1."
        until save "$1"; do
            say "  BGSAVE failed on $1, and its log says why. To make no copies, use --no-copy."
            manually "Free disk space on $1, and check that its dir exists and is writable."
        done
        dump=$(value_of "$1" config get dir)/$(value_of "$1" config get dbfilename)
        until manually "Copy $dump from the host of $1 into $folder." && has_dump; do
            say "  That folder has no complete copy."
            check_state
        done
    fi
    report_copy
}

# rescue_memory ADDRESS: for a master that may be overwritten before a person can copy anything.
rescue_memory() {
    [ "$makes_copies" = yes ] || return 0
    [ "$(value_of "$1" config get repl-diskless-sync)" = yes ] || return 0
    make_folder "$1" rescued
    if call "$patience" "$1" --rdb "$folder/dump.rdb" && has_dump; then
        report_copy
    fi
}

# copy_files ADDRESS: asks only once.
copy_files() {
    [ "$makes_copies" = yes ] || return 0
    make_folder "$1" files
    [ ! -f "$work/files of $1" ] || return 0
    : >"$work/files of $1"
    while :; do
        say "  The data files are dump.rdb and appendonlydir, unless redis.conf names others."
        ask "Copy the data files of $1 into $folder. Then press Enter, or type none if it has none."
        [ "$answer" != none ] || return 0
        if has_data_files; then break; fi
        say "  That folder has no complete copy."
    done
    report_copy
}

# give_up_memory ADDRESS: follows copy_files for a process that runs, but does not reply.
give_up_memory() {
    if [ "$makes_copies" = no ] || has_append_only_file; then return 0; fi
    say "  $1 may have writes that are in no file and on no other node. They cannot be copied."
    ask "To give up these writes, type lose."
    [ "$answer" = lose ] || stop "To save them, cut $1 off from the other processes, and let it run."
}

# expect_files ADDRESS: follows copy_files for a master whose files are to replace other data.
expect_files() {
    if [ "$makes_copies" = no ] || has_data_files; then return 0; fi
    say "  $1 would start empty, and its replicas would delete their keys."
    ask "To keep these keys only in the copies, type lose."
    [ "$answer" = lose ] || stop "To keep them in service, promote a replica before you start $1."
}

# choose CASE...: sets $answer to the number of one.
choose() {
    number=0
    for text; do
        number=$((number + 1))
        say "  $number. $text"
    done
    ask "Which case applies? Type its number."
    command -v "plan_$answer" >/dev/null || stop "There is no such case."
}

case ${1:-} in
    '') ;;
    --no-copy) makes_copies=no ;;
    *) stop "The only option is --no-copy." ;;
esac
cli=${REDIS_CLI:-$(command -v redis-cli || command -v valkey-cli)}
[ -n "$cli" ] || stop "Install redis-cli, or set REDIS_CLI."
work=$(mktemp -d) || exit 1
reply=$work/reply
trap 'rm -rf "$work"' EXIT
trap 'stop ""' HUP INT TERM
