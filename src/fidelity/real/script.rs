//! Writes a shell script that reproduces a defect with real servers on loopback. Besides the server, the script needs only a
//! POSIX shell with the usual tools, and redis-cli.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;
use std::process::{Command, Stdio};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};
use std::{fs::File, os::unix::process::CommandExt, path::Path};

use rustix::process::{Pid, Signal, kill_process_group};

use super::files::directives;
use super::loopback::{is_talk, placed};
use super::servers::{Ports, sleep_until};
use crate::base::Dur;
use crate::check::{Invariant, Role, role_of};
use crate::files::{printable, shell_quote, write_soon};
use crate::lab::{hunt, parallel::par_map};
use crate::scenario::{Scenario, step_text};
use crate::trace::{Fact, Level};
use crate::world::World;
use crate::world::plan::{Action, ClockSpec, Formation, NodeSpec, Plan};

/// A script, and descriptions of the steps and clock errors that it cannot repeat.
#[derive(Debug)]
pub(crate) struct Script {
    pub text: String,
    pub left_out: Vec<String>,
}

/// Returns a script that forms the deployment at these ports, repeats the steps and then checks the invariant. `title` is a
/// sentence about the defect.
pub(crate) fn script(s: &Scenario, title: &str, invariant: &Invariant, ports: &[u16]) -> Script {
    let plan = placed(&s.plan, ports);
    let mut steps = Steps { plan: &plan, paused: BTreeSet::new(), left_out: Vec::new() };
    let (mut body, mut now) = (String::new(), Dur::ZERO);
    for (_, step, trigger) in plan.scheduled().filter(|(_, step, _)| !is_talk(&step.action)) {
        let shown = format!("{}: {}", step.at, one_line(&step_text(&plan, &step.action, trigger.as_ref())));
        match trigger.is_none().then(|| steps.command(&step.action)).flatten() {
            Some(command) => {
                body += &pause(step.at.saturating_sub(now));
                let _ = writeln!(body, "# {shown}\n{command}");
                now = now.max(step.at);
            }
            None => steps.left_out.push(shown),
        }
    }
    body += &pause(s.script.end.saturating_sub(now));
    let mut left_out = steps.left_out;
    let wrong = plan.nodes.iter().filter(|n| n.clock != ClockSpec::default());
    left_out.extend(wrong.map(|n| format!("the wrong clock of {}", one_line(&n.name))));
    let comment =
        |what: &String| format!("#\n# Left out, because signals and redis-cli cannot do it: {what}\n");
    let all = ports.iter().map(u16::to_string).collect::<Vec<_>>().join(" ");
    let text = fill(
        SHELL,
        &[
            ("@TITLE@", &one_line(title)),
            ("@LEFT OUT@", &left_out.iter().map(comment).collect::<String>()),
            ("@PORTS@", &all),
            ("@CONF@", &configurations(&plan)),
            ("@RULE@", invariant.doc),
            ("@QUESTION@", &question(s, invariant, ports)),
            ("@FORM@", &form(s, &plan)),
            ("@STEPS@", &body),
        ],
    );
    Script { text, left_out }
}

/// Replaces the placeholders of a template. Placeholders inside the values are not replaced.
fn fill(mut template: &str, values: &[(&str, &str)]) -> String {
    let mut out = String::new();
    for (mark, value) in values {
        let (before, after) = template.split_once(mark).expect("the marks are in the order of the template");
        out += &format!("{before}{value}");
        template = after;
    }
    out + template
}

/// Runs a shell script that tries to reproduce a defect on real servers with the executable `server`. Returns the number of
/// trials in which the defect occurred.
///
/// # Errors
/// If the script fails in every trial, or if `stop` is set.
pub(crate) fn repeat(
    s: &Scenario,
    invariant: &Invariant,
    server: &Path,
    trials: u64,
    stop: &AtomicBool,
) -> Result<usize, String> {
    let trial = |_| -> Result<bool, String> {
        let ports = Ports::free(s.plan.nodes.len())?;
        let dir = tempfile::tempdir().map_err(|e| e.to_string())?;
        let (file, said) = (dir.path().join("reproduce.sh"), dir.path().join("said.txt"));
        write_soon(&file, script(s, "", invariant, &ports.0).text.as_bytes())?;
        let out = File::create(&said).map_err(|e| e.to_string())?;
        let mut command = Command::new("sh");
        command.arg(&file).arg(server).arg(dir.path()).stdin(Stdio::null());
        command.stderr(out.try_clone().map_err(|e| e.to_string())?).stdout(out);
        let mut shell = command.process_group(0).spawn().map_err(|e| format!("sh: {e}"))?;
        loop {
            if let Some(status) = shell.try_wait().map_err(|e| e.to_string())? {
                let said = || std::fs::read_to_string(&said).unwrap_or_default();
                return match status.code() {
                    Some(0) => Ok(true),
                    Some(1) => Ok(false),
                    _ => Err(format!("the script failed: {}", said().trim_end())),
                };
            }
            if let Err(e) = sleep_until(Instant::now() + Duration::from_millis(50), stop) {
                // The script stops its servers before it ends.
                let _ = kill_process_group(Pid::from_child(&shell), Signal::TERM);
                let _ = shell.wait();
                return Err(e);
            }
        }
    };
    let results = par_map(trials as usize, trial);
    match results.iter().find_map(|result| result.as_ref().err()) {
        Some(e) if stop.load(Ordering::Relaxed) || results.iter().all(Result::is_err) => Err(e.clone()),
        _ => Ok(results.iter().filter(|result| **result == Ok(true)).count()),
    }
}

