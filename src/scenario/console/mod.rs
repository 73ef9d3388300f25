//! The console's language, which the player and `serve` share.
//!
//! A line can be:
//! - a command for a node: `7003> CLUSTER FAILOVER FORCE`, or `PING` for the selected node
//! - a redis-cli invocation: `redis-cli -c -p 7000 GET cart`, `redis-cli --cluster check n1`
//! - a server to start: `redis-server --port 7006 --cluster-enabled yes`
//! - a file operation: `cp n1:dump.rdb /backup/n1.rdb`, `rm n1:appendonlydir`, `ls n1`
//! - a fault, written as in scenario files: `kill n1`, `cut n1 from n2`, `slow n1 50ms`
//! - a command for the player: `go 12.5`, `slot cart`, `save my.toml`
//!
//! [`parse`] reads a line, after [`shell_line`] has done a shell's part. [`checks`] finds faults
//! that would do nothing. [`steps`] writes actions as lines again.

pub(crate) mod checks;
mod cli_options;
mod completion;
pub(crate) mod files;
mod grep;
pub(crate) mod launch;
pub(crate) mod pipeline;
pub(crate) mod prefix;
pub(crate) mod shell;
pub(crate) mod shell_line;
pub mod steps;
pub(crate) mod time;
pub(crate) mod verb_line;

pub use completion::{complete, completions};

use self::{shell_line::ShellLine, verb_line::VerbLine};
use crate::typed;
use engine::base::{Error, Localized, error, localized};
use engine::resp::split_args;
use engine::world::plan::{Action, NodeSpec, Plan};
use slot::{SLOTS, key_slot};
use support::lookalike;

/// The error for an unknown node names this many of the nodes.
const MAX_LISTED_NODES: usize = 12;
/// Enough for a list of all slots.
const MAX_LINE_BYTES: usize = 131_072;

/// A parsed line of console input.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Request {
    /// Applies actions to the run, in this order.
    Do(Vec<Action>),
    GoTo(String),
    Slot(String),
    Save(String),
    /// Sets the name of the current branch.
    Name(String),
    /// Prints the user's actions as steps of a scenario.
    Steps,
    Help,
}

/// Parses a slot number. Text that is not a number is treated as a key, and its hash slot is
/// returned.
pub fn parse_slot(text: &str) -> Result<u16, Error> {
    match text.parse::<u64>() {
        Ok(n) if n < u64::from(SLOTS) => Ok(n as u16),
        Ok(_) => Err(error!("Slots are numbered from 0 to 16383.", "槽的编号是 0 到 16383。")),
        Err(_) => Ok(key_slot(text.as_bytes())),
    }
}

/// A console command that isn't a Redis command.
pub struct Verb {
    pub word: &'static str,
    /// The argument syntax, as shown in the help.
    pub form: &'static str,
    pub what: Localized,
}

impl Verb {
    /// Returns whether the command acts on the deployment's hosts. The others need a player.
    pub fn is_fault(&self) -> bool {
        let adds_nodes = matches!(self.word, "redis-server" | "redis-sentinel");
        let is_for_player = matches!(
            self.word,
            "ls" | "advise"
                | "review"
                | "challenges"
                | "go"
                | "sleep"
                | "slot"
                | "name"
                | "save"
                | "steps"
                | "clear"
                | "help"
        );
        !adds_nodes && !is_for_player
    }
}

macro_rules! verbs {
    ($($word:literal $form:literal $what:expr;)*) => {
        &[$(Verb { word: $word, form: $form, what: $what },)*]
    };
}

