//! Runs one trial of a scenario, on real servers or in the simulator.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use super::Subject;
use super::measure::{TimedAction, measure};
use super::stability::is_stable;
use super::writer::{count_lost, writers};
use crate::servers::files::{create_words, homes};
use crate::servers::loopback::{is_talk, placed_with_writers};
use crate::servers::processes::{Servers, clock, sleep_until};
use crate::servers::proxy::{self, Proxy};
use engine::base::{Dur, Error, Rng, error};
use engine::trace::{HostId, Level, log::Logger};
use engine::world::World;
use engine::world::plan::{Action, Formation, Plan, Start};
use lab::rows::TrialRow;
use operate::Log;
use support::process::Signal;
use support::{Order as _, Ports};

/// The variant name shared by all of these trials.
const VARIANT: &str = "trials";
/// Timeout for forming the deployment.
const FORMATION_TIMEOUT: Duration = Duration::from_secs(90);
/// How often to check whether the deployment has formed.
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// Runs a trial in the simulator.
///
/// # Errors
/// If the deployment doesn't form or the logs are invalid.
pub fn simulated(subject: &Subject, number: u64, seed: u64) -> Result<TrialRow, Error> {
    let mut rng = Rng::named(seed, "clock of the trial");
    let mut plan = subject.plan.clone();
    // Start at a random offset within the millisecond, like real servers. Log times are whole
    // milliseconds, so sub-millisecond intervals would otherwise always measure as zero.
    plan.epoch_us += rng.below64(1000);
    let epoch = plan.epoch_us;
    let mut w = World::new(Arc::new(plan), seed, Level::Notice);
    if !w.run_until_formed() {
        return Err(error!(
            "the simulated deployment is never formed",
            "模拟的部署始终没有组建完成"
        ));
    }
    let actions = timed_steps(&subject.plan, epoch + w.now().0, &mut rng);
    w.run_for(subject.end);
    let mut metrics = measure(&subject.plan, &simulated_logs(&w), &actions)?;
    let digest = w.trace.digest.to_string();
    let clients =
        writers(&subject.plan).into_iter().filter_map(|writer| w.client(w.host(writer.name)?));
    let acked: Vec<Vec<usize>> = clients.map(|client| client.acked().collect()).collect();
    count_lost(&mut metrics, &subject.plan, &acked, |i, words| {
        w.ask(w.host(&subject.plan.nodes[i].name)?, words)
    });
    Ok(TrialRow { trial: number, seed, variant: VARIANT.into(), ok: true, digest, metrics })
}

/// Returns the steps with the times that a real trial would record, if its deployment was formed at
/// the clock time `formed`.
fn timed_steps(plan: &Plan, formed: u64, rng: &mut Rng) -> Vec<TimedAction> {
    let mut actions = Vec::new();
    for step in plan.steps.iter().filter(|step| !is_talk(&step.action)) {
        let mut clock = formed + step.at.0;
        // On real servers, the time of a command is recorded when it is sent. A simulated command
        // is executed when it arrives, so subtract the latency.
        if let Action::Command { .. } = step.action {
            clock -= plan.network.latency.draw(rng).0;
        }
        actions.push(TimedAction { clock, action: step.action.clone() });
    }
    actions.order_by_key(|action| action.clock);
    actions
}

fn simulated_logs(w: &World) -> Vec<Log> {
    let mut logger = Logger::default();
    let mut texts: BTreeMap<HostId, String> = BTreeMap::new();
    let mut lines = Vec::new();
    for i in 0..w.trace.events.len() {
        logger.lines(&w.trace.events, i, &w.names, &mut lines);
        let text = texts.entry(w.trace.events[i].host).or_default();
        for line in lines.drain(..) {
            *text += &format!("{line}\n");
        }
    }
    w.node_hosts()
        .filter_map(|h| Some(Log { name: w.hosts[h].name.clone(), text: texts.remove(&h)? }))
        .filter(|log| !log.text.is_empty())
        .collect()
}

/// Runs a trial on real servers.
///
/// # Errors
/// If a server doesn't start or reply, if the deployment doesn't form, or if `stop` is set.
pub fn real(
    subject: &Subject,
    number: u64,
    seed: u64,
    stop: &AtomicBool,
) -> Result<TrialRow, Error> {
    let ports = Ports::free(subject.plan.nodes.len())?;
    let plan = placed_with_writers(&subject.plan, &ports.numbers);
    let mut homes = homes(&plan, seed);
    let proxy = proxy::is_needed(&plan).then(|| Proxy::start(&plan, &mut homes)).transpose()?;
    let mut servers = Servers::new(&plan, &homes)?;
    servers.program.clone_from(&subject.server);
    let mut run = RealTrial { servers, proxy, plan: &plan, stop, actions: Vec::new() };
    run.form(seed)?;
    let acked = run.run_steps_with_writers(subject.end)?;
    let logs = run.servers.logs()?;
    let mut metrics = measure(&plan, &logs, &run.actions)?;
    count_lost(&mut metrics, &plan, &acked, |i, words| run.servers.ask(i, words).ok());
    Ok(TrialRow {
        trial: number,
        seed,
        variant: VARIANT.into(),
        ok: true,
        digest: String::new(),
        metrics,
    })
}

/// Returns the time and the index of each node that starts by itself, the earliest first.
fn start_order(plan: &Plan, seed: u64) -> Vec<(Dur, usize)> {
    let mut order = Vec::new();
    for (index, node) in plan.nodes.iter().enumerate() {
        let at = match node.start {
            Start::At(at) => at,
            Start::Random(before) => {
                Dur(Rng::named(seed, &format!("{} start", node.name)).below64(before.0))
            }
            Start::Never => continue,
        };
        order.push((at, index));
    }
    order.sort();
    order
}

