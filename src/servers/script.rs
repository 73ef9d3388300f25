//! Generates a shell script that reproduces a defect with real servers on loopback. Besides the
//! server, the script needs only redis-cli and a POSIX shell with the usual tools.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;
use std::process::{Command, Stdio};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};
use std::{fs::File, path::Path};

use super::loopback::{is_talk, placed};
use super::processes::{Ports, sleep_until};
use super::scratch::Scratch;
use crate::base::{Dur, Error};
use crate::check::{Expect, Invariant, Outcome, Role, ledger, role_of};
use crate::files::{printable, replace_without_sync, shell_quote};
use crate::hunt::{self, report::ClientImpact, report::in_words};
use crate::platform::process::{Signal, signal_group, use_new_group};
use crate::scenario::{Scenario, step_text};
use crate::slot::key_slot;
use crate::trace::{Fact, Level};
use crate::world::World;
use crate::world::plan::{Action, ClockSpec, Formation, NodeSpec, Plan, Step};

/// Number of trials to run concurrently. They spend most of their time waiting.
const AT_ONCE: u64 = 5;

/// A reproduction script, with descriptions of the steps and clock errors that it cannot reproduce.
#[derive(Debug)]
pub(crate) struct ShellScript {
    pub text: String,
    pub left_out: Vec<String>,
    /// One or two sentences that describe how the script detects the defect.
    pub criterion: String,
}

