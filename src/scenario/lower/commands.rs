//! Converts the actions that have a command line or name a file, and expands placeholders such as
//! `{n3.port}` in them.

use std::ops::Range;

use serde_spanned::Spanned;

use super::{Lower, groups::Naming};
use crate::{schema, typed};
use engine::base::tr;
use engine::params::choices;
use engine::redis::tools::cli::{ATOMIC, CommandLine, has_subcommand};
use engine::resp::split_args;
use engine::world::plan::{Action, NodeSpec};
use engine::world::{DUMP, NODES_CONF, files::AOF_DIR};

#[derive(Clone, Copy)]
pub(super) enum FileOperation {
    Copy,
    Remove,
}

impl FileOperation {
    /// Returns the files of a node that the operation accepts.
    fn node_files(self) -> &'static [&'static str] {
        match self {
            FileOperation::Copy => &[DUMP, NODES_CONF],
            FileOperation::Remove => &[DUMP, NODES_CONF, AOF_DIR],
        }
    }

    fn no_such_file(self, file: &str) -> String {
        match self {
            FileOperation::Copy => {
                tr!("a node has no file `{file}` to copy", "节点上没有可复制的文件 `{file}`")
            }
            FileOperation::Remove => {
                tr!("a node has no file `{file}` to remove", "节点上没有可删除的文件 `{file}`")
            }
        }
    }
}

impl Lower {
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

    pub(super) fn redis_cli(
        &mut self,
        table: &schema::RedisCli,
        place: Range<usize>,
    ) -> Option<Action> {
        let run = self.require(&table.run, place, "run = \"--cluster check {n1}\"")?;
        let line = typed::without_comment(run.get_ref());
        let words = self.split(&Spanned::new(run.span(), line.to_string()))?;
        if !has_subcommand(&words) {
            self.reject_pipe(line, run.span());
        }
        let words = self.expand_arguments(words, run);
        let mut words = typed::redis_cli_with_nodes(&words, &self.nodes);
        if table.atomic && !words.iter().any(|word| word == ATOMIC) {
            words.push(ATOMIC.into());
        }
        self.check_arguments(words.clone(), run.span());
        Some(Action::RedisCli { words, answers: table.answers.clone() })
    }

    fn reject_pipe(&mut self, line: &str, place: Range<usize>) {
        let Some(pipe) = typed::pipe(line) else { return };
        let message =
            tr!("a step has no shell, so it cannot use a pipe", "步骤不经过 shell，不能使用管道");
        self.report(place, message, tr!("remove `{pipe}`", "请删除 `{pipe}`"));
    }

    /// Expands the placeholders in the arguments of redis-cli. In a Redis command, `{n3}` stays as
    /// it is, because it may be a key's hash tag.
    fn expand_arguments(&mut self, mut words: Vec<String>, run: &Spanned<String>) -> Vec<String> {
        let options =
            if has_subcommand(&words) { words.len() } else { typed::count_options(&words) };
        let command = words.split_off(options);
        let mut expanded = Vec::new();
        for word in words {
            expanded.push(self.expand_addresses(&word, run));
        }
        for word in command {
            expanded.push(self.expand_placeholder(word, run));
        }
        expanded
    }

    /// Reports arguments that redis-cli would not accept.
    fn check_arguments(&mut self, mut words: Vec<String>, place: Range<usize>) {
        // The address of a node that moves is not known yet, but any will do to check the syntax.
        for name in &self.timeline.moving_nodes {
            for word in &mut words {
                *word = word.replace(&format!("{{{name}.ip}}"), "127.0.0.1");
            }
        }
        if let Err(why) = CommandLine::parse(&words) {
            self.report(place, why, None);
        }
    }

