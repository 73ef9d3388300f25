//! The recorder's scripts for replication.

use std::{net::Ipv4Addr, ops::Range, sync::Arc};

use super::steps::{self, MASTER, REPLICA, round1, round2};
use crate::base::{Dur, Rng, SimTime};
use crate::fidelity::script::{Script as _, empty_plan, script};
use crate::lab::measure::Metrics;
use crate::params::{Config, ReplicaOf, Source};
use crate::redis::data::keyspace::{Databases, Object};
use crate::redis::{Disk, Rdb};
use crate::resp::Value;
use crate::trace::{HostId, Level};
use crate::world::World;
use crate::world::plan::{Action, NodeSpec, Plan};

const PORT: u16 = 24_000;
/// Timeout in seconds for a node to reply, a replica to connect or the deployment to sync.
const LIMIT: f64 = 120.0;
const M1: HostId = HostId(0);
const R1: HostId = HostId(1);

/// A simulated deployment on which the recorder's script runs.
pub struct Recorder {
    scenario: String,
    variant: String,
    pub w: World,
    rng: Rng,
    /// The unrounded wall-clock time in ms at which the measurement starts.
    t0: f64,
    m: Metrics,
    writer: Option<RecorderWriter>,
}

/// Resolution of the recorder's clock, in ticks per second. The clock is a Unix time in
/// floating-point seconds.
const CLOCK_STEPS: u64 = 1 << 22;

/// The recorder's writer. Its interval is rounded to clock ticks, so 1,000 writes per second are
/// actually 1,000.07.
struct RecorderWriter {
    first: SimTime,
    /// Interval between writes, in ticks of the recorder's clock.
    interval: u64,
    written: u64,
}

impl RecorderWriter {
    fn next(&self) -> SimTime {
        self.first + Dur::us(self.written * self.interval * 1_000_000 / CLOCK_STEPS)
    }
}

/// The connection on which the script sends a command.
#[derive(Clone, Copy)]
enum Via {
    NewConnection,
    OpenConnection,
}

/// The deployment did not reach a state that the script needs.
pub struct Abandoned;

script!(Recorder);

impl Recorder {
    pub fn new(scenario: &str, variant: &str, base: &Plan, seed: u64) -> Recorder {
        let mut plan = plan(scenario, variant, base);
        // Start at a random offset within the second, because replication timers count in whole
        // seconds.
        plan.epoch_us += u64::from(Rng::named(seed, "recorder's clock").below(1_000_000));
        // The handshake metrics depend on the commands that the master reads, which are traced only
        // at `Level::Packet`.
        let level = if scenario == "R1handshake" { Level::Packet } else { Level::Notice };
        Recorder {
            scenario: scenario.into(),
            variant: variant.into(),
            w: World::new(Arc::new(plan), seed, level),
            rng: Rng::named(seed, "recorder"),
            t0: 0.0,
            m: Metrics::new(),
            writer: None,
        }
    }

    /// Runs the trial.
    pub fn run(&mut self) -> Result<(), Abandoned> {
        match self.scenario.as_str() {
            "R1handshake" => self.handshake(),
            "R1lag" => self.lag(),
            "R1cut" => self.cut(),
            _ => self.full(),
        }
    }

    // ---- time -----------------------------------------------------------------------------------

    /// Advances the simulation by `d`, sending the writes that fall due along the way.
    fn advance(&mut self, d: Dur) {
        let end = self.w.now() + d;
        while let Some(w) = self.writer.as_mut().filter(|w| w.next() <= end) {
            let at = w.next();
            w.written += 1;
            let key = format!("w:{}", w.written);
            self.w.run_until(at);
            let value = "x".repeat(100);
            self.w.ask(M1, &["SET", &key, &value]);
        }
        self.w.run_until(end);
    }

    /// Advances the simulation by a random number of microseconds from this range.
    fn spend(&mut self, us: Range<u32>) {
        let us = us.start + self.rng.below(us.end - us.start);
        self.advance(Dur::us(u64::from(us)));
    }

