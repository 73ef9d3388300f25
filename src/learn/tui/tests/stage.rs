//! The stage: what the picture shows of a run, without any lesson.

use std::path::Path;

use ratatui::crossterm::event::{Event, KeyCode, KeyEvent, KeyModifiers};
use rayon::prelude::*;

use super::session::Visitor;
use super::{click, draw, go, key, line, rows, screen, settle, type_keys};
use crate::tui::theme::{Depth, Theme};
use crate::tui::{Model, Msg, update};
use engine::base::Dur;
use engine::base::Lang;
use scenario::Scenario;
use testkit::sweep;

const SMALL: (u16, u16) = (80, 24);
const LARGE: (u16, u16) = (120, 36);

fn stage(scenario: &Scenario) -> Model {
    let theme = Theme::new(Depth::True);
    let end = Some(scenario.script.end);
    let mut model = Model::new(scenario.plan.clone(), scenario.seed, end, theme, SMALL);
    settle(&mut model);
    model
}

pub fn built_in(name: &str) -> Model {
    stage(&scenario::load(Path::new(name)).unwrap_or_else(|e| panic!("{e}")))
}

/// Returns the stage of a cluster of three masters, with more tables appended to its scenario.
fn cluster(replicas: u32, more: &str) -> Model {
    let text = format!(
        r#"
        title = "Test"
        end = "60s"
        [cluster]
        masters = 3
        replicas-per-master = {replicas}
        form = "nodes.conf"
        config = {{ cluster-node-timeout = 2000 }}
        {more}
        "#
    );
    stage(&scenario::parse("test", &text, Path::new("")).unwrap_or_else(|e| panic!("{e}")))
}

pub fn resize(model: &mut Model, (width, height): (u16, u16)) {
    update(model, Msg::Term(Event::Resize(width, height)));
    settle(model);
}

#[derive(Debug, PartialEq)]
struct Place {
    column: usize,
    row: usize,
}

/// Returns where a text first appears below the header.
#[track_caller]
fn place(model: &Model, text: &str) -> Place {
    for (y, row) in rows(&draw(model)).iter().enumerate().skip(1) {
        if let Some((before, _)) = row.split_once(text) {
            return Place { column: before.chars().count(), row: y };
        }
    }
    panic!("no `{text}` in\n{}", screen(model))
}

#[track_caller]
fn assert_shows(model: &Model, text: &str) {
    place(model, text);
}

/// Returns the number that stands before a text.
#[track_caller]
fn number_before(model: &Model, text: &str) -> u64 {
    let row = rows(&draw(model)).swap_remove(place(model, text).row);
    let before = row.split(text).next().unwrap_or_default();
    before.rsplit([' ', '▏']).next().and_then(|n| n.parse().ok()).expect("a number")
}

#[test]
fn every_incident_and_sandbox_has_its_slot_map_and_its_timeline() {
    let is_shown = |name: &str| name.contains("incidents/") || name.contains("sandbox");
    let mut scenarios = scenario::built_in_scenarios();
    scenarios.retain(|(name, s)| is_shown(name) && s.plan.nodes.len() <= 20);
    assert!(scenarios.len() > 10, "{}", scenarios.len());
    sweep::every(5, scenarios).par_iter().for_each(|(name, s)| {
        let mut model = stage(s);
        let is_cluster = model.timeline().world().is_cluster();
        for ms in [0, 7_000, 14_000] {
            go(&mut model, ms);
            for (size, lang) in [(SMALL, Lang::En), (SMALL, Lang::Zh), (LARGE, Lang::En)] {
                let _language = lang.enter();
                resize(&mut model, size);
                let rows = rows(&draw(&model));
                let at = format!("{name} at {ms} ms:\n{}", rows.join("\n"));
                let has_row =
                    |start: &str| rows.iter().any(|row| row.trim_start().starts_with(start));
                let [map, failover, writes, slot] = match lang {
                    Lang::En => ["Hash slots", "Failover", "Timeline", "Slot"],
                    Lang::Zh => ["哈", "故", "时", "槽"],
                };
                assert_eq!(has_row(map), is_cluster, "{at}");
                assert!([failover, writes, slot].into_iter().any(has_row), "{at}");
                let picture = rows[1..rows.len() - 5].concat();
                for word in ["slot", "槽", "PFAIL", "epoch"] {
                    assert!(is_cluster || !picture.contains(word), "`{word}` in {at}");
                }
            }
        }
    });
}

