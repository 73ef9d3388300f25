//! Answers for what a tutorial types into a shell, where the console needs another line.

use super::{MAX_LISTED_NODES, launch::new_server_line};
use engine::base::{Bilingual, Error, error, text, tr};
use engine::params::any_directive;
use engine::redis::server::command;
use engine::redis::tools::cli::{CommandLine, Operation};
use engine::world::plan::{Action, Formation, Plan};

/// Programs that tutorials use to prepare a deployment, or to look at its machine.
const PROGRAMS: &str = "apk apt apt-get awk bash brew bundle cat cd chmod chown create-cluster curl \
    date df dnf do docker docker-compose done egrep emacs env export fi find firewall-cmd for free \
    gcc gem git grep head helm htop if ifconfig ip iptables java journalctl jq killall \
    kubectl less ll ln lsof make man mkdir more mv nano nc netstat node npm pgrep php pip pip3 \
    pkill podman printf ps pwd python python3 redis-benchmark redis-check-aof redis-check-rdb \
    rmdir ruby scp sed seq service sh source ss ssh su sysctl systemctl tail tar tee telnet top \
    tree ufw ulimit unzip vi vim wc wget whereis which while xargs yum";

/// The Sentinel tutorial of the documentation numbers its sentinels' ports from here.
const TUTORIAL_SENTINEL_PORT: usize = 5000;
const NODE_ID_DIGITS: usize = 40;
/// How Redis and redis-cli say that no node has an id.
const UNKNOWN_ID: [&str; 4] = ["Unknown node", "No such", "is not known", "don't know about node"];

/// Returns whether the first word of a line is meant for a shell, and is no command of the console.
pub(super) fn is_program(word: &str) -> bool {
    let is_script = [".sh", ".py", ".rb"].iter().any(|ending| word.ends_with(ending));
    let is_path_or_variable = word.contains(['/', '=']) && !word.contains('>');
    is_script || is_path_or_variable || PROGRAMS.split(' ').any(|program| program == word)
}

/// Returns the sentinel that the documentation's tutorial has on a port which no node has here.
pub(super) fn tutorial_sentinel(plan: &Plan, port: &str) -> Option<usize> {
    if plan.nodes.iter().any(|node| node.is_called_by(port)) {
        return None;
    }
    let number = port.parse::<usize>().ok()?.checked_sub(TUTORIAL_SENTINEL_PORT)?;
    (0..plan.nodes.len()).filter(|&node| plan.nodes[node].sentinel.is_some()).nth(number)
}

/// Says that no node has an address, and lists their ports.
pub fn nobody_listens(plan: &Plan, address: &str) -> Bilingual {
    let nodes = plan.nodes.iter().filter(|node| !node.name.is_empty()).take(MAX_LISTED_NODES);
    let mut places = Vec::new();
    for node in nodes {
        let is_first_on_host = places.is_empty() || node.ip != plan.nodes[0].ip;
        let host = if is_first_on_host { node.ip.to_string() } else { String::new() };
        places.push(format!("{} {host}:{}", node.name, node.conf.port));
    }
    let places = places.join(", ");
    text!("No node is at {address}. Nodes: {places}", "{address} 上没有节点。现有节点：{places}")
}

/// Refuses a line in which the documentation has left a blank, such as `<node-id>`.
pub(super) fn check_placeholder(words: &[String], plan: &Plan) -> Result<(), Error> {
    let is_about_nodes = words.iter().any(|word| word == "--cluster")
        || ["cluster", "sentinel"].iter().any(|it| words[0].eq_ignore_ascii_case(it));
    if !is_about_nodes {
        return Ok(());
    }
    let mut bare = words.iter().map(|word| word.trim_matches('`'));
    let Some(blank) = bare.find(|it| it.starts_with('<') && it.ends_with('>')) else {
        return Ok(());
    };
    let node = &plan.nodes[0].name;
    Err(error!(
        "Replace `{blank}` with a value. A node's name, such as {node}, works as its address or id.",
        "请把 `{blank}` 换成实际的值。节点名（例如 {node}）可以代替地址或 ID。"
    ))
}

/// Refuses a program that the console does not have, and says what takes its place.
pub(super) fn check_program(words: &[String], plan: &Plan) -> Result<(), Error> {
    let program = &words[0];
    if program.starts_with("redis-trib") {
        let line = as_redis_cli(&words[1..]);
        return Err(error!(
            "Since Redis 5, redis-cli has replaced redis-trib.rb. Type `{line}`.",
            "从 Redis 5 起，redis-cli 取代了 redis-trib.rb。请输入 `{line}`。"
        ));
    }
    if program == "yes" {
        return Err(error!(
            "Nothing waits for an answer: the console says yes to redis-cli by itself.",
            "没有等待回答的问题：控制台会自动对 redis-cli 回答 yes。"
        ));
    }
    let is_shells_watch = program == "watch" && words.get(1).is_some_and(|it| it.starts_with('-'));
    if is_program(program) || is_shells_watch {
        let line = new_server_line(plan);
        return Err(error!(
            "`{program}` is a shell command. There is no shell here, and nothing to set up: \
             `{line}` starts a node, and `help` lists the commands.",
            "`{program}` 是 shell 命令。这里没有 shell，也不需要任何准备：`{line}` 可以启动节点，\
             `help` 列出全部命令。"
        ));
    }
    Ok(())
}

