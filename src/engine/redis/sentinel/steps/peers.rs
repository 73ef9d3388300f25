//! The scripted processes around the sentinel under test, and their replies to it.

use crate::base::Address;
use crate::redis::rig::address;
use crate::resp::Value;

pub const DATA_PORT: u16 = 6379;
pub const SENTINEL_PORT: u16 = 26379;
/// The replication offset of the master.
const OFFSET: u64 = 1000;

/// The role with which a process starts.
#[derive(Clone, Copy)]
pub enum Role {
    Tested,
    Sentinel,
    Master,
    Replica,
}

impl Role {
    fn is_sentinel(self) -> bool {
        matches!(self, Role::Tested | Role::Sentinel)
    }

    /// Makes an id of 40 characters by repeating the last one of `name`.
    pub fn id(self, name: &str) -> String {
        let first = if self.is_sentinel() { 'a' } else { 'b' };
        format!("{first}{}", name[name.len() - 1..].repeat(39))
    }
}

struct Vote {
    leader_id: String,
    /// `None` until a candidate has asked for the vote.
    epoch: Option<i64>,
}

struct MasterAddress {
    host: String,
    port: String,
}

impl MasterAddress {
    fn new(host: &str, port: &str) -> MasterAddress {
        MasterAddress { host: host.into(), port: port.into() }
    }
}

pub struct Process {
    pub name: String,
    pub role: Role,
    pub ip: Address,
    pub silent: bool,
    obeys: bool,
    master: Option<MasterAddress>,
    lag: u64,
    priority: u64,
    agrees: bool,
    vote: Option<Vote>,
    hands_over: bool,
    loads: bool,
    /// Its last digit makes the run id.
    run: usize,
}

impl Process {
    pub fn id(&self) -> String {
        self.role.id(&self.name)
    }

    /// Applies a step that starts with the name of this process.
    pub fn change(&mut self, words: &[&str]) {
        match *words {
            ["agrees"] => self.agrees = true,
            ["disagrees"] => self.agrees = false,
            ["hands", "over"] => self.hands_over = true,
            ["loads"] => self.loads = true,
            // Skip the run ids of the next hosts.
            ["restarts"] => self.run += 5,
            ["obeys"] => self.obeys = true,
            ["ignores"] => self.obeys = false,
            ["votes", leader] => {
                self.vote = Some(Vote { leader_id: Role::Sentinel.id(leader), epoch: None });
            }
            ["lags", bytes] => self.lag = bytes.parse().expect("bytes"),
            ["priority", n] => self.priority = n.parse().expect("a priority"),
            _ => panic!("no such step: {} {}", self.name, words.join(" ")),
        }
    }

    /// The candidate `*` asks only for an opinion, not for a vote.
    fn answer_is_master_down(&mut self, epoch: i64, candidate: &str) -> Value {
        if candidate != "*"
            && let Some(vote) = &mut self.vote
        {
            vote.epoch.get_or_insert(epoch);
        }
        let (leader, epoch) = match &self.vote {
            Some(Vote { leader_id, epoch: Some(epoch) }) => (leader_id.clone(), *epoch),
            _ => ("*".to_string(), 0),
        };
        Value::Array(vec![Value::Int(self.agrees.into()), Value::bulk(leader), Value::Int(epoch)])
    }

    fn info(&self) -> String {
        let run_id = self.role.id(&self.run.to_string());
        let role = match &self.master {
            None => "role:master\r\n".to_string(),
            Some(MasterAddress { host, port }) => format!(
                "role:slave\r\nmaster_host:{host}\r\nmaster_port:{port}\r\nmaster_link_status:\
                 up\r\nslave_repl_offset:{}\r\nslave_priority:{}\r\n",
                OFFSET - self.lag,
                self.priority
            ),
        };
        let state = if self.hands_over { "failover-in-progress" } else { "no-failover" };
        format!("run_id:{run_id}\r\n\r\n# Replication\r\n{role}master_failover_state:{state}\r\n")
    }
}

/// All processes in the order of their hosts, starting with the sentinel under test.
#[derive(Default)]
pub struct Processes(Vec<Process>);

impl Processes {
    pub fn new(replicas: usize, other_sentinels: usize) -> Processes {
        let mut all = Processes::default();
        all.add("s1".into(), Role::Tested, None);
        all.add("m".into(), Role::Master, None);
        let master_ip = all.named("m").ip.to_string();
        for i in 1..=replicas {
            let master = MasterAddress::new(&master_ip, &DATA_PORT.to_string());
            all.add(format!("r{i}"), Role::Replica, Some(master));
        }
        for i in 2..other_sentinels + 2 {
            all.add(format!("s{i}"), Role::Sentinel, None);
        }
        all
    }

    fn add(&mut self, name: String, role: Role, master: Option<MasterAddress>) {
        let host = self.0.len();
        self.0.push(Process {
            name,
            role,
            ip: address(host),
            silent: false,
            obeys: true,
            master,
            lag: 0,
            priority: 100,
            agrees: false,
            vote: None,
            hands_over: false,
            loads: false,
            run: host,
        });
    }

    pub fn iter(&self) -> impl Iterator<Item = &Process> {
        self.0.iter()
    }

    pub fn named(&mut self, name: &str) -> &mut Process {
        self.0.iter_mut().find(|p| p.name == name).unwrap_or_else(|| panic!("who is {name}?"))
    }

    pub fn at(&mut self, ip: Address) -> &mut Process {
        self.0.iter_mut().find(|p| p.ip == ip).expect("a process has this address")
    }

    /// Replaces addresses and ids with names.
    pub fn with_names(&self, mut line: String) -> String {
        for process in &self.0 {
            let port = if process.role.is_sentinel() { SENTINEL_PORT } else { DATA_PORT };
            line = line.replace(&process.id(), &process.name);
            for between in [" ", ":"] {
                line = line.replace(&format!("{}{between}{port}", process.ip), &process.name);
            }
        }
        line
    }

    /// Executes a command on the process at `ip`.
    pub fn execute(&mut self, ip: Address, words: &[&str]) -> Value {
        let process = self.at(ip);
        match *words {
            ["PING", ..] if process.loads => {
                Value::error("LOADING Redis is loading the dataset in memory")
            }
            ["PING", ..] => Value::status("PONG"),
            ["INFO", ..] => Value::bulk(process.info()),
            ["PUBLISH", ..] => Value::Int(1),
            ["SENTINEL", _subcommand, _ip, _port, epoch, candidate, ..] => {
                process.answer_is_master_down(epoch.parse().expect("an epoch"), candidate)
            }
            ["SLAVEOF", host, port] if process.obeys => {
                process.master = (host != "NO").then(|| MasterAddress::new(host, port));
                Value::ok()
            }
            ["FAILOVER", ref options @ ..] => {
                process.hands_over = false;
                // The master and the replica switch roles immediately.
                if let [_to, host, port, ..] = options {
                    self.at(Address::parse_ip(host).expect("an address")).master = None;
                    self.at(ip).master = Some(MasterAddress::new(host, port));
                }
                Value::ok()
            }
            _ => Value::ok(),
        }
    }
}
