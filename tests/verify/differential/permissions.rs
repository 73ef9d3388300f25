//! `what-if` asks real servers whether the sentinels may promote a replica.

use std::fs;

use super::live::{ask, collect, wait_until};
use super::real::{Servers, free_ports};
use crate::support::program::{Output, output, program};
use crate::verify::virtual_time::{Server, servers};

const MASTER: usize = 0;
const REPLICA: usize = 1;
const SENTINELS: [usize; 3] = [2, 3, 4];
const PASSWORD: &str = "geheim";
/// What the documentation of Sentinel gives its user.
const RIGHTS: &str = "allchannels +multi +slaveof +ping +exec +subscribe +config|rewrite +role \
                      +publish +info +client|setname +client|kill +script|kill";

/// A master, a replica and three sentinels, each on a host of its own.
struct Deployment {
    servers: Servers,
    ports: Vec<u16>,
    dir: tempfile::TempDir,
    /// The environment of `what-if` and of its script.
    variables: Vec<(&'static str, &'static str)>,
}

impl Deployment {
    /// Like [`Deployment::launch`], but waits until the sentinels know all processes.
    fn start(server: &Server, lines: &str) -> Deployment {
        let mut it = Deployment::launch(server, lines);
        for n in SENTINELS {
            wait_until(|| ask(&mut it.servers, n, "info sentinel").contains("sentinels=3"));
        }
        it
    }

    /// `lines` are for the servers. The sentinels log in as `watch` if there is such a user.
    fn launch(server: &Server, lines: &str) -> Deployment {
        let ports = free_ports(5);
        let master = format!("127.0.0.1 {}", ports[MASTER]);
        let data = format!("repl-diskless-sync-delay 0\n{lines}\n");
        let mut sentinel = format!(
            "sentinel monitor m {master} 2\nsentinel known-replica m 127.0.0.1 {}\n\
             sentinel down-after-milliseconds m 3000\nsentinel failover-timeout m 2000\n",
            ports[REPLICA]
        );
        if lines.contains("user watch") {
            sentinel += &format!("sentinel auth-user m watch\nsentinel auth-pass m {PASSWORD}\n");
        }
        let mut files = vec![(ports[MASTER], data.clone())];
        files.push((ports[REPLICA], format!("{data}replicaof {master}\n")));
        files.extend(SENTINELS.map(|n| (ports[n], sentinel.clone())));
        let mut servers = Servers::of_program(&server.path, &files);
        wait_until(|| ask(&mut servers, REPLICA, "info replication").contains("link_status:up"));
        for n in SENTINELS {
            wait_until(|| ask(&mut servers, n, "sentinel replicas m").contains("link-status\nok"));
        }
        let dir = tempfile::tempdir().expect("a folder");
        let hosts = ports.iter().map(|port| format!("127.0.0.1:{port} h{port}\n"));
        fs::write(dir.path().join("hosts.txt"), String::from_iter(hosts)).expect("a file");
        Deployment { servers, ports, dir, variables: Vec::new() }
    }

    fn gate_on(&self, input: &str) -> Output {
        let mut command = program(["what-if", input, "--hosts", "hosts.txt", "--single"]);
        command.args(["--trials", "1", "--gate", "fatal = 0"]).current_dir(self.dir.path());
        output(command.env_remove("REDISCLI_AUTH").envs(self.variables.clone()))
    }

    /// Checks the gate's exit code and words, both live and with the script of `--collect`.
    #[track_caller]
    fn expect_gate(&self, code: i32, words: &[&str]) {
        let url = format!("redis://127.0.0.1:{}", self.ports[SENTINELS[0]]);
        let collected = collect(&[&url], &self.variables);
        collected.lacks(&["addr=", &engine::redis::users::hash_password(PASSWORD.as_bytes())]);
        fs::write(self.dir.path().join("replies.txt"), collected.out).expect("a file");
        for input in [&url, "replies.txt"] {
            let report = self.gate_on(input);
            let text = Vec::from_iter(report.text().split_whitespace().map(String::from)).join(" ");
            assert_eq!(report.code, Some(code), "{text}");
            assert!(words.iter().all(|it| text.contains(it)), "{words:?}: {text}");
            report.lacks(&[PASSWORD]);
        }
    }

    fn set_user(&mut self, n: usize, rules: &str) {
        ask(&mut self.servers, n, &format!("acl setuser {rules}"));
    }

    fn sentinels_log(&self, event: &str) -> bool {
        SENTINELS.iter().any(|&n| self.servers.log(n).contains(event))
    }
}

/// Runs a story for each program at the same time.
fn on_each_server(story: impl Fn(&Server) + Sync) {
    let all = servers();
    std::thread::scope(|scope| {
        for server in &all {
            scope.spawn(|| story(server));
        }
    });
}

