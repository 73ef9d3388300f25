//! The steps that the replication recorder's scenarios share: waits, commands and the writer.
//!
//! All pauses and timeouts are the script's. They are in seconds, and measured times are in ms.

mod scenarios;

use std::{ops::Range, sync::Arc};

use super::deployment::{self, Procedure};
use crate::fidelity::script::{Script, secs};
use engine::base::{Dur, Rng, SimTime};
use engine::resp::Value;
use engine::trace::{HostId, Level};
use engine::world::World;
use engine::world::plan::{Action, Plan};
use lab::Metrics;

/// Timeout in seconds for a node to reply, a replica to connect or the deployment to sync.
const LIMIT: f64 = 120.0;
const M1: HostId = HostId(0);
const R1: HostId = HostId(1);
const R2: HostId = HostId(2);

/// A simulated deployment on which the recorder's script runs.
pub struct Recorder {
    procedure: Procedure,
    variant: String,
    pub w: World,
    rng: Rng,
    /// The unrounded wall-clock time in ms at which the measurement starts.
    t0: f64,
    metrics: Metrics,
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

/// The fields of INFO replication, each with its value.
struct Info(Vec<(String, String)>);

impl Info {
    fn get(&self, field: &str) -> Option<&str> {
        self.0.iter().find(|(name, _)| name == field).map(|(_, value)| value.as_str())
    }

    /// Returns a replication offset, or -1 if the node has reported none.
    fn offset(&self, field: &str) -> f64 {
        self.get(field).and_then(|value| value.parse().ok()).unwrap_or(-1.0)
    }

    fn online_replicas(&self) -> usize {
        let replicas = self.0.iter().filter(|(name, _)| name.starts_with("slave"));
        replicas.filter(|(_, value)| value.contains("state=online")).count()
    }
}

impl Script for Recorder {
    fn world(&self) -> &World {
        &self.w
    }

    fn world_mut(&mut self) -> &mut World {
        &mut self.w
    }

    fn rng(&mut self) -> &mut Rng {
        &mut self.rng
    }

    fn t0(&self) -> f64 {
        self.t0
    }

    fn metrics(&mut self) -> &mut Metrics {
        &mut self.metrics
    }
}

impl Recorder {
    pub fn new(scenario: &str, variant: &str, base: &Plan, seed: u64) -> Recorder {
        let procedure = Procedure::of(scenario);
        let mut plan = deployment::plan(scenario, variant, base);
        // Start at a random offset within the second, because replication timers count in whole
        // seconds.
        plan.epoch_us += u64::from(Rng::named(seed, "recorder's clock").below(1_000_000));
        // The handshake metrics depend on the commands that the master reads, which are traced only
        // at `Level::Packet`.
        let level = if procedure == Procedure::Handshake { Level::Packet } else { Level::Notice };
        Recorder {
            procedure,
            variant: variant.into(),
            w: World::new(Arc::new(plan), seed, level),
            rng: Rng::named(seed, "recorder"),
            t0: 0.0,
            metrics: Metrics::new(),
            writer: None,
        }
    }

    /// Advances the simulation by `time`, sending the writes that fall due along the way.
    fn advance(&mut self, time: Dur) {
        let end = self.w.now() + time;
        while let Some(writer) = self.writer.as_mut().filter(|writer| writer.next() <= end) {
            let at = writer.next();
            writer.written += 1;
            let key = format!("w:{}", writer.written);
            self.w.run_until(at);
            let value = "x".repeat(100);
            self.w.ask(M1, &["SET", &key, &value]);
        }
        self.w.run_until(end);
    }

    /// Returns a random number of microseconds from this range.
    fn draw_us(&mut self, us: Range<u32>) -> Dur {
        Dur::us(u64::from(us.start + self.rng.below(us.end - us.start)))
    }

    /// Advances the simulation by a random number of microseconds from this range.
    fn spend(&mut self, us: Range<u32>) {
        let time = self.draw_us(us);
        self.advance(time);
    }

    /// Sleeps for `seconds`, plus the script's wake-up latency.
    fn sleep_secs(&mut self, seconds: f64) {
        let late = self.wake_up_latency();
        self.advance(secs(seconds.max(0.0)) + late);
    }