#[test]
fn elections_in_other_shards_are_not_part_of_a_failover() {
    let mut model = built_in("@/incidents/several-masters-die.toml");
    go(&mut model, 14_000);
    assert_shows(&model, "n3 is not yet replaced");
    assert_shows(&model, "n10 asks the masters for their votes to replace n3");
    assert_shows(&model, "votes for n10");
}

#[test]
fn the_phases_of_a_failover_add_up_to_its_outage() {
    let mut model = built_in("@/cluster/sandbox.toml");
    go(&mut model, 3_000);
    line(&mut model, "kill n1");
    go(&mut model, 6_000);
    assert_shows(&model, "n1 down");
    assert!(!screen(&model).contains("agreement 2"), "the future is hidden:\n{}", screen(&model));
    go(&mut model, 15_000);
    resize(&mut model, (160, 45));
    let text = screen(&model);
    let after = |name: &str| {
        let time: String =
            text.rsplit(name).next().expect(name).split_whitespace().take(2).collect();
        Dur::parse(time.trim_end_matches('.')).expect(&text).0
    };
    let phases = ["1 silence", "2 agreement", "3 election delay", "4 votes"].map(after);
    assert!(phases.iter().sum::<u64>().abs_diff(after("outage of")) < 30_000, "{text}");
}

#[test]
fn the_bar_has_true_proportions_and_each_band_stands_in_its_phase() {
    let mut model = built_in("@/cluster/sandbox.toml");
    go(&mut model, 3_000);
    line(&mut model, "kill n1");
    go(&mut model, 14_000);
    for size in [(80, 36), LARGE, (180, 55)] {
        resize(&mut model, size);
        let rows = rows(&draw(&model));
        let column_in = |row: &str, text: &str| {
            let row = &rows[place(&model, row).row];
            row.split_once(text).unwrap_or_else(|| panic!("{text}: {row}")).0.chars().count()
        };
        let headings = rows[place(&model, "afterwards").row].chars().enumerate();
        let edges = Vec::from_iter(headings.filter(|(_, sign)| *sign == '▏').map(|(x, _)| x));
        let [left, agreement, delay, votes, afterwards] = edges[..] else { panic!("{edges:?}") };
        // n1 dies at 3 s, is suspected at 8.68 s, and is replaced at 11.81 s.
        let suspected = left + (usize::from(size.0) - 1 - left) * 5_680 / 8_810;
        let label = if size.0 > 80 { " 2 " } else { " agreement" };
        assert!(column_in("duration", label).abs_diff(suspected) <= 1, "{}", screen(&model));
        assert_eq!(column_in("▏killed", "▏"), left);
        assert!((agreement..delay).contains(&column_in("▏suspects", "▏suspects")));
        assert!((delay..votes).contains(&column_in("▏copy of n1", "▏waits")));
        assert_eq!(column_in("▏copy of n1", "▏asks"), votes);
        assert_eq!(column_in("▏copy of n1", " master"), afterwards);
    }
}

#[test]
fn one_key_leads_through_the_failovers_until_another_begins() {
    let mut model = built_in("@/cluster/sandbox.toml");
    let other_failover = KeyEvent::new(KeyCode::Char('o'), KeyModifiers::CONTROL);
    for (ms, action) in [(1_000, "kill n1"), (20_000, "kill n2")] {
        go(&mut model, ms);
        line(&mut model, action);
    }
    go(&mut model, 22_000);
    assert_eq!(place(&model, "n2 is not yet replaced").row, place(&model, "^O 2 of 2").row);
    update(&mut model, Msg::Term(Event::Key(other_failover)));
    assert_eq!(place(&model, "n4 replaced n1").row, place(&model, "^O 1 of 2").row);
    go(&mut model, 40_000);
    assert_shows(&model, "^O 1 of 2");
    line(&mut model, "kill n3");
    go(&mut model, 41_000);
    assert_shows(&model, "^O 3 of 3");
}

