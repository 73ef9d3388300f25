use proptest::prelude::*;

use super::*;
use testkit::fuzz;

fn read(text: &str) -> Evidence {
    Evidence::read("t", text).unwrap_or_else(|errors| panic!("{errors:?}\n{text}"))
}

/// Returns the table of two masters, as node `me` (1 or 2) prints it.
fn table(me: usize) -> String {
    let row = |n: usize, slots: &str| {
        let flags = if n == me { "myself,master" } else { "master" };
        format!("{n:040} 10.0.0.{n}:6379@16379 {flags} - 0 0 {n} connected {slots}\n")
    };
    row(1, "0-99") + &row(2, "100-16383")
}

/// Returns the replies of a sentinel that knows the sentinels on these hosts.
fn sentinel(peers: [usize; 2]) -> String {
    let mut text = "name\ng\nip\n10.0.0.1\nport\n6379\nrunid\nr1\nflags\nmaster\nquorum\n2\n\
                    num-other-sentinels\n2\n"
        .to_string();
    for n in peers {
        text += &format!("name\ns{n}\nip\n10.0.0.{n}\nport\n26379\nrunid\ns{n}\nflags\nsentinel\n");
    }
    text
}

/// Describes each witness by its address, its silence, and the kinds of its replies.
fn witnesses(text: &str) -> Vec<String> {
    let describe = |witness: &Witness| {
        let mut words = vec![witness.address.as_ref().map_or("?".into(), Address::to_string)];
        words.extend(witness.silence.as_ref().map(|silence| format!("{silence:?}")));
        if witness.table.is_some() {
            words.push(if witness.is_check { "check" } else { "table" }.into());
        }
        if !witness.records.is_empty() {
            words.push(format!("{} records", witness.records.numbered.len()));
        }
        words.extend(witness.fields.iter().map(|(name, value)| format!("{name}={value}")));
        words.join(" ")
    };
    read(text).witnesses.iter().map(describe).collect()
}

fn complaints(text: &str) -> Vec<(usize, String)> {
    read(text).complaints.into_iter().map(|complaint| (complaint.line, complaint.text)).collect()
}

#[test]
fn merges_a_first_text_with_the_answers_to_questions() {
    let text = format!(
        "{}10.0.0.2:6379> cluster nodes\n{}$ redis-cli -a x -h 10.0.0.1 dbsize\n7\n\
         $ redis-cli -u redis://u:x@10.0.0.2:6379/0 \\\n  info keyspace\n# Keyspace\n",
        table(1),
        table(2)
    );
    let expected = ["10.0.0.1:6379 table db0=keys=7", "10.0.0.2:6379 table db0=keys=0"];
    assert_eq!(witnesses(&text), expected);
}

#[test]
fn tells_processes_behind_the_same_loopback_prompt_apart() {
    let session = |me| {
        format!(
            "127.0.0.1:6379> cluster nodes\n{}127.0.0.1:6379> dbsize\n(integer) {me}\n",
            table(me)
        )
    };
    let expected = ["10.0.0.1:6379 table db0=keys=1", "10.0.0.2:6379 table db0=keys=2"];
    assert_eq!(witnesses(&(session(1) + &session(2))), expected);
    let in_pods = format!(
        "$ kubectl exec r-1 -- redis-cli cluster nodes\n{}\
         $ kubectl exec r-2 -- redis-cli cluster nodes\n{}\
         $ kubectl exec r-1 -- redis-cli dbsize\n1\n$ kubectl exec r-2 -- redis-cli dbsize\n2\n",
        table(1),
        table(2)
    );
    assert_eq!(witnesses(&in_pods), expected);
}

#[test]
fn keeps_the_new_address_of_a_node_that_has_moved() {
    let text = format!(
        "10.0.0.9:6379> cluster nodes\n{}\
         Could not connect to Redis at 10.0.0.1:6379: Connection refused\n",
        table(1)
    );
    assert_eq!(witnesses(&text), ["10.0.0.1:6379 Refused", "10.0.0.9:6379 table"]);
}

#[test]
fn reads_short_replies_in_both_formats() {
    let link = "master_host=m master_link_status=up master_port=1 role=slave slave_repl_offset=9";
    for (text, fields) in [
        ("config get *\na\n\nmasterauth\nx\nb\n2\nc\n", "a= b=2 c="),
        ("CONFIG GET *\n1) \"a\"\n2) \"\"\n3) \"requirepass\"\n4) \"x\"\n", "a="),
        ("role\nslave\nm\n1\nconnected\n9\n", link),
        ("role\n1) \"slave\"\n2) \"m\"\n3) (integer) 1\n4) \"connected\"\n5) (integer) 9\n", link),
        (
            "role\n1) \"master\"\n2) (integer) 5\n3) (empty array)\n",
            "master_repl_offset=5 role=master",
        ),
        ("cluster info\r\ncluster_state:fail\r\n", "cluster_state=fail"),
        ("info\n# CPU\na:1\n\n# Keyspace\ndb0:keys=3,expires=0\n", "a=1 db0=keys=3,expires=0"),
    ] {
        assert_eq!(witnesses(&format!("[::1]:1> {text}")), [format!("[::1]:1 {fields}")]);
    }
}