/// Refuses a line of redis.conf or sentinel.conf, and shows the command that has its effect.
pub(super) fn check_directive(words: &[String]) -> Result<(), Error> {
    let Some(line) = command_for_directive(words) else { return Ok(()) };
    Err(error!(
        "That is a line of a configuration file. The matching command is `{line}`.",
        "这是配置文件里的一行，对应的命令是 `{line}`。"
    ))
}

fn command_for_directive(words: &[String]) -> Option<String> {
    let name = words[0].to_lowercase();
    if let ("sentinel", [_, option, master, value @ ..]) = (name.as_str(), words) {
        return match option.as_str() {
            "known-sentinel" => Some(format!("SENTINEL SENTINELS {master}")),
            "known-replica" | "known-slave" => Some(format!("SENTINEL REPLICAS {master}")),
            "down-after-milliseconds"
            | "failover-timeout"
            | "parallel-syncs"
            | "auth-pass"
            | "auth-user" => Some(format!("SENTINEL SET {master} {option} {}", value.join(" "))),
            _ => None,
        };
    }
    // `save` is also a command of Redis and of the console, but neither takes numbers.
    let is_schedule =
        name == "save" && words[1..].concat().chars().all(|c| c.is_ascii_digit() || c == ' ');
    if words.len() < 2 || command::lookup(name.as_bytes()).is_some() && !is_schedule {
        return None;
    }
    let value = words[1..].join(" ");
    let value = shlex::try_quote(&value).ok()?;
    if any_directive(&name)?.is_runtime() && name != "port" {
        Some(format!("CONFIG SET {name} {value}"))
    } else {
        Some(format!("redis-server --{name} {value}"))
    }
}

/// Returns whether a line is empty, or only a comment.
pub fn is_blank(line: &str) -> bool {
    let line = line.trim();
    line.is_empty() || line.starts_with('#')
}

/// Translates the arguments of redis-trib.rb.
fn as_redis_cli(arguments: &[String]) -> String {
    let mut line = String::from("redis-cli --cluster");
    for word in arguments {
        line += &match word.strip_prefix("--") {
            Some(option) => format!(" --cluster-{option}"),
            None => format!(" {word}"),
        };
    }
    if arguments.is_empty() { line + " check n1" } else { line }
}

pub fn is_node_id(word: &str) -> bool {
    word.len() == NODE_ID_DIGITS && word.bytes().all(|byte| byte.is_ascii_hexdigit())
}

/// Says what a tutorial assumes and this deployment lacks, after a command has got this output.
pub fn hint_after_failure(action: &Action, output: &str, plan: &Plan) -> Option<String> {
    let (Action::Command { words, .. } | Action::RedisCli { words, .. }) = action else {
        return None;
    };
    let node = &plan.nodes[0].name;
    if output.contains("No such master with that name") {
        let master = &plan.nodes.iter().find_map(|it| it.sentinel.as_ref()?.masters.first())?.name;
        Some(tr!("(the master is named {master} here)", "（这里的主节点名叫 {master}）"))
    } else if output.contains("DEBUG command not allowed") {
        Some(tr!(
            "(the sandboxes allow DEBUG; here, type `kill {node}` or `busy {node} 30s`)",
            "（沙盒允许 DEBUG；在这里请输入 `kill {node}` 或 `busy {node} 30s`）"
        ))
    } else if words.iter().any(|it| is_node_id(it))
        && UNKNOWN_ID.iter().any(|it| output.contains(it))
    {
        Some(tr!(
            "(each cluster has its own ids; a node's name, such as {node}, works as its id)",
            "（每个集群的节点 ID 都不同；节点名（例如 {node}）可以代替 ID）"
        ))
    } else if matches!(action, Action::RedisCli { .. }) {
        hint_on_nodes(words, plan)
    } else {
        None
    }
}

/// Says which nodes there are, or how to get a new one.
fn hint_on_nodes(words: &[String], plan: &Plan) -> Option<String> {
    let is_deployed = |at| plan.nodes.iter().any(|it| it.listens_at(at) && it.start.is_by_itself());
    let is_formed = plan.formation != Formation::None;
    let line = new_server_line(plan);
    match CommandLine::parse(words).ok()?.operation {
        Operation::Create { nodes } if is_formed && nodes.iter().any(|at| is_deployed(*at)) => {
            Some(tr!(
                "(this cluster has been created already; to grow it, begin with: {line})",
                "（这个集群已经创建好了；要扩容，请先输入：{line}）"
            ))
        }
        Operation::AddNode { new, .. } if !plan.nodes.iter().any(|it| it.listens_at(new)) => {
            let port = new.port;
            Some(tr!(
                "(start the node first: redis-server --port {port} --cluster-enabled yes)",
                "（请先启动节点：redis-server --port {port} --cluster-enabled yes）"
            ))
        }
        Operation::Command(call) if !plan.nodes.iter().any(|it| it.conf.port == call.addr.port) => {
            Some(format!("({})", nobody_listens(plan, &call.addr.to_string()).get()))
        }
        _ => None,
    }
}