#[test]
fn a_failover_that_has_stalled_is_in_none_of_the_usual_phases() {
    let mut model = built_in("@/cluster/sandbox.toml");
    go(&mut model, 1_000);
    line(&mut model, "kill n1 n4");
    go(&mut model, 20_000);
    assert_shows(&model, "▏still down");
    // The caption has the reason, so the figure does not repeat it.
    assert_shows(&model, "the replica n4 is not running");
    assert!(!screen(&model).contains("Blocked: "), "{}", screen(&model));

    let mut model = built_in("@/sentinel/sandbox.toml");
    go(&mut model, 1_000);
    for replica in ["n2", "n3"] {
        line(&mut model, &format!("{replica}> CONFIG SET replica-priority 0"));
    }
    go(&mut model, 12_000);
    line(&mut model, "kill n1");
    resize(&mut model, (160, 45));
    go(&mut model, 30_000);
    assert_shows(&model, "▏no fit replica");
    assert_shows(&model, "5 still down");
}

#[test]
fn a_range_that_is_too_narrow_for_its_name_is_named_below_the_map() {
    let reshard = "redis-cli --cluster reshard n1 --cluster-from n1 --cluster-to n7 \
                   --cluster-slots 10 --cluster-yes";
    let mut user = Visitor::new(SMALL);
    user.enter("start n7").wait(1.0).enter("redis-cli --cluster add-node n7 n1").wait(6.0);
    user.enter(reshard).until("▲ n7: 0–9");
}

#[test]
fn suspicions_travel_to_the_node_that_counts_them() {
    let mut model = built_in("@/cluster/sandbox.toml");
    go(&mut model, 3_000);
    line(&mut model, "kill n1");
    let filled = |model: &Model| {
        screen(model)
            .split("waits for n1 ")
            .nth(1)
            .map(|it| it.chars().take(5).filter(|c| *c == '▆').count())
    };
    go(&mut model, 6_000);
    let early = filled(&model);
    go(&mut model, 9_000);
    assert!(early.is_some() && early < filled(&model), "{}", screen(&model));
    // Both masters suspect n1 before any node knows that.
    go(&mut model, 10_900);
    assert!(!screen(&model).contains("2 ✓"), "{}", screen(&model));
    go(&mut model, 11_000);
    assert_shows(&model, "suspicions: 2 of 2 ✓");
    resize(&mut model, (160, 45));
    assert_shows(&model, "n6 knows of 2 suspicions, and needs 2 ✓");
    assert_shows(&model, "▏marks n1 FAIL");
}

#[test]
fn no_tally_shows_an_agreement_that_no_node_can_reach() {
    let mut model = built_in("@/cluster/sandbox.toml");
    resize(&mut model, LARGE);
    go(&mut model, 1_000);
    line(&mut model, "cut n1 n5 from n2 n3 n4 n6");
    line(&mut model, "cut n2 n6 from n3 n4");
    go(&mut model, 30_000);
    assert_shows(&model, "knows of 1 suspicion, and needs 2");
    assert!(!screen(&model).contains("needs 2 ✓"), "{}", screen(&model));
}

/// Returns a cluster whose zone a is cut off at 1 s. No replica is in its master's zone.
fn zone_cut(masters: usize) -> Model {
    let zones = (0..2 * masters).map(|node| ["a", "b", "c"][(node % masters + node / masters) % 3]);
    let text = format!(
        r#"
        title = "Test"
        [cluster]
        masters = {masters}
        replicas-per-master = 1
        form = "nodes.conf"
        zones = {:?}
        [[client]]
        kind = "app"
        name = "app"
        [[step]]
        at = "1s"
        do.cut.from = ["zone:a"]
        "#,
        Vec::from_iter(zones)
    );
    stage(&scenario::parse("zones", &text, Path::new("")).unwrap_or_else(|e| panic!("{e}")))
}

