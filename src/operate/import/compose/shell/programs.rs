//! Follows the programs of Redis, and those that start other programs.

use super::super::container::file_name;
use super::super::entrypoint::{ENTRYPOINT, is_for_the_image};
use super::super::placeholders::{UNKNOWN, is_empty, is_unknown};
use super::super::reference::is_name;
use super::super::server::{ComposeAddress, Creation};
use super::{CommandResult, Shell};

/// The file from which a server reads if its configuration is `-`.
const STANDARD_INPUT: &str = "/dev/stdin";

impl Shell<'_, '_> {
    /// Follows a command whose words have not been expanded yet.
    pub(super) fn command(&mut self, words: &[String], input: &str) -> CommandResult {
        let mut words = words;
        while let Some((first, rest)) = words.split_first() {
            match first.split_once('=') {
                Some((name, value)) if is_name(name) => {
                    let value = self.expand_word(value);
                    self.container.variables.set(name, value);
                }
                _ if matches!(&**first, "export" | "local" | "readonly" | "env") => {}
                _ => break,
            }
            words = rest;
        }
        let fields = self.expand_fields(words);
        let start = fields.iter().position(|field| !is_empty(field)).unwrap_or(fields.len());
        self.program(&fields[start..], input)
    }

    pub(super) fn program(&mut self, words: &[String], input: &str) -> CommandResult {
        self.nested(|shell| shell.dispatch(words, input))
    }

    fn dispatch(&mut self, words: &[String], input: &str) -> CommandResult {
        let Some((program, arguments)) = words.split_first() else {
            return CommandResult::printing("");
        };
        if let Some(body) = self.functions.get(program).cloned() {
            return self.with_arguments(arguments, |shell| shell.sequence(&body));
        }
        let operands: Vec<&str> =
            arguments.iter().map(String::as_str).filter(|word| !word.starts_with('-')).collect();
        let name = file_name(program).replace("valkey", "redis");
        match (name.as_str(), operands.as_slice()) {
            ("redis-server" | "redis-stack-server", _) => self.server(arguments, input),
            ("redis-sentinel", _) => {
                self.server(&[arguments, &["--sentinel".into()]].concat(), input)
            }
            ("redis-cli" | "redis-trib.rb" | "redis-trib", _) => self.redis_cli(arguments),
            ("sh" | "bash" | "ash" | "dash" | "zsh", _) => self.interpreter(arguments, input),
            ("." | "source", [path, ..]) => self.script_file(path, &arguments[1..]),
            ("supervisord", _) => self.supervisord(operands.first().copied()),
            ("eval", _) => self.script(&arguments.join(" ")),
            ("exec", _) => {
                let outcome = self.program(arguments, input);
                self.has_ended |= !arguments.is_empty() && !self.is_in_doubt;
                outcome
            }
            ("nohup" | "tini" | "dumb-init" | "sudo" | "ruby", _) => {
                let options = arguments.iter().take_while(|word| word.starts_with('-')).count();
                self.program(&arguments[options..], input)
            }
            ("gosu" | "su-exec" | "timeout", [_, ..]) => self.program(&arguments[1..], input),
            ("!", _) => {
                let outcome = self.program(arguments, input);
                CommandResult { success: outcome.success.map(|success| !success), ..outcome }
            }
            _ => match self.utility(&name, arguments, &operands, input) {
                Some(outcome) => {
                    self.wait_for(&name, &operands, input);
                    outcome
                }
                None => self.other_program(program, arguments),
            },
        }
    }

    /// Follows a script of the project or of the image.
    fn other_program(&mut self, program: &str, arguments: &[String]) -> CommandResult {
        if let Some(script) = self.container.script(program) {
            return self.run_in_subshell(arguments, &script);
        }
        let name = file_name(program);
        if self.is_script_of_the_image(program) {
            let arguments = &self.container.with_extra_flags(arguments);
            match arguments.first() {
                Some(first) if !is_for_the_image(first) => return self.program(arguments, ""),
                _ => self.container.start_image(arguments),
            }
            return CommandResult::unknown();
        } else if let Some(end) = arguments.iter().position(|word| word == "--") {
            // A wrapper, such as one that waits for a port.
            return self.program(&arguments[end + 1..], "");
        } else if name.ends_with(".sh") {
            self.container.read_required(program);
        }
        self.wait_for(name, &[], "");
        CommandResult::unknown()
    }

    /// Returns whether a well-known image starts its server with this program, and the project has
    /// not replaced it.
    fn is_script_of_the_image(&self, program: &str) -> bool {
        let scripts = [ENTRYPOINT, file_name(ENTRYPOINT), "/entrypoint.sh", "/run.sh"];
        let is_start_script = program.starts_with("/opt/bitnami/") || scripts.contains(&program);
        self.container.image.is_known() && is_start_script && !self.container.has_file(program)
    }

    /// Follows `sh -c SCRIPT`, `sh FILE`, or a script on standard input.
    fn interpreter(&mut self, arguments: &[String], input: &str) -> CommandResult {
        let is_option = |word: &&String| word.starts_with('-') || *word == "pipefail";
        let (options, rest) = arguments.split_at(arguments.iter().take_while(is_option).count());
        let has_script = options.iter().any(|word| !word.starts_with("--") && word.contains('c'));
        match rest {
            [script] if has_script => self.run_in_subshell(&[], script),
            [script, _name, rest @ ..] if has_script => self.run_in_subshell(rest, script),
            [path, rest @ ..] => self.script_file(path, rest),
            [] if input.is_empty() => {
                self.container.keep_running();
                CommandResult::printing("")
            }
            [] => self.run_in_subshell(&[], input),
        }
    }