    pub(super) fn copy(&mut self, table: &schema::CopyFile, place: Range<usize>) -> Option<Action> {
        let from = self.require(&table.from, place.clone(), "from = \"n1:dump.rdb\"")?;
        let to = self.require(&table.to, place, "to = \"/backup/n1.rdb\"")?;
        let source = self.file_name(from, FileOperation::Copy);
        let target = self.file_name(to, FileOperation::Copy);
        if target.is_empty() {
            self.report(to.span(), tr!("`to` is empty", "`to` 是空的"), None);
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
                None,
            );
        }
        Some(Action::Copy { from: source, to: target })
    }

    /// Expands the placeholders in the name of a file. Reports an error for a `NODE:FILE` that
    /// does not exist.
    pub(super) fn file_name(&mut self, name: &Spanned<String>, operation: FileOperation) -> String {
        let text = self.expand_addresses(name.get_ref(), name);
        let Some((node, file)) = text.split_once(':') else { return text };
        let files = operation.node_files();
        let is_known = self.node_index(&Spanned::new(name.span(), node.to_string())).is_some();
        if is_known && !files.contains(&file) {
            self.report(name.span(), operation.no_such_file(file), choices(files));
        }
        text
    }

    fn split(&mut self, run: &Spanned<String>) -> Option<Vec<String>> {
        match split_args(run.get_ref()) {
            Ok(words) if words.is_empty() => {
                self.reject(run.span(), tr!("the command is empty", "命令是空的"), None)
            }
            Ok(words) => {
                Some(words.iter().map(|w| String::from_utf8_lossy(w).into_owned()).collect())
            }
            Err(_) => self.reject(
                run.span(),
                tr!("unbalanced quotes in the command", "命令中的引号不成对"),
                None,
            ),
        }
    }

    /// Expands each `{n3}` to the address of n3. Dotted forms such as `{n3.port}` are delegated to
    /// [`Lower::expand_placeholder`].
    fn expand_addresses(&mut self, word: &str, run: &Spanned<String>) -> String {
        let mut out = String::new();
        for part in word.split_inclusive('}') {
            let Some((before, name)) = part.strip_suffix('}').and_then(|it| it.split_once('{'))
            else {
                out += part;
                continue;
            };
            out += before;
            if !self.may_be_node(name) {
                out += &format!("{{{name}}}");
            } else if name.contains('.') {
                out += &self.expand_placeholder(format!("{{{name}}}"), run);
            } else if let Some(index) = self.node_index(&Spanned::new(run.span(), name.into())) {
                out += &self.address_of(&self.nodes[index]);
            }
        }
        out
    }

    /// Returns whether the text in braces begins with a node's name, or with a mistyped one such as
    /// `n9`. Anything else is the hash tag of a key.
    fn may_be_node(&self, text: &str) -> bool {
        let name = text.split('.').next().unwrap_or(text);
        let number = name.strip_prefix(['n', 's']);
        self.position_of(name).is_some() || number.is_some_and(|it| it.parse::<u32>().is_ok())
    }

    /// Returns `ip:port`, with a placeholder for the IP address of a node that moves.
    fn address_of(&self, node: &NodeSpec) -> String {
        if self.timeline.moving_nodes.contains(&node.name) {
            format!("{{{}.ip}}:{}", node.name, node.conf.port)
        } else {
            node.addr().to_string()
        }
    }

    /// Expands `{n3.ip}`, `{n3.port}` and `{n3.bus-port}`. `{n3.id}` is left until the command is
    /// sent, and so is the address of a node that moves.
    fn expand_placeholder(&mut self, word: String, run: &Spanned<String>) -> String {
        let inner = word.strip_prefix('{').and_then(|w| w.strip_suffix('}'));
        let Some((name, what)) = inner.and_then(|w| w.split_once('.')) else { return word };
        if !self.may_be_node(name) {
            return word;
        }
        let node = self.node_index(&Spanned::new(run.span(), name.to_string()));
        let Some(node) = node.map(|i| &self.nodes[i]) else { return word };
        match what {
            "id" => word,
            "ip" if self.timeline.moving_nodes.contains(&node.name) => word,
            "ip" => node.ip.to_string(),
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
