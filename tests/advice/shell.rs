//! An operator who pastes a printed script into a shell, and does what its comments say.

use slotscope::base::Dur;
use slotscope::trace::HostId;
use slotscope::world::plan::Action;

use super::truth::Truth;

/// After this many seconds, the operator gives up on a wait.
const PATIENCE: u32 = 200;

pub struct Shell<'a> {
    pub truth: &'a mut Truth,
    /// The sentinel whose replies were pasted without its address.
    pub asked: Option<HostId>,
}

impl Shell<'_> {
    /// Follows a plan. The error is the line at which the operator gave up.
    pub fn follow(&mut self, script: &[&str]) -> Result<(), String> {
        for line in script.join("\n").replace("\ndo ", "; do ").lines() {
            if self.run(line).is_none() {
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
                    output += &self.truth.reply(node, &Vec::from_iter(words.iter().map(|w| &**w)));
                }
            }
        }
        output
    }

    fn run(&mut self, line: &str) -> Option<()> {
        if let Some(comment) = line.strip_prefix("# ") {
            return self.follow_comment(comment.trim_end_matches('.'));
        }
        if line.starts_with("wait_for()") || line.starts_with("echo ") || ["(", ")"].contains(&line)
        {
            return Some(());
        }
        if let Some(rest) = line.strip_prefix("until { ") {
            let (commands, rest) = rest.split_once(" } | grep -q ")?;
            let (text, body) = rest.strip_suffix("sleep 1; done")?.split_once("; do ")?;
            let commands = self.commands(commands)?;
            let body = self.commands(body)?;
            return self.wait(text, &commands, &body);
        }
        let words = self.words(line)?;
        match &*words[0] {
            "sleep" => self.truth.advance(Dur::secs(words[1].parse().ok()?)),
            "wait_for" => self.wait(&words[1], &[words[2..].to_vec()], &[])?,
            _ => drop(self.redis_cli(&words)?),
        }
        Some(())
    }

    /// Expands and splits a line.
    fn words(&mut self, line: &str) -> Option<Vec<String>> {
        let mut line = line.replace("$REDISCLI_AUTH", "");
        if let Some(address) = self.asked.map(|sentinel| self.truth.address(sentinel)) {
            let (host, port) = address.split_once(':')?;
            line = line.replace("${HOST1:?}", host).replace("${PORT1:?}", port);
        }
        while let Some((before, rest)) = line.split_once("$(") {
            let (command, after) = rest.split_once(')')?;
            line = format!("{before}{}{after}", self.redis_cli(&shlex::split(command)?)?.trim());
        }
        shlex::split(&line)
    }

    fn commands(&mut self, list: &str) -> Option<Vec<Vec<String>>> {
        let commands = list.split(';').filter(|command| !command.trim().is_empty());
        commands.map(|command| self.words(command)).collect()
    }

    /// Repeats `body` until one of the commands prints `text`.
    fn wait(&mut self, text: &str, commands: &[Vec<String>], body: &[Vec<String>]) -> Option<()> {
        for _ in 0..PATIENCE {
            for command in commands {
                if self.redis_cli(command)?.lines().any(|line| matches(text, line)) {
                    return Some(());
                }
            }
            for command in body {
                self.redis_cli(command)?;
            }
            self.truth.advance(Dur::secs(1));
        }
        None
    }

    fn redis_cli(&mut self, words: &[String]) -> Option<String> {
        self.truth.advance(Dur::ms(10));
        let words: Vec<&str> = words.iter().map(String::as_str).collect();
        match words[..] {
            ["redis-cli", "-h", host, "-p", port, ref command @ ..] => {
                let node = self.truth.node(&format!("{host}:{port}"))?;
                Some(self.truth.reply(node, command))
            }
            ["redis-cli", ref arguments @ ..] => {
                let words = arguments.iter().map(|word| word.to_string()).collect();
                self.truth.world.act(&Action::RedisCli { words, answers: Vec::new() });
                let is_done = |truth: &Truth| truth.world.tools().all(|tool| tool.is_done());
                self.truth.wait_until(is_done).then(String::new)
            }
            _ => None,
        }
    }

    fn follow_comment(&mut self, comment: &str) -> Option<()> {
        let w = &self.truth.world;
        let mut everybody: Vec<String> = w.hosts.iter().map(|host| host.name.clone()).collect();
        everybody.retain(|name| !name.starts_with("redis-cli"));
        let name = |verb: &str| {
            let node = match comment.strip_prefix(verb)?.split(',').next()?.split(" if ").next()? {
                "the sentinel that was asked" => self.asked?,
                name => self.truth.node(name)?,
            };
            Some(w.names.host_name(node).to_string())
        };
        let reconnect = |from: Vec<String>| {
            let slow = Action::Slow { from: from.clone(), to: everybody.clone(), extra: Dur::ZERO };
            vec![Action::Heal { from, to: everybody.clone() }, slow]
        };
        let preparations = ["Copy the data ", "Export ", "Set HOST1 "];
        let actions = if preparations.iter().any(|start| comment.starts_with(start)) {
            Vec::new()
        } else if comment.starts_with("Repair the network of ") {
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
            if !self.truth.is_running(w.host(&node)?) {
                actions.push(Action::Restart { node: node.clone(), wipe: false });
            }
            [actions, reconnect(vec![node])].concat()
        } else if let Some(node) = name("Start ") {
            let mut actions = vec![Action::Start { node: node.clone(), wipe: false }];
            if comment.ends_with("its network works") {
                actions.extend(reconnect(vec![node]));
            }
            actions
        } else if let Some(node) = name("Resume ") {
            vec![Action::Resume { node }]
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

/// Returns whether grep finds a pattern whose only special part is `.*`.
fn matches(pattern: &str, line: &str) -> bool {
    pattern.split(".*").try_fold(line, |rest, part| Some(rest.split_once(part)?.1)).is_some()
}
