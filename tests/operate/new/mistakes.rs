//! The edges of the mistakes that `verdicts` compares with real servers.

use super::compose::{monitor, values};
use super::{assert_rejected, printed, run_with};
use crate::support::program::Output;

const OLD_PASSWORD: &str =
    include_str!("../../fixtures/inputs/new/projects/old-password/compose.yaml");
const TLS: &str = include_str!("../../fixtures/inputs/new/projects/ok-tls/compose.yaml");
const TLS_BUS: &str =
    include_str!("../../fixtures/inputs/new/projects/ok-cluster-tls-bus-only/compose.yaml");

fn from(compose: &str) -> Output {
    run_with(&[("compose.yaml", compose)], "new --from compose.yaml")
}

/// Translates a replica, and a master with these keys.
fn with_master(keys: &str) -> Output {
    let compose = format!(
        "
services:
  main: {{ {keys} }}
  copy: {{ image: redis:8.8, command: --replicaof main 6379 }}
"
    );
    run_with(&[("c", &compose), ("daemon.conf", "daemonize yes\n")], "new --from c")
}

fn with_script(script: &str) -> Output {
    let script = script.replace("DAEMON", "redis-server --daemonize yes");
    with_master(&format!("image: redis:8.8, command: [sh, -c, '{script}']"))
}

#[test]
fn a_daemon_stops_its_container_if_nothing_keeps_running() {
    for script in [
        "DAEMON",
        "exec DAEMON",
        "until redis-cli -h other ping; do sleep 1; done; some-tool; DAEMON",
        "DAEMON && sleep 2 && echo started",
        "DAEMON; wait",
        "DAEMON; yes yes | redis-cli --cluster create a:1 b:1 c:1; exit 0",
    ] {
        assert_rejected(&with_script(script), &["main would not start", "`daemonize no`"]);
    }
    let mounted = "image: redis:8.8, command: /r.conf, volumes: ['./daemon.conf:/r.conf']";
    assert_rejected(&with_master(mounted), &["main would not start"]);
}

#[test]
fn a_daemon_is_no_mistake_if_its_container_keeps_running() {
    for script in [
        "DAEMON --daemonize no",
        "DAEMON && tail -f /dev/null",
        "DAEMON; sleep infinity",
        "DAEMON; sleep 1d",
        "DAEMON; while true; do sleep 1; done",
        "DAEMON; exec bash",
        "DAEMON; redis-cli monitor",
        "some-tool & DAEMON; wait",
        "DAEMON; redis-cli shutdown; redis-server",
    ] {
        let output = with_script(script);
        output.lacks(&["not start"]);
        assert_eq!(output.code, Some(0), "{script}");
    }
    let overridden = "image: bitnami/redis:7.4, environment: [ALLOW_EMPTY_PASSWORD=yes], \
                      volumes: ['./daemon.conf:/opt/bitnami/redis/mounted-etc/overrides.conf']";
    assert_eq!(with_master(overridden).code, Some(0));
    let unknown = with_master("image: ours/store, command: redis-server --daemonize yes");
    assert_eq!(unknown.code, Some(0));
    unknown.has(&["main may not start"]);
}

#[test]
fn known_passwords_stay_different_beside_an_unknown_one() {
    let unread = OLD_PASSWORD.replace("--masterauth made-up-pw", "--include /missing.conf");
    for compose in [OLD_PASSWORD, &unread] {
        let output = from(compose);
        output.has(&["will not form", "masterauth"]);
        let scenario = printed(&output);
        let required = values(&scenario, "requirepass").remove(0);
        assert_ne!(values(&scenario, "masterauth")[1], required);
        assert_eq!(monitor(&scenario).auth_pass, Some(required));
    }
}

#[test]
fn an_unknown_password_cannot_equal_two_different_ones() {
    let compose = OLD_PASSWORD
        .replace("--requirepass made-up-pw", "--requirepass ${NOT_SET_HERE}")
        .replace("${SENTINELS_PASSWORD}", "made-up-pw");
    from(&compose).has(&["will not form", "auth-pass"]);
    from(&compose.replace("made-up-old", "made-up-pw")).lacks(&["warning"]);
}

#[test]
fn each_unknown_password_is_that_of_its_own_user() {
    let compose = OLD_PASSWORD
        .replace("--masterauth made-up-old", "--masteruser copier --masterauth ${COPIERS}")
        .replace("--requirepass", "--user copier on >made-up-copier +@all --requirepass");
    from(&compose).lacks(&["warning", "made-up"]);
}

#[test]
fn a_variable_that_dot_env_lacks_is_named_unless_it_may_be_part_of_a_password() {
    let compose = OLD_PASSWORD.replace("made-up-old", "made-up-pw$hidden");
    let compose = compose.replace("${SENTINELS_PASSWORD}", "made-up-pw${SUFFIX}");
    let output = run_with(&[("c", &compose), (".env", "TAG=8\n")], "new --from c");
    output.has(&["an empty value for", "`${SUFFIX}`"]);
    output.lacks(&["warning", "hidden"]);
}

#[test]
fn tls_is_not_judged_where_it_is_not_known() {
    let one_sided = TLS.replace("      tls-replication yes\n", "");
    assert_rejected(&from(&one_sided), &["sentinel-1 cannot reach redis-master"]);
    let unknown = TLS.replace("      tls-replication yes\n", "      tls-replication ${USES_TLS}\n");
    assert_eq!(from(&unknown).code, Some(0));
}

#[test]
fn before_redis_7_2_replicas_need_tls_if_the_bus_has_it() {
    let old = TLS_BUS.replace("valkey/valkey:9.1", "redis:7.0").replace("valkey-", "redis-");
    assert_rejected(&from(&old), &["announces its TLS port", "`tls-replication yes`"]);
    let without_port = old.replace("--tls-port 6380", "");
    assert_rejected(&from(&without_port), &["the cluster bus uses TLS, but there is no TLS port"]);
}

#[test]
fn knows_the_tls_variables_of_bitnami_images() {
    let compose = "
x-tls: &tls { ALLOW_EMPTY_PASSWORD: yes, REDIS_TLS_ENABLED: yes, REDIS_MASTER_HOST: one }
services:
  one: { image: bitnami/redis:7.4, environment: { <<: *tls, REDIS_REPLICATION_MODE: master } }
  two: { image: bitnami/redis:7.4, environment: { <<: *tls, REDIS_REPLICATION_MODE: slave } }
  watch:
    image: bitnami/redis-sentinel:7.4
    scale: 3
    environment: { REDIS_MASTER_HOST: one, REDIS_SENTINEL_TLS_ENABLED: yes }
";
    assert_eq!(from(compose).code, Some(0));
    let one_sided = compose.replace("SENTINEL_TLS_ENABLED: yes", "SENTINEL_TLS_ENABLED: no");
    assert_rejected(&from(&one_sided), &["watch-1 cannot reach one"]);
}
