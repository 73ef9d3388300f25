//! `slotscope new --from` with compose files.

use engine::params::MonitorConf;
use engine::trace::Level;
use slotscope::scenario::Scenario;

use super::{assert_rejected, hosts, printed, run_in, run_with};
use crate::support::program::{Output, in_inputs, output, program};

const SENTINEL: &str = include_str!("../../fixtures/inputs/new/sentinel.yaml");
const CARTS: &str = include_str!("../../fixtures/inputs/new/carts.yaml");

fn from(compose: &str) -> Output {
    run_with(&[("compose.yaml", compose)], "new --from compose.yaml")
}

/// Translates one service that runs a script.
fn from_script(script: &str) -> Output {
    let compose = "
services:
  all:
    image: redis:7.0
    command: bash /start.sh
    environment: [ROLE=replica]
    volumes: [./start.sh:/start.sh]
";
    run_with(&[("compose.yaml", compose), ("start.sh", script)], "new --from compose.yaml")
}

pub(super) fn monitor(scenario: &Scenario) -> &MonitorConf {
    let sentinel = scenario.plan.nodes.iter().find_map(|node| node.sentinel.as_ref());
    &sentinel.expect("a sentinel").masters[0]
}

/// Returns the value of a directive on each node that is not a sentinel.
pub(super) fn values(scenario: &Scenario, directive: &str) -> Vec<String> {
    let nodes = scenario.plan.nodes.iter().filter(|node| node.sentinel.is_none());
    nodes.map(|node| node.conf.value(directive).expect("a directive")).collect()
}

#[test]
fn translates_anchors_commands_and_copies() {
    let output = from(SENTINEL);
    output.has(&["No effect in the simulator: `maxmemory-policy`", "Names always resolve"]);
    output.lacks(&["hunter2", "web", "warning"]);
    let scenario = printed(&output);
    assert_eq!(
        hosts(&scenario),
        ["master", "near", "far", "sentinel-1", "sentinel-2", "sentinel-3"]
    );
    assert_eq!(values(&scenario, "replica-priority"), ["100", "100", "0"]);
    assert_eq!(values(&scenario, "appendonly"), ["yes"; 3]);
    assert_eq!((monitor(&scenario).quorum, monitor(&scenario).down_after_ms), (2, 2000));
    assert_eq!(scenario.plan.nodes[0].rules.version.name(), "redis-7.4");
    assert!(scenario.run(1, Level::Headline).ok());
}

#[test]
#[ignore = "not in the sample: .ci/run rest"]
fn a_password_that_is_not_known_is_no_mistake_but_a_missing_one_is() {
    let unknown = SENTINEL.replace("--requirepass hunter2", "--requirepass ${NOT_SET_HERE}");
    from(&unknown).has(&["A password that is not known equals"]);
    from(&unknown).lacks(&["warning", "hunter2"]);
    from(&unknown.replace("--masterauth hunter2", "")).has(&["will not form", "masterauth"]);
    let unread = SENTINEL.replace("--masterauth hunter2", "--include /missing.conf");
    from(&unread).has(&["Passwords and users fit together"]);
    from(&unread).lacks(&["warning"]);
}

#[test]
fn a_bare_configuration_file_is_in_protected_mode() {
    let run = |version: &str, master: &str| {
        let scenario = format!(
            "title = 't'\nend = '1s'\n[replication]\nversion = '{version}'\nips = '10.0.0.N'\n\
             conf-files = ['a', 'b']"
        );
        let files = [("s.toml", &*scenario), ("a", master), ("b", "replicaof 10.0.0.1 6379")];
        run_with(&files, "run s.toml")
    };
    run("redis-7.0", "bind 0.0.0.0").has(&["n1, which is in protected mode"]);
    assert_eq!(run("redis-7.0", "protected-mode no").code, Some(0));
    assert_eq!(run("redis-6.2", "bind 0.0.0.0").code, Some(0));
}

#[test]
fn keeps_the_name_of_the_monitored_master() {
    assert_eq!(monitor(&printed(&from(CARTS))).name, "carts");
    from(&CARTS.replace("carts", "${NOT_SET_HERE}")).has(&["The master is called `mymaster`"]);
}

