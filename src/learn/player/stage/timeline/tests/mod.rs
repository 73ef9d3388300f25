//! Judges the figures of built-in and random runs: their bands by the state of the world, and
//! their phases by what `explain` says of another run with the same seed.

mod truth;

use std::sync::Arc;

use rayon::prelude::*;

use super::history::Histories;
use super::story::StepKind;
use super::{FigureRoom, Story, TimeFigure, parts::columns};
use crate::player::stage::test_player::{Player, parse, pick};
use crate::player::stage::{Cue, Scene};
use analysis::Summary;
use engine::base::{Dur, Rng, SimTime};
use engine::service::MIN_OUTAGE;
use engine::trace::{Level, phase::Phase};
use engine::world::plan::Step;
use engine::world::{World, time_travel::Timeline};
use scenario::{Request, Scenario};
use testkit::sweep;

/// Longer runs are judged up to here.
const LONGEST_RUN: Dur = Dur::secs(60);
const MOMENTS: usize = 16;
const SMALL: FigureRoom = FigureRoom { columns: 78, lanes: 5 };
const LARGE: FigureRoom = FigureRoom { columns: 158, lanes: 9 };

/// `#` stands for a node.
const FURTHER_FAULTS: &str = "kill #, stop #, power-loss #, restart #, start #, start-empty #, \
    pause #, resume #, busy # 2s, cut #, cut # to n1, cut # app, heal, slow # 800ms, clock # +3s, \
    fill-disk #, slow-disk # 200ms";

const CUT_WITH_A_SENTINEL: &str = "end = '15s'
    replication.replicas = 2
    sentinel.down-after-milliseconds = 2000
    step = [{ at = '2s', do.cut = { from = ['n1', 's1'] } }]";

fn random_scenario(seed: u64) -> String {
    let rng = &mut Rng::named(seed, "scenario");
    let timeout = pick(rng, &[500, 1000, 2000]);
    let is_cluster = seed % 3 != 1;
    let masters =
        if is_cluster && seed.is_multiple_of(50) { 50 } else { pick(rng, &[3, 3, 4, 5, 7]) };
    let replicas = if masters == 50 { 1 } else { pick(rng, &[1, 1, 2, 3]) };
    let mut text = if is_cluster {
        format!(
            "[cluster]\nform = 'settled'\nmasters = {masters}\nreplicas-per-master = {replicas}\n\
             config.cluster-node-timeout = {timeout}\n[[client]]\nkind = 'app'\n"
        )
    } else {
        let sentinels = pick(rng, &[3, 3, 5]);
        format!(
            "[replication]\nreplicas = {replicas}\nconfig.repl-diskless-sync-delay = 0\n\
             [sentinel]\nsentinels = {sentinels}\ndown-after-milliseconds = {timeout}\n\
             failover-timeout = 3000\n[[client]]\nkind = 'sentinel-writer'\n"
        )
    };
    text += "name = 'app'\nrate = 10\n";
    let replica = format!("n{}", if is_cluster { masters + 1 } else { 2 });
    let voters = if is_cluster { "['n2', 'n3']" } else { "['s1', 's2']" };
    let fault = pick(rng, &["do.kill = 'n1'", "do.pause = 'n1'", "do.cut = { from = 'n1' }"]);
    let at = 2000 + rng.below(1000);
    let mut step = |after: u32, action: &str| {
        text += &format!("[[step]]\nat = '{}ms'\n{action}\n", at + after);
    };
    match if masters == 50 { 0 } else { rng.below(8) } {
        0 | 1 => step(0, fault),
        2 => step(0, &format!("do.kill = ['n1', '{replica}']")),
        3 if is_cluster => step(0, "do.kill = ['n1', 'n2']"),
        4 if is_cluster => {
            let mode = pick(rng, &["", " FORCE", " TAKEOVER"]);
            step(
                0,
                &format!("do.command = {{ node = '{replica}', run = 'CLUSTER FAILOVER{mode}' }}"),
            );
        }
        4 => step(0, "do.command = { node = 's1', run = 'SENTINEL FAILOVER mymaster' }"),
        5 => {
            step(0, "do.kill = 'n1'");
            step(5000, "do.start = 'n1'");
            step(10_000, "do.kill = 'any master'");
        }
        // The voters fall silent around the time of the election, so that it may be lost.
        _ => {
            step(0, fault);
            step(timeout + rng.below(timeout), &format!("do.pause = {voters}\nfor = '4s'"));
        }
    }
    text
}

