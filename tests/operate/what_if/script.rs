//! The script of `what-if --script`, run by a real shell against a redis-cli that replays the
//! diagnosed replies. `tests/analysis/advice/real` runs scripts against real servers.

use std::fs;
use std::process::{Command, Stdio};

use super::incidents::read;
use crate::support::program::{Output, output, program};

/// Prints the recorded reply to INFO, and logs each command.
const CLI: &str = r#"
address=$2:$4
shift 4
[ "$1" != --user ] || { user=" as $2"; shift 2; }
case $1 in --*raw) shift ;; esac
echo "$*${user:-}" >>commands
replies=$(awk -v at="$address>" '$1 ~ /:[0-9]+>$/ { is_own = $1 == at; next } is_own' replies.txt)
case $replies in Could*) exit 1 ;; esac
replies=$(printf '%s\nrun_id:' "$replies")
case "$*" in
    info*) if [ "${REDISCLI_AUTH:-}" = "$WANTED" ]; then echo "$replies"; else echo NOAUTH; fi ;;
    *get-master-addr-by-name*) printf '10.40.2.11\n6379\n' ;;
    *failover*) echo "$FAILOVER" ;;
    bgsave) echo "${BGSAVE:-OK}" ;;
    '') tee -a commands ;;
esac
"#;

/// The master and two of three sentinels are down, and the plan is SENTINEL FAILOVER.
const NO_QUORUM: &str = "sentinel/no-quorum.txt";
const FAILOVER: &str = "sentinel failover shop[eu]";
/// The fields of INFO after a dump, in place of the name of another field.
const SAVED: &str =
    "rdb_last_bgsave_status:ok\nrdb_bgsave_in_progress:0\naof_rewrite_in_progress:0\naof_enabled";

struct Outage {
    folder: tempfile::TempDir,
    replies: String,
}

impl Outage {
    fn new(incident: &str) -> Outage {
        let replies = read(incident).replace("carts", "shop[eu]");
        let outage = Outage { folder: tempfile::tempdir().expect("a folder"), replies };
        outage.write("cli", CLI);
        outage.write("replies.txt", &outage.replies);
        let mut command = program(["what-if", "replies.txt", "--script", "plan.sh"]);
        output(command.current_dir(&outage.folder)).has(&["`sh plan.sh`"]);
        outage
    }

    fn write(&self, name: &str, text: &str) {
        fs::write(self.folder.path().join(name), text).expect("a file");
    }

    /// Runs the script with these answers. It must stop with an error.
    fn run(&self, arguments: &[&str], variables: &[(&str, &str)], answers: &str) -> Output {
        self.write("commands", "");
        self.write("answers", answers);
        let answers = fs::File::open(self.folder.path().join("answers")).expect("a file");
        let mut command = Command::new("sh");
        command
            .arg("plan.sh")
            .args(arguments)
            .current_dir(&self.folder)
            .stdin(Stdio::from(answers));
        command.env_remove("REDISCLI_AUTH").envs([("REDIS_CLI", "sh cli"), ("PATIENCE", "2")]);
        command.envs([("WANTED", ""), ("FAILOVER", "OK")]).envs(variables.iter().copied());
        let printed = output(&mut command);
        assert_eq!(printed.code, Some(1), "{}", printed.text());
        printed
    }

    /// Returns how often the last run has sent a command.
    fn count(&self, command: &str) -> usize {
        let commands = fs::read_to_string(self.folder.path().join("commands")).expect("a file");
        commands.matches(command).count()
    }
}

#[test]
#[ignore = "slow: .ci/run long"]
fn the_script_stops_before_it_can_do_harm() {
    let outage = Outage::new(NO_QUORUM);
    let no_copy = ["--no-copy"];

    let printed = outage.run(&no_copy, &[("WANTED", "secret")], "");
    printed.has(&["Cannot log in to 10.40.2.", "NOAUTH", "Nothing has been changed"]);
    assert_eq!(outage.count(FAILOVER), 0);

    // The operator claims to have copied the files, and then a dump, but the folders stay empty.
    outage.write("replies.txt", &outage.replies.replace("aof_enabled", SAVED));
    for (answers, dumps) in [("none\nnone\n\n", 0), ("none\nnone\nnone\n\n", 1)] {
        let printed = outage.run(&[], &[], answers);
        printed.has(&["> Copy ", "That folder has no complete copy", "Stopped in step 1"]);
        assert_eq!(outage.count("bgsave"), dumps);
        assert_eq!(outage.count(FAILOVER), 0);
    }

    outage.write("replies.txt", &outage.replies.replacen("role:slave", "role:master", 1));
    let printed = outage.run(&no_copy, &[], "");
    printed.has(&["The state has changed", "role:slave", "Nothing has been changed"]);
    assert_eq!(outage.count(FAILOVER), 0);
    outage.write("replies.txt", &outage.replies);

    let printed = outage.run(&no_copy, &[("FAILOVER", "(error) NOPERM no")], "");
    printed.has(&["The command failed on 10.40.2.23:26379: (error) NOPERM", "Stopped in step 2"]);
    assert_eq!(outage.count(FAILOVER), 1);

    // The failover is accepted, but no replica ever becomes a master.
    let login = [("WANTED", "secret"), ("REDISCLI_AUTH", "secret"), ("REDIS_USER", "ops")];
    let printed = outage.run(&no_copy, &login, "");
    printed.has(&["Wait until one of", "has not happened within 2 s", "Stopped in step 2"]);
    printed.has(&["slotscope what-if redis://10.40.2.11:6379 redis://"]);
    printed.lacks(&["> Start", "secret"]);
    assert_eq!(outage.count(FAILOVER), 1);
}