#[test]
fn reads_a_pasted_file() {
    for pasted in [format!("```yaml\n{SENTINEL}```\n"), SENTINEL.replace('\n', "\r")] {
        assert_eq!(from(&pasted).text(), from(SENTINEL).text());
    }
}

#[test]
fn follows_a_replaced_entrypoint_into_supervisord() {
    let compose = "
services:
  all: { build: . }
  tool: { image: redis, command: top }
";
    let entrypoint = r#"
for n in {1..6}; do
  echo "[program:r$n]\ncommand=redis-server --port 700$n --dir $n --cluster-enabled yes"
done > /s.conf
supervisord -c /s.conf
"#;
    let files = [
        ("c.yml", compose),
        ("dockerfile", "FROM redis:7.2\nCOPY docker-entrypoint.sh /usr/local/bin/\n"),
        ("docker-entrypoint.sh", entrypoint),
    ];
    let output = run_with(&files, "new --from c.yml");
    output.has(&["What tool would do."]);
    assert_eq!(hosts(&printed(&output)), ["all"; 6]);
}

#[test]
fn follows_mounts_configs_dockerfiles_and_their_scripts() {
    let output = in_inputs("new", &["new", "--from", "built/compose.yaml"]);
    output.lacks(&["Not translated", "warning"]);
    let scenario = printed(&output);
    assert_eq!(hosts(&scenario), ["a", "b", "watch1", "watch2"]);
    assert_eq!(values(&scenario, "repl-timeout"), ["20", "20"]);
    assert_eq!(values(&scenario, "min-replicas-max-lag"), ["3", "10"]);
    let MonitorConf { quorum, down_after_ms, failover_timeout_ms, .. } = *monitor(&scenario);
    assert_eq!([quorum, down_after_ms, failover_timeout_ms], [1, 1500, 9000]);
    let versions: Vec<_> = scenario.plan.nodes.iter().map(|n| n.rules.version.name()).collect();
    assert_eq!(versions, ["valkey-8.1", "valkey-8.1", "valkey-8.0", "valkey-8.0"]);
}

#[test]
fn the_environment_overrides_dot_env_and_options_override_both() {
    let dir = tempfile::tempdir().expect("a folder");
    std::fs::write(dir.path().join("c.yml"), SENTINEL).expect("written");
    std::fs::write(dir.path().join(".env"), "DOWN_AFTER_MS=3000\n").expect("written");
    let down_after = |output: &Output| monitor(&printed(output)).down_after_ms;
    assert_eq!(down_after(&run_in(dir.path(), "new --from c.yml")), 3000);
    let mut command = program(["new", "--from", "-"]);
    command.current_dir(dir.path()).env("DOWN_AFTER_MS", "4000");
    command.stdin(std::fs::File::open(dir.path().join("c.yml")).expect("a file"));
    assert_eq!(down_after(&output(&mut command)), 4000);
    assert_eq!(down_after(&run_in(dir.path(), "new --from c.yml --timeout 5s")), 5000);
}

#[test]
fn a_needed_file_that_is_not_text_is_an_error() {
    let with_key = |key: &str| CARTS.replace("  main:\n", &format!("  main:\n    {key}\n"));
    let mounted = with_key("command: redis-server /r.conf\n    volumes: [./mine:/r.conf]");
    for (compose, name) in
        [(CARTS, ".env"), (&with_key("env_file: mine"), "mine"), (&mounted, "mine")]
    {
        let output = run_with(&[("c", compose), (name, "A\0=\0B\0")], "new --from c");
        assert_rejected(&output, &[name, "UTF-16"]);
    }
}

#[test]
fn dot_env_may_have_any_line_ends() {
    for end in ["\r", "\r\n"] {
        let variables = ["# mine", "A=1", "DOWN_AFTER_MS=3000", "B=2"].join(end);
        let output = run_with(&[("c", SENTINEL), (".env", &variables)], "new --from c");
        assert_eq!(monitor(&printed(&output)).down_after_ms, 3000);
    }
}

