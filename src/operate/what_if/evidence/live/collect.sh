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

first='' others='' group='' server_user='' options='' patience='' most='' most_counts='' hung=''
requests='' most_users=''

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
    ) >"$reply" 2>&1 <"${input:-/dev/null}" &
    pid=$!
    (sleep "$patience" && kill -9 "$pid") >/dev/null 2>&1 </dev/null &
    watchdog=$!
    wait "$pid"
    status=$?
    kill -9 "$watchdog"
    wait "$watchdog"
    [ "$status" -le 128 ]
} 2>/dev/null

# Like call, but goes on to the next of $logins if the process wants a password.
call_logged_in() {
    for login in $logins; do
        case $login in
            none) user='' password='' ;;
            server) user=$server_user password=$server_password ;;
            sentinel) user=$sentinel_user password=$sentinel_password ;;
        esac
        call "$@" || return 1
        if ! grep -q '^NOAUTH' "$reply"; then
            logins=$login
            break
        fi
    done
}

# Prints a question and its reply. Fails if further questions are useless.
ask() {
    printf '%s> %s\n' "$address" "$*"
    if ! call_logged_in "$@"; then
        : >"$reply.late"
        # This only connects. With TLS or through another program, that needs more than the network.
        user='' password=''
        if call -r 0 ping && [ "$status" = 0 ]; then
            printf '%s\n' "$hung"
        elif [ -z "${REDIS_CLI:-}$options" ]; then
            printf 'Could not connect to Redis at %s: Connection timed out\n' "$address"
        fi
        return 1
    fi
    # Before Redis 5.0, the command had only its old name.
    if [ "${2:-}" = replicas ] && grep -q '^ERR Unknown' "$reply"; then
        call sentinel slaves "$3"
    fi
    # The error for an unknown command quotes its arguments, even those of AUTH.
    awk '{ sub(/\r$/, ""); sub(/, with args beginning.*/, ""); print }
        /^(NOAUTH|DENIED)/ { refused = 1 }
        END { exit refused }' "$reply" && [ "$status" = 0 ]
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
        server) ask_server && ask_permissions ;;
        counts) count_keys ;;
    esac >"$3"
}

# Prints the clients of a type that may be sentinels, and adds them to the file $reply.clients.
ask_clients() {
    ask client list type "$1" | awk '
        !/^id=/ { print; next }
        {
            line = ""
            for (i = 1; i <= NF; i++) if ($i ~ /^(name|sub|user)=/) line = line (line ? " " : "") $i
        }
        line ~ /^name=sentinel-[^ ]*-(cmd|pubsub) / { named = named line "\n" }
        line ~ /^name= sub=1( |$)/ { unnamed = unnamed line "\n" }
        END { printf "%s", named ? named : unnamed }' | tee -a "$reply.clients"
}

# Asks whether the sentinels may send the commands of a failover. Prints no hash of a password.
ask_permissions() {
    : >"$reply.clients"
    ask_clients pubsub
    grep -q '^name=sentinel-' "$reply.clients" || ask_clients normal
    for request in $requests; do
        ask command info "${request%%,*}" | sed '3,$d'
        grep -q . "$reply" || ask command list filterby pattern "${request%%,*}"
    done
    sed -n 's/^name=.* user=//p' "$reply.clients" | sort -u | head -n "$most_users" |
        while read -r name; do
            for request in $requests; do
                # shellcheck disable=SC2046 # a list of words
                ask acl dryrun "$name" $(echo "$request" | tr , ' ') | sed 's/^OK$/+OK/'
            done
            grep -q '^ERR Unknown subcommand' "$reply" || continue
            ask acl getuser "$name" |
                awk 'NR == 1 || /^(ERR|NOPERM) / || previous == "commands"; { previous = $0 }'
        done
}