#[test]
#[ignore = "slow: .ci/run long"]
fn a_large_cluster_shows_its_client_and_who_is_cut_off() {
    for (masters, stack) in [(6, "2 masters"), (10, "3 masters"), (50, "16 masters")] {
        let mut model = zone_cut(masters);
        go(&mut model, 1_500);
        for part in ["● n1", stack, "cut off", "app"] {
            assert_shows(&model, part);
        }
        // A node that is not named can still be selected.
        for _ in 1..masters {
            type_keys(&mut model, "]");
        }
        assert_shows(&model, &format!("● n{masters}"));
    }
}

#[test]
fn a_partition_moves_no_node_and_walls_off_each_one_that_is_cut_off() {
    for (sandbox, cut, inside, outside) in [
        ("cluster", "cut n1 n5", ["● n1", "○ n5"], ["● n2", "○ n6"]),
        ("sentinel", "cut n1 s1 app", ["● n1", "◇ s1"], ["○ n2", "◇ s2"]),
    ] {
        let mut model = built_in(&format!("@/{sandbox}/sandbox.toml"));
        go(&mut model, 1_000);
        let places = |model: &Model| [inside, outside].map(|it| it.map(|name| place(model, name)));
        let before = places(&model);
        line(&mut model, cut);
        go(&mut model, 2_000);
        assert_eq!(places(&model), before, "{}", screen(&model));
        for (inside, outside) in before[0].iter().zip(&before[1]) {
            let row = rows(&draw(&model)).swap_remove(inside.row);
            let mut between = row.chars().take(outside.column).skip(inside.column);
            assert!(between.any(|sign| sign == '┃'), "{}", screen(&model));
        }
    }
}

#[test]
fn going_back_in_time_shows_the_same_picture() {
    let mut model = built_in("@/incidents/frozen-master.toml");
    let moments = [4_000, 6_000, 7_700, 8_500, 12_500, 16_000];
    let mut seen = Vec::new();
    for ms in moments {
        go(&mut model, ms);
        seen.push(screen(&model));
    }
    for (ms, first) in moments.into_iter().zip(seen) {
        go(&mut model, ms);
        assert_eq!(screen(&model), first, "at {ms} ms");
    }
}

const PARTITION: &str = r#"
[[client]]
kind = "app"
name = "shop"
node = "n1"
rate = 100
[[client]]
kind = "app"
name = "blog"
rate = 100
[[step]]
at = "2s"
do.cut = { from = ["n1", "shop"] }
"#;

#[test]
#[ignore = "slow: .ci/run long"]
fn a_wall_separates_the_sides_and_writes_at_risk_become_lost() {
    let mut model = cluster(1, PARTITION);
    go(&mut model, 3_000);
    let corner = place(&model, "┛");
    let master = place(&model, "n1 master");
    assert!(master.column < corner.column && master.row < corner.row, "{}", screen(&model));
    assert_eq!(place(&model, "cut off, with shop").row, corner.row);
    assert!(place(&model, "n4 replica").row > corner.row);
    assert!(screen(&model).contains("partitioned"));
    assert!((95..=105).contains(&number_before(&model, " writes at risk")), "{}", screen(&model));

    let mut at_risk = 0;
    for ms in (3_000..10_000).step_by(100) {
        go(&mut model, ms);
        if screen(&model).contains(" writes at risk") {
            at_risk = number_before(&model, " writes at risk");
        }
    }
    assert!(!screen(&model).contains("at risk"), "{}", screen(&model));
    assert_eq!(number_before(&model, " acknowledged writes, because"), at_risk);
    assert!(
        rows(&draw(&model))[0].contains(&format!("{at_risk} writes lost")),
        "{}",
        screen(&model)
    );
}

