//! A remedy as lines for a shell, and as a sentence.

use std::collections::{BTreeMap, BTreeSet};

use super::directory::{Directory, PASSWORD};
use super::remedy::{Condition, Remedy, Step, Word};
use crate::base::{Id as _, tr};
use crate::files::shell_quote;
use crate::trace::HostId;

/// Repeats a command until its output contains a text.
const WAIT_FOR: &str =
    r#"wait_for() { t=$1; shift; until "$@" 2>&1 | grep -q "$t"; do sleep 1; done; }"#;

const READ: &str = "read -r _ </dev/tty";

/// Returns whether a remedy changes real servers. It can then destroy data, whatever its rehearsal
/// has shown.
pub(super) fn needs_copy(remedy: &Remedy, directory: &Directory) -> bool {
    let only_waits = |step: &Step| matches!(step, Step::Wait(_) | Step::Sleep(_));
    directory.is_real && !remedy.steps.iter().all(only_waits)
}

/// Returns the lines of a script.
pub(crate) fn lines(remedy: &Remedy, directory: &Directory) -> Vec<String> {
    let mut lines = Vec::new();
    if needs_copy(remedy, directory) {
        lines.push(tr!(
            "# Copy the data of every node first: with redis-cli --rdb, or from its disk.",
            "# 先备份每个节点的数据：使用 redis-cli --rdb，或者复制磁盘上的文件。"
        ));
    }
    lines.extend(lines_of_steps(remedy, directory));
    lines
}

/// Returns the lines that take a remedy's steps. What redis-cli cannot do is a comment, and the
/// wait after it holds the script up until it has been done.
pub(crate) fn lines_of_steps(remedy: &Remedy, directory: &Directory) -> Vec<String> {
    let mut script = Script { directory, variables: BTreeMap::new(), uses_wait_for: false };
    let mut body = Vec::new();
    for (i, step) in remedy.steps.iter().enumerate() {
        body.extend(script.lines(step));
        // No reply shows whether these repairs have been done, so the operator has to say it.
        let is_unseen = matches!(step, Step::RepairNetwork(_) | Step::FreeDisk(_));
        let changes = |later: &Step| {
            matches!(later.without_retry(), Step::Command { .. } | Step::Tool { .. })
        };
        if let Some(clause) = clause(std::slice::from_ref(step), directory)
            && is_unseen
            && remedy.steps[i..].iter().any(changes)
        {
            let prompt = tr!("Press Enter after you {clause}.", "{clause}之后，按回车键。");
            body.push(format!("echo {}; {READ}", shell_quote(&prompt)));
        }
    }
    let mut lines: Vec<String> = script.variables.into_values().collect();
    let comments = lines.iter().take_while(|line| line.starts_with('#')).count();
    if script.uses_wait_for {
        lines.push(WAIT_FOR.into());
    }
    lines.extend(body);
    // At an unset variable, an interactive shell would skip a wait and go on, and `read` would take
    // the next pasted line. A subshell prevents both.
    if lines.iter().any(|line| line.contains(":?}") || line.ends_with(READ)) {
        lines.insert(comments, "(".into());
        lines.push(")".into());
    }
    lines
}

fn comment(step: &Step, directory: &Directory) -> Option<String> {
    let clause = match step {
        Step::BringBack(node) => {
            let name = directory.names(&[*node]);
            tr!("start, resume or reconnect {name}", "启动、唤醒 {name} 或修复其网络")
        }
        Step::StartConnected(node) => {
            let name = directory.names(&[*node]);
            tr!(
                "start {name}, and make sure that its network works",
                "启动 {name}，并确保其网络正常"
            )
        }
        Step::Restart(node) => {
            let name = directory.names(&[*node]);
            tr!(
                "kill {name} if it hangs, then start or reconnect it",
                "如果 {name} 卡住了就杀死它，然后启动它或修复其网络"
            )
        }
        _ => clause(std::slice::from_ref(step), directory)?,
    };
    Some(format!("# {}", sentence(&clause)))
}

/// Turns a clause into a sentence.
pub(crate) fn sentence(clause: &str) -> String {
    let mut letters = clause.chars();
    // The name of a node keeps its spelling.
    let is_word =
        clause.split([' ', ',']).next().is_some_and(|word| word.chars().all(char::is_alphabetic));
    let first =
        letters.next().map(|letter| if is_word { letter.to_ascii_uppercase() } else { letter });
    let text: String = first.into_iter().chain(letters).collect();
    tr!("{text}.", "{text}。")
}

/// Returns what a remedy does, as one clause for each group of similar steps.
pub(crate) fn clauses(remedy: &Remedy, directory: &Directory) -> Vec<String> {
    let mut clauses = Vec::new();
    if needs_copy(remedy, directory) {
        clauses.push(tr!("copy every node's data", "备份每个节点的数据"));
    }
    let mut steps: Vec<Step> =
        remedy.steps.iter().map(|step| step.without_retry().clone()).collect();
    // A wait for a master that no step has promoted is a wait for the deployment's own failover.
    let is_own = !steps.iter().any(Step::is_promotion);
    steps.retain(|step| {
        step.is_essential() || is_own && matches!(step, Step::Wait(Condition::IsMaster(_)))
    });
    for clause in steps.chunk_by(is_alike).filter_map(|steps| clause(steps, directory)) {
        if !clauses.contains(&clause) {
            clauses.push(clause);
        }
    }
    clauses
}

