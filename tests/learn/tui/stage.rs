//! The stage: what the picture shows of a run, without any lesson.

use std::path::Path;

use ratatui::crossterm::event::{Event, KeyCode};
use rayon::prelude::*;
use slotscope::base::Dur;
use slotscope::scenario::lesson::Lang;
use slotscope::scenario::{self, Scenario, library};
use slotscope::tui::home::Home;
use slotscope::tui::theme::{Depth, Theme};
use slotscope::tui::{Model, Msg, update};

use super::{click, draw, go, key, line, rows, screen, settle, type_keys};
use crate::support::sweep;

const SMALL: (u16, u16) = (80, 24);
const LARGE: (u16, u16) = (120, 36);

fn stage(scenario: &Scenario) -> Model {
    let theme = Theme::new(Depth::True);
    let end = Some(scenario.script.end);
    let player = Model::new(scenario.plan.clone(), scenario.seed, end, theme, SMALL);
    let mut model = Home::new(player, &[]).model;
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
    before.split_whitespace().last().and_then(|n| n.parse().ok()).expect("a number")
}

#[test]
fn every_incident_and_sandbox_has_its_slot_map_and_its_timeline() {
    let is_shown = |name: &str| name.contains("incidents/") || name.contains("sandbox");
    let mut scenarios = library::scenarios();
    scenarios.retain(|(name, s)| is_shown(name) && s.plan.nodes.len() <= 20);
    assert!(scenarios.len() > 10, "{}", scenarios.len());
    sweep::every(5, scenarios).par_iter().for_each(|(name, s)| {
        let mut model = stage(s);
        let is_cluster = model.timeline().world().is_cluster();
        for ms in [0, 7_000, 14_000] {
            go(&mut model, ms);
            for (size, lang) in [(SMALL, Lang::En), (SMALL, Lang::Zh), (LARGE, Lang::En)] {
                model.lang = lang;
                resize(&mut model, size);
                let rows = rows(&draw(&model));
                let at = format!("{name} at {ms} ms:\n{}", rows.join("\n"));
                let is_map = |pair: &[String]| {
                    pair[0].trim_end().ends_with("16383") && pair[1].contains(['█', '▓', '░', '·'])
                };
                assert_eq!(rows[..5].windows(2).any(is_map), is_cluster, "{at}");
                assert!(rows.iter().any(|row| row.contains(" s ├")), "{at}");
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
    assert_shows(&model, "failover of n3");
    assert_shows(&model, "n10 asks the masters for their votes to replace n3");
    assert_shows(&model, "votes for n10");
}

#[test]
fn the_phases_of_a_failover_add_up_to_its_outage() {
    let mut model = built_in("@/cluster/sandbox.toml");
    go(&mut model, 3_000);
    type_keys(&mut model, "K");
    go(&mut model, 6_000);
    assert_shows(&model, "n1 down");
    assert!(!screen(&model).contains("agreement 2"), "the future is hidden:\n{}", screen(&model));
    go(&mut model, 15_000);
    let text = screen(&model);
    let after = |name: &str| {
        let time: String =
            text.split(name).nth(1).expect(name).split_whitespace().take(2).collect();
        Dur::parse(&time).expect(&text).0
    };
    let phases = ["silence", "agreement", "delay", "votes"].map(after);
    assert!(after("first write") > 30_000, "it would spoil the sum:\n{text}");
    assert!(phases.iter().sum::<u64>().abs_diff(after("n1→n4")) < 30_000, "{text}");
}

#[test]
fn labels_phases_and_writes_share_one_scale() {
    let mut model = built_in("@/cluster/sandbox.toml");
    go(&mut model, 3_000);
    type_keys(&mut model, "K");
    go(&mut model, 14_000);
    for size in [SMALL, LARGE, (200, 55)] {
        resize(&mut model, size);
        let rows = rows(&draw(&model));
        let Place { column: left, row: y } = place(&model, "0 s ├");
        let left = left + "0 s ".len();
        let width = place(&model, "┤ 15 s").column + 1 - left;
        let column = |ms: usize| left + ms * width / 15_000;
        // n1 dies at 3 s, is suspected at 8.68 s, and has failed at 10.98 s. n4 wins at 11.81 s.
        assert_eq!(place(&model, "┣").column, column(3_000));
        assert_eq!(place(&model, "◆").column, column(3_000));
        let failed = Vec::from_iter(rows[y + 1].chars().enumerate().take(left + width));
        let failed =
            Vec::from_iter(failed.iter().filter(|(_, sign)| *sign == '×').map(|(x, _)| *x));
        assert!(failed[0].abs_diff(column(3_000)) <= 2, "{}", screen(&model));
        assert!(failed[failed.len() - 1].abs_diff(column(11_810)) <= 2, "{}", screen(&model));
        for (name, from, to) in
            [("silence", 3_000, 8_680), ("agreement", 8_680, 10_980), ("delay", 10_980, 11_810)]
        {
            let Place { column: x, row } = place(&model, name);
            let signs = Vec::from_iter(rows[row].chars());
            let leader = (x..signs.len()).find(|&x| signs[x] == '╮');
            let at = if signs[x - 2] == '╭' { x - 2 } else { leader.unwrap_or(x) };
            assert!((column(from)..=column(to)).contains(&at), "{name}:\n{}", screen(&model));
        }
    }
}

#[test]
fn each_outage_has_a_lane() {
    let mut model = built_in("@/cluster/sandbox.toml");
    resize(&mut model, LARGE);
    for (ms, action) in [(1_000, "kill n1"), (15_000, "busy n3 2s"), (20_000, "kill n2")] {
        go(&mut model, ms);
        line(&mut model, action);
    }
    go(&mut model, 22_000);
    let rows = rows(&draw(&model));
    let begins = ["n4 replaces n1", "outage 2 s", "failover of n2"]
        .map(|title| rows[place(&model, title).row].chars().position(|sign| sign == '┣'));
    assert!(begins[0].is_some() && begins.is_sorted(), "{}", screen(&model));
}

#[test]
fn suspicions_travel_to_the_node_that_counts_them() {
    let mut model = built_in("@/cluster/sandbox.toml");
    go(&mut model, 3_000);
    type_keys(&mut model, "K");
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
    assert!(!screen(&model).contains("needed) ✓"), "{}", screen(&model));
    go(&mut model, 11_000);
    for text in ["n1 seems down", "counts masters that suspect n1: 2 (2 needed) ✓"] {
        assert_shows(&model, text);
    }
}

#[test]
fn no_meter_shows_an_agreement_that_no_node_can_reach() {
    let mut model = built_in("@/cluster/sandbox.toml");
    resize(&mut model, LARGE);
    go(&mut model, 1_000);
    line(&mut model, "cut n1 n5 from n2 n3 n4 n6");
    line(&mut model, "cut n2 n6 from n3 n4");
    go(&mut model, 30_000);
    assert_shows(&model, ": 1 (2 needed)");
    assert!(!screen(&model).contains("needed) ✓"), "{}", screen(&model));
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
fn a_large_cluster_keeps_its_client_its_zones_and_its_wall() {
    for (masters, unserved) in [(6, "✗ 0–2730"), (10, "✗ 0–1637"), (50, "✗ 17 shards")] {
        let mut model = zone_cut(masters);
        go(&mut model, 1_500);
        let wall = place(&model, "┃").column;
        assert!(
            place(&model, "zone a: cut off").column < wall && place(&model, "» app").column > wall
        );
        let Place { column: x, row: y } = place(&model, "● n1");
        assert!(x < wall && y == place(&model, unserved).row, "{}", screen(&model));
        // A node that is not named can still be selected.
        for _ in 1..masters {
            key(&mut model, KeyCode::Down);
        }
        assert_shows(&model, &format!("● n{masters}"));
    }
}

#[test]
fn one_side_of_a_partition_is_one_enclosure() {
    for (sandbox, cut, inside, outside) in [
        ("cluster", "cut n1 n5", ["● n1", "○ n5"], "● n2"),
        ("sentinel", "cut n1 s1 app", ["● n1", "◇ s1"], "○ n2"),
    ] {
        let mut model = built_in(&format!("@/{sandbox}/sandbox.toml"));
        go(&mut model, 1_000);
        line(&mut model, cut);
        go(&mut model, 2_000);
        let [first, second] = inside.map(|name| place(&model, name));
        let are_aligned = first.column.abs_diff(second.column) < 5 || first.row == second.row;
        assert!(are_aligned, "{}", screen(&model));
        let other = place(&model, outside);
        let is_beside = other.column > first.column.max(second.column);
        let is_below = other.row > first.row.max(second.row);
        assert!(is_beside || is_below, "{}", screen(&model));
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
    for inside in ["» shop", "n1 master"] {
        let Place { column: x, row: y } = place(&model, inside);
        assert!(x < corner.column && y < corner.row, "{inside}:\n{}", screen(&model));
    }
    assert!(
        place(&model, "» blog").column > corner.column
            && place(&model, "n4 replica").row > corner.row
    );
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
    assert!(rows(&draw(&model))[0].contains(&format!("lost {at_risk}")), "{}", screen(&model));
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
    let crossed: Vec<String> =
        rows(&draw(&model)).into_iter().filter(|row| row.contains('×')).collect();
    assert!(crossed.len() == 1 && crossed[0].contains("writes to n1"), "{}", screen(&model));
}

#[test]
fn each_replica_has_its_own_arrow_from_the_master() {
    let mut model = cluster(2, "");
    go(&mut model, 1_000);
    let Place { column: x, row: y } = place(&model, "╭ ○ n7");
    let sign = |x: usize, y: usize| rows(&draw(&model))[y].chars().nth(x).unwrap_or(' ');
    // The line passes n4 on its left, and begins below n1.
    let mut top = y;
    while "│▶".contains(sign(x - 1, top)) {
        top -= 1;
    }
    assert!(
        top < place(&model, "n4 replica").row && top <= place(&model, "n1 master").row + 2,
        "{}",
        screen(&model)
    );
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
fn sentinels_show_their_opinions_and_two_meters() {
    let mut model = built_in("@/sentinel/sandbox.toml");
    go(&mut model, 1_000);
    line(&mut model, "kill s1 s2");
    line(&mut model, "s3> SENTINEL SET mymaster quorum 1");
    line(&mut model, "kill n1");
    go(&mut model, 9_000);
    for text in ["n1 ODOWN", "voted for itself", "1 (1 needed) ✓", "votes for s3 in epoch"] {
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
    assert!(number_before(&model, " of the last ") > 0);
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
    assert_shows(&model, "left  failing");
}

#[test]
fn one_key_shows_what_a_node_or_a_client_believes() {
    let mut model = built_in("@/cluster/sandbox.toml");
    go(&mut model, 1_000);
    line(&mut model, "cut n1 app");
    go(&mut model, 15_000);
    let truth = screen(&model);
    type_keys(&mut model, "i");
    for text in ["n1's map", "n1 (stale: now n4)", "I own slots 0–5460", "≠ it is master"] {
        assert_shows(&model, text);
    }
    assert!(
        place(&model, "I refuse writes").row < place(&model, "≠ n4 took over").row,
        "{}",
        screen(&model)
    );
    // The view follows the selection, also to a client.
    type_keys(&mut model, "2");
    assert!(rows(&draw(&model))[0].contains("as n2 sees it"), "{}", screen(&model));
    assert_shows(&model, "✗ n1 FAIL");
    assert!(!rows(&draw(&model))[2].contains("stale"), "{}", screen(&model));
    key(&mut model, KeyCode::Up);
    assert_shows(&model, "app's map");
    assert_shows(&model, "My writes go to n1 n2 n3");
    assert_shows(&model, "n1 (stale");
    type_keys(&mut model, "i1");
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
    let pong = place(&model, "PONG");
    click(&mut model, pong.column as u16, pong.row as u16);
    assert_eq!(place(&model, "gossip").row, place(&model, " kB, takes ").row + 1);
    assert_shows(&model, " is fine");
    key(&mut model, KeyCode::Right);
    assert!(!screen(&model).contains("gossip"), "{}", screen(&model));
    type_keys(&mut model, "r");
    assert_shows(&model, "gossip");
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
    assert_eq!(place(&model, "n1: I own slots 0–5460").row, place(&model, "n4: I copy n1").row);
    line(&mut model, "n1> SET ticket 1");
    assert_shows(&model, "n1: OK → only on n1");
    go(&mut model, 11_500);
    assert_shows(&model, "only on n1, not on the new master n4");
    go(&mut model, 13_000);
    assert_eq!(
        place(&model, "n1: I own slots 0–5460").row,
        place(&model, "n4: I own slots 0–5460").row
    );
    line(&mut model, "heal");
    go(&mut model, 21_000);
    assert_eq!(place(&model, "both sides").row, place(&model, "n4 is the master.").row);
    go(&mut model, 25_000);
    assert_shows(&model, "gone: no running node has it");
}

#[test]
fn the_arrow_keys_follow_the_boxes() {
    let mut model = built_in("@/cluster/sandbox.toml");
    go(&mut model, 1_000);
    let before = model.now();
    for (code, node) in [
        (KeyCode::Right, "n2"),
        (KeyCode::Down, "n5"),
        (KeyCode::Down, "n5"),
        (KeyCode::Left, "n4"),
        (KeyCode::Up, "n1"),
    ] {
        key(&mut model, code);
        assert_eq!(model.node_name(model.node), node, "{code:?}");
    }
    assert_eq!(model.now(), before);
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
                assert_shows(&model, "16383");
                assert_shows(&model, if ms > 0 { "failover of n1" } else { "0 s ├" });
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
    type_keys(&mut model, "K");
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