    /// Checks the condition every `step` seconds until it holds. Gives up after [`LIMIT`].
    fn poll_until(
        &mut self,
        step: f64,
        mut holds: impl FnMut(&mut Self) -> bool,
    ) -> Result<(), Abandoned> {
        let end = self.elapsed_ms() + LIMIT * 1000.0;
        while self.elapsed_ms() < end {
            if holds(self) {
                return Ok(());
            }
            self.sleep_secs(step);
        }
        Err(Abandoned)
    }

    /// Sends a command and returns the reply.
    fn ask(&mut self, host: HostId, words: &[&str], via: Via) -> Option<Value> {
        let round_trip = self.draw_us(match via {
            Via::NewConnection => 300..700,
            Via::OpenConnection => 60..180,
        });
        let one_way = Dur(round_trip.0 / 2);
        self.advance(one_way);
        let answer = self.w.ask(host, words);
        self.advance(one_way);
        answer
    }

    /// Changes the firewall with `nft`, as the recorder does. The change takes effect after 2 to 8
    /// ms. `nft` exits about 1 ms later, or 9 to 15 ms later when deleting rules, because the
    /// kernel waits until no processor is using them. Measured with the recorder's own invocation.
    fn nft(&mut self, action: Action) {
        let until_exit = self.draw_us(match action {
            Action::Heal { .. } => 9000..15_000,
            _ => 500..1500,
        });
        self.spend(2000..8000);
        self.w.act(&action);
        self.advance(until_exit);
    }

    fn start(&mut self, host: HostId) -> Result<(), Abandoned> {
        self.exec(host);
        self.wait_ping(host)
    }

    fn wait_ping(&mut self, host: HostId) -> Result<(), Abandoned> {
        self.poll_until(0.02, |recorder| {
            recorder.ask(host, &["PING"], Via::NewConnection) == Some(Value::status("PONG"))
        })
    }

    fn is_connected(&mut self, host: HostId, via: Via) -> bool {
        let role = self.ask(host, &["ROLE"], via);
        // The fourth item of a replica's reply is the state of its link.
        matches!(role, Some(Value::Array(items)) if items.get(3) == Some(&Value::bulk("connected")))
    }

    /// Polls the first replica until it is connected to its master. Returns the time since `t0` in
    /// ms.
    fn wait_connected(&mut self, via: Via, every: f64) -> Result<f64, Abandoned> {
        self.poll_until(every, |recorder| recorder.is_connected(R1, via))?;
        Ok(self.elapsed_ms())
    }

    fn info(&mut self, host: HostId, via: Via) -> Info {
        let reply = self.ask(host, &["INFO", "replication"], via);
        let text = reply.as_ref().and_then(Value::as_str).unwrap_or_default();
        let fields = text.lines().filter_map(|line| line.trim_end().split_once(':'));
        Info(fields.map(|(name, value)| (name.to_string(), value.to_string())).collect())
    }

    fn master_offset(&mut self) -> f64 {
        self.info(M1, Via::NewConnection).offset("master_repl_offset")
    }

    fn replica_offset(&mut self) -> f64 {
        self.info(R1, Via::NewConnection).offset("slave_repl_offset")
    }

    /// Starts the writer, a thread that connects and writes at a fixed rate. Its first write is
    /// sent 0.5 to 1.1 ms later, as measured with the recorder's code. A rate of 0 starts none.
    fn start_writer(&mut self, rate: u64) {
        if let Some(interval) = (CLOCK_STEPS + rate / 2).checked_div(rate) {
            let first = self.w.now() + self.draw_us(500..1100);
            self.writer = Some(RecorderWriter { first, interval, written: 0 });
            // Account for the time that the script takes to start the thread.
            self.spend(250..550);
        }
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
        self.poll_until(0.05, |recorder| {
            recorder.info(M1, Via::NewConnection).online_replicas() == replicas as usize
                && (1..=replicas).all(|i| recorder.is_connected(HostId(i), Via::NewConnection))
        })
    }
}