pub(super) fn is_alike(a: &Step, b: &Step) -> bool {
    match (a, b) {
        (Step::Command { name: a, .. }, Step::Command { name: b, .. }) => a == b,
        _ => std::mem::discriminant(a) == std::mem::discriminant(b),
    }
}

/// Describes steps that are all alike. `None` if they only wait for the effect of other steps.
pub(super) fn clause(steps: &[Step], directory: &Directory) -> Option<String> {
    let mut nodes = BTreeSet::new();
    for step in steps {
        match step {
            Step::RepairNetwork(cut_off) => nodes.extend(cut_off),
            Step::Start(node)
            | Step::StartConnected(node)
            | Step::Resume(node)
            | Step::Restart(node)
            | Step::BringBack(node)
            | Step::Reconnect(node)
            | Step::FreeDisk(node)
            | Step::Command { node, .. } => nodes.extend([node]),
            Step::Tool { .. } | Step::Wait(_) | Step::Retry(..) | Step::Sleep(_) => {}
        }
    }
    let names = directory.names(&Vec::from_iter(nodes));
    Some(match steps.first()? {
        Step::Start(_) | Step::StartConnected(_) => tr!("start {names}", "启动 {names}"),
        Step::Restart(_) => tr!("restart {names}", "重启 {names}"),
        Step::Resume(_) => tr!("resume {names}", "让 {names} 继续运行"),
        Step::BringBack(_) => tr!("bring back {names}", "让 {names} 恢复运行"),
        Step::Reconnect(_) => tr!("resume or reconnect {names}", "唤醒 {names} 或修复其网络"),
        Step::RepairNetwork(_) => tr!("repair the network of {names}", "修复 {names} 的网络"),
        Step::FreeDisk(_) => tr!("free disk space on {names}", "为 {names} 腾出磁盘空间"),
        Step::Command { name, .. } => tr!("run {name} on {names}", "在 {names} 上执行 {name}"),
        Step::Tool { name, .. } => {
            tr!("run `redis-cli --cluster {name}`", "执行 `redis-cli --cluster {name}`")
        }
        Step::Wait(Condition::IsMaster(_)) => tr!("wait for the failover", "等待故障转移完成"),
        Step::Wait(_) | Step::Retry(..) | Step::Sleep(_) => return None,
    })
}

struct Script<'a> {
    directory: &'a Directory,
    /// The environment variables that the lines so far use, each with a comment that explains it.
    variables: BTreeMap<String, String>,
    /// Whether a line so far uses [`WAIT_FOR`].
    uses_wait_for: bool,
}

