//! Compares the counts on the stage with those of the saved scenario, run as `run` does it.

use std::collections::BTreeMap;

use super::{Player, sum_before};
use crate::player::stage::{Cue, Scene};
use analysis::{Account, Summary};
use engine::base::Id;
use engine::check::ledger::{LossCourse, LossGroup};
use engine::check::{self, Outcome, Script, ledger};
use engine::trace::{HostId, Level};

/// How many of the judged moments had each kind of count.
#[derive(Debug, Default)]
pub(super) struct Coverage {
    pub moments: usize,
    pub failed: usize,
    pub at_risk: usize,
    pub lost_in_failover: usize,
    pub lost_otherwise: usize,
    pub lost_commands: usize,
    pub stale: usize,
    pub all_clear: usize,
}

pub(super) fn plain_run(player: &Player) -> Outcome {
    let timeline = player.branch.current_timeline();
    let end = player.now.since(player.branch.formed_at());
    let script = Script { end, ..Script::default() };
    check::run(&timeline.plan(), &script, timeline.world().seed, Level::Notice)
}

pub(super) fn judge(player: &Player, coverage: &mut Coverage) {
    let run = plain_run(player);
    let summary = Summary::of_account(&run.world, Account::of_run(&run));
    let scene = player.scene();
    println!("judging {}", player.now.since(player.branch.formed_at()));
    judge_totals(&scene, &summary);
    judge_failovers(&scene, &run, coverage);
    for client in scene.lane_clients() {
        judge_lane(player, scene.name(client), &run);
    }
    judge_words(player, &run, &summary);
    judge_risk(player, coverage);
    coverage.moments += 1;
    coverage.failed += usize::from(scene.totals.failed() > 0);
    coverage.lost_commands += usize::from(summary.losses.iter().any(|lost| lost.is_of_commands));
    coverage.stale += usize::from(scene.totals.writes.total().stale_reads > 0);
    coverage.all_clear += usize::from(player.caption().contains("No acknowledged write"));
}

fn judge_totals(scene: &Scene<'_>, summary: &Summary) {
    let totals = &scene.totals;
    assert_eq!(totals.writes, summary.account.writes);
    let outages =
        Vec::from_iter(summary.account.availability.outages.iter().map(|outage| outage.span));
    assert_eq!(totals.outages, outages, "outages");
    let promotions = summary.failovers.iter().filter_map(|recap| recap.milestones.promoted);
    let takeovers = totals.takeovers.iter().map(|takeover| takeover.at);
    assert_eq!(Vec::from_iter(takeovers), Vec::from_iter(promotions), "failovers");
}

/// The failovers from one master to another must have lost what `run` blames on that change.
fn judge_failovers(scene: &Scene<'_>, run: &Outcome, coverage: &mut Coverage) {
    let losses = Account::of_run(run).writes.loss_groups(&run.world);
    let mut blamed: BTreeMap<(HostId, HostId), u64> = BTreeMap::new();
    for LossGroup { loss, count, .. } in &losses {
        if let LossCourse::Unreplicated { master, successor, .. }
        | LossCourse::Stray { master, owner: Some(successor), was_replaced: true } = loss.course
        {
            *blamed.entry((master, successor)).or_default() += count;
        }
    }
    let mut shown: BTreeMap<(&str, &str), u64> = BTreeMap::new();
    for takeover in &scene.totals.takeovers {
        let Some(victim) = scene.host_named(&takeover.from) else { continue };
        let lost = scene.lost_by_failover(victim, takeover.at).map_or(0, |(_, count)| count);
        *shown.entry((&takeover.from, &takeover.by)).or_default() += lost;
    }
    for (&(from, by), &lost) in &shown {
        let pair = run.world.host(from).zip(run.world.host(by)).expect("two nodes");
        let expected = blamed.get(&pair).copied().unwrap_or(0);
        assert!(
            lost == expected,
            "the failover from {from} to {by} has \"{lost} writes lost\", but `run` blames it for \
             {expected}: {losses:?}"
        );
    }
    let in_failovers: u64 = shown.values().sum();
    coverage.lost_in_failover += usize::from(in_failovers > 0);
    coverage.lost_otherwise += usize::from(in_failovers < scene.totals.lost());
}