/// All console commands that aren't Redis commands.
pub const VERBS: &[Verb] = verbs! {
    "kill" "NODE..." localized("kill -9", "kill -9（立即杀死）");
    "start" "NODE..." localized("start it again with the data on its disk, or a new node", "重新启动，磁盘上的数据还在；也可以启动新节点");
    "start-empty" "NODE..." localized("start it again with an empty disk", "清空磁盘后重新启动");
    "restart" "NODE..." localized("kill -9, then restart immediately", "kill -9，然后马上重新启动");
    "stop" "NODE..." localized("SIGTERM", "SIGTERM（正常停止）");
    "power-loss" "NODE..." localized("cut its power; start turns it on again", "让机器断电；start 重新开机");
    "pause" "NODE..." localized("SIGSTOP", "SIGSTOP（暂停）");
    "resume" "NODE..." localized("SIGCONT", "SIGCONT（继续）");
    "cut" "NODE... [from|to NODE...]" localized("cut these nodes off from all others, or from those named; `to` cuts one way", "切断这些节点与其他节点（或指定节点）之间的网络；`to` 表示单向");
    "heal" "[NODE...]" localized("undo all cuts, or only those of these nodes", "恢复所有被切断的网络，或只恢复这些节点的");
    "slow" "NODE TIME" localized("delay all its packets by this time; 0ms undoes it", "让进出它的每个报文都延迟这么久；0ms 恢复");
    "clock" "NODE TIME" localized("set its clock forward or back: +5s, -5s", "把它的时钟拨快或拨慢：+5s、-5s");
    "busy" "NODE TIME" localized("block its event loop for this long", "让它的事件循环阻塞这么久");
    "fill-disk" "NODE..." localized("fill its disk", "把它的磁盘写满");
    "free-disk" "NODE..." localized("make room on its disk again", "重新腾出磁盘空间");
    "slow-disk" "NODE TIME" localized("make each fsync take this much longer", "让每次 fsync 多用这么久");
    "error" "NODE COMMAND [TEXT]" localized("make it answer COMMAND with this error; leave out TEXT to restore normal replies", "让节点对某个命令返回这个错误；不写错误文字则恢复正常");
    "redis-cli" "ARGUMENTS" localized("run redis-cli; a node's name works as an address or an id", "运行 redis-cli；节点名可以代替地址或 ID");
    "redis-server" "--port PORT ..." localized("start a new node; other options are directives", "启动一个新节点；其他选项就是配置项");
    "redis-sentinel" "--port PORT" localized("start a new sentinel", "启动一个新哨兵");
    "ls" "[NODE]" localized("list a node's files, or your own", "列出节点的文件，或你自己的文件");
    "cp" "FILE FILE" localized("copy a file: cp n1:dump.rdb /backup/n1.rdb", "复制文件：cp n1:dump.rdb /backup/n1.rdb");
    "rm" "FILE..." localized("remove a file: rm n1:appendonlydir", "删除文件：rm n1:appendonlydir");
    "advise" "" localized("try remedies from this moment, and show the best plan", "从这一刻起演练各种办法，给出最好的方案");
    "review" "[NUMBER|back]" localized("find what would have helped, replay with one of those changes, or go back", "复盘：找出有用的改动，用其中一项重放，或回到自己的运行");
    "challenges" "[NUMBER]" localized("list the sandbox's challenges, or show a solution of one", "列出沙盒的挑战，或查看其中一项的答案");
    "go" "TIME" localized("go to a time: 12.5, 250ms, 2m", "跳到某个时间：12.5、250ms、2m");
    "sleep" "TIME" localized("let this much time pass", "让时间过去这么久");
    "slot" "NUMBER or KEY" localized("look up a slot", "查看一个槽");
    "name" "WORDS" localized("name this branch", "给这个分支起名");
    "save" "FILE" localized("save this branch as a scenario file", "把这个分支另存为场景文件");
    "steps" "" localized("print your actions as steps of a scenario", "把你的操作打印成场景步骤");
    "clear" "" localized("remove the latest reply from the screen", "清除画面上的命令输出");
    "help" "" localized("list these commands", "列出这些命令");
};

/// Returns the lines that `help` prints. The faults come first.
pub fn help(is_cluster: bool) -> Vec<String> {
    let any = localized("any Redis command, sent to a node", "任何 Redis 命令，发给某个节点");
    let absent: &[&str] = if is_cluster { &["redis-sentinel"] } else { &["slot"] };
    let verbs = VERBS.iter().filter(|verb| !absent.contains(&verb.word));
    let mut rows: Vec<_> = verbs.map(|v| (format!("{} {}", v.word, v.form), v.what)).collect();
    let redis_cli = VERBS.iter().position(|verb| verb.word == "redis-cli").unwrap_or(rows.len());
    rows.insert(redis_cli, ("NODE> COMMAND".into(), any));
    let width = rows.iter().map(|(form, _)| form.len()).max().unwrap_or(0);
    rows.iter().map(|(form, what)| format!("{form:<width$}  {}", what.get())).collect()
}

/// Splits `7003> PING` into the node and the command.
pub fn named(line: &str) -> Option<(&str, &str)> {
    line.split_once('>').filter(|(name, _)| !name.contains([' ', '"', '\'']))
}

