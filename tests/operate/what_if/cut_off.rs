//! `what-if` with replies of healthy deployments that have lost a part.

use operate::Layout;

use super::NODES;

#[test]
#[ignore = "not in the sample: .ci/run rest"]
fn no_cut_inside_a_line_gives_a_layout() {
    for end in 1..NODES.len() {
        let (kept, lost) = NODES.split_at(end);
        if !kept.ends_with('\n') && !lost.starts_with('\n') {
            assert!(Layout::read("t", kept.as_bytes()).is_err(), "{kept}");
        }
    }
}

#[test]
fn says_when_another_reply_ends_early() {
    for end in [
        "info\n",
        "info\n# Ser",
        "config get cluster-*\ncluster-enabled\nyes\n",
        "info\n# Server\nredis_version:7.0.15\nredis_git_sha1:00000000\n",
        "config get cluster-*\ncluster-node-timeout\n",
        "config get cluster-*\ncluster-node-timeout\n300",
    ] {
        let text = format!("{NODES}10.0.0.1:6379> {end}");
        let notes = Layout::read("t", text.as_bytes()).expect("a layout").notes;
        let lacks_value = end.ends_with("timeout\n");
        let start = if lacks_value {
            "the value of `cluster-node-timeout`"
        } else {
            "the text may be incomplete"
        };
        assert!(notes[0].starts_with(start), "{end}: {notes:?}");
    }
}