#[test]
#[ignore = "slow: .ci/run long"]
fn the_script_says_why_it_cannot_save_and_gets_around_a_refusal() {
    let outage = Outage::new(NO_QUORUM);
    let no_files = "none\nnone\nnone\n";
    let idle = outage.replies.replace("aof_enabled", SAVED);

    outage.write("replies.txt", &idle.replace("bgsave_status:ok", "bgsave_status:err"));
    let printed = outage.run(&[], &[], no_files);
    printed.has(&["BGSAVE failed on 10.40.2.", "> Free disk space"]);
    printed.lacks(&["The state has changed"]);

    outage.write("replies.txt", &idle);
    let printed = outage.run(&[], &[("BGSAVE", "(error) MASTERDOWN")], no_files);
    printed.has(&["from the host of 10.40.2."]);
    let lifted = "stale-data yes\nbgsave\nconfig set replica-serve-stale-data no";
    assert_eq!(outage.count(lifted), 1);
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn a_copy_needs_every_part_of_its_files() {
    let library = include_str!("../../../src/analysis/advice/script/library.sh");
    let (functions, _) = library.split_once("\ncase ${1:-} in").expect("the end of the functions");
    let is_accepted = |files: &[(&str, &[u8])]| {
        let folder = tempfile::tempdir().expect("a folder");
        for (name, contents) in files {
            fs::write(folder.path().join(name), contents).expect("a file");
        }
        let script = format!("patience='' server_user=''\n{functions}\nfolder=.; has_data_files");
        output(Command::new("sh").args(["-c", &script]).current_dir(&folder)).code == Some(0)
    };
    let dump = ("a.1.base.rdb", &b"REDIS0011\xff12345678"[..]);
    let manifest = b"file a.1.base.rdb seq 1 type b\nfile a.1.incr.aof seq 1 type i\n";
    let manifest = ("a.manifest", &manifest[..]);
    let increment = ("a.1.incr.aof", &b""[..]);
    assert!(is_accepted(&[("dump.rdb", dump.1)]) && is_accepted(&[dump, increment, manifest]));
    assert!(is_accepted(&[("appendonly.aof", b"*1\r\n")]));
    assert!(!is_accepted(&[("dump.rdb", b"REDIS0011 cut off")]) && !is_accepted(&[("x.aof", b"")]));
    for part in [[dump, manifest], [increment, manifest], [dump, increment]] {
        assert!(!is_accepted(&part), "{part:?}");
    }
}

#[test]
#[ignore = "slow: .ci/run long"]
fn the_script_does_not_start_a_master_without_files_unasked() {
    let outage = Outage::new("cluster/link-down-for-hours.txt");
    let warning = "10.20.0.1:6379 would start empty";
    let next_prompt = "> Copy the data files of 10.20.0.4";

    let printed = outage.run(&[], &[], "1\nnone\nno\n");
    printed.has(&[warning, "promote a replica", "Stopped in step 1"]);
    printed.lacks(&[next_prompt]);
    outage.run(&[], &[], "1\nnone\nlose\n").has(&[warning, next_prompt]);

    // The other plan keeps the data of the replica.
    let printed = outage.run(&[], &[], "2\nnone\n");
    printed.has(&[next_prompt]);
    printed.lacks(&[warning]);
}

#[test]
#[ignore = "not in the sample: .ci/run rest"]
fn the_script_expects_no_role_of_replicas_that_a_sentinel_chooses_from() {
    let outage = Outage::new(NO_QUORUM);
    let script = fs::read_to_string(outage.folder.path().join("plan.sh")).expect("a file");
    let (_, steps) = script.split_once("\n    fail_over ").expect("a failover");
    assert!(steps.contains("manually") && !steps.contains("expect_role"), "{steps}");
}

#[test]
#[ignore = "needs shellcheck: .ci/run servers"]
fn shellcheck_accepts_the_script() {
    let outage = Outage::new(NO_QUORUM);
    // A plan uses only some of the functions.
    let mut command = Command::new("shellcheck");
    let printed =
        output(command.args(["--exclude=SC2317,SC2329", "plan.sh"]).current_dir(&outage.folder));
    assert_eq!(printed.code, Some(0), "{}", printed.text());
}
