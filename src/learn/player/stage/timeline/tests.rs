//! Judges the figures of random failovers by the trace, and by what `explain` says of another run
//! with the same seed.

use std::sync::Arc;

use super::marks::Mark;
use super::{FigureRoom, Story, TimeFigure, parts::columns};
use crate::analysis::explain::{RunningPromotions, summary::Summary};
use crate::learn::player::stage::{Cue, RunMoment, Scene};
use crate::learn::player::{accounts::Accounts, failovers::update_lanes};
use crate::support::sweep;
use engine::base::{Dur, Id, Lang, Rng, SimTime};
use engine::trace::phase::Phase;
use engine::trace::sentinel::{Detail, Kind};
use engine::trace::{Event, Fact, Level};
use engine::world::{World, plan::Plan, probe::lanes::Lanes, time_travel::Timeline};

const END: Dur = Dur::secs(20);

fn pick<T: Copy>(rng: &mut Rng, choices: &[T]) -> T {
    choices[rng.below(choices.len() as u32) as usize]
}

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
    format!("title = 'random'\n{text}")
}

/// Returns the signs that may stand for an event.
fn signs_of(fact: &Fact) -> &'static str {
    match fact {
        Fact::Killed | Fact::Paused | Fact::LinkCut { .. } => "✗",
        Fact::Started { .. } | Fact::Resumed | Fact::LinkHealed { .. } => "↺",
        Fact::PfailCleared { .. } | Fact::FailCleared { .. } => "↺",
        Fact::Pfail { .. } => "?",
        Fact::FailQuorum { .. } | Fact::FailMessage { .. } => "!",
        Fact::ElectionScheduled { .. } => "○",
        Fact::Reconfigured { .. } | Fact::ReplicaofEnabled { .. } => "○",
        Fact::ElectionStarted { .. } => "◆",
        Fact::VoteGranted { .. } => "✓",
        Fact::VoteDenied { .. } | Fact::CantFailover { .. } | Fact::ManualTimedOut => "×",
        Fact::Reported { .. } | Fact::VoteReceived { .. } => "•",
        Fact::ManualOffset { .. } | Fact::ManualReady => "•",
        Fact::ManualRequested { .. } => "‖",
        Fact::ManualAccepted { .. } | Fact::TakingOver => "»",
        Fact::Promoted { .. } | Fact::MasterModeEnabled { .. } => "●",
        Fact::Sentinel(news) if matches!(news.detail, Detail::Vote { .. }) => "✓",
        Fact::Sentinel(news) => match news.event {
            Kind::Sdown => "?",
            Kind::SdownCleared => "↺",
            Kind::Odown => "!",
            Kind::TryFailover => "◆»",
            Kind::Elected => "★",
            Kind::Selected => "→",
            Kind::Promoted => "•",
            Kind::AbortNotElected | Kind::AbortNoGoodSlave | Kind::AbortSlaveTimeout => "×",
            _ => "",
        },
        _ => "",
    }
}

fn is_event_of(mark: &Mark, event: &Event) -> bool {
    let host = match event.fact {
        Fact::LinkCut { from, to } | Fact::LinkHealed { from, to } => [from, to],
        _ => [event.host; 2],
    };
    event.at == mark.at
        && host.map(Id::index).contains(&mark.host)
        && signs_of(&event.fact).contains(mark.sign)
}

fn assert_marks_are_events(story: &Story, record: &[Event]) {
    let mut events = record.iter();
    for mark in &story.marks {
        let is_found = events.any(|event| is_event_of(mark, event));
        assert!(is_found, "{} {:?} at {:?}", mark.sign, mark.label, mark.at);
    }
    let Some(promotion) = story.attempt.promotion else { return };
    for event in record.iter().filter(|it| (story.attempt.began..=promotion.at).contains(&it.at)) {
        let is_candidate = story.replicas.contains(&event.host.index());
        if is_candidate && ["◆", "●"].contains(&signs_of(&event.fact)) {
            assert!(story.marks.iter().any(|mark| is_event_of(mark, event)), "{event:?}");
        }
    }
}

