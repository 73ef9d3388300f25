//! Deployments that `export --deploy` writes start on real servers, even with an awkward password.

#![allow(clippy::disallowed_types, clippy::disallowed_methods)] // real servers run on real time

use std::path::{Path, PathBuf};
use std::process::Command;

use engine::resp::quote;
use support::Ports;

use crate::support::hang::eventually;
use crate::support::program::{output, program};
use crate::support::require_redis;
use crate::verify::virtual_time::{Server, servers};

/// Contains every character that a shell, redis.conf or sentinel.conf could misinterpret.
const PASSWORD: &str = r#"it's "a" $HOME `b` \n #1"#;

/// A deployment of real servers, stopped on drop.
struct Deployment {
    dir: tempfile::TempDir,
    _ports: Ports,
}

impl Deployment {
    /// Exports a scenario. In the texts, PASSWORD is replaced by the password and PORT by the first
    /// of `count` ports. Three sentinels get `sentinel_conf` and the last three ports.
    fn export(scenario: &str, sentinel_conf: &str, count: u16) -> (Deployment, String) {
        let ports = Ports::consecutive(count.into(), |_| true).expect("free ports");
        let port = ports.numbers[0];
        let dir = tempfile::tempdir().expect("a folder");
        let file = dir.path().join("scenario.toml");
        let text = scenario
            .replace("PASSWORD", &format!("'''{PASSWORD}'''"))
            .replace("PORT", &port.to_string());
        std::fs::write(&file, text).expect("written");
        for sentinel in 1..=3 {
            let text = format!("port {}\n{sentinel_conf}", port + count - 4 + sentinel)
                .replace("PORT", &port.to_string());
            let text = text.replace("PASSWORD", &quote(PASSWORD.as_bytes()));
            std::fs::write(dir.path().join(format!("s{sentinel}.conf")), text).expect("written");
        }
        let output =
            output(program(["export"]).arg(file).arg("--deploy").arg(dir.path().join("d")));
        assert_eq!(output.code, Some(0), "{}", output.err);
        (Deployment { dir, _ports: ports }, output.out)
    }

    fn home(&self) -> PathBuf {
        self.dir.path().join("d")
    }

    /// Runs the deployment script, which must succeed, and returns its output.
    fn script(&self, words: &[&str]) -> String {
        let out = Command::new(self.home().join("deploy.sh"))
            .args(words)
            .output()
            .expect("the script runs");
        let text = String::from_utf8_lossy(&out.stdout).into_owned()
            + &String::from_utf8_lossy(&out.stderr);
        assert!(out.status.success(), "{words:?}: {text}");
        text
    }

    /// Exports a scenario for the version of `server`, and starts it with that program.
    fn start_on(server: &Server, scenario: &str, sentinel_conf: &str, count: u16) -> Deployment {
        let scenario = scenario.replace("VERSION", &server.name());
        let (deployment, _) = Deployment::export(&scenario, sentinel_conf, count);
        let folder = Path::new(&server.path).parent().expect("a folder");
        let path = format!("{}:{}", folder.display(), std::env::var("PATH").expect("a PATH"));
        let mut script = Command::new(deployment.home().join("deploy.sh"));
        let started = output(script.arg("start").env("PATH", path));
        assert_eq!(started.code, Some(0), "{}", started.text());
        deployment
    }

    /// Returns a node's reply, asked with or without the password.
    fn ask(&self, node: &str, with_password: bool, words: &[&str]) -> String {
        let conf = ["redis.conf", "sentinel.conf"]
            .iter()
            .find_map(|f| std::fs::read_to_string(self.home().join(node).join(f)).ok());
        let conf = conf.expect("a configuration");
        let port = conf.lines().find_map(|l| l.strip_prefix("port ")).expect("a port");
        let mut cli = Command::new("redis-cli");
        cli.args(["-h", "127.0.0.1", "-p", port]).args(words).env_remove("REDISCLI_AUTH");
        if with_password {
            cli.env("REDISCLI_AUTH", PASSWORD);
        }
        String::from_utf8_lossy(&cli.output().expect("redis-cli runs").stdout).into_owned()
    }

    /// Polls until the reply contains `answer`.
    fn wait_for(&self, node: &str, words: &[&str], answer: &str) {
        let mut last = String::new();
        let has_answered = eventually(|| {
            last = self.ask(node, true, words);
            last.contains(answer)
        });
        assert!(has_answered, "{node} does not answer {words:?} with {answer}: {last}");
    }
}

impl Drop for Deployment {
    fn drop(&mut self) {
        let _ = Command::new(self.home().join("deploy.sh")).arg("stop").output();
    }
}

