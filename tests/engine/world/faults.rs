//! Faults add up: when one ends, all others stay in force.

use std::collections::BTreeSet;
use std::path::Path;

use engine::base::{Dur, Rng};
use engine::trace::{HostId, Level};
use engine::world::World;
use engine::world::host::Power;
use rayon::prelude::*;
use slotscope::scenario::{self, Scenario};

use testkit::sweep;

const NODES: u32 = 4;
/// A paused process puts off a shutdown, so only this node gets SIGTERM, and it is never paused.
const STOPPED_NODE: u32 = 3;
const SECONDS: u64 = 16;
const DEPLOYMENT: &str = r#"
    title = "Faults"
    replication = { replicas = 3, config.save = "" }
"#;
/// The permanent delay between n1 and n2, in ms.
const DISTANCE: u64 = 20;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Kind {
    Kill,
    Stop,
    Crash,
    Pause,
    Error,
    FillDisk,
    SlowDisk,
    Cut,
    CutOneWay,
    Slow,
    Start,
    Resume,
    NoError,
    FreeDisk,
    FastDisk,
    Heal,
    Fast,
}
use Kind::*;

const FAULTS: [Kind; 10] =
    [Kill, Stop, Crash, Pause, Error, FillDisk, SlowDisk, Cut, CutOneWay, Slow];
const REPAIRS: [Kind; 7] = [Start, Resume, NoError, FreeDisk, FastDisk, Heal, Fast];

/// One fault or repair. Times are in ms.
#[derive(Clone, Copy, Debug)]
struct Incident {
    kind: Kind,
    node: u32,
    /// The other end of a link. `None` for all links of the node.
    peer: Option<u32>,
    /// The length of a delay, or the number of an error.
    size: u64,
    at: u64,
    lasts: Option<u64>,
}

impl Incident {
    fn to_toml(self) -> String {
        let node = format!("'n{}'", self.node + 1);
        let to = self.peer.map_or(String::new(), |peer| format!(", to = 'n{}'", peer + 1));
        let size = self.size;
        let action = match self.kind {
            Kill => format!("kill = {node}"),
            Stop => format!("stop = {node}"),
            Crash => format!("crash = {node}"),
            Start => format!("start = {node}"),
            Pause => format!("pause = {node}"),
            Resume => format!("resume = {node}"),
            Error => format!("error = {{ node = {node}, command = 'PING', with = 'ERR {size}' }}"),
            NoError => format!("error = {{ node = {node}, command = 'ping' }}"),
            FillDisk => format!("fill-disk = {node}"),
            FreeDisk => format!("free-disk = {node}"),
            SlowDisk => format!("slow-disk = {{ node = {node}, extra = '{size}us' }}"),
            FastDisk => format!("slow-disk = {{ node = {node}, extra = '0s' }}"),
            Cut => format!("cut = {{ from = {node}{to} }}"),
            CutOneWay => format!("cut = {{ from = {node}{to}, one-way = true }}"),
            Heal => format!("heal = {node}"),
            Slow => format!("slow = {{ from = {node}{to}, extra = '{size}ms' }}"),
            Fast => format!("slow = {{ from = {node}{to}, extra = '0s' }}"),
        };
        let lasts = self.lasts.map_or(String::new(), |ms| format!("for = '{ms}ms'\n"));
        format!("[[step]]\nat = '{}ms'\ndo.{action}\n{lasts}", self.at)
    }

    fn covers_link(&self, from: u32, to: u32) -> bool {
        let reaches = |other| self.kind == Heal || self.peer.is_none_or(|peer| peer == other);
        self.node == from && reaches(to)
            || self.kind != CutOneWay && self.node == to && reaches(from)
    }
}

/// What a scenario prescribes, worked out from its incidents alone.
struct Schedule(Vec<Incident>);

