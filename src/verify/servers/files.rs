//! Writes a deployment as files: a folder per node with its configuration (and nodes.conf, if the
//! cluster is already formed), and a script to start and stop the servers.

use std::fmt::Write as _;
use std::sync::Arc;

use super::login::Login;
use engine::trace::{HostId, Level};
use engine::world::World;
use engine::world::conf_file::Site;
use engine::world::plan::{Formation, NodeSpec, Plan};
use support::shell_quote;

/// The folder of a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Home {
    pub node: String,
    /// File names and contents.
    pub files: Vec<(&'static str, String)>,
}

/// File name of the script that starts and stops the servers.
pub const SCRIPT: &str = "deploy.sh";

/// Returns the name of a node's configuration file.
pub fn conf_name(node: &NodeSpec) -> &'static str {
    if node.sentinel.is_some() { "sentinel.conf" } else { "redis.conf" }
}

/// Returns the folders of all nodes. `seed` determines the node ids in nodes.conf.
pub fn homes(plan: &Plan, seed: u64) -> Vec<Home> {
    let world = World::new(Arc::new(plan.clone()), seed, Level::Headline);
    let home = |(i, n): (usize, &NodeSpec)| {
        let mut files = vec![(conf_name(n), n.conf_text(Site::Folder))];
        if let Some(file) = &world.hosts[HostId(i as u32)].disk.nodes_conf {
            files.push(("nodes.conf", file.image().text(&world.names)));
        }
        Home { node: n.name.clone(), files }
    };
    plan.nodes.iter().enumerate().map(home).collect()
}

/// Returns the redis-cli arguments that create the cluster. `None` if the plan forms it some other
/// way.
pub fn create_words(plan: &Plan) -> Option<Vec<String>> {
    let Formation::RedisCli { replicas } = plan.formation else { return None };
    let forming = plan.nodes.iter().filter(|n| n.start.is_by_itself() && n.sentinel.is_none());
    let mut words = vec!["--cluster".to_string(), "create".to_string()];
    words.extend(forming.map(|n| n.addr().to_string()));
    words.extend([
        "--cluster-replicas".to_string(),
        replicas.to_string(),
        "--cluster-yes".to_string(),
    ]);
    Some(words)
}

/// Returns a POSIX shell script that starts and stops the servers. It only stops Redis processes
/// whose pid files are in the nodes' folders.
pub fn script(title: &str, plan: &Plan) -> String {
    let (at_once, later): (Vec<_>, Vec<_>) =
        plan.nodes.iter().partition(|node| node.start.is_by_itself());
    let server = if plan.nodes.iter().any(|n| n.rules.version.release().valkey) {
        "$(command -v valkey-server > /dev/null && echo valkey || echo redis)"
    } else {
        "redis"
    };
    let title: String = title.chars().filter(|c| !c.is_control()).collect();
    SHELL
        .replace("@TITLE@", &title)
        .replace("@NODES@", &node_list(&at_once))
        .replace("@LATER@", &node_list(&later))
        .replace("@SERVER@", server)
        .replace("@CREATE@", &create_command(plan))
        .replace("@LOGINS@", &logins(plan))
}

fn node_list(nodes: &[&NodeSpec]) -> String {
    let entries =
        nodes.iter().map(|node| format!("{}:{}:{}", node.name, node.conf.port, conf_name(node)));
    Vec::from_iter(entries).join(" ")
}

fn create_command(plan: &Plan) -> String {
    if let Some(words) = create_words(plan) {
        let first = plan.nodes.iter().find(|n| n.start.is_by_itself());
        format!("    cli {} {}", first.map_or("", |n| n.name.as_str()), words.join(" "))
    } else {
        let reason = match plan.formation {
            Formation::NodesConf { .. } | Formation::Seats(_) => {
                "nodes.conf already describes the cluster"
            }
            Formation::None => "the cluster is formed by steps of the scenario",
            _ => "the master is in the configuration files",
        };
        format!("    echo 'nothing to do, since {reason}'")
    }
}

/// Returns shell code that sets redis-cli's user and password for each node that needs them.
fn logins(plan: &Plan) -> String {
    let mut out = String::new();
    for node in &plan.nodes {
        let Some(login) = Login::of(node).filter(|login| !login.is_anonymous()) else { continue };
        let user = shell_quote(&login.user.unwrap_or_default()).to_string();
        let password = shell_quote(&login.password);
        let name = &node.name;
        let _ = writeln!(out, "        {name}) user={user} && export REDISCLI_AUTH={password} ;;");
    }
    out
}