    /// Sleeps for `seconds` seconds, plus the 60 to 360 us by which a real script oversleeps.
    fn sleep(&mut self, seconds: f64) {
        let late = 60 + u64::from(self.rng.below(300));
        self.advance(Dur::us((seconds.max(0.0) * 1e6) as u64 + late));
    }

    /// Checks the condition every `step` seconds until it holds. Gives up after [`LIMIT`].
    fn poll_until(
        &mut self,
        step: f64,
        mut holds: impl FnMut(&mut Self) -> bool,
    ) -> Result<(), Abandoned> {
        let end = self.since() + LIMIT * 1000.0;
        while self.since() < end {
            if holds(self) {
                return Ok(());
            }
            self.sleep(step);
        }
        Err(Abandoned)
    }

    /// Sends a command and returns the reply.
    fn ask(&mut self, host: HostId, words: &[&str], via: Via) -> Option<Value> {
        let us = match via {
            Via::NewConnection => 300 + self.rng.below(400),
            Via::OpenConnection => 60 + self.rng.below(120),
        };
        self.advance(Dur::us(u64::from(us / 2)));
        let answer = self.w.ask(host, words);
        self.advance(Dur::us(u64::from(us / 2)));
        answer
    }

    /// Changes the firewall with `nft`, as the recorder does. The change takes effect after 2 to 8
    /// ms. `nft` exits about 1 ms later, or 9 to 15 ms later when deleting rules, because the
    /// kernel waits until no processor is using them. Measured with the recorder's own invocation.
    fn nft(&mut self, action: Action) {
        let ends = match action {
            Action::Heal { .. } => 9000 + self.rng.below(6000),
            _ => 500 + self.rng.below(1000),
        };
        self.spend(2000..8000);
        self.w.act(&action);
        self.advance(Dur::us(u64::from(ends)));
    }

    // ---- commands -------------------------------------------------------------------------------

    fn start(&mut self, host: HostId) -> Result<(), Abandoned> {
        self.exec(host);
        self.wait_ping(host)
    }

    fn wait_ping(&mut self, host: HostId) -> Result<(), Abandoned> {
        self.poll_until(0.02, |r| {
            r.ask(host, &["PING"], Via::NewConnection) == Some(Value::status("PONG"))
        })
    }

    fn is_connected(&mut self, host: HostId, via: Via) -> bool {
        let role = self.ask(host, &["ROLE"], via);
        matches!(role, Some(Value::Array(items)) if items.get(3) == Some(&Value::bulk("connected")))
    }

    /// Polls the first replica until it is connected to its master. Returns the time since `t0` in
    /// ms.
    fn wait_connected(&mut self, via: Via, every: f64) -> Result<f64, Abandoned> {
        self.poll_until(every, |r| r.is_connected(R1, via))?;
        Ok(self.since())
    }

    /// Returns the fields of INFO replication.
    fn info(&mut self, host: HostId, via: Via) -> Vec<(String, String)> {
        let reply = self.ask(host, &["INFO", "replication"], via);
        let text = reply.as_ref().and_then(|v| v.as_str()).unwrap_or_default();
        let fields = text.lines().filter_map(|l| l.trim_end().split_once(':'));
        fields.map(|(k, v)| (k.to_string(), v.to_string())).collect()
    }

    fn offset(&mut self, host: HostId, field: &str) -> f64 {
        number(&self.info(host, Via::NewConnection), field)
    }

    /// Starts the writer, a thread that connects and writes at a fixed rate. Its first write is
    /// sent 0.5 to 1.1 ms later, as measured with the recorder's code.
    fn start_writer(&mut self, rate: u64) {
        if let Some(interval) = (CLOCK_STEPS + rate / 2).checked_div(rate) {
            let connects = 500 + self.rng.below(600);
            let first = self.w.now() + Dur::us(u64::from(connects));
            self.writer = Some(RecorderWriter { first, interval, written: 0 });
            // Account for the time that the script takes to start the thread.
            self.spend(250..550);
        }
    }

    // ---- the scripts ----------------------------------------------------------------------------