#[test]
fn only_writes_that_failed_are_crossed_out() {
    let client = r#"
        [[client]]
        kind = "app"
        name = "shop"
        node = "n1"
        rate = 50
    "#;
    let mut model = cluster(1, client);
    resize(&mut model, LARGE);
    go(&mut model, 2_000);
    assert!(!screen(&model).contains('×'), "{}", screen(&model));
    line(&mut model, "kill n1");
    go(&mut model, 4_000);
    let map = &rows(&draw(&model))[place(&model, "Hash slots").row + 1..place(&model, "16383").row];
    let crosses = Vec::from_iter(
        map.iter()
            .filter_map(|row| row.chars().collect::<Vec<_>>().iter().rposition(|&it| it == '×')),
    );
    let are_on_n1 = crosses.iter().all(|&x| x < place(&model, "5461").column);
    assert!(!crosses.is_empty() && are_on_n1, "{}", screen(&model));
}

#[test]
fn a_link_has_a_wire_or_a_label_only_while_its_replica_lags() {
    let mut model = cluster(2, "[[client]]\nkind = 'app'\nrate = 500");
    resize(&mut model, (160, 45));
    go(&mut model, 1_000);
    assert_eq!(
        rows(&draw(&model))[place(&model, "↓").row].matches('↓').count(),
        6,
        "{}",
        screen(&model)
    );
    assert!(!screen(&model).contains(['▲', '▼']), "{}", screen(&model));
    line(&mut model, "slow n4 900ms");
    go(&mut model, 4_000);
    assert_eq!(place(&model, "B behind").row + 1, place(&model, "n4 replica").row);
}

#[test]
fn a_request_bounces_on_moved() {
    let mut model = cluster(1, "");
    go(&mut model, 1_000);
    line(&mut model, "redis-cli -c -p 7000 set foo 1");
    assert_eq!(place(&model, "MOVED: go to n3").row, place(&model, "n1 master").row + 1);
    assert!(place(&model, "gets the second try").column > place(&model, "n2 master").column + 20);
    assert_shows(&model, " gets MOVED ");
    assert_shows(&model, "slot 12182 → n1: MOVED → n3: OK");
}

#[test]
fn sentinels_show_their_votes_and_what_is_missing() {
    let mut model = built_in("@/sentinel/sandbox.toml");
    go(&mut model, 1_000);
    line(&mut model, "kill s1 s2");
    line(&mut model, "s3> SENTINEL SET mymaster quorum 1");
    line(&mut model, "kill n1");
    go(&mut model, 9_000);
    resize(&mut model, LARGE);
    for text in
        ["quorum 1", "▏ODOWN: asks", "voted for itself", "s3 has 1 vote in epoch 1, and needs 2"]
    {
        assert_shows(&model, text);
    }
    assert_shows(&model, "a failover needs 2 of the 3 sentinels");
}

#[test]
fn says_why_no_replica_takes_over() {
    let mut model = built_in("@/cluster/sandbox.toml");
    go(&mut model, 1_000);
    line(&mut model, "kill n1 n2");
    go(&mut model, 12_000);
    assert_shows(&model, "n1 and n2 are down, and a failover needs 2 of the 3 masters");
    assert_shows(&model, "but only 1 can");
}

#[test]
fn names_what_is_wrong_although_writes_succeed() {
    for (sandbox, action, says) in [
        ("cluster", "n4> CLUSTER RESET HARD", "because n1 has no replica"),
        ("cluster", "slow n2 100ms", "Packets to and from n2 take 100 ms longer"),
        ("cluster", "cut n1 from n2", "n1 cannot reach n2"),
        ("cluster", "pause n4", "n4 is frozen, but"),
        ("sentinel", "n2> REPLICAOF NO ONE", "n2 has become a master"),
        ("sentinel", "kill s1", "a replica would take over in about"),
        ("sentinel", "kill s1 s2 s3", "because no sentinel is running"),
    ] {
        let mut model = built_in(&format!("@/{sandbox}/sandbox.toml"));
        go(&mut model, 1_000);
        line(&mut model, action);
        go(&mut model, 3_000);
        assert_shows(&model, says);
    }
}