fn with_further_faults(text: &str, seed: u64) -> Scenario {
    let rng = &mut Rng::named(seed, "faults");
    let mut scenario = parse(text);
    let plan = Arc::clone(&scenario.plan);
    let mut actions = Vec::new();
    for _ in 0..2 + rng.below(5) {
        let node = &plan.nodes[rng.below(plan.nodes.len() as u32) as usize].name;
        let line = pick(rng, &Vec::from_iter(FURTHER_FAULTS.split(", "))).replace('#', node);
        // Not every fault suits every node.
        if let Ok(Request::Do(all)) = scenario::parse_line(&line, &plan, 0) {
            let at = Dur::ms(500 + rng.below64(12_000));
            actions.extend(all.into_iter().map(|action| (at, action)));
        }
    }
    let steps = &mut Arc::make_mut(&mut scenario.plan).steps;
    steps.extend(actions.into_iter().map(|(at, action)| Step::new(at, action)));
    steps.sort_by_key(|step| step.at);
    scenario
}

/// Half of the moments are those of main events, because most phases are too short to be hit.
fn moments(timeline: &Timeline, seed: u64) -> Vec<SimTime> {
    let rng = &mut Rng::named(seed, "moments");
    let formed = timeline.formed_at().expect("the deployment has formed");
    let main = timeline.record().iter().filter(|it| it.fact.level() == Level::Headline);
    let mut times = Vec::from_iter(main.map(|event| event.at));
    times.retain(|at| formed < *at && *at < timeline.now());
    times.push(timeline.now());
    let length = timeline.now().since(formed);
    let mut moments = Vec::new();
    for _ in 0..MOMENTS / 2 {
        moments.extend([pick(rng, &times), formed + Dur(rng.below64(length.0 + 1))]);
    }
    moments
}

#[derive(Debug, Default)]
struct Verdict {
    bands: usize,
    mistakes: Vec<String>,
}

impl Verdict {
    fn judge(&mut self, scene: &Scene<'_>, world: &World, node: usize, label: &str) {
        self.bands += 1;
        if let Some(mistake) = truth::mistake(world, node, label) {
            let time = world.now().since(scene.formed_at());
            self.mistakes
                .push(format!("at {time}, {} is `{label}`, but {mistake}", scene.name(node)));
        }
    }

    /// Judges what the lanes say about an earlier moment.
    fn judge_past(&mut self, scene: &Scene<'_>, story: Option<&Story>, worlds: &[World]) {
        let from = story.map_or(scene.formed_at(), |story| story.attempt.began);
        let histories = Histories::new(scene, story, from..=scene.now());
        for node in scene.node_hosts().filter(|&node| story.is_none_or(|it| it.has_part(node))) {
            let history = histories.of(node);
            let bands = scene.node_bands(&[node], &histories, LARGE);
            for world in worlds.iter().filter(|world| world.now() >= from) {
                let next = history.partition_point(|(at, _)| *at <= world.now());
                let (since, state) = &history[next - 1];
                let is_brief = history.get(next).is_some_and(|(at, _)| *at < *since + MIN_OUTAGE);
                if !(is_brief && state.is_transitional()) {
                    let band = bands.iter().rfind(|band| band.from <= world.now()).expect("a band");
                    self.judge(scene, world, node, &band.label.forms[0]);
                }
            }
        }
    }

