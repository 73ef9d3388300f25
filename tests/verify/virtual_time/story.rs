//! A short notation for scenarios that must hold on the model and on real servers.
//!
//! Each line of a story is a step. It has a time, and then either a line of TOML, or a node and a
//! command. `=> TEXT` after a command expects that text in the reply.
//!
//! ```text
//! 1s n1 SET k v
//! 2s do.kill = 'n1'
//! 3s n2 GET k => v
//! ```

use toml::Table;

use super::{Folder, server_of};
use crate::support::program::{Output, output, program};

pub const VERSIONS: [&str; 3] = ["redis-7.0", "redis-8.8", "valkey-9.1"];

#[derive(Clone)]
pub struct Story {
    /// The scenario without its steps.
    setup: Table,
    steps: Vec<Table>,
}

impl Story {
    /// One server, n1.
    pub fn single(lines: &str) -> Story {
        Story::new("replication.replicas = 0", lines)
    }

    /// The master n1 and its replica n2.
    pub fn pair(lines: &str) -> Story {
        Story::new("replication.replicas = 1", lines)
    }

    /// The masters n1 to n3 and their replicas n4 to n6.
    pub fn cluster(lines: &str) -> Story {
        Story::new("cluster = { masters = 3, replicas-per-master = 1, form = 'nodes.conf' }", lines)
    }

    pub fn new(deployment: &str, lines: &str) -> Story {
        let empty = Story { setup: parse("title = 'A story'"), steps: Vec::new() };
        let config = "enable-debug-command = 'yes', save = '', repl-diskless-sync-delay = 0";
        empty.with(deployment).config(config).then(lines)
    }

    /// Appends steps.
    pub fn then(mut self, lines: &str) -> Story {
        let lines = lines.lines().map(str::trim).filter(|line| !line.is_empty());
        self.steps.extend(lines.map(parse_step));
        self
    }

    /// Adds top-level keys or tables, given as TOML.
    pub fn with(mut self, keys: &str) -> Story {
        self.setup.extend(parse(keys));
        self
    }

    /// Sets directives on all servers, given as in an inline table.
    pub fn config(mut self, directives: &str) -> Story {
        let added = parse(&format!("config = {{ {directives} }}"));
        let added = added["config"].as_table().expect("a table").clone();
        let config = self.deployment().entry("config").or_insert(Table::new().into());
        config.as_table_mut().expect("a table").extend(added);
        self
    }

    pub fn version(mut self, version: &str) -> Story {
        self.deployment().insert("version".into(), version.into());
        self
    }

    /// Returns a copy that expects `text` in the reply to the last step.
    pub fn last_reply(&self, text: &str) -> Story {
        let mut story = self.clone();
        expect_reply(story.steps.last_mut().expect("a step"), text);
        story
    }

    pub fn scenario(&self) -> String {
        let mut scenario = self.setup.clone();
        scenario.insert("step".into(), self.steps.clone().into());
        scenario.to_string()
    }

    pub fn holds(&self, versions: &[&str]) {
        holds(versions, &self.scenario());
    }

    pub fn holds_on_the_model(&self, version: &str) -> Output {
        holds_on_the_model(version, &self.scenario())
    }

    pub fn holds_on_the_server(&self, version: &str) -> Output {
        holds_on_the_server(version, &self.scenario())
    }

    fn deployment(&mut self) -> &mut Table {
        let name = if self.setup.contains_key("cluster") { "cluster" } else { "replication" };
        self.setup[name].as_table_mut().expect("a deployment")
    }
}

/// Runs a scenario on the model of each version, and on the real programs of these versions.
pub fn holds(versions: &[&str], scenario: &str) {
    for version in versions {
        holds_on_the_model(version, scenario);
        holds_on_the_server(version, scenario);
    }
}

fn holds_on_the_server(version: &str, scenario: &str) -> Output {
    let server = server_of(version);
    let run = Folder::with(scenario).run("run", &server.path, &["-v"]);
    assert_eq!(run.code, Some(0), "{}: {}", server.path, run.text());
    run
}

fn holds_on_the_model(version: &str, scenario: &str) -> Output {
    let folder = Folder::with(scenario);
    let mut command = program(["run", "s.toml", "-v", "--version", version]);
    let run = output(command.current_dir(folder.path(".")));
    assert_eq!(run.code, Some(0), "{version}: {}", run.text());
    run
}

fn parse_step(line: &str) -> Table {
    let (at, rest) = line.split_once(' ').expect("a time");
    let is_toml = rest.starts_with("do.") || rest.starts_with("expect.");
    let mut step = if is_toml { parse(rest) } else { parse_command(rest) };
    step.insert("at".into(), at.into());
    step
}

/// Parses `NODE COMMAND` or `NODE COMMAND => TEXT`.
fn parse_command(line: &str) -> Table {
    if let Some((command, reply)) = line.split_once(" => ") {
        let mut step = parse_command(command);
        expect_reply(&mut step, reply);
        return step;
    }
    let (node, command) = line.split_once(' ').expect("a node");
    parse(&format!("do.command = {{ node = '{node}', run = '{command}' }}"))
}

fn expect_reply(step: &mut Table, text: &str) {
    let node = step["do"]["command"]["node"].as_str().expect("a node");
    let expectation = format!("expect.reply = {{ node = '{node}', contains = '{text}' }}");
    step.extend(parse(&expectation));
}

fn parse(text: &str) -> Table {
    text.parse().unwrap_or_else(|error| panic!("{error}"))
}