struct RealTrial<'a> {
    servers: Servers,
    proxy: Option<Proxy>,
    plan: &'a Plan,
    stop: &'a AtomicBool,
    actions: Vec<TimedAction>,
}

impl RealTrial<'_> {
    /// Starts each node at its planned time, and waits until the deployment is stable.
    fn form(&mut self, seed: u64) -> Result<(), Error> {
        let order = start_order(self.plan, seed);
        let zero = Instant::now();
        for &(at, i) in &order {
            sleep_until(zero + Duration::from_micros(at.0), self.stop)?;
            self.servers.start(i, false)?;
        }
        let nodes: Vec<usize> = order.iter().map(|&(_, i)| i).collect();
        self.servers.wait_ready(&nodes, self.stop)?;
        if let Some(words) = create_words(self.plan) {
            self.servers.redis_cli(&words, self.stop)?;
        }
        let deadline = Instant::now() + FORMATION_TIMEOUT;
        while self.plan.formation != Formation::None
            && !is_stable(&mut self.servers, self.plan, &nodes)
        {
            if Instant::now() > deadline {
                return Err(error!(
                    "the deployment is not formed after {} s",
                    "{} 秒后部署仍未组建完成",
                    FORMATION_TIMEOUT.as_secs()
                ));
            }
            sleep_until(Instant::now() + POLL_INTERVAL, self.stop)?;
        }
        Ok(())
    }

    /// Executes the steps while the scenario's writers run. Returns the acknowledged writes of each
    /// writer.
    fn run_steps_with_writers(&mut self, end: Dur) -> Result<Vec<Vec<usize>>, Error> {
        let plan = self.plan;
        let done = &AtomicBool::new(false);
        let mut routes = Vec::new();
        for writer in writers(plan) {
            let node = &plan.nodes[writer.node];
            let address = match &mut self.proxy {
                Some(proxy) => proxy.for_client(writer.name, plan, writer.node)?,
                None => SocketAddr::new(node.ip.ip().expect("a loopback address"), node.conf.port),
            };
            routes.push((writer, address));
        }
        std::thread::scope(|scope| {
            let running: Vec<_> =
                routes.iter().map(|(writer, to)| scope.spawn(|| writer.run(*to, done))).collect();
            let acted = self.run_steps(end);
            done.store(true, Ordering::Relaxed);
            acted?;
            Ok(running.into_iter().map(|thread| thread.join().expect("a writer")).collect())
        })
    }

    /// Executes the steps on schedule, starting now, then waits until `end`.
    fn run_steps(&mut self, end: Dur) -> Result<(), Error> {
        let formed = Instant::now();
        let moment = |at: Dur| formed + Duration::from_micros(at.0);
        let mut steps: Vec<_> = self.plan.steps.iter().filter(|s| !is_talk(&s.action)).collect();
        steps.order_by_key(|s| s.at);
        for step in steps {
            sleep_until(moment(step.at), self.stop)?;
            let clock = clock();
            self.perform(&step.action).map_err(|error| error.at(format!("at {}", step.at)))?;
            self.actions.push(TimedAction { clock, action: step.action.clone() });
        }
        sleep_until(moment(end), self.stop)
    }

    fn node_index(&self, name: &str) -> Result<usize, Error> {
        self.plan
            .nodes
            .iter()
            .position(|n| n.name == name)
            .ok_or_else(|| error!("there is no node {name}", "没有节点 {name}"))
    }

    fn perform(&mut self, action: &Action) -> Result<(), Error> {
        match action {
            Action::Kill { node } => self.servers.kill(self.node_index(node)?),
            Action::Start { node, wipe } => self.servers.start(self.node_index(node)?, *wipe)?,
            Action::Restart { node, wipe } => {
                let i = self.node_index(node)?;
                self.servers.kill(i);
                self.servers.start(i, *wipe)?;
            }
            Action::Terminate { node } => {
                self.servers.signal(self.node_index(node)?, Signal::TERM)?
            }
            Action::Pause { node } => self.servers.signal(self.node_index(node)?, Signal::STOP)?,
            Action::Resume { node } => self.servers.signal(self.node_index(node)?, Signal::CONT)?,
            Action::Command { node, words } => {
                let words = self.with_ids(words)?;
                let words: Vec<&str> = words.iter().map(String::as_str).collect();
                // Error replies are ignored, as in the simulator.
                self.servers.ask(self.node_index(node)?, &words)?;
            }
            Action::RedisCli { words, .. } => {
                let words = self.with_ids(words)?;
                self.servers.redis_cli(&words, self.stop)?;
            }
            _ => {
                if let Some(proxy) = &self.proxy {
                    proxy.apply(action);
                }
            }
        }
        Ok(())
    }

    /// Replaces placeholders such as `{n3.id}` with the node's cluster id.
    fn with_ids(&mut self, words: &[String]) -> Result<Vec<String>, Error> {
        let mut out = words.to_vec();
        for i in 0..self.plan.nodes.len() {
            let mark = format!("{{{}.id}}", self.plan.nodes[i].name);
            if out.iter().any(|word| word.contains(&mark)) {
                let id = self.servers.id(i)?;
                for word in &mut out {
                    *word = word.replace(&mark, &id);
                }
            }
        }
        Ok(out)
    }
}
