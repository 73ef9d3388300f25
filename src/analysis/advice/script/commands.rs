//! The steps of a remedy as plain commands of redis-cli, without waits and checks.

use std::collections::BTreeMap;

use crate::advice::clauses::instruction;
use crate::advice::directory::{Directory, PASSWORD};
use crate::advice::remedy::{RemedyStep, StepArgument};
use engine::base::{Id as _, tr};
use engine::trace::HostId;
use support::shell_quote;

/// Returns the commands of these steps. What redis-cli cannot do is a comment.
pub fn lines(steps: &[RemedyStep], directory: &Directory) -> Vec<String> {
    let mut commands = CommandWriter::new(directory);
    let body: Vec<String> = steps.iter().flat_map(|step| commands.lines(step)).collect();
    [commands.preamble(), body].concat()
}

/// Returns the commands that fetch the data of these servers over the network.
pub fn downloads(nodes: &[HostId], directory: &Directory) -> Vec<String> {
    let mut commands = CommandWriter::new(directory);
    nodes.iter().map(|&node| commands.download(node)).collect()
}

pub(super) struct CommandWriter<'a> {
    directory: &'a Directory,
    /// The variables for unknown addresses that the lines so far use.
    addresses: BTreeMap<AddressVariables, HostId>,
    /// The variables for passwords that they use, each with the first node that needed it.
    passwords: BTreeMap<&'a str, HostId>,
    /// By the name of the shell variable that holds the value.
    settings: BTreeMap<String, SavedSetting>,
}

/// The names of the environment variables in which the operator gives an address.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct AddressVariables {
    host: String,
    port: String,
}

/// A setting that is read before the first step.
pub(super) struct SavedSetting {
    pub node: HostId,
    pub name: &'static str,
}

