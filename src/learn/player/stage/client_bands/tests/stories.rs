use super::judge::{Coverage, judge, plain_run};
use super::{Player, parse, sum_before};
use crate::player::{accounts::Accounts, stage::Cue};
use engine::{base::Dur, check::ledger};

const NOTHING_LOST: &str = "No acknowledged write was lost.";

fn sandbox_after(line: &str) -> Player {
    let mut player = Player::open("cluster/sandbox");
    player.go(5000);
    player.enter(line);
    player
}

fn go_and_judge(player: &mut Player, ms: u64) {
    player.go(ms);
    judge(player, &mut Coverage::default());
}

#[test]
fn the_lane_the_card_and_the_caption_have_the_same_writes_at_risk() {
    let mut player = sandbox_after("cut n1 app");
    let mut earlier = 0;
    for ms in [6000, 7000, 8000, 11_000] {
        go_and_judge(&mut player, ms);
        let at_risk = sum_before(" at risk", &player.lane("app"));
        assert!(at_risk > earlier);
        assert!(player.caption().contains(&format!("At risk: {at_risk} ")), "{}", player.caption());
        assert!(player.cards().contains(&format!("{at_risk} writes at risk")));
        earlier = at_risk;
    }
    go_and_judge(&mut player, 20_000);
    assert_eq!(sum_before(" lost", &player.lane("app")), earlier, "all of them are lost");
}

#[test]
fn a_partition_has_one_number_of_failed_writes_and_says_that_none_was_lost() {
    let mut player = sandbox_after("cut n1");
    player.go(20_000);
    player.enter("heal");
    go_and_judge(&mut player, 22_000);
    let run = plain_run(&player);
    let counts = ledger(&run.world, &run.book, None);
    let failed = format!("{} fail", counts.refused + counts.unknown);
    assert_eq!(player.lane("app"), ["ok", "no reply from n1", &failed, "ok"]);
    assert!(player.caption().contains(NOTHING_LOST), "{}", player.caption());
}

#[test]
fn a_short_partition_without_a_failover_says_that_no_write_was_lost() {
    let mut player = sandbox_after("cut n4");
    player.go(6000);
    assert!(!player.caption().contains(NOTHING_LOST));
    player.enter("heal");
    go_and_judge(&mut player, 9000);
    assert!(player.caption().contains(NOTHING_LOST), "{}", player.caption());
}

#[test]
fn a_failover_without_any_write_gives_no_all_clear() {
    let text = "[cluster]\nmasters = 3\nreplicas-per-master = 1\nform = 'nodes.conf'";
    let mut player = Player::of(&parse(text));
    player.go(3000);
    player.enter("kill n1");
    go_and_judge(&mut player, 30_000);
    assert!(player.caption().contains("took over"), "{}", player.caption());
    assert!(!player.caption().contains(NOTHING_LOST));
}

#[test]
fn writes_that_time_out_count_as_failed() {
    let mut player = sandbox_after("pause n1");
    go_and_judge(&mut player, 20_000);
    let requests = player.scene().totals.writes.total();
    assert!(requests.refused > 0 && requests.unknown > 0, "{requests:?}");
    assert_eq!(sum_before(" fail", &player.lane("app")), requests.refused + requests.unknown);
}

#[test]
fn a_typed_write_is_at_risk_and_then_lost() {
    let mut player = sandbox_after("cut n1");
    player.enter("n1> SET b 1");
    go_and_judge(&mut player, 6000);
    assert!(player.caption().contains("At risk: 1 acknowledged write"), "{}", player.caption());
    player.go(20_000);
    player.enter("heal");
    go_and_judge(&mut player, 22_000);
    assert_eq!(player.scene().totals.lost(), 1);
    assert!(player.caption().contains("Lost: 1 acknowledged write"), "{}", player.caption());

    player.go(6000);
    player.enter("heal");
    go_and_judge(&mut player, 22_000);
    assert_eq!(player.scene().totals.lost(), 0, "an earlier repair saves it");
}

