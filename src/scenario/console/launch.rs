//! Lines that start a server: `redis-server`, `redis-sentinel`, and `start` with a new name.
//!
//! A node that the deployment lacks is added to the scenario as a late node, which leaves the run
//! so far as it is. The line then starts it like any other node.

use toml::Table;

use crate::{Directives, Scenario, Source, console, document::Document};
use engine::base::{Error, error, tr};
use engine::params::{Config, Source as DirectiveSource};
use engine::world::plan::{NodeSpec, Plan};

const SERVER_PORT: u16 = 6379;
const SENTINEL_PORT: u16 = 26379;
/// The highest number in the name of a new node.
const MAX_NUMBER: u16 = 99;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum NodeKind {
    #[default]
    Server,
    Sentinel,
}

impl NodeKind {
    fn of(node: &NodeSpec) -> NodeKind {
        if node.sentinel.is_some() { NodeKind::Sentinel } else { NodeKind::Server }
    }
}

/// A name and a port that no node has.
struct Vacancy {
    name: String,
    port: u16,
}

/// What a command line of redis-server or redis-sentinel asks for.
#[derive(Clone, Debug, Default)]
pub(super) struct Launch {
    kind: NodeKind,
    port: u16,
    /// Whether it names a configuration file, which represents the settings of the other nodes.
    has_file: bool,
    /// The directives besides `port`.
    directives: Vec<LaunchOption>,
}

/// A directive that is given as an option, such as `--replicaof 127.0.0.1 7000`.
#[derive(Clone, Debug)]
struct LaunchOption {
    name: String,
    values: Vec<String>,
}

impl LaunchOption {
    fn value(&self) -> String {
        self.values.join(" ")
    }
}

/// A node that the scenario does not have yet.
pub struct NewNode {
    name: String,
    launch: Launch,
}

impl Launch {
    /// Reads the arguments of a program. The name of a configuration file tells the port, as in
    /// `7006/redis.conf`.
    pub fn parse(program: &str, arguments: &[String]) -> Result<Launch, Error> {
        let is_sentinel =
            program == "redis-sentinel" || arguments.iter().any(|word| word == "--sentinel");
        let (kind, default_port) = if is_sentinel {
            (NodeKind::Sentinel, SENTINEL_PORT)
        } else {
            (NodeKind::Server, SERVER_PORT)
        };
        let mut file = None;
        let mut directives: Vec<LaunchOption> = Vec::new();
        for word in arguments.iter().filter(|word| !matches!(word.as_str(), "&" | "--sentinel")) {
            if let Some(name) = word.strip_prefix("--") {
                directives.push(LaunchOption { name: name.to_lowercase(), values: Vec::new() });
            } else if let Some(option) = directives.last_mut() {
                option.values.push(word.clone());
            } else {
                file = Some(word.as_str());
            }
        }
        let mut port = file.and_then(port_in_path).unwrap_or(default_port);
        for option in directives.extract_if(.., |option| option.name == "port") {
            port = parse_port(&option.value())?;
        }
        Ok(Launch { kind, port, has_file: file.is_some(), directives })
    }

    /// Returns the name of the node that this starts.
    pub fn node(&self, plan: &Plan) -> Result<String, Error> {
        let port = self.port;
        let Some(node) = plan.nodes.iter().find(|node| node.conf.port == port) else {
            return Err(error!(
                "No node of this run has port {port}, and none can be added here.",
                "这次运行中没有节点使用端口 {port}，这里也不能新增节点。"
            ));
        };
        let name = &node.name;
        if NodeKind::of(node) != self.kind || !self.agrees_with(&node.conf) {
            let other = free_line(plan, self.kind);
            return Err(error!(
                "Port {port} belongs to {name}, which has other settings. Type `start {name}`, or \
                 `{other}` for a new node.",
                "端口 {port} 属于 {name}，而它的配置不同。请输入 `start {name}`，或用 `{other}` \
                 启动新节点。"
            ));
        }
        Ok(name.clone())
    }

