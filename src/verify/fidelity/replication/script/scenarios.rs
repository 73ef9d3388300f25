//! The replication recorder's scenarios. All pauses and timeouts are the script's.

use super::{Abandoned, M1, R1, R2, Recorder, Via};
use crate::fidelity::replication::deployment::{Cut, PORT, Procedure};
use crate::fidelity::replication::steps::{self, MASTER, REPLICA};
use crate::fidelity::script::{Script as _, median, round2};
use engine::trace::HostId;
use engine::world::plan::Action;
use lab::round1;

/// How long and how often R1lag samples the offsets.
const SAMPLING_MS: f64 = 24_000.0;
const SAMPLE_PERIOD_MS: f64 = 100.0;

/// The end of an interruption of the replication.
struct Healed {
    /// In ms since the start of the measurement.
    at: f64,
    /// The offset that the replica has to reach.
    master_offset: f64,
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

impl Recorder {
    /// Runs the trial.
    pub fn run(&mut self) -> Result<(), Abandoned> {
        match self.procedure {
            Procedure::Handshake => self.handshake(),
            Procedure::Lag => self.lag(),
            Procedure::Cut => self.cut(),
            Procedure::FullSync | Procedure::Unknown => self.full_sync(),
        }
    }

    /// R1handshake: times the messages of a full and then of a partial synchronisation.
    fn handshake(&mut self) -> Result<(), Abandoned> {
        self.start(M1)?;
        let value = "v".repeat(100);
        for i in 0..100 {
            self.w.ask(M1, &["SET", &format!("k{i}"), &value]);
        }
        self.sleep_secs(0.05);
        self.t0 = self.now();
        self.start(R1)?;
        let connected = self.wait_connected(Via::NewConnection, 0.05)?;
        self.sleep_secs(2.5);
        let killed = self.now();
        self.ask(M1, &["CLIENT", "KILL", "TYPE", "replica"], Via::OpenConnection);
        self.sleep_secs(3.0);
        self.put("first_connected", round1(connected));
        self.put_handshakes(killed)
    }

    /// Records the steps of the first handshake, and of the one after the link was `killed`.
    fn put_handshakes(&mut self, killed: f64) -> Result<(), Abandoned> {
        let wire = steps::wire(&self.w, M1, R1, self.t0);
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
        Ok(())
    }

    /// R1lag: samples the offsets of a master and its replicas under a steady load.
    fn lag(&mut self) -> Result<(), Abandoned> {
        self.deploy(2)?;
        let rate = match self.variant.as_str() {
            "rate100" => 100,
            "rate1000" => 1000,
            _ => 0,
        };
        self.start_writer(rate);
        self.sleep_secs(2.0);
        self.t0 = self.now();
        // The script first opens three connections.
        self.spend(500..1400);
        let mut rows: Vec<LagSample> = Vec::new();
        let mut next = self.elapsed_ms();
        while self.elapsed_ms() < SAMPLING_MS {
            rows.push(self.sample_lag()?);
            next += SAMPLE_PERIOD_MS;
            self.sleep_secs((next - self.elapsed_ms()) / 1000.0);
        }
        self.put_lag(&rows)
    }

    fn sample_lag(&mut self) -> Result<LagSample, Abandoned> {
        let master = self.info(M1, Via::OpenConnection);
        let ms = round1(self.elapsed_ms());
        let replica = self.info(R1, Via::OpenConnection);
        self.info(R2, Via::OpenConnection);
        let slave = master.get("slave0").ok_or(Abandoned)?;
        let part = |name: &str| {
            let found =
                slave.split(',').find_map(|pair| pair.strip_prefix(name)?.strip_prefix('='));
            found.and_then(|value| value.parse().ok()).unwrap_or(0.0)
        };
        Ok(LagSample {
            ms,
            sent: master.offset("master_repl_offset"),
            acknowledged: part("offset"),
            applied: replica.offset("slave_repl_offset"),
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
            let gaps: Vec<f64> = moves.windows(2).map(|pair| pair[1] - pair[0]).collect();
            self.put("ack_step_interval_median", median(&gaps).map(round1));
        }
        Ok(())
    }

    /// R1cut: interrupts the replication, and measures how the replica catches up.
    fn cut(&mut self) -> Result<(), Abandoned> {
        self.deploy(1)?;
        let settle = self.uniform(1.0, 11.0);
        self.sleep_secs(settle);
        let cut = Cut::of(&self.variant);
        self.start_writer(cut.rate);
        self.sleep_secs(2.0);
        self.t0 = self.now();
        let healed = match cut.seconds {
            Some(seconds) => self.cut_network(seconds),
            None => self.kill_link(),
        };
        self.measure_catch_up(healed);
        self.sleep_secs(0.5);
        self.put_logged(R1, REPLICA, "replica_", &["timeout", "connect_timeout", "lost"]);
        let wanted = ["replica_timeout", "replica_lost", "partial_accepted", "partial_refused"];
        self.put_logged(M1, MASTER, "master_", &wanted);
        Ok(())
    }

    fn cut_network(&mut self, seconds: f64) -> Healed {
        let master = vec![self.name(M1)];
        let replica = vec![self.name(R1)];
        self.nft(Action::Cut { from: master.clone(), to: replica.clone(), both: true });
        // Only the time that this request takes matters here.
        self.master_offset();
        let replica_offset = self.replica_offset();
        self.sleep_secs(seconds - self.elapsed_ms() / 1000.0);
        let at = self.elapsed_ms();
        self.nft(Action::Heal { from: master, to: replica });
        let master_offset = self.master_offset();
        self.put("bytes_missed_at_heal", master_offset - replica_offset);
        Healed { at, master_offset }
    }

    fn kill_link(&mut self) -> Healed {
        self.ask(M1, &["CLIENT", "KILL", "TYPE", "replica"], Via::NewConnection);
        let at = self.elapsed_ms();
        Healed { at, master_offset: self.master_offset() }
    }

    fn measure_catch_up(&mut self, healed: Healed) {
        let end = self.elapsed_ms() + 60_000.0;
        while self.elapsed_ms() < end {
            if self.replica_offset() >= healed.master_offset
                && self.is_connected(R1, Via::NewConnection)
            {
                self.put("d_heal_to_in_sync", round1(self.elapsed_ms() - healed.at));
                return;
            }
            self.sleep_secs(0.01);
        }
    }

    /// R1full: times the steps of a full synchronisation.
    fn full_sync(&mut self) -> Result<(), Abandoned> {
        self.start(M1)?;
        self.start(R1)?;
        let pause = self.uniform(0.2, 1.2);
        self.sleep_secs(pause);
        self.t0 = self.now();
        let ip = self.w.hosts[M1].address().to_string();
        let port = PORT.to_string();
        self.ask(R1, &["REPLICAOF", &ip, &port], Via::OpenConnection);
        if let Ok(at) = self.wait_connected(Via::OpenConnection, 0.002) {
            self.put("connected", round1(at));
        }
        self.sleep_secs(0.3);
        let wanted =
            ["sync_started", "full_resync", "receiving", "flushing", "loading", "finished"];
        self.put_logged(R1, REPLICA, "", &wanted);
        let wanted = ["bgsave_start", "bgsave_done", "transfer_done", "succeeded"];
        self.put_logged(M1, MASTER, "", &wanted);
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