#[test]
#[ignore = "not in the sample: .ci/run rest"]
fn knows_the_variables_of_bitnami_images() {
    let compose = "
services:
  one: { image: 'bitnami/valkey:8.0', environment: [VALKEY_AOF_ENABLED=no, VALKEY_PASSWORD=a] }
  two:
    image: bitnami/valkey:8.0
    environment:
      VALKEY_REPLICATION_MODE: replica
      VALKEY_PRIMARY_HOST: one
      VALKEY_PRIMARY_PASSWORD: a
      VALKEY_PASSWORD: b
    command: /opt/bitnami/scripts/valkey/run.sh --repl-timeout 7
  watch:
    image: bitnami/valkey-sentinel:8.0
    scale: 3
    environment: [VALKEY_PRIMARY_HOST=one, VALKEY_PRIMARY_PASSWORD=a]
";
    let scenario = printed(&from(compose));
    assert_eq!(values(&scenario, "appendonly"), ["no", "yes"]);
    assert_eq!(values(&scenario, "save"), ["", ""]);
    assert_eq!(values(&scenario, "repl-timeout"), ["60", "7"]);
    assert_eq!(values(&scenario, "requirepass"), ["stand-in-1", "stand-in-2"]);
    assert_eq!(values(&scenario, "masterauth"), ["", "stand-in-1"]);
    assert_eq!(monitor(&scenario).auth_pass.as_deref(), Some("stand-in-1"));
    assert_eq!(monitor(&scenario).down_after_ms, 60_000);

    let compose = "
services:
  a: { image: bitnami/redis-cluster:7.2, environment: [REDIS_PASSWORD=a] }
  b: { image: bitnami/redis-cluster:7.2, environment: [REDIS_PASSWORD=a] }
  c:
    image: bitnami/redis-cluster:7.2
    environment:
      [REDIS_PASSWORD=a, REDIS_CLUSTER_CREATOR=yes, REDIS_CLUSTER_REPLICAS=0, REDIS_NODES=c b a]
";
    assert_eq!(hosts(&printed(&from(compose))), ["c", "b", "a"]);
    let output = from(&compose.replace("REDIS_PASSWORD", "PASSWORD"));
    assert_rejected(&output, &["a, b and c would not start", "ALLOW_EMPTY_PASSWORD=yes"]);
}

#[test]
fn the_official_image_of_valkey_appends_its_extra_flags() {
    let compose = "
services:
  one: { image: valkey/valkey, environment: [VALKEY_EXTRA_FLAGS=--appendonly yes] }
  two:
    image: valkey/valkey
    command: valkey-server --repl-timeout 7
    environment: [VALKEY_EXTRA_FLAGS=--replicaof one 6379]
";
    let scenario = printed(&from(compose));
    assert_eq!(values(&scenario, "appendonly"), ["yes", "no"]);
    assert_eq!(values(&scenario, "repl-timeout"), ["60", "7"]);
}

#[test]
fn finds_the_nodes_of_a_cluster_by_name_address_and_published_port() {
    let mut nodes = String::from("services:\n");
    for n in 1..=7 {
        nodes += &format!(
            "
  r{n}:
    image: redis:7.0
    command: redis-server --cluster-enabled yes
    ports: ['700{n}:6379']
    networks: {{ net: {{ ipv4_address: 10.0.0.{n} }} }}
"
        );
    }
    for address in ["rN:6379", "10.0.0.N:6379", "${MY_HOST_IP}:700N", "$$(dig +short rN):6379"] {
        let all = [6, 5, 4, 3, 2, 1].map(|n| address.replace('N', &n.to_string())).join(" ");
        let output = from(&format!(
            "
{nodes}  init:
    image: redis:7.0
    networks: [net]
    command: sh -c 'yes yes | redis-cli --cluster create {all} --cluster-replicas 1'
"
        ));
        output.has(&["The servers of r7.", "masters = 3"]);
        assert_eq!(hosts(&printed(&output)), ["r6", "r5", "r4", "r2", "r1", "r3"], "{address}");
    }
    let output = from(&nodes);
    output.has(&["The cluster has 3 masters. The file does not say how it is created."]);
    assert_eq!(printed(&output).plan.nodes.len(), 7);
}