fn judge_lane(player: &Player, name: &str, run: &Outcome) {
    let labels = player.lane(name);
    let counts = Account::of_run(run).writes.sum(|it| run.world.names.host_name(it.host) == name);
    let app = run.world.host(name).and_then(|host| run.world.client(host)?.app());
    let requests = app.map(|app| app.history.counts).unwrap_or_default();
    let failed = sum_before(" fail", &labels) + sum_before(" unconfirmed", &labels);
    let expected = counts.refused + counts.unknown + requests.reads_failed;
    assert_eq!(failed, expected, "failures of {name}: {labels:?}");
    assert_eq!(sum_before(" lost", &labels), counts.lost, "losses of {name}: {labels:?}");
    assert_eq!(sum_before(" stale", &labels), counts.stale_reads, "{name}: {labels:?}");
    assert_eq!(sum_before(" dropped", &labels), requests.dropped, "{name}: {labels:?}");
    let last = player.lane_with_sums(name).pop().unwrap_or_default();
    if let Some((_, sums)) = last.split_once("in all:") {
        for words in [" fail", " unconfirmed", " lost", " stale", " dropped"] {
            assert_eq!(sum_before(words, &[sums.into()]), sum_before(words, &labels), "{last}");
        }
    }
    let scene = player.scene();
    let clients = scene.lane_clients();
    let bands = scene.client_bands(&clients, scene.formed_at(), player.now, &Cue::default());
    assert!(bands.is_sorted_by_key(|band| band.from), "{bands:?}");
}

fn judge_words(player: &Player, run: &Outcome, summary: &Summary) {
    let lost = summary.account.writes.lost();
    let header = player.header();
    assert_eq!(header.contains("lost"), lost > 0, "{header}");
    assert!(
        lost == 0 || header.split(' ').any(|word| word == lost.to_string()),
        "{lost}: {header}"
    );
    let caption = player.caption();
    if caption.contains("Lost: ") {
        assert!(caption.contains(&format!("Lost: {lost} acknowledged")), "{lost}: {caption}");
    }
    let all = ledger(&run.world, &run.book, None);
    if caption.contains("No acknowledged write was lost") {
        assert_eq!((lost, all.unserved), (0, 0), "{caption}");
    }
    if caption.contains("outdated value") {
        let counts = format!("{} of {} reads", all.stale_reads, all.reads);
        assert!(caption.contains(&counts), "{counts}: {caption}");
    }
}

/// `run` does not count writes at risk, so the lanes, the cards and the caption judge each other.
fn judge_risk(player: &Player, coverage: &mut Coverage) {
    let scene = player.scene();
    let at_risk = scene.writes_at_risk(&Cue::default());
    for client in scene.lane_clients().into_iter().filter(|&it| !scene.is_about_reads(&[it])) {
        let own = at_risk.parts.iter().filter(|part| part.client == Some(HostId::new(client)));
        let labels = player.lane(scene.name(client));
        let expected: u64 = own.map(|part| part.count).sum();
        assert_eq!(sum_before(" at risk", &labels), expected, "{labels:?}");
    }
    let cards = player.cards();
    let on_cards = sum_before(" at risk", &cards) + sum_before(" writes at risk", &cards);
    assert_eq!(on_cards, at_risk.total(), "{cards:?}");
    let caption = player.caption();
    if caption.contains("At risk: ") {
        assert!(caption.contains(&format!("At risk: {on_cards} acknowledged")), "{caption}");
    }
    coverage.at_risk += usize::from(on_cards > 0);
}