    fn handshake(&mut self) -> Result<(), Abandoned> {
        self.start(M1)?;
        let value = "v".repeat(100);
        for i in 0..100 {
            self.w.ask(M1, &["SET", &format!("k{i}"), &value]);
        }
        self.sleep(0.05);
        self.t0 = self.now();
        let start = self.now();
        self.start(R1)?;
        let first = self.wait_connected(Via::NewConnection, 0.05)?;
        self.sleep(2.5);
        let killed = self.now();
        self.ask(M1, &["CLIENT", "KILL", "TYPE", "replica"], Via::OpenConnection);
        self.sleep(3.0);
        let wire = steps::wire(&self.w, M1, R1, start);
        let base = *wire.get("SYN").ok_or(Abandoned)?;
        for (name, at) in &wire {
            if *at <= killed && !matches!(*name, "SYN" | "CONTINUE" | "fin") {
                self.put(format!("hs_{name}"), round2(at - base));
            }
        }
        for (name, at) in steps::wire(&self.w, M1, R1, killed) {
            if matches!(name, "fin" | "SYN" | "PING" | "PSYNC" | "CONTINUE" | "first_ACK") {
                self.put(format!("re_{name}"), round2(at - killed));
            }
        }
        let log = steps::logged(&self.w, R1, REPLICA, self.t0);
        let started = *log.get("sync_started").ok_or(Abandoned)?;
        for (name, at) in log {
            self.put(format!("log_full_{name}"), round1(at - started));
        }
        self.put("first_connected", round1(first));
        Ok(())
    }

    /// Starts all processes one after the other, then waits until all replicas are in sync.
    fn deploy(&mut self, replicas: u32) -> Result<(), Abandoned> {
        for host in 0..=replicas {
            self.exec(HostId(host));
            // Real processes took 6.4 ms to start, averaged over 12 starts.
            self.spend(2000..11_000);
        }
        for host in 0..=replicas {
            self.wait_ping(HostId(host))?;
        }
        self.poll_until(0.05, |r| {
            let info = r.info(M1, Via::NewConnection);
            let online =
                info.iter().filter(|(k, v)| k.starts_with("slave") && v.contains("state=online"));
            online.count() == replicas as usize
                && (1..=replicas).all(|i| r.is_connected(HostId(i), Via::NewConnection))
        })
    }

    fn lag(&mut self) -> Result<(), Abandoned> {
        self.deploy(2)?;
        let rate = match self.variant.as_str() {
            "rate100" => 100,
            "rate1000" => 1000,
            _ => 0,
        };
        self.start_writer(rate);
        self.sleep(2.0);
        self.t0 = self.now();
        // The script first opens three connections.
        self.spend(500..1400);
        let mut rows: Vec<LagSample> = Vec::new();
        let mut next = self.since();
        while self.since() < 24_000.0 {
            rows.push(self.sample_lag()?);
            next += 100.0;
            self.sleep((next - self.since()) / 1000.0);
        }
        self.put_lag(&rows)
    }

    fn sample_lag(&mut self) -> Result<LagSample, Abandoned> {
        let master = self.info(M1, Via::OpenConnection);
        let t = round1(self.since());
        let replica = self.info(R1, Via::OpenConnection);
        self.info(HostId(2), Via::OpenConnection);
        let slave =
            master.iter().find(|(k, _)| k == "slave0").map(|(_, v)| v.clone()).ok_or(Abandoned)?;
        let part = |name: &str| {
            let found = slave.split(',').find_map(|kv| kv.strip_prefix(name)?.strip_prefix('='));
            found.and_then(|v| v.parse().ok()).unwrap_or(0.0)
        };
        Ok(LagSample {
            ms: t,
            sent: number(&master, "master_repl_offset"),
            acknowledged: part("offset"),
            applied: number(&replica, "slave_repl_offset"),
            lag_s: part("lag"),
        })
    }

