//! Invisible and full-width characters around any name, in any kind of input, give the clean result
//! or an error that names the character. In Redis keys, they give a note that names it.

use std::fs;
use std::path::Path;

use engine::base::Rng;

use super::{NODES, WHAT_IF};
use crate::support::program::{Output, output, program};
use testkit::sweep;

const SEED: u64 = 1;

const INVISIBLE: &str = "\u{ad}\u{34f}\u{61c}\u{180e}\u{200b}\u{200c}\u{200d}\u{200e}\u{200f}\
                         \u{202a}\u{202e}\u{2060}\u{2066}\u{3164}\u{fe0f}\u{feff}\u{e0020}\u{e0100}";
const SPACES: &str = "\u{a0}\u{1680}\u{2002}\u{2007}\u{2009}\u{2028}\u{202f}\u{205f}\u{3000}";

/// A command and its files. Names stand between `«` and `»`, in the files or in the arguments.
#[derive(Clone, Debug)]
struct Sample {
    arguments: Vec<String>,
    files: Vec<(&'static str, String)>,
    /// Whether the names are Redis keys.
    has_keys: bool,
}

/// The position of a name's `«`.
#[derive(Clone, Copy)]
struct Mark {
    source: Source,
    offset: usize,
}

#[derive(Clone, Copy)]
enum Source {
    Argument(usize),
    File(usize),
}

impl Sample {
    fn new(command: &str, files: &[(&'static str, &str)]) -> Sample {
        let arguments = shlex::split(command).expect("balanced quotes");
        let files = files.iter().map(|&(name, text)| (name, text.to_string())).collect();
        Sample { arguments, files, has_keys: false }
    }

    fn of_keys(command: &str, text: &str) -> Sample {
        Sample { has_keys: true, ..Sample::new(command, &[("keys", text)]) }
    }

    fn marks(&self) -> Vec<Mark> {
        let arguments = self.arguments.iter().zip((0..).map(Source::Argument));
        let files = self.files.iter().map(|(_, text)| text).zip((0..).map(Source::File));
        let mut marks = Vec::new();
        for (text, source) in arguments.chain(files) {
            marks.extend(text.match_indices('«').map(|(offset, _)| Mark { source, offset }));
        }
        marks
    }

    fn text_mut(&mut self, source: Source) -> &mut String {
        match source {
            Source::Argument(index) => &mut self.arguments[index],
            Source::File(index) => &mut self.files[index].1,
        }
    }

    /// Runs the command without the marks. The file `out.svg` counts as output.
    fn run(&self, dir: &Path) -> Output {
        let unmarked = |text: &String| text.replace(['«', '»'], "");
        for (name, text) in &self.files {
            fs::write(dir.join(name), unmarked(text)).expect("written");
        }
        let picture = dir.join("out.svg");
        fs::write(&picture, "").expect("written");
        let mut result = output(program(self.arguments.iter().map(unmarked)).current_dir(dir));
        result.out += &fs::read_to_string(picture).expect("a file");
        result
    }

    fn check(&self) {
        let dir = tempfile::tempdir().expect("a folder");
        let clean = self.run(dir.path());
        assert_ne!(clean.code, Some(2), "{}", clean.text());

        let marks = self.marks();
        let mut renamed = self.clone();
        let text = renamed.text_mut(marks[0].source);
        *text = text.replacen('»', "x", 1);
        let has_effect = !is_same(&renamed.run(dir.path()), &clean);
        assert!(has_effect, "the first name has no effect: {self:?}");

        let cases = std::env::var("SLOTSCOPE_FUZZ_CASES").ok().and_then(|n| n.parse().ok());
        let rounds = cases.map_or(1, |cases: usize| cases.div_ceil(100_000));
        let mut rng = self.own_rng();
        for Mark { source, offset } in sweep::every(4, marks) {
            for garbling in sweep::every(2, GARBLINGS.repeat(rounds)) {
                let mut garbled = self.clone();
                let character = garble(garbled.text_mut(source), offset, garbling, &mut rng);
                garbled.assert_read_or_named(character, &garbled.run(dir.path()), &clean);
            }
        }
    }

    /// Returns random numbers that differ from those of every other sample.
    fn own_rng(&self) -> Rng {
        let files = String::from_iter(self.files.iter().map(|(_, text)| format!("\0{text}")));
        Rng::named(SEED, &(self.arguments.join("|") + &files))
    }

    fn assert_read_or_named(&self, character: char, got: &Output, clean: &Output) {
        let is_named = got.text().contains(&format!("U+{:04X} (", u32::from(character)));
        let is_reported = is_named && (self.has_keys || got.code == Some(2));
        let is_clean_but_noted =
            is_named && got.code == clean.code && without_notes(got) == without_notes(clean);
        // A byte order mark at the start of a file is not part of a key.
        let may_be_clean =
            !self.has_keys || self.files.iter().any(|(_, text)| text.starts_with('\u{feff}'));
        let is_right = is_reported || is_clean_but_noted || may_be_clean && is_same(got, clean);
        assert!(is_right, "{character:?} in {self:?}:\n{}\nclean:\n{}", got.text(), clean.text());
    }
}

fn is_same(got: &Output, clean: &Output) -> bool {
    got.code == clean.code && got.out == clean.out
}

/// Removes the note about a name with only one spelling, and the comments that `new` writes.
fn without_notes(output: &Output) -> Vec<&str> {
    let is_note = |line: &str| line.contains("is kept as part of") || line.starts_with('#');
    output.out.lines().filter(|line| !line.is_empty() && !is_note(line)).collect()
}

#[derive(Clone, Copy)]
enum Garbling {
    /// One of these characters before or after the name.
    Add(&'static str),
    /// One character of the name, or the one before or after it, in its full-width form.
    Widen,
}

const GARBLINGS: [Garbling; 3] = [Garbling::Add(INVISIBLE), Garbling::Add(SPACES), Garbling::Widen];

/// Garbles the name whose `«` is at `start`. Returns the new character.
fn garble(text: &mut String, start: usize, garbling: Garbling, rng: &mut Rng) -> char {
    let end = start + text[start..].find('»').expect("the end of the name");
    let mut pick = |count: usize| rng.below(count as u32) as usize;
    match garbling {
        Garbling::Add(choices) => {
            let choices: Vec<char> = choices.chars().collect();
            let character = choices[pick(choices.len())];
            text.insert([start, end][pick(2)], character);
            character
        }
        Garbling::Widen => {
            let around = start.saturating_sub(1)..(end + '»'.len_utf8() + 1).min(text.len());
            let can_widen = |&at: &usize| matches!(text.as_bytes()[at], b' '..=b'{' | b'}');
            let places: Vec<usize> = around.filter(can_widen).collect();
            let at = places[pick(places.len())];
            let character = match text.as_bytes()[at] {
                b' ' => '\u{3000}',
                b'"' => ['“', '”'][pick(2)],
                ascii => char::from_u32(0xfee0 + u32::from(ascii)).expect("a full-width form"),
            };
            text.replace_range(at..=at, &character.to_string());
            character
        }
    }
}

/// Marks the last occurrence of each name.
fn marked(text: &str, names: &[&str]) -> String {
    let mut text = text.to_string();
    for name in names {
        let at = text.rfind(name).unwrap_or_else(|| panic!("no {name} in {text}"));
        text.replace_range(at..at + name.len(), &format!("«{name}»"));
    }
    text
}

#[test]
fn reads_or_names_lookalikes_in_host_maps() {
    let rows = "10.0.0.1,h1,机架1,z1\n10.0.0.2,h2,r2,z2\n10.0.0.3,h3,r3,z3\n10.0.0.5,h4,r3,z3\n\
                10.0.0.6,h5,r2,z2\n«10.0.0.4»,«h1»,«机架1»,«z1»\n";
    let with_header = format!("«node»,«host»,«rack»,«zone»\n{rows}");
    for map in sweep::every(3, [rows.replace(',', " "), rows.replace(',', ";"), with_header]) {
        Sample::new(&format!("{WHAT_IF} nodes --hosts map"), &[("nodes", NODES), ("map", &map)])
            .check();
    }
}

#[test]
#[ignore = "not in the sample: .ci/run rest"]
fn reads_or_names_lookalikes_in_tables_of_nodes() {
    let names = ["10.0.0.4", "0c5f26fb31c0368e4d81d33d42036cd29963ab53", "slave", "5461-10922"];
    let nodes = marked(&NODES.replace("10.0.0.1:6379@16379", "10.0.0.4:6380@16380"), &names);
    let conf = format!("{nodes}vars «currentEpoch» 3 lastVoteEpoch 0\n");
    let check = include_str!("../../fixtures/inputs/what-if/check-by-loopback.txt");
    let check = marked(check, &["10.0.0.3", &"1".repeat(40), "replicates"]);
    for text in [&conf, &check] {
        Sample::new(&format!("{WHAT_IF} nodes"), &[("nodes", text)]).check();
    }
    Sample::new("slot --nodes nodes a b c", &[("nodes", &marked(NODES, &["10.0.0.2"]))]).check();
}

#[test]
#[ignore = "not in the sample: .ci/run rest"]
fn reads_or_names_lookalikes_in_replies_of_sentinels() {
    for text in [
        include_str!("../../fixtures/inputs/what-if/two-machines.txt"),
        include_str!("../../fixtures/inputs/what-if/two-machines.raw"),
        include_str!("../../fixtures/inputs/what-if/two-machines.csv"),
    ] {
        let text = marked(text, &["cache", "10.0.0.2", "quorum"]);
        Sample::new(&format!("{WHAT_IF} replies"), &[("replies", &text)]).check();
    }
}

#[test]
fn reads_or_names_lookalikes_in_scenarios() {
    let text = r#"
title = "测试：一"
end = "1500ms"
[«cluster»]
form = "«nodes.conf»"
«hosts» = ["«h1»", "h2", "h3", "«h1»"]
zones = ["一区1", "二区", "«一区1»"]
config = { "«cluster-node-timeout»" = 500, cluster-announce-hostname = "«db»" }
[[node]]
name = "«n2»"
rack = "«r1»"
[[client]]
name = "«shop»"
kind = "app"
rate = 1
host = "«h2»"
[[step]]
at = "«1s»"
do.kill = ["«host:h1»", "zone:一区1"]
[[step]]
at = "1s"
do.command = { node = "«n2»", run = "«CLUSTER» «FORGET» «{n5.id}»" }
expect.role = { "«n2»" = "«master»" }
"#;
    Sample::new("run s.toml", &[("s.toml", text)]).check();
}

#[test]
fn reads_or_names_lookalikes_in_configuration_files() {
    let scenario = r#"
title = "t"
end = "1s"
[replication]
ips = "10.0.0.N"
hosts = ["db1", "db2"]
conf-files = ["«1.conf»", "2.conf"]
[sentinel]
conf-files = ["s.conf"]
form = "replicas"
"#;
    let sentinel = "sentinel resolve-hostnames yes\n«sentinel» «monitor» «cache» «db1» 6379 1\n\
                    sentinel failover-timeout «cache» 10000\n";
    let files = [
        ("s.toml", scenario),
        ("1.conf", "«include» «all.conf»\nreplica-announce-ip «db1»\n"),
        ("2.conf", "«replicaof» «db1» «6379»\n"),
        ("all.conf", "repl-diskless-sync «no»\nprotected-mode no\n"),
        ("s.conf", sentinel),
    ];
    Sample::new("run s.toml", &files).check();
}

#[test]
fn reads_or_names_lookalikes_in_the_sources_of_new() {
    let compose = r#"services:
  db«1»:
    image: redis:7.0
  db2:
    image: «redis»:7.0
    command: redis-server /r.conf --replicaof «db1» «6379»
    volumes: ["«./r.conf»:/r.conf"]
"#;
    let files = [("c.yml", compose), ("r.conf", "«repl-timeout» «7»\n")];
    Sample::new("new --from c.yml", &files).check();
    Sample::new("new --from nodes", &[("nodes", &marked(NODES, &["10.0.0.2"]))]).check();
}

#[test]
fn reads_or_names_lookalikes_in_logs() {
    let events = [
        "# «+sdown» master «cache» «10.0.0.1» 6379",
        "# +odown master «cache» 10.0.0.1 «6379» #quorum 2/2",
        "# +switch-master «cache» 10.0.0.1 6379 «10.0.0.2» 6379",
    ];
    for (before, after) in [("", ""), ("«s1» | ", ""), ("{\"pod\":\"«s1»\",\"log\":\"", "\"}")]
    {
        let mut log = String::new();
        for (second, event) in events.iter().enumerate() {
            log += &format!("{before}1:X 20 Dec 2026 10:00:0{second}.000 {event}{after}\n");
        }
        Sample::new("ingest -v s.log", &[("s.log", &log)]).check();
    }
}

#[test]
fn reads_or_names_lookalikes_in_known_violations() {
    let known =
        "«newer-claim-wins»: «n2», which has «epoch» 9, gave slots up to «n5», which has 8\n";
    Sample::new("hunt hunt/cluster --seeds 52..52 --known known", &[("known", known)]).check();
}

#[test]
#[ignore = "not in the sample: .ci/run rest"]
fn reads_or_names_lookalikes_in_options() {
    let scenario = r#"
title = "t"
end = "2s"
[cluster]
form = "nodes.conf"
hosts = ["h1", "h2"]
[[step]]
at = "1s"
do.kill = "host:h1"
"#;
    let log = "1:M 20 Dec 2026 10:00:05.000 # Cluster state changed: fail\n";
    let files = [("s.toml", scenario), ("nodes", NODES), ("n1.log", log)];
    for command in [
        "lab s.toml --trials 1 --format csv --set «node».«n2».host=«h1» --sweep «hz»=«10»,20",
        "«what-if» nodes «--single» --trials «1» --node-timeout 200 --gate '«fatal» = «0»'",
        "ingest -v «n1.log» --fault '«n1»=20 Dec 2026 «10:00:00.000»'",
        "export s.toml --svg out.svg --at 1s --as «n2» --do '«kill» «n4»'",
    ] {
        Sample::new(command, &files).check();
    }
}

#[test]
#[ignore = "slow: .ci/run long"]
fn reads_or_names_lookalikes_in_keys() {
    Sample::of_keys("slot --keys keys", "«user:1»\n«用户:2»\n").check();
    Sample::of_keys("slot --keys keys", "```\n«user:1»\n```\n").check();
    Sample::of_keys("slot --keys keys", "1) \"«user:1»\"\n2) \"b\"\n").check();
    Sample::of_keys("slot --csv --keys keys", "key,count\n«user:1»,1\n").check();
    Sample::of_keys("slot --groups keys", "«user:1» «user:2»\n").check();
    Sample::of_keys("slot «user:1»", "").check();
    Sample::new("slot --csv --keys keys", &[("keys", "«key»,«count»\nuser:1,«12»\n")]).check();
}
