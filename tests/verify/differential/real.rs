//! Real Redis servers on loopback. Any failure to start or to reach one fails the test.

use std::net::TcpListener;
use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use engine::params::Config;
use engine::resp::Value;
use engine::world::plan::{NodeSpec, Plan};
use verify::{Home, Servers as Processes, conf_name};

use crate::support::SETTINGS;

static NEVER_STOP: AtomicBool = AtomicBool::new(false);

/// Directives with their values.
pub type Directives = Vec<(&'static str, Vec<String>)>;

/// Ports that have been handed out.
static RESERVED_PORTS: std::sync::Mutex<Vec<u16>> = std::sync::Mutex::new(Vec::new());

/// Returns ports that are free together with their cluster bus ports, below the ephemeral range.
pub fn free_ports(count: usize) -> Vec<u16> {
    let begin = 20_000 + (std::process::id() % 200) as u16 * 10;
    // Tests run in parallel and must not share ports.
    let mut given = RESERVED_PORTS.lock().unwrap_or_else(std::sync::PoisonError::into_inner);
    let free = |port: &u16| {
        let taken = |p: u16| TcpListener::bind(("127.0.0.1", p)).is_err();
        // Tests replace ports in replies by names, and 20480 is also the default of
        // `tls-session-cache-size`.
        *port != 20_480 && !given.contains(port) && !taken(*port) && !taken(*port + 10_000)
    };
    let found: Vec<u16> = (begin..22_700).chain(20_000..begin).filter(free).take(count).collect();
    assert_eq!(found.len(), count, "not enough free ports");
    given.extend(&found);
    found
}

/// The configuration file of one process.
struct ConfFile {
    port: u16,
    text: String,
    is_sentinel: bool,
}

impl ConfFile {
    fn server(port: u16, settings: &[(&str, &str)]) -> ConfFile {
        let text = format!("port {port}\nbind 127.0.0.1\n");
        let mut file = ConfFile { port, text, is_sentinel: false };
        for (name, value) in settings {
            file.set(name, value);
        }
        file
    }

    fn set(&mut self, name: &str, value: &str) {
        let value = if value.is_empty() { "''" } else { value };
        self.text += &format!("{name} {value}\n");
    }
}

/// The servers by index, with one connection to each. They are killed on drop.
pub struct Servers {
    processes: Processes,
    /// The folder of each server. Only [`Servers::with_conf_files`] asks for them, because other
    /// tests count the commands that a server gets.
    homes: Vec<PathBuf>,
}

impl Servers {
    /// Starts one server per port. `true` enables cluster mode.
    pub fn start(nodes: &[(u16, bool)]) -> Servers {
        let mut files = Vec::new();
        for &(port, is_clustered) in nodes {
            let mut file = ConfFile::server(port, &SETTINGS);
            file.set("cluster-enabled", if is_clustered { "yes" } else { "no" });
            files.push(file);
        }
        Servers::launch(files)
    }

    /// Starts cluster nodes on `ports` that announce the ports in `announced`.
    pub fn start_behind(ports: &[u16], announced: &[u16]) -> Servers {
        let mut files = Vec::new();
        for (&port, front) in ports.iter().zip(announced) {
            let mut file = ConfFile::server(port, &SETTINGS);
            file.set("cluster-enabled", "yes");
            file.set("cluster-announce-port", &front.to_string());
            file.set("cluster-port", &(front + 10_000).to_string());
            files.push(file);
        }
        Servers::launch(files)
    }

    /// Starts data nodes with extra directives, and sentinels with their configuration.
    pub fn with_sentinels(data: &[(u16, Directives)], sentinels: &[(u16, String)]) -> Servers {
        let mut files = Vec::new();
        for (port, directives) in data {
            let mut file = ConfFile::server(*port, &SETTINGS);
            for (name, values) in directives {
                file.set(name, &values.join(" "));
            }
            files.push(file);
        }
        for (port, text) in sentinels {
            files.push(ConfFile { port: *port, text: text.clone(), is_sentinel: true });
        }
        Servers::launch(files)
    }

    /// Starts servers with only these settings. The test can read and replace their files.
    pub fn with_conf_files(ports: &[u16], settings: &[(&str, &str)]) -> Servers {
        let files = ports.iter().map(|&port| ConfFile::server(port, settings));
        let mut servers = Servers::launch(files.collect());
        for n in 0..ports.len() {
            let reply = servers.ask(n, &["CONFIG", "GET", "dir"]);
            let Some([_, home]) = reply.as_array() else { panic!("no folder: {reply}") };
            servers.homes.push(home.as_str().expect("a path").into());
        }
        servers
    }

    /// Starts `program` once for each port, with these lines.
    pub fn of_program(program: &str, lines: &[(u16, String)]) -> Servers {
        let file = |(port, lines): &(u16, String)| {
            let mut file = ConfFile::server(*port, &[]);
            file.text += lines;
            ConfFile { is_sentinel: lines.contains("sentinel monitor"), ..file }
        };
        Servers::launch_program(program, lines.iter().map(file).collect())
    }

    /// Returns what a server has logged so far.
    pub fn log(&self, n: usize) -> String {
        self.processes.logs().expect("the logs").swap_remove(n).text
    }

    fn launch(files: Vec<ConfFile>) -> Servers {
        Servers::launch_program("redis-server", files)
    }

    fn launch_program(program: &str, files: Vec<ConfFile>) -> Servers {
        let mut plan = Plan::new("real servers", Vec::new());
        let mut homes = Vec::new();
        for mut file in files {
            file.set("logfile", "redis.log");
            let mut conf = Config::default();
            conf.port = file.port;
            let mut spec = NodeSpec::new(file.port.to_string(), conf);
            spec.sentinel = file.is_sentinel.then(Arc::default);
            homes
                .push(Home { node: spec.name.clone(), files: vec![(conf_name(&spec), file.text)] });
            plan.nodes.push(spec);
        }
        let mut processes = Processes::new(&plan, &homes).expect("folders for the servers");
        processes.program = program.into();
        let all = Vec::from_iter(0..homes.len());
        for &n in &all {
            processes.start(n, false).expect("the server starts");
        }
        processes.wait_ready(&all, &NEVER_STOP).expect("the servers reply");
        Servers { processes, homes: Vec::new() }
    }

    /// Returns the folder of a server.
    pub fn home(&self, n: usize) -> PathBuf {
        self.homes[n].clone()
    }

    /// Kills a server, starts it again, and waits until it has loaded its data. `wipe` deletes
    /// the data and restores the original configuration.
    pub fn restart(&mut self, n: usize, wipe: bool) {
        self.kill(n);
        self.processes.start(n, wipe).expect("the server starts");
        self.processes.wait_ready(&[n], &NEVER_STOP).expect("the server replies");
    }

    /// Returns the data files of a server, sorted, as paths below its folder.
    pub fn files(&self, n: usize) -> Vec<String> {
        const NOT_DATA: [&str; 4] = ["appendonlydir", "redis.conf", "redis.log", "said.txt"];
        let mut files = Vec::new();
        for folder in ["", "appendonlydir/"] {
            let Ok(entries) = std::fs::read_dir(self.home(n).join(folder)) else { continue };
            for entry in entries {
                let name = entry.expect("a file of the server").file_name();
                files.push(format!("{folder}{}", name.to_string_lossy()));
            }
        }
        files.retain(|name| !NOT_DATA.contains(&name.as_str()));
        files.sort();
        files
    }

    /// Runs `redis-cli --cluster create` with one replica per master.
    pub fn create_cluster(&self, ports: &[u16]) {
        let mut words = vec!["--cluster".to_string(), "create".to_string()];
        words.extend(ports.iter().map(|port| format!("127.0.0.1:{port}")));
        words.extend(["--cluster-replicas", "1", "--cluster-yes"].map(String::from));
        self.processes.redis_cli(&words, &NEVER_STOP).expect("the cluster is created");
    }

    pub fn ask(&mut self, n: usize, words: &[&str]) -> Value {
        self.processes.ask(n, words).expect("the server replies")
    }

    pub fn kill(&mut self, n: usize) {
        self.processes.kill(n);
    }
}