/// Returns a script that forms the deployment on these ports, replays the steps and then checks for
/// the defect. `broken` lists the invariants that the defect violates.
pub(crate) fn script(scenario: &Scenario, broken: &[&Invariant], ports: &[u16]) -> ShellScript {
    let plan = placed(&scenario.plan, ports);
    let (run, downtime) = hunt::run_for_search(scenario);
    let outcome = run.outcome;
    let mut formed = World::new(scenario.plan.clone(), scenario.seed, Level::Headline);
    formed.run_until_formed();
    let mut steps = ScriptSteps { plan: &plan, paused: BTreeSet::new(), left_out: Vec::new() };
    let mut body = String::new();
    let mut now = Dur::ZERO;
    for (_, step, trigger) in plan.scheduled().filter(|(_, step, _)| !is_talk(&step.action)) {
        if trigger.is_some() {
            steps.left_out.push(one_line(&step_text(&plan, &step.action, trigger.as_ref())));
            continue;
        }
        let shown = format!("{}: {}", step.at, one_line(&in_words(&plan, &step.action)));
        let wait = sleep_command(step.at.saturating_sub(now));
        let (wait, command) =
            if let Some(to_leader) = steps.command_for_leader(step, now, &outcome.world) {
                to_leader
            } else if let Some(command) = steps.command(&step.action) {
                (wait, command)
            } else {
                steps.left_out.push(shown);
                continue;
            };
        let _ = writeln!(body, "{wait}# {shown}\n{command}");
        now = now.max(step.at);
    }
    body += &sleep_command(scenario.script.over().saturating_sub(now));
    let mut left_out = std::mem::take(&mut steps.left_out);
    let wrong = plan.nodes.iter().filter(|n| n.clock != ClockSpec::default());
    left_out.extend(wrong.map(|n| format!("the wrong clock of {}", one_line(&n.name))));
    let comment = |what: &String| {
        format!("#\n# Left out, because signals and redis-cli cannot do it: {what}\n")
    };
    let all = ports.iter().map(u16::to_string).collect::<Vec<_>>().join(" ");
    let names: Vec<String> =
        plan.nodes.iter().map(|n| format!("{}={}", one_line(&n.name), n.conf.port)).collect();
    let ClientImpact { lost, mut gap } = ClientImpact::minimum(scenario, &outcome);
    // Counters cannot show the loss of a single slot, so the script prefers keys that steps write.
    let by_keys = if lost > 0 { lost_keys_code(scenario, &steps) } else { None };
    let has_writers = by_keys.is_none() && !scenario.plan.clients.is_empty();
    let (mut criterion, question) =
        by_keys.unwrap_or_else(|| detection_code(scenario, broken, &outcome.world, ports));
    if broken.iter().any(|invariant| invariant.name == "no-lost-time") {
        // What an ideal deployment may take, but at least half of what was lost.
        gap = ClientImpact::of(&outcome)
            .gap
            .saturating_sub(downtime.needless)
            .max(Dur(downtime.needless.0 / 2));
    }
    let mut cost = if has_writers { count_lost_writes() } else { String::new() };
    if has_writers && gap > Dur::ZERO {
        let _ = writeln!(cost, r#"[ "$1" -ge {lost} ] && [ "$3" -ge {} ] || found="#, gap.0 / 1000);
        let loss = if lost > 0 {
            format!("lose at least {lost} acknowledged writes, and ")
        } else {
            String::new()
        };
        let _ = write!(
            criterion,
            " The clients must also {loss}be unable to write for at least {} ms.",
            gap.0 / 1000
        );
    }
    let writers =
        if has_writers { writers(scenario, &plan, &formed, &outcome) } else { String::new() };
    let text = fill(
        SHELL,
        &[
            ("@TITLE@", &one_line(&scenario.title)),
            ("@LEFT OUT@", &left_out.iter().map(comment).collect::<String>()),
            ("@PORTS@", &all),
            ("@NAMES@", &names.join(" ")),
            ("@CONF@", &configurations(&plan)),
            ("@CRITERION@", &criterion),
            ("@QUESTION@", &question),
            ("@FORM@", &formation_commands(&formed, &plan)),
            ("@WRITERS@", &writers),
            ("@STEPS@", &body),
            ("@ENDED@", if cost.is_empty() { "" } else { "ended=$(date +%s)\n" }),
            ("@LOGS_LABEL@", LOGS_LABEL),
            ("@COST@", &cost),
        ],
    );
    ShellScript { text, left_out, criterion }
}

/// Returns shell commands that stand in for the scenario's clients. Each data node gets a writer
/// that uses a key in its shard. The combined write rate to the masters matches that of the
/// simulated clients.
fn writers(scenario: &Scenario, plan: &Plan, formed: &World, outcome: &Outcome) -> String {
    let key = |n: &NodeSpec| {
        let master = if let Role::ReplicaOf(name) = role_of(formed, &n.name) {
            name
        } else {
            n.name.clone()
        };
        let slots = formed
            .host(&master)
            .and_then(|h| formed.bus(h))
            .map(|bus| formed.names.slots(bus.me().slots));
        let mut keys = (0..1_000_000).map(|k| format!("k{k}"));
        keys.find(|key| slots.as_ref().is_none_or(|slots| slots.contains(key_slot(key.as_bytes()))))
    };
    let data = plan.nodes.iter().filter(|n| n.sentinel.is_none());
    let keys: Vec<(u16, String)> = data.filter_map(|n| Some((n.conf.port, key(n)?))).collect();
    let shards = keys.iter().map(|(_, key)| key).collect::<BTreeSet<_>>().len() as u64;
    let sent = ledger(&outcome.world, &outcome.book, None).sent.max(1);
    let interval = format!("{:.4}", (scenario.script.over().0 * shards / sent) as f64 / 1e6);
    let starts: String =
        keys.iter().map(|(port, key)| format!("writer {port} {key} &\n")).collect();
    fill(WRITERS, &[("@INTERVAL@", &interval), ("@STARTS@", &starts)])
}

/// Fills in a template's placeholders. Placeholders that occur inside the values are left as they
/// are.
fn fill(mut template: &str, values: &[(&str, &str)]) -> String {
    let mut out = String::new();
    for (mark, value) in values {
        let (before, after) =
            template.split_once(mark).expect("the marks are in the order of the template");
        out += &format!("{before}{value}");
        template = after;
    }
    out + template
}

/// Runs a defect's reproduction script against the executable `server`. Returns the script's output
/// for each trial that reproduced the defect.
///
/// # Errors
/// If the script fails in every trial, or if `stop` is set.
pub(crate) fn run_on_server(
    scenario: &Scenario,
    broken: &[&Invariant],
    server: &Path,
    trials: u64,
    stop: &AtomicBool,
) -> Result<Vec<String>, Error> {
    let trial = || -> Result<Option<String>, Error> {
        let ports = Ports::free(scenario.plan.nodes.len())?;
        let dir = Scratch::new(false)?;
        let file = dir.path().join("reproduce.sh");
        let said = dir.path().join("said.txt");
        replace_without_sync(&file, script(scenario, broken, &ports.0).text.as_bytes())?;
        let out = File::create(&said).map_err(|e| e.to_string())?;
        let mut command = Command::new("sh");
        command.arg(&file).arg(server).arg(dir.path()).stdin(Stdio::null());
        command.stderr(out.try_clone().map_err(|e| e.to_string())?).stdout(out);
        use_new_group(&mut command);
        let mut shell = command.spawn().map_err(|e| format!("sh: {e}"))?;
        dir.record(&shell);
        loop {
            if let Some(status) = shell.try_wait().map_err(|e| e.to_string())? {
                let said = || std::fs::read_to_string(&said).unwrap_or_default();
                return match status.code() {
                    Some(0) => Ok(Some(said())),
                    Some(1) => Ok(None),
                    _ => Err(Error::new(format!("the script failed: {}", said().trim_end()))),
                };
            }
            if let Err(e) = sleep_until(Instant::now() + Duration::from_millis(50), stop) {
                // On SIGTERM, the script stops its servers before it exits.
                let _ = signal_group(shell.id(), Signal::TERM);
                let _ = shell.wait();
                return Err(e.into());
            }
        }
    };
    let mut results = Vec::new();
    while (results.len() as u64) < trials && !stop.load(Ordering::Relaxed) {
        std::thread::scope(|scope| {
            let count = AT_ONCE.min(trials - results.len() as u64);
            let running: Vec<_> = (0..count).map(|_| scope.spawn(trial)).collect();
            results.extend(running.into_iter().map(|thread| thread.join().expect("a trial")));
        });
    }
    if stop.load(Ordering::Relaxed) {
        return Err("stopped".into());
    }
    match results.iter().find_map(|result| result.as_ref().err()) {
        Some(e) if results.iter().all(Result::is_err) => Err(e.clone()),
        _ => Ok(results.into_iter().flatten().flatten().collect()),
    }
}

/// Escapes control characters and replaces line breaks with spaces, so that the text fits in a
/// one-line comment.
fn one_line(text: &str) -> String {
    printable(text).replace(['\n', '\r'], " ")
}

fn sleep_command(time: Dur) -> String {
    if time == Dur::ZERO { String::new() } else { format!("sleep {}\n", time.0 as f64 / 1e6) }
}

struct ScriptSteps<'a> {
    plan: &'a Plan,
    paused: BTreeSet<u16>,
    left_out: Vec<String>,
}