/// Escapes control characters and replaces line breaks with spaces, so that the text fits in a one-line comment.
fn one_line(text: &str) -> String {
    printable(text).replace(['\n', '\r'], " ")
}

fn pause(time: Dur) -> String {
    if time == Dur::ZERO { String::new() } else { format!("sleep {}\n", time.0 as f64 / 1e6) }
}

struct Steps<'a> {
    plan: &'a Plan,
    paused: BTreeSet<u16>,
    left_out: Vec<String>,
}

impl Steps<'_> {
    fn port(&self, node: &str) -> Option<u16> {
        Some(self.plan.nodes.iter().find(|n| n.name == node)?.conf.port)
    }

    /// Returns the shell command for an action. `None` if there is none.
    fn command(&mut self, action: &Action) -> Option<String> {
        let empty = |port: u16, wipe: &bool| if *wipe { format!("empty {port}; ") } else { String::new() };
        Some(match action {
            Action::Kill { node } | Action::Crash { node } => format!("stop {}", self.port(node)?),
            Action::Start { node, wipe } => {
                let port = self.port(node)?;
                format!("{}start {port}", empty(port, wipe))
            }
            Action::Restart { node, wipe } => {
                let port = self.port(node)?;
                format!("stop {port}; {}start {port}", empty(port, wipe))
            }
            Action::Terminate { node } => format!("signal TERM {}", self.port(node)?),
            Action::Pause { node } => {
                let port = self.port(node)?;
                self.paused.insert(port);
                format!("signal STOP {port}")
            }
            Action::Resume { node } => {
                let port = self.port(node)?;
                self.paused.remove(&port);
                format!("signal CONT {port}")
            }
            Action::Busy { node, time } => {
                let port = self.port(node)?;
                format!("signal STOP {port}; (sleep {}; signal CONT {port}) &", time.0 as f64 / 1e6)
            }
            Action::Command { node, words } => {
                let port = self.port(node)?;
                // A paused server does not reply until SIGCONT, so its commands run in the background. The sleep keeps them
                // in order.
                let later = if self.paused.contains(&port) { " &\nsleep 0.1" } else { "" };
                format!("ask {port} {}{later}", self.words(words))
            }
            Action::RedisCli { words, answers } if answers.is_empty() => {
                format!("\"$cli\" {}", self.words(words))
            }
            _ => return None,
        })
    }

    /// Quotes the words for the shell. Placeholders such as `{n3.id}` become the shell variable with the node's cluster id.
    fn words(&self, words: &[String]) -> String {
        let words = words.iter().map(|word| {
            let id = self.plan.nodes.iter().find_map(|n| {
                let (before, after) = word.split_once(&format!("{{{}.id}}", n.name))?;
                let quoted =
                    |part: &str| if part.is_empty() { String::new() } else { shell_quote(part).into_owned() };
                Some(format!("{}\"$id_{}\"{}", quoted(before), n.conf.port, quoted(after)))
            });
            id.unwrap_or_else(|| shell_quote(word).into_owned())
        });
        words.collect::<Vec<_>>().join(" ")
    }
}

/// Returns the `case` branches of the shell function that prints a server's configuration. Equal ones share a branch.
fn configurations(plan: &Plan) -> String {
    let mut known: BTreeMap<String, Vec<String>> = BTreeMap::new();
    for n in &plan.nodes {
        known.entry(directives(n)).or_default().push(n.conf.port.to_string());
    }
    let branch = |(text, ports): (String, Vec<String>)| {
        format!("    {}) cat <<'END' ;;\n{text}END\n", ports.join(" | "))
    };
    known.into_iter().map(branch).collect()
}

