//! An operator who runs a script against a simulated deployment, and takes its manual steps. The
//! functions of the script are imitated here. `real/judge.py` runs them in a real shell.

use slotscope::base::Dur;
use slotscope::trace::HostId;
use slotscope::world::plan::Action;

use super::truth::Truth;

/// After this many seconds, the operator gives up on a wait.
const PATIENCE: u32 = 200;

pub struct Shell<'a> {
    pub truth: &'a mut Truth,
    /// Variables such as `${HOST1:?}`, with their values.
    pub variables: Vec<(String, String)>,
    /// The processes that the script knows by another name than their address.
    pub aliases: Vec<(String, HostId)>,
}

impl Shell<'_> {
    pub fn new(truth: &mut Truth) -> Shell<'_> {
        Shell { truth, variables: Vec::new(), aliases: Vec::new() }
    }

    /// Gives a process the variables with this number.
    pub fn set_address(&mut self, number: &str, node: HostId) {
        let address = self.truth.address(node);
        let (host, port) = address.split_once(':').expect("an address");
        self.variables.push((format!("${{HOST{number}:?}}"), host.into()));
        self.variables.push((format!("${{PORT{number}:?}}"), port.into()));
    }

    /// Follows the only plan of a script. The error is the line at which it stopped.
    pub fn follow(&mut self, script: &[&str]) -> Result<(), String> {
        let body = script.iter().skip_while(|line| **line != "plan_1() {").skip(1);
        for line in body.take_while(|line| **line != "}") {
            if self.run(line.trim()).is_none() {
                return Err(line.to_string());
            }
        }
        Ok(())
    }

    /// Runs the script of a question, and returns its output.
    pub fn ask(&mut self, script: &[&str]) -> String {
        let script = script.join("\n").replace("\\\n", "");
        let mut output = String::new();
        for part in script.split("for n in ").skip(1) {
            let (addresses, body) = part.split_once("; do").expect("a loop");
            for address in addresses.split_whitespace() {
                for ask in body.split(';').filter_map(|ask| ask.trim().strip_prefix("ask ")) {
                    let words = shlex::split(ask).expect("balanced quotes");
                    output += &format!("{address}> {}\n", words.join(" "));
                    let node = self.truth.node(address).expect("the address of a node");
                    output +=
                        &self.truth.reply(node, &Vec::from_iter(words.iter().map(String::as_str)));
                }
            }
        }
        output
    }

    fn run(&mut self, line: &str) -> Option<()> {
        if let Some((variable, value)) = line.split_once("=$(") {
            let value = self.words(&format!("\"$({value}\""))?.concat();
            self.variables.push((format!("${variable}"), value));
            return Some(());
        }
        let words = self.words(line)?;
        match Vec::from_iter(words.iter().map(String::as_str))[..] {
            ["check_state" | "step", ..] => {}
            ["rescue_memory" | "copy_memory" | "copy_files", ..] => {}
            ["give_up_memory" | "expect_files", ..] => {}
            ["manually", instruction] => {
                self.take_manual_step(instruction.trim_end_matches('.'))?
            }
            ["pause", seconds, _] => self.truth.advance(Dur::secs(seconds.parse().ok()?)),
            ["run", address, ref command @ ..] => drop(self.send(address, command)?),
            ["try", address, ref command @ ..] => drop(self.send(address, command)),
            ["wait_for", _, ref condition @ ..] => self.wait(|shell| shell.holds(condition))?,
            ["expect_role", role, ref addresses @ ..] => {
                let role = format!("role:{role}");
                for address in addresses {
                    self.wait(|shell| shell.holds(&["shows", address, &role, "info"]))?;
                }
            }
            ["fail_over", heirs, address, ref command @ ..] => {
                let condition = Vec::from_iter(["any_master"].into_iter().chain(heirs.split(' ')));
                self.wait(|shell| {
                    shell.holds(&condition) || shell.send(address, command).is_some()
                })?;
            }
            ["move_keys", slot, from, to] => self.move_keys(slot, from, to)?,
            ["tool", _, ref arguments @ ..] => {
                let words =
                    ["--cluster"].iter().chain(arguments).map(|word| word.to_string()).collect();
                self.truth.world.act(&Action::RedisCli { words, answers: Vec::new() });
                let is_done = |truth: &Truth| truth.world.tools().all(|tool| tool.is_done());
                self.truth.wait_until(is_done).then_some(())?;
            }
            _ => panic!("an unknown line: {line}"),
        }
        Some(())
    }

    /// Expands and splits a line.
    fn words(&mut self, line: &str) -> Option<Vec<String>> {
        let mut line = line.to_string();
        for (variable, value) in &self.variables {
            line = line.replace(variable, value);
        }
        while let Some((before, rest)) = line.split_once("$(") {
            let (command, after) = rest.split_once(')')?;
            let words = shlex::split(command)?;
            let value = match Vec::from_iter(words.iter().map(String::as_str))[..] {
                ["password_of", _] => String::new(),
                ["user_of", _] => "default".into(),
                ["value_of", address, ref question @ ..] => {
                    self.send(address, question)?.lines().last()?.into()
                }
                _ => panic!("an unknown function: {command}"),
            };
            line = format!("{before}{value}{after}");
        }
        shlex::split(&line)
    }

    /// Returns `None` if there is no reply, or if it is an error.
    fn send(&mut self, address: &str, command: &[&str]) -> Option<String> {
        self.truth.advance(Dur::ms(10));
        let node = self.truth.node(address)?;
        self.truth.send(node, command)
    }

    fn holds(&mut self, condition: &[&str]) -> bool {
        match *condition {
            ["shows", address, text, ref question @ ..] => {
                self.send(address, question).is_some_and(|reply| reply.contains(text))
            }
            ["any_master", ref addresses @ ..] => {
                addresses.iter().any(|at| self.holds(&["shows", at, "role:master", "info"]))
            }
            ["has_new_epoch", address] => {
                let info = self.send(address, &["cluster", "info"]).unwrap_or_default();
                let epoch = |name: &str| {
                    info.lines().find_map(|line| line.strip_prefix(name)?.parse::<u64>().ok())
                };
                epoch("cluster_current_epoch:") > epoch("cluster_my_epoch:")
                    || self.holds(&["any_master", address])
            }
            ["lists_master", address, id] => {
                let table = self.send(address, &["cluster", "nodes"]).unwrap_or_default();
                table.lines().any(|line| line.starts_with(id) && line.contains("master"))
            }
            _ => panic!("an unknown condition: {condition:?}"),
        }
    }

    fn wait(&mut self, mut is_over: impl FnMut(&mut Self) -> bool) -> Option<()> {
        for _ in 0..PATIENCE {
            if is_over(self) {
                return Some(());
            }
            self.truth.advance(Dur::secs(1));
        }
        None
    }

    fn move_keys(&mut self, slot: &str, from: &str, to: &str) -> Option<()> {
        let keys = self.send(from, &["cluster", "getkeysinslot", slot, "100000"])?;
        let (host, port) = to.split_once(':')?;
        let mut command = vec!["migrate", host, port, "", "0", "10000", "replace", "keys"];
        command.extend(keys.split_whitespace());
        if !keys.trim().is_empty() {
            self.send(from, &command)?;
        }
        Some(())
    }

    fn take_manual_step(&mut self, instruction: &str) -> Option<()> {
        let world = &self.truth.world;
        let mut everybody: Vec<String> = world.hosts.iter().map(|host| host.name.clone()).collect();
        everybody.retain(|name| !name.starts_with("redis-cli"));
        let name = |verb: &str| {
            let name = instruction.strip_prefix(verb)?.split(',').next()?.split(" if ").next()?;
            let alias = self.aliases.iter().find(|(alias, _)| alias == name);
            let node = alias.map(|(_, node)| *node).or(self.truth.node(name))?;
            Some(world.names.host_name(node).to_string())
        };
        let reconnect = |from: Vec<String>| {
            let slow = Action::Slow { from: from.clone(), to: everybody.clone(), extra: Dur::ZERO };
            vec![Action::Heal { from, to: everybody.clone() }, slow]
        };
        let actions = if instruction.starts_with("Repair the network of ") {
            reconnect(everybody.clone())
        } else if let Some(node) = name("Start, resume or reconnect ") {
            let revive = [
                Action::Resume { node: node.clone() },
                Action::Start { node: node.clone(), wipe: false },
            ];
            [&reconnect(vec![node])[..], &revive].concat()
        } else if let Some(node) = name("Resume or reconnect ") {
            [reconnect(vec![node.clone()]), vec![Action::Resume { node }]].concat()
        } else if let Some(node) = name("Kill ") {
            let mut actions = Vec::new();
            if !self.truth.is_running(world.host(&node)?) {
                actions.push(Action::Restart { node: node.clone(), wipe: false });
            }
            [actions, reconnect(vec![node])].concat()
        } else if let Some(node) = name("Start ") {
            let mut actions = vec![Action::Start { node: node.clone(), wipe: false }];
            if instruction.ends_with("its network works") {
                actions.extend(reconnect(vec![node]));
            }
            actions
        } else if let Some(node) = name("Resume ") {
            vec![Action::Resume { node }]
        } else if let Some(node) = name("Free memory on ") {
            let words = ["CONFIG", "SET", "maxmemory", "0"].map(String::from).into();
            vec![Action::Command { node, words }]
        } else {
            vec![Action::DiskFull { node: name("Free disk space on ")?, full: false }]
        };
        self.truth.advance(Dur::ms(10));
        for action in actions {
            self.truth.world.act(&action);
        }
        Some(())
    }
}