    /// Judges the last band of each node's lane, and that no text runs into another.
    fn judge_figure(&mut self, scene: &Scene<'_>, figure: &TimeFigure, room: FigureRoom) {
        assert!((1..=room.lanes).contains(&figure.lanes.len()), "{figure:#?}");
        for phase in &figure.phases {
            assert!(columns(&phase.name) < (phase.to - phase.from).max(1), "{phase:?}");
        }
        for lane in &figure.lanes {
            assert_eq!(lane.spans.first().map(|span| span.from), Some(0), "{lane:?}");
            for (span, next) in lane.spans.iter().zip(&lane.spans[1..]) {
                assert!(
                    span.to == next.from && span.from + columns(&span.label) < span.to,
                    "{lane:?}"
                );
            }
            let node = scene.host_named(&lane.name[0].text).filter(|&host| scene.is_node(host));
            let is_present = figure.now.is_some() && room.columns == LARGE.columns;
            if let Some((node, last)) = node.zip(lane.spans.last()).filter(|_| is_present) {
                self.judge(scene, scene.world, node, &last.meaning);
            }
        }
    }
}

fn judge_run(scenario: &Scenario, seed: u64) -> Verdict {
    let mut verdict = Verdict::default();
    let Some(mut player) = Player::new(&scenario.plan, seed) else { return verdict };
    player.go(scenario.script.end.min(LONGEST_RUN).as_ms());
    let timeline = player.branch.current_timeline();
    let moments = moments(timeline, seed);
    let worlds = Vec::from_iter(moments.iter().map(|&at| timeline.world_at(at)));
    let scene = player.scene();
    verdict.judge_past(&scene, None, &worlds);
    for attempt in scene.attempts() {
        verdict.judge_past(&scene, Some(&scene.tell(attempt)), &worlds);
    }
    drop(scene);
    for at in [player.now, moments[0], moments[1]] {
        player.branch.prepare(at);
        let scene = player.scene();
        for room in [SMALL, LARGE] {
            let cue = Cue { room, ..Cue::default() };
            verdict.judge_figure(&scene, &scene.time_figure(&cue).expect("a figure"), room);
        }
    }
    verdict
}

fn assert_true_bands(runs: Vec<(String, Scenario, u64)>) {
    let verdicts: Vec<Verdict> =
        runs.par_iter().map(|(_, it, seed)| judge_run(it, *seed)).collect();
    let mut mistakes = Vec::new();
    for ((name, ..), verdict) in runs.iter().zip(&verdicts) {
        mistakes.extend(verdict.mistakes.first().map(|mistake| format!("{name}: {mistake}")));
    }
    let bands: usize = verdicts.iter().map(|verdict| verdict.bands).sum();
    println!("{} runs, {bands} bands", runs.len());
    assert!(mistakes.is_empty(), "{}", mistakes.join("\n"));
    assert!(bands > runs.len() * MOMENTS, "{bands}");
}

#[test]
fn bands_of_built_in_scenarios_are_true_and_complete() {
    let sample = [
        "wait-is-no-promise",
        "frozen-master",
        "sentinel/tilt",
        "takeover-conflict",
        "promoted-replica-dies",
    ];
    let is_sampled = |path: &String| sample.iter().any(|it| library::inside(path).ends_with(it));
    let paths = library::all_paths().filter(|path| sweep::choose(is_sampled(path), true));
    let load = |path: String| Some((path.clone(), Scenario::load(path.as_ref()).ok()?));
    let mut all = Vec::from_iter(paths.filter_map(load));
    all.push(("cut n1 s1".into(), parse(CUT_WITH_A_SENTINEL)));
    let with_seed = |(name, scenario): (String, Scenario)| {
        let seed = scenario.seed;
        (name, scenario, seed)
    };
    assert_true_bands(all.into_iter().map(with_seed).collect());
}

#[test]
fn bands_of_random_scenarios_are_true_and_complete() {
    let random_run = |seed: u64| {
        let text = format!("end = '15s'\n{}", random_scenario(seed));
        let scenario = with_further_faults(&text, seed);
        (format!("{}\nseed {seed}", scenario.source.text), scenario, seed)
    };
    assert_true_bands(sweep::choose(1..=6, 1..=200).map(random_run).collect());
}