#[test]
fn tells_the_kinds_of_silence_apart() {
    for (reply, silence) in [
        ("Could not connect to Redis at h:1: Connection refused\n", "Refused"),
        ("Could not connect to Valkey at h:1: No route to host\n", "Unreachable"),
        ("", "TimedOut"),
        ("^C\n", "TimedOut"),
        (HUNG, "Hung"),
        ("(error) NOAUTH Authentication required.\n", "Error(\"NOAUTH Authentication required.\")"),
        ("LOADING Redis is loading\n\n", "Error(\"LOADING Redis is loading\")"),
    ] {
        assert_eq!(witnesses(&format!("h:1> cluster nodes\n{reply}")), [format!("h:1 {silence}")]);
    }
}

#[test]
fn an_empty_list_or_a_refused_setting_is_no_silence() {
    let text = "h:1> dbsize\n1\nh:1> sentinel replicas g\n\nh:1> config get a\n\
                ERR unknown command\n\
                $ redis-cli -h h -p 1 info | grep nothing\n";
    assert_eq!(witnesses(text), ["h:1 db0=keys=1"]);
    assert_eq!(complaints(text), []);
}

#[test]
fn keeps_every_line_that_reports_trouble() {
    let text = "Could not connect to Redis at 10.0.0.2:6379: Connection timed out\n\
                >>> Performing Cluster Check (using node 10.0.0.1:6379)\n\
                M: m1 10.0.0.1:6379\n   slots:[0-41] (42 slots) master\n\
                [ERR] Not all 16384 slots are covered by nodes.\n\
                h:1> get a\n(error) CLUSTERDOWN The cluster is down\n\
                h:1> cluster nodes\nLOADING now\nh:1> dbsize\n0\n\
                h:1> auth x\nERR unknown command 'auth', with args beginning with: 'x'\n\
                $ systemctl status redis\nActive: failed\n";
    let expected = ["10.0.0.2:6379 Unreachable", "10.0.0.1:6379 check", "h:1 db0=keys=0"];
    assert_eq!(witnesses(text), expected);
    let found = complaints(text);
    assert_eq!(found.iter().map(|(line, _)| *line).collect::<Vec<_>>(), [5, 7, 9, 13, 15]);
    assert_eq!(found[3].1, "ERR unknown command 'auth'");
}

#[test]
fn identifies_sentinels_and_servers_without_a_prompt() {
    let text = format!(
        "{}# Server\nrun_id:r1\n10.0.0.2:26379> sentinel master g\n{}\
         10.0.0.1:26379> sentinel master g\n{}",
        sentinel([2, 3]),
        sentinel([1, 3]),
        sentinel([2, 3])
    );
    let expected =
        ["10.0.0.1:26379 3 records", "10.0.0.1:6379 run_id=r1", "10.0.0.2:26379 3 records"];
    assert_eq!(witnesses(&text), expected);
    assert_eq!(witnesses(&(sentinel([2, 3]) + &sentinel([1, 3]))), ["? 3 records", "? 3 records"]);
}

#[test]
fn accepts_any_words_as_ids_and_does_not_judge() {
    let evidence = read(
        "M-1 10.0.0.1:1@2 myself,master - 0 0 1 connected 0-5 [5->-m1]\n\
         m1 10.0.0.2:1@2 slave M-1 0 0 1 connected\n\
         <third> 10.0.0.3:1@2 slave - 0 0 1 connected\n",
    );
    let nodes = &evidence.witnesses[0].table.as_ref().unwrap().nodes;
    let shown: Vec<String> = nodes.iter().map(|node| evidence.shown_id(node.name)).collect();
    assert_eq!(shown, ["M-1", "m1", "<third>"]);
    assert_eq!(nodes[1].master, Some(nodes[0].name));
    assert_eq!(nodes[0].open, [engine::redis_output::OpenSlot::Migrating(5, nodes[1].name)]);
}

#[test]
fn reports_mistakes_with_their_lines() {
    let bad_row = table(1).replace("connected 100", "connected x100");
    for (text, says) in [
        (format!("h:1> dbsize\n1\nh:1> cluster nodes\n{bad_row}"), "t:5:"),
        ("h:1> dbsize\n1\nh:1> sentinel master g\nname\ng\nip\n".into(), "t:6: `ip` has no value"),
        ("$ cat compose.yaml\nservices:\n  db:\n    image: redis\n".into(), "t: this is YAML"),
    ] {
        let errors = Evidence::read("t", &text).unwrap_err();
        assert!(errors.len() == 1 && errors[0].to_string().starts_with(says), "{errors:?}");
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(fuzz::cases(300)))]

    #[test]
    fn mutated_transcripts_are_read_or_refused(changes in fuzz::changes()) {
        let text = format!(
            "{}$ redis-cli -h h -p 1 info\nrun_id:r1\nh:2> sentinel master g\n{}\
             h:3> role\n{HUNG}\n",
            table(1),
            sentinel([2, 3])
        );
        let text = fuzz::mutate(text.as_bytes(), &changes);
        match Evidence::read("t", &String::from_utf8_lossy(&text)) {
            Ok(evidence) => prop_assert!(!evidence.witnesses.is_empty()),
            Err(errors) => prop_assert!(!errors.is_empty()),
        }
    }
}
