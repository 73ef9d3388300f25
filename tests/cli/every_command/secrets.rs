//! No command prints or writes a secret of its input. Every planted one begins with `made-up-`.
//! `serve` has its own story, in `operate::serve::secrets`.

use std::any::TypeId;
use std::fs;
use std::io::Read as _;
use std::path::{Path, PathBuf};
use std::process::Command;

use base64::prelude::*;
use rayon::prelude::*;

use super::run_in;
use crate::support::files::root;
use crate::support::program::{Output, optimised, output};

/// The SHA-256 of `made-up-InHash`, as `common.conf` has it.
const HASH: &str = "646d6aa6f27732f214933dd262c36a959f0328df595b3abbd16995e0da4cdf7c";

/// Stands for these options in a command.
const SET: &str = "--set 'node.n2.config.rename-command=KEYS made-up-InSet'";
const URL: &str = "redis://app:made-up-InUrl@127.0.0.1:1";

/// The commands of a row share a folder. All must end with the row's exit code.
const STORIES: &[(i32, &[&str])] = &[
    (0, &["run all.toml SET -v --trace trace --log logs --svg a.svg", "ingest logs -v --trace b"]),
    (0, &["run all.toml SET --json", "run all.toml SET --lang zh"]),
    (0, &["explain all.toml SET -v --budget 100000", "explain all.toml SET --json --budget 0"]),
    (0, &["explain locked.toml SET --budget 0 --save plan.toml"]),
    (
        0,
        &[
            "explain epoch-won-twice SET --set requirepass=made-up-A --set masterauth=made-up-A --report r",
        ],
    ),
    (0, &["hunt all.toml SET --seeds 1..1 --faults kill --report found -v"]),
    (3, &["hunt epoch-won-twice SET --seeds 1..1 --faults kill --save found.toml"]),
    (3, &["hunt epoch-won-twice SET --seeds 1..1 --faults kill --report found"]),
    (0, &["export all.toml SET --html a.html", "export inline.toml SET --html b.html"]),
    (0, &["export all.toml SET --at 750ms --view events --svg a.svg --until 1s --cast a.cast"]),
    (0, &["export all.toml SET --until 1s --animation a.svg"]),
    (
        0,
        &[
            "export all.toml --do 'n1> AUTH app made-up-InAcl' --then 1s --svg a.svg \
         --do 'redis-server --port 7100 --masterauth made-up-InTypedLine' --do 'save saved.toml'",
            "run saved.toml -v",
        ],
    ),
    (
        0,
        &[
            "export all.toml SET --sweep 'node.n1.config.user=a >made-up-InSweep,a >made-up-InFile' \
         --svg a.svg --until 1s --cast a.cast",
            "play inline.toml --sweep 'node.n1.config.user=a >made-up-A,a >made-up-B' \
         --picture b.svg",
        ],
    ),
    (0, &["play all.toml SET --at 750ms --picture a.svg", "learn all.toml SET --picture a.svg"]),
    (
        0,
        &[
            "lab all.toml SET --sweep 'node.n1.config.user=a >made-up-InSweep,a >made-up-InFile' \
         --trials 1 --out out --html a.html --svg a.svg -v",
            "lab merge out --html b.html --svg b.svg --json",
            "lab out --format csv",
        ],
    ),
    (0, &["lab all.toml SET --trials 1 --out out", "run out -v", "play out --picture a.svg"]),
    (0, &["lab inline.toml locked.toml --set fault=none --trials 1 --html a.html"]),
    (
        0,
        &[
            "lab budget inline.toml SET --timeouts 1s --trials 1 --pauses '1 p50=50ms max=1s' --svg a.svg --json",
        ],
    ),
    (0, &["lab versions inline.toml SET --versions redis-7.4,redis-8.8 --trials 1 --svg a.svg"]),
    (0, &["lab no-return inline.toml 'n_writes_lost = 0' SET --branches 2 --points 2 --svg a.svg"]),
    (0, &["what-if inline.toml --trials 1 --single -v", "new --from compose.yaml mine.toml"]),
    (1, &["run all.toml --set requirepass=made-up-InSet --set end=off"]),
    // The folders of release 0.1.8 have true passwords.
    (
        0,
        &[
            "lab merge stored -v --html a.html --svg a.svg",
            "lab stored-alone --json",
            "run stored-alone -v",
        ],
    ),
    // Mistakes, whose errors quote the input.
    (2, &["new --from URL", "slot --keys URL", "slot --nodes=URL a", "ingest URL", "what-if URL"]),
    (2, &["learn URL", "bench URL", "bench --keys URL", "bench --nodes URL"]),
    (2, &["run URL", "lessons URL", "scenarios URL", "verify URL", "what-if all.toml --hosts URL"]),
    (
        2,
        &[
            "run all.toml --password made-up-A",
            "run all.toml --set requirepass made-up-A",
            "run all.toml --requirepass=made-up-A",
            "run all.toml --set tls-key-file-pass=made-up-A",
            "lab all.toml --sweep tls-key-file-pass=made-up-A,made-up-B",
            "run all.toml --set requirepass=made-up-A --set masters=0",
            "run all.toml --set 'user=app on >made-up-A +nothing'",
            "run all.toml --set 'replication.config={requirepass=made-up-A}'",
            "lab all.toml --sweep requirepass=made-up-A,made-up-A",
            "play all.toml --sweep requirepass=made-up-A",
            "play all.toml --sweep requirepass=made-up-A,made-up-A",
            "play all.toml --sweep hz=9,10 --sweep requirepass=made-up-A,made-up-B",
            "export all.toml --svg a.svg --sweep requirepass=made-up-A,made-up-B,made-up-C",
            "serve --password made-up-A --config hz=never",
            "serve all.toml --password made-up-A",
            "export all.toml --svg a.svg --do 'n9> AUTH made-up-A'",
            "verify all.toml --set requirepass=made-up-A --set masters=0",
            "verify inline.toml --out out",
        ],
    ),
];

