//! Converts the `do` of a step to actions, and expands the placeholders in commands and files.

use std::ops::Range;

use serde_spanned::Spanned;

use super::groups::{Among, Naming};
use super::{Lower, NODE_EXAMPLE, routine::is_selector};
use crate::base::tr;
use crate::params::choices;
use crate::redis::server::command;
use crate::redis::tools::cli::{ATOMIC, CommandLine, has_subcommand};
use crate::resp::split_args;
use crate::scenario::schema::{self, Do, Words};
use crate::scenario::typed;
use crate::world::plan::Action;
use crate::world::{DUMP, NODES_CONF, files::AOF_DIR};

#[derive(Clone, Copy)]
enum FileOperation {
    Copy,
    Remove,
}

impl Lower {
    /// Makes one action for each of the nodes.
    fn on_each(
        &mut self,
        nodes: &Words,
        naming: Naming,
        make: impl Fn(String) -> Action,
    ) -> Vec<Action> {
        self.expand_group(nodes, Among::Nodes, naming).into_iter().map(make).collect()
    }

    /// Converts a step's `do` key. Actions such as `kill` expand to one action per node. Returns
    /// `None` if a required key is missing or invalid.
    pub(super) fn action(
        &mut self,
        action: &Do,
        place: Range<usize>,
        naming: Naming,
    ) -> Option<Vec<Action>> {
        Some(match action {
            Do::Kill(targets) => self.on_each(targets, naming, |node| Action::Kill { node }),
            Do::Start(targets) => {
                self.on_each(targets, naming, |node| Action::Start { node, wipe: false })
            }
            Do::StartEmpty(targets) => {
                self.on_each(targets, naming, |node| Action::Start { node, wipe: true })
            }
            Do::Stop(targets) => self.on_each(targets, naming, |node| Action::Terminate { node }),
            Do::Crash(targets) | Do::PowerLoss(targets) => {
                self.on_each(targets, naming, |node| Action::Crash { node })
            }
            Do::FillDisk(targets) => {
                self.on_each(targets, naming, |node| Action::DiskFull { node, full: true })
            }
            Do::FreeDisk(targets) => {
                self.on_each(targets, naming, |node| Action::DiskFull { node, full: false })
            }
            Do::Restart(restart) => self.restart(restart, place, naming)?,
            // Outside lessons, `actions_of_step` makes it a routine.
            Do::RollingRestart(_) => {
                let message =
                    tr!("a lesson cannot have a rolling restart", "课程中不能使用滚动重启");
                return self.reject(place, message, "");
            }
            Do::SlowDisk(slow) => {
                let node = self.require(&slow.node, place.clone(), NODE_EXAMPLE)?;
                let extra = self.require(&slow.extra, place, "extra = \"3s\"")?;
                self.on_each(node, naming, |node| Action::SlowDisk { node, extra: extra.0 })
            }
            Do::Error(table) => self.error_reply(table, place, naming)?,
            Do::Pause(targets) => self.on_each(targets, naming, |node| Action::Pause { node }),
            Do::Resume(targets) => self.on_each(targets, naming, |node| Action::Resume { node }),
            Do::Heal(targets) => self.heal(targets, naming),
            Do::Cut(cut) => vec![self.cut(cut, place, naming)?],
            Do::Slow(slow) => vec![self.slow(slow, place, naming)?],
            Do::ClockJump(jump) => {
                let node = self.one_node(jump.node.as_ref(), &place, "clock-jump", naming);
                let by = self.require(&jump.by, place, "by = \"-5s\"")?;
                vec![Action::ClockJump { node: node?, by_us: by.0 }]
            }
            Do::Busy(busy) => {
                let node = self.one_node(busy.node.as_ref(), &place, "busy", naming);
                let time = self.require(&busy.time, place, "time = \"3s\"")?;
                vec![Action::Busy { node: node?, time: time.0 }]
            }
            Do::Command(c) => vec![self.command(c, place, naming)?],
            Do::RedisCli(c) => vec![self.redis_cli(c, place)?],
            Do::Copy(c) => vec![self.copy(c, place)?],
            Do::Remove(files) => {
                let names = files.0.iter().map(|name| self.file_name(name, FileOperation::Remove));
                names.map(Action::remove_file).collect()
            }
        })
    }

    fn restart(
        &mut self,
        restart: &schema::Restart,
        place: Range<usize>,
        naming: Naming,
    ) -> Option<Vec<Action>> {
        let node = self.require(&restart.node, place, NODE_EXAMPLE)?;
        let wipe = restart.disk == Some(schema::DiskWord::Empty);
        let ip = restart.ip.as_ref().and_then(|ip| self.ip(ip));
        let nodes = self.expand_group(node, Among::Nodes, naming);
        if let Some(ip) = &restart.ip
            && nodes.len() > 1
        {
            let help = tr!("use one step per node", "请为每个节点单独写一个步骤");
            self.report(
                ip.span(),
                tr!(
                    "{} nodes cannot restart with the same `ip`",
                    "{} 个节点不能用同一个 `ip` 重启",
                    nodes.len()
                ),
                help,
            );
        }
        let version = restart.version.as_ref().and_then(|v| self.version(v));
        if let Some(version) = &restart.version
            && restart.ip.is_some()
        {
            self.report_conflict(version.span(), "version", "ip");
        }
        let action = |node| match (ip, version) {
            (Some(ip), _) => Action::Move { node, ip: ip.into(), wipe },
            (None, Some(version)) => Action::Upgrade { node, version, wipe },
            (None, None) => Action::Restart { node, wipe },
        };
        Some(nodes.into_iter().map(action).collect())
    }