/// Parses a line of console input. A command that names no node goes to `selected`.
///
/// # Errors
/// Returns a message that explains what is wrong with the line.
pub fn parse(line: &str, plan: &Plan, selected: usize) -> Result<Request, Error> {
    parse_command(&ShellLine::parse(line)?.command, plan, selected)
}

/// Like [`parse`], for the command of a [`ShellLine`].
pub fn parse_command(line: &str, plan: &Plan, selected: usize) -> Result<Request, Error> {
    let verbs: Vec<&str> = VERBS.iter().map(|verb| verb.word).collect();
    parse_among(line, &verbs, plan, selected)
}

fn check_length(line: &str) -> Result<(), Error> {
    if line.len() > MAX_LINE_BYTES {
        return Err(error!(
            "The line is too long. The console takes up to {MAX_LINE_BYTES} bytes.",
            "这一行太长了，控制台最多接受 {MAX_LINE_BYTES} 字节。"
        ));
    }
    Ok(())
}

/// Like [`parse_command`]. Suggests one of `verbs` for a misspelt command.
pub fn parse_among(
    line: &str,
    verbs: &[&str],
    plan: &Plan,
    selected: usize,
) -> Result<Request, Error> {
    let line = without_lookalikes(line);
    let addressed = named(&line);
    let (node, rest) = match addressed {
        Some((name, rest)) => (node_of_prompt(plan, name, selected)?, rest.trim()),
        None => (selected, line.as_str()),
    };
    let names_node = addressed.is_some();
    let words = split_words(rest)?;
    let Some(verb) = words.first() else {
        return Err(error!(
            "Type a command for a node or a fault. `help` lists them.",
            "请输入给节点的命令或故障；`help` 列出全部"
        ));
    };
    shell::check_placeholder(&words, plan)?;
    shell::check_directive(&words)?;
    if !names_node && is_verb(verb) {
        return VerbLine { verb, arguments: &words[1..], text: rest, plan }.parse();
    }
    shell::check_program(&words, plan)?;
    checks::check_spelling(&words, if names_node { &[] } else { verbs })?;
    let node = plan.nodes[node].name.clone();
    let words: Vec<String> = words.iter().map(|w| with_ip_and_port(w, plan)).collect();
    let words = typed::command_with_nodes(&words, &plan.nodes);
    Ok(Request::Do(vec![Action::Command { node, words }]))
}

fn split_words(line: &str) -> Result<Vec<String>, Error> {
    let words = split_args(line).map_err(|_| error!("Unbalanced quotes", "引号不成对"))?;
    Ok(words.iter().map(|word| String::from_utf8_lossy(word).into_owned()).collect())
}

fn is_verb(word: &str) -> bool {
    VERBS.iter().any(|verb| verb.word == word)
}

/// Replaces the characters of a pasted line that only look like ASCII.
fn without_lookalikes(line: &str) -> String {
    let plain = lookalike::plain(line);
    // A command for a node may contain keys, which keep their bytes.
    let has_keys = line.starts_with("redis-cli ") && !plain.contains("--cluster");
    let starts_with_verb = plain.split_whitespace().next().is_some_and(is_verb);
    if starts_with_verb && !has_keys { plain.trim().into() } else { line.trim().into() }
}

/// Finds the node of a prompt such as `n1>`, `127.0.0.1:7000(TX)>` or the documentation's `redis>`.
fn node_of_prompt(plan: &Plan, prompt: &str, selected: usize) -> Result<usize, Error> {
    let prompt = lookalike::plain(prompt);
    let name = prompt.trim().trim_end_matches("(TX)");
    match find_node(plan, name) {
        Err(_) if matches!(name, "" | "redis" | "valkey" | "redis:6379") => Ok(selected),
        found => found,
    }
}

/// Finds a node by its name, its port or its address.
fn find_node(plan: &Plan, word: &str) -> Result<usize, Error> {
    let local = word.trim_start_matches("localhost:");
    let is_meant = |node: &NodeSpec| node.is_called_by(local) || node.addr().to_string() == word;
    let found = plan.nodes.iter().position(is_meant);
    let port = local.trim_start_matches("127.0.0.1:");
    found.or_else(|| shell::tutorial_sentinel(plan, port)).ok_or_else(|| {
        if word.contains(':') {
            return Error::new(shell::nobody_listens(plan, word));
        }
        let names = Vec::from_iter(node_names(plan).take(MAX_LISTED_NODES)).join(", ");
        error!("No node is named `{word}`. Nodes: {names}", "没有节点 `{word}`。现有节点：{names}")
    })
}