/// Options that write no secret, because nothing that they read has one, or that other tests cover.
const OTHER_PATHS: [&str; 18] = [
    "export --deploy",
    "export --site",
    "serve --install-shims",
    "scenarios --save",
    "lessons --svg",
    "lessons --replay",
    "slot --svg",
    "bench --svg",
    "slot --groups",
    "hunt --known",
    "what-if --save",
    "what-if --script",
    "verify --table",
    "--compare",
    "--report",
    "--server",
    "--verify",
    "--log",
];

const WRONG_CONF_LINES: [&str; 7] = [
    "requirepass made-up-A # production",
    "requirepass made-up-A made-up-B",
    "requirepass \"made-up-A made-up-B",
    "requirepas made-up-A",
    "requirepass=made-up-A",
    "requirepass\u{a0}made-up-A",
    "sentinel auth-pass made-up-A",
];

const WRONG_SCENARIO_LINES: [&str; 9] = [
    "config = { requirepass = made-up-A }",
    "config = { requirepass = \"made-up-A }",
    "config = { requirepass = “made-up-A” }",
    "config = { requirepass = 'made-up-A', hz = 'never' }",
    "config = { requirepas = 'made-up-A' }",
    "config = 'requirepass made-up-A'",
    "requirepass made-up-A",
    "[[step]]\nat = '1s'\ndo.command = 'CONFIG SET masterauth made-up-A'",
    "[[step]]\nat = '1s'\ndo.command = { node = 'n1', run = 'AUTH \"made-up-A' }",
];

fn files_below(path: &Path) -> Vec<PathBuf> {
    let Ok(entries) = fs::read_dir(path) else { return vec![path.into()] };
    entries.flat_map(|entry| files_below(&entry.expect("an entry").path())).collect()
}

/// Returns a new folder with the inputs.
fn inputs() -> tempfile::TempDir {
    let dir = tempfile::tempdir().expect("a folder");
    let fixtures = root().join("tests/fixtures/inputs/secrets");
    for file in files_below(&fixtures) {
        let copy = dir.path().join(file.strip_prefix(&fixtures).expect("a fixture"));
        fs::create_dir_all(copy.parent().expect("a folder")).expect("a folder");
        fs::copy(file, copy).expect("a copy");
    }
    dir
}

/// Returns the text of a file, followed by the run that a page has in compressed form.
fn readable(file: &Path) -> String {
    let mut text = String::from_utf8_lossy(&fs::read(file).expect("a file")).into_owned();
    if let Some((_, rest)) = text.split_once("id=\"recording\">") {
        let packed = BASE64_STANDARD.decode(rest.split('<').next().expect("data")).expect("base64");
        flate2::read::ZlibDecoder::new(&packed[..]).read_to_string(&mut text).expect("zlib");
    }
    text
}

/// Returns the first secret in a text.
fn leak(text: &str) -> Option<&str> {
    let start = text.find("made-up-").or(text.find(HASH))?;
    text[start..].split(|c: char| c != '-' && !c.is_alphanumeric()).next()
}