#[test]
#[ignore = "not in the sample: .ci/run rest"]
fn follows_the_usual_forms_of_shell_scripts() {
    for script in [
        "echo 'repl-timeout 7' > r.conf",
        "printf '%s %s\\n' hz 10 repl-timeout 7 | tee r.conf",
        "T=7; cat <<EOF > r.conf\nrepl-timeout $T\nEOF",
        "cat > t <<'EOF'\n  repl-timeout ${T}\nEOF\nexport T=$((1 + 2 * (4 - 1)))\n\
         envsubst < t > r.conf",
        "{ echo hz 10; echo repl-timeout \"${T:-7}\"; } > r.conf 2>/dev/null",
        "echo 'repl-timeout 1' > t; sed -i 's/^repl-timeout .*/repl-timeout 7/' t; cp t r.conf",
        "if [ \"$ROLE\" = master ]; then T=1; elif [ -z \"$NONE\" ]; then T=7; else T=2; fi\n\
         echo repl-timeout $T > r.conf",
        "case $ROLE in\n master) T=1 ;;\n slave|rep*) T=7 ;;\n *) T=2 ;;\nesac\n\
         echo repl-timeout $T > r.conf",
        "for n in 6 7 8; do [ $n -lt 8 ] && echo repl-timeout $n > r.conf; done",
        "add() { echo \"$1 $2\" >> r.conf; }\nadd repl-timeout 7",
        "[ -f r.conf ] || echo repl-timeout 7 > r.conf # it's new\n\
         [ ! -f r.conf ] && echo repl-timeout 1 > r.conf",
    ] {
        let output = from_script(&format!(
            "{script}\nfor port in $(seq 7000 7002); do\n  \
             redis-server r.conf --port $port --dir $port --cluster-enabled yes &\ndone\nwait\n"
        ));
        output.lacks(&["Not translated"]);
        assert_eq!(values(&printed(&output), "repl-timeout"), ["7"; 3], "{script}");
    }
}

#[test]
#[cfg_attr(windows, ignore = "needs Unix")]
fn names_missing_files() {
    let servers = "
services:
  redis-master:
    image: redis:5
    command: redis-server /etc/r.conf
    volumes: [./redis-master.conf:/etc/r.conf]
  redis-replica:
    image: redis:5
    command: redis-server /etc/r.conf
    volumes: [./redis-replica.conf:/etc/r.conf]
";
    let output = from(&format!("{servers}  sentinel: {{ build: watch }}"));
    output.has(&["Not found: redis-master.conf, redis-replica.conf and watch/Dockerfile"]);
    output.has(&["named like replicas", "Their settings are not known", "behaves like redis-6.2"]);
    assert_eq!(hosts(&printed(&output)), ["redis-master", "redis-replica", "sentinel"]);

    // These names say nothing about the roles.
    let output = from(&servers.replace("redis-master", "a").replace("redis-replica", "b"));
    assert_rejected(&output, &["unknown without a.conf and b.conf"]);
}

#[test]
#[ignore = "slow: .ci/run long"]
fn enforces_its_limits() {
    let mut aliases = String::from("a0: &a0 [x, x, x, x, x, x, x, x]\n");
    let mut variables = String::from("V=xxxxxxxx\n");
    for i in 1..20 {
        aliases += &format!("a{i}: &a{i} [{}]\n", format!("*a{}, ", i - 1).repeat(8));
        variables += "V=$V$V$V$V$V$V$V$V\n";
    }
    let too_much = ["expands to more than 64 MiB"];
    assert_rejected(&from(&format!("{aliases}{SENTINEL}")), &too_much);
    assert_rejected(&run_with(&[("c", SENTINEL), (".env", &variables)], "new --from c"), &too_much);
    assert_rejected(&from_script(&variables), &too_much);
    let deep = format!("x: {}{}\n{SENTINEL}", "[".repeat(40), "]".repeat(40));
    assert_rejected(&from(&deep), &["nested deeper than 32 levels"]);
    assert_rejected(
        &from(&format!("#{}\n{SENTINEL}", " ".repeat(1 << 20))),
        &["larger than 1 MiB"],
    );
    let many = SENTINEL.replace("replicas: 3", "replicas: 9999999999");
    assert_rejected(&from(&many), &["more than 2,000 servers"]);
    assert_rejected(&from_script("again() { again; }; again; sh /start.sh"), &["cannot tell"]);
}