impl ScriptSteps<'_> {
    fn port(&self, node: &str) -> Option<u16> {
        Some(self.plan.nodes.iter().find(|n| n.name == node)?.conf.port)
    }

    /// Handles a command sent to the sentinel that is leading the first failover in the simulated
    /// run `w`. Real sentinels may elect a different leader at a different time, so the script
    /// waits for the same log line and targets whichever sentinel logged it. Returns the shell code
    /// for the wait and for the command, or `None` for any other step. `previous` is the time of
    /// the previous step.
    fn command_for_leader(
        &self,
        step: &Step,
        previous: Dur,
        w: &World,
    ) -> Option<(String, String)> {
        let Action::Command { node, words } = &step.action else { return None };
        let formed = w.formed_at?;
        let first = |name: &'static str| {
            let e = w
                .trace
                .events
                .iter()
                .find(|e| matches!(&e.fact, Fact::Sentinel(e) if e.event.name() == name))?;
            (e.at <= formed + step.at).then_some((name, e))
        };
        let (name, e) =
            ["+failover-end", "+promoted-slave", "+elected-leader"].into_iter().find_map(first)?;
        let is_leading =
            name != "+failover-end" && w.host(node) == Some(e.host) && e.at > formed + previous;
        let wait = format!(
            "# Wait for the leader of the failover, which may be any sentinel.\nlogged '[+]{}' \
             '*'\n",
            &name[1..]
        );
        let wait = wait + &sleep_command(Dur::ms((formed + step.at).since(e.at).0 / 1000));
        is_leading.then(|| (wait, format!("ask \"$who\" {}", self.words(words))))
    }

    /// Returns the shell command for an action, or `None` if it has no equivalent.
    fn command(&mut self, action: &Action) -> Option<String> {
        let empty =
            |port: u16, wipe: &bool| if *wipe { format!("empty {port}; ") } else { String::new() };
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
                // A paused server does not reply until SIGCONT, so its commands run in the
                // background. The sleep keeps them in order.
                let later = if self.paused.contains(&port) { " &\nsleep 0.1" } else { "" };
                format!("ask {port} {}{later}", self.words(words))
            }
            Action::RedisCli { words, answers } if answers.is_empty() => {
                format!("\"$cli\" {}", self.words(words))
            }
            _ => return None,
        })
    }

    /// Quotes the words for the shell. Placeholders such as `{n3.id}` become the node's cluster id.
    fn words(&self, words: &[String]) -> String {
        let words = words.iter().map(|word| {
            let id = self.plan.nodes.iter().find_map(|n| {
                let (before, after) = word.split_once(&format!("{{{}.id}}", n.name))?;
                let quoted = |part: &str| {
                    if part.is_empty() { String::new() } else { shell_quote(part).into_owned() }
                };
                Some(format!("{}\"$(node_id {})\"{}", quoted(before), n.conf.port, quoted(after)))
            });
            id.unwrap_or_else(|| shell_quote(word).into_owned())
        });
        words.collect::<Vec<_>>().join(" ")
    }
}