impl Script<'_> {
    fn lines(&mut self, step: &Step) -> Vec<String> {
        match step {
            Step::Command { node, name, arguments } => {
                let words = self.words(&name.to_lowercase(), arguments);
                vec![format!("{} {words}", self.cli(*node))]
            }
            Step::Tool { name, arguments } => {
                let has_tls = self.directory.entries.iter().any(|entry| entry.is_tls);
                let tls = if has_tls { " --tls" } else { "" };
                vec![format!("redis-cli{tls} --cluster {}", self.words(name, arguments))]
            }
            Step::Wait(Condition::IsMaster(heirs)) if heirs.len() > 1 => {
                vec![self.until_promoted(heirs), "do sleep 1; done".into()]
            }
            Step::Wait(condition) => vec![self.wait(condition)],
            Step::Retry(command, heirs) => {
                let command = self.lines(command).join("; ");
                vec![self.until_promoted(heirs), format!("do {command}; sleep 1; done")]
            }
            Step::Sleep(time) => vec![format!("sleep {}", time.as_ms().div_ceil(1000))],
            _ => Vec::from_iter(comment(step, self.directory)),
        }
    }

    fn until_promoted(&mut self, heirs: &[HostId]) -> String {
        let asks: Vec<String> = heirs.iter().map(|&heir| self.cli(heir) + " info;").collect();
        format!("until {{ {} }} | grep -q role:master", asks.join(" "))
    }

    /// Returns the command that connects to a node.
    fn cli(&mut self, node: HostId) -> String {
        let entry = self.directory.entry(node);
        let mut cli = String::new();
        if entry.password.is_some() {
            cli += &format!("env {PASSWORD}={} ", self.word(&Word::Password(node)));
        }
        cli += if entry.is_tls { "redis-cli --tls" } else { "redis-cli" };
        format!("{cli} -h {} -p {}", self.word(&Word::Host(node)), self.word(&Word::Port(node)))
    }

    fn words(&mut self, first: &str, arguments: &[Word]) -> String {
        let mut words = vec![first.to_string()];
        words.extend(arguments.iter().map(|word| self.word(word)));
        words.join(" ")
    }

    /// Returns a word, quoted for the shell.
    fn word(&mut self, word: &Word) -> String {
        let directory = self.directory;
        match word {
            Word::Text(text) => shell_quote(text).to_string(),
            Word::FormerId(node, id) => {
                shell_quote(directory.entry(*node).former_id.as_ref().unwrap_or(id)).to_string()
            }
            Word::Id(node) => match &directory.entry(*node).id {
                Some(id) => shell_quote(id).to_string(),
                None => format!("\"$({} cluster myid)\"", self.cli(*node)),
            },
            Word::Host(node) => match &directory.entry(*node).address {
                Some((host, _)) => shell_quote(host).to_string(),
                None => self.address_variable(*node, "HOST"),
            },
            Word::Port(node) => match &directory.entry(*node).address {
                Some((_, port)) => port.to_string(),
                None => self.address_variable(*node, "PORT"),
            },
            Word::Address(node) => {
                format!("{}:{}", self.word(&Word::Host(*node)), self.word(&Word::Port(*node)))
            }
            Word::Setting(node, name) => {
                let variable = name.replace('-', "_");
                let line = format!("{variable}=$({} config get {name} | tail -1)", self.cli(*node));
                self.variables.insert(variable.clone(), line);
                format!("\"${variable}\"")
            }
            Word::Password(node) => {
                let entry = directory.entry(*node);
                let variable = entry.password.as_deref().unwrap_or(PASSWORD);
                let comment = tr!(
                    "# Export {variable} with the password of {}, if it has one.",
                    "# 如果 {} 有密码，请先把它导出到 {variable}。",
                    entry.name
                );
                self.variables.entry(variable.into()).or_insert(comment);
                format!("\"${variable}\"")
            }
        }
    }

    /// Returns the variable that stands for a part of an unknown address.
    fn address_variable(&mut self, node: HostId, part: &str) -> String {
        let earlier = self.directory.entries[..node.index()].iter();
        let number = 1 + earlier.filter(|entry| entry.address.is_none()).count();
        let comment = tr!(
            "# Set HOST{number} and PORT{number} to the address of {}.",
            "# 请先把 HOST{number} 和 PORT{number} 设为 {} 的地址。",
            self.directory.entry(node).name
        );
        self.variables.insert(format!("HOST{number}"), comment);
        format!("\"${{{part}{number}:?}}\"")
    }

    fn wait(&mut self, condition: &Condition) -> String {
        let (text, node, question) = match condition {
            Condition::IsMaster(nodes) => ("role:master".into(), nodes[0], "info"),
            Condition::Replies(node) => ("PONG".into(), *node, "ping"),
            Condition::IsReplica(node) => ("role:slave".into(), *node, "info"),
            Condition::InSync(node) => ("link_status:up".into(), *node, "info"),
            Condition::ClusterOk(node) => ("state:ok".into(), *node, "cluster info"),
            Condition::Knows { node, other } => {
                let id = self.directory.entry(*other).id.as_deref().and_then(|id| id.get(..8));
                let id = id.map_or(Word::Id(*other), Word::of);
                (self.word(&id), *node, "cluster nodes")
            }
            Condition::Finds { node, other } => {
                let [id, address] =
                    [Word::Id(*other), Word::Address(*other)].map(|w| self.word(&w));
                (format!("{id}' '{address}@"), *node, "cluster nodes")
            }
            Condition::KnowsMaster { node, master } => {
                (self.word(&Word::Id(*master)) + "'.* master'", *node, "cluster nodes")
            }
            Condition::KnowsReplica { node, master, replica } => {
                let text = if node == replica { Word::of("myself") } else { Word::Id(*replica) };
                return self.wait_for(&text, *node, "cluster replicas", Word::Id(*master));
            }
            Condition::Lists { sentinel, group, replica } => {
                let text = Word::Address(*replica);
                return self.wait_for(&text, *sentinel, "sentinel replicas", Word::of(group));
            }
            Condition::Counts { sentinel, group, count } => {
                let text = Word::of(format!("{count} usable"));
                return self.wait_for(&text, *sentinel, "sentinel ckquorum", Word::of(group));
            }
            Condition::Monitors { sentinel, group, master } => {
                let mut text = format!("={},status=ok,", shell_quote(group));
                if let Some(master) = master {
                    text += &format!("address={},", self.word(&Word::Address(*master)));
                }
                (text, *sentinel, "info")
            }
        };
        self.uses_wait_for = true;
        format!("wait_for {text} {} {question}", self.cli(node))
    }

    /// Returns a wait for a text in the reply to a question with an argument.
    fn wait_for(&mut self, text: &Word, node: HostId, question: &str, about: Word) -> String {
        self.uses_wait_for = true;
        format!(
            "wait_for {} {} {}",
            self.word(text),
            self.cli(node),
            self.words(question, &[about])
        )
    }
}