/// Runs the commands of a story, and returns all that is wrong.
fn problems_of(dir: &Path, code: i32, lines: &[&str]) -> Vec<String> {
    let given = files_below(dir);
    let mut problems = Vec::new();
    for line in lines {
        let words = shlex::split(&line.replace(" SET ", &format!(" {SET} ")).replace("URL", URL));
        let mut command = Command::new(optimised());
        command.args(words.expect("words")).current_dir(dir).env("COLUMNS", "1000");
        let printed = output(command.env("LC_ALL", "C.UTF-8"));
        problems.extend(leak(&printed.text()).map(|secret| format!("`{line}` prints {secret}")));
        if printed.code != Some(code) {
            problems.push(format!("`{line}` exits with {:?}: {}", printed.code, printed.text()));
        }
    }
    for file in files_below(dir).iter().filter(|file| !given.contains(file)) {
        let name = file.strip_prefix(dir).expect("a file").display();
        let first = lines[0];
        problems.extend(leak(&readable(file)).map(|it| format!("{name} of `{first}` has {it}")));
    }
    problems
}

#[test]
#[ignore = "slow: .ci/run long"]
fn no_command_prints_or_writes_a_secret() {
    let of_story = |(code, lines): &(i32, &[&str])| problems_of(inputs().path(), *code, lines);
    let mut problems: Vec<String> = STORIES.par_iter().flat_map(of_story).collect();
    let dir = inputs();
    let mut check = |scenario: &str, conf: &str| {
        let scenario = format!("title = 't'\n[replication]\n{scenario}\n");
        fs::write(dir.path().join("wrong.toml"), &scenario).expect("a file");
        fs::write(dir.path().join("wrong.conf"), conf).expect("a file");
        let found = problems_of(dir.path(), 2, &["run wrong.toml", "serve wrong.toml"]);
        problems.extend(found.iter().map(|problem| format!("{problem}\n{scenario}{conf}")));
    };
    for line in WRONG_CONF_LINES {
        check("conf-files = ['wrong.conf']", line);
    }
    for line in WRONG_SCENARIO_LINES {
        check(line, "");
    }
    assert!(problems.is_empty(), "{} problems:\n{}", problems.len(), problems.join("\n"));
}

#[test]
fn the_stories_have_every_command_and_every_option_with_a_path() {
    let lines = Vec::from_iter(STORIES.iter().flat_map(|(_, lines)| *lines));
    let program = slotscope::internal::command();
    let mut open = Vec::from_iter(program.get_subcommands().map(|it| (String::new(), it)));
    while let Some((parent, command)) = open.pop() {
        let name = format!("{parent}{}", command.get_name());
        let own = Vec::from_iter(lines.iter().filter(|line| line.starts_with(&name)));
        assert!(!own.is_empty(), "no story has `{name}`");
        for option in command.get_arguments() {
            let is_path = option.get_value_parser().type_id() == TypeId::of::<PathBuf>();
            let Some(long) = option.get_long().filter(|_| is_path) else { continue };
            let whole = format!("{name} --{long}");
            let is_excused = OTHER_PATHS.iter().any(|other| whole.ends_with(other));
            let is_used = own.iter().any(|line| line.contains(&format!("--{long}")));
            assert!(is_used || is_excused, "no story has `{whole}`");
        }
        open.extend(command.get_subcommands().map(|it| (format!("{name} "), it)));
    }
}

#[track_caller]
fn succeeds(dir: &Path, line: &str) -> Output {
    let printed = run_in(dir, line);
    assert_eq!(printed.code, Some(0), "{line}: {}", printed.text());
    printed
}

#[test]
#[ignore = "not in the sample: .ci/run rest"]
fn equal_secrets_stay_equal_and_their_text_changes_no_run() {
    let dir = inputs();
    let digest = |options: &str| {
        let json = succeeds(dir.path(), &format!("run all.toml --json --budget 0 {options}")).out;
        serde_json::from_str::<serde_json::Value>(&json).expect("JSON")["digest"].to_string()
    };
    let first = digest("");
    assert_eq!(digest("--set masterauth=made-up-InScenario"), first);
    assert_eq!(digest("--set masterauth=stand-in-1"), first);
    run_in(dir.path(), "run all.toml --set masterauth=made-up-Other")
        .has(&["is not the requirepass"]);

    for file in ["all.toml", "common.conf"].map(|name| dir.path().join(name)) {
        let text =
            readable(&file).replace("made-up-InScenario", "a-much-longer-password-than-that");
        fs::write(file, text).expect("a file");
    }
    assert_eq!(digest(""), first);
}

#[test]
fn a_typed_password_is_the_one_of_the_scenario() {
    let dir = inputs();
    let reply = |password: &str| {
        let line = format!("export all.toml --at 900ms --do 'n1> AUTH app {password}' --then 50ms");
        succeeds(dir.path(), &format!("{line} --svg -")).out
    };
    assert!(!reply("made-up-InAcl").contains("WRONGPASS"));
    assert!(reply("made-up-InScenario").contains("WRONGPASS"));
}