impl Schedule {
    /// Returns the incidents of these kinds that have begun by `now` and are not over: their time
    /// has not run out, and no later incident `ends` them. The oldest comes first.
    fn in_force(
        &self,
        now: u64,
        kinds: &[Kind],
        applies: impl Fn(&Incident) -> bool,
        ends: impl Fn(&Incident, &Incident) -> bool,
    ) -> Vec<Incident> {
        let mut past = self.0.clone();
        past.retain(|incident| incident.at <= now && applies(incident));
        past.sort_by_key(|incident| incident.at);
        let mut faults = past.clone();
        faults.retain(|fault| {
            kinds.contains(&fault.kind)
                && fault.lasts.is_none_or(|lasts| now < fault.at + lasts)
                && !past.iter().any(|later| later.at > fault.at && ends(later, fault))
        });
        faults
    }

    fn has(&self, now: u64, node: u32, kinds: &[Kind], repair: Kind) -> bool {
        !self.in_force(now, kinds, |it| it.node == node, |it, _| it.kind == repair).is_empty()
    }

    fn power(&self, now: u64, node: u32) -> Power {
        if self.has(now, node, &[Crash], Start) {
            Power::Off
        } else if self.has(now, node, &[Kill, Stop], Start) {
            Power::Stopped
        } else {
            Power::Up
        }
    }

    /// Returns the latest fault of a kind that needs a process, and ends with it.
    fn of_process(&self, now: u64, node: u32, kind: Kind, repair: Kind) -> Option<Incident> {
        let ends = |later: &Incident, fault: &Incident| {
            [repair, Kill, Stop, Crash].contains(&later.kind) || replaces(later, fault)
        };
        let faults = self.in_force(now, &[kind], |it| it.node == node, ends);
        faults.into_iter().rfind(|fault| self.power(fault.at, node) == Power::Up)
    }

    fn is_cut(&self, now: u64, from: u32, to: u32) -> bool {
        let applies = |it: &Incident| it.covers_link(from, to);
        !self.in_force(now, &[Cut, CutOneWay], applies, |it, _| it.kind == Heal).is_empty()
    }

    fn delay(
        &self,
        now: u64,
        [kind, repair]: [Kind; 2],
        applies: impl Fn(&Incident) -> bool,
    ) -> u64 {
        let ends =
            |later: &Incident, fault: &Incident| later.kind == repair || replaces(later, fault);
        self.in_force(now, &[kind], applies, ends).iter().map(|it| it.size).max().unwrap_or(0)
    }
}

/// A setting without `for` replaces the previous one.
fn replaces(later: &Incident, fault: &Incident) -> bool {
    later.kind == fault.kind && later.lasts.is_none() && fault.lasts.is_none()
}

fn pick(rng: &mut Rng, kinds: &[Kind]) -> Kind {
    kinds[rng.below(kinds.len() as u32) as usize]
}

/// Draws the target and the size of an incident that happens at the start and has no `for`.
fn draw_incident(rng: &mut Rng, kind: Kind) -> Incident {
    let node = match kind {
        Stop => STOPPED_NODE,
        Pause => rng.below(STOPPED_NODE),
        _ => rng.below(NODES),
    };
    let peer = Some(rng.below(NODES)).filter(|&peer| peer != node);
    Incident { kind, node, peer, size: 1 + rng.below64(40), at: 0, lasts: None }
}

/// Draws a fault with `for`. Its `number` keeps it from beginning or ending together with another.
fn draw_temporary_fault(rng: &mut Rng, kinds: &[Kind], number: u64) -> Incident {
    let kind = pick(rng, kinds);
    let incident = draw_incident(rng, kind);
    let offset_ms = if kind == Stop { 300 } else { 600 };
    let at = rng.below64(SECONDS) * 1000 + offset_ms + 2 * number;
    Incident { at, lasts: Some((1 + rng.below64(5)) * 1000 - 1), ..incident }
}