/// Returns the `case` branches of the shell function that prints a server's configuration.
/// Identical configurations share a branch.
fn configurations(plan: &Plan) -> String {
    let mut known: BTreeMap<String, Vec<String>> = BTreeMap::new();
    for n in &plan.nodes {
        known.entry(n.directives()).or_default().push(n.conf.port.to_string());
    }
    let branch = |(text, ports): (String, Vec<String>)| {
        format!("    {}) cat <<'END' ;;\n{text}END\n", ports.join(" | "))
    };
    known.into_iter().map(branch).collect()
}

/// Returns the commands that start the servers and recreate the deployment of `w`.
fn formation_commands(w: &World, plan: &Plan) -> String {
    let nodes = || plan.nodes.iter().filter(|n| n.start.is_by_itself());
    let clustered = || nodes().filter(|n| n.conf.cluster_enabled);
    let ports: Vec<String> = nodes().map(|n| n.conf.port.to_string()).collect();
    let each = "for p in $started; do";
    let mut lines = vec![
        format!("started=\"{}\"", ports.join(" ")),
        format!("{each} start \"$p\"; done"),
        format!("{each} logged 'Ready to accept|Sentinel ID' \"$p\"; done"),
    ];
    if let Some(password) = plan.password() {
        lines.insert(0, format!("export REDISCLI_AUTH={}", shell_quote(&password)));
    }
    let mut calm = Dur::ZERO;
    if let Some(first) = clustered().next() {
        let mut epoch = 0;
        let mut replicas = Vec::new();
        let mut synced = Vec::new();
        for n in clustered() {
            let port = n.conf.port;
            if let Role::ReplicaOf(master) = role_of(w, &n.name) {
                let master =
                    plan.nodes.iter().find(|other| other.name == master).map_or(0, |n| n.conf.port);
                replicas.push(format!("await {port} OK cluster replicate \"$(node_id {master})\""));
                synced.push(format!("await {port} master_link_status:up info replication"));
                continue;
            }
            epoch += 1;
            lines.push(format!("ask {port} cluster set-config-epoch {epoch}"));
            let claim =
                w.host(&n.name).and_then(|h| w.bus(h)).map(|bus| w.names.slots(bus.me().slots));
            for range in claim.map(|slots| slots.ranges()).unwrap_or_default() {
                lines.push(format!(
                    "ask {port} cluster addslots $(seq {} {})",
                    range.start(),
                    range.end()
                ));
            }
        }
        lines.push(format!("{each} ask \"$p\" cluster meet 127.0.0.1 {}; done", first.conf.port));
        lines.push(format!(
            "{each} await \"$p\" cluster_known_nodes:{} cluster info; done",
            clustered().count()
        ));
        lines.push(format!("{each} ask \"$p\" cluster myid > \"$dir/$p/id\"; done"));
        lines.extend(replicas.into_iter().chain(synced));
        lines.push(format!("{each} await \"$p\" cluster_state:ok cluster info; done"));
        // Each node hears from all others within half a node timeout.
        calm = Dur::ms(first.conf.cluster_node_timeout / 2) + Dur::secs(3);
    } else if plan.formation != Formation::None {
        // Sentinels find each other and the replicas within 10 s.
        calm = Dur::secs(15);
    }
    lines.push(sleep_command(calm));
    let mut out = String::new();
    for line in lines.iter().flat_map(|line| line.lines()) {
        let _ = writeln!(out, "    {line}");
    }
    out
}