#[test]
fn a_folder_with_true_passwords_resumes() {
    let dir = inputs();
    let resume = |first_password: &str| {
        let sweep = format!("--sweep tls-key-file-pass={first_password},made-up-InFile");
        run_in(dir.path(), &format!("lab all.toml {sweep} --trials 2 --out stored --resume --json"))
    };
    resume("made-up-Other").has(&["belongs to another experiment"]);
    // Remove the last trial.
    let trials = dir.path().join("stored/trials-0-of-1.jsonl");
    let kept = String::from_iter(readable(&trials).split_inclusive('\n').take(3));
    fs::write(&trials, &kept).expect("a file");

    let resumed = resume("made-up-InSweep");
    assert_eq!((resumed.code, leak(&resumed.text())), (Some(0), None), "{}", resumed.text());
    let added = readable(&trials).strip_prefix(&kept).expect("the stored trials").to_string();
    assert_eq!((added.lines().count(), leak(&added)), (1, None));
    let merged = succeeds(dir.path(), "lab merge stored --format csv");
    assert_eq!(merged.out.matches("=stand-in-").count(), 4, "{}", merged.out);
}

#[test]
#[cfg(unix)]
#[ignore = "not in the sample: .ci/run rest"]
fn only_their_owner_can_read_the_files_for_real_servers() {
    use std::os::unix::fs::PermissionsExt as _;
    let dir = inputs();
    let printed = succeeds(dir.path(), "export inline.toml --deploy real --html page.html");
    assert_eq!(leak(&(printed.text() + &readable(&dir.path().join("page.html")))), None);
    let mut files = files_below(&dir.path().join("real"));
    files.retain(|file| leak(&readable(file)).is_some());
    // Two servers, three sentinels and the script.
    assert_eq!(files.len(), 6);
    for file in files {
        let mode = file.metadata().expect("a file").permissions().mode();
        assert_eq!(mode & 0o077, 0, "{}", file.display());
    }
}

const NODE: &str = "1111111111111111111111111111111111111111 10.0.0.1:7000@17000 myself,master - 0 0 1 \
                    connected 0-16383";

#[test]
#[ignore = "not in the sample: .ci/run rest"]
fn no_message_quotes_the_password_in_a_pasted_command() {
    let dir = tempfile::tempdir().expect("a folder");
    let damaged_node = NODE.replace("0 0 1", "0 x 1");
    for command in [
        "$ docker exec r1 sh -c 'redis-cli -a made-up-A cluster nodes'",
        "ssh db1 \"redis-cli --pass made-up-A --scan\"",
        "timeout 5 ./ask.sh -a made-up-A",
        "(error) ERR unknown command 'AUTH', with args beginning with: 'made-up-A'",
    ] {
        for reply in [NODE, &damaged_node, "name\ncache\nip\n10.0.0.1\nflags\nmaster", "user:1"] {
            fs::write(dir.path().join("paste.txt"), format!("{command}\n{reply}\n"))
                .expect("a file");
            for line in [
                "what-if paste.txt --single --trials 1 --node-timeout 200",
                "slot --nodes paste.txt a",
                "slot --keys paste.txt",
                "ingest paste.txt",
            ] {
                let printed = run_in(dir.path(), line).text();
                assert_eq!(leak(&printed), None, "{line}\n{command}\n{reply}\n{printed}");
            }
        }
    }
}

#[test]
fn ingest_blanks_the_secrets_in_logs() {
    let dir = tempfile::tempdir().expect("a folder");
    let log = "\
1:X 09 Jan 2027 10:00:00.100 # +monitor master m 10.0.0.1 6379 quorum 2
1:X 09 Jan 2027 10:00:01.100 # +set master m 10.0.0.1 6379 auth-pass made-up-A # made-up-B
1:X 09 Jan 2027 10:00:02.100 # +set master m 10.0.0.1 6379 rename-command CONFIG made-up-C
1:X 09 Jan 2027 10:00:03.100 # +set master m 10.0.0.1 6379 parallel-syncs 7
1:X 09 Jan 2027 10:00:04.100 # +set master m 10.0.0.1 auth-pass made-up-D
>>> 'sentinel auth-pass m made-up-E'
1:X 09 Jan 2027 10:00:05.100 # argv[1]: '\"made-up-F\"'
1:X 09 Jan 2027 10:00:06.100 # Unable to AUTH to MASTER: -ERR unknown command 'AUTH', with args \
beginning with: 'made-up-G'
";
    fs::write(dir.path().join("s1.log"), log).expect("a file");
    let mut text = succeeds(dir.path(), "ingest s1.log -v --trace trace").text();
    text += &succeeds(dir.path(), "ingest s1.log --json").text();
    let trace = readable(&dir.path().join("trace"));
    assert_eq!((leak(&text), leak(&trace)), (None, None), "{text}{trace}");
    for kept in ["auth-pass ***", "rename-command CONFIG ***", "parallel-syncs 7"] {
        assert!(trace.contains(kept), "{kept}: {trace}");
    }
}