    fn error_reply(
        &mut self,
        table: &schema::ErrorOf,
        place: Range<usize>,
        naming: Naming,
    ) -> Option<Vec<Action>> {
        let node = self.require(&table.node, place.clone(), NODE_EXAMPLE)?;
        let command = self.require(&table.command, place, "command = \"GET\"")?;
        if command::lookup(command.get_ref().as_bytes()).is_none() {
            self.report(
                command.span(),
                tr!("Redis has no command `{}`", "Redis 没有 `{}` 命令", command.get_ref()),
                "",
            );
        }
        Some(self.on_each(node, naming, |node| Action::Error {
            node,
            command: command.get_ref().clone(),
            error: table.with.clone(),
        }))
    }

    /// Expands `from` and `to` to lists of names. `to` defaults to all nodes and clients that are
    /// not in `from`.
    fn two_groups(
        &mut self,
        from: &Option<Words>,
        to: &Option<Words>,
        place: Range<usize>,
        naming: Naming,
    ) -> Option<(Vec<String>, Vec<String>)> {
        let from = self.require(from, place, "from = [\"n1\"]")?;
        let from = self.expand_group(from, Among::NodesAndClients, naming);
        let to = match to {
            Some(to) => self.expand_group(to, Among::NodesAndClients, naming),
            None if from.iter().any(|word| is_selector(word)) => Vec::new(),
            None => self.names().into_iter().filter(|name| !from.contains(name)).collect(),
        };
        Some((from, to))
    }

    fn cut(&mut self, table: &schema::Cut, place: Range<usize>, naming: Naming) -> Option<Action> {
        let (from, to) = self.two_groups(&table.from, &table.to, place, naming)?;
        Some(Action::Cut { from, to, both: !table.one_way })
    }

    /// Returns the action that restores every cut link of the given nodes, or of all nodes for
    /// `all`.
    fn heal(&mut self, names: &Words, naming: Naming) -> Vec<Action> {
        if names.0.iter().any(|word| word.get_ref() == "all") {
            return vec![Action::Heal { from: Vec::new(), to: Vec::new() }];
        }
        vec![Action::Heal {
            from: self.expand_group(names, Among::NodesAndClients, naming),
            to: self.names(),
        }]
    }

    pub(super) fn slow(
        &mut self,
        table: &schema::Slow,
        place: Range<usize>,
        naming: Naming,
    ) -> Option<Action> {
        let (from, to) = self.two_groups(&table.from, &table.to, place.clone(), naming)?;
        let extra = self.require(&table.extra, place, "extra = \"50ms\"")?;
        Some(Action::Slow { from, to, extra: extra.0 })
    }

    fn redis_cli(&mut self, table: &schema::RedisCli, place: Range<usize>) -> Option<Action> {
        let run = self.require(&table.run, place, "run = \"--cluster check {n1}\"")?;
        let line = typed::without_comment(run.get_ref()).to_string();
        let mut words = self.split(&Spanned::new(run.span(), line.clone()))?;
        // In a Redis command, braces may be a key's hash tag.
        let mut options = words.len();
        if !has_subcommand(&words) {
            options = typed::count_options(&words);
            if let Some(pipe) = typed::pipe(&line) {
                self.report(
                    run.span(),
                    tr!(
                        "a step has no shell, so it cannot use a pipe",
                        "步骤不经过 shell，不能使用管道"
                    ),
                    tr!("remove `{pipe}`", "请删除 `{pipe}`"),
                );
            }
        }
        for (i, word) in words.iter_mut().enumerate() {
            let text = std::mem::take(word);
            *word = if i < options {
                self.expand_addresses(text, run)
            } else {
                self.expand_placeholder(text, run)
            };
        }
        let mut words = typed::redis_cli_with_nodes(&words, &self.nodes);
        if table.atomic && !words.iter().any(|w| w == ATOMIC) {
            words.push(ATOMIC.into());
        }
        // Any address will do to check the syntax.
        let mut checked = words.clone();
        for name in &self.timeline.moving_nodes {
            for word in &mut checked {
                *word = word.replace(&format!("{{{name}.ip}}"), "127.0.0.1");
            }
        }
        if let Err(why) = CommandLine::parse(&checked) {
            self.report(run.span(), why, "");
        }
        Some(Action::RedisCli { words, answers: table.answers.clone() })
    }