/// Returns the commands that start the servers and form the deployment.
fn form(s: &Scenario, plan: &Plan) -> String {
    let nodes = || plan.nodes.iter().filter(|n| n.start.is_by_itself());
    let clustered = || nodes().filter(|n| n.conf.cluster_enabled);
    let ports: Vec<String> = nodes().map(|n| n.conf.port.to_string()).collect();
    let each = format!("for p in {}; do", ports.join(" "));
    let mut lines = vec![format!("{each} start $p; done"), format!("{each} await $p PONG ping; done")];
    if let Some(password) = plan.password() {
        lines.insert(0, format!("export REDISCLI_AUTH={}", shell_quote(&password)));
    }
    let mut calm = Dur::ZERO;
    if let Some(first) = clustered().next() {
        let mut w = World::new(s.plan.clone(), s.seed, Level::Headline);
        w.run_until_formed();
        let (mut epoch, mut replicas) = (0, Vec::new());
        for n in clustered() {
            let port = n.conf.port;
            if let Role::ReplicaOf(master) = role_of(&w, &n.name) {
                let master = plan.nodes.iter().find(|other| other.name == master).map_or(0, |n| n.conf.port);
                replicas.push(format!("await {port} OK cluster replicate \"$id_{master}\""));
                replicas.push(format!("await {port} master_link_status:up info replication"));
                continue;
            }
            epoch += 1;
            lines.push(format!("ask {port} cluster set-config-epoch {epoch}"));
            let claim = w.host(&n.name).and_then(|h| w.bus(h)).map(|bus| w.names.slots(bus.me().slots));
            for range in claim.map(|slots| slots.ranges()).unwrap_or_default() {
                lines.push(format!("ask {port} cluster addslots $(seq {} {})", range.start(), range.end()));
            }
        }
        lines.push(format!("{each} ask $p cluster meet 127.0.0.1 {}; done", first.conf.port));
        lines.push(format!("{each} await $p cluster_known_nodes:{} cluster info; done", clustered().count()));
        lines.push(format!("{each} eval \"id_$p=$(ask $p cluster myid)\"; done"));
        lines.append(&mut replicas);
        lines.push(format!("{each} await $p cluster_state:ok cluster info; done"));
        // Each node hears from all others within half a node timeout.
        calm = Dur::ms(first.conf.cluster_node_timeout / 2) + Dur::secs(3);
    } else if plan.formation != Formation::None {
        // Sentinels find each other and the replicas within 10 s.
        calm = Dur::secs(15);
    }
    lines.push(pause(calm));
    let lines: Vec<&str> = lines.iter().flat_map(|line| line.lines()).collect();
    lines.iter().fold(String::new(), |out, line| out + &format!("    {line}\n"))
}

/// Returns shell code that prints what violates the invariant, or nothing. If only the simulator can check the invariant,
/// the code instead reports a violation if all roles and elections are the same as in the simulated run.
fn question(s: &Scenario, invariant: &Invariant, ports: &[u16]) -> String {
    let known = QUESTIONS.iter().find(|(names, _)| names.contains(&invariant.name));
    if let Some((_, question)) = known {
        return question.trim_matches('\n').into();
    }
    let w = hunt::run(s).world;
    let port = |name: &str| {
        let i = s.plan.nodes.iter().position(|n| n.name == name);
        i.map_or_else(|| "nobody".into(), |i| ports[i].to_string())
    };
    let line = |n: &NodeSpec| {
        let role = match role_of(&w, &n.name) {
            Role::ReplicaOf(master) => format!("replica of {}", port(&master)),
            Role::Down if n.sentinel.is_some() => "sentinel".into(),
            Role::Down => "down".into(),
            Role::Master | Role::Replica => "master".into(),
        };
        let host = w.host(&n.name);
        let won = w
            .trace
            .events
            .iter()
            .filter(|e| Some(e.host) == host && matches!(e.fact, Fact::ElectionWon { .. }));
        format!("{}: {role}, won {} elections\n", port(&n.name), won.count())
    };
    let expected: String = s.plan.nodes.iter().map(line).collect();
    format!(
        "    # Only the simulator sees the violation itself. So compare how the simulated run ended:\n    cat > \"$dir/simulated\" <<'END'\n{expected}END\n    \
         roles > \"$dir/real\"\n    cat \"$dir/real\" >&2\n    cmp -s \"$dir/simulated\" \"$dir/real\" && echo 'All servers ended as in the simulation'"
    )
}