#[test]
fn a_typed_write_to_a_master_that_sentinels_have_replaced_is_lost() {
    let mut player = Player::open("sentinel/sandbox");
    player.go(2000);
    player.enter("n1> SET kept 1");
    player.go(5000);
    player.enter("cut n1");
    go_and_judge(&mut player, 15_000);
    let lost = player.scene().totals.lost();
    player.enter("n1> SET b 1");
    go_and_judge(&mut player, 16_000);
    assert_eq!(
        (player.scene().totals.writes.acked_commands, player.scene().totals.lost()),
        (2, lost + 1)
    );
}

#[test]
fn a_failover_is_not_blamed_for_a_later_flush() {
    let mut player = sandbox_after("kill n1");
    player.go(30_000);
    player.enter("n2> FLUSHALL");
    go_and_judge(&mut player, 35_000);
    let scene = player.scene();
    let promoted = scene.totals.takeovers[0].at;
    assert!(scene.totals.lost() > 500);
    assert_eq!(scene.lost_by_failover(0, promoted), None);
    let time = scene.formed_at()..player.now;
    let clients = scene.lane_clients();
    let bands = scene.client_bands_of_failover(&clients, time, 0, Some(promoted), &Cue::default());
    assert!(bands.iter().all(|band| !band.label.forms[0].contains("lost")), "{bands:?}");
}

#[test]
fn a_frozen_master_first_gives_no_reply_and_then_loses_writes() {
    let mut player = Player::open("frozen-master");
    go_and_judge(&mut player, 17_000);
    assert_eq!(player.lane("patient"), ["ok", "no reply from n1", "8 lost", "ok"]);
    assert_eq!(player.lane("hasty")[1], "no reply from n1");
    assert_eq!(player.header(), "a client fails 358 writes lost", "`queued` still writes to n1");
}

#[test]
fn failures_that_outlast_a_loss_have_their_own_band() {
    let mut player = Player::open("takeover-conflict");
    go_and_judge(&mut player, 29_000);
    let lane = player.lane("left");
    assert!(lane[1].starts_with("154 lost") && lane[2].ends_with(" fail so far"), "{lane:?}");
}

#[test]
fn a_scenario_about_reads_shows_reads() {
    let mut player = Player::open("stale-reads");
    go_and_judge(&mut player, 25_000);
    let scene = player.scene();
    assert_eq!(scene.client_activity(&scene.lane_clients()), "reads");
    assert_eq!(player.lane("from-master"), ["ok"]);
    let lane = player.lane("from-replica");
    assert!(lane.last().is_some_and(|label| label.ends_with(" stale so far")), "{lane:?}");
}

#[test]
fn going_back_shows_the_same_bands() {
    let mut player = sandbox_after("cut n1 app");
    let bands = |player: &Player| {
        let scene = player.scene();
        scene.client_bands(&scene.lane_clients(), scene.formed_at(), player.now, &Cue::default())
    };
    player.go(9123);
    let first = bands(&player);
    player.go(30_000);
    player.go(9123);
    assert_eq!(bands(&player), first);
}

#[test]
fn the_known_run_has_the_losses_that_lie_ahead() {
    let mut player = Player::open("frozen-master");
    player.go(20_000);
    let later = player.scene().totals.clone();
    player.go(1000);
    let branch = &player.branch;
    assert_eq!(player.scene().totals.lost(), 0);
    let known = Accounts::default().known_totals(branch.timeline());
    assert_eq!((&known.losses, &known.outages), (&later.losses, &later.outages));
}

#[test]
fn a_failover_by_command_counts_without_a_cluster_or_sentinels() {
    let mut player = Player::open("replication/failover-command");
    go_and_judge(&mut player, 30_000);
    assert_eq!(player.scene().totals.takeovers.len(), 2);
}