/// Returns a sentence that explains how to recognise the defect, and shell code that prints a
/// message only if the defect occurred. If the violation is not visible through logs or redis-cli,
/// the code compares roles and elections with the simulated run `w` instead.
fn detection_code(
    scenario: &Scenario,
    broken: &[&Invariant],
    w: &World,
    ports: &[u16],
) -> (String, String) {
    for invariant in broken {
        if let Some((_, code)) = QUESTIONS.iter().find(|(names, _)| names.contains(&invariant.name))
        {
            let criterion =
                format!("The script looks for a violation of this rule: {}", invariant.doc);
            return (criterion, code.trim_matches('\n').into());
        }
    }
    let port = |name: &str| {
        let i = scenario.plan.nodes.iter().position(|n| n.name == name);
        i.map_or_else(|| "nobody".into(), |i| ports[i].to_string())
    };
    let line = |n: &NodeSpec| {
        let role = match role_of(w, &n.name) {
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
    let expected: String = scenario.plan.nodes.iter().map(line).collect();
    let criterion = "The script checks that all servers end with the roles and election wins of \
                     the simulated run.";
    (criterion.into(), fill(ROLES, &[("@SIMULATED@", &expected)]))
}

/// Like [`detection_code`], for a scenario that expects keys from its own commands to be missing at
/// the end. Returns `None` if there are no such keys.
fn lost_keys_code(scenario: &Scenario, steps: &ScriptSteps<'_>) -> Option<(String, String)> {
    let is_in_command = |key: &String| {
        let mut actions = scenario.plan.steps.iter().map(|step| &step.action);
        actions.any(|action| matches!(action, Action::Command { words, .. } if words.contains(key)))
    };
    let mut lines = Vec::new();
    for expectation in &scenario.script.expectations {
        if let Expect::Key { node, key, value: None } = &expectation.expect
            && expectation.at == scenario.script.over()
            && is_in_command(key)
        {
            let port = steps.port(node)?;
            let key = shell_quote(key);
            lines.push(format!(
                r#"    [ "$(ask {port} -c exists {key})" != 0 ] || printf 'the key %s is lost\n' {key}"#
            ));
        }
    }
    let criterion = "The script checks that the keys which the scenario expects to lose are gone.";
    (!lines.is_empty()).then(|| (criterion.into(), lines.join("\n")))
}

const ROLES: &str = r#"    cat > "$dir/simulated" <<'END'
@SIMULATED@END
    for p in $ports; do
        # shellcheck disable=SC2046
        set -- $(ask "$p" role 2>/dev/null)
        role=${1:-down}
        [ "$role" != slave ] || role="replica of $3"
        echo "$p: $role, won $(grep -c 'election won' "$dir/$p/log") elections"
    done > "$dir/real"
    diff "$dir/simulated" "$dir/real" >&2 && cat "$dir/real""#;

const WRITERS: &str = r#"# Each server has a client that keeps incrementing a counter of its shard. Replicas refuse these writes.
incr="local t = redis.call('time') return string.format('%s.%06d %s %d', t[1], t[2], KEYS[1], redis.call('incr', KEYS[1]))"
writer() { # writer PORT KEY: record the time, key and value of each acknowledged write
    while kill -0 $$; do
        "$cli" -p "$1" -r -1 -i @INTERVAL@ eval "$incr" 1 "$2"
        sleep 0.1
    done >> "$dir/$1.writes" 2>/dev/null
}
@STARTS@
"#;

/// The labels by which a report finds the lost writes and the verdict in a script's output.
pub(super) const LOST_LABEL: &str = "Lost writes: ";
pub(super) const LOGS_LABEL: &str = "Logs: ";

fn count_lost_writes() -> String {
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
const QUESTIONS: &[(&[&str], &str)] = &[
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

const SHELL: &str = r#"#!/bin/sh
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

#[cfg(all(test, unix))]
mod tests {
    use super::*;
    use crate::scenario::parse;

    /// Runs shell code in a folder that contains a single file, and returns its output. The `logs`
    /// function prints that file.
    fn output(code: &str, file: &str) -> String {
        let dir = tempfile::tempdir().expect("a folder");
        std::fs::write(dir.path().join("1.writes"), file).expect("written");
        let code = format!("dir=. ended=20; logs() {{ cat 1.writes; }}\n{code}");
        let out = Command::new("sh")
            .args(["-c", &code])
            .current_dir(dir.path())
            .output()
            .expect("sh runs");
        String::from_utf8_lossy(&out.stdout).into_owned()
    }

    #[test]
    fn counts_writes_that_a_counter_repeats_or_never_reaches_again() {
        let writes =
            "10.0 a 1\n11.0 a 2\n12.0 a 3\n13.0 a 4\nMOVED 1 x\n\n19.5 a 2\n19.0 b 9\n19.9 b 10\n";
        let text =
            "Lost writes: 3 of 7 acknowledged. Longest time without a write to a shard: 6500 ms.\n";
        assert_eq!(output(&count_lost_writes(), writes), text);
    }

    #[test]
    fn an_election_is_needless_only_if_no_voter_sees_a_failure() {
        let code = QUESTIONS
            .iter()
            .find(|(names, _)| names == &["no-needless-failover"])
            .expect("a question")
            .1;
        let master = "a".repeat(40);
        let replica = "b".repeat(40);
        let found = |between: &str| {
            let log = format!(
                "2 Marking node {master} as failing\n{between}\n4 Starting a failover election \
                 for epoch 7.\n2 Failover auth granted to {replica} for epoch 7\n4 Failover \
                 election won\n"
            );
            output(code, &log)
        };
        let cleared = format!("2 Clear FAIL state for node {master}: is reachable again");
        assert_eq!(found(&cleared), "4 won epoch 7, but its voters saw no failed master: 2\n");
        assert_eq!(found(""), "");
        assert_eq!(found(&format!("{cleared}\n4 Forced failover user request accepted")), "");
    }

    #[test]
    fn a_command_for_the_leader_waits_for_its_log_line() {
        let s = crate::scenario::load("scenarios/regressions/reset-keeps-old-master.toml".as_ref())
            .expect("a scenario");
        let text = script(&s, &s.script.breaks, &(21_001..21_007).collect::<Vec<u16>>()).text;
        let (_, after) = text.split_once("logged '[+]promoted-slave' '*'\n").expect("a wait");
        assert_eq!(after.lines().nth(2), Some("ask \"$who\" SENTINEL RESET mymaster"));
    }

    #[test]
    fn keys_that_are_expected_to_be_lost_replace_the_counters() {
        let mut s = crate::scenario::load("scenarios/regressions/fix-deletes-keys.toml".as_ref())
            .expect("a scenario");
        let text = script_of(&s);
        assert!(
            text.contains("ask 21002 -c exists '{bar}d'") && !text.contains("writer"),
            "{text}"
        );
        s.script.expectations.retain(|e| !matches!(e.expect, Expect::Key { .. }));
        let text = script_of(&s);
        assert!(!text.contains("-c exists") && text.contains("writer 21001"), "{text}");
    }

    /// Returns the script for a scenario as `explain --report` writes it.
    fn script_of(scenario: &Scenario) -> String {
        let ports: Vec<u16> = (21_001..).take(scenario.plan.nodes.len()).collect();
        script(scenario, &scenario.script.breaks, &ports).text
    }

    /// Panics if shellcheck is installed and has a complaint about the script.
    fn shellcheck(text: &str) {
        let file = tempfile::NamedTempFile::new().expect("a file");
        std::fs::write(&file, text).expect("written");
        match Command::new("shellcheck").arg(file.path()).output() {
            Ok(out) => assert!(out.status.success(), "{}", String::from_utf8_lossy(&out.stdout)),
            Err(e) => assert!(std::env::var_os("SLOTSCOPE_REQUIRE_TOOLS").is_none(), "{e}"),
        }
    }

    #[test]
    fn the_scripts_in_the_book_are_up_to_date() {
        for folder in std::fs::read_dir("book/src/found").expect("the reports") {
            let folder = folder.expect("an entry").path();
            let s = crate::scenario::load(&folder.join("scenario.toml")).expect("a scenario");
            let path = folder.join("reproduce.sh");
            let text = script_of(&s);
            if std::env::var_os("SLOTSCOPE_BLESS").is_some() {
                std::fs::write(&path, &text).expect("written");
            }
            assert_eq!(std::fs::read_to_string(&path).expect("a script"), text, "{path:?}");
            shellcheck(&text);
        }
    }

    #[test]
    fn every_question_passes_shellcheck() {
        let text = "title = \"t\"\nend = \"1s\"\n[cluster]\nmasters = 1\nform = \"nodes.conf\"\n";
        let mut s = parse("t", text, Path::new("")).unwrap_or_else(|e| panic!("{e}"));
        for (names, _) in QUESTIONS {
            s.script.breaks = vec![crate::check::invariant::violable(names[0]).expect("a check")];
            shellcheck(&script_of(&s));
        }
    }

    #[test]
    fn the_texts_of_users_stay_text() {
        let text = r#"
            title = "it's `id`\n$(id) @PORTS@"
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
        let invariant = crate::check::invariant::violable("epoch-grows").expect("a check");
        let made = script(&s, &[invariant], &(21_001..21_007).collect::<Vec<u16>>());
        let line = |begin: &str| {
            let line = made.text.lines().find(|line| line.trim().starts_with(begin)).expect(begin);
            shlex::split(line).expect("whole words")
        };
        assert_eq!(
            line("ask 21001 SET"),
            ["ask", "21001", "SET", "$(id) @STEPS@", "x$(node_id 21002)", "&"]
        );
        assert_eq!(line("export"), ["export", "REDISCLI_AUTH=a'b$(id)"]);
        assert!(
            made.text.contains("# it's `id` $(id) @PORTS@\n") && made.text.contains("sleep 0.5\n")
        );
        assert!(
            made.left_out.len() == 1 && made.text.contains("cannot do it: 1s: delay "),
            "{:?}",
            made.left_out
        );
        let shell = Command::new("sh").args(["-n", "-c", &made.text]).status();
        assert!(shell.expect("sh runs").success(), "{}", made.text);
        shellcheck(&made.text);
    }
}