    fn put_lag(&mut self, rows: &[LagSample]) -> Result<(), Abandoned> {
        let first = rows.first().ok_or(Abandoned)?;
        let last = rows.last().ok_or(Abandoned)?;
        self.put("bytes_per_s", round1((last.sent - first.sent) / (last.ms - first.ms) * 1000.0));
        let max = |value: fn(&LagSample) -> f64| rows.iter().map(value).fold(f64::MIN, f64::max);
        let behind: Vec<f64> = rows.iter().map(LagSample::unacknowledged).collect();
        self.put("ack_offset_behind_max", max(LagSample::unacknowledged));
        self.put("ack_offset_behind_median", median(&behind));
        self.put("replica_behind_max", max(|row| row.sent - row.applied));
        self.put("lag_s_max", max(|row| row.lag_s));
        let moves: Vec<f64> = rows
            .windows(2)
            .filter(|pair| pair[1].acknowledged != pair[0].acknowledged)
            .map(|pair| pair[1].ms)
            .collect();
        if moves.len() > 2 {
            let gaps: Vec<f64> = moves.windows(2).map(|p| p[1] - p[0]).collect();
            self.put("ack_step_interval_median", round1(median(&gaps)));
        }
        Ok(())
    }

    fn cut(&mut self) -> Result<(), Abandoned> {
        self.deploy(1)?;
        let settle = self.uniform(1.0, 11.0);
        self.sleep(settle);
        let cut = Cut::of(&self.variant);
        self.start_writer(cut.rate);
        self.sleep(2.0);
        self.t0 = self.now();
        let m1 = vec!["m1".to_string()];
        let r1 = vec!["r1".to_string()];
        let heal;
        let target;
        if let Some(seconds) = cut.seconds {
            self.nft(Action::Cut { from: m1.clone(), to: r1.clone(), both: true });
            self.offset(M1, "master_repl_offset");
            let had = self.offset(R1, "slave_repl_offset");
            let rest = seconds - self.since() / 1000.0;
            self.sleep(rest);
            heal = self.since();
            self.nft(Action::Heal { from: m1, to: r1 });
            target = self.offset(M1, "master_repl_offset");
            self.put("bytes_missed_at_heal", target - had);
        } else {
            self.ask(M1, &["CLIENT", "KILL", "TYPE", "replica"], Via::NewConnection);
            heal = self.since();
            target = self.offset(M1, "master_repl_offset");
        }
        let end = self.since() + 60_000.0;
        while self.since() < end {
            if self.offset(R1, "slave_repl_offset") >= target
                && self.is_connected(R1, Via::NewConnection)
            {
                self.put("d_heal_to_in_sync", round1(self.since() - heal));
                break;
            }
            self.sleep(0.01);
        }
        self.sleep(0.5);
        self.put_logged(R1, REPLICA, "replica_", &["timeout", "connect_timeout", "lost"]);
        let wanted = ["replica_timeout", "replica_lost", "partial_accepted", "partial_refused"];
        self.put_logged(M1, MASTER, "master_", &wanted);
        Ok(())
    }

    fn full(&mut self) -> Result<(), Abandoned> {
        self.start(M1)?;
        self.start(R1)?;
        let pause = self.uniform(0.2, 1.2);
        self.sleep(pause);
        self.t0 = self.now();
        let ip = self.w.hosts[M1].address().to_string();
        let port = PORT.to_string();
        self.ask(R1, &["REPLICAOF", &ip, &port], Via::OpenConnection);
        if let Ok(at) = self.wait_connected(Via::OpenConnection, 0.002) {
            self.put("connected", round1(at));
        }
        self.sleep(0.3);
        let wanted =
            ["sync_started", "full_resync", "receiving", "flushing", "loading", "finished"];
        self.put_logged(R1, REPLICA, "", &wanted);
        self.put_logged(
            M1,
            MASTER,
            "",
            &["bgsave_start", "bgsave_done", "transfer_done", "succeeded"],
        );
        Ok(())
    }

    /// Adds a metric for each step in `wanted` that the node logged. Its value is the time of the
    /// first matching line, in ms since `t0`.
    fn put_logged(&mut self, host: HostId, steps: &steps::Steps, prefix: &str, wanted: &[&str]) {
        for (name, at) in steps::logged(&self.w, host, steps, self.t0) {
            if wanted.contains(&name) {
                self.put(format!("{prefix}{name}"), at);
            }
        }
    }
}

/// The offsets of a master and its first replica at one time, as INFO shows them.
struct LagSample {
    ms: f64,
    sent: f64,
    acknowledged: f64,
    applied: f64,
    lag_s: f64,
}