/// Shell code for the invariants that can be checked with logs and redis-cli.
const QUESTIONS: &[(&[&str], &str)] = &[
    (
        &["one-vote-per-epoch"],
        r#"
    for p in $ports; do
        sed -n "s/.*auth granted to .* for epoch /$p voted twice in epoch /p" "$dir/$p/log" | sort | uniq -d
    done"#,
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
    # A vote is needless if the voter considers no node failed.
    for p in $ports; do
        awk -v port="$p" '
            { for (i = 1; i <= NF; i++) { word = $i; sub(/:$/, "", word); if (length(word) == 40) node = word } }
            / as failing|FAIL message received/ { failed[node] = 1 }
            /Clear FAIL state/ { delete failed[node] }
            /auth granted/ { n = 0; for (node in failed) n++; if (n == 0) print port " voted without a failure: " $0 }' "$dir/$p/log"
    done"#,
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

const SHELL: &str = r#"#!/bin/sh
# @TITLE@
#
# Usage: sh reproduce.sh PATH-OF-SERVER [FOLDER]
# Starts real servers on 127.0.0.1, at the ports below and, for the cluster bus, at these plus 10000. Needs redis-cli or
# valkey-cli. The logs stay in a new folder within FOLDER. Ends with 0 if the defect occurs, 1 if not, 2 after an error.
@LEFT OUT@ports="@PORTS@"
server=${1:?the path of redis-server or valkey-server is missing}
cli=$(command -v redis-cli || command -v valkey-cli) || { echo "redis-cli is not installed" >&2; exit 2; }
dir=$(mktemp -d "${2:-${TMPDIR:-/tmp}}/reproduce.XXXXXX") && dir=$(cd "$dir" && pwd) || exit 2

conf() { # conf PORT: print the configuration of a server
    case $1 in
@CONF@    esac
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
own() { # print how each cluster node describes itself
    for p in $ports; do ask "$p" cluster nodes 2>/dev/null | grep myself; done
}
wins() { # print the epoch of each election that was won
    for p in $ports; do
        awk '/Starting a failover election/ { sub(/.*epoch /, ""); epoch = $0 + 0 }
             /election won/ { print epoch }' "$dir/$p/log"
    done
}
roles() { # print the role of each server, and how many elections it won
    for p in $ports; do
        # shellcheck disable=SC2046
        set -- $(ask "$p" role 2>/dev/null)
        role=${1:-down}
        [ "$role" != slave ] || role="replica of $3"
        echo "$p: $role, won $(grep -c 'election won' "$dir/$p/log") elections"
    done
}
violations() { # @RULE@
@QUESTION@
}

trap 'for p in $ports; do signal KILL "$p"; done' EXIT
trap 'exit 2' HUP INT TERM

form() { # start the servers and connect them
@FORM@}
form > "$dir/form.txt"

@STEPS@
found=$(violations)
echo "Logs: $dir"
if [ -n "$found" ]; then
    echo "The defect occurred:"
    echo "$found"
    exit 0
fi
echo "The defect did not occur."
exit 1
"#;

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scenario::parse;

    #[test]
    fn the_texts_of_users_stay_text() {
        let text = r#"
            title = "t"
            end = "2s"
            [cluster]
            masters = 3
            form = "nodes.conf"
            config = { requirepass = "a'b$(id)" }
            [[step]]
            at = "500ms"
            do.pause = "n1"
            [[step]]
            at = "1s"
            do.command = { node = "n1", run = "SET \"$(id) @STEPS@\" x{n2.id}" }
            [[step]]
            at = "1s"
            do.slow = { from = "n1", extra = "10ms" }
        "#;
        let s = parse("t", text, Path::new("")).unwrap_or_else(|e| panic!("{e}"));
        let invariant = hunt::wanted("epoch-grows").expect("a check");
        let made = script(&s, "it's `id`\n$(id) @PORTS@", invariant, &(21_001..21_007).collect::<Vec<u16>>());
        let line = |begin: &str| {
            let line = made.text.lines().find(|line| line.trim().starts_with(begin)).expect(begin);
            shlex::split(line).expect("whole words")
        };
        assert_eq!(line("ask 21001 SET"), ["ask", "21001", "SET", "$(id) @STEPS@", "x$id_21002", "&"]);
        assert_eq!(line("export"), ["export", "REDISCLI_AUTH=a'b$(id)"]);
        assert!(made.text.contains("# it's `id` $(id) @PORTS@\n") && made.text.contains("sleep 0.5\n"));
        assert!(
            made.left_out.len() == 1 && made.text.contains("cannot do it: 1s: slow = "),
            "{:?}",
            made.left_out
        );
        let shell = Command::new("sh").args(["-n", "-c", &made.text]).status();
        assert!(shell.expect("sh runs").success(), "{}", made.text);
    }
}