    fn copy(&mut self, table: &schema::CopyFile, place: Range<usize>) -> Option<Action> {
        let from = self.require(&table.from, place.clone(), "from = \"n1:dump.rdb\"")?;
        let to = self.require(&table.to, place, "to = \"/backup/n1.rdb\"")?;
        let source = self.file_name(from, FileOperation::Copy);
        let target = self.file_name(to, FileOperation::Copy);
        if target.is_empty() {
            self.report(to.span(), tr!("`to` is empty", "`to` 是空的"), "");
        }
        if let (Some((_, a)), Some((_, b))) = (source.split_once(':'), target.split_once(':'))
            && a != b
        {
            self.report(
                to.span(),
                tr!(
                    "cannot copy {a} to {b}, which is another kind of file",
                    "不能把 {a} 复制为 {b}，它们是不同种类的文件"
                ),
                "",
            );
        }
        Some(Action::Copy { from: source, to: target })
    }

    /// Expands the placeholders in the name of a file. Reports an error for a `NODE:FILE` that
    /// does not exist.
    fn file_name(&mut self, name: &Spanned<String>, operation: FileOperation) -> String {
        let text = self.expand_addresses(name.get_ref().clone(), name);
        let Some((node, file)) = text.split_once(':') else { return text };
        let files: &[&str] = match operation {
            FileOperation::Copy => &[DUMP, NODES_CONF],
            FileOperation::Remove => &[DUMP, NODES_CONF, AOF_DIR],
        };
        let is_known = self.node_index(&Spanned::new(name.span(), node.to_string())).is_some();
        if is_known && !files.contains(&file) {
            let message = match operation {
                FileOperation::Copy => {
                    tr!("a node has no file `{file}` to copy", "节点上没有可复制的文件 `{file}`")
                }
                FileOperation::Remove => {
                    tr!("a node has no file `{file}` to remove", "节点上没有可删除的文件 `{file}`")
                }
            };
            self.report(name.span(), message, choices(files));
        }
        text
    }

    fn split(&mut self, run: &Spanned<String>) -> Option<Vec<String>> {
        match split_args(run.get_ref()) {
            Ok(words) if words.is_empty() => {
                self.reject(run.span(), tr!("the command is empty", "命令是空的"), "")
            }
            Ok(words) => {
                Some(words.iter().map(|w| String::from_utf8_lossy(w).into_owned()).collect())
            }
            Err(_) => self.reject(
                run.span(),
                tr!("unbalanced quotes in the command", "命令中的引号不成对"),
                "",
            ),
        }
    }

    /// Expands each `{n3}` to the address of n3. Dotted forms such as `{n3.port}` are delegated to
    /// [`Lower::expand_placeholder`].
    fn expand_addresses(&mut self, word: String, run: &Spanned<String>) -> String {
        let mut out = String::new();
        for part in word.split_inclusive('}') {
            let at = match part.find('{') {
                Some(at) if part.ends_with('}') => at,
                _ => {
                    out += part;
                    continue;
                }
            };
            let (before, name) = part.split_at(at);
            out += before;
            let inner = &name[1..name.len() - 1];
            if inner.contains('.') {
                out += &self.expand_placeholder(name.to_string(), run);
            } else if let Some(node) = self.node_index(&Spanned::new(run.span(), inner.to_string()))
            {
                let node = &self.nodes[node];
                if self.timeline.moving_nodes.contains(&node.name) {
                    out += &format!("{{{}.ip}}:{}", node.name, node.conf.port);
                } else {
                    out += &node.addr().to_string();
                }
            }
        }
        out
    }

    pub(super) fn command(
        &mut self,
        table: &schema::Command,
        place: Range<usize>,
        naming: Naming,
    ) -> Option<Action> {
        let node = self.one_node(table.node.as_ref(), &place, "command", naming);
        let run = self.require(&table.run, place, "run = \"CLUSTER INFO\"")?;
        let words = self.split(run)?;
        let words = words.into_iter().map(|w| self.expand_placeholder(w, run)).collect();
        Some(Action::Command { node: node?, words })
    }

    /// Expands `{n3.ip}`, `{n3.port}` and `{n3.bus-port}`. `{n3.id}` is left until the command is
    /// sent, and so is the address of a node that moves.
    fn expand_placeholder(&mut self, word: String, run: &Spanned<String>) -> String {
        let inner = word.strip_prefix('{').and_then(|w| w.strip_suffix('}'));
        let Some((name, what)) = inner.and_then(|w| w.split_once('.')) else { return word };
        let node = self.node_index(&Spanned::new(run.span(), name.to_string()));
        let Some(node) = node.map(|i| &self.nodes[i]) else { return word };
        match what {
            "id" => word,
            "ip" if self.timeline.moving_nodes.contains(&node.name) => word,
            "ip" => node.address().to_string(),
            "port" => node.conf.port.to_string(),
            "bus-port" => node.cport().to_string(),
            _ => {
                let help = tr!(
                    "choose from {{{name}.id}}, {{{name}.ip}}, {{{name}.port}}, \
                     {{{name}.bus-port}}",
                    "可选的有 {{{name}.id}}、{{{name}.ip}}、{{{name}.port}}、{{{name}.bus-port}}"
                );
                self.report(
                    run.span(),
                    tr!("unknown placeholder `{word}`", "未知的占位符 `{word}`"),
                    help,
                );
                word
            }
        }
    }
}
