//! The words of every figure suit the kind of deployment.

use std::path::Path;

use super::{go, line, play, screen, settle};
use crate::tui::Model;
use engine::base::Lang;

const CLUSTER: &str = "@/cluster/sandbox.toml";
const SENTINEL: &str = "@/sentinel/sandbox.toml";

/// Returns the words of Redis Cluster that a text contains.
fn cluster_words(text: &str) -> Vec<&'static str> {
    let words = text.to_lowercase();
    // A Chinese character takes two cells, of which the second is blank.
    let chinese = text.replace(' ', "");
    let mut found = Vec::new();
    let english =
        ["slot", "cluster", "epoch", "pfail", "gossip", "shard", "answered with an error"];
    found.extend(english.into_iter().filter(|word| words.contains(word)));
    found
        .extend(["FAIL", "槽", "集群", "纪元", "分片"].into_iter().filter(|w| chinese.contains(w)));
    found
}

/// Returns the screen with every figure at this moment.
fn everything(model: &mut Model) -> Vec<String> {
    let mut texts = vec![screen(model)];
    for figure in model.figures() {
        model.show_figure(figure);
        settle(model);
        texts.push(screen(model));
    }
    texts
}

/// Kills the first node, and returns the Cluster words on the screens before and after that.
fn survey(mut model: Model) -> Vec<String> {
    model.size = (200, 110);
    let mut texts = everything(&mut model);
    go(&mut model, 1_000);
    line(&mut model, "kill n1");
    line(&mut model, "help");
    for (ms, lang) in [(6_100, Lang::En), (6_200, Lang::Zh), (12_000, Lang::En)] {
        go(&mut model, ms);
        let _language = lang.enter();
        for observer in [None, Some(model.nodes() - 1)] {
            model.look_through(observer);
            texts.extend(everything(&mut model));
        }
    }
    let has_sentinels = model.timeline().world().plan.has_sentinels();
    let mut found = Vec::new();
    for row in texts.iter().flat_map(|text| text.lines()) {
        // A caption may say that a cluster is what the deployment lacks.
        let lacks_cluster = row.contains("without sentinels or a cluster")
            || row.replace(' ', "").contains("也不是集群");
        let mut words = if lacks_cluster { Vec::new() } else { cluster_words(row) };
        // Sentinels number their elections with epochs too. The table of nodes leaves them out.
        if has_sentinels && !row.contains("role") && !row.contains("healthy") {
            words.retain(|word| !matches!(*word, "epoch" | "纪元"));
        }
        if !words.is_empty() {
            found.push(format!("{words:?} in {row}"));
        }
    }
    found.sort();
    found.dedup();
    found
}

#[test]
#[ignore = "slow: .ci/run long"]
fn only_a_cluster_has_the_words_of_cluster() {
    let dir = tempfile::tempdir().expect("a folder");
    let file = dir.path().join("standalone.toml");
    let text = r#"
        title = "Two servers"
        end = "20s"
        [replication]
        replicas = 1
        [[client]]
        kind = "app"
    "#;
    std::fs::write(&file, text).expect("a file");
    for scenario in [file.as_path(), Path::new(SENTINEL)] {
        let found = survey(play(scenario.to_str().expect("a plain path")));
        assert!(found.is_empty(), "{:#?}", &found[..found.len().min(20)]);
    }
    let of_cluster = everything(&mut play(CLUSTER)).concat();
    assert!(cluster_words(&of_cluster).len() >= 2, "the search finds the words where they are");
}
