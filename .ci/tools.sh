# shellcheck shell=bash
# Installs what the steps of .ci/run need. Each function returns at once if its tool is there.

MDBOOK=0.5.2 # used to build the book
ACTIONLINT=1.7.12
NODE=26
REDIS=7.0.15 # the version that the simulator models
# The other programs that run in virtual time.
REDIS_8=8.8.0
VALKEY=9.1.0

target=$(realpath -m "${CARGO_TARGET_DIR:-target}")
tools=$target/tools
PATH=$tools/nodejs/bin:$tools/mdbook/bin:$tools/actionlint/bin:${CARGO_HOME:-$HOME/.cargo}/bin:$PATH

from_debian() { # from_debian PROGRAM PACKAGE...: installs the packages if the program is missing
    ! command -v "$1" >/dev/null || return 0
    shift
    if [ "$(id -u)" -ne 0 ]; then
        echo "only root can install the missing tools: apt-get install $*" >&2
        return 1
    fi
    apt-get update -q &&
        DEBIAN_FRONTEND=noninteractive apt-get install -q -y --no-install-recommends "$@"
}

from_conda_forge() { # from_conda_forge NAME VERSION: installs it in $tools/NAME, or returns false
    type micromamba >/dev/null 2>&1 && micromamba create --quiet --yes --prefix "$tools/$1" -c conda-forge "$1=$2"
}

standard_library() { # standard_library TRIPLE: installs it for another target, or returns false
    [ -d "$(rustc --print sysroot)/lib/rustlib/$1/lib" ] || timeout 300 rustup target add "$1" ||
        { echo "the standard library for $1 is not available"; return 1; }
}

redis_pid_file=/run/redis/redis-server.pid

stop_packaged_redis() { # the package starts a service, which is not needed
    [ -e "$redis_pid_file" ] || return 0
    local pid
    pid=$(cat "$redis_pid_file")
    [ "$(cat "/proc/$pid/comm" 2>/dev/null)" = redis-server ] || return 0
    if [ -d /run/systemd/system ]; then
        systemctl stop redis-server
    else
        kill "$pid"
    fi
    for _ in $(seq 50); do
        [ -e "/proc/$pid" ] || return 0
        sleep 0.1
    done
    echo "the redis-server started by its package (process $pid) does not stop" >&2
    return 1
}

install_redis() {
    local was_running=no
    [ ! -e "$redis_pid_file" ] || was_running=yes
    from_debian redis-server redis-server
    [ $was_running = yes ] || stop_packaged_redis
    if [[ $(redis-server --version) != *"v=$REDIS "* ]]; then
        echo "the model is Redis $REDIS: install that version of redis-server" >&2
        return 1
    fi
}

install_server() { # install_server NAME VERSION: also adds it to the programs of the tests
    local program=$tools/$1/bin/$1
    if [[ $("$program" --version 2>/dev/null) != *"v=$2 "* ]] && ! from_conda_forge "$1" "$2"; then
        echo "cannot install $1 $2: install micromamba, or name the servers in SLOTSCOPE_SERVERS" >&2
        return 1
    fi
    SLOTSCOPE_SERVERS+=:$program
}

install_servers() {
    install_redis
    [ -z "${SLOTSCOPE_SERVERS:-}" ] || return 0
    export SLOTSCOPE_SERVERS=redis-server
    install_server redis-server "$REDIS_8"
    install_server valkey-server "$VALKEY"
}

install_release() { # install_release NAME-VERSION, such as redis-7.2.5: installs it in that folder of $tools
    [ -x "$tools/$1/bin/${1%-*}-server" ] ||
        micromamba create --quiet --yes --prefix "$tools/$1" -c conda-forge "${1%-*}-server=${1#*-}"
}

# The other releases whose files and dumps are compared.
install_older_servers() {
    install_servers
    local release
    for release in redis-6.2.6 redis-7.2.11; do
        install_release $release
        SLOTSCOPE_SERVERS+=:$tools/$release/bin/redis-server
    done
}

install_mdbook() {
    if [ "$(mdbook --version 2>/dev/null)" != "mdbook v$MDBOOK" ] && ! from_conda_forge mdbook "$MDBOOK"; then
        # A debug build, which compiles faster and is fast enough for this book.
        cargo install --quiet --locked --debug --force --root "$tools/mdbook" \
            --no-default-features --features search --version "$MDBOOK" mdbook
    fi
}

install_actionlint() {
    if ! command -v actionlint >/dev/null && ! from_conda_forge actionlint "$ACTIONLINT"; then
        echo "cannot install actionlint: install it, or micromamba" >&2
        return 1
    fi
}

install_node() {
    local version
    version=$(node --print 'parseInt(process.versions.node)' 2>/dev/null || echo 0)
    if [ "$version" -lt $NODE ] && ! from_conda_forge nodejs $NODE; then
        echo "cannot install Node.js $NODE: install it, or micromamba" >&2
        return 1
    fi
    hash -r
}

install_python() { # install_python PACKAGE...: installs them in $tools/python
    python3 -c 'import ensurepip' 2>/dev/null || from_debian python3-venv python3-venv
    [ -x "$tools/python/bin/pip" ] || python3 -m venv "$tools/python"
    [ $# -eq 0 ] || "$tools/python/bin/pip" install --quiet "$@"
}

install_test_tools() {
    install_servers
    from_debian chromium chromium
    from_debian python3 python3
    from_debian shellcheck shellcheck
}

install_windows_tools() {
    from_debian x86_64-w64-mingw32-gcc gcc-mingw-w64-x86-64-win32
    from_debian wine wine wine64
    # Without it, the heap can land on an address that Wine needs, and a program then fails to start.
    from_debian /usr/lib/wine/wine64-preloader wine64-preloader
    install_redis
    standard_library x86_64-pc-windows-gnu
}