impl<'a> CommandWriter<'a> {
    pub fn new(directory: &'a Directory) -> CommandWriter<'a> {
        CommandWriter {
            directory,
            addresses: BTreeMap::new(),
            passwords: BTreeMap::new(),
            settings: BTreeMap::new(),
        }
    }

    /// Explains the environment variables that have been used.
    pub fn comments(&self) -> Vec<String> {
        let mut comments = Vec::new();
        for (AddressVariables { host, port }, &node) in &self.addresses {
            comments.push(tr!(
                "# Set {host} and {port} to the address of {}.",
                "# 请先把 {host} 和 {port} 设为 {} 的地址。",
                self.directory.entry(node).name.replace('\n', " ")
            ));
        }
        for (variable, &node) in &self.passwords {
            let entry = self.directory.entry(node);
            comments.push(tr!(
                "# Export {variable} with the password of {}, if it has one.",
                "# 如果 {} 有密码，请先把它导出到 {variable}。",
                entry.name
            ));
        }
        comments
    }

    /// Returns the lines that end a script if an address has not been set.
    pub fn address_checks(&self) -> Vec<String> {
        let addresses = self.addresses.keys();
        addresses.map(|at| format!(": {} {}", required(&at.host), required(&at.port))).collect()
    }

    pub fn take_settings(&mut self) -> BTreeMap<String, SavedSetting> {
        std::mem::take(&mut self.settings)
    }

    /// Returns the lines that explain or set the variables which have been used.
    pub fn preamble(&mut self) -> Vec<String> {
        let mut lookups = Vec::new();
        for (variable, SavedSetting { node, name }) in self.take_settings() {
            lookups.push(format!("{variable}=$({} config get {name} | tail -1)", self.cli(node)));
        }
        [self.comments(), lookups].concat()
    }

    /// Returns whether a line so far uses the variables for the unknown address of a node.
    pub fn mentions(&self, node: HostId) -> bool {
        self.addresses.values().any(|&used| used == node)
    }

    pub fn lines(&mut self, step: &RemedyStep) -> Vec<String> {
        match step.without_retry() {
            RemedyStep::Command { node, name, arguments } => {
                let words = self.words(&name.to_lowercase(), arguments);
                vec![format!("{} {words}", self.cli(*node))]
            }
            RemedyStep::Tool { name, arguments } => {
                let has_tls = self.directory.entries.iter().any(|entry| entry.is_tls);
                let tls = if has_tls { " --tls" } else { "" };
                let user = self.user_option();
                vec![format!("redis-cli{tls}{user} --cluster {}", self.words(name, arguments))]
            }
            RemedyStep::MoveKeys { slot, from, to } => {
                let cli = self.cli(*from);
                let migrate =
                    self.words("migrate", &[StepArgument::Host(*to), StepArgument::Port(*to)]);
                let password = StepArgument::Password(*to);
                let login = match self.directory.user {
                    Some(_) => self.words("auth2", &[StepArgument::User(*to), password]),
                    None => self.words("auth", &[password]),
                };
                vec![
                    format!("{cli} cluster getkeysinslot {slot} 100"),
                    format!("{cli} {migrate} '' 0 10000 replace {login} keys ..."),
                    tr!(
                        "# Repeat both until no key is left. Without a password, omit the login.",
                        "# 重复这两条命令，直到没有键为止。没有密码时，请去掉登录参数。"
                    ),
                ]
            }
            step if step.is_wait() => Vec::new(),
            step => vec![format!("# {}", instruction(step, self.directory))],
        }
    }

    /// Returns the command with which `library.sh` begins the copy of a running server.
    pub fn copy(&mut self, node: HostId) -> String {
        let entries = &self.directory.entries;
        let is_unlinked =
            self.directory.entry(node).holding.as_ref().is_some_and(|h| h.is_unlinked);
        if is_unlinked || entries.iter().any(|entry| entry.is_sentinel) {
            let comment = tr!("then fetch its dump", "然后取回转储文件");
            return format!("{} bgsave  # {comment}", self.cli(node));
        }
        self.download(node)
    }

    fn download(&mut self, node: HostId) -> String {
        let file = self.directory.entry(node).name.replace(':', "-") + ".rdb";
        format!("{} --rdb {}", self.cli(node), shell_quote(&file))
    }

    /// Returns the command that connects to a node.
    fn cli(&mut self, node: HostId) -> String {
        let entry = self.directory.entry(node);
        let mut cli = String::new();
        if entry.password.is_some() {
            cli += &format!("env {PASSWORD}={} ", self.word(&StepArgument::Password(node)));
        }
        cli += if entry.is_tls { "redis-cli --tls" } else { "redis-cli" };
        if !entry.is_sentinel {
            cli += &self.user_option();
        }
        format!(
            "{cli} -h {} -p {}",
            self.word(&StepArgument::Host(node)),
            self.word(&StepArgument::Port(node))
        )
    }

    fn user_option(&self) -> String {
        let user = self.directory.user.as_ref();
        user.map(|user| format!(" --user {}", shell_quote(user))).unwrap_or_default()
    }

    fn words(&mut self, first: &str, arguments: &[StepArgument]) -> String {
        let mut words = vec![first.to_string()];
        words.extend(arguments.iter().map(|word| self.word(word)));
        words.join(" ")
    }

    /// Returns a word, quoted for the shell.
    pub fn word(&mut self, word: &StepArgument) -> String {
        let directory = self.directory;
        match word {
            StepArgument::Text(text) => shell_quote(text).to_string(),
            StepArgument::FormerId(node, id) => {
                shell_quote(directory.entry(*node).former_id.as_ref().unwrap_or(id)).to_string()
            }
            StepArgument::Id(node) => match &directory.entry(*node).id {
                Some(id) => shell_quote(id).to_string(),
                None => format!("\"$({} cluster myid)\"", self.cli(*node)),
            },
            StepArgument::Host(node) => match &directory.entry(*node).address {
                Some(address) => shell_quote(&address.host).to_string(),
                None => required(&self.use_address(*node).host),
            },
            StepArgument::Port(node) => match &directory.entry(*node).address {
                Some(address) => address.port.to_string(),
                None => required(&self.use_address(*node).port),
            },
            StepArgument::Address(node) => {
                format!(
                    "{}:{}",
                    self.word(&StepArgument::Host(*node)),
                    self.word(&StepArgument::Port(*node))
                )
            }
            StepArgument::Setting(node, name) => {
                let variable = name.replace('-', "_");
                self.settings.insert(variable.clone(), SavedSetting { node: *node, name });
                format!("\"${variable}\"")
            }
            StepArgument::User(_) => {
                shell_quote(directory.user.as_deref().unwrap_or("default")).to_string()
            }
            StepArgument::Password(node) => {
                let variable = directory.entry(*node).password.as_deref().unwrap_or(PASSWORD);
                self.passwords.entry(variable).or_insert(*node);
                format!("\"${variable}\"")
            }
        }
    }

    /// Returns the variables for the unknown address of a node, and records their use.
    fn use_address(&mut self, node: HostId) -> AddressVariables {
        let earlier = self.directory.entries[..node.index()].iter();
        let number = 1 + earlier.filter(|entry| entry.address.is_none()).count();
        let variables =
            AddressVariables { host: format!("HOST{number}"), port: format!("PORT{number}") };
        self.addresses.insert(variables.clone(), node);
        variables
    }
}

/// Returns the expansion of a variable, which ends the script if it is not set.
fn required(variable: &str) -> String {
    format!("\"${{{variable}:?}}\"")
}