fn node_names(plan: &Plan) -> impl Iterator<Item = &str> {
    plan.nodes.iter().map(|node| node.name.as_str()).filter(|name| !name.is_empty())
}

/// Parses a time or a duration. Returns microseconds.
pub fn parse_time(text: &str) -> Result<i64, Error> {
    time::parse_time(text).map_err(|_| {
        error!(
            "`{text}` is not a time: write 12.5, 250ms, 2m or -3",
            "`{text}` 不是时间：请写成 12.5、250ms、2m 或 -3"
        )
    })
}

/// Expands placeholders such as `{n3.ip}` and `{n3.port}`, as in scenario files.
fn with_ip_and_port(word: &str, plan: &Plan) -> String {
    let mut out = word.to_string();
    for node in plan.nodes.iter().filter(|node| word.contains(&node.name)) {
        let addr = node.addr();
        out = out.replace(&format!("{{{}.ip}}", node.name), &addr.ip.to_string());
        out = out.replace(&format!("{{{}.port}}", node.name), &addr.port.to_string());
    }
    out
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::*;
    use engine::base::Lang;

    fn plan() -> std::sync::Arc<Plan> {
        let s = crate::load(Path::new("@/cluster/chapter-cluster.toml"));
        s.expect("a scenario of the program").plan
    }

    #[test]
    fn parses_lines() {
        let plan = plan();
        let does = |line: &str| match parse(line, &plan, 2) {
            Ok(Request::Do(actions)) => actions,
            other => panic!("{line}: {other:?}"),
        };
        let command = |node: &str, words: &[&str]| {
            let words = words.iter().map(|w| (*w).to_string()).collect();
            vec![Action::Command { node: node.into(), words }]
        };
        assert_eq!(does("CLUSTER INFO"), command("n3", &["CLUSTER", "INFO"]));
        assert_eq!(
            does("7003> CLUSTER FAILOVER FORCE"),
            command("n4", &["CLUSTER", "FAILOVER", "FORCE"])
        );
        assert_eq!(does("n1> SET a \"b > c\""), command("n1", &["SET", "a", "b > c"]));
        assert_eq!(
            does("kill n1 7001"),
            ["n1", "n2"].map(|n| Action::Kill { node: n.into() }).to_vec()
        );
        assert_eq!(
            does("n1> CLUSTER MEET {n6.ip} {n6.port}"),
            command("n1", &["CLUSTER", "MEET", "127.0.0.1", "7005"])
        );
        assert_eq!(
            does("SET {n1}:a {n1.id}"),
            command("n3", &["SET", "{n1}:a", "{n1.id}"]),
            "keys and IDs"
        );
        assert_eq!(
            does("clock n1 -5s"),
            [Action::ClockJump { node: "n1".into(), by_us: -5_000_000 }]
        );
        let Action::Cut { from, to, both } = &does("cut n1")[0] else { panic!("a cut") };
        assert_eq!((from.len(), to.len(), *both), (1, 6, true), "the client is cut off too");
        let one_way = Action::Cut { from: vec!["n1".into()], to: vec!["n2".into()], both: false };
        assert_eq!(does(&crate::console::steps::line(&one_way)), [one_way]);
        let Action::RedisCli { words, .. } = &does("redis-cli --cluster check {n1}")[0] else {
            panic!("redis-cli")
        };
        assert_eq!(words[2], "127.0.0.1:7000");
        for bad in ["", "kill", "kill n9", "n9> PING", "busy n1", "busy n1 -3s", "cut", "SET \"a"] {
            for lang in [Lang::En, Lang::Zh] {
                assert!(lang.scope(|| parse(bad, &plan, 0)).is_err(), "{bad}");
            }
        }
    }

    #[test]
    fn completes_lines() {
        let plan = plan();
        assert_eq!(complete("ki", &plan), "kill ");
        assert_eq!(complete("kill n", &plan), "kill n");
        assert_eq!(completions("kill n", &plan).len(), 6);
        assert_eq!(complete("7003> cluster failover f", &plan), "7003> CLUSTER FAILOVER FORCE ");
        assert_eq!(complete("redis-cli --cluster che", &plan), "redis-cli --cluster check {");
        assert_eq!(
            complete("redis-cli --cluster check {n3", &plan),
            "redis-cli --cluster check {n3} "
        );
        assert_eq!(complete("nothing like this", &plan), "nothing like this");
    }
}
