//! The terminal and the page take the same lines.

use serde_json::{Value, json};

use super::{console_lines, go, line, play};
use crate::tui::Model;
use crate::web::{Session, source};

/// One sandbox in both front ends, at the same time.
struct Both {
    terminal: Model,
    page: Session,
    /// The node that is selected in the page.
    node: Value,
    ms: u64,
}

impl Both {
    fn open(name: &str) -> Both {
        let source = source(&json!({"name": name})).expect("a sandbox");
        let mut page = Session::open(source, None).expect("a scenario");
        while page.ask(&json!({"do": "work"})).expect("progress")["formed"] != true {}
        Both { terminal: play(&format!("@/{name}.toml")), page, node: json!(0), ms: 0 }
    }

    /// Enters a line, and checks that both show the same. Returns the page's reply.
    fn enter(&mut self, typed: &str) -> Value {
        self.ms += 200;
        go(&mut self.terminal, self.ms);
        self.terminal.note = None;
        line(&mut self.terminal, typed);
        let request = json!({"do": "line", "t": self.ms * 1000, "line": typed, "node": self.node});
        let reply = self.page.ask(&request).unwrap_or_else(|why| json!({"note": why.to_string()}));
        if !reply["select"].is_null() {
            self.node = reply["select"].clone();
        }
        let note = self.terminal.note.as_deref().unwrap_or("");
        assert_eq!(note, reply["note"].as_str().unwrap_or(""), "{typed}");

        self.ms += 200;
        go(&mut self.terminal, self.ms);
        let lines = self.page.ask(&json!({"do": "console", "t": self.ms * 1000})).expect("lines");
        let lines: Vec<(bool, String)> = serde_json::from_value(lines).expect("pairs");
        let mut on_page = Vec::from_iter(lines.into_iter().map(|(_, text)| text));
        if let Some(printed) = reply["print"].as_str() {
            on_page.push(typed.into());
            on_page.extend(printed.lines().map(String::from));
        }
        assert_eq!(console_lines(&self.terminal), on_page, "{typed}");
        reply
    }
}

#[test]
fn the_same_lines_get_the_same_replies_and_notes() {
    let mut both = Both::open("cluster/sandbox");
    for typed in [
        "# a comment",
        "steps",
        "help",
        "set foo bar",
        "redis-cli -c -p 7001",
        "set foo bar",
        "n4> cluster nodes",
        "slot foo",
        "kill n5",
        "kill n5 n6",
        "kill n5",
        "redis-cli -p 7004",
        "start n7",
        "ls n1",
        "name mine",
        "steps",
        "clear",
        "go soon",
        "clustr info",
        "mkdir 7000",
        "$ valkey-cli -a secret --raw -p 7001 cluster nodes | grep myself # who am I?",
        "watch -n 1 redis-cli -p 7000 role",
        "n1> cluster addslots {0..99}",
        "help | grep disk",
        "tail -n 3 n2.log",
        "cd 7007",
        "redis-server ./redis.conf",
        "redis-cli -p 7002 debug segfault",
        "exit",
    ] {
        both.enter(typed);
    }
    assert_eq!(both.terminal.nodes(), 8);
}

#[test]
fn the_page_takes_the_words_about_the_program() {
    let mut both = Both::open("cluster/sandbox");
    assert_eq!(both.enter("lessons")["lessons"], true);
    assert_eq!(both.enter("Sentinel")["open"], "sentinel/sandbox");
    assert_eq!(both.enter("cluster")["open"], "cluster/sandbox");
    assert_eq!(both.enter("zh")["switchLanguage"], true);
    assert_eq!(both.enter("en")["switchLanguage"], false);
    assert_eq!(both.enter("cluster \\")["unfinished"].as_str(), both.terminal.prompt_line());
    let mut ask = |typed| both.page.ask(&json!({"do": "line", "line": typed})).expect(typed);
    assert_eq!(ask("undo")["undo"], true);
    assert!(ask("glossary")["print"].to_string().contains("quorum"));
}