#[test]
#[ignore = "needs Redis: .ci/run servers"]
fn starts_and_forms_a_cluster_with_a_password() {
    require_redis();
    let scenario = r#"
        title = "Cluster"
        cluster.base-port = PORT
        cluster.config = { requirepass = PASSWORD, masterauth = PASSWORD, save = "" }
    "#;
    let (deployment, _) = Deployment::export(scenario, "", 6);
    deployment.script(&["start"]);
    assert!(
        deployment.ask("n1", false, &["PING"]).starts_with("NOAUTH"),
        "a password is asked for"
    );
    assert!(deployment.script(&["create"]).contains("All 16384 slots covered"));
    deployment.wait_for("n4", &["INFO", "replication"], "master_link_status:up");
    deployment.wait_for("n1", &["CLUSTER", "INFO"], "cluster_state:ok");
    let status = deployment.script(&["status"]);
    assert_eq!(
        (status.matches("master").count(), status.matches("slave").count()),
        (3, 3),
        "{status}"
    );
    deployment.script(&["stop"]);
    assert_eq!(deployment.ask("n1", true, &["PING"]), "");
}

#[test]
#[ignore = "needs Redis: .ci/run servers"]
fn sentinels_with_a_password_monitor_their_master() {
    require_redis();
    let scenario = r#"
        title = "Sentinel"
        replication.replicas = 1
        replication.base-port = PORT
        replication.config = { requirepass = PASSWORD, masterauth = PASSWORD, save = "" }
        sentinel.conf-files = ["s1.conf", "s2.conf", "s3.conf"]
    "#;
    let sentinel_conf = "
        requirepass PASSWORD
        sentinel monitor m 127.0.0.1 PORT 2
        sentinel auth-pass m PASSWORD
    ";
    let (deployment, printed) = Deployment::export(scenario, sentinel_conf, 5);
    assert!(printed.contains("s1 starts only once"), "Redis loses the quotes: {printed}");
    deployment.script(&["start"]);
    assert!(
        deployment.ask("s1", false, &["PING"]).starts_with("NOAUTH"),
        "a password is asked for"
    );
    deployment.wait_for("n2", &["INFO", "replication"], "master_link_status:up");
    deployment.wait_for("s1", &["INFO", "sentinel"], "status=ok,address=127.0.0.1");
    deployment.wait_for("s1", &["INFO", "sentinel"], "slaves=1,sentinels=3");
}

#[test]
#[ignore = "needs Redis: .ci/run servers"]
fn replicas_log_in_as_their_user_and_a_disabled_command_is_disabled() {
    let scenario = r#"
        title = "Users"
        [cluster]
        version = "VERSION"
        base-port = PORT
        [cluster.config]
        user = """
        default off
        repl on >replicate +psync +replconf +ping
        admin on >operate ~* &* +@all
        """
        masteruser = "repl"
        masterauth = "replicate"
        rename-command = 'FLUSHALL ""'
        repl-diskless-sync-delay = 0
    "#;
    let as_admin =
        |words: &[&'static str]| [&["--user", "admin", "--pass", "operate"], words].concat();
    for server in servers() {
        let deployment = Deployment::start_on(&server, scenario, "", 6);
        assert!(deployment.ask("n1", false, &["PING"]).starts_with("NOAUTH"), "`default` is off");
        assert!(deployment.script(&["create"]).contains("All 16384 slots covered"));
        deployment.wait_for("n4", &as_admin(&["INFO", "replication"]), "master_link_status:up");
        deployment.wait_for("n1", &as_admin(&["CLIENT", "LIST", "TYPE", "replica"]), "user=repl");
        deployment.wait_for("n1", &as_admin(&["FLUSHALL"]), "ERR unknown command");
        let status = deployment.script(&["status"]);
        assert_eq!(status.matches("master").count(), 3, "{status}");
    }
}

#[test]
#[ignore = "needs Redis: .ci/run servers"]
fn replicas_and_sentinels_log_in_as_their_users() {
    let scenario = r#"
        title = "Users"
        sentinel.conf-files = ["s1.conf", "s2.conf", "s3.conf"]
        [replication]
        version = "VERSION"
        replicas = 1
        base-port = PORT
        [replication.config]
        user = """
        default off
        repl on >replicate +psync +replconf +ping
        watch on >observe &* +@all
        """
        masteruser = "repl"
        masterauth = "replicate"
        repl-diskless-sync-delay = 0
    "#;
    let sentinel_conf = "
        sentinel monitor m 127.0.0.1 PORT 2
        sentinel auth-user m watch
        sentinel auth-pass m observe
    ";
    let as_watch =
        |words: &[&'static str]| [&["--user", "watch", "--pass", "observe"], words].concat();
    for server in servers() {
        let deployment = Deployment::start_on(&server, scenario, sentinel_conf, 5);
        deployment.wait_for("n2", &as_watch(&["INFO", "replication"]), "master_link_status:up");
        deployment.wait_for("n1", &as_watch(&["CLIENT", "LIST", "TYPE", "replica"]), "user=repl");
        deployment.wait_for("n1", &as_watch(&["CLIENT", "LIST", "TYPE", "pubsub"]), "user=watch");
        deployment.wait_for("s1", &["INFO", "sentinel"], "slaves=1,sentinels=3");
    }
}
