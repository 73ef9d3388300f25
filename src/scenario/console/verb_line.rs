//! Parses the arguments of the console's own commands.

use super::{Request, VERBS, find_node, node_names, parse_time, with_ip_and_port};
use super::{files, launch::Launch, shell};
use crate::typed;
use engine::base::{Dur, Error, error};
use engine::redis::server::command;
use engine::redis::tools::cli::{CommandLine, has_subcommand};
use engine::world::plan::{Action, Plan};

/// A line that starts with one of the [`VERBS`].
pub(super) struct VerbLine<'a> {
    pub verb: &'a str,
    pub arguments: &'a [String],
    /// The whole line, as it was typed.
    pub text: &'a str,
    pub plan: &'a Plan,
}

impl VerbLine<'_> {
    pub fn parse(&self) -> Result<Request, Error> {
        Ok(match (self.verb, self.arguments) {
            ("go", _) => Request::GoTo(self.text_after_verb()),
            ("slot", [slot, ..]) => Request::Slot(slot.clone()),
            ("save", [_, ..]) => Request::Save(self.text_after_verb()),
            ("name", [_, ..]) => Request::Name(self.text_after_verb()),
            ("steps", _) => Request::Steps,
            ("help", _) => Request::Help,
            _ => Request::Do(self.actions()?),
        })
    }

    fn actions(&self) -> Result<Vec<Action>, Error> {
        match self.verb {
            "kill" => self.kill(),
            "start" => self.for_every_node(|node| Action::Start { node, wipe: false }),
            "start-empty" => self.for_every_node(|node| Action::Start { node, wipe: true }),
            "restart" => self.for_every_node(|node| Action::Restart { node, wipe: false }),
            "stop" => self.for_every_node(|node| Action::Terminate { node }),
            "power-loss" => self.for_every_node(|node| Action::Crash { node }),
            "pause" => self.for_every_node(|node| Action::Pause { node }),
            "resume" => self.for_every_node(|node| Action::Resume { node }),
            "fill-disk" => self.for_every_node(|node| Action::DiskFull { node, full: true }),
            "free-disk" => self.for_every_node(|node| Action::DiskFull { node, full: false }),
            "rm" => self.removals(),
            _ => Ok(vec![self.single_action()?]),
        }
    }

    /// Also accepts a signal, as the shell's `kill` does.
    fn kill(&self) -> Result<Vec<Action>, Error> {
        let (signal, arguments) = match self.arguments {
            [option, signal, nodes @ ..] if option == "-s" => (signal.as_str(), nodes),
            [option, nodes @ ..] if option.starts_with('-') => (&option[1..], nodes),
            _ => return self.for_every_node(|node| Action::Kill { node }),
        };
        let action: fn(String) -> Action = match signal.to_uppercase().trim_start_matches("SIG") {
            "KILL" | "9" => |node| Action::Kill { node },
            "TERM" | "15" => |node| Action::Terminate { node },
            "STOP" | "19" => |node| Action::Pause { node },
            "CONT" | "18" => |node| Action::Resume { node },
            _ => {
                return Err(error!(
                    "`kill` can send the signals KILL, TERM, STOP and CONT.",
                    "`kill` 只能发送 KILL、TERM、STOP 和 CONT 信号。"
                ));
            }
        };
        VerbLine { arguments, ..*self }.for_every_node(action)
    }

    fn single_action(&self) -> Result<Action, Error> {
        Ok(match (self.verb, self.arguments) {
            ("cut", _) => self.cut()?,
            ("heal", []) => Action::Heal { from: Vec::new(), to: Vec::new() },
            ("heal", [word]) if word == "all" => Action::Heal { from: Vec::new(), to: Vec::new() },
            ("heal", hosts) => {
                Action::Heal { from: self.hosts(hosts)?, to: self.hosts_except(&[]) }
            }
            ("slow", [host, time]) => {
                let from = vec![self.host(host)?];
                Action::Slow { to: self.hosts_except(&from), from, extra: parse_duration(time)? }
            }
            ("clock", [node, time]) => {
                Action::ClockJump { node: self.node(node)?, by_us: parse_time(time)? }
            }
            ("busy", [node, time]) => {
                Action::Busy { node: self.node(node)?, time: parse_duration(time)? }
            }
            ("slow-disk", [node, time]) => {
                Action::SlowDisk { node: self.node(node)?, extra: parse_duration(time)? }
            }
            ("error", [node, command, text @ ..]) => {
                let node = self.node(node)?;
                if command::lookup(command.as_bytes()).is_none() {
                    return Err(error!("Unknown command `{command}`", "没有命令 `{command}`"));
                }
                let error = (!text.is_empty()).then(|| text.join(" "));
                Action::Error { node, command: command.clone(), error }
            }
            ("redis-cli", words) => parse_redis_cli(words, self.plan)?,
            ("redis-server" | "redis-sentinel", words) => Action::Start {
                node: Launch::parse(self.verb, words)?.node(self.plan)?,
                wipe: false,
            },
            ("cp", [from, to]) => Action::Copy { from: self.file(from)?, to: self.file(to)? },
            _ => return Err(self.usage()),
        })
    }

    fn for_every_node(&self, action: fn(String) -> Action) -> Result<Vec<Action>, Error> {
        if self.arguments.is_empty() {
            return Err(self.usage());
        }
        self.arguments.iter().map(|word| self.node(word).map(action)).collect()
    }

    fn cut(&self) -> Result<Action, Error> {
        let mut sides = self.arguments.splitn(2, |word| word == "from" || word == "to");
        let from = self.hosts(sides.next().unwrap_or_default())?;
        if from.is_empty() {
            return Err(self.usage());
        }
        let to = match sides.next() {
            Some(to) => self.hosts(to)?,
            None => self.hosts_except(&from),
        };
        let is_one_way = self.arguments.iter().any(|word| word == "to");
        Ok(Action::Cut { from, to, both: !is_one_way })
    }

    fn removals(&self) -> Result<Vec<Action>, Error> {
        let mut actions = Vec::new();
        for word in self.arguments.iter().filter(|word| !word.starts_with('-')) {
            actions.push(Action::Remove { file: self.file(word)? });
        }
        if actions.is_empty() { Err(self.usage()) } else { Ok(actions) }
    }

    fn usage(&self) -> Error {
        let verb = self.verb;
        let form = VERBS.iter().find(|known| known.word == verb).map_or("", |known| known.form);
        error!("Usage: {verb} {form}", "用法：{verb} {form}")
    }

    fn text_after_verb(&self) -> String {
        self.text[self.verb.len()..].trim().to_string()
    }

    /// Returns the name of the node that has this name or port.
    fn node(&self, word: &str) -> Result<String, Error> {
        Ok(self.plan.nodes[find_node(self.plan, word)?].name.clone())
    }

    /// Like [`VerbLine::node`], but also accepts a client.
    fn host(&self, word: &str) -> Result<String, Error> {
        let is_client = self.plan.clients.iter().any(|client| client.name == word);
        if is_client { Ok(word.into()) } else { self.node(word) }
    }

    fn hosts(&self, words: &[String]) -> Result<Vec<String>, Error> {
        words.iter().map(|word| self.host(word)).collect()
    }

    fn hosts_except(&self, excluded: &[String]) -> Vec<String> {
        let clients = self.plan.clients.iter().map(|client| client.name.as_str());
        let all = node_names(self.plan).chain(clients).map(String::from);
        all.filter(|name| !excluded.contains(name)).collect()
    }

    fn file(&self, word: &str) -> Result<String, Error> {
        files::parse_name(&with_ip_and_port(word, self.plan), self.plan)
    }
}