#[test]
fn counts_stale_reads() {
    let mut model = built_in("stale-reads");
    go(&mut model, 25_000);
    assert!(number_before(&model, " stale") > 0);
    assert_shows(&model, "reads have returned an outdated value");
}

#[test]
fn a_narration_ends_when_the_state_changes() {
    let mut model = built_in("takeover-conflict");
    go(&mut model, 8_000);
    assert_shows(&model, "Now both sides accept writes");
    go(&mut model, 20_000);
    assert!(!screen(&model).contains("Now both sides"), "{}", screen(&model));
    assert_shows(
        &model,
        "Lost: 161 acknowledged writes, 111 of them because a master was replaced",
    );
    assert_shows(&model, "154 lost");
    assert_shows(&model, " fail so far");
    assert_shows(&model, "n4 replaced n1 by TAKEOVER");
}

#[test]
fn one_key_shows_what_a_node_or_a_client_believes() {
    let mut model = built_in("@/cluster/sandbox.toml");
    go(&mut model, 1_000);
    line(&mut model, "cut n1 app");
    go(&mut model, 15_000);
    resize(&mut model, LARGE);
    let truth = screen(&model);
    type_keys(&mut model, "@");
    for text in ["n1's map", "≠ n1", "I own slots 0–5460", "≠ it is master"] {
        assert_shows(&model, text);
    }
    assert_shows(&model, "≠ n4 took over");
    // The view follows the selection, also to a client.
    type_keys(&mut model, "]");
    assert!(rows(&draw(&model))[0].contains("as n2 sees it"), "{}", screen(&model));
    assert_shows(&model, "✗ n1 FAIL");
    assert!(!screen(&model).contains("≠ n1"), "{}", screen(&model));
    type_keys(&mut model, "[[");
    assert_shows(&model, "app's map");
    assert_shows(&model, "My writes go to n1 n2 n3");
    assert_shows(&model, "≠ n1");
    key(&mut model, KeyCode::Esc);
    key(&mut model, KeyCode::Esc);
    assert_eq!(screen(&model), truth);
}

#[test]
#[allow(clippy::disallowed_types)] // the screen shows decimals
fn a_timer_appears_when_a_peer_is_missed_and_its_bar_follows_its_number() {
    let mut model = built_in("@/cluster/sandbox.toml");
    go(&mut model, 1_000);
    assert!(!screen(&model).contains("timer"), "{}", screen(&model));
    line(&mut model, "kill n6");
    for ms in [3_000, 4_000] {
        go(&mut model, ms);
        let row = rows(&draw(&model)).swap_remove(place(&model, "n1's timer for n6").row);
        let seconds: f64 = row.rsplit(' ').nth(2).and_then(|it| it.parse().ok()).expect(&row);
        let filled = row.matches('▆').count() as f64 / row.matches(['▆', '·']).count() as f64;
        assert!((filled - seconds / 5.0).abs() < 0.07, "{row}");
    }
}

#[test]
fn a_click_opens_a_packet_with_its_gossip() {
    let mut model = built_in("@/cluster/sandbox.toml");
    resize(&mut model, LARGE);
    go(&mut model, 3_100);
    assert!(!screen(&model).contains("PONG"), "{}", screen(&model));
    type_keys(&mut model, "@");
    let pong = place(&model, "PONG");
    click(&mut model, pong.column as u16, pong.row as u16);
    assert_shows(&model, " kB, takes ");
    assert_shows(&model, "Gossip: ");
}

