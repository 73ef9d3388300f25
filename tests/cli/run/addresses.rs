//! Addresses, host names, ports and passwords.

use crate::support::program::in_inputs;
use testkit::sweep;

/// Checks that the scenario meets all its expectations.
#[track_caller]
fn meets_expectations(folder: &str, scenario: &str) {
    let output = in_inputs(folder, &["run", scenario]);
    assert_eq!(output.code, Some(0), "{}{}", output.out, output.err);
    output.has(&[" met, no invariant violated"]);
}

#[test]
fn the_first_nodes_are_masters() {
    meets_expectations("run", "masters-first.toml");
}

#[test]
fn sentinels_on_one_address_get_consecutive_ports() {
    let output = in_inputs("run", &["run", "ips-shared.toml"]);
    assert_eq!(output.code, Some(0), "{}{}", output.out, output.err);
    output.has(&["ready"]);
}

#[test]
fn a_cluster_on_ipv6_fails_over() {
    let output = in_inputs("run", &["run", "ipv6.toml"]);
    assert_eq!(output.code, Some(0), "{}{}", output.out, output.err);
    meets_expectations("addresses", "ipv6-cluster.toml");
}

#[test]
fn sentinels_on_ipv6_fail_over() {
    meets_expectations("addresses", "ipv6-sentinel.toml");
}

#[test]
fn traces_have_ipv6_addresses() {
    let dir = tempfile::tempdir().expect("a folder");
    let trace = dir.path().join("trace.ndjson");
    let output = in_inputs(
        "addresses",
        &["run", "ipv6-cluster.toml", "--trace", trace.to_str().expect("a path")],
    );
    assert_eq!(output.code, Some(0), "{}{}", output.out, output.err);
    let text = std::fs::read_to_string(trace).expect("a trace");
    assert!(text.contains(r#""ip":"fd00::2""#), "no address of n2");
}

#[test]
fn deployments_with_passwords_work() {
    meets_expectations("addresses", "password.toml");
    meets_expectations("addresses", "cluster-password.toml");
    meets_expectations("addresses", "password-by-keys.toml");
}

#[test]
fn a_new_password_applies_to_new_connections() {
    meets_expectations("addresses", "password-changes.toml");
}

#[test]
fn host_names_work_everywhere() {
    meets_expectations("addresses", "names.toml");
    meets_expectations("addresses", "cluster-names.toml");
}

#[test]
fn finds_a_pod_that_changed_its_address() {
    meets_expectations("addresses", "moves-in-a-cluster.toml");
    meets_expectations("addresses", "moves-by-name.toml");
    meets_expectations("addresses", "moves-without-name.toml");
}

/// Returns the addresses in a text that no machine has: placeholders, which are in 240.0.0.0/4, and
/// the unspecified address as that of a node.
fn invented_addresses(text: &str) -> Vec<&str> {
    let words = text.split(|c: char| !c.is_ascii_digit() && c != '.');
    let is_placeholder = |word: &&str| {
        let ip = word.trim_matches('.').parse::<std::net::Ipv4Addr>();
        ip.is_ok_and(|ip| ip.octets()[0] >= 240)
    };
    let unspecified = text.matches("\"ip\":\"0.0.0.0\"").chain(text.matches(" 0.0.0.0:"));
    words.filter(is_placeholder).chain(unspecified).collect()
}

#[test]
#[ignore = "not in the sample: .ci/run rest"]
fn no_output_has_an_invented_address() {
    let names = ["ipv6-cluster", "ipv6-sentinel", "names", "cluster-names", "moves-by-name"];
    for name in sweep::every(3, names) {
        let folder = tempfile::tempdir().expect("a folder");
        let path = |name: &str| folder.path().join(name).to_str().expect("a path").to_string();
        let scenario = format!("{name}.toml");
        let [logs, trace, read] = ["logs", "trace", "read"].map(path);
        let mut outputs = Vec::new();
        for args in [
            &["run", &scenario, "--log", &logs, "--trace", &trace][..],
            &["run", &scenario, "--format", "json"],
            &["explain", &scenario, "--no-plan"],
            &["explain", &scenario, "--no-plan", "--format", "json"],
            &["ingest", "-v", &logs, "--trace", &read],
        ] {
            let output = in_inputs("addresses", args);
            assert_eq!(output.code, Some(0), "{args:?}: {}", output.err);
            outputs.push((format!("{args:?}"), output.text()));
        }
        let logs = std::fs::read_dir(logs).expect("logs").map(|file| file.expect("a log").path());
        for file in logs.chain([trace.into(), read.into()]) {
            let text = std::fs::read_to_string(&file).expect("a text");
            outputs.push((file.display().to_string(), text));
        }
        for (what, text) in outputs {
            assert_eq!(invented_addresses(&text).first(), None, "{name}: {what}");
            assert!(!text.contains("\"$host\"") && !text.contains("\"$node\""), "{name}: {what}");
        }
    }
}
