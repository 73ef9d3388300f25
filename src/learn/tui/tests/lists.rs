//! The figures that are lists, and the stage of a large cluster.

use std::path::Path;

use ratatui::crossterm::event::KeyCode;

use super::stage::{built_in, resize};
use super::{go, key, line, open, screen, type_keys};
use crate::tui::Model;
use engine::base::Lang;

const FAILOVER: &str = "failover";
const SENTINELS: &str = "sentinel-failover";

fn show(model: &mut Model, figure: &str) {
    for _ in model.figures() {
        if model.figure().name().en != figure {
            key(model, KeyCode::Tab);
        }
    }
    assert_eq!(model.figure().name().en, figure);
}

fn figure_at(scenario: &str, ms: u64, figure: &str) -> Model {
    let mut model = built_in(scenario);
    resize(&mut model, (160, 60));
    go(&mut model, ms);
    show(&mut model, figure);
    model
}

/// Returns the words of the first row with a text, each followed by one blank.
#[track_caller]
fn row_with(model: &Model, text: &str) -> String {
    let screen = screen(model);
    let mut rows = screen.lines().map(|row| Vec::from_iter(row.split_whitespace()).join(" ") + " ");
    rows.find(|row| row.contains(text)).unwrap_or_else(|| panic!("no `{text}` in\n{screen}"))
}

#[track_caller]
fn assert_hides(model: &Model, text: &str) {
    assert!(!screen(model).contains(text), "`{text}` in\n{}", screen(model));
}

#[test]
fn a_line_joins_a_promotion_to_the_kill_and_passes_what_did_not_cause_it() {
    let mut model = figure_at(FAILOVER, 25_000, "events");
    for text in ["╭ n1 is killed", "├ n2 votes for n4", "├ n3 votes for n4", "╰▸ n4 replaces n1"]
    {
        row_with(&model, text);
    }
    row_with(&model, "├ n3 suspects n1");
    row_with(&model, "│ app cannot write");

    key(&mut model, KeyCode::Up);
    row_with(&model, "╰▸ n3 votes for n4");
    row_with(&model, "│ n2 votes for n4");
    row_with(&model, "n3 has one vote in epoch 7");
}

#[test]
fn going_back_shows_the_events_of_that_time() {
    let mut model = figure_at(FAILOVER, 21_600, "events");
    let list = |model: &Model| {
        Vec::from_iter(
            screen(model).lines().filter(|row| row.contains("suspects n1 (")).map(String::from),
        )
    };
    let before = list(&model);
    assert_eq!(before.len(), 2, "{}", screen(&model));
    go(&mut model, 30_000);
    assert_ne!(list(&model), before);
    go(&mut model, 21_600);
    assert_eq!(list(&model), before);
    assert_hides(&model, "votes for n4");
}

#[test]
fn a_search_finds_routine_events() {
    let mut model = figure_at(FAILOVER, 25_000, "events");
    assert_hides(&model, "gets the vote of");
    type_keys(&mut model, "/vote n4");
    row_with(&model, "n4 gets the vote of n2");
    assert_hides(&model, "is killed");
}

#[test]
fn sentinels_events_name_nodes_instead_of_addresses() {
    let model = figure_at(SENTINELS, 40_000, "events");
    for text in ["╭ n1 is killed", "marks n1 ODOWN", "├ s3 picks n3", "╰▸ n3 becomes a master"]
    {
        row_with(&model, text);
    }
    assert_hides(&model, "127.0.0.1");
}

#[test]
fn a_refused_vote_and_a_loss_are_events() {
    let model = figure_at("frozen-master", 13_000, "events");
    row_with(&model, "n1 has no vote for n4: it does not see the candidate's master as FAIL");
    row_with(&model, "╰▸ 358 acknowledged writes are lost");
    row_with(&model, "a master was replaced while it was frozen");
}

#[test]
fn chinese_events_have_no_english() {
    for (scenario, ms) in [(FAILOVER, 25_000), (SENTINELS, 40_000)] {
        let model = figure_at(scenario, ms, "events");
        let _language = Lang::Zh.enter();
        let screen = screen(&model);
        let rows = Vec::from_iter(screen.lines().filter(|row| row.contains(['├', '│', '╰'])));
        assert!(rows.len() > 6, "{screen}");
        for word in ["world", "master", "votes", "Jan", "before", "slots"] {
            assert!(!rows.concat().contains(word), "`{word}` in\n{screen}");
        }
    }
}

#[test]
fn both_sides_of_a_partition_are_marked_and_believe_different_things() {
    let mut model = figure_at("@/cluster/sandbox.toml", 1_000, "events");
    line(&mut model, "cut n1 n5 n6 app");
    go(&mut model, 20_000);
    assert_eq!(row_with(&model, "n1 master").matches("cut off").count(), 1);
    assert_eq!(row_with(&model, "n5 replica").matches("cut off").count(), 2);
    row_with(&model, "n1 is cut off from n2 n3 n4 · also n5 n6 app");

    show(&mut model, "beliefs");
    row_with(&model, "in truth cut off up up up cut off cut off n4 n2 n3");
    row_with(&model, "n1 n5 n6 fine PFAIL PFAIL PFAIL fine fine ≠ n1 n2 n3 fail");
    row_with(&model, "n2 n3 n4 FAIL fine fine fine FAIL FAIL n4 n2 n3 ok");
}

#[test]
fn sentinels_name_the_old_master_until_they_hear_of_the_new_one() {
    let mut model = figure_at(SENTINELS, 35_350, "beliefs");
    assert!(row_with(&model, "s1 SDOWN").contains("≠ n1"));
    go(&mut model, 40_000);
    row_with(&model, "The running nodes agree.");
    assert_hides(&model, "≠ n1");
}

#[test]
fn packets_show_the_election_and_the_gossip_of_the_selected_one() {
    let mut model = figure_at(FAILOVER, 24_380, "packets");
    row_with(&model, "n4 → n2 AUTH-REQ asks for votes, in epoch 7");
    row_with(&model, "n2 → n4 AUTH-ACK votes for n4");
    type_keys(&mut model, "/pong fail");
    assert_hides(&model, "AUTH-ACK");
    row_with(&model, "Gossip: n1 is FAIL");
}

#[test]
fn the_node_figure_has_a_replicas_link_and_a_sentinels_vote() {
    let mut model = figure_at(FAILOVER, 10_000, "node");
    model.select(3);
    row_with(&model, "replica of n1 · no link");
    go(&mut model, 25_000);
    row_with(&model, "master without a replica");
    row_with(&model, "configEpoch 7");

    let mut model = figure_at(SENTINELS, 35_200, "node");
    model.select(5);
    assert!(row_with(&model, "master n1 (ODOWN)").contains("voted for s3 in epoch 1"));
}

#[test]
fn a_large_cluster_has_cards_for_the_shard_in_trouble_and_a_stack_for_the_rest() {
    let text = r#"
        title = "Test"
        [cluster]
        masters = 45
        replicas-per-master = 1
        form = "nodes.conf"
        config = { cluster-node-timeout = 2000 }
        [[step]]
        at = "1s"
        do.kill = "n17"
    "#;
    let mut model = open(&scenario::parse("large", text, Path::new("")).expect("a scenario"));
    resize(&mut model, (80, 24));
    go(&mut model, 8_000);
    row_with(&model, "n17 down");
    row_with(&model, "n62 master");
    row_with(&model, "43 replicas");

    show(&mut model, "beliefs");
    row_with(&model, "+86 FAIL");
    show(&mut model, "events");
    row_with(&model, "n62 replaces n17");
}