    /// Whether a configuration already has all the directives that have an effect.
    fn agrees_with(&self, conf: &Config) -> bool {
        let mut changed = conf.clone();
        self.directives.iter().all(|LaunchOption { name, values }| {
            let values: Vec<&str> = values.iter().map(String::as_str).collect();
            changed.set(name, &values, DirectiveSource::File).is_ok()
                && changed.value(name) == conf.value(name)
        })
    }

    /// Checks that the new node would be of a kind that the deployment has.
    fn check_kind(&self, plan: &Plan) -> Result<(), Error> {
        if self.kind == NodeKind::Sentinel && !plan.has_sentinels() {
            let server = new_server_line(plan);
            return Err(error!(
                "This deployment has no sentinels. Open `sentinel/sandbox` for those, or start a \
                 node with `{server}`.",
                "这个部署没有哨兵。想试哨兵请打开 `sentinel/sandbox`，启动节点请用 `{server}`。"
            ));
        }
        let is_cluster = is_cluster(plan);
        let wants_cluster = match self.directives.iter().rfind(|it| it.name == "cluster-enabled") {
            Some(option) => option.value().eq_ignore_ascii_case("yes"),
            None => self.has_file && is_cluster,
        };
        if wants_cluster == is_cluster {
            return Ok(());
        }
        let server = new_server_line(plan);
        Err(if wants_cluster {
            error!(
                "This deployment is not a cluster. Type `{server}`.",
                "这个部署不是集群。请输入 `{server}`。"
            )
        } else {
            error!(
                "A node needs cluster mode to join this cluster. Type `{server}`.",
                "节点要开启集群模式才能加入这个集群。请输入 `{server}`。"
            )
        })
    }

    fn names_a_master(&self) -> bool {
        self.directives.iter().any(|option| matches!(&*option.name, "replicaof" | "slaveof"))
    }
}

/// Returns the last number that has at least four digits, and can be a port.
pub fn port_in_path(path: &str) -> Option<u16> {
    let numbers = path.rsplit(|c: char| !c.is_ascii_digit());
    numbers.filter(|it| it.len() >= 4).find_map(|it| it.parse().ok())
}

fn parse_port(text: &str) -> Result<u16, Error> {
    match text.parse() {
        Ok(port) if port > 0 => Ok(port),
        _ => Err(error!(
            "`--port {text}`: the port must be a number from 1 to 65535.",
            "`--port {text}`：端口必须是 1 到 65535 之间的数字。"
        )),
    }
}

fn is_cluster(plan: &Plan) -> bool {
    plan.nodes.iter().any(|node| node.conf.cluster_enabled)
}

fn first_of_kind(plan: &Plan, kind: NodeKind) -> Option<&NodeSpec> {
    plan.nodes.iter().find(|node| NodeKind::of(node) == kind)
}

/// Returns the names and ports that new nodes may have. The numbers of both go up together, so n7
/// has port 7006 if n1 has 7000.
fn vacancies(plan: &Plan, kind: NodeKind) -> Vec<Vacancy> {
    let Some(first) = first_of_kind(plan, kind) else { return Vec::new() };
    let letter = if kind == NodeKind::Sentinel { 's' } else { 'n' };
    let mut free = Vec::new();
    for number in 1..=MAX_NUMBER {
        let name = format!("{letter}{number}");
        let port = first.conf.port.saturating_add(number - 1);
        if !plan.nodes.iter().any(|node| node.name == name || node.conf.port == port) {
            free.push(Vacancy { name, port });
        }
    }
    free
}

/// Returns a line that starts a new node on the next free port.
fn free_line(plan: &Plan, kind: NodeKind) -> String {
    let port = vacancies(plan, kind).first().map_or(SERVER_PORT, |vacancy| vacancy.port);
    match kind {
        NodeKind::Sentinel => format!("redis-sentinel sentinel-{port}.conf"),
        NodeKind::Server if is_cluster(plan) => {
            format!("redis-server --port {port} --cluster-enabled yes")
        }
        NodeKind::Server => format!("redis-server --port {port}"),
    }
}