#[test]
fn any_write_is_followed_by_what_it_has_done_to_its_key() {
    let mut model = built_in("@/cluster/sandbox.toml");
    resize(&mut model, LARGE);
    for (ms, command, row) in [
        (1_000, "SET ticket 5", "n1: OK → copied to n4"),
        (2_000, "INCR ticket", "■ ticket=6  slot 4549 → n1: (integer) 6 → copied to n4"),
        (3_000, "SET ticket 1 NX", "■ ticket=6  slot 4549 → n1: (nil) → no change"),
        (4_000, "LPUSH ticket a", "n1: WRONGTYPE → not stored"),
        (5_000, "DEL ticket", "n1: (integer) 1 → deleted"),
        (6_000, "SET ticket 1 PX 100", "n1: OK → expired"),
    ] {
        go(&mut model, ms);
        line(&mut model, &format!("n1> {command}"));
        go(&mut model, ms + 500);
        assert_shows(&model, row);
    }
}

#[test]
fn the_sides_of_a_partition_disagree_until_it_heals() {
    let mut model = built_in("@/cluster/sandbox.toml");
    resize(&mut model, LARGE);
    go(&mut model, 1_000);
    line(&mut model, "cut n1 app");
    go(&mut model, 4_000);
    let owner_on = |model: &Model, side: &str| {
        let row = rows(&draw(model)).swap_remove(place(model, side).row);
        row.split(side)
            .nth(1)
            .and_then(|map| map.split(' ').find(|it| it.starts_with('n')))
            .map(String::from)
    };
    assert_eq!(
        ["n1's side", "n2's side"].map(|side| owner_on(&model, side)),
        [Some("n1".into()), Some("n1".into())]
    );
    line(&mut model, "n1> SET ticket 1");
    assert_shows(&model, "n1: OK → only on n1");
    go(&mut model, 11_500);
    assert_shows(&model, "only on n1, not on the new master n4");
    go(&mut model, 13_000);
    assert_eq!(
        ["n1's side", "n2's side"].map(|side| owner_on(&model, side)),
        [Some("n1".into()), Some("n4".into())]
    );
    line(&mut model, "heal");
    go(&mut model, 21_000);
    assert!(!screen(&model).contains("'s side"), "{}", screen(&model));
    go(&mut model, 25_000);
    assert_shows(&model, "gone: no running node has it");
}

#[test]
fn any_size_keeps_the_map_and_the_timeline() {
    let many = r#"
        title = "Test"
        [cluster]
        masters = 20
        replicas-per-master = 1
        form = "nodes.conf"
    "#;
    let many = stage(&scenario::parse("many", many, Path::new("")).expect("a scenario"));
    for (mut model, ms) in [(cluster(3, PARTITION), 3_000), (many, 0)] {
        go(&mut model, ms);
        for width in sweep::every(3, [60, 61, 79, 80, 101, 200, 400]) {
            for height in [18, 19, 24, 27, 60] {
                resize(&mut model, (width, height));
                assert_shows(&model, "Hash slots");
                assert_shows(&model, if ms > 0 { "silence" } else { "Timeline" });
            }
        }
    }
}

#[test]
fn the_first_minute() {
    let mut model = built_in("@/cluster/sandbox.toml");
    let mut screens = Vec::new();
    go(&mut model, 3_000);
    screens.push(screen(&model));
    line(&mut model, "kill n1");
    for ms in [6_000, 11_500, 14_000] {
        go(&mut model, ms);
        screens.push(screen(&model));
    }
    insta::assert_snapshot!(screens.join("\n\n"));
}

/// A thread remembers the ways of the arrows that it has drawn last, and a new thread knows none.
#[test]
#[ignore = "slow: .ci/run long"]
fn a_picture_does_not_depend_on_the_pictures_before_it() {
    let story = r#"
        [[client]]
        kind = "app"
        [[step]]
        at = "1s"
        do.cut.from = ["n1"]
        for = "6s"
    "#;
    let mut model = cluster(1, story);
    for size in [LARGE, SMALL] {
        resize(&mut model, size);
        for ms in (0..9000).step_by(400) {
            go(&mut model, ms);
            let fresh = std::thread::scope(|scope| scope.spawn(|| screen(&model)).join());
            assert_eq!(screen(&model), fresh.expect("a picture"), "{ms} ms at {size:?}");
        }
    }
}