/// Returns the sentinels that cannot be restarted. When Redis rewrites sentinel.conf, it doesn't
/// quote passwords that contain spaces or quotes, so it can no longer parse the file.
///
/// redis: rewriteConfigSentinelOption @7.0.15
pub fn starts_once(plan: &Plan) -> Vec<&str> {
    let needs_quotes = |pass: &String| pass.contains([' ', '\t', '"', '\'']);
    let is_affected = |n: &&NodeSpec| {
        let masters = n.sentinel.iter().flat_map(|s| &s.masters);
        masters.filter_map(|m| m.auth_pass.as_ref()).any(needs_quotes)
    };
    plan.nodes.iter().filter(is_affected).map(|n| n.name.as_str()).collect()
}

const SHELL: &str = r#"#!/bin/sh
# @TITLE@
# Written by `slotscope export --deploy`.
#   ./deploy.sh start [NODE]   start all servers, or one
#   ./deploy.sh create         create the cluster
#   ./deploy.sh status         show the role of each node
#   ./deploy.sh stop [NODE]    stop all servers, or one
set -eu
cd "$(dirname "$0")"
# Each node as NAME:PORT:FILE. Nodes in the second list start only with `start NODE`.
nodes="@NODES@"
later="@LATER@"
# redis or valkey
server=@SERVER@

cli() { # cli NAME WORDS...: run redis-cli. The password is in the environment, so that `ps` doesn't show it.
    case $1 in
@LOGINS@        *) user='' && unset REDISCLI_AUTH ;;
    esac
    shift
    "$server-cli" ${user:+--user "$user"} "$@"
}

pid_of() { # pid_of NAME: print the pid of the node's server, if it runs
    pid=$(cat "$1/redis.pid" 2>/dev/null) || return 0
    case "$(ps -o comm= -p "$pid" 2>/dev/null || true)" in
        redis-* | valkey-*) echo "$pid" ;;
    esac
}

start_one() { # start_one NAME:PORT:FILE
    name=${1%%:*}
    file=${1##*:}
    if [ -n "$(pid_of "$name")" ]; then
        echo "$name is already running"
        return 0
    fi
    # Builds after Redis 8.10 need this directive for a cluster without TLS. Builds that lack it reject it.
    bus=cluster-bus-port-protected-mode
    set --
    ! grep -qs "$bus" "$(command -v "$server-server")" || set -- "--$bus" no
    case $file in
        sentinel.conf) (cd "$name" && "$server-server" sentinel.conf --sentinel --daemonize yes) ;;
        *) (cd "$name" && "$server-server" redis.conf --daemonize yes "$@") ;;
    esac
}

stop_one() {
    pid=$(pid_of "$1")
    [ -n "$pid" ] || return 0
    kill "$pid"
    for _ in $(seq 100); do
        [ -n "$(pid_of "$1")" ] || return 0
        sleep 0.1
    done
    echo "$1 (process $pid) does not stop" >&2
    return 1
}

wait_for() { # wait_for NAME:PORT:FILE: wait until the server replies
    name=${1%%:*}
    rest=${1#*:}
    port=${rest%%:*}
    for _ in $(seq 100); do
        case $(cli "$name" -h 127.0.0.1 -p "$port" PING 2>/dev/null || true) in
            PONG | NOAUTH* | NOPERM* | 'ERR unknown command'*) return 0 ;;
        esac
        sleep 0.1
    done
    echo "$name does not reply on port $port; see $name/redis.log" >&2
    return 1
}

start() {
    if [ -n "$1" ]; then
        for n in $nodes $later; do
            [ "${n%%:*}" != "$1" ] || { start_one "$n" && return; }
        done
        echo "there is no node $1" >&2
        return 2
    fi
    for n in $nodes; do start_one "$n"; done
    for n in $nodes; do wait_for "$n"; done
}

create() {
@CREATE@
}

status() {
    for n in $nodes $later; do
        rest=${n#*:}
        printf '%s ' "${n%%:*}"
        cli "${n%%:*}" -h 127.0.0.1 -p "${rest%%:*}" ROLE 2>&1 | head -n 1
    done
}

stop() {
    for n in $nodes $later; do
        [ -z "$1" ] || [ "${n%%:*}" = "$1" ] || continue
        stop_one "${n%%:*}"
    done
}

case ${1:-} in
    start | stop) "$1" "${2:-}" ;;
    create | status) "$1" ;;
    *)
        sed -n '2,7s/^# \{0,1\}//p' "$0"
        exit 2
        ;;
esac
"#;