#[test]
#[ignore = "needs real servers: .ci/run servers"]
fn the_gate_fails_for_as_long_as_the_failover_would() {
    on_each_server(|server| {
        let mut it = Deployment::start(server, &format!("user watch on >{PASSWORD} {RIGHTS}"));
        it.expect_gate(0, &["would survive"]);

        it.set_user(REPLICA, "watch -slaveof +replicaof");
        let why = "denies SLAVEOF to the sentinels' user `watch`";
        it.expect_gate(1, &["would not survive", why, "ACL SETUSER watch +slaveof"]);
        it.servers.kill(MASTER);
        wait_until(|| it.sentinels_log("-failover-abort-slave-timeout"));
        assert!(ask(&mut it.servers, REPLICA, "role").starts_with("slave"));

        it.set_user(REPLICA, "watch +slaveof");
        wait_until(|| it.sentinels_log("+switch-master"));
    });
}

#[test]
#[ignore = "needs real servers: .ci/run servers"]
fn the_gate_names_each_permission_that_is_missing() {
    on_each_server(|server| {
        let mut it = Deployment::start(server, &format!("user watch on >{PASSWORD} {RIGHTS}"));
        for (rule, need, verdict) in [
            ("-config", "CONFIG REWRITE", "is fatal"),
            ("-client +client|setname", "CLIENT KILL", "is fatal"),
            ("-exec", "EXEC", "is fatal"),
            ("-publish", "PUBLISH", "it is not known whether a failover would work"),
            ("-subscribe", "SUBSCRIBE", "is fatal"),
            ("-info", "INFO", "gate `fatal = 0` failed"),
            ("-ping", "PING", "gate `fatal = 0` failed"),
        ] {
            it.set_user(REPLICA, &format!("watch {RIGHTS} {rule}"));
            it.expect_gate(1, &[&format!("denies {need} to the sentinels' user `watch`"), verdict]);
        }
    });
}

#[test]
#[ignore = "needs real servers: .ci/run servers"]
fn sentinels_without_their_channel_are_found_among_the_other_clients() {
    on_each_server(|server| {
        let rights = RIGHTS.replace("allchannels", "resetchannels");
        let it = Deployment::launch(server, &format!("user watch on >{PASSWORD} {rights}"));
        it.expect_gate(1, &["denies the channel __sentinel__:hello"]);
    });
}

#[test]
#[ignore = "needs real servers: .ci/run servers"]
fn only_what_keeps_a_replica_from_its_promotion_is_fatal() {
    on_each_server(|server| {
        let unnamed = RIGHTS.replace("+client|setname ", "");
        let mut it = Deployment::start(server, &format!("user watch on >{PASSWORD} {unnamed}"));
        it.set_user(MASTER, "watch -slaveof");
        it.expect_gate(0, &["would survive", "denies SLAVEOF"]);

        it.set_user(REPLICA, "watch -multi -config");
        it.expect_gate(0, &[]);
        it.servers.kill(MASTER);
        wait_until(|| it.sentinels_log("+switch-master"));
    });
}

#[test]
#[ignore = "needs real servers: .ci/run servers"]
fn a_deployment_without_users_passes_unless_it_cannot_be_asked() {
    on_each_server(|server| {
        let mut it = Deployment::start(server, "");
        it.expect_gate(0, &["would survive"]);
        for n in [MASTER, REPLICA] {
            ask(&mut it.servers, n, &format!("config set masterauth {PASSWORD}"));
            ask(&mut it.servers, n, &format!("config set requirepass {PASSWORD}"));
        }
        for n in SENTINELS {
            ask(&mut it.servers, n, &format!("sentinel set m auth-pass {PASSWORD}"));
            wait_until(|| !ask(&mut it.servers, n, "sentinel replicas m").contains("disconnected"));
        }
        wait_until(|| {
            ask(&mut it.servers, REPLICA, "pubsub numsub __sentinel__:hello").contains('3')
        });
        it.variables.push(("REDISCLI_AUTH", PASSWORD));
        it.expect_gate(0, &["would survive"]);

        it.set_user(REPLICA, "default -acl");
        it.expect_gate(1, &["By its layout", "gets `NOPERM", "Ask as a user who may"]);
    });
}

#[test]
#[ignore = "needs real servers: .ci/run servers"]
fn a_disabled_command_is_fatal_and_a_renamed_one_passes_no_gate() {
    on_each_server(|server| {
        let unknown = ["no command named CLIENT", "sentinel rename-command"];
        Deployment::start(server, "rename-command CLIENT hidden").expect_gate(1, &unknown);
        // Older servers do not tell a disabled command from a renamed one.
        let is_old = server.name().starts_with("redis-6.");
        let fatal = if is_old { unknown } else { ["would not survive", "has disabled CLIENT"] };
        Deployment::start(server, "rename-command CLIENT ''").expect_gate(1, &fatal);
    });
}