pub fn parse_duration(text: &str) -> Result<Dur, Error> {
    match u64::try_from(parse_time(text)?) {
        Ok(us) => Ok(Dur(us)),
        Err(_) => Err(error!("The duration must not be negative.", "时长不能是负数")),
    }
}

fn parse_redis_cli(words: &[String], plan: &Plan) -> Result<Action, Error> {
    let mut words: Vec<String> = words.iter().map(|w| with_ip_and_port(w, plan)).collect();
    for at in 1..typed::count_options(&words) {
        if words[at - 1] == "-p"
            && let Some(sentinel) = shell::tutorial_sentinel(plan, &words[at])
        {
            words[at].clone_from(&plan.nodes[sentinel].name);
        }
    }
    // In a Redis command, braces may be a key's hash tag.
    if has_subcommand(&words) {
        words = words.iter().map(|w| with_addresses(w, plan)).collect();
    }
    let words = typed::redis_cli_with_nodes(&words, &plan.nodes);
    CommandLine::parse(&words)?;
    let answers = if has_subcommand(&words) { vec!["yes".into()] } else { Vec::new() };
    Ok(Action::RedisCli { words, answers })
}

/// Replaces `{n3}` in an argument of redis-cli with the address of n3.
fn with_addresses(word: &str, plan: &Plan) -> String {
    let mut out = word.to_string();
    for node in &plan.nodes {
        out = out.replace(&format!("{{{}}}", node.name), &node.addr().to_string());
    }
    out
}