    fn script_file(&mut self, path: &str, arguments: &[String]) -> CommandResult {
        match self.container.read(path) {
            Some(script) => self.run_in_subshell(arguments, &script),
            None => self.other_program(path, arguments),
        }
    }

    /// Follows a script in a shell of its own.
    fn run_in_subshell(&mut self, arguments: &[String], script: &str) -> CommandResult {
        let outcome = self.with_arguments(arguments, |shell| shell.script(script));
        self.has_ended = false;
        outcome
    }

    fn with_arguments(
        &mut self,
        new: &[String],
        work: impl FnOnce(&mut Self) -> CommandResult,
    ) -> CommandResult {
        let old = std::mem::replace(&mut self.arguments, new.to_vec());
        let outcome = work(self);
        self.arguments = old;
        outcome
    }

    /// Follows the commands in the configuration of supervisord.
    fn supervisord(&mut self, path: Option<&str>) -> CommandResult {
        let text = self.contents(path.unwrap_or("/etc/supervisor/conf.d/supervisord.conf"));
        if text.lines().any(|line| line.trim_start().starts_with("directory")) {
            self.container.dir = format!("/{UNKNOWN}");
        }
        let first = self.container.servers.len();
        for line in text.lines() {
            if let Some((key, command)) = line.split_once('=')
                && key.trim() == "command"
            {
                self.run_in_subshell(&[], command);
            }
        }
        if !text.lines().any(|line| line.replace(' ', "").starts_with("autorestart=false")) {
            self.container.supervise(first);
        }
        self.container.keep_running();
        CommandResult::printing("")
    }

    fn server(&mut self, arguments: &[String], input: &str) -> CommandResult {
        let mut arguments = arguments.to_vec();
        if let Some(dash) = arguments.iter().position(|word| word == "-" || word == STANDARD_INPUT)
        {
            self.write(STANDARD_INPUT, input.into());
            arguments.splice(dash..=dash, ["--include".into(), STANDARD_INPUT.into()]);
        }
        let before = self.container.servers.len();
        self.container.start_server(&arguments);
        // Another branch has started a server on this port, and it is unknown which one would run.
        self.container.is_uncertain |= self.is_in_doubt && self.container.servers.len() == before;
        CommandResult::printing("")
    }

    fn redis_cli(&mut self, arguments: &[String]) -> CommandResult {
        if arguments.iter().any(|word| word == "create") {
            let creation = self.creation(arguments);
            self.container.creations.push(creation);
        } else {
            let changes = [
                "replicaof",
                "slaveof",
                "meet",
                "replicate",
                "add-node",
                "monitor",
                "set",
                "setuser",
            ];
            self.container.is_uncertain |= arguments.iter().any(|word| is_one_of(word, &changes));
            // It may have been told to repeat its command, or to listen.
            self.container.keep_running();
        }
        CommandResult::unknown()
    }

    /// Reads the arguments of `redis-cli --cluster create`.
    fn creation(&self, arguments: &[String]) -> Creation {
        let variables = &self.container.variables;
        let password = variables.get("REDISCLI_AUTH").or(variables.get("VALKEYCLI_AUTH"));
        let password = password.map(String::from);
        let uses_tls = Some(arguments.iter().any(|word| word == "--tls"));
        let mut creation = Creation { nodes: Vec::new(), replicas: Some(0), password, uses_tls };
        let mut is_after_create = false;
        for (previous, word) in arguments.iter().zip(&arguments[1..]) {
            is_after_create |= previous == "create";
            let is_credential = is_one_of(previous, &["-a", "--pass", "-u", "--user"]);
            let may_be_address = word.contains(':') || is_unknown(word);
            if is_one_of(previous, &["-a", "--pass"]) {
                creation.password = Some(word.clone());
            } else if is_one_of(previous, &["--cluster-replicas", "--replicas"]) {
                creation.replicas = self.container.parse_number(previous, word);
            } else if is_after_create && may_be_address && !is_credential {
                creation.nodes.push(ComposeAddress::read(word));
            }
        }
        let mut options = arguments.iter().take_while(|word| *word != "create");
        let has_other_login = arguments.iter().any(|word| is_one_of(word, &["-u", "--user"]));
        if has_other_login || options.any(|word| is_unknown(word)) {
            creation.password = Some(UNKNOWN.into());
        }
        // An unknown word may be `--tls`, unless it is an address or a password.
        let may_be_option = |(previous, word): (&String, &String)| {
            is_unknown(word) && !word.contains(':') && !is_one_of(previous, &["-a", "--pass"])
        };
        let mut pairs = arguments.iter().zip(&arguments[1..]);
        let has_url = arguments.iter().any(|word| word == "-u");
        if is_unknown(&arguments[0]) || pairs.any(may_be_option) || has_url {
            creation.uses_tls = None;
        }
        creation
    }
}

fn is_one_of(word: &str, names: &[&str]) -> bool {
    names.iter().any(|name| word.eq_ignore_ascii_case(name))
}