/// Each label stands for a past mark of its lane. Later marks are never further left, in any lane.
fn assert_lanes_have_marks(
    scene: &Scene<'_>,
    story: &Story,
    figure: &TimeFigure,
    room: FigureRoom,
) {
    let mut shown: Vec<(SimTime, u16)> = Vec::new();
    for (group, lane) in scene.lane_groups(story, room.lanes).iter().zip(&figure.lanes) {
        for pair in lane.spans.windows(2) {
            let is_whole = pair[0].from + columns(&pair[0].label.text) <= pair[1].from;
            assert!(is_whole || pair[0].from == pair[1].from, "{lane:?}");
        }
        if !scene.is_node(group.hosts[0]) {
            continue;
        }
        let entries = story.entries(group, scene.now());
        let past = Vec::from_iter(entries.iter().filter(|it| it.first().at <= scene.now()));
        assert_eq!(lane.spans.len(), 1 + past.len(), "{lane:?}");
        for (entry, span) in past.iter().zip(&lane.spans[1..]) {
            assert!(span.label.text.starts_with(entry.first().sign), "{lane:?}");
            shown.push((entry.first().at, span.from));
        }
    }
    shown.sort_unstable();
    assert!(shown.is_sorted_by_key(|&(_, x)| x), "{figure:#?}");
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
    for phase in own.map(Some).into_iter().chain([None]) {
        let counts =
            |other: Phase| other != Phase::FirstWrite && phase.is_none_or(|it| it == other);
        let steps = story.steps.iter().filter(|step| step.phase.is_some_and(counts));
        let drawn: u64 = steps.filter_map(|step| step.length_at(promotion.at)).map(|it| it.0).sum();
        let times = explained.iter().filter(|time| counts(time.phase));
        assert_eq!(
            drawn,
            times.map(|time| time.length().0).sum::<u64>(),
            "{phase:?}: {explained:?}"
        );
    }
}

/// How many failovers of each kind have been judged.
#[derive(Debug, Default)]
struct Coverage {
    replaced: usize,
    with_lost_election: usize,
    never_replaced: usize,
    with_100_nodes: usize,
}

fn judge(plan: &Arc<Plan>, seed: u64, coverage: &mut Coverage) {
    let mut timeline = Timeline::new(Arc::clone(plan), seed, Level::Debug);
    assert_eq!(timeline.form_at_most(u64::MAX), Some(true));
    let formed = timeline.formed_at().expect("it has formed");
    let world = timeline.world();
    let roles = Vec::from_iter(world.node_hosts().map(|node| world.view_role(node)));
    let mut lanes = Lanes::new(plan);
    lanes.begin(&timeline, formed, &roles);
    timeline.seek(formed + END);
    update_lanes(&mut lanes, &mut RunningPromotions::default(), &timeline);
    let accounts = Accounts::default();

    let mut other_run = World::new(Arc::clone(plan), seed, Level::Debug);
    other_run.run_until(formed + END);
    let summary = Summary::of(&other_run);

    let midway = Dur::ms(2000 + Rng::named(seed, "moment").below64(8000));
    for time in [END, midway] {
        timeline.seek(formed + time);
        let moment =
            RunMoment { timeline: &timeline, lanes: &lanes, accounts: &accounts, lang: Lang::En };
        let scene = Scene::new(moment);
        let attempts = scene.attempts();
        for (index, &attempt) in attempts.iter().enumerate() {
            let story = scene.tell(attempt);
            assert_marks_are_events(&story, timeline.record());
            assert_phases_add_up(&story, &summary, &other_run);
            for room in
                [FigureRoom { columns: 78, lanes: 5 }, FigureRoom { columns: 158, lanes: 9 }]
            {
                let cue = Cue { room, failover: Some(index), ..Cue::default() };
                let figure = scene.time_figure(&cue).expect("a figure");
                assert!(figure.lanes.len() <= room.lanes);
                assert_lanes_have_marks(&scene, &story, &figure, room);
            }
            if time == END {
                let is_lost = story.steps.iter().any(|it| it.phase == Some(Phase::FailedAttempt));
                coverage.replaced += usize::from(attempt.promotion.is_some());
                coverage.with_lost_election += usize::from(is_lost);
                coverage.never_replaced += usize::from(attempt.promotion.is_none());
                coverage.with_100_nodes += usize::from(plan.nodes.len() == 100);
            }
        }
        if time == END {
            let replaced = attempts.iter().filter(|attempt| attempt.promotion.is_some());
            assert_eq!(replaced.count(), summary.failovers.len());
        }
    }
}

#[test]
#[ignore = "slow: .ci/run long"]
fn marks_are_events_and_phases_are_those_of_explain() {
    let mut coverage = Coverage::default();
    for seed in sweep::choose(1..=50, 1..=200) {
        let text = random_scenario(seed);
        println!("seed {seed}\n{text}");
        let scenario = crate::scenario::parse("random", &text, "".as_ref());
        judge(&scenario.unwrap_or_else(|why| panic!("{why}")).plan, seed, &mut coverage);
    }
    println!("{coverage:?}");
    assert!(
        coverage.replaced > 0 && coverage.with_lost_election > 0 && coverage.never_replaced > 0
    );
    assert!(coverage.with_100_nodes > 0);
}
