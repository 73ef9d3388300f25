//! Simulates how servers start on a machine with two processors.
//!
//! The recorder starts one server after the other, and their start-up competes for the processors
//! with each other and with the script. This models the kernel's scheduler (EEVDF): among the tasks
//! that have had at most the average processor time, it runs the one with the earliest deadline. A
//! new task starts with the average and gets a shorter time slice, so it runs before older ones. As
//! a result, six servers are ready after about 35 ms, 24 after about 125 ms, and the first one
//! started is often not the first one ready.

use crate::base::{Dur, Quantiles, Rng};

/// CPU time from exec to the end of start-up, in microseconds. Taken from the scheduler statistics
/// of 132 servers started in groups of 6 or 24. A server that starts alone needs only 7.7 ms,
/// because it has the CPU caches to itself.
const BOOT: Quantiles = Quantiles::new(7100, 9500, 10_900, 11_700, 12_000);
/// Processor time that the script needs to fork one server, in microseconds.
const FORK: i64 = 200;
/// Processor time of the child from fork to exec, in microseconds.
const EXEC: i64 = 100;
/// Time between two kernel ticks in microseconds. Each tick can preempt the running task. linux:
/// CONFIG_HZ=250
const TICK: i64 = 4000;
/// Length of a time slice in microseconds. linux: sysctl_sched_base_slice, on two processors
const TIME_SLICE: i64 = 1400;
/// Time step of the simulation in microseconds.
const STEP: i64 = 100;

/// A scheduler task. `server` is the server's index, or `None` for the script. All times are in
/// microseconds.
#[derive(Clone, Copy)]
struct Task {
    server: Option<usize>,
    /// Virtual runtime: the CPU time used so far. A new task starts at the average.
    virtual_runtime: i64,
    /// Deadline: the virtual runtime at which the time slice ends.
    deadline: i64,
}

#[derive(Default)]
struct Processor {
    running: Option<Task>,
    ready: Vec<Task>,
}

impl Processor {
    fn load(&self) -> usize {
        self.ready.len() + usize::from(self.running.is_some())
    }
    fn average(&self) -> i64 {
        let sum: i64 = self.ready.iter().chain(&self.running).map(|t| t.virtual_runtime).sum();
        sum / (self.load() as i64).max(1)
    }
    /// Removes and returns the next task to run. linux: pick_eevdf
    fn pick_next(&mut self) -> Option<Task> {
        let average = self.average();
        let due = |t: &Task| (t.virtual_runtime > average, t.deadline);
        let best = (0..self.ready.len()).min_by_key(|&i| due(&self.ready[i]))?;
        Some(self.ready.remove(best))
    }
    /// Adds a task whose virtual runtime is the average plus `more`. It may preempt the running
    /// task. linux: place_entity, check_preempt_wakeup_fair
    fn add(&mut self, server: Option<usize>, more: i64, turn: i64) {
        let had = self.average() + more;
        self.ready.push(Task { server, virtual_runtime: had, deadline: had + turn });
        let average = self.average();
        if self.running.is_some_and(|r| had + turn < r.deadline && had <= average) {
            self.ready.extend(self.running.take());
        }
    }
}

/// Start-up timings for a group of servers.
pub struct Started {
    /// When each server is ready.
    pub up: Vec<Dur>,
    /// When the script has started the last server.
    pub done: Dur,
}

/// Simulates the start of `n` servers.
pub fn servers(n: usize, rng: &mut Rng) -> Started {
    let mut cpus = [(); super::PROCESSORS as usize].map(|()| Processor::default());
    let phase = i64::from(rng.below((TICK / STEP) as u32)) * STEP;
    let work: Vec<i64> = (0..n).map(|_| EXEC + BOOT.draw(rng).0 as i64).collect();
    let mut left = work.clone();
    let mut up = vec![Dur::ZERO; n];
    let mut next = 0;
    let mut forking = FORK;
    let mut done = 0;
    // The processor that last ran the script, and how far the script's virtual runtime exceeded the
    // average there.
    let mut home = 0;
    let mut more = 0;
    cpus[home].add(None, 0, TIME_SLICE);
    let mut now = 0;
    while left.iter().any(|&us| us > 0) {
        for i in 0..cpus.len() {
            // An idle processor steals a waiting task from another one.
            if cpus[i].load() == 0
                && let Some(other) = cpus.iter().position(|c| !c.ready.is_empty())
            {
                let task = cpus[other].ready.remove(0);
                cpus[i].add(task.server, 0, TIME_SLICE);
            }
            let cpu = &mut cpus[i];
            if (now - phase) % TICK == 0 && !cpu.ready.is_empty() {
                cpu.ready.extend(
                    cpu.running
                        .take()
                        .map(|t| Task { deadline: t.virtual_runtime + TIME_SLICE, ..t }),
                );
            }
            if cpu.running.is_none() {
                cpu.running = cpu.pick_next();
            }
            let Some(task) = &mut cpu.running else { continue };
            task.virtual_runtime += STEP;
            if task.virtual_runtime >= task.deadline {
                task.deadline += TIME_SLICE;
            }
            match task.server {
                None => {
                    forking -= STEP;
                    if forking > 0 {
                        continue;
                    }
                    more = (task.virtual_runtime - cpu.average()).clamp(-TIME_SLICE, TIME_SLICE);
                    cpu.running = None;
                    home = i;
                    let loads = cpus.each_ref().map(Processor::load);
                    let least = loads.iter().min().expect("processors");
                    let idlest: Vec<usize> =
                        (0..cpus.len()).filter(|&c| loads[c] == *least).collect();
                    cpus[idlest[rng.below(idlest.len() as u32) as usize]].add(
                        Some(next),
                        0,
                        TIME_SLICE / 2,
                    );
                    next += 1;
                }
                Some(k) => {
                    let was_executed = work[k] - left[k] >= EXEC;
                    left[k] = (left[k] - STEP).max(0);
                    if left[k] == 0 {
                        cpu.running = None;
                        up[k] = Dur::us((now + STEP) as u64);
                    }
                    if !was_executed && work[k] - left[k] >= EXEC {
                        done = now + STEP;
                        if next < n {
                            forking = FORK;
                            let idle = (0..cpus.len()).find(|&c| cpus[c].load() == 0);
                            cpus[idle.unwrap_or(home)].add(None, more, TIME_SLICE);
                        }
                    }
                }
            }
        }
        now += STEP;
    }
    Started { up, done: Dur::us(done as u64) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn many_servers_take_as_long_as_on_real_processors() {
        let mut rng = Rng::named(1, "start");
        for (n, least, most) in [(1, 7, 15), (6, 24, 45), (24, 105, 145)] {
            let s = servers(n, &mut rng);
            let last = s.up.iter().max().expect("at least one server").as_ms();
            assert!((least..most).contains(&last), "{n}: {last}");
            assert!(s.up.iter().all(|&t| t >= Dur::ms(7)) && s.done.as_ms() <= last, "{n}");
        }
    }

    #[test]
    fn the_first_of_six_servers_is_often_not_ready_first() {
        let mut rng = Rng::named(1, "start");
        let mut first = 0;
        let mut sum = 0;
        for _ in 0..200 {
            let up = servers(6, &mut rng).up;
            first += u32::from(up[0] == *up.iter().min().expect("six"));
            sum += up[0].as_ms();
        }
        // In 17 of 40 real cluster starts, the first server to be started was also the first to be
        // ready. Its median start-up time was 26 ms.
        assert!((60..130).contains(&first), "{first}");
        assert!((17..28).contains(&(sum / 200)), "{}", sum / 200);
    }
}