impl LagSample {
    fn unacknowledged(&self) -> f64 {
        self.sent - self.acknowledged
    }
}

/// Parameters for one variant of the R1cut scenario, which cuts the network between master and
/// replica. Without `seconds`, the replication connection is killed instead.
struct Cut {
    backlog: &'static str,
    rate: u64,
    seconds: Option<f64>,
    timeout: u32,
}

impl Cut {
    fn of(variant: &str) -> Cut {
        let cut = Cut { backlog: "1mb", rate: 200, seconds: Some(8.0), timeout: 5 };
        match variant {
            "short2" => Cut { seconds: Some(2.0), timeout: 60, ..cut },
            "long20_t60" => Cut { seconds: Some(20.0), timeout: 60, ..cut },
            "killlink" => Cut { seconds: None, timeout: 60, ..cut },
            "d8_64k_20" => Cut { backlog: "64kb", rate: 20, ..cut },
            "d8_64k_200" => Cut { backlog: "64kb", ..cut },
            "d8_256k_200" => Cut { backlog: "256kb", ..cut },
            _ => cut,
        }
    }
}

fn number(info: &[(String, String)], field: &str) -> f64 {
    info.iter().find(|(k, _)| k == field).and_then(|(_, v)| v.parse().ok()).unwrap_or(-1.0)
}

fn median(values: &[f64]) -> f64 {
    let sorted = crate::lab::stats::sorted(values);
    crate::lab::stats::quantile(&sorted, 0.5).unwrap_or(0.0)
}

/// Returns the deployment of a trial: m1, r1 and so on, at the recorder's addresses. The script
/// starts the nodes.
fn plan(scenario: &str, variant: &str, base: &Plan) -> Plan {
    let mut conf = Config::default();
    let mut set = |name: &str, value: &str| {
        let _ = conf.set(name, &[value], Source::File);
    };
    set("save", "");
    let how = variant.rsplit_once('_').map_or(variant, |(how, _)| how);
    match (scenario, how) {
        ("R1handshake" | "R1full", "disk") => set("repl-diskless-sync", "no"),
        ("R1handshake" | "R1full", "diskless0") => set("repl-diskless-sync-delay", "0"),
        ("R1full", "swapdb") => {
            set("repl-diskless-sync-delay", "0");
            set("repl-diskless-load", "swapdb");
        }
        ("R1cut", _) => {
            let cut = Cut::of(variant);
            set("repl-timeout", &cut.timeout.to_string());
            set("repl-backlog-size", cut.backlog);
            set("repl-ping-replica-period", "2");
            set("repl-diskless-sync-delay", "0");
        }
        _ => {}
    }
    let replicas = if scenario == "R1lag" { 2 } else { 1 };
    let node = |i: u32| {
        let mut conf = conf.clone();
        conf.port = PORT + i as u16;
        if i > 0 && scenario != "R1full" {
            conf.replicaof = Some(ReplicaOf { host: "127.0.2.1".into(), port: PORT });
        }
        let disk =
            if scenario == "R1full" && i == 0 { initial_disk(variant) } else { Disk::default() };
        let name = if i == 0 { "m1".to_string() } else { format!("r{i}") };
        NodeSpec { ip: Ipv4Addr::new(127, 0, 2, 1 + i as u8), disk, ..NodeSpec::new(name, conf) }
    };
    empty_plan(base, scenario, (0..=replicas).map(node).collect())
}

/// Returns a disk holding the recorder's initial dataset of 1000-byte values. The suffix of the
/// variant name gives the total size in MB.
fn initial_disk(variant: &str) -> Disk {
    let mb: u64 = variant.rsplit_once('_').and_then(|(_, n)| n.parse().ok()).unwrap_or(1);
    let value = crate::base::Bytes::from(vec![b'x'; 1000]);
    let mut data = Databases::default();
    for i in 0..mb * 1000 {
        data.set(format!("key:{i}").as_bytes(), Object::String(value.clone()));
    }
    let rdb = Rdb { data: Arc::new(data), repl: None };
    Disk { rdb: Some(Arc::new(rdb)), ..Disk::default() }
}