#[test]
fn keys_that_were_written_to_the_target_of_a_migration_have_not_moved() {
    let mut player = Player::open("half-finished-migration");
    let title = |player: &Player| {
        let lens = player.scene().stage(&Cue::default()).lens.expect("a magnified slot");
        lens.title.expect("an open migration").forms[0].clone()
    };
    player.go(7000);
    assert_eq!(title(&player), "is moving from n1 to n2 · keys left to move: 60");
    player.go(25_000);
    assert_eq!(title(&player), "belongs to n2, but is still marked as migrating on n1");
}

#[test]
fn a_healed_cut_is_not_healthy_while_the_old_master_refuses_or_its_client_fails() {
    let mut player = Player::open("lessons/20-lost-writes");
    for (ms, status) in
        [(18_100, "a master refuses"), (18_600, "a client fails"), (21_000, "healthy")]
    {
        player.go(ms);
        assert_eq!(player.header(), format!("{status} 599 writes lost"), "at {ms} ms");
    }
}

#[test]
#[ignore = "slow: .ci/run slow"]
fn no_lesson_is_healthy_while_a_master_refuses_or_a_client_fails() {
    let mut wrong = Vec::new();
    for (name, lesson) in scenario::built_in_lessons() {
        let mut player = Player::of(&lesson);
        let mut failed_before = 0;
        for ms in (0..lesson.script.end.as_ms()).step_by(100) {
            player.go(ms);
            let scene = player.scene();
            let failed = scene.totals.failed();
            let is_past_outage = scene
                .availability
                .outages
                .last()
                .is_none_or(|it| it.span.to < scene.ago(Dur::ms(100)));
            let has_trouble = failed > failed_before && is_past_outage
                || scene.node_hosts().any(|node| scene.is_refusing(node));
            if has_trouble && player.header().starts_with("healthy") {
                wrong.push(format!("{name} at {ms} ms"));
            }
            failed_before = failed;
        }
    }
    assert!(wrong.is_empty(), "{wrong:#?}");
}

#[test]
fn the_last_band_has_the_counts_for_which_a_short_one_has_no_room() {
    let mut player = Player::open("cluster/sandbox");
    player.go(5000);
    player.enter("restart n1");
    player.go(20_000);
    let lost = player.scene().totals.lost();
    let failed = player.scene().totals.failed();
    assert!(lost > 0 && failed > 0);
    let sums = format!("ok (in all: {lost} lost, {failed} fail)");
    assert_eq!(player.lane_with_sums("app").last(), Some(&sums));
}

#[test]
fn a_client_that_has_never_written_waits_through_an_outage() {
    let mut player = Player::of(&parse(
        "[replication]\nreplicas = 2\n[sentinel]\ndown-after-milliseconds = 5000\n\
         [[client]]\nname = 'app'\nkind = 'sentinel-writer'\n\
         [[step]]\nat = '0s'\ndo.kill = 'n1'",
    ));
    player.go(12_000);
    assert_eq!(player.lane("app"), ["requests wait", "ok"]);
    let totals = player.scene().totals.clone();
    assert!(totals.writes.longest_gap() >= totals.longest_outage().map(|it| it.length()));
}

#[test]
fn a_late_write_stays_counted_and_the_caption_names_the_main_cause() {
    let mut player = Player::open("cluster/sandbox");
    player.go(5000);
    player.enter("cut n1 app");
    player.go(20_000);
    player.enter("heal");
    let mut counts = Vec::new();
    for ms in [25_000, 40_000, 80_000] {
        player.go(ms);
        counts.push(player.scene().totals.lost());
    }
    assert!(counts[0] < counts[1] && counts[1] == counts[2], "{counts:?}");
    player.go(40_000);
    let main = format!("Lost: {} acknowledged writes, {} of them because", counts[1], counts[0]);
    assert!(player.caption().contains(&main), "{}", player.caption());
}