pub(super) fn new_server_line(plan: &Plan) -> String {
    free_line(plan, NodeKind::Server)
}

/// Returns the nodes that a line would start, and that the plan lacks.
pub fn new_nodes(line: &str, plan: &Plan) -> Result<Vec<NewNode>, Error> {
    let words = console::split_words(line).unwrap_or_default();
    let Some((verb, arguments)) = words.split_first() else { return Ok(Vec::new()) };
    Ok(match verb.as_str() {
        "start" | "start-empty" => nodes_named_in(arguments, plan),
        "redis-server" | "redis-sentinel" => {
            Vec::from_iter(launched_node(Launch::parse(verb, arguments)?, plan)?)
        }
        _ => Vec::new(),
    })
}

/// Returns a node for each argument that is the name or the port of a vacancy.
fn nodes_named_in(arguments: &[String], plan: &Plan) -> Vec<NewNode> {
    let mut nodes = Vec::new();
    for kind in [NodeKind::Server, NodeKind::Sentinel] {
        for Vacancy { name, port } in vacancies(plan, kind) {
            if arguments.contains(&name) || arguments.contains(&port.to_string()) {
                nodes.push(NewNode { name, launch: Launch { kind, port, ..Launch::default() } });
            }
        }
    }
    nodes
}

/// Returns `None` if a node has the port already, or no name is left.
fn launched_node(launch: Launch, plan: &Plan) -> Result<Option<NewNode>, Error> {
    if plan.nodes.iter().any(|node| node.conf.port == launch.port) {
        return Ok(None);
    }
    launch.check_kind(plan)?;
    let free = vacancies(plan, launch.kind);
    let vacancy = free.iter().find(|it| it.port == launch.port).or(free.first());
    Ok(vacancy.map(|it| NewNode { name: it.name.clone(), launch }))
}

impl NewNode {
    /// Returns the node's table in a scenario file.
    fn table(&self) -> Table {
        let mut config = Table::new();
        config.insert("port".into(), i64::from(self.launch.port).into());
        config.extend(self.launch.directives.iter().map(|it| (it.name.clone(), it.value().into())));
        let mut table = Table::new();
        table.insert("name".into(), self.name.as_str().into());
        table.insert("late".into(), true.into());
        table.insert("config".into(), config.into());
        table
    }

    /// Says what the node is, and how to put it to use.
    pub fn greeting(&self, plan: &Plan) -> String {
        let name = &self.name;
        let first = first_of_kind(plan, self.launch.kind).map_or("", |node| &node.name);
        let what = tr!("{name} is configured like {first}.", "{name} 的配置沿用 {first}。");
        match self.line_to_join(first, plan) {
            Some(next) => tr!("{what} To add it: {next}", "{what}让它加入：{next}"),
            None => what,
        }
    }

    /// Returns `None` if the node finds its place by itself.
    fn line_to_join(&self, first: &str, plan: &Plan) -> Option<String> {
        let name = &self.name;
        if is_cluster(plan) {
            Some(format!("redis-cli --cluster add-node {name} {first}"))
        } else if self.launch.kind == NodeKind::Sentinel || self.launch.names_a_master() {
            None
        } else {
            Some(format!("{name}> REPLICAOF {first}"))
        }
    }
}

/// Returns the scenario with these nodes, if `line` is valid for it.
pub fn with_nodes(source: &Source, nodes: &[NewNode], line: &str) -> Result<Scenario, Error> {
    let mut document = Document::parse(&source.text)?;
    for node in nodes {
        document.add("node", node.table());
    }
    let source = source.with_text(document.into_text());
    let scenario = Scenario::read(&source, Directives::Known).map_err(|mistakes| {
        let problem = &mistakes.problems[0];
        let mut why = problem.message.to_string();
        for help in problem.help.iter().filter(|help| !help.is_empty()) {
            why.push_str("; ");
            why.push_str(help);
        }
        error!("The node cannot start: {why}", "节点无法启动：{why}")
    })?;
    console::parse_command(line, &scenario.plan, 0)?;
    Ok(scenario)
}
