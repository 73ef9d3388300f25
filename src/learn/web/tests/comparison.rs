//! Two runs on one clock, through the requests of the page.

use serde_json::{Value, json};

use super::{ask, finish, formed, items, role, see};
use crate::web::Tab;

const SECOND: u64 = 1_000_000;

fn ask_tab(tab: &mut Tab, request: Value) -> Value {
    let reply = tab.ask(&request);
    assert_eq!(reply["error"], Value::Null, "{request}");
    reply
}

#[test]
fn a_sweep_opens_as_a_comparison_and_leads_to_each_run() {
    let mut tab = Tab::default();
    let sweep = ["cluster-node-timeout=2s", "cluster-node-timeout=15s"];
    let info = ask_tab(&mut tab, json!({"do": "open", "name": "cluster/failover", "sweep": sweep}));
    assert_ne!(info["compared"], Value::Null);
    while ask_tab(&mut tab, json!({"do": "work", "events": 50_000}))["done"] != true {}
    let t = 14 * SECOND;
    let both = ask_tab(&mut tab, json!({"do": "seeBoth", "t": t}));
    let owners =
        items(&both["runs"]).iter().map(|run| &run["maps"][0]["ranges"][0]["owner"]["text"]);
    assert_eq!(Vec::from_iter(owners), ["n4", "n1"]);

    for (place, expected) in [(1, "replica"), (0, "master")] {
        let info = ask_tab(&mut tab, json!({"do": "openCompared", "place": place, "t": t}));
        assert_eq!((&info["compared"], &info["place"]), (&Value::Null, &json!(place)));
        assert!(info["changes"].to_string().contains(sweep[place]), "{info}");
        assert_eq!(role(&ask_tab(&mut tab, json!({"do": "see", "t": t})), "n4"), expected);
        ask_tab(&mut tab, json!({"do": "compare"}));
    }
}

#[test]
fn any_two_branches_can_be_compared() {
    let mut session = formed("sentinel/sandbox");
    assert!(session.ask(&json!({"do": "compare"})).is_err());
    ask(&mut session, json!({"do": "line", "t": SECOND, "line": "kill n2"}));
    ask(&mut session, json!({"do": "line", "t": 2 * SECOND, "line": "kill n3"}));
    let last = session.branches.index();
    for wrong in [last, last + 1] {
        assert!(session.ask(&json!({"do": "compare", "branch": wrong})).is_err());
    }
    let compared = ask(&mut session, json!({"do": "compare", "branch": 0}))["compared"].take();
    assert_eq!(compared["branches"], json!([0, last]));
    assert_eq!([0, 1].map(|place| items(&compared["actions"][place]).len()), [0, 2]);
    finish(&mut session);
    assert_eq!(items(&ask(&mut session, json!({"do": "seeBoth", "t": 0}))["runs"]).len(), 2);

    let info = ask(&mut session, json!({"do": "openCompared", "place": 0, "t": 3 * SECOND}));
    assert_eq!(info["current"], 0);
    assert_eq!(role(&see(&mut session, 3 * SECOND), "n2"), "replica");
}