fn assert_phases_add_up(story: &Story, summary: &Summary, world: &World) {
    let Some(promotion) = story.attempt.promotion else { return };
    let winner = &world.plan.nodes[promotion.winner].name;
    let mut recaps = summary.failovers.iter().filter(|it| it.successor.as_ref() == Some(winner));
    let recap = recaps.find(|it| it.milestones.promoted == Some(promotion.at));
    let explained = recap.expect("`explain` has this failover").shown_phases();
    // `None` stands for all phases. The figure merges only the steps of a hand-over or promotion.
    let own = [
        Phase::Silence,
        Phase::Agreement,
        Phase::ElectionDelay,
        Phase::FailedAttempt,
        Phase::Votes,
    ];
    let is_self_appointed = promotion.milestones.by_sentinels && promotion.milestones.is_manual;
    let own = own.into_iter().filter(|&phase| !(is_self_appointed && phase == Phase::Votes));
    for phase in own.map(Some).chain([None]) {
        let counts =
            |other: Phase| other != Phase::FirstWrite && phase.is_none_or(|it| it == other);
        let steps = story
            .steps
            .iter()
            .filter(|step| matches!(step.kind, StepKind::Phase(it) if counts(it)));
        let drawn: u64 = steps.filter_map(|step| step.length_at(promotion.at)).map(|it| it.0).sum();
        let times = explained.iter().filter(|time| counts(time.phase));
        assert_eq!(
            drawn,
            times.map(|time| time.length().0).sum::<u64>(),
            "{phase:?}: {explained:?}"
        );
    }
}

#[test]
#[ignore = "slow: .ci/run long"]
fn phases_are_those_of_explain() {
    let mut stories = Vec::new();
    for seed in sweep::choose(1..=50, 1..=200) {
        let scenario = parse(&random_scenario(seed));
        let mut player = Player::new(&scenario.plan, seed).expect("it forms");
        player.go(20_000);
        let mut other_run = World::new(scenario.plan, seed, Level::Debug);
        other_run.run_until(player.now);
        let summary = Summary::of(&other_run);
        let scene = player.scene();
        let mut attempts = scene.attempts();
        attempts.retain(|attempt| attempt.promotion.is_none_or(|it| it.at <= player.now));
        let replaced = attempts.iter().filter(|attempt| attempt.promotion.is_some());
        assert_eq!(replaced.count(), summary.failovers.len(), "seed {seed}");
        for attempt in attempts {
            let story = scene.tell(attempt);
            assert_phases_add_up(&story, &summary, &other_run);
            stories.push(story);
        }
    }
    let mut steps = stories.iter().flat_map(|story| &story.steps);
    assert!(steps.any(|step| step.kind == StepKind::Phase(Phase::FailedAttempt)));
    assert!(stories.iter().any(|story| story.attempt.promotion.is_none()));
    assert!(stories.iter().any(|story| story.voters.len() == 49));
}

#[test]
fn the_silence_has_the_timeout_that_was_in_force() {
    let set_timeout = |at: &str, ms: u64| {
        let run = format!("CONFIG SET cluster-node-timeout {ms}");
        let step =
            |n| format!("{{ at = '{at}', do.command = {{ node = 'n{n}', run = '{run}' }} }},");
        String::from_iter((2..=6).map(step))
    };
    let text = format!(
        "end = '20s'
        cluster = {{ form = 'settled', config.cluster-node-timeout = 5000 }}
        step = [{}{{ at = '2s', do.kill = 'n1' }},{}]",
        set_timeout("1s", 2000),
        set_timeout("9s", 7000)
    );
    let mut player = Player::of(&parse(&text));
    for time in [3000, 10_000] {
        player.go(time);
        let scene = player.scene();
        let story = scene.tell(scene.attempts()[0]);
        assert_eq!(scene.rule_of(story.steps[0], &story)[0], "cluster-node-timeout: 2 s");
    }
}