# Counts the keys of the slots in the file $folder/counts, with one connection.
count_keys() {
    call_logged_in cluster countkeysinslot 0 || return
    input=$folder/counts patience=$((patience * 10))
    call && paste "$input" "$reply" | awk -F '\t' -v address="$address" '
        $2 ~ /^[0-9]+$/ { print address "> " $1; print $2 }'
}

# Prints ADDRESS and a question for each slot whose keys that node has to count.
counts_to_ask() {
    awk '
        function expand(range, set, value,    ends, last, slot) {
            last = split(range, ends, "-")
            for (slot = ends[1] + 0; slot <= ends[last] + 0; slot++) set[slot] = value
        }
        $1 ~ /:[0-9]+>$/ { source = substr($1, 1, length($1) - 1) }
        /^db0:/ { has_keys[source] = 1 }
        $8 !~ /connected$/ { next }
        NR == FNR && $3 ~ /^myself/ { replied[$1] = 1; own_id[source] = $1; master[source] = $4 }
        NR == FNR { next }
        !($1 in replied) { has_silent_node = 1 }
        $3 ~ /^myself/ || !($1 in replied) {
            for (i = 9; i <= NF; i++) {
                if ($i ~ /^\[/) open[substr($i, 2) + 0] = 1
                else ranges[$i] = $1
            }
        }
        END {
            for (range in ranges) {
                expand(range, owner, ranges[range])
                if (!(ranges[range] in replied)) silent[ranges[range]] = 1
            }
            for (id in silent) silent_masters++
            for (slot = 0; slot < 16384; slot++) if (!(slot in owner)) has_unclaimed = 1
            counts_own = has_unclaimed || has_silent_node
            for (node in has_keys) {
                is_orphan = master[node] in silent
                if (master[node] != "-" && !is_orphan) continue
                for (slot = 0; slot < 16384; slot++) {
                    if (slot in open || !(slot in owner)) is_wanted = 1
                    else if (!is_orphan) is_wanted = counts_own && owner[slot] == own_id[node]
                    else is_wanted = (has_unclaimed || silent_masters > 1) && owner[slot] in silent
                    if (is_wanted) print node, "cluster countkeysinslot", slot
                }
            }
        }' "$folder/all" "$folder/all"
}

# Asks processes in parallel. Each argument is NUMBER/KIND/ADDRESS, and the number names its file.
visit_all() {
    started=0
    for process; do
        rest=${process#*/}
        visit "${rest%%/*}" "${rest#*/}" "$folder/${process%%/*}" &
        started=$((started + 1))
        [ $((started % 10)) != 0 ] || wait
    done
    wait
}

# Prints KIND/ADDRESS for each process that the transcript names, and that has not been asked yet.
leads() {
    awk -v kind="$kind" '
        function is_loopback(address) { return address ~ /^(127\.|localhost:|\[::1\]:)/ }
        function add(its_kind, host, port, id,    address) {
            if (host !~ /^[A-Za-z0-9._:%-]+$/ || port !~ /^[1-9][0-9]*$/) return
            address = (host ~ /:/ ? "[" host "]" : host) ":" port
            # The loopback address of another host would lead to this host.
            if (is_loopback(address) && !is_loopback(source)) return
            count++
            kinds[count] = its_kind; addresses[count] = address
            ids[count] = id; sources[count] = source
        }
        $1 ~ /:[0-9]+>$/ { source = substr($1, 1, length($1) - 1); asked[source] = 1 }
        $3 ~ /^myself/ { answered[$1] = 1; if (first_id == "") first_id = $1 }
        /^run_id:/ { answered[substr($1, 8)] = 1 }
        kind == "node" && $8 ~ /connected$/ && $3 !~ /handshake|noaddr/ {
            lists[source, $1] = 1
            host = $2; sub(/[@,].*/, "", host)
            port = host; sub(/.*:/, "", port); sub(/:[0-9]*$/, "", host)
            add("node", host, port, $1)
        }
        kind == "node" {
            if ($3 ~ /^myself/) own_master[source] = $4
            if ($3 ~ /noaddr/) lacks_address[source, $1] = 1
            if (/^master_host:/) host = substr($1, 13)
            if (/^master_port:/ && (source, own_master[source]) in lacks_address)
                add("node", host, substr($1, 13), "")
        }
        kind == "sentinel" {
            if (/^slave[0-9]+:ip=/ && split($1, parts, /[=,]/)) add("server", parts[2], parts[4], "")
            if (previous == "ip") host = $1
            if (previous == "port") port = $1
            if (previous == "runid") id = $1
            if (previous == "flags") add($1 ~ /sentinel/ ? "sentinel" : "server", host, port, id)
            if (/^master_host:/) host = substr($1, 13)
            if (/^master_port:/) add("server", host, substr($1, 13), "")
            previous = $1
        }
        END {
            for (i = 1; i <= count; i++) {
                # A node of another cluster may have taken over an address.
                if (kind == "node" && !((sources[i], first_id) in lists)) continue
                if (addresses[i] in asked || ids[i] in answered) continue
                asked[addresses[i]] = 1
                print kinds[i] "/" addresses[i]
            }
        }' "$folder/all"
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

# Finds out what each of the given processes is.
kind='' queue='' silent='' count=0
for given in $first $others; do
    case $given in *:[0-9]*) ;; *) fail "write the address as HOST:PORT" ;; esac
    count=$((count + 1)) probe=$folder/probe$count
    visit first "$given" "$probe"
    if grep -q '^sentinel_masters:' "$probe"; then
        [ -n "$kind" ] || { first=$given && choose_group "$probe"; }
        kind=sentinel queue="$queue sentinel/$given"
    elif grep -q '^cluster_enabled:1' "$probe"; then
        kind=node queue="$queue node/$given"
    elif grep -q '^run_id:' "$probe"; then
        queue="$queue server/$given"
    else
        silent="$silent $probe"
    fi
done
if [ -z "$kind" ]; then
    [ -z "$queue" ] || fail "$first is neither a cluster node nor a sentinel"
    cat "$folder/probe1" >&2
    fail "$first gave no usable reply"
fi

count=0
while [ -n "$queue" ] && [ "$count" -le "$most" ]; do
    set --
    for process in $queue; do
        count=$((count + 1))
        [ "$count" -gt "$most" ] || set -- "$@" "$count/$process"
    done
    visit_all "$@"
    # Asking many processes can overload this host, so those that were late get a second chance.
    if [ $# -gt 10 ]; then
        late=''
        for process; do
            [ ! -e "$folder/${process%%/*}.reply.late" ] || late="$late $process"
        done
        # shellcheck disable=SC2086 # a list of words
        visit_all $late
    fi
    for process; do
        cat "$folder/${process%%/*}"
    done >>"$folder/all"
    queue=$(leads)
done
# Further commands need the same options.
case "$cli $options" in *--tls*) login=' --tls' ;; *) login='' ;; esac
[ -z "$server_user" ] || login="$login --user '$server_user'"
[ -z "$login" ] || printf '$ redis-cli%s\n' "$login"
cat "$folder/all"
for probe in $silent; do
    grep -qF -e "$(head -n 1 "$probe" | cut -d ' ' -f 1)" "$folder/all" || cat "$probe"
done
if [ "$kind" = node ] && counts_to_ask >"$folder/asks" &&
    [ $(($(wc -l <"$folder/asks"))) -le "$most_counts" ]; then
    cut -d ' ' -f 1 "$folder/asks" | uniq | while read -r node; do
        awk -v node="$node" '$1 == node { print $2, $3, $4 }' "$folder/asks" >"$folder/counts"
        (visit counts "$node" "$folder/counted")
        cat "$folder/counted"
    done
fi
[ "$count" -le "$most" ] || echo "warning: only $most of $count processes were asked" >&2