/// Draws a scenario. In each second, a step without `for` comes first, then SIGTERMs begin and end,
/// and then all other faults, so close together that some of them meet a process that is starting.
fn draw(seed: u64) -> (String, Schedule) {
    let mut rng = Rng::named(seed, "faults");
    let mut steps = Vec::new();
    let distance =
        Incident { kind: Slow, node: 0, peer: Some(1), size: DISTANCE, at: 0, lasts: None };
    let mut incidents = vec![distance];
    // A few kinds at a time, so that they meet.
    let kinds = [(); 4].map(|()| pick(&mut rng, &FAULTS));
    for second in 1..=SECONDS {
        let fault = pick(&mut rng, &kinds);
        let kind = if rng.below(3) == 0 { fault } else { pick(&mut rng, &REPAIRS) };
        let incident = Incident { at: second * 1000, ..draw_incident(&mut rng, kind) };
        steps.push((incident.at, incident.to_toml()));
        incidents.push(incident);
    }
    for number in 1..=SECONDS {
        let incident = draw_temporary_fault(&mut rng, &kinds, number);
        let times = 1 + rng.below64(3);
        let every = 1 + rng.below64(4);
        let text = format!("{}times = {times}\nevery = '{every}s'\n", incident.to_toml());
        steps.push((incident.at, text));
        for repeat in 0..times {
            incidents.push(Incident { at: incident.at + repeat * every * 1000, ..incident });
        }
    }
    steps.sort();
    let mut text = format!(
        r#"
        {DEPLOYMENT}
        end = "1m"
        network.slow = [{{ from = "n1", to = "n2", extra = "{DISTANCE}ms" }}]
        "#
    );
    text.extend(steps.into_iter().map(|(_, step)| step));
    (text, Schedule(incidents))
}

fn parse(text: &str) -> Scenario {
    scenario::parse("faults", text, Path::new("")).unwrap_or_else(|e| panic!("{e}\n{text}"))
}

fn expect<T: PartialEq + std::fmt::Debug>(what: String, seen: T, wanted: T) -> Result<(), String> {
    if seen == wanted { Ok(()) } else { Err(format!("{what} is {seen:?}, not {wanted:?}")) }
}

fn compare_links_and_disks(world: &World, schedule: &Schedule, now: u64) -> Result<(), String> {
    for node in 0..NODES {
        let host = &world.hosts[HostId(node)];
        let is_full = schedule.has(now, node, &[FillDisk], FreeDisk);
        expect(format!("the full disk of {}", host.name), host.disk_full, is_full)?;
        let extra = schedule.delay(now, [SlowDisk, FastDisk], |it| it.node == node);
        expect(format!("the slow disk of {}", host.name), host.slow_disk, Dur::us(extra))?;
        for peer in (0..NODES).filter(|&peer| peer != node) {
            let link = format!("from n{} to n{}", node + 1, peer + 1);
            let is_cut = world.net.is_cut(HostId(node), HostId(peer));
            expect(format!("the cut {link}"), is_cut, schedule.is_cut(now, node, peer))?;
            let delay =
                world.net.slow.get(&(HostId(node), HostId(peer))).copied().unwrap_or_default();
            let extra = schedule.delay(now, [Slow, Fast], |it| it.covers_link(node, peer));
            expect(format!("the delay {link}"), delay, Dur::ms(extra))?;
        }
    }
    Ok(())
}

fn compare_processes(world: &World, schedule: &Schedule, now: u64) -> Result<(), String> {
    let mut copy = world.clone();
    for node in 0..NODES {
        let host = &world.hosts[HostId(node)];
        expect(format!("the power of {}", host.name), host.power, schedule.power(now, node))?;
        let is_paused = schedule.of_process(now, node, Pause, Resume).is_some();
        expect(format!("the pause of {}", host.name), host.paused, is_paused)?;
        if let Some(reply) = copy.ask(HostId(node), &["PING"]) {
            let error = schedule.of_process(now, node, Error, NoError);
            let wanted = error.map_or("PONG".into(), |it| format!("(error) ERR {}", it.size));
            expect(format!("the reply of {}", host.name), reply.to_string(), wanted)?;
        }
    }
    Ok(())
}

/// Returns the kinds of faults that a seed has drawn.
fn check_random_faults(seed: u64) -> BTreeSet<Kind> {
    let (text, schedule) = draw(seed);
    let mut world = World::new(parse(&text).plan, seed, Level::Headline);
    assert!(world.run_until_formed());
    let formed = world.now();
    // A process needs some time to start or to stop, so it is only compared after that.
    let settled = (0..2 * SECONDS).flat_map(|s| [250, 550, 900].map(|ms| s * 1000 + ms));
    let settled = BTreeSet::from_iter(settled);
    let mut moments = settled.clone();
    for incident in &schedule.0 {
        moments.extend([incident.at, incident.at + incident.lasts.unwrap_or(0)]);
    }
    for now in moments {
        world.run_until(formed + Dur::ms(now));
        let mut result = compare_links_and_disks(&world, &schedule, now);
        if settled.contains(&now) {
            result = result.and_then(|()| compare_processes(&world, &schedule, now));
        }
        if let Err(difference) = result {
            panic!("{text}\nseed {seed}, at {now} ms: {difference}");
        }
    }
    schedule.0.iter().map(|incident| incident.kind).collect()
}

#[test]
#[ignore = "not in the sample: .ci/run rest"]
fn links_and_hosts_are_as_the_faults_in_force_prescribe() {
    let seeds = 1..=sweep::choose(24, 2000);
    let drawn: BTreeSet<Kind> = seeds.into_par_iter().flat_map(check_random_faults).collect();
    assert_eq!(drawn.len(), FAULTS.len() + REPAIRS.len(), "{drawn:?}");
}

/// Runs steps with expectations on a master with three replicas.
#[track_caller]
fn assert_story(steps: &str) {
    let scenario = parse(&format!("{DEPLOYMENT}step = [{steps}]"));
    let outcome = scenario.run(1, Level::Headline);
    assert!(!outcome.verdicts.is_empty());
    for verdict in outcome.verdicts {
        assert!(verdict.ok, "{verdict}");
    }
}

#[test]
fn a_paused_node_that_was_stopped_for_a_while_comes_back() {
    assert_story(
        "{ at = '1s', do.pause = 'n2', for = '5s' },
         { at = '2s', do.stop = 'n2', for = '1s' },
         { at = '9s', expect.role.n2 = 'replica', expect.happened = { what = 'ready', on = 'n2', since = '6s' } }",
    );
}

#[test]
fn a_pause_during_a_long_shutdown_ends() {
    assert_story(
        "{ at = '1s', do.pause = 'n2' },
         { at = '2s', do.command = { node = 'n1', run = 'SET cart 1' } },
         { at = '3s', do.stop = 'n1' },
         { at = '4s', do.pause = 'n1', for = '1s' },
         { at = '15s', expect.role.n1 = 'down' }",
    );
}

#[test]
fn a_node_that_was_shut_down_by_a_command_stays_down() {
    assert_story(
        "{ at = '1s', do.command = { node = 'n2', run = 'SHUTDOWN' } },
         { at = '2s', do.kill = ['n2', 'n3'], for = '1s' },
         { at = '5s', expect.role = { n2 = 'down', n3 = 'replica' } }",
    );
}

#[test]
fn a_rolling_restart_and_a_fault_wait_for_each_other() {
    assert_story(
        "{ at = '1s', do.crash = 'n2', for = '10s' },
         { at = '2s', do.rolling-restart = { nodes = ['n2', 'n3'], down = '5s', ready = 'ping' } },
         { at = '10s', expect.role.n2 = 'down' },
         { at = '12s', do.kill = 'n3', for = '1s', expect.role.n2 = 'replica' },
         { at = '15s', expect.role.n3 = 'down' },
         { at = '20s', expect.role.n3 = 'replica' }",
    );
}

#[test]
fn a_restart_at_the_end_of_a_fault_leaves_the_node_running() {
    assert_story(
        "{ at = '1s', do.kill = 'n2', for = '1s' },
         { at = '2001ms', do.restart.node = 'n2' },
         { at = '4s', expect.role.n2 = 'replica' }",
    );
}

#[test]
fn a_rolling_restart_leaves_a_node_down_that_is_killed_during_its_turn() {
    assert_story(
        "{ at = '1s', do.kill = 'n2' },
         { at = '2s', do.rolling-restart = { nodes = ['n2', 'n3'], down = '3s', ready = 'ping' } },
         { at = '7s', do.kill = 'n3', expect.role.n2 = 'replica' },
         { at = '15s', expect.role.n3 = 'down' },
         { at = '16s', do.start = 'n3' }",
    );
}
